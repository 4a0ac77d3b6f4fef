/// @file
/// The threads of an observer or a gateway: one for its sockets, and others for replies that take a
/// while.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

namespace boost::asio {
class io_context;
}  // namespace boost::asio

namespace casty::observe {

/// Each lane has its own threads, so that a slow inspection does not delay a health check.
enum class lane : std::uint8_t { checks, inspections };

class io_threads {
 public:
  /// @param report  Gets the text of an exception on the thread of the sockets, as for a lack of
  ///                memory. The thread then continues.
  explicit io_threads(std::function<void(const char*)> report = nullptr);
  /// Waits for work that has begun, and drops all other work.
  ~io_threads();

  [[nodiscard]] boost::asio::io_context& sockets() noexcept;
  /// Runs `work` on the thread of the sockets, and waits for it. From any other thread.
  void run_and_wait(const std::function<void()>& work);
  /// Runs `work` on a thread of the lane, and then `done` on the thread of the sockets, which also
  /// calls this function. The threads of a lane start when it is first used.
  void offload(lane chosen, std::function<void()> work, std::function<void()> done);

 private:
  struct pools;

  std::unique_ptr<pools> pools_;
};

}  // namespace casty::observe
