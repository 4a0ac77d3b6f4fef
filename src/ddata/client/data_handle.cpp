// Encodes the operations of the handles, on the thread of the caller.
#include "casty/ddata/detail/data_handle.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "casty/ddata/page.hpp"
#include "ddata/client/client_port.hpp"
#include "ddata/client/gathering.hpp"
#include "ddata/client/grant_owner.hpp"

namespace casty::detail {

namespace {

using ddata::op_code;

constexpr std::size_t key_bytes_max = std::size_t{64} << 10U;
constexpr std::size_t value_bytes_max = std::size_t{1} << 20U;

op_code op_code_of(data_call function, data_kind kind) noexcept {
  switch (function) {
    case data_call::increment:
      return op_code::counter_add;
    case data_call::decrement:
      return op_code::counter_subtract;
    case data_call::get:
      return kind == data_kind::counter ? op_code::counter_get : op_code::get;
    case data_call::put:
    case data_call::add:
      return op_code::put;
    case data_call::contains:
      return op_code::contains;
    case data_call::erase:
    case data_call::remove:
      return op_code::erase;
    case data_call::compare_and_set:
      return op_code::compare_and_set;
    case data_call::size:
      return op_code::size;
    case data_call::pages:
      return op_code::page;
    case data_call::destroy:
      return op_code::destroy;
    case data_call::enqueue:
      return op_code::enqueue;
    default:
      return op_code::peek;
  }
}

// Holds the encoded key and values of one operation. Serialization functions of users may call
// handles, so the buffer of the thread is taken, not shared.
class encoded_arguments {
 public:
  encoded_arguments(const ddata::structure& target, const data_arguments& arguments)
      : buffer_(std::move(spare())) {
    buffer_.clear();
    key_end_ = add(target.keys, arguments.key);
    value_end_ = add(target.values, arguments.value);
    (void)add(target.values, arguments.expected);
  }
  encoded_arguments(const encoded_arguments&) = delete;
  encoded_arguments& operator=(const encoded_arguments&) = delete;
  encoded_arguments(encoded_arguments&&) = delete;
  encoded_arguments& operator=(encoded_arguments&&) = delete;
  ~encoded_arguments() {
    if (buffer_.size() <= key_bytes_max) {
      spare() = std::move(buffer_);
    }
  }

  [[nodiscard]] std::string_view key() const { return text().substr(0, key_end_); }
  [[nodiscard]] std::string_view value() const {
    return text().substr(key_end_, value_end_ - key_end_);
  }
  [[nodiscard]] std::string_view expected() const { return text().substr(value_end_); }

  /// Empty if nothing is too large.
  [[nodiscard]] std::string excess() const {
    const std::size_t value_bytes = std::max(value().size(), expected().size());
    if (key_end_ > key_bytes_max) {
      return "the key has " + std::to_string(key_end_) + " bytes; the limit is 64 KiB";
    }
    if (value_bytes > value_bytes_max) {
      return "the value has " + std::to_string(value_bytes) + " bytes; the limit is 1 MiB";
    }
    return {};
  }

 private:
  [[nodiscard]] static wire::byte_buffer& spare() noexcept {
    thread_local wire::byte_buffer buffer;
    return buffer;
  }
  [[nodiscard]] std::string_view text() const noexcept { return ddata::text_of(buffer_.view()); }
  std::size_t add(const data_codec* codec, const void* argument) {
    if (argument != nullptr) {
      codec->encode(buffer_, argument);
    }
    return buffer_.size();
  }

  wire::byte_buffer buffer_;
  std::size_t key_end_ = 0;
  std::size_t value_end_ = 0;
};

// Returns the reason why the arguments are too large, or an empty text.
std::string encode(ddata::operation& made, const data_arguments& arguments) {
  ddata::record fields{.code = ddata::code_of(made.code),
                       .number = ddata::zigzag(arguments.number)};
  if (arguments.key == nullptr && arguments.value == nullptr) {
    made.bytes = ddata::encoded(fields);
    return {};
  }
  const encoded_arguments bytes(*made.target, arguments);
  if (std::string excess = bytes.excess(); !excess.empty()) {
    return excess;
  }
  fields.key = bytes.key();
  fields.value = bytes.value();
  std::string expected;
  if (made.code == op_code::compare_and_set) {
    fields.number = (arguments.expected == nullptr ? 0 : ddata::cas_flags::has_expected) |
                    (arguments.value == nullptr ? 0 : ddata::cas_flags::has_desired);
    expected = ddata::encoded({.value = bytes.expected()});
    fields.other = expected;
  } else if (made.code == op_code::put && arguments.value != nullptr &&
             !made.target->drops_unknown_fields) {
    fields.number = ddata::put_flags::keeps_unknown_fields;
  }
  if (arguments.key != nullptr) {
    made.shard = made.target->shard_of_key(fields.key);
  }
  made.bytes = ddata::encoded(fields);
  return {};
}

}  // namespace

data_handle::data_handle(const std::shared_ptr<ddata::client_port>& port,
                         const data_definition& definition)
    : structure_(std::make_shared<const ddata::structure>(port, definition)) {}

std::string_view data_handle::name() const noexcept {
  return std::string_view(structure_->id).substr(1);
}

std::shared_ptr<ddata::grant_owner> data_handle::new_owner() const {
  return std::make_shared<ddata::grant_owner>(structure_);
}

ask_state* data_handle::begin(data_call function, const data_reply& reply,
                              const data_arguments& arguments) const {
  if (function == data_call::reserve || function == data_call::hold ||
      function == data_call::try_hold) {
    return new_owner()->claim(function, reply, arguments.wait, true);
  }
  if (function == data_call::dequeue || function == data_call::arrive) {
    return ddata::submit_claim(structure_, reply,
                               {.call = function,
                                .count = static_cast<std::uint32_t>(arguments.number),
                                .wait = arguments.wait});
  }
  const ddata::structure& target = *structure_;
  ddata::submission added{{structure_, op_code_of(function, target.kind()), target.home}};
  ddata::operation& made = added.content;
  const std::string excess = encode(made, arguments);
  if (target.keys != nullptr && arguments.key == nullptr) {
    made.whole = std::make_shared<ddata::gathering>(arguments.cursor);
  }
  ask_state* const ask = target.port->open_future(target, function, reply, target.timeout);
  made.reply = ddata::open_reply(ask);
  if (!excess.empty()) {
    made.reply.fail(errc::too_large, excess);
  } else if (target.port->charge(made.reply, made.bytes.size())) {
    target.port->submit(added);
  }
  return ask;
}

future<bool> end_grant(const std::shared_ptr<ddata::grant_owner>& owner, data_call function) {
  if (owner == nullptr) {
    throw error(errc::already_taken, "the lock or reservation has been moved to another object");
  }
  return ask_access::make<future<bool>>(
      owner->end_oldest(function, data_reply_of<bool, &number_in<bool>>));
}

void throw_other_value(const wire::type_label& stored, const wire::type_label& expected) {
  throw error(errc::schema_mismatch, "the stored value is of type " + std::string(stored.name) +
                                         ", not " + std::string(expected.name));
}

bool page_reader::advance() {
  if (left_.empty()) {
    return false;
  }
  ddata::record_reader reader(ddata::text_of(left_));
  const ddata::record entry = reader.next();
  left_ = left_.subspan(reader.last_bytes().size());
  key_ = ddata::bytes_of(entry.key);
  value_ = ddata::bytes_of(entry.value);
  if (own_label_ != nullptr) {
    label_ = entry.other.empty() ? *own_label_ : ddata::label_in(entry.other);
  }
  return true;
}

}  // namespace casty::detail
