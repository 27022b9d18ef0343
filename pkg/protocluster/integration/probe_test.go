//go:build integration

package integration_test

import (
	"context"
	"crypto/rand"
	"errors"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/integration/internal/checker"
)

// probeRequest is a request to a probe.
type probeRequest struct {
	Verb  checker.Verb
	Value int64
}

// probeReply is a probe's reply.
type probeReply struct {
	Activation checker.Activation
	Value      int64
	Stale      bool   // the storage rejected the write
	Fault      string // the storage error; unless Stale is set, the outcome is unknown
}

// storageTimeout bounds a storage call.
const storageTimeout = 2 * time.Second

// A probe is a virtual actor that reports each handler invocation to the checker. It has
// an in-memory counter and a register in the checker's storage.
type probe struct {
	reporter *checker.Reporter
	process  string

	self   checker.Activation
	number uint64 // number of messages received
	count  int64
	value  int64
	loaded bool // whether value matches the register
}

// Receive implements actor.Actor.
func (p *probe) Receive(ctx actor.Context) {
	at := checker.Now() // must be the first statement
	switch m := ctx.Message().(type) {
	case *actor.Started:
		id, _ := cluster.IdentityOf(ctx)
		p.self = checker.Activation{Identity: id.Identity, Name: rand.Text(), Token: checker.Token(ctx.Fence()), Process: p.process}
		p.observed(at, func() {})
	case *probeRequest:
		p.observed(at, func() { ctx.Respond(p.handle(ctx, m)) })
	}
}

// observed calls handle and reports its entry and exit. If the checker is unreachable, it
// skips handle.
func (p *probe) observed(at time.Duration, handle func()) {
	number := p.number
	p.number++
	if err := p.reporter.Enter(checker.Entry{Activation: p.self, At: at, Number: number}); err != nil {
		return
	}
	handle()
	// if this fails, so does the next Enter
	_ = p.reporter.Exit(checker.Exit{Identity: p.self.Identity, Name: p.self.Name, Number: number, At: checker.Now()})
}

func (p *probe) handle(ctx context.Context, m *probeRequest) *probeReply {
	ctx, cancel := context.WithTimeout(ctx, storageTimeout)
	defer cancel()
	answer := &probeReply{Activation: p.self}
	var err error
	switch m.Verb {
	case checker.Count:
		p.count++
		answer.Value = p.count
	case checker.Read:
		err = p.load(ctx)
		answer.Value = p.value
	case checker.Write:
		err = p.write(ctx, m.Value)
		answer.Value = m.Value
	case checker.Burn:
		answer.Value = spin(m.Value)
	}
	if _, answer.Stale = errors.AsType[*checker.StaleError](err); err != nil {
		answer.Fault = err.Error()
	}
	return answer
}

func (p *probe) load(ctx context.Context) (err error) {
	if p.loaded {
		return nil
	}
	p.value, err = p.reporter.Load(ctx, p.self.Identity)
	p.loaded = err == nil
	return err
}

// write saves value before the probe replies. After an error, the next read reloads the
// register.
func (p *probe) write(ctx context.Context, value int64) error {
	err := p.reporter.Save(ctx, p.self, value)
	p.value, p.loaded = value, err == nil
	return err
}

// spin keeps the CPU busy for the given number of iterations, each of which takes about 1
// ns.
func spin(rounds int64) int64 {
	x := rounds | 1
	for range rounds {
		x ^= x << 13
		x ^= x >> 7
		x ^= x << 17
	}
	return x
}
