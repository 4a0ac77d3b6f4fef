// A chat in three processes: a topic carries the lines, and a watched key has the subject.
#include <iostream>
#include <semaphore>
#include <string>

#include "casty/ddata.hpp"
#include "three_processes.hpp"

namespace behaviors = casty::behaviors;

// part: subscriber
struct Line {
  std::string author;
  std::string text;
};
using SubjectChanged = casty::key_changed<std::string, std::string>;
struct Screen : casty::protocol<Line, SubjectChanged, casty::messages_missed> {};

void show(const std::string& text);

casty::behavior<Screen> screen() {
  return behaviors::receive<Screen>(
      [](const Line& line) { show(line.author + ": " + line.text); },
      [](const SubjectChanged& subject) { show("subject: " + subject.value.value_or("none")); },
      [](const casty::messages_missed& gap) { show("(a gap in " + gap.name + ")"); });
}
// end of part

std::counting_semaphore<>& shown() {
  static std::counting_semaphore<> lines(0);
  return lines;
}

void show(const std::string& text) {
  std::cout << text << '\n';
  shown().release();
}

void alice(casty::clustered_actor_system& node, pid_t /*second*/) {
  const auto data = node.distributed();
  // part: topic
  const auto own_screen = node.spawn(screen());
  const auto lobby = data.topic<Line>("lobby");
  lobby.subscribe(own_screen).get();
  lobby.publish(Line{"Alice", "Is anybody here?"}).get();
  // end of part
  data.barrier("asked").arrive(3).get();
  for (int line = 0; line < 3; ++line) {
    shown().acquire();
  }

  // part: watch
  const auto subjects = data.map<std::string, std::string>("subjects");
  subjects.watch("lobby", own_screen).get();  // subject: none
  subjects.put("lobby", "lunch").get();       // subject: lunch
  // end of part
  shown().acquire();
  shown().acquire();
}

void bob(casty::clustered_actor_system& node) {
  const auto data = node.distributed();
  data.barrier("asked").arrive(3).get();
  data.topic<Line>("lobby").publish(Line{"Bob", "I am."}).get();
  data.barrier("replied").arrive(2).get();
}

void carol(casty::clustered_actor_system& node) {
  const auto data = node.distributed();
  data.barrier("asked").arrive(3).get();
  data.barrier("replied").arrive(2).get();
  data.topic<Line>("lobby").publish(Line{"Carol", "So am I."}).get();
}

int main() { return run_three_processes(alice, bob, carol); }

// Alice: Is anybody here?
// Bob: I am.
// Carol: So am I.
// subject: none
// subject: lunch
