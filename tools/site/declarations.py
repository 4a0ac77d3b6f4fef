"""Finds the public declarations of the headers and their comments, with Doxygen.

Doxygen only parses the C++. Its Markdown garbles a comment that has an apostrophe in backticks, so
it gets copies of the headers with encoded comments, which prose.py later renders like any page.
"""

import dataclasses
import pathlib
import re
import subprocess
import tempfile
from collections.abc import Iterator
from xml.etree import ElementTree
from xml.etree.ElementTree import Element

from model import ROOT

# These replace the settings of docs/Doxyfile.in. Internal base classes have public functions, so
# Doxygen must not exclude them.
SETTINGS = """
INPUT = "@ROOT@/include"
USE_MDFILE_AS_MAINPAGE =
EXCLUDE_PATTERNS =
EXCLUDE_SYMBOLS =
INLINE_INHERITED_MEMB = NO
GENERATE_HTML = NO
GENERATE_XML = YES
XML_PROGRAMLISTING = NO
WARN_LOGFILE = "@ROOT@/warnings.txt"
"""
PUBLIC_NAME = re.compile(r"casty::(?!(\w+::)*detail::|(ddata|sharding|streams|wire::probing)::)")
SIGNATURE_COLUMNS_MAX = 88

# Ordinary comments that the reference needs, too.
DIAGNOSTIC_MARK = "// diagnostic"
RUNTIME_MARK = "// For the runtime"
COMMENT = re.compile(rf"(///<?)(?! @file$)(.*)|^ *({DIAGNOSTIC_MARK}$|{RUNTIME_MARK})", re.M)
STRINGS = r'((?:\s*"(?:\\.|[^"\\])*")+)\s*'
DEPRECATION = re.compile(rf"^(.*?)\[\[deprecated\({STRINGS}\)\]\]", re.M)  # marks a warning
ASSERTION = re.compile(rf'\bstatic_assert\b[^;"]*{STRINGS}\)')


@dataclasses.dataclass
class Declaration:
    name: str  # with its namespaces and classes
    kind: str
    signature: str
    comment: str
    header: str  # as a program includes it
    line: int
    is_diagnostic: bool = False
    members: list["Declaration"] = dataclasses.field(default_factory=list)
    bases: list[str] = dataclasses.field(default_factory=list)
    url: str = ""  # set by reference.py

    def walk(self) -> Iterator["Declaration"]:
        yield self
        for member in self.members:
            yield from member.walk()


def token_for(line: str) -> str:
    return f"HEX{line.encode().hex()}"


def joined(literals: str) -> str:
    """The value of adjacent string literals."""
    return "".join(re.findall(r'"((?:\\.|[^"\\])*)"', literals)).replace('\\"', '"')


def encoded(header: str) -> str:
    """The header with one word for each line of a comment. All lines keep their numbers."""

    def comment(found: re.Match[str]) -> str:
        if found[3]:
            return f"/// {token_for(found[3])} "
        return f"{found[1]} {token_for(found[2].removeprefix(' '))}"

    def deprecation(found: re.Match[str]) -> str:
        tag = token_for(f"@warning {joined(found[2])}")
        return f"/** {tag} */ {found[1]}" + "\n" * found[0].count("\n")

    return DEPRECATION.sub(deprecation, COMMENT.sub(comment, header))


def comment_of(element: Element) -> str:
    text = "".join(text_of(element, each) for each in ("briefdescription", "detaileddescription"))
    return "\n".join(bytes.fromhex(each).decode() for each in re.findall("HEX([0-9a-f]*)", text))


def text_of(element: Element, tag: str) -> str:
    """The code in a child element, spaced like the headers."""
    child = element.find(tag)
    text = " ".join("".join(child.itertext()).split()) if child is not None else ""
    text = re.sub(r"(?<=\w)< ", "<", re.sub(r"(?<!-) (>+)(?![=\w]| \d)", r"\1", text))
    text = re.sub(r"(?<=[\w>]) (&&|&|\*)(?=\w)", r"\1 ", text)
    return re.sub(r"(?<=[\w>]) (&&|&|\*) ?(?=[,>)]|\.\.\.|$)", r"\1", text)


def parameter_of(parameter: Element) -> str:
    text = f"{text_of(parameter, 'type')} {text_of(parameter, 'declname')}".strip()
    default = text_of(parameter, "defval")
    return f"{text} = {default}" if default else text


def template_head(element: Element) -> str:
    if element.find("templateparamlist") is None:
        return ""
    parameters = map(parameter_of, element.findall("templateparamlist/param"))
    head = f"template <{', '.join(each for each in parameters if not each.startswith('detail::'))}>"
    if constraint := text_of(element, "requiresclause"):
        head += f"\n  requires {constraint}"
    return head + "\n"


def one_on_each_line(parameters: str) -> str:
    """Breaks the line before each parameter of a list in parentheses."""
    if not re.match(r"\([^)]", parameters):
        return parameters
    text, depth = "(\n    ", 1
    for at, character in enumerate(parameters[1:], start=1):
        depth += (character in "(<{") - (character in ")>}")
        if depth == 0:
            return text + parameters[at:]
        text += ",\n   " if character == "," and depth == 1 else character
    return parameters


def member_signature(member: Element) -> str:
    kind, name, value = member.get("kind"), text_of(member, "name"), text_of(member, "initializer")
    type_name, arguments = text_of(member, "type"), text_of(member, "argsstring")
    if kind == "enum":
        return f"enum {'class ' if member.get('strong') == 'yes' else ''}{name}"
    if kind == "typedef":
        return f"{template_head(member)}using {name} = {type_name}{arguments}"
    words = [each for each in ("static", "explicit") if member.get(each) == "yes"]
    words += ["virtual"] if member.get("virt", "non-virtual") != "non-virtual" else []
    start = " ".join(filter(None, [*words, type_name, name]))
    arguments = re.sub(r"\s*=\s*(0|default|delete)$", r" = \1", arguments)
    arguments = re.sub(r"(?<=\w)=(?!=)", " = ", arguments)
    if len(value) > SIGNATURE_COLUMNS_MAX:
        value = "= …"
    line = f"{start}{arguments} {value}".strip()
    if len(line) > SIGNATURE_COLUMNS_MAX:
        line = f"{start}{one_on_each_line(arguments)} {value}".strip()
    return template_head(member) + line


def declared(element: Element, name: str, signature: str) -> Declaration:
    location = element.find("location")
    assert location is not None
    comment = comment_of(element)
    return Declaration(
        name=name,
        kind=element.attrib["kind"],
        signature=signature,
        comment=comment.replace(DIAGNOSTIC_MARK, "").strip("\n"),
        header=location.attrib["file"],
        line=int(location.get("line", "1")),
        is_diagnostic=DIAGNOSTIC_MARK in comment or comment.startswith("Diagnostic"),
    )


def members_of(scope: Element, scope_name: str) -> Iterator[Declaration]:
    """The functions, variables, aliases and enums of a class or namespace that a user may use."""
    for element in scope.iterfind("sectiondef/memberdef[@prot='public']"):
        name, signature = text_of(element, "name"), member_signature(element)
        member = declared(element, f"{scope_name}::{name}", signature)
        is_friend_class = member.kind == "friend" and "(" not in signature
        # A deleted template only gives a better compile error.
        is_refusal = signature.startswith("template") and signature.endswith("= delete")
        is_for_casty = RUNTIME_MARK in member.comment or member.comment.startswith("for casty")
        takes_internals = re.search(r"^explicit \w+\(\s*(const )?detail::", signature, re.M)
        if is_friend_class or is_refusal or is_for_casty or takes_internals:
            continue
        for value in element.iterfind("enumvalue"):
            name = text_of(value, "name")
            place = (member.header, member.line)
            enumerator = (f"{member.name}::{name}", "enumerator", name, comment_of(value))
            member.members.append(Declaration(*enumerator, *place))
        yield member


class Headers:
    """The result of one run of Doxygen."""

    def __init__(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            self.compounds = {each.attrib["id"]: each for each in parse(pathlib.Path(folder))}

    def comments(self) -> dict[str, str]:
        """The public headers, each with the comment at its top."""
        files = (declared(each, "", "") for each in self.of_kind("file"))
        return {each.header: each.comment for each in files if "/detail/" not in each.header}

    def declarations(self) -> list[Declaration]:
        """The public declarations at namespace scope, in the order of their headers."""
        found: list[Declaration] = []
        for space in self.of_kind("namespace"):
            found += members_of(space, text_of(space, "compoundname"))
            found += self.classes_in(space)
        for concept in self.of_kind("concept"):
            name = text_of(concept, "compoundname")
            signature = f"{template_head(concept)}concept {name.rpartition('::')[2]}"
            found.append(declared(concept, name, signature))
        public = [e for e in found if PUBLIC_NAME.match(e.name) and "/detail/" not in e.header]
        return sorted(public, key=lambda each: (each.header, each.line))

    def of_kind(self, kind: str) -> list[Element]:
        return [each for each in self.compounds.values() if each.get("kind") == kind]

    def classes_in(self, scope: Element) -> Iterator[Declaration]:
        scope_name = text_of(scope, "compoundname")
        for inner in scope.iterfind("innerclass[@prot='public']"):
            compound = self.compounds.get(inner.attrib["refid"])
            if compound is None:
                continue
            name = text_of(compound, "compoundname")
            head = f"{compound.get('kind')} {name.removeprefix(scope_name + '::')}"
            found = declared(compound, name, template_head(compound) + head)
            if RUNTIME_MARK not in found.comment:
                self.add_members(found, compound)
                if found.is_diagnostic:
                    found.comment += messages_of(found, compound)
                    found.members = []
                yield found

    def add_members(self, owner: Declaration, compound: Element) -> None:
        """The members of an internal base class count as members of `owner`."""
        members = [*members_of(compound, owner.name), *self.classes_in(compound)]
        owner.members += sorted(members, key=lambda each: each.line)
        for reference in compound.iterfind("basecompoundref[@prot='public']"):
            base = self.compounds.get(reference.get("refid", ""))
            if base is None or base is compound:
                continue
            name = text_of(base, "compoundname")
            if PUBLIC_NAME.match(name):
                owner.bases.append(name)
            elif not owner.is_diagnostic:
                self.add_members(owner, base)
                own_name = name.rpartition("::")[2]
                special = (f"::{own_name}", f"::~{own_name}")
                owner.members = [e for e in owner.members if not e.name.endswith(special)]


def messages_of(diagnostic: Declaration, compound: Element) -> str:
    """The texts that the compiler prints for a diagnostic, as tags of its comment."""
    location = compound.find("location[@bodyfile]")
    if location is None:
        return ""
    lines = (ROOT / "include" / location.attrib["bodyfile"]).read_text("utf-8").splitlines()
    body = lines[int(location.attrib["bodystart"]) - 1 : int(location.attrib["bodyend"])]
    texts = [joined(each) for each in ASSERTION.findall("\n".join(body))]
    for member in diagnostic.members:
        texts += re.findall("@warning (.*)", member.comment)
    return "".join(f"\n@message `` {each} ``" for each in texts)


def parse(folder: pathlib.Path) -> Iterator[Element]:
    """Runs Doxygen in `folder`. Yields its elements for files, namespaces, classes and concepts."""
    for header in ROOT.glob("include/**/*.hpp"):
        copy = folder / header.relative_to(ROOT)
        copy.parent.mkdir(parents=True, exist_ok=True)
        copy.write_text(encoded(header.read_text("utf-8")), "utf-8")
    settings = (ROOT / "docs/Doxyfile.in").read_text("utf-8") + SETTINGS
    settings = re.sub("@ROOT@|@OUTPUT@", lambda _: str(folder.resolve()), settings)
    subprocess.run(["doxygen", "-"], input=settings, text=True, check=True)
    for file in sorted(folder.glob("xml/*.xml")):
        yield from ElementTree.parse(file).iterfind("compounddef")
