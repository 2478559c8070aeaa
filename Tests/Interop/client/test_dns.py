"""Servers that DNS lists: `dns-srv://NAME` in place of their addresses, with a DNS server that the test starts."""
import os
import socket
import struct
import subprocess
import threading

import pytest

from harness import places
from harness.waiting import eventually

# Java's clients know this form only from 3.10 on.
pytestmark = [pytest.mark.ours, pytest.mark.skipif(os.geteuid() != 0, reason="only root can give a program another DNS server")]

# Port 53 is free at an address of our own, also while other runs of these tests use theirs.
ADDRESS = f"127.77.{os.getpid() // 250 % 250 + 1}.{os.getpid() % 250 + 1}"
NAME = "_client._tcp.zk.test"


class DNS(threading.Thread):
    """Answers questions for SRV records with the ports in `ports`, which are all at localhost. A silent one does not answer."""

    def __init__(self):
        super().__init__(daemon=True)
        self.ports, self.silent, self.questions = [], False, 0
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind((ADDRESS, 53))

    def run(self):
        while True:
            question, sender = self.socket.recvfrom(4096)
            if not question:
                return
            self.questions += 1
            if not self.silent:
                self.socket.sendto(self.answer(question), sender)

    def answer(self, question):
        end = question.index(b"\0", 12) + 5
        labels, kind = question[12:end - 4], question[end - 4:end - 2]
        known = labels == b"".join(bytes([len(each)]) + each.encode() for each in NAME.split(".")) + b"\0" and kind == b"\0\x21"
        records = [struct.pack(">HHHIHHHH", 0xc00c, 33, 1, 0, 17, 0, 0, port) + b"\x09localhost\0" for port in self.ports if known]
        return question[:2] + struct.pack(">HHHHH", 0x8180 if records else 0x8183, 1, len(records), 0, 0) + question[12:end] + b"".join(records)

    def stop(self):
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as own:
            own.sendto(b"", (ADDRESS, 53))
        self.join()
        self.socket.close()


@pytest.fixture
def dns():
    server = DNS()
    server.start()
    yield server
    server.stop()


@pytest.fixture
def begin(tmp_path, dns):
    """begin(words…) starts a program that asks only this DNS server."""
    configuration = tmp_path / "resolv.conf"
    configuration.write_text(f"nameserver {ADDRESS}\noptions timeout:1 attempts:1\n")
    running = []

    def begin(*words):
        script = 'mount --bind "$0" /etc/resolv.conf && exec "$@"'
        running.append(subprocess.Popen(["unshare", "--mount", "sh", "-c", script, configuration, places.aviary_binary(), *words], text=True,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE))
        return running[-1]
    yield begin
    for each in running:
        each.kill()
        each.communicate()


def test_the_shell_and_scripts_find_the_servers(begin, dns, server):
    dns.ports = [server.client_port]
    shell = begin("cli", "-server", f"dns-srv://{NAME}", "create", "/app", "1")
    _, err = shell.communicate(timeout=30)
    assert (shell.returncode, err) == (0, "Created /app\n")
    watch = begin("watch", "/", "--now", "--once", "-server", f"dns-srv://{NAME}/app", "--", "sh", "-c", 'cat; echo " $ZOOKEEPER_CONNECT"')
    out, err = watch.communicate(timeout=30)
    assert out == f"1 dns-srv://{NAME}/app\n", err


def test_a_session_follows_the_list_to_other_servers(begin, dns, ensemble):
    dns.ports = [ensemble[1].client_port]
    shell = begin("cli", "-server", f"dns-srv://{NAME}")
    shell.stdin.write("create -e /mine 1\n")
    shell.stdin.flush()
    eventually(lambda: shell.stderr.readline() == "Created /mine\n", 20, "the znode", every=0)
    dns.ports = [ensemble[2].client_port, ensemble[3].client_port]
    before = dns.questions
    ensemble[1].kill()
    eventually(lambda: dns.questions > before, 20, "another question")
    out, err = shell.communicate("sync /\nget /mine\n", timeout=30)
    # The same session has the znode.
    assert out.splitlines()[-1] == "1", (out, err)


def test_the_reason_is_named_if_dns_lists_no_server(begin, dns):
    def refusal(text):
        shell = begin("cli", "-server", text, "ls", "/")
        out, err = shell.communicate(timeout=30)
        assert out == "" and shell.returncode in (64, 69)
        return err
    assert f"DNS has no SRV records with servers for {NAME}" in refusal(f"dns-srv://{NAME}")
    dns.silent = True
    assert f"no DNS server answers the question for {NAME}" in refusal(f"dns-srv://{NAME}")
    assert "one DNS name without a port" in refusal("dns-srv://zk:2181")
