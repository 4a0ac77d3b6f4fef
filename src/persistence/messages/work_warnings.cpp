#include "persistence/messages/work_warnings.hpp"

#include <algorithm>
#include <optional>
#include <set>
#include <string>

#include "casty/runtime/context.hpp"
#include "runtime/messaging/limited_log.hpp"

namespace casty::detail {

namespace {

// A failover of the receiver takes less time.
constexpr wall_ms reported_delivery_age = 60'000;

}  // namespace

void warn_of_empty_ids(const entity_log& sender, const messages_record& added) {
  for (const stored_delivery& each : added.deliveries) {
    const auto is_first = [&each](std::set<std::string>& logged) {
      return logged.insert(each.type).second;
    };
    if (each.id.empty() && system_of(sender.actor())->measures.empty_receivers.change(is_first)) {
      logger(system_of(sender.actor()), sender.actor())
          .warning("an outbox sends to the entity with an empty id; check that the id was set",
                   {{"from", sender.id()}, {"to_type", each.type}, {"message", each.message.name}});
    }
  }
}

void report_unfinished_erasure(const entity_log& log, const message_records& records,
                               const entity_waker& waker) {
  if (records.erased_at() == 0 || !records.needs_erased_events() || waker.shard() == nullptr) {
    return;
  }
  // After a downtime, each delivery is old before its first attempt.
  const stored_delivery& open = records.deliveries().begin()->second;
  if (waker.now() - std::max(open.added_at, waker.shard()->owned_since()) < reported_delivery_age) {
    return;
  }
  system_services& system = *system_of(log.actor());
  entity_meter& meter = waker.shard()->meter();
  meter.unfinished_erasure.change([&](std::optional<entity_trouble>& last) {
    last = {log.id(),
            "keeps its data, because a delivery in its outbox is stuck. Repair the receiver, or "
            "drop the delivery; casty entity --work lists it",
            system.now().count()};
  });
  log_limited(system, meter.erasure_log, log_level::warning,
              "an erased entity keeps its data until a delivery ends; repair its receiver, or drop "
              "it with casty entity --drop",
              {{"entity", log.id()},
               {"item", "delivery:" + std::to_string(open.number.index)},
               {"to", open.type + '/' + open.id}});
}

void forget_unfinished_erasure(const entity_log& log, const entity_waker& waker) {
  if (const wake_host* const shard = waker.shard()) {
    shard->meter().unfinished_erasure.change([&log](std::optional<entity_trouble>& last) {
      if (last && last->entity == log.id()) {
        last.reset();
      }
    });
  }
}

}  // namespace casty::detail
