/// @file
/// The place of an entity's events: the journal that it names, or the storage of its shard.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "casty/core/result.hpp"
#include "casty/core/task.hpp"
#include "casty/persistence/detail/request_records.hpp"
#include "casty/persistence/journal.hpp"

namespace casty::detail {

class entity_log;
class wake_host;

/// The terms on which a place has admitted a log.
struct log_admission {
  std::uint64_t epoch = 0;
  epoch_floors floors;
  // With one of these, `record_name` follows the first append.
  bool lacks_owner = false;
  bool lacks_naming = false;
};

struct append_options {
  std::uint64_t epoch = 0;  // the append fails in another one; 0 stands for the current epoch
  bool is_early = false;    // a stream replies when the events have their place before later ones
};

/// Outside of a shard, an actor calls its journal directly. In a shard, its calls must also be
/// fenced, go to a replicated stream, or wait for an export. A place hides these differences from
/// `entity_log`. This base class is the direct way; sharding/storage/log_places.hpp has the others.
///
/// Invariant: a place keeps nothing about a single log, so all logs of a shard share one object.
///
/// @thread  Any. Each function runs on the thread of the log's actor.
class log_place {
 public:
  /// @param epoch  Outlives the place. Null: logs are not fenced here.
  explicit constexpr log_place(const std::atomic<std::uint64_t>* epoch = nullptr) noexcept
      : epoch_(epoch) {}
  log_place(const log_place&) = delete;
  log_place& operator=(const log_place&) = delete;
  virtual ~log_place() = default;

  /// The epoch of a running entity is raised if another cluster may have written to its journal.
  [[nodiscard]] bool has_epoch(std::uint64_t admitted) const noexcept {
    return epoch_ == nullptr || epoch_->load(std::memory_order_relaxed) == admitted;
  }

  /// Waits until the log may be read and written.
  ///
  /// @param own_outages  Is reset if the earlier attempts have failed for reasons of the shard.
  [[nodiscard]] virtual task<void> open(const entity_log& log, log_admission& admitted,
                                        unsigned& own_outages) const;
  /// The journal that has the events of the log.
  [[nodiscard]] virtual const journal& store(const entity_log& log) const noexcept;
  virtual void append(const entity_log& log, std::vector<stored_value>& events,
                      append_options options, reply_to<journal_status>&& done) const;
  /// @param name  That of the log, or of one of its notes.
  virtual void save_snapshot(const entity_log& log, std::string_view name,
                             stored_snapshot&& snapshot, std::uint32_t keep,
                             reply_to<journal_status>&& done) const;
  /// False if `open` is a call of the journal. Otherwise it may wait for its shard alone.
  [[nodiscard]] virtual bool opens_without_call() const noexcept { return false; }
  /// @param more_bytes  Of records that will be added.
  /// @returns           A failure if `append` would refuse the size.
  [[nodiscard]] virtual journal_status check_size(const entity_log& /*log*/,
                                                  const std::vector<stored_value>& /*events*/,
                                                  std::size_t /*more_bytes*/) const {
    return {};
  }
  /// May turn the reply into a failure.
  virtual void append_ended(result<journal_status>& /*reply*/) const {}
  /// Stores the type that uses the name of the log, and how that type builds its names.
  virtual void record_name(const entity_log& /*log*/, const log_admission& /*admitted*/) const {}
  virtual void delete_events(const entity_log& log, std::uint64_t sequence) const;
  /// A call has failed, and the log will throw `failure` unless this function throws.
  virtual void call_failed(const entity_log& /*log*/, const error& /*failure*/) const {}

  // As in `entity_log`.
  [[nodiscard]] virtual bool has_lease() const noexcept { return true; }
  [[nodiscard]] virtual bool is_frozen() const noexcept { return false; }
  [[nodiscard]] virtual bool has_late_writes() const noexcept { return true; }
  [[nodiscard]] virtual const wake_host* wakes() const noexcept { return nullptr; }
  [[nodiscard]] virtual task<std::uint64_t> epoch_of_mark(const entity_log& log,
                                                          std::string_view mark) const;
  virtual void skip_to(const entity_log& log, std::uint64_t sequence,
                       reply_to<journal_status>&& done) const;
  virtual void delete_erased(const entity_log& log, std::uint64_t sequence) const {
    delete_events(log, sequence);
  }

 private:
  const std::atomic<std::uint64_t>* epoch_;
};

}  // namespace casty::detail
