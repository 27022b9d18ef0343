-- The tables for cluster membership. Store.Provider creates them next to those of 1.sql. If you
-- open the store with sqlite.WithoutMigration, apply this file yourself:
--   sqlite3 -bail shop.db ".timeout 5000" "BEGIN IMMEDIATE" ".read membership.sql" COMMIT

-- The members of each cluster.
CREATE TABLE IF NOT EXISTS grain_view (
	cluster TEXT    NOT NULL PRIMARY KEY,
	version INTEGER NOT NULL CHECK (version > 0), -- random, and replaced by every write
	data    BLOB    NOT NULL                      -- JSON
);

-- The nodes that are waiting to join.
CREATE TABLE IF NOT EXISTS grain_join (
	cluster TEXT    NOT NULL,
	id      TEXT    NOT NULL,
	version INTEGER NOT NULL, -- random, and replaced when the data changes
	data    BLOB    NOT NULL, -- JSON
	expires TEXT    NOT NULL, -- UTC; the node postpones this while it waits
	PRIMARY KEY (cluster, id)
);
