SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;
CREATE SCHEMA casty;
CREATE FUNCTION casty.admit(writer bytea, new_epoch bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
  BEGIN
    PERFORM pg_advisory_xact_lock(7161121870143);
    INSERT INTO casty.writers VALUES(writer, new_epoch)
      ON CONFLICT(name) DO UPDATE SET epoch = new_epoch WHERE writers.epoch < new_epoch;
    RETURN (SELECT epoch FROM casty.writers WHERE name = writer) = new_epoch;
  END
$$;
CREATE FUNCTION casty.append(writers bytea[], epochs bigint[], names bytea[], last_known bigint[], counts bigint[], places integer[], sequences bigint[], types integer[], payloads bytea[]) RETURNS integer[]
    LANGUAGE plpgsql
    AS $$
  BEGIN
    PERFORM pg_advisory_xact_lock(7161121870143);
    RETURN casty.append_locked(writers, epochs, names, last_known, counts,
                               places, sequences, types, payloads);
  END
$$;
CREATE FUNCTION casty.append_locked(writers bytea[], epochs bigint[], names bytea[], last_known bigint[], counts bigint[], places integer[], sequences bigint[], types integer[], payloads bytea[]) RETURNS integer[]
    LANGUAGE plpgsql
    AS $$
  BEGIN
    RETURN casty.append_timed(writers, epochs, names, last_known, counts,
                              places, sequences, types, payloads, NULL);
  END
$$;
CREATE FUNCTION casty.append_timed(writers bytea[], epochs bigint[], names bytea[], last_known bigint[], counts bigint[], places integer[], sequences bigint[], types integer[], payloads bytea[], times bigint[]) RETURNS integer[]
    LANGUAGE plpgsql
    AS $$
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
$$;
CREATE FUNCTION casty.delete_events(named bytea, up_to bigint) RETURNS void
    LANGUAGE sql
    AS $$
  DELETE FROM casty.events
    WHERE entity = (SELECT id FROM casty.entities WHERE name = named) AND sequence <= up_to
$$;
CREATE FUNCTION casty.lock_appends() RETURNS bigint
    LANGUAGE plpgsql
    AS $$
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
$$;
CREATE FUNCTION casty.save_snapshot(named bytea, number bigint, of_type integer, state bytea, keep bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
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
$$;
SET default_tablespace = '';
SET default_table_access_method = heap;
CREATE TABLE casty.entities (
    id bigint NOT NULL,
    name bytea NOT NULL,
    last bigint NOT NULL
);
CREATE SEQUENCE casty.entities_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;
ALTER SEQUENCE casty.entities_id_seq OWNED BY casty.entities.id;
CREATE TABLE casty.events (
    "position" bigint NOT NULL,
    entity bigint NOT NULL,
    sequence bigint NOT NULL,
    type integer NOT NULL,
    bytes bytea NOT NULL,
    committed_at timestamp with time zone DEFAULT now()
);
ALTER TABLE ONLY casty.events ALTER COLUMN bytes SET STATISTICS 0;
CREATE SEQUENCE casty.events_position_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;
ALTER SEQUENCE casty.events_position_seq OWNED BY casty.events."position";
CREATE TABLE casty.layout (
    version bigint NOT NULL
);
ALTER TABLE ONLY casty.layout REPLICA IDENTITY FULL;
CREATE TABLE casty.snapshots (
    entity bigint NOT NULL,
    sequence bigint NOT NULL,
    type integer NOT NULL,
    bytes bytea NOT NULL
);
ALTER TABLE ONLY casty.snapshots ALTER COLUMN bytes SET STATISTICS 0;
CREATE TABLE casty.types (
    id integer NOT NULL,
    name bytea NOT NULL,
    version bigint NOT NULL,
    description bytea NOT NULL
);
CREATE SEQUENCE casty.types_id_seq
    AS integer
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;
ALTER SEQUENCE casty.types_id_seq OWNED BY casty.types.id;
CREATE TABLE casty.writers (
    name bytea NOT NULL,
    epoch bigint NOT NULL
);
ALTER TABLE ONLY casty.entities ALTER COLUMN id SET DEFAULT nextval('casty.entities_id_seq'::regclass);
ALTER TABLE ONLY casty.events ALTER COLUMN "position" SET DEFAULT nextval('casty.events_position_seq'::regclass);
ALTER TABLE ONLY casty.types ALTER COLUMN id SET DEFAULT nextval('casty.types_id_seq'::regclass);
INSERT INTO casty.entities VALUES (3, '\x626f62', 2);
INSERT INTO casty.entities VALUES (1, '\x616c696365', 11);
INSERT INTO casty.events VALUES (5, 1, 5, 1, '\x020500000000000000026135', '2027-01-08 10:00:00+00');
INSERT INTO casty.events VALUES (6, 3, 1, 1, '\x02fbffffffffffffff026231', '2027-01-08 10:00:00+00');
INSERT INTO casty.events VALUES (7, 1, 6, 1, '\x020600000000000000026136', '2027-01-08 10:00:00+00');
INSERT INTO casty.events VALUES (8, 1, 7, 1, '\x020700000000000000026137', '2027-01-08 10:00:00+00');
INSERT INTO casty.events VALUES (9, 1, 8, 1, '\x020800000000000000026138', '2027-01-08 10:00:00+00');
INSERT INTO casty.events VALUES (10, 1, 9, 1, '\x020900000000000000026139', '2027-01-08 10:00:00+00');
INSERT INTO casty.events VALUES (11, 1, 10, 1, '\x020a0000000000000003613130', '2027-01-08 10:00:00+00');
INSERT INTO casty.events VALUES (12, 3, 2, 1, '\x02f6ffffffffffffff026232', '2027-01-08 10:00:00+00');
INSERT INTO casty.events VALUES (13, 1, 11, 1, '\x020b0000000000000003613131', '2027-01-08 10:00:00+00');
INSERT INTO casty.layout VALUES (2);
INSERT INTO casty.snapshots VALUES (1, 4, 2, '\x020a0000000000000004026131026132026133026134');
INSERT INTO casty.snapshots VALUES (1, 8, 2, '\x02240000000000000008026131026132026133026134026135026136026137026138');
INSERT INTO casty.types VALUES (1, '\x62616e6b3a3a4465706f7369746564', 1, '\x62616e6b3a3a4465706f73697465642f317b6936342c746578747d');
INSERT INTO casty.types VALUES (2, '\x62616e6b3a3a53746174656d656e74', 1, '\x62616e6b3a3a53746174656d656e742f317b6936342c6c6973743c746578743e7d');
SELECT pg_catalog.setval('casty.entities_id_seq', 4, true);
SELECT pg_catalog.setval('casty.events_position_seq', 13, true);
SELECT pg_catalog.setval('casty.types_id_seq', 2, true);
ALTER TABLE ONLY casty.entities
    ADD CONSTRAINT entities_name_key UNIQUE (name);
ALTER TABLE ONLY casty.entities
    ADD CONSTRAINT entities_pkey PRIMARY KEY (id);
ALTER TABLE ONLY casty.events
    ADD CONSTRAINT events_entity_sequence_key UNIQUE (entity, sequence);
ALTER TABLE ONLY casty.events
    ADD CONSTRAINT events_pkey PRIMARY KEY ("position");
ALTER TABLE ONLY casty.snapshots
    ADD CONSTRAINT snapshots_pkey PRIMARY KEY (entity, sequence);
ALTER TABLE ONLY casty.types
    ADD CONSTRAINT types_pkey PRIMARY KEY (id);
ALTER TABLE ONLY casty.writers
    ADD CONSTRAINT writers_pkey PRIMARY KEY (name);
CREATE UNIQUE INDEX types_key ON casty.types USING btree (name, version, sha256(description));
ALTER TABLE ONLY casty.events
    ADD CONSTRAINT events_entity_fkey FOREIGN KEY (entity) REFERENCES casty.entities(id);
ALTER TABLE ONLY casty.events
    ADD CONSTRAINT events_type_fkey FOREIGN KEY (type) REFERENCES casty.types(id);
ALTER TABLE ONLY casty.snapshots
    ADD CONSTRAINT snapshots_entity_fkey FOREIGN KEY (entity) REFERENCES casty.entities(id);
ALTER TABLE ONLY casty.snapshots
    ADD CONSTRAINT snapshots_type_fkey FOREIGN KEY (type) REFERENCES casty.types(id);
