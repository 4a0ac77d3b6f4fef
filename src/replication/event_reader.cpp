#include "replication/event_reader.hpp"

#include <string>
#include <utility>

namespace casty::replication {

namespace {

// Below the timeout of a journal operation, so that the caller gets the reason.
constexpr duration read_timeout = duration::seconds(50);
constexpr duration reply_timeout = duration::seconds(2);

}  // namespace

void event_reader::read(std::uint32_t shard, events_request request,
                        reply_to<event_stream_page> done) {
  open_read begun{shard, request, std::move(done), context_->tick + ticks_in(read_timeout)};
  ++last_number_;
  send(last_number_, open_.emplace(last_number_, std::move(begun)).first->second);
}

void event_reader::send(std::uint64_t number, open_read& read) {
  const cluster::copy_view& view = *context_->view;
  if (!view.shards.empty() && view.shards[read.shard].owner != 0) {
    read.repeat_at = context_->tick + ticks_in(reply_timeout);
    context_->out.send({view.shards[read.shard].owner, {read.shard, 0, number, read.request}});
  }
}

void event_reader::receive(std::uint64_t number, event_stream_page&& page) {
  const auto found = open_.find(number);
  if (found == open_.end()) {
    return;
  }
  if (page.status.failure == errc::unavailable) {
    found->second.repeat_at = 0;
  } else {
    found->second.done.tell(std::move(page));
    open_.erase(found);
  }
}

void event_reader::tick() {
  for (auto each = open_.begin(); each != open_.end();) {
    open_read& read = each->second;
    if (context_->tick > read.deadline) {
      read.done.tell(detail::refusal<event_stream_page>(
          {errc::unavailable, "shard " + std::to_string(read.shard) + " of '" + context_->type +
                                  "' has no primary; see: casty cluster shards"}));
      each = open_.erase(each);
      continue;
    }
    if (context_->tick >= read.repeat_at) {
      send(each->first, read);
    }
    ++each;
  }
}

}  // namespace casty::replication
