// `sharded_ref::project`, and the projections among the children of a shard actor.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "core/reject_if.hpp"
#include "runtime/services/printable_text.hpp"
#include "sharding/shard_runner.hpp"
#include "sharding/storage/part_projector.hpp"

namespace casty::sharding {

namespace {

// The messages of the shard wait meanwhile.
constexpr duration projection_stop_timeout = duration::seconds(1);
// Each part logs each failed attempt, so the delay is long.
constexpr duration projection_thread_retry_delay = duration::seconds(10);
constexpr std::uint32_t projection_threads_max = 4;
constexpr std::size_t projection_name_bytes_max = 100;

bool is_projection_name(std::string_view name) noexcept {
  return !name.empty() && name.size() <= projection_name_bytes_max &&
         std::ranges::all_of(name, [](char each) {
           return (each >= 'a' && each <= 'z') || (each >= 'A' && each <= 'Z') ||
                  (each >= '0' && each <= '9') || each == '-' || each == '_' || each == '.';
         });
}

}  // namespace

// The actor of an earlier token ends first, so the handlers of a part never overlap on a node.
void shard_runner::start_projections() {
  if (!runs_projections_) {
    return;
  }
  for (const projection_definition& each : type_->storage->projections().definitions()) {
    if (projectors_.contains(each.name)) {
      continue;
    }
    try {
      const auto started = spawn_projector(self().actor, type_->storage, shard_.token(), each);
      projectors_.emplace(each.name, detail::ref_access::get(started));
      ctx_.watch_with(started, runner_event([name = each.name](shard_runner& runner) {
                        runner.projector_ended(name);
                      }));
    } catch (const error& failure) {
      ctx_.log().warning("a projection waits for a thread",
                         {{"projection", each.name}, {"reason", failure.what()}});
      ctx_.timers().once("start projections",
                         runner_event([](shard_runner& runner) { runner.start_projections(); }),
                         projection_thread_retry_delay);
    }
  }
}

void shard_runner::projector_ended(const std::string& name) {
  projectors_.erase(name);
  type_->storage->projections().forget(number_, name);
  if (projectors_.empty()) {
    send_releases();
  }
  start_projections();
}

void shard_runner::token_retired() {
  storage_->token_retired();
  close_wake_list();
  searched_epoch_ = 0;
  runs_projections_ = false;
  releases_.clear();
  for (const auto& each : projectors_) {
    detail::request_stop(each.second);
  }
}

// A shard that stays here after a release gets a new token.
void shard_runner::release(std::uint64_t epoch, std::uint64_t to) {
  shard_.token()->is_released = true;
  close_wake_list();
  releases_.emplace_back(epoch, to);
  const bool was_running = std::exchange(runs_projections_, false);
  if (projectors_.empty() || !was_running) {
    send_releases();
    return;
  }
  for (const auto& each : projectors_) {
    detail::ref_access::make<projection_call>(each.second).tell(projection_call{.is_last = true});
  }
  ctx_.timers().once("projections",
                     runner_event([](shard_runner& runner) { runner.send_releases(); }),
                     projection_stop_timeout);
}

void shard_runner::send_releases() {
  for (const auto& [epoch, to] : std::exchange(releases_, {})) {
    type_->storage->shards().release(number_, epoch, to);
  }
}

}  // namespace casty::sharding

void casty::detail::start_projection(const shard_actors& shards, std::string_view name,
                                     const projection_factory& factory, dispatcher threads,
                                     bool handles_erasures) {
  const std::shared_ptr<sharding::type_storage> storage = sharding::storage_behind(shards);
  const sharding::storage_layout& layout = storage->layout();
  const std::string subject = "the projection " + quoted_name(name) + " of '" + layout.type + "'";
  if (!sharding::is_projection_name(name)) {
    throw error(errc::bad_name,
                subject + " needs a name of 1 to 100 letters, digits, '-', '_' or '.'");
  }
  reject_if(!layout.stores_events(), subject + " needs sharding_options::journal, or replicas");
  if (!storage->add_projection(std::string(name))) {
    throw error(errc::bad_name, subject + " exists already on this node");
  }
  storage->projections().add({std::string(name), factory,
                              threads == dispatcher::blocking
                                  ? std::make_shared<thread_pool>(sharding::projection_threads_max)
                                  : nullptr,
                              handles_erasures});
  sharding::start_projection_reporter(storage);
  for (std::uint32_t part = 0; part < layout.parts; ++part) {
    sharding::tell((*shards)[part], sharding::runner_event([](sharding::shard_runner& runner) {
                     runner.start_projections();
                   }));
  }
}
