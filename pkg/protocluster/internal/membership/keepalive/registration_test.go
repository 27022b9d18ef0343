package keepalive_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/keepalive"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// entry reports each call on calls and returns err.
type entry struct {
	name  string
	calls chan<- string
	err   error
}

func (e *entry) Create(context.Context) error { return e.call("create") }
func (e *entry) Renew(context.Context) error  { return e.call("renew") }
func (e *entry) Delete(context.Context) error { return e.call("delete") }

func (e *entry) call(method string) error {
	e.calls <- method + " " + e.name
	return e.err
}

func TestSlot_RenewsOnlyTheCurrentEntryAndRetriesDeletion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		calls := make(chan string, 10)
		expect := func(want ...string) {
			t.Helper()
			testkit.Advance(keepalive.Interval)
			var got []string
			for len(calls) > 0 {
				got = append(got, <-calls)
			}
			assert.Equal(t, want, got)
		}
		outage, _ := told()
		slot := keepalive.NewRegistration(outage, nil)
		require.NoError(t, slot.Set(t.Context(), &entry{name: "a", calls: calls}))
		expect("create a", "renew a")

		b := &entry{name: "b", calls: calls, err: errors.New("the store is down")}
		require.ErrorIs(t, slot.Set(t.Context(), b), b.err)
		expect("delete a", "create b")
		require.ErrorIs(t, slot.Clear(t.Context()), b.err)
		expect("delete b")

		b.err = nil
		require.NoError(t, slot.Clear(t.Context()))
		require.NoError(t, slot.Clear(t.Context()))
		expect("delete b")
	})
}
