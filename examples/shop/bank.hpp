// A payment service on HTTP, and its client. The service is flaky, to show how the shop copes.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "protocols.hpp"

namespace shop {

// Performs the calls of orders. Each one blocks for up to 3 s, and throws if it has no answer.
struct Bank {
  bool operator()(const ChargeCard& charge, const std::string& key) const;
  void operator()(const CancelCharge& cancel, const std::string& key) const;

  std::string host;
  std::uint16_t port = 0;
};

// Serves until its end. It applies each key once, and declines a charge that was cancelled before.
//
//     PUT /charges/KEY      "CENTS CARD". The status is 201, or 402 for more than 100,000 cents.
//     DELETE /charges/KEY   cancels the charge, also one that has not arrived yet
//     GET /charges          "CENTS CARD" of each charge that it holds
//
// It applies the first request of each kind for a key, and then replies 503. For a card whose name
// begins with "silent", it does that with all charges.
struct BankService {
  // With the port 0, it chooses one.
  explicit BankService(Bank address);

  Bank client;
  std::shared_ptr<void> server;
};

}  // namespace shop
