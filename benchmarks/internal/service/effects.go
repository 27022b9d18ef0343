//go:build !noeffects

package service

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// Effects returns the workloads for batched commits, idempotency keys and the outbox.
// Their callers use a bank directly, without HTTP.
func Effects(quick bool) []bench.Workload {
	// Slow contenders make fewer payments per caller, so that the runs take similar times.
	few, some, many := bench.Pick(quick, 2, 25), bench.Pick(quick, 5, 100), bench.Pick(quick, 5, 300)
	batched := grainBank{options: []cluster.KindOption{state.BatchCommits()}}
	generated := grainBank{options: []cluster.KindOption{state.Deduplicate(keyRetention)}}
	keyed := grainBank{options: generated.options, keys: true}
	const spread, noKey = "64 identities", "no key"
	var all []bench.Workload
	for _, s := range stores() {
		add := func(name, title string, goals []bench.Goal, contenders ...bench.Contender) {
			all = append(all, bench.Workload{
				Name: "effects/" + name + "/" + s.name, Title: fmt.Sprintf("%s, %s, %d callers", title, s.title, callers),
				Metrics: []bench.Metric{{Unit: "/s", Goals: goals}}, Contenders: contenders,
			})
		}
		add("batch", "One identity with batched commits", []bench.Goal{{Than: spread, Factor: 1}},
			payments{many, depositToOne}.contender(bench.Protocluster, s, batched.open),
			payments{many, depositToOwn}.contender(spread, s, grainBank{}.open),
			payments{few, depositToOne}.contender(plainSQL, s, openSQLBank))
		add("key", "Requests with an idempotency key", []bench.Goal{{Than: noKey, Factor: 0.8}},
			payments{many, depositToOwn}.contender(bench.Protocluster, s, keyed.open),
			payments{many, depositToOwn}.contender("generated key", s, generated.open),
			payments{many, depositToOwn}.contender(noKey, s, grainBank{}.open))
		if s.name != "postgres" {
			continue
		}
		add("transfer", "Transfers through the outbox", []bench.Goal{{Than: plainSQL, Factor: 1}},
			payments{some, transferToAny}.contender(bench.Protocluster, s, batched.open),
			payments{some, transferToAny}.contender(plainSQL, s, openSQLBank))
		add("transfer-hot", "Transfers through the outbox to one account", nil,
			payments{some, transferToOne}.contender(bench.Protocluster, s, batched.open),
			payments{few, transferToOne}.contender(plainSQL, s, openSQLBank))
	}
	return all
}

// A bank stores accounts. An account starts with a balance of zero and may be overdrawn.
type bank interface {
	// pay moves one cent between two accounts, or deposits it if from is empty. When pay
	// returns, the payment is durable but may not have been credited yet.
	pay(ctx context.Context, from, to string) error
	// settle waits until all payments have been credited durably.
	settle(ctx context.Context) error
	balance(ctx context.Context, account string) (int64, error)
	close() error
}

// payments describes the work of one run.
type payments struct {
	perCaller int
	accounts  func(caller, i int) (from, to string) // of a caller's ith payment
}

const hotAccount = "shop"

func depositToOne(_, _ int) (from, to string)      { return "", hotAccount }
func depositToOwn(caller, _ int) (from, to string) { return "", strconv.Itoa(caller) }

func transferToOne(caller, i int) (from, to string) {
	return strconv.Itoa(caller*accounts + i%accounts), hotAccount
}

// transferToAny spreads the transfers over all accounts, so that they rarely conflict.
func transferToAny(caller, i int) (from, to string) {
	const n, stride = callers * accounts, 389 // any prime will do
	sender := caller*accounts + i%accounts
	return strconv.Itoa(sender), strconv.Itoa((sender + 1 + (sender+i)*stride%(n-1)) % n)
}

// contender returns a contender that makes the payments in a bank with a new database.
func (p payments) contender(name string, s store, open func(ctx context.Context, s store, place string) (bank, error)) bench.Contender {
	return bench.Contender{Name: name, Open: func(ctx context.Context) (*bench.Instance, error) {
		place, release, err := s.open(ctx)
		if err != nil {
			return nil, err
		}
		b, err := open(ctx, s, place)
		if err != nil {
			return nil, errors.Join(err, release())
		}
		balances := make(map[string]int64)
		return &bench.Instance{
			Run:   func(ctx context.Context) (bench.Sample, error) { return p.run(ctx, b, balances) },
			Close: func() error { return errors.Join(b.close(), release()) },
		}, nil
	}}
}

// run makes the payments and returns their rate. The clock stops when the last one has
// been credited.
func (p payments) run(ctx context.Context, b bank, balances map[string]int64) (bench.Sample, error) {
	began := time.Now()
	_, err := bench.Callers(ctx, callers, p.perCaller, func(ctx context.Context, caller, i int) error {
		from, to := p.accounts(caller, i)
		return b.pay(ctx, from, to)
	})
	if err == nil {
		err = b.settle(ctx)
	}
	if err != nil {
		return nil, err
	}
	rate := float64(callers*p.perCaller) / time.Since(began).Seconds()
	return bench.Sample{rate}, p.audit(ctx, b, balances)
}

// audit adds one run's payments to the expected balances and compares them with the bank's.
func (p payments) audit(ctx context.Context, b bank, balances map[string]int64) error {
	for caller := range callers {
		for i := range p.perCaller {
			from, to := p.accounts(caller, i)
			if balances[to]++; from != "" {
				balances[from]--
			}
		}
	}
	for account, want := range balances {
		got, err := b.balance(ctx, account)
		if err != nil {
			return err
		}
		if got != want {
			return fmt.Errorf("service: balance of account %s is %d, want %d", account, got, want)
		}
	}
	return nil
}
