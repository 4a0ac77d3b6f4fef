#include "sharding/walk/snapshot_walk.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "casty/cluster/system.hpp"
#include "casty/sharding/detail/shard_number.hpp"
#include "persistence/current_failure.hpp"
#include "persistence/entities/loaded_code.hpp"
#include "runtime/messaging/limited_log.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/system/own_actors.hpp"
#include "sharding/storage/journal_calls.hpp"
#include "sharding/walk/entity_visit.hpp"
#include "sharding/walk/walk_schedule.hpp"

namespace casty::sharding {

namespace {

// After so many entities, the next shard has its turn.
constexpr std::size_t names_a_turn = 64;
constexpr duration version_check_interval = duration::seconds(1);
// A new epoch of a shard gives no signal.
constexpr duration full_check_interval = duration::seconds(1);
constexpr duration walk_retry_delay = duration::seconds(5);
constexpr duration request_retry_delay = duration::seconds(1);
constexpr unsigned visit_attempts_max = 3;
constexpr unsigned quiet_stalls_max = 12;

// These failures say nothing about the entity, so the walk repeats its visit for as long as needed.
bool is_outage(errc failure) noexcept {
  return failure == errc::unavailable || failure == errc::timeout || failure == errc::would_block ||
         failure == errc::full || failure == errc::conflict;
}

std::uint64_t hash_of_program(const type_storage& type, const detail::entity_kind& kind) {
  const stored_type cache = kind.cache.value_or(kind.code->codec->type());
  std::string text = std::to_string(detail::hash_of_loaded_code());
  text.append(" ").append(std::to_string(type.layout().num_shards));
  text.append(" ").append(cache.label().name).append(cache.label().description);
  return wire::fingerprint_of_text(text.append(" ").append(type.services().hosting.version));
}

// The names that follow the position of one shard. In a shared journal, they belong to many shards,
// which all advance together.
struct name_page {
  std::deque<std::string> open = {};
  std::vector<std::uint32_t> shards = {};  // that it advances
  std::string last;
  bool is_last = false;  // no name of the type follows
};

class snapshot_walk {
 public:
  snapshot_walk(const actor_context<walk_step>& ctx, const detail::shard_actors& shards,
                const std::shared_ptr<const detail::entity_kind>& kind, std::uint64_t program,
                double share)
      : ctx_(ctx),
        self_(detail::ref_access::get(ctx.self()).actor),
        type_(storage_behind(shards)),
        kind_(kind),
        program_(program),
        walks_(share != 0),
        visitor_(self_, *type_, shards, kind, share) {}

  task<behavior<walk_step>> handle() {
    follow_owners(type_->walk().begin_step());
    visitor_.resume();
    const bool may_visit = walks_ && has_one_version();
    auto working = work(may_visit);
    co_await working;
    update_schedule();
    measure(may_visit);
    if (const duration due = next_work(may_visit); due != duration::max()) {
      ctx_.timers().once("step", walk_step{}, due - std::min(due, now()));
    }
    co_return behaviors::same;
  }

 private:
  [[nodiscard]] duration now() const noexcept { return detail::system_of(self_)->now(); }
  // The schedule learns of each change that the caller makes in this step.
  [[nodiscard]] walked_shard* shard_at(std::uint32_t number) {
    touched_.push_back(number);
    const auto found = shards_.find(number);
    return found == shards_.end() ? nullptr : &found->second;
  }
  [[nodiscard]] walked_shard* shard_of(const std::string& id) {
    return shard_at(detail::shard_number(id, type_->layout().num_shards));
  }

  void follow_owner(std::uint32_t number) {
    const token_ptr token = type_->token_of(number);
    if (const walked_shard* const known = shard_at(number);
        known != nullptr && !known->belongs_to(token)) {
      shards_.erase(number);
    }
    if (token != nullptr) {
      shards_.try_emplace(number, self_, *type_, number, token, now());
    }
  }
  void follow_owners(const std::set<std::uint32_t>& changed) {
    for (const std::uint32_t number : changed) {
      follow_owner(number);
    }
    if (now() >= checks_all_at_) {
      checks_all_at_ = now() + full_check_interval;
      for (std::uint32_t number = 0; number < type_->layout().num_shards; ++number) {
        follow_owner(number);
      }
    }
    update_schedule();
  }

  void update_schedule() {
    for (const std::uint32_t number : std::exchange(touched_, {})) {
      const auto found = shards_.find(number);
      if (found == shards_.end()) {
        schedule_.erase(number);
        continue;
      }
      // A shard whose position is not known yet may need a lap.
      const walked_shard& shard = found->second;
      schedule_.set(number, {.storage_due_at = shard.storage_due_at(walks_),
                             .visit_due_at = walks_ ? shard.visit_due_at() : duration::max(),
                             .last_turn_ns = shard.position().last_turn_ns,
                             .is_unwalked = walks_ && !shard.position().is_finished,
                             .stale_snapshots = shard.position().stale_snapshots});
    }
  }

  // Otherwise two programs would replace each other's snapshots whenever a shard moves.
  [[nodiscard]] bool has_one_version() const {
    const std::vector<cluster::host_journals> hosts =
        type_->services().journals.other_hosts_of(type_->layout().type);
    return std::ranges::all_of(type_->node().members(), [&](const cluster_member& each) {
      return each.version == type_->services().hosting.version ||
             std::ranges::count(hosts, each.address, &cluster::host_journals::address) == 0;
    });
  }

  // Entities that wait for the walk and those of the lap take turns.
  task<void> work(bool may_visit) {
    if (const std::optional<std::uint32_t> number = schedule_.next_for_storage(now())) {
      walked_shard* const shard = shard_at(*number);
      auto updating = attempt(shard, shard->update_storage(program_));
      co_await updating;
      co_return;
    }
    if (!may_visit) {
      co_return;
    }
    is_turn_of_requests_ =
        !is_turn_of_requests_ && requests_due_at_ <= now() && type_->walk().has_requests();
    auto visiting = is_turn_of_requests_ ? visit_requested()
                    : page_              ? continue_page()
                                         : open_page();
    co_await visiting;
  }

  task<void> attempt(walked_shard* shard, task<void> work) {
    try {
      co_await work;
    } catch (...) {
      postpone(*shard, detail::current_failure());
    }
  }
  void postpone(walked_shard& shard, const journal_status& failure) {
    shard.postpone(now() + walk_retry_delay);
    shard.set_on_page(false);
    if (shard.is_usable() && shard.count_stall() == quiet_stalls_max) {
      detail::log_limited(*detail::system_of(self_), failure_log_, log_level::warning,
                          "the walk makes no progress in a shard, and keeps trying",
                          {{"type", type_->layout().type}, {"reason", failure.detail}});
    }
  }

  // False if the visit must be repeated.
  task<bool> visit(walked_shard* shard, std::string id) {
    try {
      auto visiting = visitor_.visit(shard, id);
      if (const bool is_stale = co_await visiting; is_stale) {
        ++shard->position().stale_snapshots;
      }
    } catch (...) {
      const journal_status failure = detail::current_failure();
      if (!shard->is_usable() || is_outage(failure.failure) ||
          shard->count_failure() < visit_attempts_max) {
        postpone(*shard, failure);
        co_return false;
      }
      ++shard->position().stale_snapshots;
      detail::log_limited(*detail::system_of(self_), failure_log_, log_level::warning,
                          "the walk leaves out an entity, which keeps its snapshot",
                          {{"entity", kind_->prefix + id}, {"reason", failure.detail}});
    }
    shard->reset_failures();
    co_return true;
  }

  // The request of a shard that has moved is dropped, because the entity starts anew there.
  task<void> visit_requested() {
    const std::string id = type_->walk().take_request().value_or("");
    walked_shard* const shard = shard_of(id);
    bool has_ended = shard == nullptr;
    if (shard != nullptr && shard->ready_at() <= now()) {
      auto visiting = visit(shard, id);
      has_ended = co_await visiting;
    }
    if (!has_ended) {
      requests_due_at_ = now() + request_retry_delay;
      type_->walk().request(id);
    }
  }

  task<void> open_page() {
    if (const std::optional<std::uint32_t> number = schedule_.next_for_visits(now())) {
      walked_shard* const leader = shard_at(*number);
      auto listing = attempt(leader, list_page(leader));
      co_await listing;
    }
  }

  task<void> list_page(const walked_shard* leader) {
    const storage_layout& layout = type_->layout();
    const std::string& prefix = kind_->prefix;
    const std::string first = leader->position().passed;
    auto pausing = visitor_.pause(leader);
    co_await pausing;
    auto listing = list_names(self_, leader->store(), std::max(first, prefix), names_a_turn);
    const entity_page names = co_await listing;
    auto resting = visitor_.pause(leader);
    co_await resting;
    name_page page{.last = names.entities.empty() ? "" : names.entities.back()};
    page.is_last = names.entities.empty() || !page.last.starts_with(prefix);
    if (first.empty()) {
      page.open.push_back(prefix);  // the list begins above the entity with the empty id
    }
    for (const std::string& name : names.entities) {
      if (name.starts_with(prefix)) {  // casty's own names have no snapshot that a review accepts
        page.open.push_back(name);
      }
    }
    for (std::uint32_t other = leader->number() % layout.parts; other < layout.num_shards;
         other += layout.parts) {
      walked_shard* const shard = shard_at(other);
      if (shard != nullptr && shard->visit_due_at() <= now() && shard->position().passed >= first) {
        shard->set_on_page(true);
        shard->position().last_turn_ns = detail::system_of(self_)->shared_wall_time().count();
        page.shards.push_back(other);
      }
    }
    page_ = std::move(page);
  }

  task<void> continue_page() {
    while (page_ && !page_->open.empty()) {
      const std::string name = std::move(page_->open.front());
      page_->open.pop_front();
      const std::string id = name.substr(kind_->prefix.size());
      walked_shard* const shard = shard_of(id);
      if (shard == nullptr || !shard->is_on_page() || !shard->position().is_ahead(name)) {
        continue;
      }
      auto visiting = visit(shard, id);
      if (const bool has_ended = co_await visiting; has_ended && !id.empty()) {
        has_visited_ = true;
        shard->note_entity();
        shard->position().pass(name);
      }
      co_return;
    }
    close_page();
  }

  void close_page() {
    const name_page page = std::exchange(page_, std::nullopt).value_or(name_page());
    for (const std::uint32_t number : page.shards) {
      if (walked_shard* const shard = shard_at(number); shard != nullptr && shard->is_on_page()) {
        page.is_last ? shard->position().pass_last_name() : shard->position().pass(page.last);
        shard->set_on_page(false);
      }
    }
  }

  void measure(bool may_visit) {
    const std::int64_t unwalked = schedule_.unwalked();
    kind_->meter->unwalked_shards = unwalked;
    kind_->meter->stale_snapshots = schedule_.stale_snapshots();
    kind_->meter->walk_awaits_version = unwalked != 0 && !may_visit;
    if (unwalked == 0 && !shards_.empty() && std::exchange(has_visited_, false)) {
      ctx_.log().info("the walk has checked the snapshots in all shards of this node",
                      {{"type", type_->layout().type},
                       {"entities_total", kind_->meter->walked_entities.load()},
                       {"corrections_total", kind_->meter->corrected_snapshots.load()}});
    }
  }

  [[nodiscard]] duration next_work(bool may_visit) const {
    const duration storage = schedule_.storage_due_at();
    duration visits = page_ ? now() : schedule_.visit_due_at();
    if (type_->walk().has_requests()) {
      visits = std::min(visits, requests_due_at_);
    }
    const bool waits = !may_visit && visits != duration::max();
    return std::min(storage, waits ? now() + version_check_interval : visits);
  }

  actor_context<walk_step> ctx_;
  detail::cell* self_;
  std::shared_ptr<type_storage> type_;
  std::shared_ptr<const detail::entity_kind> kind_;
  std::uint64_t program_;
  bool walks_;
  entity_visitor visitor_;

  std::map<std::uint32_t, walked_shard> shards_;  // that this node owns
  walk_schedule schedule_;
  std::vector<std::uint32_t> touched_;  // since the last update of the schedule
  duration checks_all_at_;
  std::optional<name_page> page_;
  duration requests_due_at_;
  bool is_turn_of_requests_ = false;
  bool has_visited_ = false;  // since the last end of all laps
  detail::log_limit failure_log_;
};

}  // namespace

void start_walk(const detail::shard_actors& shards, std::shared_ptr<const detail::entity_kind> kind,
                double share) {
  const std::shared_ptr<type_storage> type = storage_behind(shards);
  const std::uint64_t program = hash_of_program(*type, *kind);
  auto start = [shards, kind = std::move(kind), program, share](actor_context<walk_step>& ctx) {
    const auto walk = std::make_shared<snapshot_walk>(ctx, shards, kind, program, share);
    return behaviors::receive<walk_step>([walk](walk_step /*step*/) { return walk->handle(); });
  };
  type->walk().connect(detail::ref_access::make<walk_step>(detail::spawn_own(
      detail::services_of(type->node()), behaviors::setup<walk_step>(std::move(start)))));
}

}  // namespace casty::sharding
