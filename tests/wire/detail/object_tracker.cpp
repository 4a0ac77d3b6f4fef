#include "casty/wire/detail/object_tracker.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <tuple>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "support/wire_trips.hpp"

namespace tracked_objects {
namespace {

using namespace wire_trips;

struct Late {
  std::uint8_t first = 0;
  std::uint8_t second = 0;
  void serialize(auto& archive) { archive(cereal::defer(first), second); }
  friend bool operator==(const Late&, const Late&) = default;
};
struct Flushed {
  std::vector<Late> parts;
  void serialize(auto& archive) {
    archive(parts);
    archive.serializeDeferments();
  }
  friend bool operator==(const Flushed&, const Flushed&) = default;
};
struct Indexed {
  std::map<char, Late> values;
  std::map<char, std::unique_ptr<Late>> pointers;
  void serialize(auto& archive) { archive(values, pointers); }
};
struct Link {
  std::shared_ptr<Link> next;
  void serialize(auto& archive) { archive(cereal::defer(next)); }
};

TEST_CASE("wire/detail/object_tracker: deferred data arrives in values that are moved") {
  const std::tuple value(std::vector(20, Late{1, 2}), std::map<char, Late>{{'a', {3, 4}}}, 5);

  CHECK((reread(value) == value));
}

TEST_CASE("wire/detail/object_tracker: bytes without the deferred data can be read") {
  CHECK((decoded<std::vector<Late>>({2, 7, 8}) == std::vector<Late>{{0, 7}, {0, 8}}));
  CHECK((decoded<Indexed>({1, 'a', 7, 0}).values.at('a') == Late{0, 7}));
}

TEST_CASE("wire/detail/object_tracker: a reader that omits deferred data refuses the bytes") {
  using without_first = std::pair<std::uint8_t, bytes>;

  const bytes written = bytes_of(std::pair(Late{1, 2}, bytes{3}));

  CHECK_THROWS_AS(decoded<without_first>(written), casty::error);
}

TEST_CASE("wire/detail/object_tracker: the marker of deferred data keeps its bytes") {
  const bytes written = bytes_of(Late{1, 2});

  REQUIRE(written.size() == 66);
  CHECK(bytes(written.begin(), written.begin() + 4) == bytes{2, 0xDD, 0x88, 0xED});
  CHECK(written.back() == 1);
}

TEST_CASE("wire/detail/object_tracker: serializeDeferments has the bytes of cereal") {
  const std::vector<Flushed> value{{{{1, 2}, {3, 4}}}, {{{5, 6}}}};

  CHECK(bytes_of(value) == bytes{2, 2, 2, 4, 1, 3, 1, 6, 1, 3, 5});
  CHECK((reread(value) == value));
}

TEST_CASE("wire/detail/object_tracker: deferred data may defer more, without nesting") {
  Link chain;
  for (int count = 0; count < 200; ++count) {
    chain.next = std::make_shared<Link>(chain);
  }

  int length = 0;
  for (auto link = reread(chain).next; link != nullptr; link = link->next) {
    ++length;
  }

  CHECK(length == 200);
}

TEST_CASE("wire/detail/object_tracker: within a class, a map defers only behind a pointer") {
  Indexed indexed;
  indexed.pointers['a'] = std::make_unique<Late>(Late{1, 2});
  CHECK(reread(indexed).pointers.at('a')->first == 1);

  indexed.values['a'] = {1, 2};
  CHECK_THROWS_WITH(bytes_of(indexed), doctest::Contains("cereal::defer is used in an object"));
}

TEST_CASE("wire/detail/object_tracker: nothing is read into an element with a repeated key") {
  Indexed indexed;
  indexed.pointers['a'] = std::make_unique<Late>();
  indexed.pointers['b'] = std::make_unique<Late>();
  bytes written = bytes_of(indexed);

  REQUIRE(std::exchange(written.at(5), 'a') == 'b');

  CHECK_THROWS_AS(decoded<Indexed>(written), casty::error);
}

struct Root {
  std::uint8_t value = 0;
  void serialize(auto& archive) { archive(value); }
  friend bool operator==(const Root&, const Root&) = default;
};
template <int>
struct Side : virtual Root {
  void serialize(auto& archive) { archive(cereal::virtual_base_class<Root>(this)); }
};
struct Diamond : Side<0>, Side<1> {
  void serialize(auto& archive) {
    archive(cereal::base_class<Side<0>>(this), cereal::base_class<Side<1>>(this));
  }
};

TEST_CASE("wire/detail/object_tracker: each element of a container has its virtual base once") {
  Diamond diamond;
  diamond.value = 7;
  const std::map<char, Diamond> by_key{{'a', diamond}, {'b', diamond}};
  const std::vector nested(3, std::vector(9, diamond));

  CHECK(bytes_of(by_key) == bytes{2, 'a', 7, 'b', 7});
  CHECK((reread(by_key) == by_key));
  CHECK((reread(nested) == nested));
}

}  // namespace
}  // namespace tracked_objects
