package path

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
	"github.com/protocluster/workshop/benchmarks/internal/path/internal/gen/shoppb"
	"github.com/protocluster/workshop/benchmarks/internal/path/internal/shop"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// The features with journals use products, whose state is the sum of their deliveries. A state or an event is 100 bytes of JSON.
const (
	productKindName = "product"
	productName     = "A product from the catalog, with a name of the usual length"
)

func sku(product int) string { return fmt.Sprintf("sku-%07d", product) }

func delivery(product int) *shop.Product {
	return &shop.Product{SKU: sku(product), Name: productName, Count: 1}
}

func deliver(p, delivery *shop.Product) {
	*p = shop.Product{SKU: delivery.SKU, Name: delivery.Name, Count: p.Count + delivery.Count}
}

func productJournal() state.Journal[shop.Product, shop.Product] {
	return state.Journal[shop.Product, shop.Product]{Apply: deliver}
}

func productKind(store state.Store, opts ...cluster.KindOption) cluster.Kind {
	receive := func(ctx actor.Context) {
		r, ok := ctx.Message().(*shoppb.RestockRequest)
		if !ok {
			return
		}
		if r.GetCount() == 0 {
			state.ReadOnly(ctx)
		}
		for range r.GetCount() {
			state.Raise(ctx, &shop.Product{SKU: r.GetSku(), Name: productName, Count: 1})
		}
		ctx.Respond(&shoppb.RestockReply{Count: state.Of[shop.Product](ctx).Count})
	}
	opts = append([]cluster.KindOption{state.Durable(store, productJournal())}, opts...)
	return cluster.NewKind(productKindName, actor.PropsFromFunc(receive), opts...)
}

// raise adds events to a product's journal, and returns its count. With no events, it only reads.
func raise(ctx context.Context, node *cluster.Cluster, product, events int) (int64, error) {
	id := cluster.Identity{Kind: productKindName, Identity: sku(product)}
	reply, err := cluster.Request[*shoppb.RestockReply](ctx, node, id, &shoppb.RestockRequest{Sku: id.Identity, Count: int64(events)})
	return reply.GetCount(), err
}

// storeJournals stores interleaved journals without snapshots, for the given number of products from first on.
func (l *lab) storeJournals(ctx context.Context, first, products, events int) error {
	const insert = `WITH product AS (
			INSERT INTO grain_state (kind, identity, version, epoch, counter, writer, type, taken)
			SELECT $1, unnest($2::text[]), $3::bigint, 0, 0, 0, 0, 0 RETURNING identity)
		INSERT INTO grain_event (kind, identity, version, type, event)
		SELECT $1, identity, v, 1, $4 FROM generate_series(1, $3::bigint) AS v, product ORDER BY v`
	skus := make([]string, products)
	for i := range skus {
		skus[i] = sku(first + i)
	}
	if _, err := l.pool.Exec(ctx, insert, productKindName, skus, events, delivery(first)); err != nil {
		return err
	}
	return l.exec(ctx, "VACUUM ANALYZE grain_state, grain_event")
}

// A productRow is a row that holds a state or an event.
type productRow struct {
	identity string
	number   int64 // a version or a position
	product  shop.Product
}

// selectProducts calls use with each row of a query, which selects the fields of a productRow.
func (l *lab) selectProducts(ctx context.Context, use func(*productRow), query string, args ...any) error {
	var row productRow
	var text []byte
	rows, _ := l.pool.Query(ctx, query, args...) // ForEachRow returns the error
	_, err := pgx.ForEachRow(rows, []any{&row.identity, &row.number, &text}, func() error {
		row.product = shop.Product{}
		if err := json.Unmarshal(text, &row.product); err != nil {
			return err
		}
		use(&row)
		return nil
	})
	return err
}

// replay rebuilds states from all of their events. Each run has new journals, because an activation may save a snapshot.
type replay struct{ journals, events int }

func (r replay) job(l *lab, load func(ctx context.Context, product int) (count int64, err error)) job {
	next := 0 // the first product that has not been loaded
	return job{
		units:   r.journals * r.events,
		prepare: func(ctx context.Context) error { return l.storeJournals(ctx, next, r.journals, r.events) },
		step: func(ctx context.Context) error {
			for end := next + r.journals; next < end; next++ {
				count, err := load(ctx, next)
				if err != nil {
					return err
				}
				if count != int64(r.events) {
					return fmt.Errorf("path: %s replayed %d of %d events", sku(next), count, r.events)
				}
			}
			return nil
		},
	}
}

func (r replay) library(ctx context.Context, l *lab) (job, error) {
	node, err := l.join(ctx, productKind(l.store))
	return r.job(l, func(ctx context.Context, product int) (int64, error) { return raise(ctx, node, product, 0) }), err
}

func (r replay) plain(_ context.Context, l *lab) (job, error) {
	const query = `SELECT '', version, event FROM grain_event WHERE kind = $1 AND identity = $2 ORDER BY version`
	return r.job(l, func(ctx context.Context, product int) (int64, error) {
		var p shop.Product
		err := l.selectProducts(ctx, func(row *productRow) { deliver(&p, &row.product) }, query, productKindName, sku(product))
		return p.Count, err
	}), nil
}

// indexPage reads pages of products in the order of their SKUs.
type indexPage struct{ grains, events int }

const pageSize = 100 // the default of state.Paging

func (p indexPage) job(read func(ctx context.Context, from string) ([]shop.Product, error)) job {
	first := 0
	return job{units: 1, step: func(ctx context.Context) error {
		first = (first + 31) % (p.grains - pageSize)
		page, err := read(ctx, sku(first))
		if err != nil {
			return err
		}
		if len(page) != pageSize || page[0].SKU != sku(first) || page[pageSize-1].SKU != sku(first+pageSize-1) {
			return fmt.Errorf("path: the page from %s has the wrong products: %v", sku(first), page)
		}
		for _, product := range page {
			if product.Count != int64(p.events) {
				return fmt.Errorf("path: %s reflects %d of %d events", product.SKU, product.Count, p.events)
			}
		}
		return nil
	}}
}

func (p indexPage) library(ctx context.Context, l *lab) (job, error) {
	bySKU := state.Index[shop.Product, string]{Kind: productKindName, Name: "sku", Format: productJournal(),
		Keys: func(p *shop.Product) []string { return []string{p.SKU} }}
	read := func(ctx context.Context, from string) ([]shop.Product, error) {
		page, err := bySKU.Range(ctx, l.store, &from, nil, state.Paging{})
		products := make([]shop.Product, len(page.Items))
		for i, item := range page.Items {
			products[i] = *item.State
		}
		return products, err
	}
	node, err := l.join(ctx, productKind(l.store, state.WithIndex(bySKU)))
	if err != nil {
		return job{}, err
	}
	err = inParallel(p.grains, func(product int) error {
		_, err := raise(ctx, node, product, p.events)
		return err
	})
	if err != nil {
		return job{}, err
	}
	err = bench.Until(ctx, "the index is ready", func() bool {
		_, err := read(ctx, "")
		return !errors.Is(err, state.ErrIndexNotReady) // a run reports any other error
	})
	return p.job(read), errors.Join(err, l.exec(ctx, "VACUUM ANALYZE"))
}

func (p indexPage) plain(ctx context.Context, l *lab) (job, error) {
	err := l.exec(ctx, `CREATE TABLE product (identity text PRIMARY KEY, sku text COLLATE "C", version bigint, state json)`,
		`CREATE INDEX ON product (sku, identity)`)
	if err != nil {
		return job{}, err
	}
	var batch pgx.Batch
	for product := range p.grains {
		stored := shop.Product{SKU: sku(product), Name: productName, Count: int64(p.events)}
		batch.Queue(`INSERT INTO product VALUES ($1, $1, $2, $3)`, stored.SKU, p.events, stored)
	}
	read := func(ctx context.Context, from string) ([]shop.Product, error) {
		const query = `SELECT identity, version, state FROM product WHERE sku >= $1 ORDER BY sku, identity LIMIT 100`
		products := make([]shop.Product, 0, pageSize)
		err := l.selectProducts(ctx, func(row *productRow) { products = append(products, row.product) }, query, from)
		return products, err
	}
	return p.job(read), errors.Join(l.pool.SendBatch(ctx, &batch).Close(), l.exec(ctx, "VACUUM ANALYZE"))
}
