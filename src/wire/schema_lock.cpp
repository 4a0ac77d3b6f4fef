#include "casty/wire/schema_lock.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "core/containers.hpp"
#include "wire/field_plan.hpp"
#include "wire/lock_file.hpp"
#include "wire/lock_json.hpp"
#include "wire/lock_names.hpp"
#include "wire/lock_traits.hpp"
#include "wire/spelling.hpp"

namespace casty::wire {

namespace {

using detail::locked_type;
using detail::origin;

// A reader takes the alternatives that it has, and fails only for a value with another one.
judgement judge_alternatives(const field_plan& plan) {
  if (!plan.unknown_alternative().empty()) {
    return {compatibility::broken, plan.unknown_alternative() + " is removed"};
  }
  return plan.missing_alternative().empty()
             ? judgement()
             : judgement{compatibility::no_rollback, plan.missing_alternative() + " is new"};
}

std::string text_of_changes(const field_plan& plan) {
  const std::string added = plan.missing_field().empty() ? "" : plan.missing_field() + " is new";
  const std::string removed =
      plan.unknown_field().empty() ? "" : plan.unknown_field() + " is removed";
  if (added.empty() && removed.empty()) {
    return "a struct in it has another name, or a time has another unit";
  }
  return added + (added.empty() || removed.empty() ? "" : ", and ") + removed;
}

judgement judge_sent(const locked_type& type, const type_label& locked) {
  const std::string other =
      respell({type.label.description, type.spelled}, locked.description).text;
  const field_plan plan(type.label.description, other, origin::peer);
  if (!plan.fits()) {
    return {compatibility::broken, plan.difference()};
  }
  if (type.is_exact && !plan.has_same_fields()) {
    return {compatibility::broken, text_of_changes(plan) + ", but the type is exact"};
  }
  if (judgement found = judge_alternatives(plan); found.verdict != compatibility::same) {
    return found;
  }
  if (other != locked.description) {
    return {compatibility::no_rollback, "its schema was " + std::string(locked.description)};
  }
  return {compatibility::compatible, text_of_changes(plan)};
}

// The decision of `decode_stored`, for equal versions. Empty if the reader can read the bytes.
std::string obstacle_of(std::string_view reader, std::string_view writer, bool is_exact) {
  if (extends(reader, writer)) {
    return {};
  }
  const field_plan plan(reader, writer, origin::storage);
  return plan.fits() && is_exact && !plan.unknown_field().empty()
             ? plan.unknown_field() + " is not skipped, because the type is exact"
             : plan.difference();
}

// Null if each version of the type is above the locked one.
const locked_type* reader_of(const locked_type& type, const type_label& locked) {
  const locked_type* reader = &type;
  while (reader != nullptr && reader->label.version > locked.version) {
    reader = reader->older;
  }
  return reader;
}

judgement judge_stored(const locked_type& type, const type_label& locked) {
  const locked_type* const reader = reader_of(type, locked);
  const std::string versions = "version " + std::to_string(type.label.version) + " here, " +
                               std::to_string(locked.version) + " there";
  if (reader == nullptr || reader->label.version != locked.version) {
    return {compatibility::broken, versions + ", and no upcaster reads that"};
  }
  const std::string_view own = reader->label.description;
  if (std::string obstacle = obstacle_of(own, locked.description, reader->is_exact);
      !obstacle.empty()) {
    return {compatibility::broken, std::move(obstacle)};
  }
  const field_plan plan(own, locked.description, origin::storage);
  if (judgement found = judge_alternatives(plan); found.verdict != compatibility::same) {
    return found;
  }
  if (reader != &type) {
    return {compatibility::no_rollback, versions};
  }
  if (type.label.name != locked.name) {
    return {compatibility::no_rollback, "its name was " + std::string(locked.name)};
  }
  if (std::string obstacle = obstacle_of(locked.description, own, type.is_exact);
      !obstacle.empty()) {
    return {compatibility::no_rollback, std::move(obstacle)};
  }
  return {compatibility::compatible, text_of_changes(plan)};
}

// Calls, reminders and deliveries are never read in part: a retried payment could otherwise lose
// its currency, and keep its idempotency key.
bool is_read_whole(const detail::locked_program& program, const locked_type& type) {
  const std::string_view name = type.label.name;
  if (!type.is_stored) {
    return name.starts_with("casty.answered.") || name.starts_with("casty.unanswered.");
  }
  const auto is_sent_twin = [&type](const locked_type* each) {
    return !each->is_stored && each->label.description == type.label.description;
  };
  const auto is_reply = [](const schema_node* field) { return field->kind == schema_kind::reply; };
  const schema_tree schema(type.label.description);
  return type.is_call || std::ranges::count(program.whole_types, &type) != 0 ||
         std::ranges::any_of(program.types, is_sent_twin) ||
         (schema.root() != nullptr && std::ranges::any_of(schema.root()->parts, is_reply));
}

judgement judge_whole(const locked_type& reader, const type_label& locked) {
  const field_plan plan(reader.label.description, locked.description, origin::storage);
  if (!plan.unknown_field().empty()) {
    return {compatibility::broken,
            plan.unknown_field() + " is removed, and this program refuses stored values with it"};
  }
  if (!plan.missing_field().empty()) {
    return {compatibility::no_rollback,
            plan.missing_field() + " is new, and the locked release refuses stored values with it"};
  }
  return {};
}

// Another compiler's spelling counts only if it fits no other name of the program.
bool reads_name(const detail::locked_program& program, const locked_type& type,
                std::string_view name) {
  const auto fits = [&](const locked_type* each) {
    return each->is_titled(name) ||
           respell({each->label.name, each->spelled}, name).text == each->label.name;
  };
  const auto competes = [&](const locked_type* each) {
    return each->label.name != type.label.name && fits(each);
  };
  return type.is_titled(name) || (fits(&type) && std::ranges::none_of(program.types, competes));
}

judgement judge(const detail::locked_program& program, const locked_type& type,
                const lock_file& lock) {
  const auto is_same = [&](const type_label& locked) {
    return locked.description == type.label.description;
  };
  const bool is_locked = std::ranges::any_of(lock.types, is_same);
  judgement worst;
  for (const type_label& each : lock.types) {
    if (is_locked ? !is_same(each) : !reads_name(program, type, each.name)) {
      continue;
    }
    if (!is_locked) {
      worst.keep_worse(type.is_stored ? judge_stored(type, each) : judge_sent(type, each));
    }
    if (const locked_type* const reader = is_locked ? &type : reader_of(type, each)) {
      worst.keep_worse(judge_names(*reader, each, lock));
      worst.keep_worse(judge_traits(program, *reader, each, lock));
      if (!is_locked && is_read_whole(program, type)) {
        worst.keep_worse(judge_whole(*reader, each));
      }
    }
  }
  if (!is_locked && worst.verdict == compatibility::same) {
    return {compatibility::no_rollback, "the type is new"};
  }
  return worst;
}

using judgements = std::map<std::string_view, judgement>;  // by the name of the type

void judge_routes(const detail::locked_program& program, const lock_file& lock,
                  judgements& by_name) {
  for (const type_label& locked : lock.types) {
    bool is_served = false;
    for (const detail::locked_route& each : program.routes) {
      if (reads_name(program, *each.request, locked.name)) {
        is_served = true;
        by_name[each.request->label.name].keep_worse(judge_json(each, locked, lock));
      }
    }
    if (!is_served && was_exposed(locked, lock)) {
      by_name[locked.name].keep_worse({compatibility::broken, "its HTTP route is removed"});
    }
  }
}

void judge_protocols(const detail::locked_program& program, const lock_file& lock,
                     judgements& by_name) {
  for (const std::string_view name : lock.protocol_names) {
    const auto has_this_name = [name](const detail::spelled_text& own) {
      return respell(own, name).text == own.text;
    };
    if (std::ranges::none_of(program.protocol_names, has_this_name)) {
      by_name[name].keep_worse({compatibility::broken, "the protocol is removed or renamed"});
    }
  }
}

}  // namespace

std::string_view to_string(compatibility verdict) noexcept {
  switch (verdict) {
    case compatibility::same:
      return "same";
    case compatibility::compatible:
      return "compatible";
    case compatibility::no_rollback:
      return "no_rollback";
    case compatibility::broken:
      break;
  }
  return "broken";
}

std::vector<lock_finding> detail::check_lock(const locked_program& program, std::string_view lock) {
  const lock_file file = lock_file::parse(lock);
  judgements by_name;
  for (const locked_type* const each : program.types) {
    by_name[each->label.name].keep_worse(judge(program, *each, file));
  }
  for (const type_label& locked : file.types) {
    const auto reads = [&](const locked_type* each) {
      return reads_name(program, *each, locked.name);
    };
    if (std::ranges::none_of(program.types, reads)) {
      by_name[locked.name].keep_worse({compatibility::broken, "the type is removed"});
    }
  }
  for (const locked_sample& each : program.samples) {
    const auto locked = file.samples.find(each.description);
    if (locked != file.samples.end() && locked->second != digits_of(each.bytes)) {
      by_name[each.description.substr(0, each.description.rfind('/'))].keep_worse(
          {compatibility::broken, "its sample has other bytes, but the same version"});
    }
  }
  judge_routes(program, file, by_name);
  judge_protocols(program, file, by_name);
  return transformed(by_name, [](const auto& each) {
    return lock_finding{std::string(each.first), each.second.verdict, each.second.reason};
  });
}

}  // namespace casty::wire
