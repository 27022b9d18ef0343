package path

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
	"github.com/protocluster/workshop/benchmarks/internal/path/internal/gen/shoppb"
	"github.com/protocluster/workshop/benchmarks/internal/path/internal/plain"
	"github.com/protocluster/workshop/benchmarks/internal/path/internal/shop"
	"github.com/protocluster/workshop/benchmarks/internal/process"
)

// A side is one of the two implementations of the API.
type side struct {
	name  string
	serve func(ctx context.Context, s settings, ready func(address string)) error

	clustered         bool   // it runs a server for each of a row's members, even if the row is not scaled
	carts, cartColumn string // the table of carts, and its column of identities
	keys              string // the table of idempotency keys
	outbox            string // the table of credits that are yet to be committed, or "" if there is none

	units map[string]string // by kind of warehouse, a query for the sum of the stored counts
}

// settings configure a server.
type settings struct {
	Place       string
	Connections int // of the baseline; the library has its default
	Kind        string
	Anonymous   bool
	Retention   time.Duration
}

// baseline is the name of the contender without actors.
const baseline = "net/http + pgx"

func sides() []side {
	const plainUnits = `SELECT sum(count) FROM stock`
	return []side{{
		name: bench.Protocluster, clustered: true,
		carts: "grain_state", cartColumn: "identity", keys: "grain_reply", outbox: "grain_outbox",
		units: map[string]string{shop.WarehouseWithMap: shop.MapUnits, shop.WarehouseWithJournal: shop.JournalUnits},
		serve: func(ctx context.Context, s settings, ready func(string)) error {
			return shop.Serve(ctx, shop.Config{Place: s.Place, Kind: s.Kind, Anonymous: s.Anonymous, Retention: s.Retention}, ready)
		},
	}, {
		name: baseline, carts: "cart_item", cartColumn: "cart", keys: "idempotency_key",
		units: map[string]string{shop.WarehouseWithMap: plainUnits, shop.WarehouseWithJournal: plainUnits},
		serve: func(ctx context.Context, s settings, ready func(string)) error {
			if s.Kind == shoppb.RoomGrainKind {
				return plain.ServeRooms(ctx, ready)
			}
			c := plain.Config{Place: s.Place, Connections: s.Connections, Anonymous: s.Anonymous, Retention: s.Retention}
			return plain.Serve(ctx, c, ready)
		},
	}}
}

// Servers returns the servers that the workloads run in subprocesses, keyed by name.
func Servers() map[string]process.Server {
	all := map[string]process.Server{}
	for _, s := range sides() {
		all[s.serverName()] = s.host
	}
	return all
}

func (s side) serverName() string { return "path/" + s.name }

// host is a process.Server whose argument is the settings as JSON. It reports two addresses, separated by a space. The
// first is the API's. The second sends each connection the number of allocations so far.
func (s side) host(ctx context.Context, args []string, ready func(address string)) error {
	var config settings
	if len(args) != 1 || json.Unmarshal([]byte(args[0]), &config) != nil {
		return fmt.Errorf("path: invalid settings %q", args)
	}
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	var counting sync.WaitGroup
	defer counting.Wait()
	defer l.Close()
	counting.Go(func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			_, _ = fmt.Fprintln(conn, bench.Allocations()) // the reader reports a failure
			_ = conn.Close()
		}
	})
	return s.serve(ctx, config, func(api string) { ready(api + " " + l.Addr().String()) })
}

// allocations reads the number of allocations from the second address of a host.
func allocations(ctx context.Context, address string) (n uint64, err error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	_, err = fmt.Fscanln(conn, &n)
	return n, err
}
