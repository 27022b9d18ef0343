package remoteask_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	remoteask "github.com/protocluster/workshop/chapters/chapter3/04_remoteask"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// The other tests check the rules one by one. These check them together, and run once the others pass.

var errFull = errors.New("queue full")

// An outcome is a result of Ask that the README allows: a reply, or an error that wraps class and cause.
type outcome struct {
	reply        any
	class, cause error
	read         string // the section that asks for it
}

func (o outcome) matches(a answer) bool {
	if o.class == nil {
		return a == answer{reply: o.reply}
	}
	isBoth := errors.Is(a.err, actor.ErrNotDelivered) && errors.Is(a.err, actor.ErrUnknownOutcome)
	return errors.Is(a.err, o.class) && errors.Is(a.err, o.cause) && !isBoth
}

func (o outcome) String() string {
	if o.class == nil {
		return fmt.Sprintf("the reply %v", o.reply)
	}
	return fmt.Sprintf("an error that wraps %q and %q", o.class, o.cause)
}

// A request is one call of Ask. It is also the message that Ask sends.
type request struct {
	name     string
	ctx      context.Context
	cancel   context.CancelFunc
	proceed  chan error  // send returns what it receives here
	answered chan answer // receives the results of Ask

	sending bool      // send has been called, and hasn't returned
	unsent  bool      // send has failed, or must not be called
	allowed []outcome // empty while Ask must keep waiting
	decided bool      // a reply or Lost has come first, so later ones don't count
	expired bool      // allowed includes the end of ctx

	mu      sync.Mutex
	numbers []uint64 // guarded by mu; one for each call of send
}

func (r *request) String() string { return r.name }

func (r *request) sentAs() []uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.numbers)
}

// model is the README's contract as code. After each step, check compares every call of Ask with it.
type model struct {
	*story.Play
	table   *remoteask.Table
	sent    []*request          // those that have reached send, and for which it hasn't failed
	owners  map[uint64]*request // of the numbers that have reached send
	pending []*request          // those for which Ask hasn't returned
	asked   int
}

func newModel(p *story.Play) *model {
	send := func(number uint64, message any) error {
		r, ok := message.(*request)
		if !ok {
			return errors.New("this is not the message that Ask was given")
		}
		r.mu.Lock()
		r.numbers = append(r.numbers, number)
		r.mu.Unlock()

		select {
		case err := <-r.proceed:
			return err
		case <-p.Ctx.Done():
			return p.Ctx.Err()
		}
	}
	return &model{Play: p, table: remoteask.New(send), owners: map[uint64]*request{}}
}

// ask calls Ask, which stays in send until finishSend is called. A negative timeout means that there is none.
func (m *model) ask(timeout time.Duration) *request {
	m.asked++
	r := &request{name: fmt.Sprint("question ", m.asked), proceed: make(chan error, 1), answered: make(chan answer, 1)}
	if timeout < 0 {
		m.Note("Ask(%v) begins, without a timeout", r)
		r.ctx, r.cancel = context.WithCancel(m.Ctx)
	} else {
		m.Note("Ask(%v) begins, with a timeout of %v", r, timeout)
		r.ctx, r.cancel = context.WithTimeout(m.Ctx, timeout)
	}
	m.pending = append(m.pending, r)
	m.Go(func() {
		reply, err := m.table.Ask(r.ctx, r)
		r.answered <- answer{reply, err}
	})
	story.Advance(0)

	numbers := r.sentAs()
	switch {
	case timeout == 0:
		r.unsent = true
		r.allowed = []outcome{{class: actor.ErrNotDelivered, cause: r.ctx.Err(), read: "requests-that-were-not-sent"}}
		if len(numbers) > 0 {
			m.Fail("requests-that-were-not-sent", nil, nil, "Ask sent %v, although its ctx was already done.", r)
		}
	case len(numbers) == 0:
		if len(r.answered) > 0 {
			m.Implemented((<-r.answered).err)
		}
		m.Fail("requests-that-were-not-sent", nil, nil, "Ask did not pass %v to send.", r)
	default:
		if earlier := m.owners[numbers[0]]; earlier != nil && !earlier.unsent {
			m.Fail("request-numbers", nil, nil, "Ask gave %v the number of %v, whose reply could reach the wrong caller.", r, earlier)
		}
		r.sending, m.owners[numbers[0]], m.sent = true, r, append(m.sent, r)
	}
	return r
}

// finishSend makes the call of send for r return err. A request that has a reply was sent, so its send can't fail.
func (m *model) finishSend(r *request, err error) {
	hasReply := slices.ContainsFunc(r.allowed, func(o outcome) bool { return o.class == nil })
	if !r.sending || err != nil && hasReply {
		return
	}
	m.Note("send(%v) returns %v", r, err)
	r.sending = false
	r.proceed <- err
	if err != nil {
		r.unsent, r.decided = true, true
		r.allowed = append(r.allowed, outcome{class: actor.ErrNotDelivered, cause: err, read: "requests-that-were-not-sent"})
		m.sent = slices.DeleteFunc(m.sent, func(other *request) bool { return other == r })
	}
}

// decide records that o has ended r, unless a reply or Lost came earlier. If its ctx ended during send, Ask may return either.
func (r *request) decide(o outcome) {
	if !r.decided {
		r.allowed, r.decided = append(r.allowed, o), true
	}
}

func (m *model) reply(r *request, reply any) {
	m.Note("Reply(the number of %v, %v)", r, reply)
	m.table.Reply(r.sentAs()[0], reply)
	r.decide(outcome{reply: reply, read: "request-numbers"})
}

func (m *model) lose(reason error) {
	m.Note("Lost(%v)", reason)
	m.table.Lost(reason)
	for _, r := range m.pending {
		r.decide(outcome{class: actor.ErrUnknownOutcome, cause: reason, read: "when-the-node-is-lost"})
	}
}

// check lets Ask react to the last step, and then checks each call and the size of the table.
func (m *model) check() {
	story.Advance(0)
	m.pending = slices.DeleteFunc(m.pending, m.hasReturned)

	undecided := 0
	for _, r := range m.pending {
		if !r.sending && len(r.allowed) == 0 {
			undecided++
		}
	}
	if got := m.table.Waiting(); got < undecided || got > len(m.pending) {
		m.Fail("cleaning-up", got, len(m.pending), "Waiting must return the number of requests that have no result yet.")
	}
}

// hasReturned reports whether Ask has returned for r. It fails the play if that is wrong, or the result is.
func (m *model) hasReturned(r *request) bool {
	if err := r.ctx.Err(); err != nil && !r.unsent && !r.expired {
		r.expired, r.allowed = true, append(r.allowed, outcome{class: actor.ErrUnknownOutcome, cause: err, read: "unknown-outcomes"})
	}
	if len(r.sentAs()) > 1 {
		m.Fail("unknown-outcomes", nil, nil, "Ask passed %v to send again. Only the caller may decide to retry.", r)
	}
	var wanted []string
	for _, o := range r.allowed {
		wanted = append(wanted, o.String())
	}
	want := strings.Join(wanted, ", or ")

	if len(r.answered) == 0 {
		if len(r.allowed) > 0 && !r.sending {
			m.Fail(r.allowed[0].read, "it is still waiting", want, "Ask(%v) should have returned.", r)
		}
		return false
	}
	switch got := <-r.answered; {
	case len(r.allowed) == 0:
		m.Fail("request-numbers", got, "it keeps waiting", "Ask(%v) returned, although nothing had ended that request.", r)
	case !slices.ContainsFunc(r.allowed, func(o outcome) bool { return o.matches(got) }):
		m.Fail(r.allowed[0].read, got, want, "Ask(%v) returned the wrong result.", r)
	}
	return true
}

func TestTable_FollowsAllRules(t *testing.T) {
	replies := []any{"yes", "no", nil, errors.New("a reply that is an error")}
	reasons := []error{errors.New("connection reset"), errors.New("node n2 is lost"), context.Canceled}
	story.Model(t, 20, "In any sequence of calls, your code does what the README says.", func(p *story.Play) []story.Move {
		m, other := newModel(p), newModel(p)
		timeout := func() time.Duration { return story.Pick(p, -1, time.Second, -1, time.Minute, 0) }
		sendResult := func() error { return story.Pick(p, nil, errFull, nil) }
		// recent calls f with one of the last requests, if there are any.
		recent := func(requests []*request, f func(r *request)) {
			if len(requests) > 0 {
				f(requests[max(0, len(requests)-story.Pick(p, 1, 2, 3, 4, 9, 99))])
			}
		}

		moves := []story.Move{
			{Weight: 5, Do: func() { m.finishSend(m.ask(timeout()), sendResult()) }},
			{Weight: 2, Do: func() { m.ask(timeout()) }},
			{Weight: 3, Do: func() { recent(m.pending, func(r *request) { m.finishSend(r, sendResult()) }) }},
			{Weight: 5, Do: func() { recent(m.sent, func(r *request) { m.reply(r, story.Pick(p, replies...)) }) }},
			{Weight: 2, Do: func() { recent(m.pending, func(r *request) { p.Note("the caller cancels %v", r); r.cancel() }) }},
			{Weight: 1, Do: func() { m.lose(story.Pick(p, reasons...)) }},
			{Weight: 1, Do: func() { d := story.Pick(p, 2*time.Second, 25*time.Hour); p.Note("%v pass", d); story.Advance(d) }},
			{Weight: 1, Do: func() { p.Note("the test switches to its other Table"); m, other = other, m }},
		}
		for i, move := range moves {
			moves[i].Do = func() { move.Do(); m.check(); other.check() }
		}
		return moves
	})
}

func TestTable_HasNoSizeLimit(t *testing.T) {
	advice := story.Failure{Lesson: "Check for a fixed limit, and for code that only large inputs reach."}
	story.Script(t, "The rules hold for thousands of pending requests.", advice, func(p *story.Play) {
		const many = 2100
		m := newModel(p)
		p.Repeat(many, func(int) { m.finishSend(m.ask(-1), nil) })
		m.check()
		p.Repeat(many/2, func(i int) { m.reply(m.sent[2*i], i) })
		m.check()
		m.lose(errors.New("connection reset"))
		m.check()
	})
}
