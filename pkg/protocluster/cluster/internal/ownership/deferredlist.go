package ownership

import (
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/peermsg"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// A member withholds its barrier while any of its activations is deferred. So that its other identities need not wait, it sends
// a deferred list instead, which is a barrier with exceptions: "I have installed this view, and of the identities that it assigns to
// other members, I hold at most these." Like a barrier, that remains true forever, and counts only in the view that it names.

// newDeferredList returns the deferred list of a member that has installed view. All other activations that view assigns
// elsewhere must have stopped.
func newDeferredList(view sealedview.Stamp, deferred []identity) *clusterpb.ReleaseRequest {
	var grains []string
	for _, id := range deferred {
		grains = append(grains, id.Grain())
	}
	return peermsg.DeferredList(view, grains)
}

func stampOf(m *clusterpb.ReleaseRequest) sealedview.Stamp {
	return sealedview.Stamp{Epoch: m.GetEpoch(), Seal: m.GetSeal()}
}

// deferredLists holds the deferred lists that other members have sent for the newest view. It does no I/O. The zero value is
// empty, and it is safe for concurrent use.
type deferredLists struct {
	mu       sync.Mutex
	view     sealedview.Stamp
	deferred map[string]map[identity]bool // by member ID
}

// add records the deferred list of a member.
func (l *deferredLists) add(member string, list *clusterpb.ReleaseRequest) {
	deferred := make(map[identity]bool)
	for _, grain := range list.GetStaying() {
		id, _ := activation.ParseGrain(grain)
		deferred[id] = true
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	view := stampOf(list)
	if view.Epoch > l.view.Epoch {
		l.view, l.deferred = view, make(map[string]map[identity]bool)
	}
	if view == l.view {
		l.deferred[member] = deferred
	}
}

// releases returns the releases of id that the lists imply.
func (l *deferredLists) releases(id identity) (implied []membership.Release) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for member, deferred := range l.deferred {
		if !deferred[id] {
			implied = append(implied, membership.Release{View: l.view, Member: member})
		}
	}
	return implied
}

// forgetBefore frees the lists of views that precede the given one.
func (l *deferredLists) forgetBefore(view sealedview.Stamp) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.view.Epoch < view.Epoch {
		l.view, l.deferred = view, make(map[string]map[identity]bool)
	}
}
