#include "sharding/wake/call_parcel.hpp"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <exception>
#include <memory>
#include <span>
#include <utility>

#include "casty/sharding/entity_type.hpp"
#include "cluster/services/record_text.hpp"
#include "runtime/messaging/identified_requests.hpp"
#include "runtime/routing/mailbox_marker.hpp"
#include "runtime/services/system_services.hpp"
#include "sharding/shard_runner.hpp"

namespace casty::sharding {

namespace {

using detail::call_content;
using detail::call_kind;

bool is_for_any_node(call_kind kind) noexcept {
  return detail::is_queued_work(kind) || kind == call_kind::erasure ||
         kind == call_kind::publication || kind == call_kind::order;
}

// The reply follows when the entity has handled the messages, so a slow entity gets no more.
// A failure in between, such as that of a write, fails the call, and so becomes a gap.
void post_publication(const actor_handle& entity, const detail::open_call& call,
                      const detail::message_sealer* sealers) {
  const auto first_count = std::make_shared<std::atomic<std::uint32_t>>(UINT32_MAX);
  const auto note_count = [first_count](std::uint32_t failures) {
    *first_count = std::min(first_count->load(), failures);
  };
  detail::post_marker(entity, note_count);
  detail::call_result outcome;
  try {
    detail::stored_message stored = call.content.message;
    for (const std::string& each : call.content.values) {
      stored.bytes = each;
      const auto [position, message] = detail::read_message(call.readers, stored);
      detail::envelope* const sealed =
          sealers[position](entity, static_cast<std::uint16_t>(position), message.get());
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
  const auto reply = [first_count, to = call.reply_to, outcome](std::uint32_t failures) {
    failures == *first_count ? to.tell(detail::call_result(outcome))
                             : detail::reply_access::fail(to, errc::persist_failed);
  };
  // At this marker, a `command_batch` may be open. Its end precedes the next marker.
  detail::post_marker(
      entity, [entity, reply](std::uint32_t /*failures*/) { detail::post_marker(entity, reply); });
}

class call_parcel final : public shard_parcel {
 public:
  call_parcel(shard_header route, std::string entity, detail::open_call&& call,
              const detail::message_sealer* sealers)
      : shard_parcel(route),
        entity_(std::move(entity)),
        call_(std::make_shared<const detail::open_call>(std::move(call))),
        sealers_(sealers) {
    is_repeated = true;
    is_quiet = !detail::is_queued_work(call_->content.kind) && !is_publication();
  }

  [[nodiscard]] const std::string& entity() const noexcept override { return entity_; }
  void deliver(const actor_handle& entity) override {
    is_publication() ? post_publication(entity, *call_, sealers_)
                     : detail::post_call(entity, std::move(call_));
  }
  [[nodiscard]] std::size_t bytes() const noexcept override {
    return sizeof(*call_) + detail::heap_bytes(call_->content);
  }
  void send(const actor_handle& peer) override {
    if (!is_for_any_node(call_->content.kind)) {
      return;
    }
    std::string content = cluster::record_text(call_->content);
    detail::ref_access::make<detail::shard_control>(peer).tell(
        detail::shard_call{header, std::move(entity_), std::move(content), call_->reply_to});
  }
  void drop(const actor_handle& shard, dead_letter_reason reason) override {
    const bool cannot_start =
        reason == dead_letter_reason::start_failed || reason == dead_letter_reason::unreadable;
    if (cannot_start && call_->content.kind == call_kind::order) {
      const std::string cause =
          detail::system_of(shard.actor)
              ->measures.stuck_work.find({detail::type_of_shard(shard) + '/' + entity_, ""});
      if (!cause.empty()) {
        return call_->reply_to.tell(
            {errc::start_failed, "the entity cannot start; its last failure was at " + cause});
      }
    }
    call_->fail(cannot_start ? errc::start_failed : errc::unavailable);
  }

 private:
  [[nodiscard]] bool is_publication() const noexcept {
    return call_->content.kind == call_kind::publication;
  }

  std::string entity_;
  std::shared_ptr<const detail::open_call> call_;
  const detail::message_sealer* sealers_;
};

std::string address_of_origin(const shard_runner& runner, std::uint64_t origin) {
  const auto view = runner.type().storage->services().sessions.view();
  const auto found = view->members.find(origin == 0 ? view->self : origin);
  return found == view->members.end() ? "the former session " + std::to_string(origin)
                                      : found->second;
}

// Another id would start a singleton for a second time.
void route_call(shard_runner& runner, shard_header header, std::string entity,
                detail::open_call&& call) {
  if (runner.type().is_singleton && entity != runner.type().name) {
    call.fail(errc::bad_argument);
    return;
  }
  if (call.content.kind == call_kind::publication &&
      !runner.admit_publication(call.content.mark.sender, call.content.epoch)) {
    call.fail(errc::unavailable);
    return;
  }
  if (call.content.kind == call_kind::erasure) {
    call.origin = address_of_origin(runner, header.origin);
  }
  call.readers = runner.type().protocol.readers;
  runner.logic().receive(std::make_unique<call_parcel>(header, std::move(entity), std::move(call),
                                                       runner.type().protocol.sealers));
}

void receive_call(shard_runner& runner, detail::shard_call& call) {
  call_content content;
  try {
    content = wire::detail::decode_with<call_content>(std::as_bytes(std::span(call.content)),
                                                      wire::missing_fields::defaulted,
                                                      wire::detail::origin::peer);
  } catch (const error&) {
    content.kind = call_kind::wake_up;
  }
  if (!is_for_any_node(content.kind)) {
    detail::reply_access::fail(call.reply_to, errc::schema_mismatch);
    return;
  }
  route_call(runner, call.header, std::move(call.entity),
             {std::move(content), {}, std::move(call.reply_to)});
  runner.measure();
}

}  // namespace

bool shard_runner::admit_publication(const std::string& data_shard, std::uint64_t epoch) {
  std::uint64_t& newest = publisher_epochs_[data_shard];
  newest = std::max(newest, epoch);
  return epoch == newest;
}

void send_call(const actor_handle& shard_actor, std::string entity, detail::open_call call) {
  tell(shard_actor, single_event([entity = std::move(entity),
                                  call = std::move(call)](shard_runner& runner) mutable {
         route_call(runner, detail::unaddressed(sender_kind::not_an_entity), std::move(entity),
                    std::move(call));
       }));
}

}  // namespace casty::sharding

namespace casty::detail {

step handle_shard_call(cell* /*self*/, void* slot, envelope* message) {
  auto& call = payload_of<shard_call>(message);
  sharding::receive_call(*runner_slot::stored_in(slot), call);
  call.~shard_call();
  return step::same;
}

void* read_sendable(const stored_message& stored, const wire::type_label& local,
                    void* (*make)(wire::input_archive& from)) {
  const std::string_view description = stored.label().description;
  const bool is_same = description == local.description;
  std::shared_ptr<const wire::field_plan> plan;
  if (!is_same && !wire::extends(local.description, description)) {
    plan = wire::detail::plan_for_stored(local.description, description, nullptr);
    if (plan == nullptr) {
      wire::detail::throw_unreadable(stored.label(), local);
    }
  }
  wire::input_archive archive;
  archive.begin(stored.view(),
                is_same ? wire::missing_fields::refused : wire::missing_fields::defaulted);
  archive.value().is_stored = true;
  archive.value().plan = plan.get();
  return make(archive);
}

}  // namespace casty::detail
