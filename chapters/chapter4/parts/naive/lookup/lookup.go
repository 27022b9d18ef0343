// Package lookup is the naive stand-in for Lookup. It records an actor only once its start has finished.
package lookup

import (
	"context"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Node gives a [Locator] access to its member.
type Node interface {
	Self() cluster.Member
	Owner(id cluster.Identity) (cluster.Member, error)
	Start(ctx context.Context, id cluster.Identity) (*actor.PID, error)
	Ask(ctx context.Context, m cluster.Member, id cluster.Identity) (*actor.PID, error)
}

// A Locator remembers the PIDs of a member's actors.
type Locator struct {
	node Node
	pids sync.Map
}

// New returns a Locator with no actors.
func New(node Node) *Locator { return &Locator{node: node} }

// Locate asks the owner.
func (l *Locator) Locate(ctx context.Context, id cluster.Identity) (*actor.PID, error) {
	owner, err := l.node.Owner(id)
	if err != nil {
		return nil, err
	}
	return l.node.Ask(ctx, owner, id)
}

// Serve starts an actor unless it has a PID, even if another caller is starting one.
func (l *Locator) Serve(ctx context.Context, id cluster.Identity) (*actor.PID, error) {
	if pid, found := l.pids.Load(id); found {
		return pid.(*actor.PID), nil
	}
	pid, err := l.node.Start(context.WithoutCancel(ctx), id)
	if err == nil {
		l.pids.Store(id, pid)
	}
	return pid, err
}

// Ended forgets the PID of id.
func (l *Locator) Ended(id cluster.Identity, _ *actor.PID) { l.pids.Delete(id) }
