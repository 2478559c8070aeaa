"""What a takeover keeps: the options of Java, the units that need a server, and the members that Apache's leader has forgotten."""
import pathlib
import re
import textwrap
from collections.abc import Callable

import pytest

from harness import booted, clients, places, services
from harness.ensemble import Ensemble
from harness.launcher import Launcher
from harness.server import Server
from harness.services import DEPENDANT, MAIN
from harness.takeover import Replacer, serving
from harness.waiting import eventually

pytestmark = [pytest.mark.ours, pytest.mark.budget(400)]
NUMBERS = (1, 2, 3)
TAKEOVER = "/programs/aviary takeover localhost:2181,localhost:2182,localhost:2183 --services"
# The script changes the folder, as Pulsar's does, and the JVM gets options from four places.
START = f"""#!/bin/sh
cd /srv/$1
exec /usr/bin/java -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dzookeeper.extendedTypesEnabled=true @/srv/arguments \\
    -cp '/zookeeper/*' {MAIN} conf/zoo.cfg
"""
UNIT = """[Service]
User=daemon
EnvironmentFile=/srv/variables
ExecStart=/srv/start {number}
SuccessExitStatus=143
[Install]
WantedBy=multi-user.target
Alias=zk{number}.service
"""
VARIABLES = "SERVER_JVMFLAGS=-Xss512k\nJAVA_TOOL_OPTIONS=-Dzookeeper.4lw.commands.whitelist='srvr, mntr, isro'\n"
ARGUMENTS = '# The limit\n-Djute.maxbuffer=3000000 "-Dlogin.password=it\'s $my \\\\ 50% \\"secret\\""\n'


def put(machine: booted.Machine, path: str, text: str) -> None:
    machine(f"mkdir -p $(dirname {path})\ncat >{path} <<'END'\n{text}END\n")


def test_units_keep_their_options_and_the_units_that_need_them(machine: booted.Machine) -> None:
    members = "".join(f"server.{number}=localhost:288{number}:388{number};218{number}\n" for number in NUMBERS)
    for path, text in (("/srv/start", START), ("/srv/variables", VARIABLES), ("/srv/arguments", ARGUMENTS)):
        put(machine, path, text)
    for number in NUMBERS:
        put(machine, f"/srv/{number}/conf/zoo.cfg", f"dataDir=data\ntickTime=1000\ninitLimit=30\nsyncLimit=20\nadmin.enableServer=false\n{members}")
        put(machine, f"/srv/{number}/data/myid", f"{number}\n")
        put(machine, f"/etc/systemd/system/zookeeper{number}.service", UNIT.format(number=number))
    needs = {"kafka": ("Requires", "zookeeper1"), "part": ("PartOf", "zookeeper2"), "bound": ("BindsTo", "zookeeper3"),
             "behind": ("Requires", "bound"), "stopped": ("Requires", "zookeeper1")}
    for name, (relation, unit) in needs.items():
        put(machine, f"/etc/systemd/system/{name}.service", DEPENDANT.format(relation=relation, unit=unit))
    machine("chmod 755 /srv/start; chown -R daemon:daemon /srv/?\n"
            "systemctl enable --now zookeeper1 zookeeper2 zookeeper3 kafka part bound behind; systemctl enable stopped")
    processes = "systemctl show --property=MainPID kafka part"
    before = machine(processes)

    def check(product: str) -> None:
        for number in NUMBERS:
            # Only an option with spaces allows this word.
            version = machine.until(f"echo mntr | timeout 5 /programs/nc localhost 218{number} | grep zk_version", 150)
            assert ("aviary" in version) == (product == "Aviary"), version
        assert "Created" in machine("/programs/aviary cli -server localhost:2181 create -s -t 60000 /ttl 2>&1")
        assert machine("systemctl is-active bound behind stopped || true").split() == ["active", "active", "inactive"]
        assert machine(processes) == before
    check("Apache ZooKeeper")
    said = machine(f"{TAKEOVER} --plan 2>&1 || [ $? = 2 ]")
    assert sorted(re.findall(r"unit (\w+).service depends on it", said)) == ["behind", "bound", "kafka", "part"] and "zk1" not in said, said

    put(machine, "/srv/2/conf/java.env", "JVMFLAGS=-Dzookeeper.skipACL=yes\n")
    said = machine(f"{TAKEOVER} 2>&1 || [ $? = 65 ]")
    assert "the old server does not have: -Dzookeeper.skipACL." in said and "Nothing was changed" in said, said
    machine("rm /srv/2/conf/java.env")

    # No plan can know this, so only the comparison afterwards finds it.
    put(machine, "/etc/systemd/system/service.d/unset.conf", "[Service]\nUnsetEnvironment=AVIARY_JVMFLAGS\n")
    said = machine(f"{TAKEOVER} 2>&1 || [ $? = 1 ]", seconds=200)
    assert "other settings than the old one: -Djute.maxbuffer, " in said and "The old server was started again" in said, said
    machine("rm -r /etc/systemd/system/service.d")
    check("Apache ZooKeeper")

    print(machine(f"{TAKEOVER} 2>&1", seconds=200))
    check("Aviary")
    variables = machine("tr '\\0' '\\n' </proc/$(systemctl show --property=MainPID --value zookeeper1)/environ")
    assert """'-Dlogin.password=it'"'"'s $my \\ 50% "secret"'""" in variables, variables
    assert "secret" not in machine("setpriv --reuid=nobody sh -c 'systemctl show zookeeper1; cat /etc/systemd/system/*.d/*'", check=False)
    print(machine(f"{TAKEOVER} --back 2>&1", seconds=200))
    check("Apache ZooKeeper")
    assert not machine("find /etc/systemd/system /run -name '*aviary-takeover*'")


def test_the_steps_of_the_manual_keep_the_units_that_need_the_server(machine: booted.Machine) -> None:
    manual = (places.ROOT / "Documentation/Reference/TAKEOVER.md").read_text().split("## By hand, on hosts")[1]
    stop, drop_in, start, _, back = (textwrap.dedent(each).rstrip(" ") for each in re.findall(r"```text\n(.*?)```", manual, re.DOTALL)[:5])
    put(machine, "/etc/zookeeper/zoo.cfg", "dataDir=/srv/data\nclientPort=2181\nadmin.enableServer=false\n")
    unit = services.UNIT.format(number=1, main=MAIN).replace("/srv/1", "/etc/zookeeper").replace("daemon", "zookeeper")
    put(machine, "/etc/systemd/system/zookeeper.service", unit)
    put(machine, "/etc/systemd/system/kafka.service", DEPENDANT.format(relation="Requires", unit="zookeeper"))
    machine("useradd --system --user-group zookeeper; install -d -o zookeeper /srv/data; ln -s /programs/aviary /usr/local/bin\n"
            "systemctl enable --now zookeeper kafka")
    kafka = machine("systemctl show --property=MainPID kafka")

    def is_ours() -> bool:
        return "aviary" in machine.until("echo srvr | timeout 5 /programs/nc localhost 2181 | grep version", 90)
    assert not is_ours()
    # This machine has no pgrep.
    machine(stop.splitlines()[0])
    put(machine, "/etc/systemd/system/zookeeper.service.d/~aviary-takeover.conf", drop_in)
    machine(start)
    assert is_ours()
    machine(back)
    assert not is_ours() and machine("systemctl show --property=MainPID kafka") == kafka
    # A server at this address does not count as one of this machine, so it gets the commands for a usual host.
    for option in ("", "--back"):
        said = machine(f"/programs/aviary takeover 0.0.0.0:2181 {option} 2>&1 || [ $? = 64 ]")
        assert "BindsTo=zookeeper.service" in said, said
        machine("\n".join(re.findall("^  (.+)", said, re.MULTILINE)).replace("/conf/zoo.cfg", "/zoo.cfg"))
        assert is_ours() == (not option) and machine("systemctl show --property=MainPID kafka") == kafka


def test_a_process_keeps_its_options_and_its_pid_file(tmp_path: pathlib.Path, make_ensemble: Callable[..., Ensemble]) -> None:
    ensemble = make_ensemble(["apache", "aviary", "aviary"], config={"jute.maxbuffer": 4000000}).start(2, 3)
    old, pid_file = ensemble[1], tmp_path / "run.pid"
    old.config["jute.maxbuffer"] = None
    old.write_files()
    (old.folder / "zookeeper-env.sh").write_text(f"export ZOOPIDFILE={pid_file}\n")
    try:
        services.started_by_hand(old, "env", "JAVA_TOOL_OPTIONS=-Djute.maxbuffer=4000000")
        services.pid_file(old).rename(pid_file)
        eventually(old.mode, 90, "a follower")
        code, out, err = Launcher(tmp_path)("takeover", ensemble.addresses, "--services")
        assert code == 0 and "are Aviary's now" in out, err
        assert serving(old) == [int(pid_file.read_text())]
        client = clients.kazoo(old.address)
        client.create("/large", bytes(2000000))
        clients.let_go(client)
    finally:
        services.end_serving([old])


def test_a_command_that_loses_an_option_ends_the_takeover(tmp_path: pathlib.Path, make_ensemble: Callable[..., Ensemble]) -> None:
    ensemble = make_ensemble(["apache", "aviary", "aviary"])
    ensemble[1].properties = ["readonlymode.enabled=true"]
    ensemble.start().wait_ready()
    ensemble[1].properties = []
    replacer = Replacer(tmp_path, ensemble)
    try:
        code, _, err = Launcher(tmp_path)("takeover", ensemble.addresses, "--switch", replacer.command)
        assert code == 1 and "server 1 has other settings than before: -Dreadonlymode.enabled." in err, err
    finally:
        replacer.end()


def test_a_server_with_an_unknown_command_is_named(tmp_path: pathlib.Path, make_ensemble: Callable[..., Ensemble]) -> None:
    ensemble = make_ensemble(["aviary"] * 3)
    ensemble[1].prefix = ["bash", "-c", 'exec -a embedded "$@"', "bash"]
    ensemble.start().wait_ready()
    code, _, err = Launcher(tmp_path)("takeover", ensemble.addresses, "--services", "--back", "--plan")
    assert code == 1 and re.search(rf"process {ensemble[1].process.pid} \(embedded .* listens at its port.* --switch", err), err


@pytest.mark.parametrize("words", ["*", "srvr"])
def test_old_members_of_apaches_leader_do_not_count(tmp_path: pathlib.Path, make_ensemble: Callable[..., Ensemble], words: str) -> None:
    """The leader has the snapshot of a server that stood alone."""
    ensemble, aviary = make_ensemble(["apache"] * 3, config={"4lw.commands.whitelist": words}), Launcher(tmp_path)
    first = ensemble[1]
    first.members = []
    first.write_files()
    first.start().wait_serving().stop()
    first.members = ensemble.members
    first.write_files()
    ensemble.start(1, 2)
    eventually(lambda: first.mode() == "leader", 90, "the old server leading")
    ensemble.start(3).wait_ready()
    client = clients.kazoo(first.address)
    assert not client.get("/zookeeper/config")[0]
    clients.let_go(client)
    spec = tmp_path / "spec.yaml"
    aviary.do("import", ensemble.addresses, "--name", "grown", "--out", spec)
    assert aviary("status", spec)[0] == 0
    if words == "*":
        assert aviary("doctor", spec)[0] == 0
    else:
        code, _, err = aviary("import", first.address)
        assert code == 1 and "Name a follower too" in err, err
    backup = aviary.begin("backup", tmp_path / "backup", "--server", ensemble.addresses)
    try:
        eventually(lambda: backup.poll() is not None or list((tmp_path / "backup").rglob("snapshot.*")), 60, "a copy")
        assert backup.poll() is None, backup.communicate()
    finally:
        backup.terminate()
        backup.wait()
    # The session of each plan begins at any server.
    for _ in range(6):
        code, out, err = aviary("takeover", *(server.cfg for server in ensemble), "--plan")
        assert code == 2 and len(re.findall(r"restart server \d: product", out)) == 3, f"{out}{err}"


def test_old_ports_of_apaches_leader_do_not_count(tmp_path: pathlib.Path, make_ensemble: Callable[..., Ensemble]) -> None:
    ensemble = make_ensemble(["apache"] * 3, config={"4lw.commands.whitelist": "srvr", "snapCount": 2}).start().wait_ready()
    client = clients.kazoo(ensemble.addresses)
    for _ in range(10):
        client.create("/n", sequence=True)
    clients.let_go(client)
    ensemble.stop()
    ports = {server: places.free_port() for server in ensemble}
    for server in ensemble:
        server.members = [f"server.{each.identity}=127.0.0.1:{ports[each]}:{line.split(':')[-1]}" for each, line in zip(ensemble, ensemble.members)]
        server.write_files()
    ensemble.start().wait_ready()
    client = clients.kazoo(ensemble.leader().address)
    assert f":{ports[ensemble[1]]}:" not in client.get("/zookeeper/config")[0].decode()
    clients.let_go(client)
    spec = Launcher(tmp_path).do("import", ensemble.addresses, "--name", "moved")
    assert all(str(port) in spec for port in ports.values()), spec


@pytest.mark.parametrize("size", [1 << 30, (1 << 31) - 1])
@pytest.mark.parametrize("place", ["zoo.cfg", "JVMFLAGS", "JAVA_TOOL_OPTIONS"])
def test_a_huge_jute_maxbuffer_starts_a_server(make_server: Callable[..., Server], size: int, place: str) -> None:
    server = make_server()
    if place != "zoo.cfg":
        server.environment = {place: f"-Djute.maxbuffer={size} -Dzookeeper.jute.maxbuffer.extrasize={size}"}
    else:
        server.config["jute.maxbuffer"] = size
        server.write_files()
    client = clients.kazoo(server.start().wait_serving().address)
    client.create("/large", bytes(3000000))
    assert len(client.get("/large")[0]) == 3000000
    clients.let_go(client)
    peak = re.search(r"VmHWM:\s*(\d+) kB", pathlib.Path(f"/proc/{server.process.pid}/status").read_text())
    assert peak and int(peak[1]) < 300000
