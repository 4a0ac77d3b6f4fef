/// @file
/// Calls the user's functions of one projection in one part, and keeps their position.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "casty/persistence/detail/lost_fields_log.hpp"
#include "sharding/storage/gap_search.hpp"
#include "sharding/storage/projection_offset.hpp"
#include "sharding/storage/type_projections.hpp"

namespace casty::sharding {

/// The tasks throw the exceptions of the user's functions. Handlers may keep results for `on_page`,
/// so an exception ends them, and so does a page that does not reach that call.
class read_model {
 public:
  /// Tells whether the next event of a page may be handled.
  enum class permission : std::uint8_t { goes_on, ends_page, drops_page };
  using permission_check = detail::shared_function<permission()>;

  /// @param layout  Outlives this object.
  read_model(logger log, const storage_layout& layout, std::uint32_t part,
             projection_definition definition)
      : log_(std::move(log)), layout_(&layout), part_(part), definition_(std::move(definition)) {}

  [[nodiscard]] const std::string& name() const noexcept { return definition_.name; }
  [[nodiscard]] const handled_events& handled() const noexcept { return handled_; }
  [[nodiscard]] bool has_handlers() const noexcept { return handlers_.on_event.handles != nullptr; }
  [[nodiscard]] duration every() const noexcept { return handlers_.every; }
  [[nodiscard]] std::size_t page_size() const noexcept { return size_.count(); }
  /// Names the event whose handler has thrown last; empty if another function has.
  [[nodiscard]] std::string take_failed_event() noexcept {
    return std::exchange(failed_event_, {});
  }
  /// Whether the last page that has failed had a beginning that succeeded.
  [[nodiscard]] bool take_progress() noexcept { return std::exchange(has_progress_, false); }

  /// Ends the handlers.
  void move_to(const handled_events& loaded);
  /// Calls the factory. One of the next two functions must follow.
  [[nodiscard]] detail::untyped_projection make() const;
  /// For a projection with a stored offset.
  [[nodiscard]] task<void> resume(detail::untyped_projection made);
  /// For one without. False if it continues behind an import, and true if it begins at the first
  /// event.
  [[nodiscard]] task<bool> begin(detail::untyped_projection made, part_status status,
                                 position_origin origin);

  /// False if the page was dropped.
  [[nodiscard]] task<bool> take_page(const event_stream_page& page, permission_check check);
  [[nodiscard]] task<void> take_gaps(const std::vector<event_gap>& gaps);

 private:
  [[nodiscard]] static task<std::uint64_t> own_offset(const detail::untyped_projection& made);
  [[nodiscard]] task<bool> continue_after_import(const detail::untyped_projection& made,
                                                 const part_status& status) const;
  [[nodiscard]] task<void> reset(const detail::untyped_projection& made,
                                 std::uint32_t former_parts) const;
  /// Logs a type of event that the handlers skip.
  void note_type(const detail::untyped_projection& running, const stored_value& event);

  logger log_;
  detail::lost_fields_log losses_;
  const storage_layout* layout_;
  std::uint32_t part_;
  projection_definition definition_;
  detail::untyped_projection handlers_ = {};
  handled_events handled_;
  detail::page_size size_;
  bool has_progress_ = false;
  std::string failed_event_;
  std::set<const wire::type_label*> seen_types_;
};

}  // namespace casty::sharding
