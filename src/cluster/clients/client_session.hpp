/// @file
/// The sessions of a client, one after the other: polls the leader for the lease and the state.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/clients/client_messages.hpp"
#include "cluster/clients/leader_search.hpp"
#include "cluster/membership/member_lease.hpp"
#include "cluster/services/remote_types.hpp"
#include "remote/node.hpp"

namespace casty::cluster {

/// @thread  The network's.
class client_session final : private remote::cluster_messages {
 public:
  class listener {
   public:
    virtual void state_changed(const std::vector<cluster_event>& events) = 0;
    /// A member hosts the type. It comes before the lookups of the same update complete.
    virtual void type_hosted(const std::string& type) = 0;
    virtual void lease_extended(duration until) = 0;
    virtual void lease_changed(bool is_valid) = 0;
    /// @param reason  Empty if the client terminates.
    virtual void session_ended(const cluster_state& last, const std::string& reason) = 0;

   protected:
    ~listener() = default;
  };

  client_session(logger log, remote::node& node, net::transport& transport, listener& events,
                 const std::vector<std::string>& seeds, std::string label);

  /// Null without a session.
  [[nodiscard]] const cluster_state* state() const noexcept {
    return id_ == 0 || is_leaving_ ? nullptr : &state_;
  }
  [[nodiscard]] member_id id() const noexcept { return is_leaving_ ? 0 : id_; }
  [[nodiscard]] const leader_search& search() const noexcept { return search_; }
  [[nodiscard]] std::uint64_t begun_count() const noexcept { return session_ - (id_ == 0 ? 1 : 0); }

  /// See `remote_types`.
  void find(type_lookup lookup);
  /// Ends the session, and begins no other.
  void leave();
  [[nodiscard]] bool is_leaving() const noexcept { return is_leaving_; }
  /// The cluster has removed the leaving client.
  [[nodiscard]] bool has_left() const noexcept { return is_leaving_ && id_ == 0; }

 private:
  struct open_lookup {
    type_lookup lookup;
    std::uint64_t first_poll;  // this poll and all later ones name the type
    duration begun_at;
    std::optional<error> failure = {};  // of the last attempt
    duration failed_at = {};            // of the first one
  };

  // cluster_messages
  void received(const net::node_identity& from, byte_view message) override;
  void connection_refused(const std::string& /*address*/) override {}
  void refs_ended(const std::string& /*address*/) override {}
  void respelled(const std::string& called, const std::string& advertised) override;
  void reached(const std::string& address) override;
  void refused(const std::string& address, const net::refusal& refusal) override;
  void missed(const std::string& address, std::string_view reason) override;

  [[nodiscard]] duration now() const { return transport_.boot_time(); }
  void poll_after(duration delay);
  void begin_round();
  void end_late_lookups();
  [[nodiscard]] std::set<std::string> wanted_types() const;
  void send_poll(const std::string& address);
  void follow(const std::string& from, const std::string& to);
  void accept(const std::string& leader, const client_reply& reply, client_update update);
  void review_lease();
  void end(const std::string& reason);
  [[nodiscard]] std::vector<open_lookup> take_lookups(
      const std::function<bool(const open_lookup&)>& is_chosen);
  void complete(open_lookup open, const std::string& type_names);
  void warn(const std::string& reason);

  logger log_;
  remote::node& node_;
  net::transport& transport_;
  listener& events_;
  std::string label_;
  leader_search search_;
  std::set<std::string> types_;
  std::vector<open_lookup> lookups_;
  std::uint64_t last_poll_ = 0;
  std::uint64_t settled_poll_ = 0;  // replies up to this number are outdated
  std::uint64_t session_ = 1;
  bool is_leaving_ = false;
  duration warns_at_;
  std::unique_ptr<net::operation> polling_;

  // Of the current session.
  member_id id_ = 0;
  cluster_state state_{first_state{}};
  state_cursor cursor_;
  member_lease lease_{cluster_timing()};
  std::unique_ptr<net::operation> lapsing_;
};

}  // namespace casty::cluster
