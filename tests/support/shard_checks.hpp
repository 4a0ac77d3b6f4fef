/// @file
/// The promises of sharding, checked after each step: every message has one fate, messages of a
/// sender arrive in order, and a journal that is fenced by epoch keeps each acknowledged event.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "support/membership_checks.hpp"

namespace support {

/// A check of sharding has failed. Other exceptions come from membership, the library or the test.
struct broken_promise : std::runtime_error {
  using std::runtime_error::runtime_error;
};

enum class message_fate : std::uint8_t { open, handled, dead_letter, killed };
enum class ask_state : std::uint8_t { none, open, replied, failed };

/// A message to an entity. Each sender numbers its messages.
struct sent_message {
  std::uint32_t entity = 0;
  std::uint64_t sender = 0;
  std::uint64_t number = 0;
  std::size_t home = 0;     // the process of the sender
  std::size_t machine = 0;  // of that process
  std::size_t process = 0;  // that has the message now
  message_fate fate = message_fate::open;
  ask_state ask = ask_state::none;
  std::size_t event = 0;  // its place in the journal, from 1 on; 0: none
};

class shard_checks {
 public:
  using message_id = std::size_t;

  shard_checks(std::uint32_t shards, std::uint32_t entities)
      : shards_(shards), entities_(entities) {}

  [[nodiscard]] message_id sent(const sent_message& message) {
    messages_.push_back(message);
    messages_.back().process = message.home;
    ++open_;
    return messages_.size() - 1;
  }
  [[nodiscard]] const sent_message& operator[](message_id message) const {
    return messages_[message];
  }
  void arrived(message_id message, std::size_t process) { messages_[message].process = process; }
  void dropped(message_id message) { end(message, message_fate::dead_letter); }
  void process_killed(std::size_t process) {
    for (message_id each = 0; each < messages_.size() && open_ != 0; ++each) {
      if (messages_[each].fate == message_fate::open && messages_[each].process == process) {
        end(each, message_fate::killed);
      }
    }
  }

  /// An incarnation of an entity takes a message. All incarnations have increasing numbers.
  void taken(message_id message, std::uint64_t incarnation, bool has_lease) {
    end(message, message_fate::handled);
    const sent_message& taken = messages_[message];
    entity& to = entities_[taken.entity];
    std::uint64_t& last = to.taken[{incarnation, taken.sender}];
    require(last < taken.number, "messages of one sender are reordered or repeated");
    last = taken.number;
    if (has_lease) {
      std::uint64_t& latest = to.latest[taken.sender];
      require(latest < taken.number,
              "a message arrives late at the next incarnation of its entity");
      latest = taken.number;
    }
  }
  /// A shard actor gives a message to an entity.
  void served(std::uint32_t shard, std::uint64_t epoch) {
    require(epoch >= shards_[shard].served, "two members serve a shard");
    shards_[shard].served = epoch;
  }
  /// An epoch belongs to one member. Otherwise the journal cannot refuse a former owner.
  void epoch_used(std::uint32_t shard, std::uint64_t epoch, std::uint64_t member) {
    require(shards_[shard].owners.try_emplace(epoch, member).first->second == member,
            "two members serve a shard in one epoch");
  }

  // The journal, which all members share.

  [[nodiscard]] bool admit(std::uint32_t shard, std::uint64_t epoch) {
    std::uint64_t& newest = shards_[shard].writer;
    newest = std::max(newest, epoch);
    return newest == epoch;
  }
  /// The entities that start again after a move of their shard.
  [[nodiscard]] std::set<std::string>& list(std::uint32_t shard) { return shards_[shard].list; }
  [[nodiscard]] std::size_t events(std::uint32_t entity) const {
    return entities_[entity].events.size();
  }
  [[nodiscard]] bool persist(std::uint32_t shard, std::uint64_t epoch, std::uint64_t incarnation,
                             std::size_t previous, message_id message) {
    entity& writing = entities_[messages_[message].entity];
    if (epoch < shards_[shard].writer || previous != writing.events.size()) {
      count("a journal refuses a former owner", epoch < shards_[shard].writer);
      return false;
    }
    require(incarnation >= writing.writer, "two incarnations of an entity write");
    writing.writer = incarnation;
    const sent_message& written = messages_[message];
    std::uint64_t& last = writing.written[written.sender];
    require(last < written.number, "events are reordered or repeated");
    last = written.number;
    writing.events.push_back(message);
    ++written_;
    messages_[message].event = writing.events.size();
    return true;
  }

  void asked(message_id message) {
    messages_[message].ask = ask_state::open;
    ++open_asks_;
  }
  void ask_ended(message_id message, bool is_reply) {
    sent_message& asked = messages_[message];
    require(asked.ask == ask_state::open, "an ask ends twice");
    asked.ask = is_reply ? ask_state::replied : ask_state::failed;
    --open_asks_;
    failed_asks_ += is_reply ? 0 : 1;
    require(!is_reply ||
                (asked.event != 0 && entities_[asked.entity].events[asked.event - 1] == message),
            "an acknowledged event is lost");
  }

  /// The number of all events.
  [[nodiscard]] std::size_t written() const { return written_; }
  [[nodiscard]] std::size_t open_messages() const { return open_; }
  [[nodiscard]] std::size_t open_asks() const { return open_asks_; }
  [[nodiscard]] std::size_t failed_asks() const { return failed_asks_; }
  [[nodiscard]] std::size_t dead_letters() const { return dead_letters_; }
  [[nodiscard]] std::size_t size() const { return messages_.size(); }

  void count(const char* state, bool is_reached = true) {
    if (is_reached) {
      ++seen_[state];
    }
  }
  [[nodiscard]] const membership_checks::sightings& seen() const { return seen_; }
  static void require(bool is_kept, const char* broken) {
    if (!is_kept) {
      throw broken_promise(broken);
    }
  }

  std::size_t releases = 0;  // of shards, by their owners

 private:
  struct shard {
    std::uint64_t served = 0;  // the newest epoch in which an owner served the shard
    std::uint64_t writer = 0;  // the newest epoch that the journal has admitted
    std::set<std::string> list = {};
    std::map<std::uint64_t, std::uint64_t> owners = {};  // by epoch
  };
  struct entity {
    std::map<std::pair<std::uint64_t, std::uint64_t>, std::uint64_t> taken = {};
    std::map<std::uint64_t, std::uint64_t> latest = {};   // by sender, like the next one
    std::map<std::uint64_t, std::uint64_t> written = {};  //
    std::vector<message_id> events = {};
    std::uint64_t writer = 0;  // the last incarnation that has written
  };

  void end(message_id message, message_fate fate) {
    require(messages_[message].fate == message_fate::open, "a message has two fates");
    messages_[message].fate = fate;
    --open_;
    dead_letters_ += fate == message_fate::dead_letter ? 1 : 0;
  }

  std::vector<shard> shards_;
  std::vector<entity> entities_;
  std::vector<sent_message> messages_;
  std::size_t written_ = 0;
  std::size_t open_ = 0;
  std::size_t open_asks_ = 0;
  std::size_t failed_asks_ = 0;
  std::size_t dead_letters_ = 0;
  membership_checks::sightings seen_;
};

}  // namespace support
