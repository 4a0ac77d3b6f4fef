/// @file
/// An entity that keeps a text in each place that an erasure must reach.
#pragma once

#include <stdexcept>
#include <string>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/sharding/entity_type.hpp"

namespace support::erased {

using notes = std::vector<std::string>;

struct Note {
  std::string text;
  casty::reply_to<std::string> reply_to;
};
/// Puts the text into a reminder, and into a delivery.
struct Spread {
  std::string text;
  std::string to;
  casty::reply_to<bool> reply_to;
};
/// The receiver notes "counted". It fails while its last note is "closed".
struct Count {
  std::string text;
};
struct GetNotes {
  casty::reply_to<notes> reply_to;
};
struct Forget {};
struct Customer : casty::protocol<Note, Spread, Count, GetNotes, Forget> {};
struct Noted {
  std::string text;
};

inline constexpr casty::entity_type<Customer> customers("customers");

inline casty::behavior<Customer> customer(const std::string& name, const casty::journal& journal) {
  namespace behaviors = casty::behaviors;
  using context = casty::command_context<Customer>;
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = name,
      .journal = journal,
      .initial_state = notes(),
      .on_event = casty::on_event<Noted>([](notes kept, const Noted& event) {
        kept.push_back(event.text);
        return kept;
      }),
      .on_command = casty::on_command<Customer>(
          [](const Note& m) {
            m.reply_to.tell(m.text);
            return behaviors::persisted(Noted{m.text});
          },
          [](context& ctx, const notes& /*kept*/, const Spread& m) {
            ctx.reminders().once(m.text, Count{m.text}, casty::duration::seconds(86'400));
            ctx.outbox().tell<Count>(customers[m.to], m.text);
            m.reply_to.tell(true);
            return behaviors::same;
          },
          [](const notes& kept, const Count& /*m*/) {
            if (!kept.empty() && kept.back() == "closed") {
              throw std::runtime_error("the customer is closed");
            }
            return behaviors::persisted(Noted{"counted"});
          },
          [](const notes& kept, const GetNotes& m) {
            m.reply_to.tell(kept);
            return behaviors::same;
          },
          [](context& ctx, const notes& /*kept*/, Forget /*m*/) {
            ctx.erase();
            return behaviors::same;
          }),
      .snapshots = {.events = 4, .keep = 2}});
}

}  // namespace support::erased
