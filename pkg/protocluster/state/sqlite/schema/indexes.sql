-- The indexes that keep a large outbox fast. The store creates them while grain_outbox is small.
-- Otherwise, or if you open it with sqlite.WithoutMigration, apply this file yourself after
-- effects.sql, and then restart the members:
--   sqlite3 -bail shop.db ".timeout 5000" "BEGIN IMMEDIATE" ".read indexes.sql" COMMIT
--
-- That blocks saves for several seconds per million messages.

-- Messages by the time at which they wake. Undelayed ones wake in 1970 until they have failed.
CREATE INDEX IF NOT EXISTS grain_outbox_ready ON grain_outbox (wake, kind, identity, from_kind, from_identity, position);
-- The delayed and failed messages of each receiver.
CREATE INDEX IF NOT EXISTS grain_outbox_timed ON grain_outbox (kind, identity, wake) WHERE wake <> '1970-01-01 00:00:00.000';
-- The failed messages that hold others back.
CREATE INDEX IF NOT EXISTS grain_outbox_holding ON grain_outbox (kind, identity, from_kind, from_identity, position)
	WHERE attempts > 0 AND NOT delayed;
