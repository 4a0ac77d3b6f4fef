#include "casty/sharding/detail/compared_fields.hpp"

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <unordered_map>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

#include "support/request_keys.hpp"
#include "support/till_kit.hpp"

namespace compared_fields_test {

namespace behaviors = casty::behaviors;
using casty::detail::request_key;
using support::tills::Tick;
using listener_ref = casty::actor_ref<Tick>;

struct Payment {
  int cents;
  listener_ref listener;
};
struct Refund {
  int cents;
  listener_ref listener;
};
struct Listeners {
  listener_ref first;
  std::optional<listener_ref> second;
};
struct Tree {
  Payment payment;
  std::vector<Tree> children;
};
struct Batch {
  std::optional<Payment> optional = {};
  std::vector<Payment> list = {};
  std::map<int, Payment> map = {};
  std::unordered_map<int, Payment> table = {};
  std::variant<int, Payment, Refund> variant = {};
  std::optional<std::tuple<int, listener_ref>> tuple = {};
  std::optional<Tree> tree = {};
  casty::verdict<int, Payment> verdict = 0;
};
struct Subscribe {
  int topic;
  Listeners named;
  std::vector<listener_ref> others;
};
struct Pay {
  Payment payment;
  casty::reply_to<int> reply_to;
};

namespace {

listener_ref new_listener(casty::actor_system& system) {
  return system.spawn(behaviors::receive<Tick>([](Tick /*m*/) { return behaviors::same; }));
}

request_key key_of(const auto& message) { return support::with_fields({}, message); }

std::vector<Batch> different_batches(const listener_ref& ref) {
  std::vector<Batch> made(1);
  for (const int cents : {1, 2}) {
    const Payment payment{cents, ref};
    made.push_back({.optional = payment});
    made.push_back({.list = {payment}});
    made.push_back({.list = {payment, payment}});
    made.push_back({.map = {{1, payment}}});
    made.push_back({.map = {{2, payment}}});
    made.push_back({.table = {{1, payment}}});
    made.push_back({.variant = payment});
    made.push_back({.variant = Refund{cents, ref}});
    made.push_back({.tuple = std::tuple(cents, ref)});
    made.push_back({.tree = Tree{{0, ref}, {Tree{payment, {}}}}});
    made.push_back({.verdict = casty::rejected(payment)});
  }
  return made;
}

TEST_CASE("sharding/detail/compared_fields: the hash covers all values at any depth, but no ref") {
  const support::tills::till_kit t;
  const std::vector<Batch> first = different_batches(new_listener(t.kit.system()));
  const std::vector<Batch> second = different_batches(new_listener(t.kit.system()));

  for (std::size_t left = 0; left < first.size(); ++left) {
    for (std::size_t right = 0; right < second.size(); ++right) {
      CHECK(key_of(first[left]).schema == key_of(second[right]).schema);
      CHECK((key_of(first[left]).fields == key_of(second[right]).fields) == (left == right));
    }
  }
}

TEST_CASE("sharding/detail/compared_fields: the order of a hash table with refs does not count") {
  const support::tills::till_kit t;
  const listener_ref ref = new_listener(t.kit.system());
  Batch rising;
  Batch falling;

  for (int each = 0; each <= 20; ++each) {
    rising.table.emplace(each, Payment{each, ref});
    falling.table.emplace(20 - each, Payment{20 - each, ref});
  }

  CHECK(key_of(rising).fields == key_of(falling).fields);
}

TEST_CASE("sharding/detail/compared_fields: data beside a ref gives a key another schema") {
  const support::tills::till_kit t;
  const listener_ref ref = new_listener(t.kit.system());
  casty::wire::byte_buffer topic;
  casty::wire::encode_stored(topic, 7);

  const request_key same = key_of(Subscribe{7, {ref, ref}, {ref, ref}});
  const request_key changed = key_of(Pay{{7, ref}, casty::ignored});

  CHECK(same.schema == (casty::wire::fingerprint_of<Subscribe> | 1U));
  CHECK(same.fields == casty::detail::hash_of_fields(topic.view()));
  CHECK(changed.schema == ((casty::wire::fingerprint_of<Pay> | 1U) ^ 2U));
  CHECK(changed.fields == same.fields);
}

TEST_CASE("sharding/detail/compared_fields: a retry may have another ref, but no other amount") {
  constexpr casty::entity_type<Pay> payees("payees");
  support::tills::till_kit t;
  const auto pay = [&](int cents) {
    t.kit.restart();
    const auto handle = [](casty::entity_context<Pay, Tick>& ctx, const Tick& sum, const Pay& m) {
      ctx.persist(Tick{sum.id + m.payment.cents});
      return static_cast<int>(sum.id) + m.payment.cents;
    };
    t.kit.system().host(
        payees,
        behaviors::entity(Tick{0}, casty::on_event<Tick>([](Tick& sum, const Tick& e) { sum = e; }),
                          casty::on_command<Pay>(handle)));
    return t.kit.ask<Pay>(payees["a"].once_for("17"), Payment{cents, new_listener(t.kit.system())});
  };

  CHECK(pay(100).value() == 100);
  CHECK(pay(100).value() == 100);
  CHECK(support::tills::fails_with(pay(999), casty::errc::key_reused));
}

}  // namespace

}  // namespace compared_fields_test
