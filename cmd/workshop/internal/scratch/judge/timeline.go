package main

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
	"github.com/protocluster/workshop/internal/trace"
)

const timelineLines = 22

// numbers matches what differs between the repetitions of a call, such as an index or a session.
var numbers = regexp.MustCompile(`\b[0-9a-f]{4}\b|[0-9]+`)

// timeline returns the end of the story, with the calls of the member that failed and the notable ones of the others. It omits
// repetitions, and refusals unless they are the failure.
func (r *record) timeline(f *failure) scratch.Timeline {
	var steps scratch.Timeline
	entries := r.snapshot()
	evidence := findEvidence(entries, f)
	seen, lastStep := map[string]bool{}, map[string]string{}
	for i, e := range entries {
		gist, indent := e.of+numbers.ReplaceAllString(e.line, ""), "  "
		isRefusal := e.To == clientLane && e.Routine
		isBackground := e.of != "" && (seen[gist] || e.of != f.member.name && !e.notable)
		isEvidence := evidence.has(i)
		if e.line == "" || !isEvidence && (isRefusal && !f.timed || isBackground || e.line == lastStep[e.Lane]) {
			continue
		}
		if e.of == "" {
			clear(seen)
			lastStep[e.Lane], indent = e.line, ""
		}
		seen[gist] = true
		step := scratch.Step{Text: fmt.Sprintf("%4.1fs %s%s", e.At.Seconds(), indent, e.line)}
		if i == evidence.reply || i == evidence.ack {
			step.Importance = scratch.Proof
		} else if isEvidence || e.isFault() {
			step.Importance = scratch.Cause
		}
		steps = append(steps, step)
	}
	return steps.Shorten(timelineLines)
}

func (e entry) isFault() bool { return e.Kind == trace.Fault || e.Kind == trace.Kill || e.trapped }

// evidence has the indexes of the entries that explain a failure best, or -1 for those that don't exist.
type evidence struct {
	reply    int // the failing member's last
	ack      int // the first 200 for the miscounted deposit
	save     int // the last write before that, by the member that sent it
	load     int // the failing member's last read
	change   int // its last write
	lock     int // the last time that a member got a lock
	rejected int // the failing member's last call that Consul found invalid
}

func (e evidence) has(i int) bool {
	return slices.Contains([]int{e.reply, e.ack, e.save, e.load, e.change, e.lock, e.rejected}, i)
}

func findEvidence(entries []entry, f *failure) evidence {
	last := func(end int, lane string, matches func(entry) bool) int {
		for i, e := range slices.Backward(entries[:end]) {
			if (lane == "" || e.Lane == lane) && matches(e) {
				return i
			}
		}
		return -1
	}
	isWrite := func(e entry) bool { return e.effect >= changed }
	found := evidence{
		reply:    last(len(entries), f.member.name, func(e entry) bool { return e.To == clientLane }),
		ack:      slices.IndexFunc(entries, func(e entry) bool { return f.about != balance && e.acks == f.about }),
		save:     -1,
		load:     last(len(entries), f.member.name, func(e entry) bool { return e.effect == loaded }),
		change:   last(len(entries), f.member.name, isWrite),
		lock:     last(len(entries), "", func(e entry) bool { return e.effect == locked }),
		rejected: last(len(entries), f.member.name, func(e entry) bool { return e.Failed }),
	}
	if found.ack >= 0 {
		found.save = last(found.ack, entries[found.ack].Lane, isWrite)
	}
	return found
}

// whyLost returns a question about a lost deposit, if the record contradicts the usual cause, which is a write that erased it.
func (r *record) whyLost(f *failure) string {
	entries := r.snapshot()
	found := findEvidence(entries, f)
	if found.ack < 0 {
		return ""
	}
	ack := entries[found.ack]
	written := slices.ContainsFunc(entries[:found.ack], func(e entry) bool { return e.effect == changed })
	switch {
	case found.save >= 0 && entries[found.save].effect == refused:
		return fmt.Sprintf("Consul refused the write, but %s acknowledged the deposit. What must it do when a CAS returns false?", ack.Lane)
	case found.save >= 0 && entries[found.save].effect == unknown:
		return fmt.Sprintf("The write had not succeeded when %s acknowledged the deposit. How did it know that the deposit was saved?",
			ack.Lane)
	case !written:
		return "Is a deposit in Consul before any request can get a 200 for it?"
	}
	return ""
}

// whyStale returns a question about a stale balance, if the record contradicts the usual causes, which are a lease and a missing fence.
func (r *record) whyStale(f *failure) string {
	entries := r.snapshot()
	found := findEvidence(entries, f)
	if found.ack >= 0 && entries[found.ack].Lane == f.member.name {
		return fmt.Sprintf("%s has acknowledged that deposit itself. Does every deposit reach its memory, even a retry, "+
			"and can a failed or late load replace it?", f.member.name)
	}
	if found.change < 0 || found.save < found.change || entries[found.change].effect != unchanged {
		return ""
	}
	return fmt.Sprintf("The write of %s changed nothing, so the key kept its index. "+
		"What must differ, so that Consul refuses the old owner's write?", f.member.name)
}
