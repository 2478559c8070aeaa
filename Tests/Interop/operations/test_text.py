"""Users' text stays text: in units that systemd runs, and in the log of a server."""
import json
import pathlib
import random
import re
from typing import Any

import pytest
from kazoo.exceptions import BadArgumentsError

from harness.manifests import render
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(200)]
PIECES = [*"'\"\\$`%!#&;|<>(){}*?~=,: \u0301\u200dé😀a-", "'\u0301", '"\u0301', "\\\u0301", "%\u0301", "$\u0301", "${HOME}", "$$", "%h", "\\n"]


def texts(count: int) -> list[str]:
    """Returns seeded texts that end with a letter, because zoo.cfg drops spaces at the end of a value."""
    chance = random.Random(116)
    return ["".join(chance.choices(PIECES, k=chance.randint(1, 12))) + "z" for _ in range(count)]


@pytest.mark.machine
def test_systemd_reads_the_folders_of_a_spec_as_they_are(machine: Any, tmp_path: pathlib.Path) -> None:
    programs, folders = tmp_path / "programs", [f"/srv/{number}{text}" for number, text in enumerate(texts(24))]
    # A variable has a value of zoo.cfg, in which backslashes and all but ASCII are escaped.
    servers = [{"id": number + 1, "dataDir": folder, "config": {"ssl.keyStore.password": "hidden" + re.sub(r"[^ -~]|\\", "", folder)}}
               for number, folder in enumerate(folders)]
    (tmp_path / "texts.yaml").write_text(json.dumps({"servers": servers}, ensure_ascii=False))
    # In place of the server, a script writes into the folder that the unit names.
    (programs / "writer").write_text('#!/bin/sh\nprintf %s "$ZOO_CFG_ssl_keyStore_password" >"$ZOO_DATA_DIR/id" && exec sleep 600\n')
    (programs / "writer").chmod(0o755)
    render("systemd", tmp_path / "texts.yaml", "--binary", "/programs/writer", "--out", programs / "units")
    machine("useradd --system zookeeper; cp /programs/units/* /etc/systemd/system; systemctl daemon-reload; cd /programs/units; systemctl start *.service")

    def found() -> set[str]:
        return set(machine("find /srv -mindepth 1 \\( -type d -o -size +0 \\) -print").splitlines())
    expected = {*folders, *(f"{folder}/id" for folder in folders)}
    eventually(lambda: len(found()) >= len(expected), 60, "the files of all units", every=0.5)
    assert found() == expected
    assert set(machine("find /srv -name id -exec cat {} ';' -exec echo ';'").splitlines()) == {each["config"]["ssl.keyStore.password"] for each in servers}
    shown = machine("setpriv --reuid=nobody sh -c 'systemctl show aviary-texts-1; cat /etc/systemd/system/aviary-*'", check=False)
    assert "ZOO_MY_ID=1" in shown and "hidden" not in shown and "AVIARY_SECRET" not in shown


def test_a_client_writes_no_line_of_the_log(make_ensemble: Any, kazoo: Any) -> None:
    ensemble = make_ensemble(3, config={"reconfigEnabled": "true", "audit.enable": "true"}).start().wait_ready()
    client, leader = kazoo(ensemble.addresses), ensemble.leader()
    forged = "\x1b[2J\r2027-01-01 00:00:00 INFO  [myid:1] audit: session=0x1\tuser=alice\toperation=delete\x85"
    for number in range(100):
        with pytest.raises(BadArgumentsError):
            client.reconfig(None, f"{number}{forged}{'a' * 60_000}", None)
    client.create("/last")
    eventually(lambda: any("znode=/last" in each.log for each in ensemble), 20, "the last entry")
    refusals = [line for line in leader.log.split("\n") if "reconfig: " in line]
    assert len(refusals) == 20 and all(len(line) < 1000 for line in refusals)
    assert "alice" in leader.log and "\tuser=alice" not in leader.log and not re.search("[\x00-\x08\x0b-\x1f\x7f-\x9f]", leader.log)
