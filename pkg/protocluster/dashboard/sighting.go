package dashboard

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

// A sighting is what the members report about one identity.
type sighting struct {
	reported []activationInfo // includes one without a serial for each member that responded
	unasked  []string         // names of the members that did not respond
	failure  *startFailure    // nil unless the most recent start failed, or may have
	kind     *kindFailure     // nil unless a member has lately discarded failures of the kind
	starting string           // name of a member on which an activation has not finished starting
	queued   uint64
	stay     *dashboardpb.Stay // nil unless the activation is staying
}

// find queries all responding members concurrently.
func (s *snapshot) find(ctx context.Context, id cluster.Identity) *sighting {
	request := &dashboardpb.FindRequest{Kind: id.Kind, Identity: []byte(id.Identity)}
	seen, silent := &sighting{unasked: []string{}}, []string(nil)
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, l := range s.links {
		m, is := s.member(l.address)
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
				seen.unasked = append(seen.unasked, m.Name)
				return
			}
			seen.add(m, id.Kind, reply, now)
		})
	}
	wg.Wait()
	seen.unasked = append(seen.unasked, silent...)
	slices.SortFunc(seen.unasked, display.CompareNames)
	if seen.failure != nil && slices.ContainsFunc(seen.reported, seen.supersedesFailure) {
		seen.failure = nil
	}
	if seen.failure == nil {
		seen.failure = seen.inferFailure()
	}
	return seen
}

func (s *sighting) add(m memberInfo, kind string, reply *dashboardpb.FindReply, now time.Time) {
	s.reported = append(s.reported, activationInfo{Address: m.Address, system: reply.GetSystem()})
	for _, a := range reply.GetActivations() {
		s.reported = append(s.reported, newActivationInfo(m, reply.GetSystem(), a, now))
	}
	s.queued += reply.GetQueued()
	if reply.GetStarting() {
		s.starting = m.Name
	}
	s.stay = cmp.Or(reply.GetStay(), s.stay)
	if f := reply.GetFailure(); f != nil {
		if last := now.Add(-time.Duration(f.GetAge())); s.failure == nil || last.After(s.failure.Last) {
			s.failure = &startFailure{Member: m.Name, Times: f.GetTimes(), Last: last, Error: display.Field(f.GetError())}
		}
	}
	if f, age := reply.GetKindFailure(), time.Duration(reply.GetDiscardedAge()); f != nil && age < pastFailures {
		if discarded := now.Add(-age); s.kind == nil || discarded.After(s.kind.discarded) {
			s.kind = &kindFailure{Kind: display.Shorten(kind), Member: m.Name, Times: f.GetTimes(), Last: now.Add(-time.Duration(f.GetAge())),
				Error: display.Field(f.GetError()), discarded: discarded}
		}
	}
}

// supersedesFailure reports whether a started successfully after the failure, which another member may still remember.
func (s *sighting) supersedesFailure(a activationInfo) bool {
	started := a.detail.GetEnd() != dashboardpb.End_FAILED && (!a.Lives || a.Name != s.starting)
	return a.detail != nil && started && !a.Began.Before(s.failure.Last) && a.Name != s.failure.Member
}

// inferFailure returns the failure of an identity that has no record of one, or nil. The record may have
// been discarded.
func (s *sighting) inferFailure() *startFailure {
	var newest *activationInfo // that is not still starting
	for i := range s.reported {
		switch a := &s.reported[i]; {
		case a.detail == nil, a.Lives && a.Name == s.starting:
		case a.Lives:
			return nil
		case newest == nil || a.Ended.After(newest.Ended):
			newest = a
		}
	}
	switch {
	case newest != nil && newest.detail.GetEnd() == dashboardpb.End_FAILED:
		return &startFailure{Member: newest.Name, Last: newest.Ended, Kind: s.kind}
	case s.kind == nil, time.Since(s.kind.discarded) >= staleFailure, newest != nil && !newest.Ended.Before(s.kind.discarded):
		return nil
	}
	return &startFailure{Member: s.kind.Member, Last: s.kind.Last, Uncertain: true, Kind: s.kind}
}

// An activity is what occupies an identity now. Each duration is zero unless it is long.
type activity struct {
	method  string            // whose handler is running
	running time.Duration     // for how long
	own     time.Duration     // the part of that which did not go to saves
	saving  time.Duration     // for how long a save has been in progress
	rows    *dashboardpb.Rows // of that save

	waits   []*dashboardpb.Wait // continuations that have been pending for long, oldest first
	waiting uint64              // all pending continuations

	consumed []string // IDs of posted messages that have been handled, and wait for state.Save
}

func (s *sighting) activity() (now activity) {
	long := func(ns int64) time.Duration {
		if d := time.Duration(ns); d >= slowThreshold {
			return d
		}
		return 0
	}
	for i := range s.reported {
		a := s.reported[i].detail
		if a.GetOver() {
			continue
		}
		if ran := long(a.GetRan()); ran > now.running {
			now.method, now.running, now.own = display.Shorten(a.GetRunning()), ran, long(a.GetRan()-a.GetPaused())
		}
		if saving := long(a.GetSaving()); saving > now.saving {
			now.saving, now.rows = saving, a.GetSavingRows()
		}
		now.waiting += a.GetWaiting()
		now.consumed = append(now.consumed, a.GetConsumed()...)
		for _, w := range a.GetWaits() {
			if long(w.GetAge()-max(a.GetRan(), a.GetSaving())) > 0 { // otherwise it may just be waiting for its turn
				now.waits = append(now.waits, w)
			}
		}
	}
	return now
}
