package sim_test

import (
	"bytes"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/protocol/sim"
)

// runs simulates consecutive seeds in parallel and calls each with every result, one at a
// time.
func runs(config sim.Config, first, seeds uint64, each func(sim.Result)) {
	var next atomic.Uint64
	var mu sync.Mutex
	var group sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		group.Go(func() {
			for i := next.Add(1) - 1; i < seeds; i = next.Add(1) - 1 {
				c := config
				c.Seed = first + i
				r := sim.Run(c)
				mu.Lock()
				each(r)
				mu.Unlock()
			}
		})
	}
	group.Wait()
}

// wantFault fails the test unless some seed in the range produces a violation that
// contains one of texts.
func wantFault(t testing.TB, config sim.Config, first, seeds uint64, texts ...string) {
	t.Helper()
	for seed := first; seed < first+seeds; seed++ {
		config.Seed = seed
		r := sim.Run(config)
		for _, text := range texts {
			if strings.Contains(r.Fault, text) {
				t.Logf("seed %d: %s", seed, r.Fault)
				return
			}
		}
	}
	t.Errorf("none of %d seeds starting at %d produced a violation containing any of %q", seeds, first, texts)
}

const (
	twice    = "has two activations"
	tooEarly = "has a lease"
)

func TestRun_UpholdsGuarantees(t *testing.T) {
	seeds := uint64(150)
	if !soak.Long() {
		seeds = 15
	}
	for _, mode := range []sim.Mode{sim.Safety, sim.Liveness} {
		t.Run(string(mode), func(t *testing.T) {
			var views, steps int
			runs(sim.Config{Mode: mode, Delays: true}, 1+soak.Turn(t)*seeds, seeds, func(r sim.Result) {
				if r.Fault != "" {
					t.Errorf("%s", r)
				}
				views, steps = views+r.Views, steps+r.Steps
			})
			if views < 5*int(seeds) || steps < 1000*int(seeds) {
				t.Errorf("%d seeds produced only %d views and %d steps", seeds, views, steps)
			}
		})
	}
}

// Without faults, the view changes only when members join, and every identity stays
// available.
func TestRun_StableWithoutFaults(t *testing.T) {
	runs(sim.Config{Mode: sim.Liveness, Profile: sim.Calm, Delays: true}, 1, 20, func(r sim.Result) {
		if r.Fault != "" || r.Agreed != 0 || r.Served != 0 || r.Views > 10 {
			t.Errorf("converged after %v, served after %v, %d views: %s", r.Agreed, r.Served, r.Views, r)
		}
	})
}

// Graceful leaves do not disrupt the other members.
func TestRun_Rolling(t *testing.T) {
	runs(sim.Config{Mode: sim.Liveness, Profile: sim.Rolling, Delays: true}, 200, 60, func(r sim.Result) {
		if r.Fault != "" {
			t.Error(r)
		}
	})
}

// A full view blocks neither removals nor leaves, and waiting nodes take the room that those free.
func TestRun_FullView(t *testing.T) {
	seeds := uint64(100)
	if !soak.Long() {
		seeds = 8
	}
	for _, mode := range []sim.Mode{sim.Safety, sim.Liveness} {
		runs(sim.Config{Mode: mode, Profile: sim.Full, Delays: true}, 1, seeds, func(r sim.Result) {
			if r.Fault != "" {
				t.Error(r)
			}
		})
	}
}

// These seeds reach rare situations. Adding a fault changes what each seed does, so each
// situation also has a test of its own.
func TestRun_RegressionSeeds(t *testing.T) {
	for _, c := range []sim.Config{
		{Mode: sim.Safety, Profile: sim.Rolling, Seed: 113},        // the nemesis doesn't ask the only member to leave
		{Mode: sim.Liveness, Profile: sim.Backup, Seed: 388},       // a member escapes a lost view with the same epoch
		{Mode: sim.Liveness, Profile: sim.Majority, Seed: 100269},  // a drained member doesn't block a joiner
		{Mode: sim.Liveness, Seed: 466},                            // an override survives the loss of the record
		{Mode: sim.Liveness, Profile: sim.Faults, Seed: 469},       // a removed member's vote counts
		{Mode: sim.Safety, Profile: sim.Majority, Seed: 100774},    // a confirmation from before a suspension doesn't count
		{Mode: sim.Liveness, Profile: sim.Majority, Seed: 3000259}, // the last survivor recovers although the store excludes it
		// sealing doesn't wait for a member that never learns that it has joined
		{Mode: sim.Liveness, Seed: 186},
		{Mode: sim.Liveness, Seed: 5895}, // a slow read causes no view change
		{Mode: sim.Liveness, Seed: 2490}, // likewise, with two members
		{Mode: sim.Liveness, Seed: 1178}, // a join doesn't preempt a removal
		// fencing tokens increase although a suspension delays the clock
		{Mode: sim.Safety, Seed: 23286},
		{Mode: sim.Liveness, Seed: 3076},   // likewise, on a node that starts late
		{Mode: sim.Liveness, Seed: 631814}, // the cluster recovers if a member reappears just before its exclusion
		// a member doesn't cancel the overrides of members that cannot follow it
		{Mode: sim.Liveness, Seed: 900809},
		{Mode: sim.Liveness, Seed: 6378}, // an ordinary write error doesn't count as a full view
		// the only member cancels an intent although it has drained
		{Mode: sim.Liveness, Profile: sim.Full, Seed: 3168},
		// a member that installs a view or wakes doesn't serve beside a new cluster
		{Mode: sim.Safety, Profile: sim.Backup, Seed: 100280, Delays: true},
		{Mode: sim.Safety, Profile: sim.Backup, Seed: 203518, Delays: true},
		// a removed voter seals only one of two forks
		{Mode: sim.Safety, Profile: sim.Backup, Seed: 1021750, Delays: true},
		// a member retries a failed write over the record of another cluster
		{Mode: sim.Safety, Profile: sim.Backup, Seed: 1023206, Delays: true},
	} {
		if r := sim.Run(c); r.Fault != "" {
			t.Errorf("%s", r)
		}
	}
}

func TestRun_SameSeedSameRun(t *testing.T) {
	for _, profile := range append(sim.Profiles(), sim.Full, sim.Calm) {
		var first, second bytes.Buffer
		c := sim.Config{Seed: 7, Mode: sim.Safety, Profile: profile, Delays: true}
		untraced := sim.Run(c)
		c.Trace = &first
		a := sim.Run(c)
		c.Trace = &second
		b := sim.Run(c)
		if !bytes.Equal(first.Bytes(), second.Bytes()) || first.Len() == 0 {
			t.Errorf("%s: two traces of the same seed differ (%d and %d bytes)", profile, first.Len(), second.Len())
		}
		if a.Digest != b.Digest || a.Digest != untraced.Digest || a.Steps != b.Steps {
			t.Errorf("%s: digests %x and %x, %x without a trace", profile, a.Digest, b.Digest, untraced.Digest)
		}
		c.Seed, c.Trace = 8, nil
		if other := sim.Run(c); other.Digest == a.Digest {
			t.Errorf("%s: another seed has the same digest", profile)
		}
	}
}

// The checker detects hosts that violate their contract.
func TestRun_DetectsLyingHosts(t *testing.T) {
	for _, lie := range []sim.Lie{sim.HeldBarriers, sim.HeldPulls, sim.HiddenSleep, sim.FrozenEnded, sim.ElsewhereEnded, sim.EarlyEnded} {
		t.Run(string(lie), func(t *testing.T) {
			wantFault(t, sim.Config{Mode: sim.Safety, Profile: sim.Churn, Lie: lie}, 1, 60, twice, tooEarly)
		})
	}
}

// A member relies on a grant for L' = L(1-rho)/(1+rho)-m on a slow clock, and a voter
// honors it for L on a fast clock. That is safe for rate errors up to rho, or up to about
// 2% given the margin of L/50.
func TestRun_ClockRates(t *testing.T) {
	rho := int(sealedview.Defaults().Drift * 1e6)
	runs(sim.Config{Mode: sim.Safety, Profile: sim.Faults, Rate: rho}, 1, 20, func(r sim.Result) {
		if r.Fault != "" {
			t.Errorf("within rho: %s", r)
		}
	})
	wantFault(t, sim.Config{Mode: sim.Safety, Profile: sim.Faults, Rate: 10 * rho}, 1, 60, twice, tooEarly)
}

func TestResult_IncludesReplayCommand(t *testing.T) {
	c := sim.Config{Mode: sim.Safety, Profile: sim.Faults, Rate: 100_000}
	for c.Seed = 1; c.Seed < 60; c.Seed++ {
		r := sim.Run(c)
		if r.Fault == "" {
			continue
		}
		text := r.String()
		for _, want := range []string{r.Fault, c.Replay(), "-profile faults -rate 100000", r.Plan, r.Tail[0]} {
			if !strings.Contains(text, want) {
				t.Errorf("report does not contain %q:\n%s", want, text)
			}
		}
		if r.At <= 0 || r.At > time.Minute {
			t.Errorf("violation at implausible time %v", r.At)
		}
		return
	}
	t.Errorf("no seed failed")
}

func BenchmarkRun(b *testing.B) {
	for _, profile := range []sim.Profile{sim.Calm, sim.Faults} {
		b.Run(string(profile), func(b *testing.B) {
			c := sim.Config{Mode: sim.Safety, Profile: profile}
			nodes := 0.0
			for b.Loop() {
				c.Seed++
				nodes += sim.Run(c).NodeSeconds
			}
			b.ReportMetric(nodes/b.Elapsed().Seconds(), "node-s/s")
		})
	}
}
