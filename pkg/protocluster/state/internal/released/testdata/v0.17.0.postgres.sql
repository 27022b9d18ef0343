CREATE FUNCTION grain_index_attach() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
DECLARE
	i record := coalesce(NEW, OLD);
	state text := quote_ident(TG_TABLE_SCHEMA) || '.grain_state';
	prefix text := 'grain_index_' || left(encode(sha256(convert_to(i.kind || '/' || i.name, 'UTF8')), 'hex'), 32);
	attached boolean := EXISTS (SELECT FROM pg_trigger WHERE tgrelid = state::regclass AND tgname = prefix || '_update');
	unless_maintained text := format(
		$c$NOT %L = ANY (coalesce(nullif(current_setting('protocluster.indexed', true), ''), '{}')::text[]))
		EXECUTE FUNCTION %I.grain_index_watch()$c$, i.kind || '/' || i.name, TG_TABLE_SCHEMA);
BEGIN
	IF i.kind = '' OR attached = (TG_OP <> 'DELETE') THEN
		RETURN NULL;
	END IF;
	EXECUTE format('SELECT %I.grain_index_wait(%L, %L)', TG_TABLE_SCHEMA, state, TG_OP = 'DELETE');
	IF TG_OP = 'DELETE' THEN
		BEGIN
			EXECUTE format('DROP TRIGGER %1$s_insert ON %2$s; DROP TRIGGER %1$s_update ON %2$s', prefix, state);
		EXCEPTION WHEN insufficient_privilege THEN
			RAISE WARNING 'as the owner of grain_state, drop its unused triggers %_insert and %_update', prefix, prefix;
		END;
		RETURN NULL;
	END IF;
	EXECUTE format('CREATE TRIGGER %s_insert AFTER INSERT ON %s FOR EACH ROW
		WHEN (NEW.kind = %L AND (NEW.version > 0 OR NEW.state IS NOT NULL) AND %s', prefix, state, i.kind, unless_maintained);
	EXECUTE format('CREATE TRIGGER %s_update AFTER UPDATE OF kind, identity, version, state ON %s FOR EACH ROW
		WHEN (%L IN (OLD.kind, NEW.kind) AND %s', prefix, state, i.kind, unless_maintained);
	RETURN NULL;
END $_$;
CREATE FUNCTION grain_index_wait(state regclass, dropping boolean) RETURNS void
    LANGUAGE plpgsql
    AS $$
DECLARE
	holders text[];
BEGIN
	PERFORM set_config('lock_timeout', '1200ms', true); -- an autovacuum gives way after a second
	EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', state);
	PERFORM set_config('lock_timeout', '400ms', true);
	FOR attempt IN 1..50 LOOP
		holders := ARRAY(SELECT virtualtransaction FROM pg_locks WHERE relation = state AND granted
			AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
			AND pid IS DISTINCT FROM pg_backend_pid() AND (dropping OR mode NOT IN ('AccessShareLock', 'RowShareLock'))
			AND mode <> 'SIReadLock' AND (holders IS NULL OR virtualtransaction = ANY (holders)));
		IF holders = '{}' THEN
			RETURN;
		END IF;
		PERFORM pg_sleep(0.01);
	END LOOP;
	RAISE lock_not_available USING MESSAGE = 'an open transaction is using grain_state; end it and try again';
END $$;
CREATE FUNCTION grain_index_watch() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
DECLARE
	indexed text[] := coalesce(nullif(current_setting('protocluster.indexed', true), ''), '{}');
	snapshot boolean := current_setting('transaction_isolation') <> 'read committed'; -- it may not see all entries
	removed boolean := TG_OP = 'DELETE' OR TG_OP = 'UPDATE' AND (OLD.kind, OLD.identity) <> (NEW.kind, NEW.identity);
BEGIN
	PERFORM set_config('search_path', quote_ident(TG_TABLE_SCHEMA) || ', pg_temp', true);
	IF snapshot THEN -- one of these fails if an index is newer than the snapshot
		INSERT INTO grain_index VALUES ('', '') ON CONFLICT DO NOTHING;
		PERFORM FROM grain_index WHERE kind = '' FOR SHARE;
	END IF;
	IF snapshot AND (TG_OP = 'TRUNCATE' OR removed AND OLD.version > 0 AND EXISTS (SELECT FROM grain_index WHERE kind = OLD.kind)) THEN
		RAISE 'removing an indexed identity needs a transaction that starts with BEGIN ISOLATION LEVEL READ COMMITTED';
	ELSIF TG_OP = 'TRUNCATE' THEN
		DELETE FROM grain_index_entry;
		DELETE FROM grain_index_stale;
		RETURN NULL;
	END IF;
	IF removed OR TG_OP = 'UPDATE' AND NEW.state IS NULL AND NEW.taken = NEW.version THEN
		DELETE FROM grain_index_entry WHERE ctid = ANY (ARRAY(
			SELECT ctid FROM grain_index_entry WHERE kind = OLD.kind AND identity BETWEEN OLD.identity AND OLD.identity ORDER BY identity));
		DELETE FROM grain_index_stale WHERE kind = OLD.kind AND identity = OLD.identity
			AND name = ANY (ARRAY(SELECT name FROM grain_index WHERE kind = OLD.kind));
	END IF;
	IF TG_OP <> 'DELETE' AND (NEW.state IS NOT NULL OR NEW.taken <> NEW.version OR snapshot) THEN
		INSERT INTO grain_index_stale SELECT kind, name, NEW.identity FROM grain_index
			WHERE kind = NEW.kind AND kind || '/' || name <> ALL (indexed) ON CONFLICT DO NOTHING;
	END IF;
	RETURN NULL;
END $$;
CREATE FUNCTION grain_skip_positions() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
DECLARE
	here   text;
	copied boolean;
BEGIN
	BEGIN
		SELECT concat_ws(' ', system_identifier, left(pg_walfile_name(pg_current_wal_lsn()), 8), TG_RELID)
		INTO here FROM pg_control_system();
	EXCEPTION WHEN OTHERS THEN -- the database has moved to a server that rejects these functions
		here := TG_RELID;
	END;
	EXECUTE format('UPDATE %I.grain_origin SET origin = $1 WHERE origin <> $1 RETURNING true', TG_TABLE_SCHEMA)
	INTO copied USING here;
	IF copied THEN
		PERFORM setval(name, greatest(nextval(name), (extract(epoch FROM now()) * 1e6)::bigint))
		FROM pg_get_serial_sequence(TG_RELID::regclass::text, 'position') AS name;
	END IF;
	RETURN NULL;
END $_$;
CREATE TABLE grain_event (
    "position" bigint NOT NULL,
    kind text NOT NULL COLLATE pg_catalog."C",
    identity text NOT NULL COLLATE pg_catalog."C",
    version bigint NOT NULL,
    type integer NOT NULL,
    event json NOT NULL,
    recorded timestamp with time zone DEFAULT now() NOT NULL
);
ALTER TABLE grain_event ALTER COLUMN "position" ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME grain_event_position_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);
CREATE TABLE grain_hold (
    id text NOT NULL COLLATE pg_catalog."C",
    kind text NOT NULL COLLATE pg_catalog."C",
    method text NOT NULL COLLATE pg_catalog."C",
    wake timestamp with time zone NOT NULL,
    queued timestamp with time zone,
    crashes integer NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='10000');
CREATE TABLE grain_index (
    kind text NOT NULL COLLATE pg_catalog."C",
    name text NOT NULL COLLATE pg_catalog."C",
    scanned text DEFAULT ''::text NOT NULL COLLATE pg_catalog."C",
    built boolean DEFAULT false NOT NULL
);
CREATE TABLE grain_index_entry (
    kind text NOT NULL COLLATE pg_catalog."C",
    name text NOT NULL COLLATE pg_catalog."C",
    key bytea NOT NULL,
    identity text NOT NULL COLLATE pg_catalog."C",
    claimed boolean NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.02');
CREATE TABLE grain_index_stale (
    kind text NOT NULL COLLATE pg_catalog."C",
    name text NOT NULL COLLATE pg_catalog."C",
    identity text NOT NULL COLLATE pg_catalog."C"
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='1000');
CREATE TABLE grain_join (
    cluster text NOT NULL COLLATE pg_catalog."C",
    id text NOT NULL COLLATE pg_catalog."C",
    version bigint NOT NULL,
    data bytea NOT NULL,
    expires timestamp with time zone NOT NULL
);
CREATE TABLE grain_map (
    kind text NOT NULL COLLATE pg_catalog."C",
    identity text NOT NULL COLLATE pg_catalog."C",
    field text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL COLLATE pg_catalog."C",
    value json NOT NULL
)
WITH (fillfactor='80');
CREATE TABLE grain_origin (
    origin text NOT NULL
);
ALTER TABLE ONLY grain_origin REPLICA IDENTITY FULL;
CREATE TABLE grain_outbox (
    id text NOT NULL COLLATE pg_catalog."C",
    "position" bigint NOT NULL,
    from_kind text NOT NULL COLLATE pg_catalog."C",
    from_identity text NOT NULL COLLATE pg_catalog."C",
    kind text NOT NULL COLLATE pg_catalog."C",
    identity text NOT NULL COLLATE pg_catalog."C",
    method text NOT NULL,
    type text NOT NULL,
    payload bytea,
    due timestamp with time zone NOT NULL,
    delayed boolean NOT NULL,
    wake timestamp with time zone,
    attempts integer NOT NULL,
    error text NOT NULL,
    traceparent text DEFAULT ''::text NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='10000');
ALTER TABLE grain_outbox ALTER COLUMN "position" ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME grain_outbox_position_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);
CREATE TABLE grain_pause (
    kind text NOT NULL COLLATE pg_catalog."C",
    method text NOT NULL COLLATE pg_catalog."C",
    since timestamp with time zone NOT NULL
);
CREATE TABLE grain_reminder (
    kind text NOT NULL COLLATE pg_catalog."C",
    identity text NOT NULL COLLATE pg_catalog."C",
    name text NOT NULL COLLATE pg_catalog."C",
    serial bigint NOT NULL,
    slot integer NOT NULL,
    due timestamp with time zone NOT NULL,
    every_ms bigint NOT NULL,
    each boolean NOT NULL,
    wake timestamp with time zone NOT NULL
);
CREATE TABLE grain_reply (
    kind text NOT NULL COLLATE pg_catalog."C",
    identity text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL COLLATE pg_catalog."C",
    request text NOT NULL,
    type text NOT NULL,
    payload bytea,
    expires timestamp with time zone NOT NULL
);
CREATE TABLE grain_schedule (
    kind text NOT NULL COLLATE pg_catalog."C",
    identity text NOT NULL COLLATE pg_catalog."C",
    name text NOT NULL COLLATE pg_catalog."C",
    repeated boolean NOT NULL,
    cron text NOT NULL,
    zone text NOT NULL,
    serial bigint NOT NULL,
    last timestamp with time zone,
    call text NOT NULL COLLATE pg_catalog."C"
);
CREATE TABLE grain_schema (
    version integer NOT NULL
);
CREATE TABLE grain_state (
    kind text NOT NULL COLLATE pg_catalog."C",
    identity text NOT NULL COLLATE pg_catalog."C",
    version bigint NOT NULL,
    epoch bigint NOT NULL,
    counter bigint NOT NULL,
    writer bigint NOT NULL,
    type integer NOT NULL,
    state json,
    taken bigint NOT NULL,
    changed timestamp with time zone DEFAULT now() NOT NULL
)
WITH (fillfactor='80');
CREATE TABLE grain_view (
    cluster text NOT NULL COLLATE pg_catalog."C",
    version bigint NOT NULL,
    data bytea NOT NULL,
    CONSTRAINT grain_view_version_check CHECK ((version > 0))
);
CREATE TABLE orders (
    buyer text NOT NULL,
    placed timestamp with time zone,
    shipped timestamp with time zone
);
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (1, 'account', 'zoë/''1''', 1, 1, '{"Cents":1}', '2027-01-09 20:50:02.595715+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (2, 'account', 'zoë/''1''', 2, 1, '{"Cents":2}', '2027-01-09 20:50:02.624394+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (3, 'account', 'zoë/''1''', 3, 1, '{"Cents":3}', '2027-01-09 20:50:02.626524+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (4, 'account', 'zoë/''1''', 4, 1, '{"Cents":4}', '2027-01-09 20:50:02.627513+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (5, 'account', 'zoë/''1''', 5, 1, '{"Cents":5}', '2027-01-09 20:50:02.628344+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (6, 'account', 'zoë/''1''', 6, 1, '{"Cents":6}', '2027-01-09 20:50:02.629962+00');
INSERT INTO grain_hold VALUES ('O2V4PE653SKTX5YZPHB5ARTWKX', 'fatal', 'Run', '2000-03-22 04:25:33.874+00', NULL, 8);
INSERT INTO grain_hold VALUES ('T34PT37XED2BKG66E5PVYAFAQ4', 'paused', 'Run', '2100-02-28 12:00:11.864+00', '2000-03-24 12:00:11.864+00', 0);
INSERT INTO grain_hold VALUES ('PI3PNCJFDOCNIB67EADXHO267L', 'paused', 'Run', '2100-02-28 12:00:11.864+00', '2000-03-24 12:00:11.864+00', 0);
INSERT INTO grain_hold VALUES ('BLITDI5HHVJNB56NYYMSCBTONL', 'halted', 'Run', '2100-02-28 12:00:15.419+00', '2000-03-24 12:00:15.419+00', 0);
INSERT INTO grain_hold VALUES ('B25PTHE4ECXRSSSAOO77BCUX3E', 'halted', 'Run', '2100-02-28 12:00:15.419+00', '2000-03-24 12:00:15.419+00', 0);
INSERT INTO grain_hold VALUES ('S6X3QFSXNKSJ3PI7PT72KWJJS6', 'limited', 'Run', '2100-02-28 12:00:20.956+00', '2000-03-24 12:00:20.956+00', 0);
INSERT INTO grain_hold VALUES ('G7A6APTRFGJPKDFYMMNZDHKAWG', 'limited', 'Run', '2100-02-28 12:00:21.956+00', '2000-03-24 12:00:21.956+00', 0);
INSERT INTO grain_hold VALUES ('ONZ2G3BIRGHAGMGX2JKSSCQJDW', 'limited', 'Run', '2100-02-28 12:00:23.956+00', '2000-03-24 12:00:23.956+00', 0);
INSERT INTO grain_hold VALUES ('KWJAQ3KNKQXJQF5MH4OTJ66KOD', 'limited', 'Run', '2100-02-28 12:00:24.956+00', '2000-03-24 12:00:24.956+00', 0);
INSERT INTO grain_hold VALUES ('2IRRQTJK6VT5WWMS4XKS7VSM6N', 'limited', 'Run', '2100-02-28 12:00:26.956+00', '2000-03-24 12:00:26.956+00', 0);
INSERT INTO grain_hold VALUES ('CWYMDTGINYEXX3ELR7FRF4QESU', 'limited', 'Run', '2100-02-28 12:00:36.419+00', '2000-03-24 12:00:36.419+00', 0);
INSERT INTO grain_hold VALUES ('P27PD4AMNE7GTAOWS6NC7OERVA', 'grouped', 'Run', '2100-02-28 12:00:51.649+00', '2000-03-24 12:00:51.649+00', 0);
INSERT INTO grain_hold VALUES ('O2SH4VXVI5RZSMSMSTBJWKTNV6', 'grouped', 'Run', '2100-02-28 12:00:53.649+00', '2000-03-24 12:00:53.649+00', 0);
INSERT INTO grain_hold VALUES ('NWSKFHPIWXM7B6XALZMXQ75K77', 'grouped', 'Run', '2100-02-28 12:00:55.649+00', '2000-03-24 12:00:55.649+00', 0);
INSERT INTO grain_hold VALUES ('ERJEPU54L7V22FJTTY7IZWZ2NC', 'grouped', 'Run', '2100-02-28 12:00:57.649+00', '2000-03-24 12:00:57.649+00', 0);
INSERT INTO grain_hold VALUES ('V7MSQNIMFD2MOWAMSZVEJZ7EZU', 'grouped', 'Run', '2100-02-28 12:00:59.649+00', '2000-03-24 12:00:59.649+00', 0);
INSERT INTO grain_hold VALUES ('WHQF6ISGQVH2AZHBBMFR76MILM', 'slow', 'Run', '2100-02-28 12:05:03.619+00', '2000-03-24 12:05:03.619+00', 0);
INSERT INTO grain_hold VALUES ('SMP25RX7U25KLUMWN3HLWS2BT4', 'slow', 'Run', '2100-02-28 12:05:05.619+00', '2000-03-24 12:05:05.619+00', 0);
INSERT INTO grain_index VALUES ('user', 'email', '', true);
INSERT INTO grain_index VALUES ('user', 'rank', '', true);
INSERT INTO grain_index VALUES ('', '', '', true);
INSERT INTO grain_index VALUES ('player', 'nickname', '', true);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x016c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e3038c9f4c3af7bdec70831cb42849b3482f86d875241a0e790587e9f48a4636f', 'zoë/''1''', true);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x017a6fc3ab406578616d706c652e636f6d0001', 'zoë/''1''', true);
INSERT INTO grain_index_entry VALUES ('user', 'rank', '\x017fffffffffffffff0000000000000002401fffffffffffff0100ff8000000025ca587200000007', 'zoë/''1''', false);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x01616461406578616d706c652e636f6d0001', 'ada', true);
INSERT INTO grain_index_entry VALUES ('user', 'rank', '\x0180000000000000030000000000000000bff80000000000000000007ffffff1886e090000000000', 'ada', false);
INSERT INTO grain_index_entry VALUES ('player', 'nickname', '\x015a4fc38b0001', 'zoë/''1''', false);
INSERT INTO grain_map VALUES ('directory', 'zoë/''1''', 'ByName', '', '{"Name":"","Number":0,"Tags":null,"Born":"0001-01-01T00:00:00Z"}');
INSERT INTO grain_map VALUES ('directory', 'zoë/''1''', 'ByName', '<"a&b">', '{"Name":"<a&b>","Number":0,"Tags":null,"Born":"0001-01-01T00:00:00Z"}');
INSERT INTO grain_map VALUES ('directory', 'zoë/''1''', 'ByName', 'zoë/''1''', '{"Name":"Zoë \"O''Neil\" 名","Number":4611686018427387905,"Tags":{"key":"AP8="},"Born":"1990-02-03T04:05:06.000000007Z"}');
INSERT INTO grain_map VALUES ('directory', 'zoë/''1''', 'ByNumber', '-1', '""');
INSERT INTO grain_map VALUES ('directory', 'zoë/''1''', 'ByNumber', '4611686018427387905', '"Zoë \"O''Neil\" 名"');
INSERT INTO grain_map VALUES ('directory', 'zoë/''1''', 'ByTime', '1990-02-03T04:05:06.000000007Z', '[1,2]');
INSERT INTO grain_origin VALUES ('7728912987824712521 00000001 16394');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('MVNTTWGLPKBAJ5MTLYPUAIPDP7', 2, 'payer', 'zoë/''1''', 'payer', 'zoë/''1''', '', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit', '\x7b2243656e7473223a397d', '2027-01-09 20:50:02.151+00', false, '1990-02-03 04:05:06+00', 1, 'provider is down [failing since 1990-02-03T04:05:06.000000007Z until 2090-01-09T04:05:06.000000007Z]', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('VVO6ZLCKSP2PF6TMSLXRXQVDW6', 3, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x77616974696e67', '2027-01-09 20:50:02.73+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('R4BMKMLGWGPPDHFHQMECDSR52D', 4, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit', '\x7b2243656e7473223a357d', '2027-01-09 20:50:02.73+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('3KHMPIRGQKXRDU7TU4CWRDQGCJ', 7, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x68656c64206261636b', '2027-01-09 20:50:02.73+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('7UMLBKMHEK2SGSDTAKA53YW3FP', 9, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x6e6f7420647565', '2126-12-16 20:50:02.73+00', true, '2126-12-16 20:50:02.73+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('VTGDZ6R5BAALUXLWH2WPKI3VFJ', 5, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'google.protobuf.StringValue', '\x0a0772657472696564', '2027-01-09 20:50:02.73+00', false, '1990-02-03 04:05:06+00', 3, 'busy', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('WN3XXUKW2IE464GBS5TZASLUW7', 6, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x7061726b6564', '2027-01-09 20:50:02.73+00', false, NULL, 10, 'broken', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('IVMJEGJAZK7FD7CHVSMFKMTDUU', 8, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x64656c61796564', '2027-01-09 20:50:03.73+00', true, '1990-02-03 04:05:06+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('X7R3GJRPEZ3TFKUWOTXX62VTTE', 11, 'fatal', 'ada', 'fatal', 'x', 'Run', 'google.protobuf.StringValue', '\x0a046e657874', '2000-03-22 00:00:01.553+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('O2V4PE653SKTX5YZPHB5ARTWKX', 10, 'fatal', 'ada', 'fatal', 'x', 'Run', 'google.protobuf.StringValue', '\x0a05666174616c', '2000-03-22 00:00:01.553+00', false, '2000-03-22 04:25:33.874+00', 1, 'the latest attempt is still running, or its member has crashed', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('2670757750a6439d-de0e85f600', 13, 'meter', 'unread', 'meter', 'unread', 'Other', 'google.protobuf.StringValue', '\x0a06756e72656164', '2000-03-22 12:00:00+00', true, '2000-03-22 13:00:00.519+00', 1, 'provider is down [failing since 2000-03-22T12:00:00Z until 2000-03-29T12:00:00Z]', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('3e4b00b8033ba55b-de12d09800', 14, 'calendar', 'waiting', 'calendar', 'waiting', 'Run', 'google.protobuf.StringValue', '\x0a0777616974696e67', '2000-03-23 08:00:00+00', true, '2000-03-24 18:08:13.866+00', 2, 'provider is down [failing since 2000-03-23T12:00:01.822Z until 2000-03-30T12:00:01.822Z]', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('X6MXTSJYN2KEX2JUVXCHOVQMYE', 19, 'paused', 'ada', 'paused', 'x', 'Run', 'google.protobuf.StringValue', '\x0a067365636f6e64', '2000-03-24 12:00:11.864+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('T34PT37XED2BKG66E5PVYAFAQ4', 17, 'paused', 'ada', 'paused', 'x', 'Run', 'google.protobuf.StringValue', '\x0a056669727374', '2000-03-24 12:00:11.864+00', false, '2100-02-28 12:00:11.864+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('PI3PNCJFDOCNIB67EADXHO267L', 18, 'paused', 'bob', 'paused', 'y', 'Run', 'google.protobuf.StringValue', '\x0a056170617274', '2000-03-24 12:00:11.864+00', false, '2100-02-28 12:00:11.864+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('T4MGMA32VYAXCBWMP5WGVVHVWK', 22, 'halted', 'ada', 'halted', 'x', 'Run', 'google.protobuf.StringValue', '\x0a067365636f6e64', '2000-03-24 12:00:15.419+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('BLITDI5HHVJNB56NYYMSCBTONL', 21, 'halted', 'bob', 'halted', 'y', 'Run', 'google.protobuf.StringValue', '\x0a056170617274', '2000-03-24 12:00:15.419+00', false, '2100-02-28 12:00:15.419+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('B25PTHE4ECXRSSSAOO77BCUX3E', 20, 'halted', 'ada', 'halted', 'x', 'Run', 'google.protobuf.StringValue', '\x0a056669727374', '2000-03-24 12:00:15.419+00', false, '2100-02-28 12:00:15.419+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('S6X3QFSXNKSJ3PI7PT72KWJJS6', 25, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792031', '2000-03-24 12:00:20.956+00', false, '2100-02-28 12:00:20.956+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('G7A6APTRFGJPKDFYMMNZDHKAWG', 26, 'limited', 'ada', 'limited', 'z', 'Run', 'google.protobuf.StringValue', '\x0a076164612d7a2031', '2000-03-24 12:00:21.956+00', false, '2100-02-28 12:00:21.956+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('7NUY2YLWGQMN26CEYKCXOISQKO', 27, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792032', '2000-03-24 12:00:22.956+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('ONZ2G3BIRGHAGMGX2JKSSCQJDW', 28, 'limited', 'bob', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a07626f622d782031', '2000-03-24 12:00:23.956+00', false, '2100-02-28 12:00:23.956+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('KWJAQ3KNKQXJQF5MH4OTJ66KOD', 29, 'limited', 'ada', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a076164612d792031', '2000-03-24 12:00:24.956+00', false, '2100-02-28 12:00:24.956+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('KZJYER56C5GUINKTZQI467N3KG', 30, 'limited', 'bob', 'limited', 'x', 'Other', 'google.protobuf.StringValue', '\x0a07626f622d782032', '2000-03-24 12:00:25.956+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('2IRRQTJK6VT5WWMS4XKS7VSM6N', 31, 'limited', 'cy', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a0663792d782031', '2000-03-24 12:00:26.956+00', false, '2100-02-28 12:00:26.956+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('JXAZPC32PFZTJ5KY4TFD4TB3GH', 32, 'limited', 'ada', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a076164612d792032', '2000-03-24 12:00:27.956+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('OJXC7OHMS5YG473U43YTZGGNRI', 33, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792033', '2000-03-24 12:00:28.956+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('SYFHRRKFY36B4MWOHS7CE4PXHR', 34, 'limited', 'bob', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a07626f622d782033', '2000-03-24 12:00:29.956+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('CWYMDTGINYEXX3ELR7FRF4QESU', 24, 'limited', 'bob', 'limited', 'z', 'Run', 'google.protobuf.StringValue', '\x0a0764656c61796564', '2000-03-24 12:00:35.956+00', true, '2100-02-28 12:00:36.419+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('BZJEAIH6VWRIY45YDIC4ZISQFM', 35, 'grouped', 'ada', 'grouped', 'a/1', 'Run', 'google.protobuf.StringValue', '\x0a03612f31', '2000-03-24 12:00:47.649+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('I7GTS7BFD2NKAM2WX2NETA7U7D', 36, 'grouped', 'ada', 'grouped', 'a/2', 'Run', 'google.protobuf.StringValue', '\x0a03612f32', '2000-03-24 12:00:49.649+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('P27PD4AMNE7GTAOWS6NC7OERVA', 37, 'grouped', 'ada', 'grouped', 'a/3', 'Run', 'google.protobuf.StringValue', '\x0a03612f33', '2000-03-24 12:00:51.649+00', false, '2100-02-28 12:00:51.649+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('O2SH4VXVI5RZSMSMSTBJWKTNV6', 38, 'grouped', 'ada', 'grouped', 'a/4', 'Run', 'google.protobuf.StringValue', '\x0a03612f34', '2000-03-24 12:00:53.649+00', false, '2100-02-28 12:00:53.649+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('NWSKFHPIWXM7B6XALZMXQ75K77', 39, 'grouped', 'ada', 'grouped', 'b/1', 'Run', 'google.protobuf.StringValue', '\x0a03622f31', '2000-03-24 12:00:55.649+00', false, '2100-02-28 12:00:55.649+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('ERJEPU54L7V22FJTTY7IZWZ2NC', 40, 'grouped', 'ada', 'grouped', 'b/2', 'Run', 'google.protobuf.StringValue', '\x0a03622f32', '2000-03-24 12:00:57.649+00', false, '2100-02-28 12:00:57.649+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('V7MSQNIMFD2MOWAMSZVEJZ7EZU', 41, 'grouped', 'ada', 'grouped', 'c/1', 'Run', 'google.protobuf.StringValue', '\x0a03632f31', '2000-03-24 12:00:59.649+00', false, '2100-02-28 12:00:59.649+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('WHQF6ISGQVH2AZHBBMFR76MILM', 43, 'slow', 'bob', 'slow', 'x', 'Run', 'google.protobuf.StringValue', '\x0a206237623039353236656237623863346136313464373132663230633161383535', '2000-03-24 12:05:03.619+00', false, '2100-02-28 12:05:03.619+00', 1, '', '00-b7b09526eb7b8c4a614d712f20c1a855-78354a069cf4275f-01');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('SMP25RX7U25KLUMWN3HLWS2BT4', 44, 'slow', 'cy', 'slow', 'x', 'Run', 'google.protobuf.StringValue', '\x0a203033353431343161356335363262636134643932386138346134313764333031', '2000-03-24 12:05:05.619+00', false, '2100-02-28 12:05:05.619+00', 1, '', '00-0354141a5c562bca4d928a84a417d301-f1b8ac6fe683092f-01');
INSERT INTO grain_pause VALUES ('paused', 'Run', '2000-03-24 12:00:10.25+00');
INSERT INTO grain_pause VALUES ('halted', '', '2000-03-24 12:00:13.864507+00');
INSERT INTO grain_reminder VALUES ('lease', 'zoë/''1''', 'protocluster-call Renew google.protobuf.StringValue CgRmbGF0', 8060318339975651543, 21, '2189-12-16 04:05:06+00', 946080000000, false, '2189-12-16 04:05:06+00');
INSERT INTO grain_reminder VALUES ('profile', 'zoë/''1''', 'once', 1893250551186421716, 28, '1990-02-03 04:05:06+00', 0, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('profile', 'zoë/''1''', 'yearly', 5588002678364350807, 28, '1990-02-03 04:05:06+00', 31536000000, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.StringValue CghvbmNlIOWQjQ', 7522870946450538570, 9, '1990-02-03 04:05:06+00', 0, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.StringValue CghyZXBlYXRlZA', 8341102010759147485, 9, '1990-02-03 04:05:06+00', 3153600000000, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.Int64Value CAc', 1011257676351967737, 9, '2126-12-16 20:50:04.723+00', 0, false, '2126-12-16 20:50:04.723+00');
INSERT INTO grain_reminder VALUES ('meter', 'unread', 'protocluster-call Other google.protobuf.StringValue CgZ1bnJlYWQ', 3673891345050383629, 12, '2000-03-25 12:00:00+00', 259200000, false, '2000-03-25 12:00:00+00');
INSERT INTO grain_reminder VALUES ('meter', 'read', 'protocluster-call Other google.protobuf.StringValue CgRyZWFk', 7595565542459570731, 27, '2000-03-25 12:00:00+00', 259200000, false, '2000-03-25 12:00:00+00');
INSERT INTO grain_reminder VALUES ('calendar', 'monthly', 'protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5', 2751815029838125774, 29, '2000-03-26 07:00:00+00', 0, false, '2000-03-26 07:00:00+00');
INSERT INTO grain_reminder VALUES ('calendar', 'daily', 'protocluster-call Run google.protobuf.StringValue CgVkYWlseQ', 3007173999089431114, 17, '2000-03-25 08:00:00+00', 0, false, '2000-03-25 08:00:00+00');
INSERT INTO grain_reminder VALUES ('calendar', 'waiting', 'protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n', 265032114074877247, 15, '2000-03-24 08:00:00+00', 0, false, '2000-03-24 12:00:46.41997+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '1dd9fb612aac31eccdb1690a1ce14107', '', '', NULL, '2126-12-16 20:50:02.639+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '5cf46cd89515601e0d2a3cc601e9b853', '40cd006d496b94854e954ebb8ddc640f', 'bool', '\x01', '2126-12-16 20:50:02.656+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '473287f8298dba7163a897908958f7c0', '48f9750cc46dc4aee3103ee8bb18c957', 'string', '\x68656c6c6f20796f757273656c66', '2126-12-16 20:50:02.681+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '04b84ba1d4f1d361b3c997cde2a41d0b', '762c65a892a23879bc538b8080736455', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.account', '\x7b2243656e7473223a352c224465706f73697473223a317d', '2126-12-16 20:50:02.682+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '3a38a479ca737fb6b69ac804b5d8f952', '18d7b574674248d58ff02ccc364f927b', 'google.protobuf.StringValue', '\x0a05736576656e', '2126-12-16 20:50:02.685+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '0b20e84baba9848393f7357c55be61cd', 'a68f53aebc219ad9f0534f54ff929de2', 'int64', '\x0200000000000000', '2126-12-16 20:50:02.687+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '5da3a4c7f117944275b4c8629c491640', '3de35689ac2f72bfbc8cffeb9b9c21f9', 'nil', NULL, '2126-12-16 20:50:02.69+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', 'ca00fccfb408989eddc401062c4d1219', 'c15df61061a34745994ee12a7416bd80', 'error', '\x080c120d70656e3a20736f6c64206f75742a1e121c2a666d742e777261704572726f720a70656e3a20736f6c64206f75742a1e121c2a6572726f72732e6572726f72537472696e670a736f6c64206f75743a00', '2126-12-16 20:50:02.692+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '073c1634c496cdb649d1afe0a312bbb4', '13caacb38e71c5fcd742f04ef5a57b8e', 'error', '\x080c123e727063206572726f723a20636f6465203d204661696c6564507265636f6e646974696f6e2064657363203d20696e73756666696369656e742066756e64732a2b0a11676f6f676c652e7270632e537461747573121608091212696e73756666696369656e742066756e64733a00', '2126-12-16 20:50:02.698+00');
INSERT INTO grain_reply VALUES ('shop', 'door', 'be5281d824ae880eb98760f66a2fc205', 'd2670daacb3cbd74e1818ac48b4106da', 'string', '\x73746f72656420616461', '2126-12-16 20:50:04.7+00');
INSERT INTO grain_reply VALUES ('shop', 'door', '6dcc48d8805ea4222b8746a6a2a66f53', 'd2670daacb3cbd74e1818ac48b4106da', 'string', '\x73746f726564207a6fc3ab', '2126-12-16 20:50:04.706+00');
INSERT INTO grain_reply VALUES ('paused', 'ada', 'f63b8c03dee82e93525891be4a3c5547', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:15.25+00');
INSERT INTO grain_reply VALUES ('paused', 'bob', 'c6ffd9babf2a100bd2900ba1926e4c1e', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:16.864+00');
INSERT INTO grain_reply VALUES ('paused', 'ada', '89241f3c6aa7c58ed5b4122f533fa18c', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:16.864+00');
INSERT INTO grain_reply VALUES ('halted', 'ada', 'f4bdef7ee3f5d25054a37ed1760c6e05', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:18.864+00');
INSERT INTO grain_reply VALUES ('halted', 'bob', '580ade6ef13c3f77b98af9eb941bf122', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:20.419+00');
INSERT INTO grain_reply VALUES ('halted', 'ada', '78105a3f484bf8ee342bc9763f233691', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:20.419+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '78920fd4866c4e50a7eab82e7fde4b36', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:22.419+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '7d7fdc157e74623dbede7d26d0ef9ba2', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:25.956+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '664e9afd1ff3ca8c14a1c798717631f4', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:25.956+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', 'f0b1ca8a3a7bf62189f673cce42baacc', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:26.956+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '14e93521a2c1cf99c3ec3cfa039a7f05', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:27.956+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', 'f534fe172da771380c1400ad23bc889d', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:28.956+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '6c12ea86f920ccaf20f80e4f7280abf5', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:29.956+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', 'cf578bf0ba3958c35934f35451b7cdaa', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:30.956+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '666964262a7c161b9618534e0551abc8', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:31.956+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '0dbc76da3080c71d4ae8d6c9c1eabfa3', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:32.956+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', 'a1f43af896f7aec4bc1441b0855b1bec', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:33.956+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '38709c6ec040ca2f21f04801146323e8', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:34.956+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '459ccec832832a5ea4309344c7698988', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:50.956+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '8eef70a9bd278d2d106b70ecfa5c8936', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:54.649+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '2c59278268994968883b1c345b2a2062', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:56.649+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '8148d787d84af7662de39bbcca2e86fd', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:58.649+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '3e499dfb224798a51e81abe641d9935e', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:00.649+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', 'cfbc759cc68ca8b9ba9f32d2cd207474', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:02.649+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '65f003269e7f00e7ccf115031a57e01b', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:04.649+00');
INSERT INTO grain_reply VALUES ('slow', 'ada', '05773ae3c453107318c38068f60f3726', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:05+00');
INSERT INTO grain_reply VALUES ('slow', 'bob', '0e96f93035c52e4afc2ab27c9f1a8ba4', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:08.619+00');
INSERT INTO grain_reply VALUES ('slow', 'cy', 'ce3d29cffc5e9dd1625c6258151d6cd1', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:10.619+00');
INSERT INTO grain_schedule VALUES ('lease', 'zoë/''1''', 'protocluster-call Renew google.protobuf.StringValue CgRmbGF0', true, '', '', 8060318339975651543, '2020-01-27 04:05:06+00', '');
INSERT INTO grain_schedule VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.StringValue CghyZXBlYXRlZA', true, '', '', 8341102010759147485, NULL, '');
INSERT INTO grain_schedule VALUES ('meter', 'unread', 'protocluster-call Other google.protobuf.StringValue CgZ1bnJlYWQ', true, '', '', 3673891345050383629, '2000-03-22 12:00:00+00', '2670757750a6439d-de0e85f600');
INSERT INTO grain_schedule VALUES ('meter', 'read', 'protocluster-call Other google.protobuf.StringValue CgRyZWFk', true, '', '', 7595565542459570731, '2000-03-22 12:00:00+00', '');
INSERT INTO grain_schedule VALUES ('calendar', 'monthly', 'protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5', true, '30 12 26 * *', 'Asia/Kolkata', 2751815029838125774, NULL, '');
INSERT INTO grain_schedule VALUES ('calendar', 'waiting', 'protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n', true, '0 8 * * *', 'Europe/London', 265032114074877247, '2000-03-23 08:00:00+00', '3e4b00b8033ba55b-de12d09800');
INSERT INTO grain_schedule VALUES ('calendar', 'daily', 'protocluster-call Run google.protobuf.StringValue CgVkYWlseQ', true, '0 9 * * *', 'Europe/Zurich', 3007173999089431114, '2000-03-24 08:00:00+00', '');
INSERT INTO grain_schema VALUES (1);
INSERT INTO grain_state VALUES ('lease', 'zoë/''1''', 4, 0, 0, 8654048426666874606, 1, '1', 3, '2027-01-09 20:50:01.880159+00');
INSERT INTO grain_state VALUES ('payer', 'zoë/''1''', 1, 0, 0, 662893833113015521, 0, NULL, 0, '2027-01-09 20:50:02.156335+00');
INSERT INTO grain_state VALUES ('profile', 'zoë/''1''', 3, 0, 0, 5789102543220327445, 2, '{"Name":"Zoë \"O''Neil\" 名","Number":4611686018427387905,"Tags":{"key":"AP8="},"Born":"1990-02-03T04:05:06.000000007Z"}', 1, '2027-01-09 20:50:02.582716+00');
INSERT INTO grain_state VALUES ('account', 'zoë/''1''', 6, 0, 0, 6532028293764588983, 1, '{"Cents":10,"Deposits":4}', 4, '2027-01-09 20:50:02.629962+00');
INSERT INTO grain_state VALUES ('shop', 'zoë/''1''', 9, 0, 0, 612859251799616548, 1, '5', 7, '2027-01-09 20:50:02.701229+00');
INSERT INTO grain_state VALUES ('sender', 'zoë/''1''', 1, 0, 0, 5380078528117811036, 0, NULL, 0, '2027-01-09 20:50:02.732014+00');
INSERT INTO grain_state VALUES ('protocluster.projection', 'projection-totals', 1, 0, 0, 6363052455575353959, 1, '{"source":"account"}', 1, '2027-01-09 20:50:02.768892+00');
INSERT INTO grain_state VALUES ('projection-totals', '0', 1, 0, 0, 1140730363586524920, 1, '{"Position":6}', 1, '2027-01-09 20:50:02.777844+00');
INSERT INTO grain_state VALUES ('guestbook', 'zoë/''1''', 1, 1799527802943, 16, 2187872058183776568, 1, '[1799527802943]', 1, '2027-01-09 20:50:04.303058+00');
INSERT INTO grain_state VALUES ('protocluster.index', 'user/rank', 1, 0, 0, 3533932293980531531, 1, '{"build":"1fb69f35-55477626","hosts":[{"id":"PJYOXCLEHFC5BMRDR25OEMGOA3","build":"1fb69f35-55477626"}]}', 1, '2027-01-09 20:50:04.642388+00');
INSERT INTO grain_state VALUES ('protocluster.index', 'user/email', 1, 0, 0, 7066045634940191193, 1, '{"build":"1fb69f35-55477626","hosts":[{"id":"PJYOXCLEHFC5BMRDR25OEMGOA3","build":"1fb69f35-55477626"}]}', 1, '2027-01-09 20:50:04.648131+00');
INSERT INTO grain_state VALUES ('user', 'zoë/''1''', 1, 0, 0, 4818450540647960976, 1, '{"Emails":["zoë@example.com","longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong"],"Rank":{"Level":-1,"Visits":2,"Score":-0.5,"Active":true,"Code":[0,255],"Since":"1990-02-03T04:05:06.000000007Z"}}', 1, '2027-01-09 20:50:04.663783+00');
INSERT INTO grain_state VALUES ('user', 'ada', 1, 0, 0, 5097660705675584224, 1, '{"Emails":["ada@example.com"],"Rank":{"Level":3,"Visits":0,"Score":1.5,"Active":false,"Code":[0,0],"Since":"0001-01-01T00:00:00Z"}}', 1, '2027-01-09 20:50:04.688556+00');
INSERT INTO grain_state VALUES ('reader', 'zoë/''1''', 1, 0, 0, 126286109461614901, 1, '[1]', 1, '2027-01-09 20:50:07.477948+00');
INSERT INTO grain_state VALUES ('shop', 'door', 2, 0, 0, 8190341868721910101, 1, '2', 2, '2027-01-09 20:50:04.706968+00');
INSERT INTO grain_state VALUES ('clock', 'zoë/''1''', 1, 0, 0, 8804955948761570296, 0, NULL, 0, '2027-01-09 20:50:04.724284+00');
INSERT INTO grain_state VALUES ('reader', 'unsubscribed', 1, 0, 0, 8003638665496353077, 1, '[1]', 1, '2027-01-09 20:50:07.477948+00');
INSERT INTO grain_state VALUES ('directory', 'zoë/''1''', 2, 0, 0, 7146724971749067814, 1, '{"Title":"people","ByName":"in the table grain_map","ByNumber":"in the table grain_map","ByTime":"in the table grain_map"}', 2, '2027-01-09 20:50:05.093499+00');
INSERT INTO grain_state VALUES ('protocluster.subscription', 'subscriber/d31908390cfc5ca815e40180c78949c8/news%2F%E5%90%8D', 1, 0, 0, 6521645974200603568, 1, '"news%2F%E5%90%8D"', 1, '2027-01-09 20:50:07.419936+00');
INSERT INTO grain_state VALUES ('protocluster.subscription', 'topic/20d554b8e4a2880618257c35af6cd1b1/reader%2Fzo%C3%AB%2F%271%27', 1, 0, 0, 639480610573054733, 1, '"reader%2Fzo%C3%AB%2F%271%27"', 1, '2027-01-09 20:50:07.435292+00');
INSERT INTO grain_state VALUES ('protocluster.subscription', 'subscriber/a536c804307ecf9992f3584b426a92c6/news%2F%E5%90%8D', 1, 0, 0, 1771620843578858707, 1, '"news%2F%E5%90%8D"', 1, '2027-01-09 20:50:07.441143+00');
INSERT INTO grain_state VALUES ('protocluster.subscription', 'topic/20d554b8e4a2880618257c35af6cd1b1/#a536c804307ecf9992f3584b426a92c6', 1, 0, 0, 8816305943763881332, 1, '"reader%2F%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D"', 1, '2027-01-09 20:50:07.442692+00');
INSERT INTO grain_state VALUES ('calendar', 'waiting', 2, 953899200250, 3, 7081411157252522026, 0, NULL, 0, '2027-01-09 20:50:13.853573+00');
INSERT INTO grain_state VALUES ('reader', '名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名', 1, 0, 0, 3783554592003246072, 1, '[1]', 1, '2027-01-09 20:50:07.475119+00');
INSERT INTO grain_state VALUES ('fatal', 'x', 0, 953698145553, 1, 0, 0, NULL, 0, '2027-01-09 20:50:09.237652+00');
INSERT INTO grain_state VALUES ('protocluster.subscription', 'topic/20d554b8e4a2880618257c35af6cd1b1/reader%2Funsubscribed', 2, 0, 0, 5387262266811125882, 0, NULL, 2, '2027-01-09 20:50:07.506789+00');
INSERT INTO grain_state VALUES ('protocluster.subscription', 'subscriber/d5df32040e0d365159bbaf7bf5b1b776/news%2F%E5%90%8D', 2, 0, 0, 1649928173380427281, 0, NULL, 2, '2027-01-09 20:50:07.5111+00');
INSERT INTO grain_state VALUES ('protocluster.subscription', 'topic/20d554b8e4a2880618257c35af6cd1b1/reader%2Ferased', 2, 0, 0, 2952510378988268039, 0, NULL, 2, '2027-01-09 20:50:07.513577+00');
INSERT INTO grain_state VALUES ('protocluster.subscription', 'subscriber/88ab1600ffb6016065c6aaf0384a92fa/news%2F%E5%90%8D', 2, 0, 0, 8437513082446848685, 0, NULL, 2, '2027-01-09 20:50:07.514952+00');
INSERT INTO grain_state VALUES ('reader', 'erased', 2, 0, 0, 4235348178307777208, -1, NULL, 2, '2027-01-09 20:50:07.518595+00');
INSERT INTO grain_state VALUES ('player', 'zoë/''1''', 1, 0, 0, 4295546330146723063, 1, '"Zoë"', 1, '2027-01-09 20:50:07.80616+00');
INSERT INTO grain_state VALUES ('protocluster.index', 'player/nickname', 2, 0, 0, 3937627588169682, 1, '{"build":"1fb69f35-55477626","done":true,"hosts":[{"id":"EDVXYORBT67LSJ575ZMXSX47UI","build":"1fb69f35-55477626"}]}', 2, '2027-01-09 20:50:07.999973+00');
INSERT INTO grain_state VALUES ('fatal', 'ada', 2, 953683200000, 2, 7857163151966105550, 0, NULL, 0, '2027-01-09 20:50:09.297123+00');
INSERT INTO grain_state VALUES ('calendar', 'daily', 5, 953899200250, 10, 4954250144854544634, 1, '["daily","daily"]', 5, '2027-01-09 20:50:14.566647+00');
INSERT INTO grain_state VALUES ('meter', 'unread', 2, 953726390000, 5, 3246500551179846402, 0, NULL, 0, '2027-01-09 20:50:12.950126+00');
INSERT INTO grain_state VALUES ('meter', 'read', 3, 953726390000, 3, 5964313480699750811, 1, '["read"]', 3, '2027-01-09 20:50:12.980259+00');
INSERT INTO grain_state VALUES ('calendar', 'monthly', 1, 953769600000, 10, 8884071121689501204, 0, NULL, 0, '2027-01-09 20:50:13.587157+00');
INSERT INTO grain_state VALUES ('paused', 'x', 0, 953899210250, 7, 0, 0, NULL, 0, '2027-01-09 20:50:14.856171+00');
INSERT INTO grain_state VALUES ('paused', 'bob', 1, 953899210250, 6, 5193580420339891543, 0, NULL, 0, '2027-01-09 20:50:14.857181+00');
INSERT INTO grain_state VALUES ('paused', 'ada', 2, 953899210250, 5, 3524685397426158876, 0, NULL, 0, '2027-01-09 20:50:14.868793+00');
INSERT INTO grain_state VALUES ('paused', 'y', 0, 953899210250, 8, 0, 0, NULL, 0, '2027-01-09 20:50:14.960431+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'paused/Run', 1, 0, 0, 6209162000963194539, 1, '{"paused":true}', 1, '2027-01-09 20:50:14.993837+00');
INSERT INTO grain_state VALUES ('halted', 'bob', 1, 953899213864, 5, 8946917899396526505, 0, NULL, 0, '2027-01-09 20:50:15.160749+00');
INSERT INTO grain_state VALUES ('halted', 'ada', 2, 953899213864, 4, 928031322360233794, 0, NULL, 0, '2027-01-09 20:50:15.166146+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'halted/Run/places', 1, 0, 0, 2839238961784307760, 1, '{"waiting":true,"clock":"2000-03-24T12:00:15.919828394Z"}', 1, '2027-01-09 20:50:15.216141+00');
INSERT INTO grain_state VALUES ('limited', 'y', 1, 953899217419, 3, 1332280707153816423, 1, '["finished"]', 1, '2027-01-09 20:50:15.326415+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'limited/Run/places', 3, 0, 0, 8712236944232852177, 1, '{"members":{"YVPXPHUTFAIE6PCCDQQMXO5TYF":{"epoch":953899217419,"serial":5,"limit":{"perSecond":0.001}}},"waiting":true,"lastStart":"2000-03-24T12:00:18.956626739Z","refund":{"member":"YVPXPHUTFAIE6PCCDQQMXO5TYF","serial":1},"clock":"2000-03-24T12:00:20.956626739Z"}', 3, '2027-01-09 20:50:15.370031+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'limited/Run', 1, 0, 0, 4780151798260294470, 1, '{"lastStart":"2000-03-24T12:00:18.956626739Z"}', 1, '2027-01-09 20:50:15.372118+00');
INSERT INTO grain_state VALUES ('limited', 'z', 0, 953899217419, 13, 0, 0, NULL, 0, '2027-01-09 20:50:15.406432+00');
INSERT INTO grain_state VALUES ('limited', 'x', 0, 953899217419, 14, 0, 0, NULL, 0, '2027-01-09 20:50:15.460566+00');
INSERT INTO grain_state VALUES ('limited', 'ada', 4, 953899217419, 2, 7469333986339434189, 0, NULL, 0, '2027-01-09 20:50:15.5988+00');
INSERT INTO grain_state VALUES ('limited', 'cy', 4, 953899217419, 12, 344336533294508729, 0, NULL, 0, '2027-01-09 20:50:15.633237+00');
INSERT INTO grain_state VALUES ('limited', 'bob', 4, 953899217419, 11, 6306992225728155079, 0, NULL, 0, '2027-01-09 20:50:15.63811+00');
INSERT INTO grain_state VALUES ('grouped', 'a/2', 0, 953899245956, 11, 0, 0, NULL, 0, '2027-01-09 20:50:16.010429+00');
INSERT INTO grain_state VALUES ('grouped', 'a/3', 0, 953899245956, 12, 0, 0, NULL, 0, '2027-01-09 20:50:16.070096+00');
INSERT INTO grain_state VALUES ('grouped', 'b/2', 0, 953899245956, 15, 0, 0, NULL, 0, '2027-01-09 20:50:16.242174+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'paused/Run/places', 1, 0, 0, 5244505761175704037, 1, '{"waiting":true,"clock":"2000-03-24T12:00:12.364507427Z"}', 1, '2027-01-09 20:50:15.039309+00');
INSERT INTO grain_state VALUES ('halted', 'x', 0, 953899213864, 6, 0, 0, NULL, 0, '2027-01-09 20:50:15.165345+00');
INSERT INTO grain_state VALUES ('halted', 'y', 0, 953899213864, 7, 0, 0, NULL, 0, '2027-01-09 20:50:15.169357+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'halted/Run', 1, 0, 0, 6910037035640480417, 1, '{"paused":true}', 1, '2027-01-09 20:50:15.198993+00');
INSERT INTO grain_state VALUES ('grouped', 'a/1', 0, 953899245956, 10, 0, 0, NULL, 0, '2027-01-09 20:50:15.946399+00');
INSERT INTO grain_state VALUES ('grouped', 'a/4', 0, 953899245956, 13, 0, 0, NULL, 0, '2027-01-09 20:50:16.123589+00');
INSERT INTO grain_state VALUES ('grouped', 'b/1', 0, 953899245956, 14, 0, 0, NULL, 0, '2027-01-09 20:50:16.18268+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'grouped/Run/places', 4, 0, 0, 1619871842913783150, 1, '{"members":{"PFF4NWWFMTTV7IMSBXIBLDETQI":{"epoch":953899245956,"serial":18,"limit":{"inProgress":3,"perGroup":2},"places":{"a":2,"b":1},"unqueued":2}},"waiting":true,"lastStart":"2000-03-24T12:00:55.649046107Z","clock":"2000-03-24T12:00:55.649046107Z"}', 4, '2027-01-09 20:50:16.190438+00');
INSERT INTO grain_state VALUES ('grouped', 'ada', 7, 953899245956, 9, 8639134220876108107, 0, NULL, 0, '2027-01-09 20:50:16.280501+00');
INSERT INTO grain_state VALUES ('grouped', 'c/1', 0, 953899245956, 16, 0, 0, NULL, 0, '2027-01-09 20:50:16.281937+00');
INSERT INTO grain_state VALUES ('slow', 'ada', 1, 953899500000, 7, 8361034397622846287, 0, NULL, 0, '2027-01-09 20:50:16.365854+00');
INSERT INTO grain_state VALUES ('slow', 'x', 1, 953899500000, 8, 6927502293637769367, 1, '["e7d58366fea57db377f144692d040660"]', 1, '2027-01-09 20:50:16.39149+00');
INSERT INTO grain_state VALUES ('slow', 'bob', 1, 953899500000, 11, 3464281345340217518, 0, NULL, 0, '2027-01-09 20:50:16.427474+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'slow/Run/places', 3, 0, 0, 6846280708329781002, 1, '{"members":{"VLI5BXMRJTQDAQLQLZAKINITIK":{"epoch":953899500000,"serial":5,"limit":{"perSecond":0.008333333333333333}}},"waiting":true,"lastStart":"2000-03-24T12:05:01.619024286Z","refund":{"member":"VLI5BXMRJTQDAQLQLZAKINITIK","serial":1},"clock":"2000-03-24T12:05:03.619024286Z"}', 3, '2027-01-09 20:50:16.431297+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'slow/Run', 1, 0, 0, 8694548120207819438, 1, '{"lastStart":"2000-03-24T12:05:01.619024286Z"}', 1, '2027-01-09 20:50:16.43891+00');
INSERT INTO grain_state VALUES ('slow', 'cy', 1, 953899500000, 12, 3863444963757344463, 0, NULL, 0, '2027-01-09 20:50:16.469243+00');
INSERT INTO grain_view VALUES ('released', 3492708915305628084, '\x7b22636c7573746572223a22583251464a434d5736375a3442594e434736344945594c493753222c2265706f6368223a313739393532373830343530392c227365616c223a223337564a4f473547414f494c41324e34585353354c49554646432d33222c226e6f6e6365223a223337564a4f473547414f494c41324e34585353354c49554646432d33222c227265766973696f6e223a322c226d6f6465223a22636f756e63696c222c226d656d62657273223a5b5d2c226265666f7265223a7b2265706f6368223a313739393532373830343430342c227365616c223a223337564a4f473547414f494c41324e34585353354c49554646432d32227d2c2270726576696f7573223a5b223337564a4f473547414f494c41324e34585353354c4955464643225d7d');
INSERT INTO orders VALUES ('zoë/''1''', '2000-03-04 04:06:07.000008+00', NULL);
SELECT pg_catalog.setval('grain_event_position_seq', 6, true);
SELECT pg_catalog.setval('grain_outbox_position_seq', 44, true);
ALTER TABLE ONLY grain_event
    ADD CONSTRAINT grain_event_kind_identity_version_key UNIQUE (kind, identity, version);
ALTER TABLE ONLY grain_event
    ADD CONSTRAINT grain_event_pkey PRIMARY KEY ("position");
ALTER TABLE ONLY grain_hold
    ADD CONSTRAINT grain_hold_pkey PRIMARY KEY (id);
ALTER TABLE ONLY grain_index_entry
    ADD CONSTRAINT grain_index_entry_pkey PRIMARY KEY (kind, name, key, identity);
ALTER TABLE ONLY grain_index
    ADD CONSTRAINT grain_index_pkey PRIMARY KEY (kind, name);
ALTER TABLE ONLY grain_index_stale
    ADD CONSTRAINT grain_index_stale_pkey PRIMARY KEY (kind, name, identity);
ALTER TABLE ONLY grain_join
    ADD CONSTRAINT grain_join_pkey PRIMARY KEY (cluster, id);
ALTER TABLE ONLY grain_map
    ADD CONSTRAINT grain_map_pkey PRIMARY KEY (kind, identity, field, key);
ALTER TABLE ONLY grain_outbox
    ADD CONSTRAINT grain_outbox_pkey PRIMARY KEY (id);
ALTER TABLE ONLY grain_pause
    ADD CONSTRAINT grain_pause_pkey PRIMARY KEY (kind, method);
ALTER TABLE ONLY grain_reminder
    ADD CONSTRAINT grain_reminder_pkey PRIMARY KEY (kind, identity, name);
ALTER TABLE ONLY grain_reply
    ADD CONSTRAINT grain_reply_pkey PRIMARY KEY (kind, identity, key);
ALTER TABLE ONLY grain_schedule
    ADD CONSTRAINT grain_schedule_pkey PRIMARY KEY (kind, identity, name);
ALTER TABLE ONLY grain_state
    ADD CONSTRAINT grain_state_pkey PRIMARY KEY (kind, identity);
ALTER TABLE ONLY grain_view
    ADD CONSTRAINT grain_view_pkey PRIMARY KEY (cluster);
ALTER TABLE ONLY orders
    ADD CONSTRAINT orders_pkey PRIMARY KEY (buyer);
CREATE INDEX grain_event_feed ON grain_event USING btree (kind, "position");
CREATE INDEX grain_hold_begun ON grain_hold USING btree (kind, wake) WHERE (queued IS NULL);
CREATE INDEX grain_hold_queue ON grain_hold USING btree (kind, method, queued) WHERE (queued IS NOT NULL);
CREATE UNIQUE INDEX grain_index_claim ON grain_index_entry USING btree (kind, name, key) WHERE claimed;
CREATE INDEX grain_index_identity ON grain_index_entry USING btree (kind, identity);
CREATE INDEX grain_outbox_failed ON grain_outbox USING btree (kind, identity, from_kind, from_identity) WHERE (attempts > 0);
CREATE INDEX grain_outbox_failing ON grain_outbox USING btree (kind, due) WHERE ((attempts > 0) AND (error <> ''::text) AND (wake IS NOT NULL));
CREATE INDEX grain_outbox_holding ON grain_outbox USING btree (kind, identity, from_kind, from_identity, "position") WHERE ((attempts > 0) AND (NOT delayed));
CREATE INDEX grain_outbox_inbox ON grain_outbox USING btree (kind, identity, "position", wake);
CREATE INDEX grain_outbox_parked ON grain_outbox USING btree ("position") WHERE (wake IS NULL);
CREATE INDEX grain_outbox_ready ON grain_outbox USING btree (wake, kind, identity, from_kind, from_identity, "position");
CREATE INDEX grain_outbox_sender ON grain_outbox USING btree ((((from_kind || '/'::text) || from_identity)), "position");
CREATE INDEX grain_outbox_timed ON grain_outbox USING btree (kind, identity, wake) WHERE (wake <> '1970-01-01 00:00:00+00'::timestamp with time zone);
CREATE INDEX grain_outbox_wake ON grain_outbox USING btree (wake);
CREATE INDEX grain_reminder_wake ON grain_reminder USING btree (slot, wake);
CREATE INDEX grain_reply_expires ON grain_reply USING btree (expires);
CREATE TRIGGER grain_index_0ef2f18dfd07a724bd36813a4704e25c_insert AFTER INSERT ON grain_state FOR EACH ROW WHEN (((new.kind = 'user'::text) AND ((new.version > 0) OR (new.state IS NOT NULL)) AND (NOT ('user/rank'::text = ANY ((COALESCE(NULLIF(current_setting('protocluster.indexed'::text, true), ''::text), '{}'::text))::text[]))))) EXECUTE FUNCTION grain_index_watch();
CREATE TRIGGER grain_index_0ef2f18dfd07a724bd36813a4704e25c_update AFTER UPDATE OF kind, identity, version, state ON grain_state FOR EACH ROW WHEN (((('user'::text = old.kind) OR ('user'::text = new.kind)) AND (NOT ('user/rank'::text = ANY ((COALESCE(NULLIF(current_setting('protocluster.indexed'::text, true), ''::text), '{}'::text))::text[]))))) EXECUTE FUNCTION grain_index_watch();
CREATE TRIGGER grain_index_21f017dac08fa8f06e8c587821a02e3e_insert AFTER INSERT ON grain_state FOR EACH ROW WHEN (((new.kind = 'user'::text) AND ((new.version > 0) OR (new.state IS NOT NULL)) AND (NOT ('user/email'::text = ANY ((COALESCE(NULLIF(current_setting('protocluster.indexed'::text, true), ''::text), '{}'::text))::text[]))))) EXECUTE FUNCTION grain_index_watch();
CREATE TRIGGER grain_index_21f017dac08fa8f06e8c587821a02e3e_update AFTER UPDATE OF kind, identity, version, state ON grain_state FOR EACH ROW WHEN (((('user'::text = old.kind) OR ('user'::text = new.kind)) AND (NOT ('user/email'::text = ANY ((COALESCE(NULLIF(current_setting('protocluster.indexed'::text, true), ''::text), '{}'::text))::text[]))))) EXECUTE FUNCTION grain_index_watch();
CREATE TRIGGER grain_index_9c273cad9f695a3f511568d06b7a4049_insert AFTER INSERT ON grain_state FOR EACH ROW WHEN (((new.kind = 'player'::text) AND ((new.version > 0) OR (new.state IS NOT NULL)) AND (NOT ('player/nickname'::text = ANY ((COALESCE(NULLIF(current_setting('protocluster.indexed'::text, true), ''::text), '{}'::text))::text[]))))) EXECUTE FUNCTION grain_index_watch();
CREATE TRIGGER grain_index_9c273cad9f695a3f511568d06b7a4049_update AFTER UPDATE OF kind, identity, version, state ON grain_state FOR EACH ROW WHEN (((('player'::text = old.kind) OR ('player'::text = new.kind)) AND (NOT ('player/nickname'::text = ANY ((COALESCE(NULLIF(current_setting('protocluster.indexed'::text, true), ''::text), '{}'::text))::text[]))))) EXECUTE FUNCTION grain_index_watch();
CREATE TRIGGER grain_index_attach AFTER INSERT OR DELETE OR UPDATE OF kind ON grain_index FOR EACH ROW EXECUTE FUNCTION grain_index_attach();
ALTER TABLE grain_index ENABLE ALWAYS TRIGGER grain_index_attach;
CREATE TRIGGER grain_index_delete AFTER DELETE ON grain_state FOR EACH ROW EXECUTE FUNCTION grain_index_watch();
CREATE TRIGGER grain_index_truncate AFTER TRUNCATE ON grain_state FOR EACH STATEMENT EXECUTE FUNCTION grain_index_watch();
CREATE TRIGGER grain_skip_positions BEFORE INSERT ON grain_event FOR EACH STATEMENT EXECUTE FUNCTION grain_skip_positions();
COMMENT ON TRIGGER grain_skip_positions ON grain_event IS 'Skips the positions lost in a restore or a failover.';
REVOKE ALL ON FUNCTION grain_skip_positions() FROM PUBLIC;
