"""The pages of the site, and their paths.

The site mirrors the repository: docs/actors.md becomes docs/actors.html. A URL in these modules
is relative to the root of the site, until `relative` adapts it to the page that contains it.
"""

import dataclasses
import html
import pathlib
import posixpath
import re
from typing import NamedTuple

ROOT = pathlib.Path(__file__).resolve().parents[2]
IMAGES = (".png", ".svg", ".jpg")


class Link(NamedTuple):
    title: str
    url: str


@dataclasses.dataclass
class Passage:
    """One result of the search: a section of a page, or a declaration."""

    title: str
    url: str
    text: str = ""
    terms: list[str] = dataclasses.field(default_factory=list)  # what the passage defines


@dataclasses.dataclass
class Page:
    url: str
    title: str
    body: str = ""
    outline: list[Link] = dataclasses.field(default_factory=list)
    passages: list[Passage] = dataclasses.field(default_factory=list)
    parent: str = ""  # the entry of the navigation, for a page that has none of its own


def url_of(path: str) -> str:
    """The URL of a file or folder of the repository."""
    if (ROOT / path).is_dir():
        return posixpath.normpath(f"{path}/index.html")
    if posixpath.basename(path) == "README.md":
        return posixpath.join(posixpath.dirname(path), "index.html")
    return path if path.endswith(IMAGES) else path.removesuffix(".md") + ".html"


def relative(url: str, page_url: str) -> str:
    path, mark, anchor = url.partition("#")
    return posixpath.relpath(path, posixpath.dirname(page_url) or ".") + mark + anchor


def link_to(url: str, page_url: str, content: str, attributes: str = "") -> str:
    """A link around `content`, which is HTML."""
    return f'<a href="{html.escape(relative(url, page_url))}"{attributes}>{content}</a>'


def anchor_of(heading: str) -> str:
    """The anchor that GitHub gives to a heading, so that one link works in both places."""
    return re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-")


def unused_anchor(wanted: str, used: set[str]) -> str:
    """Numbers a repeated anchor, and adds the result to `used`."""
    anchor, count = wanted, 0
    while anchor in used:
        count += 1
        anchor = f"{wanted}-{count}"
    used.add(anchor)
    return anchor


def breakable(name: str) -> str:
    """A name or path as HTML, with a possible line break after each of its parts."""
    return re.sub("(::|/|_)", r"\1<wbr>", html.escape(name))


def heading(level: int, anchor: str, content: str) -> str:
    anchor = html.escape(anchor)
    mark = f'<a class="anchor" href="#{anchor}" aria-label="Link to this section"></a>'
    return f'<h{level} id="{anchor}">{content}{mark}</h{level}>\n'
