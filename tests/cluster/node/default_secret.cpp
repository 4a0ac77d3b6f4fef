#include "cluster/node/default_secret.hpp"

#include <cstdlib>
#include <filesystem>
#include <string>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "support/folder.hpp"

namespace default_secret_test {

using casty::cluster::with_default_secret;
using doctest::Contains;
namespace fs = std::filesystem;

namespace {

// NOLINTBEGIN(concurrency-mt-unsafe): no other thread reads the environment meanwhile
class Homes {
 public:
  Homes() : original_(std::getenv("HOME") == nullptr ? "" : std::getenv("HOME")) {
    fs::create_directory(files.file("alice"));
    fs::create_directory(files.file("bob"));
    log_in("alice");
  }
  Homes(const Homes&) = delete;
  Homes& operator=(const Homes&) = delete;
  ~Homes() { setenv("HOME", original_.c_str(), 1); }

  void log_in(const char* user) const { setenv("HOME", files.file(user).c_str(), 1); }

  support::folder files;

 private:
  std::string original_;
};
// NOLINTEND(concurrency-mt-unsafe)

std::string secret_of_node() { return with_default_secret(casty::cluster_options()).secret; }

TEST_CASE_FIXTURE(Homes, "cluster/node/default_secret: each user has one, in a private file") {
  const std::string secret = secret_of_node();

  CHECK(secret.size() == 32);
  CHECK(secret_of_node() == secret);
  CHECK(fs::status(files.file("alice/.casty/secret")).permissions() ==
        (fs::perms::owner_read | fs::perms::owner_write));
  log_in("bob");
  CHECK(secret_of_node() != secret);
}

TEST_CASE_FIXTURE(Homes, "cluster/node/default_secret: only a client of the same user connects") {
  const casty::clustered_actor_system node(
      casty::cluster_options{.required_quorum = 1, .workers = 1, .log = casty::log_level::off});
  casty::client_options options{
      .seed_nodes = {node.address()}, .workers = 1, .log = casty::log_level::off};
  CHECK(casty::cluster_client(options).is_connected());

  options.start_timeout = casty::duration::seconds(1);
  log_in("bob");
  CHECK_THROWS_AS(casty::cluster_client{options}, casty::error);
  options.insecure = true;
  CHECK_THROWS_AS(casty::cluster_client{options}, casty::error);
}

TEST_CASE_FIXTURE(Homes, "cluster/node/default_secret: without a home, only a lone node starts") {
  log_in("nobody");

  CHECK(secret_of_node().size() == 32);
  CHECK(secret_of_node() != secret_of_node());
  CHECK_THROWS_WITH((void)with_default_secret(casty::cluster_options{.seed_nodes = {"a:1"}}),
                    Contains("set secret"));
  CHECK_THROWS_WITH((void)with_default_secret(casty::client_options()), Contains("set secret"));
}

TEST_CASE_FIXTURE(Homes, "cluster/node/default_secret: a folder that others can open is refused") {
  (void)secret_of_node();

  fs::permissions(files.file("alice/.casty"), fs::perms::others_exec, fs::perm_options::add);

  CHECK_THROWS_WITH((void)secret_of_node(), Contains("chmod 700"));
}

TEST_CASE_FIXTURE(Homes, "cluster/node/default_secret: credentials and insecure need no file") {
  CHECK(with_default_secret(casty::cluster_options{.secret = "own"}).client_secret.empty());
  CHECK(with_default_secret(casty::cluster_options{.insecure = true}).secret.empty());
  CHECK(with_default_secret(casty::client_options{.tls = casty::tls_files()}).secret.empty());

  CHECK_FALSE(fs::exists(files.file("alice/.casty")));
}

}  // namespace

}  // namespace default_secret_test
