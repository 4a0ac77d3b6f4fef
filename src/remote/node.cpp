#include "remote/node.hpp"

#include <algorithm>
#include <functional>
#include <optional>

#include "casty/actor.hpp"
#include "casty/remote/events.hpp"
#include "net/transport/host_and_port.hpp"
#include "remote/failure_notice.hpp"
#include "remote/opcodes.hpp"
#include "runtime/actor/death_watch.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/ask_errors.hpp"
#include "runtime/system/engine.hpp"
#include "runtime/system/own_actors.hpp"

namespace casty::remote {

namespace {

behavior<WatcherMessages> watcher(std::function<void(const terminated&)> ended) {
  return behaviors::receive<WatcherMessages>(
      [](actor_context<WatcherMessages>& ctx, const watch_export& request) {
        ctx.watch(detail::ref_access::make<watch_export>(detail::actor_handle(request.actor)));
        return behaviors::same;
      },
      [ended = std::move(ended)](const terminated& gone) {
        ended(gone);
        return behaviors::same;
      });
}

behavior<watch_export> dead_ref() {
  return behaviors::receive<watch_export>(behaviors::ignore<watch_export>);
}

}  // namespace

node::node(actor_system& system, net::transport& transport, const node_settings& settings)
    : system_(system),
      transport_(transport),
      self_(settings.credentials.self),
      unreachable_timeout_(settings.unreachable_timeout),
      limits_(settings.limits),
      requests_max_(settings.requests_max),
      clients_may_erase_(settings.clients_may_erase),
      watcher_(detail::ref_access::make<WatcherMessages>(
          detail::spawn_own(detail::services_of(system),
                            watcher([this](const terminated& gone) { actor_ended(gone); })))),
      dead_ref_(detail::spawn_own(detail::services_of(system), dead_ref())),
      waiting_bytes_{settings.limits.waiting_bytes_of_all, [this] { give_up_slowest(); }},
      numbers_{transport.random(), transport.random()},
      refusals_(transport, system.log()),
      endpoint_(transport, settings.credentials, *this, settings.endpoint) {
  detail::request_stop(dead_ref_);
  if (requests_max_ != 0) {
    constexpr std::uint64_t waiting_requests_max = 65'536;  // of `exactly_once`, for a permit
    detail::services_of(system_)->open_requests_max = requests_max_ + waiting_requests_max;
  }
  // A worker that waits for a message can then handle network events itself.
  if (io_driver* const from = transport_.source()) {
    detail::services_of(system_)->platform.scheduler->set_io_driver(from);
  }
  detail::services_of(system_)->node.store(this, std::memory_order_release);
}

node::~node() {
  detail::services_of(system_)->node.store(nullptr, std::memory_order_release);
  if (transport_.source() != nullptr) {
    detail::services_of(system_)->platform.scheduler->set_io_driver(nullptr);
  }
  for (const auto& [address, waiting] : unreachable_) {
    detail::note_unreachable(address, {});
  }
  fail_asks([](const detail::ask_state* /*ask*/) { return true; });
}

void node::publish(const detail::actor_handle& actor, const void* protocol) {
  {
    const std::string path(any_ref(actor).path().view());
    const std::lock_guard lock(mutex_);
    published_.insert_or_assign(path, published{actor, protocol});
    published_paths_.try_emplace({actor.actor, actor.generation}, path);
  }
  watch(actor);
}

void node::watched(const detail::actor_handle& actor) {
  const std::lock_guard lock(mutex_);
  if (const auto remote = origins_.find({actor.actor, actor.generation});
      remote != origins_.end()) {
    channel_to(remote->second->first.node)->send_notices();
  }
}

std::optional<node::published> node::published_at(std::string_view path) {
  std::optional<published> found;
  {
    const std::lock_guard lock(mutex_);
    const auto entry = published_.find(path);
    if (entry == published_.end()) {
      return {};
    }
    found = entry->second;
    found->descriptor = detail::description_of(found->protocol);
    entry->second.is_reported = found->descriptor == nullptr;
  }
  if (found->descriptor != nullptr) {
    return found;
  }
  if (!found->is_reported) {
    system_.log().warning(
        "an actor cannot be found by other nodes: its messages are local or cannot be sent, or no "
        "file that spawns such an actor with a name includes casty/cluster.hpp",
        {{"actor", path}});
  }
  return {};
}

// A connected peer may never reply. Called when the table has doubled, like `take_expired_asks`.
std::vector<node::pending_lookup> node::take_expired_lookups(duration now) {
  std::vector<pending_lookup> expired = pending_lookups_.take_all([&](const pending_lookup& each) {
    const detail::ask_state* const ask = each.requester->ask();
    return ask != nullptr && now - each.asked_at > detail::timeout_of(ask);
  });
  pending_lookups_max_ = std::max(pending_asks_min, 2 * pending_lookups_.size());
  return expired;
}

// A lookup at the node itself does not use the network.
void node::lookup(std::string_view path, std::string_view address,
                  const wire::protocol_descriptor& descriptor,
                  std::unique_ptr<detail::lookup_request> pending) {
  if (net::is_same_address(std::string(address), self_.address)) {
    const std::optional<published> local = published_at(path);
    if (local && detail::is_same_type(*local->descriptor->type, *descriptor.type)) {
      pending->resolved(local->actor);
    } else {
      pending->fail(local ? errc::schema_mismatch : errc::dead_target);
    }
    return;
  }
  try {
    std::vector<pending_lookup> expired;  // destroyed without the lock
    const duration now = detail::services_of(system_)->now();
    const std::lock_guard lock(mutex_);
    if (pending_lookups_.size() >= pending_lookups_max_) {
      expired = take_expired_lookups(now);
    }
    const std::uint64_t number = numbers_.next();
    wire::byte_buffer request;
    write_opcode(request, opcode::lookup);
    request.append_varint(number);
    write_text(request, path);
    write_text(request, descriptor.name);
    request.append_varint(descriptor.count);
    for (unsigned at = 0; at < descriptor.count; ++at) {
      request.append_number(descriptor.messages[at].fingerprint);
    }
    const auto spelled = spellings_.find(std::string(address));
    const std::string target = spelled == spellings_.end() ? std::string(address) : spelled->second;
    send_lookup(target, request);
    pending_lookups_.add(number, pending_lookup{target, std::string(path), &descriptor,
                                                std::move(pending), std::move(request), now});
  } catch (const error& failed) {
    pending->fail(failed.code());
  }
}

void node::drop_message(byte_view message, errc error) noexcept {
  for_each_ask(split_asks(message), [&](std::uint64_t ask) { fail_ask(ask, error); });
}

void node::fail_ask(std::uint64_t number, errc error) noexcept {
  if (const auto ask = take_pending(pending_asks_, number)) {
    ask->asker->fail(error);
  }
}

void node::fail_asks(bool (*is_chosen)(const detail::ask_state* ask)) {
  std::unique_lock lock(mutex_);
  const std::vector<pending_ask> chosen = pending_asks_.take_all([&](const pending_ask& each) {
    return each.asker->ask() != nullptr && is_chosen(each.asker->ask());
  });
  lock.unlock();
  for (const pending_ask& each : chosen) {
    each.asker->fail(errc::unavailable);
  }
}

bool node::is_idle() {
  const std::lock_guard lock(mutex_);
  const std::lock_guard queues_lock(queues_mutex_);
  return !owes_goodbye_ && endpoint_.is_idle() &&
         std::ranges::all_of(queues_, [](const auto& each) { return each.second->is_empty(); });
}

std::size_t node::owed() {
  const std::lock_guard lock(mutex_);
  return pending_asks_.size() + pending_lookups_.size();
}

bool node::is_congested(const detail::actor_handle& actor, std::function<void()> retry) {
  const std::lock_guard lock(mutex_);
  const auto remote = origins_.find({actor.actor, actor.generation});
  return remote != origins_.end() &&
         channel_to(remote->second->first.node)->is_congested(std::move(retry));
}

// Throws for an invalid address here, because an error on the network's thread would reach no
// caller.
std::shared_ptr<outbound_queue> node::channel_to(const std::string& address) {
  const std::lock_guard lock(queues_mutex_);
  if (const auto known = queues_.find(address); known != queues_.end()) {
    return known->second;
  }
  (void)net::parts_of(address);
  const auto give_up_peer = [this, address] { give_up(address, too_many_bytes); };
  return queues_
      .emplace(address, std::make_shared<outbound_queue>(endpoint_, address, limits_.waiting_bytes,
                                                         waiting_bytes_, give_up_peer))
      .first->second;
}

void node::notify_down(const net::node_identity& holder, std::uint64_t incarnation,
                       std::uint64_t number, const std::exception_ptr& failure) {
  wire::byte_buffer bytes;
  write_opcode(bytes, opcode::down);
  bytes.append_number(holder.incarnation);
  bytes.append_number(incarnation);
  bytes.append_varint(number);
  append_cause_of_end(bytes, failure);
  put(holder.address, bytes);
}

void node::actor_ended(const terminated& gone) {
  const detail::actor_handle actor(gone.ref);
  const std::lock_guard lock(mutex_);
  if (const auto path = published_paths_.extract({actor.actor, actor.generation})) {
    // Another actor may have taken the name meanwhile.
    if (const auto entry = published_.find(path.mapped());
        entry != published_.end() && entry->second.actor == actor) {
      published_.erase(entry);
    }
  }
  const auto numbers = export_numbers_.find({actor.actor, actor.generation});
  if (numbers == export_numbers_.end()) {
    return;
  }
  for (const std::uint64_t each : numbers->second) {
    const auto entry = exports_.find(each);
    for (const std::string& holder : entry->second.holders) {
      notify_down({holder, incarnations_.at(holder).present}, self_.incarnation, each,
                  gone.failure());
      held_.at(holder).erase(each);
    }
    exports_.erase(entry);
  }
  export_numbers_.erase(numbers);
}

// A peer can cause this with each of its messages, so it must not look at all exports.
void node::forget_holder(const std::string& address) {
  const auto held = held_.extract(address);
  if (!held.empty()) {
    for (const std::uint64_t number : held.mapped()) {
      exports_.at(number).holders.erase(address);
    }
  }
}

void node::end_incarnations(const std::string& address, std::uint64_t kept) {
  const auto is_kept = [&](std::uint64_t incarnation) { return kept != 0 && incarnation == kept; };
  std::vector<detail::actor_handle> stopped;
  std::vector<pending_ask> unanswered;
  {
    const std::lock_guard lock(mutex_);
    for (auto each = remote_actors_.lower_bound({address, 0, 0});
         each != remote_actors_.end() && each->first.node == address;) {
      if (is_kept(each->first.incarnation)) {
        ++each;
        continue;
      }
      for (const proxy& proxy : each->second.proxies) {
        origins_.erase({proxy.actor.actor, proxy.actor.generation});
        stopped.push_back(proxy.actor);
      }
      each = remote_actors_.erase(each);
    }
    unanswered = pending_asks_.take_all(
        address, [&](const pending_ask& each) { return !is_kept(each.incarnation); });
    forget_holder(address);
  }
  const std::exception_ptr loss =
      departing_.contains(address)
          ? nullptr
          : std::make_exception_ptr(error(errc::unavailable, "the node " + address + " is lost"));
  for (const detail::actor_handle& each : stopped) {
    detail::stop_with_failure(each, loss);
  }
  for (const pending_ask& each : unanswered) {
    each.asker->fail(errc::unavailable);
  }
  if (receiver_ != nullptr && !stopped.empty()) {
    receiver_->refs_ended(address);
  }
}

}  // namespace casty::remote
