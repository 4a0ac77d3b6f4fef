#include "cluster/node/default_secret.hpp"

#include <array>
#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <system_error>

#include <openssl/rand.h>

#include "cluster/node/store_options.hpp"
#include "config/secret_file.hpp"
#include "core/hex_text.hpp"
#include "core/reject_if.hpp"
#include "os/files.hpp"
#include "os/process.hpp"
#include "persistence/folders.hpp"

namespace casty::cluster {

namespace {

constexpr const char* no_home_text =
    "casty cannot keep its default secret in ~/.casty, because this user has no home in which it "
    "may create a private folder; set secret, or set insecure";

std::string random_secret() {
  std::array<std::uint64_t, 2> numbers = {};
  if (RAND_bytes(reinterpret_cast<unsigned char*>(numbers.data()), sizeof(numbers)) != 1) {
    throw error(errc::unavailable, "OpenSSL cannot generate random numbers");
  }
  return detail::hex_of_number(numbers[0]) + detail::hex_of_number(numbers[1]);
}

// Processes that start together must all read the same secret, so the file appears complete, and
// is never replaced.
bool create_secret_file(const std::string& path) {
  std::string draft = path + ".XXXXXX";
  const os::descriptor file = os::create_unique_file(draft);
  if (!file) {
    return false;
  }
  const bool is_written = !(std::ofstream(draft) << random_secret() << '\n' << std::flush).fail();
  const int code = is_written && os::sync_file(file) == 0 ? os::rename_to_unused(draft, path) : EIO;
  std::error_code ignored;
  std::filesystem::remove(draft, ignored);
  return code == 0 || code == EEXIST;
}

// After `sudo`, HOME may name the home of another user, who could not open a folder of root there.
std::optional<std::string> secret_in_home() {
  const char* const home = std::getenv("HOME");  // NOLINT(concurrency-mt-unsafe): only read
  if (home == nullptr || *home != '/' || os::identity_of(home).error_number == EACCES ||
      !detail::path_exists(home) || os::owner_of(home) != os::this_user()) {
    return std::nullopt;
  }
  const std::string folder = std::string(home) + "/.casty";
  if (os::create_private_folder(folder) != 0) {
    return std::nullopt;
  }
  reject_if(!os::is_private_folder(folder),
            "'" + folder + "' has the default secret, so it must be a folder that only its user " +
                "can open; run chmod 700 on it, or set secret");
  const std::string path = folder + "/secret";
  if (!detail::path_exists(path) && !create_secret_file(path)) {
    return std::nullopt;
  }
  return detail::read_secret_file("the default secret", path);
}

// A node refuses a secret of clients that equals its own.
std::string secret_of_clients(const std::string& secret) { return secret + " of clients"; }

}  // namespace

cluster_options with_default_secret(cluster_options options) {
  if (options.secret.empty() && !options.tls && !options.insecure) {
    const std::optional<std::string> secret = secret_in_home();
    reject_if(!secret && (!options.seed_nodes.empty() || has_store(options)), no_home_text);
    options.secret = secret ? *secret : random_secret();
    options.client_secret = secret_of_clients(options.secret);
  }
  return options;
}

client_options with_default_secret(client_options options) {
  if (options.secret.empty() && !options.tls && !options.insecure) {
    const std::optional<std::string> secret = secret_in_home();
    reject_if(!secret, no_home_text);
    options.secret = secret_of_clients(secret.value_or(""));
  }
  return options;
}

}  // namespace casty::cluster
