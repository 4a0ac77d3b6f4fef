#include "cluster/services/loss_watch.hpp"

#include <algorithm>
#include <vector>

#include "cluster/services/copy_reports.hpp"
#include "cluster/services/kept_histories.hpp"
#include "cluster/state/shard_ranges.hpp"

namespace casty::cluster {

namespace {

// Nodes that restart together open their stores within this time.
constexpr duration first_absence_delay = duration::seconds(5);
constexpr duration absence_interval = duration::seconds(60);

}  // namespace

// The id of a member is the index of its admission.
void loss_watch::state_changed(const cluster_state& state, member_id self) {
  const bool is_first = seen_ == 0;
  seen_ = std::max(seen_, self);
  for (const auto& [name, type] : state.get().copies) {
    if (type.changed_at <= seen_ && !is_first) {
      continue;
    }
    report_losses(name, type);
    if (timer_ == nullptr && !shards_without_store(type).empty()) {
      timer_ = transport_.after(first_absence_delay, [this] { log_absent_stores(); });
    }
  }
  seen_ = state.get().index;
}

void loss_watch::member_ended(const member_ending& /*ending*/) {
  seen_ = 0;
  timer_.reset();
}

void loss_watch::report_losses(const std::string& name, const replicated_type& type) {
  std::vector<std::uint32_t> lost;
  for (std::uint32_t shard = 0; shard < type.rows.size(); ++shard) {
    if (type.rows[shard].lost_at > seen_) {
      lost.push_back(shard);
    }
  }
  if (!lost.empty() && is_dormant(name)) {
    return;  // the drop of a type with many shards takes several commands
  }
  if (!lost.empty()) {
    log_.error(
        "shards have lost their in-sync copies, and continue with the newest copy that is left; "
        "acknowledged events may be missing",
        {{"type", name}, {"shards", ranges_text(lost)}});
  }
  for (const std::uint32_t shard : lost) {
    events_.publish(shard_lost{name, shard});
  }
}

void loss_watch::report_forks() {
  auto reported = std::exchange(forks_, {});
  for (const auto& [name, type] : host_.state()->get().copies) {
    for (const auto& [number, history] : histories_of(*host_.state(), name, copies_.answers())) {
      const shard_bits& known = reported[{name, number}];
      if (known.empty()) {
        log_.error("replicated shards have two histories, and both are kept",
                   {{"type", name}, {"reason", fork_text(name, number, history)}});
      }
      for (const std::uint32_t shard : history.shards) {
        set_shard_bit(forks_[{name, number}], shard);
        if (!has_shard_bit(known, shard)) {
          events_.publish(shard_forked{name, shard, number});
        }
      }
    }
  }
}

// All members keep the timer, because each may be the leader next time.
void loss_watch::log_absent_stores() {
  timer_.reset();
  const cluster_state* const state = host_.state();
  if (state == nullptr) {
    return;
  }
  for (const auto& [name, type] : state->get().copies) {
    const std::string reason = copies_.reports().absent_stores_text(name, type);
    if (reason.empty()) {
      continue;
    }
    if (state->get().leader == host_.self() && !is_dormant(name)) {
      log_.warning("replicated shards wait for their stores", {{"type", name}, {"reason", reason}});
    }
    timer_ = transport_.after(absence_interval, [this] { log_absent_stores(); });
  }
}

}  // namespace casty::cluster
