#include "casty/simulation/node.hpp"

#include <algorithm>
#include <exception>
#include <utility>

#include "cluster/node/store_options.hpp"
#include "cluster/services/node_services.hpp"
#include "runtime/system/engine.hpp"
#include "simulation/plan.hpp"
#include "simulation/run_state.hpp"

namespace casty::simulation {

namespace {

// The greatest time that a clock shows when a process starts: eleven days.
constexpr duration clock_start_max = duration::seconds(1'000'000);
// The greatest error of a wall clock: 50 years, so that it shows a time after 1970.
constexpr duration wall_clock_error_max = duration::seconds(std::int64_t{50} * 365 * 86'400);

// Processes count from the time at which they start, as real ones do. The epochs of shards grow
// with it, also from one cluster to the next. The second part keeps two starts at the same time
// apart.
std::uint64_t new_incarnation(detail::run_state& run, duration clock_error) {
  constexpr std::int64_t year_2026_us = wall_time_at_start.count() / 1000;
  const std::int64_t since_2026_us = (run.clockwork.now() + clock_error).count() / 1000;
  return static_cast<std::uint64_t>(year_2026_us + since_2026_us) + ++run.last_run;
}

client_options options_of_clients(const options& run, log_level log) {
  client_options settled = run.client;
  settled.workers = 0;
  settled.log = settled.log == log_level::as_configured ? log : settled.log;
  if (settled.seed_nodes.empty()) {
    settled.name = run.node.name;
    settled.secret = settled.secret.empty() ? run.node.client_secret : settled.secret;
    for (unsigned number = 0; number < run.nodes - run.clients; ++number) {
      settled.seed_nodes.push_back(address_of(number));
    }
  }
  return settled;
}

// Without seeds, each node that hosts a type would found a cluster of its own.
cluster_options options_of_members(const options& run) {
  cluster_options settled = run.node;
  if (!settled.storage.empty() && settled.seed_nodes.empty() &&
      !casty::cluster::has_store(settled) && run.nodes - run.clients > 1) {
    for (unsigned number = 0; number < run.nodes - run.clients; ++number) {
      settled.seed_nodes.push_back(address_of(number));
    }
  }
  return settled;
}

bool runs_client(const node::run_state& machine) noexcept {
  return machine.number >= machine.run.settings.nodes - machine.run.settings.clients;
}

}  // namespace

node_process::node_process(detail::run_state& run, node::run_state& machine)
    : runs(run.clockwork, run.clockwork.below(clock_start_max),
           std::max(run.settings.node.workers, 1U), run.is_adversarial),
      net(run.network, machine.address, runs.number(), &runs.time()),
      log(run.clockwork, machine.storage, runs),
      store(run.clockwork, run.log_store, machine.store_link, net),
      incarnation(new_incarnation(run, machine.wall_clock_error)) {
  runs.time().set_wall_error(machine.wall_clock_error);
  cluster_options settled = options_of_members(run.settings);
  settled.workers = 0;  // the scheduler determines it
  settled.advertise.clear();
  settled.version = machine.version.value_or(settled.version);
  if (settled.log == log_level::as_configured) {
    settled.log = run.is_verbose ? log_level::warning : log_level::off;
  }
  auto node_side = std::make_unique<simulated_platform>(run.clockwork, runs, net, machine.address,
                                                        incarnation, request, log, &store);
  system = runs_client(machine)
               ? std::make_unique<simulated_system>(options_of_clients(run.settings, settled.log),
                                                    runs, std::move(node_side), std::in_place)
               : std::make_unique<simulated_system>(settled, runs, std::move(node_side));
}

node::run_state::run_state(detail::run_state& shared, unsigned node_number)
    : run(shared),
      number(node_number),
      address(address_of(node_number)),
      storage(shared.clockwork) {}

std::string address_of(unsigned number) { return "node" + std::to_string(number) + ":1"; }

node::node(detail::run_state& run, unsigned number)
    : parts_(std::make_unique<run_state>(run, number)) {}
node::~node() = default;

unsigned node::number() const noexcept { return parts_->number; }
const std::string& node::address() const noexcept { return parts_->address; }
unsigned node::starts() const noexcept { return static_cast<unsigned>(parts_->processes.size()); }
void node::set_version(std::string version) { parts_->version = std::move(version); }
const std::string& node::version() const noexcept {
  return parts_->version ? *parts_->version : parts_->run.settings.node.version;
}
bool node::is_client() const noexcept { return runs_client(*parts_); }

bool node::is_up() const noexcept { return parts_->is_up; }
bool node::is_paused() const noexcept { return parts_->is_paused; }

clustered_actor_system& node::system() const {
  if (!parts_->is_up) {
    throw error(errc::unavailable, parts_->address + " is down");
  }
  return *parts_->process().system;
}

casty::journal node::journal(std::string_view name) const {
  (void)system();
  return parts_->storage.open(name, parts_->process().runs.number());
}

casty::journal node::shared_journal(std::string_view name) const {
  (void)system();
  return parts_->run.database.open(name, parts_->process().runs.number());
}

std::uint64_t node::random() const noexcept { return parts_->run.clockwork.random(); }

namespace {

// Removes the process of a node from the world. Nothing of it can be observed from now on.
void leave_world(detail::run_state& run, node::run_state& node, bool with_machine) {
  if (!node.is_up) {
    return;
  }
  node_process& gone = node.process();
  node.is_up = node.is_paused = false;
  run.clockwork.trace(gone.system->engine().trace);
  gone.runs.leave();
  gone.net.end(with_machine);
  node.storage.end_process();
  run.database.end_process(gone.runs.number());
  gone.system->engine().is_killed = true;
  gone.system->engine().events.clear();
  run.dead.emplace_back(&node, &gone);
}

}  // namespace

void node::kill() { leave_world(parts_->run, *parts_, false); }

void node::cut_power() { leave_world(parts_->run, *parts_, true); }

void node::stop() {
  if (!parts_->is_up) {
    return;
  }
  resume();
  node_process& leaving = parts_->process();
  (void)leaving.system->terminate_and_flush();
  if (&leaving == &parts_->process()) {  // otherwise killed meanwhile, and another one runs
    kill();
  }
}

void node::start() {
  if (parts_->is_up) {
    throw error(errc::bad_argument, parts_->address + " is up");
  }
  detail::run_state& run = parts_->run;
  run.tell(seconds(run.since_start()) + ": " + parts_->address + " starts");
  run.network.plug_in(parts_->address);
  try {
    parts_->processes.push_back(std::make_unique<node_process>(run, *parts_));
    parts_->is_up = true;
    if (!is_client() && !run.settings.node.storage.empty()) {
      casty::detail::cluster_services_of(system()).hosting.open_simulated =
          [this](casty::cluster::storage_engine engine, const std::string& place) {
            using enum casty::cluster::storage_engine;
            return engine == memory   ? in_memory_journal()
                   : engine == sqlite ? parts_->storage.open(place, parts_->process().runs.number())
                                      : shared_journal(place);
          };
    }
    set_drift(parts_->drift);
    slow_down(parts_->slowness);
    run.program(*this);
  } catch (...) {
    run.fail_by("thrown by the program of " + parts_->address);
  }
}

void node::wake() { parts_->run.clockwork.wake(parts_->process().runs.number()); }

void node::pause() {
  if (parts_->is_up) {
    parts_->is_paused = true;
    parts_->run.clockwork.pause(parts_->process().runs.number());
  }
}

void node::resume() {
  if (std::exchange(parts_->is_paused, false)) {
    parts_->run.clockwork.resume(parts_->process().runs.number());
  }
}

void node::wipe_disk() {
  if (parts_->is_up) {
    throw error(errc::bad_argument, parts_->address + " is up: its disk cannot be wiped");
  }
  parts_->storage.wipe();
}

disk_image node::save_disk() const {
  disk_image image;
  image.content_ = std::make_shared<const disk_content>(parts_->storage.save());
  return image;
}

void node::restore_disk(const disk_image& image, disk_parts parts) {
  if (parts_->is_up) {
    throw error(errc::bad_argument,
                parts_->address + " is up: stop or kill it before restore_disk");
  }
  const disk_content empty;
  parts_->storage.restore(image.content_ == nullptr ? empty : *image.content_, parts);
}

void node::set_disk(disk_state to) { parts_->storage.set(to); }

bool node::damage_copy() { return parts_->storage.damage_copy(); }

void node::set_disk_delay(duration delay) { parts_->storage.set_delay(delay); }

void node::set_bandwidth(std::uint64_t bytes_per_second) {
  parts_->run.network.inbound(parts_->address).bytes_per_second = bytes_per_second;
}

void node::set_drift(std::int32_t millionths) {
  if (millionths < -drift_ppm_max || millionths > drift_ppm_max) {
    throw error(errc::bad_argument, "a drift of " + std::to_string(millionths) +
                                        " parts of a million, at most " +
                                        std::to_string(drift_ppm_max));
  }
  parts_->drift = millionths;
  if (parts_->is_up) {
    parts_->process().runs.time().set_drift(millionths);
    wake();
  }
}

void node::set_wall_clock_error(duration ahead) {
  if (ahead > wall_clock_error_max || ahead < duration{} - wall_clock_error_max) {
    throw error(errc::bad_argument, "set_wall_clock_error: the error is " + seconds(ahead) +
                                        "; the limit is 50 years in either direction");
  }
  parts_->wall_clock_error = ahead;
  if (parts_->is_up) {
    parts_->process().runs.time().set_wall_error(ahead);
  }
}

void node::slow_down(std::uint32_t times) {
  if (times == 0) {
    throw error(errc::bad_argument, "slow_down: the factor must be at least 1");
  }
  parts_->slowness = times;
  if (parts_->is_up) {
    parts_->run.clockwork.slow_down(parts_->process().runs.number(), times);
  }
}

void node::occupy(duration span) {
  casty::detail::worker* const current = casty::detail::worker::current();
  const auto runs_it = [current](const auto& process) {
    return process->system != nullptr && &process->system->engine() == &current->system;
  };
  if (current == nullptr || std::ranges::none_of(parts_->processes, runs_it)) {
    throw error(errc::bad_argument, "occupy is only for a handler on " + parts_->address);
  }
  if (parts_->is_up && runs_it(parts_->processes.back())) {
    parts_->process().runs.occupy(current->number, span);
    current->interrupt_turn();
  }
}

const actor_system::message_counts& node::ended_counts() const noexcept { return parts_->ended; }

}  // namespace casty::simulation
