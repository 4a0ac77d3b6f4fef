#include "casty/persistence/detail/projection_reader.hpp"

#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include "casty/persistence/projection.hpp"
#include "core/reject_if.hpp"
#include "persistence/journal_calls.hpp"
#include "persistence/messages/message_format.hpp"

namespace casty::detail {

class projection_reader::state {
 public:
  state(journal source, cell* self, event_test handles)
      : source_(std::move(source)), self_(self), handles_(handles) {}

  task<result<event_stream_page>> read(std::uint64_t previous, std::size_t count_max) {
    if (previous != position_ || last_read_.size() >= remembered_entities_max) {
      last_read_.clear();
      has_all_entities_ = previous == 0;
      position_ = previous;
    }
    auto reading = ask_journal<event_stream_page>(self_, [&](reply_to<event_stream_page> done) {
      source_->read(previous, count_max, std::move(done));
    });
    result<event_stream_page> reply = co_await reading;
    if (!reply || reply->status.failed()) {
      co_return reply;
    }
    event_stream_page page = *std::move(reply);
    if (!has_all_entities_) {
      auto meeting = meet_entities(&page);
      co_await meeting;
    }
    if (!page.status.failed()) {
      page.events = with_gaps(std::move(page.events));
    }
    co_return page;
  }

 private:
  // Their table takes up to 32 MB. An entity that it lacks costs one load.
  static constexpr std::size_t remembered_entities_max = 1'000'000;

  [[nodiscard]] static std::size_t key_of(const positioned_event& event) noexcept {
    return std::hash<std::string_view>()(event.entity);
  }

  // If the previous event of an entity still exists, an earlier run of the projection has read it.
  // The journal of `events_of` refuses loads, so its entities count as complete.
  task<void> meet_entities(event_stream_page* page) {
    std::vector<std::pair<const positioned_event*, pending<event_page>>> loads;
    for (const positioned_event& each : page->events) {
      if (last_read_.try_emplace(key_of(each), each.sequence - 1).second && each.sequence > 1) {
        loads.emplace_back(&each, begin_load(self_, source_, each.entity, each.sequence - 2, 1));
      }
    }
    for (auto& load : loads) {
      const positioned_event& first = *load.first;
      auto loading = std::move(load.second).outcome();
      const result<event_page> found = co_await loading;
      if (!found || found->status.failure == errc::unavailable) {
        page->status =
            found ? found->status : journal_status{errc::unavailable, "it has not replied"};
        last_read_.erase(key_of(first));
      } else if (!found->status.failed() &&
                 (found->events.empty() || found->first != first.sequence - 1)) {
        last_read_[key_of(first)] = 0;
      }
    }
  }

  // A gap stays open while its entity has only events of other protocols. An erasure closes it,
  // because the results of the erased events have to go anyway.
  [[nodiscard]] std::vector<positioned_event> with_gaps(std::vector<positioned_event> events) {
    std::vector<positioned_event> passed;
    passed.reserve(events.size());
    for (positioned_event& each : events) {
      std::uint64_t& last = last_read_[key_of(each)];
      if (each.sequence <= last + 1 || is_erased_event(each.event)) {
        last = each.sequence;
      } else if (handles_(each.event)) {
        stored_value notice = stored_value::of(events_missed{});
        if (!handles_(notice)) {
          reject_if(passed.empty(), text_of_gap(each));  // otherwise, the next page fails
          break;
        }
        passed.push_back({position_, each.entity, each.sequence - 1, std::move(notice)});
        last = each.sequence;
      }
      position_ = each.position;
      passed.push_back(std::move(each));
    }
    return passed;
  }

  [[nodiscard]] static std::string text_of_gap(const positioned_event& next) {
    return "the events of '" + next.entity + "' before event " + std::to_string(next.sequence) +
           " were deleted, and the projection may lack them; start it with sharded_ref::project, "
           "for which deletions wait, or add casty::events_missed to its protocol";
  }

  journal source_;
  cell* self_;
  event_test handles_;
  std::uint64_t position_ = 0;    // the end of the last page
  bool has_all_entities_ = true;  // `last_read_` has each entity up to that position
  boost::unordered_flat_map<std::size_t, std::uint64_t> last_read_;  // sequences, by `key_of`
};

projection_reader::projection_reader(journal source, cell* self, event_test handles)
    : state_(std::make_shared<state>(std::move(source), self, handles)) {}

task<result<event_stream_page>> projection_reader::read(std::uint64_t previous,
                                                        std::size_t count_max) const {
  return state_->read(previous, count_max);
}

}  // namespace casty::detail
