// Package sessions is the exercise First cluster: a first cluster, built with the library.
package sessions

import (
	"context"
	"time"

	"github.com/protocluster/workshop/chapters/todo"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// Idle is how long a session stays active without a visit.
const Idle = 20 * time.Second

// Visit asks a session to count one more visit.
type Visit struct{}

// Session is the reply to a [Visit].
type Session struct {
	Visits int    // visits to this activation, including this one
	Host   string // address of the member that hosts it
}

// Join starts a member of the cluster "shop" that hosts the kind "session", and returns it
// once it is up. A session replies to each *Visit with a *Session, and stops when it has
// had no visit for [Idle].
func Join(ctx context.Context, provider cluster.Provider, lookup cluster.IdentityLookup, network *remote.Config) (*cluster.Cluster, error) {
	return nil, todo.Error("4.0")
}

// Call sends a *Visit through node to the session whose identity is user, and returns the
// reply. It gives up when ctx is done.
func Call(ctx context.Context, node *cluster.Cluster, user string) (*Session, error) {
	return nil, todo.Error("4.0")
}

// Consul returns a provider that uses the Consul agent at $CONSUL_HTTP_ADDR, and a lookup
// that guarantees a single activation of each session.
func Consul() (cluster.Provider, cluster.IdentityLookup) {
	// Add your code here.
	return nil, nil
}
