#include "casty/simulation/cluster.hpp"

#include <cmath>
#include <memory>
#include <utility>

#include "casty/testkit/unexpected.hpp"
#include "simulation/plan.hpp"
#include "simulation/run_state.hpp"

namespace casty::simulation {

namespace {

struct open_load {
  double per_second;
  duration ends_at;
  std::function<void()> request;
};

// The pauses of a Poisson process are exponential.
void offer_next(detail::run_state& run, std::shared_ptr<const open_load> load) {
  constexpr std::uint64_t steps = std::uint64_t{1} << 40U;
  const double uniform = static_cast<double>((run.for_tests.next() % steps) + 1) / steps;
  const duration pause = std::chrono::duration<double>(-std::log(uniform) / load->per_second);
  if (const duration next = run.clockwork.now() + pause; next < load->ends_at) {
    run.clockwork.at(next, [&run, load = std::move(load)] {
      try {
        load->request();
      } catch (...) {
        run.fail_by("thrown by a request of offer_load");
      }
      run.wake_all();
      offer_next(run, load);
    });
  }
}

}  // namespace

bool cluster::has_bug(std::string_view key, std::uint64_t one_in) const noexcept {
  std::uint64_t hash = parts_.seed;
  for (const char each : key) {
    hash = testkit::seeded_random(hash + static_cast<unsigned char>(each)).next();
  }
  return one_in != 0 && hash % one_in == 0;
}

void cluster::offer_load(double per_second, duration lasts, std::function<void()> request) {
  if (!(per_second > 0) || !std::isfinite(per_second)) {
    throw error(errc::bad_argument, "offer_load: per_second must be positive, but is " +
                                        std::to_string(per_second));
  }
  open_load load{per_second, parts_.clockwork.now() + lasts, std::move(request)};
  offer_next(parts_, std::make_shared<const open_load>(std::move(load)));
}

unsigned cluster::size() const noexcept { return static_cast<unsigned>(parts_.nodes.size()); }

node& cluster::operator[](unsigned number) const { return *parts_.nodes.at(number); }

std::uint64_t cluster::seed() const noexcept { return parts_.seed; }

duration cluster::now() const noexcept { return parts_.since_start(); }

std::uint64_t cluster::below(std::uint64_t bound) const noexcept {
  return parts_.for_tests.next() % bound;
}

void cluster::run_for(duration span) {
  run_until([] { return false; }, span);
}

bool cluster::run_until(const std::function<bool()>& holds, duration timeout) {
  parts_.reap_stopped();
  parts_.wake_all();
  const duration end = parts_.clockwork.now() + timeout;
  while (!parts_.clockwork.has_failed() && !holds() && parts_.clockwork.step(end)) {
  }
  parts_.throw_failure();
  parts_.reap_stopped();
  return holds();
}

void cluster::run() {
  if (parts_.heals == 0) {
    run_for(parts_.settings.length - parts_.since_start());
    heal();
  }
}

void cluster::inject(const fault& fault) {
  check_fault(fault, size());
  if (fault.at == duration{}) {
    parts_.begin(fault);
    return;
  }
  if (fault.at < now()) {
    throw error(errc::bad_argument, to_string(fault.kind) + (": at " + seconds(fault.at)) +
                                        ", it is " + seconds(now()));
  }
  parts_.schedule(fault);
}

void cluster::partition(std::vector<unsigned> side) {
  inject({.kind = fault_kind::partition, .nodes = std::move(side)});
}

void cluster::cut(unsigned left, unsigned right) {
  cut_one_way(left, right);
  cut_one_way(right, left);
}

void cluster::cut_one_way(unsigned from, unsigned to) {
  inject({.kind = fault_kind::one_way_cut, .nodes = {from, to}});
}

void cluster::hold(unsigned from, unsigned to) {
  inject({.kind = fault_kind::hold, .nodes = {from, to}});
}

bool cluster::release(unsigned from, unsigned to) {
  return mend({.kind = fault_kind::hold, .nodes = {from, to}});
}

void cluster::reset(unsigned left, unsigned right) {
  inject({.kind = fault_kind::reset, .nodes = {left, right}});
}

void cluster::leave_half_open(unsigned left, unsigned right) {
  inject({.kind = fault_kind::half_open, .nodes = {left, right}});
}

bool cluster::mend(const fault& fault) {
  check_mended(fault, size());
  return parts_.mend(fault);
}

void cluster::set_database(database_state to) { parts_.database.set(to); }

void cluster::set_log_store(database_state to) { parts_.log_store.state = to; }

void cluster::set_log_store(unsigned number, database_state to) {
  (*this)[number].inside().store_link = to;
}

log_store_image cluster::save_log_store() const {
  log_store_image image;
  image.content_ = std::make_shared<const memory_store>(parts_.log_store.content);
  return image;
}

void cluster::restore_log_store(const log_store_image& image) {
  parts_.log_store.restore(image.content_ == nullptr ? memory_store() : *image.content_);
}

void cluster::heal() { parts_.heal(); }

void cluster::always(std::string_view name, std::function<bool()> holds) {
  parts_.always.push_back({std::string(name), std::move(holds)});
}

void cluster::sometimes(std::string_view name, std::function<bool()> holds) {
  parts_.named.insert(std::string(name));
  parts_.sometimes.push_back({std::string(name), std::move(holds)});
}

void cluster::reached(std::string_view name) { parts_.reached.insert(std::string(name)); }

void cluster::eventually(std::string_view name, const std::function<bool()>& holds,
                         duration timeout) {
  if (!run_until(holds, timeout)) {
    check('"' + std::string(name) + "\" within " + testkit::detail::text_of(timeout), false);
  }
}

void cluster::check(std::string_view name, bool holds) {
  if (!holds) {
    parts_.clockwork.fail(std::string(name) + " does not hold");
  }
  parts_.throw_failure();
}

}  // namespace casty::simulation
