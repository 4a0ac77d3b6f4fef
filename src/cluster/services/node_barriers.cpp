#include "cluster/services/node_barriers.hpp"

#include <algorithm>
#include <iterator>

namespace casty::cluster {

namespace {

constexpr duration barrier_interval = duration::milliseconds(100);  // at which timeouts are checked

using callers = std::vector<node_barriers::caller>;

// The caller has given up if only the copies of its `reply_to` hold the ask.
bool has_given_up(const node_barriers::caller& each) noexcept {
  return __atomic_load_n(&each.ask->holders, __ATOMIC_ACQUIRE) == 1;
}

void release(const callers& released) {
  for (const node_barriers::caller& each : released) {
    each.asker.tell(barrier_passed{});
  }
}

void fail(const callers& failed, errc error) {
  for (const node_barriers::caller& each : failed) {
    detail::reply_access::fail(each.asker, error);
  }
}

// Ends the callers whose time is over.
void expire(duration now, callers& waiting) {
  std::erase_if(waiting, [&](const node_barriers::caller& each) {
    if (now >= each.deadline) {
      detail::reply_access::fail(each.asker, errc::timeout);
    }
    return now >= each.deadline || has_given_up(each);
  });
}

}  // namespace

void node_barriers::arrive(const std::string& name, const caller& arriving) {
  transport_.post([this, name, arriving] {
    add_caller(name, arriving);
    update();
  });
}

void node_barriers::add_caller(const std::string& name, caller arriving) {
  barrier& reached = barriers_[name];
  if (reached.at == stage::withdrawing) {
    reached.next.push_back(std::move(arriving));
  } else if (!reached.callers.empty() && reached.callers.front().parties != arriving.parties) {
    log_.warning("others wait at this barrier for another number of parties",
                 {{"barrier", name},
                  {"parties", arriving.parties},
                  {"others", reached.callers.front().parties}});
    detail::reply_access::fail(arriving.asker, errc::bad_argument);
  } else {
    reached.callers.push_back(std::move(arriving));
  }
}

// Changes are proposed last, because a proposal can end another change at once, and so modify
// `barriers_`.
void node_barriers::update() {
  if (host_.has_left()) {  // this node will not be a member again
    member_ended({});
    for (const auto& [name, reached] : std::exchange(barriers_, {})) {
      fail(reached.callers, errc::unavailable);
    }
  }
  const duration now = transport_.now();
  std::vector<std::pair<std::string, change>> wanted;
  for (auto each = barriers_.begin(); each != barriers_.end();) {
    each = advance(now, *each, wanted) ? std::next(each) : barriers_.erase(each);
  }
  for (const auto& each : wanted) {
    host_.propose(each.second, [this, name = each.first](change_result result) {
      if (const auto found = barriers_.find(name); found != barriers_.end()) {
        settle(*found, result);
      }
      update();
    });
  }
  if (barriers_.empty()) {
    timer_.reset();
  } else if (timer_ == nullptr) {
    timer_ = transport_.after(barrier_interval, [this] {
      timer_.reset();
      update();
    });
  }
}

// Returns false when nobody waits any more.
bool node_barriers::advance(duration now, named_barrier& named,
                            std::vector<std::pair<std::string, change>>& wanted) {
  auto& [name, reached] = named;
  const bool is_member = host_.self() != 0;
  if (reached.at == stage::idle) {
    expire(now, reached.callers);
    if (reached.callers.empty()) {
      return false;
    }
    if (is_member) {
      reached.at = stage::arriving;
      wanted.emplace_back(name, cluster::arrive{name, reached.callers.front().parties});
    }
    return true;
  }
  if (reached.at != stage::waiting || !is_member) {
    return true;
  }
  if (!host_.state()->is_waiting(host_.self(), name)) {
    release(reached.callers);
    return false;
  }
  // The last callers learn their result when the node has withdrawn.
  const bool is_patient = std::ranges::any_of(reached.callers, [&](const caller& each) {
    return now < each.deadline && !has_given_up(each);
  });
  if (is_patient) {
    expire(now, reached.callers);
  } else {
    reached.at = stage::withdrawing;
    wanted.emplace_back(name, withdraw{name});
  }
  return true;
}

// Callers that have come while the node withdrew arrive in the next round.
void node_barriers::begin_again(named_barrier& named) {
  const callers next = std::exchange(named.second, {}).next;
  for (const caller& each : next) {
    add_caller(named.first, each);
  }
}

void node_barriers::settle(named_barrier& named, change_result result) {
  auto& [name, reached] = named;
  if (reached.at == stage::arriving) {
    reached.at = stage::waiting;
    if (result == change_result::applied || result == change_result::unchanged) {
      return;
    }
    reached.at = stage::idle;
    if (result == change_result::too_large) {
      fail(std::exchange(reached.callers, {}), errc::full);
    } else if (result == change_result::parties_differ) {
      log_.warning("others wait at this barrier for another number of parties",
                   {{"barrier", name}, {"parties", reached.callers.front().parties}});
      fail(std::exchange(reached.callers, {}), errc::bad_argument);
    }
  } else if (reached.at == stage::withdrawing) {
    if (result == change_result::none) {
      reached.at = stage::waiting;
      return;
    }
    if (result == change_result::applied) {
      fail(reached.callers, errc::timeout);
    } else {
      release(reached.callers);  // the last party came first
    }
    begin_again(named);
  }
}

void node_barriers::member_ended(const member_ending& /*ending*/) {
  for (named_barrier& each : barriers_) {
    if (each.second.at != stage::idle) {
      fail(each.second.callers, errc::unavailable);
      begin_again(each);
    }
  }
}

}  // namespace casty::cluster
