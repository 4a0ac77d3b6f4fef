"""Tests the built site in Chromium, and the check of its links.

usage: browse.py SITE

`tools/docs --test` builds the site, and runs this script. The browser opens the pages as files,
and can resolve no host. With SCREENSHOTS=FOLDER, each test saves its last view there.
"""

import os
import pathlib
import shutil
import sys
import tempfile
import unittest

from selenium import webdriver
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.remote.webelement import WebElement
from selenium.webdriver.support.wait import WebDriverWait

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tools/site"))
from links import broken_links  # noqa: E402

WIDE = (1440, 900)
NARROW = (375, 740)
TIMEOUT_SECONDS = 60


class InChromium(unittest.TestCase):
    site: pathlib.Path
    browser: webdriver.Chrome

    @classmethod
    def setUpClass(cls) -> None:
        options = webdriver.ChromeOptions()
        for each in (
            "--headless=new",
            "--disable-gpu",
            "--disable-quic",
            "--disable-dev-shm-usage",
            "--disable-background-networking",
            "--disable-component-update",
            "--disable-sync",
            "--no-first-run",
            "--no-proxy-server",
            "--host-resolver-rules=MAP * ~NOTFOUND",
        ):
            options.add_argument(each)
        if os.geteuid() == 0:
            options.add_argument("--no-sandbox")  # the sandbox does not run as root
        driver = Service(shutil.which("chromedriver") or "chromedriver")
        cls.browser = webdriver.Chrome(service=driver, options=options)
        cls.addClassCleanup(cls.browser.quit)

    def tearDown(self) -> None:
        if folder := os.environ.get("SCREENSHOTS"):
            self.browser.save_screenshot(f"{folder}/{self.id().split('.')[-1]}.png")
        self.assertEqual(self.browser.get_log("browser"), [])

    def open(self, url: str, size: tuple[int, int] = WIDE) -> None:
        screen = {"width": size[0], "height": size[1], "deviceScaleFactor": 1, "mobile": False}
        self.browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", screen)
        self.browser.get(f"{self.site.as_uri()}/{url}")

    def find(self, selector: str) -> WebElement:
        wait = WebDriverWait(self.browser, TIMEOUT_SECONDS, poll_frequency=0.05)
        return wait.until(lambda browser: browser.find_element(By.CSS_SELECTOR, selector))

    def local(self, url: str) -> str:
        return url.removeprefix(f"{self.site.as_uri()}/")

    def search(self, text: str) -> list[str]:
        """Types the text, and returns the URLs of the results."""
        self.find("[type=search]").send_keys(text)
        self.find("#site-results > *")
        links = self.browser.find_elements(By.CSS_SELECTOR, "#site-results a")
        return [self.local(each.get_attribute("href")) for each in links[:5]]

    def press(self, *keys: str) -> str:
        """Presses keys that leave the page, and returns the new URL."""
        before = self.browser.current_url
        webdriver.ActionChains(self.browser).send_keys(*keys).perform()
        WebDriverWait(self.browser, TIMEOUT_SECONDS).until(lambda each: each.current_url != before)
        return self.local(self.browser.current_url)

    def test_a_search_for_ask_all_finds_its_section_and_its_declaration(self) -> None:
        self.open("index.html")
        results = self.search("ask_all")
        self.assertIn("api/casty/runtime/context.html#actor_context.ask_all", results)
        self.assertEqual(self.press(Keys.ENTER), "docs/actors.html#asking-many-actors")

    def test_a_search_for_idempotency_key_finds_its_definition(self) -> None:
        self.open("docs/tutorial/1-actor.html")
        self.search("idempotency key")
        self.assertEqual(self.press(Keys.ENTER), "docs/requests.html#idempotency-keys")

    def test_a_search_for_mailbox_full_finds_the_errors_and_the_enumerator(self) -> None:
        self.open("docs/actors.html", NARROW)
        results = self.search("mailbox_full")
        self.assertIn("api/casty/core/error.html#errc.mailbox_full", results)
        self.assertEqual(self.press(Keys.ENTER).partition("#")[0], "docs/errors.html")

    def test_a_search_finds_a_metric_by_its_whole_name(self) -> None:
        self.open("index.html")
        self.assertIn("docs/reference/metrics-list.html", self.search("casty_dead_letters_total"))

    def test_the_arrow_keys_select_a_result(self) -> None:
        self.open("index.html")
        results = self.search("actor_system")
        self.assertEqual(results[0], "api/casty/runtime/system.html#actor_system")
        self.assertEqual(self.press(Keys.DOWN, Keys.DOWN, Keys.ENTER), results[1])

    def test_a_search_without_a_result_shows_its_text(self) -> None:
        self.open("index.html")
        self.assertEqual(self.search("<b>zebra[("), [])
        self.assertEqual(self.find("#site-results").text, "No page contains “<b>zebra[(”.")

    def test_the_guide_and_the_reference_link_to_each_other(self) -> None:
        self.open("docs/entities.html")
        self.find("main a.name[href*='#errc.key_reused']").click()
        self.assertEqual(self.find(":target").text, "key_reused")
        self.assertEqual(self.find("nav [aria-current]").text, "Refs and requests")

        self.find(".facts a").send_keys(Keys.ENTER)
        self.assertEqual(self.local(self.browser.current_url), "docs/actors.html")

    def test_the_reference_shows_inherited_members_but_no_internal_ones(self) -> None:
        self.open("api/casty/testkit/probe.html")
        self.find("[id='testkit.probe.expect_none']")
        self.open("api/casty/runtime/context.html")
        self.assertNotIn("detail::cell", self.find("main").text)
        self.assertNotIn("@throws", self.find("main").text)

    def test_the_menu_of_a_narrow_screen_leads_to_another_page(self) -> None:
        self.open("docs/actors.html", NARROW)
        self.assertFalse(self.find("nav").is_displayed())

        self.find("#site-menu").click()
        self.browser.find_element(By.LINK_TEXT, "Routing").click()

        self.assertEqual(self.find("h1").text, "Routing")

    def test_no_page_of_the_contents_is_wider_than_a_narrow_screen(self) -> None:
        self.open("docs/api.html")
        script = "return [...document.querySelectorAll('nav a')].map((each) => each.href)"
        urls = [self.local(each) for each in self.browser.execute_script(script)]
        excess = "const page = document.documentElement; return page.scrollWidth - page.clientWidth"
        too_wide = []
        for url in [*urls, "api/casty/runtime/context.html", "index.html"]:
            self.open(url, NARROW)
            too_wide += [url] if self.browser.execute_script(excess) > 0 else []
        self.assertEqual(too_wide, [])


class LinkCheck(unittest.TestCase):
    def test_the_check_reports_missing_targets_and_remote_resources(self) -> None:
        site = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (site / "search-index.js").touch()
        (site / "a.html").write_text(
            '<h1 id="top"></h1><a href="#top"></a><a href="https://example.invalid/"></a>'
            '<a href="b.html"></a><a href="a.html#end"></a><img src="//example.invalid/a.png">'
        )

        problems = list(broken_links(site, ["a.html#top", "c.html"]))

        expected = [
            "a.html: loads '//example.invalid/a.png', but the site must work without a network",
            "a.html: links to 'a.html#end', but the page has no such anchor",
            "a.html: links to 'b.html', which does not exist",
            "search-index.js: links to 'c.html', which does not exist",
        ]
        self.assertEqual(problems, expected)


if __name__ == "__main__":
    InChromium.site = pathlib.Path(sys.argv.pop(1)).resolve()
    result = unittest.main(exit=False).result
    failed = len({test.id() for test, _ in result.failures + result.errors})
    print(f"{max(result.testsRun - failed, 0)} passed, {failed} failed")
    sys.exit(not result.wasSuccessful())
