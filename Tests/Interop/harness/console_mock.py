"""Serves the console's page with data from console_data.py, in the place of a server of ours."""
import base64
import hashlib
import http.server
import json
import math
import re
import threading
import urllib.parse

from harness import console_data, places

SOURCES = places.ROOT / "Sources" / "Server" / "ConsolePage"


def page():
    """Joins the files of the page as a server does. Returns the page and its content security policy."""
    lines = re.findall(r'static const char (\w+)\[\] = \{(.*?)\};', (SOURCES / "page.c").read_text(), re.DOTALL)
    texts = {name: "".join((SOURCES / file).read_text() for file in re.findall(r'#embed "(.*?)"', files)) for name, files in lines}
    hashes = {name: base64.b64encode(hashlib.sha256(texts[name].encode()).digest()).decode() for name in ("css", "js")}
    html = texts["html"]
    assert html.count("<!--STYLE-->") == html.count("<!--SCRIPT-->") == 1
    html = html.replace("<!--STYLE-->", f"<style>{texts['css']}</style>").replace("<!--SCRIPT-->", f"<script>{texts['js']}</script>")
    # The last directive makes every use of markup an error.
    return html, (f"default-src 'none'; connect-src 'self'; style-src 'sha256-{hashes['css']}'; script-src 'sha256-{hashes['js']}'; "
                  "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'")


class ConsoleMock:
    """Attributes can change at any time; the page shows them with its next question."""

    def __init__(self):
        self.html, self.policy = page()
        self.state = console_data.healthy()
        self.tree = console_data.tree()
        self.children = {}
        for path in self.tree:
            if path != "/":
                self.children.setdefault(path.rpartition("/")[0] or "/", []).append(path.rpartition("/")[2])
        self.sessions = console_data.sessions(1000)
        self.queues = console_data.queues()
        self.users = console_data.users
        self.unreadable = set()
        # Every request: method, path with the query, and headers; and the changes that were asked for.
        self.requests, self.changes = [], []
        self.is_silent = False
        self.steps = 0
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), self.handler())
        self.server.daemon_threads = True
        self.url = f"http://127.0.0.1:{self.server.server_port}/console"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def close(self):
        self.server.shutdown()
        self.server.server_close()

    def handler(mock):
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                mock.answer(self, None)

            def do_POST(self):
                mock.answer(self, json.loads(self.rfile.read(int(self.headers["Content-Length"]))))

            def log_message(self, *_):
                pass
        return Handler

    def answer(self, request, body):
        self.requests.append((request.command, request.path, dict(request.headers)))
        address = urllib.parse.urlsplit(request.path)
        if self.is_silent:
            request.close_connection = True
            return
        if address.path == "/console":
            self.send(request, 200, self.html, "text/html; charset=utf-8")
            return
        question = dict(urllib.parse.parse_qsl(address.query))
        kind = address.path.removeprefix("/console/data/")
        status, found = getattr(self, f"get_{kind}", lambda *_: (404, {"error": "There is no such data."}))(question if body is None else body)
        self.send(request, status, json.dumps(found), "application/json")

    def send(self, request, status, text, kind):
        data = text.encode()
        request.send_response(status)
        for name, value in {"Content-Type": kind, "Content-Length": len(data), "Content-Security-Policy": self.policy, "X-Frame-Options": "DENY",
                            "Referrer-Policy": "no-referrer", "X-Content-Type-Options": "nosniff", "Cache-Control": "no-store"}.items():
            request.send_header(name, str(value))
        request.end_headers()
        request.wfile.write(data)

    def get_state(self, _):
        """Two seconds pass between two answers, however fast they are asked for."""
        self.steps += 1
        for place, server in enumerate(self.state["servers"]):
            if server["received"] is None:
                continue
            rate = 900 + 400 * math.sin(self.steps / 17 + place) + 2500 * math.exp(-((self.steps % 150 - 90) / 5) ** 2) * (place == 0)
            server["received"] += round(2 * rate)
            server["sent"] = server["received"]
            if server["latencySum"] is not None:
                server["latencyCount"] += round(2 * rate)
                server["latencySum"] += round(2 * rate * (0.4 + 0.2 * math.sin(self.steps / 9 + place) + rate / 2500))
        return 200, self.state | {"time": console_data.START + 2000 * self.steps}

    def get_past(self, _):
        ours = [each["id"] for each in self.state["servers"] if each["product"] == "Aviary"]
        return 200, {"time": console_data.START, "servers": [console_data.past(number) for number in ours]}

    def get_history(self, _):
        return 200, {"hasGaps": False, "changes": [
            {"time": console_data.START, "zxid": "0x100000101", "text": text, "data": console_data.encoded(text.encode()),
             "dataLength": len(text.encode()), "session": "0x100012ab3c00001", "client": text} for text in console_data.HOSTILE]}

    def get_znode(self, question):
        path = question["path"]
        if path in self.unreadable:
            return 403, {"error": "The ACL does not allow this."}
        if path not in self.tree:
            return 404, {"error": "The znode does not exist."}
        names = sorted(self.children.get(path, []))
        after = question.get("after", "")
        later = [name for name in names if name > after]
        shown = later[:int(question.get("count", 100))]
        data = self.tree[path]
        owner = "0x100012ab3c00001" if "-lock-" in path else None
        return 200, {"path": path, "czxid": "0x100000002", "mzxid": "0x100000101", "pzxid": "0x100000077", "ctime": console_data.START - 86_400_000,
                     "mtime": console_data.START - 60_000, "version": 3, "cversion": len(names), "aversion": 0, "owner": owner, "dataLength": len(data),
                     "childCount": len(names), "data": console_data.encoded(data[:65536]), "children": [self.child(path, name) for name in shown],
                     "acl": [{"scheme": "world", "id": "anyone", "permissions": "r"}, {"scheme": "digest", "id": "operator:x", "permissions": "cdrwa"}],
                     "next": shown[-1] if len(later) > len(shown) else None}

    def child(self, parent, name):
        path = f"{parent.rstrip('/')}/{name}"
        if path in self.unreadable:
            return {"name": name, "childCount": None, "dataLength": None, "isEphemeral": None}
        return {"name": name, "childCount": len(self.children.get(path, [])), "dataLength": len(self.tree[path]), "isEphemeral": "-lock-" in name}

    def get_search(self, question):
        """Looks at a third of the tree at a time."""
        paths = list(self.tree)
        start, step = int(question.get("after", 0)), len(paths) // 3 + 1
        found = [path for path in paths[start:start + step] if question["text"].lower() in path.rpartition("/")[2].lower()]
        return 200, {"found": found, "looked": len(paths[start:start + step]), "next": str(start + step) if start + step < len(paths) else None}

    def get_sessions(self, question):
        start = next((place + 1 for place, each in enumerate(self.sessions) if each["id"] == question.get("after")), 0)
        shown = self.sessions[start:start + int(question["count"])]
        return 200, {"sessions": shown, "count": len(self.sessions), "silent": [],
                     "next": shown[-1]["id"] if start + len(shown) < len(self.sessions) else None}

    def get_queues(self, _):
        return 200, {"queues": self.queues}

    def get_top(self, question):
        return 200, {"by": question["by"], "rows": self.users(question["by"]), "silent": []}

    def get_change(self, change):
        self.changes.append(change)
        if not self.state["mayChange"]:
            return 403, {"error": "This server allows no changes."}
        path, data = change["path"], base64.b64decode(change.get("data", ""))
        siblings = self.children.setdefault(path.rpartition("/")[0] or "/", [])
        if change["kind"] == "delete":
            del self.tree[path]
            siblings.remove(path.rpartition("/")[2])
        else:
            if path not in self.tree:
                siblings.append(path.rpartition("/")[2])
            self.tree[path] = data
        return 200, {"path": path}
