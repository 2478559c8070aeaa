"""A collector of OpenTelemetry: it receives spans over HTTP, and reads them with the parser of OpenTelemetry's own package."""
import http.server
import re
import socket
import threading
import time

from google.protobuf import json_format
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest


class Collector:
    """Listens on a free port until `stop`. `spans` has all spans so far, `servers` the attributes of their servers."""

    def __init__(self, port):
        self.port, self.spans, self.servers, self.problems = port, [], [], []
        # The moments of all calls, and the status, the headers and the body that they get.
        self.times: list[float] = []
        self.answer: tuple[int, dict[str, str], str] = (200, {}, "{}")
        collector = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                body = self.rfile.read(int(self.headers["Content-Length"]))
                try:
                    assert (self.path, self.headers["Content-Type"]) == ("/v1/traces", "application/json")
                    collector.take(body.decode())
                except Exception as problem:  # the test shows it
                    collector.problems.append(repr(problem))
                collector.times.append(time.monotonic())
                status, headers, text = collector.answer
                self.send_response(status)
                for name, value in {"Content-Type": "application/json", **headers}.items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(text.encode())

            def log_message(self, *_):
                pass
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", port), Handler)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def take(self, text):
        # The parser refuses unknown fields. OTLP has ids as hexadecimal digits, which the parser takes for Base64.
        ids = re.findall(r'"(traceId|spanId|parentSpanId)":"([^"]*)"', text)
        assert ids and all(re.fullmatch("[0-9a-f]{32}" if name == "traceId" else "[0-9a-f]{16}", value) for name, value in ids), ids
        for resource in json_format.Parse(text, ExportTraceServiceRequest()).resource_spans:
            self.servers.append(attributes(resource.resource))
            for scope in resource.scope_spans:
                self.spans += scope.spans

    def find(self, **wanted):
        """Returns the first span whose attributes have these values, with its child spans by name; None if there is none."""
        for span in self.spans:
            own = attributes(span)
            if all(own.get(key.replace("_", ".")) == value for key, value in wanted.items()):
                return span, {each.name: each for each in self.spans if each.parent_span_id == span.span_id}
        return None

    def stop(self):
        self.server.shutdown()
        self.server.server_close()


class StalledCollector:
    """Accepts connections and never answers."""

    def __init__(self, port):
        self.port = port
        self.listener = socket.create_server(("127.0.0.1", port))
        self.callers = []
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        try:
            while True:
                self.callers.append(self.listener.accept()[0])
        except OSError:
            pass

    def stop(self):
        # Without this, the waiting thread would keep the port open.
        self.listener.shutdown(socket.SHUT_RDWR)
        for each in [self.listener, *self.callers]:
            each.close()


def attributes(holder):
    return {each.key: getattr(each.value, each.value.WhichOneof("value")) for each in holder.attributes}
