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
INSERT INTO grain_state VALUES('lease','zoë/''1''',4,0,0,5520617317277129169,1,'1',3,'2027-01-04 14:06:31.978');
INSERT INTO grain_state VALUES('payer','zoë/''1''',1,0,0,2482586484307111175,0,NULL,0,'2027-01-04 14:06:32.143');
INSERT INTO grain_state VALUES('profile','zoë/''1''',3,0,0,8179445666171267813,2,'{"Name":"Zoë \"O''Neil\" 名","Number":4611686018427387905,"Tags":{"key":"AP8="},"Born":"1990-02-03T04:05:06.000000007Z"}',1,'2027-01-04 14:06:32.331');
INSERT INTO grain_state VALUES('account','zoë/''1''',6,0,0,6532028293763348171,1,'{"Cents":10,"Deposits":4}',4,'2027-01-04 14:06:32.346');
INSERT INTO grain_state VALUES('shop','zoë/''1''',9,0,0,2030139528186311739,1,'7',9,'2027-01-04 14:06:32.366');
INSERT INTO grain_state VALUES('sender','zoë/''1''',1,0,0,4268534318638380478,0,NULL,0,'2027-01-04 14:06:32.370');
INSERT INTO grain_state VALUES('protocluster.projection','projection-totals',1,0,0,6325380560516537869,1,'{"source":"account"}',1,'2027-01-04 14:06:32.381');
INSERT INTO grain_state VALUES('projection-totals','0',1,0,0,7513949439289700406,1,'{"Position":6}',1,'2027-01-04 14:06:32.383');
INSERT INTO grain_state VALUES('guestbook','zoë/''1''',1,1799071592417,23,7556991882465165910,1,'[1799071592417]',1,'2027-01-04 14:06:34.056');
INSERT INTO grain_state VALUES('user','zoë/''1''',1,0,0,2453837567788267581,1,'{"Emails":["zoë@example.com","longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong"],"Rank":{"Level":-1,"Visits":2,"Score":-0.5,"Active":true,"Code":[0,255],"Since":"1990-02-03T04:05:06.000000007Z"}}',1,'2027-01-04 14:06:34.238');
INSERT INTO grain_state VALUES('user','ada',1,0,0,4458139001106748300,1,'{"Emails":["ada@example.com"],"Rank":{"Level":3,"Visits":0,"Score":1.5,"Active":false,"Code":[0,0],"Since":"0001-01-01T00:00:00Z"}}',1,'2027-01-04 14:06:34.243');
INSERT INTO grain_state VALUES('shop','door',2,0,0,2561283136196373537,1,'2',2,'2027-01-04 14:06:34.250');
INSERT INTO grain_state VALUES('clock','zoë/''1''',1,0,0,6816944143160076299,0,NULL,0,'2027-01-04 14:06:34.254');
INSERT INTO grain_state VALUES('fatal','ada',2,953683200000,4,8270172935323899597,0,NULL,0,'2000-03-22 00:00:01.672');
INSERT INTO grain_state VALUES('fatal','x',0,953698145672,2,0,0,NULL,0,'2000-03-22 00:00:01.673');
INSERT INTO grain_state VALUES('calendar','daily',5,953899200150,8,4062492301872187351,1,'["daily","daily"]',5,'2000-03-24 12:00:01.786');
INSERT INTO grain_state VALUES('calendar','waiting',2,953899200150,5,1637245772515164709,0,NULL,0,'2000-03-23 12:00:01.664');
INSERT INTO grain_state VALUES('calendar','monthly',1,953769600000,7,5097260894285495475,0,NULL,0,'2000-03-23 00:00:01.519');
INSERT INTO grain_state VALUES('paused','ada',2,953899210150,6,511160109223898733,0,NULL,0,'2000-03-24 12:00:11.832');
INSERT INTO grain_state VALUES('paused','x',0,953899210150,7,0,0,NULL,0,'2000-03-24 12:00:11.827');
INSERT INTO grain_state VALUES('paused','bob',1,953899210150,8,5706164624286412387,0,NULL,0,'2000-03-24 12:00:11.830');
INSERT INTO grain_state VALUES('protocluster.queue','paused/Run',1,0,0,4044328900049558145,1,'{"paused":true}',1,'2000-03-24 12:00:11.831');
INSERT INTO grain_state VALUES('paused','y',0,953899210150,9,0,0,NULL,0,'2000-03-24 12:00:11.832');
INSERT INTO grain_state VALUES('protocluster.queue','paused/Run/places',1,0,0,7094690265835297213,1,'{"waiting":true,"clock":"2000-03-24T12:00:12.329306587Z"}',1,'2000-03-24 12:00:12.329');
INSERT INTO grain_state VALUES('halted','ada',2,953899213832,1,9036355796372643974,0,NULL,0,'2000-03-24 12:00:15.416');
INSERT INTO grain_state VALUES('halted','bob',1,953899213832,2,4027369371148633628,0,NULL,0,'2000-03-24 12:00:15.414');
INSERT INTO grain_state VALUES('halted','x',0,953899213832,3,0,0,NULL,0,'2000-03-24 12:00:15.413');
INSERT INTO grain_state VALUES('halted','y',0,953899213832,4,0,0,NULL,0,'2000-03-24 12:00:15.416');
INSERT INTO grain_state VALUES('protocluster.queue','halted/Run',1,0,0,1258333116669364320,1,'{"paused":true}',1,'2000-03-24 12:00:15.417');
INSERT INTO grain_state VALUES('protocluster.queue','halted/Run/places',1,0,0,4099060485103886322,1,'{"waiting":true,"clock":"2000-03-24T12:00:15.915232753Z"}',1,'2000-03-24 12:00:15.915');
INSERT INTO grain_state VALUES('limited','ada',4,953899217416,5,6956836078777416782,0,NULL,0,'2000-03-24 12:00:28.053');
INSERT INTO grain_state VALUES('limited','y',1,953899217416,6,6217184326918269057,1,'["finished"]',1,'2000-03-24 12:00:19.053');
INSERT INTO grain_state VALUES('protocluster.queue','limited/Run/places',3,0,0,6227145726126228428,1,'{"members":{"3QZXIPJCBDFTQRXQFJDMSEUSYM":{"epoch":953899217416,"serial":5,"limit":{"perSecond":0.001}}},"waiting":true,"lastStart":"2000-03-24T12:00:19.053510866Z","refund":{"member":"3QZXIPJCBDFTQRXQFJDMSEUSYM","serial":1},"clock":"2000-03-24T12:00:21.053510866Z"}',3,'2000-03-24 12:00:21.053');
INSERT INTO grain_state VALUES('limited','bob',4,953899217416,9,154013616708587795,0,NULL,0,'2000-03-24 12:00:30.053');
INSERT INTO grain_state VALUES('limited','cy',4,953899217416,10,5877618060809024843,0,NULL,0,'2000-03-24 12:00:29.053');
INSERT INTO grain_state VALUES('protocluster.queue','limited/Run',1,0,0,9137569196447363280,1,'{"lastStart":"2000-03-24T12:00:19.053510866Z"}',1,'2000-03-24 12:00:21.053');
INSERT INTO grain_state VALUES('limited','z',0,953899217416,11,0,0,NULL,0,'2000-03-24 12:00:22.053');
INSERT INTO grain_state VALUES('limited','x',0,953899217416,12,0,0,NULL,0,'2000-03-24 12:00:24.053');
INSERT INTO grain_state VALUES('grouped','ada',7,953899246053,5,5722127840604262312,0,NULL,0,'2000-03-24 12:00:59.674');
INSERT INTO grain_state VALUES('grouped','a/1',0,953899246053,6,0,0,NULL,0,'2000-03-24 12:00:47.674');
INSERT INTO grain_state VALUES('protocluster.queue','grouped/Run/places',4,0,0,2788361781950800499,1,'{"members":{"2NMPR3EZELTBYFQQNHQEWE65EK":{"epoch":953899246053,"serial":18,"limit":{"inProgress":3,"perGroup":2},"places":{"a":2,"b":1},"unqueued":2}},"waiting":true,"lastStart":"2000-03-24T12:00:55.674859122Z","clock":"2000-03-24T12:00:55.674859122Z"}',4,'2000-03-24 12:00:55.674');
INSERT INTO grain_state VALUES('grouped','a/2',0,953899246053,9,0,0,NULL,0,'2000-03-24 12:00:49.674');
INSERT INTO grain_state VALUES('grouped','a/3',0,953899246053,10,0,0,NULL,0,'2000-03-24 12:00:51.674');
INSERT INTO grain_state VALUES('grouped','a/4',0,953899246053,11,0,0,NULL,0,'2000-03-24 12:00:53.674');
INSERT INTO grain_state VALUES('grouped','b/1',0,953899246053,12,0,0,NULL,0,'2000-03-24 12:00:55.674');
INSERT INTO grain_state VALUES('grouped','b/2',0,953899246053,13,0,0,NULL,0,'2000-03-24 12:00:57.674');
INSERT INTO grain_state VALUES('grouped','c/1',0,953899246053,14,0,0,NULL,0,'2000-03-24 12:00:59.674');
INSERT INTO grain_state VALUES('slow','ada',1,953899500000,6,85523480158721303,0,NULL,0,'2000-03-24 12:05:01.702');
INSERT INTO grain_state VALUES('slow','x',1,953899500000,7,9010238625137987065,1,'["4a1a5784cba6311116290bec04f48f31"]',1,'2000-03-24 12:05:01.702');
INSERT INTO grain_state VALUES('protocluster.queue','slow/Run/places',3,0,0,2761457851356958979,1,'{"members":{"P7HONRFPMILKXEXTVZI3F4I756":{"epoch":953899500000,"serial":5,"limit":{"perSecond":0.008333333333333333}}},"waiting":true,"lastStart":"2000-03-24T12:05:01.702575345Z","refund":{"member":"P7HONRFPMILKXEXTVZI3F4I756","serial":1},"clock":"2000-03-24T12:05:03.702575345Z"}',3,'2000-03-24 12:05:03.702');
INSERT INTO grain_state VALUES('slow','bob',1,953899500000,9,7472354612381058093,0,NULL,0,'2000-03-24 12:05:03.702');
INSERT INTO grain_state VALUES('protocluster.queue','slow/Run',1,0,0,4805027504578870848,1,'{"lastStart":"2000-03-24T12:05:01.702575345Z"}',1,'2000-03-24 12:05:03.702');
INSERT INTO grain_state VALUES('slow','cy',1,953899500000,10,3433530630127673568,0,NULL,0,'2000-03-24 12:05:05.702');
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
INSERT INTO grain_event VALUES(1,'account','zoë/''1''',1,1,'{"Cents":1}','2027-01-04 14:06:32.333');
INSERT INTO grain_event VALUES(2,'account','zoë/''1''',2,1,'{"Cents":2}','2027-01-04 14:06:32.334');
INSERT INTO grain_event VALUES(3,'account','zoë/''1''',3,1,'{"Cents":3}','2027-01-04 14:06:32.336');
INSERT INTO grain_event VALUES(4,'account','zoë/''1''',4,1,'{"Cents":4}','2027-01-04 14:06:32.340');
INSERT INTO grain_event VALUES(5,'account','zoë/''1''',5,1,'{"Cents":5}','2027-01-04 14:06:32.342');
INSERT INTO grain_event VALUES(6,'account','zoë/''1''',6,1,'{"Cents":6}','2027-01-04 14:06:32.346');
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
INSERT INTO grain_reminder VALUES('lease','zoë/''1''','protocluster-call Renew google.protobuf.StringValue CgRmbGF0',6476813259163301425,21,'2189-12-16 04:05:06.000',946080000000,0,'2189-12-16 04:05:06.000');
INSERT INTO grain_reminder VALUES('profile','zoë/''1''','once',8429538498064412846,28,'1990-02-03 04:05:06.000',0,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('profile','zoë/''1''','yearly',8922560676362500257,28,'1990-02-03 04:05:06.000',31536000000,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.StringValue CghvbmNlIOWQjQ',7881735128717607713,9,'1990-02-03 04:05:06.000',0,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.StringValue CghyZXBlYXRlZA',6060598504087087412,9,'1990-02-03 04:05:06.000',3153600000000,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.Int64Value CAc',6452616028713349492,9,'2126-12-11 14:06:34.254',0,0,'2126-12-11 14:06:34.254');
INSERT INTO grain_reminder VALUES('calendar','monthly','protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5',1974132693589688655,29,'2000-03-26 07:00:00.000',0,0,'2000-03-26 07:00:00.000');
INSERT INTO grain_reminder VALUES('calendar','waiting','protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n',3169739646387691590,15,'2000-03-24 08:00:00.000',0,0,'2000-03-24 12:00:35.000');
INSERT INTO grain_reminder VALUES('calendar','daily','protocluster-call Run google.protobuf.StringValue CgVkYWlseQ',3482947317444201561,17,'2000-03-25 08:00:00.000',0,0,'2000-03-25 08:00:00.000');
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
INSERT INTO grain_outbox VALUES(1,'EMIP7SFPCI4VJOYONE2CUFEJMC','payer','zoë/''1''','payer','zoë/''1''','','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit',X'7b2243656e7473223a397d','2027-01-04 14:06:32.143',0,'1990-02-03 04:05:06.000',1,'provider is down [failing since 1990-02-03T04:05:06.000000007Z until 2090-01-09T04:05:06.000000007Z]','');
INSERT INTO grain_outbox VALUES(2,'PLEUZX5M3OLWQ3NYBOV5ZUZBR7','sender','zoë/''1''','receiver','zoë/''1''','','string',X'77616974696e67','2027-01-04 14:06:32.370',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(3,'PXEHQC5AHLRHG6GYVVOQSS54U3','sender','zoë/''1''','receiver','zoë/''1''','','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit',X'7b2243656e7473223a357d','2027-01-04 14:06:32.370',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(4,'GNIUK7ICJOC2OORQI6SEQOJCHC','sender','zoë/''1''','receiver','zoë/''1''','','google.protobuf.StringValue',X'0a0772657472696564','2027-01-04 14:06:32.370',0,'1990-02-03 04:05:06.000',3,'busy','');
INSERT INTO grain_outbox VALUES(5,'SG4X3EEGDULHAFE37BG2BHORF5','sender','zoë/''1''','receiver','zoë/''1''','','string',X'7061726b6564','2027-01-04 14:06:32.370',0,NULL,10,'broken','');
INSERT INTO grain_outbox VALUES(6,'UF6YCI5PKZKDRCWR3WRQE6MQBG','sender','zoë/''1''','receiver','zoë/''1''','','string',X'68656c64206261636b','2027-01-04 14:06:32.370',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(7,'5RBRY44GKOHX7BQHEEO7NPJQEX','sender','zoë/''1''','receiver','zoë/''1''','','string',X'64656c61796564','2027-01-04 14:06:33.370',1,'1990-02-03 04:05:06.000',0,'','');
INSERT INTO grain_outbox VALUES(8,'DWS5OR54LRG73BWJYAVATVX5ZW','sender','zoë/''1''','receiver','zoë/''1''','','string',X'6e6f7420647565','2126-12-11 14:06:32.370',1,'2126-12-11 14:06:32.370',0,'','');
INSERT INTO grain_outbox VALUES(9,'HO4PDSR6G6HZ2YANWQDIMNJ4UF','fatal','ada','fatal','x','Run','google.protobuf.StringValue',X'0a05666174616c','2000-03-22 00:00:01.672',0,'2000-03-22 04:12:58.357',1,'the latest attempt is still running, or its member has crashed','');
INSERT INTO grain_outbox VALUES(10,'5ZK42MTZYZIWL4MMMDL3LAFWYA','fatal','ada','fatal','x','Run','google.protobuf.StringValue',X'0a046e657874','2000-03-22 00:00:01.672',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(11,'5526bb2e4a4bfd93-de12d09800','calendar','waiting','calendar','waiting','Run','google.protobuf.StringValue',X'0a0777616974696e67','2000-03-23 08:00:00.000',1,'2000-03-24 18:09:45.520',2,'provider is down [failing since 2000-03-23T12:00:01.664Z until 2000-03-30T12:00:01.664Z]','');
INSERT INTO grain_outbox VALUES(12,'BGTZZLHGX3RLTOD6JPGZPMBI2G','paused','ada','paused','x','Run','google.protobuf.StringValue',X'0a056669727374','2000-03-24 12:00:11.827',0,'2100-02-28 12:00:11.827',1,'','');
INSERT INTO grain_outbox VALUES(13,'FDXAYJKKM7PTEKBR63B4UTSMEE','paused','bob','paused','y','Run','google.protobuf.StringValue',X'0a056170617274','2000-03-24 12:00:11.828',0,'2100-02-28 12:00:11.832',1,'','');
INSERT INTO grain_outbox VALUES(14,'WEE3IHAUJGSNXGJXIZ66RJZF64','paused','ada','paused','x','Run','google.protobuf.StringValue',X'0a067365636f6e64','2000-03-24 12:00:11.830',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(15,'UQHAYK5ZJHVMUAMASRB657DMMQ','halted','ada','halted','x','Run','google.protobuf.StringValue',X'0a056669727374','2000-03-24 12:00:15.412',0,'2100-02-28 12:00:15.413',1,'','');
INSERT INTO grain_outbox VALUES(16,'EEPH6KENERQR5ZJIYO2K7Q4VVC','halted','bob','halted','y','Run','google.protobuf.StringValue',X'0a056170617274','2000-03-24 12:00:15.412',0,'2100-02-28 12:00:15.416',1,'','');
INSERT INTO grain_outbox VALUES(17,'2UT4RNTWRD3EZFCPPQHH2M3EVF','halted','ada','halted','x','Run','google.protobuf.StringValue',X'0a067365636f6e64','2000-03-24 12:00:15.414',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(18,'NL7Q5UJTGPMRXUVIIRM3DJDWKB','limited','bob','limited','z','Run','google.protobuf.StringValue',X'0a0764656c61796564','2000-03-24 12:00:36.053',1,'2100-02-28 12:00:36.416',0,'','');
INSERT INTO grain_outbox VALUES(19,'GJF6FIJHBAYHI6DDLT55KIHSIR','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792031','2000-03-24 12:00:21.053',0,'2100-02-28 12:00:21.053',1,'','');
INSERT INTO grain_outbox VALUES(20,'X2QK3CGASD4KR2OPDU7YMH5AM3','limited','ada','limited','z','Run','google.protobuf.StringValue',X'0a076164612d7a2031','2000-03-24 12:00:22.053',0,'2100-02-28 12:00:22.053',1,'','');
INSERT INTO grain_outbox VALUES(21,'S4XY6ZKA23OHYUG7M4LOHP6MUA','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792032','2000-03-24 12:00:23.053',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(22,'7QJPR73MZQEWBKBD4SC3OCOE5R','limited','bob','limited','x','Run','google.protobuf.StringValue',X'0a07626f622d782031','2000-03-24 12:00:24.053',0,'2100-02-28 12:00:24.053',1,'','');
INSERT INTO grain_outbox VALUES(23,'YIAPRFECNJFV357H3L2WJ2UXIK','limited','ada','limited','y','Run','google.protobuf.StringValue',X'0a076164612d792031','2000-03-24 12:00:25.053',0,'2100-02-28 12:00:25.053',1,'','');
INSERT INTO grain_outbox VALUES(24,'HKRAHLVGTWHM5FMYGJIY272K6Y','limited','bob','limited','x','Other','google.protobuf.StringValue',X'0a07626f622d782032','2000-03-24 12:00:26.053',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(25,'PQMGAUVMUGTWDZN3ZAOVQEM3LI','limited','cy','limited','x','Run','google.protobuf.StringValue',X'0a0663792d782031','2000-03-24 12:00:27.053',0,'2100-02-28 12:00:27.053',1,'','');
INSERT INTO grain_outbox VALUES(26,'DYSE7SCNN7SMHR72XHMU73KAHP','limited','ada','limited','y','Run','google.protobuf.StringValue',X'0a076164612d792032','2000-03-24 12:00:28.053',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(27,'GFI5RWB5GZVWSKYXCSDNAYFTI4','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792033','2000-03-24 12:00:29.053',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(28,'DRSQY22OVLTX5U4LDM2SBUB7ZJ','limited','bob','limited','x','Run','google.protobuf.StringValue',X'0a07626f622d782033','2000-03-24 12:00:30.053',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(29,'KCOVCTWKPVHRJ5ALPUO6ADNWTS','grouped','ada','grouped','a/1','Run','google.protobuf.StringValue',X'0a03612f31','2000-03-24 12:00:47.674',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(30,'FKEPDKTVAZZ5JFN75IAUHHGRJO','grouped','ada','grouped','a/2','Run','google.protobuf.StringValue',X'0a03612f32','2000-03-24 12:00:49.674',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(31,'HPXQWICWJ3ASQS7FZRBIYBZYFH','grouped','ada','grouped','a/3','Run','google.protobuf.StringValue',X'0a03612f33','2000-03-24 12:00:51.674',0,'2100-02-28 12:00:51.674',1,'','');
INSERT INTO grain_outbox VALUES(32,'ZQB4QKIX6J3WL2OOL5IOM3DQM6','grouped','ada','grouped','a/4','Run','google.protobuf.StringValue',X'0a03612f34','2000-03-24 12:00:53.674',0,'2100-02-28 12:00:53.674',1,'','');
INSERT INTO grain_outbox VALUES(33,'FHGTEML6KJQRYGZS7IQK655PFN','grouped','ada','grouped','b/1','Run','google.protobuf.StringValue',X'0a03622f31','2000-03-24 12:00:55.674',0,'2100-02-28 12:00:55.674',1,'','');
INSERT INTO grain_outbox VALUES(34,'C4WO3RBVAVSPAZ5AZOLU4Z2LHW','grouped','ada','grouped','b/2','Run','google.protobuf.StringValue',X'0a03622f32','2000-03-24 12:00:57.674',0,'2100-02-28 12:00:57.674',1,'','');
INSERT INTO grain_outbox VALUES(35,'IOLVXG7U5HIKBPJGUG5JKP2DQE','grouped','ada','grouped','c/1','Run','google.protobuf.StringValue',X'0a03632f31','2000-03-24 12:00:59.674',0,'2100-02-28 12:00:59.674',1,'','');
INSERT INTO grain_outbox VALUES(36,'JEC44BFJO3QWNJH4WNEDVDTNGU','slow','bob','slow','x','Run','google.protobuf.StringValue',X'0a203563623732343334613334616335623532663731346630353336663133356261','2000-03-24 12:05:03.702',0,'2100-02-28 12:05:03.702',1,'','00-5cb72434a34ac5b52f714f0536f135ba-a28876407b4ffff7-01');
INSERT INTO grain_outbox VALUES(37,'QSO2N7CCSKEKI5V4KJNLUY64OJ','slow','cy','slow','x','Run','google.protobuf.StringValue',X'0a206265346538313835643636363766353266333064616330353865313137613763','2000-03-24 12:05:05.702',0,'2100-02-28 12:05:05.702',1,'','00-be4e8185d6667f52f30dac058e117a7c-c5a50edf5f1ffab4-01');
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
INSERT INTO grain_reply VALUES('grouped','ada','1938f220062a9452ee5f48a1a1f6b8a4','','google.protobuf.Empty',NULL,'2000-03-24 12:01:54.674');
INSERT INTO grain_reply VALUES('grouped','ada','6cb5f45f9e8aad1d68207ce05957221c','','google.protobuf.Empty',NULL,'2000-03-24 12:01:58.674');
INSERT INTO grain_reply VALUES('grouped','ada','6ec70af5960e403db42f9cdac6c52693','','google.protobuf.Empty',NULL,'2000-03-24 12:01:56.674');
INSERT INTO grain_reply VALUES('grouped','ada','709cb6dccfc45ad3e12978373e844eeb','','google.protobuf.Empty',NULL,'2000-03-24 12:02:00.674');
INSERT INTO grain_reply VALUES('grouped','ada','7b4c68980be6b0074501e89023828514','','google.protobuf.Empty',NULL,'2000-03-24 12:02:04.674');
INSERT INTO grain_reply VALUES('grouped','ada','838fd6a271cb525823ef47d3471350d6','','google.protobuf.Empty',NULL,'2000-03-24 12:01:51.053');
INSERT INTO grain_reply VALUES('grouped','ada','eeee924902d4ed64492655f30f5c5432','','google.protobuf.Empty',NULL,'2000-03-24 12:02:02.674');
INSERT INTO grain_reply VALUES('halted','ada','0842c5783db5600bb20b7eba6baa8056','','google.protobuf.Empty',NULL,'2000-03-24 12:01:18.832');
INSERT INTO grain_reply VALUES('halted','ada','ae5680565c4f077905c6c3a751c533c5','','google.protobuf.Empty',NULL,'2000-03-24 12:01:20.414');
INSERT INTO grain_reply VALUES('halted','bob','275bed31575c59c1daded5b2f9214342','','google.protobuf.Empty',NULL,'2000-03-24 12:01:20.412');
INSERT INTO grain_reply VALUES('limited','ada','031f351b4bbd0853fbaa09433392afe6','','google.protobuf.Empty',NULL,'2000-03-24 12:01:27.053');
INSERT INTO grain_reply VALUES('limited','ada','45074c3a1caa40a4c84f9c00f09713a3','','google.protobuf.Empty',NULL,'2000-03-24 12:01:30.053');
INSERT INTO grain_reply VALUES('limited','ada','f7b6dac3d03996d7650022b4f7d1194c','','google.protobuf.Empty',NULL,'2000-03-24 12:01:22.416');
INSERT INTO grain_reply VALUES('limited','ada','fa4b0a13c2053115ab2ba645c82066ea','','google.protobuf.Empty',NULL,'2000-03-24 12:01:33.053');
INSERT INTO grain_reply VALUES('limited','bob','66bcc0129f13cf9f6032db432aaef31c','','google.protobuf.Empty',NULL,'2000-03-24 12:01:35.053');
INSERT INTO grain_reply VALUES('limited','bob','8a0a51f46dc17e70b2da97f0019d6792','','google.protobuf.Empty',NULL,'2000-03-24 12:01:31.053');
INSERT INTO grain_reply VALUES('limited','bob','97c5361d80b3031532099d967a0dab4d','','google.protobuf.Empty',NULL,'2000-03-24 12:01:26.053');
INSERT INTO grain_reply VALUES('limited','bob','c8db4e08dbf6c3f098eecb2f89a05bbd','','google.protobuf.Empty',NULL,'2000-03-24 12:01:29.053');
INSERT INTO grain_reply VALUES('limited','cy','72f1d9ab17a46ff072debf93c35f8565','','google.protobuf.Empty',NULL,'2000-03-24 12:01:28.053');
INSERT INTO grain_reply VALUES('limited','cy','98889347cd8e0e3dc549e646684994e8','','google.protobuf.Empty',NULL,'2000-03-24 12:01:32.053');
INSERT INTO grain_reply VALUES('limited','cy','bd6619e627ec4eee7225fbea7d01b340','','google.protobuf.Empty',NULL,'2000-03-24 12:01:26.053');
INSERT INTO grain_reply VALUES('limited','cy','d9b8fc97e49a5db5155aa5aae143c197','','google.protobuf.Empty',NULL,'2000-03-24 12:01:34.053');
INSERT INTO grain_reply VALUES('paused','ada','16e11d31d0b5cba0ea8636b637534d01','','google.protobuf.Empty',NULL,'2000-03-24 12:01:16.830');
INSERT INTO grain_reply VALUES('paused','ada','35715e6d6c5f843f5ae7942773f65827','','google.protobuf.Empty',NULL,'2000-03-24 12:01:15.150');
INSERT INTO grain_reply VALUES('paused','bob','904476827ac4d4f2f412c19d04e2c184','','google.protobuf.Empty',NULL,'2000-03-24 12:01:16.827');
INSERT INTO grain_reply VALUES('shop','door','6dcc48d8805ea4222b8746a6a2a66f53','d2670daacb3cbd74e1818ac48b4106da','string',X'73746f726564207a6fc3ab','2126-12-11 14:06:34.249');
INSERT INTO grain_reply VALUES('shop','door','be5281d824ae880eb98760f66a2fc205','d2670daacb3cbd74e1818ac48b4106da','string',X'73746f72656420616461','2126-12-11 14:06:34.247');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','04b84ba1d4f1d361b3c997cde2a41d0b','762c65a892a23879bc538b8080736455','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.account',X'7b2243656e7473223a352c224465706f73697473223a317d','2126-12-11 14:06:32.359');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','073c1634c496cdb649d1afe0a312bbb4','13caacb38e71c5fcd742f04ef5a57b8e','error',X'080c123e727063206572726f723a20636f6465203d204661696c6564507265636f6e646974696f6e2064657363203d20696e73756666696369656e742066756e64732a2b0a11676f6f676c652e7270632e537461747573121608091212696e73756666696369656e742066756e64733a00','2126-12-11 14:06:32.366');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','0b20e84baba9848393f7357c55be61cd','a68f53aebc219ad9f0534f54ff929de2','int64',X'0200000000000000','2126-12-11 14:06:32.363');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','1dd9fb612aac31eccdb1690a1ce14107','','',NULL,'2126-12-11 14:06:32.351');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','3a38a479ca737fb6b69ac804b5d8f952','18d7b574674248d58ff02ccc364f927b','google.protobuf.StringValue',X'0a05736576656e','2126-12-11 14:06:32.362');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','473287f8298dba7163a897908958f7c0','48f9750cc46dc4aee3103ee8bb18c957','string',X'68656c6c6f20796f757273656c66','2126-12-11 14:06:32.356');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','5cf46cd89515601e0d2a3cc601e9b853','40cd006d496b94854e954ebb8ddc640f','bool',X'01','2126-12-11 14:06:32.352');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','5da3a4c7f117944275b4c8629c491640','3de35689ac2f72bfbc8cffeb9b9c21f9','nil',NULL,'2126-12-11 14:06:32.364');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','ca00fccfb408989eddc401062c4d1219','c15df61061a34745994ee12a7416bd80','error',X'080c120d70656e3a20736f6c64206f75742a1e121c2a666d742e777261704572726f720a70656e3a20736f6c64206f75742a1e121c2a6572726f72732e6572726f72537472696e670a736f6c64206f75743a00','2126-12-11 14:06:32.364');
INSERT INTO grain_reply VALUES('slow','ada','fa5b7c6a55cfebcd005ee3f690fd5ef7','','google.protobuf.Empty',NULL,'2000-03-24 12:06:05.000');
INSERT INTO grain_reply VALUES('slow','bob','04f36c21ceff5aa9484f06d004c68cd9','','google.protobuf.Empty',NULL,'2000-03-24 12:06:08.702');
INSERT INTO grain_reply VALUES('slow','cy','d4bc3a0592a7cb46f39aae468c1ebf20','','google.protobuf.Empty',NULL,'2000-03-24 12:06:10.702');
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
INSERT INTO grain_schedule VALUES('calendar','daily','protocluster-call Run google.protobuf.StringValue CgVkYWlseQ',1,'0 9 * * *','Europe/Zurich',3482947317444201561,'2000-03-24 08:00:00.000','');
INSERT INTO grain_schedule VALUES('calendar','monthly','protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5',1,'30 12 26 * *','Asia/Kolkata',1974132693589688655,NULL,'');
INSERT INTO grain_schedule VALUES('calendar','waiting','protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n',1,'0 8 * * *','Europe/London',3169739646387691590,'2000-03-23 08:00:00.000','5526bb2e4a4bfd93-de12d09800');
INSERT INTO grain_schedule VALUES('lease','zoë/''1''','protocluster-call Renew google.protobuf.StringValue CgRmbGF0',1,'','',6476813259163301425,'2020-01-27 04:05:06.000','');
CREATE TABLE grain_hold (
	id      TEXT    NOT NULL PRIMARY KEY,
	kind    TEXT    NOT NULL,
	method  TEXT    NOT NULL,
	wake    TEXT    NOT NULL,
	queued  TEXT,            -- since when it has waited for its turn; NULL if it doesn't
	crashes INTEGER NOT NULL -- consecutive attempts that have begun and not ended
) STRICT, WITHOUT ROWID;
INSERT INTO grain_hold VALUES('7QJPR73MZQEWBKBD4SC3OCOE5R','limited','Run','2100-02-28 12:00:24.053','2000-03-24 12:00:24.053',0);
INSERT INTO grain_hold VALUES('BGTZZLHGX3RLTOD6JPGZPMBI2G','paused','Run','2100-02-28 12:00:11.827','2000-03-24 12:00:11.827',0);
INSERT INTO grain_hold VALUES('C4WO3RBVAVSPAZ5AZOLU4Z2LHW','grouped','Run','2100-02-28 12:00:57.674','2000-03-24 12:00:57.674',0);
INSERT INTO grain_hold VALUES('EEPH6KENERQR5ZJIYO2K7Q4VVC','halted','Run','2100-02-28 12:00:15.416','2000-03-24 12:00:15.416',0);
INSERT INTO grain_hold VALUES('FDXAYJKKM7PTEKBR63B4UTSMEE','paused','Run','2100-02-28 12:00:11.832','2000-03-24 12:00:11.832',0);
INSERT INTO grain_hold VALUES('FHGTEML6KJQRYGZS7IQK655PFN','grouped','Run','2100-02-28 12:00:55.674','2000-03-24 12:00:55.674',0);
INSERT INTO grain_hold VALUES('GJF6FIJHBAYHI6DDLT55KIHSIR','limited','Run','2100-02-28 12:00:21.053','2000-03-24 12:00:21.053',0);
INSERT INTO grain_hold VALUES('HO4PDSR6G6HZ2YANWQDIMNJ4UF','fatal','Run','2000-03-22 04:12:58.357',NULL,8);
INSERT INTO grain_hold VALUES('HPXQWICWJ3ASQS7FZRBIYBZYFH','grouped','Run','2100-02-28 12:00:51.674','2000-03-24 12:00:51.674',0);
INSERT INTO grain_hold VALUES('IOLVXG7U5HIKBPJGUG5JKP2DQE','grouped','Run','2100-02-28 12:00:59.674','2000-03-24 12:00:59.674',0);
INSERT INTO grain_hold VALUES('JEC44BFJO3QWNJH4WNEDVDTNGU','slow','Run','2100-02-28 12:05:03.702','2000-03-24 12:05:03.702',0);
INSERT INTO grain_hold VALUES('NL7Q5UJTGPMRXUVIIRM3DJDWKB','limited','Run','2100-02-28 12:00:36.416','2000-03-24 12:00:36.416',0);
INSERT INTO grain_hold VALUES('PQMGAUVMUGTWDZN3ZAOVQEM3LI','limited','Run','2100-02-28 12:00:27.053','2000-03-24 12:00:27.053',0);
INSERT INTO grain_hold VALUES('QSO2N7CCSKEKI5V4KJNLUY64OJ','slow','Run','2100-02-28 12:05:05.702','2000-03-24 12:05:05.702',0);
INSERT INTO grain_hold VALUES('UQHAYK5ZJHVMUAMASRB657DMMQ','halted','Run','2100-02-28 12:00:15.413','2000-03-24 12:00:15.413',0);
INSERT INTO grain_hold VALUES('X2QK3CGASD4KR2OPDU7YMH5AM3','limited','Run','2100-02-28 12:00:22.053','2000-03-24 12:00:22.053',0);
INSERT INTO grain_hold VALUES('YIAPRFECNJFV357H3L2WJ2UXIK','limited','Run','2100-02-28 12:00:25.053','2000-03-24 12:00:25.053',0);
INSERT INTO grain_hold VALUES('ZQB4QKIX6J3WL2OOL5IOM3DQM6','grouped','Run','2100-02-28 12:00:53.674','2000-03-24 12:00:53.674',0);
CREATE TABLE grain_pause (
	kind   TEXT NOT NULL,
	method TEXT NOT NULL, -- empty for the whole kind
	since  TEXT NOT NULL,
	PRIMARY KEY (kind, method)
) STRICT, WITHOUT ROWID;
INSERT INTO grain_pause VALUES('halted','','2000-03-24 12:00:13.832');
INSERT INTO grain_pause VALUES('paused','Run','2000-03-24 12:00:10.150');
CREATE TABLE grain_view (
	cluster TEXT    NOT NULL PRIMARY KEY,
	version INTEGER NOT NULL CHECK (version > 0), -- random, and replaced by every write
	data    BLOB    NOT NULL                      -- JSON
);
INSERT INTO grain_view VALUES('released',7163016801954212580,X'7b22636c7573746572223a224a5647463433455235435a43495a5a424d4a454857433453584c222c2265706f6368223a313739393037313539343136372c227365616c223a223346454b4b5a475753555546594e4f51425034344835334d5a452d33222c226e6f6e6365223a223346454b4b5a475753555546594e4f51425034344835334d5a452d33222c227265766973696f6e223a322c226d6f6465223a22636f756e63696c222c226d656d62657273223a5b5d2c226265666f7265223a7b2265706f6368223a313739393037313539343036312c227365616c223a223346454b4b5a475753555546594e4f51425034344835334d5a452d32227d2c2270726576696f7573223a5b223346454b4b5a475753555546594e4f51425034344835334d5a45225d7d');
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
