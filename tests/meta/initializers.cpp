#include "casty/meta/initializers.hpp"

#include <any>
#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

namespace {

namespace meta = casty::meta;

struct None {};
struct Three {
  int number;
  std::string text = "text";
  std::unique_ptr<int> pointer;
};
struct NoDefault {
  explicit NoDefault(int number);
};
struct DefaultsAround {
  int first = 1;
  NoDefault inner;
  int last = 3;
};
struct FromAnything {
  std::any any;
  std::function<void(std::any)> function;
  std::optional<std::any> optional;
  std::variant<std::any, int> variant;
};
struct BaseAndBits : Three {
  unsigned bit : 1;
  unsigned more : 7;
};
struct Arrays {
  int built_in[3];
  std::array<int, 3> standard;
  std::vector<int> vector{1, 2, 3};
};

static_assert(meta::initializer_count<None> == 0);
static_assert(meta::initializer_count<Three> == 3);
static_assert(meta::initializer_count<DefaultsAround> == 3);
static_assert(meta::initializer_count<FromAnything> == 4);
static_assert(meta::initializer_count<BaseAndBits> == 3);
static_assert(meta::initializer_count<Arrays> == 5);

struct Reference {
  int& number;
};
struct Long {
  int numbers[200];
};
static_assert(meta::initializer_count<Reference> == meta::uncountable);
static_assert(meta::initializer_count<Long> == meta::uncountable);

TEST_CASE("meta/initializers: an array does not hide the fields after it") {
  const Arrays arrays{{1, 2, 3}, {4, 5, 6}, {7}};

  CHECK(arrays.built_in[2] == 3);
  CHECK(arrays.vector.size() == 1);
}

}  // namespace
