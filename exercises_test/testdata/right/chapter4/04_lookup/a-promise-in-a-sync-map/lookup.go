// Package lookup stores a promise for each identity in a sync.Map. The caller whose
// promise is stored starts the actor.
package lookup

import (
	"context"
	"errors"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Node gives a [Locator] access to its member. Its methods are safe for concurrent use.
type Node interface {
	// Self returns the local member.
	Self() cluster.Member
	// Owner returns the member that should host id.
	Owner(id cluster.Identity) (cluster.Member, error)
	// Start starts a new actor for id on every call. It blocks until the actor has
	// started, which may take a long time, or until ctx is done.
	Start(ctx context.Context, id cluster.Identity) (*actor.PID, error)
	// Ask calls Serve for id on the Locator of member m.
	Ask(ctx context.Context, m cluster.Member, id cluster.Identity) (*actor.PID, error)
}

// promise is a future PID. Its result may be read once kept is closed.
type promise struct {
	kept chan struct{}
	pid  *actor.PID
	err  error

	graves sync.Map // PIDs that ended before the promise was fulfilled
}

// grave is a comparable form of a PID.
type grave struct{ address, id string }

// Locator finds or activates actors on behalf of one member.
type Locator struct {
	node     Node
	promises sync.Map // cluster.Identity to *promise
}

// New returns a Locator with no activations.
func New(node Node) *Locator { return &Locator{node: node} }

// Locate returns the PID of id's actor, on whichever member hosts it.
func (l *Locator) Locate(ctx context.Context, id cluster.Identity) (*actor.PID, error) {
	pid, err := l.Serve(ctx, id)
	if moved, ok := errors.AsType[*cluster.MovedError](err); ok && moved.Owner.ID != "" {
		return l.node.Ask(ctx, moved.Owner, id)
	}
	return pid, err
}

// Serve handles another member's call to Node.Ask.
func (l *Locator) Serve(ctx context.Context, id cluster.Identity) (*actor.PID, error) {
	if owner, err := l.node.Owner(id); err != nil {
		return nil, err
	} else if owner.ID != l.node.Self().ID {
		return nil, &cluster.MovedError{ID: id, Owner: owner}
	}
	mine := &promise{kept: make(chan struct{})}
	there, others := l.promises.LoadOrStore(id, mine)
	p := there.(*promise)
	if !others {
		go l.keep(context.WithoutCancel(ctx), id, p)
	}
	select {
	case <-p.kept:
		return p.pid, p.err
	default:
	}
	select {
	case <-p.kept:
		return p.pid, p.err
	case <-ctx.Done():
		return nil, errors.Join(ctx.Err(), actor.ErrNotDelivered)
	}
}

func (l *Locator) keep(ctx context.Context, id cluster.Identity, p *promise) {
	p.pid, p.err = l.node.Start(ctx, id)
	if p.err != nil {
		l.promises.CompareAndDelete(id, p)
		close(p.kept)
		return
	}
	close(p.kept)
	if _, ended := p.graves.Load(grave{p.pid.Address, p.pid.ID}); ended {
		l.promises.CompareAndDelete(id, p)
	}
}

// Ended records that pid, an actor of id, has stopped.
func (l *Locator) Ended(id cluster.Identity, pid *actor.PID) {
	there, ok := l.promises.Load(id)
	if !ok {
		return
	}
	p := there.(*promise)
	p.graves.Store(grave{pid.Address, pid.ID}, nil) // store first: either keep sees it, or kept is already closed
	select {
	case <-p.kept:
		if p.pid.Equal(pid) {
			l.promises.CompareAndDelete(id, p)
		}
	default:
	}
}
