/// @file
/// The owner of permits or of a reservation: the shared part of a handle and its copies.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>

#include "ddata/client/structure.hpp"

namespace casty::ddata {

/// The client keeps the grants. It has only a weak pointer, so that they end with this object.
///
/// @thread  Any.
class grant_owner : public std::enable_shared_from_this<grant_owner> {
 public:
  explicit grant_owner(structure_ptr target) noexcept;
  grant_owner(const grant_owner&) = delete;
  grant_owner& operator=(const grant_owner&) = delete;
  grant_owner(grant_owner&&) = delete;
  grant_owner& operator=(grant_owner&&) = delete;
  ~grant_owner();

  /// Submits a claim, and returns its future.
  ///
  /// @param is_result  This owner becomes a part of the result.
  [[nodiscard]] detail::ask_state* claim(data_call function, const detail::data_reply& reply,
                                         duration wait, bool is_result);
  [[nodiscard]] detail::ask_state* end_oldest(data_call function, const detail::data_reply& reply);

  /// Of the newest grant; 0 if there is none.
  [[nodiscard]] std::uint64_t token() const noexcept { return token_.load(); }
  /// @param reports_past  Also call it at once if the owner has lost a grant before.
  void on_lost(std::function<void()> callback, bool reports_past);

  // For the client.
  void set_token(std::uint64_t token) noexcept { token_.store(token); }
  /// Calls the callback, which may throw.
  void lose();

 private:
  structure_ptr target_;
  std::uint64_t id_;
  std::atomic<bool> has_claimed_ = false;
  std::atomic<std::uint64_t> token_ = 0;

  std::mutex mutex_;
  std::function<void()> on_lost_;
  bool is_lost_ = false;
};

/// Submits a claim, and returns its future.
[[nodiscard]] detail::ask_state* submit_claim(const structure_ptr& target,
                                              const detail::data_reply& reply,
                                              claim_request request);

}  // namespace casty::ddata
