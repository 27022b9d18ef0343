-- The tables for the outbox and for idempotency keys. The store creates them. If you open it
-- with sqlite.WithoutMigration, apply this file yourself after 1.sql, and then restart the
-- members:
--   sqlite3 -bail shop.db ".timeout 5000" "BEGIN IMMEDIATE" ".read effects.sql" COMMIT

-- Messages that have been posted but not yet handled.
CREATE TABLE grain_outbox (
	position      INTEGER PRIMARY KEY, -- the order of delivery
	id            TEXT    NOT NULL UNIQUE,
	from_kind     TEXT    NOT NULL,
	from_identity TEXT    NOT NULL,
	kind          TEXT    NOT NULL, -- kind and identity name the receiver
	identity      TEXT    NOT NULL,
	method        TEXT    NOT NULL, -- method of a typed grain, or empty
	type          TEXT    NOT NULL,
	payload       BLOB,             -- encoded as it would be for another node
	due           TEXT    NOT NULL, -- when it was posted, plus its delay
	delayed       INTEGER NOT NULL, -- delayed messages are not ordered
	wake          TEXT,             -- earliest time of the next attempt; NULL if parked
	attempts      INTEGER NOT NULL, -- number of failed attempts
	error         TEXT    NOT NULL  -- why the last attempt failed
) STRICT;
CREATE INDEX grain_outbox_inbox ON grain_outbox (kind, identity, position, wake);
CREATE INDEX grain_outbox_wake ON grain_outbox (wake);
CREATE INDEX grain_outbox_failed ON grain_outbox (kind, identity, from_kind, from_identity) WHERE attempts > 0;

-- The replies to requests with an idempotency key.
CREATE TABLE grain_reply (
	kind     TEXT NOT NULL,
	identity TEXT NOT NULL,
	key      TEXT NOT NULL, -- first 16 bytes of the key's SHA-256 hash, in hex
	request  TEXT NOT NULL, -- hash of the request; empty if any request matches
	type     TEXT NOT NULL, -- empty if the reply is unknown or erased
	payload  BLOB,
	expires  TEXT NOT NULL,
	PRIMARY KEY (kind, identity, key)
) STRICT, WITHOUT ROWID;
CREATE INDEX grain_reply_expires ON grain_reply (expires);
