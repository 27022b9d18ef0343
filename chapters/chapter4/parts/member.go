// Package parts is a cluster member that is made of seven exercises: Kinds, Placement, Lookup, Lease, Failover, Eviction and Wiring.
// "go tool workshop lab parts" runs it, with the eighth part, Wallet, as one of its actors.
//
// The package only hosts the parts. They make every decision, and it never repairs their mistakes. It borrows some types
// from the library, but none of its cluster, and meets the contract of the exercise Whole cluster up to round 5.
//
// To follow a call, read the files in this order:
//
//   - member.go passes a call to Wiring, which finds the actor with Kinds and Lookup.
//   - membership.go keeps Placement, Lease and Failover up to date, so that Wiring can ask them where the actor may run.
//   - activation.go runs the actor until it is idle, with Eviction.
//
// The registry, the network and the actors come from outside, and env.go describes them. config.go has the lab's settings.
package parts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	kinds "github.com/protocluster/workshop/chapters/chapter4/01_kinds"
	lookup "github.com/protocluster/workshop/chapters/chapter4/04_lookup"
	eviction "github.com/protocluster/workshop/chapters/chapter4/07_eviction"
	wiring "github.com/protocluster/workshop/chapters/chapter4/20_wiring"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// A Request is a lookup of an identity or, if it has a PID, a message for that actor.
type Request struct {
	To      cluster.Identity
	PID     string
	Message string
}

// A Reply answers a [Request].
type Reply struct {
	Refusal string // why no actor has seen the request, or ""
	PID     string // the result of a lookup
	Message string // the actor's reply to a message
}

func refuse(reason error) Reply { return Reply{Refusal: cmp.Or(reason.Error(), "no reason given")} }

// A Member is one process of the cluster.
type Member struct {
	ctx    context.Context //nolint:containedctx // it is the member's lifetime, which actors outlive their callers for
	env    Env
	config Config

	kinds      *kinds.Registry
	starters   map[*actor.Props]Kind // the function that each kind's props stand for
	locator    *lookup.Locator
	membership *membership
	passivator *eviction.Passivator
	wiring     *wiring.Member

	mu      sync.Mutex
	running map[string]*activation // by the ID of their PID
}

// Start is [Config.Start] with the defaults.
func Start(ctx context.Context, env Env, starters map[string]Kind) (*Member, error) {
	return Config{}.Start(ctx, env, starters)
}

// Start starts a member that hosts the given kinds, and returns without waiting for the network.
// When ctx is done, the member has crashed, and its goroutines end.
func (c Config) Start(ctx context.Context, env Env, starters map[string]Kind) (*Member, error) {
	m := &Member{ctx: ctx, env: env, config: c, running: map[string]*activation{}}
	if err := m.register(starters); err != nil {
		return nil, err
	}
	m.membership = newMembership(env.Self(), c)
	m.wiring = wiring.New(wiringNode{m})
	m.locator = lookup.New(lookupNode{m})
	m.passivator = eviction.New(eviction.Policy{Idle: cmp.Or(c.Idle, Idle), Sweep: sweepInterval}, m.poison)

	go m.membership.follow(ctx, env, m.kinds.Kinds())
	go m.passivator.Run(ctx)
	return m, nil
}

// register fills the table of kinds. The library would create actors from the props, but here they only identify a function.
func (m *Member) register(starters map[string]Kind) error {
	m.kinds = kinds.New()
	m.starters = map[*actor.Props]Kind{}
	for _, name := range slices.Sorted(maps.Keys(starters)) {
		props := actor.PropsFromFunc(func(actor.Context) {})
		m.starters[props] = starters[name]
		if err := m.kinds.Register(cluster.NewKind(name, props)); err != nil {
			return fmt.Errorf("register the kind %s: %w", name, err)
		}
	}
	return nil
}

// Call delivers a message to the actor of id at most once, and returns its reply. It retries after every refusal, until ctx is done.
func (m *Member) Call(ctx context.Context, id Identity, message string) (string, error) {
	reply, err := m.wiring.Call(ctx, cluster.Identity{Kind: id.Kind, Identity: id.Name}, message)
	if errors.Is(err, wiring.ErrUnknownKind) {
		return "", ErrUnknownKind
	}
	return reply, err
}

// Serve answers a request from any member, including this one.
func (m *Member) Serve(ctx context.Context, r Request) Reply {
	if isMessage := r.PID != ""; isMessage {
		return m.deliver(r.PID, r.Message)
	}

	// It is a lookup, which another member's Lookup has sent with lookupNode.Ask.
	m.config.trace(r.To, "lookup.Serve", "is asked for its actor")
	pid, err := m.locator.Serve(ctx, r.To)
	if err != nil {
		return refuse(err)
	}
	return Reply{PID: pid.ID}
}

// wiringNode is the [wiring.Node] of a member.
type wiringNode struct{ m *Member }

func (n wiringNode) View() *cluster.View { return n.m.membership.current() }

func (n wiringNode) Hosts(view *cluster.View, id cluster.Identity) []cluster.Member {
	hosts := kinds.Hosts(view.Members, id.Kind)
	n.m.config.trace(id, "kinds.Hosts", "finds %d members that can host its kind", len(hosts))
	return hosts
}

func (n wiringNode) Locate(ctx context.Context, id cluster.Identity) (*actor.PID, error) {
	n.m.config.trace(id, "lookup.Locate", "looks for its actor")
	return n.m.locator.Locate(ctx, id)
}

func (n wiringNode) Send(ctx context.Context, to *actor.PID, message string) (wiring.Reply, error) {
	reply, err := n.m.env.Send(ctx, to.Address, Request{PID: to.ID, Message: message})
	if errors.Is(err, ErrNotDelivered) {
		return wiring.Reply{}, fmt.Errorf("%s is unreachable: %w", to.Address, actor.ErrNotDelivered)
	}
	return wiring.Reply{Refusal: reply.Refusal, Message: reply.Message}, err
}

func (n wiringNode) Hold(f func(wiring.Standing) error) error { return n.m.membership.hold(f) }

// lookupNode is the [lookup.Node] of a member.
type lookupNode struct{ m *Member }

func (n lookupNode) Self() cluster.Member { return n.m.membership.self }

func (n lookupNode) Owner(id cluster.Identity) (cluster.Member, error) {
	return n.m.membership.owner(id)
}

func (n lookupNode) Start(ctx context.Context, id cluster.Identity) (*actor.PID, error) {
	return n.m.activate(ctx, id)
}

func (n lookupNode) Ask(ctx context.Context, owner cluster.Member, id cluster.Identity) (*actor.PID, error) {
	reply, err := n.m.env.Send(ctx, owner.Address, Request{To: id})
	if err != nil {
		return nil, err
	}
	if reply.Refusal != "" {
		return nil, errors.New(reply.Refusal)
	}
	return actor.NewPID(owner.Address, reply.PID), nil
}

// sleep waits for d. It returns false if ctx is done first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
