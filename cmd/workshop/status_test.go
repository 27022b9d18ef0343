package main

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

func TestShowElapsed_RepeatsTheCurrentStatus(t *testing.T) {
	for _, row := range []struct {
		name        string
		screen      bool
		out, stderr string // | stands for erasing the line
	}{
		{name: "pipe", stderr: "[3 s] Testing\n[6 s] Checking\n"},
		{name: "terminal", screen: true, out: "|Testing|[3 s] Testing|[3 s] Checking|[6 s] Checking||Next"},
	} {
		synctest.Test(t, func(t *testing.T) {
			var out, stderr strings.Builder
			term := &terminal{out: &out, stderr: &stderr, screen: row.screen}
			wait := func() { <-time.After(statusInterval + time.Millisecond) }
			stop := term.showElapsed(t.Context())
			stopNested := term.showElapsed(t.Context())
			term.note("Testing")
			wait()
			stopNested()
			term.note("Checking")
			wait()
			term.erase()
			wait()
			stop()
			term.note("Next")
			wait()
			assert.Equal(t, row.out, strings.ReplaceAll(out.String(), "\r\x1b[2K", "|"), row.name)
			assert.Equal(t, row.stderr, stderr.String(), row.name)
		})
	}
}

func TestStatus_ShowsTheLabsProgressInOneRow(t *testing.T) {
	var out strings.Builder
	tooltest.FromScratch(t)
	a := testApp(t)
	a.term.out, a.term.screen, a.term.width = &out, true, 13
	a.runner.labOptions().Progress("Waiting for a member")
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
	a := testApp(t)
	lab := *a.course.Exercises()[0]
	lab.Judged = true
	for name, work := range map[string]func(context.Context){
		"chapter": func(ctx context.Context) { _ = test(ctx, a, []string{"chapter9"}) },
		"recheck": func(ctx context.Context) { _ = a.runner.recheck(ctx) },
		"lab":     func(ctx context.Context) { _, _ = a.runner.run(ctx, &lab, suite.Options{}) },
	} {
		ctx, cancel := context.WithCancel(t.Context())
		timed := false
		a.term.screen, a.term.out = true, writerFunc(func(p []byte) {
			if strings.HasPrefix(string(p), "\r\x1b[2KCompiling") {
				timed = a.term.showsElapsed()
				cancel() // so that nothing is compiled
			}
		})
		work(ctx)
		cancel()
		assert.True(t, timed, "%s must show the elapsed time", name)
		assert.False(t, a.term.showsElapsed(), "%s must free the clock for the next run", name)
	}
}
