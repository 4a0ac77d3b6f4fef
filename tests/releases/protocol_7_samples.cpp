// Neighbors have different values. So fields that change places change the bytes.
#include <cstdint>
#include <string>

#include "casty/sharding/detail/request_route.hpp"
#include "casty/sharding/detail/shard_parcel.hpp"
#include "cluster/clients/client_messages.hpp"
#include "cluster/membership/levels.hpp"
#include "cluster/services/node_journals.hpp"
#include "cluster/services/record_text.hpp"
#include "cluster/services/store_record_text.hpp"
#include "protocol_samples.hpp"
#include "remote/opcodes.hpp"
#include "support/bytes.hpp"
#include "wallet.hpp"

namespace bank {

// The hash of its fields is part of a sample.
struct KeyedTransfer {
  std::string receiver;
  std::int64_t cents;
};

}  // namespace bank

namespace releases {

namespace {

using namespace casty::cluster;

void add_level(samples& made) {
  cluster_state state(support::bytes_of(protocol_6_samples().at("snapshot/admit_client")));
  const command agreed{.proposer = 1, .request = 98, .changes = {require_level{.level = 8}}};
  if (state.apply(103, agreed).result != change_result::applied) {
    throw casty::error(casty::errc::bad_argument, "the sample 'require_level' has no effect");
  }
  made["change/require_level"] = support::text_of(encode(agreed));
  made["snapshot/require_level"] = support::text_of(state.snapshot());
  made["client_poll/keys_wish"] = keys_wish;
}

void add_records(samples& made) {
  made["record/level"] = published_level{.level = 8, .level_max = 7}.record();
  made["record/damaged_store"] = store_record_text({.store = 301, .is_damaged = true});
  made["record/holds"] = record_text(deletion_holds{{"statements", 6}});
}

void add_opcodes(samples& made) {
  using casty::errc;
  for (const errc failure : {errc::overloaded, errc::handler_failed, errc::key_reused}) {
    made["opcode/failed_" + std::string(to_string(failure))] = failure_sample(7, failure);
  }
  casty::wire::byte_buffer late;
  casty::remote::write_opcode(late, casty::remote::opcode::late);
  made["opcode/late"] = support::text_of(late.view());
}

void add_entity_messages(samples& made) {
  using namespace casty::detail;
  using casty::wire::description_of;
  std::string entity = "alice";
  append_key(entity, with_fields(key_of_caller("receipt-17"), bank::KeyedTransfer{"bob", 250}));
  made["key/behind_id"] = entity;
  made["schema/verdict"] = description_of<bank::Receipt>;
  made["schema/answered"] = description_of<casty::answered<bank::Authorize>>;
  made["schema/unanswered"] = description_of<casty::unanswered<bank::Authorize>>;
  made["schema/watched"] = description_of<casty::watched<bank::CountPayments>>;
  made["schema/entity_changed"] = description_of<entity_changed>;
}

}  // namespace

samples protocol_7_samples() {
  samples made;
  add_level(made);
  add_records(made);
  add_opcodes(made);
  add_entity_messages(made);
  return made;
}

}  // namespace releases
