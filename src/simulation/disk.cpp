#include "simulation/disk.hpp"

#include <utility>
#include <vector>

namespace casty::simulation {

namespace {

constexpr duration takes_most = duration::milliseconds(2);
constexpr std::int64_t slow_by = 100;

}  // namespace

// Passes operations to the disk, which runs them on the stored journal.
class disk_journal final : public event_journal {
 public:
  disk_journal(disk& disk, journal kept, process_number owner)
      : disk_(disk), kept_(std::move(kept)), owner_(owner), process_(disk.process_) {}

  void persist(std::string_view entity, std::uint64_t previous, std::vector<stored_value> events,
               reply_to<journal_status> done) override {
    ask(true, std::move(done),
        [kept = kept_, name = std::string(entity), previous, batch = std::move(events)](
            auto reply) { kept->persist(name, previous, batch, std::move(reply)); });
  }
  void load(std::string_view entity, std::uint64_t previous, std::size_t count_max,
            reply_to<event_page> done) override {
    ask(false, std::move(done),
        [kept = kept_, name = std::string(entity), previous, count_max](auto reply) {
          kept->load(name, previous, count_max, std::move(reply));
        });
  }
  void save_snapshot(std::string_view entity, stored_snapshot snapshot, std::uint32_t keep,
                     reply_to<journal_status> done) override {
    ask(true, std::move(done),
        [kept = kept_, name = std::string(entity), made = std::move(snapshot), keep](auto reply) {
          kept->save_snapshot(name, made, keep, std::move(reply));
        });
  }
  void load_snapshot(std::string_view entity, reply_to<snapshot_result> done) override {
    ask(false, std::move(done), [kept = kept_, name = std::string(entity)](auto reply) {
      kept->load_snapshot(name, std::move(reply));
    });
  }
  void delete_to(std::string_view entity, std::uint64_t sequence,
                 reply_to<journal_status> done) override {
    ask(true, std::move(done), [kept = kept_, name = std::string(entity), sequence](auto reply) {
      kept->delete_to(name, sequence, std::move(reply));
    });
  }
  void entities(std::string_view previous, std::size_t count_max,
                reply_to<entity_page> done) override {
    ask(false, std::move(done),
        [kept = kept_, name = std::string(previous), count_max](auto reply) {
          kept->entities(name, count_max, std::move(reply));
        });
  }
  void read(std::uint64_t previous, std::size_t count_max,
            reply_to<event_stream_page> done) override {
    ask(false, std::move(done), [kept = kept_, previous, count_max](auto reply) {
      kept->read(previous, count_max, std::move(reply));
    });
  }

 private:
  // `act`: (reply_to<Reply>) -> void. Its reply may be ignored.
  template <class Reply, class Act>
  void ask(bool writes, reply_to<Reply> done, Act act) {
    if (process_ != disk_.process_) {
      return;  // the process that has opened the journal is dead
    }
    disk_.begin(
        {.happens = [act = std::move(act), done](
                        bool sends_reply) { act(sends_reply ? done : reply_to<Reply>(ignored)); },
         .fails =
             [done](const journal_status& status) {
               done.tell(casty::detail::refusal<Reply>(status));
             },
         .writes = writes},
        owner_);
  }

  disk& disk_;
  journal kept_;
  process_number owner_;
  std::uint64_t process_;
};

journal disk::open(std::string_view name, process_number process) {
  const auto found = kept_.find(name);
  const journal& kept = found != kept_.end()
                            ? found->second
                            : kept_.emplace(std::string(name), in_memory_journal()).first->second;
  return journal(std::make_shared<disk_journal>(*this, kept, process));
}

void disk::begin(operation operation, process_number process) {
  in_flight_.push_back(std::move(operation));
  if (in_flight_.size() == 1) {
    finish_first(process);
  }
}

// Finishes operations one at a time, in order.
void disk::finish_first(process_number owner) {
  world_.at(world_.now() + takes(), [this, owner, process = process_] {
    if (process != process_) {
      return;
    }
    const operation first = std::move(in_flight_.front());
    in_flight_.pop_front();
    const bool is_refused = first.writes && refuses_writes();
    if (!is_refused) {
      first.happens(true);
    } else if (state_ == disk_state::full) {
      first.fails({errc::full, "no space left on device"});
    } else {
      if (world_.below(2) == 0) {
        first.happens(false);
      }
      first.fails({errc::unavailable, "input/output error"});
    }
    world_.wake(owner);
    if (!in_flight_.empty()) {
      finish_first(owner);
    }
  });
}

duration disk::takes() {
  const duration span = world_.below(takes_most);
  return state_ == disk_state::slow ? duration::nanoseconds(span.count() * slow_by) : span;
}

void disk::end_process() {
  ++process_;
  const std::uint64_t written = world_.below(in_flight_.size() + 1);
  for (std::uint64_t each = 0; each < written; ++each) {
    if (!in_flight_[each].writes || state_ != disk_state::full) {
      in_flight_[each].happens(false);
    }
  }
  in_flight_.clear();
}

}  // namespace casty::simulation
