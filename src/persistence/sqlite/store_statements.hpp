/// @file
/// The prepared statements with which a `store` reads and writes the plain tables.
#pragma once

#include <string>

#include "persistence/sqlite/store.hpp"

namespace casty::sqlite {

/// The optional columns that a statement uses. A file of an earlier release lacks them while a full
/// disk keeps it from getting them. Only a file with checksums has times.
struct value_columns_sql {
  bool has_checksum;
  bool has_time;

  [[nodiscard]] std::string selected() const {
    return std::string("SELECT sequence, type, bytes") + (has_checksum ? ", checksum" : ", NULL") +
           (has_time ? ", committed_at" : ", NULL");
  }
  [[nodiscard]] std::string inserted() const {
    return std::string("(entity, sequence, type, bytes") + (has_checksum ? ", checksum" : "") +
           (has_time ? ", committed_at" : "") + ") VALUES(?, ?, ?, ?" +
           (has_checksum ? ", ?" : "") + (has_time ? ", nullif(?, 0))" : ")");
  }
};

struct store::statements {
  statements(database& database, value_columns_sql of_events, value_columns_sql of_snapshots)
      : begin(database.prepare("BEGIN")),
        commit(database.prepare("COMMIT")),
        roll_back(database.prepare("ROLLBACK")),
        entity(database.prepare("SELECT id, max(last, coalesce((SELECT max(sequence) FROM events "
                                "WHERE entity = id), 0)) FROM entities WHERE name = ?")),
        new_entity(database.prepare("INSERT INTO entities(name, last) VALUES(?, 0)")),
        keep_last(database.prepare("UPDATE entities SET last = ? WHERE id = ?")),
        event(database.prepare("INSERT INTO events" + of_events.inserted())),
        events(database.prepare(of_events.selected() +
                                " FROM events WHERE entity = ? "
                                "AND sequence > ? ORDER BY sequence LIMIT ?")),
        type(database.prepare("SELECT name, version, description FROM types WHERE id = ?")),
        type_id(database.prepare(
            "SELECT id FROM types WHERE name = ? AND version = ? AND description = ?")),
        new_type(database.prepare("INSERT INTO types(name, version, description) VALUES(?, ?, ?)")),
        snapshot(database.prepare("INSERT OR REPLACE INTO snapshots" + of_snapshots.inserted())),
        old_snapshots(
            database.prepare("DELETE FROM snapshots WHERE entity = ?1 AND sequence NOT IN "
                             "(SELECT sequence FROM snapshots WHERE entity = ?1 "
                             "ORDER BY sequence DESC LIMIT ?2)")),
        newest_snapshot(database.prepare(of_snapshots.selected() +
                                         " FROM snapshots "
                                         "WHERE entity = ? ORDER BY sequence DESC LIMIT 1")),
        old_events(database.prepare("DELETE FROM events WHERE entity = ? AND sequence <= ?")),
        names(database.prepare("SELECT name FROM entities WHERE name > ? AND (last > 0 OR EXISTS "
                               "(SELECT 1 FROM events WHERE entity = id)) "
                               "AND substr(name, 1, 13) <> 'casty.claims/' ORDER BY name LIMIT ?")),
        select_all(database.prepare(of_events.selected() +
                                    ", position, name FROM events "
                                    "JOIN entities ON entities.id = entity WHERE position > ? "
                                    "AND substr(name, 1, 13) <> 'casty.claims/' "
                                    "ORDER BY position LIMIT ?")) {}

  statement begin;
  statement commit;
  statement roll_back;
  statement entity;
  statement new_entity;
  statement keep_last;
  statement event;
  statement events;
  statement type;
  statement type_id;
  statement new_type;
  statement snapshot;
  statement old_snapshots;
  statement newest_snapshot;
  statement old_events;
  statement names;
  statement select_all;
};

}  // namespace casty::sqlite
