package service

import (
	"context"
	"runtime"
	"sync"
)

// batchedBank is like pgxBank, but one goroutine commits all waiting payments in a single
// statement. It shows the limit of what batching can achieve: it has no outbox, and one failing
// payment would fail its whole batch.
type batchedBank struct {
	rows

	keys    keys
	waiting chan waitingPayment
	writer  sync.WaitGroup
}

type waitingPayment struct {
	from, to string
	result   chan error
}

// addAll adds $2[i] to account $1[i], and stores the balance of account $4[i] as the reply to
// key $3[i].
const addAll = `WITH added AS (
		INSERT INTO account SELECT name, sum(cents) FROM unnest($1::text[], $2::bigint[]) AS change (name, cents) GROUP BY name
		ON CONFLICT (name) DO UPDATE SET cents = account.cents + excluded.cents RETURNING name, cents)
	INSERT INTO reply SELECT key, cents FROM unnest($3::text[], $4::text[]) AS deposit (key, name) JOIN added USING (name)`

func openBatchedBank(ctx context.Context, s store, place string) (bank, error) {
	r, err := openRows(ctx, s, place)
	if err != nil {
		return nil, err
	}
	b := &batchedBank{rows: r, waiting: make(chan waitingPayment, callers)}
	b.writer.Go(func() {
		for first := range b.waiting {
			batch := b.collect(first)
			err := b.commit(ctx, batch)
			for _, p := range batch {
				p.result <- err
			}
		}
	})
	return b, nil
}

func (b *batchedBank) pay(_ context.Context, from, to string) error {
	p := waitingPayment{from, to, make(chan error, 1)}
	b.waiting <- p
	return <-p.result
}

// collect returns first and the payments behind it. It yields, so that the callers of the
// previous batch can join this one.
func (b *batchedBank) collect(first waitingPayment) []waitingPayment {
	batch := []waitingPayment{first}
	for runtime.Gosched(); len(b.waiting) > 0; runtime.Gosched() {
		for range len(b.waiting) {
			batch = append(batch, <-b.waiting)
		}
	}
	return batch
}

func (b *batchedBank) commit(ctx context.Context, batch []waitingPayment) error {
	var names, keys, depositors []string
	var cents []int64
	for _, p := range batch {
		names, cents = append(names, p.to), append(cents, 1)
		if p.from == "" {
			keys, depositors = append(keys, b.keys.next()), append(depositors, p.to)
		} else {
			names, cents = append(names, p.from), append(cents, -1)
		}
	}
	_, err := b.pool.Exec(ctx, addAll, names, cents, keys, depositors)
	return err
}

func (b *batchedBank) close() error {
	close(b.waiting)
	b.writer.Wait()
	return b.rows.close()
}
