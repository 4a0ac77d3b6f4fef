/// @file
/// The steps of a listing of ids that dumps use, too.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "archive/part_client.hpp"

namespace casty::archive {

/// @throws  `casty::error` with bad_argument if the type has no stored entities with ids.
[[nodiscard]] task<storage_layout> listable_layout(part_client* client, std::string type);
/// Returns up to 1,000 ids of entities that are not erased, and none at the end.
[[nodiscard]] task<std::vector<std::string>> ids_after(part_client* client,
                                                       const storage_layout* layout,
                                                       std::string cursor);
[[nodiscard]] std::string cursor_after(const storage_layout& layout, std::string_view id);
/// Whether casty keeps its own records under this name in the journal.
[[nodiscard]] bool is_of_casty(const part_client& client, const storage_layout& layout,
                               std::string_view name);

}  // namespace casty::archive
