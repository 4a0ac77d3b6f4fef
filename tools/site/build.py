"""Builds the site from the Markdown pages and the public headers, and checks its links.

usage: build.py FOLDER

Replaces FOLDER. The site contains README.md, the API reference, and each file of the repository
that their links reach. tools/docs installs the dependencies, and runs this script.
"""

import html
import json
import pathlib
import re
import shutil
import sys
from collections.abc import Iterator

from contents import CONTENTS, Entry, read_contents, unlisted_pages
from layout import whole_page
from links import broken_links
from model import IMAGES, ROOT, Page, Passage, link_to, url_of
from prose import Renderer, highlighted
from reference import Reference

ASSETS = ("icon.svg", "site.css", "site.js")
REFERENCE_URL = url_of("docs/api.md")
METRICS_URL = url_of("docs/metrics.md")
DECISIONS_URL = url_of("docs/decisions/README.md")

# A search prefers the guide. The first matching prefix of a page's URL gives its weight.
SEARCH_WEIGHTS = (
    ("api/", 0.9),
    ("docs/decisions/", 0.3),
    ("docs/internals/", 0.5),
    (url_of(CONTENTS), 0.3),
    ("docs/", 1.0),
    ("CHANGELOG", 0.3),
    ("", 0.6),
)


def folder_page(path: str, renderer: Renderer) -> Page:
    page = Page(url_of(path), path)
    items = ""
    for file in sorted((ROOT / path).iterdir()):
        if not file.name.startswith((".", "__")):
            renderer.linked_paths.add(f"{path}/{file.name}")
            link = link_to(url_of(f"{path}/{file.name}"), page.url, html.escape(file.name))
            items += f"<li>{link}</li>"
    page.body = f"<h1>{html.escape(path)}</h1><ul>{items}</ul>"
    return page


def source_page(path: str) -> Page:
    """A file of code, with an anchor for each line."""
    text = (ROOT / path).read_text("utf-8", errors="replace")
    lines = highlighted(text, pathlib.PurePath(path).name).rstrip("\n").split("\n")
    code = "".join(f'<span id="L{at}">{line}\n</span>' for at, line in enumerate(lines, start=1))
    page = Page(url_of(path), path)
    page.body = f'<h1>{html.escape(path)}</h1><pre class="code lines"><code>{code}</code></pre>'
    if path.startswith("docs/"):
        keys = re.findall(r"^#?(\w+) =", text, re.MULTILINE)
        page.passages.append(Passage(path, page.url, text, keys))
    return page


def linked_pages(renderer: Renderer, site: pathlib.Path) -> Iterator[Page]:
    """Follows all links, and copies the images. `broken_links` later reports missing files."""
    done: set[str] = set()
    while waiting := sorted(renderer.linked_paths - done):
        done.update(waiting)
        for path in waiting:
            file = ROOT / path
            if path.startswith(("..", "/")) or not file.exists():
                continue
            if (file / "README.md").is_file():
                renderer.linked_paths.add((file / "README.md").relative_to(ROOT).as_posix())
            elif file.is_dir():
                yield folder_page(path, renderer)
            elif path.endswith(IMAGES):
                write(site / path, file.read_bytes())
            elif path.endswith(".md"):
                yield renderer.page(path, file.read_text("utf-8"))
            else:
                yield source_page(path)


def search_index(pages: list[Page], titles: dict[str, str]) -> str:
    """A script, because a page that is opened as a file cannot fetch JSON."""
    rows = []
    for page in pages:
        weight = next(value for prefix, value in SEARCH_WEIGHTS if page.url.startswith(prefix))
        title = titles.get(page.url, page.title)
        for each in page.passages:
            text = " ".join(each.text.split())
            terms = set(each.terms)
            if page.url == METRICS_URL:  # which lists the names without their prefix
                terms |= {f"casty_{term}" for term in terms}
            rows.append([each.url, each.title, title, weight, sorted(terms), text])
    return f"window.searchIndex = {json.dumps(rows, separators=(',', ':'))};\n"


def write(file: pathlib.Path, content: bytes) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_bytes(content)


def build(site: pathlib.Path) -> list[str]:
    """Returns the problems."""
    contents = read_contents()
    titles = {each.url: each.title for each in contents.pages()}
    reference = Reference(titles)
    for entry in list(contents.pages()):
        if entry.url == REFERENCE_URL:
            entry.children += [Entry(each.title, each.url) for each in reference.groups]

    shutil.rmtree(site, ignore_errors=True)
    reference.renderer.linked_paths |= {"README.md", CONTENTS}
    pages = [*reference.pages(), *linked_pages(reference.renderer, site)]
    version = re.findall(r"^  version: '(.*)',$", (ROOT / "meson.build").read_text("utf-8"), re.M)
    for page in pages:
        if page.url == REFERENCE_URL:
            page.body = page.body.replace("<!-- groups -->", reference.overview(page.url))
        elif page.url.startswith("docs/decisions/"):
            page.parent = DECISIONS_URL
        write(site / page.url, whole_page(page, contents, version[0]).encode())
    for name in ASSETS:
        shutil.copy(pathlib.Path(__file__).parent / name, site)
    write(site / "search-index.js", search_index(pages, titles).encode())

    results = (each.url for page in pages for each in page.passages)
    return [*unlisted_pages(contents), *reference.problems(), *broken_links(site, results)]


def main(arguments: list[str]) -> int:
    if len(arguments) != 1 or arguments[0].startswith("-"):
        print(__doc__, file=sys.stderr)
        return 2
    site = pathlib.Path(arguments[0])
    if site.exists() and (ROOT / "build").resolve() not in site.resolve().parents:
        print(f"build.py: '{site}' exists, and is not in build/; remove it first", file=sys.stderr)
        return 2
    problems = build(site)
    for each in problems:
        print(each, file=sys.stderr)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
