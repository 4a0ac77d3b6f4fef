"""The harness of tests with real processes: commands, servers, waits, and the count of cases.

A script outside of this folder first appends it to `sys.path`, or imports a module that does so.
"""

import concurrent.futures
import os
import pathlib
import shlex
import subprocess
import threading
import time
import traceback

TIMEOUT = 120  # seconds; only ends a test that hangs


class Failure(Exception):
    pass


def check(holds, text):
    if not holds:
        raise Failure(text)


def wait_until(claim, condition, pause=0.2, timeout=TIMEOUT):
    """Returns the first true result of `condition`. An exception of it ends the wait."""
    deadline = time.monotonic() + timeout
    while not (result := condition()):
        check(time.monotonic() < deadline, f"it never happened that {claim}")
        time.sleep(pause)
    return result


def attempt(*command, folder=None, **environment):
    """The status and the output of a command."""
    done = subprocess.run(
        [*map(str, command)],
        cwd=folder,
        env={**os.environ, **environment},
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    )
    return done.returncode, done.stdout


def run(*command, folder=None, **environment):
    """The output of a command, which must succeed."""
    status, output = attempt(*command, folder=folder, **environment)
    check(status == 0, f"{shlex.join(map(str, command))}: status {status}\n{output}")
    return output


class Server:
    """A process that replies with one line to each line of its input, and ends with that input.

    In a `with`, it is killed at the end. `log` is the file for its stderr.
    """

    def __init__(self, command, log=os.devnull, **options):
        self.lock = threading.Lock()
        with pathlib.Path(log).open("w") as errors:
            self.process = subprocess.Popen(
                command, bufsize=0, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors,
                **options,
            )

    def __enter__(self):
        return self

    def __exit__(self, *failure):
        self.kill()

    def has_ended(self):
        return self.process.poll() is not None

    def ask(self, line):
        """The words of the reply, or None if the process has ended."""
        with self.lock:
            try:
                self.process.stdin.write(f"{line}\n".encode())
            except BrokenPipeError:
                return None
            reply = self.process.stdout.readline().decode()
        return reply.split() if reply.endswith("\n") else None

    def end(self):
        """Closes its input, and returns its status."""
        self.process.stdin.close()
        return self.process.wait(TIMEOUT)

    def kill(self):
        self.process.kill()
        self.process.wait()


def run_together(cases, at_once=9):
    """Runs functions, given by name, at the same time, because clusters mostly wait.

    Prints the last line of a test, and returns how many cases have failed.
    """
    check(cases, "there is no case to run")
    with concurrent.futures.ThreadPoolExecutor(at_once) as pool:
        futures = {name: pool.submit(case) for name, case in cases.items()}
    errors = {name: each.exception() for name, each in futures.items() if each.exception()}
    for name, error in errors.items():
        print(f"failed: {name}\n", *traceback.format_exception(error), sep="")
    print(f"{len(cases) - len(errors)} passed, {len(errors)} failed")
    return len(errors)
