/// @file
/// Keeps the locks that all systems of a process share usable in a child of `fork`.
///
/// The child has only the thread that called `fork`. A lock that another thread held at that moment
/// would stay locked for ever, and its data could be half changed. So `fork` takes all registered
/// locks first, and releases them in both processes.
#pragma once

namespace casty::detail {

/// A lock of any type.
struct fork_lock {
  void* object;
  void (*lock)(void* object);
  bool (*try_lock)(void* object);
  void (*unlock)(void* object);
};

void add_fork_lock(const fork_lock& added);

/// Registers a lock that is never destroyed, and only held briefly. Call it while the library is
/// loaded, from a `[[gnu::constructor]]`: a child cannot finish the initialization of a static
/// variable that another thread has begun.
template <class Lock>
void hold_during_fork(Lock& lock) {
  add_fork_lock({&lock, [](void* object) { static_cast<Lock*>(object)->lock(); },
                 [](void* object) { return static_cast<Lock*>(object)->try_lock(); },
                 [](void* object) { static_cast<Lock*>(object)->unlock(); }});
}

}  // namespace casty::detail
