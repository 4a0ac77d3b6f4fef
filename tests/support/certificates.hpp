/// @file
/// Creates certificates for tests with tools/casty-cert, in a temporary folder.
#pragma once

#include <cstdlib>
#include <filesystem>
#include <stdexcept>
#include <string>

#include "net/transport/tls.hpp"
#include "support/folder.hpp"
#include "support/source_path.hpp"

namespace support {

class certificates {
 public:
  /// Creates a certificate authority in the folder `ca`. `more` contains additional options.
  void make_ca(const std::string& ca, const std::string& more = "") const {
    run("ca " + folder_.file(ca) + " " + more);
  }
  /// Creates the certificate of a node. `more` contains --host and other options.
  void make_node(const std::string& ca, const std::string& name, const std::string& more) const {
    run("node " + folder_.file(ca) + " " + name + " " + more);
  }
  void make_client(const std::string& ca, const std::string& name) const {
    run("client " + folder_.file(ca) + " " + name);
  }
  /// Adds the certificate of a node to the list `ca`/ca.crl. Without a name, writes an empty list.
  void revoke(const std::string& ca, const std::string& name = "") const {
    run("revoke " + folder_.file(ca) + " " + name);
  }
  [[nodiscard]] casty::net::tls_options of(const std::string& ca, const std::string& name) const {
    return {file(ca + "/ca.pem"), file(ca + "/" + name + ".pem"), file(ca + "/" + name + ".key")};
  }
  [[nodiscard]] std::string file(const std::string& name) const { return folder_.file(name); }
  /// Replaces the files of `to` by those of `from`, like an administrator who renews certificates.
  static void copy(const casty::net::tls_options& from, const casty::net::tls_options& to) {
    for (const auto file :
         {&casty::net::tls_options::ca_file, &casty::net::tls_options::certificate_file,
          &casty::net::tls_options::key_file}) {
      std::filesystem::copy_file(from.*file, to.*file,
                                 std::filesystem::copy_options::overwrite_existing);
    }
  }
  void put(const std::string& name, const std::string& text) const {
    folder_.put(file(name), text);
  }
  void openssl(const std::string& words) const {
    do_run("cd '" + folder_.file("") + "' && openssl " + words);
  }

 private:
  static void run(const std::string& words) {
    do_run("'" + source_path("tools/casty-cert") + "' " + words);
  }
  static void do_run(const std::string& command) {
    if (std::system((command + " >/dev/null 2>&1").c_str()) != 0) {
      throw std::runtime_error(command + " has failed");
    }
  }

  folder folder_;
};

}  // namespace support
