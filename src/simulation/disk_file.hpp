/// @file
/// `disk_file`: the content of one journal on a simulated disk.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "casty/persistence/journal.hpp"
#include "persistence/memory_journal.hpp"
#include "persistence/streams/kept_streams.hpp"

namespace casty::simulation {

struct disk_file {
  journal plain = in_memory_journal();  // the events outside of streams
  std::map<std::string, streams::kept_streams, std::less<>> stores = {};  // by type
  std::map<std::string, stored_value> notes = {};

  /// Later changes of one file do not affect the other.
  [[nodiscard]] disk_file copy() const {
    return {casty::detail::copy_in_memory(plain), stores, notes};
  }
};

}  // namespace casty::simulation
