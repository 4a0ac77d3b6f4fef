#include "replication/set_rules.hpp"

#include <algorithm>
#include <iterator>

#include "replication/stream_context.hpp"

namespace casty::replication {

namespace {

// Further stores get a copy only if the stream could not serve or move without them.
void add_spare_targets(const set_facts& facts, std::vector<store_id>& targets) {
  const auto will_serve = [&](store_id each) {
    return has(facts.current, each) || (has(targets, each) && !has(facts.silent, each));
  };
  for (const store_id each : facts.ranks.eligible) {
    if (static_cast<std::size_t>(std::ranges::count_if(facts.ranks.eligible, will_serve)) >=
        facts.copies_min) {
      return;
    }
    if (!has(targets, each) && !has(facts.current, each)) {
      targets.push_back(each);
    }
  }
}

// The set never shrinks below its minimum, so confirming a record need not count copies.
void keep_minimum(const set_facts& facts, std::vector<store_id>& in_sync) {
  for (const bool takes_absent : {false, true}) {
    for (const store_id each : facts.in_sync) {
      if (in_sync.size() < facts.copies_min && !has(in_sync, each) &&
          has(facts.absent, each) == takes_absent) {
        in_sync.push_back(each);
      }
    }
  }
}

}  // namespace

set_plan plan_set(const set_facts& facts) {
  set_plan plan{.in_sync = facts.current};
  const std::size_t placed = std::min(facts.copies_wanted, facts.ranks.expected.size());
  std::copy_if(facts.ranks.expected.begin(),
               facts.ranks.expected.begin() + static_cast<std::ptrdiff_t>(placed),
               std::back_inserter(plan.targets),
               [&](store_id each) { return has(facts.ranks.eligible, each); });
  const bool expects_return = plan.targets.size() < placed;
  add_spare_targets(facts, plan.targets);

  for (const store_id each : facts.slow) {
    const auto stays = [&](store_id other) {
      return other != each && has(facts.ranks.eligible, other);
    };
    if (static_cast<std::size_t>(std::ranges::count_if(plan.in_sync, stays)) >= facts.copies_min) {
      std::erase(plan.in_sync, each);
    }
  }
  plan.has_all_targets =
      std::ranges::all_of(plan.targets, [&](store_id each) { return has(plan.in_sync, each); });
  // Without any target, all nodes leave, and their copies are needed after the restart.
  if (plan.has_all_targets && !plan.targets.empty()) {
    // Above floor 1, the file of a leaving node stays until its removal: all nodes may follow.
    const auto& useful = facts.copies_min > 1 ? facts.ranks.expected : facts.ranks.eligible;
    for (const store_id each : facts.current) {
      const bool stands_in = expects_return && has(useful, each);
      if (each != facts.self && !has(plan.targets, each) && !stands_in &&
          plan.in_sync.size() > facts.copies_min) {
        std::erase(plan.in_sync, each);
      }
    }
  }
  keep_minimum(facts, plan.in_sync);
  std::ranges::sort(plan.in_sync);
  return plan;
}

}  // namespace casty::replication
