// Package crowd plays the customers of a box office, and audits the result. It uses only the
// public API, so the same code judges any design, both in the tests and in the lab.
package crowd

import (
	"context"
	"crypto/rand"
	"fmt"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
)

// A Call makes one attempt to call a method, such as "boxoffice.Show/Book", with an
// idempotency key.
type Call func(ctx context.Context, method, identity, key string, request, reply proto.Message) error

// A Client calls a box office and records what it was promised. It is safe for concurrent use.
type Client struct {
	call Call

	mu        sync.Mutex
	deposited map[string]int64              // by customer
	promised  map[string]map[int32][]string // by show and seat: the customers whose purchases were accepted
}

// New returns a client that sends its requests with call.
func New(call Call) *Client {
	return &Client{call: call, deposited: map[string]int64{}, promised: map[string]map[int32][]string{}}
}

// do repeats a call with the same key until it gets a definite answer, ctx is done or a minute
// has passed.
func (c *Client) do(ctx context.Context, method, identity string, request, reply proto.Message) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	key := rand.Text()
	for {
		attempt, cancel := context.WithTimeout(ctx, 5*time.Second)
		err := c.call(attempt, "boxoffice."+method, identity, key, request, reply)
		cancel()
		switch status.Code(err) {
		case codes.OK, codes.InvalidArgument, codes.FailedPrecondition, codes.Unimplemented:
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(500 * time.Millisecond):
		}
	}
}

// Book calls Show.Book.
func (c *Client) Book(ctx context.Context, show, customer string, seat int32) (*theater.Seat, error) {
	c.update(show, func(map[int32][]string) {})
	reply := new(theater.Seat)
	return reply, c.do(ctx, "Show/Book", show, &theater.Order{Customer: customer, Seat: seat}, reply)
}

// Buy calls Show.Buy. If the purchase is accepted and the card is good, [Client.Audit] expects
// the customer to get the seat.
func (c *Client) Buy(ctx context.Context, show, customer string, seat int32, card string) error {
	err := c.do(ctx, "Show/Buy", show, &theater.Order{Customer: customer, Seat: seat, Card: card}, new(theater.Seat))
	if err == nil && card != payments.Declined {
		c.update(show, func(promised map[int32][]string) { promised[seat] = append(promised[seat], customer) })
	}
	return err
}

// update calls f with the promises of a show, and includes the show in the audit.
func (c *Client) update(show string, f func(promised map[int32][]string)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.promised[show] == nil {
		c.promised[show] = map[int32][]string{}
	}
	f(c.promised[show])
}

// Deposit calls Wallet.Deposit.
func (c *Client) Deposit(ctx context.Context, customer string, cents int64) error {
	err := c.do(ctx, "Wallet/Deposit", customer, &theater.Money{Cents: cents}, new(theater.Money))
	if err == nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.deposited[customer] += cents
	}
	return err
}

// Seats calls Show.Seats.
func (c *Client) Seats(ctx context.Context, show string) (*theater.SeatMap, error) {
	reply := new(theater.SeatMap)
	return reply, c.do(ctx, "Show/Seats", show, new(emptypb.Empty), reply)
}

// Visit plays customer number n, who picks a seat at one of the shows and pays for it. Some
// customers have credit, some have a bad card, some want a seat that is taken, and some walk
// away. Visit returns an error if the box office never gave a definite answer.
func (c *Client) Visit(ctx context.Context, n int, shows []string) error {
	customer, show := fmt.Sprint("customer-", n), shows[n%len(shows)]
	if n%3 == 0 {
		if err := c.Deposit(ctx, customer, 20_00); err != nil {
			return fmt.Errorf("%s could not make a deposit: %w", customer, err)
		}
	}
	turn := n / len(shows)
	wish := int32((turn-turn/8)*77%theater.House + 1) //nolint:gosec // at most House; every eighth repeats the one before
	seat, err := c.Book(ctx, show, customer, wish)
	if status.Code(err) == codes.FailedPrecondition {
		seat, err = c.Book(ctx, show, customer, 0)
	}
	if err == nil && n%11 != 10 {
		cards := []string{"4242", "4242", "4242", payments.Slow, "4242", "4242", payments.Declined}
		err = c.Buy(ctx, show, customer, seat.GetNumber(), cards[n%len(cards)])
	}
	if err != nil && status.Code(err) != codes.FailedPrecondition { // sold out, or the hold has expired
		return fmt.Errorf("%s could not buy a seat: %w", customer, err)
	}
	return nil
}
