/// @file
/// The shared state of one ask: the asker's side, the reference counts of the repliers, and storage
/// for the reply. The same block travels back to the asker as the envelope of the reply.
///
/// The runtime allocates and frees it.
#pragma once

#include <cstdint>
#include <type_traits>

#include "casty/core/detail/envelope.hpp"
#include "casty/core/duration.hpp"

namespace casty::detail {

struct system_services;
struct worker_inbox;
struct ask_state;

struct timer_node {
  timer_node* next = nullptr;
  timer_node* previous = nullptr;
  std::int64_t due = 0;
};

// The state of an ask on the asker's side. Only the thread that runs the asker changes it. Asks
// from threads that do not run actors use `word` instead. `deliver_reply` takes its slow path for
// all phases from `expired` on.
enum class ask_phase : std::uint8_t {
  open,       // nothing waits for the reply yet
  awaited,    // a coroutine of the asker is suspended until the reply arrives
  piped,      // the reply becomes a message to the asker
  ready,      // the reply, or the failure, has arrived
  expired,    // the asker has been notified of the timeout; the reply may still arrive
  abandoned,  // the asker has discarded the ask
  gathered,   // a part of an `ask_all` or `ask_any`, which waits for it
  outrun,     // a part of an `ask_any` that has another reply; its reply is not a dead letter
};

// Turns the reply to an ask into a message to the asker. A pipe is destroyed at the latest with the
// incarnation of the asker that created it.
struct pipe {
  // Makes the message from the reply in `block`, or from `failure`, and seals it in an envelope.
  // Null if the mapper returns nothing.
  envelope* (*make)(pipe* self, const actor_handle& to, ask_state* block,
                    const ask_failure& failure);
  void (*destroy)(pipe* self) noexcept;
  envelope* holder = nullptr;  // points to this pipe: the head of the ask, or a `piped_end`
  pipe* next = nullptr;        // next pipe of the same actor
  pipe** link = nullptr;       // the pointer in that list which points to this pipe
  bool is_urgent = false;      // the type of its message is urgent
  std::uint64_t stamp : 56 = 0;  // see runtime/state/owned_work.hpp
};

// Threads: the reply and `failure` belong to the thread that has won the right to reply, later to
// the asker. `ref_count`, `holders`, `has_replier`, and the `word` of a future are atomic. `timer`
// belongs to the worker of `home`, but any thread may read its `due`: see ask_deadlines.hpp. Only
// the asker uses the other members.
struct ask_state {
  // `operations` points to `reply_operations`, and `tag` is the packed timeout. `actor` is the
  // asker; if a thread has asked, it is the receiver of the request.
  envelope head;
  std::uint32_t ref_count;  // number of copies of the reply_to
  std::uint32_t holders;    // owners: all copies together, a reply in transit, a future, a guard
  union {
    std::uint32_t word;              // future: see future.cpp
    std::uint32_t asked_generation;  // ask of an actor
  };
  std::uint8_t has_replier;  // set by the first reply, which wins
  errc failure;              // errc{} if the block holds a reply
  ask_phase phase : 7;
  bool has_timeout : 1;  // ask of an actor
  bool of_thread;        // the asker is a thread that does not run actors: a future
  timer_node timer;      // `due` is the deadline
  worker_inbox* home;    // valid even after the system has terminated; its worker runs the timeout
  void* waiting;         // awaited: the coroutine; piped: the pipe; `then`: the callback
  union {
    void (*then)(ask_state* block, errc failure) noexcept;  // future
    cell* receiver;                                         // ask of an actor
  };
};

struct reply_operations : message_operations {
  std::string_view request;  // for error texts; empty if the reply does not belong to an ask
  bool has_own_reply = false;  // the type of the reply is in the namespace casty
  bool has_entity_id = false;  // at the end of the block: see `name_entity`
  bool is_fan_out = false;     // these are `fan_out_operations`
};

// The name of a request in error texts.
template <class Request>
inline constexpr std::string_view request_name = meta::type_name<Request>;
template <>
inline constexpr std::string_view request_name<void> = {};

template <class Reply>
inline constexpr std::uint32_t reply_offset =
    (sizeof(ask_state) + alignof(Reply) - 1) / alignof(Reply) * alignof(Reply);

template <class Reply>
inline constexpr std::uint32_t reply_bytes =
    (reply_offset<Reply> + static_cast<std::uint32_t>(sizeof(Reply)) + block_unit - 1) /
    block_unit * block_unit;

template <class Reply, class Request = void>
inline constexpr reply_operations reply_operations_of{
    {destructor_of<Reply>, reply_offset<Reply>, reply_bytes<Reply>,
     detail::chain_of(reply_bytes<Reply>), meta::type_name<Reply>},
    request_name<Request>,
    is_own_message<Reply>};

inline constexpr std::uint32_t entity_id_text_bytes = block_unit;

// The same for an ask to an entity.
template <class Reply, class Request>
inline constexpr reply_operations entity_reply_operations_of{
    {destructor_of<Reply>, reply_offset<Reply>, reply_bytes<Reply> + entity_id_text_bytes,
     detail::chain_of(reply_bytes<Reply> + entity_id_text_bytes), meta::type_name<Reply>},
    request_name<Request>,
    is_own_message<Reply>,
    true};
// Copies the beginning of the id into the block, for the text of errors.
void name_entity(ask_state* block, std::string_view id) noexcept;

template <class Reply>
[[nodiscard]] Reply& stored_reply(ask_state* block) noexcept {
  return *std::launder(
      reinterpret_cast<Reply*>(reinterpret_cast<unsigned char*>(block) + reply_offset<Reply>));
}

// Makes the second reply a dead letter. Always returns false.
[[nodiscard]] bool refuse_second_reply(ask_state* block,
                                       const message_operations& operations) noexcept;
// Acquires the right to reply. Returns true for the first reply through any copy. Otherwise the
// reply becomes a dead letter, and the function returns false.
[[nodiscard]] inline bool begin_reply(ask_state* block,
                                      const message_operations& operations) noexcept {
  std::uint8_t previous = 0;
  if (__atomic_load_n(&block->ref_count, __ATOMIC_ACQUIRE) == 1) {
    previous = __atomic_load_n(&block->has_replier, __ATOMIC_ACQUIRE);
    __atomic_store_n(&block->has_replier, std::uint8_t{1}, __ATOMIC_RELAXED);
  } else {
    previous = __atomic_exchange_n(&block->has_replier, std::uint8_t{1}, __ATOMIC_ACQ_REL);
  }
  return previous == 0 || refuse_second_reply(block, operations);
}
// Sends the reply, or the failure, to the asker, and releases the caller's reference. If the
// replying actor defers its replies, the reply is sent later: see deferred_replies.hpp.
void finish_reply(ask_state* block, errc failure) noexcept;
// Sends a reply that is a message to an actor; also deferred if the replying actor defers its
// replies.
void post_reply(cell* actor, std::uint32_t generation, envelope* message) noexcept;
// Count the copies of a reply_to. If the last copy is dropped without a reply, the ask fails.
void add_reference(ask_state* block) noexcept;
void drop_reference(ask_state* block) noexcept;
// See `reply_to::is_late`.
[[nodiscard]] bool is_late(const ask_state* block) noexcept;
// For `reply_to::fail`. The first function releases the caller's reference, like `finish_reply`.
void give_failure(ask_state* block, const error& failure) noexcept;
void refuse_failure(cell* receiver, std::uint32_t generation, const message_operations& operations,
                    const error& failure) noexcept;
// @throws  `casty::error` with bad_argument if the error has no code.
void check_failure(const error& failure);
// Makes a reply without a waiting asker a dead letter.
void refuse_reply(worker_inbox* home, const message_operations& operations) noexcept;

}  // namespace casty::detail
