package main

import (
	"fmt"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
	"github.com/protocluster/workshop/internal/wholewire"
)

// A script is a scene of the parts lab.
type script struct {
	kinds [3][]string // that each member hosts
	setup wholewire.Setup
	play  func(*driver)
}

const (
	n1, n2, n3 = "n1", "n2", "n3"
	watched    = wholewire.Watched

	// slowStep leaves time for a call to arrive. It exceeds the member's MaxStep, which is harmless while the view doesn't change.
	slowStep = time.Second
)

var (
	onlyUsers   = [3][]string{{"user"}, {"user"}, {"user"}}
	onlyWallets = [3][]string{{"wallet"}, {"wallet"}, {"wallet"}}

	scripts = map[wholelab.Part]script{
		wholelab.Kinds: {
			kinds: [3][]string{{"user"}, {"order", "user"}, {"room", "user"}},
			play:  playKinds,
		},
		wholelab.Placement: {
			kinds: [3][]string{{"order", "user"}, {"user"}, {"user"}},
			play:  playPlacement,
		},
		wholelab.Lookup: {
			kinds: [3][]string{{"order", "user"}, {"order", "user"}, {"order", "user"}},
			setup: wholewire.Setup{Idle: wholelab.ShortIdle, TimeToStart: slowStep, Trace: true},
			play:  playLookup,
		},
		wholelab.Lease:    {kinds: onlyUsers, play: playLease},
		wholelab.Failover: {kinds: onlyUsers, play: playFailover},
		wholelab.Eviction: {
			kinds: onlyUsers,
			setup: wholewire.Setup{Idle: wholelab.ShortIdle, TimeToStop: slowStep},
			play:  playEviction,
		},
		wholelab.Wiring: {kinds: onlyUsers, play: playWiring},
		wholelab.Request: {
			kinds: [3][]string{{"order"}, {"user"}, {"user"}},
			setup: wholewire.Setup{Trace: true},
			play:  playRequest,
		},
	}
)

// numbered returns the identities of a kind from 1 to n.
func numbered(kind string, n int) (ids []string) {
	for i := range n {
		ids = append(ids, fmt.Sprint(kind, "/", i+1))
	}
	return ids
}

// warmUp starts members, and calls the given identities. With a few dozen, it also waits for every member's gate.
func (d *driver) warmUp(members []string, ids ...string) {
	d.launch(members...)
	d.nextPhase(wholelab.WarmUp, "")

	// The first call goes alone, because a hundred calls in an endless loop would leave a member no time to report it.
	for _, batch := range [][]string{ids[:1], ids[1:]} {
		d.call(n1, batch...)
		d.finishCalls()
	}
}

// playKinds makes each member call every kind, and one that no member hosts.
func playKinds(d *driver) {
	d.launch(wholelab.Members...)
	d.nextPhase(wholelab.WarmUp, "")
	d.nextPhase(wholelab.Trial, "")
	for _, name := range wholelab.Members {
		d.call(name, "order/1", "room/1", "user/1", wholewire.Ghost)
	}
	d.finishCalls()
}

// playPlacement calls the same identities before and after a join, from different members.
func playPlacement(d *driver) {
	ids := append(numbered("user", 100), numbered("order", 10)...)
	d.warmUp([]string{n1, n2}, ids...)

	d.nextPhase(wholelab.Trial, n3)
	d.launch(n3)
	d.call(n2, ids...)
	d.finishCalls()
}

// playLookup sends 20 calls during one slow start, whose first caller gives up. It calls again once the actor has stopped.
func playLookup(d *driver) {
	d.warmUp(wholelab.Members, append(numbered("user", 15), numbered("order", 15)...)...)

	d.nextPhase(wholelab.Trial, "")
	d.stream(n1, []string{watched}, 1, 0, slowStep/2)
	d.waitUpTo(slowStep, has(wholewire.Starting))
	for i := range 19 {
		d.call(wholelab.Members[i%len(wholelab.Members)], watched)
	}
	d.finishCalls()

	d.nextPhase(wholelab.Aftermath, "")
	d.waitUpTo(wholelab.Overdue, has(wholewire.Stopping))
	d.call(n1, watched)
	d.finishCalls()
}

// playLease pauses the host until it has been replaced. It then wakes up to an old answer from the registry, and to its own callers.
func playLease(d *driver) {
	const calls = 10
	d.warmUp(wholelab.Members, watched)

	host, others := d.host()
	d.nextPhase(wholelab.Trial, host)
	d.injectFault(host, wholewire.Pause, wholewire.Paused)
	d.drop(others[0], host, 2)
	d.call(others[0], watched)
	d.finishCalls()

	d.injectFault(host, wholewire.Resume, wholewire.Resumed)
	d.stream(host, []string{watched}, calls, 0, time.Second)
	d.waitUpTo(2*time.Second, func(events wholelab.Events) bool { return len(events.On(host).Of(wholewire.Called)) == calls })
}

// playFailover drops the host from the view while its own callers still reach it. Another member is killed just afterward, so that
// the last one takes over from both, in two views.
func playFailover(d *driver) {
	users := append(numbered("user", 59), watched) // enough that each of the others is the next owner of some
	d.warmUp(wholelab.Members, users...)

	host, others := d.host()
	survivor, victim := others[0], others[1]
	d.nextPhase(wholelab.Trial, host)
	d.injectFault(host, wholewire.Cut, wholewire.CutOff)
	d.stream(host, d.hostedBy(host), 500, 20*time.Millisecond, 200*time.Millisecond)
	d.drop(survivor, host, 2)
	if d.err == nil {
		d.kill(victim)
	}
	d.drop(survivor, victim, 1)
	d.call(survivor, users...)
	d.finishCalls()

	// Let an overlap run its course, which is one lease if the old host checks its own.
	for range 8 {
		before := len(d.record.Events.On(host).Of(wholewire.Answered))
		d.waitUpTo(400*time.Millisecond, func(wholelab.Events) bool { return false })
		if len(d.record.Events.On(host).Of(wholewire.Answered)) == before {
			break
		}
	}
}

// playEviction lets all users but one go idle, and calls one of them while it is stopping.
func playEviction(d *driver) {
	const sweepSlack = 500 * time.Millisecond
	d.warmUp(wholelab.Members, numbered("user", 29)...)
	d.call(n1, watched)
	d.finishCalls()

	d.nextPhase(wholelab.Trial, "")
	d.stream(n1, []string{wholelab.Regular}, 15, 200*time.Millisecond, time.Second)
	if !d.waitUpTo(wholelab.Overdue+sweepSlack, has(wholewire.Stopping)) {
		return
	}
	for _, name := range wholelab.Members {
		d.call(name, watched)
	}
	d.finishCalls()

	d.waitUpTo(wholelab.Overdue+sweepSlack, func(wholelab.Events) bool {
		return len(d.record.Events.Of(wholewire.Stopping)) == len(d.record.Events.Of(wholewire.Starting))
	})
}

// playWiring kills a host while its actors are in the middle of a message. Those calls have an unknown outcome, and must not be
// retried. The calls that follow are not delivered, and must be.
func playWiring(d *driver) {
	const interrupted = 5
	d.warmUp(wholelab.Members, append(numbered("user", 59), watched)...) // enough that every member hosts five

	host, others := d.host()
	caller := others[0]
	users := d.hostedBy(host)
	users = users[:min(len(users), interrupted)]
	d.nextPhase(wholelab.Trial, host)
	d.injectFault(host, wholewire.Freeze, wholewire.Frozen)
	d.stream(caller, users, len(users), 0, responseLimit+2*callLimit)
	d.waitUpTo(callLimit, func(events wholelab.Events) bool { return len(events.Of(wholewire.Answered)) >= len(users) })

	if d.err == nil {
		d.kill(host)
	}
	d.call(caller, users...)
	d.drop(caller, host, 2)
	d.finishCalls()

	// A call that is being retried needs one more attempt.
	d.waitUpTo(progressLimit, func(events wholelab.Events) bool { return len(events.Of(wholewire.Called)) == 2*len(users) })
}

// playRequest makes a first call from a member that hosts no users.
func playRequest(d *driver) {
	d.warmUp(wholelab.Members, numbered("user", 30)...)
	d.nextPhase(wholelab.Trial, n1)
	d.call(n1, watched)
	d.finishCalls()
}

// has returns the condition that the watched identity has an event of the given kind.
func has(kind wholewire.Kind) func(wholelab.Events) bool {
	return func(events wholelab.Events) bool { return len(events.About(watched).Of(kind)) > 0 }
}
