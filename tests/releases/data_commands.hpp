/// @file
/// The commands of mixed_node.cpp for distributed data.
/// Stored data contains the names and types of these structures, so they never change.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "bank.hpp"
#include "casty/ddata.hpp"

namespace bank {

/// One structure of each kind.
class data_commands {
 public:
  explicit data_commands(const casty::distributed_data& data)
      : data_(data),
        counter_(data.counter("counter", {.timeout = timeout})),
        map_(data.map<std::string, Deposited>("map", {.timeout = timeout})),
        set_(data.set<std::string>("set", {.timeout = timeout})),
        queue_(data.queue<std::string>("queue", {.timeout = timeout})),
        lock_(data.lock("lock", {.timeout = timeout})),
        semaphore_(data.semaphore("semaphore", 2, {.timeout = timeout})) {}

  /// Each verb is the name of a function below.
  std::string run(const std::string& verb, const std::string& note) {
    return verb == "add"          ? add(note)
           : verb == "find"       ? find(note)
           : verb == "sizes"      ? sizes()
           : verb == "peek"       ? peek()
           : verb == "drain"      ? drain()
           : verb == "churn"      ? churn()
           : verb == "occupy"     ? occupy()
           : verb == "coordinate" ? coordinate()
           : verb == "checkpoint" ? checkpoint()
           : verb == "race"       ? race()
                                  : "unknown_verb";
  }

 private:
  static constexpr casty::duration timeout = casty::duration::seconds(100);
  static constexpr int races = 12;  // enough names for each node to own some

  /// Counts a note, and adds it to each collection. Returns its number, and a fencing token.
  std::string add(const std::string& note) {
    const std::int64_t number = counter_.increment().get();
    map_.put(note, {number, note}).get();
    set_.add(note).get();
    queue_.enqueue(note).get();
    return std::to_string(number) + ' ' + std::to_string(lock_.hold(timeout).get().token());
  }

  /// The number of a note that is in the map and in the set.
  std::string find(const std::string& note) {
    const std::optional<Deposited> value = map_.get(note).get();
    return value && value->note == note && set_.contains(note).get() ? std::to_string(value->cents)
                                                                     : "missing";
  }

  std::string sizes() {
    return std::to_string(counter_.get().get()) + ' ' + std::to_string(map_.size().get()) + ' ' +
           std::to_string(set_.size().get());
  }

  std::string peek() { return queue_.peek().get().value_or(""); }

  std::string drain() {
    std::string notes;
    while (const std::optional<std::string> note = queue_.dequeue().get()) {
      notes += *note + ' ';
    }
    return notes;
  }

  /// Uses the other kinds of changes on empty structures, and leaves them empty.
  std::string churn() {
    counter_.increment(7).get();
    counter_.destroy().get();
    // After so many records, a replicated file has moved the stream to its chunks and runs.
    for (int round = 0; round < 200; ++round) {
      counter_.increment(3).get();
      counter_.decrement(3).get();
    }
    map_.compare_and_set("gone", std::nullopt, Deposited{1, "gone"}).get();
    map_.erase("gone").get();
    set_.add("gone").get();
    set_.remove("gone").get();
    queue_.enqueue("acknowledged").get();
    queue_.enqueue("dequeued").get();
    queue_.reserve().get().value().nack().get();
    queue_.reserve().get().value().ack().get();
    queue_.dequeue().get();
    return "done";
  }

  /// Leaves grants, a waiter, a reservation and a party open until the process ends.
  std::string occupy() {
    grants_.push_back(lock_.hold(timeout).get());
    grants_.push_back(semaphore_.hold(timeout).get());
    grants_.push_back(semaphore_.hold(timeout).get());
    waiter_.emplace(lock_.hold());
    arrival_.emplace(data_.barrier("barrier", {.party = "early"}).arrive(2));
    reserved_ = queue_.reserve().get();
    return "done";
  }

  /// Takes all permits, and passes the barrier with another number of parties than `occupy`.
  std::string coordinate() {
    const casty::held_lock first = semaphore_.hold(timeout).get();
    const casty::held_lock second = semaphore_.hold(timeout).get();
    data_.barrier("barrier").arrive(1, timeout).get();
    return semaphore_.try_hold().get() ? "too_many_permits" : "done";
  }

  /// A shard writes a checkpoint when its events are much larger than its state.
  std::string checkpoint() {
    map_.put("filler", {0, std::string(400'000, 'x')}).get();
    map_.erase("filler").get();
    return "done";
  }

  /// Lets waits expire just as their grants arrive. Leaves the queues empty, and the locks free.
  std::string race() {
    for (int round = 0; round < 3 * races; ++round) {
      const std::string name = "race-" + std::to_string(round % races);
      const auto wait = casty::duration::milliseconds(1 + (round / races));
      const auto queue = data_.queue<int>(name, {.timeout = timeout});
      auto taking = queue.dequeue(wait);
      queue.enqueue(round).get();
      const std::optional<int> taken = taking.get();
      if ((taken ? taken : queue.dequeue(timeout).get()) != round) {
        return "wrong_element";
      }
      const auto holder = data_.lock(name, {.timeout = timeout});
      const auto waiter = data_.lock(name, {.timeout = timeout});
      holder.acquire(timeout).get();
      auto acquiring = waiter.acquire(wait);
      holder.release().get();
      const bool is_granted = acquiring.wait().has_value();
      if (holder.try_acquire().get() == is_granted ||
          !(is_granted ? waiter : holder).release().get()) {
        return "wrong_holder";
      }
    }
    return raced();
  }

  std::string raced() {
    for (int each = 0; each < races; ++each) {
      const std::string name = "race-" + std::to_string(each);
      if (data_.queue<int>(name, {.timeout = timeout}).destroy().get() ||
          !data_.lock(name, {.timeout = timeout}).try_hold().get().value().release().get()) {
        return "left_in_" + name;
      }
    }
    return "done";
  }

  casty::distributed_data data_;
  casty::distributed_counter counter_;
  casty::distributed_map<std::string, Deposited> map_;
  casty::distributed_set<std::string> set_;
  casty::distributed_queue<std::string> queue_;
  casty::distributed_lock lock_;
  casty::distributed_semaphore semaphore_;

  std::vector<casty::held_lock> grants_;
  std::optional<casty::future<casty::held_lock>> waiter_;
  std::optional<casty::future<casty::barrier_passed>> arrival_;
  std::optional<casty::reservation<std::string>> reserved_;
};

}  // namespace bank
