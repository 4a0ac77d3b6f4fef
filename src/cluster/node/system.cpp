#include "casty/cluster/system.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <charconv>
#include <cstddef>
#include <memory>
#include <new>
#include <optional>
#include <utility>

#include <boost/asio/ip/address.hpp>

#include "casty/config/settings.hpp"
#include "cluster/node/client_host.hpp"
#include "cluster/node/client_observer.hpp"
#include "cluster/node/configured_timing.hpp"
#include "cluster/node/default_data_dir.hpp"
#include "cluster/node/default_secret.hpp"
#include "cluster/node/node_membership.hpp"
#include "cluster/node/node_observer.hpp"
#include "cluster/node/node_options.hpp"
#include "cluster/node/socket_platform.hpp"
#include "cluster/node/store_options.hpp"
#include "cluster/node/unused_settings.hpp"
#include "cluster/services/storage_place.hpp"
#include "core/reject_if.hpp"
#include "net/transport/host_and_port.hpp"
#include "remote/node.hpp"
#include "remote/node_platform.hpp"
#include "runtime/messaging/ask_errors.hpp"
#include "runtime/messaging/open_requests.hpp"
#include "runtime/services/printable_text.hpp"
#include "runtime/state/worker.hpp"
#include "runtime/system/engine.hpp"

namespace casty {

namespace {

// One hostile host must leave file descriptors for other peers, and for the program.
net::endpoint_options endpoint_options_for(std::size_t descriptors) {
  net::endpoint_options options = remote::node_settings().endpoint;
  options.connections_a_host_max = std::min(options.connections_a_host_max, descriptors / 4);
  options.pending_handshakes_max = std::min(options.pending_handshakes_max, descriptors / 4);
  options.clients_max = std::min(options.clients_max, descriptors / 4);
  options.attempts_max = std::min(options.attempts_max, descriptors / 32 + 1);
  return options;
}

constexpr duration flush_timeout_max = duration::seconds(1);
constexpr duration leave_timeout = duration::seconds(11);   // the core gives up after 10 s
constexpr duration reply_timeout = duration::seconds(5);    // the default of an ask
constexpr duration lookups_timeout = duration::seconds(5);  // a name server has 4 s
constexpr duration first_reply_timeout = duration::seconds(1);
constexpr duration admission_timeout = duration::seconds(15);  // longer than a failover

// The advertised address. It has the host as configured, because the IP address may change, and
// certificates seldom contain it.
std::string known_as(const cluster_options& options, const std::string& listens_at) {
  if (!options.advertise.empty()) {
    return options.advertise;
  }
  boost::system::error_code is_no_ip;
  (void)boost::asio::ip::make_address(options.host, is_no_ip);
  return !is_no_ip ? listens_at : options.host + listens_at.substr(listens_at.rfind(':'));
}

std::string new_client_address(net::transport& transport) {
  std::array<char, 16> digits = {};
  char* const end = std::to_chars(digits.begin(), digits.end(), transport.random(), 16).ptr;
  return std::string(digits.begin(), end).append(net::client_address_suffix);
}

system_options system_options_of(const cluster_options& options) {
  return {.name = options.name,
          .workers = options.workers,
          .log = options.log,
          .log_to = options.log_to,
          .config = options.config};
}

cluster::configured_timing timing_in(const cluster_options& options) {
  const configuration* const config = options.config.get();
  return cluster::timing_of(config == nullptr ? cluster_settings() : config->cluster,
                            options.profile, options.agreed_log);
}

cluster::membership_driver_settings membership_of(const cluster_options& options,
                                                  const cluster::configured_timing& configured,
                                                  const net::node_identity& self,
                                                  remote::node_platform& platform) {
  return {.address = self.address,
          .process_incarnation = self.incarnation,
          .roles = options.roles,
          .version = options.version,
          .first = {.epoch_base = cluster::epoch_at(self.incarnation),
                    .timing = configured.timing,
                    .required_quorum = options.required_quorum},
          .gossip = configured.gossip,
          .is_local = net::is_loopback(net::parts_of(self.address).host),
          .store = cluster::has_store(options) ? platform.log_store() : nullptr};
}

}  // namespace

struct clustered_actor_system::parts {
  parts(actor_system& system, const cluster_options& options,
        std::unique_ptr<remote::node_platform> node_side)
      : platform(std::move(node_side)),
        address(known_as(options, platform->listens_at())),
        incarnation(platform->incarnation()),
        configured(timing_in(options)),
        node(system, platform->transport(),
             {.credentials = {{address, incarnation},
                              options.name,
                              options.secret,
                              options.previous_secret,
                              options.client_secret,
                              options.previous_client_secret},
              .endpoint = endpoint_options_for(platform->descriptors_max()),
              .unreachable_timeout = options.unreachable_timeout,
              .clients_may_erase = options.clients_may_erase}) {
    node.facade = ::new (facade) clustered_actor_system(detail::services_of(system), this);
    node.listen(platform->listens_at());
    membership.emplace(system, node, platform->transport(),
                       membership_of(options, configured, {address, incarnation}, *platform),
                       cluster::seed_names(address, options.seed_nodes, options.required_quorum),
                       options.data_dir, platform->log_volume(),
                       options.zone.empty() ? net::parts_of(address).host : options.zone);
    membership->services().hosting.configure(
        options, detail::services_of(system)->owned_platform != nullptr);
    membership->services().hosting.await_cluster = [this](const std::string& type) {
      await_cluster(type);
    };
    enlist(detail::services_of(system)->measures.sources, membership->services().hosting.findings);
    membership->services().transfers.awaits_import = options.awaits_import;
    membership->clients().set_limit(options.clients_max);
    has_cluster = cluster::is_member(options);
    if (detail::services_of(system)->owned_platform != nullptr) {
      observer.emplace(cluster::node_observer::parts{system, platform->transport(), node,
                                                     *membership, has_cluster},
                       address);
    }
    if (has_cluster) {
      start_membership();
    }
    node.finish_jobs = [this](duration timeout) { return finish_jobs(timeout); };
    node.has_shards = [this] { return has_entities(); };
    node.pass_shards = [this](std::shared_ptr<detail::shard_pass> pass) {
      platform->transport().post(
          [this, pass = std::move(pass)] { services().shards.finish(pass); });
    };
    node.leave_cluster = [this] { leave_cluster(); };
    node.program_started = [this, &system, has_storage = !options.storage.empty()] {
      membership->services().hosting.run_start_checks();
      ++node.start_declarations;
      detail::services_of(system)->measures.is_ready_without_observer = has_storage;
      platform->transport().post([this] { membership->program_started(); });
    };
    platform->start();
  }

  parts(actor_system& system, const client_options& options,
        std::unique_ptr<remote::node_platform> node_side)
      : platform(std::move(node_side)),
        address(new_client_address(platform->transport())),
        incarnation(platform->incarnation()),
        node(system, platform->transport(),
             {.credentials = {{address, incarnation}, options.name, options.secret},
              .requests_max = options.requests_max}),
        client(std::make_unique<cluster::client_host>(system, node, *platform, options)) {
    node.facade = ::new (facade) cluster_client(detail::services_of(system), this);
    if (detail::services_of(system)->owned_platform != nullptr) {
      client_observer.emplace(
          cluster::client_observer::parts{platform->transport(), node, *client});
    }
    node.finish_jobs = [this](duration timeout) {
      finish_jobs(timeout);
      return true;  // handlers must finish while the session lasts
    };
    node.leave_cluster = [this] {
      finish_requests(platform->transport().now());
      client->leave();
      node.fail_asks(&detail::is_counted_request);
    };
    platform->start();
  }

  [[nodiscard]] const cluster::node_services& services() const noexcept {
    return client != nullptr ? client->services() : membership->services();
  }
  [[nodiscard]] cluster::member_events& events() noexcept {
    return client != nullptr ? client->events() : membership->events();
  }

  void start_membership() {
    if (!membership->start()) {
      return;
    }
    for (const cluster::corrected_key& each : configured.corrections) {
      node.facade->log().warning("a key of the configuration gets another value",
                                 {{"key", each.key},
                                  {"configured", each.configured},
                                  {"used", each.used},
                                  {"reason", each.reason}});
    }
    unused_entries.emplace(node.facade->log(), platform->transport(), membership->services().shards,
                           node.system()->config);
    platform->take_requests(
        [this](std::string_view request) { return membership->reply(request); });
  }

  // A node that has only done remoting becomes a cluster of one.
  cluster::node_membership& started_membership() {
    if (!has_cluster.exchange(true)) {
      platform->transport().post([this] { start_membership(); });
    }
    return *membership;
  }

  // A running cluster replies at once, but may need some seconds to admit the node. After a restart
  // of all nodes, it still lists their former incarnations, which send no records.
  void await_cluster(const std::string& type) {
    const duration silent_at = platform->transport().now() + first_reply_timeout;
    const auto is_known = [&] {
      const cluster::node_services& services = membership->services();
      if (const std::optional<bool> is_in_memory = services.shards.is_in_memory(type)) {
        return !*is_in_memory || services.journals.has_all_records();
      }
      return platform->transport().now() >= silent_at && !membership->may_have_cluster();
    };
    if (!detail::worker::is_worker_thread()) {
      platform->wait_until(is_known, admission_timeout);
    }
  }

  // Throws if a name in `seed_nodes` has several addresses, and `required_quorum` is missing.
  static void check_seed_names(clustered_actor_system& node, const cluster_options& options) {
    const std::optional<cluster::node_membership>& membership = node.parts_->membership;
    if (options.required_quorum != 0 || membership->seeds().names().empty()) {
      return;
    }
    std::string missing;
    node.parts_->platform->wait_until(
        [&] {
          missing = membership->seeds().missing_quorum();
          return !membership->is_forming() || membership->seeds().is_complete();
        },
        lookups_timeout);
    if (!missing.empty()) {
      node.end();
      throw error(errc::bad_argument, missing);
    }
  }

  // False if the node has no distributed data.
  bool pass_data_phase(cluster::data_phase phase, duration timeout, std::string_view if_late) {
    const auto objects = services().data.list();
    if (objects.empty()) {
      return false;
    }
    for (const auto& each : objects) {
      each->begin_phase(phase);
    }
    const auto has_ended = [&] {
      return std::ranges::all_of(objects, &cluster::data_object::has_ended_phase);
    };
    platform->wait_until(has_ended, timeout);
    if (!has_ended() && !node.system()->is_killed) {
      node.facade->log().warning(if_late, {{"waited_ms", timeout.count() / 1'000'000}});
    }
    return true;
  }

  [[nodiscard]] bool has_entities() const {
    return has_cluster && !services().shards.type_names().empty();
  }

  bool finish_jobs(duration timeout) {
    return pass_data_phase(cluster::data_phase::finishing_jobs, timeout,
                           "reserved elements were not acknowledged in time, and will return; "
                           "shutdown_deadline_seconds sets twice this time");
  }

  void finish_requests(duration since) {
    services().shards.node_terminates();
    pass_data_phase(cluster::data_phase::closing, reply_timeout,
                    "operations on distributed data are still open, and may be lost");
    platform->wait_until([this] { return !detail::has_open_requests(*node.system()); },
                         since + reply_timeout - platform->transport().now());
  }

  void leave_cluster() {
    // A member that leaves in order counts as empty, so gossip must spread its refusal first.
    if (has_cluster && membership->services().copies.has_refused()) {
      platform->wait_until([] { return false; }, duration::seconds(2));
    }
    const duration since = platform->transport().now();
    const bool had_entities = has_entities();
    if (had_entities) {
      finish_requests(since);
    }
    platform->transport().post([this, since] { membership->leave(since); });
    for (bool stays = has_cluster; std::exchange(stays, false);) {
      const auto has_left = [&] {
        stays = !membership->has_left() && membership->leaving().delays_leaving();
        node.has_lost_copies = membership->leaving().has_lost_copies();
        return membership->has_left();
      };
      platform->wait_until(has_left, leave_timeout);
    }
    if (had_entities) {  // this node forwards the replies to some asks
      // A long wait for copies has used up this time.
      const duration left =
          since + reply_timeout + leave_timeout + reply_timeout - platform->transport().now();
      platform->wait_until([this] { return node.owed() == 0; },
                           std::clamp(left, flush_timeout_max, reply_timeout));
      node.fail_asks(&detail::is_counted_request);
    }
  }

  std::unique_ptr<remote::node_platform> platform;
  std::string address;
  std::uint64_t incarnation;
  cluster::configured_timing configured;
  remote::node node;
  std::atomic<bool> has_cluster = false;  // the membership has started, or is about to
  std::optional<cluster::node_membership> membership;
  std::optional<cluster::unused_entries> unused_entries;
  std::unique_ptr<cluster::client_host> client;             // in place of `membership`
  std::optional<cluster::node_observer> observer;           // a simulated node has none
  std::optional<cluster::client_observer> client_observer;  // in place of `observer`
  // The system as its actors see it. It outlives the user's object if a thread is left behind.
  alignas(cluster_client) unsigned char facade[sizeof(cluster_client)];
};

clustered_actor_system::clustered_actor_system(const cluster_options& options)
    : actor_system(system_options_of(options)) {
  cluster::check_options(options);
  cluster_options settled = cluster::with_default_secret(options);
  auto network = std::make_unique<cluster::socket_platform>(*this, settled);
  if (cluster::derives_data_dir(options)) {
    settled.data_dir = cluster::prepare_default_data_dir(options, log());
  } else if (!options.data_dir.empty()) {
    cluster::check_owner_of_data_dir(options);
  }
  settled.data_dir = cluster::resolved_path(settled.data_dir);
  parts_ = std::make_unique<parts>(*this, settled, std::move(network));
  if (!options.data_dir.empty()) {
    cluster::record_owner_of_data_dir(options, log());
  }
  parts::check_seed_names(*this, options);
  if (options.required_quorum != 0) {
    wait_for_members(options);
  }
}

clustered_actor_system::clustered_actor_system(const cluster_options& options,
                                               const platform& platform,
                                               std::unique_ptr<remote::node_platform> network)
    : actor_system(system_options_of(options), platform) {
  cluster_options settled = options;
  if (cluster::derives_data_dir(options)) {
    settled.data_dir = cluster::default_data_dir_of(cluster::sqlite_path_of(options.storage));
  }
  parts_ = std::make_unique<parts>(*this, settled, std::move(network));
  parts::check_seed_names(*this, options);
}

clustered_actor_system::clustered_actor_system(const client_options& options,
                                               std::in_place_t /*as_client*/)
    : actor_system(system_options_of(cluster::node_options_of(options))),
      parts_(std::make_unique<parts>(
          *this, cluster::with_default_secret(options),
          std::make_unique<cluster::socket_platform>(*this, cluster::node_options_of(options),
                                                     net::look_up_name, false))) {}

clustered_actor_system::clustered_actor_system(const client_options& options,
                                               const platform& platform,
                                               std::unique_ptr<remote::node_platform> network,
                                               std::in_place_t /*as_client*/)
    : actor_system(system_options_of(cluster::node_options_of(options)), platform),
      parts_(std::make_unique<parts>(*this, options, std::move(network))) {}

cluster_client::cluster_client(const client_options& options)
    : clustered_actor_system(options, std::in_place) {
  if (options.start_timeout > duration()) {
    parts_->client->await_session(options.start_timeout);
  }
}

bool cluster_client::is_connected() const noexcept { return parts_->services().shards.has_lease(); }

clustered_actor_system::clustered_actor_system(detail::system_services* inside,
                                               parts* known) noexcept
    : actor_system(inside), parts_(known) {}

// A constructor that throws has no destructor, so the node ends here.
void clustered_actor_system::wait_for_members(const cluster_options& options) {
  const auto is_up = [](const cluster_member& each) { return each.status == member_status::up; };
  const auto has_quorum = [&] {
    const std::vector<cluster_member> present = members();
    return std::ranges::count_if(present, is_up) >=
           static_cast<std::ptrdiff_t>(options.required_quorum);
  };
  bool is_complete = false;
  parts_->platform->wait_until([&] { return is_complete = has_quorum(); }, options.start_timeout);
  if (is_complete) {
    return;
  }
  std::string missing;
  const auto note_obstacles = [&] {  // on the network's thread
    missing.clear();
    for (const std::string& each : parts_->membership->missing_founders()) {
      missing += (missing.empty() ? "; not reached: " : ", ") + each;
    }
    const std::string problem = parts_->membership->seeds().problem();
    if (parts_->membership->is_forming() && !problem.empty()) {
      missing += "; " + problem;
    }
    if (const std::string blocked = parts_->membership->blockage(); !blocked.empty()) {
      missing += ". " + blocked;
    }
    return true;
  };
  parts_->platform->wait_until(note_obstacles, duration::seconds(1));
  const std::size_t present = members().size();
  end();
  throw error(errc::unavailable, std::to_string(present) + " of required_quorum = " +
                                     std::to_string(options.required_quorum) +
                                     " members are up after start_timeout" + missing);
}

void clustered_actor_system::started() { parts_->node.program_started(); }

journal clustered_actor_system::storage() {
  parts_->services().require_member("storage");
  return parts_->services().hosting.opened_storage(log());
}

std::vector<cluster_member> clustered_actor_system::members() const {
  return parts_->events().members();
}

std::uint64_t clustered_actor_system::add_member_subscriber(detail::member_subscriber subscriber,
                                                            const detail::actor_handle& actor) {
  return parts_->events().subscribe(std::move(subscriber), actor);
}

template <>
inline constexpr std::string_view detail::request_name<barrier_passed> = "barrier";
template <>
inline constexpr detail::reply_operations
    detail::reply_operations_of<barrier_passed, barrier_passed> = [] {
      reply_operations operations = reply_operations_of<barrier_passed>;
      operations.request = request_name<barrier_passed>;
      operations.bytes += lookup_target_bytes;
      operations.chain = detail::chain_of(operations.bytes);
      return operations;
    }();

future<barrier_passed> clustered_actor_system::barrier(std::string_view name, std::uint32_t parties,
                                                       duration timeout) {
  parts_->services().require_member("barrier");
  if (parties == 0 || name.size() > cluster::cluster_state::name_bytes_max) {
    throw error(errc::bad_argument,
                parties == 0 ? "a barrier needs at least one party"
                             : "the name of a barrier has " + std::to_string(name.size()) +
                                   " bytes; the limit is " +
                                   std::to_string(cluster::cluster_state::name_bytes_max));
  }
  detail::ask_state* const ask = detail::open_ask_for<barrier_passed, barrier_passed>(inside());
  auto passed = detail::ask_access::make<future<barrier_passed>>(ask);
  detail::describe_request(
      ask, ' ' + detail::quoted_name(name) + " for " + std::to_string(parties) + " parties");
  const duration now = parts_->platform->transport().now();
  parts_->started_membership().barriers().arrive(
      std::string(name), {.asker = detail::reply_access::make<barrier_passed>(ask),
                          .ask = ask,
                          .parties = parties,
                          .deadline = now + timeout});
  return std::move(passed).within(duration::max());
}

// Ends the actors first, because they use the node. Then waits until their messages are sent, but
// only for a limited time, because peers may not accept them.
bool clustered_actor_system::terminate_and_flush() {
  (void)terminate();
  parts_->platform->wait_until([this] { return parts_->node.is_idle(); }, flush_timeout_max);
  return detail::engine_of(*inside()).has_ended();
}

clustered_actor_system::~clustered_actor_system() { end(); }

void clustered_actor_system::end() {
  const detail::non_worker_scope scope;  // the caller may be an actor of another system
  const bool have_ended = terminate_and_flush();
  parts_->observer.reset();
  parts_->client_observer.reset();
  parts_->platform->stop();
  if (!have_ended) {
    (void)parts_.release();  // some actors still run, and may send messages
  }
}

detail::shard_directory& detail::shards_of(clustered_actor_system& node) {
  return cluster_services_of(node).shards;
}

const cluster::node_services& detail::cluster_services_of(clustered_actor_system& node) {
  return node.parts_->client != nullptr ? node.parts_->services()
                                        : node.parts_->started_membership().services();
}

// For refs in messages. Another node must not make this one a cluster.
detail::shard_directory& detail::shards_of(system_services* system) {
  return system->node.load(std::memory_order_acquire)->facade->parts_->services().shards;
}

const std::string& clustered_actor_system::address() const noexcept { return parts_->address; }

detail::remote_node& clustered_actor_system::remote() noexcept { return parts_->node; }

clustered_actor_system& node_of(actor_system& system) {
  const detail::node_link* const node =
      detail::services_of(system)->node.load(std::memory_order_acquire);
  if (node == nullptr || node->facade == nullptr) {
    throw error(errc::bad_argument, "the system '" + std::string(system.name()) +
                                        "' is not a node: make a casty::clustered_actor_system");
  }
  return *node->facade;
}

cluster_client& client_of(actor_system& system) {
  clustered_actor_system& node = node_of(system);
  reject_if(!net::is_client_address(node.address()),
            "the node " + node.address() + " is not a cluster_client");
  return static_cast<cluster_client&>(node);
}

}  // namespace casty
