// Gives random bytes to a data shard, as batches and as a checkpoint. Its events and its checkpoint
// must give the same state again.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "ddata/shard/shard_state.hpp"

namespace {

namespace ddata = casty::ddata;

void apply_batches(ddata::shard_state& state, std::string_view input, std::string& changes) {
  std::string replies;
  std::uint64_t time = 0;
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
      (void)state.apply({session, next, next, 0, operations}, 1, replies, changes);
    } catch (const casty::error&) {  // NOLINT(bugprone-empty-catch): it has had no effect
    }
    replies = state.claims().notices_for(session, 0);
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
  } catch (const casty::error&) {  // NOLINT(bugprone-empty-catch)
  }
  return 0;
}
