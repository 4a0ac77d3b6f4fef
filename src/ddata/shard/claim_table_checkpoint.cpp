// Saves, restores and describes a `claim_table`.
#include <iterator>
#include <string>
#include <vector>

#include "ddata/shard/claim_table.hpp"

namespace casty::ddata {

namespace {

std::string claim_record(const session_id& session, std::uint64_t number) {
  return encoded({.number = session.cluster_id, .count = session.member, .mark = number});
}

void save_element(std::string& to, state_code code, std::uint64_t position,
                  const data_value& element, std::string_view details) {
  append(to,
         {code_of(code), element.label, position, element.attempts, {}, element.bytes, details});
}

[[noreturn]] void throw_bad_claim() {
  throw error(errc::corrupt, "a claim or an element in a checkpoint does not fit its structure");
}

}  // namespace

void claim_table::save(std::string& to) const {
  const auto save_claims = [&](state_code code, const by_position<claim_id>& claims) {
    for (const auto& [position, each] : claims) {
      const claim& saved = claims_.at(each);
      std::string details = claim_record(each.session, each.number);
      if (!saved.terms.empty() || saved.element.attempts != 0) {
        details += saved.terms.bytes();
        append(details, {.number = number_of(saved.deadline), .count = saved.element.attempts});
      }
      append(to, {code_of(code), saved.element.label, position, saved.grant, saved.party,
                  saved.element.bytes, details});
    }
  };
  append(to, {code_of(state_code::numbers), last_ticket_, last_position_});
  for (const auto& [id, content] : structures_) {
    append(to, {.code = code_of(state_code::contended), .count = content.count, .key = id});
    for (const auto& [position, element] : content.elements) {
      save_element(to, state_code::element, position, element, {});
    }
    for (const auto& [position, each] : content.delayed) {
      save_element(to, state_code::delayed, position, each.element,
                   encoded({.number = number_of(each.until)}));
    }
    save_claims(state_code::waiter, content.waiters);
    save_claims(state_code::holder, content.holders);
    save_claims(state_code::producer, content.producers);
  }
  for (const auto& [key, each] : notices_) {
    append(to, {.code = code_of(state_code::notice),
                .number = each.size ? *each.size + 1 : 0,
                .mark = key.second,
                .other = claim_record(key.first, each.claim)});
  }
}

void claim_table::restore(const record& saved) {
  const auto code = static_cast<state_code>(saved.code);
  if (code == state_code::numbers) {
    last_ticket_ = saved.number;
    last_position_ = saved.count;
  } else if (code == state_code::contended) {
    open(saved.key)->second.count = static_cast<std::uint32_t>(saved.count);
  } else if (code == state_code::notice) {
    const record named = record_reader(saved.other).next();
    notify({{named.number, named.count}, named.mark}, saved.mark,
           saved.number == 0 ? std::nullopt : std::optional(saved.number - 1));
  } else if (structures_.empty() || saved.count > last_position_) {
    throw_bad_claim();
  } else if (code == state_code::element || code == state_code::delayed) {
    restore_element(saved, std::prev(structures_.end()));
  } else {
    restore_claim(saved, std::prev(structures_.end()));
  }
}

void claim_table::restore_element(const record& saved, structure_ref queue) {
  contended& content = queue->second;
  data_value element = labels_->restored(saved);
  element.attempts = static_cast<std::uint32_t>(saved.mark);
  bytes_ += saved.value.size() + element_overhead;
  if (saved.code == code_of(state_code::element)) {
    content.elements.emplace_hint(content.elements.end(), saved.count, std::move(element));
    return;
  }
  const duration until = time_in(record_reader(saved.other).next().number);
  if (!content.holders.empty() ||
      !content.delayed.emplace(saved.count, delayed_element{until, std::move(element)}).second) {
    throw_bad_claim();
  }
  deadlines_.emplace(std::pair(until, saved.count), queue);
}

void claim_table::restore_claim(const record& saved, structure_ref structure) {
  const auto code = static_cast<state_code>(saved.code);
  const bool is_holder = code == state_code::holder;
  const bool is_reservation = is_holder && is_queue(structure->first);
  contended& content = structure->second;
  record_reader details(saved.other);
  const record named = details.next();
  const claim_id id{{named.number, named.count}, named.mark};
  const std::uint64_t position = saved.count;
  if (claims_.contains(id) || content.waiters.contains(position) ||
      content.holders.contains(position) || content.producers.contains(position) ||
      content.delayed.contains(position) || is_holder != (saved.mark != 0)) {
    throw_bad_claim();
  }
  claim& restored = add_waiter(structure, id, position, saved.key)->second;
  restored.grant = saved.mark;
  if (code != state_code::waiter) {
    (is_holder ? content.holders : content.producers).insert(content.waiters.extract(position));
  }
  if (is_reservation || code == state_code::producer) {
    restored.element = labels_->restored(saved);
    bytes_ += is_reservation ? saved.value.size() + element_overhead : 0;
  }
  if (!details.is_at_end()) {
    restored.terms = terms_fields::from(details.next());
    const record progress = details.next();
    restored.element.attempts = static_cast<std::uint32_t>(progress.count);
    set_deadline(restored, is_reservation ? time_in(progress.number) : duration());
  }
}

void claim_table::describe(shard_summary& to) const {
  const auto listed = [this](const by_position<claim_id>& claims) {
    std::vector<claim_summary> first;
    for (auto each = claims.begin(); each != claims.end() && first.size() < listed_claims_max;
         ++each) {
      const claim& found = claims_.at(each->second);
      const bool has_token = !is_queue(found.structure->first);
      first.push_back({each->second.session, has_token ? found.grant : 0, found.party});
    }
    return first;
  };
  summarize(to, structures_, [&](const contended& content) {
    return structure_summary{.size = static_cast<std::int64_t>(content.elements.size()),
                             .count = content.count,
                             .holder_count = content.holders.size(),
                             .waiter_count = content.waiters.size(),
                             .holders = listed(content.holders),
                             .waiters = listed(content.waiters)};
  });
}

// The failed queues are the last structures. They merge with their queues, which need not exist.
void claim_table::list(std::vector<listed_structure>& to, const list_range& range,
                       const position_times& times, duration now) const {
  const data_kind first_kind = kind_in(range.after_id);
  if (first_kind >= data_kind::failed_queue) {
    return;
  }
  const auto end = structures_.lower_bound(std::string{static_cast<char>(data_kind::failed_queue)});
  auto next = structures_.upper_bound(range.after_id);
  auto failed = first_kind < data_kind::queue ? end
                : first_kind == data_kind::queue
                    ? structures_.upper_bound(failed_id_of(range.after_id))
                    : structures_.end();
  while ((next != end || failed != structures_.end()) && to.size() < range.rows_max) {
    listed_structure& row = to.emplace_back();
    if (failed != structures_.end()) {
      row.id = static_cast<char>(data_kind::queue) + failed->first.substr(1);
    }
    if (row.id.empty() || (next != end && next->first < row.id)) {
      row.id = next->first;
    } else {
      row.failed = (failed++)->second.load();
    }
    if (next != end && next->first == row.id) {
      const contended& content = (next++)->second;
      row.size = std::ssize(content.elements);
      row.holders = content.holders.size();
      row.waiters = content.waiters.size();
      row.producers = content.producers.size();
      row.delayed = content.delayed.size();
      if (!content.elements.empty()) {
        row.age_ns = number_of(times.age_of(content.elements.begin()->first, now));
      }
    }
  }
}

}  // namespace casty::ddata
