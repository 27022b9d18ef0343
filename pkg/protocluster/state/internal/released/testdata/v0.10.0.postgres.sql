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
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (1, 'account', 'zoë/''1''', 1, 1, '{"Cents":1}', '2027-01-01 11:07:29.238801+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (2, 'account', 'zoë/''1''', 2, 1, '{"Cents":2}', '2027-01-01 11:07:29.264332+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (3, 'account', 'zoë/''1''', 3, 1, '{"Cents":3}', '2027-01-01 11:07:29.26853+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (4, 'account', 'zoë/''1''', 4, 1, '{"Cents":4}', '2027-01-01 11:07:29.269306+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (5, 'account', 'zoë/''1''', 5, 1, '{"Cents":5}', '2027-01-01 11:07:29.274523+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (6, 'account', 'zoë/''1''', 6, 1, '{"Cents":6}', '2027-01-01 11:07:29.279859+00');
INSERT INTO grain_hold VALUES ('U2IKCLCFLFMDJZQ56HTLHEISDE', 'fatal', 'Run', '2000-03-22 04:19:07.896+00', NULL, 8);
INSERT INTO grain_hold VALUES ('WU4JM3VONOEPRL5Z6B2OXOEEK3', 'paused', 'Run', '2100-02-28 12:00:11.705+00', '2000-03-24 12:00:11.705+00', 0);
INSERT INTO grain_hold VALUES ('KMLUBXGYIDIP4NSNUMOXKQCIMO', 'paused', 'Run', '2100-02-28 12:00:11.705+00', '2000-03-24 12:00:11.705+00', 0);
INSERT INTO grain_hold VALUES ('JATDGMWKBDYL4QN7P36YQFDK6O', 'halted', 'Run', '2100-02-28 12:00:15.299+00', '2000-03-24 12:00:15.299+00', 0);
INSERT INTO grain_hold VALUES ('QP5JSBT5CIZVE3CCOI7GZT3BGK', 'halted', 'Run', '2100-02-28 12:00:15.299+00', '2000-03-24 12:00:15.299+00', 0);
INSERT INTO grain_hold VALUES ('Q5HT72ORLNU6GAWDUFGZLOK34B', 'limited', 'Run', '2100-02-28 12:00:20.921+00', '2000-03-24 12:00:20.921+00', 0);
INSERT INTO grain_hold VALUES ('L2VYCWKJPZRBUUZQETJGYO2ZKC', 'limited', 'Run', '2100-02-28 12:00:21.921+00', '2000-03-24 12:00:21.921+00', 0);
INSERT INTO grain_hold VALUES ('JPA5ZTQSSBHJHWB753T2LMSOEH', 'limited', 'Run', '2100-02-28 12:00:23.921+00', '2000-03-24 12:00:23.921+00', 0);
INSERT INTO grain_hold VALUES ('7R3UJ7SZSC44K533RJZGPW7BWX', 'limited', 'Run', '2100-02-28 12:00:24.921+00', '2000-03-24 12:00:24.921+00', 0);
INSERT INTO grain_hold VALUES ('HCODUWRSLMYPIJFZTEX5YWSKQG', 'limited', 'Run', '2100-02-28 12:00:26.921+00', '2000-03-24 12:00:26.921+00', 0);
INSERT INTO grain_hold VALUES ('PATY2ZKEVR6TMG27M7WYOZNYTO', 'limited', 'Run', '2100-02-28 12:00:36.299+00', '2000-03-24 12:00:36.299+00', 0);
INSERT INTO grain_hold VALUES ('MK7QVLCCVR4APSQHFVR2OZ4VAH', 'grouped', 'Run', '2100-02-28 12:00:51.505+00', '2000-03-24 12:00:51.505+00', 0);
INSERT INTO grain_hold VALUES ('DZGKXMCNFUBFLHFRV6NEMUKRSY', 'grouped', 'Run', '2100-02-28 12:00:53.505+00', '2000-03-24 12:00:53.505+00', 0);
INSERT INTO grain_hold VALUES ('XEXXDRXCICAZ65XVO4UI445JQT', 'grouped', 'Run', '2100-02-28 12:00:55.505+00', '2000-03-24 12:00:55.505+00', 0);
INSERT INTO grain_hold VALUES ('OJL4KMKJSDKDDJHUFBZLKEC3LC', 'grouped', 'Run', '2100-02-28 12:00:57.505+00', '2000-03-24 12:00:57.505+00', 0);
INSERT INTO grain_hold VALUES ('ZP372Q7PSYW36VVZCWN6H7YWPK', 'grouped', 'Run', '2100-02-28 12:00:59.505+00', '2000-03-24 12:00:59.505+00', 0);
INSERT INTO grain_hold VALUES ('YLPK7GO7E6F4KFELWI2GDKTVLR', 'slow', 'Run', '2100-02-28 12:05:03.654+00', '2000-03-24 12:05:03.654+00', 0);
INSERT INTO grain_hold VALUES ('D5VXVHJFO52W6NRVC4Z674QG4S', 'slow', 'Run', '2100-02-28 12:05:05.654+00', '2000-03-24 12:05:05.654+00', 0);
INSERT INTO grain_index VALUES ('user', 'email', '', true);
INSERT INTO grain_index VALUES ('', '', '', true);
INSERT INTO grain_index VALUES ('user', 'rank', '', true);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x016c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e3038c9f4c3af7bdec70831cb42849b3482f86d875241a0e790587e9f48a4636f', 'zoë/''1''', true);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x017a6fc3ab406578616d706c652e636f6d0001', 'zoë/''1''', true);
INSERT INTO grain_index_entry VALUES ('user', 'rank', '\x017fffffffffffffff0000000000000002401fffffffffffff0100ff8000000025ca587200000007', 'zoë/''1''', false);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x01616461406578616d706c652e636f6d0001', 'ada', true);
INSERT INTO grain_index_entry VALUES ('user', 'rank', '\x0180000000000000030000000000000000bff80000000000000000007ffffff1886e090000000000', 'ada', false);
INSERT INTO grain_origin VALUES ('7725794217845963262 00000001 16393');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('VWOA7LQNBBWLKWXODQOVC3IXGW', 2, 'payer', 'zoë/''1''', 'payer', 'zoë/''1''', '', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit', '\x7b2243656e7473223a397d', '2027-01-01 11:07:28.995+00', false, '1990-02-03 04:05:06+00', 1, 'provider is down [failing since 1990-02-03T04:05:06.000000007Z until 2090-01-09T04:05:06.000000007Z]', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('55L3IP7CRNOA6LAEEONDT2P7NK', 3, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x77616974696e67', '2027-01-01 11:07:29.335+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('LNAP5ZEP7BEMVQUG5PUHVCNWAQ', 4, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit', '\x7b2243656e7473223a357d', '2027-01-01 11:07:29.335+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('TCMX2NYJCL5YQR53TBOXYX4W4B', 7, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x68656c64206261636b', '2027-01-01 11:07:29.335+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('RSUAUSA4UCVEJJIKUACEHA4JVU', 9, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x6e6f7420647565', '2126-12-08 11:07:29.335+00', true, '2126-12-08 11:07:29.335+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('BU3T4SVPDTO2K36RZQR4N6PFN2', 5, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'google.protobuf.StringValue', '\x0a0772657472696564', '2027-01-01 11:07:29.335+00', false, '1990-02-03 04:05:06+00', 3, 'busy', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('UPGYGGRJMYQKE2GRFG2SY23JEJ', 6, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x7061726b6564', '2027-01-01 11:07:29.335+00', false, NULL, 10, 'broken', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('EWGCZAORJDSK767I2ORIYHBYEJ', 8, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x64656c61796564', '2027-01-01 11:07:30.335+00', true, '1990-02-03 04:05:06+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('7QVUN72MHDD4BFWSBCV7OKGLDM', 11, 'fatal', 'ada', 'fatal', 'x', 'Run', 'google.protobuf.StringValue', '\x0a046e657874', '2000-03-22 00:00:01.578+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('U2IKCLCFLFMDJZQ56HTLHEISDE', 10, 'fatal', 'ada', 'fatal', 'x', 'Run', 'google.protobuf.StringValue', '\x0a05666174616c', '2000-03-22 00:00:01.578+00', false, '2000-03-22 04:19:07.896+00', 1, 'the latest attempt is still running, or its member has crashed', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('7cdc0b7e85ccd76e-de12d09800', 13, 'calendar', 'waiting', 'calendar', 'waiting', 'Run', 'google.protobuf.StringValue', '\x0a0777616974696e67', '2000-03-23 08:00:00+00', true, '2000-03-24 18:05:11.528+00', 2, 'provider is down [failing since 2000-03-23T12:00:01.8Z until 2000-03-30T12:00:01.8Z]', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('MS74KZ3ZWXSXNCR5B7GVX6MMU2', 17, 'paused', 'ada', 'paused', 'x', 'Run', 'google.protobuf.StringValue', '\x0a067365636f6e64', '2000-03-24 12:00:11.705+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('WU4JM3VONOEPRL5Z6B2OXOEEK3', 15, 'paused', 'ada', 'paused', 'x', 'Run', 'google.protobuf.StringValue', '\x0a056669727374', '2000-03-24 12:00:11.705+00', false, '2100-02-28 12:00:11.705+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('KMLUBXGYIDIP4NSNUMOXKQCIMO', 16, 'paused', 'bob', 'paused', 'y', 'Run', 'google.protobuf.StringValue', '\x0a056170617274', '2000-03-24 12:00:11.705+00', false, '2100-02-28 12:00:11.705+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('IRFBBW4Y4IE2E2VMOYEQBHY567', 20, 'halted', 'ada', 'halted', 'x', 'Run', 'google.protobuf.StringValue', '\x0a067365636f6e64', '2000-03-24 12:00:15.299+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('JATDGMWKBDYL4QN7P36YQFDK6O', 18, 'halted', 'ada', 'halted', 'x', 'Run', 'google.protobuf.StringValue', '\x0a056669727374', '2000-03-24 12:00:15.299+00', false, '2100-02-28 12:00:15.299+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('QP5JSBT5CIZVE3CCOI7GZT3BGK', 19, 'halted', 'bob', 'halted', 'y', 'Run', 'google.protobuf.StringValue', '\x0a056170617274', '2000-03-24 12:00:15.299+00', false, '2100-02-28 12:00:15.299+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('Q5HT72ORLNU6GAWDUFGZLOK34B', 23, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792031', '2000-03-24 12:00:20.921+00', false, '2100-02-28 12:00:20.921+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('L2VYCWKJPZRBUUZQETJGYO2ZKC', 24, 'limited', 'ada', 'limited', 'z', 'Run', 'google.protobuf.StringValue', '\x0a076164612d7a2031', '2000-03-24 12:00:21.921+00', false, '2100-02-28 12:00:21.921+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('Q23D2WV6OX74737YTK3CKBOBHJ', 25, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792032', '2000-03-24 12:00:22.921+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('JPA5ZTQSSBHJHWB753T2LMSOEH', 26, 'limited', 'bob', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a07626f622d782031', '2000-03-24 12:00:23.921+00', false, '2100-02-28 12:00:23.921+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('7R3UJ7SZSC44K533RJZGPW7BWX', 27, 'limited', 'ada', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a076164612d792031', '2000-03-24 12:00:24.921+00', false, '2100-02-28 12:00:24.921+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('PUYGPPCR3GY7NNTDJYFKH4ER7F', 28, 'limited', 'bob', 'limited', 'x', 'Other', 'google.protobuf.StringValue', '\x0a07626f622d782032', '2000-03-24 12:00:25.921+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('HCODUWRSLMYPIJFZTEX5YWSKQG', 29, 'limited', 'cy', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a0663792d782031', '2000-03-24 12:00:26.921+00', false, '2100-02-28 12:00:26.921+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('7V3KF26SIHZZ4E5QXGFGQMMSID', 30, 'limited', 'ada', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a076164612d792032', '2000-03-24 12:00:27.921+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('QB2T6T7XYAA27GLOQ7WQQOEIS5', 31, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792033', '2000-03-24 12:00:28.921+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('JMSH6TCMCHKUVR6MUD5UBCLSWJ', 32, 'limited', 'bob', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a07626f622d782033', '2000-03-24 12:00:29.921+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('PATY2ZKEVR6TMG27M7WYOZNYTO', 22, 'limited', 'bob', 'limited', 'z', 'Run', 'google.protobuf.StringValue', '\x0a0764656c61796564', '2000-03-24 12:00:35.921+00', true, '2100-02-28 12:00:36.299+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('3MLKRW6C554CIZOBVIOHMMYUTO', 33, 'grouped', 'ada', 'grouped', 'a/1', 'Run', 'google.protobuf.StringValue', '\x0a03612f31', '2000-03-24 12:00:47.505+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('FIGQYJSGGA6UBMQTRF7AHMEZ3T', 34, 'grouped', 'ada', 'grouped', 'a/2', 'Run', 'google.protobuf.StringValue', '\x0a03612f32', '2000-03-24 12:00:49.505+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('MK7QVLCCVR4APSQHFVR2OZ4VAH', 35, 'grouped', 'ada', 'grouped', 'a/3', 'Run', 'google.protobuf.StringValue', '\x0a03612f33', '2000-03-24 12:00:51.505+00', false, '2100-02-28 12:00:51.505+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('DZGKXMCNFUBFLHFRV6NEMUKRSY', 36, 'grouped', 'ada', 'grouped', 'a/4', 'Run', 'google.protobuf.StringValue', '\x0a03612f34', '2000-03-24 12:00:53.505+00', false, '2100-02-28 12:00:53.505+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('XEXXDRXCICAZ65XVO4UI445JQT', 37, 'grouped', 'ada', 'grouped', 'b/1', 'Run', 'google.protobuf.StringValue', '\x0a03622f31', '2000-03-24 12:00:55.505+00', false, '2100-02-28 12:00:55.505+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('OJL4KMKJSDKDDJHUFBZLKEC3LC', 38, 'grouped', 'ada', 'grouped', 'b/2', 'Run', 'google.protobuf.StringValue', '\x0a03622f32', '2000-03-24 12:00:57.505+00', false, '2100-02-28 12:00:57.505+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('ZP372Q7PSYW36VVZCWN6H7YWPK', 39, 'grouped', 'ada', 'grouped', 'c/1', 'Run', 'google.protobuf.StringValue', '\x0a03632f31', '2000-03-24 12:00:59.505+00', false, '2100-02-28 12:00:59.505+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('YLPK7GO7E6F4KFELWI2GDKTVLR', 41, 'slow', 'bob', 'slow', 'x', 'Run', 'google.protobuf.StringValue', '\x0a203738316633366339336539336531633237303832373739623831646234653366', '2000-03-24 12:05:03.654+00', false, '2100-02-28 12:05:03.654+00', 1, '', '00-781f36c93e93e1c27082779b81db4e3f-f54d3f0782953dcf-01');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('D5VXVHJFO52W6NRVC4Z674QG4S', 42, 'slow', 'cy', 'slow', 'x', 'Run', 'google.protobuf.StringValue', '\x0a203931326436336533383261303033373763656265643162633335343463356138', '2000-03-24 12:05:05.654+00', false, '2100-02-28 12:05:05.654+00', 1, '', '00-912d63e382a00377cebed1bc3544c5a8-e06ce12e1271d847-01');
INSERT INTO grain_pause VALUES ('paused', 'Run', '2000-03-24 12:00:10.15+00');
INSERT INTO grain_pause VALUES ('halted', '', '2000-03-24 12:00:13.705877+00');
INSERT INTO grain_reminder VALUES ('lease', 'zoë/''1''', 'protocluster-call Renew google.protobuf.StringValue CgRmbGF0', 3260749105184315592, 21, '2189-12-16 04:05:06+00', 946080000000, false, '2189-12-16 04:05:06+00');
INSERT INTO grain_reminder VALUES ('profile', 'zoë/''1''', 'once', 6252387307554474524, 28, '1990-02-03 04:05:06+00', 0, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('profile', 'zoë/''1''', 'yearly', 5790177609516893783, 28, '1990-02-03 04:05:06+00', 31536000000, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.StringValue CghvbmNlIOWQjQ', 7337621264911094977, 9, '1990-02-03 04:05:06+00', 0, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.StringValue CghyZXBlYXRlZA', 3693000831455885192, 9, '1990-02-03 04:05:06+00', 3153600000000, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.Int64Value CAc', 8126366625774596581, 9, '2126-12-08 11:07:31.431+00', 0, false, '2126-12-08 11:07:31.431+00');
INSERT INTO grain_reminder VALUES ('calendar', 'monthly', 'protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5', 2544915382405611210, 29, '2000-03-26 07:00:00+00', 0, false, '2000-03-26 07:00:00+00');
INSERT INTO grain_reminder VALUES ('calendar', 'daily', 'protocluster-call Run google.protobuf.StringValue CgVkYWlseQ', 6531670081453621429, 17, '2000-03-25 08:00:00+00', 0, false, '2000-03-25 08:00:00+00');
INSERT INTO grain_reminder VALUES ('calendar', 'waiting', 'protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n', 6354119459243471929, 15, '2000-03-24 08:00:00+00', 0, false, '2000-03-24 12:00:58.297637+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '1dd9fb612aac31eccdb1690a1ce14107', '', '', NULL, '2126-12-08 11:07:29.293+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '5cf46cd89515601e0d2a3cc601e9b853', '40cd006d496b94854e954ebb8ddc640f', 'bool', '\x01', '2126-12-08 11:07:29.297+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '473287f8298dba7163a897908958f7c0', '48f9750cc46dc4aee3103ee8bb18c957', 'string', '\x68656c6c6f20796f757273656c66', '2126-12-08 11:07:29.31+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '04b84ba1d4f1d361b3c997cde2a41d0b', '762c65a892a23879bc538b8080736455', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.account', '\x7b2243656e7473223a352c224465706f73697473223a317d', '2126-12-08 11:07:29.32+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '3a38a479ca737fb6b69ac804b5d8f952', '18d7b574674248d58ff02ccc364f927b', 'google.protobuf.StringValue', '\x0a05736576656e', '2126-12-08 11:07:29.324+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '0b20e84baba9848393f7357c55be61cd', 'a68f53aebc219ad9f0534f54ff929de2', 'int64', '\x0200000000000000', '2126-12-08 11:07:29.324+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '5da3a4c7f117944275b4c8629c491640', '3de35689ac2f72bfbc8cffeb9b9c21f9', 'nil', NULL, '2126-12-08 11:07:29.325+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', 'ca00fccfb408989eddc401062c4d1219', 'c15df61061a34745994ee12a7416bd80', 'error', '\x080c120d70656e3a20736f6c64206f75742a1e121c2a666d742e777261704572726f720a70656e3a20736f6c64206f75742a1e121c2a6572726f72732e6572726f72537472696e670a736f6c64206f75743a00', '2126-12-08 11:07:29.325+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '073c1634c496cdb649d1afe0a312bbb4', '13caacb38e71c5fcd742f04ef5a57b8e', 'error', '\x080c123e727063206572726f723a20636f6465203d204661696c6564507265636f6e646974696f6e2064657363203d20696e73756666696369656e742066756e64732a2b0a11676f6f676c652e7270632e537461747573121608091212696e73756666696369656e742066756e64733a00', '2126-12-08 11:07:29.328+00');
INSERT INTO grain_reply VALUES ('shop', 'door', 'be5281d824ae880eb98760f66a2fc205', 'd2670daacb3cbd74e1818ac48b4106da', 'string', '\x73746f72656420616461', '2126-12-08 11:07:31.414+00');
INSERT INTO grain_reply VALUES ('shop', 'door', '6dcc48d8805ea4222b8746a6a2a66f53', 'd2670daacb3cbd74e1818ac48b4106da', 'string', '\x73746f726564207a6fc3ab', '2126-12-08 11:07:31.424+00');
INSERT INTO grain_reply VALUES ('paused', 'ada', '00938593e71f2a08efb6838a094cef8d', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:15.15+00');
INSERT INTO grain_reply VALUES ('paused', 'bob', '5bdeb278f869efce43ec9215ac72de3b', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:16.705+00');
INSERT INTO grain_reply VALUES ('paused', 'ada', '5f1fdf2e439f172d4a08e5b3cf09e5d1', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:16.705+00');
INSERT INTO grain_reply VALUES ('halted', 'ada', '13ded179d3f833870d937da609dd6be9', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:18.705+00');
INSERT INTO grain_reply VALUES ('halted', 'bob', '88de584c4b441f05a692109596ab7819', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:20.299+00');
INSERT INTO grain_reply VALUES ('halted', 'ada', '041ea4c65d446df0d3c7c6b4951df1e0', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:20.299+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '8bfaa2ebb921f916d0f8abf9676a6027', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:22.299+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '925de89deb34dbfcce3585f2dd8319d0', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:25.921+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', 'e14b233e6c5ad8cdb32bd6837e143c26', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:25.921+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', 'f7853a34d94481386a1836bab8a6cf42', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:26.921+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '123e839aafbcff95c056ee1b4aa97632', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:27.921+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', 'e89304f92edff9837e72e0ccf65046a6', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:28.921+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', 'e5823648598b8cf4a1d7c1feed0454dd', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:29.921+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', 'b1d96a1bab3e7b92c455f879e2816452', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:30.921+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', 'fa21bd630f4b0ec892db75237fa2205d', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:31.921+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', 'dea1956ab653467e408da746003f8919', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:32.921+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '409a3a5aad47974fe2c261e82e5b041f', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:33.921+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '1d382084a43af6470944eca9fffa4305', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:34.921+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '91bbad54a3ff04815488a9d487fdc73c', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:50.921+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '5255b5baa5c090265cb279859e5e3f99', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:54.505+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '534b61e6bbf8f11fed7bc0be9aff2239', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:56.505+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '262af1d774a126bcffdab393859e5755', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:58.505+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '5282851abced12926d3bccc46a20291c', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:00.505+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '61a80e40a6b4efbee9c6072fbf4149b0', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:02.505+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '92324eb061cae8f2d4949e9bdfbf9fbe', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:04.505+00');
INSERT INTO grain_reply VALUES ('slow', 'ada', '2cf5c6131108661554e1dc1be71e1bcb', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:05+00');
INSERT INTO grain_reply VALUES ('slow', 'bob', 'a77b8cddf93e1d3e14f8c63821677140', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:08.654+00');
INSERT INTO grain_reply VALUES ('slow', 'cy', 'f224f990670820db1ee0e27ae678eac4', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:10.654+00');
INSERT INTO grain_schedule VALUES ('lease', 'zoë/''1''', 'protocluster-call Renew google.protobuf.StringValue CgRmbGF0', true, '', '', 3260749105184315592, '2020-01-27 04:05:06+00', '');
INSERT INTO grain_schedule VALUES ('calendar', 'monthly', 'protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5', true, '30 12 26 * *', 'Asia/Kolkata', 2544915382405611210, NULL, '');
INSERT INTO grain_schedule VALUES ('calendar', 'waiting', 'protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n', true, '0 8 * * *', 'Europe/London', 6354119459243471929, '2000-03-23 08:00:00+00', '7cdc0b7e85ccd76e-de12d09800');
INSERT INTO grain_schedule VALUES ('calendar', 'daily', 'protocluster-call Run google.protobuf.StringValue CgVkYWlseQ', true, '0 9 * * *', 'Europe/Zurich', 6531670081453621429, '2000-03-24 08:00:00+00', '');
INSERT INTO grain_schema VALUES (1);
INSERT INTO grain_state VALUES ('clock', 'zoë/''1''', 1, 0, 0, 1796888066786010411, 0, NULL, 0, '2027-01-01 11:07:31.431567+00');
INSERT INTO grain_state VALUES ('lease', 'zoë/''1''', 4, 0, 0, 7165441677496580258, 1, '1', 3, '2027-01-01 11:07:28.818414+00');
INSERT INTO grain_state VALUES ('payer', 'zoë/''1''', 1, 0, 0, 2924476479363543103, 0, NULL, 0, '2027-01-01 11:07:28.998964+00');
INSERT INTO grain_state VALUES ('fatal', 'ada', 2, 953683200000, 3, 3522577474383328418, 0, NULL, 0, '2027-01-01 11:07:33.241033+00');
INSERT INTO grain_state VALUES ('profile', 'zoë/''1''', 3, 0, 0, 2393332950699749980, 2, '{"Name":"Zoë \"O''Neil\" 名","Number":4611686018427387905,"Tags":{"key":"AP8="},"Born":"1990-02-03T04:05:06.000000007Z"}', 1, '2027-01-01 11:07:29.2268+00');
INSERT INTO grain_state VALUES ('account', 'zoë/''1''', 6, 0, 0, 6532028293757944339, 1, '{"Cents":10,"Deposits":4}', 4, '2027-01-01 11:07:29.279859+00');
INSERT INTO grain_state VALUES ('fatal', 'x', 0, 953698145578, 4, 0, 0, NULL, 0, '2027-01-01 11:07:33.245724+00');
INSERT INTO grain_state VALUES ('shop', 'zoë/''1''', 9, 0, 0, 2538751862849669232, 1, '7', 9, '2027-01-01 11:07:29.329324+00');
INSERT INTO grain_state VALUES ('sender', 'zoë/''1''', 1, 0, 0, 8391872800857786969, 0, NULL, 0, '2027-01-01 11:07:29.338672+00');
INSERT INTO grain_state VALUES ('protocluster.projection', 'projection-totals', 1, 0, 0, 1346564753289744271, 1, '{"source":"account"}', 1, '2027-01-01 11:07:29.375143+00');
INSERT INTO grain_state VALUES ('projection-totals', '0', 1, 0, 0, 4254403416798757120, 1, '{"Position":6}', 1, '2027-01-01 11:07:29.381718+00');
INSERT INTO grain_state VALUES ('guestbook', 'zoë/''1''', 1, 1798801649472, 26, 5497803877310635171, 1, '[1798801649472]', 1, '2027-01-01 11:07:31.120525+00');
INSERT INTO grain_state VALUES ('user', 'zoë/''1''', 1, 0, 0, 8975592078008362538, 1, '{"Emails":["zoë@example.com","longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong"],"Rank":{"Level":-1,"Visits":2,"Score":-0.5,"Active":true,"Code":[0,255],"Since":"1990-02-03T04:05:06.000000007Z"}}', 1, '2027-01-01 11:07:31.382429+00');
INSERT INTO grain_state VALUES ('user', 'ada', 1, 0, 0, 1845341869831239849, 1, '{"Emails":["ada@example.com"],"Rank":{"Level":3,"Visits":0,"Score":1.5,"Active":false,"Code":[0,0],"Since":"0001-01-01T00:00:00Z"}}', 1, '2027-01-01 11:07:31.404336+00');
INSERT INTO grain_state VALUES ('calendar', 'monthly', 1, 953769600000, 7, 4014813826702130977, 0, NULL, 0, '2027-01-01 11:07:35.229651+00');
INSERT INTO grain_state VALUES ('shop', 'door', 2, 0, 0, 5159483480723014062, 1, '2', 2, '2027-01-01 11:07:31.425011+00');
INSERT INTO grain_state VALUES ('calendar', 'daily', 5, 953899200150, 2, 445466458178249732, 1, '["daily","daily"]', 5, '2027-01-01 11:07:35.824345+00');
INSERT INTO grain_state VALUES ('calendar', 'waiting', 2, 953899200150, 6, 8415357758251690889, 0, NULL, 0, '2027-01-01 11:07:35.480698+00');
INSERT INTO grain_state VALUES ('paused', 'x', 0, 953899210150, 4, 0, 0, NULL, 0, '2027-01-01 11:07:35.940093+00');
INSERT INTO grain_state VALUES ('paused', 'bob', 1, 953899210150, 3, 4563155114255993946, 0, NULL, 0, '2027-01-01 11:07:35.940156+00');
INSERT INTO grain_state VALUES ('paused', 'ada', 2, 953899210150, 2, 1425448742510024750, 0, NULL, 0, '2027-01-01 11:07:35.947858+00');
INSERT INTO grain_state VALUES ('paused', 'y', 0, 953899210150, 5, 0, 0, NULL, 0, '2027-01-01 11:07:35.949712+00');
INSERT INTO grain_state VALUES ('grouped', 'b/1', 0, 953899245921, 12, 0, 0, NULL, 0, '2027-01-01 11:07:36.807176+00');
INSERT INTO grain_state VALUES ('slow', 'cy', 1, 953899500000, 10, 348605965455852981, 0, NULL, 0, '2027-01-01 11:07:37.086903+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'paused/Run', 1, 0, 0, 3806683046834272912, 1, '{"paused":true}', 1, '2027-01-01 11:07:35.962095+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'paused/Run/places', 1, 0, 0, 7436151547144732123, 1, '{"waiting":true,"clock":"2000-03-24T12:00:12.205877683Z"}', 1, '2027-01-01 11:07:35.988439+00');
INSERT INTO grain_state VALUES ('halted', 'bob', 1, 953899213705, 4, 7294463128416045478, 0, NULL, 0, '2027-01-01 11:07:36.043026+00');
INSERT INTO grain_state VALUES ('halted', 'ada', 2, 953899213705, 3, 4759766872938962048, 0, NULL, 0, '2027-01-01 11:07:36.043664+00');
INSERT INTO grain_state VALUES ('halted', 'x', 0, 953899213705, 5, 0, 0, NULL, 0, '2027-01-01 11:07:36.044173+00');
INSERT INTO grain_state VALUES ('halted', 'y', 0, 953899213705, 6, 0, 0, NULL, 0, '2027-01-01 11:07:36.046202+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'halted/Run', 1, 0, 0, 8855206526714856617, 1, '{"paused":true}', 1, '2027-01-01 11:07:36.046701+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'halted/Run/places', 1, 0, 0, 6061343799133504105, 1, '{"waiting":true,"clock":"2000-03-24T12:00:15.799284996Z"}', 1, '2027-01-01 11:07:36.053112+00');
INSERT INTO grain_state VALUES ('grouped', 'a/3', 0, 953899245921, 10, 0, 0, NULL, 0, '2027-01-01 11:07:36.707117+00');
INSERT INTO grain_state VALUES ('limited', 'y', 1, 953899217299, 5, 7687284010202970823, 1, '["finished"]', 1, '2027-01-01 11:07:36.112749+00');
INSERT INTO grain_state VALUES ('grouped', 'a/4', 0, 953899245921, 11, 0, 0, NULL, 0, '2027-01-01 11:07:36.743913+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'limited/Run/places', 3, 0, 0, 5824644748368809200, 1, '{"members":{"LDE4RTXVSLL5JL22TNZMJSXNCA":{"epoch":953899217299,"serial":5,"limit":{"perSecond":0.001}}},"waiting":true,"lastStart":"2000-03-24T12:00:18.921541056Z","refund":{"member":"LDE4RTXVSLL5JL22TNZMJSXNCA","serial":1},"clock":"2000-03-24T12:00:20.921541056Z"}', 3, '2027-01-01 11:07:36.137952+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'limited/Run', 1, 0, 0, 7061602480424776254, 1, '{"lastStart":"2000-03-24T12:00:18.921541056Z"}', 1, '2027-01-01 11:07:36.139544+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'grouped/Run/places', 4, 0, 0, 6830664432124829210, 1, '{"members":{"EH43FEOWWQGR7RT4CFKWNBRXHH":{"epoch":953899245921,"serial":18,"limit":{"inProgress":3,"perGroup":2},"places":{"a":2,"b":1},"unqueued":2}},"waiting":true,"lastStart":"2000-03-24T12:00:55.505976754Z","clock":"2000-03-24T12:00:55.505976754Z"}', 4, '2027-01-01 11:07:36.819108+00');
INSERT INTO grain_state VALUES ('limited', 'z', 0, 953899217299, 11, 0, 0, NULL, 0, '2027-01-01 11:07:36.143842+00');
INSERT INTO grain_state VALUES ('grouped', 'b/2', 0, 953899245921, 13, 0, 0, NULL, 0, '2027-01-01 11:07:36.889287+00');
INSERT INTO grain_state VALUES ('limited', 'x', 0, 953899217299, 12, 0, 0, NULL, 0, '2027-01-01 11:07:36.174651+00');
INSERT INTO grain_state VALUES ('grouped', 'ada', 7, 953899245921, 5, 5538448146381916925, 0, NULL, 0, '2027-01-01 11:07:36.938925+00');
INSERT INTO grain_state VALUES ('limited', 'ada', 4, 953899217299, 4, 8441245258664360565, 0, NULL, 0, '2027-01-01 11:07:36.249717+00');
INSERT INTO grain_state VALUES ('limited', 'cy', 4, 953899217299, 10, 2546883815766364683, 0, NULL, 0, '2027-01-01 11:07:36.277929+00');
INSERT INTO grain_state VALUES ('limited', 'bob', 4, 953899217299, 9, 4327733613281101801, 0, NULL, 0, '2027-01-01 11:07:36.303504+00');
INSERT INTO grain_state VALUES ('grouped', 'a/1', 0, 953899245921, 6, 0, 0, NULL, 0, '2027-01-01 11:07:36.620402+00');
INSERT INTO grain_state VALUES ('grouped', 'a/2', 0, 953899245921, 9, 0, 0, NULL, 0, '2027-01-01 11:07:36.66883+00');
INSERT INTO grain_state VALUES ('grouped', 'c/1', 0, 953899245921, 14, 0, 0, NULL, 0, '2027-01-01 11:07:36.939512+00');
INSERT INTO grain_state VALUES ('slow', 'ada', 1, 953899500000, 5, 4787163678911742663, 0, NULL, 0, '2027-01-01 11:07:37.017+00');
INSERT INTO grain_state VALUES ('slow', 'x', 1, 953899500000, 6, 6284855221766222664, 1, '["e8d85e954d7aa4b51ba24da7873644d6"]', 1, '2027-01-01 11:07:37.019686+00');
INSERT INTO grain_state VALUES ('slow', 'bob', 1, 953899500000, 9, 2711492661443546336, 0, NULL, 0, '2027-01-01 11:07:37.04501+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'slow/Run/places', 3, 0, 0, 9002067335385852549, 1, '{"members":{"NWDFEUPFRHKAUQRUZAPRHGUWOA":{"epoch":953899500000,"serial":5,"limit":{"perSecond":0.008333333333333333}}},"waiting":true,"lastStart":"2000-03-24T12:05:01.654536963Z","refund":{"member":"NWDFEUPFRHKAUQRUZAPRHGUWOA","serial":1},"clock":"2000-03-24T12:05:03.654536963Z"}', 3, '2027-01-01 11:07:37.046516+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'slow/Run', 1, 0, 0, 1451970135162391242, 1, '{"lastStart":"2000-03-24T12:05:01.654536963Z"}', 1, '2027-01-01 11:07:37.04722+00');
INSERT INTO grain_view VALUES ('released', 1107483549244886338, '\x7b22636c7573746572223a2234444633355959574c4f505247354a324e58355132364b34594d222c2265706f6368223a313739383830313635313232352c227365616c223a22473436593333544656504641564f534344434e4a504e4c464c5a2d33222c226e6f6e6365223a22473436593333544656504641564f534344434e4a504e4c464c5a2d33222c227265766973696f6e223a322c226d6f6465223a22636f756e63696c222c226d656d62657273223a5b5d2c226265666f7265223a7b2265706f6368223a313739383830313635313132312c227365616c223a22473436593333544656504641564f534344434e4a504e4c464c5a2d32227d2c2270726576696f7573223a5b22473436593333544656504641564f534344434e4a504e4c464c5a225d7d');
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
