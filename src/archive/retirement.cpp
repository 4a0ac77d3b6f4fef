#include "archive/retirement.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "archive/cluster_parts.hpp"
#include "archive/projection_probe.hpp"
#include "core/reject_if.hpp"
#include "sharding/storage/projection_marks.hpp"

namespace casty::archive {

namespace {

// A projection that follows its events stores a marker sooner.
constexpr duration retirement_probe_time = duration::seconds(3);

struct part_marks {
  bool is_listed = false;
  std::uint64_t retirement = 0;
};

task<part_marks> marks_in(part_client& client, part_ref part, std::string name) {
  const std::string list = part.layout->projection_list_entity(part.part);
  part_call lookup = part.call(part_operation::snapshots);
  lookup.values.names = {list, part.layout->retirement_entity(name, part.part)};
  part_marks marks;
  auto loading = look_up_all(client, std::move(lookup), [&](const streams::stream_record& found) {
    if (found.entity == list) {
      const auto listed = sharding::decode_own<sharding::projection_list>(found.values.at(0));
      marks.is_listed = listed.run_at.contains(name);
    } else {
      marks.retirement = found.number;
    }
  });
  co_await loading;
  co_return marks;
}

}  // namespace

// An unused stream must stay blank.
task<void> retire_projection(part_client& client, std::string type, std::string name) {
  cluster_parts parts(client);
  auto describing = parts.describe([&](const std::string& each) { return each == type; });
  co_await describing;
  reject_if(parts.types().empty(), "the cluster has no type '" + type + "'");
  bool is_known = std::ranges::count(parts.types().at(type).projections, name) != 0;
  std::vector<part_ref> used;
  std::map<std::uint32_t, std::uint64_t> retirements;  // by part
  for (const part_ref& each : parts.parts()) {
    const part_marks marks = co_await marks_in(client, each, name);
    is_known = is_known || marks.is_listed;
    retirements[each.part] = marks.retirement;
    auto listing = client.call(each.call(part_operation::list, {1}));
    const part_values first = co_await listing;
    if (!first.names.empty() && !sharding::is_retired(marks.retirement)) {
      used.push_back(each);
    }
  }
  reject_if(!is_known, "'" + type + "' has no projection '" + name + "'");
  auto probing = parts_behind(client, std::move(used), name, retirement_probe_time,
                              client.now() + retirement_probe_time);
  const std::vector<part_ref> lagging = co_await probing;
  std::vector<part_call> writes;
  for (const part_ref& each : lagging) {
    stored_snapshot mark = sharding::retirement_after(retirements.at(each.part));
    sharding::record_packer records;
    records.add(streams::record_kind::snapshot, each.layout->retirement_entity(name, each.part),
                mark.sequence, std::move(mark.state));
    writes.push_back(each.call(part_operation::write, {.records = records.text()}));
  }
  (void)co_await client.call_all(std::move(writes));
}

}  // namespace casty::archive
