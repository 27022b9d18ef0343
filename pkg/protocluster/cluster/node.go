package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gossip"
	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/internal/latest"
	"github.com/protocluster/workshop/pkg/protocluster/internal/logs"
	"github.com/protocluster/workshop/pkg/protocluster/internal/pidcache"
	"github.com/protocluster/workshop/pkg/protocluster/internal/singleflight"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

const (
	// leaveNotice is how long a departing member waits for the others to acknowledge its
	// departure.
	leaveNotice = 2 * time.Second
	// forwardFor is how long it then keeps forwarding messages that were already in
	// flight.
	forwardFor = 100 * time.Millisecond
	// refuseFor is how long it keeps rejecting late messages after it has left the view.
	// Once it has disconnected, their outcome would be unknown to their senders.
	refuseFor = 50 * time.Millisecond
	// maxPIDs is the capacity of the PID cache.
	maxPIDs = 100_000
)

// node is the running state of a Cluster, from Join or Connect until it leaves. It
// implements Node for the provider and Host for the locator.
type node struct {
	cluster  *Cluster
	config   *Config
	system   *actor.System
	stats    *counters
	client   bool
	remote   *remote.Remote
	locator  Locator
	router   Router // the locator if it is a Router, otherwise nil
	endpoint *actor.PID

	selfMu      sync.Mutex // held while modifying self
	self        *latest.Value[Member]
	reported    *latest.Value[report]
	strict      *strictKinds
	providerErr atomic.Pointer[error] // the provider's fatal error; nil while it is running

	cache           *pidcache.Cache[Identity]
	outgoing        CallFunc // nil if there are no outgoing filters
	lookups         *singleflight.Group[lookupKey]
	activations     *activations
	parking         *parking
	eventualHandoff eventualHandoff
	absences        *absences
	departures      departures
	gossip          gossip.State
	reach           reachability
	keys            keyring
	retries         retryBudget // for requests rejected because of overload

	misaddressed logs.Throttle // limits warnings about application messages sent to the endpoint

	handedOff  bool                  // the member is leaving gracefully
	calls      *background.Turnstile // the application's requests, sends and lookups in flight
	announcing *background.Tasks     // runs the provider
	tasks      *background.Tasks     // all other tasks, except those of parking
}

func newNode(ctx context.Context, c *Cluster, client bool) *node {
	n := &node{cluster: c, config: c.config, system: c.system, stats: &c.stats, client: client,
		self: latest.New(Member{}), reported: latest.New(report{}), cache: pidcache.New(maxPIDs, Identity.isAt),
		calls:      background.NewTurnstile(),
		announcing: background.NewTasks(ctx), tasks: background.NewTasks(ctx)}
	n.outgoing = filtered(c.config.Outgoing, func(ctx context.Context, call *Call) (any, error) {
		return n.deliver(ctx, call, time.Now(), nil, nil)
	})
	n.lookups = singleflight.New[lookupKey](c.system, n.tasks)
	n.parking = newParking(n, background.NewTasks(ctx))
	n.strict = newStrictKinds(n)
	n.reach.node, n.eventualHandoff.node = n, n
	return n
}

// start implements Join and Connect. If it fails, the caller must call stop.
func (n *node) start(ctx context.Context) error {
	if err := n.open(ctx); err != nil {
		return err
	}
	n.cluster.node.Store(n)
	inspect.Of(n.cluster).Hottest.Store(new(n.activations.hottest))
	n.tasks.Go("view", n.follow)
	n.tasks.Go("gossip", n.runGossip)
	n.tasks.Go("deactivation", n.activations.sweep)
	n.tasks.Go("reach", n.reach.watch)
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	n.announcing.Go("provider", func(ctx context.Context) {
		if err := n.config.Provider.Run(ctx, n); err != nil {
			err = fmt.Errorf("the provider failed: %w", err)
			n.providerErr.Store(&err)
			n.Logger().Error("cluster: membership updates stopped; restart this node", "cluster", n.config.Name, "error", err)
			fail(err)
		}
	})
	if n.client {
		if err := n.awaitView(ctx, "no member is up yet", func(v *View) bool {
			return slices.ContainsFunc(v.Members, func(m Member) bool { return m.Status == Up })
		}); err != nil {
			return err
		}
		met := make(chan struct{})
		if n.tasks.Go("introduction", func(ctx context.Context) { n.connectToMembers(ctx, met) }) == nil {
			return nil // the node is already shutting down
		}
		select {
		case <-met:
		case <-ctx.Done(): // a member is up, which is all that Connect guarantees
		}
		return nil
	}
	if err := n.awaitView(ctx, "the provider has not reported this member yet", n.seen(Joining, Up)); err != nil {
		return err
	}
	if err := n.reach.prove(ctx); err != nil {
		return err
	}
	n.become(Up)
	if err := n.awaitView(ctx, "the provider has not reported this member as up yet", n.seen(Up)); err != nil {
		return err
	}
	n.tasks.Go("contracts", n.compareContracts)
	for _, k := range n.config.Kinds {
		if k.background != nil {
			n.tasks.Go("kind "+k.Name, func(ctx context.Context) { (*k.background)(ctx, n.cluster) })
		}
	}
	return nil
}

// open validates the configuration, starts listening and sets up everything that does not
// depend on the provider.
func (n *node) open(ctx context.Context) (err error) {
	c := n.config
	errs := []error{c.Validate()}
	if c.Remote != nil {
		options := []remote.Option{remote.WithClusterName(c.Name), remote.WithDialFilter(n.mayDial), remote.WithMembership(n.isMember)}
		if n.client {
			options = append(options, remote.WithoutListener())
		} else if _, ok := c.Provider.(ViewStore); ok {
			options = append(options, remote.WithService(n.strict.service.Desc(), n.strict.service))
		}
		n.remote = remote.New(n.system, c.Remote.With(options...))
		errs = append(errs, n.remote.Start(ctx))
		if checker, ok := c.Provider.(Checker); ok && !isNil(c.Provider) {
			errs = append(errs, checker.Check(ctx, n.Network()))
		}
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	var kinds []Kind
	if !n.client {
		kinds = c.Kinds
	}
	n.activations, n.absences = newActivations(n, kinds), newAbsences(n)
	self := Member{ID: n.system.ID(), Address: n.remote.Address(), Kinds: slices.Sorted(maps.Keys(n.activations.kinds))}
	if _, ok := c.Provider.(ViewStore); ok {
		self.Weight = c.Weight
	}
	n.self.Store(self)
	switch n.locator, err = c.Lookup.Bind(n); {
	case err != nil:
		return fmt.Errorf("bind the identity lookup: %w", err)
	case n.locator == nil:
		return fmt.Errorf("cluster: %T.Bind returned neither a Locator nor an error", c.Lookup)
	}
	n.router, _ = n.locator.(Router)
	if err := n.applyConsistency(); err != nil {
		return err
	}
	n.endpoint, err = n.system.SpawnNamed(actor.PropsFromFunc(n.receive), endpointName)
	n.system.HandleMissing(grains.Prefix, n.parking.missing)
	n.system.HandleMissing(grains.Direct, n.takeDirect)
	return err
}

// awaitView waits for a view that satisfies the predicate. If ctx is done first, the
// error begins with missing.
func (n *node) awaitView(ctx context.Context, missing string, is func(*View) bool) error {
	for view := range n.cluster.Views(ctx) {
		if is(view) {
			return nil
		}
	}
	err := fmt.Errorf("%s (the view has %d members): %w", missing, len(n.View().Members), context.Cause(ctx))
	err = n.strict.explain(err)
	if cause := n.reach.obstacle(); cause != nil {
		err = fmt.Errorf("%w; %w", err, cause)
	}
	return err
}

// seen returns a predicate that reports whether a view shows this member with one of the
// given statuses.
func (n *node) seen(statuses ...Status) func(*View) bool {
	return func(v *View) bool {
		m, ok := v.Member(n.Self().ID)
		return ok && slices.Contains(statuses, m.Status)
	}
}

// become sets this member's status, unless it is already leaving.
func (n *node) become(s Status) {
	n.selfMu.Lock()
	m := n.Self()
	leaving := m.Status == Leaving
	if !leaving {
		m.Status = s
		n.self.Store(m)
	}
	n.selfMu.Unlock()
	if leaving {
		return
	}
	if m := n.strict.membership.Load(); m != nil && s == Leaving {
		m.Leave()
	}
}

// handOff hands off a member's identities and waits for work in progress to finish.
func (n *node) handOff(ctx context.Context) error {
	var errs []error
	if !n.client {
		errs = append(errs, n.announceLeave(ctx), n.activations.drain(ctx))
		background.Sleep(ctx, forwardFor)
		n.handedOff = true
	}
	return errors.Join(append(errs, n.parking.tasks.Finish(ctx), n.calls.Finish(ctx))...)
}

// announceLeave announces this member's departure and waits until the other members have
// stopped routing messages to it. A member that does not reply is probably gone too, and
// is ignored.
func (n *node) announceLeave(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, leaveNotice)
	defer cancel()
	n.become(Leaving)
	up := n.seen(Up, Joining)
	err := n.awaitView(ctx, "the provider has not reported this member as leaving", func(v *View) bool { return !up(v) })
	var answers []*actor.Future
	for _, m := range n.View().Members {
		if m.ID != n.Self().ID {
			to, m := actor.NewPID(m.Address, endpointName), &clusterpb.Retiring{Member: n.Self().ID}
			answers = append(answers, n.system.RequestFuture(to, m, leaveNotice))
		}
	}
	for _, f := range answers {
		_, _ = f.Wait(ctx)
	}
	return err
}

// stop undoes start. It performs every step even if an earlier one fails.
func (n *node) stop(ctx context.Context) error {
	errs := n.endWork(context.WithoutCancel(ctx))
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
	defer cancel()
	if n.locator != nil {
		errs = append(errs, n.locator.Close(ctx))
	}
	if n.handedOff {
		background.Sleep(ctx, refuseFor)
	}
	if n.remote != nil {
		errs = append(errs, n.remote.Stop(ctx)) // flush first, because peers disconnect from a member once it has withdrawn
	}
	errs = append(errs, n.announcing.Stop(ctx))
	n.system.HandleMissing(grains.Prefix, nil) // the system keeps running after a failed Join
	n.system.HandleMissing(grains.Direct, nil)
	if n.endpoint != nil {
		errs = append(errs, n.system.StopAndWait(ctx, n.endpoint))
	}
	return errors.Join(errs...)
}

// endWork stops the node's tasks. With sealed views it also leaves the view, while leases
// can still be renewed.
func (n *node) endWork(ctx context.Context) []error {
	ctx, cancel := context.WithTimeout(ctx, closeTimeout)
	defer cancel()
	errs := []error{n.parking.tasks.Stop(ctx), n.tasks.Stop(ctx)}
	if n.strict.membership.Load() == nil {
		return errs
	}
	n.strict.endAll(ctx)
	return append(errs, n.announcing.Stop(ctx))
}

// ClusterName implements Node.
func (n *node) ClusterName() string { return n.config.Name }

// Self implements Node and Host.
func (n *node) Self() Member {
	m, _ := n.self.Load()
	return m
}

// Changed implements Node.
func (n *node) Changed() <-chan struct{} {
	_, changed := n.self.Load()
	return changed
}

// Client implements Node.
func (n *node) Client() bool { return n.client }

// Report implements Node.
func (n *node) Report(members []Member) {
	n.reported.Store(report{members: append([]Member{}, members...)})
}

// Network implements Node.
func (n *node) Network() remote.Network {
	if n.config.Remote.Network == nil {
		return remote.TCP{}
	}
	return n.config.Remote.Network
}

// Logger implements Node.
func (n *node) Logger() *slog.Logger { return n.system.Logger() }

// View implements Host.
func (n *node) View() *View { return n.cluster.View() }

// Activate implements Host.
func (n *node) Activate(ctx context.Context, id Identity) (*actor.PID, error) {
	return n.activations.activate(ctx, id)
}

// Retain implements Host.
func (n *node) Retain(keep func(Identity) bool) {
	n.stats.displaced.Add(uint64(n.activations.retain(keep)))
}

// mayDial is the dial filter. It prevents connections to addresses outside the view.
func (n *node) mayDial(address string) error {
	if !n.isMember(address) {
		return fmt.Errorf("cluster: %s is not a member's address in epoch %d of %q", address, n.View().Epoch, n.config.Name)
	}
	return nil
}

// isMember reports whether a member of the current view has the given address.
func (n *node) isMember(address string) bool {
	_, ok := n.View().At(address)
	return ok
}
