/// @file
/// The shard actors of one type of entities on this node, and the encoding of refs to entities.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/cluster/system.hpp"
#include "casty/sharding/detail/shard_actor.hpp"
#include "casty/sharding/entity_ref.hpp"

namespace casty {

namespace detail {

/// @throws  `casty::error` with bad_name or bad_argument.
void check_shard_type(const shard_type_options& type);
[[nodiscard]] std::string type_in_path(std::string_view shard_actor);
[[noreturn]] void throw_unknown_type(std::string_view type, std::string_view id);

/// Passes the decisions of the cluster to the shard actors.
template <class Protocol>
class shard_region final : public shard_observer {
 public:
  using shard_refs = std::vector<actor_ref<shard_messages<Protocol>>>;

  explicit shard_region(std::shared_ptr<const shard_refs> shards) noexcept
      : shards_(std::move(shards)) {}

  [[nodiscard]] const std::shared_ptr<const shard_refs>& shards() const noexcept { return shards_; }

  [[nodiscard]] const void* protocol() const noexcept override { return &protocol_key<Protocol>; }
  void self_changed(std::uint64_t self) override {
    for (const auto& each : *shards_) {
      each.tell(self_update{self});
    }
  }
  void lease_changed(bool is_valid) override {
    for (const auto& each : *shards_) {
      each.tell(lease_update{is_valid});
    }
  }
  void owner_changed(std::uint32_t shard, const shard_owner& owner) override {
    shards_->at(shard).tell(owner);
  }
  void members_changed(const member_list& members) override {
    for (const auto& each : *shards_) {
      each.tell(members_update{members});
    }
  }
  void member_removed(std::uint64_t member) override {
    for (const auto& each : *shards_) {
      each.tell(removed_peer{member});
    }
  }
  void move_requested(std::uint32_t shard, std::uint64_t epoch, std::uint64_t to) override {
    shards_->at(shard).tell(shard_move_request{epoch, to});
  }
  void release_refused(std::uint32_t shard, std::uint64_t epoch) override {
    shards_->at(shard).tell(refused_release{epoch});
  }

 private:
  std::shared_ptr<const shard_refs> shards_;
};

/// Spawns the shard actors of a type on this node, and connects them with the cluster.
template <class Protocol>
[[nodiscard]] std::shared_ptr<const std::vector<actor_ref<shard_messages<Protocol>>>> open_shards(
    clustered_actor_system& node, const shard_type_options& options, shard_type<Protocol> type) {
  detail::check_shard_type(options);
  type.name = options.name;
  type.may_move = options.pinned_to.empty();
  type.directory = &detail::shards_of(node);
  const auto shards = std::make_shared<std::vector<actor_ref<shard_messages<Protocol>>>>();
  type.shards = shards;  // no entity starts before it is complete
  const auto shared = std::make_shared<const shard_type<Protocol>>(std::move(type));
  register_protocol(protocol_tag<shard_traffic<Protocol>>{});
  try {
    for (std::uint32_t number = 0; number < options.num_shards; ++number) {
      const actor_handle shard = detail::spawn_top(
          services_of(node),
          detail::shard_behavior(shared, number, messages_of<shard_messages<Protocol>>{}),
          detail::shard_actor_name(options.name, number), {});
      shards->push_back(ref_access::make<shard_messages<Protocol>>(shard));
      const actor_ref<shard_traffic<Protocol>> seen_by_others = shards->back();
      detail::publish_actor(services_of(node), ref_access::get(seen_by_others),
                            &protocol_key<shard_traffic<Protocol>>);
    }
    shared->directory->open(options, std::make_shared<shard_region<Protocol>>(shards));
  } catch (...) {
    for (const auto& each : *shards) {
      node.stop(each);
    }
    throw;
  }
  return shards;
}

// Lets messages contain entity refs.
struct entity_access {
  // The type is in the path of the shard actor, "/user/accounts:70".
  template <class Protocol>
  [[nodiscard]] static std::string type_of(const entity_ref<Protocol>& entity) {
    const actor_path path = any_ref(entity.shard_).path();
    return detail::type_in_path(path.view());
  }
  /// @throws  `casty::error` with unavailable if this node does not use the type.
  template <class Protocol>
  [[nodiscard]] static entity_ref<Protocol> find(system_services* system, std::string_view type,
                                                 std::string id) {
    const std::shared_ptr<shard_observer> region = detail::shards_of(system).find(type);
    if (region == nullptr || region->protocol() != &protocol_key<Protocol>) {
      detail::throw_unknown_type(type, id);
    }
    return sharded_ref<Protocol>(
        static_cast<const shard_region<Protocol>&>(*region).shards())[std::move(id)];
  }
};

template <class Protocol, class... Messages>
[[nodiscard]] behavior<Protocol> forwarder_to(const entity_ref<Protocol>& entity,
                                              meta::type_list<Messages...> /*protocol*/) {
  return behaviors::receive<Protocol>([entity](Messages&& message) {
    entity.tell(std::move(message));
    return behaviors::same;
  }...);
}

}  // namespace detail

namespace wire {

namespace detail {

template <class Protocol>
struct shape<entity_ref<Protocol>> {
  static constexpr std::string_view keyword = "entity";
  using protocol = Protocol;
  using parts = meta::type_list<>;
};
template <class Protocol>
inline constexpr bool is_address<entity_ref<Protocol>> = true;

template <class Protocol>
struct maker<entity_ref<Protocol>> {
  static entity_ref<Protocol> make(input_archive& from) {
    const auto type = maker<std::string>::make(from);
    return casty::detail::entity_access::find<Protocol>(checked(from.refs()).system(), type,
                                                        maker<std::string>::make(from));
  }
};

}  // namespace detail

template <class Protocol>
void save(output_archive& archive, const entity_ref<Protocol>& entity) {
  archive(casty::detail::entity_access::type_of(entity), entity.id());
}

}  // namespace wire

}  // namespace casty
