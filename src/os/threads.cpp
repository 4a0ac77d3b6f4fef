#include "os/threads.hpp"

#include "os/forms.hpp"

#include <pthread.h>
#include <sched.h>
#if CASTY_OS_LINUX
#include <sys/prctl.h>
#include <sys/resource.h>
#elif defined(__FreeBSD__)
#include <pthread_np.h>
#endif

#include <bit>
#include <string_view>
#include <thread>

namespace casty::os {

void set_thread_name(const char* name) noexcept {
#if CASTY_OS_LINUX
  ::prctl(PR_SET_NAME, name);
#elif defined(__APPLE__)
  (void)::pthread_setname_np(name);
#else
  std::array<char, 16> short_name = {};  // a longer name would be refused
  std::string_view(name).copy(short_name.data(), short_name.size() - 1);
  (void)::pthread_setname_np(::pthread_self(), short_name.data());
#endif
}

unsigned allowed_processors() noexcept {
#if CASTY_OS_LINUX
  std::array<cpu_set_t, 8> mask = {};  // Linux supports up to 8,192 processors
  if (::sched_getaffinity(0, sizeof(mask), mask.data()) == 0) {
    return static_cast<unsigned>(CPU_COUNT_S(sizeof(mask), mask.data()));
  }
#endif
  return std::thread::hardware_concurrency();
}

thread_attributes::thread_attributes() noexcept {
  int policy = 0;
  if (sched_param parameters = {};
      ::pthread_getschedparam(::pthread_self(), &policy, &parameters) == 0) {
    scheduling_ = scheduling{policy, parameters.sched_priority};
  }
#if CASTY_OS_LINUX
  if (cpu_set_t cores = {}; ::sched_getaffinity(0, sizeof(cores), &cores) == 0) {
    cores_ = std::bit_cast<core_mask>(cores);
  }
  niceness_ = ::getpriority(PRIO_PROCESS, 0);
#endif
}

void thread_attributes::apply() const noexcept {
  if (scheduling_) {
    sched_param parameters = {};
    parameters.sched_priority = scheduling_->priority;
    (void)::pthread_setschedparam(::pthread_self(), scheduling_->policy, &parameters);
  }
#if CASTY_OS_LINUX
  if (cores_) {
    const auto cores = std::bit_cast<cpu_set_t>(*cores_);
    (void)::sched_setaffinity(0, sizeof(cores), &cores);
  }
  if (niceness_) {
    (void)::setpriority(PRIO_PROCESS, 0, *niceness_);
  }
#endif
}

std::optional<thread_key> new_thread_key(void (*at_thread_end)(void*)) noexcept {
  pthread_key_t made = {};
  if (::pthread_key_create(&made, at_thread_end) != 0) {
    return std::nullopt;
  }
  return static_cast<thread_key>(made);
}

void* thread_value(thread_key key) noexcept {
  return ::pthread_getspecific(static_cast<pthread_key_t>(key));
}

bool set_thread_value(thread_key key, void* value) noexcept {
  return ::pthread_setspecific(static_cast<pthread_key_t>(key), value) == 0;
}

}  // namespace casty::os
