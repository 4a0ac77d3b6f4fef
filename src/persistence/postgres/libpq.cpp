#include "persistence/postgres/libpq.hpp"

#ifdef CASTY_LOADS_LIBPQ
#include <atomic>
#include <chrono>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "casty/core/error.hpp"
#include "os/files.hpp"
#include "os/process.hpp"
#include "os/shared_libraries.hpp"

// A weak reference is null unless the program has libpq. It also makes the linker export the
// function from a program that contains a static libpq, where `dlsym` would not find it otherwise.
// NOLINTNEXTLINE(bugprone-macro-parentheses): the argument is the name of a function
#define CASTY_LIBPQ_WEAK(name) [[gnu::weak]] decltype(name) name;
extern "C" {
CASTY_LIBPQ_FUNCTIONS(CASTY_LIBPQ_WEAK)
}
#undef CASTY_LIBPQ_WEAK
#endif

namespace casty::postgres {

namespace {

#define CASTY_LIBPQ_ADDRESS(name) &::name,
const libpq_functions linked_libpq{CASTY_LIBPQ_FUNCTIONS(CASTY_LIBPQ_ADDRESS)};
#undef CASTY_LIBPQ_ADDRESS

}  // namespace

#ifndef CASTY_LOADS_LIBPQ

const libpq_functions& libpq() { return linked_libpq; }

#else

namespace {

constexpr const char* libpq_soname = "libpq.so.5";

// Neither the table nor the library is ever released: a detached thread may still be connecting.
constinit std::atomic<const libpq_functions*> loaded_libpq = nullptr;

// `fork` waits for this mutex, because a child cannot use a library that is half loaded. The holder
// needs locks of the C library, which a waiting thread may hold: that thread may be in `fork`, or
// in the constructor of a plugin. So a wait has a deadline, and the thread then continues without
// the mutex. The thread sanitizer of g++ 12 supports such a deadline only on the system clock.
std::timed_mutex libpq_loading;
constinit thread_local bool fork_holds_libpq_loading = false;

[[nodiscard]] std::chrono::system_clock::time_point libpq_loading_deadline() {
  return std::chrono::system_clock::now() + std::chrono::seconds(5);
}

[[gnu::constructor]] void delay_forks_while_libpq_loads() {
  const auto lock = [] {
    fork_holds_libpq_loading = libpq_loading.try_lock_until(libpq_loading_deadline());
  };
  const auto unlock = [] {
    if (fork_holds_libpq_loading) {
      libpq_loading.unlock();
    }
  };
  os::call_around_fork({lock, unlock, unlock});
}

// Not unavailable, because callers retry that error.
[[noreturn]] void reject_libpq(const std::string& problem) {
  throw error(errc::bad_argument,
              "libpq, the client library of PostgreSQL, " + problem +
                  "; install libpq 14 or later (in Debian, the package libpq5), or add its folder "
                  "to LD_LIBRARY_PATH");
}

[[nodiscard]] void* open_libpq() {
  if (void* const present = os::find_loaded_library(libpq_soname)) {
    return present;
  }
  std::vector<std::string> files;
  for (const std::string& folder : os::preferred_library_folders(CASTY_LIBPQ_FOLDER)) {
    const std::string file = folder + '/' + libpq_soname;
    if (!folder.empty() && os::identity_of(file.c_str()).inode != 0) {
      files.push_back(file);
    }
  }
  files.emplace_back(libpq_soname);

  std::string first_reason;
  for (const std::string& file : files) {
    std::string reason;
    if (void* const library = os::load_library(file, reason)) {
      return library;
    }
    if (first_reason.empty()) {
      first_reason = reason;
    }
  }
  reject_libpq("cannot be loaded: " + first_reason);
}

// All functions come from one copy, because the structures of libpq differ between its versions.
[[nodiscard]] libpq_functions find_libpq_functions() {
  libpq_functions functions = linked_libpq;
  void* const library = functions.PQconninfoParse == nullptr ? open_libpq() : nullptr;
  const std::string file = library == nullptr ? "" : os::path_of_library(library);
  const std::string place = file.empty() ? "the copy that the program links" : file;

  const auto find = [&]<class Function>(Function*& function, const char* name) {
    if (library != nullptr) {
      function = reinterpret_cast<Function*>(os::find_symbol(library, name));
    }
    if (function == nullptr) {
      reject_libpq("is too old: " + place + " lacks " + name);
    }
  };
#define CASTY_LIBPQ_FIND(name) find(functions.name, #name);
  CASTY_LIBPQ_FUNCTIONS(CASTY_LIBPQ_FIND)
#undef CASTY_LIBPQ_FIND
  return functions;
}

[[nodiscard, gnu::cold]] const libpq_functions& load_libpq() {
  const std::unique_lock lock(libpq_loading, libpq_loading_deadline());
  auto found = std::make_unique<const libpq_functions>(find_libpq_functions());
  const libpq_functions* earlier = nullptr;
  return loaded_libpq.compare_exchange_strong(earlier, found.get()) ? *found.release() : *earlier;
}

}  // namespace

const libpq_functions& libpq() {
  const libpq_functions* const loaded = loaded_libpq.load(std::memory_order_acquire);
  return loaded != nullptr ? *loaded : load_libpq();
}

#endif

}  // namespace casty::postgres
