#include "cluster/services/storage_place.hpp"

#include <array>
#include <cerrno>
#include <charconv>
#include <cstddef>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <system_error>

#include "casty/core/error.hpp"
#include "core/file_content.hpp"
#include "core/reject_if.hpp"
#include "persistence/folders.hpp"

namespace casty::cluster {

namespace {

namespace fs = std::filesystem;

constexpr const char* data_dir_extension = ".cluster";

[[noreturn]] void fail_record(const fs::path& file, const char* action, int error_number) {
  throw error(error_number == ENOSPC || error_number == EDQUOT ? errc::full : errc::unavailable,
              file.string() + " cannot be " + action + ": " +
                  std::generic_category().message(error_number));
}

// A line without its end was not written completely, and counts as empty. So do missing lines.
template <std::size_t Count>
std::array<std::string, Count> lines_in(const fs::path& file) {
  constexpr std::size_t bytes_max = 65'536;
  const detail::file_content content = detail::content_of_file(file, bytes_max);
  if (content.error_number != 0 && !os::proves_absence(content.error_number)) {
    fail_record(file, "read", content.error_number);
  }
  std::array<std::string, Count> lines;
  std::istringstream record(content.bytes);
  for (std::string& each : lines) {
    if (!std::getline(record, each).good()) {
      each.clear();
    }
  }
  return lines;
}

// After a crash, the file has either its former text or the new one.
void replace_record(const fs::path& file, const std::string& text) {
  std::string draft = file.string() + ".XXXXXX";
  const os::descriptor opened = os::create_unique_file(draft);
  if (!opened) {
    fail_record(file, "written", errno);
  }
  errno = EIO;  // in case the stream fails without one
  int code = (std::ofstream(draft) << text << std::flush).fail() ? errno : os::sync_file(opened);
  if (code == 0) {
    code = std::rename(draft.c_str(), file.c_str()) == 0
               ? detail::sync_folder_of(fs::absolute(file))
               : errno;
  }
  if (code != 0) {
    (void)std::remove(draft.c_str());
    fail_record(file, "written", code);
  }
}

}  // namespace

std::string checked_sqlite_path(const std::string& path, const std::string& config_file) {
  std::error_code failed;
  const fs::path file = fs::absolute(path, failed);
  if (failed) {
    return path;
  }
  // The journal reports a path that cannot be examined.
  if (fs::exists(file, failed) || failed) {
    return file.string();
  }
  const std::string creation = "storage would create the empty file '" + file.string() + "'";
  constexpr const char* spaces = " \t\r\n";
  reject_if(path.find_first_of(spaces) == 0 || path.find_last_of(spaces) == path.size() - 1,
            creation + "; remove the white space around the path");
  reject_if(path.starts_with("file:") || file.filename().string().find('?') != std::string::npos,
            creation + R"(; it takes a plain path, without "file:" and parameters)");
  const fs::path original = fs::absolute(fs::path(config_file).parent_path() / path, failed);
  reject_if(detail::path_exists(original),
            creation + ", but '" + original.string() +
                "' exists beside the configuration; start the node in the folder of the "
                "configuration, or give storage an absolute path");
  return file.string();
}

void check_folder_of_storage(const std::string& path) {
  std::error_code failed;
  const std::filesystem::path folder = std::filesystem::absolute(path, failed).parent_path();
  if (!failed && !std::filesystem::exists(folder, failed) && !failed) {
    throw error(errc::unavailable,
                "the folder '" + folder.string() +
                    "' of storage does not exist; create it, or mount its volume");
  }
}

// Release 0.7 has only the name, in the first line. It takes an empty one for a missing record, so
// it does not compare a name that it would write differently.
storage_record recorded_storage(const std::string& data_dir) {
  const auto [former_name, identity, name] = lines_in<3>(fs::path(data_dir) / "storage.txt");
  storage_record record{former_name.empty() ? name : former_name};
  (void)std::from_chars(identity.data(), identity.data() + identity.size(), record.identity);
  return record;
}

void record_storage(const std::string& data_dir, const storage_record& record) {
  replace_record(fs::path(data_dir) / "storage.txt",
                 '\n' + std::to_string(record.identity) + '\n' + record.name + '\n');
}

std::string resolved_path(const std::string& path) {
  std::error_code failed;
  const std::filesystem::path resolved = std::filesystem::absolute(path, failed);
  return path.empty() || failed ? path : resolved.string();
}

std::string default_data_dir_of(const std::string& file) { return file + data_dir_extension; }

std::string find_data_dir_beside(const std::string& file, const std::string& address) {
  std::error_code failed;
  const fs::path parent = fs::path(resolved_path(file)).parent_path();
  for (fs::directory_iterator each(parent, failed); !failed && each != fs::directory_iterator();
       each.increment(failed)) {
    // The folder of another user cannot be the one of this node.
    const fs::path& folder = each->path();
    if (folder.extension() == data_dir_extension &&
        os::owner_of(folder.c_str()).value_or(os::this_user()) == os::this_user() &&
        recorded_addresses(folder).listening == address) {
      return folder.string();
    }
  }
  if (failed && !os::proves_absence(failed.value())) {
    fail_record(parent, "read", failed.value());
  }
  return {};
}

std::string agreed_log_file_of(const std::string& data_dir) {
  return (std::filesystem::path(data_dir) / "cluster.db").string();
}

node_addresses recorded_addresses(const std::string& data_dir) {
  const auto [listening, advertised] = lines_in<2>(fs::path(data_dir) / "address.txt");
  return {listening, advertised};
}

void record_addresses(const std::string& data_dir, const node_addresses& addresses) {
  replace_record(fs::path(data_dir) / "address.txt",
                 addresses.listening + '\n' + addresses.advertised + '\n');
}

}  // namespace casty::cluster
