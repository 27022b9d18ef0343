-- What virtual actors keep, in SQLite. The program makes these tables itself, unless it
-- opens the file with sqlite.WithoutMigration: then apply this file by hand, with
-- sqlite3 shop.db < 1.sql
--
-- Times are UTC. Read what you like at any time. To change a state by hand, add 1 to its
-- version in the same statement: an activation that has the old one then does not
-- overwrite yours, but ends, and the next one reads it.

-- What is kept of each identity, such as kind 'account', identity 'ada'.
CREATE TABLE grain_state (
	kind     TEXT    NOT NULL,
	identity TEXT    NOT NULL,
	version  INTEGER NOT NULL, -- grows with each change; 0: an activation has begun, and saved nothing
	epoch    INTEGER NOT NULL, -- the token of the newest activation, of a strict kind: changes by
	counter  INTEGER NOT NULL, -- older ones are refused
	writer   INTEGER NOT NULL, -- a random number that tells a copy of the last change from another one
	type     INTEGER NOT NULL, -- the version of the program's type that the state has
	state    TEXT CHECK (state IS NULL OR json_valid(state)), -- NULL: none, or deleted
	taken    INTEGER NOT NULL, -- the version that the state is of; events after it come on top
	changed  TEXT    NOT NULL,
	PRIMARY KEY (kind, identity)
) STRICT;

-- A row stays when its state is deleted, so that its version goes on. When nobody who has
-- used it can still be at work, it may go:
-- DELETE FROM grain_state WHERE state IS NULL AND changed < datetime('now', '-1 day')
--   AND NOT EXISTS (SELECT 1 FROM grain_event e WHERE e.kind = grain_state.kind AND e.identity = grain_state.identity);

-- What happened, for kinds that keep events.
CREATE TABLE grain_event (
	position INTEGER PRIMARY KEY AUTOINCREMENT,
	kind     TEXT    NOT NULL,
	identity TEXT    NOT NULL,
	version  INTEGER NOT NULL, -- of the identity, once this had happened
	type     INTEGER NOT NULL,
	event    TEXT    NOT NULL CHECK (json_valid(event)),
	recorded TEXT    NOT NULL,
	UNIQUE (kind, identity, version)
) STRICT;
CREATE INDEX grain_event_feed ON grain_event (kind, position);

-- When identities want to be reminded, and of what.
CREATE TABLE grain_reminder (
	kind     TEXT    NOT NULL,
	identity TEXT    NOT NULL,
	name     TEXT    NOT NULL,
	serial   INTEGER NOT NULL, -- a random number that tells this reminder from a later one of the same name
	slot     INTEGER NOT NULL, -- which of those who look after reminders sees to it
	due      TEXT    NOT NULL,
	every_ms INTEGER NOT NULL, -- 0: once
	each     INTEGER NOT NULL, -- 1: as often as it was missed, 0: once for all
	wake     TEXT    NOT NULL, -- when it is tried next
	PRIMARY KEY (kind, identity, name)
) STRICT;
CREATE INDEX grain_reminder_wake ON grain_reminder (slot, wake);

CREATE TABLE grain_schema (version INTEGER NOT NULL) STRICT;
INSERT INTO grain_schema VALUES (1);
