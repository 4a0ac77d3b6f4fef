/// @file
/// The stored form of the messages of reminders and outboxes, and their decoding by name.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "casty/core/protocol.hpp"
#include "casty/wire/codec.hpp"

namespace casty::detail {

/// Journals contain it, so new fields come last.
struct stored_message {
  /// The `description` of a traced message begins with this mark, the trace and a space. A further
  /// field would also enlarge untraced messages.
  static constexpr char trace_mark = '\t';

  std::string name = {};
  std::uint32_t version = 1;
  std::string description = {};
  std::string bytes = {};

  [[nodiscard]] std::size_t trace_bytes() const noexcept {
    return description.starts_with(trace_mark) ? description.find(' ') + 1 : 0;
  }
  [[nodiscard]] wire::type_label label() const noexcept {
    return {name, version, std::string_view(description).substr(trace_bytes())};
  }
  [[nodiscard]] byte_view view() const noexcept { return std::as_bytes(std::span(bytes)); }
};

[[nodiscard]] stored_message stored_message_of(const wire::type_label& label, byte_view bytes);

template <class Message>
[[nodiscard]] stored_message store_message(const Message& message) {
  wire::byte_buffer bytes;
  wire::detail::encode_with(bytes, message, wire::detail::origin::storage);
  return detail::stored_message_of(wire::detail::labels_of<Message>().titled, bytes.view());
}

/// The reply of an entity to a task. Nodes exchange it, so new fields come last.
struct call_result {
  errc failure = {};               // would_block: an erasure has begun, but is not finished
  std::string reason = {};         // for the user
  bool has_existed = false;        // for an erasure
  std::uint64_t records_left = 0;  // of an erasure that deletes a long history
  stored_message report = {};      // for an operator: see order_reports.hpp
};

using message_maker = void* (*)(wire::input_archive& from);

/// Decodes one message of a protocol. All fields are null if the message cannot be stored.
struct message_reader {
  bool (*is_titled)(std::string_view name) = nullptr;
  bool (*accept_title)(std::string_view name) = nullptr;
  void* (*read)(const stored_message& stored) = nullptr;
  void (*destroy)(void* message) = nullptr;
  message_maker make = nullptr;  // of the current version; only the readers of a shard have it
  const wire::type_label* label = nullptr;
  std::string_view type = {};  // in C++, for errors
};
/// In the order of the protocol.
using message_readers = std::span<const message_reader>;

template <class Message>
[[nodiscard]] void* read_storable(const stored_message& stored) {
  return new Message(wire::decode_stored<Message>(stored.label(), stored.view()));
}
template <class Message>
[[nodiscard]] constexpr message_reader reader_with(void* (*read)(const stored_message&),
                                                   message_maker make = nullptr) noexcept {
  return {&wire::is_titled<Message>,
          &wire::detail::accept_title<Message>,
          read,
          [](void* message) { delete static_cast<Message*>(message); },
          make,
          &wire::label_of<Message>,
          meta::type_name<Message>};
}

// With braces instead of the parentheses, g++ 16.2 stops with an internal compiler error.
template <class Message>
inline constexpr message_reader reminder_reader = message_reader();
template <wire::detail::storable Message>
inline constexpr message_reader reminder_reader<Message> =
    detail::reader_with<Message>(&read_storable<Message>);

template <class... Messages>
[[nodiscard]] message_readers reminder_readers(meta::type_list<Messages...> /*all*/) noexcept {
  static constexpr std::array<message_reader, sizeof...(Messages)> readers{
      reminder_reader<Messages>...};
  return readers;
}

}  // namespace casty::detail

template <>
struct casty::schema<casty::detail::stored_message> {
  static constexpr std::string_view name = "casty.message";
};
