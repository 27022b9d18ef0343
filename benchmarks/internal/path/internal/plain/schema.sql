CREATE TABLE users (name text PRIMARY KEY, token_hash bytea NOT NULL UNIQUE);

CREATE TABLE idempotency_key (
	identity text,
	key      text,
	request  bytea NOT NULL, -- a hash, to detect a key that is reused for another request
	reply    json NOT NULL,
	expires  timestamptz NOT NULL,
	PRIMARY KEY (identity, key)
);
CREATE INDEX ON idempotency_key (expires);

-- As in the library's schema, the fill factor leaves room for updates on the same page.
CREATE TABLE cart_item (cart text, item text, count bigint NOT NULL, PRIMARY KEY (cart, item)) WITH (fillfactor = 80);

CREATE TABLE account (name text PRIMARY KEY, cents bigint NOT NULL CHECK (cents >= -1000000)) WITH (fillfactor = 80);

CREATE TABLE parcel (name text PRIMARY KEY, code text NOT NULL UNIQUE, depot text NOT NULL, scans bigint NOT NULL) WITH (fillfactor = 80);
CREATE INDEX ON parcel (depot);

CREATE TABLE stock (
	warehouse text,
	sku       text,
	name      text NOT NULL,
	count     bigint NOT NULL DEFAULT 0,
	PRIMARY KEY (warehouse, sku)
) WITH (fillfactor = 80);
