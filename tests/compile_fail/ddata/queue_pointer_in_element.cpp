// expect: casty::wire: a field cannot be serialized
// expect-note: cannot_be_serialized<Job, casty::field<2>, *char
// lines: g++ 19 clang 25
#include <string>

#include "casty/ddata.hpp"

struct Job {
  int number;
#ifdef CASTY_CONTROL
  std::string text;
#else
  const char* text;
#endif
};

bool use(const casty::distributed_data& data) {
  const auto jobs = data.queue<Job>("jobs");
  (void)jobs.enqueue({1, "a"});
  return jobs.peek().get().has_value() && jobs.reserve().get().has_value();
}
