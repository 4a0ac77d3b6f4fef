/// @file
/// `outside_lists`: the store lists of replicated types that PostgreSQL or etcd keeps beside the
/// agreed log.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "casty/runtime/log.hpp"
#include "consensus/log_store.hpp"
#include "core/retry_schedule.hpp"
#include "net/transport/transport.hpp"

namespace casty::cluster {

/// Repeats each request until the log store replies. Only one is open at a time, because the agreed
/// log shares the connection. The destructor drops all requests, and may run in a callback.
///
/// @thread  The network's thread.
class outside_lists {
 public:
  outside_lists(logger log, net::transport& transport, consensus::log_store& store)
      : log_(log), transport_(transport), store_(store) {}
  outside_lists(const outside_lists&) = delete;
  outside_lists& operator=(const outside_lists&) = delete;

  /// Replaces the list of a type, unless that list has a higher version.
  void keep(const std::string& type, std::uint64_t version, std::string bytes);
  /// Calls `done` once, and later. The bytes are empty if the type does not have a list.
  void read(const std::string& type, std::function<void(std::string bytes)> done);

 private:
  struct request {
    std::string type;
    std::function<void(std::string)> done = {};  // empty for a write of the newest list
  };

  void enqueue(request added);
  void send_next();
  void receive(const request& sent, const consensus::store_reply& reply);

  logger log_;
  net::transport& transport_;
  consensus::log_store& store_;
  std::map<std::string, consensus::keep_list> newest_;  // by type
  std::deque<request> waiting_;
  bool is_busy_ = false;  // with an open request, or with the pause after a failure
  // A failure ends the connection, and an election needs one connection for a whole leader lease.
  casty::detail::retry_schedule retries_{{duration::milliseconds(250), duration::seconds(4)}};
  std::unique_ptr<net::operation> pause_;
  std::shared_ptr<outside_lists*> self_ = std::make_shared<outside_lists*>(this);
};

}  // namespace casty::cluster
