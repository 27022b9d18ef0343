package service

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivermigrate"
)

// riverBank uses the River job queue as an outbox. One transaction debits the sender and inserts
// a job, and another credits the receiver and completes the job. It supports only transfers.
type riverBank struct {
	rows
	riverConfig

	client  *river.Client[pgx.Tx]
	pending *backlog
	stop    func() error
}

// creditJob is the argument of a job.
type creditJob struct {
	To    string
	Cents int64
}

func (creditJob) Kind() string { return "credit" }

// errorLog returns a logger that prints errors, which River and DBOS would otherwise retry
// silently.
func errorLog() *slog.Logger {
	return slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelError}))
}

// riverConfig configures a riverBank.
type riverConfig struct {
	workers int
	takes   time.Duration // each job, before its transaction
}

// openRiverBank uses the number of workers in River's README. Each job needs a connection, so further workers would only wait for the pool.
func openRiverBank(ctx context.Context, s store, place string) (bank, error) {
	return riverConfig{workers: 100}.open(ctx, s, place)
}

func (c riverConfig) open(ctx context.Context, s store, place string) (bank, error) {
	r, err := openRows(ctx, s, place)
	if err != nil {
		return nil, err
	}
	b := &riverBank{rows: r, riverConfig: c, pending: newBacklog()}
	if err := b.start(context.WithoutCancel(ctx)); err != nil {
		return nil, errors.Join(err, r.close())
	}
	return b, nil
}

func (b *riverBank) start(ctx context.Context) error {
	driver := riverpgxv5.New(b.pool)
	migrator, err := rivermigrate.New(driver, &rivermigrate.Config{Logger: errorLog()})
	if err != nil {
		return err
	}
	if _, err := migrator.Migrate(ctx, rivermigrate.DirectionUp, nil); err != nil {
		return err
	}
	workers := river.NewWorkers()
	river.AddWorker(workers, river.WorkFunc(b.credit))
	b.client, err = river.NewClient(driver, &river.Config{
		// River's documentation says that the cooldown limits throughput, so this is the
		// minimum instead of the default of 100 ms.
		FetchCooldown: river.FetchCooldownMin,
		// A job that is inserted during the cooldown sends no notification, and may wait for
		// the next poll. This is the interval of River's own benchmark; the default is 1 s.
		FetchPollInterval: 20 * time.Millisecond,
		Queues:            map[string]river.QueueConfig{river.QueueDefault: {MaxWorkers: b.workers}},
		Workers:           workers,
		Logger:            errorLog(),
	})
	if err != nil {
		return err
	}
	b.stop = func() error { return b.client.Stop(ctx) }
	return b.client.Start(ctx)
}

func (b *riverBank) pay(ctx context.Context, from, to string) error {
	b.pending.Add(1)
	return pgx.BeginFunc(ctx, b.pool, func(tx pgx.Tx) error {
		if _, err := b.client.InsertTx(ctx, tx, creditJob{to, 1}, nil); err != nil {
			return err
		}
		_, err := tx.Exec(ctx, add, from, -1)
		return err
	})
}

// credit completes the job in the credit's transaction. River's batched completion is faster, but
// would repeat the credit after a crash. The account is updated last, to hold its lock briefly.
func (b *riverBank) credit(ctx context.Context, job *river.Job[creditJob]) error {
	if err := pause(ctx, b.takes); err != nil {
		return err
	}
	err := pgx.BeginFunc(ctx, b.pool, func(tx pgx.Tx) error {
		if _, err := river.JobCompleteTx[*riverpgxv5.Driver](ctx, tx, job); err != nil {
			return err
		}
		_, err := tx.Exec(ctx, add, job.Args.To, job.Args.Cents)
		return err
	})
	if err == nil {
		b.pending.done()
	}
	return err
}

func (b *riverBank) settle(ctx context.Context) error { return b.pending.wait(ctx) }

func (b *riverBank) credited(ctx context.Context, _ string) (time.Time, error) {
	err := b.pending.wait(ctx)
	return time.Now(), err
}

func (b *riverBank) close() error { return errors.Join(b.stop(), b.rows.close()) }
