// A node with the bookings of docs/querying.md. It prints the port of its gateway, and runs until a
// signal. It first stores COUNT bookings, of which each hundredth fails, and then prints a line.
//
// usage: dump_node CONFIG COUNT
#include "casty/cluster.hpp"

#include <chrono>
#include <cstdint>
#include <deque>
#include <exception>
#include <iostream>
#include <string>
#include <utility>

#include "casty/config/load.hpp"
#include "casty/http.hpp"
#include "casty/persistence.hpp"

// clang-format off
enum class booking_status : std::uint8_t { none, confirmed, failed };
enum class refusal : std::uint8_t { not_failed };
using Verdict = casty::verdict<booking_status, refusal>;

struct Book { booking_status status; casty::reply_to<casty::done> reply_to; };
struct Correct {
  booking_status status;
  casty::reply_to<Verdict> reply_to;
  std::string note = "manual";
};
struct Forget {};
struct Follow { casty::actor_ref<Forget> follower; };
namespace crm { struct Note { std::string text; }; }
namespace mail { struct Note { std::string text; }; }
struct Seat { int number; };
template <class Archive> void serialize(Archive& to, std::pair<Seat, int>& seat) { to(seat.first); }
struct Move { std::pair<Seat, int> seat; int fee; };
struct Booking : casty::protocol<Book, Correct, Forget, Follow, Move, crm::Note, mail::Note> {};
struct Became { booking_status status; std::string note; };
struct BookingState { booking_status status = booking_status::none; std::string note = {}; };
// clang-format on

namespace {

constexpr casty::entity_type<Booking> bookings("bookings");
constexpr casty::entity_type<Booking> absent("absent");
using context = casty::entity_context<Booking, Became>;

casty::entity_behavior<Booking> booking() {
  const auto correct = [](context& ctx, const BookingState& s, const Correct& m) -> Verdict {
    if (s.status != booking_status::failed) {
      return casty::rejected(refusal::not_failed);
    }
    ctx.persist(Became{m.status, m.note});
    return m.status;
  };
  const auto forget = [](context& ctx, const Forget& /*m*/) {
    ctx.outbox().tell<Forget>(absent["nobody"]);  // so the erasure cannot finish
    ctx.erase();
  };
  return casty::behaviors::entity(
      BookingState{},
      casty::on_event<Became>([](BookingState& s, const Became& e) { s = {e.status, e.note}; }),
      casty::on_command<Booking>(
          [](context& ctx, const Book& m) { ctx.persist(Became{m.status, ""}); }, correct, forget,
          casty::behaviors::otherwise([] {})));
}

void fill(casty::clustered_actor_system& node, int count) {
  std::deque<casty::future<casty::done>> open;
  for (int id = 0; id < count || !open.empty(); open.pop_front()) {
    for (; id < count && open.size() < 64; ++id) {
      const booking_status status =
          id % 100 == 17 ? booking_status::failed : booking_status::confirmed;
      open.push_back(node.ask<Book>(bookings[std::to_string(id)], status));
    }
    (void)std::move(open.front()).get();
  }
}

}  // namespace

int main(int count, char** words) try {
  if (count != 3) {
    return 2;
  }
  casty::clustered_actor_system node(casty::cluster_options_of(casty::load_config(words[1])));
  node.host(bookings, booking(), {.num_shards = 12, .passivate_after = std::chrono::seconds(5)});
  casty::http_gateway api(node, {});
  api.expose<Book>(bookings);
  std::cout << api.port() << '\n' << std::flush;
  node.started();
  fill(node, std::stoi(words[2]));
  std::cout << "filled\n" << std::flush;
  return node.run_until_signal() ? 0 : 1;
} catch (const std::exception& failed) {
  std::cerr << failed.what() << '\n';
  return 1;
}
