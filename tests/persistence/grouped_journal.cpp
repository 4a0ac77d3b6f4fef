#include "persistence/grouped_journal.hpp"

#include <chrono>
#include <future>
#include <memory>
#include <type_traits>
#include <utility>

#include <doctest/doctest.h>

namespace {

using casty::detail::grouped_journal;

// The state that a store shares with its test.
struct shared_state {
  std::promise<casty::journal> last_holder;
  std::promise<void> closed;
  int commits = 0;
};

// Has its journal let go of by its own writer, at the first request.
struct letting_go {
  explicit letting_go(shared_state* shared)
      : state(shared), held(shared->last_holder.get_future()) {}
  ~letting_go() { state->closed.set_value(); }

  template <class Request>
  [[nodiscard]] auto run(const Request&) {
    if (held.valid()) {
      (void)held.get();
    }
    using namespace casty::detail;
    if constexpr (std::is_same_v<Request, load_request>) {
      return casty::event_page();
    } else if constexpr (std::is_same_v<Request, find_request>) {
      return casty::snapshot_result();
    } else if constexpr (std::is_same_v<Request, list_request>) {
      return casty::entity_page();
    } else if constexpr (std::is_same_v<Request, read_request>) {
      return casty::event_stream_page();
    } else {
      return casty::journal_status();
    }
  }
  void begin() {}
  void commit() { ++state->commits; }
  bool roll_back() { return true; }

  shared_state* state;
  std::future<casty::journal> held;
};

TEST_CASE(
    "persistence/grouped_journal: the last reference to a journal can be released on the writer's "
    "thread") {
  shared_state state;
  casty::journal journal(std::make_shared<grouped_journal<letting_go>>(1, &state));
  for (int each = 0; each < 3; ++each) {
    journal->delete_to("a", 1, casty::ignored);
  }
  state.last_holder.set_value(std::move(journal));

  // The journal still completes the operations that were requested.
  state.closed.get_future().wait();
  CHECK(state.commits == 3);
}

// Its commits and its end wait for the disk.
struct hanging : letting_go {
  hanging(shared_state* shared, std::shared_future<void> resumed)
      : letting_go(shared), disk(std::move(resumed)) {
    held = {};
  }
  ~hanging() { disk.wait(); }

  [[nodiscard]] static std::chrono::milliseconds step_timeout() noexcept { return {}; }
  void sent() const { disk.wait(); }

  std::shared_future<void> disk;
};

TEST_CASE("persistence/grouped_journal: the destructor returns while a commit or the close hangs") {
  for (const int operations : {0, 3}) {
    shared_state state;
    std::promise<void> resume;
    {
      grouped_journal<hanging> journal(1, &state, resume.get_future().share());
      for (int each = 0; each < operations; ++each) {
        journal.delete_to("a", 1, casty::ignored);
      }
    }

    resume.set_value();

    state.closed.get_future().wait();
    CHECK(state.commits == operations);
  }
}

}  // namespace
