#include "sharding/storage/type_projections.hpp"

#include <algorithm>

#include "runtime/services/system_services.hpp"
#include "sharding/storage/type_storage.hpp"

namespace casty::sharding {

namespace {

constexpr duration projection_report_interval = duration::seconds(1);

// A hold is published in these steps, so that a healthy projection causes no gossip.
constexpr std::int64_t hold_step_seconds = 10;

struct projection_report_due {};
struct published_records {
  cluster::projection_record progress;
  cluster::deletion_holds holds;
};

void log_new_holds(const logger& log, const std::string& type,
                   const cluster::deletion_holds& former, const cluster::deletion_holds& holds) {
  for (const auto& [name, seconds] : holds) {
    const auto known = former.find(name);
    if (seconds >= cluster::reported_hold_seconds &&
        (known == former.end() || known->second < cluster::reported_hold_seconds)) {
      log.warning(
          "a projection holds back the deletion of events; repair it, or run: casty cluster retire "
          "TYPE PROJECTION",
          {{"type", type}, {"projection", name}});
    }
  }
}

}  // namespace

void type_projections::add(projection_definition definition) {
  const std::lock_guard lock(mutex_);
  definitions_.push_back(std::move(definition));
}

std::vector<projection_definition> type_projections::definitions() const {
  const std::lock_guard lock(mutex_);
  return definitions_;
}

std::string text_of_overlooked_erasure(const std::string& projection) {
  return "the projection '" + projection +
         "' would keep the results of an erased entity; add casty::entity_erased to its protocol, "
         "and delete the results, or ignore that event";
}

void type_projections::check_erasure() const {
  const std::lock_guard lock(mutex_);
  for (const projection_definition& each : definitions_) {
    if (!each.handles_erasures) {
      throw error(errc::bad_argument, text_of_overlooked_erasure(each.name));
    }
  }
}

void type_projections::forget(std::uint32_t part, const std::string& name) {
  const std::lock_guard lock(mutex_);
  running_.erase({part, name});
}

void type_projections::wake(std::uint32_t part) {
  const std::lock_guard lock(mutex_);
  for (auto each = running_.lower_bound({part, ""});
       each != running_.end() && each->first.first == part; ++each) {
    if (std::exchange(each->second.awaits_write, false)) {
      detail::ref_access::make<projection_call>(each->second.actor).tell(projection_call{});
    }
  }
}

cluster::projection_record type_projections::report(std::uint32_t parts, duration now) const {
  cluster::projection_record record{parts};
  const std::lock_guard lock(mutex_);
  for (const projection_definition& each : definitions_) {
    record.projections.try_emplace(each.name);
  }
  for (const auto& [key, progress] : running_) {
    cluster::projection_lag& worst = record.projections[key.second];
    const duration lag = now - progress.behind_since.value_or(now);
    worst.seconds = std::max(worst.seconds, lag.count() / duration::seconds(1).count());
    if (worst.problem.empty() && !progress.problem.empty()) {
      worst.problem = "part " + std::to_string(key.first) + ' ' + progress.problem;
    }
  }
  return record;
}

void type_projections::set_holders(std::uint32_t part, const std::vector<std::string>& names,
                                   duration since) {
  const std::lock_guard lock(mutex_);
  if (names.empty()) {
    holders_.erase(part);
  } else {
    holders_[part] = {names, since};
  }
}

cluster::deletion_holds type_projections::holds(duration now) const {
  cluster::deletion_holds longest;
  const std::lock_guard lock(mutex_);
  for (const auto& [part, held] : holders_) {
    const std::int64_t steps =
        (now - held.second).count() / duration::seconds(hold_step_seconds).count();
    for (const std::string& name : steps == 0 ? std::vector<std::string>() : held.first) {
      longest[name] = std::max(longest[name], steps * hold_step_seconds);
    }
  }
  return longest;
}

void type_projections::log_retirement(const logger& log, const std::string& type,
                                      const std::string& name) {
  std::unique_lock lock(mutex_);
  if (logged_retirements_.insert(name).second) {
    lock.unlock();
    log.warning("a projection is retired, because no member has run it for a day",
                {{"type", type}, {"projection", name}});
  }
}

void start_projection_reporter(std::shared_ptr<type_storage> type) {
  if (!type->projections().needs_reporter()) {
    return;
  }
  detail::system_services* const services = detail::services_of(type->node());
  auto publish = [services, type = std::move(type)](actor_context<projection_report_due>& ctx,
                                                    published_records& published,
                                                    projection_report_due due) {
    const storage_layout& layout = type->layout();
    cluster::projection_record record = type->projections().report(layout.parts, services->now());
    if (!record.projections.empty() && std::exchange(published.progress, record) != record) {
      type->services().journals.publish_projections(layout.type, std::move(record));
    }
    cluster::deletion_holds holds = type->projections().holds(services->now());
    if (holds != published.holds) {
      log_new_holds(ctx.log(), layout.type, std::exchange(published.holds, holds), holds);
      type->services().journals.publish_holds(layout.type, std::move(holds));
    }
    ctx.timers().once("report", due, projection_report_interval);
    return behaviors::same;
  };
  const detail::actor_handle actor = detail::spawn_own(
      services,
      behaviors::with_state<projection_report_due>(published_records(), std::move(publish)), {},
      {.home = detail::own_home::beside_network});
  detail::ref_access::make<projection_report_due>(actor).tell(projection_report_due{});
}

}  // namespace casty::sharding
