package lab_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/protocluster/workshop/chapters/capstone/crowd"
	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/stage"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func missed(change string) story.Failure {
	return story.Failure{Happened: "The watcher missed " + change + ".", Lesson: "Every change of a seat must reach every watcher.", Read: "pushing-the-seat-map"}
}

func silent(happened, lesson string) story.Failure {
	return story.Failure{Happened: happened, Lesson: lesson, Read: "pushing-the-seat-map"}
}

func TestWatch_FollowsChanges(t *testing.T) {
	stage.Run(t, 30*time.Second, "A watcher's seat map is never more than a second old.", func(ctx context.Context, o *stage.Office) {
		o.OK(o.Book("ann", 7))
		o.Wait(time.Second)
		w := watch(ctx, o, "hamlet")
		w.expectCurrent(story.Failure{Happened: "A new watcher got the wrong seat map.", Lesson: "Every message must be a whole seat map.", Read: "pushing-the-seat-map"})
		o.OK(o.Book("bob", 8))
		w.expectCurrent(missed("Bob's booking"))
		o.Click("bob", 8, payments.Slow)
		w.expectCurrent(missed("the start of Bob's payment"))
		o.Wait(6 * time.Second) // the payment may complete after the reply
		w.expectCurrent(missed("the end of Bob's payment"))
		o.OK(o.Book("cy", 9))
		o.Payments.Latency = time.Second
		o.Click("cy", 9, payments.Declined)
		o.Wait(4 * time.Second)
		w.expectCurrent(missed("the decline of Cy's card"))
		o.Wait(17 * time.Second)
		f := missed("the end of Ann's hold")
		f.Misconception, f.Lesson = "only-requests-change-seats", "The watcher saw every change that a request caused. Where else does a seat change?"
		w.expectCurrent(f)
	})
}

func TestWatch_ServesEveryWatcher(t *testing.T) {
	stage.Run(t, 10*time.Second, "Watchers come and go, and each follows its own show.", func(ctx context.Context, o *stage.Office) {
		firstCtx, leave := context.WithCancel(ctx)
		defer leave()
		first := watch(firstCtx, o, "hamlet")
		first.silent = silent("A watcher of an empty show got no seat map.", "A watcher needs a seat map even if no seat is taken.")
		first.expectCurrent(missed("the seat map of an empty show"))
		second, third, other := watch(ctx, o, "hamlet"), watch(ctx, o, "hamlet"), watch(ctx, o, "tosca")
		for _, w := range []*watcher{second, third, other} {
			w.silent = silent("The first watcher got a seat map, but a later one didn't.", "A show can have many watchers, and each needs its own first seat map.")
		}
		second.expectCurrent(missed("the seat map of an empty show"))
		o.OK(o.Book("ann", 7), o.At("tosca").Book("bob", 8))
		for _, w := range []*watcher{first, second, third, other} {
			w.expectCurrent(missed("a booking, while there were several watchers"))
		}
		leave()
		o.Note("", "the first browser disconnects")
		o.Wait(time.Second)
		o.OK(o.Book("ann", 9))
		second.expectCurrent(missed("a booking, after another watcher had left"))
		third.expectCurrent(missed("a booking, after another watcher had left"))
		o.Wait(11 * time.Second)
		third.expectCurrent(missed("the end of the last hold"))
	})
}

func TestWatch_ResumesAfterCrash(t *testing.T) {
	stage.Run(t, 10*time.Minute, "A browser that reconnects after a crash follows the show again.", func(ctx context.Context, o *stage.Office) {
		watch(ctx, o, "hamlet").expectCurrent(missed("the seat map of an empty show"))
		o.OK(o.Book("ann", 7))
		o.Crash(time.Second)
		o.Wait(5 * time.Second)
		w := watch(ctx, o, "hamlet")
		w.silent = silent("Watch worked before the crash, but sends nothing after it.",
			"Streams and timers end with their activation. Does the stored state refer to one that no longer exists?")
		w.expectCurrent(missed("the booking from before the crash"))
		o.OK(o.Book("bob", 8))
		w.expectCurrent(missed("a booking after the crash"))
	})
}

func TestWatch_KeepsUpWithRush(t *testing.T) {
	stage.Run(t, 10*time.Minute, "A watcher gets only a few seat maps when a show sells out in an instant.", func(ctx context.Context, o *stage.Office) {
		w := watch(ctx, o, "hamlet")
		o.Wait(time.Second)
		o.Store.Slow(10 * time.Millisecond)
		client := o.Client()
		var customers sync.WaitGroup
		for n := range theater.House {
			customers.Go(func() { _, _ = client.Book(ctx, "hamlet", fmt.Sprint("customer-", n), 0) }) // the Opening night stage checks the replies
		}
		customers.Wait()
		o.Note("", "200 customers book at the same moment")
		w.expectCurrent(story.Failure{Happened: "The watcher missed the last changes.", Lesson: "You may skip seat maps, but not the last one.", Read: "keeping-up-with-a-rush"})
	})
}

func TestWatch_KeepsUpWithSteadyChanges(t *testing.T) {
	stage.Run(t, 10*time.Minute, "While a seat is booked every 15 ms, a watcher is neither flooded nor left behind.", func(ctx context.Context, o *stage.Office) {
		w := watch(ctx, o, "hamlet")
		w.expectCurrent(missed("the seat map of an empty show"))
		client := o.Client()
		var confirmed []time.Time
		for n := range theater.House {
			_, err := client.Book(ctx, "hamlet", fmt.Sprint("customer-", n), 0)
			o.Need(err, story.Failure{Happened: "A valid booking failed.", Lesson: "The error above comes from your grain or from the cluster."})
			confirmed = append(confirmed, time.Now())
			testkit.Advance(15 * time.Millisecond)
			w.expectOpen()
			if seen := w.taken(); seen < len(confirmed) && time.Since(confirmed[seen]) > lag {
				o.Fatal(story.Failure{Happened: "The watcher has not seen a booking that is more than a second old.", Got: fmt.Sprint(seen, " seats taken"), Want: fmt.Sprint("nearly ", n+1),
					Lesson: "Changes may never pause. Can new ones keep postponing the update?", Read: "keeping-up-with-a-rush"})
			}
		}
		w.expectCurrent(story.Failure{Happened: "The watcher missed the last changes.", Lesson: "You may skip seat maps, but not the last one.", Read: "keeping-up-with-a-rush"})
	})
}

func TestCrowd_SurvivesKills(t *testing.T) {
	stage.Run(t, 10*time.Minute, "The lab's crowd loses no seats and no money while members are killed.", func(ctx context.Context, o *stage.Office) {
		o.NeedWallet()
		o.Payments.Latency = 300 * time.Millisecond
		o.Payments.Quiet()
		client := o.Client()
		var customers sync.WaitGroup
		failures := make([]error, 240)
		for n := range failures {
			customers.Go(func() { failures[n] = client.Visit(ctx, n, []string{"hamlet", "tosca"}) })
			testkit.Advance(100 * time.Millisecond)
			switch member := n / 120; n % 120 {
			case 40:
				o.Kill(member)
			case 90:
				o.Revive(member)
			}
		}
		customers.Wait()
		for _, err := range failures {
			// If a kill interrupts a Buy that waits for its payment, the reply is lost for good. The audit checks the outcome.
			if !errors.Is(err, actor.ErrUnknownOutcome) {
				o.Need(err, story.Failure{Happened: "A customer retried for a minute, and never got an answer.", Lesson: "The error above comes from your grain or from the cluster."})
			}
		}
		o.Wait(15 * time.Second)
		var audit crowd.Report
		if stage.Await(func() bool {
			var err error
			audit, err = client.Audit(ctx, o.Payments.Charged())
			o.Need(err, story.Failure{Happened: "The audit could not read the seats and the wallets.", Lesson: "The error above comes from your grain or from the cluster."})
			return len(audit.Findings) == 0
		}) {
			return
		}
		o.Fatal(auditFailure(o, audit.Findings))
	})
}

// auditFailure reports one of the findings, preferably about a customer who was charged twice. It names
// the customer's wallet, so that the trace opens on that wallet's steps.
func auditFailure(o *stage.Office, findings []string) story.Failure {
	f := story.Failure{Happened: "The audit failed.", Got: findings[0], Want: "every seat and every cent accounted for",
		Lesson: "Run the earlier stages again. Their traces are much shorter, and one of them probably shows the same bug.", Read: "running-the-lab"}
	began := time.Date(2000, time.January, 1, 0, 0, 0, 0, time.UTC) // as every synctest bubble does
	for i, finding := range findings {
		customer, _, ok := strings.Cut(finding, " paid ")
		if !ok {
			continue
		}
		happened := "The audit of Wallet/" + customer + " failed."
		charges := slices.DeleteFunc(o.Payments.Attempts(customer), func(a stage.Attempt) bool { return !a.Took() })
		if len(charges) > 1 { // each customer buys one seat
			f.Happened = fmt.Sprintf("%s The card was charged at %.3fs with the key %q, and again at %.3fs with the key %q.", happened,
				charges[0].At.Sub(began).Seconds(), charges[0].Key, charges[1].At.Sub(began).Seconds(), charges[1].Key)
			f.Got, f.Misconception = finding, "crashes-are-rare"
			f.Lesson = "One purchase was charged twice, and the provider could not recognize the second charge as a repeat. The Payments stage shows a shorter trace."
			break
		}
		if i == 0 {
			f.Happened = happened
		}
	}
	return f
}
