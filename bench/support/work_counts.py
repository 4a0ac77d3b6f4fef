"""Separates the work in a profile of callgrind from the waiting.

The number of spins and polls of a waiting thread depends on the machine, so the functions that wait
do not count. But they also run the network's event loop, whose handlers read, decode and write
messages. These handlers count.
"""

import re
from collections.abc import Iterable

from support.callgrind import Profile

WAITS = re.compile(r"casty::detail::worker::(wait_for_work|poll_io)\("
                   r"|casty::detail::default_platform::interrupt_turns\("
                   r"|casty::net::event_loop::(run|run_some|wait|poll)[(<]")
HANDLERS = re.compile(r"asio::.*::do_complete\(|casty::net::event_loop::(run_calls|prepare_poll)\(")
# By the name of a count: the functions of the C library whose calls it counts.
CALLS = {
    # `aligned_alloc` calls `malloc` for the usual alignments, so it would count twice.
    "allocations": re.compile(r"(malloc|calloc|realloc)(@|$)"),
    "io_calls": re.compile(r"(send|recv|sendmsg|recvmsg|pread|pwrite|fsync|fdatasync)(64)?(@|$)"),
}


def reachable(starts: set[str], edges: Iterable[tuple[str, str]]) -> set[str]:
    successors: dict[str, set[str]] = {}
    for source, target in edges:
        successors.setdefault(source, set()).add(target)
    found, unvisited = set(starts), list(starts)
    while unvisited:
        added = successors.get(unvisited.pop(), set()) - found
        found |= added
        unvisited += added
    return found


def work_of(profile: Profile) -> dict[str, int]:
    """The instructions, allocations and I/O calls of all threads, without the waiting."""
    functions = set(profile.instructions) | set(profile.calls)
    waits = set(filter(WAITS.search, functions))
    handlers = set(filter(HANDLERS.search, functions))
    edges = [(caller, callee) for caller, callee in profile.inclusive if caller not in handlers]
    # Which functions lie between a wait and a handler depends on what the compiler has inlined.
    between = reachable(waits, edges) & reachable(handlers, ((to, of) for of, to in edges))
    waiting = waits | (between - handlers)

    instructions = profile.instructions.total()
    instructions -= sum(profile.instructions[each] for each in waiting)
    instructions -= sum(count for (caller, callee), count in profile.inclusive.items()
                        if caller in waiting and callee not in waiting and callee not in handlers)
    calls = {name: sum(count for callee, count in profile.calls.items() if counted.match(callee))
             for name, counted in CALLS.items()}
    return {"instructions": instructions, **calls}
