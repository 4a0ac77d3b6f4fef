#include "observe/io_threads.hpp"

#include <array>
#include <exception>
#include <future>
#include <optional>
#include <utility>

#include <boost/asio/post.hpp>
#include <boost/asio/thread_pool.hpp>

#include "runtime/services/thread_name.hpp"

namespace casty::observe {

namespace asio = boost::asio;

// Waiting work owns sockets, so the lanes are destroyed first.
struct io_threads::pools {
  asio::thread_pool sockets{1};
  std::array<std::optional<asio::thread_pool>, 2> lanes;
};

// The thread of the sockets starts the threads of the lanes, which inherit its name.
io_threads::io_threads() : pools_(std::make_unique<pools>()) {
  asio::post(pools_->sockets, [] { detail::name_this_thread("casty-observe"); });
}

io_threads::~io_threads() {
  pools_->sockets.stop();
  pools_->sockets.join();
}

asio::thread_pool& io_threads::sockets() noexcept { return pools_->sockets; }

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
