package membership

import (
	"context"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// do performs effects in order, except for host calls, which have their own goroutine. It
// does not block.
func (m *Membership) do(todo followUp) {
	for _, effect := range todo.effects {
		switch effect := effect.(type) {
		case sealedview.Send:
			if _, renews := effect.Message.(sealedview.Renew); renews && m.peers.withholding.Load() {
				continue
			}
			frame, err := m.encoder.frame(effect.Message)
			if err != nil {
				m.config.Logger.Error("membership: failed to encode a message", "member", todo.self, "error", err)
				continue
			}
			_, isPing := effect.Message.(sealedview.Ping) // a Ping tests whether this node can dial the recipient
			m.peers.send(todo.self, effect.To, frame, isPing)
		case sealedview.ReadStore:
			m.tasks.Go("reading the view store", func(ctx context.Context) { m.readStore(ctx, todo.order) })
		case sealedview.WriteStore:
			m.tasks.Go("writing the view store", func(ctx context.Context) { m.writeStore(ctx, todo.order, effect) })
		case sealedview.CheckExit:
			m.tasks.Go("checking for exited processes", func(context.Context) { m.checkExits(todo.order, effect.Members) })
		case sealedview.Installed:
			m.peers.know(effect.View.Members...)
		case sealedview.Evicted:
			m.peers.know(effect.View.Members...)
			if todo.leaving {
				m.peers.part()
			}
		case sealedview.Warn:
			m.config.Logger.Warn("membership: "+effect.Text, "member", todo.self)
		case sealedview.Violated:
			m.config.Logger.Error("membership: invariant violated: "+effect.Text, "member", todo.self)
		}
	}
	if todo.hostCallsPending {
		notify(m.notifier.wake)
	}
	if todo.hurry {
		notify(m.turn)
	}
}

// readStore performs a ReadStore effect and feeds the result to the state machine.
func (m *Membership) readStore(ctx context.Context, o order) {
	e, record := m.store.read(ctx, o.at)
	if record == nil {
		m.answer(o, e)
		return
	}
	if e.View != nil {
		m.peers.know(e.View.Members...)
		m.checkConsistency(e.View)
	}
	m.peers.know(e.Joiners...)
	m.answer(o, e)
	m.store.last.Store(record)
}

// checkConsistency calls Config.Clash if a member disagrees with this joining node about a kind's
// consistency. It does nothing until a member has made contact, because the members may
// all be dead, in which case this node will replace them.
func (m *Membership) checkConsistency(v *sealedview.View) {
	if m.config.Clash == nil || m.current.Load().view != nil {
		return
	}
	m.mu.Lock()
	lives := v.Has(m.met)
	m.mu.Unlock()
	if !lives {
		return
	}
	for i := range v.Members {
		if kind, clash := m.config.Self.Clash(&v.Members[i]); clash {
			m.config.Clash(kind, &v.Members[i])
			return
		}
	}
}

// writeStore performs a WriteStore effect and feeds the result to the state machine.
func (m *Membership) writeStore(ctx context.Context, o order, w sealedview.WriteStore) {
	e := m.store.write(ctx, o.at, w)

	// One critical section, or awaitLeave could find neither the write nor the view that it has stored.
	m.mu.Lock()
	var todo followUp
	if o.node == m.node {
		m.writing--
		todo = m.advance(e)
	}
	m.mu.broadcast()
	m.mu.Unlock()
	m.do(todo)
}

// describeTimeLeft returns a log suffix that states how long the node can serve without the store.
func (m *Membership) describeTimeLeft() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	at, known := m.node.Confirmation()
	if !known {
		return ""
	}
	left := max(0, at+m.config.Params.Fresh()-m.clock.Now()).Round(time.Millisecond)
	return fmt.Sprintf("; this node can serve for another %v, or longer if another member can read the store", left)
}
