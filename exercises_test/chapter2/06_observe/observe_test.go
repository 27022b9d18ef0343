package observe_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"sync"
	"testing"
	"time"
	"weak"

	observe "github.com/protocluster/workshop/chapters/chapter2/06_observe"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

func TestMiddleware_CountsUserMessages(t *testing.T) {
	story.Bubble(t, "Handled counts only user messages.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		pid := w.spawn("worker")
		for _, m := range []string{"a", "b", "c"} {
			_ = w.ask(pid, m)
		}
		w.expect(w.read("worker").Handled, 3, story.Failure{
			Misconception: "counts-its-own-life",
			Happened:      "A worker started and was sent three messages.",
			Lesson:        "Started is not useful work. If you count it, an actor in a crash loop looks busy.",
			Otherwise: "Handled must count each user message once, even if its handler panics, and no lifecycle message. Each panic " +
				"counts as one failure.",
			Read: "counting-messages",
		}, 4)
	})
}

func TestMiddleware_CountsPanics(t *testing.T) {
	story.Bubble(t, "A message that causes a panic counts as both handled and failed.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		pid := w.spawn("worker")
		_ = w.ask(pid, "a")
		_ = w.ask(pid, "fail")
		stats := w.read("worker")
		w.expect(fmt.Sprintf("%d handled, %d failed", stats.Handled, stats.Failed), "2 handled, 1 failed", story.Failure{
			Misconception: "forgets-the-failed",
			Happened:      "A worker handled one message and panicked on another.",
			Lesson:        "After a panic in next, only deferred code runs. Failures are what you most need to see, so count in a deferred function.",
			Otherwise: "Handled must count each user message once, even if its handler panics, and no lifecycle message. Each panic " +
				"counts as one failure.",
			Read: "counting-failures",
		}, "1 handled, 0 failed", "1 handled, 1 failed")
	})
}

func TestMiddleware_PropagatesPanics(t *testing.T) {
	story.Bubble(t, "The middleware passes panics on to the supervisor unchanged.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		pid := w.spawn("worker")
		_ = w.read("worker")
		err := w.ask(pid, "fail")
		failure, ok := errors.AsType[*actor.PanicError](err)
		if !ok {
			s.Fatal(story.Failure{
				Misconception: "swallows-the-panic",
				Happened:      "A worker panicked while a caller was waiting for its reply.",
				Got:           fmt.Sprint("error: ", err), Want: "an *actor.PanicError",
				Lesson: "If you recover from the panic, the actor isn't restarted and the caller isn't told. You can " +
					"count a panic without calling recover.",
				Otherwise: "A panic must pass through the middleware unchanged, so that the caller gets an *actor.PanicError.",
				Read:      "counting-failures",
			}.If(err == nil || errors.Is(err, context.DeadlineExceeded)))
		}
		if reason, _ := failure.Value.(error); !s.Is(reason, errDeliberate) {
			s.Fatal(story.Failure{
				Misconception: "in-other-words",
				Happened:      "A worker panicked with an error value, which its supervisor uses to choose a directive.",
				Got:           fmt.Sprintf("the supervisor receives %T %q", failure.Value, fmt.Sprint(failure.Value)), Want: fmt.Sprintf("the supervisor receives the original %T %q", errDeliberate, errDeliberate),
				Lesson: "The supervisor must receive the original value, or errors.Is can't find it. You can count a panic " +
					"without touching its value.",
				Read: "counting-failures",
			})
		}
	})
}

func TestMiddleware_CountsPanicInStarted(t *testing.T) {
	story.Bubble(t, "A panic in Started counts as a failure.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		_ = w.spawn("other")
		_ = w.read("other")
		failed := false
		w.system.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			if _, starts := ctx.Message().(*actor.Started); starts && !failed {
				failed = true
				panic(errDeliberate)
			}
		}, actor.WithReceiverMiddleware(w.Middleware("worker"))))
		<-time.After(time.Minute) // wait for the restart
		s.Note("worker", "panics in Started and is restarted")
		stats := w.read("worker")
		w.expect(fmt.Sprintf("%d handled, %d failed", stats.Handled, stats.Failed), "0 handled, 1 failed", story.Failure{
			Misconception: "only-what-was-sent-can-fail",
			Happened:      "A worker panicked in Started, before receiving any user message.",
			Lesson:        "An actor that can't start fails over and over, and no other metric would show it.",
			Otherwise:     "Every panic must count as one failure, even in a lifecycle message.",
			Read:          "counting-failures",
		}, "0 handled, 0 failed")
		w.expect(stats.Living, 1, story.Failure{
			Happened: "A worker panicked in Started, was restarted, and is now running.",
			Lesson: "The worker is running, so Living must be 1. Check that Started counts even if it panics, because the failed " +
				"instance still receives Restarting.",
			Otherwise: "Living must count each running actor once, from Started until it has handled Stopped. A restart must leave " +
				"it unchanged.",
			Read: "counting-running-actors",
		}.If(stats.Living < 1))
	})
}

func TestMiddleware_PropsCanShareLabel(t *testing.T) {
	story.Bubble(t, "Several Props can share one label.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		one := w.spawn("worker")
		_ = w.ask(one, "a")
		two := w.spawn("worker")
		_ = w.ask(two, "a")
		_ = w.ask(one, "a")
		w.expect(w.read("worker").Handled, 3, story.Failure{
			Misconception: "a-sort-has-one-props",
			Happened:      "Two workers handled three messages in total. Each has its own Props, with middleware for the label worker.",
			Lesson:        "Middleware is called once per Props. A second call for the same label must add to the existing counts.",
			Otherwise:     "Read must return the totals of all actors with that label, and of no others.",
			Read:          "labels",
		}, 1, 2)
	})
}

func TestMiddleware_RestartDoesNotChangeLiving(t *testing.T) {
	story.Bubble(t, "A restart does not change the number of running actors.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		pid, other := w.spawn("worker"), w.spawn("worker")
		for range 3 {
			_ = w.ask(pid, "fail")
		}
		f := story.Failure{
			Misconception: "counts-restarts-twice",
			Happened:      "Two workers started, and one of them was restarted three times.",
			Lesson:        "Each instance receives Started once. Which message does an instance receive last when it is replaced?",
			Otherwise: "Living must count each running actor once, from Started until it has handled Stopped. A restart must leave " +
				"it unchanged.",
			Read: "counting-running-actors",
		}
		w.expect(w.read("worker").Living, 2, f, 5)
		w.stop(other)
		f.Happened += " The other one then stopped."
		f.Misconception, f.Lesson = "", "An actor is no longer running once it has handled Stopped."
		w.expect(w.read("worker").Living, 1, f)
	})
}

func TestMiddleware_SeparatesLabels(t *testing.T) {
	story.Bubble(t, "Each label has its own statistics.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		reader, writer := w.spawn("reader"), w.spawn("writer")
		another := w.spawn("writer")
		_ = w.ask(reader, "a")
		_ = w.ask(writer, "a")
		_ = w.ask(another, "a")
		w.expect(fmt.Sprint(w.read("reader").Handled, " and ", w.read("writer").Handled), "1 and 2", story.Failure{
			Misconception: "all-sorts-in-one",
			Happened:      "A reader handled one message, and two writers handled one each.",
			Lesson:        "A single total tells you that something is slow, but not what.",
			Otherwise:     "Read must return the totals of all actors with that label, and of no others.",
			Read:          "labels",
		}, "3 and 3")
		if _, err := w.Read("nobody"); err == nil {
			s.Fatal(story.Failure{Happened: "Read was called with a label that has no middleware.", Got: "no error", Want: "an error", Lesson: "Without an error, a misspelled label would look like an idle actor.", Read: "labels"})
		}
	})
}

// stopSlowWorker starts a worker that takes a minute to start, then stops it. It returns
// while the worker is waiting for its child, which takes a minute to stop.
func (w *world) stopSlowWorker() {
	clerk := actor.PropsFromFunc(func(ctx actor.Context) {
		if _, stops := ctx.Message().(*actor.Stopping); stops {
			w.work(time.Minute)
		}
	})
	slow := actor.PropsFromFunc(func(ctx actor.Context) {
		if _, starts := ctx.Message().(*actor.Started); starts {
			ctx.Spawn(clerk)
			w.work(time.Minute)
		}
	}, actor.WithReceiverMiddleware(w.Middleware("worker")))
	_ = w.read("worker")
	w.s.Note("worker", "takes a minute to start")
	pid := w.system.Spawn(slow)
	<-time.After(2 * time.Minute)
	w.expect(w.read("worker").Living, 1, story.Failure{
		Happened: "A worker has handled Started.",
		Lesson:   "Count an actor as running when it starts.",
		Otherwise: "Living must count each running actor once, from Started until it has handled Stopped. A restart must leave it " +
			"unchanged.",
		Read: "counting-running-actors",
	})
	w.s.Note("", "stops the worker")
	w.system.Stop(pid)
	<-time.After(time.Second)
	w.s.Note("worker", "has handled Stopping and is waiting for its child")
}

func TestMiddleware_StoppingActorIsStillLiving(t *testing.T) {
	story.Bubble(t, "An actor counts as running until it has handled Stopped.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.stopSlowWorker()
		w.expect(w.read("worker").Living, 1, story.Failure{
			Misconception: "stopping-is-the-end",
			Happened:      "A worker has handled Stopping and is waiting for its child, which takes a minute to stop.",
			Lesson:        "A parent stops only after its children. If a child never stops, Living is how you find out.",
			Otherwise: "Living must count each running actor once, from Started until it has handled Stopped. A restart must leave " +
				"it unchanged.",
			Read: "counting-running-actors",
		}, 0)
	})
}

func TestMiddleware_BusyExcludesLifecycleMessages(t *testing.T) {
	story.Bubble(t, "Time spent starting and stopping does not count as Busy.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		w.stopSlowWorker()
		<-time.After(time.Minute)
		stats := w.read("worker")
		w.expect(stats, observe.Stats{}, story.Failure{
			Misconception: "counts-its-own-life",
			Happened:      "A worker took a minute to start and later stopped, without receiving any user message.",
			Lesson:        "Busy and Handled must cover the same messages, so that dividing one by the other gives the average time per message.",
			Otherwise:     "Handled and Busy must cover exactly the user messages whose handlers have finished, with or without a panic.",
			Read:          "counting-messages",
		}.If(stats.Busy > 0 || stats.Handled > 0))
	})
}

func TestMiddleware_BusyIncludesFailedMessages(t *testing.T) {
	story.Bubble(t, "Time spent on a message that ends in a panic counts as Busy.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		_ = w.ask(w.system.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			if ctx.Message() == "a job that fails" {
				w.work(time.Second)
				panic(errDeliberate)
			}
		}, actor.WithReceiverMiddleware(w.Middleware("worker")))), "a job that fails")
		w.expect(w.read("worker").Busy, time.Second, story.Failure{
			Misconception: "failures-take-no-time",
			Happened:      "A worker spent a second on a message and then panicked.",
			Lesson:        "Busy must cover every message that Handled counts. A message that fails slowly keeps the actor busy too.",
			Otherwise:     "Handled and Busy must cover exactly the user messages whose handlers have finished, with or without a panic.",
			Read:          "counting-messages",
		}, time.Duration(0))
	})
}

func TestMiddleware_TimesMessagesIndependently(t *testing.T) {
	story.Bubble(t, "Concurrent messages are timed independently.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		props := actor.PropsFromFunc(func(ctx actor.Context) {
			if d, ok := ctx.Message().(time.Duration); ok {
				w.work(d)
			}
		}, actor.WithReceiverMiddleware(w.Middleware("worker")))
		_ = w.read("worker")
		w.system.Send(w.system.Spawn(props), 10*time.Second)
		s.Note("worker", "the first starts a 10s job")
		<-time.After(5 * time.Second)
		w.system.Send(w.system.Spawn(props), time.Second)
		s.Note("worker", "the second starts a 1s job")
		s.Settle(blocked)
		<-time.After(time.Minute)
		w.expect(w.read("worker").Busy, 11*time.Second, story.Failure{
			Misconception: "one-clock-for-all",
			Happened:      "One worker was busy for 10s. During that time, another was busy for 1s.",
			Lesson:        "All actors with the same Props share one middleware. Declare per-message variables in the innermost function.",
			Otherwise:     "Handled and Busy must cover exactly the user messages whose handlers have finished, with or without a panic.",
			Read:          "locking",
		}, 6*time.Second)
	})
}

func TestMiddleware_DoesNotBlockOtherActors(t *testing.T) {
	story.Bubble(t, "The middleware does not make actors wait for each other.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		one, two := w.spawn("worker"), w.spawn("worker")
		_ = w.read("worker")
		release := make(chan struct{})
		t.Cleanup(sync.OnceFunc(func() { close(release) }))
		slow := actor.PropsFromFunc(func(ctx actor.Context) {
			if ctx.Message() == "wait" {
				<-release
			}
		}, actor.WithReceiverMiddleware(w.Middleware("worker")))
		w.system.Send(w.system.Spawn(slow), "wait")
		s.Note("worker", "one blocks in its handler")
		w.system.Send(one, "a")
		w.system.Send(two, "a")
		s.Note("", "sends a message to two other workers")
		s.Settle(blocked)
		w.expect(w.read("worker").Handled, 2, story.Failure{
			Happened:  "One worker is still busy, and two others have each handled a message.",
			Lesson:    "Count a message only when its handler has finished.",
			Otherwise: "Handled and Busy must cover exactly the user messages whose handlers have finished, with or without a panic.",
			Read:      "counting-messages",
		})
	})
}

func TestMiddleware_DoesNotRetainStoppedActors(t *testing.T) {
	s := story.Begin(t, "The meter does not retain actors that have stopped.")
	w := newWorld(t, s)
	const actors = 200
	pids := make([]weak.Pointer[actor.PID], actors)
	middleware := w.Middleware("worker")
	_, err := w.Read("worker")
	s.Need(err, story.Failure{Happened: "Read failed for the label worker, although it has middleware.", Lesson: "A label must be readable as soon as Middleware returns.", Read: "labels"})
	for n := range pids {
		pid := w.system.Spawn(actor.PropsFromFunc(func(actor.Context) {}, actor.WithReceiverMiddleware(middleware)))
		pids[n] = weak.Make(pid)
		if err := w.system.StopAndWait(t.Context(), pid); err != nil {
			t.Fatal(err)
		}
	}
	runtime.GC()
	runtime.GC()
	kept := 0
	for _, pid := range pids {
		if pid.Value() != nil {
			kept++
		}
	}
	if kept > actors/2 { // the system may still refer to the last few
		s.Fatal(story.Failure{
			Misconception: "keeps-pids-for-ever",
			Happened:      "Two hundred workers started and stopped.",
			Got:           "most of their PIDs are still in memory", Want: "their PIDs are garbage collected",
			Lesson: "Millions of actors come and go, so an entry per actor is a memory leak. Keep one entry per label instead.",
			Read:   "labels",
		})
	}
}

func TestMeter_ConcurrentUse(t *testing.T) {
	story.Bubble(t, "No count is lost under concurrent updates.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		const many = 50
		release := make(chan struct{})
		done := sync.OnceFunc(func() { close(release) })
		t.Cleanup(done)
		props := actor.PropsFromFunc(func(ctx actor.Context) {
			if ctx.Message() == "wait" {
				<-release
			}
		}, actor.WithReceiverMiddleware(w.Middleware("worker")))
		_ = w.read("worker")
		for range many {
			w.system.Send(w.system.Spawn(props), "wait")
		}
		s.Settle(blocked)
		var all sync.WaitGroup
		for n := range many { // one goroutine per call, so that one call's lock cannot hide a data race in the next
			all.Go(func() { w.Middleware(fmt.Sprint("sort ", n)) })
			all.Go(func() { _, _ = w.Read("worker") })
			all.Go(func() { w.Event(&actor.DeadLetter{}) })
			all.Go(func() { w.Lost() })
		}
		done()
		all.Wait()
		w.expect(fmt.Sprintf("%d handled, %d lost", w.read("worker").Handled, w.Lost()), "50 handled, 50 lost", story.Failure{
			Happened:  "Fifty workers finished at the same time, while fifty dead letters were published.",
			Lesson:    "Every message and dead letter must count once. Check that concurrent increments are synchronized.",
			Otherwise: "A count stayed at zero. The middleware must count every handled message, and the meter every dead letter.",
			Read:      "locking",
		}.If(w.read("worker").Handled > 0 && w.Lost() > 0))
	})
}

func TestEvent_CountsOnlyDeadLetters(t *testing.T) {
	story.Bubble(t, "Lost counts dead letters and ignores other events.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		pid := w.spawn("worker")
		_ = w.read("worker")
		t.Cleanup(w.system.Events().Subscribe(w.Event))
		w.system.Events().Publish("an unrelated event")
		w.stop(pid)
		w.system.Send(pid, "too late")
		w.system.Send(pid, "too late")
		w.expect(w.Lost(), 2, story.Failure{
			Misconception: "every-event-is-a-dead-letter",
			Happened:      "Two messages were sent to a stopped worker, and one unrelated event was published.",
			Lesson:        "The event stream carries many types of events, and more may be added. Count only the type you recognize.",
			Otherwise:     "Lost must return the number of dead letters so far, and count no other event.",
			Read:          "dead-letters",
		}, 3)
		w.system.Send(pid, "much too late")
		w.expect(w.Lost(), 3, story.Failure{
			Happened:  "A third message was sent to the stopped worker.",
			Lesson:    "Reading the count must not reset it.",
			Otherwise: "Lost must return the number of dead letters so far, and count no other event.",
			Read:      "dead-letters",
		})
	})
}

func TestMeter_MatchesRandomWorkload(t *testing.T) {
	story.Seeds(t, 15, "The statistics match a random sequence of events.", func(t *testing.T, s *story.Story, rng *rand.Rand) {
		w := newWorld(t, s)
		var want observe.Stats
		living := []*actor.PID{w.spawn("worker")}
		want.Living++
		for range 30 {
			i := rng.IntN(len(living))
			switch rng.IntN(6) {
			case 0:
				living = append(living, w.spawn("worker"))
				want.Living++
			case 1:
				if len(living) > 1 {
					w.stop(living[i])
					living = append(living[:i], living[i+1:]...)
					want.Living--
				}
			case 2:
				_ = w.ask(living[i], "fail")
				want.Handled, want.Failed = want.Handled+1, want.Failed+1
				<-time.After(3 * time.Second) // stay within the restart limit
			default:
				work := time.Duration(rng.IntN(1000)) * time.Millisecond
				_ = w.ask(living[i], work)
				want.Handled, want.Busy = want.Handled+1, want.Busy+work
			}
		}
		w.expect(w.read("worker"), want, story.Failure{Happened: "Workers started, handled messages, panicked and stopped.", Lesson: "The trace lists every event. Which one did you miss or count twice?", Read: "what-to-write"})
	})
}

// A reply can arrive before its message has been counted.
func TestLimitation_MetricsLagBehindReplies(t *testing.T) {
	story.Seeds(t, 5, "A caller can receive a reply before the message is counted.", func(t *testing.T, s *story.Story, rng *rand.Rand) {
		w := newWorld(t, s)
		cleanup := time.Duration(1+rng.IntN(5000)) * time.Millisecond
		pid := w.system.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			if ctx.Message() == "a" {
				ctx.Respond("b")
				w.work(cleanup)
			}
		}, actor.WithReceiverMiddleware(w.Middleware("worker"))))
		_ = w.ask(pid, "a")
		early := w.read("worker").Handled
		<-time.After(cleanup)
		s.Note("", "Handled is %d when the reply arrives; %v later it is %d", early, cleanup, w.read("worker").Handled)
	})
}

// The race detector reports any access that a solution leaves unguarded.
func TestMeter_ConcurrentFailures(t *testing.T) {
	story.Bubble(t, "No failure is lost when many actors panic at once.", func(t *testing.T, s *story.Story) {
		w := newWorld(t, s)
		workers := make([]*actor.PID, 20)
		for n := range workers {
			workers[n] = w.spawn("worker")
		}
		_ = w.read("worker")
		var all sync.WaitGroup
		for _, pid := range workers {
			all.Go(func() { w.system.Send(pid, "fail") })
			all.Go(func() { _, _ = w.Read("worker") })
		}
		s.Settle(blocked)
		all.Wait()
		if got := w.read("worker").Failed; got != len(workers) {
			s.Fatal(story.Failure{
				Happened: "Twenty workers each panicked once, at the same time.", Got: fmt.Sprint(got, " failed"), Want: "20 failed",
				Lesson: "Every panic must count as one failure.", Read: "counting-failures",
			})
		}
	})
}
