#include "sharding/wake/task_parcel.hpp"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <exception>
#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "casty/sharding/entity_type.hpp"
#include "runtime/messaging/identified_requests.hpp"
#include "runtime/routing/mailbox_marker.hpp"
#include "runtime/services/system_services.hpp"
#include "sharding/previous/call_content.hpp"
#include "sharding/sealed_message.hpp"
#include "sharding/shard_runner.hpp"
#include "sharding/wake/captured_reply.hpp"
#include "sharding/wake/sent_task.hpp"

namespace casty::sharding {

namespace {

// The reply follows when the entity has handled the messages, so a slow entity gets no more.
// A failure in between, such as that of a write, fails the task, and so becomes a gap.
void post_publication(const actor_handle& entity, const detail::open_task& posted,
                      const detail::parcel_descriptor* const* types) {
  const auto first_count = std::make_shared<std::atomic<std::uint32_t>>(UINT32_MAX);
  const auto note_count = [first_count](std::uint32_t failures) {
    *first_count = std::min(first_count->load(), failures);
  };
  detail::post_marker(entity, note_count);
  detail::call_result outcome;
  try {
    const auto& publication = std::get<detail::publication_task>(posted.content);
    detail::stored_message stored = publication.label;
    for (const std::string& each : publication.values) {
      stored.bytes = each;
      const auto [position, message] = detail::read_message(posted.readers, stored);
      detail::envelope* const sealed =
          detail::addressed_to(entity, detail::seal_moved(*types[position], message.get()), 0);
      if (sealed->operations->is_urgent) {  // it overtakes the first marker
        detail::read_failures(entity, note_count);
      }
      detail::post_published(sealed);
    }
  } catch (const std::exception& failed) {
    outcome = {errc::schema_mismatch, failed.what()};
  } catch (...) {
    outcome = {errc::schema_mismatch, "decoding has thrown an unknown exception"};
  }
  const auto reply = [first_count, to = posted.reply_to, outcome](std::uint32_t failures) {
    failures == *first_count ? to.tell(detail::call_result(outcome))
                             : detail::reply_access::fail(to, errc::persist_failed);
  };
  // At this marker, a `command_batch` may be open. Its end precedes the next marker.
  detail::post_marker(
      entity, [entity, reply](std::uint32_t /*failures*/) { detail::post_marker(entity, reply); });
}

class task_parcel final : public shard_parcel {
 public:
  task_parcel(shard_header route, std::string entity, detail::open_task&& posted,
              const detail::parcel_descriptor* const* types, const actor_handle& shard_actor)
      : shard_parcel(route),
        entity_(std::move(entity)),
        task_(std::make_shared<detail::open_task>(std::move(posted))),
        types_(types),
        shard_actor_(shard_actor) {
    is_repeated = true;
    const bool sends_message = order() != nullptr && order()->sends_message();
    is_quiet = !task_->is_queued_work() && !is_publication() && !sends_message;
    if (sends_message) {
      deadline_ = now() + order_timeout;
    }
  }

  [[nodiscard]] const std::string& entity() const noexcept override { return entity_; }
  void deliver(const actor_handle& entity) override {
    if (is_late()) {
      task_->fail(errc::timeout);
      return;
    }
    const bool is_visit =
        task_->is<detail::rebuild_task>() || (order() != nullptr && order()->reads_state());
    is_publication() ? post_publication(entity, *task_, types_)
                     : detail::post_task(entity, std::move(task_), is_urgent);
    if (is_visit) {  // otherwise a walk or a dump would load all entities into memory
      detail::post_marker(entity, [to = shard_actor_, id = entity_](std::uint32_t /*failures*/) {
        tell(to, event_for(&shard::passivate_unused, id));
      });
    }
  }
  [[nodiscard]] std::size_t bytes() const noexcept override {
    return sizeof(*task_) + detail::heap_bytes(task_->content);
  }
  void send(const actor_handle& peer) override {
    if (is_late()) {
      task_->fail(errc::timeout);
      return;
    }
    if (std::optional<detail::stored_message> sent = task_for_peer(task_->content)) {
      detail::ref_access::make<detail::shard_control>(peer).tell(
          detail::shard_call{header, std::move(entity_), {}, task_->reply_to, std::move(*sent)});
    }
  }
  void drop(const actor_handle& shard, dead_letter_reason reason) override {
    const bool cannot_start =
        reason == dead_letter_reason::start_failed || reason == dead_letter_reason::unreadable;
    if (cannot_start && task_->is<detail::operator_task>()) {
      const std::string cause =
          detail::system_of(shard.actor)
              ->measures.stuck_work.find({detail::type_of_shard(shard) + '/' + entity_, ""});
      if (!cause.empty()) {
        return task_->reply_to.tell(
            {errc::start_failed, "the entity cannot start; its last failure was at " + cause});
      }
    }
    task_->fail(cannot_start ? errc::start_failed : errc::unavailable);
  }

 private:
  [[nodiscard]] const detail::operator_task* order() const noexcept {
    return std::get_if<detail::operator_task>(&task_->content);
  }
  [[nodiscard]] bool is_publication() const noexcept {
    return task_->is<detail::publication_task>();
  }
  [[nodiscard]] duration now() const { return detail::system_of(shard_actor_.actor)->now(); }
  // A shard can stay closed for hours. A correction must not arrive long after its command ended.
  [[nodiscard]] bool is_late() const { return deadline_ && now() > *deadline_; }

  std::string entity_;
  std::shared_ptr<detail::open_task> task_;
  const detail::parcel_descriptor* const* types_;
  actor_handle shard_actor_;
  std::optional<duration> deadline_;  // only for the message of an operator
};

std::string address_of_origin(const shard_runner& runner, std::uint64_t origin) {
  const auto view = runner.type().storage->services().sessions.view();
  const auto found = view->members.find(origin == 0 ? view->self : origin);
  return found == view->members.end() ? "the former session " + std::to_string(origin)
                                      : found->second;
}

// An operator may omit the namespaces. The entity refuses a name that several messages have.
bool is_urgent_message(const detail::shard_protocol& protocol, const std::string& name) {
  bool is_urgent = false;
  for (std::size_t at = 0; at < protocol.readers.size(); ++at) {
    const wire::type_label* const label = protocol.readers[at].label;
    if (label != nullptr && label->name == name) {
      return protocol.parcels[at]->plain->is_urgent;
    }
    const std::string_view type = protocol.readers[at].type;
    if (type == name || type.ends_with("::" + name)) {
      is_urgent = protocol.parcels[at]->plain->is_urgent;
    }
  }
  return is_urgent;
}

// Another id would start a singleton for a second time.
void route_task(shard_runner& runner, shard_header header, std::string entity,
                detail::open_task&& posted) {
  if (runner.type().is_singleton && entity != runner.type().name) {
    posted.fail(errc::bad_argument);
    return;
  }
  const auto* const publication = std::get_if<detail::publication_task>(&posted.content);
  if (publication != nullptr &&
      !runner.admit_publication(publication->data_shard, publication->epoch)) {
    posted.fail(errc::unavailable);
    return;
  }
  const auto* const order = std::get_if<detail::operator_task>(&posted.content);
  if (order != nullptr && order->sends_message()) {
    posted.message_reply = std::make_shared<captured_reply>(detail::system_of(runner.self().actor));
  }
  if (posted.is<detail::erasure_task>() || posted.message_reply != nullptr) {
    posted.origin = address_of_origin(runner, header.origin);
  }
  posted.readers = runner.type().protocol.readers;
  // A waiting message would write to the entity again, after its erasure.
  const bool is_ordered = posted.is<detail::erasure_task>();
  const bool is_urgent = order != nullptr && order->sends_message() &&
                         is_urgent_message(runner.type().protocol, order->message_name);
  auto parcel = std::make_unique<task_parcel>(header, std::move(entity), std::move(posted),
                                              runner.type().protocol.parcels, runner.self());
  parcel->is_urgent = is_urgent;
  is_ordered ? runner.order().receive(std::move(parcel))
             : runner.logic().receive(std::move(parcel));
}

void receive_task(shard_runner& runner, detail::shard_call& call) {
  std::optional<detail::entity_task> content =
      call.content.empty() ? task_from_peer(call.task) : previous::task_in(call.content);
  if (!content) {
    detail::reply_access::fail(call.reply_to, errc::schema_mismatch);
    return;
  }
  if (!call.content.empty() && std::holds_alternative<detail::operator_task>(*content)) {
    call.reply_to.tell({errc::unavailable, previous::refusal_of_command});
    return;
  }
  route_task(runner, call.header, std::move(call.entity),
             {std::move(*content), {}, std::move(call.reply_to)});
  runner.measure();
}

}  // namespace

bool shard_runner::admit_publication(const std::string& data_shard, std::uint64_t epoch) {
  std::uint64_t& newest = publisher_epochs_[data_shard];
  newest = std::max(newest, epoch);
  return epoch == newest;
}

void send_task(const actor_handle& shard_actor, std::string entity, detail::open_task posted) {
  tell(shard_actor, single_event([entity = std::move(entity),
                                  posted = std::move(posted)](shard_runner& runner) mutable {
         route_task(runner, detail::unaddressed(sender_kind::not_an_entity), std::move(entity),
                    std::move(posted));
       }));
}

}  // namespace casty::sharding

namespace casty::detail {

step handle_shard_call(cell* /*self*/, void* slot, envelope* message) {
  auto& posted = payload_of<shard_call>(message);
  sharding::receive_task(*runner_slot::stored_in(slot), posted);
  posted.~shard_call();
  return step::same;
}

void* read_sendable(const stored_message& stored, const wire::detail::stored_labels& local,
                    void* (*make)(wire::input_archive& from)) {
  const wire::detail::stored_plan plan(stored.label(), local, nullptr);
  wire::input_archive archive;
  archive.begin(stored.view(), plan.missing);
  archive.value().is_stored = true;
  archive.value().plan = plan.fields.get();
  return make(archive);
}

}  // namespace casty::detail
