package suite

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestSteps_BeginAtTheLatestRestart(t *testing.T) {
	var r Result
	for _, line := range []string{"=== STEP  first gate\n", "=== RESTART\n", "=== STEP  second gate\n"} {
		r.addTest(event{Action: "output", Test: "TestA", Output: line})
	}

	assert.Equal(t, []string{"second gate"}, r.Test("TestA").Steps)
	assert.Empty(t, r.Test("TestA").Output)
}
