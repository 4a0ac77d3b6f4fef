#include "persistence/detail/reply_slots.hpp"

#include <string>
#include <utility>

#include "casty/core/detail/fencing_token.hpp"
#include "persistence/derived_snapshots.hpp"
#include "persistence/storage_host.hpp"

namespace casty::detail {

namespace {

std::string prefix_of_slot(std::uint32_t slot) {
  return "casty.replies_" + std::to_string(slot) + '/';
}

stored_value slot_content(std::vector<std::byte> encrypted) {
  static const stored_type type(
      wire::type_label{.name = encrypted_replies_name, .version = 1, .description = "encrypted"});
  return {.type = type, .bytes = std::move(encrypted)};
}

const storage_host& storage_of_log(const entity_log& log) {
  return storage_of(*fencing_token_of(log.actor()));
}

}  // namespace

task<void> reply_slots::fill(std::vector<stored_value>& records, request_records& requests,
                             const entity_log& log) {
  if (log.is_frozen()) {
    co_return;
  }
  wire::byte_buffer joined;
  for (const stored_value& record : records) {
    if (has_large_reply(record)) {
      joined.append_varint(record.bytes.size());
      joined.append(record.bytes.data(), record.bytes.size());
    }
  }
  std::vector<std::byte> bytes(joined.view().begin(), joined.view().end());
  reply_location place{.slot = 0, .key = storage_of_log(log).encrypt(bytes)};
  for (const request_records::places used = requests.used_places(); used.contains(place.slot);) {
    ++place.slot;
  }
  filled_.insert(place.slot);
  const open_write counted = log.count_write();
  const auto save = [&](reply_to<journal_status> done) {
    log.save_note(prefix_of_slot(place.slot),
                  {.sequence = log.sequence() + 1, .state = slot_content(std::move(bytes))},
                  std::move(done));
  };
  auto saving = request_timed<journal_status>(log.actor(), log.named_journal(),
                                              journal_operation::snapshot, save)
                    .outcome();
  result<journal_status> reply = co_await saving;
  end_timed(log.actor(), reply);
  if (!reply || reply->failed()) {
    co_return;
  }
  for (stored_value& record : records) {
    if (has_large_reply(record)) {
      record = requests.move_reply(record, place);
    }
  }
}

task<void> reply_slots::load(request_records& requests, const entity_log& log) {
  const request_records::places used = requests.used_places();
  for (const auto& [slot, keys] : used) {
    filled_.insert(slot);
    auto loading = log.load_note(prefix_of_slot(slot)).outcome();
    result<snapshot_result> reply = co_await loading;
    if (reply && reply->status.failure == errc::corrupt) {
      continue;
    }
    const snapshot_result found = log.checked(std::move(reply), "loading replies");
    if (!found.newest) {
      continue;
    }
    for (const one_time_key& key : keys) {
      std::vector<std::byte> bytes = found.newest->state.bytes;
      if (storage_of_log(log).decrypt(bytes, key)) {
        for (wire::byte_reader joined(bytes); joined.left() != 0;) {
          requests.restore_reply(joined.take(joined.read_count()));
        }
      }
    }
  }
}

void reply_slots::clear_unused(const request_records& requests, const entity_log& log) {
  if (log.is_frozen()) {
    return;
  }
  const trace_switch untraced;
  const request_records::places used = requests.used_places();
  for (auto slot = filled_.begin(); slot != filled_.end();) {
    if (used.contains(*slot)) {
      ++slot;
    } else {
      log.save_note(prefix_of_slot(*slot), {.sequence = log.sequence(), .state = slot_content({})});
      slot = filled_.erase(slot);
    }
  }
}

}  // namespace casty::detail
