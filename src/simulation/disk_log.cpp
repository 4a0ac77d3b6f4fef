#include "simulation/disk_log.hpp"

#include <optional>
#include <utility>

#include "casty/core/error.hpp"

namespace casty::simulation {

namespace {

void apply_to_log(consensus::stored_state& state, const consensus::storage_write& write) {
  using consensus::entry;
  if (write.vote) {
    state.vote = *write.vote;
  }
  if (write.saved) {
    state.saved = *write.saved;
    std::erase_if(state.entries,
                  [&](const entry& each) { return each.index <= state.saved.index; });
  }
  if (write.truncate_from != 0) {
    std::erase_if(state.entries,
                  [&](const entry& each) { return each.index >= write.truncate_from; });
  }
  // A failed attempt of this write may have stored them.
  while (!write.entries.empty() && !state.entries.empty() &&
         state.entries.back().index >= write.entries.front().index) {
    state.entries.pop_back();
  }
  state.entries.insert(state.entries.end(), write.entries.begin(), write.entries.end());
}

}  // namespace

// A storage and its writes in progress keep the file open.
struct disk_log::open_file {};

class disk_log::storage final : public consensus::raft_storage {
 public:
  storage(disk_log& volume, std::shared_ptr<open_file> file, std::function<void()> after_write)
      : volume_(volume),
        file_(std::move(file)),
        after_write_(std::make_shared<std::function<void()>>(std::move(after_write))) {}

  [[nodiscard]] std::optional<consensus::stored_log> load() override {
    std::optional<consensus::stored_log>& log = volume_.disk_.agreed_log();
    if (log) {
      require_writes();
      ++log->state.restarts;
    }
    std::optional<consensus::stored_log> loaded = log;
    if (log) {
      log->stopped.clear();
    }
    return loaded;
  }

  [[nodiscard]] consensus::stored_log create(const consensus::log_identity& identity,
                                             consensus::snapshot founded) override {
    if (volume_.process_.has_left()) {
      throw error(errc::unavailable, "data_dir: the process has ended");
    }
    require_writes();
    return volume_.disk_.agreed_log().emplace(
        consensus::stored_log{identity, {.saved = std::move(founded)}});
  }

  void write(consensus::storage_write written, write_result done) override {
    if (volume_.process_.has_left()) {
      return;
    }
    const auto report = reporter(std::move(done));
    const auto happens = [&log = volume_.disk_.agreed_log(), file = file_, report,
                          written = std::move(written)](bool sends_reply) {
      std::optional<error> failure;
      if (!log) {
        failure.emplace(errc::corrupt, "data_dir: the agreed log was deleted");
      } else {
        apply_to_log(log->state, written);
      }
      if (sends_reply) {
        report(failure);
      }
    };
    const auto fails = [file = file_, report](const journal_status& status) {
      report(error(status.failure, "data_dir: " + status.detail));
    };
    volume_.disk_.begin({.happens = happens, .fails = fails, .writes = true},
                        volume_.process_.number());
  }

  void keep_note(std::string note) override {
    if (volume_.process_.has_left()) {
      return;
    }
    const auto happens = [&log = volume_.disk_.agreed_log(), file = file_,
                          note = std::move(note)](bool /*sends_reply*/) {
      if (log) {
        log->note = note;
      }
    };
    volume_.disk_.begin(
        {.happens = happens, .fails = [](const journal_status& /*status*/) {}, .writes = true},
        volume_.process_.number());
  }

  // It takes no time, because a real process waits for it when it closes the file.
  void keep_stopped(const std::vector<std::uint64_t>& members) override {
    std::optional<consensus::stored_log>& log = volume_.disk_.agreed_log();
    if (log && !volume_.process_.has_left() && !volume_.disk_.refuses_writes()) {
      log->stopped = members;
    }
  }

 private:
  using write_reporter = std::function<void(const std::optional<error>& failure)>;

  void require_writes() const {
    if (volume_.disk_.refuses_writes()) {
      const bool is_full = volume_.disk_.state() == disk_state::full;
      throw consensus::disk_outage(
          error(is_full ? errc::full : errc::unavailable, "data_dir: the disk refuses writes"));
    }
  }

  // The result is an event of the process, so it waits while the process is paused.
  [[nodiscard]] write_reporter reporter(write_result done) const {
    return [&volume = volume_, weak = std::weak_ptr(after_write_),
            done = std::move(done)](const std::optional<error>& failure) {
      const auto deliver = [weak, done, failure] {
        if (const auto after_write = weak.lock()) {
          done(failure ? &*failure : nullptr);
          (*after_write)();
        }
      };
      volume.world_.at(volume.world_.now(), deliver, volume.process_.number());
    };
  }

  disk_log& volume_;
  std::shared_ptr<open_file> file_;
  std::shared_ptr<std::function<void()>> after_write_;  // results after its end are ignored
};

std::unique_ptr<consensus::raft_storage> disk_log::open(std::function<void()> after_write) {
  if (!file_.expired()) {
    throw error(errc::unavailable, "data_dir: the agreed log is still open");
  }
  auto file = std::make_shared<open_file>();
  file_ = file;
  return std::make_unique<storage>(*this, std::move(file), std::move(after_write));
}

}  // namespace casty::simulation
