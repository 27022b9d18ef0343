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
)

// all returns the names of the messages numbered first through last.
func all(first, last int) []string {
	var names []string
	for n := first; n <= last; n++ {
		names = append(names, strconv.Itoa(n))
	}
	return names
}

func TestRun_ReusesConnection(t *testing.T) {
	story.Bubble(t, "Messages are sent in order over a single connection.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, true)
		for n := range 3 {
			w.post(5*n+1, 5*n+5)
			story.Advance(100 * time.Millisecond)
		}
		got := w.after(0)
		if !slices.Equal(got.got, all(1, 15)) {
			s.Fatal(story.Failure{
				Happened: "Fifteen messages were posted over a healthy network.",
				Got:      got.got, Want: all(1, 15),
				Lesson: "Over a healthy network, every message must be sent once, in the order in which it was posted.",
				Read:   "ordering",
			})
		}
		if got.dials != 1 {
			s.Fatal(story.Failure{
				Misconception: "a-connection-for-each-message",
				Happened:      "Fifteen messages were sent.",
				Got:           fmt.Sprint(got.dials, " connections"), Want: 1,
				Lesson: "Messages on different connections can overtake each other, and each new connection costs a " +
					"handshake. Reuse the connection.",
				Otherwise: "The endpoint must dial once, and keep that connection until a Send fails.",
				Read:      "reusing-the-connection",
			}.If(got.dials == 15))
		}
	})
}

func TestRun_DialsOnDemand(t *testing.T) {
	story.Bubble(t, "The endpoint dials only when it has a message to send.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, true)
		before := w.after(patience).dials
		w.mu.Lock()
		w.breaks = 1
		w.mu.Unlock()
		w.post(1, 1)
		if got := w.after(patience); before > 0 || got.dials > 1 && len(got.got) == 1 { // a resend is another test's subject
			s.Fatal(story.Failure{
				Misconception: "dials-in-advance",
				Happened:      "An idle endpoint was given one message, after which the connection broke.", Got: fmt.Sprintf("%d dials before the message, %d in total", before, got.dials), Want: "0 before, 1 in total",
				Lesson: "An endpoint with nothing to send shouldn't use a connection, or give up on a node that no one needs.", Read: "reusing-the-connection",
			})
		}
	})
}

func TestPost_QueueIsBounded(t *testing.T) {
	story.Bubble(t, "While the node is down, the queue is bounded and Post never blocks.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, false)
		w.post(1, 1)
		story.Advance(latency)
		accepted, rejection := 0, error(nil)
		done := make(chan struct{})
		go func() {
			defer story.Done(done)
			for ; accepted < 100*queue && rejection == nil; accepted++ {
				rejection = w.Post([]byte("more"))
			}
		}()
		story.Advance(latency)
		select {
		case <-done:
		default:
			s.Fatal(story.Failure{
				Misconception: "waits-for-room",
				Happened:      fmt.Sprintf("The node is down and %d messages are queued. The next call to Post blocked.", queue),
				Lesson:        "The caller is a local actor with other messages to handle. An unreachable node must not block it.", Read: "backpressure",
			})
		}
		s.Note("", "%d more messages are posted, then: %v", accepted, rejection)
		if !s.Is(rejection, endpoint.ErrFull) || accepted > queue+1 {
			s.Fatal(story.Failure{
				Misconception: "an-endless-queue",
				Happened:      "The node is down, and senders keep posting messages for it.",
				Got:           fmt.Sprintf("%d more messages accepted, then: %v", accepted, rejection),
				Want:          fmt.Sprintf("at most %d, then ErrFull", queue),
				Lesson: "If the node stays down for an hour, an unbounded queue exhausts this node's memory. Apply " +
					"backpressure by returning ErrFull.",
				Otherwise: "Post must accept Queue messages, and then return an error that matches ErrFull.",
				Read:      "backpressure",
			}.If(rejection == nil))
		}
		if accepted < queue { // accepted includes the rejected message, and so makes up for the first one
			s.Fatal(story.Failure{
				Misconception: "a-smaller-queue",
				Happened:      fmt.Sprintf("Queue is %d, and the node is down.", queue), Got: fmt.Sprint("ErrFull after ", accepted, " messages"), Want: fmt.Sprint("at least ", queue, " accepted"),
				Lesson: "Post must accept messages until Queue of them are waiting.", Read: "backpressure",
			})
		}
	})
}

func TestRun_KeepsOrderAcrossOutage(t *testing.T) {
	story.Bubble(t, "Queued messages arrive in order once the node is reachable.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, false)
		w.post(1, 5)
		story.Advance(3 * pause)
		w.set(true)
		if got := w.after(patience); !slices.Equal(got.got, all(1, 5)) {
			s.Fatal(story.Failure{
				Misconception: "reorders-when-it-reconnects",
				Happened:      "Five messages were posted while the node was down, and then it came up.",
				Got:           got.got, Want: all(1, 5),
				Lesson: "Messages must keep their order across an outage. Check what happens to a dequeued message when Dial " +
					"fails.",
				Otherwise: "Every message that was posted during an outage must be sent once, in order, when the node is back.",
				Read:      "ordering",
			}.If(len(got.got) == 5))
		}
	})
}

func TestRun_DoesNotResendFailedMessage(t *testing.T) {
	story.Bubble(t, "A message is not resent after Send fails, because it may have arrived.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, true)
		w.breaks = 3
		w.post(1, 5)
		if got := w.after(patience); !slices.Equal(got.got, all(1, 5)) {
			f := story.Failure{Happened: "The third message arrived, and then the connection broke.", Got: got.got, Want: all(1, 5), Lesson: "The remaining messages must still be sent.", Read: "reconnecting"}
			if len(got.got) > 0 && slices.Index(got.got, "3") != lastIndex(got.got, "3") {
				f.Misconception, f.Lesson = "sends-it-again", "An error from Send doesn't mean that the message was lost. If you resend \"pay 100\", it may be paid twice."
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

func TestRun_Reconnects(t *testing.T) {
	story.Bubble(t, "The endpoint reconnects after a broken connection, without calling Ended.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, true)
		w.breaks = 1
		w.post(1, 3)
		got := w.after(patience)
		if len(got.ends) > 0 || len(got.got) != 3 {
			s.Fatal(story.Failure{
				Misconception: "every-break-is-an-end",
				Happened:      "A connection broke, but the node stayed up.",
				Got:           fmt.Sprintf("%d calls to Ended, %d of 3 messages sent", len(got.ends), len(got.got)),
				Want:          "no call to Ended, 3 messages sent",
				Lesson: "Ended tells watchers that the node is dead, so they may restart its actors elsewhere. " +
					"Connections fail far more often than nodes do.",
				Otherwise: "After a Send fails, the endpoint must dial again and send the remaining messages.",
				Read:      "giving-up",
			}.If(len(got.ends) > 0))
		}
		if got.open != 1 {
			s.Fatal(story.Failure{Happened: "A connection broke, and the endpoint opened a new one.", Got: fmt.Sprint(got.open, " open connections"), Want: 1, Lesson: "Close a broken connection, or it leaks.", Read: "reconnecting"})
		}
	})
}

func TestRun_GivesUpAfterPatience(t *testing.T) {
	story.Bubble(t, "The endpoint gives up on an unreachable node and calls Ended once.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, true)
		w.post(1, 1)
		story.Advance(time.Hour)
		w.set(false)
		w.post(2, 5)
		if early := w.after(patience - 2*pause); len(early.ends) > 0 {
			s.Fatal(story.Failure{
				Misconception: "gives-up-early",
				Happened:      "The endpoint gave up before the node had been down for Patience.",
				Got:           fmt.Sprint("Ended within ", patience-2*pause), Want: fmt.Sprint("Ended after ", patience),
				Lesson: "The endpoint must keep dialing for Patience, measured from the start of the current outage, because the " +
					"node may be restarting.",
				Read: "giving-up",
			})
		}
		onTime := len(w.after(5*pause).ends) > 0
		got := w.after(10 * patience)
		switch {
		case len(got.ends) == 0:
			s.Fatal(story.Failure{
				Misconception: "tries-for-ever",
				Happened:      "The node was killed eleven seconds ago and will not come back.", Got: "Ended was not called", Want: fmt.Sprintf("a call to Ended after %v", patience),
				Lesson: "Actors that watch that node are waiting for a notification. If you retry forever, they never get it.", Read: "giving-up",
			})
		case !onTime:
			s.Fatal(story.Failure{
				Happened: "The endpoint gave up long after Patience had elapsed.",
				Lesson:   "The endpoint must give up at the first failed Dial after Patience. Check when you start counting, and when you compare.",
				Read:     "giving-up",
			})
		case len(got.ends) > 1:
			s.Fatal(story.Failure{Happened: "The node was killed once.", Got: fmt.Sprint(len(got.ends), " calls to Ended"), Want: 1, Lesson: "Each call may cause a watcher to start a replacement.", Read: "giving-up"})
		case !s.Is(got.ends[0], errRefused):
			s.Fatal(story.Failure{Happened: "The endpoint gave up on an unreachable node.", Got: got.ends[0], Want: errRefused, Lesson: "Pass the error from Dial to Ended.", Read: "giving-up"})
		}
	})
}

func TestRun_PatienceIncludesDialTime(t *testing.T) {
	story.Bubble(t, "Time spent in Dial counts toward Patience.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, false)
		w.dialTime = 2 * patience / 5
		w.post(1, 1)
		if got := w.after(3 * patience); len(got.ends) == 0 {
			s.Fatal(story.Failure{
				Misconception: "counts-tries",
				Happened:      fmt.Sprintf("The node has been down for %v, and each call to Dial takes %v to fail.", 3*patience, w.dialTime),
				Got:           "Ended was not called", Want: fmt.Sprintf("a call to Ended after about %v", patience),
				Lesson:    "A dial to a dead machine can hang until it times out. Measure elapsed time instead of counting attempts.",
				Otherwise: "Ended was never called. When dials have failed for Patience, the endpoint must give up and call it.",
				Read:      "giving-up",
			}.If(len(w.after(20*patience).ends) > 0))
		}
	})
}

func TestPost_FailsAfterStop(t *testing.T) {
	story.Bubble(t, "Post returns ErrEnded once the endpoint has stopped.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, false)
		w.post(1, 1)
		for range 8 { // both before and after the endpoint gives up; the queue has room
			<-time.After(patience / 4)
			_ = w.Post([]byte("another"))
		}
		if err := s.Did("Post(2)", w.Post([]byte("2"))); !s.Is(err, endpoint.ErrEnded) {
			s.Fatal(story.Failure{
				Misconception: "takes-what-nobody-sends",
				Happened:      "A message was posted after the endpoint had stopped.",
				Got:           err, Want: endpoint.ErrEnded,
				Lesson:    "Nothing will ever send this message, and Post is your only chance to tell the caller.",
				Otherwise: "Post failed with another error. Once the endpoint has stopped, the error must match ErrEnded.",
				Read:      "giving-up",
			}.If(err == nil))
		}
	})
}

func TestPost_EndedTakesPrecedenceOverFull(t *testing.T) {
	story.Bubble(t, "Post returns ErrEnded once the endpoint has stopped, even if the queue is full.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, false)
		w.post(1, 1)
		story.Advance(pause)
		go func() { // in a goroutine, because TestPost_QueueIsBounded covers a Post that blocks
			for range queue {
				_ = w.Post([]byte("more"))
			}
		}()
		if len(w.after(2*patience).ends) > 0 && errors.Is(s.Did("Post(2)", w.Post([]byte("2"))), endpoint.ErrFull) {
			s.Fatal(story.Failure{
				Misconception: "full-comes-first",
				Happened:      "The queue filled up while the node was down, and then the endpoint gave up.", Got: endpoint.ErrFull, Want: endpoint.ErrEnded,
				Lesson: "ErrFull invites the caller to retry, but a retry can never succeed on an endpoint that has stopped.", Read: "giving-up",
			})
		}
	})
}

func TestRun_BacksOffBetweenDials(t *testing.T) {
	story.Bubble(t, "The endpoint backs off between attempts to connect.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, false)
		w.post(1, 1)
		const most = int(patience/pause) + 2
		if got := w.after(patience + pause); got.dials > most || got.dials < most/2 {
			s.Fatal(story.Failure{
				Misconception: "dials-without-a-pause",
				Happened:      fmt.Sprintf("The node was down for %v.", patience),
				Got:           fmt.Sprint(got.dials, " dials"), Want: fmt.Sprintf("one every %v, about %d in total", pause, most-2),
				Lesson: "A restarting node would be overwhelmed by a hundred peers dialing in a tight loop. Wait for Pause " +
					"after each failed attempt.",
				Otherwise: "There were too few dials. The endpoint must dial again one Pause after each failure, until Patience has " +
					"elapsed.",
				Read: "reconnecting",
			}.If(got.dials > most))
		}
	})
}

func TestRun_RejectsPostsBeforeCallingEnded(t *testing.T) {
	s := story.Begin(t, "By the time Ended is called, Post already returns ErrEnded.")
	var e *endpoint.Endpoint
	var late error
	e = endpoint.New(endpoint.Config{
		Dial:  func(context.Context) (endpoint.Connection, error) { return nil, errRefused },
		Queue: 10, Pause: time.Hour, Patience: time.Hour,
		Ended: func(error) { late = e.Post([]byte("2")) },
	})
	s.Need(s.Did("Post(1)", e.Post([]byte("1"))), story.Failure{Happened: "A new endpoint rejected a message.", Lesson: "The queue has room.", Read: "backpressure"})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	s.Reenters(func() { e.Run(ctx) }, story.Failure{
		Misconception: "tells-it-under-its-lock",
		Happened:      "The Ended callback called Post, and Run never returned.",
		Lesson:        "Ended may call back into the endpoint. If you hold your lock while you call it, that is a deadlock.", Read: "giving-up",
	})
	s.Note("", "Ended calls Post(2): %v", late)
	if !s.Is(late, endpoint.ErrEnded) {
		s.Fatal(story.Failure{
			Misconception: "tells-it-too-early",
			Happened:      "The Ended callback called Post.",
			Got:           late, Want: endpoint.ErrEnded,
			Lesson:    "Mark the endpoint as stopped before you call Ended.",
			Otherwise: "Post failed with another error. Once the endpoint has stopped, the error must match ErrEnded.",
			Read:      "giving-up",
		}.If(late == nil))
	}
}

func TestRun_StopsWhenCanceled(t *testing.T) {
	story.Bubble(t, "When ctx is canceled, the endpoint closes its connection and calls Ended once.", func(t *testing.T, s *story.Story) {
		for _, up := range []bool{true, false} {
			s.Note("node", "is up: %v", up)
			w := newWorld(t, s, up)
			w.post(1, 1)
			story.Advance(pause / 2)
			s.Note("", "ctx is canceled")
			w.stop()
			got := w.after(pause / 4)
			select {
			case <-w.over:
			default:
				s.Fatal(story.Failure{
					Happened: "ctx was canceled, but Run did not return.",
					Got:      "still running", Want: "returned",
					Lesson: "Run must return when ctx is done. Check that every wait also selects on ctx.Done().",
					Read:   "giving-up",
				})
			}
			if got.open != 0 || len(got.ends) != 1 || !s.Is(got.ends[0], context.Canceled) {
				s.Fatal(story.Failure{
					Happened: "Run returned after ctx was canceled.", Got: fmt.Sprintf("%d open connections, calls to Ended: %v", got.open, got.ends), Want: "no open connections, one call to Ended with ctx.Err()",
					Lesson: "Close the connection, or it leaks on both nodes. Then call Ended with the reason.", Read: "giving-up",
				})
			}
		}
	})
}

func TestRun_CancelsDial(t *testing.T) {
	story.Bubble(t, "Canceling ctx interrupts a slow Dial.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s, true)
		w.dialTime = patience
		w.post(1, 1)
		story.Advance(pause)
		s.Note("", "ctx is canceled while Dial is running")
		w.stop()
		if len(w.after(2*pause).ends) == 0 {
			s.Fatal(story.Failure{
				Misconception: "dials-without-ctx",
				Happened:      "ctx was canceled during a slow Dial.",
				Got:           "Ended was not called", Want: "a prompt call to Ended",
				Lesson: "Run must end as soon as ctx is canceled. Check that Dial gets Run's ctx, and that the pause after a " +
					"failed Dial watches it too.",
				Otherwise: "Dial was never called. Run must dial when a message is waiting, and call Ended as soon as ctx is " +
					"canceled.",
				Read: "giving-up",
			}.If(w.after(patience).dials > 0))
		}
	})
}

func TestRun_SurvivesRandomOutages(t *testing.T) {
	story.Seeds(t, 50, "Under random outages, nothing is duplicated or reordered, and only messages in flight are lost.", func(t *testing.T, s *story.Story, rng *rand.Rand) {
		w := newWorld(t, s, true)
		last, breaks := 0, 0
		for range 10 {
			if rng.IntN(2) == 0 { // an outage shorter than Patience
				breaks++
				w.set(false)
				story.Advance(time.Duration(1+rng.IntN(int(patience/2/time.Millisecond))) * time.Millisecond)
			}
			more := 1 + rng.IntN(5)
			w.post(last+1, last+more)
			last += more
			story.Advance(time.Duration(rng.IntN(3)) * latency)
			w.set(true)
			story.Advance(2 * pause)
		}
		got := w.after(patience)
		next := 0
		for _, name := range got.got {
			n, _ := strconv.Atoi(name)
			if n <= next {
				s.Fatal(story.Failure{Happened: fmt.Sprintf("Message %d was followed by message %d.", next, n), Got: strings.Join(got.got, " "), Want: "each message at most once, in order", Lesson: "After a connection breaks, continue with the next message in the queue.", Read: "ordering"})
			}
			next = n
		}
		if lost := last - len(got.got); lost > breaks {
			s.Fatal(story.Failure{Happened: fmt.Sprintf("The node went down %d times.", breaks), Got: fmt.Sprint(lost, " messages lost"), Want: "at most one per outage", Lesson: "Only the message whose Send failed may be lost. All others must still be sent.", Read: "reconnecting"})
		}
	})
}

// An accepted message may never arrive.
func TestLimitation_MessageInFlightCanBeLost(t *testing.T) {
	story.Seeds(t, 10, "A message that is in flight when the node goes down is lost silently.", func(t *testing.T, s *story.Story, rng *rand.Rand) {
		w := newWorld(t, s, true)
		w.post(1, 1)
		story.Advance(patience)
		w.set(false)
		last := 2 + rng.IntN(4)
		w.post(2, last)
		story.Advance(pause)
		w.set(true)
		got := w.after(patience)
		s.Note("", "%d messages were accepted, and %d arrived", last, len(got.got))
	})
}

// The race detector reports any access that a solution leaves unguarded.
func TestPost_ConcurrentWithStop(t *testing.T) {
	story.Bubble(t, "Post is safe while the endpoint sends and stops.", func(t *testing.T, s *story.Story) {
		newWorld(t, s, true).post(1, 1)
		e := endpoint.New(endpoint.Config{
			Dial:  func(context.Context) (endpoint.Connection, error) { return discard{}, nil },
			Queue: queue, Pause: pause, Patience: patience, Ended: func(error) {},
		})
		ctx, stop := context.WithTimeout(t.Context(), 10*latency)
		defer stop()
		go e.Run(ctx)
		for n := range 20 {
			go func() { // from before the first Send until after the stop
				<-time.After(time.Duration(n) * latency)
				_ = e.Post([]byte("x"))
			}()
		}
		story.Advance(time.Minute)
	})
}

// discard is a connection that takes no lock, which could hide a data race.
type discard struct{}

func (discard) Send([]byte) error { return nil }
func (discard) Close() error      { return nil }
