package lease_test

import (
	"fmt"
	"time"

	lease "github.com/protocluster/workshop/chapters/chapter4/15_lease"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// A probe is a new lease that gets a few calls, to establish why a run failed. Its times are in seconds.
type probe struct{ lease *lease.Lease }

func newProbe() probe { return probe{lease.New()} }

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }

// beats sends the heartbeats from first to last, each on time.
func (p probe) beats(first, last int) probe {
	for n := first; n <= last; n++ {
		p.sent(n, float64(n))
	}
	return p
}

func (p probe) sent(number int, at float64) probe {
	p.lease.Sent(number, seconds(at))
	return p
}

func (p probe) ok(number int, at float64) probe {
	p.lease.Answered(number, seconds(at))
	return p
}

func (p probe) serves(at float64) bool { return p.lease.Serves(seconds(at)) }

// whyRefused returns the lesson for a lease that didn't serve when it had to.
func whyRefused() story.Failure {
	const rule = "After a prompt ok, n1 must serve until at least 2.5s after it sent the heartbeat."
	inOrder := func() probe { return newProbe().beats(1, 1).ok(1, 1.2).beats(2, 4).ok(4, 4.2) }
	overtaken := func() probe { return newProbe().beats(1, 2).ok(2, 2.2).beats(3, 4).ok(4, 4.2) }
	switch {
	case !newProbe().serves(0) && !newProbe().beats(1, 1).ok(1, 1.2).serves(1.2):
		return story.Failure{
			Misconception: "never-serving-is-safe",
			Lesson:        "In your code, Serves is false at the start, and also right after an ok. A member that never serves is safe, but useless. " + rule,
		}
	case !newProbe().serves(0):
		return story.Failure{Lesson: "A run starts as if a heartbeat had been sent and answered at 0s, so a new lease must serve."}
	case overtaken().serves(4.5) && !overtaken().ok(1, 4.4).serves(4.5):
		return story.Failure{
			Misconception: "answers-arrive-in-order",
			Lesson:        "In your code, the lease ends earlier if an old ok arrives after a newer one. An old ok must not shorten the lease.",
		}
	case newProbe().beats(1, 1).ok(1, 1.2).beats(2, 2).ok(2, 2.2).beats(3, 4).serves(4.4) && !inOrder().serves(4.4):
		return story.Failure{
			Misconception: "expiry-is-final",
			Lesson: "Your lease doesn't recover from two lost heartbeats, even when the next one is answered. " +
				"The registry answers only as long as it has not replaced n1.",
		}
	case newProbe().beats(1, 4).ok(4, 4.2).serves(6.4) && !newProbe().sent(1, 4).ok(1, 4.2).serves(6.4):
		return story.Failure{
			Misconception: "heartbeats-are-on-time",
			Lesson: "In your code, a prompt ok for a heartbeat sent at 4s renews the lease if its number is 4, but not if it is 1. " +
				"A paused member skips heartbeats, so a number doesn't show when a heartbeat was sent.",
		}
	}
	return story.Failure{Lesson: rule, Otherwise: rule}
}

// whyOverlapped returns the lesson for a lease that served alongside n2 at the given time.
func whyOverlapped(last exchange, at time.Duration) story.Failure {
	idle, unanswered := newProbe().serves(15), newProbe().beats(1, 15).serves(15)
	confusedAt := confusion()
	switch {
	case idle && unanswered:
		return story.Failure{Lesson: "Your lease still serves after 15s without any ok. n1 must stop by itself, because stop can be lost."}
	case idle:
		return story.Failure{
			Misconception: "the-count-is-a-clock",
			Lesson:        "In your code, the lease expires only if n1 sends heartbeats. Without them it still serves at 15s, and a paused member sends none.",
		}
	case unanswered:
		return story.Failure{
			Misconception: "a-heartbeat-renews",
			Lesson: "In your code, sending a heartbeat extends the lease, even if no ok follows. " +
				"A heartbeat that is lost doesn't reach the registry.",
		}
	case confusedAt == 2:
		return story.Failure{
			Misconception: "any-ok-answers-the-latest",
			Lesson: "In your code, a late ok renews the lease if later heartbeats were sent. " +
				"That ok proves nothing about those heartbeats.",
		}
	case confusedAt > 2:
		return story.Failure{
			Misconception: "answers-are-never-that-late",
			Lesson: fmt.Sprintf("In your code, a very late ok 1 doesn't renew the lease after heartbeat %d, but it does after heartbeat %d. "+
				"Any number of heartbeats can be sent before an ok arrives.", confusedAt-1, confusedAt),
		}
	}
	rule := fmt.Sprintf("n1 was serving %v after it sent that heartbeat, and the registry waits for only 5s after it receives one.",
		at-last.sent)
	return story.Failure{
		Misconception: "a-recent-answer-is-new",
		Lesson:        "In your code, a delayed ok makes the lease end later than a prompt one, unless it is very late. " + rule,
		Otherwise:     rule,
	}.If(!newProbe().beats(1, 1).ok(1, 9.2).serves(9.2) && lasts(last) > lasts(exchange{last.number, last.sent, last.sent}))
}

// confusion returns how many heartbeats must have been sent for a very late ok 1 to renew the lease, or 0 if it never does.
func confusion() int {
	for last := 1; last <= 20; last++ {
		p, now := newProbe().beats(1, 1), float64(10+last)
		for n := 2; n <= last; n++ {
			p.sent(n, float64(10+n))
		}
		if p.ok(1, now+0.2).serves(now + 0.2) {
			return last
		}
	}
	return 0
}

// lasts returns when a lease ends whose only ok is that of e.
func lasts(e exchange) time.Duration {
	l := lease.New()
	for n := 1; n <= e.number; n++ {
		l.Sent(n, min(seconds(float64(n)), e.sent))
	}
	if e.number > 0 {
		l.Answered(e.number, e.handled)
	}
	end := e.handled
	for end < e.handled+time.Minute && l.Serves(end) {
		end += 10 * time.Millisecond
	}
	if end == e.handled {
		return 0
	}
	return end
}
