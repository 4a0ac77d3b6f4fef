#include "casty/runtime/routers.hpp"

#include <algorithm>
#include <exception>
#include <memory>
#include <set>
#include <tuple>
#include <unordered_map>
#include <utility>
#include <vector>

#include "casty/runtime/context.hpp"
#include "core/mix_bits.hpp"
#include "runtime/messaging/blocked_sends.hpp"
#include "runtime/messaging/bounded_mailbox.hpp"
#include "runtime/messaging/permit_counters.hpp"
#include "runtime/messaging/urgent_messages.hpp"
#include "runtime/routing/routers.hpp"
#include "runtime/system/engine.hpp"

namespace casty::detail {

namespace {

struct routee {
  actor_handle to;
  std::uint64_t id;  // identifies it in a consistent hash
};

struct routee_ended {
  actor_handle actor;
};

// The number of routees among which the least loaded one is chosen. If all were compared, messages
// would become more expensive with each routee. A few choices balance nearly as well (Mitzenmacher
// 2001, "The power of two choices in randomized load balancing").
constexpr std::size_t choices = 16;

constexpr std::uint64_t golden = 0x9E3779B97F4A7C15U;

// The reason for which a router waits for a routee. A routee gets no message while the receipt of a
// send to it is open, because that message could overtake the send.
enum class awaited_room : std::uint8_t { ordinary, urgent, receipt };

// The state of a router. Threads: the worker of its actor.
class router {
 public:
  router(cell* self, const routing_plan& plan, shared<key_record> of_group)
      : self_(self), plan_(plan), group_(std::move(of_group)) {
    listed_ = group_.get() == nullptr;
    if (plan.kind == routing_kind::random) {
      random_ = worker::current()->system.platform.random->next();
    }
  }
  router(const router&) = delete;
  router& operator=(const router&) = delete;
  ~router();

  void add(const actor_handle& to, std::uint64_t id) { routees_.push_back({to, id}); }
  // For a pool, which gets no further routees.
  void fix_places() {
    if (plan_.kind == routing_kind::consistent_hash) {
      places_ = routees_;
    }
  }
  void remove(const actor_handle& gone);
  [[nodiscard]] bool empty() const noexcept { return routees_.empty(); }
  [[nodiscard]] const std::vector<routee>& routees() const noexcept { return routees_; }
  [[nodiscard]] bool is_group_of(const key_record* key) const noexcept {
    return group_.get() != nullptr && are_same(group_.get(), key);
  }
  void show(const snapshot* shown);
  // Messages that arrived before the first listing.
  [[nodiscard]] envelope_queue& held() noexcept { return held_; }

  // Suspends the router if the routees for the message are full.
  [[nodiscard]] step pass_on(worker& worker, envelope* message);
  // For a suspended router. False if it must wait again.
  [[nodiscard]] bool try_again() noexcept;
  [[nodiscard]] step conclude();
  void end_wait() noexcept;
  // The routee may have room now.
  void forget_listener(const actor_key& full, awaited_room room) {
    listeners_.erase({full.actor, full.generation, room});
  }

 private:
  enum class send_outcome : std::uint8_t { sent, full, gone };

  [[nodiscard]] static bool lives(const worker& worker, const actor_handle& to) noexcept;
  [[nodiscard]] send_outcome offer(worker& worker, envelope* message, const actor_handle& to);
  [[nodiscard]] bool awaits_receipt_of(const actor_handle& to) const noexcept {
    return !listeners_.empty() &&
           listeners_.contains({to.actor, to.generation, awaited_room::receipt});
  }
  // Its release wakes this router.
  [[nodiscard]] std::shared_ptr<void> listener_for(const actor_handle& routee, awaited_room room);
  [[nodiscard]] std::size_t first_choice(const worker& worker) noexcept;
  [[nodiscard]] std::size_t least_loaded(const worker& worker) noexcept;
  [[nodiscard]] const routee* routee_for_key(const worker& worker,
                                             std::uint64_t key) const noexcept;
  [[nodiscard]] send_outcome pass_to_one(worker& worker, envelope* message);
  [[nodiscard]] send_outcome pass_to_all(worker& worker, envelope* message, copy_function copy);
  // False if the router keeps the message, and `full_` has the routees that could take it.
  [[nodiscard]] bool try_to_pass(worker& worker, envelope* message);
  void wait_for_room(worker& worker, bool is_urgent);
  void drop(worker& worker, envelope* message) noexcept;

  cell* self_;
  routing_plan plan_;
  shared<key_record> group_;
  std::vector<routee> routees_;
  std::vector<routee> places_;  // all routees of a pool with keys, also the ended ones
  std::unordered_map<actor_key, std::size_t, actor_key_hash> positions_;  // after the first removal
  envelope_queue held_;                                                   // until the first listing
  std::vector<actor_handle> full_;
  std::vector<actor_handle> owed_;  // the routees that still need the current broadcast
  std::set<std::tuple<const cell*, std::uint32_t, awaited_room>> listeners_;
  std::exception_ptr failure_;                                        // of `try_again`
  std::uint64_t random_ = 0;
  std::size_t turn_ = 0;
  bool listed_;
  bool has_warned_ = false;
};

// The content of the slot of an actor that is a router, and its task while it is suspended.
struct router_holder {
  router* held;
};

router& router_in(void* slot) noexcept {
  return *closure_storage<router_holder>::stored_in(slot).held;
}

constexpr task_operations waiting_router{
    .done =
        [](const void* task) noexcept {
          return static_cast<const router_holder*>(task)->held->try_again();
        },
    .conclude = [](cell* /*self*/, void* slot,
                   void* /*task*/) { return router_in(slot).conclude(); },
    .destroy = [](void* task) noexcept { static_cast<router_holder*>(task)->held->end_wait(); }};

void wake_router(worker& worker, cell* actor) noexcept {
  if ((actor->flags & waiting) != 0 && actor->rare->waiting.operations == &waiting_router) {
    actor->flags |= resumable;
    worker.schedule(actor);
  }
}

struct room_notice : worker_call {
  actor_key routee;
  awaited_room room;
};

void take_room_notice(worker& worker, cell* actor, worker_call& call) {
  if ((actor->flags & ending) == 0 && actor->operations != nullptr &&
      actor->operations->is_router) {
    const auto& notice = static_cast<room_notice&>(call);
    router_in(actor->slot).forget_listener(notice.routee, notice.room);
    wake_router(worker, actor);
  }
}

// The last routee takes the place of the removed one.
void router::remove(const actor_handle& gone) {
  if (positions_.empty()) {
    for (std::size_t position = 0; position < routees_.size(); ++position) {
      positions_.try_emplace(actor_key_of(routees_[position].to), position);
    }
  }
  const auto found = positions_.find(actor_key_of(gone));
  if (found == positions_.end()) {
    return;
  }
  const routee last = routees_.back();
  routees_.pop_back();
  if (!(last.to == gone)) {
    routees_[found->second] = last;
    positions_[actor_key_of(last.to)] = found->second;
  }
  positions_.erase(found);
}

router::~router() {
  worker& worker = *worker::current();
  for (const routee& each : routees_) {
    unwatch(self_, each.to);  // a notification on its way would reach another behavior
  }
  while (!held_.empty()) {
    ++worker.arrived;
    worker.to_dead_letters(held_.pop(), dead_letter_reason::stopped);
  }
}

// True if the incarnation is alive, and accepts messages as far as this thread can tell.
bool router::lives(const worker& worker, const actor_handle& to) noexcept {
  return load(to.actor->generation) == to.generation &&
         (load(to.actor->owner) != worker.inbox || (to.actor->flags & ending) == 0);
}

router::send_outcome router::offer(worker& worker, envelope* message, const actor_handle& to) {
  if (!lives(worker, to)) {
    return send_outcome::gone;
  }
  if (awaits_receipt_of(to)) {
    return send_outcome::full;
  }
  const bool is_send = message->is_of_send();
  const bool has_receipt = is_send && needs_receipt(to);
  // Messages of timers may exceed the bound of the routee's mailbox, too.
  std::uint8_t flags = message->flags & envelope::passes_bound;
  if (flags == 0 && !has_receipt && (is_send || (to.table & may_be_full) != 0)) {
    if (!try_acquire_permit(to, message->kind == envelope_kind::urgent)) {
      return send_outcome::full;
    }
    flags = is_send ? envelope::of_send : envelope::has_permit;
  }
  message->flags = flags;
  message->tag = to.table == 0 ? message->tag : translate(to.table, message->tag);
  message->actor = to.actor;
  message->generation = to.generation;
  has_receipt ? send_for_router(message, listener_for(to, awaited_room::receipt)) : post(message);
  return send_outcome::sent;
}

std::shared_ptr<void> router::listener_for(const actor_handle& routee, awaited_room room) {
  listeners_.emplace(routee.actor, routee.generation, room);
  return {nullptr, [self = handle_of(self_), key = actor_key_of(routee), room](void* /*null*/) {
            post(make_system_message<room_notice>(system_message::call, self,
                                                  worker_call{&take_room_notice}, key, room));
          }};
}

std::size_t router::least_loaded(const worker& worker) noexcept {
  const std::size_t first = turn_;
  std::size_t best = first % routees_.size();
  std::uint64_t least = UINT64_MAX;
  for (std::size_t each = 0; each < std::min(choices, routees_.size()); ++each) {
    const std::size_t at = (first + each) % routees_.size();
    const actor_handle& to = routees_[at].to;
    const std::uint64_t load = lives(worker, to) ? waiting_at(to) : UINT64_MAX;
    if (load < least) {
      least = load;
      best = at;
    }
  }
  turn_ = best + 1;  // so that equally loaded routees take turns
  return best;
}

std::size_t router::first_choice(const worker& worker) noexcept {
  switch (plan_.kind) {
    case routing_kind::random:
      return mix_bits(random_ += golden) % routees_.size();
    case routing_kind::least_loaded:
      return least_loaded(worker);
    default:
      return turn_++ % routees_.size();
  }
}

const routee* router::routee_for_key(const worker& worker, std::uint64_t key) const noexcept {
  // Only the keys of an ended routee need the search.
  if (!places_.empty()) {
    if (const routee& first = places_[mix_bits(key) % places_.size()]; lives(worker, first.to)) {
      return &first;
    }
  }
  const routee* chosen = nullptr;
  std::uint64_t highest = 0;
  for (const routee& each : routees_) {
    const std::uint64_t weight = mix_bits(key ^ each.id);
    if ((chosen == nullptr || weight > highest) && lives(worker, each.to)) {
      chosen = &each;
      highest = weight;
    }
  }
  return chosen;
}

router::send_outcome router::pass_to_one(worker& worker, envelope* message) {
  if (routees_.empty()) {
    return send_outcome::gone;
  }
  if (plan_.kind == routing_kind::consistent_hash) {
    const routee* chosen = routee_for_key(worker, plan_.key(message));
    const send_outcome made =
        chosen == nullptr ? send_outcome::gone : offer(worker, message, chosen->to);
    if (made == send_outcome::full) {
      full_.push_back(chosen->to);
    }
    return made;
  }
  const std::size_t first = first_choice(worker);
  for (std::size_t each = 0; each < routees_.size(); ++each) {
    const actor_handle& to = routees_[(first + each) % routees_.size()].to;
    const send_outcome made = offer(worker, message, to);
    if (made == send_outcome::sent) {
      return made;
    }
    if (made == send_outcome::full) {
      full_.push_back(to);
    }
  }
  return full_.empty() ? send_outcome::gone : send_outcome::full;
}

// The last routee gets the original. The router needs room in all routees, and waits for one after
// the other.
router::send_outcome router::pass_to_all(worker& worker, envelope* message, copy_function copy) {
  if (owed_.empty()) {
    for (const routee& each : routees_) {
      if (lives(worker, each.to)) {
        owed_.push_back(each.to);
      }
    }
  }
  std::size_t kept = 0;
  send_outcome made = send_outcome::gone;
  for (std::size_t at = 0; at < owed_.size(); ++at) {
    envelope* const offered = kept == 0 && at + 1 == owed_.size() ? message : copy(message);
    offered->flags = message->flags & envelope::mailbox_flags;
    made = offer(worker, offered, owed_[at]);
    if (made == send_outcome::full) {
      owed_[kept++] = owed_[at];
    }
    if (made != send_outcome::sent && offered != message) {
      made == send_outcome::full ? discard(offered) : drop(worker, offered);
    }
  }
  owed_.resize(kept);
  if (kept != 0) {
    full_.push_back(owed_.front());
  }
  return kept != 0 ? send_outcome::full : made;
}

bool router::try_to_pass(worker& worker, envelope* message) try {
  full_.clear();
  const copy_function copy = plan_.copies == nullptr ? nullptr : plan_.copies[message->tag];
  const send_outcome made =
      copy != nullptr ? pass_to_all(worker, message, copy) : pass_to_one(worker, message);
  if (made == send_outcome::gone) {
    drop(worker, message);
  }
  return made != send_outcome::full;
} catch (...) {
  owed_.clear();
  throw;
}

// A suspended router takes no messages, so its own mailbox fills, and its senders wait.
step router::pass_on(worker& worker, envelope* message) {
  if (!listed_) {
    held_.push(message);
  } else if (!try_to_pass(worker, message)) {
    ::new (suspend(self_, message, waiting_router)) router_holder{this};
    set_tell_capacity(handle_of(self_), 0);
    wait_for_room(worker, message->kind == envelope_kind::urgent);
    return step::suspended;
  }
  return step::forwarded;
}

void router::wait_for_room(worker& worker, bool is_urgent) {
  worker.system.blocked_senders.begin(self_, {nullptr, full_, is_urgent});
  const awaited_room room = is_urgent ? awaited_room::urgent : awaited_room::ordinary;
  for (const actor_handle& each : full_) {
    if (!awaits_receipt_of(each) && !listeners_.contains({each.actor, each.generation, room})) {
      listen_for_room(each, is_urgent, self_, listener_for(each, room));
    }
  }
  break_cycle(worker.system, self_);
}

bool router::try_again() noexcept try {
  worker& worker = *worker::current();
  worker.system.blocked_senders.end(self_, nullptr);
  envelope* const message = self_->rare->waiting.message;
  if (try_to_pass(worker, message)) {
    return true;
  }
  wait_for_room(worker, message->kind == envelope_kind::urgent);
  return false;
} catch (...) {
  failure_ = std::current_exception();
  return true;
}

step router::conclude() {
  if (failure_ != nullptr) {
    std::rethrow_exception(std::exchange(failure_, nullptr));
  }
  return step::forwarded;
}

void router::end_wait() noexcept {
  owed_.clear();
  worker::current()->system.blocked_senders.end(self_, nullptr);
}

// The router has handled the message, but no routee has received it.
void router::drop(worker& worker, envelope* message) noexcept {
  ++worker.arrived;
  worker.to_dead_letters(message, dead_letter_reason::no_such_actor);
  if (group_.get() != nullptr && routees_.empty() && !has_warned_) {
    has_warned_ = true;
    worker.system.log.write(log_level::warning,
                            "no actor is registered for a group; its messages are dead letters",
                            {{"key", name_of(group_.get())}}, any_ref(handle_of(self_)).path());
  }
}

void router::show(const snapshot* shown) {
  routees_.clear();
  const actor_handle self = handle_of(self_);
  for (std::uint32_t each = 0; each < size_of(shown); ++each) {
    if (entry_of(shown, each) != self) {  // a router does not send to itself
      add(entry_of(shown, each), id_of(shown, each));
    }
  }
  has_warned_ = has_warned_ && routees_.empty();
  listed_ = true;
}

void put(behavior_base& inner, std::unique_ptr<router> made, const routing_plan& routing) {
  inner = behavior_access::make<protocol<>, router_holder>(*routing.serves, made.get());
  (void)made.release();
}

void enter_pool(cell* self, void* slot, behavior_base& inner) {
  const auto& plan = closure_storage<pool_plan>::stored_in(slot);
  auto made = std::make_unique<router>(self, plan.routing, shared<key_record>(nullptr));
  const bool is_counted = plan.routing.kind == routing_kind::least_loaded;
  for (unsigned each = 0; each < plan.size; ++each) {
    const actor_handle child =
        worker::current()->spawn_routee(self, plan.make(each), plan.routees, each, is_counted);
    made->add(child, mix_bits(each + golden));
    envelope* end =
        seal_with<routee_ended>(handle_of(self), static_cast<std::uint16_t>(plan.routing.messages),
                                [&](void* storage) { ::new (storage) routee_ended{child}; });
    watch(self, child, end, nullptr);
  }
  made->fix_places();
  put(inner, std::move(made), plan.routing);
}

// Updates the routees of a group. Unsubscribes an actor that is no longer a group of that key.
void reroute(worker& worker, cell* actor, const shared<snapshot>& shown) {
  if ((actor->flags & ending) != 0) {
    return;
  }
  const key_record* key = key_of(shown.get());
  if (actor->operations == nullptr || !actor->operations->is_router ||
      !router_in(actor->slot).is_group_of(key)) {
    // The actor has restarted with another behavior. If it becomes a group again, it subscribes
    // again later.
    retain(key);
    unsubscribe_service(&worker.system, shared<key_record>(key), handle_of(actor));
    return;
  }
  router& router = router_in(actor->slot);
  router.show(shown.get());
  wake_router(worker, actor);
  if (!router.held().empty()) {
    worker.arrived += router.held().size();
    return_urgent(actor, router.held());
    if (worker.running == actor) {
      // The remaining messages of the current turn come after these.
      rare_data_of(actor).unstashed.append(router.held());
      actor->flags |= yielding;
      return;
    }
    put_first(actor, router.held());
    if ((actor->flags & busy) == 0) {
      worker.schedule(actor);
    }
  }
}

struct service_update : worker_call {
  explicit service_update(const shared<snapshot>& now_shown)
      : worker_call{[](worker& worker, cell* actor, worker_call& call) {
          reroute(worker, actor, static_cast<service_update&>(call).shown);
        }},
        shown(now_shown) {}

  shared<snapshot> shown;
};

void tell_group(const actor_handle& to, const shared<snapshot>& shown) {
  post(make_system_message<service_update>(system_message::call, to, shown));
}

void enter_group(cell* self, void* slot, behavior_base& inner) {
  const auto& plan = closure_storage<group_plan>::stored_in(slot);
  put(inner, std::make_unique<router>(self, plan.routing, plan.key), plan.routing);
  subscribe_service(&worker::current()->system, plan.key, handle_of(self), &tell_group);
}

constexpr interceptor_operations pools{&enter_pool, nullptr, nullptr, nullptr, true};
constexpr interceptor_operations group_hooks{&enter_group, nullptr, nullptr, nullptr, true};

}  // namespace

constexpr behavior_operations pool_plan::operations =
    closure_storage<pool_plan>::operations(&pools);
constexpr behavior_operations group_plan::operations =
    closure_storage<group_plan>::operations(&group_hooks);

const behavior_operations* widest_router_table() noexcept {
  // Filled at its first use, so that other programs pay neither memory nor relocations for it.
  static behavior_table<routed_messages_max + 1> table{};
  static const behavior_operations* const filled = [] {
    table.operations = router_table<0>.operations;
    std::ranges::fill(table.handlers, &route);
    table.handlers[routed_messages_max] = &lose_routee;
    return &table.operations;
  }();
  return filled;
}

void check_pool(unsigned size, const behavior_base* routee) {
  if (size == 0) {
    throw error(errc::bad_argument, "a pool needs at least one routee");
  }
  if (routee != nullptr && !is_copyable(*routee)) {
    throw error(errc::not_copyable,
                "pool: the behavior cannot be copied for each routee; pass a factory instead");
  }
}

std::vector<actor_handle> routees_of(cell* actor) {
  std::vector<actor_handle> found;
  if (actor->operations != nullptr && actor->operations->is_router) {
    for (const routee& each : router_in(actor->slot).routees()) {
      found.push_back(each.to);
    }
  }
  return found;
}

step route(cell*, void* slot, envelope* message) {
  return router_in(slot).pass_on(*worker::current(), message);
}

step lose_routee(cell*, void* slot, envelope* message) {
  router& router = router_in(slot);
  router.remove(payload_of<routee_ended>(message).actor);
  return router.empty() ? step::stopped : step::same;
}

std::uint64_t hash_of(std::uint64_t number) noexcept { return mix_bits(number + golden); }

// Fowler, Noll & Vo's FNV-1a, then mixed, because its upper bits are of poor quality.
std::uint64_t hash_of(std::string_view text) noexcept {
  std::uint64_t hash = 0xCBF29CE484222325U;
  for (const char letter : text) {
    hash = (hash ^ static_cast<unsigned char>(letter)) * 0x100000001B3U;
  }
  return mix_bits(hash);
}

void destroy_router(void* slot) noexcept {
  delete closure_storage<router_holder>::stored_in(slot).held;
}

}  // namespace casty::detail
