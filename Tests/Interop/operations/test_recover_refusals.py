"""`aviary recover` writes no second history beside servers that run, and does not choose among ensembles."""
import re
import shutil

import pytest

from harness import clients
from harness.launcher import Launcher
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(120)]


@pytest.fixture
def launcher(tmp_path):
    """launcher(name) returns a launcher with a home of its own."""
    made = []

    def make(name):
        (tmp_path / name).mkdir()
        made.append(Launcher(tmp_path / name))
        return made[-1]
    yield make
    for each in made:
        each("down", "--purge")


def refusal(aviary, *data, lost="2,3"):
    new = aviary.folder / "new"
    code, out, err = aviary("recover", *(word for path in data for word in ("--data", path)), "--lost", lost, "--into", new, "--accept-loss")
    assert code != 0 and not new.exists(), out + err
    return err


def test_a_majority_that_accepts_only_tls_is_not_lost(launcher):
    owner, visitor = launcher("owner"), launcher("visitor")
    owner.do("up", "--secure", "--detach")
    owner.do("leader", "move", owner.one("follower"))
    owner.do("wait", "--for", "synced")
    owner.do("stop", 1)
    first = owner.folder / "home/local/1"
    eventually(lambda: "the ensemble serves clients" in refusal(visitor, first / "zoo.cfg"), 40, "an answer over TLS")
    # The data names the members, but no certificate.
    assert "servers 2, 3 are not lost" in refusal(visitor, first / "data")
    owner.do("down")
    visitor.do("recover", "--data", first / "zoo.cfg", "--lost", "2,3", "--into", visitor.folder / "new", "--accept-loss")


def test_servers_that_give_no_answer_are_not_lost(ensemble, tmp_path):
    """No file of server 1 has the client ports of the others."""
    aviary = Launcher(tmp_path)
    ensemble[1].pause()
    assert "servers 2, 3 are not lost" in refusal(aviary, ensemble[1].cfg)
    ensemble[2].pause()
    ensemble[3].kill()
    assert "server 2 is not lost" in refusal(aviary, ensemble[1].cfg)
    ensemble[2].kill()
    assert "does not say whether it serves clients" in refusal(aviary, ensemble[1].cfg)
    # A survivor that answers may run.
    ensemble[1].resume()
    eventually(lambda: aviary("recover", "--data", ensemble[1].cfg, "--lost", "2,3", "--plan")[0] == 0, 40, "a plan")


def test_the_user_chooses_among_the_ensembles_of_a_backup(launcher, tmp_path):
    lost, new, pod, backup = launcher("lost"), launcher("new"), launcher("pod"), tmp_path / "backup"
    for install in (lost, new):
        install.do("up", "--detach")
        if install is lost:
            install.do("cli", "create", "/precious", "kept")
        pod.do("backup", backup, "--once", "--server", install.addresses(), "--secret", install.folder / "home/local/secret/servers")
        install.do("down")
    assert "belongs to another ensemble" in refusal(pod, lost.folder / "home/local/1/data", new.folder / "home/local/2/data", lost="3")
    for folder in list(new.folder.rglob("version-2")):
        shutil.rmtree(folder)
    code, _, err = new("recover", "--also", backup, "--lost", "1,2,3", "--accept-loss")
    choices = re.findall(r"--also (\S+)\n +ends with 0x\w+ of 20\S+ (\d+) znode", err)
    assert code == 65 and choices == [(f"{backup}/history-1", "1"), (f"{backup}/history-2", "0")], err
    new.do("recover", "--also", choices[0][0], "--lost", "1,2,3", "--accept-loss")
    client = clients.kazoo(new.addresses())
    assert client.get("/precious")[0] == b"kept"
    clients.let_go(client)


def test_a_gap_in_a_backup_is_no_other_ensemble(launcher, tmp_path):
    aviary, pod = launcher("owner"), launcher("pod")
    aviary.do("up", "--detach")
    for name in ("backup", "later"):
        aviary.do("cli", "create", f"/{name}", "kept")
        pod.do("backup", tmp_path / name, "--once", "--server", aviary.addresses(), "--secret", aviary.folder / "home/local/secret/servers")
    aviary.do("down")
    (tmp_path / "later/history-1").rename(tmp_path / "backup/history-2")
    for folder in list(aviary.folder.rglob("version-2")):
        shutil.rmtree(folder)
    aviary.do("recover", "--also", tmp_path / "backup", "--lost", "1,2,3", "--accept-loss")
    assert aviary.do("cli", "get", "/later").strip() == "kept"
