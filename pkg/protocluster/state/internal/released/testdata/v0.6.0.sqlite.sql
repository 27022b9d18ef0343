PRAGMA foreign_keys=OFF;
BEGIN TRANSACTION;
CREATE TABLE grain_state (
	kind     TEXT    NOT NULL,
	identity TEXT    NOT NULL,
	version  INTEGER NOT NULL, -- increases with each change; 0 if activated but never saved
	epoch    INTEGER NOT NULL, -- epoch and counter are the newest activation's fencing token
	counter  INTEGER NOT NULL, -- (strict kinds only); writes with an older token are rejected
	writer   INTEGER NOT NULL, -- random ID of the last change, used to recognize retries
	type     INTEGER NOT NULL, -- version of the Go type that the state was encoded from
	state    TEXT CHECK (state IS NULL OR json_valid(state)), -- NULL if there is no state or it was deleted
	taken    INTEGER NOT NULL, -- version of this snapshot; later events are replayed onto it
	changed  TEXT    NOT NULL,
	PRIMARY KEY (kind, identity)
) STRICT;
INSERT INTO grain_state VALUES('lease','zoë/''1''',4,0,0,8479584971988532065,1,'1',3,'2026-12-30 01:21:45.592');
INSERT INTO grain_state VALUES('payer','zoë/''1''',1,0,0,8945299823232876335,0,NULL,0,'2026-12-30 01:21:45.759');
INSERT INTO grain_state VALUES('profile','zoë/''1''',3,0,0,834516620880539039,2,'{"Name":"Zoë \"O''Neil\" 名","Number":4611686018427387905,"Tags":{"key":"AP8="},"Born":"1990-02-03T04:05:06.000000007Z"}',1,'2026-12-30 01:21:45.944');
INSERT INTO grain_state VALUES('account','zoë/''1''',6,0,0,6532028293756643196,1,'{"Cents":10,"Deposits":4}',4,'2026-12-30 01:21:45.985');
INSERT INTO grain_state VALUES('shop','zoë/''1''',9,0,0,8000196719428656270,1,'7',9,'2026-12-30 01:21:46.044');
INSERT INTO grain_state VALUES('sender','zoë/''1''',1,0,0,2416783799865468190,0,NULL,0,'2026-12-30 01:21:46.053');
INSERT INTO grain_state VALUES('projection-totals','0',1,0,0,5583770719529766225,1,'{"Position":6}',1,'2026-12-30 01:21:46.075');
INSERT INTO grain_state VALUES('guestbook','zoë/''1''',1,1798593706107,31,1625405450943187835,1,'[1798593706107]',1,'2026-12-30 01:21:47.799');
INSERT INTO grain_state VALUES('user','zoë/''1''',1,0,0,6376808332559420898,1,'{"Emails":["zoë@example.com","longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong"],"Rank":{"Level":-1,"Visits":2,"Score":-0.5,"Active":true,"Code":[0,255],"Since":"1990-02-03T04:05:06.000000007Z"}}',1,'2026-12-30 01:21:48.205');
INSERT INTO grain_state VALUES('user','ada',1,0,0,3934677502173987473,1,'{"Emails":["ada@example.com"],"Rank":{"Level":3,"Visits":0,"Score":1.5,"Active":false,"Code":[0,0],"Since":"0001-01-01T00:00:00Z"}}',1,'2026-12-30 01:21:48.208');
INSERT INTO grain_state VALUES('shop','door',2,0,0,7107317637105963546,1,'2',2,'2026-12-30 01:21:48.219');
INSERT INTO grain_state VALUES('clock','zoë/''1''',1,0,0,491660771569434491,0,NULL,0,'2026-12-30 01:21:48.226');
INSERT INTO grain_state VALUES('fatal','ada',2,953683200000,4,3718830615274363761,0,NULL,0,'2000-03-22 00:00:01.702');
INSERT INTO grain_state VALUES('fatal','x',0,953698145702,3,0,0,NULL,0,'2000-03-22 00:00:01.701');
INSERT INTO grain_state VALUES('calendar','waiting',2,953899200150,4,198346272845606722,0,NULL,0,'2000-03-23 12:00:01.840');
INSERT INTO grain_state VALUES('calendar','monthly',1,953769600000,4,1764575760146284466,0,NULL,0,'2000-03-23 00:00:01.597');
INSERT INTO grain_state VALUES('calendar','daily',5,953899200150,2,5438182337425711791,1,'["daily","daily"]',5,'2000-03-24 12:00:01.688');
INSERT INTO grain_state VALUES('paused','ada',2,953899210150,2,4647433907669584933,0,NULL,0,'2000-03-24 12:00:11.662');
INSERT INTO grain_state VALUES('paused','bob',1,953899210150,3,4273266020349925623,0,NULL,0,'2000-03-24 12:00:11.660');
INSERT INTO grain_state VALUES('paused','x',0,953899210150,4,0,0,NULL,0,'2000-03-24 12:00:11.659');
INSERT INTO grain_state VALUES('paused','y',0,953899210150,5,0,0,NULL,0,'2000-03-24 12:00:11.662');
INSERT INTO grain_state VALUES('halted','ada',2,953899213662,1,453754504634314229,0,NULL,0,'2000-03-24 12:00:15.203');
INSERT INTO grain_state VALUES('halted','x',0,953899213662,2,0,0,NULL,0,'2000-03-24 12:00:15.199');
INSERT INTO grain_state VALUES('halted','bob',1,953899213662,3,8333783346016241554,0,NULL,0,'2000-03-24 12:00:15.202');
INSERT INTO grain_state VALUES('halted','y',0,953899213662,4,0,0,NULL,0,'2000-03-24 12:00:15.202');
INSERT INTO grain_state VALUES('limited','ada',4,953899217203,3,7675986573665614289,0,NULL,0,'2000-03-24 12:00:27.792');
INSERT INTO grain_state VALUES('limited','y',1,953899217203,4,3193994489034454496,1,'["finished"]',1,'2000-03-24 12:00:19.203');
INSERT INTO grain_state VALUES('limited','bob',4,953899217203,9,7821955310310658455,0,NULL,0,'2000-03-24 12:00:29.792');
INSERT INTO grain_state VALUES('limited','cy',4,953899217203,10,1032560629038098915,0,NULL,0,'2000-03-24 12:00:28.792');
INSERT INTO grain_state VALUES('limited','z',0,953899217203,11,0,0,NULL,0,'2000-03-24 12:00:21.792');
INSERT INTO grain_state VALUES('limited','x',0,953899217203,12,0,0,NULL,0,'2000-03-24 12:00:23.792');
CREATE TABLE grain_event (
	position INTEGER PRIMARY KEY AUTOINCREMENT,
	kind     TEXT    NOT NULL,
	identity TEXT    NOT NULL,
	version  INTEGER NOT NULL, -- the identity's version after this event
	type     INTEGER NOT NULL,
	event    TEXT    NOT NULL CHECK (json_valid(event)),
	recorded TEXT    NOT NULL,
	UNIQUE (kind, identity, version)
) STRICT;
INSERT INTO grain_event VALUES(1,'account','zoë/''1''',1,1,'{"Cents":1}','2026-12-30 01:21:45.946');
INSERT INTO grain_event VALUES(2,'account','zoë/''1''',2,1,'{"Cents":2}','2026-12-30 01:21:45.953');
INSERT INTO grain_event VALUES(3,'account','zoë/''1''',3,1,'{"Cents":3}','2026-12-30 01:21:45.961');
INSERT INTO grain_event VALUES(4,'account','zoë/''1''',4,1,'{"Cents":4}','2026-12-30 01:21:45.969');
INSERT INTO grain_event VALUES(5,'account','zoë/''1''',5,1,'{"Cents":5}','2026-12-30 01:21:45.977');
INSERT INTO grain_event VALUES(6,'account','zoë/''1''',6,1,'{"Cents":6}','2026-12-30 01:21:45.985');
CREATE TABLE grain_reminder (
	kind     TEXT    NOT NULL,
	identity TEXT    NOT NULL,
	name     TEXT    NOT NULL,
	serial   INTEGER NOT NULL, -- random ID that distinguishes successive reminders with one name
	slot     INTEGER NOT NULL, -- the scheduler shard that delivers it
	due      TEXT    NOT NULL,
	every_ms INTEGER NOT NULL, -- repeat interval; 0 for a one-time reminder
	each     INTEGER NOT NULL, -- 1 to deliver every missed occurrence, 0 to deliver just one
	wake     TEXT    NOT NULL, -- time of the next delivery attempt
	PRIMARY KEY (kind, identity, name)
) STRICT;
INSERT INTO grain_reminder VALUES('lease','zoë/''1''','protocluster-call Renew google.protobuf.StringValue CgRmbGF0',4960562877567110270,21,'2189-12-16 04:05:06.000',946080000000,0,'2189-12-16 04:05:06.000');
INSERT INTO grain_reminder VALUES('profile','zoë/''1''','once',2813605725422232336,28,'1990-02-03 04:05:06.000',0,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('profile','zoë/''1''','yearly',5450613906493485092,28,'1990-02-03 04:05:06.000',31536000000,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.StringValue CghvbmNlIOWQjQ',383725704733034370,9,'1990-02-03 04:05:06.000',0,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.StringValue CghyZXBlYXRlZA',4225809646505919705,9,'1990-02-03 04:05:06.000',3153600000000,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.Int64Value CAc',5740298314318265443,9,'2126-12-06 01:21:48.226',0,0,'2126-12-06 01:21:48.226');
INSERT INTO grain_reminder VALUES('calendar','monthly','protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5',3096349910419253485,29,'2000-03-26 07:00:00.000',0,0,'2000-03-26 07:00:00.000');
INSERT INTO grain_reminder VALUES('calendar','waiting','protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n',1865050472053912892,15,'2000-03-24 08:00:00.000',0,0,'2000-03-24 12:00:54.802');
INSERT INTO grain_reminder VALUES('calendar','daily','protocluster-call Run google.protobuf.StringValue CgVkYWlseQ',8326053728683221094,17,'2000-03-25 08:00:00.000',0,0,'2000-03-25 08:00:00.000');
CREATE TABLE grain_schema (version INTEGER NOT NULL) STRICT;
INSERT INTO grain_schema VALUES(1);
CREATE TABLE grain_outbox (
	position      INTEGER PRIMARY KEY, -- the order of delivery
	id            TEXT    NOT NULL UNIQUE,
	from_kind     TEXT    NOT NULL,
	from_identity TEXT    NOT NULL,
	kind          TEXT    NOT NULL, -- kind and identity name the receiver
	identity      TEXT    NOT NULL,
	method        TEXT    NOT NULL, -- method of a typed grain, or empty
	type          TEXT    NOT NULL,
	payload       BLOB,             -- encoded as it would be for another node
	due           TEXT    NOT NULL, -- when it was posted, plus its delay
	delayed       INTEGER NOT NULL, -- delayed messages are not ordered
	wake          TEXT,             -- earliest time of the next attempt; NULL if parked
	attempts      INTEGER NOT NULL, -- number of failed attempts
	error         TEXT    NOT NULL  -- why the last attempt failed
) STRICT;
INSERT INTO grain_outbox VALUES(1,'XPFGULS5UT76KNMNX3PKJKK4OM','payer','zoë/''1''','payer','zoë/''1''','','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit',X'7b2243656e7473223a397d','2026-12-30 01:21:45.759',0,'1990-02-03 04:05:06.000',1,'provider is down [failing since 1990-02-03T04:05:06.000000007Z until 2090-01-09T04:05:06.000000007Z]');
INSERT INTO grain_outbox VALUES(2,'DNIXZSVEFH4N3WWYZJYUKGSBNR','sender','zoë/''1''','receiver','zoë/''1''','','string',X'77616974696e67','2026-12-30 01:21:46.053',0,'1970-01-01 00:00:00.000',0,'');
INSERT INTO grain_outbox VALUES(3,'OK3UEVSHDY7T6UMPRXGUCSGDCP','sender','zoë/''1''','receiver','zoë/''1''','','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit',X'7b2243656e7473223a357d','2026-12-30 01:21:46.053',0,'1970-01-01 00:00:00.000',0,'');
INSERT INTO grain_outbox VALUES(4,'V4NYLBAE4OBENTFRYX3FLEUDKI','sender','zoë/''1''','receiver','zoë/''1''','','google.protobuf.StringValue',X'0a0772657472696564','2026-12-30 01:21:46.053',0,'1990-02-03 04:05:06.000',3,'busy');
INSERT INTO grain_outbox VALUES(5,'XWXORCMYEO6JBYVYCTG5PYVGDM','sender','zoë/''1''','receiver','zoë/''1''','','string',X'7061726b6564','2026-12-30 01:21:46.053',0,NULL,10,'broken');
INSERT INTO grain_outbox VALUES(6,'H7VZXYWERLLXPCI62UKANRR7KK','sender','zoë/''1''','receiver','zoë/''1''','','string',X'68656c64206261636b','2026-12-30 01:21:46.053',0,'1970-01-01 00:00:00.000',0,'');
INSERT INTO grain_outbox VALUES(7,'ADW7MORVHC5VGDVN2RAXMACA5O','sender','zoë/''1''','receiver','zoë/''1''','','string',X'64656c61796564','2026-12-30 01:21:47.053',1,'1990-02-03 04:05:06.000',0,'');
INSERT INTO grain_outbox VALUES(8,'JSTBRWOFSXLKJ5TXAZBK4C6STJ','sender','zoë/''1''','receiver','zoë/''1''','','string',X'6e6f7420647565','2126-12-06 01:21:46.053',1,'2126-12-06 01:21:46.053',0,'');
INSERT INTO grain_outbox VALUES(9,'FW663GVOFQD3SJIQGJXBAHVGS5','fatal','ada','fatal','x','Run','google.protobuf.StringValue',X'0a05666174616c','2000-03-22 00:00:01.701',0,'2000-03-22 04:15:10.671',1,'the latest attempt is still running, or its member has crashed');
INSERT INTO grain_outbox VALUES(10,'3SP6WDY5HJTJHK54GDAXPIXHJ2','fatal','ada','fatal','x','Run','google.protobuf.StringValue',X'0a046e657874','2000-03-22 00:00:01.701',0,'1970-01-01 00:00:00.000',0,'');
INSERT INTO grain_outbox VALUES(11,'58b4529ddfea8d78-de12d09800','calendar','waiting','calendar','waiting','Run','google.protobuf.StringValue',X'0a0777616974696e67','2000-03-23 08:00:00.000',1,'2000-03-24 18:09:58.902',2,'provider is down [failing since 2000-03-23T12:00:01.84Z until 2000-03-30T12:00:01.84Z]');
INSERT INTO grain_outbox VALUES(12,'DAD2IZ7ZK5N2VMGNKWUQDXPAZE','paused','ada','paused','x','Run','google.protobuf.StringValue',X'0a056669727374','2000-03-24 12:00:11.658',0,'2000-03-24 13:00:11.659',1,'');
INSERT INTO grain_outbox VALUES(13,'KSQMCEMPROSPWUTYTDQ4OZJJOS','paused','bob','paused','y','Run','google.protobuf.StringValue',X'0a056170617274','2000-03-24 12:00:11.658',0,'2000-03-24 13:00:11.662',1,'');
INSERT INTO grain_outbox VALUES(14,'GCWPP5NTR64DG6MNOUGEL6AUTO','paused','ada','paused','x','Run','google.protobuf.StringValue',X'0a067365636f6e64','2000-03-24 12:00:11.660',0,'1970-01-01 00:00:00.000',0,'');
INSERT INTO grain_outbox VALUES(15,'FYRBDH2KCPCDRKMJ5HEM54JUYU','halted','ada','halted','x','Run','google.protobuf.StringValue',X'0a056669727374','2000-03-24 12:00:15.199',0,'2000-03-24 13:00:15.199',1,'');
INSERT INTO grain_outbox VALUES(16,'R7TSUW76EQNVXO4LZJXJH7NQUH','halted','bob','halted','y','Run','google.protobuf.StringValue',X'0a056170617274','2000-03-24 12:00:15.200',0,'2000-03-24 13:00:15.202',1,'');
INSERT INTO grain_outbox VALUES(17,'LU5XLJ5GEHKLLWGHFFHPIFABMI','halted','ada','halted','x','Run','google.protobuf.StringValue',X'0a067365636f6e64','2000-03-24 12:00:15.202',0,'1970-01-01 00:00:00.000',0,'');
INSERT INTO grain_outbox VALUES(18,'LWAJYSPTONCJBESNMPD72LRLNI','limited','bob','limited','z','Run','google.protobuf.StringValue',X'0a0764656c61796564','2000-03-24 12:00:35.792',1,'2000-03-24 13:00:36.203',0,'');
INSERT INTO grain_outbox VALUES(19,'ERYPVF2I3WUQP26HUQ4AVLOWZD','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792031','2000-03-24 12:00:20.792',0,'2000-03-24 13:00:20.792',1,'');
INSERT INTO grain_outbox VALUES(20,'HYQ3YNP2FF4Q2SRRBOWKYRFDIN','limited','ada','limited','z','Run','google.protobuf.StringValue',X'0a076164612d7a2031','2000-03-24 12:00:21.792',0,'2000-03-24 13:00:21.792',1,'');
INSERT INTO grain_outbox VALUES(21,'RREXP5OYMYWBEEB6DDA35P36T4','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792032','2000-03-24 12:00:22.792',0,'1970-01-01 00:00:00.000',0,'');
INSERT INTO grain_outbox VALUES(22,'F6ENS3C3QTLKPG7EWRNMIX5M44','limited','bob','limited','x','Run','google.protobuf.StringValue',X'0a07626f622d782031','2000-03-24 12:00:23.792',0,'2000-03-24 13:00:23.792',1,'');
INSERT INTO grain_outbox VALUES(23,'YH5FQU24BUBHTW3LDAH5YQITMD','limited','ada','limited','y','Run','google.protobuf.StringValue',X'0a076164612d792031','2000-03-24 12:00:24.792',0,'2000-03-24 13:00:24.792',1,'');
INSERT INTO grain_outbox VALUES(24,'P6SQJYNSFPDA5MY77SUEWBKBPN','limited','bob','limited','x','Other','google.protobuf.StringValue',X'0a07626f622d782032','2000-03-24 12:00:25.792',0,'1970-01-01 00:00:00.000',0,'');
INSERT INTO grain_outbox VALUES(25,'7OXBBMDABUMCJLGXOIE5GHCXKT','limited','cy','limited','x','Run','google.protobuf.StringValue',X'0a0663792d782031','2000-03-24 12:00:26.792',0,'2000-03-24 13:00:26.792',1,'');
INSERT INTO grain_outbox VALUES(26,'N5F6JBEY5B3VJLSOTF7KD2LG4W','limited','ada','limited','y','Run','google.protobuf.StringValue',X'0a076164612d792032','2000-03-24 12:00:27.792',0,'1970-01-01 00:00:00.000',0,'');
INSERT INTO grain_outbox VALUES(27,'FXMTQFASROU4MISYGRRKD3AIZQ','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792033','2000-03-24 12:00:28.792',0,'1970-01-01 00:00:00.000',0,'');
INSERT INTO grain_outbox VALUES(28,'4Y4RUCRQDNN2HQZKGBDX53LAIY','limited','bob','limited','x','Run','google.protobuf.StringValue',X'0a07626f622d782033','2000-03-24 12:00:29.792',0,'1970-01-01 00:00:00.000',0,'');
CREATE TABLE grain_reply (
	kind     TEXT NOT NULL,
	identity TEXT NOT NULL,
	key      TEXT NOT NULL, -- first 16 bytes of the key's SHA-256 hash, in hex
	request  TEXT NOT NULL, -- hash of the request; empty if any request matches
	type     TEXT NOT NULL, -- empty if the reply is unknown or erased
	payload  BLOB,
	expires  TEXT NOT NULL,
	PRIMARY KEY (kind, identity, key)
) STRICT, WITHOUT ROWID;
INSERT INTO grain_reply VALUES('halted','ada','5045f12506be229b8889e2fbce12c310','','google.protobuf.Empty',NULL,'2000-03-24 12:01:20.202');
INSERT INTO grain_reply VALUES('halted','ada','abf0d1aa8440378a140eec879e7cd30c','','google.protobuf.Empty',NULL,'2000-03-24 12:01:18.662');
INSERT INTO grain_reply VALUES('halted','bob','d950d784bfade37ca38206b19c0257d4','','google.protobuf.Empty',NULL,'2000-03-24 12:01:20.199');
INSERT INTO grain_reply VALUES('limited','ada','2cd22ae52d281b9da72c8bb1dd3a0d7a','','google.protobuf.Empty',NULL,'2000-03-24 12:01:29.792');
INSERT INTO grain_reply VALUES('limited','ada','97e63ab5c5cad7328a8af37154409278','','google.protobuf.Empty',NULL,'2000-03-24 12:01:22.203');
INSERT INTO grain_reply VALUES('limited','ada','d28fa11abd3d81396cd39701ad301e2f','','google.protobuf.Empty',NULL,'2000-03-24 12:01:26.792');
INSERT INTO grain_reply VALUES('limited','ada','ec85226ce61befd23a5b0c5f6285f92f','','google.protobuf.Empty',NULL,'2000-03-24 12:01:32.792');
INSERT INTO grain_reply VALUES('limited','bob','2612ddb0343caf2ca96c17175782d3fb','','google.protobuf.Empty',NULL,'2000-03-24 12:01:25.792');
INSERT INTO grain_reply VALUES('limited','bob','3e33efcd3a1c3abb524ca5273141d61d','','google.protobuf.Empty',NULL,'2000-03-24 12:01:28.792');
INSERT INTO grain_reply VALUES('limited','bob','9131aac5b8703c4e073ce09d2780ef6c','','google.protobuf.Empty',NULL,'2000-03-24 12:01:34.792');
INSERT INTO grain_reply VALUES('limited','bob','b58eb14df29ae6b9a59faf062ae63915','','google.protobuf.Empty',NULL,'2000-03-24 12:01:30.792');
INSERT INTO grain_reply VALUES('limited','cy','2c1017c1ef86adc8adad351476320014','','google.protobuf.Empty',NULL,'2000-03-24 12:01:31.792');
INSERT INTO grain_reply VALUES('limited','cy','5166b8ba1e4ce8024d6f824e6cac3d9b','','google.protobuf.Empty',NULL,'2000-03-24 12:01:25.792');
INSERT INTO grain_reply VALUES('limited','cy','6b3f1620b1e1b02cbc2a770c74ff7cbc','','google.protobuf.Empty',NULL,'2000-03-24 12:01:27.792');
INSERT INTO grain_reply VALUES('limited','cy','d9f3ab505aee57b44bf0cb4ede1e58c8','','google.protobuf.Empty',NULL,'2000-03-24 12:01:33.792');
INSERT INTO grain_reply VALUES('paused','ada','9d948aae7bcd7dedfb59329821c42992','','google.protobuf.Empty',NULL,'2000-03-24 12:01:15.150');
INSERT INTO grain_reply VALUES('paused','ada','f6770d2e225e0ac34515789ac6c3ff0b','','google.protobuf.Empty',NULL,'2000-03-24 12:01:16.660');
INSERT INTO grain_reply VALUES('paused','bob','a7252220606b5e3fb4bfa631ad157101','','google.protobuf.Empty',NULL,'2000-03-24 12:01:16.658');
INSERT INTO grain_reply VALUES('shop','door','6dcc48d8805ea4222b8746a6a2a66f53','d2670daacb3cbd74e1818ac48b4106da','string',X'73746f726564207a6fc3ab','2126-12-06 01:21:48.219');
INSERT INTO grain_reply VALUES('shop','door','be5281d824ae880eb98760f66a2fc205','d2670daacb3cbd74e1818ac48b4106da','string',X'73746f72656420616461','2126-12-06 01:21:48.215');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','04b84ba1d4f1d361b3c997cde2a41d0b','762c65a892a23879bc538b8080736455','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.account',X'7b2243656e7473223a352c224465706f73697473223a317d','2126-12-06 01:21:46.014');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','073c1634c496cdb649d1afe0a312bbb4','13caacb38e71c5fcd742f04ef5a57b8e','error',X'080c123e727063206572726f723a20636f6465203d204661696c6564507265636f6e646974696f6e2064657363203d20696e73756666696369656e742066756e64732a2b0a11676f6f676c652e7270632e537461747573121608091212696e73756666696369656e742066756e64733a00','2126-12-06 01:21:46.044');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','0b20e84baba9848393f7357c55be61cd','a68f53aebc219ad9f0534f54ff929de2','int64',X'0200000000000000','2126-12-06 01:21:46.033');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','1dd9fb612aac31eccdb1690a1ce14107','','',NULL,'2126-12-06 01:21:45.995');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','3a38a479ca737fb6b69ac804b5d8f952','18d7b574674248d58ff02ccc364f927b','google.protobuf.StringValue',X'0a05736576656e','2126-12-06 01:21:46.025');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','473287f8298dba7163a897908958f7c0','48f9750cc46dc4aee3103ee8bb18c957','string',X'68656c6c6f20796f757273656c66','2126-12-06 01:21:46.005');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','5cf46cd89515601e0d2a3cc601e9b853','40cd006d496b94854e954ebb8ddc640f','bool',X'01','2126-12-06 01:21:46.001');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','5da3a4c7f117944275b4c8629c491640','3de35689ac2f72bfbc8cffeb9b9c21f9','nil',NULL,'2126-12-06 01:21:46.037');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','ca00fccfb408989eddc401062c4d1219','c15df61061a34745994ee12a7416bd80','error',X'080c120d70656e3a20736f6c64206f75742a1e121c2a666d742e777261704572726f720a70656e3a20736f6c64206f75742a1e121c2a6572726f72732e6572726f72537472696e670a736f6c64206f75743a00','2126-12-06 01:21:46.041');
CREATE TABLE grain_schedule (
	kind     TEXT    NOT NULL,
	identity TEXT    NOT NULL,
	name     TEXT    NOT NULL,
	repeated INTEGER NOT NULL, -- it has been set to repeat, so the row stays after it is canceled
	cron     TEXT    NOT NULL, -- cron and zone are its calendar, or empty
	zone     TEXT    NOT NULL,
	serial   INTEGER NOT NULL, -- of the reminder to which the calendar applies
	last     TEXT,             -- the time that its latest call was for
	call     TEXT    NOT NULL, -- that call's ID in grain_outbox, or empty once it is done
	PRIMARY KEY (kind, identity, name)
) STRICT, WITHOUT ROWID;
INSERT INTO grain_schedule VALUES('calendar','daily','protocluster-call Run google.protobuf.StringValue CgVkYWlseQ',1,'0 9 * * *','Europe/Zurich',8326053728683221094,'2000-03-24 08:00:00.000','');
INSERT INTO grain_schedule VALUES('calendar','monthly','protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5',1,'30 12 26 * *','Asia/Kolkata',3096349910419253485,NULL,'');
INSERT INTO grain_schedule VALUES('calendar','waiting','protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n',1,'0 8 * * *','Europe/London',1865050472053912892,'2000-03-23 08:00:00.000','58b4529ddfea8d78-de12d09800');
INSERT INTO grain_schedule VALUES('lease','zoë/''1''','protocluster-call Renew google.protobuf.StringValue CgRmbGF0',1,'','',4960562877567110270,'2020-01-27 04:05:06.000','');
CREATE TABLE grain_hold (
	id      TEXT    NOT NULL PRIMARY KEY,
	kind    TEXT    NOT NULL,
	method  TEXT    NOT NULL,
	wake    TEXT    NOT NULL,
	queued  TEXT,            -- since when it has waited for its turn; NULL if it doesn't
	crashes INTEGER NOT NULL -- consecutive attempts that have begun and not ended
) STRICT, WITHOUT ROWID;
INSERT INTO grain_hold VALUES('7OXBBMDABUMCJLGXOIE5GHCXKT','limited','Run','2000-03-24 13:00:26.792','2000-03-24 12:00:26.792',0);
INSERT INTO grain_hold VALUES('DAD2IZ7ZK5N2VMGNKWUQDXPAZE','paused','Run','2000-03-24 13:00:11.659','2000-03-24 12:00:11.659',0);
INSERT INTO grain_hold VALUES('ERYPVF2I3WUQP26HUQ4AVLOWZD','limited','Run','2000-03-24 13:00:20.792','2000-03-24 12:00:20.792',0);
INSERT INTO grain_hold VALUES('F6ENS3C3QTLKPG7EWRNMIX5M44','limited','Run','2000-03-24 13:00:23.792','2000-03-24 12:00:23.792',0);
INSERT INTO grain_hold VALUES('FW663GVOFQD3SJIQGJXBAHVGS5','fatal','Run','2000-03-22 04:15:10.671',NULL,8);
INSERT INTO grain_hold VALUES('FYRBDH2KCPCDRKMJ5HEM54JUYU','halted','Run','2000-03-24 13:00:15.199','2000-03-24 12:00:15.199',0);
INSERT INTO grain_hold VALUES('HYQ3YNP2FF4Q2SRRBOWKYRFDIN','limited','Run','2000-03-24 13:00:21.792','2000-03-24 12:00:21.792',0);
INSERT INTO grain_hold VALUES('KSQMCEMPROSPWUTYTDQ4OZJJOS','paused','Run','2000-03-24 13:00:11.662','2000-03-24 12:00:11.662',0);
INSERT INTO grain_hold VALUES('LWAJYSPTONCJBESNMPD72LRLNI','limited','Run','2000-03-24 13:00:36.203','2000-03-24 12:00:36.203',0);
INSERT INTO grain_hold VALUES('R7TSUW76EQNVXO4LZJXJH7NQUH','halted','Run','2000-03-24 13:00:15.202','2000-03-24 12:00:15.202',0);
INSERT INTO grain_hold VALUES('RWPDHVZW74FEVVJIZEQXVNHFEF','limited','Run','2000-03-24 13:00:18.792','2000-03-24 12:00:18.792',0);
INSERT INTO grain_hold VALUES('XPFGULS5UT76KNMNX3PKJKK4OM','payer','','2026-12-30 01:21:49.762',NULL,1);
INSERT INTO grain_hold VALUES('YH5FQU24BUBHTW3LDAH5YQITMD','limited','Run','2000-03-24 13:00:24.792','2000-03-24 12:00:24.792',0);
CREATE TABLE grain_pause (
	kind   TEXT NOT NULL,
	method TEXT NOT NULL, -- empty for the whole kind
	since  TEXT NOT NULL,
	PRIMARY KEY (kind, method)
) STRICT, WITHOUT ROWID;
INSERT INTO grain_pause VALUES('halted','','2000-03-24 12:00:13.662');
INSERT INTO grain_pause VALUES('paused','Run','2000-03-24 12:00:10.150');
CREATE TABLE grain_view (
	cluster TEXT    NOT NULL PRIMARY KEY,
	version INTEGER NOT NULL CHECK (version > 0), -- random, and replaced by every write
	data    BLOB    NOT NULL                      -- JSON
);
INSERT INTO grain_view VALUES('released',2356548072157910026,X'7b22636c7573746572223a22474f4733334c354446344c5451353643534d534d575a4d4d4f35222c2265706f6368223a313739383539333730373930332c227365616c223a22473636534353534e5646344b345a47425a4a4f415658515255442d33222c226e6f6e6365223a22473636534353534e5646344b345a47425a4a4f415658515255442d33222c227265766973696f6e223a322c226d6f6465223a22636f756e63696c222c226d656d62657273223a5b5d2c226265666f7265223a7b2265706f6368223a313739383539333730373830312c227365616c223a22473636534353534e5646344b345a47425a4a4f415658515255442d32227d2c2270726576696f7573223a5b22473636534353534e5646344b345a47425a4a4f41565851525544225d7d');
CREATE TABLE grain_join (
	cluster TEXT    NOT NULL,
	id      TEXT    NOT NULL,
	version INTEGER NOT NULL, -- random, and replaced when the data changes
	data    BLOB    NOT NULL, -- JSON
	expires TEXT    NOT NULL, -- UTC; the node postpones this while it waits
	PRIMARY KEY (cluster, id)
);
CREATE TABLE grain_index_entry (
	kind     TEXT    NOT NULL,
	name     TEXT    NOT NULL,
	key      BLOB    NOT NULL, -- encoded so that it sorts in order
	identity TEXT    NOT NULL,
	claimed  INTEGER NOT NULL, -- 1 if a save added it to a unique index
	PRIMARY KEY (kind, name, key, identity)
) STRICT, WITHOUT ROWID;
INSERT INTO grain_index_entry VALUES('user','email',X'01616461406578616d706c652e636f6d0001','ada',1);
INSERT INTO grain_index_entry VALUES('user','email',X'016c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e676c6f6e3038c9f4c3af7bdec70831cb42849b3482f86d875241a0e790587e9f48a4636f','zoë/''1''',1);
INSERT INTO grain_index_entry VALUES('user','email',X'017a6fc3ab406578616d706c652e636f6d0001','zoë/''1''',1);
INSERT INTO grain_index_entry VALUES('user','rank',X'017fffffffffffffff0000000000000002401fffffffffffff0100ff8000000025ca587200000007','zoë/''1''',0);
INSERT INTO grain_index_entry VALUES('user','rank',X'0180000000000000030000000000000000bff80000000000000000007ffffff1886e090000000000','ada',0);
CREATE TABLE grain_index_stale (
	kind     TEXT NOT NULL,
	name     TEXT NOT NULL,
	identity TEXT NOT NULL,
	PRIMARY KEY (kind, name, identity)
) STRICT, WITHOUT ROWID;
CREATE TABLE grain_index (
	kind    TEXT    NOT NULL,
	name    TEXT    NOT NULL,
	scanned TEXT    NOT NULL DEFAULT '', -- identities up to this one have been indexed
	built   INTEGER NOT NULL DEFAULT 0,  -- 1 if all of them have
	PRIMARY KEY (kind, name)
) STRICT, WITHOUT ROWID;
INSERT INTO grain_index VALUES('user','email','',1);
INSERT INTO grain_index VALUES('user','rank','',1);
DELETE FROM sqlite_sequence;
INSERT INTO sqlite_sequence VALUES('grain_event',6);
CREATE INDEX grain_event_feed ON grain_event (kind, position);
CREATE INDEX grain_reminder_wake ON grain_reminder (slot, wake);
CREATE INDEX grain_outbox_inbox ON grain_outbox (kind, identity, position, wake);
CREATE INDEX grain_outbox_wake ON grain_outbox (wake);
CREATE INDEX grain_outbox_failed ON grain_outbox (kind, identity, from_kind, from_identity) WHERE attempts > 0;
CREATE INDEX grain_reply_expires ON grain_reply (expires);
CREATE INDEX grain_hold_queue ON grain_hold (kind, method, queued) WHERE queued IS NOT NULL;
CREATE INDEX grain_hold_begun ON grain_hold (kind, wake) WHERE queued IS NULL;
CREATE INDEX grain_outbox_ready ON grain_outbox (wake, kind, identity, from_kind, from_identity, position);
CREATE INDEX grain_outbox_timed ON grain_outbox (kind, identity, wake) WHERE wake <> '1970-01-01 00:00:00.000';
CREATE INDEX grain_outbox_holding ON grain_outbox (kind, identity, from_kind, from_identity, position)
	WHERE attempts > 0 AND NOT delayed;
CREATE INDEX grain_outbox_sender ON grain_outbox (from_kind || '/' || from_identity);
CREATE INDEX grain_index_identity ON grain_index_entry (identity, kind);
CREATE UNIQUE INDEX grain_index_claim ON grain_index_entry (kind, name, key) WHERE claimed;
CREATE TRIGGER grain_index_insert AFTER INSERT ON grain_state WHEN NEW.state IS NOT NULL OR NEW.taken <> NEW.version BEGIN
	INSERT INTO grain_index_stale SELECT kind, name, NEW.identity FROM grain_index WHERE kind = NEW.kind ON CONFLICT DO NOTHING;
END;
CREATE TRIGGER grain_index_update AFTER UPDATE OF kind, identity, version, state ON grain_state
WHEN NEW.state IS NOT NULL OR NEW.taken <> NEW.version BEGIN
	INSERT INTO grain_index_stale SELECT kind, name, NEW.identity FROM grain_index WHERE kind = NEW.kind ON CONFLICT DO NOTHING;
END;
CREATE TRIGGER grain_index_clear AFTER UPDATE OF kind, identity, version, state ON grain_state
WHEN NEW.state IS NULL AND NEW.taken = NEW.version OR (OLD.kind, OLD.identity) <> (NEW.kind, NEW.identity) BEGIN
	DELETE FROM grain_index_entry WHERE identity = OLD.identity AND +kind = OLD.kind; -- the + rules out the primary key
	DELETE FROM grain_index_stale WHERE kind = OLD.kind AND identity = OLD.identity
		AND name IN (SELECT name FROM grain_index WHERE kind = OLD.kind);
END
;
CREATE TRIGGER grain_index_delete AFTER DELETE ON grain_state BEGIN
	DELETE FROM grain_index_entry WHERE identity = OLD.identity AND +kind = OLD.kind; -- the + rules out the primary key
	DELETE FROM grain_index_stale WHERE kind = OLD.kind AND identity = OLD.identity
		AND name IN (SELECT name FROM grain_index WHERE kind = OLD.kind);
END
;
COMMIT;
