/// @file
/// Finds the folders with the stored data of the releases.
#pragma once

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "support/source_path.hpp"

namespace releases {

/// The files with this name that any release has stored, with or without the edition.
inline std::vector<std::filesystem::path> stored_files(const std::string& name) {
  namespace fs = std::filesystem;
  std::vector<fs::path> files;
  int releases_count = 0;
  for (const auto& release : fs::directory_iterator(support::source_path("tests/releases"))) {
    if (!fs::exists(release.path() / "journal.sqlite")) {
      continue;
    }
    ++releases_count;
    for (const auto& file : fs::recursive_directory_iterator(release.path())) {
      if (file.path().filename() == name) {
        files.push_back(file.path());
      }
    }
  }
  REQUIRE(releases_count >= 7);
  return files;
}

inline std::filesystem::path last_folder() {
  std::string commit;
  std::ifstream(support::source_path("tests/releases/last_release.txt")) >> commit;
  return support::source_path("tests/releases/" + commit);
}

}  // namespace releases
