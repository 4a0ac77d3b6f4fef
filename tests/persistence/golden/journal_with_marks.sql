-- A journal with its tables. See tests/support/golden.hpp.
PRAGMA application_id = 1667330932;
PRAGMA user_version = 1;
CREATE TABLE entities(
      id INTEGER PRIMARY KEY,
      name TEXT NOT NULL UNIQUE,
      last INTEGER NOT NULL);
CREATE TABLE events(
      position INTEGER PRIMARY KEY AUTOINCREMENT,
      entity INTEGER NOT NULL REFERENCES entities(id),
      sequence INTEGER NOT NULL,
      type INTEGER NOT NULL REFERENCES types(id),
      bytes BLOB NOT NULL,
      checksum INTEGER,
      committed_at INTEGER,
      UNIQUE(entity, sequence));
CREATE TABLE snapshots(
      entity INTEGER NOT NULL REFERENCES entities(id),
      sequence INTEGER NOT NULL,
      type INTEGER NOT NULL REFERENCES types(id),
      bytes BLOB NOT NULL,
      checksum INTEGER,
      PRIMARY KEY(entity, sequence)) WITHOUT ROWID;
CREATE TABLE types(
      id INTEGER PRIMARY KEY,
      name TEXT NOT NULL,
      version INTEGER NOT NULL,
      description TEXT NOT NULL,
      UNIQUE(name, version, description));
INSERT INTO types VALUES(1, 'golden::Deposited', 1, '#[qaUMeX0Q]golden::Deposited/1{i64,text}');
INSERT INTO types VALUES(2, 'Paid out', 2, '#[qaUMbf7y]Paid out/2{i64,list<text>}');
INSERT INTO types VALUES(3, 'golden::Balance', 1, '#[qaUMA7Ggbf7y]golden::Balance/1{i64,text,u32}');
INSERT INTO entities VALUES(1, 'acc-001', 3);
INSERT INTO entities VALUES(2, 'acc-002', 0);
INSERT INTO events VALUES(2, 2, 1, 2, X'02050000000000000002047061727400', 3463661356292197752, 1700000000);
INSERT INTO events VALUES(5, 1, 4, 1, X'02070000000000000003426F62', -7651533999767295320, 1700000000);
INSERT INTO snapshots VALUES(1, 3, 3, X'03A80200000000000003416E6E04000000', -2641461553718710774);
UPDATE sqlite_sequence SET seq = 5 WHERE name = 'events';
