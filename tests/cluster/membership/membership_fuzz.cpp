// For libFuzzer: bytes of membership messages, commands and cluster states are refused as corrupt,
// or read completely. A member that receives arbitrary well-formed messages continues.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <span>
#include <vector>

#include "casty/core/error.hpp"
#include "cluster/membership/membership.hpp"

namespace {

using namespace casty::cluster;
using casty::duration;

void require(bool is_true) {
  if (!is_true) {
    std::abort();
  }
}

template <class Read>
auto read_or_refuse(const Read& read) -> std::optional<decltype(read())> {
  try {
    return read();
  } catch (const casty::error& refused) {
    require(refused.code() == casty::errc::corrupt);
    return std::nullopt;
  }
}

node_description node(std::uint64_t number) {
  return {.address = std::to_string(number), .incarnation = number, .log_id = number};
}

void read_state(casty::byte_view bytes) {
  const auto read = read_or_refuse([&] { return cluster_state(bytes); });
  if (read) {
    const cluster_state copy(read->snapshot());
    require(copy.snapshot() == read->snapshot());
  }
}

// A leader of one voter, so that it acts on everything that it receives.
membership make_leader() {
  membership leader({.self = node(1)}, duration());
  const cluster_state first({.cluster_id = 7, .founders = {node(1), node(2), node(3)}});
  const std::vector<std::byte> state = first.snapshot();
  leader.step(duration(), log_contacted{7});
  leader.step(duration(), restored{first.get().index, state});
  leader.step(duration(), log_changed{.term = 1,
                                      .leader = 1,
                                      .acts_until = duration::max(),
                                      .last_term = 1,
                                      .last_index = 3,
                                      .voters = {1}});
  return leader;
}

void receive(const membership_message& message) {
  membership member = make_leader();
  membership newcomer({.self = node(4), .seed_nodes = {"1"}}, duration());
  for (int count = 1; count <= 3; ++count) {
    member.step(duration::seconds(count), message);
    newcomer.step(duration::seconds(count), message);
    for (const membership_message& each : member.take_output().messages) {
      static_cast<void>(decode_message(encode(each)));
    }
  }
}

void apply(const command& proposed) {
  cluster_state state({.cluster_id = 7, .founders = {node(1), node(2), node(3)}});
  state.apply(4, proposed);
  require(cluster_state(state.snapshot()).get() == state.get());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const casty::byte_view bytes = std::as_bytes(std::span(data, size));
  if (const auto message = read_or_refuse([&] { return decode_message(bytes); })) {
    receive(*message);
  }
  if (const auto proposed = read_or_refuse([&] { return decode_command(bytes); })) {
    apply(*proposed);
  }
  read_state(bytes);
  return 0;
}
