#include "http/event_streams.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <span>
#include <tuple>
#include <utility>

#include "core/assert.hpp"
#include "core/error_detail.hpp"
#include "http/watch_feed.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::http {

class shared_watch;

/// The route, the entity's id, and the fields, which include the `casty::caller`.
using watch_key = std::tuple<std::uintptr_t, std::string, std::string>;

struct watch_registry final : detail::metric_source {
  void add_metrics(detail::metric_list& to) override {
    to.add({"http_streams", "Open streams of server-sent events."}, {}, streams.load());
    to.add({"http_watchers", "Distinct reads that the streams of live updates follow."}, {},
           watchers.load());
  }

  std::map<watch_key, std::weak_ptr<shared_watch>> joinable;  // only for the gateway's thread
  std::atomic<std::size_t> streams = 0;
  std::atomic<std::size_t> watchers = 0;
};

namespace {

// The server ends a stream whose event exceeds its budget. Without this smaller limit, a browser
// would reconnect endlessly, and never learn the cause.
constexpr std::size_t event_json_bytes_max = std::size_t{8} << 20U;

// JSON escapes line breaks, so the text of a user cannot end the event or add a field to it.
std::string event_text(const response& given, bool has_failed) {
  CASTY_ASSERT(given.body.find_first_of("\r\n") == std::string::npos, "the JSON has one line");
  std::string text;
  if (given.status >= 400) {
    text = has_failed || given.status >= 500 ? "event: failed\n" : "event: rejected\n";
  }
  return text + "data: " + (given.body.empty() ? "null" : given.body) + "\n\n";
}

}  // namespace

problem not_watched_problem() {
  return {406, "not_watched",
          "this read has no event stream; accept application/json, or add casty::watched<Request> "
          "to the protocol of its event-sourced entities"};
}

/// One watcher and its streams. The subscriptions own it.
class shared_watch : public std::enable_shared_from_this<shared_watch> {
 public:
  shared_watch(std::shared_ptr<watch_registry> registry, watch_key key)
      : registry_(std::move(registry)), key_(std::move(key)) {
    ++registry_->watchers;
  }
  shared_watch(const shared_watch&) = delete;
  shared_watch& operator=(const shared_watch&) = delete;
  ~shared_watch() {
    retire();
    --registry_->watchers;
  }

  void start(detail::system_services* system, watched_read read,
             const observe::http_responder& responder) {
    const auto deliver_newest = [weak = weak_from_this()] {
      if (const std::shared_ptr<shared_watch> self = weak.lock()) {
        self->deliver();
      }
    };
    respond_ = std::move(read.respond);
    feed_ = std::make_shared<watch_feed>(read.watch, read.route, std::move(read.fields),
                                         [=] { responder.post(deliver_newest); });
    watcher_ = feed_->start(system);
    registry_->joinable[key_] = weak_from_this();
  }

  // A read that has already begun may lack a write that the new caller has seen. So a later stream
  // waits for the next read, and requests it.
  [[nodiscard]] std::shared_ptr<void> join(const observe::http_responder& responder) {
    stream added{responder};
    if (watcher_ && !streams_.empty()) {
      added.first_read = feed_->reads_begun() + 1;
      watcher_->tell(detail::entity_changed{});
    }
    if (failure_event_ != nullptr) {
      added.shown = failure_hash();
      responder.push(failure_event_);
    }
    const auto position = streams_.insert(streams_.end(), std::move(added));
    ++registry_->streams;
    return {this, [self = shared_from_this(), position](void* /*watch*/) {
              self->streams_.erase(position);
              --self->registry_->streams;
            }};
  }

 private:
  using shared_event = std::shared_ptr<const std::string>;

  struct stream {
    observe::http_responder responder;
    std::uint64_t first_read = 0;             // earlier replies are too old for it
    std::optional<std::uint64_t> shown = {};  // the hash of its last reply or failure
  };

  // Stops the watcher. A new stream for the same request then starts another one.
  void retire() noexcept {
    if (watcher_) {
      detail::request_stop(detail::ref_access::get(*watcher_));
      watcher_.reset();
      registry_->joinable.erase(key_);
    }
  }

  void deliver() {
    std::optional<read_result> newest = feed_->take();
    if (!newest) {
      return;
    }
    const bool has_failed = newest->failure != nullptr;
    if (has_failed &&
        detail::facts_of(*newest->failure).cause == detail::failure_cause::crashes_owner) {
      retire();
    }
    failure_event_ = has_failed ? event_of(*newest) : nullptr;
    const std::uint64_t hash = has_failed ? failure_hash() : newest->hash;
    shared_event event = failure_event_;
    for (stream& each : streams_) {
      if (each.shown != hash && (has_failed || newest->number >= each.first_read)) {
        event = event == nullptr ? event_of(*newest) : event;
        each.responder.push(event);  // it only posts, so no subscription ends during this loop
        each.shown = hash;
      }
    }
  }

  [[nodiscard]] shared_event event_of(read_result& newest) const {
    response given = respond_(std::exchange(newest.reply, {}), newest.failure.get());
    if (given.body.size() > event_json_bytes_max) {
      given = response_of({500, "too_large", "an event may have at most 8 MiB; request less data"});
    }
    return std::make_shared<const std::string>(event_text(given, newest.failure != nullptr));
  }

  [[nodiscard]] std::uint64_t failure_hash() const {
    return detail::hash_of_fields(std::as_bytes(std::span(*failure_event_)));
  }

  std::shared_ptr<watch_registry> registry_;
  watch_key key_;
  decltype(watched_read::respond) respond_;
  std::shared_ptr<watch_feed> feed_;
  std::optional<actor_ref<entity_watcher>> watcher_;  // set while new streams can join
  std::list<stream> streams_;
  shared_event failure_event_;  // null unless the last read has failed
};

event_streams::event_streams(actor_system& system)
    : system_(detail::services_of(system)), registry_(std::make_shared<watch_registry>()) {
  enlist(system_->measures.sources, registry_);
}

std::shared_ptr<void> event_streams::open(watched_read read,
                                          const observe::http_responder& responder) {
  watch_key key(reinterpret_cast<std::uintptr_t>(read.route_key), read.route.id, read.fields);
  if (const auto found = registry_->joinable.find(key); found != registry_->joinable.end()) {
    return std::shared_ptr(found->second)->join(responder);
  }
  const auto watch = std::make_shared<shared_watch>(registry_, std::move(key));
  watch->start(system_, std::move(read), responder);
  return watch->join(responder);
}

}  // namespace casty::http
