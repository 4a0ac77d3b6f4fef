#include "persistence/postgres/lookups.hpp"

#include <string>

#include "persistence/commit_times.hpp"
#include "persistence/numbers.hpp"

namespace casty::postgres {

// An entity without events gives one row, with `last` and nulls. SQL looks for a name in the
// innermost query first, so `absent` provides `committed_at` only if the table lacks that column.
statement statement_of(const detail::load_request& request) {
  return {
      "SELECT last, sequence, type, bytes, seconds "
      "FROM (SELECT NULL::timestamptz AS committed_at) AS absent, casty.entities "
      "LEFT JOIN LATERAL (SELECT sequence, type, bytes, CASE WHEN isfinite(committed_at) THEN "
      "floor(date_part('epoch', committed_at))::bigint END AS seconds, "
      "sum(octet_length(bytes)) OVER (ORDER BY sequence) AS upto "
      "FROM (SELECT * FROM casty.events WHERE entity = entities.id AND sequence > $2 "
      "ORDER BY sequence LIMIT $3) AS few) AS summed "
      "ON upto <= $4 OR upto = octet_length(bytes) WHERE name = $1 ORDER BY sequence",
      parameters()
          .add(request.entity)
          .add(detail::stored_bound(request.previous))
          .add(page_rows(request.count_max))
          .add(std::int64_t{event_journal::page_bytes_max})};
}

statement statement_of(const detail::find_request& request) {
  return {
      "SELECT sequence, type, bytes FROM casty.snapshots WHERE entity = (SELECT id FROM "
      "casty.entities WHERE name = $1) ORDER BY sequence DESC LIMIT 1",
      parameters().add(request.entity)};
}

statement statement_of(const detail::list_request& request) {
  return {
      "SELECT name FROM casty.entities WHERE name > $1 AND last > 0 "
      "AND name NOT LIKE 'casty.claims/%' ORDER BY name LIMIT $2",
      parameters().add(request.previous).add(detail::stored_bound(request.count_max))};
}

// '0' follows '/', so the index has these names in one range.
statement statement_of(const claims_request& /*request*/) {
  return {
      "SELECT substr(name, 14) FROM casty.entities WHERE name > 'casty.claims/' "
      "AND name < 'casty.claims0' AND last > 0 ORDER BY name LIMIT 1000",
      parameters()};
}

event_page events_in(const rows& found, type_table& types) {
  event_page page;
  for (int row = 0; row < found.count(); ++row) {
    page.last = static_cast<std::uint64_t>(found.number(row, 0));
    if (found.is_null(row, 1)) {
      break;
    }
    const auto sequence = static_cast<std::uint64_t>(found.number(row, 1));
    page.first = row == 0 ? sequence : page.first;
    if (sequence != page.first + page.events.size()) {
      page.status = {errc::corrupt,
                     "event " + std::to_string(page.first + page.events.size()) + " is missing"};
      return page;
    }
    page.events.push_back(types.value_in(found, row, 2));
    page.events.back().time = detail::time_at(found.number(row, 4));
  }
  return page;
}

snapshot_result snapshot_in(const rows& found, type_table& types) {
  if (found.count() == 0) {
    return {};
  }
  return {.newest = stored_snapshot{static_cast<std::uint64_t>(found.number(0, 0)),
                                    types.value_in(found, 0, 1)}};
}

entity_page entities_in(const rows& found) {
  entity_page page;
  for (int row = 0; row < found.count(); ++row) {
    page.entities.emplace_back(found.text(row, 0));
  }
  return page;
}

}  // namespace casty::postgres
