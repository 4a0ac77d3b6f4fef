// A node for interrupted_erasure.py, with one hosted type. It also compiles with the last
// release. It prints one line for each line on its standard input.
//
// Stored data contains its names and types, so they never change.
//
//   erasing_node CASTY_TOML JOURNAL NUM_SHARDS [versioned]
//
//   write ID TEXT N   stores N events with the text, and prints the earlier count and text
//   erase ID          begins an erasure
//   oldest ID         prints its oldest sequence number among the first events of the shard, or 0
//   applied           prints the number of events that this process has applied
//   project           starts a new projection
//   projected         prints the texts that it has got, and "erased" for an erasure
#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <exception>
#include <iostream>
#include <mutex>
#include <set>
#include <sstream>
#include <string>

#include "casty/cluster.hpp"
#include "casty/config/load.hpp"
#include "casty/persistence.hpp"
#include "casty/persistence/sqlite_journal.hpp"
#include "casty/sharding/projection.hpp"

namespace erasing {

using namespace std::chrono_literals;

struct Write {
  std::string text;
  std::uint64_t times;
  casty::reply_to<std::string> reply_to;
};
struct Forget {};
struct Diary : casty::protocol<Write, Forget> {};
struct Written {
  std::string text;
};
struct DiaryEvents : casty::protocol<Written, casty::entity_erased> {};
struct Pages {
  std::uint64_t count = 0;
  std::string last;
};
struct Read {
  casty::reply_to<casty::event_stream_page> reply_to;
};

constexpr casty::entity_type<Diary> diaries("diaries");

class service {
 public:
  service(const std::string& config, const casty::entity_options& options)
      : node_(casty::load_config(config)), all_(node_.host(diaries, diary(), options)) {
    node_.started();
  }

  std::string run(const std::string& line) {
    std::string command;
    std::string id;
    std::string text;
    std::uint64_t times = 0;
    std::istringstream(line) >> command >> id >> text >> times;
    if (command == "write") {
      return node_.ask<Write>(all_[id].exactly_once(100s), text, times).get();
    }
    if (command == "erase") {
      all_[id].tell(Forget{});
      return "begun";
    }
    if (command == "oldest") {
      return std::to_string(oldest_of("diaries/" + id));
    }
    if (command == "applied") {
      return std::to_string(applied_);
    }
    if (command == "project") {
      project();
    }
    const std::lock_guard lock(mutex_);
    for (const std::string& each : projected_) {
      text += each + ' ';
    }
    return text;
  }

 private:
  casty::entity_behavior<Diary> diary() {
    const auto apply = [this](const Pages& pages, const Written& event) {
      ++applied_;
      return Pages{pages.count + 1, event.text};
    };
    const auto write = [](casty::entity_context<Diary, Written>& ctx, const Pages& pages,
                          const Write& m) {
      for (std::uint64_t each = 0; each < m.times; ++each) {
        ctx.persist(Written{m.text});
      }
      return std::to_string(pages.count) + ' ' + pages.last;
    };
    const auto forget = [](casty::entity_context<Diary, Written>& ctx, Forget /*m*/) {
      ctx.erase();
    };
    return casty::behaviors::entity(Pages{}, casty::on_event<Written>(apply),
                                    casty::on_command<Diary>(write, forget));
  }

  std::uint64_t oldest_of(const std::string& entity) {
    const auto reader = node_.spawn(casty::behaviors::receive<Read>([this](const Read& m) {
      all_.events_of(0)->read(0, 20, m.reply_to);
      return casty::behaviors::stopped;
    }));
    const casty::event_stream_page page = node_.ask<Read>(reader).within(100s).get();
    const auto found = std::ranges::find(page.events, entity, &casty::positioned_event::entity);
    return found == page.events.end() ? 0 : found->sequence;
  }

  void project() {
    const auto note = [this](const std::string& text) {
      const std::lock_guard lock(mutex_);
      projected_.insert(text);
    };
    all_.project("texts", [note](std::uint32_t /*part*/) {
      return casty::shard_projection{
          .on_event = casty::on_positioned_event<DiaryEvents>(
              [note](const Written& event) { note(event.text); },
              [note](casty::entity_erased /*event*/) { note("erased"); })};
    });
  }

  std::atomic<std::uint64_t> applied_ = 0;
  std::mutex mutex_;
  std::set<std::string> projected_;
  casty::clustered_actor_system node_;
  casty::sharded_ref<Diary> all_;
};

}  // namespace erasing

int main(int count, char** words) try {
  if (count < 4) {
    return 2;
  }
  casty::entity_options options{.num_shards = static_cast<std::uint32_t>(std::stoul(words[3])),
                                .journal = casty::sqlite_journal(words[2])};
  if (count > 4) {
    options.replay_version = "1";
  }
  erasing::service service(words[1], options);
  for (std::string line; std::getline(std::cin, line);) {
    std::cout << service.run(line) << '\n' << std::flush;
  }
} catch (const std::exception& failed) {
  std::cerr << failed.what() << '\n';
  return 1;
}
