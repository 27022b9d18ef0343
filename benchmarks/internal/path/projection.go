package path

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// projection rebuilds a table from the events of 100 journals, whose positions run from 1 to events.
type projection struct{ events int }

// firstPage is the number of events that are stored before the measurement, so that it excludes the start of a member.
const firstPage = 1000

// A rebuild fills the table in two parts.
type rebuild interface {
	begin(ctx context.Context) error  // stores the first page
	finish(ctx context.Context) error // stores the other events
	end() error
}

func (p projection) job(ctx context.Context, l *lab, r rebuild) (job, error) {
	const journals = 100
	j := job{
		units:   p.events - firstPage,
		prepare: func(ctx context.Context) error { return errors.Join(l.exec(ctx, `TRUNCATE delivery`), r.begin(ctx)) },
		step:    r.finish,
		audit: func(ctx context.Context) error {
			return errors.Join(r.end(), l.db.expect(ctx, `SELECT sum(count) FROM delivery`, int64(p.events)))
		},
	}
	err := l.exec(ctx, `CREATE TABLE delivery (position bigint PRIMARY KEY, product text, count bigint)`)
	return j, errors.Join(err, l.storeJournals(ctx, 0, journals, p.events/journals))
}

func (p projection) library(ctx context.Context, l *lab) (job, error) {
	return p.job(ctx, l, &memberRebuild{lab: l, last: uint64(p.events)})
}

func (p projection) plain(ctx context.Context, l *lab) (job, error) {
	if err := l.exec(ctx, `CREATE TABLE checkpoint AS SELECT 0::bigint AS position`); err != nil {
		return job{}, err
	}
	return p.job(ctx, l, &plainRebuild{lab: l, last: int64(p.events)})
}

// A memberRebuild starts a member for each run, whose projection has a new name and therefore starts at the first event.
type memberRebuild struct {
	lab  *lab
	last uint64 // the position of the last event
	runs int

	node              *cluster.Cluster
	resumed, caughtUp chan struct{}
}

func (r *memberRebuild) begin(ctx context.Context) (err error) {
	r.runs++
	r.resumed, r.caughtUp = make(chan struct{}), make(chan struct{})
	paused := make(chan struct{})
	hold := sync.OnceFunc(func() { // events may be repeated
		close(paused)
		<-r.resumed
	})
	catchUp := sync.OnceFunc(func() { close(r.caughtUp) })
	r.node, err = r.lab.join(ctx, readModelKind(fmt.Sprint("deliveries-", r.runs), r.lab.store, func(position uint64) {
		if position >= firstPage {
			hold()
		}
		if position == r.last {
			catchUp()
		}
	}))
	if err == nil {
		err = awaitProjection(ctx, paused)
	}
	if err != nil {
		close(r.resumed)
	}
	return err
}

func (r *memberRebuild) finish(ctx context.Context) error {
	close(r.resumed)
	return awaitProjection(ctx, r.caughtUp)
}

func (r *memberRebuild) end() error { return r.node.Close() }

func awaitProjection(ctx context.Context, reached <-chan struct{}) error {
	select {
	case <-reached:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("path: the projection is missing events: %w", context.Cause(ctx))
	}
}

// A plainRebuild stores each page of events and its checkpoint in one statement.
type plainRebuild struct {
	lab            *lab
	position, last int64 // of the last event that is stored, and of the last of all
}

func (r *plainRebuild) begin(ctx context.Context) error {
	r.position = 0
	return r.copyPage(ctx)
}

func (r *plainRebuild) finish(ctx context.Context) (err error) {
	for err == nil && r.position < r.last {
		err = r.copyPage(ctx)
	}
	return err
}

func (r *plainRebuild) end() error { return nil }

func (r *plainRebuild) copyPage(ctx context.Context) error {
	const (
		query  = `SELECT identity, position, event FROM grain_event WHERE kind = $1 AND position > $2 ORDER BY position LIMIT 1000`
		insert = `WITH moved AS (UPDATE checkpoint SET position = $4)
			INSERT INTO delivery SELECT * FROM unnest($1::bigint[], $2::text[], $3::bigint[])`
	)
	var positions, counts []int64
	var products []string
	err := r.lab.selectProducts(ctx, func(row *productRow) {
		r.position = row.number
		positions, products, counts = append(positions, row.number), append(products, row.identity), append(counts, row.product.Count)
	}, query, productKindName, r.position)
	if err != nil {
		return err
	}
	_, err = r.lab.pool.Exec(ctx, insert, positions, products, counts, r.position)
	return err
}
