package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership"
	"github.com/protocluster/workshop/pkg/protocluster/internal/memo"
	"github.com/protocluster/workshop/pkg/protocluster/internal/mpsc"
	"github.com/protocluster/workshop/pkg/protocluster/internal/sealedview"
)

// strictKinds enforces the single-activation guarantee on a node. It relies on sealed
// views, which are views committed to the view store, and on the leases granted in them.
// Package membership maintains both. A node with a view store uses sealed views even if
// it hosts no strict kinds.
type strictKinds struct {
	node        *node
	placer      Placer   // nil if the lookup does not support strict kinds
	kinds       []string // names of the strict kinds
	service     *membership.Service
	membership  atomic.Pointer[membership.Membership] // nil until Keep is called
	incarnation atomic.Pointer[incarnation]           // the current incarnation; nil until Keep is called
	tokens      atomic.Uint64
	handoffs    *handoffs
	storeErr    atomic.Pointer[error] // the current store error, or nil

	views *memo.Memo[*sealedview.View, sealedview.Stamp, *View]
	held  mpsc.List[*actor.PID] // actors that are waiting for the lease
}

func newStrictKinds(n *node) *strictKinds {
	t := &strictKinds{node: n, service: membership.NewService(), views: memo.New(maxViews, stampOf, viewOf)}
	t.handoffs = newHandoffs(n.tasks, t.askFor)
	return t
}

// endAll stops the remaining strict activations, waiting at most a second, so that other
// members can take them over immediately.
func (t *strictKinds) endAll(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	t.node.activations.close()
	t.node.activations.displace(ctx)
}

// owner returns a function that gives the ID of id's owner in a sealed view.
func (t *strictKinds) owner(id Identity) func(*sealedview.View) string {
	return func(v *sealedview.View) string {
		m, _ := t.placer.Owner(t.view(v), id)
		return m.ID
	}
}

// gone reports whether view does not assign id to this member.
func (t *strictKinds) gone(view *View, id Identity) bool {
	owner, _ := t.placer.Owner(view, id)
	return owner.ID != t.node.Self().ID
}

// claim calls hold to register an activation of id, or returns why this member may not
// activate it now. No view can be installed while hold runs, so hold must not block.
func (t *strictKinds) claim(id Identity, answers []membership.Answer, hold func(of *incarnation, token actor.Token)) error {
	s := t.membership.Load()
	if s == nil {
		return &FencedError{ID: id, Member: t.node.Self()}
	}
	c := s.Claim(t.owner(id), func(epoch uint64) {
		hold(t.incarnation.Load(), actor.Token{Epoch: epoch, Counter: t.tokens.Add(1)})
	}, answers...)
	switch {
	case c.Held():
		return nil
	case c.Serves && !c.Mine:
		owner, _ := t.placer.Owner(t.node.View(), id)
		return &MovedError{ID: id, Owner: owner, Epoch: c.Epoch}
	}
	return &FencedError{ID: id, Member: t.node.Self(), Epoch: c.Epoch, Owing: c.Owing, claim: c}
}

// incarnation is the period during which a node has one member ID. A node that is removed
// from the cluster rejoins as a new incarnation. All strict activations of an incarnation
// share it as their guard, so the check before each message reads memory that is likely
// to be cached.
type incarnation struct {
	strict     *strictKinds
	membership *membership.Membership
	over       atomic.Bool // the member was removed; set before the node gets its new ID
}

// serves reports whether this incarnation's activations may handle messages now.
func (i *incarnation) serves() bool { return i.membership.Serves() && !i.over.Load() }

// Admit implements actor.Guard. An actor that is not admitted is resumed when the lease
// is regained.
func (i *incarnation) Admit(self *actor.PID) bool {
	if i.serves() {
		return true
	}
	i.strict.held.Push(self)
	if i.serves() { // check again, in case Regained ran before the Push
		i.strict.node.system.Resume(self)
	}
	return false
}

// applyConsistency determines which kinds are strict. It returns an error if the lookup
// or the provider cannot support them.
func (n *node) applyConsistency() error {
	placer, _ := n.locator.(Placer)
	n.strict.placer = placer
	_, stores := n.config.Provider.(ViewStore)
	var errs []error
	for name, k := range n.activations.kinds {
		switch {
		case placer == nil && k.Consistency == OneAtMost:
			errs = append(errs, fmt.Errorf(
				"cluster: kind %q is Strict, but %T cannot guarantee a single activation; use partition.New() as the "+
					"lookup", name, n.config.Lookup))
		case placer != nil && k.Consistency != OneInTheEnd:
			k.strict = true
			n.strict.kinds = append(n.strict.kinds, name)
		}
	}
	if placer != nil && !stores {
		errs = append(errs, fmt.Errorf("cluster: %T guarantees a single activation, which requires a provider with "+
			"a view store, such as consul.New() or test.NewTestProvider(agent), but %T has none; change the "+
			"provider or use disthash.New()",
			n.config.Lookup, n.config.Provider))
	}
	return errors.Join(errs...)
}

// Strict implements Node.
func (n *node) Strict() bool { return n.strict.placer != nil }
