package service

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

const MinIdle, MaxExcess, MinExcessTime, MaxExcessTime = minIdle, maxExcess, minExcessTime, maxExcessTime

// ServePort serves server as -api does, with the given number of places for connections.
func ServePort(server *http.Server, listener net.Listener, node *cluster.Cluster, places int64) error {
	policy, _ := server.Handler.(originPolicy)
	server.Handler = refuseExcess(server.Handler, policy)
	watchConnections(server)
	return server.Serve(&port{Listener: listener, node: node, pool: &pool{max: places}, answers: true})
}

// ServeAPI serves -api on listener, with the given kinds, public route and flags.
func ServeAPI(leaving context.Context, listener net.Listener, node *cluster.Cluster, kinds []cluster.Kind, route http.HandlerFunc,
	args ...string,
) (stop func(), err error) {
	c, err := parse(append(args, "-api", listener.Addr().String()), environment(nil), io.Discard)
	if err != nil {
		return nil, err
	}
	c.completeLimits(1024)
	c.api.listener = listener
	WithPublicRoutes(func(mux *http.ServeMux, _ *cluster.Cluster) { mux.Handle("/", route) })(c.program)
	return c.serveAPI(leaving, leaving, node, &cluster.Config{Kinds: kinds, Remote: new(remote.Config)}, slog.New(slog.DiscardHandler))
}
