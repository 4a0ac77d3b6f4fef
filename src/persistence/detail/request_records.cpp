#include "casty/persistence/detail/request_records.hpp"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

#include "casty/core/detail/fencing_token.hpp"
#include "casty/wire/codec.hpp"
#include "persistence/detail/applied_requests.hpp"
#include "runtime/messaging/failure_reasons.hpp"

namespace casty::detail {

namespace {

struct reply_record {
  std::string type = {};
  std::uint32_t version = 1;
  std::string description = {};
  std::vector<std::byte> bytes = {};
};
struct request_record {
  std::uint64_t sender = 0;
  std::uint64_t number = 0;
  std::uint64_t open_from = 0;
  std::optional<reply_record> reply = {};
};

}  // namespace

}  // namespace casty::detail

template <>
struct casty::schema<casty::detail::request_record> {
  static constexpr std::string_view name = "casty.request";
};

namespace casty::detail {

namespace {

stored_value record_of(const request_id& applied, const request_records::reply& given) {
  request_record record{applied.sender, applied.number, applied.open_from, std::nullopt};
  if (given) {
    const wire::type_label& label = given->type.label();
    record.reply = {std::string(label.name), label.version, std::string(label.description),
                    given->bytes};
  }
  return stored_value::of(record);
}

// No type of a program has this version. So release 0.7 refuses to decode a location as a reply.
constexpr std::uint32_t version_of_location = 0;

stored_value record_of(const request_id& applied, const reply_location& location) {
  stored_value stored = stored_value::of(location);
  wire::type_label label = stored.type.label();
  label.version = version_of_location;
  stored.type = stored_type(label);
  return record_of(applied, request_records::reply(std::move(stored)));
}

bool has_location(const request_record& record) {
  return record.reply && record.reply->version == version_of_location &&
         record.reply->type == wire::name_of<reply_location>;
}

request_records::reply take_reply(request_record& record) {
  if (!record.reply) {
    return std::nullopt;
  }
  const reply_record& known = *record.reply;
  return stored_value{stored_type(wire::type_label{known.type, known.version, known.description}),
                      std::move(record.reply->bytes)};
}

}  // namespace

void request_scope::reply_again(const void* message,
                                const std::optional<stored_value>& stored) const {
  try {
    stored ? operations().reply(message, *stored) : operations().fail(message, errc::no_reply);
  } catch (const error& unreadable) {
    operations().fail(message, unreadable.code());
  }
}

void request_records::clear() noexcept { senders_.clear(); }

void request_records::drop_removed(const fencing_token& token) {
  std::erase_if(senders_, [&](const auto& each) { return !token.is_member(each.first); });
}

request_records::sender& request_records::update(const request_id& latest) {
  sender& known = senders_[latest.sender];
  known.open_from = std::max(known.open_from, latest.open_from);
  known.replies.erase(known.replies.begin(), known.replies.lower_bound(known.open_from));
  return known;
}

namespace {

// The sender reads only the cause, and its caller never gets this code.
void refuse_number(const request_scope& request, const void* message, failure_cause cause) {
  if (const ask_state* const ask = request.operations().ask_of(message)) {
    fail_ask(ask, errc::conflict, {cause}, {});
  }
}

}  // namespace

bool request_records::settle(const request_scope& request, const void* message,
                             const fencing_token& token, const epoch_floors& floors) {
  const request_id& id = request.id();
  if (!token.is_member(id.sender)) {
    request.operations().fail(message, errc::unavailable);
    return true;
  }
  if (id.number < floors.newest << request_number_shift) {
    // Members of a release without claims apply any number, and leave a record.
    const auto recorded = senders_.find(id.sender);
    const bool may_be_applied =
        id.number >= floors.first << request_number_shift ||
        (recorded != senders_.end() && recorded->second.replies.contains(id.number));
    refuse_number(request, message,
                  may_be_applied ? failure_cause::stale_attempt : failure_cause::stale_request);
    return true;
  }
  if (!senders_.contains(id.sender)) {
    drop_removed(token);
  }
  sender& known = update(id);
  known.is_in_order = known.is_in_order || id.number == id.open_from;
  const auto applied = known.replies.find(id.number);
  if (id.number >= known.open_from && applied == known.replies.end()) {
    const bool may_pass = known.is_in_order || request.operations().message->is_urgent;
    const ask_state* const early = may_pass ? nullptr : request.operations().ask_of(message);
    if (early != nullptr) {
      fail_ask(early, errc::unavailable, {failure_cause::out_of_order}, {});
    }
    return early != nullptr;
  }
  if (applied == known.replies.end()) {
    refuse_number(request, message, failure_cause::stale_attempt);
  } else {
    request.reply_again(message, applied->second.given);
  }
  return true;
}

stored_value request_records::add(const request_id& applied, reply given) {
  stored_value record = record_of(applied, given);
  update(applied).replies.insert_or_assign(applied.number, kept_reply{std::move(given), nullptr});
  return record;
}

void request_records::drop_replies() noexcept {
  for (auto& [member, known] : senders_) {
    for (auto& [number, kept] : known.replies) {
      kept = {};
    }
  }
}

bool request_records::is_record(const stored_value& stored) {
  return wire::is_called<request_record>(stored.type.label().name);
}

bool request_records::restore(const stored_value& stored) {
  if (!is_record(stored)) {
    return false;
  }
  auto record = wire::decode_stored<request_record>(stored.type.label(), stored.bytes);
  kept_reply kept;
  if (has_location(record)) {
    kept.location = std::make_unique<reply_location>(wire::decode_stored<reply_location>(
        stored_type::of<reply_location>().label(), record.reply->bytes));
  } else {
    kept.given = take_reply(record);
  }
  update({record.sender, record.number, record.open_from})
      .replies.insert_or_assign(record.number, std::move(kept));
  return true;
}

std::vector<stored_value> request_records::stored(const fencing_token& token) {
  drop_removed(token);
  std::vector<stored_value> records;
  for (const auto& [sender, known] : senders_) {
    for (const auto& [number, kept] : known.replies) {
      const request_id applied{sender, number, known.open_from};
      records.push_back(kept.location ? record_of(applied, *kept.location)
                                      : record_of(applied, kept.given));
    }
  }
  return records;
}

request_records::kept_reply* request_records::find(std::uint64_t member, std::uint64_t number) {
  const auto known = senders_.find(member);
  if (known == senders_.end()) {
    return nullptr;
  }
  const auto kept = known->second.replies.find(number);
  return kept == known->second.replies.end() ? nullptr : &kept->second;
}

stored_value request_records::move_reply(const stored_value& record,
                                         const reply_location& location) {
  const auto whole = wire::decode_stored<request_record>(record.type.label(), record.bytes);
  if (kept_reply* const kept = find(whole.sender, whole.number)) {
    kept->location = std::make_unique<reply_location>(location);
  }
  return record_of({whole.sender, whole.number, whole.open_from}, location);
}

request_records::locations request_records::used_locations() const {
  locations used;
  for (const auto& [member, known] : senders_) {
    for (const auto& [number, kept] : known.replies) {
      if (kept.location) {
        used[kept.location->slot].insert(kept.location->key);
      }
    }
  }
  return used;
}

void request_records::restore_reply(byte_view record) {
  auto whole =
      wire::decode_stored<request_record>(stored_type::of<request_record>().label(), record);
  if (kept_reply* const kept = find(whole.sender, whole.number);
      kept != nullptr && kept->location) {
    kept->given = take_reply(whole);
  }
}

}  // namespace casty::detail
