package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/family"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership"
	"github.com/protocluster/workshop/pkg/protocluster/internal/sealedview"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// If the provider has a view store, the node takes its views from that store, whether or
// not it hosts strict kinds. Package membership reads and writes the views, and this file
// connects it to the node.

// Keep runs the membership protocol against store until ctx is done. A [ViewStore] calls
// it from its Run method. When ctx is done, Keep removes the member from the view, closes
// the store and returns within a few seconds. It retries transient failures itself, and
// returns only errors that waiting cannot fix.
func Keep(ctx context.Context, self Node, store Store) error {
	n, ok := self.(*node)
	if !ok {
		return errors.New("cluster: Keep must be called with the Node that was passed to Run")
	}
	keep := n.strict.keep
	if n.client {
		keep = n.strict.watch
	}
	err := keep(ctx, store)
	// any entries left behind expire on their own
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	if err := store.Close(ctx); err != nil {
		n.Logger().Warn("cluster: failed to close the view store; this node's entries will remain until they expire", "error", err)
	}
	return err
}

// keep runs the membership protocol for a member.
func (t *strictKinds) keep(ctx context.Context, store Store) error {
	n := t.node
	self := n.Self()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	strict := slices.Sorted(slices.Values(t.kinds))
	processes, _ := n.Network().(membership.Processes) // a simulated network provides its own process table
	_, tcp := n.Network().(remote.TCP)
	parent := family.Find()
	defer parent.Close()
	s, err := membership.New(membership.Config{
		Name: n.config.Name, Alarm: tcp,
		Self: sealedview.Member{ID: self.ID, Address: self.Address, Kinds: self.Kinds, Strict: strict, Weight: self.Weight,
			Parent: parent.Digest()},
		Store: t.recordErrors(store, fail), Conflict: ErrConflict,
		Clash: func(kind string, with *sealedview.Member) {
			fail(&MixedKindError{kind, slices.Contains(strict, kind), Member{with.ID, with.Address, with.Kinds, Up, with.Weight}})
		},
		Host: membership.Child{Parent: parent, Name: self.ID,
			Host: &membership.Logged{Host: membershipHost{t, store}, Logger: n.Logger(), Strict: n.Strict()}},
		Service: t.service, Dial: n.remote.Dial, Explain: remote.Explain, Verify: n.remote.Verify, Processes: processes, Logger: n.Logger(),
	})
	if err != nil {
		return err
	}
	// set before membership, whose presence implies an incarnation
	t.incarnation.Store(&incarnation{strict: t, membership: s})
	t.membership.Store(s)
	return refused(ctx, s.Run(ctx))
}

// refused returns the reason why the store or the other members rejected the join, if
// they did, and err otherwise.
func refused(ctx context.Context, err error) error {
	cause := context.Cause(ctx)
	if _, mixed := errors.AsType[*MixedKindError](cause); mixed || errors.Is(cause, ErrDenied) {
		return cause
	}
	return err
}

// watch follows the stored views for a client.
func (t *strictKinds) watch(ctx context.Context, store Store) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	membership.Watch(ctx, t.recordErrors(store, fail), t.node.Logger(), func(v *sealedview.View) {
		t.node.reported.Store(report{view: t.view(v)})
	})
	return refused(ctx, nil)
}

// recordErrors wraps store to record its latest error, and to abort a join when access is
// denied.
func (t *strictKinds) recordErrors(store Store, fail context.CancelCauseFunc) membership.Store {
	return membership.Noting{Store: store, Note: func(err error) {
		switch {
		case err == nil:
			t.storeErr.Store(nil)
		case !errors.Is(err, context.Canceled) && !errors.Is(err, ErrConflict):
			t.storeErr.Store(&err)
		}
		if errors.Is(err, ErrDenied) && t.node.View().Epoch == 0 {
			fail(err)
		}
	}}
}

// takeover returns how long this node must still wait before it can replace unresponsive
// members, or 0 if it is not waiting for that.
func (t *strictKinds) takeover() time.Duration {
	if s := t.membership.Load(); s != nil {
		return s.Takeover()
	}
	return 0
}

// explain adds the likely cause to the error of a Join that timed out.
func (t *strictKinds) explain(err error) error {
	if left := t.takeover(); left > 0 {
		err = fmt.Errorf("%w; no member of the view is responding, and this node can replace them in %v: restart it to "+
			"resume the wait", err, left.Round(time.Second))
	}
	if storeErr := t.storeErr.Load(); storeErr != nil && !errors.Is(err, *storeErr) {
		return fmt.Errorf("%w; view store: %w", err, *storeErr)
	}
	return err
}

// maxViews limits the number of cached views. Far fewer are in use at any time.
const maxViews = 256

// view converts a sealed view to a View. It returns the same pointer for the same stamp.
func (t *strictKinds) view(v *sealedview.View) *View { return t.views.Get(v) }

func stampOf(v *sealedview.View) sealedview.Stamp { return v.Stamp }

func viewOf(v *sealedview.View) *View {
	view := &View{Epoch: v.Epoch, stamp: v.Stamp}
	for _, m := range v.Members {
		status := Up
		if m.State == sealedview.Leaving {
			status = Leaving
		}
		view.Members = append(view.Members, Member{ID: m.ID, Address: m.Address, Kinds: m.Kinds, Status: status, Weight: m.Weight})
	}
	slices.SortFunc(view.Members, byID)
	return view
}

// installed returns the membership service's current view, or an empty view.
func (t *strictKinds) installed() *View {
	if s := t.membership.Load(); s != nil {
		if _, v := s.View(); v != nil {
			return t.view(v)
		}
	}
	return new(View)
}

// membershipHost receives the membership service's callbacks for a node.
type membershipHost struct {
	*strictKinds

	store Store
}

// Installed implements membership.Host.
func (t membershipHost) Installed(self string, v *sealedview.View) {
	n, view := t.node, t.view(v)
	me, _ := view.Member(self)
	if n.rename(self) {
		n.activations.resetAll() // drop what local callers activated while the node was out of the view
	}
	n.reported.Store(report{view: view})
	n.tasks.Go("show", func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, closeTimeout)
		defer cancel()
		if err := t.store.Show(ctx, me); err != nil && ctx.Err() == nil {
			n.Logger().Warn("cluster: failed to list this member in the store; it may be missing from the store's UI "+
				"for now", "error", err)
		}
	})
}

// rename sets the node's member ID and reports whether it changed.
func (n *node) rename(id string) bool {
	n.selfMu.Lock()
	defer n.selfMu.Unlock()
	self := n.Self()
	if self.ID == id {
		return false
	}
	self.ID = id
	n.self.Store(self)
	return true
}

// Evicted implements membership.Host. It drops all of this member's activations.
func (t membershipHost) Evicted(_ string, v *sealedview.View) {
	t.incarnation.Swap(&incarnation{strict: t.strictKinds, membership: t.membership.Load()}).over.Store(true)
	t.node.activations.resetAll()
	t.node.reported.Store(report{view: t.view(v)})
}

// Lapsed implements membership.Host. It cancels the contexts of the running handlers of
// strict kinds.
func (t membershipHost) Lapsed() {
	for _, a := range t.node.activations.strict() {
		t.node.system.Suspend(t.node.here(a.id))
	}
}

// Regained implements membership.Host. It resumes the actors that were waiting for the
// lease.
func (t membershipHost) Regained() {
	for _, pid := range t.held.Take() {
		t.node.system.Resume(pid)
	}
}

// count adds the membership service's statistics to to.
func (t *strictKinds) count(to *Stats) {
	s := t.membership.Load()
	if s == nil {
		return
	}
	from := s.Stats()
	to.Lapses, to.Evictions, to.Violations, to.Barred = from.Lapses, from.Evictions, from.Violations, from.Barred
	to.StoreErrors, to.StoreWrites, to.StoreAge, to.StoreOut = from.StoreErrors, from.StoreWrites, from.StoreAge, from.StoreOut
	to.Lease = s.Lease()
}
