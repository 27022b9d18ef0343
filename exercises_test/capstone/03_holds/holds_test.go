package holds_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/chapters/capstone/crowd"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/stage"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

func TestHold_Expires(t *testing.T) {
	stage.Run(t, 10*time.Minute, "An unpaid seat is held for ten minutes, and is then free again.", func(_ context.Context, o *stage.Office) {
		o.OK(o.Book("ann", 7))
		o.Wait(9*time.Minute + 59*time.Second)
		o.Expect("7 HELD ann", story.Failure{Happened: "The hold ended early.", Lesson: "A hold must last for env.HoldFor.", Read: "ending-a-hold"})
		o.Wait(4 * time.Second)
		if got := o.Seats(); got != stage.Empty {
			f := story.Failure{Misconception: "customers-come-back", Happened: "Ann never paid, and her seat is still held.",
				Lesson: "No request will arrive to end this hold. The show has to arrange for one.", Read: "ending-a-hold"}
			if o.Store.Scheduled(theater.ShowGrainID("hamlet")) {
				f.Misconception, f.Lesson = "", "The show did schedule something. Either it is not due yet, or its handler left the seat as it was."
			}
			f.Got, f.Want = got, stage.Empty
			o.Fatal(f)
		}
		o.Rejected(o.Buy("ann", 7, "4242"), codes.FailedPrecondition, story.Failure{Happened: "Ann bought the seat after her hold had ended.",
			Lesson: "Buy must agree with the seat map, which shows the seat as free.", Read: "ending-a-hold"})
		o.OK(o.Book("bob", 7))
	})
}

func TestHold_EndsForEveryRequest(t *testing.T) {
	stage.Run(t, 30*time.Second, "Whichever request comes first after a hold has ended, it finds the seat free.", func(_ context.Context, o *stage.Office) {
		tosca, carmen := o.At("tosca"), o.At("carmen")
		o.OK(tosca.Book("ann", 7), carmen.Book("ann", 7), o.Book("ann", 0))
		o.Wait(20 * time.Second)
		o.OK(o.Book("cy", 0))
		o.Wait(14 * time.Second) // without reading a seat map, which might be what ends the holds
		c := o.Book("bob", 0)
		if o.OK(c); c.Seat().GetNumber() != 1 {
			f := story.Failure{Misconception: "seats-fill-in-order", Got: c.Answer(), Want: "1 HELD bob", Read: "ending-a-hold",
				Happened: "Ann's hold of 30 seconds on seat 1 has ended, but Bob asked for any seat and got another.",
				Lesson:   "An order for seat 0 gets the free seat with the lowest number, even if that seat was held before."}
			seats := o.Seats()
			o.Note("", "the seat map of hamlet: %s", seats)
			o.Fatal(f.If(!strings.Contains(seats, "ann")))
		}
		f := story.Failure{Happened: "Ann's hold of 30 seconds has ended, but she could still buy the seat.",
			Lesson: "A hold must end on time, whether or not anyone has read the seat map.", Read: "ending-a-hold"}
		o.Rejected(carmen.Buy("ann", 7, "4242"), codes.FailedPrecondition, f)
		f.Happened = "Ann's hold of 30 seconds has ended, but Bob could not book the seat."
		o.Need(tosca.Book("bob", 7).Err, f)
	})
}

func TestHold_EndsOnItsOwnTime(t *testing.T) {
	stage.Run(t, 30*time.Second, "Each of several holds ends 30 seconds after it began, even across a crash.", func(_ context.Context, o *stage.Office) {
		tosca := o.At("tosca")
		o.OK(o.Book("ann", 0), tosca.Book("ann", 1))
		o.Wait(10 * time.Second)
		o.OK(o.Book("ann", 2))
		second := time.Now()
		o.Rejected(o.Book("bob", 1), codes.FailedPrecondition, story.Failure{Happened: "Bob booked the seat that Ann holds.", Lesson: "A hold must last for env.HoldFor.", Read: "ending-a-hold"})
		o.Wait(10 * time.Second)
		o.OK(o.Book("bob", 3))
		o.Wait(13 * time.Second)
		f := story.Failure{Happened: "Only the holds on seat 1 are more than 30 seconds old.", Lesson: "Every hold has its own end, which is env.HoldFor after its booking.", Read: "ending-a-hold"}
		tosca.Expect(stage.Empty, f)
		o.Expect("2 HELD ann, 3 HELD bob", f)
		o.Crash(0)
		o.Wait(time.Until(second.Add(36 * time.Second)).Round(time.Second))
		f.Happened, f.Lesson = "After the crash, only the hold on seat 3 is less than 30 seconds old.", "A crash must neither extend a hold nor end it. What does the store know about when it ends?"
		o.Expect("3 HELD bob", f)
	})
}

func TestHold_DoesNotExpireAfterPurchase(t *testing.T) {
	stage.Run(t, 30*time.Second, "A seat that was paid for stays sold.", func(_ context.Context, o *stage.Office) {
		o.OK(o.Book("ann", 7), o.Buy("ann", 7, "4242"))
		o.Wait(25 * time.Second)
		o.Expect("7 SOLD ann", story.Failure{Happened: "Ann paid, but the seat is not hers.", Lesson: "The rules of the Start stage still apply. Run its tests for the details."})
		o.Wait(35 * time.Second)
		o.Expect("7 SOLD ann", story.Failure{Misconception: "an-expiry-always-applies", Happened: "Ann paid in time, but lost her seat when the hold would have ended.",
			Lesson: "A delayed message describes the past. Does it still apply when it arrives?", Read: "stale-messages"})
	})
}

// rebook has a customer lose a hold of 30 seconds to a declined card, calls meanwhile, and has Ann
// book the seat again. It reports whether Ann's hold outlasts the time at which the first would have ended.
func rebook(o *stage.Office, first string, meanwhile func()) bool {
	began := time.Now()
	o.OK(o.Book(first, 7))
	o.Decline(first, 7, story.Failure{})
	o.Expect(stage.Empty, story.Failure{Happened: "The declined card didn't free the seat.", Lesson: "The rules of the Start stage still apply. Run its tests for the details."})
	meanwhile()
	o.Wait(time.Until(began.Add(20 * time.Second)).Round(time.Second))
	o.OK(o.Book("ann", 7))
	o.Wait(8 * time.Second)
	o.Expect("7 HELD ann", story.Failure{Happened: "Ann's hold ended after less than 8 of its 30 seconds.", Lesson: "A hold must last for env.HoldFor.", Read: "ending-a-hold"})
	o.Wait(12 * time.Second)
	return strings.Contains(o.Seats(), "7 HELD ann")
}

func TestHold_OutlastsEarlierHold(t *testing.T) {
	stage.Run(t, 30*time.Second, "Each hold gets its full time, here 30 seconds.", func(_ context.Context, o *stage.Office) {
		if tosca := o.At("tosca"); !rebook(tosca, "bob", func() {}) {
			tosca.Expect("7 HELD ann", story.Failure{Happened: "Ann's hold ended when Bob's earlier hold would have.",
				Lesson: "The end of a hold was scheduled before the seat changed hands. Which hold does it belong to?", Read: "stale-messages"})
		}
		if !rebook(o, "ann", func() {}) {
			o.Expect("7 HELD ann", story.Failure{Misconception: "the-customer-identifies-the-hold", Happened: "Ann's second hold ended when her first would have.",
				Lesson: "The seat, the status and the customer are all the same as before. How can the show distinguish the two holds?", Read: "stale-messages"})
		}
	})
}

func TestHold_OutlastsHoldFromBeforeRestart(t *testing.T) {
	stage.Run(t, 30*time.Second, "A hold gets its full 30 seconds, even if the show was restarted since an earlier one.", func(_ context.Context, o *stage.Office) {
		otherwiseRight := rebook(o.At("tosca"), "ann", func() {})
		if !rebook(o, "ann", func() { o.Restart(time.Second) }) {
			o.Expect("7 HELD ann", story.Failure{Misconception: "a-counter-needs-no-saving", Happened: "Ann's second hold ended when her first would have.",
				Lesson: "The show can distinguish the two holds, unless it restarts between them. What does it forget?", Read: "stale-messages"}.If(otherwiseRight))
		}
	})
}

func TestHold_ExpiresDespiteAnyFault(t *testing.T) {
	stage.Explore(t, stage.Scenario{
		Claim: "A hold ends, whatever happens to the member that granted it.", HoldFor: 3 * time.Second,
		Run: func(ctx context.Context, c *crowd.Client, _ bool) error {
			if _, err := c.Book(ctx, "hamlet", "ann", 7); status.Code(err) != codes.FailedPrecondition { // a retry may find the seat taken
				return err
			}
			return nil
		},
		Check: func(r stage.Result) *story.Failure {
			if r.Seats == stage.Empty {
				return nil
			}
			return new(story.Failure{Misconception: "a-timer-is-enough", Happened: "Long after a hold of 3 seconds, the seat map is: " + r.Seats + ".",
				Lesson: "The hold ends unless there is a fault. The hold is in the store, but is whatever ends it in the store too?", Read: "ending-a-hold"}.If(r.Faulty))
		},
	})
}

func TestHold_SurvivesRandomCustomers(t *testing.T) {
	stage.Random(t, stage.Workload{Claim: "Random customers book, buy and abandon seats, and every hold lasts as long as it should.", Seeds: 4, Read: "the-invariant"})
}
