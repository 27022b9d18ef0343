package resale

import (
	"fmt"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/chapters/capstone/market"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// ledger implements [market.ResaleGrain]. It decides every race for the seats of one show, and
// leaves the payments to cashiers.
type ledger struct{}

// tickets is the state of a ledger.
type tickets struct {
	Seats map[int32]ticket // the seats that have ever been on offer
}

type ticket struct {
	Owner string
	Cents int64  // 0 if the seat is not on offer
	Buyer string // locks the ticket until the payment has an outcome
}

// settle reports the outcome of a payment to the ledger.
type settle struct {
	Seat int32
	Paid bool
}

// Offer puts a seat on offer, or changes its price.
func (ledger) Offer(ctx grain.Context, r *market.OfferRequest) (*emptypb.Empty, error) {
	if r.GetCustomer() == "" || r.GetCents() < 1 || r.GetCents() > theater.MaxDeposit { // the seller's wallet must accept the price
		return nil, status.Errorf(codes.InvalidArgument, "an offer needs a customer, and a price from 1 to %d cents", theater.MaxDeposit)
	}
	t, err := find(ctx, r.GetSeat())
	if err != nil {
		return nil, err
	}
	if t.Owner != r.GetCustomer() || t.Buyer != "" {
		return nil, status.Errorf(codes.FailedPrecondition, "seat %d is not this customer's, or is being bought", r.GetSeat())
	}
	t.Cents = r.GetCents()
	put(ctx, r.GetSeat(), t)
	return nil, nil
}

// Withdraw ends an offer.
func (ledger) Withdraw(ctx grain.Context, r *market.WithdrawRequest) (*emptypb.Empty, error) {
	t := state.Of[tickets](ctx).Seats[r.GetSeat()]
	if t.Cents == 0 || t.Owner != r.GetCustomer() || t.Buyer != "" {
		return nil, status.Errorf(codes.FailedPrecondition, "seat %d is not on offer by this customer, or is being bought", r.GetSeat())
	}
	put(ctx, r.GetSeat(), ticket{Owner: t.Owner})
	return nil, nil
}

// Buy starts to buy a seat that is on offer.
func (ledger) Buy(ctx grain.Context, r *market.BuyRequest) (*emptypb.Empty, error) {
	t := state.Of[tickets](ctx).Seats[r.GetSeat()]
	switch {
	case r.GetCustomer() == "":
		return nil, status.Error(codes.InvalidArgument, "a purchase needs a customer")
	case t.Cents == 0 || t.Cents != r.GetCents() || t.Owner == r.GetCustomer():
		return nil, status.Errorf(codes.FailedPrecondition, "seat %d is not on offer to this customer at this price", r.GetSeat())
	case t.Buyer != "":
		return nil, status.Errorf(codes.FailedPrecondition, "seat %d is being bought", r.GetSeat())
	}
	t.Buyer = r.GetCustomer() // the lock is saved together with the request for payment
	put(ctx, r.GetSeat(), t)
	state.Post(ctx, cashierOf(t.Buyer), &collect{Ledger: ctx.Identity(), Seat: r.GetSeat(), Cents: t.Cents, Card: r.GetCard()})
	return nil, nil
}

// Lookup returns the ticket for a seat that the box office has sold.
func (ledger) Lookup(ctx grain.Context, r *market.LookupRequest) (*market.Ticket, error) {
	t, err := find(ctx, r.GetSeat())
	if err != nil {
		return nil, err
	}
	return &market.Ticket{Owner: t.Owner, Cents: t.Cents, Buyer: t.Buyer}, nil
}

// OnMessage settles a purchase. The ticket moves and the seller is paid in the same transaction.
func (ledger) OnMessage(ctx grain.Context) {
	m, ok := ctx.Message().(*settle)
	if !ok {
		return
	}
	t := state.Of[tickets](ctx).Seats[m.Seat]
	if !m.Paid {
		put(ctx, m.Seat, ticket{Owner: t.Owner, Cents: t.Cents})
		return
	}
	put(ctx, m.Seat, ticket{Owner: t.Buyer})
	if err := theater.NewWalletGrainClient(ctx.Cluster(), t.Owner).PostDeposit(ctx, &theater.Money{Cents: t.Cents}); err != nil {
		ctx.Respond(err)
	}
}

// find returns a seat's ticket. Until the seat is first offered, only the box office knows its owner.
func find(ctx grain.Context, number int32) (ticket, error) {
	if t, ok := state.Of[tickets](ctx).Seats[number]; ok {
		return t, nil
	}
	seats, err := theater.NewShowGrainClient(ctx.Cluster(), ctx.Identity().Identity).Seats(ctx, new(emptypb.Empty))
	if err != nil { // without %w, an outage would be stored as the answer to the request's key
		return ticket{}, fmt.Errorf("reading the seat map: %w", err)
	}
	for _, s := range seats.GetTaken() {
		if s.GetNumber() == number && s.GetStatus() == theater.Status_SOLD {
			return ticket{Owner: s.GetCustomer()}, nil
		}
	}
	return ticket{}, status.Errorf(codes.FailedPrecondition, "seat %d has not been sold", number)
}

func put(ctx grain.Context, number int32, t ticket) {
	all := state.Of[tickets](ctx)
	if all.Seats == nil {
		all.Seats = map[int32]ticket{}
	}
	all.Seats[number] = t
}
