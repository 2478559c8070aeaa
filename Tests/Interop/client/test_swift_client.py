"""Tests of the Swift client library: with Aviary and with Apache ZooKeeper, and in an application outside the checkout."""
import json
import os
import shutil
import subprocess
import time

import pytest

from harness import places, releases
from harness.certificates import Authority

PROVIDER = "org.apache.zookeeper.server.auth."
PASSWORD = "bobsecret"
APPLICATION = places.ROOT / "Tests/Interop/application"
EXAMPLES = [*(places.ROOT / "Tests").glob("Client/Aviary*Tests/Examples/*.swift"), *(APPLICATION / "Sources/Application").rglob("*.swift")]


def swift(build, *words):
    """Runs a tool of the toolchain with the modules in `build`, and returns its output."""
    checkouts = next(folder / "checkouts" for folder in build.parents if (folder / "checkouts").exists())
    maps = [*checkouts.glob("*/Sources/*/include/module.modulemap"), *build.glob("*.build/module.modulemap")]
    flags = [word for each in maps for word in ("-Xcc", f"-fmodule-map-file={each}")]
    done = subprocess.run([*words, "-I", build / "Modules", *flags], text=True, capture_output=True)
    assert done.returncode == 0, done.stderr
    return done.stdout + done.stderr


@pytest.fixture
def secure_server(make_server, tmp_path):
    """secure_server(kind): a running server with a plain port, a port for TLS and a user, and the environment for clients of it."""
    def make(kind):
        authority = Authority(tmp_path / "tls")
        port, own, client = places.free_port(), authority.issue("server", "/CN=server"), authority.issue("client", "/CN=heron")
        logins = tmp_path / "jaas.conf"
        logins.write_text(f'Server {{ {PROVIDER}DigestLoginModule required user_bob="{PASSWORD}"; }};\n')
        server = make_server(kind, properties=[f"java.security.auth.login.config={logins}"], **{
            "secureClientPort": port, "serverCnxnFactory": "org.apache.zookeeper.server.NettyServerCnxnFactory",
            "ssl.keyStore.location": authority.pem_store(*own),
            "ssl.trustStore.location": authority.certificate, "authProvider.1": PROVIDER + "SASLAuthenticationProvider"})
        server.start().wait_serving()
        return server, {
            "AVIARY_TEST_SERVER": f"127.0.0.1:{server.client_port}", "AVIARY_TEST_SECURE_SERVER": f"localhost:{port}",
            "AVIARY_TEST_AUTHORITY": str(authority.certificate), "AVIARY_TEST_SERVER_CERTIFICATE": str(own[0]),
            "AVIARY_TEST_PASSWORD": PASSWORD, "AVIARY_TEST_STRANGER": str(client[0]),
            "AVIARY_TEST_CERTIFICATE": str(authority.pem_store(*client))}
    return make


@pytest.mark.parametrize("kind", ["aviary", "apache"])
def test_the_client_library_works_with(secure_server, build, kind):
    _, environment = secure_server(kind)
    done = subprocess.run([build / "aviaryPackageTests.xctest", "--testing-library", "swift-testing", "--filter", "AviaryClientTests.Served"],
                          env={**os.environ, **environment}, text=True, capture_output=True)
    assert done.returncode == 0 and "ServedSecurityTests passed" in done.stdout + done.stderr, done.stdout + done.stderr


@pytest.mark.ours
def test_the_examples_need_only_the_public_interface(build):
    swift(build, "swiftc", "-typecheck", "-swift-version", "6", "-module-name", "Application", "-package-name", "application",
          "-parse-as-library", "-enable-upcoming-feature", "MemberImportVisibility", *EXAMPLES)


@pytest.mark.ours
@pytest.mark.parametrize("module", ["AviaryClient", "AviaryRecipes"])
def test_links_in_the_documentation_of_the_library_have_targets(build, tmp_path, module):
    triple = json.loads(swift(build, "swiftc", "-print-target-info"))["target"]["triple"]
    swift(build, "swift-symbolgraph-extract", "-module-name", module, "-target", triple, "-output-dir", tmp_path,
          "-minimum-access-level", "public")
    done = subprocess.run(["docc", "convert", places.ROOT / f"Sources/Client/{module}/{module}.docc", "--additional-symbol-graph-dir", tmp_path, "--output-path", tmp_path / "pages",
                           "--fallback-display-name", module, "--fallback-bundle-identifier", module],
                          text=True, capture_output=True)
    assert done.returncode == 0 and "warning" not in done.stdout + done.stderr, done.stdout + done.stderr


def tag(repository):
    """Commits the files of this checkout to a repository of its own, also those that have no commit here, and tags them as a release.
    Each run has a higher version, because SwiftPM refuses a tag that has moved. Returns the program's version and the tag's."""
    releases.commit_all(repository)
    version = subprocess.check_output([places.aviary_binary(), "--version"], text=True, stderr=subprocess.DEVNULL).strip()
    minor, _, patch = version.rpartition(".")
    later = f"{minor}.{int(patch) + int(time.time())}"
    subprocess.run(["git", "--git-dir", repository, "tag", f"v{later}"], check=True)
    return version, later


@pytest.mark.ours
@pytest.mark.builds
@pytest.mark.machine
@pytest.mark.budget(1800)
def test_an_application_outside_the_checkout_builds_and_runs(make_server):
    """The first build takes minutes. Its folder stays, so that a later one compiles only what has changed."""
    folder = places.TOOLS / "application"
    application, repository = folder / "application", folder / "aviary"
    shutil.rmtree(application / "Sources", ignore_errors=True)
    shutil.copytree(APPLICATION, application, dirs_exist_ok=True)
    for each in EXAMPLES:
        shutil.copy(each, application / "Sources/Application")
    # A version from a Git repository has stricter rules than a branch or a folder: it may have no unsafe flags.
    version, tagged = tag(repository)
    text = (application / "Package.swift").read_text()
    local, remote = '.package(path: "../aviary")', f'.package(url: "file://{repository}", from: "{version}")'
    assert local in text
    # The examples need the recipes too.
    text = text.replace('"aviary")]', '"aviary"), .product(name: "AviaryRecipes", package: "aviary")]').replace(local, remote)
    (application / "Package.swift").write_text(text)
    environment = releases.build_environment()
    for words in (["package", "update", "aviary"], ["build", "-Xcc", "-g0", "-Xswiftc", "-gnone"]):
        done = subprocess.run(["nice", "swift", *words], cwd=application, env=environment, text=True, capture_output=True)
        assert done.returncode == 0, done.stdout[-5000:] + done.stderr[-5000:]
    pins = {each["identity"]: each["state"] for each in json.loads((application / "Package.resolved").read_text())["pins"]}
    assert pins["aviary"].get("version") == tagged
    server = make_server().start().wait_serving()
    done = subprocess.run([application / ".build/debug/Application", f"127.0.0.1:{server.client_port}"], text=True, capture_output=True)
    assert (done.returncode, done.stdout) == (0, "hello\n"), done.stderr
