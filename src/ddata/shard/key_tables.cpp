#include "ddata/shard/key_tables.hpp"

#include <string_view>

namespace casty::ddata {

namespace {

// The bytes that a checkpoint needs besides the key and the value.
constexpr std::size_t entry_overhead = 6;

}  // namespace

void key_tables::select(const record& selection) noexcept {
  selection_ = selection;
  counter_ = nullptr;
  part_ = nullptr;
}

void key_tables::apply(const record& operation, std::string& replies) {
  const auto code = static_cast<op_code>(operation.code);
  if (code == op_code::counter_add || code == op_code::counter_subtract) {
    change_counter(operation, replies);
  } else if (code == op_code::counter_get) {
    const auto found = counters_.find(selection_.key);
    reply_with(replies, reply_code::done,
               found == counters_.end() ? 0 : static_cast<std::uint64_t>(found->second));
  } else if (code == op_code::destroy) {
    destroy(replies);
  } else if (find_part(replies)) {
    apply_to_part(operation, replies);
  }
}

void key_tables::change_counter(const record& operation, std::string& replies) {
  if (counter_ == nullptr) {
    const auto found = counters_.find(selection_.key);
    counter_ = found == counters_.end() ? nullptr : &found->second;
  }
  const std::int64_t former = counter_ == nullptr ? 0 : *counter_;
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
    counter_ = &counters_[std::string(selection_.key)];
    bytes_ += selection_.key.size() + entry_overhead;
  }
  *counter_ = next;
  reply_with(replies, reply_code::done, static_cast<std::uint64_t>(next));
}

// It also removes a part with another definition, which a handle has left after an earlier destroy.
void key_tables::destroy(std::string& replies) {
  bool had_content = false;
  if (const auto counter = counters_.find(selection_.key); counter != counters_.end()) {
    had_content = true;
    bytes_ -= selection_.key.size() + entry_overhead;
    counters_.erase(counter);
  } else if (const auto part = parts_.find(selection_.key); part != parts_.end()) {
    had_content = !part->second.entries.empty();
    for (const auto& [key, value] : part->second.entries) {
      bytes_ -= key.size() + value.bytes.size() + entry_overhead;
    }
    parts_.erase(part);
  }
  select(selection_);
  reply_with(replies, reply_code::done, had_content ? 1 : 0);
}

bool key_tables::find_part(std::string& replies) {
  if (part_ != nullptr) {
    return true;
  }
  const auto found = parts_.find(selection_.key);
  if (found == parts_.end()) {
    return true;
  }
  const map_part& part = found->second;
  if (part.key_schema != selection_.other) {
    // `structure::adopt_key_schema` parses this text.
    reply_with(replies, errc::schema_mismatch,
               "its keys are " + part.key_schema + ", not " + std::string(selection_.other));
  } else if (part.shards != selection_.count) {
    reply_with(replies, errc::bad_argument,
               "it was defined with shards = " + std::to_string(part.shards) + ", not " +
                   std::to_string(selection_.count));
  } else {
    part_ = &found->second;
  }
  return part_ != nullptr;
}

key_tables::map_part& key_tables::ensure_part() {
  if (part_ == nullptr) {
    part_ = &parts_[std::string(selection_.key)];
    *part_ = {selection_.count, std::string(selection_.other)};
  }
  return *part_;
}

void key_tables::apply_to_part(const record& operation, std::string& replies) {
  const auto done = [&](std::uint64_t number) { reply_with(replies, reply_code::done, number); };
  switch (static_cast<op_code>(operation.code)) {
    case op_code::get:
      if (const data_value* const value = find(operation.key)) {
        reply_with_value(*value, replies);
      } else {
        reply_with(replies, reply_code::absent);
      }
      break;
    case op_code::contains:
      done(find(operation.key) == nullptr ? 0 : 1);
      break;
    case op_code::size:
      done(part_ == nullptr ? 0 : part_->entries.size());
      break;
    case op_code::page:
      read_page(operation, replies);
      break;
    case op_code::define:
      ensure_part().is_defined = true;
      done(0);
      break;
    case op_code::put:
      put(operation, replies);
      break;
    case op_code::erase:
      done(erase(operation.key) ? 1 : 0);
      break;
    case op_code::compare_and_set:
      compare_and_set(operation, replies);
      break;
    default:
      reply_with(replies, errc::bad_argument, "the structure does not have this operation");
  }
}

const data_value* key_tables::find(std::string_view key) const {
  if (part_ == nullptr) {
    return nullptr;
  }
  const auto found = part_->entries.find(key);
  return found == part_->entries.end() ? nullptr : &found->second;
}

std::pair<data_value*, bool> key_tables::ensure_entry(std::string_view key) {
  entry_table& entries = ensure_part().entries;
  auto place = entries.lower_bound(key);
  const bool is_new = place == entries.end() || place->first != key;
  if (is_new) {
    place = entries.emplace_hint(place, key, data_value());
    bytes_ += key.size() + entry_overhead;
  }
  return {&place->second, is_new};
}

void key_tables::assign(data_value& stored, std::string_view value) {
  bytes_ += value.size() - stored.bytes.size();
  stored.bytes.assign(value);
  if (stored.bytes.capacity() > (2 * value.size()) + sizeof(std::string)) {
    stored.bytes.shrink_to_fit();
  }
  stored.label = labels_->add(selection_.value);
}

void key_tables::put(const record& operation, std::string& replies) {
  const auto [stored, is_new] = ensure_entry(operation.key);
  if (!is_new && (operation.number & put_flags::keeps_unknown_fields) != 0 &&
      labels_->of(*stored) != selection_.value) {
    const wire::type_label former = label_in(labels_->of(*stored));
    const wire::type_label own = label_in(selection_.value);
    if (former.name == own.name &&
        wire::detail::has_more_fields(former.description, own.description)) {
      reply_with(replies, errc::schema_mismatch,
                 "the stored value has unknown fields, which only drops_unknown_fields replaces: " +
                     std::string(former.description));
      return;
    }
  }
  assign(*stored, operation.value);
  reply_with(replies, reply_code::done, is_new ? 1 : 0);
}

bool key_tables::erase(std::string_view key) {
  if (part_ == nullptr) {
    return false;
  }
  const auto found = part_->entries.find(key);
  if (found == part_->entries.end()) {
    return false;
  }
  bytes_ -= key.size() + found->second.bytes.size() + entry_overhead;
  part_->entries.erase(found);
  if (part_->entries.empty() && !part_->is_defined) {
    parts_.erase(parts_.find(selection_.key));
    part_ = nullptr;
  }
  return true;
}

void key_tables::reply_with_value(const data_value& value, std::string& replies) const {
  append(replies, {.code = code_of(reply_code::value),
                   .key = labels_->unless(selection_.value, value),
                   .value = value.bytes});
}

// Only the client can compare the bytes of two schemas.
void key_tables::compare_and_set(const record& operation, std::string& replies) {
  const data_value* const stored = find(operation.key);
  bool matches = (stored != nullptr) == ((operation.number & cas_flags::has_expected) != 0);
  if (matches && stored != nullptr) {
    const record expected = record_reader(operation.other).next();
    if (labels_->unless(selection_.value, *stored) != expected.key) {
      reply_with_value(*stored, replies);
      return;
    }
    matches = stored->bytes == expected.value;
  }
  if (matches && (operation.number & cas_flags::has_desired) != 0) {
    assign(*ensure_entry(operation.key).first, operation.value);
  } else if (matches) {
    erase(operation.key);
  }
  reply_with(replies, reply_code::done, matches ? 1 : 0);
}

void key_tables::read_page(const record& operation, std::string& replies) const {
  static const entry_table no_entries;
  const entry_table& entries = part_ == nullptr ? no_entries : part_->entries;
  auto next = operation.mark == 0 ? entries.begin() : entries.upper_bound(operation.key);
  std::string page;
  for (std::uint64_t count = 0;
       next != entries.end() && count < operation.number && page.size() < operation.count;
       ++next, ++count) {
    append(page, {.key = next->first,
                  .value = next->second.bytes,
                  .other = labels_->unless(selection_.value, next->second)});
  }
  append(replies, {.code = code_of(reply_code::value),
                   .number = next == entries.end() ? 0U : 1U,
                   .value = page});
}

void key_tables::save(std::string& to) const {
  for (const auto& [id, value] : counters_) {
    append(to, {.code = code_of(state_code::counter), .number = zigzag(value), .key = id});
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
                  .key = key,
                  .value = value.bytes});
    }
  }
}

void key_tables::restore(const record& saved) {
  if (saved.code == code_of(state_code::counter)) {
    counters_.emplace_hint(counters_.end(), saved.key, unzigzag(saved.number));
    bytes_ += saved.key.size() + entry_overhead;
  } else if (saved.code == code_of(state_code::map)) {
    parts_.emplace_hint(parts_.end(), saved.key,
                        map_part{saved.count, std::string(saved.other), saved.number != 0});
  } else if (!parts_.empty()) {
    entry_table& entries = parts_.rbegin()->second.entries;
    entries.emplace_hint(entries.end(), saved.key, labels_->restored(saved));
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

}  // namespace casty::ddata
