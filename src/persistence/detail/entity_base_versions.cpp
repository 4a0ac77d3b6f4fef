// The reaction of an entity to data that a later version of its program has stored.
#include <set>

#include "casty/core/detail/fencing_token.hpp"
#include "casty/persistence/detail/entity_base.hpp"
#include "casty/persistence/event_sourcing.hpp"
#include "casty/persistence/events.hpp"
#include "casty/runtime/context.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

void entity_base::become_partial(const stored_type& stored) {
  const entity_settings entity = settings();
  is_partial_ = !entity.snapshots.drops_unknown_fields;
  const wire::type_label& label = stored.label();
  system_services& system = *system_of(self_);
  const bool is_first = system.measures.newer_types.change(
      [&](std::set<const void*>& logged) { return logged.insert(&label).second; });
  if (is_first) {
    logger(&system).warning(
        is_partial_ ? "a later program has stored more than this one reads; such entities save no "
                      "snapshot and delete no event"
                    : "a later program has stored more than this one reads; the next snapshot "
                      "drops that",
        {{"entity", entity.id}, {"type", label.name}, {"stored", label.description}});
  }
}

void entity_base::report_unreadable(const error& failure) {
  set_unreadable(self_);
  event_stream(system_of(self_)).publish(entity_unreadable{settings().id, failure.what()});
}

}  // namespace casty::detail
