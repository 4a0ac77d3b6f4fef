#include "http/watch_feed.hpp"

#include <algorithm>
#include <cstddef>
#include <exception>
#include <span>
#include <utility>

#include "core/error_detail.hpp"
#include "runtime/system/own_actors.hpp"

namespace casty::http {

namespace {

// One thread converts the replies of all callers to JSON, so a large reply is read less often:
// the watcher pauses for one second per megabyte.
duration pause_after_reading(std::size_t bytes) {
  return std::clamp(duration::milliseconds(static_cast<std::int64_t>(bytes / 1000)),
                    duration::milliseconds(100), duration::seconds(5));
}

error current_read_failure() {
  try {
    throw;
  } catch (const error& failure) {
    return failure;
  } catch (const std::exception& failure) {
    return error(errc::no_reply, failure.what());
  } catch (...) {
    return error(errc::no_reply, "the request or its reply could not be encoded");
  }
}

}  // namespace

watch_feed::watch_feed(detail::http_watch watch, detail::request_route route, std::string fields,
                       std::function<void()> wake)
    : watch_(watch),
      type_(route.type.name),
      route_(std::move(route)),
      fields_(std::move(fields)),
      wake_(std::move(wake)) {
  route_.type.name = type_;
  decode_for(nullptr);
}

actor_ref<entity_watcher> watch_feed::start(detail::system_services* system) {
  behavior<entity_watcher> watcher = detail::watcher_of(
      [self = shared_from_this()](actor_context<entity_watcher>& ctx,
                                  detail::system_services* own) { return self->read(ctx, own); });
  return detail::ref_access::make<entity_watcher>(detail::spawn_own(system, std::move(watcher)));
}

std::optional<read_result> watch_feed::take() {
  return newest_.change([](auto& waiting) { return std::exchange(waiting, std::nullopt); });
}

void watch_feed::decode_for(const detail::http_watch_call* call) const {
  static constexpr wire::detail::value_kind kind{"the query of a request"};
  wire::detail::value_reading reading(kind, std::as_bytes(std::span(fields_)),
                                      wire::missing_fields::marked, wire::detail::origin::peer,
                                      nullptr, nullptr);
  watch_(reading.archive(), call);
}

// An exception would stop the watcher, and its streams would look healthy without any updates.
bool watch_feed::read(actor_context<entity_watcher>& ctx, detail::system_services* system) {
  if (has_given_up_) {
    return false;  // the watcher gets no reading, so it begins no further read
  }
  ++reads_begun_;
  try {
    const detail::actor_handle shard =
        route_.type.protocol == nullptr ? route_.shard
                                        : detail::find_named_shard(system, route_.type, route_.id);
    const detail::http_watch_call call{ctx, route_, shard, shared_from_this()};
    decode_for(&call);
    return shard.actor != nullptr;
  } catch (...) {
    ctx.self().tell(fail());
    return false;
  }
}

detail::watch_reading watch_feed::succeed(byte_view reply) {
  publish({reads_begun_,
           {reinterpret_cast<const char*>(reply.data()), reply.size()},
           detail::hash_of_fields(reply)});
  return {.pause = pause_after_reading(reply.size())};
}

detail::watch_reading watch_feed::fail() {
  const error failure = current_read_failure();
  // Each retry could crash further nodes.
  has_given_up_ = detail::facts_of(failure).cause == detail::failure_cause::crashes_owner;
  publish({.number = reads_begun_, .failure = std::make_unique<const error>(failure)});
  return {.failure = failure.what(), .pause = pause_after_reading(0)};
}

void watch_feed::publish(read_result newest) {
  if (!newest_.change([&](auto& waiting) { return std::exchange(waiting, std::move(newest)); })) {
    wake_();
  }
}

}  // namespace casty::http
