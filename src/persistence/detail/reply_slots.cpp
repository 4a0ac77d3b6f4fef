#include "persistence/detail/reply_slots.hpp"

#include <algorithm>
#include <optional>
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

const storage_host& storage_of_log(const entity_log& log) {
  return storage_of(*fencing_token_of(log.actor()));
}

std::vector<std::byte> join_large_records(const std::vector<stored_value>& records) {
  wire::byte_buffer joined;
  for (const stored_value& record : records) {
    if (reply_slots::has_large_reply(record)) {
      joined.append_varint(record.bytes.size());
      joined.append(record.bytes.data(), record.bytes.size());
    }
  }
  return {joined.view().begin(), joined.view().end()};
}

}  // namespace

task<result<snapshot_result>> reply_slots::read(std::uint32_t slot, const entity_log& log) {
  auto loading = log.load_note(prefix_of_slot(slot)).outcome();
  result<snapshot_result> reply = co_await loading;
  if (reply && !reply->status.failed()) {
    const std::optional<stored_snapshot>& note = reply->newest;
    known_[slot] = {.number = note ? note->sequence : 0,
                    .is_filled = note && !note->state.bytes.empty()};
  }
  co_return std::move(reply);
}

void reply_slots::save(std::uint32_t slot, std::vector<std::byte> bytes, const entity_log& log,
                       reply_to<journal_status> done) {
  static const stored_type type(
      wire::type_label{.name = encrypted_replies_name, .version = 1, .description = "encrypted"});
  slot_state& state = known_.at(slot);
  state.is_filled = !bytes.empty();
  log.save_note(prefix_of_slot(slot),
                {.sequence = ++state.number, .state = {.type = type, .bytes = std::move(bytes)}},
                std::move(done));
}

task<void> reply_slots::fill(std::vector<stored_value>& records, request_records& requests,
                             const entity_log& log) {
  reply_location location;
  for (const request_records::locations used = requests.used_locations();
       used.contains(location.slot);) {
    ++location.slot;
  }
  const open_write counted = log.count_write();
  if (!known_.contains(location.slot)) {
    auto reading = read(location.slot, log);
    (void)co_await reading;
  }
  if (!known_.contains(location.slot) || log.is_frozen()) {
    co_return;
  }
  std::vector<std::byte> bytes = join_large_records(records);
  try {
    location.key = storage_of_log(log).encrypt(bytes);
  } catch (const error&) {
    co_return;
  }
  const auto begin = [&](reply_to<journal_status> done) {
    save(location.slot, std::move(bytes), log, std::move(done));
  };
  auto saving = request_timed<journal_status>(log.actor(), log.named_journal(),
                                              journal_operation::snapshot, begin)
                    .outcome();
  result<journal_status> reply = co_await saving;
  end_timed(log.actor(), reply);
  if (!reply || reply->failed()) {
    co_return;
  }
  for (stored_value& record : records) {
    if (has_large_reply(record)) {
      record = requests.move_reply(record, location);
    }
  }
}

task<void> reply_slots::load(request_records& requests, const entity_log& log) {
  const request_records::locations used = requests.used_locations();
  for (const auto& [slot, keys] : used) {
    auto reading = read(slot, log);
    result<snapshot_result> reply = co_await reading;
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
        break;
      }
    }
  }
}

void reply_slots::clear_unused(const request_records& requests, const entity_log& log) {
  const auto is_filled = [](const auto& each) { return each.second.is_filled; };
  if (log.is_frozen() || std::ranges::none_of(known_, is_filled)) {
    return;
  }
  const trace_switch untraced;
  const request_records::locations used = requests.used_locations();
  for (const auto& [slot, state] : known_) {
    if (state.is_filled && !used.contains(slot)) {
      save(slot, {}, log, ignored);
    }
  }
}

}  // namespace casty::detail
