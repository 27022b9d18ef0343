-- The tables for schedules, limits and pauses. The store creates them next to those of 1.sql. If
-- you open it with postgres.WithoutMigration, apply this file yourself after effects.sql, and then
-- restart the members:
--   psql -v ON_ERROR_STOP=1 -1 -f work.sql
--
-- The store needs SELECT, INSERT, UPDATE and DELETE privileges on them.

-- What a schedule has done so far. Its next time is the row of grain_reminder with the same key.
CREATE TABLE grain_schedule (
	kind     text    COLLATE "C" NOT NULL,
	identity text    COLLATE "C" NOT NULL,
	name     text    COLLATE "C" NOT NULL,
	repeated boolean NOT NULL, -- it has been set to repeat, so the row stays after it is canceled
	cron     text    NOT NULL, -- cron and zone are its calendar, or empty
	zone     text    NOT NULL,
	serial   bigint  NOT NULL, -- of the reminder to which the calendar applies
	last     timestamptz,      -- the time that its latest call was for
	call     text    COLLATE "C" NOT NULL, -- that call's ID in grain_outbox, or empty once it is done
	PRIMARY KEY (kind, identity, name)
);

-- The messages that wait for a limit or a pause, or that may have crashed a member. A row counts
-- only while grain_outbox has one with the same id and wake. The store deletes the others.
CREATE TABLE grain_hold (
	id      text    COLLATE "C" PRIMARY KEY,
	kind    text    COLLATE "C" NOT NULL,
	method  text    COLLATE "C" NOT NULL,
	wake    timestamptz NOT NULL,
	queued  timestamptz,      -- since when it has waited for its turn; NULL if it doesn't
	crashes integer NOT NULL  -- consecutive attempts that have begun and not ended
) WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 10000); -- most rows are short-lived
CREATE INDEX grain_hold_queue ON grain_hold (kind, method, queued) WHERE queued IS NOT NULL;
CREATE INDEX grain_hold_begun ON grain_hold (kind, wake) WHERE queued IS NULL;

-- The background work that an operator has paused.
CREATE TABLE grain_pause (
	kind   text COLLATE "C" NOT NULL,
	method text COLLATE "C" NOT NULL, -- empty for the whole kind
	since  timestamptz NOT NULL,
	PRIMARY KEY (kind, method)
);
