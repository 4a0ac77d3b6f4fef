// A node whose requests name their callers. It prints the port, and runs until a signal.
//
// usage: caller_node CONFIG TOKEN_FILE
#include "casty/http/caller.hpp"

#include <exception>
#include <iostream>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/config/load.hpp"
#include "casty/http.hpp"
#include "casty/persistence.hpp"

namespace caller_node {

// A value type that refuses one user.
class Member {
 public:
  explicit Member(casty::caller user) : user_(std::move(user)) {
    if (user_.name == "guest") {
      throw std::invalid_argument("a guest is not a member");
    }
  }
  [[nodiscard]] const casty::caller& user() const noexcept { return user_; }

 private:
  casty::caller user_;
};

template <class Field>
struct Carry {
  Field field;
  casty::reply_to<casty::done> reply_to;
};

}  // namespace caller_node

template <class Field>
struct casty::schema<caller_node::Carry<Field>> {
  static constexpr std::string_view name = "Carry";
};

template <>
struct casty::stored_as<caller_node::Member> {
  static casty::caller to_stored(const caller_node::Member& member) { return member.user(); }
  static caller_node::Member from_stored(const casty::caller& user) {
    return caller_node::Member(user);
  }
};

namespace caller_node {

namespace {

using Notes = std::map<std::string, std::string>;  // by the user

// clang-format off
struct Write { std::string text; casty::caller caller; casty::reply_to<std::string> reply_to; };
struct Read { using access = casty::read_only; casty::caller caller;
              casty::reply_to<std::string> reply_to; };
struct Sign { casty::reply_to<std::tuple<int, casty::caller, int>> reply_to; int before = 1;
              casty::caller caller = {"nobody"}; int after = 2; };
struct Join { Member member; casty::reply_to<std::string> reply_to; };
struct Stamp { std::string text; casty::reply_to<std::string> reply_to; };
struct Count { using access = casty::read_only; casty::reply_to<int> reply_to; };

struct Origin { casty::caller caller; };

struct Written { casty::caller author; std::string text; };
// clang-format on

struct Pad : casty::protocol<Write, Read, Sign, Join, Stamp, Count, casty::watched<Read>> {};
constexpr casty::entity_type<Pad> pads("pads");

casty::entity_behavior<Pad> pad() {
  using context = casty::entity_context<Pad, Written>;
  const auto write = [](context& ctx, const Write& m) {
    ctx.persist(Written{m.caller, m.text});
    return m.caller.name + ": " + m.text;
  };
  const auto read = [](const Notes& notes, const Read& m) {
    return notes.contains(m.caller.name) ? notes.at(m.caller.name) : std::string();
  };
  const auto stamp = [](context& ctx, const Notes& notes, const Stamp& m) {
    std::string number = std::to_string(notes.size());
    ctx.persist(Written{{number}, m.text});
    return number;
  };
  return casty::behaviors::entity(
      Notes(), casty::on_event<Written>([](Notes& notes, const Written& e) {
        notes[e.author.name] = e.text;
      }),
      casty::on_command<Pad>(
          write, read, stamp, [](const Sign& m) { return std::tuple(m.before, m.caller, m.after); },
          [](const Join& m) { return m.member.user().name; },
          [](const Notes& notes, const Count& /*m*/) { return static_cast<int>(notes.size()); }));
}

template <class Call>
void require_refusal(std::string_view part, const Call& call) {
  try {
    call();
  } catch (const casty::error& refused) {
    if (refused.code() == casty::errc::bad_argument &&
        std::string_view(refused.what()).find(part) != std::string_view::npos) {
      return;
    }
    throw;
  }
  throw std::logic_error("a wrong use of the gateway was accepted: " + std::string(part));
}

using NestingRequests =
    casty::protocol<Carry<Origin>, Carry<std::optional<casty::caller>>, Carry<std::vector<Member>>,
                    Carry<std::variant<int, casty::caller>>, Carry<std::map<casty::caller, int>>,
                    Carry<std::map<std::string, std::tuple<int, Origin>>>>;
struct Carrier : NestingRequests {};

template <class... Requests>
void require_refusal_of_each(casty::http_gateway& api, casty::protocol<Requests...> /*all*/) {
  const casty::entity_type<Carrier> carriers("carriers");
  (require_refusal("the field 'field' of Carry", [&] { api.expose<Requests>(carriers); }), ...);
}

void require_refusal_of_options(casty::actor_system& node, const std::string& token_file) {
  require_refusal("http_options::caller_header", [&] {
    casty::http_gateway(node, {.token_file = token_file}).expose<Count, Write>(pads);
  });
  require_refusal("http_options::token_file", [&] {
    casty::http_gateway(node, {.caller_header = "X-User"}).expose<Join>(pads);
  });
  for (const char* const name : {"X-User:", "X User", "authorization"}) {
    require_refusal("http_options::caller_header",
                    [&] { const casty::http_gateway api(node, {.caller_header = name}); });
  }
}

int serve(const std::vector<std::string>& words) {
  casty::clustered_actor_system node(casty::cluster_options_of(casty::load_config(words.at(0))));
  node.host(pads, pad(), {.num_shards = 1});
  require_refusal_of_options(node, words.at(1));
  casty::http_gateway api(node, {.token_file = words.at(1), .caller_header = "X-User"});
  require_refusal_of_each(api, NestingRequests());
  api.expose<Write, Read, Sign, Join, Stamp, Count>(pads, {.applies_defaults = true});
  node.started();
  node.ask<Write>(pads["welcome"], "from C++", casty::caller{"alice"}).get();
  std::cout << api.port() << '\n' << std::flush;
  return node.run_until_signal() ? 0 : 1;
}

}  // namespace

}  // namespace caller_node

int main(int count, char** words) try {
  return caller_node::serve({words + 1, words + count});
} catch (const std::exception& failed) {
  std::cerr << failed.what() << '\n';
  return 1;
}
