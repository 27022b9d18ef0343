-- The tables for cluster membership. Store.Provider creates them next to those of 1.sql. If you
-- open the store with postgres.WithoutMigration, apply this file yourself:
--   psql -v ON_ERROR_STOP=1 -1 -f membership.sql
--
-- A member needs SELECT, INSERT, UPDATE and DELETE privileges on them, and a client needs SELECT.

-- The members of each cluster.
CREATE TABLE grain_view (
	cluster text   COLLATE "C" PRIMARY KEY,
	version bigint NOT NULL CHECK (version > 0), -- random, and replaced by every write
	data    bytea  NOT NULL                      -- JSON; read it with convert_from(data, 'UTF8')
);

-- The nodes that are waiting to join.
CREATE TABLE grain_join (
	cluster text   COLLATE "C" NOT NULL,
	id      text   COLLATE "C" NOT NULL,
	version bigint NOT NULL,      -- random, and replaced when the data changes
	data    bytea  NOT NULL,      -- JSON
	expires timestamptz NOT NULL, -- the node postpones this while it waits
	PRIMARY KEY (cluster, id)
);
