#include "support/backlog_program.hpp"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <memory>
#include <stdexcept>

#include "casty/config/load.hpp"
#include "casty/runtime/metrics.hpp"
#include "support/admin_request.hpp"
#include "support/simulated_members.hpp"
#include "support/watched_bank.hpp"

namespace support::backlogs {

namespace {

namespace behaviors = casty::behaviors;

struct Done {
  std::int64_t id;
  std::string padding = {};
};
struct desk_state {
  std::vector<std::int64_t> ids;
};
using context = casty::command_context<Desk>;
using effect = casty::effect<Done>;

constexpr casty::entity_type<Desk> desk_type("desks");

class counted_handler {
 public:
  explicit counted_handler(std::int64_t& count) noexcept : count_(&count) { ++*count_; }
  counted_handler(const counted_handler&) = delete;
  counted_handler& operator=(const counted_handler&) = delete;
  ~counted_handler() { --*count_; }

 private:
  std::int64_t* count_;
};

void store_jobs(auto& ctx, const Store& m) {
  Job job = m.plan.job;
  const duration delay = duration::milliseconds(m.plan.delay_ms);
  for (std::int64_t left = m.plan.count; left > 0; --left, ++job.id) {
    if (!m.plan.to.empty()) {
      ctx.outbox().template tell<Told>(desk_type[m.plan.to], job);
    } else if (m.plan.repeats) {
      ctx.reminders().every(std::to_string(job.id), Told{job}, delay);
    } else {
      ctx.reminders().once(std::to_string(job.id), Told{job}, delay);
    }
  }
}

}  // namespace

// Of one start of an entity.
class desk_handlers {
 public:
  desk_handlers(service& all, simulation::node& node, std::string id)
      : all_(&all), node_(&node), start_(node.starts()), id_(std::move(id)) {}

  [[nodiscard]] casty::behavior<Desk> behavior(const casty::journal& journal) const {
    all_->owners[id_] = node_->number();
    return behaviors::event_sourced(casty::event_sourcing{
        .entity_id = id_,
        .journal = journal,
        .initial_state = desk_state{},
        .on_event = casty::on_event<Done>([](desk_state state, const Done& e) {
          state.ids.push_back(e.id);
          return state;
        }),
        .on_command = casty::on_command<Desk>(
            [self = *this](context& ctx, Call m) {
              return self.work(ctx, m.job, std::move(m.reply_to));
            },
            [self = *this](context& ctx, const Told& m) { return self.work(ctx, m.job, {}); },
            [](context& ctx, const Store& m) {
              store_jobs(ctx, m);
              m.reply_to.tell(true);
              return behaviors::same;
            },
            [](const desk_state& state, const Read& m) {
              m.reply_to.tell(state.ids);
              return behaviors::same;
            }),
        .commands_per_write = all_->commands_per_write});
  }

  [[nodiscard]] static casty::entity_behavior<Desk> hosted(service& all, simulation::node& node) {
    using hosted_context = casty::entity_context<Desk, Done>;
    const auto on = [&all, &node, start = node.starts()](const hosted_context& ctx) {
      desk_handlers made(all, node, ctx.id());
      made.start_ = start;
      all.owners[ctx.id()] = node.number();
      return made;
    };
    return behaviors::entity(
        desk_state{},
        casty::on_event<Done>([](desk_state& state, const Done& e) { state.ids.push_back(e.id); }),
        casty::on_command<Desk>(
            [on](hosted_context& ctx, const Call& m) { return on(ctx).occupy(ctx, m.job); },
            [on](hosted_context& ctx, const Told& m) { (void)on(ctx).occupy(ctx, m.job); },
            [](hosted_context& ctx, const Store& m) {
              store_jobs(ctx, m);
              return true;
            },
            [on](hosted_context& ctx, const desk_state& state, const Read& /*m*/) {
              (void)on(ctx);
              return state.ids;
            }));
  }

 private:
  [[nodiscard]] bool occupy(casty::entity_context<Desk, Done>& ctx, const Job& job) const {
    if (is_alive(node_->number(), start_)) {
      record(job);
      if (job.work_ms != 0) {
        node_->occupy(duration::milliseconds(job.work_ms));
      }
      strike(job);
      if (job.persists) {
        ctx.persist(Done{job.id});
      }
    }
    return true;
  }

  void strike(const Job& job) const {
    if (all_->has_bugs && job.has == bug::throws) {
      throw std::runtime_error("the handler has a bug");
    }
    if (all_->has_bugs && job.has == bug::kills && is_alive(node_->number(), start_)) {
      ++all_->deaths;
      node_->kill();
    }
  }

  [[nodiscard]] bool is_alive(unsigned node, unsigned start) const {
    return (*all_->cluster_)[node].is_up() && (*all_->cluster_)[node].starts() == start;
  }

  void record(const Job& job) const {
    const duration now = all_->cluster_->now();
    service::handler_run& last = all_->last_runs_[id_];
    const bool is_leave_overdue =
        all_->leave_began_at && now >= *all_->leave_began_at + duration::seconds(20);
    all_->has_overlap_ |= now < last.until && last.node != node_->number() &&
                          is_alive(last.node, last.start) && !is_leave_overdue;
    last = {node_->number(), start_, now + duration::milliseconds(job.work_ms)};
    ++all_->runs[job.id];
    if (job.sender != 0) {
      all_->has_disorder_ |= std::exchange(all_->last_ids_[{id_, job.sender}], job.id) >= job.id;
    }
  }

  void note_end() const {
    if (service::handler_run& last = all_->last_runs_[id_];
        last.node == node_->number() && last.start == start_) {
      last.until = {};
    }
  }

  casty::task<effect> work(context& ctx, Job job,
                           std::optional<casty::reply_to<bool>> reply_to) const {
    if (!is_alive(node_->number(), start_)) {  // the turn continues after a kill
      co_return behaviors::same;
    }
    record(job);
    if (job.occupies) {
      node_->occupy(duration::milliseconds(job.work_ms));
    } else if (job.work_ms != 0) {
      std::int64_t& running = all_->handlers_[node_->number()];
      const counted_handler counted(running);
      all_->handlers_max = std::max(all_->handlers_max, running);
      // A stop of the entity ends a handler that awaits.
      const std::shared_ptr<void> ends(nullptr, [this](void* /*none*/) { note_end(); });
      auto sleeping = ctx.sleep(duration::milliseconds(job.work_ms));
      co_await sleeping;
    }
    const bug has = all_->has_bugs ? job.has : bug::none;
    strike(job);
    if (reply_to) {
      reply_to->tell(true);
    }
    if (!job.persists) {
      co_return behaviors::same;
    }
    Done done{job.id, std::string(has == bug::oversized ? std::size_t{9} << 20U : 0, 'x')};
    co_return behaviors::persisted(std::move(done));
  }

  service* all_;
  simulation::node* node_;
  unsigned start_;
  std::string id_;
};

double tally::replies_per_second(duration from, duration to) const {
  const auto replies = std::ranges::count_if(requests, [&](const request& each) {
    return each.has_reply() && each.ended >= from && each.ended < to;
  });
  return static_cast<double>(replies) * 1e9 / static_cast<double>((to - from).count());
}

double tally::share_of_replies(duration from, duration to) const {
  double asked = 0;
  double replies = 0;
  for (const request& each : requests) {
    if (each.began >= from && each.began < to && each.job.has == bug::none) {
      ++asked;
      replies += each.has_reply() ? 1 : 0;
    }
  }
  return replies / std::max(asked, 1.0);
}

void service::start_member(simulation::node& node) {
  if (uses_host) {
    desks_.insert_or_assign(node.number(),
                            node.system().host(desk_type, desk_handlers::hosted(*this, node)));
    node.system().started();
    return;
  }
  const casty::journal journal =
      kept_in == storage::database ? node.shared_journal("desks") : node.journal("desks");
  casty::sharding_options chosen = options;
  chosen.journal = journal;
  if (kept_in == storage::replicas) {
    chosen.replication.replicas = 2;
  }
  for (unsigned each = 0; kept_in == storage::pinned && each < members; ++each) {
    chosen.pinned_to.push_back(simulation::address_of(each));
  }
  const auto make = [this, &node, journal](const std::string& id) {
    return desk_handlers(*this, node, id).behavior(journal);
  };
  desks_.insert_or_assign(node.number(),
                          node.system().spawn(behaviors::sharded(make, chosen), desk_type));
  node.system().started();
}

simulation::report service::run(std::uint64_t seed,
                                const std::function<void(simulation::cluster&)>& scenario) {
  simulation::options chosen = log.with(three_founders(seed, members + 1));
  chosen.length = {};
  chosen.clients = 1;
  chosen.node.workers = workers;
  chosen.client.requests_max = requests_max.value_or(chosen.client.requests_max);
  chosen.client.log = casty::log_level::off;
  chosen.node.data_dir = "data";
  chosen.node.storage = uses_host ? "sqlite:desks" : "";
  if (!configuration.empty()) {
    chosen.node.config = casty::parse_config(configuration);
  }
  // A run that fails is repeated, to find the faults that matter.
  const auto program = [this](simulation::node& node, bool& has_begun) {
    if (!std::exchange(has_begun, true)) {
      static_cast<observations&>(*this) = observations();
    }
    if (!node.is_client()) {
      start_member(node);
    }
  };
  return simulation::run<bool>(chosen, program, [&](simulation::cluster& c, bool& /*has_begun*/) {
    cluster_ = &c;
    for (unsigned each = 3; each < members; ++each) {
      c[each].kill();
    }
    c.run_for(duration::seconds(10));
    desks_.insert_or_assign(members, c[members].client().sharded(desk_type).get());
    c.always("an entity runs on one node at a time", [this] { return !has_overlap_; });
    c.always("the jobs of a sender keep their order", [this] { return !has_disorder_; });
    scenario(c);
    for (unsigned each = 0; each < c.size(); ++each) {
      c[each].kill();
    }
  });
}

std::shared_ptr<void> use_hosted_form(service& s) {
  s.configuration = "[actors.desks.sharding]\nnum_shards = 12";
  s.caller = std::nullopt;
  uses_host = true;
  return {nullptr, [](void* /*none*/) { uses_host = false; }};
}

casty::clustered_actor_system& service::system() const {
  return (*cluster_)[caller.value_or(members)].system();
}

casty::entity_ref<Desk> service::desk(const std::string& id) const {
  return desks_.at(caller.value_or(members))[id];
}

Job service::numbered(Job job, std::int64_t count) {
  job.id = last_id_ + 1;
  last_id_ += count;
  return job;
}

void service::send(const load& offered, request& sent, unsigned retries) {
  const auto ended = [this, &offered, &sent, retries](const casty::result<bool>& reply) {
    if (!reply && reply.error() == errc::timeout && retries != 0) {
      send(offered, sent, retries - 1);
    } else {
      sent.ended = cluster_->now();
      sent.failure = reply ? errc{} : reply.error();
    }
  };
  if (offered.is_once) {
    system().ask<Call>(desk(sent.entity).exactly_once(offered.timeout), sent.job).then(ended);
  } else {
    system().ask<Call>(desk(sent.entity), sent.job).within(offered.timeout).then(ended);
  }
}

const tally& service::offer(const load& offered) {
  const load& kept = loads_.emplace_back(offered);
  tally& counted = tallies_.emplace_back();
  cluster_->offer_load(kept.per_second, kept.lasts, [this, &kept, &counted] {
    request& sent = counted.requests.emplace_back(request{
        numbered(kept.job), std::to_string(cluster_->below(kept.entities)), cluster_->now()});
    if (kept.change) {
      kept.change(sent.job);
    }
    send(kept, sent, kept.retries);
  });
  return counted;
}

std::int64_t service::store(const std::string& id, Plan plan) {
  plan.job = numbered(plan.job, plan.count);
  (void)system().ask<Store>(desk(id).exactly_once(duration::seconds(120)), plan).get();
  return plan.job.id;
}

std::vector<std::int64_t> service::read(const std::string& id) const {
  return system().ask<Read>(desk(id).exactly_once(duration::seconds(120))).get();
}

unsigned service::owner_of(const std::string& id) {
  (void)read(id);
  return owners.at(id);
}

std::int64_t service::count_run(std::int64_t first, std::int64_t count) const {
  return std::distance(runs.lower_bound(first), runs.lower_bound(first + count));
}

double service::metric(std::string_view name, unsigned node) const {
  const casty::metrics_snapshot all = casty::metrics_of((*cluster_)[node].system());
  double sum = 0;
  if (const auto* const found = all.find(name)) {
    for (const auto& each : found->series) {
      sum += each.value;
    }
  }
  return sum;
}

double service::metric(std::string_view name) const {
  double sum = 0;
  for (unsigned each = 0; each < members; ++each) {
    sum += (*cluster_)[each].is_up() ? metric(name, each) : 0;
  }
  return sum;
}

std::string service::findings() const {
  std::string text;
  for (unsigned node = 0; node < members; ++node) {
    for (const std::string& each : findings_of(*cluster_, node)) {
      text += each + '\n';
    }
  }
  return text;
}

void service::supervise(duration span) {
  for (const duration end = cluster_->now() + span; cluster_->now() < end;) {
    cluster_->run_for(duration::seconds(20));
    for (unsigned each = 0; each < members; ++each) {
      if (!(*cluster_)[each].is_up()) {
        (*cluster_)[each].start();
      }
    }
  }
}

std::string service::order(const std::string& id, const std::string& action,
                           const std::string& item) const {
  return work_order(*cluster_, "desks", id, action, item);
}

}  // namespace support::backlogs
