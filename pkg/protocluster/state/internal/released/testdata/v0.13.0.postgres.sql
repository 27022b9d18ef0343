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
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (1, 'account', 'zoë/''1''', 1, 1, '{"Cents":1}', '2027-01-02 18:30:14.632113+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (2, 'account', 'zoë/''1''', 2, 1, '{"Cents":2}', '2027-01-02 18:30:14.639273+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (3, 'account', 'zoë/''1''', 3, 1, '{"Cents":3}', '2027-01-02 18:30:14.640231+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (4, 'account', 'zoë/''1''', 4, 1, '{"Cents":4}', '2027-01-02 18:30:14.641099+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (5, 'account', 'zoë/''1''', 5, 1, '{"Cents":5}', '2027-01-02 18:30:14.64184+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (6, 'account', 'zoë/''1''', 6, 1, '{"Cents":6}', '2027-01-02 18:30:14.642563+00');
INSERT INTO grain_hold VALUES ('KRELU3WWGHZ4T5GUJJAPSBR25W', 'fatal', 'Run', '2000-03-22 04:32:28.325+00', NULL, 8);
INSERT INTO grain_hold VALUES ('L7ZBNTABMY26TJNVDSIKBEDT5F', 'paused', 'Run', '2100-02-28 12:00:11.737+00', '2000-03-24 12:00:11.737+00', 0);
INSERT INTO grain_hold VALUES ('SFMG6PWI2DYUGMHPUUJDJVHVPX', 'paused', 'Run', '2100-02-28 12:00:11.737+00', '2000-03-24 12:00:11.737+00', 0);
INSERT INTO grain_hold VALUES ('XR5426U4L4QDZQAFUKVSKQP6CP', 'halted', 'Run', '2100-02-28 12:00:15.356+00', '2000-03-24 12:00:15.356+00', 0);
INSERT INTO grain_hold VALUES ('RCPZLB7W7VNPWSXFRLGHGKUCYO', 'halted', 'Run', '2100-02-28 12:00:15.356+00', '2000-03-24 12:00:15.356+00', 0);
INSERT INTO grain_hold VALUES ('QOPWL3QR5UFJO5GSVAYGC6JT4L', 'limited', 'Run', '2100-02-28 12:00:20.942+00', '2000-03-24 12:00:20.942+00', 0);
INSERT INTO grain_hold VALUES ('37YTPNOX6KOAAWWJY76YJO5VSA', 'limited', 'Run', '2100-02-28 12:00:21.942+00', '2000-03-24 12:00:21.942+00', 0);
INSERT INTO grain_hold VALUES ('EJRGUZOCIWXD53LCCJIM37TJBF', 'limited', 'Run', '2100-02-28 12:00:23.942+00', '2000-03-24 12:00:23.942+00', 0);
INSERT INTO grain_hold VALUES ('PSUKBTLMGMS5B23T3ZR262C3RY', 'limited', 'Run', '2100-02-28 12:00:24.942+00', '2000-03-24 12:00:24.942+00', 0);
INSERT INTO grain_hold VALUES ('ECAF57U5VKIREGQBMZAY5BGELF', 'limited', 'Run', '2100-02-28 12:00:26.942+00', '2000-03-24 12:00:26.942+00', 0);
INSERT INTO grain_hold VALUES ('RCIQPQQTRLUWSKPWAZBWVLULUR', 'limited', 'Run', '2100-02-28 12:00:36.356+00', '2000-03-24 12:00:36.356+00', 0);
INSERT INTO grain_hold VALUES ('TUJ2ZJRQUVXRFFVSF2UY6APKBS', 'grouped', 'Run', '2100-02-28 12:00:51.569+00', '2000-03-24 12:00:51.569+00', 0);
INSERT INTO grain_hold VALUES ('4VYGOYRNRWWFIGGXFN2LD5MBVZ', 'grouped', 'Run', '2100-02-28 12:00:53.569+00', '2000-03-24 12:00:53.569+00', 0);
INSERT INTO grain_hold VALUES ('AHJ4E6IN2AM76PAFAP56GXGWOX', 'grouped', 'Run', '2100-02-28 12:00:55.569+00', '2000-03-24 12:00:55.569+00', 0);
INSERT INTO grain_hold VALUES ('72GQ45DZXZPOSPZTBUEY6JNNVI', 'grouped', 'Run', '2100-02-28 12:00:57.569+00', '2000-03-24 12:00:57.569+00', 0);
INSERT INTO grain_hold VALUES ('Q46PHRYW475LWSSVSAWRFU4HFQ', 'grouped', 'Run', '2100-02-28 12:00:59.569+00', '2000-03-24 12:00:59.569+00', 0);
INSERT INTO grain_hold VALUES ('SIUBQQOMKJFCVDGWV3DO5Q2AK3', 'slow', 'Run', '2100-02-28 12:05:03.722+00', '2000-03-24 12:05:03.722+00', 0);
INSERT INTO grain_hold VALUES ('KNQD5DRNQKVPHM4BEA5RLKDFD7', 'slow', 'Run', '2100-02-28 12:05:05.722+00', '2000-03-24 12:05:05.722+00', 0);
INSERT INTO grain_index VALUES ('user', 'email', '', true);
INSERT INTO grain_index VALUES ('', '', '', true);
INSERT INTO grain_index VALUES ('user', 'rank', '', true);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x016c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e3038c9f4c3af7bdec70831cb42849b3482f86d875241a0e790587e9f48a4636f', 'zoë/''1''', true);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x017a6fc3ab406578616d706c652e636f6d0001', 'zoë/''1''', true);
INSERT INTO grain_index_entry VALUES ('user', 'rank', '\x017fffffffffffffff0000000000000002401fffffffffffff0100ff8000000025ca587200000007', 'zoë/''1''', false);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x01616461406578616d706c652e636f6d0001', 'ada', true);
INSERT INTO grain_index_entry VALUES ('user', 'rank', '\x0180000000000000030000000000000000bff80000000000000000007ffffff1886e090000000000', 'ada', false);
INSERT INTO grain_origin VALUES ('7726279077386981422 00000001 16397');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('V555FDNBGEPGR2YC3EAZILVIM5', 2, 'payer', 'zoë/''1''', 'payer', 'zoë/''1''', '', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit', '\x7b2243656e7473223a397d', '2027-01-02 18:30:14.444+00', false, '1990-02-03 04:05:06+00', 1, 'provider is down [failing since 1990-02-03T04:05:06.000000007Z until 2090-01-09T04:05:06.000000007Z]', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('QORPGPEACOFBMLUQROMG4D3GRO', 3, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x77616974696e67', '2027-01-02 18:30:14.662+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('7O5XIUSTXTQREPZN7MUXCUUASY', 4, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit', '\x7b2243656e7473223a357d', '2027-01-02 18:30:14.662+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('BAUHQVVHZTAS2C2TOIC3CJJN26', 7, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x68656c64206261636b', '2027-01-02 18:30:14.662+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('YTGS67OVHMUTOBH7FG5GJKT7PR', 9, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x6e6f7420647565', '2126-12-09 18:30:14.662+00', true, '2126-12-09 18:30:14.662+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('TBKW3SHRBFS3BHYPC3CNRZY7CV', 5, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'google.protobuf.StringValue', '\x0a0772657472696564', '2027-01-02 18:30:14.662+00', false, '1990-02-03 04:05:06+00', 3, 'busy', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('ZTGM6NFLRLCTHQ76JYIV6ZTVBR', 6, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x7061726b6564', '2027-01-02 18:30:14.662+00', false, NULL, 10, 'broken', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('PXHNMIBQY63TYON4SHPXPHL3K2', 8, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x64656c61796564', '2027-01-02 18:30:15.662+00', true, '1990-02-03 04:05:06+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('2PHSRB6N5AWOX7RZW3NZUOIDIA', 11, 'fatal', 'ada', 'fatal', 'x', 'Run', 'google.protobuf.StringValue', '\x0a046e657874', '2000-03-22 00:00:01.642+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('KRELU3WWGHZ4T5GUJJAPSBR25W', 10, 'fatal', 'ada', 'fatal', 'x', 'Run', 'google.protobuf.StringValue', '\x0a05666174616c', '2000-03-22 00:00:01.642+00', false, '2000-03-22 04:32:28.325+00', 1, 'the latest attempt is still running, or its member has crashed', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('451ea1212377af6c-de12d09800', 12, 'calendar', 'waiting', 'calendar', 'waiting', 'Run', 'google.protobuf.StringValue', '\x0a0777616974696e67', '2000-03-23 08:00:00+00', true, '2000-03-24 18:07:17.18+00', 2, 'provider is down [failing since 2000-03-23T12:00:01.698Z until 2000-03-30T12:00:01.698Z]', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('L7ZBNTABMY26TJNVDSIKBEDT5F', 15, 'paused', 'ada', 'paused', 'x', 'Run', 'google.protobuf.StringValue', '\x0a056669727374', '2000-03-24 12:00:11.737+00', false, '2100-02-28 12:00:11.737+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('SFMG6PWI2DYUGMHPUUJDJVHVPX', 16, 'paused', 'bob', 'paused', 'y', 'Run', 'google.protobuf.StringValue', '\x0a056170617274', '2000-03-24 12:00:11.737+00', false, '2100-02-28 12:00:11.737+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('E7E4YAQRY2TELT64M7HCOTHJDP', 17, 'paused', 'ada', 'paused', 'x', 'Run', 'google.protobuf.StringValue', '\x0a067365636f6e64', '2000-03-24 12:00:11.737+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('XR5426U4L4QDZQAFUKVSKQP6CP', 18, 'halted', 'ada', 'halted', 'x', 'Run', 'google.protobuf.StringValue', '\x0a056669727374', '2000-03-24 12:00:15.356+00', false, '2100-02-28 12:00:15.356+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('HILTB7CRYZVGXOQP5MSHVMF2BX', 20, 'halted', 'ada', 'halted', 'x', 'Run', 'google.protobuf.StringValue', '\x0a067365636f6e64', '2000-03-24 12:00:15.356+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('RCPZLB7W7VNPWSXFRLGHGKUCYO', 19, 'halted', 'bob', 'halted', 'y', 'Run', 'google.protobuf.StringValue', '\x0a056170617274', '2000-03-24 12:00:15.356+00', false, '2100-02-28 12:00:15.356+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('QOPWL3QR5UFJO5GSVAYGC6JT4L', 23, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792031', '2000-03-24 12:00:20.942+00', false, '2100-02-28 12:00:20.942+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('37YTPNOX6KOAAWWJY76YJO5VSA', 24, 'limited', 'ada', 'limited', 'z', 'Run', 'google.protobuf.StringValue', '\x0a076164612d7a2031', '2000-03-24 12:00:21.942+00', false, '2100-02-28 12:00:21.942+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('GQ5W2I4PVUHBKQJXGHA4PSHQRE', 25, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792032', '2000-03-24 12:00:22.942+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('EJRGUZOCIWXD53LCCJIM37TJBF', 26, 'limited', 'bob', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a07626f622d782031', '2000-03-24 12:00:23.942+00', false, '2100-02-28 12:00:23.942+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('PSUKBTLMGMS5B23T3ZR262C3RY', 27, 'limited', 'ada', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a076164612d792031', '2000-03-24 12:00:24.942+00', false, '2100-02-28 12:00:24.942+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('RFP4BF6FCGVAZ5V2EM4IPUP3BX', 28, 'limited', 'bob', 'limited', 'x', 'Other', 'google.protobuf.StringValue', '\x0a07626f622d782032', '2000-03-24 12:00:25.942+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('ECAF57U5VKIREGQBMZAY5BGELF', 29, 'limited', 'cy', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a0663792d782031', '2000-03-24 12:00:26.942+00', false, '2100-02-28 12:00:26.942+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('BS64MVPPBVHN2LZ53MUFWLFURL', 30, 'limited', 'ada', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a076164612d792032', '2000-03-24 12:00:27.942+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('7HU657VUXEFTXHGUIXY5WYRRF3', 31, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792033', '2000-03-24 12:00:28.942+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('5BXKE6M5HUXP4ARVCUUGNDJ7C2', 32, 'limited', 'bob', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a07626f622d782033', '2000-03-24 12:00:29.942+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('RCIQPQQTRLUWSKPWAZBWVLULUR', 22, 'limited', 'bob', 'limited', 'z', 'Run', 'google.protobuf.StringValue', '\x0a0764656c61796564', '2000-03-24 12:00:35.942+00', true, '2100-02-28 12:00:36.356+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('Z6RHPSCDK5GTHHKTHXDAP3R6R2', 33, 'grouped', 'ada', 'grouped', 'a/1', 'Run', 'google.protobuf.StringValue', '\x0a03612f31', '2000-03-24 12:00:47.569+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('ZY4AU3GFSLYHGXN2ZNO7YBWUCN', 34, 'grouped', 'ada', 'grouped', 'a/2', 'Run', 'google.protobuf.StringValue', '\x0a03612f32', '2000-03-24 12:00:49.569+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('TUJ2ZJRQUVXRFFVSF2UY6APKBS', 35, 'grouped', 'ada', 'grouped', 'a/3', 'Run', 'google.protobuf.StringValue', '\x0a03612f33', '2000-03-24 12:00:51.569+00', false, '2100-02-28 12:00:51.569+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('4VYGOYRNRWWFIGGXFN2LD5MBVZ', 36, 'grouped', 'ada', 'grouped', 'a/4', 'Run', 'google.protobuf.StringValue', '\x0a03612f34', '2000-03-24 12:00:53.569+00', false, '2100-02-28 12:00:53.569+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('AHJ4E6IN2AM76PAFAP56GXGWOX', 37, 'grouped', 'ada', 'grouped', 'b/1', 'Run', 'google.protobuf.StringValue', '\x0a03622f31', '2000-03-24 12:00:55.569+00', false, '2100-02-28 12:00:55.569+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('72GQ45DZXZPOSPZTBUEY6JNNVI', 38, 'grouped', 'ada', 'grouped', 'b/2', 'Run', 'google.protobuf.StringValue', '\x0a03622f32', '2000-03-24 12:00:57.569+00', false, '2100-02-28 12:00:57.569+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('Q46PHRYW475LWSSVSAWRFU4HFQ', 39, 'grouped', 'ada', 'grouped', 'c/1', 'Run', 'google.protobuf.StringValue', '\x0a03632f31', '2000-03-24 12:00:59.569+00', false, '2100-02-28 12:00:59.569+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('SIUBQQOMKJFCVDGWV3DO5Q2AK3', 41, 'slow', 'bob', 'slow', 'x', 'Run', 'google.protobuf.StringValue', '\x0a203266616264306133323931303336663834626563313765323961306361386130', '2000-03-24 12:05:03.722+00', false, '2100-02-28 12:05:03.722+00', 1, '', '00-2fabd0a3291036f84bec17e29a0ca8a0-db0dcc0f6bab6d53-01');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('KNQD5DRNQKVPHM4BEA5RLKDFD7', 42, 'slow', 'cy', 'slow', 'x', 'Run', 'google.protobuf.StringValue', '\x0a203564633633336338653736626665363461383736383933626233613562663733', '2000-03-24 12:05:05.722+00', false, '2100-02-28 12:05:05.722+00', 1, '', '00-5dc633c8e76bfe64a876893bb3a5bf73-c6755403048ab028-01');
INSERT INTO grain_pause VALUES ('paused', 'Run', '2000-03-24 12:00:10.15+00');
INSERT INTO grain_pause VALUES ('halted', '', '2000-03-24 12:00:13.737407+00');
INSERT INTO grain_reminder VALUES ('lease', 'zoë/''1''', 'protocluster-call Renew google.protobuf.StringValue CgRmbGF0', 8297730141724408729, 21, '2189-12-16 04:05:06+00', 946080000000, false, '2189-12-16 04:05:06+00');
INSERT INTO grain_reminder VALUES ('profile', 'zoë/''1''', 'once', 1379833124230806166, 28, '1990-02-03 04:05:06+00', 0, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('profile', 'zoë/''1''', 'yearly', 8900403591285010601, 28, '1990-02-03 04:05:06+00', 31536000000, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.StringValue CghvbmNlIOWQjQ', 9033079600198299991, 9, '1990-02-03 04:05:06+00', 0, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.StringValue CghyZXBlYXRlZA', 947583069564594223, 9, '1990-02-03 04:05:06+00', 3153600000000, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.Int64Value CAc', 9199558059902515421, 9, '2126-12-09 18:30:16.486+00', 0, false, '2126-12-09 18:30:16.486+00');
INSERT INTO grain_reminder VALUES ('calendar', 'monthly', 'protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5', 3010154323141814472, 29, '2000-03-26 07:00:00+00', 0, false, '2000-03-26 07:00:00+00');
INSERT INTO grain_reminder VALUES ('calendar', 'daily', 'protocluster-call Run google.protobuf.StringValue CgVkYWlseQ', 5613823014598691134, 17, '2000-03-25 08:00:00+00', 0, false, '2000-03-25 08:00:00+00');
INSERT INTO grain_reminder VALUES ('calendar', 'waiting', 'protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n', 4543189665525833355, 15, '2000-03-24 08:00:00+00', 0, false, '2000-03-24 12:00:48.489772+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '1dd9fb612aac31eccdb1690a1ce14107', '', '', NULL, '2126-12-09 18:30:14.647+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '5cf46cd89515601e0d2a3cc601e9b853', '40cd006d496b94854e954ebb8ddc640f', 'bool', '\x01', '2126-12-09 18:30:14.65+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '473287f8298dba7163a897908958f7c0', '48f9750cc46dc4aee3103ee8bb18c957', 'string', '\x68656c6c6f20796f757273656c66', '2126-12-09 18:30:14.656+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '04b84ba1d4f1d361b3c997cde2a41d0b', '762c65a892a23879bc538b8080736455', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.account', '\x7b2243656e7473223a352c224465706f73697473223a317d', '2126-12-09 18:30:14.656+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '3a38a479ca737fb6b69ac804b5d8f952', '18d7b574674248d58ff02ccc364f927b', 'google.protobuf.StringValue', '\x0a05736576656e', '2126-12-09 18:30:14.657+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '0b20e84baba9848393f7357c55be61cd', 'a68f53aebc219ad9f0534f54ff929de2', 'int64', '\x0200000000000000', '2126-12-09 18:30:14.658+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '5da3a4c7f117944275b4c8629c491640', '3de35689ac2f72bfbc8cffeb9b9c21f9', 'nil', NULL, '2126-12-09 18:30:14.658+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', 'ca00fccfb408989eddc401062c4d1219', 'c15df61061a34745994ee12a7416bd80', 'error', '\x080c120d70656e3a20736f6c64206f75742a1e121c2a666d742e777261704572726f720a70656e3a20736f6c64206f75742a1e121c2a6572726f72732e6572726f72537472696e670a736f6c64206f75743a00', '2126-12-09 18:30:14.659+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '073c1634c496cdb649d1afe0a312bbb4', '13caacb38e71c5fcd742f04ef5a57b8e', 'error', '\x080c123e727063206572726f723a20636f6465203d204661696c6564507265636f6e646974696f6e2064657363203d20696e73756666696369656e742066756e64732a2b0a11676f6f676c652e7270632e537461747573121608091212696e73756666696369656e742066756e64733a00', '2126-12-09 18:30:14.659+00');
INSERT INTO grain_reply VALUES ('shop', 'door', 'be5281d824ae880eb98760f66a2fc205', 'd2670daacb3cbd74e1818ac48b4106da', 'string', '\x73746f72656420616461', '2126-12-09 18:30:16.478+00');
INSERT INTO grain_reply VALUES ('shop', 'door', '6dcc48d8805ea4222b8746a6a2a66f53', 'd2670daacb3cbd74e1818ac48b4106da', 'string', '\x73746f726564207a6fc3ab', '2126-12-09 18:30:16.481+00');
INSERT INTO grain_reply VALUES ('paused', 'ada', '5eb8e41128bb46c5a3103aca4207dbeb', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:15.15+00');
INSERT INTO grain_reply VALUES ('paused', 'bob', '5296279a95e7df5c346d1938b5efa2f9', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:16.737+00');
INSERT INTO grain_reply VALUES ('paused', 'ada', '45bf2b119a8f9932050a6b78f54fd6c6', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:16.737+00');
INSERT INTO grain_reply VALUES ('halted', 'ada', '72da3be45507f3ebb8876158dfbad5ab', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:18.737+00');
INSERT INTO grain_reply VALUES ('halted', 'bob', '556751ecc3e19d2057f4ee5fed398063', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:20.356+00');
INSERT INTO grain_reply VALUES ('halted', 'ada', '428e220eecd2109163adcd523538c9d2', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:20.356+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '6ad8f019d495cfe97a818c5d1798ecc4', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:22.356+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '3ae49370ef8aafcd455b24dc76712d61', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:25.942+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', 'c1ae1ec6c5f7bf6c55fa2355c8f6a0a2', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:25.942+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '6e0d9046b2b850f55524027c589e58b6', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:26.942+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', 'bc52f42a3244992eb20c9dd8bae03356', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:27.942+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', 'd3df7e830c5823bda45e11ce06fe25b1', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:28.942+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '24095e946bd5e07b8a6397533840dc96', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:29.942+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '6068bf762dd106512ceaf219b9a68d47', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:30.942+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '314b4701d540e5755418b95f41b21c48', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:31.942+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', 'ba737d45b2839a37ac8e3025164a2259', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:32.942+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '13ba65218d201e35d42cdee94b31be8b', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:33.942+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', 'da5ad11d20727649f037d00f83e4237f', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:34.942+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', 'd5df7aae8c3892bb80fe6bd6570153e7', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:50.942+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '965b817dc5fe60439be56955dddb8a3d', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:54.569+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '50f7d2188cc22641f23392e8c13605dd', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:56.569+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '246f115df9b8d0f4d2132c5b344176f9', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:58.569+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', 'dd5856dba00d42db5c53cdfda6b87921', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:00.569+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', 'a7b625e7e93018350586b0cf2ee0c458', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:02.569+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '6f71974f6810d716c7819a916bf62630', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:04.569+00');
INSERT INTO grain_reply VALUES ('slow', 'ada', 'b45e71ec776762f031fbef9f4f7acdcc', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:05+00');
INSERT INTO grain_reply VALUES ('slow', 'bob', 'ad94f3aa3e06fd9ffe26358557a70810', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:08.722+00');
INSERT INTO grain_reply VALUES ('slow', 'cy', 'f68bc8b9692f0c381762824941d3bad6', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:10.722+00');
INSERT INTO grain_schedule VALUES ('lease', 'zoë/''1''', 'protocluster-call Renew google.protobuf.StringValue CgRmbGF0', true, '', '', 8297730141724408729, '2020-01-27 04:05:06+00', '');
INSERT INTO grain_schedule VALUES ('calendar', 'monthly', 'protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5', true, '30 12 26 * *', 'Asia/Kolkata', 3010154323141814472, NULL, '');
INSERT INTO grain_schedule VALUES ('calendar', 'waiting', 'protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n', true, '0 8 * * *', 'Europe/London', 4543189665525833355, '2000-03-23 08:00:00+00', '451ea1212377af6c-de12d09800');
INSERT INTO grain_schedule VALUES ('calendar', 'daily', 'protocluster-call Run google.protobuf.StringValue CgVkYWlseQ', true, '0 9 * * *', 'Europe/Zurich', 5613823014598691134, '2000-03-24 08:00:00+00', '');
INSERT INTO grain_schema VALUES (1);
INSERT INTO grain_state VALUES ('clock', 'zoë/''1''', 1, 0, 0, 2469455868318074673, 0, NULL, 0, '2027-01-02 18:30:16.487232+00');
INSERT INTO grain_state VALUES ('lease', 'zoë/''1''', 4, 0, 0, 3709668644463718966, 1, '1', 3, '2027-01-02 18:30:14.282779+00');
INSERT INTO grain_state VALUES ('payer', 'zoë/''1''', 1, 0, 0, 2993142111830422147, 0, NULL, 0, '2027-01-02 18:30:14.445924+00');
INSERT INTO grain_state VALUES ('fatal', 'ada', 2, 953683200000, 4, 2329868700175935629, 0, NULL, 0, '2027-01-02 18:30:17.822991+00');
INSERT INTO grain_state VALUES ('profile', 'zoë/''1''', 3, 0, 0, 229176582747415288, 2, '{"Name":"Zoë \"O''Neil\" 名","Number":4611686018427387905,"Tags":{"key":"AP8="},"Born":"1990-02-03T04:05:06.000000007Z"}', 1, '2027-01-02 18:30:14.629513+00');
INSERT INTO grain_state VALUES ('account', 'zoë/''1''', 6, 0, 0, 6532028293758233391, 1, '{"Cents":10,"Deposits":4}', 4, '2027-01-02 18:30:14.642563+00');
INSERT INTO grain_state VALUES ('fatal', 'x', 0, 953698145642, 1, 0, 0, NULL, 0, '2027-01-02 18:30:17.819501+00');
INSERT INTO grain_state VALUES ('calendar', 'monthly', 1, 953769600000, 2, 6728698932024471419, 0, NULL, 0, '2027-01-02 18:30:18.672901+00');
INSERT INTO grain_state VALUES ('shop', 'zoë/''1''', 9, 0, 0, 8229296120862035182, 1, '7', 9, '2027-01-02 18:30:14.659979+00');
INSERT INTO grain_state VALUES ('sender', 'zoë/''1''', 1, 0, 0, 1126534300733406120, 0, NULL, 0, '2027-01-02 18:30:14.663947+00');
INSERT INTO grain_state VALUES ('protocluster.projection', 'projection-totals', 1, 0, 0, 5290582349040219799, 1, '{"source":"account"}', 1, '2027-01-02 18:30:14.675355+00');
INSERT INTO grain_state VALUES ('projection-totals', '0', 1, 0, 0, 5197965814759350497, 1, '{"Position":6}', 1, '2027-01-02 18:30:14.679244+00');
INSERT INTO grain_state VALUES ('guestbook', 'zoë/''1''', 1, 1798914614733, 6, 8396569331784392908, 1, '[1798914614733]', 1, '2027-01-02 18:30:16.272795+00');
INSERT INTO grain_state VALUES ('user', 'zoë/''1''', 1, 0, 0, 479374139145276325, 1, '{"Emails":["zoë@example.com","longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong"],"Rank":{"Level":-1,"Visits":2,"Score":-0.5,"Active":true,"Code":[0,255],"Since":"1990-02-03T04:05:06.000000007Z"}}', 1, '2027-01-02 18:30:16.470382+00');
INSERT INTO grain_state VALUES ('user', 'ada', 1, 0, 0, 2422051981003686315, 1, '{"Emails":["ada@example.com"],"Rank":{"Level":3,"Visits":0,"Score":1.5,"Active":false,"Code":[0,0],"Since":"0001-01-01T00:00:00Z"}}', 1, '2027-01-02 18:30:16.476164+00');
INSERT INTO grain_state VALUES ('shop', 'door', 2, 0, 0, 3523535196767456711, 1, '2', 2, '2027-01-02 18:30:16.482398+00');
INSERT INTO grain_state VALUES ('calendar', 'daily', 5, 953899200150, 5, 400710439952560909, 1, '["daily","daily"]', 5, '2027-01-02 18:30:18.867423+00');
INSERT INTO grain_state VALUES ('calendar', 'waiting', 2, 953899200150, 7, 592040133290936700, 0, NULL, 0, '2027-01-02 18:30:18.755519+00');
INSERT INTO grain_state VALUES ('paused', 'x', 0, 953899210150, 7, 0, 0, NULL, 0, '2027-01-02 18:30:18.917557+00');
INSERT INTO grain_state VALUES ('paused', 'bob', 1, 953899210150, 6, 6748802955009021488, 0, NULL, 0, '2027-01-02 18:30:18.920359+00');
INSERT INTO grain_state VALUES ('paused', 'ada', 2, 953899210150, 5, 6681167554296838367, 0, NULL, 0, '2027-01-02 18:30:18.927276+00');
INSERT INTO grain_state VALUES ('paused', 'y', 0, 953899210150, 8, 0, 0, NULL, 0, '2027-01-02 18:30:18.92484+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'paused/Run', 1, 0, 0, 3025962657799500190, 1, '{"paused":true}', 1, '2027-01-02 18:30:18.925286+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'paused/Run/places', 1, 0, 0, 3108750734690548831, 1, '{"waiting":true,"clock":"2000-03-24T12:00:12.237407055Z"}', 1, '2027-01-02 18:30:18.933397+00');
INSERT INTO grain_state VALUES ('halted', 'x', 0, 953899213737, 8, 0, 0, NULL, 0, '2027-01-02 18:30:18.948555+00');
INSERT INTO grain_state VALUES ('halted', 'bob', 1, 953899213737, 7, 8669828608231712133, 0, NULL, 0, '2027-01-02 18:30:18.949596+00');
INSERT INTO grain_state VALUES ('halted', 'ada', 2, 953899213737, 6, 344083370650174684, 0, NULL, 0, '2027-01-02 18:30:18.950278+00');
INSERT INTO grain_state VALUES ('halted', 'y', 0, 953899213737, 9, 0, 0, NULL, 0, '2027-01-02 18:30:18.95071+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'halted/Run', 1, 0, 0, 7917094162043513065, 1, '{"paused":true}', 1, '2027-01-02 18:30:18.952355+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'halted/Run/places', 1, 0, 0, 3595853919751961035, 1, '{"waiting":true,"clock":"2000-03-24T12:00:15.856141653Z"}', 1, '2027-01-02 18:30:18.953919+00');
INSERT INTO grain_state VALUES ('grouped', 'a/3', 0, 953899245942, 10, 0, 0, NULL, 0, '2027-01-02 18:30:19.087727+00');
INSERT INTO grain_state VALUES ('limited', 'y', 1, 953899217356, 6, 2821578143608095602, 1, '["finished"]', 1, '2027-01-02 18:30:18.966774+00');
INSERT INTO grain_state VALUES ('grouped', 'a/4', 0, 953899245942, 11, 0, 0, NULL, 0, '2027-01-02 18:30:19.097619+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'limited/Run/places', 3, 0, 0, 3656814674929354422, 1, '{"members":{"VRLJIPDBJAGZHTWQSJFVE7WJG6":{"epoch":953899217356,"serial":5,"limit":{"perSecond":0.001}}},"waiting":true,"lastStart":"2000-03-24T12:00:18.942838385Z","refund":{"member":"VRLJIPDBJAGZHTWQSJFVE7WJG6","serial":1},"clock":"2000-03-24T12:00:20.942838385Z"}', 3, '2027-01-02 18:30:18.97345+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'limited/Run', 1, 0, 0, 9052324165587820862, 1, '{"lastStart":"2000-03-24T12:00:18.942838385Z"}', 1, '2027-01-02 18:30:18.974929+00');
INSERT INTO grain_state VALUES ('limited', 'z', 0, 953899217356, 11, 0, 0, NULL, 0, '2027-01-02 18:30:18.980365+00');
INSERT INTO grain_state VALUES ('grouped', 'b/1', 0, 953899245942, 12, 0, 0, NULL, 0, '2027-01-02 18:30:19.106985+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'grouped/Run/places', 4, 0, 0, 3743798270240704086, 1, '{"members":{"WMZ2L6VSP6PKJFAARA2HQO3TWV":{"epoch":953899245942,"serial":18,"limit":{"inProgress":3,"perGroup":2},"places":{"a":2,"b":1},"unqueued":2}},"waiting":true,"lastStart":"2000-03-24T12:00:55.569441888Z","clock":"2000-03-24T12:00:55.569441888Z"}', 4, '2027-01-02 18:30:19.108856+00');
INSERT INTO grain_state VALUES ('limited', 'x', 0, 953899217356, 12, 0, 0, NULL, 0, '2027-01-02 18:30:18.989755+00');
INSERT INTO grain_state VALUES ('grouped', 'ada', 7, 953899245942, 4, 2509556268822547225, 0, NULL, 0, '2027-01-02 18:30:19.123435+00');
INSERT INTO grain_state VALUES ('grouped', 'c/1', 0, 953899245942, 14, 0, 0, NULL, 0, '2027-01-02 18:30:19.124146+00');
INSERT INTO grain_state VALUES ('limited', 'ada', 4, 953899217356, 5, 3285147618825138189, 0, NULL, 0, '2027-01-02 18:30:19.006848+00');
INSERT INTO grain_state VALUES ('limited', 'cy', 4, 953899217356, 10, 5694770798168805981, 0, NULL, 0, '2027-01-02 18:30:19.010199+00');
INSERT INTO grain_state VALUES ('limited', 'bob', 4, 953899217356, 9, 5066031611259942591, 0, NULL, 0, '2027-01-02 18:30:19.012865+00');
INSERT INTO grain_state VALUES ('grouped', 'a/1', 0, 953899245942, 5, 0, 0, NULL, 0, '2027-01-02 18:30:19.069763+00');
INSERT INTO grain_state VALUES ('slow', 'ada', 1, 953899500000, 7, 4404442185829615712, 0, NULL, 0, '2027-01-02 18:30:19.140138+00');
INSERT INTO grain_state VALUES ('slow', 'x', 1, 953899500000, 8, 8495671513771765155, 1, '["7c1b96495db003f245b41148d8b14e90"]', 1, '2027-01-02 18:30:19.14338+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'slow/Run/places', 3, 0, 0, 4527561635607576496, 1, '{"members":{"FLMQAW3WX3YSONF3SU5LH4SE72":{"epoch":953899500000,"serial":5,"limit":{"perSecond":0.008333333333333333}}},"waiting":true,"lastStart":"2000-03-24T12:05:01.722884679Z","refund":{"member":"FLMQAW3WX3YSONF3SU5LH4SE72","serial":1},"clock":"2000-03-24T12:05:03.722884679Z"}', 3, '2027-01-02 18:30:19.150489+00');
INSERT INTO grain_state VALUES ('grouped', 'a/2', 0, 953899245942, 9, 0, 0, NULL, 0, '2027-01-02 18:30:19.078777+00');
INSERT INTO grain_state VALUES ('grouped', 'b/2', 0, 953899245942, 13, 0, 0, NULL, 0, '2027-01-02 18:30:19.117417+00');
INSERT INTO grain_state VALUES ('slow', 'cy', 1, 953899500000, 10, 6961995563972692441, 0, NULL, 0, '2027-01-02 18:30:19.160516+00');
INSERT INTO grain_state VALUES ('slow', 'bob', 1, 953899500000, 9, 7306228021426066327, 0, NULL, 0, '2027-01-02 18:30:19.14881+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'slow/Run', 1, 0, 0, 1423202271239646002, 1, '{"lastStart":"2000-03-24T12:05:01.722884679Z"}', 1, '2027-01-02 18:30:19.151886+00');
INSERT INTO grain_view VALUES ('released', 1712635672561102847, '\x7b22636c7573746572223a22474f5a4f4c414c415959424c4b515a4b49365343524f42554934222c2265706f6368223a313739383931343631363337362c227365616c223a224d3742455134534a5737344c464150324e4b4f5a4936523546372d33222c226e6f6e6365223a224d3742455134534a5737344c464150324e4b4f5a4936523546372d33222c227265766973696f6e223a322c226d6f6465223a22636f756e63696c222c226d656d62657273223a5b5d2c226265666f7265223a7b2265706f6368223a313739383931343631363237332c227365616c223a224d3742455134534a5737344c464150324e4b4f5a4936523546372d32227d2c2270726576696f7573223a5b224d3742455134534a5737344c464150324e4b4f5a493652354637225d7d');
INSERT INTO orders VALUES ('zoë/''1''', '2000-03-04 04:06:07.000008+00', NULL);
SELECT pg_catalog.setval('grain_event_position_seq', 6, true);
SELECT pg_catalog.setval('grain_outbox_position_seq', 42, true);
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
CREATE TRIGGER grain_index_attach AFTER INSERT OR DELETE OR UPDATE OF kind ON grain_index FOR EACH ROW EXECUTE FUNCTION grain_index_attach();
ALTER TABLE grain_index ENABLE ALWAYS TRIGGER grain_index_attach;
CREATE TRIGGER grain_index_delete AFTER DELETE ON grain_state FOR EACH ROW EXECUTE FUNCTION grain_index_watch();
CREATE TRIGGER grain_index_truncate AFTER TRUNCATE ON grain_state FOR EACH STATEMENT EXECUTE FUNCTION grain_index_watch();
CREATE TRIGGER grain_skip_positions BEFORE INSERT ON grain_event FOR EACH STATEMENT EXECUTE FUNCTION grain_skip_positions();
COMMENT ON TRIGGER grain_skip_positions ON grain_event IS 'Skips the positions lost in a restore or a failover.';
REVOKE ALL ON FUNCTION grain_skip_positions() FROM PUBLIC;
