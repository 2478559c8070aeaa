"""Requests to the admin server over HTTP, and the structure of the answers."""
import json
import urllib.error
import urllib.request

from .waiting import eventually

COMMANDS = """configuration connection_stat_reset connections dirs dump environment get_trace_mask hash
initial_configuration is_read_only last_snapshot leader monitor observer_connection_stat_reset observers ruok
server_stats set_trace_mask stat_reset stats system_properties voting_view watch_summary watches watches_by_path
zabstate""".split()
ALIASES = {"conf": "configuration", "config": "configuration", "crst": "connection_stat_reset", "cons": "connections",
           "env": "environment", "envi": "environment", "gtmk": "get_trace_mask", "icfg": "initial_configuration",
           "isro": "is_read_only", "lsnp": "last_snapshot", "lead": "leader", "mntr": "monitor",
           "orst": "observer_connection_stat_reset", "obsr": "observers", "srvr": "server_stats",
           "stmk": "set_trace_mask", "srst": "stat_reset", "stat": "stats", "sysp": "system_properties",
           "wchs": "watch_summary", "wchc": "watches", "wchp": "watches_by_path", "rest": "restore", "snap": "snapshot"}


def ask(port, path, method="GET", headers=None, data=None, seconds=20):
    """Sends a request and returns (status, headers, body), also for an error status."""
    request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", method=method, headers=headers or {}, data=data)
    try:
        answer = urllib.request.urlopen(request, timeout=seconds)
    except urllib.error.HTTPError as error:
        answer = error
    return answer.status, dict(answer.headers), answer.read()


def command(port, name, **more):
    """Runs a command of the admin server and returns its JSON, with the keys in their order."""
    status, headers, body = ask(port, f"/commands/{name}", **more)
    assert status == 200, (name, status, body)
    assert headers["Content-Type"] == "application/json"
    return json.loads(body)


def require_console(launcher, count, tls=None, operator=None):
    """Opens the console of an ensemble whose admin ports this machine cannot reach. It must know all servers, who uses them, and
    what the doctor of this machine finds. `tls` is the context for a console with HTTPS. `operator` is the file with the password, for a
    tunnel that adds a certificate. Returns the address."""
    headers = {"Authorization": "digest " + operator.read_text().strip()} if operator else {}
    address = launcher("console", "--print").strip()
    assert launcher("console", "--print").strip() == address
    with urllib.request.urlopen(address, timeout=20, context=tls) as page:
        assert "Aviary" in page.read().decode()

    def state():
        with urllib.request.urlopen(urllib.request.Request(f"{address}/data/state", headers=headers), timeout=20, context=tls) as answer:
            return json.load(answer)
    assert len(state()["servers"]) == count
    eventually(lambda: state()["findingsOf"] == "doctor", 60, "the doctor's findings", every=0.5)
    load = json.loads(launcher("top", "--by", "kind", "--once", "--json"))
    assert load["silent"] == [] and load["rows"], load
    return address


def shape(value, strip=()):
    """Returns the keys of a JSON value with types instead of values. The types int and float are different here, as in Java."""
    if isinstance(value, dict):
        return {key: shape(each) for key, each in value.items() if key not in strip}
    if isinstance(value, list):
        return [shape(value[0])] if value else []
    return type(value).__name__
