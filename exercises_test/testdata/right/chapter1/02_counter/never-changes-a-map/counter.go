// Package counter is the exercise Counter: a bank of counters that needs no lock.
package counter

import (
	"maps"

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
	counts map[string]int // immutable; replaced on every update
}

// New returns an empty bank.
func New() *Bank {
	return &Bank{counts: make(map[string]int)}
}

// Receive handles Add, Counts and Pour messages.
func (b *Bank) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case Add:
		next := maps.Clone(b.counts)
		next[m.Name] += m.N
		b.counts = next
		ctx.Respond(next[m.Name])
	case Counts:
		ctx.Respond(maps.Clone(b.counts))
	case Pour:
		old := b.counts
		b.counts = map[string]int{}
		for name, n := range old {
			ctx.Request(m.Into, Add{Name: name, N: n}) // the replies are ignored
		}
	}
}
