#!/usr/bin/env python3
"""Follows the chapters of docs/tutorial in an empty folder, and compares all outputs.

usage: unshare --net tutorial.py

casty must be installed. The network namespace keeps the fixed ports of the pages free.

A block `cpp` writes a file, a block `diff` changes one, and each <URL> is fetched. In `console`:

  $ COMMAND     runs to its end. Its comment may be `# fails` or `# repeat until you see`.
  [N]$ COMMAND  starts a program in terminal N.
  [N]> TEXT     is a line of input for that program, Ctrl-C or Ctrl-D.
"""

import os
import pathlib
import re
import select
import shlex
import signal
import subprocess
import tempfile
import time
import urllib.request

CHAPTERS = pathlib.Path(__file__).resolve().parents[2] / "docs/tutorial"
TIMEOUT_SECONDS = 120
BLOCK = re.compile(r"^```(\w*)\n(.*?)^```|<(http://127\.0\.0\.1:\S+)>", re.MULTILINE | re.DOTALL)
PROMPT = re.compile(r"^(?:\[(\d)\])?([$>]) (.*)\n", re.MULTILINE)
# Which node has which part, for how long it has run, and the times of events differ between runs.
VARYING = re.compile(r"(?<=:2552)[123]|(?<=up for )\d+ (?:s|min)|\d{4}-\d\d-\d\dT[\d:]{8}Z")
NODE_NUMBER = re.compile(r"(^\[|node[ -])([123])\b", re.MULTILINE)


def matches(expected, output):
    """`...` is any text within a line. Alone in its line, it is any number of lines."""
    pattern = "".join(
        r"(?:.*\n)*" if line == "...\n" else ".*".join(map(re.escape, line.split("...")))
        for line in VARYING.sub("N", expected).splitlines(keepends=True)
    )
    return re.fullmatch(pattern, VARYING.sub("N", output)) is not None


def write_file(block):
    name = block.splitlines()[0].removeprefix("// examples/getting_started/")
    pathlib.Path(name).write_text(block)


def change_file(block):
    head, *lines = block.splitlines()
    file = pathlib.Path(head.removeprefix("--- "))
    old = "".join(f"{line[1:]}\n" for line in lines if not line.startswith("+"))
    new = "".join(f"{line[1:]}\n" for line in lines if not line.startswith("-"))
    assert file.read_text().count(old) == 1, f"{file} must contain once:\n{old}"
    file.write_text(file.read_text().replace(old, new))


def run(command, expected):
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while True:
        done = subprocess.run(
            ["bash", "-c", command],
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=TIMEOUT_SECONDS,
        )
        if done.returncode == int(command.endswith("# fails")) and matches(expected, done.stdout):
            return done.stdout
        repeats = command.endswith("# repeat until you see") and time.monotonic() < deadline
        assert repeats, f"expected:\n{expected}got status {done.returncode}, and:\n{done.stdout}"
        time.sleep(0.2)  # limits the rate of the polls


class Reader:
    def __init__(self):
        self.terminals = {}
        self.swapped = {}  # chapter 6 lets the reader swap node 1 with the owner of the room

    def follow(self, chapter):
        self.swapped = {}
        for kind, block, url in BLOCK.findall(chapter.read_text()):
            if url:
                opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
                assert opener.open(url, timeout=TIMEOUT_SECONDS).read(), f"{url} is empty"
            else:
                {"cpp": write_file, "diff": change_file, "console": self.run_block}[kind](block)

    def run_block(self, block):
        block = NODE_NUMBER.sub(lambda each: each[1] + self.swapped.get(each[2], each[2]), block)
        head, *parts = PROMPT.split(block)
        assert not head, f"output without a command:\n{head}"
        for at in range(0, len(parts), 4):
            terminal, prompt, text, expected = parts[at : at + 4]
            print(f"{terminal or ''}{prompt} {text}", flush=True)
            if terminal:
                self.enter(terminal, prompt, text)
                self.expect(terminal, expected)
            elif owner := re.search(r"^owner .*(\d)$", run(text, expected), re.MULTILINE):
                self.swapped = {"1": owner[1], owner[1]: "1"}

    def enter(self, terminal, prompt, text):
        program = self.terminals.get(terminal)
        if prompt == "$":
            has_stopped = not program or program.stdin.closed  # by Ctrl-C or Ctrl-D
            assert has_stopped or program.wait(TIMEOUT_SECONDS) == -9, "the node was not killed"
            self.terminals[terminal] = subprocess.Popen(
                shlex.split(text), stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0
            )
        elif text in ("Ctrl-C", "Ctrl-D"):
            if text == "Ctrl-C":
                program.send_signal(signal.SIGINT)
            rest, _ = program.communicate(timeout=TIMEOUT_SECONDS)
            assert program.returncode == 0 and not rest, f"status {program.returncode}: {rest}"
        else:
            program.stdin.write(f"{text}\n".encode())

    def expect(self, terminal, expected):
        output = self.terminals[terminal].stdout
        for line in expected.splitlines(keepends=True):
            assert select.select([output], [], [], TIMEOUT_SECONDS)[0], f"no output for {line!r}"
            printed = output.readline().decode()
            assert printed == line, f"expected {line!r}, got {printed!r}"


def main():
    chapters = sorted(CHAPTERS.glob("*.md"), key=lambda each: int(each.name.split("-")[0]))
    assert chapters, f"{CHAPTERS} has no chapters"
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    for name in [each for each in os.environ if each.startswith("CASTY_")]:
        del os.environ[name]
    reader = Reader()
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        # With its own folder for sockets, the program casty finds only the nodes of this test.
        os.environ.update(XDG_RUNTIME_DIR=folder, LC_ALL="C")
        try:
            for chapter in chapters:
                print(chapter.name, flush=True)
                reader.follow(chapter)
        finally:
            for program in reader.terminals.values():
                program.kill()
                program.wait()
    print(f"{len(chapters)} passed, 0 failed")


if __name__ == "__main__":
    main()
