package clitest

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

// App returns the app of a command that runs in the working directory, has no input and discards its output.
func App(t *testing.T) *cli.App {
	t.Helper()
	a, err := cli.NewApp(t.Context(), terminal.New(strings.NewReader(""), io.Discard, io.Discard))
	require.NoError(t, err)
	return a
}

// FailRound saves the verdict of a [tooltest.ResultInRound] in the working directory's workshop.
func FailRound(t *testing.T, e *course.Exercise, round int) {
	t.Helper()
	Save(t, tooltest.ResultInRound(e, round))
}

// Save judges r, and saves the verdict in the working directory's workshop.
func Save(t *testing.T, r *suite.Result) *report.Verdict {
	t.Helper()
	rn := App(t).Runner
	v := rn.Judge(r, "")
	require.NoError(t, rn.Save(v))
	return v
}
