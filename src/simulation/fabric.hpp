/// @file
/// The simulated network between nodes: links that are cut, held, delayed or lossy, and the
/// connections over them.
///
///     write() --> coming --over the link--> arrived --> received()
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "net/transport/transport.hpp"
#include "simulation/world.hpp"

namespace casty::simulation {

/// One direction between two addresses. Several faults may cut or hold it.
struct link {
  unsigned cuts = 0;   // nothing arrives, and TCP gives up after a while
  unsigned holds = 0;  // nothing arrives, and no connection times out
  duration delay = {};
  std::uint64_t bytes_per_second = 0;  // 0: no limit
  duration free_at = {};

  [[nodiscard]] bool is_open() const noexcept { return cuts == 0 && holds == 0; }
};

struct written {
  duration sent_at = {};
  std::size_t bytes = 0;
};

/// One end of a connection.
struct stream_end {
  std::string address;
  process_number process = nobody;
  net::stream_events* events = nullptr;
  bool is_closed = false;  // by its process
  duration closed_at = {};
  bool is_torn = false;  // its process has died, and the bytes on their way from there are lost
  std::string in_transit = {};            // bytes on their way to this end
  std::deque<written> when_written = {};  // of the bytes in `in_transit`
  std::string arrived = {};               // bytes that were not read yet
  bool is_moving = false;
  bool is_reading = false;
  bool has_received = false;
  std::size_t unacknowledged = 0;  // bytes that were written here
  duration progress = {};          // when `unacknowledged` was last reduced
  bool waits_for_permit = false;
  bool is_watched = false;
};

struct connection {
  stream_end ends[2];
  link* to[2] = {};
  link* inbound[2] = {};
  bool is_reset = false;
  bool is_half_open = false;  // both ends consider it open, but nothing arrives
};

class fabric {
 public:
  using shared_connection = std::shared_ptr<connection>;
  using taker = std::function<void(std::unique_ptr<net::stream>)>;
  using caller = std::function<void(std::unique_ptr<net::stream>, std::string_view reason)>;

  explicit fabric(world& world) noexcept : world_(world) {}
  fabric(const fabric&) = delete;
  fabric& operator=(const fabric&) = delete;
  // Scheduled events refer to the fabric.
  ~fabric() { world_.drop_events(); }

  [[nodiscard]] world& simulated_world() noexcept { return world_; }

  // For transports.
  void listen(const std::string& address, process_number process, taker called);
  void end_listening(const std::string& address) { listeners_.erase(address); }
  /// `done` is held weakly: the caller cancels the connection by releasing it.
  void connect(const std::string& from, const std::string& to, process_number process,
               const std::weak_ptr<caller>& done);
  void write(const shared_connection& connection, int end, byte_view bytes);
  void start(const shared_connection& connection, int end);
  void close(const shared_connection& connection, int end);

  /// The reply of name servers about an address; null if it is its own. Without addresses, no name
  /// server replies.
  [[nodiscard]] const std::vector<std::string>* addresses_of(const std::string& address) const {
    const auto found = names_.find(address);
    return found == names_.end() ? nullptr : &found->second;
  }
  void set_addresses(const std::string& address, std::vector<std::string> addresses) {
    names_.insert_or_assign(address, std::move(addresses));
  }

  // Faults.
  [[nodiscard]] link& between(const std::string& from, const std::string& to) {
    return links_[{from, to}];
  }
  /// The bandwidth that all links to this address share, unless they have their own limit.
  [[nodiscard]] link& inbound(const std::string& to) { return between("", to); }
  void cut(const std::string& from, const std::string& to) { ++between(from, to).cuts; }
  void mend(const std::string& from, const std::string& to);
  void hold(const std::string& from, const std::string& to) { ++between(from, to).holds; }
  void release(const std::string& from, const std::string& to);
  /// Ends all faults of links.
  void heal();
  /// Loses this part of all packets, from 0 to below 1. Lost packets are sent again later.
  void lose(double part) noexcept { lost_below_ = static_cast<std::uint64_t>(part * 0x1p64); }
  /// Act on the connections between two addresses, in both directions. If `to` is empty, on all
  /// connections of `from`.
  void reset(const std::string& from, const std::string& to);
  void leave_half_open(const std::string& from, const std::string& to);
  void reset_all();
  /// The process at this address has died. Its peers notice it over their links, after the bytes
  /// that were on their way, or instead of them.
  void end_process(const std::string& address);
  /// The machine at this address does not respond at all, so its peers get no error either.
  void unplug(const std::string& address);
  void plug_in(const std::string& address) { unplugged_.erase(address); }

  /// The number of connections that were ever made.
  [[nodiscard]] std::size_t connections() const noexcept { return made_; }

 private:
  struct listener {
    process_number process;
    taker called;
  };
  struct call {
    std::string from;
    std::string to;
    process_number process;
    std::weak_ptr<caller> done;
  };

  void arrive(const call& from);
  void open(const call& request, const listener& to);

  void move(const shared_connection& connection, int end);
  void arrive(const shared_connection& connection, int end, std::size_t count);
  void read(const shared_connection& connection, int end);
  void acknowledge(const shared_connection& connection, int end, std::size_t count);
  void watch(const shared_connection& connection, int end);
  void tear(const shared_connection& connection, int end);
  void arrive_torn(const shared_connection& connection, int end);
  void tell_closed(const shared_connection& connection, int end, const char* reason);
  void reset(const shared_connection& connection);
  // Calls `again` when links have changed.
  void stall(std::function<void()> again) { stalled_.push_back(std::move(again)); }
  void retry_stalled();
  [[nodiscard]] std::vector<shared_connection> open_between(const std::string& from,
                                                            const std::string& to);

  world& world_;
  std::map<std::string, listener> listeners_;
  std::map<std::string, std::vector<std::string>> names_;
  std::map<std::pair<std::string, std::string>, link> links_;
  std::vector<std::weak_ptr<connection>> open_;
  std::vector<std::function<void()>> stalled_;
  std::set<std::string> unplugged_;
  std::uint64_t lost_below_ = 0;  // a packet is lost if its random number is below this
  std::size_t made_ = 0;
};

}  // namespace casty::simulation
