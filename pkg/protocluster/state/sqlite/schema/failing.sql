-- The index with which the metrics find the calls that are failing. The store creates it while grain_outbox
-- is small. Otherwise, or if you open it with sqlite.WithoutMigration, apply this file yourself after
-- effects.sql, and then restart the members:
--   sqlite3 -bail shop.db ".timeout 5000" "BEGIN IMMEDIATE" ".read failing.sql" COMMIT
--
-- That blocks saves for under a second per million messages.
CREATE INDEX IF NOT EXISTS grain_outbox_failing ON grain_outbox (kind, due) WHERE attempts > 0 AND error <> '' AND wake IS NOT NULL;
