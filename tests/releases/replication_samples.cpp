// All fields are named, and neighbors have different values. So fields that change places change
// the bytes.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "casty/core/error.hpp"
#include "cluster/membership/record_text.hpp"
#include "cluster/services/copy_reports.hpp"
#include "cluster/services/member_answers.hpp"
#include "cluster/services/node_journals.hpp"
#include "cluster/services/store_record_text.hpp"
#include "cluster/state/cluster_state.hpp"
#include "ddata/format/messages.hpp"
#include "protocol_samples.hpp"
#include "replication/notes.hpp"
#include "replication/replicator_messages.hpp"
#include "support/bytes.hpp"

namespace releases {

namespace {

void add_changes_and_snapshots(samples& made) {
  using namespace casty::cluster;
  cluster_state state(support::bytes_of(member_samples().at("snapshot/founded")));
  std::uint64_t index = 10;
  (void)state.start_term(index++, 2001);
  const auto agree = [&](const std::string& name, member_id proposer, const change& content) {
    const command agreed{.proposer = proposer, .request = index - 5, .changes = {content}};
    if (state.apply(index++, agreed).result != change_result::applied) {
      throw casty::error(casty::errc::bad_argument, "the sample '" + name + "' has no effect");
    }
    made["change/" + name] = support::text_of(encode(agreed));
  };
  const shard_definition definition{.num_shards = 3, .protocol = "bank::Account"};

  agree("use_shards", 1, use_shards{.type = "shared", .definition = definition, .is_host = false});
  agree("host_first", 1, host_first{.type = "shared"});
  agree("raise_epochs", 1, raise_epochs{.type = "shared", .floor = 9000});
  made["snapshot/raised"] = support::text_of(state.snapshot());

  const std::string type = "accounts";
  for (member_id member = 1; member <= 3; ++member) {
    const std::string number = std::to_string(member);
    agree("use_shards_" + number, member,
          use_shards{.type = type, .definition = definition, .is_host = false});
    agree("open_store_" + number, member,
          open_store{.type = type,
                     .id = 300 + member,
                     .zone = "zone" + number,
                     .is_durable = true,
                     .rules = {.replicas = 3, .min_acks = 2}});
  }
  agree("assign_shards", 1,
        assign_shards{.type = type,
                      .changes = {{.shard = 1, .epoch = 0, .owner = 2},
                                  {.shard = 2, .epoch = 0, .owner = 2}}});
  const std::uint64_t epoch = state.get().shards.at(type).rows.at(1).epoch;
  const std::uint64_t version = index;
  const std::vector<named_store> stores{
      {.id = 301, .member = 1}, {.id = 302, .member = 2}, {.id = 303, .member = 3}};
  agree("set_in_sync", 2,
        set_in_sync{.type = type,
                    .changes = {{.shard = 1, .epoch = epoch, .version = 0, .stores = stores},
                                {.shard = 2, .epoch = epoch, .version = 0, .stores = stores}}});
  agree("drain_store", 3, drain_store{.type = type, .id = 301, .is_draining = true});
  agree("close_store", 3, close_store{.type = type});
  agree("recover_shards", 1,
        recover_shards{.type = type, .shards = {{.shard = 2, .version = version}}});
  made["snapshot/replicated"] = support::text_of(state.snapshot());
}

void add_notes(samples& made) {
  using namespace casty::replication;
  using casty::streams::stream_record;
  using enum casty::streams::record_kind;
  const auto add = [&](const std::string& name, const note_body& body) {
    note_writer writer;
    writer.append({.shard = 20, .epoch = 5018, .round = 21, .body = body});
    made["note/" + name] = writer.take();
  };
  const casty::stored_value value{casty::stored_type({"Deposited", 2, "{u8}"}), {std::byte{9}}};
  const copy_state copy{.epochs = {{.epoch = 5011, .index = 1}, {.epoch = 5018, .index = 4}},
                        .end = 8,
                        .confirmed = {.epoch = 5011, .index = 2}};
  append_records append{.previous = 3, .end = 8, .confirmed = copy.confirmed};
  const auto add_record = [&](const stream_record& record) {
    append.records.push_back(std::make_shared<const stream_record>(record));
  };
  add_record({.kind = epoch, .index = 4, .number = 5018});
  add_record({.kind = events, .index = 6, .number = 2, .entity = "a", .values = {value, value}});
  add_record(
      {.kind = snapshot, .index = 7, .number = 4, .keep = 2, .entity = "a", .values = {value}});
  add_record({.kind = deletion, .index = 8, .number = 3, .entity = "a"});
  events_reply reply;
  reply.page.status = {.failure = casty::errc::unavailable, .detail = "no primary"};
  reply.page.events.push_back({.position = 6, .entity = "a", .sequence = 4, .event = value});

  add("state_request", state_request{});
  add("begin_round", begin_round{.primary = copy});
  add("append_records", append);
  add("erase_copy", erase_copy{.primary = copy});
  add("state_report",
      state_report{.copy = copy, .list = {.version = 7, .stores = {301, 302}, .added = {303}}});
  add("appended", appended{.end = 8});
  add("out_of_step", out_of_step{});
  add("diverged", diverged{});
  add("copy_offer", copy_offer{});
  add("events_request", events_request{.previous = 5, .count_max = 100});
  add("events_reply", reply);
  add("history_request", history_request{.history = 5012, .set_version = 7, .ending = copy});
  add("page_piece", page_piece{.end = 9, .offset = 3, .page_size = 12, .bytes = "page"});
  add("piece_taken", piece_taken{.end = 9});
}

void add_gossip_records(samples& made) {
  using namespace casty::cluster;
  made["record/journal"] = record_text(journal_record{.cluster_id = 77,
                                                      .is_checked = true,
                                                      .checked_id = 2,
                                                      .journal_ids = {3},
                                                      .successors = {4, 5},
                                                      .overruled = {5},
                                                      .problem = "replaced"});
  made["record/copies"] = record_text(copy_reports::record{
      .lost_at = 24,
      .store_problem = "full",
      .waiting = {6},
      .needs_recover = {4},
      .details = {{.shard = 2, .waits_for = "b:2", .needs_recover = true, .lag = {{301, 3}}}}});
}

void add_store_records(samples& made) {
  using namespace casty::cluster;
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
  made["record/damaged_store"] = store_record_text({.store = 301, .is_damaged = true});
  made["record/holds"] = record_text(deletion_holds{{"statements", 6}});
}

}  // namespace

samples replication_samples() {
  samples made;
  add_changes_and_snapshots(made);
  add_notes(made);
  add_gossip_records(made);
  add_store_records(made);
  made["schema/peer_message"] = casty::wire::description_of<casty::replication::peer_message>;
  made["schema/data_request"] = casty::wire::description_of<casty::ddata::data_request>;
  made["schema/data_replies"] = casty::wire::description_of<casty::ddata::data_replies>;
  return made;
}

}  // namespace releases
