-- The column with which a trace continues through a posted call. The store adds it while grain_outbox is
-- small. Otherwise, or if you open it with sqlite.WithoutMigration, apply this file yourself after
-- effects.sql, and then restart the members:
--   sqlite3 -bail shop.db ".timeout 5000" "BEGIN IMMEDIATE" ".read traces.sql" COMMIT
--
-- A recent sqlite3 checks every row, which blocks saves for about a second per million messages.

-- The W3C traceparent of the span that posted the message, or empty.
ALTER TABLE grain_outbox ADD COLUMN traceparent TEXT NOT NULL DEFAULT '';
