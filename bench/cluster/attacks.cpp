// Measures how much an attack on a node delays a well-behaved peer: its median ask, relative to the
// median without the attack, and the first lookup of a new peer.
#include "support/attacks.hpp"

#include <cstdint>
#include <vector>

#include <sys/resource.h>

#include "support/single_run.hpp"

namespace {

std::int64_t median_ask(attacks::attacked_node& node) {
  const std::int64_t span_ns = bench::is_tiny() ? 10'000'000 : 1'000'000'000;
  std::vector<std::int64_t> times;
  const bench::meter span;
  while (times.empty() || span.read().nanoseconds < span_ns) {
    const bench::meter ask;
    bench::require(node.replies(), "an ask fails");
    times.push_back(ask.read().nanoseconds);
  }
  return bench::median_of(times);
}

void attack(benchmark::State& state, attacks::attack (*make_attack)()) {
  rlimit limit = {};
  bench::require(::getrlimit(RLIMIT_NOFILE, &limit) == 0, "the limit of open files is unknown");
  limit.rlim_cur = attacks::open_files_max;
  bench::require(::setrlimit(RLIMIT_NOFILE, &limit) == 0, "the limit of open files is fixed");
  attacks::attacked_node node(make_attack());
  const std::int64_t usual = median_ask(node);

  // A real attacker runs on another machine, so this one gets only the time that others leave.
  node.begin_attack(bench::is_tiny() ? 0 : 19);
  while (!node.is_under_attack()) {
    bench::require(node.replies(), "an ask fails");
  }
  const std::int64_t attacked = median_ask(node);
  const bench::meter connecting;
  const auto new_peer = node.connect_new_peer();
  state.counters["connect"] = static_cast<double>(connecting.read().nanoseconds) * 1e-6;
  state.counters["slowdown"] = static_cast<double>(attacked) / static_cast<double>(usual);
  bench::report(state, attacked);
}

#define CASTY_ATTACK(name) BENCHMARK_CAPTURE(attack, name, attacks::name)->Apply(bench::single_run)
CASTY_ATTACK(silent_callers);
CASTY_ATTACK(other_protocol);
CASTY_ATTACK(tls_handshakes);
CASTY_ATTACK(full_stderr);
CASTY_ATTACK(lookups);
CASTY_ATTACK(schemas);
CASTY_ATTACK(forged_replies);
CASTY_ATTACK(large_replies);
CASTY_ATTACK(own_refs);
CASTY_ATTACK(refs_to_addresses);
CASTY_ATTACK(refs_to_silent_names);
CASTY_ATTACK(colliding_keys);
CASTY_ATTACK(changing_peers);
CASTY_ATTACK(incomplete_frames);
CASTY_ATTACK(frozen_subscriber);

}  // namespace
