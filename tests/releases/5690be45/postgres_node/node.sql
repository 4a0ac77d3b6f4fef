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
INSERT INTO casty.entities VALUES (1, '\x63617374792e636c61696d732f73746f7265642f6163636f756e7473', 1);
INSERT INTO casty.entities VALUES (2, '\x73746f7265642f6163636f756e74733a6e756d5f736861726473', 1);
INSERT INTO casty.entities VALUES (4, '\x6163636f756e74732f616c696365', 27);
INSERT INTO casty.entities VALUES (3, '\x73746f7265642f6163636f756e74733a30206f662031', 1006);
INSERT INTO casty.entities VALUES (11, '\x6163636f756e74732f626f62', 5);
INSERT INTO casty.events VALUES (1, 1, 1, 1, '\x06a7c2b9b7df6442cda7c2b9b7df6442cd00000000000000000000000000000000ef7a4ed33400000025130b73cbf99273', NULL);
INSERT INTO casty.events VALUES (2, 2, 1, 2, '\x010131', '2027-01-08 10:03:11+00');
INSERT INTO casty.events VALUES (23, 4, 20, 4, '\x0401000000000000000700f0aed7344d030700f0aed7344d030004036936340100000003693634082400000000000000', '2027-01-08 10:03:11+00');
INSERT INTO casty.events VALUES (24, 4, 21, 3, '\x020900000000000000026139', '2027-01-08 10:03:11+00');
INSERT INTO casty.events VALUES (25, 4, 22, 4, '\x0401000000000000000800f0aed7344d030800f0aed7344d030004036936340100000003693634082d00000000000000', '2027-01-08 10:03:11+00');
INSERT INTO casty.events VALUES (26, 4, 23, 3, '\x020a0000000000000003613130', '2027-01-08 10:03:11+00');
INSERT INTO casty.events VALUES (27, 4, 24, 4, '\x0401000000000000000900f0aed7344d030900f0aed7344d030004036936340100000003693634083700000000000000', '2027-01-08 10:03:11+00');
INSERT INTO casty.events VALUES (28, 4, 25, 4, '\x0401000000000000000900f0aed7344d030900f0aed7344d030004036936340100000003693634083700000000000000', '2027-01-08 10:03:11+00');
INSERT INTO casty.events VALUES (29, 4, 26, 3, '\x020b0000000000000003613131', '2027-01-08 10:03:11+00');
INSERT INTO casty.events VALUES (30, 4, 27, 4, '\x0401000000000000000a00f0aed7344d030a00f0aed7344d030004036936340100000003693634084200000000000000', '2027-01-08 10:03:11+00');
INSERT INTO casty.events VALUES (1030, 3, 1001, 2, '\x010a636c6f7365642d353031', '2027-01-08 10:03:14+00');
INSERT INTO casty.events VALUES (1031, 3, 1002, 6, '\x010a636c6f7365642d353030', '2027-01-08 10:03:14+00');
INSERT INTO casty.events VALUES (1032, 3, 1003, 6, '\x010a636c6f7365642d353031', '2027-01-08 10:03:14+00');
INSERT INTO casty.events VALUES (1033, 3, 1004, 2, '\x010a636c6f7365642d353032', '2027-01-08 10:03:14+00');
INSERT INTO casty.events VALUES (1034, 3, 1005, 2, '\x0103626f62', '2027-01-08 10:03:14+00');
INSERT INTO casty.events VALUES (1035, 3, 1006, 6, '\x010a636c6f7365642d353032', '2027-01-08 10:03:14+00');
INSERT INTO casty.events VALUES (1036, 11, 1, 3, '\x020100000000000000026231', '2027-01-08 10:03:14+00');
INSERT INTO casty.events VALUES (1037, 11, 2, 4, '\x0401000000000000000b00f0aed7344d030b00f0aed7344d030004036936340100000003693634080100000000000000', '2027-01-08 10:03:14+00');
INSERT INTO casty.events VALUES (1038, 11, 3, 3, '\x020200000000000000026232', '2027-01-08 10:03:14+00');
INSERT INTO casty.events VALUES (1039, 11, 4, 4, '\x0401000000000000000c00f0aed7344d030c00f0aed7344d030004036936340100000003693634080300000000000000', '2027-01-08 10:03:14+00');
INSERT INTO casty.events VALUES (1040, 11, 5, 4, '\x0401000000000000000c00f0aed7344d030c00f0aed7344d030004036936340100000003693634080300000000000000', '2027-01-08 10:03:14+00');
INSERT INTO casty.layout VALUES (2);
INSERT INTO casty.snapshots VALUES (4, 19, 5, '\x02240000000000000008026131026132026133026134026135026136026137026138');
INSERT INTO casty.snapshots VALUES (4, 24, 5, '\x0237000000000000000a02613102613202613302613402613502613602613702613802613903613130');
INSERT INTO casty.snapshots VALUES (3, 1000, 7, '\x0205616c6963650a636c6f7365642d353030');
INSERT INTO casty.types VALUES (1, '\x63617374792e636c61696d', 1, '\x63617374792e636c61696d2f317b7536342c7536342c7536342c7536342c7536342c7536347d');
INSERT INTO casty.types VALUES (2, '\x63617374792e656e746974795f6164646564', 1, '\x63617374792e656e746974795f61646465642f317b746578747d');
INSERT INTO casty.types VALUES (3, '\x62616e6b3a3a4465706f7369746564', 1, '\x62616e6b3a3a4465706f73697465642f317b6936342c746578747d');
INSERT INTO casty.types VALUES (4, '\x63617374792e72657175657374', 1, '\x63617374792e726571756573742f317b7536342c7536342c7536342c6f7074696f6e616c3c63617374793a3a64657461696c3a3a7265706c795f7265636f72642f317b746578742c7533322c746578742c6c6973743c656e756d3c75383e3e7d3e7d');
INSERT INTO casty.types VALUES (5, '\x62616e6b3a3a53746174656d656e74', 1, '\x62616e6b3a3a53746174656d656e742f317b6936342c6c6973743c746578743e7d');
INSERT INTO casty.types VALUES (6, '\x63617374792e656e746974795f72656d6f766564', 1, '\x63617374792e656e746974795f72656d6f7665642f317b746578747d');
INSERT INTO casty.types VALUES (7, '\x7365743c746578743e', 1, '\x7365743c746578743e');
INSERT INTO casty.writers VALUES ('\x73746f7265642f6163636f756e74733a30', 226883369711);
SELECT pg_catalog.setval('casty.entities_id_seq', 11, true);
SELECT pg_catalog.setval('casty.events_position_seq', 1040, true);
SELECT pg_catalog.setval('casty.types_id_seq', 7, true);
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
