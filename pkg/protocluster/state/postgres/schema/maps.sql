-- The table for state.Map. The store creates it next to those of 1.sql. If you open it with
-- postgres.WithoutMigration, apply this file yourself, and then restart the members:
--   psql -v ON_ERROR_STOP=1 -1 -f maps.sql
--
-- The store needs SELECT, INSERT, UPDATE and DELETE privileges on it.
--
-- When you edit an entry by hand, add 1 to the version in grain_state in the same transaction.

-- One row per entry. The rows of a field count only while the state in grain_state has the
-- string "in the table grain_map" for it, and there must then be at least one.
CREATE TABLE grain_map (
	kind     text COLLATE "C" NOT NULL,
	identity text COLLATE "C" NOT NULL,
	field    text COLLATE "C" NOT NULL, -- the map's name in the state's JSON
	key      text COLLATE "C" NOT NULL,
	value    json NOT NULL,
	PRIMARY KEY (kind, identity, field, key)
) WITH (fillfactor = 80); -- leaves room for updates on the same page
