/// @file
/// A backup or an archive, which has a temporary name until it is complete and durable.
#pragma once

#include <string>

#include "os/descriptor.hpp"

namespace casty::sqlite {

/// All functions throw `casty::error`. Destruction removes a file that was not published.
class unfinished_file {
 public:
  /// @throws  With bad_argument if `final_path` exists.
  explicit unfinished_file(const std::string& final_path);
  unfinished_file(const unfinished_file&) = delete;
  unfinished_file& operator=(const unfinished_file&) = delete;
  ~unfinished_file();

  [[nodiscard]] const std::string& path() const noexcept { return path_; }
  void sync() const;
  /// Gives the file its name. No connection may have it open.
  void publish() const;

 private:
  std::string final_path_;
  std::string path_;
  os::descriptor file_;
};

}  // namespace casty::sqlite
