// The actor that reads one page of the events of an entity, at a host of its part.
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "archive/part_client.hpp"
#include "cluster/services/entity_listing.hpp"
#include "core/error_detail.hpp"
#include "runtime/services/system_services.hpp"

namespace casty {

namespace archive {
namespace {

constexpr duration history_timeout = duration::seconds(15);  // for each call; covers a failover

// Without a prefix, the name does not show the id, and so any part may have the entity.
std::vector<part_call> history_calls(const storage_layout& layout,
                                     const cluster::history_request& request) {
  std::vector<part_call> calls;
  for (const std::string& name : {request.id, layout.name_prefix.value_or("") + request.id}) {
    const std::optional<std::string_view> id = layout.id_in(name);
    for (std::uint32_t part = 0; part < layout.parts && !layout.is_data; ++part) {
      if (layout.name_prefix ? id && layout.part_of(*id) == part : calls.size() < layout.parts) {
        part_values values{.number = request.previous, .names = {name}, .with_times = true};
        calls.push_back(part_ref{&layout, part}.call(part_operation::history, std::move(values)));
      }
    }
  }
  return calls;
}

task<behavior<cluster::history_request>> read_and_stop(detail::cell* self,
                                                       cluster::history_request request) {
  std::string entity;
  event_page page;
  try {
    part_client client(self, history_timeout);
    const sharding::type_description described = co_await client.describe(request.type);
    const std::vector<part_call> calls = described.layout.stores_events()
                                             ? history_calls(described.layout, request)
                                             : std::vector<part_call>();
    const std::vector<part_values> replies = co_await client.call_all(calls);
    for (std::size_t at = 0; at < replies.size() && page.last == 0; ++at) {
      entity = calls[at].values.names.front();
      page.last = replies[at].number;
      sharding::for_each_record(replies[at].records, [&page](const streams::stream_record& each) {
        page.first = page.events.empty() ? each.number + 1 : page.first;
        page.events.insert(page.events.end(), each.values.begin(), each.values.end());
      });
    }
  } catch (const error& failed) {
    page.status = {failed.code(), std::string(detail::detail_of(failed))};
  }
  request.done(entity, page);
  co_return behaviors::stopped;
}

}  // namespace
}  // namespace archive

// A node that terminates drops the request, which ends its listing.
void cluster::start_history(clustered_actor_system& node, history_request request) {
  archive::spawn_for_order(detail::services_of(node), archive::read_and_stop)
      .tell(std::move(request));
}

}  // namespace casty
