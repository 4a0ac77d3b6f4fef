/// @file
/// The membership of a node for the test of one service: the test sets the state, and reads the
/// requests of the service.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/state/cluster_service.hpp"

namespace support {

class recording_service_host final : public casty::cluster::service_host {
 public:
  struct open_change {
    casty::cluster::change wanted;
    result_handler on_result;
  };

  [[nodiscard]] const casty::cluster::cluster_state* state() const override { return agreed; }
  [[nodiscard]] casty::cluster::member_id self() const override { return member; }
  [[nodiscard]] bool has_left() const override { return false; }
  [[nodiscard]] std::uint64_t applied_by_all() const override { return applied; }
  void propose(const casty::cluster::change& wanted, result_handler on_result) override {
    proposed.push_back({wanted, std::move(on_result)});
  }
  void write_record(const std::string& key, std::optional<std::string> value) override {
    records[key] = std::move(value);
  }
  void call_roll(result_handler on_result) override { roll_calls.push_back(std::move(on_result)); }
  void delay_leaving(casty::duration /*span*/) override {}
  [[nodiscard]] std::vector<casty::cluster::node_description> callers() const override {
    return calling;
  }

  std::vector<result_handler> roll_calls;
  std::vector<casty::cluster::node_description> calling;
  const casty::cluster::cluster_state* agreed = nullptr;
  casty::cluster::member_id member = 0;
  std::uint64_t applied = 0;
  std::vector<open_change> proposed;
  std::map<std::string, std::optional<std::string>> records;
};

}  // namespace support
