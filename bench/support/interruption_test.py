"""Checks that an interrupted run leaves neither processes nor files."""

import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import unittest

BENCH = pathlib.Path(__file__).resolve().parents[1]
RUN_WITH_SERVER = """
import pathlib, sys
from support import interruption, servers

def main():
    with servers.servers_in(pathlib.Path(sys.argv[1])) as started:
        try:
            print(started.start("server", "sleep", "60").popen.pid, flush=True)
            sys.stdin.readline()
        finally:
            print("stopping", flush=True)
            sys.stdin.readline()
            print("stopped", flush=True)

sys.exit(interruption.run_interruptibly(main))
"""


class Interruption(unittest.TestCase):
    def check_cleanup(self, number: int) -> None:
        with tempfile.TemporaryDirectory() as scratch, subprocess.Popen(
                [sys.executable, "-B", "-c", RUN_WITH_SERVER, scratch], cwd=BENCH, text=True,
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                preexec_fn=lambda: signal.signal(number, signal.SIG_DFL)) as run:
            assert run.stdout
            server = int(run.stdout.readline())
            run.send_signal(number)
            self.assertEqual(run.stdout.readline(), "stopping\n")
            run.send_signal(number)
            output, errors = run.communicate("\n", timeout=30)

            self.assertEqual(output, "stopped\n")
            self.assertEqual(errors.strip(), "bench/run: interrupted, cleaning up")
            self.assertEqual(run.returncode, 128 + number)
            self.assertEqual(os.listdir(scratch), [])
            self.assertRaises(ProcessLookupError, os.kill, server, 0)

    def test_a_signal_stops_the_servers_and_a_second_one_does_not_prevent_that(self) -> None:
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            with self.subTest(number.name):
                self.check_cleanup(number)


if __name__ == "__main__":
    unittest.main()
