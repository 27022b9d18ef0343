-- The table for state.Map. The store creates it. If you open it with sqlite.WithoutMigration, apply
-- this file yourself, and then restart the members:
--   sqlite3 -bail shop.db ".timeout 5000" "BEGIN IMMEDIATE" ".read maps.sql" COMMIT
--
-- When you edit an entry by hand, add 1 to the version in grain_state in the same transaction.

-- One row per entry. The rows of a field count only while the state in grain_state has the
-- string "in the table grain_map" for it, and there must then be at least one.
CREATE TABLE grain_map (
	kind     TEXT NOT NULL,
	identity TEXT NOT NULL,
	field    TEXT NOT NULL, -- the map's name in the state's JSON
	key      TEXT NOT NULL,
	value    TEXT NOT NULL CHECK (json_valid(value)),
	PRIMARY KEY (kind, identity, field, key)
) STRICT, WITHOUT ROWID;
