package index_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/indexkey"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

func TestQuery_ReturnsTheReadableItems(t *testing.T) {
	type note struct{ Tag string }
	ctx, store := t.Context(), memory.New()
	ix := state.Index[note, string]{Kind: "note", Name: "tag", Keys: func(n *note) []string { return []string{n.Tag} }}
	id := driver.IndexID{Kind: ix.Kind, Name: ix.Name}
	_, err := store.OpenIndex(ctx, id)
	require.NoError(t, err)
	save := func(identity, json string, keys ...driver.IndexKeys) {
		require.NoError(t, store.Save(ctx, &driver.Change{ID: cluster.Identity{Kind: "note", Identity: identity}, Version: 1,
			State: driver.Value{Type: 1, JSON: []byte(json)}, Indexes: keys}))
	}
	const good = `{"Tag":"x"}`
	for identity, json := range map[string]string{"a": good, "b": `{"Tag":1}`, "c": `{"Label":"x"}`, "d": good, "e": good} {
		save(identity, json, driver.IndexKeys{Name: ix.Name, Keys: []string{indexkey.Encode("x")}})
	}
	require.NoError(t, store.Reindex(ctx, id, nil, driver.IndexProgress{Built: true}))

	// pages returns the identities of each page, with a "!" before those that its error names.
	pages := func(query func(state.Paging) (state.Page[note], error)) (all []string) {
		for p := (state.Paging{Limit: 2}); ; {
			page, err := query(p)
			var text string
			for _, item := range page.Items {
				text += item.ID.Identity
			}
			if err != nil {
				var unreadable *state.UnreadableError
				require.ErrorAs(t, err, &unreadable)
				for _, id := range unreadable.IDs {
					text += "!" + id.Identity
					require.ErrorContains(t, err, id.String())
				}
			}
			if all, p.After = append(all, text), page.Next; p.After == "" {
				return all
			}
		}
	}
	find := func(p state.Paging) (state.Page[note], error) { return ix.Find(ctx, store, "x", p) }
	list := func(p state.Paging) (state.Page[note], error) { return state.List(ctx, store, "note", ix.Format, p) }

	assert.Equal(t, []string{"a!b", "d!c", "e"}, pages(find))
	assert.Equal(t, []string{"a!b", "d!c", "e"}, pages(list))

	save("f", `{"Label":"x"}`) // it has no entry, and may have any key
	assert.Equal(t, []string{"a!b!f", "d!c!f", "e!f"}, pages(find))

	ix.Keys = func(*note) []string { panic("keys bug") }
	assert.Equal(t, []string{"!a!b!f", "!c!d!f", "!e!f"}, pages(find))
}
