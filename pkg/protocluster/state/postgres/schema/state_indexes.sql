-- The tables and triggers for state.Index. The store creates them if it can.
-- Otherwise, or if you open it with postgres.WithoutMigration, apply this file yourself as the owner of
-- grain_state, while the members keep running:
--   psql -v ON_ERROR_STOP=1 -1 -f state_indexes.sql
--
-- The store needs SELECT, INSERT, UPDATE and DELETE privileges on the three tables.

-- This function prepares for creating or dropping a trigger, which blocks saves while it waits for its lock.
-- It first waits, without blocking them, for any vacuum and for the transactions that are in the way.
CREATE FUNCTION grain_index_wait(state regclass, dropping boolean) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
	holders text[];
BEGIN
	PERFORM set_config('lock_timeout', '1200ms', true); -- an autovacuum gives way after a second
	EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', state);
	PERFORM set_config('lock_timeout', '400ms', true);
	FOR attempt IN 1..50 LOOP
		holders := ARRAY(SELECT virtualtransaction FROM pg_locks WHERE relation = state AND granted
			AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
			AND pid IS DISTINCT FROM pg_backend_pid() AND (dropping OR mode NOT IN ('AccessShareLock', 'RowShareLock'))
			AND mode <> 'SIReadLock' AND (holders IS NULL OR virtualtransaction = ANY (holders)));
		IF holders = '{}' THEN
			RETURN;
		END IF;
		PERFORM pg_sleep(0.01);
	END LOOP;
	RAISE lock_not_available USING MESSAGE = 'an open transaction is using grain_state; end it and try again';
END $$;

SELECT grain_index_wait('grain_state', false);

CREATE TABLE grain_index (
	kind    text    COLLATE "C" NOT NULL,
	name    text    COLLATE "C" NOT NULL,
	scanned text    COLLATE "C" NOT NULL DEFAULT '', -- identities up to this one have been indexed
	built   boolean NOT NULL DEFAULT false,          -- all of them have
	PRIMARY KEY (kind, name)                         -- creating any index also updates the row ('', '')
);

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

-- This function marks a changed identity as stale in the indexes that the transaction does not maintain, or
-- removes a deleted one from all. A transaction lists those that it maintains in the setting protocluster.indexed.
CREATE FUNCTION grain_index_watch() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
	indexed text[] := coalesce(nullif(current_setting('protocluster.indexed', true), ''), '{}');
	snapshot boolean := current_setting('transaction_isolation') <> 'read committed'; -- it may not see all entries
	removed boolean := TG_OP = 'DELETE' OR TG_OP = 'UPDATE' AND (OLD.kind, OLD.identity) <> (NEW.kind, NEW.identity);
BEGIN
	PERFORM set_config('search_path', quote_ident(TG_TABLE_SCHEMA) || ', pg_temp', true);
	IF snapshot THEN -- one of these fails if an index is newer than the snapshot
		INSERT INTO grain_index VALUES ('', '') ON CONFLICT DO NOTHING;
		PERFORM FROM grain_index WHERE kind = '' FOR SHARE;
	END IF;
	IF snapshot AND (TG_OP = 'TRUNCATE' OR removed AND OLD.version > 0 AND EXISTS (SELECT FROM grain_index WHERE kind = OLD.kind)) THEN
		RAISE 'removing an indexed identity needs a transaction that starts with BEGIN ISOLATION LEVEL READ COMMITTED';
	ELSIF TG_OP = 'TRUNCATE' THEN
		DELETE FROM grain_index_entry;
		DELETE FROM grain_index_stale;
		RETURN NULL;
	END IF;
	IF removed OR TG_OP = 'UPDATE' AND NEW.state IS NULL AND NEW.taken = NEW.version THEN
		DELETE FROM grain_index_entry WHERE ctid = ANY (ARRAY(
			SELECT ctid FROM grain_index_entry WHERE kind = OLD.kind AND identity BETWEEN OLD.identity AND OLD.identity ORDER BY identity));
		DELETE FROM grain_index_stale WHERE kind = OLD.kind AND identity = OLD.identity
			AND name = ANY (ARRAY(SELECT name FROM grain_index WHERE kind = OLD.kind));
	END IF;
	IF TG_OP <> 'DELETE' AND (NEW.state IS NOT NULL OR NEW.taken <> NEW.version OR snapshot) THEN
		INSERT INTO grain_index_stale SELECT kind, name, NEW.identity FROM grain_index
			WHERE kind = NEW.kind AND kind || '/' || name <> ALL (indexed) ON CONFLICT DO NOTHING;
	END IF;
	RETURN NULL;
END $$;

CREATE TRIGGER grain_index_delete AFTER DELETE ON grain_state FOR EACH ROW EXECUTE FUNCTION grain_index_watch();
CREATE TRIGGER grain_index_truncate AFTER TRUNCATE ON grain_state FOR EACH STATEMENT EXECUTE FUNCTION grain_index_watch();

-- This function gives each row of grain_index its own triggers for inserts and updates. Their conditions
-- are constants, so other kinds and the members that maintain the index don't pay for a call. Creating a
-- trigger also waits for the transactions that have written without it.
CREATE FUNCTION grain_index_attach() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
	i record := coalesce(NEW, OLD);
	state text := quote_ident(TG_TABLE_SCHEMA) || '.grain_state';
	prefix text := 'grain_index_' || left(encode(sha256(convert_to(i.kind || '/' || i.name, 'UTF8')), 'hex'), 32);
	attached boolean := EXISTS (SELECT FROM pg_trigger WHERE tgrelid = state::regclass AND tgname = prefix || '_update');
	unless_maintained text := format(
		$c$NOT %L = ANY (coalesce(nullif(current_setting('protocluster.indexed', true), ''), '{}')::text[]))
		EXECUTE FUNCTION %I.grain_index_watch()$c$, i.kind || '/' || i.name, TG_TABLE_SCHEMA);
BEGIN
	IF i.kind = '' OR attached = (TG_OP <> 'DELETE') THEN
		RETURN NULL;
	END IF;
	EXECUTE format('SELECT %I.grain_index_wait(%L, %L)', TG_TABLE_SCHEMA, state, TG_OP = 'DELETE');
	IF TG_OP = 'DELETE' THEN
		BEGIN
			EXECUTE format('DROP TRIGGER %1$s_insert ON %2$s; DROP TRIGGER %1$s_update ON %2$s', prefix, state);
		EXCEPTION WHEN insufficient_privilege THEN
			RAISE WARNING 'as the owner of grain_state, drop its unused triggers %_insert and %_update', prefix, prefix;
		END;
		RETURN NULL;
	END IF;
	EXECUTE format('CREATE TRIGGER %s_insert AFTER INSERT ON %s FOR EACH ROW
		WHEN (NEW.kind = %L AND (NEW.version > 0 OR NEW.state IS NOT NULL) AND %s', prefix, state, i.kind, unless_maintained);
	EXECUTE format('CREATE TRIGGER %s_update AFTER UPDATE OF kind, identity, version, state ON %s FOR EACH ROW
		WHEN (%L IN (OLD.kind, NEW.kind) AND %s', prefix, state, i.kind, unless_maintained);
	RETURN NULL;
END $$;

CREATE TRIGGER grain_index_attach AFTER INSERT OR UPDATE OF kind OR DELETE ON grain_index
	FOR EACH ROW EXECUTE FUNCTION grain_index_attach();
ALTER TABLE grain_index ENABLE ALWAYS TRIGGER grain_index_attach; -- also for rows that arrive by logical replication
