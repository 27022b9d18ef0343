//go:build unix

package testkit_test

import (
	"context"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// output runs the test again in a child process without a terminal, where it explores s. It returns what
// the child prints without -v, and whether it passed.
func output(t *testing.T, s testkit.Scenario) (text string, passed bool) {
	t.Helper()
	if os.Getenv("TESTKIT_CHILD") != "" {
		testkit.Explore(t, s)
		t.SkipNow()
	}
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), "TESTKIT_CHILD=1", "TESTKIT_TRACES=off", "GORACE=atexit_sleep_ms=0")
	child.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	out, err := child.CombinedOutput()
	return string(out), err == nil
}

// onFailedCharge returns a scenario that calls f only if a fault makes a charge fail.
func onFailedCharge(f func()) testkit.Scenario {
	s := postedCharge(func(ctx actor.Context, charge func(context.Context) error) error {
		err := charge(ctx)
		if err != nil {
			f()
		}
		return err
	})
	s.Check = func(context.Context, *cluster.Cluster) error { return nil }
	return s
}

const replayOfLostRequest = `TESTKIT_REPLAY='?lose@request:the\+bank#1('|&&) go test -run ['^]\^Test` // in either shell's form

func TestExplore_ReportsLeakedGoroutine(t *testing.T) {
	r := testkit.Search(t, onFailedCharge(func() { go func() { <-make(chan int) }() }), "")
	assert.Regexp(t, replayOfLostRequest, r.Text)
	assert.Regexp(t, `still blocked after the cluster had stopped\n.*\n\ngoroutine \d+ \[chan receive.*\n.*\n.*output_test.go:\d+`, r.Text)
}

func TestExplore_NamesScheduleAfterPanic(t *testing.T) {
	text, passed := output(t, onFailedCharge(func() { time.AfterFunc(time.Second, func() { panic("oops") }) }))
	assert.False(t, passed)
	assert.Regexp(t, `(?s)^panic: oops.*the test binary exited.*`+replayOfLostRequest, text)
}

func TestExplore_IsSilentWhenComplete(t *testing.T) {
	text, passed := output(t, small(cardPayment(false)))
	assert.True(t, passed)
	assert.NotContains(t, text, "testkit:")
}

func TestExplore_WarnsWhenIncomplete(t *testing.T) {
	s := small(cardPayment(false))
	s.Runs = 7
	text, passed := output(t, s)
	assert.True(t, passed)
	assert.Contains(t, text, "--- INCOMPLETE: TestExplore_WarnsWhenIncomplete\n")
	assert.Contains(t, text, "6 of 13 single faults at 6 points (lose 1, kill 1, move 1, outage 1, pause 1, partition 1)")
}

func TestExplore_MustFinish(t *testing.T) {
	s := small(cardPayment(false))
	s.Runs, s.MustFinish = 2, true
	text, passed := output(t, s)
	require.False(t, passed)
	assert.Contains(t, text, "it needs 14 runs and is limited to 2. Raise Scenario.Runs or")
}
