/// @file
/// Lets a decoded hash table have the order and the buckets of the encoded one, so that it also
/// behaves alike after further changes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace casty::wire::detail {

/// While this object exists, its thread records the bucket counts of the tables that it encodes,
/// and restores the order of those that it decodes.
class table_layouts {
 public:
  /// @param bucket_counts  For decoding. Without them, a table gets its usual number of buckets:
  ///                       that of a table from which nothing was ever removed.
  explicit table_layouts(std::vector<std::uint64_t> bucket_counts = {}) noexcept;
  table_layouts(const table_layouts&) = delete;
  table_layouts& operator=(const table_layouts&) = delete;
  table_layouts(table_layouts&&) = delete;
  table_layouts& operator=(table_layouts&&) = delete;
  ~table_layouts();

  /// The newest object of this thread, or null.
  [[nodiscard]] static table_layouts* current() noexcept;

  void add_encoded(std::size_t size, std::size_t bucket_count);
  /// Whether decoding needs no `bucket_counts`.
  [[nodiscard]] bool are_usual() const noexcept { return are_usual_; }
  [[nodiscard]] const std::vector<std::uint64_t>& bucket_counts() const noexcept {
    return bucket_counts_;
  }
  /// For the next table that is decoded. 0: the usual number.
  [[nodiscard]] std::size_t take_bucket_count() noexcept;

 private:
  table_layouts* outer_;
  std::vector<std::uint64_t> bucket_counts_;
  std::size_t taken_ = 0;
  bool are_usual_ = true;
};

}  // namespace casty::wire::detail
