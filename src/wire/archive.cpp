#include "casty/wire/archive.hpp"

#include <algorithm>
#include <climits>
#include <string>

#include "casty/core/error.hpp"
#include "casty/wire/maker.hpp"

namespace casty::wire {

output_archive::output_archive() : OutputArchive(this) {}
output_archive::~output_archive() = default;

std::uint32_t output_archive::registerSharedPointer(const std::shared_ptr<const void>& object) {
  const std::uint32_t number = OutputArchive::registerSharedPointer(object);
  const bool is_new = (number & cereal::detail::msb_32bit) != 0;
  const bool fits = is_new ? shared_->add(number & ~cereal::detail::msb_32bit, nullptr)
                           : number == 0 || shared_->find(number, value_.is_stored) != nullptr;
  if (!fits) {
    detail::throw_not_shareable();
  }
  if (!value_.is_stored && shared_->deepest() > nesting_max) {
    detail::throw_too_deep();
  }
  return number;
}

void output_archive::write_version_once(std::size_t type_hash, std::uint32_t version) {
  if (std::ranges::find(versioned_types_, type_hash) == versioned_types_.end()) {
    versioned_types_.push_back(type_hash);
    bytes().append_number(version);
  }
}

input_archive::input_archive() : InputArchive(this) {}
input_archive::~input_archive() = default;

bool input_archive::begin_uncounted_field() {
  return value_.missing == missing_fields::marked && value_.from.read_number<bool>();
}

void input_archive::check_repeated_key() const {
  if (value_.missing == missing_fields::marked) {
    value_.from.throw_bad("a map or set repeats a key");
  }
}

void input_archive::check_count_of_bits(std::uint64_t count) const {
  if (!functions_.is_running || count > std::uint64_t{value_.from.left()} * CHAR_BIT) {
    value_.from.throw_bad("more elements than bytes are left");
  }
}

std::size_t input_archive::capacity_for_vector(std::size_t element_size) {
  // A peer may announce elements that it does not send, also in nested vectors. So the sum of all
  // reservations is limited by the size of the message.
  constexpr std::size_t free_bytes = std::size_t{64} * 1024;
  constexpr std::size_t expansion_max = 64;
  const byte_reader& from = value_.from;
  const std::size_t count = byte_reader(from).read_count();
  if (!value_.is_stored) {
    const std::size_t limit = free_bytes + expansion_max * (from.position() + from.left());
    if (count > (limit - functions_.reserved_bytes) / element_size) {
      return 0;
    }
    functions_.reserved_bytes += count * element_size;
  }
  return count;
}

void input_archive::registerSharedPointer(std::uint32_t number, std::shared_ptr<void> made) {
  if (!shared_->add(number & ~cereal::detail::msb_32bit, std::move(made))) {
    value_.from.throw_bad("two shared objects have the same number");
  }
}

std::shared_ptr<void> input_archive::getSharedPointer(std::uint32_t number) {
  if (number == 0) {
    return nullptr;
  }
  const std::shared_ptr<void>* const found = shared_->find(number, value_.is_stored);
  if (found == nullptr) {
    value_.from.throw_bad("a shared_ptr refers to no object of its type that was read before");
  }
  if (!value_.is_stored && shared_->deepest() > nesting_max) {
    value_.from.throw_bad("nested too deep");
  }
  return *found;
}

}  // namespace casty::wire

namespace casty::wire::detail {

shared_objects& made(std::unique_ptr<shared_objects>& objects) {
  if (objects == nullptr) {
    objects = std::make_unique<shared_objects>();
  }
  return *objects;
}

void throw_too_deep() {
  throw error(errc::bad_argument,
              "a value nested deeper than " + std::to_string(nesting_max) + " structs");
}

void throw_without_default(std::string_view type, std::uint64_t stored) {
  throw error(errc::corrupt, std::string(type) + " has " + std::to_string(stored) +
                                 " fields, and a later one has no default");
}

void throw_without_bytes() {
  throw error(errc::bad_argument, "a list of elements without bytes cannot be encoded");
}

void throw_colliding_keys() {
  throw error(errc::bad_argument,
              "too many keys of a hash table have the same hash value; hash all parts of the key");
}

void throw_not_shareable() {
  throw error(errc::bad_argument,
              "an object behind a shared_ptr contains itself, or is pointed to as two types");
}

void throw_other_fields(const byte_reader& reader, std::uint64_t stored, std::uint64_t known) {
  throw error(errc::corrupt, "a struct of " + std::to_string(stored) + " fields instead of " +
                                 std::to_string(known) + ", at byte " +
                                 std::to_string(reader.position()));
}

}  // namespace casty::wire::detail
