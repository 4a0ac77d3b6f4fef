#include "casty/wire/description.hpp"

namespace casty::wire {

namespace {

[[nodiscard]] bool ends_word(char letter) noexcept {
  return std::string_view("/{}<>,=*^").find(letter) != std::string_view::npos;
}

// Reads a description from front to back.
struct walk {
  std::string_view left;

  [[nodiscard]] char front() const noexcept { return left.empty() ? '\0' : left.front(); }
  void step() noexcept { left.remove_prefix(1); }
  [[nodiscard]] std::string_view word() noexcept {
    std::size_t length = 0;
    while (length < left.size() && !ends_word(left[length])) {
      ++length;
    }
    const std::string_view taken = left.substr(0, length);
    left.remove_prefix(length);
    return taken;
  }
  // Skips to the brace that closes the current struct.
  void skip_fields() noexcept {
    int depth = 0;
    while (!left.empty() && (depth != 0 || front() != '}')) {
      depth += front() == '{' ? 1 : front() == '}' ? -1 : 0;
      step();
    }
  }
};

}  // namespace

bool extends(std::string_view newer, std::string_view older) noexcept {
  walk now{newer};
  walk old_walk{older};
  bool is_version = false;
  while (!old_walk.left.empty()) {
    const std::string_view word_now = now.word();
    const std::string_view old_word = old_walk.word();
    const bool are_names = now.front() == '/' && old_walk.front() == '/' && !is_version;
    if (word_now != old_word && !are_names) {
      // The older struct is empty, and the newer one has fields.
      if (!old_word.empty() || old_walk.front() != '}') {
        return false;
      }
      now.skip_fields();
    }
    if (old_walk.front() == '}' && now.front() != '}') {
      now.skip_fields();
    }
    if (now.front() != old_walk.front()) {
      return false;
    }
    is_version = old_walk.front() == '/';
    if (!old_walk.left.empty()) {
      old_walk.step();
      now.step();
    }
  }
  return now.left.empty();
}

}  // namespace casty::wire
