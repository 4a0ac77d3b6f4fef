#include "sharding/storage/claim_renewal.hpp"

#include <algorithm>

namespace casty::sharding {

namespace {

// It can delay a restart, so it is well below the default timeout of an ask.
constexpr duration first_renewal_timeout = duration::seconds(3);
// A cluster that was seen running may only be replacing its leader, or the host that renews.
constexpr duration next_renewal_timeout = duration::seconds(20);

}  // namespace

// Only a change proves that a cluster runs. The wall clocks can shorten the wait, but not extend
// it.
renewal_watch::verdict renewal_watch::observe(const std::optional<claim_renewal>& found,
                                              const claim_renewal& own, duration now) {
  if (!found || *found == last_) {
    // While the database does not reply, the other cluster cannot renew either.
    remaining_ = remaining_ - std::clamp(now - observed_at_, duration(), claim_renewal_interval);
  } else if (found->cluster_id == last_.cluster_id) {
    has_changed_ = true;
    remaining_ = next_renewal_timeout;
  } else {
    const bool is_restart = found->address == own.address && found->machine == own.machine;
    const duration age =
        duration::nanoseconds(own.wall_time_ns) - duration::nanoseconds(found->wall_time_ns);
    has_changed_ = false;
    remaining_ = is_restart ? duration() : first_renewal_timeout - std::max(age, duration());
  }
  last_ = found.value_or(last_);
  observed_at_ = now;
  if (remaining_ <= duration()) {
    return verdict::ended;
  }
  return has_changed_ ? verdict::running : verdict::unknown;
}

}  // namespace casty::sharding
