package command

import (
	"fmt"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/recorder"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// This file finds the parts of a call that make it slow.

const (
	// largeState is the size from which a state is named as the cause of slow calls.
	largeState = 500_000
	// bytesPerSecond is the rate at which a healthy database is expected to read or write a large state, at least.
	bytesPerSecond = 5_000_000
	// manyRows and rowsPerSecond are the same for the messages, events and reminders of one save.
	manyRows, rowsPerSecond = 500, 5000
)

// A part is one of the ways in which a call spends its time.
type part int

const (
	inMailbox part = iota
	awaitingContinuation
	inHandler
	inEncoding
	inDatabase
	parts // their number
)

// timing returns the time that the calls of m spend in p.
func (m *methodRow) timing(p part) timingRow {
	all := [parts]timingRow{inMailbox: m.Queue, inHandler: m.Handler, inEncoding: m.Encoding, inDatabase: m.Save}
	if m.detail.GetContinuation() {
		all[inMailbox], all[awaitingContinuation] = timingRow{}, m.Queue
	}
	return all[p]
}

// blames reports whether p has made the calls of m slow, and whether it still does. That is so if p is slow
// by itself, or if it is the largest of several parts that are slow only together.
func (m *methodRow) blames(p part) (slow, still bool) {
	t := m.timing(p)
	if t.Recent >= slowCall.Seconds() {
		return true, !t.detail.GetRecovered() && time.Duration(t.detail.GetSlowAge()) < recentFault
	}
	var mean float64
	var latest time.Duration
	for p := range parts {
		other := m.timing(p)
		if other.Recent > t.Recent {
			return false, false
		}
		mean, latest = mean+other.Recent, latest+time.Duration(other.detail.GetLatest())
	}
	still = mean >= slowCall.Seconds() && latest >= slowCall && time.Duration(m.detail.GetAge()) < recentFault
	return still, still
}

// slowest returns the method that blames p and spends the most time in it, or nil. It prefers those that
// are still slow, and reports whether the result is one of them.
func (d *diagnosis) slowest(p part) (slowest *methodRow, current bool) {
	for i := range d.Calls {
		m := &d.Calls[i]
		slow, still := m.blames(p)
		if slow && (slowest == nil || still && !current || still == current && m.timing(p).Recent > slowest.timing(p).Recent) {
			slowest, current = m, still
		}
	}
	return slowest, current
}

// lastSlow describes the latest slow sample, to follow "was slow".
func (t timingRow) lastSlow() string {
	return display.Span(time.Duration(t.detail.GetSlowAge()).Seconds()) + " ago: it took " +
		display.Elapsed(time.Duration(t.detail.GetSlow()).Seconds())
}

// checkSlowState reports slow encoding, reads and saves. It returns true if it has blamed the database.
func (d *diagnosis) checkSlowState() bool {
	large := d.Stored.Bytes >= largeState
	var costs []string // of the state itself
	switch m, current := d.slowest(inEncoding); {
	case current && !large && rowsTime(m.detail.GetRows()) > 0:
		d.problem("Encoding after %s takes %s, with %s in one save.",
			m.Method, display.Elapsed(m.Encoding.Recent), describeRows(m.detail.GetRows()))
	case current:
		costs = append(costs, m.action("encoding it after ", "decoding it")+" takes "+display.Elapsed(m.Encoding.Recent))
	case m != nil:
		d.fault(false, "%s was slow %s.", m.action("Encoding its state after ", "Decoding its state"), m.Encoding.lastSlow())
	}
	m, current := d.slowest(inDatabase)
	bulk := current && d.isBulk(m)
	blamed := current && !bulk && m.Save.Recent > d.stateTime()
	switch {
	case bulk:
		d.problem("Its saves are large: saving after %s takes %s, with %s in one save. Spread them over several calls.",
			m.Method, display.Elapsed(m.Save.Recent), describeRows(m.detail.GetRows()))
	case blamed && m.Method == recorder.Reading:
		d.problem("The database is slow: reading its data takes %s.", display.Elapsed(m.Save.Recent))
	case blamed:
		d.problem("The database is slow: saving after %s takes %s, and its handler takes %s.",
			m.Method, display.Elapsed(m.Save.Recent), display.Elapsed(m.Handler.Recent))
	case current:
		costs = append(costs, m.action("saving after ", "reading it")+" takes "+display.Elapsed(m.Save.Recent))
	case m != nil:
		d.fault(false, "%s was slow %s.", m.action("Saving after ", "Reading its data"), m.Save.lastSlow())
	}
	switch all := strings.Join(costs, ", and "); {
	case all == "":
	case large:
		d.problem("Its state is large, at %s: %s. Split it among several identities.", megabytes(d.Stored.Bytes), all)
	default:
		d.problem("Its state is slow to process: %s.", all)
	}
	return blamed
}

// isBulk reports whether the number of rows explains the time that the saves of m take.
func (d *diagnosis) isBulk(m *methodRow) bool {
	took := max(m.Save.Recent, time.Duration(m.Save.detail.GetSlow()).Seconds()) // the mean may include small saves
	rows := rowsTime(m.detail.GetRows())
	return rows > 0 && took <= rows+d.stateTime()
}

// stateTime returns the seconds that a healthy database may need for the state, or zero unless it is large.
func (d *diagnosis) stateTime() float64 {
	if d.Stored.Bytes < largeState {
		return 0
	}
	return float64(d.Stored.Bytes) / bytesPerSecond
}

// rowsTime returns the seconds that a healthy database may need for the rows, or zero unless they are many.
func rowsTime(r *dashboardpb.Rows) float64 {
	n := float64(r.GetMessages()) + float64(r.GetEvents()) + float64(r.GetReminders())
	if n < manyRows {
		return 0
	}
	return n / rowsPerSecond
}

func describeRows(r *dashboardpb.Rows) string {
	var counts []string
	add := func(n uint32, noun string) {
		if n > 0 {
			counts = append(counts, display.Number(uint64(n), noun, noun+"s"))
		}
	}
	add(r.GetMessages(), "posted message")
	add(r.GetEvents(), "event")
	add(r.GetReminders(), "reminder")
	return strings.Join(counts, " and ")
}

// action returns the words for the row of the reads, or else the prefix followed by the method's name.
func (m *methodRow) action(prefix, reading string) string {
	if m.Method == recorder.Reading {
		return reading
	}
	return prefix + m.Method
}

func megabytes(n int) string { return fmt.Sprintf("%.1f MB", float64(n)/1e6) }

// checkSlowHandlers reports the time that calls spend in the application's code.
func (d *diagnosis) checkSlowHandlers() {
	if m, current := d.slowest(inHandler); current {
		d.problem("The handler of %s is slow: it takes %s, not counting saves. "+
			"The time goes to its own code, or to calls that it waits for.", m.Method, display.Elapsed(m.Handler.Recent))
	} else if m != nil {
		d.fault(false, "The handler of %s was slow %s.", m.Method, m.Handler.lastSlow())
	}
	m, current := d.slowest(awaitingContinuation)
	if m == nil {
		return
	}
	if name := strings.TrimSuffix(m.Method, " (continuation)"); current {
		d.problem("Calls of %s wait %s for their continuations. Look at what they pass to Await, Reenter or ReenterAfter.",
			name, display.Elapsed(m.Queue.Recent))
	} else {
		d.fault(false, "The wait for a continuation of %s was slow %s.", name, m.Queue.lastSlow())
	}
}
