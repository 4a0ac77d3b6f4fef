/// @file
/// Finds the cluster in a store, or creates it there. A state machine without I/O.
#pragma once

#include <cstdint>
#include <memory>

#include "cluster/state/cluster_state.hpp"
#include "consensus/log_reader.hpp"
#include "consensus/log_store.hpp"

namespace casty::cluster {

/// The end of this node's last incarnation.
struct former_cluster {
  cluster_state state;
  bool is_contradicted = false;  // by the store
};

/// Reads the whole log. A store that has lost entries gets a successor of the cluster, as after a
/// take-over: its epochs are above all that the lost entries may have handed out.
///
/// @thread  One at a time.
class store_discovery final : private consensus::agreed_log_events {
 public:
  /// @param if_new    For an empty store. Its id must be random; a successor gets it, too.
  /// @param former    Null for the first incarnation. Outlives this object.
  store_discovery(first_state if_new, const former_cluster* former);
  store_discovery(const store_discovery&) = delete;
  store_discovery& operator=(const store_discovery&) = delete;

  [[nodiscard]] const consensus::store_request& request() const noexcept { return request_; }
  /// Takes the reply to `request`.
  ///
  /// @returns  The state of the cluster, or null if another request is needed.
  /// @throws   `casty::error` with corrupt.
  [[nodiscard]] const cluster_state* receive(const consensus::store_reply& reply);
  /// After an error.
  void begin_again();

 private:
  void committed(std::uint64_t index, byte_view command) override;
  void term_started(std::uint64_t index, std::uint64_t term, consensus::log_id leader) override;
  void candidate_won(std::uint64_t index, std::uint64_t term, consensus::log_id leader,
                     byte_view description) override;
  void restore(std::uint64_t index, byte_view state) override;
  void failed(const error& reason) override { throw reason; }

  [[nodiscard]] cluster_state& stored();
  [[nodiscard]] bool is_behind_former() const;
  [[nodiscard]] cluster_state next_state();

  first_state if_new_;
  const former_cluster* former_;
  consensus::store_request request_;
  std::unique_ptr<consensus::log_reader> reader_;
  std::unique_ptr<cluster_state> stored_;
};

}  // namespace casty::cluster
