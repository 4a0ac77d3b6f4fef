#include "persistence/postgres/libpq.hpp"

#ifdef CASTY_LOADS_LIBPQ
#include <dlfcn.h>
#include <link.h>
#include <pthread.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <vector>

#include "casty/core/error.hpp"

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
  ::pthread_atfork(lock, unlock, unlock);
}

// Not unavailable, because callers retry that error.
[[noreturn]] void reject_libpq(const std::string& problem) {
  throw error(errc::bad_argument,
              "libpq, the client library of PostgreSQL, " + problem +
                  "; install libpq 14 or later (in Debian, the package libpq5), or add its folder "
                  "to LD_LIBRARY_PATH");
}

[[nodiscard]] bool folder_has(const std::string& folder, const char* file) {
  return !folder.empty() && ::access((folder + '/' + file).c_str(), F_OK) == 0;
}

// The folders that have precedence over the libraries of the system. `dlopen` would search the
// RUNPATH of its caller, but with a sanitizer, that caller is the sanitizer's library.
[[nodiscard]] std::vector<std::string> preferred_libpq_folders() {
  std::vector<std::string> folders;
#ifdef __GLIBC__
  Dl_info symbol{};
  void* core = nullptr;
  Dl_serinfo size{};
  if (::dladdr1(&linked_libpq, &symbol, &core, RTLD_DL_LINKMAP) == 0 ||
      ::dlinfo(core, RTLD_DI_SERINFOSIZE, &size) != 0) {
    return folders;
  }
  const auto is_of_system = [](const std::string& each) { return folder_has(each, "libc.so.6"); };

  // The loader lists RPATH, LD_LIBRARY_PATH and RUNPATH, and then the folders of the system.
  std::vector<Dl_serinfo> buffer((size.dls_size / sizeof(size)) + 1, size);
  if (::dlinfo(core, RTLD_DI_SERINFO, buffer.data()) == 0) {
    for (const Dl_serpath& each : std::span(&buffer[0].dls_serpath[0], size.dls_cnt)) {
      if (is_of_system(each.dls_name)) {
        break;
      }
      folders.emplace_back(each.dls_name);
    }
  }
  const std::string path = static_cast<const link_map*>(core)->l_name;
  for (const std::string& each :
       {path.substr(0, path.rfind('/')), std::string(CASTY_LIBPQ_FOLDER)}) {
    if (each.starts_with('/') && !is_of_system(each)) {
      folders.push_back(each);
    }
  }
#endif
  return folders;
}

[[nodiscard]] void* open_libpq() {
  constexpr int mode = RTLD_NOW | RTLD_LOCAL;
  if (void* const present = ::dlopen(libpq_soname, mode | RTLD_NOLOAD)) {
    return present;
  }
  std::vector<std::string> files;
  for (const std::string& folder : preferred_libpq_folders()) {
    if (folder_has(folder, libpq_soname)) {
      files.push_back(folder + '/' + libpq_soname);
    }
  }
  files.emplace_back(libpq_soname);

  std::string first_reason;
  for (const std::string& file : files) {
    if (void* const library = ::dlopen(file.c_str(), mode)) {
      return library;
    }
    const char* const reason = ::dlerror();  // NOLINT(concurrency-mt-unsafe): it is thread-local
    if (first_reason.empty() && reason != nullptr) {
      first_reason = reason;
    }
  }
  reject_libpq("cannot be loaded: " + first_reason);
}

// All functions come from one copy, because the structures of libpq differ between its versions.
[[nodiscard]] libpq_functions find_libpq_functions() {
  libpq_functions functions = linked_libpq;
  void* const library = functions.PQconninfoParse == nullptr ? open_libpq() : nullptr;
  const link_map* file = nullptr;
  const bool has_file =
      library != nullptr && ::dlinfo(library, RTLD_DI_LINKMAP, static_cast<void*>(&file)) == 0;
  const std::string place = has_file ? file->l_name : "the copy that the program links";

  const auto find = [&]<class Function>(Function*& function, const char* name) {
    if (library != nullptr) {
      function = reinterpret_cast<Function*>(::dlsym(library, name));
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
