/// @file
/// What a node keeps for the short form of entities: its storage, and the types that a client
/// opens.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/persistence/journal.hpp"
#include "casty/runtime/log.hpp"
#include "cluster/services/storage_findings.hpp"
#include "observe/event_text.hpp"
#include "runtime/services/measures.hpp"

namespace casty {
struct cluster_options;
struct sharding_options;
namespace detail {
struct entity_kind;
}  // namespace detail
namespace sharding {
struct opening_type;
}  // namespace sharding
}  // namespace casty

namespace casty::cluster {

enum class storage_engine : std::uint8_t { memory, sqlite, postgres };

/// @param storage  See `cluster_options::storage`.
/// @throws         `casty::error` with bad_argument. It does not repeat the text, which may have a
///                 password.
[[nodiscard]] storage_engine kind_of_storage(std::string_view storage);

/// The path of a SQLite storage; empty for all others.
[[nodiscard]] std::string sqlite_path_of(std::string_view storage);

/// @thread  Any. The plain fields are set before the program gets its node.
class node_hosting {
 public:
  /// @param is_real  False in a simulation, which must not depend on this machine.
  void configure(const cluster_options& options, bool is_real);
  /// @param starts_empty  Accepts a storage that has changed.
  /// @throws              See `clustered_actor_system::storage`.
  [[nodiscard]] journal opened_storage(const logger& log, bool starts_empty = false);

  /// `check` throws to refuse the start of the program.
  void add_start_check(std::function<void()> check) {
    start_checks_.change([&check](auto& checks) { checks.push_back(std::move(check)); });
  }
  /// A check stays until it has passed.
  void run_start_checks();

  // As in `cluster_options`.
  std::string storage;
  std::string version;
  /// Tells apart nodes with the same private address.
  std::string machine;
  /// Of a simulation. It gets the path or the URI.
  std::function<journal(storage_engine engine, const std::string& place)> open_simulated;
  /// Of the test kit: they come before and after the start of a hosted type.
  std::function<void(sharding_options& options)> adapt_options;
  std::function<void(const std::string& type)> await_type;
  /// Blocks until this node knows whether a running cluster has the copies of a type in memory.
  std::function<void(const std::string& type)> await_cluster;
  std::shared_ptr<storage_findings> findings = std::make_shared<storage_findings>();

  /// The names of a type's values, and then those of the other hosted types, to which it may send.
  [[nodiscard]] std::vector<wire::detail::named_value> names_for(const std::string& type) const;

  /// By the name of the type.
  detail::locked<std::map<std::string, std::weak_ptr<sharding::opening_type>, std::less<>>> opening;
  detail::locked<std::map<std::string, std::shared_ptr<const observe::known_names>>> names;
  detail::locked<std::map<std::string, std::weak_ptr<const detail::entity_kind>>> kinds;

 private:
  std::string data_dir_;
  std::string config_file_;
  std::string start_folder_;  // relative paths begin there
  bool has_seeds_ = false;
  detail::locked<std::vector<std::function<void()>>> start_checks_;
  std::mutex mutex_;
  std::optional<journal> opened_;
};

}  // namespace casty::cluster
