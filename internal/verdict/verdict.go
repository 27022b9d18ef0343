// Package verdict defines the files in which the workshop command leaves its latest results for the book.
//
// All names are relative to the learner's .workshop directory. The files outlive an update in either direction,
// so a field may be added but never changed, and a reader can rely only on the first four fields of a [Verdict].
package verdict

import (
	"slices"
	"time"
)

// WalletLab is the ID of the wallet lab. A lab's ID stands in for an exercise's in the names of its files.
const WalletLab = "wallet-lab"

// Watch stands in for an exercise's ID in the name of the [RunningFile] that exists while every save runs the tests.
const Watch = "watch"

// Heartbeat is the interval at which a run rewrites its [RunningFile]. A file that is much older belongs to a run that was killed.
const Heartbeat = 2 * time.Second

// File returns the name of the file that holds an exercise's [Verdict].
func File(id string) string { return "verdicts/" + id + ".json" }

// TraceFile returns the name of the trace of an exercise's failure, or that of a [Scenario].
func TraceFile(id string) string { return "verdicts/" + id + ".html" }

// RunningFile returns the name of an empty file that exists while an exercise's tests run.
func RunningFile(id string) string { return "verdicts/" + id + ".running" }

// A Verdict is the latest result of an exercise's tests, or the score of a lab. All its text is plain.
type Verdict struct {
	Passed  bool      `json:"passed"`
	Time    time.Time `json:"time"`
	Summary string    `json:"summary"` // one line
	Output  string    `json:"output"`  // the report that the terminal showed

	Untouched bool       `json:"untouched,omitempty"` // the learner has not started the exercise
	Report    *Report    `json:"report,omitempty"`    // of the failure to look at first
	Crash     *Crash     `json:"crash,omitempty"`     // it happened after any Report
	Notes     []string   `json:"notes,omitempty"`     // further paragraphs
	Steps     []string   `json:"steps,omitempty"`     // that led to the Report, or else to the Crash
	Printed   string     `json:"printed,omitempty"`   // by the learner's code
	Tests     []Test     `json:"tests,omitempty"`
	Scenarios []Scenario `json:"scenarios,omitempty"`

	// News belongs before the failure. Notes repeats it as one line, for the readers that lack this field.
	News *News `json:"news,omitempty"`

	// BestStages is the most stages of From scratch, or rounds of Whole cluster, that have passed, in this run or an earlier one.
	BestStages int `json:"bestStages,omitempty"`

	// RealRun is set after a pass. It is the anchor of the section in which the learner runs their code outside the tests, if there is one.
	RealRun string `json:"realRun,omitempty"`

	// Awaits is set if a lab's score is as good as it can be so far. It has the IDs of the lab's exercises that had yet
	// to pass, in the order of the course. Together they repair every failure.
	Awaits []string `json:"awaits,omitempty"`
}

// NotesWithoutNews returns the notes for a reader that shows v.News separately.
func (v *Verdict) NotesWithoutNews() []string {
	if v.News == nil {
		return v.Notes
	}
	return slices.DeleteFunc(slices.Clone(v.Notes), func(note string) bool { return note == v.News.String() })
}

// News announces that part of a failing exercise has passed for the first time.
type News struct {
	Text    string `json:"text"`
	Command string `json:"command,omitempty"` // that Text introduces
}

// String returns n as one line.
func (n *News) String() string {
	if n.Command == "" {
		return n.Text
	}
	return n.Text + " " + n.Command
}

// A Report explains why a test failed. Any of its parts may be empty.
type Report struct {
	Claim    string `json:"claim,omitempty"` // what should hold
	Happened string `json:"happened,omitempty"`
	Got      string `json:"got,omitempty"`
	Want     string `json:"want,omitempty"`
	Advice   string `json:"advice,omitempty"`
	Section  string `json:"section,omitempty"` // the anchor of a heading in the lesson
}

// A Crash explains why the tests could not run to completion.
type Crash struct {
	Message string   `json:"message"`
	Where   []string `json:"where,omitempty"` // places in the code, or the compiler's errors
	Test    string   `json:"test,omitempty"`  // in which it happened, as a phrase
}

// A State is how a test or a scenario ended. It is empty for one that was skipped, not run or not judged.
type State string

// The states.
const (
	Passed  State = "passed"
	Failing State = "failing"
)

// A Test is the outcome of one test.
type Test struct {
	Name  string `json:"name"` // as a phrase
	State State  `json:"state"`
}

// A Scenario is one line of a lab's scoreboard.
type Scenario struct {
	Name    string   `json:"name"`
	State   State    `json:"state"`
	Summary string   `json:"summary"`
	Details []string `json:"details"` // paragraphs

	Heading string `json:"heading,omitempty"` // of the group of scenarios that this one begins
	Trial   string `json:"trial,omitempty"`   // the part of the scenario that failed, if it has several
}

// ID returns the argument of [TraceFile] for s, which belongs to the lab with the given ID.
func (s Scenario) ID(lab string) string { return lab + "-" + s.Name }
