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
    error text NOT NULL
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
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (1, 'account', 'zoë/''1''', 1, 1, '{"Cents":1}', '2026-12-30 01:21:51.683832+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (2, 'account', 'zoë/''1''', 2, 1, '{"Cents":2}', '2026-12-30 01:21:51.693769+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (3, 'account', 'zoë/''1''', 3, 1, '{"Cents":3}', '2026-12-30 01:21:51.694974+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (4, 'account', 'zoë/''1''', 4, 1, '{"Cents":4}', '2026-12-30 01:21:51.695744+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (5, 'account', 'zoë/''1''', 5, 1, '{"Cents":5}', '2026-12-30 01:21:51.696755+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (6, 'account', 'zoë/''1''', 6, 1, '{"Cents":6}', '2026-12-30 01:21:51.697575+00');
INSERT INTO grain_hold VALUES ('4J43YAOI5PBVU5LOA7S2ZRUZX4', 'fatal', 'Run', '2000-03-22 04:16:29.332+00', NULL, 8);
INSERT INTO grain_hold VALUES ('CS2QFZX6ZVRCXGOGDP5AXH6PWZ', 'paused', 'Run', '2000-03-24 13:00:11.776+00', '2000-03-24 12:00:11.776+00', 0);
INSERT INTO grain_hold VALUES ('HXT6LU5ZGWXKWMYBAVUYU7XQW3', 'paused', 'Run', '2000-03-24 13:00:11.776+00', '2000-03-24 12:00:11.776+00', 0);
INSERT INTO grain_hold VALUES ('BWMKLCAMJWQMDZQC5OYFUYJDHH', 'halted', 'Run', '2000-03-24 13:00:15.335+00', '2000-03-24 12:00:15.335+00', 0);
INSERT INTO grain_hold VALUES ('EEODGU42NLWPX6HKSXVXJF324K', 'halted', 'Run', '2000-03-24 13:00:15.335+00', '2000-03-24 12:00:15.335+00', 0);
INSERT INTO grain_hold VALUES ('IPGS3GB56PAUIXNBTN7OXXPPWQ', 'limited', 'Run', '2000-03-24 13:00:18.921+00', '2000-03-24 12:00:18.921+00', 0);
INSERT INTO grain_hold VALUES ('2L3BKOC4NQ5FO26TPCPRNZE2PU', 'limited', 'Run', '2000-03-24 13:00:20.921+00', '2000-03-24 12:00:20.921+00', 0);
INSERT INTO grain_hold VALUES ('FREADQV6HQ4VNTARHOQZK232HX', 'limited', 'Run', '2000-03-24 13:00:21.921+00', '2000-03-24 12:00:21.921+00', 0);
INSERT INTO grain_hold VALUES ('O3JCSHNTWEMRR5PG52PSCD4FJI', 'limited', 'Run', '2000-03-24 13:00:23.921+00', '2000-03-24 12:00:23.921+00', 0);
INSERT INTO grain_hold VALUES ('57WT2IU4MNTQQEZTJLERGWF7N6', 'limited', 'Run', '2000-03-24 13:00:24.921+00', '2000-03-24 12:00:24.921+00', 0);
INSERT INTO grain_hold VALUES ('WZOEUXT3IOPBBMKAIXUBSVI4LO', 'limited', 'Run', '2000-03-24 13:00:26.921+00', '2000-03-24 12:00:26.921+00', 0);
INSERT INTO grain_hold VALUES ('PVG6CZMHSCONQQB5SDBLOPMNBQ', 'limited', 'Run', '2000-03-24 13:00:36.335+00', '2000-03-24 12:00:36.335+00', 0);
INSERT INTO grain_index VALUES ('user', 'email', '', true);
INSERT INTO grain_index VALUES ('', '', '', true);
INSERT INTO grain_index VALUES ('user', 'rank', '', true);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x016c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e3038c9f4c3af7bdec70831cb42849b3482f86d875241a0e790587e9f48a4636f', 'zoë/''1''', true);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x017a6fc3ab406578616d706c652e636f6d0001', 'zoë/''1''', true);
INSERT INTO grain_index_entry VALUES ('user', 'rank', '\x017fffffffffffffff0000000000000002401fffffffffffff0100ff8000000025ca587200000007', 'zoë/''1''', false);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x01616461406578616d706c652e636f6d0001', 'ada', true);
INSERT INTO grain_index_entry VALUES ('user', 'rank', '\x0180000000000000030000000000000000bff80000000000000000007ffffff1886e090000000000', 'ada', false);
INSERT INTO grain_origin VALUES ('7724901138156109990 00000001 16393');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('FNMHKNCYIFPU5HNDHSZ7YPU3FD', 2, 'payer', 'zoë/''1''', 'payer', 'zoë/''1''', '', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit', '\x7b2243656e7473223a397d', '2026-12-30 01:21:51.484+00', false, '1990-02-03 04:05:06+00', 1, 'provider is down [failing since 1990-02-03T04:05:06.000000007Z until 2090-01-09T04:05:06.000000007Z]');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('6ZBJHY64DBRQP7TXEWJR2PAEZR', 3, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x77616974696e67', '2026-12-30 01:21:51.73+00', false, '1970-01-01 00:00:00+00', 0, '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('YCMVH2CRSPY6YF6QFZGAJQSNW7', 4, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit', '\x7b2243656e7473223a357d', '2026-12-30 01:21:51.73+00', false, '1970-01-01 00:00:00+00', 0, '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('PUPIL7INPBFF3PJGV7WWFEABWI', 7, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x68656c64206261636b', '2026-12-30 01:21:51.73+00', false, '1970-01-01 00:00:00+00', 0, '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('O5QVQDF3BMOHPYMCVNZQQT3Q63', 9, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x6e6f7420647565', '2126-12-06 01:21:51.73+00', true, '2126-12-06 01:21:51.73+00', 0, '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('T6U2GQOG54CA6WQD4ELTHW2GLK', 5, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'google.protobuf.StringValue', '\x0a0772657472696564', '2026-12-30 01:21:51.73+00', false, '1990-02-03 04:05:06+00', 3, 'busy');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('72F32XRUBAMCWOGLALYWSNWIZX', 6, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x7061726b6564', '2026-12-30 01:21:51.73+00', false, NULL, 10, 'broken');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('SRSHX5OQGKPE5QCH7UMEOV77CM', 8, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x64656c61796564', '2026-12-30 01:21:52.73+00', true, '1990-02-03 04:05:06+00', 0, '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('XKWLFET47YDTUOOMJ3P4HK3TRD', 11, 'fatal', 'ada', 'fatal', 'x', 'Run', 'google.protobuf.StringValue', '\x0a046e657874', '2000-03-22 00:00:01.522+00', false, '1970-01-01 00:00:00+00', 0, '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('4J43YAOI5PBVU5LOA7S2ZRUZX4', 10, 'fatal', 'ada', 'fatal', 'x', 'Run', 'google.protobuf.StringValue', '\x0a05666174616c', '2000-03-22 00:00:01.522+00', false, '2000-03-22 04:16:29.332+00', 1, 'the latest attempt is still running, or its member has crashed');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('591e01ca9a00cdf5-de12d09800', 12, 'calendar', 'waiting', 'calendar', 'waiting', 'Run', 'google.protobuf.StringValue', '\x0a0777616974696e67', '2000-03-23 08:00:00+00', true, '2000-03-24 18:07:13.575+00', 2, 'provider is down [failing since 2000-03-23T12:00:01.759Z until 2000-03-30T12:00:01.759Z]');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('CS2QFZX6ZVRCXGOGDP5AXH6PWZ', 15, 'paused', 'ada', 'paused', 'x', 'Run', 'google.protobuf.StringValue', '\x0a056669727374', '2000-03-24 12:00:11.776+00', false, '2000-03-24 13:00:11.776+00', 1, '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('HXT6LU5ZGWXKWMYBAVUYU7XQW3', 16, 'paused', 'bob', 'paused', 'y', 'Run', 'google.protobuf.StringValue', '\x0a056170617274', '2000-03-24 12:00:11.776+00', false, '2000-03-24 13:00:11.776+00', 1, '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('LHJP746VDWPYTTW6APMCQFMLLK', 17, 'paused', 'ada', 'paused', 'x', 'Run', 'google.protobuf.StringValue', '\x0a067365636f6e64', '2000-03-24 12:00:11.776+00', false, '1970-01-01 00:00:00+00', 0, '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('YFW5L22X77EIAKNZMHRILZ5JDB', 20, 'halted', 'ada', 'halted', 'x', 'Run', 'google.protobuf.StringValue', '\x0a067365636f6e64', '2000-03-24 12:00:15.335+00', false, '1970-01-01 00:00:00+00', 0, '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('BWMKLCAMJWQMDZQC5OYFUYJDHH', 18, 'halted', 'ada', 'halted', 'x', 'Run', 'google.protobuf.StringValue', '\x0a056669727374', '2000-03-24 12:00:15.335+00', false, '2000-03-24 13:00:15.335+00', 1, '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('EEODGU42NLWPX6HKSXVXJF324K', 19, 'halted', 'bob', 'halted', 'y', 'Run', 'google.protobuf.StringValue', '\x0a056170617274', '2000-03-24 12:00:15.335+00', false, '2000-03-24 13:00:15.335+00', 1, '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('2L3BKOC4NQ5FO26TPCPRNZE2PU', 23, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792031', '2000-03-24 12:00:20.921+00', false, '2000-03-24 13:00:20.921+00', 1, '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('FREADQV6HQ4VNTARHOQZK232HX', 24, 'limited', 'ada', 'limited', 'z', 'Run', 'google.protobuf.StringValue', '\x0a076164612d7a2031', '2000-03-24 12:00:21.921+00', false, '2000-03-24 13:00:21.921+00', 1, '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('HQD3GCWX65XVFEGHNSEUYITFZW', 25, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792032', '2000-03-24 12:00:22.921+00', false, '1970-01-01 00:00:00+00', 0, '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('O3JCSHNTWEMRR5PG52PSCD4FJI', 26, 'limited', 'bob', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a07626f622d782031', '2000-03-24 12:00:23.921+00', false, '2000-03-24 13:00:23.921+00', 1, '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('57WT2IU4MNTQQEZTJLERGWF7N6', 27, 'limited', 'ada', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a076164612d792031', '2000-03-24 12:00:24.921+00', false, '2000-03-24 13:00:24.921+00', 1, '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('GS2WKCI6FH2PBJDBSLS6WI54ON', 28, 'limited', 'bob', 'limited', 'x', 'Other', 'google.protobuf.StringValue', '\x0a07626f622d782032', '2000-03-24 12:00:25.921+00', false, '1970-01-01 00:00:00+00', 0, '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('WZOEUXT3IOPBBMKAIXUBSVI4LO', 29, 'limited', 'cy', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a0663792d782031', '2000-03-24 12:00:26.921+00', false, '2000-03-24 13:00:26.921+00', 1, '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('4QJXD23C7KFTZ36SKVCRGL6NIC', 30, 'limited', 'ada', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a076164612d792032', '2000-03-24 12:00:27.921+00', false, '1970-01-01 00:00:00+00', 0, '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('6QDTQVK3H2IDLOUYFXQDTUXIAK', 31, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792033', '2000-03-24 12:00:28.921+00', false, '1970-01-01 00:00:00+00', 0, '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('LDQZ4K7EAFNO5MEEWPA3AAZMFP', 32, 'limited', 'bob', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a07626f622d782033', '2000-03-24 12:00:29.921+00', false, '1970-01-01 00:00:00+00', 0, '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('PVG6CZMHSCONQQB5SDBLOPMNBQ', 22, 'limited', 'bob', 'limited', 'z', 'Run', 'google.protobuf.StringValue', '\x0a0764656c61796564', '2000-03-24 12:00:35.921+00', true, '2000-03-24 13:00:36.335+00', 0, '');
INSERT INTO grain_pause VALUES ('paused', 'Run', '2000-03-24 12:00:10.15+00');
INSERT INTO grain_pause VALUES ('halted', '', '2000-03-24 12:00:13.776127+00');
INSERT INTO grain_reminder VALUES ('lease', 'zoë/''1''', 'protocluster-call Renew google.protobuf.StringValue CgRmbGF0', 8128296487962907185, 21, '2189-12-16 04:05:06+00', 946080000000, false, '2189-12-16 04:05:06+00');
INSERT INTO grain_reminder VALUES ('profile', 'zoë/''1''', 'once', 784442705741217023, 28, '1990-02-03 04:05:06+00', 0, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('profile', 'zoë/''1''', 'yearly', 7017622961711513635, 28, '1990-02-03 04:05:06+00', 31536000000, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.StringValue CghvbmNlIOWQjQ', 7266640167494396243, 9, '1990-02-03 04:05:06+00', 0, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.StringValue CghyZXBlYXRlZA', 8167048129921714860, 9, '1990-02-03 04:05:06+00', 3153600000000, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.Int64Value CAc', 2010557719230115829, 9, '2126-12-06 01:21:53.631+00', 0, false, '2126-12-06 01:21:53.631+00');
INSERT INTO grain_reminder VALUES ('calendar', 'monthly', 'protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5', 8775202932174615244, 29, '2000-03-26 07:00:00+00', 0, false, '2000-03-26 07:00:00+00');
INSERT INTO grain_reminder VALUES ('calendar', 'daily', 'protocluster-call Run google.protobuf.StringValue CgVkYWlseQ', 6114157915281722427, 17, '2000-03-25 08:00:00+00', 0, false, '2000-03-25 08:00:00+00');
INSERT INTO grain_reminder VALUES ('calendar', 'waiting', 'protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n', 3286571760815207706, 15, '2000-03-24 08:00:00+00', 0, false, '2000-03-24 12:01:01.536073+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '1dd9fb612aac31eccdb1690a1ce14107', '', '', NULL, '2126-12-06 01:21:51.7+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '5cf46cd89515601e0d2a3cc601e9b853', '40cd006d496b94854e954ebb8ddc640f', 'bool', '\x01', '2126-12-06 01:21:51.708+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '473287f8298dba7163a897908958f7c0', '48f9750cc46dc4aee3103ee8bb18c957', 'string', '\x68656c6c6f20796f757273656c66', '2126-12-06 01:21:51.72+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '04b84ba1d4f1d361b3c997cde2a41d0b', '762c65a892a23879bc538b8080736455', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.account', '\x7b2243656e7473223a352c224465706f73697473223a317d', '2126-12-06 01:21:51.721+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '3a38a479ca737fb6b69ac804b5d8f952', '18d7b574674248d58ff02ccc364f927b', 'google.protobuf.StringValue', '\x0a05736576656e', '2126-12-06 01:21:51.722+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '0b20e84baba9848393f7357c55be61cd', 'a68f53aebc219ad9f0534f54ff929de2', 'int64', '\x0200000000000000', '2126-12-06 01:21:51.723+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '5da3a4c7f117944275b4c8629c491640', '3de35689ac2f72bfbc8cffeb9b9c21f9', 'nil', NULL, '2126-12-06 01:21:51.724+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', 'ca00fccfb408989eddc401062c4d1219', 'c15df61061a34745994ee12a7416bd80', 'error', '\x080c120d70656e3a20736f6c64206f75742a1e121c2a666d742e777261704572726f720a70656e3a20736f6c64206f75742a1e121c2a6572726f72732e6572726f72537472696e670a736f6c64206f75743a00', '2126-12-06 01:21:51.724+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '073c1634c496cdb649d1afe0a312bbb4', '13caacb38e71c5fcd742f04ef5a57b8e', 'error', '\x080c123e727063206572726f723a20636f6465203d204661696c6564507265636f6e646974696f6e2064657363203d20696e73756666696369656e742066756e64732a2b0a11676f6f676c652e7270632e537461747573121608091212696e73756666696369656e742066756e64733a00', '2126-12-06 01:21:51.725+00');
INSERT INTO grain_reply VALUES ('shop', 'door', 'be5281d824ae880eb98760f66a2fc205', 'd2670daacb3cbd74e1818ac48b4106da', 'string', '\x73746f72656420616461', '2126-12-06 01:21:53.598+00');
INSERT INTO grain_reply VALUES ('shop', 'door', '6dcc48d8805ea4222b8746a6a2a66f53', 'd2670daacb3cbd74e1818ac48b4106da', 'string', '\x73746f726564207a6fc3ab', '2126-12-06 01:21:53.605+00');
INSERT INTO grain_reply VALUES ('paused', 'ada', 'a3a204eb465b343d54af9778f926b899', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:15.15+00');
INSERT INTO grain_reply VALUES ('paused', 'bob', 'd505b501f70cca01da9f3967a984e4c0', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:16.776+00');
INSERT INTO grain_reply VALUES ('paused', 'ada', '805e9d9e3f562cdf28f7983788cc7911', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:16.776+00');
INSERT INTO grain_reply VALUES ('halted', 'ada', 'b0c200b0777cc8ad54d8e19fdaafd1ca', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:18.776+00');
INSERT INTO grain_reply VALUES ('halted', 'bob', '784c09c27dc9b0986d47dc9d6049f0e9', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:20.335+00');
INSERT INTO grain_reply VALUES ('halted', 'ada', '83065e9f402e4287f804d497d5e31962', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:20.335+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '3d879be2280782210e8c97a479d07223', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:22.335+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', 'af258cb866f1a21805b682037bbe6758', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:25.921+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', 'f669048e42ed528e3335c2c3d70aab85', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:25.921+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '2d8dc0b3689c62a6c0566d207ac8a120', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:26.921+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '533abb6454ad5b3c723614f61ae2d09b', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:27.921+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', 'e007d1740e3d4e43338d65c8264020b0', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:28.921+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '5f232c33ea6689e47e4ce9a4762df70c', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:29.921+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', 'df4689a844554b307ba16b882f4e199a', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:30.921+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '445569b5462c1ab46bca4389f1ab439b', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:31.921+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '8ba96bf0c0a17176759f32e115dca28f', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:32.921+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', 'cb7bf0c0414f8f0caf198a9621a4debf', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:33.921+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '83fbb0f1914517402a917f236d996886', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:34.921+00');
INSERT INTO grain_schedule VALUES ('lease', 'zoë/''1''', 'protocluster-call Renew google.protobuf.StringValue CgRmbGF0', true, '', '', 8128296487962907185, '2020-01-27 04:05:06+00', '');
INSERT INTO grain_schedule VALUES ('calendar', 'monthly', 'protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5', true, '30 12 26 * *', 'Asia/Kolkata', 8775202932174615244, NULL, '');
INSERT INTO grain_schedule VALUES ('calendar', 'waiting', 'protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n', true, '0 8 * * *', 'Europe/London', 3286571760815207706, '2000-03-23 08:00:00+00', '591e01ca9a00cdf5-de12d09800');
INSERT INTO grain_schedule VALUES ('calendar', 'daily', 'protocluster-call Run google.protobuf.StringValue CgVkYWlseQ', true, '0 9 * * *', 'Europe/Zurich', 6114157915281722427, '2000-03-24 08:00:00+00', '');
INSERT INTO grain_schema VALUES (1);
INSERT INTO grain_state VALUES ('fatal', 'ada', 2, 953683200000, 1, 8258341830963461079, 0, NULL, 0, '2026-12-30 01:21:55.425829+00');
INSERT INTO grain_state VALUES ('lease', 'zoë/''1''', 4, 0, 0, 4552046847276400948, 1, '1', 3, '2026-12-30 01:21:51.309869+00');
INSERT INTO grain_state VALUES ('payer', 'zoë/''1''', 1, 0, 0, 3698180251294821637, 0, NULL, 0, '2026-12-30 01:21:51.487627+00');
INSERT INTO grain_state VALUES ('profile', 'zoë/''1''', 3, 0, 0, 1328654266727110721, 2, '{"Name":"Zoë \"O''Neil\" 名","Number":4611686018427387905,"Tags":{"key":"AP8="},"Born":"1990-02-03T04:05:06.000000007Z"}', 1, '2026-12-30 01:21:51.673539+00');
INSERT INTO grain_state VALUES ('account', 'zoë/''1''', 6, 0, 0, 6532028293758462795, 1, '{"Cents":10,"Deposits":4}', 4, '2026-12-30 01:21:51.697575+00');
INSERT INTO grain_state VALUES ('shop', 'zoë/''1''', 9, 0, 0, 6563282002039345741, 1, '7', 9, '2026-12-30 01:21:51.72602+00');
INSERT INTO grain_state VALUES ('sender', 'zoë/''1''', 1, 0, 0, 5905877043057130754, 0, NULL, 0, '2026-12-30 01:21:51.732309+00');
INSERT INTO grain_state VALUES ('projection-totals', '0', 1, 0, 0, 8749990665892438845, 1, '{"Position":6}', 1, '2026-12-30 01:21:51.758854+00');
INSERT INTO grain_state VALUES ('guestbook', 'zoë/''1''', 1, 1798593711837, 1, 1556813163141232321, 1, '[1798593711837]', 1, '2026-12-30 01:21:53.350588+00');
INSERT INTO grain_state VALUES ('user', 'zoë/''1''', 1, 0, 0, 2695167056732328033, 1, '{"Emails":["zoë@example.com","longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong"],"Rank":{"Level":-1,"Visits":2,"Score":-0.5,"Active":true,"Code":[0,255],"Since":"1990-02-03T04:05:06.000000007Z"}}', 1, '2026-12-30 01:21:53.57305+00');
INSERT INTO grain_state VALUES ('user', 'ada', 1, 0, 0, 9033356025745130117, 1, '{"Emails":["ada@example.com"],"Rank":{"Level":3,"Visits":0,"Score":1.5,"Active":false,"Code":[0,0],"Since":"0001-01-01T00:00:00Z"}}', 1, '2026-12-30 01:21:53.584219+00');
INSERT INTO grain_state VALUES ('shop', 'door', 2, 0, 0, 1944331562339675627, 1, '2', 2, '2026-12-30 01:21:53.613725+00');
INSERT INTO grain_state VALUES ('clock', 'zoë/''1''', 1, 0, 0, 6190108173438091210, 0, NULL, 0, '2026-12-30 01:21:53.633573+00');
INSERT INTO grain_state VALUES ('fatal', 'x', 0, 953698145522, 3, 0, 0, NULL, 0, '2026-12-30 01:21:55.42129+00');
INSERT INTO grain_state VALUES ('calendar', 'monthly', 1, 953769600000, 3, 3705637483833862197, 0, NULL, 0, '2026-12-30 01:21:57.235799+00');
INSERT INTO grain_state VALUES ('calendar', 'daily', 5, 953899200150, 2, 936221161303928198, 1, '["daily","daily"]', 5, '2026-12-30 01:21:57.668971+00');
INSERT INTO grain_state VALUES ('calendar', 'waiting', 2, 953899200150, 7, 3739927103385007930, 0, NULL, 0, '2026-12-30 01:21:57.413219+00');
INSERT INTO grain_state VALUES ('paused', 'x', 0, 953899210150, 6, 0, 0, NULL, 0, '2026-12-30 01:21:57.779081+00');
INSERT INTO grain_state VALUES ('paused', 'bob', 1, 953899210150, 5, 364731809930300018, 0, NULL, 0, '2026-12-30 01:21:57.779389+00');
INSERT INTO grain_state VALUES ('paused', 'y', 0, 953899210150, 7, 0, 0, NULL, 0, '2026-12-30 01:21:57.782643+00');
INSERT INTO grain_state VALUES ('paused', 'ada', 2, 953899210150, 4, 818521417552880494, 0, NULL, 0, '2026-12-30 01:21:57.785074+00');
INSERT INTO grain_state VALUES ('halted', 'x', 0, 953899213776, 6, 0, 0, NULL, 0, '2026-12-30 01:21:57.836507+00');
INSERT INTO grain_state VALUES ('halted', 'bob', 1, 953899213776, 5, 4346783851759269387, 0, NULL, 0, '2026-12-30 01:21:57.83669+00');
INSERT INTO grain_state VALUES ('halted', 'ada', 2, 953899213776, 4, 3991618759809665576, 0, NULL, 0, '2026-12-30 01:21:57.84108+00');
INSERT INTO grain_state VALUES ('halted', 'y', 0, 953899213776, 7, 0, 0, NULL, 0, '2026-12-30 01:21:57.849108+00');
INSERT INTO grain_state VALUES ('limited', 'y', 1, 953899217335, 4, 7330968190962012790, 1, '["finished"]', 1, '2026-12-30 01:21:57.941203+00');
INSERT INTO grain_state VALUES ('limited', 'z', 0, 953899217335, 11, 0, 0, NULL, 0, '2026-12-30 01:21:57.968433+00');
INSERT INTO grain_state VALUES ('limited', 'x', 0, 953899217335, 12, 0, 0, NULL, 0, '2026-12-30 01:21:58.033093+00');
INSERT INTO grain_state VALUES ('limited', 'ada', 4, 953899217335, 3, 8866111631063127402, 0, NULL, 0, '2026-12-30 01:21:58.108137+00');
INSERT INTO grain_state VALUES ('limited', 'cy', 4, 953899217335, 10, 9200155765812687250, 0, NULL, 0, '2026-12-30 01:21:58.117404+00');
INSERT INTO grain_state VALUES ('limited', 'bob', 4, 953899217335, 9, 4070564900544018568, 0, NULL, 0, '2026-12-30 01:21:58.121378+00');
INSERT INTO grain_view VALUES ('released', 4333375466050059241, '\x7b22636c7573746572223a224f4c364641424d594e334833414b445942334146334b37514435222c2265706f6368223a313739383539333731333435322c227365616c223a22474641584536324b554957594834374236523333434454584f362d33222c226e6f6e6365223a22474641584536324b554957594834374236523333434454584f362d33222c227265766973696f6e223a322c226d6f6465223a22636f756e63696c222c226d656d62657273223a5b5d2c226265666f7265223a7b2265706f6368223a313739383539333731333335302c227365616c223a22474641584536324b554957594834374236523333434454584f362d32227d2c2270726576696f7573223a5b22474641584536324b554957594834374236523333434454584f36225d7d');
SELECT pg_catalog.setval('grain_event_position_seq', 6, true);
SELECT pg_catalog.setval('grain_outbox_position_seq', 32, true);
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
