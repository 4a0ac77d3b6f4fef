/// @file
/// The operations that a `grouped_journal` gives to its store, and the failures of a store.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "casty/persistence/journal.hpp"

namespace casty::detail {

// A failure of a store. After a final failure, the store is not used again, unless it can reopen.
class store_failure : public error {
 public:
  store_failure(errc code, std::string_view detail, bool is_final) noexcept
      : error(code, detail), is_final_(is_final) {}
  [[nodiscard]] bool is_final() const noexcept { return is_final_; }

 private:
  bool is_final_;
};

struct append_request {
  std::string entity;
  std::uint64_t previous;
  std::vector<stored_value> events;
  std::optional<journal_writer> writer = {};  // of a sharded entity
};
struct admit_request {
  journal_writer writer;
};
struct load_request {
  std::string entity;
  std::uint64_t previous;
  std::size_t count_max;
  bool is_step = false;  // see `stepping_journal`
};
struct save_request {
  std::string entity;
  stored_snapshot snapshot;
  std::uint32_t keep;
  std::optional<journal_writer> writer = {};  // see `fenced_snapshots`
};
struct find_request {
  std::string entity;
};
struct delete_request {
  std::string entity;
  std::uint64_t sequence;
  bool may_skip = false;  // see `skipping_journal`
};
struct list_request {
  std::string previous;
  std::size_t count_max;
  bool with_last_types = false;
};
struct read_request {
  std::uint64_t previous;
  std::size_t count_max;
};

}  // namespace casty::detail
