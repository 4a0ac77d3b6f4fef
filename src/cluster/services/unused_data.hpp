/// @file
/// Warns of stored data that no type uses, as after the renaming of a type or of the cluster.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "casty/runtime/log.hpp"
#include "net/transport/transport.hpp"

namespace casty::cluster {

/// The data that a type has found in its journal, beside its own.
struct found_data {
  /// For each name in the journal, the type that would use it; empty if it is of another cluster.
  std::map<std::string, std::string> types = {};
  std::string new_type = {};    // the finder, if the journal has nothing of it
  bool is_in_database = false;  // the finder could look only after the node had joined
};

/// Waits until the program has stopped spawning types, and reports each name once. Beside a new
/// type, it reports before the node becomes ready.
///
/// @thread  The network's.
class unused_data {
 public:
  unused_data(logger log, net::transport& transport,
              std::function<bool(const std::string& type)> is_used)
      : log_(std::move(log)), transport_(transport), is_used_(std::move(is_used)) {}

  void add(found_data found);
  /// Call it when the data of a type was deleted.
  void forget(const std::string& type);
  /// Call it when this node has spawned a type.
  void postpone();
  /// The program will spawn no further types.
  ///
  /// @param is_used_here  Whether this node has spawned a type.
  void program_started(std::function<bool(const std::string& type)> is_used_here);

 private:
  [[nodiscard]] bool has_new_type() const;
  void report(const std::function<bool(const std::string&)>& is_used);

  logger log_;
  net::transport& transport_;
  std::function<bool(const std::string&)> is_used_;
  std::function<bool(const std::string&)> is_used_here_;  // empty until the program has started
  std::vector<found_data> waiting_;
  std::set<std::string> reported_;
  std::unique_ptr<net::operation> timer_;
};

}  // namespace casty::cluster
