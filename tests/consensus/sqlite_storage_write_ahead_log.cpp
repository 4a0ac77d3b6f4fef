#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "consensus/sqlite_storage.hpp"
#include "persistence/write_ahead_log.hpp"
#include "support/folder.hpp"

namespace {

using namespace casty::consensus;

constexpr std::size_t page = 4096;
constexpr std::size_t sector = 512;

constexpr std::size_t start_of_frame(std::size_t number) { return 32 + number * (24 + page); }

// A log whose files are copied while they are open, as a loss of power would leave them.
class open_log final : public disk_thread {
 public:
  open_log() {
    (void)storage_.create({7, 9}, {});
    vote();
  }

  // A transaction of one frame.
  void vote() { store({.vote = term_and_vote{++term_, 9}}); }
  void append(std::uint64_t index, std::size_t bytes) {
    const auto data = std::make_shared<const std::vector<std::byte>>(bytes, std::byte{1});
    store({.entries = {{.index = index, .data = data}}});
  }
  [[nodiscard]] std::string frames() const { return support::folder::text_of(path_ + "-wal"); }
  [[nodiscard]] bool is_damaged(const std::string& image) const {
    folder_.put(copy_ + "-wal", image);
    return casty::detail::is_write_ahead_log_damaged(copy_);
  }
  [[nodiscard]] std::optional<stored_log> load(const std::string& image) {
    folder_.put(copy_, support::folder::text_of(path_));
    folder_.put(copy_ + "-wal", image);
    return sqlite_storage(copy_, *this).load();
  }

 private:
  void run(std::function<void()> work, std::function<void()> done) override {
    work();
    done();
  }
  void store(storage_write written) {
    storage_.write(std::move(written), [](const casty::error* failure) { CHECK(!failure); });
  }

  support::folder folder_;
  std::string path_ = folder_.file("log.sqlite");
  std::string copy_ = folder_.file("copy.sqlite");
  sqlite_storage storage_{path_, *this};
  std::uint64_t term_ = 0;
};

TEST_CASE("consensus/sqlite_storage: stale sectors in the last transaction are not damage") {
  constexpr std::size_t split_frame = 41;  // a sector ends between its commit mark and its salt
  constexpr std::size_t frames = 48;
  static_assert((start_of_frame(split_frame) + 8) % sector == 0);
  open_log log;
  for (std::size_t each = 0; each < frames; ++each) {
    log.vote();
  }
  log.append(1, 1000 * page);  // causes a checkpoint
  log.vote();
  const std::string stale = log.frames().substr(0, start_of_frame(frames));
  log.append(2, split_frame * page);
  const std::string written = log.frames().substr(0, start_of_frame(frames));
  const auto without_sector_of = [&](std::size_t frame) {
    const std::size_t at = start_of_frame(frame) / sector * sector;
    return std::string(written).replace(at, sector, stale, at, sector);
  };

  for (std::size_t frame = 1; frame < frames; ++frame) {
    CAPTURE(frame);
    CHECK_FALSE(log.is_damaged(without_sector_of(frame)));
  }
  const stored_log recovered = log.load(without_sector_of(split_frame)).value_or(stored_log{});
  CHECK(recovered.state.entries.size() == 1);
  CHECK(recovered.state.vote.term == frames + 2);
}

TEST_CASE("consensus/sqlite_storage: damage in the transaction before the last one is found") {
  open_log log;
  const std::size_t begin = log.frames().size();
  log.vote();
  log.vote();
  const std::string intact = log.frames();
  REQUIRE(intact.size() == begin + 2 * (24 + page));
  REQUIRE_FALSE(log.is_damaged(intact));

  // The page number, the commit mark, both salts, both checksums, and the page.
  for (const std::size_t at : {0U, 4U, 8U, 12U, 16U, 20U, 2000U}) {
    CAPTURE(at);
    std::string damaged = intact;
    damaged[begin + at] = static_cast<char>(damaged[begin + at] ^ 0x15);
    CHECK(log.is_damaged(damaged));
  }
}

}  // namespace
