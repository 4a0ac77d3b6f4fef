// All fields are named, and neighbors have different values. So fields that change places change
// the bytes.
#include "protocol_samples.hpp"

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <string_view>
#include <vector>

#include "bank.hpp"
#include "casty/cluster.hpp"
#include "casty/sharding/detail/shard_messages.hpp"
#include "casty/sharding/detail/shard_number.hpp"
#include "cluster/membership/membership_messages.hpp"
#include "consensus/raft_codec.hpp"
#include "persistence/checksum.hpp"
#include "remote/opcodes.hpp"
#include "support/bytes.hpp"
#include "support/recorded_node.hpp"

namespace releases {

struct Narrow : casty::protocol<bank::Deposited> {};

namespace {

using namespace casty::cluster;
using casty::duration;
using casty::wire::byte_buffer;
using std::chrono::milliseconds;
namespace net = casty::net;
namespace raft = casty::consensus;

std::string text(casty::byte_view bytes) { return std::string(support::text_of(bytes)); }

node_description node(std::uint64_t number) {
  return {.address = "node" + std::to_string(number) + ":25520",
          .incarnation = 1000 + number,
          .log_id = 2000 + number,
          .roles = {"worker", "eu"},
          .version = "1.4.2"};
}

cluster_timing timing() {
  return {.election_timeout = milliseconds(1001),
          .voter_heartbeat = milliseconds(252),
          .learner_heartbeat = milliseconds(753),
          .leader_lease_margin = milliseconds(204),
          .member_lease = milliseconds(3005),
          .member_lease_margin = milliseconds(206),
          .heartbeat = milliseconds(507),
          .acceptable_pause = milliseconds(2908),
          .first_interval = milliseconds(509),
          .deviation_min = milliseconds(110),
          .phi_threshold = 8.5,
          .samples_max = 212,
          .removal_delay = milliseconds(1013),
          .renewal_timeout = milliseconds(4014)};
}

// The snapshot at the end shows what the changes do, which must be the same on all members.
void add_changes_and_snapshots(samples& made) {
  cluster_state state(first_state{.cluster_id = 77,
                                  .epoch_base = 5000,
                                  .timing = timing(),
                                  .required_quorum = 2,
                                  .founders = {node(1), node(2), node(3)}});
  made["snapshot/founded"] = text(state.snapshot());

  std::uint64_t index = 10;
  (void)state.start_term(index++, node(1).log_id);
  const auto agree = [&](const std::string& name, member_id proposer, const change& content) {
    const command agreed{.proposer = proposer, .request = index - 5, .changes = {content}};
    made["change/" + name] = text(encode(agreed));
    (void)state.apply(index++, agreed);
  };
  const shard_definition moving{.num_shards = 4, .protocol = "bank::Account"};
  const shard_definition pinned{.num_shards = 1, .protocol = "Log", .pinned_to = {"node1:25520"}};
  agree("admit", 1, admit{.node = node(4)});
  agree("set_up", 11, set_up{});
  agree("admit_joining", 1, admit{.node = node(5)});
  agree("use_shards", 1, use_shards{.type = "accounts", .definition = moving, .is_host = true});
  agree("use_shards_2", 2, use_shards{.type = "accounts", .definition = moving, .is_host = true});
  agree("use_shards_3", 3, use_shards{.type = "accounts", .definition = moving, .is_host = true});
  agree("use_shards_pinned", 2, use_shards{.type = "logs", .definition = pinned, .is_host = false});
  agree("assign_shards", 1,
        assign_shards{.type = "accounts",
                      .changes = {{.shard = 1, .epoch = 0, .owner = 2},
                                  {.shard = 2, .epoch = 0, .owner = 3},
                                  {.shard = 3, .epoch = 0, .owner = 2}}});
  agree("release_shards", 2,
        release_shards{.type = "accounts", .changes = {{.shard = 3, .epoch = 5018, .owner = 1}}});
  agree("arrive", 1, arrive{.barrier = "start", .parties = 3});
  agree("arrive_2", 2, arrive{.barrier = "start", .parties = 3});
  agree("withdraw", 1, withdraw{.barrier = "start"});
  agree("leave", 2, leave{});
  agree("set_reachable", 1, set_reachable{.member = 11, .is_reachable = false});
  agree("remove_members", 1, remove_members{.members = {3}});
  agree("unused_change", 1, unused_change{});
  made["snapshot/changed"] = text(state.snapshot());

  state.take_over(78);
  made["snapshot/taken_over"] = text(state.snapshot());
}

void add_membership_messages(samples& made) {
  const auto add = [&](const std::string& name, const message_content& content) {
    made["message/" + name] = text(encode(membership_message{.from = identity(node(1)),
                                                             .to = "node2:25520",
                                                             .to_incarnation = 1002,
                                                             .content = content}));
  };
  add("formation_message",
      formation_message{.node = node(1),
                        .seed_nodes = {"node1:25520", "node2:25520"},
                        .settings = {.epoch_base = 5000, .timing = timing(), .required_quorum = 2},
                        .has_stored_log = true,
                        .confirmed = {{.address = "node2:25520", .incarnation = 3, .log_id = 4}},
                        .excluded = {"node3:25520"}});
  add("heartbeat", heartbeat{.cluster_id = 77,
                             .sender = 2,
                             .is_giving_up = true,
                             .last_term = 3,
                             .last_index = 4,
                             .lost_voters = {5, 6}});
  add("newcomer", newcomer{});
  add("introduction",
      introduction{
          .cluster_id = 77, .founders = {identity(node(3))}, .has_leader = true, .take_overs = 2});
  add("removal_notice", removal_notice{.cluster_id = 77});
  add("join_request", join_request{.node = identity(node(4))});
  add("join_check", join_check{.cluster_id = 77});
  add("join_reply", join_reply{.cluster_id = 77, .node = node(4)});
  add("lease_renewal",
      lease_renewal{.sent_at = -2, .applied = 3, .silent = {4, 5}, .has_stopped = true});
  add("lease_confirmation", lease_confirmation{.sent_at = -2, .applied_by_all = 3});
  add("probe", probe{.next = probe::step::reply_to_helper, .watcher = 3, .silent = 4});
  add("gossip_digest", gossip_digest{.hash = 0x0102030405060708});
  add("gossip_versions", gossip_versions{.versions = {{2, 3}, {4, 5}}, .is_reply = true});
  add("gossip_records",
      gossip_records{.writer = 2,
                     .base = 3,
                     .version = 5,
                     .is_complete = true,
                     .records = {{"casty\nlevel", {.version = 4, .value = "4"}},
                                 {"deleted", {.version = 5, .value = std::nullopt}}}});
  add("leave_request", leave_request{.cluster_id = 77});
  add("move_request", move_request{.cluster_id = 77,
                                   .moves = {{.type = "accounts",
                                              .wanted = {.shard = 2, .epoch = 3, .owner = 4}}}});

  // Members with other hashes would compare their versions in every round.
  gossip records;
  records.set_members(2, {1, 2});
  records.write("key", "value");
  add("gossip_digest_of_a_record", records.digest());
}

void add_raft_messages(samples& made) {
  const auto add = [&](const std::string& name, decltype(raft::raft_message::content) content) {
    byte_buffer bytes;
    raft::write_message(bytes, 77,
                        {.from = 2001, .to = 2002, .term = 300, .content = std::move(content)});
    made["raft/" + name] = text(bytes.view());
  };
  const std::vector<std::byte> piece{std::byte{1}, std::byte{2}, std::byte{3}};
  const auto data = std::make_shared<const std::vector<std::byte>>(piece);
  const duration sent_at = duration::milliseconds(1234);
  add("vote_request",
      raft::vote_request{
          .last_index = 2, .last_term = 3, .is_trial = true, .is_handed_over = false});
  add("vote_reply", raft::vote_reply{.is_trial = false, .is_granted = true});
  add("append_request",
      raft::append_request{
          .previous_index = 9,
          .previous_term = 3,
          .committed = 8,
          .sent_at = sent_at,
          .entries = {
              {.index = 10, .term = 4, .kind = raft::entry_kind::term_start, .proposer = 5},
              {.index = 11, .term = 4, .proposer = 5, .request = 6, .data = data},
              {.index = 12, .term = 4, .kind = raft::entry_kind::voters, .voters = {5, 7}}}});
  add("append_reply", raft::append_reply{.is_matching = true, .index = 12, .sent_at = sent_at});
  add("install_request", raft::install_request{.index = 12,
                                               .term = 4,
                                               .voters = {5, 7},
                                               .size = 200,
                                               .checksum = casty::detail::checksum(piece),
                                               .offset = 100,
                                               .piece = piece,
                                               .sent_at = sent_at});
  add("install_reply",
      raft::install_reply{.index = 12, .offset = 103, .is_complete = true, .sent_at = sent_at});
  add("campaign_now", raft::campaign_now{.last_index = 12, .last_term = 4});
  add("forwarded_command", raft::forwarded_command{.request = 6, .data = data});
  add("refused_command", raft::refused_command{.request = 6});
}

// The dialer has changed its secret, so it sends both proofs.
void add_handshake(samples& made) {
  const net::node_credentials dialing{{"a:1", 0x0A0A}, "bank", "new secret", "old secret"};
  net::dialer dialer(dialing, net::lane::bulk, 3, net::nonce{1, 2, 3}, 0x0B0B);
  net::acceptor acceptor(acceptor_credentials(), acceptor_nonce);
  byte_buffer written;
  const auto pass = [&](const std::string& name, auto& receiver) {
    made["handshake/" + name] = text(written.view());
    net::frame_reader reader;
    reader.feed(written.view());
    written.clear();
    if (const std::optional<net::frame> frame = reader.next()) {
      (void)receiver.take(*frame, written);
    }
  };
  dialer.start(written);
  pass("hello", acceptor);
  pass("challenge", dialer);
  pass("proof", acceptor);
  acceptor.welcome(acceptor_received, written);
  pass("welcome", dialer);
}

// The golden files of tests/remote have the other opcodes. The number of dropped messages depends
// on the order of turns, so the sample ends after the first one.
void add_dropped(samples& made) {
  casty::simulation::world world(1);
  casty::simulation::fabric links(world);
  const casty::cluster_options options{.log = casty::log_level::off};
  support::recorded_node sender(world, links, options, "a:1", 0x0A0A);
  support::recorded_node receiver(world, links, options, "b:2", 0x0B0B);
  receiver.system.spawn(casty::behaviors::receive<Narrow>(
                            [](const bank::Deposited&) { return casty::behaviors::same; }),
                        "narrow", {.mailbox = {.capacity = 1}});
  const auto narrow = sender.system.lookup<Narrow>("/user/narrow", "b:2").get();
  for (std::int64_t number = 0; number < 100; ++number) {
    narrow.tell(bank::Deposited{number, ""});
  }
  world.run_for(duration::seconds(1));

  net::frame_reader frames;
  frames.feed(support::bytes_of(receiver.transport.take_written()));
  while (const std::optional<net::frame> frame = frames.next()) {
    const bool is_message = frame->kind == net::frame_kind::message;
    const casty::byte_view message =
        is_message ? frame->body.subspan(sizeof(std::uint64_t)) : casty::byte_view();
    if (casty::remote::kind_of(message) == casty::remote::opcode::dropped) {
      casty::wire::byte_reader reader(message.subspan(1 + sizeof(std::uint64_t)));
      (void)reader.read_varint();
      made["opcode/dropped"] = text(message.first(message.size() - reader.left() + 8));
    }
  }
}

// Nodes refuse a message whose schema differs in any character.
void add_sharding(samples& made) {
  using casty::detail::routed;
  using casty::detail::shard_flush;
  using casty::detail::shard_flushed;
  made["schema/routed"] = casty::wire::description_of<routed<bank::Deposit>>;
  made["schema/shard_flush"] = casty::wire::description_of<shard_flush>;
  made["schema/shard_flushed"] = casty::wire::description_of<shard_flushed>;
  byte_buffer flush;
  casty::wire::encode(flush, shard_flush{.header = {.epoch = 5018,
                                                    .origin = 2,
                                                    .request = 3,
                                                    .older = 4,
                                                    .is_forwarded = true,
                                                    .sender = casty::detail::sender_kind::entity},
                                         .number = 6,
                                         .sender = "node2:25520"});
  made["shard/shard_flush"] = text(flush.view());

  for (const std::uint32_t num_shards : {1U, 7U, 100U, 4096U}) {
    byte_buffer numbers;
    for (const std::string& id : {std::string(), std::string("alice"), std::string("acc-000042"),
                                  std::string("\xC3\xA4\0\xFF", 4), std::string(1024, 'x')}) {
      numbers.append_number(casty::detail::shard_number(id, num_shards));
    }
    made["shard_number/" + std::to_string(num_shards)] = text(numbers.view());
  }
}

template <class Enum>
std::string numbers_of(std::initializer_list<Enum> values) {
  std::string numbers;
  for (const Enum each : values) {
    numbers += static_cast<char>(each);
  }
  return numbers;
}

void add_enums(samples& made) {
  {
    using enum casty::errc;
    made["enum/errc"] =
        numbers_of({timeout,      no_reply,          dead_target,  would_block,  already_taken,
                    name_taken,   bad_name,          not_copyable, bad_behavior, not_restartable,
                    mailbox_full, system_terminated, bad_argument, corrupt,      schema_mismatch,
                    unknown_type, persist_failed,    conflict,     full,         unavailable,
                    too_large,    not_event_sourced});
  }
  {
    using enum net::frame_kind;
    made["enum/frame_kind"] =
        numbers_of({hello, challenge, proof, welcome, refusal, message, acknowledgement, heartbeat,
                    session, resumed, best_effort});
  }
  {
    using enum net::refusal_reason;
    made["enum/refusal_reason"] =
        numbers_of({not_casty, version, cluster, other_node, secret_expected, secret_wrong, broken,
                    not_named, replaced});
  }
  {
    using enum change_result;
    made["enum/change_result"] =
        numbers_of({none, applied, unchanged, too_large, parties_differ, type_differs});
  }
  {
    using enum casty::detail::sender_kind;
    made["enum/sender_kind"] = numbers_of({unknown, not_an_entity, closing_entity, entity});
  }
  {
    using enum probe::step;
    made["enum/probe_step"] =
        numbers_of({ask_helper, ask_silent, reply_to_helper, reply_to_watcher});
  }
  made["enum/lane"] = numbers_of({net::lane::control, net::lane::user, net::lane::bulk});
}

}  // namespace

samples member_samples() {
  samples made;
  add_changes_and_snapshots(made);
  add_membership_messages(made);
  add_raft_messages(made);
  add_handshake(made);
  add_dropped(made);
  add_sharding(made);
  add_enums(made);
  return made;
}

samples all_samples() {
  samples made = member_samples();
  made.merge(replication_samples());
  made.merge(client_samples());
  made.merge(entity_samples());
  return made;
}

}  // namespace releases
