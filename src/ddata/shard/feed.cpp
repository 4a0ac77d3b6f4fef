#include "ddata/shard/feed.hpp"

#include <algorithm>

namespace casty::ddata {
namespace {

// A replay depends on both limits.
constexpr std::size_t feed_bytes_max = std::size_t{4} << 20U;
constexpr std::size_t topic_entities_max = 10'000;

}  // namespace

const feed::channel* feed::find(const channel_view& name) const {
  const auto found = channels_.find(name);
  return found == channels_.end() ? nullptr : &found->second;
}

std::vector<std::string_view> feed::topics_of(const entity_address& entity) const {
  std::vector<std::string_view> ids;
  const std::string topics(1, static_cast<char>(data_kind::topic));
  for (auto each = channels_.lower_bound(channel_view(topics, {})); each != channels_.end();
       ++each) {
    if (each->second.entities.contains(entity)) {
      ids.emplace_back(each->first.first);
    }
  }
  return ids;
}

void feed::apply(const session_id& session, const selection_fields& selection,
                 const record& operation, record current, std::string& replies) {
  const auto code = static_cast<op_code>(operation.code);
  const bool is_topic = kind_in(selection.id) == data_kind::topic;
  if (code == op_code::unsubscribe) {
    remove_claim({session, operation.number});
    reply_with(replies, reply_code::done, 1);
    return;
  }
  const channel_view name(selection.id, is_topic ? std::string_view() : operation.key);
  auto target = channels_.find(name);
  if (target == channels_.end()) {
    target = channels_.emplace(name, channel()).first;
  }
  // The type of a renewed subscription may be outdated, so it neither defines nor fails.
  const bool defines =
      code == op_code::add_entity || (code == op_code::subscribe && operation.mark == 0);
  std::string& type_name = target->second.type_name;
  if (is_topic && defines && type_name.empty()) {
    type_name = selection.key_schema;
  }
  if ((defines || code == op_code::publish) && !type_name.empty() &&
      type_name != selection.key_schema) {
    reply_with(replies, errc::schema_mismatch,
               "its messages are " + type_name + ", not " + std::string(selection.key_schema));
  } else if (code == op_code::subscribe) {
    if (current.code != code_of(reply_code::failed)) {
      add_claim({session, operation.number}, target);
      current.number = revision_;
    }
    append(replies, current);
  } else if (is_topic) {
    apply_to_topic(target, selection, operation, replies);
  } else {
    reply_with(replies, errc::bad_argument, "the structure does not have this operation");
  }
  close_if_unused(target);
}

void feed::apply_to_topic(channel_ref topic, const selection_fields& selection,
                          const record& operation, std::string& replies) {
  const auto done = [&](std::uint64_t number) { reply_with(replies, reply_code::done, number); };
  const auto entity = [&] { return entity_address(operation.key, operation.value); };
  channel& content = topic->second;
  switch (static_cast<op_code>(operation.code)) {
    case op_code::publish:
      if (content.subscribers() != 0) {
        add(++revision_,
            {topic, {std::string(operation.value), labels_->add(selection.label)}, false});
      }
      if (!content.entities.empty()) {
        undelivered_.insert(topic->first.first);
      }
      done(content.subscribers());
      break;
    case op_code::add_entity:
      if (content.entities.size() < topic_entities_max || content.entities.contains(entity())) {
        done(content.entities.emplace(entity(), revision_).second ? 1 : 0);
      } else {
        reply_with(replies, errc::full, "it has 10,000 entities; spread them over several topics");
      }
      break;
    case op_code::remove_entity:
      done(content.entities.erase(entity()));
      break;
    case op_code::destroy:
      done(content.entities.empty() ? 0 : 1);
      content.entities.clear();
      content.type_name.clear();
      break;
    default:
      reply_with(replies, errc::bad_argument, "the structure does not have this operation");
  }
}

void feed::add_change(const channel_view& name, std::optional<data_value> value) {
  const bool is_erased = !value;
  add(++revision_, {channels_.find(name), std::move(value).value_or(data_value()), is_erased});
}

void feed::add(std::uint64_t number, entry&& added) {
  bytes_ += added.value.bytes.size() + feed_entry_overhead;
  added_bytes_ += added.value.bytes.size() + feed_entry_overhead;
  added.source->second.revisions.push_back(number);
  entries_.emplace_hint(entries_.end(), number, std::move(added));
  while (bytes_ > feed_bytes_max) {
    last_dropped_ = std::max(last_dropped_, entries_.begin()->first);
    drop(entries_.begin());
  }
}

bool feed::trim(std::uint64_t last) {
  const std::size_t former = entries_.size();
  for (auto next = entries_.begin(); next != entries_.end() && next->first <= last;) {
    if (const auto each = next++; !undelivered_.contains(each->second.source->first.first)) {
      last_dropped_ = std::max(last_dropped_, each->first);
      drop(each);
    }
  }
  return entries_.size() != former;
}

void feed::drop(std::map<std::uint64_t, entry>::iterator first) {
  channel& source = first->second.source->second;
  source.dropped = first->first;
  bytes_ -= first->second.value.bytes.size() + feed_entry_overhead;
  entries_.erase(first);
  source.revisions.pop_front();
}

void feed::close_if_unused(channel_ref target) {
  if (target->second.subscribers() == 0) {
    while (!target->second.revisions.empty()) {
      drop(entries_.find(target->second.revisions.front()));
    }
    undelivered_.erase(target->first.first);
    channels_.erase(target);
  }
}

void feed::add_claim(const claim_id& id, channel_ref target) {
  if (claims_.emplace(id, target).second) {
    ++target->second.sessions[id.first];
    ++target->second.claims;
  }
}

void feed::remove_claim(claim_id id) {
  const auto removed = claims_.extract(id);
  if (!removed.empty()) {
    channel& content = removed.mapped()->second;
    if (--content.sessions[id.first] == 0) {
      content.sessions.erase(id.first);
    }
    --content.claims;
    close_if_unused(removed.mapped());
  }
}

void feed::end_session(const session_id& session) {
  for (auto each = claims_.lower_bound({session, 0});
       each != claims_.end() && each->first.first == session;) {
    remove_claim((each++)->first);
  }
}

void feed::end_all() {
  while (!claims_.empty()) {
    remove_claim(claims_.begin()->first);
  }
  for (auto& [name, each] : channels_) {
    each.revisions.clear();
    each.dropped = 0;
    undelivered_.insert(name.first);
  }
  entries_.clear();
  bytes_ = 0;
}

feed::channel_list feed::changed_since(std::uint64_t seen) const {
  channel_list changed;
  if (seen < last_dropped_ || channels_.size() <= revision_ - seen) {
    for (const auto& each : channels_) {
      if (each.second.last_revision() > seen) {
        changed.push_back(&each);
      }
    }
    return changed;
  }
  for (auto each = entries_.upper_bound(seen); each != entries_.end(); ++each) {
    if (each->second.source->second.last_revision() == each->first) {
      changed.push_back(&*each->second.source);
    }
  }
  return changed;
}

std::string feed::entries_for(const session_id& session, std::uint64_t seen,
                              std::uint64_t last) const {
  auto claim = claims_.lower_bound({session, 0});
  const auto is_of_session = [&] {
    return claim != claims_.end() && claim->first.first == session;
  };
  if (!is_of_session() || seen > revision_) {
    return encoded({code_of(feed_code::unknown)});
  }
  std::string reply;
  for (; seen < last_dropped_ && is_of_session(); ++claim) {
    if (const std::uint64_t dropped = claim->second->second.dropped; dropped > seen) {
      append(reply, {code_of(feed_code::gap), dropped, claim->first.second});
    }
  }
  const entry* previous = nullptr;
  auto next = entries_.upper_bound(seen);
  last = std::clamp(last, seen, revision_);
  const auto end = entries_.upper_bound(last);
  for (; next != end && reply.size() < reply_bytes_max; ++next) {
    const entry& each = next->second;
    if (previous == nullptr || previous->source != each.source ||
        previous->value.label != each.value.label || previous->is_erased) {
      if (!each.source->second.sessions.contains(session)) {
        continue;
      }
      const auto& [id, key] = each.source->first;
      append(reply, {.code = code_of(feed_code::channel),
                     .key = id,
                     .value = key,
                     .other = each.is_erased ? std::string_view() : labels_->of(each.value)});
    }
    previous = &each;
    append(reply, {.code = code_of(each.is_erased ? feed_code::erased : feed_code::value),
                   .number = next->first,
                   .value = each.value.bytes});
  }
  if (!reply.empty()) {
    append(reply, {code_of(feed_code::end), next == end ? last : next->first - 1});
  }
  return reply;
}

}  // namespace casty::ddata
