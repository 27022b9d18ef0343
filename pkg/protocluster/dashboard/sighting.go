package dashboard

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// A sighting is what the members report about one identity.
type sighting struct {
	reported []activationInfo // includes one without a serial for each member that responded
	unasked  []string         // names of the members that did not respond
	failure  *startFailure    // nil unless the most recent start failed
	starting string           // name of a member on which an activation has not finished starting
	queued   uint64
}

// A startFailure describes why an identity can't start.
type startFailure struct {
	Member string    `json:"member"`
	Times  uint64    `json:"times"`
	Last   time.Time `json:"last"`
	Error  string    `json:"error,omitempty"`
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
			seen.add(m, reply, now)
		})
	}
	wg.Wait()
	seen.unasked = append(seen.unasked, silent...)
	slices.SortFunc(seen.unasked, compareNames)
	if seen.failure != nil && slices.ContainsFunc(seen.reported, seen.supersedesFailure) {
		seen.failure = nil
	}
	return seen
}

func (s *sighting) add(m memberInfo, reply *dashboardpb.FindReply, now time.Time) {
	s.reported = append(s.reported, activationInfo{Address: m.Address, system: reply.GetSystem()})
	for _, a := range reply.GetActivations() {
		s.reported = append(s.reported, newActivationInfo(m, reply.GetSystem(), a, now))
	}
	if s.queued += reply.GetQueued(); reply.GetStarting() {
		s.starting = m.Name
	}
	if f := reply.GetFailure(); f != nil {
		if last := now.Add(-time.Duration(f.GetAge())); s.failure == nil || last.After(s.failure.Last) {
			s.failure = &startFailure{Member: m.Name, Times: f.GetTimes(), Last: last, Error: field(f.GetError())}
		}
	}
}

// supersedesFailure reports whether a started successfully after the failure, which another member may still remember.
func (s *sighting) supersedesFailure(a activationInfo) bool {
	started := a.detail.GetEnd() != dashboardpb.End_FAILED && (!a.Lives || a.Name != s.starting)
	return a.detail != nil && started && !a.Began.Before(s.failure.Last) && a.Name != s.failure.Member
}

// running returns the method whose handler has been running for long, and for how many seconds.
func (s *sighting) running() (method string, seconds float64) {
	for i := range s.reported {
		if a := s.reported[i].detail; time.Duration(a.GetRan()) >= slowThreshold {
			return shorten(a.GetRunning()), time.Duration(a.GetRan()).Seconds()
		}
	}
	return "", 0
}

// describe returns a clause about the failure, to follow "can't start: ".
func (f *startFailure) describe(now time.Time) string {
	text := fmt.Sprintf("it failed %s, most recently on %s %s", number(f.Times, "time", "times"), f.Member, relative(f.Last, now))
	if f.Error != "" {
		text += ": " + f.Error
	}
	return text
}
