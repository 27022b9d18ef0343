package room

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

const (
	// speedup is the speedup of time in a rehearsal.
	speedup = 30
	// runInterval is the interval between a simulated learner's test runs. Large rehearsals
	// use a longer interval to stay within perSecond.
	runInterval = 4 * time.Second
)

// Rehearsal returns a room that saves no state and in which an hour passes in two
// minutes.
func Rehearsal(c *course.Course) (*Room, error) {
	began := time.Now()
	return newRoom(c, func() time.Time { return began.Add(speedup * time.Since(began)) })
}

// ParseLearnerCount parses the number of learners for a rehearsal.
func ParseLearnerCount(text string) (many int, err error) {
	many, err = strconv.Atoi(text)
	if err != nil || many < 1 || many > maxLearners {
		return 0, fmt.Errorf("must be a number from 1 to %d", maxLearners)
	}
	return many, nil
}

// Rehearse simulates many learners in the room at address until ctx is done. The number
// must be one that [ParseLearnerCount] accepts. Simulated learners use the same client code as real
// ones. Each has a goroutine and a temporary directory, which are gone when Rehearse
// returns.
func (r *Room) Rehearse(ctx context.Context, client *Client, address string, many int) error {
	dir, err := os.MkdirTemp("", "room")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	errs := make([]error, many)
	var people sync.WaitGroup
	for i := range many {
		people.Go(func() {
			p := &simulatedLearner{room: r, root: filepath.Join(dir, fmt.Sprint(i)),
				random: rand.New(rand.NewPCG(uint64(i), 1)), client: client}
			errs[i] = p.work(ctx, address, max(runInterval, time.Duration(many)*2*time.Second/perSecond))
		})
	}
	people.Wait()
	if ctx.Err() != nil {
		return nil // ignore errors caused by the cancellation
	}
	return errors.Join(errs...)
}

// simulatedLearner simulates a learner.
type simulatedLearner struct {
	room   *Room
	root   string
	random *rand.Rand
	client *Client
}

// work solves the exercises in order.
func (p *simulatedLearner) work(ctx context.Context, address string, each time.Duration) error {
	j, err := p.client.Join(ctx, p.root, p.room.word, address, "", Where{Exercise: p.room.exercises[0].ID, State: Working})
	if err != nil {
		return err
	}
	reporter := NewReporter(p.root, p.client)
	defer func() { _ = reporter.Close() }()
	talent := 0.7 + 0.8*p.random.Float64()
	for _, e := range p.room.exercises {
		left := float64(e.Minutes) * talent * (0.6 + 0.8*p.random.Float64()) // minutes
		for left > 0 {
			pause := time.Duration((0.5 + p.random.Float64()) * float64(each))
			left -= speedup * pause.Minutes()
			select {
			case <-time.After(pause):
			case <-ctx.Done():
				return nil
			}
			if left <= 0 {
				reporter.Report(ctx, Where{Exercise: e.ID, State: Solved})
				break
			}
			reporter.Report(ctx, Where{Exercise: e.ID, State: Working, Mistake: p.mistake(e.ID)})
			if p.random.IntN(25) == 0 || j.Up && p.random.IntN(4) == 0 {
				if _, err := p.client.Hand(ctx, p.root, j, !j.Up); err != nil {
					return err
				}
			}
		}
	}
	<-ctx.Done()
	return nil
}

// mistake returns a random mistake, or "". Some mistakes are more likely than others.
func (p *simulatedLearner) mistake(exercise string) string {
	ids := slices.Sorted(maps.Keys(p.room.mistakes[exercise]))
	if i := int(p.random.ExpFloat64() * 2); i < len(ids) && p.random.IntN(3) > 0 {
		return ids[i]
	}
	return ""
}
