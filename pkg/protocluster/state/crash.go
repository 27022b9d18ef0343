package state

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/crashes"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storecall"
)

// An attempt that may crash its member is stored as having done so before it begins. Any outcome then replaces
// that record. Package crashes decides which attempts those are.

// An activation looks for suspects until it has ended maxSuspects attempts. The messages that were running during a crash
// are at the front of their inbox, so the rest of a long one costs no writes.
const maxSuspects = inboxPage

var (
	errUnended = errors.New("the latest attempt is still running, or its member has crashed")
	errCrashes = errors.New("all of its latest attempts have ended with a crash of their member, as when it runs out of memory")
)

// watchCrashes notes that node has started, and then each member that fails, until ctx is done.
func watchCrashes(ctx context.Context, node *cluster.Cluster) {
	watch := &inspect.Of(node).Crashes
	watch.Notice()
	var up []cluster.Member
	for view := range node.Views(ctx) {
		present := slices.DeleteFunc(slices.Clone(view.Members), func(m cluster.Member) bool { return m.Status == cluster.Down })
		if slices.ContainsFunc(up, func(m cluster.Member) bool {
			return !slices.ContainsFunc(present, func(other cluster.Member) bool { return other.ID == m.ID })
		}) {
			watch.Notice()
		}
		up = slices.DeleteFunc(present, func(m cluster.Member) bool { return m.Status != cluster.Up })
	}
}

func (in *inbox) crashes() *crashes.Watch { return &inspect.Of(in.client.node).Crashes }

// suspects reports whether the attempt that is about to begin may repeat one that crashed a member.
func (in *inbox) suspects(p *posted) bool {
	switch {
	case p.held.Crashes > 0:
		return true
	case p.hasTurn(): // it may have gone to the back of its queue since
		return in.crashes().Predates(p.Due)
	}
	return in.attempts < maxSuspects && in.crashes().Recent() && in.crashes().Predates(laterOf(p.Due, p.Wake))
}

// countAttempt counts the attempt at p in advance if it is a suspect. It reports whether the attempt may begin.
func (in *inbox) countAttempt(p *posted) bool {
	p.suspect = in.suspects(p)
	return !p.suspect || in.count(p)
}

// count stores that the attempt at p has crashed its member, and reports whether it could.
func (in *inbox) count(p *posted) bool {
	p.counted = true
	in.watch(p)
	return in.saveHolds(p.crashed(0)) == nil
}

// crashed returns the Hold to store while the attempt at p is counted. It delays the next attempt by at least minDelay.
func (p *posted) crashed(minDelay time.Duration) Hold {
	h, f := Hold{Message: p.Message, Crashes: p.held.Crashes + 1}, p.failure()
	f.Cause = errUnended.Error()
	delay := max(minDelay, crashes.Backoff(h.Crashes))
	h.Attempts, h.Error, h.Wake = max(h.Attempts, 1), f.String(), time.Now().Add(delay).Truncate(time.Millisecond)
	if p.held.Crashes == 0 { // a new dispatcher must find it in its queue; only a call that has met a crash leaves that to back off
		h.Queued = p.held.Queued
	}
	return h
}

// parkCrashing parks p, which has crashed too many members.
func (in *inbox) parkCrashing(p *posted) {
	in.home.Logger().Error("state: parked a posted message that keeps crashing its member; fix the cause, then retry or drop the message",
		"id", p.ID, "from", p.From.String(), "to", p.To.String(), "method", p.Method, "crashes", p.held.Crashes)
	m := p.Message
	m.Attempts, m.Wake, m.Error = max(m.Attempts, p.held.Crashes), time.Time{}, errCrashes.Error()
	_ = in.postpone(in.home, m) // otherwise the sweep nudges the actor again
}

// uncount undoes countAttempt for attempts that were interrupted without a crash. It tries only briefly, because the cause
// may be that the store is failing.
func (in *inbox) uncount(interrupted []*posted) {
	var holds []Hold
	for _, p := range interrupted {
		if p.counted {
			holds = append(holds, p.held)
		}
	}
	if len(holds) > 0 {
		_ = storecall.Once(context.WithoutCancel(in.home), time.Second, func(ctx context.Context) error { return in.work.Hold(ctx, holds) })
	}
}
