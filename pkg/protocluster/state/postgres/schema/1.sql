-- What virtual actors keep, in PostgreSQL from version 12 on. The program makes these
-- tables itself, unless it opens the store with postgres.WithoutMigration: then apply this
-- file by hand, with psql -1 -f 1.sql. They are in the first schema of the search path.
--
-- The program needs SELECT, INSERT, UPDATE and DELETE on them. Read what you like at any
-- time. To change a state by hand, add 1 to its version in the same statement: an
-- activation that has the old one then does not overwrite yours, but ends, and the next
-- one reads it.

-- What is kept of each identity, such as kind 'account', identity 'ada'.
CREATE TABLE grain_state (
	kind     text    COLLATE "C" NOT NULL,
	identity text    COLLATE "C" NOT NULL,
	version  bigint  NOT NULL, -- grows with each change; 0: an activation has begun, and saved nothing
	epoch    bigint  NOT NULL, -- the token of the newest activation, of a strict kind: changes by
	counter  bigint  NOT NULL, -- older ones are refused
	writer   bigint  NOT NULL, -- a random number that tells a copy of the last change from another one
	type     integer NOT NULL, -- the version of the program's type that the state has
	state    json,             -- NULL: none, or deleted
	taken    bigint  NOT NULL, -- the version that the state is of; events after it come on top
	changed  timestamptz NOT NULL DEFAULT now(),
	PRIMARY KEY (kind, identity)
) WITH (fillfactor = 80);      -- room for the next version of a row beside it

-- A row stays when its state is deleted, so that its version goes on. When nobody who has
-- used it can still be at work, it may go:
-- DELETE FROM grain_state s WHERE state IS NULL AND changed < now() - interval '1 day'
--   AND NOT EXISTS (SELECT FROM grain_event e WHERE e.kind = s.kind AND e.identity = s.identity);

-- What happened, for kinds that keep events.
CREATE TABLE grain_event (
	position bigint  GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
	kind     text    COLLATE "C" NOT NULL,
	identity text    COLLATE "C" NOT NULL,
	version  bigint  NOT NULL, -- of the identity, once this had happened
	type     integer NOT NULL,
	event    json    NOT NULL,
	recorded timestamptz NOT NULL DEFAULT now(),
	UNIQUE (kind, identity, version)
);
CREATE INDEX grain_event_feed ON grain_event (kind, position);

-- When identities want to be reminded, and of what.
CREATE TABLE grain_reminder (
	kind     text    COLLATE "C" NOT NULL,
	identity text    COLLATE "C" NOT NULL,
	name     text    COLLATE "C" NOT NULL,
	serial   bigint  NOT NULL, -- a random number that tells this reminder from a later one of the same name
	slot     integer NOT NULL, -- which of those who look after reminders sees to it
	due      timestamptz NOT NULL,
	every_ms bigint  NOT NULL, -- 0: once
	each     boolean NOT NULL, -- as often as it was missed, or once for all
	wake     timestamptz NOT NULL, -- when it is tried next
	PRIMARY KEY (kind, identity, name)
);
CREATE INDEX grain_reminder_wake ON grain_reminder (slot, wake);

CREATE TABLE grain_schema (version integer NOT NULL);
INSERT INTO grain_schema VALUES (1);
