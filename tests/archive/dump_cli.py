#!/usr/bin/env python3
"""An operator queries and corrects the bookings of three real nodes, as docs/querying.md shows.

usage: dump_cli.py CASTY NODE BOOKINGS [POSTGRESQL_URI]
"""

import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/support"), str(ROOT / "tests/http")]
from gateways import Gateway, hosts  # noqa: E402
from processes import TIMEOUT, check, run_together, wait_until  # noqa: E402

CASTY, NODE, COUNT = os.path.abspath(sys.argv[1]), sys.argv[2], int(sys.argv[3])
HOST, PORT, OBSERVER_PORT = next(hosts), 24000, 24010
FAILED = sorted(str(each) for each in range(17, COUNT, 100))


class Service:
    """Three nodes. The stack ends them."""

    def __init__(self, stack):
        self.stack = stack
        self.folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        os.environ["XDG_RUNTIME_DIR"] = str(self.folder)
        os.environ["PATH"] = os.path.dirname(CASTY) + os.pathsep + os.environ["PATH"]
        self.nodes = [self.start(0), self.start(1), self.start(2, COUNT)]
        check(self.nodes[2].process.stdout.readline() == b"filled\n", self.log())

    def start(self, number, count=0):
        folder = self.folder / str(number)
        storage = sys.argv[4] if sys.argv[4:] else f"sqlite:{folder}/events.db"
        settings = (f"[cluster]\nhost = '{HOST}'\nport = {PORT + number}\nstorage = '{storage}'\n"
                    f"seed_nodes = {[f'{HOST}:{PORT + each}' for each in range(3)]}\n"
                    f"data_dir = '{folder}/cluster'\n[observe]\nhost = '{HOST}'\n"
                    f"port = {OBSERVER_PORT + number}\nshows_entity_data = true\n")
        return self.stack.enter_context(Gateway(NODE, folder, settings, str(count)))

    def log(self):
        return "".join(each.log.read_text() for each in self.nodes)

    def shell(self, script):
        done = subprocess.run(["bash", "-eo", "pipefail", "-c", script], cwd=self.folder,
                              capture_output=True, text=True, timeout=5 * TIMEOUT)
        check(done.returncode == 0, f"{script} has failed: {done.stderr}")
        return done.stdout


def begin(*words):
    return subprocess.Popen([CASTY, *words, "--node", f"{HOST}:{PORT}"], stdin=subprocess.DEVNULL,
                            stdout=subprocess.PIPE, stderr=subprocess.PIPE, bufsize=0)


def end(process, status=0, error=""):
    """Returns the rest of the output."""
    output, errors = (each.decode() for each in process.communicate(timeout=TIMEOUT))
    check(process.returncode == status and error in errors,
          f"{process.args[:6]} has ended with {process.returncode}: {errors}")
    return output


def send(booking, *words, **expected):
    return end(begin("entity", "bookings", booking, "--send", *words, "--yes"), **expected)


def rows_in(text):
    return [json.loads(line) for line in text.splitlines()]


def observe(number, path):
    link = http.client.HTTPConnection(HOST, OBSERVER_PORT + number, timeout=TIMEOUT)
    with contextlib.closing(link):
        link.request("GET", path)
        return link.getresponse().read().decode()


def running_entities():
    metrics = "".join(observe(number, "/metrics") for number in range(3))
    counts = re.findall(r"(?m)^casty_entities{.* (\S+)$", metrics)
    check(counts, "the nodes do not count their entities")
    return sum(map(float, counts))


def dumps_are_bounded_and_fail_no_request(service):
    wait_until("the bookings are passivated", lambda: running_entities() == 0)
    for kind in ("--events", "--states"):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            dump = pool.submit(end, begin("dump", "bookings", kind))
            while concurrent.futures.wait([dump], timeout=0.1).not_done:
                status, _ = service.nodes[1].call("/bookings/0/Book", {"status": "confirmed"})
                check(status == 204, f"a request has failed with {status}")
                check(running_entities() < 100, "the dump keeps entities in memory")
        check(len({row["id"] for row in rows_in(dump.result())}) == COUNT, f"{kind} lacks ids")


def the_manual_finds_and_corrects_failures(service):
    manual = (ROOT / "docs/querying.md").read_text()
    by_state, by_day, by_sql, single, several = re.findall(r"(?s)```sh\n(.*?)```", manual)
    for query in (by_state, by_day, by_sql):
        found = service.shell(query.replace("2027-01-02", "20"))
        check(sorted(found.split()) == FAILED, f"{query} has found {found[:200]}")
    in_namespace = by_day.replace("--events |", "--events | sed s/Became/hotel::Became/ |")
    check(sorted(service.shell(in_namespace.replace("2027-01-02", "20")).split()) == FAILED,
          "the filter misses events in a namespace")
    check(service.shell(single.strip() + " --yes") == '"confirmed"\n', "the reply is missing")
    (service.folder / "failed.txt").write_text("\n".join(FAILED[-9:]) + "\n")
    service.shell(several)
    check(len(service.shell(by_state).split()) == len(FAILED) - 10, "corrections are missing")
    check(service.log().count("outcome=done") == 10 and "by phone" not in service.log(),
          service.log())


def mistakes_change_nothing(service):
    wanted = '{"status": "none", "note": "by hand"}'
    end(begin("entity", "bookings", "117", "--send", "Correct", wanted), 2, "with --yes")
    end(begin("entity", "bookings", "117", wanted), 2, "--send")
    end(begin("entity", "booking", "117", "--send", "Forget", "--yes"), 1, "nothing was changed")
    end(begin("entity", "booking", "117", "--send", "Forget", "--yes"), 1, "it has: bookings")
    end(begin("entity", "bookings", "117", "--send", "Correct", wanted), 2, wanted)
    send("117", "Correct", "{status:", "none}", status=2, error="single quotes")
    send("117", "Correct", "{status:none}", status=1, error="single quotes")
    send("117", "Correct", "7", status=1, error="the JSON is wrong: ")
    end(begin("dump", "bookings"), 2, "--events or --states")
    end(begin("dump", "booking", "--events"), 1, "has no type")
    end(begin("entities", "x" * 5_000), 1, "has no type")
    end(begin("entities", "x" * 70_000), 2, "64 KiB")
    end(begin("journal", "tail"), 1, "casty dump TYPE --events")
    send("117", "Correct", "{}", status=1, error='"/status": the field is missing')
    send("117", "Correct", "[1, 2]", status=1, error="an object")
    send("117", "Follow", status=1, error='"/follower" has no JSON form')
    send("117", "Move", '{"seat": [{"number": 1}, 2], "fee": 3}', status=1, error="no JSON form")
    send("117", "Note", status=1, error="crm::Note, mail::Note")
    send("117", "crm::Note", json.dumps({"text": "x" * 60_000}), error="has stored nothing")
    send("117", "crm::Note", json.dumps({"text": "x" * 70_000}), status=2, error="64 KiB")
    send("typo", "Book", '{"status": "none"}', status=1, error="--create")
    send("117", "Correct", '{"status": "none"}', status=1, error="the field is missing")
    check(send("1", "Correct", wanted, status=1, error="rejected") == '"not_failed"\n', "no reason")
    for path in ("/send", "/api/send", "/api/entity", "/api/entity-data"):
        observe(0, path + "?type=bookings&id=117&action=send&item=Forget&message=Forget&json={}")

    reply = json.loads(send("117", "Correct", wanted, "--json"))
    check((reply["outcome"], reply["reply"]) == ("done", "none"), reply)
    check('"note":"by hand"' in end(begin("entity", "bookings", "117", "--show")), "no note")


def parallel_corrections_get_their_outcomes(service):
    with concurrent.futures.ThreadPoolExecutor(32) as pool:
        list(pool.map(lambda each: send(str(each), "Book", '{"status": "none"}'), range(20, 116)))


def a_dump_ends_with_its_reader(service):
    for kind in ("--events", "--states"):
        with begin("dump", "bookings", kind) as dump:
            dump.stdout.readline()
            dump.stdout.close()
            check(dump.wait(TIMEOUT) == -signal.SIGPIPE, "a closed pipe has not ended the dump")
        dump = begin("dump", "bookings", kind)
        dump.stdout.readline()
        dump.terminate()
        end(dump, -signal.SIGTERM)


def a_paused_dump_survives_the_crash_of_its_node(service):
    expected = end(begin("dump", "bookings", "--states"))
    dump = begin("dump", "bookings", "--states")
    first = dump.stdout.readline().decode()
    service.nodes[0].process.kill()
    service.nodes[0].process.wait()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        rest = pool.submit(end, dump)
        service.nodes[0] = service.start(0)
    check(first + rest.result() == expected, "the dump has other lines")


def closed_shards_end_a_dump_and_discard_a_late_message(service):
    end(begin("cluster", "export", "--final", "--yes", str(service.folder / "final.archive")))
    dump = begin("dump", "bookings", "--states")
    send("late", "Book", '{"status": "none"}', "--create", status=1, error="may have been applied")
    end(dump, 1, "do not reply")
    end(begin("cluster", "resume"))
    send("late", "Book", '{"status": "none"}', status=1, error="has never stored anything")


def odd_ids_and_open_erasures_are_marked(service):
    send(b"a\n\xff", "Book", '{"status": "failed"}', "--create")
    send('b 100%,"sequence":é', "Book", '{"status": "failed"}', "--create")
    send("2", "Forget")
    events = rows_in(end(begin("dump", "bookings", "--events"), error="erasure of '2'"))
    starts = {tuple(row)[:3] for row in events}
    check(starts == {("id", "encoded_id", "sequence")}, f"the first fields: {starts}")
    odd = sorted(row["encoded_id"] for row in events if row["encoded_id"] != row["id"])
    check(odd == ["a%0A%FF", "b%20100%25%2C%22sequence%22%3A%C3%A9"], f"the encoded ids: {odd}")
    end(begin("entity", "--encoded", "bookings", odd[1], "--show"))
    send(odd[0], "Book", '{"status": "confirmed"}', "--encoded")
    end(begin("entity", "bookings", odd[0], "--show"), 1, "has never stored anything")
    shown = end(begin("entity", "--encoded", "bookings", odd[0], "--show"))
    check("confirmed" in shown, "no change")
    end(begin("entity", "--encoded", "bookings", "100%", "--show"), 2, "two hexadecimal digits")
    states = rows_in(end(begin("dump", "bookings", "--states")))
    check(all(row["id"] != "2" for row in states), "an erased entity has a state")


CASES = [dumps_are_bounded_and_fail_no_request, the_manual_finds_and_corrects_failures,
         mistakes_change_nothing, parallel_corrections_get_their_outcomes,
         a_dump_ends_with_its_reader, closed_shards_end_a_dump_and_discard_a_late_message,
         odd_ids_and_open_erasures_are_marked, a_paused_dump_survives_the_crash_of_its_node]

if __name__ == "__main__":
    with contextlib.ExitStack() as resources:
        started = Service(resources)
        sys.exit(run_together({each.__name__: lambda case=each: case(started) for each in CASES},
                              at_once=1))
