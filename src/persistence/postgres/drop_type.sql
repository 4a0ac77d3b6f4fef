-- Deletes the data of a type from casty's journal, in one transaction. No member may use the type.
-- Other types can go on. Without confirm=yes, the script only counts:
--
--   psql -v system=shop -v type=coupons [-v prefix=coupon-] [-v keep_entities=yes] \
--     [-v confirm=yes] -f drop_type.sql DATABASE
--
-- `system` is the name of the cluster. `prefix` is the type's name_prefix; the default is the one
-- that the type has recorded, or "TYPE/". With keep_entities=yes, the script deletes only casty's
-- records of the type.
\set ON_ERROR_STOP on
\set has_prefix :{?prefix}
\if :has_prefix
\else
  \set prefix :type/
\endif
\if :{?keep_entities}
\else
  \set keep_entities no
\endif
\if :{?confirm}
\else
  \set confirm no
\endif
\set QUIET on

BEGIN ISOLATION LEVEL READ COMMITTED;

-- Names are bytes. In their escaped form, the functions for text apply to any name.
CREATE TEMPORARY TABLE asked ON COMMIT DROP AS
  SELECT encode(convert_to(:'system' || '/', 'UTF8'), 'escape') AS cluster,
         encode(convert_to(:'system' || '/' || :'type', 'UTF8'), 'escape') AS owner,
         encode(convert_to(:'prefix', 'UTF8'), 'escape') AS prefix,
         NOT :'keep_entities'::boolean AS deletes_entities;

-- Each SYSTEM/TYPE that has used the database. From release 0.6 on, a running type renews a
-- snapshot once a second, which also contains its name_prefix.
CREATE TEMPORARY TABLE claimants ON COMMIT DROP AS
  SELECT id AS claims, substr(encode(name, 'escape'), 14) AS claimant, bytes AS renewal,
         encode(decode(substring(encode(bytes, 'escape') FROM 'name_prefix=([0-9a-f]+);'), 'hex'),
                'escape') AS recorded
    FROM casty.entities LEFT JOIN casty.snapshots ON entity = id
    WHERE name > 'casty.claims/' AND name < 'casty.claims0';
UPDATE asked SET prefix = recorded FROM claimants
  WHERE claimant = owner AND recorded IS NOT NULL AND NOT :has_prefix;

DO $$
  DECLARE
    others text;
  BEGIN
    IF (SELECT prefix = '' FROM asked) THEN
      RAISE 'an empty prefix would delete the entities of all types';
    END IF;
    SELECT string_agg(claimant, ', ' ORDER BY claimant) INTO others
      FROM asked, claimants, coalesce(recorded, substring(claimant FROM '[^/]*$') || '/') AS used
      WHERE deletes_entities AND claimant <> owner
        AND (starts_with(used, prefix) OR starts_with(prefix, used));
    IF others IS NOT NULL THEN
      RAISE 'the prefix also fits the entities of %; check system, type and prefix', others
        USING HINT = 'If the entities belong to that type now, add: -v keep_entities=yes';
    END IF;
    -- Distributed data has no prefix, and no entities outside of casty's own names.
    SELECT string_agg(claimant, ', ' ORDER BY claimant) INTO others FROM asked, claimants
      WHERE deletes_entities AND claimant <> owner AND recorded IS NULL
        AND NOT EXISTS (SELECT FROM casty.entities
                          WHERE name = decode('casty.data/' || claimant, 'escape'));
    IF others IS NOT NULL THEN
      RAISE WARNING 'no name_prefix is recorded for %; make sure that none of their entities '
                    'begins with "%"', others, (SELECT prefix FROM asked);
    END IF;
    PERFORM pg_sleep(3) FROM asked, claimants WHERE claimant = owner AND renewal IS NOT NULL;
    IF EXISTS (SELECT FROM asked, claimants, casty.snapshots
                 WHERE claimant = owner AND entity = claims AND bytes <> renewal) THEN
      RAISE 'the type is in use; first remove it from the program of each member';
    END IF;
  END
$$;

-- `subject` is the name without the kind of casty's own record, such as "casty.wake/". The name of
-- a type may contain colons, so the text behind `owner` must have the exact form of that kind. The
-- rows of casty.writers stay, so a former owner of a shard still cannot write.
CREATE TEMPORARY TABLE dropped ON COMMIT DROP AS
  SELECT id, whole = subject AND NOT is_list AS is_entity
    FROM asked, casty.entities, encode(name, 'escape') AS whole,
         regexp_replace(whole, '^casty\.[a-z_0-9]+/', '') AS subject,
         regexp_replace(subject, ':([0-9]+ of [0-9]+|num_shards)$', '') AS list_owner,
         LATERAL (SELECT list_owner <> subject AND whole !~ '^casty\.(claims|prefix|data)/'
                     AND (starts_with(list_owner, cluster)
                          OR list_owner IN (SELECT claimant FROM claimants)) AS is_list) AS lists
    WHERE CASE
      -- remembered ids
      WHEN is_list THEN list_owner = owner
      -- entities, and the notes about them
      WHEN whole = subject OR whole ~ '^casty\.(snapshots|owner|replies_[0-9]+)/'
        THEN deletes_entities AND starts_with(subject, prefix)
      WHEN whole ~ '^casty\.(claims|prefix|data)/' THEN starts_with(subject || '/', owner || '/')
      -- statuses, wake lists, and offsets of projections
      ELSE starts_with(subject, owner) AND substr(subject, length(owner) + 1) ~ '^:[0-9]+(/|$)'
    END;
ANALYZE dropped;

SELECT format('%s entities with the prefix "%s", and %s records of casty',
              count(*) FILTER (WHERE is_entity), (SELECT prefix FROM asked),
              count(*) FILTER (WHERE NOT is_entity)) AS summary FROM dropped \gset

\if :confirm
  DELETE FROM casty.events WHERE entity IN (SELECT id FROM dropped);
  DELETE FROM casty.snapshots WHERE entity IN (SELECT id FROM dropped);
  DELETE FROM casty.entities WHERE id IN (SELECT id FROM dropped);
  COMMIT;
  \echo Deleted :summary. Now run: casty cluster drop :type
\else
  ROLLBACK;
  \echo Found :summary. To delete them, add: -v confirm=yes
\endif
