// Decides how the bytes with a stored label are read into a type of this program.
#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "casty/core/error.hpp"
#include "casty/wire/codec.hpp"
#include "wire/field_plan.hpp"
#include "wire/label_marks.hpp"

namespace casty::wire::detail {

namespace {

// A recovery asks for the same few plans again and again.
std::shared_ptr<const field_plan> cached_plan_for(std::string_view local, std::string_view stored,
                                                  const type_names* names = nullptr,
                                                  std::string_view signature = {}) {
  struct cached_plan {
    const type_names* names;
    std::string local;
    std::string signature;
    std::shared_ptr<const field_plan> plan;
  };
  constexpr std::size_t cached_max = 64;
  thread_local std::vector<cached_plan> cache;
  for (const cached_plan& each : cache) {
    if (each.names == names && each.plan->other_schema() == stored && each.local == local &&
        each.signature == signature) {
      return each.plan;
    }
  }
  if (cache.size() == cached_max) {
    cache.erase(cache.begin());
  }
  cache.push_back(
      {names, std::string(local), std::string(signature),
       std::make_shared<const field_plan>(local, stored, origin::storage, names, signature)});
  return cache.back().plan;
}

// A label of release 0.7 or earlier has no mark, so its names count as those of this program.
bool is_own_label(const type_label& stored, const stored_labels& local) noexcept {
  return (stored.description == local.titled.description ||
          stored.description == local.plain.description) &&
         (!stored.name.starts_with(mark_opening) || stored.name == local.whole.name);
}

}  // namespace

stored_plan::stored_plan(const type_label& stored, const stored_labels& local, bool* has_skipped) {
  if (is_own_label(stored, local)) [[likely]] {
    return;
  }
  missing = missing_fields::defaulted;
  const bool is_extended = extends(local.plain.description, stored.description);
  if (is_extended && local.names == nullptr) {
    return;
  }
  fields = cached_plan_for(local.plain.description, stored.description, local.names,
                           signature_in(stored));
  const names_plan& names = fields->names();
  const bool needs_fields = !is_extended || names.affects_values();
  const bool skips = !fields->unknown_field().empty();
  if (needs_fields && (!fields->fits() || (skips && has_skipped == nullptr))) {
    throw_unreadable(stored, local.plain);
  }
  if (!names.refusal().empty()) {
    throw error(errc::schema_mismatch,
                "the stored " + std::string(name_without_mark(stored.name)) +
                    " would be misread: " + names.refusal() +
                    "; undo that change, or give the type a new version and an upcaster; if the "
                    "stored values are right, raise names_revision in its casty::schema");
  }
  if (!needs_fields) {
    fields = nullptr;
  } else if (skips) {
    *has_skipped = true;
  }
}

stored_plan::~stored_plan() = default;

bool has_more_fields(std::string_view stored, std::string_view local) {
  if (extends(local, stored)) {
    return false;
  }
  const auto plan = cached_plan_for(local, stored);
  return extends(stored, local) ||
         (plan->fits() && !(plan->unknown_field() + plan->unknown_alternative()).empty());
}

}  // namespace casty::wire::detail
