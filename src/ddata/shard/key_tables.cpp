#include "ddata/shard/key_tables.hpp"

#include <string_view>

#include "wire/label_marks.hpp"

namespace casty::ddata {

namespace {

// The bytes that a checkpoint needs besides the key and the value.
constexpr std::size_t entry_overhead = 6;

// True if it has replied. An exception would leave a part of the batch applied, but not stored.
bool refuse_lost_fields(std::string_view stored_label, std::string_view own_label,
                        std::string& replies) {
  try {
    const wire::type_label former = label_in(stored_label);
    const wire::type_label own = label_in(own_label);
    if (former.name != own.name ||
        !wire::detail::has_more_fields(former.description, own.description)) {
      return false;
    }
    reply_with(replies, errc::schema_mismatch,
               "the stored value has unknown fields, which only drops_unknown_fields replaces: " +
                   wire::schema_without_mark(former.description));
  } catch (const error&) {
    reply_with(replies, errc::corrupt, "the label of the stored or the new value is damaged");
  }
  return true;
}

}  // namespace

void key_tables::select(const selection_fields& selection) noexcept {
  selection_ = selection;
  counter_ = nullptr;
  part_ = nullptr;
}

void key_tables::apply(const record& operation, const terms_fields& terms, std::string& replies) {
  deadline_ = terms.has_time() ? now_ + terms.time : duration();
  const auto code = static_cast<op_code>(operation.code);
  if (code == op_code::counter_add || code == op_code::counter_subtract) {
    change_counter(operation, replies);
  } else if (code == op_code::counter_get) {
    reply_with(replies, reply_code::done,
               find_counter() ? static_cast<std::uint64_t>(counter_->second) : 0);
  } else if (code == op_code::destroy) {
    reply_with(replies, reply_code::done, destroy() ? 1 : 0);
  } else if (find_part(replies)) {
    apply_to_part(operation, replies);
  }
}

void key_tables::advance_to(duration now) {
  now_ = now;
  std::set<channel_name> watched;  // sorted, because a checkpoint reorders equal deadlines
  while (const std::optional<lifetimes::subject> due = lifetimes_.first_due(now)) {
    select({*due->id});
    if (due->id == due->key) {
      destroy();
    } else {
      part_ = &parts_.at(*due->id);
      if (feed_->is_watched(*due->id, *due->key)) {
        watched.emplace(*due->id, *due->key);
      }
      remove(*due->key);
    }
  }
  for (const channel_name& each : watched) {
    feed_->add_change(each, std::nullopt);
  }
  select({});
}

bool key_tables::find_counter() {
  if (counter_ == nullptr) {
    if (const auto found = counters_.find(selection_.id); found != counters_.end()) {
      counter_ = &*found;
    }
  }
  return counter_ != nullptr;
}

void key_tables::expire(std::string_view key, std::string& replies) {
  const entry* const found = find(key);
  if (found != nullptr) {
    lifetimes_.set(*part_id_, found->first, deadline_);
  } else if (find_counter()) {
    lifetimes_.set(counter_->first, counter_->first, deadline_);
  }
  reply_with(replies, reply_code::done, found != nullptr || counter_ != nullptr ? 1 : 0);
}

void key_tables::change_counter(const record& operation, std::string& replies) {
  const std::int64_t former = find_counter() ? counter_->second : 0;
  const std::int64_t amount = unzigzag(operation.number);
  const bool adds = operation.code == code_of(op_code::counter_add);
  std::int64_t next = 0;
  if (adds ? __builtin_add_overflow(former, amount, &next)
           : __builtin_sub_overflow(former, amount, &next)) {
    reply_with(replies, errc::bad_argument,
               std::to_string(former) + (adds ? " + " : " - ") + std::to_string(amount) +
                   " does not fit into 64 bits");
    return;
  }
  if (counter_ == nullptr) {
    counter_ = &*counters_.emplace(selection_.id, 0).first;
    bytes_ += selection_.id.size() + entry_overhead;
  }
  counter_->second = next;
  if (deadline_ != duration() && lifetimes_.deadline_of(counter_->first) == duration()) {
    lifetimes_.set(counter_->first, counter_->first, deadline_);
  }
  reply_with(replies, reply_code::done, static_cast<std::uint64_t>(next));
}

// It also removes a part with another definition, which a handle has left after an earlier destroy.
bool key_tables::destroy() {
  bool had_content = false;
  if (const auto counter = counters_.find(selection_.id); counter != counters_.end()) {
    had_content = true;
    bytes_ -= selection_.id.size() + entry_overhead;
    lifetimes_.clear(counter->first);
    counters_.erase(counter);
  } else if (const auto part = parts_.find(selection_.id); part != parts_.end()) {
    had_content = !part->second.entries.empty();
    for (const auto& [key, value] : part->second.entries) {
      bytes_ -= key.size() + value.bytes.size() + entry_overhead;
      lifetimes_.clear(key);
      if (feed_->is_watched(selection_.id, key)) {
        feed_->add_change({selection_.id, key}, std::nullopt);
      }
    }
    parts_.erase(part);
  }
  select(selection_);
  return had_content;
}

bool key_tables::find_part(std::string& replies) {
  if (part_ != nullptr) {
    return true;
  }
  const auto found = parts_.find(selection_.id);
  if (found == parts_.end()) {
    return true;
  }
  const map_part& part = found->second;
  if (part.key_schema != selection_.key_schema) {
    // `structure::adopt_key_schema` parses this text.
    reply_with(replies, errc::schema_mismatch,
               "its keys are " + part.key_schema + ", not " + std::string(selection_.key_schema));
  } else if (part.shards != selection_.shards) {
    reply_with(replies, errc::bad_argument,
               "it was defined with shards = " + std::to_string(part.shards) + ", not " +
                   std::to_string(selection_.shards));
  } else {
    part_id_ = &found->first;
    part_ = &found->second;
  }
  return part_ != nullptr;
}

key_tables::map_part& key_tables::ensure_part() {
  if (part_ == nullptr) {
    auto& [id, part] = *parts_.emplace(selection_.id, map_part()).first;
    part_id_ = &id;
    part_ = &part;
    *part_ = {selection_.shards, std::string(selection_.key_schema)};
  }
  return *part_;
}

void key_tables::apply_to_part(const record& operation, std::string& replies) {
  const auto done = [&](std::uint64_t number) { reply_with(replies, reply_code::done, number); };
  switch (static_cast<op_code>(operation.code)) {
    case op_code::get:
      if (const entry* const found = find(operation.key)) {
        reply_with_value(found->second, replies);
      } else {
        reply_with(replies, reply_code::absent);
      }
      break;
    case op_code::contains:
      done(find(operation.key) == nullptr ? 0 : 1);
      break;
    case op_code::size:
      reply_with(replies,
                 part_ != nullptr && part_->is_defined ? reply_code::value : reply_code::done,
                 part_ == nullptr ? 0 : part_->entries.size());
      break;
    case op_code::page:
      read_page(page_fields::from(operation), replies);
      break;
    case op_code::define:
      ensure_part().is_defined = true;
      done(0);
      break;
    case op_code::put:
      put(put_fields::from(operation), replies);
      break;
    case op_code::erase:
      done(erase(operation.key) ? 1 : 0);
      break;
    case op_code::compare_and_set:
      compare_and_set(comparison_fields::from(operation), replies);
      break;
    case op_code::expire:
      expire(operation.key, replies);
      break;
    default:
      reply_with(replies, errc::bad_argument, "the structure does not have this operation");
  }
}

const key_tables::entry* key_tables::find(std::string_view key) const {
  if (part_ == nullptr) {
    return nullptr;
  }
  const auto found = part_->entries.find(key);
  return found == part_->entries.end() ? nullptr : &*found;
}

std::pair<key_tables::entry*, bool> key_tables::ensure_entry(std::string_view key) {
  entry_table& entries = ensure_part().entries;
  auto place = entries.lower_bound(key);
  const bool is_new = place == entries.end() || place->first != key;
  if (is_new) {
    place = entries.emplace_hint(place, key, data_value());
    bytes_ += key.size() + entry_overhead;
  }
  return {&*place, is_new};
}

void key_tables::assign(entry& changed, std::string_view value) {
  lifetimes_.set(*part_id_, changed.first, deadline_);
  data_value& stored = changed.second;
  bytes_ += value.size() - stored.bytes.size();
  stored.bytes.assign(value);
  if (stored.bytes.capacity() > (2 * value.size()) + sizeof(std::string)) {
    stored.bytes.shrink_to_fit();
  }
  stored.label = labels_->add(selection_.label);
  if (feed_->is_watched(selection_.id, changed.first)) {
    feed_->add_change({selection_.id, changed.first}, stored);
  }
}

void key_tables::put(const put_fields& wanted, std::string& replies) {
  const auto [stored, is_new] = ensure_entry(wanted.key);
  if (!is_new && wanted.keeps_unknown_fields && labels_->of(stored->second) != selection_.label &&
      refuse_lost_fields(labels_->of(stored->second), selection_.label, replies)) {
    return;
  }
  assign(*stored, wanted.value);
  reply_with(replies, reply_code::done, is_new ? 1 : 0);
}

bool key_tables::erase(std::string_view key) {
  const bool has_existed = remove(key);
  if (has_existed && feed_->is_watched(selection_.id, key)) {
    feed_->add_change({selection_.id, key}, std::nullopt);
  }
  return has_existed;
}

bool key_tables::remove(std::string_view key) {
  if (part_ == nullptr) {
    return false;
  }
  const auto found = part_->entries.find(key);
  if (found == part_->entries.end()) {
    return false;
  }
  bytes_ -= key.size() + found->second.bytes.size() + entry_overhead;
  lifetimes_.clear(found->first);
  part_->entries.erase(found);
  if (part_->entries.empty() && !part_->is_defined) {
    parts_.erase(parts_.find(selection_.id));
    part_ = nullptr;
  }
  return true;
}

void key_tables::reply_with_value(const data_value& value, std::string& replies) const {
  append(replies, {.code = code_of(reply_code::value),
                   .key = labels_->unless(selection_.label, value),
                   .value = value.bytes});
}

// Only the client can compare the bytes of two schemas.
void key_tables::compare_and_set(const comparison_fields& wanted, std::string& replies) {
  const entry* const stored = find(wanted.key);
  bool matches = (stored != nullptr) == wanted.has_expected;
  if (matches && stored != nullptr) {
    if (labels_->unless(selection_.label, stored->second) != wanted.expected_label) {
      reply_with_value(stored->second, replies);
      return;
    }
    matches = stored->second.bytes == wanted.expected;
  }
  if (matches && wanted.has_desired) {
    assign(*ensure_entry(wanted.key).first, wanted.desired);
  } else if (matches) {
    erase(wanted.key);
  }
  reply_with(replies, reply_code::done, matches ? 1 : 0);
}

void key_tables::read_page(const page_fields& wanted, std::string& replies) const {
  static const entry_table no_entries;
  const entry_table& entries = part_ == nullptr ? no_entries : part_->entries;
  auto next = !wanted.after_key ? entries.begin() : entries.upper_bound(*wanted.after_key);
  std::string page;
  for (std::uint64_t count = 0;
       next != entries.end() && count < wanted.entries_max && page.size() < wanted.bytes_max;
       ++next, ++count) {
    append(page, {.key = next->first,
                  .value = next->second.bytes,
                  .other = labels_->unless(selection_.label, next->second)});
  }
  append(replies, {.code = code_of(reply_code::value),
                   .number = next == entries.end() ? 0U : 1U,
                   .value = page});
}

void key_tables::save(std::string& to) const {
  for (const auto& [id, value] : counters_) {
    append(to, {.code = code_of(state_code::counter),
                .number = zigzag(value),
                .mark = number_of(lifetimes_.deadline_of(id)),
                .key = id});
  }
  for (const auto& [id, part] : parts_) {
    append(to, {.code = code_of(state_code::map),
                .number = part.is_defined ? 1U : 0U,
                .count = part.shards,
                .key = id,
                .other = part.key_schema});
    for (const auto& [key, value] : part.entries) {
      append(to, {.code = code_of(state_code::entry),
                  .number = value.label,
                  .mark = number_of(lifetimes_.deadline_of(key)),
                  .key = key,
                  .value = value.bytes});
    }
  }
}

void key_tables::restore(const record& saved) {
  if (saved.code == code_of(state_code::counter)) {
    const auto counter = counters_.emplace_hint(counters_.end(), saved.key, unzigzag(saved.number));
    lifetimes_.set(counter->first, counter->first, time_in(saved.mark));
    bytes_ += saved.key.size() + entry_overhead;
  } else if (saved.code == code_of(state_code::map)) {
    parts_.emplace_hint(parts_.end(), saved.key,
                        map_part{saved.count, std::string(saved.other), saved.number != 0});
  } else if (!parts_.empty()) {
    entry_table& entries = parts_.rbegin()->second.entries;
    const auto added = entries.emplace_hint(entries.end(), saved.key, labels_->restored(saved));
    lifetimes_.set(parts_.rbegin()->first, added->first, time_in(saved.mark));
    bytes_ += saved.key.size() + saved.value.size() + entry_overhead;
  } else {
    throw error(errc::corrupt, "an entry in a checkpoint has no map");
  }
}

void key_tables::describe(shard_summary& to) const {
  summarize(to, counters_, [](std::int64_t value) { return structure_summary{.size = value}; });
  summarize(to, parts_, [](const map_part& part) {
    return structure_summary{.size = static_cast<std::int64_t>(part.entries.size())};
  });
}

void key_tables::list(std::vector<listed_structure>& to, const list_range& range) const {
  for (auto each = counters_.upper_bound(range.after_id);
       each != counters_.end() && to.size() < range.rows_max; ++each) {
    to.push_back({each->first, each->second});
  }
  for (auto each = parts_.upper_bound(range.after_id);
       each != parts_.end() && to.size() < range.rows_max; ++each) {
    to.push_back({each->first, std::ssize(each->second.entries)});
  }
}

}  // namespace casty::ddata
