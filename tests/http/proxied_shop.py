"""Runs nodes of the shop behind nginx, with the configuration that docs/http.md shows."""

import base64
import contextlib
import http.client
import json
import os
import pathlib
import re
import secrets
import shutil
import socket
import ssl
import sys
import tempfile

from gateways import JSON, TIMEOUT, hosts, settings_of

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/support"))
from processes import Server, check, run, wait_until  # noqa: E402

NGINX = shutil.which("nginx") or "/usr/sbin/nginx"
GATEWAY_PORTS = (26080, 26081, 26082)
METRICS_PORTS = (26090, 26091, 26092)
NGINX_PORT = 26443
USER, OTHER_USER, PASSWORD = "alice", "bob", secrets.token_hex(8)
# A note that looks like HTML, and like the fields of an event stream.
MARKUP = ('<b>Ring</b> &amp; "wait" <img src=x onerror="window.interpreted=1">\n\n'
          "event: failed\ndata: {}\n\nretry: 9999999\n: Grüße \\n")


def login_of(user):
    return {"Authorization": "Basic " + base64.b64encode(f"{user}:{PASSWORD}".encode()).decode()}


def block_of_manual(language, part):
    blocks = re.findall(rf"^```{language}\n(.*?)^```", (ROOT / "docs/http.md").read_text(),
                        re.MULTILINE | re.DOTALL)
    [block] = [each for each in blocks if part in each]
    return block


class Proxy(contextlib.ExitStack):
    """nginx on a loopback address of its own. It expects the gateways on the same address."""

    def __enter__(self):
        try:
            self.host = next(hosts)
            self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()))
            self.start()
            return self
        except BaseException:
            self.close()
            raise

    def spawn(self, name, *command):
        # With its own folder for sockets, the program casty finds only the nodes of this test.
        server = Server(command, self.folder / f"{name}.log",
                        env={**os.environ, "XDG_RUNTIME_DIR": str(self.folder)})
        self.enter_context(server.process)  # closes its pipes
        return self.enter_context(server)

    def write_secrets(self):
        commands = block_of_manual("sh", "token.conf")
        run("sh", "-ec", commands.replace("/etc/shop", str(self.folder)))
        self.token = (self.folder / "token").read_text().strip()
        digest = run("openssl", "passwd", "-apr1", PASSWORD).strip()
        (self.folder / "users").write_text(f"{USER}:{digest}\n{OTHER_USER}:{digest}\n")
        run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
            "-nodes", "-subj", "/CN=shop.example", "-addext", f"subjectAltName=IP:{self.host}",
            "-keyout", "key.pem", "-out", "certificate.pem", folder=self.folder)

    def site(self):
        """The configuration of the manual, in which only addresses and paths are replaced."""
        site = block_of_manual("nginx", "upstream")
        replacements = {
            **{f"10.0.0.{at + 1}:8080": f"{self.host}:{port}"
               for at, port in enumerate(GATEWAY_PORTS)},
            "listen 443": f"listen {self.host}:{NGINX_PORT}",
            "/etc/shop": str(self.folder),
            "/var/www/shop": f'"{ROOT}/examples/shop/page"',
        }
        for old, new in replacements.items():
            check(old in site, f"the configuration of the manual does not contain '{old}'")
            site = site.replace(old, new)
        addresses = set(re.findall(r"^ +(?:server|listen) ([^:\s]+)", site, re.MULTILINE))
        check(addresses == {self.host}, f"nginx would leave the loopback: {addresses}")
        return site

    def start(self):
        self.write_secrets()
        paths = "".join(f"{kind}_temp_path {kind};\n"
                        for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        (self.folder / "nginx.conf").write_text(
            "daemon off; master_process off; pid nginx.pid; error_log stderr; events {}\n"
            f"http {{ access_log off; include /etc/nginx/mime.types;\n{paths}{self.site()}}}\n")
        command = [NGINX, "-e", "stderr", "-p", self.folder, "-c", "nginx.conf"]
        run(*command, "-t")
        self.spawn("nginx", *command)
        wait_until("nginx listens", self.listens)

    def listens(self):
        with socket.socket() as probe:
            return probe.connect_ex((self.host, NGINX_PORT)) == 0

    def open(self, method, path, body=None, headers=None):
        trust = ssl.create_default_context(cafile=self.folder / "certificate.pem")
        link = http.client.HTTPSConnection(self.host, NGINX_PORT, timeout=TIMEOUT, context=trust)
        self.callback(link.close)
        link.request(method, path, body, {**login_of(USER), **(headers or {})})
        return link.getresponse()

    def call(self, method, path, body=None, headers=None):
        """The status, and the body if it is JSON."""
        response = self.open(method, path, body, headers)
        self.headers = response.headers
        text = response.read()
        is_json = "json" in response.getheader("Content-Type", "")
        return response.status, json.loads(text) if is_json else None

    def get(self, path, headers=None):
        return self.call("GET", path, None, headers)

    def post(self, path, fields, headers=None):
        return self.call("POST", path, json.dumps(fields), {**JSON, **(headers or {})})


class ProxiedShop(Proxy):
    """Adds a bank, and three nodes that replicate their files."""

    def __init__(self, program):
        super().__init__()
        self.program = program
        self.nodes = {}

    def start(self):
        super().start()
        bank = self.spawn("bank", self.program, "--bank", "0")
        self.bank_port = int(bank.process.stdout.readline())
        self.start_nodes(0, 1, 2)

    def start_nodes(self, *numbers):
        for number in numbers:
            config = self.folder / f"{number}.toml"
            config.write_text(settings_of(
                self.host, number, f"sqlite:{self.folder}/{number}.db", 3,
                f"data_dir = '{self.folder}/{number}'\n"
                f"[observe]\nhost = '{self.host}'\nport = {METRICS_PORTS[number]}"))
            command = [self.program, "--config", config, str(self.bank_port),
                       str(GATEWAY_PORTS[number]), self.folder / "token"]
            self.nodes[number] = self.spawn(number, *command)
        for number in numbers:
            has_started = self.nodes[number].process.stdout.readline()
            check(has_started, (self.folder / f"{number}.log").read_text())
            wait_until("a node is ready",
                       lambda: self.direct(METRICS_PORTS[number], "/ready")[0] == 200)
        wait_until("each order has three copies", lambda: re.search(
            r'copies_in_sync_min\{entity_type="orders"\} 3', self.metrics(numbers[0])))

    def direct(self, port, path, headers=None, fields=None):
        """A GET, or a POST of the fields, that does not pass nginx."""
        link = http.client.HTTPConnection(self.host, port, timeout=TIMEOUT)
        with contextlib.closing(link):
            if fields is None:
                link.request("GET", path, headers=headers or {})
            else:
                link.request("POST", path, json.dumps(fields), {**JSON, **(headers or {})})
            response = link.getresponse()
            return response.status, response.read().decode()

    def metrics(self, number):
        return self.direct(METRICS_PORTS[number], "/metrics")[1]

    def streaming_nodes(self):
        return [number for number, node in self.nodes.items() if not node.has_ended()
                and re.search(r"^casty_http_streams [1-9]", self.metrics(number), re.MULTILINE)]

    def owner_of(self, order, tool):
        place = run(tool, "entity", "orders", order, "--json", "--node", f"{self.host}:25520",
                    XDG_RUNTIME_DIR=str(self.folder))
        return int(json.loads(place)["owner"][-1])
