#include "remote/outbound_queue.hpp"

#include <algorithm>
#include <cstring>
#include <iterator>
#include <utility>

#include "casty/core/error.hpp"
#include "remote/opcodes.hpp"
#include "runtime/state/trace_context.hpp"
#include "wire/field_plan.hpp"

namespace casty::remote {

namespace {

// The most bytes that the network adds to a message.
constexpr std::size_t frame_overhead = 64;
// The most bytes of messages that wait for a connection. More of them open it, so that the node can
// report the actors that have stopped.
constexpr std::size_t notices_bytes_max = 16U << 10;
// Keeps a link busy, and is far below the limits at which a peer is given up.
constexpr std::size_t congested_bytes = 4U << 20;

std::uint32_t length_at(byte_view bytes, std::size_t at) {
  std::uint32_t length = 0;
  std::memcpy(&length, bytes.data() + at, sizeof(length));
  return length;
}

// Calls `visit` with each message. Each one follows its length.
template <class Visit>
void for_each_message(byte_view bytes, const Visit& visit) {
  for (std::size_t at = 0; at < bytes.size();) {
    const std::uint32_t length = length_at(bytes, at);
    visit(bytes.subspan(at + sizeof(length), length));
    at += sizeof(length) + length;
  }
}

void append_with_length(wire::byte_buffer& to, byte_view message) {
  const auto length = static_cast<std::uint32_t>(message.size());
  to.append(&length, sizeof(length));
  to.append(message.data(), message.size());
}

// Keeps the memory, unless many messages have waited.
void clear(wire::byte_buffer& bytes) noexcept {
  if (bytes.size() > outbound_queue::bytes_max) {
    bytes = wire::byte_buffer();
  } else {
    bytes.clear();
  }
}

// Empty if the node has not sent anything, because it then has nothing to end.
wire::byte_buffer loss_notice_for(const net::peer_session& last) {
  wire::byte_buffer with_length;
  if (last.number != 0) {
    wire::byte_buffer notice;
    write_opcode(notice, opcode::peer_lost);
    notice.append_number(last.incarnation);
    notice.append_number(last.number);
    append_with_length(with_length, notice.view());
  }
  return with_length;
}

// Returns whether an unacknowledged message is still useful for this incarnation of its node.
// Messages to actors arrive at most once; all others may arrive twice. Lookups are repeated by the
// node itself.
bool is_for(std::uint64_t incarnation, byte_view message, bool may_have_arrived) {
  switch (kind_of(message)) {
    case opcode::lookup:
    case opcode::trace:  // it would apply to another `tell` if its own is dropped
      return false;
    case opcode::schema:
      return true;
    case opcode::tell:
      if (may_have_arrived) {
        return false;
      }
      [[fallthrough]];
    default:
      return wire::byte_reader(message.subspan(1)).read_number<std::uint64_t>() == incarnation;
  }
}

}  // namespace

outbound_queue::outbound_queue(net::endpoint& endpoint, std::string address,
                               std::size_t waiting_max, shared_limit& shared,
                               std::function<void()> on_overflow)
    : endpoint_(endpoint),
      address_(std::move(address)),
      waiting_max_(waiting_max),
      shared_(shared),
      on_overflow_(std::move(on_overflow)) {}

outbound_queue::addressee outbound_queue::addressee_for(std::uint64_t incarnation) {
  const std::lock_guard lock(mutex_);
  return {incarnation, losses_};
}

wire::send_result outbound_queue::enqueue(byte_view message, const addressee& recipient) {
  check_size(message);
  const std::lock_guard lock(mutex_);
  if (recipient.losses != losses_ && recipient.incarnation != incarnation_) {
    return wire::send_result::unreachable;
  }
  if (waiting_.size() != 0 && waiting_.size() + message.size() > bytes_max) {
    return wire::send_result::would_block;
  }
  if (detail::current_trace.is_active()) [[unlikely]] {
    append_trace();
  }
  return append(message) ? wire::send_result::accepted : wire::send_result::would_block;
}

void outbound_queue::enqueue_unbounded(byte_view message) {
  check_size(message);
  const std::lock_guard lock(mutex_);
  (void)append(message);
}

void outbound_queue::enqueue_if_connected(byte_view message) {
  const std::lock_guard lock(mutex_);
  if (is_connected_ || notices_.size() >= notices_bytes_max) {
    (void)append(message);
  } else {
    append_with_length(notices_, message);
  }
}

void outbound_queue::when_writable(reply_to<bool> waiter) {
  {
    const std::lock_guard lock(mutex_);
    if (waiting_.size() != 0) {
      waiters_.writable.push_back(std::move(waiter));
      return;
    }
  }
  waiter.tell(true);
}

bool outbound_queue::is_congested(std::function<void()> retry) {
  const std::lock_guard lock(mutex_);
  if (waiting_.size() < congested_bytes) {
    return false;
  }
  waiters_.congested.push_back(std::move(retry));
  return true;
}

bool outbound_queue::announce_schema(const wire::message_descriptor& descriptor,
                                     std::uint64_t actor) {
  const std::lock_guard lock(mutex_);
  announced_schema& known = announced_[descriptor.fingerprint];
  if (std::ranges::find(known.names, descriptor.names) == known.names.end()) {
    known.names.push_back(descriptor.names);
    wire::byte_buffer schema;
    write_opcode(schema, opcode::schema);
    schema.append_number(descriptor.fingerprint);
    write_text(schema, descriptor.name);
    write_text(schema, descriptor.description);
    write_text(schema, wire::signature_of(descriptor.description, descriptor.names));
    (void)append(schema.view());
  }
  return !known.refusing_actors.contains(actor) && !known.refusing_actors.contains(all_actors);
}

void outbound_queue::announce_again() {
  const std::lock_guard lock(mutex_);
  announced_.clear();
  epoch_.fetch_add(1, std::memory_order_release);
}

bool outbound_queue::refuse_schema(std::uint64_t fingerprint, std::uint64_t actor) {
  const std::lock_guard lock(mutex_);
  const auto known = announced_.find(fingerprint);
  if (known == announced_.end() || !known->second.refusing_actors.insert(actor).second) {
    return false;
  }
  std::set<std::uint64_t>& refusing = known->second.refusing_actors;
  if (constexpr std::size_t actors_max = 1000; refusing.size() > actors_max) {
    const auto first = refusing.begin();
    refusing.erase(*first == actor ? std::next(first) : first);  // that actor will refuse again
  }
  epoch_.fetch_add(1, std::memory_order_release);
  return refusing.size() == 1;
}

void outbound_queue::note_own_schema(const std::string& name, const std::string& description) {
  constexpr std::size_t schemas_max = 256;  // of at most 17 KiB each
  const std::lock_guard lock(mutex_);
  if (own_schemas_.size() < schemas_max && own_schemas_.emplace(name, description).second) {
    has_own_schemas_ = true;
    lossy_plans_.clear();
    epoch_.fetch_add(1, std::memory_order_release);
  }
}

std::shared_ptr<const wire::field_plan> outbound_queue::lossy_plan_for(
    const wire::message_descriptor& descriptor) {
  if (!has_own_schemas_) [[likely]] {
    return nullptr;
  }
  const std::lock_guard lock(mutex_);
  const auto [known, is_first] = lossy_plans_.try_emplace(descriptor.fingerprint);
  for (const auto& [name, description] : own_schemas_) {
    if (is_first && name == descriptor.name) {
      auto plan = std::make_shared<const wire::field_plan>(descriptor.description, description,
                                                           wire::detail::origin::peer);
      if (plan->fits() && !plan->dropped_field().empty()) {
        known->second = std::move(plan);
      }
    }
  }
  return known->second;
}

void outbound_queue::check_size(byte_view message) const {
  const std::size_t bytes_limit = endpoint_.options().frame_bytes_max - frame_overhead;
  if (message.size() > bytes_limit) {
    throw error(errc::too_large, "a message of " + std::to_string(message.size()) +
                                     " bytes exceeds the limit of " + std::to_string(bytes_limit) +
                                     " bytes between nodes; send it in parts");
  }
}

void outbound_queue::count_shared(std::size_t waiting) {
  const std::size_t bytes = waiting - std::min(waiting, bytes_max);
  if (bytes == shared_bytes_) {
    return;
  }
  shared_.bytes += bytes - std::exchange(shared_bytes_, bytes);
  if (shared_.bytes > shared_.limit) {
    report_shared_overflow();
  }
}

void outbound_queue::report_shared_overflow() {
  if (!shared_.is_exceeded.exchange(true)) {
    endpoint_.used_transport().post([self = weak_from_this(), &shared = shared_] {
      if (!self.expired()) {
        shared.on_overflow();
      }
    });
  }
}

bool outbound_queue::append(byte_view message) {
  if (has_overflowed_) {
    return false;
  }
  if (waiting_.size() + moved_bytes_ > waiting_max_) {
    has_overflowed_ = true;
    endpoint_.used_transport().post([self = weak_from_this()] {
      if (const std::shared_ptr<outbound_queue> queue = self.lock()) {
        queue->on_overflow_();
      }
    });
    return false;
  }
  append_notices();
  append_with_length(waiting_, message);
  count_shared(waiting_.size() + moved_bytes_);
  drain_soon();
  return true;
}

void outbound_queue::append_trace() {
  const detail::trace_context& trace = detail::current_trace;
  wire::byte_buffer note;
  write_opcode(note, opcode::trace);
  note.append_number(trace.high);
  note.append_number(trace.low);
  note.append_number(trace.span);
  if (trace.flags != detail::trace_context::sampled) {
    note.append_number(trace.flags);
  }
  (void)append(note.view());
}

void outbound_queue::append_notices() {
  is_connected_ = true;
  if (notices_.size() != 0) {
    waiting_.append(notices_.view().data(), notices_.size());
    notices_.clear();
    drain_soon();
  }
}

void outbound_queue::send_notices() {
  const std::lock_guard lock(mutex_);
  append_notices();
}

void outbound_queue::drain_soon() {
  if (!std::exchange(is_scheduled_, true)) {
    endpoint_.used_transport().post([self = weak_from_this()] {
      if (const std::shared_ptr<outbound_queue> queue = self.lock()) {
        queue->drain();
      }
    });
  }
}

std::size_t outbound_queue::shared_bytes() {
  const std::lock_guard lock(mutex_);
  return shared_bytes_;
}

std::size_t outbound_queue::queued_bytes() {
  const std::lock_guard lock(mutex_);
  return waiting_.size() + outgoing_.size() - outgoing_bytes_;
}

// Called again when the endpoint accepts messages.
void outbound_queue::drain() {
  while (true) {
    const byte_view bytes = outgoing_.view().subspan(outgoing_bytes_);
    if (bytes.size() != 0) {
      const std::size_t taken = endpoint_.send_all(address_, net::lane::user, bytes);
      outgoing_bytes_ += taken;
      shared_.sent_bytes += taken;
      if (endpoint_.is_overloaded()) {
        report_shared_overflow();
      }
    }
    if (outgoing_bytes_ < outgoing_.size()) {
      return;
    }
    outgoing_bytes_ = 0;
    clear(outgoing_);
    waiter_lists waiters;
    {
      const std::lock_guard lock(mutex_);
      std::swap(outgoing_, waiting_);
      moved_bytes_ = outgoing_.size();
      count_shared(moved_bytes_);
      std::swap(waiters, waiters_);
      is_scheduled_ = outgoing_.size() != 0;
    }
    notify_writable(std::move(waiters));
    if (outgoing_.size() == 0) {
      return;
    }
  }
}

outbound_queue::losses outbound_queue::forget(const net::lost_messages& unacknowledged) {
  const std::uint64_t incarnation = unacknowledged.incarnation;
  losses lost;
  wire::byte_buffer kept;
  const auto sift = [&](byte_view message, bool may_have_arrived) {
    if (incarnation != 0 && is_for(incarnation, message, may_have_arrived)) {
      append_with_length(kept, message);
      return;
    }
    if (kind_of(message) == opcode::tell) {
      ++(may_have_arrived ? lost.unknown : lost.unsent);
      wire::byte_reader reader(message.subspan(1));
      lost.messages.push_back({reader.read_number<std::uint64_t>(), reader.read_varint(),
                               reader.read_number<std::uint64_t>()});
    }
    for_each_ask(split_asks(message), [&](std::uint64_t ask) { lost.asks.push_back(ask); });
  };
  std::size_t position = 0;
  unacknowledged.messages.for_each(
      [&](byte_view message) { sift(message, position++ < unacknowledged.unknown); });
  for_each_message(outgoing_.view().subspan(outgoing_bytes_),
                   [&](byte_view message) { sift(message, false); });
  outgoing_ = wire::byte_buffer();
  outgoing_bytes_ = 0;
  waiter_lists waiters;
  {
    const std::lock_guard lock(mutex_);
    for_each_message(waiting_.view(), [&](byte_view message) { sift(message, false); });
    waiting_ = std::move(kept);
    notices_ = loss_notice_for(unacknowledged.last);
    is_connected_ = incarnation != 0;
    ++losses_;
    incarnation_ = incarnation;
    announced_.clear();
    own_schemas_.clear();
    has_own_schemas_ = false;
    lossy_plans_.clear();
    has_overflowed_ = false;
    moved_bytes_ = 0;
    count_shared(0);
    shared_.is_exceeded = false;  // this queue may end before its report of an overflow runs
    epoch_.fetch_add(1, std::memory_order_release);
    std::swap(waiters, waiters_);
    is_scheduled_ = false;
    if (waiting_.size() != 0) {
      drain_soon();
    }
  }
  notify_writable(std::move(waiters));
  return lost;
}

// Messages come first, because large replies would fill the queue again.
void outbound_queue::notify_writable(waiter_lists waiters) noexcept {
  for (const reply_to<bool>& each : waiters.writable) {
    each.tell(true);
  }
  for (const std::function<void()>& retry : waiters.congested) {
    retry();
  }
}

}  // namespace casty::remote
