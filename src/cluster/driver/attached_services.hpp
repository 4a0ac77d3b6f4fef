/// @file
/// The services of a node: passes the outputs of the membership core to them, and their requests to
/// the driver of the core.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/membership/membership.hpp"
#include "cluster/state/cluster_service.hpp"

namespace casty::cluster {

/// @thread  The network's.
class attached_services final : public service_host {
 public:
  /// The functions of the same names in `membership_driver`. Simulations have their own driver.
  struct driver_calls {
    std::function<const membership*()> core;
    std::function<bool()> has_left;
    std::function<void(std::uint64_t token, const change& wanted)> request_change;
    std::function<void(const std::string& key, std::optional<std::string> value)> write_record;
    std::function<void(membership_event event)> request = {};
    std::function<void(const std::string& text)> keep_debts = [](const std::string& /*text*/) {};
    std::function<std::string()> kept_debts = [] { return std::string(); };
  };

  explicit attached_services(driver_calls driver) : driver_(std::move(driver)) {}

  /// Services are called in the order of their attachment.
  void attach(cluster_service& service) { services_.push_back(&service); }

  // The outputs of the core.

  void state_changed();
  void lease_extended(duration until);
  void lease_changed(bool is_valid);
  void change_ended(const cluster::change_ended& ended);
  void received(const service_message& message);
  void record_changed(member_id writer, const std::string& key);
  void member_ended(const member_ending& ending);

  // service_host
  [[nodiscard]] const cluster_state* state() const override;
  [[nodiscard]] member_id self() const override;
  [[nodiscard]] bool has_left() const override { return driver_.has_left(); }
  [[nodiscard]] std::uint64_t applied_by_all() const override;
  void propose(const change& wanted, result_handler on_result) override;
  void write_record(const std::string& key, std::optional<std::string> value) override {
    driver_.write_record(key, std::move(value));
  }
  void call_roll(result_handler on_result) override;
  void delay_leaving(duration span) override { driver_.request(leave_delayed{span}); }
  [[nodiscard]] std::vector<node_description> callers() const override {
    return self() == 0 ? std::vector<node_description>() : driver_.core()->callers();
  }
  void keep_debts(const std::string& text) override { driver_.keep_debts(text); }
  [[nodiscard]] std::string kept_debts() const override { return driver_.kept_debts(); }

 private:
  driver_calls driver_;
  std::vector<cluster_service*> services_;
  std::uint64_t last_token_ = 0;
  std::map<std::uint64_t, result_handler> open_changes_;  // by token
};

}  // namespace casty::cluster
