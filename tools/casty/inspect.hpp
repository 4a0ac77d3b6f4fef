/// @file
/// The commands that only look: `top`, `tree`, `entity` and `journal`. They return the exit status.
#pragma once

#include "arguments.hpp"

namespace tool {

[[nodiscard]] int show_top(const arguments& asked);
[[nodiscard]] int show_tree(const arguments& asked);
[[nodiscard]] int show_entity(const arguments& asked);
[[nodiscard]] int show_entity_ids(const arguments& asked);
[[nodiscard]] int show_journal(const arguments& asked);
[[nodiscard]] int accept_loss(const arguments& asked);

}  // namespace tool
