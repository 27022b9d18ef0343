package main

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
	"github.com/protocluster/workshop/internal/trace"
	"github.com/protocluster/workshop/internal/wholewire"
)

const (
	// maxFailures is how often a request may fail on healthy members before the code counts as never serving.
	maxFailures = 10
	// hangLimit is how long Ada waits for one thing before the members look for a call that hangs.
	hangLimit = 4 * time.Second
	// scenarioLimit ends a scenario without a verdict.
	scenarioLimit = time.Minute
)

var errTimeout = errors.New("the scenario did not finish within a minute, so the machine may be overloaded")

// A client is Ada. She sends one request at a time, so she always knows the right balance.
type client struct {
	*driver

	site     site
	members  []string // those that have not been replaced
	suspects string   // a call counts as a hang only if its place contains this text
	deadline time.Time

	ledger ledger
	trace  *tracer
	traced int    // the number of events that trace has seen
	owner  string // the member that served the latest deposit

	requests int
	replies  map[int]wholewire.Event // by request

	// These are the evidence for the findings that either the lease or the member may have caused.
	staleRead, refusal *request
}

// A site is a kind of cluster in which Ada plays her scenarios.
type site interface {
	// open starts the client's members, and waits until they agree on a view.
	open()
	// remove removes a member that is no longer among them from the registry, and waits until the others use the new view.
	remove(old string)
	// readBack checks the balance after a deposit, if the members offer reads.
	readBack()
}

// newClient returns a client that lacks only its site.
func newClient(d *driver, members ...string) *client {
	return &client{
		driver: d, members: slices.Clone(members), deadline: time.Now().Add(scenarioLimit),
		trace: newTracer(), replies: map[int]wholewire.Event{},
	}
}

// await waits until done returns true, or the scenario can't continue.
func (c *client) await(done func() bool) {
	for c.err == nil && !c.within(hangLimit, done) {
		for name := range c.live {
			c.tell(name, wholewire.Command{Verb: wholewire.Inspect, Place: c.suspects})
		}
	}
}

// within waits for at most limit, and reports whether done has returned true.
func (c *client) within(limit time.Duration, done func() bool) bool {
	if time.Now().After(c.deadline) {
		c.fail(errTimeout)
	}
	return c.waitUpTo(limit, func(wholelab.Events) bool {
		c.catchUp()
		return c.err != nil || done()
	})
}

// idle waits for one poll.
func (c *client) idle() { c.within(pollInterval, func() bool { return false }) }

// catchUp handles the events that have arrived since its last call.
func (c *client) catchUp() {
	for _, e := range c.record.Events[c.traced:] {
		c.trace.observe(e)
		switch e.Kind {
		case wholewire.Replied:
			c.replies[e.Request] = e
		case wholewire.Stuck:
			c.fail(explainHang(e))
		}
	}
	c.traced = len(c.record.Events)
}

// hasReported reports whether a member has had an event of the given kind.
func (c *client) hasReported(member string, kind wholewire.Kind) bool {
	return len(c.record.Events.On(member).Of(kind)) > 0
}

// note adds e to the trace, unless the scenario has ended. It returns the event for further changes.
func (c *client) note(e trace.Event) *trace.Event {
	if c.err != nil {
		return &e
	}
	return c.trace.add(time.Now(), e)
}

// killOwner kills the owner, and waits until it has been replaced.
func (c *client) killOwner() {
	if c.err == nil {
		c.kill(c.owner)
	}
	c.note(trace.Event{Lane: c.owner, Kind: trace.Kill, Text: "killed"})
	c.replace(c.owner)
}

// replace waits until the other members have taken over from old.
func (c *client) replace(old string) {
	if c.err == nil {
		c.members = slices.DeleteFunc(c.members, func(name string) bool { return name == old })
		c.site.remove(old)
	}
}

func (c *client) resume(member string) {
	c.note(trace.Event{Lane: member, Kind: trace.Recover, Text: "resumes"})
	c.tell(member, wholewire.Command{Verb: wholewire.Resume})
}

// A request is one attempt to have a member serve a command.
type request struct {
	to             string
	number         int
	reply          wholewire.Event
	sent, received *trace.Event
}

// depositOf returns the deposit of an amount. A scenario has only one, so sending it again is a retry.
func depositOf(amount int64) wholewire.Command {
	return wholewire.Command{Verb: wholewire.Deposit, DepositID: fmt.Sprint("deposit-", amount), Amount: amount}
}

// deposit makes a deposit and audits the reply.
func (c *client) deposit(amount int64) {
	r := c.insist(depositOf(amount), c.members...)
	if c.err != nil {
		return
	}

	c.owner = r.reply.Host
	if beforeAnyFault := c.ledger.total == 0; beforeAnyFault && r.reply.Balance == 0 {
		r.received.Key = "Wrong balance"
		c.fail(&fatal{
			Harm: wallet.Wrong, Summary: "wrong balance", Tasks: []wallet.Task{{Exercise: wallet.WalletExercise}},
			Detail: fmt.Sprintf("%s answers Ada's first deposit with $0. Deposit must return the balance after the deposit.", c.owner),
		})
	}
	c.ledger.acknowledge(amount)
	c.audit(r)
	c.site.readBack()
}

// loseReply makes a deposit, and ignores the reply.
func (c *client) loseReply(amount int64) {
	r := c.insist(depositOf(amount), c.owner)
	r.received.Lost = true
	r.received.Key = "Lost reply"
}

// audit checks the balance in a successful reply.
func (c *client) audit(r *request) {
	if c.err == nil && c.ledger.audit(r.reply.Host, r.reply.Balance) {
		r.received.Key = "Wrong balance"
	}
}

// insist sends a command to the members in turn, until one of them serves it or is paused in it.
func (c *client) insist(command wholewire.Command, members ...string) *request {
	for failures := 0; ; c.idle() {
		var round []*request
		for _, member := range members {
			r := c.send(member, command)
			isPaused := func() bool { return c.hasReported(member, wholewire.Paused) }
			c.await(func() bool { return c.hasReply(r) || isPaused() })
			if c.err != nil || isPaused() {
				return r
			}

			c.receive(r)
			if r.reply.Error == "" {
				return r
			}
			r.hide()
			round = append(round, r)
		}

		// On a slow machine, a correct lease expires. Only failures without that excuse count.
		if !slices.ContainsFunc(round, func(r *request) bool { return !r.reply.Healthy }) {
			failures++
		}
		if failures == maxFailures {
			c.giveUp(round)
		}
	}
}

// giveUp ends the scenario because of the failed requests in round.
func (c *client) giveUp(round []*request) {
	r := round[max(0, slices.IndexFunc(round, func(r *request) bool { return !r.reply.Refused }))]
	r.sent.Routine = false
	r.received.Routine = false
	r.received.Key = "Last attempt"

	f := &fatal{Harm: wallet.Refuses, Summary: "never serves"}
	if r.reply.Refused {
		c.refusal = r
		f.Detail = fmt.Sprintf("Ada's request %q gets only ErrNotServing, although the heartbeats are answered in time.", r.sent.Text)
	} else {
		f.Detail = fmt.Sprintf("Ada's request %q keeps failing, although Consul works. %s returns %q.",
			r.sent.Text, r.reply.Host, r.reply.Error)
		f.Tasks = []wallet.Task{{Exercise: wallet.WalletExercise}}
		if !c.hasReported(r.reply.Host, wholewire.Activated) { // the error can't be the wallet's
			f.Detail += " It never activated the wallet. A member that may not serve must return ErrNotServing."
			f.Tasks = []wallet.Task{{Exercise: wallet.MemberExercise}}
		}
	}
	c.fail(f)
}

func (c *client) send(member string, command wholewire.Command) *request {
	c.requests++
	command.Request = c.requests
	c.tell(member, command)

	text := map[wholewire.Verb]string{
		wholewire.Deposit: fmt.Sprint("deposit $", command.Amount),
		wholewire.Balance: "balance?",
		wholewire.Reload:  "reload",
	}[command.Verb]
	r := &request{to: member, number: command.Request, received: new(trace.Event)}
	r.sent = c.note(trace.Event{Lane: clientLane, To: member, Kind: trace.Message, Call: r.number, Text: text})
	return r
}

func (c *client) hasReply(r *request) bool {
	_, ok := c.replies[r.number]
	return ok
}

func (c *client) receive(r *request) {
	c.await(func() bool { return c.hasReply(r) })
	r.reply = c.replies[r.number]

	e := trace.Event{Lane: r.to, To: clientLane, Kind: trace.Message, Call: r.number, Text: fmt.Sprint("$", r.reply.Balance)}
	switch {
	case r.reply.Refused:
		e.Text = "not serving"
	case r.reply.Error != "":
		e.Text = "failed: " + r.reply.Error
		e.Failed = true
	}
	r.received = c.note(e)
}

// hide marks r as background traffic in the trace, unless it is a key step or got no reply.
func (r *request) hide() {
	if r.received.Key == "" && r.reply.Kind == wholewire.Replied {
		r.sent.Routine = true
		r.received.Routine = true
	}
}
