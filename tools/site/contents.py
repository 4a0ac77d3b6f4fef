"""Reads the navigation of the site from docs/README.md."""

import dataclasses
from collections.abc import Iterator

from model import ROOT, url_of
from prose import PAGES, plain, resolved

CONTENTS = "docs/README.md"


@dataclasses.dataclass
class Entry:
    title: str
    url: str = ""  # a section has none
    children: list["Entry"] = dataclasses.field(default_factory=list)

    def pages(self) -> Iterator["Entry"]:
        """This entry and its descendants in reading order, as far as they are pages."""
        if self.url:
            yield self
        for child in self.children:
            yield from child.pages()


def read_contents() -> Entry:
    """Each heading of level 2 is a section, and each list item that begins with a link a page."""
    root = Entry("Contents", url_of(CONTENTS))
    tokens = PAGES.parse((ROOT / CONTENTS).read_text(encoding="utf-8"))
    depth = 0
    for at, token in enumerate(tokens):
        if token.type == "heading_open" and token.tag == "h2":
            root.children.append(Entry(plain(tokens[at + 1].children)))
        elif token.type in ("bullet_list_open", "bullet_list_close"):
            depth += token.nesting
        elif depth and token.children and token.children[0].type == "link_open":
            end = [each.type for each in token.children].index("link_close")
            path, _ = resolved(str(token.children[0].attrs["href"]), CONTENTS)
            parent = root
            for _level in range(depth):
                parent = parent.children[-1]
            parent.children.append(Entry(plain(token.children[:end]), url_of(path)))
    return root


def unlisted_pages(contents: Entry) -> Iterator[str]:
    """A problem for each page that the navigation lacks. The decisions have their own index."""
    listed = {each.url for each in contents.pages()}
    for file in sorted(ROOT.glob("docs/**/*.md")):
        path = file.relative_to(ROOT).as_posix()
        if url_of(path) not in listed and not path.startswith("docs/decisions/"):
            yield f"{path}: is not in the contents; add it to {CONTENTS}"
