package piggyback_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/piggyback"
)

// A world is one receiver, the messages that are posted to it, and their notifications. A notification may arrive at any time after its
// message was saved, any number of times.
type world struct {
	writer   uint64 // of the receiver's latest change; a counter stands in for the random numbers
	messages [3]message
	guard    piggyback.Guard // of the receiver's current activation
}

type message struct {
	stage     stage
	checked   uint64 // zero unless the check found an empty inbox
	attempted bool
}

type stage int

const (
	unsent  stage = iota
	checked       // the sender's transaction has not committed yet
	saved
	consumed
)

// follows has the message that each one's sender has posted before it, or -1. The last has another sender.
var follows = [...]int{-1, 0, -1}

const maxChanges = 5

// A bug leaves out one of the duties that the package gives its callers.
type bug string

const (
	trustsLoad     bug = "a new activation trusts the change that it loads"
	trustsRead     bug = "a read of the inbox is not reported"
	forgetsAdmit   bug = "a copy of the guard admits the message"
	ignoresBacklog bug = "the check ignores earlier messages"
	repeatAnswers  bug = "a repeated save answers the check"
)

// next calls visit with each world that one event leads to, and returns a description of any violation.
func (w world) next(b bug, visit func(world)) (violation string) {
	restarted := world{writer: w.writer, messages: w.messages}
	if b == trustsLoad {
		restarted.guard.Saved(w.writer)
	}
	visit(restarted)
	visit(w.afterSave())
	for i, m := range w.messages {
		v := w
		switch mayPost := follows[i] < 0 || w.messages[follows[i]].stage >= saved; {
		case m.stage == unsent && mayPost:
			if v.messages[i].stage = checked; w.inboxIsEmpty() || b == ignoresBacklog {
				v.messages[i].checked = w.writer
			}
		case m.stage == checked:
			v.messages[i].stage = saved
		case m.stage == saved && w.isFirst(i): // a read
			if b != trustsRead {
				v.guard.Distrust()
			}
			v.attempt(i, visit)
			continue
		case m.stage == consumed && b == repeatAnswers && w.inboxIsEmpty():
			v.messages[i].checked = w.writer
		}
		visit(v)
	}
	return w.notify(b, visit)
}

// notification is like next for the arrival of a notification that carries a message.
func (w world) notify(b bug, visit func(world)) (violation string) {
	for i, m := range w.messages {
		v := w
		if m.stage < saved || !v.guard.Admit(m.checked) {
			continue
		}
		if m.attempted || !w.isFirst(i) {
			return fmt.Sprintf("message %d is admitted in %+v", i, w)
		}
		if b == forgetsAdmit {
			v.guard = w.guard
		}
		v.attempt(i, visit)
	}
	return ""
}

// attempt visits the worlds in which the handler of message i has failed, and has succeeded.
func (w world) attempt(i int, visit func(world)) {
	w.messages[i].attempted = true
	visit(w)
	w.messages[i].stage = consumed
	visit(w.afterSave())
}

func (w world) afterSave() world {
	w.writer++
	w.guard.Saved(w.writer)
	return w
}

func (w world) inboxIsEmpty() bool {
	for _, m := range w.messages {
		if m.stage == saved {
			return false
		}
	}
	return true
}

func (w world) isFirst(i int) bool { return follows[i] < 0 || w.messages[follows[i]].stage == consumed }

// explore visits every world, and returns the first violation.
func explore(b bug) (violation string) {
	seen, queue := map[world]bool{{}: true}, []world{{}}
	for ; len(queue) > 0 && violation == ""; queue = queue[1:] {
		violation = queue[0].next(b, func(w world) {
			if w.writer <= maxChanges && !seen[w] {
				seen[w], queue = true, append(queue, w)
			}
		})
	}
	return violation
}

func TestGuard_AdmitsOnlyNewMessagesInOrder(t *testing.T) {
	assert.Empty(t, explore(""))
	for _, b := range []bug{trustsLoad, trustsRead, forgetsAdmit, ignoresBacklog, repeatAnswers} {
		assert.NotEmpty(t, explore(b), "no violation although %s", b)
	}
}

func TestGuard_AdmitsOnlyItsLatestChanges(t *testing.T) {
	for checked, want := range map[uint64]bool{0: false, 7: false, 3: true, 5: true, 6: false} {
		var g piggyback.Guard
		for _, writer := range []uint64{7, 3, 5} {
			g.Saved(writer)
		}
		assert.Equal(t, want, g.Admit(checked), "writer %d", checked)
	}
}
