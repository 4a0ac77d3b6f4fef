/// @file
/// The callers of each structure of distributed data.
#pragma once

#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "casty/wire/hash_tables.hpp"
#include "support/data_caller.hpp"

namespace support::data {

inline duration lifetime_of(const call& made) {
  return made.time == duration() ? duration::max() : made.time;
}

class counter_caller final : public caller {
 public:
  using caller::caller;
  void audit() override { call_and_wait({verb::get}); }

 private:
  call draw() override {
    using enum verb;
    return {.function = once_in(2) ? get : one_of({increment, increment, increment, expire, erase}),
            .argument = one_of({1, 10, -3}),
            .time = once_in(3) ? duration() : some_time()};
  }
  void perform(call& made) override {
    const casty::distributed_counter counter = data().counter(name(), options());
    if (made.function == verb::get) {
      record(made, counter.get());
    } else if (made.function == verb::increment) {
      record(made, made.argument < 0 ? counter.decrement(-made.argument, lifetime_of(made))
                                     : counter.increment(made.argument, lifetime_of(made)));
    } else {
      record(made,
             made.function == verb::erase ? counter.destroy() : counter.expire(lifetime_of(made)));
    }
  }
};

/// Uses one key. Equal values are hash tables in different orders.
class map_caller final : public caller {
 public:
  using caller::caller;
  void audit() override { call_and_wait({verb::get}); }

 private:
  using table = std::unordered_map<int, std::int64_t>;

  [[nodiscard]] table table_of(std::int64_t value) const {
    return once_in(2) ? table{{0, value}, {1, 0}} : table{{1, 0}, {0, value}};
  }
  call draw() override {
    using enum verb;
    return {.function =
                once_in(2) ? get : one_of({put, compare_and_set, compare_and_set, expire, erase}),
            .argument = last_read_,
            .time = once_in(3) ? duration() : some_time()};
  }
  void perform(call& made) override {
    const auto map = data().map<int, table>(name(), options());
    const duration lifetime = lifetime_of(made);
    if (made.function == verb::get) {
      record(made, map.get(0), [this](const std::optional<table>& value) {
        return last_read_ = value ? value->at(0) : 0;
      });
    } else if (made.function == verb::compare_and_set) {
      const auto expected =
          made.argument == 0 ? std::nullopt : std::optional(table_of(made.argument));
      record(made, map.compare_and_set(0, expected, table_of(made.id), lifetime));
    } else if (made.function == verb::put) {
      const table value = table_of(made.id);
      record(made, map.put(0, value, lifetime));
    } else {
      record(made, made.function == verb::erase ? map.erase(0) : map.expire(0, lifetime));
    }
  }
  void probe() override { await_probe(data().map<int, table>(name()).contains(0)); }

  std::int64_t last_read_ = 0;
};

/// Uses one element, in one shard. So `size` and `destroy` are linearizable, too.
class set_caller final : public caller {
 public:
  using caller::caller;
  void audit() override { call_and_wait({verb::contains}); }

 private:
  call draw() override {
    using enum verb;
    return {.function = one_of({contains, contains, contains, size, put, put, expire, erase}),
            .time = once_in(3) ? duration() : some_time()};
  }
  void perform(call& made) override {
    casty::structure_options chosen = options();
    chosen.shards = 1;
    const auto set = data().set<int>(name(), chosen);
    if (made.function == verb::size) {
      record(made, set.size());
    } else if (made.function == verb::erase) {
      record(made, once_in(4) ? set.destroy() : set.remove(0));
    } else {
      record(made, made.function == verb::contains ? set.contains(0)
                   : made.function == verb::put    ? set.add(0, lifetime_of(made))
                                                   : set.expire(0, lifetime_of(made)));
    }
  }
  void probe() override { await_probe(data().set<int>(name(), {.shards = 1}).contains(0)); }
};

class permit_caller final : public caller {
 public:
  using caller::caller;
  void audit() override {
    std::vector<std::optional<casty::held_lock>> permits;
    while (permits.size() <= limits().count && call_and_wait({verb::hold}) != 0) {
      permits.push_back(std::exchange(held_, std::nullopt));
    }
  }

 private:
  call draw() override {
    return {.function = verb::hold, .wait = once_in(4) ? duration() : some_wait()};
  }
  void perform(call& made) override {
    const casty::distributed_semaphore handle =
        limits().count == 1 ? data().lock(name(), options())
                            : data().semaphore(name(), limits().count, options());
    const auto keep = [this](auto& granted) {
      held_ = std::move(granted);
      return static_cast<std::int64_t>(held_ ? held_->token() : 0);
    };
    if (made.function == verb::release && held_) {
      record(made, held_->release());
    } else if (made.wait == duration() && once_in(2)) {
      record(made, handle.try_hold(), keep);
    } else {
      record(made, handle.hold(made.wait), keep);
    }
  }
  void drop_grant() override { held_.reset(); }
  [[nodiscard]] bool is_held() const override { return held_ && held_->is_held(); }

  std::optional<casty::held_lock> held_;
};

class barrier_caller final : public caller {
 public:
  using caller::caller;
  void audit() override {
    call_and_wait({verb::arrive});
    call_and_wait({verb::size});  // only for the model: no party is left
  }

 private:
  call draw() override { return {.function = verb::arrive, .wait = some_wait()}; }
  void perform(call& made) override {
    if (made.function == verb::size) {
      complete(made, 0);
      return;
    }
    casty::structure_options chosen = options();
    chosen.party = std::to_string(made.id);
    record(made, data().barrier(name(), chosen).arrive(limits().count, made.wait),
           [](casty::barrier_passed /*passed*/) { return 1; });
  }
};

struct PlainJob {
  std::int64_t id = 0;
};
struct CheckedJob {
  std::int64_t id = 0;

  template <class Archive>
  void save(Archive& archive) const {
    archive(id);
  }
  template <class Archive>
  void load(Archive& archive) {
    archive(id);
    if (is_poison(id)) {
      throw std::runtime_error("poison");
    }
  }
};

/// Without a capacity, it uses only the operations of release 0.3 before the audit.
template <class Job>
class queue_caller final : public caller {
 public:
  using caller::caller;
  void audit() override {
    while (call_and_wait({verb::fail_first}) != 0) {
    }
    for (auto left = call_and_wait({.function = verb::size, .is_for_failed = true}); left > 0;
         --left) {
      call_and_wait({.function = verb::peek, .is_for_failed = true});
      call_and_wait({.function = verb::fail_first, .is_for_failed = true});
    }
    call_and_wait({verb::destroy});
  }

 private:
  [[nodiscard]] bool has_options() const { return limits().count != 0; }
  [[nodiscard]] duration some_delay() const {
    return has_options() && once_in(4) ? some_time() : duration();
  }

  call draw() override {
    using enum verb;
    if (once_in(100)) {
      return {destroy};
    }
    if (has_options() && once_in(6)) {
      const verb function = one_of({size, peek, destroy, retry_failed, fail_first});
      return {.function = function,
              .argument = 2,
              .is_for_failed = function <= size || function == destroy};
    }
    call next{one_of({enqueue, enqueue, enqueue, reserve, reserve, reserve, dequeue,
                      has_options() ? enqueue : dequeue, size, peek})};
    if ((next.is_claim() || (next.function == enqueue && has_options())) && !once_in(3)) {
      next.wait = some_wait();
    }
    next.time = next.function == enqueue ? some_delay() : duration();
    return next;
  }
  call draw_for_grant() override {
    using enum verb;
    return {.function = has_options()
                            ? one_of({ack, ack, nack, nack, nack, extend, extend, verb::fail})
                            : one_of({ack, ack, nack}),
            .time = some_delay()};
  }

  void perform(call& made) override {
    if (made.function >= verb::ack && held_) {
      record(made, made.function == verb::ack    ? held_->ack()
                   : made.function == verb::nack ? held_->nack(made.time)
                   : made.function == verb::fail ? held_->fail()
                                                 : held_->extend());
      return;
    }
    casty::structure_options chosen = options();
    chosen.capacity = limits().count;
    chosen.reserve_for = limits().reserve_for;
    chosen.attempts_max = limits().attempts_max;
    const auto queue = data().template queue<Job>(name(), chosen);
    perform_on(made.is_for_failed ? queue.failed() : queue, made);
  }
  void perform_on(const casty::distributed_queue<Job>& queue, call& made) {
    switch (made.function) {
      case verb::enqueue:
        return record(made, queue.enqueue(Job{made.id}, {.delay = made.time, .wait = made.wait}));
      case verb::reserve:
        return record(made, queue.reserve(made.wait), [this, &made](auto& reserved) {
          held_ = std::move(reserved);
          made.attempt = held_ ? held_->attempt() : 0;
          return held_ ? held_->value().id : 0;
        });
      case verb::dequeue:
      case verb::peek:
        return record(made, made.function == verb::peek ? queue.peek() : queue.dequeue(made.wait),
                      [](const std::optional<Job>& job) { return job ? job->id : 0; });
      case verb::size:
        return record(made, queue.size());
      case verb::retry_failed:
        return record(made, queue.retry_failed(static_cast<std::uint32_t>(made.argument)));
      default:
        return record(made, made.function == verb::destroy ? queue.destroy() : queue.fail_first());
    }
  }
  void drop_grant() override { held_.reset(); }

  std::optional<casty::reservation<Job>> held_;
};

}  // namespace support::data
