#include "cluster/admin/transfer_admin.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "casty/cluster/system.hpp"
#include "cluster/admin/refusal.hpp"
#include "observe/json_text.hpp"
#include "observe/query.hpp"
#include "runtime/services/system_services.hpp"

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
  } else if (asked.path() == "import" || asked.path() == "paused-import") {
    order.importing.is_paused = asked.path() != "import";
    order.action = transfer_order::verb::import_archive;
    order.importing.skip = numbered_values(asked, "skip");
    order.importing.skip_names = numbered_values(asked, "skip_name");
    order.importing.allows_omissions = asked.has("omissions");
    const std::vector<std::string> former = numbered_values(asked, "from");
    for (std::size_t at = 0; at < former.size(); ++at) {
      order.importing.renamed[former[at]] = asked.text("to" + std::to_string(at));
    }
  } else if (asked.path() == "retire") {
    order.action = transfer_order::verb::retire;
    order.type = asked.text("type");
    order.projection = asked.text("projection");
  } else if (asked.path() == "drop" || asked.path() == "plan-drop") {
    order.action = transfer_order::verb::drop;
    order.type = asked.text("type");
    order.excluded = numbered_values(asked, "without");
    order.only_plans = asked.path() == "plan-drop";
  } else if (asked.path() != "resume") {
    refuse("unknown transfer '" + asked.path() + "' with " + std::to_string(order.paths.size()) +
           " paths");
  }
  return order;
}

}  // namespace

std::string transfer_admin::json_of(admin_jobs<transfer>::job& job) {
  return job.with_state([&id = job.id()](transfer& shown, bool has_worker) {
    auto& [order, command, paths, progress, status, summary] = shown;
    if (!status && !has_worker) {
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
         {"notes", observe::json_strings(summary.notes)},
         {"omissions", std::to_string(summary.omissions)}});
  });
}

bool transfer_admin::has_paused_shards() const {
  return std::ranges::any_of(detail::living(detail::services_of(node_)->measures.entity_types),
                             [](const auto& each) { return each->is_paused.load(); });
}

bool transfer_admin::has_stalled() const {
  return shared_.has_stalled_export(detail::services_of(node_)->now());
}

bool transfer_admin::runs(const std::string& order) const {
  return transfers_.last() != nullptr &&
         transfers_.last()->with_state([&](const transfer& last, bool has_worker) {
           return last.order == order && !last.status && has_worker;
         });
}

void transfer_admin::begin(duration now, const std::string& order) {
  const observe::query asked(order);
  transfer_order parsed = transfer_order_in(asked);
  if (is_busy() && !(parsed.action == transfer_order::verb::resume && has_stalled())) {
    refuse("another export or import is running on this node; see casty cluster status");
  }
  const std::string command = parsed.importing.is_paused ? "import" : asked.path();
  const auto begun = transfers_.begin(transfers_.new_id(now), {order, command, parsed.paths});
  parsed.exporting.on_progress = [begun](const archive_progress& progress) {
    begun->with_state([&](transfer& open, bool /*has_worker*/) { open.progress = progress; });
  };
  parsed.importing.on_progress = parsed.exporting.on_progress;
  start_transfer(node_of(node_), std::move(parsed),
                 [begun](const journal_status& status, archive_summary summary) {
                   begun->with_state([&](transfer& open, bool /*has_worker*/) {
                     open.progress = {};
                     open.status = status;
                     open.summary = std::move(summary);
                   });
                 });
}

std::string transfer_admin::describe(const std::string& id) const {
  auto* const found = transfers_.find(id);
  if (found == nullptr) {
    refuse("the node has restarted, or later commands have replaced the result");
  }
  return json_of(*found);
}

std::string transfer_admin::describe_last() const {
  return transfers_.last() == nullptr ? "null" : json_of(*transfers_.last());
}

}  // namespace casty::cluster
