/// @file
/// The steps of docs/reference/postgresql.md that turn passwords on and change them.
#pragma once

#include <cstdlib>
#include <filesystem>
#include <functional>
#include <string>

#include <doctest/doctest.h>

#include "support/postgres_journals.hpp"

namespace support::pg {

/// @param open  Connects a client. Its result writes once, and returns whether that has succeeded.
inline void check_password_changes(
    const std::function<std::function<bool()>(const std::string& conninfo)>& open) {
  const postgres_server server;
  const folder secrets;
  administrator admin(server.conninfo());
  admin.run(
      "SET password_encryption = 'scram-sha-256'; CREATE ROLE app LOGIN;"
      "GRANT CREATE ON DATABASE postgres TO app");
  const auto put_secret = [&](const char* name, const std::string& text) {
    secrets.put(secrets.file("new"), text);
    std::filesystem::permissions(secrets.file("new"), std::filesystem::perms::owner_read);
    std::filesystem::rename(secrets.file("new"), secrets.file(name));
  };
  put_secret("services", "[bank]\nuser=app\n");
  ::setenv("PGSERVICEFILE", secrets.file("services").c_str(), 1);  // NOLINT(concurrency-mt-unsafe)
  const std::function<bool()> write = open("service=bank dbname=postgres host=" + server.host() +
                                           " passfile=" + secrets.file("passwords"));
  const auto write_after_loss = [&] {
    admin.end_journal_sessions();
    return write();
  };

  admin.run("ALTER ROLE app PASSWORD 'first'");
  put_secret("passwords", "*:*:*:app:first\n");
  CHECK(write_after_loss());
  admin.run("COPY (SELECT 'local all all scram-sha-256') TO '" + admin.run("SHOW hba_file") +
            "'; SELECT pg_reload_conf()");
  await([&] { return has(refusal_at(server.conninfo() + " user=app"), "password"); });
  CHECK(write_after_loss());

  admin.run("ALTER ROLE app PASSWORD 'second'");
  CHECK(write());
  CHECK_FALSE(write_after_loss());
  put_secret("passwords", "*:*:*:app:second\n");
  await(write);

  admin.run("CREATE ROLE app_2 LOGIN PASSWORD 'third' IN ROLE app");
  CHECK(write_after_loss());
  put_secret("services", "[bank]\nuser=app_2\npassword=third\n");
  admin.run("ALTER ROLE app NOLOGIN");
  CHECK(write());
  CHECK(write_after_loss());
  ::unsetenv("PGSERVICEFILE");  // NOLINT(concurrency-mt-unsafe)
}

}  // namespace support::pg
