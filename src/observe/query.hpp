/// @file
/// The path and the parameters of a request: `/api/tree?path=%2Fuser&depth=2`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace casty::observe {

/// The most actors, entities or events in a reply.
inline constexpr std::size_t rows_max = 1000;

/// Ends a request without a result.
struct query_failure {
  unsigned status;  // of HTTP
  std::string reason;
};

class query {
 public:
  /// @throws  `query_failure`, like `number`.
  explicit query(std::string_view target);

  [[nodiscard]] const std::string& path() const noexcept { return path_; }
  [[nodiscard]] bool has(const std::string& name) const { return values_.contains(name); }
  /// Empty if the parameter is missing.
  [[nodiscard]] std::string text(const std::string& name) const;
  [[nodiscard]] std::uint64_t number(const std::string& name, std::uint64_t missing) const;

 private:
  std::string path_;
  std::map<std::string, std::string> values_;
};

/// The names and values are still percent-encoded. A plus sign is a space, as in an HTML form.
[[nodiscard]] std::vector<std::pair<std::string, std::string>> split_query(std::string_view text);
/// A plus sign stays one, as in a path.
///
/// @throws  `query_failure`.
[[nodiscard]] std::string percent_decoded(std::string_view text);
/// Any bytes as the value of a parameter.
[[nodiscard]] std::string percent_encoded(std::string_view text);

}  // namespace casty::observe
