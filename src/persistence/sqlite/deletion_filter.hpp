/// @file
/// Tells which entities of a stream have no deletion, without a query for each of their records.
#pragma once

#include <bitset>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace casty::sqlite {

/// A Bloom filter with one hash. It learns the stored rows in the order of their names, a few at a
/// time, so that no query has to read all of them. It must also get each new deletion.
class deletion_filter {
 public:
  [[nodiscard]] bool may_have_deletion(std::string_view entity) const noexcept {
    return (learned_up_to_ && entity > *learned_up_to_) || marks_[position_of(entity)];
  }
  void add(std::string_view entity) noexcept { marks_[position_of(entity)] = true; }

  /// The last name whose row it knows. Nothing once it knows all rows.
  [[nodiscard]] std::optional<std::string>& learned_up_to() noexcept { return learned_up_to_; }

 private:
  static constexpr std::size_t marks_count = 32'768;

  [[nodiscard]] static std::size_t position_of(std::string_view entity) noexcept {
    return std::hash<std::string_view>()(entity) % marks_count;
  }

  std::bitset<marks_count> marks_;
  std::optional<std::string> learned_up_to_ = "";
};

}  // namespace casty::sqlite
