#include "persistence/postgres/store.hpp"

#include <algorithm>
#include <array>
#include <string_view>

#include "persistence/numbers.hpp"

namespace casty::postgres {

namespace {

// In the order in which they run. So an operation sees all writes that were called before it, and
// an admission follows the writes of the former writer.
enum class transaction_kind : std::uint8_t { writes, admissions, lookups, read };

[[nodiscard]] std::uint64_t numbered(transaction_kind kind, std::uint64_t number = 0) noexcept {
  return (std::uint64_t{static_cast<std::uint8_t>(kind)} << 32U) + number;
}

// Bad values, violated constraints, deadlocks, a lack of space, limits, triggers and damaged rows.
// Other failures would meet each operation again, and some of them only after a long wait.
[[nodiscard]] bool may_have_one_cause(const refusal& refused) noexcept {
  constexpr std::array<std::string_view, 8> states{"22",  "23", "40", "531",
                                                   "532", "54", "P0", "XX"};
  return std::ranges::any_of(states,
                             [&](std::string_view each) { return refused.has_state(each); });
}

}  // namespace

std::uint64_t store::transaction_of(const detail::append_request& request) {
  return numbered(transaction_kind::writes, plan_.writes.transaction_of(&request));
}
std::uint64_t store::transaction_of(const detail::save_request& request) {
  return numbered(transaction_kind::writes, plan_.writes.transaction_of(&request));
}
std::uint64_t store::transaction_of(const detail::delete_request& request) {
  return numbered(transaction_kind::writes, plan_.writes.transaction_of(&request));
}
std::uint64_t store::transaction_of(const detail::admit_request& /*request*/) {
  return numbered(transaction_kind::admissions, plan_.admissions++ / writes_max);
}
std::uint64_t store::transaction_of(const detail::load_request& /*request*/) {
  return numbered(transaction_kind::lookups);
}
std::uint64_t store::transaction_of(const detail::find_request& /*request*/) {
  return numbered(transaction_kind::lookups);
}
std::uint64_t store::transaction_of(const detail::list_request& /*request*/) {
  return numbered(transaction_kind::lookups);
}
std::uint64_t store::transaction_of(const detail::read_request& /*request*/) {
  return numbered(transaction_kind::read, plan_.reads++);
}

void store::sent() {
  try {
    if (!open_.writes.empty()) {
      write();
    } else if (!open_.writers.empty()) {
      session_.use([this] { open_.results = run_admissions(session_, open_.writers); });
    } else if (!open_.lookups.empty()) {
      session_.use([this] { open_.found = session_.read(open_.lookups); });
    }
  } catch (const refusal& refused) {
    open_.may_run_alone = may_have_one_cause(refused);
    throw;
  }
}

// The session repeats a lost write. The sequence numbers keep it from being stored twice.
void store::write() {
  const std::int64_t epoch = session_.write_epoch();
  try {
    session_.use([this] {
      write_results written = run_writes(session_, types_, open_.writes);
      open_.results = std::move(written.of_appends);
      open_.snapshot_results = std::move(written.of_snapshots);
    });
  } catch (const error& failed) {
    if (session_.write_epoch() != epoch) {
      throw failure(errc::unavailable, reason_of(failed), false);
    }
    throw;
  }
  open_.was_lost = session_.write_epoch() != epoch;
}

journal_status store::run(const detail::append_request& request) {
  const write_result result = open_.results.at(open_.next++);
  if (result == write_result::stored) {
    return {};
  }
  if (open_.was_lost) {
    return {errc::unavailable, "the connection was lost, and the events may have been stored"};
  }
  if (result == write_result::replaced && request.writer) {
    return detail::replaced_writer(*request.writer);
  }
  return detail::conflict_after(request.previous, "the entity has a different last event");
}

journal_status store::run(const detail::save_request& request) {
  const write_result result = open_.snapshot_results.at(open_.next_snapshot++);
  return result == write_result::replaced && request.writer
             ? detail::replaced_writer(*request.writer)
             : journal_status();
}

journal_status store::run(const detail::admit_request& request) {
  return open_.results.at(open_.next++) == write_result::stored
             ? journal_status()
             : detail::replaced_writer(request.writer);
}

// Unknown types need the server. An unknown type fails only the operation that has met it.
template <class Decode>
auto store::decode_next(const Decode& decode) {
  const rows found = std::move(open_.found.at(open_.next++));
  decltype(decode(found, types_)) reply;
  try {
    session_.use([&] { reply = decode(found, types_); });
  } catch (const error& failed) {
    reply.status = {failed.code(), failed.what()};
  }
  return reply;
}

event_page store::run(const detail::load_request& /*request*/) { return decode_next(events_in); }

snapshot_result store::run(const detail::find_request& /*request*/) {
  return decode_next(snapshot_in);
}

entity_page store::run(const detail::list_request& /*request*/) {
  return entities_in(open_.found.at(open_.next++));
}

event_stream_page store::run(const detail::read_request& request) {
  event_stream_page page;
  session_.use([&] { page = reader_.read(request); });
  return page;
}

}  // namespace casty::postgres
