package drain_test

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	drain "github.com/protocluster/workshop/chapters/chapter4/08_drain"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/internal/trace"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// Start reading here. A deployment replaces n1, which hosts user/1, with n2.
func TestDrain_ReplacedMemberExitsEmpty(t *testing.T) {
	story.Bubble(t, "n1 has stopped user/1 by the time it exits.", func(_ *testing.T, s *story.Story) {
		f := &fleet{s: s}
		n1 := f.join("n1")

		err := n1.serve(user(1), 10*time.Millisecond, 20*time.Millisecond) // 10ms to start, and 20ms to reply
		s.Need(s.Did("n1 serves user/1", err), story.Failure{Happened: "n1 rejected user/1 before the drain.", Read: "rejecting-new-activations"})

		err = f.restart(n1, "n2") // starts n2, and calls your Drain on n1
		s.Need(err, story.Failure{Happened: "Drain failed, although user/1 was idle.", Read: "the-steps"})

		if left := n1.Activations(); len(left) > 0 {
			s.Fatal(story.Failure{Happened: "n1 exited with an actor still running.", Got: left, Want: "none", Read: "the-steps"})
		}
	})
}

const (
	lag            = 30 * time.Millisecond  // maximum view staleness plus message latency
	retryDelay     = 20 * time.Millisecond  // a client's retry delay
	requestTimeout = 500 * time.Millisecond // a client's request timeout
	limit          = 10 * time.Second       // timeout for draining one member
	users          = 12
	slow           = 2000 * time.Millisecond // duration of a request to user/0
)

// fleet simulates a cluster and its clients during a rolling restart.
type fleet struct {
	s     *story.Story
	mu    sync.Mutex
	views []fleetView // oldest first
	fault string      // the first request that failed permanently
}

// fleetView lists the servers that are up as of a given time.
type fleetView struct {
	from time.Time
	up   []*server
}

// server is one member of the fleet. It implements drain.Member for its own Drainer.
type server struct {
	fleet  *fleet
	name   string
	drain  *drain.Drainer
	exited chan struct{} // closed when the process exits

	mu     sync.Mutex
	active map[cluster.Identity]*activation
}

// activation handles one message at a time.
type activation struct {
	since    time.Time // when it finishes starting
	free     time.Time // when it finishes its queued messages
	stopping bool
}

func newFleet(s *story.Story, servers int) *fleet {
	f := &fleet{s: s}
	for n := range servers {
		f.join(fmt.Sprint("n", n+1))
	}
	return f
}

func (f *fleet) join(name string) *server {
	f.s.Draw(trace.Event{Kind: trace.Start, Lane: name, Text: "starts"})
	sv := &server{fleet: f, name: name, exited: make(chan struct{}), active: make(map[cluster.Identity]*activation)}
	sv.drain = drain.New(sv)
	f.change(func(up []*server) []*server { return append(up, sv) })
	return sv
}

func (f *fleet) change(to func(up []*server) []*server) {
	f.mu.Lock()
	defer f.mu.Unlock()
	var up []*server
	if len(f.views) > 0 {
		up = slices.Clone(f.views[len(f.views)-1].up)
	}
	f.views = append(f.views, fleetView{time.Now(), to(up)})
}

// owner returns the owner of id according to a view that is stale by old.
func (f *fleet) owner(id cluster.Identity, old time.Duration) (best *server) {
	f.mu.Lock()
	defer f.mu.Unlock()
	view := f.views[0]
	for _, v := range f.views {
		if time.Since(v.from) >= old {
			view = v
		}
	}
	var most uint64
	for _, sv := range view.up {
		h := fnv.New64a()
		fmt.Fprint(h, sv.name, " ", id)
		score := h.Sum64() * 0x9e3779b97f4a7c15
		if score ^= score >> 32; score >= most {
			best, most = sv, score
		}
	}
	return best
}

// Cordon implements drain.Member.
func (sv *server) Cordon(ctx context.Context) error {
	sv.fleet.s.Note(sv.name, "is cordoned")
	sv.fleet.change(func(up []*server) []*server {
		return slices.DeleteFunc(up, func(o *server) bool { return o == sv })
	})
	return pause(ctx, lag)
}

// Activations implements drain.Member.
func (sv *server) Activations() []cluster.Identity {
	sv.mu.Lock()
	defer sv.mu.Unlock()
	var ids []cluster.Identity
	for id, a := range sv.active {
		if !time.Now().Before(a.since) {
			ids = append(ids, id)
		}
	}
	return ids
}

// Stop implements drain.Member.
func (sv *server) Stop(ctx context.Context, id cluster.Identity) error {
	sv.mu.Lock()
	a := sv.active[id]
	if a == nil {
		sv.mu.Unlock()
		return nil
	}
	a.stopping = true
	left := time.Until(a.free)
	sv.mu.Unlock()
	if err := pause(ctx, left); err != nil {
		return err
	}
	sv.mu.Lock()
	defer sv.mu.Unlock()
	delete(sv.active, id)
	return nil
}

// Withdraw implements drain.Member. Cordon has already removed sv from the views.
func (sv *server) Withdraw(context.Context) error {
	sv.fleet.s.Note(sv.name, "withdraws")
	return nil
}

func pause(ctx context.Context, d time.Duration) error {
	if d <= 0 {
		return nil
	}
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// serve handles a message that needs the duration takes, activating id if necessary.
func (sv *server) serve(id cluster.Identity, starting, takes time.Duration) error {
	select {
	case <-sv.exited:
		return fmt.Errorf("connection to %s refused: %w", sv.name, actor.ErrNotDelivered)
	default:
	}
	sv.mu.Lock()
	a := sv.active[id]
	switch {
	case a != nil && a.stopping:
		sv.mu.Unlock()
		return fmt.Errorf("%s is stopping: %w", id, actor.ErrNotDelivered)
	case a == nil:
		if err := sv.drain.Admit(id); err != nil {
			sv.mu.Unlock()
			return err
		}
		a = &activation{since: time.Now().Add(starting), free: time.Now().Add(starting)}
		sv.active[id] = a
	}
	if now := time.Now(); a.free.Before(now) {
		a.free = now
	}
	a.free = a.free.Add(takes)
	end := a.free
	sv.mu.Unlock()
	select {
	case <-time.After(time.Until(end)):
		return nil
	case <-sv.exited:
		if !time.Now().Before(end) {
			return nil // finished at the instant of the exit, as a prompt drain causes
		}
		return fmt.Errorf("%s exited while %s was active: %w", sv.name, id, actor.ErrUnknownOutcome)
	}
}

// restart replaces a server as a deployment would: it starts the new server, drains the
// old one, and ends the old one's process.
func (f *fleet) restart(old *server, name string) error {
	f.join(name)
	f.s.Note(name, "is up")
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	err := old.drain.Drain(ctx)
	if err != nil {
		f.s.Note(old.name, "exits: %v", err)
	} else {
		f.s.Note(old.name, "exits")
	}
	close(old.exited)
	return err
}

// client sends requests sequentially until ctx is done. The first client sends slow
// requests to a dedicated user.
func (f *fleet) client(ctx context.Context, first bool, r *rand.Rand) {
	random := func(most time.Duration) time.Duration { return time.Duration(1 + r.Int64N(int64(most))) }
	for ctx.Err() == nil {
		if first {
			f.request(user(0), slow, slow, random)
		} else {
			f.request(user(1+r.IntN(users)), random(20*time.Millisecond), requestTimeout, random)
		}
		_ = pause(ctx, random(100*time.Millisecond))
	}
}

// request retries a request until it is executed. It records a failure if the outcome is
// unknown or the request times out.
func (f *fleet) request(id cluster.Identity, takes, left time.Duration, random func(time.Duration) time.Duration) {
	end := time.Now().Add(left + takes)
	for {
		sv := f.owner(id, random(lag/2))
		_ = pause(context.Background(), random(lag/2)) // network latency
		err := sv.serve(id, random(15*time.Millisecond), takes)
		switch {
		case err == nil:
			return
		case !errors.Is(err, actor.ErrNotDelivered):
		case time.Now().Before(end):
			_ = pause(context.Background(), retryDelay+random(retryDelay))
			continue
		default:
			err = fmt.Errorf("rejected for %v: %w", left, err)
		}
		f.mu.Lock()
		if f.fault == "" {
			f.s.NoteAs(story.Reply(sv.name, "client", nil, err), sv.name, "a request to %s fails", id)
			f.fault = fmt.Sprintf("A request to %s failed at %s: %v.", id, sv.name, err)
		}
		f.mu.Unlock()
		return
	}
}

func TestDrain_RollingRestartLosesNoRequests(t *testing.T) {
	story.Seeds(t, 20, "No request fails during a rolling restart of three members.", func(t *testing.T, s *story.Story, r *rand.Rand) {
		f := newFleet(s, 3)
		s.Need(f.views[0].up[0].drain.Admit(user(0)), story.Failure{
			Happened: "Admit rejected an activation before Drain was called.",
			Lesson:   "Admit must accept every activation until the drain starts.",
			Read:     "rejecting-new-activations",
		})
		checkAdmitDoesNotBlock(t.Context(), s)
		ctx, cancel := context.WithCancel(t.Context())
		var clients sync.WaitGroup
		for n := range 6 {
			random := rand.New(rand.NewPCG(r.Uint64(), uint64(n)))
			clients.Go(func() { f.client(ctx, n == 0, random) })
		}
		testkit.Advance(time.Second + time.Duration(r.Int64N(int64(slow))))
		first := slices.Clone(f.views[len(f.views)-1].up)
		var errs []error
		for n, old := range first {
			errs = append(errs, f.restart(old, fmt.Sprint("n", n+4)))
			testkit.Advance(500*time.Millisecond + time.Duration(r.Int64N(int64(500*time.Millisecond))))
		}
		cancel()
		clients.Wait()
		s.Need(errors.Join(errs...), story.Failure{
			Happened: "Drain failed with a 10s timeout, although no step takes longer than 2s.",
			Lesson: "Each step needs its share of the deadline. Check which step the error comes from, and how much time its " +
				"context had.",
			Read: "the-steps",
		})
		if f.fault != "" {
			s.Fatal(story.Failure{
				Happened: f.fault, Got: "a failed request", Want: "none, because no member was killed",
				Lesson: "Check which member the client sent to, and why. Were any activations still running when that process exited?", Read: "the-steps",
			})
		}
		for n, old := range first {
			if left := slices.Collect(maps.Keys(old.active)); len(left) > 0 {
				s.Fatal(story.Failure{
					Misconception: "looks-once",
					Happened:      fmt.Sprintf("n%d exited with activations still running.", n+1),
					Got:           left, Want: "nothing",
					Lesson: "Drain must stop every activation and wait for it before it withdraws. Check for activations that " +
						"were admitted earlier and appear during the drain.",
					Read: "the-steps",
				})
			}
		}
	})
}

// Limitation: an activation that takes longer to start than the whole drain is never
// stopped.
func TestLimitation_InFlightStartIsMissed(t *testing.T) {
	story.Seeds(t, 10, "Drain misses an activation that was admitted just before it and is slow to start.",
		func(t *testing.T, s *story.Story, r *rand.Rand) {
			f := newFleet(s, 1)
			old := f.views[0].up[0]
			lost := make(chan error, 1)
			id := user(1 + r.IntN(users))
			s.Note(old.name, "starts %s, slowly", id)
			go func() {
				lost <- old.serve(id, time.Second+time.Duration(r.Int64N(int64(time.Second))), time.Millisecond)
			}()
			testkit.Advance(time.Millisecond)
			s.Need(notImplemented(f.restart(old, "n2")), story.Failure{Read: "the-steps"})
			_ = s.Did("request to "+id.String(), <-lost)

		})
}
