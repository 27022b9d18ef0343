// Package counter is the exercise Counter: a bank of counters that needs no lock.
package counter

import (
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// Add adds N to the named counter, which starts at 0. The reply is the counter's new
// value, as an int.
type Add struct {
	Name string
	N    int
}

// Counts requests all counters. The reply is a map[string]int that the caller may keep
// and modify.
type Counts struct{}

// Pour adds all of this bank's counters to another bank and leaves this bank empty. It
// has no reply.
type Pour struct{ Into *actor.PID }

// Bank is an actor that holds named counters.
type Bank struct {
	mu     sync.Mutex
	counts map[string]int // guarded by mu
}

// New returns an empty bank.
func New() *Bank {
	return &Bank{counts: make(map[string]int)}
}

// Receive handles Add, Counts and Pour messages.
func (b *Bank) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case Add:
		ctx.Respond(b.add(m))
	case Counts:
		ctx.Respond(b.all())
	case Pour:
		for name, n := range b.all() {
			b.add(Add{Name: name, N: -n})
			ctx.Send(m.Into, Add{Name: name, N: n})
		}
		b.empty()
	}
}

func (b *Bank) add(a Add) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.counts[a.Name] += a.N
	return b.counts[a.Name]
}

func (b *Bank) all() map[string]int {
	b.mu.Lock()
	defer b.mu.Unlock()
	all := map[string]int{}
	for name, n := range b.counts {
		all[name] = n
	}
	return all
}

func (b *Bank) empty() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.counts = make(map[string]int)
}
