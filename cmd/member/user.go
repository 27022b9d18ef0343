package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/protocluster/workshop/cmd/internal/gen/userpb"
	"github.com/protocluster/workshop/cmd/internal/ledger"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// user is a grain that counts visits and records numbers in the ledger. Without a store,
// the count is lost when the activation stops.
type user struct {
	member     string
	ledger     *ledger.Client // nil if there is no ledger
	persistent bool           // whether visits are persisted

	claim    ledger.Claim
	loaded   bool
	visits   int64
	recorded int64
}

// visits is a user's persistent state.
type visits struct{ Visits int64 }

// ledgerTimeout is the timeout of a ledger request.
const ledgerTimeout = time.Second

const ledgerHint = "start all members with -ledger http://host:port/ledger, where host:port is the client's -observe address"

var errNoLedger = errors.New("member: no ledger is configured; " + ledgerHint)

// OnStart implements [grain.Starter].
func (u *user) OnStart(ctx grain.Context) error {
	fence := ctx.Fence()
	u.claim = ledger.Claim{
		User: ctx.Identity().Identity, Member: u.member, Activation: rand.Text(), Epoch: fence.Epoch, Counter: fence.Counter,
	}
	return nil
}

// Visit and Record implement [userpb.UserGrain].
func (u *user) Visit(ctx grain.Context, _ *userpb.Visit) (*userpb.Visited, error) {
	return u.reply(ctx, u.load(ctx))
}

func (u *user) Record(ctx grain.Context, request *userpb.Record) (*userpb.Visited, error) {
	return u.reply(ctx, u.record(ctx, request.GetNumber()))
}

// reply counts a visit and builds the reply. If err is not nil, it returns err instead.
func (u *user) reply(ctx grain.Context, err error) (*userpb.Visited, error) {
	if err != nil {
		return nil, err
	}
	u.visits++
	if u.persistent {
		v := state.Of[visits](ctx)
		v.Visits++
		u.visits = v.Visits
	}
	return &userpb.Visited{
		Member:     u.member,
		Address:    ctx.Self().Address,
		Activation: u.claim.Activation,
		Visits:     u.visits,
		Token:      token(ctx.Fence()),
		Recorded:   u.recorded,
		Kept:       u.persistent,
	}, nil
}

// load reads the user's last number from the ledger, unless it is already loaded. The
// grain must not reply until load has succeeded.
func (u *user) load(ctx grain.Context) error {
	if u.loaded || u.ledger == nil {
		return nil
	}
	callCtx, cancel := context.WithTimeout(ctx, ledgerTimeout)
	defer cancel()
	recorded, err := u.ledger.Load(callCtx, u.claim)
	if err != nil {
		return u.ledgerError(ctx, fmt.Errorf("member: load from the ledger: %w", err))
	}
	u.recorded, u.loaded = recorded, true
	return nil
}

// record saves number in the ledger. A number that is already saved is not an error,
// because the caller is retrying after a lost reply.
func (u *user) record(ctx grain.Context, number int64) error {
	if u.ledger == nil {
		return errNoLedger
	}
	if err := u.load(ctx); err != nil {
		return err
	}
	if number <= u.recorded {
		return nil
	}
	callCtx, cancel := context.WithTimeout(ctx, ledgerTimeout)
	defer cancel()
	if err := u.ledger.Save(callCtx, u.claim, number); err != nil {
		u.loaded = false // the write may have succeeded, so reload
		return u.ledgerError(ctx, fmt.Errorf("member: record %d: %w", number, err))
	}
	u.recorded = number
	return nil
}

// ledgerError handles a ledger error. It stops the activation if a newer one has replaced it.
// Any other error means that the ledger was unreachable, and gets a hint added.
func (u *user) ledgerError(ctx grain.Context, err error) error {
	if errors.Is(err, ledger.ErrStale) {
		ctx.Stop(ctx.Self())
		return err
	}
	return fmt.Errorf("%w; if this persists, %s", err, ledgerHint)
}

// token converts a fencing token to its protobuf form. It returns nil for the zero token.
func token(t actor.Token) *userpb.Token {
	if t == (actor.Token{}) {
		return nil
	}
	return &userpb.Token{Epoch: t.Epoch, Counter: t.Counter}
}

// knownKinds returns the kinds available to -kinds, by name. Both l and store may be nil.
func knownKinds(member string, l *ledger.Client, store state.Store, opts ...cluster.KindOption) map[string]cluster.Kind {
	opts = append(opts, cluster.WithIdleTimeout(10*time.Minute), cluster.WithMaxActive(10_000))
	if store != nil {
		opts = append(opts, state.Keep(store, state.Type[visits]{}), state.SafeToRepeat()) // ledger writes are idempotent
	}
	users := userpb.NewUserKind(func() userpb.UserGrain { return &user{member: member, ledger: l, persistent: store != nil} }, opts...)
	users.Name = "user" // the name that released versions use
	return map[string]cluster.Kind{users.Name: users}
}
