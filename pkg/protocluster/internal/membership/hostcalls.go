package membership

import (
	"context"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/sealedview"
)

// call is a pending call to the host.
type call struct {
	what what
	self string
	view *sealedview.View
}

type what uint8

const (
	installed what = iota
	evicted
	lapsed
	regained
)

// tell queues a call to the host. m.mu must be held.
func (m *Membership) tell(c call) {
	if c.what == lapsed {
		m.stats.Lapses++
	}
	m.calls = append(m.calls, c)
}

// deliverHostCalls delivers queued calls to the host until ctx is done.
func (m *Membership) deliverHostCalls(ctx context.Context) {
	for {
		for _, c := range m.takeCalls() {
			m.call(ctx, c)
		}
		select {
		case <-m.told:
		case <-ctx.Done():
			return
		}
	}
}

func (m *Membership) takeCalls() []call {
	m.mu.Lock()
	defer m.mu.Unlock()
	calls := m.calls
	m.calls = nil
	return calls
}

func (m *Membership) call(ctx context.Context, c call) {
	switch host := m.config.Host; c.what {
	case installed:
		if m.rejoins.joined.IsZero() {
			m.rejoins.joined = time.Now()
		}
		host.Installed(c.self, c.view)
		m.markHostView(c.view)
	case evicted:
		host.Evicted(c.self, c.view)
		m.awaitRejoin(ctx)
		m.again()
	case lapsed:
		host.Lapsed()
	case regained:
		host.Regained()
	}
}

// markHostView records that the host has seen view, which allows claims under it.
func (m *Membership) markHostView(view *sealedview.View) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.hostView = view
	m.signal()
}

// again runs after the host has discarded its activations. It rejoins under a new ID, or
// finishes leaving if Leave was called.
func (m *Membership) again() {
	m.mu.Lock()
	if m.leaving {
		m.left = true
	} else {
		m.renew()
	}
	m.signal()
	m.mu.Unlock()
	m.step(sealedview.Tick{})
}
