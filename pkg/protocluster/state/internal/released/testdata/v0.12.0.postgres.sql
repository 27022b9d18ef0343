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
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (1, 'account', 'zoë/''1''', 1, 1, '{"Cents":1}', '2027-01-02 08:08:44.508632+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (2, 'account', 'zoë/''1''', 2, 1, '{"Cents":2}', '2027-01-02 08:08:44.523101+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (3, 'account', 'zoë/''1''', 3, 1, '{"Cents":3}', '2027-01-02 08:08:44.527056+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (4, 'account', 'zoë/''1''', 4, 1, '{"Cents":4}', '2027-01-02 08:08:44.530788+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (5, 'account', 'zoë/''1''', 5, 1, '{"Cents":5}', '2027-01-02 08:08:44.535038+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (6, 'account', 'zoë/''1''', 6, 1, '{"Cents":6}', '2027-01-02 08:08:44.535671+00');
INSERT INTO grain_hold VALUES ('7BTOFILPIEMOLS534HBFH6FSAE', 'fatal', 'Run', '2000-03-22 04:29:14.401+00', NULL, 8);
INSERT INTO grain_hold VALUES ('KB276T5J5ESMUX3DBTM7QINLDV', 'paused', 'Run', '2100-02-28 12:00:11.66+00', '2000-03-24 12:00:11.66+00', 0);
INSERT INTO grain_hold VALUES ('Z6XYNTXOXC3IPXRMD7K2FCY52E', 'paused', 'Run', '2100-02-28 12:00:11.66+00', '2000-03-24 12:00:11.66+00', 0);
INSERT INTO grain_hold VALUES ('TO4UXJSMWCLYPXGW6MH4GEONDA', 'halted', 'Run', '2100-02-28 12:00:15.198+00', '2000-03-24 12:00:15.198+00', 0);
INSERT INTO grain_hold VALUES ('HBZZ7G22UTHRIFBV67FOX2UONM', 'halted', 'Run', '2100-02-28 12:00:15.198+00', '2000-03-24 12:00:15.198+00', 0);
INSERT INTO grain_hold VALUES ('2QNGMXVQMQ6T2Z7UTFSLIVS25P', 'limited', 'Run', '2100-02-28 12:00:20.832+00', '2000-03-24 12:00:20.832+00', 0);
INSERT INTO grain_hold VALUES ('O2YYURNAE3NDTIZJKG5V4H3WIQ', 'limited', 'Run', '2100-02-28 12:00:21.832+00', '2000-03-24 12:00:21.832+00', 0);
INSERT INTO grain_hold VALUES ('Y6QP7FWOZRSYHBQ2MZHP6ELRHJ', 'limited', 'Run', '2100-02-28 12:00:23.832+00', '2000-03-24 12:00:23.832+00', 0);
INSERT INTO grain_hold VALUES ('MHYJXCAPSZRTQDKKNVTPNU27YU', 'limited', 'Run', '2100-02-28 12:00:24.832+00', '2000-03-24 12:00:24.832+00', 0);
INSERT INTO grain_hold VALUES ('IBCEX3VXOGWQRBHZXJHEPA7M25', 'limited', 'Run', '2100-02-28 12:00:26.832+00', '2000-03-24 12:00:26.832+00', 0);
INSERT INTO grain_hold VALUES ('XQH6U4IZLK5AELLI72E2SJXJR6', 'limited', 'Run', '2100-02-28 12:00:36.198+00', '2000-03-24 12:00:36.198+00', 0);
INSERT INTO grain_hold VALUES ('K5Z7B75DXQDQKGC4U57FWA64IT', 'grouped', 'Run', '2100-02-28 12:00:51.533+00', '2000-03-24 12:00:51.533+00', 0);
INSERT INTO grain_hold VALUES ('SZLFCMC3ZETWUHJWX4SBPDT3QE', 'grouped', 'Run', '2100-02-28 12:00:53.533+00', '2000-03-24 12:00:53.533+00', 0);
INSERT INTO grain_hold VALUES ('V2WGIPNNTNBNW7XYEEHFNUOJFI', 'grouped', 'Run', '2100-02-28 12:00:55.533+00', '2000-03-24 12:00:55.533+00', 0);
INSERT INTO grain_hold VALUES ('L3D47YOLZ5DNIAEIXAO3FY3FTE', 'grouped', 'Run', '2100-02-28 12:00:57.533+00', '2000-03-24 12:00:57.533+00', 0);
INSERT INTO grain_hold VALUES ('ZOA6LT3W5CDTZRLUO5DE3K6UOD', 'grouped', 'Run', '2100-02-28 12:00:59.533+00', '2000-03-24 12:00:59.533+00', 0);
INSERT INTO grain_hold VALUES ('JGEQJ7QM47WIYYEHVKLD7FQMDU', 'slow', 'Run', '2100-02-28 12:05:03.558+00', '2000-03-24 12:05:03.558+00', 0);
INSERT INTO grain_hold VALUES ('L3LLBRL2DHJ6IQWWMAWESPQDT2', 'slow', 'Run', '2100-02-28 12:05:05.558+00', '2000-03-24 12:05:05.558+00', 0);
INSERT INTO grain_index VALUES ('user', 'email', '', true);
INSERT INTO grain_index VALUES ('', '', '', true);
INSERT INTO grain_index VALUES ('user', 'rank', '', true);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x016c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e3038c9f4c3af7bdec70831cb42849b3482f86d875241a0e790587e9f48a4636f', 'zoë/''1''', true);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x017a6fc3ab406578616d706c652e636f6d0001', 'zoë/''1''', true);
INSERT INTO grain_index_entry VALUES ('user', 'rank', '\x017fffffffffffffff0000000000000002401fffffffffffff0100ff8000000025ca587200000007', 'zoë/''1''', false);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x01616461406578616d706c652e636f6d0001', 'ada', true);
INSERT INTO grain_index_entry VALUES ('user', 'rank', '\x0180000000000000030000000000000000bff80000000000000000007ffffff1886e090000000000', 'ada', false);
INSERT INTO grain_origin VALUES ('7726118948044256096 00000001 16397');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('2XGUEMSZADTIGZ2WQSDR5U2SQ2', 2, 'payer', 'zoë/''1''', 'payer', 'zoë/''1''', '', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit', '\x7b2243656e7473223a397d', '2027-01-02 08:08:44.316+00', false, '1990-02-03 04:05:06+00', 1, 'provider is down [failing since 1990-02-03T04:05:06.000000007Z until 2090-01-09T04:05:06.000000007Z]', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('VWEBJUQWYOKLQYCO2LBWYWNQQA', 3, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x77616974696e67', '2027-01-02 08:08:44.571+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('2YVGSVABVS6ZAQVDJP6UNHQQLJ', 4, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit', '\x7b2243656e7473223a357d', '2027-01-02 08:08:44.571+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('IROCGSOAIKXSBKTNE3H47L3WJL', 7, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x68656c64206261636b', '2027-01-02 08:08:44.571+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('B3GAIBIWRLZFZR27TN7RJWSPWR', 9, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x6e6f7420647565', '2126-12-09 08:08:44.571+00', true, '2126-12-09 08:08:44.571+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('BX7J2YR7N663S5UWZWEDNNZXOP', 5, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'google.protobuf.StringValue', '\x0a0772657472696564', '2027-01-02 08:08:44.571+00', false, '1990-02-03 04:05:06+00', 3, 'busy', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('OB5DFTW6JWGLMHOTLIUOEDM65K', 6, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x7061726b6564', '2027-01-02 08:08:44.571+00', false, NULL, 10, 'broken', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('35I4KZEJOYAB6VYEXYLUM6MSIX', 8, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x64656c61796564', '2027-01-02 08:08:45.571+00', true, '1990-02-03 04:05:06+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('EQ6TTCS5B74NQPNYATZ2L6JBU5', 11, 'fatal', 'ada', 'fatal', 'x', 'Run', 'google.protobuf.StringValue', '\x0a046e657874', '2000-03-22 00:00:01.676+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('7BTOFILPIEMOLS534HBFH6FSAE', 10, 'fatal', 'ada', 'fatal', 'x', 'Run', 'google.protobuf.StringValue', '\x0a05666174616c', '2000-03-22 00:00:01.676+00', false, '2000-03-22 04:29:14.401+00', 1, 'the latest attempt is still running, or its member has crashed', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('b162adf95009699-de12d09800', 12, 'calendar', 'waiting', 'calendar', 'waiting', 'Run', 'google.protobuf.StringValue', '\x0a0777616974696e67', '2000-03-23 08:00:00+00', true, '2000-03-24 18:05:07.142+00', 2, 'provider is down [failing since 2000-03-23T12:00:01.653Z until 2000-03-30T12:00:01.653Z]', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('TPC5BJFXYAVYYMX5RMHBPDVIRP', 17, 'paused', 'ada', 'paused', 'x', 'Run', 'google.protobuf.StringValue', '\x0a067365636f6e64', '2000-03-24 12:00:11.66+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('KB276T5J5ESMUX3DBTM7QINLDV', 15, 'paused', 'ada', 'paused', 'x', 'Run', 'google.protobuf.StringValue', '\x0a056669727374', '2000-03-24 12:00:11.66+00', false, '2100-02-28 12:00:11.66+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('Z6XYNTXOXC3IPXRMD7K2FCY52E', 16, 'paused', 'bob', 'paused', 'y', 'Run', 'google.protobuf.StringValue', '\x0a056170617274', '2000-03-24 12:00:11.66+00', false, '2100-02-28 12:00:11.66+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('TO4UXJSMWCLYPXGW6MH4GEONDA', 18, 'halted', 'ada', 'halted', 'x', 'Run', 'google.protobuf.StringValue', '\x0a056669727374', '2000-03-24 12:00:15.198+00', false, '2100-02-28 12:00:15.198+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('HBZZ7G22UTHRIFBV67FOX2UONM', 19, 'halted', 'bob', 'halted', 'y', 'Run', 'google.protobuf.StringValue', '\x0a056170617274', '2000-03-24 12:00:15.198+00', false, '2100-02-28 12:00:15.198+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('HUXKLZTKCPXJW4R3V45X5PZADR', 20, 'halted', 'ada', 'halted', 'x', 'Run', 'google.protobuf.StringValue', '\x0a067365636f6e64', '2000-03-24 12:00:15.198+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('2QNGMXVQMQ6T2Z7UTFSLIVS25P', 23, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792031', '2000-03-24 12:00:20.832+00', false, '2100-02-28 12:00:20.832+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('O2YYURNAE3NDTIZJKG5V4H3WIQ', 24, 'limited', 'ada', 'limited', 'z', 'Run', 'google.protobuf.StringValue', '\x0a076164612d7a2031', '2000-03-24 12:00:21.832+00', false, '2100-02-28 12:00:21.832+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('7SBMUCTO5P6LKKUFRFTE7CHEVZ', 25, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792032', '2000-03-24 12:00:22.832+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('Y6QP7FWOZRSYHBQ2MZHP6ELRHJ', 26, 'limited', 'bob', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a07626f622d782031', '2000-03-24 12:00:23.832+00', false, '2100-02-28 12:00:23.832+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('MHYJXCAPSZRTQDKKNVTPNU27YU', 27, 'limited', 'ada', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a076164612d792031', '2000-03-24 12:00:24.832+00', false, '2100-02-28 12:00:24.832+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('5W6ZVS6QKOFS3XEZO4F2JJJS5D', 28, 'limited', 'bob', 'limited', 'x', 'Other', 'google.protobuf.StringValue', '\x0a07626f622d782032', '2000-03-24 12:00:25.832+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('IBCEX3VXOGWQRBHZXJHEPA7M25', 29, 'limited', 'cy', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a0663792d782031', '2000-03-24 12:00:26.832+00', false, '2100-02-28 12:00:26.832+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('VKGWC7J7N33KRINAFKOCTIIB74', 30, 'limited', 'ada', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a076164612d792032', '2000-03-24 12:00:27.832+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('OMISNUFMATA3MAFJLDTPFRI6V4', 31, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792033', '2000-03-24 12:00:28.832+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('DV63VURJCQCLFVF6BTMSOL3KGM', 32, 'limited', 'bob', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a07626f622d782033', '2000-03-24 12:00:29.832+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('XQH6U4IZLK5AELLI72E2SJXJR6', 22, 'limited', 'bob', 'limited', 'z', 'Run', 'google.protobuf.StringValue', '\x0a0764656c61796564', '2000-03-24 12:00:35.832+00', true, '2100-02-28 12:00:36.198+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('A3NN52MORSOMARRZNVRMQ5HDQY', 33, 'grouped', 'ada', 'grouped', 'a/1', 'Run', 'google.protobuf.StringValue', '\x0a03612f31', '2000-03-24 12:00:47.533+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('5W3SYGFU5VCCMWP5XX6UV7UAV6', 34, 'grouped', 'ada', 'grouped', 'a/2', 'Run', 'google.protobuf.StringValue', '\x0a03612f32', '2000-03-24 12:00:49.533+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('K5Z7B75DXQDQKGC4U57FWA64IT', 35, 'grouped', 'ada', 'grouped', 'a/3', 'Run', 'google.protobuf.StringValue', '\x0a03612f33', '2000-03-24 12:00:51.533+00', false, '2100-02-28 12:00:51.533+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('SZLFCMC3ZETWUHJWX4SBPDT3QE', 36, 'grouped', 'ada', 'grouped', 'a/4', 'Run', 'google.protobuf.StringValue', '\x0a03612f34', '2000-03-24 12:00:53.533+00', false, '2100-02-28 12:00:53.533+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('V2WGIPNNTNBNW7XYEEHFNUOJFI', 37, 'grouped', 'ada', 'grouped', 'b/1', 'Run', 'google.protobuf.StringValue', '\x0a03622f31', '2000-03-24 12:00:55.533+00', false, '2100-02-28 12:00:55.533+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('L3D47YOLZ5DNIAEIXAO3FY3FTE', 38, 'grouped', 'ada', 'grouped', 'b/2', 'Run', 'google.protobuf.StringValue', '\x0a03622f32', '2000-03-24 12:00:57.533+00', false, '2100-02-28 12:00:57.533+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('ZOA6LT3W5CDTZRLUO5DE3K6UOD', 39, 'grouped', 'ada', 'grouped', 'c/1', 'Run', 'google.protobuf.StringValue', '\x0a03632f31', '2000-03-24 12:00:59.533+00', false, '2100-02-28 12:00:59.533+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('JGEQJ7QM47WIYYEHVKLD7FQMDU', 41, 'slow', 'bob', 'slow', 'x', 'Run', 'google.protobuf.StringValue', '\x0a203136643166326132356339326337633633323035613034643835366532663762', '2000-03-24 12:05:03.558+00', false, '2100-02-28 12:05:03.558+00', 1, '', '00-16d1f2a25c92c7c63205a04d856e2f7b-c74a426511b23ea0-01');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('L3LLBRL2DHJ6IQWWMAWESPQDT2', 42, 'slow', 'cy', 'slow', 'x', 'Run', 'google.protobuf.StringValue', '\x0a203263323463646362653261376161616634396337333566393333343562646266', '2000-03-24 12:05:05.558+00', false, '2100-02-28 12:05:05.558+00', 1, '', '00-2c24cdcbe2a7aaaf49c735f93345bdbf-5d00598436827e28-01');
INSERT INTO grain_pause VALUES ('paused', 'Run', '2000-03-24 12:00:10.15+00');
INSERT INTO grain_pause VALUES ('halted', '', '2000-03-24 12:00:13.660655+00');
INSERT INTO grain_reminder VALUES ('lease', 'zoë/''1''', 'protocluster-call Renew google.protobuf.StringValue CgRmbGF0', 3537125599674381811, 21, '2189-12-16 04:05:06+00', 946080000000, false, '2189-12-16 04:05:06+00');
INSERT INTO grain_reminder VALUES ('profile', 'zoë/''1''', 'once', 3571049000953757028, 28, '1990-02-03 04:05:06+00', 0, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('profile', 'zoë/''1''', 'yearly', 8611667982735305254, 28, '1990-02-03 04:05:06+00', 31536000000, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.StringValue CghvbmNlIOWQjQ', 3632128070512465968, 9, '1990-02-03 04:05:06+00', 0, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.StringValue CghyZXBlYXRlZA', 2478542000360250144, 9, '1990-02-03 04:05:06+00', 3153600000000, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.Int64Value CAc', 5322644029678806309, 9, '2126-12-09 08:08:46.643+00', 0, false, '2126-12-09 08:08:46.643+00');
INSERT INTO grain_reminder VALUES ('calendar', 'monthly', 'protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5', 3217793835454241462, 29, '2000-03-26 07:00:00+00', 0, false, '2000-03-26 07:00:00+00');
INSERT INTO grain_reminder VALUES ('calendar', 'daily', 'protocluster-call Run google.protobuf.StringValue CgVkYWlseQ', 6700770902710905348, 17, '2000-03-25 08:00:00+00', 0, false, '2000-03-25 08:00:00+00');
INSERT INTO grain_reminder VALUES ('calendar', 'waiting', 'protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n', 2807385934762067643, 15, '2000-03-24 08:00:00+00', 0, false, '2000-03-24 12:00:53.234384+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '1dd9fb612aac31eccdb1690a1ce14107', '', '', NULL, '2126-12-09 08:08:44.541+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '5cf46cd89515601e0d2a3cc601e9b853', '40cd006d496b94854e954ebb8ddc640f', 'bool', '\x01', '2126-12-09 08:08:44.549+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '473287f8298dba7163a897908958f7c0', '48f9750cc46dc4aee3103ee8bb18c957', 'string', '\x68656c6c6f20796f757273656c66', '2126-12-09 08:08:44.561+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '04b84ba1d4f1d361b3c997cde2a41d0b', '762c65a892a23879bc538b8080736455', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.account', '\x7b2243656e7473223a352c224465706f73697473223a317d', '2126-12-09 08:08:44.562+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '3a38a479ca737fb6b69ac804b5d8f952', '18d7b574674248d58ff02ccc364f927b', 'google.protobuf.StringValue', '\x0a05736576656e', '2126-12-09 08:08:44.563+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '0b20e84baba9848393f7357c55be61cd', 'a68f53aebc219ad9f0534f54ff929de2', 'int64', '\x0200000000000000', '2126-12-09 08:08:44.565+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '5da3a4c7f117944275b4c8629c491640', '3de35689ac2f72bfbc8cffeb9b9c21f9', 'nil', NULL, '2126-12-09 08:08:44.565+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', 'ca00fccfb408989eddc401062c4d1219', 'c15df61061a34745994ee12a7416bd80', 'error', '\x080c120d70656e3a20736f6c64206f75742a1e121c2a666d742e777261704572726f720a70656e3a20736f6c64206f75742a1e121c2a6572726f72732e6572726f72537472696e670a736f6c64206f75743a00', '2126-12-09 08:08:44.567+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '073c1634c496cdb649d1afe0a312bbb4', '13caacb38e71c5fcd742f04ef5a57b8e', 'error', '\x080c123e727063206572726f723a20636f6465203d204661696c6564507265636f6e646974696f6e2064657363203d20696e73756666696369656e742066756e64732a2b0a11676f6f676c652e7270632e537461747573121608091212696e73756666696369656e742066756e64733a00', '2126-12-09 08:08:44.569+00');
INSERT INTO grain_reply VALUES ('shop', 'door', 'be5281d824ae880eb98760f66a2fc205', 'd2670daacb3cbd74e1818ac48b4106da', 'string', '\x73746f72656420616461', '2126-12-09 08:08:46.629+00');
INSERT INTO grain_reply VALUES ('shop', 'door', '6dcc48d8805ea4222b8746a6a2a66f53', 'd2670daacb3cbd74e1818ac48b4106da', 'string', '\x73746f726564207a6fc3ab', '2126-12-09 08:08:46.631+00');
INSERT INTO grain_reply VALUES ('paused', 'ada', '7934e29bbc17127f32a42e33ce6ed267', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:15.15+00');
INSERT INTO grain_reply VALUES ('paused', 'bob', 'c15332e0f0df08a3e95b5fdb7f35482a', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:16.66+00');
INSERT INTO grain_reply VALUES ('paused', 'ada', '490f57622c3b6c4894f14d6366280c51', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:16.66+00');
INSERT INTO grain_reply VALUES ('halted', 'ada', '911ddac98b60f21ae5060d4af2b4327d', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:18.66+00');
INSERT INTO grain_reply VALUES ('halted', 'bob', '00d61b5fc1bea25e94c4f00ea9142af1', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:20.198+00');
INSERT INTO grain_reply VALUES ('halted', 'ada', '4e8ec064edc1032a162cda2c8918e7e6', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:20.198+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '46cd8464bdff17ba6772f8c70181d6e1', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:22.198+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '8be4ff443b0558d1b5bdeb279eb27bb2', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:25.832+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', 'f8a4b68a47ab35695fae2a03087e39de', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:25.832+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', 'ff05dd7bfe1f1e9a67862f0a1888df91', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:26.832+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '38c33b17dbd89a5135df28c6d993b9e8', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:27.832+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '752c7f5a657148441e4b0dc6fa48dae1', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:28.832+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '8f46eeac38759042e0a30f65a8c43411', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:29.832+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', 'fcb63ab014c2035bcd458614c323851d', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:30.832+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '019c9290e4708915d9caf81d5842dcbb', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:31.832+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '64ae9a3d45a45fb9ef48dcb66eaa2daf', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:32.832+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', 'c25b083578d62eeb03aeabd22bb36e3e', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:33.832+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', 'ae4ebf9f8c9c69afb34d2f360669146c', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:34.832+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '3d1cfaab46994226963ca40f7feaafa1', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:50.832+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', 'ac64aa53ec92f150744d61bea40d846f', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:54.533+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '002d6fe87535ee720663754fe63b0149', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:56.533+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', 'f7800f2a06a78dc3c13a53b20244338f', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:58.533+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', 'b40d868af014821c3c6d497e9642abb9', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:00.533+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '4a48ed1fd65dd8c257848a3edc138007', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:02.533+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '6e9b7e3ddb526a8c04f35566694314b4', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:04.533+00');
INSERT INTO grain_reply VALUES ('slow', 'ada', 'c0cba884e7e58e42d7855ca9db69ddd5', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:05+00');
INSERT INTO grain_reply VALUES ('slow', 'bob', '7a712f6ec27d68c5d0d27a50c6ff2b9e', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:08.558+00');
INSERT INTO grain_reply VALUES ('slow', 'cy', 'fdd858046d29d464dd0ec1ebfa40f362', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:10.558+00');
INSERT INTO grain_schedule VALUES ('lease', 'zoë/''1''', 'protocluster-call Renew google.protobuf.StringValue CgRmbGF0', true, '', '', 3537125599674381811, '2020-01-27 04:05:06+00', '');
INSERT INTO grain_schedule VALUES ('calendar', 'monthly', 'protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5', true, '30 12 26 * *', 'Asia/Kolkata', 3217793835454241462, NULL, '');
INSERT INTO grain_schedule VALUES ('calendar', 'waiting', 'protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n', true, '0 8 * * *', 'Europe/London', 2807385934762067643, '2000-03-23 08:00:00+00', 'b162adf95009699-de12d09800');
INSERT INTO grain_schedule VALUES ('calendar', 'daily', 'protocluster-call Run google.protobuf.StringValue CgVkYWlseQ', true, '0 9 * * *', 'Europe/Zurich', 6700770902710905348, '2000-03-24 08:00:00+00', '');
INSERT INTO grain_schema VALUES (1);
INSERT INTO grain_state VALUES ('clock', 'zoë/''1''', 1, 0, 0, 6005071855529640527, 0, NULL, 0, '2027-01-02 08:08:46.645572+00');
INSERT INTO grain_state VALUES ('lease', 'zoë/''1''', 4, 0, 0, 6913160963294841292, 1, '1', 3, '2027-01-02 08:08:44.133328+00');
INSERT INTO grain_state VALUES ('payer', 'zoë/''1''', 1, 0, 0, 3001491281991681701, 0, NULL, 0, '2027-01-02 08:08:44.319422+00');
INSERT INTO grain_state VALUES ('fatal', 'ada', 2, 953683200000, 4, 7512632107008238057, 0, NULL, 0, '2027-01-02 08:08:48.494125+00');
INSERT INTO grain_state VALUES ('profile', 'zoë/''1''', 3, 0, 0, 4637661124920597714, 2, '{"Name":"Zoë \"O''Neil\" 名","Number":4611686018427387905,"Tags":{"key":"AP8="},"Born":"1990-02-03T04:05:06.000000007Z"}', 1, '2027-01-02 08:08:44.501558+00');
INSERT INTO grain_state VALUES ('account', 'zoë/''1''', 6, 0, 0, 6532028293762272216, 1, '{"Cents":10,"Deposits":4}', 4, '2027-01-02 08:08:44.535671+00');
INSERT INTO grain_state VALUES ('fatal', 'x', 0, 953698145676, 1, 0, 0, NULL, 0, '2027-01-02 08:08:48.490223+00');
INSERT INTO grain_state VALUES ('shop', 'zoë/''1''', 9, 0, 0, 5347715523826244835, 1, '7', 9, '2027-01-02 08:08:44.569298+00');
INSERT INTO grain_state VALUES ('sender', 'zoë/''1''', 1, 0, 0, 1797669904854376868, 0, NULL, 0, '2027-01-02 08:08:44.572412+00');
INSERT INTO grain_state VALUES ('protocluster.projection', 'projection-totals', 1, 0, 0, 5209008208594835409, 1, '{"source":"account"}', 1, '2027-01-02 08:08:44.601449+00');
INSERT INTO grain_state VALUES ('projection-totals', '0', 1, 0, 0, 2589775226157736796, 1, '{"Position":6}', 1, '2027-01-02 08:08:44.60347+00');
INSERT INTO grain_state VALUES ('guestbook', 'zoë/''1''', 1, 1798877324673, 29, 6940300137100963295, 1, '[1798877324673]', 1, '2027-01-02 08:08:46.380482+00');
INSERT INTO grain_state VALUES ('user', 'zoë/''1''', 1, 0, 0, 7738646661857802044, 1, '{"Emails":["zoë@example.com","longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong"],"Rank":{"Level":-1,"Visits":2,"Score":-0.5,"Active":true,"Code":[0,255],"Since":"1990-02-03T04:05:06.000000007Z"}}', 1, '2027-01-02 08:08:46.610184+00');
INSERT INTO grain_state VALUES ('user', 'ada', 1, 0, 0, 1614260714402228453, 1, '{"Emails":["ada@example.com"],"Rank":{"Level":3,"Visits":0,"Score":1.5,"Active":false,"Code":[0,0],"Since":"0001-01-01T00:00:00Z"}}', 1, '2027-01-02 08:08:46.625669+00');
INSERT INTO grain_state VALUES ('calendar', 'monthly', 1, 953769600000, 8, 4398243984775090428, 0, NULL, 0, '2027-01-02 08:08:50.493768+00');
INSERT INTO grain_state VALUES ('shop', 'door', 2, 0, 0, 7000168072004389659, 1, '2', 2, '2027-01-02 08:08:46.639137+00');
INSERT INTO grain_state VALUES ('calendar', 'daily', 5, 953899200150, 3, 3795812272013223386, 1, '["daily","daily"]', 5, '2027-01-02 08:08:50.956397+00');
INSERT INTO grain_state VALUES ('calendar', 'waiting', 2, 953899200150, 4, 3428368505605578777, 0, NULL, 0, '2027-01-02 08:08:50.654895+00');
INSERT INTO grain_state VALUES ('paused', 'x', 0, 953899210150, 3, 0, 0, NULL, 0, '2027-01-02 08:08:51.14315+00');
INSERT INTO grain_state VALUES ('paused', 'bob', 1, 953899210150, 4, 3035128374366560184, 0, NULL, 0, '2027-01-02 08:08:51.146732+00');
INSERT INTO grain_state VALUES ('paused', 'ada', 2, 953899210150, 2, 5356341062202679874, 0, NULL, 0, '2027-01-02 08:08:51.148611+00');
INSERT INTO grain_state VALUES ('paused', 'y', 0, 953899210150, 5, 0, 0, NULL, 0, '2027-01-02 08:08:51.151221+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'paused/Run', 1, 0, 0, 8843570674640272559, 1, '{"paused":true}', 1, '2027-01-02 08:08:51.171906+00');
INSERT INTO grain_state VALUES ('limited', 'y', 1, 953899217198, 7, 5724158182690039987, 1, '["finished"]', 1, '2027-01-02 08:08:51.320959+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'limited/Run/places', 3, 0, 0, 1508964048443658549, 1, '{"members":{"QPHA3VAABIVPUGTH5EUZS5YNWV":{"epoch":953899217198,"serial":5,"limit":{"perSecond":0.001}}},"waiting":true,"lastStart":"2000-03-24T12:00:18.832460104Z","refund":{"member":"QPHA3VAABIVPUGTH5EUZS5YNWV","serial":1},"clock":"2000-03-24T12:00:20.832460104Z"}', 3, '2027-01-02 08:08:51.34646+00');
INSERT INTO grain_state VALUES ('limited', 'z', 0, 953899217198, 11, 0, 0, NULL, 0, '2027-01-02 08:08:51.360491+00');
INSERT INTO grain_state VALUES ('limited', 'x', 0, 953899217198, 12, 0, 0, NULL, 0, '2027-01-02 08:08:51.393108+00');
INSERT INTO grain_state VALUES ('limited', 'ada', 4, 953899217198, 6, 426836488284089348, 0, NULL, 0, '2027-01-02 08:08:51.475949+00');
INSERT INTO grain_state VALUES ('slow', 'ada', 1, 953899500000, 4, 1737622927754499187, 0, NULL, 0, '2027-01-02 08:08:51.955678+00');
INSERT INTO grain_state VALUES ('slow', 'x', 1, 953899500000, 5, 411673318816423004, 1, '["471b5193a210e01091fc1153a1bf9ff0"]', 1, '2027-01-02 08:08:51.969837+00');
INSERT INTO grain_state VALUES ('slow', 'bob', 1, 953899500000, 9, 7160108693916635039, 0, NULL, 0, '2027-01-02 08:08:51.979686+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'slow/Run/places', 3, 0, 0, 1410101441167493300, 1, '{"members":{"TRW6J7WRDO2GRAOX6OMKCJSKN5":{"epoch":953899500000,"serial":5,"limit":{"perSecond":0.008333333333333333}}},"waiting":true,"lastStart":"2000-03-24T12:05:01.558286787Z","refund":{"member":"TRW6J7WRDO2GRAOX6OMKCJSKN5","serial":1},"clock":"2000-03-24T12:05:03.558286787Z"}', 3, '2027-01-02 08:08:51.98053+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'slow/Run', 1, 0, 0, 6387795016963748073, 1, '{"lastStart":"2000-03-24T12:05:01.558286787Z"}', 1, '2027-01-02 08:08:51.983408+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'paused/Run/places', 1, 0, 0, 7505111669764594158, 1, '{"waiting":true,"clock":"2000-03-24T12:00:12.160655998Z"}', 1, '2027-01-02 08:08:51.187561+00');
INSERT INTO grain_state VALUES ('halted', 'x', 0, 953899213660, 4, 0, 0, NULL, 0, '2027-01-02 08:08:51.232854+00');
INSERT INTO grain_state VALUES ('halted', 'bob', 1, 953899213660, 3, 7501011663880917617, 0, NULL, 0, '2027-01-02 08:08:51.23644+00');
INSERT INTO grain_state VALUES ('halted', 'y', 0, 953899213660, 5, 0, 0, NULL, 0, '2027-01-02 08:08:51.242626+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'halted/Run', 1, 0, 0, 4435091949639273613, 1, '{"paused":true}', 1, '2027-01-02 08:08:51.244029+00');
INSERT INTO grain_state VALUES ('halted', 'ada', 2, 953899213660, 2, 5416952165017012628, 0, NULL, 0, '2027-01-02 08:08:51.251096+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'halted/Run/places', 1, 0, 0, 6721674733204475777, 1, '{"waiting":true,"clock":"2000-03-24T12:00:15.698533648Z"}', 1, '2027-01-02 08:08:51.263136+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'limited/Run', 1, 0, 0, 3905732233036976308, 1, '{"lastStart":"2000-03-24T12:00:18.832460104Z"}', 1, '2027-01-02 08:08:51.351317+00');
INSERT INTO grain_state VALUES ('limited', 'cy', 4, 953899217198, 10, 8009430639787567950, 0, NULL, 0, '2027-01-02 08:08:51.499671+00');
INSERT INTO grain_state VALUES ('limited', 'bob', 4, 953899217198, 9, 749261374027636273, 0, NULL, 0, '2027-01-02 08:08:51.511046+00');
INSERT INTO grain_state VALUES ('grouped', 'a/1', 0, 953899245832, 8, 0, 0, NULL, 0, '2027-01-02 08:08:51.718996+00');
INSERT INTO grain_state VALUES ('grouped', 'a/2', 0, 953899245832, 9, 0, 0, NULL, 0, '2027-01-02 08:08:51.740191+00');
INSERT INTO grain_state VALUES ('grouped', 'a/3', 0, 953899245832, 10, 0, 0, NULL, 0, '2027-01-02 08:08:51.763507+00');
INSERT INTO grain_state VALUES ('grouped', 'a/4', 0, 953899245832, 11, 0, 0, NULL, 0, '2027-01-02 08:08:51.796862+00');
INSERT INTO grain_state VALUES ('grouped', 'b/1', 0, 953899245832, 12, 0, 0, NULL, 0, '2027-01-02 08:08:51.831675+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'grouped/Run/places', 4, 0, 0, 2993731387933100122, 1, '{"members":{"6TATCWQ3LWJSTJLTIXNRRVED2V":{"epoch":953899245832,"serial":18,"limit":{"inProgress":3,"perGroup":2},"places":{"a":2,"b":1},"unqueued":2}},"waiting":true,"lastStart":"2000-03-24T12:00:55.533939203Z","clock":"2000-03-24T12:00:55.533939203Z"}', 4, '2027-01-02 08:08:51.839079+00');
INSERT INTO grain_state VALUES ('grouped', 'b/2', 0, 953899245832, 13, 0, 0, NULL, 0, '2027-01-02 08:08:51.872949+00');
INSERT INTO grain_state VALUES ('grouped', 'ada', 7, 953899245832, 7, 3266413707121343576, 0, NULL, 0, '2027-01-02 08:08:51.895301+00');
INSERT INTO grain_state VALUES ('grouped', 'c/1', 0, 953899245832, 14, 0, 0, NULL, 0, '2027-01-02 08:08:51.896974+00');
INSERT INTO grain_state VALUES ('slow', 'cy', 1, 953899500000, 10, 1064068720760315119, 0, NULL, 0, '2027-01-02 08:08:52.007616+00');
INSERT INTO grain_view VALUES ('released', 6186435431112985055, '\x7b22636c7573746572223a22505856344e52444a4853455a594150544d585235544a35595833222c2265706f6368223a313739383837373332363438332c227365616c223a224e4b4934454356454a51324443374a4237515443414551564e492d33222c226e6f6e6365223a224e4b4934454356454a51324443374a4237515443414551564e492d33222c227265766973696f6e223a322c226d6f6465223a22636f756e63696c222c226d656d62657273223a5b5d2c226265666f7265223a7b2265706f6368223a313739383837373332363338302c227365616c223a224e4b4934454356454a51324443374a4237515443414551564e492d32227d2c2270726576696f7573223a5b224e4b4934454356454a51324443374a4237515443414551564e49225d7d');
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
