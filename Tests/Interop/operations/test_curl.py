"""Tests of the image's own curl: it can do the work of health checks, and it refuses other options with a reason."""
import http.server
import subprocess
import threading

import pytest
from harness import places

pytestmark = [pytest.mark.ours, pytest.mark.budget(60)]


@pytest.fixture
def curl(tmp_path):
    link = tmp_path / "curl"
    link.symlink_to(places.aviary_binary())

    def run(*words):
        done = subprocess.run([link, *map(str, words)], capture_output=True, text=True, check=False, timeout=30, cwd=tmp_path)
        return done.returncode, done.stdout, done.stderr
    return run


class Pages(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path == "/silent":
            self.server.release.wait(30)
            return
        pages = {"/livez": (200, "alive"), "/readyz": (503, "no quorum"), "/moved": (302, ""), "/large": (200, "x" * 3_000_000)}
        status, text = pages.get(self.path, (200, f"{self.path} {self.headers['Authorization']}"))
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        if status == 302:
            self.send_header("Location", "/livez")
        self.end_headers()
        self.wfile.write(text.encode())

    do_POST = do_GET

    def log_message(self, *_):
        pass


@pytest.fixture
def site():
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Pages) as server:
        server.release = threading.Event()
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://localhost:{server.server_port}"
        server.release.set()
        server.shutdown()


def test_curl_shows_pages_and_status_codes(curl, site, tmp_path):
    assert curl(f"{site}/livez") == (0, "alive", "")
    assert curl("-fsS", f"{site}/livez") == (0, "alive", "")
    assert curl("-s", "-o", "/dev/null", "-w", "%{http_code}", f"{site}/readyz") == (0, "503", "")
    assert curl("-sw", "\\n%{response_code}\\n", f"{site}/readyz") == (0, "no quorum\n503\n", "")
    assert curl("-f", f"{site}/readyz") == (22, "", "curl: (22) The requested URL returned error: 503\n")
    assert curl("--fail", "--silent", f"{site}/readyz") == (22, "", "")
    assert curl("-H", "Authorization: digest a:b", f"{site}/a?b=c")[1] == "/a?b=c digest a:b"
    assert curl("-XPOST", "-i", f"{site}/livez")[1].startswith("HTTP/1.0 200")
    assert curl("-o", "page", f"{site}/large") == (0, "", "")
    assert (tmp_path / "page").stat().st_size == 3_000_000


def test_curl_fails_if_the_server_does_not_answer(curl, site):
    port = places.free_port()
    code, shown, said = curl("-s", "-w", "%{http_code}", f"localhost:{port}/livez")
    assert (code, shown, said) == (7, "000", "")
    assert "Connection refused" in curl("-sS", f"localhost:{port}")[2]
    assert curl("-s", "-m", "0.3", f"{site}/silent")[0] == 28


@pytest.mark.parametrize("words, code, reason", [
    (["https://localhost/"], 1, "only HTTP without TLS"),
    (["-d", "x", "http://localhost/"], 2, "-d: this image has a small curl"),
    (["--retry", "3", "http://localhost/"], 2, "--retry: this image has a small curl"),
    (["-w", "%{time_total}", "http://localhost/"], 2, "only %{http_code}"),
    (["-X", "DELETE", "http://localhost/"], 2, "only GET, HEAD and POST"),
    (["-f"], 2, "one URL is needed"),
    (["http://localhost:x/"], 3, "is not a URL")])
def test_curl_refuses_unsupported_options_and_urls(curl, words, code, reason):
    done = curl(*words)
    assert done[0] == code and reason in done[2] and not done[1]


def test_curl_does_not_follow_redirects(curl, site):
    assert curl("-L", f"{site}/moved")[0] == 47
    assert curl("-s", "-o", "/dev/null", "-w", "%{http_code}", f"{site}/moved")[1] == "302"
