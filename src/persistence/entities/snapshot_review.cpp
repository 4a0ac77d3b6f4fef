#include "persistence/entities/snapshot_review.hpp"

#include <memory>
#include <utility>

#include "persistence/entities/snapshot_cache.hpp"
#include "persistence/entities/state_copies.hpp"
#include "persistence/journal_calls.hpp"
#include "persistence/messages/message_format.hpp"

namespace casty::detail {

namespace {

// The entity replays the rest itself, while its requests wait.
constexpr unsigned catch_ups_max = 3;

// Decoding can reorder a heap or the hash table of another library, or normalize a value. So a
// replayed state is decoded like a snapshot. If that changes its bytes, their order may also depend
// on earlier restarts, and must not count.
struct decoded_state {
  [[nodiscard]] bool matches(const state_hash& other) const noexcept {
    return has_stable_order ? hash.exact == other.exact : hash.unordered == other.unordered;
  }

  state_hash hash;
  bool has_stable_order = true;
  std::uint64_t begins_at = 0;  // the first record that the replay has read
};

const state_codec& codec_of(const replay_source& source) noexcept {
  return *source.instance.kind->code->codec;
}

// Loading or saving the real snapshot reports the exceptions that these three functions swallow.
std::optional<encoded_state> encoded(const replay_source& source, const spare_replay& replay) {
  try {
    return encode_with_tables(codec_of(source), replay.state());
  } catch (...) {
    return std::nullopt;
  }
}

std::optional<state_hash> hash_of_snapshot(const replay_source& source,
                                           const stored_snapshot& snapshot) {
  try {
    const std::shared_ptr<entity_base> spare =
        source.instance.kind->code->make_spare(source.instance, source.reader);
    decode_with_tables(codec_of(source), spare->state(), snapshot, {}, source.instance.name);
    return hash_of_state(codec_of(source), spare->state());
  } catch (...) {
    return std::nullopt;
  }
}

std::optional<decoded_state> decoded(const replay_source& source, const spare_replay& replay) {
  std::optional<encoded_state> state = encoded(source, replay);
  const auto hash =
      state ? hash_of_snapshot(source, {replay.sequence(), std::move(state->value)}) : std::nullopt;
  if (!hash) {
    return std::nullopt;
  }
  return decoded_state{*hash, hash->exact == hash_of_state(codec_of(source), replay.state()).exact,
                       replay.first()};
}

// Nothing for a damaged snapshot, and for the mark of an erasure.
task<std::optional<stored_snapshot>> load_newest(const replay_source* source) {
  auto pausing = source->pause();
  co_await pausing;
  auto loading =
      reply_of_journal(begin_snapshot_load(source->reader, source->store, source->instance.name));
  try {
    snapshot_result found = co_await loading;
    if (found.newest && !is_erased_event(found.newest->state)) {
      co_return std::move(found.newest);
    }
  } catch (const error& failure) {
    if (failure.code() != errc::corrupt) {
      throw;
    }
  }
  co_return std::nullopt;
}

reviewed_snapshot without_state(const spare_replay& replay) {
  if (replay.failure().empty()) {
    return {};
  }
  return {.finding = snapshot_finding::unreplayable, .reason = replay.failure()};
}

// A busy entity saves further snapshots during a long replay.
task<reviewed_snapshot> with_replacement(const replay_source* source, spare_replay* replay,
                                         snapshot_finding finding) {
  for (unsigned round = 0; round < catch_ups_max; ++round) {
    auto loading = load_newest(source);
    const std::optional<stored_snapshot> newest = co_await loading;
    if (!newest) {
      co_return reviewed_snapshot();
    }
    if (newest->sequence <= replay->sequence()) {
      break;
    }
    auto replaying = replay->continue_to(newest->sequence);
    if (const bool has_state = co_await replaying; !has_state) {
      co_return without_state(*replay);
    }
  }
  const std::optional<stored_type>& cache = source->instance.kind->cache;
  std::optional<encoded_state> state = cache ? encoded(*source, *replay) : std::nullopt;
  if (!cache || !state) {
    co_return reviewed_snapshot();
  }
  co_return reviewed_snapshot{
      finding, stored_snapshot{replay->sequence(), as_cache(std::move(*state), *cache)}};
}

// `first` differs from the snapshot. That proves nothing unless a second replay agrees. That one
// has a restart in its middle, which may change the order of a hash table.
task<reviewed_snapshot> confirm_difference(const replay_source* source, std::uint64_t sequence,
                                           decoded_state first) {
  auto separating = source->separate_replays();
  co_await separating;
  spare_replay again(*source);
  auto beginning = again.continue_to(first.begins_at + ((sequence - first.begins_at) / 2));
  if (const bool has_state = co_await beginning; !has_state || !again.reload()) {
    co_return without_state(again);
  }
  auto replaying = again.continue_to(sequence);
  if (const bool has_state = co_await replaying; !has_state) {
    co_return without_state(again);
  }
  const std::optional<decoded_state> second = decoded(*source, again);
  if (!second || !first.matches(second->hash)) {
    co_return reviewed_snapshot{snapshot_finding::unrepeatable};
  }
  auto replacing = with_replacement(source, &again, snapshot_finding::stale);
  co_return co_await replacing;
}

}  // namespace

task<reviewed_snapshot> review_snapshot(const replay_source* source) {
  const entity_kind& kind = *source->instance.kind;
  auto loading = load_newest(source);
  std::optional<stored_snapshot> stored = co_await loading;
  if (!stored) {
    co_return reviewed_snapshot();
  }
  spare_replay replay(*source);
  auto replaying = replay.continue_to(stored->sequence);
  if (const bool has_state = co_await replaying; !has_state) {
    co_return without_state(replay);
  }
  if (kind.cache) {
    (void)take_tables(stored->state, *kind.cache);
  }
  if (!kind.cache || !is_same_cache(stored->state.type, *kind.cache)) {
    auto replacing = with_replacement(source, &replay, snapshot_finding::discarded);
    co_return co_await replacing;
  }
  stored->state.type = state_in_cache(stored->state.type).value_or(stored->state.type);
  const std::optional<state_hash> loaded = hash_of_snapshot(*source, *stored);
  const std::optional<decoded_state> replayed = decoded(*source, replay);
  if (!loaded || !replayed || replayed->hash.exact == loaded->exact) {
    co_return reviewed_snapshot();
  }
  // Such a difference is not worth a report, but it may also be two fields with swapped values.
  if (replayed->matches(*loaded)) {
    auto replacing = with_replacement(source, &replay, snapshot_finding::reordered);
    co_return co_await replacing;
  }
  auto confirming = confirm_difference(source, stored->sequence, *replayed);
  co_return co_await confirming;
}

}  // namespace casty::detail
