// Encodes the operations of the handles, on the thread of the caller.
#include "casty/ddata/detail/data_handle.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "casty/ddata/page.hpp"
#include "casty/wire/detail/sorted_tables.hpp"
#include "ddata/client/client_port.hpp"
#include "ddata/client/gathering.hpp"
#include "ddata/client/grant_owner.hpp"

namespace casty::detail {

namespace {

using ddata::op_code;

constexpr std::size_t key_bytes_max = std::size_t{64} << 10U;
constexpr std::size_t value_bytes_max = std::size_t{1} << 20U;

// By `data_call`. Claims and subscriptions choose their codes themselves.
constexpr auto op_codes = [] {
  using ddata::code_of;
  std::array<op_code, code_of(data_call::arrive) + 1> codes{};
  codes.fill(op_code::peek);
  codes[code_of(data_call::increment)] = op_code::counter_add;
  codes[code_of(data_call::decrement)] = op_code::counter_subtract;
  codes[code_of(data_call::get)] = op_code::get;
  codes[code_of(data_call::put)] = op_code::put;
  codes[code_of(data_call::add)] = op_code::put;
  codes[code_of(data_call::contains)] = op_code::contains;
  codes[code_of(data_call::erase)] = op_code::erase;
  codes[code_of(data_call::remove)] = op_code::erase;
  codes[code_of(data_call::compare_and_set)] = op_code::compare_and_set;
  codes[code_of(data_call::size)] = op_code::size;
  codes[code_of(data_call::pages)] = op_code::page;
  codes[code_of(data_call::destroy)] = op_code::destroy;
  codes[code_of(data_call::enqueue)] = op_code::enqueue;
  codes[code_of(data_call::expire)] = op_code::expire;
  codes[code_of(data_call::fail_first)] = op_code::fail_first;
  codes[code_of(data_call::retry_failed)] = op_code::retry_failed;
  codes[code_of(data_call::publish)] = op_code::publish;
  return codes;
}();

op_code op_code_of(data_call function, data_kind kind) noexcept {
  return function == data_call::get && kind == data_kind::counter
             ? op_code::counter_get
             : op_codes.at(ddata::code_of(function));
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
    if (arguments.expected != nullptr) {
      wire::detail::sorted_tables tables;  // NOLINT(misc-const-correctness): the encoder changes it
      (void)add(target.values, arguments.expected);
      expects_tables_ = tables.has_sorted();
    }
  }
  encoded_arguments(const encoded_arguments&) = delete;
  encoded_arguments& operator=(const encoded_arguments&) = delete;
  ~encoded_arguments() {
    if (is_small()) {
      spare() = std::move(buffer_);
    }
  }

  [[nodiscard]] std::string_view key() const { return text().substr(0, key_end_); }
  [[nodiscard]] std::string_view value() const {
    return text().substr(key_end_, value_end_ - key_end_);
  }
  [[nodiscard]] std::string_view expected() const { return text().substr(value_end_); }
  /// The expected value has hash tables, which may be stored in any order.
  [[nodiscard]] bool expects_tables() const noexcept { return expects_tables_; }

  [[nodiscard]] bool is_small() const noexcept { return buffer_.size() <= key_bytes_max; }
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
  bool expects_tables_ = false;
};

// Returns the reason why the arguments are too large, or an empty text.
std::string encode(ddata::operation& made, const data_arguments& arguments) {
  const ddata::structure& target = *made.target;
  const std::uint8_t code = ddata::code_of(made.code);
  if (arguments.key == nullptr && arguments.value == nullptr) {
    made.bytes = ddata::encoded({code, made.code == op_code::retry_failed
                                           ? static_cast<std::uint64_t>(arguments.number)
                                           : ddata::zigzag(arguments.number)});
    return {};
  }
  const encoded_arguments bytes(target, arguments);
  if (!bytes.is_small() && !bytes.excess().empty()) {
    return bytes.excess();
  }
  const bool has_value = arguments.value != nullptr;
  if (made.code == op_code::put) {
    made.bytes =
        ddata::put_fields{bytes.key(), bytes.value(), has_value && !target.drops_unknown_fields}
            .bytes();
  } else if (made.code == op_code::compare_and_set) {
    made.ends_batch = bytes.expects_tables();
    const std::string label =
        made.ends_batch ? ddata::encoded_label(target.values->stored().whole) : "";
    made.bytes = ddata::comparison_fields{.key = bytes.key(),
                                          .has_expected = arguments.expected != nullptr,
                                          .has_desired = has_value,
                                          .expected = bytes.expected(),
                                          .desired = bytes.value(),
                                          .expected_label = label}
                     .bytes();
  } else if (made.code == op_code::publish) {
    ddata::append(made.bytes.append(ddata::empty_terms), {.code = code, .value = bytes.value()});
  } else if (made.code != op_code::enqueue) {
    made.bytes = ddata::encoded({.code = code, .key = bytes.key()});
  } else if (arguments.wait > duration()) {
    made.bytes = bytes.value();
  } else {
    made.bytes = ddata::claim_fields{.element = bytes.value()}.bytes(made.code);
  }
  if (arguments.key != nullptr) {
    made.shard = target.shard_of_key(bytes.key());
  }
  return {};
}

// Null if the object can have subscribers.
const char* flaw_of_feed(const ddata::structure& target) {
  return target.port->settings().allows_claims
             ? nullptr
             : "with min_acks = 0, a failover could take messages back; set 1 or more";
}

// Null if the times are possible.
const char* flaw_of_times(const ddata::structure& target, const data_arguments& arguments) {
  if (arguments.lifetime <= duration()) {
    return "lifetime must be positive";
  }
  if (arguments.wait > duration() && target.capacity == 0) {
    return "wait has no effect without a capacity; to postpone the element, use delay";
  }
  return ddata::flaw_of_delay(arguments.delay);
}

void add_terms(ddata::operation& made, const data_arguments& arguments) {
  const bool adds_elements = made.code == op_code::enqueue || made.code == op_code::retry_failed;
  const ddata::terms_fields terms{
      arguments.lifetime == duration::max() ? arguments.delay : arguments.lifetime,
      adds_elements ? made.target->capacity : 0};
  made.bytes.insert(0,
                    made.code >= op_code::expire ? terms.bytes() : made.target->prefix_of(terms));
}

inline ask_state* submit_or_fail(ddata::submission& added, data_call function,
                                 const data_reply& reply, const std::string& excess,
                                 const char* flaw) {
  ddata::operation& made = added.content;
  const ddata::structure& target = *made.target;
  ask_state* const ask = target.port->open_future(made, function, reply, target.timeout);
  if (!excess.empty()) {
    made.reply.fail(errc::too_large, excess);
  } else if (flaw != nullptr) {
    made.reply.fail(errc::bad_argument, flaw);
  } else if (target.port->charge(made, made.shard)) {
    target.port->submit(added);
  }
  return ask;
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

data_handle data_handle::failed() const {
  const structure_options options{.timeout = structure_->timeout,
                                  .drops_unknown_fields = structure_->drops_unknown_fields,
                                  .reserve_for = structure_->reserve_for,
                                  .attempts_max = 0};
  return {structure_->port,
          {data_kind::failed_queue, name(), &options, nullptr, structure_->values}};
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
  ddata::submission added{
      {.target = structure_, .code = op_code_of(function, target.kind()), .shard = target.home}};
  ddata::operation& made = added.content;
  const std::string excess = encode(made, arguments);
  const char* flaw = nullptr;
  if (made.code == op_code::publish) {
    flaw = flaw_of_feed(target);
  } else if (arguments.lifetime != duration::max() || made.code == op_code::expire ||
             target.kind() >= data_kind::queue) {
    flaw =
        target.kind() == data_kind::topic ? flaw_of_feed(target) : flaw_of_times(target, arguments);
    if (arguments.wait > duration() && flaw == nullptr && excess.empty()) {
      return ddata::submit_claim(
          structure_, reply, {.call = function, .wait = arguments.wait, .delay = arguments.delay},
          std::move(made.bytes));
    }
    add_terms(made, arguments);
  }
  if (target.keys != nullptr && arguments.key == nullptr) {
    made.whole = std::make_shared<ddata::gathering>(arguments.cursor);
  }
  return submit_or_fail(added, function, reply, excess, flaw);
}

future<bool> data_handle::call_for(data_call function, const data_subscriber& subscriber,
                                   const void* key) const {
  const ddata::structure& target = *structure_;
  const encoded_arguments bytes(target, {.key = key});
  const bool begins = function == data_call::subscribe || function == data_call::watch;
  ddata::submission added{{.target = structure_,
                           .code = begins ? op_code::subscribe : op_code::unsubscribe,
                           .shard = target.shard_of_key(bytes.key()),
                           .bytes = std::string(bytes.key()),
                           .claim = target.port->new_claim()},
                          std::make_unique<ddata::claim_request>()};
  added.claim->subscriber = subscriber;
  const char* const flaw = any_ref(subscriber.actor).path().view().starts_with('/')
                               ? flaw_of_feed(target)
                               : "the actor is remote; call this on its node";
  return ask_access::make<future<bool>>(
      submit_or_fail(added, function, data_reply_of<bool, &number_in<bool>>, bytes.excess(), flaw));
}

future<bool> data_handle::call_for_entity(data_call function, std::string_view type,
                                          std::string_view id) const {
  const op_code code =
      function == data_call::subscribe ? op_code::add_entity : op_code::remove_entity;
  ddata::submission added{
      {.target = structure_,
       .code = code,
       .shard = structure_->home,
       .bytes = structure_->prefix_of({}) +
                ddata::encoded({.code = ddata::code_of(code), .key = type, .value = id})}};
  return ask_access::make<future<bool>>(submit_or_fail(
      added, function, data_reply_of<bool, &number_in<bool>>, {}, flaw_of_feed(*structure_)));
}

future<bool> end_grant(const std::shared_ptr<ddata::grant_owner>& owner, data_call function,
                       duration delay) {
  if (owner == nullptr) {
    throw error(errc::already_taken, "the lock or reservation has been moved to another object");
  }
  return ask_access::make<future<bool>>(
      owner->end_oldest(function, data_reply_of<bool, &number_in<bool>>, delay));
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
