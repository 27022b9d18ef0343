-- The indexes that keep a large outbox fast. The store creates them while grain_outbox is small.
-- Otherwise, or if you open it with postgres.WithoutMigration, apply this file yourself after
-- effects.sql, and then restart the members:
--   psql -v ON_ERROR_STOP=1 -f indexes.sql
--
-- The members can keep running meanwhile.
-- If the file is interrupted, drop the index that it left INVALID, and apply it again.

-- Messages by the time at which they wake. Undelayed ones wake at 'epoch' until they have failed.
CREATE INDEX CONCURRENTLY IF NOT EXISTS grain_outbox_ready ON grain_outbox (wake, kind, identity, from_kind, from_identity, position);
-- The delayed and failed messages of each receiver.
CREATE INDEX CONCURRENTLY IF NOT EXISTS grain_outbox_timed ON grain_outbox (kind, identity, wake) WHERE wake <> 'epoch';
CREATE INDEX CONCURRENTLY IF NOT EXISTS grain_outbox_parked ON grain_outbox (position) WHERE wake IS NULL;
-- The failed messages that hold others back.
CREATE INDEX CONCURRENTLY IF NOT EXISTS grain_outbox_holding ON grain_outbox (kind, identity, from_kind, from_identity, position) WHERE attempts > 0 AND NOT delayed;
