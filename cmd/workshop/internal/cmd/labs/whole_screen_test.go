package labs

import (
	"context"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
	"github.com/protocluster/workshop/internal/wholewire"
)

// wholeRecords returns what the director reports after each scene, if n1 is the favorite host.
func wholeRecords(hasLease bool) (records []wholelab.Record) {
	var r wholelab.Record
	counts := map[uint64]int{}
	answer := func(member string, activation uint64, from, to int64) {
		for second := from; second <= to; second++ {
			counts[activation]++
			r.Events = append(r.Events, wholewire.Event{
				Kind: wholewire.Answered, Member: member, At: time.Unix(second, 0), Activation: activation, Count: counts[activation],
			})
		}
	}
	phase := func(kind wholewire.Kind, second int64) {
		r.Events = append(r.Events, wholewire.Event{Kind: kind, Member: "n1", At: time.Unix(second, 0)})
	}
	play := func(scene wholelab.PhaseName, target string, second int64, events func()) {
		r.Phases = append(r.Phases, wholelab.Phase{Name: scene, Target: target, Began: time.Unix(second, 0), First: len(r.Events)})
		events()
		records = append(records, r)
	}

	play(wholelab.Start, "", 0, func() { answer("n1", 1, 2, 4) })
	play(wholelab.Kill, "n1", 5, func() { answer("n2", 2, 10, 12) })
	play(wholelab.Restart, "n1", 13, func() { answer("n1", 3, 15, 21) })
	play(wholelab.Pause, "n1", 22, func() {
		phase(wholewire.Paused, 22)
		answer("n2", 4, 27, 32)
		phase(wholewire.Resumed, 29)
		if !hasLease {
			answer("n1", 3, 30, 32)
		}
		phase(wholewire.Reconnected, 33)
		answer("n1", 5, 35, 37)
	})
	return records
}

func showWhole(t *testing.T, records []wholelab.Record, color bool) (string, error) {
	t.Helper()
	var out strings.Builder
	term := terminal.New(strings.NewReader(""), &out, io.Discard)
	term.HasColor = color
	options, err := parseWholeOptions(nil)
	require.NoError(t, err)

	screen := wholeScreen{term: term, lesson: "chapters/chapter4/19_whole/README.md", options: options}
	screen.printSetup(labproc.Server{Source: labproc.Fake})
	err = screen.follow(t.Context(), func(context.Context) (wholelab.Record, error) {
		next := records[0]
		records = records[1:]
		return next, nil
	})
	return out.String(), err
}

func TestWholeScreen_ShowsAZombieOnOneScreen(t *testing.T) {
	out, err := showWhole(t, wholeRecords(false), false)
	require.ErrorIs(t, err, cli.ErrFailed)
	assert.Contains(t, out, `
  pause    active twice  n1 is paused, and n2 answers 5.0 s later

  n1  ..###xxxxxxxx..#######zzzzzzz?###..###
  n2  ..........###..............######.....
`)
	assert.Contains(t, out, "32.0 s  user/123 on n1: visit 10   |  32.0 s  user/123 on n2: visit 6\n")
	assert.Contains(t, out, "#round-5-survive")

	rows := strings.Split(out, "\n") // the last is the shell's prompt
	assert.LessOrEqual(t, len(rows), 24)
	for _, row := range rows {
		assert.Less(t, len(row), 80, row)
	}
}

func TestWholeScreen_ALeaseTurnsTheLineGreen(t *testing.T) {
	out, _ := showWhole(t, wholeRecords(false), true)
	assert.Contains(t, out, "pause    \x1b["+terminal.Red+"mactive twice")

	out, err := showWhole(t, wholeRecords(true), true)
	require.NoError(t, err)
	assert.Contains(t, out, "pause    \x1b["+terminal.Green+"mactive once")
}

func TestWholeScreen_ExplainsARunThatEndsEarly(t *testing.T) {
	for want, r := range map[string]wholelab.Record{
		"-code solutions":                 {Events: wholelab.Events{{Kind: wholewire.Unwritten}}},
		"n1 crashed at whole.go:7.":       {Crash: "n1 crashed at whole.go:7."},
		"n1 ended early. If round 4 pass": {Trouble: "n1 ended early."},
	} {
		r.Phases = []wholelab.Phase{{Name: wholelab.Start}}
		out, err := showWhole(t, []wholelab.Record{r}, false)
		require.ErrorIs(t, err, cli.ErrFailed)
		assert.Contains(t, strings.Join(strings.Fields(out), " "), want)
	}
}

func TestWholeOptions_NameTheFix(t *testing.T) {
	for args, want := range map[string]string{
		"pause":         `omit "pause"`,
		"-code library": "use mine or solutions",
		"-consul real":  "use installed, docker or fake",
	} {
		_, err := parseWholeOptions(strings.Fields(args))
		assert.ErrorContains(t, err, want)
	}
}
