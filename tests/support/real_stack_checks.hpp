/// @file
/// The promises that a run of the real stack checks.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "support/real_stack_program.hpp"

namespace support::real_stack {

/// Lets time pass until the condition holds. Unlike `run_until`, it does not test each step.
inline bool poll_until(simulation::cluster& c, const std::function<bool()>& holds,
                       duration deadline) {
  while (!holds()) {
    if (c.now() >= deadline) {
      return false;
    }
    c.run_for(std::min(duration::milliseconds(50), deadline - c.now()));
  }
  return true;
}

/// Asks entities until each has replied. An ask may fail because a fault has just ended.
class probes {
 public:
  probes(simulation::cluster& c, history& seen) : c_(c), seen_(seen) {}

  void add_lists(unsigned node) {
    for (unsigned each = 0; each < list_count; ++each) {
      add<Read>("event-sourced entity", node, seen_.refs.at(node).lists[std::to_string(each)]);
    }
  }
  void add_shops(unsigned node) {
    for (unsigned each = 0; each < shop_count; ++each) {
      add<Ping>("entity with a child", node, seen_.refs.at(node).shops[std::to_string(each)]);
    }
  }
  void add_devices(unsigned node) {
    for (unsigned each = 0; each < device_count; ++each) {
      add<Ping>("remembered entity", node, seen_.refs.at(node).devices[std::to_string(each)]);
    }
  }
  void add_clock(unsigned node) { add<Ping>("singleton", node, seen_.refs.at(node).clock); }

  /// Fails the run unless all have replied before the deadline.
  void expect_replies(duration deadline) {
    const auto have_replied = [this] {
      std::erase_if(open_, [](const auto& each) { return each->has_replied; });
      for (const auto& each : open_) {
        if (!std::exchange(each->is_waiting, true)) {
          each->ask(each);
        }
      }
      return open_.empty();
    };
    if (!poll_until(c_, have_replied, deadline)) {
      c_.check("every node reaches every " + open_.front()->kind, false);
    }
  }

 private:
  struct probe {
    std::string kind;
    std::function<void(const std::shared_ptr<probe>& self)> ask;
    bool is_waiting = false;
    bool has_replied = false;
  };

  template <class Request, class Ref>
  void add(const std::string& kind, unsigned node, const Ref& target) {
    const auto ask = [&system = c_[node].system(), target](const std::shared_ptr<probe>& self) {
      system.ask<Request>(target).within(duration::seconds(1)).then([self](const auto& reply) {
        self->is_waiting = false;
        self->has_replied = static_cast<bool>(reply);
      });
    };
    open_.push_back(std::make_shared<probe>(probe{.kind = kind, .ask = ask}));
  }

  simulation::cluster& c_;
  history& seen_;
  std::vector<std::shared_ptr<probe>> open_;
};

/// Checks that the cluster serves again within 10 s. All faults must have ended.
inline void expect_recovery(simulation::cluster& c, history& seen) {
  const duration deadline = c.now() + duration::seconds(10);
  probes asks(c, seen);
  for (unsigned node = 0; node < c.size(); ++node) {
    asks.add_lists(node);
    asks.add_shops(node);
    asks.add_clock(node);
  }
  asks.expect_replies(deadline);

  // A message would start a forgotten entity, so this check precedes the asks.
  const auto all_run_once = [&seen] {
    return std::ranges::all_of(seen.running, [](const auto& each) { return each.second == 1; });
  };
  const bool do_all_run = poll_until(c, all_run_once, deadline);
  c.check("one singleton runs", seen.running.at("clock") == 1);
  c.check("each remembered entity runs once", do_all_run);

  for (unsigned node = 0; node < c.size(); ++node) {
    asks.add_devices(node);
  }
  asks.expect_replies(deadline);
}

/// Compares the replies that the clients have received with the events in the journal.
inline void expect_acknowledged_events(simulation::cluster& c, history& seen) {
  std::vector<numbers> lists;
  for (unsigned each = 0; each < list_count; ++each) {
    seen.refs.at(0).lists[std::to_string(each)].tell(Unload{});
  }
  c.run_for(duration::milliseconds(100));
  // A repeated request may still be applied after its list was read.
  const std::vector<acknowledgement> acknowledged = seen.acknowledged;
  for (unsigned each = 0; each < list_count; ++each) {
    const auto target = seen.refs.at(0).lists[std::to_string(each)];
    const numbers& values = lists.emplace_back(c[0].system().ask<Read>(target).get());
    c.check("no event is doubled", std::set(values.begin(), values.end()).size() == values.size());
  }
  for (const acknowledgement& each : acknowledged) {
    const numbers& values = lists.at(each.list);
    c.check("each acknowledged event is at its position",
            each.position < values.size() && values[each.position] == each.value);
  }
  c.check("events were acknowledged", !seen.acknowledged.empty());
}

}  // namespace support::real_stack
