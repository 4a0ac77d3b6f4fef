/// @file
/// Runs a `shard` in an actor: implements `shard_host` with children, timers and lookups, for the
/// entities of any protocol.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/actor.hpp"
#include "casty/cluster/detail/shard_directory.hpp"
#include "casty/persistence/journal.hpp"
#include "casty/sharding/detail/shard_region.hpp"
#include "runtime/state/cell.hpp"
#include "sharding/entity_list.hpp"
#include "sharding/send_order.hpp"
#include "sharding/shard.hpp"
#include "sharding/shard_finishing.hpp"
#include "sharding/shard_host.hpp"
#include "sharding/shard_meter.hpp"
#include "sharding/spawn_rules.hpp"
#include "sharding/storage/shard_access.hpp"
#include "sharding/storage/type_storage.hpp"
#include "sharding/wake/list_pages.hpp"
#include "sharding/wake/list_searches.hpp"

namespace casty::sharding {

/// The data that all shard actors of a type on this node share.
struct shard_type {
  detail::shard_protocol protocol = {};
  detail::entity_factory make_entity = {};
  duration passivate_after = {};  // 0: never
  std::optional<journal> remember_in = {};
  bool is_singleton = false;     // its entity has the name of the type, and always runs
  bool may_stop_itself = false;  // its handlers can return `behaviors::stopped`

  std::string name = {};
  bool may_move = true;
  detail::shard_actors shards = {};
  detail::shard_directory* directory = nullptr;
  std::shared_ptr<const spawn_rules> entities = {};
  std::shared_ptr<type_storage> storage = {};
  std::shared_ptr<detail::entity_meter> meter = {};
  std::shared_ptr<list_searches> searches = std::make_shared<list_searches>();
  std::shared_ptr<list_pages> pages = {};
};

[[nodiscard]] std::string shard_actor_name(const std::string& type, std::uint32_t number);

/// The behavior of a shard actor. It takes the `shard_messages` of the protocol of `type`.
[[nodiscard]] detail::behavior_base shard_behavior(std::shared_ptr<const shard_type> type,
                                                   std::uint32_t number);

/// @thread  The one of the shard actor.
class shard_runner final : public shard_host {
 public:
  using context = actor_context<detail::common_shard_messages>;

  shard_runner(const context& ctx, std::shared_ptr<const shard_type> type, std::uint32_t number);

  [[nodiscard]] shard& logic() noexcept { return shard_; }
  [[nodiscard]] send_order& order() noexcept { return order_; }
  [[nodiscard]] shard_finishing& finishing() noexcept { return finishing_; }
  /// Replaces an earlier call with this key.
  void call_after(std::string_view key, duration delay, std::function<void()> call);
  /// Whether each ask needs a carrier, with which its entity or its mailbox can refuse it.
  [[nodiscard]] bool carries_asks() const noexcept { return carries_asks_; }
  /// True if the message is in the sample.
  [[nodiscard]] bool count_message(const std::string& id) {
    if (meter_.is_sampled()) [[unlikely]] {
      meter_.sample(id, shard_.is_owner());
      return true;
    }
    return false;
  }
  /// Call it after each event that may change the queues of the shard.
  void measure() { meter_.set_waiting(shard_.waiting()); }
  /// Call it after each event from this node.
  void end_event() {
    order_.release();
    review_wake_list();
    measure();
  }
  [[nodiscard]] const shard_type& type() const noexcept { return *type_; }
  [[nodiscard]] std::uint32_t number() const noexcept { return number_; }
  /// `storage_limit::closed` has ended.
  void storage_opened();
  /// Starts the projections that should run in this shard, but do not.
  void start_projections();

  /// Opens the wake list if it has entries. Call it after each event that may let the shard serve.
  void review_wake_list() {
    if (searched_epoch_ != shard_.epoch() && has_token() && is_storage_ready()) {
      search_wake_list();
    }
  }
  /// Returns the list, which takes `wake_requests`. This node must own the shard.
  [[nodiscard]] const actor_handle& open_wake_list();
  /// The entity has no work in the near future.
  void wake_up_ended(const std::string& id);
  /// False if a later owner of the data shard has sent a publication already.
  [[nodiscard]] bool admit_publication(const std::string& data_shard, std::uint64_t epoch);

  /// Opens the ask of a direct request's attempt, which takes the request as its shortcut.
  [[nodiscard]] detail::ask_state* open_direct_attempt(std::uint64_t number,
                                                       std::unique_ptr<repeated_request> request);

  // shard_host
  [[nodiscard]] actor_handle start_entity(const std::string& id, std::uint64_t run,
                                          unsigned failed_starts) override;
  void prepare(shard_token& token) override;
  void token_retired() override;
  void stop_when_idle(const actor_handle& entity, const std::string& id,
                      std::uint64_t run) override;
  void stop(const actor_handle& entity, forced_stop kind) override;
  [[nodiscard]] bool passivates_all() const noexcept override {
    return type_->storage->passivates_all();
  }
  [[nodiscard]] bool mark(const actor_handle& entity, const std::string& id,
                          std::uint64_t round) override;
  [[nodiscard]] type_limits& limits() const noexcept override { return limits_; }
  void wake_long_replays() override { limits_.long_replays.grant_all(number_); }
  [[nodiscard]] detail::place_pool::place request_place(const std::string& id) override;
  void request_eviction(eviction_from source) override;
  [[nodiscard]] duration hand_off_limit() const override;
  void report_backlog(const std::string& id, bool is_given_up) override;
  [[nodiscard]] bool keeps_list() const noexcept override;
  void open_list() override;
  void close_list() override;
  void add_to_list(const std::string& id) override;
  void remove_from_list(const std::string& id) override;
  void find_peer(std::uint64_t member, const std::string& address) override;
  void send(const actor_handle& peer, const shard_flush& flush) override;
  void send(const actor_handle& peer, const shard_flushed& flushed) override;
  void release(std::uint64_t epoch, std::uint64_t to) override;
  /// Messages also wait while the storage of the shard is closed, or not ready.
  [[nodiscard]] bool has_lease() const noexcept override {
    return directory_.has_lease() && is_storage_ready();
  }
  void wake_after(shard_timer timer, duration delay) override;
  [[nodiscard]] actor_handle self() const noexcept override;
  [[nodiscard]] const std::string& address() const override;
  void pipe_attempt(std::uint64_t request, const detail::ask_state* attempt) override;

 private:
  [[nodiscard]] bool is_storage_ready() const noexcept {
    return (storage_ == nullptr || !storage_->has(storage_limit::closed)) &&
           (ready_epoch_ == nullptr ||
            ready_epoch_->load(std::memory_order_acquire) == shard_.epoch());
  }
  [[nodiscard]] bool has_token() const noexcept {
    return shard_.token() != nullptr && !shard_.token()->is_retired && !shard_.token()->is_released;
  }
  void search_wake_list();
  void begin_search();
  void end_search();
  void close_wake_list();
  void watch_entity(const actor_handle& entity, const std::string& id, std::uint64_t run,
                    bool has_name);
  void ask_list();
  template <class Reply>
  void await_list(pending<Reply> reply);
  void list_replied(const std::vector<std::string>& ids);
  void list_replied(bool is_stored);
  void peer_found(std::uint64_t member, const actor_handle& peer);
  void scan_later();
  void projector_ended(const std::string& name);
  void send_releases();

  context ctx_;
  std::shared_ptr<const shard_type> type_;
  detail::shard_directory& directory_;             // of `type_`; saves a load for each message
  type_limits& limits_;                            // likewise
  const std::atomic<std::uint64_t>* ready_epoch_;  // see `shard_storage`
  const shard_access* storage_ = nullptr;          // of the token
  std::uint32_t number_;
  bool carries_asks_;
  shard_meter meter_;
  shard shard_;
  std::optional<actor_ref<entity_list>> list_;
  std::uint64_t opened_lists_ = 0;
  // The list gets one request at a time: first for its ids, then with the edits that have waited.
  bool is_list_read_ = false;
  bool is_list_asked_ = false;
  std::deque<list_edit> edits_;
  std::size_t asked_edits_ = 0;  // at the front of `edits_`

  bool runs_projections_ = false;  // this node owns the shard, which is the lowest of its part
  std::map<std::string, actor_handle> projectors_;
  // The epochs and new owners of the releases that wait for the projectors.
  std::vector<std::pair<std::uint64_t, std::uint64_t>> releases_;

  actor_handle wake_list_;
  std::uint64_t searched_epoch_ = 0;
  std::map<std::string, std::uint64_t> publisher_epochs_;
  send_order order_{*this, shard_};
  shard_finishing finishing_{*this};
};

/// @param shard_actor  It has started, and has not ended.
[[nodiscard]] inline shard_runner& runner_of(detail::cell* shard_actor) noexcept {
  return *detail::runner_slot::stored_in(shard_actor->slot);
}

/// Returns a message that lets a shard actor run `call(shard_runner&)`.
template <class Call>
[[nodiscard]] detail::shard_event runner_event(Call call) {
  return {detail::shared_function<void(shard_runner&)>(std::move(call))};
}

/// The same for a mutable `call`. Such a message is sent only once.
template <class Call>
[[nodiscard]] detail::shard_event single_event(Call call) {
  struct once {
    mutable Call function;
    void operator()(shard_runner& runner) const { function(runner); }
  };
  return runner_event(once{std::move(call)});
}

/// Returns a message that lets a shard actor call a function of its `shard`.
template <class... Parameters, class... Arguments>
[[nodiscard]] detail::shard_event event_for(void (shard::*function)(Parameters...),
                                            Arguments... arguments) {
  return runner_event([function, ... arguments = std::move(arguments)](shard_runner& runner) {
    (runner.logic().*function)(arguments...);
  });
}

void tell(const actor_handle& shard_actor, detail::shard_event event);

}  // namespace casty::sharding
