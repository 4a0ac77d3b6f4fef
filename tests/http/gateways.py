"""Starts the program gateway_node, and calls it with Python's own HTTP client."""

import http.client
import itertools
import json
import os
import pathlib
import resource
import socket
import subprocess

TIMEOUT = 60
JSON = {"Content-Type": "application/json"}
TIME = "2027-01-31T12:00:00Z"
# A valid field `order` of the request Quote.
ORDER = {
    "flag": True, "letter": "x", "small": -5, "large": 7, "single": 1, "real": 1, "text": "Käse",
    "bytes": "/wA=", "speed": "express", "line": {"item": "tea", "count": 2},
    "choice": {"Paid": {"amount": 7}}, "flags": [True], "numbers": [1, 2], "prices": {"EUR": 1},
    "lines": [[1, {"item": "", "count": 1}]], "votes": [["a", True]], "pair": [3, 4],
    "both": [-1, ""], "span": 60, "time": TIME, "date": "2024-02-29",
}  # fmt: skip
hosts = (f"127.{os.getpid() % 100 + 100}.{os.getpid() // 100 % 250}.{n}"
         for n in itertools.count(1))


def refuse_constant(name):
    raise ValueError(f"{name} is not JSON")


def without_references(document):
    """The OpenAPI text, with each named schema in the place of its references."""
    def expanded(value):
        if isinstance(value, list):
            return [expanded(each) for each in value]
        if not isinstance(value, dict):
            return value
        folder, _, name = value.get("$ref", "").rpartition("/")
        if folder == "#/components/schemas":
            return expanded(document["components"]["schemas"][name])
        return {key: expanded(each) for key, each in value.items()}

    return expanded(document)


class Gateway:
    """In a `with`, it is killed at the end."""

    def __init__(self, program, folder, settings, *options, limits=None):
        folder = pathlib.Path(folder)
        folder.mkdir(exist_ok=True)
        (folder / "casty.toml").write_text(settings)
        self.log = folder / "log"

        def limit():
            for kind, value in (limits or {}).items():
                resource.setrlimit(kind, (value, value))

        with self.log.open("a") as log:
            self.process = subprocess.Popen(
                [program, folder / "casty.toml", *options],
                stdout=subprocess.PIPE,
                stderr=log,
                preexec_fn=limit if limits else None,
            )
        self.port = int(self.process.stdout.readline() or 0)

    def __enter__(self):
        return self

    def __exit__(self, *failure):
        self.process.kill()
        self.process.wait()
        self.process.stdout.close()

    def link(self):
        return http.client.HTTPConnection("127.0.0.1", self.port, timeout=TIMEOUT)

    def raw(self, sent=b""):
        link = socket.create_connection(("127.0.0.1", self.port), TIMEOUT)
        link.sendall(sent)
        return link

    def call(self, path, body=b"", key=None, method="POST", headers=JSON, link=None):
        """The status, and the body, which must be strict JSON."""
        used = link or self.link()
        try:
            sent = body if isinstance(body, (bytes, str)) else json.dumps(body)
            keyed = headers if key is None else {**headers, "Idempotency-Key": key}
            used.request(method, path, sent, keyed)
            reply = used.getresponse()
            self.headers = reply.headers
            text = reply.read().decode()
            return reply.status, json.loads(text, parse_constant=refuse_constant) if text else None
        finally:
            if link is None:
                used.close()


def settings_of(host, number=0, storage="memory", count=1, more=""):
    seeds = [f"{host}:{25520 + each}" for each in range(count)]
    return (
        f"[cluster]\nhost = '{host}'\nport = {25520 + number}\nseed_nodes = {seeds}\n"
        f"storage = '{storage}'\n{more}\n"
    )
