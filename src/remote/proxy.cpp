// Proxies: local actors that forward their messages to an actor on another node.
#include <cstddef>
#include <memory>
#include <new>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/remote/detail/protocol_descriptor.hpp"
#include "remote/dropped_fields.hpp"
#include "remote/twins.hpp"
#include "runtime/messaging/permit_counters.hpp"
#include "runtime/messaging/send_receipts.hpp"

namespace casty::wire::detail {

namespace {

using casty::detail::cell;
using casty::detail::envelope;
using casty::detail::step;

// Stands for the protocol of a proxy. The runtime takes the handlers from the behavior.
struct any_message {};

struct proxy_state {
  std::shared_ptr<remote_actor> receiver;
  ref_codec* refs;
  const protocol_descriptor* protocol;
};
// The slot of a proxy's behavior holds an owning pointer to its state.
using proxy_slot = casty::detail::closure_storage<proxy_state*>;

// A `tell` cannot wait, so more of them may be in the mailbox than its capacity. Their size is
// known only when they are encoded, so the message that has found the queue full stands for all.
void limit_waiting_tells(const casty::detail::actor_handle& proxy, std::size_t message_bytes) {
  constexpr std::size_t waiting_bytes_max = std::size_t{256} << 20U;
  casty::detail::set_tell_capacity(
      proxy,
      static_cast<std::uint32_t>(waiting_bytes_max / (casty::detail::block_unit + message_bytes)));
}

// A message that waits because the queue is full. If the proxy stops meanwhile, the asks in the
// message fail.
class blocked_message {
 public:
  blocked_message(ref_codec& refs, byte_view message)
      : refs_(refs), bytes_(message.begin(), message.end()) {}
  blocked_message(const blocked_message&) = delete;
  blocked_message& operator=(const blocked_message&) = delete;
  ~blocked_message() {
    if (!bytes_.empty()) {
      refs_.drop_message(bytes_, errc::dead_target);
    }
  }
  [[nodiscard]] byte_view view() const noexcept { return bytes_; }
  void release() noexcept { bytes_.clear(); }

 private:
  ref_codec& refs_;
  std::vector<std::byte> bytes_;
};

// Completes when the queue to the node may accept a message.
auto writable(cell* self, remote_actor& receiver) {
  casty::detail::ask_state* const block = casty::detail::open_ask_for<bool>(self);
  auto reply = casty::detail::ask_access::make<pending<bool>>(block);
  receiver.when_writable(casty::detail::reply_access::make<bool>(block));
  return std::move(reply).within(duration::max()).outcome();
}

task<step> send_when_writable(cell* self, const proxy_state& proxy, byte_view message) {
  blocked_message blocked(*proxy.refs, message);
  send_result result = send_result::would_block;
  while (result == send_result::would_block) {
    auto capacity = writable(self, *proxy.receiver);
    (void)co_await capacity;
    result = proxy.receiver->send(blocked.view());
  }
  blocked.release();
  co_return result == send_result::accepted ? step::same : step::unhandled;
}

constexpr casty::detail::task_operations waiting_send{
    .done = [](const void* send) noexcept { return static_cast<const task<step>*>(send)->done(); },
    .conclude = [](cell* /*self*/, void* /*slot*/,
                   void* send) { return static_cast<task<step>*>(send)->take(); },
    .destroy = [](void* send) noexcept { static_cast<task<step>*>(send)->~task(); }};

// Needs a coroutine only if the message is not accepted immediately.
step send(cell* self, const proxy_state& proxy, envelope* message) {
  thread_local message_writer writer;
  const message_descriptor& descriptor = proxy.protocol->messages[message->tag];
  const bool is_known = proxy.receiver->begin(writer, descriptor);
  if (message->is_of_send()) [[unlikely]] {
    proxy.receiver->add_receipt(writer, casty::detail::payload_address(message));
  }
  descriptor.write(writer, casty::detail::payload_address(message));
  const byte_view bytes = writer.bytes().view();
  if (!is_known || (proxy.protocol->has_twins &&
                    remote::refuses_twin(*proxy.refs->system(), *proxy.protocol, message->tag))) {
    proxy.refs->drop_message(bytes, errc::schema_mismatch);
    return step::unhandled;
  }
  if (const field_plan* const plan = proxy.receiver->lossy_plan();
      plan != nullptr && remote::refuses_dropped_field(*proxy.refs->system(), descriptor,
                                                       casty::detail::payload_address(message),
                                                       *plan, writer.node())) [[unlikely]] {
    proxy.refs->drop_message(bytes, errc::schema_mismatch);
    return step::unhandled;
  }
  const send_result result = proxy.receiver->send(bytes);
  if (result != send_result::would_block) {
    return result == send_result::accepted ? step::same : step::unhandled;
  }
  limit_waiting_tells(casty::detail::handle_of(self), bytes.size());
  task<step> waiting = send_when_writable(self, proxy, bytes);
  if (waiting.done()) {
    return waiting.take();
  }
  ::new (casty::detail::suspend(self, message, waiting_send)) task<step>(std::move(waiting));
  return step::suspended;
}

}  // namespace

// The runtime destroys a message that is unhandled, or whose handler is suspended.
step forward_message(cell* self, void* slot, envelope* message) {
  const step next = send(self, *proxy_slot::stored_in(slot), message);
  if (next == step::same && message->operations->destroy != nullptr) {
    message->operations->destroy(casty::detail::payload_address(message));
  }
  return next;
}

void destroy_proxy(void* slot) noexcept { delete proxy_slot::stored_in(slot); }

casty::detail::actor_handle spawn_proxy_with(const protocol_descriptor& protocol,
                                             const casty::detail::behavior_operations& operations,
                                             ref_codec& refs,
                                             std::shared_ptr<remote_actor> receiver,
                                             std::string_view path) {
  auto start = [&operations, state = proxy_state{std::move(receiver), &refs, &protocol}](
                   actor_context<any_message>& /*ctx*/) {
    return casty::detail::behavior_access::make<any_message, proxy_state*>(operations,
                                                                           new proxy_state(state));
  };
  const casty::detail::actor_handle proxy = casty::detail::spawn_internal(
      refs.system(),
      behaviors::supervise(behaviors::setup<any_message>(std::move(start)),
                           one_for_one_strategy{.decider = decider(&always_resume)}),
      path, proxy_options());
  limit_waiting_tells(proxy, 0);
  casty::detail::make_relay(proxy);
  return proxy;
}

}  // namespace casty::wire::detail
