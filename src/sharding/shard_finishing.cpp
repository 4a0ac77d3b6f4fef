#include "sharding/shard_finishing.hpp"

#include <atomic>
#include <utility>

#include "runtime/actor/entity_markers.hpp"
#include "sharding/shard_runner.hpp"

namespace casty::sharding {

namespace {

constexpr duration review_interval = duration::milliseconds(5);

}  // namespace

void shard_finishing::begin(std::shared_ptr<detail::shard_pass> pass, bool has_successor) {
  runner_->logic().begin_finishing();
  pass_ = std::move(pass);
  step_ = step::waiting_tells;
  has_successor_ = has_successor;
  ++passes_;
  review();
}

void shard_finishing::review() {
  if (pass_ == nullptr || step_ == step::entities) {
    return;
  }
  shard& logic = runner_->logic();
  if (step_ == step::waiting_tells) {
    if (logic.has_unsent_tells() || runner_->order().has_waiting_tells() ||
        (!has_successor_ && logic.has_undelivered_tells())) {
      pass_->has_more_work = true;
    } else if (!logic.is_flushing()) {
      logic.flush_tells();
      step_ = step::confirmation;
    }
  }
  if (step_ == step::confirmation && !logic.is_flushing()) {
    if (has_successor_ || !pass_->waits_for_entities || logic.running_entities().empty()) {
      end_pass(false);
    } else {
      await_entities();
    }
  } else if (pass_->is_abandoned) {
    end_pass(false);
  } else {
    runner_->call_after("finishing", review_interval, [this] { review(); });
  }
}

void shard_finishing::end_pass(bool has_more_work) {
  const std::shared_ptr<detail::shard_pass> ended = std::exchange(pass_, nullptr);
  const shard::finishing_traffic seen = std::exchange(runner_->logic().traffic(), {});
  if (has_more_work || seen.has_own_tells) {
    ended->has_more_work = true;
  }
  if (seen.has_foreign_messages) {
    ended->has_foreign_messages = true;
  }
}

void shard_finishing::await_entities() {
  step_ = step::entities;
  const auto release = [shard_actor = runner_->self(),
                        number = passes_](const std::atomic<bool>* released) {
    const std::unique_ptr<const std::atomic<bool>> has_more_work(released);
    tell(shard_actor,
         runner_event([number, has_more = has_more_work->load()](shard_runner& runner) {
           if (shard_finishing& self = runner.finishing(); self.passes_ == number) {
             self.end_pass(has_more);
           }
         }));
  };
  const detail::rest_report report(new std::atomic<bool>(false), release);
  for (const actor_handle& each : runner_->logic().running_entities()) {
    detail::await_rest(each, report);
  }
}

}  // namespace casty::sharding
