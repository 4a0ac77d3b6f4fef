#include "persistence/messages/message_format.hpp"

#include <algorithm>

#include <boost/container/small_vector.hpp>

#include "casty/persistence/command_context.hpp"
#include "wire/label_marks.hpp"

namespace casty::detail {

namespace {

constexpr std::size_t numbers_bytes_max = 80;  // of one reminder, delivery or mark

std::size_t bytes_with_numbers(const stored_message& message) noexcept {
  return numbers_bytes_max + message.name.size() + message.description.size() +
         message.bytes.size();
}

}  // namespace

std::size_t bytes_of(const stored_reminder& reminder) noexcept {
  return reminder.key.size() + bytes_with_numbers(reminder.message);
}

std::size_t bytes_of(const stored_delivery& delivery) noexcept {
  return delivery.type.size() + delivery.id.size() + bytes_with_numbers(delivery.message);
}

std::size_t bytes_of(const received_mark& mark) noexcept {
  return numbers_bytes_max + mark.sender.size();
}

stored_message stored_message_of(const wire::type_label& label, byte_view bytes) {
  return {std::string(label.name), label.version, std::string(label.description),
          std::string(reinterpret_cast<const char*>(bytes.data()), bytes.size())};
}

bool is_open_call(const stored_reminder& reminder) noexcept {
  return reminder.message.name == wire::name_of<stored_call>;
}

stored_call call_in(const stored_reminder& reminder) {
  return wire::decode_stored<stored_call>(reminder.message.label(), reminder.message.view());
}

std::string item_of_reminder(std::string_view key) {
  return key.starts_with(call_prefix) ? std::string("call:").append(key.substr(call_prefix.size()))
                                      : std::string("reminder:").append(key);
}

std::string note_key_of_reminder(std::string_view key) {
  return std::string(note_prefix).append(item_of_reminder(key));
}

std::string note_key_of_sender(std::string_view sender) {
  return std::string(note_prefix).append("incoming:").append(sender);
}

stored_reminder as_reminder(std::string key, const attempt_note& note) {
  return {std::move(key), store_message(note), never_due};
}

attempt_note note_in(const stored_reminder& stored) {
  bool has_skipped = false;
  return wire::decode_stored<attempt_note>(stored.message.label(), stored.message.view(),
                                           &has_skipped);
}

stored_value messages_event(const messages_record& record) { return stored_value::of(record); }

std::optional<messages_record> messages_in(const stored_value& event) {
  if (event.type.label().name != wire::name_of<messages_record>) {
    return std::nullopt;
  }
  return wire::decode_stored<messages_record>(event.type.label(), event.bytes);
}

stored_value erased_event() { return stored_value::of(entity_erased()); }

bool is_erased_event(const stored_value& event) {
  return event.type.label().name == wire::name_of<entity_erased>;
}

bool may_leave_blank(const stored_type& last_event) noexcept {
  const std::string_view name = last_event.label().name;
  return name == wire::name_of<messages_record> || name == wire::name_of<entity_erased>;
}

namespace {

using reader_positions = boost::container::small_vector<std::size_t, 2>;

// Messages of a protocol may share their name. Then the one with the stored fields is meant.
[[nodiscard]] std::size_t choose_by_fields(message_readers readers, const reader_positions& named,
                                           const wire::type_label& stored) {
  const std::string schema = wire::schema_without_mark(stored.description);
  const auto has_fields = [&](std::size_t at) {
    const wire::type_label& label = *readers[at].label;
    return label.version == stored.version && label.description == schema;
  };
  if (std::ranges::count_if(named, has_fields) == 1) {
    return *std::ranges::find_if(named, has_fields);
  }
  std::string types;
  for (const std::size_t each : named) {
    types.append(types.empty() ? "" : " or ").append(readers[each].type);
  }
  throw error(errc::schema_mismatch, "the message " + std::string(stored.name) + " could be " +
                                         types + "; give each one its own name in casty::schema");
}

}  // namespace

decoded_message read_message(message_readers readers, const stored_message& stored) {
  for (const auto test : {&message_reader::is_titled, &message_reader::accept_title}) {
    reader_positions named;
    for (std::size_t at = 0; at < readers.size(); ++at) {
      if (readers[at].read != nullptr && (readers[at].*test)(stored.name)) {
        named.push_back(at);
      }
    }
    if (!named.empty()) {
      const std::size_t at =
          named.size() == 1 ? named.front() : choose_by_fields(readers, named, stored.label());
      return {at, {readers[at].read(stored), readers[at].destroy}};
    }
  }
  throw error(errc::unknown_type,
              readers.empty() ? "an actor with reminders needs a handler with a command_context"
                              : "the protocol of the receiver has no message " + stored.name);
}

}  // namespace casty::detail
