"""Calls echo_node with Requests. ../real_clients.py describes the output."""

import base64
import datetime
import decimal
import json
import sys

import requests

URL = sys.argv[1]
session = requests.Session()
session.trust_env = False  # no proxy


def report(name, response):
    print(name, response.status_code, response.text, sep="\t")


def post(name, **fields):
    body = json.dumps({"text": "", **fields}, default=str)
    report(name, session.post(URL, data=body, headers={"Content-Type": "application/json"}))


def get(name, **fields):
    report(name, session.get(URL, params={"text": "", **fields}))


now = datetime.datetime(2027, 1, 31, 12, 0, 0, 123000, datetime.timezone.utc)
local = now.astimezone(datetime.timezone(datetime.timedelta(hours=1)))
post("isoformat", instant=now.isoformat())
post("isoformat for seconds", time=local.isoformat())
post("naive datetime", time=now.replace(tzinfo=None).isoformat())
post("str of a datetime", time=now)
post("strftime", time=local.strftime("%Y-%m-%dT%H:%M:%S%z"))
post("timestamp", time=now.timestamp())
post("whole timestamp", time=int(now.timestamp()))
post("whole timestamp for nanoseconds", instant=int(now.timestamp()))
post("date", date=now.date())
post("total_seconds", span=datetime.timedelta(hours=1).total_seconds())
post("str of a timedelta", span=datetime.timedelta(hours=1))
post("large int", count=2**63 - 1)
post("too large int", count=2**63)
post("large float", count=1e16)
post("Decimal", ratio=decimal.Decimal("19.99"))
post("nan", ratio=float("nan"))
post("None", limit=None)
post("None for a number", count=None)
post("b64encode", bytes=base64.b64encode(b"\xfb\xff").decode())
post("urlsafe_b64encode", bytes=base64.urlsafe_b64encode(b"\xfb\xff").decode())
report("json", session.post(URL, json={"text": "a+b & ü/📦"}))
report("form", session.post(URL, data={"text": ""}))
report("params of a POST", session.post(URL, json={"text": ""}, params={"limit": 5}))
get("text in a query", text="a+b & ü/📦")
get("isoformat in a query", time=local.isoformat())
get("datetime in a query", time=now)
get("None in a query", limit=None)
get("True in a query", flag=True)
get("list in a query", tags=["a", "b"])
