-- The tables in which casty clusters keep their agreed logs. The script can run again.
-- A node runs it if the tables are missing. Afterwards, its role needs only:
--
--   GRANT USAGE ON SCHEMA casty_cluster TO app;
--   GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA casty_cluster TO app;

DO $$ BEGIN
  -- The journal uses the three numbers before this one.
  PERFORM pg_advisory_xact_lock(7161121870145);
  IF to_regnamespace('casty_cluster') IS NULL THEN
    CREATE SCHEMA casty_cluster;
  END IF;

  -- One row for each cluster. Numbers are unsigned, and stored with the same 64 bits.
  -- A row named CLUSTER/types/TYPE has the store list of a replicated type in `snapshot`, and
  -- its version in `last`.
  CREATE TABLE IF NOT EXISTS casty_cluster.heads (
    name text PRIMARY KEY,
    cluster_id bigint NOT NULL,
    last bigint NOT NULL,
    hash bigint NOT NULL,
    lead bigint NOT NULL,
    beat bigint NOT NULL,
    snapshot bytea NOT NULL
  ) WITH (fillfactor = 50);

  CREATE TABLE IF NOT EXISTS casty_cluster.entries (
    name text NOT NULL REFERENCES casty_cluster.heads ON DELETE CASCADE,
    position bigint NOT NULL,
    entry bytea NOT NULL,
    PRIMARY KEY (name, position)
  );
END $$;
