#include "ddata/client/structure.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "ddata/client/client_port.hpp"
#include "ddata/client/gathering.hpp"
#include "runtime/services/printable_text.hpp"
#include "wire/spelling.hpp"

namespace casty::ddata {

namespace {

constexpr std::size_t name_bytes_max = 256;
constexpr std::size_t shown_name_bytes_max = 48;  // the text of an error also needs a reason
constexpr std::uint32_t shards_max = 4096;
// A shorter reservation would end before its consumer could acknowledge it.
constexpr duration reserve_for_min = duration::milliseconds(10);

// FNV-1a, whose low bits are weak, and the finalizer of SplitMix64.
std::uint32_t hash_below(std::string_view text, std::uint32_t bound) noexcept {
  std::uint64_t hash = wire::fingerprint_of_text(text);
  hash = (hash ^ (hash >> 30U)) * 0xBF58476D1CE4E5B9U;
  hash = (hash ^ (hash >> 27U)) * 0x94D049BB133111EBU;
  return static_cast<std::uint32_t>(((hash >> 32U) * bound) >> 32U);
}

std::string subject_of(const detail::data_definition& definition) {
  std::string name;
  detail::append_printable(name, definition.name.substr(0, shown_name_bytes_max));
  return " of " + std::string(name_of(definition.kind)) + " '" + name +
         (definition.name.size() > shown_name_bytes_max ? "...'" : "'");
}

void check_definition(const detail::data_definition& definition, const std::string& subject) {
  const structure_options& options = *definition.options;
  const auto refuse_if = [&](bool is_wrong, const char* option, const std::string& problem) {
    if (is_wrong) {
      throw error(errc::bad_argument, option + subject + ' ' + problem);
    }
  };
  if (definition.name.empty() || definition.name.size() > name_bytes_max) {
    throw error(errc::bad_name, "the name" + subject + " has " +
                                    std::to_string(definition.name.size()) +
                                    " bytes; allowed are 1 to 256");
  }
  refuse_if(options.shards == 0 || options.shards > shards_max, "shards",
            "is " + std::to_string(options.shards) + "; allowed are 1 to 4096");
  refuse_if(options.timeout <= duration(), "timeout", "must be positive");
  refuse_if(!options.party.empty() && definition.kind != data_kind::barrier, "party",
            "has no effect; only a barrier has parties");
  refuse_if(options.party.size() > name_bytes_max, "party",
            "has " + std::to_string(options.party.size()) + " bytes; the limit is 256");
  refuse_if(definition.kind == data_kind::semaphore && definition.permits == 0, "permits",
            "is 0; a semaphore needs at least one");
  const bool has_own_attempts_max =
      options.attempts_max != 0 && options.attempts_max != structure_options().attempts_max;
  const char* const of_queues = options.capacity != 0               ? "capacity"
                                : options.reserve_for != duration() ? "reserve_for"
                                : has_own_attempts_max              ? "attempts_max"
                                                                    : nullptr;
  refuse_if(of_queues != nullptr && definition.kind != data_kind::queue &&
                definition.kind != data_kind::failed_queue,
            of_queues, "has no effect; only a queue has this option");
  refuse_if(options.reserve_for != duration() && options.reserve_for < reserve_for_min,
            "reserve_for", "must be at least 10 ms, or 0 for no limit");
}

}  // namespace

std::uint32_t home_of(std::string_view name, std::uint32_t num_shards) noexcept {
  return hash_below(name, num_shards);
}

std::uint32_t parts_of(std::uint64_t shards, std::uint32_t num_shards) noexcept {
  return static_cast<std::uint32_t>(std::min<std::uint64_t>(shards, num_shards));
}

std::uint32_t shard_of_key(std::string_view key, std::uint32_t home, std::uint32_t parts,
                           std::uint32_t num_shards) noexcept {
  return (home + hash_below(key, parts)) % num_shards;
}

std::string_view name_of(data_kind kind) noexcept {
  constexpr std::array<std::string_view, 10> names{
      "structure", "counter",   "map",     "set",          "queue",
      "lock",      "semaphore", "barrier", "failed_queue", "topic"};
  return names[code_of(kind) < names.size() ? code_of(kind) : 0];
}

structure::structure(std::shared_ptr<client_port> client, const detail::data_definition& defined)
    : port(std::move(client)),
      subject(subject_of(defined)),
      keys(defined.keys),
      values(defined.values),
      timeout(defined.options->timeout),
      permits(defined.permits),
      num_shards(port->settings().num_shards),
      drops_unknown_fields(defined.options->drops_unknown_fields),
      capacity(defined.options->capacity),
      reserve_for(defined.options->reserve_for),
      attempts_max(defined.options->attempts_max) {
  check_definition(defined, subject);
  id = static_cast<char>(defined.kind) + std::string(defined.name);
  home = home_of(defined.name, num_shards);
  const std::string label = values == nullptr ? "" : encoded_label(values->stored().whole);
  selection_fields selected{id, label};
  if (keys != nullptr) {
    parts = parts_of(defined.options->shards, num_shards);
    selected.shards = defined.options->shards;
    selected.key_schema = keys->label->description;
    definition = encoded({.count = selected.shards, .other = selected.key_schema});
  } else if (defined.kind == data_kind::topic && values != nullptr) {
    selected.key_schema = values->label->name;
  }
  selection = selected.bytes();
  if (defined.kind == data_kind::barrier) {
    const party_name& chosen = defined.options->party;
    party = chosen.empty() ? std::string_view(port->settings().address) : chosen.view();
  }
}

// Shards compare schemas as bytes, because each release must replay their logs with one result.
bool structure::adopt_key_schema(std::string_view refusal) const {
  constexpr std::string_view prefix = "its keys are ";
  selection_fields selected = selection_fields::from(record_reader(selection).next());
  const std::string suffix = ", not " + std::string(selected.key_schema);
  if (keys == nullptr || !refusal.starts_with(prefix) || !refusal.ends_with(suffix)) {
    return false;
  }
  const std::string_view stored =
      refusal.substr(prefix.size(), refusal.size() - prefix.size() - suffix.size());
  const std::string_view own = keys->label->description;
  const wire::respelled_text found = wire::respell({own, keys->spelled}, stored);
  if (found.text != own || stored == selected.key_schema) {
    return false;
  }
  if (found.is_assumed) {
    wire::warn_of_assumed(own, stored);
  }
  selected.key_schema = stored;
  definition = encoded({.count = selected.shards, .other = stored});
  selection = selected.bytes();
  return true;
}

std::uint32_t structure::shard_of_key(std::string_view key) const noexcept {
  return ddata::shard_of_key(key, home, parts, num_shards);
}

std::string_view operation::body() const {
  record_reader reader(bytes);
  if (has_terms()) {
    (void)reader.next();
  }
  return std::string_view(bytes).substr(reader.last_bytes().size());
}

void operation::fail(errc failure, std::string_view reason) noexcept {
  reply.fail(failure, reason);
  if (whole != nullptr) {
    whole->fail(failure, reason);
  }
}

detail::data_outcome outcome_of(const structure& target, const record& reply,
                                wire::type_label& label) {
  detail::data_outcome outcome{.number = reply.number};
  if (reply.code == code_of(reply_code::value) && target.values != nullptr) {
    label = reply.key.empty() ? *target.values->label : label_in(reply.key);
    outcome.label = &label;
    outcome.value = bytes_of(reply.value);
  }
  return outcome;
}

errc failure_in(std::uint64_t number) noexcept {
  return number == 0 || number > code_of(errc::start_failed) ? errc::corrupt
                                                             : static_cast<errc>(number);
}

}  // namespace casty::ddata
