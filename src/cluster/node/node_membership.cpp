#include "cluster/node/node_membership.hpp"

#include <filesystem>
#include <functional>
#include <utility>
#include <variant>

#include "casty/runtime/events.hpp"
#include "cluster/services/storage_place.hpp"
#include "cluster/state/list_text.hpp"
#include "consensus/sqlite_storage.hpp"
#include "core/error_detail.hpp"
#include "net/transport/blocking_thread.hpp"
#include "runtime/system/engine.hpp"

namespace casty::cluster {

namespace {

constexpr duration maintenance_interval = duration::seconds(10);
// A log that is not closed is as safe as after a crash.
constexpr duration log_close_timeout = duration::seconds(2);
constexpr duration lookup_interval = duration::seconds(1);
constexpr duration unused_max = duration::seconds(30);  // then a connection is closed

membership_driver_settings with_duties(membership_driver_settings settings,
                                       const node_shards& shards, const client_service& clients) {
  settings.duties = {
      std::make_shared<shard_allocator>(&shards.strategies(), &shards.has_busy_entities()),
      clients.duty()};
  return settings;
}

duration finishing_time_of(actor_system& system) noexcept {
  const auto& engine = static_cast<const detail::engine&>(*detail::services_of(system));
  return engine.drain_timeout + duration::nanoseconds(engine.shutdown_deadline.count() / 2);
}

}  // namespace

// Writes the agreed log to the disk.
class node_membership::log_thread final : public consensus::disk_thread {
 public:
  explicit log_thread(node_membership& owner)
      : owner_(owner), thread_(owner.transport_, "casty-agreedlog", log_close_timeout) {}

  void run(std::function<void()> work, std::function<void()> done) override {
    thread_.run(std::move(work), [this, done = std::move(done)] {
      done();
      owner_.log_written();
    });
  }

 private:
  node_membership& owner_;
  net::blocking_thread thread_;
};

node_membership::node_membership(actor_system& system, remote::node& node,
                                 net::transport& transport, membership_driver_settings settings,
                                 seed_names seeds, std::string data_dir,
                                 consensus::log_volume* volume, std::string zone)
    : system_(system),
      node_(node),
      transport_(transport),
      data_dir_(std::move(data_dir)),
      volume_(volume),
      address_(settings.address),
      own_timing_(settings.first.timing),
      services_({.core = [this] { return driver_.core(); },
                 .has_left = [this] { return driver_.has_left(); },
                 .request_change =
                     [this](std::uint64_t token, const change& wanted) {
                       clock_.when_settled([=, this] { driver_.request_change(token, wanted); });
                     },
                 .write_record = std::bind_front(&membership_driver::write_record, &driver_),
                 .request = std::bind_front(&membership_driver::request, &driver_),
                 .keep_debts = std::bind_front(&membership_driver::keep_debts, &driver_),
                 .kept_debts = std::bind_front(&membership_driver::kept_debts, &driver_)}),
      events_(system, transport, services_, true),
      clock_(system.log(), *detail::services_of(system), transport, services_,
             std::bind_front(&membership_driver::request, &driver_)),
      barriers_(system.log(), transport, services_),
      copies_(system.log(), transport, services_, std::move(zone), settings.store),
      losses_(system.log(), transport, services_, copies_, system.event_stream()),
      journals_(transport, services_),
      sessions_(transport, services_),
      shards_(system.log(), transport, settings.roles, services_, copies_, journals_),
      leaving_(system.log(), transport, services_, copies_, shards_,
               detail::services_of(system)->is_terminating, finishing_time_of(system)),
      clients_(node, transport, services_, [this] { return driver_.core(); }),
      seeds_(std::move(seeds)),
      admin_({.cluster = std::string(system.name()),
              .address = settings.address,
              .required_quorum = settings.first.required_quorum,
              .unused = std::bind_front(&dormant_types::list, &dormant_),
              .has_bad_link = std::bind_front(&remote::node::has_bad_link, &node),
              .link_problems = std::bind_front(&remote::node::link_problems, &node)},
             seeds_, driver_, journals_, shards_, copy_admin(services_, copies_), data_admin(data_),
             transfer_admin(system, transfers_), listing_admin(system)),
      driver_(with_duties(std::move(settings), shards_, clients_), *this) {
  copies_.reports().set_link_problems(std::bind_front(&remote::node::link_problems, &node));
}

dormant_types::sources node_membership::dormancy_sources() {
  return {.has_started = [this](member_id id) { return copies_.answers().has_started(id); },
          .is_spawned_here = [this](const auto& type) { return shards_.find(type) != nullptr; },
          .missing_members = [this] { return admin_.missing().read(now()); }};
}

bool node_membership::start() {
  if (is_terminating_) {
    return false;
  }
  receptionist_.emplace(
      system_, node_, address_,
      [this](const std::string& key, const std::optional<std::string>& value) {
        transport_.post([this, key, value] { services_.write_record(key, value); });
      });
  services_.attach(clock_);
  services_.attach(*receptionist_);
  services_.attach(copies_);
  services_.attach(losses_);
  services_.attach(leaving_);
  copies_.on_answers([this] { losses_.report_forks(); });
  services_.attach(sessions_);  // before the shards deliver messages of a new member
  services_.attach(shards_);
  services_.attach(barriers_);
  services_.attach(clients_);
  services_.attach(dormant_);
  services_.attach(orders_);
  services_.attach(imports_);
  losses_.is_dormant = [this](const std::string& type) { return dormant_.list().is_dormant(type); };
  if (const std::string problem = seeds_.loopback_problem(true); !problem.empty()) {
    system_.log().warning("no cluster can form yet", {{"reason", problem}});
  }
  node_.set_receiver(*this);
  driver_.set_founders(seeds_.founders());
  note_membership(false);
  driver_.start();
  if (transfers_.awaits_import) {
    services_.write_record(awaits_import_key, "1");
  }
  run_maintenance();
  if (!seeds_.names().empty()) {
    look_up_seeds(0);
  }
  return true;
}

node_membership::~node_membership() = default;

std::unique_ptr<consensus::raft_storage> node_membership::open_storage() {
  if (data_dir_.empty()) {
    return std::make_unique<consensus::memory_storage>();
  }
  if (volume_ != nullptr) {
    return volume_->open([this] { log_written(); });
  }
  if (log_thread_ == nullptr) {
    log_thread_ = std::make_unique<log_thread>(*this);
  }
  const std::string file = agreed_log_file_of(data_dir_);
  return std::make_unique<consensus::sqlite_storage>(
      file, *log_thread_, [log = system_.log(), file](std::string_view damage) {
        log.error("the stored cluster state is damaged and is deleted; check the disk",
                  {{"file", file}, {"reason", damage}});
      });
}

// The copy follows the last write of the log, and precedes the creation of the next one.
void node_membership::keep_split_log() {
  if (log_thread_ == nullptr) {
    return;
  }
  const auto copy = [folder = std::filesystem::path(data_dir_)] {
    for (const std::string suffix : {"", "-wal"}) {
      std::error_code ignored;  // it only helps to find out what has happened
      std::filesystem::copy_file(folder / ("cluster.db" + suffix), folder / ("split.db" + suffix),
                                 std::filesystem::copy_options::overwrite_existing, ignored);
    }
  };
  log_thread_->run(copy, [] {});
}

void node_membership::split_found(const std::vector<std::string>& rivals) {
  system_.log().error(
      "two clusters have the same id, because a data_dir was restored or cloned; locks and "
      "singletons may have existed twice. The smaller cluster now joins the other one",
      {{"other_members", list_text(rivals)}});
}

void node_membership::log_written() {
  driver_.log_written();
  disk_changed();
}

void node_membership::disk_changed() {
  const std::optional<error> failure = driver_.disk_failure();
  const errc code = failure ? failure->code() : errc{};
  const errc former = std::exchange(logged_disk_failure_, code);
  if (former == code) {
    return;
  }
  if (code == errc::full) {
    system_.log().error("the disk is full; this node does not vote or lead until there is space",
                        {{"reason", "disk_full"}, {"data_dir", data_dir_}});
  } else if (failure) {
    system_.log().error("the disk fails; this node does not vote or lead until it works again",
                        {{"reason", "disk_error"}, {"error", detail::detail_of(*failure)}});
  } else if (!is_terminating_) {  // a node that ends only gives up its attempts
    system_.log().info(former == errc::full ? "the disk has space again" : "the disk works again",
                       {{"data_dir", data_dir_}});
  }
}

std::vector<std::string> node_membership::missing_founders() const {
  return driver_.core() == nullptr || !driver_.awaited_seeds().empty()
             ? std::vector<std::string>()
             : driver_.core()->missing_founders();
}

// Looks up one name after the other, and then all again.
void node_membership::look_up_seeds(std::size_t done) {
  if (done < seeds_.names().size() && driver_.is_forming()) {
    const std::string& name = seeds_.names()[done];
    seed_lookup_ = transport_.resolve(
        name, [this, &name, done](const std::vector<std::string>& found, std::string_view reason) {
          seeds_.resolved(name, found, reason);
          look_up_seeds(done + 1);
        });
    return;
  }
  if (seeds_.is_complete()) {
    driver_.set_founders(seeds_.founders());
  }
  seed_lookup_ = transport_.after(lookup_interval, [this] { look_up_seeds(0); });
}

// Logs the reason why no cluster forms, and closes unused connections.
void node_membership::run_maintenance() {
  const duration now = transport_.now();
  if (maintenance_timer_ != nullptr && driver_.is_forming()) {
    if (const std::string problem = seeds_.problem(); !problem.empty()) {
      system_.log().warning("no cluster can form yet", {{"reason", problem}});
    }
    for (const std::string& each : missing_founders()) {
      system_.log().warning("no cluster can form without this founder", {{"address", each}});
    }
  }
  // At the first call, the seeds have had no time to reply.
  if (const std::string problem = admin_.missing_majority(this->now());
      !problem.empty() && maintenance_timer_ != nullptr) {
    system_.log().warning("this node waits for the majority of its cluster", {{"reason", problem}});
  }
  if (const std::string failure = driver_.store_failure(); !failure.empty()) {
    store_changed(failure);
  }
  check_disk();
  is_too_large_logged_ = false;
  std::erase_if(sent_at_, [&](const auto& each) {
    const bool is_unused = now - each.second > unused_max;
    if (is_unused) {
      node_.end_best_effort(each.first);
    }
    return is_unused;
  });
  maintenance_timer_ = transport_.after(maintenance_interval, [this] { run_maintenance(); });
}

void node_membership::check_disk() {
  storage_findings& findings = *named_services_.hosting.findings;
  if (std::string file = findings.file(); !file.empty()) {
    const auto space = std::make_shared<std::optional<os::disk_space>>();
    disk_checks_.begin([space, file = std::move(file)] { *space = os::space_at(file); },
                       [this, &findings, space] { findings.note_space(*space, system_.log()); });
  }
}

void node_membership::send(const std::string& address, consensus::message_lane lane,
                           byte_view message) {
  if (address == address_) {
    return;  // to an earlier incarnation of this node
  }
  const bool is_bulk = lane == consensus::message_lane::bulk;
  try {
    node_.send_best_effort(address, is_bulk ? net::lane::bulk : net::lane::control, message);
    sent_at_[address] = transport_.now();
  } catch (const error& failed) {  // an invalid address, perhaps from the list of another founder
    system_.log().warning("a message about the cluster cannot be sent",
                          {{"address", address}, {"reason", failed.what()}});
  }
}

void node_membership::state_changed() {
  const cluster_state* const state = services_.state();
  if (state != nullptr) {
    if (!events_.has_members()) {
      check_timing(state->get().timing);
    }
    check_single_seed(*state);
  }
  events_.set_members(state);
  note_membership(driver_.core() != nullptr && driver_.core()->self() != 0);
  admin_.state_changed(now());
  services_.state_changed();
}

// A node that founds its cluster alone is a member within moments, so requests may wait for that.
void node_membership::note_membership(bool is_member) {
  const auto is_alone = [this] {
    const auto is_own = [this](const std::string& each) { return each == address_; };
    return !driver_.has_store() && seeds_.names().empty() &&
           std::ranges::all_of(seeds_.founders().addresses, is_own);
  };
  detail::services_of(system_)->measures.awaits_cluster = !is_member && !is_alone();
}

void node_membership::check_single_seed(const cluster_state& state) {
  if (state.members().size() >= 3 && state.get().founders.size() == 1 &&
      state.get().required_quorum <= 1 && data_dir_.empty() && !driver_.has_store() &&
      !std::exchange(is_single_seed_logged_, true)) {
    system_.log().warning(
        "this cluster has a single seed node, which forms a second, empty cluster if it restarts "
        "during a partition; list three seed_nodes, set data_dir, or set required_quorum above "
        "half of the nodes",
        {{"seed_node", state.get().founders.front().address}});
  }
}

void node_membership::check_timing(const cluster_timing& agreed) {
  if (agreed == own_timing_) {
    return;
  }
  const auto in_ms = [](std::chrono::milliseconds time) { return std::int64_t{time.count()}; };
  system_.log().warning(
      "this node uses the profile, heartbeat and failure_detector with which its cluster has "
      "formed, not its own; they change when a new cluster forms",
      {{"profile", agreed.election_timeout == fast_timing().election_timeout ? "fast" : "default"},
       {"member_lease_seconds", std::chrono::duration<double>(agreed.member_lease).count()},
       {"interval_seconds", std::chrono::duration<double>(agreed.heartbeat).count()},
       {"threshold", agreed.phi_threshold},
       {"max_sample_size", std::uint64_t{agreed.samples_max}},
       {"min_std_deviation_ms", in_ms(agreed.deviation_min)},
       {"acceptable_heartbeat_pause_ms", in_ms(agreed.acceptable_pause)},
       {"first_heartbeat_estimate_ms", in_ms(agreed.first_interval)}});
}

void node_membership::happened(const cluster_event& event) {
  const auto* const changed = std::get_if<member_event>(&event);
  if (changed == nullptr) {
    return;
  }
  const node_description& subject = changed->subject.node;
  if (changed->kind == member_event_kind::removed) {
    node_.node_left(subject.address);
    admin_.member_removed(now(), changed->subject);
    // A member that leaves gracefully sends `goodbye` when its actors have stopped.
    if (changed->subject.status != member_status::leaving) {
      node_.node_removed(subject.address, subject.incarnation / incarnations_per_process);
    }
  } else if (changed->kind == member_event_kind::up) {
    node_.node_joined(subject.address);
  }
  events_.publish(*changed);
}

void node_membership::lease_changed(local_event changed) {
  services_.lease_changed(changed == local_event::renewed);
  if (changed == local_event::lapsed) {
    system_.log().warning("this node has no contact with the leader of its cluster");
    system_.event_stream().publish(lease_lapsed{});
  } else {
    system_.event_stream().publish(lease_renewed{});
  }
}

void node_membership::record_refused(const std::string& reason) {
  system_.log().warning("other members do not learn the latest services of this node",
                        {{"reason", reason}});
}

void node_membership::too_large(const char* content, std::size_t bytes, std::size_t bytes_max) {
  if (!std::exchange(is_too_large_logged_, true)) {
    system_.log().error(
        "the agreed log refuses content that is too large; use shorter names, or fewer shards",
        {{"content", content},
         {"bytes", std::uint64_t{bytes}},
         {"limit", std::uint64_t{bytes_max}}});
  }
}

// The reason may change with each attempt, for example between the endpoints of etcd.
void node_membership::store_changed(const std::string& failure) {
  shards_.store_changed(failure);
  if (failure.empty()) {
    if (std::exchange(is_store_failure_logged_, false)) {
      system_.log().info("the store of the agreed log works again");
    }
  } else if (!store_failure_logged_at_ ||
             now() - *store_failure_logged_at_ >= duration::seconds(5)) {
    store_failure_logged_at_ = now();
    is_store_failure_logged_ = true;
    system_.log().warning("the store of the agreed log cannot be used", {{"reason", failure}});
  }
}

// A link between members may be broken for a long time. Then the refs of the receptionist must be
// replaced.
void node_membership::refs_ended(const std::string& address) {
  const membership* const core = driver_.core();
  const member* const found =
      core == nullptr || core->state() == nullptr ? nullptr : core->state()->find_address(address);
  if (found != nullptr) {
    for (const std::string& key : receptionist_->keys_of(found->id)) {
      record_changed(found->id, key);
    }
  }
}

void node_membership::ended(const ending& reason) {
  const bool was_member = events_.has_members();
  events_.set_members(nullptr);
  note_membership(false);
  services_.member_ended({.has_given_up = reason.reason == end_reason::gave_up,
                          .is_terminating = is_terminating_,
                          .was_split = reason.reason == end_reason::split});
  admin_.membership_ended();
  std::string text;
  switch (reason.reason) {
    case end_reason::left:
      return;
    case end_reason::removed:
      text = driver_.store_failure().empty() ? "the other members could not reach this node"
                                             : "this node could not read the agreed log";
      break;
    case end_reason::gave_up:
      text = "the cluster can no longer elect a leader, or has found an older cluster";
      break;
    case end_reason::corrupt:
      text = "the agreed log cannot be used: " + reason.detail;
      break;
    case end_reason::changed:
      text = "an operator continues the cluster on this node";
      break;
    case end_reason::replaced:
      text = "the store has lost entries of the agreed log, or holds another cluster";
      break;
    case end_reason::split:
      text = "it was in a second cluster with the same id";
      keep_split_log();
      break;
  }
  if (was_member || reason.reason != end_reason::changed) {
    admin_.explain_ending(text);
  }
  if (was_member) {
    system_.log().warning("this node was removed from its cluster", {{"reason", text}});
    events_.publish_removal(text);
  } else if (reason.reason == end_reason::corrupt) {
    system_.log().warning("this node cannot join its cluster", {{"reason", text}});
  }
}

void node_membership::founder_met(const std::string& advertised) {
  if (driver_.is_forming() && seeds_.node_met(advertised)) {
    driver_.set_founders(seeds_.founders());
  }
}

// Later, because the connection that was refused is among the callers.
void node_membership::respelled(const std::string& called, const std::string& advertised) {
  transport_.post([this, called, advertised] {
    if (driver_.is_forming()) {
      founder_met(advertised);
      node_.end_best_effort(called);
    }
  });
}

void node_membership::received(const net::node_identity& from, byte_view message) {
  if (net::is_client_address(from.address)) {
    clients_.receive(from, message);
    return;
  }
  founder_met(from.address);
  admin_.message_received(now(), from.address);
  driver_.receive(from.address, message);
}

void node_membership::connection_refused(const std::string& address) {
  driver_.request(cluster::connection_refused{address});
  const membership* const core = driver_.core();
  if (core != nullptr && core->seeks_founders()) {
    for (const node_description& founder : core->state()->get().founders) {
      if (founder.address == address) {
        node_.end_best_effort(address);  // the next message connects at once
      }
    }
  }
}

}  // namespace casty::cluster
