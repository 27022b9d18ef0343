package remote

import (
	"unicode/utf8"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/remote/internal/link"
)

const maxWatchIDs = 64 << 10 // combined length of a watch's IDs, in bytes

// DeliverSystem sends a system message to another node. It implements [actor.Transport].
// A Stop is ordered with the actor's other messages. A watch is resent after each
// reconnect, and ends with [actor.Terminated] if the node restarts or is considered dead.
func (r *Remote) DeliverSystem(to *actor.PID, m actor.SystemMessage) {
	switch m := m.(type) {
	case *actor.Stop:
		if err := r.Deliver(to, actor.Envelope{Message: m}); err != nil {
			r.system.Events().Publish(&actor.DeadLetter{To: to, Message: m, Reason: err})
		}
	case *actor.Watch:
		w := link.Watch{Watcher: r.system.Publish(m.Watcher), Watched: to.ID}
		if err := r.watch(to.Address, w); err != nil {
			r.system.ReceiveSystem(w.Watcher, &actor.Terminated{Who: to, Reason: err})
		}
	case *actor.Unwatch:
		r.endpoint.Unwatch(to.Address, link.Watch{Watcher: r.system.Publish(m.Watcher), Watched: to.ID})
	case *actor.Terminated:
		r.endpoint.Terminate(to.Address, link.Watch{Watcher: to.ID, Watched: m.Who.ID}, m.Reason)
	}
}

func (r *Remote) watch(address string, w link.Watch) error {
	if !utf8.ValidString(w.Watched+w.Watcher) || len(w.Watched)+len(w.Watcher) > maxWatchIDs {
		return wire.Fault(ErrMalformed, "the IDs in a watch must be valid UTF-8 and at most %d bytes long", maxWatchIDs)
	}
	return r.endpoint.Watch(address, w)
}

// Watched registers an actor at address as a watcher of a local actor.
func (r inbound) Watched(address string, w link.Watch) {
	r.system.ReceiveSystem(w.Watched, &actor.Watch{Watcher: actor.NewPID(address, w.Watcher)})
}

// Unwatched removes a watch registered by Watched.
func (r inbound) Unwatched(address string, w link.Watch) {
	r.system.ReceiveSystem(w.Watched, &actor.Unwatch{Watcher: actor.NewPID(address, w.Watcher)})
}

// Terminated notifies a local watcher that an actor at address is gone.
func (r inbound) Terminated(address string, w link.Watch, reason error) {
	r.system.ReceiveSystem(w.Watcher, &actor.Terminated{Who: actor.NewPID(address, w.Watched), Reason: reason})
}
