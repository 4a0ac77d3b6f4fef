-- Deletes the data of a type from casty's journal, in one transaction. No member may use the type.
-- Other types can go on. Without confirm=yes, the script only counts:
--
--   psql -v system=shop -v type=coupons [-v prefix=coupon-] [-v confirm=yes] \
--     -f drop_type.sql DATABASE
--
-- `system` is the name of the cluster. `prefix` is the type's name_prefix; the default is "TYPE/".
\set ON_ERROR_STOP on
\if :{?prefix}
\else
  \set prefix :type/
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
         encode(convert_to(:'prefix', 'UTF8'), 'escape') AS prefix;

DO $$
  DECLARE
    other text;
    claims bigint;
    renewal bytea;
  BEGIN
    IF (SELECT prefix = '' FROM asked) THEN
      RAISE 'an empty prefix would delete the entities of all types';
    END IF;
    SELECT claimant INTO other
      FROM asked, casty.entities, substr(encode(name, 'escape'), 14) AS claimant
      WHERE name > 'casty.claims/' AND name < 'casty.claims0' AND claimant <> owner
        AND starts_with(substring(claimant FROM '[^/]*$') || '/', prefix);
    IF FOUND THEN
      RAISE 'the prefix also fits the entities of %; check system, type and prefix', other;
    END IF;
    -- From release 0.6 on, a running type renews this snapshot once a second.
    SELECT id, bytes INTO claims, renewal FROM asked, casty.entities, casty.snapshots
      WHERE name = decode('casty.claims/' || owner, 'escape') AND entity = id;
    IF FOUND THEN
      PERFORM pg_sleep(3);
      IF EXISTS (SELECT FROM casty.snapshots WHERE entity = claims AND bytes <> renewal) THEN
        RAISE 'the type is in use; first remove it from the program of each member';
      END IF;
    END IF;
  END
$$;

-- `subject` is the name without the kind of casty's own record, such as "casty.wake/". The rows of
-- casty.writers stay, so a former owner of a shard still cannot write.
CREATE TEMPORARY TABLE dropped ON COMMIT DROP AS
  SELECT id, whole = subject AND NOT is_list AS is_entity
    FROM asked, casty.entities, encode(name, 'escape') AS whole,
         regexp_replace(whole, '^casty\.[a-z_]+/', '') AS subject,
         LATERAL (SELECT starts_with(subject, cluster)
                     AND subject ~ ':([0-9]+ of [0-9]+|num_shards)$' AS is_list) AS lists
    WHERE CASE
      -- remembered ids
      WHEN is_list THEN starts_with(subject, owner || ':')
      -- entities, and the notes about them
      WHEN whole = subject OR whole ~ '^casty\.(snapshots|owner)/' THEN starts_with(subject, prefix)
      -- claims, statuses, wake lists, offsets of projections, and distributed data
      ELSE starts_with(subject || '/', owner || '/') OR starts_with(subject, owner || ':')
    END;
ANALYZE dropped;

SELECT count(*) FILTER (WHERE is_entity) AS entities,
       count(*) FILTER (WHERE NOT is_entity) AS records FROM dropped \gset

\if :confirm
  DELETE FROM casty.events WHERE entity IN (SELECT id FROM dropped);
  DELETE FROM casty.snapshots WHERE entity IN (SELECT id FROM dropped);
  DELETE FROM casty.entities WHERE id IN (SELECT id FROM dropped);
  COMMIT;
  \echo Deleted :entities entities, and :records records of casty. Now run: casty cluster drop :type
\else
  ROLLBACK;
  \echo Found :entities entities, and :records records of casty. To delete them, add: -v confirm=yes
\endif
