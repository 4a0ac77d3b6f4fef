// The reader of a stream. It pulls the next batch while its user takes the elements of the last
// one.
//
// A pull has no timeout: it fails when the sink's actor stops, or its node is lost. The sink in
// turn watches the reader's actor, which does nothing else.
#include "casty/sources/reader.hpp"

#include <memory>
#include <mutex>
#include <string>

#include "runtime/messaging/ask_errors.hpp"
#include "sources/source_side.hpp"

namespace casty::detail {

namespace {

class reader_side final : public source_side {
 public:
  reader_side(system_services& system, const actor_handle& from,
              const reader_operations& operations)
      : source_side(system, engine_of(system).readers),
        sink_(from),
        sink_path_(path_text_of(from)),
        operations_(operations) {}

  void start() {
    std::unique_lock lock(mutex());
    pull(lock);
  }

  ask_state* begin_wait(const source_step& step) override {
    if (at_ < current_.count) {
      return nullptr;
    }
    const std::lock_guard lock(mutex());
    return is_ready() ? nullptr : open_wait("an element from " + sink_path_, step.timeout);
  }

  void end_wait(source_goal /*goal*/, errc outcome) override {
    const std::lock_guard lock(mutex());
    if (at_ == current_.count && !is_ready()) {
      throw_unreached(outcome);
    }
  }

  // Only after a wait has succeeded.
  element_place take() {
    if (at_ == current_.count) {
      current_ = {};
      at_ = 0;
      std::unique_lock lock(mutex());
      std::swap(current_, next_);
      if (!is_complete_ || current_.count == 0) {
        pull(lock);
      }
    }
    return current_.count == 0 ? element_place() : element_place{current_.reply.get(), at_++};
  }

  void release() noexcept override { interrupt(errc::already_taken, "the reader was destroyed"); }

 private:
  struct batch {
    ask_handle reply{nullptr};
    std::size_t count = 0;
  };

  [[nodiscard]] bool is_ready() const {
    if (next_.count != 0 || is_complete_) {
      return true;
    }
    throw_if_broken();
    return false;
  }

  // The last pull confirms the end. The actor stops only after that pull has ended, because the
  // notice of its stop could overtake the pull.
  void pull(std::unique_lock<std::mutex>& lock) {
    if (!is_open()) {
      return;
    }
    const cell* const user = worker::current() == nullptr ? nullptr : worker::current()->running;
    const pull_header header{ref_access::make<reader_presence>(actor()), received_, is_complete_,
                             user == nullptr ? 0 : number_of(user)};
    ask_state* const ask = open_future(*operations_.reply, duration::max());
    pulling_ = shared_from_this();
    on_reply(ask, this, [](ask_state* ended, errc failure) noexcept {
      static_cast<reader_side*>(ended->waiting)->end_pull(ask_handle(ended), failure);
    });
    if (is_complete_) {
      finish(errc{});
    }
    lock.unlock();
    operations_.pull(sink_, header, ask);
  }

  void end_pull(ask_handle reply, errc failure) {
    std::shared_ptr<source_side> kept;
    std::unique_lock lock(mutex());
    kept.swap(pulling_);
    if (failure == errc::too_large) {
      finish(failure, "an element from " + sink_path_ +
                          " exceeds the limits of a message; write it in parts");
    } else if (failure == errc::schema_mismatch || failure == errc::corrupt ||
               failure == errc::bad_argument) {
      finish(failure, "the elements from " + sink_path_ + " cannot be sent; see both nodes' logs");
    } else if (failure != errc{}) {
      finish(errc::unavailable, "the stream from " + sink_path_ +
                                    " is incomplete: its sink has ended, or its node is lost");
    } else if (is_open()) {
      accept(reply);
    }
    if (!is_open()) {
      lock.unlock();
      request_stop(actor());
    }
  }

  void accept(ask_handle& reply) {
    const auto [header, count] = operations_.inspect(reply.get());
    if (header->first != received_ || (count == 0 && !header->is_last)) {
      finish(errc::corrupt, sink_path_ + " has sent elements out of order");
      return;
    }
    received_ += count;
    count_elements(count);
    next_ = {std::move(reply), count};
    if (header->failure != errc{}) {
      // A later release may send a code that this release lacks.
      const bool is_known = to_string(header->failure) != to_string(errc{});
      finish(is_known ? header->failure : errc::unavailable, header->reason);
    } else {
      is_complete_ = header->is_last;
      wake();
    }
  }

  actor_handle sink_;
  std::string sink_path_;
  reader_operations operations_;
  // Only the user has access to these two, without the mutex.
  batch current_;
  std::size_t at_ = 0;

  batch next_;                            // empty while a pull is open
  std::shared_ptr<source_side> pulling_;  // this object, while a pull is open
  std::uint64_t received_ = 0;
  bool is_complete_ = false;  // the last batch of a closed sink has arrived
};

behavior_base presence_of(const std::shared_ptr<source_side>& side) {
  return behaviors::receive<reader_presence>([side](reader_presence) { return behaviors::same; });
}

}  // namespace

side_handle open_reader(actor_system& system, const actor_handle& from,
                        const reader_operations& operations) {
  const auto side = std::make_shared<reader_side>(*services_of(system), from, operations);
  side->spawn(&presence_of, "/$reader");
  side_handle opened(side);
  side->start();
  return opened;
}

element_place take_element(source_side* reader) {
  if (reader == nullptr) {
    throw error(errc::already_taken, "the result of next was moved to another object");
  }
  return static_cast<reader_side*>(reader)->take();
}

}  // namespace casty::detail
