#include "sharding/storage/rename_guard.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "cluster/services/node_services.hpp"
#include "persistence/admission.hpp"
#include "persistence/claim_lister.hpp"
#include "persistence/streams/stream_store.hpp"
#include "sharding/storage/blocking_calls.hpp"
#include "wire/fixed_name.hpp"

namespace casty::sharding {

struct new_type_note {
  static constexpr fixed_name stored_name{"casty.new_type"};

  bool is_accepted = false;
};

namespace {

constexpr const char* new_type_prefix = "casty.new/";

// The facts of a storage about one type, and a function that changes its note.
struct type_in_storage {
  bool is_new = false;
  std::vector<std::string> others = {};  // with data; "SYSTEM/TYPE" for those of another cluster
  std::function<void(bool is_accepted)> save_note = {};
};

bool is_unaccepted(const std::optional<stored_value>& note) {
  return note && note->bytes == stored_value::of(new_type_note{false}).bytes;
}

type_in_storage find_in_file(const journal& store, const std::string& type) {
  streams::stream_source& file = *detail::journal_access::streams_of(store);
  const streams::journal_contents contents = file.contents();
  const auto* const own = contents.find(type);
  type_in_storage found{
      .is_new = !contents.may_have_data_of(type) &&
                (own == nullptr || is_unaccepted(file.note(new_type_prefix + type))),
      .save_note = [weak = detail::journal_access::weak(store), &file, type](bool is_accepted) {
        if (const auto kept = weak.lock()) {
          file.save_note(new_type_prefix + type, stored_value::of(new_type_note{is_accepted}));
        }
      }};
  for (const auto& each : contents.replicated) {
    if (each.has_entities && !each.is_data && each.name != type) {
      found.others.push_back(each.name);
    }
  }
  return found;
}

type_in_storage find_in_database(detail::system_services& system, const journal& store,
                                 const std::string& type) {
  auto* const lister = dynamic_cast<detail::claim_lister*>(&*store);
  if (lister == nullptr || !may_block_start(system)) {
    return {};
  }
  const std::string cluster = system.name + '/';
  const std::string name = new_type_prefix + cluster + type + ":0";  // drop_type.sql deletes it
  const auto claims = blocking_call<entity_page>(
      system, [lister](reply_to<entity_page> done) { lister->list_claims(std::move(done)); });
  if (!claims) {
    return {};
  }
  const auto note = blocking_call<snapshot_result>(
      system, [&](reply_to<snapshot_result> done) { store->load_snapshot(name, std::move(done)); });
  const bool was_refused = note && note->newest && is_unaccepted(note->newest->state);
  type_in_storage found{
      .is_new = was_refused || std::ranges::count(claims->entities, cluster + type) == 0,
      .save_note = [weak = detail::journal_access::weak(store), name](bool is_accepted) {
        if (const auto kept = weak.lock()) {
          const std::uint64_t sequence = is_accepted ? 2 : 1;
          kept->save_snapshot(name, {sequence, stored_value::of(new_type_note{is_accepted})}, 1,
                              ignored);
        }
      }};
  for (const std::string& each : claims->entities) {
    const std::string other = each.starts_with(cluster) ? each.substr(cluster.size()) : each;
    const bool is_default_data = other == "data" || other == "journaled-data";
    if (each.starts_with(cluster) ? other != type && !is_default_data
                                  : each.ends_with('/' + type)) {
      found.others.push_back(other);
    }
  }
  return found;
}

}  // namespace

void guard_against_renaming(clustered_actor_system& node, const std::string& type,
                            const journal& store) {
  type_in_storage found = detail::journal_access::streams_of(store) != nullptr
                              ? find_in_file(store, type)
                              : find_in_database(*detail::services_of(node), store, type);
  if (!found.is_new || found.others.empty()) {
    return;
  }
  found.save_note(false);
  const cluster::node_services& services = detail::cluster_services_of(node);
  services.hosting.add_start_check([&shards = services.shards, type, found = std::move(found)] {
    for (const std::string& each : found.others) {
      if (shards.find(each) == nullptr) {
        throw error(errc::bad_argument,
                    ("'" + type + "' would begin empty beside the data of '").append(each) +
                        "', which this node does not host; after a renaming, restore the name, or "
                        "keep its name_prefix and move the data with casty cluster export and "
                        "import --rename, as in docs/types.md; if the type is really new, set its "
                        "starts_empty");
      }
    }
    found.save_note(true);
  });
}

}  // namespace casty::sharding
