#include "runtime/messaging/failure_reasons.hpp"

#include <atomic>
#include <cstddef>
#include <cstring>
#include <mutex>
#include <new>
#include <unordered_map>
#include <utility>

#include "core/errc_traits.hpp"
#include "core/fork_locks.hpp"
#include "runtime/services/printable_text.hpp"

namespace casty::detail {

namespace {

// Follows the `ask_state` of a failed ask, if `has_replier` is `replier_with_note`.
struct failure_note {
  std::uint64_t reason_key = 0;  // 0: none
  failure_facts facts = {};
  errc failure = {};  // the asker may have ended with another one, such as a timeout
};
constexpr std::uint8_t replier_with_note = 2;
static_assert(sizeof(ask_state) + sizeof(failure_note) <= reply_bytes<char>);

void write_failure_note(ask_state* block, const failure_note& note) noexcept {
  std::memcpy(reinterpret_cast<char*>(block + 1), &note, sizeof(note));
  __atomic_store_n(&block->has_replier, replier_with_note, __ATOMIC_RELEASE);
}

// A replier may still write its note while a future expires.
failure_note failure_note_in(const ask_state* block, errc failure) noexcept {
  failure_note note;
  if (__atomic_load_n(&block->has_replier, __ATOMIC_ACQUIRE) == replier_with_note) {
    std::memcpy(&note, reinterpret_cast<const char*>(block + 1), sizeof(note));
  }
  return note.failure == failure ? note : failure_note();
}

constinit std::atomic<bool> are_reasons_blank = false;

// Without memory, an ask fails without a reason.
class recent_reasons {
 public:
  void add(std::uint64_t key, std::string_view reason) noexcept try {
    std::string shown = shown_reason(reason);
    const std::lock_guard lock(mutex_);
    if (newer_.size() == kept_min) {
      older_ = std::exchange(newer_, {});
    }
    newer_[key] = std::move(shown);
  } catch (const std::bad_alloc&) {
    return;
  }
  [[nodiscard]] std::string find(std::uint64_t key) noexcept try {
    const std::lock_guard lock(mutex_);
    const auto& texts = newer_.contains(key) ? newer_ : older_;
    const auto found = texts.find(key);
    return found == texts.end() ? std::string() : found->second;
  } catch (const std::bad_alloc&) {
    return {};
  }
  [[nodiscard]] std::mutex& mutex() noexcept { return mutex_; }

 private:
  static constexpr std::size_t kept_min = 2048;

  std::mutex mutex_;
  std::unordered_map<std::uint64_t, std::string> newer_;
  std::unordered_map<std::uint64_t, std::string> older_;
};

// Never destroyed: errors may be thrown after `main`.
recent_reasons& reason_table() {
  static auto* const table = new recent_reasons;
  return *table;
}

[[gnu::constructor]] void hold_reasons_during_fork() { hold_during_fork(reason_table().mutex()); }

constinit thread_local std::uint64_t current_reason_key = 0;  // 0: none

std::uint64_t reason_key_of(const actor_handle& entity) noexcept {
  return reinterpret_cast<std::uintptr_t>(entity.actor) * 0x9E3779B97F4A7C15U + entity.generation;
}

// Other exceptions may contain any data of the program, so their texts stay on their node.
std::string_view reason_in(const std::exception_ptr& failure) noexcept {
  try {
    std::rethrow_exception(failure);
  } catch (const error& failed) {
    return failed.what() + std::string_view("casty: ").size();
  } catch (...) {
    return "the program has thrown an exception; the log of that node has its text";
  }
}

}  // namespace

reason_scope::reason_scope(std::string_view reason) noexcept
    : outer_key_(std::exchange(current_reason_key, 0)) {
  if (!reason.empty() && !are_reasons_blank.load(std::memory_order_relaxed)) {
    current_reason_key = std::hash<std::string_view>()(reason);
    reason_table().add(current_reason_key, reason);
  }
}

reason_scope::reason_scope(const std::exception_ptr& failure) noexcept
    : reason_scope(reason_in(failure)) {}

reason_scope::~reason_scope() { current_reason_key = outer_key_; }

std::string reason_scope::current() noexcept {
  return current_reason_key == 0 ? std::string() : reason_table().find(current_reason_key);
}

blanked_reasons::blanked_reasons() noexcept { are_reasons_blank = true; }

blanked_reasons::~blanked_reasons() { are_reasons_blank = false; }

void attach_reason(ask_state* block, errc failure, failure_facts facts) noexcept {
  if (current_reason_key != 0 || facts != failure_facts()) {
    const errc_traits traits = traits_of(failure);
    const bool is_given = facts.cause == failure_cause::given;
    write_failure_note(block, {traits.has_reason || is_given ? current_reason_key : 0,
                               traits.has_facts || is_given ? facts : failure_facts(), failure});
  }
}

void fail_ask(const ask_state* ask, errc failure, failure_facts facts,
              std::string_view reason) noexcept {
  auto* const block = const_cast<ask_state*>(ask);
  add_reference(block);
  if (begin_reply(block, *block->head.operations)) {
    const reason_scope explained(reason);
    attach_reason(block, failure, facts);
    finish_reply(block, failure);
  }
}

failure_facts facts_of_ask(const ask_state* block, errc failure) noexcept {
  return failure_note_in(block, failure).facts;
}

std::string reason_of_ask(const ask_state* block, errc failure) noexcept {
  const std::uint64_t key = failure_note_in(block, failure).reason_key;
  return key == 0 ? std::string() : reason_table().find(key);
}

void note_start_failure(const actor_handle& entity, const std::exception_ptr& failure) noexcept {
  reason_table().add(reason_key_of(entity), reason_in(failure));
}

std::string start_failure_of(const actor_handle& entity) noexcept {
  return reason_table().find(reason_key_of(entity));
}

}  // namespace casty::detail
