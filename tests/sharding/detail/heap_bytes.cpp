#include "casty/sharding/detail/heap_bytes.hpp"

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include <doctest/doctest.h>

namespace heap_bytes_test {

// Like a JSON number, it has the functions of a container, and is its own only element.
class Scalar {
 public:
  using value_type = Scalar;
  [[nodiscard]] static std::allocator<Scalar> get_allocator() { return {}; }
  [[nodiscard]] static std::size_t size() { return 1; }
  [[nodiscard]] const Scalar* begin() const { return this; }
  [[nodiscard]] const Scalar* end() const { return this + 1; }

 private:
  std::string text_;
};

struct Upload {
  Scalar scalar;
  std::optional<std::tuple<std::string, std::vector<char>>> parts;
};

TEST_CASE("sharding/detail/heap_bytes: only the standard containers are followed") {
  const Upload upload{{}, {{std::string(100, 'a'), std::vector<char>(50)}}};

  CHECK(casty::detail::heap_bytes(upload) == 150);
}

}  // namespace heap_bytes_test
