package wallet

import (
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
)

// A Result is the outcome of a scenario.
type Result struct {
	Scenario Scenario
	Findings []Finding // at most one for each Harm
	Unjudged string    // why the scenario has no verdict; if set, there are no findings
	Success  string    // what happened to the money, if the scenario passed
	Trace    string    // the path of the trace; empty if traces are disabled
	Money    Money
}

// Money is what has become of Ada's deposits, in dollars.
type Money struct {
	Acknowledged  int64
	Lost, Doubled int64 // the most that any balance has shown
}

// Outcome returns the outcome of [Result.Line].
func (r Result) Outcome() labproc.Outcome { return r.Line().Outcome }

// Line summarizes r. It fails if the learner's code did any harm, and passes if the scenario ran to its end without harm.
func (r Result) Line() labproc.Line {
	var harms []string
	for _, f := range r.Findings {
		harms = append(harms, f.Summary)
	}
	switch {
	case len(harms) > 0:
		return labproc.Line{Outcome: labproc.Failed, Summary: strings.Join(harms, ", ")}
	case r.Unjudged != "":
		return labproc.NotJudged(r.Unjudged)
	}
	return labproc.Line{Outcome: labproc.Passed, Summary: r.Success}
}

// A Finding is something that correct code never does, however slow the machine is.
type Finding struct {
	Harm    Harm
	Summary string // a few words for the scoreboard
	Detail  string // whole sentences
	Tasks   []Task // where to repair it
}

// A Harm is a kind of [Finding].
type Harm string

// The harms. The last three always end a scenario.
const (
	Lost    Harm = "lost"
	Doubled Harm = "doubled"
	Stale   Harm = "stale"
	Wrong   Harm = "wrong" // no fault explains the balance
	Crashes Harm = "crashes"
	Hangs   Harm = "hangs"
	Refuses Harm = "refuses"
)

// A Task is an exercise, or one of its rounds.
type Task struct {
	Exercise string
	Round    int // 0 means the whole exercise
}

// The exercises that the lab runs.
const (
	PlacementExercise = "4.3"
	LeaseExercise     = "4.15"
	WalletExercise    = "4.16"
	MemberExercise    = "4.17"
)

// Exercises lists those exercises.
var Exercises = []string{PlacementExercise, LeaseExercise, WalletExercise, MemberExercise}
