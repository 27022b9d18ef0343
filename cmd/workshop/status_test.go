package main

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli/clitest"
	"github.com/protocluster/workshop/cmd/workshop/internal/cmd/testcmd"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

func TestStatus_ShowsTheLabsProgressInOneRow(t *testing.T) {
	var out strings.Builder
	tooltest.FromScratch(t)
	a := clitest.App(t)
	a.Term.Out, a.Term.IsScreen, a.Term.Width = &out, true, 13
	a.Runner.ScratchOptions().Progress("Waiting for a member")
	assert.Equal(t, "\r\x1b[2KWaiting for…", out.String())
}

type writerFunc func([]byte)

func (f writerFunc) Write(p []byte) (int, error) {
	f(p)
	return len(p), nil
}

func TestShowElapsed_CoversLongRuns(t *testing.T) {
	l := workshop(t)
	fixture.Write(t, l.root, progress.Dir+"/progress.json", `{"exercises": {"9.1": {"passed": "old"}}}`)
	a := clitest.App(t)
	lab := *a.Course.Exercises()[0]
	lab.Judged = true
	for name, work := range map[string]func(context.Context){
		"chapter": func(ctx context.Context) { _ = testcmd.Test(ctx, a, []string{"chapter9"}) },
		"recheck": func(ctx context.Context) { _ = a.Runner.Recheck(ctx) },
		"lab":     func(ctx context.Context) { _, _ = a.Runner.Run(ctx, &lab, suite.Options{}) },
	} {
		ctx, cancel := context.WithCancel(t.Context())
		timed := false
		a.Term.IsScreen, a.Term.Out = true, writerFunc(func(p []byte) {
			if strings.HasPrefix(string(p), "\r\x1b[2KCompiling") {
				timed = a.Term.ShowsElapsed()
				cancel() // so that nothing is compiled
			}
		})
		work(ctx)
		cancel()
		assert.True(t, timed, "%s must show the elapsed time", name)
		assert.False(t, a.Term.ShowsElapsed(), "%s must free the clock for the next run", name)
	}
}
