// Package stalls_test moves grains while their store is failing and their senders keep sending. It checks that each grain saves
// each sender's messages once and in order, that it loses at most the message in hand, and that Leave and the log tell the truth.
package stalls_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A setting is a kind of grain, and what happens to its store.
type setting struct {
	trouble   trouble
	eventual  bool
	reminders bool
}

// lossInAJoin returns how many messages a grain may lose if it is stalled throughout a join.
func (in setting) lossInAJoin() int {
	if in.eventual { // its new owner doesn't wait for the save
		return 1
	}
	return 0
}

// forEachSetting runs f in a scene for each setting. Outside the soak, it runs only the given one.
func forEachSetting(t *testing.T, short setting, f func(t *testing.T, s *scene, in setting), opts ...cluster.KindOption) {
	t.Helper()
	var all []setting
	for _, what := range []trouble{outage, lock, silence} {
		all = append(all, setting{what, false, false}, setting{what, false, true}, setting{what, true, false}, setting{what, true, true})
	}
	if !soak.Long() {
		all = []setting{short}
	}

	for _, in := range all {
		t.Run(fmt.Sprintf("%s,eventual=%t,reminders=%t", in.trouble, in.eventual, in.reminders), func(t *testing.T) {
			opts := opts
			if in.eventual {
				opts = append([]cluster.KindOption{cluster.Eventual()}, opts...)
			}
			play(t, in.reminders, opts, func(t *testing.T, s *scene) { f(t, s, in) })
		})
	}
}

// stall makes the store fail for the given time, while the first member and the client are sending.
func (s *scene) stall(what trouble, d time.Duration) {
	s.cause(what)
	s.keepSending(0)
	s.keepSending(client)
	testkit.Advance(d)
}

// The new owner of an eventual grain loses patience after ten seconds, when the old one may be in the middle of a store call.
func TestJoin_KeepsTheOrder(t *testing.T) {
	for _, lasts := range []time.Duration{3 * time.Second, 10700 * time.Millisecond, 20 * time.Second} {
		t.Run(lasts.String(), func(t *testing.T) {
			forEachSetting(t, setting{trouble: silence, eventual: true}, func(t *testing.T, s *scene, in setting) {
				s.stall(in.trouble, 5400*time.Millisecond)
				s.Add()
				testkit.Advance(lasts)
				s.repair()
				s.check(t, in.lossInAJoin())
			})
		})
	}
}

// Without any message for the new owner, nothing makes the old one give up its save.
func TestJoin_KeepsTheOrderThroughASendersPause(t *testing.T) {
	forEachSetting(t, setting{trouble: outage, eventual: true}, func(t *testing.T, s *scene, in setting) {
		s.stall(in.trouble, 5*time.Second)
		s.stopSending()
		s.Add()
		testkit.Advance(time.Minute)
		s.keepSending(client)
		testkit.Advance(3 * time.Second)
		s.repair()
		s.check(t, in.lossInAJoin())
	})
}

// The older messages are parked, and the newer ones are in the mailbox of a start that succeeds after the view has changed.
func TestJoin_KeepsTheOrderDuringAStart(t *testing.T) {
	forEachSetting(t, setting{trouble: silence, eventual: true}, func(t *testing.T, s *scene, in setting) {
		s.stall(in.trouble, 5*time.Second)
		s.Add()
		testkit.Advance(200 * time.Millisecond)
		s.repair()
		s.check(t, 0)
	}, cluster.WithIdleTimeout(time.Second))
}

func TestLeave_PassesTheBacklogOn(t *testing.T) {
	for name, row := range map[string]struct{ stalled, within time.Duration }{
		"a stalled save":                    {5 * time.Second, 10 * time.Second},
		"a save that outlasts the deadline": {1500 * time.Millisecond, 2 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			forEachSetting(t, setting{trouble: lock, reminders: true}, func(t *testing.T, s *scene, in setting) {
				s.stall(in.trouble, row.stalled)
				err := s.leave(row.within)
				testkit.Advance(5 * time.Second)
				s.repair()
				if lost := s.check(t, 1); lost > 0 {
					assert.ErrorContains(t, err, fmt.Sprintf("lost %d one-way messages", lost))
				}
			})
		})
	}
}

func TestLeave_SucceedsIfTheStoreReturnsInTime(t *testing.T) {
	for _, holdsView := range []bool{false, true} {
		t.Run(fmt.Sprint("view=", holdsView), func(t *testing.T) {
			forEachSetting(t, setting{trouble: outage, reminders: true}, func(t *testing.T, s *scene, in setting) {
				s.stall(in.trouble, 5*time.Second)
				if holdsView {
					s.Agent.Store().Stall()
				}
				time.AfterFunc(5*time.Second, s.repair)
				assert.NoError(t, s.leave(15*time.Second))
				s.check(t, 0)
			})
		})
	}
}

func TestStall_IsNotBlamedOnTheHandler(t *testing.T) {
	forEachSetting(t, setting{trouble: outage}, func(t *testing.T, s *scene, in setting) {
		s.stall(in.trouble, time.Second)
		s.stopSending()
		testkit.Advance(90 * time.Second)
		assert.Contains(t, s.log.String(), "store call failed")
		assert.NotContains(t, s.log.String(), "has not returned")
	})
}
