package resale_test

import (
	"context"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/stage"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func pick[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

// randomRequest returns a request that the rules are likely to accept for t, or soon after.
func randomRequest(r *rand.Rand, t ticket) request {
	anyone, cents := pick(r, customers[:]...), pick[int64](r, price, price, price, 45_00)
	card := pick(r, good, good, payments.Declined, payments.Slow, payments.Flaky)
	if t.cents == 0 {
		return pick(r, offer(t.owner, cents), offer(t.owner, cents), offer(anyone, cents), buy(anyone, cents, card))
	}
	return pick(r, offer(anyone, cents), withdraw(t.owner), buy(anyone, cents, card), buy(anyone, t.cents, card), buy(anyone, t.cents, card))
}

// disrupt injects one fault or none, and returns when it is over.
func (d desk) disrupt(r *rand.Rand) {
	testkit.Advance(time.Duration(r.IntN(600)) * time.Millisecond)
	switch member := r.IntN(2); r.IntN(5) {
	case 0:
		d.Kill(member)
		testkit.Advance(3 * time.Second)
		d.Revive(member)
	case 1:
		d.Note("", "the provider times out for 3s")
		d.Payments.Fail("", pick(r, stage.LoseRequests, stage.LoseResponses))
		testkit.Advance(3 * time.Second)
		d.Payments.Fail("", stage.Working)
	case 2:
		d.Note("", "the store is down for 3s")
		d.Store.Down(nil)
		testkit.Advance(3 * time.Second)
		d.Store.Up()
	}
}

// round sends concurrent requests for each seat during a fault, and returns them with their answers.
func round(r *rand.Rand, desks []desk, tickets []ticket) [][3]request {
	requests := make([][3]request, len(desks))
	var senders sync.WaitGroup
	for i, d := range desks {
		for j := range requests[i] {
			request, delay := randomRequest(r, tickets[i]), pick(r, 0, 0, 200*time.Millisecond, time.Second)
			senders.Go(func() {
				<-time.After(delay)
				requests[i][j] = request.send(d.ctx, d.client(), d.seat)
			})
		}
	}
	desks[0].disrupt(r)
	senders.Wait()
	return requests
}

// settled waits until the requests' purchases have settled, and returns the ticket and the sales that led to it.
func (d desk) settled(before ticket, requests []request) (after ticket, sales []ticket) {
	for _, r := range requests {
		d.record(r)
	}
	if !eventually(func() (ok bool) {
		after = d.ticket()
		sales, ok = before.explain(requests, after)
		return ok
	}) {
		d.Fatal(story.Failure{Happened: "No order of the last three requests for " + d.String() + " explains their answers and the ticket. " +
			"Before them, " + before.String() + ".", Got: after, Want: "a settled ticket that follows from the rules", Read: "the-rules"})
	}
	return after, sales
}

func TestResale_KeepsRulesForRandomCustomers(t *testing.T) {
	const rounds = 10
	slow(t)
	yours.Seeds(t, 3, "Concurrent customers get answers, tickets and money as if they had taken turns.", func(ctx context.Context, o *stage.Office, r *rand.Rand) {
		o.Payments.Quiet()
		o.Payments.Latency = 300 * time.Millisecond
		d := newDesk(ctx, o)
		desks := []desk{d, d.sell("hamlet", 8), d.sell("tosca", 7)}
		tickets := []ticket{{owner: "ann"}, {owner: "ann"}, {owner: "ann"}}
		var want books
		for range rounds {
			for i, requests := range round(r, desks, tickets) {
				var sales []ticket
				tickets[i], sales = desks[i].settled(tickets[i], requests[:])
				want = want.with(sales...)
			}
			d.expect(outcome{tickets[0], want}, because("The money doesn't match the sales."))
		}
	})
}
