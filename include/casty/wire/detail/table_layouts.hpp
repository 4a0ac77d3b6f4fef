/// @file
/// Lets a decoded hash table have the order and the buckets of the encoded one, so that it also
/// behaves alike after further changes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace casty::wire::detail {

/// Decides when a hash table grows, and so the order of its later elements. Snapshots store it.
struct table_layout {
  std::uint64_t bucket_count = 0;  // 0: that of a table from which nothing was ever removed
  float max_load_factor = 1;
};

/// While this object exists, its thread records the layouts of the tables that it encodes, and
/// restores the order of those that it decodes.
class table_layouts {
 public:
  /// @param tables  For decoding. Without them, each table gets the usual layout.
  explicit table_layouts(std::vector<table_layout> tables = {}) noexcept;
  table_layouts(const table_layouts&) = delete;
  table_layouts& operator=(const table_layouts&) = delete;
  table_layouts(table_layouts&&) = delete;
  table_layouts& operator=(table_layouts&&) = delete;
  ~table_layouts();

  /// The newest object of this thread, or null.
  [[nodiscard]] static table_layouts* current() noexcept;

  void add_encoded(std::size_t size, table_layout layout);
  /// Whether decoding needs no `tables`.
  [[nodiscard]] bool are_usual() const noexcept { return are_usual_; }
  [[nodiscard]] const std::vector<table_layout>& tables() const noexcept { return tables_; }
  /// For the next table that is decoded.
  [[nodiscard]] table_layout take_next() noexcept;

 private:
  table_layouts* outer_;
  std::vector<table_layout> tables_;
  std::size_t taken_ = 0;
  bool are_usual_ = true;
};

}  // namespace casty::wire::detail
