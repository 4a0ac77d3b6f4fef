#include "casty/testkit/reminders.hpp"

#include <algorithm>
#include <cstdint>
#include <tuple>
#include <utility>

#include "core/reject_if.hpp"
#include "testkit/stored_records.hpp"

namespace casty::testkit {

void detail::throw_other_message(std::string_view stored, std::string_view wanted) {
  throw error(errc::unknown_type,
              "the stored message is " + std::string(stored) + ", not " + std::string(wanted));
}

// An entity stores its open records again after each snapshot, so deleted events are not needed.
casty::detail::message_records detail::stored_records(actor_system& system, const journal& store,
                                                      std::string_view entity) {
  casty::detail::message_records records;
  for (std::uint64_t sequence = 0;;) {
    const auto page = journal_reply<event_page>(system, [&](reply_to<event_page> done) {
      store->load(entity, sequence, page_events_max, std::move(done));
    });
    reject_if(page.last == 0, "the journal has no entity '" + std::string(entity) +
                                  "'; pass the entity_id of its event_sourcing");
    if (page.events.empty()) {
      return records;
    }
    sequence = page.first - 1;
    for (const stored_value& each : page.events) {
      ++sequence;
      if (casty::detail::is_erased_event(each)) {
        records.erase(sequence);
      } else if (const auto record = casty::detail::messages_in(each)) {
        records.apply(*record);
      }
    }
  }
}

std::vector<reminder> reminders_of(actor_system& system, const journal& store,
                                   std::string_view entity_id) {
  using std::chrono::milliseconds;
  const auto records = detail::stored_records(system, store, entity_id);
  std::vector<reminder> found;
  for (const auto& [key, each] : records.reminders()) {
    if (!key.starts_with(casty::detail::call_prefix)) {
      found.push_back({key, std::chrono::sys_time<milliseconds>(milliseconds(each.due)),
                       milliseconds(each.interval), each.message});
    }
  }
  std::ranges::sort(found, {}, [](const reminder& each) { return std::tie(each.due, each.key); });
  return found;
}

}  // namespace casty::testkit
