CREATE TABLE IF NOT EXISTS users (name text PRIMARY KEY, token_hash bytea NOT NULL UNIQUE);

CREATE TABLE IF NOT EXISTS idempotency_key (
	identity text,
	key      text,
	request  bytea NOT NULL, -- a hash, to detect a key that is reused for another request
	reply    json NOT NULL,
	expires  timestamptz NOT NULL,
	PRIMARY KEY (identity, key)
);
CREATE INDEX IF NOT EXISTS idempotency_key_expires ON idempotency_key (expires);

-- As in the library's schema, the fill factor leaves room for updates on the same page.
CREATE TABLE IF NOT EXISTS cart_item (cart text, item text, count bigint NOT NULL, PRIMARY KEY (cart, item)) WITH (fillfactor = 80);

CREATE TABLE IF NOT EXISTS account (name text PRIMARY KEY, cents bigint NOT NULL CHECK (cents >= -1000000)) WITH (fillfactor = 80);

CREATE TABLE IF NOT EXISTS parcel (name text PRIMARY KEY, code text NOT NULL UNIQUE, depot text NOT NULL, scans bigint NOT NULL) WITH (fillfactor = 80);
CREATE INDEX IF NOT EXISTS parcel_depot ON parcel (depot);

CREATE TABLE IF NOT EXISTS stock (
	warehouse text,
	sku       text,
	name      text NOT NULL,
	count     bigint NOT NULL DEFAULT 0,
	PRIMARY KEY (warehouse, sku)
) WITH (fillfactor = 80);
