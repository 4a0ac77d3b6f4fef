// Pipes with keys. Such a pipe wraps an ordinary one, so other pipes need no space for a key.
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "casty/runtime/detail/mapped_pipe.hpp"
#include "core/assert.hpp"
#include "runtime/actor/timers.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/stashed_results.hpp"

namespace casty::detail {

// The pipes share it with their actor, because a restart ends the timers before the pipes.
struct pipe_keys {
  using table = std::map<std::string, pipe*, std::less<>>;
  table by_key;
};

namespace {

struct pipe_deleter {
  void operator()(pipe* mapper) const noexcept { mapper->destroy(mapper); }
};
using owned_pipe = std::unique_ptr<pipe, pipe_deleter>;

// A pipe releases its key before its mapper runs or is destroyed. So the mapper and its destructor
// can use any key, and never reach their own pipe.
class keyed_pipe : public pipe {
 public:
  explicit keyed_pipe(owned_pipe mapper) noexcept
      : pipe{&make_message, &destroy_keyed}, mapper_(std::move(mapper)) {
    is_urgent = mapper_->is_urgent;
  }

  // Returns the pipe that had the key, or null.
  [[nodiscard]] pipe* take_key(std::shared_ptr<pipe_keys> keys, std::string_view key) {
    entry_ = keys->by_key.try_emplace(std::string(key)).first;
    keys_ = std::move(keys);
    pipe* const earlier = std::exchange(entry_->second, this);
    if (earlier != nullptr) {
      static_cast<keyed_pipe*>(earlier)->keys_.reset();
    }
    return earlier;
  }

  void release_key() noexcept {
    if (keys_ != nullptr) {
      CASTY_ASSERT(entry_->second == this, "a key belongs to one pipe");
      keys_->by_key.erase(entry_);
      keys_.reset();
    }
  }

 private:
  static envelope* make_message(pipe* self, const actor_handle& to, ask_state* block,
                                const ask_failure& failure) {
    auto* const keyed = static_cast<keyed_pipe*>(self);
    work_origin& origin = worker::current()->origin;
    if (keyed->keys_ != nullptr) {
      origin.key = keyed->entry_->first;
      origin.has_key = true;
    }
    keyed->release_key();
    return keyed->mapper_->make(keyed->mapper_.get(), to, block, failure);
  }
  static void destroy_keyed(pipe* self) noexcept {
    const std::unique_ptr<keyed_pipe> keyed(static_cast<keyed_pipe*>(self));
    keyed->release_key();
  }

  owned_pipe mapper_;
  std::shared_ptr<pipe_keys> keys_;  // null: it has no key
  pipe_keys::table::iterator entry_;
};

const std::shared_ptr<pipe_keys>& pipe_keys_of(cell* actor) {
  std::unique_ptr<timers_of_actor>& timers = rare_data_of(actor).timers;
  if (timers == nullptr) {
    timers = std::make_unique<timers_of_actor>();
  }
  if (timers->pipes == nullptr) {
    timers->pipes = std::make_shared<pipe_keys>();
  }
  return timers->pipes;
}

// Must not throw, because the key already refers to the pipe.
void start_pipe(cell* actor, ask_state* block, pipe* mapper) noexcept {
  if (block->of_thread) {
    pipe_future(block, actor, mapper);
  } else {
    pipe_reply(block, mapper);
  }
}

}  // namespace

void pipe_with_key(cell* actor, std::string_view key, ask_handle& asked, pipe* mapper) {
  owned_pipe inner(mapper);
  owned_pipe keyed(new keyed_pipe(std::move(inner)));
  pipe* const earlier = static_cast<keyed_pipe&>(*keyed).take_key(pipe_keys_of(actor), key);
  start_pipe(actor, asked.release(), keyed.release());
  if (earlier != nullptr) {
    discard_pipe(actor, earlier);
  }
}

bool cancel_pipe(cell* actor, std::string_view key) noexcept {
  const bool was_stashed = drop_stashed_results(actor, work_kind::pipe, key);
  const timers_of_actor* const timers =
      actor->rare == nullptr ? nullptr : actor->rare->timers.get();
  if (timers == nullptr || timers->pipes == nullptr) {
    return was_stashed;
  }
  const auto found = timers->pipes->by_key.find(key);
  if (found == timers->pipes->by_key.end()) {
    return was_stashed;
  }
  auto* const cancelled = static_cast<keyed_pipe*>(found->second);
  cancelled->release_key();
  discard_pipe(actor, cancelled);
  return true;
}

}  // namespace casty::detail
