"""Tests of the user manual: the commands of each page run in their order, and every link has an existing target.

The first line of a fenced block decides how the test uses the block:

    ```sh              the test runs the commands, and each must succeed
    ```console         commands after `$ `, each followed by its output; `…` stands for any text
    ```python NAME     the test writes the block to the file NAME, also for other languages
    anything else      the test ignores the block

Each page starts with an empty home directory. Its commands run in a folder with `conf` and `compose` of the repository.
"""
import fnmatch
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import zipfile

import kazoo
import pytest

from harness import places, releases, transcript, workflow

sys.path.insert(0, str(places.ROOT / "Tests"))
import reference  # noqa: E402

pytestmark = [pytest.mark.ours, pytest.mark.budget(120)]

MANUAL = places.ROOT / "Documentation"
PROSE = sorted([*MANUAL.glob("Concepts/*.md"), *MANUAL.glob("Guides/*.md")])
PAGES = [places.ROOT / "README.md", *PROSE, *sorted(MANUAL.glob("Reference/*.md"))]
START = """set -eE -o pipefail; trap 'echo "line $LINENO: exit status $?" >&2' ERR; """
END = "END_OF_FILE_IN_PAGE"
# What has happened before a reader opens a page, and what must hold afterwards. Each is one line.
BEFORE = {"EMERGENCY": 'echo "{servers: 3, backup: $HOME/backup}" >orders.yaml; aviary up --detach; aviary cli create /orders 42; '
                       "aviary backup ~/backup --once; aviary down --purge --no-undo; "}
AFTER = {"EMERGENCY": 'test "$(aviary cli get /orders)" = 42'}


def name_of(page):
    return "-".join(page.relative_to(places.ROOT).with_suffix("").parts[-2:])


def script_of(page):
    """A shell script, and the expected output by line number. Each command has the same line number as in the page."""
    script, expected, kind, margin, command = [], {}, None, "", None
    for number, line in enumerate(page.read_text().splitlines(), 1):
        line = line.removeprefix(margin) if kind else line
        if kind is None:
            opening = re.fullmatch(r"(\s*)```(\w*) ?(\S*)", line)
            if opening:
                margin, language, file = opening.groups()
                kind = language if language in ("sh", "console") else "file" if file else "text"
            script.append(f"cat >{file} <<'{END}'" if kind == "file" else "")
        elif line == "```":
            script.append(END if kind == "file" else "")
            kind = None
        elif kind == "console" and line.startswith("$ "):
            command, expected[number] = number, []
            script.append(f'{{ {line[2:]}; }} >"$OUTPUT/{number}" 2>&1 || :')
        elif kind == "console":
            expected[command].append(line)
            script.append("")
        else:
            script.append(line if kind in ("sh", "file") else "")
    return START + BEFORE.get(page.stem, "") + "\n".join([*script, AFTER.get(page.stem, "")]) + "\n", expected


def is_like(text, lines):
    """Whether the text matches these lines. `…` stands for any text."""
    pattern = ".*".join(map(re.escape, "\n".join(lines).split("…")))
    return re.fullmatch(pattern, "\n".join(line.rstrip() for line in text.splitlines()), re.DOTALL)


@pytest.fixture
def reader(tmp_path):
    """The folder and the environment of a reader with `aviary`, kazoo and a checkout. All ensembles are stopped after the test."""
    folder = tmp_path / "checkout"
    for each in (folder, tmp_path / "bin", tmp_path / "output"):
        each.mkdir()
    for name in ("conf", "compose"):
        (folder / name).symlink_to(places.ROOT / name)
    (tmp_path / "bin" / "aviary").symlink_to(places.aviary_binary())
    inherited = {key: value for key, value in os.environ.items() if not key.startswith(("AVIARY_", "XDG_"))}
    path = os.pathsep.join([str(tmp_path / "bin"), os.path.dirname(sys.executable), os.environ["PATH"]])
    environment = dict(inherited, HOME=str(tmp_path), OUTPUT=str(tmp_path / "output"), PATH=path)

    def aviary(*words):
        return subprocess.run([places.aviary_binary(), *words], env=environment, text=True, capture_output=True, stdin=subprocess.DEVNULL)
    yield folder, environment
    for each in json.loads(aviary("ls", "--json").stdout or "{}").get("ensembles", []):
        aviary("down", "--purge", "--ensemble", each["ensemble"])


@pytest.mark.parametrize("page", [page for page in PAGES if "\n```sh\n" in page.read_text()], ids=name_of)
def test_commands_do_what_the_page_says(page, reader, tmp_path):
    with socket.socket() as probe:
        if probe.connect_ex(("127.0.0.1", 2181)) == 0:
            pytest.skip("the pages name the default ports, and another program has port 2181")
    folder, environment = reader
    script, expected = script_of(page)
    log = tmp_path / "log"
    with open(log, "wb") as said:
        shell = subprocess.Popen(["bash", "-c", script], cwd=folder, env=environment, stdin=subprocess.DEVNULL, stdout=said, stderr=said,
                                 start_new_session=True)
        try:
            status = shell.wait()
        finally:
            try:
                os.killpg(shell.pid, signal.SIGKILL)
            except ProcessLookupError:
                pass
    assert status == 0, f"{page.name}: {log.read_text()[-3000:]}"
    for line, lines in expected.items():
        text = (tmp_path / "output" / str(line)).read_text()
        assert is_like(text, lines), f"{page.name}, line {line} prints:\n{text}"


def test_the_steps_for_noauth_replace_a_lost_password(reader, tmp_path):
    section = (MANUAL / "Guides/EMERGENCY.md").read_text().split("## NoAuth")[1].split("\n## ")[0]
    shell, *typed = re.findall(r"`((?:aviary|addauth|getAcl|setAcl) [^`]*)`", section)
    subprocess.run(["aviary", "up", "--detach", "-e", "orders"], env=reader[1], stdin=subprocess.DEVNULL, check=True)

    def session(*lines):
        ran = subprocess.run(shell.split(), env=reader[1], input="\n".join(lines), text=True, capture_output=True)
        return ran.stdout + ran.stderr
    session("addauth digest NAME:lost", "create /PATH treasure auth::cdrwa")
    administrator = (tmp_path / ".local/state/aviary/orders/operator").read_text().strip()
    assert "'digest,'NAME:" in session(*(line.replace("super:PASSWORD", administrator) for line in typed))
    assert "treasure" in session("addauth digest NAME:NEW", "get /PATH")
    assert "Insufficient permission" in session("addauth digest NAME:lost", "get /PATH")


def test_the_readme_shows_what_its_first_commands_print(reader):
    """Numbers and roles differ from run to run, and a busy machine adds remarks. `make pictures` writes the text again."""
    def form(text):
        return [" ".join(re.sub(r"\d[\d.,]*( m?s\b)?", "*", re.split(r" \(| writes? succeeded", line)[0]).split()) for line in text.splitlines()]
    printed = transcript.typed(reader[1])
    # A busy machine may not have opened the console yet, and a fast server needs no wait.
    wanted = [line for line in form(transcript.shown()) if line and not line.startswith(("Console:", "*", "[*] wait"))]
    assert any(line.startswith("Done") for line in wanted)
    assert not [line for line in wanted if not any(each.startswith(line) for each in form(printed))], printed


JUNIT_TEST = """
import java.net.Socket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class GreetingTest {
    @RegisterExtension static final ZooKeeperServers SERVERS = new ZooKeeperServers();

    @Test void connects() throws Exception {
        for (String server : SERVERS.connectString().split(",")) {
            new Socket(server.split(":")[0], Integer.parseInt(server.split(":")[1])).close();
        }
        int port = Integer.parseInt(SERVERS.connectString().split(",")[1].split(":")[1]);
        SERVERS.kill(2);
        org.junit.jupiter.api.Assertions.assertThrows(java.io.IOException.class, () -> new Socket("localhost", port));
        SERVERS.start(2);
        new Socket("localhost", port).close();
    }
}
"""


def test_the_junit_example_gives_servers_to_a_test(reader):
    """The documents name Java 8 as the oldest version."""
    folder, environment = reader
    page = (places.ROOT / "Documentation/Reference/CONNECT.md").read_text()
    (folder / "ZooKeeperServers.java").write_text(re.search(r"```java ZooKeeperServers.java\n(.*?)```", page, re.DOTALL)[1])
    (folder / "GreetingTest.java").write_text(JUNIT_TEST)
    for command in (["javac", "--release", "8", "-cp", "/usr/share/java/*", "ZooKeeperServers.java", "GreetingTest.java"],
                    ["java", "-XX:TieredStopAtLevel=1", "-cp", ".:/usr/share/java/*", "org.junit.platform.console.ConsoleLauncher", "--select-class", "GreetingTest"]):
        done = subprocess.run(command, cwd=folder, env=environment, text=True, capture_output=True)
        assert done.returncode == 0, done.stdout + done.stderr
    assert re.search(r"1 tests successful", done.stdout), done.stdout


MAKEFILE = """
test:
\taviary cli -server "$$ZOOKEEPER_CONNECT" create /greeting hello
"""


def run_github_example(tarball, tmp_path):
    """Runs the workflow of the manual for an application, with this tarball in place of that at the manual's address."""
    page = (places.ROOT / "Documentation/Reference/CONNECT.md").read_text()
    [text] = re.findall(r"```yaml\n(on: .*?)```", page, re.DOTALL)
    [(name, job)] = workflow.jobs_of(text).items()
    assert name == "test" and "https://files.example/aviary.tar.gz" in job["steps"][1]["run"]
    job["steps"][1]["run"] = job["steps"][1]["run"].replace("https://files.example/aviary.tar.gz", tarball.as_uri())
    repository = tmp_path / "repository"
    repository.mkdir()
    (repository / "Makefile").write_text(MAKEFILE)
    for command in ("init --quiet", "add .", "-c user.name=Ann -c user.email=ann@example.org commit --quiet -m Greeting"):
        subprocess.run(["git", *command.split()], cwd=repository, check=True)
    outputs = workflow.perform(job, repository, tmp_path / "runner", "/usr/bin:/bin")
    assert "Created /greeting" in outputs[-1], outputs


def test_the_github_example_gives_servers_to_the_tests_of_an_application(tmp_path):
    program = tmp_path / "aviary-1.0.0-linux-x86_64/bin/aviary"
    program.parent.mkdir(parents=True)
    program.symlink_to(places.aviary_binary())
    tarball = tmp_path / "aviary.tar.gz"
    subprocess.run(["tar", "-czf", tarball, program.parents[1].name], cwd=tmp_path, check=True)
    run_github_example(tarball, tmp_path)


def lost_links(page):
    links = re.findall(r"\]\((?!https?:)([^)#]*)(?:#([^)]*))?\)", page.read_text())
    lost = []
    for path, heading in links:
        target = page.parent / path if path else page
        headings = re.findall(r"^#+ (.*)", target.read_text(), re.MULTILINE) if heading and target.is_file() else []
        anchors = {re.sub(r"[^\w\- ]", "", each.lower()).replace(" ", "-") for each in headings}
        if not target.exists() or heading and heading not in anchors:
            lost.append(f"{path}#{heading}" if heading else path)
    return lost


@pytest.mark.parametrize("page", sorted([*places.ROOT.glob("*.md"), *MANUAL.rglob("*.md")]), ids=name_of)
def test_links_have_existing_targets(page):
    assert not lost_links(page)


def test_links_work_in_the_packaged_manual(tmp_path):
    releases.packer("package").copy_manual(tmp_path)
    assert not {name_of(page): lost for page in PAGES if (lost := lost_links(tmp_path / page.relative_to(places.ROOT)))}


def test_the_index_names_every_page():
    index = (MANUAL / "README.md").read_text()
    assert not [page for page in PAGES[1:] if f"({page.relative_to(MANUAL)})" not in index]


@pytest.mark.parametrize("page", [PAGES[0], *PROSE], ids=name_of)
def test_commands_name_their_ensemble(page: pathlib.Path) -> None:
    """A command without a name uses the current ensemble, which can be the reader's production."""
    changing = r"up|down|start|stop|kill|pause|restart|scale|add|remove|replace|roll|leader move|apply|restore|recover|supervise|adopt|tls \w\S*|tree import"
    parts = page.read_text().split("```")
    # In a sentence, a command without arguments is often only its name.
    typed = re.findall(rf"`aviary ((?:{changing}) [^`]*)`", "".join(parts[::2]))
    for line in re.findall(r"^(?:\$ )?(aviary [^#\n]*)", "\n".join(parts[1::2]), re.MULTILINE):
        typed += re.findall(rf"(?:^|&& )aviary ((?:{changing}|cli|status|doctor|console|top|watch|lock|elect|history|tree|spec|plan)\b[^&]*)", line)
    named = r" (-e|--ensemble|--?server|--data|--into) | [\w/]+\.yaml| SPEC"
    assert not [each for each in typed if not re.search(named, each)]


def test_concepts_and_guides_stay_short():
    assert sum(len(page.read_text().split()) for page in PROSE) <= 18_000


def test_no_guide_leads_into_internals():
    assert not [name_of(page) for page in PROSE if "Internals/" in page.read_text()]


def quoted_messages(pattern):
    """The fixed parts of the messages in those lines of MESSAGES.md that match. The last section has the texts of clients."""
    page = (MANUAL / "Reference/MESSAGES.md").read_text()
    lines = re.findall(pattern, page.split("## In the log of an application")[0] if pattern.startswith("^###") else page, re.MULTILINE)
    return [part.strip() for line in lines for text in re.findall("`(.*?)`", line) for part in text.split("…") if part.strip()]


def test_the_page_of_messages_has_the_texts_of_the_program():
    sources = "".join(file.read_text() for file in (places.ROOT / "Sources/Server").rglob("*.swift"))
    texts = re.sub(r'"\s*\+ "', "", sources)
    parts = quoted_messages("^### (`.*)")
    assert len(parts) > 30 and not [part for part in parts if part not in texts]


def test_the_page_of_messages_has_the_texts_of_apache_zookeeper_and_kazoo():
    classes = b""
    for jar in (places.TOOLS / "zookeeper-3.9.5").glob("zookeeper*.jar"):
        with zipfile.ZipFile(jar) as archive:
            classes += b"".join(map(archive.read, archive.namelist()))
    parts = quoted_messages(r"^(?:Apache ZooKeeper|Java): (.*(?:\n`.*)?)")
    assert len(parts) > 20 and not [part for part in parts if part.encode() not in classes]
    library = "".join(file.read_text() for file in pathlib.Path(kazoo.__file__).parent.rglob("*.py"))
    parts = quoted_messages("^kazoo: (.*)")
    assert parts and not [part for part in parts if part not in library]


@pytest.mark.parametrize("page, words", [
    ("EMERGENCY", "A tree that differs"), ("CONTAINER", "variables"), ("FROM-ZOOKEEPER", "by hand"), ("KUBERNETES", "values"),
    ("OPERATING", "alert"), ("OPERATING", "Installing"), ("Internals/PACKAGES", "container"),
])
def test_pages_that_releases_name_can_be_found(page, words):
    assert words in (MANUAL / f"{page}.md").read_text()


@pytest.mark.parametrize("term, page, answer", [
    ("mutual TLS", "Guides/SECURITY", "tls: auto"),
    ("split brain", "Concepts/GUARANTEES", "only the side with a majority"),
    ("point-in-time", "Guides/RECOVERY", "aviary restore --to"),
    ("migration", "Guides/FROM-ZOOKEEPER", "one server after the other"),
    ("firewall", "Guides/PRODUCTION", "3888"),
    ("troubleshooting", "Guides/EMERGENCY", "aviary doctor"),
    ("consistency", "Concepts/GUARANTEES", "stale"),
    ("linearizable", "Concepts/GUARANTEES", "`sync`"),
    ("throughput", "Reference/SPEED", "requests a second |"),
])
def test_a_search_finds_a_section_with_the_answer(term, page, answer):
    sections = re.split(r"\n(?=##+ )", (MANUAL / f"{page}.md").read_text())
    assert any(term.lower() in each.lower() and answer in each for each in sections)


@pytest.mark.parametrize("name", reference.PARTS)
def test_the_generated_reference_is_current(name):
    assert (reference.FOLDER / name).read_text().splitlines() == reference.current(name).splitlines(), "type 'make manual'"


@pytest.mark.parametrize("name", reference.FILES)
def test_the_generated_files_are_current(name):
    assert (places.ROOT / name).read_text() == reference.FILES[name](), "type 'make manual'"


def test_metrics_that_need_a_condition_are_described():
    """Three new servers do not show them, so their names come from the sources. An interpolation counts as `*`."""
    sources = "".join(file.read_text() for file in (places.ROOT / "Sources/Server").rglob("*.swift"))
    names = {re.sub(r"\\\(.*?\)", "*", name) for name in re.findall(r'MetricSample\(\s*"([^"]+)"', sources)}
    listed = re.findall(r"^[|-] `(\w+)`", (reference.FOLDER / "METRICS.md").read_text(), re.MULTILINE)
    assert "root_open" in names
    assert not [name for name in names if not reference.is_conditional(name) and not fnmatch.filter(listed, name)]


def test_the_manual_knows_which_metrics_stay_0():
    def case(name):
        return re.sub("_(.)", lambda found: found[1].upper(), name)
    files = {file.name: file.read_text() for file in (places.ROOT / "Sources/Server").rglob("*.swift")}
    declared = set(re.findall(r"\w+", files.pop("MetricNames.swift")))
    used = set(re.findall(r"[ (]\.(\w+)", "".join(files.values())))
    listed = re.findall(r"^([|-]) `(\w+)`", (reference.FOLDER / "METRICS.md").read_text(), re.MULTILINE)
    assert ("-", "jvm_pause_time_ms") in listed
    assert not [name for mark, name in listed if case(name) in declared and (mark == "|") != (case(name) in used)]


def test_the_program_names_real_pages():
    """The short pages at the top of the manual only serve the messages of earlier releases."""
    files = [file for folder in ("Sources", "compose", "helm", "conf") for file in (places.ROOT / folder).rglob("*") if file.is_file()]
    named = {name.removeprefix("Documentation/") for file in files for name in re.findall(r"[\w/-]*[A-Z]\.md", file.read_text(errors="replace"))}
    assert named and named <= {str(page.relative_to(MANUAL)) for page in MANUAL.glob("*/*.md")}


def test_each_key_of_our_own_has_a_meaning():
    by_hand, generated = (reference.FOLDER / "ZOO-CFG.md").read_text().split(reference.BEGIN)
    assert not [key for key in re.findall(r"`aviary\.[\w.]+`", generated) if key not in by_hand]
