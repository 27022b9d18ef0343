package main

import (
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/protocluster/workshop/internal/console"
)

// A board displays the demo's progress as a log of events. On a terminal, it also keeps a
// live chart of the members below the log.
type board struct {
	out   io.Writer
	live  bool
	start time.Time

	mu      sync.Mutex
	members []*row
	load    *load
	drawn   int // height of the chart on the screen, in lines
}

// A row is one member's line in the chart.
type row struct {
	name, address string
	note          string
}

// barWidth is the width of a bar for 50 users. It keeps rows within 80 columns.
const barWidth = 28

func newBoard(out *os.File, plain bool) *board {
	return &board{out: out, live: !plain && console.Screen(out), start: time.Now()}
}

// run redraws the chart until done is closed.
func (b *board) run(done <-chan struct{}) {
	if !b.live {
		return
	}
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			b.mu.Lock()
			b.redraw()
			b.mu.Unlock()
		case <-done:
			return
		}
	}
}

// add adds a member to the chart.
func (b *board) add(m *member) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.members = append(b.members, &row{name: m.name, address: m.address})
}

// mark sets the note at the end of a member's row.
func (b *board) mark(name, note string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, r := range b.members {
		if r.name == name {
			r.note = note
		}
	}
}

// watch makes l the chart's data source.
func (b *board) watch(l *load) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.load = l
}

// logf adds a line to the log.
func (b *board) logf(format string, args ...any) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.clear()
	fmt.Fprintf(b.out, "%5.1fs  %s\n", time.Since(b.start).Seconds(), fmt.Sprintf(format, args...))
	b.redraw()
}

// snapshot prints the current chart, unless it is already displayed live.
func (b *board) snapshot() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.live {
		fmt.Fprint(b.out, b.chart())
	}
}

// clear erases the chart from the screen. The caller must hold b.mu.
func (b *board) clear() {
	if b.drawn > 0 {
		fmt.Fprintf(b.out, "\x1b[%dA\x1b[J", b.drawn)
		b.drawn = 0
	}
}

func (b *board) redraw() {
	if !b.live || b.load == nil {
		return
	}
	b.clear()
	chart := b.chart()
	fmt.Fprint(b.out, chart)
	b.drawn = strings.Count(chart, "\n")
}

func (b *board) chart() string {
	var s strings.Builder
	if b.load == nil {
		return ""
	}
	now, _ := b.load.state()
	host123 := ""
	if a, ok := now.answers[user123]; ok {
		host123 = a.Member
	}
	fmt.Fprintln(&s)
	for _, r := range b.members {
		users := now.hosts[r.name]
		bar := strings.Repeat("█", min(users*barWidth/50, barWidth))
		note := r.note
		if note == "" && r.name == host123 {
			note = "← " + user123.String()
		}
		line := fmt.Sprintf("    %-3s %-15s %3d users %-*s %s", r.name, r.address, users, barWidth, bar, note)
		fmt.Fprintln(&s, strings.TrimRight(line, " "))
	}
	fmt.Fprintf(&s, "    %d visits succeeded%s\n\n", now.answered, failures(now))
	return s.String()
}

// failures summarizes the failed visits by outcome.
func failures(s state) string {
	if s.failures == 0 {
		return ", none failed"
	}
	var parts []string
	for _, what := range slices.Sorted(maps.Keys(s.failed)) {
		parts = append(parts, fmt.Sprintf("%d %s", s.failed[what], what))
	}
	return fmt.Sprintf(", %d failed (%s)", s.failures, strings.Join(parts, ", "))
}
