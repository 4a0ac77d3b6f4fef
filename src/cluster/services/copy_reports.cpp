#include "cluster/services/copy_reports.hpp"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "cluster/membership/record_text.hpp"
#include "cluster/state/shard_ranges.hpp"
#include "core/containers.hpp"
#include "runtime/services/printable_text.hpp"

namespace casty::cluster {

namespace {

constexpr std::string_view copies_key_prefix = "copies\n";  // the type follows
// All records of a member together have at most 256 KiB.
constexpr std::size_t details_max = 8;
constexpr std::size_t alike_bytes_max = 2048;
constexpr std::size_t reason_bytes_max = 400;
constexpr std::size_t lags_max = 6;
constexpr std::size_t summed_lags_max = 32;
// Texts go into errors and logs.
constexpr std::size_t named_ranges_bytes_max = 100;
constexpr std::size_t named_addresses_max = 10;

std::string shortened(const std::string& text, std::size_t bytes_max) {
  return text.size() <= bytes_max ? text : text.substr(0, bytes_max) + "...";
}

bool waits(const shard_report& report) noexcept {
  return !report.waits_for.empty() || report.needs_recover;
}

void add_details(copy_reports::publication& to, const shard_report& report) {
  to.first.details.push_back(
      {report.shard, shortened(report.waits_for, reason_bytes_max), report.needs_recover});
  std::copy_n(report.lag.begin(), std::min(report.lag.size(), lags_max),
              std::inserter(to.first.details.back().lag, to.first.details.back().lag.end()));
  if (!report.advice.address.empty()) {
    to.advice[report.shard] = report.advice;
  }
}

// Each reason gets its details first. The places that remain show further lags.
void choose_details(copy_reports::publication& to, std::vector<const shard_report*> shards) {
  std::ranges::sort(shards, {}, [](const shard_report* each) {
    return std::tuple(!each->needs_recover, each->waits_for.empty(), each->shard);
  });
  std::vector<const shard_report*> chosen;
  std::map<std::uint32_t, shard_bits> alike;
  for (const shard_report* const each : shards) {
    const auto same = std::ranges::find_if(chosen, [each](const shard_report* known) {
      return waits(*each) && known->waits_for == each->waits_for &&
             known->needs_recover == each->needs_recover && known->advice == each->advice;
    });
    if (same != chosen.end()) {
      set_shard_bit(alike[(*same)->shard], each->shard);
    } else if (chosen.size() < details_max) {
      chosen.push_back(each);
    }
  }
  std::size_t alike_bytes = 0;
  for (const shard_report* const each : chosen) {
    add_details(to, *each);
    const shard_bits* const others = find_value(alike, each->shard);
    if (others != nullptr && alike_bytes + others->size() <= alike_bytes_max) {
      alike_bytes += others->size();
      to.third.alike[each->shard] = *others;
    }
  }
}

copy_reports::publication bounded_publication(const copy_report& report) {
  copy_reports::publication whole;
  copy_reports::record& made = whole.first;
  made.store_problem = shortened(report.store_problem, reason_bytes_max);
  std::vector<const shard_report*> shards;
  for (const shard_report& each : report.shards) {
    if (each.shard >= shards_of_a_type_max) {
      continue;
    }
    if (waits(each)) {
      set_shard_bit(made.waiting, each.shard);
    }
    if (each.needs_recover) {
      set_shard_bit(made.needs_recover, each.shard);
    }
    for (const auto& [store, lag] : each.lag) {
      if (whole.third.lags.size() < summed_lags_max || whole.third.lags.contains(store)) {
        whole.third.lags[store].add({1, lag});
      }
    }
    shards.push_back(&each);
  }
  choose_details(whole, std::move(shards));
  return whole;
}

std::string text_of_publication(const copy_reports::publication& published) {
  return record_text(published.first) + record_text(published.advice) +
         record_text(published.third);
}

// Like `record_value`.
copy_reports::publication publication_in(const std::string& text) try {
  copy_reports::publication published;
  wire::input_archive archive;
  archive.begin(std::as_bytes(std::span(text)), wire::missing_fields::defaulted);
  archive(published.first);
  if (archive.bytes().left() != 0) {
    archive(published.advice);
  }
  if (archive.bytes().left() != 0) {
    archive(published.third);
  }
  return published;
} catch (const error&) {
  return {};
}

shard_report report_in(const copy_reports::publication& whole, std::uint32_t shard) {
  const copy_reports::record& published = whole.first;
  const auto detail = std::ranges::find_if(published.details, [&](const auto& each) {
    const shard_bits* const others = find_value(whole.third.alike, each.shard);
    return each.shard == shard || (others != nullptr && has_shard_bit(*others, shard));
  });
  if (detail != published.details.end()) {
    shard_report report{shard, detail->waits_for, detail->needs_recover};
    if (detail->shard == shard) {
      report.lag = detail->lag;
    }
    if (const forget_advice* const advice = find_value(whole.advice, detail->shard)) {
      report.advice = *advice;
    }
    return report;
  }
  return {.shard = shard,
          .waits_for = has_shard_bit(published.waiting, shard)
                           ? "the reason is unknown, because its owner has too many different ones"
                           : "",
          .needs_recover = has_shard_bit(published.needs_recover, shard)};
}

std::string addresses_of_sets(const replicated_type& type,
                              const std::vector<std::uint32_t>& shards) {
  std::set<std::string_view> addresses;
  for (const std::uint32_t shard : shards) {
    for (const store_id id : type.rows[shard].in_sync) {
      if (const store_row* const store = find_store(type, id); !store->is_gone) {
        addresses.insert(store->address);
      }
    }
  }
  std::string text;
  std::size_t named = 0;
  for (const std::string_view each : addresses) {
    if (++named > named_addresses_max) {
      return text + ", ...";
    }
    text.append(text.empty() ? "" : ", ").append(each);
  }
  return text;
}

// Names a node that has returned with another file than the one for which a shard waits.
std::string changed_file_text(const replicated_type& type, std::uint32_t shard) {
  for (const store_id id : type.rows[shard].in_sync) {
    const store_row& absent = *find_store(type, id);
    const auto replaces = [&](const store_row& each) {
      return each.member != 0 && each.address == absent.address;
    };
    if (absent.is_durable && std::ranges::any_of(type.stores, replaces)) {
      return "; " + absent.address + " runs with another file, as after a change of storage";
    }
  }
  return {};
}

}  // namespace

std::set<store_id> copy_reports::expected_files(const std::string& name,
                                                const replicated_type& type) const {
  std::set<store_id> expected;
  for (const store_row& each : type.stores) {
    if (each.member == 0 && each.is_durable && answers_ != nullptr &&
        answers_->may_bring_file(name, each.address)) {
      expected.insert(each.id);
    }
  }
  return expected;
}

std::string copy_reports::absent_stores_text(const std::string& name,
                                             const replicated_type& type) const {
  const std::vector<std::uint32_t> shards = shards_without_store(type);
  if (shards.empty()) {
    return {};
  }
  std::string remedy = repairable_store_text(name);
  if (remedy.empty() && !expected_files(name, type).empty()) {
    remedy = "a node there runs, and the shards continue when it has spawned the type";
  } else if (remedy.empty()) {
    remedy = "start these nodes" +
             std::string(type.stores.front().is_durable ? " with their journals" : "") +
             ", or accept the loss with casty cluster recover " + name +
             " if they are gone for good";
  }
  return "all in-sync copies of " + std::string(shards.size() == 1 ? "shard " : "the shards ") +
         shortened(ranges_text(shards), named_ranges_bytes_max) + " are absent, on " +
         addresses_of_sets(type, shards) + changed_file_text(type, shards.front()) + "; " + remedy;
}

void copy_reports::publish(const std::string& type, const copy_report& report) {
  publication made = bounded_publication(report);
  const bool is_empty = made == publication();
  const cluster_state* const state = host_.state();
  const replicated_type* const copies =
      state == nullptr ? nullptr : find_copies(state->get().copies, type);
  if (copies != nullptr && !is_empty) {
    for (const copy_row& row : copies->rows) {
      made.first.lost_at = std::max(made.first.lost_at, row.lost_at);
    }
  }
  if (std::exchange(own_[type], made) != made) {
    host_.write_record(std::string(copies_key_prefix) + type,
                       is_empty ? std::nullopt : std::optional(text_of_publication(made)));
  }
}

bool copy_reports::record_changed(member_id writer, const std::string& key,
                                  const std::string* value) {
  if (!key.starts_with(copies_key_prefix)) {
    return false;
  }
  const std::tuple name(key.substr(copies_key_prefix.size()), writer);
  if (value == nullptr) {
    others_.erase(name);
  } else {
    others_[name] = publication_in(*value);
  }
  return true;
}

// The next incarnation owns no shards, but has the same store.
void copy_reports::member_ended() {
  others_.clear();
  for (const auto& [type, published] : own_) {
    publish(type, {.store_problem = published.first.store_problem});
  }
}

// A node that refuses connections still runs, and has its data.
std::string copy_reports::text_of_advice(const forget_advice& advice) const {
  const net::link_problems problems =
      link_problems_ && !advice.address.empty() ? link_problems_() : net::link_problems();
  const net::link_problem* const problem = find_value(problems, advice.address);
  if (problem == nullptr || !problem->is_refusal) {
    return advice.text();
  }
  std::string text = "; there is no connection to " + advice.address + ": ";
  casty::detail::append_printable(text, problem->reason);
  return text +
         "; a node that replies is not lost, so correct the certificates, secrets or versions";
}

const copy_reports::publication* copy_reports::find(const std::string& type,
                                                    member_id writer) const {
  return writer == host_.self() ? find_value(own_, type)
                                : find_value(others_, std::tie(type, writer));
}

// A report from before the recovery of a shard must not lead to a second recovery.
std::vector<shard_report> copy_reports::shards_of(const std::string& type) const {
  const cluster_state::content& state = host_.state()->get();
  const replicated_type* const copies = find_copies(state.copies, type);
  if (copies == nullptr) {
    return {};
  }
  const std::vector<shard_row>& owners = state.shards.at(type).rows;
  const std::vector<std::uint32_t> absent = shards_without_store(*copies);
  const std::set<store_id> expected = expected_files(type, *copies);
  const bool has_repairable_store = !repairable_store_text(type).empty();
  std::vector<shard_report> reports;
  for (std::uint32_t shard = 0; shard < owners.size(); ++shard) {
    const publication* const published = find(type, owners[shard].owner);
    if (std::ranges::binary_search(absent, shard)) {
      const auto is_expected = [&](store_id id) { return expected.contains(id); };
      reports.push_back(
          {.shard = shard,
           .waits_for = std::string("its in-sync copies are ") +
                        (has_repairable_store ? "closed or absent, on " : "absent, on ") +
                        addresses_of_sets(*copies, {shard}),
           .needs_recover = std::ranges::none_of(copies->rows[shard].in_sync, is_expected)});
    } else if (published != nullptr && published->first.lost_at >= copies->rows[shard].lost_at) {
      if (shard_report report = report_in(*published, shard); report != shard_report{shard}) {
        report.waits_for += has_repairable_store ? "" : text_of_advice(report.advice);
        reports.push_back(std::move(report));
      }
    }
  }
  return reports;
}

std::string copy_reports::obstacle_of(const std::string& type, std::uint32_t shard) const {
  const cluster_state::content& state = host_.state()->get();
  const replicated_type* const copies = find_copies(state.copies, type);
  if (copies == nullptr) {
    return {};
  }
  const std::vector<shard_report> reports = shards_of(type);
  if (const auto own = std::ranges::find(reports, shard, &shard_report::shard);
      own != reports.end() && !own->waits_for.empty()) {
    return "its shard waits: " + own->waits_for;
  }
  const member* const owner = host_.state()->find(state.shards.at(type).rows[shard].owner);
  if (owner == nullptr) {
    return copies->stores.empty() ? obstacle_of(type) : repairable_store_text(type);
  }
  const publication* const published = find(type, owner->id);
  return published == nullptr || published->first.store_problem.empty()
             ? ""
             : "the store on " + owner->node.address +
                   " is closed: " + published->first.store_problem;
}

// A member of release 0.7 has no sums, so only its details count.
std::map<store_id, copy_reports::store_lag> copy_reports::lags_of(const std::string& type) const {
  std::map<store_id, store_lag> sums;
  for (const auto& [id, each] : host_.state()->members()) {
    const publication* const published = find(type, id);
    if (published == nullptr) {
      continue;
    }
    for (const auto& [store, lag] : published->third.lags) {
      sums[store].add(lag);
    }
    for (const shard_details& detail : published->first.details) {
      for (const auto& [store, lag] : detail.lag) {
        if (published->third.lags.empty() && lag != 0) {
          sums[store].add({1, lag});
        }
      }
    }
  }
  return sums;
}

std::string copy_reports::loss_of(const std::string& type) const {
  const std::vector<shard_report> shards = shards_of(type);
  const auto found = std::ranges::find_if(shards, &shard_report::needs_recover);
  return found == shards.end() ? std::string() : found->waits_for;
}

std::map<std::string, std::string> copy_reports::store_problems(const std::string& type) const {
  std::map<std::string, std::string> problems;
  for (const auto& [id, each] : host_.state()->members()) {
    if (const publication* const published = find(type, id);
        published != nullptr && !published->first.store_problem.empty()) {
      problems[each.node.address] = published->first.store_problem;
    }
  }
  return problems;
}

std::string copy_reports::repairable_store_text(const std::string& type) const {
  std::string stores;
  for (const auto& [id, record] :
       answers_ == nullptr ? store_records() : answers_->stores_of(type)) {
    const member* const host = host_.state()->find(id);
    const publication* const published = find(type, id);
    if (host != nullptr && record->may_reopen()) {
      const std::string problem = published == nullptr ? "" : published->first.store_problem;
      stores.append("the store on ").append(host->node.address).append(" is closed");
      stores.append(problem.empty() ? "" : ": ").append(problem).append("; ");
    }
  }
  return stores.empty() ? stores
                        : stores + "its data may be intact, so repair that disk or free some " +
                              "space, and stop that node only if the disk is lost for good";
}

// While a closed store may have the data, no text advises to give it up.
std::string copy_reports::obstacle_of(const std::string& type) const {
  if (const std::string text = repairable_store_text(type); !text.empty()) {
    const std::vector<shard_report> reports = shards_of(type);
    const auto waiting = std::ranges::count_if(
        reports, [](const shard_report& each) { return !each.waits_for.empty(); });
    return waiting == 0 ? text : text + "; waiting shards: " + std::to_string(waiting);
  }
  const replicated_type* const copies = find_copies(host_.state()->get().copies, type);
  std::string text = copies == nullptr ? "" : absent_stores_text(type, *copies);
  if (text.empty()) {
    const std::vector<shard_report> reports = shards_of(type);
    auto first = std::ranges::find(reports, true, &shard_report::needs_recover);
    if (first == reports.end()) {
      first =
          std::ranges::find_if(reports, [](const auto& each) { return !each.waits_for.empty(); });
    }
    if (first != reports.end()) {
      text = "shard " + std::to_string(first->shard) + " waits: " + first->waits_for +
             (first->needs_recover ? loss_advice(type) : "");
    }
  }
  if (const std::map<std::string, std::string> problems = store_problems(type); !problems.empty()) {
    const auto& [address, problem] = *problems.begin();
    return "the store on " + address + " is closed: " + problem + (text.empty() ? "" : "; ") + text;
  }
  if (text.empty() && copies != nullptr && copies->stores.empty()) {
    return "the type is replicated, but no member has a store; to continue without replication, "
           "use casty cluster recover " +
           type;
  }
  return text;
}

}  // namespace casty::cluster
