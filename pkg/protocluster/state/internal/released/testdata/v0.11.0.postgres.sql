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
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (1, 'account', 'zoë/''1''', 1, 1, '{"Cents":1}', '2027-01-01 22:04:30.604981+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (2, 'account', 'zoë/''1''', 2, 1, '{"Cents":2}', '2027-01-01 22:04:30.615503+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (3, 'account', 'zoë/''1''', 3, 1, '{"Cents":3}', '2027-01-01 22:04:30.616436+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (4, 'account', 'zoë/''1''', 4, 1, '{"Cents":4}', '2027-01-01 22:04:30.617093+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (5, 'account', 'zoë/''1''', 5, 1, '{"Cents":5}', '2027-01-01 22:04:30.61749+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (6, 'account', 'zoë/''1''', 6, 1, '{"Cents":6}', '2027-01-01 22:04:30.618143+00');
INSERT INTO grain_hold VALUES ('NE2CWFI7NZL4ECQU6RKLPWGHE5', 'fatal', 'Run', '2000-03-22 04:23:43.069+00', NULL, 8);
INSERT INTO grain_hold VALUES ('MGXO24FN6XDZETNQKNQC7MJDFP', 'paused', 'Run', '2100-02-28 12:00:11.826+00', '2000-03-24 12:00:11.826+00', 0);
INSERT INTO grain_hold VALUES ('U7NGCD7CIBS4JK7VHUZ7SZAKHB', 'paused', 'Run', '2100-02-28 12:00:11.826+00', '2000-03-24 12:00:11.826+00', 0);
INSERT INTO grain_hold VALUES ('5AWI3R3CQBGFMMWNNPKFRSAK7A', 'halted', 'Run', '2100-02-28 12:00:15.357+00', '2000-03-24 12:00:15.357+00', 0);
INSERT INTO grain_hold VALUES ('YLGPGMLBVFMCQM5PKBZXC6UZBO', 'halted', 'Run', '2100-02-28 12:00:15.357+00', '2000-03-24 12:00:15.357+00', 0);
INSERT INTO grain_hold VALUES ('S7QBJ7RGZNHPM3I3KMLAWZWZQG', 'limited', 'Run', '2100-02-28 12:00:20.988+00', '2000-03-24 12:00:20.988+00', 0);
INSERT INTO grain_hold VALUES ('4HHML7YTBN7PPWBIYTMTJIOS6P', 'limited', 'Run', '2100-02-28 12:00:21.988+00', '2000-03-24 12:00:21.988+00', 0);
INSERT INTO grain_hold VALUES ('GCPY6S7KVIX2QDI6DXNV4G2C4Q', 'limited', 'Run', '2100-02-28 12:00:23.988+00', '2000-03-24 12:00:23.988+00', 0);
INSERT INTO grain_hold VALUES ('B5ERVPUKRV2INFJ4XOPLGJE35X', 'limited', 'Run', '2100-02-28 12:00:24.988+00', '2000-03-24 12:00:24.988+00', 0);
INSERT INTO grain_hold VALUES ('4W3KJGL4DCRNO3CAXC27E3Z3ZG', 'limited', 'Run', '2100-02-28 12:00:26.988+00', '2000-03-24 12:00:26.988+00', 0);
INSERT INTO grain_hold VALUES ('HN7YM46I7MQ5XDH2DVKLAZWC4K', 'limited', 'Run', '2100-02-28 12:00:36.357+00', '2000-03-24 12:00:36.357+00', 0);
INSERT INTO grain_hold VALUES ('APBUJVY7PGOLIIO5TAQV3C4V4D', 'grouped', 'Run', '2100-02-28 12:00:51.624+00', '2000-03-24 12:00:51.624+00', 0);
INSERT INTO grain_hold VALUES ('5LS4NQFTVXD5HUYGPDCAKWN3IA', 'grouped', 'Run', '2100-02-28 12:00:53.624+00', '2000-03-24 12:00:53.624+00', 0);
INSERT INTO grain_hold VALUES ('WYXKAZQQ37JS47AI45AMXMFNQX', 'grouped', 'Run', '2100-02-28 12:00:55.624+00', '2000-03-24 12:00:55.624+00', 0);
INSERT INTO grain_hold VALUES ('CSUWLOJBV4HVFA4NJVWLWVNHES', 'grouped', 'Run', '2100-02-28 12:00:57.624+00', '2000-03-24 12:00:57.624+00', 0);
INSERT INTO grain_hold VALUES ('GDLBUNBFELN37CJDHQUK6X3KTD', 'grouped', 'Run', '2100-02-28 12:00:59.624+00', '2000-03-24 12:00:59.624+00', 0);
INSERT INTO grain_hold VALUES ('BC2SRJGNZCZUXJEBF6IFU3EOEC', 'slow', 'Run', '2100-02-28 12:05:03.552+00', '2000-03-24 12:05:03.552+00', 0);
INSERT INTO grain_hold VALUES ('CUWDZPZAACMZHKAJ3NY3DMFIV3', 'slow', 'Run', '2100-02-28 12:05:05.552+00', '2000-03-24 12:05:05.552+00', 0);
INSERT INTO grain_index VALUES ('user', 'email', '', true);
INSERT INTO grain_index VALUES ('', '', '', true);
INSERT INTO grain_index VALUES ('user', 'rank', '', true);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x016c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e3038c9f4c3af7bdec70831cb42849b3482f86d875241a0e790587e9f48a4636f', 'zoë/''1''', true);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x017a6fc3ab406578616d706c652e636f6d0001', 'zoë/''1''', true);
INSERT INTO grain_index_entry VALUES ('user', 'rank', '\x017fffffffffffffff0000000000000002401fffffffffffff0100ff8000000025ca587200000007', 'zoë/''1''', false);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x01616461406578616d706c652e636f6d0001', 'ada', true);
INSERT INTO grain_index_entry VALUES ('user', 'rank', '\x0180000000000000030000000000000000bff80000000000000000007ffffff1886e090000000000', 'ada', false);
INSERT INTO grain_origin VALUES ('7725963028031562392 00000001 16397');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('3ZEROANHINOKTSVUJMPJ72L5HY', 2, 'payer', 'zoë/''1''', 'payer', 'zoë/''1''', '', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit', '\x7b2243656e7473223a397d', '2027-01-01 22:04:30.41+00', false, '1990-02-03 04:05:06+00', 1, 'provider is down [failing since 1990-02-03T04:05:06.000000007Z until 2090-01-09T04:05:06.000000007Z]', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('BYTZ3JLXFCWA3MKDCXQ7NLH327', 3, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x77616974696e67', '2027-01-01 22:04:30.635+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('26KJJBN74PNGCZYCL7KXA2KIIL', 4, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit', '\x7b2243656e7473223a357d', '2027-01-01 22:04:30.635+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('MBYERIXNGDVYJATN2ATMSRCMAM', 7, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x68656c64206261636b', '2027-01-01 22:04:30.635+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('KNTC72LVU2IZQDKNG5VOVIP2HY', 9, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x6e6f7420647565', '2126-12-08 22:04:30.635+00', true, '2126-12-08 22:04:30.635+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('6F7AB4KVAQ7SNM63KVSHSCLGEU', 5, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'google.protobuf.StringValue', '\x0a0772657472696564', '2027-01-01 22:04:30.635+00', false, '1990-02-03 04:05:06+00', 3, 'busy', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('3I6FGYUEIWNZXMJ5ONYONFQNTH', 6, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x7061726b6564', '2027-01-01 22:04:30.635+00', false, NULL, 10, 'broken', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('D5J6TFW4Z6QVQ633TZ6Q52BPIT', 8, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x64656c61796564', '2027-01-01 22:04:31.635+00', true, '1990-02-03 04:05:06+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('3W4JNOGISWHNA3LGTDGNTLJ4KP', 11, 'fatal', 'ada', 'fatal', 'x', 'Run', 'google.protobuf.StringValue', '\x0a046e657874', '2000-03-22 00:00:01.588+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('NE2CWFI7NZL4ECQU6RKLPWGHE5', 10, 'fatal', 'ada', 'fatal', 'x', 'Run', 'google.protobuf.StringValue', '\x0a05666174616c', '2000-03-22 00:00:01.588+00', false, '2000-03-22 04:23:43.069+00', 1, 'the latest attempt is still running, or its member has crashed', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('a910ddb2eef0735-de12d09800', 12, 'calendar', 'waiting', 'calendar', 'waiting', 'Run', 'google.protobuf.StringValue', '\x0a0777616974696e67', '2000-03-23 08:00:00+00', true, '2000-03-24 18:09:32.832+00', 2, 'provider is down [failing since 2000-03-23T12:00:01.686Z until 2000-03-30T12:00:01.686Z]', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('MGXO24FN6XDZETNQKNQC7MJDFP', 15, 'paused', 'ada', 'paused', 'x', 'Run', 'google.protobuf.StringValue', '\x0a056669727374', '2000-03-24 12:00:11.826+00', false, '2100-02-28 12:00:11.826+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('7NLHCDIEHQH2LQNPHBCIET74MJ', 17, 'paused', 'ada', 'paused', 'x', 'Run', 'google.protobuf.StringValue', '\x0a067365636f6e64', '2000-03-24 12:00:11.826+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('U7NGCD7CIBS4JK7VHUZ7SZAKHB', 16, 'paused', 'bob', 'paused', 'y', 'Run', 'google.protobuf.StringValue', '\x0a056170617274', '2000-03-24 12:00:11.826+00', false, '2100-02-28 12:00:11.826+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('HHJTFEEQFY2SKBY5MQZITFDCTZ', 20, 'halted', 'ada', 'halted', 'x', 'Run', 'google.protobuf.StringValue', '\x0a067365636f6e64', '2000-03-24 12:00:15.357+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('5AWI3R3CQBGFMMWNNPKFRSAK7A', 18, 'halted', 'ada', 'halted', 'x', 'Run', 'google.protobuf.StringValue', '\x0a056669727374', '2000-03-24 12:00:15.357+00', false, '2100-02-28 12:00:15.357+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('YLGPGMLBVFMCQM5PKBZXC6UZBO', 19, 'halted', 'bob', 'halted', 'y', 'Run', 'google.protobuf.StringValue', '\x0a056170617274', '2000-03-24 12:00:15.357+00', false, '2100-02-28 12:00:15.357+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('S7QBJ7RGZNHPM3I3KMLAWZWZQG', 23, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792031', '2000-03-24 12:00:20.988+00', false, '2100-02-28 12:00:20.988+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('4HHML7YTBN7PPWBIYTMTJIOS6P', 24, 'limited', 'ada', 'limited', 'z', 'Run', 'google.protobuf.StringValue', '\x0a076164612d7a2031', '2000-03-24 12:00:21.988+00', false, '2100-02-28 12:00:21.988+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('ABUX7FCBGOMJ6WDX44STMYXWOD', 25, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792032', '2000-03-24 12:00:22.988+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('GCPY6S7KVIX2QDI6DXNV4G2C4Q', 26, 'limited', 'bob', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a07626f622d782031', '2000-03-24 12:00:23.988+00', false, '2100-02-28 12:00:23.988+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('B5ERVPUKRV2INFJ4XOPLGJE35X', 27, 'limited', 'ada', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a076164612d792031', '2000-03-24 12:00:24.988+00', false, '2100-02-28 12:00:24.988+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('SCJB3HBBSJPXUF2DT5JDOQDPXR', 28, 'limited', 'bob', 'limited', 'x', 'Other', 'google.protobuf.StringValue', '\x0a07626f622d782032', '2000-03-24 12:00:25.988+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('4W3KJGL4DCRNO3CAXC27E3Z3ZG', 29, 'limited', 'cy', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a0663792d782031', '2000-03-24 12:00:26.988+00', false, '2100-02-28 12:00:26.988+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('J7QFEQXRMPUJQOMFVBY3ZSY3VB', 30, 'limited', 'ada', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a076164612d792032', '2000-03-24 12:00:27.988+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('7DL2Q2TGPZWYEA4HE7N5SJGYYS', 31, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792033', '2000-03-24 12:00:28.988+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('46GVZBTD3OTDZ7IP2KT3OHK7VK', 32, 'limited', 'bob', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a07626f622d782033', '2000-03-24 12:00:29.988+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('HN7YM46I7MQ5XDH2DVKLAZWC4K', 22, 'limited', 'bob', 'limited', 'z', 'Run', 'google.protobuf.StringValue', '\x0a0764656c61796564', '2000-03-24 12:00:35.988+00', true, '2100-02-28 12:00:36.357+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('SLW2ETQMWHS2CF53ISOWBYZ65S', 33, 'grouped', 'ada', 'grouped', 'a/1', 'Run', 'google.protobuf.StringValue', '\x0a03612f31', '2000-03-24 12:00:47.624+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('JRDEYEZC4HXO7MTWFNO4ROZDAJ', 34, 'grouped', 'ada', 'grouped', 'a/2', 'Run', 'google.protobuf.StringValue', '\x0a03612f32', '2000-03-24 12:00:49.624+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('APBUJVY7PGOLIIO5TAQV3C4V4D', 35, 'grouped', 'ada', 'grouped', 'a/3', 'Run', 'google.protobuf.StringValue', '\x0a03612f33', '2000-03-24 12:00:51.624+00', false, '2100-02-28 12:00:51.624+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('5LS4NQFTVXD5HUYGPDCAKWN3IA', 36, 'grouped', 'ada', 'grouped', 'a/4', 'Run', 'google.protobuf.StringValue', '\x0a03612f34', '2000-03-24 12:00:53.624+00', false, '2100-02-28 12:00:53.624+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('WYXKAZQQ37JS47AI45AMXMFNQX', 37, 'grouped', 'ada', 'grouped', 'b/1', 'Run', 'google.protobuf.StringValue', '\x0a03622f31', '2000-03-24 12:00:55.624+00', false, '2100-02-28 12:00:55.624+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('CSUWLOJBV4HVFA4NJVWLWVNHES', 38, 'grouped', 'ada', 'grouped', 'b/2', 'Run', 'google.protobuf.StringValue', '\x0a03622f32', '2000-03-24 12:00:57.624+00', false, '2100-02-28 12:00:57.624+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('GDLBUNBFELN37CJDHQUK6X3KTD', 39, 'grouped', 'ada', 'grouped', 'c/1', 'Run', 'google.protobuf.StringValue', '\x0a03632f31', '2000-03-24 12:00:59.624+00', false, '2100-02-28 12:00:59.624+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('BC2SRJGNZCZUXJEBF6IFU3EOEC', 41, 'slow', 'bob', 'slow', 'x', 'Run', 'google.protobuf.StringValue', '\x0a203331376663616335323432633630313239303363306337663734383362653035', '2000-03-24 12:05:03.552+00', false, '2100-02-28 12:05:03.552+00', 1, '', '00-317fcac5242c6012903c0c7f7483be05-12ef3f4372b6ec5a-01');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('CUWDZPZAACMZHKAJ3NY3DMFIV3', 42, 'slow', 'cy', 'slow', 'x', 'Run', 'google.protobuf.StringValue', '\x0a203237353438316538383732623639363437366439313831616638353335303936', '2000-03-24 12:05:05.552+00', false, '2100-02-28 12:05:05.552+00', 1, '', '00-275481e8872b696476d9181af8535096-abfb2c0e1bde5990-01');
INSERT INTO grain_pause VALUES ('paused', 'Run', '2000-03-24 12:00:10.15+00');
INSERT INTO grain_pause VALUES ('halted', '', '2000-03-24 12:00:13.826715+00');
INSERT INTO grain_reminder VALUES ('lease', 'zoë/''1''', 'protocluster-call Renew google.protobuf.StringValue CgRmbGF0', 4276637219987411869, 21, '2189-12-16 04:05:06+00', 946080000000, false, '2189-12-16 04:05:06+00');
INSERT INTO grain_reminder VALUES ('profile', 'zoë/''1''', 'once', 4393681020587426069, 28, '1990-02-03 04:05:06+00', 0, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('profile', 'zoë/''1''', 'yearly', 849317467878908298, 28, '1990-02-03 04:05:06+00', 31536000000, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.StringValue CghvbmNlIOWQjQ', 6012351792109852035, 9, '1990-02-03 04:05:06+00', 0, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.StringValue CghyZXBlYXRlZA', 8531412367910774752, 9, '1990-02-03 04:05:06+00', 3153600000000, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.Int64Value CAc', 5732481538378386107, 9, '2126-12-08 22:04:32.545+00', 0, false, '2126-12-08 22:04:32.545+00');
INSERT INTO grain_reminder VALUES ('calendar', 'monthly', 'protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5', 3986863528414969039, 29, '2000-03-26 07:00:00+00', 0, false, '2000-03-26 07:00:00+00');
INSERT INTO grain_reminder VALUES ('calendar', 'daily', 'protocluster-call Run google.protobuf.StringValue CgVkYWlseQ', 3938443127603617248, 17, '2000-03-25 08:00:00+00', 0, false, '2000-03-25 08:00:00+00');
INSERT INTO grain_reminder VALUES ('calendar', 'waiting', 'protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n', 4323141478205499232, 15, '2000-03-24 08:00:00+00', 0, false, '2000-03-24 12:00:56.651255+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '1dd9fb612aac31eccdb1690a1ce14107', '', '', NULL, '2126-12-08 22:04:30.622+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '5cf46cd89515601e0d2a3cc601e9b853', '40cd006d496b94854e954ebb8ddc640f', 'bool', '\x01', '2126-12-08 22:04:30.625+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '473287f8298dba7163a897908958f7c0', '48f9750cc46dc4aee3103ee8bb18c957', 'string', '\x68656c6c6f20796f757273656c66', '2126-12-08 22:04:30.632+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '04b84ba1d4f1d361b3c997cde2a41d0b', '762c65a892a23879bc538b8080736455', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.account', '\x7b2243656e7473223a352c224465706f73697473223a317d', '2126-12-08 22:04:30.632+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '3a38a479ca737fb6b69ac804b5d8f952', '18d7b574674248d58ff02ccc364f927b', 'google.protobuf.StringValue', '\x0a05736576656e', '2126-12-08 22:04:30.633+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '0b20e84baba9848393f7357c55be61cd', 'a68f53aebc219ad9f0534f54ff929de2', 'int64', '\x0200000000000000', '2126-12-08 22:04:30.633+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '5da3a4c7f117944275b4c8629c491640', '3de35689ac2f72bfbc8cffeb9b9c21f9', 'nil', NULL, '2126-12-08 22:04:30.633+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', 'ca00fccfb408989eddc401062c4d1219', 'c15df61061a34745994ee12a7416bd80', 'error', '\x080c120d70656e3a20736f6c64206f75742a1e121c2a666d742e777261704572726f720a70656e3a20736f6c64206f75742a1e121c2a6572726f72732e6572726f72537472696e670a736f6c64206f75743a00', '2126-12-08 22:04:30.633+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '073c1634c496cdb649d1afe0a312bbb4', '13caacb38e71c5fcd742f04ef5a57b8e', 'error', '\x080c123e727063206572726f723a20636f6465203d204661696c6564507265636f6e646974696f6e2064657363203d20696e73756666696369656e742066756e64732a2b0a11676f6f676c652e7270632e537461747573121608091212696e73756666696369656e742066756e64733a00', '2126-12-08 22:04:30.633+00');
INSERT INTO grain_reply VALUES ('shop', 'door', 'be5281d824ae880eb98760f66a2fc205', 'd2670daacb3cbd74e1818ac48b4106da', 'string', '\x73746f72656420616461', '2126-12-08 22:04:32.541+00');
INSERT INTO grain_reply VALUES ('shop', 'door', '6dcc48d8805ea4222b8746a6a2a66f53', 'd2670daacb3cbd74e1818ac48b4106da', 'string', '\x73746f726564207a6fc3ab', '2126-12-08 22:04:32.542+00');
INSERT INTO grain_reply VALUES ('paused', 'ada', 'f634b786084428ce6a3de7cb12d5d3c6', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:15.15+00');
INSERT INTO grain_reply VALUES ('paused', 'bob', 'e8ba9b33bc8e7d64213b2fb21be01637', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:16.826+00');
INSERT INTO grain_reply VALUES ('paused', 'ada', '5afe080cbbe285ccf1acc8aaf86e58bd', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:16.826+00');
INSERT INTO grain_reply VALUES ('halted', 'ada', '67754526791d31aeceda6905d1f93d1c', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:18.826+00');
INSERT INTO grain_reply VALUES ('halted', 'bob', '5de51bbf6d2a2563ece1634622c9c9b1', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:20.357+00');
INSERT INTO grain_reply VALUES ('halted', 'ada', '4f95ba3221a234419f414df1c6844a01', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:20.357+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', 'd3852016f4f280c5ede8bb7d1bcfb978', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:22.357+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', 'bd9790dee8a3d6957974773f11433389', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:25.988+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '397f0d347b3a0eec2ae3720af8b89c9d', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:25.988+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', 'fc7d0f6245394eb48cff0442f7b0b30a', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:26.988+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '44ab8ccd288284b53889bd673d583a31', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:27.988+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '748c1514cac9ded439d2076da978897c', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:28.988+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', 'eed99e2944cd4e114529df561022654e', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:29.988+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '01208c7575bf661deaf062d0a85e1885', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:30.988+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '75bfd1a19428218fd170ebcd21426528', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:31.988+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '4a5055e0f7a79d21eb1181cd12d62bd5', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:32.988+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', 'b897b8edcaa83d0adb9e0a9f6f6df2f5', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:33.988+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '47661ad86fc24ed362f824f6c30cd90a', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:34.988+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '0bb6e0a41c44759b622980437354e2cf', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:50.988+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', 'f8aceced3b1f088a2899c1ca96cc6399', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:54.624+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '5ca60a22f2ff46035956f72b97a9d381', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:56.624+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', 'eb6fb380513eacd027b3f5dbd0feb6f1', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:58.624+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '093f27e4f865ad22473d65964c8fd181', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:00.624+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', 'f86240a8158bda197ec4174da20ee73d', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:02.624+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', 'f4a5fb661b82f61854ce42bfab57f3ba', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:04.624+00');
INSERT INTO grain_reply VALUES ('slow', 'ada', 'a5de14cc4ee2fc0b2e67b17aee6baf4a', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:05+00');
INSERT INTO grain_reply VALUES ('slow', 'bob', '5b6f1f82336ae413d839599a96093833', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:08.552+00');
INSERT INTO grain_reply VALUES ('slow', 'cy', 'be90b71e1dc5b2eb4cfade4c20af27b6', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:10.552+00');
INSERT INTO grain_schedule VALUES ('lease', 'zoë/''1''', 'protocluster-call Renew google.protobuf.StringValue CgRmbGF0', true, '', '', 4276637219987411869, '2020-01-27 04:05:06+00', '');
INSERT INTO grain_schedule VALUES ('calendar', 'monthly', 'protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5', true, '30 12 26 * *', 'Asia/Kolkata', 3986863528414969039, NULL, '');
INSERT INTO grain_schedule VALUES ('calendar', 'waiting', 'protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n', true, '0 8 * * *', 'Europe/London', 4323141478205499232, '2000-03-23 08:00:00+00', 'a910ddb2eef0735-de12d09800');
INSERT INTO grain_schedule VALUES ('calendar', 'daily', 'protocluster-call Run google.protobuf.StringValue CgVkYWlseQ', true, '0 9 * * *', 'Europe/Zurich', 3938443127603617248, '2000-03-24 08:00:00+00', '');
INSERT INTO grain_schema VALUES (1);
INSERT INTO grain_state VALUES ('clock', 'zoë/''1''', 1, 0, 0, 541314056941724568, 0, NULL, 0, '2027-01-01 22:04:32.545798+00');
INSERT INTO grain_state VALUES ('lease', 'zoë/''1''', 4, 0, 0, 83727419697357758, 1, '1', 3, '2027-01-01 22:04:30.249088+00');
INSERT INTO grain_state VALUES ('payer', 'zoë/''1''', 1, 0, 0, 1415723120894642030, 0, NULL, 0, '2027-01-01 22:04:30.416471+00');
INSERT INTO grain_state VALUES ('fatal', 'ada', 2, 953683200000, 2, 6609734921473622816, 0, NULL, 0, '2027-01-01 22:04:33.856942+00');
INSERT INTO grain_state VALUES ('profile', 'zoë/''1''', 3, 0, 0, 7178302130536358752, 2, '{"Name":"Zoë \"O''Neil\" 名","Number":4611686018427387905,"Tags":{"key":"AP8="},"Born":"1990-02-03T04:05:06.000000007Z"}', 1, '2027-01-01 22:04:30.599563+00');
INSERT INTO grain_state VALUES ('grouped', 'a/1', 0, 953899245988, 5, 0, 0, NULL, 0, '2027-01-01 22:04:34.952761+00');
INSERT INTO grain_state VALUES ('account', 'zoë/''1''', 6, 0, 0, 6532028293762573004, 1, '{"Cents":10,"Deposits":4}', 4, '2027-01-01 22:04:30.618143+00');
INSERT INTO grain_state VALUES ('fatal', 'x', 0, 953698145588, 3, 0, 0, NULL, 0, '2027-01-01 22:04:33.858351+00');
INSERT INTO grain_state VALUES ('shop', 'zoë/''1''', 9, 0, 0, 1933414944718602069, 1, '7', 9, '2027-01-01 22:04:30.634107+00');
INSERT INTO grain_state VALUES ('sender', 'zoë/''1''', 1, 0, 0, 5039293267624586033, 0, NULL, 0, '2027-01-01 22:04:30.636306+00');
INSERT INTO grain_state VALUES ('protocluster.projection', 'projection-totals', 1, 0, 0, 1685821628011828009, 1, '{"source":"account"}', 1, '2027-01-01 22:04:30.656943+00');
INSERT INTO grain_state VALUES ('projection-totals', '0', 1, 0, 0, 3491585222881167932, 1, '{"Position":6}', 1, '2027-01-01 22:04:30.662934+00');
INSERT INTO grain_state VALUES ('guestbook', 'zoë/''1''', 1, 1798841070709, 21, 6506954670429666111, 1, '[1798841070709]', 1, '2027-01-01 22:04:32.348389+00');
INSERT INTO grain_state VALUES ('user', 'zoë/''1''', 1, 0, 0, 6673051561285830781, 1, '{"Emails":["zoë@example.com","longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong"],"Rank":{"Level":-1,"Visits":2,"Score":-0.5,"Active":true,"Code":[0,255],"Since":"1990-02-03T04:05:06.000000007Z"}}', 1, '2027-01-01 22:04:32.534948+00');
INSERT INTO grain_state VALUES ('user', 'ada', 1, 0, 0, 5356929203098346754, 1, '{"Emails":["ada@example.com"],"Rank":{"Level":3,"Visits":0,"Score":1.5,"Active":false,"Code":[0,0],"Since":"0001-01-01T00:00:00Z"}}', 1, '2027-01-01 22:04:32.538789+00');
INSERT INTO grain_state VALUES ('calendar', 'monthly', 1, 953769600000, 6, 9004795497505010121, 0, NULL, 0, '2027-01-01 22:04:34.602346+00');
INSERT INTO grain_state VALUES ('shop', 'door', 2, 0, 0, 2559372629314380748, 1, '2', 2, '2027-01-01 22:04:32.542801+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'grouped/Run/places', 4, 0, 0, 1537397264482388314, 1, '{"members":{"ZDR5EZBNDU7V5QOH7IN5IPEMJB":{"epoch":953899245988,"serial":18,"limit":{"inProgress":3,"perGroup":2},"places":{"a":2,"b":1},"unqueued":2}},"waiting":true,"lastStart":"2000-03-24T12:00:55.624818734Z","clock":"2000-03-24T12:00:55.624818734Z"}', 4, '2027-01-01 22:04:34.982094+00');
INSERT INTO grain_state VALUES ('grouped', 'b/2', 0, 953899245988, 13, 0, 0, NULL, 0, '2027-01-01 22:04:34.990589+00');
INSERT INTO grain_state VALUES ('grouped', 'ada', 7, 953899245988, 4, 3391156916230219866, 0, NULL, 0, '2027-01-01 22:04:34.995716+00');
INSERT INTO grain_state VALUES ('calendar', 'waiting', 2, 953899200150, 2, 776920728733930166, 0, NULL, 0, '2027-01-01 22:04:34.671038+00');
INSERT INTO grain_state VALUES ('calendar', 'daily', 5, 953899200150, 7, 3690032422429134484, 1, '["daily","daily"]', 5, '2027-01-01 22:04:34.783909+00');
INSERT INTO grain_state VALUES ('paused', 'x', 0, 953899210150, 8, 0, 0, NULL, 0, '2027-01-01 22:04:34.823597+00');
INSERT INTO grain_state VALUES ('paused', 'bob', 1, 953899210150, 7, 1250299977459579518, 0, NULL, 0, '2027-01-01 22:04:34.825568+00');
INSERT INTO grain_state VALUES ('paused', 'ada', 2, 953899210150, 6, 3751314525261621960, 0, NULL, 0, '2027-01-01 22:04:34.826968+00');
INSERT INTO grain_state VALUES ('paused', 'y', 0, 953899210150, 9, 0, 0, NULL, 0, '2027-01-01 22:04:34.827865+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'paused/Run', 1, 0, 0, 8398046801472803488, 1, '{"paused":true}', 1, '2027-01-01 22:04:34.831477+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'paused/Run/places', 1, 0, 0, 81942558429953545, 1, '{"waiting":true,"clock":"2000-03-24T12:00:12.32671514Z"}', 1, '2027-01-01 22:04:34.833624+00');
INSERT INTO grain_state VALUES ('halted', 'x', 0, 953899213826, 3, 0, 0, NULL, 0, '2027-01-01 22:04:34.846038+00');
INSERT INTO grain_state VALUES ('halted', 'bob', 1, 953899213826, 2, 7596901382960562878, 0, NULL, 0, '2027-01-01 22:04:34.846407+00');
INSERT INTO grain_state VALUES ('halted', 'ada', 2, 953899213826, 1, 6100460094314284563, 0, NULL, 0, '2027-01-01 22:04:34.847198+00');
INSERT INTO grain_state VALUES ('halted', 'y', 0, 953899213826, 4, 0, 0, NULL, 0, '2027-01-01 22:04:34.848147+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'halted/Run', 1, 0, 0, 4153574391982189495, 1, '{"paused":true}', 1, '2027-01-01 22:04:34.851166+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'halted/Run/places', 1, 0, 0, 1788590606636391338, 1, '{"waiting":true,"clock":"2000-03-24T12:00:15.857643073Z"}', 1, '2027-01-01 22:04:34.854258+00');
INSERT INTO grain_state VALUES ('slow', 'cy', 1, 953899500000, 10, 2239676878631522649, 0, NULL, 0, '2027-01-01 22:04:35.026895+00');
INSERT INTO grain_state VALUES ('limited', 'y', 1, 953899217357, 6, 8715659972136883839, 1, '["finished"]', 1, '2027-01-01 22:04:34.866079+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'limited/Run/places', 3, 0, 0, 4052288269262656711, 1, '{"members":{"J5XKAMXPPWGD5JOD5S4RUK4WM6":{"epoch":953899217357,"serial":5,"limit":{"perSecond":0.001}}},"waiting":true,"lastStart":"2000-03-24T12:00:18.9886986Z","refund":{"member":"J5XKAMXPPWGD5JOD5S4RUK4WM6","serial":1},"clock":"2000-03-24T12:00:20.9886986Z"}', 3, '2027-01-01 22:04:34.872117+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'limited/Run', 1, 0, 0, 5144161547685251411, 1, '{"lastStart":"2000-03-24T12:00:18.9886986Z"}', 1, '2027-01-01 22:04:34.87287+00');
INSERT INTO grain_state VALUES ('limited', 'z', 0, 953899217357, 11, 0, 0, NULL, 0, '2027-01-01 22:04:34.877219+00');
INSERT INTO grain_state VALUES ('limited', 'x', 0, 953899217357, 12, 0, 0, NULL, 0, '2027-01-01 22:04:34.886857+00');
INSERT INTO grain_state VALUES ('limited', 'ada', 4, 953899217357, 5, 1386869956033967304, 0, NULL, 0, '2027-01-01 22:04:34.900251+00');
INSERT INTO grain_state VALUES ('limited', 'cy', 4, 953899217357, 10, 5862147625625756167, 0, NULL, 0, '2027-01-01 22:04:34.903021+00');
INSERT INTO grain_state VALUES ('limited', 'bob', 4, 953899217357, 9, 3759669257396087188, 0, NULL, 0, '2027-01-01 22:04:34.904976+00');
INSERT INTO grain_state VALUES ('grouped', 'a/2', 0, 953899245988, 9, 0, 0, NULL, 0, '2027-01-01 22:04:34.960843+00');
INSERT INTO grain_state VALUES ('grouped', 'a/3', 0, 953899245988, 10, 0, 0, NULL, 0, '2027-01-01 22:04:34.966953+00');
INSERT INTO grain_state VALUES ('grouped', 'a/4', 0, 953899245988, 11, 0, 0, NULL, 0, '2027-01-01 22:04:34.974973+00');
INSERT INTO grain_state VALUES ('grouped', 'b/1', 0, 953899245988, 12, 0, 0, NULL, 0, '2027-01-01 22:04:34.980871+00');
INSERT INTO grain_state VALUES ('grouped', 'c/1', 0, 953899245988, 14, 0, 0, NULL, 0, '2027-01-01 22:04:34.996111+00');
INSERT INTO grain_state VALUES ('slow', 'ada', 1, 953899500000, 1, 6349867708325382844, 0, NULL, 0, '2027-01-01 22:04:35.008159+00');
INSERT INTO grain_state VALUES ('slow', 'x', 1, 953899500000, 2, 3174777622917077634, 1, '["ced9607b9909ebdef379597d7a506a37"]', 1, '2027-01-01 22:04:35.010407+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'slow/Run/places', 3, 0, 0, 7735018466711045036, 1, '{"members":{"5SJLZ4SGSPQU3XPC5CIZHD7IL4":{"epoch":953899500000,"serial":5,"limit":{"perSecond":0.008333333333333333}}},"waiting":true,"lastStart":"2000-03-24T12:05:01.552740927Z","refund":{"member":"5SJLZ4SGSPQU3XPC5CIZHD7IL4","serial":1},"clock":"2000-03-24T12:05:03.552740927Z"}', 3, '2027-01-01 22:04:35.01804+00');
INSERT INTO grain_state VALUES ('slow', 'bob', 1, 953899500000, 9, 4838113038818857271, 0, NULL, 0, '2027-01-01 22:04:35.015909+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'slow/Run', 1, 0, 0, 1855363713452036207, 1, '{"lastStart":"2000-03-24T12:05:01.552740927Z"}', 1, '2027-01-01 22:04:35.018992+00');
INSERT INTO grain_view VALUES ('released', 6493306463551336940, '\x7b22636c7573746572223a22465a4346423452334837574d43345a4258325542524d53474d56222c2265706f6368223a313739383834313037323435302c227365616c223a22534d3556514745523445495243574d554234475a4737564851482d33222c226e6f6e6365223a22534d3556514745523445495243574d554234475a4737564851482d33222c227265766973696f6e223a322c226d6f6465223a22636f756e63696c222c226d656d62657273223a5b5d2c226265666f7265223a7b2265706f6368223a313739383834313037323334382c227365616c223a22534d3556514745523445495243574d554234475a4737564851482d32227d2c2270726576696f7573223a5b22534d3556514745523445495243574d554234475a473756485148225d7d');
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
