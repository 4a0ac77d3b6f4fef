#include "cluster/admin/value_admin.hpp"

#include <utility>

#include "casty/cluster/system.hpp"
#include "cluster/admin/admin.hpp"
#include "cluster/admin/refusal.hpp"
#include "observe/json_text.hpp"

namespace casty::cluster {

namespace {

void end_value_job(admin_jobs<std::string>::job& ended, const std::string& fields,
                   const std::string& output) {
  std::string text = observe::json_object({{"version", std::string(admin_version)},
                                           {"result", fields},
                                           {"bytes", std::to_string(output.size())}}) +
                     '\n' + output;
  ended.with_state([&text](std::string& kept, bool /*has_worker*/) { kept = std::move(text); });
}

}  // namespace

std::string value_admin::send(duration now, message_order asked) {
  std::string id = results_.new_id(now);
  asked.done = [job = results_.begin(id, {})](const casty::detail::send_report& report) {
    end_value_job(*job,
                  observe::json_object({{"outcome", observe::json_string(report.outcome)},
                                        {"reason", observe::json_string(report.reason)},
                                        {"sequence", std::to_string(report.sequence)}}),
                  report.json);
  };
  start_message_order(node_of(*node_), std::move(asked));
  return id;
}

std::string value_admin::dump(duration now, dump_request asked) {
  std::string id = results_.new_id(now);
  asked.done = [job = results_.begin(id, {})](const dump_page& page) {
    const journal_status& status = page.status;
    end_value_job(*job,
                  observe::json_object(
                      {{"failure", status.failed() ? observe::json_string(status.detail) : "null"},
                       {"is_final", observe::json_bool(status.failure == errc::bad_argument)},
                       {"problems", observe::json_strings(page.problems)},
                       {"notes", observe::json_strings(page.notes)},
                       {"progress", observe::json_string(page.progress)},
                       {"has_names", observe::json_bool(page.has_names)},
                       {"cursor", observe::json_string(page.next_cursor)}}),
                  page.lines);
  };
  start_dump(node_of(*node_), std::move(asked));
  return id;
}

std::string value_admin::take_result(const std::string& id) {
  auto* const job = results_.find(id);
  if (job == nullptr) {
    refuse("the node has restarted, or later commands have replaced this one");
  }
  std::string text = job->with_state([](std::string& kept, bool has_worker) {
    refuse_if(kept.empty() && !has_worker, "the node terminates");
    return std::exchange(kept, {});
  });
  if (text.empty()) {
    return observe::json_object({{"version", std::string(admin_version)}});
  }
  results_.forget(id);
  return text;
}

}  // namespace casty::cluster
