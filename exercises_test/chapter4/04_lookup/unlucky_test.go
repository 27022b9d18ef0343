package lookup_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"

	lookup "github.com/protocluster/workshop/chapters/chapter4/04_lookup"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// These tests look for unlucky timing, in which a call comes between two steps that should be one. The race
// detector can't find that if each step takes the lock.

// quickNode is a Node that owns every identity, and whose starts of user/1 call a function of the test. They are numbered from 1.
type quickNode struct {
	lookup.Node // nothing may call Ask
	starts      atomic.Int64
	start       func(nth int64) error
}

func (n *quickNode) Self() cluster.Member { return here }

func (n *quickNode) Owner(cluster.Identity) (cluster.Member, error) { return here, nil }

func (n *quickNode) Start(_ context.Context, id cluster.Identity) (*actor.PID, error) {
	if id != user1 {
		return actor.NewPID(here.Address, id.String()), nil
	}
	nth := n.starts.Add(1)
	if err := n.start(nth); err != nil {
		return nil, err
	}
	return actor.NewPID(here.Address, strconv.FormatInt(nth, 10)), nil
}

// slow returns a function that holds the lock of l for a while, and changes nothing.
func slow(l *lookup.Locator) func() {
	unknown := cluster.Identity{Kind: "unknown", Identity: story.LongName()}
	return func() { l.Ended(unknown, actor.NewPID(here.Address, "0")) }
}

// startError is the error of the start with that number.
type startError int64

func (e startError) Error() string { return fmt.Sprintf("start %d failed", int64(e)) }

// startOf returns the number of the start whose result a lookup has returned, or 0.
func startOf(pid *actor.PID, err error) int64 {
	if failed, ok := errors.AsType[startError](err); ok || pid == nil {
		return int64(failed)
	}
	nth, _ := strconv.ParseInt(pid.ID, 10, 64) // any other PID is from no start
	return nth
}

func TestLocator_RetryGetsNewStart(t *testing.T) {
	story.AfterExamples(t)
	story.Bubble(t, "Callers that retry at once get a newer start, and there is never a second actor.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.locate(w.nodes[0], user1)
		s.Restart()

		story.Contend(150, func(round *story.Round) {
			var live atomic.Int64 // the start whose actor is starting or running, or 0
			var problem atomic.Pointer[story.Failure]
			node := &quickNode{start: func(nth int64) error {
				if other := live.Swap(nth); other != 0 {
					problem.CompareAndSwap(nil, &story.Failure{Happened: "Start was called while an earlier actor was starting or running.", Read: "sharing-a-start"})
				}
				runtime.Gosched() // lets other callers join
				if nth%2 == 0 {
					return nil
				}
				live.Store(0)
				return startError(nth)
			}}
			l := lookup.New(node)
			_, _ = l.Locate(t.Context(), user2) // an empty map doesn't hash a long name

			retry := func() {
				var previous int64
				for range 20 {
					pid, err := l.Locate(t.Context(), user1)
					nth := startOf(pid, err)
					if isOwnError := err != nil && nth == 0; isOwnError {
						continue // another caller may have ended the actor that this one was waiting for
					}
					if nth <= previous {
						problem.CompareAndSwap(nil, staleResult(pid, err))
					}
					if err == nil {
						live.CompareAndSwap(nth, 0)
						l.Ended(user1, pid)
					}
					previous = nth
				}
			}
			round.Together(slow(l), slices.Repeat([]func(){retry}, 16)...)

			if f := problem.Load(); f != nil {
				f.Happened = "Sixteen callers kept looking up user/1, and ended each actor that they got. " + f.Happened
				f.Lesson = "Check that you read and update the table in one critical section, and that it is up to date before you wake any caller."
				s.Fatal(*f)
			}
		})
	})
}

// staleResult describes a lookup that has returned the result of a start that its caller knew to be over.
func staleResult(pid *actor.PID, err error) *story.Failure {
	if err != nil {
		return &story.Failure{Happened: "One of them retried, and got the error of a start that was already over.", Read: "failed-starts"}
	}
	return &story.Failure{Happened: fmt.Sprintf("One of them retried, and got %v, which had already ended.", pid), Read: "when-an-actor-stops"}
}

func TestEnded_JustAsStartReturns(t *testing.T) {
	story.AfterExamples(t)
	story.Bubble(t, "Ended takes effect even if it arrives just as Start returns.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.locate(w.nodes[0], user1)
		s.Restart()

		first := actor.NewPID(here.Address, "1")
		story.Contend(40, func(round *story.Round) {
			finish := make(chan struct{})
			l := lookup.New(&quickNode{start: func(int64) error { <-finish; return nil }})
			go func() { _, _ = l.Locate(t.Context(), user1) }() // any result is acceptable
			story.Advance(0)

			round.Together(slow(l), func() { close(finish) }, func() { l.Ended(user1, first) })
			story.Advance(0)

			if pid, err := l.Locate(t.Context(), user1); err != nil || pid.Equal(first) {
				s.Fatal(story.Failure{
					Happened: "Ended was called for an actor just as Start returned it. Afterwards, user/1 was looked up again.",
					Got:      describe(pid, err), Want: "a new actor",
					Lesson: "Check that you look for an early Ended and record the PID in one critical section.",
					Read:   "when-an-actor-stops",
				})
			}
		})
	})
}
