package path

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync/atomic"

	"github.com/protocluster/workshop/benchmarks/internal/path/internal/shop"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// inventories reads the products of grains that keep them in a state.Map. The baseline selects the same rows.
type inventories struct{ grains, products int }

const (
	inventoryKindName = "inventory"
	selectInventory   = `SELECT key, 0, value FROM grain_map
		WHERE kind = '` + inventoryKindName + `' AND identity = $1 AND field = 'Products'`
)

type inventory struct {
	Products state.Map[string, shop.Product]
}

// A listProducts asks an inventory for a page of its products.
type listProducts struct {
	From       string
	Limit      int
	Deactivate bool // after the reply
}

// A pageReader returns a page of the products of one inventory.
type pageReader func(ctx context.Context, grain string, m listProducts) ([]shop.Product, error)

func (v inventories) store(ctx context.Context, l *lab) error {
	const insert = `WITH grain AS (
			INSERT INTO grain_state (kind, identity, version, epoch, counter, writer, type, taken, state)
			SELECT $1, n, 1, 0, 0, 0, 1, 1, '{"Products":"in the table grain_map"}' FROM generate_series(0, $2 - 1) AS n RETURNING identity)
		INSERT INTO grain_map SELECT $1, identity, 'Products', p->>'SKU', p FROM grain, json_array_elements($3) AS p`
	products := make([]*shop.Product, v.products)
	for i := range products {
		products[i] = delivery(i)
	}
	if _, err := l.pool.Exec(ctx, insert, inventoryKindName, v.grains, products); err != nil {
		return err
	}
	return l.exec(ctx, "VACUUM ANALYZE grain_state, grain_map")
}

// host stores the inventories, and starts a member that counts their activations.
func (v inventories) host(ctx context.Context, l *lab, activations *atomic.Int64) (pageReader, error) {
	receive := func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			activations.Add(1)
		case listProducts:
			state.ReadOnly(ctx)
			page := make([]shop.Product, 0, m.Limit)
			for _, p := range state.Of[inventory](ctx).Products.From(m.From) {
				if page = append(page, *p); len(page) == m.Limit {
					break
				}
			}
			if m.Deactivate {
				ctx.Poison(ctx.Self())
			}
			ctx.Respond(page)
		}
	}
	kind := cluster.NewKind(inventoryKindName, actor.PropsFromFunc(receive), state.Durable(l.store, state.Type[inventory]{}))

	node, err := l.join(ctx, kind)
	return func(ctx context.Context, grain string, m listProducts) ([]shop.Product, error) {
		return cluster.Request[[]shop.Product](ctx, node, kind.ID(grain), m)
	}, errors.Join(err, v.store(ctx, l))
}

// job reads a page like m in each step, from another inventory and position.
func (v inventories) job(units int, m listProducts, steps *int64, read pageReader) job {
	return job{units: units, step: func(ctx context.Context) error {
		*steps++
		first := int(*steps) * 31 % (v.products - m.Limit)
		m.From = sku(first)
		page, err := read(ctx, strconv.Itoa(int(*steps)%v.grains), m)
		if err == nil && (len(page) != m.Limit || page[0] != *delivery(first) || page[m.Limit-1] != *delivery(first + m.Limit - 1)) {
			err = fmt.Errorf("path: the page from %s has the wrong products: %v", m.From, page)
		}
		return err
	}}
}

// activate reads one product of a grain that is not active.
func (v inventories) activate(ctx context.Context, l *lab) (job, error) {
	var activations atomic.Int64
	var steps int64
	read, err := v.host(ctx, l, &activations)
	j := v.job(v.products, listProducts{Limit: 1, Deactivate: true}, &steps, read)
	j.audit = func(context.Context) error {
		if n := activations.Load(); n != steps {
			return fmt.Errorf("path: %d calls made %d activations", steps, n)
		}
		return nil
	}
	return j, err
}

// selectAll is the baseline of activate. It decodes all of an inventory into a map.
func (v inventories) selectAll(ctx context.Context, l *lab) (job, error) {
	read := func(ctx context.Context, grain string, m listProducts) ([]shop.Product, error) {
		all := make(map[string]shop.Product)
		err := l.selectProducts(ctx, func(row *productRow) { all[row.identity] = row.product }, selectInventory, grain)
		return []shop.Product{all[m.From]}, err
	}
	return v.job(v.products, listProducts{Limit: 1}, new(int64), read), v.store(ctx, l)
}

// page reads a page of an active grain.
func (v inventories) page(ctx context.Context, l *lab) (job, error) {
	read, err := v.host(ctx, l, new(atomic.Int64))
	return v.job(1, listProducts{Limit: pageSize}, new(int64), read), err
}

// selectPage is the baseline of page.
func (v inventories) selectPage(ctx context.Context, l *lab) (job, error) {
	read := func(ctx context.Context, grain string, m listProducts) ([]shop.Product, error) {
		const query = selectInventory + ` AND key >= $2 ORDER BY key LIMIT $3`
		page := make([]shop.Product, 0, m.Limit)
		err := l.selectProducts(ctx, func(row *productRow) { page = append(page, row.product) }, query, grain, m.From, m.Limit)
		return page, err
	}
	return v.job(1, listProducts{Limit: pageSize}, new(int64), read), v.store(ctx, l)
}
