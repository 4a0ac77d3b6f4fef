/// @file
/// One simulated process of a cluster: the real `node_shards`, the actors of all shards of a type,
/// and a user who sends messages to their entities.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "cluster/driver/attached_services.hpp"
#include "cluster/services/node_shards.hpp"
#include "support/membership_world.hpp"
#include "support/shard_lanes.hpp"
#include "support/simulated_shard.hpp"

namespace support {

class shard_process final : public simulated_shard::parent {
 public:
  using message_id = shard_checks::message_id;

  /// @param number  Of this process among all.
  shard_process(shard_surroundings& world, std::size_t number, std::size_t machine)
      : world_(world),
        number_(number),
        machine_(machine),
        address_(membership_world::address(machine)),
        lanes_(world, *this, machine, [this](std::size_t lost) { refs_ended(lost); }),
        clock_(*this),
        services_({.core = [this] { return core_; },
                   .has_left = [this] { return has_left_; },
                   .request_change =
                       [this](std::uint64_t token, const cluster::change& wanted) {
                         propose(duration(), token, wanted);
                         if (world_.random_fraction() < world_.habits.repeats) {
                           propose(world_.up_to(duration::seconds(1)), token + repeated, wanted);
                         }
                       },
                   .write_record = [](const std::string&, const std::optional<std::string>&) {}}),
        copies_(casty::logger(nullptr), clock_, services_, {}),
        journals_(clock_, services_),
        table_(casty::logger(nullptr), clock_, {}, services_, copies_, journals_) {
    services_.attach(table_);
    for (std::uint32_t each = 0; each < world.habits.shards; ++each) {
      shards_.push_back(std::make_unique<simulated_shard>(world, *this, *this, each));
    }
    table_.open({.name = "entities", .num_shards = world.habits.shards},
                std::make_shared<region>(*this));
    send_next();
  }
  shard_process(const shard_process&) = delete;
  shard_process& operator=(const shard_process&) = delete;
  ~shard_process() { has_ended_ = true; }

  /// Its node has begun another incarnation as a member.
  void member_started(const member_process& member) {
    incarnations_.insert(member.node().incarnation);
    core_ = &member.core();
  }
  /// In the order of `node_membership`.
  void stepped(const member_process& member, const cluster::membership_output& output) {
    const duration until = member.core().may_act_until();
    const bool is_finite = until != duration() && until != duration::max();
    services_.lease_extended(is_finite ? member.world_time(until) : until);
    if (output.has_new_members || output.has_new_state || !output.events.empty()) {
      services_.state_changed();
    }
    for (const cluster::cluster_event& each : output.events) {
      const auto* const changed = std::get_if<cluster::member_event>(&each);
      if (changed != nullptr && changed->kind == cluster::member_event_kind::removed) {
        member_removed(changed->subject);
      }
    }
    for (const cluster::local_event each : output.lease_events) {
      services_.lease_changed(each == cluster::local_event::renewed);
    }
    for (const cluster::change_ended& each : output.changes) {
      services_.change_ended(each);
    }
    for (const cluster::service_message& each : output.service_messages) {
      services_.received(each);
    }
    if (output.ended) {
      core_ = nullptr;
      services_.member_ended({});
    }
  }
  void request_move(const cluster::shard_move& move) {
    services_.received(cluster::move_request{.moves = {move}});
  }
  /// Its node has left the cluster. The actors stop, and the last messages are sent.
  void leave() {
    has_left_ = true;
    for (const auto& each : shards_) {
      each->stop();
    }
  }
  void kill() {
    core_ = nullptr;
    has_ended_ = true;
    world_.checks.process_killed(number_);
    for (const auto& [message, ended] : std::exchange(asks_, {})) {
      world_.checks.ask_ended(message, false);
    }
  }
  /// Another process has ended in order.
  void peer_left(const shard_process& peer) {
    if (lanes_.peer(peer.machine_) == &peer) {
      lanes_.lose(peer.machine_);
    }
  }

  /// Sends a message to an entity.
  message_id send(std::uint32_t entity, bool is_ask) {
    return send({.entity = entity, .sender = number_, .number = ++sent_}, is_ask, {},
                {.sender = is_ask ? casty::detail::sender_kind::not_an_entity
                                  : casty::detail::sender_kind::unknown});
  }
  void end_ask(message_id message, bool is_reply) {
    if (auto open = asks_.extract(message); !open.empty()) {
      world_.checks.ask_ended(message, is_reply);
      if (open.mapped()) {
        open.mapped()();
      }
    }
  }
  [[nodiscard]] std::size_t number() const noexcept { return number_; }
  [[nodiscard]] std::size_t machine() const noexcept { return machine_; }
  [[nodiscard]] simulated_shard& shard(std::uint32_t at) { return *shards_[at]; }
  [[nodiscard]] bool is_handing_off() const {
    return std::ranges::any_of(shards_, [](const auto& each) { return each->is_handing_off(); });
  }
  [[nodiscard]] bool has_ended() const override { return has_ended_; }

  // simulated_shard::parent
  void find_peer(std::uint32_t shard, const std::string& address,
                 std::function<void(const actor_handle&)> found) override {
    const std::size_t machine = membership_world::number_of(address);
    const auto end = [this, shard, is_open = std::make_shared<bool>(true),
                      found = std::move(found)](const shard_process* peer) {
      if (std::exchange(*is_open, false)) {
        found(peer == nullptr ? actor_handle() : make_ref(*peer, shard));
      }
    };
    lanes_.send(machine,
                {.receive = [from = machine_, asker = this,
                             end](shard_process& peer) { peer.reply_to_lookup(from, *asker, end); },
                 .lose = [end] { end(nullptr); }});
    world_.schedule(world_.now() + lookup_timeout, *this, [end] { end(nullptr); });
  }
  void watch(const actor_handle& peer, std::function<void()> ended) override {
    peer_ref& watched = ref_of(peer);
    if (watched.has_ended) {
      ended();
    } else {
      watched.ended = std::move(ended);
    }
  }
  void send(const actor_handle& peer, const shard_header& header, message_id message) override {
    const peer_ref& to = ref_of(peer);
    if (to.has_ended) {
      world_.drop(message);
      return;
    }
    lanes_.send(to.machine, {.receive =
                                 [=, shard = to.shard](shard_process& process) {
                                   process.world_.checks.arrived(message, process.number_);
                                   process.shards_[shard]->receive(header, message);
                                 },
                             .lose = [this, message] { world_.drop(message); }});
  }
  void send(const actor_handle& peer, std::function<void(simulated_shard&)> received) override {
    const peer_ref& to = ref_of(peer);
    if (!to.has_ended) {
      lanes_.send(to.machine, {.receive = [shard = to.shard,
                                           received = std::move(received)](shard_process& process) {
                    process.shards_[shard]->receive(received);
                  }});
    }
  }
  void release(std::uint32_t shard, std::uint64_t epoch, std::uint64_t to) override {
    table_.release("entities", shard, epoch, to);
  }
  void reply(message_id message) override {
    const sent_message& asked = world_.checks[message];
    if (asked.ask == ask_state::none) {
      return;
    }
    if (asked.home == number_) {
      world_.schedule(world_.now(), *this, [this, message] { end_ask(message, true); });
      return;
    }
    lanes_.send(asked.machine, {.receive = [message, home = asked.home](shard_process& process) {
                  if (process.number_ == home) {
                    process.world_.schedule(process.world_.now(), process, [&process, message] {
                      process.end_ask(message, true);
                    });
                  }
                }});
  }
  void ask(std::uint32_t entity, casty::detail::sender_kind kind,
           std::function<void()> ended) override {
    const std::uint64_t sender = (std::uint64_t{1} << 32U) + next_incarnation();
    send({.entity = entity, .sender = sender, .number = 1}, true, std::move(ended),
         {.sender = kind});
  }
  [[nodiscard]] bool has_lease() const noexcept override { return table_.has_lease(); }
  [[nodiscard]] bool is_member(std::uint64_t member) override { return table_.is_member(member); }
  [[nodiscard]] const std::string& address() const override { return address_; }
  [[nodiscard]] std::uint32_t next_incarnation() override { return world_.next_incarnation(); }

 private:
  // A ref to the shard actor of another process.
  struct peer_ref {
    std::size_t machine = 0;
    std::uint32_t shard = 0;
    std::function<void()> ended = {};
    bool has_ended = false;
  };
  // Only its time, tasks and timers are used.
  class clock final : public casty::net::transport {
   public:
    explicit clock(shard_process& process) : process_(process) {}
    void post(std::function<void()> task) override {
      process_.world_.schedule(process_.world_.now(), process_, std::move(task));
    }
    [[nodiscard]] duration now() const override { return process_.world_.now(); }

    [[nodiscard]] std::unique_ptr<casty::net::operation> listen(
        const std::string& /*address*/,
        std::function<void(std::unique_ptr<casty::net::stream>)> /*called*/) override {
      return nullptr;
    }
    [[nodiscard]] std::unique_ptr<casty::net::operation> connect(
        const std::string& /*address*/,
        std::function<void(std::unique_ptr<casty::net::stream>, std::string_view)> /*done*/)
        override {
      return nullptr;
    }
    [[nodiscard]] std::unique_ptr<casty::net::operation> resolve(
        const std::string& /*address*/, casty::net::resolved_addresses /*done*/) override {
      return nullptr;
    }
    [[nodiscard]] std::unique_ptr<casty::net::operation> after(
        duration span, std::function<void()> then) override {
      struct timer final : casty::net::operation {
        std::shared_ptr<std::function<void()>> task = std::make_shared<std::function<void()>>();
      };
      auto made = std::make_unique<timer>();
      *made->task = std::move(then);
      process_.world_.schedule(now() + span, process_, [task = std::weak_ptr(made->task)] {
        if (const auto still = task.lock()) {
          (*still)();
        }
      });
      return made;
    }
    [[nodiscard]] std::uint64_t random() override { return 1; }

   private:
    shard_process& process_;
  };
  class region final : public casty::detail::shard_observer {
   public:
    explicit region(shard_process& process) : process_(process) {}

    [[nodiscard]] const void* protocol() const noexcept override { return nullptr; }
    void self_changed(std::uint64_t self) override {
      for (const auto& each : process_.shards_) {
        each->self_changed(self);
      }
    }
    void lease_changed(bool is_valid) override {
      for (const auto& each : process_.shards_) {
        each->post([=](casty::sharding::shard& logic) { logic.lease_changed(is_valid); });
      }
    }
    void owner_changed(std::uint32_t shard, const casty::detail::shard_owner& owner) override {
      process_.shards_[shard]->owner_changed(owner);
    }
    void members_changed(const casty::detail::member_list& members) override {
      for (const auto& each : process_.shards_) {
        each->post([=](casty::sharding::shard& logic) { logic.members_changed(members); });
      }
    }
    void member_removed(std::uint64_t member) override {
      for (const auto& each : process_.shards_) {
        each->member_removed(member);
      }
    }
    void move_requested(std::uint32_t shard, std::uint64_t epoch, std::uint64_t to) override {
      process_.shards_[shard]->move_requested(epoch, to);
    }
    void release_refused(std::uint32_t shard, std::uint64_t epoch) override {
      process_.shards_[shard]->post(
          [=](casty::sharding::shard& logic) { logic.release_refused(epoch); });
    }

   private:
    shard_process& process_;
  };

  static constexpr std::uint64_t repeated = std::uint64_t{1} << 40U;  // added to a token
  static constexpr duration lookup_timeout = duration::seconds(5);
  static constexpr duration ask_timeout = duration::seconds(5);

  [[nodiscard]] static peer_ref& ref_of(const actor_handle& peer) {
    return *reinterpret_cast<peer_ref*>(peer.actor);
  }
  [[nodiscard]] actor_handle make_ref(const shard_process& peer, std::uint32_t shard) {
    refs_.push_back({.machine = peer.machine_, .shard = shard});
    refs_.back().has_ended = lanes_.peer(peer.machine_) != &peer;
    return {.actor = reinterpret_cast<casty::detail::cell*>(&refs_.back()), .generation = 1};
  }
  void refs_ended(std::size_t machine) {
    shard_process* const peer = world_.process_at(machine);
    if (peer != nullptr && peer->lanes_.peer(machine_) == this && world_.random_fraction() < 0.5) {
      peer->lanes_.refuse(machine_);
    }
    for (peer_ref& each : refs_) {
      if (each.machine == machine && !std::exchange(each.has_ended, true) && each.ended) {
        each.ended();
      }
    }
  }
  void reply_to_lookup(std::size_t to, const shard_process& asker,
                       std::function<void(const shard_process*)> end) {
    world_.schedule(world_.now(), *this, [this, to, &asker, end = std::move(end)] {
      lanes_.send(to, {.receive = [&asker, end, found = has_left_ ? nullptr : this](
                                      const shard_process& process) {
                    if (&process == &asker) {
                      end(found);
                    }
                  }});
    });
  }

  void member_removed(const cluster::member& removed) {
    const std::size_t machine = membership_world::number_of(removed.node.address);
    const shard_process* const peer = lanes_.peer(machine);
    if (removed.status != cluster::member_status::leaving && machine != machine_ &&
        (peer == nullptr || peer->incarnations_.contains(removed.node.incarnation))) {
      lanes_.lose(machine);
    }
  }

  void propose(duration delay, std::uint64_t token, const cluster::change& wanted) {
    world_.schedule(world_.now() + delay, *this,
                    [this, token, wanted] { world_.propose(machine_, token, wanted); });
  }
  message_id send(sent_message message, bool is_ask, std::function<void()> ended,
                  const shard_header& header = {}) {
    message.home = number_;
    message.machine = machine_;
    const message_id sent = world_.checks.sent(message);
    if (is_ask) {
      world_.checks.asked(sent);
      asks_[sent] = std::move(ended);
      deadlines_.emplace_back(world_.now() + ask_timeout, sent);
    }
    shards_[message.entity % world_.habits.shards]->receive(header, sent);
    return sent;
  }
  void send_next() {
    for (; !deadlines_.empty() && deadlines_.front().first <= world_.now();
         deadlines_.pop_front()) {
      end_ask(deadlines_.front().second, false);
    }
    const duration interval = world_.habits.send_interval;
    if (interval != duration() && !has_left_ && is_sending) {
      const double chosen = world_.random_fraction() * world_.habits.entities;
      send(static_cast<std::uint32_t>(chosen), world_.random_fraction() < 0.5);
    }
    world_.schedule(
        world_.now() + (interval == duration() ? idle_interval : world_.up_to(interval + interval)),
        *this, [this] { send_next(); });
  }

  static constexpr duration idle_interval = duration::milliseconds(100);

  shard_surroundings& world_;
  const std::size_t number_;
  const std::size_t machine_;
  const std::string address_;
  std::set<std::uint64_t> incarnations_;  // as a member
  std::deque<peer_ref> refs_;
  shard_lanes lanes_;
  clock clock_;
  std::vector<std::unique_ptr<simulated_shard>> shards_;
  const cluster::membership* core_ = nullptr;  // null between two incarnations
  cluster::attached_services services_;
  cluster::node_copies copies_;
  cluster::node_journals journals_;
  cluster::node_shards table_;
  std::unordered_map<message_id, std::function<void()>> asks_;
  std::deque<std::pair<duration, message_id>> deadlines_;  // of asks, also of those that have ended
  std::uint64_t sent_ = 0;
  bool has_left_ = false;
  bool has_ended_ = false;

 public:
  bool is_sending = true;
  std::vector<std::function<void()>> delayed;  // events during a pause
};

}  // namespace support
