// All fields are named, and neighbors have different values. So fields that change places change
// the bytes.
#include <cstdint>
#include <string>
#include <utility>

#include "casty/core/error.hpp"
#include "cluster/clients/client_messages.hpp"
#include "cluster/state/cluster_state.hpp"
#include "protocol_samples.hpp"
#include "support/bytes.hpp"

namespace releases {

namespace {

using namespace casty::cluster;
namespace net = casty::net;

void add_client_messages(samples& made, const cluster_state& state) {
  const client_poll poll{.number = 1,
                         .sent_at = 2,
                         .session = 3,
                         .cluster_id = 4,
                         .id = 102,
                         .label = "shop",
                         .cursor = {.index = 5, .epoch = 6},
                         .known_types = {"shared"},
                         .new_types = {"accounts", "unknown"},
                         .is_leaving = true};
  const auto add = [&](const std::string& name, decltype(client_reply::content) content) {
    const client_reply reply{
        .number = 1, .sent_at = 2, .cluster_id = 4, .content = std::move(content)};
    made["client_reply/" + name] = support::text_of(encode(reply));
  };
  made["client_poll/poll"] = support::text_of(encode(poll));
  add("update", update_for(state, poll, 102));
  add("redirect", client_redirect{.leader = "b:2"});
  add("refusal", client_refusal{.is_full = true, .reason = "full"});
  add("removal", client_removal{});
  add("notice", client_notice{});
}

void add_changes_and_clients(samples& made) {
  cluster_state state(support::bytes_of(replication_samples().at("snapshot/replicated")));
  std::uint64_t index = 101;
  const auto agree = [&](const std::string& name, const change& content) {
    const command agreed{.proposer = 1, .request = index - 5, .changes = {content}};
    if (state.apply(index++, agreed).result != change_result::applied) {
      throw casty::error(casty::errc::bad_argument, "the sample '" + name + "' has no effect");
    }
    made["change/" + name] = support::text_of(encode(agreed));
    made["snapshot/" + name] = support::text_of(state.snapshot());
  };
  agree("require_level", require_level{.level = 8});
  agree("admit_client", admit_client{.client = {.address = "c.client:0",
                                                .session = 3,
                                                .label = "shop",
                                                .host = "10.0.0.9",
                                                .started_us = 4}});
  add_client_messages(made, state);
}

void add_client_handshake(samples& made) {
  const net::node_credentials dialing{{"c.client:0", 0x0C0C}, "bank", "client secret"};
  net::dialer dialer(dialing, net::lane::control, 3, net::nonce{1, 2, 3}, 0x0B0B);
  net::acceptor acceptor(credentials_with_clients(), acceptor_nonce);
  casty::wire::byte_buffer written;
  const auto pass = [&](const std::string& name, auto& receiver) {
    made["handshake/client_" + name] = support::text_of(written.view());
    net::frame_reader reader;
    reader.feed(written.view());
    written.clear();
    (void)receiver.take(reader.next().value(), written);
  };
  dialer.start(written);
  pass("hello", acceptor);
  pass("challenge", dialer);
  pass("proof", acceptor);
  acceptor.welcome(acceptor_received, written);
  pass("welcome", dialer);
}

}  // namespace

const net::node_credentials& credentials_with_clients() {
  static const net::node_credentials credentials = [] {
    net::node_credentials made = acceptor_credentials();
    made.client_secret = "client secret";
    return made;
  }();
  return credentials;
}

samples client_samples() {
  samples made;
  add_changes_and_clients(made);
  add_client_handshake(made);
  return made;
}

}  // namespace releases
