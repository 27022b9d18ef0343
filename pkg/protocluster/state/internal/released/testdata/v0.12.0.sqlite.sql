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
INSERT INTO grain_state VALUES('lease','zoë/''1''',4,0,0,4860050413540997223,1,'1',3,'2027-01-02 08:08:38.068');
INSERT INTO grain_state VALUES('payer','zoë/''1''',1,0,0,5931585994597462106,0,NULL,0,'2027-01-02 08:08:38.238');
INSERT INTO grain_state VALUES('profile','zoë/''1''',3,0,0,2230129440104257392,2,'{"Name":"Zoë \"O''Neil\" 名","Number":4611686018427387905,"Tags":{"key":"AP8="},"Born":"1990-02-03T04:05:06.000000007Z"}',1,'2027-01-02 08:08:38.443');
INSERT INTO grain_state VALUES('account','zoë/''1''',6,0,0,6532028293767866171,1,'{"Cents":10,"Deposits":4}',4,'2027-01-02 08:08:38.477');
INSERT INTO grain_state VALUES('shop','zoë/''1''',9,0,0,800392603783181435,1,'7',9,'2027-01-02 08:08:38.501');
INSERT INTO grain_state VALUES('sender','zoë/''1''',1,0,0,2377054760187279997,0,NULL,0,'2027-01-02 08:08:38.504');
INSERT INTO grain_state VALUES('protocluster.projection','projection-totals',1,0,0,7365522145310637881,1,'{"source":"account"}',1,'2027-01-02 08:08:38.517');
INSERT INTO grain_state VALUES('projection-totals','0',1,0,0,1822729242278295955,1,'{"Position":6}',1,'2027-01-02 08:08:38.531');
INSERT INTO grain_state VALUES('guestbook','zoë/''1''',1,1798877318565,26,8187131452299098038,1,'[1798877318565]',1,'2027-01-02 08:08:40.264');
INSERT INTO grain_state VALUES('user','zoë/''1''',1,0,0,3662799946393151291,1,'{"Emails":["zoë@example.com","longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong"],"Rank":{"Level":-1,"Visits":2,"Score":-0.5,"Active":true,"Code":[0,255],"Since":"1990-02-03T04:05:06.000000007Z"}}',1,'2027-01-02 08:08:40.465');
INSERT INTO grain_state VALUES('user','ada',1,0,0,144483947964582979,1,'{"Emails":["ada@example.com"],"Rank":{"Level":3,"Visits":0,"Score":1.5,"Active":false,"Code":[0,0],"Since":"0001-01-01T00:00:00Z"}}',1,'2027-01-02 08:08:40.478');
INSERT INTO grain_state VALUES('shop','door',2,0,0,2122368420974556361,1,'2',2,'2027-01-02 08:08:40.495');
INSERT INTO grain_state VALUES('clock','zoë/''1''',1,0,0,6348661141645845746,0,NULL,0,'2027-01-02 08:08:40.503');
INSERT INTO grain_state VALUES('fatal','ada',2,953683200000,4,3190353026163401049,0,NULL,0,'2000-03-22 00:00:01.617');
INSERT INTO grain_state VALUES('fatal','x',0,953698145617,2,0,0,NULL,0,'2000-03-22 00:00:01.616');
INSERT INTO grain_state VALUES('calendar','daily',5,953899200150,8,4654337953692300356,1,'["daily","daily"]',5,'2000-03-24 12:00:01.888');
INSERT INTO grain_state VALUES('calendar','waiting',2,953899200150,2,8765825737799717193,0,NULL,0,'2000-03-23 12:00:01.723');
INSERT INTO grain_state VALUES('calendar','monthly',1,953769600000,8,2815936013737555921,0,NULL,0,'2000-03-23 00:00:01.612');
INSERT INTO grain_state VALUES('paused','ada',2,953899210150,6,6469831618673178348,0,NULL,0,'2000-03-24 12:00:11.758');
INSERT INTO grain_state VALUES('paused','x',0,953899210150,7,0,0,NULL,0,'2000-03-24 12:00:11.754');
INSERT INTO grain_state VALUES('paused','bob',1,953899210150,8,9056576267114027125,0,NULL,0,'2000-03-24 12:00:11.756');
INSERT INTO grain_state VALUES('protocluster.queue','paused/Run',1,0,0,1613237437249736979,1,'{"paused":true}',1,'2000-03-24 12:00:11.757');
INSERT INTO grain_state VALUES('paused','y',0,953899210150,9,0,0,NULL,0,'2000-03-24 12:00:11.758');
INSERT INTO grain_state VALUES('protocluster.queue','paused/Run/places',1,0,0,2541112105493511975,1,'{"waiting":true,"clock":"2000-03-24T12:00:12.255439177Z"}',1,'2000-03-24 12:00:12.255');
INSERT INTO grain_state VALUES('halted','ada',2,953899213758,3,4459326393893407586,0,NULL,0,'2000-03-24 12:00:15.371');
INSERT INTO grain_state VALUES('halted','x',0,953899213758,4,0,0,NULL,0,'2000-03-24 12:00:15.366');
INSERT INTO grain_state VALUES('halted','bob',1,953899213758,5,7349716906923860080,0,NULL,0,'2000-03-24 12:00:15.369');
INSERT INTO grain_state VALUES('protocluster.queue','halted/Run',1,0,0,507924323649400239,1,'{"paused":true}',1,'2000-03-24 12:00:15.370');
INSERT INTO grain_state VALUES('halted','y',0,953899213758,6,0,0,NULL,0,'2000-03-24 12:00:15.371');
INSERT INTO grain_state VALUES('protocluster.queue','halted/Run/places',1,0,0,7605242421884618368,1,'{"waiting":true,"clock":"2000-03-24T12:00:15.868880207Z"}',1,'2000-03-24 12:00:15.868');
INSERT INTO grain_state VALUES('limited','ada',4,953899217371,5,8008138014629958462,0,NULL,0,'2000-03-24 12:00:28.019');
INSERT INTO grain_state VALUES('limited','y',1,953899217371,6,1033484557027574384,1,'["finished"]',1,'2000-03-24 12:00:19.019');
INSERT INTO grain_state VALUES('protocluster.queue','limited/Run/places',3,0,0,5709060967369006374,1,'{"members":{"FGJ5QMN4AIBDMFWDACAE3B45ZA":{"epoch":953899217371,"serial":5,"limit":{"perSecond":0.001}}},"waiting":true,"lastStart":"2000-03-24T12:00:19.019281086Z","refund":{"member":"FGJ5QMN4AIBDMFWDACAE3B45ZA","serial":1},"clock":"2000-03-24T12:00:21.019281086Z"}',3,'2000-03-24 12:00:21.019');
INSERT INTO grain_state VALUES('limited','bob',4,953899217371,9,6148918801761342575,0,NULL,0,'2000-03-24 12:00:30.019');
INSERT INTO grain_state VALUES('limited','cy',4,953899217371,10,3589352328191243059,0,NULL,0,'2000-03-24 12:00:29.019');
INSERT INTO grain_state VALUES('protocluster.queue','limited/Run',1,0,0,4041003558222032076,1,'{"lastStart":"2000-03-24T12:00:19.019281086Z"}',1,'2000-03-24 12:00:21.019');
INSERT INTO grain_state VALUES('limited','z',0,953899217371,11,0,0,NULL,0,'2000-03-24 12:00:22.019');
INSERT INTO grain_state VALUES('limited','x',0,953899217371,12,0,0,NULL,0,'2000-03-24 12:00:24.019');
INSERT INTO grain_state VALUES('grouped','ada',7,953899246019,4,2089424637412345755,0,NULL,0,'2000-03-24 12:00:59.612');
INSERT INTO grain_state VALUES('grouped','a/1',0,953899246019,5,0,0,NULL,0,'2000-03-24 12:00:47.612');
INSERT INTO grain_state VALUES('protocluster.queue','grouped/Run/places',4,0,0,859334389615893051,1,'{"members":{"IJYAG3WXYQ3JJDEXWQMC7X7LO5":{"epoch":953899246019,"serial":18,"limit":{"inProgress":3,"perGroup":2},"places":{"a":2,"b":1},"unqueued":2}},"waiting":true,"lastStart":"2000-03-24T12:00:55.612851988Z","clock":"2000-03-24T12:00:55.612851988Z"}',4,'2000-03-24 12:00:55.612');
INSERT INTO grain_state VALUES('grouped','a/2',0,953899246019,9,0,0,NULL,0,'2000-03-24 12:00:49.612');
INSERT INTO grain_state VALUES('grouped','a/3',0,953899246019,10,0,0,NULL,0,'2000-03-24 12:00:51.612');
INSERT INTO grain_state VALUES('grouped','a/4',0,953899246019,11,0,0,NULL,0,'2000-03-24 12:00:53.612');
INSERT INTO grain_state VALUES('grouped','b/1',0,953899246019,12,0,0,NULL,0,'2000-03-24 12:00:55.612');
INSERT INTO grain_state VALUES('grouped','b/2',0,953899246019,13,0,0,NULL,0,'2000-03-24 12:00:57.612');
INSERT INTO grain_state VALUES('grouped','c/1',0,953899246019,14,0,0,NULL,0,'2000-03-24 12:00:59.612');
INSERT INTO grain_state VALUES('slow','ada',1,953899500000,6,939244456975433889,0,NULL,0,'2000-03-24 12:05:01.628');
INSERT INTO grain_state VALUES('slow','x',1,953899500000,7,5649481173100801566,1,'["d836b695b43b8745bb0429d5a5d8eb03"]',1,'2000-03-24 12:05:01.628');
INSERT INTO grain_state VALUES('protocluster.queue','slow/Run/places',3,0,0,7457710815320836437,1,'{"members":{"7P67KLUGWKOZATZVVMX3WZWZNG":{"epoch":953899500000,"serial":5,"limit":{"perSecond":0.008333333333333333}}},"waiting":true,"lastStart":"2000-03-24T12:05:01.628832838Z","refund":{"member":"7P67KLUGWKOZATZVVMX3WZWZNG","serial":1},"clock":"2000-03-24T12:05:03.628832838Z"}',3,'2000-03-24 12:05:03.628');
INSERT INTO grain_state VALUES('slow','bob',1,953899500000,9,5062570166085861719,0,NULL,0,'2000-03-24 12:05:03.628');
INSERT INTO grain_state VALUES('protocluster.queue','slow/Run',1,0,0,6708766616185281376,1,'{"lastStart":"2000-03-24T12:05:01.628832838Z"}',1,'2000-03-24 12:05:03.628');
INSERT INTO grain_state VALUES('slow','cy',1,953899500000,10,2906996429786706733,0,NULL,0,'2000-03-24 12:05:05.628');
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
INSERT INTO grain_event VALUES(1,'account','zoë/''1''',1,1,'{"Cents":1}','2027-01-02 08:08:38.446');
INSERT INTO grain_event VALUES(2,'account','zoë/''1''',2,1,'{"Cents":2}','2027-01-02 08:08:38.458');
INSERT INTO grain_event VALUES(3,'account','zoë/''1''',3,1,'{"Cents":3}','2027-01-02 08:08:38.461');
INSERT INTO grain_event VALUES(4,'account','zoë/''1''',4,1,'{"Cents":4}','2027-01-02 08:08:38.471');
INSERT INTO grain_event VALUES(5,'account','zoë/''1''',5,1,'{"Cents":5}','2027-01-02 08:08:38.471');
INSERT INTO grain_event VALUES(6,'account','zoë/''1''',6,1,'{"Cents":6}','2027-01-02 08:08:38.477');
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
INSERT INTO grain_reminder VALUES('lease','zoë/''1''','protocluster-call Renew google.protobuf.StringValue CgRmbGF0',7839980829750020923,21,'2189-12-16 04:05:06.000',946080000000,0,'2189-12-16 04:05:06.000');
INSERT INTO grain_reminder VALUES('profile','zoë/''1''','once',1131450610418933366,28,'1990-02-03 04:05:06.000',0,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('profile','zoë/''1''','yearly',5989197669562550280,28,'1990-02-03 04:05:06.000',31536000000,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.StringValue CghvbmNlIOWQjQ',2949945764621427037,9,'1990-02-03 04:05:06.000',0,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.StringValue CghyZXBlYXRlZA',6283431755902515120,9,'1990-02-03 04:05:06.000',3153600000000,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.Int64Value CAc',1327082835942282166,9,'2126-12-09 08:08:40.503',0,0,'2126-12-09 08:08:40.503');
INSERT INTO grain_reminder VALUES('calendar','monthly','protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5',7416445901764031483,29,'2000-03-26 07:00:00.000',0,0,'2000-03-26 07:00:00.000');
INSERT INTO grain_reminder VALUES('calendar','waiting','protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n',5500626534999851930,15,'2000-03-24 08:00:00.000',0,0,'2000-03-24 12:00:57.198');
INSERT INTO grain_reminder VALUES('calendar','daily','protocluster-call Run google.protobuf.StringValue CgVkYWlseQ',7438990308169142343,17,'2000-03-25 08:00:00.000',0,0,'2000-03-25 08:00:00.000');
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
INSERT INTO grain_outbox VALUES(1,'AKKLB5EQPOKY5QD273B4HXEKHH','payer','zoë/''1''','payer','zoë/''1''','','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit',X'7b2243656e7473223a397d','2027-01-02 08:08:38.238',0,'1990-02-03 04:05:06.000',1,'provider is down [failing since 1990-02-03T04:05:06.000000007Z until 2090-01-09T04:05:06.000000007Z]','');
INSERT INTO grain_outbox VALUES(2,'R5UYZBDMJRFZJXXV2GRBRGXBKL','sender','zoë/''1''','receiver','zoë/''1''','','string',X'77616974696e67','2027-01-02 08:08:38.504',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(3,'ZVGZKPRJGK7G2WWAX4FFIU46I4','sender','zoë/''1''','receiver','zoë/''1''','','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit',X'7b2243656e7473223a357d','2027-01-02 08:08:38.504',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(4,'EVPYHKD6LA4MUJISWXFDEDFBUT','sender','zoë/''1''','receiver','zoë/''1''','','google.protobuf.StringValue',X'0a0772657472696564','2027-01-02 08:08:38.504',0,'1990-02-03 04:05:06.000',3,'busy','');
INSERT INTO grain_outbox VALUES(5,'YKLGKKPXNYWQ6I6W4V64S5B3EN','sender','zoë/''1''','receiver','zoë/''1''','','string',X'7061726b6564','2027-01-02 08:08:38.504',0,NULL,10,'broken','');
INSERT INTO grain_outbox VALUES(6,'GQZYU4AJFRNYT4DBIGILV6OWJH','sender','zoë/''1''','receiver','zoë/''1''','','string',X'68656c64206261636b','2027-01-02 08:08:38.504',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(7,'YKPHWN72CILO5S3BUDJFVPXMHM','sender','zoë/''1''','receiver','zoë/''1''','','string',X'64656c61796564','2027-01-02 08:08:39.504',1,'1990-02-03 04:05:06.000',0,'','');
INSERT INTO grain_outbox VALUES(8,'SU5IONS5SJQBMVYUKP42ZT5SFB','sender','zoë/''1''','receiver','zoë/''1''','','string',X'6e6f7420647565','2126-12-09 08:08:38.504',1,'2126-12-09 08:08:38.504',0,'','');
INSERT INTO grain_outbox VALUES(9,'U4GT42UMEY6LWMYTGIENWSIWXF','fatal','ada','fatal','x','Run','google.protobuf.StringValue',X'0a05666174616c','2000-03-22 00:00:01.616',0,'2000-03-22 04:20:29.219',1,'the latest attempt is still running, or its member has crashed','');
INSERT INTO grain_outbox VALUES(10,'DWICJMV5EPZEUU5B6WFFPI74AM','fatal','ada','fatal','x','Run','google.protobuf.StringValue',X'0a046e657874','2000-03-22 00:00:01.616',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(11,'ef6ddfbf2c09f69-de12d09800','calendar','waiting','calendar','waiting','Run','google.protobuf.StringValue',X'0a0777616974696e67','2000-03-23 08:00:00.000',1,'2000-03-24 18:06:49.092',2,'provider is down [failing since 2000-03-23T12:00:01.723Z until 2000-03-30T12:00:01.723Z]','');
INSERT INTO grain_outbox VALUES(12,'HM6HE2H4QIAD2M5G4ZH7RWAO25','paused','ada','paused','x','Run','google.protobuf.StringValue',X'0a056669727374','2000-03-24 12:00:11.754',0,'2100-02-28 12:00:11.754',1,'','');
INSERT INTO grain_outbox VALUES(13,'TOWAAJH7DDPMWD4PIQ6XINHICD','paused','bob','paused','y','Run','google.protobuf.StringValue',X'0a056170617274','2000-03-24 12:00:11.754',0,'2100-02-28 12:00:11.758',1,'','');
INSERT INTO grain_outbox VALUES(14,'CLV7HBY6WEADAMA2HX4BEJH45L','paused','ada','paused','x','Run','google.protobuf.StringValue',X'0a067365636f6e64','2000-03-24 12:00:11.756',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(15,'W7535KOPSSR5V3ZSHSG4I423CE','halted','ada','halted','x','Run','google.protobuf.StringValue',X'0a056669727374','2000-03-24 12:00:15.366',0,'2100-02-28 12:00:15.366',1,'','');
INSERT INTO grain_outbox VALUES(16,'EAVEE6FSCCLY2WY5QFQOC3U375','halted','bob','halted','y','Run','google.protobuf.StringValue',X'0a056170617274','2000-03-24 12:00:15.367',0,'2100-02-28 12:00:15.371',1,'','');
INSERT INTO grain_outbox VALUES(17,'AZLQBBAF3J3HADCP3YMEAZR5NF','halted','ada','halted','x','Run','google.protobuf.StringValue',X'0a067365636f6e64','2000-03-24 12:00:15.369',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(18,'BM4442TRTJNGW6H3J6VZJYRLVR','limited','bob','limited','z','Run','google.protobuf.StringValue',X'0a0764656c61796564','2000-03-24 12:00:36.019',1,'2100-02-28 12:00:36.371',0,'','');
INSERT INTO grain_outbox VALUES(19,'SKBM7YBTCXUW6ZS4DUQETWKPTU','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792031','2000-03-24 12:00:21.019',0,'2100-02-28 12:00:21.019',1,'','');
INSERT INTO grain_outbox VALUES(20,'62URI5S2HVVQJNZUNS5LZSI52C','limited','ada','limited','z','Run','google.protobuf.StringValue',X'0a076164612d7a2031','2000-03-24 12:00:22.019',0,'2100-02-28 12:00:22.019',1,'','');
INSERT INTO grain_outbox VALUES(21,'25M2CRO6RBUZJIZYJHNAS6LP6S','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792032','2000-03-24 12:00:23.019',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(22,'GIUNOTTNIELOYOVOW6LLCIDX2B','limited','bob','limited','x','Run','google.protobuf.StringValue',X'0a07626f622d782031','2000-03-24 12:00:24.019',0,'2100-02-28 12:00:24.019',1,'','');
INSERT INTO grain_outbox VALUES(23,'K4LGOIJKW7BD3FPMIXHQK3VBBO','limited','ada','limited','y','Run','google.protobuf.StringValue',X'0a076164612d792031','2000-03-24 12:00:25.019',0,'2100-02-28 12:00:25.019',1,'','');
INSERT INTO grain_outbox VALUES(24,'J6QKO7GP75QETN5B4DPSQFMYIW','limited','bob','limited','x','Other','google.protobuf.StringValue',X'0a07626f622d782032','2000-03-24 12:00:26.019',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(25,'U7XUCAKNNEYR5MS63FIXWPTBVS','limited','cy','limited','x','Run','google.protobuf.StringValue',X'0a0663792d782031','2000-03-24 12:00:27.019',0,'2100-02-28 12:00:27.019',1,'','');
INSERT INTO grain_outbox VALUES(26,'2FDTJT6XBOOYQYA4YZQDGUWQQG','limited','ada','limited','y','Run','google.protobuf.StringValue',X'0a076164612d792032','2000-03-24 12:00:28.019',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(27,'KSWEH3AYQIALSW75FSKOWGJQNM','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792033','2000-03-24 12:00:29.019',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(28,'WRPIUATKBZRCN3VHDA7RXMNEZQ','limited','bob','limited','x','Run','google.protobuf.StringValue',X'0a07626f622d782033','2000-03-24 12:00:30.019',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(29,'KMT6QC5OBFZMS5DZNCNH5JMIYL','grouped','ada','grouped','a/1','Run','google.protobuf.StringValue',X'0a03612f31','2000-03-24 12:00:47.612',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(30,'4AA7RFYHOL4LWRWX5QY46P6NFJ','grouped','ada','grouped','a/2','Run','google.protobuf.StringValue',X'0a03612f32','2000-03-24 12:00:49.612',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(31,'USRGXHYHNK3PUYYH7EHCMP35X2','grouped','ada','grouped','a/3','Run','google.protobuf.StringValue',X'0a03612f33','2000-03-24 12:00:51.612',0,'2100-02-28 12:00:51.612',1,'','');
INSERT INTO grain_outbox VALUES(32,'R2G5EPGIBZTDHQIZQ42QO4YFU7','grouped','ada','grouped','a/4','Run','google.protobuf.StringValue',X'0a03612f34','2000-03-24 12:00:53.612',0,'2100-02-28 12:00:53.612',1,'','');
INSERT INTO grain_outbox VALUES(33,'73LLHVQ5PWJECYTWR7X5NQ3N3B','grouped','ada','grouped','b/1','Run','google.protobuf.StringValue',X'0a03622f31','2000-03-24 12:00:55.612',0,'2100-02-28 12:00:55.612',1,'','');
INSERT INTO grain_outbox VALUES(34,'CWEY34FBAYLAZQSUBFNN2L4OAS','grouped','ada','grouped','b/2','Run','google.protobuf.StringValue',X'0a03622f32','2000-03-24 12:00:57.612',0,'2100-02-28 12:00:57.612',1,'','');
INSERT INTO grain_outbox VALUES(35,'LK2GV5VQ4YV5DNETOIAVUWW4XX','grouped','ada','grouped','c/1','Run','google.protobuf.StringValue',X'0a03632f31','2000-03-24 12:00:59.612',0,'2100-02-28 12:00:59.612',1,'','');
INSERT INTO grain_outbox VALUES(36,'5L5PIKIL2R2DIBWSQ5X4PO2ULK','slow','bob','slow','x','Run','google.protobuf.StringValue',X'0a203231333366323239316266623939623333396561623661346333303364363930','2000-03-24 12:05:03.628',0,'2100-02-28 12:05:03.628',1,'','00-2133f2291bfb99b339eab6a4c303d690-0ac76f02831aeea0-01');
INSERT INTO grain_outbox VALUES(37,'AYKR33IZK3LAUD5Z7U2TNTI5ND','slow','cy','slow','x','Run','google.protobuf.StringValue',X'0a203634333530353630353439326466353262626334636436356462376261646461','2000-03-24 12:05:05.628',0,'2100-02-28 12:05:05.628',1,'','00-643505605492df52bbc4cd65db7badda-e5f6ea4a173cda4c-01');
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
INSERT INTO grain_reply VALUES('grouped','ada','6343fea929b2f12efd6e621251b284be','','google.protobuf.Empty',NULL,'2000-03-24 12:01:58.612');
INSERT INTO grain_reply VALUES('grouped','ada','7b0d27af81ec5c7f9a3dc378fb48cabe','','google.protobuf.Empty',NULL,'2000-03-24 12:01:51.019');
INSERT INTO grain_reply VALUES('grouped','ada','d6158b20992d8986f37ccfa240086a02','','google.protobuf.Empty',NULL,'2000-03-24 12:02:02.612');
INSERT INTO grain_reply VALUES('grouped','ada','e77bde162479cea569005739878eda16','','google.protobuf.Empty',NULL,'2000-03-24 12:01:56.612');
INSERT INTO grain_reply VALUES('grouped','ada','ecc2d6641751a25dec06350d883d5bc1','','google.protobuf.Empty',NULL,'2000-03-24 12:01:54.612');
INSERT INTO grain_reply VALUES('grouped','ada','eee4a85ea5753457a83b32f36b54d86d','','google.protobuf.Empty',NULL,'2000-03-24 12:02:00.612');
INSERT INTO grain_reply VALUES('grouped','ada','f6555c53e47e0757b115859f5311af9c','','google.protobuf.Empty',NULL,'2000-03-24 12:02:04.612');
INSERT INTO grain_reply VALUES('halted','ada','a3105cded2c4d549abc750c9f58472c6','','google.protobuf.Empty',NULL,'2000-03-24 12:01:18.758');
INSERT INTO grain_reply VALUES('halted','ada','a8422e8fa4419389200062f278ccc943','','google.protobuf.Empty',NULL,'2000-03-24 12:01:20.369');
INSERT INTO grain_reply VALUES('halted','bob','4074b58524338d033a6ec4a101223356','','google.protobuf.Empty',NULL,'2000-03-24 12:01:20.366');
INSERT INTO grain_reply VALUES('limited','ada','00cba19e2b8fd9c40b844c1af4dcda18','','google.protobuf.Empty',NULL,'2000-03-24 12:01:30.019');
INSERT INTO grain_reply VALUES('limited','ada','7bc2f3c922dfb887fa69281f754a88b8','','google.protobuf.Empty',NULL,'2000-03-24 12:01:27.019');
INSERT INTO grain_reply VALUES('limited','ada','aca2a08fc52b93b74c370751f74b3919','','google.protobuf.Empty',NULL,'2000-03-24 12:01:33.019');
INSERT INTO grain_reply VALUES('limited','ada','d55526d1c4f3bcfb190c211658440a5c','','google.protobuf.Empty',NULL,'2000-03-24 12:01:22.371');
INSERT INTO grain_reply VALUES('limited','bob','3bfcee9a246cad31537bc24d096909a6','','google.protobuf.Empty',NULL,'2000-03-24 12:01:35.019');
INSERT INTO grain_reply VALUES('limited','bob','51d2d35ddefde4a738dc9d822c124691','','google.protobuf.Empty',NULL,'2000-03-24 12:01:29.019');
INSERT INTO grain_reply VALUES('limited','bob','672dd04d3295e01e379e2a6b9588a1be','','google.protobuf.Empty',NULL,'2000-03-24 12:01:26.019');
INSERT INTO grain_reply VALUES('limited','bob','6e8d11ef12b495430f8567803334d8e1','','google.protobuf.Empty',NULL,'2000-03-24 12:01:31.019');
INSERT INTO grain_reply VALUES('limited','cy','01c853c892ae53079275f21933f314d5','','google.protobuf.Empty',NULL,'2000-03-24 12:01:28.019');
INSERT INTO grain_reply VALUES('limited','cy','34417fbb18dabc8455fcabb42ebe0006','','google.protobuf.Empty',NULL,'2000-03-24 12:01:26.019');
INSERT INTO grain_reply VALUES('limited','cy','aeaf7d51ed7ad5d8301162b1916f79fd','','google.protobuf.Empty',NULL,'2000-03-24 12:01:32.019');
INSERT INTO grain_reply VALUES('limited','cy','d523fd563c972320ebc1c53d20f80705','','google.protobuf.Empty',NULL,'2000-03-24 12:01:34.019');
INSERT INTO grain_reply VALUES('paused','ada','3075ddfe11486d2b941a2e12291bb07c','','google.protobuf.Empty',NULL,'2000-03-24 12:01:16.756');
INSERT INTO grain_reply VALUES('paused','ada','9c410bae2aa05942970f090b4866e42c','','google.protobuf.Empty',NULL,'2000-03-24 12:01:15.150');
INSERT INTO grain_reply VALUES('paused','bob','af8122561837dc52292fb2de50cb9139','','google.protobuf.Empty',NULL,'2000-03-24 12:01:16.754');
INSERT INTO grain_reply VALUES('shop','door','6dcc48d8805ea4222b8746a6a2a66f53','d2670daacb3cbd74e1818ac48b4106da','string',X'73746f726564207a6fc3ab','2126-12-09 08:08:40.495');
INSERT INTO grain_reply VALUES('shop','door','be5281d824ae880eb98760f66a2fc205','d2670daacb3cbd74e1818ac48b4106da','string',X'73746f72656420616461','2126-12-09 08:08:40.489');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','04b84ba1d4f1d361b3c997cde2a41d0b','762c65a892a23879bc538b8080736455','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.account',X'7b2243656e7473223a352c224465706f73697473223a317d','2126-12-09 08:08:38.490');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','073c1634c496cdb649d1afe0a312bbb4','13caacb38e71c5fcd742f04ef5a57b8e','error',X'080c123e727063206572726f723a20636f6465203d204661696c6564507265636f6e646974696f6e2064657363203d20696e73756666696369656e742066756e64732a2b0a11676f6f676c652e7270632e537461747573121608091212696e73756666696369656e742066756e64733a00','2126-12-09 08:08:38.501');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','0b20e84baba9848393f7357c55be61cd','a68f53aebc219ad9f0534f54ff929de2','int64',X'0200000000000000','2126-12-09 08:08:38.492');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','1dd9fb612aac31eccdb1690a1ce14107','','',NULL,'2126-12-09 08:08:38.482');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','3a38a479ca737fb6b69ac804b5d8f952','18d7b574674248d58ff02ccc364f927b','google.protobuf.StringValue',X'0a05736576656e','2126-12-09 08:08:38.491');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','473287f8298dba7163a897908958f7c0','48f9750cc46dc4aee3103ee8bb18c957','string',X'68656c6c6f20796f757273656c66','2126-12-09 08:08:38.486');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','5cf46cd89515601e0d2a3cc601e9b853','40cd006d496b94854e954ebb8ddc640f','bool',X'01','2126-12-09 08:08:38.485');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','5da3a4c7f117944275b4c8629c491640','3de35689ac2f72bfbc8cffeb9b9c21f9','nil',NULL,'2126-12-09 08:08:38.497');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','ca00fccfb408989eddc401062c4d1219','c15df61061a34745994ee12a7416bd80','error',X'080c120d70656e3a20736f6c64206f75742a1e121c2a666d742e777261704572726f720a70656e3a20736f6c64206f75742a1e121c2a6572726f72732e6572726f72537472696e670a736f6c64206f75743a00','2126-12-09 08:08:38.500');
INSERT INTO grain_reply VALUES('slow','ada','4799d6a01d60e87b0a368555793a28ad','','google.protobuf.Empty',NULL,'2000-03-24 12:06:05.000');
INSERT INTO grain_reply VALUES('slow','bob','47baf4bbff0a20d707536f06503427fc','','google.protobuf.Empty',NULL,'2000-03-24 12:06:08.628');
INSERT INTO grain_reply VALUES('slow','cy','825814b452ecd6e13ee44480ca059b84','','google.protobuf.Empty',NULL,'2000-03-24 12:06:10.628');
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
INSERT INTO grain_schedule VALUES('calendar','daily','protocluster-call Run google.protobuf.StringValue CgVkYWlseQ',1,'0 9 * * *','Europe/Zurich',7438990308169142343,'2000-03-24 08:00:00.000','');
INSERT INTO grain_schedule VALUES('calendar','monthly','protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5',1,'30 12 26 * *','Asia/Kolkata',7416445901764031483,NULL,'');
INSERT INTO grain_schedule VALUES('calendar','waiting','protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n',1,'0 8 * * *','Europe/London',5500626534999851930,'2000-03-23 08:00:00.000','ef6ddfbf2c09f69-de12d09800');
INSERT INTO grain_schedule VALUES('lease','zoë/''1''','protocluster-call Renew google.protobuf.StringValue CgRmbGF0',1,'','',7839980829750020923,'2020-01-27 04:05:06.000','');
CREATE TABLE grain_hold (
	id      TEXT    NOT NULL PRIMARY KEY,
	kind    TEXT    NOT NULL,
	method  TEXT    NOT NULL,
	wake    TEXT    NOT NULL,
	queued  TEXT,            -- since when it has waited for its turn; NULL if it doesn't
	crashes INTEGER NOT NULL -- consecutive attempts that have begun and not ended
) STRICT, WITHOUT ROWID;
INSERT INTO grain_hold VALUES('5L5PIKIL2R2DIBWSQ5X4PO2ULK','slow','Run','2100-02-28 12:05:03.628','2000-03-24 12:05:03.628',0);
INSERT INTO grain_hold VALUES('62URI5S2HVVQJNZUNS5LZSI52C','limited','Run','2100-02-28 12:00:22.019','2000-03-24 12:00:22.019',0);
INSERT INTO grain_hold VALUES('73LLHVQ5PWJECYTWR7X5NQ3N3B','grouped','Run','2100-02-28 12:00:55.612','2000-03-24 12:00:55.612',0);
INSERT INTO grain_hold VALUES('AYKR33IZK3LAUD5Z7U2TNTI5ND','slow','Run','2100-02-28 12:05:05.628','2000-03-24 12:05:05.628',0);
INSERT INTO grain_hold VALUES('BM4442TRTJNGW6H3J6VZJYRLVR','limited','Run','2100-02-28 12:00:36.371','2000-03-24 12:00:36.371',0);
INSERT INTO grain_hold VALUES('CWEY34FBAYLAZQSUBFNN2L4OAS','grouped','Run','2100-02-28 12:00:57.612','2000-03-24 12:00:57.612',0);
INSERT INTO grain_hold VALUES('EAVEE6FSCCLY2WY5QFQOC3U375','halted','Run','2100-02-28 12:00:15.371','2000-03-24 12:00:15.371',0);
INSERT INTO grain_hold VALUES('GIUNOTTNIELOYOVOW6LLCIDX2B','limited','Run','2100-02-28 12:00:24.019','2000-03-24 12:00:24.019',0);
INSERT INTO grain_hold VALUES('HM6HE2H4QIAD2M5G4ZH7RWAO25','paused','Run','2100-02-28 12:00:11.754','2000-03-24 12:00:11.754',0);
INSERT INTO grain_hold VALUES('K4LGOIJKW7BD3FPMIXHQK3VBBO','limited','Run','2100-02-28 12:00:25.019','2000-03-24 12:00:25.019',0);
INSERT INTO grain_hold VALUES('LK2GV5VQ4YV5DNETOIAVUWW4XX','grouped','Run','2100-02-28 12:00:59.612','2000-03-24 12:00:59.612',0);
INSERT INTO grain_hold VALUES('R2G5EPGIBZTDHQIZQ42QO4YFU7','grouped','Run','2100-02-28 12:00:53.612','2000-03-24 12:00:53.612',0);
INSERT INTO grain_hold VALUES('SKBM7YBTCXUW6ZS4DUQETWKPTU','limited','Run','2100-02-28 12:00:21.019','2000-03-24 12:00:21.019',0);
INSERT INTO grain_hold VALUES('TOWAAJH7DDPMWD4PIQ6XINHICD','paused','Run','2100-02-28 12:00:11.758','2000-03-24 12:00:11.758',0);
INSERT INTO grain_hold VALUES('U4GT42UMEY6LWMYTGIENWSIWXF','fatal','Run','2000-03-22 04:20:29.219',NULL,8);
INSERT INTO grain_hold VALUES('U7XUCAKNNEYR5MS63FIXWPTBVS','limited','Run','2100-02-28 12:00:27.019','2000-03-24 12:00:27.019',0);
INSERT INTO grain_hold VALUES('USRGXHYHNK3PUYYH7EHCMP35X2','grouped','Run','2100-02-28 12:00:51.612','2000-03-24 12:00:51.612',0);
INSERT INTO grain_hold VALUES('W7535KOPSSR5V3ZSHSG4I423CE','halted','Run','2100-02-28 12:00:15.366','2000-03-24 12:00:15.366',0);
CREATE TABLE grain_pause (
	kind   TEXT NOT NULL,
	method TEXT NOT NULL, -- empty for the whole kind
	since  TEXT NOT NULL,
	PRIMARY KEY (kind, method)
) STRICT, WITHOUT ROWID;
INSERT INTO grain_pause VALUES('halted','','2000-03-24 12:00:13.758');
INSERT INTO grain_pause VALUES('paused','Run','2000-03-24 12:00:10.150');
CREATE TABLE grain_view (
	cluster TEXT    NOT NULL PRIMARY KEY,
	version INTEGER NOT NULL CHECK (version > 0), -- random, and replaced by every write
	data    BLOB    NOT NULL                      -- JSON
);
INSERT INTO grain_view VALUES('released',7970346773881916782,X'7b22636c7573746572223a225544525248443447544c44494f495a53415a56595443364d494d222c2265706f6368223a313739383837373332303337342c227365616c223a2246594f454f53435955413256535753343358515337464f5a544f2d33222c226e6f6e6365223a2246594f454f53435955413256535753343358515337464f5a544f2d33222c227265766973696f6e223a322c226d6f6465223a22636f756e63696c222c226d656d62657273223a5b5d2c226265666f7265223a7b2265706f6368223a313739383837373332303236362c227365616c223a2246594f454f53435955413256535753343358515337464f5a544f2d32227d2c2270726576696f7573223a5b2246594f454f53435955413256535753343358515337464f5a544f225d7d');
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
