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
INSERT INTO grain_state VALUES('lease','zoë/''1''',4,0,0,423414106508683483,1,'1',3,'2026-12-30 18:46:53.707');
INSERT INTO grain_state VALUES('payer','zoë/''1''',1,0,0,4025994696419012512,0,NULL,0,'2026-12-30 18:46:53.866');
INSERT INTO grain_state VALUES('profile','zoë/''1''',3,0,0,5944020548696718826,2,'{"Name":"Zoë \"O''Neil\" 名","Number":4611686018427387905,"Tags":{"key":"AP8="},"Born":"1990-02-03T04:05:06.000000007Z"}',1,'2026-12-30 18:46:54.068');
INSERT INTO grain_state VALUES('account','zoë/''1''',6,0,0,6532028293764687167,1,'{"Cents":10,"Deposits":4}',4,'2026-12-30 18:46:54.090');
INSERT INTO grain_state VALUES('shop','zoë/''1''',9,0,0,4517965679286861079,1,'7',9,'2026-12-30 18:46:54.126');
INSERT INTO grain_state VALUES('sender','zoë/''1''',1,0,0,6419229268791651343,0,NULL,0,'2026-12-30 18:46:54.131');
INSERT INTO grain_state VALUES('projection-totals','0',1,0,0,9146714714046043146,1,'{"Position":6}',1,'2026-12-30 18:46:54.175');
INSERT INTO grain_state VALUES('guestbook','zoë/''1''',1,1798656414204,7,7752720059485219336,1,'[1798656414204]',1,'2026-12-30 18:46:55.767');
INSERT INTO grain_state VALUES('user','zoë/''1''',1,0,0,7035049331577123426,1,'{"Emails":["zoë@example.com","longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong"],"Rank":{"Level":-1,"Visits":2,"Score":-0.5,"Active":true,"Code":[0,255],"Since":"1990-02-03T04:05:06.000000007Z"}}',1,'2026-12-30 18:46:55.972');
INSERT INTO grain_state VALUES('user','ada',1,0,0,1855801951895484296,1,'{"Emails":["ada@example.com"],"Rank":{"Level":3,"Visits":0,"Score":1.5,"Active":false,"Code":[0,0],"Since":"0001-01-01T00:00:00Z"}}',1,'2026-12-30 18:46:55.984');
INSERT INTO grain_state VALUES('shop','door',2,0,0,9160606160295065374,1,'2',2,'2026-12-30 18:46:56.003');
INSERT INTO grain_state VALUES('clock','zoë/''1''',1,0,0,2521060899911502057,0,NULL,0,'2026-12-30 18:46:56.009');
INSERT INTO grain_state VALUES('fatal','ada',2,953683200000,4,4250857186699830028,0,NULL,0,'2000-03-22 00:00:01.717');
INSERT INTO grain_state VALUES('fatal','x',0,953698145717,2,0,0,NULL,0,'2000-03-22 00:00:01.716');
INSERT INTO grain_state VALUES('calendar','daily',5,953899200150,2,4157688366778536220,1,'["daily","daily"]',5,'2000-03-24 12:00:01.655');
INSERT INTO grain_state VALUES('calendar','waiting',2,953899200150,3,2085036860858424980,0,NULL,0,'2000-03-23 12:00:01.706');
INSERT INTO grain_state VALUES('calendar','monthly',1,953769600000,5,6074979033667904431,0,NULL,0,'2000-03-23 00:00:01.508');
INSERT INTO grain_state VALUES('paused','ada',2,953899210150,6,7944774606528222077,0,NULL,0,'2000-03-24 12:00:11.794');
INSERT INTO grain_state VALUES('paused','bob',1,953899210150,7,7715877245842821336,0,NULL,0,'2000-03-24 12:00:11.794');
INSERT INTO grain_state VALUES('paused','x',0,953899210150,8,0,0,NULL,0,'2000-03-24 12:00:11.794');
INSERT INTO grain_state VALUES('paused','y',0,953899210150,9,0,0,NULL,0,'2000-03-24 12:00:11.796');
INSERT INTO grain_state VALUES('halted','ada',2,953899213794,5,7092445855842086438,0,NULL,0,'2000-03-24 12:00:15.448');
INSERT INTO grain_state VALUES('halted','x',0,953899213794,7,0,0,NULL,0,'2000-03-24 12:00:15.444');
INSERT INTO grain_state VALUES('halted','bob',1,953899213794,6,4028351812446890071,0,NULL,0,'2000-03-24 12:00:15.447');
INSERT INTO grain_state VALUES('halted','y',0,953899213794,8,0,0,NULL,0,'2000-03-24 12:00:15.447');
INSERT INTO grain_state VALUES('limited','ada',4,953899217448,6,133073128048828331,0,NULL,0,'2000-03-24 12:00:28.122');
INSERT INTO grain_state VALUES('limited','y',1,953899217448,7,1321428296040007626,1,'["finished"]',1,'2000-03-24 12:00:19.448');
INSERT INTO grain_state VALUES('protocluster.queue','limited/Run',1,0,0,562937771043436593,1,'{"lastStart":"2000-03-24T12:00:19.448668203Z"}',1,'2000-03-24 12:00:19.448');
INSERT INTO grain_state VALUES('limited','bob',4,953899217448,9,5487231468209358964,0,NULL,0,'2000-03-24 12:00:30.122');
INSERT INTO grain_state VALUES('limited','cy',4,953899217448,10,6146283593787916139,0,NULL,0,'2000-03-24 12:00:29.122');
INSERT INTO grain_state VALUES('limited','z',0,953899217448,11,0,0,NULL,0,'2000-03-24 12:00:22.122');
INSERT INTO grain_state VALUES('limited','x',0,953899217448,12,0,0,NULL,0,'2000-03-24 12:00:24.122');
INSERT INTO grain_state VALUES('slow','ada',1,953899500000,1,3820231553914763565,0,NULL,0,'2000-03-24 12:05:01.515');
INSERT INTO grain_state VALUES('slow','x',1,953899500000,2,2918025175221966582,1,'["9eca386914f3630306f67d9ace2c97e8"]',1,'2000-03-24 12:05:02.000');
INSERT INTO grain_state VALUES('protocluster.queue','slow/Run',1,0,0,6643500409723359581,1,'{"lastStart":"2000-03-24T12:05:02Z"}',1,'2000-03-24 12:05:02.000');
INSERT INTO grain_state VALUES('slow','bob',1,953899500000,9,351616493338849686,0,NULL,0,'2000-03-24 12:05:03.515');
INSERT INTO grain_state VALUES('slow','cy',1,953899500000,10,5009979528360539738,0,NULL,0,'2000-03-24 12:05:05.515');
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
INSERT INTO grain_event VALUES(1,'account','zoë/''1''',1,1,'{"Cents":1}','2026-12-30 18:46:54.072');
INSERT INTO grain_event VALUES(2,'account','zoë/''1''',2,1,'{"Cents":2}','2026-12-30 18:46:54.076');
INSERT INTO grain_event VALUES(3,'account','zoë/''1''',3,1,'{"Cents":3}','2026-12-30 18:46:54.082');
INSERT INTO grain_event VALUES(4,'account','zoë/''1''',4,1,'{"Cents":4}','2026-12-30 18:46:54.086');
INSERT INTO grain_event VALUES(5,'account','zoë/''1''',5,1,'{"Cents":5}','2026-12-30 18:46:54.088');
INSERT INTO grain_event VALUES(6,'account','zoë/''1''',6,1,'{"Cents":6}','2026-12-30 18:46:54.090');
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
INSERT INTO grain_reminder VALUES('lease','zoë/''1''','protocluster-call Renew google.protobuf.StringValue CgRmbGF0',5901679032676016228,21,'2189-12-16 04:05:06.000',946080000000,0,'2189-12-16 04:05:06.000');
INSERT INTO grain_reminder VALUES('profile','zoë/''1''','once',4959899095306842979,28,'1990-02-03 04:05:06.000',0,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('profile','zoë/''1''','yearly',7062321653033292426,28,'1990-02-03 04:05:06.000',31536000000,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.StringValue CghvbmNlIOWQjQ',7903493753927854989,9,'1990-02-03 04:05:06.000',0,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.StringValue CghyZXBlYXRlZA',2454883743280123729,9,'1990-02-03 04:05:06.000',3153600000000,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.Int64Value CAc',4606489249143714319,9,'2126-12-06 18:46:56.009',0,0,'2126-12-06 18:46:56.009');
INSERT INTO grain_reminder VALUES('calendar','monthly','protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5',2335676927623554300,29,'2000-03-26 07:00:00.000',0,0,'2000-03-26 07:00:00.000');
INSERT INTO grain_reminder VALUES('calendar','waiting','protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n',3806036626287627269,15,'2000-03-24 08:00:00.000',0,0,'2000-03-24 12:00:57.178');
INSERT INTO grain_reminder VALUES('calendar','daily','protocluster-call Run google.protobuf.StringValue CgVkYWlseQ',4257705177749777567,17,'2000-03-25 08:00:00.000',0,0,'2000-03-25 08:00:00.000');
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
, traceparent TEXT NOT NULL DEFAULT '') STRICT;
INSERT INTO grain_outbox VALUES(1,'3U4H4M6CT372E3JGZUUEJCYCA7','payer','zoë/''1''','payer','zoë/''1''','','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit',X'7b2243656e7473223a397d','2026-12-30 18:46:53.866',0,'1990-02-03 04:05:06.000',1,'provider is down [failing since 1990-02-03T04:05:06.000000007Z until 2090-01-09T04:05:06.000000007Z]','');
INSERT INTO grain_outbox VALUES(2,'U27OYMA4EVRZG27NHFWKY4EIE7','sender','zoë/''1''','receiver','zoë/''1''','','string',X'77616974696e67','2026-12-30 18:46:54.131',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(3,'YX3QDA6TJLZRIRTWNWELMTQA32','sender','zoë/''1''','receiver','zoë/''1''','','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit',X'7b2243656e7473223a357d','2026-12-30 18:46:54.131',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(4,'3C7NPJ5J5PLLZZMCVIKZQVC2QC','sender','zoë/''1''','receiver','zoë/''1''','','google.protobuf.StringValue',X'0a0772657472696564','2026-12-30 18:46:54.131',0,'1990-02-03 04:05:06.000',3,'busy','');
INSERT INTO grain_outbox VALUES(5,'3BMOJQ62IFRU5RATGLT22J3KY4','sender','zoë/''1''','receiver','zoë/''1''','','string',X'7061726b6564','2026-12-30 18:46:54.131',0,NULL,10,'broken','');
INSERT INTO grain_outbox VALUES(6,'TJF2ACDJY6DTRXAKOVQYP4WN6A','sender','zoë/''1''','receiver','zoë/''1''','','string',X'68656c64206261636b','2026-12-30 18:46:54.131',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(7,'7DZUVBY2QIPRRPFWP2Z2CTXVSD','sender','zoë/''1''','receiver','zoë/''1''','','string',X'64656c61796564','2026-12-30 18:46:55.131',1,'1990-02-03 04:05:06.000',0,'','');
INSERT INTO grain_outbox VALUES(8,'POW4CXSBM5DVUDHLMGCYEX4HJM','sender','zoë/''1''','receiver','zoë/''1''','','string',X'6e6f7420647565','2126-12-06 18:46:54.131',1,'2126-12-06 18:46:54.131',0,'','');
INSERT INTO grain_outbox VALUES(9,'HAW5NUMVXW5ZOQYBYXZ7W3LGZY','fatal','ada','fatal','x','Run','google.protobuf.StringValue',X'0a05666174616c','2000-03-22 00:00:01.716',0,'2000-03-22 04:38:32.560',1,'the latest attempt is still running, or its member has crashed','');
INSERT INTO grain_outbox VALUES(10,'JFDRULEHT3QQN2SLXS3MEV52JA','fatal','ada','fatal','x','Run','google.protobuf.StringValue',X'0a046e657874','2000-03-22 00:00:01.716',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(11,'36b447b58a80119c-de12d09800','calendar','waiting','calendar','waiting','Run','google.protobuf.StringValue',X'0a0777616974696e67','2000-03-23 08:00:00.000',1,'2000-03-24 18:08:12.525',2,'provider is down [failing since 2000-03-23T12:00:01.706Z until 2000-03-30T12:00:01.706Z]','');
INSERT INTO grain_outbox VALUES(12,'JBCNOYH4NQPA4PFOY5AEXIRFPW','paused','ada','paused','x','Run','google.protobuf.StringValue',X'0a056669727374','2000-03-24 12:00:11.793',0,'2100-02-28 12:00:11.794',1,'','');
INSERT INTO grain_outbox VALUES(13,'YB4RVKBWZYMNCNKGWSL44YAPMK','paused','bob','paused','y','Run','google.protobuf.StringValue',X'0a056170617274','2000-03-24 12:00:11.794',0,'2100-02-28 12:00:11.796',1,'','');
INSERT INTO grain_outbox VALUES(14,'IMXYKYS6KU2WG4MS3KCFY6EXPY','paused','ada','paused','x','Run','google.protobuf.StringValue',X'0a067365636f6e64','2000-03-24 12:00:11.794',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(15,'CAHXLMJRONSPBVIITIDOAHHOQA','halted','ada','halted','x','Run','google.protobuf.StringValue',X'0a056669727374','2000-03-24 12:00:15.444',0,'2100-02-28 12:00:15.444',1,'','');
INSERT INTO grain_outbox VALUES(16,'SA3B7Q5OTKT6U3IO3CMT7E2EJL','halted','bob','halted','y','Run','google.protobuf.StringValue',X'0a056170617274','2000-03-24 12:00:15.445',0,'2100-02-28 12:00:15.447',1,'','');
INSERT INTO grain_outbox VALUES(17,'JZJQ4KNHSRU6GA33SBQH4X5BMD','halted','ada','halted','x','Run','google.protobuf.StringValue',X'0a067365636f6e64','2000-03-24 12:00:15.447',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(18,'ZXFLLDJUUKNLP2U7PAFB73IOG4','limited','bob','limited','z','Run','google.protobuf.StringValue',X'0a0764656c61796564','2000-03-24 12:00:36.122',1,'2100-02-28 12:00:36.448',0,'','');
INSERT INTO grain_outbox VALUES(19,'C5QPXNELQOECKBTQBQVBNJ25MU','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792031','2000-03-24 12:00:21.122',0,'2100-02-28 12:00:21.122',1,'','');
INSERT INTO grain_outbox VALUES(20,'K7E4TQFKPDEUTQH7ZVRUK6FZX7','limited','ada','limited','z','Run','google.protobuf.StringValue',X'0a076164612d7a2031','2000-03-24 12:00:22.122',0,'2100-02-28 12:00:22.122',1,'','');
INSERT INTO grain_outbox VALUES(21,'MGKRO23MECWZ3ZIWZCYCCYDGHF','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792032','2000-03-24 12:00:23.122',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(22,'MOTBEFJ3O4VQQCPOVHKCMWLYNY','limited','bob','limited','x','Run','google.protobuf.StringValue',X'0a07626f622d782031','2000-03-24 12:00:24.122',0,'2100-02-28 12:00:24.122',1,'','');
INSERT INTO grain_outbox VALUES(23,'7LEYVEXETVX5ZP4BDWBNF6KIQ4','limited','ada','limited','y','Run','google.protobuf.StringValue',X'0a076164612d792031','2000-03-24 12:00:25.122',0,'2100-02-28 12:00:25.122',1,'','');
INSERT INTO grain_outbox VALUES(24,'ZIWKPE3WXTYNMGCU3NOZJXP3T6','limited','bob','limited','x','Other','google.protobuf.StringValue',X'0a07626f622d782032','2000-03-24 12:00:26.122',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(25,'WRQS33JXIHEGH4RDN3PYCIUGJR','limited','cy','limited','x','Run','google.protobuf.StringValue',X'0a0663792d782031','2000-03-24 12:00:27.122',0,'2100-02-28 12:00:27.122',1,'','');
INSERT INTO grain_outbox VALUES(26,'B6U77ALM7DUFV4HBDRLFQVI4LX','limited','ada','limited','y','Run','google.protobuf.StringValue',X'0a076164612d792032','2000-03-24 12:00:28.122',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(27,'AK53UF33MHJAFVF4757XHJLW73','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792033','2000-03-24 12:00:29.122',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(28,'YXI65PCHNUNJGBN5UUF33HJPTX','limited','bob','limited','x','Run','google.protobuf.StringValue',X'0a07626f622d782033','2000-03-24 12:00:30.122',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(29,'6A6M324KWFCAHSMPSKCWIDRZFW','slow','bob','slow','x','Run','google.protobuf.StringValue',X'0a206265353331316465363365343339383937653338633164626433636134663335','2000-03-24 12:05:03.515',0,'2100-02-28 12:05:03.515',1,'','00-be5311de63e439897e38c1dbd3ca4f35-6e822030f19d0e08-01');
INSERT INTO grain_outbox VALUES(30,'7ZBVY6RNJAF65D7E2KYC6MVU4O','slow','cy','slow','x','Run','google.protobuf.StringValue',X'0a206163666661633161666131393534326465353034643039306561653134613739','2000-03-24 12:05:05.515',0,'2100-02-28 12:05:05.515',1,'','00-acffac1afa19542de504d090eae14a79-8740668efcbfe93d-01');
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
INSERT INTO grain_reply VALUES('halted','ada','e49ef53d3ba9feb1ffd4469d2a151510','','google.protobuf.Empty',NULL,'2000-03-24 12:01:20.447');
INSERT INTO grain_reply VALUES('halted','ada','ed034b165c732cb3a2252b6c7eb3d9d8','','google.protobuf.Empty',NULL,'2000-03-24 12:01:18.794');
INSERT INTO grain_reply VALUES('halted','bob','80fbb3ea99dac8a2268387fba6072a74','','google.protobuf.Empty',NULL,'2000-03-24 12:01:20.444');
INSERT INTO grain_reply VALUES('limited','ada','0c061caacfe5f3f0841bb44084deb2b6','','google.protobuf.Empty',NULL,'2000-03-24 12:01:27.122');
INSERT INTO grain_reply VALUES('limited','ada','a2f9e63c47a869f3cb0db6c4b134ad56','','google.protobuf.Empty',NULL,'2000-03-24 12:01:33.122');
INSERT INTO grain_reply VALUES('limited','ada','c53e3a37a800155794bccc3e0b59b363','','google.protobuf.Empty',NULL,'2000-03-24 12:01:30.122');
INSERT INTO grain_reply VALUES('limited','ada','c5cca9edd71bdc6f7a321d8a6247b31f','','google.protobuf.Empty',NULL,'2000-03-24 12:01:22.448');
INSERT INTO grain_reply VALUES('limited','bob','570b1282e1ab2cddad546669d20d01f4','','google.protobuf.Empty',NULL,'2000-03-24 12:01:29.122');
INSERT INTO grain_reply VALUES('limited','bob','a21ee13b64f6b155b95d8da0bb506bec','','google.protobuf.Empty',NULL,'2000-03-24 12:01:31.122');
INSERT INTO grain_reply VALUES('limited','bob','d4d73ab67de06e75975643181f86ac04','','google.protobuf.Empty',NULL,'2000-03-24 12:01:35.122');
INSERT INTO grain_reply VALUES('limited','bob','f511852e288fc4c101f1699f6ce52dae','','google.protobuf.Empty',NULL,'2000-03-24 12:01:26.122');
INSERT INTO grain_reply VALUES('limited','cy','0e613ce437000f54a38f388bbb7aee30','','google.protobuf.Empty',NULL,'2000-03-24 12:01:32.122');
INSERT INTO grain_reply VALUES('limited','cy','89f2269e2bf234e903fc63d4014836e8','','google.protobuf.Empty',NULL,'2000-03-24 12:01:26.122');
INSERT INTO grain_reply VALUES('limited','cy','e4df077fc963b281172f86d8af1b5651','','google.protobuf.Empty',NULL,'2000-03-24 12:01:28.122');
INSERT INTO grain_reply VALUES('limited','cy','ed2c01c7da75accb8a70a021ecac8da1','','google.protobuf.Empty',NULL,'2000-03-24 12:01:34.122');
INSERT INTO grain_reply VALUES('paused','ada','76e961f739557344a2cdda463d313757','','google.protobuf.Empty',NULL,'2000-03-24 12:01:15.150');
INSERT INTO grain_reply VALUES('paused','ada','8bc39c4da214a76bde692dbdeccc7283','','google.protobuf.Empty',NULL,'2000-03-24 12:01:16.794');
INSERT INTO grain_reply VALUES('paused','bob','b40a50558176172eca1d350589fe3f14','','google.protobuf.Empty',NULL,'2000-03-24 12:01:16.793');
INSERT INTO grain_reply VALUES('shop','door','6dcc48d8805ea4222b8746a6a2a66f53','d2670daacb3cbd74e1818ac48b4106da','string',X'73746f726564207a6fc3ab','2126-12-06 18:46:56.002');
INSERT INTO grain_reply VALUES('shop','door','be5281d824ae880eb98760f66a2fc205','d2670daacb3cbd74e1818ac48b4106da','string',X'73746f72656420616461','2126-12-06 18:46:55.987');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','04b84ba1d4f1d361b3c997cde2a41d0b','762c65a892a23879bc538b8080736455','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.account',X'7b2243656e7473223a352c224465706f73697473223a317d','2126-12-06 18:46:54.106');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','073c1634c496cdb649d1afe0a312bbb4','13caacb38e71c5fcd742f04ef5a57b8e','error',X'080c123e727063206572726f723a20636f6465203d204661696c6564507265636f6e646974696f6e2064657363203d20696e73756666696369656e742066756e64732a2b0a11676f6f676c652e7270632e537461747573121608091212696e73756666696369656e742066756e64733a00','2126-12-06 18:46:54.126');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','0b20e84baba9848393f7357c55be61cd','a68f53aebc219ad9f0534f54ff929de2','int64',X'0200000000000000','2126-12-06 18:46:54.112');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','1dd9fb612aac31eccdb1690a1ce14107','','',NULL,'2126-12-06 18:46:54.099');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','3a38a479ca737fb6b69ac804b5d8f952','18d7b574674248d58ff02ccc364f927b','google.protobuf.StringValue',X'0a05736576656e','2126-12-06 18:46:54.109');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','473287f8298dba7163a897908958f7c0','48f9750cc46dc4aee3103ee8bb18c957','string',X'68656c6c6f20796f757273656c66','2126-12-06 18:46:54.104');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','5cf46cd89515601e0d2a3cc601e9b853','40cd006d496b94854e954ebb8ddc640f','bool',X'01','2126-12-06 18:46:54.102');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','5da3a4c7f117944275b4c8629c491640','3de35689ac2f72bfbc8cffeb9b9c21f9','nil',NULL,'2126-12-06 18:46:54.116');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','ca00fccfb408989eddc401062c4d1219','c15df61061a34745994ee12a7416bd80','error',X'080c120d70656e3a20736f6c64206f75742a1e121c2a666d742e777261704572726f720a70656e3a20736f6c64206f75742a1e121c2a6572726f72732e6572726f72537472696e670a736f6c64206f75743a00','2126-12-06 18:46:54.119');
INSERT INTO grain_reply VALUES('slow','ada','6881dbdf2a6ddc60d135400eda949213','','google.protobuf.Empty',NULL,'2000-03-24 12:06:05.000');
INSERT INTO grain_reply VALUES('slow','bob','163dacbd301b36459739071235983499','','google.protobuf.Empty',NULL,'2000-03-24 12:06:08.515');
INSERT INTO grain_reply VALUES('slow','cy','ee3659981f6ad492455fc2c8a63ed25d','','google.protobuf.Empty',NULL,'2000-03-24 12:06:10.515');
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
INSERT INTO grain_schedule VALUES('calendar','daily','protocluster-call Run google.protobuf.StringValue CgVkYWlseQ',1,'0 9 * * *','Europe/Zurich',4257705177749777567,'2000-03-24 08:00:00.000','');
INSERT INTO grain_schedule VALUES('calendar','monthly','protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5',1,'30 12 26 * *','Asia/Kolkata',2335676927623554300,NULL,'');
INSERT INTO grain_schedule VALUES('calendar','waiting','protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n',1,'0 8 * * *','Europe/London',3806036626287627269,'2000-03-23 08:00:00.000','36b447b58a80119c-de12d09800');
INSERT INTO grain_schedule VALUES('lease','zoë/''1''','protocluster-call Renew google.protobuf.StringValue CgRmbGF0',1,'','',5901679032676016228,'2020-01-27 04:05:06.000','');
CREATE TABLE grain_hold (
	id      TEXT    NOT NULL PRIMARY KEY,
	kind    TEXT    NOT NULL,
	method  TEXT    NOT NULL,
	wake    TEXT    NOT NULL,
	queued  TEXT,            -- since when it has waited for its turn; NULL if it doesn't
	crashes INTEGER NOT NULL -- consecutive attempts that have begun and not ended
) STRICT, WITHOUT ROWID;
INSERT INTO grain_hold VALUES('3U4H4M6CT372E3JGZUUEJCYCA7','payer','','2026-12-30 18:46:56.606',NULL,1);
INSERT INTO grain_hold VALUES('6A6M324KWFCAHSMPSKCWIDRZFW','slow','Run','2100-02-28 12:05:03.515','2000-03-24 12:05:03.515',0);
INSERT INTO grain_hold VALUES('7LEYVEXETVX5ZP4BDWBNF6KIQ4','limited','Run','2100-02-28 12:00:25.122','2000-03-24 12:00:25.122',0);
INSERT INTO grain_hold VALUES('7ZBVY6RNJAF65D7E2KYC6MVU4O','slow','Run','2100-02-28 12:05:05.515','2000-03-24 12:05:05.515',0);
INSERT INTO grain_hold VALUES('C5QPXNELQOECKBTQBQVBNJ25MU','limited','Run','2100-02-28 12:00:21.122','2000-03-24 12:00:21.122',0);
INSERT INTO grain_hold VALUES('CAHXLMJRONSPBVIITIDOAHHOQA','halted','Run','2100-02-28 12:00:15.444','2000-03-24 12:00:15.444',0);
INSERT INTO grain_hold VALUES('HAW5NUMVXW5ZOQYBYXZ7W3LGZY','fatal','Run','2000-03-22 04:38:32.560',NULL,8);
INSERT INTO grain_hold VALUES('JBCNOYH4NQPA4PFOY5AEXIRFPW','paused','Run','2100-02-28 12:00:11.794','2000-03-24 12:00:11.794',0);
INSERT INTO grain_hold VALUES('K7E4TQFKPDEUTQH7ZVRUK6FZX7','limited','Run','2100-02-28 12:00:22.122','2000-03-24 12:00:22.122',0);
INSERT INTO grain_hold VALUES('MOTBEFJ3O4VQQCPOVHKCMWLYNY','limited','Run','2100-02-28 12:00:24.122','2000-03-24 12:00:24.122',0);
INSERT INTO grain_hold VALUES('SA3B7Q5OTKT6U3IO3CMT7E2EJL','halted','Run','2100-02-28 12:00:15.447','2000-03-24 12:00:15.447',0);
INSERT INTO grain_hold VALUES('U3NEUDBSH5HKJSKQV6C7PQPP5V','limited','Run','2100-02-28 12:00:19.122','2000-03-24 12:00:19.122',0);
INSERT INTO grain_hold VALUES('WRQS33JXIHEGH4RDN3PYCIUGJR','limited','Run','2100-02-28 12:00:27.122','2000-03-24 12:00:27.122',0);
INSERT INTO grain_hold VALUES('YB4RVKBWZYMNCNKGWSL44YAPMK','paused','Run','2100-02-28 12:00:11.796','2000-03-24 12:00:11.796',0);
INSERT INTO grain_hold VALUES('Z2E5LKS3LE7BUMSZWZWFWTAOGV','slow','Run','2100-02-28 12:05:01.516','2000-03-24 12:05:01.516',0);
INSERT INTO grain_hold VALUES('ZXFLLDJUUKNLP2U7PAFB73IOG4','limited','Run','2100-02-28 12:00:36.448','2000-03-24 12:00:36.448',0);
CREATE TABLE grain_pause (
	kind   TEXT NOT NULL,
	method TEXT NOT NULL, -- empty for the whole kind
	since  TEXT NOT NULL,
	PRIMARY KEY (kind, method)
) STRICT, WITHOUT ROWID;
INSERT INTO grain_pause VALUES('halted','','2000-03-24 12:00:13.794');
INSERT INTO grain_pause VALUES('paused','Run','2000-03-24 12:00:10.150');
CREATE TABLE grain_view (
	cluster TEXT    NOT NULL PRIMARY KEY,
	version INTEGER NOT NULL CHECK (version > 0), -- random, and replaced by every write
	data    BLOB    NOT NULL                      -- JSON
);
INSERT INTO grain_view VALUES('released',3047707555530300554,X'7b22636c7573746572223a22505947354d585734354e534f544b475956553452454850494933222c2265706f6368223a313739383635363431353838302c227365616c223a224e424b3335524a425544544842435a4c4b4a5a4f53574954444d2d33222c226e6f6e6365223a224e424b3335524a425544544842435a4c4b4a5a4f53574954444d2d33222c227265766973696f6e223a322c226d6f6465223a22636f756e63696c222c226d656d62657273223a5b5d2c226265666f7265223a7b2265706f6368223a313739383635363431353737342c227365616c223a224e424b3335524a425544544842435a4c4b4a5a4f53574954444d2d32227d2c2270726576696f7573223a5b224e424b3335524a425544544842435a4c4b4a5a4f53574954444d225d7d');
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
-- FILE-tables
PRAGMA foreign_keys=OFF;
BEGIN TRANSACTION;
CREATE TABLE orders (buyer text PRIMARY KEY, placed timestamptz, shipped timestamptz);
INSERT INTO orders VALUES('zoë/''1''','2000-03-04 05:06:07.000008+01:00',NULL);
COMMIT;
