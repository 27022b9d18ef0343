package storetest

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/indexkey"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/scan"
)

// This file checks how a store behaves while its database lacks some of the schema's files, and that it can add them itself.

// The arguments of Bare.Open.
const migrate, leaveSchema = true, false

// A Bare is a database that has no tables yet.
type Bare struct {
	Exec func(statements string)
	// Open opens a store, which may change the schema only if migrate is set.
	Open func(migrate bool) driver.Store
}

// RequiredFiles returns the schema files that docs/databases.md requires, in its order. It fails t if the store's schema
// directory has any other besides the two that Open doesn't need. The caller must be the test of a store's package.
func RequiredFiles(t testing.TB) (names []string) {
	t.Helper()
	page, err := os.ReadFile("../../../../docs/databases.md")
	must(t, err)
	for _, row := range regexp.MustCompile("(?m)^\\| `(\\w+\\.sql)` \\|").FindAllSubmatch(page, -1) {
		names = append(names, string(row[1]))
	}
	paths, err := filepath.Glob("schema/*.sql")
	must(t, err)
	for _, path := range paths {
		if name := filepath.Base(path); !slices.Contains(names, name) && name != "membership.sql" && name != "positions.sql" {
			t.Fatalf("docs/databases.md doesn't list %s", name)
		}
	}
	return names
}

// SchemaFile returns the text of a schema file. The caller must be the test of a store's package.
func SchemaFile(t testing.TB, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("schema", name))
	must(t, err)
	return string(text)
}

// TestMissingFiles applies the schema one file at a time, as an administrator would. Until the last one, the store must be
// refused with the name of the next, and must lose nothing if a tool uses it anyway.
func TestMissingFiles(t *testing.T, db Bare) {
	names := RequiredFiles(t)
	db.Exec(SchemaFile(t, names[0]))
	saved := make(map[cluster.Identity]bool) // whether the identity has state
	for i, name := range names[1:] {
		s := db.Open(leaveSchema)
		wantRefusal(t, s, name)
		wantRefusal(t, struct{ driver.Store }{s}, name)

		id := account(2 * i)
		erased := account(2*i + 1)
		saved[id] = s.Save(t.Context(), fullChange(id)) == nil
		must(t, s.Save(t.Context(), &driver.Change{ID: erased, Version: 1, State: driver.Value{Type: 1, JSON: []byte(`1`)}}))
		err := s.Erase(t.Context(), &driver.Change{ID: erased, Writer: 1, From: 1, Version: 2})
		r, loadErr := s.Load(t.Context(), erased, actor.Token{})
		isGone, reportedGone := r.State.JSON == nil, err == nil
		if loadErr != nil || isGone != reportedGone {
			t.Errorf("without %s, Erase = %v, and then Load = %+v, %v", name, err, r, loadErr)
		}
		if page, err := state.List(t.Context(), s, id.Kind, state.Type[int]{}, state.Paging{}); err != nil || len(page.Items) == 0 {
			t.Errorf("without %s, List = %v, %v, want the stored identities", name, page.Items, err)
		}
		for _, limit := range []int{indexkey.LookupLimit, 100} {
			q := driver.IndexQuery{Kind: id.Kind, Name: "mail", Key: "a", End: "a\x00", Limit: limit}
			if _, err := s.Entries(t.Context(), q); !errors.Is(err, driver.ErrIndexNotReady) {
				t.Errorf("without %s, Entries = %v, want ErrIndexNotReady", name, err)
			}
		}
		db.Exec(SchemaFile(t, name))
	}

	s := db.Open(leaveSchema)
	must(t, s.Check())
	for id, want := range saved {
		wantAllOrNothing(t, s, id, want)
	}
}

// TestMigration checks that Open completes the schema of a database that has only its first n files.
func TestMigration(t *testing.T, db Bare, n int) {
	for _, name := range RequiredFiles(t)[:n] {
		db.Exec(SchemaFile(t, name))
	}
	opened := make(chan driver.Store)
	const members = 4
	for range members {
		go func() {
			var s driver.Store
			defer func() { opened <- s }() // also if Open fails the test
			s = db.Open(migrate)
		}()
	}
	for range members {
		if s := <-opened; s != nil && s.Check() != nil {
			t.Errorf("Check = %v", s.Check())
		}
	}

	s := db.Open(leaveSchema) // it fails if the schema version has changed, as the previous release would
	must(t, s.Check())
	must(t, s.Save(t.Context(), fullChange(account(0))))
	wantAllOrNothing(t, s, account(0), true)
}

// wantRefusal checks that every kind that uses s is invalid, with an error that names a file first.
func wantRefusal(t testing.TB, s driver.Store, file string) {
	t.Helper()
	props := actor.PropsFromFunc(func(actor.Context) {})
	for _, kind := range []cluster.Kind{
		cluster.NewKind("kept", props, state.Keep(s, state.Type[int]{})),
		cluster.NewKind("durable", props, state.Durable(s, state.Type[int]{})),
		state.Reminders(s),
	} {
		if err := kind.Validate(); err == nil || !regexp.MustCompile("; apply "+file).MatchString(err.Error()) {
			t.Errorf("kind %s: Validate = %v, want an error that names %s", kind.Name, err, file)
		}
	}
}

// fullChange returns a first change of id that has a traced message, a reply and a schedule.
func fullChange(id cluster.Identity) *driver.Change {
	return &driver.Change{
		ID: id, Version: 1, State: driver.Value{Type: 1, JSON: []byte(`1`)},
		Posted:    []driver.Message{{ID: id.Identity, From: id, To: id, Due: time.Now(), Wake: scan.Immediately(), TraceParent: "trace"}},
		Replies:   []driver.Reply{{Key: "key", Expires: time.Now().Add(time.Hour)}},
		Schedules: []driver.Schedule{{Name: "daily", Repeated: true}},
	}
}

// wantAllOrNothing checks that s has all of the fullChange of id if saved is set, and otherwise none of it.
func wantAllOrNothing(t testing.TB, s driver.Store, id cluster.Identity, saved bool) {
	t.Helper()
	record, err := s.Load(t.Context(), id, actor.Token{})
	must(t, err)
	inbox, err := s.Inbox(t.Context(), driver.InboxQuery{To: id, Now: time.Now(), Limit: 1})
	must(t, err)
	reply, err := s.FindReply(t.Context(), id, "key")
	must(t, err)
	_, schedule, err := s.FindSchedule(t.Context(), id, "daily")
	must(t, err)
	hasTrace := len(inbox.Messages) == 1 && inbox.Messages[0].TraceParent == "trace"
	got := []bool{record.Version == 1, hasTrace, reply.Key != "", schedule.Repeated}
	if slices.Contains(got, !saved) {
		t.Errorf("%s has its state, message, reply and schedule: %v, want %t for each", id, got, saved)
	}
}

// SchemaCommand returns the command with which a schema file's comment applies the file. It runs in the schema directory.
func SchemaCommand(t testing.TB, name string) string {
	t.Helper()
	match := regexp.MustCompile(`(?m)^--.* ((?:sqlite3|psql) .*` + name + `.*)$`).FindStringSubmatch(SchemaFile(t, name))
	if match == nil {
		t.Fatalf("%s has no command", name)
	}
	return match[1]
}
