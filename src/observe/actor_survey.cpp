#include "observe/actor_survey.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <tuple>

#include "observe/query.hpp"
#include "runtime/messaging/ask.hpp"
#include "sources/source_side.hpp"

namespace casty::observe {

namespace {

constexpr std::size_t mailboxes_max = 10;
constexpr std::uint64_t mailbox_min = 10;
// Workers are visited at different times, so shorter waits could look like a cycle.
constexpr double wait_seconds_min = 0.1;

void add_mailbox(std::vector<actor_row>& longest, detail::worker& worker, const detail::cell& actor,
                 std::uint64_t size) {
  if (size < mailbox_min || (longest.size() == mailboxes_max && size <= longest.back().mailbox)) {
    return;
  }
  const auto place = std::ranges::upper_bound(longest, size, std::greater(), &actor_row::mailbox);
  longest.insert(place, row_of(worker, actor, size));
  longest.resize(std::min(longest.size(), mailboxes_max));
}

bool waits_for_long(detail::worker& worker, const detail::cell& actor) {
  return (actor.flags & (detail::waiting | detail::resumable)) == detail::waiting &&
         (actor.rare->awaited == nullptr || !is_sleep(actor.rare->awaited) ||
          (actor.rare->token != nullptr && !actor.mail.empty())) &&
         seconds_waited(worker, actor).value_or(wait_seconds_min) >= wait_seconds_min;
}

struct awaited_row {
  std::size_t row;
  const detail::awaited_reply* reply;
};

// An ask to an entity has the actor of its shard, which is the parent, and the beginning of the id.
std::vector<std::vector<awaited_row>> awaited_rows(const std::vector<actor_row>& rows) {
  using receiver = std::tuple<const detail::cell*, std::uint32_t, std::optional<std::string>>;
  std::map<receiver, std::size_t> positions;
  for (std::size_t at = 0; at < rows.size(); ++at) {
    const actor_row& row = rows[at];
    positions[{row.key.actor, row.key.generation, std::nullopt}] = at;
    positions[{row.parent.actor, row.parent.generation,
               row.name.substr(0, detail::entity_id_text_bytes - 1)}] = at;
  }
  std::vector<std::vector<awaited_row>> awaited(rows.size());
  for (std::size_t at = 0; at < rows.size(); ++at) {
    const detail::awaited_reply& whole = rows[at].awaited;
    for (const auto& each : whole.parts.empty() ? std::span(&whole, 1) : std::span(whole.parts)) {
      const auto found =
          positions.find({each.receiver.actor, each.receiver.generation, each.entity});
      if (found != positions.end()) {
        awaited[at].push_back({found->second, &each});
      }
    }
  }
  return awaited;
}

// A depth-first search, which follows the last remaining wait of each actor. It removes the waits
// that lead to no cycle, and those of the actors in a cycle, so that the cycles are disjoint.
void find_cycles(actor_survey& survey) {
  std::vector<actor_row>& rows = survey.waiting;
  std::vector<std::vector<awaited_row>> awaited = awaited_rows(rows);
  for (std::size_t first = 0; first < rows.size(); ++first) {
    for (std::vector<std::size_t> walk{first}; !walk.empty();) {
      std::vector<awaited_row>& waits = awaited[walk.back()];
      if (waits.empty()) {
        walk.pop_back();
      } else if (awaited[waits.back().row].empty()) {
        waits.pop_back();
      } else if (auto each = std::ranges::find(walk, waits.back().row); each == walk.end()) {
        walk.push_back(waits.back().row);
      } else {
        std::vector<actor_row>& cycle = survey.cycles.emplace_back();
        for (; each != walk.end(); ++each) {
          rows[*each].is_in_cycle = true;
          cycle.emplace_back(rows[*each]).awaited = *awaited[*each].back().reply;
          awaited[*each].clear();
        }
        std::ranges::rotate(cycle, std::ranges::min_element(cycle, {}, &actor_row::path));
      }
    }
  }
}

}  // namespace

actor_survey survey_actors(detail::worker_pool& system, const census_taker& take) {
  actor_survey survey;
  std::map<std::uint64_t, detail::actor_key> keys;  // of the waiting actors, by their numbers
  std::vector<std::uint64_t> readers;               // the number of the reader that each one awaits
  const auto visit = [&](detail::worker& worker, const detail::cell& actor, std::uint64_t mailbox) {
    add_mailbox(survey.mailboxes, worker, actor, mailbox);
    if (survey.waiting.size() < rows_max && waits_for_long(worker, actor)) {
      survey.waiting.push_back(row_of(worker, actor, mailbox));
      keys[number_of(&actor)] = survey.waiting.back().key;
      readers.push_back(detail::source_side::blocker_of(actor.rare->awaited, wait_seconds_min));
    }
    return true;
  };
  survey.is_complete = take(system, visit).is_complete;
  for (std::size_t at = 0; at < readers.size(); ++at) {
    if (const auto found = keys.find(readers[at]); found != keys.end()) {
      survey.waiting[at].awaited.receiver = found->second;
    }
  }
  std::ranges::sort(survey.waiting, std::greater(), &actor_row::seconds);
  find_cycles(survey);
  return survey;
}

}  // namespace casty::observe
