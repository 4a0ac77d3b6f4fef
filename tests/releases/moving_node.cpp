// A node of the service of moving_service.py. It also compiles with the last release.
//
//   moving_node CASTY_TOML JOURNAL NUM_SHARDS [pinned=HOST:PORT]... [data=NAME]... [concurrent]
//
// JOURNAL is a connection string, or a SQLite file that is pinned or replicated. The data with the
// name `memory` has no journal. The node prints one line for each line on its standard input.
//
//   deposit ID NOTE   deposits 1 cent exactly once; prints the balance
//   try ID, NAME try  reads an account or a counter, and waits for only a second
//   notes ID          prints the notes of an account
//   history           prints the name, number and checksum of each stored event of the accounts
//   remember ID       starts a remembered entity
//   started           prints the remembered entities that have started in this process
//   tell ID NOTE      deposits 1 cent, and does not wait
//   terminate         terminates the node, but not its process
//   copy PATH         backs up the SQLite journal
//   local ID          deposits 1 cent in an account that is not sharded
//   NAME VERB [NOTE]  uses distributed data: see data_commands.hpp, and `use_data`
#include <cstdint>
#include <exception>
#include <functional>
#include <iostream>
#include <map>
#include <mutex>
#include <optional>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "bank.hpp"
#include "casty/cluster.hpp"
#include "casty/config/load.hpp"
#include "casty/persistence/postgres_journal.hpp"
#include "casty/persistence/sqlite_journal.hpp"
#include "data_commands.hpp"

namespace {

namespace behaviors = casty::behaviors;

constexpr casty::duration timeout = casty::duration::seconds(100);
constexpr casty::duration short_timeout = casty::duration::seconds(1);

struct Read {
  casty::journal journal;
  std::uint64_t previous;
  casty::reply_to<casty::event_stream_page> reply_to;
};

std::vector<std::string> values_of(const std::vector<std::string>& words, const std::string& key) {
  std::vector<std::string> values;
  for (const std::string& each : words) {
    if (each.starts_with(key)) {
      values.push_back(each.substr(key.size()));
    }
  }
  return values;
}

std::uint32_t num_shards_of(const std::vector<std::string>& words) {
  return static_cast<std::uint32_t>(std::stoul(words.at(2)));
}

casty::sharding_options options_of(const std::vector<std::string>& words) {
  casty::sharding_options options{.num_shards = num_shards_of(words),
                                  .pinned_to = values_of(words, "pinned=")};
#ifdef CASTY_HAS_POSTGRES
  if (words.back() == "concurrent") {
    options.journal = casty::postgres_journal(words[1], {.concurrent_appends = true});
    return options;
  }
#endif
  options.journal = bank::open_journal(words[1]);
  if (options.pinned_to.empty() && !words[1].starts_with("host=")) {
    options.replication = {.replicas = 2};
  }
  return options;
}

class program {
 public:
  explicit program(const std::vector<std::string>& words)
      : options_(options_of(words)),
        num_shards_(num_shards_of(words)),
        is_replicated_(options_.pinned_to.empty() && !words[1].starts_with("host=")),
        node_(casty::load_config(words[0])),
        accounts_(spawn_type("accounts", false)),
        remembered_(spawn_type("remembered", true)),
        reader_(node_.spawn(behaviors::receive<Read>([](const Read& m) {
          m.journal->read(m.previous, 1000, m.reply_to);
          return behaviors::same;
        }))) {
    for (const std::string& name : values_of(words, "data=")) {
      data_.emplace(
          name, node_.distributed({.name = name,
                                   .journal = name == "memory" ? std::nullopt : options_.journal,
                                   .num_shards = num_shards_}));
      commands_.emplace(name, data_.at(name));
    }
    node_.started();
  }

  std::string run(const std::string& line) {
    std::string command;
    std::string id;
    std::string note;
    std::istringstream(line) >> command >> id >> note;
    if (command == "deposit") {
      return std::to_string(
          node_.ask<bank::Deposit>(accounts_[id].exactly_once(timeout), 1, note).get());
    }
    if (command == "notes" || command == "remember") {
      return notes_of(command == "notes" ? accounts_[id] : remembered_[id]);
    }
    if (command == "tell") {
      accounts_[id].tell(bank::Deposit{1, note, casty::ignored});
      return "done";
    }
    if (command == "try") {
      return std::to_string(
          node_.ask<bank::GetStatement>(accounts_[id]).within(short_timeout).get().cents);
    }
    if (command == "started") {
      const std::lock_guard lock(mutex_);
      return started_;
    }
    if (command == "copy") {
      casty::back_up_sqlite_journal(options_.journal.value(), id);
      return "done";
    }
    if (command == "local") {
      const auto account = node_.spawn(bank::account(id, options_.journal.value()));
      return std::to_string(node_.ask<bank::Deposit>(account, 1, note).get());
    }
    if (command == "terminate") {
      return node_.terminate() ? "done" : "late";
    }
    return command == "history" ? history() : use_data(command, id, note);
  }

 private:
  casty::sharded_ref<bank::Account> spawn_type(const std::string& type, bool is_remembered) {
    casty::sharding_options options = options_;
    options.remember_in = is_remembered ? options.journal : std::nullopt;
    options.name_prefix = type + '/';
    const auto make_entity = [this, type, is_remembered](const std::string& id) {
      const std::lock_guard lock(mutex_);
      started_ += is_remembered ? id + ' ' : "";
      return bank::account(type + '/' + id, options_.journal.value());
    };
    return node_.spawn(behaviors::sharded(make_entity, std::move(options)), type);
  }

  std::string notes_of(const casty::entity_ref<bank::Account>& account) {
    const bank::Statement statement = node_.ask<bank::GetStatement>(account).within(timeout).get();
    std::string line;
    for (const std::string& each : statement.notes) {
      line += each + ' ';
    }
    return line;
  }

  std::string history() {
    std::string line;
    for (std::uint32_t shard = 0; shard < (is_replicated_ ? num_shards_ : 1); ++shard) {
      line += events_in(is_replicated_ ? accounts_.events_of(shard) : options_.journal.value());
    }
    return line;
  }

  std::string events_in(const casty::journal& journal) {
    std::ostringstream line;
    for (std::uint64_t previous = 0;;) {
      const auto page = node_.ask<Read>(reader_, journal, previous).within(timeout).get();
      if (page.status.failed()) {
        throw casty::error(page.status.failure, page.status.detail);
      }
      if (page.events.empty()) {
        return line.str();
      }
      for (const casty::positioned_event& each : page.events) {
        previous = each.position;
        std::string content(each.event.type.label().name);
        for (const std::byte byte : each.event.bytes) {
          content += static_cast<char>(byte);
        }
        if (each.entity.starts_with("accounts/")) {
          line << each.entity << ':' << each.sequence << ':' << std::hash<std::string>()(content)
               << ' ';
        }
      }
    }
  }

  // `enqueue` refills the queue. `jobs` leaves a failed job, a delayed job and a lifetime.
  std::string use_data(const std::string& name, const std::string& verb, const std::string& note) {
    const casty::distributed_data& data = data_.at(name);
    if (verb == "try") {
      return std::to_string(data.counter("counter", {.timeout = short_timeout}).get().get());
    }
    if (verb == "enqueue") {
      data.queue<std::string>("queue", {.timeout = timeout}).enqueue(note).get();
      return "done";
    }
    if (verb == "jobs") {
      constexpr casty::duration day = casty::duration::seconds(86'400);
      const auto jobs = data.queue<std::string>("jobs", {.timeout = timeout, .attempts_max = 1});
      jobs.enqueue("failed").get();
      jobs.reserve().get().value().nack().get();
      jobs.enqueue("delayed", {.delay = day}).get();
      data.counter("today", {.timeout = timeout}).increment(7, day).get();
      return "done";
    }
    return commands_.at(name).run(verb, note);
  }

  std::mutex mutex_;
  std::string started_;
  casty::sharding_options options_;
  std::uint32_t num_shards_;
  bool is_replicated_;
  casty::clustered_actor_system node_;
  casty::sharded_ref<bank::Account> accounts_;
  casty::sharded_ref<bank::Account> remembered_;
  casty::actor_ref<Read> reader_;
  std::map<std::string, casty::distributed_data> data_;
  std::map<std::string, bank::data_commands> commands_;
};

}  // namespace

int main(int count, char** words) {
  try {
    program service({words + 1, words + count});
    for (std::string line; std::getline(std::cin, line);) {
      try {
        std::cout << service.run(line) << '\n' << std::flush;
      } catch (const casty::error& failed) {
        std::cout << "failed: " << failed.what() << '\n' << std::flush;
      }
    }
  } catch (const std::exception& failed) {
    std::cerr << failed.what() << '\n';
    return 1;
  }
}
