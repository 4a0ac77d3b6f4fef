/// @file
/// The deposits of the job as a prepared statement of PostgreSQL, with a connection for each one in
/// flight.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <random>
#include <stdexcept>
#include <string>
#include <vector>

#include <libpq-fe.h>
#include <poll.h>

#include "replication/load.hpp"

namespace bench {

/// It outlives a load, because a new process of the server first has to fill its caches.
class postgres_client {
 public:
  /// Opens the connections that this load needs beyond the earlier ones.
  void prepare(const std::string& uri, const load_plan& plan) {
    // The unique request makes a repeated deposit count once.
    constexpr const char* deposit =
        "WITH account AS (UPDATE accounts SET balance = balance + 1 WHERE id = $1 "
        "RETURNING id, balance) "
        "INSERT INTO deposits SELECT id, balance, $2, $3 FROM account RETURNING sequence";
    note_.assign(plan.bytes, 'x');
    while (connections_.size() < plan.in_flight) {
      PGconn* const opened = connections_.emplace_back(PQconnectdb(uri.c_str()), &PQfinish).get();
      const result_ptr prepared(PQprepare(opened, "deposit", deposit, 0, nullptr), &PQclear);
      require(PQresultStatus(prepared.get()) == PGRES_COMMAND_OK, opened);
    }
    sockets_.assign(plan.in_flight, {.fd = -1, .events = POLLIN, .revents = 0});
  }

  /// @param key  Ends with the number of the account, behind a colon.
  void write(std::size_t slot, const std::string& key) {
    PGconn* const link = connections_[slot].get();
    const std::string request = std::to_string(random_() >> 1U);
    const std::array values{&key[key.rfind(':') + 1], request.c_str(), note_.c_str()};
    require(PQsendQueryPrepared(link, "deposit", static_cast<int>(values.size()), values.data(),
                                nullptr, nullptr, 0) == 1,
            link);
    sockets_[slot].fd = PQsocket(link);
  }

  /// @param ended  (std::size_t slot, bool is_acknowledged) -> void
  template <class Ended>
  bool exchange(std::chrono::nanoseconds timeout, Ended ended) {
    const auto seconds = std::chrono::floor<std::chrono::seconds>(timeout);
    const timespec span{.tv_sec = seconds.count(), .tv_nsec = (timeout - seconds).count()};
    if (::ppoll(sockets_.data(), sockets_.size(), &span, nullptr) <= 0) {
      return false;
    }
    for (std::size_t slot = 0; slot < sockets_.size(); ++slot) {
      if (sockets_[slot].revents != 0) {
        sockets_[slot].fd = -1;
        ended(slot, take_reply(connections_[slot].get()));
      }
    }
    return true;
  }

 private:
  using result_ptr = std::unique_ptr<PGresult, decltype(&PQclear)>;

  static void require(bool holds, const PGconn* link) {
    if (!holds) {
      throw std::runtime_error(std::string("PostgreSQL: ") + PQerrorMessage(link));
    }
  }

  // The server sends a whole reply at once, after its commit. So this does not wait.
  static bool take_reply(PGconn* link) {
    const result_ptr reply(PQgetResult(link), &PQclear);
    require(PQresultStatus(reply.get()) == PGRES_TUPLES_OK && PQgetResult(link) == nullptr, link);
    return PQntuples(reply.get()) == 1;
  }

  std::vector<std::unique_ptr<PGconn, decltype(&PQfinish)>> connections_;
  std::vector<pollfd> sockets_;  // by slot; negative without an open deposit
  std::string note_;
  std::mt19937_64 random_{std::random_device()()};
};

}  // namespace bench
