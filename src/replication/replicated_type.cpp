#include "replication/replicated_type.hpp"

#include <utility>

#include "casty/cluster/system.hpp"
#include "core/reject_if.hpp"
#include "persistence/admission.hpp"
#include "replication/replicator.hpp"
#include "runtime/system/own_actors.hpp"

namespace casty::replication {

namespace {

using detail::journal_access;

replicator_ref ref_of(const detail::actor_handle& actor) noexcept {
  return detail::ref_access::make<replicator_messages>(actor);
}

bool is_in_memory(const streams::stream_source& source) noexcept {
  return source.medium() == streams::store_medium::memory;
}

// Passes the decisions of the cluster to the replicator.
class copy_listener final : public cluster::copy_observer {
 public:
  explicit copy_listener(const replicator_ref& to) noexcept : replicator_(to) {}

  void view_changed(std::shared_ptr<const cluster::copy_view> view) override {
    replicator_.tell(
        call_of([view = std::move(view)](replicator& self) { self.view_changed(view); }));
  }
  void proposal_ended(std::uint64_t token) override {
    replicator_.tell(call_of([token](replicator& self) { self.proposal_ended(token); }));
  }
  void backup(const std::string& path, std::function<void(std::string)> done) override {
    replicator_.tell(
        call_of([path, done = std::move(done)](replicator& self) { self.backup(path, done); }));
  }

 private:
  replicator_ref replicator_;
};

}  // namespace

replicated_type::replicated_type(clustered_actor_system& node, detail::shard_type_options type,
                                 const chosen_options& options, const std::optional<journal>& store)
    : log_(node.log()),
      services_(&detail::cluster_services_of(node)),
      type_(std::move(type)),
      options_(options),
      store_(store ? *store : in_memory_journal()),
      is_durable_(!is_in_memory(*journal_access::streams_of(store_))),
      ready_(std::make_shared<ready_epochs>(type_.num_shards)) {}

void replicated_type::spawn(clustered_actor_system& node, shard_hooks hooks) {
  replicator_settings settings{type_.name,  services_, options_,        nullptr,
                               is_durable_, ready_,    std::move(hooks)};
  if (services_->shards.can_host(type_.role)) {
    settings.store = journal_access::streams_of(store_)->open(type_.name, type_.num_shards);
  }
  detail::system_services* const system = detail::services_of(node);
  replicator_ =
      detail::spawn_own(system, replicator::behavior_of(std::move(settings)),
                        replicator_name(type_.name), {.home = detail::own_home::beside_network});
  detail::register_protocol(detail::protocol_tag<peer_traffic>{});
  detail::publish_actor(system,
                        detail::ref_access::get(actor_ref<peer_traffic>(ref_of(replicator_))),
                        detail::identity_of<peer_traffic>());
}

void replicated_type::connect() {
  services_->copies.open(type_.name, type_.role,
                         std::make_shared<copy_listener>(ref_of(replicator_)));
  if (services_->shards.can_host(type_.role)) {  // before the program can say that it has started
    services_->copies.publish(type_.name, {.is_durable = is_durable_});
  }
  ref_of(replicator_).tell(call_of([](replicator& self) { self.open_store(); }));
}

void replicated_type::stop() const {
  if (replicator_.actor != nullptr) {
    detail::request_stop(replicator_);
  }
}

std::shared_ptr<stream_journal> replicated_type::stream_of(
    std::uint32_t shard, const detail::fencing_token& token) const {
  return shard_journal(ref_of(replicator_), shard, token);
}

bool replicated_type::replaces(const journal& own) const {
  const streams::stream_source* const source = journal_access::streams_of(own);
  if (source == nullptr) {
    if (!has_noted_direct_use_.exchange(true)) {
      log_.info(
          "entities of a replicated type use a shared journal, so their events have no replicas",
          {{"type", type_.name}});
    }
    return false;
  }
  if (!is_journal_of_type(own)) {
    throw error(errc::bad_argument,
                "an entity of the replicated type '" + type_.name +
                    "' has a journal that other nodes cannot read; pass the same journal to the "
                    "entity and to sharding_options::journal");
  }
  return true;
}

bool replicated_type::is_journal_of_type(const journal& local) const noexcept {
  return &*local == &*store_ || (!is_durable_ && is_in_memory(*journal_access::streams_of(local)));
}

bool replicated_type::replicates_descendant(const journal& own) const {
  if (journal_access::streams_of(own) == nullptr) {
    return false;
  }
  reject_if(!is_journal_of_type(own),
            "a descendant of an entity of '" + type_.name +
                "' has a journal that other nodes cannot read, so it would lose its state in a "
                "move; pass it sharding_options::journal");
  return true;
}

void replicated_type::release(std::uint32_t shard, std::uint64_t epoch, std::uint64_t to) const {
  ref_of(replicator_).tell(call_of([=](replicator& self) {
    self.release_shard({shard, epoch}, to);
  }));
}

void replicated_type::read(std::uint32_t shard, std::uint64_t previous, std::size_t count_max,
                           const reply_to<event_stream_page>& done) const {
  ref_of(replicator_).tell(call_of([=](replicator& self) {
    self.read_events(shard, {previous, count_max}, done);
  }));
}

}  // namespace casty::replication
