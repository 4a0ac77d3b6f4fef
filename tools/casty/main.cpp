// casty: looks at the cluster of a running node, and changes it.
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <exception>
#include <functional>
#include <iostream>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include <unistd.h>

#include <boost/json/serialize.hpp>
#include <boost/json/value_to.hpp>

#include "arguments.hpp"
#include "net/transport/host_and_port.hpp"
#include "node_client.hpp"
#include "report.hpp"

namespace {

namespace json = boost::json;
using tool::arguments;

constexpr int exit_done = 0;
constexpr int exit_failed = 1;
constexpr int exit_usage = 2;

constexpr std::chrono::milliseconds poll_interval{200};
// A node leaves within 10 s, and an unreachable one is removed within 15 s.
constexpr std::chrono::seconds change_timeout{20};

void print(const std::string& text) {
  std::cout << text << std::flush;
  if (!std::cout) {
    throw std::runtime_error("cannot write to the standard output");
  }
}

// Prints what will happen, and asks for a confirmation.
void confirm(const arguments& asked, const std::string& plan) {
  std::cerr << plan << '\n';
  if (asked.is_confirmed) {
    return;
  }
  if (::isatty(STDIN_FILENO) == 0) {
    throw tool::usage_error("nothing was changed; confirm the change with --yes");
  }
  std::cerr << "Continue? [y/N] ";
  std::string reply;
  std::getline(std::cin, reply);
  if (reply != "y" && reply != "yes") {
    throw std::runtime_error("nothing was changed");
  }
}

/// Repeats a request until the change has happened.
json::object change(const tool::node_client& node, const std::string& request,
                    const std::function<bool(const json::object&)>& has_happened) {
  const auto deadline = std::chrono::steady_clock::now() + change_timeout;
  json::object status = node.send(request);
  while (!has_happened(status)) {
    if (std::chrono::steady_clock::now() > deadline) {
      throw std::runtime_error("this takes longer than " + std::to_string(change_timeout.count()) +
                               " s; watch it with casty cluster members");
    }
    std::this_thread::sleep_for(poll_interval);
    status = node.status();
  }
  return status;
}

bool is_member(const json::object& status) { return status.at("is_member").as_bool(); }

int show(const arguments& asked, const json::object& status) {
  print(asked.is_json ? json::serialize(status) + "\n" : tool::members_text(status));
  return exit_done;
}

int show_leader(const arguments& asked, const json::object& status) {
  const json::value& leader = status.at("leader");
  if (asked.is_json) {
    print(json::serialize(json::object{{"leader", leader}}) + "\n");
  } else if (!leader.is_null()) {
    print(json::value_to<std::string>(leader) + "\n");
  } else {
    std::cerr << "The node knows no leader.\n" << tool::waiting_text(status);
  }
  return leader.is_null() ? exit_failed : exit_done;
}

int show_shards(const arguments& asked, const json::object& status) {
  print(asked.is_json ? json::serialize(json::object{{"shards", status.at("shards")}}) + "\n"
                      : tool::shards_text(status));
  return exit_done;
}

int leave(const arguments& asked, const tool::node_client& node) {
  const auto address = json::value_to<std::string>(node.status().at("node"));
  confirm(asked, address +
                     " leaves its cluster. Its process and its actors continue. It does not join "
                     "again before the process restarts.");
  return show(asked,
              change(node, "leave", [](const json::object& status) { return !is_member(status); }));
}

int remove(const arguments& asked, const tool::node_client& node) {
  const json::object before = node.status();
  if (casty::net::is_same_address(asked.address, json::value_to<std::string>(before.at("node")))) {
    throw std::runtime_error("a node does not remove itself; use casty cluster leave");
  }
  const json::object* const member = tool::find_member(before, asked.address);
  if (member == nullptr) {
    throw std::runtime_error(asked.address +
                             " is not a member; casty cluster members lists the members");
  }
  const auto id = json::value_to<std::uint64_t>(member->at("id"));
  confirm(asked, member->at("is_reachable").as_bool()
                     ? asked.address +
                           " leaves the cluster. Its process and its actors continue. It does not "
                           "join again before the process restarts."
                     : asked.address +
                           " is unreachable. The leader removes it as soon as its member lease has "
                           "ended. If its process still runs, it joins again later.");
  return show(asked, change(node, "remove " + std::to_string(id), [&](const json::object& status) {
                return !tool::has_member(status, id);
              }));
}

int form(const arguments& asked, const tool::node_client& node) {
  std::string excluded;
  for (const std::string& each : asked.excluded) {
    excluded += ' ' + each;
  }
  confirm(asked, "The cluster forms without" + excluded +
                     ". Make sure that none of them belongs to another cluster of the same nodes.");
  return show(asked, change(node, "form" + excluded, is_member));
}

int take_over(const arguments& asked, const tool::node_client& node) {
  const json::object before = node.status();
  confirm(asked, json::value_to<std::string>(before.at("node")) +
                     " continues the cluster alone. Changes that only the lost members know are "
                     "lost. If the lost majority still runs, two clusters exist until they meet.");
  const auto cluster_id = json::value_to<std::string>(before.at("cluster_id"));
  return show(asked, change(node, "take-over", [&](const json::object& status) {
                return is_member(status) &&
                       json::value_to<std::string>(status.at("cluster_id")) != cluster_id;
              }));
}

int claim(const arguments& asked, const tool::node_client& node) {
  confirm(asked, "This cluster takes the journal of '" + asked.type +
                     "' back. If the other cluster still runs, its entities stop working.");
  return show_shards(asked, change(node, "claim " + asked.type, [&](const json::object& status) {
                       return !tool::is_replaced(status, asked.type);
                     }));
}

int execute(const arguments& asked) {
  const bool only_shows = asked.asked == tool::command::members ||
                          asked.asked == tool::command::leader ||
                          asked.asked == tool::command::shards;
  const tool::node_client node(asked.node, only_shows);
  switch (asked.asked) {
    case tool::command::members:
      return show(asked, node.status());
    case tool::command::leader:
      return show_leader(asked, node.status());
    case tool::command::shards:
      return show_shards(asked, node.status());
    case tool::command::leave:
      return leave(asked, node);
    case tool::command::remove:
      return remove(asked, node);
    case tool::command::form:
      return form(asked, node);
    case tool::command::take_over:
      return take_over(asked, node);
    case tool::command::claim:
      return claim(asked, node);
  }
  return exit_usage;
}

}  // namespace

int main(int argument_count, char** arguments) {
  try {
    const auto asked =
        tool::parse(std::vector<std::string>(arguments + 1, arguments + argument_count));
    return asked ? execute(*asked) : exit_done;
  } catch (const tool::usage_error& wrong) {
    std::cerr << "casty: " << wrong.what() << '\n';
    return exit_usage;
  } catch (const std::exception& failed) {
    std::cerr << "casty: " << failed.what() << '\n';
    return exit_failed;
  }
}
