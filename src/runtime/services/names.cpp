#include "runtime/services/names.hpp"

#include <algorithm>
#include <charconv>
#include <new>
#include <string>
#include <utility>

#include "casty/core/error.hpp"
#include "casty/core/terminated.hpp"
#include "core/hex_text.hpp"
#include "runtime/services/printable_text.hpp"

namespace casty::detail {

struct path_text {
  std::atomic<std::uint32_t> references;
  path_step* last;
  std::uint64_t number;  // of an actor below `last` that has no step of its own; or 0
  // Written when it is first read. Most paths of stopped actors never are.
  mutable std::atomic<const std::string*> text;
  std::exception_ptr failure = nullptr;  // that has ended the actor
};

namespace {

[[nodiscard]] std::uint32_t bytes_of(std::size_t name_length) noexcept {
  return static_cast<std::uint32_t>(sizeof(path_step) + name_length);
}

// Appends "/name" with its characters in reverse order.
void append_reversed(std::string& text, std::string_view name) {
  text.append(name.rbegin(), name.rend());
  text.push_back('/');
}

void append_reversed(std::string& text, std::uint64_t number) {
  char name[24] = "$";
  const char* end = std::to_chars(name + 1, name + sizeof(name), number).ptr;
  append_reversed(text, std::string_view(name, end));
}

// The path of an actor on another node is a single step, which contains the whole text.
[[nodiscard]] bool is_remote(const path_step& step) noexcept {
  return step.above == nullptr && step.number != 0;
}

// Writes the text from the end to the root, without recursion: a path may have a million steps.
[[nodiscard]] std::string write(const path_text& path) {
  std::string text;
  if (path.number != 0) {
    append_reversed(text, path.number);
  }
  for (const path_step* step = path.last; step != nullptr; step = step->above) {
    if (is_remote(*step)) {
      text.append(step->name().rbegin(), step->name().rend());
    } else if (step->name_length != 0) {
      append_reversed(text, step->name());
    } else {
      append_reversed(text, step->number);
    }
  }
  std::reverse(text.begin(), text.end());
  return text;
}

}  // namespace

void retain(path_step* step) noexcept { step->references.fetch_add(1, std::memory_order_relaxed); }

void release(path_step* step) noexcept {
  while (step != nullptr && step->references.fetch_sub(1, std::memory_order_acq_rel) == 1) {
    path_step* above = step->above;
    const std::uint32_t bytes = bytes_of(step->name_length);
    step->~path_step();
    free_block(step, bytes);
    step = above;
  }
}

path_step* make_step(path_step* above, std::uint64_t number, std::string_view name) {
  try {
    auto* made = ::new (allocate_block(bytes_of(name.size())))
        path_step{{1}, static_cast<std::uint32_t>(name.size()), above, number};
    std::copy(name.begin(), name.end(), reinterpret_cast<char*>(made + 1));
    return made;
  } catch (...) {
    release(above);
    throw;
  }
}

path_step* user_step() noexcept {
  static path_step* const step = make_step(nullptr, 0, "user");
  retain(step);
  return step;
}

void retain(path_text* path) noexcept {
  if (path != nullptr) {
    path->references.fetch_add(1, std::memory_order_relaxed);
  }
}

void release(path_text* path) noexcept {
  if (path != nullptr && path->references.fetch_sub(1, std::memory_order_acq_rel) == 1) {
    release(path->last);
    delete path->text.load(std::memory_order_acquire);
    path->~path_text();
    free_block(path, sizeof(path_text));
  }
}

std::string_view view(const path_text* path) noexcept {
  const std::string* text = path->text.load(std::memory_order_acquire);
  if (text == nullptr) {
    const auto* written = new std::string(write(*path));
    if (path->text.compare_exchange_strong(text, written, std::memory_order_acq_rel)) {
      return *written;
    }
    delete written;  // another thread was first
  }
  return *text;
}

void set_failure(path_text* path, std::exception_ptr failure) noexcept {
  path->failure = std::move(failure);
}

path_text* make_path(path_step* last, std::uint64_t number) {
  try {
    return ::new (allocate_block(sizeof(path_text))) path_text{{1}, last, number, {nullptr}};
  } catch (...) {
    release(last);
    throw;
  }
}

namespace {

bool is_letter_digit_or(char letter, std::string_view signs) noexcept {
  return (letter >= 'a' && letter <= 'z') || (letter >= 'A' && letter <= 'Z') ||
         (letter >= '0' && letter <= '9') || signs.find(letter) != std::string_view::npos;
}

bool is_plain_in_path(char letter) noexcept {
  return is_letter_digit_or(letter, "-_.~:@+=,!*()'&;$");
}

}  // namespace

bool is_system_name(std::string_view name) noexcept {
  return !name.empty() && name.size() <= 127 &&
         std::all_of(name.begin(), name.end(),
                     [](char letter) { return is_letter_digit_or(letter, "-_."); });
}

void check_name(std::string_view name) {
  if (name.empty()) {
    return;
  }
  if (name.size() > 127 || name.front() == '$' ||
      !std::all_of(name.begin(), name.end(), is_plain_in_path)) {
    throw error(errc::bad_name, quoted_name(name) +
                                    " is not a valid name; use at most 127 ASCII letters, digits "
                                    "and -_.~:@+=,!*()'&;$, and do not begin with $");
  }
}

std::string name_in_path(std::string_view name) {
  std::string text = percent_encoded(name, is_plain_in_path);
  if (text.starts_with('$')) {
    text.replace(0, 1, "%24");
  }
  return text;
}

name_table::~name_table() {
  for (const auto& [number, step] : by_number_) {
    release(step);
  }
  for (const ended_actor& each : ended_) {
    release(each.step);
  }
}

std::size_t name_table::name_hash::operator()(const path_step* step) const noexcept {
  return std::hash<std::string_view>()(step->name()) ^ (step->above->number * 0x9E3779B97F4A7C15U);
}

bool name_table::same_name::operator()(const path_step* left,
                                       const path_step* right) const noexcept {
  return left->above->number == right->above->number && left->name() == right->name();
}

path_step* name_table::take(path_step* parent, std::string_view name, std::uint64_t number) {
  path_step* made = make_step(parent, number, name);
  const std::lock_guard lock(mutex_);
  try {
    by_number_.try_emplace(number, made);
    if (!by_name_.insert(made).second) {
      throw error(errc::name_taken, "'" + std::string(name) +
                                        "' is the name of an actor that runs or is still stopping; "
                                        "it is free when the watchers of that actor are notified");
    }
  } catch (...) {
    by_number_.erase(number);
    release(made);
    throw;
  }
  retain(made);
  return made;
}

path_step* name_table::take_remote(std::string_view path, std::uint64_t number) {
  path_step* made = make_step(nullptr, number, path);
  const std::lock_guard lock(mutex_);
  try {
    by_number_.try_emplace(number, made);
  } catch (...) {
    release(made);
    throw;
  }
  retain(made);
  return made;
}

void name_table::free(path_step* named, const actor_key& ended) noexcept {
  if (named->name_length == 0) {
    return;
  }
  path_step* forgotten = named;
  {
    const std::lock_guard lock(mutex_);
    if (!is_remote(*named)) {
      by_name_.erase(named);
    }
    by_number_.erase(named->number);
    if (ended.actor != nullptr) {
      ended_actor& oldest = ended_[next_ended_++ % ended_.size()];
      forgotten = std::exchange(oldest, {ended, named}).step;
    }
  }
  release(forgotten);
}

path_step* name_table::find_ended(const actor_key& actor) noexcept {
  const std::lock_guard lock(mutex_);
  const auto found = std::ranges::find(ended_, actor, &ended_actor::actor);
  if (found == ended_.end() || found->step == nullptr) {
    return nullptr;
  }
  retain(found->step);
  return found->step;
}

void name_table::set_label(std::uint64_t number, std::optional<std::string> label) {
  const std::lock_guard lock(mutex_);
  if (label) {
    labels_[number] = std::move(*label);
  } else {
    labels_.erase(number);
  }
}

std::optional<std::string> name_table::label_of(std::uint64_t number) {
  const std::lock_guard lock(mutex_);
  const auto found = labels_.find(number);
  return found == labels_.end() ? std::nullopt : std::optional(found->second);
}

path_step* name_table::find(std::uint64_t number) noexcept {
  const std::lock_guard lock(mutex_);
  const auto found = by_number_.find(number);
  if (found == by_number_.end()) {
    return nullptr;
  }
  retain(found->second);
  return found->second;
}

}  // namespace casty::detail

std::exception_ptr casty::terminated::failure() const noexcept {
  return ref.known_ == nullptr ? nullptr : ref.known_->failure;
}
