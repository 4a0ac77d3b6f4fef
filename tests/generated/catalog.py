"""The catalog of awkward field types. They need only the standard library and casty's headers."""

from model import REFUSED, SUPPORTED, WORKS_OR_REFUSED, Entry, alias


def stored(entry, form, to_stored, from_stored, settings=""):
    """The entry with a `casty::stored_as`, which makes it supported."""
    return entry._replace(
        name=entry.name + "Stored",
        outcomes=SUPPORTED,
        definition=f"""{entry.definition}
template <>
struct casty::stored_as<$T> {{{settings}
  static {form} to_stored(const $T& a) {{ return {to_stored}; }}
  static $T from_stored(const {form}& n) {{ return {from_stored}; }}
}};""",
    )


def with_stored_twin(entry, to_number, settings=""):
    """The entry, and a twin that is stored as the `n` from which its value was made."""
    return [entry, stored(entry, "int", f"static_cast<int>({to_number})", entry.make, settings)]


def serialize(fields):
    return f"template <class Archive> void serialize(Archive& archive) {{ archive({fields}); }}"


def struct(*members, head="struct $T"):
    return head + " {\n" + "".join(f"  {member}\n" for member in members if member) + "};\n"


def same_fields(*names):
    return " && ".join(f"a.{name} == b.{name}" for name in names)


INT = alias("Int", "int", "n", is_integer=True, key="a")
INTEGERS = [
    INT,
    alias("Small", "std::uint8_t", "static_cast<$T>(n)", is_integer=True, key="a"),
    alias("Large", "std::int64_t", "n * -5'000'000'001", is_integer=True, key="a"),
]
# The neighbors of an awkward field.
ORDINARY = [
    *INTEGERS,
    alias("Flag", "bool", "n % 2 == 1"),
    alias("Real", "double", "n + 0.25"),
    alias("Text", "std::string", '"too long for the small buffer " + std::to_string(n)'),
]

FROM_N = ": number_(static_cast<long>(n)) {}"
FROM_LONG = "explicit $T(long n) : number_(n) {}"
# The members of a class that holds a number. Each class can be created as `$T{1L}`.
QUIRKS = {
    "Explicit": [FROM_LONG],
    "Implicit": ["$T(long n) : number_(n) {}", f"$T(double n) {FROM_N}"],
    "AnyValue": [f"template <class N> $T(N n) {FROM_N}"],
    "AnyConstant": [f"template <class N> $T(const N& n) {FROM_N}"],
    "AnyLvalue": [FROM_LONG, f"template <class N> $T(N& n) {FROM_N}"],
    "AnyForwarded": [f"template <class N> $T(N&& n) {FROM_N}"],
    "AnyConstexpr": [f"template <class N> constexpr $T(N n) {FROM_N}"],
    "AnyExplicit": [f"template <class N> explicit $T(N n) {FROM_N}"],
    "AnyOther": ["template <class N> requires(!std::is_same_v<std::remove_cvref_t<N>, $T>)",
                 f"$T(N&& n) {FROM_N}"],
    "AnyInteger": [f"template <std::integral N> $T(N n) {FROM_N}"],
    "AnyConvertible": ["template <class N, std::enable_if_t<std::is_convertible_v<N, long>>* = "
                       "nullptr>", f"$T(N n) {FROM_N}"],
    "AnyPack": [f"template <class N, class... Rest> $T(N n, Rest...) {FROM_N}"],
    "AnyDeleted": ["$T(long n) : number_(n) {}", "template <class N> $T(N) = delete;"],
    "Listed": ["$T(std::initializer_list<long> all) { for (long n : all) number_ += n; }"],
    "AnyListed": ["template <std::integral N>",
                  "$T(std::initializer_list<N> all) : number_(*all.begin()) {}"],
    "ToAny": [FROM_LONG, "template <class N> operator N() const { return N(number_); }"],
    "ToNumber": [FROM_LONG, "operator long() const { return number_; }"],
    "Address": [FROM_LONG, "const long* operator&() const { return &number_; }"],
    "Comma": [FROM_LONG, "template <class N> void operator,(N&&) const = delete;"],
    "MoveOnly": [FROM_LONG, "$T($T&&) = default;", "$T& operator=($T&&) = default;"],
}


def number_class(name, members, **properties):
    members = [*members, "long number() const { return number_; }\n private:", "long number_ = 0;"]
    return Entry(name, struct(*members), "$T{long{n}}", same_fields("number()"), key="a.number()",
                 **properties)


def number_classes():
    """Each quirk with each way to serialize a class, and some with other default constructors."""
    for name, members in QUIRKS.items():
        variants = {name: ["$T() = default;", *members]}
        if name in ("Explicit", "AnyValue", "AnyForwarded"):
            variants[name + "ExplicitDefault"] = ["explicit $T() = default;", *members]
            yield number_class(name, variants[name], outcomes=REFUSED)
            yield number_class(name + "NoDefaultCereal", [*members, serialize("number_")],
                               outcomes=REFUSED, has_default=False)
        classes = [number_class(name + "NoDefault", members, has_default=False)]
        for variant, all_members in variants.items():
            yield number_class(variant + "Cereal", [*all_members, serialize("number_")])
            classes.append(number_class(variant, all_members))
        for each in classes:
            yield stored(each, "long", "a.number()", "$T{long{n}}")


ARCHIVE = "template <class Archive>"
SAVE = f"{ARCHIVE} void save(Archive& archive) const {{ archive(id); }}"
LOAD = f"{ARCHIVE} void load(Archive& archive) {{ archive(id); }}"
MINIMAL = [f"{ARCHIVE} int save_minimal(const Archive&) const {{ return id; }}",
           f"{ARCHIVE} void load_minimal(const Archive&, const int& n) {{ id = n; }}"]
VERSIONED = f"{ARCHIVE} void serialize(Archive& archive, std::uint32_t) {{ archive(id); }}"


def free_serialize(name):
    return f"{ARCHIVE} void serialize(Archive& archive, {name}& a) {{ archive(a.id); }}\n"


def with_id(name, *members, after="", **properties):
    return Entry(name, struct("int id = 0;", *members) + after, "$T{n}", same_fields("id"),
                 key="a.id", **properties)


def derived(name, base_members, own="", between="", **properties):
    base = struct("int id = 0;", *base_members, head="struct ${T}Base")
    definition = base + between + struct("int amount = 0;", own, head="struct $T : ${T}Base")
    return Entry(name, definition, "$T{{n}, n + 1}", same_fields("id", "amount"), **properties)


CEREAL = [
    with_id("SaveAndLoad", SAVE, LOAD),
    with_id("Minimal", *MINIMAL),
    with_id("Versioned", VERSIONED),
    with_id("FreeSerialize", after=free_serialize("$T")),
    with_id("PrivateSerialize", "private: friend cereal::access;", serialize("CEREAL_NVP(id)")),
    *with_stored_twin(with_id("OnlySave", SAVE, outcomes=REFUSED), "a.id"),
    # The round trip is equal only if `stored_as` wins over the function.
    stored(with_id("LossySerialize", f"{ARCHIVE} void serialize(Archive&) {{}}"),
           "int", "a.id", "$T{n}"),
    stored(with_id("ForeignSerialize", f"{ARCHIVE} void serialize(Archive& to) {{ to.Int(id); }}"),
           "int", "a.id", "$T{n}"),
    Entry("ArrayCereal", struct("int ids[2];", serialize("ids")), "$T{{n, n + 1}}",
          same_fields("ids[0]", "ids[1]")),
    derived("OwnSerialize", [serialize("id")],
            serialize("cereal::base_class<${T}Base>(this), amount")),
    *with_stored_twin(derived("InheritedSerialize", [serialize("id")], outcomes=REFUSED), "a.id"),
    derived("InheritedSave", [SAVE, LOAD], outcomes=REFUSED),
    derived("InheritedMinimal", MINIMAL, outcomes=REFUSED),
    derived("InheritedVersioned", [VERSIONED], outcomes=REFUSED),
    derived("InheritedFree", [], between=free_serialize("${T}Base"), outcomes=REFUSED),
    # The new field lies in the padding of the base, so both classes have the same size.
    Entry("InheritedInPadding",
          struct("long id = 0;", "int tag = 0;", serialize("id, tag"), head="struct ${T}Base")
          + struct("explicit $T(int n = 0) : amount(n) {}", "int amount;",
                   head="struct $T : ${T}Base"),
          "$T(n)", same_fields("amount"), REFUSED),
    *with_stored_twin(
        Entry("InheritedVector", struct("int amount = 0;", head="struct $T : std::vector<int>"),
              "$T{{n, n}, n}", "a == b && a.amount == b.amount", REFUSED), "a.amount"),
]

DIRECTION = struct("bool is_descending = false;",
                   "bool operator()(int a, int b) const { return is_descending ? b < a : a < b; }",
                   head="struct ${T}Order")
SALT = struct("int salt = 0;",
              "std::size_t operator()(int a) const { return std::hash<int>()(a ^ salt); }",
              "bool operator()(int a, int b) const { return a == b; }", head="struct ${T}Salt")
DESCENDING = "$T({n, n + 1}, [](int a, int b) { return b < a; })"
# Release 0.5 ignored the `stored_as` of a hash table. Its data must stay readable, so a program has
# to request the other format.
REPLACES_FUNCTIONS = "\n  static constexpr bool replaces_functions = true;"

COMPARATORS = [
    *with_stored_twin(
        Entry("StatefulSet", DIRECTION + "using $T = std::set<int, ${T}Order>;",
              "$T({n, n + 1}, ${T}Order{true})", outcomes=REFUSED), "*a.rbegin()"),
    Entry("StatefulMultiset", DIRECTION + "using $T = std::multiset<int, ${T}Order>;",
          "$T({n, n + 1}, ${T}Order{true})", outcomes=REFUSED),
    *with_stored_twin(
        Entry("StatefulMap", DIRECTION + "using $T = std::map<int, int, ${T}Order>;",
              "$T({{1, n}, {2, n}}, ${T}Order{true})", outcomes=REFUSED), "a.at(1)"),
    Entry("StatefulMultimap", DIRECTION + "using $T = std::multimap<int, int, ${T}Order>;",
          "$T({{1, n}, {2, n}}, ${T}Order{true})", outcomes=REFUSED),
    alias("PointerOrder", "std::set<int, bool (*)(int, int)>", DESCENDING, outcomes=REFUSED),
    alias("FunctionOrder", "std::set<int, std::function<bool(int, int)>>", DESCENDING,
          outcomes=REFUSED, headers=("functional",)),
    *with_stored_twin(
        Entry("StatefulHash", SALT + "using $T = std::unordered_set<int, ${T}Salt>;",
              "$T({n}, 1, ${T}Salt{n})", same_fields("size()", "hash_function().salt"), REFUSED),
        "*a.begin()", REPLACES_FUNCTIONS),
    Entry("StatefulEquality",
          SALT + "using $T = std::unordered_map<int, int, std::hash<int>, ${T}Salt>;",
          "$T({{n, n}}, 1, {}, ${T}Salt{n})", same_fields("size()", "key_eq().salt"), REFUSED),
    alias("GreaterMap", "std::map<std::string, int, std::greater<>>", '$T{{"a", n}, {"b", 2}}'),
]

# A structured binding of this struct uses `get`, and so does not reach the second field.
TUPLE_LIKE = struct("int id;", "int amount;", "template <std::size_t> int& get() { return id; }",
                    "template <std::size_t> const int& get() const { return id; }") + """
template <> struct std::tuple_size<$T> : std::integral_constant<std::size_t, 1> {};
template <> struct std::tuple_element<0, $T> { using type = int; };"""
NO_DEFAULT = struct("explicit ${T}Part(int n) : id(n) {}", "int id;", serialize("id"),
                    head="struct ${T}Part")
BOX = "template <class Part> struct ${T}Box { Part id; };\nusing $T = ${T}Box<int>;\n"

AGGREGATES = [
    Entry("Empty", "struct $T {};", "$T{}", "true"),
    with_id("AggregateAddress", "void operator&() const = delete;"),
    with_id("AggregateToAny", "template <class N> operator N() const { return N(id); }"),
    with_id("Adapted", after="BOOST_HANA_ADAPT_STRUCT($T, id);",
            headers=("boost/hana/adapt_struct.hpp",)),
    Entry("PartlyAdapted", struct("int id;", "int amount;") + "BOOST_HANA_ADAPT_STRUCT($T, id);",
          "$T{n, n}", same_fields("id", "amount"), REFUSED,
          headers=("boost/hana/adapt_struct.hpp",)),
    Entry("Tree", struct("int id;", "std::vector<$T> children;"), "$T{n, {$T{n + 1, {}}}}",
          same_fields("id", "children.size()", "children[0].id")),
    Entry("NamedTemplate", BOX + struct('static constexpr std::string_view name = "Box";',
                                        head="template <>\nstruct casty::schema<$T>"),
          "$T{n}", same_fields("id")),
    *with_stored_twin(Entry("Template", BOX, "$T{n}", same_fields("id"), REFUSED), "a.id"),
    *with_stored_twin(Entry("TupleLike", TUPLE_LIKE, "$T{n, n + 1}", same_fields("id", "amount"),
                            WORKS_OR_REFUSED), "a.id"),
    *with_stored_twin(derived("Derived", [], outcomes=REFUSED), "a.id"),
    *with_stored_twin(Entry("Bits", struct("int id : 20;"), "$T{n & 0xFFFF}", same_fields("id"),
                            WORKS_OR_REFUSED), "a.id"),
    *with_stored_twin(Entry("Tagged", struct("union { int id; float ratio; };"), "$T{{n}}",
                            same_fields("id"), REFUSED), "a.id"),
    Entry("Union", "union $T { char tag; int id; };", "$T{.id = n}", same_fields("id"), REFUSED),
    Entry("ArrayWithoutDefault", NO_DEFAULT + "using $T = std::array<${T}Part, 1>;",
          "$T{{${T}Part(n)}}", "a[0].id == b[0].id", REFUSED, has_default=False),
]


def adapted(name, definition, make, fields, same=""):
    """An entry that is adapted for Boost.Hana, and a twin without the last of the `fields`."""
    def listing(names):
        return f"{definition}BOOST_HANA_ADAPT_STRUCT($T, {', '.join(names)});"

    whole = Entry("Adapted" + name, listing(fields), make, same or same_fields(*fields))
    return [whole, whole._replace(name="PartlyAdapted" + name, definition=listing(fields[:-1]),
                                  outcomes=REFUSED)]


BASE = struct("int id;", head="struct ${T}Base")
COIN = struct("explicit ${T}Coin(int n) : id(n) {}", "int id;", head="struct ${T}Coin") + struct(
    "static int to_stored(const ${T}Coin& a) { return a.id; }",
    "static ${T}Coin from_stored(int n) { return ${T}Coin(n); }",
    head="template <>\nstruct casty::stored_as<${T}Coin>")
ADT = ("boost/hana/adapt_adt.hpp",)

ADAPTED = [
    *adapted("Symbol", struct("char text[3];", "int id;"), "$T{{'\\xFF', 0, 'x'}, n}",
             ["text", "id"], same_fields("text[0]", "text[2]", "id")),
    *adapted("Path", struct("int id;", "char text[301];", "bool is_set;"), '$T{n, "/", true}',
             ["id", "text", "is_set"], same_fields("id", "text[0]", "is_set")),
    *adapted("Base", BASE + struct("int amount;", head="struct $T : ${T}Base"), "$T{{n}, n + 1}",
             ["amount", "id"]),
    *adapted("Class", struct("explicit $T(int n = 0) : id(n), tag(n), is_set(n > 0) {}",
                             "long id;", "int tag;", "bool is_set;"),
             "$T(n)", ["id", "tag", "is_set"]),
    *adapted("Packed", struct("char tag;", "long id;", head="struct [[gnu::packed]] $T"),
             "$T{'t', n}", ["id", "tag"]),
    *adapted("Anonymous", struct("__extension__ struct { int x; int y; };"), "$T{{n, n + 1}}",
             ["x", "y"]),
    *(each._replace(has_default=False) for each in adapted(
        "NoDefault", BASE + COIN + struct("${T}Coin x, y;", head="struct $T : ${T}Base"),
        "$T{{n}, ${T}Coin(n + 1), ${T}Coin(n + 2)}", ["y", "x", "id"],
        same_fields("id", "x.id", "y.id"))),
    with_id("AdaptedAccessor", headers=ADT,
            after="BOOST_HANA_ADAPT_ADT($T, (id, [](auto& a) -> auto& { return a.id; }));"),
    with_id("AdaptedGetter", headers=ADT, outcomes=REFUSED,
            after="BOOST_HANA_ADAPT_ADT($T, (id, [](const $T& a) { return a.id; }));"),
    with_id("AdaptedTwice", after="BOOST_HANA_ADAPT_STRUCT($T, id, id);", outcomes=REFUSED),
    Entry("AdaptedConstant", struct("const int id = 0;") + "BOOST_HANA_ADAPT_STRUCT($T, id);",
          "$T{n}", same_fields("id"), REFUSED, is_element=False),
    Entry("NotAdaptedAnonymous", struct("__extension__ struct { int id; };"), "$T{{n}}",
          same_fields("id"), REFUSED),
]

ENUMS = [
    Entry("Scoped", "enum class $T { none };", "$T{n}", key="static_cast<long>(a)"),
    Entry("Fixed", "enum $T : std::uint8_t { ${T}None };", "static_cast<$T>(n)", key="a"),
    Entry("BoolEnum", "enum class $T : bool { no, yes };", "$T{n % 2 == 1}"),
    *with_stored_twin(Entry("Loose", "enum $T { ${T}No, ${T}Yes };", "static_cast<$T>(n % 2)",
                            outcomes=REFUSED), "a"),
    # The namespace hides these functions from other types of the batch that convert to any type.
    Entry("EnumAsText", f"""namespace texts {{
enum class $T {{ none }};
{ARCHIVE} std::string save_minimal(const Archive&, const $T& a) {{
  return std::to_string(static_cast<int>(a));
}}
{ARCHIVE} void load_minimal(const Archive&, $T& a, const std::string& text) {{
  a = $T{{std::stoi(text)}};
}}
}}
using texts::$T;""", "$T{n}", outcomes=WORKS_OR_REFUSED),
]


def unlisted(name, spelling, header, make, same="a == b", **properties):
    """A standard type that the manual does not list as supported."""
    return alias(name, spelling, make, same, outcomes=WORKS_OR_REFUSED, headers=(header,),
                 **properties)


STANDARD = [
    alias("Byte", "std::byte", "static_cast<$T>(n)"),
    alias("Letter", "char32_t", "static_cast<$T>(n + 0x10000)"),
    alias("Flags", "std::vector<bool>", "$T{true, n % 2 == 1, false}"),
    alias("Texts", "std::array<std::string, 3>", '$T{"a", std::to_string(n), "c"}'),
    alias("Nothing", "std::monostate", "$T{}", is_element=False),
    alias("Single", "std::tuple<int>", "$T(n)"),
    alias("Twins", "std::variant<int, int>", "$T(std::in_place_index<1>, n)"),
    alias("Maybe", "std::optional<std::optional<int>>", "n % 2 == 1 ? $T(n) : $T(std::in_place)"),
    alias("Owned", "std::unique_ptr<const int>", "$T(new int(n))", "b && *a == *b"),
    alias("Duration", "std::chrono::milliseconds", "$T(n)", key="a.count()"),
    alias("Time", "std::chrono::system_clock::time_point", "$T(std::chrono::seconds(n))"),
    alias("Date", "std::chrono::year_month_day", "std::chrono::year(2000 + n) / 2 / 3"),
    alias("PoolText", "std::pmr::string", "$T(std::to_string(n))", headers=("memory_resource",)),
    alias("Pointer", "int*", "new int(n)", "b && *a == *b", outcomes=REFUSED),
    alias("View", "std::string_view", '"text"', outcomes=REFUSED),
    alias("Nothings", "std::vector<std::monostate>", "$T(2)", outcomes=REFUSED),
    alias("Uptime", "std::chrono::steady_clock::time_point", "$T(std::chrono::seconds(n))",
          outcomes=REFUSED),
    alias("LongReal", "long double", "n", outcomes=REFUSED),
    alias("WideLetter", "wchar_t", "static_cast<$T>(n)", outcomes=REFUSED),
    unlisted("Any", "std::any", "any", "$T(n)", "std::any_cast<int>(a) == std::any_cast<int>(b)"),
    unlisted("Atomic", "std::atomic<int>", "atomic", "$T(n)", is_element=False),
    unlisted("Function", "std::function<int()>", "functional", "[n] { return n; }", "a() == b()"),
    unlisted("Reference", "std::reference_wrapper<int>", "functional", "$T(*new int(n))",
             same_fields("get()"), has_default=False),
    unlisted("Shared", "std::shared_ptr<int>", "memory", "$T(new int(n))", "b && *a == *b"),
    unlisted("Span", "std::span<int>", "span", "$T(new int(n), 1)", same_fields("front()")),
    unlisted("WideText", "std::wstring", "string", "std::to_wstring(n)"),
    unlisted("NoElements", "std::array<int, 0>", "array", "$T{}", is_element=False),
    unlisted("Bitset", "std::bitset<16>", "bitset", "$T(static_cast<unsigned>(n))"),
    alias("Complex", "std::complex<double>", "$T(n, 2)", headers=("casty/wire/std_types.hpp",)),
    alias("LongBitset", "std::bitset<70>", "$T(static_cast<unsigned>(n)) << 60",
          headers=("casty/wire/std_types.hpp",)),
    unlisted("ForwardList", "std::forward_list<int>", "forward_list", "$T{n, 2}"),
    unlisted("Queue", "std::queue<int>", "queue", "$T(std::deque{n, 2})"),
    unlisted("Stack", "std::stack<int>", "stack", "$T(std::deque{n, 2})"),
    unlisted("Heap", "std::priority_queue<int>", "queue", "$T(std::less<int>(), std::vector{n})",
             same_fields("size()", "top()")),
    unlisted("HashedMultiset", "std::unordered_multiset<int>", "unordered_set", "$T{n, n}"),
    unlisted("HashedMultimap", "std::unordered_multimap<int, int>", "unordered_map",
             "$T{{1, n}, {1, 0}}"),
]

AWKWARD = [*ORDINARY, *number_classes(), *CEREAL, *COMPARATORS, *AGGREGATES, *ADAPTED, *ENUMS,
           *STANDARD]
