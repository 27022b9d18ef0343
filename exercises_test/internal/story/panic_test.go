package story

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestChild_Panicking(t *testing.T) {
	where := os.Getenv(childVariable)
	if where == "" {
		return
	}
	Bubble(t, "Nothing panics.", func(_ *testing.T, s *Story) {
		for i := range 20 {
			s.Note("n1", "counts %d", i)
		}
		s.Note("n2", "divides")
		if os.Getenv(stepsVariable) == "" {
			panic("by zero")
		}
		done := make(chan struct{})
		go func() {
			defer close(done)
			panic("by zero")
		}()
		<-done
	})
}

func TestStory_PanicPrintsLastSteps(t *testing.T) {
	got := child(t, "TestChild_Panicking")
	assert.Contains(t, got, "Nothing panics.\n")
	assert.Contains(t, got, "The code panicked after:\n")
	assert.Contains(t, got, "counts 19")
	assert.NotContains(t, got, "counts 9 ")
	assert.Contains(t, got, "panic: by zero")
}

func TestStory_PrintsStepsImmediately(t *testing.T) {
	got := child(t, "TestChild_Panicking", stepsVariable+"=1")
	assert.Contains(t, got, "=== STEP  0.000s  n1: counts 19\n=== STEP  0.000s  n2: divides\n")
	assert.Contains(t, got, "panic: by zero")
}

// slowError delays the crash, because the runtime formats a panic's value after the deferred calls have run.
type slowError struct{}

func (slowError) Error() string {
	<-time.After(100 * time.Millisecond)
	return "by zero"
}

func TestChild_PanicInReturns(t *testing.T) {
	if os.Getenv(childVariable) == "" {
		return
	}
	s := Begin(t, "Nothing panics.")
	s.Returns(func() { panic(slowError{}) }, Failure{})
	s.Note("", "continues")
}

func TestReturns_DoesNotContinueAfterPanic(t *testing.T) {
	got := child(t, "TestChild_PanicInReturns", stepsVariable+"=1")
	assert.Contains(t, got, "panic: by zero")
	assert.NotContains(t, got, "continues")
}
