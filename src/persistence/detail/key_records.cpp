#include "persistence/detail/key_records.hpp"

#include <string>
#include <string_view>

#include "core/check.hpp"
#include "runtime/messaging/failure_reasons.hpp"
#include "wire/fixed_name.hpp"

namespace casty::detail {

// Journals contain these structs, so new fields come last.
struct stored_key {
  static constexpr fixed_name stored_name{"casty.key"};

  std::uint64_t high = 0;
  std::uint64_t low = 0;
  wall_ms time = 0;
  std::string message = {};  // its name; empty after an erasure
  std::uint64_t schema = 0;
  std::uint64_t fields = 0;
  std::optional<stored_message> reply = {};
};
struct keys_record {
  static constexpr fixed_name stored_name{"casty.keys"};

  std::vector<stored_key> keys = {};
};

namespace {

constexpr std::size_t key_overhead_bytes = 128;
constexpr std::size_t keys_record_bytes = std::size_t{1} << 20U;

// The key of a read follows a marker with the same hash and this `schema`; real ones are odd or 0.
// Release 0.5 reads the marker as a key, and then replaces it with the real entry.
constexpr std::uint64_t read_marker_schema = 2;

void append_stored_key(keys_record& record, const auto& key, const auto& known) {
  if (known.budget == key_budget::reads) {
    record.keys.push_back({key.first, key.second, known.time, {}, read_marker_schema});
  }
  stored_key stored{key.first, key.second, known.time, {}, known.schema, known.fields};
  if (known.message) {
    stored.message = known.message->label().name;
  }
  if (known.reply) {
    stored.reply = stored_message_of(known.reply->type.label(), known.reply->bytes);
  }
  record.keys.push_back(std::move(stored));
}

void refuse_key(const request_scope& request, const void* message, errc failure,
                std::string_view reason) {
  if (const ask_state* const ask = request.operations().ask_of(message)) {
    fail_with_reason(ask, failure, reason);
  }
}

stored_type type_named(std::string_view name) { return stored_type(wire::type_label{name, 1, ""}); }

}  // namespace

bool is_about_requests(const stored_value& event) {
  return request_records::is_record(event) || key_records::is_record(event);
}

std::size_t key_records::entry::bytes() const noexcept {
  return key_overhead_bytes + (reply ? reply->bytes.size() : 0);
}

void key_records::charge(const entry& added) noexcept {
  ++usage_of(added.budget).keys;
  usage_of(added.budget).bytes += added.bytes();
}

void key_records::refund(const entry& removed) noexcept {
  --usage_of(removed.budget).keys;
  usage_of(removed.budget).bytes -= removed.bytes();
}

// Fields are compared only between equal schemas, so that a message can gain a field.
bool key_records::settle(const request_scope& request, const void* message, key_budget budget,
                         const message_limits& limits) {
  const request_key& key = request.key();
  const auto found = entries_.find({key.high, key.low});
  if (found == entries_.end()) {
    const usage& used = usage_of(budget);
    if (used.keys < limits.keys_max && used.bytes < bytes_max) {
      return false;
    }
    refuse_key(request, message, errc::full,
               "the entity has " + std::to_string(used.keys) +
                   (budget == key_budget::reads ? " keys of reads with " : " keys with ") +
                   std::to_string(used.bytes) +
                   " bytes; the limits are keys_max and 64 MiB; see keep_keys_for");
    return true;
  }
  const entry& known = found->second;
  if (known.message && !request.operations().is_titled(known.message->label().name)) {
    refuse_key(request, message, errc::key_reused,
               "the key was used for " + std::string(known.message->label().name));
  } else if (known.schema == key.schema && known.fields != key.fields) {
    refuse_key(request, message, errc::key_reused, "the key was used with other fields");
  } else {
    request.reply_again(message, known.reply);
  }
  return true;
}

stored_value key_records::add(const request_scope& request, request_records::reply given,
                              key_budget budget, wall_ms now) {
  const key_hash key(request.key().high, request.key().low);
  entry added{now,
              type_named(request.operations().name),
              request.key().schema,
              request.key().fields,
              std::move(given),
              budget};
  keys_record content;
  append_stored_key(content, key, added);
  stored_value record = stored_value::of(content);
  insert(key, std::move(added));
  return record;
}

// A replay meets a key again behind each snapshot, and if it was used again after its time.
void key_records::insert(const key_hash& key, entry added) {
  const auto [place, is_new] = entries_.try_emplace(key);
  if (is_new || place->second.time != added.time) {
    order_.emplace_back(added.time, key);
  }
  if (!is_new) {
    refund(place->second);
  }
  charge(added);
  place->second = std::move(added);
}

bool key_records::is_record(const stored_value& stored) {
  return stored.type.label().name == wire::name_of<keys_record>;
}

void key_records::restore(const stored_value& record) {
  const auto read = wire::decode_stored<keys_record>(record.type.label(), record.bytes);
  key_budget next_budget = key_budget::writes;
  for (const stored_key& each : read.keys) {
    if (each.schema == read_marker_schema) {
      next_budget = key_budget::reads;
      continue;
    }
    entry found{each.time, std::nullopt, each.schema, each.fields, {}};
    found.budget = std::exchange(next_budget, key_budget::writes);
    if (!each.message.empty()) {
      found.message = type_named(each.message);
    }
    if (each.reply) {
      const byte_view bytes = each.reply->view();
      found.reply = stored_value{stored_type(each.reply->label()), {bytes.begin(), bytes.end()}};
    }
    insert({each.high, each.low}, std::move(found));
  }
}

std::vector<stored_value> key_records::stored() const {
  std::vector<stored_value> records;
  keys_record part;
  std::size_t part_bytes = 0;
  for (const auto& [time, key] : order_) {
    const auto found = entries_.find(key);
    if (found == entries_.end() || found->second.time != time) {
      continue;
    }
    const entry& known = found->second;
    const std::size_t bytes =
        known.bytes() + (known.reply ? 2 * known.reply->type.label().description.size() : 0);
    if (part_bytes != 0 && part_bytes + bytes > keys_record_bytes) {
      records.push_back(stored_value::of(std::exchange(part, {})));
      part_bytes = 0;
    }
    append_stored_key(part, key, known);
    part_bytes += bytes;
  }
  if (!part.keys.empty()) {
    records.push_back(stored_value::of(part));
  }
  return records;
}

void key_records::drop_before(wall_ms time) {
  for (; !order_.empty() && order_.front().first < time; order_.pop_front()) {
    const auto found = entries_.find(order_.front().second);
    if (found != entries_.end() && found->second.time == order_.front().first) {
      refund(found->second);
      entries_.erase(found);
    }
  }
  CASTY_CHECK(entries_.size() <= order_.size() && entries_.size() == writes_.keys + reads_.keys &&
                  entries_.empty() == (writes_.bytes + reads_.bytes == 0),
              "each key has a place in the order, and counts toward one budget");
}

void key_records::erase() noexcept {
  for (auto& [key, each] : entries_) {
    refund(each);
    each = {each.time, std::nullopt, 0, 0, {}, each.budget};
    charge(each);
  }
}

}  // namespace casty::detail
