"""Finds, archives and dumps stored data."""

import io
import tarfile

from release_build import HERE, run

RELEASES_MIN = 7


def stored(name):
    """The files or folders with this name that any release has stored. There is at least one."""
    releases = sorted(each.parent for each in HERE.glob("*/journal.sqlite"))
    if len(releases) < RELEASES_MIN:
        raise AssertionError(f"{HERE} has the data of only {len(releases)} releases")
    found = [path for each in releases for path in sorted(each.rglob(name))]
    if not found:
        raise AssertionError(f"no release has stored {name}")
    return found


def pack(folder, pattern, path):
    """Archives the names and bytes of the matching files, without their owners and times."""
    with tarfile.open(path, "w:xz") as archive:
        for file in sorted(each for each in folder.rglob(pattern) if each.is_file()):
            entry = tarfile.TarInfo(str(file.relative_to(folder)))
            entry.size = file.stat().st_size
            entry.mode = file.stat().st_mode & 0o777
            archive.addfile(entry, io.BytesIO(file.read_bytes()))


def unpack(path, folder):
    with tarfile.open(path) as archive:
        for entry in archive:
            file = folder / entry.name
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(archive.extractfile(entry).read())
            file.chmod(entry.mode)


def dump_postgres(server, path):
    text = run([server.programs / "pg_dump", "--inserts", "--no-owner", server.conninfo])
    # Lines with a backslash are commands of psql, and the tests send the text to the server.
    lines = [each for each in text.splitlines() if each and not each.startswith(("--", "\\"))]
    path.write_text("\n".join(lines) + "\n")
