package endpoint_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	endpoint "github.com/protocluster/workshop/chapters/chapter3/03_endpoint"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// all are the names of messages.
func all(first, last int) []string {
	var names []string
	for n := first; n <= last; n++ {
		names = append(names, strconv.Itoa(n))
	}
	return names
}

func TestRun_OneConnection(t *testing.T) {
	story.Bubble(t, "All messages for a node go over one connection, in the order in which they were posted.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, true)
		for n := range 3 {
			w.post(5*n+1, 5*n+5)
			testkit.Advance(100 * time.Millisecond)
		}
		got := w.after(0)
		if !slices.Equal(got.got, all(1, 15)) {
			s.Fatal(story.Failure{Happened: "Fifteen messages were posted, and the network was well.", Got: got.got, Want: all(1, 15), Lesson: "Who sends \"open\" and then \"pay in\" means it in that order.", Read: "one-after-another"})
		}
		if got.dials != 1 {
			s.Fatal(story.Failure{
				Misconception: "a-connection-for-each-message",
				Happened:      "Fifteen messages were sent.", Got: fmt.Sprint(got.dials, " connections"), Want: 1,
				Lesson: "Two connections are two ways, and what went first may arrive last. What else does a connection cost each time?", Read: "one-connection",
			})
		}
	})
}

func TestPost_TheQueueIsBounded(t *testing.T) {
	story.Bubble(t, "While a node is away, a bounded number of messages waits for it, and nobody who posts does.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, false)
		w.post(1, 1)
		testkit.Advance(travel)
		taken, refused := 0, error(nil)
		done := make(chan struct{})
		go func() {
			defer close(done)
			for ; taken < 100*queue && refused == nil; taken++ {
				refused = w.Post([]byte("more"))
			}
		}()
		testkit.Advance(travel)
		select {
		case <-done:
		default:
			s.Fatal(story.Failure{
				Misconception: "waits-for-room",
				Happened:      fmt.Sprintf("The other node is away. %d messages wait, and whoever posts one more stands still.", queue),
				Lesson:        "He is an actor of this node, and has other messages to handle. What has he to do with a node that is away?", Read: "the-queue",
			})
		}
		s.Note("", "%d more messages are posted; then: %v", taken, refused)
		if !errors.Is(refused, endpoint.ErrFull) || taken > queue+1 {
			s.Fatal(story.Failure{
				Misconception: "an-endless-queue",
				Happened:      "The other node is away, and everybody goes on sending to it.", Got: fmt.Sprintf("%d more messages were taken, then: %v", taken, refused), Want: fmt.Sprintf("at most %d, then ErrFull", queue),
				Lesson: "It is away for an hour. How much memory has this node?", Read: "the-queue",
			})
		}
	})
}

func TestRun_InOrderOnceItIsBack(t *testing.T) {
	story.Bubble(t, "What waited for a node arrives in order once the node is there.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, false)
		w.post(1, 5)
		testkit.Advance(3 * pause)
		w.set(true)
		s.Note("node", "is there")
		if got := w.after(patience); !slices.Equal(got.got, all(1, 5)) {
			s.Fatal(story.Failure{
				Misconception: "reorders-when-it-reconnects",
				Happened:      "Five messages were posted while the other node was away. Then it came.", Got: got.got, Want: all(1, 5),
				Lesson: "A message was taken out of the queue, and could not be sent. Where is its place?", Read: "one-after-another",
			})
		}
	})
}

func TestRun_WhatMayHaveArrived(t *testing.T) {
	story.Bubble(t, "A message whose sending has failed is not sent again: it may have arrived.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, true)
		w.breaks = 3
		w.post(1, 5)
		if got := w.after(patience); !slices.Equal(got.got, all(1, 5)) {
			f := story.Failure{Happened: "The third message arrived, and then the connection broke.", Got: got.got, Want: all(1, 5), Lesson: "The others still wait to be sent.", Read: "after-a-break"}
			if len(got.got) > 0 && slices.Index(got.got, "3") != lastIndex(got.got, "3") {
				f.Misconception, f.Lesson = "sends-it-again", "Send has failed. What does that say about the message? If it was \"pay 100\", what has happened?"
			}
			s.Fatal(f)
		}
	})
}

func lastIndex(names []string, name string) int {
	for i, n := range slices.Backward(names) {
		if n == name {
			return i
		}
	}
	return -1
}

func TestRun_ABreakIsNoEnd(t *testing.T) {
	story.Bubble(t, "A connection that breaks is made again, and nobody is told of an end.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, true)
		w.breaks = 1
		w.post(1, 3)
		got := w.after(patience)
		if len(got.ends) > 0 || len(got.got) != 3 {
			s.Fatal(story.Failure{
				Misconception: "every-break-is-an-end",
				Happened:      "A connection broke, and the other node was there all the time.", Got: fmt.Sprintf("%d ends told, %d of 3 messages sent", len(got.ends), len(got.got)), Want: "no end",
				Lesson: "Whoever hears of an end starts the actors of that node elsewhere. How often does a connection break, and how often a node?", Read: "the-end",
			})
		}
		if got.open != 1 {
			s.Fatal(story.Failure{Happened: "A connection broke, and another one was made.", Got: fmt.Sprint(got.open, " are open"), Want: 1, Lesson: "A broken connection is closed, too.", Read: "after-a-break"})
		}
	})
}

func TestRun_GivesUpOnce(t *testing.T) {
	story.Bubble(t, "A node that cannot be reached for long is given up, and that is told once.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, true)
		w.post(1, 1)
		testkit.Advance(time.Hour)
		w.set(false)
		s.Note("node", "is killed")
		w.post(2, 5)
		if early := w.after(patience / 2); len(early.ends) > 0 {
			s.Fatal(story.Failure{Happened: "The other node was away for half of Patience, and was given up.", Got: patience / 2, Want: patience, Lesson: "It may be restarting. Since when has it been away?", Read: "the-end"})
		}
		got := w.after(10 * patience)
		switch {
		case len(got.ends) == 0:
			s.Fatal(story.Failure{
				Misconception: "tries-for-ever",
				Happened:      "The other node was killed eleven seconds ago, and will not come back.", Got: "nobody was told", Want: fmt.Sprintf("its end, after %v", patience),
				Lesson: "Somebody watches an actor there, and waits for news. When does he get it?", Read: "the-end",
			})
		case len(got.ends) > 1:
			s.Fatal(story.Failure{Happened: "The other node was killed once.", Got: fmt.Sprint(len(got.ends), " ends told"), Want: 1, Lesson: "For each end somebody starts a successor.", Read: "the-end"})
		case !errors.Is(got.ends[0], errRefused):
			s.Fatal(story.Failure{Happened: "The other node could not be reached.", Got: got.ends[0], Want: errRefused, Lesson: "Dial has said why.", Read: "the-end"})
		}
	})
}

func TestPost_AfterTheEnd(t *testing.T) {
	story.Bubble(t, "After the end no message is taken, since nobody would send it.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, false)
		w.post(1, 1)
		for range 8 { // before the end and after it; there is room for them
			<-time.After(patience / 4)
			_ = w.Post([]byte("another"))
		}
		if err := s.Did("Post(2)", w.Post([]byte("2"))); !errors.Is(err, endpoint.ErrEnded) {
			s.Fatal(story.Failure{
				Misconception: "takes-what-nobody-sends",
				Happened:      "The endpoint has ended, and was given one more message.", Got: err, Want: endpoint.ErrEnded,
				Lesson: "Whoever posted it believes that it is under way. Who could tell him otherwise?", Read: "the-end",
			})
		}
	})
}

func TestRun_PausesBetweenTries(t *testing.T) {
	story.Bubble(t, "A node that is away is asked now and then, and not all the time.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, false)
		w.post(1, 1)
		const most = int(patience/pause) + 2
		if got := w.after(patience + pause); got.dials > most || got.dials < most/2 {
			s.Fatal(story.Failure{
				Misconception: "dials-without-a-pause",
				Happened:      fmt.Sprintf("The other node was away for %v.", patience), Got: fmt.Sprint(got.dials, " dials"), Want: fmt.Sprintf("one each %v: some %d", pause, most-2),
				Lesson: "It is starting again, and a hundred nodes knock at its door. What do they do between two knocks?", Read: "after-a-break",
			})
		}
	})
}

func TestRun_TheEndIsToldWhenItIs(t *testing.T) {
	s := story.Begin(t, "Who is told of the end can rely on it: no message is taken any more.")
	var e *endpoint.Endpoint
	var late error
	e = endpoint.New(endpoint.Config{
		Dial:  func(ctx context.Context) (endpoint.Connection, error) { return nil, ctx.Err() },
		Queue: 10, Pause: time.Hour, Patience: time.Hour,
		Ended: func(error) { late = e.Post([]byte("2")) },
	})
	s.Need(s.Did("Post(1)", e.Post([]byte("1"))), story.Failure{Happened: "A new endpoint refused a message.", Lesson: "There is room.", Read: "the-queue"})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	s.Returns(func() { e.Run(ctx) }, story.Failure{
		Misconception: "tells-it-under-its-lock",
		Happened:      "ctx had ended. Whoever was told of the end called Post, and Run does not return.",
		Lesson:        "Ended is somebody else's code, which may call you. Which lock do you hold at that moment?", Read: "the-end",
	})
	s.Note("", "Ended calls Post(2): %v", late)
	if !errors.Is(late, endpoint.ErrEnded) {
		s.Fatal(story.Failure{
			Misconception: "tells-it-too-early",
			Happened:      "Whoever was told of the end called Post at once.", Got: late, Want: endpoint.ErrEnded,
			Lesson: "He was told that it has ended. First let it be so.", Read: "the-end",
		})
	}
}

func TestRun_EndsWithItsContext(t *testing.T) {
	story.Bubble(t, "When this node stops, the endpoint closes its connection, and tells its end once.", func(t *testing.T, s *story.Story) {
		for _, up := range []bool{true, false} {
			s.Note("node", "is there: %v", up)
			w := newWorld(t, s, up)
			w.post(1, 1)
			testkit.Advance(pause / 2)
			w.stop()
			s.Note("", "ctx is canceled")
			got := w.after(pause / 4)
			select {
			case <-w.over:
			default:
				s.Fatal(story.Failure{Happened: "ctx has ended, and Run goes on.", Got: "Run", Want: "its return", Lesson: "Whatever takes time in there has to look at ctx.", Read: "the-end"})
			}
			if got.open != 0 || len(got.ends) != 1 || !errors.Is(got.ends[0], context.Canceled) {
				s.Fatal(story.Failure{
					Happened: "ctx ended, and Run returned.", Got: fmt.Sprintf("%d connections open, ends told: %v", got.open, got.ends), Want: "none, and one end, by ctx",
					Lesson: "The other node keeps a connection that nobody closes.", Read: "the-end",
				})
			}
		}
	})
}

func TestRun_WhateverBreaks(t *testing.T) {
	story.Seeds(t, 50, "Whatever breaks, nothing arrives twice or out of order, and only what was under way is lost.", func(t *testing.T, s *story.Story, rng *rand.Rand) {
		w := newWorld(t, s, true)
		last, breaks := 0, 0
		for range 10 {
			if rng.IntN(2) == 0 { // away for a while, but not for long
				breaks++
				w.set(false)
				testkit.Advance(time.Duration(1+rng.IntN(int(patience/2/time.Millisecond))) * time.Millisecond)
			}
			more := 1 + rng.IntN(5)
			w.post(last+1, last+more)
			last += more
			testkit.Advance(time.Duration(rng.IntN(3)) * travel)
			w.set(true)
			testkit.Advance(2 * pause)
		}
		got := w.after(patience)
		next := 0
		for _, name := range got.got {
			n, _ := strconv.Atoi(name)
			if n <= next {
				s.Fatal(story.Failure{Happened: fmt.Sprintf("%d was posted after %d, or once.", next, n), Got: strings.Join(got.got, " "), Want: "each once, in order", Lesson: "When a connection breaks: what has been sent, and what is next?", Read: "one-after-another"})
			}
			next = n
		}
		if lost := last - len(got.got); lost > breaks {
			s.Fatal(story.Failure{Happened: fmt.Sprintf("The other node went away %d times.", breaks), Got: fmt.Sprint(lost, " messages lost"), Want: "one each time at most", Lesson: "What had not been sent yet is still to be sent.", Read: "after-a-break"})
		}
	})
}

// What is not guaranteed: that all that was taken arrives.
func TestLedger_WhatWasUnderWay(t *testing.T) {
	story.Seeds(t, 10, "A message that is under way when the other node goes is lost, and nobody is told.", func(t *testing.T, s *story.Story, rng *rand.Rand) {
		w := newWorld(t, s, true)
		w.post(1, 1)
		testkit.Advance(patience)
		w.set(false)
		last := 2 + rng.IntN(4)
		w.post(2, last)
		testkit.Advance(pause)
		w.set(true)
		got := w.after(patience)
		s.Note("", "%d messages were taken, and %d have arrived", last, len(got.got))
	})
}
