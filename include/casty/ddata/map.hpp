/// @file
/// `distributed_map`: a map that all nodes share.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "casty/ddata/detail/data_subscriber.hpp"
#include "casty/ddata/page.hpp"          // IWYU pragma: export
#include "casty/ddata/subscription.hpp"  // IWYU pragma: export

namespace casty {

/// An operation on one key is linearizable. See `distributed_data` for the errors of operations.
///
/// The first entry defines the type of the keys, and `structure_options::shards`. Operations of
/// a handle with another definition fail with schema_mismatch or bad_argument.
///
/// @tparam Key    Compared by its encoded bytes, of which it has up to 64 KiB.
/// @tparam Value  Up to 1 MiB. Its type may change like that of an event: see `casty::schema`.
/// @thread        Any.
template <class Key, class Value>
class distributed_map {
 public:
  using page = data_page<std::pair<Key, Value>>;

  [[nodiscard]] std::string_view name() const noexcept { return handle_.name(); }

  /// Adds or replaces an entry. Returns whether the key is new.
  ///
  /// @param lifetime  The entry is erased after this time. It replaces an earlier lifetime.
  future<bool> put(const Key& key, const Value& value, duration lifetime = duration::max()) const {
    return handle_.call<bool>(detail::data_call::put,
                              {.key = &key, .value = &value, .lifetime = lifetime});
  }
  /// For a temporary that g++ 12 would destroy twice within a `co_await`; it gives a warning there.
  auto put(const Key& key, Value&& value, duration lifetime = duration::max()) const
      -> detail::await_separately<future<bool>>
    requires detail::is_destroyed_twice<Value>
  {
    return put(key, std::as_const(value), lifetime);
  }
  future<std::optional<Value>> get(const Key& key) const {
    return handle_.call<std::optional<Value>, &detail::value_in<Value>>(detail::data_call::get,
                                                                        {.key = &key});
  }
  future<bool> contains(const Key& key) const {
    return handle_.call<bool>(detail::data_call::contains, {.key = &key});
  }
  /// Replaces the lifetime of an entry; `duration::max()` removes it. False if the key is absent.
  future<bool> expire(const Key& key, duration lifetime) const {
    return handle_.call<bool>(detail::data_call::expire, {.key = &key, .lifetime = lifetime});
  }
  /// Returns whether the key existed.
  future<bool> erase(const Key& key) const {
    return handle_.call<bool>(detail::data_call::erase, {.key = &key});
  }
  /// Stores `desired` if the encoded value equals `expected`, and returns whether it did.
  /// `std::nullopt` stands for an absent key, in both arguments. The order within hash tables does
  /// not count. `lifetime` is as for `put`.
  future<bool> compare_and_set(const Key& key, const std::optional<Value>& expected,
                               const std::optional<Value>& desired,
                               duration lifetime = duration::max()) const {
    return handle_.call<bool>(detail::data_call::compare_and_set,
                              {.key = &key,
                               .value = desired ? &*desired : nullptr,
                               .expected = expected ? &*expected : nullptr,
                               .lifetime = lifetime});
  }

  /// Sends `key_changed` to an actor, until it stops: first with the current value, and then for
  /// each write, erasure and expiry, in order. After a gap, it sends the current value again. Like
  /// `put`, it defines the map. Returns whether the watch is new.
  ///
  /// Fails with bad_argument for an actor of another node, and with `min_acks = 0`.
  template <class Protocol>
    requires accepts<Protocol, key_changed<Key, Value>>
  future<bool> watch(const Key& key, const actor_ref<Protocol>& actor) const {
    return handle_.call_for(
        detail::data_call::watch,
        detail::subscriber_of<key_changed<Key, Value>>(actor, &detail::seal_changed<Key, Value>),
        &key);
  }
  template <class ProtocolLacksKeyChanged>
    requires(!accepts<ProtocolLacksKeyChanged, key_changed<Key, Value>>)
  future<bool> watch(const Key&, const actor_ref<ProtocolLacksKeyChanged>&) const = delete;

  /// Returns whether the actor has watched the key. Changes in its mailbox still arrive.
  future<bool> unwatch(const Key& key, const any_ref& actor) const {
    return handle_.call_for(detail::data_call::unwatch, {detail::actor_handle(actor)}, &key);
  }

  // The next three functions visit several shards, each at another moment.

  future<std::uint64_t> size() const {
    return handle_.call<std::uint64_t>(detail::data_call::size);
  }
  /// Returns the page at a cursor. A key that exists from the first page to the last is on exactly
  /// one of them.
  future<page> pages(const page_cursor& from = {}) const {
    return handle_.call<page, &detail::entries_in<Key, Value>>(detail::data_call::pages,
                                                               {.cursor = &from});
  }
  /// Deletes the entries and the definition, also another one than this handle has. Returns whether
  /// there was an entry.
  future<bool> destroy() const { return handle_.call<bool>(detail::data_call::destroy); }

 private:
  friend class distributed_data;

  explicit distributed_map(detail::data_handle handle) noexcept : handle_(std::move(handle)) {}

  detail::data_handle handle_;
};

}  // namespace casty
