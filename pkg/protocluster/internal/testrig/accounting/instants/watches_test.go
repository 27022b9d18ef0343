package instants_test

import (
	"context"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A watcher of an activation gets one Terminated when the activation stops, moves or dies, and none before.
func TestWatches(t *testing.T) {
	play(t, allSorts, func(s *scene) workload { return &watches{scene: s} })
}

type watches struct {
	*scene
	all []*watch
}

type watch struct {
	pid        *actor.PID
	terminated int
}

func (w *watches) kinds() []cluster.Kind { return []cluster.Kind{w.rawKind(func(actor.Context) {})} }

func (w *watches) burst(t *testing.T, from *cluster.Cluster, random *rand.Rand) {
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	pid, err := from.Locate(ctx, w.anyID(random))
	if w.excuses(from, err) || !assert.NoError(t, err) {
		return
	}

	record := &watch{pid: actor.NewPID(pid.Address, pid.ID)}
	w.locked(func() { w.all = append(w.all, record) })

	var watched *actor.PID
	w.survivor().System().Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			watched = w.activationAt(pid)
			ctx.Watch(record.pid)
		case *actor.Terminated:
			assert.True(t, m.Who.Equal(pid), "a watcher of %v got Terminated for %v", pid, m.Who)
			if watched != nil && m.Reason == nil { // otherwise its member may only be unreachable
				assert.NotSame(t, watched, w.activationAt(pid), "%v is still running", pid)
			}
			w.locked(func() { record.terminated++ })
		}
	}))
}

// activationAt returns the PID by which the running activation at pid knows itself, or nil. Each activation has its own.
func (w *watches) activationAt(pid *actor.PID) *actor.PID {
	w.mu.Lock()
	defer w.mu.Unlock()
	for self := range w.active {
		if self.Equal(pid) {
			return self
		}
	}
	return nil
}

func (w *watches) check(t *testing.T) {
	for i := range identities {
		assert.NoError(t, cluster.Send(t.Context(), w.survivor(), w.id(i), wrapperspb.Bool(false)))
	}
	testkit.Advance(3 * time.Second) // a member that has left is disconnected after two

	w.mu.Lock()
	defer w.mu.Unlock()
	assert.NotEmpty(t, w.all)
	for _, record := range w.all {
		assert.Equal(t, 1, record.terminated, "notifications for a watcher of %v", record.pid)
	}
}
