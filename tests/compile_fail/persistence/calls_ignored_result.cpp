// expect: casty::perform: the returned task, future or result is ignored
// expect-note: result_of_performer_is_ignored<Notify>
// lines: g++ 22 clang 38
#include "casty/persistence/calls.hpp"

struct Notify {
  using reply = casty::done;
  int customer;
};

#ifdef CASTY_CONTROL
void notify(const Notify& call, const std::string& key);
#else
casty::future<casty::done> notify(const Notify& call, const std::string& key);
#endif

const auto made = casty::perform<Notify>(notify);
