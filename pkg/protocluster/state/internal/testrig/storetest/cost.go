// Package storetest checks behavior that only the library's own stores must have, such as the cost of their queries.
package storetest

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/piggyback"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/prefetch"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
)

// This file checks that the cost of each store call doesn't grow with the size of its tables. It fills them with SQL, and counts the
// database pages that each call reads. An outbox message is parked if it has failed too often, and its wake column says when it is
// next deliverable.

// A Database is an SQL store whose reads can be counted.
type Database struct {
	driver.Store

	Exec  func(statements string) // runs SQL
	Pages func() int              // returns the number of pages read since the last call
	// Series is the format of an SQL table expression with a column n, which runs from the first %d to the second.
	Series string
	// Key is the literal for an index key whose only byte is 1.
	Key string
	// Grown is called after rows have been added, and is told whether they are the first.
	Grown func(first bool)
}

// outboxLayouts returns the ways in which messages can wait in the outbox. Each has SQL expressions, of the row's number n, for the
// columns identity, from_identity, delayed, wake and attempts. Row 0 is parked, and goes from sender 0 to receiver 0.
func outboxLayouts() map[string]string {
	const epoch, past, future = `'1970-01-01 00:00:00.000'`, `'2001-01-01 00:00:00.000'`, `'2999-01-01 00:00:00.000'`
	return map[string]string{
		"behind a parked message":   `0, 0, false, ` + epoch + `, 0`,
		"for one receiver":          `0, 1, false, ` + epoch + `, 0`,
		"from many senders":         `1, n, false, ` + epoch + `, 0`,
		"for many receivers":        `n, 1, false, ` + epoch + `, 0`,
		"overdue":                   `n, 1, true, ` + past + `, 0`,
		"delayed for one receiver":  `0, 0, true, ` + future + `, 0`,
		"delayed for many":          `n, -n, true, ` + future + `, 0`,
		"parked and delayed":        `0, -1, true, NULL, 10`,
		"parked, from many senders": `0, n, false, NULL, 10`,
	}
}

// TestCost checks that no call reads much more with many rows than with a thousand. The environment variable
// ROWS says how many; the default is 4,000, or 10,000 in the soak. The function open returns an empty database.
func TestCost(t *testing.T, open func(t *testing.T) Database) {
	manyRows, err := strconv.Atoi(os.Getenv("ROWS"))
	switch {
	case err == nil:
	case !soak.Long():
		manyRows = 4000
	default:
		manyRows = 10_000
	}
	compare := func(t *testing.T, fill func(db Database, series string), calls func(db Database, round int) []measuredCall) {
		compareCosts(t, open(t), manyRows, fill, calls)
	}

	for name, columns := range outboxLayouts() {
		t.Run(name, func(t *testing.T) {
			compare(t, func(db Database, series string) { addMessages(db, columns, series) }, outboxCalls)
		})
	}
	t.Run("behind many parked messages", func(t *testing.T) { compare(t, addBlockedSenders, searchCalls) })
	t.Run("identities", func(t *testing.T) { compare(t, addIdentities, identityCalls) })
	t.Run("an index", func(t *testing.T) { compare(t, addEntries, indexCalls) })
}

// compareCosts makes the calls on a thousand rows and then on many, and compares the pages that each reads. The function fill
// adds a row for each number of a series. Each round of calls has another number, so that it can write new rows.
func compareCosts(t *testing.T, db Database, manyRows int,
	fill func(db Database, series string), calls func(db Database, round int) []measuredCall,
) {
	measure := func(round, rows int) (names []string, pages []int) {
		for _, c := range append(calls(db, round), inspectCalls(db, rows/2)...) {
			db.Pages() // resets the count
			must(t, c.run(t.Context()))
			names = append(names, c.name)
			pages = append(pages, db.Pages())
		}
		return names, pages
	}
	const emptyRound, warmUpRound, fewRound, manyRound = 0, 1, 2, 3
	const fewRows = 1000
	measure(emptyRound, 0) // plans are cached while the tables are empty

	fill(db, fmt.Sprintf(db.Series, 1, fewRows))
	db.Grown(true)
	measure(warmUpRound, fewRows)
	_, amongFew := measure(fewRound, fewRows)

	fill(db, fmt.Sprintf(db.Series, fewRows+1, manyRows))
	db.Grown(false)
	names, amongMany := measure(manyRound, manyRows)

	for i, name := range names {
		t.Logf("%s: %d pages, then %d", name, amongFew[i], amongMany[i])
		const slackPages = 20 // for deeper B-trees
		if amongMany[i] > 2*amongFew[i]+slackPages {
			t.Errorf("%s read %d pages among 1,000 rows and %d among %d, want at most twice as many",
				name, amongFew[i], amongMany[i], manyRows)
		}
	}
}

// A measuredCall is a store call whose pages are counted.
type measuredCall struct {
	name string
	run  func(ctx context.Context) error
}

// addMessages adds a parked message, and then one with the given columns (see outboxLayouts) for each number in series.
func addMessages(db Database, columns, series string) {
	const insert = `INSERT INTO grain_outbox
		(id, kind, from_kind, method, type, due, error, identity, from_identity, delayed, wake, attempts)
		SELECT 'm' || n, 'account', 'account', '', '', '2001-01-01 00:00:00.000', '', %s FROM %s WHERE true ON CONFLICT DO NOTHING;`
	db.Exec(fmt.Sprintf(insert, `0, 0, false, NULL, 10`, fmt.Sprintf(db.Series, 0, 0)) + fmt.Sprintf(insert, columns, series))
}

func outboxCalls(db Database, round int) []measuredCall {
	now := time.Now()
	inbox := func(id cluster.Identity) measuredCall {
		return measuredCall{"Inbox of " + id.String(), func(ctx context.Context) error {
			return errorOf(db.Inbox(ctx, driver.InboxQuery{To: id, Now: now, Limit: 128}))
		}}
	}

	m := driver.Message{ID: fmt.Sprint("new", round), From: account(-1), To: account(0), Due: now, Wake: scan.Immediately()}
	return []measuredCall{
		{"a scan", func(ctx context.Context) error { return errorOf(scan.Of(db.Store)(ctx, scan.Key{}, now, 1000)) }},
		{"a scan of the last second", func(ctx context.Context) error {
			return errorOf(scan.Of(db.Store)(ctx, scan.Key{Wake: now.Add(-time.Second)}, now, 1000))
		}},
		{"posting", func(ctx context.Context) error {
			return db.Save(ctx, &driver.Change{ID: account(-1 - round), Version: 1, Keep: true, Posted: []driver.Message{m},
				InboxCheck: &piggyback.Check{Store: db.Store}})
		}},
		inbox(account(0)),
		inbox(account(1)),
		{"Hold", func(ctx context.Context) error {
			return db.Hold(ctx, []driver.Hold{{ID: m.ID, Attempts: 1, Wake: now.Add(time.Hour), Queued: now}})
		}},
		{"FindHold", func(ctx context.Context) error { return errorOf(db.FindHold(ctx, m.ID)) }},
		{"Queue", func(ctx context.Context) error {
			return errorOf(db.Queue(ctx, driver.QueueQuery{Kind: "account", Limit: 128}))
		}},
		{"Parked", func(ctx context.Context) error { return errorOf(db.Parked(ctx, 1000)) }},
		{"Postpone", func(ctx context.Context) error { return db.Postpone(ctx, driver.Message{ID: m.ID, Attempts: 1}) }},
		{"RetryParked", func(ctx context.Context) error { return errorOf(db.RetryParked(ctx, m.ID)) }},
		{"DropParked", func(ctx context.Context) error { return errorOf(db.DropParked(ctx, m.ID)) }},
		{"consuming", func(ctx context.Context) error {
			return db.Save(ctx, &driver.Change{ID: account(-1 - round), From: 1, Version: 2, Keep: true, Consumed: []string{m.ID}})
		}},
	}
}

// addBlockedSenders adds senders that each have a parked message to receiver 0, and another behind it.
func addBlockedSenders(db Database, series string) {
	addMessages(db, `0, n, false, NULL, 10`, series)
	addMessages(db, `0, -n, false, '1970-01-01 00:00:00.000', 0`, `(SELECT -n AS n FROM `+series+`) negated`)
}

func searchCalls(db Database, _ int) []measuredCall {
	return []measuredCall{{"Inbox with named senders", func(ctx context.Context) error {
		search := &driver.InboxSearch{Senders: []cluster.Identity{account(7), account(-1)}}
		return errorOf(db.Inbox(ctx, driver.InboxQuery{To: account(0), Now: time.Now(), Limit: 128, Search: search}))
	}}}
}

func addIdentities(db Database, series string) {
	db.Exec(strings.NewReplacer("SERIES", series, "LATER", `'2999-01-01 00:00:00.000'`).Replace(`
		INSERT INTO grain_state (kind, identity, version, epoch, counter, writer, type, taken, changed)
			SELECT 'account', n, 1, 0, 0, 0, 0, 0, '2001-01-01 00:00:00.000' FROM SERIES;
		INSERT INTO grain_event (kind, identity, version, type, event, recorded) SELECT 'account', n, 1, 1, '1', LATER FROM SERIES;
		INSERT INTO grain_reminder (kind, identity, name, serial, slot, due, every_ms, each, wake)
			SELECT 'account', n, 'a', 1, 0, LATER, 0, false, LATER FROM SERIES;
		INSERT INTO grain_schedule (kind, identity, name, repeated, cron, zone, serial, call)
			SELECT 'account', n, 'a', true, '', '', 1, '' FROM SERIES;
		INSERT INTO grain_map SELECT 'account', n, 'Items', 'a', '1' FROM SERIES;
		INSERT INTO grain_map SELECT 'stock', 'large', 'Items', n, '1' FROM SERIES;
		INSERT INTO grain_reply (kind, identity, key, request, type, expires) SELECT 'account', n, 'a', '', '', LATER FROM SERIES;`))
	addMessages(db, `n, -n, true, '2999-01-01 00:00:00.000', 0`, series)
}

func identityCalls(db Database, round int) []measuredCall {
	now := time.Now()
	id := cluster.Identity{Kind: "account", Identity: fmt.Sprint("new", round)}
	reminder := driver.Reminder{ID: id, Name: "a", At: now, Wake: now}
	change := func(from uint64) *driver.Change {
		return &driver.Change{ID: id, Writer: 1, From: from, Version: from + 1, Keep: true,
			Events:       []driver.Value{{Type: 1, JSON: []byte(`1`)}},
			Appointments: []driver.Reminder{reminder, {ID: id, Name: "b"}}, Replies: []driver.Reply{{Key: "a", Expires: now}}}
	}

	withMap := func(id cluster.Identity, from int, cleared ...string) *driver.Change {
		return &driver.Change{ID: id, Writer: 1, From: uint64(from), Version: uint64(from) + 1, ClearedMaps: cleared,
			State:      driver.Value{Type: 1, JSON: []byte(`{"Items":` + MapMarker + `}`)},
			MapEntries: []driver.MapEntry{{Field: "Items", Key: "a", JSON: []byte(`2`)}, {Field: "Items", Key: "b"}}}
	}
	small, large := cluster.Identity{Kind: "stock", Identity: id.Identity}, cluster.Identity{Kind: "stock", Identity: "large"}

	return []measuredCall{
		{"Save of a new map", func(ctx context.Context) error { return db.Save(ctx, withMap(small, 0, "Items")) }},
		{"Load of a map", func(ctx context.Context) error { return errorOf(db.Load(ctx, small, actor.Token{})) }},
		{"Save to a large map", func(ctx context.Context) error { return db.Save(ctx, withMap(large, round)) }},
		{"Load", func(ctx context.Context) error { return errorOf(db.Load(ctx, id, actor.Token{})) }},
		{"a fencing Load", func(ctx context.Context) error { return errorOf(db.Load(withPrefetch(ctx), id, actor.Token{Epoch: 1})) }},
		{"Save", func(ctx context.Context) error { return db.Save(ctx, change(0)) }},
		{"a repeated Save", func(ctx context.Context) error { return db.Save(ctx, change(0)) }},
		{"Identities", func(ctx context.Context) error {
			return errorOf(db.Identities(ctx, id.Kind, "", "5", 20))
		}},
		{"Identities with their records", func(ctx context.Context) error {
			return errorOf(db.Identities(prefetch.WithRecords(ctx), id.Kind, "", "5", 20))
		}},
		{"Prune", func(ctx context.Context) error {
			return errorOf(db.Prune(ctx, id.Kind, "5", time.Hour, 20))
		}},
		{"Journal", func(ctx context.Context) error { return errorOf(db.Journal(ctx, id, 0, 1000)) }},
		{"Feed", func(ctx context.Context) error { return errorOf(db.Feed(ctx, id.Kind, 0, 100)) }},
		{"Feed of another kind", func(ctx context.Context) error { return errorOf(db.Feed(ctx, "other", 0, 100)) }},
		{"Due", func(ctx context.Context) error { return errorOf(db.Due(ctx, 0, now, 1000)) }},
		{"FindReminder", func(ctx context.Context) error {
			return errorOf(db.FindReminder(ctx, id, "a"))
		}},
		{"FindSchedule, often enough to read ahead", func(ctx context.Context) (err error) {
			ctx = prefetch.WithSchedules(ctx, new(prefetch.Schedules))
			for i := 0; i < 4 && err == nil; i++ {
				_, _, err = db.FindSchedule(ctx, id, "a")
			}
			return err
		}},
		{"Settle", func(ctx context.Context) error {
			return db.Settle(ctx, []driver.Reminder{reminder, {ID: id, Name: "b"}})
		}},
		{"ReplyKeys", func(ctx context.Context) error { return errorOf(db.ReplyKeys(ctx, id, now, 1000)) }},
		{"FindReply", func(ctx context.Context) error { return errorOf(db.FindReply(ctx, id, "a")) }},
		{"Erase", func(ctx context.Context) error { return db.Erase(ctx, change(1)) }},
		{"ExpireReplies", func(ctx context.Context) error { return errorOf(db.ExpireReplies(ctx, now, 1000)) }},
	}
}

func withPrefetch(ctx context.Context) context.Context {
	return prefetch.With(ctx, &prefetch.Hint{Events: true, Keys: true, Now: time.Now()})
}

// errorOf drops the result of a call.
func errorOf[T any](_ T, err error) error { return err }
