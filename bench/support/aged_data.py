"""Writes the history for the suite `aged`, and keeps it for later runs."""

import argparse
import dataclasses
import os
import pathlib
import shutil

from support.aged_cluster import HOSTS, Ids, cluster_at
from support.increments import say
from support.servers import free_addresses

SLICES = 10  # the kinds of data are written in turn, so that each is spread over the file
LONG = Ids("accounts", "long", 0, 1)
LONG_EVENTS_PER_COMMAND = 100


@dataclasses.dataclass(frozen=True)
class Size:
    entities: int
    events: int  # of each entity
    reminders: int
    long_events: int

    @property
    def old(self) -> Ids:
        return Ids("accounts", "old", 0, self.entities)


SIZES = {"small": Size(2000, 100, 4000, 20_000), "large": Size(2000, 1000, 40_000, 200_000)}
TINY_SIZES = {"small": Size(20, 10, 20, 1000), "large": Size(20, 100, 200, 10_000)}


class AgedData:
    """The files of three hosts. They contain the hosts' addresses, so each run uses the same."""

    def __init__(self, root: pathlib.Path, size: Size) -> None:
        self.size = size
        self.folder = root / "-".join(map(str, ("aged", *dataclasses.astuple(size))))
        self.address_file = self.folder / "addresses"  # written last, so it marks complete data

    def addresses(self) -> list[str]:
        return self.address_file.read_text().split()

    def write_if_missing(self, options: argparse.Namespace) -> None:
        if self.address_file.is_file():
            return
        size, sleepers = self.size, self.size.reminders // SLICES
        say(f"aged: writing {size.entities:,} entities with {size.events:,} events each")
        shutil.rmtree(self.folder, ignore_errors=True)
        self.folder.mkdir(parents=True)
        with cluster_at(free_addresses(len(HOSTS)), options, "history") as cluster:
            cluster.start()
            for number in range(SLICES):
                cluster.append(Ids("accounts", "sleeper", number * sleepers, sleepers),
                               reminds=True, in_flight=256)
                cluster.append(LONG, size.long_events // SLICES // LONG_EVENTS_PER_COMMAND,
                               LONG_EVENTS_PER_COMMAND)
                cluster.append(size.old, size.events // SLICES)
            cluster.settle()
            cluster.kill()
            shutil.move(cluster.files, self.folder / "files")
        self.address_file.write_text("\n".join(cluster.addresses) + "\n")

    def copy_to(self, target: pathlib.Path) -> None:
        """Syncs the copy, because the first commit of a host would otherwise wait for all of it."""
        shutil.copytree(self.folder / "files", target)
        for path in filter(pathlib.Path.is_file, target.rglob("*")):
            with path.open("rb") as copy:
                os.fsync(copy.fileno())
