#include "cluster/membership/member_watch.hpp"

#include <set>
#include <vector>

#include <doctest/doctest.h>

namespace {

using namespace casty::cluster;
using casty::duration;
using ids = std::vector<member_id>;
using reports = std::set<member_id>;

duration ms(std::int64_t count) { return duration::milliseconds(count); }

// Member 1 of five watches the others, which send heartbeats unless they are silent.
struct watching {
  member_watch watch{1, cluster_timing()};
  duration now = duration::seconds(100);
  reports silent = {};
  bool is_lapsing = false;

  watching() { watch.set_members(now, {1, 2, 3, 4, 5}); }

  void run(duration time) {
    for (const duration end = now + time; now < end;) {
      now = now + ms(10);
      for (member_id id = 2; id <= 5; ++id) {
        if (!silent.contains(id) && now.count() / 10'000'000 % 50 == 0) {
          watch.heartbeat_received(now, id);
        }
      }
      static_cast<void>(watch.update(now, is_lapsing));
    }
  }
};

TEST_CASE("cluster/member_watch: the next five members watch, or all others in small clusters") {
  const ids eight{1, 2, 3, 4, 5, 6, 7, 8};

  CHECK(watchers_of(6, eight) == ids{7, 8, 1, 2, 3});
  CHECK(watched_by(2, eight) == ids{1, 8, 7, 6, 5});
  CHECK(watchers_of(2, {1, 2, 3}) == ids{3, 1});
  CHECK(watched_by(1, {1}).empty());
  CHECK(watched_by(9, eight).empty());
}

TEST_CASE("cluster/member_watch: reports a silent member after 3.9 s") {
  watching watcher;
  watcher.run(duration::seconds(60));
  watcher.silent = {3};

  watcher.run(ms(3900));
  CHECK(watcher.watch.reports().empty());
  watcher.run(ms(100));
  CHECK(watcher.watch.reports() == reports{3});
}

TEST_CASE("cluster/member_watch: withdraws a report after 3 s of regular heartbeats") {
  watching watcher;
  watcher.silent = {3};
  watcher.run(duration::seconds(10));
  watcher.silent = {};

  watcher.run(ms(2900));
  CHECK(watcher.watch.reports() == reports{3});
  watcher.run(ms(700));
  CHECK(watcher.watch.reports().empty());
}

TEST_CASE("cluster/member_watch: two refused connections are as good as silence") {
  watching watcher;
  watcher.run(duration::seconds(1));
  watcher.silent = {3, 4};
  watcher.watch.connection_refused(watcher.now, 3);
  watcher.watch.connection_refused(watcher.now, 4);
  watcher.run(ms(250));
  watcher.watch.connection_refused(watcher.now, 3);
  watcher.run(ms(250));
  watcher.watch.connection_refused(watcher.now, 4);  // too late

  watcher.run(ms(10));
  CHECK(watcher.watch.reports() == reports{3});

  watcher.silent = {};
  watcher.run(ms(3600));
  CHECK(watcher.watch.reports().empty());
}

TEST_CASE("cluster/member_watch: asks others for a member that has missed three heartbeats") {
  watching watcher;
  watcher.silent = {3};
  watcher.run(ms(1400));
  CHECK(watcher.watch.take_probes(watcher.now).empty());

  watcher.run(ms(200));
  const std::vector<member_watch::probe> probes = watcher.watch.take_probes(watcher.now);
  CHECK(probes.size() == 3);
  for (const member_watch::probe& each : probes) {
    CHECK(each.silent == 3);
    CHECK(each.helper != 3);
    CHECK(each.helper != 1);
  }
  CHECK(watcher.watch.take_probes(watcher.now).empty());
}

TEST_CASE("cluster/member_watch: does not report a member that others still reach") {
  watching watcher;
  watcher.silent = {3};
  for (int second = 0; second < 10; ++second) {
    watcher.run(duration::seconds(1));
    watcher.watch.reached_by_helper(watcher.now, 3);
  }
  CHECK(watcher.watch.reports().empty());

  watcher.run(ms(2100));
  CHECK(watcher.watch.reports() == reports{3});
}

TEST_CASE("cluster/member_watch: doubts itself if many fall silent while its own lease ends") {
  watching cut_off;
  cut_off.silent = {2, 3, 4};
  cut_off.is_lapsing = true;
  cut_off.run(duration::seconds(5));
  CHECK(cut_off.watch.reports().empty());
  CHECK(cut_off.watch.is_doubting(cut_off.now));

  watching healthy;
  healthy.silent = {2, 3, 4};
  healthy.run(duration::seconds(5));
  CHECK(healthy.watch.reports() == reports{2, 3, 4});
}

TEST_CASE("cluster/member_watch: reports nothing for 5 s after a pause of its own") {
  watching watcher;
  watcher.silent = {2, 3, 4, 5};
  watcher.run(ms(3500));
  watcher.watch.doubt(watcher.now);

  watcher.run(ms(4900));
  CHECK(watcher.watch.reports().empty());
  watcher.run(ms(200));
  CHECK(watcher.watch.reports() == reports{2, 3, 4, 5});
}

TEST_CASE("cluster/member_watch: forgets members that are removed") {
  watching watcher;
  watcher.silent = {3};
  watcher.run(duration::seconds(5));

  watcher.watch.set_members(watcher.now, {1, 2, 4, 5});

  CHECK(watcher.watch.reports().empty());
  CHECK(watcher.watch.take_probes(watcher.now).empty());
}

}  // namespace
