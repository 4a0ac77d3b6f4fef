// Gathers the replies of an `ask_all` or `ask_any`. Each reply stays in its part until the end.
//
// The parts of an actor end on its worker. Those of a future end on any thread, therefore:
//  1. The thread that sets `has_ended_` takes the parts. Only it completes the whole.
//  2. It withdraws the callback of each part. If that fails, the part is complete, and its callback
//     has run or will find `has_ended_`.
//  3. The fan-out lives in the block of the whole. That thread and all callbacks share one holder
//     of the block, which `ref_count_` counts.
#include "runtime/messaging/fan_out.hpp"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <mutex>
#include <new>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/runtime/detail/fan_out.hpp"
#include "core/assert.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/ask_deadlines.hpp"
#include "runtime/messaging/ask_errors.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

// Its destructor never runs. It owns no memory once it has ended.
class fan_out {
 public:
  explicit fan_out(ask_state* whole) noexcept : whole_(whole) {}

  [[nodiscard]] static void* place_in(const ask_state* whole) noexcept {
    CASTY_ASSERT(is_fan_out(whole), "only the whole of a fan-out has its state");
    return reinterpret_cast<char*>(const_cast<ask_state*>(whole)) + whole->head.operations->bytes -
           fan_out_bytes;
  }
  [[nodiscard]] static fan_out& of(const ask_state* whole) noexcept {
    return *std::launder(static_cast<fan_out*>(place_in(whole)));
  }

  void add(ask_state* part) {
    ask_handle owner(part);
    {
      const std::lock_guard lock(mutex_);
      parts_.push_back({part, errc{}});
      ++open_;
    }
    (void)owner.release();
    if (targets_++ == 0 || part->head.tag > pack_timeout(longest_timeout_)) {
      longest_timeout_ = timeout_of_new(part);
    }
    if (!(part->of_thread ? listen_to_future(part) : listen_to_ask(part))) {
      note_end(part);
    }
  }

  void seal() noexcept {
    set_timeout(whole_, longest_timeout_);
    std::unique_lock lock(mutex_);
    is_sealed_ = true;
    complete_if_decided(lock);
  }

  void note_end(const ask_state* part) noexcept {
    std::unique_lock lock(mutex_);
    if (has_ended_) {
      return;
    }
    CASTY_ASSERT(open_ != 0, "each part of a fan-out ends once");
    --open_;
    if (operations().kind == gather::any && winner_ == nullptr && part->failure == errc{}) {
      winner_ = part;
    }
    complete_if_decided(lock);
  }

  void show_timeout(duration timeout) noexcept {
    const ask_deadline deadline{std::max(timeout, duration()), pack_timeout(timeout)};
    const duration time = now();
    const std::lock_guard lock(mutex_);
    for (const fan_out_part& each : parts_) {
      show_deadline(each.ask, deadline, time);
    }
  }

  void refuse_own_parts() noexcept {
    std::unique_lock lock(mutex_);
    for (fan_out_part& each : parts_) {
      if (each.ask->phase == ask_phase::gathered && each.failure == errc{} && is_own(each.ask)) {
        each.failure = errc::would_block;
        each.ask->waiting = nullptr;
        --open_;
      }
    }
    complete_if_decided(lock);
  }

  void expire(errc failure) noexcept {
    if (std::unique_lock lock(mutex_); !has_ended_) {
      complete(lock, failure);
    }
  }

  void abandon(bool keeps_deadline) noexcept {
    if (std::unique_lock lock(mutex_); !has_ended_) {
      release_parts(take_parts(lock, errc::no_reply), ask_phase::abandoned, keeps_deadline);
      release();
    }
  }

  [[nodiscard]] std::vector<awaited_reply> describe_needed(system_services& system) {
    constexpr std::size_t described_max = 100;  // limits the time that a census takes from a worker
    std::vector<awaited_reply> needed;
    const std::lock_guard lock(mutex_);
    if (operations().kind == gather::any && open_ != 1) {
      return needed;
    }
    for (const fan_out_part& each : parts_) {
      const bool is_open =
          each.ask->of_thread ? !is_ask_complete(each.ask) : each.ask->phase == ask_phase::gathered;
      if (is_open && each.failure == errc{} && needed.size() < described_max) {
        needed.push_back(describe_awaited(system, each.ask));
      }
    }
    return needed;
  }

  [[nodiscard]] std::string targets_text() const {
    return (operations().kind == gather::all ? " to all of " : " to any of ") +
           std::to_string(targets_) + (targets_ == 1 ? " target" : " targets");
  }

  [[nodiscard]] std::string reason() const {
    if (failed_ == 0) {
      return targets_ == 0 ? "the range of targets is empty" : "";
    }
    const error first = error_of(first_failure_);
    return std::to_string(failed_) + " failed, the first with " +
           (first.what() + std::string_view("casty: ").size());
  }

 private:
  using part_list = std::vector<fan_out_part>;

  [[nodiscard]] const fan_out_operations& operations() const noexcept {
    return *static_cast<const fan_out_operations*>(whole_->head.operations);
  }
  [[nodiscard]] duration now() const noexcept {
    duration time;
    use_system_of(*whole_->home, [&time](const system_services& system) { time = system.now(); });
    return time;
  }
  [[nodiscard]] static bool is_own(const ask_state* part) noexcept {
    return part->receiver == part->head.actor && part->asked_generation == part->head.generation;
  }

  // Some refs, such as those of `exactly_once`, have their own default. The timer of a part and
  // its rounded timeout each give a lower bound: the timer may have begun, or have been withdrawn.
  [[nodiscard]] duration timeout_of_new(const ask_state* part) const noexcept {
    const std::int64_t due = load(part->timer.due);
    const std::uint16_t packed = part->head.tag;
    const std::int64_t rounded = (packed & packed_timeout_max) * timeout_units[packed >> 14U];
    return duration::nanoseconds(std::max(rounded, part->of_thread ? due - now().count() : ~due));
  }

  // Both return false if the part has already ended.
  [[nodiscard]] bool listen_to_future(ask_state* part) noexcept {
    ++ref_count_;
    const bool is_open = set_callback(part, this, [](ask_state* ended, errc) noexcept {
      auto* const self = static_cast<fan_out*>(ended->waiting);
      self->note_end(ended);
      self->release();
    });
    ref_count_ -= is_open ? 0 : 1;
    return is_open;
  }
  [[nodiscard]] bool listen_to_ask(ask_state* part) noexcept {
    if (part->phase == ask_phase::ready) {
      return false;
    }
    timer_wheel::cancel(part->timer);
    part->phase = ask_phase::gathered;
    part->waiting = this;
    if (is_own(part)) {
      // With this receiver, `await_reply` takes its slow path, so its fast path needs no check for
      // fan-outs. The generation differs, because the whole itself can be awaited.
      whole_->receiver = part->receiver;
      whole_->asked_generation = ~part->asked_generation;
    }
    return true;
  }

  void complete_if_decided(std::unique_lock<std::mutex>& lock) noexcept {
    if (is_sealed_ && !has_ended_ && (open_ == 0 || winner_ != nullptr)) {
      complete(lock, errc::no_reply);
    }
  }

  // Ends the fan-out, and unlocks it. Open parts get `failure`.
  [[nodiscard]] part_list take_parts(std::unique_lock<std::mutex>& lock, errc failure) noexcept {
    has_ended_ = true;
    part_list parts = std::move(parts_);
    lock.unlock();
    for (fan_out_part& each : parts) {
      const bool is_open = each.ask->of_thread
                               ? withdraw_callback(each.ask, failure == errc::timeout)
                               : each.ask->phase == ask_phase::gathered;
      if (is_open && each.ask->of_thread) {
        --ref_count_;
      }
      if (each.failure == errc{}) {
        each.failure = is_open ? failure : each.ask->failure;
      }
    }
    return parts;
  }

  void complete(std::unique_lock<std::mutex>& lock, errc failure_of_open) noexcept {
    const part_list parts = take_parts(lock, failure_of_open);
    whole_->failure = store_reply(parts);
    release_parts(parts, winner_ != nullptr ? ask_phase::outrun : ask_phase::abandoned,
                  failure_of_open == errc::timeout);
    if (whole_->of_thread) {
      complete_future(whole_);
      release();
    } else {
      deliver_reply(*worker::current(), whole_);  // takes the holder
    }
  }

  [[nodiscard]] errc store_reply(const part_list& parts) noexcept try {
    if (operations().kind == gather::all) {
      operations().store(whole_, parts.data(), parts.data() + parts.size());
      return errc{};
    }
    // A reply may arrive together with the deadline, before its callback has made it the winner.
    const auto won = winner_ != nullptr ? std::ranges::find(parts, winner_, &fan_out_part::ask)
                                        : std::ranges::find(parts, errc{}, &fan_out_part::failure);
    if (won == parts.end()) {
      return summarize_failures(parts);
    }
    operations().store(whole_, &*won, &*won + 1);
    return errc{};
  } catch (...) {
    use_system_of(*whole_->home, [](system_services& system) {
      system.log.write_exception("the replies of ask_all or ask_any cannot be moved",
                                 std::current_exception());
    });
    return errc::no_reply;
  }

  // A code such as `dead_target` implies that the request was not handled. So the whole gets it
  // only if all parts have it.
  [[nodiscard]] errc summarize_failures(const part_list& parts) noexcept {
    errc common = parts.empty() ? errc::dead_target : parts.front().failure;
    for (const fan_out_part& each : parts) {
      const ask_failure failure = failure_of(each.ask, each.failure);  // also counts it
      common = each.failure == common ? common : errc::no_reply;
      const bool has_ended = each.failure != errc::timeout || is_given(failure);
      if (has_ended && failed_++ == 0) {
        first_failure_ = failure;
      }
    }
    return failed_ == parts.size() ? common : errc::timeout;
  }

  // The destructor of a reply may end another part, so all parts are detached first.
  static void release_parts(const part_list& parts, ask_phase phase, bool keeps_deadline) noexcept {
    for (const fan_out_part& each : parts) {
      if (!each.ask->of_thread) {
        each.ask->waiting = nullptr;
      } else if (phase == ask_phase::outrun) {
        each.ask->phase = phase;
      }
    }
    for (const fan_out_part& each : parts) {
      if (each.ask->of_thread || each.ask->phase == ask_phase::ready) {
        release_asker(each.ask);
        continue;
      }
      cancel_timeout(each.ask);
      if (!keeps_deadline) {
        store(each.ask->timer.due, INT64_MAX);
      }
      each.ask->phase = phase;
    }
  }

  void release() noexcept {
    if (--ref_count_ == 0) {
      release_holder(whole_);
    }
  }

  ask_state* whole_;
  std::atomic<std::size_t> ref_count_ = 1;
  // Constant once the fan-out is sealed.
  std::size_t targets_ = 0;
  duration longest_timeout_ = ask_timeout;
  // Guarded by the mutex, until the fan-out has ended.
  std::mutex mutex_;
  part_list parts_;
  std::size_t open_ = 0;
  const ask_state* winner_ = nullptr;
  bool is_sealed_ = false;
  bool has_ended_ = false;
  // For the error of an `ask_any`: the parts that have failed without a timeout.
  std::size_t failed_ = 0;
  ask_failure first_failure_;
};

static_assert(sizeof(fan_out) <= fan_out_bytes);

}  // namespace

void begin_fan_out(ask_state* whole) noexcept { ::new (fan_out::place_in(whole)) fan_out(whole); }

void add_part(ask_state* whole, ask_state* part) { fan_out::of(whole).add(part); }

void add_failed_part(ask_state* whole, ask_state* part, errc failure) {
  send_reply(part, failure);
  add_part(whole, part);
}

void seal_fan_out(ask_state* whole) noexcept { fan_out::of(whole).seal(); }

void deliver_part(ask_state* part) noexcept {
  cancel_timeout(part);
  part->phase = ask_phase::ready;
  if (part->waiting != nullptr) {
    static_cast<fan_out*>(part->waiting)->note_end(part);
  }
}

void show_timeout_to_parts(ask_state* whole, duration timeout) noexcept {
  fan_out::of(whole).show_timeout(timeout);
}

void refuse_parts_to_asker(ask_state* whole) noexcept { fan_out::of(whole).refuse_own_parts(); }

void expire_fan_out(ask_state* whole, errc failure) noexcept { fan_out::of(whole).expire(failure); }

void abandon_fan_out(ask_state* whole, bool keeps_deadline) noexcept {
  fan_out::of(whole).abandon(keeps_deadline);
}

std::vector<awaited_reply> describe_needed_parts(system_services& system, const ask_state* whole) {
  return fan_out::of(whole).describe_needed(system);
}

std::string targets_text_of(const ask_state* whole) { return fan_out::of(whole).targets_text(); }

std::string fan_out_reason_of(const ask_state* whole) { return fan_out::of(whole).reason(); }

}  // namespace casty::detail
