package released_test

import (
	"maps"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// This file covers the entries of a state.Map, which releases have stored since v0.17.0.

type (
	// A directory has a Map for each encoding of a key.
	directory struct {
		Title    string
		ByName   state.Map[string, profile]
		ByNumber state.Map[int64, string]
		ByTime   state.Map[time.Time, []int]
	}
	// A listing is the contents of a directory.
	listing struct {
		Title    string
		ByName   map[string]*profile
		ByNumber map[int64]*string
		ByTime   map[time.Time]*[]int
	}
)

func storedListing() listing {
	return listing{
		Title:    "people",
		ByName:   map[string]*profile{identity: new(stored), "": {}, `<"a&b">`: {Name: "<a&b>"}},
		ByNumber: map[int64]*string{-1: new(""), stored.Number: new(stored.Name)},
		ByTime:   map[time.Time]*[]int{stored.Born: {1, 2}},
	}
}

// editDirectory starts a member that loads the directory, applies edit, and leaves. It returns what the directory then holds.
func editDirectory(t *testing.T, store state.Store, name string, edit func(d *directory)) (result listing) {
	t.Helper()
	kind := cluster.NewKind("directory", actor.PropsFromFunc(func(ctx actor.Context) {
		if ctx.Message() == "edit" {
			d := state.Of[directory](ctx)
			edit(d)
			result = listing{d.Title, maps.Collect(d.ByName.All()), maps.Collect(d.ByNumber.All()), maps.Collect(d.ByTime.All())}
			ctx.Respond(true)
		}
	}), state.Keep(store, state.Type[directory]{}))
	t.Run(name, func(t *testing.T) { ask[bool](t, join(t, kind), kind, "edit") })
	return result
}

func writeMaps(t *testing.T, store state.Store) {
	t.Helper()
	editDirectory(t, store, "fill", func(d *directory) {
		l := storedListing()
		d.Title = l.Title
		setAll(&d.ByName, l.ByName)
		setAll(&d.ByNumber, l.ByNumber)
		setAll(&d.ByTime, l.ByTime)
		d.ByName.Set("deleted", new(profile))
	})
	editDirectory(t, store, "delete", func(d *directory) { d.ByName.Delete("deleted") })
}

func setAll[K comparable, V any](m *state.Map[K, V], entries map[K]*V) {
	for key, value := range entries {
		m.Set(key, value)
	}
}

// checkMaps verifies every entry, and that a change reaches the rows that the release has written.
func checkMaps(t *testing.T, store state.Store) {
	t.Helper()
	want := storedListing()
	assert.Equal(t, want, editDirectory(t, store, "load", func(*directory) {}))

	editDirectory(t, store, "change", func(d *directory) {
		d.ByName.Get(identity).Number++
		d.ByNumber.Delete(-1)
		d.ByTime.Set(stored.Born, &[]int{3})
	})
	want.ByName[identity].Number++
	delete(want.ByNumber, -1)
	want.ByTime[stored.Born] = &[]int{3}
	assert.Equal(t, want, editDirectory(t, store, "load again", func(*directory) {}))
}
