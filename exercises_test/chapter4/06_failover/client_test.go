package failover_test

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/sim"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

const (
	pace           = 250 * time.Millisecond // delay between a client's deposits
	requestTimeout = 250 * time.Millisecond // a client's request timeout
	retryDelay     = 30 * time.Millisecond  // retry delay when there is no RetryAfter
)

// deposit starts the next deposit to a. Each deposit schedules the one after it.
func (w *world) deposit(a *account) {
	a.last++
	w.try(a, a.last)
}

// try sends a deposit through a random running process. It retries if the deposit was not
// delivered, but not if the outcome is unknown.
func (w *world) try(a *account, deposit int) {
	next := func(d time.Duration, f func()) { w.client.After(d, f) }
	up := slices.DeleteFunc([]string{"n1", "n2", "n3"}, func(name string) bool { return !w.now(name).proc.Running() })
	entry := w.now(up[a.choice.IntN(len(up))])
	answered := false
	next(requestTimeout, func() {
		if !answered {
			answered = true
			w.deposit(a)
		}
	})
	w.client.SendLabeled(entry.proc, requestLabel(a.id, deposit), func() {
		entry.request(a.id, deposit, func(err error) {
			entry.proc.SendLabeled(w.client, replyLabel(a.id, deposit, err), func() {
				if answered {
					return
				}
				answered = true
				rejected, _ := errors.AsType[*actor.RejectedError](err)
				switch {
				case err == nil:
					a.acked = append(a.acked, ack{deposit, w.Since()})
					next(pace, func() { w.deposit(a) })
				case rejected != nil:
					next(rejected.RetryAfter, func() { w.try(a, deposit) })
				default:
					next(retryDelay, func() { w.try(a, deposit) })
				}
			})
		})
	})
}

func requestLabel(id cluster.Identity, deposit int) sim.Label {
	return sim.Label{Identity: id.String(), Text: fmt.Sprint("deposit ", deposit)}
}

func replyLabel(id cluster.Identity, deposit int, err error) sim.Label {
	if err != nil {
		return sim.Label{Identity: id.String(), Text: fmt.Sprintf("deposit %d rejected: %v", deposit, err)}
	}
	return sim.Label{Identity: id.String(), Text: fmt.Sprintf("deposit %d ok", deposit)}
}

// gap returns the longest interval between from and to in which no deposit was
// acknowledged.
func (a *account) gap(from, to time.Duration) (longest time.Duration) {
	last := from
	for _, k := range a.acked {
		if k.at > from && k.at < to {
			longest, last = max(longest, k.at-last), k.at
		}
	}
	return max(longest, to-last)
}

// ask sends a deposit through n. The returned function reports the outcome so far.
func (w *world) ask(n *node, a *account, deposit int) (outcome func() error) {
	err := errLost
	n.request(a.id, deposit, func(e error) { err = e })
	return func() error { return err }
}

// errLost is the outcome of a request that gets no reply.
var errLost = fmt.Errorf("no reply within %v: %w", requestTimeout, actor.ErrUnknownOutcome)

// serving fails the test unless every account was served between from and to.
func (w *world) serving(from, to time.Duration, f story.Failure) {
	for _, a := range w.accounts {
		if gap := a.gap(from, to); gap >= to-from {
			f.Happened = fmt.Sprintf("%s %s was unavailable from %.3fs to %.3fs.", f.Happened, a.id, from.Seconds(), to.Seconds())
			for _, n := range w.nodes {
				if at := n.cache[a.id]; n.proc.Running() && at != "" && w.node(at).proc.Killed() {
					f.Misconception, f.Read = "nobody-re-asks", "reporting-departed-members"
					f.Lesson = fmt.Sprintf("%s keeps sending to %s, which was killed. Change must return the members that are gone.", n.id, at)
				}
			}
			w.s.Fatal(f)
		}
	}
}

// starts runs the simulation until every account should have been served once.
func (w *world) starts() {
	w.Run(startup + time.Second)
	for _, a := range w.accounts {
		if len(a.acked) == 0 {
			n := w.now("n1")
			w.s.Need(admitOnNewGate(w.s), story.Failure{})
			w.s.Fatal(story.Failure{
				Misconception: "waits-for-ever",
				Happened:      fmt.Sprintf("The three members have started and hold leases, but none of them serves %s.", a.id),
				Got:           fmt.Sprintf("MayActivate on n1: %v; Admit on n1: %v", n.acts(), n.gate.Admit(time.Now(), n.lease, a.id)),
				Want:          "an activation after the first lease duration",
				Lesson: "A member with a valid lease must admit its identities once no earlier owner's lease can be valid. Check " +
					"why Admit keeps rejecting them.",
				Read: "what-to-write",
			})
		}
	}
}
