package dockerlab

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/internal/checker"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
)

// Scenario is a sequence of faults, with statements about its outcome for the learner to
// predict.
type Scenario struct {
	Name       string
	Title      string
	Statements []Statement
	play       func(ctx context.Context, l *Lab) error
}

// Statement is a claim that is either true or false once the scenario has run.
type Statement struct {
	Text string
	True func(f *Facts) bool
}

// Scenarios returns the scenarios of exercise 4.11, in order.
func Scenarios() []Scenario {
	nobody := Statement{"every user stays available throughout", func(f *Facts) bool { return f.OutageSummary.Users == 0 }}
	twice := Statement{"a user is active in two places at once", func(f *Facts) bool { return f.Overlaps > 0 }}
	lost := Statement{"an acknowledged write is lost", func(f *Facts) bool { return f.Lost+f.Forgotten > 0 }}
	share := Statement{"more than half of the users are unavailable at some point", func(f *Facts) bool {
		return 2*f.OutageSummary.Users > f.Users
	}}
	long := Statement{"a user is unavailable for more than two seconds", func(f *Facts) bool {
		return f.OutageSummary.Longest > 2*time.Second
	}}
	evicted := Statement{"the other members remove that member from the view", func(f *Facts) bool { return f.Evicted }}
	moved := Statement{"far more users are reactivated than the victim hosted before and after", func(f *Facts) bool {
		return f.Begun > f.OnVictim*5/2+10
	}}
	return []Scenario{
		{"kill", "kill -9 the member that hosts user/123", []Statement{share, long, moved, twice, lost}, playKill},
		{"zombie", "pause the member that hosts user/123 for 30 s, then resume it", []Statement{evicted, long, twice, {
			"after resuming, it replies for users that have moved away", func(f *Facts) bool { return f.Stale > 0 },
		}, lost}, playZombie},
		{"consul", "partition the member that hosts " +
			"user/123 from Consul for 20 s", []Statement{nobody, evicted, twice, lost}, playConsul},
		{
			"split", "partition two members from each other for 15 s, leaving all other links up",
			[]Statement{nobody, evicted, twice, lost}, playSplit,
		},
		{"rolling", "restart the members one at a time, under load", []Statement{nobody, {
			"a request fails", func(f *Facts) bool { return f.Total.NotExecuted+f.Total.Unknown+f.Total.Failed > 0 },
		}, {
			"on average, each user is reactivated at least once", func(f *Facts) bool { return f.Begun >= f.Users },
		}, twice, lost}, playRolling},
		{"database", "kill -9 PostgreSQL and restart it after 3 s", []Statement{share, {
			"users are reactivated even though all members stay up", func(f *Facts) bool { return f.Begun > 0 },
		}, {
			"an acknowledged visit is lost", func(f *Facts) bool { return f.Forgotten > 0 },
		}}, playDatabase},
	}
}

// FindScenario returns the scenario with the given name.
func FindScenario(name string) (Scenario, error) {
	var names []string
	for _, s := range Scenarios() {
		if s.Name == name {
			return s, nil
		}
		names = append(names, s.Name)
	}
	return Scenario{}, fmt.Errorf("unknown scenario %q; the scenarios are %s", name, strings.Join(names, ", "))
}

// Play runs a scenario and waits for the cluster to recover.
func (l *Lab) Play(ctx context.Context, s Scenario) error {
	state, err := l.running(ctx)
	if err != nil {
		return err
	}
	if err := l.awaitHealthy(ctx, 30*time.Second); err != nil {
		return err
	}
	if state.Prediction == nil || state.Prediction.Scenario != s.Name {
		state.Since = time.Now()
		if err := l.files.saveState(state); err != nil {
			return err
		}
	}
	return s.play(ctx, l)
}

// step announces an action and performs it.
func (l *Lab) step(ctx context.Context, verb Verb, who, with string) error {
	text := fmt.Sprint(verb, " ", who)
	if with != "" {
		text += separator + with
	}
	l.Log.Printf("%s", text)
	return l.Do(ctx, verb, who, with)
}

// rest announces a wait and sleeps for d.
func (l *Lab) rest(ctx context.Context, d time.Duration, why string) error {
	l.Log.Printf("wait %v %s", d, why)
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// sequence runs steps in order, stopping at the first error.
func sequence(steps ...func() error) error {
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

func playKill(ctx context.Context, l *Lab) error {
	owner, err := l.Owner(ctx, Watched)
	if err != nil {
		return err
	}
	return sequence(
		func() error { return l.step(ctx, Kill, owner, "") },
		func() error { return l.rest(ctx, 8*time.Second, "while the other members take over") },
		func() error { return l.step(ctx, Restart, owner, "") },
		func() error { return l.awaitHealthy(ctx, 30*time.Second) },
		func() error { return l.rest(ctx, 2*time.Second, "while users move back") },
	)
}

func playZombie(ctx context.Context, l *Lab) error {
	owner, err := l.Owner(ctx, Watched)
	if err != nil {
		return err
	}
	return sequence(
		func() error { return l.step(ctx, Pause, owner, "") },
		func() error { return l.rest(ctx, 30*time.Second, "while it is paused") },
		func() error { return l.step(ctx, Resume, owner, "") },
		func() error { return l.rest(ctx, 5*time.Second, "while it catches up") },
		func() error { return l.awaitHealthy(ctx, 30*time.Second) },
	)
}

func playConsul(ctx context.Context, l *Lab) error {
	owner, err := l.Owner(ctx, Watched)
	if err != nil {
		return err
	}
	return l.playCut(ctx, owner, "consul", 20*time.Second)
}

func playSplit(ctx context.Context, l *Lab) error {
	return l.playCut(ctx, Members[0], Members[1], 15*time.Second)
}

func (l *Lab) playCut(ctx context.Context, who, with string, d time.Duration) error {
	return sequence(
		func() error { return l.step(ctx, Partition, who, with) },
		func() error { return l.rest(ctx, d, "while they are partitioned") },
		func() error { return l.step(ctx, Heal, who, with) },
		func() error { return l.rest(ctx, 3*time.Second, "while they reconnect") },
		func() error { return l.awaitHealthy(ctx, 30*time.Second) },
	)
}

func playRolling(ctx context.Context, l *Lab) error {
	for _, name := range Members {
		err := sequence(
			func() error { return l.step(ctx, Restart, name, "") },
			func() error { return l.awaitHealthy(ctx, 30*time.Second) },
			func() error { return l.rest(ctx, 2*time.Second, "while users move") },
		)
		if err != nil {
			return err
		}
	}
	return nil
}

func playDatabase(ctx context.Context, l *Lab) error {
	return sequence(
		func() error { return l.step(ctx, Kill, database, "") },
		func() error { return l.rest(ctx, 3*time.Second, "while nothing can be saved") },
		func() error { return l.step(ctx, Restart, database, "") },
		func() error { return l.awaitHealthy(ctx, 30*time.Second) },
		func() error { return l.rest(ctx, 2*time.Second, "while users resume counting") },
	)
}

// Prediction holds the probability, from 0 to 1, that the learner gave each statement of
// a scenario.
type Prediction struct {
	Scenario string    `json:"scenario"`
	Sure     []float64 `json:"sure"`
}

// Predict saves a prediction for the next check, which will cover events from now on.
func (l *Lab) Predict(p *Prediction) error {
	s, err := l.saved()
	if err != nil {
		return err
	}
	s.Prediction, s.Since = p, time.Now()
	return l.files.saveState(s)
}

// Predictable returns an error if there is no lab for [Lab.Predict] to save a prediction
// in.
func (l *Lab) Predictable() error {
	_, err := l.saved()
	return err
}

// Score returns the prediction's Brier score, its mean squared error: 0 is perfect, and
// always answering 0.5 scores 0.25. See Brier, Monthly Weather Review 78(1), 1950.
func (p *Prediction) Score(s Scenario, f *Facts) float64 {
	score := 0.0
	for i, statement := range s.Statements {
		off := p.Sure[i]
		if statement.True(f) {
			off--
		}
		score += off * off / float64(len(s.Statements))
	}
	return score
}

// Facts holds the measurements from a check.
type Facts struct {
	Code          labproc.Code
	Users         int
	Total         checker.Counts
	OutageSummary checker.OutageSummary `json:"Silence"`
	Overlaps      int                   // users that were active in two places at once
	Stale         int                   // replies from stale activations
	Lost          int                   // acknowledged writes missing from a later reply
	Forgotten     int                   // acknowledged visits that were not counted
	Begun         int                   // activations started
	OnVictim      int                   // users hosted on the members that were targeted
	Quiet         checker.Evictions     // what became of the quiet users
	Evicted       bool                  // whether a targeted member was removed from the view
	Back          time.Duration         // time from the first action to full recovery; 0 if there was no outage
}
