package service

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
)

// A bank stores accounts. An account starts with a balance of zero and may be overdrawn.
type bank interface {
	// pay moves one cent between two accounts, or deposits it if from is empty. When pay
	// returns, the payment is durable but may not have been credited yet.
	pay(ctx context.Context, from, to string) error
	// settle waits until all payments have been credited durably.
	settle(ctx context.Context) error
	// credited waits until the only payment in progress has been credited durably, and
	// returns when that happened. It is more precise than settle.
	credited(ctx context.Context, to string) (time.Time, error)
	balance(ctx context.Context, account string) (int64, error)
	close() error
}

// A bankOpener opens a bank in the empty database at place.
type bankOpener func(ctx context.Context, s store, place string) (bank, error)

// payments describes the work of one run. A run with a single caller measures latency, and any
// other run measures throughput.
type payments struct {
	callers   int
	perCaller int
	accounts  accountPicker
}

// An accountPicker returns the accounts of a caller's ith payment.
type accountPicker func(caller, i int) (from, to string)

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
func (p payments) contender(name string, s store, open bankOpener) bench.Contender {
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

// run makes the payments and checks the balances.
func (p payments) run(ctx context.Context, b bank, balances map[string]int64) (bench.Sample, error) {
	measure := p.rate
	if p.callers == 1 {
		measure = p.latency
	}
	value, err := measure(ctx, b)
	if err != nil {
		return nil, err
	}
	return bench.Sample{value}, p.audit(ctx, b, balances)
}

// rate makes the payments and returns their rate. The clock stops when the last one has
// been credited.
func (p payments) rate(ctx context.Context, b bank) (float64, error) {
	began := time.Now()
	_, err := bench.Callers(ctx, p.callers, p.perCaller, func(ctx context.Context, caller, i int) error {
		from, to := p.accounts(caller, i)
		return b.pay(ctx, from, to)
	})
	if err == nil {
		err = b.settle(ctx)
	}
	return float64(p.callers*p.perCaller) / time.Since(began).Seconds(), err
}

// latency makes one payment at a time, and returns the median time until its credit commits, in
// nanoseconds.
func (p payments) latency(ctx context.Context, b bank) (float64, error) {
	times := make([]float64, p.perCaller)
	for i := range times {
		from, to := p.accounts(0, i)
		began := time.Now()
		if err := b.pay(ctx, from, to); err != nil {
			return 0, err
		}
		ended, err := b.credited(ctx, to)
		if err != nil {
			return 0, err
		}
		times[i] = float64(ended.Sub(began))
	}
	return bench.Median(times), b.settle(ctx)
}

// audit adds one run's payments to the expected balances and compares them with the bank's.
func (p payments) audit(ctx context.Context, b bank, balances map[string]int64) error {
	for caller := range p.callers {
		for i := range p.perCaller {
			from, to := p.accounts(caller, i)
			if balances[to]++; from != "" {
				balances[from]--
			}
		}
	}
	var checks errgroup.Group
	checks.SetLimit(16) // one at a time would take seconds with a distant database
	for account, want := range balances {
		checks.Go(func() error {
			got, err := b.balance(ctx, account)
			if err == nil && got != want {
				err = fmt.Errorf("service: balance of account %s is %d, want %d", account, got, want)
			}
			return err
		})
	}
	return checks.Wait()
}

// pause stands for a call to a provider, which takes d.
func pause(ctx context.Context, d time.Duration) error {
	if d > 0 {
		select {
		case <-time.After(d):
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}
