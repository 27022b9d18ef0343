PRAGMA foreign_keys=OFF;
BEGIN TRANSACTION;
CREATE TABLE grain_state (
	kind     TEXT    NOT NULL,
	identity TEXT    NOT NULL,
	version  INTEGER NOT NULL, -- increases with each change; 0 if activated but never saved
	epoch    INTEGER NOT NULL, -- epoch and counter are the newest activation's fencing token
	counter  INTEGER NOT NULL, -- (strict kinds only); writes with an older token are rejected
	writer   INTEGER NOT NULL, -- random ID of the last change, used to recognize retries
	type     INTEGER NOT NULL, -- version of the Go type that the state was encoded from; -1 after an erasure
	state    TEXT CHECK (state IS NULL OR json_valid(state)), -- NULL if there is no state or it was deleted
	taken    INTEGER NOT NULL, -- version of this snapshot; later events are replayed onto it
	changed  TEXT    NOT NULL,
	PRIMARY KEY (kind, identity)
) STRICT;
INSERT INTO grain_state VALUES('lease','zoë/''1''',4,0,0,689121191759998011,1,'1',3,'2027-01-09 20:49:52.389');
INSERT INTO grain_state VALUES('payer','zoë/''1''',1,0,0,7421321318024453381,0,NULL,0,'2027-01-09 20:49:52.671');
INSERT INTO grain_state VALUES('profile','zoë/''1''',3,0,0,3638228089364130068,2,'{"Name":"Zoë \"O''Neil\" 名","Number":4611686018427387905,"Tags":{"key":"AP8="},"Born":"1990-02-03T04:05:06.000000007Z"}',1,'2027-01-09 20:49:53.051');
INSERT INTO grain_state VALUES('account','zoë/''1''',6,0,0,6532028293764096699,1,'{"Cents":10,"Deposits":4}',4,'2027-01-09 20:49:53.093');
INSERT INTO grain_state VALUES('shop','zoë/''1''',9,0,0,6208910293889501402,1,'5',7,'2027-01-09 20:49:53.201');
INSERT INTO grain_state VALUES('sender','zoë/''1''',1,0,0,5982819277906684336,0,NULL,0,'2027-01-09 20:49:53.216');
INSERT INTO grain_state VALUES('protocluster.projection','projection-totals',1,0,0,772793478284309852,1,'{"source":"account"}',1,'2027-01-09 20:49:53.268');
INSERT INTO grain_state VALUES('projection-totals','0',1,0,0,535531303114515560,1,'{"Position":6}',1,'2027-01-09 20:49:53.288');
INSERT INTO grain_state VALUES('guestbook','zoë/''1''',1,1799527793310,4,93707202035530750,1,'[1799527793310]',1,'2027-01-09 20:49:54.859');
INSERT INTO grain_state VALUES('user','zoë/''1''',1,0,0,8719932172316240779,1,'{"Emails":["zoë@example.com","longlonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglonglong"],"Rank":{"Level":-1,"Visits":2,"Score":-0.5,"Active":true,"Code":[0,255],"Since":"1990-02-03T04:05:06.000000007Z"}}',1,'2027-01-09 20:49:55.163');
INSERT INTO grain_state VALUES('user','ada',1,0,0,299669357030955155,1,'{"Emails":["ada@example.com"],"Rank":{"Level":3,"Visits":0,"Score":1.5,"Active":false,"Code":[0,0],"Since":"0001-01-01T00:00:00Z"}}',1,'2027-01-09 20:49:55.175');
INSERT INTO grain_state VALUES('shop','door',2,0,0,3082228338842938758,1,'2',2,'2027-01-09 20:49:55.218');
INSERT INTO grain_state VALUES('clock','zoë/''1''',1,0,0,4148807747945380731,0,NULL,0,'2027-01-09 20:49:55.255');
INSERT INTO grain_state VALUES('directory','zoë/''1''',2,0,0,2414495821468259179,1,'{"Title":"people","ByName":"in the table grain_map","ByNumber":"in the table grain_map","ByTime":"in the table grain_map"}',2,'2027-01-09 20:49:55.670');
INSERT INTO grain_state VALUES('protocluster.index','user/rank',1,0,0,7074535641150402930,1,'{"build":"1fb69f35-55477626","hosts":[{"id":"3UTL2AP6YT7SV4RFGJEZU2MZSO","build":"1fb69f35-55477626"}]}',1,'2027-01-09 20:49:55.406');
INSERT INTO grain_state VALUES('protocluster.index','user/email',1,0,0,3360664983395969823,1,'{"build":"1fb69f35-55477626","hosts":[{"id":"3UTL2AP6YT7SV4RFGJEZU2MZSO","build":"1fb69f35-55477626"}]}',1,'2027-01-09 20:49:55.430');
INSERT INTO grain_state VALUES('protocluster.subscription','subscriber/d31908390cfc5ca815e40180c78949c8/news%2F%E5%90%8D',1,0,0,4609486915425473914,1,'"news%2F%E5%90%8D"',1,'2000-01-01 00:00:00.000');
INSERT INTO grain_state VALUES('protocluster.subscription','topic/20d554b8e4a2880618257c35af6cd1b1/reader%2Fzo%C3%AB%2F%271%27',1,0,0,2068963174726739381,1,'"reader%2Fzo%C3%AB%2F%271%27"',1,'2000-01-01 00:00:00.000');
INSERT INTO grain_state VALUES('protocluster.subscription','subscriber/a536c804307ecf9992f3584b426a92c6/news%2F%E5%90%8D',1,0,0,4189387016316891826,1,'"news%2F%E5%90%8D"',1,'2000-01-01 00:00:00.000');
INSERT INTO grain_state VALUES('protocluster.subscription','topic/20d554b8e4a2880618257c35af6cd1b1/#a536c804307ecf9992f3584b426a92c6',1,0,0,5086006478592026768,1,'"reader%2F%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D%E5%90%8D"',1,'2000-01-01 00:00:00.000');
INSERT INTO grain_state VALUES('protocluster.subscription','subscriber/d5df32040e0d365159bbaf7bf5b1b776/news%2F%E5%90%8D',2,0,0,2088535811639592332,0,NULL,2,'2000-01-01 00:00:05.250');
INSERT INTO grain_state VALUES('protocluster.subscription','topic/20d554b8e4a2880618257c35af6cd1b1/reader%2Funsubscribed',2,0,0,1088698503674713729,0,NULL,2,'2000-01-01 00:00:05.250');
INSERT INTO grain_state VALUES('protocluster.subscription','subscriber/88ab1600ffb6016065c6aaf0384a92fa/news%2F%E5%90%8D',2,0,0,1194039437423199502,0,NULL,2,'2000-01-01 00:00:05.250');
INSERT INTO grain_state VALUES('protocluster.subscription','topic/20d554b8e4a2880618257c35af6cd1b1/reader%2Ferased',2,0,0,5804312193070615656,0,NULL,2,'2000-01-01 00:00:05.250');
INSERT INTO grain_state VALUES('reader','名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名名',1,0,0,9056220028093156280,1,'[1]',1,'2000-01-01 00:00:00.250');
INSERT INTO grain_state VALUES('reader','unsubscribed',1,0,0,8381335570852994450,1,'[1]',1,'2000-01-01 00:00:00.251');
INSERT INTO grain_state VALUES('reader','erased',2,0,0,6291413458925925599,-1,NULL,2,'2000-01-01 00:00:05.250');
INSERT INTO grain_state VALUES('reader','zoë/''1''',1,0,0,6997115177048891251,1,'[1]',1,'2000-01-01 00:00:00.251');
INSERT INTO grain_state VALUES('player','zoë/''1''',1,0,0,3133071747893368996,1,'"Zoë"',1,'2000-01-01 00:00:00.000');
INSERT INTO grain_state VALUES('protocluster.index','player/nickname',2,0,0,47278677683784437,1,'{"build":"1fb69f35-55477626","done":true,"hosts":[{"id":"K2XXNXAUKKU4VRV3AFNPDD4J6L","build":"1fb69f35-55477626"}]}',2,'2000-01-01 00:00:10.001');
INSERT INTO grain_state VALUES('fatal','ada',2,953683200000,3,946786846424801582,0,NULL,0,'2000-03-22 00:00:01.651');
INSERT INTO grain_state VALUES('fatal','x',0,953698145651,1,0,0,NULL,0,'2000-03-22 00:00:01.650');
INSERT INTO grain_state VALUES('meter','read',3,953726390000,3,2813404675303962057,1,'["read"]',3,'2000-03-22 12:00:00.001');
INSERT INTO grain_state VALUES('meter','unread',2,953726390000,5,8552091044282433888,0,NULL,0,'2000-03-22 12:00:00.001');
INSERT INTO grain_state VALUES('calendar','waiting',2,953899200250,5,6956000918196554550,0,NULL,0,'2000-03-23 12:00:01.870');
INSERT INTO grain_state VALUES('calendar','monthly',1,953769600000,8,8294690200283710598,0,NULL,0,'2000-03-23 00:00:01.720');
INSERT INTO grain_state VALUES('calendar','daily',5,953899200250,2,7320975042190948513,1,'["daily","daily"]',5,'2000-03-24 12:00:01.756');
INSERT INTO grain_state VALUES('paused','ada',2,953899210250,2,713898622980565922,0,NULL,0,'2000-03-24 12:00:11.786');
INSERT INTO grain_state VALUES('paused','x',0,953899210250,3,0,0,NULL,0,'2000-03-24 12:00:11.781');
INSERT INTO grain_state VALUES('paused','bob',1,953899210250,4,6530061596971846788,0,NULL,0,'2000-03-24 12:00:11.784');
INSERT INTO grain_state VALUES('protocluster.queue','paused/Run',1,0,0,5164948879761237379,1,'{"paused":true}',1,'2000-03-24 12:00:11.785');
INSERT INTO grain_state VALUES('paused','y',0,953899210250,5,0,0,NULL,0,'2000-03-24 12:00:11.786');
INSERT INTO grain_state VALUES('protocluster.queue','paused/Run/places',1,0,0,8523405706437401154,1,'{"waiting":true,"clock":"2000-03-24T12:00:12.283787968Z"}',1,'2000-03-24 12:00:12.283');
INSERT INTO grain_state VALUES('halted','ada',2,953899213786,7,6908046731650997366,0,NULL,0,'2000-03-24 12:00:15.399');
INSERT INTO grain_state VALUES('halted','x',0,953899213786,8,0,0,NULL,0,'2000-03-24 12:00:15.394');
INSERT INTO grain_state VALUES('halted','bob',1,953899213786,9,3231911815230914345,0,NULL,0,'2000-03-24 12:00:15.397');
INSERT INTO grain_state VALUES('protocluster.queue','halted/Run',1,0,0,3265726568401906105,1,'{"paused":true}',1,'2000-03-24 12:00:15.398');
INSERT INTO grain_state VALUES('halted','y',0,953899213786,10,0,0,NULL,0,'2000-03-24 12:00:15.399');
INSERT INTO grain_state VALUES('protocluster.queue','halted/Run/places',1,0,0,8742170525096739462,1,'{"waiting":true,"clock":"2000-03-24T12:00:15.896732592Z"}',1,'2000-03-24 12:00:15.896');
INSERT INTO grain_state VALUES('limited','ada',4,953899217399,2,2316626831315317023,0,NULL,0,'2000-03-24 12:00:27.969');
INSERT INTO grain_state VALUES('limited','y',1,953899217399,3,7152433705690619685,1,'["finished"]',1,'2000-03-24 12:00:18.969');
INSERT INTO grain_state VALUES('protocluster.queue','limited/Run/places',3,0,0,2067737966781123212,1,'{"members":{"MBKA752USSDLBUDOVSAWGOUNDZ":{"epoch":953899217399,"serial":5,"limit":{"perSecond":0.001}}},"waiting":true,"lastStart":"2000-03-24T12:00:18.969919149Z","refund":{"member":"MBKA752USSDLBUDOVSAWGOUNDZ","serial":1},"clock":"2000-03-24T12:00:20.969919149Z"}',3,'2000-03-24 12:00:20.969');
INSERT INTO grain_state VALUES('limited','bob',4,953899217399,11,719420013390277256,0,NULL,0,'2000-03-24 12:00:29.969');
INSERT INTO grain_state VALUES('limited','cy',4,953899217399,12,8683039284248881545,0,NULL,0,'2000-03-24 12:00:28.969');
INSERT INTO grain_state VALUES('protocluster.queue','limited/Run',1,0,0,8802413516379246108,1,'{"lastStart":"2000-03-24T12:00:18.969919149Z"}',1,'2000-03-24 12:00:20.969');
INSERT INTO grain_state VALUES('limited','z',0,953899217399,13,0,0,NULL,0,'2000-03-24 12:00:21.969');
INSERT INTO grain_state VALUES('limited','x',0,953899217399,14,0,0,NULL,0,'2000-03-24 12:00:23.969');
INSERT INTO grain_state VALUES('grouped','ada',7,953899245969,9,8102883179137291505,0,NULL,0,'2000-03-24 12:00:59.663');
INSERT INTO grain_state VALUES('grouped','a/1',0,953899245969,10,0,0,NULL,0,'2000-03-24 12:00:47.663');
INSERT INTO grain_state VALUES('protocluster.queue','grouped/Run/places',4,0,0,6993181017144567124,1,'{"members":{"ELOVI4N2C2EKWJCXHTRE2YLQYC":{"epoch":953899245969,"serial":18,"limit":{"inProgress":3,"perGroup":2},"places":{"a":2,"b":1},"unqueued":2}},"waiting":true,"lastStart":"2000-03-24T12:00:55.663127226Z","clock":"2000-03-24T12:00:55.663127226Z"}',4,'2000-03-24 12:00:55.663');
INSERT INTO grain_state VALUES('grouped','a/2',0,953899245969,11,0,0,NULL,0,'2000-03-24 12:00:49.663');
INSERT INTO grain_state VALUES('grouped','a/3',0,953899245969,12,0,0,NULL,0,'2000-03-24 12:00:51.663');
INSERT INTO grain_state VALUES('grouped','a/4',0,953899245969,13,0,0,NULL,0,'2000-03-24 12:00:53.663');
INSERT INTO grain_state VALUES('grouped','b/1',0,953899245969,14,0,0,NULL,0,'2000-03-24 12:00:55.663');
INSERT INTO grain_state VALUES('grouped','b/2',0,953899245969,15,0,0,NULL,0,'2000-03-24 12:00:57.663');
INSERT INTO grain_state VALUES('grouped','c/1',0,953899245969,16,0,0,NULL,0,'2000-03-24 12:00:59.663');
INSERT INTO grain_state VALUES('slow','ada',1,953899500000,4,5195243662799987803,0,NULL,0,'2000-03-24 12:05:01.599');
INSERT INTO grain_state VALUES('slow','x',1,953899500000,5,7660422549788584515,1,'["131c09719ab3ceacebb78dfdd84735ca"]',1,'2000-03-24 12:05:01.599');
INSERT INTO grain_state VALUES('protocluster.queue','slow/Run/places',3,0,0,23039033547610211,1,'{"members":{"QCD44ICPFHOQFTS45XMUHFG5BZ":{"epoch":953899500000,"serial":5,"limit":{"perSecond":0.008333333333333333}}},"waiting":true,"lastStart":"2000-03-24T12:05:01.599186316Z","refund":{"member":"QCD44ICPFHOQFTS45XMUHFG5BZ","serial":1},"clock":"2000-03-24T12:05:03.599186316Z"}',3,'2000-03-24 12:05:03.599');
INSERT INTO grain_state VALUES('slow','bob',1,953899500000,11,3866440972692834113,0,NULL,0,'2000-03-24 12:05:03.599');
INSERT INTO grain_state VALUES('protocluster.queue','slow/Run',1,0,0,2740986165730950854,1,'{"lastStart":"2000-03-24T12:05:01.599186316Z"}',1,'2000-03-24 12:05:03.599');
INSERT INTO grain_state VALUES('slow','cy',1,953899500000,12,7768737421103222578,0,NULL,0,'2000-03-24 12:05:05.599');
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
INSERT INTO grain_event VALUES(1,'account','zoë/''1''',1,1,'{"Cents":1}','2027-01-09 20:49:53.056');
INSERT INTO grain_event VALUES(2,'account','zoë/''1''',2,1,'{"Cents":2}','2027-01-09 20:49:53.077');
INSERT INTO grain_event VALUES(3,'account','zoë/''1''',3,1,'{"Cents":3}','2027-01-09 20:49:53.081');
INSERT INTO grain_event VALUES(4,'account','zoë/''1''',4,1,'{"Cents":4}','2027-01-09 20:49:53.087');
INSERT INTO grain_event VALUES(5,'account','zoë/''1''',5,1,'{"Cents":5}','2027-01-09 20:49:53.089');
INSERT INTO grain_event VALUES(6,'account','zoë/''1''',6,1,'{"Cents":6}','2027-01-09 20:49:53.093');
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
INSERT INTO grain_reminder VALUES('lease','zoë/''1''','protocluster-call Renew google.protobuf.StringValue CgRmbGF0',5151621748554226784,21,'2189-12-16 04:05:06.000',946080000000,0,'2189-12-16 04:05:06.000');
INSERT INTO grain_reminder VALUES('profile','zoë/''1''','once',2545584540078574066,28,'1990-02-03 04:05:06.000',0,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('profile','zoë/''1''','yearly',8218208577201720565,28,'1990-02-03 04:05:06.000',31536000000,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.StringValue CghvbmNlIOWQjQ',7971479153511940425,9,'1990-02-03 04:05:06.000',0,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.StringValue CghyZXBlYXRlZA',4029385487662829031,9,'1990-02-03 04:05:06.000',3153600000000,0,'1990-02-03 04:05:06.000');
INSERT INTO grain_reminder VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.Int64Value CAc',5330401650363765286,9,'2126-12-16 20:49:55.254',0,0,'2126-12-16 20:49:55.254');
INSERT INTO grain_reminder VALUES('meter','unread','protocluster-call Other google.protobuf.StringValue CgZ1bnJlYWQ',2651218401529965349,12,'2000-03-25 12:00:00.000',259200000,0,'2000-03-25 12:00:00.000');
INSERT INTO grain_reminder VALUES('meter','read','protocluster-call Other google.protobuf.StringValue CgRyZWFk',8734292909004714501,27,'2000-03-25 12:00:00.000',259200000,0,'2000-03-25 12:00:00.000');
INSERT INTO grain_reminder VALUES('calendar','monthly','protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5',7646903114464062269,29,'2000-03-26 07:00:00.000',0,0,'2000-03-26 07:00:00.000');
INSERT INTO grain_reminder VALUES('calendar','waiting','protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n',5317247057842185091,15,'2000-03-24 08:00:00.000',0,0,'2000-03-24 12:00:56.087');
INSERT INTO grain_reminder VALUES('calendar','daily','protocluster-call Run google.protobuf.StringValue CgVkYWlseQ',5824825779307108,17,'2000-03-25 08:00:00.000',0,0,'2000-03-25 08:00:00.000');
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
INSERT INTO grain_outbox VALUES(1,'VLZDTEQOZNLYSCJZQNH2S3UVXX','payer','zoë/''1''','payer','zoë/''1''','','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit',X'7b2243656e7473223a397d','2027-01-09 20:49:52.671',0,'1990-02-03 04:05:06.000',1,'provider is down [failing since 1990-02-03T04:05:06.000000007Z until 2090-01-09T04:05:06.000000007Z]','');
INSERT INTO grain_outbox VALUES(2,'XV3XTBVJ44SWYCNSTYFV7I7CTV','sender','zoë/''1''','receiver','zoë/''1''','','string',X'77616974696e67','2027-01-09 20:49:53.215',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(3,'2VHUCVABM7VRBD2LMF7LUOF7HP','sender','zoë/''1''','receiver','zoë/''1''','','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.deposit',X'7b2243656e7473223a357d','2027-01-09 20:49:53.215',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(4,'O3C6OMELXY2OFBIYCVYDQSOBVZ','sender','zoë/''1''','receiver','zoë/''1''','','google.protobuf.StringValue',X'0a0772657472696564','2027-01-09 20:49:53.215',0,'1990-02-03 04:05:06.000',3,'busy','');
INSERT INTO grain_outbox VALUES(5,'FFCM236GGXUWHT7TMCLE22W335','sender','zoë/''1''','receiver','zoë/''1''','','string',X'7061726b6564','2027-01-09 20:49:53.215',0,NULL,10,'broken','');
INSERT INTO grain_outbox VALUES(6,'5BSWKSJIVIJ55A2DG4E2PF4GZ7','sender','zoë/''1''','receiver','zoë/''1''','','string',X'68656c64206261636b','2027-01-09 20:49:53.215',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(7,'AN2ZAC3OMSD2T2SHX7PIMJMHLY','sender','zoë/''1''','receiver','zoë/''1''','','string',X'64656c61796564','2027-01-09 20:49:54.215',1,'1990-02-03 04:05:06.000',0,'','');
INSERT INTO grain_outbox VALUES(8,'LJV2S7DR4LBZBKWCCNETNBUAY3','sender','zoë/''1''','receiver','zoë/''1''','','string',X'6e6f7420647565','2126-12-16 20:49:53.215',1,'2126-12-16 20:49:53.215',0,'','');
INSERT INTO grain_outbox VALUES(9,'MJS35WSJHM3FEDFNSF2L4PT5P2','fatal','ada','fatal','x','Run','google.protobuf.StringValue',X'0a05666174616c','2000-03-22 00:00:01.650',0,'2000-03-22 04:29:54.743',1,'the latest attempt is still running, or its member has crashed','');
INSERT INTO grain_outbox VALUES(10,'X7X74X5VWRDEPCEYCBBUOZBDZI','fatal','ada','fatal','x','Run','google.protobuf.StringValue',X'0a046e657874','2000-03-22 00:00:01.650',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(12,'7ae2e5aab8af06a7-de0e85f600','meter','unread','meter','unread','Other','google.protobuf.StringValue',X'0a06756e72656164','2000-03-22 12:00:00.000',1,'2000-03-22 13:00:00.800',1,'provider is down [failing since 2000-03-22T12:00:00.001Z until 2000-03-29T12:00:00.001Z]','');
INSERT INTO grain_outbox VALUES(13,'4221c5e05c6f56d0-de12d09800','calendar','waiting','calendar','waiting','Run','google.protobuf.StringValue',X'0a0777616974696e67','2000-03-23 08:00:00.000',1,'2000-03-24 18:09:51.025',2,'provider is down [failing since 2000-03-23T12:00:01.87Z until 2000-03-30T12:00:01.87Z]','');
INSERT INTO grain_outbox VALUES(14,'6WJ3AQ56CHAOXPVNHUDN62VABN','paused','ada','paused','x','Run','google.protobuf.StringValue',X'0a056669727374','2000-03-24 12:00:11.781',0,'2100-02-28 12:00:11.781',1,'','');
INSERT INTO grain_outbox VALUES(15,'U6ITZOSI5GC3IO5YCWFVFYZ5FV','paused','bob','paused','y','Run','google.protobuf.StringValue',X'0a056170617274','2000-03-24 12:00:11.782',0,'2100-02-28 12:00:11.786',1,'','');
INSERT INTO grain_outbox VALUES(16,'2Z7QEVU4OFOP6RQQU3VN6HRF7N','paused','ada','paused','x','Run','google.protobuf.StringValue',X'0a067365636f6e64','2000-03-24 12:00:11.784',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(17,'4TS76VMKIEGHHY4QCHHBANUNRT','halted','ada','halted','x','Run','google.protobuf.StringValue',X'0a056669727374','2000-03-24 12:00:15.394',0,'2100-02-28 12:00:15.394',1,'','');
INSERT INTO grain_outbox VALUES(18,'XMIHWQEU2Y2BR6OKNS5SE2IWVM','halted','bob','halted','y','Run','google.protobuf.StringValue',X'0a056170617274','2000-03-24 12:00:15.395',0,'2100-02-28 12:00:15.399',1,'','');
INSERT INTO grain_outbox VALUES(19,'BQ3ZGB7P5POVMOLKICPQRELTW7','halted','ada','halted','x','Run','google.protobuf.StringValue',X'0a067365636f6e64','2000-03-24 12:00:15.397',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(20,'BEZBPTV6NKXNMTD3OJPLFDL3YK','limited','bob','limited','z','Run','google.protobuf.StringValue',X'0a0764656c61796564','2000-03-24 12:00:35.969',1,'2100-02-28 12:00:36.399',0,'','');
INSERT INTO grain_outbox VALUES(21,'54GFFKRGBPKTJTHVDWCHC4RKR2','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792031','2000-03-24 12:00:20.969',0,'2100-02-28 12:00:20.969',1,'','');
INSERT INTO grain_outbox VALUES(22,'RNWUSBDDKUG6T3MT4N7WNHHWR6','limited','ada','limited','z','Run','google.protobuf.StringValue',X'0a076164612d7a2031','2000-03-24 12:00:21.969',0,'2100-02-28 12:00:21.969',1,'','');
INSERT INTO grain_outbox VALUES(23,'SIHZK66WSCFHSUYCWUP2XA2REK','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792032','2000-03-24 12:00:22.969',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(24,'LAUK6TFK7V3DUTQF4VFC2KR2E4','limited','bob','limited','x','Run','google.protobuf.StringValue',X'0a07626f622d782031','2000-03-24 12:00:23.969',0,'2100-02-28 12:00:23.969',1,'','');
INSERT INTO grain_outbox VALUES(25,'TRPKJYGOKHHMTEALQS2MJGVRKI','limited','ada','limited','y','Run','google.protobuf.StringValue',X'0a076164612d792031','2000-03-24 12:00:24.969',0,'2100-02-28 12:00:24.969',1,'','');
INSERT INTO grain_outbox VALUES(26,'K4ITZS66UJUWSHEATFXPFCHPY5','limited','bob','limited','x','Other','google.protobuf.StringValue',X'0a07626f622d782032','2000-03-24 12:00:25.969',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(27,'EUAGJ2BIKUVNGQ3DAMQ6HOEGDS','limited','cy','limited','x','Run','google.protobuf.StringValue',X'0a0663792d782031','2000-03-24 12:00:26.969',0,'2100-02-28 12:00:26.969',1,'','');
INSERT INTO grain_outbox VALUES(28,'Z2C6SDMOF5PUTW2NIRV436GB76','limited','ada','limited','y','Run','google.protobuf.StringValue',X'0a076164612d792032','2000-03-24 12:00:27.969',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(29,'FAVFI2THIYXJDJAU67XF7OA22F','limited','cy','limited','y','Run','google.protobuf.StringValue',X'0a0663792d792033','2000-03-24 12:00:28.969',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(30,'VAD2VFUPSNC3VAWWS54NPF4LIF','limited','bob','limited','x','Run','google.protobuf.StringValue',X'0a07626f622d782033','2000-03-24 12:00:29.969',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(31,'5K3OZSCR57IXE5A4TEHDKDZLRO','grouped','ada','grouped','a/1','Run','google.protobuf.StringValue',X'0a03612f31','2000-03-24 12:00:47.663',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(32,'SSODWRMQ46STFGPQUD4WKEUI6E','grouped','ada','grouped','a/2','Run','google.protobuf.StringValue',X'0a03612f32','2000-03-24 12:00:49.663',0,'1970-01-01 00:00:00.000',0,'','');
INSERT INTO grain_outbox VALUES(33,'NVCWZ4XFVBCOOAO4G7VLAKHTBE','grouped','ada','grouped','a/3','Run','google.protobuf.StringValue',X'0a03612f33','2000-03-24 12:00:51.663',0,'2100-02-28 12:00:51.663',1,'','');
INSERT INTO grain_outbox VALUES(34,'JXHI4C7VZGLVOM5LDTE5JREVLA','grouped','ada','grouped','a/4','Run','google.protobuf.StringValue',X'0a03612f34','2000-03-24 12:00:53.663',0,'2100-02-28 12:00:53.663',1,'','');
INSERT INTO grain_outbox VALUES(35,'7HEJQHNFVSS5LMLVCNWJCZ4QN4','grouped','ada','grouped','b/1','Run','google.protobuf.StringValue',X'0a03622f31','2000-03-24 12:00:55.663',0,'2100-02-28 12:00:55.663',1,'','');
INSERT INTO grain_outbox VALUES(36,'WRFM4OD2EW7QVW3KZG44JDJVCU','grouped','ada','grouped','b/2','Run','google.protobuf.StringValue',X'0a03622f32','2000-03-24 12:00:57.663',0,'2100-02-28 12:00:57.663',1,'','');
INSERT INTO grain_outbox VALUES(37,'YOPSEKBYF3MI253VW6F2JK734E','grouped','ada','grouped','c/1','Run','google.protobuf.StringValue',X'0a03632f31','2000-03-24 12:00:59.663',0,'2100-02-28 12:00:59.663',1,'','');
INSERT INTO grain_outbox VALUES(38,'WJRVDI7WG2OTFHKXWNEOMS2J7L','slow','bob','slow','x','Run','google.protobuf.StringValue',X'0a203263396432643033663762623166663266386162623764653731636334383961','2000-03-24 12:05:03.599',0,'2100-02-28 12:05:03.599',1,'','00-2c9d2d03f7bb1ff2f8abb7de71cc489a-23c298a3e0098833-01');
INSERT INTO grain_outbox VALUES(39,'473DS64CMFBVWPTCVEAMEGHDLQ','slow','cy','slow','x','Run','google.protobuf.StringValue',X'0a203930636635663833393766393564393738386632626533633264663261613336','2000-03-24 12:05:05.599',0,'2100-02-28 12:05:05.599',1,'','00-90cf5f8397f95d9788f2be3c2df2aa36-3434c5ee23050767-01');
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
INSERT INTO grain_reply VALUES('grouped','ada','26babc5f0f2842256d2fca373e69d608','','google.protobuf.Empty',NULL,'2000-03-24 12:02:02.663');
INSERT INTO grain_reply VALUES('grouped','ada','531b30d5cee3888ac51afde8f8f1f122','','google.protobuf.Empty',NULL,'2000-03-24 12:01:50.969');
INSERT INTO grain_reply VALUES('grouped','ada','b6291b0c13cb29c2d487e3a8220aa15f','','google.protobuf.Empty',NULL,'2000-03-24 12:01:54.663');
INSERT INTO grain_reply VALUES('grouped','ada','ba89c51a977578601625b14148242572','','google.protobuf.Empty',NULL,'2000-03-24 12:02:04.663');
INSERT INTO grain_reply VALUES('grouped','ada','e4771a2b1f98f7f86d2a5c812137fc3a','','google.protobuf.Empty',NULL,'2000-03-24 12:01:56.663');
INSERT INTO grain_reply VALUES('grouped','ada','f7423837c365b7f45a524429f3e069f2','','google.protobuf.Empty',NULL,'2000-03-24 12:02:00.663');
INSERT INTO grain_reply VALUES('grouped','ada','fa202389c5738829c7fff99dbec39d06','','google.protobuf.Empty',NULL,'2000-03-24 12:01:58.663');
INSERT INTO grain_reply VALUES('halted','ada','2ffeca3d736ffca43c39a89d90fa626c','','google.protobuf.Empty',NULL,'2000-03-24 12:01:18.786');
INSERT INTO grain_reply VALUES('halted','ada','46ee2fb96849f305fdce33f3cd8429b6','','google.protobuf.Empty',NULL,'2000-03-24 12:01:20.397');
INSERT INTO grain_reply VALUES('halted','bob','e93b8b0c209cf42cfe19d047acc7fb51','','google.protobuf.Empty',NULL,'2000-03-24 12:01:20.394');
INSERT INTO grain_reply VALUES('limited','ada','36bf6970ba0186c07d5a495c1d39007a','','google.protobuf.Empty',NULL,'2000-03-24 12:01:29.969');
INSERT INTO grain_reply VALUES('limited','ada','4f8e8b1d7dafafdc607507f6145fb4ab','','google.protobuf.Empty',NULL,'2000-03-24 12:01:32.969');
INSERT INTO grain_reply VALUES('limited','ada','f08a37a47e4414f2f91de21a4be7b6a4','','google.protobuf.Empty',NULL,'2000-03-24 12:01:26.969');
INSERT INTO grain_reply VALUES('limited','ada','f2340f3a30c7b6852fa10d989db6fdf1','','google.protobuf.Empty',NULL,'2000-03-24 12:01:22.399');
INSERT INTO grain_reply VALUES('limited','bob','30df7b028ce646a01d85fbf0d253f733','','google.protobuf.Empty',NULL,'2000-03-24 12:01:30.969');
INSERT INTO grain_reply VALUES('limited','bob','68817d26d4e9d2978568f72414cdcd6f','','google.protobuf.Empty',NULL,'2000-03-24 12:01:28.969');
INSERT INTO grain_reply VALUES('limited','bob','7aefb852395ef5e5a925ec6e35c088a6','','google.protobuf.Empty',NULL,'2000-03-24 12:01:34.969');
INSERT INTO grain_reply VALUES('limited','bob','a2583e5e59f217b540eb0d5c7a132d88','','google.protobuf.Empty',NULL,'2000-03-24 12:01:25.969');
INSERT INTO grain_reply VALUES('limited','cy','130afcde3a37d102f9abee44fa971675','','google.protobuf.Empty',NULL,'2000-03-24 12:01:27.969');
INSERT INTO grain_reply VALUES('limited','cy','1a86ab9b783b72698abf7b69dacb71ef','','google.protobuf.Empty',NULL,'2000-03-24 12:01:25.969');
INSERT INTO grain_reply VALUES('limited','cy','c8d25537dc0d732e80b24765fcf4631e','','google.protobuf.Empty',NULL,'2000-03-24 12:01:31.969');
INSERT INTO grain_reply VALUES('limited','cy','d77ba10c46d95b0888b67e0a2f718d65','','google.protobuf.Empty',NULL,'2000-03-24 12:01:33.969');
INSERT INTO grain_reply VALUES('paused','ada','4adfbd6168828cdc58a996ba5a531101','','google.protobuf.Empty',NULL,'2000-03-24 12:01:16.784');
INSERT INTO grain_reply VALUES('paused','ada','4e58398f99fc5238266cb89427f73d5a','','google.protobuf.Empty',NULL,'2000-03-24 12:01:15.250');
INSERT INTO grain_reply VALUES('paused','bob','0030ad6481ce6d80371f033e83a66f00','','google.protobuf.Empty',NULL,'2000-03-24 12:01:16.781');
INSERT INTO grain_reply VALUES('shop','door','6dcc48d8805ea4222b8746a6a2a66f53','d2670daacb3cbd74e1818ac48b4106da','string',X'73746f726564207a6fc3ab','2126-12-16 20:49:55.218');
INSERT INTO grain_reply VALUES('shop','door','be5281d824ae880eb98760f66a2fc205','d2670daacb3cbd74e1818ac48b4106da','string',X'73746f72656420616461','2126-12-16 20:49:55.207');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','04b84ba1d4f1d361b3c997cde2a41d0b','762c65a892a23879bc538b8080736455','go:github.com/protocluster/workshop/pkg/protocluster/state/internal/released_test.account',X'7b2243656e7473223a352c224465706f73697473223a317d','2126-12-16 20:49:53.150');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','073c1634c496cdb649d1afe0a312bbb4','13caacb38e71c5fcd742f04ef5a57b8e','error',X'080c123e727063206572726f723a20636f6465203d204661696c6564507265636f6e646974696f6e2064657363203d20696e73756666696369656e742066756e64732a2b0a11676f6f676c652e7270632e537461747573121608091212696e73756666696369656e742066756e64733a00','2126-12-16 20:49:53.197');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','0b20e84baba9848393f7357c55be61cd','a68f53aebc219ad9f0534f54ff929de2','int64',X'0200000000000000','2126-12-16 20:49:53.174');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','1dd9fb612aac31eccdb1690a1ce14107','','',NULL,'2126-12-16 20:49:53.096');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','3a38a479ca737fb6b69ac804b5d8f952','18d7b574674248d58ff02ccc364f927b','google.protobuf.StringValue',X'0a05736576656e','2126-12-16 20:49:53.158');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','473287f8298dba7163a897908958f7c0','48f9750cc46dc4aee3103ee8bb18c957','string',X'68656c6c6f20796f757273656c66','2126-12-16 20:49:53.145');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','5cf46cd89515601e0d2a3cc601e9b853','40cd006d496b94854e954ebb8ddc640f','bool',X'01','2126-12-16 20:49:53.112');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','5da3a4c7f117944275b4c8629c491640','3de35689ac2f72bfbc8cffeb9b9c21f9','nil',NULL,'2126-12-16 20:49:53.179');
INSERT INTO grain_reply VALUES('shop','zoë/''1''','ca00fccfb408989eddc401062c4d1219','c15df61061a34745994ee12a7416bd80','error',X'080c120d70656e3a20736f6c64206f75742a1e121c2a666d742e777261704572726f720a70656e3a20736f6c64206f75742a1e121c2a6572726f72732e6572726f72537472696e670a736f6c64206f75743a00','2126-12-16 20:49:53.186');
INSERT INTO grain_reply VALUES('slow','ada','08a653b4ef8c40aed0c74fcfa4232bbd','','google.protobuf.Empty',NULL,'2000-03-24 12:06:05.000');
INSERT INTO grain_reply VALUES('slow','bob','4dd0a5c5a2e83c8811414f53ea58b0ae','','google.protobuf.Empty',NULL,'2000-03-24 12:06:08.599');
INSERT INTO grain_reply VALUES('slow','cy','68e3d364e8b3672916a33de3888bcbbd','','google.protobuf.Empty',NULL,'2000-03-24 12:06:10.599');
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
INSERT INTO grain_schedule VALUES('calendar','daily','protocluster-call Run google.protobuf.StringValue CgVkYWlseQ',1,'0 9 * * *','Europe/Zurich',5824825779307108,'2000-03-24 08:00:00.000','');
INSERT INTO grain_schedule VALUES('calendar','monthly','protocluster-call Run google.protobuf.StringValue Cgdtb250aGx5',1,'30 12 26 * *','Asia/Kolkata',7646903114464062269,NULL,'');
INSERT INTO grain_schedule VALUES('calendar','waiting','protocluster-call Run google.protobuf.StringValue Cgd3YWl0aW5n',1,'0 8 * * *','Europe/London',5317247057842185091,'2000-03-23 08:00:00.000','4221c5e05c6f56d0-de12d09800');
INSERT INTO grain_schedule VALUES('clock','zoë/''1''','protocluster-call Ring google.protobuf.StringValue CghyZXBlYXRlZA',1,'','',4029385487662829031,NULL,'');
INSERT INTO grain_schedule VALUES('lease','zoë/''1''','protocluster-call Renew google.protobuf.StringValue CgRmbGF0',1,'','',5151621748554226784,'2020-01-27 04:05:06.000','');
INSERT INTO grain_schedule VALUES('meter','read','protocluster-call Other google.protobuf.StringValue CgRyZWFk',1,'','',8734292909004714501,'2000-03-22 12:00:00.000','');
INSERT INTO grain_schedule VALUES('meter','unread','protocluster-call Other google.protobuf.StringValue CgZ1bnJlYWQ',1,'','',2651218401529965349,'2000-03-22 12:00:00.000','7ae2e5aab8af06a7-de0e85f600');
CREATE TABLE grain_hold (
	id      TEXT    NOT NULL PRIMARY KEY,
	kind    TEXT    NOT NULL,
	method  TEXT    NOT NULL,
	wake    TEXT    NOT NULL,
	queued  TEXT,            -- since when it has waited for its turn; NULL if it doesn't
	crashes INTEGER NOT NULL -- consecutive attempts that have begun and not ended
) STRICT, WITHOUT ROWID;
INSERT INTO grain_hold VALUES('473DS64CMFBVWPTCVEAMEGHDLQ','slow','Run','2100-02-28 12:05:05.599','2000-03-24 12:05:05.599',0);
INSERT INTO grain_hold VALUES('4TS76VMKIEGHHY4QCHHBANUNRT','halted','Run','2100-02-28 12:00:15.394','2000-03-24 12:00:15.394',0);
INSERT INTO grain_hold VALUES('54GFFKRGBPKTJTHVDWCHC4RKR2','limited','Run','2100-02-28 12:00:20.969','2000-03-24 12:00:20.969',0);
INSERT INTO grain_hold VALUES('6WJ3AQ56CHAOXPVNHUDN62VABN','paused','Run','2100-02-28 12:00:11.781','2000-03-24 12:00:11.781',0);
INSERT INTO grain_hold VALUES('7HEJQHNFVSS5LMLVCNWJCZ4QN4','grouped','Run','2100-02-28 12:00:55.663','2000-03-24 12:00:55.663',0);
INSERT INTO grain_hold VALUES('BEZBPTV6NKXNMTD3OJPLFDL3YK','limited','Run','2100-02-28 12:00:36.399','2000-03-24 12:00:36.399',0);
INSERT INTO grain_hold VALUES('EUAGJ2BIKUVNGQ3DAMQ6HOEGDS','limited','Run','2100-02-28 12:00:26.969','2000-03-24 12:00:26.969',0);
INSERT INTO grain_hold VALUES('JXHI4C7VZGLVOM5LDTE5JREVLA','grouped','Run','2100-02-28 12:00:53.663','2000-03-24 12:00:53.663',0);
INSERT INTO grain_hold VALUES('LAUK6TFK7V3DUTQF4VFC2KR2E4','limited','Run','2100-02-28 12:00:23.969','2000-03-24 12:00:23.969',0);
INSERT INTO grain_hold VALUES('MJS35WSJHM3FEDFNSF2L4PT5P2','fatal','Run','2000-03-22 04:29:54.743',NULL,8);
INSERT INTO grain_hold VALUES('NVCWZ4XFVBCOOAO4G7VLAKHTBE','grouped','Run','2100-02-28 12:00:51.663','2000-03-24 12:00:51.663',0);
INSERT INTO grain_hold VALUES('RNWUSBDDKUG6T3MT4N7WNHHWR6','limited','Run','2100-02-28 12:00:21.969','2000-03-24 12:00:21.969',0);
INSERT INTO grain_hold VALUES('TRPKJYGOKHHMTEALQS2MJGVRKI','limited','Run','2100-02-28 12:00:24.969','2000-03-24 12:00:24.969',0);
INSERT INTO grain_hold VALUES('U6ITZOSI5GC3IO5YCWFVFYZ5FV','paused','Run','2100-02-28 12:00:11.786','2000-03-24 12:00:11.786',0);
INSERT INTO grain_hold VALUES('VLZDTEQOZNLYSCJZQNH2S3UVXX','payer','','2027-01-09 20:49:54.738',NULL,1);
INSERT INTO grain_hold VALUES('WJRVDI7WG2OTFHKXWNEOMS2J7L','slow','Run','2100-02-28 12:05:03.599','2000-03-24 12:05:03.599',0);
INSERT INTO grain_hold VALUES('WRFM4OD2EW7QVW3KZG44JDJVCU','grouped','Run','2100-02-28 12:00:57.663','2000-03-24 12:00:57.663',0);
INSERT INTO grain_hold VALUES('XMIHWQEU2Y2BR6OKNS5SE2IWVM','halted','Run','2100-02-28 12:00:15.399','2000-03-24 12:00:15.399',0);
INSERT INTO grain_hold VALUES('YOPSEKBYF3MI253VW6F2JK734E','grouped','Run','2100-02-28 12:00:59.663','2000-03-24 12:00:59.663',0);
CREATE TABLE grain_pause (
	kind   TEXT NOT NULL,
	method TEXT NOT NULL, -- empty for the whole kind
	since  TEXT NOT NULL,
	PRIMARY KEY (kind, method)
) STRICT, WITHOUT ROWID;
INSERT INTO grain_pause VALUES('halted','','2000-03-24 12:00:13.786');
INSERT INTO grain_pause VALUES('paused','Run','2000-03-24 12:00:10.250');
CREATE TABLE grain_index_entry (
	kind     TEXT    NOT NULL,
	name     TEXT    NOT NULL,
	key      BLOB    NOT NULL, -- encoded so that it sorts in order
	identity TEXT    NOT NULL,
	claimed  INTEGER NOT NULL, -- 1 if a save added it to a unique index
	PRIMARY KEY (kind, name, key, identity)
) STRICT, WITHOUT ROWID;
INSERT INTO grain_index_entry VALUES('player','nickname',X'015a4fc38b0001','zoë/''1''',0);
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
INSERT INTO grain_index VALUES('player','nickname','',1);
INSERT INTO grain_index VALUES('user','email','',1);
INSERT INTO grain_index VALUES('user','rank','',1);
CREATE TABLE grain_map (
	kind     TEXT NOT NULL,
	identity TEXT NOT NULL,
	field    TEXT NOT NULL, -- the map's name in the state's JSON
	key      TEXT NOT NULL,
	value    TEXT NOT NULL CHECK (json_valid(value)),
	PRIMARY KEY (kind, identity, field, key)
) STRICT, WITHOUT ROWID;
INSERT INTO grain_map VALUES('directory','zoë/''1''','ByName','','{"Name":"","Number":0,"Tags":null,"Born":"0001-01-01T00:00:00Z"}');
INSERT INTO grain_map VALUES('directory','zoë/''1''','ByName','<"a&b">','{"Name":"<a&b>","Number":0,"Tags":null,"Born":"0001-01-01T00:00:00Z"}');
INSERT INTO grain_map VALUES('directory','zoë/''1''','ByName','zoë/''1''','{"Name":"Zoë \"O''Neil\" 名","Number":4611686018427387905,"Tags":{"key":"AP8="},"Born":"1990-02-03T04:05:06.000000007Z"}');
INSERT INTO grain_map VALUES('directory','zoë/''1''','ByNumber','-1','""');
INSERT INTO grain_map VALUES('directory','zoë/''1''','ByNumber','4611686018427387905','"Zoë \"O''Neil\" 名"');
INSERT INTO grain_map VALUES('directory','zoë/''1''','ByTime','1990-02-03T04:05:06.000000007Z','[1,2]');
CREATE TABLE grain_view (
	cluster TEXT    NOT NULL PRIMARY KEY,
	version INTEGER NOT NULL CHECK (version > 0), -- random, and replaced by every write
	data    BLOB    NOT NULL                      -- JSON
);
INSERT INTO grain_view VALUES('released',1243481119751764404,X'7b22636c7573746572223a22365754584e504f51345443594a335347334b3234464d57444636222c2265706f6368223a313739393532373739353036392c227365616c223a225450525334374f4c3443534d4842495557544446575a534636492d33222c226e6f6e6365223a225450525334374f4c3443534d4842495557544446575a534636492d33222c227265766973696f6e223a322c226d6f6465223a22636f756e63696c222c226d656d62657273223a5b5d2c226265666f7265223a7b2265706f6368223a313739393532373739343936342c227365616c223a225450525334374f4c3443534d4842495557544446575a534636492d32227d2c2270726576696f7573223a5b225450525334374f4c3443534d4842495557544446575a53463649225d7d');
CREATE TABLE grain_join (
	cluster TEXT    NOT NULL,
	id      TEXT    NOT NULL,
	version INTEGER NOT NULL, -- random, and replaced when the data changes
	data    BLOB    NOT NULL, -- JSON
	expires TEXT    NOT NULL, -- UTC; the node postpones this while it waits
	PRIMARY KEY (cluster, id)
);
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
CREATE INDEX grain_outbox_ready ON grain_outbox (wake, kind, identity, from_kind, from_identity, position);
CREATE INDEX grain_outbox_timed ON grain_outbox (kind, identity, wake) WHERE wake <> '1970-01-01 00:00:00.000';
CREATE INDEX grain_outbox_holding ON grain_outbox (kind, identity, from_kind, from_identity, position)
	WHERE attempts > 0 AND NOT delayed;
CREATE INDEX grain_outbox_sender ON grain_outbox (from_kind || '/' || from_identity);
CREATE INDEX grain_outbox_failing ON grain_outbox (kind, due) WHERE attempts > 0 AND error <> '' AND wake IS NOT NULL;
COMMIT;
-- FILE-tables
PRAGMA foreign_keys=OFF;
BEGIN TRANSACTION;
CREATE TABLE orders (buyer text PRIMARY KEY, placed timestamptz, shipped timestamptz);
INSERT INTO orders VALUES('zoë/''1''','2000-03-04 05:06:07.000008+01:00',NULL);
COMMIT;
