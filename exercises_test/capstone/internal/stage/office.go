// Package stage runs the learner's box office for the capstone's tests, which see it only
// through its API.
package stage

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/chapters/capstone/boxoffice"
	"github.com/protocluster/workshop/chapters/capstone/crowd"
	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/chapters/todo"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// An Office is a running box office. Its methods record each call in the story, and use the
// show "hamlet" unless they take another.
type Office struct {
	*story.Story

	Cluster  *testkit.Cluster // two members, numbered 0 and 1
	Node     *cluster.Cluster // a client of the cluster
	Client   *crowd.Client    // calls through Node
	Store    *memory.Store
	Payments *payments.Fake

	t     *testing.T
	kinds func() []cluster.Kind
}

// Run calls f in virtual time with a new box office, which holds seats for holdFor.
func Run(t *testing.T, holdFor time.Duration, claim string, f func(ctx context.Context, o *Office)) {
	t.Helper()
	story.Bubble(t, claim, func(t *testing.T, s *story.Story) {
		s.Untimed()
		o := &Office{Story: s, Store: memory.New(), Payments: new(payments.Fake), t: t}
		o.kinds = func() []cluster.Kind {
			return boxoffice.Kinds(theater.Env{Store: o.Store, Payments: o.Payments, HoldFor: holdFor})
		}
		needKinds(s, o.kinds())
		o.Client = newClient(func() *cluster.Cluster { return o.Node })
		o.start()
		defer func() { o.Cluster.Close() }()
		f(t.Context(), o)
	})
}

func needKinds(s *story.Story, kinds []cluster.Kind) {
	if len(kinds) == 0 {
		s.Need(s.Did("Kinds", todo.Error("6.1")), story.Failure{})
	}
}

// withMessages registers the learner's message types.
func withMessages() testkit.ClusterOption {
	return testkit.WithConfig(func(_ int, c *cluster.Config) *cluster.Config {
		c.Remote = c.Remote.With(remote.WithTypes(boxoffice.Messages()...))
		return c
	})
}

func newClient(node func() *cluster.Cluster) *crowd.Client {
	return crowd.New(func(ctx context.Context, method, identity, key string, request, reply proto.Message) error {
		kind, name, _ := strings.Cut(method, "/")
		got, err := grain.Call[proto.Message](ctx, grain.NewClient(node(), kind, identity), grain.Method{Name: name}, request,
			cluster.WithIdempotencyKey(key))
		if err == nil {
			proto.Merge(reply, got)
		}
		return err
	})
}

func (o *Office) start() {
	o.Cluster = testkit.NewCluster(o.t, 2, testkit.WithKinds(o.kinds()...), testkit.WithLookup(partition.New()), withMessages())
	o.Node = o.Cluster.AddClient().Cluster
}

// Restart shuts the cluster down gracefully, and starts a new one on the same store.
func (o *Office) Restart(downtime time.Duration) {
	o.Cluster.Leave(0)
	o.Cluster.Leave(1)
	o.Cluster.Close()
	testkit.Advance(downtime)
	o.start()
	o.Note("", "every member was restarted after %v", downtime)
}

// Wait advances the clock.
func (o *Office) Wait(d time.Duration) {
	testkit.Advance(d)
	o.Note("", "%v later", d)
}

// Book books a seat.
func (o *Office) Book(customer string, seat int32) error {
	_, err := o.Client.Book(o.t.Context(), "hamlet", customer, seat)
	o.Note("", "%s books seat %d: %v", customer, seat, status.Code(err))
	return err
}

// Buy buys a seat.
func (o *Office) Buy(customer string, seat int32, card string) error {
	err := o.Client.Buy(o.t.Context(), "hamlet", customer, seat, card)
	o.Note("", "%s buys seat %d with card %q: %v", customer, seat, card, status.Code(err))
	return err
}

// OK ends the test if a call that should succeed has failed.
func (o *Office) OK(err error) {
	o.Need(err, story.Failure{Happened: "A valid request failed.", Lesson: "The error above comes from your grain or from the cluster."})
}

// Rejected ends the test with f unless err has the given code.
func (o *Office) Rejected(err error, want codes.Code, f story.Failure) {
	if f.Got, f.Want = status.Code(err), want; f.Got == f.Want {
		return
	}
	if err != nil {
		f.Got, f.Misconception = err, ""
	}
	o.Fatal(f)
}

// Seats returns the seat map, in the format of [Describe].
func (o *Office) Seats() string {
	seats, err := o.Client.Seats(o.t.Context(), "hamlet")
	o.OK(err)
	return Describe(seats)
}

// Expect ends the test with f unless the seat map is as described.
func (o *Office) Expect(want string, f story.Failure) {
	if f.Got, f.Want = o.Seats(), want; f.Got != f.Want {
		o.Fatal(f)
	}
}

// Audit checks the seats and the money.
func (o *Office) Audit() crowd.Report {
	r, err := o.Client.Audit(o.t.Context(), o.Payments.Charged())
	o.OK(err)
	return r
}

// Balanced ends the test with f if the audit finds anything.
func (o *Office) Balanced(f story.Failure) {
	if r := o.Audit(); len(r.Findings) > 0 {
		f.Got, f.Want = r.Findings[0], "every seat and every cent accounted for"
		o.Fatal(f)
	}
}

// Empty describes a seat map in which no seat is taken.
const Empty = "every seat is free"

// Describe formats a seat map, as in "7 HELD ann, 8 SOLD bob".
func Describe(m *theater.SeatMap) string {
	var taken []string
	byNumber := func(a, b *theater.Seat) int { return cmp.Compare(a.GetNumber(), b.GetNumber()) }
	for _, s := range slices.SortedFunc(slices.Values(m.GetTaken()), byNumber) {
		if s.GetStatus() != theater.Status_FREE {
			taken = append(taken, fmt.Sprint(s.GetNumber(), " ", s.GetStatus(), " ", s.GetCustomer()))
		}
	}
	return cmp.Or(strings.Join(taken, ", "), Empty)
}
