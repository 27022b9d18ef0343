package main

import (
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
	"github.com/protocluster/workshop/internal/trace"
)

// A past is the entries of a record. Its searches return an index, or -1. They cover one lane, or all if that is "".
type past []entry

func (p past) lastBefore(end int, lane string, matches func(entry) bool) int {
	for i, e := range slices.Backward(p[:max(end, 0)]) {
		if (lane == "" || e.Lane == lane) && matches(e) {
			return i
		}
	}
	return -1
}

func (p past) firstBetween(start, end int, lane string, matches func(entry) bool) int {
	for i := start + 1; i < end; i++ {
		if p[i].Lane == lane && matches(p[i]) {
			return i
		}
	}
	return -1
}

func did(effects ...effect) func(entry) bool {
	return func(e entry) bool { return slices.Contains(effects, e.effect) }
}

// isLoad reports whether e has read a key that any member writes. A read of the lock or of a session is no load.
func (p past) isLoad(e entry) bool {
	wasRead := func(key string) bool {
		return slices.ContainsFunc(e.keys, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
	}
	return e.effect == loaded && slices.ContainsFunc(p, func(w entry) bool { return w.isWrite() && slices.ContainsFunc(w.keys, wasRead) })
}

// A tenure is how a member came to serve. It has the indexes of entries, or -1 for the steps that the member didn't take.
type tenure struct {
	name                string
	attempt             int // at the lock: the one that won it, or one that was sent later, and failed before the member began to serve
	load, write, served int // the first of each after that attempt
}

// tenure returns the latest tenure of the named member before end.
func (p past) tenure(name string, end int) tenure {
	start := p.lastBefore(end, name, func(e entry) bool { return e.Text == started })
	held := p.lastBefore(end, name, did(locked))
	lost := p.lastBefore(held, "", func(e entry) bool {
		return e.Lane != name && e.effect == locked || e.Lane == name && e.Kind == trace.Fault && strings.HasSuffix(e.Text, sessionEnds)
	})
	t := tenure{name: name, attempt: p.firstBetween(max(start, lost), held+1, name, did(locked))} // some members renew by locking again

	resumed := p.firstBetween(max(start, p.lastBefore(end, name, entry.isRefusal)), end, name, entry.isService)
	if resumed < 0 {
		resumed = end
	}
	failsLater := func(e entry) bool {
		return did(lockRefused, lockUnknown)(e) && (held < 0 || !e.sent.Before(p[held].sent))
	}
	if failed := p.lastBefore(resumed, name, failsLater); failed > max(start, held) {
		t.attempt = failed
	}
	first := func(matches func(entry) bool) int { return p.firstBetween(max(start, t.attempt), end, name, matches) }
	t.load, t.write, t.served = first(p.isLoad), first(entry.isWrite), first(entry.isService)
	return t
}

// evidence has the indexes of the entries that explain a failure best, or -1 for those that don't exist.
type evidence struct {
	past

	failing, acker tenure // of the member that failed, and of the one that sent ack; they may be the same

	reply   int // the wrong one, or else the failing member's last
	load    int // the read on which that is based
	change  int // its last write before that reply
	ack     int // the first 200 for the miscounted deposit
	save    int // the last write before that, by the member that sent it
	overlap int // when that member got a second attempt of the deposit during the first, before ack
}

func findEvidence(p past, f *failure) evidence {
	name, end := f.member.name, len(p)
	isReply := func(e entry) bool { return e.To == clientLane && (f.reply == "" || e.Text == f.reply) }
	v := evidence{past: p, reply: p.lastBefore(end, name, isReply), save: -1}
	if f.about != balance {
		end = v.reply + 1
	}
	v.failing, v.load, v.change = p.tenure(name, end), p.lastBefore(end, name, p.isLoad), p.lastBefore(end, name, entry.isWrite)
	v.acker, v.ack = v.failing, slices.IndexFunc(p, func(e entry) bool { return f.about != balance && e.acks == f.about })
	if v.ack >= 0 {
		end = v.ack + 1
		v.acker, v.save = p.tenure(p[v.ack].Lane, end), p.lastBefore(end, p[v.ack].Lane, entry.isWrite)
	}
	if t := v.failing; t.attempt >= 0 && t.served == v.reply && 0 <= t.load && t.load < v.save {
		v.load = t.load // a later one can't be the source of its first reply, which lacks the deposit
	}
	overlaps := func(e entry) bool { return f.about != balance && e.repeats == f.about && e.To == v.acker.name }
	v.overlap = p.lastBefore(end, clientLane, overlaps)
	return v
}

// highlight returns the entries, with the importance of each.
func (v evidence) highlight() past {
	p := slices.Clone(v.past)
	mark := func(importance scratch.Importance, indexes ...int) {
		for _, i := range indexes {
			if i >= 0 {
				p[i].importance, p[i].Routine = max(p[i].importance, importance), false
			}
		}
	}
	for i, e := range p {
		involved := e.Lane == v.failing.name || e.Lane == v.acker.name || e.Lane == clientLane
		endsFault := e.Kind == trace.Recover && p.lastBefore(i, e.Lane, entry.isFault) >= 0
		if involved && e.isFault() && strings.HasSuffix(e.Text, sessionEnds) {
			mark(scratch.Proof, i) // it shows whose session ended, and being early, it would be the first to go
		} else if e.trapped || involved && (e.isFault() || endsFault) {
			mark(scratch.Cause, i)
		}
	}
	for _, t := range []tenure{v.failing, v.acker} {
		mark(scratch.Cause, t.attempt)
		mark(scratch.Context, t.load, t.write, t.served)
		if isLatest := t.attempt >= 0 && t.attempt == max(v.failing.attempt, v.acker.attempt); isLatest {
			mark(scratch.Cause, t.load, t.write, t.served)
		}
		if t.served >= 0 {
			p[t.served].line = v.past[t.served].line + " (begins to serve)"
		}
	}
	last := func(matches func(entry) bool) int { return p.lastBefore(len(p), v.failing.name, matches) }
	if v.failing.attempt < v.acker.attempt { // its lease counts from here
		mark(scratch.Cause, p.lastBefore(v.acker.attempt, v.failing.name, did(renewed, locked)))
	}
	mark(scratch.Context, last(func(e entry) bool { return e.Lost }), v.load, v.change, p.lastBefore(v.save, v.acker.name, p.isLoad))
	mark(scratch.Cause, last(func(e entry) bool { return e.Failed }), v.save, v.overlap)
	mark(scratch.Proof, v.reply, v.ack)
	return p
}
