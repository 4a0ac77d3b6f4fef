/// @file
/// The agreed log in a store, as a state machine without I/O.
///
/// Each node appends its commands itself, on condition that it has applied the whole log. If
/// another node was faster, it reads that entry and tries again. A node has one open request at a
/// time.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <vector>

#include "consensus/agreed_log.hpp"
#include "consensus/log_reader.hpp"
#include "consensus/log_store.hpp"
#include "consensus/store_election.hpp"

namespace casty::consensus {

/// @thread  The event loop.
class store_log_host {
 public:
  /// A clock that also counts while the machine is suspended.
  [[nodiscard]] virtual duration now() const = 0;
  /// Calls `store_log::wake` at this time, and not at an earlier deadline.
  virtual void wake_at(duration deadline) = 0;
  /// Calls `store_log::receive` later, with the reply.
  virtual void send(store_request request) = 0;
  /// Other nodes should get `store_log::read_now`. Best effort.
  virtual void announce_entries() = 0;
  /// The store has lost entries, or holds another cluster. The log does nothing afterwards.
  virtual void log_lost() = 0;

 protected:
  ~store_log_host() = default;
};

struct store_log_settings {
  log_id id = 0;
  std::uint64_t cluster_id = 0;
  store_timing timing = {};
  std::vector<std::byte> description = {};  // of this node, see `agreed_log_events::candidate_won`
  std::uint64_t kept_entries = 1000;        // before a snapshot, for nodes that lag a little
};

/// @thread  The event loop.
class store_log final : public agreed_log {
 public:
  /// etcd refuses requests of more than 1.5 MiB.
  static constexpr std::size_t command_bytes_max = std::size_t{1} << 20U;

  /// `wake` starts it. The host and the events outlive the log.
  store_log(store_log_settings settings, store_log_host& host, agreed_log_events& events);

  void wake();
  void receive(const store_reply& reply);
  /// Another node has appended entries.
  void read_now();
  /// The time of the last message from the leader to this member.
  void leader_replied(duration at) noexcept { election_.leader_replied(at); }

  [[nodiscard]] const log_position& position() const noexcept { return reader_.position(); }

  void propose(shared_bytes command, std::optional<std::uint64_t> term,
               std::function<void(outcome)> done) override;
  [[nodiscard]] const leadership& current_leadership() const noexcept override {
    return leadership_;
  }
  void resign() override;
  /// Only the leader writes the snapshot, which must have the index of the last event.
  void save_snapshot(std::uint64_t index, shared_bytes state) override;
  void set_members(std::vector<log_member> members) override;

 private:
  struct open_proposal {
    shared_bytes command;
    std::optional<std::uint64_t> term;
    std::function<void(outcome)> done;
    std::uint64_t serial = 0;
    std::uint64_t sent_as = 0;  // the index of its last attempt
  };
  struct unsaved_snapshot {
    std::uint64_t index;
    shared_bytes bytes;
  };

  void advance();
  void refuse_outdated();
  [[nodiscard]] std::optional<store_request> next_request(duration now);
  [[nodiscard]] std::optional<store_request> next_write(duration now);
  [[nodiscard]] duration next_deadline(duration now) const noexcept;
  [[nodiscard]] append_entry make_append(store_entry::kind type, std::uint64_t serial,
                                         byte_view data = {}) const;
  static void take(const read_list& /*request*/, const store_reply& /*reply*/) {}  // never sent
  static void take(const keep_list& /*request*/, const store_reply& /*reply*/) {}
  void take(const read_log& request, const store_reply& reply);
  void take(const append_entry& request, const store_reply& reply);
  void take(const renew_lead& request, const store_reply& reply);
  void take(const store_snapshot& request, const store_reply& reply);
  static void take(const replace_log& /*request*/, const store_reply& /*reply*/) {}
  void apply(byte_view bytes);
  void finish_first(outcome result);
  void update_leadership();

  const store_log_settings settings_;
  store_log_host& host_;
  agreed_log_events& events_;
  log_reader reader_;
  store_election election_;
  leadership leadership_;

  std::optional<store_request> request_;  // that is open
  duration sent_at_ = {};
  bool is_advancing_ = false;
  bool has_ended_ = false;
  bool is_behind_ = true;  // the store may have entries that this node lacks
  bool has_just_renewed_ = false;
  duration read_at_ = {};
  duration retry_at_ = {};

  std::uint64_t last_serial_ = 0;
  std::deque<open_proposal> proposals_;
  std::uint64_t lead_ = 0;  // the hash of this node's last `term_start`
  bool is_resigning_ = false;
  std::uint64_t snapshot_index_ = 0;
  std::optional<unsaved_snapshot> snapshot_;
};

}  // namespace casty::consensus
