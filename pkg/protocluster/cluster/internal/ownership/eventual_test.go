package ownership

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/latest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
)

func TestPreviousOwners(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var f previousOwners
		want := func(ids ...string) {
			t.Helper()
			if got := f.left(); !slices.Equal(got, ids) {
				t.Errorf("left = %v, want %v", got, ids)
			}
		}
		want()
		if !f.add([]string{"b", "a"}) {
			t.Error("add on an empty set = false, want true")
		}
		<-time.After(endTimeout / 2)
		if f.add([]string{"c"}) { // otherwise every view change would start another polling task
			t.Error("add on a non-empty set = true, want false")
		}
		want("a", "b", "c")
		f.drop(func(id string) bool { return id == "a" })
		want("b", "c")
		<-time.After(endTimeout/2 + 1)
		if !f.late("b") || f.late("c") || f.late("a") {
			t.Errorf("late(b, c, a) = %v, %v, %v, want true, false, false", f.late("b"), f.late("c"), f.late("a"))
		}
		<-time.After(3 * endTimeout)
		want("c")
		<-time.After(endTimeout)
		want()
	})
}

// An activation whose identity has moved is deactivated, and no new one begins.
func TestOwners_FollowThePlacement(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		system, r := actor.NewSystem(), roster.New(false, latest.New(new(roster.View)), nil, nil)
		defer system.Shutdown(t.Context())
		tasks := background.NewTasks(t.Context())
		defer func() { _ = tasks.Stop(t.Context()) }()
		table := activation.NewTable(activation.Config{System: system, Roster: r, Tasks: tasks, Counters: new(inspect.Counters),
			Check: func(identity) error { return nil }, Forget: func(identity, *actor.PID) {}},
			[]*activation.Kind{{Name: "user", Props: actor.PropsFromFunc(func(actor.Context) {})}})
		o, owner, id := New(Config{Roster: r, Table: table}), r.Self(), identity{Kind: "user", Identity: "1"}
		o.SetPlacement(Placement{Route: func(identity) (roster.Member, bool) { return owner, true }})
		_, err := o.Activate(t.Context(), id, table.Failures.Mark())
		assert.NoError(t, err)
		c, ok := o.TryClaim(id, table.Failures.Mark())
		assert.True(t, ok && !c.New, "a second caller shares the activation")
		owner.ID = "another"
		assert.False(t, o.Confirm(id))
		synctest.Wait()
		_, ok = o.TryClaim(id, table.Failures.Mark())
		assert.False(t, ok)
		assert.Zero(t, table.Counts()["user"])
	})
}
