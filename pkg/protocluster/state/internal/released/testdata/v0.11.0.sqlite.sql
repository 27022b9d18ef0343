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
INSERT INTO grain_state VALUES('lease','zoë/''1''',4,0,0,8071327994104766365,1,'1',3,'2027-01-01 22:04:25.483');
INSERT INTO grain_state VALUES('payer','zoë/''1''',1,0,0,8336755722520967744,0,NULL,0,'2027-01-01 22:04:25.647');
INSERT INTO grain_state VALUES('profile','zoë/''1''',3,0,0,7550027072884270031,2,'{"Name":"Zoë \"O''Neil\" 名","Number":4611686018427387905,"Tags":{"key":"AP8="},"Born":"1990-02-03T04:05:06.000000007Z"}',1,'2027-01-01 22:04:25.835');
INSERT INTO grain_state VALUES('account','zoë/''1''',6,0,0,6532028293763117415,1,'{"Cents":10,"Deposits":4}',4,'2027-01-01 22:04:25.838');
INSERT INTO grain_state VALUES('shop','zoë/''1''',9,0,0,1214612189721402760,1,'7',9,'2027-01-01 22:04:25.846');
INSERT INTO grain_state VALUES('sender','zoë/''1''',1,0,0,1683056848154666635,0,NULL,0,'2027-01-01 22:04:25.852');
INSERT INTO grain_state VALUES('protocluster.projection','projection-totals',1,0,0,3518644603540215678,1,'{"source":"account"}',1,'2027-01-01 22:04:25.859');
INSERT INTO grain_state VALUES('projection-totals','0',1,0,0,7263513426033342759,1,'{"Position":6}',1,'2027-01-01 22:04:25.862');
INSERT INTO grain_state VALUES('guestbook','zoë/''1''',1,1798841065883,13,9185603947270878872,1,'[1798841065883]',1,'2027-01-01 22:04:27.468');
INSERT INTO grain_state VALUES('user','zoë/''1''',1,0,0,7822586436933949468,1,'{"Emails":["zoë@example.com","longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong"],"Rank":{"Level":-1,"Visits":2,"Score":-0.5,"Active":true,"Code":[0,255],"Since":"1990-02-03T04:05:06.000000007Z"}}',1,'2027-01-01 22:04:27.633');
INSERT INTO grain_state VALUES('user','ada',1,0,0,7938164652383595902,1,'{"Emails":["ada@example.com"],"Rank":{"Level":3,"Visits":0,"Score":1.5,"Active":false,"Code":[0,0],"Since":"0001-01-01T00:00:00Z"}}',1,'2027-01-01 22:04:27.638');
INSERT INTO grain_state VALUES('shop','door',2,0,0,4522712250916303626,1,'2',2,'2027-01-01 22:04:27.641');
INSERT INTO grain_state VALUES('clock','zoë/''1''',1,0,0,8341470130928469373,0,NULL,0,'2027-01-01 22:04:27.643');
INSERT INTO grain_state VALUES('fatal','ada',2,953683200000,2,5616892249580124967,0,NULL,0,'2000-03-22 00:00:01.603');
INSERT INTO grain_state VALUES('fatal','x',0,953698145603,3,0,0,NULL,0,'2000-03-22 00:00:01.602');
INSERT INTO grain_state VALUES('calendar','monthly',1,953769600000,2,8040192605890600596,0,NULL,0,'2000-03-23 00:00:01.505');
INSERT INTO grain_state VALUES('calendar','daily',5,953899200150,8,9082906841281388046,1,'["daily","daily"]',5,'2000-03-24 12:00:01.821');
INSERT INTO grain_state VALUES('calendar','waiting',2,953899200150,3,6534129953643457303,0,NULL,0,'2000-03-23 12:00:01.787');
INSERT INTO grain_state VALUES('paused','ada',2,953899210150,3,6101908769916389397,0,NULL,0,'2000-03-24 12:00:11.743');
INSERT INTO grain_state VALUES('paused','x',0,953899210150,5,0,0,NULL,0,'2000-03-24 12:00:11.738');
INSERT INTO grain_state VALUES('paused','bob',1,953899210150,4,1133055096359138344,0,NULL,0,'2000-03-24 12:00:11.741');
INSERT INTO grain_state VALUES('protocluster.queue','paused/Run',1,0,0,3153736049728281708,1,'{"paused":true}',1,'2000-03-24 12:00:11.742');
INSERT INTO grain_state VALUES('paused','y',0,953899210150,6,0,0,NULL,0,'2000-03-24 12:00:11.743');
INSERT INTO grain_state VALUES('protocluster.queue','paused/Run/places',1,0,0,8734277628217071989,1,'{"waiting":true,"clock":"2000-03-24T12:00:12.24067017Z"}',1,'2000-03-24 12:00:12.240');
INSERT INTO grain_state VALUES('halted','ada',2,953899213743,1,2559682432720579456,0,NULL,0,'2000-03-24 12:00:15.254');
INSERT INTO grain_state VALUES('halted','x',0,953899213743,2,0,0,NULL,0,'2000-03-24 12:00:15.249');
INSERT INTO grain_state VALUES('halted','bob',1,953899213743,3,6779959979443730981,0,NULL,0,'2000-03-24 12:00:15.252');
INSERT INTO grain_state VALUES('protocluster.queue','halted/Run',1,0,0,9221725205662771126,1,'{"paused":true}',1,'2000-03-24 12:00:15.253');
INSERT INTO grain_state VALUES('halted','y',0,953899213743,4,0,0,NULL,0,'2000-03-24 12:00:15.254');
INSERT INTO grain_state VALUES('protocluster.queue','halted/Run/places',1,0,0,8148469031412750289,1,'{"waiting":true,"clock":"2000-03-24T12:00:15.751743043Z"}',1,'2000-03-24 12:00:15.751');
INSERT INTO grain_state VALUES('limited','ada',4,953899217254,4,7349693304756550640,0,NULL,0,'2000-03-24 12:00:27.810');
INSERT INTO grain_state VALUES('limited','y',1,953899217254,5,4796177853019946412,1,'["finished"]',1,'2000-03-24 12:00:18.810');
INSERT INTO grain_state VALUES('protocluster.queue','limited/Run/places',3,0,0,7523680045999123554,1,'{"members":{"P553GSYUQZ5MFJPLB3I3JAMB3W":{"epoch":953899217254,"serial":5,"limit":{"perSecond":0.001}}},"waiting":true,"lastStart":"2000-03-24T12:00:18.810082202Z","refund":{"member":"P553GSYUQZ5MFJPLB3I3JAMB3W","serial":1},"clock":"2000-03-24T12:00:20.810082202Z"}',3,'2000-03-24 12:00:20.810');
INSERT INTO grain_state VALUES('limited','bob',4,953899217254,9,224502549599875324,0,NULL,0,'2000-03-24 12:00:29.810');
INSERT INTO grain_state VALUES('limited','cy',4,953899217254,10,625208092928351141,0,NULL,0,'2000-03-24 12:00:28.810');
INSERT INTO grain_state VALUES('protocluster.queue','limited/Run',1,0,0,1507232820499523491,1,'{"lastStart":"2000-03-24T12:00:18.810082202Z"}',1,'2000-03-24 12:00:20.810');
INSERT INTO grain_state VALUES('limited','z',0,953899217254,11,0,0,NULL,0,'2000-03-24 12:00:21.810');
INSERT INTO grain_state VALUES('limited','x',0,953899217254,12,0,0,NULL,0,'2000-03-24 12:00:23.810');
INSERT INTO grain_state VALUES('grouped','ada',7,953899245810,5,3263317797478765456,0,NULL,0,'2000-03-24 12:00:59.411');
INSERT INTO grain_state VALUES('grouped','a/1',0,953899245810,6,0,0,NULL,0,'2000-03-24 12:00:47.411');
INSERT INTO grain_state VALUES('protocluster.queue','grouped/Run/places',4,0,0,8242573202484584716,1,'{"members":{"SXQUWKAFSHKGAC2XRLQEWDMXPZ":{"epoch":953899245810,"serial":18,"limit":{"inProgress":3,"perGroup":2},"places":{"a":2,"b":1},"unqueued":2}},"waiting":true,"lastStart":"2000-03-24T12:00:55.411915259Z","clock":"2000-03-24T12:00:55.411915259Z"}',4,'2000-03-24 12:00:55.411');
INSERT INTO grain_state VALUES('grouped','a/2',0,953899245810,9,0,0,NULL,0,'2000-03-24 12:00:49.411');
INSERT INTO grain_state VALUES('grouped','a/3',0,953899245810,10,0,0,NULL,0,'2000-03-24 12:00:51.411');
INSERT INTO grain_state VALUES('grouped','a/4',0,953899245810,11,0,0,NULL,0,'2000-03-24 12:00:53.411');
INSERT INTO grain_state VALUES('grouped','b/1',0,953899245810,12,0,0,NULL,0,'2000-03-24 12:00:55.411');
INSERT INTO grain_state VALUES('grouped','b/2',0,953899245810,13,0,0,NULL,0,'2000-03-24 12:00:57.411');
INSERT INTO grain_state VALUES('grouped','c/1',0,953899245810,14,0,0,NULL,0,'2000-03-24 12:00:59.411');
INSERT INTO grain_state VALUES('slow','ada',1,953899500000,5,2539269699565504012,0,NULL,0,'2000-03-24 12:05:01.623');
INSERT INTO grain_state VALUES('slow','x',1,953899500000,6,130727755735932661,1,'["3ce8051858d81007914be7795c2c1db4"]',1,'2000-03-24 12:05:01.623');
INSERT INTO grain_state VALUES('protocluster.queue','slow/Run/places',3,0,0,5177029469255853683,1,'{"members":{"OJTW6DLLIYI26EENHOR53RSBB2":{"epoch":953899500000,"serial":5,"limit":{"perSecond":0.008333333333333333}}},"waiting":true,"lastStart":"2000-03-24T12:05:01.623977081Z","refund":{"member":"OJTW6DLLIYI26EENHOR53RSBB2","serial":1},"clock":"2000-03-24T12:05:03.623977081Z"}',3,'2000-03-24 12:05:03.623');
INSERT INTO grain_state VALUES('slow','bob',1,953899500000,9,3052277751966285548,0,NULL,0,'2000-03-24 12:05:03.623');
INSERT INTO grain_state VALUES('protocluster.queue','slow/Run',1,0,0,5338795873013341622,1,'{"lastStart":"2000-03-24T12:05:01.623977081Z"}',1,'2000-03-24 12:05:03.623');
INSERT INTO grain_state VALUES('slow','cy',1,953899500000,10,2338295168578562262,0,NULL,0,'2000-03-24 12:05:05.623');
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
INSERT INTO grain_event VALUES(1,'account','zoë/''1''',1,1,'{"Cents":1}','2027-01-01 22:04:25.836');
INSERT INTO grain_event VALUES(2,'account','zoë/''1''',2,1,'{"Cents":2}','2027-01-01 22:04:25.836');
INSERT INTO grain_event VALUES(3,'account','zoë/''1''',3,1,'{"Cents":3}','2027-01-01 22:04:25.837');
INSERT INTO grain_event VALUES(4,'account','zoë/''1''',4,1,'{"Cents":4}','2027-01-01 22:04:25.837');
INSERT INTO grain_event VALUES(5,'account','zoë/''1''',5,1,'{"Cents":5}','2027-01-01 22:04:25.837');
INSERT INTO grain_event VALUES(6,'account','zoë/''1''',6,1,'{"Cents":6}','2027-01-01 22:04:25.838');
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
INSERT INTO grain_reminder VALUES('lease','zoë/''1''','protocluster-call Renew google.protobuf.StringValue CgRmbGF0',7423905448814690371,21,'2189-12-16 04:05:06.000',946080000000,0,'2189-12-16 04:05:06.000');
INSERT INTO grain_reminder VALUES('profile','zoë/''1''','once',6599519191863412738,28,'1990-02-03 04:05:06.000',0,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('profile','zoë/''1''','yearly',2639051006492421857,28,'1990-02-03 04:05:06.000',31536000000,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.StringValue CghvbmNlIOWQjQ',6348612238386708376,9,'1990-02-03 04:05:06.000',0,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.StringValue CghyZXBlYXRlZA',3393421457929111092,9,'1990-02-03 04:05:06.000',3153600000000,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.Int64Value CAc',5798007243459488950,9,'2126-12-08 22:04:27.643',0,0,'2126-12-08 22:04:27.643');
INSERT INTO grain_reminder VALUES('calendar','monthly','protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5',7299460157705624218,29,'2000-03-26 07:00:00.000',0,0,'2000-03-26 07:00:00.000');
INSERT INTO grain_reminder VALUES('calendar','waiting','protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n',1637732480462685614,15,'2000-03-24 08:00:00.000',0,0,'2000-03-24 12:00:50.246');
INSERT INTO grain_reminder VALUES('calendar','daily','protocluster-call Run google.protobuf.StringValue CgVkYWlseQ',4145749204213319555,17,'2000-03-25 08:00:00.000',0,0,'2000-03-25 08:00:00.000');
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
INSERT INTO grain_outbox VALUES(1,'ZZWH4HOE3IFLCL7QPIPPSLFADI','payer','zoë/''1''','payer','zoë/''1''','','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit',X'7b2243656e7473223a397d','2027-01-01 22:04:25.645',0,'1990-02-03 04:05:06.000',1,'provider is down [failing since 1990-02-03T04:05:06.000000007Z until 2090-01-09T04:05:06.000000007Z]','');
INSERT INTO grain_outbox VALUES(2,'MK6ZYFPTBPJZZCLJVY72XO2JUF','sender','zoë/''1''','receiver','zoë/''1''','','string',X'77616974696e67','2027-01-01 22:04:25.852',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(3,'JCGI4MK6H2ZRLGCLKEVINMIYAG','sender','zoë/''1''','receiver','zoë/''1''','','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit',X'7b2243656e7473223a357d','2027-01-01 22:04:25.852',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(4,'ZGPONHSRO3FCMB66TSIUXGC4AT','sender','zoë/''1''','receiver','zoë/''1''','','google.protobuf.StringValue',X'0a0772657472696564','2027-01-01 22:04:25.852',0,'1990-02-03 04:05:06.000',3,'busy','');
INSERT INTO grain_outbox VALUES(5,'SW2MFTAUZLOLPQ6UEOO42HJNT5','sender','zoë/''1''','receiver','zoë/''1''','','string',X'7061726b6564','2027-01-01 22:04:25.852',0,NULL,10,'broken','');
INSERT INTO grain_outbox VALUES(6,'26IVG2VIOEGIQBQHSHYO4GFFTV','sender','zoë/''1''','receiver','zoë/''1''','','string',X'68656c64206261636b','2027-01-01 22:04:25.852',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(7,'7NJHVNF7INWAQWBGDCTAMK5KVY','sender','zoë/''1''','receiver','zoë/''1''','','string',X'64656c61796564','2027-01-01 22:04:26.852',1,'1990-02-03 04:05:06.000',0,'','');
INSERT INTO grain_outbox VALUES(8,'GEI5WIXGKPHYBI2TPFFIVVIDP7','sender','zoë/''1''','receiver','zoë/''1''','','string',X'6e6f7420647565','2126-12-08 22:04:25.852',1,'2126-12-08 22:04:25.852',0,'','');
INSERT INTO grain_outbox VALUES(9,'ENZHEMXNWQECZKVUTZHLXUQV3H','fatal','ada','fatal','x','Run','google.protobuf.StringValue',X'0a05666174616c','2000-03-22 00:00:01.602',0,'2000-03-22 04:12:56.443',1,'the latest attempt is still running, or its member has crashed','');
INSERT INTO grain_outbox VALUES(10,'ZLSP7S3GHZDF7MNOCG2H5CO7KV','fatal','ada','fatal','x','Run','google.protobuf.StringValue',X'0a046e657874','2000-03-22 00:00:01.602',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(11,'3f1a5cdba68f3f39-de12d09800','calendar','waiting','calendar','waiting','Run','google.protobuf.StringValue',X'0a0777616974696e67','2000-03-23 08:00:00.000',1,'2000-03-24 18:08:48.186',2,'provider is down [failing since 2000-03-23T12:00:01.787Z until 2000-03-30T12:00:01.787Z]','');
INSERT INTO grain_outbox VALUES(12,'2YAFCRKHCH7P5RT24WTQNGTMA4','paused','ada','paused','x','Run','google.protobuf.StringValue',X'0a056669727374','2000-03-24 12:00:11.738',0,'2100-02-28 12:00:11.738',1,'','');
INSERT INTO grain_outbox VALUES(13,'UK4SSZFX5QRFFWUW7YRYIUOKFV','paused','bob','paused','y','Run','google.protobuf.StringValue',X'0a056170617274','2000-03-24 12:00:11.739',0,'2100-02-28 12:00:11.743',1,'','');
INSERT INTO grain_outbox VALUES(14,'ILQ27V7KHLRN5CFRLBSURTS4FO','paused','ada','paused','x','Run','google.protobuf.StringValue',X'0a067365636f6e64','2000-03-24 12:00:11.741',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(15,'VPO5RQQYSFVMV7NC55ETCVIYSZ','halted','ada','halted','x','Run','google.protobuf.StringValue',X'0a056669727374','2000-03-24 12:00:15.249',0,'2100-02-28 12:00:15.249',1,'','');
INSERT INTO grain_outbox VALUES(16,'BXFSHNWNBUSHRAYELNK7NJM4AV','halted','bob','halted','y','Run','google.protobuf.StringValue',X'0a056170617274','2000-03-24 12:00:15.250',0,'2100-02-28 12:00:15.254',1,'','');
INSERT INTO grain_outbox VALUES(17,'SPMVLZSLZCS24226T3SVH4UGHV','halted','ada','halted','x','Run','google.protobuf.StringValue',X'0a067365636f6e64','2000-03-24 12:00:15.252',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(18,'RES3FMZTMYF2U3OTHZ66SZIOGD','limited','bob','limited','z','Run','google.protobuf.StringValue',X'0a0764656c61796564','2000-03-24 12:00:35.810',1,'2100-02-28 12:00:36.254',0,'','');
INSERT INTO grain_outbox VALUES(19,'U657ZHV7XSXGEV3ZL24CBXKKGF','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792031','2000-03-24 12:00:20.810',0,'2100-02-28 12:00:20.810',1,'','');
INSERT INTO grain_outbox VALUES(20,'2O4HCLYGLSO6IVOIP6B3EVY6WE','limited','ada','limited','z','Run','google.protobuf.StringValue',X'0a076164612d7a2031','2000-03-24 12:00:21.810',0,'2100-02-28 12:00:21.810',1,'','');
INSERT INTO grain_outbox VALUES(21,'EFT3D5BIDTWU3QBZR3WNL2MOXL','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792032','2000-03-24 12:00:22.810',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(22,'2BMFKNP4E25ODJ6BL3PKP2Z4JG','limited','bob','limited','x','Run','google.protobuf.StringValue',X'0a07626f622d782031','2000-03-24 12:00:23.810',0,'2100-02-28 12:00:23.810',1,'','');
INSERT INTO grain_outbox VALUES(23,'7QCQI2KD3MSKGDVI7HYC54S32B','limited','ada','limited','y','Run','google.protobuf.StringValue',X'0a076164612d792031','2000-03-24 12:00:24.810',0,'2100-02-28 12:00:24.810',1,'','');
INSERT INTO grain_outbox VALUES(24,'7CA6X745SJ2GPJ7O2GQ422CB6U','limited','bob','limited','x','Other','google.protobuf.StringValue',X'0a07626f622d782032','2000-03-24 12:00:25.810',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(25,'VUDSS6OLJJNN2SX3G4Z4RLDWVL','limited','cy','limited','x','Run','google.protobuf.StringValue',X'0a0663792d782031','2000-03-24 12:00:26.810',0,'2100-02-28 12:00:26.810',1,'','');
INSERT INTO grain_outbox VALUES(26,'CHWBSFSTGR5BBJD3OY365B3RFX','limited','ada','limited','y','Run','google.protobuf.StringValue',X'0a076164612d792032','2000-03-24 12:00:27.810',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(27,'K2PUIXR6JYJLI2EIJ7OKZB4QF3','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792033','2000-03-24 12:00:28.810',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(28,'KVNFAX5YEH6VQKHEXV6AZP4EBB','limited','bob','limited','x','Run','google.protobuf.StringValue',X'0a07626f622d782033','2000-03-24 12:00:29.810',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(29,'XUDPGHOCYAX4E4NCR2IQVNJI5H','grouped','ada','grouped','a/1','Run','google.protobuf.StringValue',X'0a03612f31','2000-03-24 12:00:47.411',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(30,'ID5NUVUIHGSACQIADOEVTKS6FZ','grouped','ada','grouped','a/2','Run','google.protobuf.StringValue',X'0a03612f32','2000-03-24 12:00:49.411',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(31,'KP6S4ZQYCE7CAFJONKFVHWZEQ3','grouped','ada','grouped','a/3','Run','google.protobuf.StringValue',X'0a03612f33','2000-03-24 12:00:51.411',0,'2100-02-28 12:00:51.411',1,'','');
INSERT INTO grain_outbox VALUES(32,'WIXKOANBZVS7GB6N32Q6PO4IRF','grouped','ada','grouped','a/4','Run','google.protobuf.StringValue',X'0a03612f34','2000-03-24 12:00:53.411',0,'2100-02-28 12:00:53.411',1,'','');
INSERT INTO grain_outbox VALUES(33,'XKCWDD4MOYB3VCVL2TBURVCANE','grouped','ada','grouped','b/1','Run','google.protobuf.StringValue',X'0a03622f31','2000-03-24 12:00:55.411',0,'2100-02-28 12:00:55.411',1,'','');
INSERT INTO grain_outbox VALUES(34,'4VJVVOIIFYQO4YZG4HMQX47L2V','grouped','ada','grouped','b/2','Run','google.protobuf.StringValue',X'0a03622f32','2000-03-24 12:00:57.411',0,'2100-02-28 12:00:57.411',1,'','');
INSERT INTO grain_outbox VALUES(35,'T2MR3ONT6YDDWU4EX3I3K5D2YF','grouped','ada','grouped','c/1','Run','google.protobuf.StringValue',X'0a03632f31','2000-03-24 12:00:59.411',0,'2100-02-28 12:00:59.411',1,'','');
INSERT INTO grain_outbox VALUES(36,'AQVDRK7DN3JPJAUQ4NRJCAFQBV','slow','bob','slow','x','Run','google.protobuf.StringValue',X'0a206637353866623466656436646531653761366364633364623731326536636538','2000-03-24 12:05:03.623',0,'2100-02-28 12:05:03.623',1,'','00-f758fb4fed6de1e7a6cdc3db712e6ce8-f977bc4669fa71e9-01');
INSERT INTO grain_outbox VALUES(37,'OS3L336C5QHWFCMNCKBBCOPCSM','slow','cy','slow','x','Run','google.protobuf.StringValue',X'0a203636613031383364373530666239333635346563313161373539353034666533','2000-03-24 12:05:05.623',0,'2100-02-28 12:05:05.623',1,'','00-66a0183d750fb93654ec11a759504fe3-80d3af3be25238ab-01');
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
INSERT INTO grain_reply VALUES('grouped','ada','32a3f77d6ab89a3e2ebcc3e84da62962','','google.protobuf.Empty',NULL,'2000-03-24 12:02:02.411');
INSERT INTO grain_reply VALUES('grouped','ada','763a4546289a0955efb961b743a6561b','','google.protobuf.Empty',NULL,'2000-03-24 12:01:54.411');
INSERT INTO grain_reply VALUES('grouped','ada','aef0a92904724cc8da8694bc7e3ee5e2','','google.protobuf.Empty',NULL,'2000-03-24 12:02:04.411');
INSERT INTO grain_reply VALUES('grouped','ada','cf130c22f611dbc0d9b379f74d572b20','','google.protobuf.Empty',NULL,'2000-03-24 12:02:00.411');
INSERT INTO grain_reply VALUES('grouped','ada','d418ba9bef07e87de3b417c86c046baf','','google.protobuf.Empty',NULL,'2000-03-24 12:01:58.411');
INSERT INTO grain_reply VALUES('grouped','ada','e6cbccda8b72f8bfe2bc8c3fceae2af7','','google.protobuf.Empty',NULL,'2000-03-24 12:01:56.411');
INSERT INTO grain_reply VALUES('grouped','ada','ef99930d8060dc387acd89761ffee26a','','google.protobuf.Empty',NULL,'2000-03-24 12:01:50.810');
INSERT INTO grain_reply VALUES('halted','ada','71248bb04cd9b0e99af1de19c3f3176a','','google.protobuf.Empty',NULL,'2000-03-24 12:01:18.743');
INSERT INTO grain_reply VALUES('halted','ada','c92b9ce3fc93907d1ecdb7536a23919b','','google.protobuf.Empty',NULL,'2000-03-24 12:01:20.252');
INSERT INTO grain_reply VALUES('halted','bob','821f67ff3350b4e78ab34ad17d3bd153','','google.protobuf.Empty',NULL,'2000-03-24 12:01:20.249');
INSERT INTO grain_reply VALUES('limited','ada','335d4077488552f3ae7e2d95e8e2175a','','google.protobuf.Empty',NULL,'2000-03-24 12:01:26.810');
INSERT INTO grain_reply VALUES('limited','ada','5f9a9114501a6201a891bd63aeee1b30','','google.protobuf.Empty',NULL,'2000-03-24 12:01:29.810');
INSERT INTO grain_reply VALUES('limited','ada','631c5d1cc6dae123422c12597feb11ba','','google.protobuf.Empty',NULL,'2000-03-24 12:01:32.810');
INSERT INTO grain_reply VALUES('limited','ada','666a27cce197cfdbf19f274e07d8391d','','google.protobuf.Empty',NULL,'2000-03-24 12:01:22.254');
INSERT INTO grain_reply VALUES('limited','bob','1f7fc791ba7f124df2df36bb49c9110e','','google.protobuf.Empty',NULL,'2000-03-24 12:01:25.810');
INSERT INTO grain_reply VALUES('limited','bob','8b867fec224bb358610bc4682748d958','','google.protobuf.Empty',NULL,'2000-03-24 12:01:28.810');
INSERT INTO grain_reply VALUES('limited','bob','b0c0a4a45bcc8cb3a4062bc6fca310aa','','google.protobuf.Empty',NULL,'2000-03-24 12:01:30.810');
INSERT INTO grain_reply VALUES('limited','bob','d5400b8239e0912629563d38591ccef0','','google.protobuf.Empty',NULL,'2000-03-24 12:01:34.810');
INSERT INTO grain_reply VALUES('limited','cy','040e611a6091f4e76dd55c4fdebf6c81','','google.protobuf.Empty',NULL,'2000-03-24 12:01:25.810');
INSERT INTO grain_reply VALUES('limited','cy','2bcec0c5c4b82950e1611c38bac0221e','','google.protobuf.Empty',NULL,'2000-03-24 12:01:31.810');
INSERT INTO grain_reply VALUES('limited','cy','9ed4fd355d1fd00103ca596204e8c2ee','','google.protobuf.Empty',NULL,'2000-03-24 12:01:33.810');
INSERT INTO grain_reply VALUES('limited','cy','f1924511073193fae85a19979d331f31','','google.protobuf.Empty',NULL,'2000-03-24 12:01:27.810');
INSERT INTO grain_reply VALUES('paused','ada','07762424f73091c08e66f4b7557b416e','','google.protobuf.Empty',NULL,'2000-03-24 12:01:16.741');
INSERT INTO grain_reply VALUES('paused','ada','5877239ffc173d72b16802f0e30f221f','','google.protobuf.Empty',NULL,'2000-03-24 12:01:15.150');
INSERT INTO grain_reply VALUES('paused','bob','4466f7409f526a13af408da090fadd42','','google.protobuf.Empty',NULL,'2000-03-24 12:01:16.738');
INSERT INTO grain_reply VALUES('shop','door','6dcc48d8805ea4222b8746a6a2a66f53','d2670daacb3cbd74e1818ac48b4106da','string',X'73746f726564207a6fc3ab','2126-12-08 22:04:27.641');
INSERT INTO grain_reply VALUES('shop','door','be5281d824ae880eb98760f66a2fc205','d2670daacb3cbd74e1818ac48b4106da','string',X'73746f72656420616461','2126-12-08 22:04:27.640');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','04b84ba1d4f1d361b3c997cde2a41d0b','762c65a892a23879bc538b8080736455','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.account',X'7b2243656e7473223a352c224465706f73697473223a317d','2126-12-08 22:04:25.842');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','073c1634c496cdb649d1afe0a312bbb4','13caacb38e71c5fcd742f04ef5a57b8e','error',X'080c123e727063206572726f723a20636f6465203d204661696c6564507265636f6e646974696f6e2064657363203d20696e73756666696369656e742066756e64732a2b0a11676f6f676c652e7270632e537461747573121608091212696e73756666696369656e742066756e64733a00','2126-12-08 22:04:25.845');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','0b20e84baba9848393f7357c55be61cd','a68f53aebc219ad9f0534f54ff929de2','int64',X'0200000000000000','2126-12-08 22:04:25.844');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','1dd9fb612aac31eccdb1690a1ce14107','','',NULL,'2126-12-08 22:04:25.839');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','3a38a479ca737fb6b69ac804b5d8f952','18d7b574674248d58ff02ccc364f927b','google.protobuf.StringValue',X'0a05736576656e','2126-12-08 22:04:25.843');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','473287f8298dba7163a897908958f7c0','48f9750cc46dc4aee3103ee8bb18c957','string',X'68656c6c6f20796f757273656c66','2126-12-08 22:04:25.841');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','5cf46cd89515601e0d2a3cc601e9b853','40cd006d496b94854e954ebb8ddc640f','bool',X'01','2126-12-08 22:04:25.840');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','5da3a4c7f117944275b4c8629c491640','3de35689ac2f72bfbc8cffeb9b9c21f9','nil',NULL,'2126-12-08 22:04:25.844');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','ca00fccfb408989eddc401062c4d1219','c15df61061a34745994ee12a7416bd80','error',X'080c120d70656e3a20736f6c64206f75742a1e121c2a666d742e777261704572726f720a70656e3a20736f6c64206f75742a1e121c2a6572726f72732e6572726f72537472696e670a736f6c64206f75743a00','2126-12-08 22:04:25.844');
INSERT INTO grain_reply VALUES('slow','ada','9d2983b4e461ea2cdc79f998c44fff7f','','google.protobuf.Empty',NULL,'2000-03-24 12:06:05.000');
INSERT INTO grain_reply VALUES('slow','bob','7cd770e05a92edb98dad58ad25b2fdfe','','google.protobuf.Empty',NULL,'2000-03-24 12:06:08.623');
INSERT INTO grain_reply VALUES('slow','cy','62339f0cc3441b5f5c8ff26b71a4647b','','google.protobuf.Empty',NULL,'2000-03-24 12:06:10.623');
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
INSERT INTO grain_schedule VALUES('calendar','daily','protocluster-call Run google.protobuf.StringValue CgVkYWlseQ',1,'0 9 * * *','Europe/Zurich',4145749204213319555,'2000-03-24 08:00:00.000','');
INSERT INTO grain_schedule VALUES('calendar','monthly','protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5',1,'30 12 26 * *','Asia/Kolkata',7299460157705624218,NULL,'');
INSERT INTO grain_schedule VALUES('calendar','waiting','protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n',1,'0 8 * * *','Europe/London',1637732480462685614,'2000-03-23 08:00:00.000','3f1a5cdba68f3f39-de12d09800');
INSERT INTO grain_schedule VALUES('lease','zoë/''1''','protocluster-call Renew google.protobuf.StringValue CgRmbGF0',1,'','',7423905448814690371,'2020-01-27 04:05:06.000','');
CREATE TABLE grain_hold (
	id      TEXT    NOT NULL PRIMARY KEY,
	kind    TEXT    NOT NULL,
	method  TEXT    NOT NULL,
	wake    TEXT    NOT NULL,
	queued  TEXT,            -- since when it has waited for its turn; NULL if it doesn't
	crashes INTEGER NOT NULL -- consecutive attempts that have begun and not ended
) STRICT, WITHOUT ROWID;
INSERT INTO grain_hold VALUES('2BMFKNP4E25ODJ6BL3PKP2Z4JG','limited','Run','2100-02-28 12:00:23.810','2000-03-24 12:00:23.810',0);
INSERT INTO grain_hold VALUES('2O4HCLYGLSO6IVOIP6B3EVY6WE','limited','Run','2100-02-28 12:00:21.810','2000-03-24 12:00:21.810',0);
INSERT INTO grain_hold VALUES('2YAFCRKHCH7P5RT24WTQNGTMA4','paused','Run','2100-02-28 12:00:11.738','2000-03-24 12:00:11.738',0);
INSERT INTO grain_hold VALUES('4VJVVOIIFYQO4YZG4HMQX47L2V','grouped','Run','2100-02-28 12:00:57.411','2000-03-24 12:00:57.411',0);
INSERT INTO grain_hold VALUES('7QCQI2KD3MSKGDVI7HYC54S32B','limited','Run','2100-02-28 12:00:24.810','2000-03-24 12:00:24.810',0);
INSERT INTO grain_hold VALUES('AQVDRK7DN3JPJAUQ4NRJCAFQBV','slow','Run','2100-02-28 12:05:03.623','2000-03-24 12:05:03.623',0);
INSERT INTO grain_hold VALUES('BXFSHNWNBUSHRAYELNK7NJM4AV','halted','Run','2100-02-28 12:00:15.254','2000-03-24 12:00:15.254',0);
INSERT INTO grain_hold VALUES('ENZHEMXNWQECZKVUTZHLXUQV3H','fatal','Run','2000-03-22 04:12:56.443',NULL,8);
INSERT INTO grain_hold VALUES('KP6S4ZQYCE7CAFJONKFVHWZEQ3','grouped','Run','2100-02-28 12:00:51.411','2000-03-24 12:00:51.411',0);
INSERT INTO grain_hold VALUES('OS3L336C5QHWFCMNCKBBCOPCSM','slow','Run','2100-02-28 12:05:05.623','2000-03-24 12:05:05.623',0);
INSERT INTO grain_hold VALUES('RES3FMZTMYF2U3OTHZ66SZIOGD','limited','Run','2100-02-28 12:00:36.254','2000-03-24 12:00:36.254',0);
INSERT INTO grain_hold VALUES('T2MR3ONT6YDDWU4EX3I3K5D2YF','grouped','Run','2100-02-28 12:00:59.411','2000-03-24 12:00:59.411',0);
INSERT INTO grain_hold VALUES('U657ZHV7XSXGEV3ZL24CBXKKGF','limited','Run','2100-02-28 12:00:20.810','2000-03-24 12:00:20.810',0);
INSERT INTO grain_hold VALUES('UK4SSZFX5QRFFWUW7YRYIUOKFV','paused','Run','2100-02-28 12:00:11.743','2000-03-24 12:00:11.743',0);
INSERT INTO grain_hold VALUES('VPO5RQQYSFVMV7NC55ETCVIYSZ','halted','Run','2100-02-28 12:00:15.249','2000-03-24 12:00:15.249',0);
INSERT INTO grain_hold VALUES('VUDSS6OLJJNN2SX3G4Z4RLDWVL','limited','Run','2100-02-28 12:00:26.810','2000-03-24 12:00:26.810',0);
INSERT INTO grain_hold VALUES('WIXKOANBZVS7GB6N32Q6PO4IRF','grouped','Run','2100-02-28 12:00:53.411','2000-03-24 12:00:53.411',0);
INSERT INTO grain_hold VALUES('XKCWDD4MOYB3VCVL2TBURVCANE','grouped','Run','2100-02-28 12:00:55.411','2000-03-24 12:00:55.411',0);
CREATE TABLE grain_pause (
	kind   TEXT NOT NULL,
	method TEXT NOT NULL, -- empty for the whole kind
	since  TEXT NOT NULL,
	PRIMARY KEY (kind, method)
) STRICT, WITHOUT ROWID;
INSERT INTO grain_pause VALUES('halted','','2000-03-24 12:00:13.743');
INSERT INTO grain_pause VALUES('paused','Run','2000-03-24 12:00:10.150');
CREATE TABLE grain_view (
	cluster TEXT    NOT NULL PRIMARY KEY,
	version INTEGER NOT NULL CHECK (version > 0), -- random, and replaced by every write
	data    BLOB    NOT NULL                      -- JSON
);
INSERT INTO grain_view VALUES('released',1156315874192047956,X'7b22636c7573746572223a225754565954594337584a5a3755475a473545344b58584342504e222c2265706f6368223a313739383834313036373537322c227365616c223a22544d4a4b564c5943563749455443365055454d4953515a3559352d33222c226e6f6e6365223a22544d4a4b564c5943563749455443365055454d4953515a3559352d33222c227265766973696f6e223a322c226d6f6465223a22636f756e63696c222c226d656d62657273223a5b5d2c226265666f7265223a7b2265706f6368223a313739383834313036373436382c227365616c223a22544d4a4b564c5943563749455443365055454d4953515a3559352d32227d2c2270726576696f7573223a5b22544d4a4b564c5943563749455443365055454d4953515a355935225d7d');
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
