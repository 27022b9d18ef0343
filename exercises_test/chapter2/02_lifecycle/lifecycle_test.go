package lifecycle_test

import (
	"errors"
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
	h.expect("Started m1", story.Failure{
		Misconception: "started-waits-its-turn",
		Happened:      "m1 was queued before the actor started.",
		Lesson:        "An actor opens files and loads its state in Started, so it isn't ready for m1 before then.",
		Read:          "starting",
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
		Misconception: "works-while-it-stops",
		Happened:      "The actor was sent m2, a poison pill and m3, in that order.",
		Lesson:        "An actor saves its state in Stopping, so any work it does after that is lost.",
		Read:          "the-shutdown-sequence",
	}
	if slices.Contains(h.log, "PoisonPill") {
		f.Misconception, f.Read = "", "stop"
		f.Lesson = "Handle the poison pill in Receive instead of passing it to the actor. It arrives as a pointer, *actor.PoisonPill."
	}
	h.expect("Started m1 m2 Stopping children Stopped host", f)
}

func TestStop_SkipsQueuedMessages(t *testing.T) {
	s := story.Begin(t, "After Stop, an actor handles none of its queued messages.")
	h := newHost(s)
	h.begin()
	h.Post(userMessage("m2"))
	h.Post(userMessage("m3"))
	h.Stop()
	s.Note("", "Stop")
	h.run()
	h.expect(fullLifecycle, story.Failure{
		Misconception: "stop-waits-its-turn",
		Happened:      "m2 and m3 were queued when Stop was called.",
		Lesson: "Stop is for an actor that must not continue, even with a thousand messages queued. A caller " +
			"that can wait sends a poison pill instead.",
		Read: "stop",
	})
}

func TestStop_RejectsUnhandledMessages(t *testing.T) {
	s := story.Begin(t, "Every message that a stopped actor doesn't handle is rejected with an error.")
	h := newHost(s)
	h.begin()
	h.Post(userMessage("m2"))
	h.Post(userMessage("m3"))
	h.Stop()
	s.Note("", "Stop")
	h.run()
	h.Post(userMessage("m4"))
	_, _, err := h.next()
	if got := strings.Join(h.rejected, " "); got != "m2 m3 m4" || !errors.Is(err, actor.ErrStopped) {
		s.Fatal(story.Failure{
			Misconception: "drops-without-a-word",
			Happened:      "m2 and m3 were queued when the actor was stopped, and m4 arrived later.",
			Got:           fmt.Sprintf("rejected: %s; last error: %v", got, err), Want: "rejected: m2 m3 m4; last error: actor.ErrStopped",
			Lesson: "The sender may be waiting for a reply. Without an error, it waits until it times out and can't " +
				"tell whether the message was handled.",
			Read: "rejecting-unhandled-messages",
		})
	}
}

func TestStop_ChildrenStopBeforeParent(t *testing.T) {
	s := story.Begin(t, "An actor receives Stopping before its children stop, and Stopped after.")
	h := newHost(s)
	h.begin()
	h.Stop()
	h.run()
	f := story.Failure{
		Misconception: "parents-first",
		Happened:      "An actor with children was stopped.",
		Lesson: "Children may depend on their parent until they have stopped, for example by writing to a file " +
			"that it opened. The parent closes the file in Stopped.",
		Read: "the-shutdown-sequence",
	}
	if h.log[len(h.log)-1] == "Stopped" {
		f.Misconception = "gone-before-stopped"
		f.Lesson = "Ended releases the name and notifies watchers. They may start a replacement immediately, while " +
			"this actor is still closing its file."
	}
	if h.log[len(h.log)-1] == "m1" {
		f.Misconception, f.Happened, f.Read = "somebody-will-look", "An idle actor was told to stop, but never did.", "stop"
		f.Lesson = "Receive is called only when there is a message. If the mailbox is empty, what makes the actor notice the stop?"
	}
	h.expect(fullLifecycle, f)
}

func TestStop_IsIdempotent(t *testing.T) {
	s := story.Begin(t, "An actor stops only once, no matter how often it is told to.")
	h := newHost(s)
	h.begin()
	h.Post(&actor.PoisonPill{})
	h.Stop()
	h.Stop()
	h.Post(&actor.PoisonPill{})
	h.run()
	h.Stop()
	h.run()
	h.expect(fullLifecycle, story.Failure{
		Misconception: "stopped-twice",
		Happened:      "An actor received two poison pills, and Stop was called three times.",
		Lesson:        "An actor releases its resources in Stopped. By the second time, they may belong to another actor.",
		Read:          "stop",
	})
}

func TestStop_FinishesCurrentMessage(t *testing.T) {
	s := story.Begin(t, "An actor that stops itself finishes its current message first.")
	h := newHost(s)
	h.begin()
	h.work = func(m any) {
		if m == userMessage("last") {
			h.Stop()
			s.Note("actor", "has called Stop and is still in its handler")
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
	h.expect("Started m1 last Stopping children Stopped host", story.Failure{Happened: "An actor called Stop while handling the message \"last\".", Lesson: "The actor must stop once that handler returns.", Read: "stop"})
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
				Lesson:   "Other goroutines call Stop while the actor is running, so any state that Stop shares with Receive must be synchronized.", Read: "stop",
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
			}
		}
		h.Post(userMessage("slow"))
		began := time.Now()
		time.AfterFunc(time.Millisecond, h.Stop)
		h.run()
		h.expect("Started m1 slow Stopping children Stopped host", story.Failure{
			Happened: "An actor was stopped while handling a message.", Lesson: "The actor must stop once that handler returns.", Read: "what-this-does-not-guarantee",
		})
		s.Note("", "Stop was called after 1ms, and the actor stopped after %v", time.Since(began))
	})
}
