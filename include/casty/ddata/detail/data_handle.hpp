/// @file
/// The part of all handles of distributed data that does not depend on their types.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <memory>
#include <new>
#include <string>
#include <string_view>
#include <utility>

#include "casty/ddata/options.hpp"
#include "casty/runtime/ask.hpp"
#include "casty/wire/codec.hpp"

namespace casty {

class page_cursor;

namespace ddata {
class client_port;
class grant_owner;
struct structure;
}  // namespace ddata

namespace detail {

/// The numbers are stored.
enum class data_kind : std::uint8_t {
  counter = 1,
  map,
  set,
  queue,
  lock,
  semaphore,
  barrier,
  failed_queue,
  topic,
};

/// The functions of the handles.
enum class data_call : std::uint8_t {
  increment,
  decrement,
  get,
  put,
  add,
  contains,
  erase,
  remove,
  compare_and_set,
  size,
  pages,
  destroy,
  enqueue,
  peek,
  dequeue,
  reserve,
  ack,
  nack,
  acquire,
  try_acquire,
  hold,
  try_hold,
  release,
  expire,
  extend,
  fail,
  fail_first,
  retry_failed,
  publish,
  subscribe,
  unsubscribe,
  watch,
  unwatch,
  arrive,
};

/// A type of keys or values.
struct data_codec {
  const wire::type_label* label;
  void (*encode)(wire::byte_buffer& to, const void* value);
  /// Converts the bytes of another schema to the current one.
  void (*recode)(wire::byte_buffer& to, const wire::type_label& stored, byte_view bytes,
                 bool skips_fields);
  wire::detail::spelling spelled = {};
  const wire::detail::stored_labels& (*stored)() = nullptr;
};

struct data_arguments {
  const void* key = nullptr;
  const void* value = nullptr;
  const void* expected = nullptr;
  std::int64_t number = 0;
  duration wait = {};  // for other owners, elements or parties
  const page_cursor* cursor = nullptr;
  duration lifetime = duration::max();
  duration delay = {};
};

/// The result of an operation, without its type.
struct data_outcome {
  std::uint64_t number = 0;
  const wire::type_label* label = nullptr;  // of `value`; null: there is no value
  byte_view value = {};
  std::shared_ptr<ddata::grant_owner> owner = {};  // of a new grant
  page_cursor* next = nullptr;
  bool skips_fields = true;  // those of `value` that the handle does not know
};

/// The type of a reply.
struct data_reply : reply_operations {
  void (*construct)(void* storage, data_outcome& outcome);
};

template <class Reply>
[[nodiscard]] constexpr data_reply data_reply_with(void (*construct)(void*, data_outcome&)) {
  reply_operations operations = reply_operations_of<Reply>;
  operations.request = "distributed data:";
  operations.bytes += lookup_target_bytes;
  operations.chain = detail::chain_of(operations.bytes);
  return {operations, construct};
}

template <class Reply, Reply (*Make)(data_outcome&)>
inline constexpr data_reply data_reply_of = detail::data_reply_with<Reply>(
    [](void* storage, data_outcome& outcome) { ::new (storage) Reply(Make(outcome)); });

template <class Number>
[[nodiscard]] Number number_in(data_outcome& outcome) {
  return static_cast<Number>(outcome.number);
}

struct data_subscriber;

struct data_definition {
  data_kind kind;
  std::string_view name;
  const structure_options* options;
  const data_codec* keys = nullptr;
  const data_codec* values = nullptr;
  std::uint32_t permits = 0;
};

/// @thread  Any.
class data_handle {
 public:
  /// @throws  `casty::error` with bad_name or bad_argument.
  data_handle(const std::shared_ptr<ddata::client_port>& port, const data_definition& definition);

  [[nodiscard]] std::string_view name() const noexcept;

  template <class Reply, Reply (*Make)(data_outcome&) = &detail::number_in<Reply>>
  [[nodiscard]] future<Reply> call(data_call function, const data_arguments& arguments = {}) const {
    return ask_access::make<future<Reply>>(begin(function, data_reply_of<Reply, Make>, arguments));
  }

  /// Begins or ends the subscription of an actor, or of an entity.
  [[nodiscard]] future<bool> call_for(data_call function, const data_subscriber& subscriber,
                                      const void* key = nullptr) const;
  [[nodiscard]] future<bool> call_for_entity(data_call function, std::string_view type,
                                             std::string_view id) const;

  /// A new owner of grants. They end with it.
  [[nodiscard]] std::shared_ptr<ddata::grant_owner> new_owner() const;
  /// The handle of the failed elements of this queue.
  [[nodiscard]] data_handle failed() const;

 private:
  [[nodiscard]] ask_state* begin(data_call function, const data_reply& reply,
                                 const data_arguments& arguments) const;

  std::shared_ptr<const ddata::structure> structure_;
};

/// Ends or extends the oldest grant of an owner. The result is false if it had none.
///
/// @throws  `casty::error` with already_taken if `owner` is null.
[[nodiscard]] future<bool> end_grant(const std::shared_ptr<ddata::grant_owner>& owner,
                                     data_call function, duration delay = {});

}  // namespace detail

}  // namespace casty
