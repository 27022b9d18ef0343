package instants_test

import (
	"errors"
	"fmt"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// A call is the record of one message.
type call struct {
	id       cluster.Identity
	oneWay   bool
	then     string // what its handler does after replying
	previous *call  // the one before it in its burst, or nil

	interruptible bool // its outcome may be unknown, unless it is retried

	runs    int
	early   bool // it ran, and then the previous one did
	err     error
	excused bool // it was meant to fail, or its node has left
}

func (c *call) String() string {
	return fmt.Sprintf("the call of %v (one-way: %t, then: %q, runs: %d, error: %v)", c.id, c.oneWay, c.then, c.runs, c.err)
}

// callLog numbers the calls of a workload.
type callLog struct {
	*scene
	all []*call // by number
}

func (l *callLog) add(c *call) *number {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = append(l.all, c)
	return wrapperspb.Int64(int64(len(l.all) - 1))
}

func (l *callLog) call(n *number) *call {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.all[n.GetValue()]
}

// ran counts a run of the given call, and returns it.
func (l *callLog) ran(n *number) *call {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := l.all[n.GetValue()]
	c.runs++
	for _, next := range l.all {
		if next.previous == c && next.runs > 0 && c.runs == 1 {
			next.early = true
		}
	}
	return c
}

func (l *callLog) returned(c *call, from *cluster.Cluster, err error) {
	l.locked(func() { c.err, c.excused = err, l.excuses(from, err) || c.then == "fail" })
}

// saved returns how often each call is in the ledgers.
func (l *callLog) saved(t *testing.T) map[int64]int {
	t.Helper()
	times := make(map[int64]int)
	for i := range identities {
		for _, n := range l.ledger(t, l.id(i)) {
			times[n]++
		}
	}
	return times
}

// checkOutcomes checks that no call has failed without a reason, and that its result says whether it took effect.
func (l *callLog) checkOutcomes(t *testing.T) {
	t.Helper()
	var saved map[int64]int
	if l.sort.isDurable() {
		saved = l.saved(t)
	}
	l.mu.Lock()
	defer l.mu.Unlock()

	for n, c := range l.all {
		effects := c.runs
		if l.sort.isDurable() {
			effects = saved[int64(n)]
		}
		retried := l.sort.isDurable() && !c.oneWay
		mayBeLost := (l.event == kill || c.interruptible) && !retried
		unsure := errors.Is(c.err, actor.ErrUnknownOutcome)
		mayFail := c.excused || unsure && mayBeLost
		mayVanish := c.oneWay && mayBeLost

		switch {
		case effects > 1:
			t.Errorf("%v took effect %d times", c, effects)
		case c.err != nil && !unsure && effects > 0:
			t.Errorf("%v took effect although it failed", c)
		case c.err != nil && !mayFail:
			t.Errorf("%v failed", c)
		case c.err == nil && effects == 0 && !mayVanish:
			t.Errorf("%v was lost; dead letters: %v", c, l.reasons(int64(n)))
		case c.early && !l.hasMoved(c.id):
			t.Errorf("%v overtook %v", c, c.previous)
		}
	}
}

// reasons returns why the message with the number n became a dead letter. It requires s.mu to be held.
func (s *scene) reasons(n int64) (reasons []error) {
	for _, letter := range s.letters {
		if m, ok := letter.Message.(*number); !ok || m.GetValue() == n {
			reasons = append(reasons, letter.Reason)
		}
	}
	return reasons
}
