package instants_test

import (
	"context"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
)

// A one-way message is handled once although its actor ends soon after it has moved, while other members still have its earlier
// PIDs cached. A durable grain first stays on its old host for a posted call.
func TestMoves(t *testing.T) {
	play(t, allSorts, func(s *scene) workload { return &moves{callLog{scene: s}} })
}

type moves struct{ callLog }

// A length is a number of beats.
type length = wrapperspb.Int32Value

// A nomad is a grain that handles only one message in each activation once it has moved.
type nomad struct {
	typed
	*moves
}

func (w *moves) kinds() []cluster.Kind {
	return []cluster.Kind{typedKind(w.scene, func() nomad { return nomad{moves: w} }, grain.Handlers[nomad]{
		"Prepare": grain.Unary(nomad.prepare),
		"Stay":    grain.Unary(nomad.stay),
	})}
}

func (nomad) prepare(ctx grain.Context, beats *length) (*length, error) {
	id := ctx.Identity()
	return beats, grain.Post(ctx, grain.NewClient(ctx.Cluster(), id.Kind, id.Identity), grain.Method{Name: "Stay"}, beats)
}

func (nomad) stay(ctx grain.Context, beats *length) (*length, error) {
	return grain.Await(ctx, sleep(time.Duration(beats.GetValue())*beat), func(_ int, err error) (*length, error) { return beats, err })
}

func (g nomad) OnMessage(ctx grain.Context) {
	n, ok := ctx.Message().(*number)
	if !ok {
		g.typed.OnMessage(ctx)
		return
	}

	g.ran(n)
	if g.sort.isDurable() {
		record(ctx, n.GetValue())
	}

	var moved bool
	g.locked(func() { moved = g.hasMoved(ctx.Identity()) })
	if moved {
		ctx.Poison(ctx.Self())
	}
}

// setUp begins calls of different lengths, so that a leaving member is still there after the first stay has ended.
func (w *moves) setUp(t *testing.T) {
	if !w.sort.isDurable() {
		return
	}
	for i := range identities {
		client := grain.NewClient(w.survivor(), w.kind, w.id(i).Identity)
		_, err := grain.Call[*length](t.Context(), client, grain.Method{Name: "Prepare"}, wrapperspb.Int32(int32(leadIn+2+3*i)))
		require.NoError(t, err)
	}
}

func (w *moves) burst(t *testing.T, from *cluster.Cluster, random *rand.Rand) {
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	id := w.anyID(random)

	for range 6 {
		c := &call{id: id, oneWay: true}
		w.returned(c, from, cluster.Send(ctx, from, id, w.add(c)))
		<-time.After(2 * beat)
	}
}

func (w *moves) check(t *testing.T) { w.checkOutcomes(t) }
