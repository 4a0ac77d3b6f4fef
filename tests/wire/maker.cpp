// Classes with a `casty::stored_as`, and their containers.
#include "casty/wire/maker.hpp"

#include <deque>
#include <list>
#include <memory>
#include <unordered_map>

#include <doctest/doctest.h>

#include "casty/persistence/verdict.hpp"
#include "casty/wire/codec.hpp"
#include "support/json_types.hpp"

namespace {

namespace wire = casty::wire;
using namespace json_types;

struct MoneyHash {
  std::size_t operator()(const Money& money) const {
    return static_cast<std::size_t>(money.cents());
  }
};
struct PaidInCents {
  std::int64_t amount;
};
struct PaidWithFee {
  Money amount;
  Money fee = Money(3);
};

static_assert(wire::description_of<std::vector<Money>> == "list<i64>");
static_assert(wire::serializable<Paid> && !std::is_default_constructible_v<Paid>);
static_assert(!wire::serializable<std::array<Money, 2>>);
static_assert(!wire::serializable<std::unique_ptr<Money>>);

template <class Type>
void check_round_trip(const Type& value) {
  wire::byte_buffer bytes;
  wire::encode(bytes, value);
  CHECK((wire::decode<Type>(bytes.view()) == value));
}

TEST_CASE("wire/maker: a stored class needs no default constructor in any container") {
  const Money money(5);
  check_round_trip(money);
  check_round_trip(Code{{'a', 'b', 'c'}});
  check_round_trip(std::vector{Paid{money}});
  check_round_trip(std::deque{money});
  check_round_trip(std::list{std::optional(money), std::optional<Money>()});
  check_round_trip(std::set{money, Money(6)});
  check_round_trip(std::multiset{money, money});
  check_round_trip(std::map{std::pair(money, Paid{money})});
  check_round_trip(std::multimap{std::pair(1, money)});
  check_round_trip(std::unordered_map<Money, Money, MoneyHash>{{money, money}});
  check_round_trip(std::tuple(1, money, std::pair(money, 2)));
  check_round_trip(std::variant<Money, Paid>(Paid{money}));
  check_round_trip(std::variant<int, Money>(money));
  check_round_trip(casty::verdict<Money, Paid>(casty::rejected(Paid{money})));
}

TEST_CASE("wire/maker: a field can become a stored class, and a further one gets its default") {
  wire::byte_buffer bytes;
  wire::encode_stored(bytes, PaidInCents{7});

  const auto read = wire::decode_stored<PaidWithFee>(wire::label_of<PaidInCents>, bytes.view());

  CHECK(read.amount.cents() == 7);
  CHECK(read.fee.cents() == 3);
}

TEST_CASE("wire/maker: from_stored can refuse a value") {
  wire::byte_buffer bytes;
  wire::encode(bytes, PaidInCents{-1});

  CHECK_THROWS_AS((void)wire::decode<Paid>(bytes.view()), std::invalid_argument);
}

}  // namespace
