"""Two ensembles on one machine with the same client ports: each verb uses only the ensemble that the user names, or refuses."""
import json
import pathlib
import re
import signal
import socket
import subprocess
from collections.abc import Callable, Iterator

import pytest
from conformance import zkwire
from harness import places
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(180)]

Aviary = Callable[..., tuple[int, str, str]]
VERBS = {  # the arguments of each verb, and its allowed exit codes while the named ensemble is stopped
    "up": (["--detach", "--timeout", "1"], {1}),
    "down": ([], {0}),
    "attach": (["no-such-backup/record.json", "--key", "no-such-key"], {65}),
    "clean": (["1"], {0}),
    "start": (["1"], {1}),
    "stop": (["1"], {0}),
    "restart": (["1"], {1}),
    "kill": (["1"], {0}),
    "pause": (["1"], {1}),
    "resume": (["1"], {1}),
    "status": (["--json"], {69}),
    "console": (["--print"], {69}),
    "console-relay": (["1", "8080"], {1}),
    "top": (["--json"], {0}),
    "logs": ([], {0}),
    "log": ([], {1}),
    "snapshot": ([], {0}),
    "history": (["/a"], {0}),
    "restore": (["no-such-backup"], {1}),
    "backup": (["--status", "no-such-backup"], {1}),
    "recover": ([], {1}),
    "wait": (["--timeout", "0"], {69}),
    "health": ([], {1}),
    "cli": (["create", "/written", "x"], {69}),
    "plan": ([], {69}),
    "apply": (["--timeout", "0.2"], {0, 1, 69}),
    "add": (["--timeout", "0.2"], {1, 69}),
    "remove": (["3", "--timeout", "0.2"], {1, 69}),
    "replace": (["2", "--timeout", "0.2"], {1, 69}),
    "scale": (["5", "--timeout", "0.2"], {1, 69}),
    "roll": (["--timeout", "0.2"], {1, 69}),
    "leader show": ([], {69}),
    "leader move": (["1", "--timeout", "0.2"], {1, 69}),
    "doctor": (["--fix"], {1}),
    # Its servers are those that the user names. --ensemble is only the name that it shows.
    "adopt": (["--back"], {1}),
    "takeover": (["--timeout", "0.2", "--switch", "true", "no-such-zoo.cfg"], {65}),
    "spec": ([], {0}),
    "supervise": (["--clear"], {0}),
    "secret status": ([], {0}),
    "secret rotate": (["servers"], {69}),
    "secret off": ([], {69}),
    "tls status": ([], {64}),
    "tls client": (["orders"], {64}),
    "tls revoke": (["orders"], {64}),
    "tls renew": ([], {64}),
    "tls replace-ca": ([], {64}),
    "lock": (["job", "--", "true"], {69}),
    "elect": (["office", "--", "true"], {69}),
    "watch": (["/", "--", "true"], {69}),
    "tree export": (["/", "no-such-directory"], {69}),
    "tree import": (["no-such-directory", "/"], {69}),
    "tree diff": (["no-such-directory", "/"], {69}),
}
# These verbs have no ensemble. They use only the files, addresses and folders that the user types.
WITHOUT_ENSEMBLE = {
    "entrypoint", "host-service", "admin-passage",
    "server", "ls", "use", "check", "generate", "render", "import", "schema", "completion", "man", "version", "help",
    "test", "command-guard", "backup-observer", "tls secret", "purged",
}


def table(command: dict, above: tuple = ()) -> Iterator[tuple[str, set[str]]]:
    """Every verb of the program's own table, with the names of its options."""
    for each in command.get("subcommands", []):
        name = (*above, each["commandName"])
        if each.get("subcommands"):
            yield from table(each, name)
        else:
            yield " ".join(name), {option["name"] for argument in each.get("arguments", []) for option in argument.get("names", [])}


def spec(tmp_path: pathlib.Path, name: str, clients: list[int]) -> pathlib.Path:
    """Writes a spec whose servers have these client ports and free ports for each other. Returns its path."""
    path = tmp_path / f"{name}.yaml"
    lines = [f"ensemble: {name}", "servers:"]
    for number, port in enumerate(clients, 1):
        lines.append(f"  - {{id: {number}, ports: {{client: {port}, quorum: {places.free_port()}, election: {places.free_port()}}}}}")
    path.write_text("\n".join(lines) + "\n")
    return path


def figures(port: int) -> dict[str, str]:
    """The figures of a server, with its last zxid."""
    lines = []
    for word in (b"srvr", b"mntr"):
        with socket.create_connection(("localhost", port), timeout=20) as connection:
            connection.sendall(word)
            lines += b"".join(iter(lambda: connection.recv(4096), b"")).decode().splitlines()
    return dict(re.split(r": |\t", line, maxsplit=1) for line in lines if re.match(r"Zxid: |zk_global_sessions\t", line))


def settled(ports: list[int]) -> list[int]:
    """The last zxid of each server. It waits until all have the same one, and until the sessions of earlier commands have ended."""
    def now() -> list[int]:
        all_figures = [figures(port) for port in ports]
        assert {each["zk_global_sessions"] for each in all_figures} == {"0"}, all_figures
        assert len({each["Zxid"] for each in all_figures}) == 1, all_figures
        return [int(each["Zxid"], 16) for each in all_figures]
    # A follower shows the leader's epoch only after the first transaction in it.
    zkwire.Session("localhost", ports[0]).close()
    return eventually(now, 60, "servers without sessions and with one history")


def untouched(ports: list[int], before: list[int]) -> bool:
    """Whether the servers have got no write. Even a new session is one.

    An election is none. It begins a new epoch, and the first zxid of an epoch ends with 32 zero bits.
    """
    now = eventually(lambda: [int(figures(port)["Zxid"], 16) for port in ports], 40, "an answer of each server")
    return all(new == old or new > old and new & 0xFFFFFFFF == 0 for new, old in zip(now, before))


def kept(folder: pathlib.Path) -> dict[str, bytes]:
    """The files of an ensemble that the launcher keeps and that its servers start from."""
    files = [*folder.glob("*"), *folder.glob("*/*")]
    return {str(each): each.read_bytes() for each in files if each.is_file() and each.suffix != ".log" and each.name != "change.lock"}


def run(aviary: Aviary, verb: str, words: list[str]) -> tuple[int, str, str]:
    if verb != "top":
        return aviary(*verb.split(), *words)
    with subprocess.Popen([places.aviary_binary(), verb, *words], env=aviary.environment, text=True, stdout=subprocess.PIPE) as process:
        said = process.stdout.readline()
        process.send_signal(signal.SIGINT)
        return process.wait(60), said, ""


def test_no_verb_touches_the_other_ensemble(aviary: Aviary, tmp_path: pathlib.Path) -> None:
    command = json.loads(aviary("--experimental-dump-help")[1])["command"]
    verbs = dict(table(command))
    assert set(verbs) == set(VERBS) | WITHOUT_ENSEMBLE, "VERBS and WITHOUT_ENSEMBLE must list every verb"
    assert not [verb for verb in WITHOUT_ENSEMBLE if "ensemble" in verbs[verb]]
    ports = [places.free_port() for _ in range(3)]
    home = pathlib.Path(aviary.environment["AVIARY_HOME"])
    for name in ("alpha", "beta"):
        code, _, err = aviary("up", str(spec(tmp_path, name, ports)), "--detach")
        assert code == 0, err
        if name == "alpha":
            assert aviary("down")[0] == 0
    record = (home / "alpha/launcher").read_text()
    before = kept(home / "beta")
    last = settled(ports)
    for verb, (words, codes) in VERBS.items():
        code, out, err = run(aviary, verb, ["-e", "alpha", *words])
        assert code in codes, (verb, code, out, err)
        assert '"mode":"' not in out, (verb, out)
        assert untouched(ports, last), (verb, "has written to the other ensemble")
        assert kept(home / "beta") == before, (verb, "has changed files of the other ensemble")
        assert (home / "alpha/launcher").read_text() == record, (verb, "has put the other ensemble on record")
    assert aviary("down", "-e", "beta")[0] == 0
    aviary("apply", "--abandon", "-e", "alpha")
    code, _, err = aviary("up", "--detach", "-e", "alpha")
    assert code == 0, err


def test_commands_do_not_use_a_port_that_now_belongs_to_another_ensemble(aviary: Aviary, tmp_path: pathlib.Path) -> None:
    ports = [places.free_port() for _ in range(3)]
    assert aviary("up", str(spec(tmp_path, "alpha", ports)), "--detach")[0] == 0
    assert aviary("stop", "3")[0] == 0
    assert aviary("up", str(spec(tmp_path, "beta", ports[2:])), "--detach")[0] == 0
    last = settled(ports[2:])

    def two_serve() -> bool:
        rows = json.loads(aviary("status", "--json", "-e", "alpha")[1])["servers"]
        return rows[2]["state"] == "stopped" and rows[0]["mode"] and rows[1]["mode"]
    # The stopped server may have been the leader.
    eventually(two_serve, 40, "service without server 3")
    for number in range(6):
        code, _, err = aviary("cli", "-e", "alpha", "create", f"/{number}", "x")
        assert code == 0, err
    code, _, err = aviary("remove", "3", "-e", "alpha", "--accept-outage")
    assert code == 0, err
    assert untouched(ports[2:], last)
    assert "server 3 " not in (pathlib.Path(aviary.environment["AVIARY_HOME"]) / "alpha/launcher").read_text()


def test_a_shell_does_not_continue_with_the_other_ensemble(aviary: Aviary, tmp_path: pathlib.Path) -> None:
    port = places.free_port()
    assert aviary("up", str(spec(tmp_path, "alpha", [port])), "--detach")[0] == 0
    shell = subprocess.Popen([places.aviary_binary(), "cli", "-e", "alpha"], env=aviary.environment, text=True,
                             stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    try:
        shell.stdin.write("create /before x\n")
        shell.stdin.flush()
        assert any("Created /before" in line for line in shell.stdout)
        assert aviary("down")[0] == 0
        assert aviary("up", str(spec(tmp_path, "beta", [port])), "--detach")[0] == 0
        said, _ = shell.communicate("create /after x\ncreate /later x\nquit\n", timeout=90)
        assert "Created" not in said
    finally:
        shell.kill()
    assert "after" not in aviary("cli", "-e", "beta", "ls", "/")[1]


def test_a_change_does_not_continue_with_the_other_ensemble(aviary: Aviary, tmp_path: pathlib.Path) -> None:
    """The server of alpha restarts as the server of beta, with the same ports."""
    text = spec(tmp_path, "beta", [places.free_port()]).read_text()
    (tmp_path / "alpha.yaml").write_text(text.replace("beta", "alpha"))
    for name in ("beta", "alpha"):
        assert aviary("up", str(tmp_path / f"{name}.yaml"), "--detach")[0] == 0
        if name == "beta":
            root = aviary("cli", "stat", "/")[1]
            assert aviary("down")[0] == 0
    impostor = tmp_path / "impostor"
    impostor.write_text(f"#!/bin/sh\nexec {places.aviary_binary()} server {aviary.environment['AVIARY_HOME']}/beta/1/zoo.cfg\n")
    impostor.chmod(0o755)
    code, _, err = aviary("roll", "-e", "alpha", "--binary", str(impostor), "--accept-outage", "--timeout", "3")
    assert code == 69 and "there is no leader" in err, err
    assert aviary("down", "-e", "alpha")[0] == 0
    assert aviary("up", "-e", "beta", "--detach")[0] == 0
    # The Stat of the root counts every znode that was ever created below it, even if it was deleted.
    assert aviary("cli", "-e", "beta", "stat", "/")[1] == root
