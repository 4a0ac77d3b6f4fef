/// @file
/// Moves wallets with reminders, open deliveries and erasures from one storage to another.
#pragma once

#include "casty/runtime/metrics.hpp"
#include "support/archive_scenarios.hpp"
#include "support/counting_wallet.hpp"

namespace support::archived {

/// Adds wallets to one bank after the other.
struct wallet_scene {
  static constexpr unsigned count = 8;  // of the busy wallets, and of the sleeping ones

  [[nodiscard]] bank_plan added_to(bank_plan plan) {
    plan.has_data = false;
    plan.add_actors = [this, plan](simulation::node& node, const casty::journal& journal) {
      if (node.starts() == 1) {
        payments_left = 0;  // the simulation repeats a run that has failed
      }
      casty::sharding_options options = options_for(plan, journal);
      options.name_prefix = "wallet/";
      const auto factory = [this, journal](const std::string& id) {
        return counting::wallet(id, journal, [this] { return is_broken; }, receivers);
      };
      refs.insert_or_assign(node.number(),
                            node.system().spawn(behaviors::sharded(factory, options), type));
      const auto teller = node.system().spawn(behaviors::receive<Transfer>([&](Transfer /*next*/) {
        add_load(node);
        return behaviors::same;
      }));
      node.system().tick("load", teller, Transfer{}, 40ms);
    };
    return plan;
  }

  void add_load(simulation::node& node) {
    if (payments_left != 0) {
      --payments_left;
      const auto wallet = refs.at(node.number())[std::to_string(node.random() % count)];
      wallet.tell(counting::Pay{std::to_string(node.random() % count), 3});
      // Both clusters may have the same seed.
      const std::string key = (is_broken ? "old " : "new ") + std::to_string(node.random());
      wallet.tell(counting::Remind{key, static_cast<std::int32_t>(node.random() % 3000)});
    }
  }

  /// Leaves work that only the wake lists can continue. The erasure of "leaving" waits for its
  /// deliveries.
  void prepare(const bank& source) const {
    const casty::sharded_ref<counting::Wallet>& all = refs.at(1);
    for (unsigned each = 0; each < count; ++each) {
      all["sleeper " + std::to_string(each)].tell(counting::Remind{"alarm", 10'000});
    }
    all["leaving"].tell(counting::Pay{"broken", 2});
    for (const std::string id : {"leaving", "gone"}) {
      all[id].tell(counting::Remind{"secret of " + id, 10'000});
      all[id].tell(counting::Erase{});
    }
    source.c.run_for(2s);
  }

  [[nodiscard]] counting::counts counts_of(const bank& running, const std::string& id) const {
    return running.node().ask<counting::GetCounts>(refs.at(1)[id].exactly_once(60s)).get();
  }

  /// It sends no message, because an entity that starts also finds its work without a list.
  static void await_rest(const bank& running) {
    for (int seconds = 0, quiet = 0; quiet < 3; ++seconds) {
      running.c.check("all stored work ends", seconds < 300);
      running.c.run_for(1s);
      ++quiet;
      for (unsigned each = 0; each < running.c.size(); ++each) {
        if (casty::metrics_of(running.node(each)).value_of("casty_entities_scheduled") != 0) {
          quiet = 0;
        }
      }
    }
  }

  void check(const bank& target, std::size_t payments_min = 0) const {
    using counting::counts;
    simulation::cluster& c = target.c;
    await_rest(target);
    const folder files;
    (void)target.node().export_archive(files.file("later")).get();
    c.check("each erasure ends", !has(folder::text_of(files.file("later")), "secret of"));
    c.check("each delivery is applied once",
            counts_of(target, "broken") == counts{{"from leaving", 2}});
    c.check("erased entities stay erased",
            counts_of(target, "gone").empty() && counts_of(target, "leaving").empty());

    std::map<std::string, counts> found;
    std::map<std::string, counts> expected;
    for (unsigned each = 0; each < count; ++each) {
      const std::string id = std::to_string(each);
      c.check("each reminder fires once",
              counts_of(target, "sleeper " + id) == counts{{"set alarm", 1}, {"rung alarm", 1}});
      for (const auto& [key, amount] : counts_of(target, id)) {
        if (key.starts_with("to ")) {
          expected[key.substr(3)]["from " + id] = amount;
        } else if (key.starts_with("set ")) {
          expected["reminders"]["rung " + key.substr(4)] = amount;
        } else {
          found[key.starts_with("rung ") ? "reminders" : id][key] = amount;
        }
      }
    }
    c.check("each reminder fires once", found["reminders"] == expected["reminders"]);
    c.check("each delivery is applied once", found == expected);
    c.check("the load has run", found["reminders"].size() >= payments_min);
  }

  casty::entity_type<counting::Wallet> type = counting::wallets;
  casty::entity_type<counting::Wallet> receivers = counting::wallets;
  std::map<unsigned, casty::sharded_ref<counting::Wallet>> refs = {};
  bool is_broken = true;
  unsigned payments_left = 0;
};

inline void run_wallet_move(move_plan plan) {
  const folder files;
  const std::string path = files.file("wallets.archive");
  wallet_scene scene;
  with_bank(scene.added_to(plan.from), [&](const bank& source) {
    source.state.accounts.at(1)["0"].tell(Book{1, casty::ignored});  // an empty type gives a note
    scene.prepare(source);
    source.c.inject({.kind = simulation::fault_kind::delay, .nodes = {1, 2}, .amount = 30'000'000});
    scene.payments_left = 200;
    source.c.run_for(1s);
    run_command(source, plan,
                {transfer_order::verb::export_archive, {path}, {.is_final = plan.is_final}});
    const std::string bytes = folder::text_of(path);
    source.c.check("only an unfinished erasure leaves data in the archive",
                   has(bytes, "secret of leaving") && !has(bytes, "secret of gone"));
  });
  scene.is_broken = false;
  plan.to.awaits_import = true;
  with_bank(scene.added_to(plan.to), [&](const bank& target) {
    run_command(target, plan, {transfer_order::verb::import_archive, {path}});
    scene.payments_left = 20;
    if (target.c.below(3) == 0) {
      target.restart();
    }
    scene.check(target, 30);
  });
}

}  // namespace support::archived
