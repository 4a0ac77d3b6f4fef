#include "sharding/storage/type_storage.hpp"

#include <algorithm>
#include <utility>

#include "cluster/services/storage_orders.hpp"
#include "core/reject_if.hpp"
#include "persistence/streams/stream_store.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/trace_context.hpp"
#include "sharding/storage/deletion_gate.hpp"
#include "sharding/storage/event_deleter.hpp"
#include "sharding/storage/part_server.hpp"
#include "sharding/storage/shard_access.hpp"
#include "sharding/storage/status_reader.hpp"
#include "sharding/storage/type_projections.hpp"

namespace casty::sharding {

namespace {

// Distributed data opens its objects at any time, so `distributed` checks only the default names.
std::shared_ptr<rename_guard> rename_guard_for(clustered_actor_system& node,
                                               const type_settings& settings) {
  const cluster::node_services& services = detail::cluster_services_of(node);
  if (settings.starts_empty || settings.form == type_form::data ||
      settings.form == type_form::client || services.transfers.awaits_import) {
    return nullptr;
  }
  return std::make_shared<rename_guard>(*detail::services_of(node), services,
                                        settings.placement.name);
}

}  // namespace

type_storage::type_storage(clustered_actor_system& node, detail::shard_type_options& type,
                           const type_settings& settings,
                           std::shared_ptr<detail::entity_meter> meter)
    : node_(&node),
      running_projections_(std::make_shared<type_projections>()),
      renaming_(rename_guard_for(node, settings)),
      shards_(choose_storage(node, type, settings, renaming_)),
      services_(&detail::cluster_services_of(node)),
      journal_(settings.journal),
      layout_{.system = std::string(node.name()),
              .type = type.name,
              .num_shards = type.num_shards,
              .is_data = is_data_protocol(type.protocol),
              .is_singleton = meter->is_singleton,
              .name_prefix = settings.name_prefix,
              .descendant_separator = settings.descendant_separator},
      searches_for_prefix_(settings.searches_for_prefix),
      checks_naming_(settings.form == type_form::sharded || settings.form == type_form::singleton),
      starts_empty_(settings.starts_empty),
      lacks_events_(settings.expects_events),
      passivates_all_(settings.passivates_all),
      tokens_(type.num_shards) {
  shards_->describe(layout_);
  check_prefix();
  limits_ = std::make_unique<type_limits>(detail::services_of(node), settings.limits,
                                          type.num_shards, std::move(meter));
  if (settings.remember_in) {
    note_use(*settings.remember_in);
  }
}

void type_storage::end_event_check(bool has_run) {
  if (has_run && lacks_events_.exchange(false)) {
    node_->log().warning(
        "a type has replicas, but none of its entities on this node is event-sourced; replicas "
        "copy only events, so use behaviors::event_sourced, or remove the replicas",
        {{"type", layout_.type}});
  }
  is_checking_events_ = false;
}

// A singleton without a journal is seldom event-sourced.
bool type_storage::has_rivals() const {
  const auto is_rival = [this](const std::string& name) {
    const std::shared_ptr<type_storage> other = find_storage(services_->shards, name);
    return other != nullptr && other.get() != this && other->layout_.shares_names() &&
           !other->layout_.is_data &&
           (!other->layout_.is_singleton || other->layout_.stores_events() || other->has_events_);
  };
  return layout_.name_prefix.value_or("").empty() &&
         std::ranges::any_of(services_->shards.type_names(), is_rival);
}

void type_storage::check_prefix() const {
  if (!layout_.name_prefix) {
    reject_if(!layout_.descendant_separator.empty(),
              "descendant_separator of '" + layout_.type + "' needs name_prefix");
    return;
  }
  const std::string& own = *layout_.name_prefix;
  for (const std::shared_ptr<type_storage>& each : neighbours()) {
    const storage_layout& other = each->layout();
    if (layout_.shares_names() && other.type != layout_.type && other.name_prefix &&
        (own.starts_with(*other.name_prefix) || other.name_prefix->starts_with(own))) {
      throw error(errc::bad_argument,
                  "name_prefix of '" + layout_.type + "' is '" + own + "', and '" + other.type +
                      "' has '" + *other.name_prefix +
                      "' in the same journal; neither may begin with the other");
    }
  }
}

void type_storage::spawn(clustered_actor_system& node, const replication::shard_hooks& hooks) {
  if (services_->orders != nullptr) {
    services_->orders->note_spawn(
        layout_.type, weak_from_this(),
        journal_ ? detail::journal_access::weak(*journal_) : std::weak_ptr<event_journal>());
  }
  shards_->spawn(node, hooks);
  reader_ = spawn_status_reader(node, shared_from_this());
  server_ = spawn_part_server(node, shared_from_this());
}

void type_storage::stop() const {
  shards_->stop();
  walk_->stop();
  for (const detail::actor_handle& each : {reader_, server_}) {
    if (each.actor != nullptr) {
      detail::request_stop(each);
    }
  }
}

type_description type_storage::describe() const {
  type_description described{layout_, services_->has_import_option(), has_other_journal_,
                             has_stray_descendants_};
  if (streams::stream_source* const file =
          journal_ ? detail::journal_access::streams_of(*journal_) : nullptr) {
    const streams::journal_contents contents = file->contents();
    described.has_plain_events = contents.has_plain_events && neighbours().empty();
    described.damage = contents.damage;
    for (const auto& each : contents.replicated) {
      if (each.has_entities) {
        described.replicated_types.push_back(each.name);
      }
    }
  }
  described.is_waiting = std::ranges::any_of(tokens(), [this](const token_ptr& each) {
    const part_status status = access_of(*each).status();
    return !access_of(*each).has(storage_limit::unread) &&
           (status.is_importing || (awaits_import() && !status.is_released));
  });
  const std::lock_guard lock(mutex_);
  described.projections.assign(projections_.begin(), projections_.end());
  return described;
}

std::vector<std::shared_ptr<type_storage>> type_storage::neighbours() const {
  std::vector<std::shared_ptr<type_storage>> found;
  if (!journal_) {
    return found;
  }
  for (const std::string& name : services_->shards.type_names()) {
    std::shared_ptr<type_storage> other = find_storage(services_->shards, name);
    if (other != nullptr && other->layout_.shares_names() &&
        other->shards_->has_events_of(*journal_)) {
      found.push_back(std::move(other));
    }
  }
  return found;
}

void type_storage::note_use(const journal& own) {
  if (!has_other_journal_ && !shards_->has_events_of(own)) {
    has_other_journal_ = true;
  }
}

void type_storage::note_descendant(const journal& own) {
  note_events();
  has_descendants_ = true;
  if (!shards_->has_events_of(own)) {
    has_stray_descendants_ = true;
  }
}

bool type_storage::add_projection(const std::string& name) {
  const std::lock_guard lock(mutex_);
  return projections_.insert(name).second;
}

std::set<std::string> type_storage::running_projections() const {
  std::unique_lock lock(mutex_);
  std::set<std::string> names = projections_;
  lock.unlock();
  for (const auto& [member, record] : services_->journals.projections_of(layout_.type)) {
    for (const auto& each : record.projections) {
      names.insert(each.first);
    }
  }
  return names;
}

std::optional<actor_ref<deletion_requests>> type_storage::deletion_gate(std::uint32_t part) {
  const std::lock_guard lock(mutex_);
  detail::actor_handle& gate = deletion_gates_[part];
  if (gate.actor == nullptr) {
    try {
      gate = detail::ref_access::get(spawn_deletion_gate(shared_from_this(), part));
    } catch (const error&) {
      return std::nullopt;
    }
  }
  return detail::ref_access::make<deletion_requests>(gate);
}

void type_storage::delete_in_batches(deletion_order&& order) {
  const detail::trace_switch untraced;
  const std::lock_guard lock(mutex_);
  if (deleter_.actor == nullptr) {
    try {
      deleter_ = spawn_event_deleter(shared_from_this());
    } catch (const error&) {
      return;  // the node terminates
    }
  }
  detail::ref_access::make<deletion_order>(deleter_).tell(std::move(order));
}

void type_storage::adopt(std::uint32_t shard, const std::shared_ptr<detail::shard_token>& token,
                         const detail::actor_handle& shard_actor) {
  token->host = std::make_shared<shard_access>(shared_from_this(), shard, token, shard_actor);
  {
    const std::lock_guard lock(mutex_);
    tokens_[shard] = token;
  }
  if (awaits_import()) {
    read_status(token, ignored);
  }
  walk_->wake(shard);
}

token_ptr type_storage::token_of(std::uint32_t shard) const {
  const std::lock_guard lock(mutex_);
  const token_ptr token = tokens_[shard].lock();
  return token != nullptr && !token->is_retired ? token : nullptr;
}

std::vector<token_ptr> type_storage::tokens() const {
  std::vector<token_ptr> owned;
  for (std::uint32_t shard = 0; shard < layout_.num_shards; ++shard) {
    if (token_ptr token = token_of(shard)) {
      owned.push_back(std::move(token));
    }
  }
  return owned;
}

void type_storage::read_status(token_ptr token, reply_to<journal_status> done) const {
  detail::ref_access::make<status_request>(reader_).tell(
      status_request{std::move(token), std::move(done)});
}

}  // namespace casty::sharding
