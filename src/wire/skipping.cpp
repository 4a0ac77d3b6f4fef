#include "wire/skipping.hpp"

#include <cstddef>
#include <cstdint>

#include "casty/wire/archive.hpp"

namespace casty::wire {

namespace {

// Containers count, too, so this is more than the structs of any value that can be encoded.
constexpr unsigned skip_nesting_max = 8 * nesting_max;
// A hostile schema could repeat parts that take no bytes.
constexpr std::size_t free_steps = 256;
constexpr std::size_t steps_per_byte_max = 16;

class skipper {
 public:
  explicit skipper(byte_reader& from) noexcept : from_(&from), start_(from.position()) {}

  void skip_each(std::span<const schema_node* const> schemas, unsigned nesting) {
    for (const schema_node* const each : schemas) {
      skip(*each, nesting + 1);
    }
  }

 private:
  void skip_repeated(const schema_node& container, std::uint64_t count, unsigned nesting) {
    for (; count != 0; --count) {
      skip_each(container.parts, nesting);
    }
  }

  void skip(const schema_node& schema, unsigned nesting) {
    if (nesting > skip_nesting_max) {
      from_->throw_bad("nested too deep");
    }
    if (++steps_ > free_steps + (steps_per_byte_max * (from_->position() - start_))) {
      from_->throw_bad("elements without bytes");
    }
    switch (schema.kind) {
      case schema_kind::fixed:
        from_->skip(schema.size);
        break;
      case schema_kind::text:
        from_->skip(from_->read_count());
        break;
      case schema_kind::list:
      case schema_kind::set:
      case schema_kind::map:
        skip_repeated(schema, from_->read_count(), nesting);
        break;
      case schema_kind::tuple:
        skip_each(schema.parts, nesting);
        break;
      case schema_kind::array:
        skip_repeated(schema, schema.size, nesting);
        break;
      case schema_kind::pointer:  // the byte means "has a value"
        skip_repeated(schema, from_->read_number<std::uint8_t>() != 0 ? 1 : 0, nesting);
        break;
      case schema_kind::optional:  // the byte means "is empty"
        skip_repeated(schema, from_->read_number<bool>() ? 0 : 1, nesting);
        break;
      case schema_kind::variant:
        skip_variant(schema, nesting);
        break;
      case schema_kind::structure:
        skip_struct(schema, nesting);
        break;
      case schema_kind::recursion:
        skip_struct(*schema.enclosing, nesting);
        break;
      case schema_kind::ref:
      case schema_kind::reply:
      case schema_kind::own_functions:
        from_->throw_bad("a field that cannot be skipped");
    }
  }

  void skip_variant(const schema_node& schema, unsigned nesting) {
    const auto chosen = from_->read_number<std::uint32_t>();
    if (chosen >= schema.parts.size()) {
      from_->throw_bad("an unknown alternative of a variant");
    }
    skip(*schema.parts[chosen], nesting + 1);
  }

  void skip_struct(const schema_node& schema, unsigned nesting) {
    if (from_->read_varint() != schema.parts.size()) {
      from_->throw_bad("a struct has other fields than its schema");
    }
    skip_each(schema.parts, nesting);
  }

  byte_reader* from_;
  std::size_t start_;
  std::size_t steps_ = 0;
};

}  // namespace

void skip_values(byte_reader& from, std::span<const schema_node* const> schemas) {
  skipper(from).skip_each(schemas, 0);
}

}  // namespace casty::wire
