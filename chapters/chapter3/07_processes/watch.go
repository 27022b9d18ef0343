package processes

import (
	"errors"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// Control messages between nodes.
type (
	// watch records that a local actor is watching an actor on another node.
	watch struct{ Watcher, Who string }
	// watching is the heartbeat. It repeats all current watches, so a lost one is soon
	// restored. This is safe because watching is idempotent.
	watching struct{ Watches []watch }
	// ended reports that a watched actor has stopped. If it is lost, the next heartbeat
	// triggers it again.
	ended struct {
		Watch  watch
		Reason string
	}
	// stop stops an actor.
	stop struct{ Who string }
)

// DeliverSystem sends a system message, such as a watch or a stop. It implements
// actor.Transport.
func (r *Remote) DeliverSystem(to *actor.PID, m actor.SystemMessage) {
	p, err := r.peer(to.Address)
	if err != nil {
		return // this node has stopped
	}
	switch m := m.(type) {
	case *actor.Watch:
		w := watch{r.system.Publish(m.Watcher), to.ID}
		if !r.enter(p, w) {
			r.terminated(p, w, actor.ErrNotDelivered) // the peer was just removed
			return
		}
		r.sendControl(p, watching{[]watch{w}})
	case *actor.Unwatch:
		r.leave(p, watch{r.system.Publish(m.Watcher), to.ID})
	case *actor.Terminated:
		reason := ""
		if m.Reason != nil {
			reason = m.Reason.Error()
		}
		r.sendControl(p, ended{watch{to.ID, m.Who.ID}, reason})
	case *actor.Stop:
		r.sendControl(p, stop{to.ID})
	}
}

// sendControl sends a control message to the peer, on a best-effort basis.
func (r *Remote) sendControl(p *peer, message any) {
	if data, err := r.types.Encode(message); err == nil {
		_ = r.post(p, letter{From: r.address, Message: data})
	}
}

// control handles a control message from a peer.
func (r *Remote) control(p *peer, message any) {
	switch m := message.(type) {
	case watching:
		for _, w := range m.Watches {
			r.system.ReceiveSystem(w.Who, &actor.Watch{Watcher: actor.NewPID(p.address, w.Watcher)})
		}
	case ended:
		if r.leave(p, m.Watch) {
			var reason error
			if m.Reason != "" {
				reason = errors.New(m.Reason)
			}
			r.terminated(p, m.Watch, reason)
		}
	case stop:
		r.system.ReceiveSystem(m.Who, &actor.Stop{})
	}
}

// terminated notifies a local watcher.
func (r *Remote) terminated(p *peer, w watch, reason error) {
	r.system.ReceiveSystem(w.Watcher, &actor.Terminated{Who: actor.NewPID(p.address, w.Who), Reason: reason})
}

// enter records a watch. It returns false if the peer has already been removed.
func (r *Remote) enter(p *peer, w watch) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if p.watches == nil {
		return false
	}
	p.watches[w] = struct{}{}
	return true
}

// leave removes a watch and reports whether it existed.
func (r *Remote) leave(p *peer, w watch) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, known := p.watches[w]
	delete(p.watches, w)
	return known
}

func (r *Remote) watchesAt(p *peer) watching {
	r.mu.Lock()
	defer r.mu.Unlock()
	var all watching
	for w := range p.watches {
		all.Watches = append(all.Watches, w)
	}
	return all
}
