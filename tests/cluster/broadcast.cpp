#include "casty/cluster/broadcast.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/simulation.hpp"
#include "support/simulated_members.hpp"

namespace broadcast_test {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::duration;
using support::on_formed_clusters;

struct Announcement {
  std::string text;
  casty::reply_to<std::string> reply_to;
};
struct Note {
  std::uint64_t number;
};
struct Listener : casty::protocol<Announcement, Note> {};

// The refs of the nodes, and the notes that their actors have received.
struct State {
  std::map<unsigned, casty::broadcast_ref<Listener>> everywhere;
  std::map<unsigned, std::vector<std::uint64_t>> notes;
};

// Node 3 keeps its requests, and replies to none.
casty::behavior<Listener> listener(unsigned node, std::vector<std::uint64_t>& notes) {
  return behaviors::with_state<Listener>(
      std::vector<casty::reply_to<std::string>>(),
      [node](std::vector<casty::reply_to<std::string>>& replies, const Announcement& m) {
        if (node == 3) {
          replies.push_back(m.reply_to);
        } else {
          m.reply_to.tell(m.text + " " + std::to_string(node));
        }
        return behaviors::same;
      },
      [&notes](const Note& m) {
        notes.push_back(m.number);
        return behaviors::same;
      });
}

void spawn(simulation::node& node, State& state) {
  const unsigned number = node.number();
  state.everywhere.insert_or_assign(
      number, node.system().spawn(behaviors::broadcasted(listener(number, state.notes[number])),
                                  "listener"));
}

casty::broadcast_replies<std::string> ask(simulation::cluster& c, State& state, duration timeout) {
  return c[0].system().ask<Announcement>(state.everywhere.at(0), "hello").within(timeout).get();
}

TEST_CASE("cluster/broadcast: an ask collects the replies of all members") {
  on_formed_clusters<State>(3, spawn, [](simulation::cluster& c, State& state) {
    const auto result = ask(c, state, duration::seconds(5));

    CHECK(result.replies == std::map<std::string, std::string>{{"node0:1", "hello 0"},
                                                               {"node1:1", "hello 1"},
                                                               {"node2:1", "hello 2"}});
    CHECK(result.missing.empty());
  });
}

TEST_CASE("cluster/broadcast: `tell` reaches all members, in order") {
  on_formed_clusters<State>(3, spawn, [](simulation::cluster& c, State& state) {
    for (std::uint64_t number = 0; number < 100; ++number) {
      state.everywhere.at(1).tell(Note{number});
    }
    c.eventually(
        "all notes",
        [&] {
          return state.notes[0].size() + state.notes[1].size() + state.notes[2].size() == 300;
        },
        duration::seconds(1));

    CHECK(state.notes[0] == state.notes[1]);
    CHECK(state.notes[2] == state.notes[1]);
    CHECK(state.notes[1].back() == 99);
  });
}

TEST_CASE("cluster/broadcast: `tell` reaches the members whose actors are not known yet") {
  const auto no_program = [](simulation::node& /*node*/, State& /*state*/) {};
  on_formed_clusters<State>(3, no_program, [](simulation::cluster& c, State& state) {
    for (unsigned node = 0; node < 3; ++node) {
      spawn(c[node], state);
    }

    state.everywhere.at(0).tell(Note{1});
    state.everywhere.at(0).tell(Note{2});
    c.run_for(duration::seconds(4));
    state.everywhere.at(0).tell(Note{3});
    c.run_for(duration::seconds(10));

    for (unsigned node = 0; node < 3; ++node) {
      CHECK(state.notes[node] == std::vector<std::uint64_t>{1, 2, 3});
    }
  });
}

TEST_CASE("cluster/broadcast: at the timeout, an ask names the members that have not replied") {
  on_formed_clusters<State>(4, spawn, [](simulation::cluster& c, State& state) {
    const duration begin = c.now();
    const auto result = ask(c, state, duration::seconds(2));

    CHECK(c.now() - begin < duration::milliseconds(2100));
    CHECK(result.replies.size() == 3);
    CHECK(result.missing ==
          std::map<std::string, std::string>{{"node3:1", "it has not replied in time"}});
  });
}

TEST_CASE("cluster/broadcast: an ask ends when the members that have not replied are removed") {
  on_formed_clusters<State>(4, spawn, [](simulation::cluster& c, State& state) {
    const duration begin = c.now();
    auto pending = c[0].system()
                       .ask<Announcement>(state.everywhere.at(0), "hello")
                       .within(duration::seconds(60));
    c.run_for(duration::seconds(1));
    c[3].kill();
    const auto result = pending.get();

    CHECK(c.now() - begin < duration::seconds(10));
    CHECK(result.replies.size() == 3);
    CHECK(result.missing.at("node3:1").find("unavailable") != std::string::npos);
  });
}

TEST_CASE("cluster/broadcast: an ask waits for members that start their actor later") {
  const auto late = [](simulation::node& node, State& state) {
    if (node.number() != 2) {
      spawn(node, state);
    }
  };
  on_formed_clusters<State>(3, late, [](simulation::cluster& c, State& state) {
    CHECK(ask(c, state, duration::seconds(1)).missing ==
          std::map<std::string, std::string>{{"node2:1", "it has no actor 'listener'"}});

    auto pending = c[0].system().ask<Announcement>(state.everywhere.at(0), "hello");
    c.run_for(duration::seconds(1));
    spawn(c[2], state);
    CHECK(pending.get().replies.size() == 3);
  });
}

}  // namespace broadcast_test
