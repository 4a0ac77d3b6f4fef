#include "ddata/shard/feed_followers.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace casty::ddata {

void feed_followers::add(const session_id& session, std::uint64_t seen, duration ends_at,
                         reply_to<data_replies> to) {
  follower& added = followers_[session];
  budget_.give_back(added.sent);
  if (!added.is_due) {
    due_.push_back(session);
  }
  added = {seen, ends_at, std::move(to), {}, true};
}

void feed_followers::wake(const session_id& session, follower& waiting) {
  if (waiting.to && !std::exchange(waiting.is_due, true)) {
    waiting.seen = std::max(waiting.seen, confirmed_);
    due_.push_back(session);
  }
}

void feed_followers::confirm(std::uint64_t revision) {
  for (const auto* const changed : feed_->changed_since(confirmed_)) {
    for (const auto& [session, claims] : changed->second.sessions) {
      if (const auto found = followers_.find(session); found != followers_.end()) {
        wake(session, found->second);
      }
    }
  }
  confirmed_ = revision;
}

void feed_followers::end_old(duration now) {
  std::erase_if(followers_, [now](const auto& each) {
    return !each.second.to && now >= each.second.sent.ends_at;
  });
  for (auto& [session, each] : followers_) {
    if (now >= each.ends_at) {
      wake(session, each);
    }
  }
}

void feed_followers::send_due(duration now) {
  for (; !due_.empty() && budget_.allows(now); due_.pop_front()) {
    follower& next = followers_[due_.front()];
    next.is_due = false;
    std::string entries = feed_->entries_for(due_.front(), next.seen, confirmed_);
    if (entries.empty() && now >= next.ends_at) {
      entries = encoded({code_of(feed_code::end), std::max(next.seen, confirmed_)});
    }
    if (next.to && !entries.empty()) {
      next.sent = budget_.take(entries.size());
      next.to->tell({0, std::move(entries)});
      next.to.reset();
    }
  }
}

}  // namespace casty::ddata
