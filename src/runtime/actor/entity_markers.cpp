#include "runtime/actor/entity_markers.hpp"

#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "runtime/messaging/ask_errors.hpp"
#include "runtime/messaging/delivery.hpp"
#include "runtime/messaging/inflight_sends.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/mailbox_front.hpp"
#include "runtime/state/worker.hpp"

namespace casty::detail {

namespace {

// The markers of one family share it.
struct family_pass {
  explicit family_pass(std::function<void(bool)> then) noexcept : passed(std::move(then)) {}
  family_pass(const family_pass&) = delete;
  family_pass& operator=(const family_pass&) = delete;
  ~family_pass() { passed(has_stash); }

  std::function<void(bool)> passed;
  std::atomic<bool> has_stash = false;
};

struct entity_marker : worker_call {
  std::shared_ptr<family_pass> pass;  // null: it stops the actor
};

void send_marker(const actor_handle& to, std::shared_ptr<family_pass> pass);

[[nodiscard]] std::vector<actor_handle> children_of(const rare_data& parent) {
  std::vector<actor_handle> children = parent.dedicated_children;
  children.insert(children.end(), parent.migrated_children.begin(), parent.migrated_children.end());
  for (std::uint32_t next = parent.first_child; next != 0; next = cell_at(next)->next_sibling) {
    children.push_back(handle_of(cell_at(next)));
  }
  return children;
}

void reach_entity_marker(worker& worker, cell* actor, worker_call& call) {
  const std::shared_ptr<family_pass>& pass = static_cast<entity_marker&>(call).pass;
  if (pass == nullptr) {
    worker.request_stop(actor);
    return;
  }
  const rare_data& rare = rare_data_of(actor);
  if (rare.stash_size != 0) {
    pass->has_stash = true;
  }
  for (const actor_handle& each : children_of(rare)) {
    send_marker(each, pass);
  }
}

void enqueue_entity_marker(worker& worker, cell* actor, worker_call& call) {
  if ((actor->flags & ending) != 0) {
    return;
  }
  envelope* const queued = make_system_message<entity_marker>(
      system_message::call, handle_of(actor), worker_call{&reach_entity_marker},
      std::move(static_cast<entity_marker&>(call).pass));
  queued->flags = marker_flag | envelope::of_ask;
  worker.enqueue(actor, queued);
  worker.stop_in_back_off(actor);
  if (!actor->mail.empty()) {
    end_pause_for_ask(worker, actor);
  }
}

void send_marker(const actor_handle& to, std::shared_ptr<family_pass> pass) {
  post(make_system_message<entity_marker>(system_message::call, to,
                                          worker_call{&enqueue_entity_marker}, std::move(pass)));
}

struct rest_check : worker_call {
  rest_report report;
  unsigned markers_left;
};

void check_rest(worker& worker, cell* actor, worker_call& call);

// As from another thread, so that it runs between two turns. A turn holds a part of the mailbox.
void send_rest_check(const actor_handle& to, rest_report report, unsigned markers_left) {
  envelope* const check = make_system_message<rest_check>(
      system_message::call, to, worker_call{&check_rest}, std::move(report), markers_left);
  const non_worker_scope outside;
  post(check);
}

void reach_rest_marker(worker& /*worker*/, cell* actor, worker_call& call) {
  auto& marker = static_cast<rest_check&>(call);
  send_rest_check(handle_of(actor), std::move(marker.report), marker.markers_left);
}

void check_rest(worker& worker, cell* actor, worker_call& call) {
  auto& check = static_cast<rest_check&>(call);
  if ((actor->flags & ending) != 0) {
    return;
  }
  const bool is_idle = actor->mail.empty() && (actor->flags & waiting) == 0;
  if (!is_idle && check.markers_left != 0) {
    envelope* const queued = make_system_message<rest_check>(
        system_message::call, handle_of(actor), worker_call{&reach_rest_marker},
        std::move(check.report), check.markers_left - 1);
    queued->flags = marker_flag;
    worker.enqueue(actor, queued);
    return;
  }
  if (!is_idle) {
    *check.report = true;
  }
  if (actor->rare != nullptr) {
    for (const actor_handle& each : children_of(*actor->rare)) {
      await_rest(each, check.report);
    }
  }
}

std::uint64_t count_lost(cell* actor) noexcept {
  std::uint64_t count = (actor->flags & waiting) != 0 ? 1 : 0;
  (void)actor->mail.take_first([&count](const envelope* each) {
    count += each->kind == envelope_kind::system ? 0 : 1;
    return false;
  });
  count += mailbox_size(*actor) - actor->mail.size();
  return count + (actor->rare == nullptr ? 0 : actor->rare->stash_size);
}

void log_and_stop(worker& worker, cell* actor, worker_call& /*call*/) {
  if ((actor->flags & ending) != 0) {
    return;
  }
  worker.system.log.write(log_level::error, "an entity is stopped before the end of its backlog",
                          {{"lost_messages", count_lost(actor)}},
                          shown_path_of(worker.system, handle_of(actor)));
  worker.request_stop(actor);
}

}  // namespace

void post_family_marker(const actor_handle& to, std::function<void(bool)> passed) {
  send_marker(to, std::make_shared<family_pass>(std::move(passed)));
}

// The commit of an entity's last commands may be behind the first marker.
void await_rest(const actor_handle& actor, rest_report report) {
  constexpr unsigned markers_max = 2;
  send_rest_check(actor, std::move(report), markers_max);
}

void stop_behind_mailbox(const actor_handle& actor) { send_marker(actor, nullptr); }

void stop_with_backlog(const actor_handle& actor) {
  post(make_system_message<worker_call>(system_message::call, actor, &log_and_stop));
  interrupt_turn(*home_of(actor.actor));
}

}  // namespace casty::detail
