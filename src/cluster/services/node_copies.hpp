/// @file
/// Connects the replicators of this node with the copy table of the cluster.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "casty/runtime/log.hpp"
#include "cluster/services/copy_directory.hpp"
#include "cluster/services/copy_reports.hpp"
#include "cluster/services/member_answers.hpp"
#include "cluster/services/outside_lists.hpp"
#include "cluster/state/cluster_service.hpp"
#include "net/transport/transport.hpp"

namespace casty::cluster {

/// It must be attached before `node_shards`: a replicator gets each change before its shards.
///
/// @thread  The network's, except for the functions of `copy_directory`.
class node_copies final : public copy_directory, public cluster_service {
 public:
  /// @param log_store      Null: the agreed log is the embedded Raft.
  node_copies(logger log, net::transport& transport, service_host& host, std::string zone,
              consensus::log_store* log_store = nullptr)
      : log_(std::move(log)),
        transport_(transport),
        host_(host),
        zone_(std::move(zone)),
        outside_(log_store == nullptr
                     ? nullptr
                     : std::make_unique<outside_lists>(log_, transport, *log_store)),
        answers_(transport, host),
        reports_(host, &answers_) {}

  // copy_directory
  void open(const std::string& type, const std::string& role,
            std::shared_ptr<copy_observer> observer) override;
  void open_store(const std::string& type, const own_store& store) override;
  void close_store(const std::string& type) override;
  void propose(const std::string& type, std::uint64_t token,
               std::vector<in_sync_change> changes) override;
  void recover(const std::string& type, std::vector<recovered_shard> shards) override;
  void publish(const std::string& type, store_record own) override;
  void refuse(const std::string& type) override;
  [[nodiscard]] bool has_refused() const noexcept override { return has_refused_; }
  void keep_outside(const std::string& type, outside_list list) override;
  void report(const std::string& type, copy_report current) override;
  [[nodiscard]] std::shared_ptr<const copy_view> view_of(const std::string& type) override;

  // cluster_service
  void state_changed(const cluster_state& state, member_id self) override;
  void record_changed(member_id writer, const std::string& key, const std::string* value) override;
  void member_ended(const member_ending& ending) override;

  /// @param handler  Called when `obstacle_of` may have changed, although the state has not.
  void on_obstacle(std::function<void()> handler) { on_obstacle_ = std::move(handler); }
  /// The reason why entities of a type may not reply; empty if none is known. Also for types that
  /// only other members replicate.
  [[nodiscard]] std::string obstacle_of(const std::string& type);
  [[nodiscard]] const copy_reports& reports() const noexcept { return reports_; }
  [[nodiscard]] copy_reports& reports() noexcept { return reports_; }
  /// Null unless this node has a store of the type.
  [[nodiscard]] copy_observer* keeper_of_store(const std::string& type) const;

  /// See `clustered_actor_system::started`.
  void started() { answers_.started(); }
  void give(operator_order order);
  [[nodiscard]] const member_answers& answers() const noexcept { return answers_; }
  /// @param handler  Called on a member when `answers` may have changed.
  void on_answers(std::function<void()> handler) { on_answers_ = std::move(handler); }
  /// The reason why this starting member is not ready; empty if it has its copies. It stays empty
  /// for a type that had them once.
  [[nodiscard]] std::string unreadiness();
  /// Whether a shard would only come back from this member, whose disk is slow, or would wait
  /// there for its index.
  [[nodiscard]] bool is_poor_receiver(const std::string& type, member_id receiver) const;
  /// The sum of `copy_report::copied`.
  [[nodiscard]] std::uint64_t copied() const noexcept;
  /// The last reports of this node's stores in files, without their shards.
  [[nodiscard]] std::map<std::string, copy_report> file_reports() const;

 private:
  // The indexes of the last changes of a type, in the shard table and in the copy table.
  using type_version = std::pair<std::uint64_t, std::uint64_t>;
  struct open_type {
    std::string role = {};
    std::shared_ptr<copy_observer> observer = {};
    std::shared_ptr<const copy_view> view = std::make_shared<const copy_view>();
    copy_view head = {};     // `view` without its shards and index
    type_version seen = {};  // by `view`
    std::optional<cluster::open_store> store = {};
    bool must_close = false;  // the store that the table shows
    bool has_open_change = false;
    std::string refusal = {};  // of `store`
    bool is_host = false;
    bool is_durable = false;
    bool was_ready = false;
    duration opened_at = {};
    copy_report reported = {};  // without its shards
    member_id reader = 0;       // of `outside`: each incarnation reads it again
    std::optional<outside_list> outside = {};
  };
  struct known_obstacle {
    type_version seen = {};
    std::string text = {};
  };

  [[nodiscard]] type_version version_of(const std::string& type) const;
  void add_answers(copy_view& view, const std::string& name, open_type& type);
  void review_after(duration delay);
  void review();
  void update_view(const std::string& name, open_type& type);
  void update_store(const std::string& name, open_type& type);
  void propose_for_store(const std::string& name, open_type& type, const change& wanted);

  logger log_;
  net::transport& transport_;
  service_host& host_;
  std::string zone_;
  std::unique_ptr<outside_lists> outside_;
  member_answers answers_;
  std::function<void()> on_answers_ = [] {};
  std::unique_ptr<net::operation> review_timer_;
  copy_reports reports_;
  std::function<void()> on_obstacle_ = [] {};
  std::map<std::string, open_type> types_;
  std::map<std::string, known_obstacle> obstacles_;
  std::uint32_t splits_ = 0;

  std::atomic<bool> has_refused_ = false;
  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<const copy_view>> views_;  // for `view_of`
};

}  // namespace casty::cluster
