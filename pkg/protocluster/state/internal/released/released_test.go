// Package released_test checks that the databases written by each release still open.
//
// The files in testdata are dumps of what TestWrite stored when it ran on a release. To add
// one, copy this directory into that release's source tree and run
//
//	go test -run=TestWrite -sqlite=FILE -postgres=URL
//
// Then dump the databases with "sqlite3 FILE .dump" and "pg_dump --inserts --no-owner".
// From the second dump, delete the comments, the session settings, the psql commands and "public.".
// To the first, append the line "-- FILE-tables" and a dump of that file.
//
// Don't move or rename this package or its message types, because the dumps contain their import paths and names.
package released_test

import (
	"context"
	"database/sql"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
	"github.com/protocluster/workshop/pkg/protocluster/state/sqlite"
)

var (
	sqliteFile  = flag.String("sqlite", "", "the SQLite file that TestWrite fills")
	postgresURL = flag.String("postgres", "", "the PostgreSQL database that TestWrite fills")
)

type (
	profile struct {
		Name   string
		Number int64
		Tags   map[string][]byte
		Born   time.Time
	}
	deposit struct{ Cents int64 }
	account struct{ Cents, Deposits int64 }
)

const identity = "zoë/'1'"

var stored = profile{
	Name: `Zoë "O'Neil" 名`, Number: 1<<62 + 1, Tags: map[string][]byte{"key": {0, 255}},
	Born: time.Date(1990, 2, 3, 4, 5, 6, 7, time.UTC),
}

// kinds returns a kind with state and reminders, and a kind with a journal. The names of
// the reminders that fire are sent to fired.
func kinds(store state.Store, fired chan<- string) (profiles, accounts cluster.Kind) {
	profiles = cluster.NewKind("profile", actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case profile:
			*state.Of[profile](ctx) = m
			ctx.Respond(m)
		case state.Reminder:
			state.Remind(ctx, m)
			ctx.Respond(*state.Of[profile](ctx))
		case *state.Reminder:
			fired <- m.Name
		case string:
			ctx.Respond(*state.Of[profile](ctx))
		}
	}), state.Keep(store, state.Type[profile]{Version: 2}))
	apply := func(a *account, d *deposit) { a.Cents, a.Deposits = a.Cents+d.Cents, a.Deposits+1 }
	accounts = cluster.NewKind("account", actor.PropsFromFunc(func(ctx actor.Context) {
		if m, ok := ctx.Message().(deposit); ok {
			state.Raise(ctx, &m)
			ctx.Respond(*state.Of[account](ctx))
		}
	}), state.KeepJournal(store, state.Journal[account, deposit]{Apply: apply, Every: 4}))
	return profiles, accounts
}

func join(t *testing.T, kinds ...cluster.Kind) *cluster.Cluster {
	t.Helper()
	kinds = slices.Clone(kinds)
	for i := range kinds {
		cluster.Eventual()(&kinds[i]) // as they were when the dumps were written
	}
	node := cluster.New(actor.NewSystem(), cluster.Configure("released", test.NewTestProvider(test.NewInMemAgent()), disthash.New(),
		remote.Configure("127.0.0.1", 0, remote.WithTypes(profile{}, deposit{}, account{})), cluster.WithKinds(kinds...)))
	require.NoError(t, node.Join(t.Context()))
	t.Cleanup(func() { assert.NoError(t, node.Leave(context.Background())) })
	return node
}

func ask[R any](t *testing.T, node *cluster.Cluster, kind cluster.Kind, message any) R {
	t.Helper()
	reply, err := cluster.Request[R](t.Context(), node, kind.ID(identity), message)
	require.NoError(t, err)
	return reply
}

// write stores a state, two overdue reminders, and a snapshot with later events.
func write(t *testing.T, store state.Store) {
	t.Helper()
	profiles, accounts := kinds(store, nil)
	node := join(t, profiles, accounts, state.Reminders(memory.New())) // so that nothing delivers the reminders in store
	ask[profile](t, node, profiles, stored)
	ask[profile](t, node, profiles, state.Reminder{Name: "once", At: stored.Born})
	ask[profile](t, node, profiles, state.Reminder{Name: "yearly", At: stored.Born, Every: 365 * 24 * time.Hour})
	for cents := range int64(6) {
		ask[account](t, node, accounts, deposit{cents + 1})
	}
}

// check verifies everything that write stored, and that it can still be changed.
func check(t *testing.T, store state.Store) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	fired := make(chan string, 10)
	profiles, accounts := kinds(store, fired)
	node := join(t, profiles, accounts, state.Reminders(store))
	assert.Equal(t, stored, ask[profile](t, node, profiles, "get"))
	assert.Equal(t, account{Cents: 28, Deposits: 7}, ask[account](t, node, accounts, deposit{7}))

	var names []string
	for len(names) < 2 {
		select {
		case name := <-fired:
			names = append(names, name)
		case <-ctx.Done():
			t.Fatalf("reminders that fired: %q, want two", names)
		}
	}
	assert.ElementsMatch(t, []string{"once", "yearly"}, names)

	var events []int64
	err := state.Follow(ctx, store, "account", state.Type[deposit]{}, 0, func(_ state.Event, d *deposit) error {
		if events = append(events, d.Cents); len(events) == 7 {
			cancel()
		}
		return nil
	})
	assert.Equal(t, []int64{1, 2, 3, 4, 5, 6, 7}, events, "Follow returned %v", err)
}

func openSQLite(t *testing.T, path string) state.Store {
	t.Helper()
	store, err := sqlite.Open(t.Context(), path)
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, store.Close()) })
	return store
}

func openPostgres(t *testing.T, url string) state.Store {
	t.Helper()
	store, err := postgres.Open(t.Context(), url)
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, store.Close()) })
	return store
}

// eachDump runs f as a subtest for each file in testdata that matches pattern. Outside the soak, it uses only the oldest release, which needs
// every migration, and the latest.
func eachDump(t *testing.T, pattern string, f func(t *testing.T, dump string)) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join("testdata", pattern))
	require.NoError(t, err)
	require.NotEmpty(t, files)
	if !soak.Long() {
		byVersion := func(a, b string) int { return slices.Compare(versionOf(t, a), versionOf(t, b)) }
		files = []string{slices.MinFunc(files, byVersion), slices.MaxFunc(files, byVersion)}
	}
	for _, file := range files {
		dump, err := os.ReadFile(file)
		require.NoError(t, err)
		t.Run(filepath.Base(file), func(t *testing.T) { f(t, string(dump)) })
	}
}

// versionOf returns the major, minor and patch numbers of the release that wrote a dump.
func versionOf(t *testing.T, file string) []int {
	t.Helper()
	v := make([]int, 3)
	_, err := fmt.Sscanf(filepath.Base(file), "v%d.%d.%d", &v[0], &v[1], &v[2])
	require.NoError(t, err)
	return v
}

// checkDump verifies the data that the release behind dump was able to store.
func checkDump(t *testing.T, store state.Store, dump string) {
	t.Helper()
	if strings.Contains(dump, "'protocluster.projection'") {
		checkProjectionRecord(t, store)
	}
	if strings.Contains(dump, "grain_index") {
		checkDurable(t, store)
	}
	checkView(t, store)
	t.Run("state", func(t *testing.T) { check(t, store) })
	if strings.Contains(dump, "grain_outbox") {
		checkEffects(t, store)
	}
	if strings.Contains(dump, "'payer'") {
		checkProgress(t, store)
	}
	if strings.Contains(dump, "CREATE TABLE orders") {
		checkTables(t, store)
	}
	if strings.Contains(dump, "grain_map") {
		checkMaps(t, store)
	}
}

// writeDurable stores the data whose formats were first released in v0.4.0.
func writeDurable(t *testing.T, store state.Store) {
	t.Helper()
	visit(t, store)
	writeIndexes(t, store)
	writePrincipals(t, store)
	writeSchedules(t, store)
}

func checkDurable(t *testing.T, store state.Store) {
	t.Helper()
	t.Run("view", func(t *testing.T) { checkStoredView(t, store) })
	t.Run("indexes", func(t *testing.T) { checkIndexes(t, store) })
	t.Run("principals", func(t *testing.T) { checkPrincipals(t, store) })
	t.Run("schedules", func(t *testing.T) { checkSchedules(t, store) })
}

// checkCopies verifies all the data in dump. Each call of restore must load it into a new database.
func checkCopies(t *testing.T, dump string, restore func(t *testing.T) opener) {
	t.Helper()
	checkDump(t, restore(t)(t), dump)
	if strings.Contains(dump, "grain_hold") {
		checkWork(t, restore)
	}
	if strings.Contains(dump, "traceparent") {
		t.Run("slow queue", func(t *testing.T) { checkSlowQueue(t, restore(t)) })
	}
	if strings.Contains(dump, "'meter'") {
		t.Run("intervals", func(t *testing.T) { checkIntervals(t, restore(t)) })
	}
	if strings.Contains(dump, "/places'") {
		t.Run("places", func(t *testing.T) { checkPlaces(t, restore(t)) })
	}
	if strings.Contains(dump, "'protocluster.subscription'") {
		t.Run("subscriptions", func(t *testing.T) { checkSubscriptions(t, restore(t)) })
	}
	if strings.Contains(dump, "'protocluster.index'") {
		t.Run("index record", func(t *testing.T) { checkIndexRecord(t, restore(t)) })
	}
}

func sqliteAt(path string) opener {
	return func(t *testing.T) state.Store { return openSQLite(t, path) }
}

func postgresAt(url string) opener {
	return func(t *testing.T) state.Store { return openPostgres(t, url) }
}

func restoreSQLite(t *testing.T, path, dump string) {
	t.Helper()
	db, err := sql.Open("sqlite", path)
	require.NoError(t, err)
	_, err = db.ExecContext(t.Context(), dump)
	require.NoError(t, err)
	require.NoError(t, db.Close())
}

func TestSQLite(t *testing.T) {
	t.Parallel()
	eachDump(t, "*.sqlite.sql", func(t *testing.T, dump string) {
		checkCopies(t, dump, func(t *testing.T) opener {
			path := filepath.Join(t.TempDir(), "state.db")
			ours, tables, found := strings.Cut(dump, "-- FILE-tables")
			restoreSQLite(t, path, ours)
			if found {
				restoreSQLite(t, path+"-tables", tables)
			}
			return sqliteAt(path)
		})
	})
}

func TestPostgres(t *testing.T) {
	t.Parallel()
	server := postgrestest.Start(t, "fsync = off")
	eachDump(t, "*.postgres.sql", func(t *testing.T, dump string) {
		checkCopies(t, dump, func(*testing.T) opener {
			url := server.URL()
			server.Exec(url, dump)
			return postgresAt(url)
		})
	})
}

// TestWrite creates the databases for new dumps if the flags name them. Otherwise it checks
// that this version reads its own data in the same way.
func TestWrite(t *testing.T) {
	t.Parallel()
	writeAll := func(store state.Store) {
		t.Run("write", func(t *testing.T) {
			writeProgress(t, store)
			write(t, store)
			t.Run("effects", func(t *testing.T) { writeEffects(t, store) }) // its cluster must leave before the next one hosts its kinds
			writeDurable(t, store)
			writeTables(t, store)
			writeMaps(t, store)
		})
	}
	if *sqliteFile != "" {
		for _, open := range []opener{sqliteAt(*sqliteFile), postgresAt(*postgresURL)} {
			writeAll(open(t))
			writeSubscriptions(t, open)
			writeIndexRecord(t, open)
			writeWork(t, open)
		}
		return
	}
	store := openSQLite(t, filepath.Join(t.TempDir(), "state.db"))
	writeAll(store)
	checkProjectionRecord(t, store)
	checkDurable(t, store)
	t.Run("state", func(t *testing.T) { check(t, store) })
	checkEffects(t, store)
	checkProgress(t, store)
	checkTables(t, store)
	checkMaps(t, store)
	subscribed := sqliteAt(filepath.Join(t.TempDir(), "state.db"))
	writeSubscriptions(t, subscribed)
	checkSubscriptions(t, subscribed)
	indexed := sqliteAt(filepath.Join(t.TempDir(), "state.db"))
	writeIndexRecord(t, indexed)
	checkIndexRecord(t, indexed)
	slow := sqliteAt(filepath.Join(t.TempDir(), "state.db"))
	synctest.Test(t, func(t *testing.T) { writeSlowQueue(t, slow(t)) })
	checkSlowQueue(t, slow)
	held := sqliteAt(filepath.Join(t.TempDir(), "state.db"))
	synctest.Test(t, func(t *testing.T) { writePlaces(t, held(t)) })
	checkPlaces(t, held)
	checkWork(t, func(t *testing.T) opener {
		open := sqliteAt(filepath.Join(t.TempDir(), "state.db"))
		writeWork(t, open)
		return open
	})
}
