/// @file
/// The actor of a shard on one simulated process: the real logic of `shard`, with simulated
/// entities and a mailbox.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sharding/shard.hpp"
#include "sharding/type_limits.hpp"
#include "support/shard_entity.hpp"
#include "support/shard_surroundings.hpp"

namespace support {

using casty::detail::actor_handle;
using casty::detail::shard_header;

/// The name of an entity is its number.
inline const std::string& entity_name(std::uint32_t entity) {
  static const std::vector<std::string> names = [] {
    std::vector<std::string> made;
    for (unsigned each = 0; each < 1000; ++each) {
      made.push_back(std::to_string(each));
    }
    return made;
  }();
  return names.at(entity);
}

class simulated_shard final : public casty::sharding::shard_host, public shard_entity::parent {
 public:
  using message_id = shard_checks::message_id;

  /// The process of the shard actor.
  class parent {
   public:
    /// Looks up the shard actor of another member, and passes on its ref, or an empty one.
    virtual void find_peer(std::uint32_t shard, const std::string& address,
                           std::function<void(const actor_handle&)> found) = 0;
    /// Calls a function when the ref ends.
    virtual void watch(const actor_handle& peer, std::function<void()> ended) = 0;
    virtual void send(const actor_handle& peer, const shard_header& header, message_id message) = 0;
    virtual void send(const actor_handle& peer, std::function<void(simulated_shard&)> received) = 0;
    virtual void release(std::uint32_t shard, std::uint64_t epoch, std::uint64_t to) = 0;
    virtual void reply(message_id message) = 0;
    virtual void ask(std::uint32_t entity, casty::detail::sender_kind kind,
                     std::function<void()> ended) = 0;
    [[nodiscard]] virtual bool has_lease() const noexcept = 0;
    [[nodiscard]] virtual bool is_member(std::uint64_t member) = 0;
    [[nodiscard]] virtual const std::string& address() const = 0;
    [[nodiscard]] virtual bool has_ended() const = 0;
    [[nodiscard]] virtual std::uint32_t next_incarnation() = 0;

   protected:
    ~parent() = default;
  };

  simulated_shard(shard_surroundings& world, shard_process& process, parent& node,
                  std::uint32_t number)
      : world_(world), process_(process), node_(node), number_(number) {
    logic_.emplace(*this, std::to_string(number), nullptr,
                   [this](std::uint64_t member) { return node_.is_member(member); });
    scan_later();
  }
  simulated_shard(const simulated_shard&) = delete;
  simulated_shard& operator=(const simulated_shard&) = delete;
  ~simulated_shard() = default;

  /// Handles an event after all earlier ones.
  void post(std::function<void(casty::sharding::shard&)> event) {
    enqueue([this, event = std::move(event)] {
      if (logic_) {
        event(*logic_);
      }
    });
  }
  void receive(std::function<void(simulated_shard&)> event) {
    post([this, event = std::move(event)](casty::sharding::shard&) { event(*this); });
  }
  void receive(const shard_header& header, message_id message) {
    enqueue([this, header, message] { handle(header, message); });
  }
  /// The actor ends with its process.
  void stop() {
    for (const auto& [incarnation, each] : std::exchange(entities_, {})) {
      each->stop_now();
    }
    ++list_;
    logic_.reset();
  }

  void self_changed(std::uint64_t self) {
    post([=, this](casty::sharding::shard& logic) {
      self_ = self;
      moves_to_ = 0;
      logic.self_changed(self);
    });
  }
  void owner_changed(const casty::detail::shard_owner& owner) {
    post([this, owner](casty::sharding::shard& logic) {
      if (owner.epoch != epoch_) {
        world_.checks.count("a shard is handed off again before all messages have followed",
                            is_flushing_);
        is_flushing_ = false;
        moves_to_ = 0;
      }
      epoch_ = owner.epoch;
      logic.owner_changed(owner);
    });
  }
  void move_requested(std::uint64_t epoch, std::uint64_t to) {
    post([this, epoch, to](casty::sharding::shard& logic) {
      if (epoch == epoch_ && to != self_ && moves_to_ == 0) {
        moves_to_ = to;
      }
      logic.move_requested(epoch, to);
    });
  }
  void member_removed(std::uint64_t member) {
    post([this, member](casty::sharding::shard& logic) {
      if (moves_to_ == member) {
        world_.checks.count("the new owner is removed before the release");
        moves_to_ = 0;
      }
      removed_.insert(member);
      logic.member_removed(member);
    });
  }
  [[nodiscard]] bool runs(const std::string& entity) const {
    return std::ranges::any_of(entities_, [&](const auto& each) {
      return entity_name(each.second->self().entity) == entity;
    });
  }
  /// It has begun to hand off the shard, and is still its owner. It may have given up a move.
  [[nodiscard]] bool is_handing_off() const {
    return moves_to_ != 0 && logic_ && logic_->token() != nullptr && logic_->token()->is_closing;
  }

  // casty::sharding::shard_host
  [[nodiscard]] actor_handle start_entity(const std::string& id, std::uint64_t run,
                                          unsigned /*failed_starts*/) override {
    const shard_entity::identity self{.entity = static_cast<std::uint32_t>(std::stoul(id)),
                                      .shard = number_,
                                      .run = run,
                                      .incarnation = node_.next_incarnation()};
    const auto started =
        std::make_shared<shard_entity>(world_, process_, *this, self, logic_->token());
    entities_[self.incarnation] = started;
    started->start();
    return handle_of(*started);
  }
  void stop_when_idle(const actor_handle& entity, const std::string& /*id*/,
                      std::uint64_t /*run*/) override {
    if (const auto found = find(entity)) {
      found->stop_when_idle();
    }
  }
  void stop(const actor_handle& entity, casty::sharding::forced_stop kind) override {
    const auto found = find(entity);
    if (found != nullptr && kind == casty::sharding::forced_stop::behind_mailbox) {
      found->mark([stopped = found.get()] { stopped->stop_now(); });
    } else if (found != nullptr) {
      found->stop_now();
    }
  }
  [[nodiscard]] bool mark(const actor_handle& entity, const std::string& id,
                          std::uint64_t round) override {
    const auto found = find(entity);
    if (found != nullptr) {
      found->mark([this, id, round] {
        post([=](casty::sharding::shard& logic) { logic.marker_passed(id, round, false); });
      });
    }
    return found == nullptr;
  }
  [[nodiscard]] casty::sharding::type_limits& limits() const noexcept override { return limits_; }
  // Half of the shards move as for balance. The others move as in a leave, which has 10 s here.
  [[nodiscard]] duration hand_off_limit() const override {
    return number_ % 2 == 0 ? duration::max() : duration::seconds(8);
  }
  [[nodiscard]] bool keeps_list() const noexcept override { return world_.habits.remembers; }
  void open_list() override {
    ++list_;
    read_list();
  }
  void close_list() override { ++list_; }
  void add_to_list(const std::string& id) override {
    change_list([this, id] {
      world_.checks.list(number_).insert(id);
      post([id](casty::sharding::shard& logic) { logic.entity_listed(id); });
    });
  }
  void remove_from_list(const std::string& id) override {
    change_list([this, id] {
      world_.checks.list(number_).erase(id);
      post([id](casty::sharding::shard& logic) { logic.entity_unlisted(id); });
    });
  }
  void find_peer(std::uint64_t member, const std::string& address) override {
    node_.find_peer(number_, address, [this, member](const actor_handle& peer) {
      post([this, member, peer](casty::sharding::shard& logic) {
        if (peer.actor != nullptr) {
          node_.watch(peer, [this, peer] {
            post([=](casty::sharding::shard& own) { own.peer_lost(peer); });
          });
        }
        logic.peer_found(member, peer);
      });
    });
  }
  void send(const actor_handle& peer, const casty::detail::shard_flush& flush) override {
    is_flushing_ = is_flushing_ || flush.header.origin == self_;
    node_.send(peer, [flush](simulated_shard& shard) {
      shard.is_flushing_ = shard.is_flushing_ && flush.header.origin != shard.self_;
      shard.logic_->receive(flush);
    });
  }
  void send(const actor_handle& peer, const casty::detail::shard_flushed& flushed) override {
    node_.send(peer, [flushed](simulated_shard& shard) {
      shard.is_flushing_ = false;
      shard.logic_->flushed(flushed.number);
    });
  }
  void release(std::uint64_t epoch, std::uint64_t to) override {
    ++world_.checks.releases;
    node_.release(number_, epoch, to);
  }
  [[nodiscard]] bool has_lease() const noexcept override { return node_.has_lease(); }
  void wake_after(casty::sharding::shard_timer timer, duration delay) override {
    const std::uint64_t set = ++timers_.at(static_cast<std::size_t>(timer));
    world_.schedule(world_.now() + delay, process_, [this, timer, set] {
      post([this, timer, set](casty::sharding::shard& logic) {
        if (timers_.at(static_cast<std::size_t>(timer)) != set) {
          return;
        }
        logic.woken(timer);
        if (timer == casty::sharding::shard_timer::passivation_scan) {
          scan_later();
        }
      });
    });
  }
  [[nodiscard]] actor_handle self() const noexcept override { return {}; }
  [[nodiscard]] const std::string& address() const override { return node_.address(); }

  // shard_entity::parent
  void entity_ended(std::uint32_t entity, std::uint64_t run) override {
    std::erase_if(entities_, [&](const auto& each) { return each.second->self().run == run; });
    post([=](casty::sharding::shard& logic) { logic.entity_ended(entity_name(entity), run); });
  }
  void entity_idle(std::uint32_t entity, std::uint64_t run) override {
    post([=](casty::sharding::shard& logic) { logic.entity_idle(entity_name(entity), run); });
  }
  void entity_busy(std::uint32_t entity, std::uint64_t run) override {
    post([=](casty::sharding::shard& logic) { logic.entity_busy(entity_name(entity), run); });
  }
  void passivate(const shard_entity& entity) override {
    post([handle = handle_of(entity)](casty::sharding::shard& logic) { logic.passivate(handle); });
  }
  void reply(message_id message) override { node_.reply(message); }
  void ask(std::uint32_t entity, casty::detail::sender_kind kind,
           std::function<void()> ended) override {
    node_.ask(entity, kind, std::move(ended));
  }

 private:
  class parcel final : public casty::detail::shard_parcel {
   public:
    parcel(simulated_shard& shard, const shard_header& route, message_id message)
        : shard_parcel(route), shard_(shard), message_(message) {}

    [[nodiscard]] const std::string& entity() const noexcept override {
      return entity_name(shard_.world_.checks[message_].entity);
    }
    void deliver(const actor_handle& entity) override { shard_.deliver(entity, message_); }
    void send(const actor_handle& peer) override { shard_.node_.send(peer, header, message_); }
    void drop(const actor_handle& /*shard*/, casty::dead_letter_reason /*reason*/) override {
      shard_.drop(header, message_);
    }

   private:
    simulated_shard& shard_;
    message_id message_;
  };

  // Like the shard actor.
  void handle(shard_header header, message_id message) {
    if (!logic_) {
      world_.drop(message);
      return;
    }
    world_.checks.count("a message waits for a newer shard table", header.epoch > epoch_);
    if (header.epoch != 0 && !header.is_forwarded) {
      direct_.insert({header.epoch, header.origin});
    }
    const std::string& id = entity_name(world_.checks[message].entity);
    if (const actor_handle* const entity = logic_->entity_for(header, id, has_lease())) {
      deliver(*entity, message);
    } else if (const actor_handle* const peer = logic_->peer_for(header)) {
      node_.send(*peer, header, message);
    } else {
      logic_->receive(std::make_unique<parcel>(*this, header, message));
    }
  }
  void deliver(const actor_handle& entity, message_id message) {
    world_.checks.served(number_, logic_->token()->epoch);
    world_.checks.epoch_used(number_, logic_->token()->epoch, self_);
    if (const auto found = find(entity)) {
      found->deliver(message);
    } else {
      world_.drop(message);
    }
  }
  void drop(const shard_header& header, message_id message) {
    if (!node_.has_ended()) {
      world_.checks.count("a message is dropped because the old path was closed",
                          header.is_forwarded && !removed_.contains(header.origin) &&
                              direct_.contains({header.epoch, header.origin}));
      world_.drop(message);
    }
  }

  // The list is in the journal. It answers as long as this process owns the shard.
  void change_list(std::function<void()> change, duration delay = duration::milliseconds(1)) {
    world_.schedule(world_.now() + delay, process_,
                    [this, list = list_, token = logic_->token(), change = std::move(change)] {
                      if (list != list_) {
                        return;
                      }
                      if (world_.checks.admit(number_, token->epoch)) {
                        change();
                      } else {
                        change_list(change, duration::milliseconds(100));
                      }
                    });
  }
  void read_list() {
    change_list([this] {
      const std::set<std::string>& listed = world_.checks.list(number_);
      post([ids = std::vector(listed.begin(), listed.end())](casty::sharding::shard& logic) {
        logic.list_opened(ids);
      });
    });
  }

  void scan_later() {
    if (world_.habits.passivate_after != duration()) {
      wake_after(casty::sharding::shard_timer::passivation_scan, world_.habits.passivate_after);
    }
  }

  // Messages wait for a moment, and stay in order.
  void enqueue(std::function<void()> event) {
    ready_at_ = std::max(ready_at_, world_.now() + world_.up_to(duration::nanoseconds(20'000)));
    world_.schedule(ready_at_, process_, std::move(event));
  }
  [[nodiscard]] static actor_handle handle_of(const shard_entity& entity) {
    return {.actor = reinterpret_cast<casty::detail::cell*>(const_cast<shard_entity*>(&entity)),
            .generation = entity.self().incarnation};
  }
  [[nodiscard]] std::shared_ptr<shard_entity> find(const actor_handle& entity) const {
    const auto found = entities_.find(entity.generation);
    return found == entities_.end() ? nullptr : found->second;
  }

  shard_surroundings& world_;
  shard_process& process_;
  parent& node_;
  const std::uint32_t number_;
  duration ready_at_ = {};
  std::array<std::uint64_t, 16> timers_ = {};                        // how often each was set
  std::map<std::uint32_t, std::shared_ptr<shard_entity>> entities_;  // by incarnation
  std::uint64_t list_ = 0;                                           // the number of the open one
  mutable casty::sharding::type_limits limits_{nullptr, {}, 1, nullptr};
  std::optional<casty::sharding::shard> logic_;

  // For `sometimes`.
  std::uint64_t self_ = 0;
  std::uint64_t epoch_ = 0;
  std::uint64_t moves_to_ = 0;  // the member that gets the shard; 0: none
  bool is_flushing_ = false;
  std::set<std::pair<std::uint64_t, std::uint64_t>> direct_;  // epochs and senders
  std::set<std::uint64_t> removed_;
};

}  // namespace support
