#include "sharding/storage/prefix_check.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string_view>

#include "sharding/storage/journal_calls.hpp"
#include "sharding/storage/storage_layout.hpp"
#include "wire/fixed_name.hpp"

namespace casty::sharding {

// New fields come last.
struct prefix_record {
  static constexpr fixed_name stored_name{"casty.name_prefix"};

  std::string prefix = {};
};

namespace {

constexpr std::size_t page_names_max = 64;

bool is_name_of_user(std::string_view name) {
  return !name.empty() && !name.starts_with("casty.") && !parse_own_name(name);
}

std::string refusal_for(const std::string& type, const std::string& prefix,
                        std::string_view stored_name) {
  constexpr std::size_t shown_bytes_max = 64;
  return "'" + type + "' would begin empty: the storage has '" +
         std::string(stored_name.substr(0, shown_bytes_max)) + "', but the prefix is '" + prefix +
         "'; set name_prefix to the former beginning of its entity_id, or set starts_empty to " +
         "begin without these entities";
}

// Release 0.7 stores an empty mark, and only for the default prefix.
std::string prefix_in(const stored_value& record, const std::string& type) {
  return record.type.label().name == wire::name_of<prefix_record>
             ? decode_own<prefix_record>(record).prefix
             : type + '/';
}

// A prefix that was completed after an import still fits the names. The status of that import
// refuses it, with a better remedy.
bool is_left_behind(std::string_view name, const std::string& former, const std::string& prefix) {
  const bool is_completed = prefix.starts_with(former) && name.starts_with(prefix);
  return !name.empty() && name.starts_with(former) && !is_completed;
}

// Empty if no entity has the prefix. Usually the first name decides, so the pages grow from there.
task<std::string> first_name_with(detail::cell* self, journal store, std::string prefix) {
  std::size_t count = 1;
  for (std::string previous = prefix; previous.starts_with(prefix);
       count = std::min(4 * count, page_names_max)) {
    const entity_page page = co_await list_names(self, store, previous, count);
    if (page.entities.empty()) {
      break;
    }
    const auto found = std::ranges::find_if(page.entities, is_name_of_user);
    if (found != page.entities.end()) {
      co_return found->starts_with(prefix) ? *found : "";
    }
    previous = page.entities.back();
  }
  co_return "";
}

}  // namespace

std::string check_prefix_in_file(streams::stream_source& file, const start_guard& guard) {
  const std::string name = "casty.prefix/" + guard.type;
  const std::string prefix = guard.name_prefix.value_or("");
  const std::optional<stored_value> record = file.note(name);
  if (record && prefix_in(*record, guard.type) == prefix) {
    return {};
  }
  const streams::journal_contents contents = file.contents();
  const auto* const own = contents.find(guard.type);
  if (own != nullptr && is_name_of_user(own->sample) && !guard.starts_empty &&
      (record ? is_left_behind(own->sample, prefix_in(*record, guard.type), prefix)
              : guard.searches_for_prefix && !own->sample.starts_with(prefix))) {
    return refusal_for(guard.type, prefix, own->sample);
  }
  file.save_note(name, stored_value::of(prefix_record{prefix}));
  return {};
}

task<std::string> check_prefix_in_stream(detail::cell* self, journal store, std::string type,
                                         std::string prefix) {
  auto finding_own = first_name_with(self, store, prefix);
  if (const std::string own = co_await finding_own; !own.empty()) {
    co_return "";
  }
  auto finding_any = first_name_with(self, store, "");
  const std::string other = co_await finding_any;
  co_return other.empty() || other.starts_with(prefix) ? "" : refusal_for(type, prefix, other);
}

task<std::string> check_prefix_in_journal(detail::cell* self, journal store, start_guard guard,
                                          bool has_run) {
  const std::string name = "casty.prefix/" + guard.system + '/' + guard.type;
  const std::string prefix = guard.name_prefix.value_or("");
  auto loading = reply_of_journal(begin_snapshot_load(self, store, name));
  const snapshot_result found = co_await loading;
  if (found.newest) {
    const std::string former = prefix_in(found.newest->state, guard.type);
    if (former == prefix) {
      co_return "";
    }
    auto finding = first_name_with(self, store, former);
    const std::string left = co_await finding;
    if (is_left_behind(left, former, prefix) && !guard.starts_empty) {
      co_return refusal_for(guard.type, prefix, left);
    }
  } else if (has_run && guard.searches_for_prefix && prefix == guard.type + '/') {
    auto checking = check_prefix_in_stream(self, store, guard.type, prefix);
    if (std::string refusal = co_await checking; !refusal.empty()) {
      co_return refusal;
    }
  }
  const stored_snapshot record{found.newest ? found.newest->sequence + 1 : 1,
                               stored_value::of(prefix_record{prefix})};
  co_await write_snapshot(self, store, name, record, 1);
  co_return "";
}

}  // namespace casty::sharding
