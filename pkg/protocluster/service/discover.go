package service

import (
	"cmp"
	"context"
	"encoding/json"
	"net"
	"sync"

	"github.com/protocluster/workshop/internal/program"
	"github.com/protocluster/workshop/pkg/protocluster/internal/dialing"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
)

// discover returns the address of a running member, if the cluster's membership is in the service's
// database. Otherwise it returns "", and the operator is asked for -at.
func discover(ctx context.Context, p *program.Program) string {
	env, d := getenv(p), defaultsOf(p)
	where := cmp.Or(env("MEMBER_STORE"), d.store)
	if where == "" || where == memoryStore || cmp.Or(env("MEMBER_PROVIDER"), d.providerFor(where)) != providerDatabase {
		return ""
	}
	return firstToAnswer(ctx, storedMembers(ctx, p, where, cmp.Or(env("MEMBER_CLUSTER"), d.cluster)))
}

// firstToAnswer dials all addresses at once, because some members may have crashed. It returns "" if none accepts a connection.
func firstToAnswer(ctx context.Context, addresses []string) string {
	ctx, cancel := context.WithTimeout(ctx, dialing.Timeout)
	defer cancel()
	var dials sync.WaitGroup
	var first sync.Once
	var answered string
	for _, address := range addresses {
		dials.Go(func() {
			if conn, err := new(net.Dialer).DialContext(ctx, "tcp", address); err == nil {
				_ = conn.Close()
				first.Do(func() { answered = address })
				cancel()
			}
		})
	}
	dials.Wait()
	return answered
}

// storedMembers returns the addresses in the view of a cluster, or nil if it cannot be read. It changes nothing.
func storedMembers(ctx context.Context, p *program.Program, where, cluster string) (addresses []string) {
	ctx, cancel := context.WithTimeout(ctx, dialing.Timeout)
	defer cancel()
	store, err := storeAt(ctx, where, false, postgres.WithPassword(p.DatabasePassword))
	if err != nil {
		return nil
	}
	defer store.Close()
	var view struct{ Members []struct{ Address string } }
	data, err := store.Inspect(hooks.Key{}, store).(inspect.Views).View(ctx, cluster)
	if err != nil || json.Unmarshal(data, &view) != nil {
		return nil
	}
	for _, m := range view.Members {
		addresses = append(addresses, m.Address)
	}
	return addresses
}
