#include "cluster/services/node_copies.hpp"

#include <algorithm>

#include "cluster/membership/record_text.hpp"
#include "cluster/state/copy_placement.hpp"

namespace casty::cluster {

namespace {

// While answers depend on the time, or on files that this process opens.
constexpr duration answers_interval = duration::milliseconds(250);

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
    const bool is_user = uses_type(state.get().shards, name, id);
    view.members.push_back(each.node.address);
    view.possible_hosts += roles_can_host(each.node.roles, role) ? 1U : 0U;
    if (is_user) {
      view.users[id] = each.node.address;
    }
    if (each.status == member_status::leaving) {
      view.leaving.push_back(id);
    } else if (is_user && each.status == member_status::up &&
               roles_can_host(each.node.roles, role) &&
               !std::ranges::binary_search(with_store, id)) {
      ++view.users_without_store;
    }
  }
  return view;
}

// Only a user of the type is known to have the same definition.
std::vector<shard_copies> shards_of_view(const cluster_state& state, member_id self,
                                         const std::string& name) {
  const replicated_type* const copies = find_copies(state.get().copies, name);
  if (copies == nullptr || copies->stores.empty() || !uses_type(state.get().shards, name, self)) {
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

// Whether the change takes the copy of a member out of a set.
bool drops_member(const replicated_type& type, const in_sync_change& wanted) {
  return wanted.shard < type.rows.size() &&
         std::ranges::any_of(
             type.rows[wanted.shard].in_sync,
             [&](store_id id) {
               return find_store(type, id)->member != 0 &&
                      std::ranges::find(wanted.stores, id, &named_store::id) == wanted.stores.end();
             });
}

// The shards whose in-sync copies were all in the memory of nodes that have ended. See
// `leave_watch::begin` for the mark. An operator's drain sets it, too, but that host has not left.
std::vector<recovered_shard> gone_shards(const replicated_type& type,
                                         const store_records& records) {
  const auto has_failed = [&](const store_row& store) {
    return std::ranges::any_of(records, [&](const auto& each) {
      const std::vector<listed_host>& hosts = each.second->list.hosts;
      const auto host = std::ranges::find(hosts, store.address, &listed_host::address);
      return host != hosts.end() && host->status == host_status::established;
    });
  };
  const auto is_gone = [&](const store_row& store) {
    return store.member == 0 && !store.is_durable &&
           (store.is_gone || (store.is_draining && !has_failed(store)));
  };
  std::vector<recovered_shard> shards;
  if (std::ranges::any_of(type.stores, is_gone)) {
    for (const std::uint32_t shard : shards_without_store(type)) {
      if (std::ranges::all_of(type.rows[shard].in_sync,
                              [&](store_id id) { return is_gone(*find_store(type, id)); })) {
        shards.push_back({shard, type.rows[shard].version});
      }
    }
  }
  return shards;
}

}  // namespace

void node_copies::open(const std::string& type, const std::string& role,
                       std::shared_ptr<copy_observer> observer) {
  transport_.post([this, type, role, observer = std::move(observer)] {
    open_type& opened = types_[type];
    opened = {.role = role,
              .observer = observer,
              .must_close = opened.store || opened.must_close,  // of an earlier observer
              .has_open_change = opened.has_open_change,
              .was_ready = answers_.has_started(),
              .opened_at = transport_.now()};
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

// The embedded Raft commits nothing for the smaller side of a partition, but an outside log does.
void node_copies::propose(const std::string& type, std::uint64_t token,
                          std::vector<in_sync_change> changes) {
  transport_.post([this, token, wanted = set_in_sync{type, std::move(changes)}] {
    const auto end = [token, observer = types_.at(wanted.type).observer](change_result) {
      observer->proposal_ended(token);
    };
    const replicated_type* const copies =
        outside_ == nullptr || host_.state() == nullptr
            ? nullptr
            : find_copies(host_.state()->get().copies, wanted.type);
    const auto drops = [copies](const in_sync_change& each) { return drops_member(*copies, each); };
    if (copies == nullptr || std::ranges::none_of(wanted.changes, drops)) {
      host_.propose(wanted, end);
      return;
    }
    host_.call_roll([this, wanted, end](change_result majority) {
      if (majority == change_result::applied) {
        host_.propose(wanted, end);
      } else {
        end(majority);
      }
    });
  });
}

void node_copies::recover(const std::string& type, std::vector<recovered_shard> shards) {
  transport_.post([this, wanted = recover_shards{type, std::move(shards)}] {
    host_.propose(wanted, [](change_result /*result*/) {});
  });
}

void node_copies::publish(const std::string& type, store_record own) {
  transport_.post([this, type, own = std::move(own)] {
    open_type& opened = types_.at(type);
    opened.is_host = true;
    opened.is_durable = own.is_durable;
    answers_.publish(type, own);
    review_after(duration());
  });
}

void node_copies::refuse(const std::string& type) {
  has_refused_ = true;
  transport_.post([this, type] {
    if (!types_.contains(type)) {
      answers_.publish(type, {.is_durable = true, .has_failed = true, .is_refused = true});
    }
  });
}

void node_copies::keep_outside(const std::string& type, outside_list list) {
  if (outside_ != nullptr) {
    transport_.post([this, type, list = std::move(list)] {
      outside_->keep(type, list.version, record_text(list));
    });
  }
}

void node_copies::give(operator_order order) {
  answers_.give(std::move(order));
  review_after(duration());
}

void node_copies::report(const std::string& type, copy_report current) {
  transport_.post([this, type, current = std::move(current)] {
    types_.at(type).reported = current;
    types_.at(type).reported.shards = {};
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

void node_copies::state_changed(const cluster_state& state, member_id /*self*/) {
  if (review_timer_ == nullptr && !state.get().copies.empty()) {
    review_after(answers_interval);
  }
  answers_.update();
  for (auto& [name, type] : types_) {
    update_view(name, type);
    update_store(name, type);
  }
}

void node_copies::review_after(duration delay) {
  review_timer_ = transport_.after(delay, [this] { review(); });
}

void node_copies::review() {
  review_timer_.reset();
  answers_.update();
  const cluster_state* const state = host_.state();
  if (state == nullptr) {
    return;
  }
  bool may_change = std::ranges::any_of(state->get().copies, [](const auto& each) {
    return std::ranges::find(each.second.rows, 0, &copy_row::version) != each.second.rows.end();
  });
  for (auto& [name, type] : types_) {
    update_view(name, type);
    may_change = may_change || std::ranges::any_of(type.head.awaited, &awaited_node::may_come) ||
                 std::ranges::any_of(type.head.orders, &operator_order::expires);
  }
  if (may_change) {
    review_after(answers_interval);
  }
  obstacles_.clear();
  on_obstacle_();
  on_answers_();
}

void node_copies::record_changed(member_id writer, const std::string& key,
                                 const std::string* value) {
  if (answers_.record_changed(writer, key, value)) {
    review_after(duration());  // when the other records of the same message are known, too
  }
  if (reports_.record_changed(writer, key, value)) {
    obstacles_.clear();
    on_obstacle_();
  }
}

void node_copies::member_ended(const member_ending& ending) {
  splits_ += ending.was_split || ending.has_given_up ? 1U : 0U;
  answers_.member_ended();
  reports_.member_ended();
  obstacles_.clear();
  for (auto& [name, type] : types_) {
    type.has_open_change = false;
    type.refusal.clear();
    type.reader = 0;
    update_view(name, type);
  }
}

std::string node_copies::obstacle_of(const std::string& type) {
  if (host_.self() == 0 || !uses_type(host_.state()->get().shards, type, host_.self())) {
    return {};
  }
  const auto opened = types_.find(type);
  if (opened != types_.end() && !opened->second.refusal.empty()) {
    return "this node cannot use its store: " + opened->second.refusal;
  }
  const type_version current = version_of(type);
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

std::string node_copies::unreadiness() {
  for (auto& [name, type] : types_) {
    if (!type.is_host || type.was_ready) {
      continue;
    }
    const replicated_type* const copies = find_copies(host_.state()->get().copies, name);
    const store_row* const own = copies == nullptr ? nullptr : store_of(*copies, host_.self());
    const store_records records = answers_.stores_of(name);
    const auto record = records.find(host_.self());
    if (own == nullptr && record != records.end() && record->second->may_reopen()) {
      return "An error has closed this node's store of '" + name + "'.";
    }
    if (own == nullptr) {
      return "This node has not opened its store of '" + name + "'.";
    }
    if (const std::size_t shards = lacking_copies(*host_.state(), name)[own->id]) {
      return "This node still gets its copies of " + std::to_string(shards) + " shards of '" +
             name + "'.";
    }
    if (record != records.end() && record->second->is_warming) {
      return "This node still checks and completes the indexes of its copies of '" + name + "'.";
    }
    type.was_ready = answers_.has_started();
  }
  return {};
}

bool node_copies::is_poor_receiver(const std::string& type, member_id receiver) const {
  const auto opened = types_.find(type);
  if (opened == types_.end() || !opened->second.store) {
    return false;
  }
  const copy_view& view = opened->second.head;
  const auto record = view.records.find(receiver);
  return record != view.records.end() && (record->second->is_slow || record->second->is_warming) &&
         std::ranges::find(view.leaving, view.self) == view.leaving.end();
}

std::uint64_t node_copies::copied() const noexcept {
  std::uint64_t sum = 0;
  for (const auto& [name, type] : types_) {
    sum += type.reported.copied;
  }
  return sum;
}

std::map<std::string, copy_report> node_copies::file_reports() const {
  std::map<std::string, copy_report> found;
  for (const auto& [name, type] : types_) {
    if (type.is_host && type.is_durable) {
      found[name] = type.reported;
    }
  }
  return found;
}

node_copies::type_version node_copies::version_of(const std::string& type) const {
  const cluster_state* const state = host_.state();
  if (state == nullptr || !state->get().shards.contains(type)) {
    return {};
  }
  const replicated_type* const copies = find_copies(state->get().copies, type);
  return {state->get().shards.at(type).changed_at, copies == nullptr ? 0 : copies->changed_at};
}

void node_copies::add_answers(copy_view& view, const std::string& name, open_type& type) {
  view.records = answers_.stores_of(name);
  view.awaited = answers_.awaited({name, type.role, type.is_durable, type.opened_at});
  view.orders = answers_.orders();
  if (outside_ == nullptr || !type.is_durable) {
    return;
  }
  if (std::exchange(type.reader, view.self) != view.self) {
    type.outside.reset();
    outside_->read(name, [this, &type](const std::string& bytes) {
      type.outside = record_value<outside_list>(&bytes);
      review_after(duration());
    });
  }
  view.outside = type.outside;
}

void node_copies::update_view(const std::string& name, open_type& type) {
  const cluster_state* const state = host_.state();
  copy_view view =
      state == nullptr ? copy_view() : head_of_view(*state, host_.self(), name, type.role);
  view.splits = splits_;
  view.may_be_restored = state != nullptr && outside_ != nullptr;
  if (state != nullptr && type.is_host) {
    add_answers(view, name, type);
  }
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
  if (!type.store) {
    return;
  }
  if (agreed != nullptr && agreed->id == type.store->id && agreed->rules == type.store->rules) {
    if (const recover_shards gone{name, gone_shards(*copies, type.head.records)};
        !gone.shards.empty() && !agreed->is_draining) {
      propose_for_store(name, type, gone);
    }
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
  if (refusal == store_refusal::none) {
    propose_for_store(name, type, wanted);
  }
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
