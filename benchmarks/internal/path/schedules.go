package path

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/protocluster/workshop/benchmarks/internal/path/internal/gen/shoppb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// schedules sets daily schedules for a new owner in each step. None comes due during the benchmark.
type schedules struct{ each int }

const day = 24 * time.Hour

// job audits the given table, which has a row for each schedule.
func (s schedules) job(l *lab, table string, set func(ctx context.Context, owner string) error) job {
	owners := 0
	return job{
		units: s.each,
		step: func(ctx context.Context) error {
			owners++
			return set(ctx, strconv.Itoa(owners))
		},
		audit: func(ctx context.Context) error {
			return l.db.expect(ctx, "SELECT count(*) FROM "+table, int64(owners*s.each))
		},
	}
}

// A saver is an account whose Transfer sets schedules of Credit. Its other methods are never called.
type saver struct {
	shoppb.AccountGrain

	schedules int
}

func (s saver) Transfer(ctx grain.Context, _ *shoppb.TransferRequest) (*shoppb.Money, error) {
	self, tomorrow := shoppb.AccountGrainSelf(ctx), time.Now().Add(day)
	for cents := range int64(s.schedules) {
		if err := self.ScheduleCredit(ctx, &shoppb.Money{Cents: 1 + cents}, tomorrow, day); err != nil {
			return nil, err
		}
	}
	return &shoppb.Money{}, nil
}

func (s schedules) library(ctx context.Context, l *lab) (job, error) {
	produce := func() shoppb.AccountGrain { return saver{schedules: s.each} }
	node, err := l.join(ctx, shoppb.NewAccountKind(produce, state.Durable(l.store, state.Type[struct{}]{})), state.Reminders(l.store))
	return s.job(l, "grain_reminder", func(ctx context.Context, owner string) error {
		_, err := shoppb.NewAccountGrainClient(node, owner).Transfer(ctx, &shoppb.TransferRequest{})
		return err
	}), err
}

func (s schedules) plain(ctx context.Context, l *lab) (job, error) {
	const insert = `INSERT INTO job SELECT $1, unnest($2::text[]), $3, $4
		ON CONFLICT (owner, name) DO UPDATE SET due = excluded.due, every = excluded.every`
	err := l.exec(ctx, `CREATE TABLE job (owner text COLLATE "C", name text COLLATE "C", due timestamptz, every interval,
		PRIMARY KEY (owner, name))`, `CREATE INDEX ON job (due)`)
	return s.job(l, "job", func(ctx context.Context, owner string) error {
		names := make([]string, s.each)
		for i := range names {
			names[i] = strconv.Itoa(i)
		}
		_, err := l.pool.Exec(ctx, insert, owner, names, time.Now().Add(day), day)
		return err
	}), err
}

// idle waits while each of some grains has schedules that are not due.
type idle struct {
	schedules

	grains, seconds int
}

// job sets the schedules. Its step calls poll once a second.
func (i idle) job(ctx context.Context, l *lab, setUp setup, poll func(ctx context.Context) error) (job, error) {
	setting, err := setUp(ctx, l)
	if err != nil {
		return job{}, err
	}
	for range i.grains {
		if err := setting.step(ctx); err != nil {
			return job{}, err
		}
	}
	step := func(ctx context.Context) error {
		began := time.Now()
		for second := range time.Duration(i.seconds) {
			if err := errors.Join(poll(ctx), pause(ctx, time.Until(began.Add((second+1)*time.Second)))); err != nil {
				return err
			}
		}
		return nil
	}
	return job{units: i.seconds, step: step, audit: setting.audit}, l.exec(ctx, "VACUUM ANALYZE")
}

func (i idle) library(ctx context.Context, l *lab) (job, error) {
	return i.job(ctx, l, i.schedules.library, func(context.Context) error { return nil }) // the member polls by itself
}

func (i idle) plain(ctx context.Context, l *lab) (job, error) {
	const query = `SELECT owner, name FROM job WHERE due <= now() ORDER BY due LIMIT 100 FOR UPDATE SKIP LOCKED`
	return i.job(ctx, l, i.schedules.plain, func(ctx context.Context) error { return l.exec(ctx, query) })
}
