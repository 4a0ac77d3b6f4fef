"""Puts the header, the navigation and the outline around the body of a page."""

import html
import pathlib
import string

from contents import Entry
from model import Page, breakable, link_to, relative

TEMPLATE = string.Template((pathlib.Path(__file__).parent / "page.html").read_text("utf-8"))


def contains(entry: Entry, url: str) -> bool:
    return any(each.url == url for each in entry.pages())


def entries(parent: Entry, page: Page) -> str:
    """The children of `parent` as a list. Only the branch with the page shows further levels."""
    current = page.parent or page.url
    items = ""
    for entry in parent.children:
        mark = ' aria-current="page"' if entry.url == current else ""
        nested = entries(entry, page) if entry.children and contains(entry, current) else ""
        items += f"<li>{link_to(entry.url, page.url, html.escape(entry.title), mark)}{nested}</li>"
    return f"<ul>{items}</ul>"


def navigation(contents: Entry, page: Page) -> str:
    current = page.parent or page.url
    sections = [each for each in contents.children if contains(each, current)]
    opened = (sections or contents.children)[0]
    return "".join(
        f"<details{' open' if each is opened else ''}><summary>{html.escape(each.title)}</summary>"
        f"{entries(each, page)}</details>"
        for each in contents.children
    )


def outline(page: Page) -> str:
    if len(page.outline) < 2:
        return ""
    items = "".join(
        f'<li><a href="{html.escape(url)}">{breakable(title)}</a></li>'
        for title, url in page.outline
    )
    return f"<b>On this page</b><ul>{items}</ul>"


def neighbors(contents: Entry, page: Page) -> str:
    """Links to the previous and the next page of the contents."""
    pages = list(contents.pages())
    links = ""
    for earlier, later in zip(pages, pages[1:]):
        if later.url == page.url:
            links += link_to(earlier.url, page.url, html.escape(earlier.title), ' rel="prev"')
        elif earlier.url == page.url:
            links += link_to(later.url, page.url, html.escape(later.title), ' rel="next"')
    return links


def whole_page(page: Page, contents: Entry, version: str) -> str:
    return TEMPLATE.substitute(
        title=html.escape(page.title if page.title == "casty" else f"{page.title} · casty"),
        root=relative("index.html", page.url).removesuffix("index.html"),
        version=version,
        navigation=navigation(contents, page),
        body=page.body,
        outline=outline(page),
        neighbors=neighbors(contents, page),
    )
