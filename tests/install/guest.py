#!/usr/bin/env python3
"""Runs the programs of guest/, which use casty's ordinary libraries with flags of their own.

usage: guest.py plugin HOST PLUGIN
       guest.py signals|address|thread SERVER
"""

import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from processes import Server, wait_until  # noqa: E402

TIMEOUT = 60
OPTIONS = ("ASAN_OPTIONS", "LSAN_OPTIONS", "TSAN_OPTIONS", "UBSAN_OPTIONS")
PLAIN = {name: value for name, value in os.environ.items() if name not in OPTIONS}


def run(*command, **environment):
    with tempfile.TemporaryDirectory() as folder:
        return subprocess.run(
            command,
            cwd=folder,
            capture_output=True,
            text=True,
            timeout=TIMEOUT,
            env={**PLAIN, **environment},
        )


def plugin(host, library):
    done = run(host, library)
    yield f"the host ends by itself\n{done.stderr}", done.returncode == 0 and done.stdout != ""
    for line in done.stdout.splitlines():
        yield line, line.startswith("passed: ")


def has_signal(server, mask, number):
    status = pathlib.Path(f"/proc/{server.pid}/status").read_text()
    return int(status.split(f"{mask}:")[1].split()[0], 16) >> (number - 1) & 1


def status_after(program, first, second, pause):
    """Sends `second` while a hook of the termination reads its input."""
    with Server([program, "serve"]) as server:
        process = server.process
        wait_until("the server catches SIGTERM",
                   lambda: server.has_ended() or has_signal(process, "SigCgt", signal.SIGTERM),
                   0.001)
        process.send_signal(first)
        sent_at = time.monotonic()
        process.stdout.readline()
        time.sleep(pause)
        process.send_signal(second)
        wait_until("the second signal arrives",
                   lambda: server.has_ended() or not has_signal(process, "ShdPnd", second), 0.001)
        process.communicate(b"x", timeout=TIMEOUT)
        return process.returncode, time.monotonic() - sent_at


def signals(program):
    term, interrupt = signal.SIGTERM, signal.SIGINT
    for claim, first, second, pause, status in (
        ("a second SIGTERM has no effect", term, term, 0.2, 0),
        ("SIGTERM after SIGINT has no effect", interrupt, term, 0.2, 0),
        ("SIGINT after SIGTERM ends the process", term, interrupt, 0, -interrupt),
        ("a later SIGINT ends the process", interrupt, interrupt, 0.2, -interrupt),
    ):
        yield claim, status_after(program, first, second, pause)[0] == status
    # On a busy machine, the repetition may be too late to count as one.
    status, seconds = status_after(program, interrupt, interrupt, 0)
    yield "a repeated SIGINT counts once", status == 0 or (status == -interrupt and seconds > 0.1)


def is_notice(text):
    return len(text.splitlines()) == 1 and text.startswith("casty: ") and "sanitize" in text


def address(program):
    options = {"ASAN_OPTIONS": "detect_container_overflow=0"}
    for claim, mode in (("a program", ""), ("a program that exits with living actors", "exit")):
        done = run(program, mode, **options)
        yield f"{claim} gets no report\n{done.stderr}", (done.returncode, done.stderr) == (0, "")
    yield "a true leak is reported", "LeakSanitizer" in run(program, "leak", **options).stderr
    done = run(program)
    yield "annotated containers get one line", done.returncode == 0 and is_notice(done.stderr)


def thread(program):
    done = run(program)
    yield f"a program gets a line\n{done.stderr}", done.returncode == 66 and is_notice(done.stderr)
    with tempfile.NamedTemporaryFile("w") as suppressions:
        print("race:*", file=suppressions, flush=True)
        done = run(program, TSAN_OPTIONS=f"suppressions={suppressions.name}")
    yield "a program with suppressions continues", done.returncode == 0 and is_notice(done.stderr)


def main():
    subject, *files = sys.argv[1:]
    subjects = {"plugin": plugin, "signals": signals, "address": address, "thread": thread}
    results = list(subjects[subject](*map(os.path.abspath, files)))
    failed = [claim for claim, holds in results if not holds]
    for claim in failed:
        print(f"not true: {claim}")
    print(f"{len(results) - len(failed)} passed, {len(failed)} failed")
    sys.exit(bool(failed))


main()
