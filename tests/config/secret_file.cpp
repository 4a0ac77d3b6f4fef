#include "config/secret_file.hpp"

#include <string>

#include <doctest/doctest.h>

#include "casty/core/error.hpp"
#include "support/folder.hpp"

namespace {

using casty::detail::read_secret_file;

TEST_CASE("config/secret_file: the secret does not depend on the editor") {
  const support::folder files;
  const std::string secret = "a/b&c \"d\\+=";

  for (const char* begin : {"", "\xEF\xBB\xBF", "\n "}) {
    for (const char* end : {"", "\n", "\r\n", " \t\n\n"}) {
      files.put(files.file("saved"), begin + secret + end);

      CHECK(read_secret_file("secret_file", files.file("saved")) == secret);
    }
  }
}

TEST_CASE("config/secret_file: an error has the key, the path and the reason, but no content") {
  const support::folder files;
  const auto check_path = [](const std::string& path, const std::string& reason) {
    std::string text;
    try {
      (void)read_secret_file("secret_file", path);
    } catch (const casty::error& refused) {
      text = refused.what();
    }
    CAPTURE(text);
    CHECK(text.find("secret_file '" + path + "' " + reason) != std::string::npos);
    CHECK(text.find("sesame") == std::string::npos);
  };
  const auto check_content = [&](const std::string& content, const std::string& reason) {
    files.put(files.file("saved"), content);
    check_path(files.file("saved"), reason);
  };

  check_path(files.file("missing"), "cannot be read: No such file");
  check_path(files.file(""), "cannot be read: Is a directory");
  check_content("", "is empty");
  check_content("\xEF\xBB\xBF\r\n", "is empty");
  check_content("sesame" + std::string(4091, 'x'), "has more than 4096 bytes");
  check_content("sesame\nsesame\n", "has several lines");
  check_content({'\xFF', '\xFE', 's', '\0'},
                "has several lines or control characters, or is in UTF-16");
}

}  // namespace
