"""Ends a run in good order after Ctrl-C, `kill`, or the loss of its terminal."""

import contextlib
import signal
import sys
from collections.abc import Callable
from types import FrameType

SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


class Interrupted(KeyboardInterrupt):
    """Passes through the context managers, which stop the servers and remove their files."""

    def __init__(self, number: int) -> None:
        super().__init__()
        self.number = number


def interrupt(number: int, _frame: FrameType | None) -> None:
    # A second signal would abort the cleanup. The programs that it starts inherit this setting.
    for each in SIGNALS:
        signal.signal(each, signal.SIG_IGN)
    signal.signal(signal.SIGPIPE, signal.SIG_IGN)
    with contextlib.suppress(OSError):  # the terminal may be gone
        print("\nbench/run: interrupted, cleaning up", file=sys.stderr, flush=True)
    raise Interrupted(number)


def run_interruptibly(main: Callable[[], int]) -> int:
    """Returns the status of `main`, or 128 plus the number of the signal, as a shell does."""
    for each in SIGNALS:
        if signal.getsignal(each) != signal.SIG_IGN:  # as under nohup
            signal.signal(each, interrupt)
    try:
        return main()
    except Interrupted as interrupted:
        return 128 + interrupted.number
