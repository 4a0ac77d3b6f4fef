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

stored_key as_stored(const auto& key, const auto& known) {
  stored_key stored{key.first, key.second, known.time, {}, known.schema, known.fields};
  if (known.message) {
    stored.message = known.message->label().name;
  }
  if (known.reply) {
    stored.reply = stored_message_of(known.reply->type.label(), known.reply->bytes);
  }
  return stored;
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

// Fields are compared only between equal schemas, so that a message can gain a field.
bool key_records::settle(const request_scope& request, const void* message,
                         const message_limits& limits) {
  const request_key& key = request.key();
  const auto found = entries_.find({key.high, key.low});
  if (found == entries_.end()) {
    if (size() < limits.keys_max && bytes_ < bytes_max) {
      return false;
    }
    refuse_key(request, message, errc::full,
               "the entity has " + std::to_string(size()) + " keys with " + std::to_string(bytes_) +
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
                              wall_ms now) {
  const key_hash key(request.key().high, request.key().low);
  entry added{now, type_named(request.operations().name), request.key().schema,
              request.key().fields, std::move(given)};
  stored_value record = stored_value::of(keys_record{{as_stored(key, added)}});
  insert(key, std::move(added));
  return record;
}

// A replay meets a key again behind each snapshot, and if it was used again after its time.
void key_records::insert(const key_hash& key, entry added) {
  const auto [place, is_new] = entries_.try_emplace(key);
  if (is_new || place->second.time != added.time) {
    order_.emplace_back(added.time, key);
  }
  bytes_ = bytes_ + added.bytes() - (is_new ? 0 : place->second.bytes());
  place->second = std::move(added);
}

bool key_records::is_record(const stored_value& stored) {
  return stored.type.label().name == wire::name_of<keys_record>;
}

void key_records::restore(const stored_value& record) {
  const auto read = wire::decode_stored<keys_record>(record.type.label(), record.bytes);
  for (const stored_key& each : read.keys) {
    entry found{each.time, std::nullopt, each.schema, each.fields, {}};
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
    part.keys.push_back(as_stored(key, known));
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
      bytes_ -= found->second.bytes();
      entries_.erase(found);
    }
  }
  CASTY_CHECK(entries_.size() <= order_.size() && entries_.empty() == (bytes_ == 0),
              "each key has a place in the order, and counts as bytes");
}

void key_records::erase() noexcept {
  for (auto& [key, each] : entries_) {
    each = {each.time, std::nullopt, 0, 0, {}};
  }
  bytes_ = entries_.size() * key_overhead_bytes;
}

}  // namespace casty::detail
