// Gives random bytes to a data shard, as batches and as a checkpoint. Its events and its checkpoint
// must give the same state again.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>
#include <utility>

#include "ddata/shard/entity_deliveries.hpp"
#include "ddata/shard/shard_state.hpp"

namespace {

namespace ddata = casty::ddata;

// The reply to `follow` must be readable, and have ascending revisions.
void follow(const ddata::feed& feed, const ddata::session_id& session, std::uint64_t seen) {
  const std::string entries = feed.entries_for(session, seen);
  for (ddata::record_reader reader(entries); !reader.is_at_end();) {
    const ddata::record next = reader.next();
    if (next.code == code_of(ddata::feed_code::value) &&
        std::exchange(seen, next.number) >= next.number) {
      std::abort();
    }
  }
}

// So the fuzzer need not find the selection and the first subscribers by itself.
std::string with_subscribers(ddata::data_kind kind) {
  const std::string id(1, static_cast<char>(kind));
  return ddata::selection_fields{id}.bytes() +
         ddata::encoded({code_of(ddata::op_code::subscribe), ddata::code_of(kind)}) +
         ddata::encoded({code_of(ddata::op_code::add_entity)});
}

void apply_batches(ddata::shard_state& state, std::string_view input, std::string& changes) {
  std::string replies;
  std::uint64_t time = 0;
  ddata::entity_deliveries deliveries(state.subscriptions());
  while (input.size() >= 2) {
    const ddata::session_id session{1, static_cast<unsigned char>(input[0]) % 3U};
    const std::string_view operations = input.substr(2, static_cast<unsigned char>(input[1]));
    const auto known = state.sessions().find(session);
    const std::uint64_t next = known == state.sessions().end() ? 0 : known->second.next_batch;
    state.set_time({ddata::time_in(time += 1U + (static_cast<unsigned char>(input[0]) / 4U))}, 1,
                   changes);
    try {
      if (input[0] == 'e') {
        state.end_session(session, 1, changes);
      }
      std::string batch = input[0] == 't'   ? with_subscribers(ddata::data_kind::topic)
                          : input[0] == 'w' ? with_subscribers(ddata::data_kind::map)
                                            : "";
      batch += operations;
      if (input[0] == 'p') {  // the bytes are a label
        batch = ddata::selection_fields{"\2", operations}.bytes() +
                ddata::put_fields{.keeps_unknown_fields = true}.bytes();
      } else if (input[0] == 'r') {
        state.trim_feed(time % 8, changes);
      }
      (void)state.apply({session, next, next, 0, batch}, 1, replies, changes);
    } catch (const casty::error&) {  // NOLINT(bugprone-empty-catch): it has had no effect
    }
    replies = state.claims().notices_for(session, 0);
    follow(state.subscriptions(), session, time % 4);
    deliveries.confirm(state.subscriptions().revision());
    while (const auto call = deliveries.begin(ddata::time_in(time << 26U))) {
      deliveries.end(call->to, time % 3 != 0, ddata::time_in(time << 26U));
    }
    for (const std::string& topic : deliveries.delivered()) {
      state.set_delivered(topic, changes);
    }
    input.remove_prefix(2 + operations.size());
  }
}

}  // namespace

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(bytes), size);
  ddata::shard_state state;
  std::string changes;
  apply_batches(state, input, changes);
  ddata::shard_state replayed;
  replayed.replay(changes, 1);
  ddata::shard_state restored;
  restored.restore(state.save());
  if (replayed.save() != state.save() || restored.save() != state.save()) {
    std::abort();
  }
  try {
    ddata::shard_state damaged;
    damaged.restore(input);
    (void)damaged.describe();
    follow(damaged.subscriptions(), {}, 0);
  } catch (const casty::error&) {  // NOLINT(bugprone-empty-catch)
  }
  return 0;
}
