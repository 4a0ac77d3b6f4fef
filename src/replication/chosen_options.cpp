#include "replication/chosen_options.hpp"

#include <chrono>
#include <cstdint>
#include <string>

#include "persistence/admission.hpp"
#include "persistence/streams/stream_store.hpp"

namespace casty::replication {

namespace {

constexpr std::uint32_t replicas_max = 15;
// An entity gives up on its journal after 60 s.
constexpr duration ack_timeout_max = duration::seconds(55);

replication_options completed(replication_options options, const replication_settings& below) {
  options.replicas = options.replicas ? options.replicas : below.replicas;
  options.min_acks = options.min_acks ? options.min_acks : below.min_acks;
  options.serves_alone = options.serves_alone ? options.serves_alone : below.serves_alone;
  if (!options.ack_timeout && below.ack_timeout_seconds) {
    options.ack_timeout = std::chrono::duration<double>(*below.ack_timeout_seconds);
  }
  return options;
}

[[noreturn]] void refuse(const std::string& type, const std::string& option,
                         const std::string& problem) {
  throw error(errc::bad_argument, option + " of '" + type + "' " + problem);
}

void check_numbers(const std::string& type, const chosen_options& chosen) {
  const auto [replicas, min_acks] = chosen.rules;
  if (replicas > replicas_max) {
    refuse(
        type, "replication.replicas",
        "is " + std::to_string(replicas) + "; allowed are up to " + std::to_string(replicas_max));
  }
  if (min_acks.value_or(0) > replicas) {
    refuse(type, "replication.min_acks",
           "is " + std::to_string(min_acks.value_or(0)) + ", but replicas is only " +
               std::to_string(replicas));
  }
  if (chosen.ack_timeout <= duration() || chosen.ack_timeout > ack_timeout_max) {
    refuse(type, "replication.ack_timeout",
           "is " + std::to_string(chosen.ack_timeout.count() / 1'000'000) +
               " ms; it must be positive, and at most 55 s");
  }
}

void check_placement(const detail::shard_type_options& type) {
  if (!type.pinned_to.empty()) {
    refuse(type.name, "pinned_to", "keeps each shard on one node; remove it, or the replicas");
  }
  if (type.strategy) {
    refuse(
        type.name, "strategy",
        "cannot place shards, because they follow their copies; remove it, or set replicas to 0");
  }
}

void check_store(const std::string& type, const streams::stream_source* source) {
  if (source == nullptr) {
    refuse(type, "journal",
           "cannot keep replicas; use sqlite_journal or in_memory_journal, or remove the replicas");
  }
  if (source->medium() == streams::store_medium::unsynced_file) {
    refuse(
        type, "journal",
        "may lose writes that it has acknowledged; replicas need sqlite_options::waits_for_disk");
  }
}

}  // namespace

std::optional<chosen_options> choose_options(const detail::shard_type_options& type,
                                             const replication_options& code,
                                             const replication_settings& entry,
                                             const replication_settings& defaults,
                                             const std::optional<journal>& store) {
  const streams::stream_source* const source =
      store ? detail::journal_access::streams_of(*store) : nullptr;
  replication_options options = completed(code, entry);
  // `replicas = 0` turns replication off, whatever the defaults say about `min_acks`.
  if (type.pinned_to.empty() && (!store || source != nullptr) && options.replicas != 0U) {
    options = completed(options, defaults);
  }
  chosen_options chosen{.rules = {options.replicas.value_or(0), options.min_acks},
                        .serves_alone = options.serves_alone.value_or(false),
                        .names_journal = store.has_value()};
  chosen.ack_timeout = options.ack_timeout.value_or(chosen.ack_timeout);
  check_numbers(type.name, chosen);
  if (chosen.rules.replicas == 0) {
    return std::nullopt;
  }
  check_placement(type);
  if (store) {
    check_store(type.name, source);
  }
  return chosen;
}

}  // namespace casty::replication
