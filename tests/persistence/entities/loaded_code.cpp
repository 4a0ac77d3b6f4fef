#include "persistence/entities/loaded_code.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>
#include <thread>
#include <vector>

#include <doctest/doctest.h>

namespace loaded_code_test {

using casty::detail::loaded_binary;

std::uint64_t hash_with(std::vector<loaded_binary> others) {
  others.push_back({"", 1, {"librules.so.1", "libc.so.6"}});
  return casty::detail::hash_of_program(others);
}

TEST_CASE("persistence/entities/loaded_code: a library of the program counts in any folder") {
  for (const char* const path :
       {"/usr/lib/librules.so.1", "/lib/librules.so.1", "/opt/plugin.so", "/usr/lib/libcart.so"}) {
    CAPTURE(path);
    CHECK(hash_with({{path, 2}}) != hash_with({{path, 3}}));
  }
  CHECK(hash_with({{"/usr/lib/librules.so.1", 2}}) == hash_with({{"/opt/librules.so.1", 2}}));
}

TEST_CASE("persistence/entities/loaded_code: the platform, and what only it needs, do not count") {
  CHECK(hash_with({{"linux-vdso.so.1", 2},
                   {"/opt/conda/lib/libc.so.6", 4},
                   {"/usr/lib/gconv/UTF-16.so", 8},
                   {"/usr/lib/libnss_systemd.so.2", 16, {"libcap.so.2"}},
                   {"/usr/lib/libcap.so.2", 32},
                   {"/usr/lib/libpq.so.5", 64, {"libldap.so.2"}},
                   {"/usr/lib/libldap.so.2", 128, {"libgmp.so.10"}},
                   {"/usr/lib/libgmp.so.10", 256}}) == hash_with({}));
}

TEST_CASE("persistence/entities/loaded_code: a library that both need counts, also after libpq") {
  const loaded_binary rules{"/usr/lib/librules.so.1", 2, {"libgmp.so.10"}};
  const loaded_binary client{"/usr/lib/libpq.so.5", 4, {"libgmp.so.10"}};
  const loaded_binary numbers{"/usr/lib/libgmp.so.10", 8};

  CHECK(hash_with({rules, numbers, client}) == hash_with({rules, numbers}));
  CHECK(hash_with({rules, numbers, client}) != hash_with({rules, {numbers.path, 16}, client}));
}

TEST_CASE("persistence/entities/loaded_code: a child of fork inherits no lock of another thread") {
  const std::uint64_t expected = casty::detail::hash_of_loaded_code();
  std::atomic<bool> is_over = false;
  std::thread other([&is_over] {
    while (!is_over) {
      (void)casty::detail::hash_of_loaded_code();
    }
  });

  int status = 0;
  for (int children = 0; children < 20 && status == 0; ++children) {
    const pid_t child = ::fork();
    if (child == 0) {
      ::alarm(30);  // ends a child that hangs
      ::_exit(casty::detail::hash_of_loaded_code() == expected ? 0 : 1);
    }
    status = -1;
    ::waitpid(child, &status, 0);
  }
  is_over = true;
  other.join();

  CHECK(status == 0);
}

}  // namespace loaded_code_test
