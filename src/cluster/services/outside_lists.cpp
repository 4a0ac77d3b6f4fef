#include "cluster/services/outside_lists.hpp"

#include <algorithm>
#include <utility>

namespace casty::cluster {

void outside_lists::keep(const std::string& type, std::uint64_t version, std::string bytes) {
  consensus::keep_list& newest = newest_[type];
  if (version >= newest.version) {
    newest = {type, version, std::move(bytes)};
    enqueue({type});
  }
}

void outside_lists::read(const std::string& type, std::function<void(std::string bytes)> done) {
  enqueue({type, std::move(done)});
}

void outside_lists::enqueue(request added) {
  const auto writes_type = [&added](const request& each) {
    return !each.done && each.type == added.type;
  };
  if (added.done || std::ranges::none_of(waiting_, writes_type)) {
    waiting_.push_back(std::move(added));
  }
  if (!is_busy_) {
    send_next();
  }
}

void outside_lists::send_next() {
  is_busy_ = !waiting_.empty();
  if (!is_busy_) {
    return;
  }
  const request next = std::move(waiting_.front());
  waiting_.pop_front();
  store_.send(next.done ? consensus::store_request(consensus::read_list{next.type})
                        : consensus::store_request(newest_.at(next.type)),
              [weak = std::weak_ptr(self_), next](const consensus::store_reply& reply) {
                if (const auto self = weak.lock()) {
                  (*self)->receive(next, reply);
                }
              });
}

void outside_lists::receive(const request& sent, const consensus::store_reply& reply) {
  if (reply.failure.empty()) {
    retries_.reset();
    send_next();
    if (sent.done) {
      sent.done(reply.list);
    }
    return;
  }
  if (!retries_.has_failed()) {
    log_.warning("the log store cannot read or write the list of a type's files; trying again",
                 {{"type", sent.type}, {"reason", reply.failure}});
  }
  enqueue(sent);  // behind the others: a full store still serves reads
  pause_ = transport_.after(retries_.next_pause(), [this] { send_next(); });
}

}  // namespace casty::cluster
