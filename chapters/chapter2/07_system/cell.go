package small

import (
	"context"
	"sync"

	mailbox "github.com/protocluster/workshop/chapters/chapter1/03_mailbox"
	lifecycle "github.com/protocluster/workshop/chapters/chapter2/02_lifecycle"
	supervision "github.com/protocluster/workshop/chapters/chapter2/03_supervision"
	silence "github.com/protocluster/workshop/chapters/chapter2/05_silence"
)

// limit is the capacity of each actor's mailbox.
const limit = 4096

// cell is the runtime state of one actor. It implements spawn.Process and lifecycle.Host.
// Fields without a lock are accessed only by the actor's goroutine.
type cell struct {
	system  *System
	parent  *cell // nil for a root actor
	props   *Props
	pid     *PID // set by Start
	mailbox *mailbox.Mailbox

	life       *lifecycle.Life
	silence    *silence.Timer
	supervisor *supervision.Supervisor // supervises this actor's children
	self       *supervision.Child

	current   envelope // the message being handled
	childless bool     // set just before Stopped, to prevent new children

	ctx    context.Context //nolint:containedctx // the context passed to handlers
	cancel context.CancelFunc
	ended  chan struct{} // closed when the actor has stopped

	mu       sync.Mutex
	children map[*cell]bool // guarded by mu
}

// Besides envelope and terminated, a mailbox can hold these types.
type (
	internal  struct{ message any } // posted by Life
	alarm     int                   // a receive timeout fired
	escalated struct {              // a child's failure, escalated to this actor
		reason  error
		decided chan struct{} // closed once the failure has been handled
	}
)

func newCell(s *System, parent *cell, p *Props) *cell {
	c := &cell{system: s, parent: parent, props: p, mailbox: mailbox.New(limit), ended: make(chan struct{}), children: map[*cell]bool{}}
	c.ctx, c.cancel = context.WithCancel(s.ctx)
	c.life = lifecycle.New(c)
	c.silence = silence.New(func(number int) { _ = c.mailbox.Post(alarm(number)) })
	c.supervisor = supervision.New(p.supervisor)
	return c
}

// Start implements spawn.Process.
func (c *cell) Start(id string) {
	c.pid = pidOf(id)
	c.self = &supervision.Child{Name: id, Produce: c.replaceInstance, Instance: c.startInstance}
	if p := c.parent; p != nil {
		p.mu.Lock()
		p.children[c] = true
		p.mu.Unlock()
	}
	c.system.cells.Store(id, c)
	c.system.withBoard(func() {
		c.system.board.Spawned(id)
		if c.parent != nil {
			_ = c.system.board.Watch(c.parent.pid.ID, id) // cannot fail: the parent is running Spawn
		}
	})
	if c.system.ctx.Err() != nil {
		c.Stop() // a concurrent Shutdown may have missed this actor
	}
	go func() { // exits when the actor stops; Shutdown waits for it
		defer close(c.ended)
		c.life.Start()
		c.mailbox.Run(c.receive)
	}()
}

// Stop implements spawn.Process.
func (c *cell) Stop() {
	c.cancel()
	c.life.Stop()
}

func (c *cell) wait(ctx context.Context) error {
	select {
	case <-c.ended:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (c *cell) post(item any) error { return mailboxError(c.mailbox.Post(item)) }

// receive handles one item from the mailbox.
func (c *cell) receive(item any) {
	c.current = envelope{}
	switch m := item.(type) {
	case envelope:
		c.current = m
		if err := c.life.Receive(m.message); err != nil {
			c.system.reject(c.pid, m, err)
		}
	case terminated:
		if c.system.wants(m) {
			_ = c.life.Receive(&Terminated{Who: pidOf(m.who)})
		}
	case alarm:
		if c.silence.Due(int(m)) {
			_ = c.life.Receive(&ReceiveTimeout{})
		}
	case internal:
		_ = c.life.Receive(m.message)
	case escalated:
		_ = c.life.Receive(m)
		close(m.decided)
	}
}

// wants reports whether the watcher should still receive the notification t.
func (s *System) wants(t terminated) (wanted bool) {
	s.withBoard(func() { wanted = s.board.Wants(t.watcher, t.who) })
	return wanted
}
