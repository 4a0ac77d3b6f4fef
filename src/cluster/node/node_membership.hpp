/// @file
/// Makes a node a member of a cluster: connects its membership with its network, its log and its
/// event stream.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "casty/runtime/system.hpp"
#include "cluster/admin/admin_requests.hpp"
#include "cluster/clients/client_service.hpp"
#include "cluster/driver/attached_services.hpp"
#include "cluster/driver/membership_driver.hpp"
#include "cluster/driver/seed_names.hpp"
#include "cluster/node/member_events.hpp"
#include "cluster/services/cluster_clock.hpp"
#include "cluster/services/dormant_types.hpp"
#include "cluster/services/leave_watch.hpp"
#include "cluster/services/loss_watch.hpp"
#include "cluster/services/node_barriers.hpp"
#include "cluster/services/node_copies.hpp"
#include "cluster/services/node_services.hpp"
#include "cluster/services/shared_services.hpp"
#include "cluster/services/storage_orders.hpp"
#include "consensus/log_volume.hpp"
#include "net/transport/file_checks.hpp"
#include "remote/node.hpp"

namespace casty::cluster {

/// Without `data_dir`, the agreed log is in memory.
///
/// @thread  The network's, except where noted. It is made and ended while that thread does not run.
class node_membership final : private membership_host, private remote::cluster_messages {
 public:
  node_membership(actor_system& system, remote::node& node, net::transport& transport,
                  membership_driver_settings settings, seed_names seeds, std::string data_dir,
                  consensus::log_volume* volume, std::string zone);
  ~node_membership();

  /// Forms or joins a cluster. Before this call, the node only does remoting.
  ///
  /// @returns  False if the node terminates already.
  /// @throws   `casty::error` with unavailable, from `data_dir`.
  bool start();

  /// @thread  Any.
  [[nodiscard]] member_events& events() noexcept { return events_; }
  /// Founders for which this node waits.
  [[nodiscard]] std::vector<std::string> missing_founders() const;
  /// False if this node waits to form a cluster, and no member has replied lately.
  [[nodiscard]] bool may_have_cluster() const {
    return driver_.core() == nullptr || driver_.core()->may_have_cluster();
  }
  /// See `admin::blockage`.
  [[nodiscard]] std::string blockage() const { return admin_.blockage(now()); }
  /// The names in `seed_nodes`. They matter while this node has no cluster.
  [[nodiscard]] const seed_names& seeds() const noexcept { return seeds_; }
  [[nodiscard]] bool is_forming() const noexcept { return driver_.is_forming(); }

  /// @thread  Any.
  [[nodiscard]] node_barriers& barriers() noexcept { return barriers_; }
  /// @thread  Any.
  [[nodiscard]] const node_services& services() const noexcept { return named_services_; }
  /// Replies to a request of the program `casty`.
  [[nodiscard]] std::string reply(std::string_view request) {
    return reply_to_request(admin_, now(), request);
  }
  [[nodiscard]] admin& administration() noexcept { return admin_; }

  [[nodiscard]] client_service& clients() noexcept { return clients_; }
  void program_started() { copies_.started(); }
  /// This node terminates, since that time.
  void leave(duration since) {
    is_terminating_ = true;
    driver_.leave();
    leaving_.begin(since);
  }
  [[nodiscard]] const leave_watch& leaving() const noexcept { return leaving_; }
  [[nodiscard]] bool has_left() const noexcept { return driver_.has_left(); }

 private:
  class log_thread;

  // membership_host
  [[nodiscard]] duration now() const override { return transport_.boot_time(); }
  [[nodiscard]] std::unique_ptr<net::operation> after(duration span,
                                                      std::function<void()> then) override {
    return transport_.after(span, std::move(then));
  }
  [[nodiscard]] std::uint64_t random() override { return transport_.random(); }
  void send(const std::string& address, consensus::message_lane lane, byte_view message) override;
  [[nodiscard]] std::unique_ptr<consensus::raft_storage> open_storage() override;
  void state_changed() override;
  void happened(const cluster_event& event) override;
  void lease_changed(local_event changed) override;
  void lease_extended(duration until) override { services_.lease_extended(until); }
  void service_message_received(const service_message& message) override {
    services_.received(message);
  }
  void change_ended(const cluster::change_ended& ended) override { services_.change_ended(ended); }
  void record_changed(member_id writer, const std::string& key) override {
    services_.record_changed(writer, key);
  }
  void record_refused(const std::string& reason) override;
  void too_large(const char* content, std::size_t bytes, std::size_t bytes_max) override;
  void disk_changed() override;
  void store_changed(const std::string& failure) override;
  void clock_message_received(const clock_message& message) override { clock_.receive(message); }
  void split_found(const std::vector<std::string>& rivals) override;
  void ended(const ending& reason) override;
  // cluster_messages
  void received(const net::node_identity& from, byte_view message) override;
  void connection_refused(const std::string& address) override;
  void refs_ended(const std::string& address) override;
  void respelled(const std::string& called, const std::string& advertised) override;

  [[nodiscard]] dormant_types::sources dormancy_sources();
  void check_timing(const cluster_timing& agreed);
  void check_single_seed(const cluster_state& state);
  void log_written();
  void keep_split_log();
  void founder_met(const std::string& advertised);
  void run_maintenance();
  void check_disk();
  void note_membership(bool is_member);
  void look_up_seeds(std::size_t done);

  actor_system& system_;
  remote::node& node_;
  net::transport& transport_;
  std::string data_dir_;
  consensus::log_volume* volume_;  // if not null, it replaces the file in `data_dir_`
  std::string address_;
  cluster_timing own_timing_;
  bool is_terminating_ = false;
  bool is_single_seed_logged_ = false;
  errc logged_disk_failure_ = {};     // whose end is not logged yet
  bool is_too_large_logged_ = false;  // since the last maintenance
  std::optional<duration> store_failure_logged_at_;
  bool is_store_failure_logged_ = false;     // and its end is not
  std::map<std::string, duration> sent_at_;  // the last message to each address
  std::unique_ptr<net::operation> maintenance_timer_;
  std::unique_ptr<net::operation> seed_lookup_;

  std::unique_ptr<log_thread> log_thread_;
  net::file_checks disk_checks_{transport_};
  attached_services services_;
  member_events events_;
  cluster_clock clock_;
  std::optional<shared_services> receptionist_;  // from `start` on
  node_barriers barriers_;
  node_copies copies_;
  loss_watch losses_;
  node_journals journals_;
  node_sessions sessions_;
  data_objects data_;
  node_transfers transfers_;
  node_hosting hosting_;
  node_shards shards_;
  leave_watch leaving_;
  dormant_types dormant_{transport_, services_, dormancy_sources()};
  storage_orders orders_{system_, transport_, services_};
  import_watch imports_{transport_, services_};
  node_services named_services_{shards_,  copies_, sessions_, journals_, data_,    transfers_,
                                hosting_, nullptr, &dormant_, &orders_,  &imports_};
  client_service clients_;
  seed_names seeds_;
  admin admin_;
  membership_driver driver_;
};

}  // namespace casty::cluster
