#include "runtime/system/sanitizer_check.hpp"

#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <string_view>

#include "casty/runtime/system.hpp"
#include "runtime/memory/sanitizers.hpp"

#ifdef __ELF__
// Null in a process without the thread sanitizer.
// NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming)
extern "C" [[gnu::weak]] void __tsan_acquire(void* address);
#endif

namespace casty::detail {

namespace {

#if defined(__SANITIZE_THREAD__)
constexpr bool is_built_with_thread_sanitizer = true;
#elif defined(__has_feature)
constexpr bool is_built_with_thread_sanitizer = __has_feature(thread_sanitizer);
#else
constexpr bool is_built_with_thread_sanitizer = false;
#endif
#if defined(_GLIBCXX_SANITIZE_VECTOR) || defined(_LIBCPP_VERSION)
constexpr bool annotates_containers = is_built_with_address_sanitizer;
#else
constexpr bool annotates_containers = false;
#endif

constexpr int status_of_race = 66;  // as the thread sanitizer has it

bool has_thread_sanitizer() noexcept {
#ifdef __ELF__
  return &__tsan_acquire != nullptr;
#else
  return is_built_with_thread_sanitizer;
#endif
}

bool has_sanitizer_option(const char* variable, std::string_view option) noexcept {
  const char* const options = std::getenv(variable);  // NOLINT(concurrency-mt-unsafe): only reads
  return options != nullptr && std::string_view(options).find(option) != std::string_view::npos;
}

}  // namespace

void check_thread_sanitizer() noexcept {
  static constinit std::atomic<bool> is_written = false;
  if (is_built_with_thread_sanitizer || !has_thread_sanitizer() || is_written.exchange(true)) {
    return;
  }
  (void)std::fputs(
      "casty: the program has -fsanitize=thread and casty does not, so it would get false reports; "
      "build casty with the program, as a Meson subproject with -Db_sanitize=thread, or through "
      "CMake's FetchContent with the flag in CMAKE_CXX_FLAGS\n",
      stderr);
  if (!has_sanitizer_option("TSAN_OPTIONS", "suppressions=")) {
    (void)std::fflush(nullptr);
    std::_Exit(status_of_race);
  }
}

// Only some programs get a false report, so the process continues.
bool check_container_annotations() noexcept {
  static constinit std::atomic<bool> is_written = false;
  const bool are_consistent = annotates_containers || !has_address_sanitizer() ||
                              has_sanitizer_option("ASAN_OPTIONS", "detect_container_overflow=0");
  if (!are_consistent && !is_written.exchange(true)) {
    (void)std::fputs(
        "casty: the program annotates containers for -fsanitize=address and casty does not, so a "
        "container-overflow may be false; set ASAN_OPTIONS=detect_container_overflow=0, or build "
        "casty with the program's flags, as a Meson subproject or through CMake's FetchContent\n",
        stderr);
  }
  return are_consistent;
}

}  // namespace casty::detail
