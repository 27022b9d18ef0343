package model_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// TestSeeded runs long workloads on three members while faults happen, and checks the invariants.
// The seed fixes the jobs and the faults, but not the order of concurrent events.
func TestSeeded(t *testing.T) {
	seeds, rounds := budget[uint64](1, 2, 30), budget(3, 10, 10)
	for i := range seeds {
		seed := turn(t)*seeds + i
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			random, store := rand.New(rand.NewPCG(seed, 0)), memory.New()
			w := newWorkload(random, 6, rounds*jobsPerRound)
			testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
				s := &storm{Cluster: c, workload: w, t: t, random: random, store: store, client: c.AddClient(), members: []int{0, 1, 2}}
				store.Slow(3 * time.Millisecond) // lets messages queue up
				for round := range rounds {
					s.round(w.jobs[round*jobsPerRound:][:jobsPerRound])
				}
				s.check()
			}, testkit.WithKinds(w.kinds(store)...), testkit.WithLookup(partition.New()), withLedger())
		})
	}
}

const jobsPerRound = 30

// A storm runs a workload in rounds. Each round has one fault.
type storm struct {
	*testkit.Cluster
	*workload
	t       *testing.T
	random  *rand.Rand
	store   *memory.Store
	client  *testkit.Node
	members []int
	calls   sync.WaitGroup
}

// round starts the jobs a few milliseconds apart, and injects a fault while they are in progress.
func (s *storm) round(jobs []*job) {
	for _, j := range jobs {
		if !s.options[j.to.Kind].dedupe && j.arrival.hasOwnKey() {
			j.arrival = request
		}
		delay := time.Duration(s.random.IntN(60)) * time.Millisecond
		if s.start(j, delay); j.arrival == twice {
			s.start(j, delay+time.Duration(s.random.IntN(20))*time.Millisecond)
		}
	}
	testkit.Advance(time.Duration(10+s.random.IntN(60)) * time.Millisecond)
	s.inject()
	testkit.Advance(time.Second)
}

func (s *storm) start(j *job, delay time.Duration) {
	s.calls.Go(func() {
		<-time.After(delay)
		ctx, cancel := context.WithTimeout(s.t.Context(), 8*time.Second)
		defer cancel()
		call := &cluster.Call{ID: j.to, Message: j.number, OneWay: j.arrival == oneWay}
		if j.arrival.hasOwnKey() {
			cluster.WithIdempotencyKey(j.mark(""))(call)
		}
		if reply, err := s.client.Do(ctx, call); !call.OneWay {
			j.update(func() { j.answers = append(j.answers, classify(reply, err)) })
		}
	})
}

func (s *storm) inject() {
	const client = 3
	i := s.random.IntN(len(s.members))
	switch member := s.members[i]; s.random.IntN(7) {
	case 0:
		s.Kill(member)
		s.replace(i)
	case 1:
		s.Leave(member)
		s.replace(i)
	case 2: // the member is replaced while it is still running
		s.Pause(member)
		testkit.Advance(5 * time.Second)
		s.Kill(member)
		s.replace(i)
	case 3:
		s.Network.Cut(testkit.Route{From: host(member), To: host(client)})
		testkit.Advance(200 * time.Millisecond)
		s.Network.Reset(host(member), host(client))
		s.Network.HealAll()
	case 4:
		s.Network.Reset(host(member), host(s.members[(i+1)%len(s.members)]))
		s.store.LoseAnswers(5)
	case 5:
		s.store.Down(nil)
		testkit.Advance(pick(s.random, time.Second, 5*time.Second))
		s.store.Up()
	case 6:
		s.store.LoseAnswers(1 << 30)
		testkit.Advance(5 * time.Second)
		s.store.LoseAnswers(0)
	}
}

func (s *storm) replace(i int) {
	s.members[i] = 1 + max(3, s.members[0], s.members[1], s.members[2])
	s.Add()
	s.AwaitMembers(len(s.members))
}

// check repeats the callers' own keys, waits until all work is done, and checks the invariants.
func (s *storm) check() {
	s.calls.Wait()
	s.drain()
	for _, j := range s.jobs {
		if j.arrival.hasOwnKey() {
			s.start(j, time.Duration(j.number)*50*time.Millisecond/4)
		}
	}
	s.calls.Wait()
	s.drain()
	marks := make(map[cluster.Identity][]string)
	for _, id := range s.ids {
		ledger, err := cluster.Request[*Ledger](s.t.Context(), s.client.Cluster, id, true)
		if err != nil {
			s.t.Fatal(err)
		}
		marks[id] = ledger.Marks
	}
	s.noteParked()
	succeeded := 0
	for _, j := range s.jobs {
		if err := s.violations(j, marks); err != nil {
			s.t.Errorf("%v ran %d times, was answered %.30q, and breaks these invariants:\n%v", j, j.runs, j.answers, err)
		}
		if len(j.answers) > 0 && j.answers[0].isPlain() {
			succeeded++
		}
	}
	if j := s.overtakes(marks); j != nil {
		s.t.Errorf("the message posted by %v was overtaken", j)
	}
	if succeeded < len(s.jobs)/4 {
		s.t.Errorf("only %d of %d jobs were answered, which checks too little", succeeded, len(s.jobs))
	}
}

// noteParked marks the jobs whose posted message is parked. Only a list of deliverable messages has
// their content, so it stops the members and then retries the messages.
func (s *storm) noteParked() {
	ctx, types := s.t.Context(), s.client.Remote().Types()
	s.Close()
	parked, _ := s.store.Parked(ctx, len(s.jobs))
	for _, m := range parked {
		_, _ = s.store.RetryParked(ctx, m.ID) // the store has no faults by now
	}
	for _, id := range s.ids {
		inbox, _ := s.store.Inbox(ctx, driver.InboxQuery{To: id, Now: time.Now(), Limit: len(s.jobs)})
		for _, m := range inbox.Messages {
			s.jobOf(decode[string](s.t, types, m)).parked = true
		}
	}
}

// drain waits until no posted message or reminder is left.
func (s *storm) drain() {
	for range 300 {
		testkit.Advance(time.Second)
		left, _ := s.store.Backlog(s.t.Context(), time.Now().Add(time.Hour), cluster.Identity{}, 1)
		if len(left) == 0 && !s.hasReminders() {
			return
		}
	}
	s.t.Error("posted messages or reminders are still waiting after five minutes")
}

func (s *storm) hasReminders() bool {
	s.store.Slow(0)
	defer s.store.Slow(3 * time.Millisecond)
	for _, j := range s.jobs {
		if r, _ := s.store.FindReminder(s.t.Context(), j.to, j.mark("")); !r.At.IsZero() {
			return true
		}
	}
	return false
}
