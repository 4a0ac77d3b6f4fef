#include "cluster/admin/admin_requests.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <span>
#include <sstream>
#include <utility>
#include <vector>

#include "casty/core/error.hpp"
#include "cluster/admin/refusal.hpp"
#include "observe/json_text.hpp"
#include "observe/query.hpp"

namespace casty::cluster {

namespace {

using observe::json_string;

// A request, while the node carries it out.
struct admin_call {
  // The value is in JSON. Without a reply of its own, a request gets the status.
  void reply_with(std::string_view name, const std::string& value) {
    reply = observe::json_object({{"version", std::string(admin_version)}, {name, value}});
  }

  admin& node;
  duration now;
  std::span<const std::string> words;  // the arguments
  std::string reply = {};
};

struct request_row {
  std::string_view name;
  std::size_t words;  // `some_words`: at least one
  void (*run)(admin_call& call);
  bool needs_leader = false;
};
constexpr std::size_t some_words = SIZE_MAX;

void plan_recovery(admin_call& call) {
  const copy_admin::recovery planned = call.node.copies().plan_recovery(call.words);
  call.reply = observe::json_object({{"version", std::string(admin_version)},
                                     {"shard_numbers", json_string(planned.shard_numbers)},
                                     {"consequences", json_string(planned.consequences)}});
}

template <operator_order::verb Action>
void choose_history(admin_call& call) {
  call.node.copies().choose(Action, call.words[0], call.words[1]);
}

void begin_transfer(admin_call& call) {
  transfer_admin& transfers = call.node.transfers();
  const bool was_running = transfers.runs(call.words[0]);
  if (!was_running) {
    transfers.begin(call.now, call.words[0]);
  }
  call.reply = observe::json_object({{"version", std::string(admin_version)},
                                     {"was_running", observe::json_bool(was_running)},
                                     {"transfer", transfers.describe_last()}});
}

void begin_listing(admin_call& call) {
  const observe::query asked(call.words[0]);
  const std::string id = call.node.listings().begin(call.now, asked.text("type"));
  call.reply_with("listing", json_string(id));
}

void begin_erasure(admin_call& call) {
  const observe::query asked(call.words[0]);
  const std::string id = call.node.listings().erase(call.now, asked.text("type"), asked.text("id"));
  call.reply_with("listing", json_string(id));
}

casty::detail::operator_task task_in(const observe::query& asked) {
  using enum casty::detail::operator_action;
  const std::string action = asked.text("action");
  if (action == "show") {
    return {.action = show, .shows_all = asked.text("item") == "all"};
  }
  return {.action = action == "list"    ? list
                    : action == "retry" ? retry
                    : action == "drop"  ? drop
                                        : none,
          .item = asked.text("item")};
}

void begin_work_order(admin_call& call) {
  const observe::query asked(call.words[0]);
  const std::string id = call.node.listings().order(
      call.now, {asked.text("type"), asked.text("id"), task_in(asked), {}});
  call.reply_with("listing", json_string(id));
}

void begin_history(admin_call& call) {
  const observe::query asked(call.words[0]);
  const std::string id = call.node.listings().history(
      call.now, {asked.text("type"), asked.text("id"), asked.number("after", 0), {}});
  call.reply_with("listing", json_string(id));
}

void begin_message_order(admin_call& call) {
  const observe::query asked(call.words[0]);
  const std::string id = call.node.listings().values().send(
      call.now, {asked.text("type"), asked.text("id"), asked.text("message"), asked.text("json"),
                 asked.has("create"), nullptr});
  call.reply_with("job", json_string(id));
}

void begin_dump(admin_call& call) {
  const observe::query asked(call.words[0]);
  const std::string id = call.node.listings().values().dump(
      call.now, {asked.text("type"), asked.has("states"), asked.text("cursor"), {}});
  call.reply_with("job", json_string(id));
}

constexpr request_row request_rows[] = {
    {"status", 0, [](admin_call& /*call*/) {}},
    {"findings", 0,
     [](admin_call& call) { call.reply_with("findings", call.node.describe_findings(call.now)); }},
    {"clients", 0,
     [](admin_call& call) { call.reply_with("clients", call.node.describe_clients()); }},
    {"leave", 0, [](admin_call& call) { call.node.leave(); }},
    {"remove", 1, [](admin_call& call) { call.node.remove(call.words[0]); }},
    {"form", some_words,
     [](admin_call& call) { call.node.form({call.words.begin(), call.words.end()}); }},
    {"take-over", 0, [](admin_call& call) { call.node.take_over(call.now); }},
    {"claim", 1, [](admin_call& call) { call.node.claim(call.words[0]); }},
    {"plan-recover", some_words, plan_recovery, true},
    {"recover", some_words, [](admin_call& call) { call.node.copies().recover(call.words); }, true},
    {"forget", 1, [](admin_call& call) { call.node.copies().forget(call.words[0]); }, true},
    {"keep", 2, choose_history<operator_order::verb::keep>, true},
    {"discard", 2, choose_history<operator_order::verb::discard>, true},
    {"drain", 0, [](admin_call& call) { call.node.copies().drain(true); }, true},
    {"cancel-drain", 0, [](admin_call& call) { call.node.copies().drain(false); }, true},
    {"backup", 2,
     [](admin_call& call) { call.node.copies().backup(call.words[0], call.words[1]); }},
    {"data", 0, [](admin_call& call) { call.reply_with("survey", call.node.data().begin()); }},
    {"data", 1,
     [](admin_call& call) { call.reply_with("data", call.node.data().result_of(call.words[0])); }},
    {"transfer", 1, begin_transfer},
    {"transfer-state", 1,
     [](admin_call& call) {
       call.reply_with("transfer", call.node.transfers().describe(call.words[0]));
     }},
    {"entities", 1, begin_listing},
    {"erase", 1, begin_erasure},
    {"work", 1, begin_work_order},
    {"history", 1, begin_history},
    {"send", 1, begin_message_order},
    {"dump", 1, begin_dump},
    {"result", 1,
     [](admin_call& call) {
       call.reply = call.node.listings().values().take_result(call.words[0]);
     }},
    {"entities-page", 1,
     [](admin_call& call) {
       call.reply_with("page", call.node.listings().take_page(call.words[0]));
     }},
};

std::string carry_out(admin& node, duration now, const std::vector<std::string>& words) {
  refuse_if(words.size() < 3 || words[0] != "casty", "not a request of the program casty");
  refuse_if(words[1] != admin_version, "this node understands version " +
                                           std::string(admin_version) + " of requests, not " +
                                           words[1]);
  admin_call call{node, now, std::span(words).subspan(3)};
  const auto* const row = std::ranges::find_if(request_rows, [&](const request_row& each) {
    return each.name == words[2] &&
           (each.words == some_words ? !call.words.empty() : each.words == call.words.size());
  });
  refuse_if(row == std::end(request_rows), "unknown request '" + words[2] + "' with " +
                                               std::to_string(call.words.size()) + " arguments");
  if (row->needs_leader) {
    node.require_leader();
  }
  row->run(call);
  return call.reply.empty() ? node.status(now) : std::move(call.reply);
}

}  // namespace

std::string reply_to_request(admin& node, duration now, std::string_view request) {
  std::istringstream text{std::string(request)};
  const std::vector<std::string> words(std::istream_iterator<std::string>(text), {});
  std::string reason;
  try {
    return carry_out(node, now, words) + '\n';
  } catch (const request_refusal& refused) {
    reason = refused.reason;
  } catch (const observe::query_failure& failed) {
    reason = failed.reason;
  } catch (const error& failed) {
    reason = failed.what() + std::string_view("casty: ").size();
  }
  return observe::json_object(
             {{"version", std::string(admin_version)}, {"error", json_string(reason)}}) +
         '\n';
}

}  // namespace casty::cluster
