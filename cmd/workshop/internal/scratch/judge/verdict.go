package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
)

// A failure is a broken rule of the contract.
type failure struct {
	summary, detail string
	question        string  // "" means the scenario's
	member          *member // whose calls and output are most likely to explain it
	lacks           int     // the acknowledged deposit that a balance lacked, or 0
	timed           bool    // a busy machine can cause it
}

func (f *failure) Error() string { return f.detail }

// The causes of a world's end, other than a failure and a fault of the lab.
var (
	errFinished = errors.New("the script has finished")
	errBusy     = errors.New("the machine was too busy, or the member is slow to start or has a loop that never waits")
)

// play plays the scripts of a scenario, and returns the result of the one that says most.
func (l *lab) play(ctx context.Context, s scratch.Scenario) scratch.Result {
	ctx, skip := context.WithCancelCause(ctx)
	defer skip(nil)
	results := make([]scratch.Result, len(scripts[s.Name]))
	records := make([]*record, len(results))
	var playing sync.WaitGroup
	for i, script := range scripts[s.Name] {
		playing.Go(func() {
			w := newWorld(ctx, l, fmt.Sprintf("scratch/%s-%d/", s.Name, i+1))
			if results[i], records[i] = w.judge(ctx, s, script), &w.record; results[i].Outcome == scratch.Failed {
				skip(errSkipped)
			}
		})
	}
	playing.Wait()
	r := scratch.Worst(results)
	if i := slices.IndexFunc(results, func(each scratch.Result) bool { return each.Outcome == r.Outcome }); r.Outcome != scratch.Skipped {
		r.Trace, _ = records[i].trace(r, l.Replay(s.Name)).Save(l.TraceDir, "scratch-"+s.Name) // a verdict needs no trace
	}
	return r
}

// judge plays a script, and returns its result.
func (w *world) judge(ctx context.Context, s scratch.Scenario, script func(*world)) scratch.Result {
	cause := w.run(script)
	f, failed := errors.AsType[*failure](cause)
	finished := errors.Is(cause, errFinished)
	testsLease := finished && s.Stage >= 3 // after a stall, even a wrong lease may have expired before it was tested
	if w.wasBusy() && (testsLease || failed && f.timed) {
		cause, finished, failed = errBusy, false, false
	}
	r := scratch.Result{Scenario: s}
	switch {
	case failed:
		if f.lacks > 0 {
			w.explainLack(ctx, s, f)
		}
		r.Outcome, r.Summary, r.Detail, r.Question = scratch.Failed, f.summary, f.detail, cmp.Or(f.question, s.Question)
		r.Calls, r.Member, r.Output = w.record.timeline(f), f.member.name, excerpt(f.member.process.Output())
	case finished && w.missed:
		r.Outcome, r.Summary = scratch.Untested, "not tested: the call that it delays was never made"
	case finished:
		r.Outcome, r.Summary = scratch.Passed, s.Success
	case errors.Is(cause, errSkipped):
		r.Outcome = scratch.Skipped
	default:
		r.Outcome, r.Summary, r.Detail = scratch.Unjudged, "not judged", cause.Error()
	}
	return r
}

// explainLack finds out whether the deposit that a balance lacked is lost, or the balance was only stale. If new members have the
// deposit, it was saved.
func (w *world) explainLack(ctx context.Context, s scratch.Scenario, f *failure) {
	stale := s.Stage > 1
	if s.Name != scratch.Start && !w.restarted {
		ctx, cancel := context.WithTimeout(ctx, 15*time.Second)
		defer cancel()
		next := newWorld(ctx, w.lab, w.prefix)
		next.ledger.sent = w.ledger.sentSoFar()
		if errors.Is(next.run(func(w *world) { w.startAll(); w.read() }), errFinished) {
			stale = digit(next.ledger.lastBalance(), f.lacks) > 0
		}
	}
	if !stale {
		f.summary = fmt.Sprint("lost $", f.lacks)
		return
	}
	f.summary = fmt.Sprint("stale by $", f.lacks)
	f.detail += fmt.Sprintf(" That deposit is in Consul, so %s has answered from an old copy.", f.member.name)
	if s.Stage == 1 {
		f.question = fmt.Sprintf("How could %s know that no other member had changed the wallet since it was loaded?", f.member.name)
	}
}
