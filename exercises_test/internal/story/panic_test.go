package story

import (
	"os"
	"testing"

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
