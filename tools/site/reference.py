"""Builds the API reference: a page for each header, and one for each group of docs/api.toml."""

import collections
import dataclasses
import fnmatch
import html
import itertools
import re
import tomllib
from collections.abc import Iterable, Iterator

from declarations import Declaration, Headers
from model import (
    ROOT,
    Link,
    Page,
    Passage,
    anchor_of,
    breakable,
    heading,
    link_to,
    unused_anchor,
    url_of,
)
from prose import Renderer, code_block

GROUPS = "docs/api.toml"
TAGS = {
    "tparam": "Template parameter",
    "param": "Parameter",
    "return": "Returns",
    "returns": "Returns",
    "throws": "Throws",
    "errors": "Errors",
    "cost": "Cost",
    "thread": "Threads",
    "source": "Source",
    "warning": "Warning",
    "message": "Message",
}
TAG = re.compile(rf"^@({'|'.join(TAGS)})\b *", re.MULTILINE)


@dataclasses.dataclass
class Group:
    title: str
    summary: str
    guide: list[str]
    headers: list[str]  # patterns

    @property
    def url(self) -> str:
        return f"api/{anchor_of(self.title)}.html"


DIAGNOSTICS = Group(
    "Compile errors", "The names in casty's compile errors and warnings.", ["protocols.md"], []
)


def header_url(header: str) -> str:
    return f"api/{header.removesuffix('.hpp')}.html"


def short_name(declaration: Declaration) -> str:
    return declaration.name.removeprefix("casty::")


def last_name(declaration: Declaration) -> str:
    """The name without its scopes. A specialization keeps its arguments."""
    name, mark, arguments = declaration.name.partition("<")
    if ">::" in arguments:
        return arguments.rpartition(">::")[2]
    return name.rpartition("::")[2] + mark + arguments


def overloads(declarations: Iterable[Declaration]) -> list[list[Declaration]]:
    """Groups the declarations that have the same name. They share a heading."""
    by_name = collections.defaultdict(list)
    for each in declarations:
        by_name[each.name].append(each)
    return list(by_name.values())


class Reference:
    def __init__(self, titles: dict[str, str]) -> None:
        """`titles` has the title of each page of the guide, by its URL."""
        self.titles = titles
        settings = tomllib.loads((ROOT / GROUPS).read_text("utf-8"))
        self.groups = [*(Group(**each) for each in settings["group"]), DIAGNOSTICS]
        headers = Headers()
        self.comments = dict(sorted(headers.comments().items()))
        self.by_page: dict[str, list[Declaration]] = collections.defaultdict(list)
        for each in headers.declarations():
            url = DIAGNOSTICS.url if each.is_diagnostic else header_url(each.header)
            self.by_page[url].append(each)
        self.urls: dict[str, str] = {}
        for url, declarations in self.by_page.items():
            anchors: set[str] = set()
            for each in itertools.chain(*(top.walk() for top in declarations)):
                wanted = re.sub(r"[^\w.~]+", "-", short_name(each).replace("::", "."))
                if not self.urls.get(each.name, "").startswith(f"{url}#"):
                    self.urls[each.name] = f"{url}#{unused_anchor(wanted, anchors)}"
                each.url = self.urls[each.name]
        self.renderer = Renderer(self.linkable_names())

    def linkable_names(self) -> dict[str, str]:
        """The URL for each spelling that can mean only one declaration or header.

        A single word such as `timeout` is not linked, because it often means something else.
        """
        meanings = collections.defaultdict(set)
        for name, url in self.urls.items():
            parts = name.split("::")
            if len(parts) > 2 and parts[-1] == parts[-2]:
                continue  # a constructor
            # Some faults of the simulation have the same names as findings of the observer.
            needs_scope = "fault_kind" in parts[:-1]
            for start in range(len(parts) - needs_scope):
                meanings["::".join(parts[start:])].add(url)
        names = {
            spelling: urls.pop()
            for spelling, urls in meanings.items()
            if len(urls) == 1 and re.search("::|_", spelling)
        }
        return names | {header: header_url(header) for header in self.comments}

    def group_of(self, header: str) -> Group | None:
        matches = [
            (len(pattern), group)
            for group in self.groups
            for pattern in group.headers
            if fnmatch.fnmatchcase(header.removeprefix("casty/"), pattern)
        ]
        return max(matches, key=lambda each: each[0])[1] if matches else None

    def problems(self) -> Iterator[str]:
        for header in self.comments:
            if self.group_of(header) is None:
                yield f"include/{header}: is in no group of the API reference; add it to {GROUPS}"

    def overview(self, page_url: str) -> str:
        """The list of all groups, for the first page of the reference."""
        cards = (
            link_to(each.url, page_url, f"<b>{each.title}</b>{html.escape(each.summary)}")
            for each in self.groups
        )
        return f'<div class="cards">{"".join(cards)}</div>\n'

    def pages(self) -> Iterator[Page]:
        for group in self.groups:
            headers = [each for each in self.comments if self.group_of(each) is group]
            yield self.group_page(group, headers)
            yield from (self.header_page(group, each) for each in headers)

    def group_page(self, group: Group, headers: list[str]) -> Page:
        page = Page(group.url, group.title)
        page.passages.append(Passage(group.title, page.url, group.summary))
        page.body = f"<h1>{group.title}</h1><p>{html.escape(group.summary)}</p>"
        page.body += f'<p class="facts">{self.guide_links(group, page.url)}</p>'
        for header in headers:
            url, anchor = header_url(header), re.sub(r"\W", "-", header)
            names = (
                link_to(first.url, page.url, f"<code>{html.escape(short_name(first))}</code>")
                for first, *_ in overloads(self.by_page[url])
                if "<" not in first.name
            )
            page.outline.append(Link(header.removeprefix("casty/"), f"#{anchor}"))
            page.body += (
                f'<section class="header" id="{anchor}">'
                f"<h2>{link_to(url, page.url, breakable(header))}</h2>"
                + self.renderer.comment(self.comments[header].partition("\n\n")[0], page.url)
                + f'<p class="names">{" ".join(names)}</p></section>'
            )
        self.add_declarations(page, sorted(self.by_page[page.url], key=short_name))
        return page

    def header_page(self, group: Group, header: str) -> Page:
        page = Page(header_url(header), header, parent=group.url)
        page.passages.append(Passage(header, page.url, self.comments[header].replace("`", "")))
        page.body = f"<h1>{breakable(header)}</h1>{self.comment(self.comments[header], page.url)}"
        source = self.source_link(header, "", page.url, "Source of the header")
        page.body += f'<p class="facts">{self.guide_links(group, page.url)} · {source}</p>'
        self.add_declarations(page, self.by_page[page.url])
        return page

    def guide_links(self, group: Group, page_url: str) -> str:
        urls = (url_of(f"docs/{each}") for each in group.guide)
        return "Guide: " + ", ".join(link_to(e, page_url, self.titles.get(e, e)) for e in urls)

    def source_link(self, header: str, anchor: str, page_url: str, text: str) -> str:
        self.renderer.linked_paths.add(f"include/{header}")
        return link_to(url_of(f"include/{header}") + anchor, page_url, text, ' class="source"')

    def add_declarations(self, page: Page, declarations: list[Declaration]) -> None:
        for same_name in overloads(declarations):
            page.outline.append(Link(short_name(same_name[0]), f"#{anchor_in(same_name[0])}"))
            page.body += self.section(same_name, page, 2)

    def section(self, same_name: list[Declaration], page: Page, level: int) -> str:
        first = same_name[0]
        text = " ".join(each.comment for each in same_name).replace("`", "")
        page.passages.append(Passage(first.name, first.url, TAG.sub("", text), [last_name(first)]))
        title = breakable(short_name(first) if level == 2 else last_name(first))
        body = self.source_link(first.header, f"#L{first.line}", page.url, "source")
        body += heading(level, anchor_in(first), title)
        for each in same_name:
            if each.kind != "enumerator":
                body += code_block(each.signature, "cpp", "signature")
            bases = [f"`{base}`" for base in each.bases]
            inherited = f"Inherits the members of {', '.join(bases)}.\n\n" if bases else ""
            body += self.comment(inherited + each.comment, page.url)
        members = overloads(member for each in same_name for member in each.members)
        if len(members) > 6 and first.kind != "enum":
            links = (
                link_to(each.url, page.url, f"<code>{html.escape(last_name(each))}</code>")
                for each, *_ in members
            )
            body += f'<p class="names">{" ".join(links)}</p>'
        body += "".join(self.section(each, page, min(level + 1, 4)) for each in members)
        return f'<section class="declaration {first.kind}">{body}</section>\n'

    def comment(self, text: str, page_url: str) -> str:
        """Renders the prose of a comment, and then its tags as a list of definitions."""
        prose, *tags = TAG.split(text)
        rows = ""
        for tag, content in zip(tags[::2], tags[1::2]):
            content, _, further_prose = content.partition("\n\n")
            prose += f"\n\n{further_prose}"
            content = re.sub(r"\n +", "\n", content)
            if tag in ("param", "tparam"):
                content = re.sub(r"^(\w+) *", r"**\1**: ", content)
            rows += f"<dt>{TAGS[tag]}</dt><dd>{self.renderer.comment(content, page_url)}</dd>"
        return self.renderer.comment(prose, page_url) + (f"<dl>{rows}</dl>" if rows else "")


def anchor_in(declaration: Declaration) -> str:
    return declaration.url.partition("#")[2]
