// Package scratch describes the lab of the exercise From scratch, which judges a whole wallet member by its replies alone.
//
// The judge is a separate program; see package labproc. It starts copies of the member for each scenario, and gives each copy a proxy
// as its only way to Consul. Start reading at scenario.go, then judge/scripts.go, judge/ledger.go and judge/sweep.go.
package scratch

import (
	"context"
	"path/filepath"
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/gobuild"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
)

// Exercise is the ID of From scratch.
const Exercise = "4.18"

// Options describe one run of the lab.
type Options struct {
	Program   string   // the member's executable
	Scenarios []string // the names of those to play; empty means all
	Consul    labproc.Source
	Images    []string // Consul's Docker images, in order of preference
	TraceDir  string
	Command   string // runs the same program on the same Consul
	Previous  string // the scenario or trial that failed in the previous run, if any; its stage is played first
	Best      int    // the most stages that an earlier run has passed

	// Progress, unless it is nil, is called every second with a line about what the lab is doing.
	Progress func(line string) `json:"-"`
}

// Replay returns the command that plays one scenario, and opens its trace.
func (o Options) Replay(scenario string) string { return o.Command + " -trace " + scenario }

// A Result is the outcome of a scenario. It has no control characters, although it quotes the member.
type Result struct {
	Scenario Scenario
	Trial    string // the name that replays it; it differs from the scenario's only in the sweep
	Outcome  labproc.Outcome
	Summary  string // a few words for the scoreboard
	Detail   string // whole sentences, if it failed or was not judged
	Trace    string // the path of the trace, if there is one

	// These fields explain a failure.
	Question string
	Timeline Timeline
	Member   string // whose output follows
	Output   []string
}

// A Report is what the judge writes while it runs. The last one has the results, in the order of [Scenarios].
type Report struct {
	Progress string // see [Options]
	Results  []Result
}

// BuildJudge compiles the judge from the workshop at root into dir, and returns its path.
func BuildJudge(ctx context.Context, n gobuild.Notifier, root, dir string) (string, error) {
	return filepath.Join(dir, "judge"), labproc.Build(ctx, n, root, "", dir, "./cmd/workshop/internal/scratch/judge")
}

// A Run is a finished run of the lab.
type Run struct {
	Options Options
	Server  labproc.Server
	Results []Result
}

// Judge runs the judge at the given path. When it returns, the members and Consul are gone.
func Judge(ctx context.Context, program string, o Options) (*Run, error) {
	judge, err := labproc.Start[Report](ctx, program, o)
	if err != nil {
		return nil, err
	}
	defer judge.Close()
	for {
		switch report, err := judge.Next(ctx); {
		case err != nil:
			return nil, err
		case report.Results != nil:
			return &Run{o, judge.Server, report.Results}, nil
		case o.Progress != nil:
			o.Progress(report.Progress)
		}
	}
}

// Stage returns the results of a stage.
func (r *Run) Stage(stage int) []Result {
	return slices.DeleteFunc(slices.Clone(r.Results), func(s Result) bool { return s.Scenario.Stage != stage })
}

// PassedStages returns the number of stages before the first that doesn't pass.
func (r *Run) PassedStages() int {
	if i := slices.IndexFunc(r.Results, func(s Result) bool { return !s.Outcome.Passes() }); i >= 0 {
		return r.Results[i].Scenario.Stage - 1
	}
	return len(Stages)
}

// Featured returns the result to explain. If all have passed, that is the last.
func (r *Run) Featured() Result {
	if worst := Worst(r.Results); !worst.Outcome.Passes() {
		return worst
	}
	return r.Results[len(r.Results)-1]
}

// Worst returns the first of the results whose outcome says most.
func Worst(results []Result) Result {
	return labproc.Worst(results, func(r Result) labproc.Outcome { return r.Outcome })
}
