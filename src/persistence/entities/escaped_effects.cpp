#include "persistence/entities/escaped_effects.hpp"

#include <new>
#include <string>
#include <string_view>

#include "casty/persistence/detail/entity_kind.hpp"
#include "casty/runtime/context.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

void report_escaped_effect(const entity_base& entity, handler_kind handler,
                           const message_operations& sent) noexcept try {
  const entity_instance* const instance = entity.instance();
  if (instance == nullptr) {
    return;
  }
  const std::string_view text =
      handler == handler_kind::command
          ? "a command handler sends a message before its commit, so a retry or a failed write "
            "repeats that message; send it in ctx.after_commit, or through ctx.outbox()"
          : "an event handler sends a message, so each replay repeats that message; send it from "
            "the command handler, in ctx.after_commit or through ctx.outbox()";
  // Each actor of `stored_in` has a type of its own, so the table of names stands for the code.
  const auto code = reinterpret_cast<std::uintptr_t>(instance->kind->code->names.data());
  system_services& system = *system_of(actor_of(entity));
  if (system.measures.is_first_report(std::to_string(code).append(text).append(sent.name))) {
    system.log.write(log_level::warning, text,
                     {{"entity", instance->name}, {"message", sent.name}});
  }
} catch (const std::bad_alloc&) {
  return;  // the next message is reported
}

}  // namespace casty::detail
