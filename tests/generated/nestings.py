"""The places of a type: in a container, in the declaration of a field, and in a struct."""

from model import REFUSED, WORKS_OR_REFUSED, Container, Form, Layout

ORDER = """struct ${T}Order {
  static long key(const $E& a) { return $key; }
  bool operator()(const $E& a, const $E& b) const { return key(a) > key(b); }
};"""
HASH = """struct ${T}Hash {
  std::size_t operator()(const $E& a) const { return static_cast<std::size_t>($key); }
  bool operator()(const $E& a, const $E& b) const { return $same(a, b); }
};"""


def filled(insertion):
    """Creates a container with up to three elements."""
    return f"$T all;\nfor (int at = 0; at < n % 4; ++at) all.{insertion};\nreturn all;"


def each_element(condition, start=""):
    return (
        f"if (a.size() != b.size()) return false;\n{start}"
        f"for (const auto& each : a) if (!({condition})) return false;\nreturn true;"
    )


def in_order(condition):
    return each_element(condition, "auto other = b.begin();\n")


APPENDED = filled("push_back($make(n + at))")
INSERTED = filled("insert($make(n + at))")
SAME_ELEMENTS = in_order("$same(each, *other++)")
SAME_VALUES = in_order("each.first == other->first && $same(each.second, other++->second)")
SAME_TARGET = "a && b ? $same(*a, *b) : !a && !b"


def built_in_array(name, extents, first, second):
    """An adapted struct around an array of two elements, which have these subscripts."""
    holder = ("struct ${T}Array { $E all" + extents + "; };\n"
              "BOOST_HANA_ADAPT_STRUCT(${T}Array, all);")
    braces = extents.count("[") + 1
    make = "$T" + "{" * braces + "$make(n), $make(n + 1)" + "}" * braces
    same = " && ".join(f"$same(a.all{at}, b.all{at})" for at in (first, second))
    return Container(name, "${T}Array", make, same, needs_default=True, embeds_element=True,
                     holder=holder)


CONTAINERS = [
    built_in_array("built_in_array", "[2]", "[0]", "[1]"),
    built_in_array("built_in_matrix", "[1][2]", "[0][0]", "[0][1]"),
    Container("vector", "std::vector<$E>", APPENDED, SAME_ELEMENTS),
    Container("deque", "std::deque<$E>", APPENDED, SAME_ELEMENTS),
    Container("list", "std::list<$E>", APPENDED, SAME_ELEMENTS),
    Container("array", "std::array<$E, 3>", "$T{{$make(n), $make(n + 1), $make(n + 2)}}",
              SAME_ELEMENTS, needs_default=True, embeds_element=True),
    Container("optional", "std::optional<$E>", "n % 4 == 0 ? $T() : $T(std::in_place, $make(n))",
              SAME_TARGET),
    Container("unique_ptr", "std::unique_ptr<$E>", "$T(n % 4 == 0 ? nullptr : new $E($make(n)))",
              SAME_TARGET, needs_default=True),
    Container("pair", "std::pair<$E, int>", "$T($make(n), n)",
              "$same(a.first, b.first) && a.second == b.second", embeds_element=True),
    Container("tuple", "std::tuple<int, $E>", "$T(n, $make(n))",
              "std::get<0>(a) == std::get<0>(b) && $same(std::get<1>(a), std::get<1>(b))",
              embeds_element=True),
    Container("variant", "std::variant<$E, int>",
              "n % 4 == 0 ? $T(std::in_place_index<1>, n) : $T(std::in_place_index<0>, $make(n))",
              "if (a.index() != b.index()) return false;\n"
              "if (a.index() == 1) return std::get<1>(a) == std::get<1>(b);\n"
              "return $same(std::get<0>(a), std::get<0>(b));", embeds_element=True),
    Container("map", "std::map<int, $E>", filled("emplace(at, $make(n + at))"), SAME_VALUES),
    Container("multimap", "std::multimap<int, $E>", filled("emplace(at / 2, $make(n + at))"),
              SAME_VALUES),
    Container("unordered_map", "std::unordered_map<int, $E>", filled("emplace(at, $make(n + at))"),
              each_element("b.contains(each.first) && $same(each.second, b.at(each.first))")),
    Container("set", "std::set<$E, ${T}Order>", INSERTED, SAME_ELEMENTS, functors=ORDER),
    Container("multiset", "std::multiset<$E, ${T}Order>", filled("insert($make(n + at / 2))"),
              SAME_ELEMENTS, functors=ORDER),
    Container("map_from", "std::map<$E, int, ${T}Order>", filled("emplace($make(n + at), at)"),
              in_order("$same(each.first, other->first) && each.second == other++->second"),
              functors=ORDER),
    Container("unordered_set", "std::unordered_set<$E, ${T}Hash, ${T}Hash>", INSERTED,
              each_element("b.contains(each)"), functors=HASH),
]

SUPPORTED_FORMS = [
    # With this `n`, containers have elements, which decoding must remove.
    Form("initialized", "$E $f = $make(103);"),
    Form("no_unique_address", "[[no_unique_address]] $E $f;"),
    Form("mutable", "mutable $E $f;"),
    Form("aligned", "alignas(64) $E $f;"),
    Form("after_static", "static constexpr int before_$f = 1;\n  $E $f;"),
]

# The comparisons of refused forms only tell a silent loss from an unexpected success.
SAME_FIRST = "$same(a.$f[0], b.$f[0])"
UNSUPPORTED_FORMS = [
    Form("const", "const $E $f;", outcomes=REFUSED, has_default=False),
    Form("const_initialized", "const $E $f = $make(103);", outcomes=REFUSED),
    Form("reference", "$E& $f;", "*new $E($value)", outcomes=REFUSED, has_default=False),
    Form("reference_initialized", "$E& $f = *new $E($make(103));", "*new $E($value)",
         outcomes=REFUSED),
    Form("const_reference", "const $E& $f;", "*new $E($value)", outcomes=REFUSED,
         has_default=False),
    Form("rvalue_reference", "$E&& $f;", "std::move(*new $E($value))", outcomes=REFUSED,
         has_default=False),
    Form("array_of_1", "$E $f[1];", "{$value}", SAME_FIRST, REFUSED),
    Form("array_of_2", "$E $f[2];", "{$value, $value}", SAME_FIRST, REFUSED),
    Form("array_of_256", "$E $f[256];", "{$value}", SAME_FIRST, REFUSED, needs_integer=True),
    Form("matrix", "$E $f[2][2];", "{{$value}}", "a.$f[0][0] == b.$f[0][0]", REFUSED,
         needs_integer=True),
    Form("anonymous_union", "union { $E $f; float other_$f; };", "{$value}", outcomes=REFUSED,
         needs_integer=True),
    Form("bit_field", "$E $f : 5;", "static_cast<$E>($value & 15)", outcomes=WORKS_OR_REFUSED,
         needs_integer=True),
    Form("after_unnamed_bits", "int : 3;\n  $E $f;", outcomes=WORKS_OR_REFUSED),
    Form("volatile", "volatile $E $f;", same="a.$f == b.$f", outcomes=WORKS_OR_REFUSED,
         needs_integer=True),
]

SUPPORTED_LAYOUTS = [
    Layout("final", "struct $T final {\n$fields\n};"),
    Layout("aligned", "struct alignas(128) $T {\n$fields\n};"),
    Layout("with_functions",
           "struct $T {\n$fields\n  int size() const;\n  template <int> int get() const;\n};"),
]

# The inherited fields are listed last, so the other fields keep their positions in diagnostics.
ADAPTED_LAYOUTS = [
    Layout("adapted", "struct $T {\n$fields\n};\nBOOST_HANA_ADAPT_STRUCT($T, $names);",
           is_adapted=True),
    Layout("adapted_bases", """struct ${T}Tag {};
struct ${T}Root { long id; };
struct ${T}Base : ${T}Root { bool is_odd; };
struct $T : ${T}Tag, ${T}Base {
$fields
};
BOOST_HANA_ADAPT_STRUCT($T, $names, is_odd, id);""", base_initializer="{}, {{n}, n % 2 == 1}",
           is_adapted=True, same_base="a.id == b.id && a.is_odd == b.is_odd"),
]
SUPPORTED_LAYOUTS += ADAPTED_LAYOUTS

UNSUPPORTED_LAYOUTS = [
    Layout("derived", "struct ${T}Base { int id; };\nstruct $T : ${T}Base {\n$fields\n};",
           REFUSED, "{n}"),
    Layout("empty_base", "struct ${T}Base {};\nstruct $T : ${T}Base {\n$fields\n};", REFUSED, "{}"),
    Layout("packed", "struct __attribute__((packed)) $T {\n$fields\n};", WORKS_OR_REFUSED,
           needs_integers=True),
    Layout("pragma_pack", "#pragma pack(push, 1)\nstruct $T {\n$fields\n};\n#pragma pack(pop)",
           WORKS_OR_REFUSED, needs_integers=True),
]
