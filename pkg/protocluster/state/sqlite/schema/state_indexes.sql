-- The tables and triggers for state.Index. The store creates them if it can.
-- Otherwise, or if you open it with sqlite.WithoutMigration, apply this file yourself, while the members
-- keep running:
--   sqlite3 -bail shop.db ".timeout 5000" "BEGIN IMMEDIATE" ".read state_indexes.sql" COMMIT

CREATE TABLE grain_index_entry (
	kind     TEXT    NOT NULL,
	name     TEXT    NOT NULL,
	key      BLOB    NOT NULL, -- encoded so that it sorts in order
	identity TEXT    NOT NULL,
	claimed  INTEGER NOT NULL, -- 1 if a save added it to a unique index
	PRIMARY KEY (kind, name, key, identity)
) STRICT, WITHOUT ROWID;
CREATE INDEX grain_index_identity ON grain_index_entry (identity, kind);
CREATE UNIQUE INDEX grain_index_claim ON grain_index_entry (kind, name, key) WHERE claimed;

-- The identities that were changed without their entries: by a member that lacks the index, or by
-- hand. Queries fail until a member that declares the index has brought them up to date.
CREATE TABLE grain_index_stale (
	kind     TEXT NOT NULL,
	name     TEXT NOT NULL,
	identity TEXT NOT NULL,
	PRIMARY KEY (kind, name, identity)
) STRICT, WITHOUT ROWID;

CREATE TABLE grain_index (
	kind    TEXT    NOT NULL,
	name    TEXT    NOT NULL,
	scanned TEXT    NOT NULL DEFAULT '', -- identities up to this one have been indexed
	built   INTEGER NOT NULL DEFAULT 0,  -- 1 if all of them have
	PRIMARY KEY (kind, name)
) STRICT, WITHOUT ROWID;

-- Every change marks its identity as stale, and a member then unmarks it in the indexes that it
-- maintains. A deleted identity is removed from the indexes.
CREATE TRIGGER grain_index_insert AFTER INSERT ON grain_state WHEN NEW.state IS NOT NULL OR NEW.taken <> NEW.version BEGIN
	INSERT INTO grain_index_stale SELECT kind, name, NEW.identity FROM grain_index WHERE kind = NEW.kind ON CONFLICT DO NOTHING;
END;
CREATE TRIGGER grain_index_update AFTER UPDATE OF kind, identity, version, state ON grain_state
WHEN NEW.state IS NOT NULL OR NEW.taken <> NEW.version BEGIN
	INSERT INTO grain_index_stale SELECT kind, name, NEW.identity FROM grain_index WHERE kind = NEW.kind ON CONFLICT DO NOTHING;
END;
CREATE TRIGGER grain_index_clear AFTER UPDATE OF kind, identity, version, state ON grain_state
WHEN NEW.state IS NULL AND NEW.taken = NEW.version OR (OLD.kind, OLD.identity) <> (NEW.kind, NEW.identity) BEGIN
	DELETE FROM grain_index_entry WHERE identity = OLD.identity AND +kind = OLD.kind; -- the + rules out the primary key
	DELETE FROM grain_index_stale WHERE kind = OLD.kind AND identity = OLD.identity
		AND name IN (SELECT name FROM grain_index WHERE kind = OLD.kind);
END;
CREATE TRIGGER grain_index_delete AFTER DELETE ON grain_state BEGIN
	DELETE FROM grain_index_entry WHERE identity = OLD.identity AND +kind = OLD.kind; -- the + rules out the primary key
	DELETE FROM grain_index_stale WHERE kind = OLD.kind AND identity = OLD.identity
		AND name IN (SELECT name FROM grain_index WHERE kind = OLD.kind);
END;
