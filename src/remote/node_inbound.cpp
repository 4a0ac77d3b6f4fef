// Handles the messages of other nodes.
#include <algorithm>
#include <exception>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "casty/remote/events.hpp"
#include "net/transport/host_and_port.hpp"
#include "remote/error_code.hpp"
#include "remote/failure_notice.hpp"
#include "remote/node.hpp"
#include "remote/opcodes.hpp"
#include "remote/previous/stale_codes.hpp"
#include "remote/twins.hpp"
#include "runtime/actor/death_watch.hpp"
#include "runtime/messaging/failure_reasons.hpp"
#include "runtime/messaging/limited_log.hpp"
#include "runtime/system/engine.hpp"

namespace casty::remote {

namespace {

constexpr std::size_t logged_reason_bytes_max = 1U << 10;

// An erasure is the only `shard_call` that a client sends. See `detail::shard_control`.
bool is_shard_call(const wire::protocol_descriptor& descriptor, unsigned position) noexcept {
  return is_of_shard_actor(descriptor) && position == 2;
}

bool has_same_names(known_peer& sender, const wire::message_descriptor& ours) {
  return ours.names == nullptr || sender.names.plan_for(ours.fingerprint, ours, nullptr) == nullptr;
}

byte_view rest_of(byte_view bytes, const wire::byte_reader& reader) {
  return bytes.subspan(reader.position());
}

}  // namespace

// A message that cannot be read is logged and dropped, and the connection stays open. Other lanes
// carry only best-effort messages, and `give_up` would not close them.
void node::message(const net::node_identity& from, net::lane lane, byte_view bytes) {
  if (lane != net::lane::user) {
    return;
  }
  if (inbound_.sender() == nullptr || inbound_.sender()->identity != from) {
    record_incarnation(from);
    forget_gone_peers();
    inbound_.set_sender(&add_peer(from));
  }
  inbound_.begin_message();
  received_bytes_ += sizeof(std::uint32_t) + bytes.size();  // with its length, as the sender counts
  try {
    const byte_view asks = split_asks(bytes);
    try {
      dispatch(from, bytes, asks);
    } catch (...) {
      refuse_asks(from, asks, wire::code_of_caught());
      throw;
    }
  } catch (const limit_exceeded& exceeded) {
    contact_homes();
    give_up(from.address, exceeded.what());
  } catch (const std::exception& failed) {
    log_invalid("a message of another node is invalid", from.address, failed.what());
  }
}

known_peer& node::add_peer(const net::node_identity& from) {
  if (const auto known = peers_.find(from.address); known != peers_.end()) {
    return known->second;
  }
  std::weak_ptr<peer_host>& known_host = hosts_[endpoint_.source_of(from)];
  std::shared_ptr<peer_host> host = known_host.lock();
  if (host == nullptr) {
    host = std::make_shared<peer_host>();
    known_host = host;
  }
  return peers_.emplace(from.address, known_peer{from, ++last_peer_, std::move(host)})
      .first->second;
}

void node::log_invalid(std::string_view text, const std::string& address, std::string_view reason) {
  const duration now = transport_.now();
  if (now >= logs_invalid_again_at_) {
    logs_invalid_again_at_ = now + duration::seconds(1);
    system_.log().warning(
        text, {{"address", address}, {"reason", reason.substr(0, logged_reason_bytes_max)}});
  } else {
    detail::leave_out(*system(), log_level::warning, text);
  }
}

void node::record_incarnation(const net::node_identity& from) {
  {
    const std::lock_guard lock(mutex_);
    known_incarnations& known = incarnations_[from.address];
    if (known.present == from.incarnation) {
      return;
    }
    known = {from.incarnation, known.present};
  }
  end_incarnations(from.address, from.incarnation);
  forget_peer(from.address);
}

void node::dispatch(const net::node_identity& from, byte_view bytes, byte_view asks) {
  wire::byte_reader reader(bytes);
  (void)reader.read_number<std::uint8_t>();
  const opcode kind = kind_of(bytes);
  switch (kind) {
    case opcode::tell:
      return on_tell(from, bytes.subspan(1), asks);
    case opcode::reply:
      return on_reply(from, bytes.subspan(1), asks);
    case opcode::no_reply:
      return on_no_reply(from, reader);
    case opcode::failed:
      return on_failed(from, reader);
    case opcode::monitor:
      return on_monitor(from, reader);
    case opcode::down:
      return on_down(from, reader);
    case opcode::lookup:
      return on_lookup(from, reader);
    case opcode::resolved:
      return on_resolved(from, reader);
    case opcode::unresolved:
      return on_unresolved(from, reader);
    case opcode::schema:
      return on_schema(from, reader);
    case opcode::schema_refused:
      return on_schema_refused(from, reader);
    case opcode::peer_lost:
      return on_peer_lost(from, reader);
    case opcode::goodbye:
      return on_goodbye(from, reader);
    case opcode::dropped:
      return on_dropped(from, reader);
    case opcode::trace:
      return on_trace(reader);
    case opcode::late:
      return on_late(reader);
  }
  throw error(errc::corrupt,
              "a note of the unknown kind " + std::to_string(static_cast<std::uint8_t>(kind)));
}

// One notification fails all asks. It is shorter than the message that contained them.
void node::refuse_asks(const net::node_identity& from, byte_view asks, errc error) {
  if (asks.empty()) {
    return;
  }
  wire::byte_buffer bytes;
  write_opcode(bytes, opcode::no_reply);
  bytes.append_number(from.incarnation);
  bytes.append_number(static_cast<std::uint8_t>(error));
  bytes.append(asks.data(), asks.size());
  put(from.address, bytes);
}

// Release 0.7 sends ids of zeros before an unsampled context.
void node::on_trace(wire::byte_reader& reader) {
  detail::trace_context trace;
  do {
    trace = {.high = reader.read_number<std::uint64_t>(),
             .low = reader.read_number<std::uint64_t>(),
             .span = reader.read_number<std::uint64_t>()};
  } while (!trace.is_active() && reader.left() != 0);
  if (reader.left() != 0) {
    trace.flags = reader.read_number<std::uint8_t>();
  }
  inbound_.sender()->next_trace = trace;
}

void node::on_tell(const net::node_identity& from, byte_view bytes, byte_view asks) {
  std::optional<detail::trace_switch> traced;
  if (detail::trace_context& next = inbound_.sender()->next_trace; next.is_active()) [[unlikely]] {
    traced.emplace(std::exchange(next, {}));
  }
  wire::byte_reader reader(bytes);
  if (!is_for_this_incarnation(reader)) {
    return refuse_asks(from, asks, errc::unavailable);
  }
  const std::uint64_t number = reader.read_varint();
  const auto fingerprint = reader.read_number<std::uint64_t>();
  detail::actor_handle to;
  const wire::protocol_descriptor* descriptor = nullptr;
  {
    const std::lock_guard lock(mutex_);
    if (const auto found = exports_.find(number); found != exports_.end()) {
      to = found->second.to;
      descriptor = found->second.descriptor;
    }
  }
  if (descriptor == nullptr) {  // the actor has stopped, and other nodes were notified
    return refuse_asks(from, asks, errc::dead_target);
  }
  const unsigned at = position_in(*descriptor, fingerprint);
  if (!clients_may_erase_ && net::is_client_address(from.address)) [[unlikely]] {
    const planned_message* const planned =
        at == descriptor->count ? find_plan(fingerprint, *descriptor) : nullptr;
    if (is_shard_call(*descriptor, planned == nullptr ? at : planned->position)) {
      log_invalid("a client may not erase entities", from.address, "clients_may_erase is false");
      return refuse_asks(from, asks, errc::bad_argument);
    }
  }
  if (descriptor->has_twins && at != descriptor->count && refuses_twin(*system(), *descriptor, at))
      [[unlikely]] {
    return refuse_asks(from, asks, errc::schema_mismatch);
  }
  inbound_.set_receiver(number);
  const auto deliver = [&] {
    if (at != descriptor->count && has_same_names(*inbound_.sender(), descriptor->messages[at]))
        [[likely]] {
      descriptor->messages[at].deliver(to, at, rest_of(bytes, reader), inbound_, nullptr);
    } else if (!deliver_with_plan(to, fingerprint, *descriptor, rest_of(bytes, reader))) {
      refuse_message(from, number, fingerprint, *descriptor);
      refuse_asks(from, asks, errc::schema_mismatch);
    }
  };
  if (!has_receipt(asks)) [[likely]] {
    return deliver();
  }
  const auto target =
      is_of_shard_actor(*descriptor) ? detail::send_target::shard : detail::send_target::actor;
  detail::send_with_receipt(receipt_in(asks), to, target, deliver);
}

// Refs, asks and watches belong to the session that announced them to the peer. If this node has
// begun a later session since, it has lost the peer, too, and its present refs, asks and watches
// are valid.
void node::on_peer_lost(const net::node_identity& from, wire::byte_reader& reader) {
  if (!is_for_this_incarnation(reader)) {
    return;
  }
  const auto lost_session = reader.read_number<std::uint64_t>();
  const std::uint64_t session = endpoint_.session_to(from.address, net::lane::user);
  if (session == 0 || session > lost_session) {
    return;
  }
  end_incarnations(from.address, 0);
  channel_to(from.address)->announce_again();
  if (!std::exchange(peers_.at(from.address).has_reported_loss, true)) {
    repeat_lookups(from.address);
    if (!net::is_client_address(from.address)) {
      system_.event_stream().publish(node_lost{from.address});
    }
  }
}

// Ends refs and asks to the node that has terminated. Messages on their way are lost when that node
// closes the connection. Lookups wait for the next incarnation.
void node::on_goodbye(const net::node_identity& from, wire::byte_reader& reader) {
  if (!is_for_this_incarnation(reader)) {
    return;
  }
  const bool is_client = net::is_client_address(from.address);
  if (is_client) {
    clients_[from.address].has_terminated = true;
  }
  if (departing_.insert(from.address).second && !is_client) {
    system_.log().info("a node has terminated", {{"address", from.address}});
  }
  {
    const std::lock_guard lock(mutex_);
    incarnations_[from.address].ended = from.incarnation;
  }
  end_incarnations(from.address, 0);
}

void node::on_reply(const net::node_identity& from, byte_view bytes, byte_view asks) {
  wire::byte_reader reader(bytes);
  if (!is_for_this_incarnation(reader)) {
    return refuse_asks(from, asks, errc::unavailable);
  }
  const auto ask = take_pending(pending_asks_, reader.read_varint(), from.address);
  if (!ask) {
    return refuse_asks(from, asks, errc::no_reply);
  }
  ask->asker->take(rest_of(bytes, reader), inbound_);
}

void node::on_no_reply(const net::node_identity& from, wire::byte_reader& reader) {
  if (!is_for_this_incarnation(reader)) {
    return;
  }
  const errc error = error_from_peer(reader.read_number<std::uint8_t>());
  detail::failure_facts facts;
  if (endpoint_.is_of_previous_release(from.address)) {
    facts.cause = previous::cause_in(error);
  }
  while (reader.left() != 0) {
    const auto number = reader.read_number<std::uint64_t>();
    const auto ask = take_pending(pending_asks_, number, from.address);
    if (ask && ask->asker->ask() != nullptr && facts != detail::failure_facts()) {
      detail::fail_ask(ask->asker->ask(), error, facts, {});
    } else if (ask) {
      ask->asker->fail(error);
    }
  }
}

void node::on_failed(const net::node_identity& from, wire::byte_reader& reader) {
  if (!is_for_this_incarnation(reader)) {
    return;
  }
  const errc error = error_from_peer(reader.read_number<std::uint8_t>());
  const auto number = reader.read_number<std::uint64_t>();
  if (const auto ask = take_pending(pending_asks_, number, from.address);
      ask && ask->asker->ask() != nullptr) {
    const sent_failure failure = read_failure(reader, error);
    detail::fail_ask(ask->asker->ask(), error, failure.facts, failure.reason);
    note_slow_refusal(*ask, error);
  }
}

// An actor of an earlier incarnation has ended, too.
void node::on_monitor(const net::node_identity& from, wire::byte_reader& reader) {
  const auto incarnation = reader.read_number<std::uint64_t>();
  const std::uint64_t number = reader.read_varint();
  const std::lock_guard lock(mutex_);
  if (const auto found = exports_.find(number);
      incarnation == self_.incarnation && found != exports_.end()) {
    found->second.holders.insert(from.address);
    held_[from.address].insert(number);
    return;
  }
  notify_down(from, incarnation, number);
}

void node::on_down(const net::node_identity& from, wire::byte_reader& reader) {
  if (!is_for_this_incarnation(reader)) {
    return;
  }
  actor_address gone{from.address, reader.read_number<std::uint64_t>(), 0};
  gone.number = reader.read_varint();
  const std::exception_ptr failure = read_cause_of_end(reader);
  std::vector<proxy> stopped;
  {
    const std::lock_guard lock(mutex_);
    if (auto found = remote_actors_.extract(gone)) {
      stopped = std::move(found.mapped().proxies);
    }
    for (const proxy& each : stopped) {
      origins_.erase({each.actor.actor, each.actor.generation});
    }
  }
  for (const proxy& each : stopped) {
    detail::stop_with_failure(each.actor, failure);
  }
}

void node::on_lookup(const net::node_identity& from, wire::byte_reader& reader) {
  const std::uint64_t asker = reader.read_varint();
  const std::string path = read_text(reader);
  const std::string protocol = read_text(reader);
  const std::size_t count = reader.read_count();
  if (count > reader.left() / sizeof(std::uint64_t)) {
    reader.throw_bad("more fingerprints than bytes are left");
  }
  std::vector<std::uint64_t> fingerprints(count);
  for (std::uint64_t& each : fingerprints) {
    each = reader.read_number<std::uint64_t>();
  }
  wire::byte_buffer bytes;
  const auto begin_reply = [&](opcode kind) {
    write_opcode(bytes, kind);
    bytes.append_number(from.incarnation);
    bytes.append_varint(asker);
  };
  const std::optional<published> found = published_at(path);
  if (!found || (net::is_client_address(from.address) && !is_of_shard_actor(*found->descriptor))) {
    if (detail::services_of(system_)->terminated.load(std::memory_order_acquire)) {
      return;  // the asking node repeats the lookup when this node has started again
    }
    begin_reply(opcode::unresolved);
    bytes.append_number(static_cast<std::uint8_t>(errc::dead_target));
    put(from.address, bytes);
    return;
  }
  const wire::protocol_descriptor& descriptor = *found->descriptor;
  // Single messages with another schema are refused later, when they arrive.
  const auto is_readable = [&](std::uint64_t each) {
    return position_in(descriptor, each) != descriptor.count ||
           find_plan(each, descriptor) != nullptr;
  };
  constexpr std::size_t protocol_name_bytes_max = 1U << 10U;  // limits the work for a peer
  const bool has_name =
      descriptor.name == protocol ||
      (protocol.size() <= protocol_name_bytes_max &&
       wire::detail::accept_spelling({descriptor.name, descriptor.spelled}, protocol));
  if (has_name && std::ranges::any_of(fingerprints, is_readable)) {
    begin_reply(opcode::resolved);
    std::unique_lock lock(mutex_);
    const auto [number, is_new] = export_actor(found->actor, descriptor);
    lock.unlock();
    if (is_new) {
      watch(found->actor);
    }
    bytes.append_varint(number);
    for (const wire::message_descriptor& each : std::span(descriptor.messages, descriptor.count)) {
      if (std::ranges::find(fingerprints, each.fingerprint) == fingerprints.end()) {
        append_own_schema(bytes, each);
      }
    }
  } else {
    begin_reply(opcode::unresolved);
    bytes.append_number(static_cast<std::uint8_t>(errc::schema_mismatch));
  }
  put(from.address, bytes);
}

void node::on_resolved(const net::node_identity& from, wire::byte_reader& reader) {
  if (!is_for_this_incarnation(reader)) {
    return;
  }
  const std::uint64_t asker = reader.read_varint();
  const std::uint64_t number = reader.read_varint();
  read_own_schemas(from.address, reader);
  if (const auto pending = take_pending(pending_lookups_, asker, from.address)) {
    pending->requester->resolved(resolve_ref({from.address, from.incarnation, number},
                                             *pending->descriptor, pending->path, nullptr));
  }
}

void node::on_unresolved(const net::node_identity& from, wire::byte_reader& reader) {
  if (!is_for_this_incarnation(reader)) {
    return;
  }
  const std::uint64_t asker = reader.read_varint();
  const auto error = errc{reader.read_number<std::uint8_t>()};
  auto pending = take_pending(pending_lookups_, asker, from.address);
  if (pending && (error != errc::schema_mismatch || !repeat_with_schemas(asker, *pending))) {
    pending->requester->fail(error == errc::schema_mismatch ? error : errc::dead_target);
  }
}

}  // namespace casty::remote
