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
INSERT INTO grain_state VALUES('lease','zoë/''1''',4,0,0,1968362022260912288,1,'1',3,'2027-01-01 11:07:23.190');
INSERT INTO grain_state VALUES('payer','zoë/''1''',1,0,0,6578340889953815792,0,NULL,0,'2027-01-01 11:07:23.355');
INSERT INTO grain_state VALUES('profile','zoë/''1''',3,0,0,3001728407651184382,2,'{"Name":"Zoë \"O''Neil\" 名","Number":4611686018427387905,"Tags":{"key":"AP8="},"Born":"1990-02-03T04:05:06.000000007Z"}',1,'2027-01-01 11:07:23.569');
INSERT INTO grain_state VALUES('account','zoë/''1''',6,0,0,6532028293764956486,1,'{"Cents":10,"Deposits":4}',4,'2027-01-01 11:07:23.585');
INSERT INTO grain_state VALUES('shop','zoë/''1''',9,0,0,8385999715915728668,1,'7',9,'2027-01-01 11:07:23.613');
INSERT INTO grain_state VALUES('sender','zoë/''1''',1,0,0,8872348218828579511,0,NULL,0,'2027-01-01 11:07:23.626');
INSERT INTO grain_state VALUES('protocluster.projection','projection-totals',1,0,0,2897122249370379570,1,'{"source":"account"}',1,'2027-01-01 11:07:23.638');
INSERT INTO grain_state VALUES('projection-totals','0',1,0,0,6241199085527973912,1,'{"Position":6}',1,'2027-01-01 11:07:23.641');
INSERT INTO grain_state VALUES('guestbook','zoë/''1''',1,1798801643672,18,7345270718234062511,1,'[1798801643672]',1,'2027-01-01 11:07:25.300');
INSERT INTO grain_state VALUES('user','ada',1,0,0,2288413939291627083,1,'{"Emails":["ada@example.com"],"Rank":{"Level":3,"Visits":0,"Score":1.5,"Active":false,"Code":[0,0],"Since":"0001-01-01T00:00:00Z"}}',1,'2027-01-01 11:07:25.489');
INSERT INTO grain_state VALUES('user','zoë/''1''',1,0,0,3556905132594806651,1,'{"Emails":["zoë@example.com","longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong"],"Rank":{"Level":-1,"Visits":2,"Score":-0.5,"Active":true,"Code":[0,255],"Since":"1990-02-03T04:05:06.000000007Z"}}',1,'2027-01-01 11:07:25.500');
INSERT INTO grain_state VALUES('shop','door',2,0,0,2766549360721556460,1,'2',2,'2027-01-01 11:07:25.508');
INSERT INTO grain_state VALUES('clock','zoë/''1''',1,0,0,8724058516557856412,0,NULL,0,'2027-01-01 11:07:25.513');
INSERT INTO grain_state VALUES('fatal','ada',2,953683200000,2,3993049315235559904,0,NULL,0,'2000-03-22 00:00:01.535');
INSERT INTO grain_state VALUES('fatal','x',0,953698145535,3,0,0,NULL,0,'2000-03-22 00:00:01.534');
INSERT INTO grain_state VALUES('calendar','daily',5,953899200150,7,4902530519834955325,1,'["daily","daily"]',5,'2000-03-24 12:00:01.751');
INSERT INTO grain_state VALUES('calendar','waiting',2,953899200150,3,5202873032575466866,0,NULL,0,'2000-03-23 12:00:01.761');
INSERT INTO grain_state VALUES('calendar','monthly',1,953769600000,5,2311564277041413265,0,NULL,0,'2000-03-23 00:00:01.568');
INSERT INTO grain_state VALUES('paused','ada',2,953899210150,2,632077846898422255,0,NULL,0,'2000-03-24 12:00:11.691');
INSERT INTO grain_state VALUES('paused','x',0,953899210150,3,0,0,NULL,0,'2000-03-24 12:00:11.686');
INSERT INTO grain_state VALUES('paused','bob',1,953899210150,4,1659257147850121961,0,NULL,0,'2000-03-24 12:00:11.689');
INSERT INTO grain_state VALUES('protocluster.queue','paused/Run',1,0,0,7900817353287733243,1,'{"paused":true}',1,'2000-03-24 12:00:11.690');
INSERT INTO grain_state VALUES('paused','y',0,953899210150,5,0,0,NULL,0,'2000-03-24 12:00:11.691');
INSERT INTO grain_state VALUES('protocluster.queue','paused/Run/places',1,0,0,8244813661204522444,1,'{"waiting":true,"clock":"2000-03-24T12:00:12.188197129Z"}',1,'2000-03-24 12:00:12.188');
INSERT INTO grain_state VALUES('halted','ada',2,953899213691,7,6971796363679783641,0,NULL,0,'2000-03-24 12:00:15.337');
INSERT INTO grain_state VALUES('halted','x',0,953899213691,8,0,0,NULL,0,'2000-03-24 12:00:15.332');
INSERT INTO grain_state VALUES('halted','bob',1,953899213691,9,1696616897855881893,0,NULL,0,'2000-03-24 12:00:15.335');
INSERT INTO grain_state VALUES('protocluster.queue','halted/Run',1,0,0,7725696625857419608,1,'{"paused":true}',1,'2000-03-24 12:00:15.336');
INSERT INTO grain_state VALUES('halted','y',0,953899213691,10,0,0,NULL,0,'2000-03-24 12:00:15.337');
INSERT INTO grain_state VALUES('protocluster.queue','halted/Run/places',1,0,0,664768591861856489,1,'{"waiting":true,"clock":"2000-03-24T12:00:15.834105167Z"}',1,'2000-03-24 12:00:15.834');
INSERT INTO grain_state VALUES('limited','ada',4,953899217337,4,2747849924486297,0,NULL,0,'2000-03-24 12:00:27.932');
INSERT INTO grain_state VALUES('limited','y',1,953899217337,5,3594303685351718780,1,'["finished"]',1,'2000-03-24 12:00:18.932');
INSERT INTO grain_state VALUES('protocluster.queue','limited/Run/places',3,0,0,2846111218148257758,1,'{"members":{"MIJB7IA7AH3VHK4OTVPXQQ7RA5":{"epoch":953899217337,"serial":5,"limit":{"perSecond":0.001}}},"waiting":true,"lastStart":"2000-03-24T12:00:18.932060618Z","refund":{"member":"MIJB7IA7AH3VHK4OTVPXQQ7RA5","serial":1},"clock":"2000-03-24T12:00:20.932060618Z"}',3,'2000-03-24 12:00:20.932');
INSERT INTO grain_state VALUES('limited','bob',4,953899217337,9,267314684034268398,0,NULL,0,'2000-03-24 12:00:29.932');
INSERT INTO grain_state VALUES('limited','cy',4,953899217337,10,2025863381198925301,0,NULL,0,'2000-03-24 12:00:28.932');
INSERT INTO grain_state VALUES('protocluster.queue','limited/Run',1,0,0,3918954659910860357,1,'{"lastStart":"2000-03-24T12:00:18.932060618Z"}',1,'2000-03-24 12:00:20.932');
INSERT INTO grain_state VALUES('limited','z',0,953899217337,11,0,0,NULL,0,'2000-03-24 12:00:21.932');
INSERT INTO grain_state VALUES('limited','x',0,953899217337,12,0,0,NULL,0,'2000-03-24 12:00:23.932');
INSERT INTO grain_state VALUES('grouped','ada',7,953899245932,3,6081918766369415434,0,NULL,0,'2000-03-24 12:00:59.480');
INSERT INTO grain_state VALUES('grouped','a/1',0,953899245932,4,0,0,NULL,0,'2000-03-24 12:00:47.480');
INSERT INTO grain_state VALUES('protocluster.queue','grouped/Run/places',4,0,0,4410202354488668951,1,'{"members":{"5DLCBLAZWRMRUPWCYAR4VWS2Y6":{"epoch":953899245932,"serial":18,"limit":{"inProgress":3,"perGroup":2},"places":{"a":2,"b":1},"unqueued":2}},"waiting":true,"lastStart":"2000-03-24T12:00:55.480989109Z","clock":"2000-03-24T12:00:55.480989109Z"}',4,'2000-03-24 12:00:55.480');
INSERT INTO grain_state VALUES('grouped','a/2',0,953899245932,9,0,0,NULL,0,'2000-03-24 12:00:49.480');
INSERT INTO grain_state VALUES('grouped','a/3',0,953899245932,10,0,0,NULL,0,'2000-03-24 12:00:51.480');
INSERT INTO grain_state VALUES('grouped','a/4',0,953899245932,11,0,0,NULL,0,'2000-03-24 12:00:53.480');
INSERT INTO grain_state VALUES('grouped','b/1',0,953899245932,12,0,0,NULL,0,'2000-03-24 12:00:55.480');
INSERT INTO grain_state VALUES('grouped','b/2',0,953899245932,13,0,0,NULL,0,'2000-03-24 12:00:57.480');
INSERT INTO grain_state VALUES('grouped','c/1',0,953899245932,14,0,0,NULL,0,'2000-03-24 12:00:59.480');
INSERT INTO grain_state VALUES('slow','ada',1,953899500000,6,8821649220913254371,0,NULL,0,'2000-03-24 12:05:01.620');
INSERT INTO grain_state VALUES('slow','x',1,953899500000,7,3807303062861280622,1,'["e83f4979ae6e4d3573e28badd13ae228"]',1,'2000-03-24 12:05:01.620');
INSERT INTO grain_state VALUES('protocluster.queue','slow/Run/places',3,0,0,4275137149108750007,1,'{"members":{"3752PLG6HRDIOGYUGUR3Y4N5WU":{"epoch":953899500000,"serial":5,"limit":{"perSecond":0.008333333333333333}}},"waiting":true,"lastStart":"2000-03-24T12:05:01.620924753Z","refund":{"member":"3752PLG6HRDIOGYUGUR3Y4N5WU","serial":1},"clock":"2000-03-24T12:05:03.620924753Z"}',3,'2000-03-24 12:05:03.620');
INSERT INTO grain_state VALUES('slow','bob',1,953899500000,9,7730302685402712987,0,NULL,0,'2000-03-24 12:05:03.620');
INSERT INTO grain_state VALUES('protocluster.queue','slow/Run',1,0,0,4253165788146935465,1,'{"lastStart":"2000-03-24T12:05:01.620924753Z"}',1,'2000-03-24 12:05:03.620');
INSERT INTO grain_state VALUES('slow','cy',1,953899500000,10,1520983304190861271,0,NULL,0,'2000-03-24 12:05:05.620');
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
INSERT INTO grain_event VALUES(1,'account','zoë/''1''',1,1,'{"Cents":1}','2027-01-01 11:07:23.574');
INSERT INTO grain_event VALUES(2,'account','zoë/''1''',2,1,'{"Cents":2}','2027-01-01 11:07:23.577');
INSERT INTO grain_event VALUES(3,'account','zoë/''1''',3,1,'{"Cents":3}','2027-01-01 11:07:23.578');
INSERT INTO grain_event VALUES(4,'account','zoë/''1''',4,1,'{"Cents":4}','2027-01-01 11:07:23.580');
INSERT INTO grain_event VALUES(5,'account','zoë/''1''',5,1,'{"Cents":5}','2027-01-01 11:07:23.584');
INSERT INTO grain_event VALUES(6,'account','zoë/''1''',6,1,'{"Cents":6}','2027-01-01 11:07:23.585');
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
INSERT INTO grain_reminder VALUES('lease','zoë/''1''','protocluster-call Renew google.protobuf.StringValue CgRmbGF0',5704417140324199289,21,'2189-12-16 04:05:06.000',946080000000,0,'2189-12-16 04:05:06.000');
INSERT INTO grain_reminder VALUES('profile','zoë/''1''','once',8946234764217624810,28,'1990-02-03 04:05:06.000',0,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('profile','zoë/''1''','yearly',7016819284910751948,28,'1990-02-03 04:05:06.000',31536000000,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.StringValue CghvbmNlIOWQjQ',7077828108150651334,9,'1990-02-03 04:05:06.000',0,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.StringValue CghyZXBlYXRlZA',8448643228371645880,9,'1990-02-03 04:05:06.000',3153600000000,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.Int64Value CAc',2516904959300289086,9,'2126-12-08 11:07:25.513',0,0,'2126-12-08 11:07:25.513');
INSERT INTO grain_reminder VALUES('calendar','monthly','protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5',4823762791078360721,29,'2000-03-26 07:00:00.000',0,0,'2000-03-26 07:00:00.000');
INSERT INTO grain_reminder VALUES('calendar','waiting','protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n',8234145835951001139,15,'2000-03-24 08:00:00.000',0,0,'2000-03-24 12:00:55.460');
INSERT INTO grain_reminder VALUES('calendar','daily','protocluster-call Run google.protobuf.StringValue CgVkYWlseQ',5001736864580727669,17,'2000-03-25 08:00:00.000',0,0,'2000-03-25 08:00:00.000');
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
INSERT INTO grain_outbox VALUES(1,'53F74YSVIA3INCMSYL7RAMG4J3','payer','zoë/''1''','payer','zoë/''1''','','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit',X'7b2243656e7473223a397d','2027-01-01 11:07:23.355',0,'1990-02-03 04:05:06.000',1,'provider is down [failing since 1990-02-03T04:05:06.000000007Z until 2090-01-09T04:05:06.000000007Z]','');
INSERT INTO grain_outbox VALUES(2,'VSSBAC4ACURN722X6DRTULTDNV','sender','zoë/''1''','receiver','zoë/''1''','','string',X'77616974696e67','2027-01-01 11:07:23.626',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(3,'DMA4FFPSWTOFMHMSOKKC2B2NGI','sender','zoë/''1''','receiver','zoë/''1''','','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit',X'7b2243656e7473223a357d','2027-01-01 11:07:23.626',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(4,'FKLBV4RITNDHW2LRAQADUT6DI3','sender','zoë/''1''','receiver','zoë/''1''','','google.protobuf.StringValue',X'0a0772657472696564','2027-01-01 11:07:23.626',0,'1990-02-03 04:05:06.000',3,'busy','');
INSERT INTO grain_outbox VALUES(5,'YEI6Z64D2PI2NK2YFQAHBLX75R','sender','zoë/''1''','receiver','zoë/''1''','','string',X'7061726b6564','2027-01-01 11:07:23.626',0,NULL,10,'broken','');
INSERT INTO grain_outbox VALUES(6,'2RAKL2TRWB4URXII6EC5R7QANH','sender','zoë/''1''','receiver','zoë/''1''','','string',X'68656c64206261636b','2027-01-01 11:07:23.626',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(7,'7ZZXQ52MKFBRNWZOSEBFTPMTSY','sender','zoë/''1''','receiver','zoë/''1''','','string',X'64656c61796564','2027-01-01 11:07:24.626',1,'1990-02-03 04:05:06.000',0,'','');
INSERT INTO grain_outbox VALUES(8,'YOD7IXO2JNGP5GXKLIOSKGBTBP','sender','zoë/''1''','receiver','zoë/''1''','','string',X'6e6f7420647565','2126-12-08 11:07:23.626',1,'2126-12-08 11:07:23.626',0,'','');
INSERT INTO grain_outbox VALUES(9,'FMMGAWZKB3EAXLEJKIUNXZME7P','fatal','ada','fatal','x','Run','google.protobuf.StringValue',X'0a05666174616c','2000-03-22 00:00:01.534',0,'2000-03-22 04:33:53.043',1,'the latest attempt is still running, or its member has crashed','');
INSERT INTO grain_outbox VALUES(10,'S2YCLNOT3EEV2JJK3LOB5W7V3R','fatal','ada','fatal','x','Run','google.protobuf.StringValue',X'0a046e657874','2000-03-22 00:00:01.534',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(11,'dcc1106ca06d1b9-de12d09800','calendar','waiting','calendar','waiting','Run','google.protobuf.StringValue',X'0a0777616974696e67','2000-03-23 08:00:00.000',1,'2000-03-24 18:08:06.732',2,'provider is down [failing since 2000-03-23T12:00:01.761Z until 2000-03-30T12:00:01.761Z]','');
INSERT INTO grain_outbox VALUES(12,'QN25A4JIAMPZIQUY7P6BWFOJOX','paused','ada','paused','x','Run','google.protobuf.StringValue',X'0a056669727374','2000-03-24 12:00:11.686',0,'2100-02-28 12:00:11.686',1,'','');
INSERT INTO grain_outbox VALUES(13,'AEWSHQ2E76ID5AQGINDBRWTSNF','paused','bob','paused','y','Run','google.protobuf.StringValue',X'0a056170617274','2000-03-24 12:00:11.687',0,'2100-02-28 12:00:11.691',1,'','');
INSERT INTO grain_outbox VALUES(14,'Q4K5VXJCTP4AQ7ZJD7XHC7GKNR','paused','ada','paused','x','Run','google.protobuf.StringValue',X'0a067365636f6e64','2000-03-24 12:00:11.689',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(15,'NGO4NBPN7SJJFNEPIAPQLPDDAU','halted','ada','halted','x','Run','google.protobuf.StringValue',X'0a056669727374','2000-03-24 12:00:15.332',0,'2100-02-28 12:00:15.332',1,'','');
INSERT INTO grain_outbox VALUES(16,'Z6CKG3Z7EIT4AD5OYL4TMDT3TD','halted','bob','halted','y','Run','google.protobuf.StringValue',X'0a056170617274','2000-03-24 12:00:15.333',0,'2100-02-28 12:00:15.337',1,'','');
INSERT INTO grain_outbox VALUES(17,'JHQUVLYHVP3EFB3M6SOHVDQV6B','halted','ada','halted','x','Run','google.protobuf.StringValue',X'0a067365636f6e64','2000-03-24 12:00:15.335',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(18,'OPLYVQXJN4WFESEC7YWUNONRRC','limited','bob','limited','z','Run','google.protobuf.StringValue',X'0a0764656c61796564','2000-03-24 12:00:35.932',1,'2100-02-28 12:00:36.337',0,'','');
INSERT INTO grain_outbox VALUES(19,'TPQ7LN34AN2KYKI747E4X4EH73','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792031','2000-03-24 12:00:20.932',0,'2100-02-28 12:00:20.932',1,'','');
INSERT INTO grain_outbox VALUES(20,'2VEXRUNBH67XKWGSJE3GBE3K2D','limited','ada','limited','z','Run','google.protobuf.StringValue',X'0a076164612d7a2031','2000-03-24 12:00:21.932',0,'2100-02-28 12:00:21.932',1,'','');
INSERT INTO grain_outbox VALUES(21,'MJ6XJEJB2A2MTEI73H4WIOG4WS','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792032','2000-03-24 12:00:22.932',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(22,'U3P375IB34JTUX2IDCN7OVKNU2','limited','bob','limited','x','Run','google.protobuf.StringValue',X'0a07626f622d782031','2000-03-24 12:00:23.932',0,'2100-02-28 12:00:23.932',1,'','');
INSERT INTO grain_outbox VALUES(23,'4C4ZYFWSYYBCWKRQTT2SYEUZKU','limited','ada','limited','y','Run','google.protobuf.StringValue',X'0a076164612d792031','2000-03-24 12:00:24.932',0,'2100-02-28 12:00:24.932',1,'','');
INSERT INTO grain_outbox VALUES(24,'FXVR6APPPQEJRMSK2BVW2MCLLT','limited','bob','limited','x','Other','google.protobuf.StringValue',X'0a07626f622d782032','2000-03-24 12:00:25.932',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(25,'HF6ZQDEEIQPWEMNYJKUWR7TMIQ','limited','cy','limited','x','Run','google.protobuf.StringValue',X'0a0663792d782031','2000-03-24 12:00:26.932',0,'2100-02-28 12:00:26.932',1,'','');
INSERT INTO grain_outbox VALUES(26,'4BJVTI27YRPLV37YLYR7MOLQ4E','limited','ada','limited','y','Run','google.protobuf.StringValue',X'0a076164612d792032','2000-03-24 12:00:27.932',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(27,'44OPIY56GGLQIDL3EKYT3QZJMI','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792033','2000-03-24 12:00:28.932',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(28,'V67RBGZ65NKEWB7GMTBHHV3JUM','limited','bob','limited','x','Run','google.protobuf.StringValue',X'0a07626f622d782033','2000-03-24 12:00:29.932',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(29,'W3GXOCTPNU7W6LCOGRVFX3UP53','grouped','ada','grouped','a/1','Run','google.protobuf.StringValue',X'0a03612f31','2000-03-24 12:00:47.480',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(30,'NG67XN4J4DA2YI5XB7QBPP5R3E','grouped','ada','grouped','a/2','Run','google.protobuf.StringValue',X'0a03612f32','2000-03-24 12:00:49.480',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(31,'D6DZZHMRVIYQAMRO333UJB2AB7','grouped','ada','grouped','a/3','Run','google.protobuf.StringValue',X'0a03612f33','2000-03-24 12:00:51.480',0,'2100-02-28 12:00:51.480',1,'','');
INSERT INTO grain_outbox VALUES(32,'BZZCTX3GA2VRYUDJBAQYJQYRLG','grouped','ada','grouped','a/4','Run','google.protobuf.StringValue',X'0a03612f34','2000-03-24 12:00:53.480',0,'2100-02-28 12:00:53.480',1,'','');
INSERT INTO grain_outbox VALUES(33,'QVVHNXZNF3JK5H3B4RPBCTFJDW','grouped','ada','grouped','b/1','Run','google.protobuf.StringValue',X'0a03622f31','2000-03-24 12:00:55.480',0,'2100-02-28 12:00:55.480',1,'','');
INSERT INTO grain_outbox VALUES(34,'KHVYCRPU3ZAET664MKN43KCCV3','grouped','ada','grouped','b/2','Run','google.protobuf.StringValue',X'0a03622f32','2000-03-24 12:00:57.480',0,'2100-02-28 12:00:57.480',1,'','');
INSERT INTO grain_outbox VALUES(35,'FSOZIXLI436I56QOTRJYXIDCBQ','grouped','ada','grouped','c/1','Run','google.protobuf.StringValue',X'0a03632f31','2000-03-24 12:00:59.480',0,'2100-02-28 12:00:59.480',1,'','');
INSERT INTO grain_outbox VALUES(36,'YFOIYZUF7BHQKZBNP6RLUXPGKM','slow','bob','slow','x','Run','google.protobuf.StringValue',X'0a203162303665313035663830386166316166656337663038343238623865393831','2000-03-24 12:05:03.620',0,'2100-02-28 12:05:03.620',1,'','00-1b06e105f808af1afec7f08428b8e981-912a06f9ecc9e35f-01');
INSERT INTO grain_outbox VALUES(37,'UCMWS3UVMG4NUMI2XTJAYGYOZ5','slow','cy','slow','x','Run','google.protobuf.StringValue',X'0a206266643637393130356665333137343532643964353162366331306463343535','2000-03-24 12:05:05.620',0,'2100-02-28 12:05:05.620',1,'','00-bfd679105fe317452d9d51b6c10dc455-04b756fa6bb0a664-01');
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
INSERT INTO grain_reply VALUES('grouped','ada','3a50911887e09fd0237d80eb7cdb41dc','','google.protobuf.Empty',NULL,'2000-03-24 12:02:02.480');
INSERT INTO grain_reply VALUES('grouped','ada','3f46887f0ba2611c2b1351e290d9db9d','','google.protobuf.Empty',NULL,'2000-03-24 12:01:50.932');
INSERT INTO grain_reply VALUES('grouped','ada','4027b18cfec8b94d997cbe3caba579d3','','google.protobuf.Empty',NULL,'2000-03-24 12:01:56.480');
INSERT INTO grain_reply VALUES('grouped','ada','7381e019355ac8d61e9ccaceb924e80a','','google.protobuf.Empty',NULL,'2000-03-24 12:02:04.480');
INSERT INTO grain_reply VALUES('grouped','ada','c23f41bd6a19f877baf46cf13e6ff4ac','','google.protobuf.Empty',NULL,'2000-03-24 12:01:54.480');
INSERT INTO grain_reply VALUES('grouped','ada','c4f27c09f53b9f47ba323478e792675b','','google.protobuf.Empty',NULL,'2000-03-24 12:01:58.480');
INSERT INTO grain_reply VALUES('grouped','ada','ea8c5a416e2fd56339e892eade85b99b','','google.protobuf.Empty',NULL,'2000-03-24 12:02:00.480');
INSERT INTO grain_reply VALUES('halted','ada','343f646117b7eb425757e8974806d747','','google.protobuf.Empty',NULL,'2000-03-24 12:01:18.691');
INSERT INTO grain_reply VALUES('halted','ada','3a0b8070124d6d2c49e74f5c43c8a5ed','','google.protobuf.Empty',NULL,'2000-03-24 12:01:20.335');
INSERT INTO grain_reply VALUES('halted','bob','bfab86a601727010a0a66c6fbd91adc1','','google.protobuf.Empty',NULL,'2000-03-24 12:01:20.332');
INSERT INTO grain_reply VALUES('limited','ada','02e57f0e4cca509d2f090a45d83ef773','','google.protobuf.Empty',NULL,'2000-03-24 12:01:29.932');
INSERT INTO grain_reply VALUES('limited','ada','3bc4e3e3710291fb5899bd1a614f1703','','google.protobuf.Empty',NULL,'2000-03-24 12:01:26.932');
INSERT INTO grain_reply VALUES('limited','ada','62b1e492f1ffd2b2a7103604862e6109','','google.protobuf.Empty',NULL,'2000-03-24 12:01:22.337');
INSERT INTO grain_reply VALUES('limited','ada','fa1732224fc03a8aa0ff712726c6500f','','google.protobuf.Empty',NULL,'2000-03-24 12:01:32.932');
INSERT INTO grain_reply VALUES('limited','bob','3e9311b9f029012c280ae1da885b49e7','','google.protobuf.Empty',NULL,'2000-03-24 12:01:30.932');
INSERT INTO grain_reply VALUES('limited','bob','409a5d323a5664cf4c589052ac22fb3d','','google.protobuf.Empty',NULL,'2000-03-24 12:01:34.932');
INSERT INTO grain_reply VALUES('limited','bob','98b5a4146a41a03f942dfce5572bb669','','google.protobuf.Empty',NULL,'2000-03-24 12:01:25.932');
INSERT INTO grain_reply VALUES('limited','bob','f9b6f1716f20e56e2d48e7750f4c45a2','','google.protobuf.Empty',NULL,'2000-03-24 12:01:28.932');
INSERT INTO grain_reply VALUES('limited','cy','187fafbbc6ab6a19b0c652470c8b9990','','google.protobuf.Empty',NULL,'2000-03-24 12:01:25.932');
INSERT INTO grain_reply VALUES('limited','cy','19047a038e6fd28be3805167b067974d','','google.protobuf.Empty',NULL,'2000-03-24 12:01:31.932');
INSERT INTO grain_reply VALUES('limited','cy','6753a5412a6c1483b583c98ad8565ff3','','google.protobuf.Empty',NULL,'2000-03-24 12:01:33.932');
INSERT INTO grain_reply VALUES('limited','cy','db851f7dabb6733e798fa038a4c9d4c4','','google.protobuf.Empty',NULL,'2000-03-24 12:01:27.932');
INSERT INTO grain_reply VALUES('paused','ada','3129866b98f18e0152818fe0b6a8c649','','google.protobuf.Empty',NULL,'2000-03-24 12:01:16.689');
INSERT INTO grain_reply VALUES('paused','ada','5215d5f7208e19dfa9d27ef099cf9600','','google.protobuf.Empty',NULL,'2000-03-24 12:01:15.150');
INSERT INTO grain_reply VALUES('paused','bob','70cd8cfb2d8b345d67a6583227ce6744','','google.protobuf.Empty',NULL,'2000-03-24 12:01:16.686');
INSERT INTO grain_reply VALUES('shop','door','6dcc48d8805ea4222b8746a6a2a66f53','d2670daacb3cbd74e1818ac48b4106da','string',X'73746f726564207a6fc3ab','2126-12-08 11:07:25.508');
INSERT INTO grain_reply VALUES('shop','door','be5281d824ae880eb98760f66a2fc205','d2670daacb3cbd74e1818ac48b4106da','string',X'73746f72656420616461','2126-12-08 11:07:25.506');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','04b84ba1d4f1d361b3c997cde2a41d0b','762c65a892a23879bc538b8080736455','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.account',X'7b2243656e7473223a352c224465706f73697473223a317d','2126-12-08 11:07:23.598');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','073c1634c496cdb649d1afe0a312bbb4','13caacb38e71c5fcd742f04ef5a57b8e','error',X'080c123e727063206572726f723a20636f6465203d204661696c6564507265636f6e646974696f6e2064657363203d20696e73756666696369656e742066756e64732a2b0a11676f6f676c652e7270632e537461747573121608091212696e73756666696369656e742066756e64733a00','2126-12-08 11:07:23.607');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','0b20e84baba9848393f7357c55be61cd','a68f53aebc219ad9f0534f54ff929de2','int64',X'0200000000000000','2126-12-08 11:07:23.601');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','1dd9fb612aac31eccdb1690a1ce14107','','',NULL,'2126-12-08 11:07:23.588');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','3a38a479ca737fb6b69ac804b5d8f952','18d7b574674248d58ff02ccc364f927b','google.protobuf.StringValue',X'0a05736576656e','2126-12-08 11:07:23.600');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','473287f8298dba7163a897908958f7c0','48f9750cc46dc4aee3103ee8bb18c957','string',X'68656c6c6f20796f757273656c66','2126-12-08 11:07:23.595');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','5cf46cd89515601e0d2a3cc601e9b853','40cd006d496b94854e954ebb8ddc640f','bool',X'01','2126-12-08 11:07:23.593');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','5da3a4c7f117944275b4c8629c491640','3de35689ac2f72bfbc8cffeb9b9c21f9','nil',NULL,'2126-12-08 11:07:23.605');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','ca00fccfb408989eddc401062c4d1219','c15df61061a34745994ee12a7416bd80','error',X'080c120d70656e3a20736f6c64206f75742a1e121c2a666d742e777261704572726f720a70656e3a20736f6c64206f75742a1e121c2a6572726f72732e6572726f72537472696e670a736f6c64206f75743a00','2126-12-08 11:07:23.606');
INSERT INTO grain_reply VALUES('slow','ada','fe20d0e286a5da8b8fd8114db8a2cd70','','google.protobuf.Empty',NULL,'2000-03-24 12:06:05.000');
INSERT INTO grain_reply VALUES('slow','bob','d9c54514ce32190960f6737882ad0ed9','','google.protobuf.Empty',NULL,'2000-03-24 12:06:08.620');
INSERT INTO grain_reply VALUES('slow','cy','099b6ecd526e9fd8ad043e4ff3a57724','','google.protobuf.Empty',NULL,'2000-03-24 12:06:10.620');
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
INSERT INTO grain_schedule VALUES('calendar','daily','protocluster-call Run google.protobuf.StringValue CgVkYWlseQ',1,'0 9 * * *','Europe/Zurich',5001736864580727669,'2000-03-24 08:00:00.000','');
INSERT INTO grain_schedule VALUES('calendar','monthly','protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5',1,'30 12 26 * *','Asia/Kolkata',4823762791078360721,NULL,'');
INSERT INTO grain_schedule VALUES('calendar','waiting','protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n',1,'0 8 * * *','Europe/London',8234145835951001139,'2000-03-23 08:00:00.000','dcc1106ca06d1b9-de12d09800');
INSERT INTO grain_schedule VALUES('lease','zoë/''1''','protocluster-call Renew google.protobuf.StringValue CgRmbGF0',1,'','',5704417140324199289,'2020-01-27 04:05:06.000','');
CREATE TABLE grain_hold (
	id      TEXT    NOT NULL PRIMARY KEY,
	kind    TEXT    NOT NULL,
	method  TEXT    NOT NULL,
	wake    TEXT    NOT NULL,
	queued  TEXT,            -- since when it has waited for its turn; NULL if it doesn't
	crashes INTEGER NOT NULL -- consecutive attempts that have begun and not ended
) STRICT, WITHOUT ROWID;
INSERT INTO grain_hold VALUES('2VEXRUNBH67XKWGSJE3GBE3K2D','limited','Run','2100-02-28 12:00:21.932','2000-03-24 12:00:21.932',0);
INSERT INTO grain_hold VALUES('4C4ZYFWSYYBCWKRQTT2SYEUZKU','limited','Run','2100-02-28 12:00:24.932','2000-03-24 12:00:24.932',0);
INSERT INTO grain_hold VALUES('53F74YSVIA3INCMSYL7RAMG4J3','payer','','2027-01-01 11:07:26.736',NULL,1);
INSERT INTO grain_hold VALUES('AEWSHQ2E76ID5AQGINDBRWTSNF','paused','Run','2100-02-28 12:00:11.691','2000-03-24 12:00:11.691',0);
INSERT INTO grain_hold VALUES('BZZCTX3GA2VRYUDJBAQYJQYRLG','grouped','Run','2100-02-28 12:00:53.480','2000-03-24 12:00:53.480',0);
INSERT INTO grain_hold VALUES('D6DZZHMRVIYQAMRO333UJB2AB7','grouped','Run','2100-02-28 12:00:51.480','2000-03-24 12:00:51.480',0);
INSERT INTO grain_hold VALUES('FMMGAWZKB3EAXLEJKIUNXZME7P','fatal','Run','2000-03-22 04:33:53.043',NULL,8);
INSERT INTO grain_hold VALUES('FSOZIXLI436I56QOTRJYXIDCBQ','grouped','Run','2100-02-28 12:00:59.480','2000-03-24 12:00:59.480',0);
INSERT INTO grain_hold VALUES('HF6ZQDEEIQPWEMNYJKUWR7TMIQ','limited','Run','2100-02-28 12:00:26.932','2000-03-24 12:00:26.932',0);
INSERT INTO grain_hold VALUES('KHVYCRPU3ZAET664MKN43KCCV3','grouped','Run','2100-02-28 12:00:57.480','2000-03-24 12:00:57.480',0);
INSERT INTO grain_hold VALUES('NGO4NBPN7SJJFNEPIAPQLPDDAU','halted','Run','2100-02-28 12:00:15.332','2000-03-24 12:00:15.332',0);
INSERT INTO grain_hold VALUES('OPLYVQXJN4WFESEC7YWUNONRRC','limited','Run','2100-02-28 12:00:36.337','2000-03-24 12:00:36.337',0);
INSERT INTO grain_hold VALUES('QN25A4JIAMPZIQUY7P6BWFOJOX','paused','Run','2100-02-28 12:00:11.686','2000-03-24 12:00:11.686',0);
INSERT INTO grain_hold VALUES('QVVHNXZNF3JK5H3B4RPBCTFJDW','grouped','Run','2100-02-28 12:00:55.480','2000-03-24 12:00:55.480',0);
INSERT INTO grain_hold VALUES('TPQ7LN34AN2KYKI747E4X4EH73','limited','Run','2100-02-28 12:00:20.932','2000-03-24 12:00:20.932',0);
INSERT INTO grain_hold VALUES('U3P375IB34JTUX2IDCN7OVKNU2','limited','Run','2100-02-28 12:00:23.932','2000-03-24 12:00:23.932',0);
INSERT INTO grain_hold VALUES('UCMWS3UVMG4NUMI2XTJAYGYOZ5','slow','Run','2100-02-28 12:05:05.620','2000-03-24 12:05:05.620',0);
INSERT INTO grain_hold VALUES('YFOIYZUF7BHQKZBNP6RLUXPGKM','slow','Run','2100-02-28 12:05:03.620','2000-03-24 12:05:03.620',0);
INSERT INTO grain_hold VALUES('Z6CKG3Z7EIT4AD5OYL4TMDT3TD','halted','Run','2100-02-28 12:00:15.337','2000-03-24 12:00:15.337',0);
CREATE TABLE grain_pause (
	kind   TEXT NOT NULL,
	method TEXT NOT NULL, -- empty for the whole kind
	since  TEXT NOT NULL,
	PRIMARY KEY (kind, method)
) STRICT, WITHOUT ROWID;
INSERT INTO grain_pause VALUES('halted','','2000-03-24 12:00:13.691');
INSERT INTO grain_pause VALUES('paused','Run','2000-03-24 12:00:10.150');
CREATE TABLE grain_view (
	cluster TEXT    NOT NULL PRIMARY KEY,
	version INTEGER NOT NULL CHECK (version > 0), -- random, and replaced by every write
	data    BLOB    NOT NULL                      -- JSON
);
INSERT INTO grain_view VALUES('released',752312026236326369,X'7b22636c7573746572223a224954494b4d36364953484236425146594c504a52505245553548222c2265706f6368223a313739383830313634353430352c227365616c223a223733474342524b4242584f4c5a524a535a374a4f59494f5a32482d33222c226e6f6e6365223a223733474342524b4242584f4c5a524a535a374a4f59494f5a32482d33222c227265766973696f6e223a322c226d6f6465223a22636f756e63696c222c226d656d62657273223a5b5d2c226265666f7265223a7b2265706f6368223a313739383830313634353330322c227365616c223a223733474342524b4242584f4c5a524a535a374a4f59494f5a32482d32227d2c2270726576696f7573223a5b223733474342524b4242584f4c5a524a535a374a4f59494f5a3248225d7d');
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
