-- The tables for schedules, limits and pauses. The store creates them. If you open it with
-- sqlite.WithoutMigration, apply this file yourself after effects.sql, and then restart the
-- members:
--   sqlite3 -bail shop.db ".timeout 5000" "BEGIN IMMEDIATE" ".read work.sql" COMMIT

-- What a schedule has done so far. Its next time is the row of grain_reminder with the same key.
CREATE TABLE grain_schedule (
	kind     TEXT    NOT NULL,
	identity TEXT    NOT NULL,
	name     TEXT    NOT NULL,
	repeated INTEGER NOT NULL, -- it has been set to repeat, so the row stays after it is canceled
	cron     TEXT    NOT NULL, -- cron and zone are its calendar, or empty
	zone     TEXT    NOT NULL,
	serial   INTEGER NOT NULL, -- of the reminder to which the calendar applies
	last     TEXT,             -- the time that its latest call was for
	call     TEXT    NOT NULL, -- that call's ID in grain_outbox, or empty once it is done
	PRIMARY KEY (kind, identity, name)
) STRICT, WITHOUT ROWID;

-- The messages that wait for a limit or a pause, or that may have crashed a member. A row counts
-- only while grain_outbox has one with the same id and wake. The store deletes the others.
CREATE TABLE grain_hold (
	id      TEXT    NOT NULL PRIMARY KEY,
	kind    TEXT    NOT NULL,
	method  TEXT    NOT NULL,
	wake    TEXT    NOT NULL,
	queued  TEXT,            -- since when it has waited for its turn; NULL if it doesn't
	crashes INTEGER NOT NULL -- consecutive attempts that have begun and not ended
) STRICT, WITHOUT ROWID;
CREATE INDEX grain_hold_queue ON grain_hold (kind, method, queued) WHERE queued IS NOT NULL;
CREATE INDEX grain_hold_begun ON grain_hold (kind, wake) WHERE queued IS NULL;

-- The background work that an operator has paused.
CREATE TABLE grain_pause (
	kind   TEXT NOT NULL,
	method TEXT NOT NULL, -- empty for the whole kind
	since  TEXT NOT NULL,
	PRIMARY KEY (kind, method)
) STRICT, WITHOUT ROWID;
