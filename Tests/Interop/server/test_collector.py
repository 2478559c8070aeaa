"""What a server does with the answers of a collector for OpenTelemetry."""
import time
from collections.abc import Callable, Iterator

import pytest
from google.protobuf import json_format
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTracePartialSuccess, ExportTraceServiceResponse

from harness import places, trees
from harness.collector import Collector
from harness.server import Server
from harness.waiting import eventually

pytestmark = pytest.mark.ours


@pytest.fixture
def collector() -> Iterator[Collector]:
    made = Collector(places.free_port())
    yield made
    made.stop()


def work(server: Server, collector: Collector, count: int) -> None:
    """Sends requests until the collector has been called `count` times."""
    session = server.session()
    eventually(lambda: trees.children(session, "/") and len(collector.times) >= count, 60, f"{count} calls of the collector")
    session.close()


def test_reason_for_refused_spans_is_logged_once(make_server: Callable[..., Server], collector: Collector) -> None:
    partial = ExportTracePartialSuccess(rejected_spans=1, error_message="too old\nfor us")
    collector.answer = (200, {}, json_format.MessageToJson(ExportTraceServiceResponse(partial_success=partial)))
    server = make_server(**{"aviary.otlpEndpoint": f"http://127.0.0.1:{collector.port}/v1/traces"}).start().wait_serving()
    work(server, collector, 3)
    assert collector.problems == [] and collector.spans
    assert server.log.count("has refused 1 of") == 1 and "spans: too old?for us\n" in server.log


@pytest.mark.parametrize("seconds", [3, 12])
def test_server_waits_as_long_as_the_collector_asks(make_server: Callable[..., Server], collector: Collector, seconds: int) -> None:
    """No span waits when the refusal comes. Later ones must not end the pause."""
    collector.answer = (429, {"Retry-After": str(seconds)}, '{"code": 8, "message": "slow down"}')
    server = make_server(**{"aviary.otlpEndpoint": f"http://127.0.0.1:{collector.port}"}).start().wait_serving(session=False)
    session = server.session()
    for _ in range(3):
        trees.children(session, "/")
        time.sleep(0.1)
    eventually(lambda: "HTTP status 429 (slow down)" in server.log, 30, "the collector's reason")
    work(server, collector, 2)
    assert collector.times[1] - collector.times[0] >= seconds
