#include "consensus/postgres/postgres_store.hpp"

#include <cstdint>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "cluster_sql.hpp"
#include "persistence/postgres/connection.hpp"
#include "persistence/postgres/sql_text.hpp"

namespace casty::consensus {

namespace {

// The first connection may need a name server, TLS and a slow hash of the password.
constexpr duration first_timeout = duration::seconds(10);

constexpr std::string_view server_start =
    "(extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint";

std::string sql_number(std::uint64_t number) {
  return '\'' + std::to_string(static_cast<std::int64_t>(number)) + "'::bigint";
}

std::string sql_bytes(const shared_bytes& bytes) {
  return postgres::literal_of({reinterpret_cast<const char*>(bytes->data()), bytes->size()});
}

shared_bytes copy_of(byte_view bytes) {
  return std::make_shared<const std::vector<std::byte>>(bytes.begin(), bytes.end());
}

// One statement sees one state of both tables. It has a row without values for an empty store.
std::string read_sql(const std::string& name) {
  return "SELECT pg_is_in_recovery(), " + std::string(server_start) +
         ", h.cluster_id, h.last, h.hash, h.beat, "
         "CASE WHEN h.last > $1 AND e.entry IS NULL THEN h.snapshot END, e.entry "
         "FROM (SELECT) always LEFT JOIN casty_cluster.heads h ON h.name = " +
         name +
         " LEFT JOIN casty_cluster.entries e ON e.name = h.name AND e.position > $1 "
         "AND e.position <= $1 + " +
         std::to_string(read_log::entries_max) +
         " AND EXISTS (SELECT FROM casty_cluster.entries n WHERE n.name = " + name +
         " AND n.position = $1 + 1) ORDER BY e.position";
}

class postgres_store final : public store_client {
 public:
  postgres_store(std::string conninfo, const std::string& cluster)
      : conninfo_(std::move(conninfo)),
        name_("convert_from(" + postgres::literal_of(cluster) + ", 'UTF8')"),
        read_sql_(read_sql(name_)) {}

  void prepare() {
    postgres::connection server(conninfo_, first_timeout, postgres::wanted_host::writable);
    if (!has_tables(server)) {
      create_tables(server);
    }
    try {
      server.execute(
          "SELECT FROM casty_cluster.heads, casty_cluster.entries WHERE false; "
          "INSERT INTO casty_cluster.heads SELECT * FROM casty_cluster.heads WHERE false; "
          "INSERT INTO casty_cluster.entries SELECT * FROM casty_cluster.entries WHERE false; "
          "UPDATE casty_cluster.heads SET beat = beat WHERE false; "
          "DELETE FROM casty_cluster.entries WHERE false");
    } catch (const postgres::refusal& refused) {
      if (!refused.has_state("42501")) {  // insufficient_privilege
        throw error(errc::unavailable, postgres::reason_of(refused));
      }
      throw error(errc::unavailable,
                  "the role needs USAGE on the schema casty_cluster, and SELECT, INSERT, UPDATE "
                  "and DELETE on its tables; the reason: " +
                      postgres::reason_of(refused));
    }
  }

  // After any error but the timeout of a lock, another host may be the primary server.
  store_reply execute(const store_request& request) override {
    try {
      if (server_ == nullptr || server_->is_closed()) {
        server_.reset();
        server_ = std::make_unique<postgres::connection>(conninfo_, store_timeout,
                                                         postgres::wanted_host::writable);
      }
      return std::visit([this](const auto& each) { return run(each); }, request);
    } catch (const error& failed) {
      const auto* const refused = dynamic_cast<const postgres::refusal*>(&failed);
      if (refused == nullptr || !refused->has_state("55P03")) {
        server_.reset();
      }
      throw error(failed.code(), "PostgreSQL: " + postgres::reason_of(failed));
    }
  }

 private:
  // The catalog can be read without any right in the schema.
  static bool has_tables(postgres::connection& server) {
    return server
        .ask(
            "SELECT count(*) = 2 FROM pg_tables WHERE schemaname = 'casty_cluster' AND "
            "tablename IN ('heads', 'entries')")
        .truth(0, 0);
  }

  static void create_tables(postgres::connection& server) {
    try {
      server.execute(cluster_sql, postgres::work_length::lengthy);
    } catch (const postgres::refusal& refused) {
      if (!has_tables(server)) {  // otherwise, another node was faster
        throw error(errc::unavailable,
                    "the tables of the cluster do not exist, and cannot be created; as the owner "
                    "of the database, run: psql -f PREFIX/share/casty/cluster.sql; the reason: " +
                        postgres::reason_of(refused));
      }
    }
  }

  store_reply run(const read_log& request) {
    const postgres::rows found = server_->ask(
        read_sql_.c_str(), postgres::parameters().add(static_cast<std::int64_t>(request.previous)));
    if (found.truth(0, 0)) {  // behind a pooler; it may lack entries
      throw error(errc::unavailable, "the server is a standby");
    }
    const auto number = [&](int column) {
      return static_cast<std::uint64_t>(found.number(0, column));
    };
    store_reply reply{.server = number(1), .head = {number(2), number(3), number(4), number(5)}};
    reply.snapshot = found.is_null(0, 6) ? nullptr : copy_of(found.bytes(0, 6));
    for (int row = 0; row < found.count() && !found.is_null(row, 7); ++row) {
      reply.entries.push_back(copy_of(found.bytes(row, 7)));
    }
    return reply;
  }

  store_reply run(const append_entry& request) {
    const std::string hash = sql_number(request.hash);
    const std::string lead = ", lead = " + hash + ", beat = " + hash;
    const std::string same_beat = " AND beat = " + sql_number(request.expected.beat);
    return write(update("last = last + 1, hash = " + hash + (request.starts_term ? lead : ""),
                        has_hash(request.expected.hash) + (request.starts_term ? same_beat : "")),
                 "INSERT INTO casty_cluster.entries SELECT name, last, " +
                     sql_bytes(request.entry) + " FROM head");
  }

  store_reply run(const renew_lead& request) {
    return write(
        update("beat = " + sql_number(request.beat), "lead = " + sql_number(request.lead)));
  }

  store_reply run(const store_snapshot& request) {
    return write(
        update("snapshot = " + sql_bytes(request.snapshot), has_hash(request.expected_hash)),
        delete_entries() + " AND position <= " + sql_number(request.delete_to));
  }

  store_reply run(const replace_log& request) {
    const log_head& head = request.head;
    const std::string values = sql_number(head.cluster_id) + ", " + sql_number(head.last) + ", " +
                               sql_number(head.hash) + ", 0, " + sql_number(head.beat) + ", " +
                               sql_bytes(request.snapshot);
    return write(request.expected_hash == 0
                     ? "INSERT INTO casty_cluster.heads VALUES (" + name_ + ", " + values +
                           ") ON CONFLICT DO NOTHING"
                     : update("(cluster_id, last, hash, lead, beat, snapshot) = (" + values + ')',
                              has_hash(request.expected_hash)),
                 delete_entries());
  }

  store_reply run(const read_list& request) {
    const std::string sql =
        "SELECT pg_is_in_recovery(), (SELECT snapshot FROM casty_cluster.heads WHERE name = " +
        list_name(request.type) + ')';
    const postgres::rows found = server_->ask(sql.c_str());
    if (found.truth(0, 0)) {
      throw error(errc::unavailable, "the server is a standby");
    }
    const byte_view bytes = found.bytes(0, 1);
    return {.list = std::string(reinterpret_cast<const char*>(bytes.data()), bytes.size())};
  }

  // A table of its own would need new rights. Bit strings compare like unsigned numbers.
  store_reply run(const keep_list& request) {
    return write(
        "INSERT INTO casty_cluster.heads AS h VALUES (" + list_name(request.type) + ", 0, " +
        sql_number(request.version) + ", 0, 0, 0, " + postgres::literal_of(request.bytes) +
        ") ON CONFLICT (name) DO UPDATE SET last = excluded.last, snapshot = excluded.snapshot "
        "WHERE h.cluster_id = 0 AND h.last::bit(64) <= excluded.last::bit(64)");
  }

  [[nodiscard]] std::string list_name(const std::string& type) const {
    return name_ + " || '/types/' || encode(" + postgres::literal_of(type) + ", 'escape')";
  }
  static std::string has_hash(std::uint64_t hash) { return "hash = " + sql_number(hash); }
  static std::string delete_entries() {
    return "DELETE FROM casty_cluster.entries WHERE name IN (SELECT name FROM head)";
  }
  [[nodiscard]] std::string update(const std::string& values, const std::string& condition) const {
    return "UPDATE casty_cluster.heads SET " + values + " WHERE name = " + name_ + " AND " +
           condition;
  }

  // An update that has waited for the lock of the row checks its condition again.
  store_reply write(const std::string& head, const std::string& entries = "SELECT") {
    const std::vector<postgres::rows> results = server_->execute(
        postgres::begin_write() + "WITH head AS (" + head + " RETURNING name, last), changed AS (" +
        entries + ") SELECT count(*), " + std::string(server_start) + " FROM head");
    return {.server = static_cast<std::uint64_t>(results.back().number(0, 1)),
            .is_written = results.back().number(0, 0) == 1};
  }

  std::string conninfo_;
  std::string name_;  // of the cluster, as an expression
  std::string read_sql_;
  std::unique_ptr<postgres::connection> server_;
};

}  // namespace

std::unique_ptr<store_client> connect_to_postgres(const std::string& conninfo,
                                                  const std::string& cluster) {
  auto store = std::make_unique<postgres_store>(conninfo, cluster);
  try {
    store->prepare();
  } catch (const error& failed) {
    throw error(failed.code(), "PostgreSQL: " + postgres::reason_of(failed));
  }
  return store;
}

}  // namespace casty::consensus
