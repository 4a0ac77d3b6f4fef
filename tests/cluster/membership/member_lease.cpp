#include "cluster/membership/member_lease.hpp"

#include <doctest/doctest.h>

namespace {

using namespace casty::cluster;
using casty::duration;
using change = member_lease::change;

duration ms(std::int64_t count) { return duration::milliseconds(count); }

TEST_CASE("cluster/member_lease: counts from the moment when the renewal was sent") {
  member_lease lease{cluster_timing()};
  lease.renewal_sent(ms(1000));
  lease.renewal_confirmed(ms(1000));

  CHECK(lease.acts_until() == ms(3800));
  CHECK(lease.next_renewal() == ms(1750));
}

TEST_CASE("cluster/member_lease: late confirmations do not shorten it") {
  member_lease lease{cluster_timing()};
  lease.renewal_confirmed(ms(2000));
  lease.renewal_confirmed(ms(1000));

  CHECK(lease.acts_until() == ms(4800));
}

TEST_CASE("cluster/member_lease: tells once that it has lapsed, and once that it is valid again") {
  member_lease lease{cluster_timing()};
  CHECK_FALSE(lease.update(ms(100)));
  lease.renewal_confirmed(ms(100));
  CHECK(lease.update(ms(100)) == change::renewed);
  CHECK_FALSE(lease.update(ms(2899)));
  CHECK(lease.update(ms(2900)) == change::lapsed);
  CHECK_FALSE(lease.update(ms(3000)));
  lease.renewal_confirmed(ms(3000));
  CHECK(lease.update(ms(3100)) == change::renewed);
}

TEST_CASE("cluster/member_lease: a confirmation does not revive a lease that was given up") {
  member_lease lease{cluster_timing()};
  lease.renewal_confirmed(ms(100));
  lease.give_up();
  lease.renewal_confirmed(ms(200));

  CHECK(lease.acts_until() == duration());
}

TEST_CASE("cluster/member_lease: does not lapse when it is given up") {
  member_lease lease{cluster_timing()};
  lease.renewal_confirmed(ms(100));
  CHECK(lease.update(ms(100)) == change::renewed);
  lease.give_up();

  CHECK_FALSE(lease.update(ms(200)));
}

}  // namespace
