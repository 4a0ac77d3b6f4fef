// Asks of other nodes: a local ask takes the reply, and sends it to the asker.
#include <memory>
#include <new>
#include <utility>

#include "casty/remote/detail/protocol_descriptor.hpp"
#include "remote/dropped_fields.hpp"
#include "runtime/messaging/failure_reasons.hpp"
#include "wire/field_plan.hpp"

namespace casty::wire::detail {

namespace {

using casty::detail::ask_handle;
using casty::detail::ask_state;

// Stored in a pooled block, which the ask owns.
struct remote_asker {
  ref_resolver* refs;
  std::shared_ptr<reply_route> route;
  const reply_descriptor* reply;
};

void send_reply(const remote_asker& asker, ask_state* completed) {
  // Sending a reply can end other asks, whose replies then need another writer.
  thread_local message_writer spare;
  message_writer writer = std::move(spare);
  try {
    asker.route->begin(writer);
    if (const field_plan* const plan = writer.plan();
        plan != nullptr && !plan->dropped_field().empty()) [[unlikely]] {
      remote::check_reply_fields(*asker.refs->system(), *asker.reply,
                                 casty::detail::payload_address(&completed->head), *plan);
    }
    asker.reply->move_to(writer, completed);
    asker.route->send(writer.bytes().view());
  } catch (...) {
    refuse_reply(*asker.refs, *asker.route, asker.reply->name);
  }
  spare = std::move(writer);
}

void end_ask(ask_state* ended, errc failure) noexcept {
  const ask_handle taken(ended);
  auto* const asker = static_cast<remote_asker*>(ended->waiting);
  try {
    if (failure == errc{}) {
      send_reply(*asker, ended);
    } else {
      const casty::detail::reason_scope explained(casty::detail::reason_of_ask(ended, failure));
      asker->route->fail(failure, casty::detail::facts_of_ask(ended, failure));
    }
  } catch (...) {
    casty::detail::report_callback(ended);
  }
  asker->~remote_asker();
  casty::detail::free_block(asker, sizeof(remote_asker));
}

}  // namespace

ask_state* open_remote_ask(ref_resolver& refs, std::shared_ptr<reply_route> route,
                           const reply_descriptor& reply) {
  casty::detail::block_guard guard(casty::detail::allocate_block(sizeof(remote_asker)),
                                   sizeof(remote_asker));
  ask_state* const ask = casty::detail::open_ask(refs.system(), *reply.operations);
  casty::detail::set_timeout(ask, duration::max());
  route->opened(ask);
  ::new (guard.block) remote_asker{&refs, std::move(route), &reply};
  casty::detail::on_reply(ask, std::exchange(guard.block, nullptr), &end_ask);
  return ask;
}

}  // namespace casty::wire::detail
