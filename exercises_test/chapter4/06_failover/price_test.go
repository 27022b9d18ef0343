package failover_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/price"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

func TestPrice(t *testing.T) {
	price.Tag(t, "One of three members is killed while twelve clients each make a deposit every 0.25s. A lease lasts 2s.",
		func(_ *testing.T, s *story.Story, r *rand.Rand) []price.Cost {
			w := newWorld(s, r, 12)
			w.starts()
			victim := w.host(w.accounts[0])
			lived := make(map[*account]bool)
			for _, a := range w.accounts {
				lived[a] = victim.active[a.id] != nil
			}
			w.kill(victim.proc.Name, time.Hour)
			killed, lease := w.Since(), time.Until(victim.lease.Until)
			w.Run(killed + 10*time.Second)
			var there, elsewhere time.Duration
			for _, a := range w.accounts {
				if gap := a.gap(killed, killed+10*time.Second); lived[a] {
					there = max(there, gap)
				} else {
					elsewhere = max(elsewhere, gap)
				}
			}
			served := price.Took("longest wait, that member's users", there, lease, "The member might only be paused, so no other member may take over until its lease expires.")
			if there > lease+tick {
				served.Source = "Failure detection takes time. The other members don't know when the lease started, so they then wait a full lease duration."
			}
			others := price.Took("longest wait, other users", elsewhere, pace, "This is the interval between a client's deposits.")
			if elsewhere > pace+tick/2 {
				others.Source = "The view changed, so their members need a lease for the new epoch before they continue."
			}
			return []price.Cost{served, others}
		})
}
