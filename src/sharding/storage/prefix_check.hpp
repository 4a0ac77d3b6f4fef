/// @file
/// Keeps a type that switches to `host`, and forgets its former `name_prefix`, from looking empty.
///
/// A type with the default prefix is refused if it has run before, and its storage has entities,
/// but none with that prefix. A stream belongs to one type, so its names decide. A shared journal
/// also has the entities of other types. There, a new type stores a mark before its first claim.
#pragma once

#include <string>
#include <string_view>

#include "casty/core/task.hpp"
#include "casty/persistence/journal.hpp"

namespace casty::sharding {

/// The text of the refusal. Empty if this stored name fits the type, or is one of casty itself.
[[nodiscard]] std::string prefix_refusal(const std::string& type, std::string_view stored_name);

// Both return the text of the refusal, or an empty one, and throw the failure of the journal.
[[nodiscard]] task<std::string> check_prefix_in_stream(detail::cell* self, journal store,
                                                       std::string type);
/// @param has_run  The journal has claims of the type.
[[nodiscard]] task<std::string> check_prefix_in_journal(detail::cell* self, journal store,
                                                        std::string system, std::string type,
                                                        bool has_run);

}  // namespace casty::sharding
