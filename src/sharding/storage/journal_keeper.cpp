#include "sharding/storage/journal_keeper.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "casty/cluster/system.hpp"
#include "casty/persistence/detail/journal_client.hpp"
#include "casty/sharding/detail/shard_token.hpp"
#include "core/retry_schedule.hpp"
#include "persistence/claim_lister.hpp"
#include "runtime/actor/journal_times.hpp"
#include "runtime/services/system_services.hpp"
#include "sharding/storage/adopted_journal.hpp"
#include "sharding/storage/database_guard.hpp"
#include "sharding/storage/journal_claims.hpp"
#include "sharding/storage/prefix_check.hpp"

namespace casty::sharding {

namespace {

using detail::admission;
using detail::admission_request;
using detail::shard_token;

constexpr duration probe_interval = duration::milliseconds(500);  // of an unavailable journal
// Many entities report the same event. One load in this time serves all of them.
constexpr duration claims_current_for = duration::milliseconds(20);
constexpr duration outage_log_interval = duration::seconds(10);
constexpr detail::retry_pauses poll_pauses{duration::milliseconds(2), duration::milliseconds(250)};
constexpr duration successor_interval = duration::seconds(1);
constexpr duration watch_interval = duration::seconds(5);  // see `keeper_settings::is_watched`
constexpr duration mismatch_interval = duration::seconds(5);
// Hosts whose program does not set `sharding_options::journal` publish nothing in this time.
constexpr duration record_timeout = duration::seconds(2);
// Members that have failed never send the awaited records.
constexpr duration gossip_timeout = duration::seconds(2);

// Handles one request at a time. While it waits, all later requests would wait for the same.
class keeper {
 public:
  keeper(const actor_context<keeper_messages>& ctx, keeper_settings settings)
      : ctx_(ctx),
        self_(detail::ref_access::get(ctx.self()).actor),
        settings_(std::move(settings)),
        entity_(claims_entity(ctx.system().name(), settings_.type)),
        is_database_(settings_.is_checked && dynamic_cast<detail::claim_lister*>(
                                                 settings_.journal.lock().get()) != nullptr),
        database_(self_, settings_.guard, address()) {
    watch_later();
    if (is_database_) {
      tick();
    }
  }

  void tick() {
    ctx_.timers().once("tick", database_tick{}, claim_renewal_interval);
    const std::shared_ptr<event_journal> store = settings_.journal.lock();
    const cluster::claimant self = settings_.services->journals.self();
    if (store == nullptr || self.member == 0 || !is_loaded_) {
      return;
    }
    report(self);
    if (!claims_.empty() && claims_.back().cluster_id == self.cluster_id) {
      database_.renew(*store);
    }
  }

  task<behavior<keeper_messages>> handle(admission_request request) {
    if (!request.outage.empty() && now() >= std::max(log_failure_at_, outage_counts_until_)) {
      log_failure_at_ = now() + outage_log_interval;
      ctx_.log().warning("an operation of a journal has failed",
                         {{"type", settings_.type}, {"reason", request.outage}});
    }
    if (!request.outage.empty() || request.refused_epoch != 0) {
      is_loaded_ = is_loaded_ && now() - loaded_at_ < claims_current_for;
    }
    auto deciding = decide(request.journal, static_cast<const shard_token*>(request.token.get()),
                           request.refused_epoch);
    admission decided = co_await deciding;
    decided.was_outage = now() < outage_counts_until_;
    request.reply_to.tell(std::move(decided));
    co_return behaviors::same;
  }

  task<behavior<keeper_messages>> review() {
    const std::shared_ptr<event_journal> locked = settings_.journal.lock();
    watch_later();
    if (locked == nullptr && adopted_.has_rival()) {  // each entity has its own journal
      adopted_ = {};
      mismatch_.clear();
      report(settings_.services->journals.self());
    }
    if (locked == nullptr || settings_.services->journals.self().member == 0) {
      co_return behaviors::same;
    }
    const journal store(locked);
    if (settings_.is_checked && !settings_.services->journals.hosts_of(settings_.type).is_host) {
      co_await seek_hosting(store);
      review_after(checks_.next_pause());
      co_return behaviors::same;
    }
    checks_.reset();
    database_.end_wait();
    hosts_seen_at_.reset();
    records_awaited_since_.reset();
    is_loaded_ = false;
    const admission decided = co_await decide(store, nullptr, 0);
    if (decided.status.failed() || reported_.successor != 0) {
      review_after(successor_interval);
    } else {
      shards().raise_epochs(settings_.type,
                            decided.floors.newest);  // running entities then recover
    }
    co_return behaviors::same;
  }

 private:
  [[nodiscard]] cluster::node_shards& shards() const noexcept { return settings_.services->shards; }
  [[nodiscard]] duration now() const noexcept { return detail::system_of(self_)->now(); }
  void review_after(duration delay) { ctx_.timers().once("review", journal_review{}, delay); }
  void watch_later() {
    if (settings_.is_watched) {
      review_after(watch_interval);
    }
  }

  // Without a token, the keeper only makes sure that the cluster has a claim.
  task<admission> decide(const journal& store, const shard_token* token,
                         std::uint64_t refused_epoch) {
    using enum claim_step::action;
    if (settings_.refusal.failed()) {
      co_return admission{.status = settings_.refusal};
    }
    for (detail::retry_schedule polls(poll_pauses);;) {
      // A host publishes its journal after its claim, so a later load of that journal has the
      // claim.
      const std::vector<cluster::host_journals> others =
          settings_.is_adopted ? settings_.services->journals.other_hosts_of(settings_.type)
                               : std::vector<cluster::host_journals>();
      is_loaded_ = is_loaded_ && !adopted_journal::is_in_doubt(others, claims_);
      const bool is_fresh = !is_loaded_;
      if (is_fresh) {
        auto loading = load(store);
        if (journal_status status = co_await loading; status.failed()) {
          co_return admission{.status = std::move(status)};
        }
      }
      const claim_request request = request_of(token, refused_epoch);
      if (request.self.member == 0 ||
          (token != nullptr && (token->member != request.self.member || token->is_retired ||
                                (request.is_refused && token->is_closing)))) {
        co_return admission{.status = {errc::unavailable, "the shard moves to another node"}};
      }
      if (settings_.guard.records_prefix) {
        auto checking = check_prefix(store);
        if (journal_status status = co_await checking; status.failed()) {
          co_return admission{.status = std::move(status)};
        }
        continue;  // time has passed
      }
      if (journal_status status = check_place(others, request.self); status.failed()) {
        co_return admission{.status = std::move(status)};
      }
      const bool awaits_records = settings_.is_pinned_file
                                      ? awaits_pinned_gossip(request.self)
                                      : adopted_.awaits_older_hosts(others, now());
      const claim_step step = awaits_records ? claim_step{wait} : next_step(claims_, request);
      if (step.next == admit || (token == nullptr && step.next == raise)) {
        const auto first = std::ranges::find(claims_, request.self.cluster_id, &claim::cluster_id);
        co_return admission{.epoch = request.epoch, .floors = {first->floor, step.floor}};
      }
      if (step.next == refuse && now() - loaded_at_ < claims_current_for) {
        co_return admission{.status = {errc::conflict, refusal_text()}};
      }
      if (step.next == append && is_fresh && shards().has_lease()) {
        auto appending = append_claim(store, step.appended);
        if (journal_status status = co_await appending; status.failed()) {
          co_return admission{.status = std::move(status)};
        }
        continue;
      }
      is_loaded_ = step.next == raise || step.next == wait;
      if (step.next == raise) {
        shards().raise_epochs(settings_.type, step.floor);
      }
      if (is_loaded_ || is_fresh) {
        auto sleeping = ctx_.sleep(polls.next_pause());
        co_await sleeping;
      }
    }
  }

  // Whether this journal may be the one with the data of the type.
  [[nodiscard]] journal_status check_place(const std::vector<cluster::host_journals>& others,
                                           const cluster::claimant& self) {
    const bool had_rival = adopted_.has_rival();
    adopted_.compare(others, claims_, claim_of(claims_, self.cluster_id) != nullptr);
    if (adopted_.has_rival() && !had_rival) {
      report_other_journal(adopted_.rival_address());
    } else if (had_rival && !adopted_.has_rival()) {
      mismatch_.clear();
    }
    report(self);
    if (adopted_.has_rival()) {
      return {errc::unavailable, mismatch_};
    }
    if (lacks_pinned_data()) {
      return refuse_new_file(self);
    }
    std::string refusal = database_.refusal();
    return refusal.empty() ? journal_status() : journal_status{errc::conflict, std::move(refusal)};
  }

  task<journal_status> check_prefix(const journal& store) {
    try {
      auto checking = check_prefix_in_journal(self_, store, settings_.guard, !claims_.empty());
      mismatch_ = co_await checking;
    } catch (const error& failed) {
      co_return journal_status{failed.code(), failed.what()};
    }
    settings_.guard.records_prefix = false;
    if (!mismatch_.empty()) {
      ctx_.log().error("the entities of a type cannot start", {{"reason", mismatch_}});
      report(settings_.services->journals.self());
      settings_.refusal = {errc::bad_argument, mismatch_};
    }
    co_return settings_.refusal;
  }

  [[nodiscard]] const std::string& address() const { return node_of(ctx_.system()).address(); }

  // A file that has had entities of the type has a claim, too.
  [[nodiscard]] bool lacks_pinned_data() const {
    return settings_.is_pinned_file && claims_.empty() && !settings_.guard.starts_empty &&
           !settings_.services->awaits_import() &&
           settings_.services->journals.has_pinned_file(settings_.type, address());
  }

  // A new file waits for what the other members know about this address. The first event waits
  // until one of them knows about the file, because this node may lose its disk right afterwards.
  [[nodiscard]] bool awaits_pinned_gossip(const cluster::claimant& self) {
    const cluster::node_journals& journals = settings_.services->journals;
    if (std::exchange(gossiping_member_, self.member) != self.member) {
      gossip_deadline_ = now() + gossip_timeout;
    }
    if (now() >= gossip_deadline_) {
      return false;
    }
    if (claims_.empty()) {
      return !journals.has_all_records() ||
             !journals.have_shared_files(settings_.type, settings_.pinned_to);
    }
    return reported_.journal_id != 0 &&
           !journals.is_pinned_file_repeated(settings_.type, address());
  }

  [[nodiscard]] journal_status refuse_new_file(const cluster::claimant& self) {
    mismatch_ = "the journal is not the file that has the pinned shards of '" + settings_.type +
                "'; start the node with that file, or set starts_empty to begin without its data";
    ctx_.log().error("the entities of pinned shards cannot start",
                     {{"type", settings_.type}, {"reason", mismatch_}});
    report(self);
    settings_.refusal = {errc::bad_argument, mismatch_};
    return settings_.refusal;
  }

  [[nodiscard]] claim_request request_of(const shard_token* token, std::uint64_t refused_epoch) {
    claim_request request{.self = settings_.services->journals.self()};
    request.epoch = token == nullptr ? request.self.newest_epoch : token->epoch.load();
    request.is_refused = refused_epoch == request.epoch;
    request.may_replace =
        std::ranges::all_of(successors_of(claims_, request.self), [&](const claim& each) {
          return settings_.services->journals.may_replace(settings_.type, each.cluster_id,
                                                          key_of(claims_.back()));
        });
    if (claim_of(claims_, request.self.cluster_id) == nullptr) {
      request.new_journal_id = detail::system_of(self_)->platform.random->next() | 1U;
    }
    return request;
  }

  // Waits while the journal is unavailable, unless this node has left its cluster.
  task<journal_status> load(const journal& store) {
    for (claims_.clear(); !is_loaded_;) {
      auto loading = detail::ask_journal<event_page>(self_, [&](reply_to<event_page> done) {
        store->load(entity_, claims_.size(), detail::events_a_page, std::move(done));
      });
      const result<event_page> page = co_await loading;
      const journal_status status = page ? take_page(*page) : silence(page.error());
      if (status.failure == errc::unavailable && settings_.services->journals.self().member != 0) {
        co_await wait_for_journal(status);
      } else if (status.failed()) {
        detail::note_journal_failure(&*store, status.failure, status.detail);
        co_return status;
      }
    }
    loaded_at_ = now();
    if (std::exchange(is_outage_logged_, false)) {
      ctx_.log().info("the journal is available again", {{"type", settings_.type}});
    }
    if (!std::exchange(outage_, {}).empty()) {
      outage_counts_until_ = now() + outage_log_interval;
      report(settings_.services->journals.self());
    }
    co_return journal_status();
  }

  [[nodiscard]] journal_status take_page(const event_page& page) {
    if (page.status.failed()) {
      return page.status;
    }
    if (page.events.empty() ? page.last != claims_.size() : page.first != claims_.size() + 1) {
      return {errc::corrupt, "events of '" + entity_ + "' were deleted"};
    }
    try {
      for (const stored_value& each : page.events) {
        claims_.push_back(claim_in(each));
      }
    } catch (const error& unreadable) {
      return {unreadable.code(), "'" + entity_ + "': " + unreadable.what()};
    }
    is_loaded_ = claims_.size() == page.last;
    return {};
  }

  // After a lost race or an unknown outcome, the next load shows what counts.
  task<journal_status> append_claim(const journal& store, claim appended) {
    if (claims_.empty() && settings_.guard.renaming != nullptr) {
      auto checking = check_other_names(store);
      if (journal_status status = co_await checking; status.failed()) {
        is_loaded_ = false;
        co_return status;
      }
    }
    auto storing = detail::ask_journal<journal_status>(self_, [&](reply_to<journal_status> done) {
      store->persist(entity_, claims_.size(), {stored_claim(appended)}, std::move(done));
    });
    const result<journal_status> reply = co_await storing;
    const journal_status status = reply ? *reply : silence(reply.error());
    is_loaded_ = !status.failed();
    if (is_loaded_) {
      claims_.push_back(appended);
      if (is_database_) {
        database_.renew(*store);
        if (claims_.size() == 1) {
          database_.found_empty(appended.journal_id);
        }
      }
      adopted_.note_claim(now() + gossip_timeout);
    } else if (status.failure == errc::unavailable) {
      co_await wait_for_journal(status);
    } else if (status.failure != errc::conflict) {
      detail::note_journal_failure(&*store, status.failure, status.detail);
      co_return status;
    }
    co_return journal_status();
  }

  // A type without a claim is new. The spawn has examined a database only if it could block.
  task<journal_status> check_other_names(const journal& store) {
    rename_guard& guard = *settings_.guard.renaming;
    if (auto* const lister = dynamic_cast<detail::claim_lister*>(&*store)) {
      auto listing = detail::ask_journal<entity_page>(
          self_, [&](reply_to<entity_page> done) { lister->list_claims(std::move(done)); });
      const result<entity_page> page = co_await listing;
      if (!page || page->status.failed()) {
        co_return page ? page->status : silence(page.error());
      }
      guard.examine_claims(page->entities);
    }
    auto checking = guard.await_result(self_);
    co_return co_await checking;
  }

  [[nodiscard]] static journal_status silence(errc failure) {
    return {errc::unavailable, std::string(to_string(failure))};
  }

  task<void> wait_for_journal(const journal_status& status) {
    if (!is_outage_logged_ && now() >= log_next_outage_at_) {
      is_outage_logged_ = true;
      log_next_outage_at_ = now() + outage_log_interval;
      ctx_.log().warning("the journal is unavailable, and its entities wait",
                         {{"type", settings_.type}, {"reason", status.detail}});
    }
    detail::note_journal_failure(settings_.journal.lock().get(), status.failure, status.detail);
    outage_ = "the journal is unavailable";
    report(settings_.services->journals.self());
    auto sleeping = ctx_.sleep(probe_interval);
    co_await sleeping;
  }

  // The first host claims the journal. Each later one must find the id of that claim.
  task<void> seek_hosting(const journal& store) {
    const cluster::type_hosts hosts = settings_.services->journals.hosts_of(settings_.type);
    if (!hosts.is_user) {
      co_return;
    }
    if (hosts.journal_id != 0) {
      if (hosts.journal_id != missing_id_ || now() - loaded_at_ >= mismatch_interval) {
        is_loaded_ = false;
        (void)co_await load(store);
        database_.end_wait();
        compare_with(hosts);
        if (is_database_ && is_loaded_) {
          auto comparing = database_.compare(store, claims_, hosts.journal_id);
          co_await comparing;
        }
      }
    } else if (missing_id_ != 0) {
      co_return;  // the hosts with the other journal may return
    } else if (!hosts.has_hosts && !awaits_member_records()) {
      auto checking = is_unoccupied(store);
      const bool may_host = co_await checking;
      if (may_host) {
        shards().host(settings_.type, true);
      }
    } else if (hosts.has_hosts && !hosts.has_checked_host) {
      hosts_seen_at_ = hosts_seen_at_.value_or(now());
      if (now() - *hosts_seen_at_ >= record_timeout) {
        shards().host(settings_.type, false);
      }
    }
  }

  // Another member may have `awaits_import`. Without its record, the first host would serve empty
  // entities.
  [[nodiscard]] bool awaits_member_records() {
    if (settings_.services->journals.has_all_records()) {
      records_awaited_since_.reset();
      return false;
    }
    records_awaited_since_ = records_awaited_since_.value_or(now());
    return now() - *records_awaited_since_ < gossip_timeout;
  }

  // If the claims are unreadable, the entities report that when they start.
  task<bool> is_unoccupied(const journal& store) {
    if (!is_database_) {
      co_return true;
    }
    is_loaded_ = false;
    (void)co_await load(store);
    auto checking = database_.may_host(store, claims_);
    const bool may_host = co_await checking;
    report(settings_.services->journals.self());
    co_return may_host;
  }

  void compare_with(const cluster::type_hosts& hosts) {
    if (std::ranges::find(claims_, hosts.journal_id, &claim::journal_id) != claims_.end()) {
      missing_id_ = 0;
      mismatch_.clear();
      shards().host(settings_.type, false);
    } else if (std::exchange(missing_id_, hosts.journal_id) != hosts.journal_id) {
      report_other_journal(hosts.address);
    }
    report(settings_.services->journals.self());
  }

  void report_other_journal(const std::string& address) {
    mismatch_ = "the journal is not the one of " + address + ", so no entities run there";
    ctx_.log().error(
        "this node runs no entities of a type, because another member keeps them in another "
        "journal; give all nodes the same journal",
        {{"type", settings_.type}, {"address", address}});
    ctx_.system().event_stream().publish(journal_mismatch{settings_.type, address});
  }

  [[nodiscard]] std::string refusal_text() const {
    if (database_.occupant() != 0) {
      return database_.refusal();
    }
    if (reported_.successor == 0) {
      return "the journal has later epochs than this cluster, which cannot raise its own that high";
    }
    return "the cluster " + std::to_string(claims_.back().cluster_id) +
           " has taken over the journal; if it is gone, run: casty cluster claim " + settings_.type;
  }

  void report(const cluster::claimant& self) {
    keeper_report current = reported_;
    if (is_loaded_) {
      const claim* const own = claim_of(claims_, self.cluster_id);
      current.journal_id = own == nullptr ? 0 : own->journal_id;
      current.successor =
          successors_of(claims_, self).empty() ? database_.occupant() : key_of(claims_.back());
    } else if (current.cluster_id != self.cluster_id) {
      current = {};
    }
    current.cluster_id = self.cluster_id;
    current.is_excluded = adopted_.has_rival();
    const keeper_report former = std::exchange(reported_, current);
    if (settings_.is_pinned_file && current.journal_id != 0 &&
        current.journal_id != former.journal_id) {
      settings_.services->journals.publish_pinned_file(settings_.type, address());
    }
    if (is_database_) {
      database_.review_disputes(current.journal_id);
    }
    if (current.successor != 0 && is_loaded_) {
      reported_.problem = refusal_text();
    } else if (!outage_.empty()) {
      reported_.problem = outage_;
    } else {
      reported_.problem = mismatch_.empty() ? database_.refusal() : mismatch_;
    }
    if (current.successor != 0 && former.successor == 0) {
      ctx_.log().error("another cluster uses the journal of a type of entities",
                       {{"type", settings_.type}, {"reason", reported_.problem}});
      review_after(successor_interval);
    }
    if (reported_ != former) {
      settings_.report(reported_);
    }
  }

  actor_context<keeper_messages> ctx_;
  detail::cell* self_;
  keeper_settings settings_;
  std::string entity_;  // whose events are the claims
  bool is_database_;    // the type names this journal, and it is on a server
  database_guard database_;
  adopted_journal adopted_;

  std::vector<claim> claims_;
  bool is_loaded_ = false;
  duration loaded_at_;
  keeper_report reported_;

  std::string outage_;  // empty: none
  duration outage_counts_until_ = duration::nanoseconds(INT64_MIN);
  bool is_outage_logged_ = false;
  duration log_next_outage_at_ = duration::nanoseconds(INT64_MIN);
  duration log_failure_at_ = duration::nanoseconds(INT64_MIN);  // of a single operation

  detail::retry_schedule checks_{poll_pauses};
  std::optional<duration> hosts_seen_at_;
  std::optional<duration> records_awaited_since_;
  std::uint64_t missing_id_ = 0;  // of the hosts, which this journal lacks
  std::string mismatch_;

  cluster::member_id gossiping_member_ = 0;  // the incarnation to which the deadline applies
  duration gossip_deadline_;
};

}  // namespace

behavior<keeper_messages> journal_keeper(keeper_settings settings) {
  using context = actor_context<keeper_messages>;
  return behaviors::setup<keeper_messages>([settings = std::move(settings)](context& ctx) {
    const auto state = std::make_shared<keeper>(ctx, settings);
    return behaviors::receive<keeper_messages>(
        [state](context& /*ctx*/, admission_request&& request) {
          return state->handle(std::move(request));
        },
        [state](database_tick /*tick*/) {
          state->tick();
          return behaviors::same;
        },
        [state](context& /*ctx*/, journal_review /*review*/) { return state->review(); });
  });
}

}  // namespace casty::sharding
