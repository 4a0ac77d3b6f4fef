#include "sharding/storage/projection_offset.hpp"

#include <algorithm>
#include <array>

#include "persistence/storage_host.hpp"
#include "sharding/storage/journal_calls.hpp"
#include "sharding/storage/storage_layout.hpp"

namespace casty::sharding {

namespace {

constexpr std::array marks_of_losses{detail::loss_mark, detail::gaps_mark};

}  // namespace

task<void> projection_offset::load(std::uint64_t import_id) {
  origin_ = {import_id};
  stored_.reset();
  marker_ = 0;
  for (const std::string_view name : marks_of_losses) {
    auto checking = reply_of_journal(begin_snapshot_load(self_, store_, name));
    const snapshot_result mark = co_await checking;
    origin_.loss_epoch = std::max(origin_.loss_epoch, mark.newest ? mark.newest->sequence : 0);
  }
  auto loading = reply_of_journal(begin_snapshot_load(self_, store_, entity_));
  const snapshot_result found = co_await loading;
  if (!found.newest) {
    co_return;
  }
  const auto state = decode_own<offset_state>(found.newest->state);
  if (position_origin{state.import_id, state.loss_epoch} == origin_) {
    stored_ = found.newest->sequence;
    marker_ = state.marker;
  } else {
    auto deleting = write(0, 0, 0);
    co_await deleting;
  }
}

task<void> projection_offset::save(std::uint64_t position, std::uint64_t marker) {
  auto saving = write(position, marker, 1);
  co_await saving;
  stored_ = position;
  marker_ = marker;
}

task<void> projection_offset::write(std::uint64_t position, std::uint64_t marker,
                                    std::uint32_t keep) const {
  const offset_state state{origin_.import_id, origin_.loss_epoch, marker};
  return write_snapshot(self_, store_, entity_, {position, stored_value::of(state)}, keep);
}

}  // namespace casty::sharding
