#include "sharding/storage/read_model.hpp"

#include <algorithm>
#include <cstddef>

#include "core/reject_if.hpp"
#include "persistence/messages/message_format.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/worker.hpp"
#include "sharding/storage/offset_check.hpp"

namespace casty::sharding {

void read_model::move_to(const handled_events& loaded) {
  handlers_ = {};
  handled_ = loaded;
}

detail::untyped_projection read_model::make() const {
  detail::untyped_projection made = definition_.factory(part_);
  reject_if(made.every <= duration(), "shard_projection::every must be positive");
  return made;
}

// 0 for a projection without `offset`.
task<std::uint64_t> read_model::own_offset(const detail::untyped_projection& made) {
  std::uint64_t position = 0;
  if (made.offset) {
    position = co_await made.offset.run();
  }
  co_return position;
}

task<void> read_model::resume(detail::untyped_projection made) {
  if (made.offset) {
    auto reading = own_offset(made);
    const std::uint64_t position = co_await reading;
    if (position != handled_.position) {
      handled_ = {position, handled_.marker};
    }
  }
  handlers_ = std::move(made);
}

// A start with empty journals may have reset a read model before the import. So one that can be
// reset continues only if the imported events cannot build it again.
task<bool> read_model::continue_after_import(const detail::untyped_projection& made,
                                             const part_status& status) const {
  if (!made.offset && !made.on_reset) {
    co_return true;
  }
  if (!status.lacks_events || (made.offset && !made.on_page)) {
    co_return false;
  }
  if (!made.offset) {
    co_return true;
  }
  (void)co_await own_offset(made);
  co_await made.on_page.run(status.import_end);
  const std::uint64_t stored = co_await own_offset(made);
  co_return stored == status.import_end;
}

// An import into fewer parts must not leave the results of the others.
task<void> read_model::reset(const detail::untyped_projection& made,
                             std::uint32_t former_parts) const {
  co_await made.on_reset.run();
  for (std::uint32_t at = part_ + layout_->parts; at < former_parts; at += layout_->parts) {
    const detail::untyped_projection former = definition_.factory(at);
    if (former.on_reset) {
      co_await former.on_reset.run();
    }
  }
}

// A part that has lost all its data cannot be told from a new one.
task<bool> read_model::begin(detail::untyped_projection made, part_status status,
                             position_origin origin) {
  if (origin.loss_epoch == 0 && std::ranges::count(status.continued, name()) != 0) {
    const bool continues = co_await continue_after_import(made, status);
    if (continues) {
      handled_ = {status.import_end};
      handlers_ = std::move(made);
      co_return false;
    }
  }
  const bool has_new_positions = origin != position_origin();
  if (made.on_reset) {
    co_await reset(made, status.former_parts);
  }
  const std::uint64_t position = co_await own_offset(made);
  reject_if(made.on_reset && position != 0, "on_reset must set the offset of the projection to 0");
  reject_if(!made.on_reset && (has_new_positions || position != 0),
            "the projection must begin again, as after an import or a loss of events; give "
            "it an on_reset that deletes its results and its offset");
  handled_ = {};
  handlers_ = std::move(made);
  co_return true;
}

// Without replicas and a prefix, the events may belong to any actor of the journal.
void read_model::note_type(const detail::untyped_projection& running, const stored_value& event) {
  const wire::type_label& label = event.type.label();
  if (!seen_types_.insert(&label).second || label.name.starts_with("casty.") ||
      (!layout_->has_streams() && !layout_->name_prefix) || running.on_event.handles(event)) {
    return;
  }
  const std::string key = "skipped " + layout_->type + ' ' + name() + ' ' + std::string(label.name);
  if (detail::worker::current()->system.measures.is_first_report(key)) {
    log_.info(
        "a projection skips an event of its type; if it should, add the event to its protocol, "
        "with behaviors::ignore",
        {{"type", layout_->type}, {"projection", name()}, {"event", label.name}});
  }
}

// Without `on_page`, the results of each event are durable when its handler ends.
task<bool> read_model::take_page(const event_stream_page& page, permission_check check) {
  detail::untyped_projection running = std::exchange(handlers_, {});
  const std::string marker_entity = layout_->marker_entity(part_);
  handled_events reached = handled_;
  std::size_t count = 0;
  const auto advance = [&] {
    reached.last_event =
        count == 0 ? reached.last_event : identity_of_event(page.events[count - 1]);
    handled_ = reached;
  };
  permission next = permission::goes_on;
  try {
    for (; count < page.events.size() && next == permission::goes_on; ++count) {
      const positioned_event& event = page.events[count];
      if (event.entity == marker_entity) {
        reached.marker = event.sequence;
      } else if (layout_->is_in_part(event.entity, part_)) {
        if (!definition_.handles_erasures && detail::is_erased_event(event.event)) {
          throw error(errc::bad_argument, text_of_overlooked_erasure(name()));
        }
        note_type(running, event.event);
        auto handling = losses_.watch(log_, event.entity, event.event.type,
                                      [&] { return running.on_event.dispatch(event); });
        if (detail::task_access::has_frame(handling)) {
          co_await handling;
        }
      }
      reached.position = event.position;
      next = check();
    }
    if (next == permission::drops_page) {
      co_return false;
    }
    if (count != 0 && running.on_page) {
      co_await running.on_page.run(reached.position);
    }
  } catch (...) {
    const bool has_page_failed = count == page.events.size() || next != permission::goes_on;
    has_progress_ = !has_page_failed && count != 0;
    if (!has_page_failed) {
      failed_event_ = "event " + std::to_string(page.events[count].sequence) + " of '" +
                      page.events[count].entity + "'";
    }
    if (running.on_page) {
      has_page_failed ? size_.halve(count) : size_.shrink_to(count);
    } else {
      advance();
    }
    throw;
  }
  size_.grow();
  advance();
  handlers_ = std::move(running);
  co_return true;
}

task<void> read_model::take_gaps(const std::vector<event_gap>& gaps) {
  detail::untyped_projection running = std::exchange(handlers_, {});
  positioned_event report{handled_.position, {}, 0, stored_value::of(events_missed{})};
  for (const event_gap& each : gaps) {
    report.entity = each.entity;
    report.sequence = each.last;
    auto handling = running.on_event.dispatch(report);
    if (detail::task_access::has_frame(handling)) {
      co_await handling;
    }
  }
  if (!gaps.empty() && running.on_page) {
    co_await running.on_page.run(handled_.position);
  }
  handlers_ = std::move(running);
}

}  // namespace casty::sharding
