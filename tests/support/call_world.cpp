#include "support/call_world.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <numeric>
#include <stdexcept>
#include <string_view>
#include <vector>

#include "casty/runtime/metrics.hpp"
#include "support/admin_request.hpp"

namespace support::call_model {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t till_count = 12;

std::string till_of(std::size_t id) { return std::to_string(id % till_count); }

bool is_open(const call_record& call) {
  return call.began != never && call.outcome_at == never && call.dropped_at == never;
}

bool contains(std::string_view text, std::string_view part) {
  return text.find(part) != std::string_view::npos;
}

// The action is lost if the process ends first.
void run_after(casty::actor_system& system, millis delay, const std::function<void()>& action) {
  using tills::Tick;
  system.spawn(casty::behaviors::setup<Tick>([=](casty::actor_context<Tick>& ctx) {
    ctx.timers().once("action", Tick{}, delay);
    return casty::behaviors::receive<Tick>([action](Tick /*m*/) {
      action();
      return casty::behaviors::stopped;
    });
  }));
}

}  // namespace

call_world::call_world(const settings& chosen)
    : settings_(chosen), history_{chosen.slots, chosen.timeout} {}

millis call_world::now() const { return millis(cluster_->now().count() / 1'000'000); }

millis call_world::between(millis least, millis most) const {
  return least + millis(cluster_->below((most - least).count() + 1));
}

void call_world::start(casty::simulation::node& node) {
  if (node.is_client()) {
    return;
  }
  const std::size_t process = history_.processes.size();
  processes_.at(node.number()) = process;
  history_.processes.emplace_back();
  tills::outside& outside = outsides_.emplace_back();
  outside.options = {.at_once = settings_.slots, .timeout = settings_.timeout};
  outside.on_order = [this, process](const tills::Order& order) {
    history_.calls.at(order.id).began = now();
    origins_[order.id] = process;
  };
  outside.on_outcome = [this, process](std::int64_t id) {
    history_.calls.at(id).outcome_at = now();
    history_.calls.at(id).outcome_process = process;
  };
  outside.work = [this, &node, process](const tills::Work& work, const std::string& /*key*/,
                                        const casty::reply_to<std::int64_t>& to) {
    perform(node, process, work.id, to);
  };
  outside.dig = [this, process](const tills::Dig& dig, const std::string& /*key*/) {
    (void)begin_attempt(process, dig.id);
  };
  (void)tills::host_tills(node.system(), outside, {.num_shards = settings_.shards});
  node.system().started();
}

// Throws if the destination refuses the attempt.
attempt_record call_world::begin_attempt(std::size_t process, std::int64_t id) {
  call_record& record = history_.calls.at(id);
  const call_plan& plan = record.plan;
  const response result = now() < record.began + plan.faulty_for ? plan.fault : response::replies;
  const millis lasts = result == response::refuses ? 0ms
                       : result == response::hangs ? settings_.timeout
                                                   : plan.latency;
  record.attempts.push_back({process, result, now(), now() + lasts});
  if (result == response::refuses) {
    throw std::runtime_error("connection refused");
  }
  return record.attempts.back();
}

void call_world::perform(casty::simulation::node& node, std::size_t process, std::int64_t id,
                         const casty::reply_to<std::int64_t>& to) {
  const attempt_record attempt = begin_attempt(process, id);
  // The reply to a hung attempt comes after its timeout, and must have no effect.
  const millis delay = attempt.ends - now() + (attempt.result == response::hangs ? 1s : 0s);
  run_after(node.system(), delay, [this, attempt, member = node.number(), id, to] {
    attempt.result == response::crashes ? crash(member) : to.tell(id);
  });
}

std::string call_world::item_of(std::size_t id) const {
  return "call:" + outsides_.at(origins_.at(id)).keys.at(static_cast<std::int64_t>(id));
}

void call_world::read_log(const casty::log_line& line) {
  if (contains(line.text, "this node was removed")) {
    history_.removals.push_back(now());
  }
  const bool is_hold = contains(line.text, "so it is held");
  if (!is_hold && !contains(line.text, "now runs alone")) {
    return;
  }
  std::string fields;
  for (const casty::log_field& each : line.fields) {
    if (each.value.type() == casty::log_value::kind::text) {
      fields += each.value.text();
    }
  }
  if (!is_hold && contains(fields, "answered")) {  // the suspect is the handler of an outcome
    return;
  }
  for (const auto& [id, process] : origins_) {
    if (contains(fields, item_of(id))) {
      millis& time = is_hold ? history_.calls[id].held_at : history_.calls[id].suspected_at;
      time = std::min(time, now());
    }
  }
}

void call_world::open(casty::simulation::cluster& nodes) {
  cluster_ = &nodes;
  nodes.run_for(10s);
  read_events();
}

void call_world::call(const call_plan& plan) {
  const std::size_t id = history_.calls.size();
  history_.calls.push_back({plan});
  const tills::Order order{.id = static_cast<std::int64_t>(id),
                           .calls = plan.lists_unanswered,
                           .digs = !plan.lists_unanswered,
                           .limit_ms = plan.limit == never ? 0 : plan.limit.count()};
  ++open_commands_;
  casty::clustered_actor_system& client = cluster()[members].system();
  client.ask<tills::Book>(tills::tills[till_of(id)], order).then([this](const auto& /*reply*/) {
    --open_commands_;
  });
}

std::uint64_t call_world::commits() const {
  const casty::metric_labels::value_type persist("operation", "persist");
  std::uint64_t count = 0;
  for (unsigned member = 0; member < members; ++member) {
    const casty::metrics_snapshot metrics = casty::metrics_of(cluster()[member].system());
    if (const casty::metric* const operations = metrics.find("casty_journal_seconds")) {
      for (const casty::metric_series& each : operations->series) {
        if (std::ranges::count(each.labels, persist) != 0) {
          count = std::accumulate(each.buckets.begin(), each.buckets.end(), count);
        }
      }
    }
  }
  return count;
}

void call_world::call_alone(const call_plan& plan) {
  const std::uint64_t earlier = commits();
  call(plan);
  run_for(plan.latency + 3s);
  history_.commits[history_.calls.size() - 1] = commits() - earlier;
}

void call_world::run_for(millis span) {
  for (; span > 0s; span -= 2s) {
    cluster_->run_for(std::min<millis>(span, 2s));
    for (unsigned member = 0; member < members; ++member) {
      if (!cluster()[member].is_up()) {
        cluster()[member].start();
      }
    }
  }
}

void call_world::stop(unsigned member) {
  if (casty::simulation::node& node = cluster()[member]; node.is_up()) {
    process_record& process = history_.processes.at(processes_.at(member));
    process.stop_began = now();
    const bool has_stopped = node.system().terminate();
    process.stop_ended = now();
    process.has_failed_to_stop = !has_stopped && node.is_up();
    node.stop();
  }
}

void call_world::crash(unsigned member) {
  if (cluster()[member].is_up()) {
    history_.processes.at(processes_.at(member)).crashed_at = now();
    cluster()[member].kill();
  }
}

void call_world::kill(unsigned member) {
  history_.kills.push_back(now());
  crash(member);
}

void call_world::begin_outage() {
  using casty::simulation::disk_state;
  history_.outages.push_back({now(), never});
  if (settings_.has_database) {
    cluster_->set_database(casty::simulation::database_state::down);
    return;
  }
  const disk_state state = one_in(2) ? disk_state::failing : disk_state::full;
  for (unsigned member = one_in(3) ? members - 1 : 0; member < members; ++member) {
    cluster()[member].set_disk(state);
  }
}

void call_world::end_outage() {
  history_.outages.back().to = now();
  cluster_->heal();
}

void call_world::drop(std::size_t id) {
  run_for(1ms);  // the operator needs the first member
  const std::string item = item_of(id);
  const std::string page = work_order(cluster(), "tills", till_of(id), "drop", item);
  call_record& record = history_.calls.at(id);
  record.drop = drop_result::unknown;
  if (contains(page, '"' + item + '"')) {
    record.dropped_at = now();
    record.drop = contains(page, "no outcome") ? drop_result::confirmed_without_outcome
                                               : drop_result::confirmed;
    if (contains(page, "the dropped item was that outcome")) {
      record.drop = drop_result::confirmed_for_outcome;
    }
  }
}

void call_world::drop_any() {
  std::vector<std::size_t> ids;
  for (std::size_t id = 0; id < history_.calls.size(); ++id) {
    if (is_open(history_.calls[id])) {
      ids.push_back(id);
    }
  }
  if (!ids.empty()) {
    drop(ids.at(cluster_->below(ids.size())));
  }
}

void call_world::read_events() {
  using enum tills::entry_kind;
  casty::clustered_actor_system& client = cluster()[members].system();
  for (std::size_t till = 0; till < till_count; ++till) {
    const tills::Books books =
        client.ask<tills::Read>(tills::tills[till_of(till)].exactly_once(120s)).get();
    for (std::size_t id = till; id < history_.calls.size(); id += till_count) {
      const auto order = static_cast<std::int64_t>(id);
      call_record& record = history_.calls[id];
      record.is_stored = books.count(booked, order) != 0;
      record.answered = books.count(answered, order) + books.count(dug, order);
      record.unanswered = books.count(unanswered, order);
    }
  }
}

void call_world::finish() {
  const millis latest = now() + 10min;
  for (bool has_work = true; has_work && now() < latest;) {
    has_work = open_commands_ != 0;
    run_for(10s);
    read_events();
    for (std::size_t id = 0; id < history_.calls.size(); ++id) {
      const call_record& record = history_.calls[id];
      if (!record.is_stored || record.answered + record.unanswered != 0 ||
          record.dropped_at != never) {
        continue;
      }
      const call_plan& plan = record.plan;
      const bool is_dead = plan.faulty_for == never &&
                           (plan.fault == response::refuses || plan.fault == response::hangs);
      has_work = has_work || plan.lists_unanswered || record.drop == drop_result::none;
      if (plan.limit == never && (is_dead || record.held_at != never)) {
        drop(id);
      }
    }
  }
  // A second outcome, or an attempt of a closed call, would follow in this time.
  cluster_->run_for(settings_.timeout + 2s);
  run_for(1ms);
  read_events();
}

}  // namespace support::call_model
