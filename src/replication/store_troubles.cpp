#include "replication/store_troubles.hpp"

#include <utility>

namespace casty::replication {

namespace {

constexpr duration reopen_delay = duration::seconds(10);

}  // namespace

void store_troubles::failed(const journal_status& status) {
  const bool is_damaged = status.failure == errc::corrupt;
  const bool is_new = std::exchange(problem_, status.detail) != status.detail;
  const bool refuses_description = is_damaged && context_->store == 0;
  if (std::exchange(has_refused_description_, refuses_description) && refuses_description) {
    reopen_at_ = 0;
    context_->log.error(
        "the store of a replicated type is damaged, and stays closed; keep its file. When the "
        "other "
        "nodes have all shards in sync, restart this node with an empty one",
        {{"type", context_->type}, {"reason", status.detail}});
    return;
  }
  expects_damage_ = is_damaged;
  if (is_damaged && !has_missed_damage_) {
    reopen_at_ = context_->tick + 1;
    return;
  }
  reopen_at_ = context_->tick + ticks_in(reopen_delay);
  if (is_new) {
    context_->log.error("the store of a replicated type has failed, and is closed for 10 s",
                        {{"type", context_->type}, {"reason", status.detail}});
  }
}

void store_troubles::opened(const streams::store_description& description) {
  has_refused_description_ = false;
  const bool shows_damage = !description.damaged.empty() || !description.file_damage.empty();
  has_missed_damage_ = std::exchange(expects_damage_, false) && !shows_damage;
  if (const std::string problem = std::exchange(problem_, {}); !problem.empty() && !shows_damage) {
    context_->log.info("the store of a replicated type is open again",
                       {{"type", context_->type}, {"after", problem}});
  }
  if (!description.file_damage.empty()) {
    context_->log.error(
        "a journal file is damaged; a new one has what could be read, and gets the rest from the "
        "other nodes. Check the disk, and keep the old file until all shards are in sync",
        {{"type", context_->type},
         {"reason", description.file_damage},
         {"old_file", description.kept_file}});
  }
  for (const auto& [shard, reason] : description.damaged) {
    context_->log.error(
        "a copy of a shard is damaged; it is set aside until an intact copy replaces it. Check the "
        "disk",
        {{"type", context_->type}, {"shard", shard}, {"reason", reason}});
  }
}

}  // namespace casty::replication
