#include "support/messages_journals.hpp"

#include <algorithm>
#include <set>

#include "casty/sharding/detail/shard_number.hpp"
#include "replication/history.hpp"
#include "simulation/run_state.hpp"
#include "support/stored_streams.hpp"

namespace support::messages {

namespace {

using casty::detail::wake_ticket;

template <class Value>
Value decoded(const casty::stored_value& value) {
  return casty::wire::decode_stored<Value>(value.type.label(), value.bytes);
}

pair_total total_in(const std::map<std::string, pair_total>& pairs, const std::string& name) {
  return pairs.contains(name) ? pairs.at(name) : pair_total();
}

}  // namespace

journal_watch::shard_key journal_watch::shard_of(const std::string& name) const {
  const std::uint32_t shards = name == singleton_name ? 1 : seen_.program.num_shards;
  return {type_in(name), casty::detail::shard_number(id_in(name), shards)};
}

// Null while no copy has confirmed all that was read before.
const casty::streams::stream_copy* journal_watch::newest_copy(const shard_key& shard) {
  const casty::streams::stream_copy* newest = nullptr;
  for (const auto& [node, journal] : seen_.journals) {
    std::vector stores{support::stored_streams(c_[node], file_name, shard.first)};
    if (!seen_.program.is_durable && c_[node].is_up()) {
      stores = support::stored_streams(journal, shard.first);
    }
    if (!stores.empty() && stores.front() != nullptr) {
      const casty::streams::stream_copy& copy = stores.front()->copy(shard.second);
      if (casty::replication::is_complete(copy.state()) &&
          copy.state().confirmed >= positions_[shard]) {
        positions_[shard] = copy.state().confirmed;
        newest = &copy;
      }
    }
  }
  return newest;
}

casty::event_page journal_watch::load(const shard_key& shard, const std::string& name,
                                      std::uint64_t previous) {
  if (seen_.program.kind == storage::replicated) {
    const auto* const copy = newest_copy(shard);
    return copy == nullptr ? casty::event_page() : copy->load(name, previous, 1000);
  }
  for (unsigned node = 0; node < 3; ++node) {
    if (const casty::journal* const journal = stored_journal(c_[node], seen_.program.kind)) {
      asks_.inner() = *journal;
      if (casty::event_page page = asks_.load(name, previous); page.last != 0) {
        return page;
      }
    }
  }
  return {};
}

// Follows a `load` that has found the entity.
casty::snapshot_result journal_watch::load_snapshot(const std::string& name) {
  return seen_.program.kind == storage::replicated
             ? newest_copy(shard_of(name))->load_snapshot(name)
             : asks_.snapshot(name);
}

void journal_watch::read_list(const shard_key& shard) {
  const std::string system = c_[0].inside().run.settings.node.name + '/';
  const std::string name = "casty.wake/" +
                           (seen_.program.kind == storage::replicated ? "" : system) + shard.first +
                           ':' + std::to_string(shard.second);
  stored_list& list = lists[shard];
  for (auto page = load(shard, name, list.sequence); !page.events.empty();
       page = load(shard, name, list.sequence)) {
    if (page.first != list.sequence + 1) {
      list = {{}, page.first - 1, 0, true};
    }
    for (const casty::stored_value& each : page.events) {
      ++list.sequence;
      for (const auto& [id, work] : decoded<casty::sharding::wake_record>(each).entries) {
        ++list.read_entries;
        list.entries[id] = work;
        if (work.due == casty::detail::never_due) {
          list.entries.erase(id);
        }
      }
    }
  }
}

void journal_watch::apply(stored_account& to, const casty::detail::messages_record& record) {
  for (const std::string& key : record.ended_reminders) {
    to.reminders.erase(key);
    to.notes.erase(key);
  }
  for (const auto& each : record.reminders) {
    if (each.key.starts_with(casty::detail::note_prefix)) {
      to.notes.insert(each.key);
    } else {
      to.reminders[each.key] = each;
    }
  }
  for (const std::uint64_t index : record.confirmed) {
    to.deliveries.erase(index);
  }
  for (const auto& each : record.deliveries) {
    to.deliveries[each.number.index] = each;
  }
  for (const auto& each : record.marks) {
    floors_[each.number.list] = std::max(floors_[each.number.list], each.floor);
  }
}

void journal_watch::read_account(const std::string& name) {
  stored_account& known = stored[name];
  for (auto page = load(shard_of(name), name, known.sequence); page.last > known.sequence;
       page = load(shard_of(name), name, known.sequence)) {
    if (page.events.empty() || page.first != known.sequence + 1) {
      const auto snapshot = load_snapshot(name).newest;
      if (!snapshot || snapshot->sequence <= known.sequence) {
        expect(false, "a snapshot replaces the deleted events", name);
        return;
      }
      known = {decoded<account_state>(snapshot->state), {}, {}, snapshot->sequence};
      continue;
    }
    for (const casty::stored_value& each : page.events) {
      ++known.sequence;
      if (const auto record = casty::detail::messages_in(each)) {
        apply(known, *record);
      } else if (each.type == casty::stored_type::of<Step>()) {
        known.state = applied(std::move(known.state), decoded<Step>(each));
      }
    }
  }
}

// A copy notes its confirmations late, so two streams are not from the same moment.
void journal_watch::check_account(const std::string& name) {
  const bool is_one_moment = seen_.program.kind != storage::replicated;
  const stored_account& known = stored.at(name);
  const auto& entries = lists.at(shard_of(name)).entries;
  const auto found = entries.find(id_in(name));
  const auto entry = found == entries.end() ? casty::detail::entity_work() : found->second;
  expect(known.state.broken.empty(), known.state.broken, name);
  const auto is_same = [&](const auto& kept, const auto& planned) {
    return kept.first == planned.first &&
           (seen_.program.clocks_jump || kept.second.due == planned.second.set.due);
  };
  expect(std::ranges::equal(known.reminders, known.state.reminders, is_same),
         "M2: reminders change in the commit of their events", name);
  for (const auto& [key, each] : known.reminders) {
    expect(entry.due <= each.fires_at(), "M1: a reminder has an entry that is not later", name);
  }
  for (const auto& [index, each] : known.deliveries) {
    expect(found != entries.end(), "M1: a delivery has an entry", name);
    expect(entry.open_ticket != wake_ticket() && entry.open_ticket <= each.number.ticket,
           "M4: no open delivery is below the floor of its list", name);
    expect(!is_one_moment || floors_[each.number.list] <= each.number.ticket,
           "M4: no open delivery is below the floor of a receiver", name);
  }
  for (const auto& [sender, total] : known.state.received) {
    expect(!is_one_moment || total.count <= total_in(stored.at(sender).state.sent, name).count,
           "M3: an applied delivery is committed", name);
  }
}

void journal_watch::expect(bool holds, std::string_view promise, const std::string& name) {
  if (!holds) {
    c_[0].inside().run.clockwork.fail("broken: " + std::string(promise) + "\n  " + name + "; " +
                                      description + "\n ");
  }
}

void journal_watch::check() {
  std::set<shard_key> shards;
  for (const auto& [name, home] : seen_.homes) {
    read_account(name);
    shards.insert(shard_of(name));
  }
  for (const shard_key& each : shards) {
    read_list(each);
  }
  for (const auto& [name, home] : seen_.homes) {
    check_account(name);
  }
  expect(!seen_.has_doubled_notice, "M3: a delivery without events is applied once", {});
}

void journal_watch::forget() {
  stored.clear();
  lists.clear();
}

std::string journal_watch::unfinished() const {
  for (const auto& [shard, list] : lists) {
    if (!list.entries.empty()) {
      const auto& [id, work] = *list.entries.begin();
      return std::to_string(list.entries.size()) + " entries, such as " + shard.first + '/' + id +
             " with " + std::to_string(work.deliveries) + " deliveries, due at " +
             std::to_string(work.due - casty::detail::whole_ms(simulation::wall_time_at_start)) +
             " ms";
    }
  }
  for (const auto& [name, events] : seen_.acknowledged) {
    if (stored.at(name).state.events < events) {
      return "the acknowledged events of " + name;
    }
  }
  for (const auto& [name, each] : stored) {
    if (!each.notes.empty()) {
      return "a note of " + name;
    }
    for (const auto& [to, total] : each.state.sent) {
      if (!stored.contains(to) || total != total_in(stored.at(to).state.received, name)) {
        return "the transfers of " + name;
      }
    }
    for (const auto& [from, total] : each.state.received) {
      if (total != total_in(stored.at(from).state.sent, name)) {
        return "the deposits of " + name;
      }
    }
  }
  return {};
}

void journal_watch::expect_all_done(duration timeout) {
  const duration deadline = c_.now() + timeout;
  do {
    c_.run_for(duration::seconds(2));
    check();
  } while (!unfinished().empty() && c_.now() < deadline);
  forget();
  check();
  expect(unfinished().empty(), "M2, M3: all stored work is done after the faults", unfinished());
  c_.run_for(duration::milliseconds(1));  // throws the failure
}

}  // namespace support::messages
