-- The tables for the outbox and for idempotency keys. The store creates them next to those of
-- 1.sql. If you open it with postgres.WithoutMigration, apply this file yourself, and then
-- restart the members:
--   psql -v ON_ERROR_STOP=1 -1 -f effects.sql
--
-- The store needs SELECT, INSERT, UPDATE and DELETE privileges on them.

-- Messages that have been posted but not yet handled.
CREATE TABLE grain_outbox (
	id            text    COLLATE "C" PRIMARY KEY,
	position      bigint  GENERATED ALWAYS AS IDENTITY, -- the order of delivery
	from_kind     text    COLLATE "C" NOT NULL,
	from_identity text    COLLATE "C" NOT NULL,
	kind          text    COLLATE "C" NOT NULL, -- kind and identity name the receiver
	identity      text    COLLATE "C" NOT NULL,
	method        text    NOT NULL, -- method of a typed grain, or empty
	type          text    NOT NULL,
	payload       bytea,            -- encoded as it would be for another node
	due           timestamptz NOT NULL, -- when it was posted, plus its delay
	delayed       boolean NOT NULL, -- delayed messages are not ordered
	wake          timestamptz,      -- earliest time of the next attempt; NULL if parked
	attempts      integer NOT NULL, -- number of failed attempts
	error         text    NOT NULL  -- why the last attempt failed
) WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 10000); -- most rows are short-lived
CREATE INDEX grain_outbox_inbox ON grain_outbox (kind, identity, position, wake);
CREATE INDEX grain_outbox_wake ON grain_outbox (wake);
CREATE INDEX grain_outbox_failed ON grain_outbox (kind, identity, from_kind, from_identity) WHERE attempts > 0;

-- The replies to requests with an idempotency key.
CREATE TABLE grain_reply (
	kind     text COLLATE "C" NOT NULL,
	identity text COLLATE "C" NOT NULL,
	key      text COLLATE "C" NOT NULL, -- first 16 bytes of the key's SHA-256 hash, in hex
	request  text NOT NULL,             -- hash of the request; empty if any request matches
	type     text NOT NULL,             -- empty if the reply is unknown or erased
	payload  bytea,
	expires  timestamptz NOT NULL,
	PRIMARY KEY (kind, identity, key)
);
CREATE INDEX grain_reply_expires ON grain_reply (expires);
