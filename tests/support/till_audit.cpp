#include "support/till_audit.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <stdexcept>

#include "support/simulated_members.hpp"

namespace support::tills {

namespace {

namespace behaviors = casty::behaviors;
using namespace std::chrono_literals;

constexpr std::array till_ids{"a", "b", "c", "erased"};

void reply_after(casty::actor_system& system, duration delay, std::int64_t id,
                 const casty::reply_to<std::int64_t>& to) {
  system.spawn(behaviors::setup<Tick>([=](casty::actor_context<Tick>& ctx) {
    ctx.timers().once("reply", Tick{id}, delay);
    return behaviors::receive<Tick>([to](Tick m) {
      to.tell(m.id);
      return behaviors::stopped;
    });
  }));
}

}  // namespace

std::int64_t audit::below(std::int64_t bound) {
  return static_cast<std::int64_t>(random_() % static_cast<std::uint64_t>(bound));
}

void audit::expect(bool holds, const std::string& promise, std::int64_t order) {
  if (!holds) {
    violations.emplace(promise, "order " + std::to_string(order));
  }
}

void audit::start(simulation::node& node, const casty::entity_options& options) {
  casty::clustered_actor_system& system = node.system();
  if (!node.is_client()) {
    world_.options = {.at_once = 2, .timeout = 10s};
    world_.on_order = [this, &system](const Order& order) {
      requests_.at(order.id).handled_at = now ? now() : duration();
      requests_.at(order.id).handled_by = &system;
      world_.actions[order.id] = 0;
    };
    world_.on_outcome = [this](std::int64_t id) { requests_.at(id).has_outcome = true; };
    world_.work = [this, &system](const Work& call, const std::string& key, const auto& to) {
      attempt(system, call, key, to);
    };
    const casty::sharded_ref<Till> hosted = host_tills(system, world_, options);
    tell_again = [hosted, &node, start = node.starts()](const auto& id, const auto& outcome) {
      if (node.is_up() && node.starts() == start) {
        hosted[id].tell(outcome);
      }
    };
  }
  watched_.erase(node.number());
  const auto show = [this, number = node.number()](std::int64_t sum) { watched_[number] = sum; };
  system.spawn(behaviors::watching<Sum>(tills["a"], show, 1));
}

void audit::attempt(casty::actor_system& system, const Work& call, const std::string& key,
                    const casty::reply_to<std::int64_t>& to) {
  request& sent = requests_.at(call.id);
  sent.keys.insert(key);
  if (now) {
    const duration age = now() - sent.handled_at;
    // An owner may fail between the commit and its action. The next one waits for 2 s, unless the
    // time limit is near. `check_order` shows that such a call is stored.
    const bool is_near_limit =
        sent.order.limit_ms != 0 && age + 4s >= duration::milliseconds(sent.order.limit_ms);
    const bool is_inherited = age > 1900ms || (sent.handled_by != &system && is_near_limit);
    expect(world_.actions[call.id] != 0 || is_inherited, "no attempt precedes its commit", call.id);
    expect(sent.order.limit_ms == 0 || age <= duration::milliseconds(sent.order.limit_ms + 100),
           "no attempt begins after the time limit", call.id);
  }
  const std::int64_t drawn = is_healed_ ? 0 : below(10);
  if (drawn < 4) {
    to.tell(call.id);
  } else if (drawn < 8) {
    reply_after(system, duration::milliseconds(below(drawn == 7 ? 15'000 : 4000)), call.id, to);
  } else if (drawn == 8) {
    throw std::runtime_error("the service is down");
  }
}

void audit::act(casty::clustered_actor_system& system) {
  const std::int64_t drawn = below(100);
  if (drawn < 30 && last_id_ != 0) {
    request& earlier = requests_.at(last_id_ - below(std::min<std::int64_t>(last_id_, 30)));
    if (earlier.has_key) {
      reached["repeated keys"] += earlier.reply ? 1 : 0;
      send(system, earlier);
    } else if (earlier.has_outcome && !earlier.keys.empty()) {
      tell_again(earlier.till, {{earlier.order.id}, *earlier.keys.begin(), earlier.order.id});
    }
    return;
  }
  if (drawn < 33) {
    system.erase(tills["erased"], 10s).then([this](const casty::result<bool>& erased) {
      reached["erasures that meet a call"] += !erased && erased.error() == errc::conflict ? 1 : 0;
    });
    return;
  }
  const std::int64_t id = ++last_id_;
  const std::string till = till_ids.at(static_cast<std::size_t>(below(std::ssize(till_ids))));
  const std::int64_t flawed = below(20);
  const Order order{.id = id,
                    .cents = below(100) - 55,
                    .has = flawed < 4 ? static_cast<flaw>(flawed) : flaw::none,
                    .calls = below(100) < percent_of_calls,
                    .limit_ms = below(3) == 0 ? 500 + below(8000) : 0,
                    .tells = below(4) == 0 && till != "erased" ? "b" : ""};
  send(system, requests_[id] = {till, order, till != "erased" && below(100) >= percent_of_calls});
}

void audit::send(casty::clustered_actor_system& system, request& sent) {
  const auto note = [this, &sent](const casty::result<Verdict>& reply) {
    if (reply) {
      expect(!sent.reply || *sent.reply == *reply, "all replies to a key are equal", sent.order.id);
      sent.reply = *reply;
    } else {
      expect(reply.error() != errc::key_reused, "a repetition is no reuse", sent.order.id);
      if (percent_of_calls < 50) {
        reached["refused keys"] += reply.error() == errc::full ? 1 : 0;
      }
    }
  };
  const std::string key = "key " + std::to_string(sent.order.id);
  sent.has_key ? system.ask<Book>(tills[sent.till].once_for(key), sent.order).then(note)
               : system.ask<Book>(tills[sent.till], sent.order).then(note);
}

void audit::forget_replies() {
  last_forgotten_ = last_id_;
  for (auto& [id, each] : requests_) {
    each.reply.reset();
  }
}

void audit::check_order(const request& sent, const std::map<std::string, Books>& books) {
  const std::int64_t id = sent.order.id;
  const bool may_be_lost = id <= last_forgotten_;
  expect(sent.keys.size() <= 1 || may_be_lost, "all attempts of a call have one key", id);
  expect(sent.keys.empty() || sent.has_outcome || may_be_lost, "each call has an outcome", id);
  expect(sent.order.has == flaw::none || sent.keys.empty(), "a failed command calls nothing", id);
  if (sent.till == "erased") {
    return;
  }
  const Books& own = books.at(sent.till);
  const std::int64_t booked = own.count(entry_kind::booked, id);
  const std::int64_t unanswered = own.count(entry_kind::unanswered, id);
  expect(booked <= (sent.order.has == flaw::none ? 1 : 0), "an order counts at most once", id);
  expect(!sent.reply || booked == (sent.reply->is_rejected() ? 0 : 1), "a reply is true", id);
  expect(booked != 0 || sent.keys.empty() || may_be_lost, "only a stored call has attempts", id);
  expect(own.count(entry_kind::answered, id) + unanswered == (sent.order.calls ? booked : 0),
         "a call has exactly one outcome", id);
  expect(unanswered == 0 || sent.order.limit_ms != 0, "only a time limit ends a call", id);
  expect(books.at("b").count(entry_kind::ticked, id) == (sent.order.tells.empty() ? 0 : booked),
         "only a stored order sends", id);
  reached["unanswered calls"] += unanswered;
}

void audit::check(simulation::cluster& c) {
  for (auto& [id, each] : requests_) {
    if (each.has_key && each.reply) {
      send(c[static_cast<unsigned>(below(3))].system(), each);
    }
  }
  c.run_for(20s);
  std::map<std::string, Books> books;
  for (const char* const id : till_ids) {
    books[id] = c[0].system().ask<Read>(tills[id].exactly_once(60s)).get();
  }
  for (const auto& [id, each] : requests_) {
    check_order(each, books);
  }
  for (unsigned node = 0; node < c.size(); ++node) {
    expect(watched_.contains(node) && watched_[node] == books["a"].cents,
           "a watcher ends with the newest value", node);
  }
}

namespace {

void await_work(simulation::cluster& c) {
  const auto has_work = [&c] {
    return std::ranges::any_of(std::array{0U, 1U, 2U}, [&c](unsigned node) {
      return metric_of(c[node].system(), "casty_entities_scheduled") != 0;
    });
  };
  // A call is held for an hour if processes have ended during it.
  for (int left = 450; left > 0 && (left > 444 || has_work() || !is_whole(c, {0, 1, 2})); --left) {
    c.run_for(10s);
  }
}

simulation::report run_audit(std::uint64_t seed, int percent_of_calls) {
  using enum simulation::fault_kind;
  simulation::options chosen = three_founders(seed, 4);
  chosen.length = 40s;
  chosen.clients = 1;
  chosen.faults = {.kinds = {partition, one_way_cut, hold, reset, pause, kill, power_cut, slow_disk,
                             failing_disk, full_disk},
                   .every = 5s,
                   .longest = 8s};
  chosen.node.data_dir = "data";
  chosen.node.storage = seed % 3 == 0 ? "postgresql://simulated" : "sqlite:events";
  casty::entity_options options{.num_shards = 3, .keys_max = seed % 4 == 0 ? 25U : 0U};
  if (seed % 2 == 0) {
    options.snapshots = {.events = 5, .deletes_events = seed % 8 == 0};
  }
  const auto program = [&](simulation::node& node, std::optional<audit>& state) {
    (state ? *state : state.emplace(seed)).start(node, options);
    if (!node.is_client()) {
      node.system().started();
    }
  };
  const auto scenario = [&](simulation::cluster& c, std::optional<audit>& state) {
    audit& run = state.value();
    run.now = [&c] { return c.now(); };
    run.percent_of_calls = percent_of_calls;
    c.offer_load(percent_of_calls > 50 ? 3 : 12, chosen.length, [&] {
      const simulation::node& node = c[static_cast<unsigned>(c.below(c.size()))];
      try {
        if (node.is_up() && !node.is_paused()) {
          run.act(node.system());
        }
      } catch (const casty::error& failed) {
        // After a long pause, a node learns of its removal, and terminates.
        if (failed.code() != casty::errc::system_terminated) {
          throw;
        }
      }
    });
    c.run_for(20s);
    if (simulation::node& leaver = c[static_cast<unsigned>(c.below(3))]; leaver.is_up()) {
      leaver.stop();
      if (!leaver.is_up()) {
        leaver.start();
      }
    }
    c.run();
    run.heal();
    await_work(c);
    run.check(c);
    for (const auto& [name, count] : run.reached) {
      c.sometimes(name, [is_reached = count != 0] { return is_reached; });
    }
    c.run_for(1ms);
    c.check(run.violations.empty() ? "" : run.violations.begin()->first, run.violations.empty());
  };
  return simulation::run<std::optional<audit>>(chosen, program, scenario);
}

}  // namespace

simulation::report run_calls(std::uint64_t seed) { return run_audit(seed, 80); }

simulation::report run_keys(std::uint64_t seed) { return run_audit(seed, 10); }

}  // namespace support::tills
