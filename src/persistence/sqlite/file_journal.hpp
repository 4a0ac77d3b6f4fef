/// @file
/// `file_journal`: a journal in a SQLite file, with the stream stores of replicated types.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "persistence/grouped_journal.hpp"
#include "persistence/sqlite/store.hpp"
#include "persistence/stepping_journal.hpp"

namespace casty::sqlite {

/// @thread  Any.
class file_journal final : public detail::grouped_journal<store>,
                           public detail::stepping_journal,
                           public streams::stream_source,
                           public std::enable_shared_from_this<file_journal> {
 public:
  file_journal(const std::string& path, const sqlite_options& options, const char* vfs,
               const stream_limits& limits);

  void persist(std::string_view entity, std::uint64_t previous, std::vector<stored_value> events,
               reply_to<journal_status> done) override;
  void persist_as(const journal_writer& admitted, std::string_view entity, std::uint64_t previous,
                  std::vector<stored_value> events, reply_to<journal_status> done) override;
  void load_step(std::string_view entity, std::uint64_t previous, std::size_t count_max,
                 reply_to<event_page> done) override;

  /// Includes the writes that have begun since the file was opened.
  [[nodiscard]] streams::journal_contents contents() override;
  [[nodiscard]] streams::store_medium medium() const noexcept override { return medium_; }
  [[nodiscard]] std::shared_ptr<streams::stream_store> open(std::string_view type,
                                                            std::uint32_t num_shards) override;
  [[nodiscard]] std::optional<stored_value> note(const std::string& name) override;
  void save_note(const std::string& name, const stored_value& content) override;
  [[nodiscard]] std::optional<std::vector<stored_type>> labels_since(
      const std::string& note) override;
  /// Like `stream_store::backup`, but the file needs no store.
  void back_up(const std::string& path, streams::store_id new_id, reply_to<journal_status> done);

  void commit_in_bulk() override { writer().widen_next_group(); }

 private:
  class opened_store;

  [[nodiscard]] streams::stream_source* source_of_streams() noexcept override { return this; }
  void note_plain_entity(std::string_view entity);
  void note_store(const streams::journal_contents::replicated_type& type);
  void note_reset(const std::string& type);

  streams::store_medium medium_;
  std::mutex mutex_;
  std::set<std::string, std::less<>> open_types_;
  streams::journal_contents contents_;
  std::map<std::string, stored_value> new_notes_;  // since the file was opened
  bool has_closed_store_ = false;
  std::atomic<bool> has_plain_events_ = false;  // saves the mutex
};

}  // namespace casty::sqlite
