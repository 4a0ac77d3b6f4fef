/// @file
/// `safe_defaults`: the protections that an edition turns on.
#pragma once

namespace casty {

/// True, false, or not set.
class optional_flag {
 public:
  constexpr optional_flag() noexcept = default;
  constexpr optional_flag(bool is_on) noexcept : is_set_(true), is_on_(is_on) {}

  [[nodiscard]] constexpr bool is_set() const noexcept { return is_set_; }
  /// False if it is not set.
  [[nodiscard]] constexpr bool is_on() const noexcept { return is_on_; }
  friend bool operator==(const optional_flag&, const optional_flag&) = default;

 private:
  bool is_set_ = false;
  bool is_on_ = false;
};

/// An **edition** turns on all these flags, so a new program needs only `.edition = 2027`. Set a
/// flag to make an exception: `.safe_defaults = {.strict_gateway = false}`. Without an edition, all
/// are off. `[system.safe_defaults]` has a key for each one, which the code overrides.
struct safe_defaults {
  // Data

  /// `distributed` without a journal uses the node's `storage`, unless the cluster already keeps
  /// that object in memory.
  optional_flag stores_distributed_data = {};
  /// A node with a new SQLite `storage` and no `data_dir` uses the folder `PATH.cluster`.
  optional_flag derives_data_dir = {};
  /// Turns on `cluster_options::waits_for_started`.
  optional_flag waits_for_started = {};
  /// A node refuses to start if its `storage` has changed, or if a new type would begin beside the
  /// data of a type that the node does not host. `starts_empty` accepts both.
  optional_flag refuses_empty_start = {};
  /// An event-sourced entity of `behaviors::sharded` fails to start if its type has neither the
  /// option `journal` nor replicas.
  optional_flag requires_journal = {};
  /// Turns off `cluster_options::clients_may_erase`.
  optional_flag refuses_client_erasure = {};
  /// Default snapshots survive a deployment without `entity_options::replay_version`, and the walk
  /// corrects each state that the new event handlers would not give. A type that has given up its
  /// policy in `snapshots` discards those snapshots, unless their events are deleted.
  optional_flag corrects_snapshots = {};

  // Messages

  /// A message fails with schema_mismatch if its receiver runs a program that lacks a field, and
  /// that field does not have its default value.
  optional_flag refuses_dropped_fields = {};
  /// An idempotency key also compares the type and the id of each `entity_ref` in its request.
  optional_flag compares_entity_refs = {};
  /// Without `call_options::abandoned_max`, up to 64 attempts that hang give up their slot. Their
  /// calls are not tried again until these attempts end.
  optional_flag frees_hung_slots = {};
  /// A mailbox that sets `overflow` and no capacity gets the capacity of the configuration.
  optional_flag keeps_configured_capacity = {};
  /// `pending_send::then` reports dead_target if the receiver has stopped before the send.
  optional_flag reports_stopped_receiver = {};

  // HTTP

  /// Turns on `http_options::is_strict`.
  optional_flag strict_gateway = {};
  /// Turns on `http_options::structured_keys`.
  optional_flag structured_keys = {};
  /// Turns on `expose_options::applies_defaults`.
  optional_flag applies_defaults = {};

  // Operation

  /// A system refuses to start with a secret that looks like a variable, a wildcard in `[actors]`,
  /// or options that ignore keys of `[cluster]`.
  optional_flag refuses_doubtful_config = {};
  /// `export_archive` fails if its archive may lack data, unless it has `allows_omissions`.
  optional_flag refuses_incomplete_export = {};
  /// An import that renames the cluster begins paused, as with `import_options::is_paused`.
  optional_flag pauses_renamed_import = {};

  friend bool operator==(const safe_defaults&, const safe_defaults&) = default;
};

}  // namespace casty
