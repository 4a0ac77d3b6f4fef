#include "replication/notes.hpp"

#include <cstddef>
#include <span>
#include <type_traits>
#include <utility>

namespace casty::replication {

namespace {

constexpr std::size_t kept_bytes_max = std::size_t{2} << 20U;  // of a buffer, between messages
constexpr std::size_t kept_notes_max = 1024;

// Each note lists its fields once, for both `field_writer` and `field_reader`.
template <class Fields, class Body>
void visit_fields(Fields& fields, Body& body) {
  using type = std::remove_const_t<Body>;
  if constexpr (std::is_same_v<type, begin_round> || std::is_same_v<type, erase_copy>) {
    fields(body.primary);
  } else if constexpr (std::is_same_v<type, append_records>) {
    fields(body.previous, body.end, body.confirmed, body.records);
  } else if constexpr (std::is_same_v<type, state_report>) {
    fields(body.copy, body.list.version, body.list.stores, body.list.added);
  } else if constexpr (std::is_same_v<type, appended> || std::is_same_v<type, piece_taken>) {
    fields(body.end);
  } else if constexpr (std::is_same_v<type, history_request>) {
    fields(body.history, body.set_version, body.ending);
  } else if constexpr (std::is_same_v<type, page_piece>) {
    fields(body.end, body.offset, body.page_size, body.bytes);
  } else if constexpr (std::is_same_v<type, events_request>) {
    fields(body.previous, body.count_max);
  } else if constexpr (std::is_same_v<type, events_reply>) {
    fields(body.page.status, body.page.events);
  } else {
    static_assert(std::is_empty_v<type>, "casty: the fields of a note are not listed");
  }
}

class field_writer {
 public:
  field_writer(wire::byte_buffer& to, streams::record_encoder& records) noexcept
      : to_(&to), records_(&records) {}

  template <class... Values>
  void operator()(const Values&... values) {
    (write(values), ...);
  }

 private:
  void write(std::uint64_t number) { to_->append_varint(number); }
  void write(const stream_position& position) { (*this)(position.epoch, position.index); }
  void write(const copy_state& copy) { (*this)(copy.epochs, copy.end, copy.confirmed); }
  void write(const streams::record_ptr& record) { records_->append(*to_, *record); }
  void write(const std::string& bytes) { streams::append_sized(*to_, bytes); }
  void write(const journal_status& status) {
    (*this)(static_cast<std::uint64_t>(status.failure), status.detail);
  }
  void write(const positioned_event& placed) {
    records_->append(*to_, {.index = placed.position,
                            .number = placed.sequence - 1,
                            .entity = placed.entity,
                            .values = {placed.event}});
  }
  template <class Value, class Allocator>
  void write(const std::vector<Value, Allocator>& values) {
    to_->append_varint(values.size());
    for (const Value& each : values) {
      write(each);
    }
  }

  wire::byte_buffer* to_;
  streams::record_encoder* records_;
};

class field_reader {
 public:
  field_reader(wire::byte_reader& from, streams::record_decoder& records) noexcept
      : from_(&from), records_(&records) {}

  template <class... Values>
  void operator()(Values&... values) {
    (read(values), ...);
  }

 private:
  void read(std::uint64_t& number) { number = from_->read_varint(); }
  void read(stream_position& position) { (*this)(position.epoch, position.index); }
  void read(copy_state& copy) {
    (*this)(copy.epochs, copy.end, copy.confirmed);
    if (!is_possible(copy)) {
      from_->throw_bad("a copy whose epochs are not in order");
    }
  }
  void read(streams::record_ptr& record) { record = records_->read(*from_); }
  // A projection retries after `unavailable`, and fails after all other errors.
  void read(journal_status& status) {
    const std::uint64_t code = from_->read_varint();
    if (code != 0) {
      const bool is_passing = code == static_cast<std::uint64_t>(errc::unavailable);
      status.failure = is_passing ? errc::unavailable : errc::corrupt;
    }
    read(status.detail);
  }
  void read(std::string& bytes) { streams::read_sized(*from_, bytes); }
  void read(std::vector<positioned_event>& events) {
    for (std::size_t left = from_->read_count(); left != 0; --left) {
      const streams::record_ptr record = records_->read(*from_);
      if (record->kind != streams::record_kind::events) {
        from_->throw_bad("a record that is not an event");
      }
      events.push_back({record->index, record->entity, record->number + 1, record->values.front()});
    }
  }
  template <class Value, class Allocator>
  void read(std::vector<Value, Allocator>& values) {
    for (std::size_t left = from_->read_count(); left != 0; --left) {
      read(values.emplace_back());
    }
  }

  wire::byte_reader* from_;
  streams::record_decoder* records_;
};

template <std::size_t... Kinds>
bool select_kind(note_body& body, std::uint64_t kind, std::index_sequence<Kinds...> /*kinds*/) {
  return ((kind == Kinds && (body.emplace<Kinds>(), true)) || ...);
}

bool is_in_order(const append_records& append) noexcept {
  std::uint64_t previous = append.previous;
  for (const streams::record_ptr& each : append.records) {
    const std::uint64_t taken =
        each->kind == streams::record_kind::events ? each->values.size() : 1;
    if (each->index - taken < previous) {
      return false;
    }
    previous = each->index;
  }
  return previous <= append.end;
}

}  // namespace

void note_writer::append(const note& added) {
  field_writer fields(bytes_, records_);
  fields(std::uint64_t{added.body.index()}, std::uint64_t{added.shard}, added.epoch, added.round);
  std::visit([&](const auto& body) { visit_fields(fields, body); }, added.body);
}

std::string note_writer::take() {
  std::string taken(reinterpret_cast<const char*>(bytes_.view().data()), bytes_.size());
  if (taken.size() > kept_bytes_max) {
    bytes_ = {};
  }
  bytes_.clear();
  records_.clear();
  return taken;
}

std::vector<note>& note_reader::read(std::string_view bytes) {
  notes_.clear();
  if (notes_.capacity() > kept_notes_max) {
    notes_.shrink_to_fit();
  }
  records_.clear();
  wire::byte_reader from(std::as_bytes(std::span(bytes)));
  field_reader fields(from, records_);
  while (from.left() != 0) {
    note& next = notes_.emplace_back();
    std::uint64_t kind = 0;
    std::uint64_t shard = 0;
    fields(kind, shard, next.epoch, next.round);
    constexpr auto kinds = std::make_index_sequence<std::variant_size_v<note_body>>();
    if (shard > UINT32_MAX || !select_kind(next.body, kind, kinds)) {
      from.throw_bad("an unknown kind of note, or an impossible shard");
    }
    next.shard = static_cast<std::uint32_t>(shard);
    std::visit([&](auto& body) { visit_fields(fields, body); }, next.body);
    if (const auto* const append = std::get_if<append_records>(&next.body);
        append != nullptr && !is_in_order(*append)) {
      from.throw_bad("records that are not in order");
    }
  }
  return notes_;
}

std::vector<note> read_notes(std::string_view bytes) {
  return std::move(note_reader().read(bytes));
}

}  // namespace casty::replication
