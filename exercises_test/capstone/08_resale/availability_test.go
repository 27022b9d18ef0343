package resale_test

import (
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/chapters/capstone/market"
	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// unavailable is a show whose seat map can't be read for a while.
type unavailable struct {
	standIn

	until time.Time
}

func (u unavailable) Seats(ctx grain.Context, r *emptypb.Empty) (*theater.SeatMap, error) {
	if time.Now().Before(u.until) {
		return nil, status.Error(codes.Unavailable, "the seat map is unavailable")
	}
	return u.standIn.Seats(ctx, r)
}

func TestResale_OutlastsSeatMapOutage(t *testing.T) {
	const claim = "An offer that is repeated is accepted once the seat map can be read again."
	rehearse(t, claim)
	story.Bubble(t, claim, func(t *testing.T, s *story.Story) {
		s.Untimed()
		const outage = 20 * time.Second
		cards := new(payments.Fake)
		kinds := besideStandIn(yours, memory.New(), cards, unavailable{until: time.Now().Add(outage)})
		nodes := testkit.NewCluster(t, 0, testkit.WithLookup(partition.New()), withMessages(yours))
		defer testkit.Advance(time.Hour) // lets the service's sleeping goroutines end
		defer nodes.Close()
		member := nodes.New(cluster.WithKinds(kinds...))
		s.Need(member.Join(t.Context()), story.Failure{Happened: "A member with your kinds could not join."})
		c := market.NewClient(member.Cluster, "hamlet", cards)

		s.Note("", "the show's Seats fails for %v", outage)
		err := s.Did("ann offers seat 7, and retries with the same key", c.Offer(t.Context(), "ann", 7, price))
		if err == nil {
			return
		}
		f := story.Failure{Misconception: "an-error-is-forgotten", Happened: "Ann owns seat 7, but her Offer was never accepted.", Read: "the-rules",
			Lesson:    "Only a new key helped. A method's error is stored as the answer to the request's key, unless it wraps a temporary cause with %w.",
			Otherwise: "A failure to read the seat map says nothing about who owns the seat, so it must not decide the request."}
		if market.Rejected(err) {
			s.Need(err, f.If(false))
		}
		s.Need(err, f.If(s.Did("ann offers seat 7 with a new key", c.Offer(t.Context(), "ann", 7, price)) == nil))
	})
}
