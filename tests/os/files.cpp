#include "os/files.hpp"

#include <cerrno>
#include <filesystem>
#include <string>

#include <doctest/doctest.h>

#include "support/folder.hpp"

namespace {

namespace os = casty::os;
using std::filesystem::perms;

TEST_CASE("os/files: a private file is new, and only its owner can open it") {
  const support::folder folder;
  const std::string path = folder.file("new");
  const std::string taken = folder.file("taken");
  folder.put(taken, "content");

  CHECK(os::create_private_file(path.c_str()) == 0);
  CHECK(os::create_private_file(taken.c_str()) == EEXIST);

  CHECK(std::filesystem::status(path).permissions() == (perms::owner_read | perms::owner_write));
  CHECK(support::folder::text_of(taken) == "content");
}

TEST_CASE("os/files: a rename replaces no file") {
  const support::folder folder;
  const std::string first = folder.file("first");
  const std::string second = folder.file("second");
  const std::string third = folder.file("third");
  folder.put(first, "1");
  folder.put(second, "2");
  const os::file_identity renamed = os::identity_of(first.c_str());

  CHECK(os::rename_to_unused(first, second) == EEXIST);
  CHECK(os::rename_to_unused(first, third) == 0);

  CHECK(support::folder::text_of(second) == "2");
  CHECK(os::identity_of(third.c_str()) == renamed);
}

TEST_CASE("os/files: a file has one identity by its path and by its descriptor") {
  const support::folder folder;
  std::string path = folder.file("file-XXXXXX");

  const os::descriptor file = os::create_unique_file(path);

  CHECK(os::identity_of(path.c_str()).inode != 0);
  CHECK(os::identity_of(path.c_str()) == os::identity_of_open_file(file.number()));
  CHECK(os::identity_of(folder.file("missing").c_str()).error_number == ENOENT);
}

TEST_CASE("os/files: a sync reports its failure") {
  const support::folder folder;
  std::string path = folder.file("file-XXXXXX");

  CHECK(os::sync_file(os::create_unique_file(path)) == 0);
  CHECK(os::sync_file(os::descriptor()) == EBADF);
  CHECK(os::sync_folder(folder.file("missing").c_str()) == ENOENT);
}

}  // namespace
