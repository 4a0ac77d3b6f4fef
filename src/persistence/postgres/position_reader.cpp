#include "persistence/postgres/position_reader.hpp"

#include <string>
#include <utility>
#include <vector>

#include "persistence/admission.hpp"
#include "persistence/commit_times.hpp"
#include "persistence/numbers.hpp"
#include "persistence/postgres/lookups.hpp"

namespace casty::postgres {

namespace {

// One statement, so that the layout and the events are of the same moment. It returns the claims,
// too, which would otherwise look like gaps. Without events it has one row. A user who only reads
// may lack the right to see the sequence. `state` provides `committed_at` if the table lacks it.
constexpr const char* page_sql =
    "SELECT layout, is_standby, newest, position, name, sequence, type, bytes, seconds FROM ("
    "SELECT max(version) AS layout, pg_is_in_recovery() AS is_standby, CASE WHEN "
    "has_sequence_privilege('casty.events_position_seq', 'USAGE, SELECT') THEN "
    "coalesce(pg_sequence_last_value('casty.events_position_seq'), 0) END AS newest, "
    "NULL::timestamptz AS committed_at FROM casty.layout) AS state LEFT JOIN LATERAL (SELECT *, "
    "CASE WHEN isfinite(committed_at) THEN floor(date_part('epoch', committed_at))::bigint END "
    "AS seconds, "
    "(SELECT name FROM casty.entities WHERE id = entity), "
    "sum(octet_length(bytes)) OVER (ORDER BY position) AS upto "
    "FROM (SELECT * FROM casty.events WHERE position > $1 ORDER BY position LIMIT $2) AS few"
    ") AS summed ON upto <= $3 OR upto = octet_length(bytes) ORDER BY position";

namespace column {
constexpr int layout = 0, is_standby = 1, newest = 2, position = 3, name = 4, sequence = 5,
              type = 6, seconds = 8;
}  // namespace column

// The greatest position is not one that a reader has seen, so nothing is lost behind it.
[[nodiscard]] journal_status problem_in(const rows& found, std::int64_t previous) {
  if (found.truth(0, column::is_standby)) {
    if (layout_of(found.number(0, column::layout)) == layout::shared_appends) {
      return {errc::unavailable,
              "with concurrent_appends, a standby cannot tell which positions are final; connect "
              "projections to the primary server"};
    }
  } else if (!found.is_null(0, column::newest) && previous > found.number(0, column::newest) &&
             previous != detail::stored_bound(UINT64_MAX)) {
    return {errc::corrupt, "the reader is at position " + std::to_string(previous) +
                               ", but the journal ends at " +
                               std::to_string(found.number(0, column::newest)) +
                               "; if a failover or a restore has lost events, build the read model "
                               "again from position 0"};
  }
  return {};
}

}  // namespace

// A page without events means the end, so the loop continues behind a page of claims.
event_stream_page position_reader::read(const detail::read_request& request) {
  if (std::exchange(generation_, session_->generation()) != session_->generation()) {
    horizon_ = 0;
  }
  event_stream_page page;
  for (std::int64_t previous = detail::stored_bound(request.previous); page.events.empty();) {
    const std::vector<rows> results =
        session_->read({{page_sql, parameters()
                                       .add(previous)
                                       .add(page_rows(request.count_max))
                                       .add(std::int64_t{event_journal::page_bytes_max})}});
    const rows& found = results.front();
    page.status = problem_in(found, previous);
    if (page.status.failed() || found.is_null(0, column::position)) {
      break;
    }
    const bool is_ordered = layout_of(found.number(0, column::layout)) != layout::shared_appends;
    int row = 0;
    for (; row < found.count(); ++row) {
      const std::int64_t position = found.number(row, column::position);
      if (!is_ordered && position - 1 != previous && position - 1 > horizon_) {
        break;
      }
      previous = position;
      if (!found.text(row, column::name).starts_with(detail::claims_prefix)) {
        page.events.push_back({static_cast<std::uint64_t>(position),
                               std::string(found.text(row, column::name)),
                               static_cast<std::uint64_t>(found.number(row, column::sequence)),
                               types_->value_in(found, row, column::type)});
        page.events.back().event.time = detail::time_at(found.number(row, column::seconds));
      }
    }
    if (row != found.count() && page.events.empty() && !move_horizon()) {
      break;
    }
  }
  return page;
}

bool position_reader::move_horizon() {
  try {
    horizon_ =
        session_
            ->read_between_appends("SELECT max(position) FROM casty.events", duration::seconds(1))
            .front()
            .number(0, 0);
    return true;
  } catch (const refusal& refused) {
    if (!refused.has_state("55P03")) {  // lock_timeout
      throw;
    }
    return false;
  }
}

}  // namespace casty::postgres
