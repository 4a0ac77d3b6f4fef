/// @file
/// Waits for replies and for mailbox capacity with Boost.Asio completion tokens. Not part of
/// `casty/actor.hpp`, because this header includes Boost.Asio.
#pragma once

#include "casty/meta/requirements.hpp"

#ifdef CASTY_REQUIREMENTS_MET

#include <memory>
#include <utility>

#include <boost/asio/append.hpp>
#include <boost/asio/associated_cancellation_slot.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>

#include "casty/actor.hpp"

namespace casty {

namespace detail {

// A completion handler that waits for a result from an actor system. While it waits, its executor
// has outstanding work, so that `io_context::run` does not return.
template <class Handler>
class asio_handler {
 public:
  explicit asio_handler(Handler handler)
      : work_(boost::asio::make_work_guard(handler)), handler_(std::move(handler)) {}

  // Always posts: a handler must run neither within the function that started its operation, nor on
  // a thread that runs actors.
  template <class Result>
  void complete(Result result) {
    const auto executor = work_.get_executor();
    boost::asio::post(executor, boost::asio::append(std::move(handler_), std::move(result)));
  }

 private:
  boost::asio::executor_work_guard<boost::asio::associated_executor_t<Handler> > work_;
  Handler handler_;
};

template <class Result, class Handler>
[[nodiscard]] auto callback_for(Handler handler) {
  return [waiting = asio_handler(std::move(handler))](Result result) mutable {
    waiting.complete(std::move(result));
  };
}

template <class Reply, class Handler>
void start_asio_wait(future<Reply>& asked, Handler handler) {
  std::move(asked).then(detail::callback_for<result<Reply> >(std::move(handler)));
}

// A cancelled send has no effect, so each type of cancellation applies. The slot is filled first,
// because the handler may destroy its signal as soon as the send has begun.
template <class Handler>
void start_asio_wait(pending_send& message, Handler handler) {
  auto slot = boost::asio::get_associated_cancellation_slot(handler);
  if (!slot.is_connected()) {
    std::move(message).then(detail::callback_for<errc>(std::move(handler)));
    return;
  }
  const auto waiting = std::make_shared<waiting_send>();
  slot.assign([waiting](boost::asio::cancellation_type type) {
    if (type != boost::asio::cancellation_type::none) {
      waiting->cancel();
    }
  });
  *waiting = std::move(message).then_cancellable(detail::callback_for<errc>(std::move(handler)));
}

// Passes the result of `operation` to the handler of `token`.
template <class Result, class Operation, class Token>
auto async_result_of(Operation operation, Token&& token) {
  return boost::asio::async_initiate<Token, void(Result)>(
      [](auto handler, Operation started) { detail::start_asio_wait(started, std::move(handler)); },
      token, std::move(operation));
}

}  // namespace detail

/// Waits for the reply to an ask, like `future::wait`, but without blocking a thread:
///
///     auto balance = co_await casty::async_wait(system.ask<GetBalance>(account), use_awaitable);
///
/// The token completes with a `result<Reply>`, which is the reply or an error. It completes on its
/// associated executor, at the latest after the timeout of the ask.
///
/// @param token  Any completion token: a callback, `use_awaitable`, `use_future`, `deferred` …
/// @thread       Any, including threads that run actors.
template <class Reply, class Token>
auto async_wait(future<Reply> pending_reply, Token&& token) {
  return detail::async_result_of<result<Reply> >(std::move(pending_reply),
                                                 std::forward<Token>(token));
}

/// Sends a message when the mailbox of its receiver has capacity:
///
///     casty::errc failure = co_await casty::async_wait(account.send<Deposit>(5), use_awaitable);
///
/// The token completes with `errc{}` when the message is sent, or with `dead_target` if the
/// receiver stops during the wait. Like a `tell`, a sent message can still become a dead letter.
/// Messages that wait at the same time may arrive in any order. To keep the order, send the next
/// message after the previous one has completed.
///
/// If Asio cancels the operation while it waits, the token completes with `mailbox_full`, and the
/// message is not sent.
///
/// @param token  Any completion token.
/// @thread       Any, including threads that run actors.
template <class Token>
auto async_wait(pending_send message, Token&& token) {
  return detail::async_result_of<errc>(std::move(message), std::forward<Token>(token));
}

// For g++ 12, see `detail::await_separately`: overload for a token that returns an awaitable.
template <class Operation, class Token>
  requires requires(Operation started, Token&& token) {
    casty::async_wait(std::move(started), std::forward<Token>(token)).await_ready();
  }
[[deprecated(
    "g++ 12 destroys an argument of the ask or send twice; write 'casty::future<Reply> "
    "asked = ...; co_await async_wait(std::move(asked), ...);'")]] auto
async_wait(detail::await_separately<Operation> operation, Token&& token) {
  return casty::async_wait(static_cast<Operation&&>(operation), std::forward<Token>(token));
}

}  // namespace casty

#endif
