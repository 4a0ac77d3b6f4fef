#include "config/secret_file.hpp"

#include <algorithm>
#include <cstddef>
#include <system_error>

#include "casty/core/error.hpp"
#include "core/file_content.hpp"

namespace casty::detail {

std::string read_secret_file(const std::string& key, const std::string& path) {
  constexpr std::size_t file_bytes_max = 4096;
  const std::string place = key + " '" + path + "' ";
  const auto refusal = [&](const std::string& reason) {
    return error(errc::bad_argument,
                 place + reason + "; it needs one line, such as `openssl rand -hex 16` prints");
  };
  auto [text, error_number] = content_of_file(path, file_bytes_max + 1);
  if (error_number != 0) {
    const std::string reason = std::generic_category().message(error_number);
    throw error(errc::unavailable, place + "cannot be read: " + reason);
  }
  if (text.size() > file_bytes_max) {
    throw refusal("has more than " + std::to_string(file_bytes_max) + " bytes");
  }
  text.erase(0, text.starts_with("\xEF\xBB\xBF") ? 3 : 0);
  text.erase(text.find_last_not_of(" \t\r\n") + 1);
  text.erase(0, text.find_first_not_of(" \t\r\n"));
  if (text.empty()) {
    throw refusal("is empty");
  }
  // Otherwise the secret would depend on the line breaks and the encoding of an editor.
  if (std::ranges::any_of(text, [](unsigned char letter) { return letter < ' '; })) {
    throw refusal("has several lines or control characters, or is in UTF-16");
  }
  return text;
}

}  // namespace casty::detail
