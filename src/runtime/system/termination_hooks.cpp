#include "runtime/system/termination_hooks.hpp"

#include <exception>
#include <string>
#include <utility>

#include "casty/core/error.hpp"
#include "runtime/services/futex_word.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

constinit thread_local const termination_hooks* calling_hooks = nullptr;

}  // namespace

struct termination_hooks::entry {
  std::string name;
  std::recursive_mutex call_mutex;  // a hook may end its own registration
  termination_call call;
  std::atomic<bool> is_held = false;
};

termination_hook termination_hooks::add(std::string_view name, termination_call call) {
  const auto added = std::make_shared<entry>();
  added->name = name;
  added->call = std::move(call);
  const auto removing = [self = shared_from_this(), added] { self->remove(added); };
  termination_hook registration{end_action(shared_function<void()>(removing))};
  const std::lock_guard lock(mutex_);
  if (has_begun_) {
    throw error(errc::system_terminated,
                "the hook '" + added->name + "' comes too late: the termination has begun");
  }
  hooks_.push_back(added);
  return registration;
}

void termination_hooks::remove(const std::shared_ptr<entry>& hook) {
  {
    const std::lock_guard lock(mutex_);
    std::erase(hooks_, hook);
  }
  const std::lock_guard lock(hook->call_mutex);
  hook->call = {};
}

void termination_hooks::release(entry& hook) {
  const std::lock_guard lock(mutex_);
  hook.is_held = false;
  --holds_;
  if (waiting_in_ != nullptr) {
    waiting_in_->notify(word_of(holds_));
  }
}

bool termination_hooks::is_calling() const noexcept { return calling_hooks == this; }

void termination_hooks::call(system_services& system, const std::shared_ptr<entry>& hook) {
  const std::lock_guard lock(hook->call_mutex);
  const termination_call called = std::move(hook->call);
  if (!called) {
    return;
  }
  // A hook that blocks cannot be interrupted. This line then names it.
  logger(&system).info("a termination hook begins", {{"hook", hook->name}});
  const termination_hooks* const outer = std::exchange(calling_hooks, this);
  try {
    shared_function<void()> releasing([self = shared_from_this(), hook] { self->release(*hook); });
    hook->is_held = true;
    ++holds_;
    called(termination_hold(end_action(std::move(releasing))));
  } catch (...) {
    logger(&system).error(
        "a termination hook has thrown",
        {{"hook", hook->name}, {"reason", text_of_exception(std::current_exception())}});
  }
  calling_hooks = outer;
}

void termination_hooks::run(system_services& system, duration timeout) {
  std::vector<std::shared_ptr<entry>> hooks;
  {
    const std::lock_guard lock(mutex_);
    has_begun_ = true;
    hooks.assign(hooks_.rbegin(), hooks_.rend());
    waiting_in_ = system.platform.scheduler;
  }
  const duration until = system.now() + timeout;
  deadline_ = until;
  const auto log_late = [&](const entry& hook) {
    logger(&system).warning("a termination hook has not ended within the drain timeout",
                            {{"hook", hook.name}, {"timeout_ms", timeout.count() / 1'000'000}});
  };
  for (const std::shared_ptr<entry>& each : hooks) {
    const bool is_in_time = system.now() <= until;
    call(system, each);
    if (is_in_time && system.now() > until && !each->is_held) {
      log_late(*each);
    }
  }
  for (std::uint32_t seen = holds_; seen != 0 && system.now() < until; seen = holds_) {
    if (!system.platform.scheduler->wait(word_of(holds_), seen, until)) {
      break;
    }
  }
  for (const std::shared_ptr<entry>& each : hooks) {
    if (each->is_held) {
      log_late(*each);
    }
  }
  const std::lock_guard lock(mutex_);
  waiting_in_ = nullptr;
}

}  // namespace casty::detail
