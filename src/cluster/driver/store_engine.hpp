/// @file
/// The agreed log in a store. The store also names the cluster and its leader, so a node needs no
/// founders.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "cluster/driver/log_engine.hpp"
#include "cluster/driver/membership_host.hpp"
#include "cluster/driver/store_discovery.hpp"
#include "consensus/store_log.hpp"

namespace casty::cluster {

/// @thread  The event loop.
class store_engine final : public log_engine, private consensus::store_log_host {
 public:
  /// All three outlive the engine.
  store_engine(consensus::log_store& store, membership_host& host, log_engine_host& driver)
      : store_(store), host_(host), driver_(driver) {}

  void open(const node_description& self, const formation_settings& first) override;
  void resume(bool is_candidate) override;
  void create(const log_start& started) override;
  void stop() override;
  void close() override;
  [[nodiscard]] consensus::agreed_log* log() noexcept override { return log_.get(); }
  [[nodiscard]] log_changed status() const override;
  void receive(const std::string& from, const log_message_header& header,
               byte_view message) override;
  [[nodiscard]] std::string store_failure() const override { return failure_; }

 private:
  using reply_handler = std::function<void(const consensus::store_reply&)>;

  // store_log_host
  [[nodiscard]] duration now() const override { return host_.now(); }
  void wake_at(duration deadline) override;
  void send(consensus::store_request request) override;
  void announce_entries() override;
  void log_lost() override;

  void send(consensus::store_request request, reply_handler handle);
  void discover();
  void continue_discovery(const consensus::store_reply& reply);
  void set_failure(const std::string& failure);

  consensus::log_store& store_;
  membership_host& host_;
  log_engine_host& driver_;

  node_description self_;
  std::shared_ptr<bool> is_running_;  // null after `stop`, and then replies are dropped
  std::unique_ptr<former_cluster> former_;
  bool is_contradicted_ = false;
  std::unique_ptr<store_discovery> discovery_;
  std::uint64_t cluster_id_ = 0;
  cluster_timing timing_;
  std::unique_ptr<consensus::store_log> log_;
  std::unique_ptr<net::operation> timer_;
  duration read_at_ = {};  // the last successful request
  std::string failure_;
  std::size_t failed_kind_ = 0;  // of the request
};

}  // namespace casty::cluster
