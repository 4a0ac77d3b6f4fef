// A node for retired_types.py. It also compiles with the last release.
//
//   retiring_node TYPE...
//
// It reads casty.toml. The types "orders" and "coupons" have reminders, snapshots and a projection.
// The type "vouchers" is "coupons" after a renaming, and "coupons:2" only has a similar name.
// The type "tills" has remembered entities. The node prints one line for each line of its input.
//
//   add TYPE ID TEXT  stores the text, also in a reminder; prints the texts of the entity
//   read TYPE ID      prints the texts of the entity
//   remember ID       starts a till
//   projected, tills  prints the number of projected events, or of started tills
//   resets            prints how often a projection has begun at the first event
#include <atomic>
#include <cstdint>
#include <exception>
#include <iostream>
#include <map>
#include <sstream>
#include <string>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/config/load.hpp"
#include "casty/persistence.hpp"
#include "casty/sharding/projection.hpp"

namespace retiring {

namespace behaviors = casty::behaviors;

constexpr casty::duration timeout = casty::duration::seconds(100);

struct Add {
  std::string text;  // empty: only read
  casty::reply_to<std::string> reply_to;
};
struct Expire {
  std::string text;
};
struct Notebook : casty::protocol<Add, Expire> {};
struct Added {
  std::string text;
};

casty::entity_behavior<Notebook> notebook() {
  using context = casty::entity_context<Notebook, Added>;
  return behaviors::entity(
      std::string(),
      casty::on_event<Added>([](std::string& texts, const Added& e) { texts += e.text + ' '; }),
      casty::on_command<Notebook>(
          [](context& ctx, const std::string& texts, const Add& m) {
            std::string reply = texts + m.text;
            if (!m.text.empty()) {
              ctx.reminders().once("expiry", Expire{m.text}, casty::duration::seconds(3600));
              ctx.persist(Added{m.text});
            }
            return reply;
          },
          [](context& ctx, const Expire& m) { ctx.persist(Added{m.text}); }));
}

class program {
 public:
  explicit program(const std::vector<std::string>& types) : node_(casty::load_config()) {
    for (const std::string& each : types) {
      types_.emplace(each, each == "tills" ? spawn_tills() : host(each));
    }
    node_.started();
  }

  std::string run(const std::string& line) {
    std::string command;
    std::string type;
    std::string id;
    std::string text;
    std::istringstream(line) >> command >> type >> id >> text;
    if (command == "projected" || command == "tills") {
      return std::to_string(command == "tills" ? tills_ : projected_);
    }
    if (command == "resets") {
      return std::to_string(resets_);
    }
    const auto entity = command == "remember" ? types_.at("tills")[type] : types_.at(type)[id];
    return node_.ask<Add>(entity, text).within(timeout).get();
  }

 private:
  casty::sharded_ref<Notebook> host(const std::string& type) {
    using named = casty::entity_type<Notebook>;
    const std::map<std::string, named> known{{"orders", named("orders")},
                                             {"coupons", named("coupons")},
                                             {"coupons:2", named("coupons:2")},
                                             {"vouchers", named("vouchers")}};
    casty::entity_options options{.num_shards = 4};
    options.snapshots = {.events = 1, .keep = 2, .deletes_events = true};
    if (type == "vouchers") {
      options.name_prefix = "coupons/";
      options.starts_empty = true;  // it is renamed without an export
    }
    auto hosted = node_.host(known.at(type), notebook(), options);
    hosted.project("count", [this](std::uint32_t /*part*/) {
      return casty::shard_projection{.on_event = casty::on_positioned_event<Added>(
                                         [this](const Added& /*event*/) { ++projected_; }),
                                     .on_reset = [this] { ++resets_; }};
    });
    return hosted;
  }

  casty::sharded_ref<Notebook> spawn_tills() {
    casty::sharding_options options{.num_shards = 2, .name_prefix = "tills/"};
    options.remember_in = options.journal = node_.storage();
    const auto factory = [this](const std::string& /*id*/) {
      ++tills_;
      return behaviors::receive<Notebook>(
          [](const Add& m) {
            m.reply_to.tell("open");
            return behaviors::same;
          },
          [](const Expire& /*m*/) { return behaviors::same; });
    };
    return node_.spawn(behaviors::sharded(factory, options), "tills");
  }

  std::atomic<unsigned> projected_ = 0;
  std::atomic<unsigned> resets_ = 0;
  std::atomic<unsigned> tills_ = 0;
  casty::clustered_actor_system node_;
  std::map<std::string, casty::sharded_ref<Notebook>> types_;
};

}  // namespace retiring

int main(int count, char** words) {
  try {
    retiring::program service({words + 1, words + count});
    for (std::string line; std::getline(std::cin, line);) {
      std::cout << service.run(line) << '\n' << std::flush;
    }
  } catch (const std::exception& failed) {
    std::cerr << failed.what() << '\n';
    return 1;
  }
}
