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
INSERT INTO grain_state VALUES('lease','zoë/''1''',4,0,0,2163899196727423310,1,'1',3,'2027-01-02 18:30:09.628');
INSERT INTO grain_state VALUES('payer','zoë/''1''',1,0,0,641585152938206578,0,NULL,0,'2027-01-02 18:30:09.787');
INSERT INTO grain_state VALUES('profile','zoë/''1''',3,0,0,6628103484359469668,2,'{"Name":"Zoë \"O''Neil\" 名","Number":4611686018427387905,"Tags":{"key":"AP8="},"Born":"1990-02-03T04:05:06.000000007Z"}',1,'2027-01-02 18:30:09.966');
INSERT INTO grain_state VALUES('account','zoë/''1''',6,0,0,6532028293758004962,1,'{"Cents":10,"Deposits":4}',4,'2027-01-02 18:30:09.970');
INSERT INTO grain_state VALUES('shop','zoë/''1''',9,0,0,8358086592938503075,1,'7',9,'2027-01-02 18:30:09.982');
INSERT INTO grain_state VALUES('sender','zoë/''1''',1,0,0,4544920820493083823,0,NULL,0,'2027-01-02 18:30:09.984');
INSERT INTO grain_state VALUES('protocluster.projection','projection-totals',1,0,0,8676183308796592592,1,'{"source":"account"}',1,'2027-01-02 18:30:09.988');
INSERT INTO grain_state VALUES('projection-totals','0',1,0,0,1457369748672604570,1,'{"Position":6}',1,'2027-01-02 18:30:09.991');
INSERT INTO grain_state VALUES('guestbook','zoë/''1''',1,1798914610012,3,958052112047867490,1,'[1798914610012]',1,'2027-01-02 18:30:11.560');
INSERT INTO grain_state VALUES('user','zoë/''1''',1,0,0,8320165659226532553,1,'{"Emails":["zoë@example.com","longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong"],"Rank":{"Level":-1,"Visits":2,"Score":-0.5,"Active":true,"Code":[0,255],"Since":"1990-02-03T04:05:06.000000007Z"}}',1,'2027-01-02 18:30:11.721');
INSERT INTO grain_state VALUES('user','ada',1,0,0,489539471944891058,1,'{"Emails":["ada@example.com"],"Rank":{"Level":3,"Visits":0,"Score":1.5,"Active":false,"Code":[0,0],"Since":"0001-01-01T00:00:00Z"}}',1,'2027-01-02 18:30:11.725');
INSERT INTO grain_state VALUES('shop','door',2,0,0,2010545798386782615,1,'2',2,'2027-01-02 18:30:11.728');
INSERT INTO grain_state VALUES('clock','zoë/''1''',1,0,0,4618314108395236997,0,NULL,0,'2027-01-02 18:30:11.730');
INSERT INTO grain_state VALUES('fatal','ada',2,953683200000,4,8062615934820961938,0,NULL,0,'2000-03-22 00:00:01.577');
INSERT INTO grain_state VALUES('fatal','x',0,953698145577,4,0,0,NULL,0,'2000-03-22 00:00:01.578');
INSERT INTO grain_state VALUES('calendar','daily',5,953899200150,4,2728060616470004204,1,'["daily","daily"]',5,'2000-03-24 12:00:01.716');
INSERT INTO grain_state VALUES('calendar','waiting',2,953899200150,6,2442877226724557175,0,NULL,0,'2000-03-23 12:00:01.695');
INSERT INTO grain_state VALUES('calendar','monthly',1,953769600000,6,4473660919965010238,0,NULL,0,'2000-03-23 00:00:01.624');
INSERT INTO grain_state VALUES('paused','ada',2,953899210150,3,808216926284157442,0,NULL,0,'2000-03-24 12:00:11.712');
INSERT INTO grain_state VALUES('paused','bob',1,953899210150,4,7673536496033815785,0,NULL,0,'2000-03-24 12:00:11.710');
INSERT INTO grain_state VALUES('paused','x',0,953899210150,5,0,0,NULL,0,'2000-03-24 12:00:11.709');
INSERT INTO grain_state VALUES('paused','y',0,953899210150,6,0,0,NULL,0,'2000-03-24 12:00:11.712');
INSERT INTO grain_state VALUES('protocluster.queue','paused/Run',1,0,0,2853346590547506730,1,'{"paused":true}',1,'2000-03-24 12:00:11.713');
INSERT INTO grain_state VALUES('protocluster.queue','paused/Run/places',1,0,0,1114112330030343530,1,'{"waiting":true,"clock":"2000-03-24T12:00:12.211195002Z"}',1,'2000-03-24 12:00:12.211');
INSERT INTO grain_state VALUES('halted','ada',2,953899213712,4,8805443809609962500,0,NULL,0,'2000-03-24 12:00:15.289');
INSERT INTO grain_state VALUES('halted','x',0,953899213712,6,0,0,NULL,0,'2000-03-24 12:00:15.284');
INSERT INTO grain_state VALUES('halted','bob',1,953899213712,5,8726965249233122988,0,NULL,0,'2000-03-24 12:00:15.287');
INSERT INTO grain_state VALUES('protocluster.queue','halted/Run',1,0,0,8177708624438844049,1,'{"paused":true}',1,'2000-03-24 12:00:15.288');
INSERT INTO grain_state VALUES('halted','y',0,953899213712,7,0,0,NULL,0,'2000-03-24 12:00:15.289');
INSERT INTO grain_state VALUES('protocluster.queue','halted/Run/places',1,0,0,6520059673360860947,1,'{"waiting":true,"clock":"2000-03-24T12:00:15.786234114Z"}',1,'2000-03-24 12:00:15.786');
INSERT INTO grain_state VALUES('limited','ada',4,953899217289,3,8594370767204346336,0,NULL,0,'2000-03-24 12:00:27.875');
INSERT INTO grain_state VALUES('limited','y',1,953899217289,4,1992746485030350120,1,'["finished"]',1,'2000-03-24 12:00:18.875');
INSERT INTO grain_state VALUES('protocluster.queue','limited/Run/places',3,0,0,1698366677127783530,1,'{"members":{"5K2AE64MLHNPV6HZ5AWIZU7SSR":{"epoch":953899217289,"serial":5,"limit":{"perSecond":0.001}}},"waiting":true,"lastStart":"2000-03-24T12:00:18.875877447Z","refund":{"member":"5K2AE64MLHNPV6HZ5AWIZU7SSR","serial":1},"clock":"2000-03-24T12:00:20.875877447Z"}',3,'2000-03-24 12:00:20.875');
INSERT INTO grain_state VALUES('limited','bob',4,953899217289,9,40881224684888352,0,NULL,0,'2000-03-24 12:00:29.875');
INSERT INTO grain_state VALUES('limited','cy',4,953899217289,10,6168753153561807828,0,NULL,0,'2000-03-24 12:00:28.875');
INSERT INTO grain_state VALUES('protocluster.queue','limited/Run',1,0,0,6908234900590681308,1,'{"lastStart":"2000-03-24T12:00:18.875877447Z"}',1,'2000-03-24 12:00:20.875');
INSERT INTO grain_state VALUES('limited','z',0,953899217289,11,0,0,NULL,0,'2000-03-24 12:00:21.875');
INSERT INTO grain_state VALUES('limited','x',0,953899217289,12,0,0,NULL,0,'2000-03-24 12:00:23.875');
INSERT INTO grain_state VALUES('grouped','ada',7,953899245875,4,5522829088884084562,0,NULL,0,'2000-03-24 12:00:59.480');
INSERT INTO grain_state VALUES('grouped','a/1',0,953899245875,5,0,0,NULL,0,'2000-03-24 12:00:47.480');
INSERT INTO grain_state VALUES('protocluster.queue','grouped/Run/places',4,0,0,6371189264268590683,1,'{"members":{"BHATNJPPGAG5OLTYG2FW72PNEN":{"epoch":953899245875,"serial":18,"limit":{"inProgress":3,"perGroup":2},"places":{"a":2,"b":1},"unqueued":2}},"waiting":true,"lastStart":"2000-03-24T12:00:55.480823203Z","clock":"2000-03-24T12:00:55.480823203Z"}',4,'2000-03-24 12:00:55.480');
INSERT INTO grain_state VALUES('grouped','a/2',0,953899245875,9,0,0,NULL,0,'2000-03-24 12:00:49.480');
INSERT INTO grain_state VALUES('grouped','a/3',0,953899245875,10,0,0,NULL,0,'2000-03-24 12:00:51.480');
INSERT INTO grain_state VALUES('grouped','a/4',0,953899245875,11,0,0,NULL,0,'2000-03-24 12:00:53.480');
INSERT INTO grain_state VALUES('grouped','b/1',0,953899245875,12,0,0,NULL,0,'2000-03-24 12:00:55.480');
INSERT INTO grain_state VALUES('grouped','b/2',0,953899245875,13,0,0,NULL,0,'2000-03-24 12:00:57.480');
INSERT INTO grain_state VALUES('grouped','c/1',0,953899245875,14,0,0,NULL,0,'2000-03-24 12:00:59.480');
INSERT INTO grain_state VALUES('slow','ada',1,953899500000,2,8277063797433030106,0,NULL,0,'2000-03-24 12:05:01.503');
INSERT INTO grain_state VALUES('slow','x',1,953899500000,3,4123587805058113940,1,'["3f1214f37d320737532a4c730385dd37"]',1,'2000-03-24 12:05:01.503');
INSERT INTO grain_state VALUES('protocluster.queue','slow/Run/places',3,0,0,1606161337557985878,1,'{"members":{"CW7CZQA6GIGGOJIVAL5EF3EB3O":{"epoch":953899500000,"serial":5,"limit":{"perSecond":0.008333333333333333}}},"waiting":true,"lastStart":"2000-03-24T12:05:01.503068498Z","refund":{"member":"CW7CZQA6GIGGOJIVAL5EF3EB3O","serial":1},"clock":"2000-03-24T12:05:03.503068498Z"}',3,'2000-03-24 12:05:03.503');
INSERT INTO grain_state VALUES('slow','bob',1,953899500000,9,7547930155204546981,0,NULL,0,'2000-03-24 12:05:03.503');
INSERT INTO grain_state VALUES('protocluster.queue','slow/Run',1,0,0,2151694488586061203,1,'{"lastStart":"2000-03-24T12:05:01.503068498Z"}',1,'2000-03-24 12:05:03.503');
INSERT INTO grain_state VALUES('slow','cy',1,953899500000,10,5005627089846622276,0,NULL,0,'2000-03-24 12:05:05.503');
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
INSERT INTO grain_event VALUES(1,'account','zoë/''1''',1,1,'{"Cents":1}','2027-01-02 18:30:09.967');
INSERT INTO grain_event VALUES(2,'account','zoë/''1''',2,1,'{"Cents":2}','2027-01-02 18:30:09.968');
INSERT INTO grain_event VALUES(3,'account','zoë/''1''',3,1,'{"Cents":3}','2027-01-02 18:30:09.968');
INSERT INTO grain_event VALUES(4,'account','zoë/''1''',4,1,'{"Cents":4}','2027-01-02 18:30:09.969');
INSERT INTO grain_event VALUES(5,'account','zoë/''1''',5,1,'{"Cents":5}','2027-01-02 18:30:09.970');
INSERT INTO grain_event VALUES(6,'account','zoë/''1''',6,1,'{"Cents":6}','2027-01-02 18:30:09.970');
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
INSERT INTO grain_reminder VALUES('lease','zoë/''1''','protocluster-call Renew google.protobuf.StringValue CgRmbGF0',1883533509877000898,21,'2189-12-16 04:05:06.000',946080000000,0,'2189-12-16 04:05:06.000');
INSERT INTO grain_reminder VALUES('profile','zoë/''1''','once',5784602211207719356,28,'1990-02-03 04:05:06.000',0,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('profile','zoë/''1''','yearly',2927577088380618432,28,'1990-02-03 04:05:06.000',31536000000,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.StringValue CghvbmNlIOWQjQ',7590557447287783428,9,'1990-02-03 04:05:06.000',0,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.StringValue CghyZXBlYXRlZA',2300754484210933958,9,'1990-02-03 04:05:06.000',3153600000000,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.Int64Value CAc',341765656398408952,9,'2126-12-09 18:30:11.730',0,0,'2126-12-09 18:30:11.730');
INSERT INTO grain_reminder VALUES('calendar','monthly','protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5',6496318096505774492,29,'2000-03-26 07:00:00.000',0,0,'2000-03-26 07:00:00.000');
INSERT INTO grain_reminder VALUES('calendar','waiting','protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n',4628878114133536506,15,'2000-03-24 08:00:00.000',0,0,'2000-03-24 12:00:48.263');
INSERT INTO grain_reminder VALUES('calendar','daily','protocluster-call Run google.protobuf.StringValue CgVkYWlseQ',1176235605773961915,17,'2000-03-25 08:00:00.000',0,0,'2000-03-25 08:00:00.000');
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
INSERT INTO grain_outbox VALUES(1,'UCPB2JEQ3IKXWQOFWTYRSFBXOK','payer','zoë/''1''','payer','zoë/''1''','','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit',X'7b2243656e7473223a397d','2027-01-02 18:30:09.787',0,'1990-02-03 04:05:06.000',1,'provider is down [failing since 1990-02-03T04:05:06.000000007Z until 2090-01-09T04:05:06.000000007Z]','');
INSERT INTO grain_outbox VALUES(2,'ZMW33B45UU3Q7BKO4IOV2WTYK6','sender','zoë/''1''','receiver','zoë/''1''','','string',X'77616974696e67','2027-01-02 18:30:09.984',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(3,'YKYCPS7BYOHA7IHNWO4G2GHKKR','sender','zoë/''1''','receiver','zoë/''1''','','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit',X'7b2243656e7473223a357d','2027-01-02 18:30:09.984',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(4,'EBAUNEQ6GCJATJFRESXPF2ASLJ','sender','zoë/''1''','receiver','zoë/''1''','','google.protobuf.StringValue',X'0a0772657472696564','2027-01-02 18:30:09.984',0,'1990-02-03 04:05:06.000',3,'busy','');
INSERT INTO grain_outbox VALUES(5,'KFW7O2XRJKO6NZQYWI7NBROI7R','sender','zoë/''1''','receiver','zoë/''1''','','string',X'7061726b6564','2027-01-02 18:30:09.984',0,NULL,10,'broken','');
INSERT INTO grain_outbox VALUES(6,'GYW4233CFEZ2K7TNRHTSQS23AG','sender','zoë/''1''','receiver','zoë/''1''','','string',X'68656c64206261636b','2027-01-02 18:30:09.984',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(7,'F3UC3WEN66XGLLO5NXNM47OBUS','sender','zoë/''1''','receiver','zoë/''1''','','string',X'64656c61796564','2027-01-02 18:30:10.984',1,'1990-02-03 04:05:06.000',0,'','');
INSERT INTO grain_outbox VALUES(8,'WYWCJU7NUAIMZXEFFVZDLUXDVQ','sender','zoë/''1''','receiver','zoë/''1''','','string',X'6e6f7420647565','2126-12-09 18:30:09.984',1,'2126-12-09 18:30:09.984',0,'','');
INSERT INTO grain_outbox VALUES(9,'EDQDZSMNTD64HMD2JC7DZ4BRW3','fatal','ada','fatal','x','Run','google.protobuf.StringValue',X'0a05666174616c','2000-03-22 00:00:01.577',0,'2000-03-22 04:31:44.351',1,'the latest attempt is still running, or its member has crashed','');
INSERT INTO grain_outbox VALUES(10,'ZMN6RPCTFFVUSHZY5FNMFCVOZO','fatal','ada','fatal','x','Run','google.protobuf.StringValue',X'0a046e657874','2000-03-22 00:00:01.577',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(11,'7aa029565a6a9140-de12d09800','calendar','waiting','calendar','waiting','Run','google.protobuf.StringValue',X'0a0777616974696e67','2000-03-23 08:00:00.000',1,'2000-03-24 18:06:56.408',2,'provider is down [failing since 2000-03-23T12:00:01.695Z until 2000-03-30T12:00:01.695Z]','');
INSERT INTO grain_outbox VALUES(12,'6O3BATG463UKJSKIF3PTG345AT','paused','ada','paused','x','Run','google.protobuf.StringValue',X'0a056669727374','2000-03-24 12:00:11.708',0,'2100-02-28 12:00:11.709',1,'','');
INSERT INTO grain_outbox VALUES(13,'K2MXTDIXKABXZT57HX2K4SKIBZ','paused','bob','paused','y','Run','google.protobuf.StringValue',X'0a056170617274','2000-03-24 12:00:11.708',0,'2100-02-28 12:00:11.712',1,'','');
INSERT INTO grain_outbox VALUES(14,'J7FHGHEU5LTREVZQOUYJF6ZVFL','paused','ada','paused','x','Run','google.protobuf.StringValue',X'0a067365636f6e64','2000-03-24 12:00:11.710',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(15,'OHIPVW6CQOI43KM63FFGDPCGJL','halted','ada','halted','x','Run','google.protobuf.StringValue',X'0a056669727374','2000-03-24 12:00:15.284',0,'2100-02-28 12:00:15.284',1,'','');
INSERT INTO grain_outbox VALUES(16,'OQJXIMC7OFDJMC6BRI6SIOQJSU','halted','bob','halted','y','Run','google.protobuf.StringValue',X'0a056170617274','2000-03-24 12:00:15.285',0,'2100-02-28 12:00:15.289',1,'','');
INSERT INTO grain_outbox VALUES(17,'GI3FOWUGL5IHG57BZW67QHZ74F','halted','ada','halted','x','Run','google.protobuf.StringValue',X'0a067365636f6e64','2000-03-24 12:00:15.287',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(18,'GBEG2SFVVMC2QVBTK662XGMUDT','limited','bob','limited','z','Run','google.protobuf.StringValue',X'0a0764656c61796564','2000-03-24 12:00:35.875',1,'2100-02-28 12:00:36.289',0,'','');
INSERT INTO grain_outbox VALUES(19,'UJXKHU7CFICP6Q4LJF3R3WUZDT','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792031','2000-03-24 12:00:20.875',0,'2100-02-28 12:00:20.875',1,'','');
INSERT INTO grain_outbox VALUES(20,'R55XV5TBX7DBUHY6VJ4YKONTQ5','limited','ada','limited','z','Run','google.protobuf.StringValue',X'0a076164612d7a2031','2000-03-24 12:00:21.875',0,'2100-02-28 12:00:21.875',1,'','');
INSERT INTO grain_outbox VALUES(21,'C53WCSPEXWAZ46PSJXZB4S3KBR','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792032','2000-03-24 12:00:22.875',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(22,'QYFJC2IN2SJNJAMCQNUJCFX3Y7','limited','bob','limited','x','Run','google.protobuf.StringValue',X'0a07626f622d782031','2000-03-24 12:00:23.875',0,'2100-02-28 12:00:23.875',1,'','');
INSERT INTO grain_outbox VALUES(23,'5AKKNKP474E355JRPGD2USLUEV','limited','ada','limited','y','Run','google.protobuf.StringValue',X'0a076164612d792031','2000-03-24 12:00:24.875',0,'2100-02-28 12:00:24.875',1,'','');
INSERT INTO grain_outbox VALUES(24,'2J7KADF35VICAN2AN3JDY5KVC5','limited','bob','limited','x','Other','google.protobuf.StringValue',X'0a07626f622d782032','2000-03-24 12:00:25.875',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(25,'UVF2S36KA3RIJQVFHNTTTVPSBK','limited','cy','limited','x','Run','google.protobuf.StringValue',X'0a0663792d782031','2000-03-24 12:00:26.875',0,'2100-02-28 12:00:26.875',1,'','');
INSERT INTO grain_outbox VALUES(26,'RQGAS2HV5I6IDPZIDRQNMSFKZ2','limited','ada','limited','y','Run','google.protobuf.StringValue',X'0a076164612d792032','2000-03-24 12:00:27.875',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(27,'TPSJYVDWHRPDMS3KCNEJFNQP32','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792033','2000-03-24 12:00:28.875',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(28,'WAOTIY3VZLZQHMRJEK7TJMTXGO','limited','bob','limited','x','Run','google.protobuf.StringValue',X'0a07626f622d782033','2000-03-24 12:00:29.875',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(29,'B36V7MYGYCGXV6YSFMTMTC2QXZ','grouped','ada','grouped','a/1','Run','google.protobuf.StringValue',X'0a03612f31','2000-03-24 12:00:47.480',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(30,'ANOXRXEZNQ4QSUVTNSCHV6AMR6','grouped','ada','grouped','a/2','Run','google.protobuf.StringValue',X'0a03612f32','2000-03-24 12:00:49.480',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(31,'DCJZCQDTRW5QX4NO2MJD2GRRAZ','grouped','ada','grouped','a/3','Run','google.protobuf.StringValue',X'0a03612f33','2000-03-24 12:00:51.480',0,'2100-02-28 12:00:51.480',1,'','');
INSERT INTO grain_outbox VALUES(32,'E34XWJAUISKNBVDU3FZSA6NTEP','grouped','ada','grouped','a/4','Run','google.protobuf.StringValue',X'0a03612f34','2000-03-24 12:00:53.480',0,'2100-02-28 12:00:53.480',1,'','');
INSERT INTO grain_outbox VALUES(33,'6AQRUPC3F6JK3UZ7DP4HFYHOMV','grouped','ada','grouped','b/1','Run','google.protobuf.StringValue',X'0a03622f31','2000-03-24 12:00:55.480',0,'2100-02-28 12:00:55.480',1,'','');
INSERT INTO grain_outbox VALUES(34,'4R4UFEOIQV7LFBL5RPPZNOJGDE','grouped','ada','grouped','b/2','Run','google.protobuf.StringValue',X'0a03622f32','2000-03-24 12:00:57.480',0,'2100-02-28 12:00:57.480',1,'','');
INSERT INTO grain_outbox VALUES(35,'24ZDBG2R7MXML3LPZ22YCAU3BD','grouped','ada','grouped','c/1','Run','google.protobuf.StringValue',X'0a03632f31','2000-03-24 12:00:59.480',0,'2100-02-28 12:00:59.480',1,'','');
INSERT INTO grain_outbox VALUES(36,'OCN33WPIALB6GQCNE4UXBTND7D','slow','bob','slow','x','Run','google.protobuf.StringValue',X'0a203732376238396631363966633836393033666566613930303630613830363330','2000-03-24 12:05:03.503',0,'2100-02-28 12:05:03.503',1,'','00-727b89f169fc86903fefa90060a80630-95534154df3103f7-01');
INSERT INTO grain_outbox VALUES(37,'YBJGOQ3YQ2FC5OFBSWRVHQQOYW','slow','cy','slow','x','Run','google.protobuf.StringValue',X'0a203764663838373130396130346236343935663731653132373966393061663363','2000-03-24 12:05:05.503',0,'2100-02-28 12:05:05.503',1,'','00-7df887109a04b6495f71e1279f90af3c-eedec73ea69d6c86-01');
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
INSERT INTO grain_reply VALUES('grouped','ada','0a7ab63f162ba8d2c6cf154721e6bc05','','google.protobuf.Empty',NULL,'2000-03-24 12:02:00.480');
INSERT INTO grain_reply VALUES('grouped','ada','258efd6659e5e314814a265badb56764','','google.protobuf.Empty',NULL,'2000-03-24 12:01:54.480');
INSERT INTO grain_reply VALUES('grouped','ada','36feda441675941211f441ae5eafb0fe','','google.protobuf.Empty',NULL,'2000-03-24 12:02:04.480');
INSERT INTO grain_reply VALUES('grouped','ada','3b215acd3e5ba3779febcd6b173b2fca','','google.protobuf.Empty',NULL,'2000-03-24 12:02:02.480');
INSERT INTO grain_reply VALUES('grouped','ada','3d6652b10bc526cb7c348ca79f310a95','','google.protobuf.Empty',NULL,'2000-03-24 12:01:56.480');
INSERT INTO grain_reply VALUES('grouped','ada','c679e3d5713f932ed339289f36d6513c','','google.protobuf.Empty',NULL,'2000-03-24 12:01:50.875');
INSERT INTO grain_reply VALUES('grouped','ada','cdbc97815db621d24c80b4cc7baba277','','google.protobuf.Empty',NULL,'2000-03-24 12:01:58.480');
INSERT INTO grain_reply VALUES('halted','ada','31089c5d976e8335c2676b60c13ba6bb','','google.protobuf.Empty',NULL,'2000-03-24 12:01:20.287');
INSERT INTO grain_reply VALUES('halted','ada','f0baf550586e926376dfdbf3af553b42','','google.protobuf.Empty',NULL,'2000-03-24 12:01:18.712');
INSERT INTO grain_reply VALUES('halted','bob','e5431eef8b4a2e7fd5470d8a52930956','','google.protobuf.Empty',NULL,'2000-03-24 12:01:20.284');
INSERT INTO grain_reply VALUES('limited','ada','4489599a54b0daac8ac5446c6828a5e8','','google.protobuf.Empty',NULL,'2000-03-24 12:01:26.875');
INSERT INTO grain_reply VALUES('limited','ada','8509e4925e0d6b19a268f6fb5c43be03','','google.protobuf.Empty',NULL,'2000-03-24 12:01:29.875');
INSERT INTO grain_reply VALUES('limited','ada','c0094c9717e07b07648db90018517fe3','','google.protobuf.Empty',NULL,'2000-03-24 12:01:32.875');
INSERT INTO grain_reply VALUES('limited','ada','d575eb0a83c02cfd560f51582e52a786','','google.protobuf.Empty',NULL,'2000-03-24 12:01:22.289');
INSERT INTO grain_reply VALUES('limited','bob','39bf0f9fbd8fea0ce552f8c63bfa1de1','','google.protobuf.Empty',NULL,'2000-03-24 12:01:34.875');
INSERT INTO grain_reply VALUES('limited','bob','48d864a8ecdc7bc09c43bfcbe66c6257','','google.protobuf.Empty',NULL,'2000-03-24 12:01:25.875');
INSERT INTO grain_reply VALUES('limited','bob','aaa5c7a4a68a44962260bff60a85f26b','','google.protobuf.Empty',NULL,'2000-03-24 12:01:28.875');
INSERT INTO grain_reply VALUES('limited','bob','be3f46115c50a9cd4e7863c027d55df6','','google.protobuf.Empty',NULL,'2000-03-24 12:01:30.875');
INSERT INTO grain_reply VALUES('limited','cy','1ff63b2b1b098b3139d1475ab4470d7b','','google.protobuf.Empty',NULL,'2000-03-24 12:01:31.875');
INSERT INTO grain_reply VALUES('limited','cy','59a8ed47691df8df75dc497d2b63c6ea','','google.protobuf.Empty',NULL,'2000-03-24 12:01:27.875');
INSERT INTO grain_reply VALUES('limited','cy','c0384f85388a8f13eb06c04d2c1b7970','','google.protobuf.Empty',NULL,'2000-03-24 12:01:33.875');
INSERT INTO grain_reply VALUES('limited','cy','f9850ab5d45d436d5e323dafefa81493','','google.protobuf.Empty',NULL,'2000-03-24 12:01:25.875');
INSERT INTO grain_reply VALUES('paused','ada','35d37fbe8d2d7ad757b5fd2a2c4d45d7','','google.protobuf.Empty',NULL,'2000-03-24 12:01:15.150');
INSERT INTO grain_reply VALUES('paused','ada','5281d880511eac707a1994149de5abd9','','google.protobuf.Empty',NULL,'2000-03-24 12:01:16.710');
INSERT INTO grain_reply VALUES('paused','bob','68f1571267e17b8c836a6d6d08c01a36','','google.protobuf.Empty',NULL,'2000-03-24 12:01:16.708');
INSERT INTO grain_reply VALUES('shop','door','6dcc48d8805ea4222b8746a6a2a66f53','d2670daacb3cbd74e1818ac48b4106da','string',X'73746f726564207a6fc3ab','2126-12-09 18:30:11.728');
INSERT INTO grain_reply VALUES('shop','door','be5281d824ae880eb98760f66a2fc205','d2670daacb3cbd74e1818ac48b4106da','string',X'73746f72656420616461','2126-12-09 18:30:11.727');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','04b84ba1d4f1d361b3c997cde2a41d0b','762c65a892a23879bc538b8080736455','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.account',X'7b2243656e7473223a352c224465706f73697473223a317d','2126-12-09 18:30:09.978');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','073c1634c496cdb649d1afe0a312bbb4','13caacb38e71c5fcd742f04ef5a57b8e','error',X'080c123e727063206572726f723a20636f6465203d204661696c6564507265636f6e646974696f6e2064657363203d20696e73756666696369656e742066756e64732a2b0a11676f6f676c652e7270632e537461747573121608091212696e73756666696369656e742066756e64733a00','2126-12-09 18:30:09.981');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','0b20e84baba9848393f7357c55be61cd','a68f53aebc219ad9f0534f54ff929de2','int64',X'0200000000000000','2126-12-09 18:30:09.979');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','1dd9fb612aac31eccdb1690a1ce14107','','',NULL,'2126-12-09 18:30:09.972');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','3a38a479ca737fb6b69ac804b5d8f952','18d7b574674248d58ff02ccc364f927b','google.protobuf.StringValue',X'0a05736576656e','2126-12-09 18:30:09.979');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','473287f8298dba7163a897908958f7c0','48f9750cc46dc4aee3103ee8bb18c957','string',X'68656c6c6f20796f757273656c66','2126-12-09 18:30:09.977');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','5cf46cd89515601e0d2a3cc601e9b853','40cd006d496b94854e954ebb8ddc640f','bool',X'01','2126-12-09 18:30:09.974');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','5da3a4c7f117944275b4c8629c491640','3de35689ac2f72bfbc8cffeb9b9c21f9','nil',NULL,'2126-12-09 18:30:09.980');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','ca00fccfb408989eddc401062c4d1219','c15df61061a34745994ee12a7416bd80','error',X'080c120d70656e3a20736f6c64206f75742a1e121c2a666d742e777261704572726f720a70656e3a20736f6c64206f75742a1e121c2a6572726f72732e6572726f72537472696e670a736f6c64206f75743a00','2126-12-09 18:30:09.980');
INSERT INTO grain_reply VALUES('slow','ada','577fefc1debce96b340fb84facc604ab','','google.protobuf.Empty',NULL,'2000-03-24 12:06:05.000');
INSERT INTO grain_reply VALUES('slow','bob','c0be222dcbf46636f04bbbd7109e21bf','','google.protobuf.Empty',NULL,'2000-03-24 12:06:08.503');
INSERT INTO grain_reply VALUES('slow','cy','bf7500aecd49232aa041998cc4fb84c7','','google.protobuf.Empty',NULL,'2000-03-24 12:06:10.503');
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
INSERT INTO grain_schedule VALUES('calendar','daily','protocluster-call Run google.protobuf.StringValue CgVkYWlseQ',1,'0 9 * * *','Europe/Zurich',1176235605773961915,'2000-03-24 08:00:00.000','');
INSERT INTO grain_schedule VALUES('calendar','monthly','protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5',1,'30 12 26 * *','Asia/Kolkata',6496318096505774492,NULL,'');
INSERT INTO grain_schedule VALUES('calendar','waiting','protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n',1,'0 8 * * *','Europe/London',4628878114133536506,'2000-03-23 08:00:00.000','7aa029565a6a9140-de12d09800');
INSERT INTO grain_schedule VALUES('lease','zoë/''1''','protocluster-call Renew google.protobuf.StringValue CgRmbGF0',1,'','',1883533509877000898,'2020-01-27 04:05:06.000','');
CREATE TABLE grain_hold (
	id      TEXT    NOT NULL PRIMARY KEY,
	kind    TEXT    NOT NULL,
	method  TEXT    NOT NULL,
	wake    TEXT    NOT NULL,
	queued  TEXT,            -- since when it has waited for its turn; NULL if it doesn't
	crashes INTEGER NOT NULL -- consecutive attempts that have begun and not ended
) STRICT, WITHOUT ROWID;
INSERT INTO grain_hold VALUES('24ZDBG2R7MXML3LPZ22YCAU3BD','grouped','Run','2100-02-28 12:00:59.480','2000-03-24 12:00:59.480',0);
INSERT INTO grain_hold VALUES('4R4UFEOIQV7LFBL5RPPZNOJGDE','grouped','Run','2100-02-28 12:00:57.480','2000-03-24 12:00:57.480',0);
INSERT INTO grain_hold VALUES('5AKKNKP474E355JRPGD2USLUEV','limited','Run','2100-02-28 12:00:24.875','2000-03-24 12:00:24.875',0);
INSERT INTO grain_hold VALUES('6AQRUPC3F6JK3UZ7DP4HFYHOMV','grouped','Run','2100-02-28 12:00:55.480','2000-03-24 12:00:55.480',0);
INSERT INTO grain_hold VALUES('6O3BATG463UKJSKIF3PTG345AT','paused','Run','2100-02-28 12:00:11.709','2000-03-24 12:00:11.709',0);
INSERT INTO grain_hold VALUES('DCJZCQDTRW5QX4NO2MJD2GRRAZ','grouped','Run','2100-02-28 12:00:51.480','2000-03-24 12:00:51.480',0);
INSERT INTO grain_hold VALUES('E34XWJAUISKNBVDU3FZSA6NTEP','grouped','Run','2100-02-28 12:00:53.480','2000-03-24 12:00:53.480',0);
INSERT INTO grain_hold VALUES('EDQDZSMNTD64HMD2JC7DZ4BRW3','fatal','Run','2000-03-22 04:31:44.351',NULL,8);
INSERT INTO grain_hold VALUES('GBEG2SFVVMC2QVBTK662XGMUDT','limited','Run','2100-02-28 12:00:36.289','2000-03-24 12:00:36.289',0);
INSERT INTO grain_hold VALUES('K2MXTDIXKABXZT57HX2K4SKIBZ','paused','Run','2100-02-28 12:00:11.712','2000-03-24 12:00:11.712',0);
INSERT INTO grain_hold VALUES('OCN33WPIALB6GQCNE4UXBTND7D','slow','Run','2100-02-28 12:05:03.503','2000-03-24 12:05:03.503',0);
INSERT INTO grain_hold VALUES('OHIPVW6CQOI43KM63FFGDPCGJL','halted','Run','2100-02-28 12:00:15.284','2000-03-24 12:00:15.284',0);
INSERT INTO grain_hold VALUES('OQJXIMC7OFDJMC6BRI6SIOQJSU','halted','Run','2100-02-28 12:00:15.289','2000-03-24 12:00:15.289',0);
INSERT INTO grain_hold VALUES('QYFJC2IN2SJNJAMCQNUJCFX3Y7','limited','Run','2100-02-28 12:00:23.875','2000-03-24 12:00:23.875',0);
INSERT INTO grain_hold VALUES('R55XV5TBX7DBUHY6VJ4YKONTQ5','limited','Run','2100-02-28 12:00:21.875','2000-03-24 12:00:21.875',0);
INSERT INTO grain_hold VALUES('UJXKHU7CFICP6Q4LJF3R3WUZDT','limited','Run','2100-02-28 12:00:20.875','2000-03-24 12:00:20.875',0);
INSERT INTO grain_hold VALUES('UVF2S36KA3RIJQVFHNTTTVPSBK','limited','Run','2100-02-28 12:00:26.875','2000-03-24 12:00:26.875',0);
INSERT INTO grain_hold VALUES('YBJGOQ3YQ2FC5OFBSWRVHQQOYW','slow','Run','2100-02-28 12:05:05.503','2000-03-24 12:05:05.503',0);
CREATE TABLE grain_pause (
	kind   TEXT NOT NULL,
	method TEXT NOT NULL, -- empty for the whole kind
	since  TEXT NOT NULL,
	PRIMARY KEY (kind, method)
) STRICT, WITHOUT ROWID;
INSERT INTO grain_pause VALUES('halted','','2000-03-24 12:00:13.712');
INSERT INTO grain_pause VALUES('paused','Run','2000-03-24 12:00:10.150');
CREATE TABLE grain_view (
	cluster TEXT    NOT NULL PRIMARY KEY,
	version INTEGER NOT NULL CHECK (version > 0), -- random, and replaced by every write
	data    BLOB    NOT NULL                      -- JSON
);
INSERT INTO grain_view VALUES('released',5895771888996778340,X'7b22636c7573746572223a2248594835534d47365232335059445452535449355441474b4f58222c2265706f6368223a313739383931343631313636332c227365616c223a22355132585046335457424337564c53415a475a3356343249474f2d33222c226e6f6e6365223a22355132585046335457424337564c53415a475a3356343249474f2d33222c227265766973696f6e223a322c226d6f6465223a22636f756e63696c222c226d656d62657273223a5b5d2c226265666f7265223a7b2265706f6368223a313739383931343631313536312c227365616c223a22355132585046335457424337564c53415a475a3356343249474f2d32227d2c2270726576696f7573223a5b22355132585046335457424337564c53415a475a3356343249474f225d7d');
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
