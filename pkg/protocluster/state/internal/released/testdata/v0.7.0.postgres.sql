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
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (1, 'account', 'zoë/''1''', 1, 1, '{"Cents":1}', '2026-12-30 18:46:59.61997+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (2, 'account', 'zoë/''1''', 2, 1, '{"Cents":2}', '2026-12-30 18:46:59.630552+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (3, 'account', 'zoë/''1''', 3, 1, '{"Cents":3}', '2026-12-30 18:46:59.631835+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (4, 'account', 'zoë/''1''', 4, 1, '{"Cents":4}', '2026-12-30 18:46:59.632308+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (5, 'account', 'zoë/''1''', 5, 1, '{"Cents":5}', '2026-12-30 18:46:59.634124+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (6, 'account', 'zoë/''1''', 6, 1, '{"Cents":6}', '2026-12-30 18:46:59.634762+00');
INSERT INTO grain_hold VALUES ('6K6FDQUGKRT3DNPRA6Z6CTXE47', 'fatal', 'Run', '2000-03-22 04:35:59.881+00', NULL, 8);
INSERT INTO grain_hold VALUES ('NONQRXDXRSQOUFPWXBJUNJ4NDS', 'paused', 'Run', '2100-02-28 12:00:11.788+00', '2000-03-24 12:00:11.788+00', 0);
INSERT INTO grain_hold VALUES ('NJW5F7K7OPSHSDCCK7QVOJ3L5O', 'paused', 'Run', '2100-02-28 12:00:11.788+00', '2000-03-24 12:00:11.788+00', 0);
INSERT INTO grain_hold VALUES ('2O25TMF25MJBW67A42MFADPNP5', 'halted', 'Run', '2100-02-28 12:00:15.504+00', '2000-03-24 12:00:15.504+00', 0);
INSERT INTO grain_hold VALUES ('4ASQAX2SICEUJUKVQ7TND5VPYR', 'halted', 'Run', '2100-02-28 12:00:15.504+00', '2000-03-24 12:00:15.504+00', 0);
INSERT INTO grain_hold VALUES ('FQ7OUKYORPBCNTMWBXXN4XHZ3R', 'limited', 'Run', '2100-02-28 12:00:19.129+00', '2000-03-24 12:00:19.129+00', 0);
INSERT INTO grain_hold VALUES ('OW6ENGH225LERT3R7YCDJJEUGT', 'limited', 'Run', '2100-02-28 12:00:21.129+00', '2000-03-24 12:00:21.129+00', 0);
INSERT INTO grain_hold VALUES ('HXYAUI2NBBAZ2II7CKKADDYFO2', 'limited', 'Run', '2100-02-28 12:00:22.129+00', '2000-03-24 12:00:22.129+00', 0);
INSERT INTO grain_hold VALUES ('YUPSNJWCD5W5Q7KPHO7KQ5JDI3', 'limited', 'Run', '2100-02-28 12:00:24.129+00', '2000-03-24 12:00:24.129+00', 0);
INSERT INTO grain_hold VALUES ('DHVGAEQPGBTAGGRZCOC5OZETQD', 'limited', 'Run', '2100-02-28 12:00:25.129+00', '2000-03-24 12:00:25.129+00', 0);
INSERT INTO grain_hold VALUES ('EF4LEL7RU4EH6UZLO2LIDVPA3V', 'limited', 'Run', '2100-02-28 12:00:27.129+00', '2000-03-24 12:00:27.129+00', 0);
INSERT INTO grain_hold VALUES ('LPHUJCMGWGEMACY7ATFVYRK7XP', 'limited', 'Run', '2100-02-28 12:00:36.504+00', '2000-03-24 12:00:36.504+00', 0);
INSERT INTO grain_hold VALUES ('AWDB7CFKJWH5JKVEJZTOBZ7HZH', 'slow', 'Run', '2100-02-28 12:05:01.639+00', '2000-03-24 12:05:01.639+00', 0);
INSERT INTO grain_hold VALUES ('2R3T6ZWGCBPCBSGVFFKSGWGOLN', 'slow', 'Run', '2100-02-28 12:05:03.639+00', '2000-03-24 12:05:03.639+00', 0);
INSERT INTO grain_hold VALUES ('2D5FVUYME4IKXFXERX4QVOIO7M', 'slow', 'Run', '2100-02-28 12:05:05.639+00', '2000-03-24 12:05:05.639+00', 0);
INSERT INTO grain_index VALUES ('user', 'email', '', true);
INSERT INTO grain_index VALUES ('', '', '', true);
INSERT INTO grain_index VALUES ('user', 'rank', '', true);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x016c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e3038c9f4c3af7bdec70831cb42849b3482f86d875241a0e790587e9f48a4636f', 'zoë/''1''', true);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x017a6fc3ab406578616d706c652e636f6d0001', 'zoë/''1''', true);
INSERT INTO grain_index_entry VALUES ('user', 'rank', '\x017fffffffffffffff0000000000000002401fffffffffffff0100ff8000000025ca587200000007', 'zoë/''1''', false);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x01616461406578616d706c652e636f6d0001', 'ada', true);
INSERT INTO grain_index_entry VALUES ('user', 'rank', '\x0180000000000000030000000000000000bff80000000000000000007ffffff1886e090000000000', 'ada', false);
INSERT INTO grain_origin VALUES ('7725170418135870854 00000001 16393');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('4ETPJ5JV3P4MEB7ECWUG4ZYPG5', 2, 'payer', 'zoë/''1''', 'payer', 'zoë/''1''', '', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit', '\x7b2243656e7473223a397d', '2026-12-30 18:46:59.412+00', false, '1990-02-03 04:05:06+00', 1, 'provider is down [failing since 1990-02-03T04:05:06.000000007Z until 2090-01-09T04:05:06.000000007Z]', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('K3ZP3PRMCYJP5YIN4LMTB66KMB', 3, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x77616974696e67', '2026-12-30 18:46:59.673+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('3SZYNY2CWUNCG2EE5CZ5S3ON7P', 4, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit', '\x7b2243656e7473223a357d', '2026-12-30 18:46:59.673+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('NU5TDPI6AVUOWKXOZQT4MSJO4N', 7, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x68656c64206261636b', '2026-12-30 18:46:59.673+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('33BL5HNASYBNZ23CCOXWV3MTMK', 9, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x6e6f7420647565', '2126-12-06 18:46:59.674+00', true, '2126-12-06 18:46:59.674+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('AVLKA2VCJVJAOVFKNAWBM4RCM4', 5, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'google.protobuf.StringValue', '\x0a0772657472696564', '2026-12-30 18:46:59.673+00', false, '1990-02-03 04:05:06+00', 3, 'busy', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('HCCHIUVA3Y4PBWE7PVE5UOUBIP', 6, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x7061726b6564', '2026-12-30 18:46:59.673+00', false, NULL, 10, 'broken', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('MUTDW5W3XVOF76LFWUJV7JK5QC', 8, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x64656c61796564', '2026-12-30 18:47:00.674+00', true, '1990-02-03 04:05:06+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('JWWEEYG76EG3T5O2FV6TGDV4SR', 11, 'fatal', 'ada', 'fatal', 'x', 'Run', 'google.protobuf.StringValue', '\x0a046e657874', '2000-03-22 00:00:01.561+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('6K6FDQUGKRT3DNPRA6Z6CTXE47', 10, 'fatal', 'ada', 'fatal', 'x', 'Run', 'google.protobuf.StringValue', '\x0a05666174616c', '2000-03-22 00:00:01.561+00', false, '2000-03-22 04:35:59.881+00', 1, 'the latest attempt is still running, or its member has crashed', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('45e6731121a12c4b-de12d09800', 13, 'calendar', 'waiting', 'calendar', 'waiting', 'Run', 'google.protobuf.StringValue', '\x0a0777616974696e67', '2000-03-23 08:00:00+00', true, '2000-03-24 18:05:25.081+00', 2, 'provider is down [failing since 2000-03-23T12:00:01.712Z until 2000-03-30T12:00:01.712Z]', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('NONQRXDXRSQOUFPWXBJUNJ4NDS', 15, 'paused', 'ada', 'paused', 'x', 'Run', 'google.protobuf.StringValue', '\x0a056669727374', '2000-03-24 12:00:11.788+00', false, '2100-02-28 12:00:11.788+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('7O3DH7YUCHSUZYTBHQPBPPWB7R', 17, 'paused', 'ada', 'paused', 'x', 'Run', 'google.protobuf.StringValue', '\x0a067365636f6e64', '2000-03-24 12:00:11.788+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('NJW5F7K7OPSHSDCCK7QVOJ3L5O', 16, 'paused', 'bob', 'paused', 'y', 'Run', 'google.protobuf.StringValue', '\x0a056170617274', '2000-03-24 12:00:11.788+00', false, '2100-02-28 12:00:11.788+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('2O25TMF25MJBW67A42MFADPNP5', 18, 'halted', 'ada', 'halted', 'x', 'Run', 'google.protobuf.StringValue', '\x0a056669727374', '2000-03-24 12:00:15.504+00', false, '2100-02-28 12:00:15.504+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('SBTVETCWDUZHTEH74XHM4DQJAN', 20, 'halted', 'ada', 'halted', 'x', 'Run', 'google.protobuf.StringValue', '\x0a067365636f6e64', '2000-03-24 12:00:15.504+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('4ASQAX2SICEUJUKVQ7TND5VPYR', 19, 'halted', 'bob', 'halted', 'y', 'Run', 'google.protobuf.StringValue', '\x0a056170617274', '2000-03-24 12:00:15.504+00', false, '2100-02-28 12:00:15.504+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('OW6ENGH225LERT3R7YCDJJEUGT', 23, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792031', '2000-03-24 12:00:21.129+00', false, '2100-02-28 12:00:21.129+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('HXYAUI2NBBAZ2II7CKKADDYFO2', 24, 'limited', 'ada', 'limited', 'z', 'Run', 'google.protobuf.StringValue', '\x0a076164612d7a2031', '2000-03-24 12:00:22.129+00', false, '2100-02-28 12:00:22.129+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('VNJU34PFFSOTSMQ6AJE3TYBR5N', 25, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792032', '2000-03-24 12:00:23.129+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('YUPSNJWCD5W5Q7KPHO7KQ5JDI3', 26, 'limited', 'bob', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a07626f622d782031', '2000-03-24 12:00:24.129+00', false, '2100-02-28 12:00:24.129+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('DHVGAEQPGBTAGGRZCOC5OZETQD', 27, 'limited', 'ada', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a076164612d792031', '2000-03-24 12:00:25.129+00', false, '2100-02-28 12:00:25.129+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('7SFMZ3UN6TM7A4O2A3COVITVW7', 28, 'limited', 'bob', 'limited', 'x', 'Other', 'google.protobuf.StringValue', '\x0a07626f622d782032', '2000-03-24 12:00:26.129+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('EF4LEL7RU4EH6UZLO2LIDVPA3V', 29, 'limited', 'cy', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a0663792d782031', '2000-03-24 12:00:27.129+00', false, '2100-02-28 12:00:27.129+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('4WQFZQ5KSSRQFC5LA3BJOKPMKV', 30, 'limited', 'ada', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a076164612d792032', '2000-03-24 12:00:28.129+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('F6PI5ITSWRXF4RTCMOSU5TPHGK', 31, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792033', '2000-03-24 12:00:29.129+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('4H4EGOQWBW5GZXTJ64MYP6LPDA', 32, 'limited', 'bob', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a07626f622d782033', '2000-03-24 12:00:30.129+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('LPHUJCMGWGEMACY7ATFVYRK7XP', 22, 'limited', 'bob', 'limited', 'z', 'Run', 'google.protobuf.StringValue', '\x0a0764656c61796564', '2000-03-24 12:00:36.129+00', true, '2100-02-28 12:00:36.504+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('2R3T6ZWGCBPCBSGVFFKSGWGOLN', 34, 'slow', 'bob', 'slow', 'x', 'Run', 'google.protobuf.StringValue', '\x0a203132316361396134653735383530663737303965386633613262383762363834', '2000-03-24 12:05:03.639+00', false, '2100-02-28 12:05:03.639+00', 1, '', '00-121ca9a4e75850f7709e8f3a2b87b684-31b0a4c0f374cd8a-01');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('2D5FVUYME4IKXFXERX4QVOIO7M', 35, 'slow', 'cy', 'slow', 'x', 'Run', 'google.protobuf.StringValue', '\x0a203732626439356461363263356663633939326132656137386138336261356237', '2000-03-24 12:05:05.639+00', false, '2100-02-28 12:05:05.639+00', 1, '', '00-72bd95da62c5fcc992a2ea78a83ba5b7-f1dc785ccfc64863-01');
INSERT INTO grain_pause VALUES ('paused', 'Run', '2000-03-24 12:00:10.15+00');
INSERT INTO grain_pause VALUES ('halted', '', '2000-03-24 12:00:13.788869+00');
INSERT INTO grain_reminder VALUES ('lease', 'zoë/''1''', 'protocluster-call Renew google.protobuf.StringValue CgRmbGF0', 4956045255641684105, 21, '2189-12-16 04:05:06+00', 946080000000, false, '2189-12-16 04:05:06+00');
INSERT INTO grain_reminder VALUES ('profile', 'zoë/''1''', 'once', 8613243555598502157, 28, '1990-02-03 04:05:06+00', 0, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('profile', 'zoë/''1''', 'yearly', 3348615313998933126, 28, '1990-02-03 04:05:06+00', 31536000000, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.StringValue CghvbmNlIOWQjQ', 1428810742311404475, 9, '1990-02-03 04:05:06+00', 0, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.StringValue CghyZXBlYXRlZA', 959114023444260487, 9, '1990-02-03 04:05:06+00', 3153600000000, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.Int64Value CAc', 5424540504174610187, 9, '2126-12-06 18:47:01.569+00', 0, false, '2126-12-06 18:47:01.569+00');
INSERT INTO grain_reminder VALUES ('calendar', 'monthly', 'protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5', 8790602290043103867, 29, '2000-03-26 07:00:00+00', 0, false, '2000-03-26 07:00:00+00');
INSERT INTO grain_reminder VALUES ('calendar', 'daily', 'protocluster-call Run google.protobuf.StringValue CgVkYWlseQ', 4629607859003346464, 17, '2000-03-25 08:00:00+00', 0, false, '2000-03-25 08:00:00+00');
INSERT INTO grain_reminder VALUES ('calendar', 'waiting', 'protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n', 8905135006370817597, 15, '2000-03-24 08:00:00+00', 0, false, '2000-03-24 12:00:38.352241+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '1dd9fb612aac31eccdb1690a1ce14107', '', '', NULL, '2126-12-06 18:46:59.644+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '5cf46cd89515601e0d2a3cc601e9b853', '40cd006d496b94854e954ebb8ddc640f', 'bool', '\x01', '2126-12-06 18:46:59.648+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '473287f8298dba7163a897908958f7c0', '48f9750cc46dc4aee3103ee8bb18c957', 'string', '\x68656c6c6f20796f757273656c66', '2126-12-06 18:46:59.663+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '04b84ba1d4f1d361b3c997cde2a41d0b', '762c65a892a23879bc538b8080736455', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.account', '\x7b2243656e7473223a352c224465706f73697473223a317d', '2126-12-06 18:46:59.666+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '3a38a479ca737fb6b69ac804b5d8f952', '18d7b574674248d58ff02ccc364f927b', 'google.protobuf.StringValue', '\x0a05736576656e', '2126-12-06 18:46:59.667+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '0b20e84baba9848393f7357c55be61cd', 'a68f53aebc219ad9f0534f54ff929de2', 'int64', '\x0200000000000000', '2126-12-06 18:46:59.667+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '5da3a4c7f117944275b4c8629c491640', '3de35689ac2f72bfbc8cffeb9b9c21f9', 'nil', NULL, '2126-12-06 18:46:59.668+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', 'ca00fccfb408989eddc401062c4d1219', 'c15df61061a34745994ee12a7416bd80', 'error', '\x080c120d70656e3a20736f6c64206f75742a1e121c2a666d742e777261704572726f720a70656e3a20736f6c64206f75742a1e121c2a6572726f72732e6572726f72537472696e670a736f6c64206f75743a00', '2126-12-06 18:46:59.668+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '073c1634c496cdb649d1afe0a312bbb4', '13caacb38e71c5fcd742f04ef5a57b8e', 'error', '\x080c123e727063206572726f723a20636f6465203d204661696c6564507265636f6e646974696f6e2064657363203d20696e73756666696369656e742066756e64732a2b0a11676f6f676c652e7270632e537461747573121608091212696e73756666696369656e742066756e64733a00', '2126-12-06 18:46:59.669+00');
INSERT INTO grain_reply VALUES ('shop', 'door', 'be5281d824ae880eb98760f66a2fc205', 'd2670daacb3cbd74e1818ac48b4106da', 'string', '\x73746f72656420616461', '2126-12-06 18:47:01.559+00');
INSERT INTO grain_reply VALUES ('shop', 'door', '6dcc48d8805ea4222b8746a6a2a66f53', 'd2670daacb3cbd74e1818ac48b4106da', 'string', '\x73746f726564207a6fc3ab', '2126-12-06 18:47:01.562+00');
INSERT INTO grain_reply VALUES ('paused', 'ada', '3e3211b175eaa079cd9371efb4ae036a', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:15.15+00');
INSERT INTO grain_reply VALUES ('paused', 'bob', 'b49335f341958606ad95cd7fafb708b3', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:16.788+00');
INSERT INTO grain_reply VALUES ('paused', 'ada', 'a9debb1179aad2dbc31b9d0c9d609865', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:16.788+00');
INSERT INTO grain_reply VALUES ('halted', 'ada', 'fb27eedca7a983222a889a71de97158c', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:18.788+00');
INSERT INTO grain_reply VALUES ('halted', 'bob', '0da3b6b3fb9d93cdb41d5397e3fd9495', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:20.504+00');
INSERT INTO grain_reply VALUES ('halted', 'ada', '4facaa5470bfc8c2e89e48619af1a1dd', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:20.504+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '8101f3ab6c909f9d92ccd628f57f772b', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:22.504+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '751232b9171068eb6f95508c2b366095', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:26.129+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '25f76e2196d41f9e4132f90d146ce57c', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:26.129+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', 'f26c425565b91603a680edbeb96ffd39', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:27.129+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', 'afbfbe7b40acc76b9da76794709e09e6', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:28.129+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '45619d5ccb2e0cbf145cc961c5799012', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:29.129+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', 'dd1933643b2e0a3a81907441ad60e1fe', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:30.129+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '35403d6b0b078f172fb24bea6fc78b60', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:31.129+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', 'a8a1ef60f962cc06471bff629847e1dd', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:32.129+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '89d841ca7b4887ded4ed2470b6ff6cf6', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:33.129+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '1c36833190ba89c7e0704532ccd72237', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:34.129+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '6ffbe34d8777424b027559c0130964dd', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:35.129+00');
INSERT INTO grain_reply VALUES ('slow', 'ada', '32d9355613f3d1a272347a621eda928a', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:05+00');
INSERT INTO grain_reply VALUES ('slow', 'bob', '698825f98fc65f50e130b42845d2d599', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:08.639+00');
INSERT INTO grain_reply VALUES ('slow', 'cy', '1208ce8031a0f5539b17dc23e587d32d', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:10.639+00');
INSERT INTO grain_schedule VALUES ('lease', 'zoë/''1''', 'protocluster-call Renew google.protobuf.StringValue CgRmbGF0', true, '', '', 4956045255641684105, '2020-01-27 04:05:06+00', '');
INSERT INTO grain_schedule VALUES ('calendar', 'monthly', 'protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5', true, '30 12 26 * *', 'Asia/Kolkata', 8790602290043103867, NULL, '');
INSERT INTO grain_schedule VALUES ('calendar', 'waiting', 'protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n', true, '0 8 * * *', 'Europe/London', 8905135006370817597, '2000-03-23 08:00:00+00', '45e6731121a12c4b-de12d09800');
INSERT INTO grain_schedule VALUES ('calendar', 'daily', 'protocluster-call Run google.protobuf.StringValue CgVkYWlseQ', true, '0 9 * * *', 'Europe/Zurich', 4629607859003346464, '2000-03-24 08:00:00+00', '');
INSERT INTO grain_schema VALUES (1);
INSERT INTO grain_state VALUES ('fatal', 'ada', 2, 953683200000, 2, 7281436918649728651, 0, NULL, 0, '2026-12-30 18:47:03.165965+00');
INSERT INTO grain_state VALUES ('lease', 'zoë/''1''', 4, 0, 0, 1363233820459604268, 1, '1', 3, '2026-12-30 18:46:59.243915+00');
INSERT INTO grain_state VALUES ('payer', 'zoë/''1''', 1, 0, 0, 3584940494799632781, 0, NULL, 0, '2026-12-30 18:46:59.418426+00');
INSERT INTO grain_state VALUES ('profile', 'zoë/''1''', 3, 0, 0, 4029216530280935678, 2, '{"Name":"Zoë \"O''Neil\" 名","Number":4611686018427387905,"Tags":{"key":"AP8="},"Born":"1990-02-03T04:05:06.000000007Z"}', 1, '2026-12-30 18:46:59.614324+00');
INSERT INTO grain_state VALUES ('account', 'zoë/''1''', 6, 0, 0, 6532028293759898844, 1, '{"Cents":10,"Deposits":4}', 4, '2026-12-30 18:46:59.634762+00');
INSERT INTO grain_state VALUES ('shop', 'zoë/''1''', 9, 0, 0, 2980769621392363466, 1, '7', 9, '2026-12-30 18:46:59.670311+00');
INSERT INTO grain_state VALUES ('sender', 'zoë/''1''', 1, 0, 0, 6145401295555813756, 0, NULL, 0, '2026-12-30 18:46:59.676676+00');
INSERT INTO grain_state VALUES ('projection-totals', '0', 1, 0, 0, 7229687365298414303, 1, '{"Position":6}', 1, '2026-12-30 18:46:59.700872+00');
INSERT INTO grain_state VALUES ('guestbook', 'zoë/''1''', 1, 1798656419745, 1, 5368407202608615162, 1, '[1798656419745]', 1, '2026-12-30 18:47:01.271099+00');
INSERT INTO grain_state VALUES ('user', 'zoë/''1''', 1, 0, 0, 8622040619457750116, 1, '{"Emails":["zoë@example.com","longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong"],"Rank":{"Level":-1,"Visits":2,"Score":-0.5,"Active":true,"Code":[0,255],"Since":"1990-02-03T04:05:06.000000007Z"}}', 1, '2026-12-30 18:47:01.538038+00');
INSERT INTO grain_state VALUES ('user', 'ada', 1, 0, 0, 7243707377344255322, 1, '{"Emails":["ada@example.com"],"Rank":{"Level":3,"Visits":0,"Score":1.5,"Active":false,"Code":[0,0],"Since":"0001-01-01T00:00:00Z"}}', 1, '2026-12-30 18:47:01.554978+00');
INSERT INTO grain_state VALUES ('shop', 'door', 2, 0, 0, 8274334205872161857, 1, '2', 2, '2026-12-30 18:47:01.563302+00');
INSERT INTO grain_state VALUES ('clock', 'zoë/''1''', 1, 0, 0, 7371462630831116760, 0, NULL, 0, '2026-12-30 18:47:01.570136+00');
INSERT INTO grain_state VALUES ('fatal', 'x', 0, 953698145561, 3, 0, 0, NULL, 0, '2026-12-30 18:47:03.158475+00');
INSERT INTO grain_state VALUES ('calendar', 'monthly', 1, 953769600000, 7, 8765068272002475675, 0, NULL, 0, '2026-12-30 18:47:05.094603+00');
INSERT INTO grain_state VALUES ('calendar', 'waiting', 2, 953899200150, 3, 4658560640323765802, 0, NULL, 0, '2026-12-30 18:47:05.295662+00');
INSERT INTO grain_state VALUES ('calendar', 'daily', 5, 953899200150, 8, 2068703092008014404, 1, '["daily","daily"]', 5, '2026-12-30 18:47:05.600657+00');
INSERT INTO grain_state VALUES ('paused', 'x', 0, 953899210150, 7, 0, 0, NULL, 0, '2026-12-30 18:47:05.726153+00');
INSERT INTO grain_state VALUES ('paused', 'bob', 1, 953899210150, 6, 775616875490636799, 0, NULL, 0, '2026-12-30 18:47:05.732185+00');
INSERT INTO grain_state VALUES ('paused', 'ada', 2, 953899210150, 5, 5642249106745752353, 0, NULL, 0, '2026-12-30 18:47:05.74126+00');
INSERT INTO grain_state VALUES ('paused', 'y', 0, 953899210150, 8, 0, 0, NULL, 0, '2026-12-30 18:47:05.742375+00');
INSERT INTO grain_state VALUES ('halted', 'x', 0, 953899213788, 9, 0, 0, NULL, 0, '2026-12-30 18:47:05.78094+00');
INSERT INTO grain_state VALUES ('halted', 'bob', 1, 953899213788, 8, 7189430926564361325, 0, NULL, 0, '2026-12-30 18:47:05.790169+00');
INSERT INTO grain_state VALUES ('halted', 'ada', 2, 953899213788, 7, 4993720575586482648, 0, NULL, 0, '2026-12-30 18:47:05.793391+00');
INSERT INTO grain_state VALUES ('halted', 'y', 0, 953899213788, 10, 0, 0, NULL, 0, '2026-12-30 18:47:05.799247+00');
INSERT INTO grain_state VALUES ('limited', 'y', 1, 953899217504, 7, 8413583247979534072, 1, '["finished"]', 1, '2026-12-30 18:47:05.864092+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'limited/Run', 1, 0, 0, 2731055721770814710, 1, '{"lastStart":"2000-03-24T12:00:19.504949616Z"}', 1, '2026-12-30 18:47:05.865874+00');
INSERT INTO grain_state VALUES ('limited', 'z', 0, 953899217504, 11, 0, 0, NULL, 0, '2026-12-30 18:47:05.92594+00');
INSERT INTO grain_state VALUES ('limited', 'x', 0, 953899217504, 12, 0, 0, NULL, 0, '2026-12-30 18:47:05.963237+00');
INSERT INTO grain_state VALUES ('limited', 'ada', 4, 953899217504, 6, 5347881821428182791, 0, NULL, 0, '2026-12-30 18:47:06.010016+00');
INSERT INTO grain_state VALUES ('limited', 'cy', 4, 953899217504, 10, 2736109726222132554, 0, NULL, 0, '2026-12-30 18:47:06.018775+00');
INSERT INTO grain_state VALUES ('limited', 'bob', 4, 953899217504, 9, 4417249859111595000, 0, NULL, 0, '2026-12-30 18:47:06.024849+00');
INSERT INTO grain_state VALUES ('slow', 'ada', 1, 953899500000, 5, 30258077619103006, 0, NULL, 0, '2026-12-30 18:47:06.196885+00');
INSERT INTO grain_state VALUES ('slow', 'x', 1, 953899500000, 6, 6762884861492750137, 1, '["5823fb87610da484cee61dbf0966d59c"]', 1, '2026-12-30 18:47:06.21835+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'slow/Run', 1, 0, 0, 1514433688118695561, 1, '{"lastStart":"2000-03-24T12:05:02Z"}', 1, '2026-12-30 18:47:06.220061+00');
INSERT INTO grain_state VALUES ('slow', 'bob', 1, 953899500000, 9, 1336359649929358648, 0, NULL, 0, '2026-12-30 18:47:06.231047+00');
INSERT INTO grain_state VALUES ('slow', 'cy', 1, 953899500000, 10, 7625849296842911650, 0, NULL, 0, '2026-12-30 18:47:06.266413+00');
INSERT INTO grain_view VALUES ('released', 523956087739901407, '\x7b22636c7573746572223a225a33525242363351434e3441344655333651415a424447325942222c2265706f6368223a313739383635363432313337362c227365616c223a22524734514545525a50514f544a514737475337544547494e54562d33222c226e6f6e6365223a22524734514545525a50514f544a514737475337544547494e54562d33222c227265766973696f6e223a322c226d6f6465223a22636f756e63696c222c226d656d62657273223a5b5d2c226265666f7265223a7b2265706f6368223a313739383635363432313237332c227365616c223a22524734514545525a50514f544a514737475337544547494e54562d32227d2c2270726576696f7573223a5b22524734514545525a50514f544a514737475337544547494e5456225d7d');
INSERT INTO orders VALUES ('zoë/''1''', '2000-03-04 04:06:07.000008+00', NULL);
SELECT pg_catalog.setval('grain_event_position_seq', 6, true);
SELECT pg_catalog.setval('grain_outbox_position_seq', 35, true);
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
