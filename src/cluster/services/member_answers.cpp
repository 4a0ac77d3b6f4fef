#include "cluster/services/member_answers.hpp"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>

#include "cluster/membership/gossip.hpp"
#include "cluster/membership/record_text.hpp"
#include "cluster/services/store_record_text.hpp"

namespace casty::cluster {

namespace {

using detail::file_activity;

constexpr const char* answers_key = "casty\nanswers";
constexpr std::string_view store_key_prefix = "store\n";  // the type follows
constexpr const char* refusal_reason = "has unreplicated events of the type, which need an import";
// Nodes that start together spawn their types within this time.
constexpr duration spawn_time = duration::seconds(2);
// An order about a history, or a running member, must not apply to a much later fork or failure.
constexpr duration order_lifetime = duration::seconds(30);

bool has_begun(const cluster_state& state, const std::string& type) {
  const replicated_type* const copies = find_copies(state.get().copies, type);
  return copies != nullptr &&
         std::ranges::none_of(copies->rows, [](const copy_row& row) { return row.version == 0; });
}

}  // namespace

void member_answers::started() {
  own_.has_started = true;
  publish_own();
}

void member_answers::publish(const std::string& type, const store_record& own) {
  own_stores_[type] = std::make_shared<const store_record>(own);
  if (has_entered_) {
    members_[host_.self()].stores[type] = own_stores_[type];
  }
  host_.write_record(std::string(store_key_prefix) + type, store_record_text(own));
}

void member_answers::give(operator_order order) {
  order.index = host_.state()->get().index;
  order.expires = order.action != operator_order::verb::forget ||
                  host_.state()->find_address(order.subject) != nullptr;
  std::erase_if(own_.orders, [&](const operator_order& each) {
    return each.subject == order.subject && each.history == order.history;
  });
  own_.orders.push_back(std::move(order));
  orders_timer_ = transport_.after(order_lifetime, [this] {
    std::erase_if(own_.orders, [](const operator_order& each) { return each.expires; });
    publish_own();
  });
  publish_own();
}

void member_answers::publish_own() {
  own_.files = detail::activity_of_files(failure_mark_);
  if (has_entered_) {
    members_[host_.self()].said = own_;
  }
  if (published_ != own_) {
    published_ = own_;
    host_.write_record(answers_key, record_text(own_));
  }
}

// The founders are the first members.
void member_answers::enter(const cluster_state& state) {
  known_member& own = members_[host_.self()];
  own.has_records = true;
  own.stores = own_stores_;
  const std::string kept = host_.kept_debts();
  own_.debts.merge(record_value<std::map<std::string, debt>>(&kept));
  if (host_.self() <= state.get().founders.size()) {
    for (const std::vector<node_description>& nodes : {state.get().founders, host_.callers()}) {
      for (const node_description& each : nodes) {
        own_.debts[each.address] = {.roles = each.roles};
      }
    }
  }
}

void member_answers::update() {
  const cluster_state* const state = host_.state();
  if (state == nullptr) {
    return;
  }
  if (!std::exchange(has_entered_, true)) {
    enter(*state);
  }
  std::erase_if(members_, [&](const auto& each) {
    const bool is_removed = state->find(each.first) == nullptr;
    if (is_removed && each.second.seen.id != 0) {
      note_removal(*state, each.second);
    }
    return is_removed;
  });
  for (const auto& [id, each] : state->members()) {
    known_member& known = members_[id];
    if (known.seen.id == 0 || !known.seen.is_reachable) {
      known.reachable_since = transport_.now();
    }
    if (known.seen != each) {
      known.seen = each;
    }
    if (auto owed = own_.debts.extract(each.node.address); !owed.empty()) {
      known.owed = std::move(owed.mapped());
    }
  }
  settle(*state);
  host_.keep_debts(own_.debts.empty() ? "" : record_text(own_.debts));
  publish_own();
}

void member_answers::note_removal(const cluster_state& state, const known_member& removed) {
  const bool has_shown_files =
      removed.said.files == file_activity::none && removed.said.has_started;
  debt owed = removed.owed.value_or(debt{.owes_files = false, .owes_memory = false});
  owed.roles = removed.seen.node.roles;
  owed.owes_files = owed.owes_files && !has_shown_files;
  owed.owes_memory = owed.owes_memory && !removed.has_records;
  for (const auto& [name, type] : state.get().copies) {
    if (!has_shown_files && std::ranges::any_of(type.stores, &store_row::is_durable)) {
      owed.by_type.try_emplace(name, true);
    }
  }
  for (const auto& [name, store] : removed.stores) {
    const bool has_ended = !store->is_durable && removed.seen.status == member_status::leaving;
    owed.by_type[name] = !store->is_blank && !has_ended;
    std::erase(owed.refused, name);
    if (store->is_refused) {
      owed.refused.push_back(name);
    }
  }
  own_.debts[removed.seen.node.address] = std::move(owed);
}

void member_answers::settle(const cluster_state& state) {
  std::erase_if(own_.orders, [this](const operator_order& each) { return has_outlived(each); });
  for (auto& [address, owed] : own_.debts) {
    std::erase_if(owed.by_type, [&](const auto& each) { return has_begun(state, each.first); });
  }
  std::erase_if(own_.debts, [this](const auto& each) {
    const debt& owed = each.second;
    const auto is_owed = [](const auto& type) { return type.second; };
    return is_forgotten(orders(), each.first) ||
           (!owed.owes_files && !owed.owes_memory && std::ranges::none_of(owed.by_type, is_owed));
  });
}

// The debts of another member count once. Later, they may be older than this member's knowledge.
bool member_answers::record_changed(member_id writer, const std::string& key,
                                    const std::string* value) {
  const bool is_of_store = key.starts_with(store_key_prefix);
  if (value == nullptr || (!is_of_store && key != presence_key && key != answers_key)) {
    return false;
  }
  known_member& known = members_[writer];
  if (is_of_store) {
    known.stores[key.substr(store_key_prefix.size())] =
        std::make_shared<const store_record>(store_record_value(value));
  } else if (key == presence_key) {
    known.has_records = true;
  } else {
    known.said = record_value<record>(value);
    if (!std::exchange(known.has_passed_debts, true)) {
      own_.debts.insert(known.said.debts.begin(), known.said.debts.end());
    }
  }
  return true;
}

void member_answers::member_ended() {
  members_.clear();
  has_entered_ = false;
  own_.debts.clear();
  own_.orders.clear();
  publish_own();
}

// All records of a member arrive together. So after the first one, a missing one is an answer.
std::optional<awaited_node> member_answers::wait_for(const known_member& asked_member,
                                                     const question& asked) const {
  const member& seen = asked_member.seen;
  const std::string& address = seen.node.address;
  const replicated_type* const copies = find_copies(host_.state()->get().copies, asked.type);
  const store_row* const agreed = copies == nullptr ? nullptr : store_of(*copies, seen.id);
  const duration silence =
      seen.is_reachable ? transport_.now() - std::max(asked.asked_at, asked_member.reachable_since)
                        : duration();
  const auto wait_if = [&](bool waits, const char* reason) {
    return waits ? std::optional(awaited_node{address, reason}) : std::nullopt;
  };
  if (!asked_member.has_records) {
    return wait_if(true, "has not answered yet");
  }
  const auto found = asked_member.stores.find(asked.type);
  const store_record* const store =
      found == asked_member.stores.end() ? nullptr : found->second.get();
  if (agreed != nullptr) {
    return wait_if(store == nullptr || store->store != agreed->id, "has not answered yet");
  }
  // A refusal stands after a restart, until the node spawns the type again.
  const std::optional<debt>& owed = asked_member.owed;
  if (store != nullptr ? store->is_refused
                       : owed && std::ranges::count(owed->refused, asked.type) != 0) {
    return awaited_node{address, refusal_reason, false};
  }
  if (store == nullptr) {
    return asked.is_durable ? wait_for_file(asked_member, silence) : std::nullopt;
  }
  if (store->has_failed && !store->is_blank) {
    return awaited_node{address, "has a store that has failed", false};
  }
  return wait_if(!store->is_blank || silence < spawn_time, "has not opened its store");
}

std::optional<awaited_node> member_answers::wait_for_file(const known_member& asked_member,
                                                          duration silence) const {
  const std::string& address = asked_member.seen.node.address;
  if (asked_member.said.files != file_activity::none) {
    const bool is_opening = asked_member.said.files == file_activity::opening;
    return awaited_node{address, is_opening ? "is opening a file" : "has failed to open a file",
                        is_opening};
  }
  if (asked_member.said.has_started) {
    return silence < spawn_time ? std::optional(awaited_node{address, "has not spawned the type"})
                                : std::nullopt;
  }
  return awaited_node{address, "has neither spawned the type nor called started()"};
}

std::vector<awaited_node> member_answers::awaited(const question& asked) const {
  std::vector<awaited_node> nodes;
  for (const auto& [id, known] : members_) {
    // A member without the role has no data, but it may have the setting `awaits_import`.
    const bool may_await_import = !known.has_records && !has_begun(*host_.state(), asked.type);
    if (known.seen.id == 0 ||
        !(roles_can_host(known.seen.node.roles, asked.role) || may_await_import)) {
      continue;
    }
    if (std::optional<awaited_node> node = wait_for(known, asked)) {
      nodes.push_back(std::move(*node));
    }
  }
  for (const auto& [address, owed] : own_.debts) {
    const auto known = owed.by_type.find(asked.type);
    const bool owes_others = asked.is_durable ? owed.owes_files : owed.owes_memory;
    if ((known == owed.by_type.end() ? owes_others : known->second) &&
        roles_can_host(owed.roles, asked.role)) {
      const bool has_refused = std::ranges::count(owed.refused, asked.type) != 0;
      nodes.push_back(
          {address, has_refused ? refusal_reason : "is not a member, and may have data", false});
    }
  }
  if (!nodes.empty()) {
    const std::vector<operator_order> given = orders();
    std::erase_if(nodes,
                  [&](const awaited_node& each) { return is_forgotten(given, each.address); });
  }
  return nodes;
}

// A user of the type without a record has spawned it without replicas.
bool member_answers::may_bring_file(const std::string& type, const std::string& address) const {
  const member* const running = host_.state()->find_address(address);
  const auto known = running == nullptr ? members_.end() : members_.find(running->id);
  if (known == members_.end() || is_forgotten(orders(), address) ||
      (uses_type(host_.state()->get().shards, type, running->id) &&
       !known->second.stores.contains(type))) {
    return false;
  }
  const std::optional<awaited_node> node =
      wait_for(known->second, {.type = type, .is_durable = true});
  return node && node->may_come;
}

store_records member_answers::stores_of(const std::string& type) const {
  store_records records;
  for (const auto& [id, known] : members_) {
    if (const auto found = known.stores.find(type); found != known.stores.end()) {
      records.emplace_hint(records.end(), id, found->second);
    }
  }
  return records;
}

// The id of a member is the index of its admission.
bool member_answers::has_outlived(const operator_order& order) const {
  const member* const named = host_.state()->find_address(order.subject);
  return order.action == operator_order::verb::forget && named != nullptr &&
         named->id > order.index;
}

std::vector<operator_order> member_answers::orders() const {
  std::vector<operator_order> found;
  for (const auto& [id, known] : members_) {
    std::ranges::copy_if(known.said.orders, std::back_inserter(found),
                         [this](const operator_order& each) { return !has_outlived(each); });
  }
  return found;
}

}  // namespace casty::cluster
