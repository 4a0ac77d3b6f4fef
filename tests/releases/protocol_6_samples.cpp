// All fields are named, and neighbors have different values. So fields that change places change
// the bytes.
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "casty/sharding/detail/shard_parcel.hpp"
#include "casty/sources/source.hpp"
#include "cluster/clients/client_messages.hpp"
#include "cluster/services/member_answers.hpp"
#include "cluster/services/node_journals.hpp"
#include "cluster/services/record_text.hpp"
#include "cluster/services/store_record_text.hpp"
#include "cluster/state/cluster_state.hpp"
#include "persistence/messages/wake_host.hpp"
#include "protocol_samples.hpp"
#include "remote/opcodes.hpp"
#include "replication/notes.hpp"
#include "sharding/storage/part_messages.hpp"
#include "support/bytes.hpp"

// record.py compiles this file with earlier releases, which have these encodings elsewhere.
#if __has_include("sharding/compat/task_codec.hpp")
#include "cluster/compat/client_update.hpp"
#include "remote/failure_notice.hpp"
#include "sharding/compat/task_codec.hpp"
#define CASTY_HAS_COMPAT
#elif __has_include("sharding/wake/task_codec.hpp")
#include "sharding/wake/task_codec.hpp"
#endif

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
#ifdef CASTY_HAS_COMPAT
    made["client_reply/" + name] = support::text_of(compat::encode_for_older_client(reply));
#else
    made["client_reply/" + name] = support::text_of(encode(reply));
#endif
  };
  made["client_poll/poll"] = support::text_of(encode(poll));
  add("update", update_for(state, poll, 102));
  add("redirect", client_redirect{.leader = "b:2"});
  add("refusal", client_refusal{.is_full = true, .reason = "full"});
  add("removal", client_removal{});
  add("notice", client_notice{});
}

void add_changes_and_clients(samples& made) {
  cluster_state state(support::bytes_of(protocol_5_samples().at("snapshot/replicated")));
  std::uint64_t index = 101;
  const auto agree = [&](const std::string& name, const change& content) {
    const command agreed{.proposer = 1, .request = index - 5, .changes = {content}};
    if (state.apply(index++, agreed).result != change_result::applied) {
      throw casty::error(casty::errc::bad_argument, "the sample '" + name + "' has no effect");
    }
    made["change/" + name] = support::text_of(encode(agreed));
    made["snapshot/" + name] = support::text_of(state.snapshot());
  };
  agree("require_level", require_level{.level = 7});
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

void add_notes(samples& made) {
  using namespace casty::replication;
  const auto add = [&](const std::string& name, const note_body& body) {
    note_writer writer;
    writer.append({.shard = 20, .epoch = 5018, .round = 21, .body = body});
    made["note/" + name] = writer.take();
  };
  const copy_state copy{
      .epochs = {{.epoch = 5011, .index = 1}}, .end = 8, .confirmed = {.epoch = 5011, .index = 2}};
  add("history_request", history_request{.history = 5012, .set_version = 7, .ending = copy});
  add("page_piece", page_piece{.end = 9, .offset = 3, .page_size = 12, .bytes = "page"});
  add("piece_taken", piece_taken{.end = 9});
}

void add_gossip_records(samples& made) {
  made["record/answers"] =
      record_text(member_answers::record{.has_started = true,
                                         .files = casty::detail::file_activity::failed,
                                         .debts = {{"b:2",
                                                    {.roles = {"store"},
                                                     .by_type = {{"accounts", true}},
                                                     .owes_files = false,
                                                     .owes_memory = true,
                                                     .refused = {"orders"}}}},
                                         .orders = {{.action = operator_order::verb::discard,
                                                     .subject = "accounts",
                                                     .history = 5012,
                                                     .index = 30,
                                                     .expires = true}}});
  const listed_host host{.address = "b:2", .stores = {301}, .status = host_status::left, .step = 4};
  made["record/store"] = store_record_text(store_record{
      .is_durable = true,
      .store = 301,
      .is_blank = false,
      .has_failed = true,
      .is_slow = false,
      .list = {.hosts = {host}, .floor_step = 3, .is_doubled = true},
      .histories = {{.number = 5012, .shards = {6}, .records = 7, .stops_shards = false}},
      .is_refused = true});
  made["record/projections"] = record_text(projection_record{
      .parts = 3, .projections = {{"statements", {.seconds = 6, .problem = "failed"}}}});
}

// Nodes refuse a message whose schema differs, except for further last fields.
void add_messages(samples& made) {
  using namespace casty::detail;
  using casty::wire::description_of;
#ifdef CASTY_HAS_COMPAT
  using namespace casty::sharding::compat;
#endif
  made["schema/shard_call"] = description_of<shard_call>;
  made["schema/call_result"] = description_of<call_result>;
  made["schema/part_request"] = description_of<casty::sharding::part_request>;
  made["schema/part_reply"] = description_of<casty::sharding::part_reply>;
  made["schema/source_pull"] = description_of<source_pull<std::string>>;
  made["schema/source_batch"] = description_of<source_batch<std::string>>;
  made["record/call_content"] = record_text(
      call_content{.kind = call_kind::publication,
                   .mark = {.sender = "orders/7",
                            .number = {.list = 1, .ticket = {.epoch = 2, .count = 3}, .index = 4},
                            .floor = {.epoch = 5, .count = 6}},
                   .erasure_id = 7,
                   .values = {"value"},
                   .epoch = 8});
  made["opcode/failed"] = failure_sample(6, casty::errc::start_failed);
}

}  // namespace

std::string failure_sample(std::uint16_t version, casty::errc failure) {
#ifdef CASTY_HAS_COMPAT
  const auto bytes = casty::remote::failure_notice(version, 0x0A0A, 5, {failure, "reason"});
#else
  const auto bytes = casty::remote::failure_notice(version, 0x0A0A, 5, failure, "reason");
#endif
  return std::string(support::text_of(bytes.view()));
}

const net::node_credentials& credentials_with_clients() {
  static const net::node_credentials credentials = [] {
    net::node_credentials made = acceptor_credentials();
    made.client_secret = "client secret";
    return made;
  }();
  return credentials;
}

samples protocol_6_samples() {
  samples made;
  add_changes_and_clients(made);
  add_client_handshake(made);
  add_notes(made);
  add_gossip_records(made);
  add_messages(made);
  return made;
}

}  // namespace releases
