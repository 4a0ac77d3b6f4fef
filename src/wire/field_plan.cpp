#include "wire/field_plan.hpp"

#include <algorithm>
#include <memory>
#include <set>
#include <span>
#include <vector>

#include "wire/skipping.hpp"
#include "wire/times.hpp"

namespace casty::wire {

namespace {

using node_list = std::span<const schema_node* const>;

std::string shown(const schema_node& node) {
  constexpr std::size_t shown_bytes_max = 120;
  const std::string name = node.field.empty() ? "" : std::string(node.field) + '=';
  return name + std::string(node.text.substr(0, shown_bytes_max)) +
         (node.text.size() > shown_bytes_max ? "..." : "");
}

std::string name_of_field(const schema_node& owner, std::size_t position) {
  const std::string_view name = owner.parts[position]->field;
  return "field " + std::to_string(position + 1) +
         (name.empty() ? "" : " (" + std::string(name) + ")") + " of " + std::string(owner.name);
}

// `checked` has the nodes that were visited, so recursive types end, and the total time is linear.
const schema_node* find_unskippable(const schema_node& node,
                                    std::set<const schema_node*>& checked) {
  if (node.kind == schema_kind::ref || node.kind == schema_kind::reply ||
      node.kind == schema_kind::own_functions) {
    return &node;
  }
  if (!checked.insert(&node).second) {
    return nullptr;
  }
  if (node.kind == schema_kind::recursion) {
    return find_unskippable(*node.enclosing, checked);
  }
  for (const schema_node* const each : node.parts) {
    if (const schema_node* const found = find_unskippable(*each, checked)) {
      return found;
    }
  }
  return nullptr;
}

// Two types can have one name, as the instances of a template do. One entry must serve both.
bool has_same_added_fields(const schema_node& first, const schema_node& second, std::size_t known) {
  if (first.parts.size() != second.parts.size()) {
    return false;
  }
  for (std::size_t at = known; at < first.parts.size(); ++at) {
    const std::string_view added = first.parts[at]->text;
    if (added != second.parts[at]->text ||
        (added.find('^') != std::string_view::npos && first.text != second.text)) {
      return false;
    }
  }
  return true;
}

}  // namespace

// Each function returns false after it has recorded a difference.
class field_plan::comparison {
 public:
  struct place {
    const schema_node* owner = nullptr;  // the innermost local struct
    std::size_t field = 0;
    bool is_in_key = false;
    unsigned replies = 0;  // around it
  };

  comparison(field_plan& plan, std::string_view local, detail::origin source) noexcept
      : plan_(&plan),
        is_peer_(source == detail::origin::peer),
        has_own_functions_(local.find('*') != std::string_view::npos) {}

  bool compare(const schema_node& local, const schema_node& other, const place& where) {
    if (!have_same_shape(local, other) || (where.replies > 1 && local.text != other.text)) {
      return refuse(where, shown(local) + " here, " + shown(other) + " there");
    }
    if (local.kind == schema_kind::fixed) {
      return compare_times(local, other, where);
    }
    if (local.kind == schema_kind::structure) {
      return compare_structs(local, other, where);
    }
    const std::size_t common = std::min(local.parts.size(), other.parts.size());
    if (local.parts.size() != other.parts.size()) {
      (common == local.parts.size() ? plan_->unknown_alternative_ : plan_->missing_alternative_) =
          "alternative " + std::to_string(common + 1) +
          (where.owner == nullptr ? "" : " in " + name_of_field(*where.owner, where.field));
    }
    for (std::size_t at = 0; at < common; ++at) {
      place inner = where;
      const bool has_keys = local.kind == schema_kind::set || local.kind == schema_kind::map;
      inner.is_in_key = where.is_in_key || (has_keys && at == 0);
      inner.replies += local.kind == schema_kind::reply ? 1 : 0;
      if (!compare(*local.parts[at], *other.parts[at], inner)) {
        return false;
      }
    }
    return true;
  }

 private:
  [[nodiscard]] bool have_same_shape(const schema_node& local,
                                     const schema_node& other) const noexcept {
    if (local.kind != other.kind || local.field != other.field || local.version != other.version ||
        (is_peer_ && local.name != other.name)) {
      return false;
    }
    switch (local.kind) {
      case schema_kind::fixed:
        return with_common_times(local.text) == with_common_times(other.text);
      case schema_kind::ref:
        return local.text == other.text;
      case schema_kind::structure:
      case schema_kind::variant:
        return true;
      case schema_kind::recursion:
        return local.enclosing->depth == other.enclosing->depth;
      default:
        return local.size == other.size && local.parts.size() == other.parts.size();
    }
  }

  // The archives convert all times of one form, also within serialization functions, whose times
  // are in no schema. Rounding to microseconds could make two keys equal.
  bool compare_times(const schema_node& local, const schema_node& other, const place& where) {
    using enum detail::time_form;
    const auto form = time_form_in(local.text);
    if (!form) {
      return true;
    }
    const auto other_form = time_form_in(other.text);
    auto& planned = plan_->other_forms_.at(static_cast<std::size_t>(*form));
    const bool rounds = form == microseconds || (is_peer_ && form == nanoseconds);
    if ((planned && planned != other_form) ||
        (form != other_form && (has_own_functions_ || (where.is_in_key && rounds)))) {
      return refuse(where, shown(local) + " here, " + shown(other) + " there");
    }
    planned = other_form;
    return true;
  }

  bool compare_structs(const schema_node& local, const schema_node& other, place where) {
    const std::size_t known = local.parts.size();
    const std::size_t common = std::min(known, other.parts.size());
    for (where.owner = &local, where.field = 0; where.field < common; ++where.field) {
      if (!compare(*local.parts[where.field], *other.parts[where.field], where)) {
        return false;
      }
    }
    if (!check_added(other, common, where) || (is_peer_ && !check_added(local, common, where))) {
      return false;
    }
    const auto [entry, is_new] = plan_->other_structs_.try_emplace(
        detail::struct_key(local.name, local.version, known), &other);
    if (!is_new && !has_same_added_fields(*entry->second, other, known)) {
      return refuse({}, "two structs with the name " + std::string(local.name) +
                            " have changed in different ways");
    }
    if (common < other.parts.size() && plan_->unknown_field_.empty()) {
      plan_->unknown_field_ = name_of_field(other, common);
    }
    if (common < known && plan_->missing_field_.empty()) {
      plan_->missing_field_ = name_of_field(local, common);
    }
    if (common < known && plan_->dropped_field_.empty() && !local.name.starts_with("casty.") &&
        !local.name.starts_with("casty::")) {
      plan_->dropped_field_ = name_of_field(local, common);
    }
    return true;
  }

  bool check_added(const schema_node& owner, std::size_t first, place where) {
    for (where.owner = &owner, where.field = first; where.field < owner.parts.size();
         ++where.field) {
      if (where.is_in_key) {
        return refuse(where, "it is added to the key of a map or set");
      }
      if (const schema_node* const found = find_unskippable(*owner.parts[where.field], checked_)) {
        return refuse(where, "it is added, and " + shown(*found) + " in it cannot be skipped");
      }
    }
    return true;
  }

  bool refuse(const place& where, const std::string& reason) {
    plan_->difference_ =
        where.owner == nullptr ? reason : name_of_field(*where.owner, where.field) + ": " + reason;
    return false;
  }

  field_plan* plan_;
  bool is_peer_;
  bool has_own_functions_;
  std::set<const schema_node*> checked_;
};

field_plan::field_plan(std::string_view local, std::string_view other, detail::origin source,
                       const detail::type_names* names, std::string_view signature)
    : other_text_(other), other_(other_text_) {
  const form_tree own(local, names);
  if (own.root() == nullptr || other_.root() == nullptr) {
    difference_ = "a schema is too long, too deep or invalid";
    return;
  }
  comparison(*this, local, source).compare(*own.root()->node, *other_.root(), {});
  if (names != nullptr) {
    names_ = names_plan(*own.root(), *other_.root(), signature, source == detail::origin::peer);
  }
}

std::size_t field_plan::bytes() const noexcept {
  return sizeof(field_plan) + other_text_.size() + (2 * other_.size() * sizeof(schema_node));
}

std::uint64_t field_plan::common_fields(std::uint64_t key, std::uint64_t known) const noexcept {
  const auto found = other_structs_.find(key);
  return found == other_structs_.end()
             ? known
             : std::min<std::uint64_t>(known, found->second->parts.size());
}

void field_plan::skip_fields(byte_reader& from, std::uint64_t key, std::uint64_t known,
                             std::uint64_t stored) const {
  const auto found = other_structs_.find(key);
  if (found == other_structs_.end() || found->second->parts.size() != stored) {
    detail::throw_other_fields(from, stored, known);
  }
  skip_values(from, node_list(found->second->parts).subspan(known));
}

std::uint64_t detail::common_fields(const field_plan& plan, std::uint64_t key,
                                    std::uint64_t known) noexcept {
  return plan.common_fields(key, known);
}

void detail::check_alternative(const field_plan& plan, byte_reader next, std::size_t known) {
  if (!plan.unknown_alternative().empty() && next.read_number<std::uint32_t>() >= known) {
    throw error(errc::schema_mismatch,
                "a later program has written the value; it has " + plan.unknown_alternative());
  }
}

std::int64_t detail::local_enumerator(const field_plan& plan, std::uint64_t key,
                                      std::int64_t other) {
  return plan.names().local_value(key, other);
}

std::int64_t detail::other_enumerator(const field_plan& plan, std::uint64_t key,
                                      std::int64_t local) {
  return plan.names().other_value(key, local);
}

void input_archive::skip_fields(std::uint64_t key, std::uint64_t known, std::uint64_t stored) {
  value_.plan->skip_fields(value_.from, key, known, stored);
}

}  // namespace casty::wire
