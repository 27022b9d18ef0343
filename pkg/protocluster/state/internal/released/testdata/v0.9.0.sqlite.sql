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
INSERT INTO grain_state VALUES('lease','zoë/''1''',4,0,0,5405656227159908356,1,'1',3,'2026-12-31 22:50:00.971');
INSERT INTO grain_state VALUES('payer','zoë/''1''',1,0,0,1152535635373367233,0,NULL,0,'2026-12-31 22:50:01.135');
INSERT INTO grain_state VALUES('profile','zoë/''1''',3,0,0,3639186710772866563,2,'{"Name":"Zoë \"O''Neil\" 名","Number":4611686018427387905,"Tags":{"key":"AP8="},"Born":"1990-02-03T04:05:06.000000007Z"}',1,'2026-12-31 22:50:01.327');
INSERT INTO grain_state VALUES('account','zoë/''1''',6,0,0,6532028293766800346,1,'{"Cents":10,"Deposits":4}',4,'2026-12-31 22:50:01.330');
INSERT INTO grain_state VALUES('shop','zoë/''1''',9,0,0,6541096906666416652,1,'7',9,'2026-12-31 22:50:01.338');
INSERT INTO grain_state VALUES('sender','zoë/''1''',1,0,0,4661192742669549634,0,NULL,0,'2026-12-31 22:50:01.340');
INSERT INTO grain_state VALUES('protocluster.projection','projection-totals',1,0,0,6114545026374450631,1,'{"source":"account"}',1,'2026-12-31 22:50:01.345');
INSERT INTO grain_state VALUES('projection-totals','0',1,0,0,4167714475897645466,1,'{"Position":6}',1,'2026-12-31 22:50:01.346');
INSERT INTO grain_state VALUES('guestbook','zoë/''1''',1,1798757401375,32,6308932776877558596,1,'[1798757401375]',1,'2026-12-31 22:50:03.068');
INSERT INTO grain_state VALUES('user','zoë/''1''',1,0,0,2844743489588854460,1,'{"Emails":["zoë@example.com","longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong"],"Rank":{"Level":-1,"Visits":2,"Score":-0.5,"Active":true,"Code":[0,255],"Since":"1990-02-03T04:05:06.000000007Z"}}',1,'2026-12-31 22:50:03.231');
INSERT INTO grain_state VALUES('user','ada',1,0,0,1084645632308058249,1,'{"Emails":["ada@example.com"],"Rank":{"Level":3,"Visits":0,"Score":1.5,"Active":false,"Code":[0,0],"Since":"0001-01-01T00:00:00Z"}}',1,'2026-12-31 22:50:03.233');
INSERT INTO grain_state VALUES('shop','door',2,0,0,2942571833952887900,1,'2',2,'2026-12-31 22:50:03.236');
INSERT INTO grain_state VALUES('clock','zoë/''1''',1,0,0,1482866161200647547,0,NULL,0,'2026-12-31 22:50:03.238');
INSERT INTO grain_state VALUES('fatal','ada',2,953683200000,3,7152902204818571969,0,NULL,0,'2000-03-22 00:00:01.713');
INSERT INTO grain_state VALUES('fatal','x',0,953698145713,1,0,0,NULL,0,'2000-03-22 00:00:01.712');
INSERT INTO grain_state VALUES('calendar','waiting',2,953899200150,5,2773894778452457706,0,NULL,0,'2000-03-23 12:00:01.856');
INSERT INTO grain_state VALUES('calendar','monthly',1,953769600000,5,8474707352206905761,0,NULL,0,'2000-03-23 00:00:01.617');
INSERT INTO grain_state VALUES('calendar','daily',5,953899200150,8,7253192516768632925,1,'["daily","daily"]',5,'2000-03-24 12:00:01.807');
INSERT INTO grain_state VALUES('paused','ada',2,953899210150,6,112007089980318830,0,NULL,0,'2000-03-24 12:00:11.806');
INSERT INTO grain_state VALUES('paused','bob',1,953899210150,7,4020608152748680491,0,NULL,0,'2000-03-24 12:00:11.804');
INSERT INTO grain_state VALUES('paused','x',0,953899210150,8,0,0,NULL,0,'2000-03-24 12:00:11.803');
INSERT INTO grain_state VALUES('paused','y',0,953899210150,9,0,0,NULL,0,'2000-03-24 12:00:11.806');
INSERT INTO grain_state VALUES('protocluster.queue','paused/Run',1,0,0,4963137343497513913,1,'{"paused":true}',1,'2000-03-24 12:00:11.807');
INSERT INTO grain_state VALUES('protocluster.queue','paused/Run/places',1,0,0,1253342451088952549,1,'{"waiting":true,"clock":"2000-03-24T12:00:12.305751101Z"}',1,'2000-03-24 12:00:12.305');
INSERT INTO grain_state VALUES('halted','ada',2,953899213806,2,3961922274329842497,0,NULL,0,'2000-03-24 12:00:15.347');
INSERT INTO grain_state VALUES('halted','bob',1,953899213806,3,1452765210825913134,0,NULL,0,'2000-03-24 12:00:15.345');
INSERT INTO grain_state VALUES('halted','x',0,953899213806,4,0,0,NULL,0,'2000-03-24 12:00:15.344');
INSERT INTO grain_state VALUES('halted','y',0,953899213806,5,0,0,NULL,0,'2000-03-24 12:00:15.347');
INSERT INTO grain_state VALUES('protocluster.queue','halted/Run',1,0,0,4562369815695696150,1,'{"paused":true}',1,'2000-03-24 12:00:15.348');
INSERT INTO grain_state VALUES('protocluster.queue','halted/Run/places',1,0,0,5710588289780361887,1,'{"waiting":true,"clock":"2000-03-24T12:00:15.846637142Z"}',1,'2000-03-24 12:00:15.846');
INSERT INTO grain_state VALUES('limited','ada',4,953899217347,7,2264608641253926685,0,NULL,0,'2000-03-24 12:00:28.050');
INSERT INTO grain_state VALUES('limited','y',1,953899217347,8,4580032845482576445,1,'["finished"]',1,'2000-03-24 12:00:19.050');
INSERT INTO grain_state VALUES('protocluster.queue','limited/Run/places',3,0,0,98598002172302199,1,'{"members":{"ATZMCPL5P3R4JL6UZXG5RNYVCP":{"epoch":953899217347,"serial":5,"limit":{"perSecond":0.001}}},"waiting":true,"lastStart":"2000-03-24T12:00:19.050128082Z","refund":{"member":"ATZMCPL5P3R4JL6UZXG5RNYVCP","serial":1},"clock":"2000-03-24T12:00:21.050128082Z"}',3,'2000-03-24 12:00:21.050');
INSERT INTO grain_state VALUES('limited','bob',4,953899217347,9,6105030347276554714,0,NULL,0,'2000-03-24 12:00:30.050');
INSERT INTO grain_state VALUES('limited','cy',4,953899217347,10,8065054059365423618,0,NULL,0,'2000-03-24 12:00:29.050');
INSERT INTO grain_state VALUES('protocluster.queue','limited/Run',1,0,0,5822654474140970789,1,'{"lastStart":"2000-03-24T12:00:19.050128082Z"}',1,'2000-03-24 12:00:21.050');
INSERT INTO grain_state VALUES('limited','z',0,953899217347,11,0,0,NULL,0,'2000-03-24 12:00:22.050');
INSERT INTO grain_state VALUES('limited','x',0,953899217347,12,0,0,NULL,0,'2000-03-24 12:00:24.050');
INSERT INTO grain_state VALUES('grouped','ada',7,953899246050,3,1125346700206801746,0,NULL,0,'2000-03-24 12:00:59.695');
INSERT INTO grain_state VALUES('grouped','a/1',0,953899246050,4,0,0,NULL,0,'2000-03-24 12:00:47.695');
INSERT INTO grain_state VALUES('protocluster.queue','grouped/Run/places',4,0,0,5311942719964297013,1,'{"members":{"LR2MSZ5Q3SZJ3WVBCRQEJTE7UL":{"epoch":953899246050,"serial":18,"limit":{"inProgress":3,"perGroup":2},"places":{"a":2,"b":1},"unqueued":2}},"waiting":true,"lastStart":"2000-03-24T12:00:55.695779301Z","clock":"2000-03-24T12:00:55.695779301Z"}',4,'2000-03-24 12:00:55.695');
INSERT INTO grain_state VALUES('grouped','a/2',0,953899246050,9,0,0,NULL,0,'2000-03-24 12:00:49.695');
INSERT INTO grain_state VALUES('grouped','a/3',0,953899246050,10,0,0,NULL,0,'2000-03-24 12:00:51.695');
INSERT INTO grain_state VALUES('grouped','a/4',0,953899246050,11,0,0,NULL,0,'2000-03-24 12:00:53.695');
INSERT INTO grain_state VALUES('grouped','b/1',0,953899246050,12,0,0,NULL,0,'2000-03-24 12:00:55.695');
INSERT INTO grain_state VALUES('grouped','b/2',0,953899246050,13,0,0,NULL,0,'2000-03-24 12:00:57.695');
INSERT INTO grain_state VALUES('grouped','c/1',0,953899246050,14,0,0,NULL,0,'2000-03-24 12:00:59.695');
INSERT INTO grain_state VALUES('slow','ada',1,953899500000,3,6120780680233189107,0,NULL,0,'2000-03-24 12:05:01.598');
INSERT INTO grain_state VALUES('slow','x',1,953899500000,4,6106114519346223096,1,'["f8fb99f1a6b955c404349d2eff03b8f3"]',1,'2000-03-24 12:05:01.598');
INSERT INTO grain_state VALUES('protocluster.queue','slow/Run/places',3,0,0,548213455968324912,1,'{"members":{"F5VQF6XNCYZQO4KS74U7RIY45F":{"epoch":953899500000,"serial":5,"limit":{"perSecond":0.008333333333333333}}},"waiting":true,"lastStart":"2000-03-24T12:05:01.598897756Z","refund":{"member":"F5VQF6XNCYZQO4KS74U7RIY45F","serial":1},"clock":"2000-03-24T12:05:03.598897756Z"}',3,'2000-03-24 12:05:03.598');
INSERT INTO grain_state VALUES('slow','bob',1,953899500000,9,7093759812129526497,0,NULL,0,'2000-03-24 12:05:03.598');
INSERT INTO grain_state VALUES('protocluster.queue','slow/Run',1,0,0,1236238243481359211,1,'{"lastStart":"2000-03-24T12:05:01.598897756Z"}',1,'2000-03-24 12:05:03.598');
INSERT INTO grain_state VALUES('slow','cy',1,953899500000,10,9109798583094945083,0,NULL,0,'2000-03-24 12:05:05.598');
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
INSERT INTO grain_event VALUES(1,'account','zoë/''1''',1,1,'{"Cents":1}','2026-12-31 22:50:01.327');
INSERT INTO grain_event VALUES(2,'account','zoë/''1''',2,1,'{"Cents":2}','2026-12-31 22:50:01.328');
INSERT INTO grain_event VALUES(3,'account','zoë/''1''',3,1,'{"Cents":3}','2026-12-31 22:50:01.329');
INSERT INTO grain_event VALUES(4,'account','zoë/''1''',4,1,'{"Cents":4}','2026-12-31 22:50:01.329');
INSERT INTO grain_event VALUES(5,'account','zoë/''1''',5,1,'{"Cents":5}','2026-12-31 22:50:01.330');
INSERT INTO grain_event VALUES(6,'account','zoë/''1''',6,1,'{"Cents":6}','2026-12-31 22:50:01.330');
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
INSERT INTO grain_reminder VALUES('lease','zoë/''1''','protocluster-call Renew google.protobuf.StringValue CgRmbGF0',3357965212803948464,21,'2189-12-16 04:05:06.000',946080000000,0,'2189-12-16 04:05:06.000');
INSERT INTO grain_reminder VALUES('profile','zoë/''1''','once',4077226726793511249,28,'1990-02-03 04:05:06.000',0,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('profile','zoë/''1''','yearly',7560628778825787938,28,'1990-02-03 04:05:06.000',31536000000,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.StringValue CghvbmNlIOWQjQ',6304202393834292874,9,'1990-02-03 04:05:06.000',0,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.StringValue CghyZXBlYXRlZA',6339109551793282584,9,'1990-02-03 04:05:06.000',3153600000000,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.Int64Value CAc',2083359260279805962,9,'2126-12-07 22:50:03.237',0,0,'2126-12-07 22:50:03.237');
INSERT INTO grain_reminder VALUES('calendar','monthly','protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5',5312401253847664153,29,'2000-03-26 07:00:00.000',0,0,'2000-03-26 07:00:00.000');
INSERT INTO grain_reminder VALUES('calendar','waiting','protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n',4744521079796239844,15,'2000-03-24 08:00:00.000',0,0,'2000-03-24 12:00:33.644');
INSERT INTO grain_reminder VALUES('calendar','daily','protocluster-call Run google.protobuf.StringValue CgVkYWlseQ',4546472613011714207,17,'2000-03-25 08:00:00.000',0,0,'2000-03-25 08:00:00.000');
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
INSERT INTO grain_outbox VALUES(1,'KCGAV46DLCQ5UCDKOPW7WE5QB5','payer','zoë/''1''','payer','zoë/''1''','','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit',X'7b2243656e7473223a397d','2026-12-31 22:50:01.135',0,'1990-02-03 04:05:06.000',1,'provider is down [failing since 1990-02-03T04:05:06.000000007Z until 2090-01-09T04:05:06.000000007Z]','');
INSERT INTO grain_outbox VALUES(2,'CC3URFUTCLSQGOBZVWZTATTLLQ','sender','zoë/''1''','receiver','zoë/''1''','','string',X'77616974696e67','2026-12-31 22:50:01.340',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(3,'RLC3JO73BKJVF2BUYBLFBQBLZR','sender','zoë/''1''','receiver','zoë/''1''','','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit',X'7b2243656e7473223a357d','2026-12-31 22:50:01.340',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(4,'A3ZEKR534CHTPDYSETGGCSEWJB','sender','zoë/''1''','receiver','zoë/''1''','','google.protobuf.StringValue',X'0a0772657472696564','2026-12-31 22:50:01.340',0,'1990-02-03 04:05:06.000',3,'busy','');
INSERT INTO grain_outbox VALUES(5,'VROBKJFXWSUKYMVWHMQTJYZFTM','sender','zoë/''1''','receiver','zoë/''1''','','string',X'7061726b6564','2026-12-31 22:50:01.340',0,NULL,10,'broken','');
INSERT INTO grain_outbox VALUES(6,'4RXH37GN6AQNJ4JGPTTAOPDERK','sender','zoë/''1''','receiver','zoë/''1''','','string',X'68656c64206261636b','2026-12-31 22:50:01.340',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(7,'N5ULT7TIS6VHV267VQWA2BRE7M','sender','zoë/''1''','receiver','zoë/''1''','','string',X'64656c61796564','2026-12-31 22:50:02.340',1,'1990-02-03 04:05:06.000',0,'','');
INSERT INTO grain_outbox VALUES(8,'XVHZNQUG4COSRT4KAOUBBCVUQU','sender','zoë/''1''','receiver','zoë/''1''','','string',X'6e6f7420647565','2126-12-07 22:50:01.340',1,'2126-12-07 22:50:01.340',0,'','');
INSERT INTO grain_outbox VALUES(9,'RRQII5WKNARGYRJMBG343TWJMJ','fatal','ada','fatal','x','Run','google.protobuf.StringValue',X'0a05666174616c','2000-03-22 00:00:01.712',0,'2000-03-22 04:19:58.417',1,'the latest attempt is still running, or its member has crashed','');
INSERT INTO grain_outbox VALUES(10,'JU437OON4RN3M7Z5EH6RKFAMWH','fatal','ada','fatal','x','Run','google.protobuf.StringValue',X'0a046e657874','2000-03-22 00:00:01.712',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(11,'52c7410a8d97c2f8-de12d09800','calendar','waiting','calendar','waiting','Run','google.protobuf.StringValue',X'0a0777616974696e67','2000-03-23 08:00:00.000',1,'2000-03-24 18:08:08.209',2,'provider is down [failing since 2000-03-23T12:00:01.856Z until 2000-03-30T12:00:01.856Z]','');
INSERT INTO grain_outbox VALUES(12,'KQYARMGYXVZ6VCUIAVAPDIAE6S','paused','ada','paused','x','Run','google.protobuf.StringValue',X'0a056669727374','2000-03-24 12:00:11.802',0,'2100-02-28 12:00:11.803',1,'','');
INSERT INTO grain_outbox VALUES(13,'FMBSBY2JRSYAS5QT42RVSQOIAC','paused','bob','paused','y','Run','google.protobuf.StringValue',X'0a056170617274','2000-03-24 12:00:11.802',0,'2100-02-28 12:00:11.806',1,'','');
INSERT INTO grain_outbox VALUES(14,'B6LJLR3XEZF2LTPEENK46HHWBL','paused','ada','paused','x','Run','google.protobuf.StringValue',X'0a067365636f6e64','2000-03-24 12:00:11.804',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(15,'HN7DAZ2OYZR6Y2KTARKWJGWN4G','halted','ada','halted','x','Run','google.protobuf.StringValue',X'0a056669727374','2000-03-24 12:00:15.343',0,'2100-02-28 12:00:15.344',1,'','');
INSERT INTO grain_outbox VALUES(16,'6F2DX27FLEM6IDIZIR67XNACT4','halted','bob','halted','y','Run','google.protobuf.StringValue',X'0a056170617274','2000-03-24 12:00:15.343',0,'2100-02-28 12:00:15.347',1,'','');
INSERT INTO grain_outbox VALUES(17,'AN63UQBRQCCQSRJ4Z67J4YOTON','halted','ada','halted','x','Run','google.protobuf.StringValue',X'0a067365636f6e64','2000-03-24 12:00:15.345',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(18,'SXZEZRGHX4LXY74Z35HHTDD3R5','limited','bob','limited','z','Run','google.protobuf.StringValue',X'0a0764656c61796564','2000-03-24 12:00:36.050',1,'2100-02-28 12:00:36.347',0,'','');
INSERT INTO grain_outbox VALUES(19,'5GL7R7FC2QVJYHBYGOPLJVJKSE','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792031','2000-03-24 12:00:21.050',0,'2100-02-28 12:00:21.050',1,'','');
INSERT INTO grain_outbox VALUES(20,'NUEMGSNNZRKHFHO27BWPJJICNR','limited','ada','limited','z','Run','google.protobuf.StringValue',X'0a076164612d7a2031','2000-03-24 12:00:22.050',0,'2100-02-28 12:00:22.050',1,'','');
INSERT INTO grain_outbox VALUES(21,'FK5A4SVRYDZ2IFSPIFMPYWDT72','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792032','2000-03-24 12:00:23.050',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(22,'XSETJUEG2NVWDYFQ2E6VSNTC6X','limited','bob','limited','x','Run','google.protobuf.StringValue',X'0a07626f622d782031','2000-03-24 12:00:24.050',0,'2100-02-28 12:00:24.050',1,'','');
INSERT INTO grain_outbox VALUES(23,'4JOJSX7AH54YEBNNJXFQQ22QQJ','limited','ada','limited','y','Run','google.protobuf.StringValue',X'0a076164612d792031','2000-03-24 12:00:25.050',0,'2100-02-28 12:00:25.050',1,'','');
INSERT INTO grain_outbox VALUES(24,'U43QBHALOKRRHPZWTZZW3FVXMJ','limited','bob','limited','x','Other','google.protobuf.StringValue',X'0a07626f622d782032','2000-03-24 12:00:26.050',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(25,'3FOZPXDN77RPKSIBETBM4STRVO','limited','cy','limited','x','Run','google.protobuf.StringValue',X'0a0663792d782031','2000-03-24 12:00:27.050',0,'2100-02-28 12:00:27.050',1,'','');
INSERT INTO grain_outbox VALUES(26,'ITYOUCQ2R7DU2YQDERYUDEWPQT','limited','ada','limited','y','Run','google.protobuf.StringValue',X'0a076164612d792032','2000-03-24 12:00:28.050',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(27,'ZTGZ32MVMWNNDK2N6GE4GTS4YH','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792033','2000-03-24 12:00:29.050',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(28,'CJYNYWFCQ5A5ESA2UL4CICS33Q','limited','bob','limited','x','Run','google.protobuf.StringValue',X'0a07626f622d782033','2000-03-24 12:00:30.050',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(29,'VOPUL6V3HYKWGH5BDI42RUXN4Y','grouped','ada','grouped','a/1','Run','google.protobuf.StringValue',X'0a03612f31','2000-03-24 12:00:47.695',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(30,'QUHDLY3IV5UU5A3E3JJJ46MKET','grouped','ada','grouped','a/2','Run','google.protobuf.StringValue',X'0a03612f32','2000-03-24 12:00:49.695',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(31,'WCPBCTTIRVC377OFRK6SV3OAH3','grouped','ada','grouped','a/3','Run','google.protobuf.StringValue',X'0a03612f33','2000-03-24 12:00:51.695',0,'2100-02-28 12:00:51.695',1,'','');
INSERT INTO grain_outbox VALUES(32,'XLQMCQVDULDSST4NSK3VJJU3N5','grouped','ada','grouped','a/4','Run','google.protobuf.StringValue',X'0a03612f34','2000-03-24 12:00:53.695',0,'2100-02-28 12:00:53.695',1,'','');
INSERT INTO grain_outbox VALUES(33,'PCJRUSDQ2LAEZZ4E7UXUDAAWCL','grouped','ada','grouped','b/1','Run','google.protobuf.StringValue',X'0a03622f31','2000-03-24 12:00:55.695',0,'2100-02-28 12:00:55.695',1,'','');
INSERT INTO grain_outbox VALUES(34,'3XWHWUGWAZ6OEJGKAVZJBUHD33','grouped','ada','grouped','b/2','Run','google.protobuf.StringValue',X'0a03622f32','2000-03-24 12:00:57.695',0,'2100-02-28 12:00:57.695',1,'','');
INSERT INTO grain_outbox VALUES(35,'OW56RJKEXHLIKR3UZPWSSYC24J','grouped','ada','grouped','c/1','Run','google.protobuf.StringValue',X'0a03632f31','2000-03-24 12:00:59.695',0,'2100-02-28 12:00:59.695',1,'','');
INSERT INTO grain_outbox VALUES(36,'XFTSXY5GS2NS7CEQ6T35UZP2AP','slow','bob','slow','x','Run','google.protobuf.StringValue',X'0a203930336631353963353964383961653939646639633739333230343061653465','2000-03-24 12:05:03.598',0,'2100-02-28 12:05:03.598',1,'','00-903f159c59d89ae99df9c7932040ae4e-789720fa51af653c-01');
INSERT INTO grain_outbox VALUES(37,'AIUVUURYFBZGU73MHFKT5AAXLP','slow','cy','slow','x','Run','google.protobuf.StringValue',X'0a206335306435383437646438396433663462616137303438656135613865616465','2000-03-24 12:05:05.598',0,'2100-02-28 12:05:05.598',1,'','00-c50d5847dd89d3f4baa7048ea5a8eade-e385064ee9114dc1-01');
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
INSERT INTO grain_reply VALUES('grouped','ada','23d6d95c768b59749b971815bcfaca14','','google.protobuf.Empty',NULL,'2000-03-24 12:01:56.695');
INSERT INTO grain_reply VALUES('grouped','ada','7548ed923caf105d1fb34c45e261b27c','','google.protobuf.Empty',NULL,'2000-03-24 12:01:58.695');
INSERT INTO grain_reply VALUES('grouped','ada','b518940013486ac8596eca4f28116aa9','','google.protobuf.Empty',NULL,'2000-03-24 12:02:04.695');
INSERT INTO grain_reply VALUES('grouped','ada','b7d1f8aa33367a1929f41af2835ff3c9','','google.protobuf.Empty',NULL,'2000-03-24 12:01:54.695');
INSERT INTO grain_reply VALUES('grouped','ada','ca98b4639264727197aab44e6d70afc0','','google.protobuf.Empty',NULL,'2000-03-24 12:02:00.695');
INSERT INTO grain_reply VALUES('grouped','ada','f130fe6411dd361a6093d83bb1388cbb','','google.protobuf.Empty',NULL,'2000-03-24 12:02:02.695');
INSERT INTO grain_reply VALUES('grouped','ada','f460faaa2ee8cac60a6d7d7b34c138ad','','google.protobuf.Empty',NULL,'2000-03-24 12:01:51.050');
INSERT INTO grain_reply VALUES('halted','ada','0adcc6ab3ba88534bc2cb37b4ff676da','','google.protobuf.Empty',NULL,'2000-03-24 12:01:20.345');
INSERT INTO grain_reply VALUES('halted','ada','64254d5da0655cab1dce1fd2d2da37b1','','google.protobuf.Empty',NULL,'2000-03-24 12:01:18.806');
INSERT INTO grain_reply VALUES('halted','bob','ed901a5ead82fdd720a7420887f6ac14','','google.protobuf.Empty',NULL,'2000-03-24 12:01:20.343');
INSERT INTO grain_reply VALUES('limited','ada','904de5756853dbf00284410883474a89','','google.protobuf.Empty',NULL,'2000-03-24 12:01:33.050');
INSERT INTO grain_reply VALUES('limited','ada','924f8ee404a214499f83a3d74bdca5d5','','google.protobuf.Empty',NULL,'2000-03-24 12:01:30.050');
INSERT INTO grain_reply VALUES('limited','ada','9962da9e812ee2eec4e7a70281bad9ea','','google.protobuf.Empty',NULL,'2000-03-24 12:01:22.347');
INSERT INTO grain_reply VALUES('limited','ada','9f61b48905249a4b4c44eefbb95eff72','','google.protobuf.Empty',NULL,'2000-03-24 12:01:27.050');
INSERT INTO grain_reply VALUES('limited','bob','03fcc63a99ea65d82f097ada0c35e7e1','','google.protobuf.Empty',NULL,'2000-03-24 12:01:29.050');
INSERT INTO grain_reply VALUES('limited','bob','99a83322f119bec3e3cc1056af0c4248','','google.protobuf.Empty',NULL,'2000-03-24 12:01:31.050');
INSERT INTO grain_reply VALUES('limited','bob','b7d3097e066229346d366c3f21f9a599','','google.protobuf.Empty',NULL,'2000-03-24 12:01:26.050');
INSERT INTO grain_reply VALUES('limited','bob','be950b19db761a51ac06a086fac18fac','','google.protobuf.Empty',NULL,'2000-03-24 12:01:35.050');
INSERT INTO grain_reply VALUES('limited','cy','3cbd69f1ab2e5f9ee6c722df97ec97d6','','google.protobuf.Empty',NULL,'2000-03-24 12:01:28.050');
INSERT INTO grain_reply VALUES('limited','cy','6ccff5c34366269b83ec7217f239a67b','','google.protobuf.Empty',NULL,'2000-03-24 12:01:26.050');
INSERT INTO grain_reply VALUES('limited','cy','b17e2a893621f73b90b8b91b50370c5a','','google.protobuf.Empty',NULL,'2000-03-24 12:01:32.050');
INSERT INTO grain_reply VALUES('limited','cy','f6af15ed382f108eb61f4f8aae688345','','google.protobuf.Empty',NULL,'2000-03-24 12:01:34.050');
INSERT INTO grain_reply VALUES('paused','ada','81e5176575a316c79a888d3f2aa44444','','google.protobuf.Empty',NULL,'2000-03-24 12:01:15.150');
INSERT INTO grain_reply VALUES('paused','ada','d38582f05ef57e2cea1d51dae15c1a7f','','google.protobuf.Empty',NULL,'2000-03-24 12:01:16.804');
INSERT INTO grain_reply VALUES('paused','bob','31470c322b7b746571121226dccdb63c','','google.protobuf.Empty',NULL,'2000-03-24 12:01:16.802');
INSERT INTO grain_reply VALUES('shop','door','6dcc48d8805ea4222b8746a6a2a66f53','d2670daacb3cbd74e1818ac48b4106da','string',X'73746f726564207a6fc3ab','2126-12-07 22:50:03.236');
INSERT INTO grain_reply VALUES('shop','door','be5281d824ae880eb98760f66a2fc205','d2670daacb3cbd74e1818ac48b4106da','string',X'73746f72656420616461','2126-12-07 22:50:03.235');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','04b84ba1d4f1d361b3c997cde2a41d0b','762c65a892a23879bc538b8080736455','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.account',X'7b2243656e7473223a352c224465706f73697473223a317d','2126-12-07 22:50:01.335');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','073c1634c496cdb649d1afe0a312bbb4','13caacb38e71c5fcd742f04ef5a57b8e','error',X'080c123e727063206572726f723a20636f6465203d204661696c6564507265636f6e646974696f6e2064657363203d20696e73756666696369656e742066756e64732a2b0a11676f6f676c652e7270632e537461747573121608091212696e73756666696369656e742066756e64733a00','2126-12-07 22:50:01.338');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','0b20e84baba9848393f7357c55be61cd','a68f53aebc219ad9f0534f54ff929de2','int64',X'0200000000000000','2126-12-07 22:50:01.336');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','1dd9fb612aac31eccdb1690a1ce14107','','',NULL,'2126-12-07 22:50:01.332');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','3a38a479ca737fb6b69ac804b5d8f952','18d7b574674248d58ff02ccc364f927b','google.protobuf.StringValue',X'0a05736576656e','2126-12-07 22:50:01.335');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','473287f8298dba7163a897908958f7c0','48f9750cc46dc4aee3103ee8bb18c957','string',X'68656c6c6f20796f757273656c66','2126-12-07 22:50:01.334');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','5cf46cd89515601e0d2a3cc601e9b853','40cd006d496b94854e954ebb8ddc640f','bool',X'01','2126-12-07 22:50:01.333');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','5da3a4c7f117944275b4c8629c491640','3de35689ac2f72bfbc8cffeb9b9c21f9','nil',NULL,'2126-12-07 22:50:01.336');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','ca00fccfb408989eddc401062c4d1219','c15df61061a34745994ee12a7416bd80','error',X'080c120d70656e3a20736f6c64206f75742a1e121c2a666d742e777261704572726f720a70656e3a20736f6c64206f75742a1e121c2a6572726f72732e6572726f72537472696e670a736f6c64206f75743a00','2126-12-07 22:50:01.337');
INSERT INTO grain_reply VALUES('slow','ada','cedce65b473537e0101729215ecff31d','','google.protobuf.Empty',NULL,'2000-03-24 12:06:05.000');
INSERT INTO grain_reply VALUES('slow','bob','7000a8cc928b1651459441deacf7a68b','','google.protobuf.Empty',NULL,'2000-03-24 12:06:08.598');
INSERT INTO grain_reply VALUES('slow','cy','c2c077d512eb1344b34a87328cb8ac4d','','google.protobuf.Empty',NULL,'2000-03-24 12:06:10.598');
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
INSERT INTO grain_schedule VALUES('calendar','daily','protocluster-call Run google.protobuf.StringValue CgVkYWlseQ',1,'0 9 * * *','Europe/Zurich',4546472613011714207,'2000-03-24 08:00:00.000','');
INSERT INTO grain_schedule VALUES('calendar','monthly','protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5',1,'30 12 26 * *','Asia/Kolkata',5312401253847664153,NULL,'');
INSERT INTO grain_schedule VALUES('calendar','waiting','protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n',1,'0 8 * * *','Europe/London',4744521079796239844,'2000-03-23 08:00:00.000','52c7410a8d97c2f8-de12d09800');
INSERT INTO grain_schedule VALUES('lease','zoë/''1''','protocluster-call Renew google.protobuf.StringValue CgRmbGF0',1,'','',3357965212803948464,'2020-01-27 04:05:06.000','');
CREATE TABLE grain_hold (
	id      TEXT    NOT NULL PRIMARY KEY,
	kind    TEXT    NOT NULL,
	method  TEXT    NOT NULL,
	wake    TEXT    NOT NULL,
	queued  TEXT,            -- since when it has waited for its turn; NULL if it doesn't
	crashes INTEGER NOT NULL -- consecutive attempts that have begun and not ended
) STRICT, WITHOUT ROWID;
INSERT INTO grain_hold VALUES('3FOZPXDN77RPKSIBETBM4STRVO','limited','Run','2100-02-28 12:00:27.050','2000-03-24 12:00:27.050',0);
INSERT INTO grain_hold VALUES('3XWHWUGWAZ6OEJGKAVZJBUHD33','grouped','Run','2100-02-28 12:00:57.695','2000-03-24 12:00:57.695',0);
INSERT INTO grain_hold VALUES('4JOJSX7AH54YEBNNJXFQQ22QQJ','limited','Run','2100-02-28 12:00:25.050','2000-03-24 12:00:25.050',0);
INSERT INTO grain_hold VALUES('5GL7R7FC2QVJYHBYGOPLJVJKSE','limited','Run','2100-02-28 12:00:21.050','2000-03-24 12:00:21.050',0);
INSERT INTO grain_hold VALUES('6F2DX27FLEM6IDIZIR67XNACT4','halted','Run','2100-02-28 12:00:15.347','2000-03-24 12:00:15.347',0);
INSERT INTO grain_hold VALUES('AIUVUURYFBZGU73MHFKT5AAXLP','slow','Run','2100-02-28 12:05:05.598','2000-03-24 12:05:05.598',0);
INSERT INTO grain_hold VALUES('FMBSBY2JRSYAS5QT42RVSQOIAC','paused','Run','2100-02-28 12:00:11.806','2000-03-24 12:00:11.806',0);
INSERT INTO grain_hold VALUES('HN7DAZ2OYZR6Y2KTARKWJGWN4G','halted','Run','2100-02-28 12:00:15.344','2000-03-24 12:00:15.344',0);
INSERT INTO grain_hold VALUES('KQYARMGYXVZ6VCUIAVAPDIAE6S','paused','Run','2100-02-28 12:00:11.803','2000-03-24 12:00:11.803',0);
INSERT INTO grain_hold VALUES('NUEMGSNNZRKHFHO27BWPJJICNR','limited','Run','2100-02-28 12:00:22.050','2000-03-24 12:00:22.050',0);
INSERT INTO grain_hold VALUES('OW56RJKEXHLIKR3UZPWSSYC24J','grouped','Run','2100-02-28 12:00:59.695','2000-03-24 12:00:59.695',0);
INSERT INTO grain_hold VALUES('PCJRUSDQ2LAEZZ4E7UXUDAAWCL','grouped','Run','2100-02-28 12:00:55.695','2000-03-24 12:00:55.695',0);
INSERT INTO grain_hold VALUES('RRQII5WKNARGYRJMBG343TWJMJ','fatal','Run','2000-03-22 04:19:58.417',NULL,8);
INSERT INTO grain_hold VALUES('SXZEZRGHX4LXY74Z35HHTDD3R5','limited','Run','2100-02-28 12:00:36.347','2000-03-24 12:00:36.347',0);
INSERT INTO grain_hold VALUES('WCPBCTTIRVC377OFRK6SV3OAH3','grouped','Run','2100-02-28 12:00:51.695','2000-03-24 12:00:51.695',0);
INSERT INTO grain_hold VALUES('XFTSXY5GS2NS7CEQ6T35UZP2AP','slow','Run','2100-02-28 12:05:03.598','2000-03-24 12:05:03.598',0);
INSERT INTO grain_hold VALUES('XLQMCQVDULDSST4NSK3VJJU3N5','grouped','Run','2100-02-28 12:00:53.695','2000-03-24 12:00:53.695',0);
INSERT INTO grain_hold VALUES('XSETJUEG2NVWDYFQ2E6VSNTC6X','limited','Run','2100-02-28 12:00:24.050','2000-03-24 12:00:24.050',0);
CREATE TABLE grain_pause (
	kind   TEXT NOT NULL,
	method TEXT NOT NULL, -- empty for the whole kind
	since  TEXT NOT NULL,
	PRIMARY KEY (kind, method)
) STRICT, WITHOUT ROWID;
INSERT INTO grain_pause VALUES('halted','','2000-03-24 12:00:13.806');
INSERT INTO grain_pause VALUES('paused','Run','2000-03-24 12:00:10.150');
CREATE TABLE grain_view (
	cluster TEXT    NOT NULL PRIMARY KEY,
	version INTEGER NOT NULL CHECK (version > 0), -- random, and replaced by every write
	data    BLOB    NOT NULL                      -- JSON
);
INSERT INTO grain_view VALUES('released',8063652859946386401,X'7b22636c7573746572223a224f534d3442484a33535a374350594f555053343751544a5a4a55222c2265706f6368223a313739383735373430333137302c227365616c223a224b365347423247574348483333545056435a53443433324858412d33222c226e6f6e6365223a224b365347423247574348483333545056435a53443433324858412d33222c227265766973696f6e223a322c226d6f6465223a22636f756e63696c222c226d656d62657273223a5b5d2c226265666f7265223a7b2265706f6368223a313739383735373430333036382c227365616c223a224b365347423247574348483333545056435a53443433324858412d32227d2c2270726576696f7573223a5b224b365347423247574348483333545056435a5344343332485841225d7d');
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
