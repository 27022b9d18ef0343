package wholelab

import (
	"bytes"
	"fmt"
	"strings"
	"time"

	"github.com/protocluster/workshop/internal/wholewire"
)

const (
	chartWidth = 64              // the most columns of time
	labelWidth = 10              // from one label of the axis to the next
	longestGap = 2 * time.Second // between two answers that are drawn as one stretch
)

// A chart has a row of marks for each member.
type chart struct {
	began time.Time
	step  time.Duration // the time in one column
	rows  map[string][]byte
}

// Chart draws who answered over time, as a line for each member, an axis and a legend. If no member answered, it returns nil.
func Chart(r Record) []string {
	answers := r.Events.Of(wholewire.Answered)
	if len(answers) == 0 {
		return nil
	}
	end := r.Events.Last().At
	c := newChart(r.Phases[0].Began, end)

	// Each state lasts until the end, unless a later one is drawn over it.
	for _, phase := range r.Phases {
		if mark, ok := map[PhaseName]byte{Kill: 'x', Restart: '.'}[phase.Name]; ok {
			c.draw(phase.Target, mark, phase.Began, end)
		}
	}
	for _, e := range r.Events {
		if mark, ok := map[wholewire.Kind]byte{wholewire.Paused: 'z', wholewire.Resumed: '?', wholewire.Reconnected: '.'}[e.Kind]; ok {
			c.draw(e.Member, mark, e.At, end)
		}
	}

	previous := map[uint64]time.Time{}
	for _, e := range answers {
		from := previous[e.Activation]
		if e.At.Sub(from) > longestGap {
			from = e.At
		}
		c.draw(e.Member, '#', from, e.At)
		previous[e.Activation] = e.At
	}
	return c.lines()
}

func newChart(began, end time.Time) chart {
	length := max(end.Sub(began), 0)
	c := chart{began: began, step: (length / chartWidth).Truncate(time.Second) + time.Second, rows: map[string][]byte{}}
	for _, member := range Members {
		c.rows[member] = bytes.Repeat([]byte("."), c.column(began.Add(length))+1)
	}
	return c
}

func (c chart) column(t time.Time) int { return int(t.Sub(c.began) / c.step) }

func (c chart) draw(member string, mark byte, from, to time.Time) {
	for i := range c.rows[member] {
		if c.column(from) <= i && i <= c.column(to) {
			c.rows[member][i] = mark
		}
	}
}

func (c chart) lines() (lines []string) {
	for _, member := range Members {
		lines = append(lines, member+"  "+string(c.rows[member]))
	}

	var axis strings.Builder
	for i := 0; i < len(c.rows[Members[0]]); i += labelWidth {
		fmt.Fprintf(&axis, "%-*s", labelWidth, fmt.Sprintf("%.0f s", float64(i)*c.step.Seconds()))
	}
	return append(lines,
		"    "+strings.TrimSpace(axis.String()),
		"    # answers for user/123   x killed   z paused   ? awake, with an old view")
}
