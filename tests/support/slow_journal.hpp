/// @file
/// A journal that all nodes of a simulated cluster share, like a database behind a slow network.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/persistence/journal.hpp"
#include "casty/simulation.hpp"
#include "testkit/blocking_journal.hpp"

namespace support {

enum class journal_bug : std::uint8_t {
  none,
  fence_after_reading,  ///< an owner is admitted with its first event, after it has read the others
  records_expire,       ///< the records of requests are dropped after 10 s
};

/// Takes the place of an expired record.
struct Expired {};

/// The server of the journal. It checks that only the newest incarnation of an entity writes.
class journal_server {
 public:
  struct stored_event {
    casty::stored_value event;
    std::uint64_t epoch;
    casty::duration time;
    bool is_confirmed = false;  // its writer has received the reply
  };
  /// An incarnation of an entity.
  struct client {
    unsigned incarnation;
    std::uint64_t epoch = 0;
  };

  void at(casty::duration time, std::function<void()> act) { due_.emplace(time, std::move(act)); }
  /// Call it after each step of the simulation.
  void run_until(casty::duration time) {
    now = time;
    while (!due_.empty() && due_.begin()->first <= now) {
      const auto first = due_.extract(due_.begin());
      first.mapped()();
    }
  }

  [[nodiscard]] casty::journal_status admit(client& asker, const casty::journal_writer& writer) {
    asker.epoch = writer.epoch;
    return bug == journal_bug::fence_after_reading ? casty::journal_status()
                                                   : journal.admit(writer);
  }

  [[nodiscard]] casty::journal_status persist(const client& asker,
                                              const casty::journal_writer& writer,
                                              const std::string& entity, std::uint64_t previous,
                                              const std::vector<casty::stored_value>& added) {
    if (bug == journal_bug::fence_after_reading) {
      (void)journal.admit(writer);
    }
    const casty::journal_status status = journal.persist_as(writer, entity, previous, added);
    std::vector<stored_event>& stored = events[entity];
    if (status.failed()) {
      late_events += stored.size() == previous ? 1 : 0;
      return status;
    }
    const client& reader = readers_.at(entity);
    if (reader.incarnation != asker.incarnation && reader.epoch >= writer.epoch) {
      broken_promise = "no event of a former owner is stored after the next one has read";
    }
    if (stored.size() != previous || (previous != 0 && stored.back().epoch > writer.epoch)) {
      broken_promise = "the events of an entity have no gaps, and their epochs never decrease";
    }
    for (const casty::stored_value& each : added) {
      stored.push_back({each, writer.epoch, now});
    }
    return status;
  }

  [[nodiscard]] casty::event_page load(const client& asker, const std::string& entity,
                                       std::uint64_t previous, std::size_t most) {
    client& reader = readers_.try_emplace(entity, asker).first->second;
    if (reader.epoch <= asker.epoch) {
      reader = asker;
    }
    casty::event_page page = journal.load(entity, previous, most);
    for (std::size_t at = 0; at < page.events.size() && bug == journal_bug::records_expire; ++at) {
      if (page.events[at].type.label().name == "casty.request" &&
          now - events.at(entity)[page.first + at - 1].time > casty::duration::seconds(10)) {
        page.events[at] = casty::stored_value::of(Expired{});
      }
    }
    return page;
  }

  casty::testkit::blocking_journal journal{casty::in_memory_journal()};
  journal_bug bug = journal_bug::none;
  bool has_delays = true;
  std::map<std::string, std::vector<stored_event>> events;  // by entity, also the deleted ones
  std::string broken_promise;
  unsigned late_events = 0;  // refused, although they would have been the next ones
  unsigned incarnations = 0;
  casty::duration now;

 private:
  std::multimap<casty::duration, std::function<void()>> due_;
  std::map<std::string, client> readers_;  // the newest one of each entity
};

/// The connection of a process to the server. Requests and replies keep their order. The object
/// must exist until the end of the run, because requests of an ended process still arrive.
class journal_connection {
 public:
  journal_connection(journal_server& server, casty::simulation::node& node)
      : server(server), node(node), process_(node.starts()) {}

  /// Calls `act` on the server, and then `reply` with its result, if the process still runs.
  template <class Act, class Reply>
  void call(Act act, Reply reply) {
    server.at(arrival(last_request_), [this, act = std::move(act), reply = std::move(reply)] {
      server.at(arrival(last_reply_), [this, reply, result = act()] {
        if (node.is_up() && node.starts() == process_) {
          reply(result);
          node.wake();
        }
      });
    });
  }

  journal_server& server;
  casty::simulation::node& node;

 private:
  // When something arrives that is sent now. A long delay also affects what follows.
  [[nodiscard]] casty::duration arrival(casty::duration& last) const {
    const std::uint64_t longest_ms = node.random() % 60 == 0 ? 6'000 : 30;
    const std::uint64_t delay_ms = server.has_delays ? node.random() % longest_ms : 0;
    last = std::max(
        last, server.now + casty::duration::milliseconds(static_cast<std::int64_t>(delay_ms)));
    return last;
  }

  unsigned process_;
  casty::duration last_request_;
  casty::duration last_reply_;
};

/// The journal of one incarnation of an entity.
class slow_journal final : public casty::event_journal {
 public:
  explicit slow_journal(journal_connection& connection)
      : connection_(connection),
        self_(std::make_shared<journal_server::client>(
            journal_server::client{++connection.server.incarnations})) {}

  void admit(const casty::journal_writer& writer,
             casty::reply_to<casty::journal_status> done) override {
    ask(std::move(done), [=, self = self_](journal_server& to) { return to.admit(*self, writer); });
  }
  void persist_as(const casty::journal_writer& writer, std::string_view entity,
                  std::uint64_t previous, std::vector<casty::stored_value> events,
                  casty::reply_to<casty::journal_status> done) override {
    connection_.call(
        [=, self = self_, &to = connection_.server, name = std::string(entity)] {
          return to.persist(*self, writer, name, previous, events);
        },
        [=, &to = connection_.server, name = std::string(entity),
         count = events.size()](const casty::journal_status& status) {
          for (std::size_t each = 0; each < count && !status.failed(); ++each) {
            to.events[name][previous + each].is_confirmed = true;
          }
          done.tell(status);
        });
  }
  void persist(std::string_view entity, std::uint64_t previous,
               std::vector<casty::stored_value> events,
               casty::reply_to<casty::journal_status> done) override {
    // Entities call `persist_as`, so these events are claims.
    ask(std::move(done), [=, name = std::string(entity)](journal_server& to) {
      return to.journal.persist(name, previous, events);
    });
  }
  void load(std::string_view entity, std::uint64_t previous, std::size_t most,
            casty::reply_to<casty::event_page> done) override {
    ask(std::move(done), [=, self = self_, name = std::string(entity)](journal_server& to) {
      return to.load(*self, name, previous, most);
    });
  }
  void save_snapshot(std::string_view entity, casty::stored_snapshot snapshot, std::uint32_t keep,
                     casty::reply_to<casty::journal_status> done) override {
    ask(std::move(done), [=, name = std::string(entity)](journal_server& to) {
      return to.journal.save(name, snapshot, keep);
    });
  }
  void load_snapshot(std::string_view entity,
                     casty::reply_to<casty::snapshot_result> done) override {
    ask(std::move(done),
        [name = std::string(entity)](journal_server& to) { return to.journal.snapshot(name); });
  }
  void delete_to(std::string_view entity, std::uint64_t sequence,
                 casty::reply_to<casty::journal_status> done) override {
    ask(std::move(done), [=, name = std::string(entity)](journal_server& to) {
      return to.journal.delete_to(name, sequence);
    });
  }
  void entities(std::string_view previous, std::size_t most,
                casty::reply_to<casty::entity_page> done) override {
    ask(std::move(done), [=, name = std::string(previous)](journal_server& to) {
      return to.journal.entities(name, most);
    });
  }
  void read(std::uint64_t previous, std::size_t most,
            casty::reply_to<casty::event_stream_page> done) override {
    ask(std::move(done), [=](journal_server& to) { return to.journal.read(previous, most); });
  }

 private:
  template <class Answer, class Act>
  void ask(casty::reply_to<Answer> done, Act act) {
    connection_.call([act = std::move(act), &to = connection_.server] { return act(to); },
                     [done = std::move(done)](const Answer& answer) { done.tell(answer); });
  }

  journal_connection& connection_;
  std::shared_ptr<journal_server::client> self_;  // requests arrive after the end of the entity
};

}  // namespace support
