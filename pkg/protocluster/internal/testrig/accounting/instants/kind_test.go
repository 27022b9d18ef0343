package instants_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/banktest/gen/bankpb"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

// A number identifies one piece of work.
type number = wrapperspb.Int64Value

// Ledger is the state of every durable kind. It lists the numbers of the work that has taken effect, in order.
type Ledger struct{ Numbers []int64 }

// record adds n to the ledger, and returns its new length.
func record(ctx context.Context, n int64) int64 {
	l := state.Of[Ledger](ctx)
	l.Numbers = append(l.Numbers, n)
	return int64(len(l.Numbers))
}

// ledger returns the numbers in the ledger of id.
func (s *scene) ledger(t *testing.T, id cluster.Identity) []int64 {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	l, err := cluster.Request[Ledger](ctx, s.survivor(), id, new(emptypb.Empty))
	require.NoError(t, err, "reading %v", id)
	return l.Numbers
}

// serve handles the messages that every kind understands.
func serve(ctx actor.Context) {
	if _, read := ctx.Message().(*emptypb.Empty); read {
		ctx.Respond(*state.Of[Ledger](ctx))
	}
	obey(ctx)
}

// rawKind returns the observed kind, with untyped actors.
func (s *scene) rawKind(receive actor.ReceiveFunc) cluster.Kind {
	return cluster.NewKind("target", actor.PropsFromFunc(func(ctx actor.Context) {
		serve(ctx)
		receive(ctx)
	}), s.options()...)
}

// typed is embedded in every typed grain.
type typed struct{}

func (typed) OnMessage(ctx grain.Context) { serve(ctx.Context) }

// typedKind returns the observed kind, with typed grains.
func typedKind[G any](s *scene, produce func() G, handlers grain.Handlers[G], opts ...cluster.KindOption) cluster.Kind {
	return grain.NewKind(bankpb.NewAccountKind(nil).Service, produce, handlers, append(s.options(), opts...)...)
}

// options returns the options of the observed kind.
func (s *scene) options() []cluster.KindOption {
	opts := []cluster.KindOption{func(k *cluster.Kind) { k.Props = k.Props.With(actor.WithReceiverMiddleware(s.observe)) }}
	if s.sort.isDurable() {
		store := memory.New()
		store.Slow(time.Duration(s.random.IntN(2)) * time.Millisecond)
		opts = append(opts, state.Durable(store, state.Type[Ledger]{}))
	}
	if s.sort == batched {
		opts = append(opts, state.BatchCommits())
	}
	if s.sort == eventual || s.sort == durableEventual {
		opts = append(opts, cluster.Eventual())
	}
	if s.evicts {
		opts = append(opts, cluster.WithIdleTimeout(beat), cluster.WithMaxActive(s.random.IntN(2)))
	}
	return opts
}

// observe is middleware that checks for a second activation and for a lease, and starts a burst at each step of an actor's lifecycle.
func (s *scene) observe(next actor.ReceiveFunc) actor.ReceiveFunc {
	return func(ctx actor.Context) {
		switch ctx.Message().(type) {
		case *actor.Started:
			s.started(ctx)
			s.lifecycleBurst()
		case *actor.Restarting, *actor.Stopping:
			s.lifecycleBurst()
		case *actor.Stopped:
			defer s.locked(func() { delete(s.active, ctx.Self()) })
			s.lifecycleBurst()
		default:
			s.handling(ctx)
		}
		next(ctx)
	}
}

// handling checks that a strict actor handles no message without a lease. The first message afterward marks the lease's return.
func (s *scene) handling(ctx actor.Context) {
	var lease leaseState
	s.locked(func() {
		lease = s.lease
		if lease == returning {
			s.lease = unknown
		}
	})

	if lease == expired && s.sort.isStrict() {
		s.t.Errorf("%v handled a %T without a lease", ctx.Self(), ctx.Message())
	}
	if lease == returning {
		s.wave()
	}
}

func (s *scene) lifecycleBurst() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.spare > 0 {
		s.spare--
		s.startBurst()
	}
}

func (s *scene) started(ctx actor.Context) {
	id, _ := cluster.IdentityOf(ctx)
	self := ctx.Self()
	s.mu.Lock()
	defer s.mu.Unlock()

	for other, otherID := range s.active {
		killed := other.Address == s.doomed || self.Address == s.doomed
		if otherID == id && other != self && !killed && !s.closing {
			s.t.Errorf("%v has started on %s while it is active on %s", id, self.Address, other.Address)
		}
	}

	s.active[self] = id
	if s.hosts[id] == nil {
		s.hosts[id] = make(map[string]bool)
	}
	s.hosts[id][self.Address] = true
}

// hasMoved reports whether id has been active on more than one member. It requires s.mu to be held.
func (s *scene) hasMoved(id cluster.Identity) bool { return len(s.hosts[id]) > 1 }
