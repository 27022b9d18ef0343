package membership

import "github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"

// Host holds a node's activations and receives notifications from its Membership. A
// single goroutine calls the methods in order. They may call back into the Membership.
// They should not block, because that delays later notifications, although it never
// delays lease renewal.
type Host interface {
	// Installed reports a new view, and therefore a new placement, in which the node is
	// the member self. The host must respond by calling Membership.Released. If the view
	// marks self as leaving, the host must also call Membership.Drained once it has no
	// activations. The existing ones use up the previous view's lease, but claims fail
	// until the node has a lease in this view.
	Installed(self string, view *sealedview.View)
	// Evicted reports that view has permanently removed self. The host must discard all
	// its activations without saving them. Unless the node is leaving, it rejoins under a
	// new ID after Evicted returns.
	Evicted(self string, view *sealedview.View)
	// Lapsed reports that the lease has expired, so the results of running handlers must
	// be discarded.
	Lapsed()
	// Regained reports that the node has a lease, either its first or one after a lapse.
	// Existing activations and their state remain valid.
	Regained()
}
