/// @file
/// The entrance to the client of a node, for the threads of handles.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "casty/actor.hpp"
#include "cluster/services/data_objects.hpp"
#include "ddata/client/structure.hpp"
#include "runtime/services/metric_list.hpp"

namespace casty::cluster {
struct node_services;
struct copy_view;
}  // namespace casty::cluster

namespace casty::ddata {

/// A grant is valid while both numbers stay the same.
struct grant_basis {
  std::uint64_t period = 0;  // see `node_sessions::grant_period`
  std::uint64_t loss = 0;    // see `last_loss`

  friend bool operator==(const grant_basis&, const grant_basis&) = default;
};

/// The index at which a shard has last lost all its copies; 0: not since this member has joined.
[[nodiscard]] std::uint64_t last_loss(const cluster::copy_view* copies,
                                      std::uint32_t shard) noexcept;

/// The port has operations, or a lane may send again.
struct client_wakeup {};

class listing;

/// Work for the surveyor. One of the first three members is set.
struct survey_request {
  std::function<void(std::string)> described = {};
  std::shared_ptr<listing> page = {};
  std::function<void(const journal_status&)> ordered = {};
  cluster::data_order order = {};
};

struct port_settings {
  std::string type;
  std::string address;  // of this node
  std::uint32_t num_shards;
  bool allows_claims;  // a failover never takes back a confirmed change
  detail::worker_inbox* home;

  // As they were requested, for a second call of `distributed`.
  bool is_in_memory = false;
  std::weak_ptr<event_journal> journal = {};
  replication_options replication = {};
  std::string role = {};

  // For an import.
  std::string entity_prefix = {};
  std::optional<stored_value> layout = {};  // only in a shared journal
};

/// Collects operations, and wakes the client for the first one. That message is behind the client's
/// mailbox, so operations share batches without a timer.
///
/// @thread  Any.
class client_port final : public cluster::data_object, public detail::metric_source {
 public:
  using survey_handler = std::function<void(std::string)>;

  client_port(port_settings settings, const cluster::node_services& services)
      : settings_(std::move(settings)), budget_(settings_.num_shards), services_(&services) {}

  [[nodiscard]] const port_settings& settings() const noexcept { return settings_; }
  /// Both come before all other calls.
  void connect(const actor_ref<client_wakeup>& client) { client_ = client; }
  void connect_surveyor(const actor_ref<survey_request>& actor) { surveyor_ = actor; }

  /// Opens the reply of an operation. Its future has no deadline: the client ends it in time.
  [[nodiscard]] detail::ask_state* open_future(operation& made, data_call function,
                                               const detail::data_reply& reply,
                                               duration shown_timeout) const;
  /// Counts an operation until it completes. False, and the future has failed, if it does not fit.
  [[nodiscard]] bool charge(operation& added, std::uint32_t shard) noexcept;
  [[nodiscard]] std::uint64_t new_owner_id() noexcept { return ++last_owner_id_; }
  [[nodiscard]] std::uint64_t new_claim() noexcept { return ++last_claim_; }
  /// It does not depend on the client, whose worker may be busy.
  [[nodiscard]] bool is_valid(const grant_basis& basis, std::uint32_t shard);

  /// A refused operation stays with the caller, and fails when it is destroyed.
  void submit(submission& added);
  void request_survey(survey_request request);
  void describe(survey_handler done) override { request_survey({std::move(done)}); }
  void order(cluster::data_order given, std::function<void(const journal_status&)> done) override {
    request_survey({.ordered = std::move(done), .order = std::move(given)});
  }
  [[nodiscard]] cluster::converted_data convert(
      const std::vector<cluster::archived_shard>& shards,
      const cluster::entity_renamer& rename) const override;
  void begin_phase(cluster::data_phase next) override;
  [[nodiscard]] bool has_ended_phase() const override {
    return ended_phase_.load() >= phase_.load();
  }
  void add_metrics(detail::metric_list& to) override;

  // For the client.
  void wake();
  /// Exchanges the list with an empty one. All operations from before the returned phase are taken
  /// then.
  [[nodiscard]] cluster::data_phase take(std::vector<submission>& submitted);
  void end_phase(cluster::data_phase ended) noexcept { ended_phase_ = ended; }
  void close();

 private:
  void notify(std::unique_lock<std::mutex>& lock);

  const port_settings settings_;
  std::optional<actor_ref<client_wakeup>> client_;
  std::optional<actor_ref<survey_request>> surveyor_;
  operation_budget budget_;
  mutable std::array<std::atomic<std::uint64_t>, code_of(data_call::arrive) + 1> calls_ = {};
  std::atomic<std::uint64_t> last_owner_id_ = 0;
  std::atomic<std::uint64_t> last_claim_ = 0;
  std::atomic<cluster::data_phase> phase_ = cluster::data_phase::running;  // changes need the mutex
  std::atomic<cluster::data_phase> ended_phase_ = cluster::data_phase::running;

  std::mutex mutex_;
  const cluster::node_services* services_;  // valid until `close`
  std::vector<submission> submitted_;
  bool is_notified_ = false;
  bool is_closed_ = false;
};

}  // namespace casty::ddata
