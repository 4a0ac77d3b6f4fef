#include "casty/wire/serializable.hpp"

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

namespace {

namespace wire = casty::wire;

struct Plain {
  int number;
  std::string text;
};
struct Tree {
  std::vector<Tree> children;
};
struct WithFunction {
  int number;
  std::function<void()> then;
};
struct Deep {
  std::map<std::string, std::vector<WithFunction>> all;
};
struct WithPointer {
  int* pointer;
};
struct WithThreads {
  int number;
  std::string text;
  std::unique_ptr<std::mutex> lock;
};
class Opaque {
 public:
  explicit Opaque(int number) : number_(number) {}
  [[nodiscard]] int number() const { return number_; }

 private:
  int number_;
};

static_assert(wire::serializable<int>);
static_assert(wire::serializable<Plain>);
static_assert(wire::serializable<Tree>);
static_assert(wire::serializable<std::unique_ptr<Plain>>);
static_assert(!wire::serializable<long double>);
static_assert(!wire::serializable<WithFunction>);
static_assert(!wire::serializable<Deep>);
static_assert(!wire::serializable<WithPointer>);
static_assert(!wire::serializable<Opaque>);
static_assert(!wire::serializable<std::thread>);

// An enum needs an underlying type that is fixed and portable.
enum class Scoped { first };
enum Fixed : int { fixed_first };
enum Loose { loose_first };
enum class Wide : wchar_t { first };
static_assert(wire::serializable<Scoped>);
static_assert(wire::serializable<Fixed>);
static_assert(!wire::serializable<Loose>);
static_assert(!wire::serializable<Wide>);

// The size of a list whose elements have no bytes could not be checked.
using nothings = std::array<std::pair<std::monostate, std::monostate>, 2>;
static_assert(wire::serializable<std::optional<std::monostate>>);
static_assert(wire::serializable<std::vector<std::variant<std::monostate, int>>>);
static_assert(wire::serializable<std::map<int, std::monostate>>);
static_assert(wire::serializable<nothings>);
static_assert(!wire::serializable<std::vector<std::monostate>>);
static_assert(!wire::serializable<std::set<nothings>>);
static_assert(!wire::serializable<std::multimap<std::monostate, nothings>>);

// The type that prevents serialization, and the field that contains it.
template <class Type>
using flaw = wire::detail::flaw<Type>;
using function_inside = casty::nested<WithFunction, casty::field<2>, std::function<void()>>;
static_assert(std::is_same_v<flaw<Deep>, wire::detail::flaw_at<Deep, 1, function_inside>>);
static_assert(std::is_same_v<flaw<WithThreads>, wire::detail::flaw_at<WithThreads, 3, std::mutex>>);
static_assert(std::is_same_v<flaw<WithPointer>, wire::detail::flaw_at<WithPointer, 1, int*>>);

// Braced defaults and arrays of strings are fields like others.
struct Braced {
  std::vector<int> numbers{1, 2};
  std::array<std::string, 3> names;
  std::map<std::string, int> counts = {{"one", 1}};
  std::vector<std::unique_ptr<int>> pointers = {};
};
static_assert(wire::serializable<Braced>);

// Members that cannot be encoded.
struct WithArray {
  std::string text;
  int numbers[3];
  int last;
};
struct WithBase : Plain {
  int more;
};
struct HoldsBoth {
  std::vector<WithArray> arrays;
  WithBase derived;
};
static_assert(
    std::is_same_v<flaw<WithArray>, wire::detail::flaw_at<WithArray, 2, casty::built_in_array>>);
static_assert(
    std::is_same_v<flaw<WithBase>, wire::detail::flaw_at<WithBase, 1, casty::base_class>>);
using array_inside = casty::nested<WithArray, casty::field<2>, casty::built_in_array>;
static_assert(std::is_same_v<flaw<HoldsBoth>, wire::detail::flaw_at<HoldsBoth, 1, array_inside>>);

// A type that cannot be read is refused without a compile error.
struct OnlySaved {
  int number;
  template <class Archive>
  void save(Archive& archive) const {
    archive(number);
  }
};
struct ConstantText {
  const std::string name;
};
struct ConstantNumber {
  const int number;
};
static_assert(!wire::sendable<OnlySaved> && !wire::sendable<ConstantText>);
static_assert(wire::detail::writable<OnlySaved> && wire::detail::writable<ConstantText>);
static_assert(!wire::sendable<std::pair<const int, int>>);
static_assert(wire::sendable<ConstantNumber> && !wire::serializable<ConstantNumber>);
static_assert(wire::serializable<std::unique_ptr<const int>>);

// The mark of a protocol also holds for its refs.
struct LocalOnly : casty::protocol<Plain> {
  [[maybe_unused]] static constexpr bool casty_local = true;
};
static_assert(!wire::sendable<casty::actor_ref<LocalOnly>>);

// A type without a default constructor is not mistaken for an array.
struct Address {
  int number;
  casty::reply_to<int> reply_to;
};
struct Addressed {
  Address address;
  casty::actor_ref<Plain> plain;
  std::string text;
};
static_assert(wire::sendable<Addressed>);

TEST_CASE("wire/serializable: serializable is decided at compile time") {
  CHECK(wire::serializable<Plain>);
}

}  // namespace
