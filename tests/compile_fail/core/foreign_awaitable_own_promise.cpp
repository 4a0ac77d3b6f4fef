// expect: casty::task: only the coroutines of its own library can await this type
// expect-note: awaitable_needs_its_own_coroutine<Query>
#include <coroutine>

#include "casty/actor.hpp"

struct Promise {};
struct Query : std::suspend_always {
#ifndef CASTY_CONTROL
  void await_suspend(std::coroutine_handle<Promise> handle);
#endif
};

casty::task<void> wait_for(Query query) { co_await query; }
