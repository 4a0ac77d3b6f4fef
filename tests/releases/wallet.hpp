/// @file
/// The types of a hosted entity. Stored journals and a schema lock contain their
/// names and fields, so these never change.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "casty/actor.hpp"
#include "casty/persistence/calls.hpp"
#include "casty/persistence/verdict.hpp"
#include "casty/persistence/watched.hpp"
#include "casty/wire/schema_lock.hpp"

namespace bank {

enum class payment_means : std::uint8_t {
  cash,      // needs no call
  card,      // each release answers its call
  held,      // only another release answers its call
  limited,   // the same, with a time limit that no test reaches
  expiring,  // no release answers its call, which ends when the clock is no longer in the past
  forged,    // the handler rejects it
  faulty,    // the handler throws
};

/// A call to the outside. Its reply is "KEY,RELEASE" of the attempt that has succeeded.
struct Authorize {
  std::string note;
  payment_means means;
  std::string begun_by;  // a release
  using reply = std::string;
};

struct Paid {
  std::string note;
  std::string call_key;
};
struct Settled {
  std::string note;
  std::string outcome;
};
struct Padded {};
struct WalletEvent : casty::protocol<Paid, Settled, Padded> {};

struct WalletState {
  std::vector<Paid> payments;
  std::vector<Settled> outcomes;
  std::set<std::string> computed_by;  // the releases whose event handlers have made this state
};

struct Rejection {
  std::string release;  // shows whether a duplicate has run the handler again
};
/// The value is the position of the payment in its wallet, from 1.
using Receipt = casty::verdict<std::uint64_t, Rejection>;

struct Pay {
  std::string note;
  payment_means means;
  casty::reply_to<Receipt> reply_to;
};
/// Stores enough events for a default snapshot.
struct Pad {
  casty::reply_to<casty::done> reply_to;
};
struct GetWallet {
  casty::reply_to<WalletState> reply_to;
};
struct CountPayments {
  casty::reply_to<std::uint64_t> reply_to;
};
struct Wallet : casty::protocol<Pay, Pad, GetWallet, CountPayments, casty::watched<CountPayments>,
                                casty::answered<Authorize>, casty::unanswered<Authorize>> {};

// The parts of the schema lock.
using SentByWallets = casty::wire::sent<Wallet>;
using StoredByWallets = casty::wire::stored<WalletEvent, WalletState, Authorize>;

}  // namespace bank
