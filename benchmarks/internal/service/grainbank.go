package service

import (
	"context"
	"database/sql"
	"errors"
	"log/slog"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
	"github.com/protocluster/workshop/benchmarks/internal/service/internal/gen/accountpb"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

const (
	walletKind   = "wallet"
	keyRetention = time.Hour
)

// accountState is the persistent state of an account.
type accountState struct{ Cents int64 }

// grainBank configures a bank whose accounts are virtual actors.
type grainBank struct {
	members int                                      // all in this process, connected over TCP
	keep    func(state.Store) cluster.KindOption     // nil means state.Keep
	options []cluster.KindOption                     // applied after keep
	keys    bool                                     // the callers supply idempotency keys
	kind    func(...cluster.KindOption) cluster.Kind // nil means an actor with wallets.receive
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

	nodes  []*cluster.Cluster
	stores []closer // one per node
	db     *sql.DB  // for inspecting the outbox

	payments atomic.Int64 // the number so far
	pending  *backlog     // payments that the receiver's handler has not seen
}

func (g grainBank) open(ctx context.Context, s store, place string) (bank, error) {
	db, err := sql.Open(s.driver, s.source(place))
	if err != nil {
		return nil, err
	}
	w := &wallets{grainBank: g, db: db, pending: newBacklog()}
	provider := test.NewTestProvider(test.NewInMemAgent())
	for range g.members {
		if err := w.addMember(ctx, provider, s, place); err != nil {
			return nil, errors.Join(err, w.close())
		}
	}
	err = bench.Until(ctx, "every member has the full view", func() bool {
		return !slices.ContainsFunc(w.nodes, func(n *cluster.Cluster) bool { return n.Ready() != nil || len(n.View().Members) < g.members })
	})
	if err != nil {
		return nil, errors.Join(err, w.close())
	}
	return w, nil
}

// addMember starts a member that uses leases, and has its own connections to the database.
func (w *wallets) addMember(ctx context.Context, provider cluster.Provider, s store, place string) error {
	store, err := s.keep(ctx, place)
	if err != nil {
		return err
	}
	keep := state.Keep(store, state.Type[accountState]{})
	if w.keep != nil {
		keep = w.keep(store)
	}
	options := append([]cluster.KindOption{keep}, w.options...)
	kinds := []cluster.Kind{cluster.NewKind(walletKind, actor.PropsFromFunc(w.receive), options...), state.Reminders(store)}
	if w.kind != nil {
		kinds[0] = w.kind(options...)
	}
	at := remote.Configure("127.0.0.1", 0, remote.WithTypes(&transfer{}, &inquiry{}))
	config := cluster.Configure("bank", provider, partition.New(), at, cluster.WithKinds(kinds...))
	node := cluster.New(actor.NewSystem(actor.WithLogger(slog.New(slog.DiscardHandler))), config)
	w.nodes, w.stores = append(w.nodes, node), append(w.stores, store)
	return node.Join(ctx)
}

func wallet(name string) cluster.Identity { return cluster.Identity{Kind: walletKind, Identity: name} }

// receive is the handler of every wallet.
func (w *wallets) receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *accountpb.Amount:
		state.Of[accountState](ctx).Cents += m.GetCents()
		w.pending.done()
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
	n := w.payments.Add(1)
	node := w.nodes[n%int64(len(w.nodes))] // as a load balancer would, regardless of the account's host
	var opts []cluster.CallOption
	if w.keys {
		opts = append(opts, cluster.WithIdempotencyKey(strconv.FormatInt(n, 10)))
	}
	w.pending.Add(1)
	if from == "" {
		_, err = cluster.Request[any](ctx, node, wallet(to), &accountpb.Amount{Cents: 1}, opts...)
	} else {
		_, err = cluster.Request[any](ctx, node, wallet(from), &transfer{To: to, Cents: 1}, opts...)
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

func (w *wallets) credited(ctx context.Context, to string) (time.Time, error) {
	return grainCredited(ctx, w.pending, to, w.balance)
}

// grainCredited waits for the receiver's handler, and then reads the balance. The reply is held until
// the credit has been committed.
func grainCredited(
	ctx context.Context, pending *backlog, to string, balance func(context.Context, string) (int64, error),
) (time.Time, error) {
	err := pending.wait(ctx)
	if err == nil {
		_, err = balance(ctx, to)
	}
	return time.Now(), err
}

func (w *wallets) balance(ctx context.Context, account string) (int64, error) {
	balance, err := cluster.Request[*accountpb.Balance](ctx, w.nodes[0], wallet(account), &inquiry{})
	return balance.GetCents(), err
}

func (w *wallets) close() error {
	errs := []error{w.db.Close()}
	for i, node := range w.nodes {
		errs = append(errs, node.Close(), w.stores[i].Close())
	}
	return errors.Join(errs...)
}
