package path

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
	"github.com/protocluster/workshop/benchmarks/internal/process"
)

// maxPrepared is the number of grains that are activated before the first run. It exceeds Durable's limit on active
// grains, so that with a larger population each measured activation also causes an eviction.
const maxPrepared = 12_000

// A rig is one side of a row: a database, its servers and the callers.
type rig struct {
	row  row
	side side

	database *observedDatabase
	servers  []server
	callers  []*caller
}

// A server is a process of a side.
type server struct {
	*process.Process

	api, counter string // its addresses; see [side.host]
}

// openRig returns a rig that is ready to run. The caller must call close.
func openRig(ctx context.Context, w row, s side) (*rig, error) {
	r := &rig{row: w, side: s}
	for i := range w.callers {
		r.callers = append(r.callers, newCaller(w.population, i))
	}
	for _, step := range []func(context.Context) error{r.startDatabase, r.startServers, r.prepare} {
		if err := step(ctx); err != nil {
			return nil, errors.Join(err, r.close())
		}
	}
	return r, nil
}

func (r *rig) startDatabase(ctx context.Context) (err error) {
	r.database, err = startDatabase(ctx, r.row.database)
	return err
}

func (r *rig) startServers(ctx context.Context) error {
	count := 1
	if r.side.clustered || r.row.scaled {
		count = r.row.members
	}
	connections := (r.row.database.Connections() + count - 1) / count
	config, err := json.Marshal(settings{
		Place: r.database.Place, Connections: connections,
		Kind: r.row.task.kind, Anonymous: r.row.anonymous, Retention: r.row.retention,
	})
	if err != nil {
		return err
	}
	for range count {
		p, err := process.Start(ctx, r.side.serverName(), string(config))
		if err != nil {
			return err
		}
		api, counter, _ := strings.Cut(p.Address, " ")
		r.servers = append(r.servers, server{p, api, counter})
	}
	return nil
}

// prepare creates the users and the grains.
func (r *rig) prepare(ctx context.Context) error {
	hangUp, err := r.connect(ctx)
	if err != nil {
		return err
	}
	defer hangUp()
	if !r.row.anonymous {
		err = r.each((*caller).signUp)
	}
	if err == nil && r.row.seeded {
		err = r.copyCart(ctx)
	}
	if err == nil {
		err = r.each(r.warmUp)
	}
	if err != nil {
		return err
	}
	return r.settle(ctx)
}

// warmUp activates the grains of c. In a skewed population, its usual requests decide which ones those are.
func (r *rig) warmUp(c *caller) error {
	if !c.skewed {
		return c.forOwnGrains(maxPrepared, r.row.task.prepare)
	}
	for range 2 * c.grains / c.callers {
		if err := r.row.task.prepare(c, c.ownGrain()); err != nil {
			return err
		}
	}
	return nil
}

func (r *rig) close() error {
	var errs []error
	for _, s := range r.servers {
		errs = append(errs, s.Stop())
	}
	if r.database != nil {
		errs = append(errs, r.database.close())
	}
	return errors.Join(errs...)
}

// connect gives each caller a new connection, because a server may close an idle one between runs. The connections
// are closed when ctx is done or hangUp is called.
func (r *rig) connect(ctx context.Context) (hangUp func(), err error) {
	ctx, hangUp = context.WithCancel(ctx)
	for _, c := range r.callers {
		if c.conn, err = dial(ctx, r.servers[c.index%len(r.servers)].api); err != nil {
			hangUp()
			return nil, err
		}
		context.AfterFunc(ctx, c.conn.close)
	}
	return hangUp, nil
}

// each calls do for all callers concurrently, and returns the first error.
func (r *rig) each(do func(c *caller) error) error {
	var all errgroup.Group
	for _, c := range r.callers {
		all.Go(func() error { return do(c) })
	}
	return all.Wait()
}

// run measures the row's requests, and then audits the grains.
func (r *rig) run(ctx context.Context) (bench.Sample, error) {
	hangUp, err := r.connect(ctx)
	if err != nil {
		return nil, err
	}
	defer hangUp()
	unstored, err := r.unstored(ctx)
	if err != nil {
		return nil, err
	}
	before, err := r.usage(ctx)
	if err != nil {
		return nil, err
	}
	times, err := r.load(ctx)
	if err != nil {
		return nil, err
	}
	after, err := r.usage(ctx)
	if err != nil {
		return nil, err
	}
	return r.row.sample(times, after.since(before)), errors.Join(r.checkStored(ctx, unstored), r.checkStock(ctx), r.audit())
}

// checkStored returns an error if the result of unstored has changed, unless keys expire.
func (r *rig) checkStored(ctx context.Context, before int64) error {
	now, err := r.unstored(ctx)
	if err == nil && now != before && r.row.retention == 0 {
		return fmt.Errorf("path: %d acknowledged changes have no key in %s", now-before, r.side.keys)
	}
	return err
}

// load sends requests for the row's duration. The clock stops when their effects have all been committed.
func (r *rig) load(ctx context.Context) (*bench.Times, error) {
	began := time.Now()
	err := r.each(func(c *caller) error { return c.repeat(began.Add(r.row.duration), r.row.task.do) })
	if err == nil {
		err = r.settle(ctx)
	}
	times := &bench.Times{Took: time.Since(began)}
	for _, c := range r.callers {
		times.Each = append(times.Each, c.times...)
	}
	slices.Sort(times.Each)
	return times, err
}

func (r *rig) audit() error {
	if r.row.task.audit == nil {
		return nil
	}
	audit := func(c *caller, grain int) error { return r.row.task.audit(c, grain, r.callers) }
	return r.each(func(c *caller) error { return c.forOwnGrains(c.grains, audit) })
}

// usage is an amount of resources.
type usage struct {
	serverCPU, databaseCPU time.Duration // zero unless measuresCPU
	allocations            uint64        // in the servers
}

func (u usage) since(before usage) usage {
	return usage{u.serverCPU - before.serverCPU, u.databaseCPU - before.databaseCPU, u.allocations - before.allocations}
}

// usage returns the resources that have been used so far.
func (r *rig) usage(ctx context.Context) (u usage, err error) {
	for _, s := range r.servers {
		n, err := allocations(ctx, s.counter)
		if err != nil {
			return u, err
		}
		u.allocations += n
	}
	if !measuresCPU {
		return u, nil
	}
	servers, err := footprintOf(r.servers)
	if err != nil {
		return u, err
	}
	u.serverCPU = servers.cpu
	u.databaseCPU, err = cpuTime(r.database.postmaster)
	return u, err
}
