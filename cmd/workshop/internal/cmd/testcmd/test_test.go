package testcmd

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
)

func TestTestPattern_AcceptsANameFromTheScreen(t *testing.T) {
	e := &course.Exercise{Tests: []string{"TestGet_RejectsStalePID", "TestPut_RejectsStalePID"}}
	for value, want := range map[string]string{
		"Get_.*/seed":               "Get_.*/seed",
		report.PhraseOf(e.Tests[0]): "^(TestGet_RejectsStalePID)$",
		"stale pid":                 "^(TestGet_RejectsStalePID|TestPut_RejectsStalePID)$",
	} {
		got, err := testPattern(e, value)
		require.NoError(t, err)
		assert.Equal(t, want, got)
	}

	_, err := testPattern(e, "Get: accepts")
	require.ErrorContains(t, err, "the tests are TestGet_")
}
