#include "sharding/storage/type_projections.hpp"

#include <algorithm>

#include "runtime/services/system_services.hpp"
#include "sharding/storage/type_storage.hpp"

namespace casty::sharding {

namespace {

constexpr duration projection_report_interval = duration::seconds(1);

struct projection_report_due {};

}  // namespace

bool type_projections::add(projection_definition definition) {
  const std::lock_guard lock(mutex_);
  definitions_.push_back(std::move(definition));
  return definitions_.size() == 1;
}

std::vector<projection_definition> type_projections::definitions() const {
  const std::lock_guard lock(mutex_);
  return definitions_;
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

void spawn_projection_reporter(actor_system& system, std::shared_ptr<type_storage> type) {
  detail::system_services* const services = detail::services_of(system);
  auto publish = [services, type = std::move(type)](actor_context<projection_report_due>& ctx,
                                                    cluster::projection_record& published,
                                                    projection_report_due due) {
    cluster::projection_record record =
        type->projections().report(type->layout().parts, services->now());
    if (std::exchange(published, record) != record) {
      type->services().journals.publish_projections(type->layout().type, std::move(record));
    }
    ctx.timers().once("report", due, projection_report_interval);
    return behaviors::same;
  };
  const detail::actor_handle actor =
      detail::spawn_own(services, behaviors::with_state<projection_report_due>(
                                      cluster::projection_record(), std::move(publish)));
  detail::ref_access::make<projection_report_due>(actor).tell(projection_report_due{});
}

}  // namespace casty::sharding
