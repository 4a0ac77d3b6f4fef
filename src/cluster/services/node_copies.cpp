#include "cluster/services/node_copies.hpp"

#include <algorithm>

#include "cluster/membership/levels.hpp"

namespace casty::cluster {

namespace {

// The levels of the members of a new cluster arrive within this time.
constexpr duration level_arrival_time = duration::seconds(5);

bool uses_type(const cluster_state& state, const std::string& type, member_id id) {
  const auto found = state.get().shards.find(type);
  return found != state.get().shards.end() && std::ranges::binary_search(found->second.users, id);
}

// All of a view but its shards. The cost does not depend on their number.
copy_view head_of_view(const cluster_state& state, member_id self, const std::string& name,
                       const std::string& role) {
  const cluster_state::content& agreed = state.get();
  const replicated_type* const copies = find_copies(agreed.copies, name);
  // The shortest election timeout is the time after which the profile suspects a silent node.
  copy_view view{
      .cluster_id = agreed.cluster_id, .self = self, .lag_max = agreed.timing.election_timeout};
  std::vector<member_id> with_store;
  if (copies != nullptr) {
    view.version = agreed.epoch_base + copies->changed_at;
    view.rules = copies->rules;
    view.stores = copies->stores;
    for (const store_row& each : copies->stores) {
      with_store.push_back(each.member);
    }
    std::ranges::sort(with_store);
  }
  for (const auto& [id, each] : agreed.members) {
    const bool is_user = uses_type(state, name, id);
    if (is_user) {
      view.users[id] = each.node.address;
    }
    if (each.status == member_status::leaving) {
      view.leaving.push_back(id);
    } else if (each.status == member_status::up && roles_can_host(each.node.roles, role) &&
               !std::ranges::binary_search(with_store, id)) {
      ++(is_user ? view.users_without_store : view.others_without_store);
    }
  }
  return view;
}

// Only a user of the type is known to have the same definition.
std::vector<shard_copies> shards_of_view(const cluster_state& state, member_id self,
                                         const std::string& name) {
  const replicated_type* const copies = find_copies(state.get().copies, name);
  if (copies == nullptr || copies->stores.empty() || !uses_type(state, name, self)) {
    return {};
  }
  const std::vector<shard_row>& owners = state.get().shards.at(name).rows;
  std::vector<shard_copies> shards;
  shards.reserve(owners.size());
  for (std::size_t shard = 0; shard < owners.size(); ++shard) {
    shards.push_back({owners[shard].epoch, owners[shard].owner, copies->rows[shard]});
  }
  return shards;
}

std::string refusal_text(store_refusal refusal, const cluster_state& state,
                         const open_store& opened) {
  switch (refusal) {
    case store_refusal::none:
    case store_refusal::not_a_user:  // `node_shards` reports the reason, if it lasts
      break;
    case store_refusal::invalid:
      return "the type is pinned, or the id of the store or its zone is not valid";
    case store_refusal::in_use:
      return "the member " + find_store(state.get().copies.at(opened.type), opened.id)->address +
             " has a store with the same id; if that member was this node before a restart, wait "
             "for its removal; if the journal file was copied, give this node an empty one";
    case store_refusal::not_replicated:
      return "other members host the type without replication; give all nodes the same kind of "
             "journal, and the same options";
    case store_refusal::durability_differs:
      return std::string(
                 opened.is_durable
                     ? "other members keep their copies in memory, and this node in a file"
                     : "other members keep their copies in files, and this node in memory") +
             "; give all nodes the same kind of journal";
  }
  return {};
}

}  // namespace

void node_copies::open(const std::string& type, const std::string& role,
                       std::shared_ptr<copy_observer> observer) {
  transport_.post([this, type, role, observer = std::move(observer)] {
    open_type& opened = types_[type];
    opened = {.role = role,
              .observer = observer,
              .must_close = opened.store || opened.must_close,  // of an earlier observer
              .has_open_change = opened.has_open_change};
    update_view(type, opened);
    update_store(type, opened);
  });
}

void node_copies::open_store(const std::string& type, const own_store& store) {
  transport_.post([this, type, store] {
    open_type& opened = types_.at(type);
    opened.store = {type, store.id, zone_, store.is_durable, store.rules};
    update_store(type, opened);
    on_obstacle_();
  });
}

void node_copies::close_store(const std::string& type) {
  transport_.post([this, type] {
    open_type& opened = types_.at(type);
    opened.store.reset();
    opened.refusal.clear();
    opened.must_close = true;
    update_store(type, opened);
    on_obstacle_();
  });
}

void node_copies::propose(const std::string& type, std::uint64_t token,
                          std::vector<in_sync_change> changes) {
  transport_.post([this, token, wanted = set_in_sync{type, std::move(changes)}] {
    host_.propose(wanted, [token, observer = types_.at(wanted.type).observer](change_result) {
      observer->proposal_ended(token);
    });
  });
}

void node_copies::report(const std::string& type, copy_report current) {
  transport_.post([this, type, current = std::move(current)] {
    reports_.publish(type, current);
    obstacles_.erase(type);
    on_obstacle_();
  });
}

std::shared_ptr<const copy_view> node_copies::view_of(const std::string& type) {
  const std::lock_guard lock(mutex_);
  const auto found = views_.find(type);
  return found == views_.end() ? nullptr : found->second;
}

void node_copies::state_changed(const cluster_state& /*state*/, member_id /*self*/) {
  for (auto& [name, type] : types_) {
    update_view(name, type);
    update_store(name, type);
  }
}

void node_copies::record_changed(member_id writer, const std::string& key,
                                 const std::string* value) {
  if (key == level_key) {
    update_stores();
  }
  if (reports_.record_changed(writer, key, value) || key == level_key) {
    obstacles_.clear();
    on_obstacle_();
  }
}

void node_copies::member_ended(const member_ending& /*ending*/) {
  reports_.member_ended();
  levels_timer_.reset();
  has_awaited_levels_ = false;
  obstacles_.clear();
  for (auto& [name, type] : types_) {
    type.has_open_change = false;
    type.refusal.clear();
    update_view(name, type);
  }
}

std::string node_copies::obstacle_of(const std::string& type) {
  if (host_.self() == 0 || !uses_type(*host_.state(), type, host_.self())) {
    return {};
  }
  const auto opened = types_.find(type);
  if (opened != types_.end() && !opened->second.refusal.empty()) {
    return "this node cannot use its store: " + opened->second.refusal;
  }
  const type_version current = version_of(type);
  if (opened != types_.end() && current.second == 0 && !host_.all_can_read(cluster::open_store{})) {
    return "replication waits until all members run a release of casty that has it";
  }
  known_obstacle& known = obstacles_[type];
  if (std::exchange(known.seen, current) != current) {
    known.text = reports_.obstacle_of(type);
  }
  return known.text;
}

copy_observer* node_copies::keeper_of_store(const std::string& type) const {
  const auto found = types_.find(type);
  return found == types_.end() || !found->second.store ? nullptr : found->second.observer.get();
}

node_copies::type_version node_copies::version_of(const std::string& type) const {
  const cluster_state* const state = host_.state();
  if (state == nullptr || !state->get().shards.contains(type)) {
    return {};
  }
  const replicated_type* const copies = find_copies(state->get().copies, type);
  return {state->get().shards.at(type).changed_at, copies == nullptr ? 0 : copies->changed_at};
}

void node_copies::update_view(const std::string& name, open_type& type) {
  const cluster_state* const state = host_.state();
  copy_view view =
      state == nullptr ? copy_view() : head_of_view(*state, host_.self(), name, type.role);
  view.may_be_restored = state != nullptr && may_be_restored_;
  const type_version current = version_of(name);
  if (std::exchange(type.seen, current) == current && view == type.head) {
    return;
  }
  type.head = view;
  if (state != nullptr) {
    view.shards = shards_of_view(*state, host_.self(), name);
  }
  view.index = type.view->index;
  if (view == *type.view) {
    return;
  }
  view.index = state == nullptr ? 0 : state->get().index;
  type.view = std::make_shared<const copy_view>(std::move(view));
  {
    const std::lock_guard lock(mutex_);
    views_[name] = type.view;
  }
  type.observer->view_changed(type.view);
}

// Proposes the next change that brings the table to the wanted store, one at a time. A store that
// was closed becomes absent before it is opened again.
void node_copies::update_store(const std::string& name, open_type& type) {
  const cluster_state* const state = host_.state();
  if (state == nullptr || type.has_open_change) {
    return;
  }
  const replicated_type* const copies = find_copies(state->get().copies, name);
  const store_row* const agreed = copies == nullptr ? nullptr : store_of(*copies, host_.self());
  type.must_close = type.must_close && agreed != nullptr;
  if (type.must_close) {
    propose_for_store(name, type, cluster::close_store{name});
    return;
  }
  if (!type.store || (agreed != nullptr && agreed->id == type.store->id)) {
    return;
  }
  const cluster::open_store wanted = *type.store;
  const store_refusal refusal =
      refusal_of(state->get().copies, state->get().shards, host_.self(), wanted);
  const std::string reason = refusal_text(refusal, *state, wanted);
  if (std::exchange(type.refusal, reason) != reason && !reason.empty()) {
    log_.error("this node cannot use its store, so it keeps no copies of these entities",
               {{"type", name}, {"reason", reason}});
  }
  if (refusal == store_refusal::none && !awaits_levels()) {
    propose_for_store(name, type, wanted);
  }
}

void node_copies::update_stores() {
  for (auto& [name, type] : types_) {
    update_store(name, type);
  }
}

// A proposal waits for the levels, too, but warns at once about members of an earlier release.
bool node_copies::awaits_levels() {
  if (has_awaited_levels_ || host_.all_can_read(cluster::open_store{})) {
    return false;
  }
  if (levels_timer_ == nullptr) {
    levels_timer_ = transport_.after(level_arrival_time, [this] {
      has_awaited_levels_ = true;
      update_stores();
    });
  }
  return true;
}

void node_copies::propose_for_store(const std::string& name, open_type& type,
                                    const change& wanted) {
  type.has_open_change = true;
  host_.propose(wanted, [this, name, &type](change_result /*result*/) {
    type.has_open_change = false;
    update_store(name, type);
    on_obstacle_();
  });
}

}  // namespace casty::cluster
