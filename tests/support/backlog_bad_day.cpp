// A run with random options, costs, load, bugs and faults.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <initializer_list>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "casty/testkit/test_system.hpp"
#include "support/backlog_scenarios.hpp"

namespace support::backlogs {

namespace {

using namespace std::chrono_literals;

class dice {
 public:
  explicit dice(std::uint64_t seed) noexcept : random_(seed) {}

  [[nodiscard]] std::int64_t below(std::uint64_t bound) {
    return static_cast<std::int64_t>(random_.next() % bound);
  }
  [[nodiscard]] bool chance(std::int64_t percent) { return below(100) < percent; }
  template <class Value>
  [[nodiscard]] Value one_of(std::initializer_list<Value> values) {
    return *std::next(values.begin(), below(values.size()));
  }

 private:
  casty::testkit::seeded_random random_;
};

void draw_options(service& s, dice drawn) {
  using casty::dispatcher;
  s.members = 4;
  s.workers = drawn.one_of({1U, 3U});
  s.caller = std::nullopt;
  s.kept_in = drawn.chance(70) ? storage::replicas : storage::database;
  s.commands_per_write = drawn.one_of({1U, 1U, 64U});
  s.options.num_shards = drawn.one_of({1U, 4U, 9U});
  s.options.skips_late = true;
  s.options.wait_max = drawn.chance(50) ? 2s : 0s;
  s.options.waking_max = drawn.one_of({0U, 4U});
  s.options.running_max = drawn.one_of({0U, 0U, 8U});
  s.options.passivate_after = drawn.one_of({120s, 120s, 1s});
  s.options.dispatcher = drawn.chance(30) ? dispatcher::blocking : dispatcher::as_configured;
}

// It must outlive the simulation.
class bad_day : dice {
 public:
  bad_day(service& s, simulation::cluster& c) : dice(~c.seed()), s_(&s), c_(&c) {}

  void live() {
    for (auto phases = one_of({1, 2, 3}); phases > 0; --phases) {
      offer_trouble();
      c_->run_for(duration::milliseconds(below(8000)));
      strike();
      c_->run_for(duration::milliseconds(below(8000)));
    }
    recover();
    check_results();
  }

 private:
  [[nodiscard]] std::string any_entity() { return std::to_string(below(entities_)); }
  // All entities together have the capacity of one, so a thread that they share has enough.
  [[nodiscard]] Job usual_job() const {
    return {.work_ms = work_ms_, .occupies = occupies_, .persists = true};
  }
  [[nodiscard]] double rate(double times) const {
    return times * 1000 / static_cast<double>(work_ms_ + 10);
  }

  void give_bug(Job& job) {
    const std::string key = std::to_string(job.id);
    if (c_->has_bug(key, throws_in_)) {
      job.has = bug::throws;
    } else if (c_->has_bug("slow " + key, 400) && hangs_left_ != 0) {
      --hangs_left_;
      job.work_ms = below(30'000);
    }
  }

  void offer_trouble() {
    const duration lasts = duration::milliseconds(1000 + below(12'000));
    const double times = one_of({0.3, 0.6, 1.0, 2.0, 2.0, 10.0});
    for (const bool is_once : {false, true}) {
      Job job = usual_job();
      const unsigned retries = is_once ? 0 : one_of({0U, 2U});
      job.sender = is_once || retries != 0 ? 0 : 1;
      tallies_.push_back(
          &s_->offer({rate(times / 2), lasts, job, entities_, one_of({1s, 5s, 5s, 15s}), is_once,
                      retries, [this](Job& each) { give_bug(each); }}));
      is_repeated_.push_back(retries != 0);
    }
    c_->offer_load(rate(0.1), lasts, [this] {
      Job job = s_->numbered(usual_job());
      job.sender = 1;
      const std::string id = any_entity();
      if (chance(50)) {
        s_->desk(id).tell(Told{job});
      } else {
        (void)s_->system().ask<Call>(s_->desk(id), job);
      }
      told_.push_back(job.id);
    });
    store_work();
  }

  void store_work() {
    Plan plan{usual_job(), 1 + below(40), chance(50) ? any_entity() : "", below(10'000)};
    if (!has_crash_ && chance(15)) {
      has_crash_ = true;
      plan.job.has = bug::kills;
      plan.count = 1;
    }
    plan.job = s_->numbered(plan.job, plan.count);
    // The later deliveries of its sender wait behind a held one.
    const char* const sender = plan.job.has == bug::kills ? "crashing sender" : "sender";
    const std::string id = plan.to.empty() ? any_entity() : sender;
    s_->system()
        .ask<Store>(s_->desk(id).exactly_once(60s), plan)
        .then([this, plan](const casty::result<bool>& reply) {
          for (std::int64_t each = 0; reply && plan.job.has == bug::none && each < plan.count;
               ++each) {
            stored_.push_back(plan.job.id + each);
          }
        });
  }

  void strike() {
    const auto number = static_cast<unsigned>(below(s_->members));
    simulation::node& node = (*c_)[number];
    const std::int64_t drawn = below(6);
    if (drawn < 2 || !node.is_up()) {
      start_all();
    } else if (drawn == 2) {
      node.set_disk_delay(duration::milliseconds(below(50)));
    } else if (drawn == 3) {
      may_lose_ = true;
      c_->reset(number, s_->members);
    } else {
      may_lose_ = true;  // a leave has a limit
      s_->leave_began_at = c_->now();
      drawn == 4 ? node.stop() : node.kill();
      s_->leave_began_at.reset();
      c_->run_for(duration::milliseconds(below(12'000)));
      start_all();
    }
  }

  void start_all() {
    for (unsigned each = 0; each < s_->members; ++each) {
      if (!(*c_)[each].is_up()) {
        (*c_)[each].start();
      }
    }
  }

  // An idle cluster always recovers, so the load continues.
  void recover() {
    c_->heal();
    const duration span = has_crash_ ? 240s : 140s;
    const duration ends_at = c_->now() + span;
    const tally& later = s_->offer({rate(0.6), span, usual_job(), entities_, 5s, chance(50)});
    s_->supervise(span + 10s);
    c_->check("requests succeed again", later.share_of_replies(ends_at - 20s) >= 0.99);
    c_->check("one message ends at most three processes", s_->deaths <= 3);
  }

  void check_results() {
    std::map<std::int64_t, int> applied;
    for (std::uint64_t each = 0; each < entities_; ++each) {
      for (const std::int64_t id : s_->read(std::to_string(each))) {
        ++applied[id];
      }
    }
    for (std::size_t at = 0; at < tallies_.size(); ++at) {
      for (const request& each : tallies_[at]->requests) {
        const int times = applied[each.job.id];
        c_->check("each request ends", each.ended.has_value());
        c_->check("a reply proves the effect", !each.has_reply() || times != 0);
        c_->check("casty applies no request twice", is_repeated_[at] || times <= 1);
        c_->check("a refused request has no effect",
                  is_repeated_[at] || each.failure != errc::overloaded || times == 0);
      }
    }
    for (const std::int64_t id : stored_) {
      c_->check("stored work is applied once", applied[id] == 1);
    }
    // Under `wait_max`, a discarded future is refused like any ask.
    const bool keeps_tells = !may_lose_ && !has_crash_ && s_->options.wait_max == duration();
    for (const std::int64_t id : told_) {
      c_->check("tells and discarded futures are not skipped", !keeps_tells || applied[id] == 1);
    }
  }

  service* s_;
  simulation::cluster* c_;
  const std::uint64_t entities_ = one_of({1U, 1U, 5U, 30U});
  const std::int64_t work_ms_ = one_of({40, 90, 190});
  const bool occupies_ = chance(35);
  const std::uint64_t throws_in_ = one_of({0U, 0U, 20U});
  int hangs_left_ = one_of({0, 1, 2});
  bool has_crash_ = false;
  bool may_lose_ = false;
  std::vector<const tally*> tallies_;
  std::vector<bool> is_repeated_;  // by its callers
  std::vector<std::int64_t> told_;
  std::vector<std::int64_t> stored_;
};

}  // namespace

simulation::report run_bad_day(std::uint64_t seed) {
  service s;
  draw_options(s, dice(seed));
  std::optional<bad_day> day;
  return s.run(seed, [&](simulation::cluster& c) { day.emplace(s, c).live(); });
}

}  // namespace support::backlogs
