#include "persistence/sqlite/page_scrubber.hpp"

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <vector>

#include <sqlite3.h>

namespace casty::sqlite {

namespace {

std::size_t two_bytes_at(std::span<const unsigned char> page, std::size_t at) noexcept {
  return std::size_t{page[at]} << 8U | page[at + 1];
}

std::uint64_t four_bytes_at(std::span<const unsigned char> page, std::size_t at) noexcept {
  return two_bytes_at(page, at) << 16U | two_bytes_at(page, at + 2);
}

}  // namespace

// See https://www.sqlite.org/fileformat2.html. Other pages can begin with the same byte:
// - An overflow page, and a trunk of the free list, begin with the number of a page.
// - A pointer map can begin with 2. Then four zeros follow, which read as a page without cells.
std::span<const unsigned char> unallocated_region(std::span<const unsigned char> page,
                                                  std::uint64_t pages_max) noexcept {
  constexpr unsigned char index_interior = 2;
  constexpr unsigned char index_leaf = 10;
  constexpr unsigned char table_leaf = 13;
  const std::size_t cells = two_bytes_at(page, 3);
  const bool is_leaf = page[0] == index_leaf || page[0] == table_leaf;
  const bool has_rows = is_leaf || (page[0] == index_interior && cells != 0);
  const std::size_t first = (is_leaf ? 8 : 12) + (2 * cells);
  const std::size_t end = two_bytes_at(page, 5) == 0 ? 65'536 : two_bytes_at(page, 5);
  if (!has_rows || four_bytes_at(page, 0) <= pages_max || first > end || end > page.size()) {
    return {};
  }
  return page.subspan(first, end - first);
}

// The methods of the open file, with another `xWrite`.
struct page_scrubber::methods : sqlite3_io_methods {
  const sqlite3_io_methods* original = nullptr;
  mutable std::uint64_t pages = 0;  // the greatest size that the database has had
  mutable std::vector<unsigned char> buffer;

  static int write(sqlite3_file* file, const void* from, int count, sqlite3_int64 offset) noexcept {
    const auto& self = *static_cast<const methods*>(file->pMethods);
    const std::span page(static_cast<const unsigned char*>(from), static_cast<std::size_t>(count));
    const bool is_page = page.size() == self.buffer.size() && offset % count == 0;
    return self.original->xWrite(file, is_page ? self.scrubbed(page, offset == 0) : from, count,
                                 offset);
  }

  // A checkpoint of a database that has grown begins with the first page, which has the new size.
  // The factor 2 covers the growth of a source during its backup.
  [[nodiscard]] const void* scrubbed(std::span<const unsigned char> page,
                                     bool is_first) const noexcept {
    if (is_first) {
      pages = std::max(pages, four_bytes_at(page, 28));
      return page.data();
    }
    const std::span region = unallocated_region(page, 2 * pages);
    if (region.empty()) {
      return page.data();
    }
    std::memcpy(buffer.data(), page.data(), page.size());  // g++ 12 compiles ranges::copy to a loop
    std::memset(buffer.data() + (region.data() - page.data()), 0, region.size());
    return buffer.data();
  }
};

page_scrubber::page_scrubber() : methods_(std::make_unique<methods>()) {}

page_scrubber::~page_scrubber() = default;

void page_scrubber::attach(database& file, database& source) {
  file.execute("PRAGMA secure_delete = ON");
  methods_->pages = static_cast<std::uint64_t>(source.number("PRAGMA page_count"));
  methods_->buffer.resize(static_cast<std::size_t>(source.number("PRAGMA page_size")));
  sqlite3_file* opened = nullptr;
  ::sqlite3_file_control(file.handle(), "main", SQLITE_FCNTL_FILE_POINTER,
                         static_cast<void*>(&opened));
  if (opened == nullptr || opened->pMethods == nullptr) {
    return;  // a database in memory
  }
  static_cast<sqlite3_io_methods&>(*methods_) = *opened->pMethods;
  methods_->original = opened->pMethods;
  methods_->xWrite = &methods::write;
  opened->pMethods = methods_.get();
}

}  // namespace casty::sqlite
