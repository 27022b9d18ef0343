package terminal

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
			term := &Terminal{Out: &out, Stderr: &stderr, IsScreen: row.screen}
			wait := func() { <-time.After(statusInterval + time.Millisecond) }
			stop := term.ShowElapsed(t.Context())
			stopNested := term.ShowElapsed(t.Context())
			term.ShowStatus("Testing")
			wait()
			stopNested()
			term.ShowStatus("Checking")
			wait()
			term.EraseStatus()
			wait()
			stop()
			term.ShowStatus("Next")
			wait()
			assert.Equal(t, row.out, strings.ReplaceAll(out.String(), "\r\x1b[2K", "|"), row.name)
			assert.Equal(t, row.stderr, stderr.String(), row.name)
		})
	}
}
