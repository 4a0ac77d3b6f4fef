/// @file
/// The promises of membership, checked after each step of a process: those that this step can
/// break.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <stdexcept>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "support/member_process.hpp"

namespace support {

class membership_checks {
 public:
  /// States that a run should reach, and how often it did.
  using sightings = std::map<std::string, unsigned>;

  /// From now on, no members but those with these addresses may become unreachable.
  void allow_unreachable(std::optional<std::set<std::string>> addresses) {
    may_be_unreachable_ = std::move(addresses);
  }

  void started(const member_process& process) { processes_.push_back(&process); }
  void stopped(const member_process& process) {
    std::erase(processes_, &process);
    std::erase(leaders_, &process);
  }
  void stepped(const member_process& process, std::uint64_t index,
               const cluster::membership_output& output) {
    if (output.start_log && output.start_log->state != nullptr) {
      const cluster::cluster_state first(*output.start_log->state);
      clusters_.try_emplace(output.start_log->cluster_id, cluster_record{first.get().founders});
    }
    note(process, output);
    // The first member that applies a command shows the result for all.
    if (index == 0 ? output.has_new_members : check_events(process, index, output.events)) {
      check_addresses(process);
    }
    if (!output.ended) {
      check_records(process);
    }
    check_leases(process);
  }
  /// Whether the leader has proposed to remove a member, and not applied it yet.
  [[nodiscard]] bool is_removing(const cluster::membership& leader) const {
    const auto found = open_removals_.find({leader.cluster_id(), leader.self()});
    return found != open_removals_.end() &&
           std::ranges::any_of(found->second, [&](cluster::member_id id) {
             return leader.state()->find(id) != nullptr;
           });
  }
  void about_to_stop(const member_process& process) {
    count("a leader dies before a removal is committed",
          process.leads() && is_removing(process.core()));
    count("a founder restarts between confirming and starting",
          !process.has_log() && confirmed_.contains(process.node().incarnation));
  }

  [[nodiscard]] const sightings& seen() const { return seen_; }
  /// Throws if a promise is broken.
  static void require(bool is_kept, const char* broken) {
    if (!is_kept) {
      throw std::runtime_error(broken);
    }
  }

 private:
  struct cluster_record {
    std::vector<cluster::node_description> founders;
    std::map<std::uint64_t, std::vector<cluster::cluster_event>> events = {};  // by index
    std::map<cluster::member_id, std::uint64_t> removed = {};                  // and the index
  };

  void count(const char* state, bool is_reached) {
    if (is_reached) {
      ++seen_[state];
    }
  }

  void note(const member_process& process, const cluster::membership_output& output) {
    const std::uint64_t incarnation = process.node().incarnation;
    count("a watcher doubts itself", process.core().is_doubting());
    count("a member gives up its cluster",
          output.ended && output.ended->reason == cluster::end_reason::gave_up);
    for (const cluster::local_event each : output.lease_events) {
      if (each == cluster::local_event::lapsed) {
        lapsed_.insert(incarnation);
      } else {
        count("a lapsed lease is renewed", lapsed_.contains(incarnation));
      }
    }
    for (const cluster::proposal& each : output.proposals) {
      for (const cluster::change& change : cluster::decode_command(*each.command).changes) {
        if (const auto* const removal = std::get_if<cluster::remove_members>(&change)) {
          open_removals_[{process.core().cluster_id(), process.core().self()}] = removal->members;
        }
      }
    }
    for (const cluster::membership_message& each : output.messages) {
      const auto* const forming = std::get_if<cluster::formation_message>(&each.content);
      if (forming != nullptr && !forming->confirmed.empty()) {
        confirmed_.insert(incarnation);
      }
    }
  }

  // Returns whether the process is the first that has applied the command.
  bool check_events(const member_process& publishing, std::uint64_t index,
                    const std::vector<cluster::cluster_event>& events) {
    cluster_record& record = clusters_[publishing.core().cluster_id()];
    const auto [known, is_first] = record.events.try_emplace(index, events);
    require(known->second == events, "two members publish different events for one command");
    for (const cluster::cluster_event& each : events) {
      const auto* const changed = std::get_if<cluster::member_event>(&each);
      if (!is_first || changed == nullptr) {
        continue;
      }
      const cluster::member& subject = changed->subject;
      if (changed->kind == cluster::member_event_kind::removed) {
        record.removed[subject.id] = index;
        check_removal(publishing, subject);
      }
      require(changed->kind != cluster::member_event_kind::unreachable || !may_be_unreachable_ ||
                  may_be_unreachable_->contains(subject.node.address),
              "a healthy member is declared unreachable");
    }
    return is_first;
  }

  // A member that is replaced by a later incarnation may act a little longer: its shards wait. It
  // may also have formed another cluster before it received the state of this one.
  void check_removal(const member_process& publishing, const cluster::member& removed) const {
    const bool is_replaced =
        publishing.core().state()->find_address(removed.node.address) != nullptr;
    for (const member_process* const each : processes_) {
      require(is_replaced || each->node() != removed.node || !each->may_act() ||
                  each->core().cluster_id() != publishing.core().cluster_id(),
              "a member is removed while its lease is valid");
    }
  }

  static void check_addresses(const member_process& process) {
    std::set<std::string> addresses;
    for (const auto& [id, each] : process.core().state()->members()) {
      require(addresses.insert(each.node.address).second, "two members have one address");
    }
  }

  void check_records(const member_process& process) const {
    const auto record = clusters_.find(process.core().cluster_id());
    if (record == clusters_.end() || process.core().state() == nullptr) {
      return;
    }
    for (const auto& [id, index] : record->second.removed) {
      require(index > process.core().state()->get().index || id == process.core().self() ||
                  process.core().records().find(id, "name") == nullptr,
              "a removed member has a record");
    }
  }

  // Shards have one owner, and clusters have one leader.
  void check_leases(const member_process& changed) {
    std::erase_if(leaders_, [&](const member_process* each) { return !each->leads(); });
    if (changed.leads()) {
      if (std::ranges::find(leaders_, &changed) == leaders_.end()) {
        leaders_.push_back(&changed);
      }
      for (const member_process* const other : leaders_) {
        check_leaders(changed, *other);
      }
      for (const member_process* const owner : processes_) {
        check_owner(changed, *owner);
      }
    }
    for (const member_process* const leader : leaders_) {
      check_owner(*leader, changed);
    }
  }

  void check_leaders(const member_process& leader, const member_process& other) const {
    if (&leader != &other) {
      require(leader.core().cluster_id() != other.core().cluster_id(), "two members lead");
      check_clusters(leader.core().cluster_id(), other.core().cluster_id());
    }
  }

  static void check_owner(const member_process& leader, const member_process& owner) {
    require(owner.core().cluster_id() != leader.core().cluster_id() || !owner.may_act() ||
                !leader.core().has_lease_ended(owner.core().self()),
            "the shards of a member are given away while its lease is valid");
  }

  // Known limit: the founders that vote have restarted while other members still had a leader, or
  // have lost their addresses and continue alone.
  void check_clusters(std::uint64_t cluster_id, std::uint64_t other) const {
    const std::vector<cluster::node_description>& first = clusters_.at(cluster_id).founders;
    const std::vector<cluster::node_description>& second = clusters_.at(other).founders;
    const auto differ = [&](const cluster::node_description& founder) {
      const auto same =
          std::ranges::find(second, founder.address, &cluster::node_description::address);
      return same != second.end() && same->incarnation != founder.incarnation;
    };
    const std::size_t voters = first.size() < 3 ? 1 : first.size() < 5 ? 3 : 5;
    require(std::ranges::all_of(std::span(first).first(voters), differ), "two clusters exist");
  }

  std::vector<const member_process*> processes_;  // also those whose address has moved
  std::vector<const member_process*> leaders_;    // at their last steps
  std::map<std::uint64_t, cluster_record> clusters_;
  std::optional<std::set<std::string>> may_be_unreachable_;
  // By cluster and leader.
  std::map<std::pair<std::uint64_t, cluster::member_id>, std::vector<cluster::member_id>>
      open_removals_;
  // By incarnation.
  std::set<std::uint64_t> confirmed_;
  std::set<std::uint64_t> lapsed_;
  sightings seen_;
};

}  // namespace support
