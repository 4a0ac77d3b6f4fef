#include "cluster/services/storage_orders.hpp"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "cluster/membership/record_text.hpp"
#include "cluster/services/dormant_types.hpp"

namespace casty::cluster {

namespace {

constexpr const char* storage_order_key = "casty\nstorage order";
constexpr std::string_view storage_report_prefix = "casty\nstorage report for ";
// For the gossip in both directions, and one commit.
constexpr duration storage_order_timeout = duration::seconds(20);

std::string storage_report_key(member_id giver) {
  return std::string(storage_report_prefix) + std::to_string(giver);
}

}  // namespace

void storage_orders::give(storage_order order, std::function<void(storage_reports)> done) {
  transport_.post([this, order = std::move(order), done = std::move(done)]() mutable {
    finish();
    if (host_.state() == nullptr) {
      done({});
      return;
    }
    order.id = transport_.random() | 1U;
    open_ = {.id = order.id, .done = std::move(done)};
    for (const auto& [id, each] : host_.state()->members()) {
      order.members.push_back(id);
      open_.awaited[id] = each.node.address;
    }
    deadline_ = transport_.after(storage_order_timeout, [this] { finish(); });
    host_.write_record(storage_order_key, record_text(order));
    carry_out(host_.self(), order);
  });
}

void storage_orders::finish() {
  open_order ended = std::exchange(open_, {});
  if (ended.id == 0) {
    return;
  }
  host_.write_record(storage_order_key, std::nullopt);
  for (const auto& [id, address] : ended.awaited) {
    ended.reports[address].failure = "does not reply";
  }
  ended.done(std::move(ended.reports));
}

void storage_orders::carry_out(member_id giver, const storage_order& order) {
  if (std::ranges::count(order.members, host_.self()) == 0) {
    return;
  }
  const shard_table& table = host_.state()->get().shards;
  const auto found = table.find(order.type);
  if (found != table.end() &&
      (!found->second.users.empty() || last_epoch_of(found->second) != order.last_epoch)) {
    reply(giver, {.order = order.id, .failure = "has seen that the type is in use again"});
    return;
  }
  start_storage_order(node_, order, [this, giver](const storage_report& report) {
    transport_.post([this, giver, report] { reply(giver, report); });
  });
}

void storage_orders::reply(member_id giver, const storage_report& report) {
  if (giver == host_.self()) {
    take_report(giver, report);
  } else if (taken_.contains(giver) && taken_.at(giver) == report.order) {
    host_.write_record(storage_report_key(giver), record_text(report));
  }
}

void storage_orders::take_report(member_id writer, const storage_report& report) {
  if (report.order == open_.id && open_.awaited.contains(writer)) {
    open_.reports[open_.awaited.extract(writer).mapped()] = report;
    if (open_.awaited.empty()) {
      finish();
    }
  }
}

// The work is posted, because the gossip may be in the middle of a change.
void storage_orders::record_changed(member_id writer, const std::string& key,
                                    const std::string* value) {
  if (key == storage_order_key) {
    transport_.post([this, writer, order = record_value<storage_order>(value)] {
      if (order.id != 0 && std::exchange(taken_[writer], order.id) != order.id) {
        carry_out(writer, order);
      } else if (order.id == 0 && taken_.erase(writer) != 0) {
        host_.write_record(storage_report_key(writer), std::nullopt);
      }
    });
  } else if (open_.id != 0 && key == storage_report_key(host_.self())) {
    transport_.post([this, writer, report = record_value<storage_report>(value)] {
      take_report(writer, report);
    });
  }
}

// Records would last into the next cluster.
void storage_orders::member_ended(const member_ending& /*ending*/) {
  open_.awaited.clear();
  open_.reports.clear();
  finish();
  for (const auto& [giver, order] : std::exchange(taken_, {})) {
    host_.write_record(storage_report_key(giver), std::nullopt);
  }
}

void storage_orders::note_spawn(const std::string& type, std::weak_ptr<void> owner,
                                std::weak_ptr<event_journal> store) {
  const std::scoped_lock lock(mutex_);
  std::erase_if(spawns_, [](const spawn& each) { return each.owner.expired(); });
  spawns_.push_back({type, std::move(owner), std::move(store)});
}

std::vector<journal> storage_orders::journals() {
  std::vector<journal> found;
  const std::scoped_lock lock(mutex_);
  for (const spawn& each : spawns_) {
    if (std::shared_ptr<event_journal> store = each.store.lock()) {
      found.emplace_back(std::move(store));
    }
  }
  return found;
}

bool storage_orders::unless_spawned(const std::string& type, const std::function<void()>& use) {
  const std::scoped_lock lock(mutex_);
  const bool is_free = std::ranges::none_of(
      spawns_, [&](const spawn& each) { return each.type == type && !each.owner.expired(); });
  if (is_free) {
    use();
  }
  return is_free;
}

}  // namespace casty::cluster
