package market

import (
	"context"
	"crypto/rand"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// A Client plays the customers of one show. It repeats each request with the same idempotency key until
// the request is accepted or rejected, or [SettleWithin] has passed. In that case it returns the error of the last
// attempt that was not cut short. It is safe for concurrent use.
type Client struct {
	node   *cluster.Cluster
	resale ResaleGrainClient
	cards  *payments.Fake
}

// NewClient returns a client for a show whose customers' cards are charged by cards.
func NewClient(node *cluster.Cluster, show string, cards *payments.Fake) *Client {
	return &Client{node: node, resale: NewResaleGrainClient(node, show), cards: cards}
}

// Rejected reports whether err is the answer to a request that the rules don't allow.
func Rejected(err error) bool {
	return status.Code(err) == codes.FailedPrecondition || status.Code(err) == codes.InvalidArgument
}

// Offer calls Resale.Offer, and returns nil if it was accepted.
func (c *Client) Offer(ctx context.Context, customer string, seat int32, cents int64) error {
	_, err := retry(ctx, c.resale.Offer, &OfferRequest{Customer: customer, Seat: seat, Cents: cents})
	return err
}

// Withdraw calls Resale.Withdraw, and returns nil if it was accepted.
func (c *Client) Withdraw(ctx context.Context, customer string, seat int32) error {
	_, err := retry(ctx, c.resale.Withdraw, &WithdrawRequest{Customer: customer, Seat: seat})
	return err
}

// Buy calls Resale.Buy, and returns nil if it was accepted.
func (c *Client) Buy(ctx context.Context, customer string, seat int32, cents int64, card string) error {
	_, err := retry(ctx, c.resale.Buy, &BuyRequest{Customer: customer, Seat: seat, Cents: cents, Card: card})
	return err
}

// Lookup calls Resale.Lookup.
func (c *Client) Lookup(ctx context.Context, seat int32) (*Ticket, error) {
	return retry(ctx, c.resale.Lookup, &LookupRequest{Seat: seat})
}

// Balance returns the credit in a customer's wallet, in cents.
func (c *Client) Balance(ctx context.Context, customer string) (int64, error) {
	money, err := retry(ctx, theater.NewWalletGrainClient(c.node, customer).Balance, new(emptypb.Empty))
	return money.GetCents(), err
}

// Charged returns the total that the provider has taken from a customer's cards, in cents.
func (c *Client) Charged(customer string) int64 { return c.cards.Charged()[customer] }

func retry[Q, R any](ctx context.Context, method func(context.Context, Q, ...cluster.CallOption) (R, error), request Q) (R, error) {
	ctx, cancel := context.WithTimeout(ctx, SettleWithin)
	defer cancel()
	key := cluster.WithIdempotencyKey(rand.Text())
	deadline, _ := ctx.Deadline()
	var last error
	for {
		attempt, cancel := context.WithTimeout(ctx, 5*time.Second)
		reply, err := method(attempt, request, key)
		cancel()
		if err == nil || Rejected(err) || status.Code(err) == codes.Unimplemented {
			return reply, err
		}
		if last == nil || time.Now().Before(deadline) {
			last = err
		}
		select {
		case <-ctx.Done():
			return reply, last
		case <-time.After(500 * time.Millisecond):
		}
	}
}
