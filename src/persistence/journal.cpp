#include "casty/persistence/journal.hpp"

#include <memory>
#include <mutex>
#include <tuple>
#include <unordered_map>
#include <utility>

#include "core/fork_locks.hpp"

namespace casty {

namespace {

// A label with its own characters. Never freed: there is one for each schema that a type has had.
struct kept_label {
  explicit kept_label(const wire::type_label& original)
      : name(original.name), description(original.description) {
    label = {name, original.version, description};
  }
  kept_label(const kept_label&) = delete;
  kept_label& operator=(const kept_label&) = delete;

  std::string name;
  std::string description;
  wire::type_label label;
};

struct label_table {
  std::mutex mutex;
  std::unordered_multimap<std::uint64_t, std::unique_ptr<kept_label>> by_fingerprint;
};

label_table& labels() {
  static auto* const labels = new label_table;  // never destroyed: static destructors may use it
  return *labels;
}

[[gnu::constructor]] void hold_labels_during_fork() { detail::hold_during_fork(labels().mutex); }

const wire::type_label* keep(const wire::type_label& label) {
  const std::uint64_t hash = wire::fingerprint_of_text(label.name) ^
                             wire::fingerprint_of_text(label.description) ^ label.version;
  label_table& table = labels();
  const std::lock_guard lock(table.mutex);
  const auto [first, last] = table.by_fingerprint.equal_range(hash);
  for (auto each = first; each != last; ++each) {
    const wire::type_label& known = each->second->label;
    if (std::tie(known.name, known.version, known.description) ==
        std::tie(label.name, label.version, label.description)) {
      return &known;
    }
  }
  return &table.by_fingerprint.emplace(hash, std::make_unique<kept_label>(label))->second->label;
}

}  // namespace

stored_type::stored_type(const wire::type_label& label) : label_(keep(label)) {}

event_journal::~event_journal() = default;

void event_journal::admit(const journal_writer& /*writer*/, reply_to<journal_status> done) {
  done.tell({});
}

void event_journal::persist_as(const journal_writer& /*writer*/, std::string_view entity,
                               std::uint64_t previous, std::vector<stored_value> events,
                               reply_to<journal_status> done) {
  persist(entity, previous, std::move(events), std::move(done));
}

void journal::check() const {
  if (kept_ == nullptr) {
    throw error(errc::bad_argument, "the event_journal is a null pointer");
  }
}

}  // namespace casty
