/// @file
/// Reads the files node_protocol_N.txt, and compares bytes with their samples.
#pragma once

#include <cstddef>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <string_view>

#include <doctest/doctest.h>

#include "protocol_samples.hpp"
#include "release_folders.hpp"
#include "support/bytes.hpp"
#include "support/golden.hpp"

namespace releases {

/// The samples whose names begin with `prefix`.
inline samples frozen_samples(const std::filesystem::path& path, std::string_view prefix) {
  std::ifstream file(path);
  samples found;
  for (std::string name, digits; file >> name >> digits;) {
    for (std::size_t at = 0; name.starts_with(prefix) && at < digits.size(); at += 2) {
      found[name] += static_cast<char>(std::stoi(digits.substr(at, 2), nullptr, 16));
    }
  }
  return found;
}

inline void check_bytes(const std::string& name, casty::byte_view actual,
                        const std::string& expected) {
  CHECK_MESSAGE((support::text_of(actual) == expected), name, " has changed from\n",
                support::hex_dump(support::bytes_of(expected)), "to\n", support::hex_dump(actual));
}

/// A stored snapshot of the cluster state may lack its last fields, if they are empty. Its first
/// byte counts the fields.
inline void check_snapshot(const std::string& name, casty::byte_view actual, std::string stored) {
  const std::map<char, std::string> empty_fields = {{13, std::string(1, '\0')},  // copies
                                                    {14, std::string(1, '\0')},  // required_level
                                                    {15, '\2' + std::string(9, '\0')}};  // clients
  while (static_cast<std::byte>(stored.front()) < actual.front()) {
    stored += empty_fields.at(++stored.front());
  }
  check_bytes(name, actual, stored);
}

}  // namespace releases
