package main

import (
	"sync/atomic"

	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/protocol/model"
)

// protocol adapts a model to search.System. It also records which nodes served, because a
// model in which no node serves is trivially safe, and how many views were in use.
type protocol struct {
	*model.Model
	seen *seen
}

// seen accumulates observations over all states.
type seen struct {
	owners atomic.Uint32 // nodes that owned the identity in a view
	served atomic.Uint32 // nodes that could serve it
	epochs atomic.Uint32 // one bit for each epoch that was the newest
}

func newProtocol(config model.Config) (protocol, error) {
	m, err := model.New(config)
	return protocol{m, new(seen)}, err
}

func (p protocol) Expander(visit func(model.Step, *model.State)) func(*model.State) {
	return p.Model.Expander(visit).Expand
}

// Initial returns the reduced initial state.
func (p protocol) Initial() model.State { return p.Start() }

func (p protocol) Hash(s *model.State, seed uint64) uint64 { return s.Hash(seed) }

// Class groups steps by kind for random walks.
func (p protocol) Class(step model.Step) int { return int(step.Kind) }

func (p protocol) Check(s *model.State) string {
	note(&p.seen.epochs, 1<<s.Epoch())
	if owner := p.Owner(s.Newest()); owner >= 0 {
		note(&p.seen.owners, 1<<owner)
	}
	if s.Active() == 0 && !p.Config().Audit {
		return ""
	}
	note(&p.seen.served, uint32(p.Serving(s)))
	if f := p.Model.Check(s); f != model.NoFault {
		return p.Describe(s, f)
	}
	return ""
}

// note sets bits in all, avoiding the write in the common case that they are already set.
func note(all *atomic.Uint32, bits uint32) {
	if bits&^all.Load() != 0 {
		all.Or(bits)
	}
}

// idle returns the nodes that owned the identity but never served it.
func (p protocol) idle() model.Set {
	return model.Set(p.seen.owners.Load() &^ p.seen.served.Load())
}

// unbounded reports whether the search covered any number of view changes, meaning that
// changes were unlimited and the view window never filled up.
func (p protocol) unbounded() bool {
	c := p.Config()
	return c.Changes == 0 && p.seen.epochs.Load()>>c.Window == 0
}
