#include "sharding/storage/rename_guard.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "casty/runtime/context.hpp"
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
// A program spawns its types within this time.
constexpr duration other_spawns_timeout = duration::seconds(3);
constexpr duration other_spawns_interval = duration::milliseconds(20);

// The facts of a storage about one type, and a function that changes its note.
struct type_in_storage {
  bool is_new = false;
  std::vector<std::string> others = {};  // with data; "SYSTEM/TYPE" for those of another cluster
  std::vector<std::string> data_objects = {};  // distributed data, likewise
  std::function<void(bool is_accepted)> save_note = {};

  // A claim does not show whether it belongs to distributed data, except by a default name.
  void add_claims(const std::vector<std::string>& claims, const std::string& system,
                  const std::string& type) {
    const std::string cluster = system + '/';
    for (const std::string& each : claims) {
      const std::string other = each.starts_with(cluster) ? each.substr(cluster.size()) : each;
      if (other == "data" || other == "journaled-data") {
        data_objects.push_back(other);
      } else if (each.starts_with(cluster) ? other != type : each.ends_with('/' + type)) {
        others.push_back(other);
      }
    }
  }
};

bool is_unaccepted(const std::optional<stored_value>& note) {
  return note && note->bytes == stored_value::of(new_type_note{false}).bytes;
}

type_in_storage find_in_file(const std::string& system, const journal& store,
                             const std::string& type) {
  streams::stream_source& file = *detail::journal_access::streams_of(store);
  const streams::journal_contents contents = file.contents();
  const auto* const own = contents.find(type);
  // Plain events do not name their type, but the type has a claim, under any name of the cluster.
  const bool has_claim = std::ranges::any_of(
      contents.claims, [&type](const std::string& each) { return each.ends_with('/' + type); });
  const bool has_begun = has_claim || (own != nullptr && own->has_entities) ||
                         (own != nullptr && !is_unaccepted(file.note(new_type_prefix + type)));
  type_in_storage found{
      .is_new = !has_begun && contents.damage.empty(),
      .save_note = [weak = detail::journal_access::weak(store), &file, type](bool is_accepted) {
        if (const auto kept = weak.lock()) {
          file.save_note(new_type_prefix + type, stored_value::of(new_type_note{is_accepted}));
        }
      }};
  for (const auto& each : contents.replicated) {
    if (each.has_entities && each.name != type) {
      (each.is_data ? found.data_objects : found.others).push_back(each.name);
    }
  }
  if (contents.has_plain_events) {
    found.add_claims(contents.claims, system, type);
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
  found.add_claims(claims->entities, system.name, type);
  return found;
}

type_in_storage find_in_storage(detail::system_services& system, const journal& store,
                                const std::string& type) {
  const streams::stream_source* const file = detail::journal_access::streams_of(store);
  if (file == nullptr) {
    return find_in_database(system, store, type);
  }
  return file->medium() == streams::store_medium::memory ? type_in_storage()
                                                         : find_in_file(system.name, store, type);
}

}  // namespace

rename_guard::rename_guard(detail::system_services& system, const cluster::node_services& services,
                           std::string type)
    : system_(&system),
      services_(&services),
      type_(std::move(type)),
      waits_until_(system.now() + other_spawns_timeout) {}

void rename_guard::examine(const journal& store) {
  type_in_storage found = find_in_storage(*system_, store, type_);
  if (found.is_new && !found.others.empty()) {
    found.save_note(false);
    await_types(std::move(found.others), [save = std::move(found.save_note)] { save(true); });
  }
}

void rename_guard::examine_claims(const std::vector<std::string>& claims) {
  type_in_storage found;
  found.add_claims(claims, system_->name, type_);
  if (!found.others.empty()) {
    await_types(std::move(found.others), nullptr);
  }
}

// `started` shows that the program spawns no further types, so that call fails at once.
void rename_guard::await_types(std::vector<std::string> types, std::function<void()> on_passed) {
  const std::lock_guard lock(mutex_);
  for (std::string& each : types) {
    if (std::ranges::count(awaited_, each) == 0) {
      awaited_.push_back(std::move(each));
    }
  }
  if (on_passed != nullptr) {
    on_passed_.push_back(std::move(on_passed));
  }
  if (is_pending_.exchange(true)) {
    return;  // it has a start check already
  }
  services_->hosting.add_start_check([weak = weak_from_this()] {
    const std::shared_ptr<rename_guard> guard = weak.lock();
    if (const journal_status status = guard == nullptr ? journal_status() : guard->check();
        status.failed()) {
      throw error(status.failure, status.detail);
    }
  });
}

journal_status rename_guard::check() {
  const std::lock_guard lock(mutex_);
  std::erase_if(awaited_, [this](const std::string& each) {
    return services_->shards.find(each) != nullptr;
  });
  if (!awaited_.empty()) {
    return {errc::bad_argument,
            "'" + type_ + "' would begin empty beside the data of '" + awaited_.front() +
                "', which this node does not host; after a renaming, restore the name, or keep its "
                "name_prefix and move the data with casty cluster export and import --rename, as "
                "in docs/types.md; if the type is really new, set its starts_empty"};
  }
  for (const std::function<void()>& each : std::exchange(on_passed_, {})) {
    each();
  }
  is_pending_ = false;
  return {};
}

task<journal_status> rename_guard::await_result(detail::cell* actor) {
  for (;;) {
    journal_status status = check();
    if (!status.failed() || system_->now() >= waits_until_) {
      co_return status;
    }
    auto sleeping = detail::sleeping(actor, other_spawns_interval);
    co_await sleeping;
  }
}

bool is_new_beside_data(detail::system_services& system, const journal& store,
                        const std::string& name, const std::string& other) {
  const type_in_storage found = find_in_storage(system, store, name);
  return found.is_new && std::ranges::count(found.data_objects, other) != 0;
}

}  // namespace casty::sharding
