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

[[noreturn]] void throw_bad_claim() {
  throw error(errc::corrupt, "a claim or an element in a checkpoint does not fit its structure");
}

}  // namespace

void claim_table::save(std::string& to) const {
  append(to, {code_of(state_code::numbers), last_ticket_, last_position_});
  for (const auto& [id, content] : structures_) {
    append(to, {.code = code_of(state_code::contended), .count = content.count, .key = id});
    for (const auto& [position, element] : content.elements) {
      append(to, {code_of(state_code::element), element.label, position, 0, {}, element.bytes});
    }
    for (const by_position<claim_id>* const claims : {&content.waiters, &content.holders}) {
      for (const auto& [position, each] : *claims) {
        const claim& saved = claims_.at(each);
        append(to, {code_of(saved.grant == 0 ? state_code::waiter : state_code::holder),
                    saved.element.label, position, saved.grant, saved.party, saved.element.bytes,
                    claim_record(each.session, each.number)});
      }
    }
  }
  for (const auto& [notice, number] : notices_) {
    append(to, {.code = code_of(state_code::notice),
                .mark = notice.second,
                .other = claim_record(notice.first, number)});
  }
}

void claim_table::restore(const record& saved) {
  const auto code = static_cast<state_code>(saved.code);
  if (code == state_code::numbers) {
    last_ticket_ = saved.number;
    last_position_ = saved.count;
    return;
  }
  if (code == state_code::contended) {
    open(saved.key)->second.count = static_cast<std::uint32_t>(saved.count);
    return;
  }
  const record named = code == state_code::element ? record() : record_reader(saved.other).next();
  const claim_id id{{named.number, named.count}, named.mark};
  if (code == state_code::notice) {
    notify(id, saved.mark);
    return;
  }
  if (structures_.empty() || saved.count > last_position_) {
    throw_bad_claim();
  }
  const auto structure = std::prev(structures_.end());
  contended& content = structure->second;
  if (code == state_code::element) {
    content.elements.emplace_hint(content.elements.end(), saved.count, labels_->restored(saved));
    bytes_ += saved.value.size() + element_overhead;
    return;
  }
  if (claims_.contains(id) || content.waiters.contains(saved.count) ||
      content.holders.contains(saved.count) || (code == state_code::holder) != (saved.mark != 0)) {
    throw_bad_claim();
  }
  claim& restored = add_waiter(structure, id, saved.count, saved.key)->second;
  if (code == state_code::holder) {
    content.holders.insert(content.waiters.extract(saved.count));
    restored.grant = saved.mark;
    if (kind_in(structure->first) == data_kind::queue) {
      restored.element = labels_->restored(saved);
      bytes_ += saved.value.size() + element_overhead;
    }
  }
}

void claim_table::describe(shard_summary& to) const {
  const auto listed = [this](const by_position<claim_id>& claims) {
    std::vector<claim_summary> first;
    for (auto each = claims.begin(); each != claims.end() && first.size() < listed_claims_max;
         ++each) {
      const claim& found = claims_.at(each->second);
      const bool has_token = kind_in(found.structure->first) != data_kind::queue;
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

}  // namespace casty::ddata
