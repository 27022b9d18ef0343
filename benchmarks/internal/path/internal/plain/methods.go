package plain

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// The statements that make a change with an idempotency key.
var (
	addItem = keyed(`INSERT INTO cart_item AS i VALUES ($1, $5, $6)
		ON CONFLICT (cart, item) DO UPDATE SET count = i.count + excluded.count RETURNING json_build_object('count', count)`)
	debit = keyed(`INSERT INTO account AS a VALUES ($1, -$5::bigint)
		ON CONFLICT (name) DO UPDATE SET cents = a.cents + excluded.cents RETURNING json_build_object('cents', cents)`)
	scanParcel = keyed(`INSERT INTO parcel AS p VALUES ($1, $5, $6, 1)
		ON CONFLICT (name) DO UPDATE SET code = excluded.code, depot = excluded.depot, scans = p.scans + 1
		RETURNING json_build_object('count', scans)`)
	addStock = keyed(`UPDATE stock SET count = count + $6 WHERE warehouse = $1 AND sku = $5 RETURNING json_build_object('count', count)`)
)

const credit = `INSERT INTO account AS a VALUES ($1, $2) ON CONFLICT (name) DO UPDATE SET cents = a.cents + excluded.cents`

type (
	empty         struct{}
	signUpRequest struct{ Token string }
	addRequest    struct {
		Item  string
		Count int64
	}
	transferRequest struct {
		To    string
		Cents int64
	}
	scanRequest    struct{ Code, Depot string }
	fillRequest    struct{ Products []struct{ SKU, Name string } }
	restockRequest struct {
		SKU   string
		Count int64
	}
)

func (s *server) signUp(ctx context.Context, c call, r signUpRequest) (any, error) {
	_, err := s.pool.Exec(ctx, `INSERT INTO users VALUES ($1, $2)`, c.identity, hash([]byte(r.Token)))
	return empty{}, err
}

func (s *server) add(ctx context.Context, c call, r addRequest) (any, error) {
	if r.Item == "" || r.Count < 1 || r.Count > 1000 {
		return nil, fmt.Errorf("%w: give an item and a count from 1 to 1000", errInvalid)
	}
	return s.change(ctx, c, addItem, r.Item, r.Count)
}

func (s *server) items(ctx context.Context, c call, _ empty) (any, error) {
	reply := struct {
		Items map[string]int64 `json:"items"`
	}{map[string]int64{}}
	var item string
	var count int64
	rows, _ := s.pool.Query(ctx, `SELECT item, count FROM cart_item WHERE cart = $1`, c.identity) // ForEachRow returns the error
	_, err := pgx.ForEachRow(rows, []any{&item, &count}, func() error {
		reply.Items[item] = count
		return nil
	})
	return reply, err
}

func (s *server) transfer(ctx context.Context, c call, r transferRequest) (any, error) {
	if r.To == "" || r.Cents < 1 {
		return nil, fmt.Errorf("%w: give a recipient and a positive amount", errInvalid)
	}
	return s.once(ctx, c, func(reply *[]byte) error {
		var batch pgx.Batch // one round trip, and one implicit transaction
		batch.Queue(debit, s.arguments(c, r.Cents)...).QueryRow(func(row pgx.Row) error { return row.Scan(reply) })
		batch.Queue(credit, r.To, r.Cents)
		if q := batch.QueuedQueries; r.To < c.identity { // locking rows in a fixed order prevents deadlocks
			q[0], q[1] = q[1], q[0]
		}
		return s.pool.SendBatch(ctx, &batch).Close()
	})
}

func (s *server) balance(ctx context.Context, c call, _ empty) (any, error) {
	var reply struct {
		Cents int64 `json:"cents"`
	}
	err := s.pool.QueryRow(ctx, `SELECT coalesce((SELECT cents FROM account WHERE name = $1), 0)`, c.identity).Scan(&reply.Cents)
	return reply, err
}

func (s *server) scan(ctx context.Context, c call, r scanRequest) (any, error) {
	if r.Code == "" || r.Depot == "" {
		return nil, fmt.Errorf("%w: give a code and a depot", errInvalid)
	}
	return s.change(ctx, c, scanParcel, r.Code, r.Depot)
}

func (s *server) fill(ctx context.Context, c call, r fillRequest) (any, error) {
	var skus, names []string
	for _, p := range r.Products {
		skus, names = append(skus, p.SKU), append(names, p.Name)
	}
	_, err := s.pool.Exec(ctx, `INSERT INTO stock SELECT $1, * FROM unnest($2::text[], $3::text[])`, c.identity, skus, names)
	return empty{}, err
}

func (s *server) restock(ctx context.Context, c call, r restockRequest) (any, error) {
	if r.Count < 1 {
		return nil, fmt.Errorf("%w: give a positive count", errInvalid)
	}
	return s.change(ctx, c, addStock, r.SKU, r.Count)
}
