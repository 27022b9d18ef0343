-- The index with which the metrics find the calls that are failing. The store creates it while grain_outbox
-- is small. Otherwise, or if you open it with postgres.WithoutMigration, apply this file yourself after
-- effects.sql, and then restart the members:
--   psql -v ON_ERROR_STOP=1 -f failing.sql
--
-- If the file is interrupted, drop the index that it left INVALID, and apply it again.
CREATE INDEX CONCURRENTLY IF NOT EXISTS grain_outbox_failing ON grain_outbox (kind, due) WHERE attempts > 0 AND error <> '' AND wake IS NOT NULL;
