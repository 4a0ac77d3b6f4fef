/// @file
/// A journal over a store with transactions. Callers put operations into a queue. One thread takes
/// all queued operations, runs them in one transaction, and replies when the transaction is durable
/// (group commit).
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "casty/persistence/journal.hpp"
#include "persistence/commit_counter.hpp"
#include "persistence/numbers.hpp"
#include "persistence/returning_writers.hpp"
#include "persistence/skipping_journal.hpp"
#include "persistence/store_requests.hpp"
#include "runtime/services/watched_thread.hpp"

namespace casty::detail {

/// The queue of operations, and the loop of the thread that empties it. The thread owns
/// it, because it may outlive the journal.
///
/// @tparam Store  Used only by the writer's thread, once it is constructed. `run(request)` returns
///                the reply to each kind of request, and is called between `begin()` and
///                `commit()`. If one of them throws, `roll_back()` undoes the transaction. It
///                returns false if the operations must not run again one by one, for example
///                because they may have been committed. Optional functions:
///                - `transaction_of(request)` is called for each request of a group, after
///                  `begin_group()`. Requests with the same number share a transaction, and lower
///                  numbers run first.
///                - `end()` is called on any thread, when the journal is being destroyed.
///                - `prepare(request)` is called before `begin()`.
///                - `run(admit_request)`, if several processes may use the store at the same time.
///                - `send(request)` for each request, then `sent()`, are called before the first
///                  `run`. For stores on a server.
///                - `after_commit()` is called after all replies were sent. If it throws, the
///                  journal refuses all later operations.
///                - `is_down()` is true while the server cannot be reached. Then a journal that is
///                  being destroyed makes no further attempts.
///                - `reply(request, reply, done)` takes over the reply, after the commit.
///                - `work_in_background()` is called between transactions, while
///                  `has_background_work(is_ending)`. If it throws, the journal refuses all later
///                  operations. Such a journal calls `give_up_background_work(status)` instead.
///                  An idle writer asks again at `background_deadline()`, if there is one.
///                - `reopen()` ends the refusal of all operations, unless it throws. It is called
///                  after each `reopen_delay()`, if there is one, but not after damage.
///                - `step_timeout()` and `report_to(progress)`, for a store whose calls may hang.
template <class Store>
class group_writer {
 public:
  template <class... Arguments>
  explicit group_writer(std::size_t group_max, const Arguments&... arguments)
      : group_max_(std::max<std::size_t>(group_max, 1)), store_(arguments...) {}

  template <class Reply, class Request>
  void put(reply_to<Reply> done, Request request) {
    auto made = std::make_unique<operation_of<Reply, Request>>(std::move(done), std::move(request));
    bool was_empty = false;
    {
      const std::lock_guard lock(mutex_);
      was_empty = waiting_.empty();
      waiting_.push_back(std::move(made));
      returns_.count_operation();
    }
    if (was_empty) {
      changed_.notify_one();
    }
  }

  void widen_next_group() {
    const std::lock_guard lock(mutex_);
    bulk_ = waiting_.size();
  }

  // Ends the loop after all operations that were put before. The thread may destroy this object as
  // soon as the mutex is free.
  void end() {
    const std::lock_guard lock(mutex_);
    ends_ = true;
    if constexpr (requires { store_.end(); }) {
      store_.end();
    }
    changed_.notify_one();
  }

  [[nodiscard]] std::chrono::milliseconds step_timeout() const noexcept {
    if constexpr (requires { store_.step_timeout(); }) {
      return store_.step_timeout();
    }
    return std::chrono::milliseconds::max();
  }

  void write(thread_progress& progress) {
    if constexpr (requires { store_.report_to(progress); }) {
      store_.report_to(progress);
    }
    for (bool is_busy = work_in_background();; is_busy = work_in_background()) {
      const bool is_ending = has_ended();
      progress.become_idle();
      batch taken = take(!is_busy);
      progress.begin_step();
      if (!taken.empty()) {
        run_transactions(taken);
      } else if (!is_busy && is_ending && !work_in_background()) {  // the end can make work due
        return;
      }
    }
  }

  /// For the functions of the store that any thread may call.
  [[nodiscard]] const Store& store() const noexcept { return store_; }
  [[nodiscard]] std::uint64_t commits() const noexcept { return commits_; }

 private:
  class operation {
   public:
    operation() = default;
    operation(const operation&) = delete;
    operation& operator=(const operation&) = delete;
    virtual ~operation() = default;

    [[nodiscard]] virtual std::uint64_t transaction(Store& store) const = 0;
    [[nodiscard]] virtual bool is_append() const noexcept = 0;
    // These functions are called again if another operation of the transaction has failed.
    virtual void prepare(Store& store) = 0;
    virtual void send(Store& store) = 0;
    virtual void run(Store& store) = 0;
    // Called after the transaction.
    virtual void reply(Store& store) = 0;
    virtual void refuse(const journal_status& status) = 0;
  };

  template <class Reply, class Request>
  class operation_of final : public operation {
   public:
    operation_of(reply_to<Reply> done, Request request)
        : done_(std::move(done)), request_(std::move(request)) {}

    [[nodiscard]] std::uint64_t transaction(Store& store) const override {
      if constexpr (requires { store.transaction_of(request_); }) {
        return store.transaction_of(request_);
      }
      return 0;
    }
    [[nodiscard]] bool is_append() const noexcept override {
      return std::is_same_v<Request, append_request>;
    }
    void prepare(Store& store) override {
      if constexpr (requires { store.prepare(request_); }) {
        store.prepare(request_);
      }
    }
    void send(Store& store) override {
      if constexpr (requires { store.send(request_); }) {
        store.send(request_);
      }
    }
    void run(Store& store) override { reply_ = store.run(request_); }
    void reply(Store& store) override {
      if constexpr (requires { store.reply(request_, reply_, done_); }) {
        store.reply(request_, std::move(reply_), std::move(done_));
      } else {
        done_.tell(std::move(reply_));
      }
    }
    void refuse(const journal_status& status) override { done_.tell(refusal<Reply>(status)); }

   private:
    reply_to<Reply> done_;
    Request request_;
    Reply reply_;
  };
  using batch = std::vector<std::unique_ptr<operation>>;

  void run_transactions(batch& taken) {
    if constexpr (requires { store_.begin_group(); }) {
      store_.begin_group();
      std::map<std::uint64_t, batch> transactions;
      for (auto& each : taken) {
        const std::uint64_t number = each->transaction(store_);
        transactions[number].push_back(std::move(each));
      }
      for (const auto& [number, operations] : transactions) {
        run_group(operations);
      }
    } else {
      run_group(taken);
    }
  }

  void run_group(const batch& taken) {
    const auto failed = commit_all(taken);
    if (failed && (taken.size() == 1 || !is_undone_)) {
      for (const auto& each : taken) {
        each->refuse(*failed);
      }
    } else if (failed) {
      // One operation makes the others fail. To find it, each is run alone.
      for (const auto& each : taken) {
        if (const auto alone = commit_all({&each, 1})) {
          each->refuse(*alone);
        }
      }
    }
  }

  // Makes one step. False if there was nothing to do.
  [[nodiscard]] bool work_in_background() {
    if constexpr (requires { store_.work_in_background(); }) {
      reopen_if_due();
      if (is_broken_) {
        store_.give_up_background_work(*is_broken_);
      } else if (store_.has_background_work(has_ended())) {
        try {
          store_.work_in_background();
        } catch (const std::exception& failed) {
          close(status_of(failed));
        }
        return true;
      }
    }
    return false;
  }

  void close(journal_status status) {
    reopen_at_.reset();
    if constexpr (requires { store_.reopen(); }) {
      if (const auto delay = store_.reopen_delay(); delay && status.failure != errc::corrupt) {
        reopen_at_ = std::chrono::steady_clock::now() + *delay;
      }
    }
    is_broken_ = std::move(status);
  }

  // It runs between groups, so an operation with an unknown outcome is never repeated.
  void reopen_if_due() {
    if constexpr (requires { store_.reopen(); }) {
      if (!reopen_at_ || std::chrono::steady_clock::now() < *reopen_at_) {
        return;
      }
      try {
        store_.reopen();
        is_broken_.reset();
        reopen_at_.reset();
      } catch (const std::exception& failed) {
        close(status_of(failed));
      }
    }
  }

  [[nodiscard]] std::optional<std::chrono::steady_clock::time_point> background_deadline() const {
    if constexpr (requires { store_.background_deadline(); }) {
      return is_broken_ ? reopen_at_ : store_.background_deadline();
    }
    return std::nullopt;
  }

  [[nodiscard]] batch take(bool waits) {
    if (waits) {
      returns_.wait();
    }
    std::unique_lock lock(mutex_);
    const auto is_ready = [this, waits] { return !waits || ends_ || !waiting_.empty(); };
    if (const auto deadline = background_deadline()) {
      changed_.wait_until(lock, *deadline, is_ready);
    } else {
      changed_.wait(lock, is_ready);
    }
    const auto count = std::min(waiting_.size(), std::max(group_max_, std::exchange(bulk_, 0)));
    const auto last = waiting_.begin() + static_cast<long>(count);
    batch taken(std::make_move_iterator(waiting_.begin()), std::make_move_iterator(last));
    waiting_.erase(waiting_.begin(), last);
    return taken;
  }

  // Runs all operations in one transaction, and sends their replies. If it fails, returns the
  // error, and no operation has got a reply.
  [[nodiscard]] std::optional<journal_status> commit_all(
      std::span<const std::unique_ptr<operation>> operations) {
    if (is_broken_) {
      return is_broken_;
    }
    try {
      for (const auto& each : operations) {
        each->prepare(store_);
      }
      store_.begin();
      for (const auto& each : operations) {
        each->send(store_);
      }
      if constexpr (requires { store_.sent(); }) {
        store_.sent();
      }
      for (const auto& each : operations) {
        each->run(store_);
      }
      store_.commit();
      ++commits_;
    } catch (const std::exception& failed) {
      return undo(failed);
    }
    returns_.expect(
        static_cast<std::uint64_t>(std::ranges::count_if(operations, &operation::is_append)));
    for (const auto& each : operations) {
      each->reply(store_);
    }
    if constexpr (requires { store_.after_commit(); }) {
      try {
        store_.after_commit();
      } catch (const std::exception& failed) {
        close(status_of(failed));
      }
    }
    return std::nullopt;
  }

  [[nodiscard]] static journal_status status_of(const std::exception& failure) {
    const auto* failed = dynamic_cast<const store_failure*>(&failure);
    return {failed == nullptr ? errc::unavailable : failed->code(), failure.what()};
  }

  [[nodiscard]] journal_status undo(const std::exception& failure) {
    is_undone_ = store_.roll_back();
    journal_status status = status_of(failure);
    const auto* failed = dynamic_cast<const store_failure*>(&failure);
    bool is_final = failed != nullptr && failed->is_final();
    if constexpr (requires { store_.is_down(); }) {
      is_final = is_final || (store_.is_down() && has_ended());
    }
    if (is_final) {
      close(status);
    }
    return status;
  }
  [[nodiscard]] bool has_ended() {
    const std::lock_guard lock(mutex_);
    return ends_;
  }

  const std::size_t group_max_;
  Store store_;                              // used only by the writer's thread
  std::optional<journal_status> is_broken_;  // writer's thread only: why nothing is written now
  std::optional<std::chrono::steady_clock::time_point> reopen_at_;  // likewise
  bool is_undone_ = true;  // writer's thread only: the last failed transaction was undone
  std::atomic<std::uint64_t> commits_ = 0;
  returning_writers returns_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::unique_ptr<operation>> waiting_;
  std::size_t bulk_ = 0;
  bool ends_ = false;
};

template <class Store>
class grouped_journal : public event_journal, public commit_counter, public skipping_journal {
 public:
  template <class... Arguments>
  explicit grouped_journal(std::size_t group_max, const Arguments&... arguments)
      : grouped_journal(std::make_unique<group_writer<Store>>(group_max, arguments...)) {}
  // Returns when all operations that were called before are done, and the store is closed. Both
  // happen later if the disk hangs, or if a reply releases the journal on the writer's own thread.
  ~grouped_journal() override { writer_->end(); }

  void persist(std::string_view entity, std::uint64_t previous, std::vector<stored_value> events,
               reply_to<journal_status> done) override {
    writer_->put(std::move(done), append_request{std::string(entity), previous, std::move(events)});
  }
  void admit(const journal_writer& writer, reply_to<journal_status> done) override {
    if constexpr (requires(Store& store, const admit_request& request) { store.run(request); }) {
      writer_->put(std::move(done), admit_request{writer});
    } else if (writer.may_move) {
      done.tell({errc::bad_argument,
                 "shard '" + writer.group +
                     "' can move to a node that cannot read this journal file; set "
                     "sharding_options::journal, and replication.replicas = 2, which "
                     "works on one node and grows with the cluster; or use a journal "
                     "in PostgreSQL; or set sharding_options::pinned_to, which has no "
                     "failover"});
    } else {
      event_journal::admit(writer, std::move(done));
    }
  }
  void persist_as(const journal_writer& writer, std::string_view entity, std::uint64_t previous,
                  std::vector<stored_value> events, reply_to<journal_status> done) override {
    writer_->put(std::move(done),
                 append_request{std::string(entity), previous, std::move(events), writer});
  }
  void load(std::string_view entity, std::uint64_t previous, std::size_t count_max,
            reply_to<event_page> done) override {
    writer_->put(std::move(done), load_request{std::string(entity), previous, count_max});
  }
  void save_snapshot(std::string_view entity, stored_snapshot snapshot, std::uint32_t keep,
                     reply_to<journal_status> done) override {
    if (snapshot.sequence > number_max) {
      return done.tell(no_such_snapshot(snapshot.sequence));
    }
    writer_->put(std::move(done), save_request{std::string(entity), std::move(snapshot), keep});
  }
  void load_snapshot(std::string_view entity, reply_to<snapshot_result> done) override {
    writer_->put(std::move(done), find_request{std::string(entity)});
  }
  void delete_to(std::string_view entity, std::uint64_t sequence,
                 reply_to<journal_status> done) override {
    writer_->put(std::move(done), delete_request{std::string(entity), sequence});
  }
  void skip_to(std::string_view entity, std::uint64_t sequence,
               reply_to<journal_status> done) override {
    writer_->put(std::move(done), delete_request{std::string(entity), sequence, true});
  }

  void entities(std::string_view previous, std::size_t count_max,
                reply_to<entity_page> done) override {
    writer_->put(std::move(done), list_request{std::string(previous), count_max});
  }
  void read(std::uint64_t previous, std::size_t count_max,
            reply_to<event_stream_page> done) override {
    writer_->put(std::move(done), read_request{previous, count_max});
  }
  [[nodiscard]] std::uint64_t commits() const noexcept override { return writer_->commits(); }

 protected:
  [[nodiscard]] group_writer<Store>& writer() const noexcept { return *writer_; }

 private:
  explicit grouped_journal(std::unique_ptr<group_writer<Store>> made)
      : writer_(made.get()),
        thread_(writer_->step_timeout(),
                [owned = std::move(made)](thread_progress& progress) { owned->write(progress); }) {}

  group_writer<Store>* writer_;
  watched_thread thread_;
};

}  // namespace casty::detail
