/// @file
/// `key_table`: the compact container for the idempotency keys of one entity.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "casty/persistence/journal.hpp"
#include "persistence/detail/block_array.hpp"
#include "persistence/messages/message_format.hpp"

namespace casty::detail {

/// The limits apply to each budget separately, so that reads cannot use up the keys of writes. A
/// read is a request to a hosted handler without the context.
enum class key_budget : std::uint8_t { writes, reads };

struct key_hash {
  std::uint64_t high = 0;
  std::uint64_t low = 0;

  friend bool operator==(const key_hash&, const key_hash&) = default;
};

/// The part of an entry that all requests of one type share. A table stores each kind once.
struct key_kind {
  std::optional<stored_type> message = {};  // only its name; nothing after an erasure
  std::optional<stored_type> reply = {};    // nothing: the handler gave none
  std::uint64_t schema = 0;
  key_budget budget = key_budget::writes;
  std::uint32_t enumerators = 0;  // the lower half of `enumerators_of`

  friend bool operator==(const key_kind&, const key_kind&) = default;
};

struct key_entry {
  key_hash key;
  wall_ms time = 0;
  std::uint64_t fields = 0;  // their hash
  key_kind kind = {};
  std::span<const std::byte> reply = {};  // from a table, valid until its next change
};

struct key_usage {
  std::size_t keys = 0;
  std::size_t reply_bytes = 0;
};

/// The keys are in one array, in the order of their commits. An index with linear probing holds
/// their positions. A removed key leaves a dead slot, which the index may still point to. When the
/// array is full, or half of it is unused, both are rebuilt with a tenth of spare capacity.
///
/// Invariants:
///  - The index points to the last slot of each key, and at least a third of it is free.
///  - All slots before `oldest_` are dead.
///
/// @cost    About 70 bytes for a key with a reply of up to 19 bytes.
/// @thread  One at a time.
class key_table {
 public:
  /// @param seed  Callers choose the keys, so the index mixes them with a number that they lack.
  explicit key_table(std::uint64_t seed) noexcept : seed_(seed) {}

  [[nodiscard]] std::optional<key_entry> find(const key_hash& key) const noexcept;
  /// A known key keeps its position if its time is the same. Otherwise it becomes the newest one.
  void put(const key_entry& entry);
  /// Removes the oldest keys, up to the first one with this time or a later one.
  void drop_before(wall_ms time);
  /// The time of the oldest key of a budget; nothing if it has none. The search is bounded: behind
  /// many keys of the other budget, the result is an earlier time.
  [[nodiscard]] std::optional<wall_ms> oldest_time(key_budget budget) const noexcept;
  /// Keeps only the hash, the time and the budget of each key.
  void erase_contents() noexcept;
  /// Visits the oldest key first.
  void for_each(const std::function<void(const key_entry&)>& visit) const;

  [[nodiscard]] const key_usage& usage(key_budget budget) const noexcept {
    return budget == key_budget::reads ? reads_ : writes_;
  }
  [[nodiscard]] std::size_t size() const noexcept { return writes_.keys + reads_.keys; }
  /// Without the object itself.
  [[nodiscard]] std::size_t heap_bytes() const noexcept;
  /// The most cells of the index that a lookup may have to pass.
  [[nodiscard]] std::size_t longest_probe() const noexcept;

 private:
  // Holds a short reply itself, and otherwise the address and size of a block that it owns.
  class packed_reply {
   public:
    packed_reply() noexcept = default;
    explicit packed_reply(std::span<const std::byte> bytes);
    packed_reply(packed_reply&& other) noexcept;
    packed_reply& operator=(packed_reply&& other) noexcept;
    ~packed_reply();

    [[nodiscard]] std::span<const std::byte> view() const noexcept;
    [[nodiscard]] std::size_t heap_bytes() const noexcept;

   private:
    struct block {
      std::byte* data;
      std::size_t size;
    };
    static constexpr std::uint8_t in_block = UINT8_MAX;

    std::array<std::byte, 19> content_ = {};
    std::uint8_t size_ = 0;  // or `in_block`
  };

  static constexpr std::uint32_t none = UINT32_MAX;

  struct slot {
    key_hash key;
    wall_ms time = 0;
    std::uint64_t fields = 0;
    std::uint32_t kind = none;  // its position in `kinds_`; none: the slot is dead
    packed_reply reply;
  };
  static_assert(sizeof(slot) == 56);

  /// The cell of the index that has the key, or else the free one where it belongs.
  [[nodiscard]] std::size_t cell_of(const key_hash& key) const noexcept;
  /// Of the live slot with this key, or `none`.
  [[nodiscard]] std::uint32_t position_of(const key_hash& key) const noexcept;
  [[nodiscard]] key_entry entry_of(const slot& live) const noexcept;
  [[nodiscard]] key_usage& usage_of(const slot& live) noexcept;
  [[nodiscard]] std::uint32_t number_of(const key_kind& kind);
  void append(slot&& added);
  void remove(slot& live) noexcept;
  void rebuild(std::size_t keys);

  block_array<slot> slots_;
  std::vector<std::uint32_t> index_;  // empty for a few slots
  std::vector<key_kind> kinds_;
  std::size_t oldest_ = 0;
  std::size_t block_bytes_ = 0;
  key_usage writes_;
  key_usage reads_;
  std::uint64_t seed_;
};

}  // namespace casty::detail
