package main

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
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
	a := atFromScratch(t).app()
	a.term.out, a.term.screen, a.term.width = &out, true, 13
	a.runner.labOptions().Progress("Waiting for a member")
	assert.Equal(t, "\r\x1b[2KWaiting for…", out.String())
}
