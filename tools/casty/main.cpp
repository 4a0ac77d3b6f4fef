// casty: looks at a running program, and changes its cluster.
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <exception>
#include <filesystem>
#include <functional>
#include <iostream>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <boost/json/serialize.hpp>
#include <boost/json/value_to.hpp>

#include "archive_check.hpp"
#include "arguments.hpp"
#include "copy_report.hpp"
#include "core/hex_text.hpp"
#include "data_report.hpp"
#include "dump.hpp"
#include "inspect.hpp"
#include "net/transport/host_and_port.hpp"
#include "node_client.hpp"
#include "node_files.hpp"
#include "observe/local_server.hpp"
#include "observe/query.hpp"
#include "os/standard_streams.hpp"
#include "output.hpp"
#include "poll_pauses.hpp"
#include "report.hpp"
#include "send.hpp"
#include "transfers.hpp"
#include "work_report.hpp"

namespace {

namespace json = boost::json;
using tool::arguments;
using tool::exit_done;
using tool::exit_failed;
using tool::exit_usage;
using tool::print;

// A node leaves within 20 s, and an unreachable one is removed within 15 s.
constexpr std::chrono::seconds change_timeout{25};

// Prints what will happen, and asks for a confirmation.
void confirm(const arguments& asked, const std::string& plan) {
  std::cerr << plan << '\n';
  if (asked.is_confirmed) {
    return;
  }
  if (!casty::os::is_input_a_terminal()) {
    throw tool::usage_error("nothing was changed; confirm the change with --yes");
  }
  std::cerr << "Continue? [y/N] ";
  std::string reply;
  std::getline(std::cin, reply);
  if (reply != "y" && reply != "yes") {
    throw std::runtime_error("nothing was changed");
  }
}

json::object poll(const std::function<json::object()>& ask, json::object status,
                  const std::function<bool(const json::object&)>& has_happened) {
  const auto deadline = std::chrono::steady_clock::now() + change_timeout;
  const tool::poll_pauses pauses;
  while (!has_happened(status)) {
    if (std::chrono::steady_clock::now() > deadline) {
      throw std::runtime_error("this takes longer than " + std::to_string(change_timeout.count()) +
                               " s; watch it with casty cluster members");
    }
    pauses.sleep();
    status = ask();
  }
  return status;
}

/// Repeats a request until the change has happened.
json::object change(const tool::node_client& node, const std::string& request,
                    const std::function<bool(const json::object&)>& has_happened) {
  return poll([&] { return node.status(); }, node.send(request), has_happened);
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

int show_clients(const arguments& asked, const tool::node_client& node) {
  const json::object reply = node.send("clients");
  const json::array& clients = reply.at("clients").as_array();
  print(asked.is_json ? json::serialize(json::object{{"clients", clients}}) + "\n"
                      : tool::clients_text(clients));
  return exit_done;
}

int show_shards(const arguments& asked, const json::object& status) {
  print(asked.is_json ? json::serialize(json::object{{"shards", status.at("shards")}}) + "\n"
                      : tool::shards_text(status));
  return exit_done;
}

int show_data(const arguments& asked, const tool::node_client& node) {
  const std::string request = "data " + json::serialize(node.send("data").at("survey"));
  const json::object reply =
      poll([&] { return node.send(request); }, node.send(request),
           [](const json::object& current) { return !current.at("data").is_null(); });
  const json::array& objects = reply.at("data").as_array();
  print(asked.is_json ? json::serialize(json::object{{"data", objects}}) + "\n"
                      : tool::data_text(objects));
  return tool::has_silent_shards(objects) ? exit_failed : exit_done;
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
  json::object after =
      change(node, "remove " + std::to_string(id),
             [&](const json::object& status) { return !tool::has_member(status, id); });
  if (!asked.is_json) {
    after.at("missing") = json::array();  // its row would suggest that the removal has failed
  }
  return show(asked, after);
}

// Such a node refuses `form` and `take-over`, so there is no change to confirm.
bool has_log_store(const json::object& status) {
  return status.at("has_log_store").as_bool();
}

int form(const arguments& asked, const tool::node_client& node) {
  std::string excluded;
  for (const std::string& each : asked.excluded) {
    excluded += ' ' + each;
  }
  if (!has_log_store(node.status())) {
    confirm(asked,
            "The cluster forms without" + excluded +
                ". Make sure that none of them belongs to another cluster of the same nodes.");
  }
  return show(asked, change(node, "form" + excluded, is_member));
}

int take_over(const arguments& asked, const tool::node_client& node) {
  const json::object before = node.status();
  if (!has_log_store(before)) {
    confirm(asked,
            json::value_to<std::string>(before.at("node")) +
                " continues the cluster alone. Changes that only the lost members know are lost. "
                "If the lost majority still runs, two clusters exist until they meet.");
  }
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

// One word of a request.
std::string escaped(const std::string& text) {
  return casty::detail::percent_encoded(
      text, [](unsigned char each) { return each > ' ' && each != '%'; });
}

// A node closes the connection if a request is too long.
bool fits(const std::string& request) {
  return request.size() + sizeof("casty 1 ") <= casty::observe::local_server::request_bytes_max;
}

// The node recovers the shards that the operator has confirmed, even if more wait by then.
int recover(const arguments& asked, const tool::node_client& node) {
  std::string named = "recover " + escaped(asked.type);
  for (const std::string& each : asked.shards) {
    named += ' ' + each;
  }
  if (!fits("plan-" + named)) {
    throw tool::usage_error("the list of shards is too long; recover them in several steps");
  }
  const json::object plan = node.send("plan-" + named);
  confirm(asked, json::value_to<std::string>(plan.at("consequences")));
  const std::string confirmed = "recover " + escaped(asked.type) + ' ' +
                                json::value_to<std::string>(plan.at("shard_numbers"));
  const auto last_loss = [&](const json::object& status) {
    const json::object* const copies = tool::find_copies(status, asked.type);
    return copies == nullptr ? json::value() : copies->at("lost_at");
  };
  const json::value before = last_loss(node.status());
  return show_shards(asked, change(node, fits(confirmed) ? confirmed : named,
                                   [&](const json::object& status) {
                                     return is_member(status) && last_loss(status) != before;
                                   }));
}

int keep(const arguments& asked, const tool::node_client& node) {
  const bool is_running = asked.history == "running";
  confirm(
      asked,
      is_running
          ? "The forked shards of '" + asked.type +
                "' continue with their running history. The other one stays set aside."
          : "Only those shards of '" + asked.type + "' that have the history " + asked.history +
                " switch to it. Their running one is set aside, and you can switch back to it.");
  const auto has_switched = [&](const json::object& status) {
    return is_member(status) &&
           (is_running ? !tool::lists(status, asked.type, "histories", "stops_shards", true)
                       : !tool::lists(status, asked.type, "histories", "history",
                                      json::string(asked.history)));
  };
  return show_shards(
      asked,
      change(node, "keep " + escaped(asked.type) + ' ' + escaped(asked.history), has_switched));
}

int discard(const arguments& asked, const tool::node_client& node) {
  confirm(asked, "All members delete the history " + asked.history + " of '" + asked.type +
                     "'. Its events were acknowledged, and are lost for good.");
  const auto is_deleted = [&](const json::object& status) {
    return is_member(status) &&
           !tool::lists(status, asked.type, "histories", "history", json::string(asked.history));
  };
  return show_shards(
      asked,
      change(node, "discard " + escaped(asked.type) + ' ' + escaped(asked.history), is_deleted));
}

int forget(const arguments& asked, const tool::node_client& node) {
  confirm(asked, "Replicated types do not count on " + asked.address +
                     " any more. A type without other data begins empty. With fewer than three "
                     "hosts, a write may be on one machine only.");
  const auto is_forgotten = [&](const json::object& status) {
    return is_member(status) &&
           !tool::lists(status, "", "absent_hosts", "address", json::string(asked.address));
  };
  return show_shards(asked, change(node, "forget " + escaped(asked.address), is_forgotten));
}

int cancel_drain(const arguments& asked, const tool::node_client& node) {
  confirm(asked, json::value_to<std::string>(node.status().at("node")) + " gets copies again.");
  return show_shards(asked, change(node, "cancel-drain", [](const json::object& status) {
                       return tool::own_stores_in(status).draining == 0;
                     }));
}

int drain(const arguments& asked, const tool::node_client& node) {
  json::object status = node.status();
  const tool::own_stores before = tool::own_stores_in(status);
  confirm(asked, "Other nodes take over the copies of " +
                     json::value_to<std::string>(status.at("node")) + "." + before.fewer_copies);
  status = change(node, "drain", [](const json::object& current) {
    const tool::own_stores own = tool::own_stores_in(current);
    return own.draining == own.count;
  });
  const tool::poll_pauses pauses;
  for (std::string shown;; status = node.status()) {
    const tool::own_stores own = tool::own_stores_in(status);
    if (own.count < before.count || own.count == 0 || own.draining != own.count) {
      throw std::runtime_error(
          "the drain was cancelled, or the node has closed a store or lost its cluster; see casty "
          "cluster shards");
    }
    if (own.copies == 0 && own.shards == 0) {
      return show_shards(asked, status);
    }
    const std::string progress = "Copies left: " + std::to_string(own.copies) +
                                 (own.obstacle.empty() ? "" : "; " + own.obstacle) + ".\n";
    if (std::exchange(shown, progress) != progress) {
      std::cerr << progress;
    }
    pauses.sleep();
  }
}

int backup(const arguments& asked, const tool::node_client& node) {
  const std::string path = std::filesystem::absolute(asked.path).string();
  if (std::filesystem::exists(std::filesystem::symlink_status(path))) {
    throw std::runtime_error(path + " exists already; choose the path of a new file");
  }
  tool::node_files files(node);
  const std::string written = files.output_for(path);
  const std::string request = "backup " + escaped(asked.type) + ' ' + escaped(written);
  if (!fits(request)) {
    throw tool::usage_error("the path is too long");
  }
  json::value number;
  const tool::poll_pauses pauses;
  for (json::object status = node.send(request);; status = node.status()) {
    const json::object* const last = tool::find_backup(status, asked.type);
    if (last == nullptr || (!number.is_null() && number != last->at("number"))) {
      throw std::runtime_error("the node has restarted, or has begun another backup; " + path +
                               " may be incomplete");
    }
    number = last->at("number");
    if (const auto failure = json::value_to<std::string>(last->at("failure")); !failure.empty()) {
      throw std::runtime_error("the backup has failed: " + failure);
    }
    if (last->at("has_ended").as_bool()) {
      files.fetch(written, path);
      json::object result = *last;
      result["path"] = path;
      print((asked.is_json ? json::serialize(result) : path) + "\n");
      return exit_done;
    }
    pauses.sleep();
  }
}

// The node stops waiting at its timeout. It has replaced the control characters of the id.
int erase_entity(const arguments& asked) {
  using casty::observe::percent_encoded;
  const tool::node_client node(asked.node, false);
  const std::string query =
      "?type=" + percent_encoded(asked.type) + "&id=" + percent_encoded(asked.id);
  const auto id = json::value_to<std::string>(node.get("/api/entity" + query).at("id"));
  const std::string name = "'" + id + "' of " + asked.type;
  confirm(asked, "The entity " + name + " loses its events, snapshots and reminders for good.");
  const auto listing = json::value_to<std::string>(node.send("erase " + query).at("listing"));
  json::value page;
  const tool::poll_pauses pauses;
  while (page.is_null()) {
    pauses.sleep();
    page = node.send("entities-page " + listing).at("page");
  }
  if (page.at("entities").as_array().empty()) {
    throw std::runtime_error("nothing was erased, because " + name +
                             " has never stored anything; see casty entities " + asked.type);
  }
  const json::object erased{{"type", asked.type}, {"id", id}, {"is_erased", true}};
  print((asked.is_json ? json::serialize(erased) : "Erased " + name + '.') + '\n');
  const json::object status = node.status();
  const json::object* const copies = tool::find_copies(status, asked.type);
  if ((copies != nullptr && !copies->at("absent_hosts").as_array().empty()) ||
      tool::lists(status, asked.type, "stores", "is_present", false) ||
      tool::lists(status, asked.type, "stores", "is_draining", true)) {
    std::cerr << "An absent or drained store may still have its data; see casty cluster shards.\n";
  }
  return exit_done;
}

int execute_for_entity(const arguments& asked) {
  if (!asked.message.empty()) {
    return tool::send_message(asked, &confirm);
  }
  if (!asked.dropped.empty()) {
    confirm(asked, "This removes " + asked.dropped + " from the entity, for good." +
                       (asked.dropped.starts_with("call:")
                            ? "\nThe call may still take effect at its service. The entity gets the"
                              " outcome unanswered if its\nprotocol lists that message. Otherwise"
                              " no outcome will come."
                            : ""));
  }
  if (asked.shows_data || asked.lists_work || !asked.retried.empty() || !asked.dropped.empty()) {
    return tool::order_work(asked);
  }
  return asked.erases ? erase_entity(asked) : tool::show_entity(asked);
}

int execute_in_cluster(const arguments& asked) {
  const bool only_shows =
      asked.asked == tool::command::members || asked.asked == tool::command::leader ||
      asked.asked == tool::command::shards || asked.asked == tool::command::data ||
      asked.asked == tool::command::clients;
  const tool::node_client node(asked.node, only_shows);
  switch (asked.asked) {
    case tool::command::members:
      return show(asked, node.status());
    case tool::command::leader:
      return show_leader(asked, node.status());
    case tool::command::clients:
      return show_clients(asked, node);
    case tool::command::shards:
      return show_shards(asked, node.status());
    case tool::command::data:
      return show_data(asked, node);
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
    case tool::command::recover:
      return asked.history.empty() ? recover(asked, node) : keep(asked, node);
    case tool::command::forget:
      return forget(asked, node);
    case tool::command::discard:
      return discard(asked, node);
    case tool::command::drain:
      return asked.is_cancelled ? cancel_drain(asked, node) : drain(asked, node);
    case tool::command::backup:
      return backup(asked, node);
    default:
      return exit_usage;
  }
}

int execute(const arguments& asked) {
  switch (asked.asked) {
    case tool::command::top:
      return tool::show_top(asked);
    case tool::command::tree:
      return tool::show_tree(asked);
    case tool::command::entity:
      return execute_for_entity(asked);
    case tool::command::entities:
      return tool::show_entity_ids(asked);
    case tool::command::dump:
      return tool::dump_type(asked);
    case tool::command::journal_entities:
    case tool::command::journal_events:
    case tool::command::journal_tail:
      return tool::show_journal(asked);
    case tool::command::journal_check:
      return tool::check_archive(asked) ? exit_done : tool::show_journal(asked);
    case tool::command::journal_accept_loss:
      confirm(asked, "If " + asked.path + " has lost its log, it goes on without those commits.");
      return tool::accept_loss(asked);
    case tool::command::status:
      return tool::show_status(asked);
    case tool::command::drop:
      confirm(asked, tool::plan_drop(asked));
      return tool::run_drop(asked);
    case tool::command::retire:
      confirm(asked, "Entities of '" + asked.type + "' delete events that the projection '" +
                         asked.projection + "' has not handled, also the marks of erasures. It gets events_missed for them.");
      return tool::run_transfer(asked);
    case tool::command::export_archive:
    case tool::command::import_archive:
    case tool::command::resume:
      return tool::run_transfer(asked);
    default:
      return execute_in_cluster(asked);
  }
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
