#include "archive/projection_probe.hpp"

#include <cstddef>
#include <cstdint>
#include <utility>

#include "core/containers.hpp"
#include "sharding/storage/projection_offset.hpp"

namespace casty::archive {

namespace {

struct probed_part {
  part_ref part;
  std::uint64_t marker;  // 0: the projection has stored it
  std::uint64_t offset = 0;
};

// True if an offset has changed.
task<bool> review_offsets(part_client& client, std::vector<probed_part>* open, std::string name) {
  std::vector<part_call> lookups;
  for (const probed_part& each : *open) {
    const std::string entity = each.part.layout->offset_entity(name, each.part.part);
    lookups.push_back(each.part.call(part_operation::snapshots, {.names = {entity}}));
  }
  const std::vector<part_values> found = co_await client.call_all(std::move(lookups));
  bool has_advanced = false;
  for (std::size_t at = 0; at < found.size(); ++at) {
    sharding::for_each_record(found[at].records, [&](const streams::stream_record& saved) {
      probed_part& probed = (*open)[at];
      has_advanced = std::exchange(probed.offset, saved.number) != saved.number || has_advanced;
      if (sharding::decode_own<sharding::offset_state>(saved.values.at(0)).marker >=
          probed.marker) {
        probed.marker = 0;
      }
    });
  }
  std::erase_if(*open, [](const probed_part& each) { return each.marker == 0; });
  co_return has_advanced;
}

}  // namespace

task<std::vector<part_ref>> parts_behind(part_client& client, std::vector<part_ref> parts,
                                         std::string projection, duration patience,
                                         duration deadline) {
  std::vector<part_call> calls = transformed(
      parts, [](const part_ref& each) { return each.call(part_operation::add_marker); });
  const std::vector<part_reply> markers = co_await client.try_all(std::move(calls));
  std::vector<probed_part> open;
  for (std::size_t at = 0; at < parts.size(); ++at) {
    if (markers[at].failure == 0) {
      open.push_back({parts[at], markers[at].values.number});
    }
  }
  for (duration advanced_at = client.now();
       !open.empty() && client.now() < advanced_at + patience && client.now() < deadline;) {
    auto pausing = client.pause(duration::milliseconds(100));
    co_await pausing;
    const bool has_advanced = co_await review_offsets(client, &open, projection);
    advanced_at = has_advanced ? client.now() : advanced_at;
  }
  co_return transformed(open, &probed_part::part);
}

}  // namespace casty::archive
