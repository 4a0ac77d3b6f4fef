#include "casty/persistence/detail/journal_client.hpp"

#include <string>

#include "wire/label_marks.hpp"

namespace casty::detail {

void throw_journal_failure(const journal_use& journal, errc code, std::string_view detail) {
  const std::string entity =
      journal.entity.empty() ? "" : " of '" + std::string(journal.entity) + "'";
  throw error(code, std::string(journal.activity) + entity + " after " +
                        std::to_string(journal.previous) + ": " + std::string(detail));
}

void throw_unreadable(std::string_view entity, std::uint64_t sequence, std::string_view type,
                      const error& failure) {
  throw error(failure.code(), "'" + std::string(entity) + "', " + std::to_string(sequence) + ", " +
                                  std::string(type) + ": " + failure.what());
}

void throw_unknown_event(std::string_view entity, std::uint64_t sequence, std::string_view type) {
  throw error(errc::unknown_type,
              "'" + std::string(entity) + "', " + std::to_string(sequence) + ": " +
                  std::string(type) +
                  " is not an event type of this actor, nor a former name of one; keep "
                  "each stored event, and after a renaming, list its old name in former_names");
}

void throw_gap(std::string_view entity, std::uint64_t wanted, std::uint64_t found) {
  throw error(errc::corrupt, "'" + std::string(entity) + "': event " + std::to_string(wanted) +
                                 " is missing, the next is " + std::to_string(found));
}

void throw_gone(std::string_view entity, std::uint64_t known, std::uint64_t last) {
  const std::string start =
      known == 0 ? std::string("there is no snapshot")
                 : "the newest snapshot was taken after event " + std::to_string(known);
  throw error(errc::corrupt, "'" + std::string(entity) + "': the newest event was " +
                                 std::to_string(last) + ", but events after " +
                                 std::to_string(known) + " are gone, and " + start);
}

void throw_other_type(const stored_type& stored, const wire::type_label& expected) {
  throw error(errc::schema_mismatch, "the stored type is " + std::string(stored.label().name) +
                                         ", but the expected type is " +
                                         std::string(expected.name));
}

void refuse_snapshots(std::string_view entity, std::uint64_t events) {
  if (events != 0) {
    throw error(errc::bad_argument,
                "'" + std::string(entity) + "': snapshots need a state that can be serialized");
  }
}

void log_snapshot_failure(const logger& log, const journal_use& journal, std::string_view detail) {
  log.warning("a snapshot could not be saved",
              {{"entity", journal.entity}, {"sequence", journal.previous}, {"reason", detail}});
}

void log_ignored(const logger& log, const outdated_snapshot& snapshot) {
  log.info("snapshot has another schema; replaying all events instead",
           {{"entity", snapshot.entity},
            {"sequence", snapshot.sequence},
            {"stored", wire::schema_without_mark(snapshot.stored.description)},
            {"state", wire::schema_without_mark(snapshot.state.description)}});
}

void log_defaulted(const logger& log, const outdated_snapshot& snapshot) {
  log.warning(
      "new fields of the state have their defaults: the snapshot lacks them, and its "
      "events were deleted",
      {{"entity", snapshot.entity},
       {"sequence", snapshot.sequence},
       {"stored", wire::schema_without_mark(snapshot.stored.description)},
       {"state", wire::schema_without_mark(snapshot.state.description)}});
}

void throw_without_events(const outdated_snapshot& snapshot) {
  throw error(errc::schema_mismatch,
              "'" + std::string(snapshot.entity) + "': the snapshot after event " +
                  std::to_string(snapshot.sequence) +
                  " has another schema, and its events were deleted; add an upcaster from " +
                  wire::schema_without_mark(snapshot.stored.description) + " to " +
                  wire::schema_without_mark(snapshot.state.description));
}

}  // namespace casty::detail
