// The texts of errors of asks: "GetBalance to /user/account after 5 s".
#include "runtime/messaging/ask_errors.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdio>
#include <cstring>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_map>

#include "core/error_detail.hpp"
#include "core/fork_locks.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/failure_reasons.hpp"
#include "runtime/messaging/fan_out.hpp"
#include "runtime/messaging/inflight_sends.hpp"
#include "runtime/services/printable_text.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/own_messages.hpp"

namespace casty::detail {

namespace {

std::string text_of_timeout(std::uint16_t packed) {
  constexpr const char* units[] = {"us", "ms", "s", "min"};
  unsigned unit = packed >> 14;
  double number = packed & packed_timeout_max;
  for (; unit < 2 && number >= 1000; ++unit) {
    number /= 1000;
  }
  std::array<char, 32> text = {};
  (void)std::snprintf(text.data(), text.size(), "%g %s", number, units[unit]);
  return text.data();
}

// `ask_failure::facts` has the cause, and this bit.
constexpr unsigned unapplied_bit = 0x80;

// The end of a reason, which states the facts to the user.
std::string text_of_facts(errc code, const failure_facts& facts) {
  std::string text;
  if (facts.cause == failure_cause::key_limit) {
    text = "; see keep_keys_for, by which none of these keys expires within the next " +
           std::to_string(facts.retry_after_seconds) + " s";
  }
  if (facts.is_unapplied) {
    text += code == errc::mailbox_full  ? " has not reached its handler"
            : code == errc::unavailable ? "; the request was not sent"
                                        : "; the request was not applied";
  }
  return text;
}

std::string whole_reason_of(const ask_state* block, errc code) {
  const std::string reason = reason_of_ask(block, code);
  return reason.empty() ? reason : reason + text_of_facts(code, facts_of_ask(block, code));
}

// The descriptions of the last requests that have failed. An `ask_failure` has only a number for
// them.
class failed_requests {
 public:
  [[nodiscard]] std::uint32_t add(std::string_view text,
                                  std::uint32_t retry_after_seconds = 0) noexcept {
    const std::lock_guard lock(mutex_);
    last_ = std::max(last_ + 1, 1U);
    entry& oldest = entries_[last_ % entries_.size()];
    oldest.number = last_;
    oldest.retry_after_seconds = retry_after_seconds;
    oldest.text[text.copy(oldest.text, sizeof(oldest.text) - 1)] = '\0';
    return last_;
  }
  /// Empty if many requests have failed since.
  [[nodiscard]] std::string find(std::uint32_t number) {
    const std::lock_guard lock(mutex_);
    const entry& found = entries_[number % entries_.size()];
    return found.number == number ? found.text : "";
  }
  /// 0 in that case.
  [[nodiscard]] std::uint32_t retry_after_seconds(std::uint32_t number) {
    const std::lock_guard lock(mutex_);
    const entry& found = entries_[number % entries_.size()];
    return found.number == number ? found.retry_after_seconds : 0;
  }
  [[nodiscard]] std::mutex& mutex() noexcept { return mutex_; }

 private:
  struct entry {
    std::uint32_t number = 0;
    std::uint32_t retry_after_seconds = 0;
    char text[sizeof(error)] = {};
  };

  std::mutex mutex_;
  std::array<entry, 256> entries_ = {};
  std::uint32_t last_ = 0;
};

constinit failed_requests last_failed_requests;

class unreachable_nodes {
 public:
  void set(std::string_view node, std::string_view reason) {
    const std::lock_guard lock(mutex_);
    const auto known = reasons_.find(node);
    if (known != reasons_.end()) {
      reasons_.erase(known);
    }
    if (!reason.empty() && reasons_.size() < nodes_max) {
      reasons_.emplace(node, reason);
    }
  }
  /// The reason why the node of a lookup cannot be reached. `lookup` is a text of
  /// `name_lookup_target`.
  [[nodiscard]] std::string find(std::string_view lookup) {
    const std::lock_guard lock(mutex_);
    const auto found = std::ranges::find_if(
        reasons_, [&](const auto& each) { return lookup.ends_with(" on " + each.first); });
    return found == reasons_.end() ? "" : found->second;
  }
  [[nodiscard]] std::mutex& mutex() noexcept { return mutex_; }

 private:
  static constexpr std::size_t nodes_max = 1000;

  std::mutex mutex_;
  std::map<std::string, std::string, std::less<>> reasons_;
};

// Never destroyed: errors may be thrown after `main`.
unreachable_nodes& unreachable() {
  static auto* const table = new unreachable_nodes;
  return *table;
}

class described_receivers {
 public:
  void set(const actor_handle& actor, std::function<receiver_text()> describe) {
    const std::lock_guard lock(mutex_);
    if (describe) {
      receivers_[actor_key_of(actor)] = std::move(describe);
    } else {
      receivers_.erase(actor_key_of(actor));
    }
  }
  [[nodiscard]] std::optional<receiver_text> find(const ask_failure& failure) {
    const std::lock_guard lock(mutex_);
    const auto found = receivers_.find({failure.receiver, failure.generation});
    return found == receivers_.end() ? std::nullopt : std::optional(found->second());
  }
  [[nodiscard]] std::mutex& mutex() noexcept { return mutex_; }

 private:
  std::mutex mutex_;
  std::unordered_map<actor_key, std::function<receiver_text()>, actor_key_hash> receivers_;
};

// Never destroyed, like `unreachable`.
described_receivers& receivers() {
  static auto* const table = new described_receivers;
  return *table;
}

[[gnu::constructor]] void hold_error_texts_during_fork() {
  hold_during_fork(last_failed_requests.mutex());
  hold_during_fork(unreachable().mutex());
  hold_during_fork(receivers().mutex());
}

// The first byte is the size of the id, up to one more than fits.
[[nodiscard]] std::uint32_t entity_id_position(const ask_state* block) noexcept {
  return block->head.operations->bytes - entity_id_text_bytes;
}

// The text is made at the time of the failure, because the entity may move. A line break separates
// the obstacle.
void describe_entity(const ask_state* block, ask_failure& failure) noexcept {
  const char* const stored = reinterpret_cast<const char*>(block) + entity_id_position(block);
  const auto size = static_cast<unsigned char>(stored[0]);
  try {
    const std::optional<receiver_text> entities = receivers().find(failure);
    const std::string reason = whole_reason_of(block, failure.code);
    if (entities || !reason.empty()) {  // a type that is not open has no place
      std::string text = " to entity '";
      append_printable(text, {stored + 1, std::min<std::size_t>(size, entity_id_text_bytes - 1)});
      text += size == entity_id_text_bytes ? "...'" : "'";
      text += entities ? " of " + entities->place : "";
      failure.generation =
          last_failed_requests.add(text + '\n' + (reason.empty() ? entities->obstacle : reason),
                                   facts_of_ask(block, failure.code).retry_after_seconds);
      failure.receiver = nullptr;
    }
  } catch (const std::bad_alloc&) {  // the text names the shard actor
  }
}

// The same for an ask to a singleton or a plain actor, if its failure has a reason.
void describe_reason(const ask_state* block, ask_failure& failure) noexcept try {
  if (const std::string reason = whole_reason_of(block, failure.code); !reason.empty()) {
    const std::optional<receiver_text> singleton = receivers().find(failure);
    const std::string place =
        singleton ? singleton->place : path_text_of({failure.receiver, failure.generation, 0});
    failure.generation = last_failed_requests.add(" to " + place + '\n' + reason);
    failure.receiver = nullptr;
  }
} catch (const std::bad_alloc&) {
  return;  // the text lacks the reason
}

void describe_fan_out(const ask_state* whole, ask_failure& failure) noexcept try {
  failure.receiver = nullptr;
  failure.generation = 0;
  if (failure.code != errc{}) {
    failure.generation =
        last_failed_requests.add(targets_text_of(whole) + '\n' + fan_out_reason_of(whole));
  }
} catch (const std::bad_alloc&) {
  return;  // the text names only the request
}

// A described request has no receiver. Its `generation` is the position of the description in the
// block.
[[nodiscard]] bool is_described(const ask_state* block) noexcept {
  return block->of_thread && block->head.actor == nullptr && block->head.generation != 0;
}

// The replier may still write the reason while a future expires.
std::uint32_t add_described(const ask_state* block) noexcept {
  const char* const text = reinterpret_cast<const char*>(block) + block->head.generation;
  const char* const reason = is_ask_complete(block) ? text + std::strlen(text) + 1 : "";
  std::array<char, 2 * std::size_t{lookup_target_bytes}> both = {};
  (void)std::snprintf(both.data(), both.size(), "%s\n%s", text, reason);
  return last_failed_requests.add(both.data());
}

std::string text_of(const ask_failure& failure) {
  std::string text(failure.operations->request);
  std::string reason;
  if (const std::optional<receiver_text> singleton = receivers().find(failure)) {
    text += " to " + singleton->place;
    reason = singleton->obstacle;
  } else if (failure.receiver != nullptr) {
    text += " to " + path_text_of({failure.receiver, failure.generation, 0});
  } else if (failure.generation != 0) {
    text += last_failed_requests.find(failure.generation);
    if (const std::size_t end = text.find('\n'); end != std::string::npos) {
      reason = text.substr(end + 1);
      text.erase(end);
    }
    if (reason.empty() && failure.code == errc::timeout) {
      reason = unreachable().find(text);
    }
  }
  const errc cause = is_given(failure) ? errc{} : failure.code;
  if (cause == errc::schema_mismatch && failure.operations->has_entity_id) {
    reason =
        "that node has another schema for the request, its reply, or the entity's events; its log "
        "has the schemas";
  }
  if (cause == errc::system_terminated && failure.operations->has_entity_id) {
    reason.clear();  // the state of the shard is not the cause
  }
  if (cause == errc::timeout && failure.timeout != UINT16_MAX) {
    text += " after " + text_of_timeout(failure.timeout);
  }
  std::string shown;
  append_printable(shown, text);
  return reason.empty() ? shown : shown + ": " + reason;
}

failure_facts facts_in(const ask_failure& failure) {
  failure_facts facts{static_cast<failure_cause>(failure.facts & ~unapplied_bit),
                      (failure.facts & unapplied_bit) != 0};
  if (facts.cause == failure_cause::key_limit && failure.receiver == nullptr) {
    facts.retry_after_seconds = last_failed_requests.retry_after_seconds(failure.generation);
  }
  return facts;
}

// For the findings of an observer. A description takes locks, so a flood of failures is sampled.
// casty repeats its own requests, and a wait for a lock or a barrier may time out by design.
void note_failed_ask(system_services& system, const ask_failure& failure) noexcept try {
  constexpr std::int64_t interval_ns = 10'000'000;
  system_measures& measures = system.measures;
  const std::string_view request = failure.operations->request;
  if (!measures.is_observed.load(std::memory_order_relaxed) || request.empty() ||
      is_own_request(request)) {
    return;
  }
  if (const std::int64_t now = system.now().count(); now >= measures.next_failed_ask_at) {
    // Two pass at once, so that a single burst counts as repeated.
    measures.next_failed_ask_at = std::max(measures.next_failed_ask_at + interval_ns, now);
    measures.failing_asks.add(now, request, error_of(failure).what());
  }
} catch (const std::bad_alloc&) {  // the asker still gets its error
}

}  // namespace

std::string path_text_of(const actor_handle& actor) {
  worker_inbox& home = *home_of(actor.actor);
  home.wakers.fetch_add(1, std::memory_order_seq_cst);
  path_step* ended = nullptr;
  if (system_services* system = system_of(home)) {
    ended = system->names.find_ended(actor_key_of(actor));
  }
  home.wakers.fetch_sub(1, std::memory_order_release);
  const any_ref ref(actor, ended == nullptr ? nullptr : make_path(ended));
  const actor_path path = ref.path();
  return path.view() == "/dead" ? "an actor that has stopped" : std::string(path.view());
}

std::string shown_path_of(system_services& system, const actor_handle& actor) {
  const std::uint64_t number = number_of(actor.actor);
  std::string path = path_text_of(actor);
  if (const std::string step = "/$" + std::to_string(number); path.ends_with(step)) {
    if (const std::optional<std::string> label = system.names.label_of(number)) {
      path.replace(path.size() - step.size() + 1, step.size(), *label);
    }
  }
  return path;
}

awaited_reply describe_awaited(system_services& system, const ask_state* block) {
  if (is_fan_out(block)) {
    return {.text = text_of_awaited(block), .parts = describe_needed_parts(system, block)};
  }
  const ask_failure asked = failure_of(block, errc{});
  const std::string request(asked.operations->request);
  if (is_described(block)) {
    return {request + (reinterpret_cast<const char*>(block) + block->head.generation)};
  }
  if (asked.receiver == nullptr || request.empty()) {
    return {text_of_awaited(block)};
  }
  awaited_reply found{.receiver = {asked.receiver, asked.generation}};
  const std::optional<receiver_text> described = receivers().find(asked);
  if (asked.operations->has_entity_id && described) {
    const char* const stored = reinterpret_cast<const char*>(block) + entity_id_position(block);
    const auto size = static_cast<unsigned char>(stored[0]);
    found.entity.emplace(stored + 1, std::min<std::size_t>(size, entity_id_text_bytes - 1));
    found.text = request + " to entity '" + *found.entity +
                 (size == entity_id_text_bytes ? "...' of " : "' of ") + described->place;
  } else {
    const actor_handle receiver{const_cast<cell*>(asked.receiver), asked.generation, 0};
    found.text =
        request + " to " + (described ? described->place : shown_path_of(system, receiver));
  }
  return found;
}

void describe_request(ask_state* block, std::string_view text, std::uint32_t bytes) noexcept {
  const std::uint32_t position = block->head.operations->bytes - bytes;
  char* const written = reinterpret_cast<char*>(block) + position;
  const std::size_t size = text.copy(written, bytes - 2);
  written[size] = '\0';
  written[size + 1] = '\0';  // the reason
  block->head.generation = position;
}

void explain_failure(ask_state* block, const error& failure) noexcept {
  explain_failure(block, detail_of(failure));
}

void explain_failure(ask_state* block, std::string_view reason) noexcept {
  char* const text = reinterpret_cast<char*>(block) + block->head.generation;
  const std::size_t used = std::strlen(text) + 1;
  const std::size_t bytes = block->head.operations->bytes - block->head.generation;
  text[used + reason.copy(text + used, bytes - used - 1)] = '\0';
}

// A call of `memcpy` would add 4 % to the instructions of an ask. So an id of up to 16 bytes is
// copied as two parts of a constant size, which may overlap.
void name_entity(ask_state* block, std::string_view id) noexcept {
  char* const stored = reinterpret_cast<char*>(block) + entity_id_position(block);
  const std::size_t size = id.size();
  const auto copy_ends = [&](std::size_t part) {
    std::memcpy(stored + 1, id.data(), part);
    std::memcpy(stored + 1 + size - part, id.data() + size - part, part);
  };
  stored[0] = static_cast<char>(size);
  if (size > 16) {
    stored[0] = static_cast<char>(std::min<std::size_t>(size, entity_id_text_bytes));
    id.copy(stored + 1, entity_id_text_bytes - 1);
  } else if (size >= 8) {
    copy_ends(8);
  } else if (size >= 4) {
    copy_ends(4);
  } else if (size >= 2) {
    copy_ends(2);
  } else if (size == 1) {
    stored[1] = id[0];
  }
}

void describe_receiver(const actor_handle& actor, std::function<receiver_text()> describe) {
  receivers().set(actor, std::move(describe));
}

receiver_text description_of_receiver(const actor_handle& actor) {
  return receivers()
      .find({.generation = actor.generation, .receiver = actor.actor})
      .value_or(receiver_text());
}

void note_unreachable(std::string_view node, std::string_view reason) {
  unreachable().set(node, reason);
}

void name_lookup_target(ask_state* block, std::string_view path, std::string_view node) noexcept {
  std::array<char, lookup_target_bytes> text = {};
  (void)std::snprintf(text.data(), text.size(), " at %.*s on %.*s", static_cast<int>(path.size()),
                      path.data(), static_cast<int>(node.size()), node.data());
  describe_request(block, text.data());
}

ask_failure failure_of(const ask_state* block, errc code) noexcept {
  const bool of_thread = block->of_thread;
  ask_failure failure = {
      .code = code,
      .timeout = block->head.tag,
      .generation = of_thread ? block->head.generation : block->asked_generation,
      .receiver = of_thread ? block->head.actor : block->receiver,
      .operations = static_cast<const reply_operations*>(block->head.operations)};
  if (failure.operations->is_fan_out) {  // the metrics count its parts
    describe_fan_out(block, failure);
    return failure;
  }
  if (failure.operations->request.empty() &&
      facts_of_ask(block, code).cause == failure_cause::given) {  // of `ctx.await`
    return failure_with_text(error(code, reason_of_ask(block, code)));
  }
  if (code != errc{} && !failure.operations->request.empty()) {
    const failure_facts facts = facts_of_ask(block, code);
    failure.facts = static_cast<std::uint8_t>(static_cast<unsigned>(facts.cause) |
                                              (facts.is_unapplied ? unapplied_bit : 0));
    use_system_of(*block->home, [code](system_services& system) {
      auto& counts = system.measures.ask_failures;
      counts[static_cast<std::size_t>(code) % counts.size()].fetch_add(1,
                                                                       std::memory_order_relaxed);
    });
  }
  if (is_described(block)) {
    failure.generation = code == errc{} ? 0 : add_described(block);
  } else if (failure.operations->has_entity_id && code != errc{}) {
    describe_entity(block, failure);
  } else if (failure.receiver != nullptr) {
    describe_reason(block, failure);
  }
  if (code != errc{} && (of_thread ? block->head.actor : block->receiver) != nullptr) {
    use_system_of(*block->home, [&](system_services& system) { note_failed_ask(system, failure); });
  }
  return failure;
}

bool is_sleep(const ask_state* block) noexcept {
  return block->head.operations->name == meta::type_name<wake_up>;
}

std::string text_of_awaited(const ask_state* block) {
  if (is_sleep(block)) {
    return "the end of a sleep";
  }
  const ask_failure awaited = failure_of(block, errc{});
  if (is_fan_out(block)) {
    return text_of(awaited) + targets_text_of(block);
  }
  return awaited.operations->request.empty()
             ? "a reply of type " + std::string(awaited.operations->name)
             : text_of(awaited);
}

// Such a failure has no operations, and its `generation` is the number of the text.
ask_failure failure_with_text(const error& failure) noexcept {
  const std::string_view text = text_after_code(failure);
  return {.code = failure.code(), .generation = text.empty() ? 0 : last_failed_requests.add(text)};
}

error error_of(const ask_failure& failure) {
  if (failure.operations == nullptr && failure.generation != 0) {
    return error(failure.code, last_failed_requests.find(failure.generation));
  }
  if (failure.operations == nullptr || failure.operations->request.empty()) {
    return error(failure.code);
  }
  if (failure.code == errc::would_block && !is_given(failure)) {
    return error(errc::would_block,
                 "an actor awaits its own reply, but handles no message while it waits; use "
                 "pipe_to_self");
  }
  return error_access::make(failure.code, facts_in(failure), text_of(failure));
}

void throw_error(const ask_failure& failure) { throw error_of(failure); }

}  // namespace casty::detail
