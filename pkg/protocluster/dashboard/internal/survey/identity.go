package survey

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// An IdentityReport is what the members report about one identity.
type IdentityReport struct {
	reported []Activation  // includes one without a serial for each member that responded
	Unasked  []string      // names of the members that did not respond
	Failure  *StartFailure // nil unless the most recent start failed, or may have
	Kind     *KindFailure  // nil unless a member has lately discarded failures of the kind
	Starting string        // name of a member on which an activation has not finished starting
	Queued   uint64
	stay     *dashboardpb.Stay // nil unless the activation is staying
}

// Find queries all responding members concurrently.
func (s *Snapshot) Find(ctx context.Context, id cluster.Identity) *IdentityReport {
	request := &dashboardpb.FindRequest{Kind: id.Kind, Identity: []byte(id.Identity)}
	seen, silent := &IdentityReport{Unasked: []string{}}, []string(nil)
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, l := range s.Links {
		m, is := s.Member(l.Address)
		if !is || !m.Answers {
			if is {
				silent = append(silent, m.Name)
			}
			continue
		}
		wg.Go(func() {
			reply, err := l.find(ctx, request)
			now := time.Now()
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				seen.Unasked = append(seen.Unasked, m.Name)
				return
			}
			seen.add(m, id.Kind, reply, now)
		})
	}
	wg.Wait()
	seen.Unasked = append(seen.Unasked, silent...)
	slices.SortFunc(seen.Unasked, display.CompareNames)
	if seen.Failure != nil && slices.ContainsFunc(seen.reported, seen.supersedesFailure) {
		seen.Failure = nil
	}
	if seen.Failure == nil {
		seen.Failure = seen.inferFailure()
	}
	return seen
}

func (s *IdentityReport) add(m Member, kind string, reply *dashboardpb.FindReply, now time.Time) {
	s.reported = append(s.reported, Activation{Address: m.Address, system: reply.GetSystem()})
	for _, a := range reply.GetActivations() {
		s.reported = append(s.reported, newActivationInfo(m, reply.GetSystem(), a, now))
	}
	s.Queued += reply.GetQueued()
	if reply.GetStarting() {
		s.Starting = m.Name
	}
	s.stay = cmp.Or(reply.GetStay(), s.stay)
	if f := reply.GetFailure(); f != nil {
		if last := now.Add(-time.Duration(f.GetAge())); s.Failure == nil || last.After(s.Failure.Last) {
			s.Failure = &StartFailure{Member: m.Name, Times: f.GetTimes(), Last: last, Error: display.Field(f.GetError())}
		}
	}
	if f, age := reply.GetKindFailure(), time.Duration(reply.GetDiscardedAge()); f != nil && age < PastFailures {
		if discarded := now.Add(-age); s.Kind == nil || discarded.After(s.Kind.discarded) {
			s.Kind = &KindFailure{Kind: display.Shorten(kind), Member: m.Name, Times: f.GetTimes(),
				Last: now.Add(-time.Duration(f.GetAge())), Error: display.Field(f.GetError()), discarded: discarded}
		}
	}
}

// supersedesFailure reports whether a started successfully after the failure, which another member may still remember.
func (s *IdentityReport) supersedesFailure(a Activation) bool {
	started := a.Detail.GetEnd() != dashboardpb.End_FAILED && (!a.Lives || a.Name != s.Starting)
	return a.Detail != nil && started && !a.Began.Before(s.Failure.Last) && a.Name != s.Failure.Member
}

// inferFailure returns the failure of an identity that has no record of one, or nil. The record may have
// been discarded.
func (s *IdentityReport) inferFailure() *StartFailure {
	var newest *Activation // that is not still starting
	for i := range s.reported {
		switch a := &s.reported[i]; {
		case a.Detail == nil, a.Lives && a.Name == s.Starting:
		case a.Lives:
			return nil
		case newest == nil || a.Ended.After(newest.Ended):
			newest = a
		}
	}
	switch {
	case newest != nil && newest.Detail.GetEnd() == dashboardpb.End_FAILED:
		return &StartFailure{Member: newest.Name, Last: newest.Ended, Kind: s.Kind}
	case s.Kind == nil, time.Since(s.Kind.discarded) >= StaleFailure, newest != nil && !newest.Ended.Before(s.Kind.discarded):
		return nil
	}
	return &StartFailure{Member: s.Kind.Member, Last: s.Kind.Last, Uncertain: true, Kind: s.Kind}
}

// An Activity is what occupies an identity now. Each duration is zero unless it is long.
type Activity struct {
	Method  string            // whose handler is running
	Running time.Duration     // for how long
	Own     time.Duration     // the part of that which did not go to saves
	Saving  time.Duration     // for how long a save has been in progress
	Rows    *dashboardpb.Rows // of that save

	Waits   []*dashboardpb.Wait // continuations that have been pending for long, oldest first
	Waiting uint64              // all pending continuations

	Consumed []string // IDs of posted messages that have been handled, and wait for state.Save
}

// Activity returns what occupies the identity now.
func (s *IdentityReport) Activity() (now Activity) {
	long := func(ns int64) time.Duration {
		if d := time.Duration(ns); d >= SlowThreshold {
			return d
		}
		return 0
	}
	for i := range s.reported {
		a := s.reported[i].Detail
		if a.GetOver() {
			continue
		}
		if ran := long(a.GetRan()); ran > now.Running {
			now.Method, now.Running, now.Own = display.Shorten(a.GetRunning()), ran, long(a.GetRan()-a.GetPaused())
		}
		if saving := long(a.GetSaving()); saving > now.Saving {
			now.Saving, now.Rows = saving, a.GetSavingRows()
		}
		now.Waiting += a.GetWaiting()
		now.Consumed = append(now.Consumed, a.GetConsumed()...)
		for _, w := range a.GetWaits() {
			if long(w.GetAge()-max(a.GetRan(), a.GetSaving())) > 0 { // otherwise it may just be waiting for its turn
				now.Waits = append(now.Waits, w)
			}
		}
	}
	return now
}
