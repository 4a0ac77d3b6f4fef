/// @file
/// Carries out `casty entities`, and the options of `casty entity`. The node keeps the cursors,
/// which may be too long for a request.
#pragma once

#include <string>

#include "casty/actor.hpp"
#include "cluster/admin/admin_jobs.hpp"
#include "cluster/admin/value_admin.hpp"
#include "cluster/services/entity_listing.hpp"
#include "cluster/services/entity_orders.hpp"
#include "observe/event_text.hpp"

namespace casty::cluster {

/// @thread  The event loop.
class listing_admin {
 public:
  explicit listing_admin(actor_system& node) noexcept : node_(node), values_(node) {}

  /// Begins to read the first page, and returns the id of the listing.
  [[nodiscard]] std::string begin(duration now, const std::string& type);
  /// Begins an erasure, and returns the id of a listing. Its page has the entity if it has existed.
  [[nodiscard]] std::string erase(duration now, const std::string& type, const std::string& entity);
  /// Begins a `work_order`, and returns the id of a listing. Its page has `work_rows`.
  [[nodiscard]] std::string order(duration now, work_order asked);
  /// The same for `history_rows`.
  [[nodiscard]] std::string history(duration now, history_request asked);
  /// A JSON object with `entities` and `is_last`; `null` until the page has arrived. Then the
  /// listing continues with the next page.
  ///
  /// @throws  `request_refusal` if the listing has failed, or is unknown.
  [[nodiscard]] std::string take_page(const std::string& id);

  [[nodiscard]] value_admin& values() noexcept { return values_; }

 private:
  struct page {
    std::string type;
    bool has_arrived = false;
    journal_status status = {errc::system_terminated, "the node terminates"};
    std::string entities = {};  // in JSON
    std::string next_cursor = {};
  };

  [[nodiscard]] std::vector<wire::detail::named_value> names_of(const std::string& type) const;
  /// The callback takes items in JSON, in place of ids.
  [[nodiscard]] listing_callback expect_items(std::string id, std::string type);
  [[nodiscard]] listing_callback expect_page(std::string id, std::string type);

  actor_system& node_;
  admin_jobs<page> pages_;  // the open one of each listing
  value_admin values_;
};

}  // namespace casty::cluster
