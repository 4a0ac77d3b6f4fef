"""Renders Markdown and code as HTML."""

# The linters run without these libraries.
# mypy: disable-error-code="import"

import html
import posixpath
import re
import urllib.parse
from collections.abc import Iterator

import pygments
from markdown_it import MarkdownIt
from markdown_it.token import Token
from pygments.formatters import HtmlFormatter
from pygments.lexers import get_lexer_by_name, get_lexer_for_filename
from pygments.util import ClassNotFound

from model import Link, Page, Passage, anchor_of, heading, link_to, relative, unused_anchor, url_of

PAGES = MarkdownIt("commonmark").enable("table")
COMMENTS = MarkdownIt("commonmark", {"html": False})  # `<Reply>` is not a tag there
PATH_OF_PAGE = re.compile(r"(?<![\w/`\[])(?<!\]\()`?(docs/[\w/-]+\.(?:md|toml)(?:#[\w-]+)?)`?")


def highlighted(code: str, language: str) -> str:
    """`language` is the name of a language or of a file. The result has the lines of `code`."""
    for find in (get_lexer_by_name, get_lexer_for_filename):
        try:
            lexer = find(language, stripnl=False)
        except ClassNotFound:
            continue
        return str(pygments.highlight(code, lexer, HtmlFormatter(nowrap=True)))
    return html.escape(code)


def code_block(code: str, language: str, style: str = "code") -> str:
    return f'<pre class="{style}"><code>{highlighted(code, language).rstrip()}</code></pre>\n'


def plain(tokens: list[Token] | None) -> str:
    """The text of inline tokens, without markup."""
    pieces = (
        each.content if each.type in ("text", "code_inline") else " "
        for each in tokens or []
        if each.nesting == 0
    )
    return "".join(pieces).strip()


def resolved(target: str, source: str) -> tuple[str, str]:
    """The path in the repository and the anchor, with its `#`, of a link in the file `source`."""
    path, mark, anchor = urllib.parse.unquote(target).partition("#")
    path = posixpath.normpath(posixpath.join(posixpath.dirname(source), path)) if path else source
    return path, mark + anchor


def replace(token: Token, markup: str) -> None:
    token.type, token.content, token.children = "html_inline", markup, None


def passages_of(tokens: list[Token], url: str) -> Iterator[Passage]:
    """One passage for each section. Its terms are bold text, and the heads of rows and columns."""
    passage = Passage("", url)
    for at, token in enumerate(tokens):
        if token.type == "fence":
            passage.text += token.content
        if token.type != "inline":
            continue
        opener, children = tokens[at - 1], token.children or []
        if opener.type == "heading_open":
            if passage.title:
                yield passage
            anchor = "" if opener.tag == "h1" else f"#{opener.attrs['id']}"
            passage = Passage(plain(children), url + anchor)
            continue
        is_cell = opener.tag in ("td", "th")
        passage.text += plain(children) + (" · " if is_cell else " ")
        if opener.tag == "th" or (is_cell and tokens[at - 2].type == "tr_open"):
            passage.terms += plain(children).split(", ")
        pairs = zip(children, children[1:])
        passage.terms += [text.content for mark, text in pairs if mark.type == "strong_open"]
    yield passage


def label_cells(tokens: list[Token]) -> None:
    """Gives each cell the name of its column, which a narrow screen shows in place of the head."""
    labels: list[str] = []
    column = 0
    for at, token in enumerate(tokens):
        if token.type == "table_open":
            labels = []
        elif token.type == "tr_open":
            column = 0
        elif token.type == "th_open":
            labels.append(plain(tokens[at + 1].children))
        elif token.type == "td_open":
            token.attrs["data-label"] = labels[column]
            column += 1


class Renderer:
    """Renders pages and comments, and links the public names in them to the API reference."""

    def __init__(self, urls_of_names: dict[str, str]) -> None:
        self.urls_of_names = urls_of_names
        self.linked_paths: set[str] = set()  # of the repository; the site must contain them

    def page(self, path: str, text: str) -> Page:
        tokens = PAGES.parse(text)
        page = Page(url_of(path), path)
        anchors: set[str] = set()
        for token, content in zip(tokens, tokens[1:]):
            if token.type == "heading_open":
                title = plain(content.children)
                token.attrs["id"] = anchor = unused_anchor(anchor_of(title), anchors)
                if token.tag == "h1":
                    page.title = title
                elif token.tag == "h2":
                    page.outline.append(Link(title, f"#{anchor}"))
        page.passages = list(passages_of(tokens, page.url))
        label_cells(tokens)
        body = self.render(tokens, path, page.url)
        body = body.replace("<table>", '<div class="table"><table>')
        page.body = re.sub(
            r'<h(\d) id="([^"]*)">(.*?)</h\1>\n',
            lambda found: heading(int(found[1]), found[2], found[3]),
            body.replace("</table>", "</table></div>"),
        )
        return page

    def comment(self, text: str, page_url: str) -> str:
        """Renders the comment of a declaration. A path such as docs/http.md becomes a link."""
        return self.render(COMMENTS.parse(PATH_OF_PAGE.sub(r"[\1](\1)", text)), "", page_url)

    def render(self, tokens: list[Token], source: str, page_url: str) -> str:
        for at, token in enumerate(tokens):
            if token.type in ("fence", "code_block"):
                language = token.info.strip() if token.type == "fence" else "cpp"
                replace(token, code_block(token.content, language))
            elif token.type == "inline":
                self.adapt_links(token.children or [], source, page_url)
                if tokens[at - 1].type != "heading_open":
                    self.link_names(token.children or [], page_url)
        return str(PAGES.renderer.render(tokens, PAGES.options, {}))

    def adapt_links(self, tokens: list[Token], source: str, page_url: str) -> None:
        for token in tokens:
            for attribute in token.attrs.keys() & {"href", "src"}:
                target = str(token.attrs[attribute])
                if not urllib.parse.urlsplit(target).scheme:
                    path, anchor = resolved(target, source)
                    self.linked_paths.add(path)
                    token.attrs[attribute] = relative(url_of(path) + anchor, page_url)

    def link_names(self, tokens: list[Token], page_url: str) -> None:
        is_in_link = False
        for token in tokens:
            if token.type in ("link_open", "link_close"):
                is_in_link = token.type == "link_open"
            elif token.type == "code_inline" and not is_in_link:
                name = re.sub(r"(<.*>)?(\(.*\))?$", "", token.content)
                if url := self.urls_of_names.get(name):
                    code = f"<code>{html.escape(token.content)}</code>"
                    replace(token, link_to(url, page_url, code, ' class="name"'))
