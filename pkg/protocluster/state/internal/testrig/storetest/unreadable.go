package storetest

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/indexkey"
)

// This file checks queries of an index while one state can't be decoded. That identity is stale, which means that it was saved without
// its index keys, so the query has to guess which keys it may have.

type user struct{ Token, Card string }

// TestIndexWithUnreadableRow checks that a stale identity that can't be decoded fails only the queries that could return it.
func TestIndexWithUnreadableRow(t *testing.T, s driver.Store) {
	ctx := t.Context()
	save := func(name, json string, indexes ...driver.IndexKeys) {
		id := cluster.Identity{Kind: "user", Identity: name}
		r, err := s.Load(ctx, id, actor.Token{})
		must(t, err)
		must(t, s.Save(ctx, &driver.Change{ID: id, Writer: 1, From: r.Version, Version: r.Version + 1, Indexes: indexes,
			State: driver.Value{Type: 1, JSON: []byte(json)}}))
	}

	ix := state.Index[user, string]{Kind: "user", Name: "token", Keys: func(u *user) []string { return strings.Fields(u.Token) }}

	// wantFailures looks up four keys, and checks that exactly the given ones fail.
	wantFailures := func(want ...string) {
		t.Helper()
		for key, owners := range map[string]int{"a": 0, "b": 1, "new": 0, "none": 0} {
			for _, descending := range []bool{false, true} {
				page, err := ix.Find(ctx, s, key, state.Paging{Descending: descending})
				ok := err == nil && len(page.Items) == owners
				if slices.Contains(want, key) {
					ok = errors.Is(err, driver.ErrIndexNotReady)
				}
				if !ok {
					t.Errorf("Find(%q) = %v, %v, want ErrIndexNotReady only for %q", key, page.Items, err, want)
				}
			}
		}
	}

	id := driver.IndexID{Kind: ix.Kind, Name: ix.Name}
	_, err := s.OpenIndex(ctx, id)
	must(t, err)
	save("ada", `{"Token":"a"}`, driver.IndexKeys{Name: ix.Name, Keys: []string{indexkey.Encode("a")}})
	save("bob", `{"Token":"b"}`, driver.IndexKeys{Name: ix.Name, Keys: []string{indexkey.Encode("b")}})

	// Ada becomes stale and unreadable, but her field with the key can still be decoded. Only her old and new keys then fail.
	save("ada", `{"Token":"new","Crad":"x"}`)
	wantFailures("a", "b", "new", "none") // the index is not built
	must(t, s.Reindex(ctx, id, nil, driver.IndexProgress{Built: true}))
	wantFailures("a", "new")

	save("ada", `{"Tokn":"new","Card":"x"}`) // it may have any key
	wantFailures("a", "b", "new", "none")
	ix.Unique = true // but not one that bob has
	wantFailures("a", "new", "none")

	save("eve", `{"Token":"b"}`) // an acknowledged change that the index lacks
	wantFailures("a", "b", "new", "none")
}
