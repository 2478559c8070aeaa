"""A headless Chromium that talks to this machine alone."""
import json
import pathlib
import subprocess

from selenium import webdriver
from selenium.webdriver.chrome.service import Service

from harness import places

CHROMIUM, DRIVER = "/usr/bin/chromium", "/usr/bin/chromedriver"
# A program and the packages that bring it.
BROWSER = (DRIVER, "chromium", "chromium-driver", "fonts-dejavu-core")
COMPILER = ("/usr/bin/tsc", "node-typescript")
# The browser's own errands, such as updates, would leave this machine.
QUIET = ["--disable-background-networking", "--disable-component-update", "--disable-sync", "--no-first-run", "--disable-default-apps",
         "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost"]


def install(program, *packages):
    """Installs Debian's packages, unless their program is there."""
    if not pathlib.Path(program).exists():
        subprocess.run([places.DEBIAN, "install", *packages], check=True, stdin=subprocess.DEVNULL)


def prepare():
    """Installs all that the tests of the page need."""
    install(*BROWSER)
    install(*COMPILER)


def start(width=1280, height=900):
    """Starts a browser. The caller ends it with quit()."""
    install(*BROWSER)
    options = webdriver.ChromeOptions()
    options.binary_location = CHROMIUM
    # There is no sandbox for root, and containers have little shared memory.
    for word in ["--headless=new", "--no-sandbox", "--disable-dev-shm-usage", "--disable-gpu", f"--window-size={width},{height}", *QUIET]:
        options.add_argument(word)
    options.set_capability("goog:loggingPrefs", {"performance": "ALL", "browser": "ALL"})
    browser = webdriver.Chrome(options, Service(DRIVER))
    browser.set_script_timeout(60)
    resize(browser, width, height)
    return browser


def resize(browser, width, height, **features):
    """Sets the size of the page, which can be smaller than a window, and media features: resize(…, prefers_color_scheme="dark")."""
    browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False})
    values = [{"name": name.replace("_", "-"), "value": value} for name, value in features.items()]
    browser.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": values})


def requested(browser):
    """Returns the addresses of all requests since the last call."""
    messages = [json.loads(entry["message"])["message"] for entry in browser.get_log("performance")]
    return [each["params"]["request"]["url"] for each in messages if each["method"] == "Network.requestWillBeSent"]
