/// @file
/// The rules of Raft that simulated cores must keep, checked after each of their steps.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <stdexcept>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "consensus/raft_core.hpp"

namespace support {

using casty::duration;
namespace consensus = casty::consensus;

/// A core with its disk, network card and clock.
struct raft_node {
  struct open_write {
    consensus::storage_write write;
    duration done_at;
  };

  std::uint64_t id = 0;
  std::unique_ptr<consensus::raft_core> core;  // null while the process is down
  consensus::stored_state stored;
  std::deque<open_write> writes;
  std::vector<consensus::outgoing_message> waiting;  // for a write
  std::uint64_t applied = 0;
  duration stopped_at = {};
  double rate = 1;
  duration base = {};
  duration base_at = {};

  [[nodiscard]] duration local_time(duration now) const {
    const auto passed = static_cast<double>((now - base_at).count());
    return base + duration::nanoseconds(static_cast<std::int64_t>(passed * rate));
  }
  [[nodiscard]] bool leads() const {
    return core != nullptr && core->current_leadership().leader == id;
  }
  [[nodiscard]] bool acts(duration now) const {
    return core != nullptr && core->current_leadership().acts_until > local_time(now);
  }
  [[nodiscard]] bool has_open_change() const {
    return core->log().voters_index() > core->committed();
  }
  [[nodiscard]] bool has_stored(const consensus::entry& sought) const {
    const std::size_t position = sought.index - stored.saved.index - 1;
    return sought.index <= stored.saved.index ||
           (position < stored.entries.size() && stored.entries[position].term == sought.term);
  }
};

using raft_nodes = std::map<std::uint64_t, raft_node>;

/// Throws `std::runtime_error` with the broken rule.
class raft_checks {
 public:
  /// Counts rare situations.
  struct sightings {
    std::size_t leaders_lost_in_change = 0;  // crashed while their change of voters was open
    std::size_t snapshots_in_change = 0;
    std::size_t rival_candidates = 0;
    std::size_t failed_resignations = 0;  // the chosen voter did not become leader
  };

  explicit raft_checks(const raft_nodes& nodes) : nodes_(nodes) {}

  void about_to_crash(const raft_node& node) {
    seen_.leaders_lost_in_change += node.leads() && node.has_open_change() ? 1 : 0;
  }
  void about_to_save(const raft_node& node) {
    seen_.snapshots_in_change += node.has_open_change() ? 1 : 0;
  }

  void sent(const consensus::raft_message& message) {
    check_vote(message);
    if (const auto* request = std::get_if<consensus::vote_request>(&message.content);
        request != nullptr && !request->is_trial) {
      candidates_[message.term].insert(message.from);
    }
    if (std::holds_alternative<consensus::campaign_now>(message.content)) {
      chosen_successors_[message.term] = message.to;
    }
  }

  /// @param replies  The messages with which `to` has replied.
  void delivered(const raft_node& to, const consensus::raft_message& message,
                 const std::vector<consensus::outgoing_message>& replies, duration now) {
    duration& promised_until = promised_until_[to.id];
    const auto* request = std::get_if<consensus::vote_request>(&message.content);
    if (request != nullptr && !request->is_handed_over && now < promised_until) {
      for (const consensus::outgoing_message& each : replies) {
        const auto* reply = std::get_if<consensus::vote_reply>(&each.message.content);
        require(reply == nullptr || !reply->is_granted,
                "a voter elects another leader soon after its last contact");
      }
    }
    if ((std::holds_alternative<consensus::append_request>(message.content) ||
         std::holds_alternative<consensus::install_request>(message.content)) &&
        to.core->current_leadership().leader == message.from) {
      promised_until = now + promise;
    }
  }

  /// @param voters  The list by which the entry was committed.
  void applied(raft_node& node, const consensus::entry& entry, const consensus::log_ids& voters) {
    require(entry.index > node.applied, "an entry was applied twice");
    node.applied = entry.index;
    const std::pair content(entry.term, entry.request);
    const auto [known, is_new] = committed_.try_emplace(entry.index, content);
    require(known->second == content, "two members have applied different entries");
    requests_.insert(entry.request);
    const auto copies = std::ranges::count_if(
        voters, [&](std::uint64_t id) { return nodes_.at(id).has_stored(entry); });
    require(!is_new || is_majority(copies, voters),
            "a committed entry is not on the disks of a majority");
  }

  void stepped(const raft_node& node, duration now) {
    check_change(node, now);
    unsigned acting = 0;
    for (const auto& [id, each] : nodes_) {
      if (each.acts(now)) {
        ++acting;
        check_lease(each, now);
      }
      if (each.leads()) {
        const std::uint64_t term = each.core->current_leadership().term;
        const auto [known, is_new] = leaders_.try_emplace(term, id);
        require(known->second == id, "a term has two leaders");
        if (is_new) {
          check_new_leader(each);
        }
      }
    }
    require(acting <= 1, "two leader leases are valid");
  }

  /// Entries with equal index and term have equal logs before them.
  void check_logs() {
    for (const auto& [id, each] : nodes_) {
      if (each.core == nullptr) {
        continue;
      }
      const consensus::raft_log& log = each.core->log();
      for (std::uint64_t index = log.last_index(); index > log.saved().index; --index) {
        const consensus::entry& present = log.at(index);
        const std::pair content(*log.term_at(index - 1), present.request);
        require(entries_.try_emplace({index, present.term}, content).first->second == content,
                "two logs differ before equal entries");
      }
    }
  }

  [[nodiscard]] bool is_committed(std::uint64_t request) const {
    return requests_.contains(request);
  }
  [[nodiscard]] sightings seen() const {
    sightings result = seen_;
    for (const auto& [term, candidates] : candidates_) {
      result.rival_candidates += candidates.size() > 1 ? 1 : 0;
    }
    for (const auto& [term, chosen] : chosen_successors_) {
      const auto next = leaders_.find(term + 1);
      result.failed_resignations += next == leaders_.end() || next->second != chosen ? 1 : 0;
    }
    return result;
  }

 private:
  // The shortest election timeout, by a clock that is 2 % fast.
  static constexpr duration promise = duration::milliseconds(980);

  static void require(bool is_kept, const char* broken) {
    if (!is_kept) {
      throw std::runtime_error(broken);
    }
  }
  [[nodiscard]] static bool is_majority(std::ptrdiff_t count, const consensus::log_ids& voters) {
    return static_cast<std::size_t>(count) > voters.size() / 2;
  }

  // A message shows no term and no vote that a crash could undo.
  void check_vote(const consensus::raft_message& message) {
    const consensus::term_and_vote& stored = nodes_.at(message.from).stored.vote;
    require(stored.term >= message.term, "a message shows a term that is not on the disk");
    const auto* reply = std::get_if<consensus::vote_reply>(&message.content);
    if (reply != nullptr && reply->is_granted && !reply->is_trial) {
      require(stored.term != message.term || stored.vote == message.to,
              "a message shows a vote that is not on the disk");
      const auto known = votes_.try_emplace({message.term, message.from}, message.to).first;
      require(known->second == message.to, "a member has voted for two candidates in a term");
    }
  }

  // Otherwise two majorities might have no common voter, or there might be no majority at all.
  void check_change(const raft_node& node, duration now) {
    const consensus::raft_log& log = node.core->log();
    const std::uint64_t index = log.voters_index();
    if (std::exchange(changes_[node.id], index) >= index || !node.leads() ||
        log.at(index).term != node.core->current_leadership().term) {
      return;
    }
    const consensus::log_ids& old_voters = log.voters_at(index - 1);
    const consensus::log_ids& new_voters = log.voters();
    const auto common =
        static_cast<std::size_t>(std::ranges::count_if(new_voters, [&](std::uint64_t id) {
          return std::ranges::find(old_voters, id) != old_voters.end();
        }));
    require(std::max(old_voters.size(), new_voters.size()) == common + 1 &&
                std::min(old_voters.size(), new_voters.size()) == common,
            "a change concerns more than one voter");
    for (std::uint64_t earlier = index - 1; earlier > node.core->committed(); --earlier) {
      require(log.at(earlier).kind == consensus::entry_kind::command,
              "the voters change before the last change or term_start is committed");
    }
    const auto present = std::ranges::count_if(new_voters, [&](std::uint64_t id) {
      const raft_node& voter = nodes_.at(id);
      return voter.core != nullptr || voter.stopped_at + duration::seconds(3) >= now;
    });
    require(is_majority(present, new_voters),
            "a change leaves no majority of voters that are alive");
  }

  void check_new_leader(const raft_node& leader) {
    const consensus::raft_log& log = leader.core->log();
    for (const auto& [index, entry] : committed_) {
      require(index <= log.saved().index || log.term_at(index) == entry.first,
              "a leader lacks a committed entry");
    }
  }

  // A leader that acts has applied all that earlier leaders have committed. A majority refuses to
  // vote in a later term.
  void check_lease(const raft_node& leader, duration now) {
    const std::uint64_t term = leader.core->current_leadership().term;
    const auto newest = std::find_if(committed_.rbegin(), committed_.rend(),
                                     [&](const auto& each) { return each.second.first < term; });
    require(newest == committed_.rend() || newest->first <= leader.applied,
            "a leader acts before it has applied all entries");
    const consensus::log_ids& voters = leader.core->log().voters();
    std::ptrdiff_t votes = 0;
    std::ptrdiff_t promises = 0;
    for (const std::uint64_t id : voters) {
      const consensus::term_and_vote& stored = nodes_.at(id).stored.vote;
      votes += stored.term > term && stored.vote != 0 ? 1 : 0;
      promises += id == leader.id || now < promised_until_[id] ? 1 : 0;
    }
    require(!is_majority(votes, voters),
            "a majority has voted for another leader during a leader lease");
    require(is_majority(promises, voters),
            "a leader lease lasts longer than the promises of a majority");
  }

  const raft_nodes& nodes_;
  std::map<std::uint64_t, duration> promised_until_;  // a voter refuses other candidates until then
  std::map<std::uint64_t, std::uint64_t> changes_;    // the newest change of voters in each log
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::uint64_t> votes_;  // by term and voter
  std::map<std::uint64_t, std::uint64_t> leaders_;                          // by term
  std::map<std::uint64_t, std::pair<std::uint64_t, std::uint64_t>> committed_;
  // By index and term: the term of the entry before, and the request.
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::pair<std::uint64_t, std::uint64_t>>
      entries_;
  std::map<std::uint64_t, std::set<std::uint64_t>> candidates_;  // by term
  std::map<std::uint64_t, std::uint64_t> chosen_successors_;     // by the term that has ended
  sightings seen_;
  std::set<std::uint64_t> requests_;
};

}  // namespace support
