#include "sharding/storage/database_guard.hpp"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "core/hex_text.hpp"
#include "runtime/services/system_services.hpp"
#include "sharding/storage/journal_calls.hpp"
#include "sharding/storage/storage_layout.hpp"

namespace casty::sharding {

namespace {

// Nodes that restart together join within this time. Later, the database of the hosts counts as
// intended, so that one node with an outdated configuration cannot stop the cluster.
constexpr duration dispute_period = duration::seconds(600);

task<std::optional<claim_renewal>> load_renewal(pending<snapshot_result> call) {
  try {
    auto loading = reply_of_journal(std::move(call));
    const snapshot_result found = co_await loading;
    if (found.newest) {
      co_return decode_own<claim_renewal>(found.newest->state);
    }
  } catch (const error&) {
    co_return std::nullopt;  // an unreadable renewal must not keep a cluster from starting
  }
  co_return std::nullopt;
}

std::string prefix_note_of(std::string_view name_prefix) {
  std::string note = "name_prefix=";
  detail::append_hex(note, name_prefix);
  return note + ';';
}

}  // namespace

database_guard::database_guard(detail::cell* keeper, start_guard type, std::string address)
    : keeper_(keeper),
      type_(std::move(type)),
      address_(std::move(address)),
      entity_(claims_entity(type_.system, type_.type)) {}

duration database_guard::now() const noexcept { return detail::system_of(keeper_)->now(); }

claim_renewal database_guard::own_renewal() const {
  return {type_.services->journals.self().cluster_id, address_, type_.services->hosting.machine,
          detail::system_of(keeper_)->shared_wall_time().count(),
          prefix_note_of(type_.name_prefix.value_or(""))};
}

// The rules of `next_step` decide about a cluster that has been here, also before a take-over.
task<bool> database_guard::may_host(const journal& store, std::span<const claim> claims) {
  using enum renewal_watch::verdict;
  const cluster::node_journals& journals = type_.services->journals;
  const cluster::claimant self = journals.self();
  if (claims.empty() || claim_of(claims, self.cluster_id) != nullptr ||
      claims.back().origin == self.origin ||
      journals.may_replace(type_.type, claims.back().cluster_id, key_of(claims.back()))) {
    occupant_ = 0;
    co_return true;
  }
  auto loading = load_renewal(begin_snapshot_load(keeper_, store, entity_));
  const std::optional<claim_renewal> found = co_await loading;
  const renewal_watch::verdict state = watch_.observe(found, own_renewal(), now());
  occupant_ = state == running ? key_of(claims.back()) : 0;
  co_return state == ended;
}

void database_guard::renew(event_journal& store) const {
  if (type_.services->journals.hosts_of(type_.type).is_newest_host &&
      type_.services->shards.has_lease() && !detail::system_of(keeper_)->is_terminating) {
    store.save_snapshot(entity_, {1, stored_value::of(own_renewal())}, 1, ignored);
  }
}

void database_guard::found_empty(std::uint64_t journal_id) {
  if (!type_.starts_empty && !type_.services->awaits_import()) {
    disputable_until_ = now() + dispute_period;
    publish({.found_empty = journal_id});
  }
}

// A dispute outlasts the record of the first host, which may restart with the same mistake.
task<void> database_guard::compare(const journal& store, std::span<const claim> claims,
                                   std::uint64_t hosts_id) {
  if (published_.disputed == hosts_id) {
    co_return;
  }
  publish({.found_empty = published_.found_empty});
  const auto records = type_.services->journals.databases_of(type_.type);
  const auto is_new = [hosts_id](const auto& each) { return each.second.found_empty == hosts_id; };
  if (claims.empty() || std::ranges::count(claims, hosts_id, &claim::journal_id) != 0 ||
      std::ranges::none_of(records, is_new)) {
    co_return;
  }
  const std::string prefix = type_.name_prefix.value_or("");
  try {
    auto listing = list_names(keeper_, store, prefix, 1);
    const entity_page page = co_await listing;
    if (!page.entities.empty() && page.entities.front().starts_with(prefix)) {
      publish({.disputed = hosts_id});
    }
  } catch (const error&) {
    co_return;  // the keeper repeats the comparison
  }
}

void database_guard::review_disputes(std::uint64_t journal_id) {
  const auto records = type_.services->journals.databases_of(type_.type);
  const auto found = std::ranges::find_if(records, [journal_id](const auto& each) {
    return journal_id != 0 && each.second.disputed == journal_id;
  });
  if (found == records.end()) {
    disputer_.clear();
    if (now() >= disputable_until_) {
      publish({.disputed = published_.disputed});
    }
    return;
  }
  disputable_until_ = now() + dispute_period;
  if (std::exchange(disputer_, found->first).empty()) {
    disputed_epoch_ = type_.services->journals.self().newest_epoch;
    type_.log.error("the entities of a type stop, because their database may be the wrong one",
                    {{"type", type_.type}, {"reason", refusal()}});
  }
  // With a new epoch, each running entity needs a new admission.
  type_.services->shards.raise_epochs(type_.type, disputed_epoch_ + 1);
}

std::string database_guard::refusal() const {
  if (occupant_ != 0) {
    return "another running cluster with the name '" + type_.system + "' uses the database, on " +
           watch_.address() + "; give this cluster its own database, or correct its seed_nodes; " +
           "to replace the other cluster, stop it, or run: casty cluster claim " + type_.type;
  }
  if (disputer_.empty()) {
    return {};
  }
  return "'" + type_.type + "' has begun in an empty database, but the database of " + disputer_ +
         " has its earlier data; restart the nodes whose storage is wrong with the right one";
}

void database_guard::publish(cluster::database_record record) {
  if (std::exchange(published_, record) != record) {
    type_.services->journals.publish_database(type_.type, record);
  }
}

}  // namespace casty::sharding
