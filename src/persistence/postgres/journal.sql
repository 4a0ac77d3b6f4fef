-- Creates the tables and functions of casty's journal, or upgrades those of any earlier release.
-- It keeps all data, and may run again:
--
--   psql -v ON_ERROR_STOP=1 -f journal.sql DATABASE
--
-- Names are stored as bytes, so any name is valid, and names are sorted by their bytes.
BEGIN ISOLATION LEVEL READ COMMITTED;
SET LOCAL client_min_messages = warning;
SELECT pg_advisory_xact_lock(7161121870142);
-- A change that waits for a table, for example behind pg_dump, would stop all programs.
SET LOCAL lock_timeout = '1s';

-- CREATE SCHEMA IF NOT EXISTS needs a right on the database, even if the schema exists.
DO $$
  BEGIN
    IF NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = 'casty') THEN
      CREATE SCHEMA casty;
    END IF;
  END
$$;

CREATE TABLE IF NOT EXISTS casty.layout(version bigint NOT NULL);
-- A publication allows no change of a table without a replica identity.
DO $$
  BEGIN
    IF (SELECT relreplident FROM pg_class WHERE oid = 'casty.layout'::regclass) <> 'f' THEN
      ALTER TABLE casty.layout REPLICA IDENTITY FULL;
    END IF;
  END
$$;
INSERT INTO casty.layout VALUES(2);
DELETE FROM casty.layout
  WHERE ctid <> (SELECT ctid FROM casty.layout ORDER BY version DESC LIMIT 1);

CREATE TABLE IF NOT EXISTS casty.types(
  id serial PRIMARY KEY,
  name bytea NOT NULL,
  version bigint NOT NULL,
  description bytea NOT NULL);
-- An entry of an index has at most 2,704 bytes, and the description of a type may have more.
DO $$
  BEGIN
    IF to_regclass('casty.types_key') IS NULL THEN
      CREATE UNIQUE INDEX types_key ON casty.types(name, version, sha256(description));
      ALTER TABLE casty.types DROP CONSTRAINT IF EXISTS types_name_version_description_key;
    END IF;
  END
$$;
CREATE TABLE IF NOT EXISTS casty.entities(
  id bigserial PRIMARY KEY,
  name bytea NOT NULL UNIQUE,
  last bigint NOT NULL);
CREATE TABLE IF NOT EXISTS casty.events(
  position bigserial PRIMARY KEY,
  entity bigint NOT NULL REFERENCES casty.entities(id),
  sequence bigint NOT NULL,
  type integer NOT NULL REFERENCES casty.types(id),
  bytes bytea NOT NULL,
  UNIQUE(entity, sequence));
-- The default is for appends that send no times. It is set in a second step, so that the existing
-- rows stay NULL. Neither step rewrites the table.
DO $$
  BEGIN
    IF NOT EXISTS (SELECT FROM pg_attribute
                     WHERE attrelid = 'casty.events'::regclass AND attname = 'committed_at') THEN
      ALTER TABLE casty.events ADD committed_at timestamptz;
      ALTER TABLE casty.events ALTER committed_at SET DEFAULT now();
    END IF;
  END
$$;
CREATE TABLE IF NOT EXISTS casty.snapshots(
  entity bigint NOT NULL REFERENCES casty.entities(id),
  sequence bigint NOT NULL,
  type integer NOT NULL REFERENCES casty.types(id),
  bytes bytea NOT NULL,
  PRIMARY KEY(entity, sequence));
CREATE TABLE IF NOT EXISTS casty.writers(
  name bytea PRIMARY KEY,
  epoch bigint NOT NULL);
-- ANALYZE would keep samples of the values, where no erasure reaches them. Setting the type removes
-- the samples that exist, and does not rewrite the table.
DO $$
  DECLARE
    sampled regclass;
  BEGIN
    FOR sampled IN SELECT attrelid FROM pg_attribute
                     WHERE attrelid IN ('casty.events'::regclass, 'casty.snapshots'::regclass)
                       AND attname = 'bytes' AND attstattarget IS DISTINCT FROM 0 LOOP
      EXECUTE format('ALTER TABLE %s ALTER bytes SET STATISTICS 0', sampled);
      BEGIN
        EXECUTE format('ALTER TABLE %s ALTER bytes TYPE bytea', sampled);
      EXCEPTION WHEN feature_not_supported THEN
        RAISE WARNING 'a view uses %, so pg_stats keeps its samples of the column bytes', sampled;
      END;
    END LOOP;
  END
$$;

-- Takes the lock of appends in the mode of the layout, and returns the layout.
CREATE OR REPLACE FUNCTION casty.lock_appends() RETURNS bigint AS $$
  DECLARE
    stored bigint := (SELECT max(version) FROM casty.layout);
  BEGIN
    IF stored = 3 THEN
      PERFORM pg_advisory_xact_lock_shared(7161121870143);
    ELSE
      PERFORM pg_advisory_xact_lock(7161121870143);
    END IF;
    RETURN stored;
  END
$$ LANGUAGE plpgsql;

-- Stores events of several entities, each named once. The result has a number for each: 0 if its
-- events are stored, 1 if it has another last event, 2 if its writer has been replaced.
-- The caller has the lock of appends. An event gets its position after its predecessor has been
-- committed, so each entity keeps its order.
-- A time is in seconds since 1970, or 0 if it is unknown. Without times, the default applies.
CREATE OR REPLACE FUNCTION casty.append_timed(
    writers bytea[], epochs bigint[], names bytea[], last_known bigint[], counts bigint[],
    places integer[], sequences bigint[], types integer[], payloads bytea[], times bigint[])
  RETURNS integer[] AS $$
  DECLARE
    asked record;
    found_id bigint;
    ids bigint[];
    results integer[];
  BEGIN
    FOR asked IN SELECT name, after, added, epoch < (SELECT known.epoch FROM casty.writers AS known
                                                       WHERE known.name = writer) AS is_replaced
                   FROM unnest(writers, epochs, names, last_known, counts)
                     AS each(writer, epoch, name, after, added) LOOP
      found_id := NULL;
      IF asked.is_replaced THEN
        results := results || 2;
      ELSE
        -- The + 0 keeps the planner from preferring an index that an operator has added on last.
        UPDATE casty.entities SET last = last + asked.added
          WHERE name = asked.name AND last + 0 = asked.after RETURNING id INTO found_id;
        IF found_id IS NULL AND asked.after = 0 THEN
          INSERT INTO casty.entities(name, last) VALUES(asked.name, asked.added)
            ON CONFLICT DO NOTHING RETURNING id INTO found_id;
        END IF;
        results := results || (found_id IS NULL)::integer;
      END IF;
      ids := ids || coalesce(found_id, 0);
    END LOOP;
    IF times IS NULL THEN
      INSERT INTO casty.events(entity, sequence, type, bytes)
        SELECT ids[place], sequence, type, payload
          FROM unnest(places, sequences, types, payloads) WITH ORDINALITY
            AS event(place, sequence, type, payload, number)
          WHERE ids[place] <> 0 ORDER BY number;
    ELSE
      INSERT INTO casty.events(entity, sequence, type, bytes, committed_at)
        SELECT ids[place], sequence, type, payload, to_timestamp(nullif(seconds, 0))
          FROM unnest(places, sequences, types, payloads, times) WITH ORDINALITY
            AS event(place, sequence, type, payload, seconds, number)
          WHERE ids[place] <> 0 ORDER BY number;
    END IF;
    RETURN results;
  END
$$ LANGUAGE plpgsql;

-- Release 0.7 stores times only if it finds this function by its name, so it must have no overload.
-- A process of that release also calls it, until it notices that the tables have been upgraded.
CREATE OR REPLACE FUNCTION casty.append_locked(
    writers bytea[], epochs bigint[], names bytea[], last_known bigint[], counts bigint[],
    places integer[], sequences bigint[], types integer[], payloads bytea[])
  RETURNS integer[] AS $$
  BEGIN
    RETURN casty.append_timed(writers, epochs, names, last_known, counts,
                              places, sequences, types, payloads, NULL);
  END
$$ LANGUAGE plpgsql;

CREATE OR REPLACE FUNCTION casty.admit(writer bytea, new_epoch bigint) RETURNS boolean AS $$
  BEGIN
    PERFORM pg_advisory_xact_lock(7161121870143);
    INSERT INTO casty.writers VALUES(writer, new_epoch)
      ON CONFLICT(name) DO UPDATE SET epoch = new_epoch WHERE writers.epoch < new_epoch;
    RETURN (SELECT epoch FROM casty.writers WHERE name = writer) = new_epoch;
  END
$$ LANGUAGE plpgsql;

CREATE OR REPLACE FUNCTION casty.save_snapshot(named bytea, number bigint, of_type integer,
                                               state bytea, keep bigint) RETURNS void AS $$
  DECLARE
    found_id bigint;
  BEGIN
    INSERT INTO casty.entities(name, last) VALUES(named, 0) ON CONFLICT DO NOTHING;
    SELECT id INTO found_id FROM casty.entities WHERE name = named;
    INSERT INTO casty.snapshots(entity, sequence, type, bytes)
      VALUES(found_id, number, of_type, state)
      ON CONFLICT(entity, sequence) DO UPDATE SET type = of_type, bytes = state;
    DELETE FROM casty.snapshots WHERE entity = found_id AND sequence NOT IN
      (SELECT sequence FROM casty.snapshots WHERE entity = found_id
         ORDER BY sequence DESC LIMIT keep);
  END
$$ LANGUAGE plpgsql;

-- What an upgrade adds gets the owner and the users of the events, whoever runs this script.
-- The users of the older functions may run the new ones, besides those with a default right.
DO $$
  DECLARE
    owner_id oid := (SELECT relowner FROM pg_class WHERE oid = 'casty.events'::regclass);
    found_row record;
  BEGIN
    FOR found_row IN
        SELECT 'TABLE' AS kind, oid::regclass::text AS name FROM pg_class
          WHERE oid = 'casty.writers'::regclass AND relowner <> owner_id
        UNION ALL SELECT 'FUNCTION', oid::regprocedure::text FROM pg_proc
          WHERE pronamespace = 'casty'::regnamespace AND proowner <> owner_id
            AND proname IN ('append_locked', 'append_timed', 'lock_appends', 'admit',
                            'save_snapshot') LOOP
      EXECUTE format('ALTER %s %s OWNER TO %s', found_row.kind, found_row.name, owner_id::regrole);
    END LOOP;
    FOR found_row IN SELECT privilege_type, grantee FROM pg_class, aclexplode(relacl)
                       WHERE oid = 'casty.events'::regclass LOOP
      EXECUTE format('GRANT %s ON casty.writers TO %s', found_row.privilege_type,
                     CASE found_row.grantee WHEN 0 THEN 'PUBLIC'
                       ELSE found_row.grantee::regrole::text END);
    END LOOP;
    FOR found_row IN SELECT grantee FROM pg_proc,
                         aclexplode(coalesce(proacl, acldefault('f', proowner)))
                       WHERE oid IN ('casty.admit'::regproc, 'casty.append_locked'::regproc) LOOP
      EXECUTE format('GRANT EXECUTE ON FUNCTION casty.append_locked, casty.append_timed, '
                     'casty.lock_appends TO %s',
                     CASE found_row.grantee WHEN 0 THEN 'PUBLIC'
                       ELSE found_row.grantee::regrole::text END);
    END LOOP;
  END
$$;
COMMIT;
