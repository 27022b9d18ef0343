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
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (1, 'account', 'zoë/''1''', 1, 1, '{"Cents":1}', '2027-01-04 14:06:37.65733+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (2, 'account', 'zoë/''1''', 2, 1, '{"Cents":2}', '2027-01-04 14:06:37.66676+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (3, 'account', 'zoë/''1''', 3, 1, '{"Cents":3}', '2027-01-04 14:06:37.667699+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (4, 'account', 'zoë/''1''', 4, 1, '{"Cents":4}', '2027-01-04 14:06:37.668525+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (5, 'account', 'zoë/''1''', 5, 1, '{"Cents":5}', '2027-01-04 14:06:37.669851+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (6, 'account', 'zoë/''1''', 6, 1, '{"Cents":6}', '2027-01-04 14:06:37.670526+00');
INSERT INTO grain_hold VALUES ('OIT6VMUSQNW5UQM5AASGBKJUM4', 'fatal', 'Run', '2000-03-22 04:26:49.012+00', NULL, 8);
INSERT INTO grain_hold VALUES ('LAB7B2H2SNROO7O2PA4L2D6YYK', 'paused', 'Run', '2100-02-28 12:00:11.726+00', '2000-03-24 12:00:11.726+00', 0);
INSERT INTO grain_hold VALUES ('T4ZO7GT5SGXF7D4C3E5NLAXLKQ', 'paused', 'Run', '2100-02-28 12:00:11.726+00', '2000-03-24 12:00:11.726+00', 0);
INSERT INTO grain_hold VALUES ('F4GWFU7EOKDHIDFRT6HV7L2RTM', 'halted', 'Run', '2100-02-28 12:00:15.372+00', '2000-03-24 12:00:15.372+00', 0);
INSERT INTO grain_hold VALUES ('BPEE4HVTPW62PP3ZGMDQMJZCY6', 'halted', 'Run', '2100-02-28 12:00:15.372+00', '2000-03-24 12:00:15.372+00', 0);
INSERT INTO grain_hold VALUES ('JYA6UCYIMMTBOP762UYRRCHVXQ', 'limited', 'Run', '2100-02-28 12:00:20.881+00', '2000-03-24 12:00:20.881+00', 0);
INSERT INTO grain_hold VALUES ('KLOUPHLNUMM7KOLSKBLNIT66U7', 'limited', 'Run', '2100-02-28 12:00:21.881+00', '2000-03-24 12:00:21.881+00', 0);
INSERT INTO grain_hold VALUES ('HJMQR55JNJHYY6PCICCXHIVLYJ', 'limited', 'Run', '2100-02-28 12:00:23.881+00', '2000-03-24 12:00:23.881+00', 0);
INSERT INTO grain_hold VALUES ('JXV2TE5MGCC7T5OPRA37FMI6QO', 'limited', 'Run', '2100-02-28 12:00:24.881+00', '2000-03-24 12:00:24.881+00', 0);
INSERT INTO grain_hold VALUES ('6BRFTDKV4RTCIXGN3AT64Y7IL2', 'limited', 'Run', '2100-02-28 12:00:26.881+00', '2000-03-24 12:00:26.881+00', 0);
INSERT INTO grain_hold VALUES ('GSSCNTBQM5EHWHWJPTSAJ6RJHM', 'limited', 'Run', '2100-02-28 12:00:36.372+00', '2000-03-24 12:00:36.372+00', 0);
INSERT INTO grain_hold VALUES ('4GXC464GHOSCTRO4ONZL4ITM2U', 'grouped', 'Run', '2100-02-28 12:00:51.424+00', '2000-03-24 12:00:51.424+00', 0);
INSERT INTO grain_hold VALUES ('TM5JTR6JR7KFCDQTO5XCMSG4LD', 'grouped', 'Run', '2100-02-28 12:00:53.424+00', '2000-03-24 12:00:53.424+00', 0);
INSERT INTO grain_hold VALUES ('VXCOD2H5KXBYWBREL6SVO67XA6', 'grouped', 'Run', '2100-02-28 12:00:55.424+00', '2000-03-24 12:00:55.424+00', 0);
INSERT INTO grain_hold VALUES ('D7DWFJ42GZOOMGNW5ZE2KI2JXR', 'grouped', 'Run', '2100-02-28 12:00:57.424+00', '2000-03-24 12:00:57.424+00', 0);
INSERT INTO grain_hold VALUES ('BHVNBEE5Z332YLT5OBY4UVUGJQ', 'grouped', 'Run', '2100-02-28 12:00:59.424+00', '2000-03-24 12:00:59.424+00', 0);
INSERT INTO grain_hold VALUES ('N3TFE6LAHGE56B7XP5WIZYRRDP', 'slow', 'Run', '2100-02-28 12:05:03.65+00', '2000-03-24 12:05:03.65+00', 0);
INSERT INTO grain_hold VALUES ('PXDL34W5KAUT2D4UC5ICLPYWPM', 'slow', 'Run', '2100-02-28 12:05:05.65+00', '2000-03-24 12:05:05.65+00', 0);
INSERT INTO grain_index VALUES ('user', 'email', '', true);
INSERT INTO grain_index VALUES ('', '', '', true);
INSERT INTO grain_index VALUES ('user', 'rank', '', true);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x016c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e3038c9f4c3af7bdec70831cb42849b3482f86d875241a0e790587e9f48a4636f', 'zoë/''1''', true);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x017a6fc3ab406578616d706c652e636f6d0001', 'zoë/''1''', true);
INSERT INTO grain_index_entry VALUES ('user', 'rank', '\x017fffffffffffffff0000000000000002401fffffffffffff0100ff8000000025ca587200000007', 'zoë/''1''', false);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x01616461406578616d706c652e636f6d0001', 'ada', true);
INSERT INTO grain_index_entry VALUES ('user', 'rank', '\x0180000000000000030000000000000000bff80000000000000000007ffffff1886e090000000000', 'ada', false);
INSERT INTO grain_origin VALUES ('7726952897843851700 00000001 16397');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('T3HIXZLWK7QJXYUNHU3SWBPMON', 2, 'payer', 'zoë/''1''', 'payer', 'zoë/''1''', '', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit', '\x7b2243656e7473223a397d', '2027-01-04 14:06:37.461+00', false, '1990-02-03 04:05:06+00', 1, 'provider is down [failing since 1990-02-03T04:05:06.000000007Z until 2090-01-09T04:05:06.000000007Z]', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('2GXCGQYOKBSCJ53MXWZLVFN3MR', 3, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x77616974696e67', '2027-01-04 14:06:37.702+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('JBKKTHHBZCJM77Y7P7DSRL4DKC', 4, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit', '\x7b2243656e7473223a357d', '2027-01-04 14:06:37.702+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('SFQKSIPKDKVHW6UBLLXOAXRZEW', 7, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x68656c64206261636b', '2027-01-04 14:06:37.702+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('64QHSNM2LAESVJMMTHIN5HHZQE', 9, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x6e6f7420647565', '2126-12-11 14:06:37.702+00', true, '2126-12-11 14:06:37.702+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('7GMT5A76DQ5VPR53NLT2JZ6K24', 5, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'google.protobuf.StringValue', '\x0a0772657472696564', '2027-01-04 14:06:37.702+00', false, '1990-02-03 04:05:06+00', 3, 'busy', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('3KAW5CVEYZB2F3MEJECXOAQOPY', 6, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x7061726b6564', '2027-01-04 14:06:37.702+00', false, NULL, 10, 'broken', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('FSRLY3XWM7G2VUKTPKHBBJQLEJ', 8, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x64656c61796564', '2027-01-04 14:06:38.702+00', true, '1990-02-03 04:05:06+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('H5GXDLDMIXHM32NMQP2RGKOREF', 11, 'fatal', 'ada', 'fatal', 'x', 'Run', 'google.protobuf.StringValue', '\x0a046e657874', '2000-03-22 00:00:01.537+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('OIT6VMUSQNW5UQM5AASGBKJUM4', 10, 'fatal', 'ada', 'fatal', 'x', 'Run', 'google.protobuf.StringValue', '\x0a05666174616c', '2000-03-22 00:00:01.537+00', false, '2000-03-22 04:26:49.012+00', 1, 'the latest attempt is still running, or its member has crashed', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('6a674a2005bbf90-de12d09800', 13, 'calendar', 'waiting', 'calendar', 'waiting', 'Run', 'google.protobuf.StringValue', '\x0a0777616974696e67', '2000-03-23 08:00:00+00', true, '2000-03-24 18:07:57.759+00', 2, 'provider is down [failing since 2000-03-23T12:00:01.825Z until 2000-03-30T12:00:01.825Z]', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('LAB7B2H2SNROO7O2PA4L2D6YYK', 15, 'paused', 'ada', 'paused', 'x', 'Run', 'google.protobuf.StringValue', '\x0a056669727374', '2000-03-24 12:00:11.726+00', false, '2100-02-28 12:00:11.726+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('T4ZO7GT5SGXF7D4C3E5NLAXLKQ', 16, 'paused', 'bob', 'paused', 'y', 'Run', 'google.protobuf.StringValue', '\x0a056170617274', '2000-03-24 12:00:11.726+00', false, '2100-02-28 12:00:11.726+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('PBLPE6X4IFQEVRLVD7VYH7FU5O', 17, 'paused', 'ada', 'paused', 'x', 'Run', 'google.protobuf.StringValue', '\x0a067365636f6e64', '2000-03-24 12:00:11.726+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('WK4VVGCYTIU2SMBQZGYYUN5V5K', 20, 'halted', 'ada', 'halted', 'x', 'Run', 'google.protobuf.StringValue', '\x0a067365636f6e64', '2000-03-24 12:00:15.372+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('F4GWFU7EOKDHIDFRT6HV7L2RTM', 18, 'halted', 'ada', 'halted', 'x', 'Run', 'google.protobuf.StringValue', '\x0a056669727374', '2000-03-24 12:00:15.372+00', false, '2100-02-28 12:00:15.372+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('BPEE4HVTPW62PP3ZGMDQMJZCY6', 19, 'halted', 'bob', 'halted', 'y', 'Run', 'google.protobuf.StringValue', '\x0a056170617274', '2000-03-24 12:00:15.372+00', false, '2100-02-28 12:00:15.372+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('JYA6UCYIMMTBOP762UYRRCHVXQ', 23, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792031', '2000-03-24 12:00:20.881+00', false, '2100-02-28 12:00:20.881+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('KLOUPHLNUMM7KOLSKBLNIT66U7', 24, 'limited', 'ada', 'limited', 'z', 'Run', 'google.protobuf.StringValue', '\x0a076164612d7a2031', '2000-03-24 12:00:21.881+00', false, '2100-02-28 12:00:21.881+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('CUUM7QH6LXEDK5DOZ6XFWUXHWB', 25, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792032', '2000-03-24 12:00:22.881+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('HJMQR55JNJHYY6PCICCXHIVLYJ', 26, 'limited', 'bob', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a07626f622d782031', '2000-03-24 12:00:23.881+00', false, '2100-02-28 12:00:23.881+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('JXV2TE5MGCC7T5OPRA37FMI6QO', 27, 'limited', 'ada', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a076164612d792031', '2000-03-24 12:00:24.881+00', false, '2100-02-28 12:00:24.881+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('F4HNM3RIVWLXLHYX2Y4I6LR5VE', 28, 'limited', 'bob', 'limited', 'x', 'Other', 'google.protobuf.StringValue', '\x0a07626f622d782032', '2000-03-24 12:00:25.881+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('6BRFTDKV4RTCIXGN3AT64Y7IL2', 29, 'limited', 'cy', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a0663792d782031', '2000-03-24 12:00:26.881+00', false, '2100-02-28 12:00:26.881+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('NQVU2YMFQPL6KN2Z2DOEYBP7UL', 30, 'limited', 'ada', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a076164612d792032', '2000-03-24 12:00:27.881+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('ELUAOTMZRUV2SCXHVNNCVYO3RF', 31, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792033', '2000-03-24 12:00:28.881+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('I5AHTF2XOX2VXHGJNKF3PHRO6D', 32, 'limited', 'bob', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a07626f622d782033', '2000-03-24 12:00:29.881+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('GSSCNTBQM5EHWHWJPTSAJ6RJHM', 22, 'limited', 'bob', 'limited', 'z', 'Run', 'google.protobuf.StringValue', '\x0a0764656c61796564', '2000-03-24 12:00:35.881+00', true, '2100-02-28 12:00:36.372+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('RHXDHFXQO72FQWEXZHDYCEJZGJ', 33, 'grouped', 'ada', 'grouped', 'a/1', 'Run', 'google.protobuf.StringValue', '\x0a03612f31', '2000-03-24 12:00:47.424+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('V54XFY6DKTDDLV6MBTTKB34YQA', 34, 'grouped', 'ada', 'grouped', 'a/2', 'Run', 'google.protobuf.StringValue', '\x0a03612f32', '2000-03-24 12:00:49.424+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('4GXC464GHOSCTRO4ONZL4ITM2U', 35, 'grouped', 'ada', 'grouped', 'a/3', 'Run', 'google.protobuf.StringValue', '\x0a03612f33', '2000-03-24 12:00:51.424+00', false, '2100-02-28 12:00:51.424+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('TM5JTR6JR7KFCDQTO5XCMSG4LD', 36, 'grouped', 'ada', 'grouped', 'a/4', 'Run', 'google.protobuf.StringValue', '\x0a03612f34', '2000-03-24 12:00:53.424+00', false, '2100-02-28 12:00:53.424+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('VXCOD2H5KXBYWBREL6SVO67XA6', 37, 'grouped', 'ada', 'grouped', 'b/1', 'Run', 'google.protobuf.StringValue', '\x0a03622f31', '2000-03-24 12:00:55.424+00', false, '2100-02-28 12:00:55.424+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('D7DWFJ42GZOOMGNW5ZE2KI2JXR', 38, 'grouped', 'ada', 'grouped', 'b/2', 'Run', 'google.protobuf.StringValue', '\x0a03622f32', '2000-03-24 12:00:57.424+00', false, '2100-02-28 12:00:57.424+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('BHVNBEE5Z332YLT5OBY4UVUGJQ', 39, 'grouped', 'ada', 'grouped', 'c/1', 'Run', 'google.protobuf.StringValue', '\x0a03632f31', '2000-03-24 12:00:59.424+00', false, '2100-02-28 12:00:59.424+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('N3TFE6LAHGE56B7XP5WIZYRRDP', 41, 'slow', 'bob', 'slow', 'x', 'Run', 'google.protobuf.StringValue', '\x0a203031323838663465393965393133626633653565303162653833396338356666', '2000-03-24 12:05:03.65+00', false, '2100-02-28 12:05:03.65+00', 1, '', '00-01288f4e99e913bf3e5e01be839c85ff-2798e9a292b3fb9e-01');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('PXDL34W5KAUT2D4UC5ICLPYWPM', 42, 'slow', 'cy', 'slow', 'x', 'Run', 'google.protobuf.StringValue', '\x0a203134346532653839326339646566363630353263616163373632333934316439', '2000-03-24 12:05:05.65+00', false, '2100-02-28 12:05:05.65+00', 1, '', '00-144e2e892c9def66052caac7623941d9-d0d592b98c03937e-01');
INSERT INTO grain_pause VALUES ('paused', 'Run', '2000-03-24 12:00:10.15+00');
INSERT INTO grain_pause VALUES ('halted', '', '2000-03-24 12:00:13.726225+00');
INSERT INTO grain_reminder VALUES ('lease', 'zoë/''1''', 'protocluster-call Renew google.protobuf.StringValue CgRmbGF0', 3060800983492757038, 21, '2189-12-16 04:05:06+00', 946080000000, false, '2189-12-16 04:05:06+00');
INSERT INTO grain_reminder VALUES ('profile', 'zoë/''1''', 'once', 5888207883902422461, 28, '1990-02-03 04:05:06+00', 0, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('profile', 'zoë/''1''', 'yearly', 6898834378960673586, 28, '1990-02-03 04:05:06+00', 31536000000, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.StringValue CghvbmNlIOWQjQ', 9126386683549967330, 9, '1990-02-03 04:05:06+00', 0, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.StringValue CghyZXBlYXRlZA', 5018541132971612904, 9, '1990-02-03 04:05:06+00', 3153600000000, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.Int64Value CAc', 863664725542747320, 9, '2126-12-11 14:06:39.597+00', 0, false, '2126-12-11 14:06:39.597+00');
INSERT INTO grain_reminder VALUES ('calendar', 'monthly', 'protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5', 1028382598850512601, 29, '2000-03-26 07:00:00+00', 0, false, '2000-03-26 07:00:00+00');
INSERT INTO grain_reminder VALUES ('calendar', 'daily', 'protocluster-call Run google.protobuf.StringValue CgVkYWlseQ', 1591615143019475123, 17, '2000-03-25 08:00:00+00', 0, false, '2000-03-25 08:00:00+00');
INSERT INTO grain_reminder VALUES ('calendar', 'waiting', 'protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n', 5669681302656069517, 15, '2000-03-24 08:00:00+00', 0, false, '2000-03-24 12:00:45.944277+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '1dd9fb612aac31eccdb1690a1ce14107', '', '', NULL, '2126-12-11 14:06:37.673+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '5cf46cd89515601e0d2a3cc601e9b853', '40cd006d496b94854e954ebb8ddc640f', 'bool', '\x01', '2126-12-11 14:06:37.68+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '473287f8298dba7163a897908958f7c0', '48f9750cc46dc4aee3103ee8bb18c957', 'string', '\x68656c6c6f20796f757273656c66', '2126-12-11 14:06:37.694+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '04b84ba1d4f1d361b3c997cde2a41d0b', '762c65a892a23879bc538b8080736455', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.account', '\x7b2243656e7473223a352c224465706f73697473223a317d', '2126-12-11 14:06:37.695+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '3a38a479ca737fb6b69ac804b5d8f952', '18d7b574674248d58ff02ccc364f927b', 'google.protobuf.StringValue', '\x0a05736576656e', '2126-12-11 14:06:37.695+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '0b20e84baba9848393f7357c55be61cd', 'a68f53aebc219ad9f0534f54ff929de2', 'int64', '\x0200000000000000', '2126-12-11 14:06:37.696+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '5da3a4c7f117944275b4c8629c491640', '3de35689ac2f72bfbc8cffeb9b9c21f9', 'nil', NULL, '2126-12-11 14:06:37.696+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', 'ca00fccfb408989eddc401062c4d1219', 'c15df61061a34745994ee12a7416bd80', 'error', '\x080c120d70656e3a20736f6c64206f75742a1e121c2a666d742e777261704572726f720a70656e3a20736f6c64206f75742a1e121c2a6572726f72732e6572726f72537472696e670a736f6c64206f75743a00', '2126-12-11 14:06:37.697+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '073c1634c496cdb649d1afe0a312bbb4', '13caacb38e71c5fcd742f04ef5a57b8e', 'error', '\x080c123e727063206572726f723a20636f6465203d204661696c6564507265636f6e646974696f6e2064657363203d20696e73756666696369656e742066756e64732a2b0a11676f6f676c652e7270632e537461747573121608091212696e73756666696369656e742066756e64733a00', '2126-12-11 14:06:37.697+00');
INSERT INTO grain_reply VALUES ('shop', 'door', 'be5281d824ae880eb98760f66a2fc205', 'd2670daacb3cbd74e1818ac48b4106da', 'string', '\x73746f72656420616461', '2126-12-11 14:06:39.59+00');
INSERT INTO grain_reply VALUES ('shop', 'door', '6dcc48d8805ea4222b8746a6a2a66f53', 'd2670daacb3cbd74e1818ac48b4106da', 'string', '\x73746f726564207a6fc3ab', '2126-12-11 14:06:39.591+00');
INSERT INTO grain_reply VALUES ('paused', 'ada', '95baad5423e089a02beccedcd3e5554c', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:15.15+00');
INSERT INTO grain_reply VALUES ('paused', 'bob', '196e67e9e629a190d8a807ff1fea571c', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:16.726+00');
INSERT INTO grain_reply VALUES ('paused', 'ada', 'd680dc57145e086b43ea95f860613b8f', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:16.726+00');
INSERT INTO grain_reply VALUES ('halted', 'ada', '2801489220164034497518a1107d0c3e', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:18.726+00');
INSERT INTO grain_reply VALUES ('halted', 'bob', 'b3f74e73ff705d24776dbc1274efd4bc', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:20.372+00');
INSERT INTO grain_reply VALUES ('halted', 'ada', 'd01157f502da99ed5527dbce9a564650', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:20.372+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '49f4b9837d8046e3c0f9e9c134f73a09', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:22.372+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', 'fa93b221a69b4f598b6d4bac496afba2', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:25.881+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '3d8a7829a406cb189154e064861e2196', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:25.881+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '521e522691c83d3e699c65492734a9f2', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:26.881+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '009174b16cc9e069e1eefffbb2373cca', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:27.881+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '4850f18960792de1c7ea199d89560a6d', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:28.881+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', 'cdd0c00515abfdb71bbc068f18dfa38d', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:29.881+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '215ed7c6f4832c6365ee2efdaf7a1a3d', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:30.881+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', 'e6d64c8dfbefa9c6a9f446d6f432dafd', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:31.881+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', 'd9fd5af79cfa376c7066602e4174114d', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:32.881+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '8a9e87ff34481634cff0f14c58e83ddf', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:33.881+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '51343d0fcefefac603485b9e7794cc4a', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:34.881+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '39bd073868b0e92435f5cf0f6770b019', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:50.881+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '480637654f1aaba401f3913a3ae1d8e8', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:54.424+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', 'ddbac88d0164d8553f3be967d2cd129e', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:56.424+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '415d0ab193731f17901bdc55294539b9', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:58.424+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '49e48b1d81ed366ee0d6c33913229b34', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:00.424+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', 'b39dc2886cb07dd1482024b869c6425a', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:02.424+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '668dfec3b302b3aa3b441abc99fcbcbe', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:04.424+00');
INSERT INTO grain_reply VALUES ('slow', 'ada', 'e208c9782501120d4d922c566301cc49', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:05+00');
INSERT INTO grain_reply VALUES ('slow', 'bob', '3eac262ce892dd8a10662d9cee10fe00', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:08.65+00');
INSERT INTO grain_reply VALUES ('slow', 'cy', '2f3ae670eeb10ad0784b7fa7279ad5a0', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:10.65+00');
INSERT INTO grain_schedule VALUES ('lease', 'zoë/''1''', 'protocluster-call Renew google.protobuf.StringValue CgRmbGF0', true, '', '', 3060800983492757038, '2020-01-27 04:05:06+00', '');
INSERT INTO grain_schedule VALUES ('calendar', 'monthly', 'protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5', true, '30 12 26 * *', 'Asia/Kolkata', 1028382598850512601, NULL, '');
INSERT INTO grain_schedule VALUES ('calendar', 'waiting', 'protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n', true, '0 8 * * *', 'Europe/London', 5669681302656069517, '2000-03-23 08:00:00+00', '6a674a2005bbf90-de12d09800');
INSERT INTO grain_schedule VALUES ('calendar', 'daily', 'protocluster-call Run google.protobuf.StringValue CgVkYWlseQ', true, '0 9 * * *', 'Europe/Zurich', 1591615143019475123, '2000-03-24 08:00:00+00', '');
INSERT INTO grain_schema VALUES (1);
INSERT INTO grain_state VALUES ('clock', 'zoë/''1''', 1, 0, 0, 3950648146004003638, 0, NULL, 0, '2027-01-04 14:06:39.59746+00');
INSERT INTO grain_state VALUES ('lease', 'zoë/''1''', 4, 0, 0, 4456561755168884165, 1, '1', 3, '2027-01-04 14:06:37.294777+00');
INSERT INTO grain_state VALUES ('payer', 'zoë/''1''', 1, 0, 0, 2138812118685161358, 0, NULL, 0, '2027-01-04 14:06:37.463172+00');
INSERT INTO grain_state VALUES ('fatal', 'ada', 2, 953683200000, 2, 7675370960061412510, 0, NULL, 0, '2027-01-04 14:06:41.189435+00');
INSERT INTO grain_state VALUES ('profile', 'zoë/''1''', 3, 0, 0, 3016943930528575636, 2, '{"Name":"Zoë \"O''Neil\" 名","Number":4611686018427387905,"Tags":{"key":"AP8="},"Born":"1990-02-03T04:05:06.000000007Z"}', 1, '2027-01-04 14:06:37.650295+00');
INSERT INTO grain_state VALUES ('account', 'zoë/''1''', 6, 0, 0, 6532028293767317714, 1, '{"Cents":10,"Deposits":4}', 4, '2027-01-04 14:06:37.670526+00');
INSERT INTO grain_state VALUES ('fatal', 'x', 0, 953698145537, 3, 0, 0, NULL, 0, '2027-01-04 14:06:41.190152+00');
INSERT INTO grain_state VALUES ('calendar', 'monthly', 1, 953769600000, 6, 5781874927903862758, 0, NULL, 0, '2027-01-04 14:06:42.668434+00');
INSERT INTO grain_state VALUES ('shop', 'zoë/''1''', 9, 0, 0, 46349201981771477, 1, '7', 9, '2027-01-04 14:06:37.697522+00');
INSERT INTO grain_state VALUES ('sender', 'zoë/''1''', 1, 0, 0, 7983258248556767968, 0, NULL, 0, '2027-01-04 14:06:37.704084+00');
INSERT INTO grain_state VALUES ('protocluster.projection', 'projection-totals', 1, 0, 0, 518841188233703708, 1, '{"source":"account"}', 1, '2027-01-04 14:06:37.722906+00');
INSERT INTO grain_state VALUES ('projection-totals', '0', 1, 0, 0, 7049444632022343805, 1, '{"Position":6}', 1, '2027-01-04 14:06:37.730496+00');
INSERT INTO grain_state VALUES ('guestbook', 'zoë/''1''', 1, 1799071597777, 6, 5856632657110744225, 1, '[1799071597777]', 1, '2027-01-04 14:06:39.346418+00');
INSERT INTO grain_state VALUES ('user', 'zoë/''1''', 1, 0, 0, 8381451357187795054, 1, '{"Emails":["zoë@example.com","longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong"],"Rank":{"Level":-1,"Visits":2,"Score":-0.5,"Active":true,"Code":[0,255],"Since":"1990-02-03T04:05:06.000000007Z"}}', 1, '2027-01-04 14:06:39.561642+00');
INSERT INTO grain_state VALUES ('user', 'ada', 1, 0, 0, 3711934570996565771, 1, '{"Emails":["ada@example.com"],"Rank":{"Level":3,"Visits":0,"Score":1.5,"Active":false,"Code":[0,0],"Since":"0001-01-01T00:00:00Z"}}', 1, '2027-01-04 14:06:39.579113+00');
INSERT INTO grain_state VALUES ('shop', 'door', 2, 0, 0, 894732008713631, 1, '2', 2, '2027-01-04 14:06:39.592507+00');
INSERT INTO grain_state VALUES ('calendar', 'waiting', 2, 953899200150, 3, 8223709142003085563, 0, NULL, 0, '2027-01-04 14:06:42.830927+00');
INSERT INTO grain_state VALUES ('calendar', 'daily', 5, 953899200150, 7, 464957522007805947, 1, '["daily","daily"]', 5, '2027-01-04 14:06:43.03524+00');
INSERT INTO grain_state VALUES ('paused', 'x', 0, 953899210150, 5, 0, 0, NULL, 0, '2027-01-04 14:06:43.141019+00');
INSERT INTO grain_state VALUES ('paused', 'bob', 1, 953899210150, 4, 354297587908770724, 0, NULL, 0, '2027-01-04 14:06:43.145876+00');
INSERT INTO grain_state VALUES ('paused', 'ada', 2, 953899210150, 3, 2175647117766607741, 0, NULL, 0, '2027-01-04 14:06:43.151065+00');
INSERT INTO grain_state VALUES ('paused', 'y', 0, 953899210150, 6, 0, 0, NULL, 0, '2027-01-04 14:06:43.148248+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'paused/Run', 1, 0, 0, 2507199133731953471, 1, '{"paused":true}', 1, '2027-01-04 14:06:43.150274+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'paused/Run/places', 1, 0, 0, 2698394386873631032, 1, '{"waiting":true,"clock":"2000-03-24T12:00:12.2262255Z"}', 1, '2027-01-04 14:06:43.165023+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'slow/Run/places', 3, 0, 0, 1308256304145617960, 1, '{"members":{"LQSFSCLRWQAHK75HNRMJHRWRTA":{"epoch":953899500000,"serial":5,"limit":{"perSecond":0.008333333333333333}}},"waiting":true,"lastStart":"2000-03-24T12:05:01.650551304Z","refund":{"member":"LQSFSCLRWQAHK75HNRMJHRWRTA","serial":1},"clock":"2000-03-24T12:05:03.650551304Z"}', 3, '2027-01-04 14:06:43.499839+00');
INSERT INTO grain_state VALUES ('halted', 'bob', 1, 953899213726, 7, 8323684170075816165, 0, NULL, 0, '2027-01-04 14:06:43.203857+00');
INSERT INTO grain_state VALUES ('halted', 'x', 0, 953899213726, 8, 0, 0, NULL, 0, '2027-01-04 14:06:43.204324+00');
INSERT INTO grain_state VALUES ('halted', 'ada', 2, 953899213726, 6, 3153216869010156247, 0, NULL, 0, '2027-01-04 14:06:43.2047+00');
INSERT INTO grain_state VALUES ('halted', 'y', 0, 953899213726, 9, 0, 0, NULL, 0, '2027-01-04 14:06:43.211915+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'halted/Run', 1, 0, 0, 5678669463184617068, 1, '{"paused":true}', 1, '2027-01-04 14:06:43.218426+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'halted/Run/places', 1, 0, 0, 8022817202433104716, 1, '{"waiting":true,"clock":"2000-03-24T12:00:15.872320986Z"}', 1, '2027-01-04 14:06:43.232716+00');
INSERT INTO grain_state VALUES ('grouped', 'a/3', 0, 953899245881, 10, 0, 0, NULL, 0, '2027-01-04 14:06:43.403302+00');
INSERT INTO grain_state VALUES ('limited', 'y', 1, 953899217372, 2, 8553250468504335402, 1, '["finished"]', 1, '2027-01-04 14:06:43.24826+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'slow/Run', 1, 0, 0, 5063267760985747342, 1, '{"lastStart":"2000-03-24T12:05:01.650551304Z"}', 1, '2027-01-04 14:06:43.500774+00');
INSERT INTO grain_state VALUES ('slow', 'cy', 1, 953899500000, 10, 2712102384363926736, 0, NULL, 0, '2027-01-04 14:06:43.511238+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'limited/Run/places', 3, 0, 0, 2529490710682686119, 1, '{"members":{"SKJ2H4WQOIAVTUFARNKT3QC7VT":{"epoch":953899217372,"serial":5,"limit":{"perSecond":0.001}}},"waiting":true,"lastStart":"2000-03-24T12:00:18.88122297Z","refund":{"member":"SKJ2H4WQOIAVTUFARNKT3QC7VT","serial":1},"clock":"2000-03-24T12:00:20.88122297Z"}', 3, '2027-01-04 14:06:43.258323+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'limited/Run', 1, 0, 0, 4299708800257284891, 1, '{"lastStart":"2000-03-24T12:00:18.88122297Z"}', 1, '2027-01-04 14:06:43.259112+00');
INSERT INTO grain_state VALUES ('grouped', 'b/1', 0, 953899245881, 12, 0, 0, NULL, 0, '2027-01-04 14:06:43.430976+00');
INSERT INTO grain_state VALUES ('limited', 'z', 0, 953899217372, 11, 0, 0, NULL, 0, '2027-01-04 14:06:43.261904+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'grouped/Run/places', 4, 0, 0, 6906666282703232642, 1, '{"members":{"UJGBR7CJAGUTU7XXXMQ2GJ3CAJ":{"epoch":953899245881,"serial":18,"limit":{"inProgress":3,"perGroup":2},"places":{"a":2,"b":1},"unqueued":2}},"waiting":true,"lastStart":"2000-03-24T12:00:55.424202613Z","clock":"2000-03-24T12:00:55.424202613Z"}', 4, '2027-01-04 14:06:43.434198+00');
INSERT INTO grain_state VALUES ('limited', 'x', 0, 953899217372, 12, 0, 0, NULL, 0, '2027-01-04 14:06:43.276604+00');
INSERT INTO grain_state VALUES ('grouped', 'ada', 7, 953899245881, 2, 4648542388332028131, 0, NULL, 0, '2027-01-04 14:06:43.45207+00');
INSERT INTO grain_state VALUES ('grouped', 'c/1', 0, 953899245881, 14, 0, 0, NULL, 0, '2027-01-04 14:06:43.454147+00');
INSERT INTO grain_state VALUES ('limited', 'ada', 4, 953899217372, 1, 2052941196653668390, 0, NULL, 0, '2027-01-04 14:06:43.297131+00');
INSERT INTO grain_state VALUES ('limited', 'cy', 4, 953899217372, 10, 2948415879552439688, 0, NULL, 0, '2027-01-04 14:06:43.302515+00');
INSERT INTO grain_state VALUES ('limited', 'bob', 4, 953899217372, 9, 7361154738168189221, 0, NULL, 0, '2027-01-04 14:06:43.305115+00');
INSERT INTO grain_state VALUES ('slow', 'ada', 1, 953899500000, 7, 8527937154402667544, 0, NULL, 0, '2027-01-04 14:06:43.490692+00');
INSERT INTO grain_state VALUES ('grouped', 'a/1', 0, 953899245881, 3, 0, 0, NULL, 0, '2027-01-04 14:06:43.378656+00');
INSERT INTO grain_state VALUES ('slow', 'x', 1, 953899500000, 8, 8119435060508811585, 1, '["cd7e0a6f44eb0fe77535678f81650b95"]', 1, '2027-01-04 14:06:43.49472+00');
INSERT INTO grain_state VALUES ('slow', 'bob', 1, 953899500000, 9, 4443070862355397753, 0, NULL, 0, '2027-01-04 14:06:43.499218+00');
INSERT INTO grain_state VALUES ('grouped', 'a/2', 0, 953899245881, 9, 0, 0, NULL, 0, '2027-01-04 14:06:43.393509+00');
INSERT INTO grain_state VALUES ('grouped', 'a/4', 0, 953899245881, 11, 0, 0, NULL, 0, '2027-01-04 14:06:43.417606+00');
INSERT INTO grain_state VALUES ('grouped', 'b/2', 0, 953899245881, 13, 0, 0, NULL, 0, '2027-01-04 14:06:43.445548+00');
INSERT INTO grain_view VALUES ('released', 1216558390565811242, '\x7b22636c7573746572223a224a483356535233414646414945484f3235574837323744355443222c2265706f6368223a313739393037313539393435332c227365616c223a22325a524f434157495a4c364c4c484e46484357514851473635452d33222c226e6f6e6365223a22325a524f434157495a4c364c4c484e46484357514851473635452d33222c227265766973696f6e223a322c226d6f6465223a22636f756e63696c222c226d656d62657273223a5b5d2c226265666f7265223a7b2265706f6368223a313739393037313539393334362c227365616c223a22325a524f434157495a4c364c4c484e46484357514851473635452d32227d2c2270726576696f7573223a5b22325a524f434157495a4c364c4c484e4648435751485147363545225d7d');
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
