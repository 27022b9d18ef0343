-- The index with which the inspector finds the messages that an identity has posted. The store creates it
-- while grain_outbox is small. Otherwise, or if you open it with sqlite.WithoutMigration, apply
-- this file yourself after effects.sql:
--   sqlite3 -bail shop.db ".timeout 5000" "BEGIN IMMEDIATE" ".read senders.sql" COMMIT
--
-- That blocks saves for about a second per million messages.
CREATE INDEX IF NOT EXISTS grain_outbox_sender ON grain_outbox (from_kind || '/' || from_identity);
