/// @file
/// The objects of distributed data that a node has opened. Operators list their structures.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/persistence/journal.hpp"
#include "core/containers.hpp"

namespace casty::cluster {

/// The steps of an object while its node terminates, before the node leaves its cluster.
enum class data_phase : std::uint8_t {
  running,
  finishing_jobs,  ///< consumers get no further elements; it ends with the last reservation
  closing,         ///< threads begin no operations; it ends with the earlier operations
};

/// Like `event_journal::load`, for one data shard in an archive. It throws in place of a failure.
using archived_shard = std::function<event_page(std::uint64_t previous)>;

/// The content of an archived object, in the form that an object of this node stores.
struct converted_data {
  struct entity {
    std::uint32_t shard = 0;
    std::string name = {};
    std::uint64_t previous = 0;  // the sequence number before the first event
    std::vector<stored_value> events = {};
  };

  std::vector<entity> entities = {};
  std::uint64_t epoch = 0;  // no archived ticket has a greater one
};

/// A change of all shards of an object.
struct data_order {
  /// Each shard replaces its events by a checkpoint, which lacks the values that were removed.
  bool drops_history = false;
  /// Otherwise: a type, and the ids of its entities whose subscriptions end.
  std::vector<std::string> names = {};
};

/// The new name of a type of entities, and the id of one of them.
using entity_renamer =
    std::function<std::pair<std::string, std::string>(std::string_view type, std::string_view id)>;

/// The library casty-ddata implements it.
///
/// @thread  Any.
class data_object {
 public:
  virtual ~data_object() = default;
  /// Calls `done` with the structures in JSON, from any thread. A node that terminates may drop it.
  virtual void describe(std::function<void(std::string)> done) = 0;
  /// Calls `done` like `describe`.
  virtual void order(data_order given, std::function<void(const journal_status&)> done) = 0;
  /// For an import. Equal shards give an equal result.
  ///
  /// @throws  `casty::error` with corrupt or unknown_type.
  [[nodiscard]] virtual converted_data convert(const std::vector<archived_shard>& shards,
                                               const entity_renamer& rename) const = 0;
  virtual void begin_phase(data_phase next) = 0;
  [[nodiscard]] virtual bool has_ended_phase() const = 0;
};

/// @thread  Any.
class data_objects {
 public:
  using object_ptr = std::shared_ptr<data_object>;

  /// Calls `open` if the name is new. Two threads never open objects at the same time.
  [[nodiscard]] object_ptr find_or_open(const std::string& name,
                                        const std::function<object_ptr()>& open) {
    const std::lock_guard opening(opening_mutex_);
    if (const auto found = objects_.find(name); found != objects_.end()) {
      return found->second;
    }
    object_ptr opened = open();
    const std::lock_guard lock(mutex_);
    return objects_[name] = std::move(opened);
  }

  /// Null if this node has not opened the object.
  [[nodiscard]] object_ptr find(const std::string& name) {
    const std::lock_guard lock(mutex_);
    const auto found = objects_.find(name);
    return found == objects_.end() ? nullptr : found->second;
  }
  /// In the order of their names. It does not wait for an object that is being opened.
  [[nodiscard]] std::vector<object_ptr> list() {
    const std::lock_guard lock(mutex_);
    return transformed(objects_, [](const auto& each) { return each.second; });
  }

 private:
  // A change of `objects_` needs both mutexes.
  std::mutex opening_mutex_;
  std::mutex mutex_;
  std::map<std::string, object_ptr> objects_;
};

}  // namespace casty::cluster
