#include <cstdint>
#include <string>

#include "casty/sharding/detail/request_route.hpp"
#include "casty/sharding/detail/shard_parcel.hpp"
#include "casty/sources/source.hpp"
#include "protocol_samples.hpp"
#include "remote/opcodes.hpp"
#include "sharding/storage/part_messages.hpp"
#include "support/bytes.hpp"
#include "support/request_keys.hpp"
#include "wallet.hpp"

namespace bank {

// The hash of its fields is part of a sample.
struct KeyedTransfer {
  std::string receiver;
  std::int64_t cents;
};

}  // namespace bank

namespace releases {

samples entity_samples() {
  using namespace casty::detail;
  using casty::wire::description_of;
  samples made;
  casty::wire::byte_buffer late;
  casty::remote::write_opcode(late, casty::remote::opcode::late);
  made["opcode/late"] = support::text_of(late.view());

  std::string entity = "alice";
  append_key(entity,
             support::with_fields(key_of_caller("receipt-17"), bank::KeyedTransfer{"bob", 250}));
  made["key/behind_id"] = entity;

  made["schema/shard_call"] = description_of<shard_call>;
  made["schema/call_result"] = description_of<call_result>;
  made["schema/part_request"] = description_of<casty::sharding::part_request>;
  made["schema/part_reply"] = description_of<casty::sharding::part_reply>;
  made["schema/source_pull"] = description_of<source_pull<std::string>>;
  made["schema/source_batch"] = description_of<source_batch<std::string>>;
  made["schema/verdict"] = description_of<bank::Receipt>;
  made["schema/answered"] = description_of<casty::answered<bank::Authorize>>;
  made["schema/unanswered"] = description_of<casty::unanswered<bank::Authorize>>;
  made["schema/watched"] = description_of<casty::watched<bank::CountPayments>>;
  made["schema/entity_changed"] = description_of<entity_changed>;
  return made;
}

}  // namespace releases
