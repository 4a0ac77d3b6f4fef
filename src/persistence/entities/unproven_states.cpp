#include "persistence/entities/unproven_states.hpp"

#include <set>
#include <string>

#include "casty/persistence/detail/entity_kind.hpp"
#include "core/reject_if.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

void refuse_unproven_snapshots(std::string_view entity, std::uint64_t events,
                               std::string_view guess) {
  reject_if(events != 0 && !guess.empty(),
            "the snapshots of '" + std::string(entity) +
                "' would lose a part of the state: " + std::string(guess) +
                "; give the field a casty::stored_as, or set is_lossless in casty::schema");
}

void log_unproven_state(system_services& system, const entity_base& entity, std::string_view id) {
  const auto is_first = [&system](const void* subject) {
    return system.measures.unproven_states.change(
        [subject](std::set<const void*>& logged) { return logged.insert(subject).second; });
  };
  const state_codec* const codec = entity.codec();
  const entity_instance* const instance = entity.instance();
  if (instance != nullptr && instance->kind->lacks_default_snapshots &&
      is_first(instance->kind->code->names.data())) {
    if (codec == nullptr) {
      logger(&system).info(
          "entities of this type replay all events, because their state cannot be serialized; "
          "casty::wire::encode names the field in a compile error",
          {{"entity", id}});
    } else {
      logger(&system).warning(
          "entities of this type replay all events, because a snapshot may lose a part of the "
          "state; give the field a casty::stored_as, or set is_lossless in casty::schema",
          {{"entity", id}, {"field", codec->guess}});
    }
  }
}

}  // namespace casty::detail
