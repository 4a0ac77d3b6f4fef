// The client of Redis, etcd, PostgreSQL and web services.
//
//   bench_store_client redis|redis_on_disk|etcd|postgres|http
//
// Reads commands from its standard input, and prints a line of JSON for each:
//
//   load ADDRESS PLAN     runs a `load_plan`; the prefixes put, get and lock choose the operation
//   probe ADDRESS PREFIX  etcd only: writes to the first key until a write is acknowledged
#include <cstddef>
#include <exception>
#include <iostream>
#include <sstream>
#include <stdexcept>
#include <string>

#include "replication/etcd_client.hpp"
#include "replication/http_client.hpp"
#include "replication/load.hpp"
#include "replication/redis_client.hpp"
#ifdef CASTY_HAS_POSTGRES
#include "replication/postgres_client.hpp"
#endif

namespace {

template <class Client>
std::string run_load(Client& client, const bench::load_plan& plan) {
  bench::load_meter meter(plan);
  const auto fill = [&](std::size_t slot) {
    if (meter.needs_more()) {
      client.write(slot, bench::key_name(plan.prefix, meter.begin_write(slot)));
    }
  };
  const auto ended = [&](std::size_t slot, bool is_acknowledged) {
    meter.end_write(slot, is_acknowledged);
    if (plan.rate == 0) {
      fill(slot);
    }
  };
  for (auto input_at = bench::steady_clock::now(); plan.rate != 0 && meter.needs_more();) {
    while (const auto slot = meter.due_slot()) {
      fill(*slot);
    }
    if (client.exchange(meter.pause(), ended)) {
      input_at = bench::steady_clock::now();
    } else if (bench::steady_clock::now() - input_at > bench::silence_max) {
      throw std::runtime_error("the server does not reply");
    }
  }
  for (std::size_t slot = 0; slot < plan.in_flight; ++slot) {
    fill(slot);
  }
  while (meter.has_open_writes()) {
    if (!client.exchange(bench::silence_max, ended)) {
      throw std::runtime_error("the server does not reply");
    }
  }
  return meter.report();
}

std::string probe(bench::etcd_client& client, const std::string& key) {
  bool has_succeeded = false;
  auto next_write_at = bench::steady_clock::now();
  const auto deadline = next_write_at + bench::silence_max;
  while (!has_succeeded) {
    if (next_write_at > deadline) {
      throw std::runtime_error("the server does not acknowledge any write");
    }
    if (bench::steady_clock::now() >= next_write_at) {
      next_write_at += bench::probe_interval;
      client.write(0, key);
    }
    client.exchange(bench::probe_interval, [&](std::size_t /*slot*/, bool is_acknowledged) {
      has_succeeded = has_succeeded || is_acknowledged;
    });
  }
  return "{}";
}

std::string execute(const std::string& store, const std::string& command) {
  std::istringstream words(command);
  std::string verb;
  std::string address;
  words >> verb >> address;
  if (verb == "load" && store == "etcd") {
    const bench::load_plan plan = bench::read_plan(words);
    bench::etcd_client client(address, plan.prefix);
    return run_load(client, plan);
  }
  if (verb == "load" && (store == "redis" || store == "redis_on_disk")) {
    const bench::load_plan plan = bench::read_plan(words);
    bench::redis_client client(address, plan, store == "redis_on_disk");
    return run_load(client, plan);
  }
  if (verb == "load" && store == "http") {
    const bench::load_plan plan = bench::read_plan(words);
    bench::http_client client(address, plan);
    return run_load(client, plan);
  }
#ifdef CASTY_HAS_POSTGRES
  if (verb == "load" && store == "postgres") {
    const bench::load_plan plan = bench::read_plan(words);
    static bench::postgres_client client;
    client.prepare(address, plan);
    return run_load(client, plan);
  }
#endif
  if (std::string prefix; verb == "probe" && store == "etcd" && words >> prefix) {
    bench::etcd_client client(address, prefix);
    return probe(client, bench::key_name(prefix, 0));
  }
  throw std::runtime_error("'" + command + "' is not a command for '" + store + "'");
}

}  // namespace

int main(int argument_count, char** arguments) {
  try {
    if (argument_count != 2) {
      throw std::runtime_error("usage: bench_store_client redis|redis_on_disk|etcd|postgres|http");
    }
    for (std::string command; std::getline(std::cin, command);) {
      std::cout << execute(arguments[1], command) << '\n' << std::flush;
    }
    return 0;
  } catch (const std::exception& failed) {
    std::cerr << failed.what() << '\n';
    return 1;
  }
}
