/// @file
/// The work, the state and the events of an entity, as objects of JSON for the program `casty`.
#pragma once

#include <string>
#include <vector>

#include "casty/persistence/journal.hpp"
#include "observe/event_text.hpp"
#include "persistence/messages/work_listing.hpp"

namespace casty::cluster {

/// One row for each item. A further one may have the number of those that are `left_out`. For
/// "show", the last one has the `entity` itself.
[[nodiscard]] std::vector<std::string> work_rows(const casty::detail::work_listing& listing,
                                                 observe::known_names names);
/// One row for each event, and then one with the number of the entity's `last` event.
[[nodiscard]] std::vector<std::string> history_rows(const std::string& entity,
                                                    const event_page& page,
                                                    observe::known_names names);

}  // namespace casty::cluster
