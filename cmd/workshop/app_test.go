package main

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

// testApp returns the app of a command that runs in the working directory, has no input and discards its output.
func testApp(t *testing.T) *app {
	t.Helper()
	a, err := newApp(t.Context(), terminal.New(strings.NewReader(""), io.Discard, io.Discard))
	require.NoError(t, err)
	return a
}

// failRound saves the verdict of a [tooltest.ResultInRound] in the working directory's workshop.
func failRound(t *testing.T, e *course.Exercise, round int) {
	t.Helper()
	require.NoError(t, testApp(t).runner.WriteVerdict(tooltest.ResultInRound(e, round), true))
}
