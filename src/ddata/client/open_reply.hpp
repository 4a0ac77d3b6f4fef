/// @file
/// The client's side of the future of an operation.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "casty/ddata/detail/data_handle.hpp"
#include "ddata/client/operation_budget.hpp"
#include "runtime/state/trace_context.hpp"

namespace casty::ddata {

/// Completes a future once; later calls do nothing. The destructor fails it with system_terminated.
/// Callbacks of the future run within these calls.
class open_reply {
 public:
  open_reply() noexcept = default;
  /// Takes the only reference of the ask, whose operations are a `data_reply`.
  explicit open_reply(detail::ask_state* ask) noexcept : ask_(ask) {}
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

  /// Gives the operation a span in the trace of this thread, which must be active. Callbacks of the
  /// future continue that trace.
  void begin_span(std::string name, std::string_view structure);

  [[nodiscard]] bool is_open() const noexcept { return ask_ != nullptr; }
  /// The future has expired, or was destroyed.
  [[nodiscard]] bool is_abandoned() const noexcept;
  /// Counts the operation until it completes, or is charged again. False if it does not fit.
  [[nodiscard]] bool charge(operation_budget::share& budget, std::size_t bytes) noexcept {
    if (amount_ != 0) {
      budget_->give_back(amount_);
    }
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
  struct operation_span {
    detail::open_span span;
    std::string structure;
    detail::actor_handle caller = {};
  };

  void swap(open_reply& other) noexcept {
    std::swap(ask_, other.ask_);
    std::swap(budget_, other.budget_);
    std::swap(amount_, other.amount_);
    traced_.swap(other.traced_);
  }
  bool finish(errc failure) noexcept;
  bool complete_traced(detail::ask_state* ask) noexcept;

  detail::ask_state* ask_ = nullptr;
  operation_budget::share* budget_ = nullptr;
  std::uint64_t amount_ = 0;
  std::unique_ptr<operation_span> traced_;
};

}  // namespace casty::ddata
