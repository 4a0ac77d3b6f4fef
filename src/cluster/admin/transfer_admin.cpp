#include "cluster/admin/transfer_admin.hpp"

#include <algorithm>
#include <cstddef>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "casty/cluster/system.hpp"
#include "cluster/admin/refusal.hpp"
#include "cluster/services/transfers.hpp"
#include "observe/json_text.hpp"
#include "observe/local_server.hpp"
#include "observe/query.hpp"

namespace casty::cluster {

namespace {

std::vector<std::string> numbered_values(const observe::query& asked, const std::string& name) {
  std::vector<std::string> values;
  while (asked.has(name + std::to_string(values.size()))) {
    values.push_back(asked.text(name + std::to_string(values.size())));
  }
  return values;
}

transfer_order transfer_order_in(const observe::query& asked) {
  transfer_order order{.paths = numbered_values(asked, "path")};
  if (asked.path() == "export" && order.paths.size() == 1) {
    order.action = transfer_order::verb::export_archive;
    order.exporting.is_final = asked.has("final");
    order.exporting.skip = numbered_values(asked, "skip");
  } else if (asked.path() == "import") {
    order.action = transfer_order::verb::import_archive;
    order.importing.skip = numbered_values(asked, "skip");
    order.importing.skip_names = numbered_values(asked, "skip_name");
    const std::vector<std::string> former = numbered_values(asked, "from");
    for (std::size_t at = 0; at < former.size(); ++at) {
      order.importing.renamed[former[at]] = asked.text("to" + std::to_string(at));
    }
  } else if (asked.path() != "resume") {
    refuse("unknown transfer '" + asked.path() + "' with " + std::to_string(order.paths.size()) +
           " paths");
  }
  return order;
}

}  // namespace

struct transfer_admin::transfer {
  std::string id;
  std::string order;
  std::string command;
  std::vector<std::string> paths;
  std::weak_ptr<void> callback;  // a node that terminates destroys it without a call

  std::mutex mutex;  // for the fields below
  archive_progress progress;
  std::optional<journal_status> status;
  archive_summary summary;

  [[nodiscard]] bool has_ended() const { return status || callback.expired(); }

  [[nodiscard]] std::string json() {
    const std::lock_guard lock(mutex);
    if (!status && callback.expired()) {
      status = {errc::system_terminated, "the node terminates"};
    }
    const bool has_failed = status && status->failed();
    return observe::json_object(
        {{"id", observe::json_string(id)},
         {"command", observe::json_string(command)},
         {"paths", observe::json_strings(paths)},
         {"activity", observe::json_string(progress.activity)},
         {"done", std::to_string(progress.done)},
         {"total", std::to_string(progress.total)},
         {"has_ended", observe::json_bool(status.has_value())},
         {"failure", has_failed ? observe::json_string(status->detail) : "null"},
         {"entities", std::to_string(summary.entities)},
         {"events", std::to_string(summary.events)},
         {"snapshots", std::to_string(summary.snapshots)},
         {"pause_seconds", observe::json_number(static_cast<double>(summary.pause.count()) / 1e9)},
         {"notes", observe::json_strings(summary.notes)}});
  }
};

bool transfer_admin::runs(const std::string& order) const {
  if (transfers_.empty()) {
    return false;
  }
  const std::lock_guard lock(transfers_.back()->mutex);
  return transfers_.back()->order == order && !transfers_.back()->has_ended();
}

void transfer_admin::begin(duration now, const std::string& order) {
  const observe::query asked(order);
  transfer_order parsed = transfer_order_in(asked);
  if (is_busy()) {
    refuse("another export or import is running on this node; see casty cluster status");
  }
  last_id_ = std::max(last_id_ + 1, now.count());
  const auto begun = std::make_shared<transfer>();
  const auto lifetime = std::make_shared<bool>();
  begun->id = std::to_string(last_id_);
  begun->order = order;
  begun->command = asked.path();
  begun->paths = parsed.paths;
  begun->callback = lifetime;
  if (transfers_.size() == observe::local_server::clients_max) {
    transfers_.pop_front();
  }
  transfers_.push_back(begun);

  parsed.exporting.on_progress = [begun](const archive_progress& progress) {
    const std::lock_guard lock(begun->mutex);
    begun->progress = progress;
  };
  parsed.importing.on_progress = parsed.exporting.on_progress;
  start_transfer(node_of(node_), std::move(parsed),
                 [begun, lifetime](const journal_status& status, archive_summary summary) {
                   const std::lock_guard lock(begun->mutex);
                   begun->progress = {};
                   begun->status = status;
                   begun->summary = std::move(summary);
                 });
}

std::string transfer_admin::describe(const std::string& id) const {
  const auto found = std::ranges::find(transfers_, id, &transfer::id);
  if (found == transfers_.end()) {
    refuse("the node has restarted, or later commands have replaced the result");
  }
  return (*found)->json();
}

std::string transfer_admin::describe_last() const {
  return transfers_.empty() ? "null" : transfers_.back()->json();
}

}  // namespace casty::cluster
