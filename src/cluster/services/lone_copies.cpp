#include "cluster/services/lone_copies.hpp"

#include <algorithm>

namespace casty::cluster {

namespace {

// In a rolling update that adds a type, the second node usually follows within this time.
constexpr duration one_copy_warning_delay = duration::seconds(60);

}  // namespace

void lone_copies::update(const cluster_state& state, member_id self,
                         const casty::detail::shard_type_options& type) {
  const replicated_type* const copies = find_copies(state.get().copies, type.name);
  const auto lacks_type = [&](const auto& each) {
    return each.second.status == member_status::up &&
           roles_can_host(each.second.node.roles, type.role) &&
           !uses_type(state.get().shards, type.name, each.first);
  };
  if (copies == nullptr || copies->stores.size() != 1 || copies->stores.front().member != self ||
      !copies->stores.front().is_durable || std::ranges::none_of(state.members(), lacks_type)) {
    types_.erase(type.name);
    return;
  }
  lone_type& lone = types_[type.name];
  if (lone.timer == nullptr) {
    lone.timer = transport_->after(one_copy_warning_delay, [this, name = type.name, &lone] {
      lone.is_reported = true;
      log_.warning(
          "only this node hosts a type, so the loss of its disk loses acknowledged events; host "
          "the type on the other members, too",
          {{"type", name}});
    });
  }
}

}  // namespace casty::cluster
