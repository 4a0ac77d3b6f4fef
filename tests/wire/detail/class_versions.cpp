#include "casty/wire/detail/class_versions.hpp"

#include <cstdint>
#include <tuple>

#include <doctest/doctest.h>

#include "support/wire_trips.hpp"

namespace class_versions {

struct Value {
  std::uint8_t value = 0;
  friend bool operator==(const Value&, const Value&) = default;
};
struct Member : Value {
  void serialize(auto& archive, std::uint32_t /*version*/) { archive(value); }
};
struct Derived : Member {
  void serialize(auto& archive, std::uint32_t version) {
    if (version == 3) {
      archive& cereal::base_class<Member>(this);
    }
  }
};
struct Free : Value {};
void serialize(auto& archive, Free& free, std::uint32_t /*version*/) { archive(free.value); }
struct Split : Member {
  void save(auto& archive, std::uint32_t /*version*/) const { archive(value, value); }
  void load(auto& archive, std::uint32_t /*version*/) { archive(value, value); }
};
struct Minimal : Value {
  std::uint8_t save_minimal(const auto& /*archive*/, std::uint32_t /*version*/) const {
    return value;
  }
  void load_minimal(const auto& /*archive*/, const std::uint8_t& stored,
                    std::uint32_t /*version*/) {
    value = stored;
  }
};
struct Unlisted : Member {};

}  // namespace class_versions

CEREAL_CLASS_VERSION(class_versions::Derived, 3)
CEREAL_SPECIALIZE_FOR_ALL_ARCHIVES(class_versions::Split, cereal::specialization::member_load_save)

namespace class_versions {
namespace {

using namespace wire_trips;

TEST_CASE("wire/detail/class_versions: a class has its version once, also as a base") {
  const std::tuple value(Derived{{{7}}}, Member{{8}});

  CHECK(bytes_of(value) == bytes{3, 0, 0, 0, 0, 0, 0, 0, 7, 8});
  CHECK((reread(value) == value));
}

TEST_CASE("wire/detail/class_versions: the function that cereal would select is called") {
  const std::tuple value(Free{{7}}, Split{{{8}}}, Minimal{{9}});

  CHECK(bytes_of(value) == bytes{0, 0, 0, 0, 7, 0, 0, 0, 0, 8, 8, 0, 0, 0, 0, 9});
  CHECK((reread(value) == value));
}

TEST_CASE("wire/detail/class_versions: writing does not change the table that threads share") {
  const auto& table = cereal::detail::StaticObject<cereal::detail::Versions>::getInstance().mapping;
  const auto size = table.size();

  bytes_of(Unlisted{});

  CHECK(table.size() == size);
}

}  // namespace
}  // namespace class_versions
