package instants_test

import (
	"context"
	"math/rand/v2"
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Each one-way message and each request is handled once, and in its sender's order unless its identity moves.
func TestCalls(t *testing.T) {
	play(t, allSorts, func(s *scene) workload { return &calls{callLog{scene: s}} })
}

type calls struct{ callLog }

func (w *calls) kinds() []cluster.Kind { return []cluster.Kind{w.rawKind(w.receive)} }

func (w *calls) receive(ctx actor.Context) {
	n, ok := ctx.Message().(*number)
	if !ok {
		return
	}

	c := w.ran(n)
	if w.sort.isDurable() {
		record(ctx, n.GetValue())
	}
	if !c.oneWay {
		ctx.Respond(n)
	}

	switch c.then {
	case "poison":
		ctx.Poison(ctx.Self())
	case "stop":
		ctx.Stop(ctx.Self())
	case "reenter":
		actor.Reenter(ctx, func(context.Context) (int, error) { return 0, nil }, func(int, error) {})
	}
}

func (w *calls) burst(t *testing.T, from *cluster.Cluster, random *rand.Rand) {
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	id := w.anyID(random)
	thens := [10]string{"poison", "stop", "reenter"}

	var previous *call
	for range 4 {
		c := &call{id: id, oneWay: random.IntN(3) > 0, then: thens[random.IntN(len(thens))], previous: previous}
		_, err := from.Do(ctx, &cluster.Call{ID: id, Message: w.add(c), OneWay: c.oneWay})
		w.returned(c, from, err)
		previous = c
	}
}

func (w *calls) check(t *testing.T) { w.checkOutcomes(t) }
