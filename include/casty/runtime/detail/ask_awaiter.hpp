/// @file
/// The asker's side of an ask: the functions of the runtime, the owning handle and the awaiter.
#pragma once

#include <coroutine>
#include <cstdint>
#include <string_view>
#include <utility>

#include "casty/core/detail/ask_state.hpp"
#include "casty/core/detail/own_awaitable.hpp"
#include "casty/core/result.hpp"

namespace casty::detail {

inline constexpr duration ask_timeout = duration::seconds(5);

// Creates the state of an ask, with one reference for the `reply_to` of the request. `receiver` is
// used only in error texts.
[[nodiscard]] ask_state* open_ask(cell* asker, const reply_operations& operations,
                                  const actor_handle& receiver = {});
[[nodiscard]] ask_state* open_ask(system_services* system, const reply_operations& operations,
                                  const actor_handle& receiver = {});

void set_timeout(ask_state* block, duration timeout) noexcept;

// The asker's side: the result of the ask, and its release.
void release_asker(ask_state* block) noexcept;
[[nodiscard]] ask_failure failure_of(const ask_state* block, errc code) noexcept;

// Writes the target of a lookup into its block, for the text of errors. The block has that many
// bytes for it at the end; a longer text is cut.
inline constexpr std::uint32_t lookup_target_bytes = 256;
void name_lookup_target(ask_state* block, std::string_view path, std::string_view node) noexcept;

// For an ask of an actor. False if the actor has asked itself: it would wait in vain.
[[nodiscard]] bool await_reply(ask_state* block, std::coroutine_handle<> waiting);
// The same for a guest. Throws unless the guest runs in the actor that has asked.
[[nodiscard]] bool await_reply(ask_state* block, std::coroutine_handle<> guest, guest_slot& slot);
void pipe_reply(ask_state* block, pipe* mapping) noexcept;

// For an ask of a thread. `then` is called once, by the thread that ends the ask.
[[nodiscard]] bool is_ask_complete(const ask_state* block) noexcept;
[[nodiscard]] errc wait_for_reply(ask_state* block);
[[nodiscard]] bool wait_for_reply_within(ask_state* block, duration wait_max);
void on_reply(ask_state* block, void* argument, void (*then)(ask_state*, errc) noexcept);
[[nodiscard]] errc future_error(const ask_state* block) noexcept;
void pipe_future(ask_state* block, cell* self, pipe* mapping);

// The thread that resumes a coroutine outside of actors. A replier that holds a lock must not.
enum class resumer : std::uint8_t { replier, timekeeper };
// `promise` is null for a guest. False if the running actor has asked itself. The coroutine may
// have ended when this function returns true.
[[nodiscard]] bool await_future(ask_state* block, std::coroutine_handle<> waiting,
                                task_promise_base* promise, guest_slot& slot, resumer thread);
// The reason why a coroutine has resumed although its ask is not complete.
[[nodiscard, gnu::cold, gnu::pure]] errc incomplete_error(const ask_state* block,
                                                          const guest_wait* guest) noexcept;

// Logs the current exception, which a callback has thrown.
void report_callback(const ask_state* ask) noexcept;

template <class Reply>
[[nodiscard]] result<Reply> take_reply_value(ask_state* block, const ask_failure& failure) {
  if (failure.code == errc{}) {
    return std::move(detail::stored_reply<Reply>(block));
  }
  return failure;
}
template <class Reply>
[[nodiscard]] result<Reply> take_reply_value(ask_state* block, errc failure) {
  if (failure == errc{}) {
    return std::move(detail::stored_reply<Reply>(block));
  }
  return detail::failure_of(block, failure);
}

// Owns the asker's side of an ask.
class ask_handle {
 public:
  explicit ask_handle(ask_state* block) noexcept : block_(block) {}
  ask_handle(ask_handle&& other) noexcept : block_(other.release()) {}
  ask_handle& operator=(ask_handle&& other) noexcept {
    std::swap(block_, other.block_);
    return *this;
  }
  ~ask_handle() {
    if (block_ != nullptr) {
      release_asker(block_);
    }
  }
  [[nodiscard]] ask_state* get() const noexcept { return block_; }
  [[nodiscard]] ask_state* release() noexcept { return std::exchange(block_, nullptr); }
  [[nodiscard]] ask_state* checked() const {
    if (block_ == nullptr) {
      throw_error(errc::already_taken);
    }
    return block_;
  }

 private:
  ask_state* block_;
};

template <class Reply, bool Throws>
[[gnu::always_inline]] inline auto result_of_await(ask_state* block, errc failure) {
  if constexpr (Throws) {
    if (failure != errc{}) {
      throw_error(detail::failure_of(block, failure));
    }
    return Reply(std::move(detail::stored_reply<Reply>(block)));
  } else {
    return detail::take_reply_value<Reply>(block, failure);
  }
}

// The awaiter of an ask. `co_await` returns the reply, or with `outcome()` a result. Not an
// aggregate, because g++ 12 destroys aggregate awaiters twice.
template <class Reply, bool Throws, bool OfThread>
class ask_awaiter {
 public:
  explicit ask_awaiter(ask_state* block) noexcept : handle_(block) {}

  [[nodiscard]] bool await_ready() const noexcept {
    return OfThread ? is_ask_complete(handle_.get()) : handle_.get()->phase == ask_phase::ready;
  }
  [[nodiscard]] bool await_suspend(std::coroutine_handle<> waiting) {
    return OfThread ? await_future(handle_.get(), waiting, nullptr, guest_, resumer::replier)
                    : await_reply(handle_.get(), waiting, guest_);
  }
  template <class Value>
  [[nodiscard]] bool await_suspend(task_handle<Value> waiting) {
    return OfThread ? detail::await_future(handle_.get(), waiting, &waiting.promise(), guest_,
                                           resumer::replier)
                    : detail::await_reply(handle_.get(), waiting);
  }
  auto await_resume() {
    ask_state* block = handle_.get();
    const errc failure = await_ready() ? block->failure : incomplete_error(block, guest_.wait);
    return detail::result_of_await<Reply, Throws>(block, failure);
  }
  [[nodiscard]] ask_state* get() const noexcept { return handle_.get(); }

 private:
  ask_handle handle_;
  guest_slot guest_;  // destroyed first, because it uses the ask
};

template <class Reply, bool Throws, bool OfThread>
inline constexpr bool is_own_awaitable<ask_awaiter<Reply, Throws, OfThread>> = true;

}  // namespace casty::detail
