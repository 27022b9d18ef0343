package story

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/internal/trace"
)

func TestChild_Restarting(t *testing.T) {
	if os.Getenv(childVariable) == "" {
		return
	}
	s := Begin(t, "Every counter counts.")
	s.Note("", "the first counter counts")
	s.Restart()
	s.Note("", "the second counter counts")
	s.Fatal(Failure{Happened: "It lost count."})
}

func TestRestart_OmitsEarlierSteps(t *testing.T) {
	got := child(t, "TestChild_Restarting")
	assert.Contains(t, got, "the second counter counts")
	assert.NotContains(t, got, "the first counter")
}

func TestChild_FailingAfterRestart(t *testing.T) {
	if os.Getenv(childVariable) == "" {
		return
	}
	s := Begin(t, "Every counter counts.")
	s.Note("", "the first counter counts")
	s.Restart()
	s.Fatal(Failure{Happened: "The second counter lost count."})
}

func TestRestart_NoTraceWithoutLaterSteps(t *testing.T) {
	dir := trace.DirVariable + "=" + t.TempDir()
	assert.Contains(t, child(t, "TestChild_Restarting", dir), "trace:")
	assert.NotContains(t, child(t, "TestChild_FailingAfterRestart", dir), "trace:")
}

func TestChild_PanicAside(t *testing.T) {
	if os.Getenv(childVariable) == "" {
		return
	}
	s := Begin(t, "Nothing panics.")
	s.Note("", "the counter counts")
	s.Aside("a harmless attempt", func() {})
	s.Aside("a new counter divides", func() { panic("by zero") })
}

func TestAside_PanicShowsOnlyTheAttempt(t *testing.T) {
	got := child(t, "TestChild_PanicAside", stepsVariable+"=1")
	assert.NotContains(t, got, "harmless")

	_, report, _ := strings.Cut(got, "=== RESTART\n=== STEP  a new counter divides\n")
	assert.Contains(t, report, "a new counter divides")
	assert.NotContains(t, report, "the counter counts")
}
