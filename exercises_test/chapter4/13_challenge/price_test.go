package challenge_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/price"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

func TestPrice(t *testing.T) {
	const trials = 20
	price.Tag(t, "The cluster runs for a minute without faults, and then the server of user/1 crashes. The costs are means of 20 runs.",
		func(_ *testing.T, s *story.Story, r *rand.Rand) []price.Cost {
			var failover time.Duration
			var messages, busiest int
			for range trials {
				crashed := recovery + time.Minute + between(r, 0, recovery)
				p := plan{seed: r.Uint64(), latency: maxLatency, end: recovery, faults: []fault{{hazard: crash, at: crashed, lasts: forever}}}
				w := simulate(s, p)
				messages -= w.messages
				messages += w.run(recovery + time.Minute).messages
				busiest += busiestShare(w)
				for w.run(crashed); !slices.Contains(w.serving[0][:], true) && w.violation == nil && w.err == nil; {
					w.run(w.now + time.Millisecond)
				}
				failover += w.now - crashed
			}
			return []price.Cost{
				price.Took("failover time", rounded(failover/trials), maxLatency,
					"A message can take this long, so a shorter silence says nothing. Getting close takes a great many messages."),
				{
					What: "messages per minute", Is: int64(messages / trials), Least: int64(time.Minute / recovery),
					Why: "A server that is cut off must stop within 10s, so a server must receive a message at least that often. " +
						"A request to the register and its reply count as two.",
				},
				{
					What: "identities on the busiest member", Is: int64((busiest + trials/2) / trials), Least: 1,
					Why: "Three members could serve one identity each, and a crash would then interrupt only one.",
				},
			}
		})
}

// busiestShare returns the largest number of identities that one member serves.
func busiestShare(w *world) int {
	var shares [3]int
	for _, servers := range w.serving {
		for i, serves := range servers {
			if serves {
				shares[i]++
			}
		}
	}
	return slices.Max(shares[:])
}
