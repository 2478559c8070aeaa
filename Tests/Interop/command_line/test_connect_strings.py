"""All commands read connect strings alike, and say the same about a wrong one."""
import pathlib
import subprocess
from collections.abc import Callable

import pytest

from harness import places
from harness.server import Server

pytestmark = pytest.mark.ours


def clients(address: str) -> list[list[str]]:
    """The commands that work below a chroot."""
    return [["cli", "-server", address, "ls", "/"], ["cli", "-server", address, "create", "/a"],
            ["lock", "job", "-server", address, "--", "true"], ["elect", "job", "-server", address, "--", "true"]]


def administrators(address: str, folder: pathlib.Path) -> list[list[str]]:
    """The commands that ask each server."""
    return [["import", address], ["takeover", address, "--plan"], ["backup", str(folder / "backup"), "--server", address]]


@pytest.mark.parametrize(("address", "text"), [("zk://localhost:2181", "leave out zk:// in the connect string"),
                                               ("localhost:port", '"localhost:port" is not host:port')])
def test_a_wrong_form_gets_the_same_words_everywhere(aviary: Callable, tmp_path: pathlib.Path, address: str, text: str) -> None:
    for words in clients(address) + administrators(address, tmp_path):
        code, _, err = aviary(*words)
        assert code == 64 and text in err, (words, err)


def test_a_missing_chroot_is_named_with_its_remedy(server: Server, aviary: Callable) -> None:
    one = server.address
    for words in clients(f"{one}/kafka"):
        code, _, err = aviary(*words)
        assert code == 1 and f"there is no znode /kafka, which the address names. Create it: 'aviary cli -server {one} create /kafka'" in err, err
    for words in clients(f"{one}/kafka,{one}/kafka"):
        code, _, err = aviary(*words)
        assert code == 1 and f"Write the path only once, after the last server: {one},{one}/kafka" in err, err
    assert aviary("cli", "-server", one, "create", "/kafka")[0] == 0
    assert aviary("cli", "-server", f"{one}/kafka", "ls", "/a") == (1, "", "Node does not exist: /a\n")


def test_a_watch_names_a_missing_chroot_and_waits_for_it(server: Server, aviary: Callable, kazoo: Callable) -> None:
    with subprocess.Popen([places.aviary_binary(), "watch", "/a", "-server", f"{server.address}/kafka", "--once", "--", "cat"],
                          env=aviary.environment, text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as watch:
        try:
            assert watch.stderr.readline() == "watching /a\n"
            assert "there is no znode /kafka" in watch.stderr.readline()
            kazoo(server.address).create("/kafka/a", b"new", makepath=True)
            assert watch.stdout.read() == "new"
        finally:
            watch.kill()


def test_a_chroot_is_refused_where_each_server_is_asked(aviary: Callable, tmp_path: pathlib.Path) -> None:
    for address in ("localhost:1,localhost:2/kafka", "localhost:1/kafka,localhost:2/kafka"):
        for words in administrators(address, tmp_path):
            code, _, err = aviary(*words)
            assert code == 64 and "/kafka at the end of the addresses is for applications. Leave it out here: localhost:1,localhost:2" in err, err


def test_a_backup_takes_a_host_without_port_and_gives_advice_for_backups(make_server: Callable[..., Server], aviary: Callable,
                                                                         tmp_path: pathlib.Path) -> None:
    server = make_server(clientPort=2181, clientPortAddress="127.0.21.81")
    server.host, server.client_port = "127.0.21.81", 2181
    server.start().wait_serving()
    code, _, err = aviary("backup", str(tmp_path / "backup"), "--server", server.host)
    assert code == 1 and f"{server.address} is standalone" in err and "cp -a" in err and "import" not in err, err
