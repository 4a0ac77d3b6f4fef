#include "cluster/clients/client_session.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "net/transport/host_and_port.hpp"
#include "net/transport/tls_refusal.hpp"
#include "runtime/state/worker.hpp"

namespace casty::cluster {

namespace {

constexpr duration type_lookup_timeout = duration::seconds(15);  // longer than a failover
// A member spawns a type a moment before its cluster has agreed on it.
constexpr duration type_agreement_time = duration::milliseconds(500);
constexpr duration client_warning_interval = duration::seconds(10);
constexpr std::int64_t rounds_a_renewal = 3;

}  // namespace

client_session::client_session(logger log, remote::node& node, net::transport& transport,
                               listener& events, const std::vector<std::string>& seeds,
                               std::string label)
    : log_(std::move(log)),
      node_(node),
      transport_(transport),
      events_(events),
      label_(std::move(label)),
      search_(seeds, transport.random()),
      warns_at_(now() + client_warning_interval) {
  node_.set_receiver(*this);
  poll_after({});
}

void client_session::poll_after(duration delay) {
  polling_ = transport_.after(delay, [this] { begin_round(); });
}

void client_session::begin_round() {
  if (has_left()) {
    return;
  }
  poll_after(
      duration::nanoseconds(renewal_interval(state_.get().timing).count() / rounds_a_renewal));
  for (const std::string& each : search_.begin_round(now())) {
    send_poll(each);
  }
  for (const std::string& each : search_.take_unused(now())) {
    node_.end_best_effort(each);
  }
  end_late_lookups();
  if (now() >= lease_.acts_until() && !is_leaving_) {
    warn(search_.problems());
  }
}

void client_session::end_late_lookups() {
  const std::optional<error> refusal = search_.refusal();
  const auto failure_of = [&](const open_lookup& open) {
    return refusal.value_or(open.failure.value_or(error(errc::unavailable, search_.problems())));
  };
  const auto has_ended = [&](const open_lookup& open) {
    return refusal || (open.lookup.goes_on ? !open.lookup.goes_on(failure_of(open))
                                           : now() >= open.begun_at + type_lookup_timeout);
  };
  for (const open_lookup& each : take_lookups(has_ended)) {
    each.lookup.on_failure(failure_of(each));
  }
}

void client_session::warn(const std::string& reason) {
  if (now() >= warns_at_) {
    warns_at_ = now() + client_warning_interval;
    log_.warning("requests of this client cannot reach its cluster", {{"reason", reason}});
  }
}

std::set<std::string> client_session::wanted_types() const {
  std::set<std::string> wanted;
  for (const open_lookup& each : lookups_) {
    wanted.insert(each.lookup.name);
  }
  return wanted;
}

void client_session::send_poll(const std::string& address) {
  const std::set<std::string> wanted = wanted_types();
  const client_poll poll{.number = ++last_poll_,
                         .sent_at = now().count(),
                         .session = session_,
                         .cluster_id = state_.get().cluster_id,
                         .id = id_,
                         .label = id_ == 0 ? label_ : "",
                         .cursor = cursor_,
                         .known_types = {types_.begin(), types_.end()},
                         .new_types = {wanted.begin(), wanted.end()},
                         .is_leaving = is_leaving_};
  node_.send_best_effort(address, net::lane::control, encode(poll));
}

void client_session::follow(const std::string& from, const std::string& to) {
  if (!to.empty()) {
    (void)net::parts_of(to);
  }
  if (search_.follow(now(), from, to)) {
    send_poll(to);
  }
}

// The next round calls the seed again, which may lead to another member then. The connection that
// was refused is among the callers.
void client_session::respelled(const std::string& called, const std::string& advertised) {
  transport_.post([this, called, advertised] {
    node_.end_best_effort(called);
    follow(called, advertised);
  });
}

// A poll is dropped while there is no connection.
void client_session::reached(const std::string& address) {
  search_.note_problem(address, {});
  if (search_.awaits(address)) {
    send_poll(address);
  }
}

void client_session::refused(const std::string& address, const net::refusal& refusal) {
  const std::string reason =
      refusal.reason == net::refusal_reason::cluster
          ? "the option name differs from that of the members: " + refusal.detail
          : refusal.detail;
  search_.note_problem(
      address, reason,
      refusal.reason == net::refusal_reason::too_many_clients ? errc::full : errc::unavailable);
  if (id_ != 0) {
    warn(address + ": " + reason);
  }
}

void client_session::missed(const std::string& address, std::string_view reason) {
  if (net::is_tls_refusal(reason)) {
    refused(address, {net::refusal_reason::broken, std::string(reason)});
  } else {
    search_.note_problem(address, reason);
  }
}

void client_session::received(const net::node_identity& from, byte_view message) {
  client_reply reply = decode_client_reply(message);
  if (std::holds_alternative<client_notice>(reply.content)) {
    if (!search_.awaits(from.address)) {  // otherwise the reply will be later than the notice
      poll_after({});
    }
  } else if (reply.number <= settled_poll_ || reply.number > last_poll_ ||
             reply.sent_at > now().count()) {
    return;
  } else if (auto* const update = std::get_if<client_update>(&reply.content)) {
    accept(from.address, reply, std::move(*update));
  } else if (const auto* const redirect = std::get_if<client_redirect>(&reply.content)) {
    follow(from.address, redirect->leader);
  } else if (const auto* const refusal = std::get_if<client_refusal>(&reply.content)) {
    search_.note_problem(from.address, refusal->reason,
                         refusal->is_full ? errc::full : errc::unavailable);
  } else if (reply.cluster_id == state_.get().cluster_id) {
    end("the leader has not received its renewals in time");
  } else if (now() >= lease_.acts_until()) {
    end("another cluster runs at the addresses of the members");
  }
}

// The state comes before the lease: see `client_leases`.
void client_session::accept(const std::string& leader, const client_reply& reply,
                            client_update update) {
  const bool is_first = id_ == 0;
  if (is_leaving_ || update.cursor.index < cursor_.index ||
      (!is_first && (update.id != id_ || reply.cluster_id != state_.get().cluster_id))) {
    return;
  }
  const auto is_answered = [&](const open_lookup& each) { return each.first_poll <= reply.number; };
  // Later polls may not name the type of a lookup that has failed meanwhile.
  std::erase_if(update.types, [&](const auto& type) {
    return !types_.contains(type.first) &&
           std::ranges::none_of(lookups_, [&](const open_lookup& each) {
             return is_answered(each) && each.lookup.name == type.first;
           });
  });
  std::set<std::string> addresses;
  for (const auto& [id, each] : update.members) {
    (void)net::parts_of(*addresses.insert(each.node.address).first);
  }
  if (is_first || !update.types.empty() || update.leader != state_.get().leader ||
      (!update.members.empty() && update.members != state_.members())) {
    cluster_state::content known = state_.get();
    known.cluster_id = reply.cluster_id;
    const std::vector<cluster_event> events = state_.advance_to(updated(std::move(known), update));
    id_ = update.id;
    if (is_first) {
      lease_ = member_lease(update.timing);
    }
    events_.state_changed(events);
  }
  for (const auto& [name, type] : update.types) {
    types_.insert(name);
    if (type.is_hosted) {
      events_.type_hosted(name);
    }
  }
  cursor_ = update.cursor;
  settled_poll_ = reply.number;
  if (!addresses.empty()) {
    search_.set_members(std::move(addresses));
  }
  search_.leader_replied(leader);
  lease_.renewal_confirmed(duration::nanoseconds(reply.sent_at));
  events_.lease_extended(lease_.acts_until());
  review_lease();
  std::vector<open_lookup> answered = take_lookups(is_answered);
  poll_after(lookups_.empty() ? renewal_interval(state_.get().timing) : duration());
  for (open_lookup& each : answered) {
    complete(std::move(each), update.type_names);
  }
}

void client_session::review_lease() {
  const duration time = now();
  if (const std::optional<member_lease::change> changed = lease_.update(time)) {
    events_.lease_changed(changed == member_lease::change::renewed);
  }
  lapsing_ = time >= lease_.acts_until()
                 ? nullptr
                 : transport_.after(lease_.acts_until() - time, [this] { review_lease(); });
}

void client_session::end(const std::string& reason) {
  if (std::exchange(id_, 0) == 0) {
    return;
  }
  const cluster_state last = std::exchange(state_, cluster_state(first_state{}));
  cursor_ = {};
  lease_.give_up();
  ++session_;
  settled_poll_ = last_poll_;
  if (!is_leaving_) {
    events_.session_ended(last, reason);
    poll_after({});
  }
}

void client_session::leave() {
  is_leaving_ = true;
  lease_.give_up();
  events_.session_ended(state_, {});
  for (open_lookup& each : std::exchange(lookups_, {})) {
    find(std::move(each.lookup));
  }
  poll_after({});
}

void client_session::find(type_lookup lookup) {
  const bool is_wanted = std::ranges::any_of(
      lookups_, [&](const open_lookup& each) { return each.lookup.name == lookup.name; });
  if (is_leaving_) {
    lookup.on_failure(error(errc::system_terminated, "this client terminates"));
  } else if (state_.get().shards.contains(lookup.name)) {
    complete({std::move(lookup), last_poll_ + 1, now()}, {});
  } else if (lookup.name.size() > cluster_state::name_bytes_max ||
             (!is_wanted && types_.size() + wanted_types().size() >= types_of_a_client_max)) {
    lookup.on_failure(
        error(errc::too_large, "a client opens up to 1,000 types, with names of up to 256 bytes"));
  } else {
    if (!is_wanted && id_ != 0) {
      poll_after({});
    }
    lookups_.push_back({std::move(lookup), last_poll_ + 1, now()});
  }
}

std::vector<client_session::open_lookup> client_session::take_lookups(
    const std::function<bool(const open_lookup&)>& is_chosen) {
  std::vector<open_lookup> chosen;
  for (open_lookup& each : std::exchange(lookups_, {})) {
    (is_chosen(each) ? chosen : lookups_).push_back(std::move(each));
  }
  return chosen;
}

void client_session::complete(open_lookup open, const std::string& type_names) {
  const std::string& name = open.lookup.name;
  const auto found = state_.get().shards.find(name);
  const replicated_type* const copies = find_copies(state_.get().copies, name);
  const detail::non_worker_scope scope;  // a worker may run the network
  try {
    if (found == state_.get().shards.end()) {
      throw error(errc::unknown_type, "no member has spawned or opened '" + name +
                                          "'; the cluster has " +
                                          (type_names.empty() ? "no types yet" : type_names));
    }
    open.lookup.on_found({found->second.definition,
                          copies == nullptr ? std::nullopt : std::optional(copies->rules)});
  } catch (const error& failure) {
    // The session may have begun with the cluster, so the time counts from the first reply.
    if (!std::exchange(open.failure, failure)) {
      open.failed_at = now();
    }
    if (failure.code() == errc::unavailable ||
        (failure.code() == errc::unknown_type && now() < open.failed_at + type_agreement_time)) {
      lookups_.push_back(std::move(open));
    } else {
      open.lookup.on_failure(failure);
    }
  }
}

}  // namespace casty::cluster
