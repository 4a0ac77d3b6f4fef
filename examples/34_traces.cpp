// A request brings a `traceparent`. Its spans are printed in the JSON format of OTLP, which a
// collector of OpenTelemetry accepts at /v1/traces.
#include <array>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <exception>
#include <string>
#include <string_view>

#include "casty/actor.hpp"
#include "casty/persistence.hpp"
#include "casty/runtime/trace.hpp"

struct Deposit {
  int cents;
};
struct Withdraw {
  int cents;
  casty::reply_to<int> reply_to;  // the new balance
};
struct Account : casty::protocol<Deposit, Withdraw> {};

struct Booked {
  int cents;
};

casty::entity_behavior<Account> bank_account() {
  using context = casty::entity_context<Account, Booked>;
  return casty::behaviors::entity(
      0, casty::on_event<Booked>([](int& balance, Booked e) { balance += e.cents; }),
      casty::on_command<Account>([](context& ctx, Deposit m) { ctx.persist(Booked{m.cents}); },
                                 [](context& ctx, int balance, const Withdraw& m) {
                                   ctx.persist(Booked{-m.cents});
                                   return balance - m.cents;
                                 }));
}

std::string json(std::string_view text) {
  std::string quoted = "\"";
  for (const char each : text) {
    std::array<char, 8> escape = {each};
    if (each == '"' || each == '\\' || static_cast<unsigned char>(each) < ' ') {
      std::snprintf(escape.data(), escape.size(), "\\u%04x", static_cast<unsigned>(each));
    }
    quoted += escape.data();
  }
  return quoted + '"';
}

std::string attribute(std::string_view key, std::string_view text) {
  return R"({"key":)" + json(key) + R"(,"value":{"stringValue":)" + json(text) + "}}";
}

// The hook runs when the span ends, which gives its times on the wall clock. A real exporter would
// queue the span, and send batches from a thread of its own.
void print_otlp(const casty::span& span) {
  const std::int64_t end =
      std::chrono::nanoseconds(std::chrono::system_clock::now().time_since_epoch()).count();
  std::string line = R"({"resourceSpans":[{"resource":{"attributes":[)";
  line += attribute("service.name", span.system) + R"(]},"scopeSpans":[{"spans":[{)";
  line += R"("name":)" + json(span.name) + R"(,"traceId":)" + json(span.trace_id);
  line += R"(,"spanId":)" + json(span.span_id) + R"(,"parentSpanId":)" + json(span.parent_id);
  line += R"(,"startTimeUnixNano":)" + json(std::to_string(end - span.took.count()));
  line += R"(,"endTimeUnixNano":)" + json(std::to_string(end));
  line += R"(,"attributes":[)" + attribute("casty.actor", span.actor) + ',';
  line += span.structure.empty() ? "" : attribute("casty.structure", span.structure) + ',';
  line += attribute("casty.waited_ns", std::to_string(span.waited.count())) + ']';
  line += span.error.empty() ? "" : R"(,"status":{"code":2,"message":)" + json(span.error) + '}';
  std::puts((line + "}]}]}]}").c_str());
}

// part: a trace
void withdraw(std::string_view traceparent) {
  casty::actor_system system("bank");
  casty::set_tracing(system, {.spans_to = print_otlp});
  const casty::journal journal = casty::in_memory_journal();
  const auto account = system.spawn(bank_account().stored_in(journal, "acc-001"), "account");
  account.tell(Deposit{1000});  // not traced

  const casty::trace_scope scope(traceparent);
  (void)system.ask<Withdraw>(account, 300).get();
}
// end of part

int main() {
  try {
    withdraw("00-c0ffee00c0ffee00c0ffee00c0ffee00-00000000000000a1-01");
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "%s\n", failed.what());
    return 1;
  }
}
// {"resourceSpans":*"name":"Withdraw","traceId":"c0ffee00*"parentSpanId":"00000000000000a1"*}
// {"resourceSpans":*"name":"journal persist","traceId":"c0ffee00*"/user/account"*}
