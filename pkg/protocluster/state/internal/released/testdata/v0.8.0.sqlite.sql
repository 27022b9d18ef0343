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
INSERT INTO grain_state VALUES('lease','zoë/''1''',4,0,0,5103034905562040652,1,'1',3,'2026-12-31 13:12:12.554');
INSERT INTO grain_state VALUES('payer','zoë/''1''',1,0,0,8645010656366426143,0,NULL,0,'2026-12-31 13:12:12.726');
INSERT INTO grain_state VALUES('profile','zoë/''1''',3,0,0,7789725916890534822,2,'{"Name":"Zoë \"O''Neil\" 名","Number":4611686018427387905,"Tags":{"key":"AP8="},"Born":"1990-02-03T04:05:06.000000007Z"}',1,'2026-12-31 13:12:12.912');
INSERT INTO grain_state VALUES('account','zoë/''1''',6,0,0,6532028293754838781,1,'{"Cents":10,"Deposits":4}',4,'2026-12-31 13:12:12.927');
INSERT INTO grain_state VALUES('shop','zoë/''1''',9,0,0,2687068977472444046,1,'7',9,'2026-12-31 13:12:12.965');
INSERT INTO grain_state VALUES('sender','zoë/''1''',1,0,0,2751650827755875851,0,NULL,0,'2026-12-31 13:12:12.975');
INSERT INTO grain_state VALUES('protocluster.projection','projection-totals',1,0,0,908375246534014666,1,'{"source":"account"}',1,'2026-12-31 13:12:12.990');
INSERT INTO grain_state VALUES('projection-totals','0',1,0,0,3992967498291467360,1,'{"Position":6}',1,'2026-12-31 13:12:12.993');
INSERT INTO grain_state VALUES('guestbook','zoë/''1''',1,1798722733025,17,1354045418345735878,1,'[1798722733025]',1,'2026-12-31 13:12:14.620');
INSERT INTO grain_state VALUES('user','zoë/''1''',1,0,0,5112588842818108235,1,'{"Emails":["zoë@example.com","longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong"],"Rank":{"Level":-1,"Visits":2,"Score":-0.5,"Active":true,"Code":[0,255],"Since":"1990-02-03T04:05:06.000000007Z"}}',1,'2026-12-31 13:12:14.824');
INSERT INTO grain_state VALUES('user','ada',1,0,0,2887991247751421846,1,'{"Emails":["ada@example.com"],"Rank":{"Level":3,"Visits":0,"Score":1.5,"Active":false,"Code":[0,0],"Since":"0001-01-01T00:00:00Z"}}',1,'2026-12-31 13:12:14.830');
INSERT INTO grain_state VALUES('shop','door',2,0,0,1884252223746550137,1,'2',2,'2026-12-31 13:12:14.841');
INSERT INTO grain_state VALUES('clock','zoë/''1''',1,0,0,1617526927281419875,0,NULL,0,'2026-12-31 13:12:14.848');
INSERT INTO grain_state VALUES('fatal','ada',2,953683200000,3,5071652376548126635,0,NULL,0,'2000-03-22 00:00:01.616');
INSERT INTO grain_state VALUES('fatal','x',0,953698145616,1,0,0,NULL,0,'2000-03-22 00:00:01.617');
INSERT INTO grain_state VALUES('calendar','daily',5,953899200150,6,8780453891068120728,1,'["daily","daily"]',5,'2000-03-24 12:00:01.753');
INSERT INTO grain_state VALUES('calendar','waiting',2,953899200150,1,3341607026359268003,0,NULL,0,'2000-03-23 12:00:01.780');
INSERT INTO grain_state VALUES('calendar','monthly',1,953769600000,7,8036980095747322282,0,NULL,0,'2000-03-23 00:00:01.573');
INSERT INTO grain_state VALUES('paused','ada',2,953899210150,6,7283234454140108457,0,NULL,0,'2000-03-24 12:00:11.807');
INSERT INTO grain_state VALUES('paused','x',0,953899210150,7,0,0,NULL,0,'2000-03-24 12:00:11.802');
INSERT INTO grain_state VALUES('paused','bob',1,953899210150,8,8778516143442542780,0,NULL,0,'2000-03-24 12:00:11.805');
INSERT INTO grain_state VALUES('protocluster.queue','paused/Run',1,0,0,8160199933285265216,1,'{"paused":true}',1,'2000-03-24 12:00:11.806');
INSERT INTO grain_state VALUES('paused','y',0,953899210150,9,0,0,NULL,0,'2000-03-24 12:00:11.807');
INSERT INTO grain_state VALUES('protocluster.queue','paused/Run/places',1,0,0,9158420313561779669,1,'{"waiting":true,"clock":"2000-03-24T12:00:12.304142706Z"}',1,'2000-03-24 12:00:12.304');
INSERT INTO grain_state VALUES('halted','ada',2,953899213807,5,5469776117960359200,0,NULL,0,'2000-03-24 12:00:15.419');
INSERT INTO grain_state VALUES('halted','bob',1,953899213807,6,4090120290301604570,0,NULL,0,'2000-03-24 12:00:15.417');
INSERT INTO grain_state VALUES('halted','x',0,953899213807,7,0,0,NULL,0,'2000-03-24 12:00:15.416');
INSERT INTO grain_state VALUES('halted','y',0,953899213807,8,0,0,NULL,0,'2000-03-24 12:00:15.419');
INSERT INTO grain_state VALUES('protocluster.queue','halted/Run',1,0,0,618359972345323484,1,'{"paused":true}',1,'2000-03-24 12:00:15.420');
INSERT INTO grain_state VALUES('protocluster.queue','halted/Run/places',1,0,0,5542907374237082585,1,'{"waiting":true,"clock":"2000-03-24T12:00:15.918335921Z"}',1,'2000-03-24 12:00:15.918');
INSERT INTO grain_state VALUES('limited','ada',4,953899217419,4,6404909541377431078,0,NULL,0,'2000-03-24 12:00:28.014');
INSERT INTO grain_state VALUES('limited','y',1,953899217419,5,5525156361083041324,1,'["finished"]',1,'2000-03-24 12:00:19.014');
INSERT INTO grain_state VALUES('protocluster.queue','limited/Run/places',3,0,0,1559022087357582096,1,'{"members":{"L3PVS72Y7I2H72FQOW6BEFXFET":{"epoch":953899217419,"serial":5,"limit":{"perSecond":0.001}}},"waiting":true,"lastStart":"2000-03-24T12:00:19.014984784Z","refund":{"member":"L3PVS72Y7I2H72FQOW6BEFXFET","serial":1},"clock":"2000-03-24T12:00:21.014984784Z"}',3,'2000-03-24 12:00:21.014');
INSERT INTO grain_state VALUES('limited','bob',4,953899217419,9,5635456257615755017,0,NULL,0,'2000-03-24 12:00:30.014');
INSERT INTO grain_state VALUES('limited','cy',4,953899217419,10,5646745739068451760,0,NULL,0,'2000-03-24 12:00:29.014');
INSERT INTO grain_state VALUES('protocluster.queue','limited/Run',1,0,0,8558400439322054856,1,'{"lastStart":"2000-03-24T12:00:19.014984784Z"}',1,'2000-03-24 12:00:21.014');
INSERT INTO grain_state VALUES('limited','z',0,953899217419,11,0,0,NULL,0,'2000-03-24 12:00:22.014');
INSERT INTO grain_state VALUES('limited','x',0,953899217419,12,0,0,NULL,0,'2000-03-24 12:00:24.014');
INSERT INTO grain_state VALUES('grouped','ada',7,953899246014,7,4953730872515012206,0,NULL,0,'2000-03-24 12:00:59.699');
INSERT INTO grain_state VALUES('grouped','a/1',0,953899246014,8,0,0,NULL,0,'2000-03-24 12:00:47.699');
INSERT INTO grain_state VALUES('protocluster.queue','grouped/Run/places',4,0,0,7478071359303505679,1,'{"members":{"CHBFBXY3CMUJH63ZLJRS5NEQV2":{"epoch":953899246014,"serial":18,"limit":{"inProgress":3,"perGroup":2},"places":{"a":2,"b":1},"unqueued":2}},"waiting":true,"lastStart":"2000-03-24T12:00:55.699835018Z","clock":"2000-03-24T12:00:55.699835018Z"}',4,'2000-03-24 12:00:55.699');
INSERT INTO grain_state VALUES('grouped','a/2',0,953899246014,9,0,0,NULL,0,'2000-03-24 12:00:49.699');
INSERT INTO grain_state VALUES('grouped','a/3',0,953899246014,10,0,0,NULL,0,'2000-03-24 12:00:51.699');
INSERT INTO grain_state VALUES('grouped','a/4',0,953899246014,11,0,0,NULL,0,'2000-03-24 12:00:53.699');
INSERT INTO grain_state VALUES('grouped','b/1',0,953899246014,12,0,0,NULL,0,'2000-03-24 12:00:55.699');
INSERT INTO grain_state VALUES('grouped','b/2',0,953899246014,13,0,0,NULL,0,'2000-03-24 12:00:57.699');
INSERT INTO grain_state VALUES('grouped','c/1',0,953899246014,14,0,0,NULL,0,'2000-03-24 12:00:59.699');
INSERT INTO grain_state VALUES('slow','ada',1,953899500000,3,2911373988565072691,0,NULL,0,'2000-03-24 12:05:01.553');
INSERT INTO grain_state VALUES('slow','x',1,953899500000,4,1548876681314663289,1,'["96d8bbb4bafdd07afe4ae31b3ad5f661"]',1,'2000-03-24 12:05:01.553');
INSERT INTO grain_state VALUES('protocluster.queue','slow/Run/places',3,0,0,6353854513913324752,1,'{"members":{"TAP3IAGZECEV44MZAJZ4RWYZXG":{"epoch":953899500000,"serial":5,"limit":{"perSecond":0.008333333333333333}}},"waiting":true,"lastStart":"2000-03-24T12:05:01.553222637Z","refund":{"member":"TAP3IAGZECEV44MZAJZ4RWYZXG","serial":1},"clock":"2000-03-24T12:05:03.553222637Z"}',3,'2000-03-24 12:05:03.553');
INSERT INTO grain_state VALUES('slow','bob',1,953899500000,9,7943949265568181075,0,NULL,0,'2000-03-24 12:05:03.553');
INSERT INTO grain_state VALUES('protocluster.queue','slow/Run',1,0,0,4763536386758195864,1,'{"lastStart":"2000-03-24T12:05:01.553222637Z"}',1,'2000-03-24 12:05:03.553');
INSERT INTO grain_state VALUES('slow','cy',1,953899500000,10,5216603382377129848,0,NULL,0,'2000-03-24 12:05:05.553');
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
INSERT INTO grain_event VALUES(1,'account','zoë/''1''',1,1,'{"Cents":1}','2026-12-31 13:12:12.916');
INSERT INTO grain_event VALUES(2,'account','zoë/''1''',2,1,'{"Cents":2}','2026-12-31 13:12:12.917');
INSERT INTO grain_event VALUES(3,'account','zoë/''1''',3,1,'{"Cents":3}','2026-12-31 13:12:12.921');
INSERT INTO grain_event VALUES(4,'account','zoë/''1''',4,1,'{"Cents":4}','2026-12-31 13:12:12.923');
INSERT INTO grain_event VALUES(5,'account','zoë/''1''',5,1,'{"Cents":5}','2026-12-31 13:12:12.926');
INSERT INTO grain_event VALUES(6,'account','zoë/''1''',6,1,'{"Cents":6}','2026-12-31 13:12:12.927');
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
INSERT INTO grain_reminder VALUES('lease','zoë/''1''','protocluster-call Renew google.protobuf.StringValue CgRmbGF0',7276783977384930725,21,'2189-12-16 04:05:06.000',946080000000,0,'2189-12-16 04:05:06.000');
INSERT INTO grain_reminder VALUES('profile','zoë/''1''','once',5238556044696160364,28,'1990-02-03 04:05:06.000',0,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('profile','zoë/''1''','yearly',6288453540453959285,28,'1990-02-03 04:05:06.000',31536000000,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.StringValue CghvbmNlIOWQjQ',2341274913674500143,9,'1990-02-03 04:05:06.000',0,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.StringValue CghyZXBlYXRlZA',318587839079895369,9,'1990-02-03 04:05:06.000',3153600000000,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.Int64Value CAc',6892643759739991937,9,'2126-12-07 13:12:14.848',0,0,'2126-12-07 13:12:14.848');
INSERT INTO grain_reminder VALUES('calendar','monthly','protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5',7868471259584700540,29,'2000-03-26 07:00:00.000',0,0,'2000-03-26 07:00:00.000');
INSERT INTO grain_reminder VALUES('calendar','waiting','protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n',835061977355685413,15,'2000-03-24 08:00:00.000',0,0,'2000-03-24 12:00:45.527');
INSERT INTO grain_reminder VALUES('calendar','daily','protocluster-call Run google.protobuf.StringValue CgVkYWlseQ',517308538433367935,17,'2000-03-25 08:00:00.000',0,0,'2000-03-25 08:00:00.000');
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
INSERT INTO grain_outbox VALUES(1,'RMY53HSH2N3WZJJBBP2RAUQLTW','payer','zoë/''1''','payer','zoë/''1''','','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit',X'7b2243656e7473223a397d','2026-12-31 13:12:12.712',0,'1990-02-03 04:05:06.000',1,'provider is down [failing since 1990-02-03T04:05:06.000000007Z until 2090-01-09T04:05:06.000000007Z]','');
INSERT INTO grain_outbox VALUES(2,'Y6JBEZMZ6RFUVHBHQXV27ZJN4N','sender','zoë/''1''','receiver','zoë/''1''','','string',X'77616974696e67','2026-12-31 13:12:12.975',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(3,'XBFXBMSGJ5CKIQXOSP7W3G3GWT','sender','zoë/''1''','receiver','zoë/''1''','','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit',X'7b2243656e7473223a357d','2026-12-31 13:12:12.975',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(4,'PMBTBNGXOJIWS3ELTLPKIY4DBU','sender','zoë/''1''','receiver','zoë/''1''','','google.protobuf.StringValue',X'0a0772657472696564','2026-12-31 13:12:12.975',0,'1990-02-03 04:05:06.000',3,'busy','');
INSERT INTO grain_outbox VALUES(5,'X7XLREHCWQRBEXE3SAIPFWTEZV','sender','zoë/''1''','receiver','zoë/''1''','','string',X'7061726b6564','2026-12-31 13:12:12.975',0,NULL,10,'broken','');
INSERT INTO grain_outbox VALUES(6,'OESXEG2WPCE2RTKAHRWFTAB477','sender','zoë/''1''','receiver','zoë/''1''','','string',X'68656c64206261636b','2026-12-31 13:12:12.975',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(7,'IPVD7H52PYC73QLTPYVA253MBQ','sender','zoë/''1''','receiver','zoë/''1''','','string',X'64656c61796564','2026-12-31 13:12:13.975',1,'1990-02-03 04:05:06.000',0,'','');
INSERT INTO grain_outbox VALUES(8,'LRL2XYROSJQXFV65SPL2YPNQI5','sender','zoë/''1''','receiver','zoë/''1''','','string',X'6e6f7420647565','2126-12-07 13:12:12.975',1,'2126-12-07 13:12:12.975',0,'','');
INSERT INTO grain_outbox VALUES(9,'7XAP5HOPK3ILAKPF42VMUNFEJC','fatal','ada','fatal','x','Run','google.protobuf.StringValue',X'0a05666174616c','2000-03-22 00:00:01.616',0,'2000-03-22 04:32:45.569',1,'the latest attempt is still running, or its member has crashed','');
INSERT INTO grain_outbox VALUES(10,'6CCNYBVNKRRYZ34DSILV2WIJ3M','fatal','ada','fatal','x','Run','google.protobuf.StringValue',X'0a046e657874','2000-03-22 00:00:01.616',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(11,'68a9c5e8d4c27428-de12d09800','calendar','waiting','calendar','waiting','Run','google.protobuf.StringValue',X'0a0777616974696e67','2000-03-23 08:00:00.000',1,'2000-03-24 18:09:15.829',2,'provider is down [failing since 2000-03-23T12:00:01.78Z until 2000-03-30T12:00:01.78Z]','');
INSERT INTO grain_outbox VALUES(12,'JMLMNTPCIAFCKSDWEMOKHVNO57','paused','ada','paused','x','Run','google.protobuf.StringValue',X'0a056669727374','2000-03-24 12:00:11.802',0,'2100-02-28 12:00:11.802',1,'','');
INSERT INTO grain_outbox VALUES(13,'HVD7VOVMMWAYS5YIJOE5NPTYB3','paused','bob','paused','y','Run','google.protobuf.StringValue',X'0a056170617274','2000-03-24 12:00:11.803',0,'2100-02-28 12:00:11.807',1,'','');
INSERT INTO grain_outbox VALUES(14,'I4I4MTM4I6OZ3OLMJ5HIZLZ2ZW','paused','ada','paused','x','Run','google.protobuf.StringValue',X'0a067365636f6e64','2000-03-24 12:00:11.805',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(15,'GXWNYQ2OLUL4HHFOKLTIL3ZHHJ','halted','ada','halted','x','Run','google.protobuf.StringValue',X'0a056669727374','2000-03-24 12:00:15.415',0,'2100-02-28 12:00:15.416',1,'','');
INSERT INTO grain_outbox VALUES(16,'2X7LN7IHEWSF3EX6RBRIMK6N6B','halted','bob','halted','y','Run','google.protobuf.StringValue',X'0a056170617274','2000-03-24 12:00:15.415',0,'2100-02-28 12:00:15.419',1,'','');
INSERT INTO grain_outbox VALUES(17,'K562VHADZJ44GWGXMZQOQAOMIF','halted','ada','halted','x','Run','google.protobuf.StringValue',X'0a067365636f6e64','2000-03-24 12:00:15.417',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(18,'O6N5BAAOQJOJYASB2UMQPXXF42','limited','bob','limited','z','Run','google.protobuf.StringValue',X'0a0764656c61796564','2000-03-24 12:00:36.014',1,'2100-02-28 12:00:36.419',0,'','');
INSERT INTO grain_outbox VALUES(19,'2SKWLNQMT5OSPUTB5IJDLWBMS5','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792031','2000-03-24 12:00:21.014',0,'2100-02-28 12:00:21.014',1,'','');
INSERT INTO grain_outbox VALUES(20,'AHVBIJBOIPZFHEMXIP5FDWRU4Q','limited','ada','limited','z','Run','google.protobuf.StringValue',X'0a076164612d7a2031','2000-03-24 12:00:22.014',0,'2100-02-28 12:00:22.014',1,'','');
INSERT INTO grain_outbox VALUES(21,'ZUFDIAM624U32SRHQZ226PBGZL','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792032','2000-03-24 12:00:23.014',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(22,'IAWIFXLUL3G2UJFF6BKM7ZVAF6','limited','bob','limited','x','Run','google.protobuf.StringValue',X'0a07626f622d782031','2000-03-24 12:00:24.014',0,'2100-02-28 12:00:24.014',1,'','');
INSERT INTO grain_outbox VALUES(23,'SGG2P7KL4XV35XN4N64C6GUBSX','limited','ada','limited','y','Run','google.protobuf.StringValue',X'0a076164612d792031','2000-03-24 12:00:25.014',0,'2100-02-28 12:00:25.014',1,'','');
INSERT INTO grain_outbox VALUES(24,'SI4ULKGHZHYW2IFN4BBIHL2D24','limited','bob','limited','x','Other','google.protobuf.StringValue',X'0a07626f622d782032','2000-03-24 12:00:26.014',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(25,'WDCPDGGAXU7GHPHUZVX3J7DLSK','limited','cy','limited','x','Run','google.protobuf.StringValue',X'0a0663792d782031','2000-03-24 12:00:27.014',0,'2100-02-28 12:00:27.014',1,'','');
INSERT INTO grain_outbox VALUES(26,'ANKJXSAMMMAZZVFR3TWHZ2T55X','limited','ada','limited','y','Run','google.protobuf.StringValue',X'0a076164612d792032','2000-03-24 12:00:28.014',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(27,'OR7YMIAKXS6PF65I4MB3I2XIR6','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792033','2000-03-24 12:00:29.014',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(28,'LMOKSP4BXKD2VG5ES357UD3SPK','limited','bob','limited','x','Run','google.protobuf.StringValue',X'0a07626f622d782033','2000-03-24 12:00:30.014',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(29,'NYGKAUYAJZ26PH4GZ3OYCMWLSK','grouped','ada','grouped','a/1','Run','google.protobuf.StringValue',X'0a03612f31','2000-03-24 12:00:47.699',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(30,'QN6KD7SJEDTOJMB2URM4MEUTRT','grouped','ada','grouped','a/2','Run','google.protobuf.StringValue',X'0a03612f32','2000-03-24 12:00:49.699',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(31,'I7QI2XIEOVYWY4PGPVONXHKK2A','grouped','ada','grouped','a/3','Run','google.protobuf.StringValue',X'0a03612f33','2000-03-24 12:00:51.699',0,'2100-02-28 12:00:51.699',1,'','');
INSERT INTO grain_outbox VALUES(32,'52643E2QIJVOLX4WD3SNW2YKZC','grouped','ada','grouped','a/4','Run','google.protobuf.StringValue',X'0a03612f34','2000-03-24 12:00:53.699',0,'2100-02-28 12:00:53.699',1,'','');
INSERT INTO grain_outbox VALUES(33,'GM5GMQHR5TBZ6GRIXJR26GPDLV','grouped','ada','grouped','b/1','Run','google.protobuf.StringValue',X'0a03622f31','2000-03-24 12:00:55.699',0,'2100-02-28 12:00:55.699',1,'','');
INSERT INTO grain_outbox VALUES(34,'OZJZFYUZZY6FKSAJV4BKK3PQ2C','grouped','ada','grouped','b/2','Run','google.protobuf.StringValue',X'0a03622f32','2000-03-24 12:00:57.699',0,'2100-02-28 12:00:57.699',1,'','');
INSERT INTO grain_outbox VALUES(35,'ILD2BZZRB3CXFDC4AVCNE3OSEV','grouped','ada','grouped','c/1','Run','google.protobuf.StringValue',X'0a03632f31','2000-03-24 12:00:59.699',0,'2100-02-28 12:00:59.699',1,'','');
INSERT INTO grain_outbox VALUES(36,'XPZG5Y3MXPUTMRHSSWUSYYSA2Z','slow','bob','slow','x','Run','google.protobuf.StringValue',X'0a203365373633613464663262643338313262633166333930643562366163633661','2000-03-24 12:05:03.553',0,'2100-02-28 12:05:03.553',1,'','00-3e763a4df2bd3812bc1f390d5b6acc6a-fad3b0b0e935e97b-01');
INSERT INTO grain_outbox VALUES(37,'WLJ23ECQHPL3MCL6BUB3TUUZD2','slow','cy','slow','x','Run','google.protobuf.StringValue',X'0a206133366639623030653838613935636465353065643833323730343063303336','2000-03-24 12:05:05.553',0,'2100-02-28 12:05:05.553',1,'','00-a36f9b00e88a95cde50ed8327040c036-9518e87aa6631b48-01');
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
INSERT INTO grain_reply VALUES('grouped','ada','4856043cb5e52b4e73dbcafe593d988e','','google.protobuf.Empty',NULL,'2000-03-24 12:01:51.014');
INSERT INTO grain_reply VALUES('grouped','ada','aa6134ab5027208c18bfc7914ce71c76','','google.protobuf.Empty',NULL,'2000-03-24 12:01:58.699');
INSERT INTO grain_reply VALUES('grouped','ada','bdf7b45407c39ac6ba191e52cf337b42','','google.protobuf.Empty',NULL,'2000-03-24 12:02:04.699');
INSERT INTO grain_reply VALUES('grouped','ada','be2958fcc3019c889e7fce19e97d2b08','','google.protobuf.Empty',NULL,'2000-03-24 12:01:56.699');
INSERT INTO grain_reply VALUES('grouped','ada','c6c47552865a3f6dac095c280ab92aa7','','google.protobuf.Empty',NULL,'2000-03-24 12:01:54.699');
INSERT INTO grain_reply VALUES('grouped','ada','ca610701489f66556d48361d6aa8725a','','google.protobuf.Empty',NULL,'2000-03-24 12:02:02.699');
INSERT INTO grain_reply VALUES('grouped','ada','d1b44b943542e2ee00c1990785179b08','','google.protobuf.Empty',NULL,'2000-03-24 12:02:00.699');
INSERT INTO grain_reply VALUES('halted','ada','81cbbe15e9bbb4c741344302ec2bad5d','','google.protobuf.Empty',NULL,'2000-03-24 12:01:18.807');
INSERT INTO grain_reply VALUES('halted','ada','fef912e5c030352a30dfe507c69a1fdf','','google.protobuf.Empty',NULL,'2000-03-24 12:01:20.417');
INSERT INTO grain_reply VALUES('halted','bob','429d3da0e94f8c719dbdbf0ec3064730','','google.protobuf.Empty',NULL,'2000-03-24 12:01:20.415');
INSERT INTO grain_reply VALUES('limited','ada','2226f93ab0bf45e92493cb852fa26ecb','','google.protobuf.Empty',NULL,'2000-03-24 12:01:22.419');
INSERT INTO grain_reply VALUES('limited','ada','8a62a906e1421907bb3d1721747d6054','','google.protobuf.Empty',NULL,'2000-03-24 12:01:33.014');
INSERT INTO grain_reply VALUES('limited','ada','928ebe8d32ffd0ad7e754ffd416789f8','','google.protobuf.Empty',NULL,'2000-03-24 12:01:27.014');
INSERT INTO grain_reply VALUES('limited','ada','972a982038d236d0603adc84c507d1cb','','google.protobuf.Empty',NULL,'2000-03-24 12:01:30.014');
INSERT INTO grain_reply VALUES('limited','bob','0252e228ca6e971f8e4048b00ba621ab','','google.protobuf.Empty',NULL,'2000-03-24 12:01:31.014');
INSERT INTO grain_reply VALUES('limited','bob','34c642769b05bd9b0174fb6b12b2f36d','','google.protobuf.Empty',NULL,'2000-03-24 12:01:35.014');
INSERT INTO grain_reply VALUES('limited','bob','b32c0e6e46dae8e900543ceb37cae30c','','google.protobuf.Empty',NULL,'2000-03-24 12:01:26.014');
INSERT INTO grain_reply VALUES('limited','bob','cd72026ca24589b72b01ee46dae65b43','','google.protobuf.Empty',NULL,'2000-03-24 12:01:29.014');
INSERT INTO grain_reply VALUES('limited','cy','53238953acc27815471562061ba425fe','','google.protobuf.Empty',NULL,'2000-03-24 12:01:32.014');
INSERT INTO grain_reply VALUES('limited','cy','592ee1411a0d5d7e423716c6df43ce07','','google.protobuf.Empty',NULL,'2000-03-24 12:01:28.014');
INSERT INTO grain_reply VALUES('limited','cy','8fec2dc48cea50223252a795418c5b76','','google.protobuf.Empty',NULL,'2000-03-24 12:01:34.014');
INSERT INTO grain_reply VALUES('limited','cy','a82c2a35b4887ff48a1b2419e73b37ec','','google.protobuf.Empty',NULL,'2000-03-24 12:01:26.014');
INSERT INTO grain_reply VALUES('paused','ada','19ab6a7dc6c31095c96b7b2b22d339c3','','google.protobuf.Empty',NULL,'2000-03-24 12:01:16.805');
INSERT INTO grain_reply VALUES('paused','ada','3cb56b0a2db1bd8eb025d813cce1831d','','google.protobuf.Empty',NULL,'2000-03-24 12:01:15.150');
INSERT INTO grain_reply VALUES('paused','bob','8e581d8574c48a7374abad407cacbc46','','google.protobuf.Empty',NULL,'2000-03-24 12:01:16.802');
INSERT INTO grain_reply VALUES('shop','door','6dcc48d8805ea4222b8746a6a2a66f53','d2670daacb3cbd74e1818ac48b4106da','string',X'73746f726564207a6fc3ab','2126-12-07 13:12:14.841');
INSERT INTO grain_reply VALUES('shop','door','be5281d824ae880eb98760f66a2fc205','d2670daacb3cbd74e1818ac48b4106da','string',X'73746f72656420616461','2126-12-07 13:12:14.833');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','04b84ba1d4f1d361b3c997cde2a41d0b','762c65a892a23879bc538b8080736455','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.account',X'7b2243656e7473223a352c224465706f73697473223a317d','2126-12-07 13:12:12.945');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','073c1634c496cdb649d1afe0a312bbb4','13caacb38e71c5fcd742f04ef5a57b8e','error',X'080c123e727063206572726f723a20636f6465203d204661696c6564507265636f6e646974696f6e2064657363203d20696e73756666696369656e742066756e64732a2b0a11676f6f676c652e7270632e537461747573121608091212696e73756666696369656e742066756e64733a00','2126-12-07 13:12:12.965');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','0b20e84baba9848393f7357c55be61cd','a68f53aebc219ad9f0534f54ff929de2','int64',X'0200000000000000','2126-12-07 13:12:12.951');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','1dd9fb612aac31eccdb1690a1ce14107','','',NULL,'2126-12-07 13:12:12.932');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','3a38a479ca737fb6b69ac804b5d8f952','18d7b574674248d58ff02ccc364f927b','google.protobuf.StringValue',X'0a05736576656e','2126-12-07 13:12:12.949');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','473287f8298dba7163a897908958f7c0','48f9750cc46dc4aee3103ee8bb18c957','string',X'68656c6c6f20796f757273656c66','2126-12-07 13:12:12.937');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','5cf46cd89515601e0d2a3cc601e9b853','40cd006d496b94854e954ebb8ddc640f','bool',X'01','2126-12-07 13:12:12.934');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','5da3a4c7f117944275b4c8629c491640','3de35689ac2f72bfbc8cffeb9b9c21f9','nil',NULL,'2126-12-07 13:12:12.953');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','ca00fccfb408989eddc401062c4d1219','c15df61061a34745994ee12a7416bd80','error',X'080c120d70656e3a20736f6c64206f75742a1e121c2a666d742e777261704572726f720a70656e3a20736f6c64206f75742a1e121c2a6572726f72732e6572726f72537472696e670a736f6c64206f75743a00','2126-12-07 13:12:12.961');
INSERT INTO grain_reply VALUES('slow','ada','851f9b168cbb38b0a403e85d0bc82c74','','google.protobuf.Empty',NULL,'2000-03-24 12:06:05.000');
INSERT INTO grain_reply VALUES('slow','bob','e2f8b97ee6f548a591c723bdf2f2382d','','google.protobuf.Empty',NULL,'2000-03-24 12:06:08.553');
INSERT INTO grain_reply VALUES('slow','cy','ccec0fb33d45135696b678a43b147eee','','google.protobuf.Empty',NULL,'2000-03-24 12:06:10.553');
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
INSERT INTO grain_schedule VALUES('calendar','daily','protocluster-call Run google.protobuf.StringValue CgVkYWlseQ',1,'0 9 * * *','Europe/Zurich',517308538433367935,'2000-03-24 08:00:00.000','');
INSERT INTO grain_schedule VALUES('calendar','monthly','protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5',1,'30 12 26 * *','Asia/Kolkata',7868471259584700540,NULL,'');
INSERT INTO grain_schedule VALUES('calendar','waiting','protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n',1,'0 8 * * *','Europe/London',835061977355685413,'2000-03-23 08:00:00.000','68a9c5e8d4c27428-de12d09800');
INSERT INTO grain_schedule VALUES('lease','zoë/''1''','protocluster-call Renew google.protobuf.StringValue CgRmbGF0',1,'','',7276783977384930725,'2020-01-27 04:05:06.000','');
CREATE TABLE grain_hold (
	id      TEXT    NOT NULL PRIMARY KEY,
	kind    TEXT    NOT NULL,
	method  TEXT    NOT NULL,
	wake    TEXT    NOT NULL,
	queued  TEXT,            -- since when it has waited for its turn; NULL if it doesn't
	crashes INTEGER NOT NULL -- consecutive attempts that have begun and not ended
) STRICT, WITHOUT ROWID;
INSERT INTO grain_hold VALUES('2SKWLNQMT5OSPUTB5IJDLWBMS5','limited','Run','2100-02-28 12:00:21.014','2000-03-24 12:00:21.014',0);
INSERT INTO grain_hold VALUES('2X7LN7IHEWSF3EX6RBRIMK6N6B','halted','Run','2100-02-28 12:00:15.419','2000-03-24 12:00:15.419',0);
INSERT INTO grain_hold VALUES('52643E2QIJVOLX4WD3SNW2YKZC','grouped','Run','2100-02-28 12:00:53.699','2000-03-24 12:00:53.699',0);
INSERT INTO grain_hold VALUES('7XAP5HOPK3ILAKPF42VMUNFEJC','fatal','Run','2000-03-22 04:32:45.569',NULL,8);
INSERT INTO grain_hold VALUES('AHVBIJBOIPZFHEMXIP5FDWRU4Q','limited','Run','2100-02-28 12:00:22.014','2000-03-24 12:00:22.014',0);
INSERT INTO grain_hold VALUES('GM5GMQHR5TBZ6GRIXJR26GPDLV','grouped','Run','2100-02-28 12:00:55.699','2000-03-24 12:00:55.699',0);
INSERT INTO grain_hold VALUES('GXWNYQ2OLUL4HHFOKLTIL3ZHHJ','halted','Run','2100-02-28 12:00:15.416','2000-03-24 12:00:15.416',0);
INSERT INTO grain_hold VALUES('HVD7VOVMMWAYS5YIJOE5NPTYB3','paused','Run','2100-02-28 12:00:11.807','2000-03-24 12:00:11.807',0);
INSERT INTO grain_hold VALUES('I7QI2XIEOVYWY4PGPVONXHKK2A','grouped','Run','2100-02-28 12:00:51.699','2000-03-24 12:00:51.699',0);
INSERT INTO grain_hold VALUES('IAWIFXLUL3G2UJFF6BKM7ZVAF6','limited','Run','2100-02-28 12:00:24.014','2000-03-24 12:00:24.014',0);
INSERT INTO grain_hold VALUES('ILD2BZZRB3CXFDC4AVCNE3OSEV','grouped','Run','2100-02-28 12:00:59.699','2000-03-24 12:00:59.699',0);
INSERT INTO grain_hold VALUES('JMLMNTPCIAFCKSDWEMOKHVNO57','paused','Run','2100-02-28 12:00:11.802','2000-03-24 12:00:11.802',0);
INSERT INTO grain_hold VALUES('O6N5BAAOQJOJYASB2UMQPXXF42','limited','Run','2100-02-28 12:00:36.419','2000-03-24 12:00:36.419',0);
INSERT INTO grain_hold VALUES('OZJZFYUZZY6FKSAJV4BKK3PQ2C','grouped','Run','2100-02-28 12:00:57.699','2000-03-24 12:00:57.699',0);
INSERT INTO grain_hold VALUES('SGG2P7KL4XV35XN4N64C6GUBSX','limited','Run','2100-02-28 12:00:25.014','2000-03-24 12:00:25.014',0);
INSERT INTO grain_hold VALUES('WDCPDGGAXU7GHPHUZVX3J7DLSK','limited','Run','2100-02-28 12:00:27.014','2000-03-24 12:00:27.014',0);
INSERT INTO grain_hold VALUES('WLJ23ECQHPL3MCL6BUB3TUUZD2','slow','Run','2100-02-28 12:05:05.553','2000-03-24 12:05:05.553',0);
INSERT INTO grain_hold VALUES('XPZG5Y3MXPUTMRHSSWUSYYSA2Z','slow','Run','2100-02-28 12:05:03.553','2000-03-24 12:05:03.553',0);
CREATE TABLE grain_pause (
	kind   TEXT NOT NULL,
	method TEXT NOT NULL, -- empty for the whole kind
	since  TEXT NOT NULL,
	PRIMARY KEY (kind, method)
) STRICT, WITHOUT ROWID;
INSERT INTO grain_pause VALUES('halted','','2000-03-24 12:00:13.807');
INSERT INTO grain_pause VALUES('paused','Run','2000-03-24 12:00:10.150');
CREATE TABLE grain_view (
	cluster TEXT    NOT NULL PRIMARY KEY,
	version INTEGER NOT NULL CHECK (version > 0), -- random, and replaced by every write
	data    BLOB    NOT NULL                      -- JSON
);
INSERT INTO grain_view VALUES('released',8930841202349151419,X'7b22636c7573746572223a225a58544a524e4842453356464335453742474c5a59374734354f222c2265706f6368223a313739383732323733343732392c227365616c223a2241535259364b375946425346514735553236484e3242494c43572d33222c226e6f6e6365223a2241535259364b375946425346514735553236484e3242494c43572d33222c227265766973696f6e223a322c226d6f6465223a22636f756e63696c222c226d656d62657273223a5b5d2c226265666f7265223a7b2265706f6368223a313739383732323733343632312c227365616c223a2241535259364b375946425346514735553236484e3242494c43572d32227d2c2270726576696f7573223a5b2241535259364b375946425346514735553236484e3242494c4357225d7d');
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
CREATE INDEX grain_outbox_failing ON grain_outbox (kind, due) WHERE attempts > 0 AND error <> '' AND wake IS NOT NULL;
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
