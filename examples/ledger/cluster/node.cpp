#include "ledger/cluster/node.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <exception>
#include <memory>
#include <string>
#include <utility>

#include "casty/cluster.hpp"
#include "casty/config/load.hpp"
#include "casty/observe.hpp"

#include "ledger/bytes.hpp"
#include "ledger/cluster/child_process.hpp"
#include "ledger/cluster/failover_probe.hpp"
#include "ledger/cluster/ledger_entities.hpp"
#include "ledger/cluster/sharded_bank.hpp"
#include "ledger/journal/books.hpp"
#include "ledger/journal/place.hpp"
#include "ledger/progress.hpp"
#include "ledger/settle_file.hpp"

namespace ledger {

namespace {

namespace behaviors = casty::behaviors;

using clock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds poll_interval{100};
constexpr std::chrono::minutes progress_timeout{5};

// A singleton without messages: the node on which it runs reads the file. It may start again before
// the earlier one has stopped, so this is a count.
struct FileReader {};

casty::behavior<FileReader> file_reader(std::atomic<int>& readers) {
  return behaviors::with_lifecycle(
      behaviors::receive<FileReader>([](FileReader) { return behaviors::same; }),
      {.pre_start = [&readers] { ++readers; }, .post_stop = [&readers] { --readers; }});
}

struct ShowProgress {};

casty::behavior<ShowProgress> show_progress(const std::atomic<std::uint64_t>& decided) {
  return behaviors::setup<ShowProgress>([&decided](casty::actor_context<ShowProgress>& ctx) {
    ctx.timers().every("show", ShowProgress{}, casty::duration::seconds(1));
    return behaviors::with_state<ShowProgress>(
        std::uint64_t{0}, [&decided](std::uint64_t& shown, ShowProgress) {
          if (const std::uint64_t now = decided; std::exchange(shown, now) != now) {
            say(std::to_string(now) + " transactions decided here");
          }
          return behaviors::same;
        });
  });
}

struct FirstAccountStarted {};
struct NodeEvents : casty::protocol<casty::leader_changed, FirstAccountStarted> {};

casty::behavior<NodeEvents> event_printer() {
  return behaviors::receive<NodeEvents>(
      [](const casty::leader_changed& changed) {
        say(std::string(leader_is) + changed.leader.address);
        return behaviors::same;
      },
      [](FirstAccountStarted) {
        say(node_runs_accounts);
        return behaviors::same;
      });
}

// Printing may block, so the actor has a dedicated thread.
casty::actor_ref<NodeEvents> spawn_event_printer(casty::actor_system& system) {
  auto printer =
      system.spawn(event_printer(), "events", {.dispatcher = casty::dispatcher::blocking});
  system.event_stream().subscribe<casty::leader_changed>(printer);
  return printer;
}

// The constructor waits until `required_quorum` members are up, for a minute by default.
casty::clustered_actor_system start_system(const casty::cluster_options& options,
                                           const signals& stopped) {
  const signals::not_caught waiting(stopped);
  return casty::clustered_actor_system(options);
}

struct reader_changed {};

class ledger_node {
 public:
  ledger_node(const node_options& options, signals& stopped)
      : options_(options),
        stopped_(stopped),
        settings_(casty::cluster_options_of(casty::load_config(options.config))),
        journal_(share_journal(options.run.journal.value_or(journal_place()))),
        system_(start_system(settings_, stopped)),
        observer_(system_),
        printer_(spawn_event_printer(system_)),
        entities_(spawn_entities(system_, parts_of_entities())),
        probe_(system_, entities_.accounts, sample_accounts(options.run.input, stopped),
               runs_accounts_) {
    observer_.add(journal_, "ledger");
    system_.spawn(show_progress(decided_));
    if (!options.run.input.empty()) {
      system_.spawn(behaviors::singleton([this] { return file_reader(readers_); }), "reader");
    }
  }

  [[noreturn]] void run() {
    while (!is_up()) {
      stopped_.pause(poll_interval);
    }
    observer_.set_ready();
    say(node_is_up);
    bool is_settled = false;
    while (true) {
      stopped_.pause(poll_interval);
      if (readers_ > 0 && !is_settled) {
        is_settled = settle();
      }
    }
  }

 private:
  [[nodiscard]] entity_parts parts_of_entities() {
    entity_parts parts{.journal = journal_, .decided = &decided_};
    parts.on_start = [this, printer = printer_] {
      if (!runs_accounts_.exchange(true)) {
        printer.tell(FirstAccountStarted{});
      }
    };
    parts.is_in_database =
        options_.run.journal && options_.run.journal->kind == journal_kind::postgres;
    if (options_.run.journal && options_.run.journal->kind == journal_kind::sqlite) {
      parts.replication = replication_for(settings_);
    }
    return parts;
  }

  [[nodiscard]] bool is_up() const {
    return std::ranges::any_of(system_.members(), [this](const casty::cluster_member& each) {
      return each.address == system_.address() && each.status == casty::member_status::up;
    });
  }

  // Returns false if the node must try again, or if another one has taken over.
  [[nodiscard]] bool settle() {
    say(std::string(node_reads) + options_.run.input);
    try {
      run_options run = options_.run;
      run.in_cluster = true;
      (void)settle_file(run, stopped_,
                        [this](const books_options& asked) { return open_shared_books(asked); });
      say(file_settled);
      return true;
    } catch (const reader_changed&) {
      say("another node reads the file now");
    } catch (const casty::error& failed) {
      say(failed.what());
    } catch (const outdated_progress& failed) {
      say(failed.what());
    }
    return false;
  }

  [[nodiscard]] std::shared_ptr<books> open_shared_books(const books_options& asked) {
    const auto while_waiting = [this, begun = clock::now(), settled = decided_.load()]() mutable {
      stopped_.check();
      if (const std::uint64_t now = decided_; std::exchange(settled, now) != now) {
        begun = clock::now();
      } else if (clock::now() - begun > progress_timeout) {
        throw file_error("no transaction was settled for 5 minutes");
      }
      if (readers_ == 0) {
        throw reader_changed();
      }
    };
    return std::make_shared<books>(
        books_parts{.system = system_,
                    .journal = journal_,
                    .bank = sharded_bank(system_, entities_.accounts, while_waiting),
                    .log = entities_.log,
                    .table = asked.table,
                    .while_waiting = while_waiting,
                    .repeats_asks = true,
                    .shards = entities_.shards});
  }

  const node_options& options_;
  signals& stopped_;
  std::atomic<std::uint64_t> decided_ = 0;
  std::atomic<int> readers_ = 0;
  std::atomic<bool> runs_accounts_ = false;
  casty::cluster_options settings_;
  casty::journal journal_;
  casty::clustered_actor_system system_;
  casty::observer observer_;
  casty::actor_ref<NodeEvents> printer_;
  ledger_entities entities_;
  failover_probe probe_;
};

}  // namespace

void run_node(const node_options& options, signals& stopped) {
  if (options.ends_with_input) {
    terminate_at_end_of_input();
  }
  ledger_node(options, stopped).run();
}

}  // namespace ledger
