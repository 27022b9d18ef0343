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
	play  func(*stage)
}

const (
	n1, n2, n3 = "n1", "n2", "n3"
	watched    = wholewire.Watched

	// slowStep leaves time for a call to arrive. It exceeds the member's MaxStep, which is harmless while the view doesn't change.
	slowStep = time.Second
)

var (
	onlyUsers = [3][]string{{"user"}, {"user"}, {"user"}}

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
func (s *stage) warmUp(members []string, ids ...string) {
	s.launch(members...)
	s.act(wholelab.WarmUp, "")

	// The first call goes alone, because a hundred calls in an endless loop would leave a member no time to report it.
	for _, batch := range [][]string{ids[:1], ids[1:]} {
		s.call(n1, batch...)
		s.finishCalls()
	}
}

// playKinds makes each member call every kind, and one that no member hosts.
func playKinds(s *stage) {
	s.launch(wholelab.Members...)
	s.act(wholelab.WarmUp, "")
	s.act(wholelab.Trial, "")
	for _, name := range wholelab.Members {
		s.call(name, "order/1", "room/1", "user/1", wholewire.Ghost)
	}
	s.finishCalls()
}

// playPlacement calls the same identities before and after a join, from different members.
func playPlacement(s *stage) {
	ids := append(numbered("user", 100), numbered("order", 10)...)
	s.warmUp([]string{n1, n2}, ids...)

	s.act(wholelab.Trial, n3)
	s.launch(n3)
	s.call(n2, ids...)
	s.finishCalls()
}

// playLookup sends 20 calls during one slow start, whose first caller gives up. It calls again once the actor has stopped.
func playLookup(s *stage) {
	s.warmUp(wholelab.Members, append(numbered("user", 15), numbered("order", 15)...)...)

	s.act(wholelab.Trial, "")
	s.stream(n1, []string{watched}, 1, 0, slowStep/2)
	s.allow(slowStep, has(wholewire.Starting))
	for i := range 19 {
		s.call(wholelab.Members[i%len(wholelab.Members)], watched)
	}
	s.finishCalls()

	s.act(wholelab.Aftermath, "")
	s.allow(wholelab.Overdue, has(wholewire.Stopping))
	s.call(n1, watched)
	s.finishCalls()
}

// playLease pauses the host until it has been replaced. It then wakes up to an old answer from the registry, and to its own callers.
func playLease(s *stage) {
	const calls = 10
	s.warmUp(wholelab.Members, watched)

	host, others := s.host()
	s.act(wholelab.Trial, host)
	s.strike(host, wholewire.Pause, wholewire.Paused)
	s.drop(others[0], host, 2)
	s.call(others[0], watched)
	s.finishCalls()

	s.strike(host, wholewire.Resume, wholewire.Resumed)
	s.stream(host, []string{watched}, calls, 0, time.Second)
	s.allow(2*time.Second, func(events wholelab.Events) bool { return len(events.On(host).Of(wholewire.Called)) == calls })
}

// playFailover drops the host from the view while its own callers still reach it. Another member is killed just afterward, so that
// the last one takes over from both, in two views.
func playFailover(s *stage) {
	users := append(numbered("user", 59), watched) // enough that each of the others is the next owner of some
	s.warmUp(wholelab.Members, users...)

	host, others := s.host()
	survivor, victim := others[0], others[1]
	s.act(wholelab.Trial, host)
	s.strike(host, wholewire.Cut, wholewire.CutOff)
	s.stream(host, s.hostedBy(host), 500, 20*time.Millisecond, 200*time.Millisecond)
	s.drop(survivor, host, 2)
	if s.err == nil {
		s.kill(victim)
	}
	s.drop(survivor, victim, 1)
	s.call(survivor, users...)
	s.finishCalls()

	// Let an overlap run its course, which is one lease if the old host checks its own.
	for range 8 {
		before := len(s.record.Events.On(host).Of(wholewire.Answered))
		s.allow(400*time.Millisecond, func(wholelab.Events) bool { return false })
		if len(s.record.Events.On(host).Of(wholewire.Answered)) == before {
			break
		}
	}
}

// playEviction lets all users but one go idle, and calls one of them while it is stopping.
func playEviction(s *stage) {
	const sweepSlack = 500 * time.Millisecond
	s.warmUp(wholelab.Members, numbered("user", 29)...)
	s.call(n1, watched)
	s.finishCalls()

	s.act(wholelab.Trial, "")
	s.stream(n1, []string{wholelab.Regular}, 15, 200*time.Millisecond, time.Second)
	if !s.allow(wholelab.Overdue+sweepSlack, has(wholewire.Stopping)) {
		return
	}
	for _, name := range wholelab.Members {
		s.call(name, watched)
	}
	s.finishCalls()

	s.allow(wholelab.Overdue+sweepSlack, func(wholelab.Events) bool {
		return len(s.record.Events.Of(wholewire.Stopping)) == len(s.record.Events.Of(wholewire.Starting))
	})
}

// playRequest makes a first call from a member that hosts no users.
func playRequest(s *stage) {
	s.warmUp(wholelab.Members, numbered("user", 30)...)
	s.act(wholelab.Trial, n1)
	s.call(n1, watched)
	s.finishCalls()
}

// has returns the condition that the watched identity has an event of the given kind.
func has(kind wholewire.Kind) func(wholelab.Events) bool {
	return func(events wholelab.Events) bool { return len(events.About(watched).Of(kind)) > 0 }
}
