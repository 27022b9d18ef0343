package balance_test

import (
	"context"
	"errors"
	"sync"
	"time"

	placement "github.com/protocluster/workshop/chapters/chapter4/03_placement"
	lease "github.com/protocluster/workshop/chapters/chapter4/15_lease"
	wallet "github.com/protocluster/workshop/chapters/chapter4/16_wallet"
	balance "github.com/protocluster/workshop/chapters/chapter4/17_balance"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// A method is the name of a function that the test, the learner's member or its wallet calls.
type method string

const (
	start    method = "New"
	setView  method = "SetView"
	sent     method = "Sent"
	answered method = "Answered"
	serves   method = "Serves"
	read     method = "Balance"
	deposit  method = "Deposit"
	clock    method = "Now"
	fence    method = "Fence"
	load     method = "Load"
	save     method = "Save"
)

// A Command is a call to the learner's member.
type Command struct {
	Method   method
	Number   int
	View     []Listing
	Unleased bool // the member gets a lease that never expires
	ID       string
	Amount   int64
}

// A Listing is a member in a view.
type Listing struct{ Name, Address string }

// A Reply is the result of a [Command], and what the member did with its parts meanwhile.
type Reply struct {
	Balance    int64
	Err        string
	NotServing bool

	LeaseCalls   []LeaseCall
	Deposited    []string // the IDs that the wallet acknowledged
	WalletFailed bool     // in the latest call to it
}

// A LeaseCall is a call to a method of the lease.
type LeaseCall struct {
	Method method
	Number int
	Now    time.Duration
	Result bool
}

// A link calls [World.Call], directly or from another process.
type link func(Request) (Response, error)

// A Host builds the learner's member from their parts, and observes it. The simulations and the real processes run the same Host.
type Host struct {
	ctx    context.Context
	name   string
	link   link
	member *balance.Member
	epoch  int // the number of its view

	mu       sync.Mutex
	observed Reply
}

// Do calls the member.
func (h *Host) Do(c Command, r *Reply) error {
	var result int64
	var err error
	switch c.Method {
	case start:
		h.member = balance.New(h.name, members(c.View), balance.Parts{
			Owner: placement.Owner, Activate: h.activate, Now: h.now,
			Lease: &observedLease{host: h, lease: lease.New(), endless: c.Unleased},
		})
	case setView:
		h.epoch = c.Number
		h.member.SetView(members(c.View))
	case sent:
		h.member.Sent(c.Number)
	case answered:
		h.member.Answered(c.Number)
	case read:
		result, err = h.member.Balance(h.ctx)
	default:
		result, err = h.member.Deposit(h.ctx, c.ID, c.Amount)
	}
	h.observe(func(observed *Reply) { *r, *observed = *observed, Reply{} })
	if r.Balance = result; err != nil {
		r.Err, r.NotServing = err.Error(), errors.Is(err, balance.ErrNotServing)
	}
	return nil
}

func members(view []Listing) (all []cluster.Member) {
	for _, l := range view {
		all = append(all, cluster.Member{ID: l.Name, Address: l.Address, Status: cluster.Up, Kinds: []string{"wallet"}})
	}
	return all
}

func (h *Host) observe(f func(*Reply)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	f(&h.observed)
}

func (h *Host) now() time.Duration {
	r, _ := h.link(Request{Member: h.name, Method: clock}) // fails only once the test is over
	return r.Now
}

func (h *Host) activate(ctx context.Context) (balance.Wallet, error) {
	c := &connection{host: h, epoch: h.epoch}
	ctx, c.cancel = context.WithCancel(ctx)
	var w *wallet.Wallet
	_, err := c.call(fence, nil)
	if err == nil {
		err = c.run(func() (err error) { w, err = wallet.Activate(ctx, c); return err })
	}
	if err != nil {
		c.cancel()
		h.observe(func(r *Reply) { r.WalletFailed = true })
		return nil, err
	}
	return observedWallet{c, w, ctx}, nil
}

type observedWallet struct {
	*connection

	wallet *wallet.Wallet
	ctx    context.Context // ends once the store has fenced this activation off
}

func (o observedWallet) Deposit(_ context.Context, id string, amount int64) (result int64, err error) {
	err = o.run(func() (err error) {
		result, err = o.wallet.Deposit(o.ctx, wallet.Deposit{ID: id, Amount: amount})
		return err
	})
	o.host.observe(func(r *Reply) {
		if r.WalletFailed = err != nil; err == nil {
			r.Deposited = append(r.Deposited, id)
		}
	})
	return result, err
}

// An observedLease withholds the calls that Lease rules out, because a correct lease may panic on them.
type observedLease struct {
	host    *Host
	lease   *lease.Lease
	endless bool
	latest  int
}

func (o *observedLease) Sent(number int, now time.Duration) {
	o.host.observe(func(r *Reply) {
		r.LeaseCalls = append(r.LeaseCalls, LeaseCall{Method: sent, Number: number, Now: now})
		for ; o.latest < number; o.latest++ {
			o.lease.Sent(o.latest+1, now)
		}
	})
}

func (o *observedLease) Answered(number int, now time.Duration) {
	o.host.observe(func(r *Reply) {
		r.LeaseCalls = append(r.LeaseCalls, LeaseCall{Method: answered, Number: number, Now: now})
		if number > 0 && number <= o.latest {
			o.lease.Answered(number, now)
		}
	})
}

func (o *observedLease) Serves(now time.Duration) (result bool) {
	o.host.observe(func(r *Reply) {
		result = o.endless || o.lease.Serves(now)
		r.LeaseCalls = append(r.LeaseCalls, LeaseCall{Method: serves, Now: now, Result: result})
	})
	return result
}
