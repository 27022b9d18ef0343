package service

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/dbos-inc/dbos-transact-golang/dbos"
)

// dbosBank makes each payment in a DBOS workflow, whose ID is the idempotency key. As with an
// outbox, the debit and the credit are separate transactions.
//
// These are the fastest settings in the DBOS documentation that apply each change exactly once:
//
//   - The accounts share the system database's pool, so that a step and its checkpoint are one
//     transaction instead of two.
//   - Workflows start directly, because a queue would add polling and writes.
//   - The pool is as large as the other contenders', instead of the default of 20 connections.
//   - Transactions use read committed isolation, so a conflict waits instead of being retried.
type dbosBank struct {
	rows

	runtime    dbos.Context
	accounts   *dbos.DataSource
	keys       keys
	lastCredit atomic.Pointer[time.Time]
}

// dbosPayment is the input of a workflow.
type dbosPayment struct {
	From, To string
	Cents    int64
}

func openDBOSBank(ctx context.Context, s store, place string) (bank, error) {
	r, err := openRows(ctx, s, place)
	if err != nil {
		return nil, err
	}
	b := &dbosBank{rows: r}
	b.runtime, err = dbos.NewContext(context.WithoutCancel(ctx), dbos.Config{AppName: "bank", SystemDBPool: r.pool, Logger: errorLog()})
	if err != nil {
		return nil, errors.Join(err, r.close())
	}
	dbos.RegisterWorkflow(b.runtime, b.workflow)
	if b.accounts, err = dbos.NewDataSource(b.runtime, r.pool); err == nil {
		err = dbos.Launch(b.runtime)
	}
	if err != nil {
		return nil, errors.Join(err, b.close())
	}
	return b, nil
}

// workflow makes a payment and returns the receiver's balance.
func (b *dbosBank) workflow(ctx dbos.Context, p dbosPayment) (int64, error) {
	if p.From != "" {
		if _, err := b.add(ctx, p.From, -p.Cents); err != nil {
			return 0, err
		}
	}
	balance, err := b.add(ctx, p.To, p.Cents)
	b.lastCredit.Store(new(time.Now()))
	return balance, err
}

func (b *dbosBank) add(ctx dbos.Context, account string, cents int64) (int64, error) {
	return dbos.RunAsTransaction(ctx, b.accounts, func(ctx context.Context, tx dbos.Tx) (balance int64, err error) {
		err = tx.QueryRow(ctx, add, account, cents).Scan(&balance)
		return balance, err
	}, dbos.WithTxIsolation(dbos.IsoLevelReadCommitted))
}

func (b *dbosBank) pay(_ context.Context, from, to string) error {
	handle, err := dbos.RunWorkflow(b.runtime, b.workflow, dbosPayment{from, to, 1}, dbos.WithWorkflowID(b.keys.next()))
	if err == nil {
		_, err = handle.GetResult()
	}
	return err
}

// credited leaves out the time that DBOS takes to record the workflow's result.
func (b *dbosBank) credited(context.Context, string) (time.Time, error) {
	return *b.lastCredit.Load(), nil
}

func (b *dbosBank) close() error {
	return errors.Join(dbos.Shutdown(b.runtime, 5*time.Second), b.rows.close())
}
