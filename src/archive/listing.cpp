// The actor that reads one page of the ids of a type: part by part, in the order of their bytes.
#include "archive/listing.hpp"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "archive/explained_future.hpp"
#include "archive/part_client.hpp"
#include "cluster/services/entity_listing.hpp"
#include "core/error_detail.hpp"
#include "core/reject_if.hpp"
#include "runtime/services/system_services.hpp"
#include "wire/json_scalars.hpp"

namespace casty {

namespace archive {
namespace {

constexpr std::size_t page_ids_max = 1000;
constexpr duration listing_timeout = duration::seconds(15);  // for each call; covers a failover

struct list_ids {
  std::string type;
  std::string cursor;
  cluster::listing_callback done;
};

std::string id_in_cursor(const storage_layout& layout, const std::string& cursor) {
  std::string id;
  for (std::size_t at = cursor.find('-') + 1; at + 2 <= cursor.size(); at += 2) {
    unsigned char byte = 0;
    (void)std::from_chars(&cursor[at], &cursor[at + 2], byte, 16);
    id += static_cast<char>(byte);
  }
  reject_if(
      cursor_after(layout, id) != cursor,
      "the cursor does not fit the storage of '" + layout.type + "'; begin again without a cursor");
  return id;
}

bool is_entity_of_part(const part_client& client, const part_ref& source, std::string_view prefix,
                       const std::string& name) {
  const std::optional<std::string_view> id = source.layout->id_in(name);
  return id && prefix.size() + id->size() == name.size() &&  // it is not a descendant
         !is_of_casty(client, *source.layout, name) && source.layout->part_of(*id) == source.part;
}

// Adds ids above `last_id` until the page is full. Pinned parts may share a database.
task<void> add_ids(part_client* client, part_ref source, std::string prefix, std::string last_id,
                   std::vector<std::string>* ids) {
  for (std::string previous = prefix + last_id; ids->size() < page_ids_max;) {
    part_values request = sharding::list_with_marks(page_ids_max, previous);
    auto listing = client->call(source.call(part_operation::list, std::move(request)));
    const part_values page = co_await listing;
    std::vector<std::string_view> kept;  // in the order of their bytes
    part_values unsure;
    for (std::size_t at = 0; at < page.names.size() && ids->size() + kept.size() < page_ids_max;
         ++at) {
      const std::string& name = page.names[at];
      if (!is_entity_of_part(*client, source, prefix, name)) {
        continue;
      }
      if (sharding::is_marked_as_kept(page, at)) {
        kept.emplace_back(name);
      } else {
        unsure.names.push_back(name);
      }
    }
    part_values checked;
    if (!unsure.names.empty()) {
      auto checking = client->call(source.call(part_operation::omit_blank, std::move(unsure)));
      checked = co_await checking;
      kept.insert(kept.end(), checked.names.begin(), checked.names.end());
      std::ranges::sort(kept);
    }
    for (std::size_t at = 0; at < kept.size() && ids->size() < page_ids_max; ++at) {
      ids->emplace_back(kept[at].substr(prefix.size()));
    }
    if (page.names.empty() || !page.names.back().starts_with(prefix)) {
      co_return;
    }
    previous = page.names.back();
  }
}

task<behavior<list_ids>> list_and_stop(detail::cell* self, list_ids request) {
  journal_status status;
  std::vector<std::string> ids;
  std::string next;
  try {
    part_client client(self, listing_timeout);
    const storage_layout layout = co_await listable_layout(&client, request.type);
    ids = co_await ids_after(&client, &layout, request.cursor);
    next = ids.size() == page_ids_max ? cursor_after(layout, ids.back()) : "";
  } catch (const error& failed) {
    status = {failed.code(), std::string(detail::detail_of(failed))};
  }
  request.done(status, std::move(ids), std::move(next));
  co_return behaviors::stopped;
}

}  // namespace

// The last id determines its part. With another number of parts, the ids have another order.
std::string cursor_after(const storage_layout& layout, std::string_view id) {
  return std::to_string(layout.parts) + '-' + wire::hex_of(std::as_bytes(std::span(id)));
}

task<storage_layout> listable_layout(part_client* client, std::string type) {
  const sharding::type_description described = co_await client->describe(type);
  const storage_layout& layout = described.layout;
  reject_if(layout.is_data || layout.is_singleton,
            "'" + type + "' is a singleton or distributed data, so it has no ids");
  reject_if(!layout.stores_events(),
            "a list of the ids of '" + type + "' needs sharding_options::journal, or replicas");
  if (described.is_waiting) {
    throw error(errc::unavailable, "'" + type + "' waits for an import, or for its end");
  }
  co_return layout;
}

// An id may end like the name of a list of remembered entities.
bool is_of_casty(const part_client& client, const storage_layout& layout, std::string_view name) {
  const std::optional<sharding::own_name> own = sharding::parse_own_name(name);
  return own && (name.starts_with("casty.") || (own->system == layout.system &&
                                                client.places().contains(std::string(own->type))));
}

task<std::vector<std::string>> ids_after(part_client* client, const storage_layout* layout,
                                         std::string cursor) {
  reject_if(!layout->name_prefix,
            "a list of the ids of '" + layout->type + "' needs sharding_options::name_prefix");
  const std::string prefix = layout->name_prefix.value_or("");
  std::vector<std::string> ids;
  std::string last_id;
  part_ref source{layout, 0};
  if (cursor.empty()) {  // the name of the empty id is not above the prefix
    const part_ref home{layout, layout->part_of("")};
    auto asking = client->call(home.call(part_operation::omit_blank, {.names = {prefix}}));
    const part_values found = co_await asking;
    ids.resize(found.names.size());
  } else {
    last_id = id_in_cursor(*layout, cursor);
    source.part = layout->part_of(last_id);
  }
  for (; source.part < layout->parts && ids.size() < page_ids_max; ++source.part) {
    auto adding = add_ids(client, source, prefix, std::exchange(last_id, {}), &ids);
    co_await adding;
  }
  co_return ids;
}

}  // namespace archive

void cluster::start_listing(clustered_actor_system& node, std::string type, std::string cursor,
                            listing_callback done) {
  using archive::list_ids;
  std::optional<actor_ref<list_ids>> actor;
  try {
    actor = archive::spawn_for_order(detail::services_of(node), archive::list_and_stop);
  } catch (const error& failed) {
    done({failed.code(), std::string(detail::detail_of(failed))}, {}, {});
    return;
  }
  actor->tell(list_ids{std::move(type), std::move(cursor), std::move(done)});
}

future<id_page> detail::list_entity_ids(const shard_actors& shards, const id_cursor& cursor) {
  const std::shared_ptr<sharding::type_storage> type = sharding::storage_behind(shards);
  const archive::explained_reply<id_page> reply(services_of(type->node()), " list of ids");
  future<id_page> page = reply.take_future();
  const auto done = [reply](const journal_status& status, std::vector<std::string> ids,
                            const std::string& next) {
    reply.complete(status, {std::move(ids), next.empty() ? id_cursor::at_end() : id_cursor(next)});
  };
  if (cursor.is_at_end()) {
    done({}, {}, {});
  } else {
    cluster::start_listing(type->node(), type->layout().type, cursor.text(), done);
  }
  return page;
}

}  // namespace casty
