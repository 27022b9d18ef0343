// Package counter is the exercise Counter: a bank of counters that needs no lock.
package counter

import (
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
	counts []Add // one entry per name
}

// New returns an empty bank.
func New() *Bank {
	return &Bank{}
}

// Receive handles Add, Counts and Pour messages.
func (b *Bank) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case Add:
		ctx.Respond(b.add(m))
	case Counts:
		all := make(map[string]int)
		for _, one := range b.counts {
			all[one.Name] = one.N
		}
		ctx.Respond(all)
	case Pour:
		for _, one := range b.counts {
			ctx.Send(m.Into, one)
		}
		b.counts = nil
	}
}

func (b *Bank) add(a Add) int {
	for i := range b.counts {
		if b.counts[i].Name == a.Name {
			b.counts[i].N += a.N
			return b.counts[i].N
		}
	}
	b.counts = append(b.counts, a)
	return a.N
}
