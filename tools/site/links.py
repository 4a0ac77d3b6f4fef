"""Checks the links of a built site."""

import html.parser
import pathlib
import posixpath
import urllib.parse
from collections.abc import Iterable, Iterator


class Document(html.parser.HTMLParser):
    """The anchors of a page, its links, and the files that a browser loads with it."""

    def __init__(self, file: pathlib.Path) -> None:
        super().__init__()
        self.anchors: set[str] = set()
        self.links: set[str] = set()
        self.resources: set[str] = set()
        if file.suffix == ".html":
            self.feed(file.read_text("utf-8"))

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        for name, value in attrs:
            if name == "id":
                self.anchors.add(value or "")
            elif name in ("href", "src"):
                (self.links if tag == "a" else self.resources).add(value or "")


def broken_links(site: pathlib.Path, search_results: Iterable[str]) -> Iterator[str]:
    """A problem for each link without a target, and for each resource outside of the site.

    Links to other sites are not followed, so the check needs no network.
    """
    files = sorted(each for each in site.rglob("*") if each.is_file())
    documents = {each.relative_to(site).as_posix(): Document(each) for each in files}
    documents["search-index.js"].links.update(search_results)
    for name, document in documents.items():
        for target in sorted(document.links | document.resources):
            scheme, host, path, _, anchor = urllib.parse.urlsplit(target)
            if scheme or host:
                if target in document.resources:
                    yield f"{name}: loads '{target}', but the site must work without a network"
                continue
            path = posixpath.join(posixpath.dirname(name), urllib.parse.unquote(path))
            found = documents.get(posixpath.normpath(path)) if target[:1] != "#" else document
            if found is None:
                yield f"{name}: links to '{target}', which does not exist"
            elif anchor and urllib.parse.unquote(anchor) not in found.anchors:
                yield f"{name}: links to '{target}', but the page has no such anchor"
