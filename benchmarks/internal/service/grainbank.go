//go:build !noeffects

package service

import (
	"context"
	"database/sql"
	"errors"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
	"github.com/protocluster/workshop/benchmarks/internal/service/internal/gen/accountpb"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

const (
	walletKind   = "wallet"
	keyRetention = time.Hour
)

// grainBank configures a bank whose accounts are virtual actors.
type grainBank struct {
	options []cluster.KindOption // applied after state.Keep
	keys    bool                 // the callers supply idempotency keys
}

// Requests to a wallet, in addition to a deposit, which is an accountpb.Amount.
type (
	transfer struct {
		To    string
		Cents int64
	}
	inquiry struct{}
)

// wallets is a running grainBank.
type wallets struct {
	grainBank

	node  *cluster.Cluster
	store closer
	db    *sql.DB // for inspecting the outbox

	lastKey atomic.Int64
	pending atomic.Int64 // payments that the receiver's handler has not seen
}

func (g grainBank) open(ctx context.Context, s store, place string) (bank, error) {
	w := &wallets{grainBank: g}
	var err error
	if w.store, err = s.keep(ctx, place); err != nil {
		return nil, err
	}
	if w.db, err = sql.Open(s.driver, s.source(place)); err != nil {
		return nil, errors.Join(err, w.store.Close())
	}
	options := append([]cluster.KindOption{state.Keep(w.store, state.Type[accountState]{})}, g.options...)
	kinds := []cluster.Kind{cluster.NewKind(walletKind, actor.PropsFromFunc(w.receive), options...), state.Reminders(w.store)}
	if w.node, err = join(ctx, kinds, remote.WithTypes(&transfer{}, &inquiry{})); err != nil {
		return nil, errors.Join(err, w.db.Close(), w.store.Close())
	}
	return w, nil
}

func wallet(name string) cluster.Identity { return cluster.Identity{Kind: walletKind, Identity: name} }

// receive is the handler of every wallet.
func (w *wallets) receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *accountpb.Amount:
		state.Of[accountState](ctx).Cents += m.GetCents()
		w.pending.Add(-1)
	case *transfer:
		state.Of[accountState](ctx).Cents -= m.Cents
		state.Post(ctx, wallet(m.To), &accountpb.Amount{Cents: m.Cents})
	case *inquiry:
		state.ReadOnly(ctx)
	default:
		return
	}
	ctx.Respond(&accountpb.Balance{Cents: state.Of[accountState](ctx).Cents})
}

func (w *wallets) pay(ctx context.Context, from, to string) (err error) {
	var opts []cluster.CallOption
	if w.keys {
		opts = append(opts, cluster.WithIdempotencyKey(strconv.FormatInt(w.lastKey.Add(1), 10)))
	}
	w.pending.Add(1)
	if from == "" {
		_, err = w.node.Request(ctx, wallet(to), &accountpb.Amount{Cents: 1}, opts...)
	} else {
		_, err = w.node.Request(ctx, wallet(from), &transfer{To: to, Cents: 1}, opts...)
	}
	return err
}

// settle waits for the outbox to drain. A message is deleted by the transaction that
// credits it. Polling would slow the database down, so it starts only once the handlers
// have seen every payment.
func (w *wallets) settle(ctx context.Context) error {
	var err error
	timeout := bench.Until(ctx, "the outbox is empty", func() bool {
		if w.pending.Load() > 0 {
			return false
		}
		var left int
		err = w.db.QueryRowContext(ctx, `SELECT count(*) FROM grain_outbox`).Scan(&left)
		return err != nil || left == 0
	})
	w.pending.Store(0) // negative if a handler ran twice
	return errors.Join(err, timeout)
}

func (w *wallets) balance(ctx context.Context, account string) (int64, error) {
	balance, err := cluster.Request[*accountpb.Balance](ctx, w.node, wallet(account), &inquiry{})
	return balance.GetCents(), err
}

func (w *wallets) close() error { return errors.Join(w.node.Close(), w.db.Close(), w.store.Close()) }
