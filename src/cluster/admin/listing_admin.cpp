#include "cluster/admin/listing_admin.hpp"

#include <optional>
#include <utility>
#include <vector>

#include "casty/cluster/system.hpp"
#include "cluster/admin/entity_rows.hpp"
#include "cluster/admin/refusal.hpp"
#include "cluster/services/entity_erasure.hpp"
#include "cluster/services/node_services.hpp"
#include "observe/json_text.hpp"
#include "observe/query.hpp"

namespace casty::cluster {

std::string listing_admin::begin(duration now, const std::string& type) {
  std::string id = pages_.new_id(now);
  start_listing(node_of(node_), type, "", expect_page(id, type));
  return id;
}

std::string listing_admin::erase(duration now, const std::string& type, const std::string& entity) {
  constexpr duration erasure_timeout = duration::seconds(30);
  std::string id = pages_.new_id(now);
  const auto done = [entity, store = expect_page(id, type)](const journal_status& status,
                                                            bool has_existed) {
    store(status, std::vector(has_existed ? 1U : 0U, entity), "");
  };
  start_erasure(casty::detail::services_of(node_), {type, entity, erasure_timeout, done});
  return id;
}

std::string listing_admin::order(duration now, work_order asked) {
  std::string id = pages_.new_id(now);
  asked.done = [store = expect_items(id, asked.type), names = names_of(asked.type)](
                   const journal_status& status, const casty::detail::work_listing& listing) {
    store(status, work_rows(listing, names), "");
  };
  start_work_order(node_of(node_), std::move(asked));
  return id;
}

std::string listing_admin::history(duration now, history_request asked) {
  std::string id = pages_.new_id(now);
  asked.done = [store = expect_items(id, asked.type), names = names_of(asked.type)](
                   const std::string& entity, const event_page& found) {
    store(found.status, history_rows(entity, found, names), "");
  };
  start_history(node_of(node_), std::move(asked));
  return id;
}

std::vector<wire::detail::named_value> listing_admin::names_of(const std::string& type) const {
  return casty::detail::cluster_services_of(node_of(node_)).hosting.names_for(type);
}

listing_callback listing_admin::expect_items(std::string id, std::string type) {
  return [next = pages_.begin(std::move(id), {std::move(type)})](
             const journal_status& status, const std::vector<std::string>& items,
             std::string next_cursor) {
    next->with_state([&](page& open, bool /*has_worker*/) {
      open = {open.type, true, status, observe::json_array(items), std::move(next_cursor)};
    });
  };
}

listing_callback listing_admin::expect_page(std::string id, std::string type) {
  return [store = expect_items(std::move(id), std::move(type))](
             const journal_status& status, std::vector<std::string> ids, std::string next_cursor) {
    for (std::string& each : ids) {
      each = observe::json_object({{"id", observe::json_string(each)},
                                   {"key", observe::json_string(observe::percent_encoded(each))}});
    }
    store(status, std::move(ids), std::move(next_cursor));
  };
}

std::string listing_admin::take_page(const std::string& id) {
  auto* const listing = pages_.find(id);
  if (listing == nullptr) {
    refuse("the node has restarted, or later listings have replaced this one; try again");
  }
  const std::optional<page> taken = listing->with_state([](page& open, bool has_worker) {
    return open.has_arrived || !has_worker ? std::optional(std::move(open)) : std::nullopt;
  });
  if (!taken) {
    return "null";
  }
  pages_.forget(id);
  if (taken->status.failed()) {
    refuse(taken->status.detail);
  }
  if (!taken->next_cursor.empty()) {
    start_listing(node_of(node_), taken->type, taken->next_cursor, expect_page(id, taken->type));
  }
  return observe::json_object(
      {{"entities", taken->entities}, {"is_last", observe::json_bool(taken->next_cursor.empty())}});
}

}  // namespace casty::cluster
