package model_test

import (
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/protocol/model"
)

// world applies steps to a single state.
type world struct {
	testing.TB
	*model.Model
	s model.State
}

func newWorld(t testing.TB, c model.Config) *world {
	t.Helper()
	m := newModel(t, c)
	return &world{t, m, m.Initial()}
}

func (w *world) do(steps ...model.Step) {
	w.Helper()
	for _, step := range steps {
		if !w.Enabled(&w.s, step) {
			w.Fatalf("%v is not enabled", step)
		}
		w.s = w.Apply(w.s, step)
		if f := w.Check(&w.s); f != model.NoFault {
			w.Fatalf("%v: %v", step, f)
		}
	}
}

func (w *world) refuse(why string, step model.Step) {
	w.Helper()
	if w.Enabled(&w.s, step) {
		w.Errorf("%v is enabled although %s", step, why)
	}
}

func tick() model.Step                { return model.Step{Kind: model.Tick} }
func activate(i uint8) model.Step     { return model.Step{Kind: model.Activate, Node: i} }
func release(i uint8) model.Step      { return model.Step{Kind: model.Release, Node: i} }
func renew(i, c uint8) model.Step     { return model.Step{Kind: model.Renew, Node: i, Peer: c} }
func exclude(c, i uint8) model.Step   { return model.Step{Kind: model.Exclude, Node: i, Peer: c} }
func install(i uint8) model.Step      { return model.Step{Kind: model.Install, Node: i} }
func lag(i, behind uint8) model.Step  { return model.Step{Kind: model.Install, Node: i, Behind: behind} }
func remove(i int) model.Step         { return model.Step{Kind: model.Change, Remove: 1 << i} }
func join(i int) model.Step           { return model.Step{Kind: model.Change, Join: 1 << i} }
func leave(i int) model.Step          { return model.Step{Kind: model.Change, Leave: 1 << i} }
func force(left model.Set) model.Step { return model.Step{Kind: model.Force, Join: left} }

func TestLease_IsAMajorityOfFreshGrants(t *testing.T) {
	w := newWorld(t, model.Config{Nodes: 3})
	w.do(renew(0, 0))
	w.refuse("one grant of three is not a majority", activate(0))
	w.do(tick(), renew(0, 1), activate(0))
	if age, ok := w.LeaseAge(&w.s, 0); w.Serving(&w.s) != 1 || !ok || age != 1 {
		t.Errorf("serving %b, lease age %d %v; want node 0, 1", w.Serving(&w.s), age, ok)
	}
	w.do(tick())
	if w.Serving(&w.s) != 0 || w.s.Active() != 1 {
		t.Errorf("after a grant expired, %b serves and %b holds; want none, node 0", w.Serving(&w.s), w.s.Active())
	}
	w.do(renew(0, 2))
	if w.Serving(&w.s) != 1 {
		t.Errorf("after renewal, %b serves, want node 0", w.Serving(&w.s))
	}
}

func TestRemoval_NeedsMajorityAndExpiredGrants(t *testing.T) {
	w := newWorld(t, model.Config{Nodes: 3})
	w.do(renew(0, 1), tick(), exclude(1, 0))
	w.refuse("node 0 is excluded", renew(0, 1))
	w.refuse("one voter is not a majority", remove(0))
	w.do(exclude(2, 0))
	w.refuse("node 1's grant has a tick left", remove(0))
	w.do(tick(), remove(0))
	if got := w.s.Newest().Members(); got != 0b110 {
		t.Errorf("members = %b, want 110", got)
	}
	w.refuse("node 1 is still in view 1, where it excluded node 0", renew(0, 1))
}

func TestChanges_NeedPreviousViewClosed(t *testing.T) {
	w := newWorld(t, model.Config{Nodes: 4, Initial: 1, Changes: 4, Leaving: true})
	w.do(join(1))
	for _, step := range []model.Step{join(2), leave(0), leave(1)} {
		w.refuse("node 0 is still in view 1", step)
	}
	w.do(install(1), exclude(1, 0), exclude(model.Store, 0), tick(), tick())
	w.refuse("node 0 is still in view 1", remove(0))
	w.do(install(0), join(2), install(2))
	w.refuse("node 2 is already a member", join(2))
}

// R2 waits for grants from the previous view, and R3 for grants from the one before that.
func TestRemoval_WaitsForOlderGrants(t *testing.T) {
	w := newWorld(t, model.Config{Nodes: 4, Initial: 3})
	w.do(exclude(0, 1), exclude(1, 1), model.Step{Kind: model.Change, Remove: 0b10, Join: 0b1000}, tick(), tick())
	w.do(renew(0, 0), renew(0, 1), activate(0), install(1), install(2), install(3), exclude(2, 0), exclude(3, 0))
	w.refuse("node 1 granted node 0 a lease in view 1", remove(0))
	w.do(tick(), tick(), remove(0))

	w = newWorld(t, model.Config{Nodes: 4, Initial: 2, Changes: 4})
	w.do(renew(0, 0), renew(0, model.Store), activate(0), join(2), install(1), join(3), install(1), install(2))
	w.do(exclude(1, 0), exclude(2, 0))
	w.refuse("view 3 is new", remove(0))
	w.do(tick(), tick(), remove(0))
}

func TestActivation_AwaitsBarriersOfAllEarlierOwners(t *testing.T) {
	w := newWorld(t, model.Config{Nodes: 3, Initial: 2, Ranking: "201"})
	w.do(renew(0, 0), renew(0, 1), activate(0), join(2), install(2), install(1), renew(2, 1), renew(2, 2))
	w.refuse("node 0 has not sent its barrier", activate(2))
	w.do(install(0))
	w.refuse("node 0 still holds the identity", activate(2))
	w.do(release(0), activate(2))
}

func TestBarrier_ForNewerViewDoesNotCount(t *testing.T) {
	w := newWorld(t, model.Config{Nodes: 2, Initial: 1, Ranking: "10", Leaving: true})
	w.do(renew(0, 0), activate(0), join(1), install(0), install(1), renew(1, 0), renew(1, 1), leave(1), install(0))
	w.do(renew(0, 0), renew(0, model.Store))
	w.refuse("node 0's barrier is for view 3, where it is the owner again", activate(1))
}

func TestLeave_RemovesDrainedMember(t *testing.T) {
	w := newWorld(t, model.Config{Nodes: 2, Changes: 4, Leaving: true})
	w.do(renew(0, 0), renew(0, 1), activate(0), leave(0), install(1))
	w.refuse("node 0 does not know that it is leaving", remove(0))
	w.do(install(0))
	w.refuse("node 0 holds the identity", remove(0))
	w.do(renew(1, 1), renew(1, model.Store))
	w.refuse("the leaving member's barrier is missing", activate(1))
	w.do(release(0), activate(1), remove(0), install(1), leave(1), install(1), release(1), remove(1))
	if got := w.s.Newest(); got != 0 {
		t.Errorf("after the last member left, view = %x, want empty", got)
	}
}

func TestOverride_WaitsForConfirmationsToExpire(t *testing.T) {
	w := newWorld(t, model.Config{Nodes: 3, Initial: 2, Horizon: 3, Override: true, Cancel: true})
	intend, cancel := model.Step{Kind: model.Intend}, model.Step{Kind: model.Cancel}
	w.do(renew(0, 0), renew(0, 1), activate(0), intend, tick(), tick())
	w.refuse("the override has been pending for only two ticks", force(0b10))
	w.do(cancel, intend, tick(), tick())
	w.refuse("a new override restarts the wait", force(0b10))
	w.do(renew(0, 0), renew(0, 1))
	if got := w.Serving(&w.s); got != 1 {
		t.Errorf("serving = %b, want node 0", got)
	}
	w.do(tick())
	if got := w.Serving(&w.s); got != 0 {
		t.Errorf("after the confirmation expired, %b serves, want none", got)
	}
	w.do(force(0b110))
	if got := w.s.Newest().Members(); got != 0b110 {
		t.Errorf("members = %b, want 110 (the survivor and the joiner)", got)
	}
}

// A node may skip views, but never installs an older one.
func TestInstall_OnlyForward(t *testing.T) {
	w := newWorld(t, model.Config{Nodes: 3, Initial: 1})
	w.refuse("node 1 is not a member yet", install(1))
	w.do(join(1), install(0), join(2))
	w.refuse("node 2 is not in that view", lag(2, 1))
	w.do(lag(1, 1), install(1))
	w.refuse("epochs only increase", lag(1, 1))
}
