#!/usr/bin/env python3
"""Uses the shop's page in headless Chromium, behind the nginx of docs/http.md.

usage: shop_page.py SHOP CASTY [unittest arguments]

If the variable SCREENSHOTS names a folder, each test stores its last view there.
"""

import os
import shutil
import sys
import unittest
import urllib.parse

from selenium import webdriver
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By

from proxied_shop import MARKUP, NGINX_PORT, PASSWORD, USER, ProxiedShop
from processes import wait_until

SHOP, CASTY = sys.argv.pop(1), sys.argv.pop(1)


class Page(unittest.TestCase):
    def setUp(self):
        self.shop = self.enterContext(ProxiedShop(SHOP))
        options = webdriver.ChromeOptions()
        options.accept_insecure_certs = True  # the test has signed its own certificate
        # The sandbox does not run as root. The browser reaches nothing but this nginx.
        for each in ("--headless=new", "--no-sandbox", "--disable-dev-shm-usage",
                     "--disable-background-networking", "--no-proxy-server",
                     f"--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE {self.shop.host}",
                     "--window-size=800,800"):
            options.add_argument(each)
        driver = Service(shutil.which("chromedriver"))
        self.browser = webdriver.Chrome(service=driver, options=options)
        self.addCleanup(self.browser.quit)
        self.address = f"{self.shop.host}:{NGINX_PORT}"
        self.browser.get(f"https://{USER}:{PASSWORD}@{self.address}/page.css")  # logs in

    def tearDown(self):
        if folder := os.environ.get("SCREENSHOTS"):
            self.browser.save_screenshot(f"{folder}/{self.id().split('.')[-1]}.png")
        errors = [each for each in self.browser.get_log("browser") if each["source"] != "network"]
        self.assertEqual(errors, [])

    def find(self, selector):
        return self.browser.find_element(By.CSS_SELECTOR, selector)

    def shows(self, selector, text):
        element = self.find(selector)
        wait_until(f"{selector} shows {text!r}",
                   lambda: element.is_displayed() and element.get_property("textContent") == text)

    def open(self, order):
        self.browser.get(f"https://{self.address}/?{urllib.parse.urlencode({'order': order})}")
        self.shows("#connection", "Live")

    def place(self, price, note=""):
        self.find("[name=price]").clear()
        self.find("[name=price]").send_keys(price)
        self.find("[name=note]").send_keys(note)
        self.find("#place button").click()

    def test_the_text_of_users_stays_text(self):
        order = "<i>2027</i>/17?#"
        self.open(order)
        self.place("0")
        self.shows("#problem", "The price must be more than zero.")

        self.place("19.99", MARKUP)

        self.shows("#note", MARKUP)
        self.shows("#order", order)
        self.shows("#price", "$19.99")
        self.shows("#connection", "Live")
        self.assertEqual(self.browser.find_elements(By.CSS_SELECTOR, "b, i, img"), [])

    def open_through(self, order, nodes):
        """Loads the page until nginx gives its stream to one of these nodes."""
        def is_there():
            self.open(order)
            wait_until("the earlier stream ends", lambda: len(self.shop.streaming_nodes()) == 1)
            return self.shop.streaming_nodes()[0] in nodes

        wait_until(f"one of the nodes {nodes} has the stream", is_there)

    def pay_after_the_kill_of_the_owner(self, has_the_stream):
        self.open("book")
        self.place("20", "Leave it with the neighbors.")
        self.shows("#status", "open")
        owner = self.shop.owner_of("book", CASTY)
        self.open_through("book", {owner} if has_the_stream else {0, 1, 2} - {owner})

        self.shop.nodes[owner].kill()
        self.find("#pay button").click()

        self.shows("#status", "paid")
        self.shows("#connection", "Live")
        self.assertEqual(self.find("#problem").text, "")

    def test_the_page_follows_an_order_whose_node_is_killed(self):
        self.pay_after_the_kill_of_the_owner(has_the_stream=False)

    def test_the_page_follows_an_order_whose_node_is_killed_with_the_stream(self):
        self.pay_after_the_kill_of_the_owner(has_the_stream=True)

    def test_the_page_reconnects_after_nginx_has_found_no_gateway(self):
        self.open("lamp")
        self.place("30")
        self.shows("#status", "open")

        for node in self.shop.nodes.values():
            node.kill()
        self.shows("#connection", "Reconnecting…")
        wait_until("the browser gets 502",
                   lambda: "status of 502" in str(self.browser.get_log("browser")))
        self.shop.start_nodes(0, 1, 2)
        self.find("#pay button").click()

        self.shows("#status", "paid")


if __name__ == "__main__":
    unittest.main()
