#include "cluster/admin/copy_admin.hpp"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <set>
#include <string_view>
#include <system_error>
#include <utility>

#include "cluster/admin/copy_status.hpp"
#include "cluster/admin/refusal.hpp"
#include "cluster/services/kept_histories.hpp"
#include "cluster/state/copy_placement.hpp"
#include "cluster/state/list_text.hpp"
#include "cluster/state/shard_ranges.hpp"
#include "observe/json_text.hpp"
#include "observe/query.hpp"

namespace casty::cluster {

using observe::json_array, observe::json_bool, observe::json_object, observe::json_string;

namespace {

std::optional<std::uint32_t> whole_number(std::string_view text) {
  std::uint32_t number = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), number);
  const bool is_whole = parsed.ec == std::errc() && parsed.ptr == text.data() + text.size();
  return is_whole ? std::optional(number) : std::nullopt;
}

std::string unescaped(std::string_view word) try {
  refuse_if(word.find("%00") != std::string_view::npos, "'%00' is an invalid escape");
  return observe::percent_decoded(word);
} catch (const observe::query_failure&) {
  refuse("'" + std::string(word) + "' has an invalid escape; write %25 for a percent sign");
}

void add_named_shards(std::string_view word, std::size_t num_shards,
                      std::set<std::uint32_t>& shards) {
  for (std::size_t from = 0; from <= word.size();) {
    const std::string_view range = word.substr(from, word.find(',', from) - from);
    from += range.size() + 1;
    const std::size_t dash = range.find('-');
    const std::optional<std::uint32_t> first = whole_number(range.substr(0, dash));
    const std::optional<std::uint32_t> last =
        dash == std::string_view::npos ? first : whole_number(range.substr(dash + 1));
    if (!first || !last || *first > *last || *last >= num_shards) {
      refuse("'" + std::string(range) + "' is not a shard or a range of shards from 0 to " +
             std::to_string(num_shards - 1));
    }
    for (std::uint32_t shard = *first; shard <= *last; ++shard) {
      shards.insert(shard);
    }
  }
}

std::string consequences_of(const std::string& name, const replicated_type& type,
                            const std::vector<std::uint32_t>& shards, bool ends_replication) {
  std::set<std::string> addresses;
  for (const std::uint32_t shard : shards) {
    for (const store_id id : type.rows[shard].in_sync) {
      if (const store_row* const store = find_store(type, id); store->member == 0) {
        addresses.insert(store->address);
      }
    }
  }
  const std::string absent = addresses.empty() ? "" : " (" + list_text(addresses) + ")";
  const std::string loss = "Events that only absent stores" + absent + " have are lost.";
  if (ends_replication) {
    return "No member has a store of '" + name + "', so the type is not replicated any more. " +
           loss;
  }
  return "These shards of '" + name +
         "' continue with the newest copy that is present, or empty: " + ranges_text(shards) +
         ". " + loss;
}

}  // namespace

// Ends a backup also if the replicator stops before it has a result.
class copy_admin::backup_promise {
 public:
  explicit backup_promise(std::shared_ptr<backup_outcome> outcome) : outcome_(std::move(outcome)) {}
  backup_promise(const backup_promise&) = delete;
  backup_promise& operator=(const backup_promise&) = delete;
  ~backup_promise() { end("the store was closed before the backup was complete"); }

  void end(std::string failure) {
    outcome_->change([&](std::optional<std::string>& first) {
      if (!first) {
        first = std::move(failure);
      }
    });
  }

 private:
  std::shared_ptr<backup_outcome> outcome_;
};

copy_admin::recovery copy_admin::plan_recovery(std::span<const std::string> words) const {
  const std::string name = unescaped(words.front());
  const replicated_type* const type = find_copies(host_.state()->get().copies, name);
  refuse_if(type == nullptr,
            "'" + name + "' is not a replicated type; casty cluster shards lists the types");
  std::vector<std::uint32_t> waiting;
  for (const shard_report& each : copies_.reports().shards_of(name)) {
    if (each.needs_recover) {
      waiting.push_back(each.shard);
    }
  }
  std::set<std::uint32_t> named;
  for (const std::string& word : words.subspan(1)) {
    add_named_shards(word, type->rows.size(), named);
  }
  for (const std::uint32_t shard : named) {
    refuse_if(!std::ranges::binary_search(waiting, shard),
              "shard " + std::to_string(shard) + " of '" + name +
                  "' does not wait for absent stores, so it needs no recovery");
  }
  const std::vector<std::uint32_t> shards =
      named.empty() ? waiting : std::vector(named.begin(), named.end());
  const bool ends_replication =
      shards.size() == waiting.size() &&
      std::ranges::all_of(type->stores, [](const store_row& each) { return each.member == 0; });
  refuse_if(shards.empty() && !ends_replication,
            "no shard of '" + name + "' waits for absent stores, so none needs a recovery");
  recovery planned{.wanted = {.type = name},
                   .shard_numbers = ranges_text(shards),
                   .consequences = consequences_of(name, *type, shards, ends_replication)};
  if (const std::string store = copies_.reports().repairable_store_text(name); !store.empty()) {
    planned.consequences = "The loss may be needless: " + store + ". " + planned.consequences;
  }
  for (const std::uint32_t shard : shards) {
    planned.wanted.shards.push_back({shard, type->rows[shard].version});
  }
  return planned;
}

void copy_admin::recover(std::span<const std::string> words) {
  host_.propose(plan_recovery(words).wanted, [](change_result /*result*/) {});
}

// A mistake in the address must not look like a success.
void copy_admin::forget(const std::string& address) {
  const cluster_state& state = *host_.state();
  const member* const running = state.find_address(address);
  bool is_awaited =
      copies_.answers().has_debt(address) || is_forgotten(copies_.answers().orders(), address);
  for (const auto& [name, type] : state.get().copies) {
    if (running != nullptr && store_of(type, running->id) != nullptr) {
      continue;
    }
    is_awaited = is_awaited || running != nullptr;
    for (const auto& [id, record] : copies_.answers().stores_of(name)) {
      is_awaited =
          is_awaited || std::ranges::count(record->list.hosts, address, &listed_host::address) != 0;
    }
  }
  if (!is_awaited) {
    refuse(running == nullptr
               ? "no replicated type knows a host " + address + "; casty cluster shards lists them"
               : address +
                     " is a member, and its stores are open; to take its copies away, use casty "
                     "cluster drain");
  }
  copies_.give({.subject = address});
}

void copy_admin::choose(operator_order::verb action, const std::string& type_word,
                        const std::string& history_word) {
  const std::string name = unescaped(type_word);
  if (find_copies(host_.state()->get().copies, name) == nullptr) {
    refuse("'" + name + "' is not a replicated type; casty cluster shards lists the types");
  }
  const bool keeps_running = action == operator_order::verb::keep && history_word == "running";
  for (const auto& [number, history] : histories_of(*host_.state(), name, copies_.answers())) {
    if (keeps_running || history_word == std::to_string(number)) {
      copies_.give({action, name, keeps_running ? 0 : number});
      return;
    }
  }
  refuse("no member has set aside a history " + (keeps_running ? "" : "'" + history_word + "' ") +
         "of '" + name + "'; casty cluster shards lists the histories");
}

// The changes are proposed last, because a proposal may change the state at once.
void copy_admin::drain(bool is_draining) {
  const cluster_state& state = *host_.state();
  std::vector<drain_store> changes;
  for (const auto& [name, type] : state.get().copies) {
    const store_row* const own = store_of(type, host_.self());
    if (own == nullptr) {
      continue;
    }
    if (const std::string reason = drain_obstacle(state, name, own->id);
        is_draining && !reason.empty()) {
      refuse(reason);
    }
    if (is_draining && has_last_history(state, name, copies_.answers(), host_.self())) {
      refuse("only this node has a history of '" + name +
             "' that is set aside, and a drain does not move it; first use casty cluster recover "
             "--keep, or discard");
    }
    changes.push_back({name, own->id, is_draining});
  }
  refuse_if(changes.empty(), "this node has no open store of a replicated type");
  for (const drain_store& each : changes) {
    host_.propose(each, [](change_result /*result*/) {});
  }
}

void copy_admin::backup(const std::string& type_word, const std::string& path_word) {
  const std::string type = unescaped(type_word);
  const std::string path = unescaped(path_word);
  copy_observer* const replicator = copies_.keeper_of_store(type);
  refuse_if(replicator == nullptr,
            "this node has no open store of '" + type + "'; casty cluster shards lists the stores");
  refuse_if(!path.starts_with('/'), "'" + path + "' is not an absolute path");
  started_backup& last = backups_[type];
  refuse_if(last.outcome != nullptr && !last.outcome->get(),
            "the backup of '" + type + "' to " + last.path + " has not ended yet");
  last = {last.number + 1, path, std::make_shared<backup_outcome>()};
  replicator->backup(path, [promise = std::make_shared<backup_promise>(last.outcome)](
                               std::string failure) { promise->end(std::move(failure)); });
}

std::string copy_admin::describe_backups() const {
  return json_array(backups_, [](const auto& each) {
    const auto& [type, started] = each;
    const std::optional<std::string> failure = started.outcome->get();
    return json_object({{"type", json_string(type)},
                        {"number", std::to_string(started.number)},
                        {"path", json_string(started.path)},
                        {"has_ended", json_bool(failure.has_value())},
                        {"failure", json_string(failure.value_or(""))}});
  });
}

std::string copy_admin::describe(const std::string& type, const member_contact& contact) const {
  return describe_copies(*host_.state(), type, contact, copies_.reports(), copies_.answers());
}

std::string copy_admin::obstacle_of(const std::string& type) const {
  const std::string own = copies_.obstacle_of(type);
  return own.empty() ? copies_.reports().obstacle_of(type) : own;
}

std::string copy_admin::catch_up_of(const std::string& type) const {
  const replicated_type* const copies = find_copies(host_.state()->get().copies, type);
  if (copies == nullptr) {
    return {};
  }
  std::string text = list_text(lacking_copies(*host_.state(), type), [&](const auto& each) {
    const auto& [id, shards] = each;
    return find_store(*copies, id)->address + " still gets its copies of " + shards_text(shards);
  });
  for (const auto& [id, record] : copies_.answers().stores_of(type)) {
    const member* const host = host_.state()->find(id);
    if (text.empty() && host != nullptr && record->is_warming) {
      text = host->node.address + " still prepares the indexes of its copies";
    }
  }
  return text.empty() ? text : text + "; stop no other node until then";
}

bool copy_admin::has_closed_store(const std::string& type) const {
  return !copies_.reports().store_problems(type).empty();
}

std::vector<std::string> copy_admin::slow_stores(const std::string& type) const {
  std::vector<std::string> addresses;
  for (const auto& [id, record] : copies_.answers().stores_of(type)) {
    if (const member* const host = host_.state()->find(id); host != nullptr && record->is_slow) {
      addresses.push_back(host->node.address);
    }
  }
  return addresses;
}

void copy_admin::add_files(observe::node_report& report) const {
  std::size_t count = 0;
  for (const auto& [name, file] : copies_.file_reports()) {
    if (file.damaged_copies != 0) {
      report.findings.push_back(
          {"damaged_copy", "This node has damaged copies of '" + name + "', which wait for their " +
                               "repair: " + std::to_string(file.damaged_copies) +
                               ". Check its disk."});
    }
    if (++count > detail::entity_type_labels_max) {
      continue;
    }
    const metric_labels labels{{"entity_type", name}};
    report.metrics.add({"replication_damaged_copies", "Copies that wait for their repair."}, labels,
                       file.damaged_copies);
    report.metrics.add({"replication_repaired_copies_total", "Damaged copies that were replaced."},
                       labels, file.repaired_copies);
    report.metrics.add({"replication_unchecked_seconds",
                        "Time since this node has checked its file with the type's copies."},
                       labels, 60 * file.unchecked_minutes);
  }
}

std::vector<observe::finding> copy_admin::notes() const {
  const cluster_state* const state = host_.state();
  std::vector<observe::finding> found;
  if (state == nullptr) {
    return found;
  }
  for (const auto& [name, type] : state->get().copies) {
    for (const auto& [number, history] : histories_of(*state, name, copies_.answers())) {
      found.push_back(
          {"shard_forked", "Entities of '" + name + "': " + fork_text(name, number, history)});
    }
  }
  return found;
}

}  // namespace casty::cluster
