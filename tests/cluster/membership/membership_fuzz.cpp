// For libFuzzer: bytes of membership messages, commands and cluster states are refused as corrupt,
// or read completely. A member that receives arbitrary well-formed messages continues. The same
// holds for the polls of clients, and for the replies to them.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <span>
#include <vector>

#include "casty/core/error.hpp"
#include "cluster/clients/client_messages.hpp"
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

constexpr member_id client_id = 7;

cluster_state state_with_client() {
  cluster_state state({.cluster_id = 7, .founders = {node(1), node(2), node(3)}});
  state.apply(4, {1, 1, {use_shards{"a", {2, "A"}, true}, use_shards{"b", {2, "B"}, true}}});
  state.apply(5, {1, 2, {open_store{"a", 102}}});
  state.apply(6, {1, 3, {assign_shards{"b", {{0, 0, 1}}}}});
  state.apply(client_id, {1, 4, {admit_client{{"a.client:0", 1}}}});
  return state;
}

// Each pair of bytes changes one byte of a valid message, because few inputs are valid as a whole.
std::vector<std::byte> changed(std::vector<std::byte> message, casty::byte_view changes) {
  for (std::size_t at = 0; changes.size() >= 2; changes = changes.subspan(2)) {
    at = (at + std::to_integer<std::size_t>(changes[0])) % message.size();
    message[at] ^= changes[1];
  }
  return message;
}

void take_poll(const cluster_state& state, const cluster_state& of_client, casty::byte_view bytes) {
  if (const auto poll = read_or_refuse([&] { return decode_poll(bytes); })) {
    const client_reply reply =
        decode_client_reply(encode(client_reply{.content = update_for(state, *poll, client_id)}));
    // This client has the whole state already, so no part of it may change anything.
    require(updated(of_client.get(), std::get<client_update>(reply.content)).get() ==
            of_client.get());
  }
}

void take_reply(cluster_state of_client, casty::byte_view bytes) {
  const auto reply = read_or_refuse([&] { return decode_client_reply(bytes); });
  if (const auto* const update = reply ? std::get_if<client_update>(&reply->content) : nullptr) {
    static_cast<void>(
        read_or_refuse([&] { return of_client.advance_to(updated(of_client.get(), *update)); }));
  }
}

void use_clients(casty::byte_view bytes) {
  cluster_state state = state_with_client();
  const client_poll poll{.known_types = {"a"}, .new_types = {"b"}};
  const client_update update = update_for(state, poll, client_id);
  const cluster_state empty(first_state{});
  const cluster_state of_client = updated(empty.get(), update);
  require(update.types.size() == 2 && of_client.get().copies.size() == 1);

  take_poll(state, of_client, bytes);
  take_poll(state, of_client, changed(encode(poll), bytes));
  for (const cluster_state* const each : {&empty, &of_client}) {
    take_reply(*each, bytes);
    take_reply(*each, changed(encode(client_reply{.content = update}), bytes));
  }
  const auto admission = changed(encode(command{1, 5, {admit_client{{"a.client:0", 2}}}}), bytes);
  if (const auto proposed = read_or_refuse([&] { return decode_command(admission); })) {
    state.apply(client_id + 1, *proposed);
    require(cluster_state(state.snapshot()).get() == state.get());
  }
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
  use_clients(bytes);
  return 0;
}
