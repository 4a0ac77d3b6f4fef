// Gives random bytes to a client with a subscription and a watch, as the reply to `follow`. The
// client must not throw, and must deliver nothing if the same reply arrives again.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <string>
#include <utility>

#include "casty/simulation.hpp"
#include "ddata/client/client_port.hpp"
#include "ddata/client/client_subscriptions.hpp"
#include "support/data_listeners.hpp"

namespace {

namespace ddata = casty::ddata;
namespace detail = casty::detail;
using namespace support::listeners;
using client_context = casty::actor_context<ddata::subscriber_stopped>;

// The kind is also the number of the claim.
void subscribe(ddata::client_subscriptions& client, const std::shared_ptr<ddata::client_port>& port,
               ddata::data_kind kind, const detail::data_subscriber& subscriber) {
  const casty::structure_options options;
  const auto target = std::make_shared<const ddata::structure>(
      port, detail::data_definition{
                kind, "a", &options,
                kind == ddata::data_kind::map ? detail::data_codec_of<std::string>() : nullptr,
                detail::data_codec_of<Line>()});
  ddata::operation sent{.target = target, .claim = ddata::code_of(kind)};
  client.submit({.target = target,
                 .code = ddata::op_code::subscribe,
                 .bytes = std::string(1, '\0'),
                 .claim = sent.claim},
                subscriber);
  detail::ask_state* const ask = port->open_future(
      sent, ddata::data_call::subscribe, detail::data_reply_of<bool, &detail::number_in<bool>>, {});
  const auto subscribed = detail::ask_access::make<casty::future<bool>>(ask);
  client.receive(sent, {code_of(ddata::reply_code::absent)}, {});
}

// NOLINTNEXTLINE(bugprone-exception-escape): an exception is a finding
void read_reply(casty::clustered_actor_system& node, client_context& ctx,
                const casty::actor_ref<Listener>& actor, const std::string& input) noexcept {
  ddata::port_settings settings{};
  settings.num_shards = 1;
  settings.home = detail::services_of(ctx.system())->first_inbox;
  const auto port =
      std::make_shared<ddata::client_port>(std::move(settings), detail::cluster_services_of(node));
  ddata::batch_lanes lanes(1);
  ddata::definition_gates gates(lanes);
  ddata::subscriber_meter meter;
  ddata::client_subscriptions client(ctx.system(), ctx.self(), lanes, gates, meter);
  subscribe(client, port, ddata::data_kind::topic,
            detail::subscriber_of<Line>(actor, &detail::seal_published<Line>));
  subscribe(client, port, ddata::data_kind::map,
            detail::subscriber_of<LineChanged>(actor, &detail::seal_changed<std::string, Line>));
  // So the fuzzer need not find the channel and the label by itself.
  const std::string channel =
      ddata::encoded({.code = code_of(ddata::feed_code::channel),
                      .key = input.size() % 2 == 0 ? "\ta" : "\2a",
                      .value = std::string(1, '\0'),
                      .other = ddata::encoded_label(casty::wire::label_of<Line>)});
  const auto follow = [&] {
    if (const auto request = client.begin_follow(0, {})) {
      client.end_follow(*request, ddata::data_replies{0, channel + input}, {});
    }
    return meter.delivered + meter.gaps;
  };
  if (const std::uint64_t first = follow(); first == 0 || follow() != first) {
    std::abort();
  }
  client.review({});
  client.lose_all(true);
}

}  // namespace

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  const std::string input(reinterpret_cast<const char*>(bytes), size);
  casty::simulation::options options;
  options.nodes = 1;
  options.length = {};
  (void)casty::simulation::run<received>(
      options,
      [&](casty::simulation::node& node, received& log) {
        const auto actor = node.system().spawn(listener(log));
        node.system()
            .spawn(casty::behaviors::receive<ddata::subscriber_stopped>(
                [&input, &node, actor](client_context& ctx,
                                       const ddata::subscriber_stopped& /*start*/) {
                  read_reply(node.system(), ctx, actor, input);
                  return casty::behaviors::stopped;
                }))
            .tell(ddata::subscriber_stopped{});
      },
      [](casty::simulation::cluster& c, received& log) {
        c.run_for(casty::duration::milliseconds(10));
        c.check("the watcher gets the current value", !log.empty() && log.front() == absent);
      });
  return 0;
}
