#include "cluster/admin/listing_admin.hpp"

#include <algorithm>
#include <mutex>
#include <utility>
#include <vector>

#include "casty/cluster/system.hpp"
#include "cluster/admin/refusal.hpp"
#include "cluster/services/entity_erasure.hpp"
#include "observe/json_text.hpp"
#include "observe/local_server.hpp"
#include "observe/query.hpp"

namespace casty::cluster {

struct listing_admin::page {
  std::string id;
  std::string type;
  std::weak_ptr<void> callback;  // a node that terminates destroys it without a call

  std::mutex mutex;  // for the fields below, until the page has arrived
  bool has_arrived = false;
  journal_status status = {errc::system_terminated, "the node terminates"};
  std::string entities;  // in JSON
  std::string next_cursor;
};

std::string listing_admin::new_id(duration now) {
  last_id_ = std::max(last_id_ + 1, now.count());
  return std::to_string(last_id_);
}

std::string listing_admin::begin(duration now, const std::string& type) {
  std::string id = new_id(now);
  start_listing(node_of(node_), type, "", expect_page(id, type));
  return id;
}

std::string listing_admin::erase(duration now, const std::string& type, const std::string& entity) {
  constexpr duration erasure_timeout = duration::seconds(30);
  std::string id = new_id(now);
  const auto done = [entity, store = expect_page(id, type)](const journal_status& status,
                                                            bool has_existed) {
    store(status, std::vector(has_existed ? 1U : 0U, entity), "");
  };
  start_erasure(casty::detail::services_of(node_), {type, entity, erasure_timeout, done});
  return id;
}

listing_callback listing_admin::expect_page(std::string id, std::string type) {
  const auto next = std::make_shared<page>();
  const auto lifetime = std::make_shared<bool>();
  next->id = std::move(id);
  next->type = std::move(type);
  next->callback = lifetime;
  if (pages_.size() == observe::local_server::clients_max) {
    pages_.pop_front();
  }
  pages_.push_back(next);
  return [next, lifetime](const journal_status& status, std::vector<std::string> ids,
                          std::string next_cursor) {
    for (std::string& each : ids) {
      each = observe::json_object({{"id", observe::json_string(each)},
                                   {"key", observe::json_string(observe::percent_encoded(each))}});
    }
    const std::lock_guard lock(next->mutex);
    next->has_arrived = true;
    next->status = status;
    next->entities = observe::json_array(ids);
    next->next_cursor = std::move(next_cursor);
  };
}

std::string listing_admin::take_page(const std::string& id) {
  const auto found = std::ranges::find(pages_, id, &page::id);
  if (found == pages_.end()) {
    refuse("the node has restarted, or later listings have replaced this one; try again");
  }
  page& open = **found;
  if (const std::lock_guard lock(open.mutex); !open.has_arrived && !open.callback.expired()) {
    return "null";
  }
  const std::shared_ptr<page> taken = std::move(*found);
  pages_.erase(found);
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
