#include "support/limit_scenarios.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "support/backlog_scenarios.hpp"

namespace support::backlogs {

using namespace std::chrono_literals;
using simulation::cluster;

struct Bulky {
  std::string text;
};

namespace {

using end_counts = std::map<errc, int>;  // `errc{}` counts the replies

auto counting_in(end_counts& ends) {
  return [&ends](const casty::result<bool>& reply) { ++ends[reply ? errc{} : reply.error()]; };
}

}  // namespace

simulation::report run_client_limits(std::uint64_t seed) {
  end_counts plain;
  end_counts once;
  service s;
  s.caller = std::nullopt;
  s.requests_max = 3;
  return s.run(seed, [&](cluster& c) {
    plain.clear();
    once.clear();
    for (int each = 0; each < 5; ++each) {
      s.system().ask<Call>(s.desk("0"), Job{.work_ms = 500}).then(counting_in(plain));
    }
    c.run_for(3s);
    c.check("a client refuses the asks beyond requests_max",
            plain == end_counts{{errc{}, 3}, {errc::mailbox_full, 2}});

    for (int each = 0; each < 66'000; ++each) {
      s.system().ask<Call>(s.desk("0").exactly_once(), Job{}).then(counting_in(once));
    }
    c.check("a thread cannot outrun its client without a limit", once[errc::mailbox_full] > 0);
  });
}

simulation::report run_full_sender_queue(std::uint64_t seed) {
  service s;
  return s.run(seed, [&](cluster& c) {
    s.desk("0").tell(Told{s.numbered({.work_ms = 60'000})});
    const tally& all = s.offer({12'000, 1s, {}, 1, 30s, true});
    c.run_for(2s);
    const auto refused = std::ranges::count(all.requests, errc::mailbox_full, &request::failure);
    c.check("a sender keeps 1,024 requests open, and queues 10,000",
            std::ssize(all.requests) - refused == 11'024);
  });
}

simulation::report run_standing_sender_queue(std::uint64_t seed) {
  end_counts ends;
  service s;
  const auto hosted = use_hosted_form(s);
  return s.run(seed, [&](cluster& c) {
    ends.clear();
    c.offer_load(1500, 15s, [&] {
      s.system().ask<Call>(s.desk("0"), Job{.work_ms = 1}).then(counting_in(ends));
    });
    c.run_for(15s);
    c.check("a sender refuses asks while its queue stands", ends[errc::overloaded] > 1000);
  });
}

simulation::report run_late_sender_queue(std::uint64_t seed) {
  service s;
  s.options.skips_late = true;
  s.caller = std::nullopt;
  return s.run(seed, [&](cluster& c) {
    const duration began = c.now();
    c[s.members].set_bandwidth(40'000);
    const tally& all = s.offer({2500, 16s, {}, 1, 5s, true});
    c.run_for(16s);
    const double link_capacity = all.replies_per_second(began + 1s, began + 4s);
    expect_share(c, "a queue at the sender keeps the goodput",
                 all.replies_per_second(began + 12s, c.now()) / link_capacity, 0.7);
  });
}

simulation::report run_waiting_bytes(std::uint64_t seed) {
  int handled = 0;
  service s;
  return s.run(seed, [&](cluster& c) {
    handled = 0;
    const auto entity = [&](const std::string& /*id*/) {
      return casty::behaviors::receive<Bulky>([&](const Bulky& /*m*/) { ++handled; });
    };
    const auto type =
        c[0].system().spawn(casty::behaviors::sharded(entity, {.num_shards = 1}), "larges");
    for (int each = 0; each < 300; ++each) {
      type["a"].tell(Bulky{std::string(std::size_t{1} << 20U, 'x')});
    }
    c.run_for(20s);
    c.check("at most 256 MiB wait for a shard", handled == 255);
    c.check("the log names the limit", s.log.count("256 MiB of messages wait") == 1);
  });
}

}  // namespace support::backlogs
