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
INSERT INTO grain_state VALUES('lease','zoë/''1''',4,0,0,2799057953686635883,1,'1',3,'2027-01-05 12:00:00.844');
INSERT INTO grain_state VALUES('payer','zoë/''1''',1,0,0,8374282619321753349,0,NULL,0,'2027-01-05 12:00:01.000');
INSERT INTO grain_state VALUES('profile','zoë/''1''',3,0,0,3124729281799319917,2,'{"Name":"Zoë \"O''Neil\" 名","Number":4611686018427387905,"Tags":{"key":"AP8="},"Born":"1990-02-03T04:05:06.000000007Z"}',1,'2027-01-05 12:00:01.187');
INSERT INTO grain_state VALUES('account','zoë/''1''',6,0,0,6532028293764168108,1,'{"Cents":10,"Deposits":4}',4,'2027-01-05 12:00:01.197');
INSERT INTO grain_state VALUES('shop','zoë/''1''',9,0,0,9035816206997826881,1,'7',9,'2027-01-05 12:00:01.243');
INSERT INTO grain_state VALUES('sender','zoë/''1''',1,0,0,2645296434454158058,0,NULL,0,'2027-01-05 12:00:01.245');
INSERT INTO grain_state VALUES('protocluster.projection','projection-totals',1,0,0,6095703037154973282,1,'{"source":"account"}',1,'2027-01-05 12:00:01.250');
INSERT INTO grain_state VALUES('projection-totals','0',1,0,0,2181918954953545695,1,'{"Position":6}',1,'2027-01-05 12:00:01.253');
INSERT INTO grain_state VALUES('guestbook','zoë/''1''',1,1799150401279,31,8468511144695775930,1,'[1799150401279]',1,'2027-01-05 12:00:02.960');
INSERT INTO grain_state VALUES('user','zoë/''1''',1,0,0,3000536717208919630,1,'{"Emails":["zoë@example.com","longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong"],"Rank":{"Level":-1,"Visits":2,"Score":-0.5,"Active":true,"Code":[0,255],"Since":"1990-02-03T04:05:06.000000007Z"}}',1,'2027-01-05 12:00:03.144');
INSERT INTO grain_state VALUES('user','ada',1,0,0,2020005041416069207,1,'{"Emails":["ada@example.com"],"Rank":{"Level":3,"Visits":0,"Score":1.5,"Active":false,"Code":[0,0],"Since":"0001-01-01T00:00:00Z"}}',1,'2027-01-05 12:00:03.147');
INSERT INTO grain_state VALUES('shop','door',2,0,0,6685148920743956107,1,'2',2,'2027-01-05 12:00:03.153');
INSERT INTO grain_state VALUES('clock','zoë/''1''',1,0,0,2577124556925885880,0,NULL,0,'2027-01-05 12:00:03.156');
INSERT INTO grain_state VALUES('fatal','ada',2,953683200000,1,3896745203107420921,0,NULL,0,'2000-03-22 00:00:01.522');
INSERT INTO grain_state VALUES('fatal','x',0,953698145522,3,0,0,NULL,0,'2000-03-22 00:00:01.522');
INSERT INTO grain_state VALUES('meter','read',2,953726390000,1,154242379078407660,1,'["read"]',2,'2000-03-22 12:00:00.000');
INSERT INTO grain_state VALUES('meter','unread',1,953726390000,3,4620056821287545362,0,NULL,0,'2000-03-22 11:59:51.510');
INSERT INTO grain_state VALUES('calendar','daily',5,953899200150,6,5100921069121639734,1,'["daily","daily"]',5,'2000-03-24 12:00:01.708');
INSERT INTO grain_state VALUES('calendar','waiting',2,953899200150,4,7164753862677215876,0,NULL,0,'2000-03-23 12:00:01.784');
INSERT INTO grain_state VALUES('calendar','monthly',1,953769600000,6,766308904532960671,0,NULL,0,'2000-03-23 00:00:01.528');
INSERT INTO grain_state VALUES('paused','ada',2,953899210150,7,3536781034673320727,0,NULL,0,'2000-03-24 12:00:11.794');
INSERT INTO grain_state VALUES('paused','bob',1,953899210150,8,1591525706527368104,0,NULL,0,'2000-03-24 12:00:11.792');
INSERT INTO grain_state VALUES('paused','x',0,953899210150,9,0,0,NULL,0,'2000-03-24 12:00:11.791');
INSERT INTO grain_state VALUES('paused','y',0,953899210150,10,0,0,NULL,0,'2000-03-24 12:00:11.794');
INSERT INTO grain_state VALUES('protocluster.queue','paused/Run',1,0,0,132531287555548852,1,'{"paused":true}',1,'2000-03-24 12:00:11.795');
INSERT INTO grain_state VALUES('protocluster.queue','paused/Run/places',1,0,0,9118010316716121035,1,'{"waiting":true,"clock":"2000-03-24T12:00:12.293219047Z"}',1,'2000-03-24 12:00:12.293');
INSERT INTO grain_state VALUES('halted','ada',2,953899213794,3,7440933491028380003,0,NULL,0,'2000-03-24 12:00:15.325');
INSERT INTO grain_state VALUES('halted','bob',1,953899213794,4,200186039432303518,0,NULL,0,'2000-03-24 12:00:15.325');
INSERT INTO grain_state VALUES('halted','x',0,953899213794,5,0,0,NULL,0,'2000-03-24 12:00:15.325');
INSERT INTO grain_state VALUES('halted','y',0,953899213794,6,0,0,NULL,0,'2000-03-24 12:00:15.325');
INSERT INTO grain_state VALUES('protocluster.queue','halted/Run',1,0,0,368982136007350265,1,'{"paused":true}',1,'2000-03-24 12:00:15.325');
INSERT INTO grain_state VALUES('protocluster.queue','halted/Run/places',1,0,0,2041252362828985045,1,'{"waiting":true,"clock":"2000-03-24T12:00:15.825871781Z"}',1,'2000-03-24 12:00:15.825');
INSERT INTO grain_state VALUES('limited','ada',4,953899217325,5,5714199640665706580,0,NULL,0,'2000-03-24 12:00:27.939');
INSERT INTO grain_state VALUES('limited','y',1,953899217325,6,4741912237556354204,1,'["finished"]',1,'2000-03-24 12:00:18.939');
INSERT INTO grain_state VALUES('protocluster.queue','limited/Run/places',3,0,0,1887188589345888602,1,'{"members":{"KMKTVQXHVJRQFRAM4IGJAQ26AY":{"epoch":953899217325,"serial":5,"limit":{"perSecond":0.001}}},"waiting":true,"lastStart":"2000-03-24T12:00:18.939651104Z","refund":{"member":"KMKTVQXHVJRQFRAM4IGJAQ26AY","serial":1},"clock":"2000-03-24T12:00:20.939651104Z"}',3,'2000-03-24 12:00:20.939');
INSERT INTO grain_state VALUES('limited','bob',4,953899217325,11,8219242058001160474,0,NULL,0,'2000-03-24 12:00:29.939');
INSERT INTO grain_state VALUES('limited','cy',4,953899217325,12,9153032658080491075,0,NULL,0,'2000-03-24 12:00:28.939');
INSERT INTO grain_state VALUES('protocluster.queue','limited/Run',1,0,0,5550430366737689917,1,'{"lastStart":"2000-03-24T12:00:18.939651104Z"}',1,'2000-03-24 12:00:20.939');
INSERT INTO grain_state VALUES('limited','z',0,953899217325,13,0,0,NULL,0,'2000-03-24 12:00:21.939');
INSERT INTO grain_state VALUES('limited','x',0,953899217325,14,0,0,NULL,0,'2000-03-24 12:00:23.939');
INSERT INTO grain_state VALUES('grouped','ada',7,953899245939,1,2310603867787116428,0,NULL,0,'2000-03-24 12:00:59.443');
INSERT INTO grain_state VALUES('grouped','a/1',0,953899245939,2,0,0,NULL,0,'2000-03-24 12:00:47.443');
INSERT INTO grain_state VALUES('protocluster.queue','grouped/Run/places',4,0,0,1198339148335087304,1,'{"members":{"35R5C2HIKDMHGDDAABRPMBO5GS":{"epoch":953899245939,"serial":18,"limit":{"inProgress":3,"perGroup":2},"places":{"a":2,"b":1},"unqueued":2}},"waiting":true,"lastStart":"2000-03-24T12:00:55.443668237Z","clock":"2000-03-24T12:00:55.443668237Z"}',4,'2000-03-24 12:00:55.443');
INSERT INTO grain_state VALUES('grouped','a/2',0,953899245939,11,0,0,NULL,0,'2000-03-24 12:00:49.443');
INSERT INTO grain_state VALUES('grouped','a/3',0,953899245939,12,0,0,NULL,0,'2000-03-24 12:00:51.443');
INSERT INTO grain_state VALUES('grouped','a/4',0,953899245939,13,0,0,NULL,0,'2000-03-24 12:00:53.443');
INSERT INTO grain_state VALUES('grouped','b/1',0,953899245939,14,0,0,NULL,0,'2000-03-24 12:00:55.443');
INSERT INTO grain_state VALUES('grouped','b/2',0,953899245939,15,0,0,NULL,0,'2000-03-24 12:00:57.443');
INSERT INTO grain_state VALUES('grouped','c/1',0,953899245939,16,0,0,NULL,0,'2000-03-24 12:00:59.443');
INSERT INTO grain_state VALUES('slow','ada',1,953899500000,9,5515495623798094068,0,NULL,0,'2000-03-24 12:05:01.687');
INSERT INTO grain_state VALUES('slow','x',1,953899500000,10,8091610260709906355,1,'["6d6251a1eb9c5b68e478d7d9e12c00cd"]',1,'2000-03-24 12:05:01.687');
INSERT INTO grain_state VALUES('protocluster.queue','slow/Run/places',3,0,0,1448991146465972447,1,'{"members":{"5SDIAQDNJOEIWUU4262QZUCWBR":{"epoch":953899500000,"serial":5,"limit":{"perSecond":0.008333333333333333}}},"waiting":true,"lastStart":"2000-03-24T12:05:01.68726695Z","refund":{"member":"5SDIAQDNJOEIWUU4262QZUCWBR","serial":1},"clock":"2000-03-24T12:05:03.68726695Z"}',3,'2000-03-24 12:05:03.687');
INSERT INTO grain_state VALUES('slow','bob',1,953899500000,11,784118820200063706,0,NULL,0,'2000-03-24 12:05:03.687');
INSERT INTO grain_state VALUES('protocluster.queue','slow/Run',1,0,0,4492234305408085463,1,'{"lastStart":"2000-03-24T12:05:01.68726695Z"}',1,'2000-03-24 12:05:03.687');
INSERT INTO grain_state VALUES('slow','cy',1,953899500000,12,6496317967783807197,0,NULL,0,'2000-03-24 12:05:05.687');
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
INSERT INTO grain_event VALUES(1,'account','zoë/''1''',1,1,'{"Cents":1}','2027-01-05 12:00:01.192');
INSERT INTO grain_event VALUES(2,'account','zoë/''1''',2,1,'{"Cents":2}','2027-01-05 12:00:01.193');
INSERT INTO grain_event VALUES(3,'account','zoë/''1''',3,1,'{"Cents":3}','2027-01-05 12:00:01.194');
INSERT INTO grain_event VALUES(4,'account','zoë/''1''',4,1,'{"Cents":4}','2027-01-05 12:00:01.194');
INSERT INTO grain_event VALUES(5,'account','zoë/''1''',5,1,'{"Cents":5}','2027-01-05 12:00:01.196');
INSERT INTO grain_event VALUES(6,'account','zoë/''1''',6,1,'{"Cents":6}','2027-01-05 12:00:01.197');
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
INSERT INTO grain_reminder VALUES('lease','zoë/''1''','protocluster-call Renew google.protobuf.StringValue CgRmbGF0',1179683727618901484,21,'2189-12-16 04:05:06.000',946080000000,0,'2189-12-16 04:05:06.000');
INSERT INTO grain_reminder VALUES('profile','zoë/''1''','once',6355348717808325359,28,'1990-02-03 04:05:06.000',0,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('profile','zoë/''1''','yearly',1956197716770297204,28,'1990-02-03 04:05:06.000',31536000000,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.StringValue CghvbmNlIOWQjQ',410748152737917801,9,'1990-02-03 04:05:06.000',0,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.StringValue CghyZXBlYXRlZA',8413799181115687630,9,'1990-02-03 04:05:06.000',3153600000000,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.Int64Value CAc',1973399419909330255,9,'2126-12-12 12:00:03.156',0,0,'2126-12-12 12:00:03.156');
INSERT INTO grain_reminder VALUES('meter','unread','protocluster-call Other google.protobuf.StringValue CgZ1bnJlYWQ',3898400824684393653,12,'2000-03-22 12:00:00.000',259200000,0,'2000-03-22 12:00:15.000');
INSERT INTO grain_reminder VALUES('meter','read','protocluster-call Other google.protobuf.StringValue CgRyZWFk',7920441002965086835,27,'2000-03-25 12:00:00.000',259200000,0,'2000-03-25 12:00:00.000');
INSERT INTO grain_reminder VALUES('calendar','monthly','protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5',1339894224758693734,29,'2000-03-26 07:00:00.000',0,0,'2000-03-26 07:00:00.000');
INSERT INTO grain_reminder VALUES('calendar','waiting','protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n',8719855325048334945,15,'2000-03-24 08:00:00.000',0,0,'2000-03-24 12:00:36.096');
INSERT INTO grain_reminder VALUES('calendar','daily','protocluster-call Run google.protobuf.StringValue CgVkYWlseQ',7770501816616150806,17,'2000-03-25 08:00:00.000',0,0,'2000-03-25 08:00:00.000');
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
INSERT INTO grain_outbox VALUES(1,'XPD6NXFMHLOKY5CX7D6V6P3QYN','payer','zoë/''1''','payer','zoë/''1''','','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit',X'7b2243656e7473223a397d','2027-01-05 12:00:01.000',0,'1990-02-03 04:05:06.000',1,'provider is down [failing since 1990-02-03T04:05:06.000000007Z until 2090-01-09T04:05:06.000000007Z]','');
INSERT INTO grain_outbox VALUES(2,'BWSYLUAJZP3P5PACH72WGM72VC','sender','zoë/''1''','receiver','zoë/''1''','','string',X'77616974696e67','2027-01-05 12:00:01.245',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(3,'G4BXPXWE32ANTRP4PDYQ66762K','sender','zoë/''1''','receiver','zoë/''1''','','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit',X'7b2243656e7473223a357d','2027-01-05 12:00:01.245',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(4,'OVANCKKUKTPF6QDSD7D6QBDPKP','sender','zoë/''1''','receiver','zoë/''1''','','google.protobuf.StringValue',X'0a0772657472696564','2027-01-05 12:00:01.245',0,'1990-02-03 04:05:06.000',3,'busy','');
INSERT INTO grain_outbox VALUES(5,'Q64RSNHEWPROCS4G65Q7WF44JB','sender','zoë/''1''','receiver','zoë/''1''','','string',X'7061726b6564','2027-01-05 12:00:01.245',0,NULL,10,'broken','');
INSERT INTO grain_outbox VALUES(6,'PIPJDC3C3EI2AVENUZFHXHB2QN','sender','zoë/''1''','receiver','zoë/''1''','','string',X'68656c64206261636b','2027-01-05 12:00:01.245',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(7,'OMBOZ47MQKCHC4UTJYLNOG4DMY','sender','zoë/''1''','receiver','zoë/''1''','','string',X'64656c61796564','2027-01-05 12:00:02.245',1,'1990-02-03 04:05:06.000',0,'','');
INSERT INTO grain_outbox VALUES(8,'2HUF4RL77326R7UDJAPB6QMUNY','sender','zoë/''1''','receiver','zoë/''1''','','string',X'6e6f7420647565','2126-12-12 12:00:01.245',1,'2126-12-12 12:00:01.245',0,'','');
INSERT INTO grain_outbox VALUES(9,'42BHZ3WGOY2P5AMHB2XRCM5L6O','fatal','ada','fatal','x','Run','google.protobuf.StringValue',X'0a05666174616c','2000-03-22 00:00:01.522',0,'2000-03-22 04:15:16.445',1,'the latest attempt is still running, or its member has crashed','');
INSERT INTO grain_outbox VALUES(10,'DVUNGWDMEGCZ6OTZHLRSKEWNZC','fatal','ada','fatal','x','Run','google.protobuf.StringValue',X'0a046e657874','2000-03-22 00:00:01.522',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(11,'4274863837e1ebd2-de12d09800','calendar','waiting','calendar','waiting','Run','google.protobuf.StringValue',X'0a0777616974696e67','2000-03-23 08:00:00.000',1,'2000-03-24 18:08:45.654',2,'provider is down [failing since 2000-03-23T12:00:01.784Z until 2000-03-30T12:00:01.784Z]','');
INSERT INTO grain_outbox VALUES(12,'ARZ32ZGUOZA3S6XD4S6U74JTDP','paused','ada','paused','x','Run','google.protobuf.StringValue',X'0a056669727374','2000-03-24 12:00:11.790',0,'2100-02-28 12:00:11.791',1,'','');
INSERT INTO grain_outbox VALUES(13,'HJYTZQBJLOZS7KINV7KEGCC3ED','paused','bob','paused','y','Run','google.protobuf.StringValue',X'0a056170617274','2000-03-24 12:00:11.790',0,'2100-02-28 12:00:11.794',1,'','');
INSERT INTO grain_outbox VALUES(14,'6AUQV3ZUOZIOV3QTB4L6EPWAVR','paused','ada','paused','x','Run','google.protobuf.StringValue',X'0a067365636f6e64','2000-03-24 12:00:11.792',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(15,'EYL6SDRODHRJHTR4B7IEG4HTU6','halted','ada','halted','x','Run','google.protobuf.StringValue',X'0a056669727374','2000-03-24 12:00:15.325',0,'2100-02-28 12:00:15.325',1,'','');
INSERT INTO grain_outbox VALUES(16,'MFAR25CS77SIRB5M3WDZUO6KVB','halted','bob','halted','y','Run','google.protobuf.StringValue',X'0a056170617274','2000-03-24 12:00:15.325',0,'2100-02-28 12:00:15.325',1,'','');
INSERT INTO grain_outbox VALUES(17,'77GWK47EE2FKDA3TU2NDVVHBOC','halted','ada','halted','x','Run','google.protobuf.StringValue',X'0a067365636f6e64','2000-03-24 12:00:15.325',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(18,'NNCBKLLD2J4B4FCKPSBVZE7B7C','limited','bob','limited','z','Run','google.protobuf.StringValue',X'0a0764656c61796564','2000-03-24 12:00:35.939',1,'2100-02-28 12:00:36.325',0,'','');
INSERT INTO grain_outbox VALUES(19,'U2HPBEKZAQER3LHV3UDBIUMT4H','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792031','2000-03-24 12:00:20.939',0,'2100-02-28 12:00:20.939',1,'','');
INSERT INTO grain_outbox VALUES(20,'JUDDYAVXQ2UPLSCCY5JCHJUHEN','limited','ada','limited','z','Run','google.protobuf.StringValue',X'0a076164612d7a2031','2000-03-24 12:00:21.939',0,'2100-02-28 12:00:21.939',1,'','');
INSERT INTO grain_outbox VALUES(21,'HZRXEA5ILB37KQ7U3H5B2CACPU','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792032','2000-03-24 12:00:22.939',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(22,'VWK6MGTKWI7TEYNWUL2DGEI2YA','limited','bob','limited','x','Run','google.protobuf.StringValue',X'0a07626f622d782031','2000-03-24 12:00:23.939',0,'2100-02-28 12:00:23.939',1,'','');
INSERT INTO grain_outbox VALUES(23,'6I6XPSUTIVDTDWDHB7VHYUHWZR','limited','ada','limited','y','Run','google.protobuf.StringValue',X'0a076164612d792031','2000-03-24 12:00:24.939',0,'2100-02-28 12:00:24.939',1,'','');
INSERT INTO grain_outbox VALUES(24,'NAZC7QPIR2NJ2G57BXE3V4V7UA','limited','bob','limited','x','Other','google.protobuf.StringValue',X'0a07626f622d782032','2000-03-24 12:00:25.939',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(25,'7UMDXRRGS7XWIDOIMRPXR5VCYI','limited','cy','limited','x','Run','google.protobuf.StringValue',X'0a0663792d782031','2000-03-24 12:00:26.939',0,'2100-02-28 12:00:26.939',1,'','');
INSERT INTO grain_outbox VALUES(26,'5AAALNSHEVIPSANBWPHVVJ3BQB','limited','ada','limited','y','Run','google.protobuf.StringValue',X'0a076164612d792032','2000-03-24 12:00:27.939',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(27,'45FHS5C7J55F5BJM6SNNH5RRVR','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792033','2000-03-24 12:00:28.939',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(28,'IWJNWNA7MSQMMYJ2ISXHCMJGZO','limited','bob','limited','x','Run','google.protobuf.StringValue',X'0a07626f622d782033','2000-03-24 12:00:29.939',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(29,'BJDR2JYC6XBBELFOHVLG5AZZFZ','grouped','ada','grouped','a/1','Run','google.protobuf.StringValue',X'0a03612f31','2000-03-24 12:00:47.443',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(30,'4EQHLTRRHWB67VXQXQIEL25AKE','grouped','ada','grouped','a/2','Run','google.protobuf.StringValue',X'0a03612f32','2000-03-24 12:00:49.443',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(31,'HIZ6D4GJAJDZN26MI7SDKQF3II','grouped','ada','grouped','a/3','Run','google.protobuf.StringValue',X'0a03612f33','2000-03-24 12:00:51.443',0,'2100-02-28 12:00:51.443',1,'','');
INSERT INTO grain_outbox VALUES(32,'LMKMOYRTRNVAAXBCFPL537RV5L','grouped','ada','grouped','a/4','Run','google.protobuf.StringValue',X'0a03612f34','2000-03-24 12:00:53.443',0,'2100-02-28 12:00:53.443',1,'','');
INSERT INTO grain_outbox VALUES(33,'R4U7GT4YPL2KEJMMENUAWZWNJN','grouped','ada','grouped','b/1','Run','google.protobuf.StringValue',X'0a03622f31','2000-03-24 12:00:55.443',0,'2100-02-28 12:00:55.443',1,'','');
INSERT INTO grain_outbox VALUES(34,'U4YBCHQOBD7OAJ3XLKR7MTITKZ','grouped','ada','grouped','b/2','Run','google.protobuf.StringValue',X'0a03622f32','2000-03-24 12:00:57.443',0,'2100-02-28 12:00:57.443',1,'','');
INSERT INTO grain_outbox VALUES(35,'USTTOGBWEBOYIFONYNVIM5O5T7','grouped','ada','grouped','c/1','Run','google.protobuf.StringValue',X'0a03632f31','2000-03-24 12:00:59.443',0,'2100-02-28 12:00:59.443',1,'','');
INSERT INTO grain_outbox VALUES(36,'CZGSY2WYYXRY2LZ6Q7QKHJIIIJ','slow','bob','slow','x','Run','google.protobuf.StringValue',X'0a206438616532366266326432316535343639303162333964326138663366303065','2000-03-24 12:05:03.687',0,'2100-02-28 12:05:03.687',1,'','00-d8ae26bf2d21e546901b39d2a8f3f00e-6400e94914b19c7e-01');
INSERT INTO grain_outbox VALUES(37,'E2MHSRVIU5YZZFAA7R5OGHEV3Y','slow','cy','slow','x','Run','google.protobuf.StringValue',X'0a203530663834303564383531346166633436656133643861643932376365386136','2000-03-24 12:05:05.687',0,'2100-02-28 12:05:05.687',1,'','00-50f8405d8514afc46ea3d8ad927ce8a6-c8ecba7b2fa8bbd9-01');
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
INSERT INTO grain_reply VALUES('grouped','ada','0c389f605dfbf9222b479b9f638b636b','','google.protobuf.Empty',NULL,'2000-03-24 12:02:04.443');
INSERT INTO grain_reply VALUES('grouped','ada','161450e01bd4bc22676d0f0d40b932c9','','google.protobuf.Empty',NULL,'2000-03-24 12:01:54.443');
INSERT INTO grain_reply VALUES('grouped','ada','1add199397772888d3664c5651e3c53f','','google.protobuf.Empty',NULL,'2000-03-24 12:01:50.939');
INSERT INTO grain_reply VALUES('grouped','ada','4d7e588e46ea73b02a087d0accedb757','','google.protobuf.Empty',NULL,'2000-03-24 12:02:02.443');
INSERT INTO grain_reply VALUES('grouped','ada','4ea19a5a1ae9f2893caa49211a2ea843','','google.protobuf.Empty',NULL,'2000-03-24 12:02:00.443');
INSERT INTO grain_reply VALUES('grouped','ada','58788620fb3031c5a741e4730de4d14f','','google.protobuf.Empty',NULL,'2000-03-24 12:01:58.443');
INSERT INTO grain_reply VALUES('grouped','ada','60964a82b977369d1fee334fcbbcc848','','google.protobuf.Empty',NULL,'2000-03-24 12:01:56.443');
INSERT INTO grain_reply VALUES('halted','ada','3b64c10911904656f5eb0dd7ceaaeb4a','','google.protobuf.Empty',NULL,'2000-03-24 12:01:18.794');
INSERT INTO grain_reply VALUES('halted','ada','8738787a0ddcaec07a173df5884807e2','','google.protobuf.Empty',NULL,'2000-03-24 12:01:20.325');
INSERT INTO grain_reply VALUES('halted','bob','176ae24f366db050bfe1c33730fabc67','','google.protobuf.Empty',NULL,'2000-03-24 12:01:20.325');
INSERT INTO grain_reply VALUES('limited','ada','00e822f216751b93418e0123052477c9','','google.protobuf.Empty',NULL,'2000-03-24 12:01:29.939');
INSERT INTO grain_reply VALUES('limited','ada','336794343447ed4fac26b79f8b1c7035','','google.protobuf.Empty',NULL,'2000-03-24 12:01:22.325');
INSERT INTO grain_reply VALUES('limited','ada','a28d94c7ba6b356fd1097e4055df1783','','google.protobuf.Empty',NULL,'2000-03-24 12:01:26.939');
INSERT INTO grain_reply VALUES('limited','ada','b48b4d924f6b2c3dc3f5f1450718a5e5','','google.protobuf.Empty',NULL,'2000-03-24 12:01:32.939');
INSERT INTO grain_reply VALUES('limited','bob','3dbecc15340eab453e5db22f68d5076e','','google.protobuf.Empty',NULL,'2000-03-24 12:01:34.939');
INSERT INTO grain_reply VALUES('limited','bob','3f46cd6a06d88a191891e2b9f34a9b6a','','google.protobuf.Empty',NULL,'2000-03-24 12:01:25.939');
INSERT INTO grain_reply VALUES('limited','bob','9366962c00aaa7a00dde630ff5f856e1','','google.protobuf.Empty',NULL,'2000-03-24 12:01:28.939');
INSERT INTO grain_reply VALUES('limited','bob','e15f407b321b426bce3c4bb53f01dc1e','','google.protobuf.Empty',NULL,'2000-03-24 12:01:30.939');
INSERT INTO grain_reply VALUES('limited','cy','021d37c8353b3a387380ac0b5d5bbcf3','','google.protobuf.Empty',NULL,'2000-03-24 12:01:27.939');
INSERT INTO grain_reply VALUES('limited','cy','66198b389f7b296475b2b414b4d22e12','','google.protobuf.Empty',NULL,'2000-03-24 12:01:31.939');
INSERT INTO grain_reply VALUES('limited','cy','a3efeb4d57b7779f63ca1549e5eac4ef','','google.protobuf.Empty',NULL,'2000-03-24 12:01:25.939');
INSERT INTO grain_reply VALUES('limited','cy','da9ee326c6d9b8bb4b18fcc14e86e82a','','google.protobuf.Empty',NULL,'2000-03-24 12:01:33.939');
INSERT INTO grain_reply VALUES('paused','ada','14944ad28885a147c5083fb1ad7d7870','','google.protobuf.Empty',NULL,'2000-03-24 12:01:15.150');
INSERT INTO grain_reply VALUES('paused','ada','c807a5cea703e1d001473006190cbd60','','google.protobuf.Empty',NULL,'2000-03-24 12:01:16.792');
INSERT INTO grain_reply VALUES('paused','bob','c613b0586ed3b1f1b68ecbe22d56cb43','','google.protobuf.Empty',NULL,'2000-03-24 12:01:16.790');
INSERT INTO grain_reply VALUES('shop','door','6dcc48d8805ea4222b8746a6a2a66f53','d2670daacb3cbd74e1818ac48b4106da','string',X'73746f726564207a6fc3ab','2126-12-12 12:00:03.153');
INSERT INTO grain_reply VALUES('shop','door','be5281d824ae880eb98760f66a2fc205','d2670daacb3cbd74e1818ac48b4106da','string',X'73746f72656420616461','2126-12-12 12:00:03.151');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','04b84ba1d4f1d361b3c997cde2a41d0b','762c65a892a23879bc538b8080736455','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.account',X'7b2243656e7473223a352c224465706f73697473223a317d','2126-12-12 12:00:01.225');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','073c1634c496cdb649d1afe0a312bbb4','13caacb38e71c5fcd742f04ef5a57b8e','error',X'080c123e727063206572726f723a20636f6465203d204661696c6564507265636f6e646974696f6e2064657363203d20696e73756666696369656e742066756e64732a2b0a11676f6f676c652e7270632e537461747573121608091212696e73756666696369656e742066756e64733a00','2126-12-12 12:00:01.243');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','0b20e84baba9848393f7357c55be61cd','a68f53aebc219ad9f0534f54ff929de2','int64',X'0200000000000000','2126-12-12 12:00:01.229');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','1dd9fb612aac31eccdb1690a1ce14107','','',NULL,'2126-12-12 12:00:01.199');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','3a38a479ca737fb6b69ac804b5d8f952','18d7b574674248d58ff02ccc364f927b','google.protobuf.StringValue',X'0a05736576656e','2126-12-12 12:00:01.226');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','473287f8298dba7163a897908958f7c0','48f9750cc46dc4aee3103ee8bb18c957','string',X'68656c6c6f20796f757273656c66','2126-12-12 12:00:01.215');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','5cf46cd89515601e0d2a3cc601e9b853','40cd006d496b94854e954ebb8ddc640f','bool',X'01','2126-12-12 12:00:01.213');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','5da3a4c7f117944275b4c8629c491640','3de35689ac2f72bfbc8cffeb9b9c21f9','nil',NULL,'2126-12-12 12:00:01.233');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','ca00fccfb408989eddc401062c4d1219','c15df61061a34745994ee12a7416bd80','error',X'080c120d70656e3a20736f6c64206f75742a1e121c2a666d742e777261704572726f720a70656e3a20736f6c64206f75742a1e121c2a6572726f72732e6572726f72537472696e670a736f6c64206f75743a00','2126-12-12 12:00:01.236');
INSERT INTO grain_reply VALUES('slow','ada','d1df3a4527aa07af88eddb7a5dad69dc','','google.protobuf.Empty',NULL,'2000-03-24 12:06:05.000');
INSERT INTO grain_reply VALUES('slow','bob','68be1fa67fa56f4d7a2ca7e0e62f865d','','google.protobuf.Empty',NULL,'2000-03-24 12:06:08.687');
INSERT INTO grain_reply VALUES('slow','cy','063bec00fa003ca0dd239c521aad62c4','','google.protobuf.Empty',NULL,'2000-03-24 12:06:10.687');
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
INSERT INTO grain_schedule VALUES('calendar','daily','protocluster-call Run google.protobuf.StringValue CgVkYWlseQ',1,'0 9 * * *','Europe/Zurich',7770501816616150806,'2000-03-24 08:00:00.000','');
INSERT INTO grain_schedule VALUES('calendar','monthly','protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5',1,'30 12 26 * *','Asia/Kolkata',1339894224758693734,NULL,'');
INSERT INTO grain_schedule VALUES('calendar','waiting','protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n',1,'0 8 * * *','Europe/London',8719855325048334945,'2000-03-23 08:00:00.000','4274863837e1ebd2-de12d09800');
INSERT INTO grain_schedule VALUES('lease','zoë/''1''','protocluster-call Renew google.protobuf.StringValue CgRmbGF0',1,'','',1179683727618901484,'2020-01-27 04:05:06.000','');
CREATE TABLE grain_hold (
	id      TEXT    NOT NULL PRIMARY KEY,
	kind    TEXT    NOT NULL,
	method  TEXT    NOT NULL,
	wake    TEXT    NOT NULL,
	queued  TEXT,            -- since when it has waited for its turn; NULL if it doesn't
	crashes INTEGER NOT NULL -- consecutive attempts that have begun and not ended
) STRICT, WITHOUT ROWID;
INSERT INTO grain_hold VALUES('42BHZ3WGOY2P5AMHB2XRCM5L6O','fatal','Run','2000-03-22 04:15:16.445',NULL,8);
INSERT INTO grain_hold VALUES('6I6XPSUTIVDTDWDHB7VHYUHWZR','limited','Run','2100-02-28 12:00:24.939','2000-03-24 12:00:24.939',0);
INSERT INTO grain_hold VALUES('7UMDXRRGS7XWIDOIMRPXR5VCYI','limited','Run','2100-02-28 12:00:26.939','2000-03-24 12:00:26.939',0);
INSERT INTO grain_hold VALUES('ARZ32ZGUOZA3S6XD4S6U74JTDP','paused','Run','2100-02-28 12:00:11.791','2000-03-24 12:00:11.791',0);
INSERT INTO grain_hold VALUES('CZGSY2WYYXRY2LZ6Q7QKHJIIIJ','slow','Run','2100-02-28 12:05:03.687','2000-03-24 12:05:03.687',0);
INSERT INTO grain_hold VALUES('E2MHSRVIU5YZZFAA7R5OGHEV3Y','slow','Run','2100-02-28 12:05:05.687','2000-03-24 12:05:05.687',0);
INSERT INTO grain_hold VALUES('EYL6SDRODHRJHTR4B7IEG4HTU6','halted','Run','2100-02-28 12:00:15.325','2000-03-24 12:00:15.325',0);
INSERT INTO grain_hold VALUES('HIZ6D4GJAJDZN26MI7SDKQF3II','grouped','Run','2100-02-28 12:00:51.443','2000-03-24 12:00:51.443',0);
INSERT INTO grain_hold VALUES('HJYTZQBJLOZS7KINV7KEGCC3ED','paused','Run','2100-02-28 12:00:11.794','2000-03-24 12:00:11.794',0);
INSERT INTO grain_hold VALUES('JUDDYAVXQ2UPLSCCY5JCHJUHEN','limited','Run','2100-02-28 12:00:21.939','2000-03-24 12:00:21.939',0);
INSERT INTO grain_hold VALUES('LMKMOYRTRNVAAXBCFPL537RV5L','grouped','Run','2100-02-28 12:00:53.443','2000-03-24 12:00:53.443',0);
INSERT INTO grain_hold VALUES('MFAR25CS77SIRB5M3WDZUO6KVB','halted','Run','2100-02-28 12:00:15.325','2000-03-24 12:00:15.325',0);
INSERT INTO grain_hold VALUES('NNCBKLLD2J4B4FCKPSBVZE7B7C','limited','Run','2100-02-28 12:00:36.325','2000-03-24 12:00:36.325',0);
INSERT INTO grain_hold VALUES('R4U7GT4YPL2KEJMMENUAWZWNJN','grouped','Run','2100-02-28 12:00:55.443','2000-03-24 12:00:55.443',0);
INSERT INTO grain_hold VALUES('U2HPBEKZAQER3LHV3UDBIUMT4H','limited','Run','2100-02-28 12:00:20.939','2000-03-24 12:00:20.939',0);
INSERT INTO grain_hold VALUES('U4YBCHQOBD7OAJ3XLKR7MTITKZ','grouped','Run','2100-02-28 12:00:57.443','2000-03-24 12:00:57.443',0);
INSERT INTO grain_hold VALUES('USTTOGBWEBOYIFONYNVIM5O5T7','grouped','Run','2100-02-28 12:00:59.443','2000-03-24 12:00:59.443',0);
INSERT INTO grain_hold VALUES('VWK6MGTKWI7TEYNWUL2DGEI2YA','limited','Run','2100-02-28 12:00:23.939','2000-03-24 12:00:23.939',0);
INSERT INTO grain_hold VALUES('XPD6NXFMHLOKY5CX7D6V6P3QYN','payer','','2027-01-05 12:00:02.683',NULL,1);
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
INSERT INTO grain_view VALUES('released',3779455651273079448,X'7b22636c7573746572223a2244524f415a59585153353551334f414647345652555449425850222c2265706f6368223a313739393135303430333036372c227365616c223a223534354f535442444c544f4455345752573459504d50534750482d33222c226e6f6e6365223a223534354f535442444c544f4455345752573459504d50534750482d33222c227265766973696f6e223a322c226d6f6465223a22636f756e63696c222c226d656d62657273223a5b5d2c226265666f7265223a7b2265706f6368223a313739393135303430323936302c227365616c223a223534354f535442444c544f4455345752573459504d50534750482d32227d2c2270726576696f7573223a5b223534354f535442444c544f4455345752573459504d5053475048225d7d');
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
