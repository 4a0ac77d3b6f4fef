#include "consensus/etcd/etcd_store.hpp"

#include <csignal>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "support/certificates.hpp"
#include "support/etcd_server.hpp"
#include "support/store_requests.hpp"

namespace {

namespace consensus = casty::consensus;
using casty::agreed_log_settings;
using support::etcd_server;
using support::store_error_of;
using support::pg::has;

std::string refusal_of(const agreed_log_settings& settings) {
  return store_error_of([&] { (void)consensus::connect_to_etcd(settings, "bank"); });
}

std::string error_of_read(consensus::store_client& store) {
  return store_error_of([&] { (void)store.execute(consensus::read_log{}); });
}

// The user `teller` may use the keys below /casty/, and `reader` may only read them.
void require_passwords(const etcd_server& server) {
  const auto add = [&](const std::string& name) {
    server.post("auth/user/add", R"({"name": ")" + name + R"(", "password": "ses\"ame"})");
    server.post("auth/role/add", R"({"name": ")" + name + "\"}");
    server.post("auth/user/grant", R"({"user": ")" + name + R"(", "role": ")" + name + "\"}");
    server.post("auth/role/grant",
                R"({"name": ")" + name + R"(", "perm": {"permType": ")" +
                    (name == "reader" ? "READ" : "READWRITE") +
                    R"(", "key": "L2Nhc3R5Lw==", "range_end": "L2Nhc3R5MA=="}})");
  };
  add("root");
  add("teller");
  add("reader");
  REQUIRE(has(server.post("auth/enable", "{}"), "header"));
}

void post_as_root(const etcd_server& server, const std::string& target, const std::string& json) {
  const std::string login =
      server.post("auth/authenticate", R"({"name": "root", "password": "ses\"ame"})");
  const std::size_t begin = login.find("\"token\":\"") + 9;
  const std::string token = login.substr(begin, login.find('"', begin) - begin);
  REQUIRE(has(server.post(target, json, {"Authorization: " + token}), "header"));
}

// This also ends the tokens of the user.
void set_password(const etcd_server& server, const std::string& password) {
  post_as_root(server, "auth/user/changepw",
               R"({"name": "teller", "password": ")" + password + "\"}");
}

// Creates ca/NAME.pem and ca/NAME.key for the host of the server.
void issue(const support::certificates& made, const std::string& name, const std::string& subject,
           const std::string& usage) {
  made.openssl(
      "req -x509 -config /dev/null -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -CA "
      "ca/ca.pem -CAkey ca/ca.key -subj " +
      subject + " -addext extendedKeyUsage=" + usage + " -addext subjectAltName=IP:" +
      etcd_server::host() + " -out ca/" + name + ".pem -keyout ca/" + name + ".key");
}

// A server that requires certificates, and the settings of a client without a common name.
struct tls_etcd {
  explicit tls_etcd(const std::string& usage)
      : server(arguments_for(usage), {own.ca_file, own.certificate_file, own.key_file}) {}

  [[nodiscard]] std::vector<std::string> arguments_for(const std::string& usage) const {
    made.make_ca("ca");
    issue(made, "server", "/CN=etcd", usage);
    issue(made, "client", "/O=bank", "clientAuth");
    return {"--cert-file=" + made.file("ca/server.pem"), "--key-file=" + made.file("ca/server.key"),
            "--trusted-ca-file=" + own.ca_file, "--client-cert-auth"};
  }

  support::certificates made;
  casty::net::tls_options own = made.of("ca", "client");
  etcd_server server;
  agreed_log_settings settings{.endpoints = {server.url()},
                               .ca = own.ca_file,
                               .certificate = own.certificate_file,
                               .key = own.key_file};
};

TEST_CASE("consensus/etcd_store: keeps the promises of the agreed log") {
  const etcd_server server;

  support::check_real_store([&](const std::string& cluster) {
    return consensus::connect_to_etcd({.endpoints = {server.url()}}, cluster);
  });
}

TEST_CASE("consensus/etcd_store: a prefix separates clusters, and a compaction loses nothing") {
  const etcd_server server;
  const auto store = consensus::connect_to_etcd({.endpoints = {server.url() + '/'}}, "bank");
  const auto other =
      consensus::connect_to_etcd({.endpoints = {server.url()}, .prefix = "/b/"}, "bank");
  REQUIRE(store->execute(consensus::first_content(0, 1, 1, {})).is_written);
  REQUIRE(store->execute(consensus::append_entry{{1, 1, 1}, support::patterned_bytes(1, 0), 2})
              .is_written);

  REQUIRE(has(server.post("kv/compaction", R"({"revision": "3", "physical": true})"), "header"));

  CHECK(store->execute(consensus::read_log{}).snapshot != nullptr);
  CHECK(store->execute(consensus::read_log{1}).entries.size() == 1);
  CHECK(other->execute(consensus::read_log{}).head.cluster_id == 0);
}

TEST_CASE("consensus/etcd_store: a wrong password or right fails at once, without the password") {
  const etcd_server server;
  require_passwords(server);
  const support::folder folder;
  folder.put(folder.file("password"), "\xEF\xBB\xBFses\"ame\r\n");
  agreed_log_settings settings{.endpoints = {server.url()}};
  CHECK(has(refusal_of(settings), "user name is empty; set user and password_file"));
  settings.user = "teller";
  settings.password = "barley";
  CHECK(has(refusal_of(settings), "invalid user ID or password"));
  CHECK_FALSE(has(refusal_of(settings), "barley"));
  settings.password_file = folder.file("missing");
  CHECK(has(refusal_of(settings), "must be a readable file"));
  settings.password_file = folder.file("password");
  CHECK(refusal_of(settings) == "");
  settings.user = "reader";
  CHECK(has(refusal_of(settings), "the user needs readwrite for the prefix /casty/bank/"));
}

TEST_CASE("consensus/etcd_store: a token that the server has dropped is replaced") {
  const etcd_server server;
  require_passwords(server);
  const auto store = consensus::connect_to_etcd(
      {.endpoints = {server.url()}, .user = "teller", .password = "ses\"ame"}, "bank");
  support::check_store_requests(*store);

  set_password(server, R"(ses\"ame)");

  CHECK(error_of_read(*store) == "");
}

TEST_CASE("consensus/etcd_store: no request fails while passwords begin, change and end") {
  const etcd_server server;
  const support::folder folder;
  const std::string file = folder.file("password");
  folder.put(file, "ses\"ame");
  const agreed_log_settings settings{
      .endpoints = {server.url()}, .user = "teller", .password_file = file};
  const auto reader = consensus::connect_to_etcd(settings, "bank");
  const auto writer = consensus::connect_to_etcd(settings, "bank");
  REQUIRE(writer->execute(consensus::first_content(0, 1, 1, {})).is_written);
  std::uint64_t beat = 10;
  const auto serves = [&] {
    ++beat;
    return writer->execute(consensus::renew_lead{0, beat}).is_written &&
           reader->execute(consensus::read_log{1}).head.beat == beat;
  };

  require_passwords(server);
  CHECK(serves());
  folder.put(file, "barley");
  set_password(server, R"(ses\"ame)");
  CHECK(serves());
  set_password(server, "barley");
  CHECK(serves());
  std::filesystem::remove(file);
  set_password(server, "barley");
  CHECK(serves());
  post_as_root(server, "auth/disable", "{}");
  CHECK(serves());
}

TEST_CASE("consensus/etcd_store: a password that reaches its file late needs no restart") {
  const etcd_server server;
  require_passwords(server);
  const support::folder folder;
  const std::string file = folder.file("password");
  folder.put(file, "ses\"ame");
  const auto store = consensus::connect_to_etcd(
      {.endpoints = {server.url()}, .user = "teller", .password_file = file}, "bank");

  set_password(server, "barley");
  CHECK(has(error_of_read(*store), "write the password into '" + file));
  folder.put(file, "barley");
  CHECK(error_of_read(*store) == "");
}

TEST_CASE("consensus/etcd_store: a renewed certificate counts when its key is there, too") {
  tls_etcd etcd("serverAuth,clientAuth");
  require_passwords(etcd.server);
  etcd.settings.user = "teller";
  etcd.settings.password = "ses\"ame";
  const auto store = consensus::connect_to_etcd(etcd.settings, "bank");
  issue(etcd.made, "next", "/CN=bank", "clientAuth");
  const auto replace_and_disconnect = [&](const std::string& suffix) {
    std::filesystem::rename(etcd.made.file("ca/next" + suffix),
                            etcd.made.file("ca/client" + suffix));
    etcd.server.send_signal(SIGSTOP);
    support::pg::await([&] { return !error_of_read(*store).empty(); });
    etcd.server.send_signal(SIGCONT);
  };

  replace_and_disconnect(".pem");
  CHECK(error_of_read(*store) == "");
  replace_and_disconnect(".key");
  CHECK(has(error_of_read(*store), "has a common name; use a certificate without one"));
}

TEST_CASE("consensus/etcd_store: the error names the usage that the server's certificate lacks") {
  const tls_etcd etcd("serverAuth");

  const std::string refusal = refusal_of(etcd.settings);

  CHECK_MESSAGE(has(refusal, "(--cert-file) the usage clientAuth"), refusal);
}

TEST_CASE("consensus/etcd_store: the next address of a name serves if a server is silent") {
  const etcd_server first;
  const etcd_server second;
  const auto store =
      consensus::connect_to_etcd({.endpoints = {"http://etcd.test:1"}}, "bank",
                                 [found = std::vector{first.address(), second.address()}](
                                     const std::string&) { return found; });

  first.send_signal(SIGSTOP);
  support::pg::await([&] { return has(error_of_read(*store), "no reply"); });

  CHECK(error_of_read(*store) == "");
}

TEST_CASE("consensus/etcd_store: a server without a majority ends a request by itself") {
  const etcd_server server;
  const auto store = consensus::connect_to_etcd({.endpoints = {server.url()}}, "bank");

  REQUIRE(has(server.post("cluster/member/add",
                          R"({"peerURLs": ["http://)" + etcd_server::host() + ":23789\"]}"),
              "header"));

  // Without a deadline, etcd waits for 7 s, and each error is "no reply".
  CHECK_NOTHROW(
      support::pg::await([&] { return has(error_of_read(*store), "deadline exceeded"); }));
}

TEST_CASE("consensus/etcd_store: a large snapshot is read, and a missing piece is noticed") {
  const etcd_server server;
  const auto store = consensus::connect_to_etcd({.endpoints = {server.url()}}, "bank");
  const consensus::shared_bytes snapshot = support::patterned_bytes(5'000'000, 0);
  REQUIRE(store->execute(consensus::replace_log{0, {1, 1, 1, 1}, snapshot}).is_written);

  CHECK((*store->execute(consensus::read_log{}).snapshot == *snapshot));
  // From /casty/bank/p to /casty/bank/q
  server.post("kv/deleterange",
              R"({"key": "L2Nhc3R5L2JhbmsvcA==", "range_end": "L2Nhc3R5L2JhbmsvcQ=="})");
  CHECK(has(error_of_read(*store), "is incomplete"));
}

TEST_CASE("consensus/etcd_store: after a failed read, pages are small and then grow") {
  const etcd_server server;
  const auto store = consensus::connect_to_etcd({.endpoints = {server.url()}}, "bank");
  REQUIRE(store->execute(consensus::first_content(0, 1, 1, {})).is_written);
  for (std::uint64_t last = 1; last < 10; ++last) {
    (void)store->execute(
        consensus::append_entry{{1, last, last}, support::patterned_bytes(1, 0), last + 1});
  }

  server.send_signal(SIGSTOP);
  support::pg::await([&] {
    return !store_error_of([&] { (void)store->execute(consensus::read_log{1}); }).empty();
  });
  server.send_signal(SIGCONT);

  CHECK(store->execute(consensus::read_log{1}).entries.size() == 3);
  CHECK(store->execute(consensus::read_log{1}).entries.size() == 6);
}

TEST_CASE("consensus/etcd_store: ca needs no root, and a list in it counts") {
  const support::certificates made;
  made.make_ca("root");
  std::filesystem::create_directory(made.file("issuer"));
  made.openssl(
      "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=issuer -keyout "
      "issuer/ca.key -out issuer/ca.pem -CA root/ca.pem -CAkey root/ca.key");
  made.make_node("issuer", "server", "--host " + etcd_server::host());
  const auto files = made.of("issuer", "server");
  made.put("both.pem", support::folder::text_of(files.ca_file) +
                           support::folder::text_of(made.file("root/ca.pem")));
  const etcd_server server(
      {"--cert-file=" + files.certificate_file, "--key-file=" + files.key_file},
      {made.file("both.pem"), "", ""});
  agreed_log_settings settings{.endpoints = {server.url()}, .ca = files.ca_file};
  CHECK(refusal_of(settings) == "");

  made.revoke("issuer", "server");
  made.put("with_list.pem", support::folder::text_of(files.ca_file) +
                                support::folder::text_of(made.file("issuer/ca.crl")));
  settings.ca = made.file("with_list.pem");
  CHECK(has(refusal_of(settings), "certificate revoked"));
}

TEST_CASE("consensus/etcd_store: TLS checks the server, and presents the client's certificate") {
  const support::certificates made;
  made.make_ca("ca");
  made.make_ca("other");
  made.make_node("ca", "server", "--host " + etcd_server::host());
  made.make_node("ca", "client", "--host client");
  const auto own = made.of("ca", "client");
  const auto arguments_for = [&](const std::string& name) {
    const auto files = made.of("ca", name);
    return std::vector<std::string>{"--cert-file=" + files.certificate_file,
                                    "--key-file=" + files.key_file,
                                    "--trusted-ca-file=" + files.ca_file, "--client-cert-auth"};
  };
  const etcd_server server(arguments_for("server"),
                           {own.ca_file, own.certificate_file, own.key_file});
  agreed_log_settings settings{.endpoints = {server.url()}, .ca = own.ca_file};
  CHECK(has(refusal_of(settings), "certificate"));
  settings.certificate = own.certificate_file;
  settings.key = own.key_file;
  support::check_store_requests(*consensus::connect_to_etcd(settings, "bank"));

  // The same server, under an address that its certificate lacks.
  settings.endpoints = {"https://[::ffff:" + etcd_server::host() + ']' +
                        server.url().substr(server.url().rfind(':'))};
  CHECK(has(refusal_of(settings), "IP address mismatch"));
  settings.endpoints = {server.url()};
  settings.ca = made.file("other/ca.pem");
  CHECK(has(refusal_of(settings), "the certificate of the server is refused"));
  settings.ca = made.file("missing.pem");
  CHECK(has(refusal_of(settings), "missing.pem"));
}

TEST_CASE(
    "consensus/etcd_store: a silent or stopped endpoint fails a request, and the next one serves") {
  etcd_server first;
  etcd_server second;
  const agreed_log_settings settings{.endpoints = {first.url(), second.url()}};
  const auto store = consensus::connect_to_etcd(settings, "bank");
  const std::uint64_t server = store->execute(consensus::read_log{}).server;

  first.send_signal(SIGSTOP);
  support::pg::await(
      [&] { return has(error_of_read(*store), first.url().substr(7) + ": no reply"); });
  CHECK(store->execute(consensus::read_log{}).server != server);
  first.stop();
  CHECK(refusal_of(settings) == "");
  second.stop();
  CHECK(has(refusal_of(settings), "refused; etcd at " + second.url().substr(7)));
}

TEST_CASE("consensus/etcd_store: a full server refuses writes with its reason, and can be read") {
  const etcd_server server({"--quota-backend-bytes=1000000"});
  const auto store = consensus::connect_to_etcd({.endpoints = {server.url()}}, "bank");

  const std::string refusal = store_error_of([&] {
    (void)store->execute(
        consensus::first_content(0, 1, 1, *support::patterned_bytes(8'000'000, 0)));
    support::pg::await([&] {
      return !store->execute(consensus::store_snapshot{1, support::patterned_bytes(400'000, 0), 0})
                  .is_written;
    });
  });

  CHECK(has(refusal, "database space exceeded"));
  CHECK(has(refusal, "etcdctl alarm disarm"));
  CHECK(error_of_read(*store) == "");
}

TEST_CASE("consensus/etcd_store: an endpoint that is not a URL is refused, without its password") {
  for (const char* const wrong : {"etcd:2379", "ftp://etcd:2379", "http://etcd",
                                  "http://a:1,http://b:1", "http://a:1/v3", "http://a:1\r\nX: y"}) {
    CHECK(has(refusal_of({.endpoints = {wrong}}), "is not a valid endpoint"));
  }
  CHECK_FALSE(has(refusal_of({.endpoints = {"http://me:sesame@etcd:1"}}), "sesame"));
  CHECK(has(refusal_of({.endpoints = {"http://etcd:1"}, .ca = "ca.pem"}), "begin it with https"));
}

TEST_CASE("consensus/etcd_store: the documented deletion of the log keeps the lists") {
  const etcd_server server;
  const auto store = consensus::connect_to_etcd({.endpoints = {server.url()}}, "bank");
  support::check_store_requests(*store);

  // From /casty/bank/ to /casty/bank/types/
  server.post("kv/deleterange",
              R"({"key": "L2Nhc3R5L2Jhbmsv", "range_end": "L2Nhc3R5L2JhbmsvdHlwZXMv"})");

  CHECK(store->execute(consensus::read_log{}).head == consensus::log_head());
  CHECK(store->execute(consensus::read_list{"orders"}).list == "other");
  // From /casty/bank/ to /casty/bank0
  server.post("kv/deleterange", R"({"key": "L2Nhc3R5L2Jhbmsv", "range_end": "L2Nhc3R5L2Jhbmsw"})");
  CHECK(store->execute(consensus::read_list{"orders"}).list.empty());
}

}  // namespace
