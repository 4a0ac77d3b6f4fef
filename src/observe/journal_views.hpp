/// @file
/// Reads a journal for the program `casty`, one page for each request.
///
///     /journal/entities?after=KEY          `entities`, each with its `id` and its `key`
///     /journal/events?entity=KEY&after=N   `events`, the `last` number, and any `damage`
///     /journal/tail?count=N                the last `events` of all entities
///
/// A key is an id in percent-encoding, because JSON shows some bytes only as escapes.
#pragma once

#include <string>

#include "casty/persistence/journal.hpp"
#include "casty/runtime/system.hpp"
#include "observe/query.hpp"

namespace casty::observe {

/// Blocks for up to `timeout` for each read of the journal.
///
/// @throws  `query_failure`.
[[nodiscard]] std::string journal_json(actor_system& system, const journal& store,
                                       const query& request, duration timeout);

/// Like `journal_json`, for a file that no node uses. With the `parameters` of a copy, a request
/// reads its confirmed events. There are two more requests:
///
///     /journal/copies           `copies`, each with its `name`, `parameters`, the indexes
///                               `confirmed` and `end`; the number of `histories` set aside
///     /journal/records?after=N&confirmed=N
///                               reads a copy up to the index `end`: the number of `unconfirmed`
///                               records, and their `events`
[[nodiscard]] std::string closed_file_json(actor_system& system, const journal& file,
                                           const query& request, duration timeout);

[[nodiscard]] bool journal_responds(actor_system& system, const journal& store, duration timeout);

}  // namespace casty::observe
