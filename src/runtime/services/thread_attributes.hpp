/// @file
/// `thread_attributes`: the cores and the priority of a thread.
#pragma once

#include <pthread.h>
#include <sched.h>
#include <sys/resource.h>

namespace casty::detail {

/// A new thread inherits both from the thread that creates it, which may be one that the program
/// has pinned. So casty gives later threads the attributes with which its first ones have started.
class thread_attributes {
 public:
  /// Reads those of the calling thread.
  thread_attributes() noexcept
      : has_cores_(::sched_getaffinity(0, sizeof(cores_), &cores_) == 0),
        has_policy_(::pthread_getschedparam(::pthread_self(), &policy_, &parameters_) == 0),
        niceness_(::getpriority(PRIO_PROCESS, 0)) {}

  /// Gives them to the calling thread. It keeps each one that the kernel refuses to change.
  void apply() const noexcept {
    if (has_cores_) {
      (void)::sched_setaffinity(0, sizeof(cores_), &cores_);
    }
    if (has_policy_) {
      (void)::pthread_setschedparam(::pthread_self(), policy_, &parameters_);
    }
    (void)::setpriority(PRIO_PROCESS, 0, niceness_);  // in Linux, that of the thread
  }

 private:
  cpu_set_t cores_ = {};
  sched_param parameters_ = {};
  int policy_ = SCHED_OTHER;
  bool has_cores_;
  bool has_policy_;
  int niceness_;
};

}  // namespace casty::detail
