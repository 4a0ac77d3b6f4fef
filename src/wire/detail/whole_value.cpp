#include "casty/wire/detail/whole_value.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "casty/core/error.hpp"

namespace casty::wire::detail {

namespace {

// The archives of a thread are on the heap, because a library that is loaded with `dlopen` gets
// little static thread-local storage.
template <class Archive>
class thread_archive {
 public:
  thread_archive(const thread_archive&) = delete;
  thread_archive& operator=(const thread_archive&) = delete;

  // Null until the thread has constructed its archive, and again when the thread ends.
  [[nodiscard]] static Archive*& ready() noexcept {
    __attribute__((tls_model("initial-exec"))) constinit thread_local Archive* archive = nullptr;
    return archive;
  }

  // The archive of the thread if `kind` can use it; otherwise a new one in `spare`. Not inline, so
  // that the callers need not save their arguments around a constructor.
  [[nodiscard, gnu::noinline]] static Archive& choose(const value_kind& kind,
                                                      std::optional<Archive>& spare) {
    constinit thread_local bool was_constructed = false;
    if (!was_constructed) {
      const thread_local thread_archive owner;
      was_constructed = true;
    }
    return kind.needs_new_archive || ready() == nullptr ? spare.emplace() : *ready();
  }

  ~thread_archive() { delete std::exchange(ready(), nullptr); }

 private:
  thread_archive() { ready() = new Archive; }
};

// Hash functions and comparisons may use the codec while a table is written. The outer value then
// continues in its saved state.
class outer_value {
 public:
  explicit outer_value(output_archive& archive) noexcept
      : archive_(archive), state_(archive.value()) {}
  outer_value(const outer_value&) = delete;
  outer_value& operator=(const outer_value&) = delete;
  ~outer_value() { archive_.value() = state_; }

 private:
  output_archive& archive_;
  output_archive::value_state state_;
};

[[noreturn, gnu::cold]] void throw_not_encoded(const value_kind& kind, const char* reason) {
  throw error(errc::bad_argument, std::string(kind.name) + " cannot be encoded: " + reason);
}

[[gnu::always_inline]] inline void write_with(output_archive& archive,
                                              const output_archive::value_state& state,
                                              const value_kind& kind, value_writer write,
                                              const void* value) {
  const outer_value outer(archive);
  archive.value() = state;
  try {
    write(archive, value);
  } catch (const cereal::Exception& failure) {
    throw_not_encoded(kind, failure.what());
  }
}

// Not inline, so that `write_value` need not save its arguments around a constructor.
[[gnu::noinline]] void construct_and_write(const output_archive::value_state& state,
                                           const value_kind& kind, value_writer write,
                                           const void* value) {
  std::optional<output_archive> spare;
  write_with(thread_archive<output_archive>::choose(kind, spare), state, kind, write, value);
}

input_archive& input_archive_for(const value_kind& kind, std::optional<input_archive>& spare) {
  input_archive* const ready = thread_archive<input_archive>::ready();
  return kind.needs_new_archive || ready == nullptr
             ? thread_archive<input_archive>::choose(kind, spare)
             : *ready;
}

}  // namespace

void write_value(const output_archive::value_state& state, const value_kind& kind,
                 value_writer write, const void* value) {
  output_archive* const ready = thread_archive<output_archive>::ready();
  if (kind.needs_new_archive || ready == nullptr) {
    construct_and_write(state, kind, write, value);
  } else {
    write_with(*ready, state, kind, write, value);
  }
}

void encode_value(byte_buffer& to, origin read_from, const value_kind& kind, value_writer write,
                  const void* value) {
  const std::size_t start = to.size();
  try {
    write_value({.to = &to, .is_stored = read_from == origin::storage}, kind, write, value);
  } catch (...) {
    to.truncate(start);
    throw;
  }
}

value_reading::value_reading(const value_kind& kind, byte_view from, missing_fields missing,
                             origin read_from, const field_plan* plan, ref_resolver* refs)
    : kind_(kind), archive_(input_archive_for(kind, new_archive_)), outer_(archive_.value()) {
  archive_.begin(from, missing, refs);
  archive_.value().is_stored = read_from == origin::storage;
  archive_.value().plan = plan;
}

value_reading::~value_reading() { archive_.value() = outer_; }

void value_reading::fail(const cereal::Exception& failure) const {
  throw error(errc::corrupt, std::string(kind_.name) + ": " + failure.what());
}

void value_reading::throw_left_over() const {
  const byte_reader& bytes = archive_.bytes();
  throw error(errc::corrupt, std::string(kind_.name) + " ends at byte " +
                                 std::to_string(bytes.position()) + ", " +
                                 std::to_string(bytes.left()) + " more bytes follow");
}

}  // namespace casty::wire::detail
