// The verdicts on the JSON of exposed requests.
#include "wire/lock_json.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

#include "casty/http/caller.hpp"
#include "casty/persistence/verdict.hpp"
#include "casty/remote/detail/message_codec.hpp"
#include "support/json_types.hpp"

namespace lock_json_test {

using json_types::Money;
using Done = casty::reply_to<bool>;

// clang-format off
struct Released { int price; Done reply_to; };
struct WithFee { int price; Done reply_to; int fee = 5; };
struct WithOptional { int price; Done reply_to; std::optional<int> fee; };
struct WithMoney { int price; Done reply_to; Money fee = Money(5); };
struct WithCaller { int price; Done reply_to; casty::caller caller = {}; };
struct NeedsMoney { int price; Done reply_to; Money fee; };
struct Read { using access = casty::read_only; int price; Done reply_to; };
struct OtherName { int cents; Done reply_to; };
struct OtherReplyName { int price; Done asker; };
template <class Part> struct Takes { std::vector<Part> parts; Done reply_to; };
template <class Part> struct Gives { casty::reply_to<Part> reply_to; };
struct Other { Done reply_to; };

struct Grade { std::uint8_t points; };
struct Line { int item; };
struct CountedLine { int item; int count = 1; };
struct LimitedLine { int item; std::optional<int> limit = 1; };
// NOLINTBEGIN(readability-identifier-naming): types of the user
enum class Status : std::uint8_t { held, paid };
enum class Phase : std::uint8_t { held, paid };
enum class Reworded : std::uint8_t { held, settled };
enum class Number : std::uint8_t {};
// NOLINTEND(readability-identifier-naming)

struct AsPlace { static constexpr std::string_view name = "Place"; };
struct AsLine { static constexpr std::string_view name = "Line"; };
// clang-format on

}  // namespace lock_json_test

using namespace lock_json_test;

template <>
struct casty::stored_as<Grade> {
  static std::uint8_t to_stored(const Grade& grade) { return grade.points; }
  static Grade from_stored(std::uint8_t points) { return {points}; }
};

// clang-format off
template <> struct casty::schema<Released> : AsPlace {};
template <> struct casty::schema<WithFee> : AsPlace {};
template <> struct casty::schema<WithOptional> : AsPlace {};
template <> struct casty::schema<WithMoney> : AsPlace {};
template <> struct casty::schema<WithCaller> : AsPlace {};
template <> struct casty::schema<NeedsMoney> : AsPlace {};
template <> struct casty::schema<Read> : AsPlace {};
template <> struct casty::schema<OtherName> : AsPlace {};
template <> struct casty::schema<OtherReplyName> : AsPlace {};
template <> struct casty::schema<Line> : AsLine {};
template <> struct casty::schema<CountedLine> : AsLine {};
template <> struct casty::schema<LimitedLine> : AsLine {};
template <class Part> struct casty::schema<Takes<Part>> : AsPlace {};
template <class Part> struct casty::schema<Gives<Part>> : AsPlace {};
// clang-format on

namespace lock_json_test {

namespace wire = casty::wire;
using wire::exposed;
using wire::exposed_with_defaults;
using wire::sent;

// The finding for "Place".
template <class... Next>
std::string finding_for(const std::string& lock) {
  const wire::lock_finding found = wire::check_lock<Next...>(lock).at(0);
  return std::string(to_string(found.verdict)) + ": " + found.reason;
}
// A lock without routes, as release 0.5 writes it, must give the same finding.
template <class First, class Next, template <class...> class List = exposed_with_defaults>
std::string change() {
  std::string found = finding_for<List<Next>>(wire::schema_lock<List<First>>());
  CHECK(found == finding_for<List<Next>>(wire::schema_lock<First>()));
  return found;
}

TEST_CASE("wire/lock_json: a request can gain only fields that callers may omit") {
  CHECK(change<WithFee, WithFee>() == "same: ");
  CHECK(change<Released, WithFee>().starts_with("compatible"));
  CHECK(change<Released, WithMoney>().starts_with("compatible"));
  CHECK(change<Released, NeedsMoney>().starts_with("broken"));
  CHECK(change<Released, WithFee, exposed>().starts_with("broken: 'fee' of Place is new"));
  CHECK(change<Released, WithOptional, exposed>().starts_with("compatible"));
  CHECK(change<Takes<Line>, Takes<CountedLine>>().starts_with("broken: 'count' of Line is new"));
  CHECK(change<Takes<Line>, Takes<LimitedLine>>().starts_with("compatible"));
  CHECK(change<Gives<Line>, Gives<CountedLine>>().starts_with("compatible"));
}

TEST_CASE("wire/lock_json: a request can gain a caller, which the gateway fills") {
  CHECK(change<Released, WithCaller>().starts_with("compatible"));
  CHECK(change<Released, WithCaller, exposed>().starts_with("compatible"));
}

TEST_CASE("wire/lock_json: a request can become a read, but must then stay one") {
  const std::string lock = wire::schema_lock<exposed<Read>>();

  CHECK(change<Released, Read>() == "same: ");
  CHECK(finding_for<exposed<Read>>(lock) == "same: ");
  CHECK(finding_for<exposed<Released>>(lock).starts_with("broken: Place is no longer read_only"));
}

TEST_CASE("wire/lock_json: a name that callers use can neither change nor go") {
  CHECK(change<Released, OtherName>().starts_with("broken: 'cents' of Place was 'price'"));
  CHECK(change<Gives<Status>, Gives<Reworded>>().starts_with("broken: 'settled'"));
  CHECK(change<WithOptional, Released>().ends_with("is removed, but HTTP callers send it"));
  CHECK(change<Gives<CountedLine>, Gives<Line>>().ends_with("HTTP callers read it"));
  CHECK(change<Gives<std::variant<int, Status>>, Gives<std::variant<int, Phase>>>().starts_with(
      "broken"));
}

TEST_CASE("wire/lock_json: a name that the JSON lacks may change") {
  CHECK(change<Released, OtherReplyName>().starts_with("compatible"));
  CHECK(change<Gives<casty::verdict<int, Status>>, Gives<casty::verdict<int, Phase>>>().starts_with(
      "compatible"));
}

TEST_CASE("wire/lock_json: the same schema with other JSON is broken") {
  const std::string map = wire::schema_lock<exposed<Gives<std::map<std::string, int>>>>();
  const std::string number = wire::schema_lock<exposed<Gives<Number>>>();

  CHECK(finding_for<exposed<Gives<std::multimap<std::string, int>>>>(map).starts_with("broken"));
  CHECK(finding_for<exposed<Gives<Status>>>(number) ==
        "broken: the JSON of Status has the type string here, and number there");
}

TEST_CASE("wire/lock_json: a variant cannot become a verdict, and base64 cannot become an array") {
  const std::string variant = wire::schema_lock<exposed<Gives<std::variant<int, Status>>>>();
  const std::string bytes = wire::schema_lock<exposed<Takes<std::uint8_t>>>();

  CHECK(finding_for<exposed<Gives<casty::verdict<int, Status>>>>(variant) ==
        "broken: the JSON of reply has the type verdict here, and variant there");
  CHECK(finding_for<exposed<Takes<Grade>>>(bytes).ends_with("array here, and string there"));
}

TEST_CASE("wire/lock_json: a route or a default can come, but cannot go") {
  const std::string hidden = wire::schema_lock<sent<Released>, exposed<Other>>();
  const std::string plain = wire::schema_lock<exposed<WithMoney>>();
  const std::string defaults = wire::schema_lock<exposed_with_defaults<WithMoney>>();

  CHECK(finding_for<exposed<WithFee, Other>>(hidden).starts_with("compatible"));
  CHECK(finding_for<exposed_with_defaults<WithMoney>>(plain).starts_with("compatible: 'fee'"));
  CHECK(finding_for<sent<WithMoney>>(plain) == "broken: its HTTP route is removed");
  CHECK(finding_for<exposed<WithMoney>>(defaults).starts_with("broken: 'fee'"));
  CHECK(finding_for<exposed_with_defaults<NeedsMoney>>(defaults).starts_with("broken: 'fee'"));
  CHECK(finding_for<exposed<WithMoney>, exposed_with_defaults<WithMoney>>(plain + defaults) ==
        "same: ");
}

}  // namespace lock_json_test
