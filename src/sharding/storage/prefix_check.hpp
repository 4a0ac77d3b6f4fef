/// @file
/// Keeps a type whose `name_prefix` has changed, or was forgotten in a switch to `host`, from
/// looking empty.
///
/// A shared journal, and a file with replicas, record the prefix. Another prefix is refused while
/// entities with the recorded one exist.
///
/// The names themselves decide for a hosted type without such a record: it is refused if it has run
/// before, and its storage has entities, but none with its prefix. A stream belongs to one type, so
/// that works for any prefix, and also on a new disk. A shared journal also has the entities of
/// other types, so there it applies only to the default prefix.
#pragma once

#include <string>

#include "casty/core/task.hpp"
#include "casty/persistence/journal.hpp"
#include "sharding/storage/start_guard.hpp"

namespace casty::sharding {

// Each returns the text of the refusal, or an empty one. The tasks throw the failure of the
// journal.

[[nodiscard]] std::string check_prefix_in_file(streams::stream_source& file,
                                               const start_guard& guard);
[[nodiscard]] task<std::string> check_prefix_in_stream(detail::cell* self, journal store,
                                                       std::string type, std::string prefix);
/// @param has_run  The journal has claims of the type.
[[nodiscard]] task<std::string> check_prefix_in_journal(detail::cell* self, journal store,
                                                        start_guard guard, bool has_run);

}  // namespace casty::sharding
