package service

import (
	"net"
	"net/http"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

const MinIdle, MaxExcess, MinExcessTime, MaxExcessTime = minIdle, maxExcess, minExcessTime, maxExcessTime

// ServePort serves server as -api does, with the given number of places for connections.
func ServePort(server *http.Server, listener net.Listener, node *cluster.Cluster, places int64) error {
	policy, _ := server.Handler.(originPolicy)
	server.Handler = refuseExcess(server.Handler, policy)
	watchConnections(server)
	return server.Serve(&port{Listener: listener, node: node, pool: &pool{max: places}, answers: true, writeTimeout: server.HTTP2.WriteByteTimeout})
}
