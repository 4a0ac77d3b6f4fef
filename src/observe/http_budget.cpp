#include "observe/http_budget.hpp"

#include <utility>

namespace casty::observe {

bool http_budget::share::resize(std::size_t bytes) noexcept {
  const std::size_t counted = bytes <= small_bytes ? 0 : bytes;
  if (counted > bytes_max - (budget_.bytes_ - bytes_)) {
    return false;
  }
  budget_.bytes_ += counted - std::exchange(bytes_, counted);
  return true;
}

struct http_budget::counted_event {
  counted_event(http_budget& owner, stream_event event)
      : budget(owner), memory(owner), text(std::move(event)) {
    budget.event_bytes_ += text->size();
  }
  ~counted_event() {
    budget.event_bytes_ -= text->size();
    budget.events_.erase(text.get());
  }

  http_budget& budget;
  share memory;
  stream_event text;
};

stream_event http_budget::count(stream_event event) {
  if (event->size() <= small_bytes) {
    return event;
  }
  if (const auto found = events_.find(event.get()); found != events_.end()) {
    return found->second.lock();
  }
  const auto counted = std::make_shared<counted_event>(*this, std::move(event));
  if (event_bytes_ > event_bytes_max || !counted->memory.resize(counted->text->size())) {
    return nullptr;
  }
  stream_event result(counted, counted->text.get());
  events_.emplace(result.get(), result);
  return result;
}

}  // namespace casty::observe
