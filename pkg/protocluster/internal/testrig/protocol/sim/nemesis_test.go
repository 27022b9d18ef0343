package sim

import "testing"

// A fault that lasts until the end of the fault phase must be repaired only once. A link
// with a negative count of faults drops the store's watch notifications.
func TestHeal_RestoresEveryLink(t *testing.T) {
	for seed := range uint64(10) {
		w := build(Config{Seed: seed, Mode: Liveness, Profile: Faults})
		for w.events[0].at <= w.plan.faultPhase {
			e := w.pop()
			w.now = e.at
			w.execute(e)
		}
		if got := w.store.net; *got != (network{scheduler: got.scheduler, latency: got.latency, last: got.last}) {
			t.Errorf("seed %d: network after the fault phase has cuts %v, want no faults", seed, got.cuts)
		}
	}
}
