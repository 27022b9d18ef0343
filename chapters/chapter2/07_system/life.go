package small

import (
	"context"
	"maps"
	"slices"

	supervision "github.com/protocluster/workshop/chapters/chapter2/03_supervision"
)

// Post implements lifecycle.Host.
func (c *cell) Post(message any) { _ = c.mailbox.Post(internal{message}) } // a full mailbox triggers Receive anyway

// Handle implements lifecycle.Host. It passes message to the current instance. If the
// instance panics, the actor's supervisor decides what happens next.
func (c *cell) Handle(message any) {
	switch message.(type) {
	case *Stopping, *Stopped:
		c.deliverFinal(message)
		return
	}
	by := c.system.guardian
	if c.parent != nil {
		by = c.parent.supervisor
	}
	directive, reason := by.Handle(c.self, message)
	c.silence.Handled(message)
	if _, started := message.(*Started); started {
		c.reportLifecycle(message)
	}
	if reason == nil {
		return
	}
	if c.current.request != nil {
		c.current.request.Reply(rejected{reason})
	}
	switch directive {
	case DirectiveStop:
		c.Stop()
	case DirectiveEscalate:
		c.escalate(reason)
	}
}

// escalate passes a failure to the parent and waits for the outcome. This actor resumes
// if the parent resumes, and stops if the parent restarts or stops.
func (c *cell) escalate(reason error) {
	e := escalated{reason, make(chan struct{})}
	if c.parent == nil || c.parent.mailbox.Post(e) != nil {
		c.Stop()
		return
	}
	select {
	case <-e.decided:
	case <-c.ctx.Done():
	}
}

// deliverFinal delivers Stopping or Stopped. It ignores a panic, because the actor is
// stopping anyway.
func (c *cell) deliverFinal(message any) {
	defer func() { _ = recover() }()
	c.self.Instance(message)
	c.reportLifecycle(message)
}

func (c *cell) reportLifecycle(message any) {
	c.system.withBoard(func() { c.system.board.Handled(c.pid.ID, message) })
}

// StopChildren implements lifecycle.Host. Afterward, the actor cannot spawn children.
func (c *cell) StopChildren() {
	c.endChildren()
	c.childless = true
}

func (c *cell) endChildren() {
	c.system.tree.StopChildren(c.pid.ID)
	for _, child := range c.childCells() {
		<-child.ended
	}
}

func (c *cell) childCells() []*cell {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Collect(maps.Keys(c.children))
}

func (c *cell) childPIDs() []*PID {
	var pids []*PID
	for _, child := range c.childCells() {
		pids = append(pids, child.pid)
	}
	return pids
}

// Ended implements lifecycle.Host. It releases the name before any watcher can be
// notified.
func (c *cell) Ended() {
	c.cancel()
	_ = c.silence.Set(0)
	c.system.withBoard(func() {
		c.system.board.Handled(c.pid.ID, &Stopped{})
		c.system.tree.Ended(c.pid.ID)
		c.system.cells.Delete(c.pid.ID)
	})
	if p := c.parent; p != nil {
		p.mu.Lock()
		delete(p.children, c)
		p.mu.Unlock()
	}
	c.mailbox.Close()
}

// replaceInstance returns the instance that replaces a failed one, after stopping the failed
// instance's children.
func (c *cell) replaceInstance() supervision.Instance {
	for _, child := range c.childCells() {
		c.system.withBoard(func() { c.system.board.Unwatch(c.pid.ID, child.pid.ID) })
	}
	c.endChildren()
	_ = c.silence.Set(0)
	return c.startInstance
}

// startInstance stands in for the instance until Started arrives, and only then calls the
// producer. A panic in the producer is therefore supervised like a panic in the actor.
func (c *cell) startInstance(message any) {
	if _, started := message.(*Started); !started {
		return
	}
	receive := c.props.instance()
	c.self.Instance = func(message any) {
		if e, ok := message.(escalated); ok {
			panic(e.reason) //nolint:forbidigo // turns the child's failure into this actor's
		}
		receive(c.context(message))
	}
	c.self.Instance(message)
}

// context returns the Context for handling message.
func (c *cell) context(message any) Context {
	ctx := Context{Context: c.ctx, cell: c, message: message}
	switch message.(type) {
	case *Stopping, *Stopped: // not canceled, so that cleanup can finish
		ctx.Context = context.WithoutCancel(c.ctx)
	case *Started, *Restarting:
	default:
		ctx.from = c.current
	}
	return ctx
}
