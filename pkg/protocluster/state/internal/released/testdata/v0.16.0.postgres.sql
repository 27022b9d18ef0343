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
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (1, 'account', 'zoë/''1''', 1, 1, '{"Cents":1}', '2027-01-05 12:00:06.466281+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (2, 'account', 'zoë/''1''', 2, 1, '{"Cents":2}', '2027-01-05 12:00:06.469496+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (3, 'account', 'zoë/''1''', 3, 1, '{"Cents":3}', '2027-01-05 12:00:06.470195+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (4, 'account', 'zoë/''1''', 4, 1, '{"Cents":4}', '2027-01-05 12:00:06.470785+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (5, 'account', 'zoë/''1''', 5, 1, '{"Cents":5}', '2027-01-05 12:00:06.471362+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (6, 'account', 'zoë/''1''', 6, 1, '{"Cents":6}', '2027-01-05 12:00:06.471856+00');
INSERT INTO grain_hold VALUES ('WFRXSD7OABEHNZL4H7G23MAP27', 'fatal', 'Run', '2000-03-22 04:28:02.449+00', NULL, 8);
INSERT INTO grain_hold VALUES ('3SSZRQ4CMJJA4KZD42W66RRORR', 'paused', 'Run', '2100-02-28 12:00:11.725+00', '2000-03-24 12:00:11.725+00', 0);
INSERT INTO grain_hold VALUES ('22GHFVDK4Y5SXRP3THJUD7LENM', 'paused', 'Run', '2100-02-28 12:00:11.725+00', '2000-03-24 12:00:11.725+00', 0);
INSERT INTO grain_hold VALUES ('O5SFZLUDKM7UG72ZY6NETZ4H2H', 'halted', 'Run', '2100-02-28 12:00:15.357+00', '2000-03-24 12:00:15.357+00', 0);
INSERT INTO grain_hold VALUES ('PEHMMDDQU5H2TFNDNGHS6KPB4L', 'halted', 'Run', '2100-02-28 12:00:15.357+00', '2000-03-24 12:00:15.357+00', 0);
INSERT INTO grain_hold VALUES ('QB2V627RE23LXX5RAKI2TG6X2M', 'limited', 'Run', '2100-02-28 12:00:20.936+00', '2000-03-24 12:00:20.936+00', 0);
INSERT INTO grain_hold VALUES ('ZUGERVUODLCC4OYE7QSKEM2VNF', 'limited', 'Run', '2100-02-28 12:00:21.936+00', '2000-03-24 12:00:21.936+00', 0);
INSERT INTO grain_hold VALUES ('ZWNVLX7ROXW63SZZ3Q4626NEPG', 'limited', 'Run', '2100-02-28 12:00:23.936+00', '2000-03-24 12:00:23.936+00', 0);
INSERT INTO grain_hold VALUES ('DWCHKG3QKETT663UQCQ2DEWYAN', 'limited', 'Run', '2100-02-28 12:00:24.936+00', '2000-03-24 12:00:24.936+00', 0);
INSERT INTO grain_hold VALUES ('VBZNKZANUVGPUG2Z3OAOXXHV2R', 'limited', 'Run', '2100-02-28 12:00:26.936+00', '2000-03-24 12:00:26.936+00', 0);
INSERT INTO grain_hold VALUES ('LN3X74YIDQKMGQAD4QSVCR4RLJ', 'limited', 'Run', '2100-02-28 12:00:36.357+00', '2000-03-24 12:00:36.357+00', 0);
INSERT INTO grain_hold VALUES ('K3MLP6VGIESWKRTJFYZ7NRK3M4', 'grouped', 'Run', '2100-02-28 12:00:51.573+00', '2000-03-24 12:00:51.573+00', 0);
INSERT INTO grain_hold VALUES ('TRJN6PXA6GLXFDEDUX4MMPSR7A', 'grouped', 'Run', '2100-02-28 12:00:53.573+00', '2000-03-24 12:00:53.573+00', 0);
INSERT INTO grain_hold VALUES ('VMS53PPHR3VJKYMA4PMSKYRP4Y', 'grouped', 'Run', '2100-02-28 12:00:55.573+00', '2000-03-24 12:00:55.573+00', 0);
INSERT INTO grain_hold VALUES ('MC2BMG2QYTQTMS56Y3CE54YGB4', 'grouped', 'Run', '2100-02-28 12:00:57.573+00', '2000-03-24 12:00:57.573+00', 0);
INSERT INTO grain_hold VALUES ('UMX5UH5RVWQHXZCVOC6XHUTRPK', 'grouped', 'Run', '2100-02-28 12:00:59.573+00', '2000-03-24 12:00:59.573+00', 0);
INSERT INTO grain_hold VALUES ('IGO5Y6JFAIKMCDDHBEVEI2N2VT', 'slow', 'Run', '2100-02-28 12:05:03.51+00', '2000-03-24 12:05:03.51+00', 0);
INSERT INTO grain_hold VALUES ('3KAWH5XD5UU6DUWI53A6O4L5OZ', 'slow', 'Run', '2100-02-28 12:05:05.51+00', '2000-03-24 12:05:05.51+00', 0);
INSERT INTO grain_index VALUES ('user', 'email', '', true);
INSERT INTO grain_index VALUES ('', '', '', true);
INSERT INTO grain_index VALUES ('user', 'rank', '', true);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x01616461406578616d706c652e636f6d0001', 'ada', true);
INSERT INTO grain_index_entry VALUES ('user', 'rank', '\x0180000000000000030000000000000000bff80000000000000000007ffffff1886e090000000000', 'ada', false);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x016c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e3038c9f4c3af7bdec70831cb42849b3482f86d875241a0e790587e9f48a4636f', 'zoë/''1''', true);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x017a6fc3ab406578616d706c652e636f6d0001', 'zoë/''1''', true);
INSERT INTO grain_index_entry VALUES ('user', 'rank', '\x017fffffffffffffff0000000000000002401fffffffffffff0100ff8000000025ca587200000007', 'zoë/''1''', false);
INSERT INTO grain_origin VALUES ('7727291894373132012 00000001 16393');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('CDWHEHKKDPVN2K7WEZY4HVHW7B', 2, 'payer', 'zoë/''1''', 'payer', 'zoë/''1''', '', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit', '\x7b2243656e7473223a397d', '2027-01-05 12:00:06.276+00', false, '1990-02-03 04:05:06+00', 1, 'provider is down [failing since 1990-02-03T04:05:06.000000007Z until 2090-01-09T04:05:06.000000007Z]', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('Q2NZY5IWGYMKSTGUNLXKVL2NBP', 3, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x77616974696e67', '2027-01-05 12:00:06.514+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('BAAFE26CFLE3Z6O6YYAAT2TN4X', 4, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit', '\x7b2243656e7473223a357d', '2027-01-05 12:00:06.514+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('AOPQFHHMAZWHEO5U7EDYT6LKO5', 7, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x68656c64206261636b', '2027-01-05 12:00:06.515+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('2OE4MROZEWQGF53OZWXIKLDTSP', 9, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x6e6f7420647565', '2126-12-12 12:00:06.515+00', true, '2126-12-12 12:00:06.515+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('UDAMRUDG5N6HNQL2ESYHI5POCK', 5, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'google.protobuf.StringValue', '\x0a0772657472696564', '2027-01-05 12:00:06.514+00', false, '1990-02-03 04:05:06+00', 3, 'busy', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('BWQSMD5LCTITBPI2726DLETIUF', 6, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x7061726b6564', '2027-01-05 12:00:06.515+00', false, NULL, 10, 'broken', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('TMSIAX6TZLHC6Z4R7BBHGMISH7', 8, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x64656c61796564', '2027-01-05 12:00:07.515+00', true, '1990-02-03 04:05:06+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('6KAAV5K6CQTRFJQBZI2A44ENFK', 11, 'fatal', 'ada', 'fatal', 'x', 'Run', 'google.protobuf.StringValue', '\x0a046e657874', '2000-03-22 00:00:01.53+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('WFRXSD7OABEHNZL4H7G23MAP27', 10, 'fatal', 'ada', 'fatal', 'x', 'Run', 'google.protobuf.StringValue', '\x0a05666174616c', '2000-03-22 00:00:01.53+00', false, '2000-03-22 04:28:02.449+00', 1, 'the latest attempt is still running, or its member has crashed', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('5a0a75028c282f5-de12d09800', 13, 'calendar', 'waiting', 'calendar', 'waiting', 'Run', 'google.protobuf.StringValue', '\x0a0777616974696e67', '2000-03-23 08:00:00+00', true, '2000-03-24 18:08:30.694+00', 2, 'provider is down [failing since 2000-03-23T12:00:01.792Z until 2000-03-30T12:00:01.792Z]', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('3SSZRQ4CMJJA4KZD42W66RRORR', 15, 'paused', 'ada', 'paused', 'x', 'Run', 'google.protobuf.StringValue', '\x0a056669727374', '2000-03-24 12:00:11.725+00', false, '2100-02-28 12:00:11.725+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('NIIOKNV7WXMNMNN32SBN4E6WVJ', 17, 'paused', 'ada', 'paused', 'x', 'Run', 'google.protobuf.StringValue', '\x0a067365636f6e64', '2000-03-24 12:00:11.725+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('22GHFVDK4Y5SXRP3THJUD7LENM', 16, 'paused', 'bob', 'paused', 'y', 'Run', 'google.protobuf.StringValue', '\x0a056170617274', '2000-03-24 12:00:11.725+00', false, '2100-02-28 12:00:11.725+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('7DC2LWH2WJ5N7RWDALKANZQ3SI', 20, 'halted', 'ada', 'halted', 'x', 'Run', 'google.protobuf.StringValue', '\x0a067365636f6e64', '2000-03-24 12:00:15.357+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('O5SFZLUDKM7UG72ZY6NETZ4H2H', 18, 'halted', 'ada', 'halted', 'x', 'Run', 'google.protobuf.StringValue', '\x0a056669727374', '2000-03-24 12:00:15.357+00', false, '2100-02-28 12:00:15.357+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('PEHMMDDQU5H2TFNDNGHS6KPB4L', 19, 'halted', 'bob', 'halted', 'y', 'Run', 'google.protobuf.StringValue', '\x0a056170617274', '2000-03-24 12:00:15.357+00', false, '2100-02-28 12:00:15.357+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('QB2V627RE23LXX5RAKI2TG6X2M', 23, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792031', '2000-03-24 12:00:20.936+00', false, '2100-02-28 12:00:20.936+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('ZUGERVUODLCC4OYE7QSKEM2VNF', 24, 'limited', 'ada', 'limited', 'z', 'Run', 'google.protobuf.StringValue', '\x0a076164612d7a2031', '2000-03-24 12:00:21.936+00', false, '2100-02-28 12:00:21.936+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('NLG5PAACVVSGYR5O3YZNSJZBFH', 25, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792032', '2000-03-24 12:00:22.936+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('ZWNVLX7ROXW63SZZ3Q4626NEPG', 26, 'limited', 'bob', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a07626f622d782031', '2000-03-24 12:00:23.936+00', false, '2100-02-28 12:00:23.936+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('DWCHKG3QKETT663UQCQ2DEWYAN', 27, 'limited', 'ada', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a076164612d792031', '2000-03-24 12:00:24.936+00', false, '2100-02-28 12:00:24.936+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('WKZ3L62LMY6EEZSAPAKDM75P57', 28, 'limited', 'bob', 'limited', 'x', 'Other', 'google.protobuf.StringValue', '\x0a07626f622d782032', '2000-03-24 12:00:25.936+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('VBZNKZANUVGPUG2Z3OAOXXHV2R', 29, 'limited', 'cy', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a0663792d782031', '2000-03-24 12:00:26.936+00', false, '2100-02-28 12:00:26.936+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('VDELZRGYALNOPSCLHW7OLDQAVH', 30, 'limited', 'ada', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a076164612d792032', '2000-03-24 12:00:27.936+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('4ARXLVT7HFN5JX5ZI6WZIVLGWN', 31, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792033', '2000-03-24 12:00:28.936+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('55KKD5I2353H7S75FLTEVWINZP', 32, 'limited', 'bob', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a07626f622d782033', '2000-03-24 12:00:29.936+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('LN3X74YIDQKMGQAD4QSVCR4RLJ', 22, 'limited', 'bob', 'limited', 'z', 'Run', 'google.protobuf.StringValue', '\x0a0764656c61796564', '2000-03-24 12:00:35.936+00', true, '2100-02-28 12:00:36.357+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('X4OHSUOLXRHJYS7ZODF2IPKURV', 33, 'grouped', 'ada', 'grouped', 'a/1', 'Run', 'google.protobuf.StringValue', '\x0a03612f31', '2000-03-24 12:00:47.573+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('3EPPLYFXE6KHHFBMDQF66CZFWJ', 34, 'grouped', 'ada', 'grouped', 'a/2', 'Run', 'google.protobuf.StringValue', '\x0a03612f32', '2000-03-24 12:00:49.573+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('K3MLP6VGIESWKRTJFYZ7NRK3M4', 35, 'grouped', 'ada', 'grouped', 'a/3', 'Run', 'google.protobuf.StringValue', '\x0a03612f33', '2000-03-24 12:00:51.573+00', false, '2100-02-28 12:00:51.573+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('TRJN6PXA6GLXFDEDUX4MMPSR7A', 36, 'grouped', 'ada', 'grouped', 'a/4', 'Run', 'google.protobuf.StringValue', '\x0a03612f34', '2000-03-24 12:00:53.573+00', false, '2100-02-28 12:00:53.573+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('VMS53PPHR3VJKYMA4PMSKYRP4Y', 37, 'grouped', 'ada', 'grouped', 'b/1', 'Run', 'google.protobuf.StringValue', '\x0a03622f31', '2000-03-24 12:00:55.573+00', false, '2100-02-28 12:00:55.573+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('MC2BMG2QYTQTMS56Y3CE54YGB4', 38, 'grouped', 'ada', 'grouped', 'b/2', 'Run', 'google.protobuf.StringValue', '\x0a03622f32', '2000-03-24 12:00:57.573+00', false, '2100-02-28 12:00:57.573+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('UMX5UH5RVWQHXZCVOC6XHUTRPK', 39, 'grouped', 'ada', 'grouped', 'c/1', 'Run', 'google.protobuf.StringValue', '\x0a03632f31', '2000-03-24 12:00:59.573+00', false, '2100-02-28 12:00:59.573+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('IGO5Y6JFAIKMCDDHBEVEI2N2VT', 41, 'slow', 'bob', 'slow', 'x', 'Run', 'google.protobuf.StringValue', '\x0a206234336162633363613332313862363566373436636365333261373633336334', '2000-03-24 12:05:03.51+00', false, '2100-02-28 12:05:03.51+00', 1, '', '00-b43abc3ca3218b65f746cce32a7633c4-3e1c14ff70f59335-01');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('3KAWH5XD5UU6DUWI53A6O4L5OZ', 42, 'slow', 'cy', 'slow', 'x', 'Run', 'google.protobuf.StringValue', '\x0a203634623437643966333737613130656435633766333537373036653266343838', '2000-03-24 12:05:05.51+00', false, '2100-02-28 12:05:05.51+00', 1, '', '00-64b47d9f377a10ed5c7f357706e2f488-030d3ca57c4d88e0-01');
INSERT INTO grain_pause VALUES ('paused', 'Run', '2000-03-24 12:00:10.15+00');
INSERT INTO grain_pause VALUES ('halted', '', '2000-03-24 12:00:13.72537+00');
INSERT INTO grain_reminder VALUES ('lease', 'zoë/''1''', 'protocluster-call Renew google.protobuf.StringValue CgRmbGF0', 8518379208227371924, 21, '2189-12-16 04:05:06+00', 946080000000, false, '2189-12-16 04:05:06+00');
INSERT INTO grain_reminder VALUES ('profile', 'zoë/''1''', 'once', 87561917275259319, 28, '1990-02-03 04:05:06+00', 0, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('profile', 'zoë/''1''', 'yearly', 2571925006867716262, 28, '1990-02-03 04:05:06+00', 31536000000, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.StringValue CghvbmNlIOWQjQ', 1500058179886586, 9, '1990-02-03 04:05:06+00', 0, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.StringValue CghyZXBlYXRlZA', 6917740619550747930, 9, '1990-02-03 04:05:06+00', 3153600000000, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.Int64Value CAc', 1212573165482408150, 9, '2126-12-12 12:00:08.36+00', 0, false, '2126-12-12 12:00:08.36+00');
INSERT INTO grain_reminder VALUES ('meter', 'read', 'protocluster-call Other google.protobuf.StringValue CgRyZWFk', 3836460776726296242, 27, '2000-03-25 12:00:00+00', 259200000, false, '2000-03-25 12:00:00+00');
INSERT INTO grain_reminder VALUES ('meter', 'unread', 'protocluster-call Other google.protobuf.StringValue CgZ1bnJlYWQ', 3361908961413259736, 12, '2000-03-22 12:00:00+00', 259200000, false, '2000-03-22 12:00:15+00');
INSERT INTO grain_reminder VALUES ('calendar', 'monthly', 'protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5', 8191109156209296785, 29, '2000-03-26 07:00:00+00', 0, false, '2000-03-26 07:00:00+00');
INSERT INTO grain_reminder VALUES ('calendar', 'daily', 'protocluster-call Run google.protobuf.StringValue CgVkYWlseQ', 7608370808112626703, 17, '2000-03-25 08:00:00+00', 0, false, '2000-03-25 08:00:00+00');
INSERT INTO grain_reminder VALUES ('calendar', 'waiting', 'protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n', 3546744017718482816, 15, '2000-03-24 08:00:00+00', 0, false, '2000-03-24 12:00:54.046231+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '1dd9fb612aac31eccdb1690a1ce14107', '', '', NULL, '2126-12-12 12:00:06.478+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '5cf46cd89515601e0d2a3cc601e9b853', '40cd006d496b94854e954ebb8ddc640f', 'bool', '\x01', '2126-12-12 12:00:06.48+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '473287f8298dba7163a897908958f7c0', '48f9750cc46dc4aee3103ee8bb18c957', 'string', '\x68656c6c6f20796f757273656c66', '2126-12-12 12:00:06.487+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '04b84ba1d4f1d361b3c997cde2a41d0b', '762c65a892a23879bc538b8080736455', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.account', '\x7b2243656e7473223a352c224465706f73697473223a317d', '2126-12-12 12:00:06.492+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '3a38a479ca737fb6b69ac804b5d8f952', '18d7b574674248d58ff02ccc364f927b', 'google.protobuf.StringValue', '\x0a05736576656e', '2126-12-12 12:00:06.496+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '0b20e84baba9848393f7357c55be61cd', 'a68f53aebc219ad9f0534f54ff929de2', 'int64', '\x0200000000000000', '2126-12-12 12:00:06.497+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '5da3a4c7f117944275b4c8629c491640', '3de35689ac2f72bfbc8cffeb9b9c21f9', 'nil', NULL, '2126-12-12 12:00:06.497+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', 'ca00fccfb408989eddc401062c4d1219', 'c15df61061a34745994ee12a7416bd80', 'error', '\x080c120d70656e3a20736f6c64206f75742a1e121c2a666d742e777261704572726f720a70656e3a20736f6c64206f75742a1e121c2a6572726f72732e6572726f72537472696e670a736f6c64206f75743a00', '2126-12-12 12:00:06.498+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '073c1634c496cdb649d1afe0a312bbb4', '13caacb38e71c5fcd742f04ef5a57b8e', 'error', '\x080c123e727063206572726f723a20636f6465203d204661696c6564507265636f6e646974696f6e2064657363203d20696e73756666696369656e742066756e64732a2b0a11676f6f676c652e7270632e537461747573121608091212696e73756666696369656e742066756e64733a00', '2126-12-12 12:00:06.498+00');
INSERT INTO grain_reply VALUES ('shop', 'door', 'be5281d824ae880eb98760f66a2fc205', 'd2670daacb3cbd74e1818ac48b4106da', 'string', '\x73746f72656420616461', '2126-12-12 12:00:08.348+00');
INSERT INTO grain_reply VALUES ('shop', 'door', '6dcc48d8805ea4222b8746a6a2a66f53', 'd2670daacb3cbd74e1818ac48b4106da', 'string', '\x73746f726564207a6fc3ab', '2126-12-12 12:00:08.353+00');
INSERT INTO grain_reply VALUES ('paused', 'ada', '4f2f9306b3bd84d8223f29010779f5bb', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:15.15+00');
INSERT INTO grain_reply VALUES ('paused', 'bob', '7787e9e38131e329808e51d1ab59e7f3', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:16.725+00');
INSERT INTO grain_reply VALUES ('paused', 'ada', 'c71c5e68f29093e517cf57b1dc9b5acd', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:16.725+00');
INSERT INTO grain_reply VALUES ('halted', 'ada', 'e81bad25bf9909a01659b3abc4c627eb', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:18.725+00');
INSERT INTO grain_reply VALUES ('halted', 'bob', 'f1a72cec7132076e7bce4174d9b19b20', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:20.357+00');
INSERT INTO grain_reply VALUES ('halted', 'ada', '293de040334f1f0efd8c9eccef19eff6', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:20.357+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '4ab02afc38572b2a8d9bb8b8d2f08751', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:22.357+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '6094f6323afe8e19405f65c91feb0c02', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:25.936+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '596d49485e023119a97d6046d5df0acd', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:25.936+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '6cb82de680a2b50d1548b555bd2a4c5f', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:26.936+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', 'bdc013b566918ffff4c1bfb15d60706b', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:27.936+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '635dd22ebe7c6c2f2b8f23de421bd327', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:28.936+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', 'ec977ee8c6af132cf0ec79e91e074d30', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:29.936+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '768e5a2a440b54f4d7925f4d65bfedda', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:30.936+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '149caa0f163f8a2d1e1e1a66e34895db', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:31.936+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '936b6be358c71ea8a710ac64d5c18cfe', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:32.936+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '4bd373b82fdb32b0567f03df790cfb03', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:33.936+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '61202346c1a56290c896fc58735a77c8', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:34.936+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '2fd00caf3753706393d9c310fc50a86c', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:50.936+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '970552ecd875ccefd72f8876d968a370', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:54.573+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '91b6520148e7b75cf56236a336f3cdb2', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:56.573+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '3ee1eea07abce941621e86eab2e8b790', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:58.573+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', 'e222972559733e34c76407b50cfe3686', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:00.573+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '91d08c7ccce6d4b3961cb1c43e48bf20', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:02.573+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '5da35ae360588064e9d21d80697751e4', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:04.573+00');
INSERT INTO grain_reply VALUES ('slow', 'ada', '6b179d49f6b0aac4c48ffc95e60b7b8d', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:05+00');
INSERT INTO grain_reply VALUES ('slow', 'bob', '931e0ac4da21a434f02bbb5798fe0545', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:08.51+00');
INSERT INTO grain_reply VALUES ('slow', 'cy', '89b18a83de47229e6ef7ec723b596229', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:10.51+00');
INSERT INTO grain_schedule VALUES ('lease', 'zoë/''1''', 'protocluster-call Renew google.protobuf.StringValue CgRmbGF0', true, '', '', 8518379208227371924, '2020-01-27 04:05:06+00', '');
INSERT INTO grain_schedule VALUES ('calendar', 'monthly', 'protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5', true, '30 12 26 * *', 'Asia/Kolkata', 8191109156209296785, NULL, '');
INSERT INTO grain_schedule VALUES ('calendar', 'waiting', 'protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n', true, '0 8 * * *', 'Europe/London', 3546744017718482816, '2000-03-23 08:00:00+00', '5a0a75028c282f5-de12d09800');
INSERT INTO grain_schedule VALUES ('calendar', 'daily', 'protocluster-call Run google.protobuf.StringValue CgVkYWlseQ', true, '0 9 * * *', 'Europe/Zurich', 7608370808112626703, '2000-03-24 08:00:00+00', '');
INSERT INTO grain_schema VALUES (1);
INSERT INTO grain_state VALUES ('clock', 'zoë/''1''', 1, 0, 0, 544817289732651980, 0, NULL, 0, '2027-01-05 12:00:08.360947+00');
INSERT INTO grain_state VALUES ('lease', 'zoë/''1''', 4, 0, 0, 4616679026794440490, 1, '1', 3, '2027-01-05 12:00:06.116883+00');
INSERT INTO grain_state VALUES ('payer', 'zoë/''1''', 1, 0, 0, 4262545520280645853, 0, NULL, 0, '2027-01-05 12:00:06.279279+00');
INSERT INTO grain_state VALUES ('fatal', 'ada', 2, 953683200000, 1, 4564334031867207743, 0, NULL, 0, '2027-01-05 12:00:09.863862+00');
INSERT INTO grain_state VALUES ('profile', 'zoë/''1''', 3, 0, 0, 7135796325588973233, 2, '{"Name":"Zoë \"O''Neil\" 名","Number":4611686018427387905,"Tags":{"key":"AP8="},"Born":"1990-02-03T04:05:06.000000007Z"}', 1, '2027-01-05 12:00:06.459236+00');
INSERT INTO grain_state VALUES ('account', 'zoë/''1''', 6, 0, 0, 6532028293765120804, 1, '{"Cents":10,"Deposits":4}', 4, '2027-01-05 12:00:06.471856+00');
INSERT INTO grain_state VALUES ('fatal', 'x', 0, 953698145530, 3, 0, 0, NULL, 0, '2027-01-05 12:00:09.86926+00');
INSERT INTO grain_state VALUES ('meter', 'unread', 1, 953726390000, 3, 5546147592037645161, 0, NULL, 0, '2027-01-05 12:00:10.669122+00');
INSERT INTO grain_state VALUES ('meter', 'read', 2, 953726390000, 1, 2566378038687281049, 1, '["read"]', 2, '2027-01-05 12:00:10.720332+00');
INSERT INTO grain_state VALUES ('shop', 'zoë/''1''', 9, 0, 0, 978272344949997512, 1, '7', 9, '2027-01-05 12:00:06.498411+00');
INSERT INTO grain_state VALUES ('sender', 'zoë/''1''', 1, 0, 0, 8829486598099413987, 0, NULL, 0, '2027-01-05 12:00:06.518025+00');
INSERT INTO grain_state VALUES ('protocluster.projection', 'projection-totals', 1, 0, 0, 6423403653920521210, 1, '{"source":"account"}', 1, '2027-01-05 12:00:06.535527+00');
INSERT INTO grain_state VALUES ('projection-totals', '0', 1, 0, 0, 404302118068256881, 1, '{"Position":6}', 1, '2027-01-05 12:00:06.537441+00');
INSERT INTO grain_state VALUES ('guestbook', 'zoë/''1''', 1, 1799150406573, 20, 4595893477000421055, 1, '[1799150406573]', 1, '2027-01-05 12:00:08.164726+00');
INSERT INTO grain_state VALUES ('user', 'ada', 1, 0, 0, 5947581821506384679, 1, '{"Emails":["ada@example.com"],"Rank":{"Level":3,"Visits":0,"Score":1.5,"Active":false,"Code":[0,0],"Since":"0001-01-01T00:00:00Z"}}', 1, '2027-01-05 12:00:08.34147+00');
INSERT INTO grain_state VALUES ('user', 'zoë/''1''', 1, 0, 0, 9102991017500687489, 1, '{"Emails":["zoë@example.com","longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong"],"Rank":{"Level":-1,"Visits":2,"Score":-0.5,"Active":true,"Code":[0,255],"Since":"1990-02-03T04:05:06.000000007Z"}}', 1, '2027-01-05 12:00:08.345435+00');
INSERT INTO grain_state VALUES ('shop', 'door', 2, 0, 0, 7876419789693683086, 1, '2', 2, '2027-01-05 12:00:08.356356+00');
INSERT INTO grain_state VALUES ('calendar', 'monthly', 1, 953769600000, 3, 1348149874214780757, 0, NULL, 0, '2027-01-05 12:00:10.835367+00');
INSERT INTO grain_state VALUES ('calendar', 'waiting', 2, 953899200150, 3, 7561317570309641496, 0, NULL, 0, '2027-01-05 12:00:10.899594+00');
INSERT INTO grain_state VALUES ('calendar', 'daily', 5, 953899200150, 6, 7975392741204960184, 1, '["daily","daily"]', 5, '2027-01-05 12:00:11.015761+00');
INSERT INTO grain_state VALUES ('paused', 'x', 0, 953899210150, 7, 0, 0, NULL, 0, '2027-01-05 12:00:11.062916+00');
INSERT INTO grain_state VALUES ('paused', 'bob', 1, 953899210150, 6, 6485208161182980690, 0, NULL, 0, '2027-01-05 12:00:11.065049+00');
INSERT INTO grain_state VALUES ('paused', 'ada', 2, 953899210150, 5, 1989020231320381, 0, NULL, 0, '2027-01-05 12:00:11.067498+00');
INSERT INTO grain_state VALUES ('paused', 'y', 0, 953899210150, 8, 0, 0, NULL, 0, '2027-01-05 12:00:11.072643+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'paused/Run', 1, 0, 0, 6931136426267300919, 1, '{"paused":true}', 1, '2027-01-05 12:00:11.075626+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'paused/Run/places', 1, 0, 0, 315077443518858610, 1, '{"waiting":true,"clock":"2000-03-24T12:00:12.225370302Z"}', 1, '2027-01-05 12:00:11.080212+00');
INSERT INTO grain_state VALUES ('halted', 'x', 0, 953899213725, 8, 0, 0, NULL, 0, '2027-01-05 12:00:11.100407+00');
INSERT INTO grain_state VALUES ('halted', 'bob', 1, 953899213725, 7, 2596623590040424822, 0, NULL, 0, '2027-01-05 12:00:11.104922+00');
INSERT INTO grain_state VALUES ('halted', 'ada', 2, 953899213725, 6, 3961401743494068337, 0, NULL, 0, '2027-01-05 12:00:11.106496+00');
INSERT INTO grain_state VALUES ('halted', 'y', 0, 953899213725, 9, 0, 0, NULL, 0, '2027-01-05 12:00:11.10734+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'halted/Run', 1, 0, 0, 7308532001394529386, 1, '{"paused":true}', 1, '2027-01-05 12:00:11.114923+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'halted/Run/places', 1, 0, 0, 7636486261731781804, 1, '{"waiting":true,"clock":"2000-03-24T12:00:15.857171243Z"}', 1, '2027-01-05 12:00:11.116358+00');
INSERT INTO grain_state VALUES ('grouped', 'a/4', 0, 953899245936, 13, 0, 0, NULL, 0, '2027-01-05 12:00:11.418414+00');
INSERT INTO grain_state VALUES ('limited', 'y', 1, 953899217357, 8, 2163232331904950253, 1, '["finished"]', 1, '2027-01-05 12:00:11.159113+00');
INSERT INTO grain_state VALUES ('grouped', 'b/1', 0, 953899245936, 14, 0, 0, NULL, 0, '2027-01-05 12:00:11.434843+00');
INSERT INTO grain_state VALUES ('grouped', 'b/2', 0, 953899245936, 15, 0, 0, NULL, 0, '2027-01-05 12:00:11.450686+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'limited/Run/places', 3, 0, 0, 6000936487477101973, 1, '{"members":{"E5YVFPWK4O5K6XNHI3PRWEMGGK":{"epoch":953899217357,"serial":5,"limit":{"perSecond":0.001}}},"waiting":true,"lastStart":"2000-03-24T12:00:18.936344951Z","refund":{"member":"E5YVFPWK4O5K6XNHI3PRWEMGGK","serial":1},"clock":"2000-03-24T12:00:20.936344951Z"}', 3, '2027-01-05 12:00:11.171309+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'limited/Run', 1, 0, 0, 6090991793298979373, 1, '{"lastStart":"2000-03-24T12:00:18.936344951Z"}', 1, '2027-01-05 12:00:11.173426+00');
INSERT INTO grain_state VALUES ('grouped', 'ada', 7, 953899245936, 6, 5623730058538876979, 0, NULL, 0, '2027-01-05 12:00:11.464864+00');
INSERT INTO grain_state VALUES ('limited', 'z', 0, 953899217357, 13, 0, 0, NULL, 0, '2027-01-05 12:00:11.179432+00');
INSERT INTO grain_state VALUES ('grouped', 'c/1', 0, 953899245936, 16, 0, 0, NULL, 0, '2027-01-05 12:00:11.465705+00');
INSERT INTO grain_state VALUES ('limited', 'x', 0, 953899217357, 14, 0, 0, NULL, 0, '2027-01-05 12:00:11.196661+00');
INSERT INTO grain_state VALUES ('slow', 'ada', 1, 953899500000, 3, 2384017852948710550, 0, NULL, 0, '2027-01-05 12:00:11.487373+00');
INSERT INTO grain_state VALUES ('limited', 'ada', 4, 953899217357, 7, 713933403967640490, 0, NULL, 0, '2027-01-05 12:00:11.230235+00');
INSERT INTO grain_state VALUES ('limited', 'cy', 4, 953899217357, 12, 1829412388868233937, 0, NULL, 0, '2027-01-05 12:00:11.237004+00');
INSERT INTO grain_state VALUES ('limited', 'bob', 4, 953899217357, 11, 3725940735160937910, 0, NULL, 0, '2027-01-05 12:00:11.246877+00');
INSERT INTO grain_state VALUES ('slow', 'x', 1, 953899500000, 4, 2482475605423758280, 1, '["41eb521aa4dd78c3c7710834cacd971e"]', 1, '2027-01-05 12:00:11.493321+00');
INSERT INTO grain_state VALUES ('slow', 'bob', 1, 953899500000, 11, 2668502241200998531, 0, NULL, 0, '2027-01-05 12:00:11.502396+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'slow/Run/places', 3, 0, 0, 6707288185131330360, 1, '{"members":{"QHDGWVMO6J4Q5SVN4V64RQK65N":{"epoch":953899500000,"serial":5,"limit":{"perSecond":0.008333333333333333}}},"waiting":true,"lastStart":"2000-03-24T12:05:01.510801451Z","refund":{"member":"QHDGWVMO6J4Q5SVN4V64RQK65N","serial":1},"clock":"2000-03-24T12:05:03.510801451Z"}', 3, '2027-01-05 12:00:11.50314+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'slow/Run', 1, 0, 0, 774038441031315542, 1, '{"lastStart":"2000-03-24T12:05:01.510801451Z"}', 1, '2027-01-05 12:00:11.503976+00');
INSERT INTO grain_state VALUES ('slow', 'cy', 1, 953899500000, 12, 1761455833610081894, 0, NULL, 0, '2027-01-05 12:00:11.516033+00');
INSERT INTO grain_state VALUES ('grouped', 'a/1', 0, 953899245936, 7, 0, 0, NULL, 0, '2027-01-05 12:00:11.358301+00');
INSERT INTO grain_state VALUES ('grouped', 'a/2', 0, 953899245936, 11, 0, 0, NULL, 0, '2027-01-05 12:00:11.37937+00');
INSERT INTO grain_state VALUES ('grouped', 'a/3', 0, 953899245936, 12, 0, 0, NULL, 0, '2027-01-05 12:00:11.399347+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'grouped/Run/places', 4, 0, 0, 1038618155420543407, 1, '{"members":{"RJZ6JYCVWBBFCLA6PU3ES5WYZE":{"epoch":953899245936,"serial":18,"limit":{"inProgress":3,"perGroup":2},"places":{"a":2,"b":1},"unqueued":2}},"waiting":true,"lastStart":"2000-03-24T12:00:55.573076659Z","clock":"2000-03-24T12:00:55.573076659Z"}', 4, '2027-01-05 12:00:11.436493+00');
INSERT INTO grain_view VALUES ('released', 6681466869777346028, '\x7b22636c7573746572223a22525345345055594454415157454d50374145344e4c484b4e4c37222c2265706f6368223a313739393135303430383236352c227365616c223a22544e335a464542554f424f4a4e4255525952564a5741444856592d33222c226e6f6e6365223a22544e335a464542554f424f4a4e4255525952564a5741444856592d33222c227265766973696f6e223a322c226d6f6465223a22636f756e63696c222c226d656d62657273223a5b5d2c226265666f7265223a7b2265706f6368223a313739393135303430383136342c227365616c223a22544e335a464542554f424f4a4e4255525952564a5741444856592d32227d2c2270726576696f7573223a5b22544e335a464542554f424f4a4e4255525952564a574144485659225d7d');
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
