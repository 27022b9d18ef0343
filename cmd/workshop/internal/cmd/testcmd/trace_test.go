package testcmd

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
	"github.com/protocluster/workshop/internal/trace"
)

func TestPrintSimulation(t *testing.T) {
	tooltest.Workshop(t)
	r := &suite.Result{Exercise: tooltest.Course(t).Exercises()[0]}
	r.Exercise.Tests = nil
	add := func(name string, run trace.Trace) *suite.Test {
		test := &suite.Test{Name: name, TraceFile: filepath.Join(t.TempDir(), "trace.html")}
		require.NoError(t, run.WriteFile(test.TraceFile))
		r.Exercise.Tests, r.Tests = append(r.Exercise.Tests, name), append(r.Tests, test)
		return test
	}
	printed := func(shown *suite.Test) string {
		var out strings.Builder
		(&report.Verdict{Result: r}).PrintSimulation(&terminal.Terminal{Out: &out}, shown)
		return out.String()
	}
	failed := trace.Trace{Seed: 2, Failure: &trace.Failure{}}
	unit := add("TestUnit", trace.Trace{Failure: &trace.Failure{}})
	assert.Empty(t, printed(unit))
	simulation := add("TestCluster", failed)
	add("TestPasses", trace.Trace{Seed: 1})
	add("TestLimitation_Late", failed)
	assert.Contains(t, printed(unit), "go tool workshop trace -run TestCluster one")
	assert.Empty(t, printed(simulation))
}
