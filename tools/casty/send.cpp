#include "send.hpp"

#include <iostream>
#include <stdexcept>
#include <string>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "json.hpp"
#include "node_client.hpp"
#include "observe/json_text.hpp"
#include "observe/query.hpp"
#include "output.hpp"
#include "runtime/services/printable_text.hpp"

namespace tool {

namespace {

// Once the request may have reached the node, a failure leaves the outcome open.
job_result run_sending(const node_client& node, const arguments& asked) {
  using casty::observe::percent_encoded;
  try {
    return node.run_job(
        "send ?type=" + percent_encoded(asked.type) + "&id=" + percent_encoded(asked.id) +
        "&message=" + percent_encoded(asked.message) +
        "&json=" + percent_encoded(asked.message_json) + (asked.may_create ? "&create" : ""));
  } catch (const usage_error&) {
    throw;
  } catch (const std::runtime_error& failed) {
    return {boost::json::object{{"outcome", "unknown"}, {"reason", failed.what()}, {"sequence", 0}},
            ""};
  }
}

void print_reply(const arguments& asked, const job_result& ended) {
  const auto field = [&ended](const char* name) {
    return boost::json::serialize(ended.fields.at(name));
  };
  if (asked.is_json) {
    print(casty::observe::json_object({{"outcome", field("outcome")},
                                       {"reason", field("reason")},
                                       {"sequence", field("sequence")},
                                       {"reply", ended.output.empty() ? "null" : ended.output}}) +
          '\n');
  } else if (!ended.output.empty()) {
    print(ended.output + '\n');
  }
}

std::string outcome_text(const boost::json::value& fields) {
  const std::string outcome = text_at(fields, "outcome");
  const std::string reason = text_at(fields, "reason");
  const std::string remark = reason.empty() ? "" : "; " + reason;
  if (outcome == "done") {
    const std::string sequence = boost::json::serialize(fields.at("sequence"));
    return (sequence == "0" ? "Done. The handler has stored nothing"
                            : "Done. The entity is now at sequence " + sequence) +
           remark + '.';
  }
  if (outcome == "rejected") {
    return "casty: nothing was changed: the entity has rejected the message" + remark;
  }
  if (outcome == "failed") {
    return "casty: nothing was changed: the handler has failed: " + reason;
  }
  if (outcome == "refused") {
    return "casty: nothing was changed: " + reason;
  }
  return "casty: the message may have been applied: " + reason +
         ". Check the entity with --show before you send it again.";
}

bool is_valid_json(const std::string& text) {
  boost::system::error_code failed;
  (void)boost::json::parse(text, failed);
  return !failed;
}

}  // namespace

int send_message(const arguments& asked,
                 void (*confirm)(const arguments& asked, const std::string& plan)) {
  const node_client node(asked.node, true);
  std::string plan;
  casty::detail::append_printable(
      plan, "This sends " + asked.message + " to '" + asked.id + "' of " + asked.type +
                " in the cluster " + text_at(node.status(), "cluster") + ": " + asked.message_json);
  confirm(asked, plan);
  const job_result ended = run_sending(node, asked);
  // The outcome comes first, because printing ends the program if its pipe is closed.
  std::cerr << outcome_text(ended.fields) << '\n';
  if (text_at(ended.fields, "outcome") == "refused" && !is_valid_json(asked.message_json)) {
    std::cerr << "If the shell has changed the JSON, put it in single quotes.\n";
  }
  print_reply(asked, ended);
  return text_at(ended.fields, "outcome") == "done" ? exit_done : exit_failed;
}

}  // namespace tool
