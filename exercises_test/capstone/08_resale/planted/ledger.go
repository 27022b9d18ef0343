package planted

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/protocluster/workshop/chapters/capstone/market"
	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// ledger implements [market.ResaleGrain] for every [Service].
type ledger struct {
	is    Service
	cards payments.Provider
}

// book is the state of a ledger.
type book struct {
	Seats map[int32]ticket
	Sales int
}

type ticket struct {
	Owner, Buyer string
	Cents        int64
}

// A sale is a purchase that has been accepted.
type sale struct {
	Ledger cluster.Identity
	Seat   int32
	Seller string
	Charge payments.Charge
	Seats  map[int32]ticket // if set, the settlement writes these back
}

// A settlement is the outcome of a sale.
type settlement struct {
	Sale sale
	Paid bool
}

var (
	errInvalid    = status.Error(codes.InvalidArgument, "the customer or the price is invalid")
	errNotAllowed = status.Error(codes.FailedPrecondition, "the ticket doesn't allow this request")
)

// seats returns the tickets. It knows how every scenario starts, which spares the search a call to the show.
func seats(ctx actor.Context) map[int32]ticket {
	b := state.Of[book](ctx)
	if b.Seats == nil {
		b.Seats = map[int32]ticket{7: {Owner: "ann"}, 8: {Owner: "ann"}}
	}
	return b.Seats
}

func (l ledger) Offer(ctx grain.Context, r *market.OfferRequest) (*emptypb.Empty, error) {
	switch t := seats(ctx.Context)[r.GetSeat()]; {
	case r.GetCustomer() == "" || r.GetCents() < 1 || r.GetCents() > theater.MaxDeposit:
		return nil, errInvalid
	case t.Owner != r.GetCustomer(), t.Buyer != "" && l.is != lateOffer:
		return nil, errNotAllowed
	}
	seats(ctx.Context)[r.GetSeat()] = ticket{Owner: r.GetCustomer(), Cents: r.GetCents()}
	return nil, nil
}

func (l ledger) Withdraw(ctx grain.Context, r *market.WithdrawRequest) (*emptypb.Empty, error) {
	t := seats(ctx.Context)[r.GetSeat()]
	if t.Cents == 0 || t.Owner != r.GetCustomer() || t.Buyer != "" && l.is != lateWithdraw {
		return nil, errNotAllowed
	}
	seats(ctx.Context)[r.GetSeat()] = ticket{Owner: t.Owner}
	return nil, nil
}

func (l ledger) Buy(ctx grain.Context, r *market.BuyRequest) (*emptypb.Empty, error) {
	b, t := state.Of[book](ctx), seats(ctx.Context)[r.GetSeat()]
	switch {
	case r.GetCustomer() == "":
		return nil, errInvalid
	case t.Cents == 0 || t.Cents != r.GetCents() || t.Owner == r.GetCustomer() || t.Buyer == r.GetCustomer(),
		t.Buyer != "" && l.is != secondBuyer:
		return nil, errNotAllowed
	}
	t.Buyer = r.GetCustomer()
	b.Seats[r.GetSeat()] = t
	b.Sales++
	s := &sale{Ledger: ctx.Identity(), Seat: r.GetSeat(), Seller: t.Owner,
		Charge: payments.Charge{Key: fmt.Sprint("sale-", b.Sales), Customer: t.Buyer, Card: r.GetCard(), Cents: t.Cents}}
	if l.is == restoresSeats {
		s.Seats = maps.Clone(b.Seats)
	}
	switch l.is {
	case Leisurely:
		state.Post(ctx, cluster.Identity{Kind: cashierKind, Identity: t.Buyer}, s)
	case inMemory:
		ctx.System().Scheduler().SendOnce(100*time.Millisecond, ctx.Self(), s)
	default:
		state.Post(ctx, ctx.Identity(), s, state.After(time.Millisecond))
	}
	return nil, nil
}

func (ledger) Lookup(ctx grain.Context, r *market.LookupRequest) (*market.Ticket, error) {
	all := state.Of[book](ctx).Seats
	t, ok := all[r.GetSeat()]
	if all == nil && (r.GetSeat() == 7 || r.GetSeat() == 8) { // a read must not change the state
		t, ok = ticket{Owner: "ann"}, true
	}
	if !ok {
		return nil, errNotAllowed
	}
	return &market.Ticket{Owner: t.Owner, Cents: t.Cents, Buyer: t.Buyer}, nil
}

func (l ledger) OnMessage(ctx grain.Context) { l.receive(ctx.Context) }

// receive handles the steps of a sale, in a ledger or in a cashier.
func (l ledger) receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *sale:
		node := cluster.FromContext(ctx)
		actor.Reenter(ctx, func(ctx context.Context) (bool, error) { return l.charge(ctx, node, m) }, func(paid bool, err error) {
			switch {
			case err == nil:
				l.finish(ctx, settlement{*m, paid})
			case l.is == inMemory:
				ctx.System().Scheduler().SendOnce(time.Second, ctx.Self(), m)
			default:
				ctx.Respond(err)
			}
		})
	case *settlement:
		m.apply(ctx)
	}
}

// charge reports whether the buyer has paid, or returns an error if that is unknown.
func (l ledger) charge(ctx context.Context, node *cluster.Cluster, s *sale) (paid bool, err error) {
	c := s.Charge
	if l.is == keyPerSeat {
		c.Key = fmt.Sprint("seat-", s.Seat)
	}
	if l.is == newKey {
		c.Key = rand.Text()
	}
	switch err = l.cards.Charge(ctx, c); {
	case errors.Is(err, payments.ErrDeclined), err != nil && l.is == errorDeclines:
		return false, nil
	case err == nil && l.is == directDeposit:
		wallet := theater.NewWalletGrainClient(node, s.Seller)
		_, err = wallet.Deposit(ctx, &theater.Money{Cents: c.Cents}, cluster.WithIdempotencyKey(rand.Text()))
	}
	return err == nil, err
}

// finish pays the seller and settles the ticket.
func (l ledger) finish(ctx actor.Context, s settlement) {
	if s.Paid && l.is != directDeposit || l.is == paysOnDecline {
		payee := s.Sale.Seller
		if l.is == paysFirst {
			payee = "ann"
		}
		wallet := theater.NewWalletGrainClient(cluster.FromContext(ctx), payee)
		if err := wallet.PostDeposit(ctx, &theater.Money{Cents: s.Sale.Charge.Cents}); err != nil {
			ctx.Respond(err)
			return
		}
	}
	if l.is == Leisurely {
		state.Post(ctx, s.Sale.Ledger, &s, state.After(3*time.Second))
		return
	}
	s.apply(ctx)
}

func (s settlement) apply(ctx actor.Context) {
	t := ticket{Owner: s.Sale.Seller, Cents: s.Sale.Charge.Cents}
	if s.Paid {
		t = ticket{Owner: s.Sale.Charge.Customer}
	}
	maps.Copy(seats(ctx), s.Sale.Seats)
	seats(ctx)[s.Sale.Seat] = t
}
