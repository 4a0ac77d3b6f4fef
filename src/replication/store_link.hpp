/// @file
/// Connects a replicator with its store. The store replies to the actor in the order of the calls,
/// so a queue finds the function that waits for each reply.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <tuple>
#include <type_traits>
#include <typeinfo>
#include <utility>

#include "core/check.hpp"
#include "persistence/streams/stream_store.hpp"
#include "replication/replicator_messages.hpp"

namespace casty::replication {

class store_link {
 public:
  /// @param store       Null: this node keeps no copies.
  /// @param on_failure  Called before the function that waits for the failed operation. All
  ///                    operations that are open then get the same failure.
  store_link(std::shared_ptr<streams::stream_store> store, const replicator_ref& self,
             std::function<void(const journal_status&)> on_failure)
      : store_(std::move(store)),
        on_failure_(std::move(on_failure)),
        self_(self, self, self, self, self, self, self) {}

  [[nodiscard]] bool has_store() const noexcept { return store_ != nullptr; }
  [[nodiscard]] streams::stream_store* operator->() const noexcept { return store_.get(); }
  [[nodiscard]] streams::stream_store& operator*() const noexcept { return *store_; }

  /// The operations that have begun, and those that have their replies.
  [[nodiscard]] std::uint64_t begun() const noexcept { return ended_ + open_.size(); }
  [[nodiscard]] std::uint64_t ended() const noexcept { return ended_; }
  /// Returns the ticks for which the store has worked on its current operation.
  std::uint64_t tick() noexcept { return busy_ticks_ += open_.empty() ? 0U : 1U; }

  /// Returns the `reply_to` for the next call of the store.
  ///
  /// @param then  (Reply&) -> void
  template <class Reply, class Then>
  [[nodiscard]] reply_to<Reply> expect(Then then) {
    open_.push_back({&typeid(Reply), [then = std::move(then)](void* reply) mutable {
                       then(*static_cast<Reply*>(reply));
                     }});
    return std::get<reply_to<Reply>>(self_);
  }

  template <class Reply>
  void receive(Reply& reply) {
    CASTY_CHECK(!open_.empty() && *open_.front().reply == typeid(Reply),
                "a store replies once to each operation, in their order");
    const std::function<void(void*)> then = std::move(open_.front().then);
    open_.pop_front();
    ++ended_;
    busy_ticks_ = 0;
    journal_status& status = detail::status_in(reply);
    // That conflict is about one entity: the file has its events outside of the streams.
    const bool is_refusal = std::is_same_v<Reply, event_page> && status.failure == errc::conflict;
    if (outdated_ != 0) {
      --outdated_;
      reply = detail::refusal<Reply>(failure_);
    } else if (status.failed() && !is_refusal && !streams::is_unfinished(status)) {
      fail(status);
      status = failure_;
    }
    then(&reply);
  }

  /// Also for a failure that no operation has reported.
  void fail(const journal_status& status) {
    outdated_ = open_.size();
    failure_ = {errc::unavailable, "the store of this node has failed: " + status.detail};
    on_failure_(status);
  }

 private:
  struct operation {
    const std::type_info* reply;
    std::function<void(void*)> then;
  };

  std::shared_ptr<streams::stream_store> store_;
  std::function<void(const journal_status&)> on_failure_;
  std::tuple<reply_to<journal_status>, reply_to<streams::store_description>,
             reply_to<streams::stream_page>, reply_to<event_page>, reply_to<snapshot_result>,
             reply_to<entity_page>, reply_to<event_stream_page>>
      self_;
  std::deque<operation> open_;
  std::uint64_t ended_ = 0;
  std::uint64_t busy_ticks_ = 0;
  std::size_t outdated_ = 0;  // so many open operations began before the last failure
  journal_status failure_;
};

}  // namespace casty::replication
