package lifecycle_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

const fullLifecycle = "Started m1 Stopping children Stopped host"

func TestStart_StartedComesFirst(t *testing.T) {
	s := story.Begin(t, "An actor handles Started first, even if other messages are already queued.")
	h := newHost(s)
	h.begin()
	h.run()
	h.expect("Started m1", "m1", story.Failure{
		Happened:  "m1 was queued before the actor started.",
		Lesson:    "Start must pass &actor.Started{} to the actor.",
		Otherwise: "Start must deliver *actor.Started once, and Receive must then pass each message to the actor unchanged.",
		Read:      "starting",
	})
}

func TestReceive_PoisonPillWaitsItsTurn(t *testing.T) {
	s := story.Begin(t, "A poison pill stops an actor after the messages ahead of it. Later messages are rejected.")
	h := newHost(s)
	h.begin()
	h.Post(userMessage("m2"))
	h.Post(&actor.PoisonPill{})
	h.Post(userMessage("m3"))
	h.run()
	f := story.Failure{
		Happened: "The actor was sent m2, a poison pill and m3, in that order.",
		Lesson:   "A poison pill must start the shutdown sequence.",
		Otherwise: "The actor must handle the messages ahead of the pill, and none after it. The pill starts the four steps: " +
			"Stopping, the children, Stopped and Ended.",
		Read: "stop",
	}
	h.expect("Started m1 m2 Stopping children Stopped host", "Started m1 m2 m3", f)
	if len(h.rejected) != 1 {
		f.Misconception, f.Got, f.Want = "a-pill-ends-quietly", "Receive did not return actor.ErrStopped for m3", actor.ErrStopped
		f.Lesson, f.Read = "However an actor was stopped, the sender of an unhandled message must find out.", "rejecting-unhandled-messages"
		s.Fatal(f)
	}
}

func TestStop_SkipsQueuedMessages(t *testing.T) {
	s := story.Begin(t, "After Stop, an actor handles none of its queued messages.")
	h := newHost(s)
	h.begin()
	h.Post(userMessage("m2"))
	h.Post(userMessage("m3"))
	h.stop()
	h.run()
	h.expect(fullLifecycle, "Started m1 m2 m3 Stopping children Stopped host", story.Failure{
		Misconception: "stop-waits-its-turn",
		Happened:      "m2 and m3 were queued when Stop was called.",
		Lesson: "Stop is for an actor that must not continue, even with a thousand messages queued. A caller " +
			"that can wait sends a poison pill instead.",
		Otherwise: "After Stop, the actor must handle no more messages, and Receive must run the four steps once: Stopping, the " +
			"children, Stopped and Ended.",
		Read: "stop",
	})
}

func TestStop_RejectsUnhandledMessages(t *testing.T) {
	s := story.Begin(t, "Every message that a stopped actor doesn't handle is rejected with an error.")
	h := newHost(s)
	h.begin()
	h.Post(userMessage("m2"))
	h.Post(userMessage("m3"))
	h.stop()
	h.run()
	h.Post(userMessage("m4"))
	_, _, err := h.next()
	if got := strings.Join(h.rejected, " "); got != "m2 m3 m4" || !s.Is(err, actor.ErrStopped) {
		s.Fatal(story.Failure{
			Misconception: "drops-without-a-word",
			Happened:      "m2 and m3 were queued when the actor was stopped, and m4 arrived later.",
			Got:           fmt.Sprintf("rejected: %s; last error: %v", got, err), Want: "rejected: m2 m3 m4; last error: actor.ErrStopped",
			Lesson: "The sender may be waiting for a reply. Without an error, it waits until it times out and can't " +
				"tell whether the message was handled.",
			Otherwise: "Receive must return actor.ErrStopped for every message that it doesn't pass to the actor.",
			Read:      "rejecting-unhandled-messages",
		}.If(!slices.ContainsFunc(h.log, func(m string) bool { return m == "m2" || m == "m4" })))
	}
}

func TestStop_ChildrenStopBeforeParent(t *testing.T) {
	s := story.Begin(t, "An actor receives Stopping before its children stop, and Stopped after.")
	h := newHost(s)
	h.begin()
	h.stop()
	h.run()
	h.expect(fullLifecycle, "Started m1", story.Failure{
		Misconception: "somebody-will-look",
		Happened:      "An idle actor with children was told to stop.",
		Lesson:        "Receive is called only when there is a message. If the mailbox is empty, what makes the actor notice the stop?",
		Otherwise: "After Stop, the actor must handle no more messages, and Receive must run the four steps once: Stopping, the " +
			"children, Stopped and Ended.",
		Read: "stop",
	})
}

func TestStop_IsIdempotent(t *testing.T) {
	s := story.Begin(t, "An actor stops only once, no matter how often it is told to.")
	h := newHost(s)
	h.begin()
	h.Post(&actor.PoisonPill{})
	h.stop()
	h.stop()
	h.Post(&actor.PoisonPill{})
	h.run()
	h.stop()
	h.run()
	h.expect(fullLifecycle, "", story.Failure{
		Happened:  "An actor received two poison pills, and Stop was called three times.",
		Otherwise: "However often an actor is stopped, the four steps must run once: Stopping, the children, Stopped and Ended.",
		Read:      "stop",
	})
}

func TestStop_FinishesCurrentMessage(t *testing.T) {
	s := story.Begin(t, "An actor that stops itself finishes its current message first.")
	h := newHost(s)
	h.begin()
	h.work = func(m any) {
		if m == userMessage("last") {
			h.stop()
			s.Note("actor", "is still in its handler")
		}
	}
	h.Post(userMessage("last"))
	h.run()
	if h.nested != "" {
		s.Fatal(story.Failure{
			Misconception: "stop-cuts-in",
			Happened:      "An actor called Stop while handling a message.",
			Got:           "it handled " + h.nested, Want: "one message at a time",
			Lesson: "Handling one message at a time is all that protects an actor's state. Stop must only record the " +
				"request and let Receive act on it.",
			Read: "stop",
		})
	}
	h.expect("Started m1 last Stopping children Stopped host", "Started m1 last", story.Failure{
		Happened: "An actor called Stop while handling the message \"last\".",
		Lesson:   "The actor must stop once that handler returns.",
		Otherwise: "After Stop, the actor must handle no more messages, and Receive must run the four steps once: Stopping, the " +
			"children, Stopped and Ended.",
		Read: "stop",
	})
}

func TestStop_LeavesShutdownToReceive(t *testing.T) {
	s := story.Begin(t, "Stop only records the request, even if the actor is idle.")
	h := newHost(s)
	h.begin()
	h.stop()
	h.expect("Started m1", fullLifecycle, story.Failure{
		Misconception: "idle-stops-at-once",
		Happened:      "Stop was called on an idle actor, and Receive has not been called since.",
		Lesson:        "Stop ran the actor's handlers on the caller's goroutine, and made the caller wait for them. Leave that to Receive.",
		Otherwise:     "Stop must only record the request. The actor must handle nothing until the next call to Receive.",
		Read:          "stop",
	})
}

func TestStop_BeforeStart(t *testing.T) {
	s := story.Begin(t, "An actor that is told to stop before it starts handles Started, and then stops.")
	newHost(s).begin()
	s.Note("", "a second actor has m1 queued, but has not started")
	h := newHost(s)
	h.Post(userMessage("m1"))
	h.stop()
	h.Start()
	h.run()
	h.expect("Started Stopping children Stopped host", "Started m1", story.Failure{
		Misconception: "start-comes-before-stop",
		Happened:      "Stop was called before Start.",
		Lesson:        "Another goroutine may call Stop at any time. Does Start overwrite the request?",
		Otherwise: "An actor that is stopped before it starts must still handle Started, and then shut down without handling any " +
			"message.",
		Read: "stop",
	})
}

func TestStop_ConcurrentCalls(t *testing.T) {
	story.Seeds(t, 10, "With concurrent calls to Stop, the actor stops once, and every message is either handled or rejected.", func(t *testing.T, s *story.Story, rng *rand.Rand) {
		h := newHost(s)
		h.begin()
		const messages = 20
		for n := range messages {
			h.Post(userMessage(fmt.Sprint("x", n)))
		}
		h.work = func(any) { <-time.After(time.Second) }
		var all sync.WaitGroup
		for n := range 5 {
			at := time.Duration(rng.IntN(messages))*time.Second + time.Duration(n+1)*time.Millisecond
			all.Go(func() {
				<-time.After(at)
				h.Stop()
			})
		}
		h.run()
		all.Wait()
		h.run()
		log := strings.Join(h.log, " ")
		handled := strings.Count(log, "x")
		if !strings.HasSuffix(log, " Stopping children Stopped host") || strings.Count(log, "Stop") != 2 || handled+len(h.rejected) != messages {
			s.Fatal(story.Failure{
				Happened: "Five goroutines stopped an actor that had twenty messages queued.",
				Got:      fmt.Sprintf("%d handled, %d rejected, ending with: %s", handled, len(h.rejected), log[strings.LastIndex(log, "x"):]),
				Want:     "20 in total, ending with Stopping children Stopped host",
				Lesson: "Each message must be handled or rejected once, and the shutdown must run once. Check that the state that " +
					"Stop shares with Receive is synchronized.",
				Read: "stop",
			})
		}
	})
}

// Stop does not interrupt a running handler.
func TestLimitation_StopDoesNotInterruptHandler(t *testing.T) {
	story.Seeds(t, 10, "An actor keeps running after Stop until its handler returns.", func(t *testing.T, s *story.Story, rng *rand.Rand) {
		h := newHost(s)
		h.begin()
		busy := time.Duration(1+rng.IntN(600)) * time.Second
		h.work = func(m any) {
			if m == userMessage("slow") {
				<-time.After(busy)
				s.Note("actor", "returns from its handler after %v", busy)
			}
		}
		h.Post(userMessage("slow"))
		time.AfterFunc(time.Millisecond, h.stop)
		h.run()
	})
}
