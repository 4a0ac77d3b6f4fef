#include "persistence/entities/unproven_states.hpp"

#include <set>

#include "casty/persistence/detail/entity_kind.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

void log_unproven_state(system_services& system, const entity_base& entity, std::string_view id) {
  const auto is_first = [&system](const void* subject) {
    return system.measures.unproven_states.change(
        [subject](std::set<const void*>& logged) { return logged.insert(subject).second; });
  };
  const state_codec* const codec = entity.codec();
  const entity_instance* const instance = entity.instance();
  if (instance == nullptr || !instance->kind->lacks_default_snapshots) {
    if (codec != nullptr && !codec->guess.empty() && entity.snapshots().events != 0 &&
        is_first(codec)) {
      logger(&system).warning(
          "the snapshots of this type may lose a part of the state; give the field a "
          "casty::stored_as, or set is_lossless in casty::schema",
          {{"entity", id}, {"field", codec->guess}});
    }
  } else if (is_first(instance->kind->code->names.data())) {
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
