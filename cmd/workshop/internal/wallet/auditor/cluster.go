package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/labconsul"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet/wire"
	"github.com/protocluster/workshop/internal/trace"
)

const pollInterval = 100 * time.Millisecond

var names = []string{"n1", "n2", "n3"}

// A cluster is the three members of one scenario. One goroutine uses it, and handles the members' events
// whenever it waits. Once err is set, nothing waits anymore, so a scenario needn't check for errors.
type cluster struct {
	consul   *labconsul.Consul
	scenario wallet.Scenario
	options  wallet.Options
	record   *record

	members []*member
	live    []*member // the members that have not been removed
	calls   int
	err     error // why the scenario can't continue

	inbox    chan delivery
	finished chan struct{} // closed when inbox is no longer read
	watching sync.WaitGroup
}

type delivery struct {
	from  *member
	event wire.Event
}

func newCluster(server *labconsul.Consul, scenario wallet.Scenario, o wallet.Options) *cluster {
	return &cluster{
		consul: server, scenario: scenario, options: o, record: newRecord(),
		inbox: make(chan delivery), finished: make(chan struct{}),
	}
}

func (c *cluster) prefix() string { return "wallet-lab/" + string(c.scenario) + "/" }

// start starts the members, and waits until each has a view of all three.
func (c *cluster) start(ctx context.Context) {
	for _, name := range names {
		m := &member{name: name, replies: map[int]wire.Event{}}
		deliver := func(e wire.Event) {
			select {
			case c.inbox <- delivery{m, e}:
			case <-c.finished:
			}
		}
		config := wire.Config{Name: name, Consul: c.consul.Address, Prefix: c.prefix(), Size: len(names), Without: c.options.Without}
		if err := m.start(ctx, config, deliver); err != nil {
			c.fail(fmt.Errorf("%s could not be started: %w", name, err))
			return
		}
		c.watching.Go(func() {
			<-m.Process.Done()
			deliver(wire.Event{Kind: wire.Exited})
		})
		c.members = append(c.members, m)
	}
	c.live = slices.Clone(c.members)
	c.await(ctx, c.agrees)
}

// close kills the members. The scenario must have finished.
func (c *cluster) close() {
	for _, m := range c.members {
		m.Process.Kill()
	}
	c.watching.Wait()
}

// fail ends the scenario, unless err is nil or the scenario has already ended.
func (c *cluster) fail(err error) {
	if c.err == nil {
		c.err = err
	}
}

// agrees reports whether the removals so far have reached the view of every live member.
func (c *cluster) agrees() bool {
	return !slices.ContainsFunc(c.live, func(m *member) bool { return len(m.view) != len(c.live) })
}

// await handles events until done returns true.
func (c *cluster) await(ctx context.Context, done func() bool) {
	for c.err == nil && !done() {
		select {
		case d := <-c.inbox:
			c.handle(d.from, d.event)
		case <-ctx.Done():
			c.fail(context.Cause(ctx))
		}
	}
}

// idle handles events for one poll interval.
func (c *cluster) idle(ctx context.Context) {
	for over := time.After(pollInterval); c.err == nil; {
		select {
		case d := <-c.inbox:
			c.handle(d.from, d.event)
		case <-over:
			c.fail(context.Cause(ctx))
			return
		}
	}
}

func (c *cluster) handle(m *member, e wire.Event) {
	switch e.Kind {
	case wire.Joined:
		m.session = e.Text
	case wire.View:
		m.view = e.View
		if len(e.View) < len(c.live) {
			c.fail(errors.New("a healthy member lost its session, so the machine may be overloaded"))
		}
	case wire.Answered:
		m.renewed = true
	case wire.Paused:
		m.paused = true
	case wire.Reply:
		m.replies[e.Number] = e
	case wire.Aborted:
		c.fail(fmt.Errorf("%s could not join: %s", m.name, e.Error))
	case wire.Exited:
		if !m.killed {
			c.record.add(trace.Event{Lane: m.name, Kind: trace.Kill, Text: "stops"})
			c.fail(explainEnd(m.name, m.End()))
		}
	}
	c.record.observe(m.name, e)
}

// post sends a command to m, and returns the number of the call.
func (c *cluster) post(m *member, command wire.Command) int {
	c.calls++
	command.Call = c.calls
	if c.err == nil {
		m.Send(command)
	}
	return command.Call
}

// call sends a command to m, and waits for the reply.
func (c *cluster) call(ctx context.Context, m *member, command wire.Command) wire.Event {
	call := c.post(m, command)
	c.await(ctx, func() bool { return m.hasReplied(call) })
	return m.replies[call]
}

// replace removes old from the registry, and waits until the other members use the new view.
func (c *cluster) replace(ctx context.Context, old *member) {
	if c.err != nil {
		return
	}
	c.live = slices.DeleteFunc(c.live, func(m *member) bool { return m == old })
	how := "the session of " + old.name + " expires"
	if !c.options.Expire { // this is safe at any time, because the survivors wait out the lease
		how = "the lab ends the session of " + old.name
		c.fail(c.consul.EndSession(ctx, old.session))
	}
	for ; c.err == nil; c.idle(ctx) {
		listed, err := c.consul.Has(ctx, c.prefix()+"members/"+old.name)
		if c.fail(err); err == nil && !listed {
			c.note(trace.Event{Lane: consulLane, Text: how})
			break
		}
	}
	c.await(ctx, c.agrees)
}

// kill kills m, and waits until its process is gone.
func (c *cluster) kill(ctx context.Context, m *member) {
	if c.err != nil {
		return
	}
	m.killed = true
	c.fail(m.Process.Signal(os.Kill))
	c.await(ctx, m.Process.Exited)
	c.note(trace.Event{Lane: m.name, Kind: trace.Kill, Text: "killed"})
}

// note adds e to the trace, unless the scenario has ended. It returns the event for further changes.
func (c *cluster) note(e trace.Event) *trace.Event {
	if c.err != nil {
		return &e
	}
	return c.record.add(e)
}
