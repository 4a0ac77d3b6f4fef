/// @file
/// The places of the logs in a shard. They obey its exports and imports: see `storage_limit`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "casty/core/detail/fencing_token.hpp"
#include "persistence/log/log_place.hpp"
#include "replication/shard_journal.hpp"

namespace casty::sharding {

class shard_access;

[[noreturn]] void throw_other_owner();

/// An export must see a still picture of the shard, although many actors write to its journal. So
/// each log waits while the shard is held or closed, and postpones deletions while it is frozen.
///
/// By itself, it is the place of a descendant that shares the journal of its entity, without
/// fencing.
class limited_place : public detail::log_place {
 public:
  explicit limited_place(const shard_access& access,
                         const std::atomic<std::uint64_t>* epoch = nullptr) noexcept
      : log_place(epoch), access_(&access) {}

  [[nodiscard]] task<void> open(const detail::entity_log& log, detail::log_admission& admitted,
                                unsigned& own_outages) const final;
  void append(const detail::entity_log& log, std::vector<stored_value>& events,
              detail::append_options options, reply_to<journal_status>&& done) const final;
  void append_ended(result<journal_status>& reply) const final;
  void record_name(const detail::entity_log& log,
                   const detail::log_admission& admitted) const final;
  void delete_events(const detail::entity_log& log, std::uint64_t sequence) const final;
  void delete_erased(const detail::entity_log& log, std::uint64_t sequence) const final;
  void call_failed(const detail::entity_log& log, const error& failure) const override;
  [[nodiscard]] bool is_frozen() const noexcept final;
  [[nodiscard]] const detail::wake_host* wakes() const noexcept final;

 protected:
  struct write {
    const journal& named;
    std::string_view id;
    std::uint64_t previous;
    detail::append_options options;
  };

  [[nodiscard]] const shard_access& access() const noexcept { return *access_; }

 private:
  /// Returns false if the log must be admitted again, in a higher epoch.
  [[nodiscard]] virtual bool is_above_floor(const detail::log_admission& /*admitted*/) const {
    return true;
  }
  [[nodiscard]] virtual task<void> admit(const detail::entity_log& log,
                                         detail::log_admission& admitted,
                                         unsigned& own_outages) const;
  /// Passes a write to the journal. Its epoch is not 0.
  virtual void send(const write& sent, std::vector<stored_value>& events,
                    reply_to<journal_status>&& done) const;

  const shard_access* access_;
};

/// In a journal that several nodes share, a former owner may still write. So a log first becomes
/// the writer of its shard, and the journal refuses each write with an earlier epoch.
class fenced_place : public limited_place {
 public:
  fenced_place(const shard_access& access, const detail::fencing_token& token) noexcept
      : limited_place(access, &token.epoch), token_(&token) {}

  void save_snapshot(const detail::entity_log& log, std::string_view name,
                     stored_snapshot&& snapshot, std::uint32_t keep,
                     reply_to<journal_status>&& done) const final;
  void call_failed(const detail::entity_log& log, const error& failure) const final;
  [[nodiscard]] bool has_lease() const noexcept final { return token_->host->has_lease(); }

 private:
  [[nodiscard]] bool is_above_floor(const detail::log_admission& admitted) const final;
  [[nodiscard]] task<void> admit(const detail::entity_log& log, detail::log_admission& admitted,
                                 unsigned& own_outages) const final;
  [[nodiscard]] virtual pending<journal_status> become_writer(const detail::entity_log& log,
                                                              std::uint64_t epoch) const;
  void send(const write& sent, std::vector<stored_value>& events,
            reply_to<journal_status>&& done) const override;

  const detail::fencing_token* token_;
};

/// In a replicated shard, the stream replaces the journal that an actor names. It has one group of
/// writers, and loses only the end of its writes.
class stream_place final : public fenced_place {
 public:
  stream_place(const shard_access& access, const detail::fencing_token& token,
               const std::shared_ptr<replication::stream_journal>& stream)
      : fenced_place(access, token), stream_(stream.get()), store_(stream) {}

  [[nodiscard]] const journal& store(const detail::entity_log& /*log*/) const noexcept override {
    return store_;
  }
  [[nodiscard]] bool has_late_writes() const noexcept override { return false; }
  [[nodiscard]] bool opens_without_call() const noexcept override { return true; }
  [[nodiscard]] journal_status check_size(const detail::entity_log& log,
                                          const std::vector<stored_value>& events,
                                          std::size_t more_bytes) const override;
  [[nodiscard]] task<std::uint64_t> epoch_of_mark(const detail::entity_log& log,
                                                  std::string_view mark) const override;
  void skip_to(const detail::entity_log& log, std::uint64_t sequence,
               reply_to<journal_status>&& done) const override;

 private:
  [[nodiscard]] pending<journal_status> become_writer(const detail::entity_log& log,
                                                      std::uint64_t epoch) const override;
  void send(const write& sent, std::vector<stored_value>& events,
            reply_to<journal_status>&& done) const override;

  replication::stream_journal* stream_;
  journal store_;  // owns the stream
};

}  // namespace casty::sharding
