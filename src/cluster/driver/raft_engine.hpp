/// @file
/// The agreed log in the embedded Raft: its storage, its messages, and the take-over.
#pragma once

#include <cstdint>
#include <exception>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/driver/log_engine.hpp"
#include "cluster/driver/membership_host.hpp"
#include "consensus/raft_driver.hpp"

namespace casty::cluster {

/// The content of `raft_storage::keep_note`: the digit 0 or 1, and then the debts.
struct log_note {
  bool had_other_voters = false;  // now, or within the last minute
  std::string debts = {};

  friend bool operator==(const log_note&, const log_note&) = default;
};

/// @thread  The event loop.
class raft_engine final : public log_engine, private consensus::raft_host {
 public:
  /// Both outlive the engine.
  raft_engine(membership_host& host, log_engine_host& driver) : host_(host), driver_(driver) {}

  void open(const node_description& self, const formation_settings& first) override;
  void resume(bool is_candidate) override;
  void create(const log_start& started) override;
  void stop() override;
  void close() override;
  [[nodiscard]] consensus::agreed_log* log() noexcept override { return log_.get(); }
  [[nodiscard]] log_changed status() const override;
  void receive(const std::string& from, const log_message_header& header,
               byte_view message) override;
  void set_timing(const cluster_timing& agreed) override;
  void keep_log() override { keeps_log_ = log_ != nullptr || stored_.has_value(); }
  [[nodiscard]] log_read read_unapplied() const override;
  void review_voters() override;
  void forget_other_voters() override { keep({false, note_.debts}); }
  void keep_stopped(const std::vector<member_id>& members) override {
    storage_->keep_stopped(members);
  }
  void keep_debts(const std::string& text) override { keep({note_.had_other_voters, text}); }
  [[nodiscard]] std::string kept_debts() const override { return note_.debts; }
  [[nodiscard]] bool has_stored_term() const noexcept override {
    return log_ == nullptr || log_->core().has_stored_term();
  }
  [[nodiscard]] std::optional<error> disk_failure() const override {
    return log_ != nullptr ? log_->disk_failure() : opening_failure_;
  }
  [[nodiscard]] bool can_take_over() const noexcept override;
  [[nodiscard]] bool take_over() override;

 private:
  // A log that begins with the state of an earlier one.
  struct succession {
    std::uint64_t cluster_id = 0;
    consensus::snapshot state;
  };

  // raft_host
  [[nodiscard]] duration now() const override { return host_.now(); }
  void wake_at(duration deadline) override;
  void send(consensus::log_id to, consensus::message_lane lane, byte_view message) override;

  void keep(const log_note& note);
  void open_anew();
  void keep_opening();
  void opening_ended(std::optional<consensus::stored_log> stored,
                     const std::exception_ptr& failure);
  void take_storage(std::optional<consensus::stored_log> stored);
  void await_disk(const error& failure);
  void begin();
  void start_log(const consensus::stored_log& stored, bool is_candidate);
  void learn_addresses(const std::vector<consensus::entry>& entries);
  void learn_address(consensus::log_id log, const std::string& address);
  [[nodiscard]] bool is_expected(consensus::log_id sender) const noexcept;
  [[nodiscard]] const member* member_of(consensus::log_id log) const noexcept;

  membership_host& host_;
  log_engine_host& driver_;

  cluster_timing own_timing_;
  bool keeps_log_ = false;                       // the next incarnation continues the stored log
  std::optional<succession> succession_;         // begins the next incarnation
  std::optional<consensus::stored_log> stored_;  // until `resume`
  consensus::log_id log_id_ = 0;                 // 0 before the first incarnation
  std::optional<error> opening_failure_;         // of the disk
  bool is_opening_ = false;                      // the storage has not replied yet
  bool is_stopped_ = false;
  log_note note_;
  std::unique_ptr<net::operation> alone_timer_;

  consensus::raft_timing timing_;
  std::unique_ptr<consensus::raft_storage> storage_;
  std::unique_ptr<consensus::raft_driver> log_;
  std::unique_ptr<net::operation> timer_;
  std::map<consensus::log_id, std::string> addresses_;  // of logs that the state does not contain
};

}  // namespace casty::cluster
