#include "sharding/storage/journal_gate.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <unordered_map>
#include <utility>

#include "casty/cluster/system.hpp"
#include "persistence/streams/stream_store.hpp"
#include "runtime/system/own_actors.hpp"
#include "sharding/storage/journal_keeper.hpp"
#include "sharding/storage/pinned_files.hpp"
#include "sharding/storage/storage_layout.hpp"
#include "sharding/storage/taken_by.hpp"

namespace casty::sharding {

namespace {

// A type with more journals has one for each group of entities, so members need none in common.
constexpr std::size_t published_journals_max = 16;

struct member_joined {};
struct keeper_changed {
  std::uint64_t number;
  keeper_report report;
};
struct closure_changed {
  std::string reason;
};
struct files_changed {
  std::set<std::string> addresses;
};
struct gate_messages : protocol<detail::admission_request, member_joined, keeper_changed,
                                closure_changed, files_changed> {};

class gate {
 public:
  gate(const actor_context<gate_messages>& ctx, gate_settings settings)
      : ctx_(ctx), settings_(std::move(settings)) {
    if (settings_.checked) {
      checked_ = keeper_of(*settings_.checked).number;
    }
  }

  void take(detail::admission_request&& request) {
    const known_keeper& keeper = keeper_of(request.journal);
    keeper.actor.tell(std::move(request));
  }

  void take(member_joined /*joined*/) {
    if (settings_.accepted && is_pinned_file(*settings_.accepted)) {
      share_files(*settings_.accepted);
    }
    if (settings_.checked) {
      keeper_of(*settings_.checked).actor.tell(journal_review{});
      publish();
    }
  }

  void take(const keeper_changed& changed) {
    reports_[changed.number] = changed.report;
    publish();
  }

  void take(const closure_changed& changed) {
    closure_ = changed.reason;
    publish();
  }

  // A node that the program no longer names has no file that anyone would miss.
  void take(files_changed changed) {
    std::erase_if(changed.addresses, [this](const std::string& each) {
      return std::ranges::count(settings_.pinned_to, each) == 0;
    });
    const pinned_files files{std::move(changed.addresses)};
    if (settings_.accepted && files != noted_files(*settings_.accepted)) {
      detail::journal_access::streams_of(*settings_.accepted)
          ->save_note(name_of_note(), stored_value::of(files));
    }
  }

 private:
  struct known_keeper {
    std::weak_ptr<event_journal> journal;
    std::uint64_t number;
    actor_ref<keeper_messages> actor;
  };

  const known_keeper& keeper_of(const journal& store) {
    const auto found = keepers_.find(&*store);
    if (found != keepers_.end() && !found->second.journal.expired()) {
      return found->second;
    }
    if (found != keepers_.end()) {
      forget(found->second);
      keepers_.erase(found);
    } else if (keepers_.size() >= sweep_at_) {
      sweep();
    }
    const std::uint64_t number = ++last_number_;
    const std::weak_ptr<event_journal> weak = detail::journal_access::weak(store);
    const auto report = [gate = ctx_.self(), number](const keeper_report& current) {
      gate.tell(keeper_changed{number, current});
    };
    const bool is_checked = settings_.checked && &**settings_.checked == &*store;
    const bool is_watched = may_move() && number <= published_journals_max;
    const bool is_accepted = settings_.accepted && &**settings_.accepted == &*store;
    const bool is_adopted =
        number == 1 && may_move() && !settings_.accepted && !settings_.guard.is_replicated;
    const journal_status refusal = is_accepted ? journal_status() : settings_.guard.check(store);
    const detail::actor_handle actor = detail::spawn_own_child(
        detail::ref_access::get(ctx_.self()).actor,
        journal_keeper({settings_.type, settings_.services, weak, is_checked, is_watched, report,
                        settings_.guard, refusal, is_accepted && is_pinned_file(store), is_adopted,
                        settings_.pinned_to}),
        {}, {.home = detail::own_home::beside_network});
    const known_keeper added{weak, number, detail::ref_access::make<keeper_messages>(actor)};
    return keepers_.emplace(&*store, added).first->second;
  }

  [[nodiscard]] bool may_move() const noexcept { return settings_.pinned_to.empty(); }

  [[nodiscard]] bool is_pinned_file(const journal& store) const {
    const streams::stream_source* const file = detail::journal_access::streams_of(store);
    return !may_move() && file != nullptr && file->medium() != streams::store_medium::memory;
  }

  [[nodiscard]] bool has_claims(const journal& file) const {
    return std::ranges::count(detail::journal_access::streams_of(file)->contents().claims,
                              settings_.guard.system + '/' + settings_.type) != 0;
  }

  [[nodiscard]] std::string name_of_note() const {
    return std::string(pinned_files_prefix) + settings_.guard.system + '/' + settings_.type;
  }

  [[nodiscard]] pinned_files noted_files(const journal& file) const {
    const std::optional<stored_value> note =
        detail::journal_access::streams_of(file)->note(name_of_note());
    return note ? decode_own<pinned_files>(*note) : pinned_files();
  }

  // A file of release 0.7 has claims, but no note.
  void share_files(const journal& file) const {
    std::set<std::string> addresses = noted_files(file).addresses;
    if (has_claims(file)) {
      addresses.insert(node_of(ctx_.system()).address());
    }
    const auto on_change = [gate = ctx_.self()](std::set<std::string> known) {
      gate.tell(files_changed{std::move(known)});
    };
    settings_.services->journals.share_pinned_files(settings_.type, std::move(addresses),
                                                    on_change);
  }

  void forget(const known_keeper& keeper) {
    ctx_.stop(keeper.actor);
    reports_.erase(keeper.number);
  }

  // In the order of the numbers, so that a simulation does not depend on addresses.
  void sweep() {
    std::map<std::uint64_t, const event_journal*> expired;
    for (const auto& [address, each] : keepers_) {
      if (each.journal.expired()) {
        expired[each.number] = address;
      }
    }
    for (const auto& [number, address] : expired) {
      forget(keepers_.extract(address).mapped());
    }
    sweep_at_ = (2 * keepers_.size()) + published_journals_max;
  }

  void publish() {
    cluster::journal_record record{.cluster_id = settings_.services->journals.self().cluster_id,
                                   .is_checked = settings_.checked.has_value(),
                                   .problem = closure_};
    const bool has_ids = may_move() && last_number_ <= published_journals_max;
    const bool is_excluded = reports_.contains(1) && reports_.at(1).is_excluded;
    if (std::exchange(is_excluded_, is_excluded) != is_excluded) {
      settings_.services->journals.publish_exclusion(settings_.type, is_excluded);
    }
    std::size_t count = 0;
    for (const auto& [number, report] : reports_) {
      if (++count > published_journals_max) {
        break;
      }
      if (report.cluster_id != record.cluster_id) {
        continue;
      }
      record.checked_id = number == checked_ ? report.journal_id : record.checked_id;
      if (has_ids && report.journal_id != 0 && !report.is_excluded) {
        record.journal_ids.push_back(report.journal_id);
      }
      if (report.successor != 0) {
        record.successors.push_back(report.successor);
      }
      record.problem = report.problem.empty() ? record.problem : report.problem;
    }
    if (std::exchange(published_, record) != record) {
      settings_.services->shards.publish(settings_.type, std::move(record));
    }
  }

  actor_context<gate_messages> ctx_;
  gate_settings settings_;
  std::unordered_map<const event_journal*, known_keeper> keepers_;
  std::size_t sweep_at_ = published_journals_max;
  std::uint64_t last_number_ = 0;
  std::uint64_t checked_ = 0;  // the number of its keeper
  std::map<std::uint64_t, keeper_report> reports_;
  std::string closure_;
  bool is_excluded_ = false;
  cluster::journal_record published_;
};

}  // namespace

detail::actor_handle spawn_gate(actor_system& system, gate_settings settings) {
  auto start = [settings = std::move(settings)](actor_context<gate_messages>& ctx) {
    const auto state = std::make_shared<gate>(ctx, settings);
    return behaviors::receive<gate_messages>(
        taken_by<detail::admission_request>(state), taken_by<member_joined>(state),
        taken_by<closure_changed>(state), taken_by<keeper_changed>(state),
        taken_by<files_changed>(state));
  };
  return detail::spawn_own(detail::services_of(system),
                           behaviors::setup<gate_messages>(std::move(start)), {},
                           {.home = detail::own_home::beside_network});
}

void publish_closure(const detail::actor_handle& gate, std::string reason) {
  detail::ref_access::make<gate_messages>(gate).tell(closure_changed{std::move(reason)});
}

void notify_gate(const detail::actor_handle& gate) {
  detail::ref_access::make<gate_messages>(gate).tell(member_joined{});
}

}  // namespace casty::sharding
