// Converts refs and asks to addresses and back, and sends messages and replies to them.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/block_allocator.hpp"
#include "remote/failure_notice.hpp"
#include "remote/node.hpp"
#include "remote/opcodes.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/failure_reasons.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::remote {

namespace {

constexpr std::size_t path_bytes_max = 1024;

}  // namespace

class node::remote_actor_link final : public wire::remote_actor {
 public:
  remote_actor_link(node& node, std::shared_ptr<outbound_queue> queue, std::uint64_t incarnation,
                    std::uint64_t number, const wire::protocol_descriptor& protocol)
      : node_(node),
        queue_(std::move(queue)),
        addressee_(queue_->addressee_for(incarnation)),
        number_(number),
        // Distributed data has its own limits.
        needs_permits_(node.requests_max_ != 0 && is_of_shard_actor(protocol) &&
                       protocol.name != "shard:casty.data_shard") {}

  bool begin(wire::message_writer& to, const wire::message_descriptor& descriptor) override {
    to.begin(node_, queue_->address(), addressee_.incarnation);
    write_opcode(to.bytes(), opcode::tell);
    to.bytes().append_number(addressee_.incarnation);
    to.bytes().append_varint(number_);
    to.bytes().append_number(descriptor.fingerprint);
    if (const std::uint64_t epoch = queue_->epoch();
        descriptor.fingerprint != announced_ || epoch != epoch_) {
      if (!queue_->announce_schema(descriptor, number_)) {
        return false;
      }
      lossy_plan_ = queue_->lossy_plan_for(descriptor);
      announced_ = descriptor.fingerprint;
      epoch_ = epoch;
    }
    return true;
  }
  wire::send_result send(byte_view message) override {
    wire::send_result is_sent = wire::send_result::unreachable;
    if (needs_permits_ && !node_.take_permits(message)) {
      node_.drop_message(message, errc::mailbox_full);
      return is_sent;
    }
    try {
      is_sent = queue_->enqueue(message, addressee_);
    } catch (...) {
      node_.drop_message(message, wire::code_of_caught());
      throw;
    }
    if (is_sent == wire::send_result::unreachable) {
      node_.drop_message(message, errc::unavailable);
    }
    return is_sent;
  }
  void when_writable(reply_to<bool> waiter) override { queue_->when_writable(std::move(waiter)); }
  void add_receipt(wire::message_writer& to, const void* payload) override {
    if (detail::send_receipt receipt = detail::take_receipt(payload); receipt.ask() != nullptr) {
      node_.add_receipt(to, std::move(receipt));
    }
  }
  const wire::field_plan* lossy_plan() const noexcept override { return lossy_plan_.get(); }

 private:
  node& node_;
  std::shared_ptr<outbound_queue> queue_;
  outbound_queue::addressee addressee_;
  std::uint64_t number_;
  bool needs_permits_;
  // The schema that was announced last, because most proxies send one type.
  std::uint64_t announced_ = 0;
  std::uint64_t epoch_ = UINT64_MAX;
  std::shared_ptr<const wire::field_plan> lossy_plan_;
};

class node::remote_reply_route final : public wire::reply_route {
 public:
  remote_reply_route(node& owner, std::shared_ptr<outbound_queue> queue, std::uint64_t incarnation,
                     std::uint64_t peer, std::uint64_t number)
      : owner_(owner),
        queue_(std::move(queue)),
        incarnation_(incarnation),
        peer_(peer),
        number_(number) {}
  remote_reply_route(const remote_reply_route&) = delete;
  remote_reply_route& operator=(const remote_reply_route&) = delete;
  ~remote_reply_route() override {
    if (listed_in_ != nullptr) {
      listed_in_->remove({peer_, number_});
    }
  }

  void opened(detail::ask_state* ask) override {
    if (owner_.received_asks_->add({peer_, number_}, ask)) {
      listed_in_ = owner_.received_asks_;
    }
  }
  void set_plan(std::shared_ptr<const wire::field_plan> plan) noexcept { plan_ = std::move(plan); }

  void begin(wire::message_writer& to) override {
    to.begin(owner_, queue_->address(), incarnation_, plan_.get());
    write_opcode(to.bytes(), opcode::reply);
    to.bytes().append_number(incarnation_);
    to.bytes().append_varint(number_);
  }
  void send(byte_view reply) override {
    try {
      queue_->enqueue_unbounded(reply);
    } catch (...) {
      owner_.drop_message(reply, wire::code_of_caught());
      throw;
    }
  }
  void fail(errc error, detail::failure_facts facts) override {
    const wire::byte_buffer bytes =
        failure_notice(incarnation_, number_, {error, detail::reason_scope::current(), facts});
    queue_->enqueue_unbounded(bytes.view());
  }

 private:
  node& owner_;
  std::shared_ptr<outbound_queue> queue_;
  std::uint64_t incarnation_;
  std::uint64_t peer_;
  std::uint64_t number_;
  std::shared_ptr<received_asks> listed_in_;
  std::shared_ptr<const wire::field_plan> plan_;  // null: the asker has the same schema
};

void node::write_ref(wire::byte_buffer& to, const detail::actor_handle& actor,
                     const wire::protocol_descriptor& descriptor) {
  std::unique_lock lock(mutex_);
  const auto put_actor = [&to](const actor_address& address, std::string_view path) {
    write_text(to, address.node);
    to.append_number(address.incarnation);
    to.append_varint(address.number);
    write_text(to, path);
  };
  if (const auto remote = origins_.find({actor.actor, actor.generation});
      remote != origins_.end()) {
    put_actor(remote->second->first, remote->second->second.path);
    return;
  }
  const auto [number, is_new] = export_actor(actor, descriptor);
  put_actor({self_.address, self_.incarnation, number}, exports_.at(number).path);
  lock.unlock();
  if (is_new) {
    watch(actor);
  }
}

detail::actor_handle node::read_ref(wire::byte_reader& from,
                                    const wire::protocol_descriptor& descriptor) {
  return read_ref(from, descriptor, nullptr);
}

detail::actor_handle node::read_ref(wire::byte_reader& from,
                                    const wire::protocol_descriptor& descriptor,
                                    const known_peer* sender) {
  actor_address address;
  address.node = read_text(from);
  address.incarnation = from.read_number<std::uint64_t>();
  address.number = from.read_varint();
  std::string path = read_text(from);
  path.resize(std::min(path.size(), path_bytes_max));
  if (!path.empty() && path.front() != '/') {  // it would extend the address before it
    path.insert(path.begin(), '/');
  }
  return resolve_ref(address, descriptor, path, sender);
}

// A receiver may keep a `reply_to` for ever. Called when the table has doubled, so that an ask
// costs constant time.
std::vector<node::pending_ask> node::take_expired_asks(duration now) {
  // Asks that this node forwards for a peer have no timeout here.
  const duration age_max =
      pending_asks_.size() >= limits_.open_asks ? duration::seconds(60) : duration::max();
  std::vector<pending_ask> expired = pending_asks_.take_all([&](const pending_ask& each) {
    const detail::ask_state* const ask = each.asker->ask();
    return ask == nullptr || now - each.asked_at > std::min(detail::timeout_of(ask), age_max);
  });
  pending_asks_max_ = std::max(pending_asks_min, 2 * pending_asks_.size());
  return expired;
}

std::uint64_t node::add_pending_ask(wire::message_writer& to,
                                    std::unique_ptr<wire::pending_reply> asker) {
  std::vector<pending_ask> expired;  // destroyed without the lock, because that notifies the askers
  const std::lock_guard lock(mutex_);
  const std::uint64_t number = numbers_.next();
  const duration now = detail::services_of(system_)->now();
  if (pending_asks_.size() >= pending_asks_max_) {
    expired = take_expired_asks(now);
  }
  to.add_ask(number);
  pending_asks_.add(number,
                    pending_ask{std::string(to.node()), to.incarnation(), now, std::move(asker)});
  if (!std::exchange(searches_late_asks_, true)) {
    transport_.post([this] { search_late_asks_after(duration::milliseconds(25)); });
  }
  return number;
}

void node::write_reply_to(wire::message_writer& to, std::unique_ptr<wire::pending_reply> asker) {
  const std::uint64_t number = add_pending_ask(to, std::move(asker));
  write_text(to.bytes(), self_.address);
  to.bytes().append_number(self_.incarnation);
  to.bytes().append_varint(number);
}

std::shared_ptr<wire::reply_route> node::read_reply_to(wire::byte_reader& from) {
  from.throw_bad("a reply_to without a sender");
}

void node::inbound::count_ref() {
  if (const std::size_t limit = node_.limits_.refs_a_message; ++refs_ > limit) {
    throw error(errc::too_large, "a message contains more than " + std::to_string(limit) +
                                     " refs; send it in parts");
  }
}

// A node that passes on a `reply_to` also passes on the reply. So the ask must belong to the sender
// of the message. Otherwise the sender could make this node forge a reply.
std::shared_ptr<wire::reply_route> node::inbound::read_reply_to(wire::byte_reader& from) {
  count_ref();
  const net::node_identity asker{read_text(from), from.read_number<std::uint64_t>()};
  const std::uint64_t number = from.read_varint();
  if (asker != sender_->identity) {
    from.throw_bad("a reply_to of another node than the sender");
  }
  std::shared_ptr<wire::reply_route> route = node_.route_to(*sender_, number);
  if (plan_ != nullptr) [[unlikely]] {
    static_cast<remote_reply_route&>(*route).set_plan(*plan_);
  }
  return route;
}

std::shared_ptr<wire::reply_route> node::route_to(const known_peer& asker, std::uint64_t number) {
  return std::allocate_shared<remote_reply_route>(detail::block_allocator<remote_reply_route>(),
                                                  *this, channel_to(asker.identity.address),
                                                  asker.identity.incarnation, asker.number, number);
}

std::pair<std::uint64_t, bool> node::export_actor(const detail::actor_handle& actor,
                                                  const wire::protocol_descriptor& descriptor) {
  std::vector<std::uint64_t>& known = export_numbers_[{actor.actor, actor.generation}];
  for (const std::uint64_t each : known) {
    const exported& entry = exports_.at(each);
    if (entry.to.table == actor.table &&
        detail::is_same_type(*entry.descriptor->type, *descriptor.type)) {
      return {each, false};
    }
  }
  const std::uint64_t number = numbers_.next();
  known.push_back(number);
  exported_protocols_.insert(&descriptor);
  exports_.emplace(number, exported{actor, &descriptor, std::string(any_ref(actor).path().view())});
  return {number, known.size() == 1};
}

// Returns the proxy of a remote actor, and creates it if there is none.
detail::actor_handle node::resolve_ref(const actor_address& address,
                                       const wire::protocol_descriptor& descriptor,
                                       std::string_view path, const known_peer* sender) {
  if (address.node == self_.address) {
    return address.incarnation == self_.incarnation ? resolve_local_ref(address.number, descriptor)
                                                    : dead_ref_;
  }
  if (net::is_client_address(self_.address) && net::is_client_address(address.node)) {
    return dead_ref_;  // neither of them listens
  }
  const std::lock_guard lock(mutex_);
  if (const auto home = incarnations_.find(address.node);
      home != incarnations_.end() && address.incarnation == home->second.ended) {
    return dead_ref_;
  }
  auto known = remote_actors_.find(address);
  if (known != remote_actors_.end()) {
    for (const proxy& each : known->second.proxies) {
      if (detail::is_same_type(*each.descriptor->type, *descriptor.type)) {
        return each.actor;
      }
    }
  }
  if (sender != nullptr && static_cast<std::size_t>(sender->host.use_count()) > limits_.refs) {
    throw limit_exceeded("it has sent refs to more than " + std::to_string(limits_.refs) +
                         " actors");
  }
  // The worker adopts the proxy later, so subscribers of `actor_started` do not run under the lock.
  const detail::non_worker_scope adopted_later;
  const detail::actor_handle made = descriptor.spawn_proxy(
      *this,
      std::make_shared<remote_actor_link>(*this, channel_to(address.node), address.incarnation,
                                          address.number, descriptor),
      address.node + std::string(path));
  if (known == remote_actors_.end()) {
    known = remote_actors_.emplace(address, remote_actor{std::string(path)}).first;
    wire::byte_buffer bytes;
    write_opcode(bytes, opcode::monitor);
    bytes.append_number(address.incarnation);
    bytes.append_varint(address.number);
    // A message can contain refs to thousands of addresses. They cost no connection until a local
    // actor sends to them or watches them.
    channel_to(address.node)->enqueue_if_connected(bytes.view());
    if (net::is_client_address(address.node)) {
      // The client may have gone before this node met it. Nothing else would end the proxy then.
      transport_.post([this, client = address.node] { note_client(client); });
    }
  }
  known->second.proxies.push_back({made, &descriptor, sender == nullptr ? nullptr : sender->host});
  origins_.emplace(cell_key{made.actor, made.generation}, &*known);
  return made;
}

// Resolves a ref to a local actor that has come back, perhaps with a narrower protocol. Local
// messages are not serialized, so their types must match, not only their fingerprints.
detail::actor_handle node::resolve_local_ref(std::uint64_t number,
                                             const wire::protocol_descriptor& descriptor) {
  const std::lock_guard lock(mutex_);
  const auto found = exports_.find(number);
  if (found == exports_.end()) {
    return dead_ref_;
  }
  detail::actor_handle actor = found->second.to;
  const wire::protocol_descriptor& whole = *found->second.descriptor;
  if (&whole == &descriptor) {
    return actor;
  }
  std::vector<std::uint16_t> step;
  for (unsigned at = 0; at < descriptor.count; ++at) {
    unsigned position = 0;
    while (position < whole.count &&
           !detail::is_same_type(*whole.messages[position].type, *descriptor.messages[at].type)) {
      ++position;
    }
    if (position == whole.count) {
      throw error(errc::corrupt, "a ref to " + std::string(whole.name) + " came back as a ref to " +
                                     std::string(descriptor.name));
    }
    step.push_back(static_cast<std::uint16_t>(position));
  }
  actor.table = detail::intern_table(actor.table, step.data(), descriptor.count);
  return actor;
}

}  // namespace casty::remote
