/// @file
/// The owner of permits or of a reservation: the shared part of a handle and its copies.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "ddata/client/client_port.hpp"

namespace casty::ddata {

/// The client keeps the grants. It has only a weak pointer, so that they end with this object.
///
/// @thread  Any.
class grant_owner : public std::enable_shared_from_this<grant_owner> {
 public:
  explicit grant_owner(structure_ptr target) noexcept;
  grant_owner(const grant_owner&) = delete;
  grant_owner& operator=(const grant_owner&) = delete;
  ~grant_owner();

  /// Submits a claim, and returns its future.
  ///
  /// @param is_result  This owner becomes a part of the result.
  [[nodiscard]] detail::ask_state* claim(data_call function, const detail::data_reply& reply,
                                         duration wait, bool is_result);
  [[nodiscard]] detail::ask_state* end_oldest(data_call function, const detail::data_reply& reply,
                                              duration delay);

  /// Of the newest grant; 0 if there is none, or if it is not valid any more.
  [[nodiscard]] std::uint64_t token() noexcept;
  /// @param reports_past  Also call it at once if the owner has lost a grant before.
  void on_lost(std::function<void()> callback, bool reports_past);

  // For the client.
  void set_token(std::uint64_t token, const grant_basis& basis);
  /// Calls the callback, which may throw. The loss of one basis is reported once.
  void lose();

 private:
  // These three may unlock the mutex.
  void report_loss(std::unique_lock<std::mutex>& lock);
  void check_later(std::unique_lock<std::mutex>& lock);
  void check(std::unique_lock<std::mutex>& lock);

  structure_ptr target_;
  std::uint64_t id_;
  std::atomic<bool> has_claimed_ = false;

  std::mutex mutex_;
  std::function<void()> on_lost_;
  std::uint64_t token_ = 0;
  grant_basis basis_;
  grant_basis lost_basis_;  // period 0: no grant was lost
  bool is_check_due_ = false;
};

/// Submits a claim, and returns its future.
[[nodiscard]] detail::ask_state* submit_claim(const structure_ptr& target,
                                              const detail::data_reply& reply,
                                              claim_request request, std::string element = {});
/// Null if the delay is possible.
[[nodiscard]] const char* flaw_of_delay(duration delay) noexcept;

}  // namespace casty::ddata
