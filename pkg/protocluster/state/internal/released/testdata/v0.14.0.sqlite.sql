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
INSERT INTO grain_state VALUES('lease','zoë/''1''',4,0,0,7466206217175436671,1,'1',3,'2027-01-03 11:39:35.220');
INSERT INTO grain_state VALUES('payer','zoë/''1''',1,0,0,7348302304076752016,0,NULL,0,'2027-01-03 11:39:35.378');
INSERT INTO grain_state VALUES('profile','zoë/''1''',3,0,0,7015386477010021644,2,'{"Name":"Zoë \"O''Neil\" 名","Number":4611686018427387905,"Tags":{"key":"AP8="},"Born":"1990-02-03T04:05:06.000000007Z"}',1,'2027-01-03 11:39:35.564');
INSERT INTO grain_state VALUES('account','zoë/''1''',6,0,0,6532028293762669972,1,'{"Cents":10,"Deposits":4}',4,'2027-01-03 11:39:35.579');
INSERT INTO grain_state VALUES('shop','zoë/''1''',9,0,0,714681007843609745,1,'7',9,'2027-01-03 11:39:35.607');
INSERT INTO grain_state VALUES('sender','zoë/''1''',1,0,0,6302914134219224194,0,NULL,0,'2027-01-03 11:39:35.615');
INSERT INTO grain_state VALUES('protocluster.projection','projection-totals',1,0,0,4621063428875124645,1,'{"source":"account"}',1,'2027-01-03 11:39:35.624');
INSERT INTO grain_state VALUES('projection-totals','0',1,0,0,5502069377828278338,1,'{"Position":6}',1,'2027-01-03 11:39:35.627');
INSERT INTO grain_state VALUES('guestbook','zoë/''1''',1,1798976375653,2,3416675154591056666,1,'[1798976375653]',1,'2027-01-03 11:39:37.176');
INSERT INTO grain_state VALUES('user','zoë/''1''',1,0,0,3758123418063335315,1,'{"Emails":["zoë@example.com","longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong"],"Rank":{"Level":-1,"Visits":2,"Score":-0.5,"Active":true,"Code":[0,255],"Since":"1990-02-03T04:05:06.000000007Z"}}',1,'2027-01-03 11:39:37.357');
INSERT INTO grain_state VALUES('user','ada',1,0,0,8094262202879942644,1,'{"Emails":["ada@example.com"],"Rank":{"Level":3,"Visits":0,"Score":1.5,"Active":false,"Code":[0,0],"Since":"0001-01-01T00:00:00Z"}}',1,'2027-01-03 11:39:37.360');
INSERT INTO grain_state VALUES('shop','door',2,0,0,237101153549032484,1,'2',2,'2027-01-03 11:39:37.369');
INSERT INTO grain_state VALUES('clock','zoë/''1''',1,0,0,2077103119152231816,0,NULL,0,'2027-01-03 11:39:37.374');
INSERT INTO grain_state VALUES('fatal','ada',2,953683200000,1,3870008312696948662,0,NULL,0,'2000-03-22 00:00:01.562');
INSERT INTO grain_state VALUES('fatal','x',0,953698145562,3,0,0,NULL,0,'2000-03-22 00:00:01.563');
INSERT INTO grain_state VALUES('calendar','daily',5,953899200150,5,3734913624176362337,1,'["daily","daily"]',5,'2000-03-24 12:00:01.770');
INSERT INTO grain_state VALUES('calendar','waiting',2,953899200150,2,551347546264042221,0,NULL,0,'2000-03-23 12:00:01.692');
INSERT INTO grain_state VALUES('calendar','monthly',1,953769600000,5,2334741069501943300,0,NULL,0,'2000-03-23 00:00:01.536');
INSERT INTO grain_state VALUES('paused','ada',2,953899210150,2,2743518231983414089,0,NULL,0,'2000-03-24 12:00:11.747');
INSERT INTO grain_state VALUES('paused','bob',1,953899210150,3,1123398614359301564,0,NULL,0,'2000-03-24 12:00:11.745');
INSERT INTO grain_state VALUES('paused','x',0,953899210150,4,0,0,NULL,0,'2000-03-24 12:00:11.744');
INSERT INTO grain_state VALUES('paused','y',0,953899210150,5,0,0,NULL,0,'2000-03-24 12:00:11.747');
INSERT INTO grain_state VALUES('protocluster.queue','paused/Run',1,0,0,6534200445980267248,1,'{"paused":true}',1,'2000-03-24 12:00:11.748');
INSERT INTO grain_state VALUES('protocluster.queue','paused/Run/places',1,0,0,8374788467199740599,1,'{"waiting":true,"clock":"2000-03-24T12:00:12.246617576Z"}',1,'2000-03-24 12:00:12.246');
INSERT INTO grain_state VALUES('halted','ada',2,953899213747,6,8053904414023307332,0,NULL,0,'2000-03-24 12:00:15.369');
INSERT INTO grain_state VALUES('halted','bob',1,953899213747,7,2430243799507270639,0,NULL,0,'2000-03-24 12:00:15.367');
INSERT INTO grain_state VALUES('halted','x',0,953899213747,8,0,0,NULL,0,'2000-03-24 12:00:15.366');
INSERT INTO grain_state VALUES('halted','y',0,953899213747,9,0,0,NULL,0,'2000-03-24 12:00:15.369');
INSERT INTO grain_state VALUES('protocluster.queue','halted/Run',1,0,0,2018295702894018829,1,'{"paused":true}',1,'2000-03-24 12:00:15.370');
INSERT INTO grain_state VALUES('protocluster.queue','halted/Run/places',1,0,0,221809818586091823,1,'{"waiting":true,"clock":"2000-03-24T12:00:15.868648173Z"}',1,'2000-03-24 12:00:15.868');
INSERT INTO grain_state VALUES('limited','ada',4,953899217369,7,8835427597497919546,0,NULL,0,'2000-03-24 12:00:28.041');
INSERT INTO grain_state VALUES('limited','y',1,953899217369,8,8541070428289827654,1,'["finished"]',1,'2000-03-24 12:00:19.041');
INSERT INTO grain_state VALUES('protocluster.queue','limited/Run/places',3,0,0,3247670533672108685,1,'{"members":{"3FPSP4CHZ7GCT4M6JKQV74NLZ5":{"epoch":953899217369,"serial":5,"limit":{"perSecond":0.001}}},"waiting":true,"lastStart":"2000-03-24T12:00:19.041004227Z","refund":{"member":"3FPSP4CHZ7GCT4M6JKQV74NLZ5","serial":1},"clock":"2000-03-24T12:00:21.041004227Z"}',3,'2000-03-24 12:00:21.041');
INSERT INTO grain_state VALUES('limited','bob',4,953899217369,9,2009947971908168518,0,NULL,0,'2000-03-24 12:00:30.041');
INSERT INTO grain_state VALUES('limited','cy',4,953899217369,10,1087329578419048873,0,NULL,0,'2000-03-24 12:00:29.041');
INSERT INTO grain_state VALUES('protocluster.queue','limited/Run',1,0,0,9183408503385719237,1,'{"lastStart":"2000-03-24T12:00:19.041004227Z"}',1,'2000-03-24 12:00:21.041');
INSERT INTO grain_state VALUES('limited','z',0,953899217369,11,0,0,NULL,0,'2000-03-24 12:00:22.041');
INSERT INTO grain_state VALUES('limited','x',0,953899217369,12,0,0,NULL,0,'2000-03-24 12:00:24.041');
INSERT INTO grain_state VALUES('grouped','ada',7,953899246041,5,7420110583562745684,0,NULL,0,'2000-03-24 12:00:59.645');
INSERT INTO grain_state VALUES('grouped','a/1',0,953899246041,6,0,0,NULL,0,'2000-03-24 12:00:47.645');
INSERT INTO grain_state VALUES('protocluster.queue','grouped/Run/places',4,0,0,1566334785132696659,1,'{"members":{"TWZ6ZTMMJQ4LDWY7QR2QF3HMBX":{"epoch":953899246041,"serial":18,"limit":{"inProgress":3,"perGroup":2},"places":{"a":2,"b":1},"unqueued":2}},"waiting":true,"lastStart":"2000-03-24T12:00:55.645989356Z","clock":"2000-03-24T12:00:55.645989356Z"}',4,'2000-03-24 12:00:55.645');
INSERT INTO grain_state VALUES('grouped','a/2',0,953899246041,9,0,0,NULL,0,'2000-03-24 12:00:49.645');
INSERT INTO grain_state VALUES('grouped','a/3',0,953899246041,10,0,0,NULL,0,'2000-03-24 12:00:51.645');
INSERT INTO grain_state VALUES('grouped','a/4',0,953899246041,11,0,0,NULL,0,'2000-03-24 12:00:53.645');
INSERT INTO grain_state VALUES('grouped','b/1',0,953899246041,12,0,0,NULL,0,'2000-03-24 12:00:55.645');
INSERT INTO grain_state VALUES('grouped','b/2',0,953899246041,13,0,0,NULL,0,'2000-03-24 12:00:57.645');
INSERT INTO grain_state VALUES('grouped','c/1',0,953899246041,14,0,0,NULL,0,'2000-03-24 12:00:59.645');
INSERT INTO grain_state VALUES('slow','ada',1,953899500000,6,6303260959069434647,0,NULL,0,'2000-03-24 12:05:01.634');
INSERT INTO grain_state VALUES('slow','x',1,953899500000,7,6771086406741249496,1,'["9f45740659fa6a1bb15cbc2db7fc1710"]',1,'2000-03-24 12:05:01.634');
INSERT INTO grain_state VALUES('protocluster.queue','slow/Run/places',3,0,0,9140545037694707068,1,'{"members":{"AKAWZGMWEVGDAKI74U3WJZP42T":{"epoch":953899500000,"serial":5,"limit":{"perSecond":0.008333333333333333}}},"waiting":true,"lastStart":"2000-03-24T12:05:01.634128867Z","refund":{"member":"AKAWZGMWEVGDAKI74U3WJZP42T","serial":1},"clock":"2000-03-24T12:05:03.634128867Z"}',3,'2000-03-24 12:05:03.634');
INSERT INTO grain_state VALUES('slow','bob',1,953899500000,9,6515979174225751309,0,NULL,0,'2000-03-24 12:05:03.634');
INSERT INTO grain_state VALUES('protocluster.queue','slow/Run',1,0,0,1819796427191462413,1,'{"lastStart":"2000-03-24T12:05:01.634128867Z"}',1,'2000-03-24 12:05:03.634');
INSERT INTO grain_state VALUES('slow','cy',1,953899500000,10,3775312305455847988,0,NULL,0,'2000-03-24 12:05:05.634');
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
INSERT INTO grain_event VALUES(1,'account','zoë/''1''',1,1,'{"Cents":1}','2027-01-03 11:39:35.566');
INSERT INTO grain_event VALUES(2,'account','zoë/''1''',2,1,'{"Cents":2}','2027-01-03 11:39:35.567');
INSERT INTO grain_event VALUES(3,'account','zoë/''1''',3,1,'{"Cents":3}','2027-01-03 11:39:35.567');
INSERT INTO grain_event VALUES(4,'account','zoë/''1''',4,1,'{"Cents":4}','2027-01-03 11:39:35.573');
INSERT INTO grain_event VALUES(5,'account','zoë/''1''',5,1,'{"Cents":5}','2027-01-03 11:39:35.578');
INSERT INTO grain_event VALUES(6,'account','zoë/''1''',6,1,'{"Cents":6}','2027-01-03 11:39:35.579');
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
INSERT INTO grain_reminder VALUES('lease','zoë/''1''','protocluster-call Renew google.protobuf.StringValue CgRmbGF0',2427816415549177279,21,'2189-12-16 04:05:06.000',946080000000,0,'2189-12-16 04:05:06.000');
INSERT INTO grain_reminder VALUES('profile','zoë/''1''','once',1666632409117820500,28,'1990-02-03 04:05:06.000',0,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('profile','zoë/''1''','yearly',6425842593581099130,28,'1990-02-03 04:05:06.000',31536000000,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.StringValue CghvbmNlIOWQjQ',7206803232468311400,9,'1990-02-03 04:05:06.000',0,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.StringValue CghyZXBlYXRlZA',2200547670238575795,9,'1990-02-03 04:05:06.000',3153600000000,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.Int64Value CAc',2912711543806034666,9,'2126-12-10 11:39:37.374',0,0,'2126-12-10 11:39:37.374');
INSERT INTO grain_reminder VALUES('calendar','monthly','protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5',8746550279768179885,29,'2000-03-26 07:00:00.000',0,0,'2000-03-26 07:00:00.000');
INSERT INTO grain_reminder VALUES('calendar','waiting','protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n',9056995828217931234,15,'2000-03-24 08:00:00.000',0,0,'2000-03-24 12:01:01.613');
INSERT INTO grain_reminder VALUES('calendar','daily','protocluster-call Run google.protobuf.StringValue CgVkYWlseQ',5174603160994344470,17,'2000-03-25 08:00:00.000',0,0,'2000-03-25 08:00:00.000');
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
INSERT INTO grain_outbox VALUES(1,'OZZDVDR6GMNYYDMS3VNDHVMPAN','payer','zoë/''1''','payer','zoë/''1''','','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit',X'7b2243656e7473223a397d','2027-01-03 11:39:35.378',0,'1990-02-03 04:05:06.000',1,'provider is down [failing since 1990-02-03T04:05:06.000000007Z until 2090-01-09T04:05:06.000000007Z]','');
INSERT INTO grain_outbox VALUES(2,'T66OBYQAPWXXUMODZAVQXLGCQ3','sender','zoë/''1''','receiver','zoë/''1''','','string',X'77616974696e67','2027-01-03 11:39:35.615',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(3,'G7R3XZ55BT24G2PPCY5XKY5NMY','sender','zoë/''1''','receiver','zoë/''1''','','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit',X'7b2243656e7473223a357d','2027-01-03 11:39:35.615',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(4,'55ZT5JH4WS7MDSU4OYCWGQXZHE','sender','zoë/''1''','receiver','zoë/''1''','','google.protobuf.StringValue',X'0a0772657472696564','2027-01-03 11:39:35.615',0,'1990-02-03 04:05:06.000',3,'busy','');
INSERT INTO grain_outbox VALUES(5,'E6UVO2UTEUMTYNDSLCI7BCGJ7C','sender','zoë/''1''','receiver','zoë/''1''','','string',X'7061726b6564','2027-01-03 11:39:35.615',0,NULL,10,'broken','');
INSERT INTO grain_outbox VALUES(6,'NYGWJFLOM6SWZTZGQENWPUMYPB','sender','zoë/''1''','receiver','zoë/''1''','','string',X'68656c64206261636b','2027-01-03 11:39:35.615',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(7,'7ZEIIE3TQR7WVYGWYSRVNMDE4B','sender','zoë/''1''','receiver','zoë/''1''','','string',X'64656c61796564','2027-01-03 11:39:36.615',1,'1990-02-03 04:05:06.000',0,'','');
INSERT INTO grain_outbox VALUES(8,'DKIFNZBXO7CFALECBGGC2QPGZ2','sender','zoë/''1''','receiver','zoë/''1''','','string',X'6e6f7420647565','2126-12-10 11:39:35.615',1,'2126-12-10 11:39:35.615',0,'','');
INSERT INTO grain_outbox VALUES(9,'TQ3TOSBT63QFMBKH35HMJ3SRP2','fatal','ada','fatal','x','Run','google.protobuf.StringValue',X'0a05666174616c','2000-03-22 00:00:01.562',0,'2000-03-22 04:23:49.191',1,'the latest attempt is still running, or its member has crashed','');
INSERT INTO grain_outbox VALUES(10,'IADPXP7GUL5DM54C7Z2MLHZ3IQ','fatal','ada','fatal','x','Run','google.protobuf.StringValue',X'0a046e657874','2000-03-22 00:00:01.562',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(11,'796495a225d5b708-de12d09800','calendar','waiting','calendar','waiting','Run','google.protobuf.StringValue',X'0a0777616974696e67','2000-03-23 08:00:00.000',1,'2000-03-24 18:05:32.799',2,'provider is down [failing since 2000-03-23T12:00:01.692Z until 2000-03-30T12:00:01.692Z]','');
INSERT INTO grain_outbox VALUES(12,'XBT223KA3DQK4QHJIKUPWW5GRP','paused','ada','paused','x','Run','google.protobuf.StringValue',X'0a056669727374','2000-03-24 12:00:11.743',0,'2100-02-28 12:00:11.744',1,'','');
INSERT INTO grain_outbox VALUES(13,'RAY7DDS73LT2QI46HIITIBKE76','paused','bob','paused','y','Run','google.protobuf.StringValue',X'0a056170617274','2000-03-24 12:00:11.743',0,'2100-02-28 12:00:11.747',1,'','');
INSERT INTO grain_outbox VALUES(14,'L66WZFZCCZAG7J5J7CXQWMOB7Z','paused','ada','paused','x','Run','google.protobuf.StringValue',X'0a067365636f6e64','2000-03-24 12:00:11.745',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(15,'M2PRE7YKZQ65EOQJQP663KOLC6','halted','ada','halted','x','Run','google.protobuf.StringValue',X'0a056669727374','2000-03-24 12:00:15.365',0,'2100-02-28 12:00:15.366',1,'','');
INSERT INTO grain_outbox VALUES(16,'4XTL5XTVDXPQ36HHGQTM3LTZ6U','halted','bob','halted','y','Run','google.protobuf.StringValue',X'0a056170617274','2000-03-24 12:00:15.365',0,'2100-02-28 12:00:15.369',1,'','');
INSERT INTO grain_outbox VALUES(17,'NEND3VN64HXWHQBNL6KNZMCA2W','halted','ada','halted','x','Run','google.protobuf.StringValue',X'0a067365636f6e64','2000-03-24 12:00:15.367',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(18,'SAZHIK5CAVRSUMMUHWPO537OW7','limited','bob','limited','z','Run','google.protobuf.StringValue',X'0a0764656c61796564','2000-03-24 12:00:36.041',1,'2100-02-28 12:00:36.369',0,'','');
INSERT INTO grain_outbox VALUES(19,'3GHUCPPYFXFIBQUBRNAHDOJV23','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792031','2000-03-24 12:00:21.041',0,'2100-02-28 12:00:21.041',1,'','');
INSERT INTO grain_outbox VALUES(20,'YRQIWNNZ7VX4STKWYNRBR6TYRX','limited','ada','limited','z','Run','google.protobuf.StringValue',X'0a076164612d7a2031','2000-03-24 12:00:22.041',0,'2100-02-28 12:00:22.041',1,'','');
INSERT INTO grain_outbox VALUES(21,'6ORAC2DA326JY7TB6IRC2RHVVM','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792032','2000-03-24 12:00:23.041',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(22,'GJGTEO2HYR5N36QG5RTDDEUDCR','limited','bob','limited','x','Run','google.protobuf.StringValue',X'0a07626f622d782031','2000-03-24 12:00:24.041',0,'2100-02-28 12:00:24.041',1,'','');
INSERT INTO grain_outbox VALUES(23,'VLUWCQV2RRFMWRC5KYQSFAIFWK','limited','ada','limited','y','Run','google.protobuf.StringValue',X'0a076164612d792031','2000-03-24 12:00:25.041',0,'2100-02-28 12:00:25.041',1,'','');
INSERT INTO grain_outbox VALUES(24,'CATKNML2ISB2FTDO2QCZJ2AXJF','limited','bob','limited','x','Other','google.protobuf.StringValue',X'0a07626f622d782032','2000-03-24 12:00:26.041',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(25,'IK5PBXG2EUY4WEDXMT6S4AXJAS','limited','cy','limited','x','Run','google.protobuf.StringValue',X'0a0663792d782031','2000-03-24 12:00:27.041',0,'2100-02-28 12:00:27.041',1,'','');
INSERT INTO grain_outbox VALUES(26,'P6QPC57WR3DR73SEGH3BSLMM62','limited','ada','limited','y','Run','google.protobuf.StringValue',X'0a076164612d792032','2000-03-24 12:00:28.041',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(27,'BPECML734HEAHHKDEXLKY65SAH','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792033','2000-03-24 12:00:29.041',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(28,'DBWCMFQ5H6NL3U6G3YMW73ORO5','limited','bob','limited','x','Run','google.protobuf.StringValue',X'0a07626f622d782033','2000-03-24 12:00:30.041',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(29,'5LFZ7HTH72IVEDETEGXIIRV6MV','grouped','ada','grouped','a/1','Run','google.protobuf.StringValue',X'0a03612f31','2000-03-24 12:00:47.645',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(30,'LJMGXOQMJ37VI2LAPEHW4MDJVL','grouped','ada','grouped','a/2','Run','google.protobuf.StringValue',X'0a03612f32','2000-03-24 12:00:49.645',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(31,'7XYJITMNHIXCV2MI7NCILMNKFI','grouped','ada','grouped','a/3','Run','google.protobuf.StringValue',X'0a03612f33','2000-03-24 12:00:51.645',0,'2100-02-28 12:00:51.645',1,'','');
INSERT INTO grain_outbox VALUES(32,'4JRVKNKQYGYY7TU4OSJDQIVRKG','grouped','ada','grouped','a/4','Run','google.protobuf.StringValue',X'0a03612f34','2000-03-24 12:00:53.645',0,'2100-02-28 12:00:53.645',1,'','');
INSERT INTO grain_outbox VALUES(33,'OYKZCJQLIFPMOAFWPE2BIXE4MA','grouped','ada','grouped','b/1','Run','google.protobuf.StringValue',X'0a03622f31','2000-03-24 12:00:55.645',0,'2100-02-28 12:00:55.645',1,'','');
INSERT INTO grain_outbox VALUES(34,'HFMXYOXB2HY4745JMMIQFZJOD2','grouped','ada','grouped','b/2','Run','google.protobuf.StringValue',X'0a03622f32','2000-03-24 12:00:57.645',0,'2100-02-28 12:00:57.645',1,'','');
INSERT INTO grain_outbox VALUES(35,'6MNTCRBRDNILEBEUMJDEOE3PCK','grouped','ada','grouped','c/1','Run','google.protobuf.StringValue',X'0a03632f31','2000-03-24 12:00:59.645',0,'2100-02-28 12:00:59.645',1,'','');
INSERT INTO grain_outbox VALUES(36,'3WCCLTJNWOXUO757JSA5ZGKL4N','slow','bob','slow','x','Run','google.protobuf.StringValue',X'0a203137646232363833356164376165313139376538613565636430393537636535','2000-03-24 12:05:03.634',0,'2100-02-28 12:05:03.634',1,'','00-17db26835ad7ae1197e8a5ecd0957ce5-059e5ef2fee23256-01');
INSERT INTO grain_outbox VALUES(37,'IYP3FOPV4YZNPXCLUHX5DOWLWS','slow','cy','slow','x','Run','google.protobuf.StringValue',X'0a206231653064386234636134616661333336666434363864343537313862386230','2000-03-24 12:05:05.634',0,'2100-02-28 12:05:05.634',1,'','00-b1e0d8b4ca4afa336fd468d45718b8b0-9e6f457f5722e986-01');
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
INSERT INTO grain_reply VALUES('grouped','ada','21ed0c30027de716a6e18144784bfb02','','google.protobuf.Empty',NULL,'2000-03-24 12:01:51.041');
INSERT INTO grain_reply VALUES('grouped','ada','511671f3e12a0f81736e6c35617443ce','','google.protobuf.Empty',NULL,'2000-03-24 12:01:54.645');
INSERT INTO grain_reply VALUES('grouped','ada','5bc3bd16f7d6f42764557502082d7bca','','google.protobuf.Empty',NULL,'2000-03-24 12:02:04.645');
INSERT INTO grain_reply VALUES('grouped','ada','60d0510fb3372c1da0b0889193dfcf84','','google.protobuf.Empty',NULL,'2000-03-24 12:02:00.645');
INSERT INTO grain_reply VALUES('grouped','ada','75dc160fa6adfbaa5012bb73e842b177','','google.protobuf.Empty',NULL,'2000-03-24 12:02:02.645');
INSERT INTO grain_reply VALUES('grouped','ada','9054e9ec6815a9673b014b0ba76e3653','','google.protobuf.Empty',NULL,'2000-03-24 12:01:56.645');
INSERT INTO grain_reply VALUES('grouped','ada','c6a9b9df66a8dd0b2f6622215457527d','','google.protobuf.Empty',NULL,'2000-03-24 12:01:58.645');
INSERT INTO grain_reply VALUES('halted','ada','291961581a75207c094831474a0e645b','','google.protobuf.Empty',NULL,'2000-03-24 12:01:18.747');
INSERT INTO grain_reply VALUES('halted','ada','3ab5724dbfcb955ab85eae4fe77d9cc2','','google.protobuf.Empty',NULL,'2000-03-24 12:01:20.367');
INSERT INTO grain_reply VALUES('halted','bob','772f3d6cf8f037fd404e8d7a107d62b6','','google.protobuf.Empty',NULL,'2000-03-24 12:01:20.365');
INSERT INTO grain_reply VALUES('limited','ada','678d65352fa3d537205bab770afa0de9','','google.protobuf.Empty',NULL,'2000-03-24 12:01:30.041');
INSERT INTO grain_reply VALUES('limited','ada','7cd517cb22d7657d994c43788a750d11','','google.protobuf.Empty',NULL,'2000-03-24 12:01:22.369');
INSERT INTO grain_reply VALUES('limited','ada','b3320e560ca858a41f9b8c5fc5c6faa6','','google.protobuf.Empty',NULL,'2000-03-24 12:01:33.041');
INSERT INTO grain_reply VALUES('limited','ada','df2130b09803cf48893f561b7652465c','','google.protobuf.Empty',NULL,'2000-03-24 12:01:27.041');
INSERT INTO grain_reply VALUES('limited','bob','141647f8de6cbc0ccf5c409aff3cdede','','google.protobuf.Empty',NULL,'2000-03-24 12:01:31.041');
INSERT INTO grain_reply VALUES('limited','bob','bf23a5f4e6b89b5393a68ab30bd93dc7','','google.protobuf.Empty',NULL,'2000-03-24 12:01:26.041');
INSERT INTO grain_reply VALUES('limited','bob','ed3ae9368d234632d9ce59dae61bfbea','','google.protobuf.Empty',NULL,'2000-03-24 12:01:35.041');
INSERT INTO grain_reply VALUES('limited','bob','ef837a55c8b1da0fd8b982d89f6030f3','','google.protobuf.Empty',NULL,'2000-03-24 12:01:29.041');
INSERT INTO grain_reply VALUES('limited','cy','99e9ce02c4e5ef3be2e89329cc6f38e9','','google.protobuf.Empty',NULL,'2000-03-24 12:01:32.041');
INSERT INTO grain_reply VALUES('limited','cy','ad1999530c7677fea2fe4a83b5879c14','','google.protobuf.Empty',NULL,'2000-03-24 12:01:28.041');
INSERT INTO grain_reply VALUES('limited','cy','cd5c0c837f22dca9c42b0f2ab7b1a130','','google.protobuf.Empty',NULL,'2000-03-24 12:01:26.041');
INSERT INTO grain_reply VALUES('limited','cy','f80e744e1a9657a7104f65eb81958b34','','google.protobuf.Empty',NULL,'2000-03-24 12:01:34.041');
INSERT INTO grain_reply VALUES('paused','ada','964d9dc47650cc5023cf0d0fda053de7','','google.protobuf.Empty',NULL,'2000-03-24 12:01:16.745');
INSERT INTO grain_reply VALUES('paused','ada','cd2875fc23df870a4a7c362e6d8200ea','','google.protobuf.Empty',NULL,'2000-03-24 12:01:15.150');
INSERT INTO grain_reply VALUES('paused','bob','60f472bed9e0373212dbec2636fd1760','','google.protobuf.Empty',NULL,'2000-03-24 12:01:16.743');
INSERT INTO grain_reply VALUES('shop','door','6dcc48d8805ea4222b8746a6a2a66f53','d2670daacb3cbd74e1818ac48b4106da','string',X'73746f726564207a6fc3ab','2126-12-10 11:39:37.369');
INSERT INTO grain_reply VALUES('shop','door','be5281d824ae880eb98760f66a2fc205','d2670daacb3cbd74e1818ac48b4106da','string',X'73746f72656420616461','2126-12-10 11:39:37.368');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','04b84ba1d4f1d361b3c997cde2a41d0b','762c65a892a23879bc538b8080736455','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.account',X'7b2243656e7473223a352c224465706f73697473223a317d','2126-12-10 11:39:35.592');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','073c1634c496cdb649d1afe0a312bbb4','13caacb38e71c5fcd742f04ef5a57b8e','error',X'080c123e727063206572726f723a20636f6465203d204661696c6564507265636f6e646974696f6e2064657363203d20696e73756666696369656e742066756e64732a2b0a11676f6f676c652e7270632e537461747573121608091212696e73756666696369656e742066756e64733a00','2126-12-10 11:39:35.607');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','0b20e84baba9848393f7357c55be61cd','a68f53aebc219ad9f0534f54ff929de2','int64',X'0200000000000000','2126-12-10 11:39:35.594');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','1dd9fb612aac31eccdb1690a1ce14107','','',NULL,'2126-12-10 11:39:35.583');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','3a38a479ca737fb6b69ac804b5d8f952','18d7b574674248d58ff02ccc364f927b','google.protobuf.StringValue',X'0a05736576656e','2126-12-10 11:39:35.593');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','473287f8298dba7163a897908958f7c0','48f9750cc46dc4aee3103ee8bb18c957','string',X'68656c6c6f20796f757273656c66','2126-12-10 11:39:35.589');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','5cf46cd89515601e0d2a3cc601e9b853','40cd006d496b94854e954ebb8ddc640f','bool',X'01','2126-12-10 11:39:35.586');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','5da3a4c7f117944275b4c8629c491640','3de35689ac2f72bfbc8cffeb9b9c21f9','nil',NULL,'2126-12-10 11:39:35.602');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','ca00fccfb408989eddc401062c4d1219','c15df61061a34745994ee12a7416bd80','error',X'080c120d70656e3a20736f6c64206f75742a1e121c2a666d742e777261704572726f720a70656e3a20736f6c64206f75742a1e121c2a6572726f72732e6572726f72537472696e670a736f6c64206f75743a00','2126-12-10 11:39:35.602');
INSERT INTO grain_reply VALUES('slow','ada','d23ea2e2205e318213009c07a0d9816d','','google.protobuf.Empty',NULL,'2000-03-24 12:06:05.000');
INSERT INTO grain_reply VALUES('slow','bob','84356bb87d213e0f25946522e7a9f348','','google.protobuf.Empty',NULL,'2000-03-24 12:06:08.634');
INSERT INTO grain_reply VALUES('slow','cy','7d8075e7cec71878a608040ca27ea913','','google.protobuf.Empty',NULL,'2000-03-24 12:06:10.634');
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
INSERT INTO grain_schedule VALUES('calendar','daily','protocluster-call Run google.protobuf.StringValue CgVkYWlseQ',1,'0 9 * * *','Europe/Zurich',5174603160994344470,'2000-03-24 08:00:00.000','');
INSERT INTO grain_schedule VALUES('calendar','monthly','protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5',1,'30 12 26 * *','Asia/Kolkata',8746550279768179885,NULL,'');
INSERT INTO grain_schedule VALUES('calendar','waiting','protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n',1,'0 8 * * *','Europe/London',9056995828217931234,'2000-03-23 08:00:00.000','796495a225d5b708-de12d09800');
INSERT INTO grain_schedule VALUES('lease','zoë/''1''','protocluster-call Renew google.protobuf.StringValue CgRmbGF0',1,'','',2427816415549177279,'2020-01-27 04:05:06.000','');
CREATE TABLE grain_hold (
	id      TEXT    NOT NULL PRIMARY KEY,
	kind    TEXT    NOT NULL,
	method  TEXT    NOT NULL,
	wake    TEXT    NOT NULL,
	queued  TEXT,            -- since when it has waited for its turn; NULL if it doesn't
	crashes INTEGER NOT NULL -- consecutive attempts that have begun and not ended
) STRICT, WITHOUT ROWID;
INSERT INTO grain_hold VALUES('3GHUCPPYFXFIBQUBRNAHDOJV23','limited','Run','2100-02-28 12:00:21.041','2000-03-24 12:00:21.041',0);
INSERT INTO grain_hold VALUES('3WCCLTJNWOXUO757JSA5ZGKL4N','slow','Run','2100-02-28 12:05:03.634','2000-03-24 12:05:03.634',0);
INSERT INTO grain_hold VALUES('4JRVKNKQYGYY7TU4OSJDQIVRKG','grouped','Run','2100-02-28 12:00:53.645','2000-03-24 12:00:53.645',0);
INSERT INTO grain_hold VALUES('4XTL5XTVDXPQ36HHGQTM3LTZ6U','halted','Run','2100-02-28 12:00:15.369','2000-03-24 12:00:15.369',0);
INSERT INTO grain_hold VALUES('6MNTCRBRDNILEBEUMJDEOE3PCK','grouped','Run','2100-02-28 12:00:59.645','2000-03-24 12:00:59.645',0);
INSERT INTO grain_hold VALUES('7XYJITMNHIXCV2MI7NCILMNKFI','grouped','Run','2100-02-28 12:00:51.645','2000-03-24 12:00:51.645',0);
INSERT INTO grain_hold VALUES('GJGTEO2HYR5N36QG5RTDDEUDCR','limited','Run','2100-02-28 12:00:24.041','2000-03-24 12:00:24.041',0);
INSERT INTO grain_hold VALUES('HFMXYOXB2HY4745JMMIQFZJOD2','grouped','Run','2100-02-28 12:00:57.645','2000-03-24 12:00:57.645',0);
INSERT INTO grain_hold VALUES('IK5PBXG2EUY4WEDXMT6S4AXJAS','limited','Run','2100-02-28 12:00:27.041','2000-03-24 12:00:27.041',0);
INSERT INTO grain_hold VALUES('IYP3FOPV4YZNPXCLUHX5DOWLWS','slow','Run','2100-02-28 12:05:05.634','2000-03-24 12:05:05.634',0);
INSERT INTO grain_hold VALUES('M2PRE7YKZQ65EOQJQP663KOLC6','halted','Run','2100-02-28 12:00:15.366','2000-03-24 12:00:15.366',0);
INSERT INTO grain_hold VALUES('OYKZCJQLIFPMOAFWPE2BIXE4MA','grouped','Run','2100-02-28 12:00:55.645','2000-03-24 12:00:55.645',0);
INSERT INTO grain_hold VALUES('RAY7DDS73LT2QI46HIITIBKE76','paused','Run','2100-02-28 12:00:11.747','2000-03-24 12:00:11.747',0);
INSERT INTO grain_hold VALUES('SAZHIK5CAVRSUMMUHWPO537OW7','limited','Run','2100-02-28 12:00:36.369','2000-03-24 12:00:36.369',0);
INSERT INTO grain_hold VALUES('TQ3TOSBT63QFMBKH35HMJ3SRP2','fatal','Run','2000-03-22 04:23:49.191',NULL,8);
INSERT INTO grain_hold VALUES('VLUWCQV2RRFMWRC5KYQSFAIFWK','limited','Run','2100-02-28 12:00:25.041','2000-03-24 12:00:25.041',0);
INSERT INTO grain_hold VALUES('XBT223KA3DQK4QHJIKUPWW5GRP','paused','Run','2100-02-28 12:00:11.744','2000-03-24 12:00:11.744',0);
INSERT INTO grain_hold VALUES('YRQIWNNZ7VX4STKWYNRBR6TYRX','limited','Run','2100-02-28 12:00:22.041','2000-03-24 12:00:22.041',0);
CREATE TABLE grain_pause (
	kind   TEXT NOT NULL,
	method TEXT NOT NULL, -- empty for the whole kind
	since  TEXT NOT NULL,
	PRIMARY KEY (kind, method)
) STRICT, WITHOUT ROWID;
INSERT INTO grain_pause VALUES('halted','','2000-03-24 12:00:13.747');
INSERT INTO grain_pause VALUES('paused','Run','2000-03-24 12:00:10.150');
CREATE TABLE grain_view (
	cluster TEXT    NOT NULL PRIMARY KEY,
	version INTEGER NOT NULL CHECK (version > 0), -- random, and replaced by every write
	data    BLOB    NOT NULL                      -- JSON
);
INSERT INTO grain_view VALUES('released',1291209801595043954,X'7b22636c7573746572223a224753465735323257554e474e514937524a5452584b4f5a534d46222c2265706f6368223a313739383937363337373238352c227365616c223a2257525a4536433653353632484d4842454555464b4f53344f344a2d33222c226e6f6e6365223a2257525a4536433653353632484d4842454555464b4f53344f344a2d33222c227265766973696f6e223a322c226d6f6465223a22636f756e63696c222c226d656d62657273223a5b5d2c226265666f7265223a7b2265706f6368223a313739383937363337373137392c227365616c223a2257525a4536433653353632484d4842454555464b4f53344f344a2d32227d2c2270726576696f7573223a5b2257525a4536433653353632484d4842454555464b4f53344f344a225d7d');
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
