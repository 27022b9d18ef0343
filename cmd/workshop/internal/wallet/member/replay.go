package main

import (
	"time"

	lease "github.com/protocluster/workshop/chapters/chapter4/15_lease"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
	"github.com/protocluster/workshop/internal/wholewire"
)

// expiries returns when the learner's lease expires, at first and after each event of history. A lease
// can only be asked whether it serves, and its time must not decrease, so each answer takes a new lease.
func expiries(history []wholewire.Event, without wallet.Repair) []time.Duration {
	const step, horizon = 10 * time.Millisecond, 2 * time.Minute
	var all []time.Duration
	for n := range len(history) + 1 {
		l := weaken(lease.New(), without)
		var now time.Duration
		for _, e := range history[:n] {
			now = e.Clock
			if e.Kind == wholewire.Sent {
				l.Sent(e.Count, now)
			} else {
				l.Answered(e.Count, now)
			}
		}
		for now < horizon && l.Serves(now) {
			now = now.Truncate(step) + step
		}
		all = append(all, now)
	}
	return all
}
