/// @file
/// The events in a journal of the ledger, and the names of its entities.
///
/// The input is an entity, and so is each account. The events of an account are its own decisions
/// and the money it has received. The events of a batch are stored together, or not at all.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "casty/core/protocol.hpp"

namespace ledger {

/// A position in the input, at the end of a line. Input in UTF-16 or UTF-32 counts as its UTF-8.
///
/// `sha256` begins with `csv:N:` if the lines after line N were read as CSV. Without this prefix,
/// all lines were read verbatim (see `transaction_reader`). The prefix also keeps the releases that
/// read only verbatim from continuing the journal.
///
/// `sha256` ends with `:csv2:N` if the lines after line N were read by `csv_rules::version_2`. The
/// release 49a5c924 ignores unknown prefixes, so only a suffix makes it refuse the journal.
struct input_mark {
  std::uint64_t batch = 0;  ///< the batch that ends with this line; 0: start of the file
  std::uint64_t line = 0;
  std::uint64_t bytes = 0;  ///< number of bytes before the position
  std::string sha256 = {};  ///< digest of these bytes in hex, with the rules that read them
  bool ends_line = true;    ///< false after a last line without a line end

  friend bool operator==(const input_mark&, const input_mark&) = default;
};

namespace events {

/// The role of an account in a transaction.
enum class role : std::uint8_t { depositor, withdrawer, sender, receiver };

struct Settled {
  std::uint64_t batch = 0;
  std::uint64_t id = 0;
  role as = role::depositor;
  std::int64_t cents = 0;
  std::string other = {};  ///< the other account of a transfer
};
/// The change of the account's balance.
[[nodiscard]] constexpr std::int64_t gain_of(role account_role, std::int64_t cents) noexcept {
  return account_role == role::depositor || account_role == role::receiver ? cents : -cents;
}
/// The transaction was refused, because of insufficient funds, or because a balance would overflow.
struct Refused {
  std::uint64_t batch = 0;
  std::uint64_t id = 0;
  role as = role::depositor;
  std::int64_t cents = 0;
  std::string other = {};
};

/// A new journal was created, with an id that distinguishes it from others.
struct Opened {
  std::string journal_id = {};
};
/// The lines up to the mark were read, and belong to the batch permanently.
struct BatchBegun {
  input_mark mark = {};
};
/// All accounts have stored their events of the batch.
struct BatchDone {
  std::uint64_t batch = 0;
  std::string id = {};  ///< random; differs between two copies of a journal that were continued
};

}  // namespace events

struct AccountEvents : casty::protocol<events::Settled, events::Refused> {};
struct InputEvents : casty::protocol<events::Opened, events::BatchBegun, events::BatchDone> {};

inline constexpr std::string_view input_entity = "input";
inline constexpr std::string_view account_prefix = "account/";

[[nodiscard]] inline std::string account_entity(std::string_view account) {
  return std::string(account_prefix).append(account);
}
/// The account of an entity.
[[nodiscard]] inline std::string_view account_in(std::string_view entity) {
  return entity.substr(account_prefix.size());
}

}  // namespace ledger
