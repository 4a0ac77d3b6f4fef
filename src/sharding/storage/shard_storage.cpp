#include "sharding/storage/shard_storage.hpp"

#include <algorithm>
#include <utility>

#include "cluster/services/node_services.hpp"
#include "core/error_detail.hpp"
#include "persistence/streams/stream_store.hpp"
#include "sharding/storage/journal_gate.hpp"
#include "sharding/storage/start_guard.hpp"

namespace casty::sharding {

namespace {

// The entities use their journals directly, after the cluster has claimed its epochs there.
class shared_storage : public shard_storage {
 public:
  shared_storage(start_guard guard, detail::shard_type_options type, std::optional<journal> store)
      : guard_(std::move(guard)), type_(std::move(type)), store_(std::move(store)) {}

  void describe(storage_layout& layout) const override {
    const auto nodes = static_cast<std::uint32_t>(type_.pinned_to.size());
    layout.parts = std::clamp(nodes, 1U, type_.num_shards);
    if (store_) {
      const streams::stream_source* const source = detail::journal_access::streams_of(*store_);
      layout.kind = nodes == 0 ? storage_kind::shared : storage_kind::pinned;
      layout.is_in_memory = source != nullptr && source->medium() == streams::store_medium::memory;
    }
  }
  void spawn(clustered_actor_system& node, const replication::shard_hooks& /*hooks*/) override {
    gate_ = spawn_gate(node, {type_.name, guard_.services, type_.pinned_to,
                              type_.checks_journal ? store_ : std::nullopt, guard_, store_});
  }
  void connect() override {}
  void stop() const override {
    if (gate_.actor != nullptr) {
      detail::request_stop(gate_);
    }
  }
  void member_joined() const override { notify_gate(gate_); }
  void report_closure(std::string reason) const override {
    publish_closure(gate_, std::move(reason));
  }

  void admit(detail::admission_request request) const override {
    detail::ref_access::make<detail::admission_request>(gate_).tell(std::move(request));
  }
  [[nodiscard]] const std::atomic<std::uint64_t>* ready_epoch(
      std::uint32_t /*shard*/) const override {
    return nullptr;
  }
  void release(std::uint32_t shard, std::uint64_t epoch, std::uint64_t to) const override {
    guard_.services->shards.release(type_.name, shard, epoch, to);
  }

  [[nodiscard]] const std::optional<journal>& shared_journal() const noexcept override {
    return store_;
  }
  [[nodiscard]] bool has_events_of(const journal& own) const override {
    return store_ && &**store_ == &*own;
  }
  [[nodiscard]] bool binds_to_shards(const journal& /*own*/) const override {
    return !type_.pinned_to.empty();
  }
  void read(std::uint32_t /*shard*/, std::uint64_t /*previous*/, std::size_t /*count_max*/,
            const reply_to<event_stream_page>& done) const override {
    done.tell(detail::refusal<event_stream_page>(
        {errc::bad_argument, "'" + type_.name +
                                 "' has no replicas, so events_of has no events; project "
                                 "the journal of its entities"}));
  }

 private:
  start_guard guard_;
  detail::shard_type_options type_;
  std::optional<journal> store_;
  detail::actor_handle gate_;
};

// The base serves entities that name a shared journal.
class replicated_storage final : public shared_storage {
 public:
  replicated_storage(clustered_actor_system& node, const start_guard& guard,
                     const detail::shard_type_options& type,
                     const replication::chosen_options& options,
                     const std::optional<journal>& store)
      : shared_storage(guard, type, std::nullopt),
        streams_(node, type, options, store),
        is_data_(guard.is_data) {
    if (store) {
      note_replaced(*store);
    }
  }

  void describe(storage_layout& layout) const override {
    layout.kind = storage_kind::replicated;
    layout.parts = layout.num_shards;
    layout.is_in_memory = !streams_.is_durable();
  }
  void spawn(clustered_actor_system& node, const replication::shard_hooks& hooks) override {
    shared_storage::spawn(node, hooks);
    streams_.spawn(node, hooks);
  }
  void connect() override { streams_.connect(); }
  void stop() const override {
    streams_.stop();
    shared_storage::stop();
  }

  // A stream needs no claim.
  void admit(detail::admission_request request) const override {
    try {
      if (streams_.replaces(request.journal)) {
        note_replaced(request.journal);
        request.reply_to.tell({.epoch = request.token->epoch});
        return;
      }
    } catch (const error& refused) {
      request.reply_to.tell({.status = {refused.code(), std::string(detail::detail_of(refused))}});
      return;
    }
    shared_storage::admit(std::move(request));
  }
  [[nodiscard]] const std::atomic<std::uint64_t>* ready_epoch(std::uint32_t shard) const override {
    return &streams_.ready_epoch(shard);
  }
  void release(std::uint32_t shard, std::uint64_t epoch, std::uint64_t to) const override {
    streams_.release(shard, epoch, to);
  }

  [[nodiscard]] std::shared_ptr<replication::stream_journal> stream_of(
      std::uint32_t shard, const detail::fencing_token& token) const override {
    return streams_.stream_of(shard, token);
  }
  [[nodiscard]] bool has_events_of(const journal& own) const override {
    return binds_to_shards(own) && streams_.is_journal_of_type(own);
  }
  [[nodiscard]] bool binds_to_shards(const journal& own) const override {
    return detail::journal_access::streams_of(own) != nullptr;
  }
  [[nodiscard]] bool may_lose_commits() const noexcept override {
    return streams_.may_lose_commits();
  }
  [[nodiscard]] bool replicates_descendant(const journal& own) const override {
    return streams_.replicates_descendant(own);
  }
  void read(std::uint32_t shard, std::uint64_t previous, std::size_t count_max,
            const reply_to<event_stream_page>& done) const override {
    streams_.read(shard, previous, count_max, done);
  }

 private:
  // No projection can use the events of distributed data.
  void note_replaced(const journal& own) const noexcept {
    if (!is_data_) {
      detail::journal_access::streams_of(own)->note_hidden_events();
    }
  }

  replication::replicated_type streams_;
  bool is_data_;
};

}  // namespace

std::unique_ptr<shard_storage> choose_storage(clustered_actor_system& node,
                                              detail::shard_type_options& type,
                                              const type_settings& settings,
                                              std::shared_ptr<rename_guard> renaming) {
  const std::optional<replication::chosen_options>& chosen = settings.replication;
  const cluster::node_services& services = detail::cluster_services_of(node);
  const start_guard guard{
      .log = node.log(),
      .services = &services,
      .system = std::string(node.name()),
      .type = type.name,
      .is_replicated = chosen.has_value(),
      .is_data = is_data_protocol(type.protocol),
      .starts_empty = settings.starts_empty,
      .name_prefix = settings.name_prefix,
      .records_prefix = settings.name_prefix && settings.form != type_form::singleton,
      .searches_for_prefix = settings.searches_for_prefix,
      .renaming = std::move(renaming)};
  if (const journal_status status =
          settings.journal ? guard.check(*settings.journal) : journal_status();
      status.failed()) {
    throw error(status.failure, status.detail);
  }
  if (chosen) {
    type.is_replicated = true;
    return std::make_unique<replicated_storage>(node, guard, type, *chosen, settings.journal);
  }
  type.checks_journal =
      settings.journal && type.pinned_to.empty() && services.shards.can_host(type.role);
  return std::make_unique<shared_storage>(guard, type, settings.journal);
}

}  // namespace casty::sharding
