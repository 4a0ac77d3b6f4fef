// Three processes find each other's actors, wait for each other, and receive the same announcement.
#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <exception>
#include <future>
#include <memory>
#include <string>
#include <vector>

#include <sys/wait.h>
#include <unistd.h>

#include "casty/cluster.hpp"
#include "casty/runtime/receptionist.hpp"

namespace behaviors = casty::behaviors;

struct Translate {
  casty::reply_to<std::string> reply_to;
};
const casty::service_key<Translate> translators("translators");

casty::behavior<Translate> translator(std::string word) {
  return behaviors::receive<Translate>([word](const Translate&) { return word; });
}

// Completes the promise when the listing contains actors of all nodes.
casty::behavior<casty::listing<Translate>> observer(
    const std::shared_ptr<std::promise<casty::listing<Translate>>>& complete) {
  return behaviors::receive<casty::listing<Translate>>(
      [complete](const casty::listing<Translate>& listing) {
        if (listing.size() < 3) {
          return behaviors::same;
        }
        complete->set_value(listing);
        return behaviors::stopped;
      });
}

struct Announcement {
  std::string text;
  casty::reply_to<std::string> reply_to;
};

casty::behavior<Announcement> listener(std::size_t node) {
  return behaviors::receive<Announcement>([node](const Announcement& m) {
    return "node " + std::to_string(node) + " has heard: " + m.text;
  });
}

// part: services
void find_translators(casty::clustered_actor_system& node, const std::string& word) {
  const casty::receptionist desk(node);
  desk.register_service(translators, node.spawn(translator(word)));

  const auto complete = std::make_shared<std::promise<casty::listing<Translate>>>();
  desk.subscribe(translators, node.spawn(observer(complete)));
  std::vector<std::string> words;
  for (const casty::actor_ref<Translate>& each : complete->get_future().get()) {
    words.push_back(node.ask<Translate>(each).get());
  }
  std::sort(words.begin(), words.end());
  std::printf("%s, %s, %s\n", words[0].c_str(), words[1].c_str(), words[2].c_str());
}
// end of part

// part: broadcast
void announce(casty::clustered_actor_system& node,
              const casty::broadcast_ref<Announcement>& everywhere) {
  const auto result = node.ask<Announcement>(everywhere, "the shop is open").get();
  for (const auto& [member, reply] : result.replies) {
    std::printf("%s\n", reply.c_str());
  }
  for (const auto& [member, reason] : result.missing) {
    std::printf("%s is missing: %s\n", member.c_str(), reason.c_str());
  }
}
// end of part

// Each run of this program has its own address on the loopback.
std::string host_of_run() {
  const auto run = static_cast<unsigned>(getpid());
  return "127.2." + std::to_string(run / 250 % 250) + "." + std::to_string(run % 250 + 1);
}

void run(const std::string& host, std::size_t number) {
  casty::clustered_actor_system node(
      {.name = "shop",
       .host = host,
       .port = static_cast<std::uint16_t>(25520 + number),
       .seed_nodes = {host + ":25520", host + ":25521", host + ":25522"},
       .required_quorum = 3,
       .log = casty::log_level::error});
  const auto everywhere = node.spawn(behaviors::broadcasted(listener(number)), "listener");
  constexpr std::array<const char*, 3> words{"cat", "chat", "Katze"};
  if (number == 0) {
    find_translators(node, words.at(number));
    announce(node, everywhere);
  } else {
    casty::receptionist(node).register_service(translators,
                                               node.spawn(translator(words.at(number))));
  }
  node.barrier("work complete", 3).get();  // no node terminates before the others have finished
}

int main() {
  const std::string host = host_of_run();
  std::array<pid_t, 3> processes{};
  for (std::size_t each = 1; each < 3; ++each) {
    processes.at(each) = fork();
    if (processes.at(each) == 0) {
      run(host, each);
      return 0;
    }
  }
  int result = 0;
  try {
    run(host, 0);
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "%s\n", failed.what());
    result = 1;
  }
  for (std::size_t each = 1; each < 3; ++each) {
    int status = 0;
    waitpid(processes.at(each), &status, 0);
    result = status == 0 ? result : 1;
  }
  return result;
}
// Katze, cat, chat
// node 0 has heard: the shop is open
// node 1 has heard: the shop is open
// node 2 has heard: the shop is open
