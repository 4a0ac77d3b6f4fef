/// @file
/// The actor's side of a stream of server-sent events: it reads an entity after each change, at a
/// limited rate, and keeps the newest result for the gateway's thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "casty/http/detail/typed_watch.hpp"
#include "runtime/services/measures.hpp"

namespace casty::http {

struct read_result {
  std::uint64_t number = 0;  // of the read, counted from 1
  std::string reply = {};
  std::uint64_t hash = 0;  // of the reply
  std::unique_ptr<const error> failure = {};
};

/// The watcher keeps its feed alive, so a feed may outlive its gateway.
///
/// @thread  Any.
class watch_feed final : public detail::http_readings,
                         public std::enable_shared_from_this<watch_feed> {
 public:
  /// @param fields  The encoded request, with `missing_fields::marked`.
  /// @param wake    Runs in the watcher when a result arrives and no other one is waiting.
  /// @throws        The exception from decoding the fields.
  watch_feed(detail::http_watch watch, detail::request_route route, std::string fields,
             std::function<void()> wake);

  /// Spawns the watcher. Stop that actor to end the watch.
  ///
  /// @throws  `casty::error` with system_terminated.
  [[nodiscard]] actor_ref<entity_watcher> start(detail::system_services* system);
  [[nodiscard]] std::uint64_t reads_begun() const noexcept { return reads_begun_; }
  [[nodiscard]] std::optional<read_result> take();

 private:
  void decode_for(const detail::http_watch_call* call) const;
  [[nodiscard]] bool read(actor_context<entity_watcher>& ctx, detail::system_services* system);
  detail::watch_reading succeed(byte_view reply) override;
  detail::watch_reading fail() override;
  void publish(read_result newest);

  detail::http_watch watch_;
  std::string type_;  // `route_` refers to it
  detail::request_route route_;
  std::string fields_;
  std::function<void()> wake_;
  std::atomic<std::uint64_t> reads_begun_ = 0;
  detail::locked<std::optional<read_result>> newest_;
  bool has_given_up_ = false;  // only the watcher uses it
};

}  // namespace casty::http
