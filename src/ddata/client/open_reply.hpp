/// @file
/// The client's side of the future of an operation.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include "casty/ddata/detail/data_handle.hpp"

namespace casty::ddata {

/// Limits the operations that are open on a node.
///
/// @thread  Any.
class operation_budget {
 public:
  static constexpr std::uint64_t operations_max = 65'536;
  static constexpr std::uint64_t bytes_max = std::uint64_t{64} << 20U;

  /// Returns the amount for `give_back`, or 0 if the operation does not fit.
  [[nodiscard]] std::uint64_t take(std::size_t bytes) noexcept {
    const std::uint64_t amount = one_operation + bytes;
    const std::uint64_t used = used_.fetch_add(amount, std::memory_order_relaxed) + amount;
    if (used / one_operation > operations_max || used % one_operation > bytes_max) {
      give_back(amount);
      return 0;
    }
    return amount;
  }
  void give_back(std::uint64_t amount) noexcept {
    used_.fetch_sub(amount, std::memory_order_relaxed);
  }
  [[nodiscard]] std::uint64_t operations() const noexcept { return used_ / one_operation; }

 private:
  static constexpr std::uint64_t one_operation = std::uint64_t{1} << 40U;

  std::atomic<std::uint64_t> used_ = 0;
};

/// Completes a future once; later calls do nothing. The destructor fails it with system_terminated.
/// Callbacks of the future run within these calls.
class open_reply {
 public:
  open_reply() noexcept = default;
  /// Takes the only reference of the ask, whose operations are a `data_reply`.
  explicit open_reply(detail::ask_state* ask) noexcept : ask_(ask) {}
  open_reply(const open_reply&) = delete;
  open_reply& operator=(const open_reply&) = delete;
  open_reply(open_reply&& other) noexcept { swap(other); }
  open_reply& operator=(open_reply&& other) noexcept {
    swap(other);
    return *this;
  }
  ~open_reply() {
    if (is_open()) {
      fail(errc::system_terminated, {});
    }
  }

  [[nodiscard]] bool is_open() const noexcept { return ask_ != nullptr; }
  /// The future has expired, or was destroyed.
  [[nodiscard]] bool is_abandoned() const noexcept;
  /// Counts the operation until it completes. False if it does not fit.
  [[nodiscard]] bool charge(operation_budget& budget, std::size_t bytes) noexcept {
    budget_ = &budget;
    return (amount_ = budget.take(bytes)) != 0;
  }

  /// Constructs the result. False if that has failed the future, or if nobody waits.
  [[nodiscard]] bool prepare(detail::data_outcome& outcome) noexcept;
  /// Comes after `prepare`. False if nobody has taken the result.
  bool send() noexcept { return finish(errc{}); }
  bool give(detail::data_outcome&& outcome) noexcept { return prepare(outcome) && send(); }
  void fail(errc failure, std::string_view reason) noexcept;

 private:
  void swap(open_reply& other) noexcept {
    std::swap(ask_, other.ask_);
    std::swap(budget_, other.budget_);
    std::swap(amount_, other.amount_);
  }
  bool finish(errc failure) noexcept;

  detail::ask_state* ask_ = nullptr;
  operation_budget* budget_ = nullptr;
  std::uint64_t amount_ = 0;
};

}  // namespace casty::ddata
