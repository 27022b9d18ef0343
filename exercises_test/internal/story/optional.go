package story

import (
	"flag"
	"testing"
)

// Optional makes t a test of an exercise's optional round. It skips t unless isBegun, which tries the learner's code, reports that
// the code has a part of that round, or unless the learner has selected tests by name. Optional calls [AfterExamples] first.
func Optional(t *testing.T, isBegun func() bool) {
	t.Helper()
	AfterExamples(t)
	if isSelected := flag.Lookup("test.run").Value.String() != ""; !isSelected && !isBegun() {
		t.Skip("the optional round has not been begun")
	}
}
