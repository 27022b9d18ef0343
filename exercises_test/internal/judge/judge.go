// Package judge runs a learner's test against correct and buggy implementations and
// reports the outcome.
//
// Each run happens in a subprocess of the test binary. The learner's test is therefore an
// ordinary test with a [*testing.T], and it can fail, panic, hang or call FailNow from
// the wrong goroutine without affecting other runs.
//
// An exercise's TestMain calls [Main] with all subjects, and its tests call [Try] or use
// a [Bench].
package judge

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/hang"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// Subject is an implementation under test, paired with the learner's test.
type Subject struct {
	Name string             // such as "ships-twice"
	Does string             // its bug, as a phrase that completes "a shop that"; "" if it is correct
	Test func(t *testing.T) // runs the learner's test against it
}

// variable is the environment variable that tells a subprocess which subject to test.
const variable = "WORKSHOP_JUDGE"

const (
	// limit is the limit of one run, as package hang measures it. The tests use virtual time, so
	// they finish well within it.
	limit = 10 * time.Second
	// shortLimit applies once a run has hung, because the learner then waits for a known verdict.
	shortLimit = 3 * time.Second
	// timeout is the wall-clock time after which a run ends without a verdict.
	timeout = 10 * time.Minute
)

// Main runs the tests in m and exits. In a subprocess started by [Try], it runs only the
// learner's test against the selected subject.
func Main(m *testing.M, subjects []Subject) {
	name := os.Getenv(variable)
	if name == "" {
		os.Exit(m.Run())
	}
	for _, s := range subjects {
		if s.Name == name {
			all := func(string, string) (bool, error) { return true, nil }
			testing.Main(all, []testing.InternalTest{{Name: "TestYours", F: timed(s.Test)}}, nil, nil)
		}
	}
	fmt.Fprintf(os.Stderr, "judge: unknown subject %q\n", name)
	os.Exit(2)
}

// timed wraps test so that it prints how long it waited in real time.
func timed(test func(t *testing.T)) func(t *testing.T) {
	return func(t *testing.T) {
		usage := hang.Observe()
		defer func() { fmt.Printf("%s%d\n", waitedMark, usage().Waited.Microseconds()) }()
		test(t)
	}
}

// outcomes caches the outcome for each subject. It can be global because each test binary
// judges a single learner test.
var outcomes sync.Map // subject name → func() Outcome

// hung is set once a run has hung.
var hung atomic.Bool

// Try runs the learner's test against the named subject. The outcome is cached for the
// life of the process. If the machine prevents the run from finishing, Try ends t without a verdict.
func Try(t testing.TB, name string) Outcome {
	t.Helper()
	once, _ := outcomes.LoadOrStore(name, sync.OnceValue(func() Outcome { return try(t.Context(), name) }))
	o := once.(func() Outcome)()
	if o.Ending == aborted {
		story.Unjudged(t, "your test was killed or got too little CPU time to finish")
	}
	return o
}

func try(ctx context.Context, name string) Outcome {
	most := limit
	if hung.Load() {
		most = shortLimit
	}
	cmd := exec.CommandContext(ctx, os.Args[0], "-test.timeout="+timeout.String())
	cmd.Env = append(os.Environ(), variable+"="+name, hang.LimitVariable+"="+most.String(), "GORACE=atexit_sleep_ms=10")
	cmd.WaitDelay = time.Minute
	var out ends
	cmd.Stdout = &out
	cmd.Stderr = &out
	err := cmd.Run()
	o := outcomeOf(string(out.kept), err, cmd.ProcessState.ExitCode() < 0)
	if o.Ending == Hung {
		hung.Store(true)
	}
	return o
}
