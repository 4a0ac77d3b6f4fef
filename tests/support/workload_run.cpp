// The options, the faults and the two clusters of a run of the workload.
#include <exception>
#include <filesystem>
#include <sstream>

#include "support/folder.hpp"
#include "support/simulated_members.hpp"
#include "support/workload_load.hpp"

namespace support::workload {

namespace {

plan draw_plan(world& run) {
  using enum storage;
  using casty::directive;
  plan drawn{.place = run.one_of({files, files, files, shared, shared, pinned}),
             .num_shards = run.chance(6) ? 100 : run.one_of({1U, 2U, 3U, 5U, 8U}),
             .commands_per_write = run.chance(40) ? run.one_of({2U, 64U}) : 1,
             .mailbox_capacity = run.chance(15) ? 3U : 0U,
             .remembers = run.chance(20),
             .has_log_store = run.chance(15)};
  if (run.chance(30)) {
    drawn.after_failure = run.one_of({directive::restart, directive::resume, directive::stop});
  }
  if (run.chance(45)) {
    drawn.passivate_after = duration::milliseconds(run.one_of({0, 50, 1000}));
  }
  if (run.chance(50)) {
    drawn.snapshots = {run.one_of({1U, 3U, 10U}), run.one_of({1U, 2U, 2U, 3U}), run.chance(50)};
  }
  drawn.has_data_dir = !drawn.has_log_store && run.chance(70);
  drawn.grows = run.cluster == 0 && drawn.has_data_dir && drawn.place != pinned && run.chance(30);
  return drawn;
}

std::string text_of(const plan& chosen) {
  std::ostringstream text;
  text << "[storage " << static_cast<int>(chosen.place) << ", " << chosen.num_shards
       << " shards, batch " << chosen.commands_per_write << ", capacity " << chosen.mailbox_capacity
       << ", snapshots " << chosen.snapshots.events << (chosen.remembers ? ", remembers" : "")
       << (chosen.snapshots.deletes_events ? ", deletes" : "") << (chosen.grows ? ", grows" : "")
       << (chosen.has_log_store ? ", log store" : "") << "] ";
  return text.str();
}

simulation::options options_of(const world& run, std::uint64_t seed) {
  const plan& chosen = run.options;
  simulation::options options{
      .seed = (2 * seed) + run.cluster, .nodes = members + 1, .length = {}, .clients = 1};
  if (chosen.has_log_store) {
    options.node.agreed_log.engine = casty::agreed_log_engine::postgres;
    options.node.agreed_log.conninfo = "simulated";
  } else {
    for (unsigned each = 0; each < (chosen.grows ? 1 : members); ++each) {
      options.node.seed_nodes.push_back(simulation::address_of(each));
    }
  }
  options.node.data_dir = chosen.has_data_dir ? "data" : "";
  options.node.awaits_import = run.cluster == 1;
  options.node.version = "1";
  return options;
}

// The life of one cluster. It must outlive the simulation, like `random_load`.
class cluster_run {
 public:
  cluster_run(world& run, simulation::cluster& c, std::string archive)
      : run_(&run), c_(&c), load_(run, c), archive_(std::move(archive)) {}

  // Returns true if a second cluster continues from the archive.
  bool live() {
    prepare();
    work();
    // A projection gets a gap only if events were deleted, and a backup is then restored.
    const bool deletes_events = run_->options.snapshots.deletes_events;
    if (run_->cluster == 1 || run_->chance(deletes_events ? 20 : 50)) {
      check();
      return false;
    }
    while (open_exports_ != 0) {
      load_.run_for(1000);
    }
    if (backup_began_ != 0 && run_->chance(deletes_events ? 80 : 60)) {
      ++run_->result.counts["restored backups"];
      restores_ = run_->may_lack_events = true;
      return true;
    }
    std::filesystem::remove(archive_);
    repeat([this] {
      load_.run_for(100);
      return node(1).system().export_archive(archive_, {.is_final = true});
    });
    ++run_->result.counts["final exports"];
    load_.run_for(500);
    return true;
  }

  void end() {
    for (unsigned each = 0; each <= members; ++each) {
      node(each).kill();
    }
    load_.drop_jobs();
  }

  // A backup may lack what was acknowledged after it began.
  void forget_later_calls() const {
    if (!restores_) {
      return;
    }
    world& run = *run_;
    for (calls* const list : {&run.commands, &run.erasures, &run.publications, &run.puts, &run.jobs,
                              &run.acks, &run.entries}) {
      for (auto& [id, each] : *list) {
        each.ended = each.ended > backup_began_ ? never : each.ended;
      }
    }
    run.committed.clear();
    run.hosted.forget_replies();
  }

 private:
  // One fault, while it lasts.
  struct fault {
    unsigned node;
    unsigned other;
    std::int64_t span_ms;
    bool may_nest;
  };

  [[nodiscard]] simulation::node& node(unsigned number) const { return (*c_)[number]; }
  void start(unsigned number) const {
    if (!node(number).is_up()) {
      node(number).start();
    }
  }
  template <class Call>
  void repeat(const Call& begin) {
    for (int attempt = 0;; ++attempt) {
      const auto reply = begin().wait();
      if (reply) {
        return;
      }
      if (attempt == 5) {
        throw reply.exception();
      }
      c_->run_for(duration::seconds(10));
    }
  }

  void prepare() {
    for (unsigned each = 1; run_->options.grows && each < members; ++each) {
      node(each).kill();
      node(each).wipe_disk();
    }
    c_->run_for(duration::seconds(6));
    if (run_->cluster == 1) {
      import();
      return;
    }
    const node_refs& own = run_->nodes[0];
    for (const std::string& id : subscribers) {
      repeat([&] { return own.data.value().topic<News>("news").subscribe(own.types.at('a')[id]); });
    }
  }

  void import() {
    if (run_->chance(30)) {
      load_.run_for(1000);
    }
    if (run_->chance(35)) {  // another node dies during the import
      auto importing = node(1).system().import_archive({archive_});
      c_->run_for(duration::milliseconds(run_->below(300)));
      node(2).kill();
      c_->run_for(duration::milliseconds(run_->below(8000)));
      start(2);
      if (importing.wait()) {
        return;
      }
    }
    repeat([this] { return node(1).system().import_archive({archive_}); });
  }

  void work() {
    run_->is_flaky = run_->chance(35);
    for (unsigned each = 1; run_->options.grows && each < members; ++each) {
      load_.run_for(run_->below(4000));
      start(each);
    }
    load_.run_for(run_->options.grows ? 6000 : 0);
    for (std::int64_t left = 2 + run_->below(6); left > 0; --left) {
      load_.run_for(run_->below(4000));
      strike(true);
    }
    load_.run_for(2000);
    run_->is_flaky = false;
  }

  void check() {
    run_->is_slow = false;
    run_->hosted.heal();
    // After repeated removals, a node waits for a minute before it joins again.
    const auto is_whole = [this] { return support::is_whole(*c_, {0, 1, 2}); };
    for (int left = 90; left > 0 && !is_whole(); --left) {
      c_->run_for(duration::seconds(1));
    }
    for (int round = 0; round < 2; ++round) {  // a late reservation may still arrive
      c_->run_for(duration::seconds(20));
      load_.drop_jobs();
    }
    check_cluster(*run_, *c_);
    run_->expect(open_exports_ == 0, "each export ends");
  }

  void strike(bool may_nest) {
    using step = void (cluster_run::*)(const fault&);
    const auto number = static_cast<unsigned>(run_->below(members + 1));
    const fault drawn{number,
                      (number + 1 + static_cast<unsigned>(run_->below(members))) % (members + 1),
                      run_->one_of({100, 1500, 6000, 12'000}), may_nest};
    if (node(number).is_up() && !node(number).is_paused()) {
      using self = cluster_run;
      const step chosen = run_->one_of<step>(
          {&self::end_node, &self::end_node, &self::end_node, &self::end_node, &self::break_network,
           &self::break_network, &self::break_network, &self::break_storage, &self::break_storage,
           &self::restart_all, &self::update, &self::move_clock, &self::back_up, &self::back_up,
           &self::hit_stored_message, &self::hit_stored_message, &self::lose_disk});
      (this->*chosen)(drawn);
    }
  }

  void meanwhile(const fault& open) {
    open.may_nest && run_->chance(25) ? strike(false) : load_.run_for(open.span_ms);
  }

  void end_node(const fault& open) {
    simulation::node& victim = node(open.node);
    const std::int64_t drawn = run_->below(4);
    if (drawn == 3) {
      victim.pause();
      meanwhile(open);
      victim.resume();
      return;
    }
    if (drawn == 2) {
      victim.stop();
    } else {
      drawn == 0 ? victim.kill() : victim.cut_power();
    }
    meanwhile(open);
    start(open.node);
  }

  void break_network(const fault& open) {
    using enum simulation::fault_kind;
    const duration span = duration::milliseconds(open.span_ms);
    const std::int64_t drawn = run_->below(3);
    if (drawn == 0) {
      run_->chance(50) ? c_->reset(open.node, open.other)
                       : c_->leave_half_open(open.node, open.other);
      return;
    }
    drawn == 1 ? c_->inject({partition, {}, span, {open.node}})
               : c_->inject({run_->one_of({one_way_cut, hold}), {}, span, {open.node, open.other}});
    meanwhile(open);
  }

  void break_storage(const fault& open) {
    using enum simulation::fault_kind;
    using simulation::database_state;
    if (run_->options.place == storage::shared) {
      c_->set_database(run_->one_of({database_state::slow, database_state::down}));
      meanwhile(open);
      c_->set_database(database_state::good);
    } else {
      c_->inject({run_->one_of({slow_disk, failing_disk, full_disk}),
                  {},
                  duration::milliseconds(open.span_ms),
                  {open.node % members}});
      meanwhile(open);
    }
  }

  void restart_all(const fault& open) {
    const bool is_orderly = run_->chance(40);
    for (unsigned each = 0; open.may_nest && each < members; ++each) {
      is_orderly ? node(each).stop() : node(each).cut_power();
    }
    for (unsigned each = 0; open.may_nest && each < members; ++each) {
      start((open.node + each) % members);
      load_.run_for(run_->below(1000));
    }
  }

  // A rolling update, or its rollback.
  void update(const fault& open) {
    const std::string version = node(0).version() == "2" ? "1" : "2";
    for (unsigned each = 0; open.may_nest && each < members; ++each) {
      node(each).stop();
      node(each).set_version(version);
      start(each);
      load_.run_for(3000);
      ++run_->result.counts["updated nodes"];
    }
  }

  void move_clock(const fault& open) {
    if (run_->moves_clocks) {
      node(open.node).set_wall_clock_error(run_->clock_error +
                                           duration::seconds(run_->one_of({-90, -3, 3, 90})));
      meanwhile(open);
      node(open.node).set_wall_clock_error(run_->clock_error);
    }
  }

  // Strikes within milliseconds of a reminder or a delivery.
  void hit_stored_message(const fault& open) {
    const std::int64_t handled = run_->stored_messages;
    for (int left = 8; left > 0; --left) {
      load_.act();
    }
    c_->run_until([&] { return run_->stored_messages != handled; }, duration::seconds(3));
    c_->run_for(duration::nanoseconds(run_->below(6'000'000)));
    if (run_->chance(50)) {
      node(open.node).kill();
      meanwhile(open);
      start(open.node);
    } else {
      node(open.node).pause();
      load_.run_for(12'000);
      node(open.node).resume();
    }
  }

  // Only once, and while all else is well: two replicas promise no more.
  void lose_disk(const fault& open) {
    if (!open.may_nest || run_->options.place != storage::files || run_->options.grows ||
        std::exchange(has_lost_disk_, true)) {
      return;
    }
    c_->run_for(duration::seconds(45));
    load_.run_for(2000);
    node(open.node).kill();
    node(open.node).wipe_disk();
    load_.run_for(open.span_ms);
    start(open.node);
    load_.run_for(5000);
    c_->run_for(duration::seconds(30));
    ++run_->result.counts["lost disks"];
  }

  void back_up(const fault& open) {
    if (open.node == members) {
      return;
    }
    const std::string path = archive_ + std::to_string(++run_->last_id);
    ++open_exports_;
    node(open.node).system().export_archive(path).then(
        [this, path, began = run_->ticks](const auto& reply) {
          --open_exports_;
          if (reply) {
            backup_began_ = began;
            std::filesystem::rename(path, archive_);
          }
        });
    for (std::int64_t left = run_->below(20); left > 0; --left) {
      load_.act();
      c_->run_for(duration::milliseconds(run_->below(8)));
    }
    if (open.may_nest && run_->chance(40)) {
      strike(false);
    }
  }

  world* run_;
  simulation::cluster* c_;
  random_load load_;
  std::string archive_;
  int open_exports_ = 0;
  std::int64_t backup_began_ = 0;  // of the last complete one; 0: none
  bool has_lost_disk_ = false;
  bool restores_ = false;
};

// Returns true if another cluster follows.
bool run_cluster(world& run, std::uint64_t seed, const std::string& archive) {
  run.options = draw_plan(run);
  run.result.description += text_of(run.options);
  std::optional<cluster_run> life;
  bool continues = false;
  const auto program = [&run](simulation::node& node) {
    run.nodes[node.number()] = {};
    node.set_wall_clock_error(run.clock_error);
    node.is_client() ? run.hosted.start(node, {}) : start_member(run, node);
  };
  (void)simulation::run(options_of(run, seed), program, [&](simulation::cluster& c) {
    cluster_run& begun = life.emplace(run, c, archive);
    try {
      continues = begun.live();
    } catch (const std::exception& failure) {
      run.expect(false, "no step of the test fails", failure.what());
    }
    run.clock_error = run.clock_error + c.now() + duration::seconds(1);
    begun.end();
  });
  life.value().forget_later_calls();
  return continues;
}

}  // namespace

outcome run_workload(std::uint64_t seed, planted_bug bug) {
  const folder archives;
  world run(seed);
  run.bug = bug;
  run.moves_clocks = run.chance(25);
  run.ends_entities = run.chance(35);
  run.is_slow = run.chance(30);
  while (run_cluster(run, seed, archives.file("archive"))) {
    ++run.cluster;
  }
  return std::move(run.result);
}

}  // namespace support::workload
