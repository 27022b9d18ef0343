package labmember

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/internal/wholewire"
)

func TestProcess_ReportsAStallBeforeTheEventThatItDelayed(t *testing.T) {
	const stalledFirst = `^.*"stalled".*"Length":5000000000}\n.*"answered".*\n$`
	synctest.Test(t, func(t *testing.T) {
		for gap, want := range map[time.Duration]string{
			clockInterval:    `^.*"answered".*\n$`,
			5 * time.Second:  stalledFirst,
			-5 * time.Second: stalledFirst, // the clock was set back
		} {
			var out strings.Builder
			p := &Process{Name: "n1", out: &out, running: time.Now().Add(-gap)}
			p.Report(wholewire.Event{Kind: wholewire.Answered})
			assert.Regexp(t, want, out.String(), "after %v", gap)
		}
	})
}
