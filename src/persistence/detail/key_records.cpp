#include "persistence/detail/key_records.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "persistence/checksum.hpp"
#include "persistence/log/storage_waits.hpp"
#include "persistence/storage_host.hpp"
#include "runtime/messaging/failure_reasons.hpp"
#include "runtime/services/key_memory.hpp"
#include "runtime/services/system_services.hpp"
#include "wire/fixed_name.hpp"
#include "wire/schema_tree.hpp"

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

// Toward `bytes_max`. It is the same in all releases, whatever a key takes in memory.
constexpr std::size_t key_overhead_bytes = 128;
constexpr std::size_t keys_record_bytes = std::size_t{1} << 20U;

// The key of a read follows a marker with the same hash and this `schema`; real ones are odd or 0.
constexpr std::uint64_t read_marker_schema = 2;
// A further marker has `key_kind::enumerators` as its `fields`. Release 0.7 takes it for a key,
// which the real one then replaces.
constexpr std::uint64_t enumerators_marker_schema = 4;

// A key with this bit flipped in its `schema` has the hash of `fields_with_entities`.
constexpr std::uint64_t entity_refs_bit = 4;

bool has_entity_refs(const request_scope& request) noexcept {
  return request.operations().encode_with_entities != nullptr;
}

// @param fields  The hash of the first `count` fields without their entity refs.
std::uint64_t fields_with_entities(const request_scope& request, const void* message,
                                   std::uint64_t fields, std::size_t count) {
  wire::byte_buffer bytes;
  request.operations().encode_with_entities(bytes, message, count);
  return checksum(bytes.view(), fields);
}

std::uint32_t enumerators_in(const request_scope& request) {
  return static_cast<std::uint32_t>(request.operations().enumerators());
}

// The hash has the numbers of enumerators, and the sender may have other ones than this node.
request_key local_key(const request_scope& request, const void* message) {
  request_key key = request.key();
  if (request.operations().enumerators() != 0) {
    const hashed_fields fields = request.operations().hash_first_fields(message, all_fields);
    if (fields.schema(wire::fingerprint_of_text(request.operations().description)) == key.schema) {
      key.fields = fields.hash;
    }
  }
  return key;
}

// Compares a stored key with the first `count` fields of the request, whose key would have this
// `schema` and hash. Nothing if the stored key has another schema.
std::optional<bool> differ(const key_entry& known, const request_scope& request,
                           const void* message, const request_key& key, std::size_t count) {
  if (has_entity_refs(request) && known.kind.schema == (key.schema ^ entity_refs_bit)) {
    return known.fields != fields_with_entities(request, message, key.fields, count);
  }
  return known.kind.schema == key.schema ? std::optional(known.fields != key.fields) : std::nullopt;
}

// The message may have gained last fields since the key was stored. Its schema was then the present
// one without these fields. After any other change, the fields cannot be compared.
bool has_other_fields(const key_entry& known, const request_scope& request, const void* message) {
  if (known.kind.enumerators != 0 && known.kind.enumerators != enumerators_in(request)) {
    return false;
  }
  const request_key own = local_key(request, message);
  if (const auto found = differ(known, request, message, own, all_fields)) [[likely]] {
    return *found;
  }
  const std::string_view description = request.operations().description;
  const wire::schema_tree schema(description);
  for (std::size_t count = 1; schema.root() != nullptr && count <= schema.root()->parts.size();
       ++count) {
    const std::string_view last = schema.root()->parts[count - 1]->text;
    const std::string earlier = std::string(description.begin(), last.end()) + '}';
    const hashed_fields fields = request.operations().hash_first_fields(message, count);
    const request_key key{.schema = fields.schema(wire::fingerprint_of_text(earlier)),
                          .fields = fields.hash};
    if (const auto found = differ(known, request, message, key, count)) {
      return *found;
    }
  }
  return false;
}

void append_stored_key(keys_record& record, const key_entry& known) {
  const auto [high, low] = known.key;
  if (known.kind.enumerators != 0) {
    record.keys.push_back(
        {high, low, known.time, {}, enumerators_marker_schema, known.kind.enumerators});
  }
  if (known.kind.budget == key_budget::reads) {
    record.keys.push_back({high, low, known.time, {}, read_marker_schema});
  }
  stored_key stored{high, low, known.time, {}, known.kind.schema, known.fields};
  if (known.kind.message) {
    stored.message = known.kind.message->label().name;
  }
  if (known.kind.reply) {
    stored.reply = stored_message_of(known.kind.reply->label(), known.reply);
  }
  record.keys.push_back(std::move(stored));
}

std::size_t charged_bytes(const key_usage& used) noexcept {
  return (used.keys * key_overhead_bytes) + used.reply_bytes;
}

request_records::reply reply_of_key(const key_entry& known) {
  if (!known.kind.reply) {
    return std::nullopt;
  }
  return stored_value{*known.kind.reply, {known.reply.begin(), known.reply.end()}};
}

void refuse_key(const request_scope& request, const void* message, errc failure,
                std::string_view reason, failure_facts facts = {}) {
  if (const ask_state* const ask = request.operations().ask_of(message)) {
    fail_ask(ask, failure, facts, reason);
  }
}

stored_type type_named(std::string_view name) { return stored_type(wire::type_label{name, 1, ""}); }

}  // namespace

bool is_about_requests(const stored_value& event) {
  return request_records::is_record(event) || key_records::is_record(event);
}

// An actor outside of a shard receives no keys, but may find some in its journal.
key_records::key_records(cell* actor) noexcept : table_(0), system_(system_of(actor)) {
  if (const fencing_token* const token = fencing_token_of(actor).get()) {
    table_ = key_table(storage_of(*token).wakes().process());
    meter_ = storage_of(*token).places().meter;
  }
}

key_records::~key_records() {
  if (meter_ != nullptr) {
    count_keys(*system_, *meter_, -metered_keys_, -metered_bytes_);
  }
}

void key_records::update_meter() noexcept {
  const auto keys = static_cast<std::int32_t>(size());
  const auto bytes = static_cast<std::int32_t>(keys == 0 ? 0 : sizeof(*this) + table_.heap_bytes());
  if (meter_ != nullptr && (keys != metered_keys_ || bytes != metered_bytes_)) {
    count_keys(*system_, *meter_, keys - metered_keys_, bytes - metered_bytes_);
    metered_keys_ = keys;
    metered_bytes_ = bytes;
  }
}

bool key_records::is_half_full(key_budget budget, const message_limits& limits) const noexcept {
  const key_usage& used = table_.usage(budget);
  return 2 * used.keys >= limits.keys_max || 2 * charged_bytes(used) >= bytes_max;
}

// It comes before the handler, which may move from the message.
void key_records::note_compared_fields(const request_scope& request, const void* message) {
  const std::uint64_t fields = local_key(request, message).fields;
  compared_fields_ = has_entity_refs(request)
                         ? fields_with_entities(request, message, fields, all_fields)
                         : fields;
}

bool key_records::settle(const request_scope& request, const void* message, key_budget budget,
                         const message_limits& limits, wall_ms now) {
  const request_key& key = request.key();
  const std::optional<key_entry> found = table_.find({key.high, key.low});
  if (!found && system_->measures.has_too_many_keys.load(std::memory_order_relaxed)) [[unlikely]] {
    constexpr std::uint32_t retry_seconds = 60;  // idle entities free their keys meanwhile
    refuse_key(request, message, errc::full,
               "idempotency keys take half of the memory of the entity's node; lower "
               "keep_keys_for, or add memory or nodes",
               {failure_cause::key_limit, true, retry_seconds});
    return true;
  }
  if (!found) {
    const key_usage& used = table_.usage(budget);
    if (used.keys < limits.keys_max && charged_bytes(used) < bytes_max) {
      note_compared_fields(request, message);
      return false;
    }
    const wall_ms expiry =
        table_.oldest_time(budget).value_or(now) + whole_ms(limits.keep_keys_for);
    const auto seconds =
        static_cast<std::uint32_t>(std::clamp<wall_ms>((expiry - now) / 1000, 0, INT32_MAX));
    refuse_key(request, message, errc::full,
               "the entity has " + std::to_string(used.keys) +
                   (budget == key_budget::reads ? " keys of reads with " : " keys with ") +
                   std::to_string(charged_bytes(used)) +
                   " bytes; the limits are keys_max and 64 MiB",
               {failure_cause::key_limit, true, seconds});
    return true;
  }
  const key_kind& known = found->kind;
  if (known.message && !request.operations().is_titled(known.message->label().name)) {
    refuse_key(request, message, errc::key_reused,
               "the key was used for " + std::string(known.message->label().name));
  } else if (has_other_fields(*found, request, message)) {
    refuse_key(request, message, errc::key_reused, "the key was used with other fields");
  } else {
    request.reply_again(message, reply_of_key(*found));
  }
  return true;
}

stored_value key_records::add(const request_scope& request, request_records::reply given,
                              key_budget budget, wall_ms now) {
  const key_hash key{request.key().high, request.key().low};
  const std::uint64_t schema =
      request.key().schema ^ (has_entity_refs(request) ? entity_refs_bit : 0);
  key_entry added{key, now, compared_fields_};
  added.kind = {type_named(request.operations().name), {}, schema, budget, enumerators_in(request)};
  if (given) {
    added.kind.reply = given->type;
    added.reply = given->bytes;
  }
  keys_record content;
  append_stored_key(content, added);
  stored_value record = stored_value::of(content);
  table_.put(added);
  update_meter();
  return record;
}

bool key_records::is_record(const stored_value& stored) {
  return stored.type.label().name == wire::name_of<keys_record>;
}

// A replay meets a key again behind each snapshot, and if it was used again after its time.
void key_records::restore(const stored_value& record) {
  const auto read = wire::decode_stored<keys_record>(record.type.label(), record.bytes);
  key_budget next_budget = key_budget::writes;
  std::uint32_t next_enumerators = 0;
  for (const stored_key& each : read.keys) {
    if (each.schema == enumerators_marker_schema) {
      next_enumerators = static_cast<std::uint32_t>(each.fields);
      continue;
    }
    if (each.schema == read_marker_schema) {
      next_budget = key_budget::reads;
      continue;
    }
    key_entry found{{each.high, each.low}, each.time, each.fields, {.schema = each.schema}};
    found.kind.budget = std::exchange(next_budget, key_budget::writes);
    found.kind.enumerators = std::exchange(next_enumerators, 0);
    if (!each.message.empty()) {
      found.kind.message = type_named(each.message);
    }
    if (each.reply) {
      found.kind.reply = stored_type(each.reply->label());
      found.reply = each.reply->view();
    }
    table_.put(found);
  }
  update_meter();
}

std::vector<stored_value> key_records::stored() const {
  std::vector<stored_value> records;
  keys_record part;
  std::size_t part_bytes = 0;
  table_.for_each([&](const key_entry& known) {
    const std::size_t bytes =
        key_overhead_bytes + known.reply.size() +
        (known.kind.reply ? 2 * known.kind.reply->label().description.size() : 0);
    if (part_bytes != 0 && part_bytes + bytes > keys_record_bytes) {
      records.push_back(stored_value::of(std::exchange(part, {})));
      part_bytes = 0;
    }
    append_stored_key(part, known);
    part_bytes += bytes;
  });
  if (!part.keys.empty()) {
    records.push_back(stored_value::of(part));
  }
  return records;
}

void key_records::drop_before(wall_ms time) {
  table_.drop_before(time);
  update_meter();
}

void key_records::erase() noexcept {
  table_.erase_contents();
  update_meter();
}

}  // namespace casty::detail
