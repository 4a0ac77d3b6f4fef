#include "sharding/storage/name_owners.hpp"

#include <string>
#include <string_view>
#include <utility>

#include "wire/fixed_name.hpp"

namespace casty::sharding {

struct name_owner {
  static constexpr fixed_name stored_name{"casty.owner"};

  std::string system = {};
  std::string type = {};
};

namespace {

constexpr std::string_view owner_prefix = "casty.owner/";

}  // namespace

task<bool> check_name_owner(const detail::entity_log& log, const type_storage& type) {
  auto loading = log.load_note(owner_prefix).outcome();
  result<snapshot_result> reply = co_await loading;
  if (reply && reply->status.failure == errc::bad_argument) {
    co_return false;  // the name is too long for a note
  }
  const snapshot_result found = log.checked(std::move(reply), "loading the owner of its name");
  const storage_layout& layout = type.layout();
  const name_owner owner =
      found.newest ? decode_own<name_owner>(found.newest->state) : name_owner();
  if (owner.system != layout.system) {
    co_return true;
  }
  if (owner.type == layout.type) {
    co_return false;
  }
  if (find_storage(type.services().shards, owner.type) != nullptr) {
    throw error(errc::bad_argument,
                "the entity_id '" + log.id() + "' of '" + layout.type +
                    "' has the events of an entity of '" + owner.type +
                    "'; begin the entity_id of each type with its own name_prefix");
  }
  co_return true;
}

// The number of the note grows, because a journal keeps the highest one.
void store_name_owner(const detail::entity_log& log, const storage_layout& layout) {
  log.save_note(owner_prefix,
                {log.sequence(), stored_value::of(name_owner{layout.system, layout.type})});
}

}  // namespace casty::sharding
