-- The column with which a trace continues through a posted call. The store adds it if it can. Otherwise,
-- apply this file yourself after effects.sql, as the owner of grain_outbox, and then restart the members:
--   psql -v ON_ERROR_STOP=1 -1 -f traces.sql
--
-- The members can keep running, and the table is not rewritten. If the lock times out, try again.
-- A role that has privileges on single columns of grain_outbox needs them on this one too.

SET LOCAL lock_timeout = '400ms'; -- saves wait behind ALTER TABLE

-- The W3C traceparent of the span that posted the message, or empty. NULL would take more space than that.
ALTER TABLE grain_outbox ADD COLUMN IF NOT EXISTS traceparent text NOT NULL DEFAULT '';
