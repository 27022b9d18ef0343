-- Schema version 1 for PostgreSQL 12 and later. The store creates these tables in the first
-- schema of the search path. If you open it with postgres.WithoutMigration, apply this file
-- yourself:
--   psql -v ON_ERROR_STOP=1 -1 -f 1.sql
--
-- The store needs SELECT, INSERT, UPDATE and DELETE privileges on the tables.
--
-- You can read the tables at any time. When you edit a state by hand, add 1 to its version in
-- the same statement. The current activation then stops instead of overwriting your change,
-- and the next activation loads it.

-- One row per identity, such as kind 'account', identity 'ada'.
CREATE TABLE grain_state (
	kind     text    COLLATE "C" NOT NULL,
	identity text    COLLATE "C" NOT NULL,
	version  bigint  NOT NULL, -- increases with each change; 0 if activated but never saved
	epoch    bigint  NOT NULL, -- epoch and counter are the newest activation's fencing token
	counter  bigint  NOT NULL, -- (strict kinds only); writes with an older token are rejected
	writer   bigint  NOT NULL, -- random ID of the last change, used to recognize retries
	type     integer NOT NULL, -- version of the Go type that the state was encoded from; -1 after an erasure
	state    json,             -- NULL if there is no state or it was deleted
	taken    bigint  NOT NULL, -- version of this snapshot; later events are replayed onto it
	changed  timestamptz NOT NULL DEFAULT now(),
	PRIMARY KEY (kind, identity)
) WITH (fillfactor = 80);      -- leaves room for updates on the same page

-- Deleting a state keeps its row, so that the version never goes backward. A strict kind with
-- state.Durable deletes such rows once nothing can need them.

-- The journals of event-sourced kinds.
CREATE TABLE grain_event (
	position bigint  GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
	kind     text    COLLATE "C" NOT NULL,
	identity text    COLLATE "C" NOT NULL,
	version  bigint  NOT NULL, -- the identity's version after this event
	type     integer NOT NULL,
	event    json    NOT NULL,
	recorded timestamptz NOT NULL DEFAULT now(),
	UNIQUE (kind, identity, version)
);
CREATE INDEX grain_event_feed ON grain_event (kind, position);

-- Pending reminders.
CREATE TABLE grain_reminder (
	kind     text    COLLATE "C" NOT NULL,
	identity text    COLLATE "C" NOT NULL,
	name     text    COLLATE "C" NOT NULL,
	serial   bigint  NOT NULL, -- random ID that distinguishes successive reminders with one name
	slot     integer NOT NULL, -- the scheduler shard that delivers it
	due      timestamptz NOT NULL,
	every_ms bigint  NOT NULL, -- repeat interval; 0 for a one-time reminder
	each     boolean NOT NULL, -- whether every missed occurrence is delivered, or just one
	wake     timestamptz NOT NULL, -- time of the next delivery attempt
	PRIMARY KEY (kind, identity, name)
);
CREATE INDEX grain_reminder_wake ON grain_reminder (slot, wake);

CREATE TABLE grain_schema (version integer NOT NULL);
INSERT INTO grain_schema VALUES (1);
