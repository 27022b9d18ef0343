package ownership

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/memo"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/mpsc"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/parentlink"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// These errors are exported by package cluster.
var (
	ErrConflict = errors.New("cluster: the view store's record has changed")
	ErrDenied   = errors.New("cluster: the view store denied access")
)

// maxViews limits the number of cached views. Far fewer are in use at any time.
const maxViews = 256

// LeasedMembership connects a node to package membership, which maintains sealed views and the leases
// granted in them. A sealed view is one that is committed to the view store. A node with a
// view store uses sealed views even if it hosts no strict kinds. On other nodes, Keep is
// never called and the remaining methods do nothing.
type LeasedMembership struct {
	*Config
	reset func() []*activation.Activation

	membership  atomic.Pointer[membership.Membership] // nil until Keep is called, and on a client
	incarnation atomic.Pointer[incarnation]           // the current incarnation; set before membership
	store       membership.Store                      // set before membership
	storeErr    atomic.Pointer[error]                 // the current store error, or nil

	membersSilent atomic.Bool // no member has answered a client's latest request for a view; a successful store call resets it

	views           *memo.Memo[*sealedview.View, sealedview.Stamp, *roster.View] // returns the same pointer for the same stamp
	waitingForLease mpsc.List[*actor.PID]                                        // actors that are waiting for the lease
}

func newLeasedMembership(c *Config, reset func() []*activation.Activation) *LeasedMembership {
	stamp := func(v *sealedview.View) sealedview.Stamp { return v.Stamp }
	return &LeasedMembership{Config: c, reset: reset, views: memo.New(maxViews, stamp, func(v *sealedview.View) *roster.View {
		var members []roster.Member
		for i := range v.Members {
			m := memberOf(&v.Members[i])
			if v.Members[i].State == sealedview.Leaving {
				m.Status = roster.Leaving
			}
			members = append(members, m)
		}
		view := c.Roster.NewView(v.Epoch, v.Stamp, members)
		view.ClusterID = v.Cluster
		view.Removed = slices.Collect(maps.Keys(v.Why))
		return view
	})}
}

func memberOf(m *sealedview.Member) roster.Member {
	return roster.Member{ID: m.ID, Address: m.Address, Kinds: m.Kinds, Status: roster.Up, Weight: m.Weight}
}

// Transport is how the membership protocol reaches the view store and the other members.
type Transport struct {
	Store   membership.Store
	Show    func(ctx context.Context, self roster.Member) error // see cluster.Store.Show
	Service *membership.Service
	Remote  *remote.Remote
	Network remote.Network
}

// rejection is the reason why the store or the other members rejected a join.
type rejection struct{ error }

// Keep runs the membership protocol until ctx is done. A client only follows the stored
// views.
func (s *LeasedMembership) Keep(ctx context.Context, t Transport) (err error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	witness, _ := t.Store.(membership.ExitEvidence)
	t.Store = s.recordErrors(t.Store, fail)
	if s.Roster.Client {
		membership.Watch(ctx, t.Store, s.System.Logger(), s.report, s.askForView)
	} else {
		err = s.run(ctx, t, witness, fail)
	}
	if cause, ok := errors.AsType[rejection](context.Cause(ctx)); ok {
		return cause.error
	}
	return err
}

// run runs the membership protocol for a member.
func (s *LeasedMembership) run(ctx context.Context, t Transport, witness membership.ExitEvidence, fail context.CancelCauseFunc) error {
	self, log := s.Roster.Self(), s.System.Logger()
	strict := s.strictKinds()
	processes, _ := t.Network.(membership.Processes) // a simulated network provides its own process table
	_, tcp := t.Network.(remote.TCP)
	parent := parentlink.Find()
	defer parent.Close()
	params := sealedview.Defaults()
	params.RemovalDelay = s.RemovalDelay
	m, err := membership.New(membership.Config{
		Name: s.Name, Alarm: tcp, Params: params,
		Self: sealedview.Member{ID: self.ID, Address: self.Address, Kinds: self.Kinds, Strict: strict, Weight: self.Weight,
			Parent: parent.Digest()},
		Store: t.Store, Conflict: ErrConflict,
		Clash: func(kind string, with *sealedview.Member) {
			fail(rejection{s.Errors.MixedKind(kind, slices.Contains(strict, kind), memberOf(with))})
		},
		Host: membership.Child{Parent: parent, Name: self.ID,
			Host: &membership.LoggingHost{Host: membershipHost{s, t.Show}, Logger: log, Strict: s.placement.Owner != nil}},
		Service: t.Service, Dial: t.Remote.Dial, Explain: remote.Internal(hooks.Key{}).Explain,
		Verify: t.Remote.Internal(hooks.Key{}).Verify, Processes: processes, Logger: log,
	}.WithEvidence(ctx, witness))
	if err != nil {
		return err
	}
	s.incarnation.Store(newIncarnation(s, m))
	s.store = t.Store
	s.membership.Store(m)
	return m.Run(ctx)
}

// strictKinds returns the sorted names of the strict kinds that this member hosts.
func (s *LeasedMembership) strictKinds() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.Table.Kinds)), func(name string) bool { return !s.Table.Kinds[name].Strict })
}

// A Consul that is starting doesn't know a valid token until it has replayed its log. A join waits for that, and it waits
// longer if it has seen the store down, because the token is then less likely to be wrong.
const replayWait, replayWaitAfterOutage = 5 * time.Second, 30 * time.Second

// recordErrors wraps store to record its latest error, and to abort a join when access is denied.
func (s *LeasedMembership) recordErrors(store membership.Store, fail context.CancelCauseFunc) membership.Store {
	var wasDown atomic.Bool
	firstDenial := sync.OnceValue(time.Now)
	mayBeStarting := func(denial error) bool {
		waited := time.Since(firstDenial())
		return errors.Is(denial, wire.ErrUnknownToken) && (waited < replayWait || wasDown.Load() && waited < replayWaitAfterOutage)
	}

	return membership.ObservedStore{Store: store, Observe: func(err error) {
		denied := errors.Is(err, ErrDenied)
		switch {
		case err == nil:
			s.storeErr.Store(nil)
			s.membersSilent.Store(false)
		case !errors.Is(err, context.Canceled) && !errors.Is(err, ErrConflict):
			s.storeErr.Store(&err)
			wasDown.CompareAndSwap(false, !denied)
		}
		if denied && s.Roster.View().Epoch == 0 && !mayBeStarting(err) {
			fail(rejection{err})
		}
	}}
}

func (s *LeasedMembership) report(v *sealedview.View) {
	s.Roster.Reported.Store(roster.Report{View: s.views.Get(v)})
}

// installed returns the membership service's current view, or an empty view.
func (s *LeasedMembership) installed() *roster.View {
	if m := s.membership.Load(); m != nil {
		if _, v := m.View(); v != nil {
			return s.views.Get(v)
		}
	}
	return new(roster.View)
}

// Active reports whether this node is a member that uses sealed views.
func (s *LeasedMembership) Active() bool { return s.membership.Load() != nil }

// Membership returns the running protocol, or nil if Active is false.
func (s *LeasedMembership) Membership() *membership.Membership { return s.membership.Load() }

// ServesKind reports whether this member holds a lease or does not need one for the given kind.
func (s *LeasedMembership) ServesKind(name string) bool {
	kind, hosted := s.Table.Kinds[name]
	return !hosted || !kind.Strict || s.Serves()
}

// Serves reports whether this member holds a lease or does not need one.
func (s *LeasedMembership) Serves() bool {
	m := s.membership.Load()
	return m != nil && m.Serves() || len(s.strictKinds()) == 0
}

// Explain appends to err any current problem with the view store or with the connections of r.
func (s *LeasedMembership) Explain(r *remote.Remote, err error) error {
	if cause := s.storeErr.Load(); cause != nil && !errors.Is(err, *cause) {
		err = fmt.Errorf("%w; view store: %w", err, *cause)
	}
	_, unreached := r.Internal(hooks.Key{}).Unreachable()
	if m := s.membership.Load(); unreached == nil && m != nil {
		unreached = m.Obstacle()
	}
	if unreached != nil {
		err = fmt.Errorf("%w; %w", err, unreached)
	}
	return err
}

// Voters returns the IDs of the installed view's voters, or nil if this node is not in a sealed view.
func (s *LeasedMembership) Voters() []string {
	if m := s.membership.Load(); m != nil {
		if _, v := m.View(); v != nil {
			return v.Voters()
		}
	}
	return nil
}

// ReadsStore reports whether this member can read the view store now.
func (s *LeasedMembership) ReadsStore(ctx context.Context) bool {
	m := s.membership.Load()
	return m != nil && m.PingStore(ctx) == nil
}

// StayOut sets whether this member makes no attempt to rejoin once it is out of the view.
func (s *LeasedMembership) StayOut(out bool) {
	if m := s.membership.Load(); m != nil {
		m.StayOut(out)
	}
}

// FollowViews waits until this member is out of the view, and then installs the later views, as a client does. It returns when ctx is done,
// which must be before the member stops staying out.
func (s *LeasedMembership) FollowViews(ctx context.Context) {
	isOut := func(v *roster.View) bool { return !v.Has(s.Roster.Self().ID) }
	if !s.Active() || !s.Roster.Await(ctx, isOut) {
		return
	}
	membership.Watch(ctx, s.store, s.System.Logger(), func(v *sealedview.View) {
		if v.Epoch > s.Roster.View().Epoch {
			s.report(v)
		}
	}, s.askForView)
}

// StepAside hands this member's identities to other members. The member stays in the view
// until all of its activations have stopped, so that the new owners wait for them. A strict
// handler that never returns therefore blocks StepAside.
func (s *LeasedMembership) StepAside(ctx context.Context) {
	m, r := s.membership.Load(), s.Roster
	if m == nil {
		return
	}
	m.StepAside()
	up := r.ListsSelfAs(roster.Up, roster.Joining)
	if !r.Await(ctx, func(v *roster.View) bool { return !up(v) }) || !r.ListsSelfAs(roster.Leaving)(r.View()) {
		return // the node is stopping, or the others have already removed it
	}
	if !s.Table.StopNow(ctx) {
		return
	}
	bounded, cancel := context.WithTimeout(ctx, endTimeout)
	defer cancel()
	s.Table.AwaitEnding(bounded, s.Table.Filter((*activation.Activation).Eventual))
	s.Table.Buffer.AwaitAllForwarding(ctx)
	m.Drained()
}

// Forfeit gives up this member's lease until the view no longer has it as up, or ctx is done.
func (s *LeasedMembership) Forfeit(ctx context.Context) {
	m, up := s.membership.Load(), s.Roster.ListsSelfAs(roster.Up)
	if m == nil || !up(s.Roster.View()) {
		return
	}
	resume := m.WithholdRenewals()
	defer resume()
	s.Roster.Await(ctx, func(v *roster.View) bool { return !up(v) })
}

// StepBack lets a member that has stepped aside rejoin.
func (s *LeasedMembership) StepBack() {
	if m := s.membership.Load(); m != nil {
		m.StepBack()
	}
}
