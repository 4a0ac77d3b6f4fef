#include "runtime/state/message_tally.hpp"

#include <algorithm>
#include <mutex>

#include "core/fork_locks.hpp"
#include "runtime/state/own_messages.hpp"

namespace casty::detail {

namespace {

// The longest search in a table that is nearly full. Types beyond it count as `other`.
constexpr std::size_t probes_max = 32;

struct label_text {
  std::uint8_t size = 0;
  std::array<char, 127> letters = {};
  bool is_own = false;  // needs the mutex

  [[nodiscard]] std::string_view view() const noexcept { return {letters.data(), size}; }
};

// A text does not change after its label was given out.
constinit std::mutex labels_mutex;
constinit std::array<label_text, message_labels_max> label_texts;
constinit std::size_t labels_used = 1;

[[gnu::constructor]] void hold_labels_during_fork() { hold_during_fork(labels_mutex); }

}  // namespace

message_label label_of_message(const message_operations* type) noexcept {
  if (type == nullptr) {
    return other_label;
  }
  const std::string_view name = type->name.substr(0, label_texts[0].letters.size());
  const std::lock_guard lock(labels_mutex);
  for (std::size_t at = 1; at < labels_used; ++at) {
    if (label_texts[at].view() == name) {
      label_texts[at].is_own = label_texts[at].is_own && type->is_own;
      return static_cast<message_label>(at);
    }
  }
  if (labels_used == label_texts.size()) {
    return other_label;
  }
  label_text& added = label_texts[labels_used];
  added.size = static_cast<std::uint8_t>(name.copy(added.letters.data(), name.size()));
  added.is_own = type->is_own;
  return static_cast<message_label>(labels_used++);
}

bool is_own_label(std::string_view name) noexcept {
  const std::lock_guard lock(labels_mutex);
  return std::ranges::any_of(
      label_texts, [name](const label_text& each) { return each.is_own && each.view() == name; });
}

std::string_view name_of_label(message_label label) noexcept {
  return label == other_label ? "other" : label_texts[label].view();
}

void message_tally::count_slowly(const message_operations* type) noexcept {
  for (std::size_t probe = 0; probe < probes_max; ++probe) {
    const std::size_t at = (position_of(type) + probe) % entries_.size();
    if (entries_[at].type == nullptr) {
      labels_[at] = label_of_message(type);
      __atomic_store_n(&entries_[at].type, type, __ATOMIC_RELEASE);
    }
    if (entries_[at].type == type) {
      ++entries_[at].count;
      return;
    }
  }
  ++other_;
}

}  // namespace casty::detail
