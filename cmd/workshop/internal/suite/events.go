package suite

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/internal/trace"
	"github.com/protocluster/workshop/internal/verdict"
)

// event is one line of go test -json output. See cmd/test2json and cmd/go/internal/test.
type event struct {
	Action      string
	Package     string
	ImportPath  string // set for build events
	Test        string
	Output      string
	Key, Value  string // set for attr events
	Elapsed     float64
	FailedBuild string
}

// maxSteps is the number of most recent steps kept for each test.
const maxSteps = 8

// collector groups events by exercise.
type collector struct {
	results []*Result
	builds  map[string][]string // compiler output, keyed by import path
}

// Collect parses go test -json output into one result per exercise.
func Collect(exercises []*course.Exercise, in io.Reader) ([]*Result, error) {
	c := collector{builds: make(map[string][]string)}
	for _, e := range exercises {
		c.results = append(c.results, &Result{Exercise: e})
	}
	lines := bufio.NewReader(in)
	for {
		line, err := lines.ReadString('\n')
		if text := strings.TrimSpace(line); strings.HasPrefix(text, "{") {
			var e event
			if err := json.Unmarshal([]byte(text), &e); err != nil {
				return nil, fmt.Errorf("suite: go test -json: %w", err)
			}
			c.add(e)
		}
		if err == io.EOF {
			return c.results, nil
		}
		if err != nil {
			return nil, err
		}
	}
}

func (c *collector) add(e event) {
	if e.Action == "build-output" {
		c.builds[e.ImportPath] = append(c.builds[e.ImportPath], strings.TrimRight(e.Output, "\n"))
		return
	}
	r := c.result(e.Package)
	switch {
	case r == nil:
	case e.Test == "":
		c.addPackage(r, e)
	case e.Test == PriceTest || strings.HasPrefix(e.Test, PriceTest+"/"):
		r.addPrice(e)
	default:
		r.addTest(e)
	}
}

func (c *collector) result(pkg string) *Result {
	for _, r := range c.results {
		if strings.HasSuffix(pkg, "/"+r.Exercise.TestDir()) {
			return r
		}
	}
	return nil
}

func (c *collector) addPackage(r *Result, e event) {
	switch e.Action {
	case "output":
		line := strings.TrimRight(e.Output, "\n")
		r.Cached = r.Cached || strings.HasSuffix(line, "(cached)")
		r.Output = append(r.Output, line)
	case "pass", "fail", "skip":
		r.Ended, r.Elapsed = Outcome(e.Action), seconds(e.Elapsed)
		if e.FailedBuild != "" {
			r.Ended, r.Build = Broken, c.builds[e.FailedBuild]
		} else if general := c.builds[""]; e.Action == "fail" && len(r.Tests) == 0 && len(general) > 0 {
			r.Ended, r.Build = Broken, general // go reports no import path for an empty package
		}
		for _, t := range r.Tests {
			if t.Ended == Unfinished && r.Ended == Passed {
				r.Ended = Failed // should not happen
			}
		}
	}
}

func (r *Result) addTest(e event) {
	name, _, sub := strings.Cut(e.Test, "/")
	t := r.Test(name)
	if t == nil {
		t = &Test{Name: name, Ended: Unfinished, announced: map[int]*Part{}}
		r.Tests = append(r.Tests, t)
	}
	switch e.Action {
	case "attr":
		t.attribute(e.Key, e.Value)
	case "output":
		line := strings.TrimRight(e.Output, "\n")
		if step, ok := strings.CutPrefix(line, "=== STEP  "); ok {
			t.Steps = append(t.Steps[max(0, len(t.Steps)+1-maxSteps):], step)
		} else if line == "=== RESTART" { // the earlier steps were taken by another instance of the learner's code
			t.Steps = nil
		} else if isTestOutput(line) {
			t.addOutput(line)
		} else {
			t.printing = false
		}
	case "run":
		if !sub && t.Ended == Passed { // a repeated run, with -count
			t.Ended = Unfinished
		}
	case "pass", "fail", "skip":
		t.subtestFailed = t.subtestFailed || e.Action == "fail" && t.TraceFile != ""
		if t.unjudged != "" {
			e.Action = string(Skipped)
		}
		if !sub {
			t.Ended, t.Elapsed = worse(t.Ended, Outcome(e.Action)), seconds(e.Elapsed)
		}
	}
}

func (t *Test) attribute(key, value string) {
	switch key {
	case "seed":
		t.Seed, _ = strconv.ParseUint(value, 10, 64)
		t.runStarts = append(t.runStarts, len(t.unlogged))
	case "claim": // begins a report
		if t.reports == 0 {
			t.failedRun = len(t.runStarts)
		}
		t.reports++
	case "part":
		t.beginPart(value)
	case trace.LogAttr:
		if t.part = nil; value == "begin" {
			t.part = &Part{Role: Explored}
		}
	case "misconception":
		t.Misconception = value
	case "lesson":
		t.Lesson = true
	case "awaits":
		t.Awaits = value
	case "unjudged":
		t.unjudged = value
	case trace.Attr:
		if !t.subtestFailed {
			t.TraceFile = value
		}
	case "trace":
		t.Nondeterministic = t.Nondeterministic || t.Trace != "" && t.Trace != value
		t.Trace = value
	}
	if t.reports == 1 {
		setField(&t.Report, key, value)
		if key == "step" {
			t.ReportSteps = append(t.ReportSteps, value)
		}
	}
}

// setField sets the field of r that an attribute names, if there is one.
func setField(r *verdict.Report, key, value string) {
	fields := map[string]*string{
		"claim": &r.Claim, "happened": &r.Happened, "got": &r.Got, "want": &r.Want, "advice": &r.Advice, "section": &r.Section,
	}
	if field := fields[key]; field != nil {
		*field = value
	}
}

// worse returns latest, unless an earlier run failed.
func worse(old, latest Outcome) Outcome {
	if old == Failed {
		return old
	}
	return latest
}

// isTestOutput reports whether line was printed by the test rather than by the testing framework.
func isTestOutput(line string) bool {
	for _, frame := range []string{"=== RUN", "=== ATTR", "=== PAUSE", "=== CONT", "=== NAME", "--- PASS: ", "--- FAIL: ", "--- SKIP: "} {
		if strings.HasPrefix(strings.TrimSpace(line), frame) {
			return false
		}
	}
	return true
}

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }
