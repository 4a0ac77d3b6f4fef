// Each entity has a state of its own, and a snapshot changes no result.
#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/simulation.hpp"

namespace state_copies_test {

using Numbers = std::vector<int>;

class SharedList {
 public:
  SharedList() = default;
  explicit SharedList(Numbers numbers) : numbers_(std::make_shared<Numbers>(std::move(numbers))) {}
  [[nodiscard]] Numbers& numbers() const { return *numbers_; }

 private:
  std::shared_ptr<Numbers> numbers_ = std::make_shared<Numbers>();
};

/// Its initial value is not valid.
class Address {
 public:
  Address() = default;
  explicit Address(std::string text) : text_(std::move(text)) {
    if (text_.empty()) {
      throw std::invalid_argument("an address cannot be empty");
    }
  }
  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  std::string text_;
};

}  // namespace state_copies_test

template <>
struct casty::stored_as<state_copies_test::Address> {
  using address = state_copies_test::Address;
  static std::string to_stored(const address& value) { return value.text(); }
  static address from_stored(std::string text) { return address(std::move(text)); }
};
template <>
struct casty::stored_as<state_copies_test::SharedList> {
  using list = state_copies_test::SharedList;
  static std::vector<int> to_stored(const list& value) { return value.numbers(); }
  static list from_stored(std::vector<int> numbers) { return list(std::move(numbers)); }
};

namespace state_copies_test {

using namespace std::chrono_literals;
namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;

/// A negative number removes its opposite.
struct Change {
  Numbers numbers;
  casty::reply_to<casty::done> reply_to;
};
struct List {
  casty::reply_to<Numbers> reply_to;
};
struct Group : casty::protocol<Change, List> {};
struct Changed {
  int number;
};
struct Cart {
  std::optional<SharedList> items = SharedList();
};
struct Order {
  Address address;
  std::optional<SharedList> items = SharedList();
};
/// casty can serialize neither a function nor a bit-field.
struct Shelf {
  std::function<int(int)> price_of = {};
  unsigned height : 3 = 0;
  SharedList items;
};
/// casty cannot list the fields of these two.
struct Sign : Changed {
  std::string text;
};
struct Doors {
  std::string names[2];
};
struct Basement : std::vector<Shelf> {};
struct Store {
  Basement basement = {{Shelf()}};
  Sign sign = {};
  Doors doors = {};
  Shelf front;
  std::optional<Shelf> spare = Shelf();
  std::variant<int, Shelf> offer = Shelf();
  std::map<std::string, std::vector<Shelf>> aisles = {{"tea", {Shelf()}}};
  std::shared_ptr<const Numbers> prices = std::make_shared<const Numbers>();
};
struct Tables {
  std::unordered_map<int, std::unordered_set<std::string>> members;
};

namespace {

using context = casty::entity_context<Group, Changed>;
constexpr casty::entity_type<Group> groups("groups");

void persist_all(context& ctx, const Change& m) {
  for (const int each : m.numbers) {
    ctx.persist(Changed{each});
  }
}

const simulation::options one_node{
    .nodes = 1, .node = {.log = casty::log_level::off, .storage = "sqlite:events"}};

template <class State>
void check_own_items() {
  const auto start = [](simulation::node& node) {
    const auto add = [](State& cart, Changed e) {
      cart.items.value().numbers().push_back(e.number);
    };
    const auto list = [](const State& cart, const List& /*m*/) {
      return cart.items.value().numbers();
    };
    node.system().host(groups, behaviors::entity(State(), casty::on_event<Changed>(add),
                                                 casty::on_command<Group>(persist_all, list)));
  };
  (void)simulation::run(one_node, start, [](simulation::cluster& nodes) {
    nodes[0].system().ask<Change>(groups["alice"], Numbers{7}).get();

    CHECK(nodes[0].system().ask<List>(groups["bob"]).get().empty());
    CHECK(nodes[0].system().ask<List>(groups["alice"]).get() == Numbers{7});
  });
}

TEST_CASE("persistence/state_copies: entities do not share what a stored_as hides") {
  check_own_items<Cart>();
}

TEST_CASE("persistence/state_copies: a field that refuses its own value lets no other be shared") {
  check_own_items<Order>();
}

std::array<Numbers*, 5> lists_of(const Store& store) {
  return {&store.front.items.numbers(), &store.spare.value().items.numbers(),
          &std::get<Shelf>(store.offer).items.numbers(),
          &store.aisles.at("tea").front().items.numbers(), &store.basement.front().items.numbers()};
}

TEST_CASE("persistence/state_copies: a field that cannot be serialized lets no other be shared") {
  const auto start = [](simulation::node& node) {
    const auto add = [](Store& store, Changed e) {
      for (Numbers* const each : lists_of(store)) {
        each->push_back(e.number);
      }
    };
    const auto list = [](const Store& store, const List& /*m*/) {
      Numbers all;
      for (const Numbers* const each : lists_of(store)) {
        all.insert(all.end(), each->begin(), each->end());
      }
      return all;
    };
    node.system().host(groups, behaviors::entity(Store(), casty::on_event<Changed>(add),
                                                 casty::on_command<Group>(persist_all, list)));
  };
  (void)simulation::run(one_node, start, [](simulation::cluster& nodes) {
    nodes[0].system().ask<Change>(groups["alice"], Numbers{7}).get();

    CHECK(nodes[0].system().ask<List>(groups["bob"]).get().empty());
    CHECK(nodes[0].system().ask<List>(groups["alice"]).get() == Numbers{7, 7, 7, 7, 7});
  });
}

void apply(Tables& tables, Changed e) {
  if (e.number < 0) {
    tables.members.erase(-e.number);
    return;
  }
  if (tables.members.empty() && e.number % 2 == 0) {
    tables.members.max_load_factor(0.5F);
  }
  (void)tables.members[e.number];
  tables.members.begin()->second.insert(std::string(static_cast<std::size_t>(e.number % 29), 'x'));
}

Numbers in_their_order(const Tables& tables) {
  Numbers all;
  for (const auto& [key, texts] : tables.members) {
    all.push_back(key);
    for (const std::string& each : texts) {
      all.push_back(static_cast<int>(each.size()));
    }
  }
  return all;
}

// Grows the table, and then removes most of it, which leaves it more buckets than usual.
Numbers random_changes(const simulation::cluster& nodes) {
  Numbers changes;
  for (std::uint64_t count = 40 + nodes.below(200); changes.size() < count;) {
    changes.push_back(1 + static_cast<int>(nodes.below(5000)));
  }
  const std::size_t removals = nodes.below(2) * (changes.size() - 3);
  for (std::size_t at = 0; at < removals; ++at) {
    changes.push_back(-changes[at]);
  }
  return changes;
}

TEST_CASE("persistence/state_copies: hash tables keep their order through snapshots and restarts") {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    const bool deletes_events = seed % 4 == 0;
    int replayed = 0;
    const auto start = [&](simulation::node& node) {
      const auto count_and_apply = [&replayed](Tables& tables, Changed e) {
        ++replayed;
        apply(tables, e);
      };
      const auto list = [](const Tables& state, const List& /*m*/) {
        return in_their_order(state);
      };
      casty::entity_options options{.num_shards = 1, .walk_share = 0};
      if (deletes_events) {
        options.snapshots = {.events = 30, .deletes_events = true};
      }
      node.system().host(groups,
                         behaviors::entity(Tables(), casty::on_event<Changed>(count_and_apply),
                                           casty::on_command<Group>(persist_all, list)),
                         options);
    };
    simulation::options options = one_node;
    options.seed = seed;
    (void)simulation::run(options, start, [&](simulation::cluster& nodes) {
      const auto list = [&] { return nodes[0].system().ask<List>(groups["a"]).get(); };
      Tables expected;
      for (int round = 0; round < 5; ++round) {
        const Numbers changes = random_changes(nodes);
        for (const int each : changes) {
          apply(expected, {each});
          nodes[0].system().ask<Change>(groups["a"], Numbers{each}).get();
        }
        const Numbers before = list();
        nodes[0].stop();
        nodes[0].start();
        replayed = 0;

        CHECK(list() == before);
        CHECK((deletes_events || before == in_their_order(expected)));
        CHECK(replayed < 200);
      }
    });
  }
}

}  // namespace

}  // namespace state_copies_test
