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
	"testing"
	"time"
)

// Subject is an implementation under test, paired with the learner's test.
type Subject struct {
	Name string             // such as "ships-twice"
	Does string             // its bug, as a phrase that completes "a shop that"; "" if it is correct
	Test func(t *testing.T) // runs the learner's test against it
}

// variable is the environment variable that tells a subprocess which subject to test.
const variable = "WORKSHOP_JUDGE"

// timeout is the timeout of one run. The tests use virtual time, so they finish well
// within it.
const timeout = 10 * time.Second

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

// timed wraps test so that it prints its duration when it ends.
func timed(test func(t *testing.T)) func(t *testing.T) {
	return func(t *testing.T) {
		began := time.Now()
		defer func() { fmt.Printf("%s%d\n", tookMark, time.Since(began).Microseconds()) }()
		test(t)
	}
}

// outcomes caches the outcome for each subject. It can be global because each test binary
// judges a single learner test.
var outcomes sync.Map // subject name → func() Outcome

// Try runs the learner's test against the named subject. The outcome is cached for the
// life of the process.
func Try(t testing.TB, name string) Outcome {
	t.Helper()
	once, _ := outcomes.LoadOrStore(name, sync.OnceValue(func() Outcome { return try(t.Context(), name) }))
	return once.(func() Outcome)()
}

func try(ctx context.Context, name string) Outcome {
	ctx, cancel := context.WithTimeout(ctx, timeout+time.Second)
	defer cancel()
	// The subprocess needs its own timeout in case this process is killed.
	cmd := exec.CommandContext(ctx, os.Args[0], "-test.timeout="+timeout.String())
	cmd.Env = append(os.Environ(), variable+"="+name, "GORACE=atexit_sleep_ms=10")
	cmd.WaitDelay = time.Second
	out, err := cmd.CombinedOutput()
	return outcomeOf(string(out), err, ctx.Err() != nil)
}
