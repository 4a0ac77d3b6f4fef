#include "sharding/shard_finishing.hpp"

#include <atomic>
#include <utility>

#include "runtime/actor/entity_markers.hpp"
#include "sharding/shard_runner.hpp"

namespace casty::sharding {

namespace {

constexpr duration review_interval = duration::milliseconds(5);

}  // namespace

// If all nodes terminate, another one may confirm its tells after the last pass of this node. It
// then stays a member until these tells are handled, and so does this node.
void shard_finishing::begin(std::shared_ptr<detail::shard_pass> pass, bool has_successor) {
  runner_->logic().begin_finishing([this](const std::function<void()>& confirm) {
    await_entities([confirm](bool /*has_more_work*/) { confirm(); });
  });
  pass_ = std::move(pass);
  step_ = step::waiting_tells;
  has_successor_ = has_successor;
  ++passes_;
  review();
}

void shard_finishing::review() {
  if (pass_ == nullptr) {
    return;
  }
  shard& logic = runner_->logic();
  if (step_ == step::waiting_tells) {
    if (logic.has_waiting_tells() || runner_->order().has_waiting_tells()) {
      pass_->has_more_work = true;
    } else if (!logic.is_flushing()) {
      logic.flush_tells();
      step_ = step::confirmation;
    }
  }
  if (step_ == step::confirmation && !logic.is_flushing()) {
    if (!pass_->waits_for_entities || logic.running_entities().empty()) {
      end_pass(false);
      return;
    }
    step_ = step::entities;
    await_entities([this, number = passes_](bool has_more_work) {
      if (pass_ != nullptr && passes_ == number) {
        end_pass(has_more_work);
      }
    });
  }
  if (pass_->is_abandoned ||
      (step_ == step::entities && has_successor_ && logic.traffic().has_foreign_messages)) {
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

void shard_finishing::await_entities(std::function<void(bool)> then) const {
  const auto release = [shard_actor = runner_->self(),
                        then = std::move(then)](const std::atomic<bool>* released) {
    const std::unique_ptr<const std::atomic<bool>> has_more_work(released);
    tell(shard_actor, runner_event([then, has_more = has_more_work->load()](
                                       shard_runner& /*runner*/) { then(has_more); }));
  };
  const detail::rest_report report(new std::atomic<bool>(false), release);
  for (const actor_handle& each : runner_->logic().running_entities()) {
    detail::await_rest(each, report);
  }
}

}  // namespace casty::sharding
