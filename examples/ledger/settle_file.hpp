/// @file
/// The command `ledger run`.
#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "ledger/journal/books.hpp"
#include "ledger/options.hpp"
#include "ledger/signals.hpp"

namespace ledger {

/// On a node of a cluster, this text and the number of settled bytes follow each batch.
inline constexpr std::string_view batch_settled = "settled up to byte ";

using books_opener = std::function<std::shared_ptr<books>(const books_options&)>;

/// @returns  `exit_done` or `exit_not_verified`.
/// @throws   file_error, also if all lines are rejected; interrupted: no output file was written,
///           but the lines read so far were settled and summarized.
[[nodiscard]] int settle_file(const run_options& options, signals& stopped,
                              const books_opener& open = &open_books);

}  // namespace ledger
