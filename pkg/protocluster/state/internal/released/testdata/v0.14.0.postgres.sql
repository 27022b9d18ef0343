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
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (1, 'account', 'zoë/''1''', 1, 1, '{"Cents":1}', '2027-01-03 11:39:40.618896+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (2, 'account', 'zoë/''1''', 2, 1, '{"Cents":2}', '2027-01-03 11:39:40.630425+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (3, 'account', 'zoë/''1''', 3, 1, '{"Cents":3}', '2027-01-03 11:39:40.63433+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (4, 'account', 'zoë/''1''', 4, 1, '{"Cents":4}', '2027-01-03 11:39:40.63535+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (5, 'account', 'zoë/''1''', 5, 1, '{"Cents":5}', '2027-01-03 11:39:40.638419+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (6, 'account', 'zoë/''1''', 6, 1, '{"Cents":6}', '2027-01-03 11:39:40.638947+00');
INSERT INTO grain_hold VALUES ('2PLYYYCWDWBKLYDMANC6A3A4LJ', 'fatal', 'Run', '2000-03-22 04:32:53.353+00', NULL, 8);
INSERT INTO grain_hold VALUES ('TQF7VGKN32NUS7UHRZUTC2D625', 'paused', 'Run', '2100-02-28 12:00:11.691+00', '2000-03-24 12:00:11.691+00', 0);
INSERT INTO grain_hold VALUES ('D4QP3VI5VVBDQSBHTCGLULIN2W', 'paused', 'Run', '2100-02-28 12:00:11.691+00', '2000-03-24 12:00:11.691+00', 0);
INSERT INTO grain_hold VALUES ('NZOPMLRCBB5YSYPKSOGVB45H37', 'halted', 'Run', '2100-02-28 12:00:15.24+00', '2000-03-24 12:00:15.24+00', 0);
INSERT INTO grain_hold VALUES ('P32VP2JHBNYYM4QYBL2VC3HH4P', 'halted', 'Run', '2100-02-28 12:00:15.24+00', '2000-03-24 12:00:15.24+00', 0);
INSERT INTO grain_hold VALUES ('FS3KG3J7GRDNVNNDMT7IPJASDF', 'limited', 'Run', '2100-02-28 12:00:20.87+00', '2000-03-24 12:00:20.87+00', 0);
INSERT INTO grain_hold VALUES ('DBOWRELEARMZNKPRR6OK2MATXE', 'limited', 'Run', '2100-02-28 12:00:21.87+00', '2000-03-24 12:00:21.87+00', 0);
INSERT INTO grain_hold VALUES ('54BGSQXVY6F77XF7ZFFS6LEEKW', 'limited', 'Run', '2100-02-28 12:00:23.87+00', '2000-03-24 12:00:23.87+00', 0);
INSERT INTO grain_hold VALUES ('RQJ7FBUA2GTKQ423C4UAWI4RMN', 'limited', 'Run', '2100-02-28 12:00:24.87+00', '2000-03-24 12:00:24.87+00', 0);
INSERT INTO grain_hold VALUES ('VIDD5MEDHBFXDY6WXZFPROJPQB', 'limited', 'Run', '2100-02-28 12:00:26.87+00', '2000-03-24 12:00:26.87+00', 0);
INSERT INTO grain_hold VALUES ('WKKZJEOWHSH6RL7YC5PQJREWRF', 'limited', 'Run', '2100-02-28 12:00:36.24+00', '2000-03-24 12:00:36.24+00', 0);
INSERT INTO grain_hold VALUES ('NU3W4PTW6MKSOXZOYR5PTZZPC2', 'grouped', 'Run', '2100-02-28 12:00:51.462+00', '2000-03-24 12:00:51.462+00', 0);
INSERT INTO grain_hold VALUES ('C3HMATEIR5IIFLVNRWNCB7TLC3', 'grouped', 'Run', '2100-02-28 12:00:53.462+00', '2000-03-24 12:00:53.462+00', 0);
INSERT INTO grain_hold VALUES ('ZRHVYZNPFWAEIGBFPCQJIVDRHS', 'grouped', 'Run', '2100-02-28 12:00:55.462+00', '2000-03-24 12:00:55.462+00', 0);
INSERT INTO grain_hold VALUES ('UJHY3GRAZUJDOVOB6EJWWQX3XT', 'grouped', 'Run', '2100-02-28 12:00:57.462+00', '2000-03-24 12:00:57.462+00', 0);
INSERT INTO grain_hold VALUES ('VITD3ORALV6SGYQ5F6DM72XHI6', 'grouped', 'Run', '2100-02-28 12:00:59.462+00', '2000-03-24 12:00:59.462+00', 0);
INSERT INTO grain_hold VALUES ('4UK7YG7YSACLBIQRJJ7HXOOXZ2', 'slow', 'Run', '2100-02-28 12:05:03.575+00', '2000-03-24 12:05:03.575+00', 0);
INSERT INTO grain_hold VALUES ('7UGD6TFKOMWTOULXIR2N2H7OXB', 'slow', 'Run', '2100-02-28 12:05:05.575+00', '2000-03-24 12:05:05.575+00', 0);
INSERT INTO grain_index VALUES ('user', 'email', '', true);
INSERT INTO grain_index VALUES ('', '', '', true);
INSERT INTO grain_index VALUES ('user', 'rank', '', true);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x016c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e3038c9f4c3af7bdec70831cb42849b3482f86d875241a0e790587e9f48a4636f', 'zoë/''1''', true);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x017a6fc3ab406578616d706c652e636f6d0001', 'zoë/''1''', true);
INSERT INTO grain_index_entry VALUES ('user', 'rank', '\x017fffffffffffffff0000000000000002401fffffffffffff0100ff8000000025ca587200000007', 'zoë/''1''', false);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x01616461406578616d706c652e636f6d0001', 'ada', true);
INSERT INTO grain_index_entry VALUES ('user', 'rank', '\x0180000000000000030000000000000000bff80000000000000000007ffffff1886e090000000000', 'ada', false);
INSERT INTO grain_origin VALUES ('7726544000179109846 00000001 16397');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('6GART6NHK4AHKWGNZ7HT5UVPZZ', 2, 'payer', 'zoë/''1''', 'payer', 'zoë/''1''', '', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit', '\x7b2243656e7473223a397d', '2027-01-03 11:39:40.412+00', false, '1990-02-03 04:05:06+00', 1, 'provider is down [failing since 1990-02-03T04:05:06.000000007Z until 2090-01-09T04:05:06.000000007Z]', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('I4TUGPVUHOTN4IKTQCHPKSUD7K', 3, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x77616974696e67', '2027-01-03 11:39:40.661+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('IF3BCT4PXLMXYO46H6LWTDZI2W', 4, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit', '\x7b2243656e7473223a357d', '2027-01-03 11:39:40.661+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('KMELSIFFUM4LN73A2BOEW64ROW', 7, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x68656c64206261636b', '2027-01-03 11:39:40.661+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('G6ZERBKKO7QXSMH4SUPA2GAJ2L', 9, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x6e6f7420647565', '2126-12-10 11:39:40.661+00', true, '2126-12-10 11:39:40.661+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('ZI67V5R75T543RLXTFDLGX4QQU', 5, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'google.protobuf.StringValue', '\x0a0772657472696564', '2027-01-03 11:39:40.661+00', false, '1990-02-03 04:05:06+00', 3, 'busy', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('3ZZTF6XMUGPGR6DXWYNC3KTAUL', 6, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x7061726b6564', '2027-01-03 11:39:40.661+00', false, NULL, 10, 'broken', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('KJGZHVMGBLOWTEYVT7FCBXFHNV', 8, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x64656c61796564', '2027-01-03 11:39:41.661+00', true, '1990-02-03 04:05:06+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('ZIXQ2BAVYMUBC6OSNNSQ6MB3ID', 11, 'fatal', 'ada', 'fatal', 'x', 'Run', 'google.protobuf.StringValue', '\x0a046e657874', '2000-03-22 00:00:01.702+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('2PLYYYCWDWBKLYDMANC6A3A4LJ', 10, 'fatal', 'ada', 'fatal', 'x', 'Run', 'google.protobuf.StringValue', '\x0a05666174616c', '2000-03-22 00:00:01.702+00', false, '2000-03-22 04:32:53.353+00', 1, 'the latest attempt is still running, or its member has crashed', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('27ebf2a4e85534f1-de12d09800', 13, 'calendar', 'waiting', 'calendar', 'waiting', 'Run', 'google.protobuf.StringValue', '\x0a0777616974696e67', '2000-03-23 08:00:00+00', true, '2000-03-24 18:09:31.431+00', 2, 'provider is down [failing since 2000-03-23T12:00:01.807Z until 2000-03-30T12:00:01.807Z]', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('T2T5WFKO7UPSO3JAKCVCGWXHYP', 17, 'paused', 'ada', 'paused', 'x', 'Run', 'google.protobuf.StringValue', '\x0a067365636f6e64', '2000-03-24 12:00:11.691+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('TQF7VGKN32NUS7UHRZUTC2D625', 15, 'paused', 'ada', 'paused', 'x', 'Run', 'google.protobuf.StringValue', '\x0a056669727374', '2000-03-24 12:00:11.691+00', false, '2100-02-28 12:00:11.691+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('D4QP3VI5VVBDQSBHTCGLULIN2W', 16, 'paused', 'bob', 'paused', 'y', 'Run', 'google.protobuf.StringValue', '\x0a056170617274', '2000-03-24 12:00:11.691+00', false, '2100-02-28 12:00:11.691+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('NZOPMLRCBB5YSYPKSOGVB45H37', 18, 'halted', 'ada', 'halted', 'x', 'Run', 'google.protobuf.StringValue', '\x0a056669727374', '2000-03-24 12:00:15.24+00', false, '2100-02-28 12:00:15.24+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('HXKW2W3MZWBDQXI7PXEJ5EK2RG', 20, 'halted', 'ada', 'halted', 'x', 'Run', 'google.protobuf.StringValue', '\x0a067365636f6e64', '2000-03-24 12:00:15.24+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('P32VP2JHBNYYM4QYBL2VC3HH4P', 19, 'halted', 'bob', 'halted', 'y', 'Run', 'google.protobuf.StringValue', '\x0a056170617274', '2000-03-24 12:00:15.24+00', false, '2100-02-28 12:00:15.24+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('FS3KG3J7GRDNVNNDMT7IPJASDF', 23, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792031', '2000-03-24 12:00:20.87+00', false, '2100-02-28 12:00:20.87+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('DBOWRELEARMZNKPRR6OK2MATXE', 24, 'limited', 'ada', 'limited', 'z', 'Run', 'google.protobuf.StringValue', '\x0a076164612d7a2031', '2000-03-24 12:00:21.87+00', false, '2100-02-28 12:00:21.87+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('FH3F5LWJBDTIF2UZCYBQZ6EUY2', 25, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792032', '2000-03-24 12:00:22.87+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('54BGSQXVY6F77XF7ZFFS6LEEKW', 26, 'limited', 'bob', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a07626f622d782031', '2000-03-24 12:00:23.87+00', false, '2100-02-28 12:00:23.87+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('RQJ7FBUA2GTKQ423C4UAWI4RMN', 27, 'limited', 'ada', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a076164612d792031', '2000-03-24 12:00:24.87+00', false, '2100-02-28 12:00:24.87+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('GM26OGFNNOKMM3HV3KU2GKALXX', 28, 'limited', 'bob', 'limited', 'x', 'Other', 'google.protobuf.StringValue', '\x0a07626f622d782032', '2000-03-24 12:00:25.87+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('VIDD5MEDHBFXDY6WXZFPROJPQB', 29, 'limited', 'cy', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a0663792d782031', '2000-03-24 12:00:26.87+00', false, '2100-02-28 12:00:26.87+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('TCT5E26ZT6JMUOBKDRED2MTII4', 30, 'limited', 'ada', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a076164612d792032', '2000-03-24 12:00:27.87+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('H7ATPDYWJJI5SHF4H6VBICAI5J', 31, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792033', '2000-03-24 12:00:28.87+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('XIYCRKRXCKYMVDLGSX7U3NCDVL', 32, 'limited', 'bob', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a07626f622d782033', '2000-03-24 12:00:29.87+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('WKKZJEOWHSH6RL7YC5PQJREWRF', 22, 'limited', 'bob', 'limited', 'z', 'Run', 'google.protobuf.StringValue', '\x0a0764656c61796564', '2000-03-24 12:00:35.87+00', true, '2100-02-28 12:00:36.24+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('BON6N4E5K7GP4ZGSGV3BBS7VIO', 33, 'grouped', 'ada', 'grouped', 'a/1', 'Run', 'google.protobuf.StringValue', '\x0a03612f31', '2000-03-24 12:00:47.462+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('EKXS6NVVVWZSKO3PNZ52FNPG77', 34, 'grouped', 'ada', 'grouped', 'a/2', 'Run', 'google.protobuf.StringValue', '\x0a03612f32', '2000-03-24 12:00:49.462+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('NU3W4PTW6MKSOXZOYR5PTZZPC2', 35, 'grouped', 'ada', 'grouped', 'a/3', 'Run', 'google.protobuf.StringValue', '\x0a03612f33', '2000-03-24 12:00:51.462+00', false, '2100-02-28 12:00:51.462+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('C3HMATEIR5IIFLVNRWNCB7TLC3', 36, 'grouped', 'ada', 'grouped', 'a/4', 'Run', 'google.protobuf.StringValue', '\x0a03612f34', '2000-03-24 12:00:53.462+00', false, '2100-02-28 12:00:53.462+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('ZRHVYZNPFWAEIGBFPCQJIVDRHS', 37, 'grouped', 'ada', 'grouped', 'b/1', 'Run', 'google.protobuf.StringValue', '\x0a03622f31', '2000-03-24 12:00:55.462+00', false, '2100-02-28 12:00:55.462+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('UJHY3GRAZUJDOVOB6EJWWQX3XT', 38, 'grouped', 'ada', 'grouped', 'b/2', 'Run', 'google.protobuf.StringValue', '\x0a03622f32', '2000-03-24 12:00:57.462+00', false, '2100-02-28 12:00:57.462+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('VITD3ORALV6SGYQ5F6DM72XHI6', 39, 'grouped', 'ada', 'grouped', 'c/1', 'Run', 'google.protobuf.StringValue', '\x0a03632f31', '2000-03-24 12:00:59.462+00', false, '2100-02-28 12:00:59.462+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('4UK7YG7YSACLBIQRJJ7HXOOXZ2', 41, 'slow', 'bob', 'slow', 'x', 'Run', 'google.protobuf.StringValue', '\x0a203332353665643633393637613262316335353865353631663638623039626566', '2000-03-24 12:05:03.575+00', false, '2100-02-28 12:05:03.575+00', 1, '', '00-3256ed63967a2b1c558e561f68b09bef-5db2c1049050c9be-01');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('7UGD6TFKOMWTOULXIR2N2H7OXB', 42, 'slow', 'cy', 'slow', 'x', 'Run', 'google.protobuf.StringValue', '\x0a203637366138303530353732313036356237396132616637396335356361323662', '2000-03-24 12:05:05.575+00', false, '2100-02-28 12:05:05.575+00', 1, '', '00-676a80505721065b79a2af79c55ca26b-b0a2080d4b4a4903-01');
INSERT INTO grain_pause VALUES ('paused', 'Run', '2000-03-24 12:00:10.15+00');
INSERT INTO grain_pause VALUES ('halted', '', '2000-03-24 12:00:13.691763+00');
INSERT INTO grain_reminder VALUES ('lease', 'zoë/''1''', 'protocluster-call Renew google.protobuf.StringValue CgRmbGF0', 6822211284976009103, 21, '2189-12-16 04:05:06+00', 946080000000, false, '2189-12-16 04:05:06+00');
INSERT INTO grain_reminder VALUES ('profile', 'zoë/''1''', 'once', 6914048046221609434, 28, '1990-02-03 04:05:06+00', 0, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('profile', 'zoë/''1''', 'yearly', 5509315776492771584, 28, '1990-02-03 04:05:06+00', 31536000000, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.StringValue CghvbmNlIOWQjQ', 8912977134329774462, 9, '1990-02-03 04:05:06+00', 0, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.StringValue CghyZXBlYXRlZA', 3981266709059301218, 9, '1990-02-03 04:05:06+00', 3153600000000, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.Int64Value CAc', 2748816994670584830, 9, '2126-12-10 11:39:42.585+00', 0, false, '2126-12-10 11:39:42.585+00');
INSERT INTO grain_reminder VALUES ('calendar', 'monthly', 'protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5', 3660616409138441200, 29, '2000-03-26 07:00:00+00', 0, false, '2000-03-26 07:00:00+00');
INSERT INTO grain_reminder VALUES ('calendar', 'daily', 'protocluster-call Run google.protobuf.StringValue CgVkYWlseQ', 6060375771792186073, 17, '2000-03-25 08:00:00+00', 0, false, '2000-03-25 08:00:00+00');
INSERT INTO grain_reminder VALUES ('calendar', 'waiting', 'protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n', 3363175668403774666, 15, '2000-03-24 08:00:00+00', 0, false, '2000-03-24 12:00:35.657374+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '1dd9fb612aac31eccdb1690a1ce14107', '', '', NULL, '2126-12-10 11:39:40.641+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '5cf46cd89515601e0d2a3cc601e9b853', '40cd006d496b94854e954ebb8ddc640f', 'bool', '\x01', '2126-12-10 11:39:40.644+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '473287f8298dba7163a897908958f7c0', '48f9750cc46dc4aee3103ee8bb18c957', 'string', '\x68656c6c6f20796f757273656c66', '2126-12-10 11:39:40.658+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '04b84ba1d4f1d361b3c997cde2a41d0b', '762c65a892a23879bc538b8080736455', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.account', '\x7b2243656e7473223a352c224465706f73697473223a317d', '2126-12-10 11:39:40.658+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '3a38a479ca737fb6b69ac804b5d8f952', '18d7b574674248d58ff02ccc364f927b', 'google.protobuf.StringValue', '\x0a05736576656e', '2126-12-10 11:39:40.658+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '0b20e84baba9848393f7357c55be61cd', 'a68f53aebc219ad9f0534f54ff929de2', 'int64', '\x0200000000000000', '2126-12-10 11:39:40.659+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '5da3a4c7f117944275b4c8629c491640', '3de35689ac2f72bfbc8cffeb9b9c21f9', 'nil', NULL, '2126-12-10 11:39:40.659+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', 'ca00fccfb408989eddc401062c4d1219', 'c15df61061a34745994ee12a7416bd80', 'error', '\x080c120d70656e3a20736f6c64206f75742a1e121c2a666d742e777261704572726f720a70656e3a20736f6c64206f75742a1e121c2a6572726f72732e6572726f72537472696e670a736f6c64206f75743a00', '2126-12-10 11:39:40.659+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '073c1634c496cdb649d1afe0a312bbb4', '13caacb38e71c5fcd742f04ef5a57b8e', 'error', '\x080c123e727063206572726f723a20636f6465203d204661696c6564507265636f6e646974696f6e2064657363203d20696e73756666696369656e742066756e64732a2b0a11676f6f676c652e7270632e537461747573121608091212696e73756666696369656e742066756e64733a00', '2126-12-10 11:39:40.659+00');
INSERT INTO grain_reply VALUES ('shop', 'door', 'be5281d824ae880eb98760f66a2fc205', 'd2670daacb3cbd74e1818ac48b4106da', 'string', '\x73746f72656420616461', '2126-12-10 11:39:42.576+00');
INSERT INTO grain_reply VALUES ('shop', 'door', '6dcc48d8805ea4222b8746a6a2a66f53', 'd2670daacb3cbd74e1818ac48b4106da', 'string', '\x73746f726564207a6fc3ab', '2126-12-10 11:39:42.577+00');
INSERT INTO grain_reply VALUES ('paused', 'ada', 'b4171b85b7623eccd90f42a3a3dfd18a', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:15.15+00');
INSERT INTO grain_reply VALUES ('paused', 'bob', '0cd00d213da0bf978555b9db448cede4', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:16.691+00');
INSERT INTO grain_reply VALUES ('paused', 'ada', '851c6f6abf4726f6bcce6ffe505db175', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:16.691+00');
INSERT INTO grain_reply VALUES ('halted', 'ada', 'd4ee6af3ffa290463a3df967f4638d4f', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:18.691+00');
INSERT INTO grain_reply VALUES ('halted', 'bob', '16c3e7ed9af42aac8f4c9e847e712fe6', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:20.24+00');
INSERT INTO grain_reply VALUES ('halted', 'ada', '07b0ccb479035879274341085085cf72', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:20.24+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', 'fc62d25215b9d978c77d00f6b27f2c4c', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:22.24+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '8cb2ad70383e560d5f1461ed3248dd10', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:25.87+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', 'd58788796b0d9e72d500ab3cfdf281cc', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:25.87+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '20277c683314a1c15325d79c80f86870', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:26.87+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '8002b89cc8a7f1e7dccd9a084abee0b4', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:27.87+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '17231d0af7d53d011e8ac7378fffcc49', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:28.87+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '0b7425baaea11b33d2680a09ee58f7a8', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:29.87+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '4477a50ec51198e2049c61f725d9bd1e', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:30.87+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', 'f83511c7aa764f482c778a64bc9110b9', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:31.87+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '01f687de88a28ce513604f9cd060303e', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:32.87+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '31fc1cea6e5cad0adadd6ce5a8c00c90', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:33.87+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '2856d1bce9031a8e1f1f37ae65db0442', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:34.87+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '6216076a3e5808dfc4328b6d9997d716', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:50.87+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '559af68262e593f8003a5b57e4d4dfe6', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:54.462+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '01b59196394908bba59c34d04f710385', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:56.462+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', 'fa73870fa4c6b9f9e218b078b2612b0d', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:58.462+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '3f5b31a00bbd38c9412b0727a1163c70', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:00.462+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '6d9f4b695d108472feca9987bd97519d', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:02.462+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', 'cf2e90f1291c366354236ce74c90f476', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:04.462+00');
INSERT INTO grain_reply VALUES ('slow', 'ada', '24df0587f9e78c38217098fe1ad042fa', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:05+00');
INSERT INTO grain_reply VALUES ('slow', 'bob', '3d40fb4c5561f6df3567e0656be6aa36', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:08.575+00');
INSERT INTO grain_reply VALUES ('slow', 'cy', 'f0b23a8ae5b293fd3d90cb6d3b4b0a01', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:10.575+00');
INSERT INTO grain_schedule VALUES ('lease', 'zoë/''1''', 'protocluster-call Renew google.protobuf.StringValue CgRmbGF0', true, '', '', 6822211284976009103, '2020-01-27 04:05:06+00', '');
INSERT INTO grain_schedule VALUES ('calendar', 'monthly', 'protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5', true, '30 12 26 * *', 'Asia/Kolkata', 3660616409138441200, NULL, '');
INSERT INTO grain_schedule VALUES ('calendar', 'waiting', 'protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n', true, '0 8 * * *', 'Europe/London', 3363175668403774666, '2000-03-23 08:00:00+00', '27ebf2a4e85534f1-de12d09800');
INSERT INTO grain_schedule VALUES ('calendar', 'daily', 'protocluster-call Run google.protobuf.StringValue CgVkYWlseQ', true, '0 9 * * *', 'Europe/Zurich', 6060375771792186073, '2000-03-24 08:00:00+00', '');
INSERT INTO grain_schema VALUES (1);
INSERT INTO grain_state VALUES ('clock', 'zoë/''1''', 1, 0, 0, 2592141003445210449, 0, NULL, 0, '2027-01-03 11:39:42.586344+00');
INSERT INTO grain_state VALUES ('lease', 'zoë/''1''', 4, 0, 0, 9157628887453783431, 1, '1', 3, '2027-01-03 11:39:40.253344+00');
INSERT INTO grain_state VALUES ('payer', 'zoë/''1''', 1, 0, 0, 1169655807328868069, 0, NULL, 0, '2027-01-03 11:39:40.425045+00');
INSERT INTO grain_state VALUES ('fatal', 'ada', 2, 953683200000, 4, 3535879065645008161, 0, NULL, 0, '2027-01-03 11:39:44.058307+00');
INSERT INTO grain_state VALUES ('profile', 'zoë/''1''', 3, 0, 0, 2186044459883787753, 2, '{"Name":"Zoë \"O''Neil\" 名","Number":4611686018427387905,"Tags":{"key":"AP8="},"Born":"1990-02-03T04:05:06.000000007Z"}', 1, '2027-01-03 11:39:40.611146+00');
INSERT INTO grain_state VALUES ('account', 'zoë/''1''', 6, 0, 0, 6532028293757278080, 1, '{"Cents":10,"Deposits":4}', 4, '2027-01-03 11:39:40.638947+00');
INSERT INTO grain_state VALUES ('fatal', 'x', 0, 953698145702, 4, 0, 0, NULL, 0, '2027-01-03 11:39:44.060941+00');
INSERT INTO grain_state VALUES ('calendar', 'monthly', 1, 953769600000, 2, 6330261207350618402, 0, NULL, 0, '2027-01-03 11:39:45.284741+00');
INSERT INTO grain_state VALUES ('shop', 'zoë/''1''', 9, 0, 0, 4728456588550803088, 1, '7', 9, '2027-01-03 11:39:40.660104+00');
INSERT INTO grain_state VALUES ('sender', 'zoë/''1''', 1, 0, 0, 3335696186029779416, 0, NULL, 0, '2027-01-03 11:39:40.666844+00');
INSERT INTO grain_state VALUES ('protocluster.projection', 'projection-totals', 1, 0, 0, 347619802406517070, 1, '{"source":"account"}', 1, '2027-01-03 11:39:40.677227+00');
INSERT INTO grain_state VALUES ('projection-totals', '0', 1, 0, 0, 5471001014432525750, 1, '{"Position":6}', 1, '2027-01-03 11:39:40.678983+00');
INSERT INTO grain_state VALUES ('guestbook', 'zoë/''1''', 1, 1798976380734, 6, 2095896088651823946, 1, '[1798976380734]', 1, '2027-01-03 11:39:42.294557+00');
INSERT INTO grain_state VALUES ('user', 'zoë/''1''', 1, 0, 0, 21210410541416943, 1, '{"Emails":["zoë@example.com","longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong"],"Rank":{"Level":-1,"Visits":2,"Score":-0.5,"Active":true,"Code":[0,255],"Since":"1990-02-03T04:05:06.000000007Z"}}', 1, '2027-01-03 11:39:42.548872+00');
INSERT INTO grain_state VALUES ('user', 'ada', 1, 0, 0, 27817821117800701, 1, '{"Emails":["ada@example.com"],"Rank":{"Level":3,"Visits":0,"Score":1.5,"Active":false,"Code":[0,0],"Since":"0001-01-01T00:00:00Z"}}', 1, '2027-01-03 11:39:42.568003+00');
INSERT INTO grain_state VALUES ('shop', 'door', 2, 0, 0, 7138439153442023315, 1, '2', 2, '2027-01-03 11:39:42.57805+00');
INSERT INTO grain_state VALUES ('calendar', 'waiting', 2, 953899200150, 4, 6407680809620616916, 0, NULL, 0, '2027-01-03 11:39:45.404609+00');
INSERT INTO grain_state VALUES ('calendar', 'daily', 5, 953899200150, 6, 6793137353067255560, 1, '["daily","daily"]', 5, '2027-01-03 11:39:45.607403+00');
INSERT INTO grain_state VALUES ('paused', 'x', 0, 953899210150, 4, 0, 0, NULL, 0, '2027-01-03 11:39:45.686922+00');
INSERT INTO grain_state VALUES ('paused', 'bob', 1, 953899210150, 5, 5128674423288993082, 0, NULL, 0, '2027-01-03 11:39:45.687537+00');
INSERT INTO grain_state VALUES ('paused', 'ada', 2, 953899210150, 3, 2664972746851720729, 0, NULL, 0, '2027-01-03 11:39:45.68987+00');
INSERT INTO grain_state VALUES ('paused', 'y', 0, 953899210150, 6, 0, 0, NULL, 0, '2027-01-03 11:39:45.691231+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'paused/Run', 1, 0, 0, 1903498466620923291, 1, '{"paused":true}', 1, '2027-01-03 11:39:45.697929+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'paused/Run/places', 1, 0, 0, 6484892813675026271, 1, '{"waiting":true,"clock":"2000-03-24T12:00:12.19176312Z"}', 1, '2027-01-03 11:39:45.704726+00');
INSERT INTO grain_state VALUES ('halted', 'x', 0, 953899213691, 4, 0, 0, NULL, 0, '2027-01-03 11:39:45.726417+00');
INSERT INTO grain_state VALUES ('halted', 'bob', 1, 953899213691, 3, 6179006961389938852, 0, NULL, 0, '2027-01-03 11:39:45.726827+00');
INSERT INTO grain_state VALUES ('halted', 'ada', 2, 953899213691, 2, 2065097311193081417, 0, NULL, 0, '2027-01-03 11:39:45.728476+00');
INSERT INTO grain_state VALUES ('halted', 'y', 0, 953899213691, 5, 0, 0, NULL, 0, '2027-01-03 11:39:45.735121+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'halted/Run', 1, 0, 0, 2069858733836755027, 1, '{"paused":true}', 1, '2027-01-03 11:39:45.746284+00');
INSERT INTO grain_state VALUES ('grouped', 'b/2', 0, 953899245870, 13, 0, 0, NULL, 0, '2027-01-03 11:39:46.383448+00');
INSERT INTO grain_state VALUES ('grouped', 'ada', 7, 953899245870, 3, 1634719002563611448, 0, NULL, 0, '2027-01-03 11:39:46.391289+00');
INSERT INTO grain_state VALUES ('limited', 'y', 1, 953899217240, 8, 1902091316630421103, 1, '["finished"]', 1, '2027-01-03 11:39:45.814558+00');
INSERT INTO grain_state VALUES ('grouped', 'c/1', 0, 953899245870, 14, 0, 0, NULL, 0, '2027-01-03 11:39:46.39173+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'limited/Run/places', 3, 0, 0, 6650362191846465473, 1, '{"members":{"TD3W7IBHES2AUIQACDF4FIUDJG":{"epoch":953899217240,"serial":5,"limit":{"perSecond":0.001}}},"waiting":true,"lastStart":"2000-03-24T12:00:18.870708294Z","refund":{"member":"TD3W7IBHES2AUIQACDF4FIUDJG","serial":1},"clock":"2000-03-24T12:00:20.870708294Z"}', 3, '2027-01-03 11:39:45.828494+00');
INSERT INTO grain_state VALUES ('limited', 'x', 0, 953899217240, 12, 0, 0, NULL, 0, '2027-01-03 11:39:45.880481+00');
INSERT INTO grain_state VALUES ('slow', 'ada', 1, 953899500000, 2, 5739545000358751282, 0, NULL, 0, '2027-01-03 11:39:46.420583+00');
INSERT INTO grain_state VALUES ('limited', 'ada', 4, 953899217240, 7, 131599312426924435, 0, NULL, 0, '2027-01-03 11:39:45.903127+00');
INSERT INTO grain_state VALUES ('grouped', 'a/1', 0, 953899245870, 4, 0, 0, NULL, 0, '2027-01-03 11:39:46.298208+00');
INSERT INTO grain_state VALUES ('grouped', 'a/2', 0, 953899245870, 9, 0, 0, NULL, 0, '2027-01-03 11:39:46.311872+00');
INSERT INTO grain_state VALUES ('slow', 'x', 1, 953899500000, 3, 8329458721431021030, 1, '["e2620fca0490ad35664f78643dffd6c2"]', 1, '2027-01-03 11:39:46.423624+00');
INSERT INTO grain_state VALUES ('slow', 'bob', 1, 953899500000, 9, 124864403752923476, 0, NULL, 0, '2027-01-03 11:39:46.438951+00');
INSERT INTO grain_state VALUES ('grouped', 'a/4', 0, 953899245870, 11, 0, 0, NULL, 0, '2027-01-03 11:39:46.348175+00');
INSERT INTO grain_state VALUES ('grouped', 'b/1', 0, 953899245870, 12, 0, 0, NULL, 0, '2027-01-03 11:39:46.36241+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'grouped/Run/places', 4, 0, 0, 4579526374055447470, 1, '{"members":{"AUUWLYFZKXNOJBQ3OTPTMMB4KJ":{"epoch":953899245870,"serial":18,"limit":{"inProgress":3,"perGroup":2},"places":{"a":2,"b":1},"unqueued":2}},"waiting":true,"lastStart":"2000-03-24T12:00:55.462275304Z","clock":"2000-03-24T12:00:55.462275304Z"}', 4, '2027-01-03 11:39:46.363715+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'slow/Run/places', 3, 0, 0, 6985543909110846335, 1, '{"members":{"S2LX4UEKDGABASVZV2Q2RFCIY2":{"epoch":953899500000,"serial":5,"limit":{"perSecond":0.008333333333333333}}},"waiting":true,"lastStart":"2000-03-24T12:05:01.575195091Z","refund":{"member":"S2LX4UEKDGABASVZV2Q2RFCIY2","serial":1},"clock":"2000-03-24T12:05:03.575195091Z"}', 3, '2027-01-03 11:39:46.439524+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'slow/Run', 1, 0, 0, 8511258639143937529, 1, '{"lastStart":"2000-03-24T12:05:01.575195091Z"}', 1, '2027-01-03 11:39:46.440127+00');
INSERT INTO grain_state VALUES ('slow', 'cy', 1, 953899500000, 10, 5043146608302070948, 0, NULL, 0, '2027-01-03 11:39:46.454685+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'halted/Run/places', 1, 0, 0, 1899598729970043414, 1, '{"waiting":true,"clock":"2000-03-24T12:00:15.740560921Z"}', 1, '2027-01-03 11:39:45.764513+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'limited/Run', 1, 0, 0, 6569141148056956846, 1, '{"lastStart":"2000-03-24T12:00:18.870708294Z"}', 1, '2027-01-03 11:39:45.83005+00');
INSERT INTO grain_state VALUES ('limited', 'z', 0, 953899217240, 11, 0, 0, NULL, 0, '2027-01-03 11:39:45.841711+00');
INSERT INTO grain_state VALUES ('limited', 'cy', 4, 953899217240, 10, 8310425796796040373, 0, NULL, 0, '2027-01-03 11:39:45.91096+00');
INSERT INTO grain_state VALUES ('limited', 'bob', 4, 953899217240, 9, 2899234038935829431, 0, NULL, 0, '2027-01-03 11:39:45.920787+00');
INSERT INTO grain_state VALUES ('grouped', 'a/3', 0, 953899245870, 10, 0, 0, NULL, 0, '2027-01-03 11:39:46.325058+00');
INSERT INTO grain_view VALUES ('released', 1345253415550443932, '\x7b22636c7573746572223a224d534c5a41354e4a52593547564d433251344e484f3455474634222c2265706f6368223a313739383937363338323339372c227365616c223a2234444f4332334349484159564a51504b575847434c57363544532d33222c226e6f6e6365223a2234444f4332334349484159564a51504b575847434c57363544532d33222c227265766973696f6e223a322c226d6f6465223a22636f756e63696c222c226d656d62657273223a5b5d2c226265666f7265223a7b2265706f6368223a313739383937363338323239342c227365616c223a2234444f4332334349484159564a51504b575847434c57363544532d32227d2c2270726576696f7573223a5b2234444f4332334349484159564a51504b575847434c5736354453225d7d');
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
