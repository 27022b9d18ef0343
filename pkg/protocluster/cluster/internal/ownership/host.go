package ownership

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// showTimeout limits the call that lists a member in the store.
const showTimeout = 5 * time.Second

// membershipHost receives the callbacks of package membership.
type membershipHost struct {
	*LeasedMembership
	show func(ctx context.Context, self roster.Member) error
}

// Installed implements membership.Host.
func (s membershipHost) Installed(self string, v *sealedview.View) {
	me, _ := s.views.Get(v).Member(self)
	if s.Roster.Rename(self) {
		s.reset() // drop what local callers activated while the node was out of the view
	}
	s.report(v)
	s.Tasks.Go("show", func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, showTimeout)
		defer cancel()
		if err := s.show(ctx, me); err != nil && ctx.Err() == nil {
			s.System.Logger().Warn("cluster: failed to list this member in the store; it may be missing from the store's UI "+
				"for now", "error", err)
		}
	})
}

// Evicted implements membership.Host. It drops all of this member's activations.
func (s membershipHost) Evicted(_ string, v *sealedview.View) {
	s.incarnation.Swap(newIncarnation(s.LeasedMembership, s.membership.Load())).over.Store(true)
	s.reset()
	s.report(v)
}

// Lapsed implements membership.Host. It cancels the contexts of the running handlers of
// strict kinds.
func (s membershipHost) Lapsed() {
	for _, a := range s.Table.Filter((*activation.Activation).Strict) {
		a.Suspend()
	}
}

// Regained implements membership.Host. It resumes the actors that were waiting for the
// lease.
func (s membershipHost) Regained() {
	for _, pid := range s.waitingForLease.Take() {
		s.System.Internal(hooks.Key{}).Resume(pid)
	}
}
