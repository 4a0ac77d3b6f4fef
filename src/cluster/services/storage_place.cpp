#include "cluster/services/storage_place.hpp"

#include <filesystem>
#include <fstream>
#include <system_error>

#include "casty/core/error.hpp"
#include "core/reject_if.hpp"

namespace casty::cluster {

namespace {

constexpr const char* data_dir_extension = ".cluster";

// A line without its end was not written completely, and counts as missing.
std::string next_line(std::istream& record) {
  std::string line;
  return std::getline(record, line).good() ? line : "";
}

std::string line_in(const std::filesystem::path& record) {
  std::ifstream file(record);
  return next_line(file);
}

}  // namespace

std::string checked_sqlite_path(const std::string& path, const std::string& config_file) {
  namespace fs = std::filesystem;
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
  reject_if(fs::exists(original, failed),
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

std::string uri_without_secrets(std::string_view uri) {
  uri.remove_prefix(uri.find("://") + 3);
  if (const auto user_end = uri.rfind('@'); user_end != std::string_view::npos) {
    // After a question mark, the rest may belong to a password in a parameter.
    uri.remove_prefix(uri.find('?') < user_end ? uri.size() : user_end + 1);
  }
  return "postgresql://" + std::string(uri.substr(0, uri.find('?')));
}

std::string recorded_storage(const std::string& data_dir) {
  return line_in(std::filesystem::path(data_dir) / "storage.txt");
}

void record_storage(const std::string& data_dir, const std::string& storage) {
  std::ofstream(std::filesystem::path(data_dir) / "storage.txt") << storage << '\n';
}

std::string resolved_path(const std::string& path) {
  std::error_code failed;
  const std::filesystem::path resolved = std::filesystem::absolute(path, failed);
  return path.empty() || failed ? path : resolved.string();
}

std::string default_data_dir_of(const std::string& file) { return file + data_dir_extension; }

std::string find_data_dir_beside(const std::string& file, const std::string& address) {
  std::error_code failed;
  std::filesystem::directory_iterator each(std::filesystem::absolute(file, failed).parent_path(),
                                           failed);
  for (; !failed && each != std::filesystem::directory_iterator(); each.increment(failed)) {
    const std::filesystem::path& folder = each->path();
    if (folder.extension() == data_dir_extension && line_in(folder / "address.txt") == address) {
      return folder.string();
    }
  }
  return {};
}

std::string agreed_log_file_of(const std::string& data_dir) {
  return (std::filesystem::path(data_dir) / "cluster.db").string();
}

node_addresses recorded_addresses(const std::string& data_dir) {
  std::ifstream file(std::filesystem::path(data_dir) / "address.txt");
  return {next_line(file), next_line(file)};  // braces evaluate from left to right
}

void record_addresses(const std::string& data_dir, const node_addresses& addresses) {
  std::ofstream(std::filesystem::path(data_dir) / "address.txt") << addresses.listening << '\n'
                                                                 << addresses.advertised << '\n';
}

}  // namespace casty::cluster
