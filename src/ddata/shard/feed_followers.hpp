/// @file
/// The open `follow` requests of a data shard, one for each session.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>

#include "ddata/format/messages.hpp"
#include "ddata/shard/feed.hpp"
#include "ddata/shard/send_budget.hpp"

namespace casty::ddata {

/// A request waits without a copy of its entries. Only a change of its channels, or the end of its
/// time, makes it due. So the writes of a shard do not visit idle sessions.
class feed_followers {
 public:
  explicit feed_followers(const feed& source) : feed_(&source) {}

  /// Replaces the earlier request of the session.
  void add(const session_id& session, std::uint64_t seen, duration ends_at,
           reply_to<data_replies> to);
  void remove(const session_id& session) { followers_.erase(session); }
  /// The entries up to this revision may be sent.
  void confirm(std::uint64_t revision);
  void end_old(duration now);
  void send_due(duration now);
  [[nodiscard]] bool empty() const noexcept { return followers_.empty(); }

 private:
  struct follower {
    std::uint64_t seen = 0;
    duration ends_at = {};
    std::optional<reply_to<data_replies>> to = {};  // empty after the reply
    send_budget::charge sent = {};                  // until the next request
    bool is_due = false;  // otherwise, an open request lacks no confirmed entry
  };

  void wake(const session_id& session, follower& waiting);

  const feed* feed_;
  std::uint64_t confirmed_ = 0;
  std::map<session_id, follower> followers_;
  std::deque<session_id> due_;
  send_budget budget_;
};

}  // namespace casty::ddata
