#include "replication/wait_reporter.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace casty::replication {

namespace {

constexpr duration log_delay = duration::seconds(3);  // a promotion ends much sooner
constexpr duration log_interval = duration::seconds(60);

}  // namespace

void wait_reporter::update(cluster::copy_report current) {
  log_waits(current);
  if (current != reported_) {
    reported_ = current;
    directory_->report(context_->type, std::move(current));
  }
}

void wait_reporter::log_waits(const cluster::copy_report& current) {
  const std::map<std::uint32_t, std::uint64_t> earlier = std::exchange(waiting_since_, {});
  const cluster::shard_report* first = nullptr;
  for (const cluster::shard_report& each : current.shards) {
    if (each.waits_for.empty()) {
      continue;
    }
    const auto known = earlier.find(each.shard);
    const std::uint64_t since = known == earlier.end() ? context_->tick : known->second;
    waiting_since_[each.shard] = since;
    if (first == nullptr && context_->tick >= since + ticks_in(log_delay)) {
      first = &each;
    }
  }
  if (first != nullptr &&
      (logged_at_ == 0 || context_->tick >= logged_at_ + ticks_in(log_interval))) {
    logged_at_ = context_->tick;
    const bool may_reopen = std::ranges::any_of(
        context_->view->records, [](const auto& each) { return each.second->may_reopen(); });
    const std::string remedy =
        may_reopen ? "; a store is closed, but its data may be intact; casty top names its disk"
                   : first->advice.text() +
                         (first->needs_recover ? cluster::loss_advice(context_->type) : "");
    context_->log.warning("replicated shards of this node wait",
                          {{"type", context_->type},
                           {"shards", waiting_since_.size()},
                           {"shard", first->shard},
                           {"reason", first->waits_for + remedy}});
  } else if (waiting_since_.empty() && std::exchange(logged_at_, 0) != 0) {
    context_->log.info("no replicated shard of this node waits", {{"type", context_->type}});
  }
}

}  // namespace casty::replication
