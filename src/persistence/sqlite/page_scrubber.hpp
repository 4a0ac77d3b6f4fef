/// @file
/// `page_scrubber`: keeps the bytes of deleted rows out of the pages of a SQLite file.
#pragma once

#include <cstdint>
#include <memory>
#include <span>

#include "persistence/sqlite/database.hpp"

namespace casty::sqlite {

/// The bytes between the cell pointers and the cells of a page with rows. Empty for other pages.
///
/// @param page       Not the first page of its file.
/// @param pages_max  No page of the file has a greater number.
[[nodiscard]] std::span<const unsigned char> unallocated_region(std::span<const unsigned char> page,
                                                                std::uint64_t pages_max) noexcept;

/// `secure_delete` overwrites a deleted row. It misses the copies that the row has left in
/// unallocated regions, when SQLite balanced its tree. The scrubber clears that region in each page
/// that SQLite writes to the file. Pages in the log and in the cache keep their copies.
///
/// @thread  The thread of the connection.
class page_scrubber {
 public:
  page_scrubber();
  ~page_scrubber();

  /// Also turns `secure_delete` on. Close `file` before the next call, and before the destruction.
  ///
  /// @param source  `file` itself, or the database whose backup it becomes.
  void attach(database& file, database& source);

 private:
  struct methods;
  std::unique_ptr<methods> methods_;
};

}  // namespace casty::sqlite
