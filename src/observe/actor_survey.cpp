#include "observe/actor_survey.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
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

// An ask to an entity has the actor of its shard, which is the parent, and the beginning of the id.
std::vector<std::optional<std::size_t>> awaited_rows(const std::vector<actor_row>& rows) {
  using receiver = std::tuple<const detail::cell*, std::uint32_t, std::optional<std::string>>;
  std::map<receiver, std::size_t> positions;
  for (std::size_t at = 0; at < rows.size(); ++at) {
    const actor_row& row = rows[at];
    positions[{row.key.actor, row.key.generation, std::nullopt}] = at;
    positions[{row.parent.actor, row.parent.generation,
               row.name.substr(0, detail::entity_id_text_bytes - 1)}] = at;
  }
  std::vector<std::optional<std::size_t>> awaited;
  for (const actor_row& row : rows) {
    const detail::actor_key asked = row.awaited.receiver;
    const auto found = positions.find({asked.actor, asked.generation, row.awaited.entity});
    awaited.push_back(found == positions.end() ? std::nullopt : std::optional(found->second));
  }
  return awaited;
}

// Each actor awaits at most one other, so a walk either ends, or runs into one cycle.
void find_cycles(actor_survey& survey) {
  std::vector<actor_row>& rows = survey.waiting;
  const std::vector<std::optional<std::size_t>> awaited = awaited_rows(rows);
  std::vector<bool> is_seen(rows.size());
  for (std::size_t first = 0; first < rows.size(); ++first) {
    std::vector<std::size_t> walk;
    std::optional<std::size_t> next = first;
    for (; next && !is_seen[*next]; next = awaited[*next]) {
      is_seen[*next] = true;
      walk.push_back(*next);
    }
    std::vector<actor_row> cycle;
    for (auto each = next ? std::ranges::find(walk, *next) : walk.end(); each != walk.end();
         ++each) {
      rows[*each].is_in_cycle = true;
      cycle.push_back(rows[*each]);
    }
    if (!cycle.empty()) {
      std::ranges::rotate(cycle, std::ranges::min_element(cycle, {}, &actor_row::path));
      survey.cycles.push_back(std::move(cycle));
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
