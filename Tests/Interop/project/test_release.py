"""Tests of 'make release': its refusals, checksums, rpm and Helm chart. The wheel and the image have files of their own."""
import hashlib
import os
import shutil
import subprocess
import tarfile
import zipfile

import pytest

from harness import chart, cleanroom, places, releases
from harness.releases import EPOCH, ONLY_GLIBC, THREE_SERVERS, packer

pytestmark = pytest.mark.ours
RELEASE = releases.PACKERS / "release.py"


def output(*words, **more):
    return subprocess.check_output(words, text=True, **more)


@pytest.mark.parametrize("tags, text, refusal", [
    (["v1.2.4"], "version: 1.2.3\nappVersion: 1.2.3\n", "has the tag v1.2.4, but the program has version 1.2.3"),
    (["v1.2.3", "verified"], "version: 1.2.3\nappVersion: 1.2.30\n", "Write 'appVersion: 1.2.3' into"),
])
def test_a_release_has_one_version(tags, text, refusal):
    with pytest.raises(packer("package").Unfit, match=refusal):
        packer("release").check_versions("1.2.3", tags, text)


def test_the_chart_has_the_version_of_the_program(tmp_path):
    version, _ = packer("package").identity(releases.stand_in(tmp_path) / "bin/aviary")
    packer("release").check_versions(version, [f"v{version}"], (chart.CHART / "Chart.yaml").read_text())


def test_checksums_cover_the_files_of_several_machines(tmp_path):
    for name in ("for-arm", "for-x86", "SHA256SUMS"):
        (tmp_path / name).write_text(name)
    output(RELEASE, "--checksums", tmp_path)
    assert output("sha256sum", "--check", "SHA256SUMS", cwd=tmp_path) == "for-arm: OK\nfor-x86: OK\n"


def test_helm_makes_the_same_objects_from_the_archive_as_from_the_folder(tmp_path):
    archive = packer("release").pack_chart("1.2.3", EPOCH, tmp_path)
    values = {"replicaCount": 5}
    assert chart.template(values, archive) == chart.template(values) != []
    assert chart.helm("template", "zk", archive, values={"replicaCount": "many"}).returncode != 0


def test_the_rpm_has_the_files_of_the_tarball_and_no_scripts(tmp_path):
    folder = releases.stand_in(tmp_path / "files")
    rpm = packer("pack_rpm").pack(folder, "1.2.3+git20260101000000.abcdef0", EPOCH, tmp_path)
    query = ("rpm", "--dbpath", tmp_path / "database", "--query", "--package", rpm)
    wanted = {f"/usr/{each.relative_to(folder)}" for each in folder.rglob("*") if each.is_file()}
    folders = {f"/usr/{each.relative_to(folder)}" for each in (folder / "share/doc").rglob("*") if each.is_dir()}
    assert {each.removesuffix(".gz") for each in output(*query, "--list").split()} == wanted | folders | {"/usr/share/aviary", "/usr/share/aviary/bin"}
    assert output(*query, "--scripts") == ""


@pytest.mark.budget(600)
def test_all_files_have_a_checksum_and_the_same_program(release, tmp_path):
    checked = {line.removesuffix(": OK") for line in output("sha256sum", "--check", "SHA256SUMS", cwd=release).splitlines()}
    assert checked == {each.name for each in release.iterdir()} - {"SHA256SUMS"}
    [tarball], [deb], [rpm], [wheel], [image] = (release.glob(f"*.{end}") for end in ("tar.gz", "deb", "rpm", "whl", "oci.tar"))
    output("tar", "-xzf", tarball, "-C", tmp_path, "--strip-components=1")
    output("dpkg-deb", "--extract", deb, tmp_path)
    with tarfile.open(image) as outer, zipfile.ZipFile(wheel) as zipped:
        with tarfile.open(fileobj=outer.extractfile(max(outer, key=lambda each: each.size))) as layer:
            programs = [layer.extractfile("./usr/local/bin/aviary").read(), zipped.read("aviary_zk/aviary")]
    programs += [(tmp_path / each).read_bytes() for each in ("bin/aviary", "usr/bin/aviary")]
    [digest] = {hashlib.sha256(each).hexdigest() for each in programs}
    listed = output("rpm", "--dbpath", tmp_path / "database", "-qp", "--queryformat", "[%{FILENAMES} %{FILEDIGESTS}\n]", rpm)
    assert f"/usr/bin/aviary {digest}" in listed.splitlines()
    page = "share/doc/aviary/Documentation/Guides/EMERGENCY.md"
    assert (tmp_path / page).is_file() and (tmp_path / "usr" / page).is_file() and f"/usr/{page} " in listed
    assert releases.has_full_relro(tmp_path / "bin/aviary")
    # The folder of the build must not decide about the bytes. The Makefile cannot hide one with a space.
    assert " " in str(places.ROOT) or programs[0].count(bytes(places.ROOT / ".build/checkouts")) == 0


@pytest.mark.budget(600)
def test_a_second_release_from_the_same_packages_has_the_same_bytes(release, tmp_path):
    """It also makes those packages again, but compiles nothing: Swift's optimizer does not always make the same code."""
    with tarfile.open(*release.glob("*.tar.gz")) as tarball:
        environment = {**os.environ, "SOURCE_DATE_EPOCH": str(tarball.next().mtime)}
    output(releases.PACKERS / "package.py", places.aviary_binary(), tmp_path / "package", env=environment, umask=0o077)
    output(RELEASE, tmp_path / "package", tmp_path / "again", env=environment, umask=0o077)
    assert (tmp_path / "again/SHA256SUMS").read_text() == (release / "SHA256SUMS").read_text()


@pytest.mark.budget(600)
def test_the_rpm_starts_three_servers_with_the_c_library_of_red_hat_9(release, tmp_path):
    """No Red Hat is at hand. So rpm installs into an empty root, and the test compares the requirements with that C library."""
    if os.geteuid() != 0 or not shutil.which("micromamba"):
        pytest.skip("only root can enter a clean root, and micromamba downloads its C library")
    releases.prepare()
    [rpm], glibc = release.glob("*.rpm"), cleanroom.oldest_library()
    provided = output("/usr/lib/rpm/elfdeps", "--provides", input="".join(f"{each}\n" for each in glibc.glob("*.so*"))).split()
    required = output("rpm", "--dbpath", tmp_path / "database", "-qp", "--requires", rpm).splitlines()
    assert required and {each for each in required if not each.startswith(("rpmlib(", "rtld("))} <= {*provided, "/bin/sh"}
    output("rpm", "--root", tmp_path / "root", "--install", "--nodeps", rpm)
    shown = cleanroom.run(ONLY_GLIBC % "cp -a /artefacts/usr ." + THREE_SERVERS, tmp_path / "root", folders={"/glibc": glibc})
    assert "release version 2.34" in shown and "3 serving" in shown and "hello" in shown.splitlines()
