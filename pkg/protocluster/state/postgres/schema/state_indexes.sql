-- The tables and triggers for state.Index. The store creates them when a member first declares an
-- index. If you open it with postgres.WithoutMigration, apply this file yourself as the owner of
-- grain_state, while the members keep running: psql -1 -f state_indexes.sql
--
-- A member that declares an index needs SELECT, INSERT, UPDATE and DELETE privileges on the three
-- tables. Other members need none, and releases that don't use indexes keep working.

SET LOCAL lock_timeout = '1500ms'; -- creating a trigger blocks saves, but must outlast an autovacuum

CREATE TABLE grain_index (
	kind    text    COLLATE "C" NOT NULL,
	name    text    COLLATE "C" NOT NULL,
	scanned text    COLLATE "C" NOT NULL DEFAULT '', -- identities up to this one have been indexed
	built   boolean NOT NULL DEFAULT false,          -- all of them have
	PRIMARY KEY (kind, name)
);
INSERT INTO grain_index VALUES ('', ''); -- creating an index updates this row

CREATE TABLE grain_index_entry (
	kind     text    COLLATE "C" NOT NULL,
	name     text    COLLATE "C" NOT NULL,
	key      bytea   NOT NULL, -- encoded so that it sorts in order
	identity text    COLLATE "C" NOT NULL,
	claimed  boolean NOT NULL, -- a save added it to a unique index
	PRIMARY KEY (kind, name, key, identity)
) WITH (autovacuum_vacuum_scale_factor = 0.02);
CREATE INDEX grain_index_identity ON grain_index_entry (kind, identity);
CREATE UNIQUE INDEX grain_index_claim ON grain_index_entry (kind, name, key) WHERE claimed;

-- The identities that were changed without their entries: by a member that lacks the index, or by
-- hand. Queries fail until a member that declares the index has brought them up to date.
CREATE TABLE grain_index_stale (
	kind     text COLLATE "C" NOT NULL,
	name     text COLLATE "C" NOT NULL,
	identity text COLLATE "C" NOT NULL,
	PRIMARY KEY (kind, name, identity)
) WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000); -- most rows are short-lived

-- A transaction lists the indexes that it maintains in the setting protocluster.indexed. Once per
-- statement, this function lists the kinds that have other indexes, so that only their rows pay for a
-- call of their own. That call marks the identity as stale, or removes a deleted one from the indexes.
CREATE FUNCTION grain_index_watch() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
	indexed text[] := coalesce(nullif(current_setting('protocluster.indexed', true), ''), '{}');
BEGIN
	PERFORM set_config('search_path', quote_ident(TG_TABLE_SCHEMA) || ', pg_temp', true);
	LOCK TABLE grain_index IN ROW SHARE MODE; -- creating an index waits for the transactions that did not see it
	IF current_setting('transaction_isolation') <> 'read committed' THEN
		PERFORM FROM grain_index WHERE kind = '' FOR SHARE; -- fails if an index is newer than the snapshot
		IF NOT FOUND THEN
			RAISE serialization_failure USING MESSAGE = 'the tables for indexes are newer than this transaction';
		END IF;
	END IF;
	IF TG_OP = 'TRUNCATE' THEN
		TRUNCATE grain_index_entry, grain_index_stale;
		RETURN NULL;
	ELSIF TG_LEVEL = 'STATEMENT' THEN
		PERFORM set_config('protocluster.unindexed', ARRAY(SELECT kind FROM grain_index WHERE kind || '/' || name <> ALL (indexed))::text, true);
		RETURN NULL;
	END IF;
	IF TG_OP = 'DELETE' OR TG_OP = 'UPDATE' AND
			(NEW.state IS NULL AND NEW.taken = NEW.version OR (OLD.kind, OLD.identity) <> (NEW.kind, NEW.identity)) THEN
		DELETE FROM grain_index_entry WHERE ctid = ANY (ARRAY(
			SELECT ctid FROM grain_index_entry WHERE kind = OLD.kind AND identity BETWEEN OLD.identity AND OLD.identity ORDER BY identity));
		DELETE FROM grain_index_stale WHERE kind = OLD.kind AND identity = OLD.identity
			AND name = ANY (ARRAY(SELECT name FROM grain_index WHERE kind = OLD.kind));
	END IF;
	IF TG_OP <> 'DELETE' AND (NEW.state IS NOT NULL OR NEW.taken <> NEW.version) THEN
		INSERT INTO grain_index_stale SELECT kind, name, NEW.identity FROM grain_index
			WHERE kind = NEW.kind AND kind || '/' || name <> ALL (indexed) ON CONFLICT DO NOTHING;
	END IF;
	RETURN NULL;
END $$;

CREATE TRIGGER grain_index_prepare BEFORE UPDATE OF kind, identity, version, state ON grain_state
	FOR EACH STATEMENT EXECUTE FUNCTION grain_index_watch();
CREATE TRIGGER grain_index_update AFTER UPDATE OF kind, identity, version, state ON grain_state
	FOR EACH ROW WHEN (ARRAY[OLD.kind, NEW.kind] && current_setting('protocluster.unindexed')::text[])
	EXECUTE FUNCTION grain_index_watch();
CREATE TRIGGER grain_index_insert AFTER INSERT ON grain_state
	FOR EACH ROW WHEN (NEW.version > 0 OR NEW.state IS NOT NULL) EXECUTE FUNCTION grain_index_watch();
CREATE TRIGGER grain_index_delete AFTER DELETE ON grain_state FOR EACH ROW EXECUTE FUNCTION grain_index_watch();
CREATE TRIGGER grain_index_truncate AFTER TRUNCATE ON grain_state FOR EACH STATEMENT EXECUTE FUNCTION grain_index_watch();
