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
  last_event_ = 0;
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
    last_event_ = state.last_event;
  } else {
    co_await discard();
  }
}

task<void> projection_offset::save(handled_events handled) {
  auto saving = write(handled, 1);
  co_await saving;
  stored_ = handled.position;
  marker_ = handled.marker;
  last_event_ = handled.last_event;
}

task<void> projection_offset::discard() {
  auto deleting = write({}, 0);
  co_await deleting;
  stored_.reset();
  marker_ = 0;
  last_event_ = 0;
}

task<void> projection_offset::write(const handled_events& handled, std::uint32_t keep) const {
  const offset_state state{origin_.import_id, origin_.loss_epoch, handled.marker,
                           handled.last_event};
  return write_snapshot(self_, store_, entity_, {handled.position, stored_value::of(state)}, keep);
}

}  // namespace casty::sharding
