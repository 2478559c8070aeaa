"""`/metrics` with TLS, by the keys of Apache ZooKeeper 3.10."""
import ssl
import urllib.request

import pytest

from harness import places
from harness.certificates import Authority
from harness.prometheus import PROVIDER
from harness.waiting import eventually

pytestmark = pytest.mark.ours


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    made = Authority(tmp_path_factory.mktemp("metrics-tls"))
    made.store, made.caller = made.pem_store(*made.issue("server", "/CN=localhost")), made.issue("caller", "/CN=prometheus")
    return made


@pytest.fixture
def serve(make_server):
    """serve(**keys): a running server with these keys of the provider, in which `_` stands for a dot."""
    return lambda **keys: make_server(**{"metricsProvider.className": PROVIDER, **{
        "metricsProvider." + key.replace("_", "."): value for key, value in keys.items()}}).start().wait_serving()


def has_metrics(port, authority=None, certificate=None):
    context = ssl.create_default_context(cafile=authority.certificate) if authority else None
    if context:
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    if certificate:
        context.load_cert_chain(*certificate)
    try:
        with urllib.request.urlopen(f"http{'s' if context else ''}://127.0.0.1:{port}/metrics", timeout=20, context=context) as answer:
            return b"znode_count" in answer.read()
    except OSError:
        return False


def test_callers_need_a_certificate_and_no_plain_port_is_open(serve, authority):
    port = places.free_port()
    server = serve(httpsPort=port, ssl_keyStore_location=authority.store, ssl_trustStore_location=authority.certificate)
    eventually(lambda: has_metrics(port, authority, authority.caller), 20, "metrics with TLS")
    assert not has_metrics(port, authority) and not has_metrics(port)
    assert "port 7000" not in server.log


@pytest.mark.parametrize("is_one_port", [True, False])
def test_plain_connections_work_beside_tls(is_one_port, serve, authority):
    secure = places.free_port()
    plain = secure if is_one_port else places.free_port()
    serve(httpsPort=secure, httpPort=plain, ssl_keyStore_location=authority.store, ssl_need_client_auth="false")
    eventually(lambda: has_metrics(secure, authority) and has_metrics(plain), 20, "metrics with and without TLS")


def test_a_server_without_keys_says_so_and_serves(serve):
    port = places.free_port()
    server = serve(httpsPort=places.free_port(), httpPort=port)
    eventually(lambda: has_metrics(port), 20, "metrics without TLS")
    assert "no metrics for Prometheus with TLS: metricsProvider.ssl.keyStore.location" in server.log, server.log
