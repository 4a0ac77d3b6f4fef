/// @file
/// The entrance to the client of a node, for the threads of handles.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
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

namespace casty::ddata {

/// The port has operations or surveys, or a lane may send again.
struct client_wakeup {};

struct port_settings {
  std::string type;
  std::string address;  // of this node
  std::uint32_t num_shards;
  bool allows_claims;  // a failover never takes back a confirmed change
  detail::worker_inbox* home;

  // As they were requested, for a second call of `distributed`.
  bool is_in_memory;
  std::weak_ptr<event_journal> journal;
  replication_options replication;
  std::string role;
};

/// Collects operations, and wakes the client for the first one. That message is behind the client's
/// mailbox, so operations share batches without a timer.
///
/// @thread  Any.
class client_port final : public cluster::data_object, public detail::metric_source {
 public:
  using survey_handler = std::function<void(std::string)>;

  explicit client_port(port_settings settings) : settings_(std::move(settings)) {}

  [[nodiscard]] const port_settings& settings() const noexcept { return settings_; }
  /// Comes before all other calls.
  void connect(const actor_ref<client_wakeup>& client) { client_ = client; }

  /// A future without a deadline: the client ends it in time.
  [[nodiscard]] detail::ask_state* open_future(const structure& target, data_call function,
                                               const detail::data_reply& reply,
                                               duration shown_timeout) const;
  /// Counts an operation until it completes. False, and the future has failed, if it does not fit.
  [[nodiscard]] bool charge(open_reply& reply, std::size_t bytes) noexcept;
  [[nodiscard]] std::uint64_t new_owner_id() noexcept { return ++last_owner_id_; }

  /// After `close`, the operation stays with the caller, and fails when it is destroyed.
  void submit(submission& added);
  void describe(survey_handler done) override;
  void add_metrics(detail::metric_list& to) override;

  // For the client.
  void wake();
  /// Exchanges the lists with empty ones.
  void take(std::vector<submission>& submitted, std::vector<survey_handler>& surveys);
  void close();

 private:
  void notify(std::unique_lock<std::mutex>& lock);

  const port_settings settings_;
  std::optional<actor_ref<client_wakeup>> client_;
  operation_budget budget_;
  mutable std::array<std::atomic<std::uint64_t>, code_of(data_call::arrive) + 1> calls_ = {};
  std::atomic<std::uint64_t> last_owner_id_ = 0;

  std::mutex mutex_;
  std::vector<submission> submitted_;
  std::vector<survey_handler> surveys_;
  bool is_notified_ = false;
  bool is_closed_ = false;
};

}  // namespace casty::ddata
