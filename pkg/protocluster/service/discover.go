package service

import (
	"cmp"
	"context"
	"encoding/json"
	"net"
	"time"

	"github.com/protocluster/workshop/internal/program"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
)

// discoverTimeout limits the search for a member, and dialTimeout each attempt to reach one.
const discoverTimeout, dialTimeout = 5 * time.Second, time.Second

// discover returns the address of a running member, if the cluster's membership is in the service's
// database. Otherwise it returns "", and the operator is asked for -at.
func discover(ctx context.Context, p *program.Program) string {
	env, d := getenv(p), defaultsOf(p)
	where := cmp.Or(env("MEMBER_STORE"), d.store)
	if where == "" || cmp.Or(env("MEMBER_PROVIDER"), d.providerFor(where)) != providerDatabase {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, discoverTimeout)
	defer cancel()
	for _, address := range storedMembers(ctx, p, where, cmp.Or(env("MEMBER_CLUSTER"), d.cluster)) {
		if conn, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, "tcp", address); err == nil { // some may have crashed
			_ = conn.Close()
			return address
		}
	}
	return ""
}

// storedMembers returns the addresses in the view of a cluster, or nil if it cannot be read. It changes nothing.
func storedMembers(ctx context.Context, p *program.Program, where, cluster string) (addresses []string) {
	store, err := storeAt(ctx, where, false, postgres.WithPassword(p.DatabasePassword))
	if err != nil {
		return nil
	}
	defer store.Close()
	var view struct{ Members []struct{ Address string } }
	data, err := store.Inspect(bridge.Key{}, store).(inspect.Views).View(ctx, cluster)
	if err != nil || json.Unmarshal(data, &view) != nil {
		return nil
	}
	for _, m := range view.Members {
		addresses = append(addresses, m.Address)
	}
	return addresses
}
