#include "node_files.hpp"

#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <iostream>
#include <stdexcept>
#include <system_error>
#include <thread>
#include <vector>

#include "arguments.hpp"
#include "casty/core/error.hpp"
#include "core/error_detail.hpp"
#include "core/file_content.hpp"
#include "os/file_locks.hpp"
#include "os/standard_streams.hpp"
#include "persistence/sqlite/unfinished_file.hpp"

namespace tool {

namespace {

namespace fs = std::filesystem;
namespace os = casty::os;

[[noreturn]] void fail_file(const std::string& path) {
  throw std::runtime_error(path + ": " + std::generic_category().message(errno));
}

void copy_bytes(std::FILE* from, const std::string& source, std::ostream& to,
                const std::string& target) {
  std::vector<char> buffer(std::size_t{1} << 20U);
  while (std::feof(from) == 0 && std::ferror(from) == 0 && to) {
    const std::size_t bytes = std::fread(buffer.data(), 1, buffer.size(), from);
    to.write(buffer.data(), static_cast<std::streamsize>(bytes));
  }
  if (!to.flush()) {
    fail_file(target);
  }
  if (std::ferror(from) != 0) {
    fail_file(source);
  }
}

// Other users can create names in a temporary folder.
bool make_own_folder(const std::string& folder) {
  return os::create_private_folder(folder) == 0 && os::is_private_folder(folder);
}

bool is_transferring(const node_client& node) {
  try {
    return node.status().at("is_transferring").as_bool();
  } catch (const std::exception&) {
    return false;  // the node has ended
  }
}

// The node continues the transfer of an interrupted command. A repeated command takes the lock,
// and with it the duty to remove the folder.
void remove_after_transfer(const node_client& node, const std::string& folder) {
  while (is_transferring(node) && fs::exists(folder)) {
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
  }
  const os::descriptor lock = os::open_folder(folder.c_str());
  if (os::set_folder_lock(lock, os::lock_mode::exclusive) != EAGAIN) {
    fs::remove_all(folder);
  }
}

}  // namespace

node_files::node_files(const node_client& node)
    : node_(node), process_(node.process()), root_(os::root_folder_of(process_)) {}

node_files::~node_files() {
  std::error_code ignored;
  if (!staging_.empty()) {
    fs::remove_all(own_staging_, ignored);
  }
}

void node_files::open_staging(const std::string& parent, const std::string& name) {
  staging_parent_ = os::hold_folder(root_ + parent);
  own_staging_ = staging_parent_.path + name;
  staging_lock_ = os::open_folder(own_staging_.c_str());
  if (os::set_folder_lock(staging_lock_, os::lock_mode::exclusive) == EAGAIN) {
    throw std::runtime_error("another command passes a file to or from this node");
  }
  staging_ = parent + name;
  guard_.emplace([this] {
    // Both processes share this lock.
    (void)os::set_folder_lock(staging_lock_, os::lock_mode::released);
    remove_after_transfer(node_, own_staging_);
  });
}

bool node_files::shares(const fs::path& path) const {
  std::error_code missing;
  const fs::path resolved = fs::canonical(path, missing);
  return root_.empty() ||
         (!missing && fs::equivalent(resolved, root_ + resolved.string(), missing));
}

// The name of the folder stays the same, so that a repeated command follows a running one.
std::string node_files::staged_path() {
  const char* const chosen = std::getenv("TMPDIR");  // NOLINT(concurrency-mt-unsafe): only reads
  const std::string working = os::working_folder_of(process_);
  const std::string name = "/casty-transfer-" + std::to_string(process_);
  for (const std::string& each : {std::string(chosen == nullptr ? "" : chosen),
                                  std::string("/var/tmp"), std::string("/tmp"), working}) {
    const std::string folder = each + name;
    if (staging_.empty() && each.starts_with('/') && make_own_folder(root_ + folder)) {
      open_staging(each, name);
    }
  }
  if (staging_.empty()) {
    throw std::runtime_error(
        "the file must pass through a folder of the node, but it can write to none; name one in "
        "TMPDIR");
  }
  std::string path = staging_ + "/file-" + std::to_string(++staged_files_);
  fs::remove(root_ + path);
  fs::remove(root_ + path + "-wal");
  return path;
}

std::string node_files::output_for(const std::string& path) {
  if (path == "-") {
    if (os::is_output_a_terminal()) {
      throw usage_error("the standard output is a terminal; redirect it to a file");
    }
    return staged_path();
  }
  const std::string folder = fs::path(path).parent_path();
  if (!os::may_write(folder)) {
    return path;  // only the node may be able to write there, and `fetch` then fails
  }
  if (shares(folder) && (root_.empty() || os::may_write(root_ + folder))) {
    return path;
  }
  if (fs::exists(fs::symlink_status(path))) {
    throw std::runtime_error(path + " exists already; choose the path of a new file");
  }
  return staged_path();
}

void node_files::fetch(const std::string& written, const std::string& path) const {
  if (written == path) {
    if (std::error_code hidden; !fs::exists(path, hidden) || !shares(path)) {
      throw std::runtime_error("the node has written " + path +
                               ", but it sees another folder there than this program; choose a "
                               "folder that both can see");
    }
    return;
  }
  const casty::detail::open_file source = casty::detail::open_for_reading(root_ + written);
  if (source == nullptr) {
    fail_file(written);
  }
  if (path == "-") {
    copy_bytes(source.get(), written, std::cout, "the standard output");
    return;
  }
  try {
    const casty::sqlite::unfinished_file copy(path);
    const os::cleanup_guard guard([&copy] { fs::remove(copy.path()); });
    std::ofstream target(copy.path(), std::ios::binary);
    copy_bytes(source.get(), written, target, path);
    copy.publish();
  } catch (const casty::error& failed) {
    throw std::runtime_error(std::string(casty::detail::detail_of(failed)));
  }
}

// A journal may have its newest commits in its log.
std::string node_files::input_for(const std::string& path) {
  std::error_code hidden;
  if (path != "-" && (!fs::exists(path, hidden) || shares(path))) {
    return path;
  }
  std::string staged = staged_path();
  if (path == "-") {
    std::ofstream target(root_ + staged, std::ios::binary);
    copy_bytes(stdin, "the standard input", target, staged);
    return staged;
  }
  for (const char* const suffix : {"", "-wal"}) {
    if (const std::string part = fs::canonical(path).string() + suffix; fs::exists(part)) {
      fs::copy_file(part, root_ + staged + suffix);
    }
  }
  return staged;
}

}  // namespace tool
