/// @file
/// The store of a journal in PostgreSQL. It sorts the operations of a group into transactions of
/// one kind, because a transaction that holds a lock must have few results.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "casty/persistence/postgres_journal.hpp"
#include "persistence/postgres/lookups.hpp"
#include "persistence/postgres/position_reader.hpp"
#include "persistence/postgres/write_batch.hpp"

namespace casty::postgres {

/// See `grouped_journal`. All functions throw `failure`.
class store {
 public:
  store(const std::string& conninfo, const postgres_options& options, storage_opening* opening)
      : session_(conninfo, options, opening) {}
  store(const store&) = delete;
  store& operator=(const store&) = delete;

  void begin_group() { plan_ = {}; }
  [[nodiscard]] std::uint64_t transaction_of(const detail::append_request& request);
  [[nodiscard]] std::uint64_t transaction_of(const detail::save_request& request);
  [[nodiscard]] std::uint64_t transaction_of(const detail::delete_request& request);
  [[nodiscard]] std::uint64_t transaction_of(const detail::admit_request& request);
  [[nodiscard]] std::uint64_t transaction_of(const detail::load_request& request);
  [[nodiscard]] std::uint64_t transaction_of(const detail::find_request& request);
  [[nodiscard]] std::uint64_t transaction_of(const detail::list_request& request);
  [[nodiscard]] std::uint64_t transaction_of(const detail::read_request& request);

  void begin() { open_ = {}; }
  void send(const detail::append_request& request) { open_.writes.emplace_back(&request); }
  void send(const detail::save_request& request) { open_.writes.emplace_back(&request); }
  void send(const detail::delete_request& request) { open_.writes.emplace_back(&request); }
  void send(const detail::admit_request& request) { open_.writers.push_back(&request.writer); }
  void send(const detail::load_request& request) { open_.lookups.push_back(statement_of(request)); }
  void send(const detail::find_request& request) { open_.lookups.push_back(statement_of(request)); }
  void send(const detail::list_request& request) { open_.lookups.push_back(statement_of(request)); }
  void send(const claims_request& request) { open_.lookups.push_back(statement_of(request)); }
  /// Runs the transaction, and commits it.
  void sent();

  [[nodiscard]] journal_status run(const detail::append_request& request);
  [[nodiscard]] journal_status run(const detail::save_request& request);
  [[nodiscard]] journal_status run(const detail::delete_request& /*request*/) { return {}; }
  [[nodiscard]] journal_status run(const detail::admit_request& request);
  [[nodiscard]] event_page run(const detail::load_request& request);
  [[nodiscard]] snapshot_result run(const detail::find_request& request);
  [[nodiscard]] entity_page run(const detail::list_request& request);
  [[nodiscard]] event_stream_page run(const detail::read_request& request);
  void commit() { open_ = {}; }
  /// True if nothing was committed, and a single operation may be the cause.
  [[nodiscard]] bool roll_back() const noexcept { return open_.may_run_alone; }

  [[nodiscard]] bool is_down() const noexcept { return session_.is_down(); }
  void end() const noexcept { session_.end(); }

 private:
  struct group_plan {
    write_planner writes;
    std::uint64_t admissions = 0;
    std::uint64_t reads = 0;
  };
  /// Only one of the first three has requests.
  struct transaction {
    std::vector<write_request> writes;
    std::vector<const journal_writer*> writers;
    std::vector<statement> lookups;

    std::vector<write_result> results;  // of appends or admissions
    std::vector<write_result> snapshot_results;
    std::size_t next_snapshot = 0;
    std::vector<rows> found;
    std::size_t next = 0;   // of these results
    bool was_lost = false;  // an earlier attempt may have been committed
    bool may_run_alone = false;
  };

  void write();
  template <class Decode>
  [[nodiscard]] auto decode_next(const Decode& decode);

  session session_;
  type_table types_{session_};
  position_reader reader_{session_, types_};
  group_plan plan_;
  transaction open_;
};

}  // namespace casty::postgres
