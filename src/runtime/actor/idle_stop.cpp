// Stops an actor if it is idle, together with all its descendants.
//
// Descendants on the actor's own worker are checked at once. Those on other workers are checked by
// messages, in two waves. If all are idle in both waves, and none has had a turn in between, no
// message between them was in transit (Mattern 1987).
#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "casty/runtime/context.hpp"
#include "runtime/actor/entity_markers.hpp"
#include "runtime/actor/reminder.hpp"
#include "runtime/messaging/inflight_sends.hpp"
#include "runtime/state/worker.hpp"

namespace casty::detail {

namespace {

// An actor that waits for its restart has nothing to do until a message arrives.
[[nodiscard]] bool has_own_work(const cell* actor) noexcept {
  constexpr auto occupied = static_cast<std::uint16_t>((needs_attention & ~restarting) | unadopted);
  if ((actor->flags & occupied) != 0 || !actor->mail.empty()) {
    return true;
  }
  const rare_data* const rare = actor->rare;
  return rare != nullptr &&
         (rare->stash_size != 0 || rare->piped != nullptr || !rare->deferred_replies.empty());
}

[[nodiscard]] bool has_only_message(const cell* actor, system_message kind) noexcept {
  const envelope* const first = actor->mail.first();
  return first != nullptr && first->next == first && first->kind == envelope_kind::system &&
         first->tag == tag_of(kind);
}

// An actor and its descendants, as far as they are on one worker.
struct local_family {
  explicit local_family(cell* root) : actors{root} {
    for (std::size_t at = 0; at < actors.size(); ++at) {
      const rare_data* const rare = actors[at]->rare;
      if (rare == nullptr) {
        continue;
      }
      for (std::uint32_t next = rare->first_child; next != 0; next = cell_at(next)->next_sibling) {
        actors.push_back(cell_at(next));
      }
      for (const auto* const children : {&rare->dedicated_children, &rare->migrated_children}) {
        on_other_workers.insert(on_other_workers.end(), children->begin(), children->end());
      }
    }
  }

  std::vector<cell*> actors;
  std::vector<actor_handle> on_other_workers;
};

void end_idle_stop(worker& worker, cell* actor, envelope* request, bool is_idle) noexcept {
  auto& replies = payload_of<idle_stop_request>(request);
  if (is_idle) {
    // The shard of an entity has sent nothing behind its request.
    if (actor->rare != nullptr && (actor->flags & ending) == 0) {
      actor->rare->returns_late_mail = false;
    }
    worker.request_stop(actor);
  }
  post(std::exchange(is_idle ? replies.idle : replies.busy, nullptr));
  discard(request);
}

// Shared by the probes of one wave. The last one sends the result to the root.
struct idle_wave {
  idle_wave(const actor_handle& stopped, envelope* stop_request, bool is_last) noexcept
      : root(stopped), request(stop_request), is_second(is_last) {}
  idle_wave(const idle_wave&) = delete;
  idle_wave& operator=(const idle_wave&) = delete;
  ~idle_wave();

  actor_handle root;
  envelope* request;
  bool is_second;
  std::atomic<bool> is_busy = false;
};

struct idle_probe : worker_call {
  std::shared_ptr<idle_wave> wave;
};

[[nodiscard]] bool has_changed(const cell* actor) noexcept {
  return (actor->flags & scheduled) != 0 || actor->rare == nullptr || !actor->rare->is_unchanged;
}

// A probe would wait until the program runs the worker, and the messages of the entity with it.
[[nodiscard]] bool is_on_local_worker(const actor_handle& actor) noexcept {
  return home_of(actor.actor)->listener != nullptr;
}

void probe_family(cell* actor, const std::shared_ptr<idle_wave>& wave) {
  const local_family family(actor);
  for (cell* const each : family.actors) {
    if (has_own_work(each) || (wave->is_second && has_changed(each))) {
      wave->is_busy = true;
      return;
    }
    rare_data_of(each).is_unchanged = true;
    each->flags |= idle_timed;  // its next turn calls `note_activity`
  }
  if (std::ranges::any_of(family.on_other_workers, is_on_local_worker)) {
    wave->is_busy = true;
    return;
  }
  const auto arrive = [](worker& /*worker*/, cell* child, worker_call& call) {
    probe_family(child, static_cast<idle_probe&>(call).wave);
  };
  for (const actor_handle& each : family.on_other_workers) {
    post(make_system_message<idle_probe>(system_message::call, each, worker_call{arrive}, wave));
  }
}

struct idle_wave_end : worker_call {
  explicit idle_wave_end(const idle_wave& wave) noexcept
      : worker_call{&idle_wave_end::arrive},
        request(wave.request),
        is_second(wave.is_second),
        is_busy(wave.is_busy) {}
  idle_wave_end(const idle_wave_end&) = delete;
  idle_wave_end& operator=(const idle_wave_end&) = delete;
  ~idle_wave_end() {
    if (request != nullptr) {  // the root has ended
      discard(request);
    }
  }

  static void arrive(worker& worker, cell* root, worker_call& call) {
    auto& self = static_cast<idle_wave_end&>(call);
    if ((root->flags & ending) != 0) {
      return;
    }
    envelope* const request = std::exchange(self.request, nullptr);
    if (self.is_busy || self.is_second) {
      end_idle_stop(worker, root, request,
                    !self.is_busy && !has_own_work(root) && !has_changed(root));
    } else {
      probe_family(root, std::make_shared<idle_wave>(handle_of(root), request, true));
    }
  }

  envelope* request;
  bool is_second;
  bool is_busy;
};

idle_wave::~idle_wave() {
  post(make_system_message<idle_wave_end>(system_message::call, root, *this));
}

// A probe would wait for the end of the handler, and the messages of the entity with it.
[[nodiscard]] bool is_on_blocked_thread(const actor_handle& actor) noexcept {
  const worker_inbox* const home = home_of(actor.actor);
  const worker* const owner =
      load(actor.actor->generation) == actor.generation ? home->owner : nullptr;
  return owner != nullptr && owner->use == worker_use::dedicated && owner->has_long_turns();
}

}  // namespace

void stop_when_idle(const actor_handle& actor, envelope* busy, envelope* idle) {
  post(make_system_message<idle_stop_request>(system_message::stop_when_idle, actor, busy, idle));
}

void worker::begin_idle_stop(cell* actor, envelope* request) {
  rare_data& rare = rare_data_of(actor);
  if (rare.idle_stop != nullptr) {
    discard(rare.idle_stop);
  }
  rare.idle_stop = request;
  actor->flags |= yielding;
}

void worker::stop_if_idle(cell* actor) noexcept {
  envelope* const request = std::exchange(actor->rare->idle_stop, nullptr);
  if (has_only_message(actor, system_message::reminder) &&
      (actor->mail.first()->flags & work_flag) == 0) {
    enqueue(actor, request);  // the reminder completes the messages before the request
    return;
  }
  if (actor->rare->children == 0 || has_own_work(actor)) {
    end_idle_stop(*this, actor, request, !has_own_work(actor));
    return;
  }
  const local_family family(actor);
  const bool is_busy = std::ranges::any_of(family.actors, has_own_work) ||
                       std::ranges::any_of(family.on_other_workers, is_on_blocked_thread);
  if (is_busy || family.on_other_workers.empty()) {
    end_idle_stop(*this, actor, request, !is_busy);
  } else {
    probe_family(actor, std::make_shared<idle_wave>(handle_of(actor), request, false));
  }
}

void worker::stop_in_back_off(cell* actor) noexcept {
  while ((actor->flags & (restarting | ending)) == restarting && is_marker(actor->mail.first())) {
    count_own_message();
    handle_system_message(actor->mail.pop());
  }
  if ((actor->flags & restarting) != 0 && actor->rare->children == 0 &&
      has_only_message(actor, system_message::stop_when_idle)) {
    count_own_message();
    end_idle_stop(*this, actor, actor->mail.pop(), true);
  }
}

}  // namespace casty::detail
