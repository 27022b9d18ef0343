PRAGMA foreign_keys=OFF;
BEGIN TRANSACTION;
CREATE TABLE grain_state (
	kind     TEXT    NOT NULL,
	identity TEXT    NOT NULL,
	version  INTEGER NOT NULL, -- grows with each change; 0: an activation has begun, and saved nothing
	epoch    INTEGER NOT NULL, -- the token of the newest activation, of a strict kind: changes by
	counter  INTEGER NOT NULL, -- older ones are refused
	writer   INTEGER NOT NULL, -- a random number that tells a copy of the last change from another one
	type     INTEGER NOT NULL, -- the version of the program's type that the state has
	state    TEXT CHECK (state IS NULL OR json_valid(state)), -- NULL: none, or deleted
	taken    INTEGER NOT NULL, -- the version that the state is of; events after it come on top
	changed  TEXT    NOT NULL,
	PRIMARY KEY (kind, identity)
) STRICT;
INSERT INTO grain_state VALUES('profile','zoë/''1''',3,0,0,8866962703909538325,2,'{"Name":"Zoë \"O''Neil\" 名","Number":4611686018427387905,"Tags":{"key":"AP8="},"Born":"1990-02-03T04:05:06.000000007Z"}',1,'2026-12-25 23:29:55.200');
INSERT INTO grain_state VALUES('account','zoë/''1''',6,0,0,8497997879762808113,1,'{"Cents":10,"Deposits":4}',4,'2026-12-25 23:29:55.214');
CREATE TABLE grain_event (
	position INTEGER PRIMARY KEY AUTOINCREMENT,
	kind     TEXT    NOT NULL,
	identity TEXT    NOT NULL,
	version  INTEGER NOT NULL, -- of the identity, once this had happened
	type     INTEGER NOT NULL,
	event    TEXT    NOT NULL CHECK (json_valid(event)),
	recorded TEXT    NOT NULL,
	UNIQUE (kind, identity, version)
) STRICT;
INSERT INTO grain_event VALUES(1,'account','zoë/''1''',1,1,'{"Cents":1}','2026-12-25 23:29:55.201');
INSERT INTO grain_event VALUES(2,'account','zoë/''1''',2,1,'{"Cents":2}','2026-12-25 23:29:55.202');
INSERT INTO grain_event VALUES(3,'account','zoë/''1''',3,1,'{"Cents":3}','2026-12-25 23:29:55.206');
INSERT INTO grain_event VALUES(4,'account','zoë/''1''',4,1,'{"Cents":4}','2026-12-25 23:29:55.208');
INSERT INTO grain_event VALUES(5,'account','zoë/''1''',5,1,'{"Cents":5}','2026-12-25 23:29:55.213');
INSERT INTO grain_event VALUES(6,'account','zoë/''1''',6,1,'{"Cents":6}','2026-12-25 23:29:55.214');
CREATE TABLE grain_reminder (
	kind     TEXT    NOT NULL,
	identity TEXT    NOT NULL,
	name     TEXT    NOT NULL,
	serial   INTEGER NOT NULL, -- a random number that tells this reminder from a later one of the same name
	slot     INTEGER NOT NULL, -- which of those who look after reminders sees to it
	due      TEXT    NOT NULL,
	every_ms INTEGER NOT NULL, -- 0: once
	each     INTEGER NOT NULL, -- 1: as often as it was missed, 0: once for all
	wake     TEXT    NOT NULL, -- when it is tried next
	PRIMARY KEY (kind, identity, name)
) STRICT;
INSERT INTO grain_reminder VALUES('profile','zoë/''1''','once',3512210459984073031,28,'1990-02-03 04:05:06.000',0,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('profile','zoë/''1''','yearly',8046478556533236936,28,'1990-02-03 04:05:06.000',31536000000,0,'1990-02-03 04:05:06.000');
CREATE TABLE grain_schema (version INTEGER NOT NULL) STRICT;
INSERT INTO grain_schema VALUES(1);
DELETE FROM sqlite_sequence;
INSERT INTO sqlite_sequence VALUES('grain_event',6);
CREATE INDEX grain_event_feed ON grain_event (kind, position);
CREATE INDEX grain_reminder_wake ON grain_reminder (slot, wake);
COMMIT;
