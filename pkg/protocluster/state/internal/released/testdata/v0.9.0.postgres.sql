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
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (1, 'account', 'zoë/''1''', 1, 1, '{"Cents":1}', '2026-12-31 22:50:06.066096+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (2, 'account', 'zoë/''1''', 2, 1, '{"Cents":2}', '2026-12-31 22:50:06.074027+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (3, 'account', 'zoë/''1''', 3, 1, '{"Cents":3}', '2026-12-31 22:50:06.074902+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (4, 'account', 'zoë/''1''', 4, 1, '{"Cents":4}', '2026-12-31 22:50:06.075425+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (5, 'account', 'zoë/''1''', 5, 1, '{"Cents":5}', '2026-12-31 22:50:06.07595+00');
INSERT INTO grain_event OVERRIDING SYSTEM VALUE VALUES (6, 'account', 'zoë/''1''', 6, 1, '{"Cents":6}', '2026-12-31 22:50:06.076432+00');
INSERT INTO grain_hold VALUES ('KUNQBI4IJ6YDOF7GCXU3Z3UVCF', 'fatal', 'Run', '2000-03-22 04:31:23.667+00', NULL, 8);
INSERT INTO grain_hold VALUES ('P6SH7RFCJVD7IMZOXJ54GLYCDY', 'paused', 'Run', '2100-02-28 12:00:11.787+00', '2000-03-24 12:00:11.787+00', 0);
INSERT INTO grain_hold VALUES ('ITHLOR4CDN4E427U3W4IYRKNAS', 'paused', 'Run', '2100-02-28 12:00:11.787+00', '2000-03-24 12:00:11.787+00', 0);
INSERT INTO grain_hold VALUES ('ZPVZEQ2ATK2RNJLZNPKF63PI5L', 'halted', 'Run', '2100-02-28 12:00:15.35+00', '2000-03-24 12:00:15.35+00', 0);
INSERT INTO grain_hold VALUES ('FVCCEMSOHJK4PJMYAG5ND3QHWC', 'halted', 'Run', '2100-02-28 12:00:15.35+00', '2000-03-24 12:00:15.35+00', 0);
INSERT INTO grain_hold VALUES ('H7P5FGTFEDFTZ5H2X23N7CNATJ', 'limited', 'Run', '2100-02-28 12:00:20.965+00', '2000-03-24 12:00:20.965+00', 0);
INSERT INTO grain_hold VALUES ('QKVFOXCD3IDWVYX3QX577WI5SK', 'limited', 'Run', '2100-02-28 12:00:21.965+00', '2000-03-24 12:00:21.965+00', 0);
INSERT INTO grain_hold VALUES ('HJFMTCOC43CT5YJSUKSLEC543L', 'limited', 'Run', '2100-02-28 12:00:23.965+00', '2000-03-24 12:00:23.965+00', 0);
INSERT INTO grain_hold VALUES ('7X5HMT6GTLT3VDQJABV4YEJSLS', 'limited', 'Run', '2100-02-28 12:00:24.965+00', '2000-03-24 12:00:24.965+00', 0);
INSERT INTO grain_hold VALUES ('C24TJDT7REVN2ALSHBHMCGO4IN', 'limited', 'Run', '2100-02-28 12:00:26.965+00', '2000-03-24 12:00:26.965+00', 0);
INSERT INTO grain_hold VALUES ('E5RKWUKSDCG4GHZ4I7LLZCYJV3', 'limited', 'Run', '2100-02-28 12:00:36.35+00', '2000-03-24 12:00:36.35+00', 0);
INSERT INTO grain_hold VALUES ('WZEHPC6MWX6QK7557RHPKPQTGC', 'grouped', 'Run', '2100-02-28 12:00:51.544+00', '2000-03-24 12:00:51.544+00', 0);
INSERT INTO grain_hold VALUES ('UDDUNY7KMMJZVMQ74BEKZGCANT', 'grouped', 'Run', '2100-02-28 12:00:53.544+00', '2000-03-24 12:00:53.544+00', 0);
INSERT INTO grain_hold VALUES ('JMKVAXZIXHT7W7UYA6V2WMBKPR', 'grouped', 'Run', '2100-02-28 12:00:55.544+00', '2000-03-24 12:00:55.544+00', 0);
INSERT INTO grain_hold VALUES ('ZRZB2WTPUDM6M7L4C2JXJQL6XA', 'grouped', 'Run', '2100-02-28 12:00:57.544+00', '2000-03-24 12:00:57.544+00', 0);
INSERT INTO grain_hold VALUES ('Y6RKQTVLUSKP6VF4PTPLD6IH2W', 'grouped', 'Run', '2100-02-28 12:00:59.544+00', '2000-03-24 12:00:59.544+00', 0);
INSERT INTO grain_hold VALUES ('AUFVHWLSVSLHGOPNRPPUZEIQGE', 'slow', 'Run', '2100-02-28 12:05:03.677+00', '2000-03-24 12:05:03.677+00', 0);
INSERT INTO grain_hold VALUES ('TZQL6JLJKY4VXX6HHLEF7MNIAT', 'slow', 'Run', '2100-02-28 12:05:05.677+00', '2000-03-24 12:05:05.677+00', 0);
INSERT INTO grain_index VALUES ('user', 'email', '', true);
INSERT INTO grain_index VALUES ('', '', '', true);
INSERT INTO grain_index VALUES ('user', 'rank', '', true);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x016c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e3038c9f4c3af7bdec70831cb42849b3482f86d875241a0e790587e9f48a4636f', 'zoë/''1''', true);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x017a6fc3ab406578616d706c652e636f6d0001', 'zoë/''1''', true);
INSERT INTO grain_index_entry VALUES ('user', 'rank', '\x017fffffffffffffff0000000000000002401fffffffffffff0100ff8000000025ca587200000007', 'zoë/''1''', false);
INSERT INTO grain_index_entry VALUES ('user', 'email', '\x01616461406578616d706c652e636f6d0001', 'ada', true);
INSERT INTO grain_index_entry VALUES ('user', 'rank', '\x0180000000000000030000000000000000bff80000000000000000007ffffff1886e090000000000', 'ada', false);
INSERT INTO grain_origin VALUES ('7725604206486600225 00000001 16393');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('IJNJIPXYSHITEVPUAS7IEJLNTF', 2, 'payer', 'zoë/''1''', 'payer', 'zoë/''1''', '', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit', '\x7b2243656e7473223a397d', '2026-12-31 22:50:05.876+00', false, '1990-02-03 04:05:06+00', 1, 'provider is down [failing since 1990-02-03T04:05:06.000000007Z until 2090-01-09T04:05:06.000000007Z]', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('246HRUNQRPO5MDV2PVLYZU63TL', 3, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x77616974696e67', '2026-12-31 22:50:06.093+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('MPXHJR2O7UEPSAKRL4WGAOJANE', 4, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit', '\x7b2243656e7473223a357d', '2026-12-31 22:50:06.093+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('T3LECE53KOWG2I5HSL5XYGKSLK', 7, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x68656c64206261636b', '2026-12-31 22:50:06.093+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('IM4TQ4FKSU7KPZCNGF5JAZGTFR', 9, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x6e6f7420647565', '2126-12-07 22:50:06.093+00', true, '2126-12-07 22:50:06.093+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('A7HRPT5FMBUGO3XTONLXKPV7I5', 5, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'google.protobuf.StringValue', '\x0a0772657472696564', '2026-12-31 22:50:06.093+00', false, '1990-02-03 04:05:06+00', 3, 'busy', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('YNXTCVXQG4PYXTW4LRRT54M56K', 6, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x7061726b6564', '2026-12-31 22:50:06.093+00', false, NULL, 10, 'broken', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('XJDGWSGIG3FCOIDUR62ZJPLVXA', 8, 'sender', 'zoë/''1''', 'receiver', 'zoë/''1''', '', 'string', '\x64656c61796564', '2026-12-31 22:50:07.093+00', true, '1990-02-03 04:05:06+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('YESPARF5NL5T2EQYZZT33M7DQJ', 11, 'fatal', 'ada', 'fatal', 'x', 'Run', 'google.protobuf.StringValue', '\x0a046e657874', '2000-03-22 00:00:01.579+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('KUNQBI4IJ6YDOF7GCXU3Z3UVCF', 10, 'fatal', 'ada', 'fatal', 'x', 'Run', 'google.protobuf.StringValue', '\x0a05666174616c', '2000-03-22 00:00:01.579+00', false, '2000-03-22 04:31:23.667+00', 1, 'the latest attempt is still running, or its member has crashed', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('4fffdbd3e2fc8514-de12d09800', 12, 'calendar', 'waiting', 'calendar', 'waiting', 'Run', 'google.protobuf.StringValue', '\x0a0777616974696e67', '2000-03-23 08:00:00+00', true, '2000-03-24 18:06:26.803+00', 2, 'provider is down [failing since 2000-03-23T12:00:01.71Z until 2000-03-30T12:00:01.71Z]', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('P6SH7RFCJVD7IMZOXJ54GLYCDY', 15, 'paused', 'ada', 'paused', 'x', 'Run', 'google.protobuf.StringValue', '\x0a056669727374', '2000-03-24 12:00:11.787+00', false, '2100-02-28 12:00:11.787+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('ITHLOR4CDN4E427U3W4IYRKNAS', 16, 'paused', 'bob', 'paused', 'y', 'Run', 'google.protobuf.StringValue', '\x0a056170617274', '2000-03-24 12:00:11.787+00', false, '2100-02-28 12:00:11.787+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('6XNTKYFVEL2JGVSWMUBEWQXZ6N', 17, 'paused', 'ada', 'paused', 'x', 'Run', 'google.protobuf.StringValue', '\x0a067365636f6e64', '2000-03-24 12:00:11.787+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('ZPVZEQ2ATK2RNJLZNPKF63PI5L', 18, 'halted', 'ada', 'halted', 'x', 'Run', 'google.protobuf.StringValue', '\x0a056669727374', '2000-03-24 12:00:15.35+00', false, '2100-02-28 12:00:15.35+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('XL5R3VHIVLJHFRKKYSLLAYD6HP', 20, 'halted', 'ada', 'halted', 'x', 'Run', 'google.protobuf.StringValue', '\x0a067365636f6e64', '2000-03-24 12:00:15.35+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('FVCCEMSOHJK4PJMYAG5ND3QHWC', 19, 'halted', 'bob', 'halted', 'y', 'Run', 'google.protobuf.StringValue', '\x0a056170617274', '2000-03-24 12:00:15.35+00', false, '2100-02-28 12:00:15.35+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('H7P5FGTFEDFTZ5H2X23N7CNATJ', 23, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792031', '2000-03-24 12:00:20.965+00', false, '2100-02-28 12:00:20.965+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('QKVFOXCD3IDWVYX3QX577WI5SK', 24, 'limited', 'ada', 'limited', 'z', 'Run', 'google.protobuf.StringValue', '\x0a076164612d7a2031', '2000-03-24 12:00:21.965+00', false, '2100-02-28 12:00:21.965+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('V6GZ6IYC7RDNVBEQBEB75HTMJZ', 25, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792032', '2000-03-24 12:00:22.965+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('HJFMTCOC43CT5YJSUKSLEC543L', 26, 'limited', 'bob', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a07626f622d782031', '2000-03-24 12:00:23.965+00', false, '2100-02-28 12:00:23.965+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('7X5HMT6GTLT3VDQJABV4YEJSLS', 27, 'limited', 'ada', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a076164612d792031', '2000-03-24 12:00:24.965+00', false, '2100-02-28 12:00:24.965+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('H6OCMAXVPUAFTODTM2UGM4MH3Y', 28, 'limited', 'bob', 'limited', 'x', 'Other', 'google.protobuf.StringValue', '\x0a07626f622d782032', '2000-03-24 12:00:25.965+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('C24TJDT7REVN2ALSHBHMCGO4IN', 29, 'limited', 'cy', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a0663792d782031', '2000-03-24 12:00:26.965+00', false, '2100-02-28 12:00:26.965+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('WIBHAUFLMYQ4DR7XI3KGUDS27B', 30, 'limited', 'ada', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a076164612d792032', '2000-03-24 12:00:27.965+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('Y2EMOMQVXAAU74TNRU5ORICYV2', 31, 'limited', 'cy', 'limited', 'y', 'Run', 'google.protobuf.StringValue', '\x0a0663792d792033', '2000-03-24 12:00:28.965+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('EIP2WSDRWRK4C6FHMACGVG7G3M', 32, 'limited', 'bob', 'limited', 'x', 'Run', 'google.protobuf.StringValue', '\x0a07626f622d782033', '2000-03-24 12:00:29.965+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('E5RKWUKSDCG4GHZ4I7LLZCYJV3', 22, 'limited', 'bob', 'limited', 'z', 'Run', 'google.protobuf.StringValue', '\x0a0764656c61796564', '2000-03-24 12:00:35.965+00', true, '2100-02-28 12:00:36.35+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('WEMVORZGHJ3UFY7SLMACFPEBI3', 33, 'grouped', 'ada', 'grouped', 'a/1', 'Run', 'google.protobuf.StringValue', '\x0a03612f31', '2000-03-24 12:00:47.544+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('TSUTKNAW4JNHIWXMGY6MBPURTS', 34, 'grouped', 'ada', 'grouped', 'a/2', 'Run', 'google.protobuf.StringValue', '\x0a03612f32', '2000-03-24 12:00:49.544+00', false, '1970-01-01 00:00:00+00', 0, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('WZEHPC6MWX6QK7557RHPKPQTGC', 35, 'grouped', 'ada', 'grouped', 'a/3', 'Run', 'google.protobuf.StringValue', '\x0a03612f33', '2000-03-24 12:00:51.544+00', false, '2100-02-28 12:00:51.544+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('UDDUNY7KMMJZVMQ74BEKZGCANT', 36, 'grouped', 'ada', 'grouped', 'a/4', 'Run', 'google.protobuf.StringValue', '\x0a03612f34', '2000-03-24 12:00:53.544+00', false, '2100-02-28 12:00:53.544+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('JMKVAXZIXHT7W7UYA6V2WMBKPR', 37, 'grouped', 'ada', 'grouped', 'b/1', 'Run', 'google.protobuf.StringValue', '\x0a03622f31', '2000-03-24 12:00:55.544+00', false, '2100-02-28 12:00:55.544+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('ZRZB2WTPUDM6M7L4C2JXJQL6XA', 38, 'grouped', 'ada', 'grouped', 'b/2', 'Run', 'google.protobuf.StringValue', '\x0a03622f32', '2000-03-24 12:00:57.544+00', false, '2100-02-28 12:00:57.544+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('Y6RKQTVLUSKP6VF4PTPLD6IH2W', 39, 'grouped', 'ada', 'grouped', 'c/1', 'Run', 'google.protobuf.StringValue', '\x0a03632f31', '2000-03-24 12:00:59.544+00', false, '2100-02-28 12:00:59.544+00', 1, '', '');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('AUFVHWLSVSLHGOPNRPPUZEIQGE', 41, 'slow', 'bob', 'slow', 'x', 'Run', 'google.protobuf.StringValue', '\x0a203832303538386662663165306339303365373933346161386330626562383934', '2000-03-24 12:05:03.677+00', false, '2100-02-28 12:05:03.677+00', 1, '', '00-820588fbf1e0c903e7934aa8c0beb894-d7b126d7117dc31a-01');
INSERT INTO grain_outbox OVERRIDING SYSTEM VALUE VALUES ('TZQL6JLJKY4VXX6HHLEF7MNIAT', 42, 'slow', 'cy', 'slow', 'x', 'Run', 'google.protobuf.StringValue', '\x0a203566323934663435333164306236393663386332666530633932303134653665', '2000-03-24 12:05:05.677+00', false, '2100-02-28 12:05:05.677+00', 1, '', '00-5f294f4531d0b696c8c2fe0c92014e6e-b4ff2e02733517bf-01');
INSERT INTO grain_pause VALUES ('paused', 'Run', '2000-03-24 12:00:10.15+00');
INSERT INTO grain_pause VALUES ('halted', '', '2000-03-24 12:00:13.787606+00');
INSERT INTO grain_reminder VALUES ('lease', 'zoë/''1''', 'protocluster-call Renew google.protobuf.StringValue CgRmbGF0', 6926956064451177520, 21, '2189-12-16 04:05:06+00', 946080000000, false, '2189-12-16 04:05:06+00');
INSERT INTO grain_reminder VALUES ('profile', 'zoë/''1''', 'once', 162837268673713890, 28, '1990-02-03 04:05:06+00', 0, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('profile', 'zoë/''1''', 'yearly', 5813516281753933886, 28, '1990-02-03 04:05:06+00', 31536000000, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.StringValue CghvbmNlIOWQjQ', 5847533066613534759, 9, '1990-02-03 04:05:06+00', 0, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.StringValue CghyZXBlYXRlZA', 2336358600421660426, 9, '1990-02-03 04:05:06+00', 3153600000000, false, '1990-02-03 04:05:06+00');
INSERT INTO grain_reminder VALUES ('clock', 'zoë/''1''', 'protocluster-call Ring google.protobuf.Int64Value CAc', 7101678241188748708, 9, '2126-12-07 22:50:07.932+00', 0, false, '2126-12-07 22:50:07.932+00');
INSERT INTO grain_reminder VALUES ('calendar', 'monthly', 'protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5', 6846837209232927820, 29, '2000-03-26 07:00:00+00', 0, false, '2000-03-26 07:00:00+00');
INSERT INTO grain_reminder VALUES ('calendar', 'daily', 'protocluster-call Run google.protobuf.StringValue CgVkYWlseQ', 3150721081362655613, 17, '2000-03-25 08:00:00+00', 0, false, '2000-03-25 08:00:00+00');
INSERT INTO grain_reminder VALUES ('calendar', 'waiting', 'protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n', 8089722765978264141, 15, '2000-03-24 08:00:00+00', 0, false, '2000-03-24 12:00:44.405554+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '1dd9fb612aac31eccdb1690a1ce14107', '', '', NULL, '2126-12-07 22:50:06.078+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '5cf46cd89515601e0d2a3cc601e9b853', '40cd006d496b94854e954ebb8ddc640f', 'bool', '\x01', '2126-12-07 22:50:06.081+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '473287f8298dba7163a897908958f7c0', '48f9750cc46dc4aee3103ee8bb18c957', 'string', '\x68656c6c6f20796f757273656c66', '2126-12-07 22:50:06.089+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '04b84ba1d4f1d361b3c997cde2a41d0b', '762c65a892a23879bc538b8080736455', 'go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.account', '\x7b2243656e7473223a352c224465706f73697473223a317d', '2126-12-07 22:50:06.09+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '3a38a479ca737fb6b69ac804b5d8f952', '18d7b574674248d58ff02ccc364f927b', 'google.protobuf.StringValue', '\x0a05736576656e', '2126-12-07 22:50:06.09+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '0b20e84baba9848393f7357c55be61cd', 'a68f53aebc219ad9f0534f54ff929de2', 'int64', '\x0200000000000000', '2126-12-07 22:50:06.09+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '5da3a4c7f117944275b4c8629c491640', '3de35689ac2f72bfbc8cffeb9b9c21f9', 'nil', NULL, '2126-12-07 22:50:06.091+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', 'ca00fccfb408989eddc401062c4d1219', 'c15df61061a34745994ee12a7416bd80', 'error', '\x080c120d70656e3a20736f6c64206f75742a1e121c2a666d742e777261704572726f720a70656e3a20736f6c64206f75742a1e121c2a6572726f72732e6572726f72537472696e670a736f6c64206f75743a00', '2126-12-07 22:50:06.091+00');
INSERT INTO grain_reply VALUES ('shop', 'zoë/''1''', '073c1634c496cdb649d1afe0a312bbb4', '13caacb38e71c5fcd742f04ef5a57b8e', 'error', '\x080c123e727063206572726f723a20636f6465203d204661696c6564507265636f6e646974696f6e2064657363203d20696e73756666696369656e742066756e64732a2b0a11676f6f676c652e7270632e537461747573121608091212696e73756666696369656e742066756e64733a00', '2126-12-07 22:50:06.091+00');
INSERT INTO grain_reply VALUES ('shop', 'door', 'be5281d824ae880eb98760f66a2fc205', 'd2670daacb3cbd74e1818ac48b4106da', 'string', '\x73746f72656420616461', '2126-12-07 22:50:07.925+00');
INSERT INTO grain_reply VALUES ('shop', 'door', '6dcc48d8805ea4222b8746a6a2a66f53', 'd2670daacb3cbd74e1818ac48b4106da', 'string', '\x73746f726564207a6fc3ab', '2126-12-07 22:50:07.927+00');
INSERT INTO grain_reply VALUES ('paused', 'ada', 'eb963d200ef3f8e64fbe9725e522a7ed', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:15.15+00');
INSERT INTO grain_reply VALUES ('paused', 'bob', 'be2de0f489fdc1e97d7020f8fcc3313f', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:16.787+00');
INSERT INTO grain_reply VALUES ('paused', 'ada', '9f171b167c64ab5331acaf62cb9beb91', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:16.787+00');
INSERT INTO grain_reply VALUES ('halted', 'ada', '5b00e218884478a78b7f55af5ba38d50', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:18.787+00');
INSERT INTO grain_reply VALUES ('halted', 'bob', '7b2e0b16cc2b4b89cefe1cefca0938d2', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:20.35+00');
INSERT INTO grain_reply VALUES ('halted', 'ada', '10b1db616a6744c8b50041f18fa74a07', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:20.35+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '368ac5f8f8c0fe439f1295c12f943c59', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:22.35+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '8f66a3bb005175bd3096d31eaa9c28cd', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:25.965+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '88e4820f60a6baf32fa3c766b955158f', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:25.965+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '97d09b67034727c2fa66444fbf7f8e49', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:26.965+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '11bcf7fc0c5af3c71ea09ba807eefc14', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:27.965+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', 'd73b0ee5a310a8fb09d5ddf7f00a09fa', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:28.965+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '57cd58d9dbe1c9325f00d9362e3343ea', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:29.965+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '5e4c2343adc4ba4d9d3d2144cc095159', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:30.965+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', '261470f7735d01843236417bf3059a7b', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:31.965+00');
INSERT INTO grain_reply VALUES ('limited', 'ada', '1c9d178017e2e4dae7c9301ad8809207', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:32.965+00');
INSERT INTO grain_reply VALUES ('limited', 'cy', 'bda48cf64f750e516b3dfa63443e6224', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:33.965+00');
INSERT INTO grain_reply VALUES ('limited', 'bob', '725617b25f1762bb08683f2b9cc2378d', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:34.965+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', 'd9b01b94bdc4ae0b28b35304a2003b51', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:50.965+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '9c5638959c87cffd888f6ace18a9f3eb', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:54.544+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '7985aadce00be1c3cc621729b3e2c2e7', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:56.544+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '7b3922423e89118578b77a3c2cfd283f', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:01:58.544+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', '2f01e8180cc19c4d1d2f01c8ab0f6e7a', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:00.544+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', 'fb9a60cae01b74a117bab1088df73064', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:02.544+00');
INSERT INTO grain_reply VALUES ('grouped', 'ada', 'b549fbf7e9295ef5799a43a1827cb567', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:02:04.544+00');
INSERT INTO grain_reply VALUES ('slow', 'ada', 'a148423fea4f73e4404c106bd992f63c', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:05+00');
INSERT INTO grain_reply VALUES ('slow', 'bob', '9035e179922bbd2eeeecb64baa8a969e', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:08.677+00');
INSERT INTO grain_reply VALUES ('slow', 'cy', 'bc9c70d1918cbc612f984e2b6f1c6a82', '', 'google.protobuf.Empty', NULL, '2000-03-24 12:06:10.677+00');
INSERT INTO grain_schedule VALUES ('lease', 'zoë/''1''', 'protocluster-call Renew google.protobuf.StringValue CgRmbGF0', true, '', '', 6926956064451177520, '2020-01-27 04:05:06+00', '');
INSERT INTO grain_schedule VALUES ('calendar', 'monthly', 'protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5', true, '30 12 26 * *', 'Asia/Kolkata', 6846837209232927820, NULL, '');
INSERT INTO grain_schedule VALUES ('calendar', 'waiting', 'protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n', true, '0 8 * * *', 'Europe/London', 8089722765978264141, '2000-03-23 08:00:00+00', '4fffdbd3e2fc8514-de12d09800');
INSERT INTO grain_schedule VALUES ('calendar', 'daily', 'protocluster-call Run google.protobuf.StringValue CgVkYWlseQ', true, '0 9 * * *', 'Europe/Zurich', 3150721081362655613, '2000-03-24 08:00:00+00', '');
INSERT INTO grain_schema VALUES (1);
INSERT INTO grain_state VALUES ('clock', 'zoë/''1''', 1, 0, 0, 5915710872052743949, 0, NULL, 0, '2026-12-31 22:50:07.932603+00');
INSERT INTO grain_state VALUES ('lease', 'zoë/''1''', 4, 0, 0, 585578320988683864, 1, '1', 3, '2026-12-31 22:50:05.718892+00');
INSERT INTO grain_state VALUES ('payer', 'zoë/''1''', 1, 0, 0, 8469902735521080934, 0, NULL, 0, '2026-12-31 22:50:05.877519+00');
INSERT INTO grain_state VALUES ('fatal', 'ada', 2, 953683200000, 2, 1243624524353466923, 0, NULL, 0, '2026-12-31 22:50:09.263997+00');
INSERT INTO grain_state VALUES ('profile', 'zoë/''1''', 3, 0, 0, 7238525813625792158, 2, '{"Name":"Zoë \"O''Neil\" 名","Number":4611686018427387905,"Tags":{"key":"AP8="},"Born":"1990-02-03T04:05:06.000000007Z"}', 1, '2026-12-31 22:50:06.062943+00');
INSERT INTO grain_state VALUES ('account', 'zoë/''1''', 6, 0, 0, 6532028293764393715, 1, '{"Cents":10,"Deposits":4}', 4, '2026-12-31 22:50:06.076432+00');
INSERT INTO grain_state VALUES ('fatal', 'x', 0, 953698145579, 2, 0, 0, NULL, 0, '2026-12-31 22:50:09.26017+00');
INSERT INTO grain_state VALUES ('shop', 'zoë/''1''', 9, 0, 0, 5975684682430479614, 1, '7', 9, '2026-12-31 22:50:06.091875+00');
INSERT INTO grain_state VALUES ('sender', 'zoë/''1''', 1, 0, 0, 7836402750239590493, 0, NULL, 0, '2026-12-31 22:50:06.095989+00');
INSERT INTO grain_state VALUES ('protocluster.projection', 'projection-totals', 1, 0, 0, 7646470692026467651, 1, '{"source":"account"}', 1, '2026-12-31 22:50:06.105258+00');
INSERT INTO grain_state VALUES ('projection-totals', '0', 1, 0, 0, 1942307718990368866, 1, '{"Position":6}', 1, '2026-12-31 22:50:06.109073+00');
INSERT INTO grain_state VALUES ('guestbook', 'zoë/''1''', 1, 1798757406151, 10, 8178817808062821552, 1, '[1798757406151]', 1, '2026-12-31 22:50:07.730723+00');
INSERT INTO grain_state VALUES ('user', 'zoë/''1''', 1, 0, 0, 3033913812333461843, 1, '{"Emails":["zoë@example.com","longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong"],"Rank":{"Level":-1,"Visits":2,"Score":-0.5,"Active":true,"Code":[0,255],"Since":"1990-02-03T04:05:06.000000007Z"}}', 1, '2026-12-31 22:50:07.915038+00');
INSERT INTO grain_state VALUES ('user', 'ada', 1, 0, 0, 3249182486013183858, 1, '{"Emails":["ada@example.com"],"Rank":{"Level":3,"Visits":0,"Score":1.5,"Active":false,"Code":[0,0],"Since":"0001-01-01T00:00:00Z"}}', 1, '2026-12-31 22:50:07.92225+00');
INSERT INTO grain_state VALUES ('calendar', 'monthly', 1, 953769600000, 8, 8494294326023487652, 0, NULL, 0, '2026-12-31 22:50:10.127942+00');
INSERT INTO grain_state VALUES ('shop', 'door', 2, 0, 0, 1186081489032477989, 1, '2', 2, '2026-12-31 22:50:07.928347+00');
INSERT INTO grain_state VALUES ('calendar', 'daily', 5, 953899200150, 2, 4719666592676959027, 1, '["daily","daily"]', 5, '2026-12-31 22:50:10.33016+00');
INSERT INTO grain_state VALUES ('calendar', 'waiting', 2, 953899200150, 4, 8162511945739768054, 0, NULL, 0, '2026-12-31 22:50:10.205954+00');
INSERT INTO grain_state VALUES ('paused', 'x', 0, 953899210150, 6, 0, 0, NULL, 0, '2026-12-31 22:50:10.388725+00');
INSERT INTO grain_state VALUES ('paused', 'bob', 1, 953899210150, 5, 1855164453612649101, 0, NULL, 0, '2026-12-31 22:50:10.390864+00');
INSERT INTO grain_state VALUES ('paused', 'ada', 2, 953899210150, 4, 2564839878858549487, 0, NULL, 0, '2026-12-31 22:50:10.396724+00');
INSERT INTO grain_state VALUES ('paused', 'y', 0, 953899210150, 7, 0, 0, NULL, 0, '2026-12-31 22:50:10.395105+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'paused/Run', 1, 0, 0, 1320101312908344617, 1, '{"paused":true}', 1, '2026-12-31 22:50:10.395482+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'paused/Run/places', 1, 0, 0, 3311580275378498657, 1, '{"waiting":true,"clock":"2000-03-24T12:00:12.287606592Z"}', 1, '2026-12-31 22:50:10.401121+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'slow/Run/places', 3, 0, 0, 6473608824960690936, 1, '{"members":{"5BVJCIMHCZBSABGJLWPFJGG54Q":{"epoch":953899500000,"serial":5,"limit":{"perSecond":0.008333333333333333}}},"waiting":true,"lastStart":"2000-03-24T12:05:01.677628639Z","refund":{"member":"5BVJCIMHCZBSABGJLWPFJGG54Q","serial":1},"clock":"2000-03-24T12:05:03.677628639Z"}', 3, '2026-12-31 22:50:10.645628+00');
INSERT INTO grain_state VALUES ('halted', 'x', 0, 953899213787, 5, 0, 0, NULL, 0, '2026-12-31 22:50:10.413806+00');
INSERT INTO grain_state VALUES ('halted', 'bob', 1, 953899213787, 4, 8394619825369872707, 0, NULL, 0, '2026-12-31 22:50:10.41485+00');
INSERT INTO grain_state VALUES ('halted', 'y', 0, 953899213787, 6, 0, 0, NULL, 0, '2026-12-31 22:50:10.41671+00');
INSERT INTO grain_state VALUES ('halted', 'ada', 2, 953899213787, 3, 290452984565963261, 0, NULL, 0, '2026-12-31 22:50:10.416685+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'halted/Run', 1, 0, 0, 3438258743844640928, 1, '{"paused":true}', 1, '2026-12-31 22:50:10.41751+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'halted/Run/places', 1, 0, 0, 7589838304528655789, 1, '{"waiting":true,"clock":"2000-03-24T12:00:15.850981243Z"}', 1, '2026-12-31 22:50:10.419848+00');
INSERT INTO grain_state VALUES ('grouped', 'a/3', 0, 953899245965, 10, 0, 0, NULL, 0, '2026-12-31 22:50:10.568163+00');
INSERT INTO grain_state VALUES ('limited', 'y', 1, 953899217350, 4, 4282414413335492770, 1, '["finished"]', 1, '2026-12-31 22:50:10.434063+00');
INSERT INTO grain_state VALUES ('slow', 'cy', 1, 953899500000, 10, 5673474363726011534, 0, NULL, 0, '2026-12-31 22:50:10.653798+00');
INSERT INTO grain_state VALUES ('grouped', 'a/4', 0, 953899245965, 11, 0, 0, NULL, 0, '2026-12-31 22:50:10.579479+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'limited/Run/places', 3, 0, 0, 2545703825565071097, 1, '{"members":{"VM7R5ZG5GYG6N3GVQIWT4KIGHJ":{"epoch":953899217350,"serial":5,"limit":{"perSecond":0.001}}},"waiting":true,"lastStart":"2000-03-24T12:00:18.965520821Z","refund":{"member":"VM7R5ZG5GYG6N3GVQIWT4KIGHJ","serial":1},"clock":"2000-03-24T12:00:20.965520821Z"}', 3, '2026-12-31 22:50:10.442332+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'limited/Run', 1, 0, 0, 4232604457409987770, 1, '{"lastStart":"2000-03-24T12:00:18.965520821Z"}', 1, '2026-12-31 22:50:10.443351+00');
INSERT INTO grain_state VALUES ('limited', 'z', 0, 953899217350, 11, 0, 0, NULL, 0, '2026-12-31 22:50:10.446381+00');
INSERT INTO grain_state VALUES ('grouped', 'b/1', 0, 953899245965, 12, 0, 0, NULL, 0, '2026-12-31 22:50:10.59814+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'grouped/Run/places', 4, 0, 0, 3156622357392897425, 1, '{"members":{"AVC7755C2FVSSAIO5HRQTIJESK":{"epoch":953899245965,"serial":18,"limit":{"inProgress":3,"perGroup":2},"places":{"a":2,"b":1},"unqueued":2}},"waiting":true,"lastStart":"2000-03-24T12:00:55.544378687Z","clock":"2000-03-24T12:00:55.544378687Z"}', 4, '2026-12-31 22:50:10.599166+00');
INSERT INTO grain_state VALUES ('limited', 'x', 0, 953899217350, 12, 0, 0, NULL, 0, '2026-12-31 22:50:10.457366+00');
INSERT INTO grain_state VALUES ('grouped', 'b/2', 0, 953899245965, 13, 0, 0, NULL, 0, '2026-12-31 22:50:10.609108+00');
INSERT INTO grain_state VALUES ('grouped', 'ada', 7, 953899245965, 5, 3996959381966288745, 0, NULL, 0, '2026-12-31 22:50:10.615368+00');
INSERT INTO grain_state VALUES ('limited', 'ada', 4, 953899217350, 3, 2043211463841082492, 0, NULL, 0, '2026-12-31 22:50:10.473367+00');
INSERT INTO grain_state VALUES ('limited', 'cy', 4, 953899217350, 10, 425982396959664097, 0, NULL, 0, '2026-12-31 22:50:10.476073+00');
INSERT INTO grain_state VALUES ('limited', 'bob', 4, 953899217350, 9, 8647915543274153797, 0, NULL, 0, '2026-12-31 22:50:10.479055+00');
INSERT INTO grain_state VALUES ('grouped', 'c/1', 0, 953899245965, 14, 0, 0, NULL, 0, '2026-12-31 22:50:10.616128+00');
INSERT INTO grain_state VALUES ('grouped', 'a/1', 0, 953899245965, 6, 0, 0, NULL, 0, '2026-12-31 22:50:10.546151+00');
INSERT INTO grain_state VALUES ('slow', 'ada', 1, 953899500000, 7, 74673406705468553, 0, NULL, 0, '2026-12-31 22:50:10.635013+00');
INSERT INTO grain_state VALUES ('slow', 'x', 1, 953899500000, 8, 854874084999109186, 1, '["68c7139bee9115eeda9fb042bd335ae0"]', 1, '2026-12-31 22:50:10.638971+00');
INSERT INTO grain_state VALUES ('grouped', 'a/2', 0, 953899245965, 9, 0, 0, NULL, 0, '2026-12-31 22:50:10.557158+00');
INSERT INTO grain_state VALUES ('slow', 'bob', 1, 953899500000, 9, 7974470300170718050, 0, NULL, 0, '2026-12-31 22:50:10.6449+00');
INSERT INTO grain_state VALUES ('protocluster.queue', 'slow/Run', 1, 0, 0, 6207668309238566641, 1, '{"lastStart":"2000-03-24T12:05:01.677628639Z"}', 1, '2026-12-31 22:50:10.646593+00');
INSERT INTO grain_view VALUES ('released', 3528135262493025299, '\x7b22636c7573746572223a224633445249544557474a4c434936503242444553534932483455222c2265706f6368223a313739383735373430373833322c227365616c223a224241365a41545447584732534644574f565458464f4a4e4949562d33222c226e6f6e6365223a224241365a41545447584732534644574f565458464f4a4e4949562d33222c227265766973696f6e223a322c226d6f6465223a22636f756e63696c222c226d656d62657273223a5b5d2c226265666f7265223a7b2265706f6368223a313739383735373430373733302c227365616c223a224241365a41545447584732534644574f565458464f4a4e4949562d32227d2c2270726576696f7573223a5b224241365a41545447584732534644574f565458464f4a4e494956225d7d');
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
