-- The index with which the inspector finds the messages that an identity has posted. The store creates it
-- while grain_outbox is small. Otherwise, or if you open it with postgres.WithoutMigration, apply
-- this file yourself after effects.sql, while the members are running:
--   psql -v ON_ERROR_STOP=1 -f senders.sql
--
-- If the file is interrupted, drop the index that it left INVALID, and apply it again.
CREATE INDEX CONCURRENTLY IF NOT EXISTS grain_outbox_sender ON grain_outbox ((from_kind || '/' || from_identity), position);
