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
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (1, 'account', 'zoë/''1''', 1, 1, '{"Cents":1}', '2026-12-31 13:12:18.456285+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (2, 'account', 'zoë/''1''', 2, 1, '{"Cents":2}', '2026-12-31 13:12:18.459794+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (3, 'account', 'zoë/''1''', 3, 1, '{"Cents":3}', '2026-12-31 13:12:18.4607+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (4, 'account', 'zoë/''1''', 4, 1, '{"Cents":4}', '2026-12-31 13:12:18.461279+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (5, 'account', 'zoë/''1''', 5, 1, '{"Cents":5}', '2026-12-31 13:12:18.461777+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (6, 'account', 'zoë/''1''', 6, 1, '{"Cents":6}', '2026-12-31 13:12:18.462325+00');
INSERT INTO grain_hold VALUES ('WT5Q3YXOZKKS7P3LWWRY2MSTQS', 'fatal', 'Run', '2000-03-22 04:15:21.166+00', NULL, 8);
INSERT INTO grain_hold VALUES ('YHSIUPJO6K3UAMBJFP2YRE5UBC', 'paused', 'Run', '2100-02-28 12:00:11.667+00', '2000-03-24 12:00:11.667+00', 0);
INSERT INTO grain_hold VALUES ('UBQLWIMXRMZ4K37R5FFAEEJ5YJ', 'paused', 'Run', '2100-02-28 12:00:11.667+00', '2000-03-24 12:00:11.667+00', 0);
INSERT INTO grain_hold VALUES ('JKZNWPOMO4RNNLTVPXJ7Y2YUIM', 'halted', 'Run', '2100-02-28 12:00:15.224+00', '2000-03-24 12:00:15.224+00', 0);
INSERT INTO grain_hold VALUES ('R5EQITZFW2KACTM72X4SSNHYEQ', 'halted', 'Run', '2100-02-28 12:00:15.224+00', '2000-03-24 12:00:15.224+00', 0);
INSERT INTO grain_hold VALUES ('VMOKZVJUQUCMGUM3T5DEUREG62', 'limited', 'Run', '2100-02-28 12:00:20.897+00', '2000-03-24 12:00:20.897+00', 0);
INSERT INTO grain_hold VALUES ('EBPDSWVDBPVLOM57TAIWMZEYLW', 'limited', 'Run', '2100-02-28 12:00:21.897+00', '2000-03-24 12:00:21.897+00', 0);
INSERT INTO grain_hold VALUES ('W3KSZCYUCPPKNMFB2MDLSKGHOB', 'limited', 'Run', '2100-02-28 12:00:23.897+00', '2000-03-24 12:00:23.897+00', 0);
INSERT INTO grain_hold VALUES ('Y3DCAEPF32DQZMMUV4JIF2Z2N2', 'limited', 'Run', '2100-02-28 12:00:24.897+00', '2000-03-24 12:00:24.897+00', 0);
INSERT INTO grain_hold VALUES ('KA2L3CFIZG2HQHPIBFNJHW34Q3', 'limited', 'Run', '2100-02-28 12:00:26.897+00', '2000-03-24 12:00:26.897+00', 0);
INSERT INTO grain_hold VALUES ('SFQEI5VVEXGSOEEFWJRQLH7WRY', 'limited', 'Run', '2100-02-28 12:00:36.224+00', '2000-03-24 12:00:36.224+00', 0);
INSERT INTO grain_hold VALUES ('DG3PZ74RN5Z2NHDSHNE35GXPI5', 'grouped', 'Run', '2100-02-28 12:00:51.545+00', '2000-03-24 12:00:51.545+00', 0);
INSERT INTO grain_hold VALUES ('GAUPEGJNUCKW7F6CHNVBWIPS4S', 'grouped', 'Run', '2100-02-28 12:00:53.545+00', '2000-03-24 12:00:53.545+00', 0);
INSERT INTO grain_hold VALUES ('7CRTNHIZKDTMICJFUQ4WGCVXJX', 'grouped', 'Run', '2100-02-28 12:00:55.545+00', '2000-03-24 12:00:55.545+00', 0);
INSERT INTO grain_hold VALUES ('FQCDTCDEIL3FHFTIORWKBXS5HE', 'grouped', 'Run', '2100-02-28 12:00:57.545+00', '2000-03-24 12:00:57.545+00', 0);
INSERT INTO grain_hold VALUES ('IYZVZW5QUR4ZMXKAHJBLROU76K', 'grouped', 'Run', '2100-02-28 12:00:59.545+00', '2000-03-24 12:00:59.545+00', 0);
INSERT INTO grain_hold VALUES ('4NH77KLDTGSAYXFBDG3IYCX6IR', 'slow', 'Run', '2100-02-28 12:05:03.563+00', '2000-03-24 12:05:03.563+00', 0);
INSERT INTO grain_hold VALUES ('YDJAEZ2AZZYGU7RBQ7SUXOGNWK', 'slow', 'Run', '2100-02-28 12:05:05.563+00', '2000-03-24 12:05:05.563+00', 0);
INSERT INTO grain_index VALUES ('user', 'email', '', true);
INSERT INTO grain_index VALUES ('', '', '', true);
INSERT INTO grain_index VALUES ('user', 'rank', '', true);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x016c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e3038c9f4c3af7bdec70831cb42849b3482f86d875241a0e790587e9f48a4636f', 'zoë/''1''', true);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x017a6fc3ab406578616d706c652e636f6d0001', 'zoë/''1''', true);
INSERT INTO grain_index_entry VALUES ('user', 'rank', '\x017fffffffffffffff0000000000000002401fffffffffffff0100ff8000000025ca587200000007', 'zoë/''1''', false);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x01616461406578616d706c652e636f6d0001', 'ada', true);
INSERT INTO grain_index_entry VALUES ('user', 'rank', '\x0180000000000000030000000000000000bff80000000000000000007ffffff1886e090000000000', 'ada', false);
INSERT INTO grain_origin VALUES ('7725455300611526195 00000001 16393');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('TOQYCVLZDYQRD6XLYFCHYQQYXD', 2, 'payer', 'zoë/''1''', 'payer', 'zoë/''1''', '', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit', '\x7b2243656e7473223a397d', '2026-12-31 13:12:18.242+00', false, '1990-02-03 04:05:06+00', 1, 'provider is down [failing since 1990-02-03T04:05:06.000000007Z until 2090-01-09T04:05:06.000000007Z]', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('XKVHIJTJQSGAARVX57UCW6SD7I', 3, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x77616974696e67', '2026-12-31 13:12:18.489+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('7DGAACPZFDFMYLWPX2R4EDI5VG', 4, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit', '\x7b2243656e7473223a357d', '2026-12-31 13:12:18.489+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('JWGA6OBDGFP2X2GRSKEEULVHZV', 7, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x68656c64206261636b', '2026-12-31 13:12:18.489+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('ZA2D2CVPYLUSADOCQ4QURPN2PV', 9, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x6e6f7420647565', '2126-12-07 13:12:18.489+00', true, '2126-12-07 13:12:18.489+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('ZIVU7TX6ERSKPOAWZQ5NVGXNTW', 5, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'google.protobuf.StringValue', '\x0a0772657472696564', '2026-12-31 13:12:18.489+00', false, '1990-02-03 04:05:06+00', 3, 'busy', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('WQK5DPTVOEJ4ITUVG7SYEOEQMR', 6, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x7061726b6564', '2026-12-31 13:12:18.489+00', false, NULL, 10, 'broken', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('D32D4HXIIG54JAZ2GDZSTWOS6G', 8, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x64656c61796564', '2026-12-31 13:12:19.489+00', true, '1990-02-03 04:05:06+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('HMWOCRXQIR3E3CIGMPA3LEP3JO', 11, 'fatal', 'ada', 'fatal', 'x', 'Run', 'google.protobuf.StringValue', '\x0a046e657874', '2000-03-22 00:00:01.552+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('WT5Q3YXOZKKS7P3LWWRY2MSTQS', 10, 'fatal', 'ada', 'fatal', 'x', 'Run', 'google.protobuf.StringValue', '\x0a05666174616c', '2000-03-22 00:00:01.552+00', false, '2000-03-22 04:15:21.166+00', 1, 'the latest attempt is still running, or its member has crashed', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('50f7edb21371d91c-de12d09800', 12, 'calendar', 'waiting', 'calendar', 'waiting', 'Run', 'google.protobuf.StringValue', '\x0a0777616974696e67', '2000-03-23 08:00:00+00', true, '2000-03-24 18:07:33.906+00', 2, 'provider is down [failing since 2000-03-23T12:00:01.696Z until 2000-03-30T12:00:01.696Z]', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('YHSIUPJO6K3UAMBJFP2YRE5UBC', 15, 'paused', 'ada', 'paused', 'x', 'Run', 'google.protobuf.StringValue', '\x0a056669727374', '2000-03-24 12:00:11.667+00', false, '2100-02-28 12:00:11.667+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('NTBJCPG5G3JJ25PUNZURLP2IDD', 17, 'paused', 'ada', 'paused', 'x', 'Run', 'google.protobuf.StringValue', '\x0a067365636f6e64', '2000-03-24 12:00:11.667+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('UBQLWIMXRMZ4K37R5FFAEEJ5YJ', 16, 'paused', 'bob', 'paused', 'y', 'Run', 'google.protobuf.StringValue', '\x0a056170617274', '2000-03-24 12:00:11.667+00', false, '2100-02-28 12:00:11.667+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('SAWFD3WYADLO2QIMPKWJOBZ7RY', 20, 'halted', 'ada', 'halted', 'x', 'Run', 'google.protobuf.StringValue', '\x0a067365636f6e64', '2000-03-24 12:00:15.224+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('JKZNWPOMO4RNNLTVPXJ7Y2YUIM', 18, 'halted', 'ada', 'halted', 'x', 'Run', 'google.protobuf.StringValue', '\x0a056669727374', '2000-03-24 12:00:15.224+00', false, '2100-02-28 12:00:15.224+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('R5EQITZFW2KACTM72X4SSNHYEQ', 19, 'halted', 'bob', 'halted', 'y', 'Run', 'google.protobuf.StringValue', '\x0a056170617274', '2000-03-24 12:00:15.224+00', false, '2100-02-28 12:00:15.224+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('VMOKZVJUQUCMGUM3T5DEUREG62', 23, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792031', '2000-03-24 12:00:20.897+00', false, '2100-02-28 12:00:20.897+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('EBPDSWVDBPVLOM57TAIWMZEYLW', 24, 'limited', 'ada', 'limited', 'z', 'Run', 'google.protobuf.StringValue', '\x0a076164612d7a2031', '2000-03-24 12:00:21.897+00', false, '2100-02-28 12:00:21.897+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('CWJID5NFJZWGJBOMIZ33UIHDUL', 25, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792032', '2000-03-24 12:00:22.897+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('W3KSZCYUCPPKNMFB2MDLSKGHOB', 26, 'limited', 'bob', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a07626f622d782031', '2000-03-24 12:00:23.897+00', false, '2100-02-28 12:00:23.897+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('Y3DCAEPF32DQZMMUV4JIF2Z2N2', 27, 'limited', 'ada', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a076164612d792031', '2000-03-24 12:00:24.897+00', false, '2100-02-28 12:00:24.897+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('4G6JEPGQ5AGV42C5XGFK5TRAJM', 28, 'limited', 'bob', 'limited', 'x', 'Other', 'google.protobuf.StringValue', '\x0a07626f622d782032', '2000-03-24 12:00:25.897+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('KA2L3CFIZG2HQHPIBFNJHW34Q3', 29, 'limited', 'cy', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a0663792d782031', '2000-03-24 12:00:26.897+00', false, '2100-02-28 12:00:26.897+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('NMPQCSVHJRNMHOXZGM3D7OCHJW', 30, 'limited', 'ada', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a076164612d792032', '2000-03-24 12:00:27.897+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('EHWHZQUUF76BLJIIXCUXVAYQ4S', 31, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792033', '2000-03-24 12:00:28.897+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('AC7AVMLYDF2BGQI5AKVFWQROU6', 32, 'limited', 'bob', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a07626f622d782033', '2000-03-24 12:00:29.897+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('SFQEI5VVEXGSOEEFWJRQLH7WRY', 22, 'limited', 'bob', 'limited', 'z', 'Run', 'google.protobuf.StringValue', '\x0a0764656c61796564', '2000-03-24 12:00:35.897+00', true, '2100-02-28 12:00:36.224+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('PEBDEO3IXVMMS6B4CDLFKK4VJM', 33, 'grouped', 'ada', 'grouped', 'a/1', 'Run', 'google.protobuf.StringValue', '\x0a03612f31', '2000-03-24 12:00:47.545+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('XWYDADKNZZM3GLNSVRHYX2KJVV', 34, 'grouped', 'ada', 'grouped', 'a/2', 'Run', 'google.protobuf.StringValue', '\x0a03612f32', '2000-03-24 12:00:49.545+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('DG3PZ74RN5Z2NHDSHNE35GXPI5', 35, 'grouped', 'ada', 'grouped', 'a/3', 'Run', 'google.protobuf.StringValue', '\x0a03612f33', '2000-03-24 12:00:51.545+00', false, '2100-02-28 12:00:51.545+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('GAUPEGJNUCKW7F6CHNVBWIPS4S', 36, 'grouped', 'ada', 'grouped', 'a/4', 'Run', 'google.protobuf.StringValue', '\x0a03612f34', '2000-03-24 12:00:53.545+00', false, '2100-02-28 12:00:53.545+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('7CRTNHIZKDTMICJFUQ4WGCVXJX', 37, 'grouped', 'ada', 'grouped', 'b/1', 'Run', 'google.protobuf.StringValue', '\x0a03622f31', '2000-03-24 12:00:55.545+00', false, '2100-02-28 12:00:55.545+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('FQCDTCDEIL3FHFTIORWKBXS5HE', 38, 'grouped', 'ada', 'grouped', 'b/2', 'Run', 'google.protobuf.StringValue', '\x0a03622f32', '2000-03-24 12:00:57.545+00', false, '2100-02-28 12:00:57.545+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('IYZVZW5QUR4ZMXKAHJBLROU76K', 39, 'grouped', 'ada', 'grouped', 'c/1', 'Run', 'google.protobuf.StringValue', '\x0a03632f31', '2000-03-24 12:00:59.545+00', false, '2100-02-28 12:00:59.545+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('4NH77KLDTGSAYXFBDG3IYCX6IR', 41, 'slow', 'bob', 'slow', 'x', 'Run', 'google.protobuf.StringValue', '\x0a203938633035396434643038353933653831636630303435386263643435656466', '2000-03-24 12:05:03.563+00', false, '2100-02-28 12:05:03.563+00', 1, '', '00-98c059d4d08593e81cf00458bcd45edf-e6379b500c4b52b3-01');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('YDJAEZ2AZZYGU7RBQ7SUXOGNWK', 42, 'slow', 'cy', 'slow', 'x', 'Run', 'google.protobuf.StringValue', '\x0a206665633738333832633962643434663336646361343461656163373735323130', '2000-03-24 12:05:05.563+00', false, '2100-02-28 12:05:05.563+00', 1, '', '00-fec78382c9bd44f36dca44aeac775210-0578bef1667d9518-01');
INSERT INTO grain_pause VALUES ('paused', 'Run', '2000-03-24 12:00:10.15+00');
INSERT INTO grain_pause VALUES ('halted', '', '2000-03-24 12:00:13.667632+00');
INSERT INTO grain_reminder VALUES ('lease', 'zoë/''1''', 'protocluster-call Renew google.protobuf.StringValue CgRmbGF0', 8732217699327973625, 21, '2189-12-16 04:05:06+00', 946080000000, false, '2189-12-16 04:05:06+00');
INSERT INTO grain_reminder VALUES ('profile', 'zoë/''1''', 'once', 8428917737130677570, 28, '1990-02-03 04:05:06+00', 0, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('profile', 'zoë/''1''', 'yearly', 1107722447447193614, 28, '1990-02-03 04:05:06+00', 31536000000, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.StringValue CghvbmNlIOWQjQ', 4069780428844698672, 9, '1990-02-03 04:05:06+00', 0, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.StringValue CghyZXBlYXRlZA', 7836015488722591324, 9, '1990-02-03 04:05:06+00', 3153600000000, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.Int64Value CAc', 4570798610446183087, 9, '2126-12-07 13:12:20.424+00', 0, false, '2126-12-07 13:12:20.424+00');
INSERT INTO grain_reminder VALUES ('calendar', 'monthly', 'protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5', 1391208572881220180, 29, '2000-03-26 07:00:00+00', 0, false, '2000-03-26 07:00:00+00');
INSERT INTO grain_reminder VALUES ('calendar', 'daily', 'protocluster-call Run google.protobuf.StringValue CgVkYWlseQ', 5326571375678819274, 17, '2000-03-25 08:00:00+00', 0, false, '2000-03-25 08:00:00+00');
INSERT INTO grain_reminder VALUES ('calendar', 'waiting', 'protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n', 2944267295115740337, 15, '2000-03-24 08:00:00+00', 0, false, '2000-03-24 12:00:33.949864+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '1dd9fb612aac31eccdb1690a1ce14107', '', '', NULL, '2126-12-07 13:12:18.464+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '5cf46cd89515601e0d2a3cc601e9b853', '40cd006d496b94854e954ebb8ddc640f', 'bool', '\x01', '2126-12-07 13:12:18.466+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '473287f8298dba7163a897908958f7c0', '48f9750cc46dc4aee3103ee8bb18c957', 'string', '\x68656c6c6f20796f757273656c66', '2126-12-07 13:12:18.482+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '04b84ba1d4f1d361b3c997cde2a41d0b', '762c65a892a23879bc538b8080736455', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.account', '\x7b2243656e7473223a352c224465706f73697473223a317d', '2126-12-07 13:12:18.482+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '3a38a479ca737fb6b69ac804b5d8f952', '18d7b574674248d58ff02ccc364f927b', 'google.protobuf.StringValue', '\x0a05736576656e', '2126-12-07 13:12:18.483+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '0b20e84baba9848393f7357c55be61cd', 'a68f53aebc219ad9f0534f54ff929de2', 'int64', '\x0200000000000000', '2126-12-07 13:12:18.484+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '5da3a4c7f117944275b4c8629c491640', '3de35689ac2f72bfbc8cffeb9b9c21f9', 'nil', NULL, '2126-12-07 13:12:18.484+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', 'ca00fccfb408989eddc401062c4d1219', 'c15df61061a34745994ee12a7416bd80', 'error', '\x080c120d70656e3a20736f6c64206f75742a1e121c2a666d742e777261704572726f720a70656e3a20736f6c64206f75742a1e121c2a6572726f72732e6572726f72537472696e670a736f6c64206f75743a00', '2126-12-07 13:12:18.485+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '073c1634c496cdb649d1afe0a312bbb4', '13caacb38e71c5fcd742f04ef5a57b8e', 'error', '\x080c123e727063206572726f723a20636f6465203d204661696c6564507265636f6e646974696f6e2064657363203d20696e73756666696369656e742066756e64732a2b0a11676f6f676c652e7270632e537461747573121608091212696e73756666696369656e742066756e64733a00', '2126-12-07 13:12:18.485+00');
INSERT INTO grain_reply VALUES ('shop', 'door', 'be5281d824ae880eb98760f66a2fc205', 'd2670daacb3cbd74e1818ac48b4106da', 'string', '\x73746f72656420616461', '2126-12-07 13:12:20.417+00');
INSERT INTO grain_reply VALUES ('shop', 'door', '6dcc48d8805ea4222b8746a6a2a66f53', 'd2670daacb3cbd74e1818ac48b4106da', 'string', '\x73746f726564207a6fc3ab', '2126-12-07 13:12:20.418+00');
INSERT INTO grain_reply VALUES ('paused', 'ada', '0a9384dcd398375b5a5afc0c38729d98', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:15.15+00');
INSERT INTO grain_reply VALUES ('paused', 'bob', 'ae18d347815d05f41e5870f23efccbfa', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:16.667+00');
INSERT INTO grain_reply VALUES ('paused', 'ada', 'b7b84ca779983a53c2ed2176b80c5411', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:16.667+00');
INSERT INTO grain_reply VALUES ('halted', 'ada', '9503476766b5c17b7f49b202089053f1', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:18.667+00');
INSERT INTO grain_reply VALUES ('halted', 'bob', '81486a853db5e4e13d8c193f639255a1', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:20.224+00');
INSERT INTO grain_reply VALUES ('halted', 'ada', '82bf42d2a4fe1f53f79eaa73ad462e4b', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:20.224+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '90428de07b622c426a3507595f515d24', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:22.224+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '123bbe52e9ecf3e37e11477d33a39d03', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:25.897+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', 'ba4ebcc1fea11e67f80f317639f3aff9', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:25.897+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', 'e5f0eb4b33a79d29660777c8323ad180', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:26.897+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '7c580d57734162d11440022bf41b6c2d', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:27.897+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '3b941b036f82fe02958474c79ee278a3', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:28.897+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', 'b38b7da22de08eaff83f1ac8c996add1', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:29.897+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '54dd2bac55b06ea7768aa21dab23344f', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:30.897+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '07f53df6dc9a1f6f13556f67de0e0b81', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:31.897+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', 'c3315bfffc7e62ff2b6d668762899da1', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:32.897+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '86c2b0b3c43bf672f99c23de38b5d1ef', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:33.897+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '624ca50dd310f2b2c92f56fb9d6466d8', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:34.897+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '719a918bbc0a0fa0ec83adbb0eeea0c2', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:50.897+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '52b44331c426f78ec358743543bc893f', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:54.545+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '9a367423c22b5fdd33a7aa3cd9268f29', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:56.545+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '853637cde645d5116537f374a279e000', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:58.545+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '9e8144c6fdf2a67fa270c759ca4eb73d', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:00.545+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '348feb6a81e1530f59db848fb4d083b1', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:02.545+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '6542261033250c6d041a15477002730b', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:04.545+00');
INSERT INTO grain_reply VALUES ('slow', 'ada', 'e8e765ea44103e86ac104fae2a2975f5', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:05+00');
INSERT INTO grain_reply VALUES ('slow', 'bob', 'cce5a79c4ccd6f9da4111a83d2c14dcf', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:08.563+00');
INSERT INTO grain_reply VALUES ('slow', 'cy', 'a034747fa9105e1422f0a08dcfd9c389', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:10.563+00');
INSERT INTO grain_schedule VALUES ('lease', 'zoë/''1''', 'protocluster-call Renew google.protobuf.StringValue CgRmbGF0', true, '', '', 8732217699327973625, '2020-01-27 04:05:06+00', '');
INSERT INTO grain_schedule VALUES ('calendar', 'monthly', 'protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5', true, '30 12 26 * *', 'Asia/Kolkata', 1391208572881220180, NULL, '');
INSERT INTO grain_schedule VALUES ('calendar', 'waiting', 'protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n', true, '0 8 * * *', 'Europe/London', 2944267295115740337, '2000-03-23 08:00:00+00', '50f7edb21371d91c-de12d09800');
INSERT INTO grain_schedule VALUES ('calendar', 'daily', 'protocluster-call Run google.protobuf.StringValue CgVkYWlseQ', true, '0 9 * * *', 'Europe/Zurich', 5326571375678819274, '2000-03-24 08:00:00+00', '');
INSERT INTO grain_schema VALUES (1);
INSERT INTO grain_state VALUES ('clock', 'zoë/''1''', 1, 0, 0, 498473116733673147, 0, NULL, 0, '2026-12-31 13:12:20.424785+00');
INSERT INTO grain_state VALUES ('lease', 'zoë/''1''', 4, 0, 0, 7314604954601936882, 1, '1', 3, '2026-12-31 13:12:18.082991+00');
INSERT INTO grain_state VALUES ('payer', 'zoë/''1''', 1, 0, 0, 2419353229904708158, 0, NULL, 0, '2026-12-31 13:12:18.251603+00');
INSERT INTO grain_state VALUES ('fatal', 'ada', 2, 953683200000, 3, 3585689367428656687, 0, NULL, 0, '2026-12-31 13:12:22.059347+00');
INSERT INTO grain_state VALUES ('profile', 'zoë/''1''', 3, 0, 0, 644835977748385866, 2, '{"Name":"Zoë \"O''Neil\" 名","Number":4611686018427387905,"Tags":{"key":"AP8="},"Born":"1990-02-03T04:05:06.000000007Z"}', 1, '2026-12-31 13:12:18.454121+00');
INSERT INTO grain_state VALUES ('account', 'zoë/''1''', 6, 0, 0, 6532028293761058385, 1, '{"Cents":10,"Deposits":4}', 4, '2026-12-31 13:12:18.462325+00');
INSERT INTO grain_state VALUES ('fatal', 'x', 0, 953698145552, 3, 0, 0, NULL, 0, '2026-12-31 13:12:22.061984+00');
INSERT INTO grain_state VALUES ('shop', 'zoë/''1''', 9, 0, 0, 3520092480225670154, 1, '7', 9, '2026-12-31 13:12:18.486076+00');
INSERT INTO grain_state VALUES ('sender', 'zoë/''1''', 1, 0, 0, 5214265988331735747, 0, NULL, 0, '2026-12-31 13:12:18.494883+00');
INSERT INTO grain_state VALUES ('protocluster.projection', 'projection-totals', 1, 0, 0, 2373491423616781234, 1, '{"source":"account"}', 1, '2026-12-31 13:12:18.503768+00');
INSERT INTO grain_state VALUES ('projection-totals', '0', 1, 0, 0, 5919422417277410899, 1, '{"Position":6}', 1, '2026-12-31 13:12:18.514892+00');
INSERT INTO grain_state VALUES ('guestbook', 'zoë/''1''', 1, 1798722738567, 20, 6626826385401765255, 1, '[1798722738567]', 1, '2026-12-31 13:12:20.180566+00');
INSERT INTO grain_state VALUES ('user', 'zoë/''1''', 1, 0, 0, 224785762725584322, 1, '{"Emails":["zoë@example.com","longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong"],"Rank":{"Level":-1,"Visits":2,"Score":-0.5,"Active":true,"Code":[0,255],"Since":"1990-02-03T04:05:06.000000007Z"}}', 1, '2026-12-31 13:12:20.402274+00');
INSERT INTO grain_state VALUES ('user', 'ada', 1, 0, 0, 6368780372514857614, 1, '{"Emails":["ada@example.com"],"Rank":{"Level":3,"Visits":0,"Score":1.5,"Active":false,"Code":[0,0],"Since":"0001-01-01T00:00:00Z"}}', 1, '2026-12-31 13:12:20.413005+00');
INSERT INTO grain_state VALUES ('calendar', 'monthly', 1, 953769600000, 8, 7064495274144621446, 0, NULL, 0, '2026-12-31 13:12:23.525633+00');
INSERT INTO grain_state VALUES ('shop', 'door', 2, 0, 0, 673077072843778733, 1, '2', 2, '2026-12-31 13:12:20.419121+00');
INSERT INTO grain_state VALUES ('calendar', 'daily', 5, 953899200150, 4, 1605276736605711264, 1, '["daily","daily"]', 5, '2026-12-31 13:12:23.879134+00');
INSERT INTO grain_state VALUES ('calendar', 'waiting', 2, 953899200150, 5, 295605156423205058, 0, NULL, 0, '2026-12-31 13:12:23.652009+00');
INSERT INTO grain_state VALUES ('paused', 'x', 0, 953899210150, 3, 0, 0, NULL, 0, '2026-12-31 13:12:23.96108+00');
INSERT INTO grain_state VALUES ('paused', 'bob', 1, 953899210150, 2, 3584628804958591001, 0, NULL, 0, '2026-12-31 13:12:23.961543+00');
INSERT INTO grain_state VALUES ('paused', 'ada', 2, 953899210150, 1, 5356884668773439681, 0, NULL, 0, '2026-12-31 13:12:23.969951+00');
INSERT INTO grain_state VALUES ('paused', 'y', 0, 953899210150, 4, 0, 0, NULL, 0, '2026-12-31 13:12:23.966512+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'paused/Run', 1, 0, 0, 6021335408893514119, 1, '{"paused":true}', 1, '2026-12-31 13:12:23.979723+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'paused/Run/places', 1, 0, 0, 7684714466839845970, 1, '{"waiting":true,"clock":"2000-03-24T12:00:12.16763254Z"}', 1, '2026-12-31 13:12:23.997318+00');
INSERT INTO grain_state VALUES ('halted', 'x', 0, 953899213667, 6, 0, 0, NULL, 0, '2026-12-31 13:12:24.030553+00');
INSERT INTO grain_state VALUES ('halted', 'bob', 1, 953899213667, 5, 398703333506775556, 0, NULL, 0, '2026-12-31 13:12:24.030962+00');
INSERT INTO grain_state VALUES ('halted', 'ada', 2, 953899213667, 4, 5950273174144891098, 0, NULL, 0, '2026-12-31 13:12:24.031497+00');
INSERT INTO grain_state VALUES ('halted', 'y', 0, 953899213667, 7, 0, 0, NULL, 0, '2026-12-31 13:12:24.032869+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'halted/Run/places', 1, 0, 0, 8415319271416262798, 1, '{"waiting":true,"clock":"2000-03-24T12:00:15.724353956Z"}', 1, '2026-12-31 13:12:24.040575+00');
INSERT INTO grain_state VALUES ('slow', 'cy', 1, 953899500000, 10, 1168517790795138733, 0, NULL, 0, '2026-12-31 13:12:24.524829+00');
INSERT INTO grain_state VALUES ('grouped', 'a/1', 0, 953899245897, 7, 0, 0, NULL, 0, '2026-12-31 13:12:24.343326+00');
INSERT INTO grain_state VALUES ('grouped', 'a/2', 0, 953899245897, 9, 0, 0, NULL, 0, '2026-12-31 13:12:24.362248+00');
INSERT INTO grain_state VALUES ('grouped', 'a/3', 0, 953899245897, 10, 0, 0, NULL, 0, '2026-12-31 13:12:24.379228+00');
INSERT INTO grain_state VALUES ('grouped', 'a/4', 0, 953899245897, 11, 0, 0, NULL, 0, '2026-12-31 13:12:24.408249+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'grouped/Run/places', 4, 0, 0, 373793531045077886, 1, '{"members":{"KAXFD2MVSD7ER7TEAS2WNKLPU4":{"epoch":953899245897,"serial":18,"limit":{"inProgress":3,"perGroup":2},"places":{"a":2,"b":1},"unqueued":2}},"waiting":true,"lastStart":"2000-03-24T12:00:55.54579021Z","clock":"2000-03-24T12:00:55.54579021Z"}', 4, '2026-12-31 13:12:24.428979+00');
INSERT INTO grain_state VALUES ('grouped', 'b/2', 0, 953899245897, 13, 0, 0, NULL, 0, '2026-12-31 13:12:24.444083+00');
INSERT INTO grain_state VALUES ('grouped', 'ada', 7, 953899245897, 6, 3355585390755724850, 0, NULL, 0, '2026-12-31 13:12:24.462655+00');
INSERT INTO grain_state VALUES ('grouped', 'c/1', 0, 953899245897, 14, 0, 0, NULL, 0, '2026-12-31 13:12:24.463184+00');
INSERT INTO grain_state VALUES ('slow', 'ada', 1, 953899500000, 3, 8176112041826498265, 0, NULL, 0, '2026-12-31 13:12:24.493515+00');
INSERT INTO grain_state VALUES ('slow', 'x', 1, 953899500000, 4, 4683930072963362638, 1, '["cf05005fd135a1003019a92e84bd37ad"]', 1, '2026-12-31 13:12:24.503156+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'slow/Run/places', 3, 0, 0, 1532013292068390775, 1, '{"members":{"ESLFRODZG4JE44WGKPVE2WNKPS":{"epoch":953899500000,"serial":5,"limit":{"perSecond":0.008333333333333333}}},"waiting":true,"lastStart":"2000-03-24T12:05:01.563980547Z","refund":{"member":"ESLFRODZG4JE44WGKPVE2WNKPS","serial":1},"clock":"2000-03-24T12:05:03.563980547Z"}', 3, '2026-12-31 13:12:24.514581+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'halted/Run', 1, 0, 0, 5097290022101425605, 1, '{"paused":true}', 1, '2026-12-31 13:12:24.035238+00');
INSERT INTO grain_state VALUES ('limited', 'y', 1, 953899217224, 8, 2845801016982595782, 1, '["finished"]', 1, '2026-12-31 13:12:24.071497+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'limited/Run/places', 3, 0, 0, 8267855906422797268, 1, '{"members":{"ZJKMZSJ4VPCVDHEMPNTMKHNU4G":{"epoch":953899217224,"serial":5,"limit":{"perSecond":0.001}}},"waiting":true,"lastStart":"2000-03-24T12:00:18.897819158Z","refund":{"member":"ZJKMZSJ4VPCVDHEMPNTMKHNU4G","serial":1},"clock":"2000-03-24T12:00:20.897819158Z"}', 3, '2026-12-31 13:12:24.086183+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'limited/Run', 1, 0, 0, 5479288971415777185, 1, '{"lastStart":"2000-03-24T12:00:18.897819158Z"}', 1, '2026-12-31 13:12:24.088237+00');
INSERT INTO grain_state VALUES ('limited', 'z', 0, 953899217224, 11, 0, 0, NULL, 0, '2026-12-31 13:12:24.098562+00');
INSERT INTO grain_state VALUES ('limited', 'x', 0, 953899217224, 12, 0, 0, NULL, 0, '2026-12-31 13:12:24.129154+00');
INSERT INTO grain_state VALUES ('limited', 'ada', 4, 953899217224, 7, 8961588116956854711, 0, NULL, 0, '2026-12-31 13:12:24.161065+00');
INSERT INTO grain_state VALUES ('limited', 'cy', 4, 953899217224, 10, 5148709716260000650, 0, NULL, 0, '2026-12-31 13:12:24.16464+00');
INSERT INTO grain_state VALUES ('limited', 'bob', 4, 953899217224, 9, 1349368943052428605, 0, NULL, 0, '2026-12-31 13:12:24.171345+00');
INSERT INTO grain_state VALUES ('grouped', 'b/1', 0, 953899245897, 12, 0, 0, NULL, 0, '2026-12-31 13:12:24.423301+00');
INSERT INTO grain_state VALUES ('slow', 'bob', 1, 953899500000, 9, 1030853864773230377, 0, NULL, 0, '2026-12-31 13:12:24.509028+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'slow/Run', 1, 0, 0, 6169315136986379372, 1, '{"lastStart":"2000-03-24T12:05:01.563980547Z"}', 1, '2026-12-31 13:12:24.515204+00');
INSERT INTO grain_view VALUES ('released', 5285179989944268489, '\x7b22636c7573746572223a22465749523652594d4445463753505a375656364a335849485735222c2265706f6368223a313739383732323734303238322c227365616c223a225644485559563348494e47435851575244463643363651374c492d33222c226e6f6e6365223a225644485559563348494e47435851575244463643363651374c492d33222c227265766973696f6e223a322c226d6f6465223a22636f756e63696c222c226d656d62657273223a5b5d2c226265666f7265223a7b2265706f6368223a313739383732323734303138302c227365616c223a225644485559563348494e47435851575244463643363651374c492d32227d2c2270726576696f7573223a5b225644485559563348494e47435851575244463643363651374c49225d7d');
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
