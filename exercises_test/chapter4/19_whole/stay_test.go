package whole_test

import (
	"slices"
	"time"

	whole "github.com/protocluster/workshop/chapters/chapter4/19_whole"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// The users of [world.stay], numbered from 1 in this order.
const (
	activeUsers   = 15 // are called throughout the change
	inactiveUsers = 30 // have been evicted before it, and are called once during it
	allUsers      = activeUsers + inactiveUsers
)

// stay lets one member join or crash in a settled cluster, and checks that the others' identities don't notice.
func (w *world) stay() {
	w.steps = story.InTurn(w.story, brief, anyStep, brief, brief, brief) // slow steps excuse a second of delay
	members := w.cluster(story.InTurn(w.story, 1, 2, 2, 3, 3, 4, 4, 5))
	if w.oneIn(2) { // an earlier fault must leave no mark
		pick(w, members...).suffer(noRegistry, 2*whole.Silence)
		w.wait(2 * recovery)
	}

	before := w.await(members[0].census(allUsers)...)
	w.wait(recovery)
	members[0].calls(10, series{first: 200, step: 1, pause: moment, timeout: patient}) // are evicted soon after the change
	w.settle(20 * time.Second)
	copy(before, w.await(members[0].census(activeUsers)...))

	changed := pick(w, before...).actor.host
	changed.awaitBeat()
	if story.InTurn(w.story, "joins", "crashes") == "joins" {
		changed = w.start(pick(w, w.down()...), pick(w, changed.kinds, w.anyKinds())...)
	} else {
		changed.crash()
		members = w.live()
	}
	during := w.callUntilSettled(members)

	for i, after := range w.await(members[0].census(allUsers)...) {
		old := before[i].actor
		calls := w.await(during[i]...)
		if old.host == changed || after.actor.host == changed {
			continue
		}
		for _, c := range calls {
			if i < activeUsers {
				w.require(c.actor.host == old.host, rehashed, "%s moved from %s to %s.", c.id, old.host, c.actor.host)
				w.require(c.actor == old, unaffected, "%s lost its activation on %s.", c.id, old.host)
			}
			w.require(c.waited <= prompt, unaffected, "%s didn't have to leave %s, but %s waited for %.1fs.",
				c.id, old.host, message(c.number), c.waited.Seconds())
		}
	}
}

// callUntilSettled calls the active users in turn, and the inactive ones mostly when a view has just arrived.
// It returns the calls to each user.
func (w *world) callUntilSettled(callers []*process) (calls [allUsers][]*call) {
	const ticks = 150
	callUser := func(i int) { calls[i] = append(calls[i], pick(w, callers...).call(user(1+i), patient)) }

	nextInactive := activeUsers
	for i := range ticks {
		w.wait(recovery / ticks)
		callUser(i % activeUsers)

		isDue := i%10 == 0 || slices.ContainsFunc(callers, (*process).hasNewView)
		if isDue && nextInactive < allUsers {
			callUser(nextInactive)
			nextInactive++
		}
	}
	return calls
}
