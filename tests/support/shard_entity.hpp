/// @file
/// A simulated entity: handles one message after the other, and writes an event for each to the
/// journal that all members share.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "casty/sharding/detail/shard_token.hpp"
#include "support/shard_surroundings.hpp"

namespace support {

class shard_entity : public std::enable_shared_from_this<shard_entity> {
 public:
  using message_id = shard_checks::message_id;

  /// The actor of the shard, and its process.
  class parent {
   public:
    virtual void entity_ended(std::uint32_t entity, std::uint64_t run) = 0;
    virtual void entity_idle(std::uint32_t entity, std::uint64_t run) = 0;
    virtual void entity_busy(std::uint32_t entity, std::uint64_t run) = 0;
    virtual void passivate(const shard_entity& entity) = 0;
    virtual void reply(message_id message) = 0;
    /// Asks another entity. The result is passed on.
    virtual void ask(std::uint32_t entity, casty::detail::sender_kind kind,
                     std::function<void()> ended) = 0;
    [[nodiscard]] virtual bool has_lease() const noexcept = 0;

   protected:
    ~parent() = default;
  };
  struct identity {
    std::uint32_t entity = 0;
    std::uint32_t shard = 0;
    std::uint64_t run = 0;          // of the shard actor
    std::uint32_t incarnation = 0;  // among all entities
  };

  shard_entity(shard_surroundings& world, shard_process& process, parent& shard,
               const identity& self, std::shared_ptr<const casty::detail::shard_token> token)
      : world_(world), process_(process), parent_(shard), self_(self), token_(std::move(token)) {}

  void start() { later(world_.up_to(duration::milliseconds(2)), &shard_entity::recover); }
  void deliver(message_id message) { put({.message = message}); }
  void stop_when_idle() { put({}); }
  void mark(std::function<void()> passed) { put({.passed = std::move(passed)}); }
  void stop_now() {
    if (!std::exchange(has_ended_, true)) {
      for (const mail& each : std::exchange(mailbox_, {})) {
        if (each.message) {
          world_.drop(*each.message);
        }
      }
      parent_.entity_ended(self_.entity, self_.run);
    }
  }
  [[nodiscard]] const identity& self() const noexcept { return self_; }

 private:
  struct mail {
    std::optional<message_id> message = {};  // nothing: a marker, or a request to stop
    std::function<void()> passed = {};       // of a marker
  };

  static constexpr duration backoff_min = duration::milliseconds(100);
  static constexpr duration backoff_max = duration::seconds(30);

  void later(duration delay, void (shard_entity::*step)()) {
    world_.schedule(world_.now() + delay, process_, [self = shared_from_this(), step] {
      if (!self->has_ended_) {
        (self.get()->*step)();
      }
    });
  }
  void put(const mail& received) {
    mailbox_.push_back(received);
    if (!std::exchange(is_busy_, true)) {
      later(duration(), &shard_entity::take_next);
    }
  }

  // The journal admits the owner of the shard. Then the events are read.
  void recover() {
    if (world_.checks.admit(self_.shard, token_->epoch)) {
      later(world_.up_to(duration::milliseconds(2)), &shard_entity::load);
    } else {
      fail();
    }
  }
  void load() {
    events_ = world_.checks.events(self_.entity);
    if (world_.poisoned == self_.entity) {
      fail();
    } else {
      backoff_ = backoff_min;
      take_next();
    }
  }
  void fail() {
    later(std::exchange(backoff_, std::min(backoff_ + backoff_, backoff_max)),
          &shard_entity::recover);
  }

  void take_next() {
    if (mailbox_.empty()) {
      is_busy_ = false;
      return;
    }
    const mail next = mailbox_.front();
    mailbox_.pop_front();
    if (next.message) {
      handled_ = *next.message;
      world_.checks.taken(handled_, self_.incarnation, parent_.has_lease());
      const bool is_slow = world_.random_fraction() < world_.habits.slow;
      later(world_.up_to(is_slow ? duration::seconds(8) : world_.habits.work_max),
            &shard_entity::write);
    } else if (next.passed) {
      next.passed();
      later(duration(), &shard_entity::take_next);
    } else if (mailbox_.empty() && world_.random_fraction() >= world_.habits.refuses) {
      parent_.entity_idle(self_.entity, self_.run);
      stop_now();
    } else {
      parent_.entity_busy(self_.entity, self_.run);
      take_next();
    }
  }
  void write() {
    const bool is_written =
        world_.checks.persist(self_.shard, token_->epoch, self_.incarnation, events_, handled_);
    events_ += is_written ? 1 : 0;
    later(world_.up_to(duration::milliseconds(1)),
          is_written ? &shard_entity::finish : &shard_entity::fail);
  }
  void finish() {
    const std::uint32_t friend_ = self_.entity + world_.habits.shards;  // in the same shard
    parent_.reply(handled_);
    const double next = world_.random_fraction();
    if (next < world_.habits.relays && friend_ < world_.habits.entities) {
      parent_.ask(friend_, token_->kind_of_entities(), [self = shared_from_this()] {
        if (!self->has_ended_) {
          self->take_next();
        }
      });
    } else if (next > 1 - world_.habits.ends) {
      stop_now();
    } else {
      if (next > 0.98 && world_.habits.passivate_after != duration()) {
        parent_.passivate(*this);
      }
      take_next();
    }
  }

  shard_surroundings& world_;
  shard_process& process_;
  parent& parent_;
  identity self_;
  std::shared_ptr<const casty::detail::shard_token> token_;
  std::deque<mail> mailbox_;
  message_id handled_ = 0;
  std::size_t events_ = 0;  // that this incarnation knows
  duration backoff_ = backoff_min;
  bool is_busy_ = true;
  bool has_ended_ = false;
};

}  // namespace support
