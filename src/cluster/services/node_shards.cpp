#include "cluster/services/node_shards.hpp"

#include <algorithm>
#include <variant>

#include "casty/core/error.hpp"
#include "core/containers.hpp"
#include "runtime/services/termination_state.hpp"

namespace casty::cluster {

namespace {

// Leaves time for the rest of the leave.
constexpr duration last_passes_timeout = duration::seconds(7);
// Batches of moves. tests/sharding/sharded_many.cpp measures their effect.
constexpr std::size_t batch_size_min = 2;
constexpr std::size_t batches_max = 10;  // a leaving member has little time
// A leaving member has 20 s. In the last two, the shards move.
constexpr duration backlog_timeout = duration::seconds(18);
constexpr duration batch_timeout = duration::milliseconds(100);
// Nodes that start together spawn a type within this time.
constexpr duration obstacle_warning_delay = duration::seconds(5);

shard_definition definition_of(const casty::detail::shard_type_options& type) {
  return {.num_shards = type.num_shards, .protocol = type.protocol, .pinned_to = type.pinned_to};
}

std::string text_of(const shard_definition& definition) {
  std::string text = std::to_string(definition.num_shards) + " shards of " + definition.protocol;
  const char* separator = " pinned to ";
  for (const std::string& address : definition.pinned_to) {
    text += std::exchange(separator, ", ") + address;
  }
  return text;
}

// The agreed log keeps a definition beyond the processes that have used it.
std::string text_of_conflict(const cluster_state& state, const shard_type& agreed,
                             const shard_definition& own) {
  const std::string both = text_of(agreed.definition) + ", and this node for " + text_of(own);
  if (agreed.users.empty()) {
    return "the agreed log, in data_dir or in the log store, has the type from an earlier run "
           "for " +
           both + "; pinned shards must keep their number and their nodes";
  }
  const auto* const user = state.find(agreed.users.front());  // a client has no list of users
  return (user == nullptr ? "a member" : "the member " + user->node.address) +
         " has spawned the type for " + both + "; a stopped member counts until it is removed";
}

}  // namespace

void node_shards::open(const casty::detail::shard_type_options& type,
                       std::shared_ptr<casty::detail::shard_observer> observer) {
  const shard_definition wanted = definition_of(type);
  {
    const std::lock_guard lock(mutex_);
    const auto known = definitions_.find(type.name);
    if (known != definitions_.end() && known->second != wanted) {
      throw error(errc::bad_argument, "the agreed log of the cluster has '" + type.name + "' for " +
                                          text_of(known->second) + ", not for " + text_of(wanted));
    }
    observers_[type.name] = observer;
  }
  if (!type.pinned_to.empty() && !host_.is_client()) {
    log_.warning(
        "pinned shards have no failover: while a node is down, its entities are unavailable",
        {{"type", type.name}});
  }
  transport_.post([this, type, observer = std::move(observer)] {
    open_type& opened = types_[type.name];
    opened = {.options = type, .observer = observer};
    choose_strategy(type.name);
    if (self_ != 0) {
      begin(type.name, opened);
    }
    if (has_lapsed_) {
      observer->lease_changed(false);
    }
    report_obstacles();
  });
}

void node_shards::choose_strategy(const std::string& type) {
  const auto opened = types_.find(type);
  shard_strategy strategy = opened != types_.end() && opened->second.options.strategy
                                ? checked_strategy(log_, opened->second.options)
                                : shard_strategy();
  if (std::set<member_id> excluded = journals_.excluded_hosts(type); !excluded.empty()) {
    strategy = without_hosts(std::move(strategy), std::move(excluded));
  }
  if (strategy) {
    strategies_[type] = std::move(strategy);
  } else {
    strategies_.erase(type);
  }
}

std::shared_ptr<casty::detail::shard_observer> node_shards::find(std::string_view type) {
  const std::lock_guard lock(mutex_);
  const auto found = observers_.find(type);
  return found == observers_.end() ? nullptr : found->second;
}

bool node_shards::is_member(std::uint64_t member) {
  const std::lock_guard lock(mutex_);
  return std::ranges::binary_search(*members_, member);
}

std::optional<bool> node_shards::is_in_memory(const std::string& type) {
  const std::lock_guard lock(mutex_);
  return types_in_memory_ ? std::optional(types_in_memory_->contains(type)) : std::nullopt;
}

std::vector<std::string> node_shards::type_names() {
  const std::lock_guard lock(mutex_);
  return transformed(observers_, [](const auto& each) { return each.first; });
}

void node_shards::survey(std::function<void(placed_types)> done) {
  transport_.post([this, done = std::move(done)] {
    placed_types types;
    for (const auto& each : types_) {
      types.try_emplace(each.first);
    }
    if (const cluster_state* const state = host_.state()) {
      for (const auto& [name, type] : state->get().shards) {
        placed_type& placed = types[name];
        placed.protocol = type.definition.protocol;
        placed.loss = copies_.reports().loss_of(name);
        for (const member_id each : type.hosts) {
          placed.hosts.push_back(state->find(each)->node.address);
        }
        for (const shard_row& row : type.rows) {
          placed.owners.push_back(row.owner == 0 ? "" : state->find(row.owner)->node.address);
        }
      }
    }
    done(std::move(types));
  });
}

// Proposes that this member uses the type. The observer gets its rows with the next change.
void node_shards::begin(const std::string& name, open_type& type) {
  type.seen = 0;
  type.rows.assign(type.options.num_shards, {});
  type.is_tentative.assign(type.options.num_shards, false);
  type.observer->self_changed(self_);
  type.observer->members_changed(members_);
  propose_use(name, type);
}

bool node_shards::can_host(const std::string& role) const {
  return !host_.is_client() && roles_can_host(roles_, role);
}

void node_shards::host(const std::string& type, bool if_first) {
  transport_.post([=, this] {
    const use_shards used{type, definition_of(types_.at(type).options), true};
    propose_for_journal(type, if_first ? change(host_first{type}) : change(used));
  });
}

void node_shards::raise_epochs(const std::string& type, std::uint64_t floor) {
  transport_.post([=, this] {
    const auto is_below = [&](const shard_row& row) { return row.owner != 0 && row.epoch < floor; };
    if (std::ranges::any_of(types_.at(type).rows, is_below)) {
      propose_for_journal(type, cluster::raise_epochs{type, floor});
    }
  });
}

void node_shards::propose_for_journal(const std::string& name, const change& wanted) {
  if (open_type& type = types_.at(name); !type.has_journal_change && self_ != 0) {
    type.has_journal_change = true;
    host_.propose(wanted, [&type](change_result /*result*/) { type.has_journal_change = false; });
  }
}

void node_shards::publish(const std::string& type, journal_record record) {
  transport_.post([this, type, record = std::move(record)] {
    journals_.publish(type, record);
    report_obstacles();
  });
}

void node_shards::record_changed(member_id writer, const std::string& key,
                                 const std::string* value) {
  if (key == awaits_import_key) {
    if (value == nullptr) {
      awaiting_import_.erase(writer);
    } else {
      awaiting_import_.insert(writer);
    }
    is_import_awaited_ = !awaiting_import_.empty();
  }
  if (journals_.record_changed(writer, key, value)) {
    report_obstacles();
  }
}

void node_shards::find_table_obstacle(const cluster_state& state, const std::string& name,
                                      open_type& type) {
  const auto found = state.get().shards.find(name);
  const shard_definition own = definition_of(type.options);
  std::string obstacle;
  if (found == state.get().shards.end()) {
    obstacle = "the cluster has not agreed on the type yet";
  } else if (!keeps_copies(state.get().copies, {name, own})) {
    obstacle = "the cluster has copies of " + text_of(found->second.definition) +
               ", and this node uses the type for " + text_of(own);
  } else if (found->second.definition != own) {
    obstacle = text_of_conflict(state, found->second, own);
  } else if (found->second.hosts.empty()) {
    obstacle = type.options.role.empty()
                   ? "no member hosts the type"
                   : "no member with the role '" + type.options.role + "' hosts the type";
  }
  if (obstacle == type.table_obstacle) {
    return;
  }
  type.table_obstacle = obstacle;
  type.warning = obstacle.empty() ? nullptr : transport_.after(obstacle_warning_delay, [=, this] {
    log_.warning("messages to entities wait", {{"type", name}, {"reason", obstacle}});
  });
}

void node_shards::finish(const std::shared_ptr<casty::detail::shard_pass>& pass) {
  const cluster_state* const state = host_.state();
  has_busy_entities_ = state != nullptr && state->members().size() > 1;
  const auto can_succeed = [&](member_id id) { return id != self_ && can_receive(*state, id); };
  for (const auto& [name, type] : types_) {
    const bool is_known = state != nullptr && state->get().shards.contains(name);
    type.observer->finish(pass,
                          is_known && type.options.pinned_to.empty() &&
                              std::ranges::any_of(state->get().shards.at(name).hosts, can_succeed));
  }
}

// If the other nodes terminate, too, the shards turn out to have no successor, and the entities may
// have got their last tells. So the member stays until the entities have handled their messages.
void node_shards::finish_last_shards(const cluster_state& state) {
  const member* const own = state.find(self_);
  if (has_busy_entities_ && last_pass_ == nullptr && own != nullptr &&
      own->status == member_status::leaving && owns_shards(state, self_) &&
      !can_hand_off_shards(state, self_)) {
    last_pass_ = std::make_shared<casty::detail::shard_pass>();
    review_last_pass(0, transport_.now() + last_passes_timeout);
  }
}

// A pass has ended when the shards have released it. The first one cannot tell whether there is
// more work, and other nodes may keep the entities busy for ever.
void node_shards::review_last_pass(unsigned begun, duration until) {
  constexpr unsigned passes_under_load_max = 3;
  const bool has_ended = last_pass_.use_count() == 1;
  const bool is_under_load = last_pass_->has_foreign_messages && begun >= passes_under_load_max;
  if ((has_ended && begun >= 2 && (!last_pass_->has_more_work || is_under_load)) ||
      transport_.now() >= until) {
    last_pass_->is_abandoned = true;
    has_busy_entities_ = false;
    return;
  }
  if (has_ended) {
    last_pass_ = std::make_shared<casty::detail::shard_pass>();
    ++begun;
    for (const auto& [name, type] : types_) {
      type.observer->finish(last_pass_, false);
    }
  }
  last_pass_timer_ = transport_.after(duration::milliseconds(2),
                                      [this, begun, until] { review_last_pass(begun, until); });
}

void node_shards::flush(const std::shared_ptr<void>& hold) {
  for (const auto& [name, type] : types_) {
    type.observer->flush(hold);
  }
}

void node_shards::store_changed(const std::string& failure) {
  if (std::exchange(store_failure_, failure) != failure) {
    report_obstacles();
  }
}

void node_shards::report_obstacles() {
  const char* const outside = host_.is_client() ? "this client has no session with its cluster"
                                                : "this node is not a member of a cluster";
  for (auto& [name, type] : types_) {
    std::string obstacle = self_ == 0    ? outside
                           : has_lapsed_ ? "this node has no contact with the leader"
                                         : copies_.obstacle_of(name);
    if (obstacle.empty()) {
      const std::string problem = journals_.problem_of(name);
      obstacle = type.table_obstacle;
      obstacle.append(obstacle.empty() || problem.empty() ? "" : "; ").append(problem);
    } else if ((self_ == 0 || has_lapsed_) && !store_failure_.empty()) {
      obstacle += ", and cannot use the store of the agreed log: " + store_failure_;
    }
    if (type.obstacle.empty() && !obstacle.empty()) {
      type.changed_at = transport_.now();
    }
    if (std::exchange(type.obstacle, obstacle) != obstacle) {
      type.observer->obstacle_changed(obstacle);
    }
  }
}

std::vector<spawned_type> node_shards::spawned_types() const {
  return transformed(types_, [this](const auto& each) {
    const auto& [name, type] = each;
    return spawned_type{name, type.table_obstacle, transport_.now() - type.changed_at};
  });
}

void node_shards::propose_use(const std::string& name, const open_type& type) {
  const bool is_host =
      can_host(type.options.role) && !type.options.checks_journal && !type.options.is_replicated;
  const use_shards used{name, definition_of(type.options), is_host};
  host_.propose(used, [this, name](change_result result) {
    if (result == change_result::type_differs || result == change_result::too_large) {
      open_type& refused = types_.at(name);
      refused.refused = last_change_;
      log_.error(
          "this node cannot use a type of entities yet, because the agreed log defines it "
          "differently, or the cluster has too many shards",
          {{"type", name}, {"here", text_of(definition_of(refused.options))}});
    }
  });
}

void node_shards::release(const std::string& type, std::uint32_t shard, std::uint64_t epoch,
                          std::uint64_t to) {
  transport_.post([=, this] {
    const auto [waiting, is_first] = releases_.try_emplace(type);
    waiting->second.push_back({.shard = shard, .epoch = epoch, .owner = to});
    if (is_first) {
      propose_releases(type);
    }
    if (closing_.erase({type, shard}) != 0 && closing_.empty()) {
      begin_batch();
    }
  });
}

// Each command makes all members look at all shards of the type. So releases that arrive while a
// command is open share the next one.
void node_shards::propose_releases(const std::string& type) {
  const release_shards released{type, std::exchange(releases_[type], {})};
  if (released.changes.empty()) {
    releases_.erase(type);
    return;
  }
  host_.propose(released, [this, released](change_result result) {
    if (const auto found = types_.find(released.type); found != types_.end()) {
      const std::vector<shard_row>& rows = found->second.rows;
      for (const owner_change& each : released.changes) {
        if (result != change_result::applied || rows[each.shard].epoch == each.epoch ||
            rows[each.shard].owner != each.owner) {
          found->second.observer->release_refused(each.shard, each.epoch);
        }
      }
    }
    propose_releases(released.type);
  });
}

void node_shards::state_changed(const cluster_state& state, member_id self) {
  journals_.update(state, self);
  const casty::detail::member_list former_members = members_;
  {
    const std::lock_guard lock(mutex_);
    if (std::vector<member_id> current = state.sender_ids(); current != *members_) {
      members_ = std::make_shared<const std::vector<member_id>>(std::move(current));
    }
    definitions_.clear();
    for (const auto& [name, type] : state.get().shards) {
      if (!type.users.empty()) {
        definitions_[name] = type.definition;
      }
    }
    types_in_memory_.emplace();
    for (const auto& [name, type] : state.get().copies) {
      if (has_stores_in_memory(type)) {
        types_in_memory_->insert(name);
      }
    }
  }
  if (self_ != self) {
    self_ = self;
    releases_.clear();  // commands of an earlier incarnation get no result
    has_lapsed_ = false;
    for (auto& [name, type] : types_) {
      begin(name, type);
    }
  } else if (members_ != former_members) {
    report_members(*former_members);
  }
  std::erase_if(waiting_moves_, [&](const auto& each) {
    const member* const receiver = state.find(each.second.owner);
    return receiver == nullptr || receiver->status != member_status::up;
  });
  last_change_ = state.get().index;
  for (auto& [name, type] : types_) {
    update(state, name, type);
    find_table_obstacle(state, name, type);
  }
  report_obstacles();
  finish_last_shards(state);
}

// Called before new owners are reported. Otherwise a shard could give old messages of a removed
// member to its entities, after messages of the member's next incarnation.
void node_shards::report_members(const std::vector<member_id>& former_members) {
  for (const auto& [name, type] : types_) {
    type.observer->members_changed(members_);
  }
  for (const member_id each : former_members) {
    if (std::ranges::binary_search(*members_, each)) {
      continue;
    }
    for (const auto& [name, type] : types_) {
      type.observer->member_removed(each);
    }
  }
}

void node_shards::update(const cluster_state& state, const std::string& name, open_type& type) {
  const auto found = state.get().shards.find(name);
  if (found == state.get().shards.end()) {
    return;
  }
  if (type.refused != 0 && found->second.changed_at > type.refused &&
      (may_redefine(found->second, definition_of(type.options)) ||
       found->second.definition == definition_of(type.options))) {
    type.refused = 0;
    propose_use(name, type);
  }
  const replicated_type* const copies = find_copies(state.get().copies, name);
  const std::uint64_t changed_at =
      std::max(found->second.changed_at, copies == nullptr ? 0 : copies->changed_at);
  if (changed_at <= type.seen || found->second.definition != definition_of(type.options)) {
    return;
  }
  if (copies != nullptr && type.options.checks_journal &&
      !std::exchange(type.has_reported_copies, true)) {
    log_.error(
        "other members replicate a type, so its entities do not use this node's shared journal; "
        "give all nodes the same kind of journal",
        {{"type", name}});
  }
  type.seen = changed_at;
  for (std::uint32_t shard = 0; shard < type.rows.size(); ++shard) {
    const shard_row& row = found->second.rows[shard];
    const bool is_tentative =
        copies == nullptr ? type.options.is_replicated : copies->rows[shard].in_sync.empty();
    if (row != type.rows[shard] || (row.epoch != 0 && is_tentative != type.is_tentative[shard])) {
      const member* const owner = state.find(row.owner);
      type.observer->owner_changed(shard, {.epoch = row.epoch,
                                           .member = row.owner,
                                           .address = owner == nullptr ? "" : owner->node.address,
                                           .is_tentative = is_tentative});
      type.is_tentative[shard] = is_tentative;
      if (std::exchange(type.rows[shard], row).owner != row.owner) {
        type.changed_at = transport_.now();
      }
    }
  }
}

void node_shards::lease_changed(bool is_valid) {
  has_lapsed_ = !is_valid;
  for (const auto& [name, type] : types_) {
    type.observer->lease_changed(is_valid);
  }
  report_obstacles();
}

void node_shards::received(const service_message& message) {
  if (const auto* const request = std::get_if<move_request>(&message)) {
    for (const shard_move& each : request->moves) {
      move_requested(each);
    }
  }
}

duration node_shards::hand_off_limit(const std::string& type) {
  if (const std::int64_t since = leaves_since_; since != INT64_MAX) {
    return std::max(duration::nanoseconds(since) + backlog_timeout - transport_.now(),
                    duration::nanoseconds(1));
  }
  const std::shared_ptr<const copy_view> view = copies_.view_of(type);
  const auto stays = [&view](const store_row& each) {
    return each.member == view->self && !each.is_draining;
  };
  return view == nullptr || std::ranges::any_of(view->stores, stays) ? duration::max()
                                                                     : backlog_timeout;
}

// The request is from another node, so the shard may not exist.
void node_shards::move_requested(const shard_move& move) {
  const auto found = types_.find(move.type);
  if (found != types_.end() && move.wanted.shard < found->second.options.num_shards &&
      !copies_.is_poor_receiver(move.type, move.wanted.owner)) {
    waiting_moves_[{move.type, move.wanted.shard}] = move.wanted;
    if (next_batch_ == nullptr) {
      next_batch_ = transport_.after(duration(), [this] { begin_batch(); });
    }
  }
}

// Shards that close together are all unavailable until the workers have stopped all their entities.
// So they close in batches. The leader repeats requests, so each batch continues behind the last
// one: shards that are slow to close do not block the others.
void node_shards::begin_batch() {
  closing_.clear();
  if (waiting_moves_.empty()) {
    next_batch_.reset();
    batch_size_ = 0;
    return;
  }
  batch_size_ = std::max(
      {batch_size_, batch_size_min, (waiting_moves_.size() + batches_max - 1) / batches_max});
  while (closing_.size() < batch_size_ && !waiting_moves_.empty()) {
    const auto next = waiting_moves_.upper_bound(last_closed_);
    const auto move =
        waiting_moves_.extract(next == waiting_moves_.end() ? waiting_moves_.begin() : next);
    last_closed_ = move.key();
    closing_.insert(last_closed_);
    const owner_change& wanted = move.mapped();
    types_.at(last_closed_.first)
        .observer->move_requested(wanted.shard, wanted.epoch, wanted.owner);
  }
  next_batch_ = transport_.after(batch_timeout, [this] { begin_batch(); });
}

void node_shards::member_ended(const member_ending& ending) {
  waiting_moves_.clear();
  awaiting_import_.clear();
  is_import_awaited_ = false;
  journals_.member_ended(ending);
  if (std::exchange(self_, 0) != 0) {
    for (auto& [name, type] : types_) {
      type.has_journal_change = false;
      type.table_obstacle.clear();
      type.warning.reset();
      type.observer->self_changed(0);
    }
  }
  report_obstacles();
}

}  // namespace casty::cluster
