"""Ensembles for the console's page that need no servers: healthy ones, broken ones, and what hostile users store."""
import base64
import json
import math

START = 1766500000000
CLIENTS = ["10.0.0.7", "10.0.0.12", "10.0.1.40", "10.0.1.41", "10.0.2.3"]
# Names and data that would do harm as markup, in an address, or by their order. A path cannot contain control characters
# below U+0020, but ids, labels and data can.
HOSTILE = ["<img src=x onerror=alert(1)>", "<script>alert(1)</script>", "\"><svg onload=alert(1)>", "' onclick='alert(1)", "javascript:alert(1)",
           "&lt;b&gt;", "%2e%2e%2f", "?find=x#/doctor", "gpj.\u202eexe", "zero\u200bwidth", "  spaces  ", "אבג", "{{7*7}}${7*7}", "a" * 300]


def server(number, role, **more):
    """One server of the state. The counters come from the mock."""
    found = {"id": number, "isVoter": role != "observer", "host": f"zk{number}.example", "clientPort": 2181, "state": role, "product": "Aviary",
             "version": "3.9.5-aviary-0.1, built on 2026-11-21 00:00 UTC", "zxid": "0x10000002a", "lag": 0, "isLate": False, "connections": 310 + 7 * number, "outstanding": 0, "received": 0, "sent": 0,
             "latencyAverage": 0.1, "latencyMax": 12, "latencySum": 0, "latencyCount": 0, "znodes": 12034, "watches": 512, "dataSize": 8123400,
             "uptime": 8_640_000 * number, "syncAverage": 1.4, "memory": (40 + number) << 20, "diskFree": (30 + number) << 30,
             "console": f"http://zk{number}.example:8080/console"}
    return found | more


def unknown(number, **more):
    """A server that does not answer."""
    return dict.fromkeys(server(number, "unreachable")) | {"id": number, "isVoter": True, "host": f"zk{number}.example", "clientPort": 2181,
                                                           "state": "unreachable"} | more


def state(servers, **more):
    """The answer to /console/data/state."""
    voters = [each for each in servers if each["isVoter"]]
    answering = [each for each in voters if each["state"] not in ("unreachable", "no-quorum")]
    leader = next((each["id"] for each in servers if each["state"] == "leader"), None)
    spare = len(answering) - len(voters) // 2 - 1
    return {"ensemble": "orders", "asked": servers[0]["id"], "user": None, "isAdministrator": True, "mayChange": False, "leader": leader,
            "mayFail": spare if leader is not None else None, "voters": len(voters), "answering": len(answering), "servers": servers,
            "findings": [], "findingsOf": "doctor", "findingsTime": START - 12_000, "events": events(leader or 1)} | more


def events(leader):
    return [{"time": START - 7_200_000, "server": number, "text": "started"} for number in (1, 2, 3, 3)] + [
        {"time": START - 7_199_000, "server": leader, "text": "became the leader"},
        {"time": START - 900_000, "server": 3, "text": "a client with 10,000 watches has connected"}]


def past(number):
    """The last hour of a server. Server 3 led, and ended 20 minutes ago; 40 seconds later server 2 led, and 5 minutes later server 3 was back."""
    changes = [(900, None), (899, 2)] if number == 3 else [(7200, None), (7199, 3), (1200, None), (1160, 2)]
    samples = [{"age": 1000 * age, "load": 0 if 1160 < age <= 1200 else 900 + 300 * math.sin(age / 200 + number), "latency": 0.5 + number / 10,
                "clients": 310 + 7 * number, "sync": 1.4, "memory": (40 + number) << 20, "absent": [3] if number == 2 and 900 < age <= 1160 else []}
               for age in range(900 if number == 3 else 3595, 0, -5)]
    return {"id": number, "samples": samples, "leaders": [{"age": 1000 * age, "leader": leader} for age, leader in changes]}


def healthy():
    return state([server(1, "follower"), server(2, "leader"), server(3, "follower")])


def lost_server():
    """One server is down, and one is late."""
    remedy = "aviary start 3"
    return state([server(1, "leader"), server(2, "follower", lag=18204, isLate=True), unknown(3), server(4, "follower"), server(5, "follower")], findings=[
        {"code": "stopped", "severity": "error", "server": 3, "text": "The server is not running. Its last log line says that the disk is full.", "remedy": remedy},
        {"code": "disk-space", "severity": "warning", "server": 2, "text": "The disk has 212 MiB left, and a snapshot needs 640 MiB.", "remedy": None}])


def mixed():
    """Two servers are Apache's, which tell less."""
    apache = {"product": "Apache ZooKeeper", "version": "3.9.5-e454e8c7283100c7caec6dcae2bc82aaecb63023, built on 2025-11-20 20:49 UTC", "lag": None, "syncAverage": None, "console": None, "latencySum": None, "latencyCount": None}
    return state([server(1, "follower"), server(2, "leader", **apache), server(3, "follower", **apache), server(4, "observer")], findingsOf="server")


def hidden():
    """The configuration names no client port of server 3."""
    return state([server(1, "follower"), server(2, "leader"), unknown(3, state=None, clientPort=None)], mayFail=None, findingsOf="server")


def without_majority():
    return state([server(1, "no-quorum", lag=None), unknown(2), unknown(3)], isAdministrator=False, findingsOf="server", findings=[
        {"code": "no-quorum", "severity": "error", "server": 1, "text": "No majority: clients get no answers.", "remedy": "aviary doctor"}])


def standalone():
    return state([server(0, "standalone")])


def hostile():
    """Every text that users or servers choose is hostile."""
    bad = HOSTILE[0]
    return state([server(1, "leader", host=bad, version=bad, product=bad, console="javascript:alert(1)"), server(2, "follower", state=bad)],
                 ensemble=bad, user=bad, findings=[{"code": bad, "severity": bad, "server": 1, "text": each, "remedy": each} for each in HOSTILE],
                 events=[{"time": START, "server": 1, "text": each} for each in HOSTILE])


def encoded(data):
    return base64.b64encode(data).decode()


def tree():
    """Path and data of all znodes; the parents come first."""
    found = {"/": b"", "/zookeeper": b"", "/zookeeper/config": b"server.1=zk1.example:2888:3888:participant\nversion=100000000", "/app": b"",
             "/app/config": json.dumps({"name": "orders", "limits": {"rate": 250, "burst": 1000}, "hosts": ["a", "b"], "beta": None}).encode(),
             "/app/flags": "dark-mode=on\ngrüße=an\n".encode(), "/app/image": bytes(range(256)) * 8, "/locks": b"", "/locks/orders": b"",
             "/election": b"", "/services": b"", "/big": b"", "/hostile": b""}
    found |= {f"/services/{name}": b'{"port":8080}' for name in ("billing", "catalogue", "frontend", "mail", "search", "stock")}
    found |= {f"/locks/orders/_c_5f2-lock-{number:010}": f"host-{number}".encode() for number in range(6)}
    found |= {f"/big/task-{number:05}": b"x" for number in range(10000)}
    return found | {f"/hostile/{name.replace('/', '|')}": name.encode() for name in HOSTILE}


def queues(texts=()):
    members = [{"name": f"_c_5f2-lock-{number:010}", "session": f"0x100012ab3c{number:05x}", "address": f"10.0.0.{number}:4311",
                "since": START - 200_000 + 9000 * number, "label": f"host-{number}"} for number in range(6)]
    leaders = [dict(each, label=None) for each in members[:2]]
    bad = [dict(members[0], label=text, name=text + str(place)) for place, text in enumerate(texts)]
    return [{"path": "/locks/orders", "kind": "lock", "count": 31, "members": members},
            {"path": "/election/scheduler", "kind": "election", "count": 2, "members": leaders},
            {"path": "/services/workers", "kind": "group", "count": 4, "members": members[:4]},
            {"path": "/services/web", "kind": "group", "count": 2, "members": [dict(each, name=f"web-{each['label']}") for each in members[:2]]},
            {"path": "/kafka/controller", "kind": "single", "count": 1, "members": [dict(leaders[0], name="controller")]}] + [
            {"path": "/hostile/" + text, "kind": text, "count": 1, "members": bad} for text in texts]


def sessions(number, is_administrator=True):
    return [{"id": f"0x100012ab3c{each:05x}" if is_administrator else f"hidden {each + 1}", "server": each % 3 + 1,
             "address": f"{CLIENTS[each % 5]}:{40000 + each}" if is_administrator else None, "timeout": 30000, "idle": each * 37 % 9000,
             "received": each * 991, "latencyAverage": 0.1 + each % 7 / 10, "ephemeralCount": each % 3, "ephemerals": [f"/services/a/{each}"] * (each % 3),
             "watchCount": 2, "watches": ["/app/config", "/app/flags"]} for each in range(number)]


def users(by):
    keys = {"client": CLIENTS, "path": ["/big", "/app/config", "/locks/orders", "/services"], "watch": ["/app/config", "/services"],
            "kind": ["getChildren", "getData", "setData", "exists", "ping"]}[by]
    partners = {"client": "getChildren /big", "path": "10.0.0.7", "watch": "10.0.0.12", "kind": "/big"}
    return [{"key": key, "partner": partners[by] if place == 0 else None, "requestsPerSecond": 412.5 / 3 ** place, "bytesPerSecond": 91_000_000 / 9 ** place,
             "timeShare": 0.62 / 4 ** place, "notificationsPerSecond": 3.0 * place, "sessionsPerSecond": 0.1 * place, "share": 0.93 / 5 ** place,
             "shareOf": "sent" if place == 0 else "requests"} for place, key in enumerate(keys)]
