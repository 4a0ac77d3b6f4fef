#include "observe/io_threads.hpp"

#include <array>
#include <exception>
#include <future>
#include <optional>
#include <utility>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/thread_pool.hpp>

#include "os/files.hpp"
#include "runtime/services/thread_name.hpp"

namespace casty::observe {

namespace asio = boost::asio;

// Waiting work owns sockets, so the lanes are destroyed first.
struct io_threads::pools {
  asio::io_context sockets{1};
  asio::thread_pool socket_thread{1};
  std::array<std::optional<asio::thread_pool>, 2> lanes;
};

// The thread of the sockets starts the threads of the lanes, which inherit its name.
io_threads::io_threads(std::function<void(const char*)> report)
    : pools_(std::make_unique<pools>()) {
  asio::post(pools_->socket_thread, [&sockets = pools_->sockets, report = std::move(report)] {
    detail::name_this_thread("casty-observe");
    const os::file_ban ban;
    const auto work = asio::make_work_guard(sockets);
    while (!sockets.stopped()) {
      try {
        sockets.run();
      } catch (const std::exception& failed) {
        if (report == nullptr) {
          throw;
        }
        report(failed.what());
      }
    }
  });
}

io_threads::~io_threads() {
  pools_->sockets.stop();
  pools_->socket_thread.join();
}

asio::io_context& io_threads::sockets() noexcept { return pools_->sockets; }

void io_threads::run_and_wait(const std::function<void()>& work) {
  const auto task = std::make_shared<std::packaged_task<void()>>(work);
  std::future<void> ended = task->get_future();
  asio::post(pools_->sockets, [task] { (*task)(); });
  ended.get();
}

void io_threads::offload(lane chosen, std::function<void()> work, std::function<void()> done) {
  std::optional<asio::thread_pool>& pool = pools_->lanes.at(static_cast<std::size_t>(chosen));
  try {
    asio::post(pool ? *pool : pool.emplace(2), [&sockets = pools_->sockets, work = std::move(work),
                                                done = std::move(done)]() mutable {
      std::exchange(work, nullptr)();
      asio::post(sockets, std::move(done));
    });
  } catch (const std::exception&) {
    return;  // no thread is left: the client sees its connection end
  }
}

}  // namespace casty::observe
