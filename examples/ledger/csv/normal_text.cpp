#include "ledger/csv/normal_text.hpp"

#include <cstdlib>
#include <memory>
#include <new>

#include <utf8proc.h>

namespace ledger {

namespace {

const utf8proc_uint8_t* bytes_of(std::string_view text) noexcept {
  return reinterpret_cast<const utf8proc_uint8_t*>(text.data());
}

// The joiners U+200C and U+200D stay: they change how Persian words and emoji look.
bool is_invisible(utf8proc_int32_t code) noexcept {
  return code == 0xAD || code == 0x200B || code == 0x200E || code == 0x200F ||
         (code >= 0x202A && code <= 0x202E) || code == 0x2060 ||
         (code >= 0x2066 && code <= 0x2069) || code == 0xFEFF;
}

bool is_mark(utf8proc_category_t category) noexcept {
  return category == UTF8PROC_CATEGORY_MN || category == UTF8PROC_CATEGORY_MC ||
         category == UTF8PROC_CATEGORY_ME;
}

// Normalization changes no sequence of these characters.
bool is_stable(utf8proc_int32_t code) noexcept {
  if (code < 0x300) {  // Latin, up to the first combining mark
    return code != 0xA0 && code != 0xAD;
  }
  return (code >= 0x390 && code <= 0x482) ||    // Greek, Cyrillic
         (code >= 0x3041 && code <= 0x3096) ||  // Hiragana
         (code >= 0x30A0 && code <= 0x30FF) ||  // Katakana
         (code >= 0x4E00 && code <= 0x9FFF) ||  // Han
         (code >= 0xAC00 && code <= 0xD7A3);    // Hangul syllables
}

// `text` is UTF-8, so only the allocation can fail.
std::string composed(std::string_view text) {
  utf8proc_uint8_t* bytes = nullptr;
  const utf8proc_ssize_t size =
      utf8proc_map(bytes_of(text), std::ssize(text), &bytes, UTF8PROC_COMPOSE);
  const std::unique_ptr<utf8proc_uint8_t, void (*)(void*)> owner(bytes, &std::free);
  if (size < 0) {
    throw std::bad_alloc();
  }
  return {reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size)};
}

}  // namespace

std::optional<std::string> normal_text(std::string_view text) {
  std::string visible;
  std::size_t marks = 0;
  while (!text.empty()) {
    utf8proc_int32_t code = 0;
    const utf8proc_ssize_t size = utf8proc_iterate(bytes_of(text), std::ssize(text), &code);
    if (size < 0) {
      return std::nullopt;
    }
    const std::string_view character = text.substr(0, static_cast<std::size_t>(size));
    text.remove_prefix(character.size());
    if (is_invisible(code)) {
      continue;
    }
    const utf8proc_category_t category = utf8proc_category(code);
    marks = is_mark(category) ? marks + 1 : 0;
    if (marks > combining_marks_max) {
      return std::nullopt;
    }
    if (category != UTF8PROC_CATEGORY_ZS) {
      visible += character;
    } else if (!visible.empty()) {
      visible += ' ';
    }
  }
  visible.erase(visible.find_last_not_of(' ') + 1);
  return composed(visible);
}

bool is_surely_normal(std::string_view text) noexcept {
  if (text.starts_with(' ') || text.ends_with(' ')) {
    return false;
  }
  for (std::size_t at = 0; at < text.size();) {
    if (static_cast<unsigned char>(text[at]) < 0x80) {
      ++at;
      continue;
    }
    const std::string_view rest = text.substr(at);
    utf8proc_int32_t code = 0;
    const utf8proc_ssize_t size = utf8proc_iterate(bytes_of(rest), std::ssize(rest), &code);
    if (size < 0 || !is_stable(code)) {
      return false;
    }
    at += static_cast<std::size_t>(size);
  }
  return true;
}

}  // namespace ledger
