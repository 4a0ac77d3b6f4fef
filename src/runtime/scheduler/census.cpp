#include "runtime/scheduler/census.hpp"

#include <deque>
#include <map>
#include <vector>

#include "runtime/messaging/delivery.hpp"
#include "runtime/messaging/inflight_sends.hpp"
#include "runtime/scheduler/migration.hpp"
#include "runtime/services/measures.hpp"
#include "runtime/state/mailbox_front.hpp"

namespace casty::detail {

namespace {

// The work of one round. Sixteen counted messages take about as long as one actor.
constexpr std::int64_t actors_a_round = 1000;
constexpr std::uint64_t messages_an_actor = 16;

// The position in the list of an actor's children, or of the top-level actors.
struct sibling_walk {
  actor_handle parent = {};
  // The actors that the last round has visited. New actors join a list at its front, so the walk
  // continues behind the last of these that is still in the list.
  std::vector<actor_handle> visited = {};
};
struct migrated_walk {
  actor_handle parent;
  std::size_t next = 0;
};

struct census_work {
  std::vector<actor_handle> actors;
  std::deque<sibling_walk> siblings;
  std::deque<migrated_walk> migrated;
};

}  // namespace

// The message that takes a census to a worker, and from one round to the next.
class census_step : public worker_call {
 public:
  census_step(std::shared_ptr<census> shared, std::unique_ptr<census_work> work)
      : worker_call{&census_step::run_round}, census_(std::move(shared)), work_(std::move(work)) {}

  // As from another thread, so that a drain does not take the message for work.
  static void send(worker_inbox& to, std::shared_ptr<census> shared,
                   std::unique_ptr<census_work> work) {
    envelope* const message = make_system_message<census_step>(system_message::call, actor_handle{},
                                                               std::move(shared), std::move(work));
    const non_worker_scope outside;
    send_to(to, message);
  }

 private:
  static void run_round(worker& worker, cell* /*actor*/, worker_call& call) noexcept {
    auto& self = static_cast<census_step&>(call);
    self.worker_ = &worker;
    if (self.work_for_a_round()) {
      send(*worker.inbox, self.census_, std::move(self.work_));
    }
  }

  // True if work is left.
  bool work_for_a_round() {
    const std::lock_guard lock(census_->mutex_);
    if (!census_->visit_) {
      return false;
    }
    ++census_->rounds_;
    for (const actor_handle& each : std::exchange(work_->actors, {})) {
      if (is_local(each)) {
        visit(*each.actor);
      }
    }
    while (budget_ > 0 && !work_->siblings.empty()) {
      if (walk(work_->siblings.front())) {
        work_->siblings.pop_front();
      }
    }
    while (budget_ > 0 && !work_->migrated.empty()) {
      if (pass_on(work_->migrated.front())) {
        work_->migrated.pop_front();
      }
    }
    return !work_->siblings.empty() || !work_->migrated.empty();
  }

  [[nodiscard]] static bool is_local(const actor_handle& actor) noexcept {
    return lives_here(actor_key_of(actor)) && (actor.actor->flags & unadopted) == 0;
  }

  void visit(const cell& actor) {
    const std::uint64_t mailbox = mailbox_size(actor, counted_messages_max);
    budget_ -= static_cast<std::int64_t>(1 + (mailbox / messages_an_actor));
    if (!census_->visit_(*worker_, actor, mailbox) || actor.rare == nullptr) {
      return;
    }
    if (actor.rare->first_child != 0) {
      work_->siblings.push_back({handle_of(&actor)});
    }
    if (!actor.rare->migrated_children.empty()) {
      work_->migrated.push_back({handle_of(&actor)});
    }
  }

  [[nodiscard]] std::uint32_t next_of(const sibling_walk& list) const noexcept {
    if (list.parent.actor != nullptr && !is_local(list.parent)) {
      return 0;
    }
    if (list.visited.empty()) {
      return list.parent.actor == nullptr ? worker_->first_top
                                          : list.parent.actor->rare->first_child;
    }
    for (auto each = list.visited.rbegin(); each != list.visited.rend(); ++each) {
      if (is_local(*each) && (each->actor->flags & migrated) == 0) {
        return each->actor->next_sibling;
      }
    }
    return 0;
  }

  // True at the end of the list.
  bool walk(sibling_walk& list) {
    constexpr std::size_t visited_min = 100;  // so that one of them is likely to stay
    std::uint32_t next = next_of(list);
    list.visited.clear();
    for (; next != 0 && (budget_ > 0 || list.visited.size() < visited_min);
         next = cell_at(next)->next_sibling) {
      list.visited.push_back(handle_of(cell_at(next)));
      visit(*cell_at(next));
    }
    return next == 0;
  }

  [[nodiscard]] bool is_blocked(const worker_inbox& home) const noexcept {
    return home.owner->use == worker_use::actors &&
           home.owner->stats.round_age(worker_->now) > stall_ns;
  }

  // Sends children to their workers. True at the end of the list.
  bool pass_on(migrated_walk& list) {
    if (!is_local(list.parent)) {
      return true;
    }
    const std::vector<actor_handle>& children = list.parent.actor->rare->migrated_children;
    std::map<worker_inbox*, std::vector<actor_handle>> by_worker;
    for (; list.next < children.size() && budget_ > 0; ++list.next, --budget_) {
      by_worker[home_of(children[list.next].actor)].push_back(children[list.next]);
    }
    for (auto& [home, actors] : by_worker) {
      if (is_blocked(*home)) {
        continue;  // the lists of all later censuses would pile up in its inbox
      }
      auto work = std::make_unique<census_work>();
      work->actors = std::move(actors);
      send(*home, census_, std::move(work));
    }
    return list.next >= children.size();
  }

  std::shared_ptr<census> census_;
  std::unique_ptr<census_work> work_;
  worker* worker_ = nullptr;
  std::int64_t budget_ = actors_a_round;
};

void census::cancel() {
  const std::lock_guard lock(mutex_);
  visit_ = nullptr;
}

std::uint64_t census::progress() {
  const std::lock_guard lock(mutex_);
  return rounds_;
}

void begin_census(std::shared_ptr<census> shared, worker_inbox& first) {
  auto work = std::make_unique<census_work>();
  work->siblings.emplace_back();
  census_step::send(first, std::move(shared), std::move(work));
}

}  // namespace casty::detail
