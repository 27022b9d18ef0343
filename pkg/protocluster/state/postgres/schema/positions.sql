-- Keeps new events from reusing the positions of events that a restore or a failover has lost,
-- which readers would skip. The store applies this file if it can. Otherwise apply it yourself, as
-- the owner of grain_event:
--   psql -v ON_ERROR_STOP=1 -1 -f positions.sql
--
-- The members need no privileges on these objects, and the schema version doesn't change.

SET LOCAL lock_timeout = '400ms'; -- saves wait behind CREATE TRIGGER

-- One row, which identifies the copy of grain_event that last received events: the server's
-- system identifier, its timeline and the table's OID. A restart changes none of them.
CREATE TABLE grain_origin (origin text NOT NULL);
ALTER TABLE grain_origin REPLICA IDENTITY FULL;
INSERT INTO grain_origin
SELECT concat_ws(' ', system_identifier, left(pg_walfile_name(pg_current_wal_lsn()), 8), 'grain_event'::regclass::oid)
FROM pg_control_system();

-- In another copy, advances the positions to the time in microseconds, which rises faster than
-- events are saved. Other writers wait for the row's lock, so none takes a position meanwhile.
CREATE OR REPLACE FUNCTION grain_skip_positions() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
	here   text;
	copied boolean;
BEGIN
	BEGIN
		SELECT concat_ws(' ', system_identifier, left(pg_walfile_name(pg_current_wal_lsn()), 8), TG_RELID)
		INTO here FROM pg_control_system();
	EXCEPTION WHEN OTHERS THEN -- the database has moved to a server that rejects these functions
		here := TG_RELID;
	END;
	EXECUTE format('UPDATE %I.grain_origin SET origin = $1 WHERE origin <> $1 RETURNING true', TG_TABLE_SCHEMA)
	INTO copied USING here;
	IF copied THEN
		PERFORM setval(name, greatest(nextval(name), (extract(epoch FROM now()) * 1e6)::bigint))
		FROM pg_get_serial_sequence(TG_RELID::regclass::text, 'position') AS name;
	END IF;
	RETURN NULL;
END $$;
REVOKE ALL ON FUNCTION grain_skip_positions FROM PUBLIC;

CREATE TRIGGER grain_skip_positions BEFORE INSERT ON grain_event
FOR EACH STATEMENT EXECUTE FUNCTION grain_skip_positions();
-- This fails unless the role owns the table, and so may set its sequence.
COMMENT ON TRIGGER grain_skip_positions ON grain_event IS 'Skips the positions lost in a restore or a failover.';
