#include "inspect.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <future>
#include <optional>
#include <sstream>
#include <string>
#include <thread>

#include <boost/json/serialize.hpp>
#include <boost/json/value_to.hpp>

#include "actor_report.hpp"
#include "json.hpp"
#include "node_client.hpp"
#include "observe/query.hpp"
#include "os/standard_streams.hpp"
#include "output.hpp"
#include "table.hpp"

namespace tool {

namespace {

namespace json = boost::json;
using casty::observe::percent_encoded;

constexpr std::chrono::seconds refresh_interval{1};
constexpr std::chrono::seconds late_reply{2};
constexpr std::chrono::milliseconds page_poll_interval{5};

// Overwrites the last screen, which does not flicker. Lines beyond the terminal are left out.
std::string screen_of(const std::string& text) {
  const auto size = casty::os::size_of_terminal().value_or(casty::os::terminal_size{50, 120});
  // Erasing the rest of a full line would erase its last character.
  std::istringstream lines(wrapped(text, size.columns - 1U));
  std::string screen = "\x1B[H";
  std::size_t rows = 0;
  for (std::string line; std::getline(lines, line);) {
    if (++rows >= size.rows) {
      break;
    }
    if (line.starts_with("PROBLEM") || line.starts_with("NOTE")) {
      line.insert(std::min(line.find(' '), line.size()), "\x1B[0m");
      line.insert(0, line.starts_with("NOTE") ? "\x1B[33m" : "\x1B[1;31m");
    }
    screen += line + "\x1B[K\n";
  }
  return screen + "\x1B[J";
}

// The rates cover the time since the last look of anybody. After a pause, they are not the present
// ones, so this looks twice. The page has the same rule.
json::object present_overview(const node_client& program) {
  json::object overview = program.get("/api/overview");
  if (overview.at("activity").at("interval_seconds").to_number<double>() > 2) {
    std::this_thread::sleep_for(std::chrono::milliseconds(600));  // the node reuses it for 0.5 s
    overview = program.get("/api/overview");
  }
  return overview;
}

// Each look searches for the program, because a restart may change its socket.
[[noreturn]] void repeat_top(const std::string& wanted, json::object overview) {
  using std::chrono::steady_clock;
  print(screen_of(top_text(overview)));
  auto replied_at = steady_clock::now();
  std::string reason;
  const auto show_silence = [&] {
    const auto seconds = (steady_clock::now() - replied_at) / std::chrono::seconds(1);
    print(screen_of("PROBLEM  " + text_at(overview.at("program"), "name") +
                    " has not replied for " + std::to_string(seconds) +
                    " s. casty top keeps trying.\n\n" + reason));
  };
  for (;;) {
    std::this_thread::sleep_for(refresh_interval);
    const std::string name = reason.empty() ? text_at(overview.at("program"), "name") : wanted;
    auto reply = std::async(std::launch::async,
                            [&name] { return present_overview(node_client::of_program(name)); });
    while (reply.wait_for(late_reply) != std::future_status::ready) {
      show_silence();
    }
    try {
      overview = reply.get();
    } catch (const std::runtime_error& failed) {
      reason = failed.what();
      show_silence();
      continue;
    }
    replied_at = steady_clock::now();
    reason.clear();
    print(screen_of(top_text(overview)));
  }
}

}  // namespace

int show_top(const arguments& asked) {
  const json::object overview = present_overview(node_client::of_program(asked.node));
  if (asked.is_json || asked.is_once || !casty::os::is_output_a_terminal()) {
    print(asked.is_json ? json::serialize(overview) + '\n' : top_text(overview));
    return exit_done;
  }
  // A node keeps its address, but SYSTEM:PID ends with the process.
  const json::value& shown = overview.at("program");
  repeat_top(shown.at("has_cluster").as_bool() ? text_at(shown, "name") : asked.node, overview);
}

int show_tree(const arguments& asked) {
  const json::object tree = node_client::of_program(asked.node)
                                .get("/api/tree?path=" + percent_encoded(asked.path) +
                                     "&depth=" + std::to_string(asked.depth));
  print(asked.is_json ? json::serialize(tree) + '\n' : tree_text(tree));
  return exit_done;
}

int show_entity(const arguments& asked) {
  const std::string target =
      "/api/entity?type=" + percent_encoded(asked.type) + "&id=" + percent_encoded(asked.id);
  json::object entity = node_client(asked.node, true).get(target);
  if (!entity.at("is_local").as_bool() && entity.at("owner").is_string()) {
    const auto ask_owner = [&]() -> std::optional<json::object> {
      try {
        return node_client(json::value_to<std::string>(entity.at("owner")), true).get(target);
      } catch (const std::runtime_error&) {
        return std::nullopt;  // it runs on another machine
      }
    };
    entity = ask_owner().value_or(entity);
  }
  print(asked.is_json ? json::serialize(entity) + '\n' : entity_text(entity));
  return exit_done;
}

// The node has replaced the control characters of the ids.
int show_entity_ids(const arguments& asked) {
  const node_client node(asked.node, true);
  const std::string listing =
      text_at(node.send("entities ?type=" + percent_encoded(asked.type)), "listing");
  for (;;) {
    const json::value page = node.send("entities-page " + listing).at("page");
    if (page.is_null()) {
      std::this_thread::sleep_for(page_poll_interval);
      continue;
    }
    std::string lines;
    for (const json::value& each : page.at("entities").as_array()) {
      lines += (asked.is_json ? json::serialize(each) : text_at(each, "id")) + '\n';
    }
    print(lines);
    if (page.at("is_last").as_bool()) {
      return exit_done;
    }
  }
}

}  // namespace tool
