package watch_test

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"

	watch "github.com/protocluster/workshop/chapters/chapter2/04_watch"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

func TestWatch_NotifiesAfterStopped(t *testing.T) {
	s := story.Begin(t, "A watcher is notified when an actor has stopped, and not before.")
	w := newWorld(s, "boss", "worker")
	w.watch("boss", "worker")
	w.expect("boss", "", story.Failure{Happened: "worker is still running.", Lesson: "There is nothing to report yet.", Read: "when-an-actor-has-stopped"})
	w.handled("worker", &actor.Stopping{})
	w.expect("boss", "", story.Failure{
		Misconception: "before-stopped",
		Happened:      "worker had only handled Stopping. Its children were still running, and its file was still open.",
		Lesson:        "A watcher may start a replacement as soon as it is notified, and then two actors would use the same file.",
		Read:          "when-an-actor-has-stopped",
	})
	w.handled("worker", &actor.Stopped{})
	w.expect("boss", "worker", story.Failure{
		Happened: "worker has stopped.",
		Lesson: "Watchers must be notified when Handled is called with an *actor.Stopped. Check the type that you match, that " +
			"Watch stores the watcher, and that Wants accepts the notification.",
		Otherwise: "The watcher received other notifications than the expected ones. Each watch must produce exactly one, which " +
			"names the actor that stopped.",
		Read: "when-an-actor-has-stopped",
	})

	w.respawn("worker")
	w.watch("boss", "worker")
	w.end("worker")
	w.expect("boss", "worker", story.Failure{
		Happened: "boss also watched the second worker, which then stopped.",
		Lesson:   "A notification ends the watch, so the watcher must be able to watch a new actor with the same name.",
		Otherwise: "The watcher received other notifications than the expected ones. Each watch must produce exactly one, which " +
			"names the actor that stopped.",
		Read: "one-notification-per-stop",
	})
}

func TestWatch_IgnoresRestart(t *testing.T) {
	s := story.Begin(t, "A restart does not notify watchers.")
	w := newWorld(s, "boss", "worker")
	w.watch("boss", "worker")
	w.handled("worker", &actor.Restarting{}, &actor.Started{})
	w.expect("boss", "", story.Failure{
		Misconception: "a-restart-is-an-end",
		Happened:      "worker panicked, and its supervisor restarted it.",
		Lesson:        "The PID is still valid and the mailbox is intact. A watcher that was notified would start a duplicate.",
		Read:          "when-an-actor-has-stopped",
	})
	w.end("worker")
	w.expect("boss", "worker", story.Failure{
		Happened: "worker was restarted, and stopped later.",
		Lesson:   "A watch must survive a restart.",
		Otherwise: "The watcher received other notifications than the expected ones. Each watch must produce exactly one, which " +
			"names the actor that stopped.",
		Read: "when-an-actor-has-stopped",
	})
}

func TestWatch_AlreadyStoppedActor(t *testing.T) {
	s := story.Begin(t, "Watching an actor that has already stopped triggers an immediate notification.")
	w := newWorld(s, "boss", "other", "worker")
	w.watch("boss", "other")
	w.end("worker")
	w.watch("boss", "worker")
	w.expect("boss", "worker", story.Failure{
		Misconception: "nothing-for-the-dead",
		Happened:      "worker stopped just before boss watched it.",
		Lesson:        "boss can't know that it was too late, and would wait forever for a notification.",
		Otherwise: "The watcher received other notifications than the expected ones. Each watch must produce exactly one, which " +
			"names the actor that stopped.",
		Read: "watching-a-stopped-actor",
	})
	w.watch("boss", "worker")
	w.expect("boss", "worker", story.Failure{
		Misconception: "to-hear-changes-nothing",
		Happened:      "boss received the notification for worker, and later watched worker again.",
		Lesson:        "Each new watch of a stopped actor needs a new notification. What state is left over from the previous one?",
		Otherwise: "The watcher received other notifications than the expected ones. Each watch must produce exactly one, which " +
			"names the actor that stopped.",
		Read: "watching-a-stopped-actor",
	})
}

func TestWatch_IsIdempotent(t *testing.T) {
	s := story.Begin(t, "A watcher is notified once, no matter how many times it called Watch.")
	w := newWorld(s, "boss", "worker")
	w.watch("boss", "worker")
	w.watch("boss", "worker")
	w.end("worker")
	w.watch("boss", "worker")
	w.expect("boss", "worker", story.Failure{
		Happened: "boss watched worker twice. After worker stopped, boss watched it again before reading its mailbox.",
		Lesson:   "Repeating a Watch must not cancel the notification.",
		Otherwise: "The watcher received other notifications than the expected ones. Each watch must produce exactly one, which " +
			"names the actor that stopped.",
		Read: "one-notification-per-stop",
	})
}

func TestUnwatch_CancelsQueuedNotification(t *testing.T) {
	s := story.Begin(t, "No notification is delivered after Unwatch, even if one is already queued.")
	w := newWorld(s, "boss", "worker")
	w.watch("boss", "worker")
	w.end("worker")
	w.unwatch("boss", "worker")
	w.expect("boss", "", story.Failure{
		Misconception: "what-is-queued-is-due",
		Happened:      "worker stopped while boss was busy. boss called Unwatch, then read its mailbox.",
		Lesson:        "After Unwatch, an actor no longer expects a notification. Wants must discard one that is already queued.",
		Read:          "unwatch",
	})
}

func TestWatch_NotifiesEveryWatcher(t *testing.T) {
	s := story.Begin(t, "Every watcher is notified.")
	w := newWorld(s, "boss", "auditor", "worker")
	w.watch("boss", "worker")
	w.watch("auditor", "worker")
	w.end("worker")
	if boss, auditor := w.receive("boss"), w.receive("auditor"); boss != "worker" || auditor != "worker" {
		s.Fatal(story.Failure{
			Misconception: "the-last-watcher-wins",
			Happened:      "boss and auditor both watched worker, which then stopped.",
			Got:           fmt.Sprintf("boss is notified about [%s], and auditor about [%s]", boss, auditor), Want: "[worker] for both",
			Lesson:    "Watchers don't know about each other, so one watch must not replace another.",
			Otherwise: "Every watcher must receive exactly one notification when the actor stops.",
			Read:      "watchers",
		}.If(boss+auditor == "worker"))
	}
}

func TestUnwatch_DoesNotAffectOtherWatchers(t *testing.T) {
	s := story.Begin(t, "Unwatch affects only the watcher that calls it.")
	w := newWorld(s, "boss", "auditor", "worker", "other")
	w.watch("boss", "worker")
	w.watch("boss", "other")
	w.watch("auditor", "worker")
	w.unwatch("auditor", "worker")
	w.end("worker")
	w.expect("auditor", "", story.Failure{Happened: "auditor called Unwatch before worker stopped.", Lesson: "It must not be notified.", Read: "unwatch"})
	w.expect("boss", "worker", story.Failure{
		Misconception: "unwatch-is-for-all",
		Happened:      "boss and auditor both watched worker. auditor called Unwatch, and then worker stopped.",
		Lesson:        "A watch links one watcher to one actor. Unwatch must remove only that link.",
		Otherwise: "The watcher received other notifications than the expected ones. Each watch must produce exactly one, which " +
			"names the actor that stopped.",
		Read: "unwatch",
	})
	w.end("auditor") // must not trip over a stale entry for worker
}

func TestUnwatch_KeepsOtherWatches(t *testing.T) {
	s := story.Begin(t, "Unwatch cancels only the watch that it names.")
	w := newWorld(s, "boss", "worker", "other")
	w.watch("boss", "worker")
	w.watch("boss", "other")
	w.end("worker")
	w.unwatch("boss", "other")
	w.expect("boss", "worker", story.Failure{
		Misconception: "unwatch-ends-every-watch",
		Happened:      "boss watched two actors. worker stopped, and boss called Unwatch for the other one.",
		Lesson:        "Each pair of a watcher and a target is a separate watch, with its own notification.",
		Otherwise: "The watcher received other notifications than the expected ones. Each watch must produce exactly one, which " +
			"names the actor that stopped.",
		Read: "unwatch",
	})
}

func TestUnwatch_NewWatchDoesNotReviveNotification(t *testing.T) {
	s := story.Begin(t, "A canceled notification stays canceled when the watcher watches a replacement.")
	w := newWorld(s, "boss", "worker")
	w.watch("boss", "worker")
	w.end("worker")
	w.unwatch("boss", "worker")
	w.respawn("worker")
	w.watch("boss", "worker")
	w.expect("boss", "", story.Failure{
		Misconception: "a-new-watch-revives",
		Happened:      "worker stopped, and boss called Unwatch. It then watched a new worker, which is still running.",
		Lesson: "The queued notification is about the old worker, and Unwatch canceled it. A new watch must " +
			"not revive it.", Read: "unwatch",
	})
}

func TestWatch_StoppedWatcherIsNotNotified(t *testing.T) {
	s := story.Begin(t, "A watcher that has stopped is not notified.")
	w := newWorld(s, "boss", "worker")
	w.watch("boss", "worker")
	w.end("boss")
	w.end("worker")
	w.mu.Lock()
	waits := len(w.queued["boss"])
	w.mu.Unlock()
	if waits > 0 {
		s.Fatal(story.Failure{
			Misconception: "tells-the-dead",
			Happened:      "boss watched worker and then stopped. Later, worker stopped.",
			Got:           "a notification for boss", Want: "none",
			Lesson: "Remove a watcher's entries when it stops, or they leak. A long-lived actor may have millions of watchers over time.",
			Read:   "watchers",
		})
	}
	w.respawn("boss")
	w.watch("boss", "worker")
	w.end("boss") // with a notification still queued
	w.mu.Lock()
	w.queued["boss"] = nil // the mailbox is discarded with the actor
	w.mu.Unlock()
	w.respawn("boss")
	w.watch("boss", "worker")
	w.expect("boss", "worker", story.Failure{
		Misconception: "a-name-remembers",
		Happened:      "boss stopped before reading its notification for worker. A new actor named boss then watched worker.",
		Lesson:        "Discard all of an actor's state when it stops. A new actor with the same name has no watches and no pending notifications.", Read: "watchers",
	})
	w.end("boss")
	w.Unwatch("boss", "worker")
	if err := w.Watch("boss", "worker"); !s.Is(err, actor.ErrStopped) {
		s.Fatal(story.Failure{Happened: "Watch was called for boss after boss had stopped.", Got: err, Want: actor.ErrStopped, Lesson: "A stopped actor can't receive notifications, so reject the call.", Read: "watchers"})
	}
}

func TestWatch_ReplacementWithSameName(t *testing.T) {
	s := story.Begin(t, "A watcher of a new actor with a reused name is notified when that actor stops too.")
	w := newWorld(s, "boss", "worker")
	w.watch("boss", "worker")
	w.end("worker")
	w.respawn("worker")
	w.watch("boss", "worker")
	w.expect("boss", "worker", story.Failure{
		Happened: "worker stopped, and boss watched its replacement before reading the first notification.",
		Lesson:   "The notification for the first worker must still be delivered.",
		Otherwise: "The watcher received other notifications than the expected ones. Each watch must produce exactly one, which " +
			"names the actor that stopped.",
		Read: "one-notification-per-stop",
	})
	w.end("worker")
	w.expect("boss", "worker", story.Failure{
		Misconception: "a-watch-lasts-until-it-is-read",
		Happened:      "worker stopped, and boss watched its replacement before reading the first notification. Then the replacement stopped too.",
		Lesson:        "A pending notification is not a watch. What did the second Watch record, and what did reading the first notification remove?",
		Otherwise: "The watcher received other notifications than the expected ones. Each watch must produce exactly one, which " +
			"names the actor that stopped.",
		Read: "one-notification-per-stop",
	})
	w.end("boss") // must not trip over a stale entry for worker
}

func TestWatch_WatchesAreNotInherited(t *testing.T) {
	s := story.Begin(t, "A new actor does not inherit watches from an earlier actor with the same name.")
	w := newWorld(s, "boss", "worker")
	w.watch("boss", "worker")
	w.end("boss")
	w.respawn("boss")
	w.end("worker")
	w.expect("boss", "", story.Failure{
		Misconception: "a-look-at-the-living-will-do",
		Happened:      "boss watched worker and then stopped. A new actor took the name boss, and then worker stopped.",
		Lesson:        "The new boss never watched worker. Is the old boss's name still in worker's set of watchers?",
		Read:          "watchers",
	})
}

func TestWatch_WatchersAreNotInherited(t *testing.T) {
	story.Bubble(t, "A watch ends with its actor, and doesn't pass to a new actor with the same name.", func(_ *testing.T, s *story.Story) {
		w := newWorld(s, "boss", "worker")
		w.watch("boss", "worker")
		w.end("worker")
		w.receive("boss")
		w.respawn("worker")
		w.end("worker")
		w.expect("boss", "", story.Failure{
			Misconception: "a-watch-follows-the-name",
			Happened:      "boss watched the first worker, but not its replacement. Then the replacement stopped.",
			Lesson:        "A notification ends the watch. What is left of the old worker's set of watchers?", Read: "one-notification-per-stop",
		})
	})
}

func TestWatch_ConcurrentWithStop(t *testing.T) {
	s := story.Begin(t, "A Watch that races with the actor's stop produces exactly one notification.")
	ids := []string{"worker"}
	for n := range 50 {
		ids = append(ids, fmt.Sprint("watcher", n))
	}
	w := newWorld(s, ids...)
	w.watch("watcher0", "worker")
	w.Unwatch("watcher0", "worker")
	w.watch("watcher0", "worker") // two watches definitely precede the stop, and the last one follows it
	w.watch("watcher1", "worker")
	var all sync.WaitGroup
	for _, id := range ids[3:50] {
		all.Go(func() { _ = w.Watch(id, "worker") })
		// one goroutine per call, so that one call's lock cannot hide a data race in the
		// next
		all.Go(func() { w.Spawned(id + "'s clerk") })
		all.Go(func() { w.Unwatch(id, "nobody") })
		all.Go(func() { _ = w.Wants(id, "nobody") })
	}
	all.Go(func() { w.Handled("worker", &actor.Stopped{}) })
	all.Wait()
	w.watch("watcher49", "worker")
	for _, id := range ids[1:] {
		w.mu.Lock()
		news := w.queued[id]
		w.queued[id] = nil
		w.mu.Unlock()
		wanted := 0
		for range news {
			if w.Wants(id, "worker") {
				wanted++
			}
		}
		if wanted != 1 {
			s.Fatal(story.Failure{
				Happened: "Fifty actors watched worker: two before it stopped, one after, and the rest concurrently.",
				Got:      fmt.Sprintf("%s has %d queued notifications, and Wants accepts %d", id, len(news), wanted), Want: "Wants accepts exactly 1",
				Lesson: "Each watcher must get exactly one notification. Check that Watch tests for a stop and adds the watcher " +
					"under the same lock.",
				Read: "watching-a-stopped-actor",
			})
		}
	}
}

// By the time a notification is read, the name may belong to another actor.
func TestLimitation_NameMayBeReusedBeforeNotification(t *testing.T) {
	story.Seeds(t, 10, "By the time a notification is read, another actor may have taken the name.", func(t *testing.T, s *story.Story, rng *rand.Rand) {
		w := newWorld(s, "boss", "worker")
		w.watch("boss", "worker")
		w.end("worker")
		successors := 1 + rng.IntN(4)
		for range successors {
			w.respawn("worker")
			w.end("worker")
		}
		w.respawn("worker")
		s.Note("", "worker number %d is running when boss reads its mailbox", successors+2)
		w.receive("boss")
	})
}

// The race detector reports any access that a solution leaves unguarded.
func TestBoard_ConcurrentUse(t *testing.T) {
	s := story.Begin(t, "Watchers can stop, unwatch and read their notifications while their targets stop.")
	newWorld(s, "boss", "worker").watch("boss", "worker")
	b := watch.New(func(string, string) {}) // no trace here, because its lock could hide a data race
	var all sync.WaitGroup
	for n := range 50 {
		boss, worker := fmt.Sprint("boss", n), fmt.Sprint("worker", n)
		for _, id := range []string{boss, worker} {
			b.Spawned(id)
			b.Handled(id, &actor.Started{})
		}
		_ = b.Watch(boss, worker)
		all.Go(func() { b.Handled(worker, &actor.Stopped{}) })
		if n%2 == 0 {
			all.Go(func() { b.Handled(boss, &actor.Stopped{}) })
		} else {
			all.Go(func() { _ = b.Wants(boss, worker); b.Unwatch(boss, worker) })
		}
	}
	all.Wait()
}
