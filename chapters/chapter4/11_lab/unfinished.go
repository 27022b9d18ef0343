package assembled

import (
	"context"
	"errors"
	"slices"
	"time"

	kinds "github.com/protocluster/workshop/chapters/chapter4/01_kinds"
	members "github.com/protocluster/workshop/chapters/chapter4/02_members"
	placement "github.com/protocluster/workshop/chapters/chapter4/03_placement"
	lookup "github.com/protocluster/workshop/chapters/chapter4/04_lookup"
	pidcache "github.com/protocluster/workshop/chapters/chapter4/05_pidcache"
	failover "github.com/protocluster/workshop/chapters/chapter4/06_failover"
	eviction "github.com/protocluster/workshop/chapters/chapter4/07_eviction"
	drain "github.com/protocluster/workshop/chapters/chapter4/08_drain"
	minority "github.com/protocluster/workshop/chapters/chapter4/09_minority"
	state "github.com/protocluster/workshop/chapters/chapter4/10_state"
	"github.com/protocluster/workshop/chapters/todo"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// optional lists the optional exercises, which the lookup works without.
var optional = []string{"4.9", "4.10"} //nolint:gochecknoglobals // read-only table

// Unfinished lists the exercises that are still stubs, in order.
func Unfinished() []string {
	var stubs []string
	for _, p := range probes() {
		if todo.Is(p.try()) {
			stubs = append(stubs, p.exercise)
		}
	}
	return stubs
}

// missingCore lists the required exercises that are still stubs.
func missingCore() []string {
	return slices.DeleteFunc(Unfinished(), func(id string) bool { return slices.Contains(optional, id) })
}

// Ready returns nil if all required exercises and the given optional ones are
// implemented. Otherwise it returns the error of the first stub.
func Ready(optional ...string) error {
	for _, id := range append(missingCore(), optional...) {
		if !implemented(id) {
			return todo.Error(id)
		}
	}
	return nil
}

func implemented(exercise string) bool { return !slices.Contains(Unfinished(), exercise) }

// probe calls a function of an exercise whose stub returns a todo error.
type probe struct {
	exercise string
	try      func() error
}

func probes() []probe {
	id, nothing := cluster.Identity{Kind: "probe", Identity: "1"}, noop{}
	ctx, cancel := context.WithCancel(context.Background()) //nolint:forbidigo // the probes never block
	cancel()
	return []probe{
		{"4.1", func() error { return kinds.New().Register(cluster.Kind{Name: id.Kind}) }},
		{"4.2", func() error {
			_, err := new(members.View).Apply(members.Event{Member: cluster.Member{ID: "n1"}})
			return err
		}},
		{"4.3", func() error { _, err := placement.Owner(id, nil); return err }},
		{"4.4", func() error { _, err := lookup.New(nothing).Locate(ctx, id); return err }},
		{"4.5", func() error { _, err := pidcache.Request(ctx, pidcache.New(), nothing, id, nil); return err }},
		{"4.6", func() error {
			return failover.New(placement.Owner, time.Second).Admit(time.Time{}, failover.Lease{}, id)
		}},
		{"4.7", func() error {
			return eviction.New(eviction.Policy{Sweep: time.Second}, func(cluster.Identity) {}).Started(id)
		}},
		{"4.8", func() error { return drain.New(nothing).Admit(id) }},
		{"4.9", func() error { return minority.New("n1", time.Second).Granted("n2", time.Time{}) }},
		{"4.10", func() error { return state.NewAccount(id, nothing).Load(ctx) }},
	}
}

// noop is a no-op node, router, member and store.
type noop struct{}

var errNoop = errors.New("assembled: not available in a probe")

func (noop) Self() cluster.Member { return cluster.Member{} }
func (noop) Owner(cluster.Identity) (cluster.Member, error) {
	return cluster.Member{}, errNoop
}
func (noop) Start(context.Context, cluster.Identity) (*actor.PID, error) { return nil, errNoop }
func (noop) Ask(context.Context, cluster.Member, cluster.Identity) (*actor.PID, error) {
	return nil, errNoop
}
func (noop) Locate(context.Context, cluster.Identity) (*actor.PID, error) { return nil, errNoop }
func (noop) Deliver(context.Context, *actor.PID, any) (any, error)        { return nil, errNoop }
func (noop) Cordon(context.Context) error                                 { return nil }
func (noop) Activations() []cluster.Identity                              { return nil }
func (noop) Stop(context.Context, cluster.Identity) error                 { return nil }
func (noop) Withdraw(context.Context) error                               { return nil }
func (noop) Load(context.Context, cluster.Identity) (state.Snapshot, error) {
	return state.Snapshot{}, nil
}
func (noop) Save(context.Context, cluster.Identity, state.Snapshot) error { return nil }
