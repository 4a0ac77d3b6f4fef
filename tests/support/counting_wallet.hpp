/// @file
/// An entity that counts the deliveries and reminders that it has stored and applied.
///
/// tests/archive/stored_messages.archive has these types and texts.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <stdexcept>
#include <string>

#include "casty/persistence.hpp"
#include "casty/sharding/entity_type.hpp"

namespace support::counting {

/// By "to ID", "from ID", "set KEY" and "rung KEY".
using counts = std::map<std::string, std::int32_t>;

/// Sends each cent as a delivery of its own.
struct Pay {
  std::string to;
  std::int32_t cents;
};
struct Credit {
  std::string from;
};
struct Remind {
  std::string key;
  std::int32_t delay_ms;
};
struct Ring {
  std::string key;
};
struct Erase {};
struct GetCounts {
  casty::reply_to<counts> reply_to;
};
struct Wallet : casty::protocol<Pay, Credit, Remind, Ring, Erase, GetCounts> {};
struct Counted {
  std::string key;
  std::int32_t amount = 1;
};

inline constexpr casty::entity_type<Wallet> wallets("wallets");

/// @param is_broken  While it is true, each stored message of the wallet "broken" is poison.
inline casty::behavior<Wallet> wallet(const std::string& id, const casty::journal& journal,
                                      const std::function<bool()>& is_broken,
                                      casty::entity_type<Wallet> receivers = wallets) {
  using casty::behaviors::persisted;
  using context = casty::command_context<Wallet>;
  const auto apply = [id, is_broken](const std::string& key) {
    if (id == "broken" && is_broken()) {
      throw std::runtime_error("the wallet is broken");
    }
    return persisted(Counted{key});
  };
  return casty::behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "wallet/" + id,
      .journal = journal,
      .initial_state = counts(),
      .on_event = casty::on_event<Counted>([](counts state, const Counted& event) {
        state[event.key] += event.amount;
        return state;
      }),
      .on_command = casty::on_command<Wallet>(
          [id, receivers](context& ctx, const Pay& m) {
            for (std::int32_t cent = 0; cent < m.cents; ++cent) {
              ctx.outbox().tell<Credit>(receivers[m.to], id);
            }
            return persisted(Counted{"to " + m.to, m.cents});
          },
          [apply](const Credit& m) { return apply("from " + m.from); },
          [](context& ctx, const Remind& m) {
            ctx.reminders().once(m.key, Ring{m.key}, casty::duration::milliseconds(m.delay_ms));
            return persisted(Counted{"set " + m.key});
          },
          [apply](const Ring& m) { return apply("rung " + m.key); },
          [](context& ctx, Erase /*command*/) {
            ctx.erase();
            return casty::behaviors::same;
          },
          [](const counts& state, const GetCounts& m) {
            m.reply_to.tell(state);
            return casty::behaviors::same;
          }),
      .snapshots = {.events = 3, .keep = 1, .deletes_events = id.back() % 2 == 0}});
}

}  // namespace support::counting
