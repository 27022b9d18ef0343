package rush_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/stage"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestBook_SurvivesOpeningNight(t *testing.T) {
	stage.Run(t, 10*time.Minute, "1,000 customers arrive within two seconds, and each gets an answer within a second.", func(ctx context.Context, o *stage.Office) {
		o.OK(o.At("tosca").Book("ann", 0))
		o.Expect(stage.Empty, story.Failure{Happened: "A new show has seats that are taken.", Lesson: "The rules of the Start stage still apply. Run its tests for the details."})
		o.Store.Slow(10 * time.Millisecond)
		o.Note("", "a commit takes 10 ms")
		var booked, soldOut, shed, late atomic.Int32
		var told sync.Map // seat numbers by customer
		var other atomic.Pointer[error]
		var customers sync.WaitGroup
		for n := range 1000 {
			customers.Go(func() {
				ctx, cancel := context.WithTimeout(ctx, time.Second)
				defer cancel()
				customer := fmt.Sprint("customer-", n)
				seat, err := theater.NewShowGrainClient(o.Node(), "hamlet").Book(ctx, &theater.Order{Customer: customer}, cluster.WithIdempotencyKey(customer))
				switch {
				case err == nil:
					booked.Add(1)
					told.Store(customer, seat.GetNumber())
				case status.Code(err) == codes.FailedPrecondition:
					soldOut.Add(1)
				case errors.Is(err, actor.ErrOverloaded):
					shed.Add(1)
				case errors.Is(err, context.DeadlineExceeded):
					late.Add(1)
				default:
					other.Store(&err)
				}
			})
			testkit.Advance(2 * time.Millisecond)
		}
		customers.Wait()
		if err := other.Load(); err != nil {
			o.Need(*err, story.Failure{Happened: "A booking failed, and not because the show was sold out or busy.", Lesson: "The error above comes from your grain or from the cluster."})
		}
		const format = "%d booked, %d sold out, %d rejected as overloaded, %d timed out"
		f := story.Failure{Happened: "The show could not keep up.", Read: "serving-the-crowd",
			Got: fmt.Sprintf(format, booked.Load(), soldOut.Load(), shed.Load(), late.Load()), Want: fmt.Sprintf(format, theater.House, 1000-theater.House, 0, 0)}
		commits := o.Store.Commits(theater.ShowGrainID("hamlet"))
		o.Note("", "the show answered %d requests with %d commits", booked.Load()+soldOut.Load(), commits)
		switch answered := int(booked.Load() + soldOut.Load()); {
		case answered == 1000:
			f.Happened, f.Lesson = "The show kept up, but didn't hand out each of its seats once.", "The rules of the Start stage still apply. Run its tests for the details."
		case commits < min(answered, theater.House)/2:
			f.Lesson = "The show does share its commits. What else does it wait for while it handles a booking?"
		case shed.Load() == 0:
			f.Misconception, f.Lesson = "a-longer-queue-helps", "No request was rejected, but a queue only delays work. It doesn't make the show faster."
		default:
			f.Misconception, f.Lesson = "one-commit-per-request", "500 requests arrive per second. How many commits can one show make in that time?"
		}
		if f.Got != f.Want {
			o.Fatal(f)
		}
		o.Crash(time.Second)
		kept := 0
		for _, seat := range o.SeatMap().GetTaken() {
			if number, _ := told.Load(seat.GetCustomer()); number == seat.GetNumber() {
				kept++
			}
		}
		if kept != theater.House {
			o.Fatal(story.Failure{Happened: "After a crash, the seat map doesn't match what the customers were told.", Got: fmt.Sprint(kept, " seats as confirmed"), Want: theater.House,
				Lesson: "However busy the show is, a booking must be in the store before it is confirmed.", Read: "serving-the-crowd"})
		}
	})
}

func TestBuy_SlowCardDelaysNobodyElse(t *testing.T) {
	stage.Run(t, 10*time.Minute, "Sixteen slow cards, of three seconds each, are all charged within ten seconds.", func(ctx context.Context, o *stage.Office) {
		const cards = 16
		client := o.Client()
		for seat := int32(1); seat <= cards; seat++ {
			_, err := client.Book(ctx, "hamlet", fmt.Sprint("customer-", seat), seat)
			o.Need(err, story.Failure{Happened: "A valid booking failed.", Lesson: "The error above comes from your grain or from the cluster."})
		}
		for seat := int32(1); seat <= cards; seat++ {
			o.Click(fmt.Sprint("customer-", seat), seat, payments.Slow)
		}
		o.Wait(10 * time.Second)
		if charged, attempts := len(o.Payments.Charged()), o.Payments.Attempts(""); charged < cards {
			waited := len(attempts) > 1 && attempts[len(attempts)-1].At.Sub(attempts[0].At) >= 3*time.Second
			o.Fatal(story.Failure{Misconception: "the-provider-is-fast", Happened: "Some customers' cards have not been charged yet.", Got: fmt.Sprint(charged, " cards charged"), Want: cards,
				Lesson: "A grain handles one message at a time. Which grain is waiting for the provider, and which callers are waiting for that grain?", Read: "slow-cards",
			}.If(waited))
		}
		sold := 0
		for _, seat := range o.SeatMap().GetTaken() {
			if seat.GetStatus() == theater.Status_SOLD && o.Payments.Charged()[seat.GetCustomer()] == theater.Price {
				sold++
			}
		}
		if sold < cards {
			o.Fatal(story.Failure{Happened: "Every card was charged, but not every purchase has ended with one charge and a sold seat.", Got: fmt.Sprint(sold, " purchases"), Want: cards,
				Lesson: "Each one needs only three seconds of the provider's time.", Read: "slow-cards"})
		}
	})
}

func TestBook_DoesNotWaitForBusyWallet(t *testing.T) {
	stage.Run(t, 10*time.Minute, "While one customer's slow cards are being charged, the show answers others within a second.", func(_ context.Context, o *stage.Office) {
		o.OK(o.Book("ann", 1), o.Book("ann", 2))
		for seat := int32(1); seat <= 2; seat++ {
			o.Click("ann", seat, payments.Slow)
			o.Wait(500 * time.Millisecond)
			booking := o.Book("bob", 0)
			if o.OK(booking); booking.End-booking.Start > time.Second {
				o.Fatal(story.Failure{Happened: "Bob's booking had to wait for Ann's card.", Got: (booking.End - booking.Start).Round(time.Millisecond), Want: "at most 1s",
					Lesson: "A show that waits for the provider, or for a grain that does, serves no other request in the meantime.", Read: "slow-cards"})
			}
		}
	})
}

func TestBuy_SlowCardsShareNoQueue(t *testing.T) {
	stage.Run(t, 10*time.Minute, "512 customers buy at once with slow cards, eight at each show, and none waits for another.", func(ctx context.Context, o *stage.Office) {
		const shows, perShow, cardTime, ownTime = 64, 8, 3 * time.Second, 3 * time.Second
		o.Payments.Quiet()
		client, r := o.Client(), rand.New(rand.NewPCG(1, 1))
		var purchases []stage.Purchase
		for show := range shows {
			for _, seat := range r.Perm(theater.House)[:perShow] {
				p := stage.Purchase{Show: fmt.Sprint("show-", show+1), Seat: int32(seat + 1), Card: payments.Slow} //nolint:gosec // at most House
				p.Customer = fmt.Sprintf("customer-%d-%x", len(purchases)+1, r.Uint32())                           // consecutive names would hash too evenly
				_, err := client.Book(ctx, p.Show, p.Customer, p.Seat)
				o.Need(err, story.Failure{Happened: "A valid booking failed.", Lesson: "The error above comes from your grain or from the cluster."})
				purchases = append(purchases, p)
			}
		}
		began := time.Now()
		var customers sync.WaitGroup
		defer customers.Wait()
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		for _, p := range purchases {
			customers.Go(func() { _ = client.Buy(ctx, p.Show, p.Customer, p.Seat, p.Card) }) // the seat map has the outcome
		}
		o.Note("", "%d customers buy their seats, with cards that take %v", len(purchases), cardTime)
		o.Wait(ownTime + cardTime)

		asked := map[string]time.Duration{} // when the provider was first asked, by customer
		for _, a := range slices.Backward(o.Payments.Attempts("")) {
			asked[a.Customer] = a.At.Sub(began)
		}
		late := slices.DeleteFunc(slices.Clone(purchases), func(p stage.Purchase) bool {
			after, ok := asked[p.Customer]
			return ok && after <= ownTime
		})
		if prompt := len(purchases) - len(late); len(late) > 0 {
			o.Fatal(story.Failure{Misconception: "a-pool-is-big-enough", Read: "slow-cards",
				Happened: fmt.Sprintf("%d cards reached the provider only after others had been charged, or not at all.", len(late)),
				Got:      fmt.Sprintf("%d charges begun within %v", prompt, ownTime), Want: len(purchases),
				Lesson: "What do these purchases share with other customers' purchases? " +
					"A pool of grains, a lock or a limit on calls makes one card wait for another, however large it is.",
				Otherwise: "Without faults, a purchase may take three seconds plus the provider's time.",
			}.If(prompt > 0))
		}
		for show := range slices.Chunk(purchases, perShow) {
			at := o.At(show[0].Show)
			sold := slices.DeleteFunc(slices.Clone(at.SeatMap().GetTaken()), func(s *theater.Seat) bool {
				return s.GetStatus() != theater.Status_SOLD || o.Payments.Charged()[s.GetCustomer()] != theater.Price
			})
			if len(sold) != perShow {
				o.Fatal(story.Failure{Happened: "Not every purchase at " + show[0].Show + " has ended with one charge and a sold seat: " + at.Seats() + ".",
					Got: fmt.Sprint(len(sold), " purchases"), Want: perShow,
					Lesson: "Without faults, a purchase may take three seconds plus the provider's time.", Read: "slow-cards"})
			}
		}
	})
}
