/// @file
/// The endpoints of etcd and their addresses. Chooses the server for the next connection.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "consensus/etcd/http_client.hpp"
#include "net/transport/tcp.hpp"

namespace casty::consensus {

/// @thread  One at a time.
class endpoint_list {
 public:
  /// @param urls  One or more.
  /// @throws      `casty::error` with bad_argument.
  endpoint_list(const std::vector<std::string>& urls, net::name_lookup look_up);

  /// Looks up all names, and waits until one has an address or all have failed.
  void await_any(duration timeout);
  /// Takes the results of lookups that have ended meanwhile.
  void poll();

  /// The number of addresses. An endpoint without any counts as one.
  [[nodiscard]] std::size_t servers() const noexcept;
  [[nodiscard]] const http_endpoint& current() const noexcept { return entries_[current_].url; }
  /// The addresses of the current endpoint, best first. While name servers are slow or fail, these
  /// are the addresses of the last lookup.
  ///
  /// @throws  `casty::error` with unavailable.
  [[nodiscard]] std::vector<std::string> addresses(duration timeout);
  /// Records a failure of the current endpoint, and chooses the one whose failure is the oldest.
  ///
  /// @param address    Empty if there was no connection.
  /// @param is_silent  The server has not replied, not even with an error.
  void failed(const std::string& address, bool is_silent);

 private:
  struct entry {
    http_endpoint url;
    std::vector<std::string> addresses = {};
    std::string reason = {};                           // if there is no address
    std::unique_ptr<net::operation> lookup = nullptr;  // while it runs
    duration avoided_until = {};
    std::map<std::string, duration> avoided_addresses = {};
  };

  void look_up(entry& endpoint);

  net::tcp_transport transport_;  // for its resolver; runs only within the calls above
  std::vector<entry> entries_;
  std::size_t current_ = 0;
};

}  // namespace casty::consensus
