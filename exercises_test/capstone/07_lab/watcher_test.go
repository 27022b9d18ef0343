package lab_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/history"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/stage"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
)

// lag is how old a watcher's seat map may be: a second, and some time for the store.
const lag = 1100 * time.Millisecond

var errClosed = errors.New("the show closed the stream")

// A watcher is a browser that follows a show.
type watcher struct {
	o      *stage.Office
	silent story.Failure // the report if no message has arrived

	mu       sync.Mutex
	latest   *theater.SeatMap
	arrivals []time.Time
	ended    error
}

// watch opens a stream.
func watch(ctx context.Context, o *stage.Office, show string) *watcher {
	w := &watcher{o: o.At(show), silent: story.Failure{Misconception: "watchers-need-only-changes", Happened: "A new watcher doesn't have the seat map.",
		Lesson: "A watcher that has just connected, or reconnected, knows nothing.", Read: "pushing-the-seat-map"}}
	client := theater.NewShowGrainClient(o.Node(), show)
	go func() {
		end := errClosed
		for seats, err := range client.Watch(ctx, new(emptypb.Empty)) {
			if err != nil {
				end = err
				break
			}
			w.mu.Lock()
			w.latest, w.arrivals = seats, append(w.arrivals, time.Now())
			w.mu.Unlock()
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		w.ended = end
	}()
	o.Note("", "a browser watches %s", show)
	return w
}

func (w *watcher) snapshot() (latest *theater.SeatMap, arrivals []time.Time, ended error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.latest, w.arrivals, w.ended
}

// taken returns the number of seats that are taken, as far as w knows.
func (w *watcher) taken() (n int) {
	latest, _, _ := w.snapshot()
	for _, seat := range latest.GetTaken() {
		if seat.GetStatus() != theater.Status_FREE {
			n++
		}
	}
	return n
}

// expectOpen ends the test if the stream has ended or was flooded.
func (w *watcher) expectOpen() {
	_, arrivals, err := w.snapshot()
	busiest := 0
	for first, last := 0, 0; last < len(arrivals); last++ {
		for arrivals[last].Sub(arrivals[first]) >= time.Second {
			first++
		}
		busiest = max(busiest, last-first+1)
	}
	switch {
	case busiest > 21 || errors.Is(err, grain.ErrBehind): // commits can delay a message into the next second
		w.o.Fatal(story.Failure{Misconception: "every-change-needs-a-message", Happened: "The watcher was flooded.", Got: fmt.Sprint(busiest, " seat maps in one second"), Want: "at most 20",
			Lesson: "A show can change hundreds of times per second. Which of those seat maps does a watcher need?", Read: "keeping-up-with-a-rush"})
	case errors.Is(err, errClosed):
		w.o.Need(err, story.Failure{Misconception: "one-look-is-enough", Happened: "The stream ended, so the browser's seat map will go stale.",
			Lesson: "A stream may outlive the call of Watch, unless it is closed.", Read: "pushing-the-seat-map"})
	default:
		w.o.Need(err, story.Failure{Happened: "The stream failed.", Lesson: "The error above comes from your grain or from the cluster.", Read: "pushing-the-seat-map"})
	}
}

// expectCurrent waits a second, and then ends the test with f unless w's seat map is current.
func (w *watcher) expectCurrent(f story.Failure) {
	w.o.Wait(lag)
	w.expectOpen()
	latest, arrivals, _ := w.snapshot() // before the call of Seats, which might trigger an update
	want := w.o.Seats()
	if len(arrivals) == 0 {
		f, f.Got, f.Want = w.silent, "no message", want
		w.o.Fatal(f)
	}
	if f.Got, f.Want = history.Describe(latest), want; f.Got != f.Want {
		w.o.Fatal(f)
	}
}
