#include "persistence/detail/unreadable_snapshot.hpp"

#include <exception>

namespace casty::detail {

unreadable_snapshot unreadable_snapshot::from_current_exception(std::uint64_t sequence) {
  try {
    throw;
  } catch (const error& failed) {
    return {.sequence = sequence, .code = failed.code(), .reason = failed.what()};
  } catch (const std::exception& failed) {
    return {.sequence = sequence, .reason = failed.what()};
  } catch (...) {
    return {.sequence = sequence, .reason = "an exception that is not a std::exception"};
  }
}

void unreadable_snapshot::log_ignored(const logger& log, std::string_view entity) const {
  log.warning("snapshot cannot be read; replaying all events instead",
              {{"entity", entity}, {"reason", reason}});
}

// The remedy comes before the reason, because a long text is cut.
void unreadable_snapshot::throw_without_events(std::string_view entity) const {
  const std::string problem =
      sequence == 0 ? "the snapshot is damaged, and its events were deleted; restore a backup"
                    : "the snapshot after event " + std::to_string(sequence) +
                          " cannot be read, and its events were deleted; if the state type has "
                          "changed, add a version and an upcaster, or else restore a backup";
  throw error(code, "'" + std::string(entity) + "': " + problem + ": " + reason);
}

}  // namespace casty::detail
