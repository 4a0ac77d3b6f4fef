#include "sharding/storage/projection_marks.hpp"

#include <vector>

#include "sharding/storage/journal_calls.hpp"
#include "sharding/storage/projection_offset.hpp"

namespace casty::sharding {

stored_snapshot retirement_after(std::uint64_t retirement) {
  return {retirement + 1, stored_value::of(projection_list())};
}

task<std::pair<projection_list, std::uint64_t>> projection_marks::load_list() const {
  auto loading =
      reply_of_journal(begin_snapshot_load(self_, store_, layout_->projection_list_entity(part_)));
  const snapshot_result found = co_await loading;
  std::pair<projection_list, std::uint64_t> list;
  if (found.newest) {
    list = {decode_own<projection_list>(found.newest->state), found.newest->sequence};
  }
  co_return list;
}

task<void> projection_marks::save_list(const projection_list& list, std::uint64_t number) const {
  return write_snapshot(self_, store_, layout_->projection_list_entity(part_),
                        {number, stored_value::of(list)}, 1);
}

// A marker is an event with an empty status. Other nodes may add markers, too.
task<std::uint64_t> projection_marks::add_marker() const {
  const std::string entity = layout_->marker_entity(part_);
  auto loading = reply_of_journal(begin_load(self_, store_, entity, 0, 1));
  const event_page page = co_await loading;
  auto adding = checked_call<journal_status>(self_, [&](reply_to<journal_status> done) {
    store_->persist(entity, page.last, std::vector(1, stored_status({})), std::move(done));
  });
  (void)co_await adding;
  if (page.last != 0) {
    store_->delete_to(entity, page.last, ignored);
  }
  co_return page.last + 1;
}

task<std::uint64_t> projection_marks::passed_marker(std::string name) const {
  auto loading =
      reply_of_journal(begin_snapshot_load(self_, store_, layout_->offset_entity(name, part_)));
  const snapshot_result found = co_await loading;
  co_return found.newest ? decode_own<offset_state>(found.newest->state).marker : 0;
}

task<std::uint64_t> projection_marks::retirement_of(std::string name) const {
  auto loading =
      reply_of_journal(begin_snapshot_load(self_, store_, layout_->retirement_entity(name, part_)));
  const snapshot_result found = co_await loading;
  co_return found.newest ? found.newest->sequence : 0;
}

task<void> projection_marks::advance_retirement(const std::string& name,
                                                std::uint64_t retirement) const {
  return write_snapshot(self_, store_, layout_->retirement_entity(name, part_),
                        retirement_after(retirement), 1);
}

task<void> projection_marks::end_retirement(const std::string& name) const {
  return write_snapshot(self_, store_, layout_->retirement_entity(name, part_), retirement_after(0),
                        0);
}

}  // namespace casty::sharding
