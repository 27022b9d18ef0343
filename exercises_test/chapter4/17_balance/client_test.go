package balance_test

import (
	"fmt"

	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/internal/trace"
)

const (
	amount      = 10
	maxAttempts = 3
)

// An exchange is a client's request, and what came of it.
type exchange struct {
	Command
	Reply

	node       *node
	storeCalls int
}

// request sends c to n, judges the reply, and reports whether n served the request.
func (w *World) request(n *node, c Command) bool {
	text, x := "balance?", exchange{Command: c, node: n}
	if c.Method == deposit {
		text = fmt.Sprintf("%s +%d", c.ID, c.Amount)
	}
	w.note(story.Message("client", n.Name, text), "")
	w.locked(func() { w.store.calls, w.store.reading = 0, c.Method == read })
	x.Reply = w.call(n, c)
	w.locked(func() { x.storeCalls, w.store.reading = w.store.calls, false })
	reply := w.noteReply(x)
	if f := w.judge(x); f != nil {
		w.amend(reply, func(e *trace.Event) { e.Cause, e.Key = true, "Wrong reply" })
		w.fail(*f)
	}
	if n.warm = x.Err == ""; n.warm && c.Method == deposit {
		w.total, w.lastSaved = w.total+c.Amount, reply
	}
	n.served = n.served || n.warm
	w.advance(tick)
	return x.Err == ""
}

func (w *World) noteReply(x exchange) int {
	name, subject := x.node.Name, "a request for the balance"
	if x.Method == deposit {
		subject = "deposit " + x.ID
	}
	e := story.Message(name, "client", fmt.Sprint("balance ", x.Balance))
	var row string
	switch {
	case x.NotServing:
		e.Text, e.Failed, row = "not serving", true, fmt.Sprintf("%s refuses %s", name, subject)
	case x.Err != "":
		e.Text, e.Failed, row = "error: "+x.Err, true, fmt.Sprintf("%s fails %s: %s", name, subject, x.Err)
	case x.Method == deposit:
		e.Text, row = "ok, "+e.Text, fmt.Sprintf("%s acknowledges %s: %s", name, subject, e.Text)
	default:
		row = fmt.Sprintf("%s answers %s: %d", name, subject, x.Balance)
	}
	return w.note(e, row)
}

// read asks n for the balance.
func (w *World) read(n *node) bool { return w.request(n, Command{Method: read}) }

func (w *World) newDeposit() Command {
	w.deposits, w.offered = w.deposits+1, w.offered+amount
	return Command{Method: deposit, ID: fmt.Sprint("d", w.deposits), Amount: amount}
}

// deposit sends a new deposit to n. If that fails, it retries with the owner.
func (w *World) deposit(n *node) {
	if c := w.newDeposit(); !w.request(n, c) {
		w.retry(c)
	}
}

func (w *World) retry(c Command) {
	for range maxAttempts {
		if w.request(w.owner(), c) {
			return
		}
	}
}

// depositUntilWrite sends a new deposit to n, which is held just before it writes to the store. The function finish
// lets n continue, and returns its reply. Unless the client gets an acknowledgment, it should retry c with the next owner.
func (w *World) depositUntilWrite(n *node) (c Command, finish func() Reply) {
	c = w.newDeposit()
	var reply Reply
	held, release, done := make(chan struct{}), make(chan struct{}), make(chan struct{})
	w.locked(func() { w.store.hold = func() { close(held); <-release } })
	w.note(story.Message("client", n.Name, fmt.Sprintf("%s +%d", c.ID, c.Amount)), fmt.Sprintf("%s begins deposit %s", n.Name, c.ID))
	go func() {
		defer story.Done(done)
		var err error
		if reply, err = n.do(c); err != nil {
			reply.Err = err.Error()
		}
	}()
	select {
	case <-held:
	case <-done:
		w.locked(func() { w.store.hold = nil })
	}
	n.warm = false
	return c, func() Reply { close(release); <-done; return reply }
}
