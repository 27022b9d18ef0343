package bench

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// Options configures [Run]. The zero value selects the defaults.
type Options struct {
	// Rounds is the number of measured rounds. Zero means 5. See also [Workload.Slices].
	Rounds int
	// Cold skips the warm-up round.
	Cold bool
	// Timeout limits each call to Open and Run. Zero means three minutes.
	Timeout time.Duration
	// Progress, if not nil, is called with a description of each run before it starts.
	Progress func(text string)
}

// Run performs one warm-up round and then the measured rounds, running every contender
// once per round. If the workload has slices, the contenders are reopened and warmed up
// again for each round. A contender that fails is dropped, and its error is recorded in
// the result. Run returns after all contenders are closed.
func Run(ctx context.Context, w Workload, o Options) Result {
	if o.Rounds == 0 {
		o.Rounds = 5
	}
	if w.MaxRounds > 0 {
		o.Rounds, o.Cold = min(o.Rounds, w.MaxRounds), true
	}
	if o.Timeout == 0 {
		o.Timeout = 3 * time.Minute
	}
	if o.Progress == nil {
		o.Progress = func(string) {}
	}
	racers := make([]*racer, len(w.Contenders))
	for i, c := range w.Contenders {
		racers[i] = &racer{contender: c, metrics: len(w.Metrics), timeout: o.Timeout}
	}
	times, rounds := 1, o.Rounds
	if w.Slices > 1 {
		times, rounds = o.Rounds, w.Slices
	}
	for opened := range times {
		race(ctx, racers, rounds, o, func(round int, name string) {
			if round > 0 {
				round += opened * rounds
			}
			o.Progress(fmt.Sprintf("%s: round %d of %d, %s", w.Name, round, times*rounds, name))
		})
	}
	result := Result{Workload: w, Date: time.Now().Format(time.DateOnly)}
	for _, r := range racers {
		result.Scores = append(result.Scores, Score{Name: r.contender.Name, Samples: r.samples, Err: r.err})
	}
	return result
}

// race opens the contenders, runs a warm-up round and the measured rounds, and closes
// them.
func race(ctx context.Context, racers []*racer, rounds int, o Options, next func(round int, name string)) {
	for _, r := range racers {
		r.open(ctx)
	}
	for round := range rounds + 1 {
		if round == 0 && o.Cold {
			continue
		}
		for _, r := range racers {
			next(round, r.contender.Name)
			r.run(ctx, round > 0)
		}
	}
	for _, r := range racers {
		r.close()
	}
}

// A racer tracks one contender during a workload.
type racer struct {
	contender Contender
	metrics   int
	timeout   time.Duration

	instance *Instance
	samples  []Sample
	err      error // the failure that ended its participation
}

func (r *racer) open(ctx context.Context) {
	if r.err != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()
	r.instance, r.err = r.contender.Open(ctx)
}

// run runs the contender once and keeps the sample if counts is true.
func (r *racer) run(ctx context.Context, counts bool) {
	if r.err != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()
	sample, err := r.instance.Run(ctx)
	switch {
	case err != nil:
		r.err = err
	case len(sample) != r.metrics:
		r.err = fmt.Errorf("bench: %s returned %d values for %d metrics", r.contender.Name, len(sample), r.metrics)
	case counts:
		r.samples = append(r.samples, sample)
	}
}

func (r *racer) close() {
	if r.instance != nil && r.instance.Close != nil {
		r.err = errors.Join(r.err, r.instance.Close())
	}
	r.instance = nil
}
