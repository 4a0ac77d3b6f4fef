/// @file
/// The addresses of a cluster that runs on this machine.
#pragma once

#include <cstdint>
#include <string>

#include <unistd.h>

namespace ledger {

/// Each run has its own address on the loopback interface, so that runs do not disturb each other.
[[nodiscard]] inline std::string loopback_host() {
  const auto run = static_cast<unsigned>(::getpid());
  return "127.5." + std::to_string(run / 250 % 250) + "." + std::to_string(run % 250 + 1);
}

/// @param number  Of the node, from 1.
[[nodiscard]] inline std::uint16_t loopback_port(unsigned number) {
  return static_cast<std::uint16_t>(25520 + number);
}

[[nodiscard]] inline std::string loopback_address(unsigned number) {
  return loopback_host() + ":" + std::to_string(loopback_port(number));
}

}  // namespace ledger
