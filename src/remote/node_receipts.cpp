// The receipts of sends between nodes.
//
// A receipt is an ask without a value. Its number stands twice at the beginning of the asks of its
// message, so each node that drops the message fails the send. Release 0.7 takes such a message for
// a `tell`.
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "casty/runtime/ask.hpp"
#include "remote/node.hpp"
#include "runtime/messaging/ask_errors.hpp"
#include "runtime/messaging/send_receipts.hpp"

namespace casty::remote {

namespace {

class pending_receipt final : public wire::pending_reply {
 public:
  explicit pending_receipt(detail::send_receipt receipt) noexcept : receipt_(std::move(receipt)) {}

  void confirm() noexcept { receipt_.end({}); }
  void take(byte_view /*bytes*/, wire::ref_resolver& /*refs*/) override { confirm(); }
  void fail(errc error) override { receipt_.end(error); }
  [[nodiscard]] const detail::ask_state* ask() const noexcept override { return receipt_.ask(); }

 private:
  detail::send_receipt receipt_;
};

using route_ptr = std::shared_ptr<wire::reply_route>;

void send_outcome(detail::ask_state* ended, errc code) noexcept {
  const detail::ask_handle taken(ended);
  const std::unique_ptr<route_ptr> route(static_cast<route_ptr*>(ended->waiting));
  try {
    if (const errc failure = detail::outcome_of_send(code); failure != errc{}) {
      (*route)->fail(failure, {});
    } else {
      wire::message_writer writer;
      (*route)->begin(writer);
      (*route)->send(writer.bytes().view());
    }
  } catch (...) {
    detail::report_callback(ended);
  }
}

}  // namespace

void node::add_receipt(wire::message_writer& to, detail::send_receipt receipt) {
  const std::uint64_t number =
      add_pending_ask(to, std::make_unique<pending_receipt>(std::move(receipt)));
  to.add_ask(number);
  transport_.post([this, address = std::string(to.node())] { confirm_sends_to_previous(address); });
}

void node::confirm_sends_to_previous(const std::string& address) {
  if (!endpoint_.is_of_previous_release(address)) {
    return;
  }
  std::unique_lock lock(mutex_);
  const std::vector<pending_ask> sends = pending_asks_.take_all([&](const pending_ask& each) {
    return each.node == address && dynamic_cast<pending_receipt*>(each.asker.get()) != nullptr;
  });
  lock.unlock();
  for (const pending_ask& each : sends) {
    static_cast<pending_receipt&>(*each.asker).confirm();
  }
}

// The ask learns its deadline from `opcode::late`, like any other one of a peer.
detail::send_receipt node::receipt_in(byte_view asks) {
  const auto number = wire::byte_reader(asks).read_number<std::uint64_t>();
  auto route = std::make_unique<route_ptr>(route_to(*inbound_.sender(), number));
  detail::ask_state* const ask = detail::open_ask(system(), detail::receipt_operations());
  detail::set_timeout(ask, duration::max());
  (*route)->opened(ask);
  detail::on_reply(ask, route.release(), &send_outcome);
  return {ask, true};
}

}  // namespace casty::remote
