#include "persistence/postgres/write_batch.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "persistence/admission.hpp"
#include "persistence/commit_times.hpp"
#include "persistence/numbers.hpp"
#include "persistence/postgres/sql_text.hpp"

namespace casty::postgres {

namespace {

using detail::stored_bound;

constexpr std::size_t transaction_bytes_max = 4'000'000;  // unless one write has more
// The server takes an array of up to 512 MiB of text, and each byte needs two digits.
constexpr std::size_t write_bytes_max = 250'000'000;
constexpr char snapshots_mark = 's';  // begins the digits of snapshots

[[nodiscard]] std::string_view entity_of(const write_request& request) {
  return std::visit([](const auto* each) { return std::string_view(each->entity); }, request);
}

[[nodiscard]] std::size_t bytes_of(const write_request& request) {
  std::size_t bytes = entity_of(request).size();
  if (const auto* const append = std::get_if<const detail::append_request*>(&request)) {
    for (const stored_value& each : (*append)->events) {
      bytes += each.bytes.size() + 2;  // with its separator
    }
  } else if (const auto* const save = std::get_if<const detail::save_request*>(&request)) {
    bytes += (*save)->snapshot.state.bytes.size();
  }
  return bytes;
}

// The statements of one round.
class write_round {
 public:
  explicit write_round(type_table& types) noexcept : types_(&types) {}

  void add(const detail::append_request& request) {
    writers_.add(request.writer ? std::string_view(request.writer->group) : std::string_view());
    epochs_.add(request.writer ? stored_bound(request.writer->epoch) : 0);
    names_.add(request.entity);
    previous_.add(stored_bound(request.previous));
    counts_.add(std::ssize(request.events));
    ++appends_;
    std::uint64_t sequence = std::min(request.previous, detail::number_max);
    for (const stored_value& each : request.events) {
      places_.add(appends_);
      sequences_.add(stored_bound(++sequence));
      event_types_.add(types_->id_of(each.type));
      payloads_.add(each.bytes);
      times_.add(detail::seconds_of(each.time));
    }
  }
  void add(const detail::save_request& request) {
    saving_writers_.add(request.writer ? std::string_view(request.writer->group)
                                       : std::string_view());
    saving_epochs_.add(request.writer ? stored_bound(request.writer->epoch) : 0);
    saved_names_.add(request.entity);
    saved_sequences_.add(stored_bound(request.snapshot.sequence));
    saved_types_.add(types_->id_of(request.snapshot.state.type));
    states_.add(request.snapshot.state.bytes);
    kept_.add(std::int64_t{request.keep});
  }
  void add(const detail::delete_request& request) {
    if (request.may_skip) {
      skipping_names_.add(request.entity);
      skipped_sequences_.add(stored_bound(request.sequence));
    }
    deleted_names_.add(request.entity);
    deleted_sequences_.add(stored_bound(request.sequence));
  }

  // Each result has one text: the digits of the appends, or those of the snapshots.
  [[nodiscard]] std::string statements(session& database, confidential_values& values) const {
    std::string sql = appends_ == 0 ? std::string() : append_statement(database, values);
    if (!saved_names_.empty()) {
      sql += save_statement(values);
    }
    if (!skipping_names_.empty()) {
      sql += "INSERT INTO casty.entities(name, last) SELECT * FROM unnest(" +
             skipping_names_.literal("bytea") + ',' + skipped_sequences_.literal("bigint") +
             ") ON CONFLICT(name) DO UPDATE SET last = greatest(entities.last, excluded.last);";
    }
    if (!deleted_names_.empty()) {
      sql += "DELETE FROM casty.events USING casty.entities, unnest(" +
             deleted_names_.literal("bytea") + ',' + deleted_sequences_.literal("bigint") +
             ") AS deleted(name, up_to) WHERE entities.name = deleted.name AND entity = id AND "
             "sequence <= up_to;";
    }
    return sql;
  }

 private:
  // The function returns an empty text.
  [[nodiscard]] std::string save_statement(confidential_values& values) const {
    return std::string("SELECT '") + snapshots_mark +
           "' || string_agg(CASE WHEN epoch < (SELECT known.epoch FROM casty.writers AS known "
           "WHERE known.name = writer) THEN '2' "
           "ELSE concat('0', casty.save_snapshot(name, sequence, type, state, keep)) "
           "END, '' ORDER BY place) FROM unnest(" +
           saving_writers_.literal("bytea") + ',' + saving_epochs_.literal("bigint") + ',' +
           saved_names_.literal("bytea") + ',' + saved_sequences_.literal("bigint") + ',' +
           saved_types_.literal("integer") + ',' + values.add(states_) + ',' +
           kept_.literal("bigint") +
           ") WITH ORDINALITY AS saved(writer, epoch, name, sequence, type, state, keep, place);";
  }

  // The server keeps the plans of a function, so a call is the faster way.
  [[nodiscard]] std::string append_statement(session& database, confidential_values& values) const {
    repeated_statement call{
        .label = "append",
        .before_arguments = "SELECT array_to_string(casty.append_timed(",
        .after_arguments = "), '') WHERE " + database.is_current_write(),
    };
    const auto add_argument = [&call](const array_text& array, std::string_view type) {
      call.arguments.push_back({array.untyped_literal(), type});
    };
    add_argument(writers_, "bytea[]");
    add_argument(epochs_, "bigint[]");
    add_argument(names_, "bytea[]");
    add_argument(previous_, "bigint[]");
    add_argument(counts_, "bigint[]");
    add_argument(places_, "integer[]");
    add_argument(sequences_, "bigint[]");
    add_argument(event_types_, "integer[]");
    call.arguments.push_back({values.add(payloads_), "bytea[]"});
    add_argument(times_, "bigint[]");
    return database.sql_of(call);
  }

  type_table* types_;
  std::int64_t appends_ = 0;
  array_text writers_, epochs_, names_, previous_, counts_;
  array_text places_, sequences_, event_types_, payloads_, times_;  // a place is an append, from 1
  array_text saving_writers_, saving_epochs_, saved_names_, saved_sequences_, saved_types_, states_,
      kept_;
  array_text deleted_names_, deleted_sequences_, skipping_names_, skipped_sequences_;
};

[[nodiscard]] write_results results_in(const std::vector<rows>& results, std::size_t appends,
                                       std::size_t snapshots) {
  write_results found;
  for (const rows& each : results) {
    const std::string_view text = each.count() == 0 ? std::string_view() : each.text(0, 0);
    const bool is_of_snapshots = text.starts_with(snapshots_mark);
    for (const char digit : text.substr(is_of_snapshots ? 1 : 0)) {
      (is_of_snapshots ? found.of_snapshots : found.of_appends)
          .push_back(static_cast<write_result>(digit));
    }
  }
  if (found.of_appends.size() != appends || found.of_snapshots.size() != snapshots) {
    throw failure(errc::unavailable, "the server has not returned a result for each write", false);
  }
  return found;
}

}  // namespace

std::uint64_t write_planner::transaction_of(const write_request& request) {
  const std::size_t bytes = bytes_of(request);
  const bool begins_round = entities_.contains(entity_of(request));
  if (writes_ == writes_max || (begins_round && rounds_ == rounds_max) ||
      (writes_ != 0 && bytes_ + bytes > transaction_bytes_max)) {
    const std::uint64_t next = transaction_ + 1;
    *this = {};
    transaction_ = next;
  } else if (begins_round) {
    ++rounds_;
    entities_.clear();
  }
  ++writes_;
  bytes_ += bytes;
  entities_.insert(entity_of(request));
  return transaction_;
}

write_results run_writes(session& database, type_table& types,
                         std::span<const write_request> requests) {
  database.need_current_tables();
  std::string sql;
  confidential_values values;
  write_round round(types);
  std::unordered_set<std::string_view> entities;
  std::size_t appends = 0;
  std::size_t snapshots = 0;
  bool is_exclusive = false;
  bool deletes = false;
  for (const write_request& each : requests) {
    if (const std::size_t bytes = bytes_of(each); bytes > write_bytes_max) {
      throw failure(errc::bad_argument,
                    "a write has " + std::to_string(bytes) + " bytes; PostgreSQL takes up to " +
                        std::to_string(write_bytes_max),
                    false);
    }
    if (!entities.insert(entity_of(each)).second) {
      sql += std::exchange(round, write_round(types)).statements(database, values);
      entities = {entity_of(each)};
    }
    std::visit([&](const auto* request) { round.add(*request); }, each);
    appends += std::holds_alternative<const detail::append_request*>(each) ? 1U : 0U;
    snapshots += std::holds_alternative<const detail::save_request*>(each) ? 1U : 0U;
    deletes = deletes || std::holds_alternative<const detail::delete_request*>(each);
    // The cut of an export must not get a position between two events of one write.
    is_exclusive = is_exclusive || entity_of(each).starts_with(detail::status_prefix);
  }
  sql += round.statements(database, values);
  const work_length length = deletes ? work_length::lengthy : work_length::brief;
  return results_in(database.append(sql, std::move(values), is_exclusive, length), appends,
                    snapshots);
}

// Only a new epoch needs the lock, with which `casty.admit` waits for the former writer.
std::vector<write_result> run_admissions(session& database,
                                         std::span<const journal_writer* const> writers) {
  database.need_current_tables();
  array_text groups;
  array_text epochs;
  for (const journal_writer* each : writers) {
    groups.add(each->group);
    epochs.add(stored_bound(each->epoch));
  }
  return results_in(
             database.write(
                 "SELECT string_agg(CASE WHEN epoch = wanted THEN '0' WHEN epoch > wanted THEN "
                 "'2' WHEN casty.admit(name, wanted) THEN '0' ELSE '2' END, '' ORDER BY place) "
                 "FROM unnest(" +
                 groups.literal("bytea") + ',' + epochs.literal("bigint") +
                 ") WITH ORDINALITY AS asked(name, wanted, place) "
                 "LEFT JOIN casty.writers USING(name)"),
             writers.size(), 0)
      .of_appends;
}

}  // namespace casty::postgres
