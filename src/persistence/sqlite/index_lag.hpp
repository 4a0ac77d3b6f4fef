/// @file
/// `index_lag`: a summary of the records that a stream has in chunks, but not in `stream_entities`.
#pragma once

#include <algorithm>
#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

#include "persistence/sqlite/stream_limits.hpp"
#include "persistence/streams/stream_record.hpp"

namespace casty::sqlite {

/// Indexing costs a row for each entity, and little for each record. So events wait until their
/// entities have several. The summary may also cover records that are truncated or indexed by now.
///
/// @thread  One at a time.
class index_lag {
 public:
  void add(std::span<const streams::record_ptr> records);
  /// For the records that a file has when it is opened.
  void add_unknown() noexcept { has_all_names_ = false; }
  /// For a part of the records that is indexed. Their names stay.
  void subtract(std::size_t weight) noexcept { weight_ -= std::min(weight_, weight); }

  [[nodiscard]] bool may_have(std::string_view entity) const noexcept;
  /// Without the unknown records.
  [[nodiscard]] std::size_t weight() const noexcept { return weight_; }
  /// The records are worth indexing.
  [[nodiscard]] bool is_due(const stream_limits& limits) const noexcept;
  /// The records are twice as many as are due, or they may replace other records.
  [[nodiscard]] bool is_urgent(const stream_limits& limits) const noexcept;
  /// The steps between commits do not keep up with the writes.
  [[nodiscard]] bool is_excessive(const stream_limits& limits) const noexcept {
    return weight_ >= 8 * limits.lag_weight;
  }

 private:
  [[nodiscard]] std::size_t due_weight(const stream_limits& limits) const noexcept;

  std::vector<std::size_t> names_;  // hashes, ascending
  std::size_t weight_ = 0;
  bool has_all_names_ = true;
  bool compacts_ = false;
};

}  // namespace casty::sqlite
