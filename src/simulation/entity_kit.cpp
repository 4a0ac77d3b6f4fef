#include "casty/simulation/entity_kit.hpp"

#include <algorithm>
#include <set>

#include "casty/runtime/detail/explained_reply.hpp"
#include "cluster/services/entity_orders.hpp"
#include "core/reject_if.hpp"
#include "persistence/admission.hpp"
#include "sharding/entity_places.hpp"
#include "sharding/shard_runner.hpp"
#include "sharding/storage/shard_access.hpp"
#include "sharding/storage/type_storage.hpp"
#include "sharding/wake/wake_list.hpp"
#include "simulation/run_state.hpp"
#include "testkit/stored_records.hpp"

namespace casty::testkit {

namespace {

constexpr duration shard_start_timeout = duration::seconds(60);
constexpr duration kit_step = duration::seconds(1);
// An idle entity with the default options passivates within this time.
constexpr duration span_without_jumps = duration::seconds(300);
constexpr duration advance_max = std::chrono::years(100);

}  // namespace

struct entity_kit::parts {
  parts(std::uint64_t seed, log_level log)
      : options{.seed = seed,
                .nodes = 1,
                .node = {.name = "test", .seed_nodes = {simulation::address_of(0)}, .log = log}},
        state(options, seed, {}),
        nodes(state) {
    state.program = [this](simulation::node& /*started*/) { set_wall_time(wall_time); };
    nodes[0].start();
    state.throw_failure();
  }

  [[nodiscard]] simulation::node_scheduler& scheduler() const {
    return nodes[0].inside().process().runs;
  }

  // By itself, a wake list notices a jump only within 10 s.
  void set_wall_time(duration since_1970) {
    wall_time = since_1970;
    scheduler().time().hold_wall_time(since_1970);
    for (const casty::detail::actor_handle& each : shard_actors) {
      sharding::tell(
          each, sharding::runner_event([](sharding::shard_runner& runner) {
            casty::detail::ref_access::make<sharding::wake_requests>(runner.open_wake_list())
                .tell(sharding::wake_review{});
          }));
    }
  }

  void read_new_events() {
    for (bool has_more = true; has_more;) {
      const auto page = detail::journal_reply<event_stream_page>(
          nodes[0].system(), [this](reply_to<event_stream_page> done) {
            store->read(position, detail::page_events_max, std::move(done));
          });
      for (const positioned_event& each : page.events) {
        position = each.position;
        if (const auto record = casty::detail::messages_in(each.event)) {
          note(*record);
        }
      }
      has_more = !page.events.empty();
    }
  }
  void note(const casty::detail::messages_record& record) {
    for (const casty::detail::stored_reminder& each : record.reminders) {
      const bool is_note = each.key.starts_with(casty::detail::note_prefix);  // as of a large call
      due_times.insert(
          duration::milliseconds(is_note ? casty::detail::note_in(each).held_until : each.due));
    }
    for (const casty::detail::received_mark& each : record.marks) {
      applied.insert(each.number);
    }
  }

  // The time of the next reminder, if it is before `latest`.
  [[nodiscard]] duration next_stop(duration latest) {
    read_new_events();
    due_times.erase(due_times.begin(), due_times.upper_bound(wall_time));
    return due_times.empty() ? latest : std::min(latest, *due_times.begin());
  }

  casty::journal store = in_memory_journal();
  std::uint64_t position = 0;    // of the last event that was read
  std::set<duration> due_times;  // also of cancelled reminders: a needless stop does no harm
  // A sender stores its receipts only a second later.
  std::set<casty::detail::delivery_number> applied;
  duration wall_time = simulation::wall_time_at_start;
  std::vector<casty::detail::actor_handle> shard_actors;
  simulation::options options;
  simulation::detail::run_state state;
  simulation::cluster nodes;
};

entity_kit::entity_kit(std::uint64_t seed, log_level log)
    : parts_(std::make_unique<parts>(seed, log)) {
  prepare_hosting();
}
entity_kit::~entity_kit() = default;

journal entity_kit::journal() const { return parts_->store; }

clustered_actor_system& entity_kit::system() const { return parts_->nodes[0].system(); }

std::chrono::sys_time<std::chrono::milliseconds> entity_kit::wall_time() const noexcept {
  return std::chrono::sys_time<std::chrono::milliseconds>(
      std::chrono::milliseconds(casty::detail::whole_ms(parts_->wall_time)));
}

void entity_kit::prepare_hosting() {
  cluster::node_hosting& hosting = casty::detail::cluster_services_of(system()).hosting;
  hosting.storage = "memory";
  hosting.open_simulated = [this](cluster::storage_engine /*engine*/,
                                  const std::string& /*place*/) { return journal(); };
  hosting.adapt_options = [this](sharding_options& options) { adapt(options); };
  hosting.await_type = [this](const std::string& type) { wait_for_shard(type); };
}

void entity_kit::adapt(sharding_options& options) const {
  reject_if(options.journal && &**options.journal != &*parts_->store,
            "sharding_options::journal is another journal; use entity_kit::journal()");
  options.journal = parts_->store;
  options.num_shards = 1;
  options.role.clear();
  options.strategy = {};
  options.pinned_to.clear();
  options.replication = {};
}

// Afterwards, no command waits for the cluster, so idle actors have finished their work.
void entity_kit::wait_for_shard(const std::string& type) {
  using casty::detail::admission;
  casty::detail::shard_directory& directory = casty::detail::shards_of(system());
  const auto storage = sharding::find_storage(directory, type);
  sharding::token_ptr token;
  const auto is_ready = [&] {
    token = storage->token_of(0);
    return token != nullptr && token->host->has_lease();
  };
  parts_->nodes.eventually("the shard of " + type + " starts", is_ready, shard_start_timeout);
  (void)detail::journal_reply<admission>(system(), [&](reply_to<admission> done) {
    sharding::access_of(*token).admit(parts_->store, 0, {}, std::move(done));
  });
  parts_->shard_actors.push_back(sharding::find_shard_actor(directory, type, {}));
  parts_->set_wall_time(parts_->wall_time);
  run();
}

// These turns take no time, unlike those of the simulation.
void entity_kit::run() {
  for (unsigned turns = 0; parts_->scheduler().turn(); ++turns) {
    if (turns == seeded_scheduler::turns_max) {
      throw unexpected(
          "expected all actors to come to rest, but they are busy after a million turns",
          parts_->options.seed, parts_->wall_time - simulation::wall_time_at_start);
    }
  }
}

void entity_kit::advance(duration span) {
  reject_if(
      span < duration() || span > advance_max,
      "entity_kit::advance needs a span from 0 to 100 years (is " + detail::text_of(span) + ')');
  run();
  const duration jumps_from = parts_->wall_time + span_without_jumps;
  const duration end = parts_->wall_time + span;
  for (duration now = parts_->wall_time; now < end; now = parts_->wall_time) {
    const duration latest = now < jumps_from ? std::min(end, now + kit_step) : end;
    const duration stop = parts_->next_stop(latest);
    parts_->nodes.run_for(std::min(stop - now, kit_step));
    run();
    parts_->set_wall_time(parts_->next_stop(stop));  // a timer may have set a reminder
    run();
  }
}

void entity_kit::restart() {
  run();
  parts_->shard_actors.clear();
  parts_->nodes[0].kill();
  parts_->state.reap_stopped();
  parts_->nodes[0].start();
  parts_->state.throw_failure();
  prepare_hosting();
}

std::vector<casty::detail::stored_message> entity_kit::stored_values(std::string_view type,
                                                                     const std::string& id) {
  run();
  const casty::detail::explained_reply<casty::detail::work_listing> reply(
      casty::detail::services_of(system()), " view of an entity");
  auto shown = reply.take_future();
  const auto done = [reply](const journal_status& status, casty::detail::work_listing listing) {
    status.failed() ? reply.fail(error(status.failure, status.detail))
                    : reply.tell(std::move(listing));
  };
  const casty::detail::operator_task show{.action = casty::detail::operator_action::show,
                                          .shows_all = true};
  cluster::start_work_order(system(), {std::string(type), id, show, done});
  const casty::detail::work_listing listing = std::move(shown).get();
  std::vector values{listing.state.value};
  for (const casty::detail::shown_value& each : listing.events) {
    values.push_back(each.value);
  }
  return values;
}

std::vector<reminder> entity_kit::reminders(std::string_view entity_id) {
  run();
  return reminders_of(system(), parts_->store, entity_id);
}

std::vector<delivery> entity_kit::deliveries(std::string_view entity_id) {
  run();
  parts_->read_new_events();
  const auto records = detail::stored_records(system(), parts_->store, entity_id);
  std::vector<delivery> found;
  for (const auto& [index, each] : records.deliveries()) {
    if (parts_->applied.contains(each.number)) {
      // A snapshot of the receiver may have deleted its earlier marks.
      std::erase_if(found, [&last = each](const delivery& earlier) {
        return earlier.type == last.type && earlier.id == last.id;
      });
    } else {
      found.push_back({each.type, each.id, each.message});
    }
  }
  return found;
}

}  // namespace casty::testkit
