"""The console's page in a real browser, by clicking: what it tells, what it asks for, and that users' texts stay texts."""
import json
import re
import subprocess

import pytest
from harness import browser as chromium
from harness import console_data, console_mock, places
from harness.waiting import eventually
from kazoo.security import make_digest_acl
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys

pytestmark = pytest.mark.ours

VIEWS = ["#/", "#/traffic/path", "#/tree/app/config", "#/sessions", "#/locks", "#/doctor"]


@pytest.fixture(scope="module")
def window():
    """One browser for all tests of this file."""
    window = chromium.start()
    yield window
    window.quit()


@pytest.fixture
def mock():
    mock = console_mock.ConsoleMock()
    yield mock
    mock.close()


@pytest.fixture
def page(window, mock):
    """The page of the mock. After the test, the browser must have asked no other server and reported no error."""
    chromium.resize(window, 1280, 900)
    window.get_log("browser")
    chromium.requested(window)
    page = Page(window, mock.url)
    yield page
    errors = [entry for entry in window.get_log("browser") if entry["source"] != "network"]
    assert errors == []
    elsewhere = {url for url in chromium.requested(window) if not url.startswith(mock.url) and not url.startswith("about:")}
    assert elsewhere == set()
    window.get("about:blank")


class Page:
    """What a person does with the page."""

    def __init__(self, window, url):
        self.window, self.url = window, url
        window.get("about:blank")
        self.open("#/")

    def open(self, address):
        self.window.get(self.url + address)

    def one(self, selector):
        return self.window.find_element(By.CSS_SELECTOR, selector)

    def all(self, selector):
        return self.window.find_elements(By.CSS_SELECTOR, selector)

    def text(self, selector="main"):
        return self.one(selector).text

    def click(self, words):
        """Clicks the link or button with these words."""
        path = f"//*[self::a or self::button][normalize-space()='{words}']"
        eventually(lambda: next(each for each in self.window.find_elements(By.XPATH, path) if each.is_displayed()), what=words).click()

    def shows(self, words, selector="main"):
        """Waits for a text."""
        eventually(lambda: words in self.text(selector), what=f"{words!r} in {selector}")

    def press(self, *keys):
        for key in keys:
            self.window.switch_to.active_element.send_keys(key)

    def focus(self):
        return self.window.switch_to.active_element

    def size(self):
        """The number of elements in the document."""
        return self.window.execute_script("return document.getElementsByTagName('*').length")


def test_the_files_make_one_page_without_markup_from_texts():
    html, policy = console_mock.page()
    assert "unsafe" not in policy
    assert html.count("<script") == html.count("</script") == html.count("<style") == html.count("</style") == 1
    # The only address in the page is the name of SVG, which no browser asks for.
    assert set(re.findall(r"https?://[\w./]+", html)) == {"http://www.w3.org/2000/svg"}
    for word in ("innerHTML", "outerHTML", "insertAdjacentHTML", "document.write", "eval(", "new Function", "setAttribute('style"):
        assert word not in html, word
    assert not re.search(r"<[^>]+\s(style|on\w+)=", html.split("<script")[0])


@pytest.mark.parametrize("ensemble, title, ring", [
    ("healthy", "All servers are up to date", "1 more server may fail: server 1 follows, server 2 leads, server 3 follows"),
    ("lost_server", "Server 3 does not answer", "1 more server may fail"),
    ("mixed", "All servers answer", "server 4 observes"),
    ("hidden", "All known servers answer", "server 3"),
    ("without_majority", "No majority: clients get no answers", "No majority"),
    ("standalone", "One server, which works", "0 more servers may fail"),
])
def test_the_first_view_says_how_the_ensemble_is(page, mock, ensemble, title, ring):
    mock.state = getattr(console_data, ensemble)()
    page.shows(title, "h1")
    eventually(lambda: ring in page.one("#ring").get_attribute("aria-label"))
    rows = [row.text for row in page.all("#servers tbody tr")]
    assert len(rows) == len(mock.state["servers"])
    if ensemble == "lost_server":
        assert "18,204 changes" in rows[1] and "does not answer" in rows[2]
        assert "aviary start 3" in page.text("#urgent")
    if ensemble == "mixed":
        assert "unknown" in rows[2] and "Apache ZooKeeper" in rows[2]


def test_the_graphs_show_rates_and_have_a_table(page):
    page.shows("/s", "#servers tbody")
    page.shows("1 h ago", "#graphs")
    for graph in page.all("#graphs svg[role=img]"):
        assert "in the last 1 h, at most" in graph.get_attribute("aria-label")
    # The page draws the lines anew every two seconds, so one look must find and read them.
    lines = page.window.execute_script("return Array.from(document.querySelectorAll('#graphs .trace'), (line) => line.getAttribute('d'))")
    assert lines and all(line.startswith("M") for line in lines)
    page.one("#figures summary").click()
    eventually(lambda: re.search(r"\d,\d{3}/s \d", page.text("#figures tbody")))


def test_a_new_page_shows_the_outage_before_it(page):
    for words in ("No leader for 40 s", "Server 2 elected", "Server 3 away for 4 min 20 s"):
        page.shows(words, "#incidents")
    assert len(page.all("#incidents li")) == 3 and len(page.all("#graphs .outage")) == 6
    page.shows("for 40 s", "#last-outage")
    eventually(lambda: re.search(r"Server 1: [\d,]+/s", page.text("#graphs")))
    page.click("5 min")
    eventually(lambda: not page.all("#incidents li, #graphs .outage"))


def test_the_overview_judges_the_backup_and_the_certificates(page, mock):
    for words in ("Znodes\n12,034", "Data\n7.7 MiB", "43 MiB\nmost: server 3", "31 GiB\nleast: server 1", "1.4 ms", "Backup\nnone known"):
        page.shows(words, "#overview")
    for told, words, health in [({"backupLagSeconds": 1}, "1 s behind\nno trial restore yet", "good"),
                                ({"backupLagSeconds": 600, "backupTrialOk": 1, "backupTrialAgeSeconds": 7200}, "passed 2 h ago", "warn"),
                                ({"backupTrialOk": 0, "certificateSecondsLeft": 9 * 86400}, "trial failed", "bad")]:
        mock.state["servers"][1] |= told
        page.shows(words, "#overview")
        assert page.one("#overview li:last-child b").get_attribute("data-health") == health
    assert page.text("#overview [data-health=warn]") == "9 days left"


def test_health_has_a_colour_and_a_sign(page, mock):
    mock.state = console_data.lost_server()
    eventually(lambda: page.window.title.startswith("Server 3 does not answer"))
    looks = page.window.execute_script("return Array.from(document.querySelectorAll('#servers .state'), "
                                       "(each) => [getComputedStyle(each, '::before').content, getComputedStyle(each).color])")
    assert "".join(sign.strip('"') for sign, _ in looks) == "✓▲✕✓✓" and len({colour for _, colour in looks}) == 3


def test_equal_findings_lead_to_their_znode_and_its_history(page, mock):
    mock.state["findings"] = [{"code": "a", "severity": "warning", "server": number, "text": f"server {number} is slow", "remedy": "aviary top",
                               "znodes": ["/app/config"]} for number in (1, 2, 3)]
    page.shows("Warning – servers 1, 2 and 3", "#urgent")
    assert len(page.all("#urgent li")) == len(page.all("#urgent .command")) == 1
    page.click("/app/config")
    page.shows("world:anyone:r", "#znode")
    assert not any("/history" in path for _, path, _ in mock.requests)
    page.one("#znode summary").click()
    page.shows("aviary history /app/config", "#znode")
    assert page.text(".changes li").count(console_data.HOSTILE[0]) == 3 and not page.all("main img, main script")


def test_zones_the_supervisor_and_one_repair_are_shown(page, mock):
    mock.state["servers"][0] |= {"zone": "north", "supervisorAgeSeconds": 600}
    mock.state["findings"] = [{"code": ids, "severity": "error", "server": None, "text": f"paused: {ids}", "remedy": f"aviary resume {ids}"}
                              for ids in ("1", "2", "1 2")]
    page.shows("zone north", "#servers")
    page.shows("Supervisor\nsilent", "#overview")
    page.shows("aviary resume 1 2", "#urgent")
    assert len(page.all("#urgent .command")) == 1


def test_the_heaviest_user_is_named(page):
    page.click("Traffic")
    page.shows("10.0.0.7 causes 93 % of the bytes sent", "#culprit")
    assert "mostly getChildren /big" in page.text("#users")
    page.click("Paths")
    page.shows("/big causes", "#culprit")
    page.click("/big")
    page.shows("/big", "#znode h2")
    page.window.back()
    page.shows("Kinds of requests", "#traffic")


def test_a_leader_that_does_not_answer_is_not_said_to_lead(page, mock):
    mock.state = console_data.state([console_data.server(1, "follower"), console_data.unknown(2), console_data.unknown(3)], leader=2)
    page.shows("The last known leader is server 2.", "#verdict-detail")


def test_a_znode_is_found_by_opening_its_parents(page):
    page.click("Tree")
    page.shows("app", "#branches")
    row = next(each for each in page.all("#branches a") if each.text.startswith("app"))
    row.find_element(By.CSS_SELECTOR, ".twist").click()
    page.shows("config", "#branches")
    page.click("config")
    page.shows('"rate": 250,', "#znode pre")
    assert "Every client\nread" in page.text("#znode")
    page.click("Bytes")
    page.shows('7b 22 6e 61 6d 65 22 3a', "#znode .hex")
    address = page.window.current_url
    page.window.back()
    page.shows('"rate": 250,', "#znode")
    # A shared address shows the same, with its parents open.
    page.window.get("about:blank")
    page.window.get(address)
    page.shows("7b 22 6e", "#znode .hex")
    eventually(lambda: page.one("#branches [aria-selected=true]").text == "config")


def test_a_search_asks_on_until_the_end(page, mock):
    page.click("Tree")
    page.one("#find-text").send_keys("LOCK-", Keys.ENTER)
    page.shows("6 znodes found.", "#find-state")
    assert sum("/search?" in path for _, path, _ in mock.requests) == 3
    page.all("#found a")[0].click()
    page.shows("of session 0x100012ab3c00001", "#znode")
    page.one("#find-text").clear()
    page.one("#find-text").send_keys("/app/flags", Keys.ENTER)
    page.shows("grüße=an", "#znode pre")


def work_of(page, action):
    """Returns the milliseconds that the page computes for an action: scripts, styles and layout, by the processor's time."""
    def used():
        metrics = page.window.execute_cdp_cmd("Performance.getMetrics", {})["metrics"]
        return 1000 * next(each["value"] for each in metrics if each["name"] == "TaskDuration")
    page.window.execute_cdp_cmd("Performance.enable", {"timeDomain": "threadTicks"})
    before = used()
    action()
    return used() - before


def scrolled(page, selector):
    """Jumps to 20 places of a list, and returns the milliseconds of the page for one jump."""
    script = ("const [selector, part, done] = arguments, view = document.querySelector(selector); view.scrollTop = view.scrollHeight * part;"
              "requestAnimationFrame(() => requestAnimationFrame(done))")
    return work_of(page, lambda: [page.window.execute_async_script(script, selector, part / 20) for part in range(20)]) / 20


def test_ten_thousand_children_are_a_few_elements(page):
    page.open("#/tree/big")
    rows = "return document.querySelector('#branches .space').offsetHeight / document.querySelector('#branches .row').offsetHeight"
    eventually(lambda: page.window.execute_script(rows) > 9900)
    most = 0
    for part in range(11):
        page.window.execute_script("const view = document.querySelector('#branches'); view.scrollTop = view.scrollHeight * arguments[0]", part / 10)
        eventually(lambda: any(each.is_displayed() for each in page.all("#branches .row")))
        most = max(most, page.size())
    assert most < 700
    print(f"a jump in 10,000 children: {scrolled(page, '#branches'):.1f} ms")
    page.one("#branches .row").send_keys(Keys.END)
    eventually(lambda: page.focus().text.startswith("zookeeper"))
    page.press(Keys.ARROW_UP, Keys.ARROW_UP)
    assert page.size() < 700


def test_a_thousand_sessions_are_a_few_elements(page):
    page.click("Sessions")
    page.shows("1,000 sessions", "#sessions-state")
    assert page.one("#clients").get_attribute("aria-rowcount") == "1001"
    assert page.size() < 900
    print(f"a key in the filter of 1,000 sessions: {work_of(page, lambda: page.one('#narrow-text').send_keys('10.0.0.7:40995')) / 14:.1f} ms")
    page.shows("1 of 1,000 sessions", "#sessions-state")
    page.click("0x100012ab3c003e3")
    page.shows("/services/a/995", "#session")
    page.window.refresh()
    page.shows("/services/a/995", "#session")
    assert page.one("#narrow-text").get_attribute("value") == "10.0.0.7:40995"


def test_locks_name_who_holds_them(page, mock):
    page.click("Locks")
    page.shows("Lock, 30 waiting", "#queues")
    assert page.text("#queues li li").startswith("host-0\nheld for")
    page.click("and 27 more")
    page.shows("host-5", "#queues")
    # Without numbers in their names, the members of a group are known by these.
    page.shows("Group, 2 members\nweb-host-0\nmember for", "#queues")
    page.shows("Held by one client\n10.0.0.0:4311\nheld for", "#queues")
    del mock.queues[0]["members"][0]
    eventually(lambda: page.text("#queues li li").startswith("host-1\nheld for"))


def hide(mock):
    """The answers for a client without rights."""
    mock.state |= {"isAdministrator": False}
    mock.sessions = console_data.sessions(10, is_administrator=False)
    mock.users = lambda by: [row | {"key": None, "partner": None} for row in console_data.users(by)]
    mock.unreadable = {"/app/config"}


def test_what_is_hidden_is_named_with_the_way_to_see_it(page, mock):
    hide(mock)
    for view in ("#/sessions", "#/traffic", "#/tree/app/config"):
        page.open(view)
        page.shows("aviary console")


def test_the_login_goes_into_a_header_and_out_of_the_address(page, mock):
    mock.state |= {"user": "ana"}
    page.window.get("about:blank")
    page.open("#login=ana%3Ap%C3%A4ss%3A1")
    eventually(lambda: any("Authorization" in headers for *_, headers in mock.requests))
    # http.server reads headers as Latin-1.
    sent = {headers["Authorization"].encode("latin-1").decode() for *_, headers in mock.requests if "Authorization" in headers}
    assert sent == {"digest ana:päss:1"}
    assert page.window.current_url == mock.url + "#/"
    page.shows("ana", "header")
    assert not any("login" in path for _, path, _ in mock.requests)
    page.click("Sign out")
    page.shows("Sign in", "header")
    mock.requests.clear()
    eventually(lambda: mock.requests)
    assert not any("Authorization" in headers for *_, headers in mock.requests)
    page.click("Sign in")
    page.one("#login-user").send_keys("bob")
    page.one("#login-password").send_keys("secret", Keys.ENTER)
    eventually(lambda: any(headers.get("Authorization") == "digest bob:secret" for *_, headers in mock.requests))


def test_a_change_is_confirmed_by_name(page, mock):
    page.open("#/tree/app/flags")
    page.shows("dark-mode=on", "#znode")
    assert not page.all("#znode button")
    mock.state |= {"mayChange": True, "user": "ana"}
    page.click("Change the data")
    field = page.one("#change textarea")
    field.clear()
    field.send_keys("dark-mode=off")
    page.click("Review")
    page.shows("Change the data of \u2068/app/flags\u2069?", "#change h2")
    for words in ("Ensemble\norders", "Znode\n/app/flags", "Data now\ndark-mode=on", "Data then\ndark-mode=off", "As\nana"):
        assert words in page.text("#change")
    assert mock.changes == []
    page.click("Change it")
    page.shows("dark-mode=off", "#znode")
    assert mock.changes == [{"kind": "set", "path": "/app/flags", "data": console_data.encoded(b"dark-mode=off"), "version": 3}]
    page.click("Create a child")
    page.one("#change input").send_keys("new")
    page.click("Review")
    page.click("Create it")
    page.shows("/app/flags/new", "#znode h2")
    page.click("Delete")
    page.shows("Delete \u2068/app/flags/new\u2069?", "#change h2")
    page.click("Delete it")
    eventually(lambda: "/app/flags/new" not in mock.tree)
    page.shows("dark-mode=off", "#znode")


def test_equal_events_are_shown_once_each(page, mock):
    page.click("Doctor")
    page.shows("became the leader", "#events")
    asked = mock.steps
    eventually(lambda: mock.steps > asked + 2)
    assert len(page.all("#events li")) == len(mock.state["events"]) == 6


def test_a_silent_server_is_reported_with_where_to_look(page, mock):
    page.shows("All servers are up to date")
    mock.is_silent = True
    page.shows("The server does not answer.", "#alarm")
    assert page.one("#alarm a").get_attribute("href") == "http://zk2.example:8080/console"
    mock.is_silent = False
    eventually(lambda: page.text("#alarm") == "")


def test_texts_of_users_never_become_markup(page, mock):
    """An alert of the browser would end the test, and so would a violation of the policy."""
    mock.state = console_data.hostile()
    mock.queues = console_data.queues(console_data.HOSTILE)
    mock.users = lambda by: [row | {"key": text, "partner": text} for row, text in zip(console_data.users("client") * 3, console_data.HOSTILE)]
    for number, text in enumerate(console_data.HOSTILE):
        mock.sessions[number] |= {"id": text, "address": text, "ephemerals": [f"/{text}"], "watches": [text]}
    znodes = ["#/tree/hostile/" + "".join(f"%{byte:02x}" for byte in text.replace("/", "|").encode()) for text in console_data.HOSTILE]
    page.shows("All servers are up to date")
    for view in [*VIEWS, "#/sessions/javascript%3Aalert(1)", *znodes]:
        page.open(view)
        text = console_data.HOSTILE[0] if view in VIEWS[3:] else console_data.HOSTILE[znodes.index(view)] if view in znodes else ""
        eventually(lambda: text.split()[0][:4] in page.text() if text else True, what=f"{text!r} in {view}")
        assert len(page.all("script")) == 1 and page.all("img, iframe, object, embed, main script, main style") == []
        for link in page.window.execute_script("return Array.from(document.querySelectorAll('a'), (each) => each.getAttribute('href'))"):
            assert link.startswith(("#/", "http://zk")), link
        handlers = "return Array.from(document.querySelectorAll('*')).filter((each) => each.getAttributeNames().some((name) => name.startsWith('on'))).length"
        assert page.window.execute_script(handlers) == 0
    page.open("#/doctor")
    page.shows("Examined ", "#diagnosis-age")
    page.shows("gpj.⟨U+202E⟩exe", "#findings")
    page.shows("␣␣spaces␣␣", "#findings")


def test_the_keyboard_is_enough(page):
    page.shows("All servers are up to date")
    page.press(Keys.TAB)
    assert page.focus().text == "Skip to the content"
    page.press(Keys.ENTER)
    assert page.focus().tag_name == "main"
    page.open("#/tree")
    page.window.refresh()
    page.shows("app", "#branches")
    page.one("#tree-again").send_keys(Keys.TAB)
    assert page.focus().get_attribute("role") == "treeitem"
    page.press(Keys.ARROW_DOWN, Keys.ARROW_RIGHT)
    page.shows("config", "#branches")
    page.press(Keys.ARROW_RIGHT)
    assert page.focus().text == "config"
    page.press(Keys.ENTER)
    page.shows('"rate"', "#znode pre")
    page.press(Keys.ARROW_LEFT, Keys.ARROW_LEFT)
    eventually(lambda: "config" not in page.text("#branches"))
    assert page.focus().text.startswith("app")


@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_the_page_is_accessible(page, mock, scheme):
    """axe-core checks names, roles, contrast and the order of headings."""
    checker = next(places.TOOLS.glob("venv/lib/*/site-packages/axe_playwright_python/axe.min.js")).read_text()
    mock.state = console_data.lost_server()
    chromium.resize(page.window, 1280, 900, prefers_color_scheme=scheme)
    for view in VIEWS:
        page.open(view)
        eventually(lambda: page.text("section:not([hidden]) h1") and "Loading" not in page.text())
        page.window.execute_script(checker)
        found = page.window.execute_async_script("axe.run().then(arguments[0])")
        assert len(found["passes"]) > 20
        assert [f"{each['id']}: {each['nodes'][0]['html']} {each['nodes'][0]['failureSummary']}" for each in found["violations"]] == [], view


def test_a_phone_needs_no_sideways_scrolling(page, mock):
    for ensemble in ("lost_server", "hostile"):
        mock.state = getattr(console_data, ensemble)()
        chromium.resize(page.window, 360, 740)
        for view in [*VIEWS, "#/tree", "#/tree/app/image", "#/sessions/0x100012ab3c00002", "#/locks/%2Flocks%2Forders"]:
            page.open(view)
            eventually(lambda: mock.state["ensemble"] in page.text("#brand") and len(page.text()) > 20)
            assert page.window.execute_script("return document.documentElement.scrollWidth") <= 360, view


def test_the_types_of_the_scripts_are_sound(tmp_path):
    """The types stand in comments, which the compiler of TypeScript checks."""
    chromium.install(*chromium.COMPILER)
    files = [str(console_mock.SOURCES / name) for name in re.findall(r'#embed "(.*\.js)"', (console_mock.SOURCES / "page.c").read_text())]
    options = {"strict": True, "allowJs": True, "checkJs": True, "noEmit": True, "target": "es2022", "lib": ["es2022", "dom", "dom.iterable"], "types": []}
    (tmp_path / "tsconfig.json").write_text(json.dumps({"compilerOptions": options, "files": files}))
    done = subprocess.run(["tsc", "-p", tmp_path], text=True, stdin=subprocess.DEVNULL, capture_output=True)
    assert done.returncode == 0, done.stdout


@pytest.fixture
def ensemble(aviary, window):
    """The page of an ensemble of three real servers, and the address at which clients connect."""
    chromium.resize(window, 1280, 900)
    ended, out, err = aviary("up", "--detach")
    assert ended == 0, err
    address = re.search(r"http://\S+/console\b", out + err)
    assert address, out + err
    connect = re.search(r"localhost:\d+(,localhost:\d+)+", out + err)
    assert connect, out + err
    yield Page(window, address[0]), connect[0]
    window.get("about:blank")


def test_real_servers_tell_the_page_who_fails(ensemble, aviary):
    page, _ = ensemble
    page.shows("All servers are up to date", "h1")
    assert len(page.all("#servers tbody tr")) == 3
    page.click("Traffic")
    # Only the page itself and the launcher's probes use the servers.
    eventually(lambda: page.text("#culprit") == "The ensemble is nearly idle" or "No client has sent" in page.text("#traffic-empty"),
               60, "no blame", every=0.5)
    page.window.back()
    assert aviary("kill", "3")[0] == 0
    page.shows("Server 3 does not answer", "h1")
    page.shows("No further server may fail", "#verdict-detail")
    page.shows("Server 3 away", "#incidents")
    assert aviary("kill", "2")[0] == 0
    page.shows("No leader until now", "#incidents")
    assert aviary("start", "2", "3")[0] == 0
    page.window.refresh()
    page.shows("All servers are up to date", "h1")
    page.shows("no leader for", "#last-outage")


def test_real_servers_show_data_only_to_those_who_may_read_it(ensemble, kazoo):
    page, connect = ensemble
    client = kazoo(connect, auth_data=[("digest", "ana:secret")])
    client.create("/open", b'{"a": 1}', ephemeral=True)
    client.ensure_path("/closed")
    client.set("/closed", b"for ana alone")
    client.set_acls("/closed", [make_digest_acl("ana", "secret", all=True)])
    page.open("#/tree/open")
    page.shows('"a": 1', "#znode pre")
    page.open("#/tree/closed")
    page.shows("Its ACL does not let you read this znode.", "#znode")
    page.click("Sign in")
    page.one("#login-user").send_keys("ana")
    page.one("#login-password").send_keys("secret", Keys.ENTER)
    page.open("#/tree/closed")
    page.shows("for ana alone", "#znode pre")
