#include "sharding/storage/adopted_journal.hpp"

#include <algorithm>

namespace casty::sharding {

namespace {

bool has_published(const cluster::host_journals& host) { return !host.journal_ids.empty(); }

bool uses_journal(const cluster::host_journals& host, const std::vector<claim>& claims) {
  return std::ranges::find_first_of(host.journal_ids, claims, {}, {}, &claim::journal_id) !=
         host.journal_ids.end();
}

}  // namespace

bool adopted_journal::is_in_doubt(const hosts& others, const std::vector<claim>& claims) {
  const auto oldest = std::ranges::find_if(others, has_published);
  return oldest != others.end() && !uses_journal(*oldest, claims);
}

// A host publishes no journal while it is excluded, or if it has very many.
void adopted_journal::compare(const hosts& others, const std::vector<claim>& claims,
                              bool has_claim) {
  const auto oldest = std::ranges::find_if(others, has_published);
  const auto known = std::ranges::find(others, rival_, &cluster::host_journals::member);
  if (oldest != others.end() && !uses_journal(*oldest, claims) &&
      (oldest->is_older || !has_claim)) {
    rival_ = oldest->member;
    rival_address_ = oldest->address;
  } else if ((oldest != others.end() && uses_journal(*oldest, claims)) ||
             (known != others.end() && !has_published(*known))) {
    rival_ = 0;
  }
}

bool adopted_journal::awaits_older_hosts(const hosts& others, duration now) const {
  return deadline_ && now < *deadline_ && !others.empty() && others.front().is_older &&
         !has_published(others.front());
}

}  // namespace casty::sharding
