// The sink of a stream. The producer appends to a buffer, and an actor replies to pulls from it.
#include "casty/sources/sink.hpp"

#include <algorithm>
#include <deque>
#include <mutex>
#include <optional>
#include <string>

#include "core/reject_if.hpp"
#include "runtime/messaging/ask_errors.hpp"
#include "sources/source_side.hpp"

namespace casty::detail {

namespace {

class sink_side final : public source_side {
 public:
  sink_side(system_services& system, const sink_options& options)
      : source_side(system, engine_of(system).sinks), options_(options) {}

  void signal(sink_signal::event kind) const {
    ref_access::make<sink_signal>(actor()).tell(sink_signal{kind});
  }

  // Returns true if the producer must wait.
  bool write(append_element append, void* element, std::size_t bytes) {
    const std::lock_guard lock(mutex());
    throw_if_failed();
    if (end_.is_last) {
      throw error(errc::bad_argument, "write was called after close");
    }
    if (is_overfull()) {
      throw error(errc::full, "the sink is above its capacity; await each write, or call its get");
    }
    bytes = std::min(bytes, SIZE_MAX - bytes_);
    if (batches_.empty() || batches_.back().bytes + bytes > source_batch_bytes) {
      batch added;
      append(added.elements, element);
      batches_.push_back(std::move(added));
    } else {
      append(batches_.back().elements, element);
    }
    ++batches_.back().count;
    batches_.back().bytes += bytes;
    ++count_;
    bytes_ += bytes;
    notify_actor();
    return is_overfull();
  }

  void end(errc code, std::string_view reason) {
    const std::lock_guard lock(mutex());
    set_end(code, reason);
  }

  void release() noexcept override {
    end(errc::unavailable, "the sink was destroyed without close");
  }

  ask_state* begin_wait(const source_step& step) override {
    const std::lock_guard lock(mutex());
    if (is_reached(step.goal)) {
      return nullptr;
    }
    if (const cell* const holder = holding_actor();
        !reader_ && holder != nullptr && !holder->rare->deferred_replies.empty()) {
      constexpr std::string_view reason =
          "an event-sourced handler waits for a reader, but its reply leaves only after its end; "
          "move the sink to a child";
      set_end(errc::would_block, reason);
      throw error(errc::would_block, reason);
    }
    goal_ = step.goal;
    return open_wait(
        (goal_ == source_goal::capacity ? "capacity from " : "the last read by ") + reader_path_,
        step.timeout);
  }

  void end_wait(source_goal goal, errc outcome) override {
    const std::lock_guard lock(mutex());
    if (!is_reached(goal)) {
      if (goal == source_goal::capacity) {
        set_end(errc::unavailable, "a write has timed out, because the reader was too slow");
      }
      throw_unreached(outcome);
    }
  }

  outcome on_signal(sink_signal::event kind) {
    std::unique_lock lock(mutex());
    switch (kind) {
      case sink_signal::event::opened:
        context().timers().once("reader", sink_signal{sink_signal::event::no_reader},
                                options_.reader_timeout);
        break;
      case sink_signal::event::written:
        is_notified_ = false;
        break;
      case sink_signal::event::no_reader:
        if (!reader_) {
          finish(errc::dead_target, "no reader has come within sink_options.reader_timeout");
        }
        break;
      case sink_signal::event::reader_gone:
        finish(errc::dead_target, reader_path_ + " was destroyed, has failed, or its node is lost");
        break;
    }
    return serve(lock);
  }

  outcome on_pull(const pull_header& pull, batch_sender reply) {
    std::unique_lock lock(mutex());
    if (!reader_) {
      reader_ = pull.reader;
      reader_path_ = path_text_of(ref_access::get(pull.reader));
      context().watch_with(pull.reader, sink_signal{sink_signal::event::reader_gone});
    } else if (*reader_ != pull.reader) {
      lock.unlock();
      reply({pull.first, true, errc::conflict, "the source already has a reader"}, nullptr);
      return outcome::same;
    }
    if (reader_path_.starts_with('/')) {  // the path of a proxy begins with its node
      set_blocker(pull.user);
    }
    if (pull_ || pull.first != sent_ || pull.confirms_end != has_sent_end_) {
      finish(errc::corrupt, reader_path_ + " has requested elements out of order");
    } else if (pull.confirms_end) {
      finish(errc{});
    } else {
      pull_ = std::move(reply);
    }
    return serve(lock);
  }

  void on_stop() noexcept override {
    std::deque<batch> unread;  // both are destroyed without the lock
    batch_sender unanswered;
    const std::lock_guard lock(mutex());
    unread.swap(batches_);
    unanswered.swap(pull_);
  }

 private:
  struct batch {
    erased_elements elements;
    std::size_t count = 0;
    std::size_t bytes = 0;
  };

  // Signals are the first message of each `sink_protocol`.
  [[nodiscard]] actor_context<sink_signal> context() const noexcept {
    return actor_context<sink_signal>(actor().actor);
  }

  [[nodiscard]] bool is_overfull() const noexcept {
    return count_ > options_.capacity || bytes_ > options_.capacity_bytes;
  }

  void throw_if_failed() const {
    if (end_.failure != errc{}) {
      throw error(end_.failure, end_.reason);
    }
    throw_if_broken();
  }

  [[nodiscard]] bool is_reached(source_goal goal) const {
    throw_if_failed();
    if (goal == source_goal::drained && !end_.is_last) {
      throw error(errc::bad_argument, "drained was called before close");
    }
    return goal == source_goal::drained ? !is_open() : !is_overfull();
  }

  void set_end(errc code, std::string_view reason) {
    if (!end_.is_last && is_open()) {
      end_ = {0, true, code, std::string(reason.substr(0, sizeof(error)))};
      notify_actor();
    }
  }

  void notify_actor() {
    if (pull_ && !is_notified_) {
      signal(sink_signal::event::written);
      is_notified_ = true;
    }
  }

  // Replies do not wait for capacity. Without this wait, the batches of many streams would fill the
  // queue to a slow link, until this node gives up its peer.
  [[nodiscard]] bool awaits_link() {
    if (!is_notified_ && !batches_.empty() && reader_ && !reader_path_.starts_with('/') &&
        node() != nullptr) {
      is_notified_ = node()->is_congested(ref_access::get(*reader_), [self = actor()] {
        ref_access::make<sink_signal>(self).tell(sink_signal{sink_signal::event::written});
      });
    }
    return is_notified_;
  }

  // Replies to the open pull, if there are elements or an end.
  outcome serve(std::unique_lock<std::mutex>& lock) {
    if (!is_open() || !pull_ || (batches_.empty() && !end_.is_last) || awaits_link()) {
      return next_behavior();
    }
    batch taken;
    if (!batches_.empty()) {
      taken = std::move(batches_.front());
      batches_.pop_front();
    }
    batch_header header = batches_.empty() ? end_ : batch_header();
    header.first = std::exchange(sent_, sent_ + taken.count);
    has_sent_end_ = header.is_last;
    count_ -= taken.count;
    bytes_ -= taken.bytes;
    count_elements(taken.count);
    if (header.failure != errc{}) {
      finish(header.failure, header.reason);
    } else if (goal_ == source_goal::capacity && !is_overfull()) {
      wake();
    }
    const batch_sender reply = std::exchange(pull_, nullptr);
    const outcome next = next_behavior();
    lock.unlock();
    reply(std::move(header), taken.elements.get());
    return next;
  }

  // A signal in transit would become a dead letter.
  [[nodiscard]] outcome next_behavior() const noexcept {
    return is_open() || is_notified_ ? outcome::same : outcome::stopped;
  }

  sink_options options_;
  std::deque<batch> batches_;  // none is empty
  std::size_t count_ = 0;      // of all batches
  std::size_t bytes_ = 0;
  batch_header end_;                          // `is_last` after the producer has ended the stream
  source_goal goal_ = source_goal::capacity;  // of the last wait
  std::optional<actor_ref<reader_presence>> reader_;
  std::string reader_path_ = "the reader of a source";
  batch_sender pull_;  // empty unless the reader waits for a batch
  std::uint64_t sent_ = 0;
  bool has_sent_end_ = false;
  bool is_notified_ = false;  // the signal `written` is in transit, or waits for the link
};

sink_side& as_sink(source_side& side) noexcept { return static_cast<sink_side&>(side); }

void require_positive(bool is_positive, const std::string& option) {
  reject_if(!is_positive, "sink_options." + option + " must be positive");
}

}  // namespace

side_handle start_sink(actor_system& system, const sink_options& options,
                       source_side::behavior_maker make) {
  require_positive(options.capacity > 0, "capacity");
  require_positive(options.capacity_bytes > 0, "capacity_bytes");
  require_positive(options.reader_timeout > duration(), "reader_timeout");
  const auto side = std::make_shared<sink_side>(*services_of(system), options);
  side->spawn(make, "/$sink");
  side->signal(sink_signal::event::opened);
  return side_handle(side);
}

actor_handle actor_of_sink(const side_handle& side) { return side.checked()->actor(); }

source_step write_to_sink(const side_handle& side, append_element append, void* element,
                          std::size_t bytes) {
  return {as_sink(*side.checked()).write(append, element, bytes) ? side.checked() : nullptr};
}

void close_sink(const side_handle& side) { as_sink(*side.checked()).end(errc{}, {}); }

void fail_sink(const side_handle& side, errc code, std::string_view reason) {
  reject_if(code == errc{}, "sink::fail needs an error code");
  as_sink(*side.checked()).end(code, reason);
}

outcome on_sink_signal(source_side& side, sink_signal signal) {
  return as_sink(side).on_signal(signal.kind);
}

outcome on_sink_pull(source_side& side, const pull_header& pull, batch_sender reply) {
  return as_sink(side).on_pull(pull, std::move(reply));
}

}  // namespace casty::detail
