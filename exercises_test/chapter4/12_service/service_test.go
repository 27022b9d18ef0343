package service_test

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	service "github.com/protocluster/workshop/chapters/chapter4/12_service"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/internal/trace"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Start reading here. Customers book 3 seats for Hamlet and then 1, which leaves all but 4 free.
func TestShow_SellsSeats(t *testing.T) {
	story.Bubble(t, "Any client with the .proto file and the gateway's address can book seats.", func(t *testing.T, s *story.Story) {
		o := open(t, s)
		sells := story.Failure{Happened: "Two bookings were made, followed by a call to Free.", Lesson: "A booking reduces the number of free seats for every caller.", Read: "implementing-the-grain"}
		o.books("hamlet", 3, house-3, sells)
		o.books("hamlet", 1, house-4, sells)
		o.frees("hamlet", house-4, sells)
	})
}

const house = int32(service.House)

func TestShow_HasItsOwnSeats(t *testing.T) {
	story.Bubble(t, "Each show has its own seats.", func(t *testing.T, s *story.Story) {
		o := open(t, s)
		own := story.Failure{
			Misconception: "one-for-all",
			Happened:      "Seats had been booked for other shows.",
			Lesson: "Each show must start with a full house. Check that the function passed to NewShowKind returns a new value on " +
				"every call.",
			Otherwise: "Each show must start with a full house, and Book must return the number of seats that remain.",
			Read:      "implementing-the-grain",
		}
		for i := range 6 { // enough shows to use both members
			o.books(fmt.Sprint("evening ", i), 10, house-10, own.If(i > 0))
		}
		o.frees("evening 0", house-10, own)
	})
}

func TestBook_RejectsOverbooking(t *testing.T) {
	story.Bubble(t, "Booking more seats than are free fails and books none.", func(t *testing.T, s *story.Story) {
		o := open(t, s)
		o.books("hamlet", house-2, 2, story.Failure{
			Happened: "All seats but two were booked.",
			Lesson:   "The booking is valid, so Book must subtract its seats and return the number that remain.",
			Read:     "implementing-the-grain",
		})
		free, err := o.book("hamlet", 3)
		if err == nil {
			s.Fatal(story.Failure{Happened: "A booking for three seats succeeded with only two free.", Got: fmt.Sprint(free, " free seats"), Want: codes.FailedPrecondition,
				Lesson: "Check that there are enough free seats before you book them.", Read: "rejecting-a-booking"})
		}
		if code := status.Code(err); code != codes.FailedPrecondition {
			s.Fatal(story.Failure{
				Misconception: "an-error-is-an-error",
				Happened:      "A client tried to book three seats with only two free.",
				Got:           fmt.Sprintf("%s: %s", code, status.Convert(err).Message()), Want: codes.FailedPrecondition,
				Lesson: "Programs check the status code, not the message. A plain error arrives as Unknown, the same " +
					"code as when a member crashes in the middle of a call.",
				Otherwise: "A booking for more seats than are free must fail with the code FailedPrecondition.",
				Read:      "rejecting-a-booking",
			}.If(code == codes.Unknown))
		}
		none := story.Failure{
			Misconception: "an-error-takes-it-back",
			Happened:      "A booking for three seats was rejected because only two were free.",
			Lesson: "A rejected booking must leave the free seats unchanged. Check that you validate the request before you " +
				"modify the state.",
			Read: "rejecting-a-booking",
		}
		o.frees("hamlet", 2, none)
		if free, err := o.book("hamlet", math.MaxInt32); status.Code(err) != codes.FailedPrecondition {
			s.Fatal(story.Failure{
				Misconception: "a-sum-has-room",
				Happened:      fmt.Sprintf("Two seats were free, and a client tried to book %d.", math.MaxInt32),
				Got:           fmt.Sprintf("%s, %d free seats", status.Code(err), free), Want: codes.FailedPrecondition,
				Lesson: "Adding to a large int32 overflows to a negative number, which passes the check. Compare the " +
					"request with the number of free seats instead.",
				Otherwise: "A booking for more seats than are free must fail with the code FailedPrecondition.",
				Read:      "rejecting-a-booking",
			}.If(err == nil))
		}
		o.books("hamlet", 2, 0, none)
	})
}

func TestBook_RequiresAtLeastOneSeat(t *testing.T) {
	story.Bubble(t, "A booking must be for at least one seat.", func(t *testing.T, s *story.Story) {
		o := open(t, s)
		o.books("hamlet", 1, house-1, story.Failure{
			Happened: "One seat was booked.",
			Lesson:   "The booking is valid, so Book must subtract its seats and return the number that remain.",
			Read:     "rejecting-a-booking",
		})
		for _, seats := range []int32{0, -5} {
			free, err := o.book("hamlet", seats)
			if err == nil {
				s.Fatal(story.Failure{
					Misconception: "callers-mean-well",
					Happened:      fmt.Sprintf("A booking for %d seats succeeded.", seats), Got: fmt.Sprint(free, " free seats"), Want: codes.InvalidArgument,
					Lesson: "Any program can call through the gateway, so validate your input. An int32 can be zero or negative.",
					Read:   "rejecting-a-booking",
				})
			}
			if code := status.Code(err); code != codes.InvalidArgument {
				s.Fatal(story.Failure{
					Misconception: "an-error-is-an-error",
					Happened:      fmt.Sprintf("A client tried to book %d seats.", seats),
					Got:           fmt.Sprintf("%s: %s", code, status.Convert(err).Message()), Want: codes.InvalidArgument,
					Lesson: "Programs check the status code, not the message. InvalidArgument means that the same call can " +
						"never succeed.",
					Otherwise: "A booking for fewer than one seat must fail with the code InvalidArgument.",
					Read:      "rejecting-a-booking",
				}.If(code == codes.Unknown))
			}
		}
		o.frees("hamlet", house-1, story.Failure{Happened: "Two bookings were rejected.", Lesson: "A rejected booking must not change the state.", Read: "rejecting-a-booking"})
	})
}

func TestBook_IsNotRetried(t *testing.T) {
	story.Bubble(t, "A booking whose reply is lost is not retried.", func(t *testing.T, s *story.Story) {
		o := open(t, s)
		o.books("hamlet", 1, house-1, story.Failure{
			Happened: "One seat was booked.",
			Lesson:   "The booking is valid, so Book must subtract its seats and return the number that remain.",
			Read:     "implementing-the-grain",
		})
		s.NoteAs(trace.Event{Text: "the network will drop the next reply"}, "network", "will drop the next reply")
		o.loseReply()
		_, err := o.book("hamlet", 3)
		free, _ := o.free("hamlet")
		if free != house-4 || status.Code(err) != codes.Unknown {
			s.Fatal(story.Failure{
				Misconception: "all-can-be-repeated",
				Happened:      "Four seats were booked in two calls. The reply to the second call was lost.",
				Got:           fmt.Sprintf("%s for the caller, and %d free seats", status.Code(err), free), Want: fmt.Sprintf("%s, and %d", codes.Unknown, house-4),
				Lesson: "Setting idempotency_level declares that a method is safe to execute twice. The cluster relies on " +
					"that, and retries it.",
				Otherwise: "If the reply to Book is lost, the booking must have been executed once, and the caller must get the code " +
					"Unknown.",
				Read: "idempotency",
			}.If(free < house-4))
		}
	})
}

func TestFree_IsRetried(t *testing.T) {
	story.Bubble(t, "A call to Free whose reply is lost is retried transparently.", func(t *testing.T, s *story.Story) {
		o := open(t, s)
		o.books("hamlet", 1, house-1, story.Failure{
			Happened: "One seat was booked.",
			Lesson:   "The booking is valid, so Book must subtract its seats and return the number that remain.",
			Read:     "implementing-the-grain",
		})
		s.NoteAs(trace.Event{Text: "the network will drop the next reply"}, "network", "will drop the next reply")
		o.loseReply()
		free, err := o.free("hamlet")
		if err != nil || free != house-1 {
			s.Fatal(story.Failure{
				Misconception: "nothing-can-be-repeated",
				Happened:      "The reply to a call to Free was lost.",
				Got:           fmt.Sprintf("%s, %d free seats", status.Code(err), free), Want: fmt.Sprintf("%s, %d", codes.OK, house-1),
				Lesson: "The cluster can't know that Free has no side effects. Unless you declare that, it won't retry the call.", Read: "idempotency",
				Otherwise: "The retried call must return the number of free seats, and change nothing.",
			}.If(err != nil))
		}
	})
}

func TestBook_PropagatesDeadline(t *testing.T) {
	story.Bubble(t, "Book returns at its caller's deadline.", func(t *testing.T, s *story.Story) {
		o := open(t, s)
		o.books("hamlet", 1, house-1, story.Failure{
			Happened: "One seat was booked.",
			Lesson:   "The booking is valid, so Book must subtract its seats and return the number that remain.",
			Read:     "implementing-the-grain",
		})
		s.NoteAs(trace.Event{Text: "a member will take 3s for the next call"}, "member", "will take 3s for the next call")
		slow := func(int) { time.Sleep(3 * time.Second) }
		o.after.Store(&slow)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		begin := time.Now()
		_, err := service.Book(ctx, o.conn, "hamlet", 1)
		took := time.Since(begin)
		o.noted("Book(hamlet, 1) with a 1s timeout", 0, err)
		if took > time.Second || status.Code(err) != codes.DeadlineExceeded {
			s.Fatal(story.Failure{
				Misconception: "a-context-of-its-own",
				Happened:      "The show took 3s, and the caller had a 1s timeout.",
				Got:           fmt.Sprintf("%s after %v", status.Code(err), took), Want: fmt.Sprintf("%s after 1s", codes.DeadlineExceeded),
				Lesson: "Derive the call's context from the caller's. gRPC then propagates the deadline to the gateway, and " +
					"the gateway to the show.",
				Otherwise: "The call must end at the caller's deadline, with the code DeadlineExceeded.",
				Read:      "calling-the-service",
			}.If(took > time.Second))
		}
	})
}

func TestBook_PreservesMetadata(t *testing.T) {
	story.Bubble(t, "The caller's metadata reaches the gateway along with the show's identity.", func(t *testing.T, s *story.Story) {
		o := open(t, s)
		conn := &recordingConn{ClientConnInterface: o.conn}
		free, err := service.Book(metadata.AppendToOutgoingContext(o.within(), "authorization", "Bearer box-office"), conn, "hamlet", 1)
		o.noted("Book(hamlet, 1), with a token", free, err)
		s.Need(err, story.Failure{
			Happened: "An authenticated caller booked one seat.",
			Lesson:   "The booking is valid, so Book must subtract its seats and return the number that remain.",
			Read:     "calling-the-service",
		})
		if got := conn.sent.Get("authorization"); len(got) != 1 || got[0] != "Bearer box-office" {
			s.Fatal(story.Failure{
				Misconception: "the-first-to-speak",
				Happened:      "The caller's context had an authorization token in its metadata.", Got: fmt.Sprint("metadata sent: ", conn.sent), Want: "the token as well",
				Lesson: "Append to the existing metadata instead of replacing it. A gateway that requires a token would reject this call.", Read: "calling-the-service",
			})
		}
	})
}

func TestShow_SellsEachSeatOnce(t *testing.T) {
	story.Seeds(t, 5, "In a random sequence of bookings, no seat is sold twice and none is lost.", func(t *testing.T, s *story.Story, r *rand.Rand) {
		o := open(t, s)
		free := map[string]int32{}
		for range 40 {
			show, seats := fmt.Sprint("evening ", r.IntN(3)), int32(1+r.IntN(30))
			if _, known := free[show]; !known {
				free[show] = house
			}
			if seats <= free[show] {
				free[show] -= seats
				o.books(show, seats, free[show], story.Failure{Happened: "There were enough free seats.", Lesson: "Each booking must subtract exactly its seats from its own show.", Read: "implementing-the-grain"})
				continue
			}
			if left, err := o.book(show, seats); err == nil {
				s.Fatal(story.Failure{Happened: fmt.Sprintf("%d seats were free, and a booking for %d succeeded.", free[show], seats), Got: fmt.Sprint(left, " free seats"),
					Want: codes.FailedPrecondition, Lesson: "Check that there are enough free seats before you book them.", Read: "rejecting-a-booking"})
			}
		}
	})
}

// Limitation: a show's state is not persisted.
func TestLimitation_CrashLosesBookings(t *testing.T) {
	story.Bubble(t, "A show loses its bookings when its member crashes.", func(t *testing.T, s *story.Story) {
		o := open(t, s)
		f := story.Failure{
			Happened: "One seat was booked.",
			Lesson:   "The booking is valid, so Book must subtract its seats and return the number that remain.",
			Read:     "implementing-the-grain",
		}
		o.books("hamlet", 1, house-1, f)
		o.cluster.Kill(o.cluster.NodeOf(o.cluster.Node(members), cluster.Identity{Kind: o.kind.Name, Identity: "hamlet"}))
		s.NoteAs(trace.Event{Text: "a member crashes"}, "member", "crashes")
		_, _ = o.free("hamlet")
	})
}
