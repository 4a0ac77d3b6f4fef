#!/usr/bin/env python3
"""Checks that the public headers still declare each function of each release, with its signature.

usage: signatures.py                  compares include/ with the lists of the releases
       signatures.py --list FOLDER    prints the list for the headers in a folder

A signature has the template parameters, the result, the types of the parameters and the qualifiers
as they are spelled, and marks default arguments. It omits the names of parameters, attributes and
constraints. Private and deleted functions do not count, nor do functions with a parameter from a
namespace `detail`. Within such a namespace, only the members count that a public class inherits.
"""

import collections
import pathlib
import re
import sys
import unittest

HERE = pathlib.Path(__file__).resolve().parent
IGNORED = r"//[^\n]*|/\*.*?\*/|^[ \t]*#(?:\\\n|[^\n])*|\[\[.*?\]\]"
LITERAL = r'''"(?:\\.|[^"\\])*"|\d[\w'.]*|'(?:\\.|[^'\\])*\''''
OPERATOR = r"operator\b\s*(?:\(\)|\[\]|[-+*/%<>=!&|^~]+)?"
OTHER = r"~?\w+|::|->|&&|\.\.\.|[<>=!]=|\S"
TOKEN = re.compile(f"{IGNORED}|({LITERAL}|{OPERATOR}|{OTHER})", re.DOTALL | re.MULTILINE)
CLOSING = {"(": ")", "[": "]", "{": "}"}
# The parentheses after these words are not a list of parameters.
NOT_A_NAME = {"decltype", "noexcept", "explicit", "requires", "alignas", "sizeof", "__attribute__"}
NOT_A_FUNCTION = {"using", "typedef", "static_assert", "concept", "enum"}
OMITTED = {"inline", "constexpr", "friend", "override", "final"}
JOINING = ("::", "&&", "|")
TYPE_WORDS = {"int", "long", "short", "char", "double", "auto", "const"}
# The new spelling of a released signature, if its types are the same, as with a new alias.
RESPELLED = {
    # A caller cannot name the template parameters of a constructor, and the new ones have defaults.
    "casty::actor_ref::actor_ref(const actor_ref<Whole>&) | template<class Whole>":
        "casty::actor_ref::actor_ref(const actor_ref<Whole>&)"
        " | template<class Whole, class Part = Protocol, detail::if_defined<Whole, Part> = 0>",
    "casty::reply_to::reply_to(const actor_ref<Protocol>&) | template<class Protocol>":
        "casty::reply_to::reply_to(const actor_ref<Protocol>&)"
        " | template<class Protocol, detail::if_defined_or<Protocol, Reply> = 0>",
    # A second overload takes the calls without a name.
    "casty::actor_system::spawn(behavior<Protocol>, std::string_view = _, const spawn_options& = _)"
    " | template<class Protocol> actor_ref<Protocol>":
        "casty::actor_system::spawn(behavior<Protocol>, std::string_view, const spawn_options& = _)"
        " | template<class Protocol> actor_ref<Protocol>",
    # A concept has taken the place of a `requires` clause.
    "casty::wire::load(input_archive&, std::optional<Part>&) | template<class Part> void":
        "casty::wire::load(input_archive&, std::optional<Part>&)"
        " | template<detail::lack_default Part> void",
    # One overload takes the elements with and without a default constructor.
    "casty::wire::load(input_archive&, std::vector<Part, Allocator>&)"
    " | template<class Part, class Allocator> void":
        "casty::wire::load(input_archive&, std::vector<Element, Allocator>&)"
        " | template<class Element, class Allocator> void",
    # An alias names the same type, for a shorter error of clang.
    "casty::actor_context::ask(const Ref&, Make) | template<class Ref, class Make,"
    " class = typename Ref::entity_protocol, detail::if_takes_reply<Make> = 0> auto":
        "casty::actor_context::ask(const Ref&, Make) | template<class Ref, class Make,"
        " class = detail::entity_protocol_of<Ref>, detail::if_takes_reply<Make> = 0> auto",
    "casty::actor_system::ask(const Ref&, Make) | template<class Ref, class Make,"
    " class = typename Ref::entity_protocol, detail::if_takes_reply<Make> = 0> auto":
        "casty::actor_system::ask(const Ref&, Make) | template<class Ref, class Make,"
        " class = detail::entity_protocol_of<Ref>, detail::if_takes_reply<Make> = 0> auto",
}


class Group(list):
    """The tokens from an opening bracket to its closing one."""


def opens(token, bracket):
    return isinstance(token, Group) and token[0] == bracket


def is_word(token):
    return isinstance(token, str) and bool(re.match(r"~?[A-Za-z_]", token))


def nested(text):
    """The tokens of a text. A `<` opens a group if it follows a word without a space."""
    stack = [Group(["{"])]
    for found in TOKEN.finditer(text):
        token = found[1]
        if token is None:
            continue
        is_angle = token == "<" and re.search(r"(\w|template )$", text[:found.start()][-9:])
        if token in CLOSING or is_angle:
            stack.append(Group())
            stack[-2].append(stack[-1])
        stack[-1].append(token)
        if token == CLOSING.get(stack[-1][0], ">"):
            stack.pop()
    if len(stack) != 1:
        raise ValueError(f"the bracket is not closed: {spelled(stack[-1])[:100]}")
    return stack[0][1:]


def spelled(tokens):
    text = " ".join(spelled(each) if isinstance(each, Group) else each for each in tokens)
    return re.sub(r" (?=[,()<>&*:.\]\[])|(?<=[(<:\[]) ", "", text)


def split(tokens, separator):
    parts = [[]]
    for token in tokens:
        if token == separator:
            parts.append([])
        else:
            parts[-1].append(token)
    return [each for each in parts if each]


def parameter_text(tokens):
    declared, *default = split(tokens, "=")
    before = [each for each in declared[:-1] if each not in ("const", "typename")]
    if before and before[-1] != "::" and is_word(declared[-1]) and declared[-1] not in TYPE_WORDS:
        declared.pop()
    return spelled(declared) + (" = _" if default else "")


def without_constraints(tokens):
    """Removes each `requires` and its operands, which `&&` and `||` join."""
    rest = collections.deque(tokens)
    kept = []
    while rest:
        token = rest.popleft()
        if token != "requires" or "concept" in kept:
            kept.append(token)
            continue
        while rest.popleft() in JOINING or rest and (rest[0] in JOINING or opens(rest[0], "<")):
            pass
    return kept


def without_macros(tokens):
    macros = [at for at, each in enumerate(tokens) if is_word(each) and each.startswith("CASTY_")]
    arguments = [at + 1 for at in macros if opens(tokens[at + 1], "(")]
    return [each for at, each in enumerate(tokens) if at not in macros + arguments]


def signature_of(tokens):
    """The name and the rest of a function's signature, or None for another declaration."""
    for at, token in enumerate(tokens):
        if token == "=" or is_word(token) and token in NOT_A_FUNCTION:
            return None
        if opens(token, "(") and at and is_word(tokens[at - 1]):
            if tokens[at - 1] not in NOT_A_NAME and token[1] not in ("*", "&"):
                break
    else:
        return None
    if tokens[-1] == "delete" or tokens[at - 2:at - 1] == ["::"]:
        return None
    parameters = ", ".join(map(parameter_text, split(token[1:-1], ",")))
    if "detail::" in parameters:
        return None
    qualifiers = split(split([")", *tokens[at + 1:]], ":")[0], "=")[0]
    return f"{tokens[at - 1]}({parameters}{spelled(qualifiers)} | {spelled(tokens[:at - 1])}"


def declarations(tokens):
    """Yields the tokens of each declaration or label, and its body or None."""
    head = []
    is_in_expression = False
    for token, following in zip(tokens, [*tokens[1:], None]):
        if token == ";" or token == ":" and head in (["public"], ["protected"], ["private"]):
            yield head, None
            head = []
        elif token == "requires" and head and head[-1] in ("requires", "=", "!", *JOINING):
            is_in_expression = True
        elif is_in_expression:  # of `requires`, which counts as one operand
            is_in_expression = not opens(token, "{")
            head += [] if is_in_expression else ["true"]
        elif opens(token, "{") and following != ",":
            yield head, token[1:-1]
            head = []
        else:
            head.append(token)


class Headers:
    def __init__(self, texts):
        self.functions = collections.defaultdict(set)  # by the name of their scope
        self.bases = collections.defaultdict(set)  # likewise; without their namespaces
        for text in texts:
            self.read(nested(text), "", True)

    def read(self, tokens, scope, is_visible):
        for head, body in declarations(tokens):
            head = without_constraints(without_macros(head))
            head = [each for each in head if not (is_word(each) and each in OMITTED)]
            plain = head[2:] if head[:1] == ["template"] else head
            if head in (["public"], ["protected"], ["private"]):
                is_visible = head != ["private"]
            elif head[:1] == ["namespace"] and body:
                self.read(body, f"{scope}{spelled(head[1:])}::", True)
            elif is_visible and plain[:1] in (["class"], ["struct"]) and body is not None:
                self.read_class(plain, body, scope)
            elif is_visible and (signature := signature_of(head)):
                self.functions[scope].add(signature.rstrip(" |"))

    def read_class(self, head, body, scope):
        name, *bases = split(head[1:], ":")
        scope += spelled(name) + "::"
        for base in split(bases[0], ",") if bases else []:
            if base[0] == "public" or head[0] == "struct" and base[0] != "private":
                self.bases[scope].add([each for each in base if is_word(each)][-1])
        self.read(body, scope, head[0] == "struct")

    def members(self, scope):
        """Also those of bases in `detail`, which are not listed by themselves."""
        found = set(self.functions.get(scope, ()))
        for base in self.bases.get(scope, ()):
            for other in {*self.functions, *self.bases} - {scope}:
                if "detail::" in other and other.endswith(f"::{base}::"):
                    own = (f"{base}(", f"~{base}(")
                    found |= {each for each in self.members(other) if not each.startswith(own)}
        return found

    def signatures(self):
        scopes = [each for each in {*self.functions, *self.bases} if "detail::" not in each]
        return sorted(scope + each for scope in scopes for each in self.members(scope))


def signatures_in(folder):
    files = sorted(pathlib.Path(folder).rglob("*.hpp"))
    return Headers(each.read_text() for each in files).signatures()


def missing(released, current):
    """A parameter may gain a default argument, but not lose one."""
    offered = {each.replace(" = _", "", count) for each in current
               for count in range(each.count(" = _") + 1)}
    return [each for each in released if RESPELLED.get(each, each) not in offered]


# These stand in a folder `detail`, which the promise leaves out, and no public function takes them.
INTERNAL = {"casty::wire::reply_route::fail(errc) | virtual void"}


class Signatures(unittest.TestCase):
    maxDiff = None
    RELEASED = """namespace casty {
      namespace detail { struct base { void close(); }; int helper(); }
      template <class Key> class map : public detail::base {
       public:
        explicit map(int size = 1) : size_{size}, other_(2) {}
        [[nodiscard]] future<bool> put(const Key& key, int value) const { return size_ < 1; }
       private:
        void grow();
      };
    }"""

    def missing_after(self, old, new):
        self.assertIn(old, self.RELEASED)
        changed = Headers([self.RELEASED.replace(old, new)])
        found = missing(Headers([self.RELEASED]).signatures(), changed.signatures())
        return [each.split("(")[0] for each in found]

    def test_the_headers_declare_each_released_function(self):
        current = signatures_in(HERE.parents[1] / "include")
        lists = sorted(HERE.glob("*/signatures.txt"))
        self.assertTrue(lists)
        for path in lists:
            released = [each for each in path.read_text().splitlines() if each not in INTERNAL]
            lost = missing(released, current)
            self.assertEqual(lost, [], f"keep these functions of {path.parent.name}; add overloads")

    def test_a_change_that_breaks_a_call_or_a_pointer_is_found(self):
        for old, new, name in (
            ("int value)", "int value, duration lifetime = {})", "put"),
            ("int value)", "long value)", "put"),
            ("value) const", "value)", "put"),
            ("future<bool>", "future<int>", "put"),
            ("int size = 1", "int size", "map"),
            ("void close();", "", "close"),
        ):
            self.assertEqual(self.missing_after(old, new), [f"casty::map::{name}"])

    def test_additions_and_hidden_changes_are_accepted(self):
        for old, new in (
            ("private:", "void put(const Key& key, int value, duration lifetime); private:"),
            ("int value)", "int number = 0)"),
            ("[[nodiscard]]", '[[deprecated("use insert")]]'),
            ("void grow();", ""),
            ("int helper();", ""),
        ):
            self.assertEqual(self.missing_after(old, new), [])


if __name__ == "__main__":
    if sys.argv[1:2] == ["--list"]:
        print(*signatures_in(sys.argv[2]), sep="\n")
    else:
        unittest.main()
