/// @file
/// Writes the copy of a shard as an interrupted catch-up leaves it.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "casty/simulation.hpp"
#include "support/stream_client.hpp"

namespace support {

/// Gives the records their indexes, and stores them as the only shard of `type`.
///
/// @param is_partial  Otherwise the copy claims to be complete, so its gaps are damage.
inline void store_copy(casty::simulation::cluster& c, const casty::journal& file,
                       const std::string& type, std::vector<streams::stream_record> records,
                       bool is_partial) {
  records.insert(records.begin(), {.kind = streams::record_kind::epoch, .number = 1});
  streams::stream_change change;
  for (streams::stream_record& each : records) {
    each.index = ++change.end;
    change.records.push_back(std::make_shared<const streams::stream_record>(std::move(each)));
  }
  change.confirmed = {1, change.end + (is_partial ? 100 : 0)};
  const stream_client store(c[0].system(), file, type, 1);
  (void)store.describe();
  c.check("the copy is stored", !store.write(std::move(change)).failed());
}

}  // namespace support
