#include "cluster/node/member_events.hpp"

#include <optional>
#include <string_view>
#include <utility>
#include <variant>

#include "cluster/state/described_member.hpp"
#include "runtime/system/engine.hpp"

namespace casty::cluster {

namespace {

// Subscribers of `subscribe_members` are subscribers of this event. So they end like all others.
struct member_notice {
  std::uint64_t receiver = 0;                     // a token; 0: all subscribers that have begun
  const detail::member_change* change = nullptr;  // null: the receiver begins
};

// A member is announced when it is up. Before, it receives the log and sends no heartbeats, so its
// reachability has no meaning for users.
std::optional<detail::member_change> change_of(const member_event& event) {
  if (event.subject.status == member_status::joining &&
      (event.kind == member_event_kind::unreachable ||
       event.kind == member_event_kind::reachable)) {
    return std::nullopt;
  }
  const cluster_member subject = describe(event.subject);
  switch (event.kind) {
    case member_event_kind::up:
      return member_up{subject};
    case member_event_kind::left:
      return member_left{subject};
    case member_event_kind::removed:
      return member_removed{subject};
    case member_event_kind::leads:
      return leader_changed{subject};
    case member_event_kind::unreachable:
      return unreachable_member{subject};
    case member_event_kind::reachable:
      return reachable_member{subject};
  }
  return std::nullopt;
}

std::string_view log_text_of(member_event_kind kind) noexcept {
  switch (kind) {
    case member_event_kind::up:
      return "a member is up";
    case member_event_kind::left:
      return "a member leaves the cluster";
    case member_event_kind::removed:
      return "a member was removed";
    case member_event_kind::unreachable:
      return "a member is unreachable";
    case member_event_kind::reachable:
      return "a member is reachable again";
    case member_event_kind::leads:
      break;
  }
  return "a member leads the cluster";
}

void publish_to_all(event_stream events, const detail::member_change& change) {
  std::visit([&](const auto& event) { events.publish(event); }, change);
  events.publish(member_notice{.change = &change});
}

}  // namespace

event_stream::subscription member_events::subscribe(detail::member_subscriber subscriber,
                                                    const detail::actor_handle& actor) {
  struct filter {
    detail::member_subscriber subscriber;
    std::uint64_t token;
    bool has_begun = false;
  };
  const detail::subscriber operations{
      [](void* closure, const void* event) {
        filter& own = *static_cast<filter*>(closure);
        const member_notice& notice = *static_cast<const member_notice*>(event);
        own.has_begun = own.has_begun || notice.receiver == own.token;
        if (own.has_begun && notice.change != nullptr &&
            (notice.receiver == 0 || notice.receiver == own.token)) {
          own.subscriber(*notice.change);
        }
      },
      [](void* closure) noexcept { delete static_cast<filter*>(closure); }};
  const std::uint64_t token = ++last_token_;
  const void* const key = detail::identity_of<member_notice>();
  const event_stream::subscription number =
      detail::subscribe(detail::services_of(system_), key, operations,
                        new filter{std::move(subscriber), token}, actor);
  transport_.post([this, token] { begin(token); });
  return number;
}

// It runs between two steps of the membership or the session, when all events of the state are
// published.
void member_events::begin(std::uint64_t token) {
  const std::vector<cluster_event> state =
      host_.state() == nullptr ? std::vector<cluster_event>()
                               : cluster_state(first_state{}).advance_to(*host_.state());
  event_stream events = system_.event_stream();
  events.publish(member_notice{.receiver = token});
  for (const cluster_event& each : state) {
    if (const std::optional<detail::member_change> change =
            change_of(std::get<member_event>(each))) {
      events.publish(member_notice{.receiver = token, .change = &*change});
    }
  }
}

std::vector<cluster_member> member_events::members() const {
  const std::lock_guard lock(mutex_);
  return members_;
}

void member_events::set_members(const cluster_state* state) {
  const std::lock_guard lock(mutex_);
  members_.clear();
  if (state != nullptr) {
    for (const auto& [id, each] : state->members()) {
      members_.push_back(describe(each));
    }
  }
}

void member_events::publish(const member_event& event) {
  if (const std::optional<detail::member_change> change = change_of(event)) {
    if (logs_) {
      system_.log().info(log_text_of(event.kind),
                         {{"address", event.subject.node.address}, {"id", event.subject.id}});
    }
    publish_to_all(system_.event_stream(), *change);
  }
}

void member_events::publish_removal(const std::string& reason) {
  publish_to_all(system_.event_stream(), removed_from_cluster{reason});
}

}  // namespace casty::cluster
