/// @file
/// The writes of one transaction, as statements for one message.
///
/// A **round** has each entity at most once, and so needs at most three statements: for its
/// appends, snapshots and deletions. That is several times faster than one for each write.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <unordered_set>
#include <variant>
#include <vector>

#include "persistence/postgres/type_table.hpp"

namespace casty::postgres {

using write_request = std::variant<const detail::append_request*, const detail::save_request*,
                                   const detail::delete_request*>;

/// The result of an append, a snapshot or an admission is one digit.
enum class write_result : std::uint8_t { stored = '0', not_next = '1', replaced = '2' };

/// In the order of the requests.
struct write_results {
  std::vector<write_result> of_appends = {};
  std::vector<write_result> of_snapshots = {};
};

/// With so many digits and rounds, the results of a transaction fit into the 8 KiB that the server
/// buffers. So it never waits for its client while it has a lock.
inline constexpr std::size_t writes_max = 2048;
inline constexpr std::size_t rounds_max = 24;

/// Assigns the writes of a group to transactions, in their order.
class write_planner {
 public:
  /// Counts from 0.
  [[nodiscard]] std::uint64_t transaction_of(const write_request& request);

 private:
  std::uint64_t transaction_ = 0;
  std::size_t writes_ = 0;
  std::size_t rounds_ = 1;
  std::size_t bytes_ = 0;
  std::unordered_set<std::string_view> entities_;  // of the last round
};

/// Runs the writes as one transaction, within `session::use`.
[[nodiscard]] write_results run_writes(session& database, type_table& types,
                                       std::span<const write_request> requests);
/// Likewise. Returns a result for each admission.
[[nodiscard]] std::vector<write_result> run_admissions(
    session& database, std::span<const journal_writer* const> writers);

}  // namespace casty::postgres
