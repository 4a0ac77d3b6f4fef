#include "casty/wire/detail/polymorphic.hpp"

#include <memory>

#include <doctest/doctest.h>

#include "support/wire_trips.hpp"

namespace animals {

struct Animal {
  virtual ~Animal() = default;
  [[nodiscard]] virtual int legs() const { return 0; }
  void serialize(auto& /*archive*/) {}
};
struct Insect : Animal {
  int pairs = 0;
  [[nodiscard]] int legs() const override { return 2 * pairs; }
  void serialize(auto& archive) { archive(cereal::base_class<Animal>(this), pairs); }
};
struct Bee : Insect {
  std::unique_ptr<Animal> mite;
  void serialize(auto& archive) { archive(cereal::base_class<Insect>(this), mite); }
};
struct Unregistered : Animal {};

struct Food {
  virtual ~Food() = default;
  [[nodiscard]] virtual int grams() const = 0;
};
struct Honey : Food {
  explicit Honey(int amount) : weight(amount) {}
  int weight;
  [[nodiscard]] int grams() const override { return weight; }
  void serialize(auto& archive) { archive(weight); }
  static void load_and_construct(auto& archive, cereal::construct<Honey>& construct) {
    int amount = 0;
    archive(amount);
    construct(amount);
  }
};
struct Meals {
  std::shared_ptr<Food> first;
  std::shared_ptr<Food> second;
  void serialize(auto& archive) { archive(first, second); }
};

// This class would not compile with casty's archives.
struct OnlyForJson {
  virtual ~OnlyForJson() = default;
  void serialize(auto& archive) { archive.setNextName("name"); }
};

}  // namespace animals

CEREAL_REGISTER_TYPE(animals::Insect)
CEREAL_REGISTER_TYPE(animals::OnlyForJson)
CEREAL_REGISTER_TYPE_WITH_NAME(animals::Honey, "honey")
CEREAL_REGISTER_POLYMORPHIC_RELATION(animals::Food, animals::Honey)

namespace animals {
namespace {

using namespace wire_trips;

static_assert(casty::wire::description_of<std::unique_ptr<Animal>> ==
              "pointer<animals::Animal/1*>");

template <class Derived>
int legs_after_trip() {
  auto insect = std::make_unique<Derived>();
  insect->pairs = 3;
  return reread(std::unique_ptr<Animal>(std::move(insect)))->legs();
}

TEST_CASE(
    "wire/detail/polymorphic: a class may be registered before or after the use of its base") {
  CHECK(legs_after_trip<Insect>() == 6);
  CHECK(legs_after_trip<Bee>() == 6);
}

TEST_CASE("wire/detail/polymorphic: pointers to an abstract base share a constructed object") {
  const auto honey = std::make_shared<Honey>(5);

  const Meals read = reread(Meals{honey, honey});

  CHECK(read.first->grams() == 5);
  CHECK((read.first == read.second));
}

TEST_CASE("wire/detail/polymorphic: an unregistered class is refused") {
  const std::unique_ptr<Animal> animal = std::make_unique<Unregistered>();

  CHECK_THROWS_WITH(bytes_of(animal), doctest::Contains("unregistered"));
}

}  // namespace
}  // namespace animals

CEREAL_REGISTER_TYPE(animals::Bee)
