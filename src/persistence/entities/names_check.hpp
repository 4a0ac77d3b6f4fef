/// @file
/// `names_check`: compares the names of fields and enumerators with those of the stored data.
///
/// A reader checks the mark in the label of each value: see wire/label_marks.hpp. But by then, the
/// program has begun to write. So the storage also keeps one record of names for each type of
/// entities, which lets `host` refuse in time. That record is the only check for labels without a
/// mark. docs/decisions/0148-stored-names.md has the reasons for these rules.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "casty/persistence/detail/entity_kind.hpp"
#include "wire/fixed_name.hpp"
#include "wire/moved_names.hpp"

namespace casty::detail {

/// Journals contain these numbers.
enum class stored_role : std::uint8_t { event = 0, state = 1, cache = 2, message = 3 };

/// Journals contain these structs, so new fields come last.
struct recorded_type {
  static constexpr fixed_name stored_name{"casty.type_names"};

  stored_role role = stored_role::event;
  // The label of its values.
  std::string name = {};
  std::uint32_t version = 0;
  std::string description = {};
  std::uint32_t revision = 0;  // see `casty::schema`
  wire::names_by_path names = {};

  friend bool operator==(const recorded_type&, const recorded_type&) = default;
};
struct names_record {
  static constexpr fixed_name stored_name{"casty.names"};

  std::vector<recorded_type> types = {};
};

/// The labels of snapshots that the program must not load, each with the reason.
using misread_snapshots = std::vector<std::pair<stored_type, std::string>>;

/// A name that has moved is a **conflict**, and so is an event that the program cannot read. It
/// refuses the start only if the storage has such a value, so the caller shows the labels of its
/// values to `note_stored`.
class names_check {
 public:
  /// @param kind    Outlives this object.
  /// @param record  Of the earlier programs. An unreadable one counts as missing.
  names_check(const entity_kind& kind, const std::optional<stored_value>& record);

  /// True while further stored values can change the result.
  [[nodiscard]] bool is_undecided() const noexcept {
    return !conflicts_.empty() && refusal_.empty();
  }
  void note_stored(const stored_type& value);
  /// For a storage that is too large to be searched.
  void assume_all_stored();

  /// Empty if the entities may start.
  [[nodiscard]] const std::string& refusal() const noexcept { return refusal_; }
  [[nodiscard]] const misread_snapshots& snapshots() const noexcept { return snapshots_; }
  /// The labels of the default snapshots whose recorded names this program has in the same places.
  [[nodiscard]] std::vector<stored_type> readable_caches() const;
  /// Whether earlier programs have recorded default snapshots, but none with the present label.
  [[nodiscard]] bool has_new_cache() const;
  /// The stored record, with the names of this program unless that is refused.
  [[nodiscard]] names_record merged_record() const;
  /// Nothing if the stored record is current. Store it only if there is no refusal.
  [[nodiscard]] std::optional<stored_value> new_record() const;

 private:
  struct own_type {
    stored_role role;
    const wire::detail::named_value* type;
    wire::type_label label;
  };
  struct conflict {
    std::size_t position;  // in `stored_`
    std::string reason;
    std::string reason_with_mark = {};  // empty if the mark of a value lets the program read it
    bool is_unreadable = false;
  };

  void add_own(stored_role role, const wire::detail::named_value& type);
  [[nodiscard]] conflict conflict_at(std::size_t position) const;
  [[nodiscard]] bool has_new_event() const;
  [[nodiscard]] bool reads_event(const recorded_type& stored) const;
  [[nodiscard]] bool reads_cache(const recorded_type& stored) const;
  [[nodiscard]] bool has_own_label(const recorded_type& stored) const;
  void refuse(const conflict& found, const std::string& reason);

  const entity_kind* kind_;
  std::vector<own_type> own_;
  std::vector<recorded_type> stored_;
  std::vector<conflict> conflicts_;
  misread_snapshots snapshots_;
  std::string refusal_;
};

}  // namespace casty::detail
