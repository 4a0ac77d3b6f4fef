/// @file
/// The entities whose reads event_streams_cli.py follows. A board holds one text.
#pragma once

#include <cstdint>
#include <cstdlib>
#include <stdexcept>
#include <string>

#include "casty/cluster.hpp"
#include "casty/http.hpp"
#include "casty/persistence.hpp"

namespace boards_test {

// NOLINTNEXTLINE(readability-identifier-naming): a type of the user
enum class Missing : std::uint8_t { blank };
using Shown = casty::verdict<std::string, Missing>;

// clang-format off
struct Write { std::string text; casty::reply_to<casty::done> reply_to; };
struct Wipe { casty::reply_to<casty::done> reply_to; };
struct Show { using access = casty::read_only; casty::reply_to<Shown> reply_to;
              std::uint32_t padding = 0; };
struct Peek { using access = casty::read_only; casty::reply_to<std::string> reply_to; };
struct Extent { std::uint32_t bytes; };
struct Measure { using access = casty::read_only; casty::reply_to<Extent> reply_to; };
struct Written { std::string text; };
// clang-format on
struct Board : casty::protocol<Write, Wipe, Show, Peek, Measure, casty::watched<Show>,
                               casty::watched<Measure>> {};

inline constexpr casty::entity_type<Board> boards("boards");

inline Shown show(const Written& board, const Show& request) {
  if (board.text.empty()) {
    return casty::rejected(Missing::blank);
  }
  if (board.text == "throw") {
    throw std::runtime_error("a secret of the handler");
  }
  if (board.text == "crash") {
    std::_Exit(1);
  }
  return board.text == "latin" ? "K\xE4se" : board.text + std::string(request.padding, ' ');
}

inline void host(casty::clustered_actor_system& node) {
  using context = casty::entity_context<Board, Written>;
  const auto commands = casty::on_command<Board>(
      [](context& ctx, const Write& request) { ctx.persist(Written{request.text}); },
      [](context& ctx, const Wipe& /*request*/) { ctx.erase(); },
      [](const Written& board, const Show& request) { return show(board, request); },
      [](const Written& board, const Peek& /*request*/) { return board.text; },
      [](const Written& board, const Measure& /*request*/) {
        return Extent{static_cast<std::uint32_t>(board.text.size())};
      });
  const auto events = casty::on_event<Written>([](const Written& event) { return event; });
  node.host(boards, casty::behaviors::entity(Written{}, events, commands), {.num_shards = 6});
}

inline void expose(casty::http_gateway& api) {
  api.expose<Write, Wipe, Show, Peek, Measure>(
      boards, {.applies_defaults = true, .statuses = {{"blank", 404}}});
}

}  // namespace boards_test
