package lab_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/stage"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// watch opens a stream. The function that it returns waits a second, and then ends the test
// with f unless the stream's latest seat map is current.
func watch(ctx context.Context, o *stage.Office) (expectCurrent func(f story.Failure)) {
	var mu sync.Mutex
	began := time.Now()
	latest, messages, ended := "no message", 0, error(nil)
	go func() {
		end := errors.New("the show closed the stream")
		for seats, err := range theater.NewShowGrainClient(o.Node, "hamlet").Watch(ctx, new(emptypb.Empty)) {
			mu.Lock()
			messages++
			if latest = stage.Describe(seats); err != nil {
				end = err
			}
			mu.Unlock()
		}
		mu.Lock()
		defer mu.Unlock()
		ended = end
	}()
	o.Note("", "a browser calls Watch")
	return func(f story.Failure) {
		o.Wait(time.Second)
		mu.Lock()
		got, n, err := latest, messages, ended
		mu.Unlock()
		switch {
		case float64(n) > 20*time.Since(began).Seconds() || errors.Is(err, grain.ErrBehind):
			o.Fatal(story.Failure{Misconception: "every-change-needs-a-message", Happened: "The watcher was flooded.", Got: fmt.Sprint(n, " seat maps"), Want: "at most 20 per second",
				Lesson: "One commit can hold hundreds of changes. Which of those seat maps does a watcher need?", Read: "keeping-up-with-a-rush"})
		case err != nil:
			o.Need(err, story.Failure{Misconception: "one-look-is-enough", Happened: "The stream ended, so the browser's seat map will go stale.",
				Lesson: "Keep the stream after Watch returns.", Read: "pushing-the-seat-map"})
		}
		if f.Got, f.Want = got, o.Seats(); f.Got != f.Want {
			o.Fatal(f)
		}
	}
}

func TestWatch_FollowsChanges(t *testing.T) {
	stage.Run(t, 30*time.Second, "A watcher's seat map is never more than a second old.", func(ctx context.Context, o *stage.Office) {
		o.OK(o.Book("ann", 7))
		o.Wait(time.Second)
		expectCurrent := watch(ctx, o)
		expectCurrent(story.Failure{Misconception: "watchers-need-only-changes", Happened: "A new watcher doesn't have the seat map.",
			Lesson: "A watcher that has just connected, or reconnected, knows nothing.", Read: "pushing-the-seat-map"})
		missed := story.Failure{Happened: "The watcher missed a change.", Lesson: "Find every place where a seat changes.", Read: "pushing-the-seat-map"}
		o.OK(o.Book("bob", 8))
		expectCurrent(missed)
		o.OK(o.Buy("bob", 8, "4242"))
		o.Wait(3 * time.Second) // the payment may complete after the reply
		expectCurrent(missed)
		o.Wait(30 * time.Second)
		missed.Misconception, missed.Happened = "only-requests-change-seats", "The watcher missed the end of Ann's hold."
		expectCurrent(missed)
	})
}

func TestWatch_KeepsUpWithRush(t *testing.T) {
	stage.Run(t, 10*time.Minute, "A watcher gets only a few seat maps when a show sells out in an instant.", func(ctx context.Context, o *stage.Office) {
		expectCurrent := watch(ctx, o)
		o.Wait(time.Second)
		o.Store.Slow(10 * time.Millisecond)
		var customers sync.WaitGroup
		for n := range theater.House {
			customers.Go(func() { _, _ = o.Client.Book(ctx, "hamlet", fmt.Sprint("customer-", n), 0) }) // stage 6.6 checks the replies
		}
		customers.Wait()
		o.Note("", "200 customers book at the same moment")
		expectCurrent(story.Failure{Happened: "The watcher missed the last changes.", Lesson: "You may skip seat maps, but not the last one.", Read: "keeping-up-with-a-rush"})
	})
}

func TestCrowd_SurvivesKills(t *testing.T) {
	stage.Run(t, 10*time.Minute, "The lab's crowd loses no seats and no money while members are killed.", func(ctx context.Context, o *stage.Office) {
		o.Payments.Latency = 300 * time.Millisecond
		var customers sync.WaitGroup
		failures := make([]error, 240)
		for n := range failures {
			customers.Go(func() { failures[n] = o.Client.Visit(ctx, n, []string{"hamlet", "tosca"}) })
			testkit.Advance(100 * time.Millisecond)
			switch member := n / 120; n % 120 {
			case 40:
				o.Cluster.Kill(member)
				o.Note("", "member %d is killed", member)
			case 90:
				o.Cluster.Restart(member)
			}
		}
		customers.Wait()
		o.OK(cmp.Or(failures...))
		o.Wait(15 * time.Second)
		o.Balanced(story.Failure{Misconception: "crashes-are-rare", Happened: "The audit failed.",
			Lesson: "Run the earlier stages again. Their traces are much shorter, and one of them probably shows the same bug.", Read: "running-the-lab"})
	})
}
