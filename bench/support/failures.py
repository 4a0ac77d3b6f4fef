"""Measures how long real processes take to recover from failures.

The scenarios are tests of the suite `processes`, which check the behavior and print their times.
"""

import dataclasses
import json
import pathlib
import re
import subprocess
import sys
from typing import TypedDict


class Figure(TypedDict):
    suite: str
    name: str
    unit: str
    values: list[float]


@dataclasses.dataclass(frozen=True)
class Scenario:
    name: str
    test: str  # its name in Meson
    cases: tuple[str, ...]
    events: dict[str, str]  # the name of a figure: the text before " after 1.2 s"


LEADER = {
    "formed": "a cluster formed",
    "elected": "another member led",
    "removed": "the leader was removed",
}
REPLIED = {"replied": "all entities replied"}


def on_five_hosts(name: str, case: str, events: dict[str, str]) -> Scenario:
    return Scenario(name, "five_hosts", (case,), events)


# All but the first two need root, for network namespaces.
SCENARIOS = [
    Scenario("three_fast", "three_processes",
             ("Timeline.test_a_killed_leader_is_removed_with_the_profile_fast",), LEADER),
    Scenario("three", "three_processes", ("Timeline.test_a_killed_leader_is_removed",), LEADER),
    Scenario("silent_cut", "half_open", (), {"noticed": "noticed"}),
    on_five_hosts("killed_leader", "InMemory.test_a_killed_leader_is_replaced_and_removed",
                  {**REPLIED, "removed": "a killed leader was removed"}),
    on_five_hosts("killed_member",
                  "InMemory.test_the_entities_of_a_killed_member_continue_on_others", REPLIED),
    on_five_hosts("killed_in_hand_off",
                  "InMemory.test_a_hand_off_completes_although_the_leader_is_killed", REPLIED),
    on_five_hosts("paused_leader", "InMemory.test_a_paused_node_may_not_act_and_joins_again",
                  REPLIED),
    on_five_hosts("slow_leader", "InMemory.test_a_slow_leader_does_not_stop_the_entities_of_others",
                  {"replied": "the entities of the others replied"}),
    on_five_hosts("partition",
                  "InMemory.test_the_smaller_side_of_a_partition_stops_and_joins_again", REPLIED),
    on_five_hosts("restart", "Stored.test_all_nodes_restart", REPLIED),
]


def selected(pattern: str | None, is_tiny: bool) -> list[Scenario]:
    return [scenario for scenario in (SCENARIOS[:1] if is_tiny else SCENARIOS)
            if re.search(pattern or "", scenario.name)]


def longest_seconds(printed: str, event: str) -> float:
    """The maximum in all lines with `EVENT after 1.2 s` or `EVENT after 1.2 s and 3.4 s`."""
    found = re.findall(rf"{re.escape(event)} after ([\d.]+) s(?: and ([\d.]+) s)?", printed)
    if not found:
        raise RuntimeError(f"'{event} after' is missing in the output\n{printed}")
    return max(float(number) for numbers in found for number in numbers if number)


def measure(scenario: Scenario, command: list[str], build: pathlib.Path,
            repeat: int) -> list[Figure]:
    outputs = []
    for _ in range(repeat):
        done = subprocess.run([*command, *scenario.cases], cwd=build, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, check=False)
        if done.returncode != 0:
            raise RuntimeError(f"{scenario.name}: status {done.returncode}\n{done.stdout}")
        outputs.append(done.stdout)
    return [
        Figure(suite="failures", name=f"{scenario.name}/{figure}", unit="ns",
               values=[longest_seconds(each, event) * 1e9 for each in outputs])
        for figure, event in scenario.events.items()
    ]


def take(build: pathlib.Path, repeat: int, pattern: str | None,
         is_tiny: bool) -> tuple[list[Figure], list[str]]:
    """Runs the scenarios that match `pattern`. Returns their figures, and those that failed."""
    tests = json.loads((build / "meson-info/intro-tests.json").read_text())
    commands = {test["name"]: test["cmd"] for test in tests}
    figures: list[Figure] = []
    failed = []
    for scenario in selected(pattern, is_tiny):
        if scenario.test in commands:
            print(f"{scenario.test}: {scenario.name}", file=sys.stderr, flush=True)
            try:
                figures += measure(scenario, commands[scenario.test], build, repeat)
            except RuntimeError as problem:
                print(f"bench/run: {problem}", file=sys.stderr, flush=True)
                failed.append(scenario.name)
    return figures, failed
