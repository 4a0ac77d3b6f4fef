#include "transfers.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <csignal>
#include <cstddef>
#include <filesystem>
#include <iostream>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include <boost/json/serialize.hpp>

#include "json.hpp"
#include "node_client.hpp"
#include "node_files.hpp"
#include "observe/query.hpp"
#include "output.hpp"
#include "report.hpp"

namespace tool {

namespace {

namespace json = boost::json;

constexpr std::chrono::milliseconds transfer_poll_interval{50};
constexpr unsigned polls_per_progress_line = 20;

std::string numbered_parameters(const std::string& name, const std::vector<std::string>& values) {
  std::string text;
  for (std::size_t at = 0; at < values.size(); ++at) {
    text += name + std::to_string(at) + '=' + casty::observe::percent_encoded(values[at]) + '&';
  }
  return text;
}

// The node has another working directory.
std::string absolute_path(const std::string& path) {
  return path == "-" ? path : std::filesystem::absolute(path).string();
}

// See `transfer_admin::begin`.
std::string order_of(const arguments& asked, const std::vector<std::string>& paths) {
  using casty::observe::percent_encoded;
  if (asked.asked == command::resume) {
    return "resume";
  }
  if (asked.asked == command::retire) {
    return "retire?type=" + percent_encoded(asked.type) +
           "&projection=" + percent_encoded(asked.projection);
  }
  const bool is_export = asked.asked == command::export_archive;
  std::vector<std::string> from;
  std::vector<std::string> to;
  for (const std::string& each : asked.renamed) {
    const std::size_t sign = each.find('=');
    if (sign == 0 || sign >= each.size() - 1 ||
        std::ranges::count(from, each.substr(0, sign)) != 0) {
      throw usage_error("--rename " + each + " is not valid; write OLD=NEW, once for each OLD");
    }
    from.push_back(each.substr(0, sign));
    to.push_back(each.substr(sign + 1));
  }
  const char* const importing = asked.is_paused ? "paused-import?" : "import?";
  return (is_export ? "export?" : importing) + numbered_parameters("path", paths) +
         numbered_parameters("skip", asked.skipped) +
         numbered_parameters("skip_name", asked.skipped_names) + numbered_parameters("from", from) +
         numbered_parameters("to", to) + (asked.is_final ? "final" : "") +
         (asked.allows_omissions && !is_export ? "omissions" : "");
}

// "export /backups/bank.archive"
std::string transfer_title(const json::value& transfer) {
  std::string text = text_at(transfer, "command");
  for (const json::value& each : transfer.at("paths").as_array()) {
    text += ' ' + json::value_to<std::string>(each);
  }
  return text;
}

// A line, or empty.
std::string progress_text(const json::value& transfer) {
  std::string text = text_at(transfer, "activity");
  if (transfer.at("done") != 0) {
    text += ": " + json::serialize(transfer.at("done"));
    text += transfer.at("total") == 0 ? "" : " of " + json::serialize(transfer.at("total"));
  }
  return text.empty() ? text : text + '\n';
}

std::string note_lines(const json::value& transfer, const std::string& label) {
  std::string text;
  for (const json::value& each : transfer.at("notes").as_array()) {
    text += label + json::value_to<std::string>(each) + '\n';
  }
  return text;
}

std::string summary_text(const json::value& transfer) {
  const std::string name = text_at(transfer, "command");
  if (name == "resume") {
    return "Resumed: paused reminders, deliveries, calls and projections run, and shards that a\n"
           "final export had closed are open.\n";
  }
  if (name == "plan-drop") {
    return "Nothing was changed.\n";
  }
  if (name == "drop") {
    return "The type is dropped.\n" + note_lines(transfer, "NOTE ");
  }
  if (name == "retire") {
    return "Where the projection is behind, it holds no deletion back until it has caught up.\n";
  }
  std::string text = name + "ed entities: " + json::serialize(transfer.at("entities")) +
                     ", events: " + json::serialize(transfer.at("events")) +
                     ", snapshots: " + json::serialize(transfer.at("snapshots")) + '\n';
  if (name == "export") {
    const double pause_ms = std::ceil(transfer.at("pause_seconds").to_number<double>() * 1000);
    text += "longest pause of writes: " + std::to_string(std::lround(pause_ms)) + " ms\n";
  } else {
    text +=
        "These counts include casty's own lists, such as those of entities with reminders. An\n"
        "import builds them anew, so the counts may differ from those of the export.\n";
  }
  return text + note_lines(transfer, "NOTE ");
}

std::string advice_after_loss(const arguments& asked) {
  if (asked.asked != command::export_archive) {
    return "Repeat the command when the node runs.";
  }
  return std::string("If the archive exists, it is complete. Otherwise repeat the command.") +
         (asked.is_final ? " The shards may be closed; casty cluster resume opens them." : "");
}

json::value follow_transfer(const arguments& asked, const node_client& node, json::value transfer) {
  const std::string request = "transfer-state " + text_at(transfer, "id");
  std::string activity;
  std::string shown;
  for (unsigned polls = 0; !transfer.at("has_ended").as_bool(); ++polls) {
    if (progress_text(transfer) != shown &&
        (polls >= polls_per_progress_line || text_at(transfer, "activity") != activity)) {
      polls = 0;
      activity = text_at(transfer, "activity");
      shown = progress_text(transfer);
      std::cerr << shown;
    }
    std::this_thread::sleep_for(transfer_poll_interval);
    try {
      transfer = node.send(request).at("transfer");
    } catch (const std::runtime_error& failed) {
      throw std::runtime_error("the contact with the node was lost during the " +
                               text_at(transfer, "command") + " (" + failed.what() + "). " +
                               advice_after_loss(asked));
    }
  }
  return transfer;
}

std::string transfer_status_text(const json::object& status) {
  const json::value& last = status.at("transfer");
  if (!last.is_null() && !last.at("has_ended").as_bool()) {
    return "\nRunning on this node: " + transfer_title(last) + '\n' + progress_text(last);
  }
  if (status.at("is_transferring").as_bool()) {
    return "\nThe program of this node runs an export or an import.\n";
  }
  std::string text = "\nNo export or import runs on this node.\n";
  if (!last.is_null()) {
    text += "Its last command: " + transfer_title(last) + '\n' +
            (last.at("failure").is_null() ? summary_text(last)
                                          : "failed: " + text_at(last, "failure") + '\n');
  }
  return text;
}

json::value order_drop(const arguments& asked, const std::string& verb) {
  const node_client node(asked.node, true);
  const json::object begun =
      node.send("transfer " + verb + '?' + numbered_parameters("without", asked.excluded) +
                "type=" + casty::observe::percent_encoded(asked.type));
  json::value ended = follow_transfer(asked, node, begun.at("transfer"));
  if (!ended.at("failure").is_null()) {
    throw std::runtime_error(text_at(ended, "failure"));
  }
  return ended;
}

}  // namespace

std::string plan_drop(const arguments& asked) {
  return note_lines(order_drop(asked, "plan-drop"), "") + "A drop cannot be undone.";
}

int run_drop(const arguments& asked) {
  const json::value ended = order_drop(asked, "drop");
  print(asked.is_json ? json::serialize(ended) + '\n' : summary_text(ended));
  return exit_done;
}

int run_transfer(const arguments& asked) {
  (void)order_of(asked, {});  // finds wrong options before it looks for a node
  const node_client node(asked.node, true);
  node_files files(node);
  std::vector<std::string> paths;
  if (asked.asked == command::export_archive) {
    (void)std::signal(SIGPIPE, SIG_IGN);  // so that a reader that ends leaves no copy behind
    paths.push_back(files.output_for(absolute_path(asked.path)));
  }
  for (const std::string& each : asked.paths) {
    paths.push_back(files.input_for(absolute_path(each)));
  }
  const json::object begun = node.send("transfer " + order_of(asked, paths));
  if (begun.at("was_running").as_bool()) {
    std::cerr << "The node runs this command already. Waiting for its result.\n";
  }
  json::value ended = follow_transfer(asked, node, begun.at("transfer"));
  if (!ended.at("failure").is_null()) {
    const std::string failure = text_at(ended, "failure");
    const bool has_ended_node = failure == "the node terminates";
    throw std::runtime_error(text_at(ended, "command") + " has failed: " + failure +
                             (has_ended_node ? ". " + advice_after_loss(asked) : ""));
  }
  if (asked.is_final) {
    std::cerr << "The shards stay closed. To cancel the move, run casty cluster resume.\n";
  }
  if (asked.asked == command::export_archive) {
    files.fetch(paths.front(), absolute_path(asked.path));
    ended.at("paths") = json::array{absolute_path(asked.path)};
  }
  const std::string result = asked.is_json ? json::serialize(ended) + '\n' : summary_text(ended);
  if (asked.path == "-") {
    std::cerr << result;
  } else {
    print(result);
  }
  if (ended.at("omissions") != 0 && !asked.allows_omissions) {
    throw std::runtime_error(
        "the archive is written, but it may lack data; see its notes, or accept that with "
        "--allow-omissions");
  }
  return exit_done;
}

int show_status(const arguments& asked) {
  const json::object status = node_client(asked.node, true).status();
  print(asked.is_json
            ? json::serialize(status) + '\n'
            : members_text(status) + client_count_text(status) + transfer_status_text(status));
  return exit_done;
}

}  // namespace tool
